"""A row has one random value and one ID: in every action, under every consumer, and on any executors."""

import uuid

import pyarrow as pa
import pytest
from engines import executors, kill, plan
from pyspark.errors import AnalysisException
from pyspark.sql import Window
from pyspark.sql import functions as F

ROWS = 200_000  # several morsels of a sort, and several pieces of a cached partition
PARTITION = 1 << 33

SHAPES = {
    "files": lambda df: df,
    "range": lambda df: df.sparkSession.range(ROWS * 7).filter("id % 7 = 0"),
    "local": lambda df: df.sparkSession.createDataFrame(df.toArrow()),
    "distinct": lambda df: df.distinct(),
    "sum of doubles": lambda df: df.groupBy((F.col("id") % 999).alias("id")).agg(F.sum(F.sqrt("id"))),
    "join": lambda df: df.withColumn("now", F.now()).join(df.selectExpr("id", "map(k, id) AS m"), "id"),
    "sort": lambda df: df.orderBy("k"),
    "sort by a dropped column": lambda df: df.distinct().orderBy("k").drop("k"),
    "round robin": lambda df: df.distinct().repartition(5),
    "union": lambda df: df.union(df.selectExpr("-id - 1", "k")),
    "window": lambda df: df.withColumn("n", F.row_number().over(Window.partitionBy("k").orderBy(F.col("id") % 3))),
}


@pytest.fixture
def table(local, tmp_path):
    local.range(0, ROWS, 1, 2).selectExpr("id", "hash(id) % 50 AS k").write.parquet(str(tmp_path / "table"))
    return str(tmp_path / "table")


def digest(df):
    drawn = df.select("id", F.rand(1), F.monotonically_increasing_id())
    train, test = (part.select("id", F.lit(n), F.lit(0)) for n, part in enumerate(df.randomSplit([0.8, 0.2], 7)))
    return [part.agg(F.count("*"), F.sum(F.hash("*"))).first()[:] for part in (drawn, train, test)]


def column(df):
    return [row[0] for row in df.collect()]


@pytest.mark.parametrize("is_cached", [False, True])
@pytest.mark.nightly(one_in=2)
def test_values_are_the_same_on_any_executors(local, remote, cluster, table, is_cached):
    def shapes(spark):
        spark.conf.set("spark.sql.adaptive.advisoryPartitionSizeInBytes", "100k")
        spark.conf.set("spark.sql.files.maxPartitionBytes", "10k")
        made = {name: shape(spark.read.parquet(table)) for name, shape in SHAPES.items()}
        return {name: df.cache() if is_cached else df for name, df in made.items()}

    expected = {name: digest(df) for name, df in shapes(local).items()}
    assert all(whole[0] == train[0] + test[0] for whole, train, test in expected.values())
    frames = shapes(remote)
    assert {name: digest(df) for name, df in frames.items()} == expected
    kill(executors(cluster, "worker-1"))
    assert {name: digest(df) for name, df in frames.items()} == expected


@pytest.mark.parametrize("shape", ["files", "local", "union", "distinct"])
def test_caching_the_input_changes_no_value(local, table, shape):
    df = SHAPES[shape](local.read.parquet(table))
    assert digest(df) == digest(df.cache())


def test_the_batches_of_local_data_change_no_value(local):
    rows = pa.table({"id": range(70_000)})
    assert (
        len({str(digest(local.createDataFrame(pa.Table.from_batches(rows.to_batches(n))))) for n in (999, 2048)}) == 1
    )


@pytest.mark.nightly
def test_cached_values_survive_an_executor(remote, cluster, table):
    remote.conf.set("spark.sql.adaptive.advisoryPartitionSizeInBytes", "100k")
    rows = remote.read.parquet(table).distinct()
    keyed = rows.selectExpr("hash(id, rand(), uuid(), monotonically_increasing_id()) AS h").cache()
    tokens = rows.filter("id < 500").select(F.udf(lambda: uuid.uuid4().hex).asNondeterministic()()).cache()
    total, before = keyed.agg(F.sum("h")).first(), set(column(tokens))
    kill(executors(cluster, "worker-1"))
    assert keyed.agg(F.sum("h")).first() == total
    after = set(column(tokens))
    assert len(after) == 500 and before & after


def test_no_consumer_changes_a_value(anywhere, table):
    rows = anywhere.read.parquet(table).withColumn("key", F.monotonically_increasing_id())
    wanted = anywhere.createDataFrame([(500,), (ROWS - 1,)], "id long")
    last = PARTITION + ROWS // 2 - 1
    assert sorted(column(rows.join(wanted, "id").select("key"))) == [500, last]
    assert column(rows.orderBy(F.desc("id")).limit(1).select("key")) == [last]
    assert rows.union(rows).distinct().count() == ROWS
    train, test = rows.drop("key").randomSplit([0.5, 0.5])
    assert train.groupBy("id").count().join(test, "id").count() == 0
    assert train.union(test).distinct().count() == ROWS


@pytest.mark.nightly
def test_a_filter_on_a_dropped_column_changes_no_value(local, table):
    local.conf.set("spark.sql.adaptive.advisoryPartitionSizeInBytes", "100k")
    joined = local.read.parquet(table).join(local.range(9), "id", "full")
    for df in (joined.select("id", F.rand(1)), joined.select("id").randomSplit([0.5, 0.5])[0]):
        assert df.filter("k < 99").agg(F.sum(F.hash("*"))).first() == df.agg(F.sum(F.hash("*"))).first()


def test_small_and_sorted_inputs_get_consecutive_ids(anywhere, table):
    df = anywhere.read.parquet(table)
    row_id = F.monotonically_increasing_id()
    assert column(df.select("k").distinct().select(row_id)) == list(range(99))
    for ordered in (df.orderBy(F.desc("id")), df.distinct().orderBy(F.desc("id")).cache()):
        assert column(ordered.select(row_id + F.col("id")).distinct()) == [ROWS - 1]


def test_lookups_and_windows_leave_the_ids_in_file_order(anywhere, table):
    df = anywhere.read.parquet(table).select("k", "id")
    small = anywhere.range(-50, 50).selectExpr("id AS k", "-id AS w")
    is_in_place = F.monotonically_increasing_id() % PARTITION == F.col("id") % (ROWS // 2)
    for joined in (df.join(small, "k"), small.join(df, "k").join(small.limit(3), "k", "left")):
        assert column(joined.select(is_in_place).distinct()) == [True]
    assert column(df.select(is_in_place, F.count("k").over(Window.partitionBy("k")) > 0).distinct()) == [True]


def test_iterations_keep_their_order_and_draw_anew(local):
    rows = local.sql(
        "WITH RECURSIVE t(n, u) AS (SELECT 0, uuid() UNION ALL SELECT n - 1, uuid() FROM t) "
        "SELECT n + monotonically_increasing_id(), u FROM t LIMIT 5"
    ).collect()
    assert {row[0] for row in rows} == {0} and len({row.u for row in rows}) == 5


def test_filters_of_a_pinned_input_reach_its_scans(local, tmp_path):
    path = str(tmp_path / "days")
    local.range(0, 30, 1, 1).withColumn("day", F.col("id") % 3).write.partitionBy("day").parquet(path)
    days = local.read.parquet(path)
    assert column(days.filter("day = 2").select(F.monotonically_increasing_id())) == list(range(10))
    assert "Loop" not in plan(local.sql("SELECT * FROM range(9) a, range(9) b WHERE rand() < 0.5 AND a.id = b.id"))


def test_unseeded_values_belong_to_their_dataframe(local):
    for create in (lambda: local.range(5).selectExpr("uuid()"), lambda: local.sql("SELECT uuid() FROM range(5)")):
        first = create()
        keys = column(first)
        local.range(1).createOrReplaceTempView("other")  # the server forgets what it has analyzed
        assert column(first) == keys == column(first.cache())
        assert not set(column(create())) & set(keys)
    pairs = local.range(0, 8, 1, 4).selectExpr("uuid()", "uuid()").collect()
    assert len({key for pair in pairs for key in pair}) == 16


def test_micro_batches_differ_and_a_replay_repeats(local, tmp_path):
    (tmp_path / "in").mkdir()
    for n in range(3):
        (tmp_path / f"in/{n}.csv").write_text("1\n2\n")
    static = local.range(1, 3).selectExpr("id", "uuid() AS fixed")
    stream = local.readStream.option("maxFilesPerTrigger", 1).csv(str(tmp_path / "in"), "id long")

    def run(df, out):
        writer = df.writeStream.option("checkpointLocation", str(tmp_path / "checkpoint"))
        writer.trigger(availableNow=True).start(str(tmp_path / out)).awaitTermination()
        return {row[:] for row in local.read.parquet(str(tmp_path / out / "*.parquet")).collect()}

    def keyed():
        return stream.select("id", F.rand().alias("r"), F.expr("uuid() AS u")).join(static, "id")

    rows = run(keyed(), "first")
    assert [len(set(values)) for values in zip(*rows, strict=True)] == [2, 6, 6, 2]
    (tmp_path / "checkpoint/commits/2").unlink()
    replayed = run(keyed(), "second")
    assert len(replayed) == 2 and replayed < rows
    with pytest.raises(AnalysisException, match="monotonically_increasing_id.* is not supported with streaming"):
        run(stream.select(F.monotonically_increasing_id()), "third")
