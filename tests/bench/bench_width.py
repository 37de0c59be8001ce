#!/usr/bin/env python3
"""Would a job use 16 cores? It compares shares and not elapsed times, so two cores are enough to tell.

Each job of width_jobs.py runs on 16 executors of one core, and on local[16] with less memory than its rows need.

  tasks     that the job ran
  rows      the most rows of one task, over those of the largest stage
  largest   the CPU time of the largest task, or on local[16] of the busiest thread, over that of the job;
            on local[16] it is the median of three runs
  driver    the driver's CPU time, over that of the job

An even share is 6 %. The status is 1 if a job fails, or if `largest` or `driver` exceeds 20 % and the job is not listed
as serial.
"""

import argparse
import fnmatch
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from urllib.request import urlopen

import width_jobs

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from support.harness import environment, until

WIDTH = 16
SHARE_MAX = 0.2
USUAL_ROWS = 1_000_000
MASTERS = {
    "cluster": [f"local-cluster[{WIDTH},1,1024]"],
    "local": [f"local[{WIDTH}]", "--driver-memory", "512m"],
}
LOCAL_ROWS_FACTOR = 3
SHORT_ROWS_FACTOR = 4
RUNS = {"cluster": 1, "local": 3}  # on few cores, the kernel's scheduler decides which thread takes the next morsel


class Meter:
    """Lives in the submitted program, whose child is the driver."""

    def __init__(self, spark):
        context = spark.sparkContext
        self.api = f"{context.uiWebUrl}/api/v1/applications/{context.applicationId}"
        children = [pid for path in Path("/proc/self/task").glob("*/children") for pid in path.read_text().split()]
        self.driver = next(int(pid) for pid in children if b"\0connect\0" in Path(f"/proc/{pid}/cmdline").read_bytes())

    def get(self, path):
        with urlopen(f"{self.api}/{path}", timeout=60) as answer:
            return json.load(answer)

    def driver_seconds(self):
        return time.clock_gettime((~self.driver << 3) | 2)  # as clock_getcpuclockid makes it

    def thread_seconds(self):
        seconds = {}
        for path in Path(f"/proc/{self.driver}/task").glob("*/schedstat"):
            try:
                seconds[path.parent.name] = int(path.read_text().split()[0]) / 1e9
            except (OSError, IndexError):  # the thread has ended
                continue
        return seconds

    def stages(self):
        until("the events of all jobs", lambda: not self.get("jobs?status=running"))
        return {(stage["stageId"], stage["attemptId"]) for stage in self.get("stages?status=complete")}

    def by_tasks(self, action):
        earlier, start = self.stages(), self.driver_seconds()
        action()
        driver = self.driver_seconds() - start
        stages = [self.get(f"stages/{s}/{a}/taskList?length=100000&status=success") for s, a in self.stages() - earlier]
        seconds = [task_seconds(task) for stage in stages for task in stage]
        rows = [[task_rows(task["taskMetrics"]) for task in stage] for stage in stages if stage] or [[0]]
        total = sum(seconds) + driver
        return {
            "tasks": len(seconds),
            "rows": max(map(max, rows)) / max(*map(sum, rows), 1),
            "largest": max(seconds, default=0) / total,
            "driver": driver / total,
            "seconds": total,
        }

    def by_threads(self, action):
        before, latest, done = self.thread_seconds(), {}, threading.Event()

        def watch():  # threads end with their task
            while not done.wait(0.01):
                latest.update(self.thread_seconds())

        watcher = threading.Thread(target=watch)
        start = self.driver_seconds()
        watcher.start()
        try:
            action()
        finally:
            done.set()
            watcher.join()
        latest.update(self.thread_seconds())
        total = self.driver_seconds() - start
        return {"largest": max(now - before.get(name, 0) for name, now in latest.items()) / total, "seconds": total}


def task_seconds(task):
    return (task["taskMetrics"]["executorCpuTime"] + task.get("sparkcMetrics", {}).get("pythonCpuTime", 0)) / 1e9


def task_rows(m):
    read = m["inputMetrics"]["recordsRead"] + m["shuffleReadMetrics"]["recordsRead"]
    return max(read, m["shuffleWriteMetrics"]["recordsWritten"], m["outputMetrics"]["recordsWritten"])


def all_jobs(options):
    return width_jobs.JOBS | width_jobs.suite_jobs(options["tpch"], options["etl"])


def program(options):
    from pyspark.sql import SparkSession

    spark = SparkSession.builder.getOrCreate()
    meter, jobs, is_local = Meter(spark), all_jobs(options), options["where"] == "local"
    data = width_jobs.Data(spark, options["rows"] * (LOCAL_ROWS_FACTOR if is_local else 1))
    until("all executors", lambda: is_local or len(meter.get("executors")) >= WIDTH)
    for name in options["names"]:
        try:
            figures = (meter.by_threads if is_local else meter.by_tasks)(jobs[name](data))
        except Exception as e:
            figures = {"error": " ".join(str(e).split())[:200]}
        print(json.dumps(figures | {"name": name}), flush=True)
        spark.catalog.clearCache()


def measure(sparkc, where, names, rows=USUAL_ROWS, tpch="", etl=""):
    """Yields the figures of each job. The size settings shrink with `rows` below a million."""
    options = {"where": where, "names": names, "rows": rows, "tpch": tpch, "etl": etl}
    with tempfile.TemporaryDirectory(prefix="sc-width-") as scratch, tempfile.TemporaryFile("w+") as log:
        settings = {key: int(value * min(rows / USUAL_ROWS, 1)) for key, value in width_jobs.SETTINGS.items()} | {
            "spark.sql.execution.rangeExchange.sampleSizePerPartition": max(4 * rows // USUAL_ROWS, 1),
            "spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog",
            "spark.sql.catalog.lake.type": "hadoop",
            "spark.sql.catalog.lake.warehouse": f"{scratch}/lake",
            "spark.local.dir": scratch,
            "spark.ui.port": 0,
            "spark.ui.showConsoleProgress": "false",
        }
        command = [sparkc, "submit", "--master", *MASTERS[where]]
        command += [word for key, value in settings.items() for word in ("--conf", f"{key}={value}")]
        command += [__file__, "--program", json.dumps(options)]
        env = environment(scratch) | {"PYSPARK_PYTHON": sys.executable, "PWD": scratch}
        with subprocess.Popen(
            command, cwd=scratch, env=env, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log
        ) as run:
            yield from map(json.loads, run.stdout)
        if run.returncode:
            log.seek(0)
            raise SystemExit(log.read()[-2000:])


def median_run(runs):
    """Of one job. An error in any run counts."""
    failed = [figures for figures in runs if "error" in figures]
    return failed[0] if failed else sorted(runs, key=lambda figures: figures["largest"])[len(runs) // 2]


def report(figures):
    """Prints a line, and returns whether the job passes."""
    name = figures["name"]
    if "error" in figures:
        print(f"{name:26} FAILED: {figures['error']}", flush=True)
        return False
    is_spread = max(figures["largest"], figures.get("driver", 0)) <= SHARE_MAX
    shares = "".join(f"{figures[key]:8.0%}" if key in figures else " " * 8 for key in ("rows", "largest", "driver"))
    verdict = "" if is_spread else width_jobs.INDIVISIBLE.get(name, "SERIAL")
    print(f"{name:26}{figures.get('tasks', ''):6}{shares}{figures['seconds']:8.2f}  {verdict}", flush=True)
    return verdict != "SERIAL"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sparkc", type=os.path.abspath)
    parser.add_argument("patterns", nargs="*", help="of the names of jobs, as in 'sort-*'")
    parser.add_argument("--where", default=",".join(MASTERS), help="cluster, local or both")
    parser.add_argument("--rows", type=int, default=USUAL_ROWS)
    parser.add_argument("--tpch", type=os.path.abspath, help="the directory of its tables")
    parser.add_argument("--etl", type=os.path.abspath, help="likewise")
    options = parser.parse_intermixed_args()
    names = [name for name in all_jobs(vars(options)) if any(fnmatch.fnmatch(name, p) for p in options.patterns or "*")]
    if not names:
        parser.error("no job has such a name")
    usual = options.rows, [name for name in names if name not in width_jobs.SHORT]
    short = options.rows * SHORT_ROWS_FACTOR, [name for name in names if name in width_jobs.SHORT]
    sizes, results = [size for size in (usual, short) if size[1]], []
    for where in options.where.split(","):
        for rows, group in sizes:
            print(f"{MASTERS[where][0]:26} tasks    rows largest  driver   CPU s  with ROWS={rows}", flush=True)
            arguments = options.sparkc, where, group, rows, options.tpch, options.etl
            runs = [list(measure(*arguments)) for _ in range(RUNS[where])]
            results += [report(median_run(of_job)) for of_job in zip(*runs, strict=True)]
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return not all(results)


if __name__ == "__main__":
    sys.exit(program(json.loads(sys.argv[2])) if sys.argv[1:2] == ["--program"] else main())
