#!/usr/bin/env python3
"""Would a lock serialize 64 threads? It compares CPU times, so two cores are enough to tell.

Each job runs on local[16] and on two executors of 16 cores, with bench_locks.c preloaded. Of the mutexes that several
threads use, the one that is held longest is shown, with the call site that holds it longest. Left out are those
held fewer than 16 times and under 50 ms in all, which guard what a process does once, such as loading a library.

  CPU s     of the job's processes
  held      the CPU time for which the mutex is held, over that of the job; an executor's, over that of the executor

The status is 1 if `held` exceeds 0.5 %.
"""

import argparse
import fnmatch
import os
import struct
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from support.harness import environment

SHARE_MAX = 0.005
SETUP_HOLDS, SETUP_NS = 16, 50_000_000
EXECUTORS = 2
MASTERS = {"local": "local[16]", "cluster": f"local-cluster[{EXECUTORS},16,2048]"}
HEADER, SLOT = struct.Struct("2Q"), struct.Struct("6Q")  # as in bench_locks.c
MANY_THREADS = 2**64 - 1

ROWS = """SELECT id, pmod(hash(id), 1000000) k, id % 1000 g, hash(id, 1) / 7 x,
    concat('customer number ', hash(id, 2)) s
    FROM range(0, {rows}, 1, 64)"""
JOBS = {
    "aggregate": "SELECT sum(n), max(m) FROM (SELECT count(*) n, max(upper(s)) m, avg(x) FROM t GROUP BY g)",
    "join": "SELECT sum(a.x), max(b.s) FROM t a JOIN t b ON a.k = b.id WHERE b.g < 900",
    "sort": "INSERT OVERWRITE DIRECTORY 'out' USING parquet SELECT id, s FROM t ORDER BY s",
    "write": "INSERT OVERWRITE DIRECTORY 'out' USING parquet SELECT * FROM t",
    "collect": "SELECT id, s FROM t",
    "cache": "CACHE TABLE c AS SELECT * FROM t; SELECT max(s), sum(x) FROM c",
    "shuffle": "SELECT count(*), max(n) FROM (SELECT count(*) n FROM t GROUP BY s)",
}


class Site(NamedTuple):
    held_ns: int
    holds: int
    address: int
    thread: int


class Lock(NamedTuple):
    share: float
    holds: int
    address: int  # of the site that holds it longest


def is_shared(sites):
    if sum(site.holds for site in sites) < SETUP_HOLDS and sum(site.held_ns for site in sites) < SETUP_NS:
        return False
    return any(site.thread != sites[0].thread or site.thread == MANY_THREADS for site in sites)


def read_process(path):
    """Returns its CPU time and the sites of each shared mutex."""
    data = path.read_bytes()
    if not data:
        return 0, []
    cpu_ns, lost = HEADER.unpack_from(data)
    if lost:
        raise SystemExit(f"{lost} holds did not fit the table of bench_locks.c")
    mutexes = defaultdict(list)
    for key, mutex, address, holds, held_ns, thread in SLOT.iter_unpack(data[HEADER.size :]):
        if key:
            mutexes[mutex].append(Site(held_ns, holds, address, thread))
    return cpu_ns, list(filter(is_shared, mutexes.values()))


def name_of(sparkc, address):
    function, place = subprocess.check_output(["addr2line", "-f", "-e", sparkc, hex(address - 1)], text=True).split()[
        :2
    ]
    return f"{function} {os.path.basename(place).removesuffix(':?').strip('?')}"


def run_sql(sparkc, scratch, master, statements, **variables):
    command = [sparkc, "sql", "--master", master, "--driver-memory", "2g", "-e", statements]
    command += ["--conf", f"spark.local.dir={scratch}", "--conf", "spark.sql.files.maxPartitionBytes=2m"]
    env = environment(scratch) | {"PWD": scratch} | variables
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE}
    run = subprocess.run(command, cwd=scratch, env=env, text=True, timeout=600, check=False, **streams)
    if run.returncode:
        raise SystemExit(run.stderr[-2000:])


def measure(options, scratch, where, job):
    """Returns the job's CPU seconds and its locks, the longest held first."""
    with tempfile.TemporaryDirectory(dir=scratch) as tables:
        statements = f"CREATE TEMPORARY VIEW t USING parquet OPTIONS (path '{scratch}/t'); {JOBS[job]}"
        run_sql(options.sparkc, scratch, MASTERS[where], statements, LD_PRELOAD=options.wrapper, SC_LOCKS_DIR=tables)
        processes = [read_process(path) for path in Path(tables).iterdir()]
    total_ns = sum(cpu_ns for cpu_ns, _ in processes)
    locks = []
    for cpu_ns, mutexes in processes:
        runs_tasks = cpu_ns > total_ns / (2 * EXECUTORS)
        for sites in mutexes:
            share = sum(site.held_ns for site in sites) / (cpu_ns if runs_tasks else total_ns)
            locks.append(Lock(share, sum(site.holds for site in sites), max(sites).address))
    return total_ns / 1e9, sorted(locks, reverse=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sparkc", type=os.path.abspath)
    parser.add_argument("wrapper", type=os.path.abspath, help="bench_locks.c as a shared library")
    parser.add_argument("patterns", nargs="*", help="of the names of jobs")
    parser.add_argument("--where", default=",".join(MASTERS), help="local, cluster or both")
    parser.add_argument("--rows", type=int, default=10_000_000)
    parser.add_argument("--top", type=int, default=1, help="how many locks of each job to show")
    options = parser.parse_intermixed_args()
    jobs = [job for job in JOBS if any(fnmatch.fnmatch(job, p) for p in options.patterns or "*")]
    if not jobs:
        parser.error("no job has such a name")
    worst = 0.0
    with tempfile.TemporaryDirectory(prefix="sc-locks-") as scratch:
        create = f"INSERT OVERWRITE DIRECTORY 't' USING parquet {ROWS.format(rows=options.rows)}"
        run_sql(options.sparkc, scratch, MASTERS["local"], create)
        for where in options.where.split(","):
            print(f"{MASTERS[where]:26} CPU s    held    holds  site", flush=True)
            for job in jobs:
                seconds, locks = measure(options, scratch, where, job)
                worst = max(worst, locks[0].share)
                for lock in locks[: options.top]:
                    site = name_of(options.sparkc, lock.address)
                    print(f"{job:26}{seconds:6.2f}{lock.share:8.2%}{lock.holds:9}  {site}", flush=True)
    return worst > SHARE_MAX


if __name__ == "__main__":
    sys.exit(main())
