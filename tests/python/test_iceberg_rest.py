"""Iceberg's REST catalog, against a mock that PyIceberg uses too."""

import base64
import json
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import parse_qsl

import pyarrow as pa
import pytest
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.types import StringType
from pyspark.sql import SparkSession
from server import ROOT, SPARKC
from support.harness import WAIT_S, environment

sys.path.append(str(ROOT / "tests/support"))
from mock_azure import MockAzure
from mock_gcs import MockGcs
from mock_iceberg_rest import MockIcebergRest, is_commit, refusal, signature_scope
from mock_s3 import MockS3
from mock_server import MockServer

T, KEY = "ice.db.t", (("db",), "t")


def configure(spark, options):
    for key, value in options.items():
        spark.conf.set(f"spark.sql.catalog.ice.{key}", value)


def attach(spark, url):
    spark.conf.set("spark.sql.catalog.ice", "org.apache.iceberg.spark.SparkCatalog")
    spark.conf.set("spark.sparkc.storage.maxAttempts", "3")
    configure(spark, {"type": "rest", "uri": url})


@pytest.fixture
def mock(tmp_path):
    catalog = MockIcebergRest(f"file://{tmp_path}")
    catalog.namespaces["db",] = {}
    return catalog


@pytest.fixture
def rest(spark, mock):
    attach(spark, mock.url)
    return mock


@pytest.fixture
def table(spark, rest):
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT 1L id")
    rest.server.requests.clear()


def column(spark, sql, index=0):
    return [row[index] for row in spark.sql(sql).collect()]


def ids(spark, name=T):
    return sorted(column(spark, f"SELECT id FROM {name}"))


def failure(spark, sql, *words):
    with pytest.raises(Exception) as caught:
        spark.sql(sql).collect()
    assert all(word in str(caught.value) for word in words), str(caught.value)
    return str(caught.value)


def commits(rest):
    return [json.loads(request.body) for request in rest.server.requests if is_commit(request)]


def once(rest, action, when=is_commit):
    """action(request) may answer the first request of that kind."""

    def interfere(request):
        if when(request):
            rest.server.interfere = lambda request: None
            return action(request)
        return None

    rest.server.interfere = interfere


def hang_up(request):
    request.connection.shutdown(socket.SHUT_RDWR)
    return 200, ""


# ---- definitions ----


def test_show_table_extended(spark, rest):
    spark.sql(f"CREATE TABLE {T} (id BIGINT) USING iceberg")
    (information,) = column(spark, "SHOW TABLE EXTENDED IN ice.db LIKE '*'", 3)
    assert {"Type: MANAGED", "Provider: iceberg", " |-- id: long (nullable = true)"} <= set(information.splitlines())


def test_namespaces(spark, rest):
    spark.sql("CREATE NAMESPACE ice.db.sub COMMENT 'c' LOCATION 's3://b/sub' WITH PROPERTIES ('a' = '1', 'b' = '2')")
    assert rest.namespaces["db", "sub"] == {"a": "1", "b": "2", "comment": "c", "location": "s3://b/sub"}
    assert column(spark, "SHOW NAMESPACES IN ice") == ["db"]
    assert column(spark, "SHOW NAMESPACES IN ice.db") == ["db.sub"]
    spark.sql("ALTER NAMESPACE ice.db.sub SET PROPERTIES ('a' = '3')")
    spark.sql("ALTER NAMESPACE ice.db.sub UNSET PROPERTIES ('b')")
    spark.sql("COMMENT ON NAMESPACE ice.db.sub IS 'd'")
    shown = dict(spark.sql("DESCRIBE NAMESPACE EXTENDED ice.db.sub").collect())
    assert (shown["Comment"], shown["Location"], shown["Properties"]) == ("d", "s3://b/sub", "((a,3))")
    assert "Location" not in column(spark, "DESCRIBE NAMESPACE ice.db")
    spark.sql("CREATE NAMESPACE IF NOT EXISTS ice.db")
    failure(spark, "CREATE NAMESPACE ice.db", "SCHEMA_ALREADY_EXISTS")
    failure(spark, "DROP NAMESPACE ice.db", "SCHEMA_NOT_EMPTY")
    failure(spark, "DROP NAMESPACE ice.db CASCADE", "even with CASCADE")
    spark.sql("DROP NAMESPACE ice.db.sub")
    spark.sql("DROP NAMESPACE IF EXISTS ice.db.sub")
    failure(spark, "SHOW TABLES IN ice.db.sub", "SCHEMA_NOT_FOUND")
    failure(spark, "CREATE TABLE ice.db.sub.t (a INT) USING iceberg", "SCHEMA_NOT_FOUND")
    assert list(rest.namespaces) == [("db",)]


def test_rename_and_drop(spark, rest, table):
    spark.sql("CREATE NAMESPACE ice.other")
    spark.sql("CREATE TABLE ice.db.kept (id INT) USING iceberg TBLPROPERTIES ('gc.enabled' = 'false')")
    failure(spark, f"ALTER TABLE {T} RENAME TO db.kept", "ALREADY_EXISTS")
    failure(spark, f"ALTER TABLE {T} RENAME TO nowhere.t", "SCHEMA_NOT_FOUND")
    spark.sql(f"ALTER TABLE {T} RENAME TO ice.other.u")
    assert ids(spark, "ice.other.u") == [1]
    failure(spark, f"SELECT * FROM {T}", "TABLE_OR_VIEW_NOT_FOUND")
    failure(spark, "DROP TABLE ice.db.kept PURGE", "gc.enabled")
    configure(spark, {"rest-catalog-purge": "true"})
    failure(spark, "DROP TABLE ice.db.kept PURGE", "gc.enabled")
    spark.sql("DROP TABLE ice.db.kept")
    spark.sql("DROP TABLE ice.other.u PURGE")
    assert (rest.tables, rest.purged) == ({}, [(("other",), "u")])


def test_the_client_purges_by_default(spark, rest, table, tmp_path):
    assert list(tmp_path.rglob("*.parquet"))
    spark.sql(f"DROP TABLE {T} PURGE")
    assert (rest.tables, rest.purged) == ({}, [])
    assert [file for file in tmp_path.rglob("*") if file.is_file()] == []


@pytest.mark.parametrize("name", ["a b+c", "a/b?c#d&e=f", "100%2F", "a.b", "Größe☃", 'q"\\'])
def test_odd_names(spark, rest, name):
    spark.sql(f"CREATE NAMESPACE ice.db.`{name}`")
    spark.sql(f"CREATE TABLE ice.db.`{name}`.`{name}` USING iceberg AS SELECT 1 id")
    assert list(rest.tables) == [(("db", name), name)]
    assert ids(spark, f"ice.db.`{name}`.`{name}`") == [1]
    assert column(spark, f"SHOW TABLES IN ice.db.`{name}`", 1) == [name]
    assert column(spark, f"SHOW NAMESPACES IN ice.db.`{name}`") == []


def test_names_that_a_path_cannot_hold(spark, rest):
    failure(spark, "DROP TABLE ice.db.`..`", "Invalid name")
    failure(spark, "CREATE NAMESPACE ice.`a\x1fb`", "separator")


def test_paging(spark, rest):
    rest.namespaces |= {(f"n{i}",): {} for i in range(6)}
    rest.tables |= {(("db",), f"t{i}"): None for i in reversed(range(5))}
    rest.page_size = 3
    assert column(spark, "SHOW NAMESPACES IN ice") == ["db", *(f"n{i}" for i in range(6))]
    configure(spark, {"rest-page-size": "2"})
    assert column(spark, "SHOW TABLES IN ice.db", 1) == [f"t{i}" for i in range(5)]
    assert sum("pageSize=2" in request.path for request in rest.server.requests) == 3
    rest.page = lambda member, items, query: {member: items, "next-page-token": "same"}
    failure(spark, "SHOW TABLES IN ice.db", "pages repeat")


def test_configuration(spark, rest):
    front = MockServer(lambda request: (200, json.dumps(config)))
    config = {"defaults": {"header.a": "default", "header.b": "default"}}
    config["overrides"] = {"uri": rest.url, "prefix": "x/y", "header.c": "override"}
    rest.config["overrides"]["prefix"] = "x/y"
    configure(spark, {"uri": front.url + "/base/", "warehouse": "s3://w/", "header.B": "own", "header.c": "own"})
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT 1 id")
    assert ids(spark) == [1]
    assert [request.path for request in front.requests] == ["/base/v1/config?warehouse=s3%3A%2F%2Fw%2F"]
    assert {tuple(r.headers[name] for name in "abc") for r in rest.server.requests} == {("default", "own", "override")}


def test_a_server_sets_properties_of_new_tables(spark, mock):
    mock.config["defaults"] |= {"table-default.a": "server", "table-default.b": "server", "table-default.c": "server"}
    mock.config["overrides"]["table-override.d"] = "server"
    attach(spark, mock.url)
    spark.conf.set("spark.sql.catalog.ice.table-default.b", "client")
    spark.sql(f"CREATE TABLE {T} (id INT) USING iceberg TBLPROPERTIES (c = 'own', d = 'own')")
    properties = dict(spark.sql(f"SHOW TBLPROPERTIES {T}").collect())
    assert [properties[key] for key in "abcd"] == ["server", "client", "own", "server"]


def test_an_analysis_loads_its_table_once(spark, rest, table):
    assert spark.read.table(T).schema.names == ["id"]
    assert [request.command for request in rest.server.requests] == ["HEAD", "GET"]


# ---- commits ----


@pytest.mark.parametrize("version", [1, 2])
def test_turns_with_pyiceberg(spark, rest, version):
    spark.sql(
        f"CREATE TABLE {T} (id BIGINT, s STRUCT<l: ARRAY<INT>, m: MAP<STRING, INT>>) USING iceberg "
        f"PARTITIONED BY (truncate(10, id)) TBLPROPERTIES ('format-version' = '{version}')"
    )
    spark.sql(f"INSERT INTO {T} (id) VALUES (1), (2), (13)")
    theirs = RestCatalog("ice", uri=rest.url).load_table("db.t")
    assert theirs.format_version == version
    theirs.update_schema().add_column("k", StringType()).commit()
    theirs.append(pa.table({"id": [4], "k": ["theirs"]}))
    spark.sql(f"UPDATE {T} SET k = 'ours' WHERE id = 2")
    spark.sql(f"DELETE FROM {T} WHERE id = 1")
    spark.sql(f"MERGE INTO {T} t USING (SELECT 5 id) s ON t.id = s.id WHEN NOT MATCHED THEN INSERT (id) VALUES (s.id)")
    theirs.refresh().delete("id = 13")
    expected = [(2, "ours"), (4, "theirs"), (5, None)]
    assert sorted(spark.sql(f"SELECT id, k FROM {T}").collect()) == expected
    assert sorted((row["id"], row["k"]) for row in theirs.scan().to_arrow().to_pylist()) == expected


@pytest.mark.parametrize(
    "clause, updates, requirements",
    [
        ("ADD COLUMN b INT", "add-schema set-current-schema", "last-assigned-field-id current-schema-id"),
        ("ADD PARTITION FIELD id", "add-spec set-default-spec", "last-assigned-partition-id default-spec-id"),
        ("WRITE ORDERED BY id", "add-sort-order set-default-sort-order set-properties", "default-sort-order-id"),
        ("SET TBLPROPERTIES ('a' = '1')", "set-properties", ""),
        ("UNSET TBLPROPERTIES ('write.parquet.compression-codec')", "remove-properties", ""),
        ("CREATE TAG v RETAIN 2 DAYS", "set-snapshot-ref", "ref-snapshot-id"),
    ],
)
def test_updates_and_their_requirements(spark, rest, table, clause, updates, requirements):
    before = rest.tables[KEY]
    spark.sql(f"ALTER TABLE {T} {clause}")
    [commit] = commits(rest)
    assert [update["action"] for update in commit["updates"]] == updates.split()
    assert [r["type"] for r in commit["requirements"]] == [f"assert-{r}" for r in ["table-uuid", *requirements.split()]]
    assert rest.tables[KEY] != before


def test_replace_branches_and_upgrade(spark, rest):
    spark.sql(f"CREATE TABLE {T} USING iceberg TBLPROPERTIES ('format-version' = '1') AS SELECT 1 id")
    spark.sql(f"ALTER TABLE {T} SET TBLPROPERTIES ('format-version' = '2')")
    spark.sql(f"ALTER TABLE {T} CREATE BRANCH b")
    spark.sql(f"INSERT INTO {T}.branch_b VALUES (2)")
    assert (ids(spark), ids(spark, f"{T}.branch_b")) == ([1], [1, 2])
    spark.sql(f"ALTER TABLE {T} DROP BRANCH b")
    spark.sql(f"REPLACE TABLE {T} USING iceberg PARTITIONED BY (k) AS SELECT 'a' k, 3 id")
    assert spark.table(T).collect() == [("a", 3)]
    assert (rest.tables[KEY].format_version, list(rest.tables[KEY].refs)) == (2, ["main"])
    spark.sql(f"REPLACE TABLE {T} (id INT) USING iceberg")
    assert ids(spark) == []


def test_procedures(spark, rest, table):
    first = rest.tables[KEY].current_snapshot_id
    spark.sql(f"INSERT INTO {T} VALUES (2)")
    spark.sql(f"CALL ice.system.rollback_to_snapshot('db.t', {first})")
    spark.sql(f"INSERT INTO {T} VALUES (3)")
    spark.sql("CALL ice.system.rewrite_data_files(table => 'db.t', options => map('rewrite-all', 'true'))")
    spark.sql("CALL ice.system.expire_snapshots('db.t', TIMESTAMP '2100-01-01')")
    assert len(rest.tables[KEY].snapshots) == 1 and ids(spark) == [1, 3]
    assert column(spark, f"SELECT count(*) FROM {T}.files") == [1]


def test_an_empty_table_needs_no_staging(spark, rest, tmp_path):
    rest.server.interfere = lambda r: refusal(400, "Bad", "no staging") if b'"stage-create":true' in r.body else None
    spark.sql(f"CREATE TABLE {T} (id INT) USING iceberg LOCATION '{tmp_path}/own' TBLPROPERTIES ('a' = '1')")
    spark.sql(f"CREATE TABLE IF NOT EXISTS {T} (other INT) USING iceberg")
    spark.sql(f"INSERT INTO {T} VALUES (1)")
    assert ids(spark) == [1] and rest.tables[KEY].properties["a"] == "1" and list(tmp_path.glob("own/data/*.parquet"))
    failure(spark, "CREATE TABLE ice.db.u USING iceberg AS SELECT 1 id", "no staging")


def test_a_stream_creates_its_table(spark, rest, tmp_path):
    spark.range(3).write.parquet(str(tmp_path / "in"))
    writer = spark.readStream.schema("id long").parquet(str(tmp_path / "in")).writeStream.format("iceberg")
    query = writer.option("checkpointLocation", str(tmp_path / "checkpoint")).trigger(availableNow=True).toTable(T)
    assert query.awaitTermination(WAIT_S) and ids(spark) == [0, 1, 2]


def test_a_create_takes_what_the_server_has_staged(spark, rest):
    def stage(request):
        staged.update(json.loads(rest.answer(request)[1]))
        staged["metadata"]["properties"]["server"] = "yes"
        return 200, json.dumps(staged)

    staged = {}
    once(rest, stage, lambda request: request.command == "POST")
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT 1 id")
    assert str(rest.tables[KEY].table_uuid) == staged["metadata"]["table-uuid"]
    assert rest.tables[KEY].properties["server"] == "yes"


@pytest.mark.parametrize("ours, theirs", [('"id": 2', '"id": 9'), ('"field-id": 1000', '"field-id": 1001')])
def test_a_server_with_other_ids_gets_no_files(spark, rest, tmp_path, ours, theirs):
    once(rest, lambda r: (200, rest.answer(r)[1].replace(ours, theirs)), lambda request: request.command == "POST")
    failure(spark, f"CREATE TABLE {T} USING iceberg PARTITIONED BY (id) AS SELECT 1 id, 2 b", "another numbering")
    assert not rest.tables and not list(tmp_path.iterdir())


def test_a_lost_race_is_tried_again(spark, rest, table):
    once(rest, lambda request: RestCatalog("ice", uri=rest.url).load_table("db.t").append(pa.table({"id": [2]})))
    spark.sql(f"INSERT INTO {T} VALUES (3)")
    assert len(commits(rest)) == 3 and ids(spark) == [1, 2, 3]


def test_a_lost_race_to_create(spark, rest):
    def create(request):
        RestCatalog("ice", uri=rest.url).create_table("db.t", pa.schema({"id": pa.int64()}))

    once(rest, create)
    failure(spark, f"CREATE TABLE {T} USING iceberg AS SELECT 1 id", "ALREADY_EXISTS")
    assert ids(spark) == []


def test_writers_lose_no_commit(spark, server, rest, table):
    def insert(i):
        own = SparkSession.builder.remote(server.url).create()
        attach(own, rest.url)
        own.sql(f"INSERT INTO {T}{'.branch_b' * (i % 2)} VALUES ({i})")
        own.stop()

    spark.sql(f"ALTER TABLE {T} CREATE BRANCH b")
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(insert, range(2, 14), timeout=WAIT_S))
    assert (ids(spark), ids(spark, f"{T}.branch_b")) == ([1, *range(2, 14, 2)], list(range(1, 14, 2)))


LOSSES = {str(status): lambda request, status=status: refusal(status, "Any") for status in (500, 502, 503, 504)}
LOSSES |= {"closed": hang_up, "page": lambda request: (200, "<html>")}


@pytest.mark.parametrize("loss", LOSSES)
def test_a_lost_reply_is_resolved_by_a_reload(spark, rest, table, loss):
    once(rest, lambda request: rest.answer(request) and LOSSES[loss](request))
    spark.sql(f"INSERT INTO {T} VALUES (2)")
    assert len(commits(rest)) == 1 and ids(spark) == [1, 2]


@pytest.mark.parametrize("loss", [*LOSSES, "silence"])
def test_a_commit_in_doubt_is_not_repeated_and_keeps_its_files(spark, rest, table, loss):
    if loss == "silence":
        spark.conf.set("spark.sparkc.storage.timeout", "1s")
    once(rest, LOSSES.get(loss, lambda request: request.rfile.read(1) or (500, "")))
    failure(spark, f"INSERT INTO {T} VALUES (2)", "COMMIT_STATE_UNKNOWN")
    [late] = filter(is_commit, rest.server.requests)
    assert rest.answer(late)[0] == 200 and ids(spark) == [1, 2]


def test_a_refused_commit_leaves_no_files(spark, rest, table, tmp_path):
    before = set(tmp_path.rglob("*.*"))
    once(rest, lambda request: refusal(400, "BadRequest", "not today"))
    failure(spark, f"INSERT INTO {T} VALUES (2)", "the catalog ice", "not today")
    assert set(tmp_path.rglob("*.*")) == before
    once(rest, lambda request: refusal(429, "SlowDown"))
    spark.sql(f"INSERT INTO {T} VALUES (3)")
    assert ids(spark) == [1, 3]


# ---- failures ----


@pytest.mark.parametrize(
    "answer", [refusal(403, "Forbidden"), refusal(503, "Down"), (404, "<html>"), refusal(404, "NoSuchWarehouse")]
)
def test_a_failing_catalog_is_no_missing_table(spark, rest, table, answer):
    rest.server.interfere = lambda request: answer
    for sql in (f"SELECT * FROM {T}", f"DROP TABLE IF EXISTS {T}"):
        assert "NOT_FOUND" not in failure(spark, sql, "the catalog ice", f"HTTP {answer[0]}")


def test_an_unreachable_catalog(spark):
    closed = MockServer(None, listens=False)
    attach(spark, closed.url)
    failure(spark, f"SELECT * FROM {T}", "the catalog ice", "cannot be reached")


def test_a_read_is_retried(spark, rest, table):
    once(rest, lambda request: refusal(503, "Down"), lambda request: request.command == "GET")
    assert ids(spark) == [1]


@pytest.mark.parametrize(
    "config, words",
    [
        ({"scan-planning-mode": "server"}, "server-side scan planning"),
        ({"s3.sse.type": "kms"}, "s3.sse.type"),
        ({"s3.access-key-id": "${env.HOME}", "s3.secret-access-key": "s"}, "refers to a variable"),
    ],
)
def test_what_a_table_needs_and_is_missing(spark, rest, config, words):
    s3 = MockS3()
    configure(spark, {"s3.endpoint": s3.url, "s3.access-key-id": "k", "s3.secret-access-key": "s"})
    rest.warehouse, rest.with_table = "s3://bucket", {"config": config}
    failure(spark, f"CREATE TABLE {T} USING iceberg AS SELECT 1 id", words)
    assert not s3.server.requests


@pytest.fixture
def s3(spark, rest):
    store = MockS3()
    configure(spark, {"s3.endpoint": store.url, "s3.access-key-id": "k", "s3.secret-access-key": "s"})
    rest.warehouse = "s3://bucket"
    return store


def test_remote_signing_gives_way_to_the_users_credentials(spark, rest, s3):
    rest.with_table = {"config": {"s3.remote-signing-enabled": "true"}}
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT 1 id")
    configure(spark, {"s3.remote-signing-enabled": "true"})
    failure(spark, f"TABLE {T}", "remote signing")
    for key in ("s3.remote-signing-enabled", "s3.access-key-id", "s3.secret-access-key"):
        spark.conf.unset(f"spark.sql.catalog.ice.{key}")
    configure(spark, {"hadoop.fs.s3a.access.key": "k", "hadoop.fs.s3a.secret.key": "s"})
    failure(spark, f"TABLE {T}", "remote signing", "s3.remote-signing-enabled=false")
    configure(spark, {"s3.remote-signing-enabled": "false"})
    assert ids(spark) == [1]


def test_a_server_that_cannot_vend_is_asked_again(spark, rest, s3):
    no = refusal(400, "IllegalArgument", "Credential vending was requested, but no credentials are available")
    rest.server.interfere = lambda request: no if request.headers["X-Iceberg-Access-Delegation"] else None
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT 1 id")
    spark.sql(f"INSERT INTO {T} VALUES (2)")
    assert ids(spark) == [1, 2]
    configure(spark, {"header.X-Iceberg-Access-Delegation": "vended-credentials"})
    failure(spark, f"TABLE {T}", "vending was requested")


def test_a_catalog_can_forbid_deleting(spark, rest, s3):
    rest.with_table = {"config": {"s3.delete-enabled": "false"}}
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT 1 id")
    spark.sql(f"INSERT OVERWRITE {T} VALUES (2)")
    before = set(s3.objects)
    spark.sql("CALL ice.system.expire_snapshots('db.t', TIMESTAMP '2999-01-01')").collect()
    assert set(s3.objects) == before and len(column(spark, f"TABLE {T}.snapshots")) == 1
    rest.with_table = {"config": {}}
    spark.sql(f"INSERT OVERWRITE {T} VALUES (3)")
    spark.sql("CALL ice.system.expire_snapshots('db.t', TIMESTAMP '2999-01-01')").collect()
    assert before - set(s3.objects)


@pytest.mark.parametrize("deleting", [None, 403, 405])
def test_a_table_bucket_of_s3_tables_has_no_listing(spark, rest, s3, deleting):
    def interfere(request):
        path, _, query = request.path.partition("?")
        if request.command == "GET" and path.strip("/") in ("", "bucket"):
            return 405, "<Error><Code>MethodNotAllowed</Code></Error>"
        is_removal = (request.command == "DELETE" and "uploadId" not in query) or query.startswith("delete")
        return (deleting, "<Error/>") if deleting and is_removal else None

    s3.server.interfere = interfere
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT id FROM range(2)")
    spark.sql(f"INSERT INTO {T} VALUES (2)")
    spark.sql(f"UPDATE {T} SET id = 9 WHERE id = 0")
    assert ids(spark) == [1, 2, 9]


@pytest.mark.parametrize(
    "options, words",
    [
        ({"uri": "thrift://127.0.0.1:1"}, "option uri"),
        ({"uri": "http://me:hunter2@127.0.0.1:1"}, "option uri"),
        ({"rest.auth.type": "google"}, "authentication type google"),
        ({"rest.auth.type": "basic"}, "rest.auth.basic.username"),
        ({"rest.auth.type": "sigv4", "rest.access-key-id": "k"}, "only one of"),
        ({"header.a: b": "c"}, "cannot be set"),
        ({"header.a": "b\r\nc: d"}, "line break"),
        ({"rest-page-size": "0"}, "positive integer"),
    ],
)
def test_invalid_options(spark, rest, options, words):
    configure(spark, options)
    assert "hunter2" not in failure(spark, "SHOW NAMESPACES IN ice", words)


# ---- authentication ----


def token_requests(server):
    return [dict(parse_qsl(request.body.decode())) for request in server.requests if "oauth" in request.path]


def test_tokens_are_kept_and_renewed(spark, rest):
    rest.clients["me"] = "a:b&${c}"
    configure(spark, {"credential": "me:a:b&${c}", "scope": "all", "audience": "x", "header.realm": "r"})
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT 1 id")
    form = {"grant_type": "client_credentials", "client_id": "me", "client_secret": "a:b&${c}"}
    assert ids(spark) == [1] and token_requests(rest.server) == [form | {"scope": "all", "audience": "x"}]
    assert {request.headers["realm"] for request in rest.server.requests} == {"r"}
    once(rest, lambda request: rest.tokens.clear())
    spark.sql(f"INSERT INTO {T} VALUES (2)")
    once(rest, lambda request: refusal(419, "AuthenticationTimeout"), lambda request: True)
    assert ids(spark) == [1, 2] and len(token_requests(rest.server)) == 3
    rest.server.interfere = lambda request: None if "oauth" in request.path else refusal(401, "NotAuthorized")
    failure(spark, "SHOW NAMESPACES IN ice", "STORAGE_ACCESS_DENIED")
    assert len(token_requests(rest.server)) == 4


def test_a_token_is_renewed_before_it_expires(spark, rest):
    rest.clients["me"], rest.token_life_s = "s", 2
    issuer = MockServer(rest.answer)
    configure(spark, {"credential": "me:s", "oauth2-server-uri": issuer.url + "/v1/oauth/tokens", "header.a": "b"})
    spark.sql("SHOW NAMESPACES IN ice")
    time.sleep(1.1)
    rest.server.requests.clear()
    assert column(spark, "SHOW NAMESPACES IN ice") == ["db"]
    assert rest.server.requests[0].headers["Authorization"] != f"Bearer {next(iter(rest.tokens))}"
    assert {request.headers["a"] for request in issuer.requests} == {None}


BASIC = {"rest.auth.type": "basic", "rest.auth.basic.username": "me", "rest.auth.basic.password": "hunter2"}
PROOFS = [
    ({"token": "hunter2"}, "Bearer hunter2"),
    ({"header.Authorization": "Own hunter2"}, "Own hunter2"),
    (BASIC, "Basic " + base64.b64encode(b"me:hunter2").decode()),
]


@pytest.mark.parametrize("options, header", [*PROOFS, ({"rest.auth.type": "none", "token": "t"}, None)])
def test_fixed_credentials(spark, rest, options, header):
    rest.authorize = lambda request: request.headers["Authorization"] == header
    configure(spark, options)
    assert column(spark, "SHOW NAMESPACES IN ice") == ["db"]


@pytest.mark.parametrize("options, header", [*PROOFS, ({"credential": "me:hunter2"}, "Bearer hunter2")])
def test_secrets_are_not_shown(spark, rest, options, header):
    rest.clients["me"] = "other"
    configure(spark, options)
    shown = failure(spark, "SHOW NAMESPACES IN ice", "STORAGE_ACCESS_DENIED", "the catalog ice")
    shown += str(spark.sql("SET").collect())
    assert "hunter2" not in shown and header.split()[1] not in shown


def test_secrets_are_not_logged(mock, tmp_path):
    mock.clients["me"] = "hunter2"
    options = {"type": "rest", "uri": mock.url, "credential": "me:hunter2", "header.X-Own": "hunter2"}
    conf = {f"spark.sql.catalog.ice.{key}": value for key, value in options.items()}
    conf |= {"spark.sql.catalog.ice": "org.apache.iceberg.spark.SparkCatalog", "spark.eventLog.enabled": "true"}
    conf |= {"spark.eventLog.dir": tmp_path / "log", "spark.eventLog.compress": "false"}
    s3 = MockS3()
    mock.warehouse, mock.with_table = "s3://bucket/w", {"config": s3_keys("k") | {"s3.endpoint": s3.url}}
    (tmp_path / "log").mkdir()
    sql = f"SET spark.sql.catalog.ice.token=hunter2; CREATE TABLE {T} USING iceberg AS SELECT 7 id; TABLE {T}"
    command = [SPARKC, "sql", *(f"--conf={key}={value}" for key, value in conf.items()), "-e", sql]
    done = subprocess.run(command, env=environment(tmp_path), cwd=tmp_path, capture_output=True, timeout=WAIT_S)
    log = b"".join(file.read_bytes() for file in (tmp_path / "log").rglob("*") if file.is_file())
    assert done.returncode == 0 and b"catalog.ice.credential" in log and b"CREATE TABLE" in log, done.stderr
    assert b"hunter2" not in log + done.stdout + done.stderr and b"WARN" not in done.stderr.upper()


def test_a_redirect_is_not_followed(spark, rest):
    other = MockServer(rest.answer)
    rest.server.interfere = lambda request: (307, "", {"Location": other.url + request.path})
    configure(spark, {"token": "t"})
    failure(spark, "SHOW NAMESPACES IN ice", "redirects are not followed")
    configure(spark, {"credential": "me:s"})
    failure(spark, "SHOW NAMESPACES IN ice", "HTTP 307")
    assert not other.requests


@pytest.mark.parametrize(
    "options",
    [
        {"rest.sigv4-enabled": "true", "rest.access-key-id": "k", "rest.secret-access-key": "s", "token": "t"},
        {"rest.auth.type": "sigv4", "hadoop.fs.s3a.access.key": "k", "hadoop.fs.s3a.secret.key": "s", "token": "t"},
    ],
)
def test_signatures(spark, rest, options):
    rest.authorize = lambda request: signature_scope(request, {"k": "s"}) == "k/eu-west-1/glue"
    configure(spark, options | {"rest.signing-name": "glue", "rest.signing-region": "eu-west-1", "rest-page-size": "1"})
    spark.sql("CREATE NAMESPACE ice.db.`a b`")
    spark.sql("CREATE NAMESPACE ice.db.c")
    spark.sql("CREATE TABLE ice.db.`a b`.t USING iceberg AS SELECT 1 id")
    assert ids(spark, "ice.db.`a b`.t") == [1] and len(column(spark, "SHOW NAMESPACES IN ice.db")) == 2
    assert {request.headers["Original-Authorization"] for request in rest.server.requests} == {"Bearer t"}
    configure(spark, {"rest.access-key-id": "k", "rest.secret-access-key": "wrong"})
    failure(spark, "SHOW NAMESPACES IN ice", "STORAGE_ACCESS_DENIED", "rest.signing-name")


# ---- vended credentials ----


def s3_keys(name):
    return {"s3.access-key-id": name, "s3.secret-access-key": "hunter2", "s3.session-token": f"{name}-hunter2"}


def write_and_read(spark):
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT id FROM range(3)")
    spark.sql(f"DELETE FROM {T} WHERE id = 1")
    assert ids(spark) == [0, 2]
    shown = [spark.sql(f"{verb} {T}").collect() for verb in ("EXPLAIN EXTENDED TABLE", "DESCRIBE EXTENDED")]
    assert "hunter2" not in str(shown)


def test_the_longest_prefix_has_the_keys_for_s3(anywhere, mock):
    spark, s3 = anywhere, MockS3()
    attach(spark, mock.url)
    configure(spark, s3_keys("own") | {"s3.endpoint": s3.url})
    prefixes = {"s3": "any", "s3a://bucket/w/": "longest", "s3://bucket/": "bucket", "s3://bucket/other/": "other"}
    mock.warehouse = "s3://bucket/w"
    mock.with_table["config"] = s3_keys("config")
    mock.with_table["storage-credentials"] = [{"prefix": p, "config": s3_keys(name)} for p, name in prefixes.items()]
    write_and_read(spark)
    proofs = {(r.headers["Authorization"].split("/")[0], r.headers["x-amz-security-token"]) for r in s3.server.requests}
    assert proofs == {("AWS4-HMAC-SHA256 Credential=longest", "longest-hunter2")}
    assert "vended-credentials" in {r.headers["X-Iceberg-Access-Delegation"] for r in mock.server.requests}
    assert mock.tables[KEY].current_snapshot().manifest_list.startswith("s3://bucket/w/")


def test_vended_keys_do_not_take_the_sessions_token(spark, rest):
    s3 = MockS3()
    configure(spark, s3_keys("own") | {"header.X-Iceberg-Access-Delegation": ""})
    rest.warehouse = "s3://bucket/w"
    rest.with_table["config"] = {"s3.access-key-id": "k", "s3.secret-access-key": "hunter2", "s3.endpoint": s3.url}
    write_and_read(spark)
    assert {request.headers["x-amz-security-token"] for request in s3.server.requests} == {None}
    assert {request.headers["X-Iceberg-Access-Delegation"] for request in rest.server.requests} == {None}


def test_vended_keys_do_not_sign_requests_to_the_catalog(spark, rest):
    s3, rest.clients["me"] = MockS3(), "s"
    rest.authorize = lambda request: signature_scope(request, {"own": "s"})
    spark.conf.set("fs.s3a.access.key", "own")
    spark.conf.set("fs.s3a.secret.key", "s")
    configure(spark, {"rest.auth.type": "sigv4", "rest.signing-region": "eu-west-1", "credential": "me:s"})
    rest.warehouse, rest.with_table = "s3://bucket/w", {"config": s3_keys("vended") | {"s3.endpoint": s3.url}}
    write_and_read(spark)
    assert len(token_requests(rest.server)) == 1


def test_a_bucket_that_takes_only_the_files_of_tables(spark, rest):
    s3, rest.warehouse = MockS3(), "s3://bucket/w"
    configure(spark, s3_keys("own") | {"s3.endpoint": s3.url})
    s3.refuse = lambda request: request.command != "GET" and "/." in request.path
    write_and_read(spark)
    assert {key.rpartition(".")[2] for key in s3.objects} == {"avro", "parquet"} and not s3.uploads
    s3.refuse = lambda request: request.command != "GET"
    failure(spark, f"INSERT INTO {T} VALUES (5)", "STORAGE_ACCESS_DENIED")


def test_a_vended_token_for_gcs(spark, rest):
    gcs = MockGcs()
    configure(spark, {"hadoop.fs.gs.auth.type": "UNAUTHENTICATED", "hadoop.fs.gs.storage.root.url": gcs.url})
    rest.warehouse, rest.with_table = "gs://bucket/w", {"config": {"gcs.oauth2.token": "hunter2"}}
    write_and_read(spark)
    assert {request.headers["Authorization"] for request in gcs.server.requests} == {"Bearer hunter2"}


def test_a_vended_signature_for_azure(spark, rest):
    azure, host = MockAzure(), "account.dfs.invalid"
    configure(spark, {"hadoop.fs.azure.abfs.endpoint": azure.url, "hadoop.fs.azure.account.key": "a2V5"})
    rest.warehouse, rest.with_table = f"abfs://box@{host}/w", {"config": {f"adls.sas-token.{host}": "sig=hunter2"}}
    write_and_read(spark)
    assert {("sig=hunter2" in r.path, r.headers["Authorization"]) for r in azure.server.requests} == {(True, None)}


def test_a_vended_token_or_key_for_azure(spark, rest):
    azure = MockAzure()
    configure(spark, {"hadoop.fs.azure.abfs.endpoint": azure.url, "hadoop.fs.azure.sas.fixed.token": "sig=own"})
    configure(spark, {"hadoop.fs.azure.account.auth.type": "SAS"})
    rest.warehouse, rest.with_table = "abfs://box@account.dfs.invalid/w", {"config": {"adls.token": "hunter2"}}
    write_and_read(spark)
    assert {r.headers["Authorization"] for r in azure.server.requests} == {"Bearer hunter2"}
    azure.server.requests.clear()
    key = "adls.auth.shared-key.account"
    rest.with_table = {"config": {f"{key}.name": "account", f"{key}.key": "a2V5"}}
    spark.sql(f"INSERT INTO {T} VALUES (9)")
    assert {r.headers["Authorization"].split(":")[0] for r in azure.server.requests} == {"SharedKey account"}
