"""Stated partitions are kept, Python functions use the cores, and rows know their files."""

import os
import time

import pyarrow as pa
import pytest
from pyspark import TaskContext
from pyspark.errors import AnalysisException
from pyspark.sql import functions as F
from support.harness import WAIT_S

INPUTS = {
    "range": lambda spark: spark.range(8),
    "stated range": lambda spark: spark.range(0, 8, 1, 4),
    "cached range": lambda spark: spark.range(0, 8, 1, 4).cache(),
    "local": lambda spark: spark.createDataFrame([(i,) for i in range(8)], "id long"),
    "cached local": lambda spark: spark.createDataFrame([(i,) for i in range(8)], "id long").cache(),
    "sample of an aggregate": lambda spark: spark.range(8).distinct().sample(1.0),
}


@pytest.fixture(params=["local", "remote"])
def two_cores(request):
    return request.getfixturevalue(request.param)


@pytest.mark.parametrize("name", INPUTS)
@pytest.mark.nightly(one_in=4)
def test_two_calls_run_at_once_and_rows_keep_their_order(two_cores, tmp_path, name):
    def meet(value):
        (tmp_path / str(os.getpid())).touch()
        end = time.monotonic() + WAIT_S
        while len(list(tmp_path.iterdir())) < 2:
            assert time.monotonic() < end, "no other call has begun"
            time.sleep(0.01)
        return value

    assert [row[0] for row in INPUTS[name](two_cores).select(F.udf(meet, "long")("id")).collect()] == list(range(8))


@pytest.mark.parametrize("rows", [10, 3_000_001])
def test_a_range_has_its_stated_partitions(two_cores, tmp_path, rows):
    df = two_cores.range(0, rows, 1, 7)
    starts = [(rows * i // 7,) for i in range(7)]
    assert sorted(df.groupBy(F.spark_partition_id()).min("id").select("min(id)").collect()) == starts
    assert df.mapInArrow(lambda batches: iter([next(batches).slice(0, 1)]), "id long").collect() == starts
    df.write.parquet(str(tmp_path / "out"))
    assert len(list(tmp_path.glob("out/*.parquet"))) == 7


def no_rows(spark):
    return spark.range(0, 10, 1, 2).where("id * id = 2")


# With the rows that Spark has in each partition.
SPARSE = {
    "hash": (lambda spark: spark.range(3).repartition(12, "id"), [0, 1, 0, 0, 0, 1, 0, 0, 1, 0, 0, 0]),
    "range": (lambda spark: spark.range(0, 3, 1, 8), [0, 0, 1, 0, 0, 1, 0, 1]),
    "filter": (lambda spark: spark.range(0, 8, 1, 4).where("id < 2"), [2, 0, 0, 0]),
    "sorted": (lambda spark: spark.range(3).repartition(5, "id").sortWithinPartitions(F.rand(1)), [1, 0, 0, 1, 1]),
    "sorted range": (lambda spark: spark.range(0, 3, 1, 5).sortWithinPartitions(F.desc("id")), [0, 1, 0, 1, 1]),
    "cached": (lambda spark: spark.range(4).repartition(7, "id").cache(), [0, 0, 0, 0, 1, 3, 0]),
    "by range": (lambda spark: spark.range(3).repartitionByRange(6, "id"), [1, 1, 1]),
    "adaptive": (lambda spark: spark.range(3).repartition("id"), [3]),
    "no rows": (lambda spark: no_rows(spark).repartition(3), [0, 0, 0]),
    "no rows in one": (lambda spark: no_rows(spark).coalesce(1), [0]),
    "no rows, adaptive": (lambda spark: no_rows(spark).repartition("id"), [0]),
    "empty range": (lambda spark: spark.range(0, 0, 1, 3), []),
}


def rows_by_partition(df):
    def count(batches):
        yield pa.record_batch({"p": [TaskContext.get().partitionId()], "n": [sum(map(len, batches))]})

    return sorted(map(tuple, df.mapInArrow(count, "p long, n long").collect()))


@pytest.mark.parametrize("name", SPARSE)
@pytest.mark.nightly(one_in=4)
def test_a_function_is_called_once_for_an_empty_partition(two_cores, name):
    make, rows = SPARSE[name]
    assert rows_by_partition(make(two_cores)) == list(enumerate(rows))


@pytest.mark.parametrize("count", [2, 9, 12, 20, 37])
@pytest.mark.nightly(one_in=4)
def test_tasks_that_share_a_shuffle_have_each_partition_once(two_cores, count):
    for rows in (count // 2, 8 * count):
        found = rows_by_partition(two_cores.range(rows).repartition(count, "id"))
        assert [p for p, _ in found] == list(range(count)) and sum(n for _, n in found) == rows


def test_the_file_name_passes_unions_and_joins(two_cores, tmp_path):
    spark = two_cores
    (tmp_path / "jan.csv").write_text("1\n")
    (tmp_path / "feb.csv").write_text("2\n")
    jan, feb = (spark.read.csv(str(tmp_path / name), "id long") for name in ("jan.csv", "feb.csv"))
    name = F.substring_index(F.input_file_name(), "/", -1)

    def names(df):
        return dict(df.select("id", name).collect())

    both = jan.union(feb)
    assert names(both.unionByName(spark.range(1))) == {0: "", 1: "jan.csv", 2: "feb.csv"}
    assert names(both.join(spark.range(2), "id")) == names(spark.range(2).join(both, "id")) == {1: "jan.csv"}
    assert names(both.filter(name == "feb.csv")) == {2: "feb.csv"}
    assert dict(both.groupBy(name).count().collect()) == {"jan.csv": 1, "feb.csv": 1}
    text = "SELECT *, input_file_block_length() FROM (SELECT * FROM csv.`{0}/jan.csv` UNION ALL SELECT 'x')"
    assert dict(spark.sql(text.format(tmp_path)).collect()) == {"1": 2, "x": -1}
    with pytest.raises(AnalysisException, match="MULTI_SOURCES_UNSUPPORTED_FOR_EXPRESSION"):
        names(jan.join(feb, "id"))


def pages(df):
    return df.sparkSession.range(500).toDF("page")


BY_USER = {
    "dropDuplicates": lambda df: df.dropDuplicates(["user", "page"]),
    "two aggregates": lambda df: df.distinct().filter("page >= 0").groupBy("user").count(),
    "cache": lambda df: df.cache().distinct(),
    "window": lambda df: df.selectExpr("*", "rank() OVER (PARTITION BY user ORDER BY page) r").filter("r < 9"),
    "join": lambda df: df.join(F.broadcast(pages(df)), "page", "left"),
    "two joins": lambda df: pages(df).hint("broadcast").join(df, "page").join(pages(df), "page", "semi"),
    "product": lambda df: df.crossJoin(df.sparkSession.range(2)),
    "join and aggregate": lambda df: df.join(F.broadcast(pages(df)), "page").groupBy("user").count(),
}


def users_by_call(df):
    def users(batches):
        yield pa.record_batch({"users": [sorted({u for batch in batches for u in batch["user"].to_pylist()})]})

    return [row.users for row in df.mapInArrow(users, "users array<long>").collect()]


@pytest.mark.parametrize("name", BY_USER)
@pytest.mark.nightly(one_in=4)
def test_stated_partitions_survive(two_cores, tmp_path, name):
    visits = two_cores.range(0, 60000, 1, 4).selectExpr("id % 50 user", "id page").repartition(3, "user")
    df = BY_USER[name](visits)
    assert users_by_call(df) == users_by_call(visits)
    assert df.filter("spark_partition_id() != pmod(hash(user), 3)").isEmpty()
    df.write.parquet(str(tmp_path / "out"))
    assert len(list(tmp_path.glob("out/*.parquet"))) == 3


def test_one_partition_survives_a_join(two_cores, tmp_path):
    visits = two_cores.range(0, 600000, 1, 4).selectExpr("id % 500 page").coalesce(1)
    visits.join(pages(visits), "page").write.parquet(str(tmp_path / "out"))
    assert len(list(tmp_path.glob("out/*.parquet"))) == 1


@pytest.mark.nightly(one_in=2)
def test_sorts_keep_partitions_and_equal_keys(two_cores):
    visits = two_cores.range(0, 400000, 1, 4).selectExpr("id % 7 user", "id page")
    assert sum(users_by_call(visits.orderBy("user")), []) == list(range(7))
    ranges = users_by_call(visits.repartitionByRange(3, "user").orderBy("user", "page"))
    assert len(ranges) == 3 and sum(ranges, []) == list(range(7))
    assert users_by_call(visits.coalesce(1).distinct().orderBy("page")) == [list(range(7))]
    assert visits.orderBy(F.desc("user")).dropDuplicates(["user"]).take(3) == [(6, 6), (5, 5), (4, 4)]


@pytest.mark.nightly(one_in=2)
def test_partitions_of_a_union_are_numbered_in_turn(two_cores):
    number = F.udf(lambda _: TaskContext.get().partitionId(), "int")("id")
    a, b = two_cores.range(0, 2, 1, 2), two_cores.range(2, 5, 1, 3)
    for df in a.union(b).select("id", number), a.select("id", number).union(b.select("id", number)):
        assert sorted(df.collect()) == [(n, n) for n in range(5)]
