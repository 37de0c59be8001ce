"""The driver opens few files of a large table, and tasks infer schemas."""

import contextlib
import ctypes
import io
import os
import struct
from types import SimpleNamespace

import pyarrow as pa
import pyarrow.orc
import pyarrow.parquet
import pytest
from observed import app as app
from pyspark.errors import PySparkException
from pyspark.sql import functions as F

PARTITIONS, FILES = 3, 100  # in each; together more than the driver inspects one by one
SPLIT_BYTES = 16 << 20
IN_OPEN = 0x20
WRITERS = {"parquet": pyarrow.parquet.write_table, "orc": pyarrow.orc.write_table}


@contextlib.contextmanager
def opened_files(root):
    """Afterwards, the set has the names of the data files below `root` that any process has opened."""
    libc = ctypes.CDLL(None)
    names = set()
    with open(libc.inotify_init1(os.O_NONBLOCK), "rb", buffering=0) as events:
        for directory in [root, *root.glob("p=*")]:
            assert libc.inotify_add_watch(events.fileno(), bytes(directory), IN_OPEN) > 0
        yield names
        while data := events.read(1 << 16):
            while data:
                (length,) = struct.unpack_from("I", data, 12)
                names.add(data[16 : 16 + length].rstrip(b"\0").decode())
                data = data[16 + length :]
    names -= {name for name in names if not name.startswith("part")}


def write_table(root, kind="parquet", **last):
    """File n has the ids 2n and 2n + 1. The last has the columns `last` too."""
    for n in range(PARTITIONS * FILES):
        directory = root / f"p={n // FILES}"
        directory.mkdir(exist_ok=True)
        columns = {"id": [2 * n, 2 * n + 1], "v": [1, 1]} | (last if n == PARTITIONS * FILES - 1 else {})
        WRITERS[kind](pa.table(columns), str(directory / f"part-{n // FILES}-{n:03}.{kind}"))
    return str(root)


def plan(df):
    with contextlib.redirect_stdout(io.StringIO()) as text:
        df.explain()
    return text.getvalue()


def infer(app, df):
    """The columns, and the bytes that tasks have read to find them."""
    stages = app.run(SimpleNamespace(collect=lambda: df.schema))
    return df.dtypes, sum(stage["inputBytes"] for stage in stages)


@pytest.mark.parametrize("kind", WRITERS)
def test_partitions_are_pruned_before_footers_are_read(spark, tmp_path, kind):
    path = write_table(tmp_path, kind)
    df = spark.read.format(kind).load(path)
    with opened_files(tmp_path) as names:
        assert df.columns == ["id", "v", "p"]
    assert len(names) == 1
    with opened_files(tmp_path) as names:
        plan(df.groupBy("v").count())
    assert len(names) <= 4
    query = df.where("p = 1").agg(F.count("*"), F.min("id"), F.max("id"))
    with opened_files(tmp_path) as names:
        assert query.collect() == [(2 * FILES, 2 * FILES, 4 * FILES - 1)]
    assert {name.split("-")[1] for name in names} == {"1"}
    assert df.where("p = 7").count() == 0
    assert [row.id for row in df.limit(5).collect()] == list(range(5))


def test_a_sample_proves_nothing(spark, tmp_path):
    df = spark.read.parquet(write_table(tmp_path, v=[None, 1 << 40]))
    assert df.where("v IS NULL").count() == 1
    assert set(df.groupBy("v").count().collect()) == {(1, 2 * PARTITIONS * FILES - 2), (None, 1), (1 << 40, 1)}
    assert df.where("v > 1").select("p", "_metadata.file_name").collect() == [(2, "part-2-299.parquet")]


def test_the_layout_does_not_depend_on_the_columns_or_the_rules(spark, tmp_path):
    path = write_table(tmp_path)

    def numbered():
        return spark.read.parquet(path).where("p = 2").withColumn("n", F.monotonically_increasing_id())

    expected = [((i // 2) << 33) + i % 2 for i in range(2 * FILES)]
    assert [row.n for row in numbered().collect()] == expected
    assert numbered().agg(F.sum("n")).first()[0] == sum(expected)
    spark.conf.set("spark.sql.optimizer.excludedRules", "*")
    assert [row.n for row in numbered().collect()] == expected


def test_converting_to_delta_reads_every_footer(spark, tmp_path):
    spark.sql(f"CONVERT TO DELTA parquet.`{write_table(tmp_path)}` PARTITIONED BY (p INT)").collect()
    log = (tmp_path / "_delta_log" / f"{0:020}.json").read_text()
    assert log.count('numRecords\\":2') == PARTITIONS * FILES


def test_tasks_collect_the_schemas_to_merge(app, tmp_path):
    df = app.spark.read.option("mergeSchema", True).parquet(write_table(tmp_path, extra=["a", "b"]))
    assert infer(app, df)[0] == [("id", "bigint"), ("v", "bigint"), ("extra", "string"), ("p", "int")]
    assert df.agg(F.count("*"), F.max("extra")).collect() == [(2 * PARTITIONS * FILES, "b")]


def test_only_new_files_are_inferred(spark, tmp_path):
    for n in range(PARTITIONS * FILES):
        (tmp_path / f"part-{n:03}.json").write_text(f'{{"a": {n}, "b": null}}\n')
    assert spark.read.json(str(tmp_path)).dtypes == [("a", "bigint"), ("b", "string")]
    (tmp_path / "part-150.json").write_text('{"a": 0.5, "b": [true]}\n')
    with opened_files(tmp_path) as names:
        assert spark.read.json(str(tmp_path)).dtypes == [("a", "double"), ("b", "array<boolean>")]
    assert len(names) <= 65  # the changed one, and the sample that warnings about options come from


TEXTS = {  # the start, a record to repeat, the end, and the columns
    "json": (
        '{"a": 1, "b": null, "c": {"x": 1}}\n',
        '{"s": "%s"}\n',
        '{"a": 0.5, "b": true, "c": {"y": []}}\nbroken\n',
        "_corrupt_record:string a:double b:boolean c:struct<x:bigint,y:array<string>> s:string",
    ),
    "csv": ("a,b,c,s\n1,,7,\n", ",,,%s\n", "0.5,true,12345678901,\n", "a:double b:boolean c:bigint s:string"),
}


@pytest.mark.parametrize("kind", TEXTS)
def test_tasks_infer_the_splits_of_a_file(app, tmp_path, kind):
    start, record, end, columns = TEXTS[kind]
    path = tmp_path / f"one.{kind}"
    path.write_text(start + record % ("x" * 4096) * (SPLIT_BYTES // 4096) + end)
    reader = app.spark.read.format(kind).options(**({"header": True, "inferSchema": True} if kind == "csv" else {}))
    found, read = infer(app, reader.load(str(path)))
    assert found == [tuple(column.split(":", 1)) for column in columns.split()]
    assert read >= path.stat().st_size
    if kind == "json":
        with pytest.raises(PySparkException, match="MALFORMED_RECORD"):
            _ = reader.option("mode", "FAILFAST").load(str(path)).schema


def test_tasks_infer_the_strings_of_a_dataframe(app):
    records = app.spark.range(0, 1000, 1, 4).selectExpr("""IF(id = 999, '{"a": 0.5, "b": []}', '{"a": 1}')""")
    df = app.spark.read.json(records)
    stages = app.run(SimpleNamespace(collect=lambda: df.schema))
    assert df.dtypes == [("a", "double"), ("b", "array<string>")]
    job = app.get(f"/{app.get('')[0]['id']}/sql?details=true&length=1000")[-1]
    assert stages and "inferSchema" in job["planDescription"]
