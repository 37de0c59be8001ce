"""Joins of two streams. Once the watermark has passed all rows, a join has returned what a batch join returns."""

import random

import pytest
from feed import Feed
from pyspark.errors import PySparkException
from pyspark.sql import functions as F

FLUSH = [("left", 10_000), ("right", 10_001)]
IN_RANGE = "rt between lt - interval 4 seconds and lt + interval 6 seconds"


@pytest.fixture
def feed(spark, tmp_path):
    return Feed(spark, tmp_path)


def sides(rows, delay="60 seconds"):
    """Even seconds are on the left."""
    left = rows.where("t % 2 = 0").selectExpr("k lk", "t l", "array(k, 'x') la", "ts lt").withWatermark("lt", delay)
    right = rows.where("t % 2 = 1").selectExpr("k rk", "t r", "ts rt").withWatermark("rt", delay)
    return left, right


def joined(rows, condition, how):
    left, right = sides(rows)
    result = left.join(right, F.expr(condition), how).drop("lt", "rt")
    return result if how in ("semi", "anti") else result.where("coalesce(l, r) < 9000")


def random_batches(seed):
    rng = random.Random(seed)
    keys = ["a", "b", "a key that is longer than the others", None]
    return [[(rng.choice(keys), rng.randrange(1 + 30 * i, 50 + 30 * i)) for _ in range(40)] for i in range(4)]


def at_once(feed, build):
    rows = feed.spark.read.schema("k string, t long").json(str(feed.source))
    return sorted(map(tuple, build(rows.withColumn("ts", F.timestamp_seconds("t"))).collect()), key=repr)


@pytest.mark.parametrize("how", ["inner", "left", "right", "full", "semi"])
@pytest.mark.parametrize(
    "condition",
    [
        f"lk = rk and {IN_RANGE}",
        f"lk <=> rk and {IN_RANGE} and l % 3 > 0 and r % 5 > 0 and (l + r) % 7 > 0",
        "lk = rk and cast(lt as long) <= cast(rt as long) + 3 and cast(rt as long) < cast(lt as long) + 9",
    ],
)
@pytest.mark.nightly(one_in=4)
def test_a_join_equals_the_batch_join_and_evicts_its_rows(feed, how, condition):
    def build(rows):
        return joined(rows, condition, how)

    got = feed.run(build(feed.rows), "append", *random_batches(len(condition)), FLUSH)[-1]
    assert got
    assert got == at_once(feed, build)
    assert feed.progress[-1]["stateOperators"][0]["numRowsTotal"] <= len(FLUSH)


@pytest.mark.parametrize("session", ["local", "remote"])
def test_a_join_resumes_from_its_checkpoint(request, tmp_path, session):
    def build(rows):
        return joined(rows, f"lk = rk and {IN_RANGE}", "full")

    feed = Feed(request.getfixturevalue(session), tmp_path)
    for rows in [*random_batches(1), FLUSH]:
        feed.resume(build(feed.rows), rows)
    assert sorted(map(tuple, feed.spark.read.parquet(str(tmp_path / "out")).collect()), key=repr) == at_once(
        feed, build
    )
    with pytest.raises(PySparkException, match="STATE_STORE_VALUE_SCHEMA_NOT_COMPATIBLE"):
        feed.resume(joined(feed.rows, f"lk = rk and {IN_RANGE}", "left"), [])


def test_an_outer_join_returns_a_row_when_no_match_can_come_and_drops_late_rows(feed):
    left, right = sides(feed.rows, "10 seconds")
    result = left.join(right, F.expr(f"lk = rk and {IN_RANGE}"), "left").select("l", "r")
    batches = [("a", 100), ("b", 101)], [("c", 116), ("d", 117)], [("c", 118), ("d", 119)], [("a", 103)]
    assert feed.run(result, "append", *batches) == [[], [], [(100, None)], [(100, None)]]
    assert feed.total("numRowsDroppedByWatermark") == 1


def test_one_key_with_more_pairs_than_a_batch_holds(feed):
    left, right = sides(feed.rows)
    result = left.join(right, left.lk == right.rk).select("l", "r")
    got = feed.run(result, "append", [("a", t) for t in range(1, 201)], [("a", t) for t in range(201, 301)])[-1]
    assert sorted(got) == [(left, right) for left in range(2, 301, 2) for right in range(1, 301, 2)]


def test_a_filter_above_an_inner_join_is_its_condition(feed):
    def build(rows):
        left, right = sides(rows)
        is_near = F.udf(lambda a, b: abs(a - b) < 4, "boolean")
        return left.crossJoin(right).where(f"lk = rk and {IN_RANGE}").where(is_near("l", "r")).select("l", "r")

    assert feed.run(build(feed.rows), "append", *random_batches(2), FLUSH)[-1] == at_once(feed, build)
    assert feed.progress[-1]["stateOperators"][0]["numRowsTotal"] == len(FLUSH)


def test_operators_after_a_join_wait_for_its_unmatched_rows(feed):
    def build(rows):
        left, right = sides(rows)
        result = left.join(right, F.expr("lk = rk and rt between lt and lt + interval 40 seconds"), "left")
        counts = result.groupBy(F.window("lt", "10 seconds")).agg(F.count("*"), F.count("r"))
        return counts.where("cast(window.start as long) < 9000")

    assert feed.run(build(feed.rows), "append", *random_batches(3), FLUSH)[-1] == at_once(feed, build)


@pytest.mark.parametrize(
    ("condition", "how", "mode", "message"),
    [
        ("lk = rk", "left", "append", "without a watermark in the join keys"),
        ("lk = rk and lt < rt", "semi", "append", "without a watermark in the join keys"),
        ("lk = rk and rt < lt + interval 1 month", "left", "append", "an appropriate range condition"),
        (IN_RANGE, "inner", "append", "without equality predicate"),
        ("lk = rk", "anti", "append", "LeftAnti"),
        ("lt = rt", "left", "update", "only in Append output mode"),
    ],
)
def test_refusals(feed, condition, how, mode, message):
    with pytest.raises(PySparkException, match=message):
        feed.start(joined(feed.rows, condition, how), mode)
