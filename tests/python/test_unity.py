"""Unity Catalog, against a mock, and an S3 that takes only the keys that the mock has lent for each table."""

import contextlib
import json
import subprocess
import sys
import time
from urllib.parse import parse_qsl

import pytest
from delta.connect import DeltaTable
from server import ROOT, SPARKC
from support.harness import WAIT_S, environment

sys.path.append(str(ROOT / "tests/support"))
from mock_azure import MockAzure
from mock_gcs import MockGcs
from mock_s3 import MockS3
from mock_server import MockServer
from mock_unity import MockUnity, column

CLASS = "io.unitycatalog.spark.UCSingleCatalog"
T, AT = "uc.s.t", "LOCATION 's3://bucket/w/t'"
OWN_KEY = "Credential=OWN/"


def settings(unity):
    return {
        "spark.sql.catalog.uc": CLASS,
        "spark.sql.catalog.uc.uri": unity.url,
        "spark.sql.catalog.uc.token": unity.token,
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
        "spark.sparkc.storage.maxAttempts": "2",
        "fs.s3a.endpoint": unity.s3.url,
        "fs.s3a.path.style.access": "true",
        "fs.s3a.access.key": "OWN",
        "fs.s3a.secret.key": "own",
    }


@pytest.fixture
def mock():
    unity = MockUnity()
    unity.add_schema("s")
    unity.s3 = MockS3()

    def refuses(request):
        if OWN_KEY in request.headers["Authorization"]:
            return "own" not in request.path
        return not unity.allows(request)

    unity.s3.refuse = refuses
    return unity


@pytest.fixture
def uc(spark, mock):
    for key, value in settings(mock).items():
        spark.conf.set(key, value)
    return mock


def rows(spark, sql):
    return sorted(tuple(row) for row in spark.sql(sql).collect())


def values(spark, sql, index=0):
    return [row[index] for row in spark.sql(sql).collect()]


def ids(spark, name=T):
    return sorted(values(spark, f"SELECT id FROM {name}"))


@contextlib.contextmanager
def raises(*words):
    with pytest.raises(Exception) as caught:
        yield
    assert all(word in str(caught.value) for word in words) and "hunter2" not in str(caught.value), str(caught.value)


def fails(spark, sql, *words):
    with raises(*words):
        spark.sql(sql).collect()


def create(spark, using="delta", more=""):
    spark.sql(f"CREATE TABLE {T} USING {using} {more} {AT} AS SELECT id, int(id % 2) p FROM range(0, 4, 1, 2)")


def wait_until(condition):
    deadline = time.monotonic() + WAIT_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


# ---- names ----


@pytest.mark.parametrize("using", ["delta", "parquet"])
def test_show_table_extended(spark, uc, using):
    create(spark, using)
    (information,) = values(spark, "SHOW TABLE EXTENDED IN uc.s LIKE '*'", 3)
    assert {"Type: EXTERNAL", f"Provider: {using}"} <= set(information.splitlines())
    assert " |-- id: long" in information and "hunter2" not in information and "fs.s3a" not in information


def test_schemas(spark, uc):
    for name in "dcba":
        spark.sql(f"CREATE SCHEMA uc.{name} COMMENT 'about \"{name}\"' WITH DBPROPERTIES ('n' = '007')")
    assert values(spark, "SHOW SCHEMAS IN uc") == ["a", "b", "c", "d", "s"]
    fails(spark, "CREATE SCHEMA uc.a", "SCHEMA_ALREADY_EXISTS")
    spark.sql("CREATE SCHEMA IF NOT EXISTS uc.a")
    uc.schemas["uc.a"]["properties"]["theirs"] = "true"
    spark.sql("ALTER SCHEMA uc.a SET DBPROPERTIES ('m' = '1.0', 'gone' = '')")
    spark.sql("ALTER SCHEMA uc.a UNSET DBPROPERTIES ('gone')")
    spark.sql("COMMENT ON SCHEMA uc.a IS 'new'")
    assert uc.schemas["uc.a"]["properties"] == {"n": "007", "theirs": "true", "m": "1.0"}
    assert dict(rows(spark, "DESCRIBE SCHEMA uc.a"))["Comment"] == "new"
    fails(spark, "ALTER SCHEMA uc.b UNSET DBPROPERTIES ('n')", "kept the last properties")
    fails(spark, "ALTER SCHEMA uc.a SET LOCATION '/x'", "Unity Catalog uc")
    fails(spark, "CREATE SCHEMA uc.a.b", "one part")
    spark.sql("DROP SCHEMA uc.a")
    spark.sql("DROP SCHEMA IF EXISTS uc.a")
    for statement in ("DROP SCHEMA uc.a", "USE uc.a", "SHOW TABLES IN uc.a", f"CREATE TABLE uc.a.t (i int) {AT}"):
        fails(spark, statement, "SCHEMA_NOT_FOUND")


def test_names_and_the_catalog_api(spark, uc):
    spark.conf.set("spark.sql.defaultCatalog", "uc")
    fails(spark, "SHOW TABLES", "USE")
    spark.conf.set("spark.sql.catalog.uc.default-namespace", "s")
    assert spark.catalog.currentDatabase() == "s"
    spark.sql("USE s")
    spark.sql(f"CREATE TABLE t (id long COMMENT 'key', p int) USING delta PARTITIONED BY (p) COMMENT 'mine' {AT}")
    uc.add_table("s", "a", table_type="MANAGED", data_source_format="DELTA")
    uc.add_table("s", "v", table_type="VIEW")
    uc.loans.clear()
    assert values(spark, "SHOW TABLES", 1) == ["a", "t", "v"] and values(spark, "SHOW VIEWS", 1) == ["v"]
    listed = [(t.name, t.catalog, t.tableType, t.description) for t in spark.catalog.listTables("uc.s")]
    assert listed == [("a", "uc", "MANAGED", None), ("t", "uc", "EXTERNAL", "mine"), ("v", "uc", "VIEW", None)]
    assert not uc.loans
    assert [d.name for d in spark.catalog.listDatabases()] == ["s"] and spark.catalog.currentCatalog() == "uc"
    assert spark.catalog.tableExists(T) and not spark.catalog.tableExists("uc.s.none")
    assert spark.catalog.databaseExists("uc.s") and spark.catalog.getTable(T).namespace == ["s"]
    assert [(c.name, c.isPartition) for c in spark.catalog.listColumns(T)] == [("id", False), ("p", True)]
    shown = {row[0]: row[1] for row in spark.sql("DESCRIBE EXTENDED t").collect()}
    assert (shown["Name"], shown["Type"], shown["Location"]) == (T, "EXTERNAL", "s3://bucket/w/t")
    assert spark.table("s.t").columns == ["id", "p"]
    fails(spark, "SELECT * FROM `t?x#y`", "TABLE_OR_VIEW_NOT_FOUND")
    fails(spark, "CREATE TABLE `a.b` (i int) LOCATION '/x'", "dots")


# ---- the server ----

STATEMENTS = [f"SELECT * FROM {T}", f"DROP TABLE IF EXISTS {T}", f"CREATE TABLE {T} (i int) {AT}", "SHOW SCHEMAS IN uc"]


@pytest.mark.parametrize("answer", [None, (404, "<html>"), (200, "<html>"), (500, ""), (404, '{"error_code": "X"}')])
def test_an_unusable_catalog_is_named(spark, uc, answer):
    server = MockServer(lambda request: answer, listens=answer is not None)
    spark.conf.set("spark.sql.catalog.uc.uri", server.url)
    spark.conf.set("spark.sparkc.storage.maxAttempts", "1")
    for statement in STATEMENTS:
        fails(spark, statement, f"the catalog uc at {server.url}")
    with raises("the catalog uc"):
        spark.catalog.tableExists(T)
    spark.conf.set("spark.sql.defaultCatalog", "uc")
    fails(spark, "CREATE TABLE default.local AS SELECT 1 i", "the catalog uc")
    assert not spark.catalog.tableExists("spark_catalog.default.local")


def test_settings(spark, uc):
    spark.conf.set("spark.sql.catalog.uc.uri", f"{uc.url}/api/2.1/unity-catalog/")
    assert values(spark, "SHOW SCHEMAS IN uc") == ["s"]
    spark.conf.set("spark.sql.catalog.uc.s3.endpoint", uc.s3.url)
    fails(spark, "SHOW SCHEMAS IN uc", "s3.endpoint is only for Iceberg")
    spark.conf.unset("spark.sql.catalog.uc.s3.endpoint")
    spark.conf.set("spark.sql.catalog.uc.token", "wrong-hunter2")
    fails(spark, "SHOW SCHEMAS IN uc", "HTTP 401", "its option token")
    oauth = {"type": "oauth", "oauth.uri": f"{uc.url}/oidc/token", "oauth.clientId": "me", "oauth.clientSecret": "s"}
    for key, value in oauth.items():
        spark.conf.set(f"spark.sql.catalog.uc.auth.{key}", value)
    fails(spark, "SHOW SCHEMAS IN uc", "both")
    spark.conf.unset("spark.sql.catalog.uc.token")
    assert values(spark, "SHOW SCHEMAS IN uc") == ["s"]
    (form,) = [dict(parse_qsl(r.body.decode())) for r in uc.server.requests if r.path == "/oidc/token"]
    assert (form["grant_type"], form["scope"]) == ("client_credentials", "all-apis")
    uc.catalog = "other"
    fails(spark, f"SELECT * FROM {T}", "has a catalog of this name")
    spark.conf.unset("spark.sql.catalog.uc.uri")
    fails(spark, "SHOW SCHEMAS IN uc", "option uri")
    spark.conf.set("spark.sql.catalog.spark_catalog", CLASS)
    assert values(spark, "SHOW SCHEMAS") == ["default"]
    spark.conf.set("spark.sql.catalog.spark_catalog.uri", uc.url)
    fails(spark, "CREATE TABLE local AS SELECT 1 i", "Unity Catalog as spark_catalog")


def test_pages_that_do_not_end(spark, uc):
    uc.server.interfere = lambda request: (200, json.dumps({"schemas": [{"name": "s"}], "next_page_token": "again"}))
    fails(spark, "SHOW SCHEMAS IN uc", "pages repeat")


# ---- Delta ----


def test_delta(spark, uc):
    create(spark, more="PARTITIONED BY (p) TBLPROPERTIES ('n' = '007')")
    entry = json.loads(json.dumps(uc.tables[T]))
    assert uc.operations() == ["PATH_CREATE_TABLE"] and entry["properties"] == {"n": "007"}
    assert [(c["name"], c["type_name"], c.get("partition_index")) for c in entry["columns"]] == [
        ("id", "LONG", None),
        ("p", "INT", 0),
    ]
    spark.sql(f"INSERT INTO {T} VALUES (4, 0)")
    spark.sql(f"UPDATE {T} SET id = 10 WHERE id = 0")
    spark.sql(f"DELETE FROM {T} WHERE id = 1")
    spark.sql(f"MERGE INTO {T} t USING (SELECT 5L id, 1 p) s ON t.id = s.id WHEN NOT MATCHED THEN INSERT *")
    spark.sql(f"OPTIMIZE {T}")
    spark.sql(f"VACUUM {T}")
    spark.sql(f"ALTER TABLE {T} SET TBLPROPERTIES ('a' = 'b')")
    uc.denied = {"READ_WRITE"}
    assert ids(spark) == [2, 3, 4, 5, 10] and ids(spark, f"{T} VERSION AS OF 0") == [0, 1, 2, 3]
    assert spark.read.option("versionAsOf", 1).table(T).count() == 5
    assert values(spark, f"DESCRIBE HISTORY {T}")[-1] == 0 and values(spark, f"DESCRIBE DETAIL {T}") == ["delta"]
    assert len(rows(spark, f"SHOW PARTITIONS {T}")) == 2 and ("a", "b") in rows(spark, f"SHOW TBLPROPERTIES {T}")
    fails(spark, f"DELETE FROM {T}", "PERMISSION_DENIED", "the catalog uc")
    uc.denied = set()
    spark.sql(f"INSERT OVERWRITE {T} VALUES (7, 1)")
    spark.sql("SELECT 8L id, 0 p").writeTo(T).append()
    assert ids(spark) == [7, 8]
    spark.sql(f"TRUNCATE TABLE {T}")
    assert ids(spark) == []
    spark.sql(f"RESTORE {T} VERSION AS OF 0")
    assert ids(spark) == [0, 1, 2, 3] and uc.tables[T] == entry
    uc.tables[T]["table_type"] = "MANAGED"
    assert ids(spark, f"{T} VERSION AS OF 1") == [0, 1, 2, 3, 4]
    assert not any(b"hunter2" in data or b"fs.sparkc" in data for data in uc.s3.objects.values())


def test_the_delta_table_api(spark, uc):
    create(spark)
    table = DeltaTable.forName(spark, T)
    table.delete("id = 0")
    table.update("id = 1", {"id": "9"})
    table.alias("t").merge(spark.range(2, 3).alias("s"), "t.id = s.id").whenMatchedDelete().execute()
    table.optimize().executeCompaction()
    assert sorted(row.id for row in table.toDF().collect()) == [3, 9] and table.history().count() >= 4
    DeltaTable.create(spark).tableName("uc.s.u").addColumn("id", "long").location("s3://bucket/w/u").execute()
    assert ids(spark, "uc.s.u") == []


def test_an_existing_delta_table_is_adopted(spark, uc, tmp_path):
    spark.range(2).write.format("delta").save(f"{tmp_path}/t")
    fails(spark, f"CREATE TABLE {T} (other int) USING delta LOCATION '{tmp_path}/t'", "DELTA")
    spark.sql(f"CREATE TABLE {T} USING delta LOCATION '{tmp_path}/t'")
    assert uc.tables[T]["storage_location"] == f"file://{tmp_path}/t" and ids(spark) == [0, 1]
    assert [c["name"] for c in uc.tables[T]["columns"]] == ["id"]
    uc.denied = {"READ"}
    fails(spark, f"SELECT * FROM {T}", "PERMISSION_DENIED")


def test_a_managed_table_without_catalog_commits_is_only_read(spark, uc, tmp_path):
    spark.range(2).write.format("delta").save(f"{tmp_path}/t")
    uc.add_table("s", "t", table_type="MANAGED", data_source_format="DELTA", storage_location=f"file://{tmp_path}/t")
    spark.table(T).createOrReplaceTempView("behind")
    for statement in (
        f"INSERT INTO {T} VALUES (1)",
        f"UPDATE {T} SET id = 1",
        "DELETE FROM behind",
        f"TRUNCATE TABLE {T}",
        f"OPTIMIZE {T}",
        f"VACUUM {T}",
        f"ALTER TABLE {T} SET TBLPROPERTIES ('a' = 'b')",
        f"DROP TABLE {T}",
        "CREATE TABLE uc.s.new (i int) USING parquet",
    ):
        fails(spark, statement, "managed table")
    with raises("managed table"):
        DeltaTable.forName(spark, T).delete()
    fails(spark, "DROP SCHEMA uc.s CASCADE", "not an external table")
    for mode in ("append", "overwrite"):
        with raises("managed table"):
            spark.range(1).write.format("delta").mode(mode).saveAsTable(T)
    with raises("managed table"):
        spark.readStream.table(T).writeStream.toTable(T, checkpointLocation=f"{tmp_path}/c")
    assert ids(spark) == [0, 1] == ids(spark, f"{T} VERSION AS OF 0") and set(uc.operations()) == {"READ"}
    assert len(list(tmp_path.glob("t/_delta_log/*.json"))) == 1


@pytest.mark.parametrize(
    ("change", "word"),
    [
        ({"table_type": "VIEW"}, "VIEW"),
        ({"table_type": "STREAMING_TABLE"}, "STREAMING_TABLE"),
        ({"data_source_format": "ICEBERG"}, "ICEBERG"),
        ({"table_type": "MANAGED"}, "PARQUET"),
        ({"row_filter": {"function_name": "f"}}, "row filter"),
        ({"columns": [column("id", "bigint", 0, mask={"function_name": "f"})]}, "column mask"),
        ({"columns": [column("id", "quaternion", 0)]}, "quaternion"),
        ({"columns": [column("id", "int", 0, partition_index=0)]}, "partition columns"),
        ({"columns": [7]}, "without a name"),
        ({"properties": {"delta.feature.catalogManaged": "supported"}}, "catalogManaged"),
        ({"properties": {"delta.feature.catalogOwned-preview": "supported"}}, "catalogOwned"),
    ],
)
def test_what_cannot_be_read_from_its_files(spark, uc, change, word):
    create(spark, "parquet")
    uc.tables[T].update(change)
    for statement in (f"SELECT * FROM {T}", f"INSERT INTO {T} VALUES (1, 1)"):
        fails(spark, statement, "`uc`.`s`.`t`", word)
    assert values(spark, "SHOW TABLES IN uc.s", 1) == ["t"]


# ---- files ----


@pytest.mark.parametrize("using", ["parquet", "csv", "json", "orc"])
def test_tables_of_files(spark, uc, using):
    create(spark, using, "PARTITIONED BY (p)")
    spark.sql(f"INSERT INTO {T} VALUES (4, 2)")
    spark.sql(f"INSERT OVERWRITE {T} PARTITION (p = 0) VALUES (6)")
    uc.denied = {"READ_WRITE"}
    assert rows(spark, f"SELECT * FROM {T}") == [(1, 1), (3, 1), (4, 2), (6, 0)]
    assert ids(spark, f"{T} WHERE p = 1") == [1, 3]
    assert values(spark, f"SHOW PARTITIONS {T}") == ["p=0", "p=1", "p=2"]
    uc.denied = set()
    spark.sql(f"INSERT OVERWRITE {T} VALUES (7, 7)")
    assert ids(spark) == [7] and uc.tables[T]["data_source_format"] == using.upper()


def test_the_catalog_has_the_columns_and_options(spark, uc):
    uc.s3.objects |= {"w/t/day=01/a.csv": b"x;y\n007;1\n", "w/t/day=02/b.csv": b"x;y\n1e3;2\n", "w/u/a": b"line\n"}
    field = json.dumps({"name": "n", "type": "long", "nullable": True, "metadata": {}})
    columns = [column("n", "?", 2, type_json=field), column("code", "string", 1), column("day", "string", 0)]
    columns[2]["partition_index"] = 0
    properties = {"option.sep": ";", "header": "true", "path": "/x", "option.fs.s3a.endpoint": "nowhere.invalid"}
    at = {"storage_location": "s3://bucket/w/t/", "columns": columns, "properties": properties}
    uc.add_table("s", "t", data_source_format="CSV", **at)
    assert rows(spark, f"SELECT * FROM {T}") == [("007", 1, "01"), ("1e3", 2, "02")]
    del columns[2]["partition_index"]  # as older connectors register a table
    spark.sql(f"INSERT INTO {T} VALUES ('new', 3, '03')")
    assert rows(spark, f"SELECT * FROM {T}") == [("007", 1, "01"), ("1e3", 2, "02"), ("new", 3, "03")]
    spark.sql("CREATE TABLE uc.s.u USING text LOCATION 's3a://bucket/w/u'")
    spark.sql("INSERT INTO uc.s.u VALUES ('more')")
    assert rows(spark, "SELECT value FROM uc.s.u") == [("line",), ("more",)]


def test_types_survive_the_catalog(spark, uc):
    columns = """c char(3), v varchar(2), u string COLLATE UTF8_LCASE, d decimal(9, 2), t timestamp, n timestamp_ntz,
        s struct<`a b`: array<int>, `x:int,y`: int>, q struct<`x:int,y`: int>, m map<string, binary>, i interval day"""
    spark.sql(f"CREATE TABLE {T} ({columns}) USING parquet {AT}")
    spark.sql(f"CREATE TABLE twin ({columns}) USING parquet")
    expected = rows(spark, "DESCRIBE twin")
    spark.sql("DROP TABLE twin")
    spark.conf.set("spark.sql.timestampType", "TIMESTAMP_NTZ")
    assert rows(spark, f"DESCRIBE {T}") == expected
    fails(spark, f"INSERT INTO {T} (v) VALUES ('long')", "EXCEED_LIMIT_LENGTH")


@pytest.mark.parametrize("using", ["delta", "parquet"])
def test_each_action_of_a_dataframe_has_new_keys(spark, uc, using):
    create(spark, using)
    frame = spark.table(T)
    frame.createOrReplaceTempView("behind")
    assert len(frame.collect()) == 4
    spark.sql(f"INSERT INTO {T} VALUES (4, 0)")
    uc.loans.clear()
    assert len(frame.collect()) == 5 and ids(spark, "behind") == [0, 1, 2, 3, 4]


@pytest.mark.parametrize("using", ["delta", "csv"])
def test_save_as_table(spark, uc, using):
    def save(frame, mode):
        frame.write.format(using).mode(mode).options(path="s3://bucket/w/t", sep="|").saveAsTable(T)

    save(spark.range(2), "error")
    save(spark.range(2, 3), "append")
    save(spark.range(9), "ignore")
    assert ids(spark) == [0, 1, 2]
    with raises("TABLE_OR_VIEW_ALREADY_EXISTS"):
        save(spark.range(1), "error")
    save(spark.range(5, 6), "overwrite")
    spark.range(6, 7).write.insertInto(T)
    with raises("schema" if using == "delta" else "drop it first"):
        save(spark.sql("SELECT 'x' other"), "overwrite")
    assert ids(spark) == [5, 6]
    assert uc.tables[T]["properties"] == ({"sep": "|", "option.sep": "|"} if using == "csv" else {})


@pytest.mark.parametrize("using", ["delta", "parquet"])
def test_dropping_keeps_the_files(spark, uc, using):
    create(spark, using)
    before = dict(uc.s3.objects)
    fails(spark, f"DROP TABLE {T} PURGE", "never removes")
    fails(spark, "DROP SCHEMA uc.s", "SCHEMA_NOT_EMPTY")
    spark.sql(f"DROP TABLE {T}")
    fails(spark, f"CREATE TABLE {T} USING {using} {AT} AS SELECT 1 i", "empty")
    assert not uc.tables and uc.s3.objects == before
    spark.sql(f"CREATE TABLE {T} USING {using} {AT}")
    assert ids(spark) == [0, 1, 2, 3]
    spark.sql("DROP SCHEMA uc.s CASCADE")
    assert not uc.tables and uc.s3.objects == before


@pytest.mark.parametrize("using", ["delta", "parquet"])
def test_other_statements_change_nothing(spark, uc, using):
    create(spark, using, "PARTITIONED BY (p)")
    before = json.dumps(uc.tables), dict(uc.s3.objects)
    changes = ["RENAME TO u", "ADD COLUMN c int", "SET LOCATION '/x'", "DROP PARTITION (p = 0)", "RECOVER PARTITIONS"]
    statements = [f"ALTER TABLE {T} {change}" for change in changes]
    statements += [f"COMMENT ON TABLE {T} IS 'c'", f"ANALYZE TABLE {T} COMPUTE STATISTICS", f"MSCK REPAIR TABLE {T}"]
    statements += [f"CREATE OR REPLACE TABLE {T} USING {using} AS SELECT 1 i", f"LOAD DATA INPATH '/x' INTO TABLE {T}"]
    statements += [f"DESCRIBE EXTENDED {T} PARTITION (p = 0)"]
    if using == "parquet":
        statements += [f"{verb} {T}" for verb in ("TRUNCATE TABLE", "OPTIMIZE", "DELETE FROM", "CONVERT TO DELTA")]
        statements += [f"ALTER TABLE {T} SET TBLPROPERTIES ('a' = 'b')"]
    for statement in statements:
        fails(spark, statement, "`uc`.`s`.`t`")
    for clause in ("USING xml", "USING iceberg", "USING jdbc", "STORED AS orc", "CLUSTERED BY (i) INTO 2 BUCKETS"):
        fails(spark, f"CREATE TABLE uc.s.u (i int) {clause} LOCATION 's3://bucket/w/u'", "`uc`.`s`.`u`")
    fails(spark, f"CREATE TABLE uc.s.u SHALLOW CLONE {T} LOCATION 's3://bucket/w/u'", "CLONE")
    fails(spark, "CREATE VIEW uc.s.v AS SELECT 1", "catalog uc")
    assert (json.dumps(uc.tables), uc.s3.objects) == before
    assert values(spark, "SHOW SCHEMAS") == ["default"] and not values(spark, "SHOW TABLES")


@pytest.mark.parametrize("using", ["delta", "parquet"])
def test_caching(spark, uc, using):
    create(spark, using)
    spark.sql(f"CACHE TABLE {T}")
    assert spark.catalog.isCached(T)
    uc.s3.server.requests.clear()
    assert ids(spark) == [0, 1, 2, 3]
    assert using != "delta" or not [r for r in uc.s3.server.requests if r.path.endswith(".parquet")]
    uc.loans.clear()  # the keys of the cached plan expire
    spark.sql(f"INSERT INTO {T} VALUES (4, 0)")
    assert ids(spark) == [0, 1, 2, 3, 4]
    spark.sql(f"REFRESH TABLE {T}")
    assert ids(spark) == [0, 1, 2, 3, 4]
    spark.sql(f"UNCACHE TABLE {T}")
    assert not spark.catalog.isCached(T)


# ---- credentials ----


@pytest.mark.parametrize("using", ["delta", "parquet"])
def test_each_table_has_its_own_keys(spark, uc, using):
    spark.range(4).selectExpr("id", "id % 2 p").write.partitionBy("p").parquet("s3://bucket/own/source")
    source = "parquet.`s3://bucket/own/source`"
    spark.sql(f"CREATE TABLE {T} USING {using} {AT} AS SELECT id FROM {source} WHERE p = 0")
    spark.sql(f"INSERT INTO {T} SELECT id FROM {source} WHERE p = 1")
    spark.sql(f"CREATE TABLE uc.s.u USING {using} LOCATION 's3://bucket/w/u' AS SELECT * FROM {T}")
    spark.sql(f"INSERT INTO uc.s.u SELECT id + 4 FROM {T} JOIN uc.s.u USING (id) JOIN {source} USING (id)")
    spark.table("uc.s.u").write.parquet("s3://bucket/own/copy")
    assert ids(spark, "parquet.`s3://bucket/own/copy`") == list(range(8))
    fails(spark, f"SELECT * FROM {using}.`s3://bucket/w/t`", "STORAGE_ACCESS_DENIED")


@pytest.mark.parametrize("using", ["delta", "parquet"])
def test_keys_are_not_shown(spark, uc, using):
    create(spark, using)
    spark.sql(f"CREATE TABLE twin LIKE {T}")
    statements = [f"{verb} {T}" for verb in ("DESCRIBE EXTENDED", "SHOW CREATE TABLE", "SHOW TBLPROPERTIES")]
    statements += [f"EXPLAIN {mode} SELECT * FROM {T}" for mode in ("EXTENDED", "FORMATTED", "COST")]
    statements += [f"EXPLAIN EXTENDED INSERT INTO {T} VALUES (1, 1)", "SHOW CREATE TABLE twin", "SET"]
    shown = str([spark.sql(statement).collect() for statement in statements])
    spark.sql("DROP TABLE twin")
    assert "hunter2" not in shown and "fs.sparkc" not in shown and "fs.s3a.bucket" not in shown
    uc.s3.refuse = lambda request: True
    fails(spark, f"SELECT * FROM {T}", "STORAGE_ACCESS_DENIED")


def test_a_response_without_keys(spark, uc):
    create(spark)
    uc.server.interfere = lambda request: (200, "{}") if "credentials" in request.path else None
    fails(spark, f"SELECT * FROM {T}", "aws_temp_credentials")


def test_gcs(spark, uc):
    gcs = MockGcs()
    spark.conf.set("fs.gs.auth.type", "UNAUTHENTICATED")
    spark.conf.set("fs.gs.storage.root.url", gcs.url)
    spark.sql(f"CREATE TABLE {T} USING delta LOCATION 'gs://bucket/t' AS SELECT 1 id")
    assert ids(spark) == [1]
    assert {r.headers["Authorization"] for r in gcs.server.requests} == {f"Bearer {key}" for key in uc.loans}


@pytest.mark.parametrize("using", ["parquet", "delta"])
def test_a_location_is_a_uri(spark, uc, tmp_path, using):
    for root in ("s3://bucket", f"file://{tmp_path}"):
        spark.sql(f"CREATE TABLE {T} USING {using} LOCATION '{root}/q r%' AS SELECT 1 id")
        assert uc.tables[T]["storage_location"] == f"{root}/q%20r%25"
        spark.sql(f"INSERT INTO {T} VALUES (2)")
        assert ids(spark) == [1, 2]
        spark.sql(f"DROP TABLE {T}")
    assert [path.name for path in tmp_path.iterdir()] == ["q r%"] == list({key[:4] for key in uc.s3.objects})


def test_a_directory_with_escapes_in_its_name_comes_first(spark, uc, tmp_path):
    """As Spark's connector and release 0.3.0 have it."""
    spark.sql(f"CREATE TABLE {T} USING parquet LOCATION '{tmp_path}/a%20b' AS SELECT 1 id")
    uc.tables[T]["storage_location"] = f"file://{tmp_path}/a%20b"
    assert ids(spark) == [1]


def test_azure(spark, uc):
    azure = MockAzure()
    spark.conf.set("fs.azure.abfs.endpoint", azure.url)
    spark.conf.set("fs.azure.account.key", "a2V5")
    spark.sql(f"CREATE TABLE {T} USING delta LOCATION 'abfs://box@account.dfs.invalid/t' AS SELECT 1 id")
    assert ids(spark) == [1]
    assert {("sig=hunter2" in r.path, r.headers["Authorization"]) for r in azure.server.requests} == {(True, None)}


def outlive_loans(unity):
    last = max(expiry for _, _, expiry in unity.loans.values())
    wait_until(lambda: time.time() > last)


def test_streams_of_delta_renew_their_keys(spark, uc, tmp_path):
    uc.lifetime_s = 4
    create(spark)
    writer = spark.readStream.table(T).writeStream.format("delta").option("path", "s3://bucket/w/u")
    query = writer.toTable("uc.s.u", checkpointLocation=str(tmp_path))
    query.processAllAvailable()
    outlive_loans(uc)
    spark.sql(f"INSERT INTO {T} VALUES (4, 0)")
    query.processAllAvailable()
    assert ids(spark, "uc.s.u") == [0, 1, 2, 3, 4]
    assert "hunter2" not in str(query.lastProgress)
    uc.tables[T]["row_filter"] = {"function_name": "f"}
    with raises("row filter"):
        query.awaitTermination(WAIT_S)


def test_streams_of_files(spark, uc, tmp_path):
    create(spark, "parquet")
    stream = spark.readStream.table(T)
    writer = stream.writeStream.trigger(availableNow=True).option("checkpointLocation", f"{tmp_path}/c")
    with raises("not Delta"):
        writer.toTable(T)
    assert writer.format("parquet").start(f"{tmp_path}/out").awaitTermination(WAIT_S)
    assert ids(spark, f"parquet.`{tmp_path}/out`") == [0, 1, 2, 3]


def test_two_executors_and_the_event_log(mock, tmp_path):
    (tmp_path / "events").mkdir()
    logged = {"spark.eventLog.enabled": "true", "spark.eventLog.compress": "false", "spark.eventLog.dir": "events"}
    options = [f"--conf={'spark.hadoop.' * k.startswith('fs.')}{k}={v}" for k, v in (settings(mock) | logged).items()]
    options += ["--packages", "org.apache.spark:spark-avro_2.13:4.2.0"]
    script = f"""
        CREATE TABLE {T} USING delta {AT} AS SELECT id FROM range(0, 100, 1, 4);
        CREATE TABLE uc.s.u USING parquet PARTITIONED BY (p) LOCATION 's3://bucket/w/u' AS SELECT id, id % 3 p FROM {T};
        CREATE TABLE uc.s.a USING avro LOCATION 's3://bucket/w/a' AS SELECT id + 100 id FROM {T};
        INSERT INTO uc.s.u SELECT id, 3 FROM uc.s.a;
        DELETE FROM {T} WHERE id % 10 = 0;
        MERGE INTO {T} t USING uc.s.u u ON t.id = u.id WHEN NOT MATCHED THEN INSERT (id) VALUES (u.id);
        SELECT count(*), sum(id) FROM {T} JOIN uc.s.u USING (id)"""
    command = [SPARKC, "sql", "-S", "--master", "local-cluster[2,1,512]", *options, "-e", script]
    done = subprocess.run(
        command, capture_output=True, text=True, cwd=tmp_path, env=environment(tmp_path), timeout=WAIT_S, check=False
    )
    assert done.stdout.split()[-2:] == ["200", "19900"], done.stderr
    written = b"".join(path.read_bytes() for path in tmp_path.rglob("*") if path.is_file())
    assert b"SparkListenerJobEnd" in written and b"hunter2" not in written and not done.stderr
