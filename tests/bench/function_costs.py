"""Nanoseconds a row of every SQL function and cast on one core, beside the peers that have it, the worst ratio first.

usage: function_costs.py SPARKC [REGEX OF NAMES]

The calls are those of functions.txt, and of each also one with constants for its small numbers (`name, constant`) and
one with columns for its literals (`name, varying`). Columns are flat and in random order, and a twentieth of their rows
is null. A peer has a function if the call, as it is or as SQLGlot translates it, returns sparkc's values for the first
rows. Reading the columns is not counted.
"""

import datetime
import decimal
import functools
import math
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import bench_functions
import pyarrow
import sqlglot
from pyarrow import parquet

ROWS, COMPARED_ROWS = 200_000, 300
# A call runs at least RUNS times, and quick ones until they have taken ENOUGH_S. The best time counts.
RUNS, QUICK_RUNS, ENOUGH_S = 2, 20, 0.04
# Below this, the clocks and the subtracted scans decide the ratio.
RESOLUTION_NS = 1.0
LIMIT = 1.5
MEMORY_BYTES = 8 << 30
CAST_FROM = ("l", "i", "d", "p", "b", "digits", "moment", "dt", "ts", "string(d)", "string(dt)")
CAST_TO = ("STRING", "INT", "BIGINT", "FLOAT", "DOUBLE", "DECIMAL(18, 3)", "DECIMAL(30, 6)", "DATE", "TIMESTAMP")
LITERAL = re.compile(r"(?<=[(,] )('[^']*'|\d+)(?=[,)])|(?<=\()('[^']*'|\d+)(?=,)")


class Sparkc:
    def __init__(self, binary: str, directory: Path) -> None:
        self.command = [Path(binary).resolve(), "sql", "-S", *bench_functions.OPTIONS, "-e"]
        self.directory = directory

    def run(self, sql: str) -> str:
        ran = subprocess.run([*self.command, sql], cwd=self.directory, capture_output=True, text=True, timeout=600)
        if ran.returncode:
            raise RuntimeError(ran.stderr.split("\n")[0])
        return ran.stdout

    def make_table(self, more: dict[str, str]) -> pyarrow.Table:
        """`more` has further columns. Returns those of the table that other engines can read."""
        source = f"SELECT *, {', '.join(f'{v} {k}' for k, v in more.items())} FROM ({bench_functions.TABLE})"
        names = [line.split("\t")[0].strip() for line in self.run(f"DESCRIBE {source.format(rows=1)}").splitlines()]
        columns = ", ".join(c if c in more else f"IF(hash(l, '{c}') % 20 = 0, NULL, {c}) {c}" for c in names)
        self.run(f"""CREATE TABLE t USING parquet OPTIONS ('parquet.enable.dictionary' false) AS
            SELECT {columns} FROM (SELECT * FROM ({source.format(rows=ROWS)}) ORDER BY xxhash64(l) LIMIT {ROWS});
            {bench_functions.METRICS}""")
        plain = [c for c in names if c != "v" and not re.match("hll|theta|kll|tuple", c)]
        return parquet.read_table(next(self.directory.glob("*/t")), columns=plain)

    def values(self, query: str) -> list[Any]:
        self.run(f"INSERT OVERWRITE DIRECTORY 'out' USING parquet SELECT * FROM ({query}) q(r) LIMIT {COMPARED_ROWS}")
        return list(parquet.read_table(self.directory / "out").column(0).to_pylist())

    def seconds(self, query: str, runs: int = RUNS) -> float:
        plans = self.run(f"EXPLAIN ANALYZE {query};" * runs).split("== Physical Plan ==")[1:]
        best = min(sum(map(float, re.findall(bench_functions.OPERATOR_MS, plan, re.M))) for plan in plans) / 1000
        enough = min(int(ENOUGH_S / max(best, 1e-9)), QUICK_RUNS)
        return min(best, self.seconds(query, enough)) if enough > runs == RUNS else best


class Peer:
    """An engine with one thread and the table `t` in its memory."""

    dialect = "duckdb"

    def rows(self, query: str) -> pyarrow.Table:
        raise NotImplementedError

    def run(self, query: str) -> None:
        self.rows(query)

    def seconds(self, query: str) -> float:
        took: list[float] = []
        while len(took) < RUNS or (len(took) < QUICK_RUNS and sum(took) < ENOUGH_S):
            begun = time.perf_counter()
            self.run(query)
            took.append(time.perf_counter() - begun)
        return min(took)

    @functools.cache  # noqa: B019 (peers last as long as the process)
    def scan_seconds(self, column: str) -> float:
        return min(self.seconds(f"SELECT {column} FROM t") for _ in range(RUNS))

    def cost_ns(self, query: str, columns: list[str], expected: list[Any]) -> float | None:
        for text in translations(query, self.dialect):
            try:
                if same(self.rows(f"{text} LIMIT {COMPARED_ROWS}").column(0).to_pylist(), expected):
                    return max(self.seconds(text) - min(map(self.scan_seconds, columns)), 0) * 1e9 / ROWS
            except KeyboardInterrupt:
                raise
            except BaseException:  # each engine has its own errors, and Rust's panics are not Exceptions
                continue
        return None


class Duckdb(Peer):
    def __init__(self, path: Path) -> None:
        import duckdb

        self.db = duckdb.connect(config={"threads": 1})
        self.db.execute(f"SET TimeZone = 'UTC'; CREATE TABLE t AS FROM '{path}'")
        self.db.execute("ALTER TABLE t ALTER ts TYPE TIMESTAMP")  # with a zone, it calls ICU for each row

    def rows(self, query: str) -> pyarrow.Table:
        return self.db.sql(query).to_arrow_table()

    def run(self, query: str) -> None:
        self.db.execute(f"EXPLAIN ANALYZE {query}")


class Clickhouse(Peer):
    dialect = "clickhouse"

    def __init__(self, path: Path) -> None:
        from chdb.session import Session

        self.db = Session()
        self.db.query("SET max_threads = 1, session_timezone = 'UTC'")
        self.db.query(f"CREATE TABLE t ENGINE = Memory AS SELECT * FROM file('{path}')")

    def rows(self, query: str) -> pyarrow.Table:
        return self.db.query(query, "ArrowTable")

    def run(self, query: str) -> None:
        self.db.query(query, "Null")


class Polars(Peer):
    def __init__(self, path: Path) -> None:
        import os

        os.environ["POLARS_MAX_THREADS"] = "1"
        import polars

        self.db = polars.SQLContext(t=polars.read_parquet(path), eager=True)

    def rows(self, query: str) -> pyarrow.Table:
        return self.db.execute(query).to_arrow()

    def run(self, query: str) -> None:
        self.db.execute(query)


class Datafusion(Peer):
    dialect = "postgres"

    def __init__(self, path: Path) -> None:
        import datafusion

        self.db = datafusion.SessionContext(datafusion.SessionConfig().with_target_partitions(1))
        self.db.register_record_batches("t", [parquet.read_table(path).to_batches(8192)])

    def rows(self, query: str) -> pyarrow.Table:
        return self.db.sql(query).to_arrow_table()


def translations(query: str, dialect: str) -> Iterator[str]:
    yield query
    try:
        yield sqlglot.transpile(query, read="spark", write=dialect, unsupported_level=sqlglot.ErrorLevel.IGNORE)[0]
    except sqlglot.errors.SqlglotError:
        return


def same(a: Any, b: Any) -> bool:
    """Equal but for the types that the engines choose."""
    numbers = (int, float, decimal.Decimal)
    if isinstance(a, dict) and isinstance(b, dict):
        return same(list(a.values()), list(b.values()))
    if isinstance(a, list | tuple) and isinstance(b, list | tuple):
        return len(a) == len(b) and all(map(same, a, b))
    if isinstance(a, numbers) and isinstance(b, numbers):
        return math.isclose(a, b, rel_tol=1e-12) or (math.isnan(a) and math.isnan(b))
    if isinstance(a, datetime.datetime) and isinstance(b, datetime.datetime):
        return a.replace(tzinfo=None) == b.replace(tzinfo=None)
    return bool((a.encode() if isinstance(a, str) else a) == (b.encode() if isinstance(b, str) else b))


def all_calls() -> tuple[dict[str, str], dict[str, str]]:
    """{name: call}, and {name: expression} of the columns that they need beyond those of the table."""
    calls: dict[str, str] = {}
    columns: dict[str, str] = {}

    def column(expression: str) -> str:
        return columns.setdefault(expression, f"c{len(columns)}")

    for name, call in bench_functions.calls().items():
        calls[name] = call
        if not call.startswith("SELECT") and re.search(r"\b(l|i|d|s|dt|ts|a)\b", call):
            calls[f"{name}, constant"] = re.sub(r"\bn\b", "3", call)
            calls[f"{name}, varying"] = LITERAL.sub(lambda literal: column(literal[0]), call)
    for source in CAST_FROM:
        argument = column(source) if "(" in source else source
        calls |= {f"cast {source} as {to.lower()}": f"CAST({argument} AS {to})" for to in CAST_TO}
    firsts = {call: name for name, call in reversed(calls.items())}
    return {name: call for name, call in calls.items() if firsts[call] == name}, {v: k for k, v in columns.items()}


def main(binary: str, only: str = "") -> None:
    calls, more = all_calls()
    results = []
    resource.setrlimit(resource.RLIMIT_DATA, (MEMORY_BYTES, MEMORY_BYTES))  # a name may mean something else to a peer
    with tempfile.TemporaryDirectory() as scratch:
        sparkc, path = Sparkc(binary, Path(scratch)), Path(scratch, "t.parquet")
        table = sparkc.make_table(more)
        parquet.write_table(table, path)
        peers = {kind.__name__.lower(): kind(path) for kind in (Duckdb, Clickhouse, Polars, Datafusion)}
        for name, call in calls.items():
            if not re.search(only, name):
                continue
            query = call if call.startswith("SELECT") else f"SELECT {call} FROM t"
            try:
                ns = sparkc.seconds(query) * 1e9 / ROWS
            except RuntimeError:
                continue  # a cast that Spark has not, or an argument that must be constant
            columns = [c for c in table.column_names if re.search(rf"\b{c}\b", call)] or ["l"]
            try:
                expected = sparkc.values(query)
                costs = [(peer.cost_ns(query, columns, expected), key) for key, peer in peers.items()]
            except (RuntimeError, pyarrow.ArrowException):
                costs = []  # a type that Parquet has not
            best_ns, best = min(((cost, key) for cost, key in costs if cost is not None), default=(0.0, ""))
            ratio = max(ns, RESOLUTION_NS) / max(best_ns, RESOLUTION_NS) if best else 0
            print(f"{name}: {ns:.1f} and {best_ns:.1f}", file=sys.stderr)
            results.append((ratio, ns, name, best_ns, best, call))
    print(f"{'function':<34}{'sparkc':>8}{'peer':>8}{'ratio':>7}")
    for ratio, ns, name, best_ns, best, call in sorted(results, reverse=True):
        compared = f"{best_ns:8.1f}{ratio:7.2f} {best:<11}" if best else " " * 27
        print(f"{name:<34}{ns:8.1f}{compared}{call[:56]}")
    ratios = [ratio for ratio, *_ in results if ratio]
    if ratios:
        print(f"{len(ratios)} of {len(results)} calls have a peer. Their geometric mean is", end=" ")
        print(f"{statistics.geometric_mean(ratios):.2f}, and {sum(r > LIMIT for r in ratios)} are above {LIMIT}.")


if __name__ == "__main__":
    main(*sys.argv[1:]) if 2 <= len(sys.argv) <= 3 else sys.exit(__doc__)
