"""A read or write that would lose rows or values fails, and its harmless neighbours keep working."""

import os

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
import stores
from pyspark.errors import PySparkException
from pyspark.sql import functions as F


def fails(words, action, *arguments):
    with pytest.raises(PySparkException, match=words):
        action(*arguments)


def run(stream, directory, **options):
    writer = stream.trigger(availableNow=True).option("checkpointLocation", str(directory / "checkpoint"))
    writer.start(**options).awaitTermination()


def test_a_streams_output_with_a_missing_file_fails_only_the_queries_that_need_it(spark, tmp_path):
    spark.range(4).selectExpr("id", "id % 2 p").write.parquet(str(tmp_path / "in"))
    out = tmp_path / "out"
    source = spark.readStream.schema("id long, p long").parquet(str(tmp_path / "in"))
    run(source.writeStream.partitionBy("p"), tmp_path, path=str(out))
    fails("_spark_metadata", spark.sql("SELECT 5L id, 1L p").write.partitionBy("p").parquet, str(out), "append")
    for file in out.glob("p=1/*"):
        file.unlink()
    reader = spark.read.schema("id long, p long")
    fails("p=1", lambda: reader.parquet(str(out)).collect())
    fails("p=1", lambda: reader.parquet(str(out)).count())
    assert reader.parquet(str(out)).where("p = 0").count() == 2
    assert sorted(spark.read.parquet(str(out)).where("p = 0").collect()) == [(0, 0), (2, 0)]
    assert reader.option("ignoreMissingFiles", True).parquet(str(out)).count() == 2


def test_an_append_to_a_streams_output_fails_on_an_object_store(tmp_path):
    store = stores.s3(tmp_path)
    store.mock.objects["out/_spark_metadata/0"] = b"v1"
    create = "CREATE TABLE t (a INT) USING csv LOCATION '@/out'; INSERT INTO t VALUES (1)"
    store.refuses(create, "output of a streaming query")
    assert list(store.mock.objects) == ["out/_spark_metadata/0"]


@pytest.mark.parametrize("use_dictionary", [False, True])
def test_nanoseconds_are_read_only_if_none_is_lost(spark, tmp_path, use_dictionary):
    def read(*values):
        path = tmp_path / f"{values[-1]}.parquet"
        pq.write_table(
            pa.table({"t": pa.array(values, pa.timestamp("ns", "UTC"))}), path, use_dictionary=use_dictionary
        )
        return spark.read.parquet(str(path))

    assert read(-1000, 2000).select(F.unix_micros("t")).collect() == [(-1,), (2,)]
    for query in lambda df: df, lambda df: df.agg(F.max("t")), lambda df: df.where("t > timestamp_micros(1)"):
        fails("finer than microseconds", query(read(1000, 1001)).collect)
    assert spark.read.schema("t BIGINT").parquet(str(tmp_path / "1001.parquet")).collect() == [(1000,), (1001,)]


def test_xml_must_be_valid_in_its_encoding(spark, tmp_path):
    text = "<r>" + "<row><n>Zoë €€€€€€€</n></row>" * 300 + "</r>"
    (tmp_path / "good.xml").write_text(text)
    (tmp_path / "bad.xml").write_text(text, "windows-1252")
    spark.conf.set("spark.sql.files.maxPartitionBytes", 101)  # splits begin inside characters
    reader = spark.read.schema("n string").option("rowTag", "row")
    expected = [("Zoë €€€€€€€",)] * 300
    assert reader.xml(str(tmp_path / "good.xml")).collect() == expected
    fails("not valid UTF-8", lambda: reader.xml(str(tmp_path / "bad.xml")).collect())
    assert reader.option("encoding", "windows-1252").xml(str(tmp_path / "bad.xml")).collect() == expected


@pytest.mark.parametrize("vectors", ["false", "true"])
@pytest.mark.parametrize("place", ["local", "s3"])
def test_a_delta_table_is_read_as_parquet_only_until_rows_are_removed(tmp_path, place, vectors):
    store = stores.s3(tmp_path) if place == "s3" else stores.Store(tmp_path, None, str(tmp_path), {})
    create = f"""CREATE TABLE delta.`@/t` USING delta PARTITIONED BY (p) TBLPROPERTIES
        (delta.enableDeletionVectors = {vectors}) AS SELECT id, id % 2 p FROM range(0, 6, 1, 1)"""
    count = "SELECT count(*) FROM parquet.`@/t{}`".format
    assert store.sql(f"{create}; {count('')}; DELETE FROM delta.`@/t` WHERE id = 1; {count('/p=0')}")[::2] == ["6", "3"]
    for part in ["/p=1"] if vectors == "true" else ["", "/p=1", "/*"]:  # a file of vectors is no Parquet
        store.refuses(count(part), "as plain files", "p=1")


@pytest.mark.parametrize("mode", ["copy-on-write", "merge-on-read"])
@pytest.mark.parametrize(("place", "names"), [("local", "v{}"), ("local", "{:05}-a"), ("s3", "v{}")])
def test_an_iceberg_table_is_read_as_parquet_only_until_rows_are_removed(tmp_path, place, names, mode):
    store = stores.s3(tmp_path) if place == "s3" else stores.Store(tmp_path, None, str(tmp_path), {})
    create = f"""CREATE TABLE t USING iceberg PARTITIONED BY (p) LOCATION '@/t' TBLPROPERTIES
        (write.delete.mode = '{mode}') AS SELECT id, id % 2 p FROM range(0, 6, 1, 1)"""
    count = "SELECT count(*) FROM parquet.`@/t/data{}`".format
    assert store.sql(f"{create}; {count('')}; DELETE FROM t WHERE id = 1") == ["6"]
    for path in list(tmp_path.glob("t/metadata/v*.metadata.json")):  # as a catalog names them
        path.rename(path.with_name(names.format(int(path.name[1])) + ".metadata.json"))
    assert store.sql(count("/p=0")) == ["3"]
    for part in ["/p=1"] if mode == "merge-on-read" else ["", "/p=1", "/*"]:  # the delete file is in no partition
        store.refuses(count(part), "as plain files", 'format("iceberg")', "p=1")


def test_a_delta_table_is_checked_under_any_spelling_and_beside_other_paths(spark, tmp_path):
    table, other = str(tmp_path / "t"), str(tmp_path / "other")
    spark.range(2).write.save(table, "delta")
    spark.range(3).write.parquet(other)
    assert spark.read.parquet(table, other).count() == 5
    spark.range(1).write.save(table, "delta", "overwrite")
    for path in table, f"{table}/", f"file:{table}", f"file://{table}", f"{other}/../t", f"{table}/*.parquet":
        fails("as plain files", lambda path=path: spark.read.parquet(other, path).count())


@pytest.mark.parametrize(
    ("columns", "clause", "value", "is_kept"),
    [
        ("a STRING, b INT", "", "Doe, Ann", False),
        ("a STRING, b INT", "", "two\nlines", False),
        ("a STRING, b INT", r"ESCAPED BY '\\'", "Doe, Ann", True),
        ("a STRING, b INT", r"ESCAPED BY '\\'", "two\rlines", False),
        ("a STRING", "", "Doe, Ann", None),
    ],
)
def test_hive_text_refuses_a_value_that_would_end_its_field(spark, tmp_path, columns, clause, value, is_kept):
    spark.sql("DROP TABLE IF EXISTS texts")
    spark.sql(f"CREATE TABLE texts ({columns}) ROW FORMAT DELIMITED FIELDS TERMINATED BY ',' {clause}")
    insert = "INSERT INTO texts VALUES (?" + ", 1" * columns.count(",") + ")", [value]
    if is_kept is False:
        fails("column `a`", spark.sql, *insert)
    else:
        spark.sql(*insert)
    assert spark.table("texts").collect() == {False: [], True: [(value, 1)], None: [("Doe",)]}[is_kept]


FILTERS = {
    "two filters": lambda df, _: df.where("ts IS NOT NULL").where("CAST(n AS INT) > 0"),
    "a projection": lambda df, _: df.where("ts IS NOT NULL").selectExpr("ts", "int(n) m").where("1 / (m + 1) < 1"),
    "a UDF": lambda df, _: df.withColumn("ok", F.udf(lambda n: n != "0", "boolean")("n")).where("ok"),
    "a join": lambda df, other: df.join(other, F.length("n") == other.id).where("CAST(n AS INT) > 0"),
}


@pytest.mark.parametrize("name", FILTERS)
def test_a_rejected_row_does_not_move_the_watermark(spark, tmp_path, name):
    (tmp_path / "in").mkdir()
    texts = ["2024-01-01 10:00:00,1\n2099-01-01 00:00:00,0\n", *(f"2024-01-01 10:{m}:00,1\n" for m in (15, 30))]
    for i, text in enumerate(texts):
        (tmp_path / f"in/{i}.csv").write_text(text)
        os.utime(tmp_path / f"in/{i}.csv", (1e9 + i, 1e9 + i))
    events = spark.readStream.schema("ts timestamp, n string").option("maxFilesPerTrigger", 1).csv(str(tmp_path / "in"))
    valid = FILTERS[name](events.withWatermark("ts", "1 hour"), spark.range(3))
    run(valid.dropDuplicates(["ts"]).writeStream, tmp_path, format="memory", queryName="kept")
    assert spark.table("kept").count() == 3


def test_the_strict_policy_does_not_round_decimals(spark):
    spark.conf.set("spark.sql.storeAssignmentPolicy", "STRICT")
    spark.sql("CREATE TABLE amounts (a DECIMAL(5, 1)) USING parquet")
    fails("CANNOT_SAFELY_CAST", spark.sql, "INSERT INTO amounts SELECT CAST(id + 1.25 AS DECIMAL(3, 2)) FROM range(1)")
    spark.sql("INSERT INTO amounts SELECT CAST(id + 1.5 AS DECIMAL(3, 1)) FROM range(1)")
