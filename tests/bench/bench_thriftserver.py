"""sparkc's Thrift server beside Spark's, through Hive's JDBC driver (HiveJobs.java). Their answers must be equal.

usage: bench_thriftserver.py TPCH_DIRECTORY RUNS [binary | http ...]
"""

import re
import statistics
import sys
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(1, str(HERE.parent / "external"))
sys.path.insert(1, str(HERE.parent / "support"))
import spark_thrift_server as spark
from hiveserver import TRANSPORTS, Session
from thrift_server import thrift_server

SMALL_ROUNDS = 60
FETCH = "SELECT {} FROM orders WHERE o_orderkey <= 4 * {}"  # a quarter of the keys are in use
DASHBOARD = [
    "SELECT l_returnflag, l_linestatus, sum(l_extendedprice * (1 - l_discount)), count(*) FROM lineitem "
    "WHERE l_quantity > $N GROUP BY ALL",
    "SELECT c_name, sum(o_totalprice) total FROM customer JOIN orders ON c_custkey = o_custkey "
    "WHERE o_orderkey % 50 <> $N GROUP BY c_name ORDER BY total DESC, c_name LIMIT 100",
    "SELECT * FROM orders WHERE o_custkey % 50 = $N",
]


@dataclass
class Job:
    label: str
    queries: list
    rounds: int
    warm_up: int = 1  # rounds before those, for the JVMs
    connections: int = 1
    driver: str = "3.1.3"  # the others may ask for the statement's status before every row


def jobs(transport, runs):
    small = "SELECT r_name, count(*) FROM nation JOIN region ON n_regionkey = r_regionkey GROUP BY r_name"
    yield Job("`SELECT 1`", ["SELECT 1"], SMALL_ROUNDS, SMALL_ROUNDS)
    yield Job("Join and group `nation` and `region`", [small], SMALL_ROUNDS, SMALL_ROUNDS)
    yield Job("Fetch a million rows of three columns", [FETCH.format("o_orderkey, o_custkey, o_clerk", 10**6)], runs)
    yield Job("Fetch a million rows of all nine", [FETCH.format("*", 10**6)], runs)
    if transport == "http":  # Spark takes minutes for the rest
        return
    for release in "4.0.1", "2.3.10":
        yield Job(f"Fetch 100,000 of these with driver {release}", [FETCH.format("*", 10**5)], runs, driver=release)
    yield Job("50 clients at once, three queries each", DASHBOARD, 1, 0, 50)


def create_tables(port, transport, data):
    with Session(TRANSPORTS[transport](port)) as session:
        for name in "nation", "region", "customer", "orders", "lineitem":
            session.sql(f"CREATE TABLE {name} USING parquet LOCATION '{data}/{name}.parquet'")


def measure(url, job):
    """The median of the milliseconds, and the set of answers."""
    arguments = url, job.connections, job.warm_up + job.rounds, *job.queries
    done = spark.java(HERE / "HiveJobs.java", *arguments, release=job.driver)
    assert not done.returncode, done.stderr[-3000:]
    lines = [line.split() for line in done.stdout.splitlines()]
    seconds = statistics.median(float(line[0]) for line in lines[job.warm_up :])
    return 1000 * seconds, {tuple(line[1:]) for line in lines}


def compare(transport, data, runs):
    with (
        thrift_server(transport, {"spark.driver.memory": "1g"}) as server,
        spark.started(transport, {"spark.driver.memory": "8g"}) as spark_port,
    ):
        ports = server.port, spark_port
        for port in ports:
            create_tables(port, transport, data)
        for job in jobs(transport, runs):
            (ours, answers), (theirs, expected) = (measure(spark.url(port, transport), job) for port in ports)
            assert len(answers) == 1 and answers == expected, (job.label, answers, expected)
            print(f"| {job.label}, {transport} | {ours:,.1f} | {theirs:,.1f} | {ours / theirs:.2f} |", flush=True)
        peak_kib = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1]
        print(f"| Peak memory of the server in MB, {transport} | {int(peak_kib) * 1024 / 1e6:,.0f} | | |", flush=True)


def main(data, runs, *transports):
    print("| Milliseconds | sparkc | Spark | Ratio |\n|---|---:|---:|---:|")
    for transport in transports or TRANSPORTS:
        compare(transport, Path(data).resolve(), int(runs))


if __name__ == "__main__":
    main(*sys.argv[1:])
