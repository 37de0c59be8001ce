"""Rows that reach the client while their query still runs. The last rows wait for a file that the test creates."""

import os
import time

import pytest
from engines import executors, kill
from pyspark.errors import PySparkException, PythonException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F
from server import connect_server
from support.harness import until

PARTITIONS = 8


@pytest.fixture(params=["local", "remote"])
def anywhere(request):
    """With both executors: a job that starts on one is a single task, whose rows a cluster does not send early."""
    return request.getfixturevalue(request.param)


def gated(spark, gate, rows, at_gate=lambda: None, first=lambda batch: batch):
    """Ids with 128 characters each. The batch with the last one waits for `gate`, and then calls `at_gate`."""

    def function(batches):
        for batch in batches:
            if batch["id"][-1].as_py() == rows - 1:
                gate.with_suffix(".reached").touch()
                deadline = time.monotonic() + 60
                while not gate.exists():
                    assert time.monotonic() < deadline, "no rows have reached the client"
                    time.sleep(0.02)
                at_gate()
            yield first(batch) if batch["id"][0].as_py() == 0 else batch

    df = spark.range(0, rows, 1, PARTITIONS).selectExpr("id", "sha2(string(id), 512) AS text")
    return df.mapInArrow(function, df.schema)


def ids_around(gate, df, before_opening=lambda: None):
    rows = df.toLocalIterator()
    ids = [next(rows).id]
    before_opening()
    gate.touch()
    return ids + [row.id for row in rows]


@pytest.mark.parametrize("rows", [PARTITIONS, 200_000])  # in the task's status, and stored
@pytest.mark.nightly(one_in=4)
def test_first_rows_come_before_the_last_are_made(anywhere, tmp_path, rows):
    assert ids_around(tmp_path / "gate", gated(anywhere, tmp_path / "gate", rows)) == list(range(rows))


@pytest.mark.nightly
def test_all_rows_before_the_slow_partition_come(anywhere, tmp_path):
    gate, n = tmp_path / "gate", 200_000
    ids = []
    for row in gated(anywhere, gate, n).toLocalIterator():
        ids.append(row.id)
        if len(ids) == n // 2:
            gate.touch()
    assert ids == list(range(n))


def test_rows_keep_their_order_when_later_ones_finish_first(anywhere):
    def uneven(batches):
        for batch in batches:
            time.sleep(0.1 if batch["id"][0].as_py() // 5000 % 3 == 0 else 0)
            yield batch

    parts = [anywhere.range(start, start + 60_000, 1, 12).mapInArrow(uneven, "id long") for start in (0, 60_000)]
    assert parts[0].union(parts[1]).toArrow()["id"].to_pylist() == list(range(120_000))


@pytest.mark.nightly
def test_encrypted_results(tmp_path):
    with connect_server("--master", "local[2]", "--conf", "spark.io.encryption.enabled=true") as server:
        spark = SparkSession.builder.remote(server.url).create()
        assert ids_around(tmp_path / "gate", gated(spark, tmp_path / "gate", 100_000)) == list(range(100_000))
        spark.stop()


@pytest.mark.nightly(one_in=2)
def test_an_error_follows_the_first_rows(anywhere, tmp_path):
    with pytest.raises(PythonException, match="ZeroDivisionError"):
        ids_around(tmp_path / "gate", gated(anywhere, tmp_path / "gate", 1000, lambda: 1 / 0))


def test_the_session_is_usable_between_rows(anywhere, tmp_path):
    def query():
        assert anywhere.sql("SELECT 1").first()[0] == 1

    assert ids_around(tmp_path / "gate", gated(anywhere, tmp_path / "gate", 1000), query) == list(range(1000))


def test_interrupting_after_the_first_rows(anywhere, tmp_path):
    rows = gated(anywhere, tmp_path / "gate", 1000).toLocalIterator()
    next(rows)
    assert len(anywhere.interruptAll()) == 1
    with pytest.raises(PySparkException, match="OPERATION_CANCELED"):
        list(rows)


@pytest.mark.parametrize("is_repeatable", [True, False])
def test_a_local_task_that_runs_again(local, tmp_path, is_repeatable):
    gate, crashed = tmp_path / "gate", tmp_path / "crashed"

    def crash_once():
        if not crashed.exists():
            crashed.touch()
            os._exit(1)

    df = gated(
        local, gate, 1000, crash_once, lambda batch: batch if is_repeatable or not crashed.exists() else batch[1:]
    )
    if is_repeatable:
        assert ids_around(gate, df) == list(range(1000))
    else:
        with pytest.raises(PySparkException, match="did not begin with the same rows"):
            ids_around(gate, df)


@pytest.mark.nightly
def test_executors_are_lost_after_the_first_rows(remote, cluster, tmp_path):
    def lose_executors():
        until("the last task", (tmp_path / "gate.reached").exists)
        kill(executors(cluster, "worker-1", "worker-2"))

    df = gated(remote, tmp_path / "gate", 200_000)
    assert ids_around(tmp_path / "gate", df, lose_executors) == list(range(200_000))


def rows_wait_for_the_end(df, gate):
    """Sees by the progress reports, which go on while the gate is closed, that no rows come between them."""
    spark, seen = df.sparkSession, []

    def report(**_):
        seen.append(gate.with_suffix(".reached").exists())
        if sum(seen) == 20:
            gate.touch()

    spark.conf.set("spark.connect.progress.reportInterval", "50ms")
    spark.registerProgressHandler(report)
    rows = df.toLocalIterator()
    next(rows)
    result = gate.exists()
    gate.touch()
    list(rows)
    spark.clearProgressHandlers()
    return result


@pytest.mark.parametrize("excluded", ["", "EarlyRows"])
@pytest.mark.nightly(one_in=4)
def test_switching_it_off(anywhere, tmp_path, excluded):
    anywhere.conf.set("spark.sql.optimizer.excludedRules", excluded)
    assert rows_wait_for_the_end(gated(anywhere, tmp_path / "gate", 1000), tmp_path / "gate") == bool(excluded)


@pytest.mark.parametrize("key, repeats", [("aes_encrypt(string(id), '0123456789abcdef')", False), ("uuid()", True)])
def test_rows_that_a_fault_could_change_wait(remote, tmp_path, key, repeats):
    gate = tmp_path / "gate"

    def wait_in_last(batches):
        from pyspark import TaskContext

        if TaskContext.get().partitionId() == PARTITIONS - 1:
            gate.with_suffix(".reached").touch()
            deadline = time.monotonic() + 60
            while not gate.exists() and time.monotonic() < deadline:
                time.sleep(0.02)
        yield from batches

    shuffled = remote.range(0, 1000, 1, 4).repartition(PARTITIONS, F.expr(key))
    assert rows_wait_for_the_end(shuffled.mapInArrow(wait_in_last, "id long"), gate) != repeats
