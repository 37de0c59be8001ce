#!/usr/bin/env python3
"""Runs the benchmarks that docs/performance.md shows, and keeps their output in results/. The machine must be idle.

usage: record.py BUILD-DIRECTORY [NAME...]
"""

import datetime
import os
import platform
import re
import shlex
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
BENCHMARKS = {
    "tpch-1": "bench RUNS=2 ENGINES=sparkc,duckdb,polars,sail,spark",
    "tpch-10": "bench SCALE=10 RUNS=2 ENGINES=sparkc,duckdb,polars",
    "tpch-256m": "bench SCALE=10 RUNS=2 ENGINES=sparkc MEMORY=256m",
    "tpch-cluster": "bench SCALE=10 RUNS=1 ROUNDS=2 ENGINES=cluster,sparkc",
    "tpcds": "bench SUITE=tpcds RUNS=2",
    "etl": "bench SUITE=etl RUNS=2",
    "events": "bench SUITE=events RUNS=2",
    "analyst": "bench SUITE=analyst RUNS=2",
    "clickbench": "bench SUITE=clickbench RUNS=2",
    "h2o": "bench SUITE=h2o RUNS=2",
    "small": "bench-small",
    "lakehouse": "bench SUITE=lakehouse RUNS=2 ENGINES=sparkc,polars,sail QUERIES=planning",
    "merge": "bench SUITE=lakehouse RUNS=1 QUERIES=merge,iceberg_merge",
    "python": "bench SUITE=python RUNS=1 ENGINES=sparkc,sail,spark",
    "streaming": "bench SUITE=streaming RUNS=1",
}
# Through these, `make bench-record` would pass its own arguments on.
OWN_VARIABLES = ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "MAKEOVERRIDES", "ONLY")


def machine():
    model = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    memory_gib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    system = platform.freedesktop_os_release()["PRETTY_NAME"]
    cores = len(os.sched_getaffinity(0))
    return f"{cores} cores of {model[1] if model else platform.machine()}, {memory_gib:.0f} GiB, {system}"


def record(build, name):
    arguments = shlex.split(BENCHMARKS[name])
    env = {key: value for key, value in os.environ.items() if key not in OWN_VARIABLES}
    print(f"make {BENCHMARKS[name]}", flush=True)
    command = ["make", "-s", "V=1", f"BUILD={build}", *arguments]
    done = subprocess.run(command, cwd=ROOT, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    print(done.stdout, flush=True)
    if done.returncode:
        return False
    version = subprocess.run([ROOT / build / "sparkc", "--version"], capture_output=True, text=True, check=True).stdout
    facts = {"command": f"make {BENCHMARKS[name]}", "version": version.strip(), "date": datetime.date.today()}
    header = "".join(f"# {key}: {value}\n" for key, value in (facts | {"machine": machine()}).items())
    output = re.sub(r"^  MAKE .*\n", "", done.stdout, flags=re.MULTILINE).strip("\n")
    (HERE / "results" / f"{name}.txt").write_text(f"{header}\n{output}\n")
    return True


def main(build, *names):
    if unknown := set(names) - set(BENCHMARKS):
        sys.exit(f"no such benchmark: {', '.join(unknown)}; there are {', '.join(BENCHMARKS)}")
    if failed := [name for name in names or BENCHMARKS if not record(build, name)]:
        sys.exit(f"failed, so their earlier results stay: {', '.join(failed)}")


if __name__ == "__main__":
    main(*sys.argv[1:])
