#!/usr/bin/env python3
"""sparkc diff of lineitem and a copy, against EXCEPT ALL in both directions in DuckDB. Each run is a new process."""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PRICE_AS_DOUBLE = "SELECT * EXCEPT (l_extendedprice), double(l_extendedprice) {} AS l_extendedprice FROM {{}}"
# The queries that write A (None: lineitem itself) and B, and the number of rows that only A has.
CASES = {
    "equal": (None, "SELECT * FROM {}", 0),
    "few": (
        None,
        "SELECT * EXCEPT (l_comment), if(l_orderkey IN (1, 7) AND l_linenumber < 4, 'x', l_comment) AS l_comment "
        "FROM {} WHERE l_orderkey != 2",
        7,
    ),
    "rounded": (PRICE_AS_DOUBLE.format(""), PRICE_AS_DOUBLE.format("* (1 + 1e-14)"), None),
}
DUCKDB = """
import duckdb, sys
a, b, scratch = sys.argv[1:]
db = duckdb.connect(config={"temp_directory": scratch})
db.sql("SET enable_progress_bar = false")
count = "SELECT count(*) FROM (FROM read_parquet(?) EXCEPT ALL FROM read_parquet(?))"
print(db.execute(count, [a, b]).fetchone()[0])
db.execute(count, [b, a]).fetchone()
"""


def measure(command: list[str]) -> tuple[float, float, int, str]:
    """Elapsed seconds, CPU seconds, the peak of resident MiB, and the output."""
    start = time.monotonic()
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as process:
        output = process.stdout.read()
        usage = os.wait4(process.pid, 0)[2]
    return time.monotonic() - start, usage.ru_utime + usage.ru_stime, usage.ru_maxrss >> 10, output


def write(sparkc: str, query: str, source: Path, to: Path) -> str:
    statement = f"INSERT OVERWRITE DIRECTORY '{to}' USING parquet " + query.format(f"parquet.`{source}`")
    subprocess.run([sparkc, "sql", "-S", "-e", statement], check=True, stdin=subprocess.DEVNULL)
    return f"{to}/*.parquet"


def rows_only_in_a(engine: str, output: str) -> int:
    if engine == "duckdb":
        return int(output)
    report = json.loads(output)
    return report["a"]["rows"] - report["rows"]["equal"]


def run_case(name: str, options: argparse.Namespace, scratch: Path) -> None:
    query_a, query_b, expected = CASES[name]
    lineitem = (options.data / "lineitem.parquet").resolve()
    a = write(options.sparkc, query_a, lineitem, scratch / "a") if query_a else str(lineitem)
    b = write(options.sparkc, query_b, lineitem, scratch / "b")
    diff = [options.sparkc, "diff", a, b, "--json", "--driver-memory", options.memory]
    commands = {
        "sparkc": diff,
        "sparkc --key": [*diff, "--key", "l_orderkey,l_linenumber"],
        "duckdb": [sys.executable, "-c", DUCKDB, a, b, str(scratch / "spill")],
    }
    for engine, command in commands.items():
        if engine.split()[0] not in options.engines.split(","):
            continue
        runs = [measure(command) for _ in range(options.runs)]
        if not all(run[3] for run in runs):
            print(f"{name:8} {engine:13} failed", flush=True)
            continue
        elapsed, cpu, memory, output = min(runs)
        found = rows_only_in_a(engine, output)
        if expected is not None and found != expected:
            sys.exit(f"{engine} found {found} rows instead of {expected}")
        print(f"{name:8} {engine:13} {elapsed:8.2f} {cpu:8.2f} {memory:8} {found:10}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sparkc")
    parser.add_argument("data", type=Path)
    parser.add_argument("scratch", type=Path)
    parser.add_argument("cases", nargs="*", default=["equal", "few"])
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument(
        "--memory", default="1g", help="of sparkc; DuckDB has its default, since spilling doubles its time"
    )
    parser.add_argument("--engines", default="sparkc,duckdb")
    options = parser.parse_args()
    print(f"{'case':8} {'engine':13} {'seconds':>8} {'CPU':>8} {'MiB':>8} {'only in A':>10}")
    for name in options.cases:
        with tempfile.TemporaryDirectory(dir=options.scratch) as scratch:
            run_case(name, options, Path(scratch).resolve())


if __name__ == "__main__":
    main()
