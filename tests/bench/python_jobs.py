"""The program that bench_python.py runs in every engine, and the same jobs in plain Python.

usage: python_jobs.py spark|plain DATA RUNS ROOT_PID QUERY…

It prints a line of JSON for each query: its answer, and the seconds and CPU seconds of its best run. The CPU time is
that of ROOT_PID and its descendants.
"""

import contextlib
import functools
import json
import multiprocessing
import operator
import os
import sys
import time
from pathlib import Path

CORES = len(os.sched_getaffinity(0))
BATCH_ROWS = 10_000  # the default of spark.sql.execution.arrow.maxRecordsPerBatch
ITERATIONS = 5  # of PageRank


def with_tax(cents):
    return cents + cents * 19 // 100


def domain(address):
    return address.partition("@")[2].upper()


def celsius(degrees):
    return (degrees - 32) * 5 / 9


def domains(addresses):
    return addresses.str.replace("user", "").str.upper()


def centered(rows):
    return rows.assign(degrees=rows.degrees - rows.degrees.mean())


# The function, its column and its result's type.
ROW = {"row-number": (with_tax, "cents", "long"), "row-string": (domain, "address", "string")}
PANDAS = {"pandas-number": (celsius, "degrees", "double"), "pandas-string": (domains, "address", "string")}
# The key, and then the other columns.
GROUPS = {"groups-small": ("shop", "degrees"), "groups-large": ("region", "degrees", "address")}
FIRST = {"first-row": "udf", "first-pandas": "pandas_udf"}


# ---- PySpark ----


def scalar(spark, query, data):
    from pyspark.sql import functions as F

    function, column, returns = (ROW | PANDAS)[query]
    result = (F.udf if query in ROW else F.pandas_udf)(function, returns)(column)
    total = F.sum(F.length(result) if returns == "string" else result)
    return list(spark.read.parquet(f"{data}/table").agg(total).first())


def grouped(spark, query, data):
    from pyspark.sql import functions as F

    df = spark.read.parquet(f"{data}/table").select(*GROUPS[query])
    result = df.groupBy(df.columns[0]).applyInPandas(centered, df.schema)
    return list(result.agg(F.count("*"), F.sum(F.abs("degrees"))).first())


def first_call(spark, query, _):
    from pyspark.sql import functions as F
    from pyspark.sql.types import LongType

    function = getattr(F, FIRST[query])(with_tax, LongType())
    return list(spark.range(100, 101, 1, 1).select(function("id")).collect()[0])


def word_count(spark, _, data):
    words = spark.sparkContext.textFile(f"{data}/words.txt").flatMap(str.split)
    counts = [n for _, n in words.map(lambda word: (word, 1)).reduceByKey(operator.add).collect()]
    return [len(counts), sum(counts), max(counts)]


def page_rank(spark, _, data):
    def shares(targets, rank):
        return [(target, rank / len(targets)) for target in targets]

    edges = spark.sparkContext.textFile(f"{data}/links.txt").map(lambda line: tuple(line.split()))
    links = edges.distinct().groupByKey().cache()
    ranks = links.mapValues(lambda _: 1.0)
    for _ in range(ITERATIONS):
        received = links.join(ranks).flatMap(lambda page: shares(*page[1]))
        ranks = received.reduceByKey(operator.add).mapValues(lambda rank: 0.15 + 0.85 * rank)
    values = [rank for _, rank in ranks.collect()]
    links.unpersist()
    return [len(values), sum(values), max(values)]


RDDS = {"word-count": word_count, "page-rank": page_rank}
QUERIES = dict.fromkeys(ROW | PANDAS, scalar) | dict.fromkeys(GROUPS, grouped) | RDDS | dict.fromkeys(FIRST, first_call)


@contextlib.contextmanager
def in_spark():
    from pyspark.sql import SparkSession

    spark = SparkSession.builder.getOrCreate()
    spark.range(1).selectExpr("id + 1").collect()
    yield lambda query, data: {"answer": QUERIES[query](spark, query, data)}
    spark.stop()


# ---- plain Python: each process does its share of a query, and returns its seconds in the function and its sums ----


def timed(function, *arguments):
    begun = time.perf_counter()
    result = function(*arguments)
    return time.perf_counter() - begun, result


def plain_scalar(query, data, share):
    from pyarrow import parquet

    function, column, returns = (ROW | PANDAS)[query]
    for path in sorted(Path(data, "table").iterdir())[share::CORES]:
        for batch in parquet.ParquetFile(path).iter_batches(BATCH_ROWS, columns=[column], use_threads=False):
            if query in ROW:
                took, results = timed(lambda values: [function(v) for v in values], batch.column(0).to_pylist())
                yield took, sum(map(len, results) if returns == "string" else results)
            else:
                took, results = timed(function, batch.column(0).to_pandas())
                yield took, (results.str.len() if returns == "string" else results).sum().item()


def plain_grouped(query, data, share):
    from pyarrow import parquet

    key = GROUPS[query][0]
    rows = parquet.read_table(f"{data}/table", columns=list(GROUPS[query]), use_threads=False)
    rows = rows.filter(rows[key].to_numpy() % CORES == share).to_pandas(use_threads=False)
    for _, group in rows.groupby(key):
        took, result = timed(centered, group)
        yield took, len(result), abs(result.degrees.to_numpy()).sum().item()


def sums(rows):
    return [sum(column) for column in zip(*rows, strict=True)]


def plain_share(query, data, share):
    return sums((plain_grouped if query in GROUPS else plain_scalar)(query, data, share))


@contextlib.contextmanager
def in_plain_python():
    def run(query, data):
        shares = pool.map(functools.partial(plain_share, query, data), range(CORES), chunksize=1)
        calls, *answer = sums(filter(None, shares))
        return {"answer": answer, "calls": calls / CORES}

    with multiprocessing.Pool(CORES) as pool:
        yield run


# ---- measuring ----


def cpu_seconds(pid):
    try:
        ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
    except OSError:  # it has ended, and counts toward its parent
        return 0
    children = []
    for path in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            children += path.read_text().split()
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(map(cpu_seconds, children))


def measure(run, query, data, root):
    before = cpu_seconds(root)
    took, result = timed(run, query, data)
    return {"query": query, "seconds": took, "cpu": cpu_seconds(root) - before, **result}


def print_best(results):
    print(json.dumps(min(results, key=operator.itemgetter("seconds"))), flush=True)


def main(mode, data, runs, root, *queries):
    with in_plain_python() if mode == "plain" else in_spark() as run:
        for query in queries:
            if query not in FIRST:
                run(query, f"{data}/warm-up")
            print_best(measure(run, query, f"{data}/full", root) for _ in range(int(runs)))


if __name__ == "__main__":
    main(*sys.argv[1:])
