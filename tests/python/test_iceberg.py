"""Iceberg tables: Spark's recorded answers, and the tables of `pyiceberg`."""

import json
import random
import sys
import uuid
from datetime import time
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from pyiceberg import transforms
from pyiceberg import types as t
from pyiceberg.partitioning import PartitionField, PartitionSpec
from pyiceberg.schema import Schema
from pyspark.errors import PySparkException
from pyspark.sql.types import LongType, StructField, StructType
from server import ROOT

sys.path.append(str(ROOT / "tests/support"))
import iceberg_deletes
import iceberg_model
import iceberg_peer
import iceberg_scenarios

SCENARIOS = iceberg_scenarios.load()
NUMERIC = ["$", "bucket(3, $)", "truncate(10, $)"]
CALENDAR = ["$", "bucket(3, $)", "years($)", "months($)", "days($)"]
DAYS = ["1968-12-31", "1969-12-31", "1970-01-01", "1970-02-01", "2018-11-04", "2024-02-29"]
# For each column, its values and the transforms that it may have.
DOMAINS = {
    "i": (["-2147483648", "-11", "-1", "0", "9", "10", "2147483647"], NUMERIC),
    "l": (["-9223372036854775808", "-1", "0", "2147483647", "2147483648", "9223372036854775807"], NUMERIC),
    "m": (["-0.11", "-0.01", "0.00", "0.09", "0.10", "999.99"], NUMERIC),
    "s": (["''", "'a'", "'ab'", "'abc'", "'b'", "'é漢'", "'\U0010ffffx'"], [*NUMERIC[:2], "truncate(1, $)"]),
    "f": (["double('-inf')", "-0.0D", "0.0D", "1.5D", "double('nan')"], ["$"]),
    "d": ([f"DATE '{day}'" for day in DAYS], CALENDAR),
    "ts": ([f"TIMESTAMP '{d} {t}Z'" for d in DAYS for t in ("00:00:00", "23:59:59.999999")], [*CALENDAR, "hours($)"]),
}


@pytest.fixture
def ice(spark, tmp_path):
    """Runs SQL with the catalog `ice` in tmp_path, and returns the first column."""
    for key, value in iceberg_scenarios.settings(tmp_path).items():
        if key.startswith("spark.sql.catalog."):
            spark.conf.set(key, value)
    return lambda text: [row[0] for row in spark.sql(text).collect()]


def schema_of(**columns):
    return Schema(*(t.NestedField(n, name, kind) for n, (name, kind) in enumerate(columns.items(), 1)))


def latest_metadata(table):
    return max(table.glob("metadata/v*.json"), key=iceberg_peer.version_of)


@pytest.mark.parametrize("title", SCENARIOS)
@pytest.mark.usefixtures("ice")
@pytest.mark.nightly(one_in=4)
def test_scenario(spark, title):
    errors = {}
    played = iceberg_scenarios.play(spark, title, SCENARIOS[title], errors)
    for ours, sparks in zip(played, SCENARIOS[title], strict=True):
        assert ours == sparks, errors.get(ours[0])
    assert not [error for error in errors.values() if "INTERNAL_ERROR" in str(error)]


def test_a_dataframe_of_a_dropped_column(spark, ice):
    ice("CREATE TABLE ice.db.t USING iceberg AS SELECT 1 a, 2 b")
    spark.table("ice.db.t").createTempView("earlier")
    ice("ALTER TABLE ice.db.t DROP COLUMN b")
    with pytest.raises(Exception, match="INCOMPATIBLE_TABLE_CHANGE_AFTER_ANALYSIS"):
        ice("TABLE earlier")


@pytest.mark.parametrize("layout", iceberg_model.LAYOUTS)
@pytest.mark.nightly
def test_random_turns(ice, tmp_path, layout):
    """pyiceberg does not write version 3."""
    model = iceberg_model.Model(tmp_path, "t", layout)
    model.play([ice] if layout == "vectors" else [ice, iceberg_model.PEER], layout, 2)
    model.check(ice)
    model.check(iceberg_model.PEER)


def test_equality_deletes(ice, tmp_path):
    left = iceberg_deletes.make_table(tmp_path / "db/t")
    assert ice("SELECT id FROM ice.db.t ORDER BY id") == left
    assert ice("SELECT count(*) FROM ice.db.t") == [len(left)]
    assert ice("SELECT count(*) FROM (TABLE ice.db.t LIMIT 4000)") == [4000]
    assert ice("SELECT id FROM ice.db.t ORDER BY id LIMIT 5") == left[:5]
    assert ice("SELECT count(*) FROM ice.db.t WHERE p = 1 AND 1 / id > 0") == [sum(n % 3 == 1 for n in left)]
    assert ice("SELECT count(*) FROM ice.db.t WHERE 1 / (id - 13) != 0") == [len(left)]
    ice("DELETE FROM ice.db.t WHERE id % 100 = 1 AND p = 2")
    left = [n for n in left if n % 100 != 1 or n % 3 != 2]
    assert ice("SELECT id FROM ice.db.t ORDER BY id") == left
    ice("CALL ice.system.rewrite_data_files('db.t', options => map('rewrite-all', 'true'))")
    assert ice("SELECT id FROM ice.db.t ORDER BY id") == left


@pytest.mark.parametrize("transform", [transforms.IdentityTransform(), transforms.BucketTransform(5)], ids=str)
def test_types_that_spark_cannot_declare(ice, tmp_path, transform):
    schema = schema_of(id=t.IntegerType(), u=t.UUIDType(), x=t.FixedType(2), m=t.DecimalType(20, 2), at=t.TimeType())
    spec = PartitionSpec(*(PartitionField(n, 998 + n, transform, f"p{n}") for n in range(2, 6)))
    iceberg_peer.create(tmp_path / "db/t", schema, spec)
    key = uuid.UUID("f79c3e09-677c-4bbd-a479-3f349cb785e7")
    ice(f"INSERT INTO ice.db.t VALUES (1, '{key}', X'00FF', -1.5, TIME '01:02:03.5'), (2, NULL, NULL, NULL, NULL)")
    row = {"id": 1, "u": key, "x": b"\0\xff", "m": Decimal("-1.50"), "at": time(1, 2, 3, 500000)}
    table = iceberg_peer.load(tmp_path / "db/t")
    assert table.scan("id = 1").to_arrow().to_pylist() == [row]
    expected = [transform.transform(field.field_type)(row[field.name]) for field in schema.fields[1:]]
    if transform != transforms.IdentityTransform():
        assert [list(task.file.partition) for task in table.scan("id = 1").plan_files()] == [expected]
    condition = f"u = '{key}' AND x = X'00FF' AND m = -1.5 AND at = TIME '01:02:03.5'"
    assert ice(f"SELECT id FROM ice.db.t WHERE {condition}") == [1]
    with pytest.raises(PySparkException, match="UUID"):
        ice("INSERT INTO ice.db.t (u) VALUES ('not one')")


def test_skipped_manifests_and_files_are_not_opened(ice, tmp_path):
    ice("CREATE TABLE ice.db.t (id BIGINT, ts TIMESTAMP, v INT) USING iceberg PARTITIONED BY (days(ts), bucket(4, id))")
    for day in range(3):
        ice(f"INSERT INTO ice.db.t SELECT id, timestamp_seconds({day} * 86400L + id), id + 100 * {day} FROM range(9)")
    table = iceberg_peer.load(tmp_path / "db/t")
    (wanted,) = table.scan("id = 7 AND v = 207").plan_files()
    for file in tmp_path.glob("db/t/data/**/*.parquet"):
        if str(file) != wanted.file.file_path:
            file.unlink()
    assert ice("SELECT count(*) FROM ice.db.t") == [27]
    assert ice("SELECT id FROM ice.db.t WHERE v > 200 AND id IN (7)") == [7]
    for manifest in table.current_snapshot().manifests(table.io)[1:]:
        table.io.delete(manifest.manifest_path)
    ice("REFRESH TABLE ice.db.t")
    assert ice("SELECT v FROM ice.db.t WHERE date(ts) >= DATE '1970-01-03' AND id = 7") == [207]


def test_a_branch_of_an_empty_table(ice):
    ice("CREATE TABLE ice.db.t (id INT) USING iceberg")
    ice("ALTER TABLE ice.db.t CREATE BRANCH audit RETAIN 1 DAYS")
    assert ice("SELECT max_reference_age_in_ms FROM ice.db.t.refs") == [86400000]
    ice("INSERT INTO ice.db.t.branch_audit VALUES (1)")
    assert ice("TABLE ice.db.t") == []
    ice("CALL ice.system.fast_forward('db.t', 'main', 'audit')")
    assert ice("TABLE ice.db.t") == [1]


@pytest.mark.parametrize("metrics", ["none", "truncate(1)"])
@pytest.mark.nightly
def test_skipping_loses_no_row(spark, ice, metrics):
    """Each append has other transforms. Without metrics, only the partitions decide."""
    rng, statements = random.Random(metrics), []
    spark.conf.set("spark.sql.session.timeZone", "America/Sao_Paulo")
    for first in range(0, 120, 10):
        cells = [[str(n), *(rng.choice([*v, "NULL"]) for v, _ in DOMAINS.values())] for n in range(first, first + 10)]
        statements.append("VALUES " + ", ".join(f"({', '.join(row)})" for row in cells))
    columns = "id INT, i INT, l BIGINT, m DECIMAL(9, 2), s STRING, f DOUBLE, d DATE, ts TIMESTAMP"
    ice(f"CREATE TABLE ice.db.t ({columns}) USING iceberg TBLPROPERTIES ('write.metadata.metrics.default'='{metrics}')")
    for values in statements:
        fields = [rng.choice(DOMAINS[name][1]).replace("$", name) for name in rng.sample(list(DOMAINS), 2)]
        for statement in [f"ALTER TABLE ice.db.t ADD PARTITION FIELD {field}" for field in fields]:
            ice(statement)
        ice(f"INSERT INTO ice.db.t {values}")
        for field in fields:
            ice(f"ALTER TABLE ice.db.t DROP PARTITION FIELD {field}")

    def condition(depth):
        if depth:
            return rng.choice(["({} AND {})", "({} OR {})", "NOT ({} OR {})"]).format(*map(condition, [depth - 1] * 2))
        name = rng.choice(list(DOMAINS))
        forms = [
            "$ = {}",
            "$ < {}",
            "$ <= {}",
            "$ > {}",
            "$ >= {}",
            "$ != {}",
            "$ IN ({}, {})",
            "$ IS NULL",
            "$ <=> {}",
        ]
        forms += {"s": ["startswith($, {})"] * 3, "ts": ["date($) = date({})"] * 3}.get(name, [])
        return rng.choice(forms).replace("$", name).format(*rng.sample(DOMAINS[name][0], 2))

    conditions = [condition(n % 3) for n in range(240)]
    verdicts = spark.sql(f"SELECT id, array({', '.join(conditions)}) FROM ice.db.t").collect()
    for n, text in enumerate(conditions):
        expected = sorted(key for key, holds in verdicts if holds[n])
        assert sorted(ice(f"SELECT id FROM ice.db.t WHERE {text}")) == expected, text


def test_negative_decimals_in_the_summary_of_a_manifest(ice):
    ice("CREATE TABLE ice.db.t USING iceberg PARTITIONED BY (m) AS SELECT -0.05 AS m")
    assert ice("SELECT partition_summaries[0].lower_bound FROM ice.db.t.manifests") == ["-0.05"]


def test_properties_shape_the_files(ice, tmp_path):
    ice("CREATE TABLE ice.db.t USING iceberg AS SELECT hash(id) AS h FROM range(0, 200000, 1, 1)")
    (size,) = ice("SELECT file_size_in_bytes FROM ice.db.t.files")
    ice(f"""ALTER TABLE ice.db.t SET TBLPROPERTIES ('write.target-file-size-bytes' = '{size // 2 + 100}',
        'write.parquet.compression-codec' = 'gzip', 'write.parquet.bloom-filter-enabled.column.h' = 'true',
        'write.data.path' = '{tmp_path}/elsewhere')""")
    ice("INSERT OVERWRITE ice.db.t SELECT hash(id) FROM range(0, 400000, 1, 1)")
    columns = [pq.read_metadata(file).row_group(0).column(0) for file in tmp_path.glob("elsewhere/*.parquet")]
    assert [(column.compression, column.bloom_filter_offset > 0) for column in columns] == [("GZIP", True)] * 4
    assert ice("SELECT count(h) FROM ice.db.t") == [400000]


def test_files_without_field_ids(ice, tmp_path):
    spec = PartitionSpec(PartitionField(2, 1000, transforms.IdentityTransform(), "p"))
    table = iceberg_peer.create(tmp_path / "db/t", schema_of(a=t.LongType(), p=t.StringType(), b=t.LongType()), spec)
    pq.write_table(pa.table({"b": [2], "p": ["x"], "a": [1]}), tmp_path / "old.parquet")
    table.add_files([str(tmp_path / "old.parquet")])
    ice("ALTER TABLE ice.db.t RENAME COLUMN a TO c")
    ice("ALTER TABLE ice.db.t ADD COLUMN d BIGINT")
    assert ice("SELECT string(struct(*)) FROM ice.db.t WHERE c = 1") == ["{1, x, 2, null}"]


@pytest.mark.parametrize(
    ("change", "error"),
    [
        ({"format-version": 4}, "ICEBERG_UNSUPPORTED_FEATURE.*format version 4"),
        ({"encryption-keys": [{"key-id": "k"}]}, "ICEBERG_UNSUPPORTED_FEATURE.*encryption"),
        ({"current-schema-id": 9}, "ICEBERG_INVALID_METADATA.*schema"),
        ({"snapshots": []}, "ICEBERG_INVALID_METADATA.*ref main"),
        ({"current-snapshot-id": 5}, "ICEBERG_INVALID_METADATA.*main branch"),
    ],
)
def test_refused_metadata(ice, tmp_path, change, error):
    ice("CREATE TABLE ice.db.t USING iceberg AS SELECT 1 AS id")
    file = latest_metadata(tmp_path / "db/t")
    file.write_text(json.dumps(json.loads(file.read_text()) | change))
    before = sorted(tmp_path.rglob("*"))
    for statement in "TABLE ice.db.t", "INSERT INTO ice.db.t VALUES (2)":
        with pytest.raises(PySparkException, match=error):
            ice(statement)
    assert sorted(tmp_path.rglob("*")) == before


def test_an_unknown_transform_is_read_but_not_written(ice, tmp_path):
    ice("CREATE TABLE ice.db.t USING iceberg PARTITIONED BY (bucket(2, id)) AS SELECT id FROM range(4)")
    file = latest_metadata(tmp_path / "db/t")
    file.write_text(file.read_text().replace("bucket[2]", "zorder").replace('"location"', '"future":[1],"location"'))
    ice("REFRESH TABLE ice.db.t")
    assert ice("SELECT id FROM ice.db.t WHERE id = 3") == [3]
    with pytest.raises(PySparkException, match="ICEBERG_UNSUPPORTED_FEATURE.*transform"):
        ice("INSERT INTO ice.db.t VALUES (5)")
    ice("ALTER TABLE ice.db.t SET TBLPROPERTIES ('a' = 'b')")
    assert json.loads(latest_metadata(tmp_path / "db/t").read_text())["future"] == [1]


@pytest.mark.parametrize("pattern", ["snap-*.avro", "*-m0.avro"])
def test_a_truncated_manifest_is_an_error(ice, tmp_path, pattern):
    ice("CREATE TABLE ice.db.t USING iceberg AS SELECT 1 AS id")
    (file,) = tmp_path.glob(f"db/t/metadata/{pattern}")
    whole = file.read_bytes()
    for size in 0, 100, whole.index(whole[-16:]) + 16, len(whole) - 1:
        file.write_bytes(whole[:size])
        with pytest.raises(PySparkException, match="ICEBERG_INVALID_METADATA"):
            ice("TABLE ice.db.t")


def test_a_dataframe_follows_the_table(spark, ice, tmp_path):
    ice("CREATE TABLE ice.db.t USING iceberg AS SELECT 1 AS id")
    frames = [spark.table("ice.db.t"), spark.read.load(str(tmp_path / "db/t"), "iceberg")]
    assert [df.cache().count() for df in frames] == [1, 1]
    spark.range(2, 4).selectExpr("int(id) AS id").write.save(str(tmp_path / "db/t"), "iceberg", "append")
    assert [sorted(row.id for row in df.collect()) for df in frames] == [[1, 2, 3]] * 2
    assert len(frames[0].inputFiles()) == ice("SELECT count(*) FROM ice.db.t.files")[0]


def test_a_declared_schema_finds_plain_columns_by_field_id(spark, ice, tmp_path):
    ice("CREATE TABLE ice.db.t USING iceberg AS SELECT id AS a, id + 10 AS b, named_struct('x', -id) s FROM range(3)")
    spark.conf.set("spark.sql.parquet.fieldId.read.enabled", "true")

    def struct(*fields):
        return StructType([StructField(name, kind, metadata={"parquet.field.id": n}) for name, kind, n in fields])

    flat = [("a", LongType(), 2), ("b", LongType(), 1), ("x", LongType(), 9)]
    read = spark.read.schema(struct(*flat)).parquet(*ice("SELECT file_path FROM ice.db.t.files"))
    assert read.where("a > 11").collect() == [(12, 2, None)]
    read = spark.read.schema(struct(*flat, ("t", struct(("y", LongType(), 4)), 3))).parquet(*read.inputFiles())
    assert read.where("b = 1").collect() == [(11, 1, None, (-1,))]


def test_on_a_cluster(remote, tmp_path):
    left = iceberg_deletes.make_table(tmp_path / "t")
    name = f"iceberg.`{tmp_path}/t`"
    remote.sql(f"ALTER TABLE {name} SET TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')")
    remote.sql(f"DELETE FROM {name} WHERE id % 4 = 0")
    remote.sql(f"ALTER TABLE {name} ADD PARTITION FIELD bucket(3, id)")
    remote.sql(f"UPDATE {name} SET id = -id WHERE id % 4 = 1")
    expected = sorted(-n if n % 4 == 1 else n for n in left if n % 4)
    assert [row.id for row in remote.table(name).sort("id").collect()] == expected
