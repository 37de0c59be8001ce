"""Times of writing lineitem and of small appends, for bench_lakehouse.py. Polars writes Delta through `deltalake`."""

import contextlib
import shutil
import statistics
import tempfile
import time

APPENDS, AROUND = 1000, 5


def write_times(open_session, engines, source, runs):
    """The seconds of each run by engine and format. All take turns."""
    times = {(engine, kind): [] for engine in engines for kind in ("parquet", "delta")}
    view = f"CREATE TEMPORARY VIEW lineitem USING parquet OPTIONS (path '{source}')"
    with contextlib.ExitStack() as stack, tempfile.TemporaryDirectory() as scratch:
        sessions = {engine: stack.enter_context(open_session(engine, "writing", [view])) for engine in engines}
        for run in runs:
            for (engine, kind), seconds in times.items():
                path = f"{scratch}/{engine}-{kind}-{run}"
                text = f"CREATE TABLE {kind}{run} USING {kind} LOCATION '{path}' AS SELECT * FROM lineitem"
                seconds.append(sessions[engine].seconds(kind, text, []))
                shutil.rmtree(path, ignore_errors=True)
    return times


def append_times(open_session, runs):
    """Seconds of the ten appends around the tenth and around the 1,000th. One of each ten writes a checkpoint."""
    results = {"median": [], "mean": [], "slowest": []}
    for _ in runs:
        with tempfile.TemporaryDirectory() as scratch, open_session("sparkc", "appending") as session:
            young, old = (f"delta.`{scratch}/{name}`" for name in ("young", "old"))
            for table, count in ((old, APPENDS), (young, 10)):
                session.seconds("create", f"CREATE TABLE {table} (id INT, s STRING) USING delta", [])
                for n in range(count - AROUND):
                    append(session, table, n)
            turns = [[append(session, table, n) for table in (young, old)] for n in range(2 * AROUND)]
            for rows, summary in zip(results.values(), (statistics.median, statistics.mean, max), strict=True):
                rows.append([summary(column) for column in zip(*turns, strict=True)])
    return {name: [statistics.median(column) for column in zip(*rows, strict=True)] for name, rows in results.items()}


def append(session, table, n):
    """The engine's own report is in whole milliseconds."""
    begun = time.perf_counter()
    session.ask(f"INSERT INTO {table} VALUES ({n}, 'row {n}')")
    return time.perf_counter() - begun
