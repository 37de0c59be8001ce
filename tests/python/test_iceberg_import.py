"""The procedures that take over the files of plain tables. check_iceberg.py compares them with Spark's."""

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
import stores
from pyspark.errors import PySparkException
from test_iceberg import ice  # noqa: F401
from test_iceberg_procedures import IDS, T
from test_iceberg_procedures import call as call
from test_iceberg_rest import mock, rest  # noqa: F401

ROWS = """SELECT id, repeat('x', 20) || id AS s, id / 2 AS d, array('01', 'a/b %', NULL)[int(id % 3)] AS p
    FROM range(0, 6, 1, 1)"""
TABLE = f"CREATE TABLE {T} (id BIGINT, s STRING, d DOUBLE, p STRING) PARTITIONED BY (p)"


def write(path, schema=None, **columns):
    path.parent.mkdir(parents=True, exist_ok=True)
    pq.write_table(pa.table(columns, schema=schema), path)


@pytest.mark.parametrize("kind", ["parquet", "orc"])
def test_partitioned_files(call, spark, tmp_path, kind):
    spark.sql(ROWS).write.partitionBy("p").format(kind).save(str(tmp_path / "a b"))
    source = f"'{kind}.`{tmp_path}/a b`'"
    call.sql(TABLE)
    assert call("add_files", source, "map('P', 'a/b %')") == [(1, 1)]
    assert call.sql(IDS) == [1, 4]
    with pytest.raises(PySparkException, match="already has the file"):
        call("add_files", source)
    call.sql(f"TRUNCATE TABLE {T}")
    assert call("add_files", source, "parallelism => 4") == [(3, 3)]
    assert spark.table(T).orderBy("id").collect() == spark.sql(ROWS).collect()
    assert call.sql(f"SELECT record_count FROM {T}.files") == [2, 2, 2]
    call.sql(f"ALTER TABLE {T} RENAME COLUMN s TO text")
    assert call.sql(f"SELECT id FROM {T} WHERE text = repeat('x', 20) || 5 AND d > 2") == [5]
    assert call("add_files", source, "map('p', '__HIVE_DEFAULT_PARTITION__')", "false") == [(1, 1)]
    assert call.sql(f"SELECT count(*) FROM {T} WHERE p IS NULL") == [4]


def test_many_files_get_their_bounds(call, tmp_path):
    for n in range(300):  # more than are inspected without sampling
        write(tmp_path / f"plain/p={n % 2}/{n}.parquet", id=pa.array([n, None, -n], pa.int32()))
    call.sql(f"CREATE TABLE {T} (id BIGINT, missing DATE, p INT) PARTITIONED BY (p)")
    assert call("add_files", f"'parquet.`{tmp_path}/plain`'", "map('p', '1')") == [(150, 1)]
    metrics = "readable_metrics.id.lower_bound, readable_metrics.id.upper_bound, readable_metrics.id.null_value_count"
    found = call.sql(f"SELECT array({metrics}) FROM {T}.files")
    assert sorted(found, reverse=True) == [[-n, n, 1] for n in range(1, 300, 2)]


def test_nan_is_found_outside_the_bounds(call, tmp_path):
    write(tmp_path / "plain/a.parquet", d=[1.0, float("nan")])
    call.sql(f"CREATE TABLE {T} (d DOUBLE)")
    call("add_files", f"'parquet.`{tmp_path}/plain`'")
    assert call.sql(f"SELECT count(*) FROM {T} WHERE d > 5") == [1]


def test_bounds_are_promoted_with_their_columns(call, tmp_path):
    write(tmp_path / "plain/a.parquet", m=pa.array([-2, 3], pa.decimal128(5, 1)), f=pa.array([-2, 3], pa.float32()))
    call.sql(f"CREATE TABLE {T} (m DECIMAL(30, 1), f DOUBLE)")
    call("add_files", f"'parquet.`{tmp_path}/plain`'")
    bounds = ", ".join(f"readable_metrics.{column}.{end}_bound" for column in "mf" for end in ("lower", "upper"))
    assert call.sql(f"SELECT array({bounds}) FROM {T}.files") == [[-2, 3, -2, 3]]


def test_a_table_of_the_catalog(call, tmp_path):
    call.sql(f"CREATE TABLE to_add USING parquet PARTITIONED BY (p) LOCATION '{tmp_path}/plain' AS {ROWS}")
    write(tmp_path / "elsewhere/a.parquet", id=[9])
    call.sql(f"ALTER TABLE to_add ADD PARTITION (p = 'z') LOCATION '{tmp_path}/elsewhere'")
    call.sql(TABLE)
    assert call("add_files", "'to_add'", "map('p', 'none')") == [(0, 0)]
    assert call("add_files", "'to_add'") == [(4, 4)]
    assert call.sql(f"SELECT id FROM {T} WHERE p IN ('z', '01') ORDER BY id") == [0, 3, 9]
    call.sql("DROP TABLE to_add")


def test_files_that_would_be_misread_are_refused(call, tmp_path):
    call.sql(f"CREATE TABLE {T} (id INT NOT NULL, p INT) PARTITIONED BY (p)")
    one = pa.array([1], pa.int32())
    with_id = pa.schema([pa.field("id", pa.int32(), metadata={"PARQUET:field_id": "7"})])
    for n, (directory, columns, message) in enumerate(
        [
            ("p=1", {"id": [1]}, "is INT, but BIGINT"),
            ("p=1", {"ID": one}, "name mapping"),
            ("p=1", {"id": one, "schema": with_id}, "another field ID"),
            ("p=1", {"id": pa.array([None], pa.int32())}, "NOT NULL"),
            ("p=1", {"other": one}, "NOT NULL"),
            ("p=x", {"id": one}, "not a value of the partition column p"),
            ("q=1", {"id": one}, r"partitioned by \(q\)"),
        ]
    ):
        write(tmp_path / f"{n}/{directory}/a.parquet", **columns)
        with pytest.raises(PySparkException, match=message):
            call("add_files", f"'parquet.`{tmp_path}/{n}`'")
    for arguments, message in ("map('id', '1')", "not a partition column"), ("map('p', '2')", "no partition"):
        with pytest.raises(PySparkException, match=message):
            call("add_files", f"'parquet.`{tmp_path}/0`'", arguments)
    with pytest.raises(PySparkException, match="not a table of Parquet"):
        call("add_files", f"'{T}'")
    assert len(call.sql(f"TABLE {T}.metadata_log_entries")) == 1


def test_stored_types_that_other_engines_misread_are_refused(call, tmp_path):
    call.sql(f"CREATE TABLE {T} (t TIMESTAMP_NTZ, n BIGINT, d DECIMAL(20), f FLOAT, l ARRAY<BIGINT>)")
    for n, (column, values, message) in enumerate(
        [
            ("t", pa.array([1], pa.timestamp("ms")), "milliseconds"),
            ("t", pa.array([1000], pa.timestamp("ns")), "nanoseconds"),
            ("n", pa.array([1], pa.uint32()), "unsigned"),
            ("d", pa.array([1], pa.uint64()), "unsigned"),
            ("f", pa.array([1], pa.float32()).cast(pa.float16()), "FLOAT16"),
            ("l", pa.array([[1]], pa.list_(pa.uint32())), "unsigned"),
        ]
    ):
        write(tmp_path / f"{n}/a.parquet", **{column: values})
        with pytest.raises(PySparkException, match=f"column {column} of .* {message}"):
            call("add_files", f"'parquet.`{tmp_path}/{n}`'")
    small, large = pa.array([65535], pa.uint16()), pa.array([1], pa.uint32())
    write(tmp_path / "good/a.parquet", t=pa.array([1], pa.timestamp("us")), n=small, unread=large)
    call("add_files", f"'parquet.`{tmp_path}/good`'")
    assert call.sql(f"SELECT n FROM {T}") == [65535]


def test_files_of_one_name_expire_separately(call, tmp_path):
    call.sql(f"CREATE TABLE {T} (id BIGINT)")
    for n in range(3):
        write(tmp_path / f"plain/{n}/data_0.parquet", id=[n])
        call("add_files", f"'parquet.`{tmp_path}/plain/{n}`'")
    call.sql(f"DELETE FROM {T} WHERE id < 2")
    assert call("expire_snapshots", "TIMESTAMP '2200-01-01'")[0][0] == 2
    assert list(tmp_path.rglob("data_0.parquet")) == [tmp_path / "plain/2/data_0.parquet"]
    assert call.sql(IDS) == [2]


@pytest.mark.parametrize(
    "make_store, alias", [(stores.s3, "s3://bucket"), (stores.azure, "wasbs://data@test.blob.invalid")]
)
def test_a_remote_file_does_not_expire_while_it_lives_in_another_spelling(tmp_path, make_store, alias):
    store, catalog = make_store(tmp_path), "spark.sql.catalog.ice"
    conf = {catalog: "org.apache.iceberg.spark.SparkCatalog", f"{catalog}.type": "hadoop"}
    add = "CALL ice.system.add_files('db.t', 'parquet.`{}`')".format
    script = f"""INSERT OVERWRITE DIRECTORY '@/a' USING parquet SELECT 1 AS id;
        INSERT OVERWRITE DIRECTORY '@/b' USING parquet SELECT 2 AS id;
        CREATE TABLE {T} (id INT); {add("@/a")}; {add("@/b")}; TRUNCATE TABLE {T}; {add(f"{alias}/a")};
        CALL ice.system.expire_snapshots('db.t', TIMESTAMP '2200-01-01'); {IDS}"""
    *_, counts, ids = store.sql(script, conf | {f"{catalog}.warehouse": f"{store.url}/w"})
    assert (counts.split()[0], ids) == ("1", "1")


def test_a_snapshot_leaves_its_source_alone(call, spark, tmp_path):
    def snapshot(source="to_snapshot", table="db.t", more=""):
        return call.sql(f"CALL ice.system.snapshot('{source}', '{table}'{more})")

    call.sql(f"""CREATE TABLE to_snapshot USING parquet PARTITIONED BY (p) LOCATION '{tmp_path}/db/plain/data'
        TBLPROPERTIES ('a' = '1', 'b' = '1') AS {ROWS}""")
    call.sql("CREATE TEMPORARY VIEW no_files AS SELECT 1 AS n")
    before = set((tmp_path / "db").rglob("*"))
    for arguments, message in [
        ({"table": "db.plain"}, "overlaps"),
        ({"source": "no_files"}, "not a table of Parquet"),
        ({"more": ", properties => map('gc.enabled', 'true')"}, "gc.enabled"),
    ]:
        with pytest.raises(PySparkException, match=message):
            snapshot(**arguments)
    assert set((tmp_path / "db").rglob("*")) == before
    assert snapshot(more=", properties => map('b', '2')") == [3]
    assert dict(spark.sql(f"SHOW TBLPROPERTIES {T}").collect()).items() >= {("a", "1"), ("b", "2")}
    assert call.sql(f"SELECT id FROM {T} WHERE p = '01' ORDER BY id") == [0, 3]
    with pytest.raises(PySparkException, match="ALREADY_EXISTS"):
        snapshot()
    call.sql(f"DELETE FROM {T} WHERE id < 3")
    with pytest.raises(PySparkException, match="gc.enabled"):
        call("expire_snapshots")
    call.sql(f"DROP TABLE {T}")
    assert call.sql("SELECT count(id) FROM to_snapshot") == [6]
    call.sql("DROP TABLE to_snapshot")


def test_a_rest_catalog_gets_the_files_and_the_name_mapping(spark, rest, tmp_path):  # noqa: F811
    spark.sql(f"CREATE TABLE to_send USING parquet PARTITIONED BY (p) LOCATION '{tmp_path}/plain' AS {ROWS}")
    spark.sql(TABLE)
    spark.sql("CALL ice.system.add_files('db.t', 'to_send')")
    spark.sql(f"CALL ice.system.snapshot('to_send', 'db.u', '{tmp_path}/elsewhere')")
    spark.sql("DROP TABLE to_send")
    for table in T, "ice.db.u":
        assert spark.table(table).orderBy("id").collect() == spark.sql(ROWS).collect()


@pytest.mark.parametrize("is_external", [False, True])
def test_migrate_replaces_the_entry_and_keeps_a_backup(spark, tmp_path, is_external):
    spark.conf.set("spark.sql.catalog.spark_catalog", "org.apache.iceberg.spark.SparkSessionCatalog")
    location = f"LOCATION '{tmp_path}/plain'" if is_external else ""
    spark.sql(f"CREATE TABLE moving USING parquet PARTITIONED BY (p) {location} AS {ROWS}")
    spark.sql("CREATE TABLE taken USING csv AS SELECT 1 AS n")
    for arguments, message in ("'moving', backup_table_name => 'taken'", "ALREADY_EXISTS"), ("'taken'", "Parquet"):
        with pytest.raises(PySparkException, match=message):
            spark.sql(f"CALL system.migrate({arguments})")
    assert spark.sql(f"CALL system.snapshot('moving', 'trial_{is_external}')").first()[0] == 3
    assert spark.sql("CALL system.migrate('default.moving', map('k', 'v'))").first()[0] == 3
    assert dict(spark.sql("SHOW TBLPROPERTIES moving").collect()).items() >= {("k", "v"), ("migrated", "true")}
    spark.sql("UPDATE moving SET id = 10 WHERE id = 0")
    for table in f"trial_{is_external}", "moving_backup_":
        assert spark.table(table).orderBy("id").collect() == spark.sql(ROWS).collect()
        spark.sql(f"DROP TABLE {table}")
    assert spark.sql("SELECT sum(id) FROM moving").first()[0] == 25
    for table in "moving", "taken":
        spark.sql(f"DROP TABLE {table}")
