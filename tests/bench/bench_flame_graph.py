#!/usr/bin/env python3
"""What a flame graph costs: the CPU time that a stage with two tasks loses to sampling, on two idle cores.

usage: bench_flame_graph.py SPARKC PAIRS

Durations of queries vary by more than that, so it compares neighboring periods of one stage. The time inside the
signal handler or the eBPF program counts for the task; `perf` shows it.
"""

import contextlib
import json
import os
import statistics
import subprocess
import sys
import time
import urllib.request
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from pyspark.sql import DataFrame, SparkSession
from pyspark.sql import functions as F

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "contrib/demo"))
from cluster import TIMEOUT_S, Cluster

WINDOW_S = 5
WORKING_SHARE = 0.02


def get(url: str) -> str:
    with urllib.request.urlopen(url, timeout=TIMEOUT_S) as response:
        return str(response.read().decode())


def cpu_times() -> Counter[Path]:
    """Nanoseconds of each thread of the machine."""
    times: Counter[Path] = Counter()
    for thread in Path("/proc").glob("[0-9]*/task/*"):
        with contextlib.suppress(OSError):
            times[thread] = int((thread / "schedstat").read_text().split()[0])
    return times


def cpu_shares(wait: Callable[[], object]) -> dict[Path, float]:
    before, began = cpu_times(), time.perf_counter_ns()
    wait()
    used = cpu_times() - before
    return {thread: ns / (time.perf_counter_ns() - began) for thread, ns in used.items()}


def busy_cores(url: str) -> tuple[float, float]:
    """How many cores the threads that do the tasks' work have, without and with sampling."""
    plain, sampled = cpu_shares(lambda: time.sleep(WINDOW_S)), cpu_shares(lambda: get(url))
    working = [thread for thread, share in plain.items() if share > WORKING_SHARE]
    return sum(plain[thread] for thread in working), sum(sampled.get(thread, 0) for thread in working)


def measure(spark: SparkSession, df: DataFrame, pairs: int) -> str:
    ui = spark.conf.get("spark.sparkc.app.uiUrl")
    stages = f"{ui}/api/v1/applications/{spark.conf.get('spark.app.id')}/stages?status=active"
    with ThreadPoolExecutor() as pool:
        pool.submit(df.collect)
        try:
            time.sleep(5)
            url = f"{ui}/stages/stage/flamegraph/?id={json.loads(get(stages))[0]['stageId']}&seconds={WINDOW_S}"
            cores = [busy_cores(url) for _ in range(pairs)]
        finally:
            spark.interruptAll()
    losses = [100 * (1 - sampled / plain) for plain, sampled in cores]
    plain_cores = statistics.median(plain for plain, _ in cores)
    return f"{statistics.median(losses):5.2f} % of {plain_cores:.2f} cores ({min(losses):.2f} to {max(losses):.2f})"


def compare(spark: SparkSession, label: str) -> None:
    endless = spark.range(0, 10**15, 1, 2)
    for name, function in ("engine", F.xxhash64), ("Python", F.udf(lambda value: sum(range(value % 400)), "long")):
        print(f"{label:8}{name:8}{measure(spark, endless.agg(F.max(function('id'))), int(sys.argv[2]))}")


def main() -> None:
    cluster = Cluster(os.path.abspath(sys.argv[1]), workers=2)
    try:
        cluster.wait_for_workers(2)
        for label, master in ("cluster", cluster.url), ("local", "local[2]"):
            command = [cluster.sparkc, "connect", "--port", "0", "--master", master, "--conf", "spark.ui.enabled=true"]
            env = cluster.env | {"PYSPARK_PYTHON": sys.executable}
            with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=env, cwd=cluster.folder) as server:
                try:
                    spark = SparkSession.builder.remote(server.stdout and server.stdout.readline().strip()).create()
                    with spark:
                        compare(spark, label)
                finally:
                    server.terminate()
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()
