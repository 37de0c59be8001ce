#!/usr/bin/env python3
"""What scaling rests on, as counts: how evenly executors share each large stage, and how much is shuffled.

usage: bench_balance.py SPARKC TPCH_DIRECTORY EXECUTORS ENGINES

Runs TPC-H, a sort by a string and a join in which one key has half the rows. With `spark` among ENGINES, Spark runs
them with as many threads, and its shuffle bytes are read from its status API.
"""

import json
import re
import sys
import tempfile
import urllib.request
from pathlib import Path

import suites

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "contrib/demo"))
from cluster import Cluster

LARGE_STAGE_ROWS = 1_000_000
UNITS = {"B": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40}
END = "-- end --"
SORT = "SELECT l_comment, l_orderkey FROM lineitem ORDER BY l_comment"
SKEW = """SELECT /*+ SHUFFLE_HASH(part) */ p_brand, sum(l_quantity)
    FROM (SELECT if(hash(l_orderkey, l_linenumber) % 2 = 0, 1, l_partkey) AS k, l_quantity FROM lineitem)
    JOIN part ON k = p_partkey GROUP BY p_brand"""

Query = tuple[str, list[str], str, list[str]]


def views(data: str) -> list[str]:
    tables = suites.tables("tpch", data).items()
    return [f"CREATE TEMP VIEW {name} USING parquet OPTIONS (path '{path}')" for name, (_, path) in tables]


def sparkc_plans(binary: str, data: str, executors: int, queries: list[Query]) -> list[str]:
    statements = views(data)
    for _, before, query, after in queries:
        statements += [*before, f"EXPLAIN ANALYZE {query}", *after, f"SELECT '{END}'"]
    cluster = Cluster(binary, workers=executors, memory="2g")
    try:
        cluster.wait_for_workers(executors)
        command = ("sql", "-S", "--master", cluster.url, "-f", "-")
        done = cluster.run(*command, input=";\n".join(statements), capture_output=True, text=True)
    finally:
        cluster.stop()
    if done.returncode:
        raise SystemExit(done.stderr)
    return [str(plan) for plan in done.stdout.split(END)[:-1]]


def spark_shuffle_bytes(data: str, threads: int, queries: list[Query]) -> list[int]:
    from pyspark.sql import SparkSession

    builder = SparkSession.builder.master(f"local[{threads}]").config("spark.driver.memory", "6g")
    spark = builder.config("spark.ui.showConsoleProgress", "false").config("spark.ui.port", 0).getOrCreate()
    context = spark.sparkContext
    context.setLogLevel("OFF")
    for statement in views(data):
        spark.sql(statement)
    totals = [0]
    for _, before, query, after in queries:
        for statement in (*before, query, *after):
            frame = spark.sql(statement)
            if statement is query:
                frame.write.format("noop").mode("overwrite").save()
        context._jsc.sc().listenerBus().waitUntilEmpty()
        with urllib.request.urlopen(f"{context.uiWebUrl}/api/v1/applications/{context.applicationId}/stages") as page:
            totals.append(sum(stage["shuffleWriteBytes"] for stage in json.load(page)))
    spark.stop()
    return [after - before for before, after in zip(totals, totals[1:], strict=False)]


def mebibytes(figure: str, plan: str) -> float:
    return sum(float(n) * UNITS[unit] for n, unit in re.findall(figure + r": ([\d.]+) (\w+)", plan)) / UNITS["MiB"]


def main() -> None:
    binary, data, executors, engines = sys.argv[1], str(Path(sys.argv[2]).resolve()), int(sys.argv[3]), sys.argv[4]
    queries = [*suites.queries("tpch", tempfile.gettempdir()), ("sort", [], SORT, []), ("skew", [], SKEW, [])]
    plans = sparkc_plans(str(Path(binary).resolve()), data, executors, queries)
    theirs = spark_shuffle_bytes(data, executors, queries) if "spark" in engines.split(",") else None
    print("query  large stages  busiest / mean  broadcast, MiB  shuffle, MiB  Spark's shuffle, MiB")
    for i, (query, plan) in enumerate(zip(queries, plans, strict=True)):
        stages = re.findall(r"input rows: (\d+), on the busiest executor: (\d+)", plan)
        ratios = [int(most) * executors / int(rows) for rows, most in stages if int(rows) > LARGE_STAGE_ROWS]
        written = f"{mebibytes('broadcast', plan):>15.3f} {mebibytes('shuffle write', plan):>13.3f}"
        worst = f"{max(ratios):.2f}" if ratios else "-"
        spark = f"{theirs[i] / UNITS['MiB']:.3f}" if theirs else "-"
        print(f"{query[0]:<6} {len(ratios):>12} {worst:>15} {written} {spark:>21}")


if __name__ == "__main__":
    main()
