#!/usr/bin/env python3
"""TPC-H over Parquet, Delta, Delta with deletion vectors, and Iceberg; a selective query on many files; writing; MERGE.

usage: bench_lakehouse.py SPARKC DATA RUNS ENGINE,… [QUERY,…]
ENGINE: sparkc polars sail, and spark for merges. QUERY: 1 to 22, planning, writing, merge, iceberg_merge.
For a merge alone, DATA may be the TPC-H files.

lakehouse.py makes DATA. Each variant has a process, and they take turns at every run of a query, because a machine's
speed drifts. A failed query or a wrong answer is reported and has no time; if it is sparkc's, the exit status is 1.
"""

import contextlib
import math
import os
import pickle
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import delta_merging
from delta_writing import APPENDS, append_times, write_times
from lakehouse import FILES, WANTED_ID, iceberg_tables, tpch

VARIANTS = {"parquet": "parquet", "delta": "delta", "vectors": "delta", "iceberg": "iceberg"}  # and their formats
failed_engines = set()


def polars():
    import polars as pl
    from deltalake import DeltaTable

    context, snapshots = pl.SQLContext(), {}

    def scan_delta(path):
        if path in snapshots:
            snapshots[path].update_incremental()
        else:
            snapshots[path] = DeltaTable(path)
        return pl.scan_delta(snapshots[path])

    def scan_iceberg(path):
        return pl.scan_iceberg(iceberg_tables.iceberg_peer.load(path))

    def register(name, kind, path):
        context.register(name, {"delta": scan_delta, "iceberg": scan_iceberg}.get(kind, pl.scan_parquet)(path))

    def write(kind, path, text):
        rows = context.execute(text)
        return (
            rows.sink_delta(path)
            if kind == "delta"
            else rows.sink_parquet(f"{path}/0.parquet", compression="snappy", mkdir=True)
        )

    def query(text):
        if not (merge := re.match(r"MERGE INTO delta.`(.*)` t USING (\w+) s ON (.*?) WHEN", text)):
            return context.execute(text).collect().rows()
        source = context.execute(f"SELECT * FROM {merge[2]}").collect()
        merger = DeltaTable(merge[1]).merge(source, merge[3], "s", "t")
        return merger.when_matched_update_all().when_not_matched_insert_all().execute().items()

    return register, query, write


def sail():
    from pysail.spark import SparkConnectServer
    from pyspark.sql import SparkSession

    server = SparkConnectServer()
    server.start()
    spark = SparkSession.builder.remote(f"sc://localhost:{server.listening_address[1]}").getOrCreate()
    spark.server = server
    return pyspark_engine(spark)


def spark(is_for_iceberg=False):
    """The release that the table format is built for, as `make interop` installs it."""
    sys.path[:0] = [str(Path(__file__).parents[1] / name) for name in ("external", "support")]
    import iceberg_scenarios
    import servers

    sys.path.insert(0, str(servers.iceberg_pyspark() if is_for_iceberg else servers.delta_pyspark()))
    os.environ["SPARK_HOME"] = f"{sys.path[0]}/pyspark"
    import real_spark

    settings = {
        "spark.master": "local[*]",
        "spark.driver.memory": "8g",
        "spark.driver.extraJavaOptions": "",
        "spark.driver.extraClassPath": servers.iceberg_class_path() if is_for_iceberg else servers.delta_class_path(),
        "spark.sql.shuffle.partitions": "8",
    }
    delta = {
        "spark.databricks.delta.snapshotPartitions": "2",
        "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
    }
    settings |= iceberg_scenarios.settings("file:///") if is_for_iceberg else delta
    return pyspark_engine(real_spark.start(servers.BUILD / "bench-scratch", settings))


def pyspark_engine(spark):
    def register(name, kind, path):
        spark.read.load(path, kind).createOrReplaceTempView(name)

    return (
        register,
        lambda text: spark.sql(text).collect(),
        lambda kind, path, text: spark.sql(text).write.save(path, kind),
    )


def serve(register, query, write):
    """Answers each line of the input as `sparkc sql` does."""
    for line in sys.stdin:
        begun, text, rows = time.perf_counter(), line.rstrip(";\n"), []
        if view := re.match(r"CREATE TEMPORARY VIEW (\w+) USING (\w+) OPTIONS \(path '(.*)'\)", text):
            register(*view.groups())
        elif created := re.match(r"CREATE TABLE \w+ USING (\w+) LOCATION '(.*)' AS (.*)", text):
            write(*created.groups())
        elif table := re.search(r"(?<!INTO )(delta|iceberg)\.`(.*)`", text):
            register("t", *table.groups())
            rows = query(text.replace(table[0], "t"))
        else:
            rows = query(text)
        took = time.perf_counter() - begun
        sys.stdout.writelines("\t".join("NULL" if v is None else str(v) for v in row) + "\n" for row in rows)
        print(f"Time taken: {took:.4f} seconds", flush=True)


class Session(contextlib.AbstractContextManager):
    """An engine's process. It ends with a failed statement, and the next one starts another."""

    def __init__(self, engine, variant, views=()):
        self.engine, self.variant, self.views, self.process = engine, variant, views, None

    def __exit__(self, *_):
        if self.process:
            self.process.kill()
            self.process.communicate()
        self.process = None

    def start(self):
        sparkc = [sys.argv[1], "sql", "--driver-memory", os.environ.get("MEMORY") or "8g"]
        command = sparkc if self.engine == "sparkc" else [sys.executable, "-Wignore", __file__, self.engine]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        self.process = subprocess.Popen(command, **pipes, text=True, env=os.environ | {"RUST_LOG": "off"})
        for view in self.views:
            self.ask(view)

    def ask(self, text):
        print(re.sub(r"--.*|[\n;]", " ", text) + ";", file=self.process.stdin, flush=True)
        lines = []
        for line in self.process.stdout:
            if line.startswith("Time taken: "):
                return float(line.split()[2]), [row.split("\t") for row in lines]
            lines.append(line.rstrip("\n"))
        self.__exit__()
        raise EOFError(" ".join(lines)[:200] or "its process has ended")

    def seconds(self, name, text, expected):
        try:
            if not self.process:
                self.start()
            took, rows = self.ask(text)
            slack = 1.01 if self.engine == "sail" else 0.51  # in the last digit: Sail truncates quotients
            if expected is None or not (problem := tpch.same(rows, expected, slack)):
                return took
        except EOFError as e:
            problem = e
        print(f"  {self.engine} {self.variant} {name}: {problem}", file=sys.stderr)
        failed_engines.add(self.engine)
        return math.nan

    def peak_mb(self):
        if not self.process:
            return math.nan
        return int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[1]) / 1024


def best(values):
    return math.nan if any(map(math.isnan, values)) else min(values)


def show(name, cells):
    texts = (f"{cell:.3f}".replace("nan", "-") if isinstance(cell, float) else cell for cell in cells)
    print(f"{name:<20}" + "".join(f"{text:>10}" for text in texts), flush=True)


def tpch_times(engine, data, runs, queries):
    """For each query, the time of each variant."""
    answers, times = pickle.loads((data / "answers.pickle").read_bytes()), {}
    with contextlib.ExitStack() as stack:
        sessions = []
        for name, kind in VARIANTS.items():
            views = [f"CREATE TEMPORARY VIEW {t} USING {kind} OPTIONS (path '{data / name / t}')" for t in tpch.TABLES]
            sessions.append(stack.enter_context(Session(engine, name, views)))
        for n in queries:
            turns = [[s.seconds(f"q{n}", tpch.text(n), answers[s.variant][n - 1]) for s in sessions] for _ in runs]
            times[n] = [best(column) for column in zip(*turns, strict=True)]
    return times


def compare_tpch(engines, data, runs, queries):
    times = {engine: tpch_times(engine, data, runs, queries) for engine in engines}
    rows = {f"q{n}": [t for engine in engines for t in times[engine][n]] for n in queries}
    complete = [row for row in rows.values() if not math.isnan(sum(row))]
    if complete:
        rows[f"total of {len(complete)}"] = [sum(column) for column in zip(*complete, strict=True)]
    print(f"\nTPC-H, best of {len(runs)}, seconds; the vectors delete 1 % of the rows\n")
    show("", [engine for engine in engines for _ in VARIANTS])
    show("query", [*VARIANTS] * len(engines))
    for name, row in rows.items():
        show(name, row)
    print("\nratio of the total to the engine's own over Parquet; sparkc's targets are 1.1, 1.25 and 1.1\n")
    show("", ["delta", "vectors", "iceberg", "queries"])
    for engine in engines:
        if answered := [row for row in times[engine].values() if not math.isnan(sum(row))]:
            parquet, *others = map(sum, zip(*answered, strict=True))
            show(engine, [*(total / parquet for total in others), len(answered)])


def planning(engine, source):
    with tempfile.TemporaryDirectory() as scratch, Session(engine, source.name) as session:
        table = shutil.copytree(source, Path(scratch, "t"))
        query = f"SELECT count(*), sum(quantity) FROM delta.`{table}` WHERE id = {WANTED_ID}"
        first = session.seconds("first", query, [(1, 7)]), session.peak_mb()
        shutil.move(next(table.glob("*.json")), table / "_delta_log")
        return *first, session.seconds("next", query, [(2, 14)]), session.peak_mb()


def iceberg_planning(engine, table):
    """Its paths are absolute, so it is not copied, and the second query has no commit before it."""
    query = f"SELECT count(*), sum(quantity) FROM iceberg.`{table}` WHERE id = {WANTED_ID}"
    with Session(engine, table.name) as session:
        first = session.seconds("first", query, [(1, 7)]), session.peak_mb()
        return *first, session.seconds("next", query, [(1, 7)]), session.peak_mb()


def compare_planning(engines, data, runs):
    print(f"\none of {FILES:,} files, best of {len(runs)}: a process's first query, and the next after a commit")
    print("sparkc's targets for the first are 1 s and 200 MB\n")
    show("log", ["first s", "peak MB", "next s", "peak MB"])
    for log in ("checkpoint", "commits", "manifests"):
        for engine in engines:
            results = [(iceberg_planning if log == "manifests" else planning)(engine, data / log) for _ in runs]
            show(f"{log:<11}{engine}", [best(column) for column in zip(*results, strict=True)])


def compare_writing(engines, data, runs):
    times = write_times(Session, engines, data / "parquet/lineitem", runs)
    print(f"\nwriting lineitem, best of {len(runs)}, seconds; sparkc's target for the ratio is 1.1\n")
    show("", ["parquet", "delta", "ratio"])
    for engine in engines:
        parquet, delta = (best(times[engine, kind]) for kind in ("parquet", "delta"))
        show(engine, [parquet, delta, delta / parquet])
    print(f"\nappending a row, median of {len(runs)}, milliseconds; the target for the ratio is 1.5\n")
    show("", ["10th", f"{APPENDS}th", "ratio"])
    for name, (early, late) in append_times(Session, runs).items():
        show(f"{name} of ten", [early * 1000, late * 1000, late / early])


def compare_merging(name, merge_times, engines, data, runs):
    print(f"\n{name}: MERGE of 1 % into lineitem, best of {len(runs)}")
    print("sparkc's targets are 10 for Spark and 2 for others\n")
    show("", ["seconds", "ratio", "peak MB"])
    lineitem = data / ("parquet/lineitem" if (data / "parquet").exists() else "lineitem.parquet")
    for engine, variant, seconds, peak_mb in merge_times(Session, engines, lineitem, runs):
        if engine == engines[0]:
            first = best(seconds)
        if math.isnan(best(seconds)):
            failed_engines.add(engine)
        show(
            f"{variant:<11}{engine}", [best(seconds), best(seconds) / first, math.nan if engine == "spark" else peak_mb]
        )


def main():
    data, runs, engines = Path(sys.argv[2]).resolve(), range(int(sys.argv[3])), sys.argv[4].split(",")
    names = " ".join(sys.argv[5:]).replace(",", " ").split()
    if not names or "merge" in names:
        compare_merging("Delta", delta_merging.merge_times, engines, data, runs)
    if not names or "iceberg_merge" in names:
        compare_merging("Iceberg", iceberg_tables.merge_times, [e for e in engines if e != "polars"], data, runs)
    engines = [engine for engine in engines if engine != "spark"]
    if queries := [n for n in tpch.QUERIES if not names or str(n) in names or f"q{n}" in names]:
        compare_tpch(engines, data, runs, queries)
    if not names or "planning" in names:
        compare_planning(engines, data, runs)
    if not names or "writing" in names:
        compare_writing(engines, data, runs)
    return "sparkc" in failed_engines


if __name__ == "__main__":
    if len(sys.argv) > 2:
        sys.exit(main())
    try:
        serve(*{"polars": polars, "sail": sail, "spark": spark, "spark_iceberg": lambda: spark(True)}[sys.argv[1]]())
    except BaseException as e:  # a panic of Rust is no Exception
        print(repr(e), flush=True)
    os._exit(0)  # servers in threads would keep it
