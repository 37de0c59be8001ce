"""What tasks report of their time, as the REST API shows it: in local mode, and on two workers."""

import os
import subprocess
import time
import urllib.request

import pytest
from observed import app as app
from pyspark.sql import functions as F
from support.harness import WAIT_S, until
from support.mock_server import MockServer

MS = 1_000_000
MIB = 1 << 20


@pytest.mark.nightly(one_in=2)
def test_python_workers_count_for_their_task(app):
    @F.udf("long")
    def work(value):
        end = time.process_time() + 0.1
        while time.process_time() < end:
            pass
        time.sleep(0.1)
        return value

    for _ in range(2):  # a new worker, then one that is reused
        totals = app.measure(app.spark.range(0, 1, 1, 1).select(work("id")))
        assert totals["pythonCpuTime"] >= 90 * MS, totals
        assert totals["pythonWaitTime"] > totals["cpuTime"] > 0, totals
    assert totals["pythonCpuTime"] < 190 * MS, "the first job was charged again"


def test_python_workers_disk_writes_count_for_their_task(app, tmp_path):
    @F.udf("long")
    def write(value):
        import resource

        before = resource.getrusage(resource.RUSAGE_SELF).ru_oublock
        with open(tmp_path / "file", "wb") as file:
            file.write(bytes(4 * MIB))
            os.fsync(file.fileno())
        (tmp_path / "blocks").write_text(str(resource.getrusage(resource.RUSAGE_SELF).ru_oublock - before))
        return value

    totals = app.measure(app.spark.range(0, 1, 1, 1).select(write("id")))
    expected = 512 * int((tmp_path / "blocks").read_text())
    assert expected <= totals["diskWriteBytes"] <= expected + MIB, totals


def test_fetched_bytes_are_received_bytes(app):
    if not app.is_local:
        until("two executors", lambda: "Exchange" in app.spark.range(3_000_000).agg(F.sum("id"))._explain_string())
    keys = app.spark.range(0, 3_000_000, 1, 4).select((F.hash("id") % 200_000).alias("k"))
    totals = app.measure(keys.distinct().agg(F.count("k")))
    fetched = totals["shuffleRemoteBytesRead"]
    assert (fetched == 0) == app.is_local, totals
    assert fetched * 0.9 <= totals["networkReceivedBytes"] <= fetched * 1.1 + (0 if app.is_local else MIB), totals
    assert totals["cpuTime"] > 0 and not totals["pythonWaitTime"], totals


def test_a_slow_server_is_network_wait(app):
    lines = b"0123456789\n" * 10_000

    def answer(request):
        time.sleep(0.1 if request.command == "GET" else 0)
        return 200, lines

    totals = app.measure(app.spark.read.text(MockServer(answer).url + "/lines.txt").agg(F.max("value")))
    on_a_busy_machine = totals["runQueueTime"] + totals["cpuTime"]  # the answer may come before a thread gets to wait
    assert totals["networkWaitTime"] + on_a_busy_machine >= 90 * MS, totals
    assert len(lines) <= totals["networkReceivedBytes"] <= 4 * len(lines), totals


@pytest.mark.parametrize("app", ["cluster"], indirect=True)
def test_ebpf_counts_what_a_python_worker_starts(app, request):
    for name in ("worker-1", "worker-2"):
        with urllib.request.urlopen(
            request.getfixturevalue("cluster").pages[name] + "/metrics", timeout=WAIT_S
        ) as page:
            if b'sparkc_ebpf_program_up{program="sock_recv_length"} 1' not in page.read():
                pytest.skip("the socket programs do not run here")
    url = MockServer(lambda _: (200, bytes(MIB))).url

    @F.udf("long")
    def download(value):
        subprocess.run(["curl", "-sf", "--noproxy", "*", "-o", os.devnull, url], check=True, timeout=WAIT_S)
        return value

    totals = app.measure(app.spark.range(0, 1, 1, 1).select(download("id")))
    assert MIB <= totals["networkReceivedBytes"] <= MIB + 4096, totals


def finding(app, cause, query):
    """`query(weight)` has a delay. On a busy machine contention is the true cause, until the delay outweighs it."""
    for weight in 1, 3, 9:
        found = {f["cause"]: f["text"] for stage in app.run(query(weight)) if (f := stage.get("sparkcFinding"))}
        if cause in found or "CPU contention" not in found:
            break
    assert cause in found, found
    return found[cause]


@pytest.mark.nightly
def test_a_slow_function_is_named_with_what_it_does(app):
    def waiting(weight):
        @F.udf("long")
        def look_up(value):
            time.sleep(0.25 * weight)
            return value

        return app.spark.range(8).repartition(8).select(look_up("id"))

    def computing(weight):
        @F.pandas_udf("long")
        def score(values):
            end = time.process_time() + 1.5 * weight
            while time.process_time() < end:
                pass
            return values

        return app.spark.range(0, 1, 1, 1).select(score("id"))

    assert "function look_up, which mostly waits" in finding(app, "slow Python function", waiting)
    assert "function score, which computes" in finding(app, "slow Python function", computing)


@pytest.mark.parametrize("app", ["cluster"], indirect=True)
@pytest.mark.nightly
def test_a_large_group_is_skew(app):
    def skewed(weight):
        def slow(group):
            time.sleep(4 * weight if len(group) > 500_000 else 0)
            return group.head(1)

        return rows.groupBy("k").applyInPandas(slow, "k long, v string")

    until("two executors", lambda: "Exchange" in app.spark.range(3_000_000).agg(F.sum("id"))._explain_string())
    rows = app.spark.range(0, 1_200_000, 1, 4).selectExpr("IF(id % 5 > 0, 0, id % 55) AS k", "md5(string(id)) AS v")
    finding(app, "skew", skewed)
