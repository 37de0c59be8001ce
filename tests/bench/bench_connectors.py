"""Reads and aggregates a table through the same connector or JDBC driver in sparkc and Spark (connector_jobs.py).

usage: bench_connectors.py ROWS REPEATS [mongodb | cassandra | postgresql ...]

It needs the packages that `make interop ONLY=connectors` installs.
"""

import json
import statistics
import sys
import tempfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(1, str(HERE.parent / "external"))
import databases
from connector_servers import SERVERS, submit

DEADLINE_S = 1200
FIGURES = {"submit to the answer": slice(1), "first query": slice(1, 2), "median of repeats": slice(2, None)}


def measure(name, scratch, rows, repeats):
    """The seconds until the first answer and those of each query, in sparkc and in Spark."""
    answers = []

    def run(engine, *arguments):
        job = HERE / "connector_jobs.py", name, server.port, rows, *arguments
        submitted = time.monotonic()
        done = submit(engine, "local[2]", server, scratch, *job, deadline_s=DEADLINE_S)
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
        starts, ends, results = zip(*json.loads(done.stdout.splitlines()[-1]), strict=True)
        answers.extend(results)
        assert all(result == answers[0] for result in results), (name, engine, results, answers[0])
        return [ends[0] - submitted, *(end - start for start, end in zip(starts, ends, strict=True))]

    with databases.started(SERVERS[name]) as server:
        server.reset()
        run("spark", 2, "load")  # its queries warm the server, which would otherwise favor the second engine
        assert sum(group[1] for group in answers[0]) == int(rows), answers[0]
        run("sparkc", 0)  # it compiles its classes once on a machine
        return run("sparkc", repeats), run("spark", repeats)


def main(rows, repeats, *names):
    print(f"| Seconds for {int(rows):,} rows | sparkc | Spark | Ratio |\n|---|---:|---:|---:|")
    with tempfile.TemporaryDirectory() as directory:
        for name in names or SERVERS:
            times = measure(name, Path(directory), rows, repeats)
            for label, queries in FIGURES.items():
                ours, theirs = (statistics.median(seconds[queries]) for seconds in times)
                print(f"| {name}, {label} | {ours:.2f} | {theirs:.2f} | {ours / theirs:.2f} |", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
