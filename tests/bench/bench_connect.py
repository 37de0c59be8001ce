"""Spark Connect servers side by side, all through the same stock PySpark client.

usage: bench_connect.py SPARKC TPCH_DATA RUNS ENGINE,…   (ENGINE: sparkc sail spark)
"""

import contextlib
import json
import os
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import numpy
import pandas
import suites
from pyspark.sql import SparkSession, functions

HERE = Path(__file__).resolve().parent
BIN = Path(sys.executable).parent
START_DEADLINE_S = 300
STEP_DEADLINE_S = 150
ENVIRONMENT = os.environ | {"PATH": f"{BIN}:{os.environ['PATH']}", "SPARK_LOCAL_IP": "127.0.0.1"}
SPARK_ON_LOOPBACK = ("--conf", "spark.ui.enabled=false", "--conf", "spark.driver.bindAddress=127.0.0.1")
INLINE_BYTES = "spark.sql.session.localRelationCacheThreshold"
CHAIN = """
import time
from pyspark.sql import SparkSession, functions as F
spark = SparkSession.builder.getOrCreate()
for n in 250, 500, 1000:
    begun, df = time.perf_counter(), spark.range(10)
    for i in range(n):
        df = df.withColumn(f"c{i}", F.col("id") + i)
    df.collect()
    print(f"sparkc submit, a chain of {n} withColumn calls and collect: {time.perf_counter() - begun:.3f} s")
"""


def command(engine, binary, port):
    if engine == "sparkc":
        return [binary, "connect", "--port", str(port), "--master", "local[2]", "--driver-memory", "8g"]
    if engine == "sail":
        return [str(BIN / "sail"), "spark", "server", "--ip", "127.0.0.1", "--port", str(port)]
    settings = [f"spark.connect.grpc.binding.port={port}", "spark.connect.grpc.binding.address=127.0.0.1"]
    return [
        *(str(BIN / "spark-submit"), "--master", "local[2]", "--driver-memory", "8g", *SPARK_ON_LOOPBACK),
        *(word for setting in settings for word in ("--conf", setting)),
        *("--class", "org.apache.spark.sql.connect.service.SparkConnectServer", "spark-internal"),
    ]


def wait_for_port(port, server):
    deadline = time.monotonic() + START_DEADLINE_S
    while server.poll() is None and time.monotonic() < deadline:
        with socket.socket() as probe:
            if not probe.connect_ex(("127.0.0.1", port)):
                return
        time.sleep(0.001)
    raise RuntimeError("the server did not start")


@contextlib.contextmanager
def connect_server(engine, binary, scratch):
    """Yields its process and its address."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(command(engine, binary, port), cwd=scratch, env=ENVIRONMENT, **quiet) as server:
        try:
            wait_for_port(port, server)
            yield server, f"sc://localhost:{port}"
        finally:
            server.terminate()


def seconds(action):
    begun = time.perf_counter()
    action()
    return time.perf_counter() - begun


def chain(spark):
    df = spark.range(10)
    for i in range(300):
        df = df.withColumn(f"c{i}", functions.col("id") + i)
        assert len(df.schema) == i + 2


def beside_long_query(spark, url):
    other = SparkSession.builder.remote(url).create()
    long_query = "SELECT max(sha2(CAST(id AS STRING), 256)) FROM range(0, 40000000, 1, 4)"
    busy = threading.Thread(target=other.sql(long_query).collect)
    busy.start()
    time.sleep(0.5)
    took = [seconds(spark.sql("SELECT 1").collect) for _ in range(10)]
    busy.join()
    other.stop()
    return max(took)


def tpch(spark, data, runs):
    tables, queries = suites.tables("tpch", data), suites.queries("tpch", "")
    for name, (_, path) in tables.items():
        spark.read.parquet(path).createOrReplaceTempView(name)
    total = 0
    for _, before, query, after in queries:
        for statement in before:
            spark.sql(statement).collect()
        total += min(seconds(lambda q=query: spark.sql(q).toArrow()) for _ in range(runs))
        for statement in after:
            spark.sql(statement).collect()
    return total


def inline(spark, action):
    """With local data inside the plan, as under Sail's default and sparkc submit, instead of uploaded before it."""
    before = spark.conf.get(INLINE_BYTES)
    spark.conf.set(INLINE_BYTES, 64 << 20)
    try:
        return action()
    finally:
        spark.conf.set(INLINE_BYTES, before)


def steps(spark, url, data, runs):
    def best(action):
        return lambda: min(seconds(action) for _ in range(runs))

    n = 1_000_000
    rows = pandas.DataFrame({"a": numpy.arange(n), "b": numpy.arange(n) / 7, "c": numpy.arange(n).astype(str)})
    total = functions.sum("b"), functions.max("c")

    def create():
        rows["a"] += 1  # no server has seen these rows
        return seconds(lambda: spark.createDataFrame(rows).agg(*total).collect())

    def best_create():
        return min(create() for _ in range(runs))

    return {
        "round trip": lambda: statistics.median(seconds(lambda: spark.sql("SELECT 1").collect()) for _ in range(200)),
        "toArrow of lineitem": best(lambda: spark.read.parquet(f"{data}/lineitem.parquet").toArrow()),
        "createDataFrame of 1M": best_create,
        "the same, inside the plan": lambda: inline(spark, best_create),
        "SELECT 1 beside a long query": lambda: beside_long_query(spark, url),
        "TPC-H": lambda: tpch(spark, data, runs),
        "300 withColumn and schema": lambda: seconds(lambda: chain(spark)),
    }


class Overdue(BaseException):
    """No handler of the client catches it."""


def on_alarm(*_):
    raise Overdue


def run_steps(engine, todo, times):
    """False if a step missed its deadline; the server may then be busy for good."""
    signal.signal(signal.SIGALRM, on_alarm)
    for name, step in todo.items():
        signal.alarm(STEP_DEADLINE_S)
        try:
            times[name] = step()
            print(f"{engine}, {name}: {times[name]:.4f} s", file=sys.stderr, flush=True)
        except Overdue:
            print(f"{engine}, {name}: not finished after {STEP_DEADLINE_S} s", file=sys.stderr)
            return False
        except Exception as error:
            print(f"{engine}, {name}: {str(error)[:200]}", file=sys.stderr)
        finally:
            signal.alarm(0)
    return True


def measure(engine, binary, data, runs, scratch):
    begun = time.perf_counter()
    with connect_server(engine, binary, scratch) as (server, url):
        spark = SparkSession.builder.remote(url).create()
        spark.sql("SELECT 1").collect()
        times = {"start to first answer": time.perf_counter() - begun}
        if run_steps(engine, steps(spark, url, data, runs), times):
            spark.stop()
        else:
            spark.client.set_retry_policies([])
            server.kill()
        return times


def main(binary, data, runs, engines):
    import pyspark.sql.connect.session  # noqa: F401  (not part of any server's start)

    sys.setrecursionlimit(10000)
    binary, data = os.path.abspath(binary), os.path.abspath(data)
    with tempfile.TemporaryDirectory() as scratch:
        names = [e for e in engines.split(",") if e in ("sparkc", "sail", "spark")]
        times = {engine: measure(engine, binary, data, int(runs), scratch) for engine in names}
        print(f"{'milliseconds':30}" + "".join(f"{engine:>12}" for engine in times))
        for step in dict.fromkeys(step for each in times.values() for step in each):
            cells = (f"{1000 * t[step]:12.1f}" if step in t else f"{'failed':>12}" for t in times.values())
            print(f"{step:30}" + "".join(cells), flush=True)
        direct = [sys.executable, HERE / "engines.py", "sparkc", binary, "tpch", data, scratch, runs]
        each = json.loads(subprocess.run(direct, stdout=subprocess.PIPE, check=True).stdout.splitlines()[-1])
        print(f"TPC-H in sparkc sql: {1000 * sum(each['times'].values()):.1f} ms", flush=True)
        Path(scratch, "chain.py").write_text(CHAIN)
        env = os.environ | {"PYSPARK_PYTHON": sys.executable}
        subprocess.run([binary, "submit", "chain.py"], cwd=scratch, env=env, check=True, timeout=STEP_DEADLINE_S)


if __name__ == "__main__":
    main(*sys.argv[1:])
