"""Which rows a stream's watermark sees and drops, and which changes of a query its checkpoint allows.

The expected rows are Spark's; `make interop ONLY=streaming_semantics` compares many more such plans with it.
"""

import pytest
from feed import Feed
from pyspark.errors import PySparkException
from pyspark.sql import functions as F


@pytest.fixture
def feed(spark, tmp_path):
    return Feed(spark, tmp_path)


def seconds(column):
    return F.col(column).cast("long")


LATE = [("a", 500)], [("b", 501)], [("c", 100)]


@pytest.mark.parametrize(("kept", "expected"), [([], "abc"), (["ts"], "ab")])
def test_duplicates_are_late_only_by_a_time_that_is_used(feed, kept, expected):
    rows = feed.run(feed.timed.dropDuplicates(["k"]).select("k", *kept), "append", *LATE)[-1]
    assert "".join(row[0] for row in rows) == expected


@pytest.mark.parametrize(("kept", "expected"), [([], "abc"), (["ts"], "ab")])
def test_so_are_the_rows_of_a_join(feed, kept, expected):
    joined = feed.timed.join(feed.rows.select("k"), "k")
    assert "".join(row[0] for row in feed.run(joined.select("k", *kept), "append", *LATE)[-1]) == expected


def test_functions_are_not_called_on_columns_that_a_join_has_left_out(feed):
    pairs = feed.rows.join(feed.rows.selectExpr("k", "t AS other"), "k")
    checked = pairs.withColumn("unused", F.udf(lambda t: t + 1)("other")).dropDuplicates(["k"]).select("k")
    assert feed.run(checked, "append", [("a", 1), ("a", 2)]) == [[("a",)]]
    observed = pairs.observe("seen", F.sum("other").alias("total")).select("k")
    feed.run(observed, "append", [("b", 4)])
    assert sum(p["observedMetrics"]["seen"]["total"] for p in feed.progress) == 10


def test_distinct_keys_of_a_window_are_counted(feed):
    once = feed.timed.withColumn("slot", F.window("ts", "10 seconds")).dropDuplicates(["k", "slot"])
    counts = once.groupBy("slot").count().select(seconds("slot.start"), "count")
    assert feed.run(counts, "append", [("a", 1), ("a", 2), ("b", 3), ("a", 99)])[-1] == [(0, 2)]
    with pytest.raises(PySparkException, match="More than one event time"):
        feed.start(once, "append")


def test_a_filter_on_a_group_hides_its_rows_from_the_watermark(feed):
    counts = feed.timed.groupBy(F.window("ts", "10 seconds"), F.upper("k").alias("site")).count()
    wanted = counts.selectExpr("site AS name", "count").where("name = 'SHOP' AND count > 1")
    batches = [("shop", 101), ("lab", 9000)], [("shop", 102)], [("shop", 103)]
    assert feed.run(wanted, "update", *batches)[-1] == [("SHOP", 2), ("SHOP", 3)]


@pytest.mark.parametrize("how", ["function before", "function after", "join after"])
def test_so_do_python_functions_and_the_null_keys_of_a_join(feed, spark, how):
    is_shop = F.udf(lambda k: k == "shop", "boolean")("k")
    rows = feed.timed.where(is_shop) if how == "function before" else feed.timed
    counts = rows.groupBy(F.window("ts", "10 seconds"), "k").count().select("k", "count")
    if how == "function after":
        counts = counts.where(is_shop)
    if how == "join after":
        counts = counts.join(spark.createDataFrame([("shop",)], "k string"), "k")
    batches = [("shop", 101), (None, 9000)], [("shop", 102)], [("shop", 103)]
    assert feed.run(counts, "update", *batches)[-1] == [("shop", 1), ("shop", 2), ("shop", 3)]


def test_unused_aggregates_are_not_in_the_state(feed):
    def counts(*others):
        grouped = feed.timed.groupBy("k", F.window("ts", "10 seconds"))
        return grouped.agg(*others, F.count("*").alias("n")).select("k", "n")

    assert feed.resume(counts(F.max("t")), [("a", 1)]) == []
    assert feed.resume(counts(), [("a", 2), ("b", 99)]) == [("a", 2)]
    assert feed.run(feed.rows.groupBy().count().select(F.lit(7)), "complete", []) == [[(7,)]]


def test_a_filter_that_can_fail_stays_behind_the_one_that_guards_it(feed):
    counts = feed.rows.groupBy("k").count().where("count > 1").where("int(k) > 0")
    assert feed.run(counts, "update", [("text", 1), ("7", 1), ("7", 2)]) == [[("7", 2)]]


def test_a_filter_on_the_key_of_a_join_reaches_both_watermarks(feed):
    other = feed.rows.selectExpr("k", "ts AS at").withWatermark("at", "10 seconds")
    joined = feed.timed.where("k = 'shop'").join(other, "k", "inner")
    feed.run(joined, "append", [("shop", 100), ("lab", 9000)])
    assert feed.progress[0]["eventTime"]["max"] == "1970-01-01T00:01:40.000Z"


@pytest.mark.parametrize("where", ["local", "remote"])
def test_the_rows_of_a_session_come_in_the_order_of_their_times(request, tmp_path, where):
    feed = Feed(request.getfixturevalue(where), tmp_path)
    visits = feed.rows.groupBy("k", F.session_window("ts", "10 seconds"))
    visits = visits.agg(F.first("t"), F.last("t"), F.collect_list("t")).drop("session_window")
    first = [(k, t) for t in (104, 120, 100, 300) for k in "ab"]
    second = [("a", 97), ("a", 112), ("a", 95), ("a", 102), ("b", 295)]
    assert feed.run(visits, "complete", first, second)[-1] == [
        ("a", 300, 300, [300]),
        ("a", 95, 120, [95, 97, 100, 104, 102, 112, 120]),  # a stored session is placed as a whole, by its start
        ("b", 100, 104, [100, 104]),
        ("b", 120, 120, [120]),
        ("b", 295, 300, [295, 300]),
    ]


def test_sessions_drop_late_rows_in_complete_mode(feed):
    visits = feed.timed.groupBy("k", F.session_window("ts", "10 seconds")).count().select("k")
    assert feed.run(visits, "complete", *LATE)[-1] == [("a",), ("b",)]


def test_the_schema_of_a_python_function_passes_the_watermark_on(feed):
    assert feed.timed.schema["ts"].metadata == {"spark.watermarkDelayMs": 10000}

    def counts(schema):
        passed = feed.timed.mapInPandas(lambda frames: frames, schema)
        return passed.groupBy(F.window("ts", "10 seconds")).count().select("count")

    assert feed.run(counts(feed.timed.schema), "append", [("a", 101), ("a", 200)])[-1] == [(1,)]
    with pytest.raises(PySparkException, match="without watermark"):
        feed.start(counts(feed.rows.schema), "append")


def test_a_setting_allows_a_second_aggregation(feed, spark):
    most = feed.rows.groupBy("k").count().agg(F.max("count"))
    with pytest.raises(PySparkException, match=r"checkCorrectness\.enabled"):
        feed.start(most, "complete")
    spark.conf.set("spark.sql.streaming.statefulOperator.checkCorrectness.enabled", False)
    assert feed.run(most, "complete", [("a", 1), ("a", 2), ("b", 3)]) == [[(2,)]]


def test_a_watermark_that_is_added_later_applies_to_the_stored_groups(feed):
    def counts(df):
        return df.groupBy("k", F.window("ts", "10 seconds")).count().select("k", seconds("window.start"), "count")

    feed.resume(counts(feed.rows), [("a", 101), ("a", 102), ("a", 500)], "update")
    assert feed.resume(counts(feed.timed), [("a", 103), ("b", 200)]) == [("a", 100, 3)]
    feed.resume(counts(feed.rows), [("a", 501)], "update")
    assert feed.resume(counts(feed.timed), [("c", 900)]) == [("a", 100, 3), ("a", 500, 2), ("b", 200, 1)]


def test_a_join_resumes_after_its_source_has_gained_a_column(feed, spark):
    def pairs(schema):
        rows = spark.readStream.schema(schema).json(str(feed.source))
        return rows.where("t < 0").alias("order").join(rows.where("t > 0").alias("paid"), "k").select("k", "order.t")

    assert feed.resume(pairs("k string, t long"), [("a", -1), ("b", -2), ("a", 1)]) == [("a", -1)]
    assert feed.resume(pairs("how string, k string, t long"), [("b", 1)]) == [("a", -1), ("b", -2)]


@pytest.mark.nightly
def test_update_mode_returns_more_changed_groups_than_it_can_list(spark, tmp_path):
    numbers = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 30000).load()
    spark.conf.set("spark.sql.shuffle.partitions", 1)
    counts = numbers.groupBy(F.expr("lpad(string(value % 45000), 400, '0')")).count()
    for expected in [(1, 30000)], [(1, 15000), (2, 15000)]:
        writer = counts.select("count").writeStream.outputMode("update").trigger(once=True)
        writer.foreachBatch(lambda batch, _: batch.write.parquet(str(tmp_path / "out"), "overwrite"))
        writer.start(checkpointLocation=str(tmp_path / "checkpoint")).awaitTermination()
        assert (
            sorted(spark.read.parquet(str(tmp_path / "out")).groupBy(F.col("count") + 0).count().collect()) == expected
        )
