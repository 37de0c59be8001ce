"""DataFrameReader and DataFrameWriter."""

import contextlib
import os
import random
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pyarrow.parquet as pq
import pytest
from pyspark.errors import AnalysisException, PySparkException
from pyspark.sql import Row, SparkSession
from pyspark.sql import functions as F
from pyspark.sql.types import ArrayType, LongType, StructField, StructType
from server import ROOT, SPARKC, WAIT_S, connect_server

sys.path.insert(0, str(ROOT / "contrib/demo"))
from cluster import Cluster


@contextlib.contextmanager
def fails(text, kind=PySparkException):
    with pytest.raises(kind) as caught:
        yield
    assert text in str(caught.value)


def rows(df):
    return sorted(map(tuple, df.collect()), key=repr)


def ids(df):
    return sorted(r.id for r in df.collect())


def numbers(spark, *bounds):
    return spark.range(*bounds).withColumn("p", (F.col("id") % 2).cast("int"))


def strings(spark, *texts):
    return spark.createDataFrame([(t,) for t in texts], "value string")


def failing(spark):
    return spark.range(100).select(F.when(F.col("id") < 99, F.col("id")).otherwise(F.raise_error("boom")).alias("x"))


@pytest.fixture
def path(tmp_path):
    return str(tmp_path / "out")


@pytest.fixture
def table():
    return "t_" + uuid.uuid4().hex


# ---- reading ----


@pytest.mark.parametrize("format", ["parquet", "json", "csv", "xml"])
def test_round_trip(spark, path, format):
    options = {"csv": {"header": True}, "xml": {"rowTag": "r"}}.get(format, {})
    df = spark.sql("SELECT * FROM VALUES (1L, 'a,\"b\"', DATE '2020-02-29'), (2L, NULL, NULL) t(id, s, d)")
    df.write.format(format).options(**options).save(path)
    for schema in (df.schema, "id long, s string, d date"):
        assert rows(spark.read.format(format).options(**options).schema(schema).load(path)) == rows(df)


def test_several_paths_and_globs(spark, tmp_path):
    for name, start in (("a", 0), ("b", 2), ("deep/c", 4)):
        numbers(spark, start, start + 2).write.partitionBy("p").parquet(str(tmp_path / name))
    both = spark.read.parquet(str(tmp_path / "a"), str(tmp_path / "deep/c"))
    assert rows(both) == [(0, 0), (1, 1), (4, 0), (5, 1)]
    assert ids(spark.read.parquet(str(tmp_path / "[ab]"), f"file:{tmp_path}/a/")) == [0, 0, 1, 1, 2, 3]
    with fails("PATH_NOT_FOUND", AnalysisException):
        spark.read.schema("id long").parquet(str(tmp_path / "a"), str(tmp_path / "missing")).collect()


def test_colons_in_names(spark, tmp_path):
    for directory in "flat", "partitioned/t=10:30":
        (tmp_path / directory).mkdir(parents=True)
        (tmp_path / directory / "10:30:00.txt").write_text("a")
    assert spark.read.text(str(tmp_path / "flat")).collect() == [("a",)]
    assert spark.read.text(str(tmp_path / "partitioned")).collect() == [("a", "10:30")]


def test_base_path(spark, server):
    numbers(spark, 4).write.partitionBy("p").parquet("relative")
    assert rows(spark.read.parquet("relative/p=1")) == [(1,), (3,)]
    for base in ("relative", str(server.directory / "relative")):
        assert rows(spark.read.option("basePath", base).parquet("relative/p=1")) == [(1, 1), (3, 1)]
    with fails("Wrong basePath"):
        spark.read.option("basePath", "/elsewhere").parquet("relative/p=1").collect()


def test_declared_schema(spark, path):
    numbers(spark, 2).write.partitionBy("p").json(path)
    assert rows(spark.read.schema("p string, id int").json(path)) == [(0, "0"), (1, "1")]
    strict = StructType(
        [StructField("id", LongType(), False, {"unit": "m"}), StructField("v", ArrayType(LongType(), False))]
    )
    read = spark.read.schema(strict).json(path).schema
    assert read.names == ["id", "v", "p"]
    assert read["id"] == StructField("id", LongType(), True, {"unit": "m"})
    assert read["v"].dataType.containsNull
    assert spark.read.schema("a int").format("csv").load().collect() == []
    with fails("COLUMN_ALREADY_EXISTS"):
        spark.read.schema("a int, A int").json(path).collect()


def test_refused_sources(spark, path):
    with fails("not a valid JDBC URL"):
        spark.range(1).write.jdbc("jdbc:none", "t")
    with fails("DATA_SOURCE_NOT_FOUND"):
        spark.range(1).write.format("nothing").save(path)
    with fails("option path"):
        spark.read.option("path", path).csv(path).collect()
    assert not os.path.exists(path)


def test_table_with_options(spark, table):
    strings(spark, "a", "NA").write.format("csv").saveAsTable(table)
    assert rows(spark.read.option("nullValue", "NA").table(table)) == [("a",), (None,)]


# ---- DataFrames of strings ----


def test_parse_json(spark):
    texts = strings(spark, '{"a": 1}', '[{"a": 2.5}, {"b": [true]}]', "", None, "[]", "{oops")
    df = spark.read.json(texts)
    assert df.schema.simpleString() == "struct<_corrupt_record:string,a:double,b:array<boolean>>"
    assert rows(df) == [("{oops", None, None), (None, 1.0, None), (None, 2.5, None), (None, None, [True])]
    assert rows(spark.read.json(texts, mode="DROPMALFORMED").select("a")) == [(1.0,), (2.5,), (None,)]
    assert rows(spark.read.json(texts, "a double")) == [(1.0,), (2.5,), (None,), (None,)]
    with fails("MALFORMED_RECORD"):
        spark.read.json(texts, "a double", mode="FAILFAST").collect()
    sound = strings(spark, '[{"a": 1}]', '{"a": 2}')
    assert rows(spark.read.json(sound, mode="FAILFAST")) == [(1,), (2,)]


def test_parse_csv(spark):
    texts = strings(spark, "# note", "n;s", '1;"x;y"', "", "n;s", "2;")
    df = spark.read.csv(texts, sep=";", header=True, comment="#", inferSchema=True)
    assert df.schema.simpleString() == "struct<n:int,s:string>"
    assert rows(df) == [(1, "x;y"), (2, None)]
    assert rows(spark.read.csv(strings(spark, "1,2", "x,3", "4"), "a int, b int", mode="DROPMALFORMED")) == [(1, 2)]
    with fails("CSV header does not conform"):
        spark.read.csv(texts, "s int, n int", sep=";", header=True, comment="#", enforceSchema=False).collect()
    assert spark.read.csv(strings(spark)).columns == []


def test_parse_xml(spark):
    df = spark.read.xml(strings(spark, "<r id='1'><a>1</a></r>", "<r><a>1.5</a><b>x</b><b>y</b></r>"))
    assert df.schema.simpleString() == "struct<_id:bigint,a:double,b:array<string>>"
    assert rows(df) == [(1, 1.0, None), (None, 1.5, ["x", "y"])]


def test_prefixes_and_case_in_xml_files(spark, tmp_path):
    text = "<n:all xmlns:n='u'><!--n:row --><n:row><n:A>1</n:A></n:row><row xmlns:m='v'><m:a>2</m:a></row></n:all>"
    (tmp_path / "a.xml").write_text(text)

    def read(**options):
        df = spark.read.options(**options).xml(str(tmp_path))
        return df.columns, [tuple(row) for row in df.collect()]

    assert read(rowTag="row") == (["_xmlns:m", "m:a"], [("v", 2)])
    assert read(rowTag="n:row") == (["n:A"], [(1,)])
    assert read(rowTag="row", ignoreNamespace=True, excludeAttribute=True) == (["A"], [(1,), (2,)])
    spark.conf.set("spark.sql.caseSensitive", True)
    try:
        assert read(rowTag="row", ignoreNamespace=True, excludeAttribute=True) == (["A", "a"], [(1, None), (None, 2)])
    finally:
        spark.conf.unset("spark.sql.caseSensitive")


# ---- saving to a path ----


def test_save_modes(spark, path):
    spark.range(2).write.parquet(path)
    with fails("PATH_ALREADY_EXISTS", AnalysisException):
        spark.range(9).write.parquet(path)
    spark.range(9).write.mode("ignore").parquet(path)
    spark.range(2, 3).write.mode("append").option("path", path).save()
    assert sorted(pq.read_table(path)["id"].to_pylist()) == [0, 1, 2]
    spark.range(7, 8).write.mode("overwrite").parquet(path)
    assert ids(spark.read.parquet(path)) == [7]


@pytest.mark.parametrize("mode", ["error", "append", "overwrite"])
def test_no_rows_keep_their_schema(spark, path, mode):
    spark.range(0).write.mode(mode).parquet(path)
    assert spark.read.parquet(path).columns == ["id"]


def test_partition_overwrite_modes(spark, path):
    numbers(spark, 4).write.partitionBy("p").parquet(path)
    writer = numbers(spark, 10, 11).write.partitionBy("p").mode("overwrite")
    writer.option("partitionOverwriteMode", "dynamic").parquet(path)
    assert ids(spark.read.parquet(path)) == [1, 3, 10]
    writer.option("partitionOverwriteMode", "static").parquet(path)
    assert ids(spark.read.parquet(path)) == [10]


def test_overwriting_the_path_that_is_read(spark, path):
    spark.range(1000).write.parquet(path)
    spark.read.parquet(path).select((F.col("id") + 1).alias("id")).write.mode("overwrite").parquet(path)
    assert ids(spark.read.parquet(path)) == list(range(1, 1001))


def test_overwrite_keeps_rows_added_since_the_listing(spark, path):
    spark.range(2).write.parquet(path)
    spark.read.parquet(path).createTempView("before")
    spark.range(2, 3).write.mode("append").parquet(path)
    with fails("changed after"):
        spark.sql("SELECT * FROM before").filter("id >= 0").write.mode("overwrite").parquet(path + "/")
    assert ids(spark.read.parquet(path)) == [0, 1, 2]


def test_failed_save_changes_nothing(spark, path):
    with fails("boom"):
        failing(spark).write.parquet(path)
    spark.range(2).write.parquet(path)
    with fails("boom"):
        failing(spark).write.mode("overwrite").parquet(path)
    assert ids(spark.read.parquet(path)) == [0, 1]


def test_invalid_writers(spark, path):
    df = numbers(spark, 2)
    for text, write in [
        ("PARTITION_COLUMN_NOT_FOUND_IN_SCHEMA", lambda: df.write.partitionBy("q").save(path)),
        ("ALL_PARTITION_COLUMNS", lambda: df.write.partitionBy("p", "id").save(path)),
        ("COLUMN_ALREADY_EXISTS", lambda: df.select("id", "id").write.save(path)),
        ("EMPTY_SCHEMA", lambda: df.select().write.save(path)),
        ("bucketBy", lambda: df.write.bucketBy(2, "id").save(path)),
        ("SORT_BY_WITHOUT_BUCKETING", lambda: df.write.sortBy("id").saveAsTable("never")),
        ("PARTITION_BY_NOT_ALLOWED", lambda: df.write.partitionBy("p").insertInto("never")),
        ("'path' is not specified", lambda: df.write.save()),
    ]:
        with fails(text):
            write()
    assert not os.path.exists(path)


def test_noop_computes_every_row(spark):
    spark.range(10).write.format("noop").mode("overwrite").save()
    with fails("boom"):
        failing(spark).write.format("noop").mode("overwrite").save()


# ---- tables ----


def test_table_modes(spark, table):
    numbers(spark, 2).write.mode("append").partitionBy("p").saveAsTable(table)
    with fails("TABLE_OR_VIEW_ALREADY_EXISTS", AnalysisException):
        spark.range(9).write.saveAsTable(table)
    spark.range(9).write.mode("ignore").saveAsTable(table)
    numbers(spark, 3, 4).select("p", "id").write.mode("append").saveAsTable(table)
    spark.sql("SELECT 4 AS p, 0 AS id").write.insertInto(table)
    assert rows(spark.table(table)) == [(0, 0), (1, 1), (3, 1), (4, 0)]
    numbers(spark, 6, 7).write.option("partitionOverwriteMode", "dynamic").insertInto(table, overwrite=True)
    assert ids(spark.table(table)) == [1, 3, 6]


def test_append_must_fit(spark, table, path):
    df = numbers(spark, 2)
    df.write.saveAsTable(table)
    for text, writer in [
        ("format", df.write.format("json")),
        ("location", df.write.option("path", path)),
        ("columns", df.select("id").write),
        ("`q`", df.toDF("id", "q").write),
        ("partitionBy", df.write.partitionBy("p")),
        ("buckets", df.write.bucketBy(2, "id")),
        ("clusterBy", df.write.clusterBy("id")),
    ]:
        with fails(text, AnalysisException):
            writer.mode("append").saveAsTable(table)
    assert ids(spark.table(table)) == [0, 1]


def test_append_cannot_make_a_table_unreadable(spark, server, table):
    numbers(spark, 1).write.format("csv").saveAsTable(table)
    numbers(spark, 1, 2).write.options(header=True, sep="|", compression="gzip").insertInto(table)
    assert rows(spark.table(table)) == [(0, 0), (1, 1)]
    assert list((server.directory / "spark-warehouse" / table).glob("*.gz"))


def test_concurrent_appends_create_one_table(spark, server, table):
    def append(i):
        session = SparkSession.builder.remote(server.url).create()
        session.range(i, i + 1).write.mode("append").saveAsTable(table)

    with ThreadPoolExecutor(6) as pool:
        list(pool.map(append, range(6)))
    assert ids(spark.table(table)) == list(range(6))


def test_overwrite_replaces_the_definition(spark, server, table, path):
    managed = server.directory / "spark-warehouse" / table
    numbers(spark, 4).write.partitionBy("p").saveAsTable(table)
    strings(spark, "x").write.format("json").mode("overwrite").saveAsTable(table)
    assert spark.table(table).collect() == [Row(value="x")]
    assert not list(managed.glob("p=*"))
    spark.range(1).write.option("path", path).mode("overwrite").saveAsTable(table)
    assert ids(spark.table(table)) == [0] and not managed.exists()
    spark.range(5, 6).write.mode("overwrite").saveAsTable(table)
    assert ids(spark.table(table)) == [5] and ids(spark.read.parquet(path)) == [0]


def test_dynamic_overwrite_of_an_external_table(spark, table, path):
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    for df in (numbers(spark, 4), numbers(spark, 10, 11)):
        df.write.partitionBy("p").option("path", path).mode("overwrite").saveAsTable(table)
    assert ids(spark.table(table)) == [1, 3, 10]


def test_new_table_leaves_foreign_files(spark, server, table, path):
    spark.range(1).write.parquet(path)
    with fails("empty directory"):
        spark.range(9).write.option("path", path).mode("append").saveAsTable(table)
    managed = str(server.directory / "spark-warehouse" / table)
    spark.range(1).write.parquet(managed)
    with fails("LOCATION_ALREADY_EXISTS"):
        spark.range(9).write.mode("overwrite").saveAsTable(table)
    assert ids(spark.read.parquet(path, managed)) == [0, 0]


def test_failed_overwrite_keeps_the_table(spark, table):
    spark.range(2).write.saveAsTable(table)
    with fails("boom"):
        failing(spark).write.mode("overwrite").saveAsTable(table)
    with fails("UNSUPPORTED_OVERWRITE.TABLE"):
        spark.table(table).write.mode("overwrite").saveAsTable(table)
    with fails("UNSUPPORTED_OVERWRITE.TABLE"):
        spark.table(table).write.insertInto(table, overwrite=True)
    spark.table(table).write.insertInto(table)
    assert ids(spark.table(table)) == [0, 0, 1, 1]


def test_a_temporary_view_does_not_hide_the_target(spark, table):
    spark.range(1).createTempView(table)
    for mode in ("overwrite", "append"):
        spark.table(table).write.mode(mode).saveAsTable(table)
    assert ids(spark.table("default." + table)) == [0, 0]


def test_hive_format(spark, server, table):
    for mode in ("error", "append"):
        numbers(spark, 1).write.format("hive").option("fieldDelim", "|").mode(mode).saveAsTable(table)
    assert rows(spark.table(table)) == [(0, 0), (0, 0)]
    assert [f.read_text() for f in (server.directory / "spark-warehouse" / table).glob("part-*")] == ["0|0\n"] * 2


def test_write_to(spark, table):
    df = numbers(spark, 4)
    with fails("TABLE_OR_VIEW_NOT_FOUND"):
        df.writeTo(table).append()
    with fails("UNSUPPORTED_PARTITION_TRANSFORM"):
        df.writeTo(table).partitionedBy(F.partitioning.days("id")).create()
    df.writeTo(table).using("json").partitionedBy("p", F.partitioning.bucket(2, "id")).tableProperty("k", "v").create()
    assert [(c.isPartition, c.isBucket) for c in spark.catalog.listColumns(table)] == [(False, True), (True, False)]
    assert spark.catalog.getTableProperties(table) == {"k": "v"}
    writer = df.writeTo(table)
    for write in (writer.append, writer.overwritePartitions, lambda: writer.overwrite(F.lit(True))):
        with fails("v1 table", AnalysisException):
            write()
    for write in (writer.replace, writer.createOrReplace):
        with fails("UNSUPPORTED_FEATURE.TABLE_OPERATION", AnalysisException):
            write()
    assert rows(spark.table(table)) == rows(df)


def test_overwrite_survives_a_kill(tmp_path):
    """Each version of the table has another format, schema and partitioning than the one before."""
    intent = tmp_path / "_catalog" / "intent"
    options = ["--master", "local[2]", "--conf", "spark.sql.catalogImplementation=hive"]
    options += ["--conf", f"spark.sql.warehouse.dir={tmp_path}"]
    rng = random.Random(1)

    def overwrite(spark, version):
        if version % 2:
            df = spark.range(100).select(F.col("id").alias("odd"), (F.col("id") % 20).alias("p"))
            df.write.format("json").partitionBy("p").mode("overwrite").saveAsTable("t")
        else:
            spark.range(100).toDF("even").write.mode("overwrite").saveAsTable("t")

    def keep_overwriting(spark, first):
        with contextlib.suppress(Exception):
            for version in range(first, sys.maxsize):
                overwrite(spark, version)

    for attempt in range(10):
        with connect_server(*options) as server:
            spark = SparkSession.builder.remote(server.url).create()
            spark.client.set_retry_policies([])
            if not attempt:
                overwrite(spark, 0)
            t = spark.table("t")
            assert t.columns in (["even"], ["odd", "p"])
            assert sorted(r[0] for r in t.collect()) == list(range(100))
            writer = threading.Thread(target=keep_overwriting, args=(spark, len(t.columns)))
            writer.start()
            deadline = time.monotonic() + WAIT_S
            while not intent.exists():
                assert writer.is_alive() and time.monotonic() < deadline
                time.sleep(0.0001)
            time.sleep(rng.random() ** 3 * 0.02)
            server.kill()
            writer.join()
            spark.client.close()


def test_on_a_cluster(tmp_path):
    cluster = Cluster(SPARKC, workers=2)
    try:
        with connect_server(
            "--master", cluster.url, "--executor-memory", "512m", env={"STATE_DIRECTORY": str(cluster.folder)}
        ) as server:
            spark = SparkSession.builder.remote(server.url).create()
            numbers(spark, 0, 100_000, 1, 4).write.partitionBy("p").json("relative")
            df = spark.read.json(["relative/p=0", "relative/p=1"])
            for _ in range(2):
                df.write.bucketBy(3, "id").sortBy("id").mode("overwrite").saveAsTable("t")
            df.write.insertInto("t")
            assert spark.table("t").agg(F.count("*"), F.sum("id")).first() == (200_000, 99_999 * 100_000)
            parsed = spark.read.json(spark.read.text("relative").select("value"))
            assert parsed.agg(F.max("id")).first() == (99_999,)
            spark.stop()
    finally:
        cluster.stop()


def test_filters_and_limits_choose_the_files_of_a_scan(spark, tmp_path):
    def splits(df):
        return int(df._explain_string().split("Splits: ")[1].split()[0])

    spark.range(0, 40, 1, 4).write.mode("overwrite").parquet(str(tmp_path))
    df = spark.read.parquet(str(tmp_path))
    assert [splits(q) for q in (df, df.filter("id BETWEEN 15 AND 25"), df.limit(10), df.limit(11))] == [4, 2, 1, 2]
    assert [row.id for row in df.offset(19).limit(2).collect()] == [19, 20]
    assert [row.id for row in df.filter("id % 10 = 0").limit(3).collect()] == [0, 10, 20]
    assert splits(spark.read.option("ignoreMissingFiles", True).parquet(str(tmp_path)).limit(1)) == 4


@pytest.mark.parametrize("ignores_corrupt", [False, True])
def test_a_file_that_changed_after_listing_is_not_skipped(spark, tmp_path, ignores_corrupt):
    for name in ("a.csv", "b.csv"):
        (tmp_path / name).write_text("1\n")
    df = spark.read.schema("x int").option("ignoreCorruptFiles", ignores_corrupt).csv(str(tmp_path))
    assert len(df.collect()) == 2
    (tmp_path / "b.csv").write_text("1\n2\n")
    with pytest.raises(PySparkException, match=r"FILE_CHANGED.*b\.csv"):
        df.collect()
