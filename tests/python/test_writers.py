"""Writes leave the rows and the history that Spark's do: see tests/writers/README.md."""

import random
import sys

import pytest
from pyspark.errors import PySparkException
from pyspark.sql import functions as F
from server import ROOT

sys.path += [str(ROOT / "tests/support"), str(ROOT / "tests/writers")]
import iceberg_scenarios
import recording
import replay
import writes

SAMPLE = 100  # writes of each format


@pytest.mark.parametrize("format", writes.FORMATS)
def test_recorded_answers(spark, server, format):
    every = {str(write): write for write in writes.all_writes(format)}
    recorded = [every[name] for name in recording.load(format)]
    assert recorded
    sample = random.Random(1).sample(recorded, min(SAMPLE, len(recorded)))
    unknown, _ = replay.compare(spark, server.directory, format, sample)
    assert not unknown, "\n".join(unknown)


@pytest.fixture
def sql(spark, tmp_path):
    """Returns the sorted rows. Iceberg tables are in the catalog `ice`."""
    for key, value in iceberg_scenarios.settings(tmp_path).items():
        if key.startswith("spark.sql.catalog."):
            spark.conf.set(key, value)
    yield lambda text: sorted(map(tuple, spark.sql(text).collect()), key=str)
    spark.sql("DROP TABLE IF EXISTS t")


def table_of(format):
    return "ice.db.t" if format == "iceberg" else "t"


@pytest.mark.parametrize("format", writes.FORMATS)
@pytest.mark.parametrize("policy", ["ansi", "legacy"])
def test_an_invalid_partition_value_replaces_no_partition(sql, format, policy):
    t = table_of(format)
    sql(f"CREATE TABLE {t} USING {format} PARTITIONED BY (p) AS VALUES (1, 1), (2, NULL) AS v(n, p)")
    sql("SET spark.sql.ansi.enabled = false")
    sql(f"SET spark.sql.storeAssignmentPolicy = {policy}")
    # Under the legacy policy, Spark too truncates a number for a table of files.
    for value in ["'one'", "4294967297", *(["1.5", "true"] if (format, policy) != ("parquet", "legacy") else [])]:
        with pytest.raises(PySparkException, match="CAST"):
            sql(f"INSERT OVERWRITE {t} PARTITION (p = {value}) VALUES (9)")
    assert sql(f"TABLE {t}") == [(1, 1), (2, None)]
    sql(f"INSERT OVERWRITE {t} PARTITION (p = '01') VALUES (3)")
    sql(f"INSERT OVERWRITE {t} PARTITION (p = NULL) VALUES (4)")
    assert sql(f"TABLE {t}") == [(3, 1), (4, None)]


def test_icebergs_option_only_narrows_an_overwrite_of_everything(spark, sql):
    sql("CREATE TABLE ice.db.t PARTITIONED BY (p) AS VALUES (1, 1), (2, 2), (3, 3) AS v(n, p)")
    for n, condition in enumerate(["true", "1 = 1", "p = 2 OR true"]):
        writer = spark.sql(f"SELECT {n} n, 1 p").writeTo("ice.db.t").option("overwrite-mode", "dynamic")
        writer.overwrite(F.expr(condition))
        assert sql("SELECT n FROM ice.db.t WHERE p = 1") == [(n,)] and sql("SELECT count(*) FROM ice.db.t") == [(3,)]
    writer.overwrite(F.expr("p < 3"))
    assert sql("TABLE ice.db.t") == [(2, 1), (3, 3)]
    sql("SET spark.sql.sources.partitionOverwriteMode = dynamic")
    spark.sql("SELECT 9 n, 1 p").write.format("iceberg").mode("overwrite").save("ice.db.t")
    assert sql("TABLE ice.db.t") == [(9, 1)]


@pytest.mark.parametrize("format", writes.FORMATS)
def test_the_option_static_does_not_widen_insert_into(spark, sql, format):
    t = table_of(format)
    sql(f"CREATE TABLE {t} USING {format} PARTITIONED BY (p) AS VALUES (1, 1), (2, 2) AS v(n, p)")
    sql("SET spark.sql.sources.partitionOverwriteMode = dynamic")
    option = "overwrite-mode" if format == "iceberg" else "partitionOverwriteMode"
    spark.sql("SELECT 9, 1").write.option(option, "static").insertInto(t, overwrite=True)
    assert sql(f"TABLE {t}") == [(2, 2), (9, 1)]


def test_a_true_condition_leaves_a_delta_overwrite_dynamic(spark, sql):
    sql("CREATE TABLE t USING delta PARTITIONED BY (p) AS VALUES (1, 1), (2, 2) AS v(n, p)")
    spark.sql("SELECT 8 n, 1 p").writeTo("t").option("partitionOverwriteMode", "dynamic").overwrite(F.lit(True))
    sql("SET spark.sql.sources.partitionOverwriteMode = dynamic")
    sql("INSERT INTO t REPLACE WHERE 1 = 1 VALUES (9, 3)")
    assert sql("TABLE t") == [(2, 2), (8, 1), (9, 3)]
    sql("INSERT INTO t REPLACE WHERE p > 1 VALUES (7, 3)")
    assert sql("TABLE t") == [(7, 3), (8, 1)]


def test_readers_of_appends_pass_over_an_overwrite_that_removes_nothing(spark, sql):
    sql("CREATE TABLE ice.db.t PARTITIONED BY (p) AS SELECT 1 n, 1 p")
    [(first,)] = sql("SELECT snapshot_id FROM ice.db.t.snapshots")
    sql("INSERT OVERWRITE ice.db.t PARTITION (p = 2) VALUES (2)")
    assert spark.read.option("start-snapshot-id", first).table("ice.db.t").collect() == []
    sql("CREATE OR REPLACE TABLE ice.db.t AS SELECT 3 n")
    assert sql("SELECT operation FROM ice.db.t.snapshots") == [("append",), ("overwrite",), ("overwrite",)]


def test_a_table_that_accepts_any_schema_goes_by_name(sql):
    sql("CREATE TABLE ice.db.t (id INT, city STRING) TBLPROPERTIES ('write.spark.accept-any-schema' = 'true')")
    sql("INSERT INTO ice.db.t VALUES (1, 'Oslo')")
    with pytest.raises(PySparkException, match="tier"):
        sql("INSERT INTO ice.db.t SELECT 2 id, 'gold' tier")
    sql("SET `spark.sql.iceberg.merge-schema` = true")
    sql("INSERT INTO ice.db.t SELECT 2 id, 'gold' tier")
    assert sql("TABLE ice.db.t") == [(1, "Oslo", None), (2, None, "gold")]


def test_a_table_that_accepts_any_schema_only_widens(spark, sql):
    sql("""CREATE TABLE ice.db.t (n INT, big BIGINT, f FLOAT, d DOUBLE, m DECIMAL(5, 1), s STRING, day DATE,
        l ARRAY<STRUCT<a: INT, b: BIGINT>>) TBLPROPERTIES ('write.spark.accept-any-schema' = 'true')""")
    nested = "array(named_struct('b', 1, 'a', 1.9)) l"
    for item in "1.9 n", "1L n", "1D f", "16777217 f", "1L d", "1.25 m", "1 s", "now() day", nested:
        with pytest.raises(PySparkException, match="CANNOT_SAFELY_CAST"):
            spark.sql(f"SELECT {item}").writeTo("ice.db.t").append()
    for rest in "(n) VALUES (1.9)", "SELECT 1.9 n":
        with pytest.raises(PySparkException, match="CANNOT_SAFELY_CAST"):
            sql(f"INSERT INTO ice.db.t {rest}")
    sql("INSERT INTO ice.db.t SELECT int(1.9) n, 2 big, 1.5 d, 1.5 m, NULL s, array(named_struct('b', 4L, 'a', 3Y)) l")
    assert sql("SELECT n, big, d, m, l FROM ice.db.t") == [(1, 2, 1.5, 1.5, [(3, 4)])]


def test_assignments_in_iceberg_take_the_casts_of_insert(sql):
    sql("CREATE TABLE ice.db.t AS SELECT 1 k, timestamp(NULL) seen, named_struct('n', 1) s, 'a' text")
    merge = "MERGE INTO ice.db.t t USING (SELECT 1706659200000 ms) ON k = 1 WHEN"
    for statement in [
        f"{merge} MATCHED THEN UPDATE SET seen = ms",
        f"{merge} NOT MATCHED THEN INSERT (seen) VALUES (ms)",
        *(f"UPDATE ice.db.t SET {one}" for one in ("k = '2'", "s.n = true", "s = named_struct('n', '2')", "text = s")),
    ]:
        with pytest.raises(PySparkException, match="CANNOT_SAFELY_CAST"):
            sql(statement)
    sql("UPDATE ice.db.t SET k = 2L, seen = DATE '2024-01-31', s.n = NULL, text = 3")
    assert sql("SELECT k, day(seen), s.n, text FROM ice.db.t") == [(2, 31, None, "3")]


def test_a_table_may_forbid_schema_evolution(sql):
    sql("CREATE TABLE ice.db.t (id INT) TBLPROPERTIES ('write.spark.auto-schema-evolution.enabled' = 'false')")
    rows = "SELECT 1 id, 9 salary"
    sql(f"MERGE WITH SCHEMA EVOLUTION INTO ice.db.t t USING ({rows}) s ON t.id = s.id WHEN NOT MATCHED THEN INSERT *")
    with pytest.raises(PySparkException, match="salary"):
        sql(f"INSERT WITH SCHEMA EVOLUTION INTO ice.db.t BY NAME {rows}")
    assert sql("TABLE ice.db.t") == [(1,)]


def test_a_struct_of_void_fields_is_refused_as_such(sql):
    with pytest.raises(PySparkException, match="DELTA_CANNOT_WRITE_EMPTY_SCHEMA"):
        sql("CREATE TABLE t USING delta AS SELECT 1 id, named_struct('a', NULL) s")


def test_snapshots_have_the_properties_of_the_session_and_of_the_statement(spark, sql):
    sql("CREATE TABLE ice.db.t (n INT)")
    sql("SET `spark.sql.iceberg.snapshot-property.job` = load")
    sql("SET `spark.sql.iceberg.snapshot-property.total-records` = 0")
    sql("INSERT INTO ice.db.t VALUES (1)")
    sql("INSERT INTO ice.db.t WITH ('snapshot-property.job' = 'own') WITH v AS (SELECT 2) TABLE v")
    sql("UPDATE ice.db.t SET n = 3 WHERE n = 2")
    app = spark.conf.get("spark.app.id")
    found = sql("SELECT summary.job, summary['total-records'], summary['spark.app.id'] FROM ice.db.t.snapshots")
    assert app and found == [("load", "1", app), ("load", "2", app), ("own", "2", app)]


@pytest.mark.parametrize(
    "statement, lat",
    [
        ("INSERT INTO t BY NAME SELECT 1 id, named_struct('lon', 13, 'lat', 52) place", 52),
        ("INSERT INTO t BY NAME SELECT 1L id, named_struct('LON', 13L, 'lat', 52) place", 52),
        ("INSERT INTO t BY NAME SELECT 1 id, (52, 13) place", 52),
        ("INSERT INTO t SELECT 1 id, named_struct('lon', 13, 'lat', 52) place", 52),
        ("INSERT INTO t SELECT 1, named_struct('lon', 13, 'lat', 52) place", 13),
    ],
)
def test_nested_fields_of_a_delta_table(sql, statement, lat):
    sql("CREATE TABLE t (id INT, place STRUCT<lat: INT, lon: INT>) USING delta")
    sql(statement)
    assert sql("SELECT place.lat FROM t") == [(lat,)]
