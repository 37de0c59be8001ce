"""What test_catalog_scenarios.py leaves out of Iceberg's catalogs: the metadata of views, register_table and races."""

import contextlib
import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from test_catalog_scenarios import Catalog, db, start  # noqa: F401
from test_iceberg_procedures import age
from test_metastore import hms  # noqa: F401


@pytest.fixture
def catalog(spark, request, tmp_path):
    with contextlib.ExitStack() as stack:
        for key, value in start(request.param, stack, request, tmp_path).items():
            spark.conf.set(key, value)
        c = Catalog(spark, "c", namespace=request.node.originalname[5:25] + request.param)
        c.sql("CREATE NAMESPACE @")
        yield c


def kinds(*names):
    return pytest.mark.parametrize("catalog", names, indirect=True)


def newest(directory):
    return max(directory.rglob("*.metadata.json"), key=lambda path: path.name)


@kinds("hadoop", "hive", "glue", "jdbc")
@pytest.mark.nightly(one_in=4)
def test_register_table(catalog):
    catalog.sql("CREATE TABLE @.t USING parquet AS SELECT id FROM range(0, 3, 1, 1)")
    ((file,),) = catalog.sql("SELECT max_by(file, timestamp) FROM @.t.metadata_log_entries")
    ((snapshot,),) = catalog.sql("SELECT snapshot_id FROM @.t.snapshots")
    catalog.fails(f"CALL c.system.register_table('@.t', '{file}')", "ALREADY_EXISTS")
    catalog.fails(f"CALL c.system.register_table('@.u', '{file}.missing')", "PATH_NOT_FOUND")
    assert catalog.sql(f"CALL c.system.register_table('@.u', '{file}')") == [(snapshot, 3, 1)]
    catalog.sql("INSERT INTO @.u VALUES (9)")
    assert (catalog.rows("u"), len(catalog.rows())) == ([(0,), (1,), (2,), (9,)], 3)


def archive_and_create_anew(catalog, directory):
    catalog.sql("CREATE TABLE @.t AS SELECT 1 AS n")
    catalog.sql("ALTER TABLE @.t RENAME TO @.archive")
    catalog.sql("CREATE TABLE @.t AS SELECT 2 AS n")
    age(directory)


@kinds("hive", "glue", "jdbc")
@pytest.mark.nightly(one_in=3)
def test_unique_table_locations(catalog, tmp_path):
    catalog.spark.conf.set("spark.sql.catalog.c.unique-table-location", "true")
    archive_and_create_anew(catalog, tmp_path)
    assert len(list(tmp_path.rglob("t-" + "[0-9a-f]" * 32))) == 2
    assert catalog.sql("CALL c.system.remove_orphan_files('@.t')") == []
    assert (catalog.rows("archive"), catalog.rows()) == ([(1,)], [(2,)])


@kinds("hive", "jdbc")
def test_a_shared_directory_loses_no_file_of_the_other_table(catalog, tmp_path):
    archive_and_create_anew(catalog, tmp_path)
    for name in "t", "archive":
        catalog.fails(f"CALL c.system.remove_orphan_files('@.{name}')", "also has the table of")
    catalog.sql("DROP TABLE @.t PURGE")
    assert catalog.sql("CALL c.system.remove_orphan_files('@.archive')") == []
    assert catalog.rows("archive") == [(1,)]


@kinds("hive")
def test_a_hadoop_catalog_spares_another_table_in_its_directory(catalog, request, tmp_path):
    for key, value in start("hadoop", None, request, tmp_path / "files").items():
        catalog.spark.conf.set(key.replace("catalog.c", "catalog.files"), value)
    catalog.sql("CREATE TABLE files.db.t AS SELECT 1 AS n")
    catalog.sql(f"CREATE TABLE @.t LOCATION '{tmp_path}/files/db/t' AS SELECT 2 AS n")
    catalog.fails("DROP TABLE files.db.t PURGE", "also has the table of")
    catalog.sql("DROP TABLE files.db.t")
    assert (catalog.sql("SHOW TABLES IN files.db"), catalog.rows()) == ([], [(2,)])


@kinds("rest")
def test_register_table_in_a_server(catalog, tmp_path):
    catalog.sql(f"CREATE TABLE iceberg.`{tmp_path}/t` USING iceberg AS SELECT 1 AS id")
    assert catalog.sql(f"CALL c.system.register_table('@.t', '{newest(tmp_path)}')")[0][1:] == (1, 1)
    assert catalog.rows() == [(1,)]


@kinds("jdbc")
@pytest.mark.nightly
def test_versions_and_dialects_of_a_view(catalog, tmp_path):
    for n in range(4):
        catalog.sql(f"CREATE OR REPLACE VIEW @.v TBLPROPERTIES ('version.history.num-entries' = 2) AS SELECT {n} AS n")
    view = json.loads(newest(tmp_path).read_text())
    assert [[entry["version-id"] for entry in view[key]] for key in ("versions", "version-log")] == [[3, 4]] * 2
    assert (len(view["schemas"]), view["versions"][1]["default-catalog"]) == (1, "spark_catalog")
    view["versions"][1]["representations"] = [{"type": "sql", "dialect": "trino", "sql": "SELECT 6 + 1"}]
    newest(tmp_path).write_text(json.dumps(view))
    assert catalog.sql("SELECT n FROM @.v") == [(7,)]
    catalog.fails("CREATE OR REPLACE VIEW @.v AS SELECT 1 AS n", "drop-dialect")
    catalog.fails("ALTER VIEW @.v SET TBLPROPERTIES ('format-version' = '2')", "reserved property")
    catalog.fails("CREATE VIEW @.w WITH SCHEMA EVOLUTION AS SELECT 1 AS n", "TABLE_OPERATION")
    catalog.fails("CREATE VIEW @.w AS SELECT INTERVAL 1 DAY AS n", "UNSUPPORTED_DATA_TYPE")
    catalog.fails("CREATE OR REPLACE TABLE @.v (n INT)", "EXPECT_TABLE_NOT_VIEW")
    catalog.sql("ALTER VIEW @.v SET TBLPROPERTIES ('replace.drop-dialect.allowed' = 'true')")
    catalog.sql("CREATE OR REPLACE VIEW @.v AS SELECT 1 AS n")
    newest(tmp_path).write_text(json.dumps(view | {"current-version-id": 9}))
    catalog.fails("TABLE @.v", "ICEBERG_INVALID_METADATA")


@kinds("jdbc", "hive")
@pytest.mark.nightly(one_in=2)
def test_concurrent_writers_lose_nothing(catalog):
    def play(c, first):
        for n in first, first + 4:
            c.sql("CREATE TABLE IF NOT EXISTS @.t (n INT)")
            c.sql(f"INSERT INTO @.t VALUES ({n})")
            c.sql(f"CREATE OR REPLACE VIEW @.v TBLPROPERTIES ('k{n}' = '') AS SELECT count(*) AS n FROM @.t")

    sessions = [catalog.spark.cloneSession() for _ in range(4)]
    with ThreadPoolExecutor(len(sessions)) as pool:
        list(pool.map(lambda i: play(Catalog(sessions[i], "c", namespace=catalog.namespace), i), range(4)))
    for session in sessions:
        session.stop()
    assert (catalog.rows(), catalog.rows("v")) == ([(n,) for n in range(8)], [(8,)])
    assert {f"k{n}" for n in range(8)} <= set(dict(catalog.sql("SHOW TBLPROPERTIES @.v")))


@kinds("jdbc")
def test_namespaces_nest_and_names_stay_text(catalog, db):  # noqa: F811
    odd = "`it's \\ ?%_☃`"
    catalog.sql(f"CREATE TABLE @.a.b.{odd} AS SELECT 1 AS n")
    assert catalog.sql("SHOW NAMESPACES IN @") == [(f"{catalog.namespace}.a",)]
    assert catalog.rows(f"a.b.{odd}") == [(1,)]
    assert db.sql("SELECT table_name FROM iceberg_tables WHERE table_namespace LIKE '%.a.b'") == [[odd[1:-1]]]
    catalog.fails("DROP NAMESPACE @.a", "SCHEMA_NOT_EMPTY")
    catalog.fails("CREATE NAMESPACE @.`x.y`", "a dot within")
    catalog.fails("CREATE TABLE @.`..` (n INT)", "give it a LOCATION")
    catalog.spark.conf.set("spark.sql.catalog.c.jdbc.strict-mode", "true")
    catalog.fails("CREATE TABLE @.missing.t (n INT)", "SCHEMA_NOT_FOUND")


def test_migrate_in_a_metastore(hms):  # noqa: F811
    settings = {"spark.sql.catalog.spark_catalog": "org.apache.iceberg.spark.SparkSessionCatalog"}
    for name, form in ("t", "parquet"), ("words", "csv"):
        hms.sql(f"CREATE TABLE {name} USING {form} LOCATION '{hms.directory}/{name}' AS SELECT 1 AS n")
    hms.fails("CREATE TABLE managed AS SELECT 1 AS n; CALL system.migrate('managed')", "external", settings=settings)
    hms.fails("CALL system.migrate('words')", "Parquet", settings=settings)
    script = "CALL system.migrate('t', drop_backup => true); UPDATE t SET n = 5; TABLE t; SHOW TABLES"
    assert hms.sql(script, settings) == ["1", "5", "managed", "t", "words"]


def test_unique_table_locations_in_the_sessions_metastore(hms):  # noqa: F811
    settings = {"spark.sql.catalog.spark_catalog": "org.apache.iceberg.spark.SparkSessionCatalog"}
    settings["spark.sql.catalog.spark_catalog.unique-table-location"] = "true"
    script = "CREATE TABLE t USING iceberg AS SELECT 1 AS n; SELECT _file RLIKE '/t-[0-9a-f]{32}/' FROM t"
    assert hms.sql(script, settings) == ["true"]
