"""repartitionByRange, in local mode and on two workers."""

import itertools

import pytest
from engines import ROWS, counted, executors, kill, plan, runs
from pyspark.sql import Window
from pyspark.sql import functions as F


def partitions(df, column="id"):
    rows = df.select(F.spark_partition_id(), column).collect()
    return [sorted(value for p, value in rows if p == i) for i in range(max(p for p, _ in rows) + 1)]


def ranges(df, column):
    """The least value, greatest value and row count of each partition."""
    summary = df.groupBy(F.spark_partition_id().alias("p")).agg(F.min(column), F.max(column), F.count("*"))
    return [row[1:] for row in sorted(summary.collect())]


def assert_even_and_ascending(found, count):
    sizes = [size for _, _, size in found]
    assert len(found) == count and max(sizes) < 1.5 * min(sizes)
    assert all(before[1] < after[0] for before, after in itertools.pairwise(found))


@pytest.mark.parametrize(
    ("keys", "count", "expected"),
    [
        ([5, 3, 9, 1, 7, 0, 2, 8, 4, 6], 3, [[0, 1, 2, 3], [4, 5, 6], [7, 8, 9]]),
        ([2, 1], 5, [[1], [2]]),
        ([1, 1, 1, 1, 1, 1, 2, 3], 4, [[1] * 6, [2], [3]]),
        ([7, 7, 7], 2, [[7, 7, 7]]),
        ([4], 3, [[4]]),
    ],
)
def test_small_inputs_have_sparks_partitions(anywhere, keys, count, expected):
    df = anywhere.createDataFrame([(key,) for key in keys], "id INT")
    assert partitions(df.repartitionByRange(count, "id")) == expected


def test_empty_input(anywhere):
    assert anywhere.range(10).where("id < 0").repartitionByRange(3, "id").collect() == []


KEYS = [
    "id % 2 = 0",
    "tinyint(id % 100)",
    "element_at(array(double('NaN'), -0.0D, 0.0D, double('-inf'), id / 7), int(id % 5) + 1)",
    "float(id / 3)",
    "CAST(id / 8 AS DECIMAL(10, 3))",
    "CAST(id AS DECIMAL(10, 0)) * 100000000000000000000",
    "CAST(id AS DECIMAL(5, 0)) * CAST(id AS DECIMAL(20, 0))",
    "concat('a prefix that is longer than a word ', id % 500)",
    "if(id % 97 = 0, element_at(array('', 'http', 'http://', 'http;', 'é'), int(id % 5) + 1), 'http://' || id)",
    "concat(if(id % 2 = 0, 'k', 'K'), id % 51) COLLATE UTF8_LCASE",
    "array(concat(if(id % 2 = 0, 'k', 'K'), id % 51) COLLATE UTF8_LCASE)",
    "binary(string(id))",
    "date_add(DATE'2020-01-01', int(id))",
    "make_dt_interval(int(id))",
    "array(nullif(id % 4, 0), id % 50)",
    "named_struct('a', nullif(id % 3, 0), 'b', array(string(id % 70)))",
]
ORDERS = [F.asc, F.desc, F.asc_nulls_last, F.desc_nulls_first]


@pytest.mark.parametrize(("key", "order"), list(zip(KEYS, itertools.cycle(ORDERS))))
def test_partitions_follow_the_order_of_any_key(anywhere, key, order):
    df = anywhere.range(5000).selectExpr(f"if(id % 11 = 0, NULL, {key}) AS k", "id % 3 AS tie")
    for keys in ([order("k")], [F.desc("tie"), order("k")]):
        placed = df.repartitionByRange(6, *keys).withColumn("p", F.spark_partition_id())
        ranked = placed.select(F.dense_rank().over(Window.orderBy(*keys)), "p").collect()
        pairs = sorted(set(ranked))
        assert len(ranked) == 5000 and len(pairs) == pairs[-1][0]  # equal keys share a partition
        assert [p for _, p in pairs] == sorted(p for _, p in pairs) and pairs[-1][1] > 0


def test_constant_and_random_keys(anywhere):
    df = anywhere.range(5000)
    assert ranges(df.repartitionByRange(3, F.lit(None), F.lit(1)), "id") == [(0, 4999, 5000)]
    sizes = [size for _, _, size in ranges(df.repartitionByRange(3, F.rand()), "id")]
    assert sum(sizes) == 5000 and min(sizes) > 1000


def test_skewed_keys_are_spread_over_tasks(remote):
    df = remote.range(ROWS).select(F.pow(F.col("id") / ROWS, 20).alias("x")).repartitionByRange(8, "x")
    assert "rangepartitioning(8)" in plan(df) and "SinglePartition" not in plan(df)
    assert_even_and_ascending(ranges(df, "x"), 8)


def test_an_input_far_smaller_than_estimated_is_sampled_whole(anywhere):
    df = anywhere.range(ROWS).where("cast(id * id / 1000000 AS BIGINT) + id < 8")
    assert partitions(df.repartitionByRange(2, "id")) == [[0, 1, 2, 3], [4, 5, 6, 7]]


def test_keys_too_large_for_a_whole_sample(local):
    df = local.range(1500).selectExpr("id", "concat(1000 + id, repeat('x', 50000)) AS k")
    assert_even_and_ascending(ranges(df.repartitionByRange(4, "k"), "id"), 4)


def test_explain_takes_no_sample(local, tmp_path):
    df = counted(local, tmp_path / "log").repartitionByRange(2, "id")
    assert "range partition id(id)" in plan(df) and runs(tmp_path / "log") == 0


def test_ranges_within_other_plans(anywhere):
    halves = anywhere.range(8).repartitionByRange(2, F.desc("id"))
    again = halves.withColumn("p", F.spark_partition_id()).repartitionByRange(4, "p", "id")
    assert partitions(again) == [[4, 5], [6, 7], [0, 1], [2, 3]]
    assert anywhere.range(20).where(F.col("id").isin(halves)).count() == 8
    step = "SELECT /*+ REPARTITION_BY_RANGE(2, n) */ n + 1 AS n FROM r WHERE n < 4"
    assert anywhere.sql(f"WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL {step}) SELECT sum(n) FROM r").first()[0] == 10


@pytest.mark.nightly
def test_cached_ranges_survive_the_loss_of_an_executor(cluster, remote):
    df = remote.range(ROWS).cache().repartitionByRange(8, "id").cache()
    assert_even_and_ascending(ranges(df, "id"), 8)
    kill(executors(cluster, "worker-1"))
    found = ranges(df, "id")
    assert_even_and_ascending(found, 8)
    assert sum(size for _, _, size in found) == ROWS
