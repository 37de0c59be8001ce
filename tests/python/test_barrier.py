"""Barrier mode and resource profiles of DataFrames, through the stock client."""

import time
from concurrent.futures import ThreadPoolExecutor

import pandas as pd
import pytest
from engines import executors, kill
from pyspark import BarrierTaskContext, TaskContext
from pyspark.errors import PySparkException
from pyspark.resource import ExecutorResourceRequests, ResourceProfileBuilder, TaskResourceRequests
from pyspark.sql import SparkSession
from pyspark.sql import functions as F
from server import connect_server
from support.harness import until


@pytest.fixture(scope="module")
def server():
    """The tests count its slots."""
    with connect_server("--master", "local[2]") as process:
        yield process


def in_barrier(df, work):
    """A row for each task, with what work(context, number of its rows) returns."""

    def run(batches):
        context = BarrierTaskContext.get()
        yield pd.DataFrame({"task": [context.partitionId()], "said": [str(work(context, sum(map(len, batches))))]})

    return df.mapInPandas(run, "task int, said string", barrier=True)


def sizes(df):
    return in_barrier(df, lambda context, rows: ",".join(context.allGather(str(rows))))


def said(df):
    return [row.said for row in df.collect()]


def two(spark):
    return spark.range(10, numPartitions=2)


@pytest.mark.nightly
def test_each_partition_is_one_task_even_if_empty(anywhere):
    assert sizes(two(anywhere)).collect() == [(0, "5,5"), (1, "5,5")]
    assert said(sizes(two(anywhere).where("id > 6"))) == ["0,3"] * 2
    assert said(sizes(two(anywhere).where("id > 60"))) == ["0,0"] * 2
    assert said(sizes(anywhere.range(3_000_000).repartition(2))) == ["1500000,1500000"] * 2
    assert said(sizes(anywhere.range(10).repartitionByRange(2, "id"))) == ["5,5"] * 2
    assert said(sizes(anywhere.range(12, numPartitions=6).coalesce(2))) == ["6,6"] * 2
    assert said(sizes(anywhere.range(1, numPartitions=1).union(anywhere.range(2, numPartitions=1)))) == ["1,2"] * 2
    assert said(sizes(two(anywhere).groupBy(F.col("id") % 3).count())) == ["3"]
    assert said(sizes(two(anywhere).cache())) == ["5,5"] * 2
    assert said(in_barrier(two(anywhere), lambda context, _: len(context.getTaskInfos()))) == ["2"] * 2


def test_files_and_order(anywhere, tmp_path):
    anywhere.range(200_000, numPartitions=2).write.parquet(str(tmp_path / "t"))
    df = anywhere.read.parquet(str(tmp_path / "t"))
    assert said(sizes(df)) == ["100000,100000"] * 2
    assert df.mapInArrow(lambda batches: batches, "id long", barrier=True).toPandas().equals(df.toPandas())


def test_later_operators_leave_the_stage_whole(anywhere, tmp_path):
    df = sizes(two(anywhere))
    assert df.first() == (0, "5,5")
    assert df.where("task = 1").collect() == [(1, "5,5")]
    assert said(df.coalesce(1)) == ["5,5"] * 2
    assert said(df.union(df)) == ["5,5"] * 4
    assert df.join(two(anywhere).cache(), F.col("task") == F.col("id")).count() == 2
    assert said(sizes(df)) == ["1,1"] * 2
    assert df.select(F.spark_partition_id()).collect() == [(0,), (1,)]
    df.write.parquet(str(tmp_path / "t"))
    assert said(anywhere.read.parquet(str(tmp_path / "t"))) == said(df.cache()) == ["5,5"] * 2
    assert df.groupBy("said").count().collect() == [("5,5", 2)]


def test_calls_before_the_input_is_read(anywhere):
    def run(batches):
        context = BarrierTaskContext.get()
        for i in range(50):
            assert context.allGather(f"é{i}" * context.partitionId()) == ["", f"é{i}"]
            context.barrier()
        yield from batches

    assert anywhere.range(2_000_000, numPartitions=2).mapInArrow(run, "id long", barrier=True).count() == 2_000_000


def test_concurrent_jobs_take_turns(anywhere):
    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(lambda _: said(sizes(two(anywhere))), range(8))) == [["5,5"] * 2] * 8


@pytest.mark.nightly(one_in=2)
def test_tasks_out_of_step_fail(anywhere):
    for work, message in [
        (lambda context, _: context.partitionId() and context.barrier(), "finished without this call"),
        (lambda context, _: context.barrier() if context.partitionId() else context.allGather(), "the same calls"),
        (lambda context, _: 1 / context.partitionId() and context.barrier(), "ZeroDivisionError"),
    ]:
        with pytest.raises(PySparkException, match=message):
            in_barrier(two(anywhere), work).collect()


def test_refusals(spark):
    with pytest.raises(PySparkException, match="3 tasks at once, but there are slots for 2"):
        sizes(spark.range(9, numPartitions=3)).collect()
    sizes(two(spark)).collect()
    with pytest.raises(PySparkException, match="NOT_IN_BARRIER_STAGE"):
        two(spark).mapInPandas(lambda batches: BarrierTaskContext.get() and batches, "id long").collect()


def stuck_once(spark, directory):
    """In the first attempt, one task waits at the barrier and the other sleeps."""

    def work(context, _):
        (directory / str(context.partitionId())).touch()
        time.sleep(600 * (context.partitionId() and not context.attemptNumber()))
        return context.allGather(str(context.attemptNumber() > 0))

    return in_barrier(two(spark), work)


def test_cancellation_frees_the_slots(anywhere, tmp_path):
    with ThreadPoolExecutor(1) as pool:
        job = pool.submit(stuck_once(anywhere, tmp_path).collect)
        until("both tasks", lambda: len(list(tmp_path.iterdir())) == 2)
        anywhere.interruptAll()
        assert "OPERATION_CANCELED" in str(job.exception())
    assert said(sizes(two(anywhere))) == ["5,5"] * 2


def test_an_exception_reruns_all_tasks(remote):
    df = in_barrier(two(remote), lambda c, _: 1 / (c.partitionId() + c.attemptNumber()) and c.attemptNumber())
    assert said(df) == ["1", "1"]


@pytest.mark.nightly
def test_a_killed_executor_reruns_all_tasks(remote, cluster, tmp_path):
    with ThreadPoolExecutor(1) as pool:
        job = pool.submit(said, stuck_once(remote, tmp_path))
        until("both tasks", lambda: len(list(tmp_path.iterdir())) == 2)
        kill(executors(cluster, "worker-1"))
        assert job.result() == ["['True', 'True']"] * 2


def profile(requests):
    return ResourceProfileBuilder().require(requests).build


def cpus_of_lone_tasks(spark, lock, **arguments):
    def run(batches):
        lock.mkdir()
        time.sleep(0.2)
        lock.rmdir()
        yield pd.DataFrame({"said": [TaskContext.get().cpus()]})

    return said(two(spark).mapInPandas(run, "said int", **arguments))


def test_a_profile_occupies_slots(spark, tmp_path, monkeypatch):
    monkeypatch.setenv("SPARK_CONNECT_MODE_ENABLED", "1")
    wide = profile(TaskResourceRequests().cpus(2))
    assert cpus_of_lone_tasks(spark, tmp_path / "lock", profile=wide) == [2, 2]
    with pytest.raises(PySparkException, match="slots for 1"):
        cpus_of_lone_tasks(spark, tmp_path / "lock", profile=wide, barrier=True)
    for requests, message in [
        (TaskResourceRequests().cpus(3), "needs 3 cores"),
        (TaskResourceRequests().cpus(1.5), "UNSUPPORTED_FEATURE.*cpus=1.5"),
        (TaskResourceRequests().resource("gpu", 1), "UNSUPPORTED_FEATURE.*gpu=1"),
        (ExecutorResourceRequests().cores(8), "UNSUPPORTED_FEATURE.*cores=8"),
    ]:
        with pytest.raises(PySparkException, match=message):
            cpus_of_lone_tasks(spark, tmp_path / "lock", profile=profile(requests))


@pytest.mark.nightly
def test_task_cpus(tmp_path):
    with connect_server("--master", "local[3]", "--conf", "spark.task.cpus=2") as server:
        spark = SparkSession.builder.remote(server.url).create()
        assert cpus_of_lone_tasks(spark, tmp_path / "lock") == [2, 2]
        spark.stop()


@pytest.mark.nightly
def test_sync_timeout(tmp_path):
    with connect_server("--master", "local[2]", "--conf", "spark.barrier.sync.timeout=1") as server:
        spark = SparkSession.builder.remote(server.url).create()
        with pytest.raises(PySparkException, match=r"spark\.barrier\.sync\.timeout"):
            stuck_once(spark, tmp_path).collect()
        spark.stop()
