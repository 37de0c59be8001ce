"""Credentials that an Iceberg REST catalog vends are renewed. The stores reject every key that the test has revoked."""

import itertools
import json
import re
import sys
import time
import uuid
from urllib.parse import urlsplit

import pytest
from pyspark.sql import SparkSession
from server import ROOT, connect_server
from support.harness import until

sys.path.append(str(ROOT / "tests/support"))
import mock_azure
import mock_gcs
from mock_azure import MockAzure
from mock_gcs import MockGcs
from mock_iceberg_rest import ENDPOINTS, MockIcebergRest, refusal, require, signature_scope
from mock_s3 import MockS3, element
from mock_server import MockServer

T, KEY = "ice.db.t", (("db",), "t")
SECRET = "hunter2&${env.HOME}"
HOST = "account.dfs.invalid"
GET_CREDENTIALS = "GET /v1/{prefix}/namespaces/{namespace}/tables/{table}/credentials"
OPTION_PREFIXES = {"s3": "client.", "gs": "gcs.oauth2.", "abfs": "adls."}


class VendingCatalog(MockIcebergRest):
    """With a store that takes only the keys in `valid`. `renewed` has those that were not sent to a statement's load.

    While `vends_revoked`, the others are never valid, so each process that uses the store must renew its key.
    """

    def __init__(self, scheme):
        super().__init__(f"abfs://box@{HOST}/w" if scheme == "abfs" else f"{scheme}://bucket/w")
        self.scheme, self.store = scheme, {"s3": MockS3, "gs": MockGcs, "abfs": MockAzure}[scheme]()
        self.store.server.interfere = self.check
        self.namespaces["db",], self.clients["me"] = {}, SECRET
        self.config["endpoints"] = [*ENDPOINTS, GET_CREDENTIALS]
        self.numbers, self.valid, self.renewed, self.staged = itertools.count(), set(), [], {}
        self.vends_revoked, self.revoke_at, self.revoked = False, [], []
        self.first_life_ms, self.serves_staged = 3_600_000, True
        self.rejection = {
            "s3": (400, element("Error", Code="ExpiredToken")),
            "gs": mock_gcs.refusal(401, "Invalid Credentials"),
            "abfs": mock_azure.refusal(403, "AuthenticationFailed"),
        }[scheme]

    def check(self, request):
        """The first request that the first of `revoke_at` matches finds all keys revoked."""
        with self.lock:
            if self.revoke_at and re.search(self.revoke_at[0], f"{request.command} {request.path}"):
                self.revoked.append(self.revoke_at.pop(0))
                self.valid.clear()
            return None if key_of(request) in self.valid else self.rejection

    def vend(self, location, is_renewal):
        key = f"hunter2-{next(self.numbers)}"
        expiry = str(int(time.time() * 1000) + (3_600_000 if is_renewal else self.first_life_ms))
        self.renewed += [key] * is_renewal
        if is_renewal or not self.vends_revoked:
            self.valid.add(key)
        s3 = {"s3.access-key-id": "id", "s3.secret-access-key": "hunter2", "s3.session-token": key}
        config = {
            "s3": s3 | {"s3.session-token-expires-at-ms": expiry},
            "gs": {"gcs.oauth2.token": key, "gcs.oauth2.token-expires-at": expiry},
            "abfs": {f"adls.sas-token.{HOST}": f"sig={key}", "adls.sas-token-expires-at-ms.account": expiry},
        }[self.scheme]
        useless = {name: value.replace(key, "other") for name, value in config.items()}
        prefixes = {self.warehouse: useless, location: config, f"{location}-other": useless}
        return {"storage-credentials": [{"prefix": prefix, "config": c} for prefix, c in prefixes.items()]}

    def route(self, method, parts, query, body):
        if parts[-1] == "credentials":
            name = (parts[1],), parts[3]
            staged = self.serves_staged and self.staged.get(name)
            require(name in self.tables or staged, 404, "NoSuchTable")
            return self.vend(self.tables[name].location if name in self.tables else staged, True)
        result = super().route(method, parts, query, body)
        if body.get("stage-create"):
            self.staged[(parts[1],), body["name"]] = result["metadata"]["location"]
        if "metadata" in (result or {}) and self.is_asked:
            result |= self.vend(result["metadata"]["location"], "snapshots" in query)
        return result

    def answer(self, request):
        with self.lock:
            self.is_asked = request.headers["X-Iceberg-Access-Delegation"] == "vended-credentials"
            return super().answer(request)

    def paths(self, ending):
        return [request.path for request in self.server.requests if urlsplit(request.path).path.endswith(ending)]


def key_of(request):
    found = re.search(r"hunter2-\d+", f"{request.path} {request.headers}")
    return found and found[0]


def is_renewal(request):
    return "/credentials" in request.path or "snapshots=" in request.path


def configure(spark, options):
    for key, value in options.items():
        spark.conf.set(f"spark.sql.catalog.ice.{key}", value)


def attach(spark, scheme="s3", rows=3):
    rest = VendingCatalog(scheme)
    endpoint = {"s3": "s3.endpoint", "gs": "hadoop.fs.gs.storage.root.url", "abfs": "hadoop.fs.azure.abfs.endpoint"}
    spark.conf.set("spark.sql.catalog.ice", "org.apache.iceberg.spark.SparkCatalog")
    spark.conf.set("spark.sparkc.storage.maxAttempts", "3")
    configure(spark, {"type": "rest", "uri": rest.url, "credential": f"me:{SECRET}", endpoint[scheme]: rest.store.url})
    if rows:
        create(spark, rows)
    return rest


def create(spark, rows=3, name=T):
    spark.sql(f"CREATE TABLE {name} USING iceberg AS SELECT id FROM range({rows})")


def ids(spark, name=T):
    return sorted(row.id for row in spark.table(name).collect())


def failure(action, *words):
    with pytest.raises(Exception) as caught:
        action()
    assert all(word in str(caught.value) for word in words) and "hunter2" not in str(caught.value), str(caught.value)


# ---- where they come from ----


@pytest.mark.parametrize("scheme", OPTION_PREFIXES)
@pytest.mark.parametrize("source", ["listed", "named", "table"])
def test_a_rejected_key_is_renewed(spark, scheme, source):
    rest = attach(spark, scheme, rows=0)
    if source != "listed":
        rest.config["endpoints"] = ENDPOINTS
    if source == "named":
        endpoint = "v1/main/namespaces/db/tables/t/credentials?planId=1"
        endpoint = f"{rest.url}/{endpoint}" if scheme == "gs" else endpoint
        rest.with_table["config"] = {OPTION_PREFIXES[scheme] + "refresh-credentials-endpoint": endpoint}
    create(spark)
    rest.revoke_at = [r"GET .*\.parquet"]
    assert ids(spark) == [0, 1, 2] and len(rest.renewed) == 1
    queries = [urlsplit(path).query for path in rest.paths("/credentials")]
    assert queries == {"listed": [""], "named": ["planId=1"], "table": []}[source]


@pytest.mark.parametrize("scheme", OPTION_PREFIXES)
def test_a_key_is_not_used_after_its_expiry(spark, scheme):
    rest = attach(spark, scheme)
    rest.first_life_ms = -1000
    rest.store.server.requests.clear()
    assert ids(spark) == [0, 1, 2]
    assert {key_of(request) for request in rest.store.server.requests} == set(rest.renewed)


def test_a_key_is_renewed_without_a_rejection(spark):
    rest = attach(spark)
    rest.first_life_ms = 1000

    def outlast_half_its_life(request):
        rest.store.server.interfere = rest.check
        time.sleep(0.55)

    rest.store.server.interfere = outlast_half_its_life
    assert ids(spark) == [0, 1, 2] and any(key_of(request) in rest.renewed for request in rest.store.server.requests)


def test_a_valid_key_outlasts_a_failed_renewal(spark):
    rest = attach(spark)
    same = rest.vend(rest.tables[KEY].location, False)
    rest.vend, rest.authorize = lambda *_: same, lambda request: not is_renewal(request)
    rest.store.server.interfere = lambda request: rest.rejection
    failure(lambda: ids(spark), "did not renew")
    rest.store.server.interfere = rest.check
    assert ids(spark) == [0, 1, 2]


def test_an_endpoint_that_fails_gives_way_to_the_table(spark):
    rest = attach(spark)
    rest.server.interfere = lambda request: refusal(405, "Unsupported") if "/credentials" in request.path else None
    rest.revoke_at = [r"GET .*\.parquet"]
    assert ids(spark) == [0, 1, 2] and rest.paths("/credentials")


def test_another_host_gets_no_request(spark):
    rest = attach(spark)
    other = MockServer(rest.answer)
    rest.with_table["config"] = {"client.refresh-credentials-endpoint": other.url + "/credentials"}
    rest.vends_revoked = True
    assert ids(spark) == [0, 1, 2] and rest.renewed and not other.requests


@pytest.mark.parametrize("scheme, by_user", [("s3", True), ("s3", False), ("gs", True), ("abfs", False)])
def test_renewal_can_be_turned_off(spark, scheme, by_user):
    rest, option = attach(spark, scheme), OPTION_PREFIXES[scheme] + "refresh-credentials-enabled"
    configure(spark, {option: str(not by_user)})
    rest.with_table["config"], rest.vends_revoked = {option: str(by_user)}, True
    failure(lambda: ids(spark), "STORAGE_ACCESS_DENIED")
    assert not rest.renewed


def test_invalid_properties(spark):
    rest = attach(spark)
    rest.vend = lambda *_: {}
    keys = {"s3.access-key-id": "id", "s3.secret-access-key": "hunter2", "s3.session-token": "hunter2"}
    for name, words in {
        "s3.session-token-expires-at-ms": "number",
        "client.refresh-credentials-enabled": "true or false",
    }.items():
        rest.with_table["config"] = keys | {name: "soon"}
        failure(lambda: ids(spark), name, words)


def test_a_renewal_is_signed_with_the_users_key(spark):
    rest = attach(spark, rows=0)
    rest.authorize = lambda request: signature_scope(request, {"own": "s"}) and request.headers["realm"] == "a b&c"
    configure(spark, {"rest.auth.type": "sigv4", "rest.signing-region": "eu-west-1", "header.realm": "a b&c"})
    configure(spark, {"s3.access-key-id": "own", "s3.secret-access-key": "s"})
    rest.with_table["config"] = {"s3.access-key-id": "vended", "s3.secret-access-key": "hunter2"}
    rest.vends_revoked = True
    create(spark)
    assert ids(spark) == [0, 1, 2]


# ---- failures ----


@pytest.mark.parametrize("has_endpoint", [True, False])
def test_another_table_of_that_name_lends_no_key(spark, has_endpoint):
    rest = attach(spark, rows=0)
    rest.config["endpoints"] = ENDPOINTS + [GET_CREDENTIALS] * has_endpoint
    create(spark)

    def replace(request):
        if is_renewal(request):
            rest.tables[KEY] = rest.tables[KEY].model_copy(update={"table_uuid": uuid.uuid4()})

    rest.server.interfere, rest.vends_revoked = replace, True
    failure(lambda: ids(spark), "STORAGE_ACCESS_DENIED", "another table has taken that name")
    assert rest.renewed and not {key_of(request) for request in rest.store.server.requests} & set(rest.renewed)


def test_a_refused_renewal_says_why(spark):
    rest = attach(spark)
    rest.authorize, rest.vends_revoked = lambda request: not is_renewal(request), True
    failure(lambda: ids(spark), "STORAGE_ACCESS_DENIED", "did not renew", "`ice`.`db`.`t`", "HTTP 403")


def test_a_store_that_takes_no_key_ends_the_renewals(spark):
    rest = attach(spark)
    rest.store.server.interfere = lambda request: (403, element("Error", Code="InvalidAccessKeyId"))
    failure(lambda: ids(spark), "STORAGE_ACCESS_DENIED")
    assert 1 <= len(rest.renewed) <= 3


def test_a_staged_table_depends_on_the_server(spark):
    rest = attach(spark, rows=0)
    rest.vends_revoked, rest.serves_staged = True, False
    failure(lambda: create(spark), "STORAGE_ACCESS_DENIED", "create the table first")
    rest.serves_staged = True
    create(spark)
    assert ids(spark) == [0, 1, 2]


# ---- where they are used ----


def test_an_upload_and_its_commit(spark):
    rest = attach(spark)
    rest.revoke_at = [r"PUT .*partNumber", r"POST .*uploadId", r"PUT .*\.avro"]
    spark.sql(f"INSERT INTO {T} SELECT id FROM range(3, 200, 1, 1)")
    assert len(rest.revoked) == len(rest.renewed) == 3 and ids(spark) == list(range(200))


def test_the_threads_of_a_process_renew_once(spark):
    rest = attach(spark, rows=0)
    spark.sql(f"CREATE TABLE {T} USING iceberg PARTITIONED BY (id) AS SELECT id FROM range(20)")
    rest.revoke_at = [r"GET .*\.parquet"]
    assert spark.sql(f"SELECT DISTINCT id, _pos FROM {T}").count() == 20 and len(rest.renewed) == 1


def test_two_tables_of_a_bucket_and_procedures(spark):
    rest = attach(spark)
    rest.vends_revoked = True
    create(spark, 5, "ice.db.u")
    spark.sql(f"MERGE INTO {T} t USING ice.db.u u ON t.id = u.id WHEN NOT MATCHED THEN INSERT *")
    spark.sql("CALL ice.system.rewrite_data_files('db.t', options => map('rewrite-all', 'true'))")
    spark.sql("CALL ice.system.expire_snapshots('db.t', TIMESTAMP '2999-01-01')")
    assert ids(spark) == list(range(5)) and spark.table(f"{T}.snapshots").count() == 1


def test_a_cached_table_outlasts_its_keys(spark):
    rest = attach(spark)
    rest.vends_revoked = True
    spark.sql(f"CACHE TABLE {T}")
    assert "InMemory" in spark.table(T)._explain_string() and ids(spark) == [0, 1, 2]
    spark.sql(f"INSERT INTO {T} VALUES (3)")
    assert ids(spark) == [0, 1, 2, 3]
    spark.catalog.clearCache()


def test_a_stream_outlasts_its_keys_and_the_catalogs_token(spark, tmp_path):
    rest = attach(spark)
    rest.vends_revoked = True
    query = spark.readStream.table(T).writeStream.format("iceberg")
    query = query.option("checkpointLocation", str(tmp_path)).toTable("ice.db.u")
    try:
        query.processAllAvailable()
        with rest.lock:
            rest.valid.clear()
            rest.tokens.clear()
        spark.sql(f"INSERT INTO {T} VALUES (3)")
        query.processAllAvailable()
        assert "hunter2" not in json.dumps(query.recentProgress, default=str)
    finally:
        query.stop()
    assert ids(spark, "ice.db.u") == [0, 1, 2, 3]
    assert not any(b"hunter2" in file.read_bytes() for file in tmp_path.rglob("*") if file.is_file())


def test_executors_renew_and_nothing_shows_a_secret(tmp_path):
    events = {"enabled": "true", "compress": "false", "dir": tmp_path}
    options = [f"--conf=spark.eventLog.{key}={value}" for key, value in events.items()]
    with (
        open(tmp_path / "log", "w") as log,
        connect_server("--master", "local-cluster[2,1,512]", *options, stderr=log) as server,
    ):
        spark = SparkSession.builder.remote(server.url).create()
        until("two executors", lambda: "Exchange" in spark.range(3_000_000).selectExpr("sum(id)")._explain_string())
        rest = attach(spark, rows=0)
        rest.revoke_at = [r"PUT .*partNumber", r"POST .*uploadId"]
        create(spark, 200)
        rest.revoke_at += [r"GET .*\.parquet"]
        rest.tokens.clear()
        assert ids(spark) == list(range(200)) and len(rest.revoked) == 3
        verbs = ("EXPLAIN EXTENDED TABLE", "EXPLAIN FORMATTED TABLE", "DESCRIBE EXTENDED", "SHOW CREATE TABLE")
        shown = [str(spark.sql(f"{verb} {T}").collect()).encode() for verb in verbs]
        spark.stop()
    files = [file.read_bytes() for file in tmp_path.rglob("*") if file.is_file()]
    assert any(b"CREATE TABLE" in content for content in files)
    stored = [*rest.store.objects.values(), rest.tables[KEY].model_dump_json().encode()]
    assert not any(b"hunter2" in content for content in shown + files + stored)
