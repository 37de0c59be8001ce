"""Watermarks, and the streaming operators that keep state."""

import random
from datetime import UTC, datetime

import pytest
from feed import Feed
from pyspark.errors import PySparkException
from pyspark.sql import Window
from pyspark.sql import functions as F


@pytest.fixture
def feed(spark, tmp_path):
    return Feed(spark, tmp_path)


@pytest.fixture(params=["local", "remote"])
def any_feed(request, tmp_path):
    return Feed(request.getfixturevalue(request.param), tmp_path)


def windowed(df, *window):
    counts = df.groupBy(F.window("ts", *window), "k").count()
    return counts.select(F.col("window.start").cast("long").alias("start"), "k", "count")


def test_complete_mode_returns_all_groups_and_may_sort_and_limit_them(feed):
    top = feed.rows.groupBy("k").count().orderBy(F.desc("count"), "k").limit(2)
    outputs = feed.run(top, "complete", [("a", 1), ("b", 1), ("c", 1)], [("c", 1), (None, 1), (None, 1), (None, 1)])
    assert outputs == [[("a", 1), ("b", 1)], [("c", 2), (None, 3)]]


def test_update_mode_returns_the_groups_that_have_changed(feed):
    outputs = feed.run(feed.rows.groupBy("k").agg(F.sum("t")), "update", [("a", 1), ("b", 2)], [("a", 3), ("a", 4)])
    assert outputs == [[("a", 1), ("b", 2)], [("a", 1), ("a", 8), ("b", 2)]]
    assert [p["stateOperators"][0]["numRowsTotal"] for p in feed.progress][:2] == [2, 2]


def test_aggregates_over_batches_equal_those_over_all_rows(feed, spark):
    calls = """count(*); count(t); sum(t); avg(t); min(k); max(concat(k, repeat('x', 20), t)); round(stddev(t), 6);
        sum(cast(t AS decimal(20, 2))); avg(cast(t AS decimal(6, 1))); sort_array(collect_list(t));
        sort_array(collect_set(k)); approx_count_distinct(t); percentile_approx(t, 0.5); median(t); max_by(k, t);
        max(struct(t, k)); first(length(k)); bool_or(t > 7); bit_xor(t); count_if(t > 3); min(ts);
        sum(100 div t) FILTER (WHERE t <> 0); max(array(t, 1)); count(NULL); max(NULL); round(corr(t, t * t), 6)"""
    keys = [F.struct(F.col("t") % 2).alias("s"), F.expr("IF(t % 3 = 0, -0.0D, 0.0D)").alias("zero")]

    def aggregate(df):
        return df.groupBy(*keys).agg(*[F.expr(call) for call in calls.split(";")])

    batches = [[("a", t) for t in range(5)], [("b", t) for t in range(5, 12)] + [("c", None)], [("d", 20)]]
    streamed = feed.run(aggregate(feed.rows), "complete", *batches)[-1]
    whole = spark.read.schema("k string, t long").json(str(feed.source)).withColumn("ts", F.timestamp_seconds("t"))
    assert streamed == sorted((tuple(row) for row in aggregate(whole).collect()), key=repr)


def test_many_groups_and_a_global_aggregate(feed):
    many = feed.rows.select(F.explode(F.sequence(F.lit(1), "t")).alias("i")).groupBy("i").count()
    rows = feed.run(many, "update", [("a", 9000)], [("a", 5000), ("b", 5000)])[-1]
    assert sorted(rows) == sorted([(i, 1) for i in range(1, 9001)] + [(i, 3) for i in range(1, 5001)])
    assert feed.run(feed.rows.where("k = 'b'").agg(F.sum("t")), "complete", [("b", 1)]) == [[(5001,)]]


def test_append_mode_returns_windows_once_and_drops_late_rows(any_feed):
    feed = any_feed
    batches = [("a", 11), ("a", 12), ("b", 21)], [("a", 13), ("b", 35)], [("a", 14), ("b", 29), ("c", 60)]
    outputs = feed.run(windowed(feed.timed, "10 seconds"), "append", *batches)
    assert outputs == [[], [(10, "a", 3)], [(10, "a", 3), (20, "b", 2), (30, "b", 1)]]
    assert feed.total("numRowsDroppedByWatermark") == 1
    assert feed.total("numRowsRemoved") == 3
    assert feed.progress[0]["eventTime"] == {
        "avg": "1970-01-01T00:00:14.666Z",
        "max": "1970-01-01T00:00:21.000Z",
        "min": "1970-01-01T00:00:11.000Z",
        "watermark": "1970-01-01T00:00:00.000Z",
    }
    assert feed.progress[-1]["eventTime"] == {"watermark": "1970-01-01T00:00:50.000Z"}


def test_update_mode_evicts_sliding_windows(feed):
    outputs = feed.run(windowed(feed.timed, "10 seconds", "5 seconds"), "update", [("a", 12)], [("a", 40)], [("a", 13)])
    assert outputs[1] == outputs[2] == [(10, "a", 1), (35, "a", 1), (40, "a", 1), (5, "a", 1)]
    assert feed.progress[-1]["stateOperators"][0]["numRowsTotal"] == 2


def sessions(df, gap):
    groups = df.groupBy(F.session_window("ts", gap).alias("s"), "k").agg(F.sort_array(F.collect_list("t")).alias("all"))
    return groups.select("k", F.col("s.start").cast("long"), F.col("s.end").cast("long"), "all")


def test_sessions_merge_until_the_watermark_passes_them(feed):
    batches = [("a", 10), ("a", 19), ("b", 12)], [("a", 15)], [("b", 30)], [("b", 11), ("a", 24), ("c", 50)]
    outputs = feed.run(sessions(feed.timed, "5 seconds"), "append", *batches)
    assert outputs[:3] == [[], [], [("b", 12, 17, [12])]]
    assert outputs[3] == [("a", 10, 29, [10, 15, 19, 24]), ("b", 12, 17, [12]), ("b", 30, 35, [30])]
    assert feed.progress[-1]["stateOperators"][0]["numRowsTotal"] == 2  # the session of c, and its index


def test_sessions_over_batches_equal_those_over_all_rows(any_feed):
    feed, draw = any_feed, random.Random(1)
    gap = F.expr("IF(t % 50 = 0, '40 seconds', IF(t % 7 = 0, '0 seconds', '4 seconds'))")
    batches = [[(draw.choice(["a", "b", None]), draw.randrange(1500)) for _ in range(200)] for _ in range(3)]
    streamed = feed.run(sessions(feed.rows, gap), "complete", *batches)[-1]
    whole = feed.spark.read.schema("k string, t long").json(str(feed.source)).withColumn("ts", F.timestamp_seconds("t"))
    assert streamed == sorted(map(tuple, sessions(whole, gap).collect()), key=repr)


def test_only_filters_on_other_columns_hide_rows_from_the_watermark(feed):
    cutoff = datetime.fromtimestamp(50, UTC)
    feed.run(feed.timed.where(F.col("k") == "a").where(F.col("ts") < cutoff), "append", [("a", 70), ("b", 90)])
    assert feed.progress[0]["eventTime"]["max"] == "1970-01-01T00:01:10.000Z"


@pytest.mark.parametrize(("policy", "expected"), [("min", []), ("max", [(10, "a", 2)])])
def test_several_watermarks(feed, spark, policy, expected):
    spark.conf.set("spark.sql.streaming.multipleWatermarkPolicy", policy)
    both = feed.timed.union(feed.rows.withWatermark("ts", "25 seconds"))
    assert feed.run(windowed(both, "10 seconds"), "append", [("a", 11), ("a", 40)]) == [expected]


def test_drop_duplicates(feed):
    outputs = feed.run(
        feed.rows.dropDuplicates(["k"]).drop("ts"), "append", [("a", 1), ("a", 2)], [("a", 3), (None, 4)]
    )
    assert outputs == [[("a", 1)], [("a", 1), (None, 4)]]


def test_drop_duplicates_forgets_keys_behind_the_watermark(feed):
    batches = [("a", 11), ("a", 11), ("a", 12)], [("a", 12), ("b", 40)], [("a", 11), ("b", 40)]
    assert feed.run(feed.timed.distinct().drop("ts"), "append", *batches)[-1] == [("a", 11), ("a", 12), ("b", 40)]
    assert feed.progress[-1]["stateOperators"][0]["numRowsTotal"] == 1


def test_drop_duplicates_within_watermark(feed):
    batches = [("a", 20)], [("a", 25), ("b", 39)], [("a", 36), ("b", 41)], [("a", 42), ("b", 43)]
    outputs = feed.run(feed.timed.dropDuplicatesWithinWatermark(["k"]).drop("ts"), "append", *batches)
    assert outputs[2:] == [[("a", 20), ("b", 39)], [("a", 20), ("a", 42), ("b", 39)]]


def test_chained_operators(feed):
    small = feed.timed.dropDuplicates(["k", "ts"]).groupBy(F.window("ts", "5 seconds"), "k").count()
    large = small.groupBy(F.window("window", "20 seconds")).agg(F.sum("count"), F.count("*"))
    batches = [("a", 21), ("a", 21), ("a", 22), ("b", 22)], [("a", 22), ("a", 33)], [("z", 60)]
    assert feed.run(large.drop("window"), "append", *batches) == [[], [], [(4, 3)]]
    assert [op["operatorName"] for op in feed.progress[0]["stateOperators"]] == ["stateStoreSave"] * 2 + ["dedupe"]


def test_a_limit_counts_over_batches(feed):
    outputs = feed.run(feed.rows.select("k").limit(3), "append", [("a", 1)] * 2, [("b", 1)] * 2, [("c", 1)])
    assert outputs[1] == outputs[2] == [("a",), ("a",), ("b",)]


def test_state_advances_when_its_rows_are_not_read(feed):
    assert feed.run(feed.rows.groupBy("k").count().where("false"), "update", [("a", 1)], [("b", 1)]) == [[], []]
    assert feed.progress[1]["stateOperators"][0]["numRowsTotal"] == 2


@pytest.mark.nightly
def test_functions_of_groups_keep_no_state(feed):
    sizes = (
        feed.rows.select("k")
        .groupBy("k")
        .applyInArrow(lambda g: g.group_by("k").aggregate([("k", "count")]), "k string, k_count long")
    )
    assert feed.run(sizes, "append", [("a", 1), ("a", 1)], [("a", 1)])[-1] == [("a", 1), ("a", 2)]


def test_a_restart_keeps_state_watermark_and_partitions(any_feed):
    feed = any_feed
    counts = windowed(feed.timed, "10 seconds")
    feed.spark.conf.set("spark.sql.shuffle.partitions", 3)
    assert feed.resume(counts, [("z", 1)] + [(k, 21) for k in "abcdef"]) == [(0, "z", 1)]
    feed.spark.conf.set("spark.sql.shuffle.partitions", 2)
    (feed.checkpoint / "commits/1").unlink()  # as after a crash: the batch runs again, from the same state
    rows = feed.resume(counts, [(k, 22) for k in "abcdef"] + [("late", 2), ("z", 45)])
    assert rows == [(0, "z", 1)] + [(20, k, 2) for k in "abcdef"]


def test_a_checkpoint_refuses_another_query(feed):
    feed.resume(feed.rows.groupBy("k").count(), [("a", 1)], "update")
    for changed, condition in [
        (feed.rows.groupBy("t").count(), "STATE_STORE_KEY_SCHEMA_NOT_COMPATIBLE"),
        (feed.rows.groupBy("k").sum("t"), "STATE_STORE_VALUE_SCHEMA_NOT_COMPATIBLE"),
        (feed.rows.dropDuplicates(["k"]), "state of stateStoreSave where the query has dedupe"),
        (feed.rows, "state of 1 stateful operators, but the query has 0"),
    ]:
        with pytest.raises(PySparkException, match=condition):
            feed.resume(changed, [], "update")
    (feed.checkpoint / "state/_sparkc_metadata").unlink()
    with pytest.raises(PySparkException, match="it has no state, but the query has stateful operators"):
        feed.resume(feed.rows.groupBy("k").count(), [], "update")


def test_a_sum_continues_after_its_input_is_widened(feed):
    def totals(value):
        return feed.timed.groupBy(F.window("ts", "10 seconds")).agg(F.sum(value), F.avg(value)).drop("window")

    feed.resume(totals(F.col("t").cast("int")), [("a", 1)])
    assert feed.resume(totals(F.col("t") * 2**32 + 1), [("a", 2), ("a", 30)]) == [(2**33 + 2, 2**32 + 1)]


def test_regr_avgx_of_decimals_is_a_decimal(feed):
    means = feed.rows.groupBy("k").agg(F.regr_avgx("t", F.col("t").cast("decimal(9,2)")).alias("mean")).select("mean")
    assert means.dtypes == [("mean", "decimal(13,6)")]
    assert feed.run(means, "complete", [("a", 1)], [("a", 2)])[-1] == [(1.5,)]


def test_a_null_key_of_a_static_join_does_not_advance_the_watermark(feed, spark):
    known = feed.timed.join(spark.sql("VALUES ('a'), ('b') t(k)"), "k")
    counts = known.groupBy(F.window("ts", "10 seconds")).count().select("count")
    assert feed.run(counts, "update", [("a", 1), (None, 9000)], [("a", 2)], [("a", 3)])[-1] == [(1,), (2,), (3,)]


def test_plans_that_a_stream_cannot_run(feed, spark):
    rows, counts = feed.rows, feed.rows.groupBy("k").count()
    static = spark.createDataFrame([("a", 1, None)], "k string, t long, ts timestamp")
    rows.createOrReplaceTempView("stream")
    for df, mode, phrase in [
        (rows.orderBy("k"), "append", "Sorting is not supported"),
        (counts.orderBy("k"), "update", "Sorting is not supported"),
        (rows.limit(1), "update", "Limits are not supported"),
        (rows.offset(1), "append", "Offset is not supported"),
        (rows.select(F.rank().over(Window.orderBy("t"))), "append", "Non-time-based windows"),
        (static.join(rows, "k", "left"), "append", "LeftOuter join with a streaming"),
        (rows.join(static, "k", "right"), "append", "RightOuter join with a streaming"),
        (rows.join(static, "k", "full"), "append", "FullOuter joins"),
        (static.join(rows, "k", "semi"), "append", "LeftSemi join"),
        (rows.crossJoin(rows), "append", "without equality predicate"),
        (rows.union(static), "append", "Union between streaming and batch"),
        (spark.sql("SELECT * FROM stream WHERE t IN (SELECT t FROM stream)"), "append", "in subqueries"),
        (spark.sql("WITH w AS (SELECT rand() r FROM stream ORDER BY t) FROM w UNION ALL FROM w"), "append", "Sorting"),
        (rows, "complete", "no streaming aggregations"),
        (counts, "append", "streaming aggregations without watermark"),
        (feed.timed.groupBy("k").count(), "append", "streaming aggregations without watermark"),
        (rows.agg(F.count_distinct("k")), "complete", "approx_count_distinct"),
        (counts.groupBy("count").count(), "complete", "Multiple streaming aggregations"),
        (rows.dropDuplicatesWithinWatermark(), "append", "without watermark"),
        (feed.timed.withWatermark("ts", "1 second"), "append", "Redefining watermark"),
        (feed.timed.groupBy(F.session_window("ts", "5 seconds")).count(), "update", "session window"),
    ]:
        with pytest.raises(PySparkException, match=phrase):
            feed.start(df, mode, availableNow=True)


@pytest.mark.parametrize(
    "source",
    [
        "STREAM events WATERMARK ts DELAY OF INTERVAL 10 SECONDS",
        "STREAM(events) WATERMARK events.ts DELAY OF INTERVAL '10' SECOND AS e",
        "(SELECT k, struct(ts) s FROM events) WATERMARK s.ts DELAY OF INTERVAL 10 SECONDS e",
        "(SELECT k, t FROM events) WATERMARK timestamp_seconds(t) AS ts DELAY OF INTERVAL '10 seconds'",
        None,
    ],
)
def test_a_watermark_in_sql_or_on_a_field(feed, spark, source):
    feed.rows.createOrReplaceTempView("events")
    nested = feed.rows.select("k", F.struct("ts").alias("s")).withWatermark("s.ts", "10 seconds")
    timed = spark.sql(f"SELECT * FROM {source}") if source else nested
    assert nested.columns == ["ts", "k", "s"]
    batches = [("a", 11), ("b", 21)], [("a", 13), ("b", 35)]
    assert feed.run(windowed(timed, "10 seconds"), "append", *batches) == [[], [(10, "a", 2)]]


def test_mistakes_in_a_watermark_clause(feed, spark):
    feed.rows.createOrReplaceTempView("events")
    spark.range(1).createOrReplaceTempView("stream")
    assert spark.sql("SELECT watermark.id FROM stream AS s JOIN `stream` watermark").count() == 1
    for source, phrase in [
        ("events WATERMARK timestamp_seconds(t) DELAY OF INTERVAL 1 DAY", "give it a name with AS"),
        ("events WATERMARK t DELAY OF INTERVAL 1 DAY", "EVENT_TIME_IS_NOT_ON_TIMESTAMP_TYPE"),
        ("events WATERMARK ts DELAY OF INTERVAL -1 MONTH", "should not be negative"),
        ("events WATERMARK ts DELAY OF 5", "PARSE_SYNTAX_ERROR"),
        ("STREAM stream", "that does not read a stream"),
    ]:
        with pytest.raises(PySparkException, match=phrase):
            spark.sql(f"SELECT * FROM {source}").collect()


@pytest.mark.parametrize("trigger", ["continuous", "realTime"])
def test_continuous_triggers_do_not_wait_for_their_interval(feed, trigger):
    query = feed.start(feed.rows.select("k"), "update", **{trigger: "1 day"})
    for key in "ab":
        feed.add([(key, 1)])
        query.processAllAvailable()
    query.stop()
    assert feed.output() == [("a",), ("b",)]


def test_arguments_of_watermarks(feed, spark):
    static = spark.range(2).select(F.timestamp_seconds("id").alias("ts"))
    assert static.withWatermark("ts", "1 month").count() == 2
    for df, phrase in [
        (feed.rows.withWatermark("t", "1 second"), "EVENT_TIME_IS_NOT_ON_TIMESTAMP_TYPE"),
        (feed.rows.withWatermark("missing", "1 second"), "UNRESOLVED_COLUMN"),
        (feed.rows.withWatermark("ts", "soon"), "not a valid interval"),
        (feed.rows.withWatermark("ts", "-1 second"), "should not be negative"),
        (static.dropDuplicatesWithinWatermark(), "not supported with batch"),
    ]:
        with pytest.raises(PySparkException, match=phrase):
            _ = df.schema
