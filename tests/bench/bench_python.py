"""Python functions and RDDs in sparkc, Sail, Spark and plain Python. python_jobs.py is the program that they run.

usage: bench_python.py SPARKC SCALE RUNS ENGINE,… [QUERY,…]   (ENGINE: sparkc sail spark plain)
"""

import contextlib
import json
import math
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy
import pyarrow
from bench_connect import BIN, ENVIRONMENT, HERE, SPARK_ON_LOOPBACK, connect_server, seconds
from pyarrow import compute, parquet
from python_jobs import CORES, FIRST, QUERIES, RDDS

ENGINES = ("sparkc", "sail", "spark", "plain")
ROWS, LINES, LINKS = 10_000_000, 500_000, 250_000  # at scale 1; a line has ten words
WARM_UP_SHARE = 0.1
QUERY_DEADLINE_S = 300
# By default, Spark 4.2.0 hangs in a udf of a Parquet column: it sends a schema that its worker does not expect.
SPARK_WORKAROUND = ("--conf", "spark.sql.execution.arrow.pythonUDF.columnarInput.enabled=false")
# What somebody would set who runs Spark on one machine. sparkc gets the same.
TUNING = {"spark.sql.shuffle.partitions": CORES, "spark.sql.execution.arrow.pyspark.enabled": "true"}
IMPORTS = {"first-row": "pyspark.worker, pyarrow", "first-pandas": "pyspark.worker, pyarrow, pandas"}


# ---- data ----


def joined(*parts):
    return compute.binary_join_element_wise(
        *(p if isinstance(p, str) else pyarrow.array(p).cast("str") for p in parts), ""
    )


def write_table(directory, rows, random):
    directory.mkdir()
    n = rows // (4 * CORES)
    for i in range(4 * CORES):
        columns = {
            "shop": random.integers(max(rows // 2000, 1), size=n),
            "region": random.integers(100, size=n),
            "cents": random.integers(100_000, size=n),
            "degrees": random.normal(60, 20, size=n),
            "address": joined("user", random.integers(10**6, size=n), "@host", random.integers(1000, size=n), ".org"),
        }
        parquet.write_table(pyarrow.table(columns), directory / f"{i}.parquet")


def write_lines(path, lines):
    path.write_text("\n".join(lines.to_pylist()) + "\n")


def generate(directory, scale):
    directory.mkdir()
    random = numpy.random.default_rng(0)
    rows, lines, links = (int(n * scale) for n in (ROWS, LINES, LINKS))
    write_table(directory / "table", rows, random)
    words = (joined("w", random.zipf(1.2, size=lines) % 100_000) for _ in range(10))
    write_lines(directory / "words.txt", compute.binary_join_element_wise(*words, " "))
    sources, targets = random.integers(max(links // 10, 1), size=(2, links))
    write_lines(directory / "links.txt", joined(sources, " ", targets))


# ---- running ----


@contextlib.contextmanager
def launcher(engine, binary, scratch):
    """Yields the command that starts a program, and its environment."""
    env = ENVIRONMENT | {"PYSPARK_PYTHON": sys.executable}
    options = ["--master", f"local[{CORES}]", "--driver-memory", "8g"]
    options += [word for key, value in TUNING.items() for word in ("--conf", f"{key}={value}")]
    if engine == "sail":
        with connect_server(engine, binary, scratch) as (_, url):
            yield [sys.executable], env | {"SPARK_REMOTE": url}
    elif engine == "spark":
        yield [BIN / "spark-submit", *options, *SPARK_ON_LOOPBACK, *SPARK_WORKAROUND], env
    else:
        yield [binary, "submit", *options] if engine == "sparkc" else [sys.executable], env


def run_program(engine, binary, scratch, runs, queries, jobs="python_jobs.py"):
    """The results of the queries that it has finished."""
    mode = "plain" if engine == "plain" else "spark"
    arguments = [HERE / jobs, mode, scratch, str(runs), str(os.getpid()), *queries]
    with launcher(engine, binary, scratch) as (command, env), tempfile.TemporaryFile("w+") as log:
        options = {"stdout": subprocess.PIPE, "stderr": log, "text": True, "start_new_session": True}
        with subprocess.Popen([*command, *arguments], cwd=scratch, env=env, **options) as program:
            try:
                output = program.communicate(timeout=QUERY_DEADLINE_S * runs * len(queries))[0]
            except BaseException:
                os.killpg(program.pid, signal.SIGKILL)
                raise
        if program.returncode:
            log.seek(0)
            print(f"{engine} failed:\n{log.read()[-2000:]}", file=sys.stderr)
    return [json.loads(line) for line in output.splitlines() if line.startswith('{"query"')]


def import_time(query):
    command = [sys.executable, "-c", f"import os, {IMPORTS[query]}; os._exit(0)"]
    return [{"query": query, "seconds": seconds(lambda: subprocess.run(command, check=True, timeout=60))}]


def can_run(engine, query):
    return query not in RDDS or engine in ("sparkc", "spark")


def measure(engine, binary, scratch, runs, queries):
    """The best result of each query. A first call needs a new engine every time."""
    warm = [query for query in queries if query not in FIRST and can_run(engine, query)]
    results = run_program(engine, binary, scratch, runs, warm) if warm else []
    for query in [query for query in queries if query in FIRST] * runs:
        results += import_time(query) if engine == "plain" else run_program(engine, binary, scratch, 1, [query])
    return {result["query"]: result for result in sorted(results, key=lambda result: -result["seconds"])}


# ---- the report ----


def figure(results, engine, query, key="seconds"):
    return results.get(engine, {}).get(query, {}).get(key)


def print_table(title, queries, columns):
    """`columns` has a function of the query for each heading."""
    print(f"\n{title:24}" + "".join(f"{heading:>10}" for heading in columns))
    for query in queries:
        cells = (cell(query) for cell in columns.values())
        print(f"{query:24}" + "".join(f"{'-':>10}" if x is None else f"{x:10.3f}" for x in cells))


def report(results, queries):
    def column(engine, key="seconds"):
        return lambda query: figure(results, engine, query, key)

    def versus(other, compare=lambda ours, theirs: ours / theirs):
        ours = column("sparkc")
        return lambda query: compare(ours(query), other(query)) if ours(query) and other(query) else None

    times = {engine: column(engine) for engine in results}
    if "plain" in results:
        times["calls"] = column("plain", "calls")
    print_table("seconds", queries, times)
    print_table("CPU seconds", queries, {engine: column(engine, "cpu") for engine in results})
    print_table("sparkc's time divided by", queries, {name: versus(c) for name, c in times.items() if name != "sparkc"})
    if firsts := [query for query in queries if query in FIRST]:
        print_table("seconds beyond imports", firsts, {"sparkc": versus(column("plain"), lambda a, b: a - b)})


def problems(results, queries):
    for query in queries:
        yield from (
            f"{engine} did not finish {query}"
            for engine, own in results.items()
            if can_run(engine, query) and query not in own
        )
        answers = {engine: answer for engine in results if (answer := figure(results, engine, query, "answer"))}
        columns = zip(*answers.values(), strict=True)
        if not all(math.isclose(min(column), max(column), rel_tol=1e-10) for column in columns):
            yield f"The answers to {query} differ: {answers}"


def compare(all_engines, all_queries, generate, measure, binary, scale, runs, engines, queries=""):
    """Runs a suite, which the first four arguments describe. Returns the exit status."""
    engines, queries = engines.split(","), queries.split(",") if queries else list(all_queries)
    if unknown := (set(engines) - set(all_engines)) | (set(queries) - set(all_queries)):
        return f"Unknown: {', '.join(unknown)}. Engines: {', '.join(all_engines)}. Queries: {', '.join(all_queries)}."
    results = {}
    with tempfile.TemporaryDirectory() as scratch:
        generate(Path(scratch, "full"), float(scale))
        generate(Path(scratch, "warm-up"), float(scale) * WARM_UP_SHARE)
        for engine in engines * int(os.environ.get("ROUNDS") or 1):
            print(f"running {engine}", file=sys.stderr, flush=True)
            turn = measure(engine, os.path.abspath(binary), scratch, int(runs), queries)
            best = results.get(engine, turn)
            results[engine] = {q: min(best[q], turn[q], key=lambda r: r["seconds"]) for q in best if q in turn}
    report(results, queries)
    return "\n".join(problems(results, queries)) or 0


if __name__ == "__main__":
    sys.exit(compare(ENGINES, QUERIES, generate, measure, *sys.argv[1:]))
