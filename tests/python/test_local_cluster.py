"""The master local-cluster[N,CORES,MIB]. The sandbox checks that no process and no file is left."""

import os
import signal

import pytest
from programs import SESSION, output
from server import SPARKC, WAIT_S
from support.harness import until

MEET = """
    from pyspark import BarrierTaskContext

    def executors(tasks):
        rdd = spark.sparkContext.range(0, numSlices=tasks).barrier()
        infos = rdd.mapPartitions(lambda _: BarrierTaskContext.get().getTaskInfos()).collect()
        return len({info.address for info in infos})
"""
WAIT = "print(executors(2), flush=True)\ninput()\nprint(executors(2))\n"
OPTIONS = ["--master", "local-cluster[2,1,512]"]


@pytest.mark.nightly
def test_through_the_builder(sandbox):
    session = SESSION.replace("builder", "builder.master('local-cluster[2, 2, 512]')")
    result = sandbox.submit(session, MEET, "print(spark.sparkContext.defaultParallelism, executors(4))\nexecutors(5)")
    assert result.stdout == "4 2\n", result.stderr
    assert "5 tasks at once, but there are slots for 4" in result.stderr


def test_the_address_of_the_driver_is_a_setting(sandbox):
    """Trainers start their trackers there."""
    program = "print(spark.sparkContext.getConf().get('spark.driver.host'))"
    assert output(sandbox.submit(SESSION, program, options=OPTIONS)) == ["127.0.0.1"]


@pytest.mark.nightly
def test_smaller_executors_divide_a_worker(sandbox):
    options = ["--master", "local-cluster[1,4,1024]", "--executor-cores", "1", "--executor-memory", "512m"]
    program = "print(spark.sparkContext.defaultParallelism, executors(2))"
    assert output(sandbox.submit(SESSION, MEET, program, options=options)) == ["2 2"]


@pytest.mark.nightly
def test_a_killed_executor_is_replaced(sandbox):
    with sandbox.started(SESSION, MEET, WAIT, options=OPTIONS) as process:
        first, _ = (pid for pid, words in sandbox.processes().items() if words[1:2] == ["executor"])
        os.kill(first, signal.SIGKILL)
        assert process.communicate("\n", WAIT_S)[0] == "2\n"


@pytest.mark.parametrize("victim", ["program", "driver"])
@pytest.mark.nightly
def test_executors_end_with_a_killed_application(sandbox, victim):
    with sandbox.started(SESSION, MEET, WAIT, options=OPTIONS) as process:
        os.kill(process.pid if victim == "program" else sandbox.server_pid(), signal.SIGKILL)
        until("the executors to end", lambda: not any("executor" in words for words in sandbox.processes().values()))
        process.communicate("", WAIT_S)


@pytest.mark.parametrize(
    "shape", ["[2,1]", "[0,1,512]", "[2,1,512]x", "[2,-1,512]", "[99999999999999999999,1,512]", "["]
)
def test_invalid_shapes(sandbox, shape):
    result = sandbox.run(SPARKC, "sql", "--master", f"local-cluster{shape}", "-e", "SELECT 1")
    assert result.returncode and "expected local-cluster[N,CORES,MIB]" in result.stderr
