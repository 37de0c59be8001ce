#!/usr/bin/env python3
"""The files that repartitioned queries write, compared with Spark's, in local mode and on two workers.

Empty files do not count: Spark writes one when partition 0 has no rows.
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

import real_spark

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "contrib/demo"))
from cluster import TIMEOUT_S, Cluster

# Few enough rows that Spark's sample for range bounds is all of them.
SOURCE = """CREATE TEMPORARY VIEW src AS SELECT id, int(id % 5) k, concat('name ', id % 23) s,
    date_add(DATE'2024-02-27', int(id % 4)) d, CAST(id % 11 / 4 AS DECIMAL(9, 2)) m,
    IF(id % 3 = 0, NULL, id % 13 / 2) f, CAST(id % 9 AS DECIMAL(30, 1)) wide, timestamp_seconds(id % 17) t
    FROM range(0, 240, 1, 1)"""
FIXED = "spark.sql.adaptive.enabled=false"
ADAPTIVE = "spark.sql.adaptive.enabled=true"

# What Spark determines of a file: its rows in order, its rows, their number, or only that it exists.
ORDER, ROWS, SIZE, COUNT = list, sorted, len, bool

# (what to compare, setting, partition column, query)
CASES = [
    (ROWS, ADAPTIVE, None, "SELECT /*+ REPARTITION(1) */ id FROM src"),
    (ORDER, ADAPTIVE, None, "SELECT /*+ COALESCE(1) */ id FROM src ORDER BY s DESC, id"),
    (ORDER, ADAPTIVE, None, "SELECT /*+ COALESCE(4) */ id FROM src"),
    (SIZE, ADAPTIVE, None, "SELECT /*+ REPARTITION(7) */ id FROM src"),
    (COUNT, ADAPTIVE, "k", "SELECT /*+ REPARTITION(3) */ id, k FROM src"),
    *[(ROWS, ADAPTIVE, None, f"SELECT /*+ REPARTITION(6, {c}) */ id FROM src") for c in "id k s d m f wide t".split()],
    (ROWS, ADAPTIVE, None, "SELECT /*+ REPARTITION(9, s, f, d) */ id FROM src"),
    (ORDER, ADAPTIVE, None, "SELECT /*+ REPARTITION(4, s) */ id FROM src SORT BY f DESC, id"),
    (COUNT, ADAPTIVE, None, "SELECT /*+ COALESCE(3), REPARTITION(8, id) */ id FROM src"),
    (ROWS, ADAPTIVE, None, "SELECT /*+ REPARTITION(3, id), COALESCE(1) */ id FROM src"),
    (ROWS, ADAPTIVE, None, "SELECT /*+ REPARTITION(3, k) */ DISTINCT k FROM src"),
    *[(ROWS, ADAPTIVE, None, f"SELECT /*+ REPARTITION_BY_RANGE(4, {c}) */ id FROM src") for c in ("id", "s", "f, d")],
    *[
        (ORDER, ADAPTIVE, None, f"SELECT /*+ REPARTITION_BY_RANGE(7, {c}) */ id FROM src")
        for c in ("k", "m", "t, wide")
    ],
    *[(ROWS, ADAPTIVE, None, f"SELECT /*+ REPARTITION_BY_RANGE({n}, id) */ id FROM src") for n in (9, 13, 36)],
    (ROWS, ADAPTIVE, None, "SELECT /*+ REPARTITION_BY_RANGE(9, id) */ id FROM src WHERE id < 4"),
    (ROWS, ADAPTIVE, None, "SELECT id FROM (SELECT /*+ REPARTITION_BY_RANGE(3, id) */ id FROM src) WHERE id < 20"),
    (ROWS, ADAPTIVE, None, "SELECT /*+ REPARTITION_BY_RANGE(s) */ id FROM src"),
    (ROWS, FIXED, None, "SELECT /*+ REPARTITION_BY_RANGE(s) */ id FROM src"),
    (ROWS, ADAPTIVE, None, "SELECT /*+ REBALANCE */ id FROM src"),
    (ROWS, ADAPTIVE, "d", "SELECT /*+ REBALANCE(d) */ id, d FROM src"),
    (ROWS, ADAPTIVE, "d", "SELECT /*+ REPARTITION(3, k) */ id, d FROM src"),
    (ORDER, ADAPTIVE, "d", "SELECT id, d FROM src DISTRIBUTE BY d SORT BY d, id DESC"),
    (ORDER, ADAPTIVE, None, "SELECT id FROM src CLUSTER BY s, id"),
    (ORDER, FIXED, None, "SELECT id FROM src CLUSTER BY s, id"),
    (ROWS, FIXED, None, "SELECT id FROM src DISTRIBUTE BY id % 10, upper(s)"),
    (ROWS, FIXED, None, "SELECT id FROM src DISTRIBUTE BY map(k, s)"),
    (ROWS, FIXED, None, "SELECT id FROM src DISTRIBUTE BY array(k, k + 1), struct(s, f)"),
    (ROWS, FIXED, None, "SELECT id, spark_partition_id() p FROM (SELECT * FROM src DISTRIBUTE BY s)"),
]


def statements(directory):
    yield "SET spark.sql.shuffle.partitions=6"
    yield SOURCE
    for i, (_, setting, column, query) in enumerate(CASES):
        partitioning = f"PARTITIONED BY ({column})" if column else ""
        yield f"SET {setting}"
        yield f"CREATE TABLE t{i} USING csv {partitioning} LOCATION '{directory}/t{i}' AS {query}"


def files(table, view):
    paths = [p for p in table.rglob("part-*") if p.stat().st_size]
    return sorted((str(p.parent.relative_to(table)), view(p.read_text().splitlines())) for p in paths)


def run_sparkc(directory, master, env):
    directory.mkdir()
    command = [BUILD / "sparkc", "sql", "-S", "--master", master, "--executor-memory", "512m"]
    command += ["--conf", "spark.sql.session.timeZone=UTC", "-e", ";".join(statements(directory))]
    subprocess.run(command, cwd=directory, env=env, stdout=subprocess.DEVNULL, timeout=TIMEOUT_S, check=True)


def main():
    failures = 0
    with tempfile.TemporaryDirectory(prefix="sc-hints-") as name:
        directory = Path(name)
        cluster = Cluster(BUILD / "sparkc", workers=2)
        try:
            run_sparkc(directory / "local", "local[2]", cluster.env)
            run_sparkc(directory / "cluster", cluster.url, cluster.env)
        finally:
            cluster.stop()
        spark = real_spark.start(directory)
        try:
            for statement in statements(directory / "spark"):
                spark.sql(statement)
        finally:
            spark.stop()
        for i, (view, setting, _, query) in enumerate(CASES):
            want = files(directory / "spark" / f"t{i}", view)
            for mode in ("local", "cluster"):
                got = files(directory / mode / f"t{i}", view)
                same = bool(want) and got == want
                failures += not same
                detail = "" if same else f": {str(got)[:200]} instead of {str(want)[:200]}"
                print(f"{'ok' if same else 'not ok'} {mode}, {setting}, {len(want)} files: {query}{detail}")
    return int(failures > 0)


sys.exit(main())
