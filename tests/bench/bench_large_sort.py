#!/usr/bin/env python3
"""Sorts all of TPC-H's lineitem on four executors of 1 GB, writes it as Parquet, and has DuckDB check the files.

usage: bench_large_sort.py SPARKC TPCH_DIRECTORY SCRATCH

It stops if less than 20 GB of disk remain free. At scale 50 it needs about 30 GB.
"""

import resource
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import duckdb

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from support.harness import environment

KEYS = "l_extendedprice, l_orderkey, l_linenumber"
FREE_BYTES_MIN = 20 * 10**9


def sort(sparkc, source, scratch):
    """Returns the most disk space that was taken."""
    statement = f"INSERT OVERWRITE DIRECTORY '{scratch}/sorted' USING parquet FROM parquet.`{source}` SELECT * "
    command = [sparkc, "sql", "-S", "--master", "local-cluster[4,1,1024]", "--conf", f"spark.local.dir={scratch}"]
    command += ["--conf", "spark.shuffle.readHostLocalDisk=false", "-e", f"{statement} ORDER BY {KEYS}"]
    before = least = shutil.disk_usage(scratch).free
    with subprocess.Popen(command, cwd=scratch, env=environment(scratch), stdin=subprocess.DEVNULL) as driver:
        while driver.poll() is None:
            least = min(least, shutil.disk_usage(scratch).free)
            if least < FREE_BYTES_MIN:
                driver.terminate()
                sys.exit("too little disk space is free; choose a smaller scale")
            time.sleep(0.2)
    if driver.returncode:
        sys.exit(f"the sort has failed with status {driver.returncode}")
    return before - least


def check(source, files):
    db = duckdb.connect(config={"memory_limit": "4GB"})
    digest = "SELECT count(*), sum(hash(t)) FROM read_parquet(?) t"
    (rows, wanted), found = db.execute(digest, [source]).fetchone(), db.execute(digest, [files]).fetchone()
    pairs = f"SELECT ({KEYS}) AS keys, lag(({KEYS})) OVER () AS previous FROM read_parquet(?)"
    (in_order,) = db.execute(f"SELECT count(*) FROM ({pairs}) WHERE previous < keys", [files]).fetchone()
    if found != (rows, wanted) or in_order != rows - 1:
        sys.exit(f"wrong result: {found} for {(rows, wanted)}, with {in_order} pairs in order")
    return rows


def main():
    sparkc, tables, parent = (Path(word).resolve() for word in sys.argv[1:])
    source = tables / "lineitem.parquet"
    gigabytes = source.stat().st_size / 1e9
    with tempfile.TemporaryDirectory(prefix="sort-", dir=parent) as scratch:
        start = time.monotonic()
        disk = sort(sparkc, source, scratch)
        elapsed, used = time.monotonic() - start, resource.getrusage(resource.RUSAGE_CHILDREN)
        cpu = used.ru_utime + used.ru_stime
        print(
            f"{gigabytes:.1f} GB: {elapsed:.0f} s, {cpu:.0f} s of CPU, {cpu / gigabytes:.1f} s of CPU for each GB; "
            f"{used.ru_maxrss >> 10} MiB in the largest process, {disk / 1e9:.1f} GB of disk",
            flush=True,
        )
        rows = check(str(source), sorted(map(str, Path(scratch, "sorted").glob("*.parquet"))))
    print(f"all {rows} rows are there, and in order")


if __name__ == "__main__":
    main()
