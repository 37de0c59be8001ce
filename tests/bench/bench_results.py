"""Seconds to receive a query's rows through `sparkc sql` and through the C API, beside DuckDB and Polars.

usage: bench_results.py BUILD TPCH_DATA RUNS
"""

import ctypes
import subprocess
import sys
import time
from pathlib import Path

import duckdb
import polars
import pyarrow

CORES = 2
STREAM_BYTES = 5 * ctypes.sizeof(ctypes.c_void_p)  # of struct ArrowArrayStream
TABLES = ("nation", "orders", "lineitem")


class Library:
    def __init__(self, path):
        self.c = ctypes.CDLL(str(path))
        self.c.sparkc_open.restype, self.c.sparkc_sql.restype = ctypes.c_void_p, ctypes.c_bool
        settings = (ctypes.c_char_p * 5)(b"spark.master", b"local[%d]" % CORES, b"spark.driver.memory", b"8g", None)
        self.error = ctypes.byref(ctypes.c_void_p())
        self.session = ctypes.c_void_p(self.c.sparkc_open(settings, self.error))

    def batches(self, statement):
        stream = ctypes.create_string_buffer(STREAM_BYTES)
        assert self.c.sparkc_sql(self.session, statement.encode(), stream, self.error), statement
        return pyarrow.RecordBatchReader._import_from_c(ctypes.addressof(stream))


def best(action, runs):
    times = []
    for _ in range(runs):
        begun = time.perf_counter()
        action()
        times.append(time.perf_counter() - begun)
    return min(times)


def ways(build, library, db, path):
    """Pairs of sparkc's way and those of its peers. The time of `sparkc sql` includes its start."""
    ours, theirs = f"SELECT * FROM parquet.`{path}`", f"FROM '{path}'"
    command = [build / "sparkc", "sql", "-S", "--master", f"local[{CORES}]", "--driver-memory", "8g", "-e", ours]
    yield (
        "as text",
        lambda: subprocess.run(command, stdout=subprocess.DEVNULL, check=True),
        lambda: db.execute(f"COPY ({theirs}) TO '/dev/null' (FORMAT csv, DELIMITER '\t', USE_TMP_FILE false)"),
        lambda: polars.scan_parquet(path).sink_csv("/dev/null", separator="\t"),
    )
    yield (
        "as Arrow",
        lambda: library.batches(ours).read_all(),
        lambda: db.sql(theirs).to_arrow_table(),
        lambda: polars.read_parquet(path),
    )


def main(build, data, runs):
    library, db = Library(build / "libsparkc.so"), duckdb.connect(config={"threads": CORES})
    print(f"{'seconds':20}{'sparkc':>10}{'duckdb':>10}{'polars':>10}{'ratio':>8}")
    for table in TABLES:
        for name, *actions in ways(build, library, db, data / f"{table}.parquet"):
            times = [best(action, runs) for action in actions]
            cells = "".join(f"{seconds:10.4f}" for seconds in times)
            print(f"{table + ' ' + name:20}{cells}{times[0] / min(times[1:]):8.2f}", flush=True)


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), int(sys.argv[3]))
