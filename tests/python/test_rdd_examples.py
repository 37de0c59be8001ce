"""The RDD examples that come with pyspark, unmodified, on a cluster that loses an executor while they run."""

import re
import subprocess
from importlib.util import find_spec
from pathlib import Path

import pytest
from engines import Cluster, children, executors, kill
from server import SPARKC, WAIT_S
from support.harness import until

EXAMPLES = Path(find_spec("pyspark").origin).parent / "examples/src/main/python"
POINTS = "".join(f"{label} {f'{label} ' * 10}\n" for label in (1, -1) * 20)
# name: its input, its other arguments, and patterns of lines that it prints
CASES = {
    "als": (None, [], [r"Iteration 4:", r"RMSE: 0\.03\d\d"]),
    "kmeans": ("0 0\n0 2\n9 9\n9 7\n", ["2", "0.01"], [r"Final centers: .*\[0\., 1\.\].*", r".*\[9\., 8\.\].*"]),
    "logistic_regression": (POINTS, ["3"], [r"On iteration 3", r"Final w: \[.*\d.*"]),
    "pagerank": ("1 2\n2 1\n", ["3"], [r"1 has rank: 1\.0\.", r"2 has rank: 1\.0\."]),
    "pi": (None, [], [r"Pi is roughly 3\.1\d*"]),
    "sort": ("3 10\n2\n", [], [r"2\n3\n10"]),
    "status_api_demo": (None, [], [r"Job 0 status:  RUNNING", r"Job results are: \[(\(\d, 1\)(, )?){10}\]"]),
    "transitive_closure": (None, [], [r"TC has 6816 edges"]),
    "wordcount": ("a b\nb\n", [], [r"a: 1", r"b: 2"]),
}


@pytest.fixture(scope="module")
def cluster():
    running = Cluster(SPARKC, workers=2, cores=5)  # status_api_demo sleeps in ten tasks
    yield running
    running.stop()


def running_python(cluster):
    """The executors whose daemon has forked a worker."""
    return [pid for pid in executors(cluster, "worker-1", "worker-2") if children(*children(pid))]


@pytest.mark.parametrize("name", CASES)
@pytest.mark.nightly(one_in=5)
def test_example(sandbox, cluster, name):
    text, arguments, patterns = CASES[name]
    options = ["--conf", "spark.default.parallelism=4"] if name == "transitive_closure" else []  # or 65,534
    if name != "status_api_demo":  # each core starts a Python worker
        options += ["--executor-cores", "1", "--total-executor-cores", "2"]
    inputs = [sandbox.write("input", text)] if text else []
    command = [SPARKC, "submit", "--master", cluster.url, "--executor-memory", "512m", *options]
    env = sandbox.env | {"STATE_DIRECTORY": str(cluster.folder)}
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    until("the last application's end", lambda: not running_python(cluster))
    with subprocess.Popen(
        [*command, EXAMPLES / f"{name}.py", *inputs, *arguments], cwd=sandbox.directory, env=env, **pipes
    ) as app:
        try:
            until("a Python worker", lambda: running_python(cluster) or app.poll() is not None)
            kill(running_python(cluster)[:1])
            printed, errors = app.communicate(timeout=WAIT_S)
        finally:
            app.kill()
    assert app.returncode == 0, errors
    assert all(re.search(f"(?m)^{pattern}$", printed) for pattern in patterns), printed
