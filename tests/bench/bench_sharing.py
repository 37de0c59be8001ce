"""What the users of one server cost each other: waiting, permission checks, and memory that stays after a load.

usage: bench_sharing.py RUNS [waiting | checks | memory ...]
"""

import contextlib
import os
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[1:1] = [str(TESTS / "support"), str(TESTS / "python")]
from hiveserver import ENDLESS
from team import settings_in, team_in
from thrift_server import thrift_server

CLIENTS = 100
REST_S = 30
PAUSE_S = 0.15  # long queries still yield their cores to a query that follows another sooner
TABLE = "CREATE TABLE {} AS SELECT id % 100 AS k, hash(id) AS v, md5(string(id)) AS s FROM range({})"
SMALL = ["SELECT count(*) FROM range(1000)", *(f"SELECT k, sum(v) FROM {t} GROUP BY k" for t in ("small", "large"))]
LOAD = [
    "SELECT k, count(DISTINCT v), max(s) FROM small GROUP BY k",
    "SELECT count(*) FROM small a JOIN small b USING (s)",
    "SELECT * FROM small ORDER BY s LIMIT 2000",
]


@contextlib.contextmanager
def team_with_tables(settings=None):
    with tempfile.TemporaryDirectory() as directory, team_in(Path(directory), settings) as team:
        with team.user("boss", "thrift") as boss:
            boss.run(f"{TABLE.format('small', 300_000)}; {TABLE.format('large', 5_000_000)}")
            boss.sql("GRANT SELECT ON SCHEMA default TO readers")
        yield team


def milliseconds(session, query, runs, pause_s=0):
    times = []
    for _ in range(runs):
        time.sleep(pause_s)
        start = time.perf_counter()
        session.sql(query)
        times.append(1000 * (time.perf_counter() - start))
    return statistics.median(times)


def waiting(runs):
    for master in "local[*]", f"local-cluster[2,{max(1, os.cpu_count() // 2)},1024]":
        with (
            team_with_tables({"spark.master": master}) as team,
            team.user("nina", "thrift") as nina,
            team.user("rita", "thrift") as rita,
        ):
            cases = [(query, runs, pause_s) for query in SMALL for pause_s in (0, PAUSE_S)]
            idle = [milliseconds(rita.session, *case) for case in cases]
            for _ in range(4):
                nina.session.start(ENDLESS)
            for case, alone in zip(cases, idle, strict=True):
                ratio = milliseconds(rita.session, *case) / alone
                name = f"{master}, {case[0]}{', after a pause' if case[2] else ''}"
                print(f"{name}: {alone:.1f} ms alone, {ratio:.1f} times that beside four long ones")


def checks(runs):
    query = "SELECT a.k FROM small a JOIN large b USING (v) WHERE false"
    with team_with_tables() as team, team.user("rita", "thrift") as rita:
        settings = {k: v for k, v in settings_in(team.directory).items() if k != "spark.sparkc.usersFile"}
        with thrift_server("binary", settings) as server, server.session() as free:
            added = [milliseconds(rita.session, query, 20) - milliseconds(free, query, 20) for _ in range(4 * runs)]
        print(f"Permissions add {statistics.median(added):.3f} ms to a query of two tables")


def resident_mb(pid):
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6


def memory(_):
    def visit(protocol, n):
        with team.user(("rita", "boss")[n % 2], protocol) as user:
            for query in LOAD:
                user.sql(query)

    with team_with_tables({"spark.driver.memory": "1g"}) as team:
        pids = {"thrift": team.thrift.process.pid, "connect": team.connect.pid}
        time.sleep(REST_S)
        idle = {protocol: resident_mb(pid) for protocol, pid in pids.items()}
        for protocol, pid in pids.items():
            with ThreadPoolExecutor(CLIENTS) as pool:
                list(pool.map(visit, [protocol] * CLIENTS, range(CLIENTS)))
            loaded = resident_mb(pid)
            time.sleep(REST_S)
            print(
                f"{protocol}: {idle[protocol]:.0f} MB idle, {loaded:.0f} after a load, {resident_mb(pid):.0f} at rest"
            )


if __name__ == "__main__":
    for part in waiting, checks, memory:
        if part.__name__ in sys.argv[2:] or not sys.argv[2:]:
            part(5 * int(sys.argv[1]))
