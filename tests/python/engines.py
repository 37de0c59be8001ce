"""Sessions in local mode and on two workers, and ways to count their work and to kill their executors."""

import contextlib
import os
import signal
import sys
from pathlib import Path

import pytest
from pyspark.sql import SparkSession
from pyspark.sql import functions as F
from server import ROOT, SPARKC, connect_server
from support.harness import until

sys.path.insert(0, str(ROOT / "contrib/demo"))
from cluster import Cluster

ROWS = 3_000_000  # several tasks on a cluster


@pytest.fixture(scope="module")
def cluster():
    running = Cluster(SPARKC, workers=2)
    yield running
    running.stop()


@pytest.fixture(scope="module")
def cluster_server(cluster):
    with connect_server("--master", cluster.url, "--executor-memory", "512m", env=cluster.env) as process:
        yield process


def session_of(server):
    session = SparkSession.builder.remote(server.url).create()
    yield session
    session.stop()
    other = SparkSession.builder.remote(server.url).create()
    other.catalog.clearCache()
    other.stop()


@pytest.fixture(params=["server", "cluster_server"])
def anywhere(request):
    yield from session_of(request.getfixturevalue(request.param))


@pytest.fixture
def local(server):
    yield from session_of(server)


@pytest.fixture
def remote(cluster, cluster_server):
    for session in session_of(cluster_server):
        until("two executors", lambda s=session: "Exchange" in plan(s.range(ROWS).agg(F.sum("id"))))
        yield session


def plan(df):
    return df._explain_string()


def counted(spark, log):
    """Ten rows, from a program that appends a line to `log` whenever it runs."""
    script = log.with_suffix(".sh")
    script.write_text(f"echo run >> {log}; sleep 0.2; cat")
    return spark.sql(f"SELECT TRANSFORM (id) USING 'sh {script}' AS (id INT) FROM range(10)")


def runs(log):
    return len(log.read_text().split()) if log.exists() else 0


def children(*pids):
    found = []
    for pid in pids:
        with contextlib.suppress(OSError):  # it has ended
            for path in Path(f"/proc/{pid}/task").glob("*/children"):
                found += map(int, path.read_text().split())
    return found


def executors(cluster, *names):
    return children(*(cluster.processes[name].pid for name in names))


def kill(pids):
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    until("the executors to end", lambda: not any(Path(f"/proc/{pid}").exists() for pid in pids))
