"""The metrics of `observe` describe the rows that the action saw, in local mode and on two workers."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from engines import ROWS, counted, executors, kill, runs
from pyspark.errors import PySparkException
from pyspark.sql import Observation
from pyspark.sql import functions as F
from support.harness import until


def observed(df, column="id"):
    observation = Observation()
    return df.observe(observation, F.sum(column).alias("total")), lambda: observation.get["total"]


def clock(spark, directory):
    """Ten rows that are different whenever they are computed."""
    (directory / "clock.sh").write_text("while read id; do date +%N; done")
    return spark.sql(f"SELECT TRANSFORM (id) USING 'sh {directory}/clock.sh' AS (id BIGINT) FROM range(10)")


ACTIONS = {
    "collect": lambda df: df.collect(),
    "count": lambda df: df.count(),
    "show": lambda df: df.show(),
    "tail": lambda df: df.tail(2),
    "self-join": lambda df: df.join(df.alias("other"), "id").collect(),
    "noop": lambda df: df.write.format("noop").mode("overwrite").save(),
}


@pytest.mark.parametrize("action", ACTIONS)
def test_the_input_is_computed_once(anywhere, tmp_path, action):
    df, total = observed(counted(anywhere, tmp_path / "log"))
    ACTIONS[action](df)
    assert total() == 45 and runs(tmp_path / "log") == 1


def test_each_action_computes_the_input_anew(anywhere, tmp_path):
    df, total = observed(clock(anywhere, tmp_path))
    first = sum(row.id for row in df.collect())
    assert total() == first != sum(row.id for row in df.collect())


def test_metrics_describe_what_was_written(anywhere, tmp_path):
    inner, inner_total = observed(clock(anywhere, tmp_path))
    outer, outer_total = observed(inner.selectExpr("id * 2 AS id"))
    outer.write.parquet(str(tmp_path / "out"))
    written = sum(row.id for row in anywhere.read.parquet(str(tmp_path / "out")).collect())
    assert written == outer_total() == 2 * inner_total()


def test_a_write_that_changes_its_input(anywhere, tmp_path):
    path = str(tmp_path / "t")
    anywhere.range(10).write.parquet(path)
    df, total = observed(anywhere.read.parquet(path))
    df.selectExpr("id + 100 AS id").write.mode("overwrite").parquet(path)
    assert total() == 45
    anywhere.sql(f"CREATE TABLE observed USING parquet LOCATION '{path}'")
    try:
        df, total = observed(anywhere.table("observed"))
        df.write.insertInto("observed")
        assert total() == 1045 and anywhere.table("observed").count() == 20
    finally:
        anywhere.sql("DROP TABLE observed")


def test_an_equal_plan_is_not_taken_for_the_observed_one(local):
    def random():
        return local.range(5).select(F.rand().alias("r"))

    df, _ = observed(random(), "r")
    assert df.union(random().where(F.lit(True))).distinct().count() == 10


def test_columns_are_resolved_through_it(local, tmp_path):
    source = counted(local, tmp_path / "log").withColumn("k", F.expr("id % 2")).alias("s")
    df, total = observed(source.select("id"))
    assert [row.id for row in df.where(source.k == 1).orderBy("s.id").collect()] == [1, 3, 5, 7, 9]
    assert total() == 45 and runs(tmp_path / "log") == 1
    local.range(3).coalesce(1).write.parquet(str(tmp_path / "t"))
    df, total = observed(local.read.parquet(str(tmp_path / "t")))
    assert df.select(F.input_file_name()).first()[0].endswith(".parquet") and total() == 3


def test_partitions_and_order_pass_through_it(anywhere):
    df, _ = observed(anywhere.range(6).repartitionByRange(3, "id"))
    assert sorted(df.select("id", F.spark_partition_id()).collect()) == [(i, i // 2) for i in range(6)]
    df, _ = observed(anywhere.range(ROWS).orderBy(F.desc("id")))
    assert [row.id for row in df.take(2)] == [ROWS - 1, ROWS - 2]


def test_with_the_cache(local, tmp_path):
    df, total = observed(clock(local, tmp_path))
    assert sum(row.id for row in df.cache().collect()) == total()
    df, total = observed(clock(local, tmp_path).where("id >= 0"))
    assert df.agg(F.sum("id")).cache().first()[0] == total()


@pytest.mark.parametrize("is_random", [False, True])
def test_rows_that_are_lost_before_the_metrics_are_computed(cluster, remote, tmp_path, is_random):
    """The metrics of an earlier observation wait for a program, and meanwhile the executors die."""
    started, go = tmp_path / "started", tmp_path / "go"
    (tmp_path / "gate.sh").write_text(f"touch {started}; while [ ! -e {go} ]; do sleep 0.05; done; cat")
    gate = remote.sql(f"SELECT TRANSFORM (id) USING 'sh {tmp_path}/gate.sh' AS (id INT) FROM range(1)")
    earlier, _ = observed(remote.range(1), F.col("id") + gate.scalar())
    rows = remote.range(ROWS)
    df, total = observed(rows.where(F.rand() < 0.5) if is_random else rows)
    with ThreadPoolExecutor(1) as pool:
        count = pool.submit(earlier.union(df).count)
        try:
            until("the metrics to start", started.exists)
            kill(executors(cluster, "worker-1", "worker-2"))
        finally:
            go.touch()
        assert count.result() > 1
    if is_random:
        with pytest.raises(PySparkException, match="DATASET_LOST"):
            total()
    else:
        assert total() == ROWS * (ROWS - 1) // 2
