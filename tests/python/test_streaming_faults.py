"""Stateful queries on a cluster whose executors and workers are killed, or whose size changes between runs."""

import sys

import pandas as pd
import pytest
from engines import executors, kill
from pyspark.sql import functions as F
from server import ROOT
from support.harness import WAIT_S, until

sys.path.append(str(ROOT / "tests/support"))
from mock_s3 import MockS3

ROWS = 2000  # of a batch, which is one second of event time
KEYS = 50
SECONDS = 3  # of a window


def sums_of_windows(spark, root):
    numbers = spark.readStream.format("rate-micro-batch").options(rowsPerBatch=ROWS, startTimestamp=3000).load()
    pairs = numbers.withWatermark("timestamp", "1 second").select("timestamp", F.expr("value div 2").alias("pair"))
    windows = pairs.dropDuplicates().groupBy(F.window("timestamp", f"{SECONDS} seconds"), F.col("pair") % KEYS)
    sums = windows.agg(F.count("*"), F.sum("pair")).toDF("window", "key", "n", "total")
    writer = sums.select(F.unix_seconds("window.start").alias("start"), "key", "n", "total").writeStream
    return writer.options(path=f"{root}/out", checkpointLocation=f"{root}/checkpoint")


def run_batches(query, count):
    """Returns the last one's ID."""

    def latest():
        assert query.isActive, query.exception()
        return query.lastProgress

    goal = until("a batch", latest).batchId + count
    until(f"batch {goal}", lambda: latest().batchId >= goal)
    return goal


def check_windows(spark, root, last_batch):
    rows = sorted(spark.read.parquet(f"{root}/out").collect())
    per_window = SECONDS * ROWS // 2
    expected = [
        (SECONDS * (w + 1), key, per_window // KEYS, sum(range(w * per_window + key, (w + 1) * per_window, KEYS)))
        for w in range(max(len(rows) // KEYS, (last_batch - 2) // SECONDS))
        for key in range(KEYS)
    ]
    assert rows == expected


def workers(cluster):
    return [name for name in cluster.processes if name.startswith("worker")]


def test_every_window_is_written_once_and_whole(remote, cluster, tmp_path):
    query = sums_of_windows(remote, tmp_path).start()
    for victims in workers(cluster)[:1], workers(cluster)[1:], workers(cluster):
        run_batches(query, 4)
        until("the executors", lambda names=victims: len(executors(cluster, *names)) >= len(names))
        kill(executors(cluster, *victims))
    last_batch = run_batches(query, 4)
    query.stop()
    check_windows(remote, tmp_path, last_batch)


@pytest.mark.nightly
def test_a_join_and_a_python_function_count_every_pair_once(remote, cluster, tmp_path):
    def count(key, frames, state):
        state.update(((state.getOption or (0,))[0] + sum(map(len, frames)),))
        yield pd.DataFrame([(key[0], state.get[0])])

    numbers = remote.readStream.format("rate-micro-batch").options(rowsPerBatch=ROWS).load()
    pairs = numbers.select("value").join(numbers.selectExpr(f"value + {ROWS} AS value"), "value")
    groups = pairs.selectExpr("value % 4 AS key").groupBy("key")
    counts = groups.applyInPandasWithState(count, "key long, n long", "n long", "append", "NoTimeout")
    query = counts.writeStream.start(f"{tmp_path}/out", checkpointLocation=f"{tmp_path}/checkpoint")
    run_batches(query, 2)
    kill(until("an executor", lambda: executors(cluster, *workers(cluster)))[:1])
    last_batch = run_batches(query, 3)
    query.stop()
    rows = sorted(remote.read.parquet(f"{tmp_path}/out").collect())
    assert rows == [(key, (i + 1) * ROWS // 4) for key in range(4) for i in range(max(len(rows) // 4, last_batch))]


def test_workers_are_killed_and_replaced(remote, cluster, tmp_path):
    query = sums_of_windows(remote, tmp_path).start()
    for count in 1, 2:
        run_batches(query, 4)
        for name in workers(cluster)[:count]:
            until("its executor", lambda name=name: executors(cluster, name))
            victim = cluster.processes.pop(name)
            victim.kill()
            victim.wait(WAIT_S)
        for i in range(count):
            cluster.start_worker(f"worker-{count}.{i}")
    last_batch = run_batches(query, 4)
    query.stop()
    check_windows(remote, tmp_path, last_batch)


@pytest.mark.nightly
def test_state_on_an_object_store_serves_any_number_of_executors(remote, cluster, local):
    s3 = MockS3()
    settings = {"endpoint": s3.url, "access.key": "id", "secret.key": "key", "path.style.access": "true"}
    for spark, count in (remote, SECONDS + 2), (local, SECONDS), (remote, SECONDS):
        for key, value in settings.items():
            spark.conf.set(f"fs.s3a.{key}", value)
        query = sums_of_windows(spark, "s3a://bucket").start()
        last_batch = run_batches(query, count)
        query.stop()
        check_windows(spark, "s3a://bucket", last_batch)
    assert {key.split("/")[3] for key in s3.objects if key.endswith(".scdelta")} == {"0", "1"}
