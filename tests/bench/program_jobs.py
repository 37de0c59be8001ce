"""The program that bench_programs.py runs in every engine: steps that move rows between the engine and Python.

usage: program_jobs.py spark DATA RUNS ROOT_PID STEP…

It prints what python_jobs.py does. A step prepares its input, and returns an action and a function from the action's
result to the answer. Only the action is timed. It starts from files or from Python objects, so no run finds anything
in a cache, and it ends when the program has the result.
"""

import operator
import sys
import zlib

from python_jobs import CORES, measure, print_best

SCHEMA = """id long, customer string, city string, quantity int, weight double, price decimal(12,2), day date,
    placed timestamp, tags array<string>, address struct<street:string,zip:int>"""


def digest(values):
    """Of the values and their classes, in any order."""
    checksums = [zlib.crc32(repr(value).encode()) for value in values]
    return [len(checksums), sum(checksums) % 2**32]


def digest_of_frame(frame):
    import numpy
    from pandas.util import hash_pandas_object

    def text(value):  # the repr of an array takes longer than the whole step
        return repr((value.dtype.char, value.tolist()) if isinstance(value, numpy.ndarray) else value)

    texts = {name: column.map(text) for name, column in frame.items() if column.dtype == object}
    rows = hash_pandas_object(frame.assign(**texts), index=False)
    return [len(rows), int(rows.sum()) % 2**32, *digest(frame.dtypes.items())]


def orders(spark, data, size):
    return spark.read.parquet(f"{data}/{size}")


def totals(df):
    """Reads every value."""
    return [list(df.selectExpr("count(*)", "sum(hash(*)) % 4294967296").first()), df.schema.simpleString()]


def digest_of_totals(result):
    return [*result[0], *digest(result[1:])]


def local_table(data, size):
    from pyarrow import parquet

    return parquet.read_table(f"{data}/{size}")


def local_rows(data, size):
    from pyspark.sql import Row

    def as_row(order):
        address = order["address"] and Row(**order["address"])
        return tuple((order | {"placed": order["placed"].replace(tzinfo=None), "address": address}).values())

    return list(map(as_row, local_table(data, size).to_pylist()))


# ---- from the engine ----


def collect(spark, data):
    return lambda: orders(spark, data, "medium").collect(), digest


def iterate(spark, data):
    return lambda: [sum(len(row.customer) for row in orders(spark, data, "medium").toLocalIterator())], list


def to_pandas(spark, data):
    return lambda: orders(spark, data, "medium").toPandas(), digest_of_frame


def to_pandas_flat(spark, data):
    return lambda: orders(spark, data, "large").drop("tags", "address", "price").toPandas(), digest_of_frame


# ---- to the engine ----


def from_rows(spark, data):
    rows = local_rows(data, "small")
    return lambda: totals(spark.createDataFrame(rows, SCHEMA)), digest_of_totals


def from_rows_inferred(spark, data):
    rows, names = local_rows(data, "tiny"), local_table(data, "tiny").column_names
    return lambda: totals(spark.createDataFrame(rows, names)), digest_of_totals


def from_pandas(spark, data):
    frame = local_table(data, "medium").combine_chunks().to_pandas()  # Spark 4.2 refuses several chunks
    return lambda: totals(spark.createDataFrame(frame)), digest_of_totals


# ---- RDDs ----


def rdd_count(spark, data):
    return lambda: [orders(spark, data, "medium").rdd.filter(lambda row: (row.quantity or 0) > 5).count()], list


def rdd_collect(spark, data):
    def label(row):
        return row.id, f"{row.customer} in {row.city}", row.price * 2, row.placed.hour, len(row.tags or ())

    return lambda: orders(spark, data, "medium").rdd.map(label).collect(), digest


def visits(spark, data, size):
    """Pairs of a customer and a number."""

    def parse(line):
        customer, _, number = line.partition(",")
        return customer, int(number)

    return spark.sparkContext.textFile(f"{data}/{size}.txt", CORES).map(parse)


def reduce_by_key(spark, data):
    return lambda: visits(spark, data, "many").reduceByKey(operator.add).collect(), digest


def group_by_key(spark, data):
    return lambda: visits(spark, data, "many").groupByKey().mapValues(max).collect(), digest


def join(spark, data):
    def action():
        joined = visits(spark, data, "few").join(visits(spark, data, "customers"))
        return [joined.map(lambda pair: pair[1][0] ^ pair[1][1]).sum()]

    return action, list


def sort_by_key(spark, data):
    def action():
        return visits(spark, data, "few").sortByKey().keys().collect()

    return action, lambda keys: digest(enumerate(keys))


def distinct(spark, data):
    return lambda: [visits(spark, data, "few").distinct().count()], list


STEPS = {
    step.__name__.replace("_", "-"): step
    for step in (
        *(collect, iterate, to_pandas, to_pandas_flat, from_rows, from_rows_inferred, from_pandas),
        *(rdd_count, rdd_collect, reduce_by_key, group_by_key, join, sort_by_key, distinct),
    )
}


def run_step(spark, name, data, runs, root):
    action, answer = STEPS[name](spark, data)
    for _ in range(runs):
        result = measure(lambda *_: {"answer": action()}, name, data, root)
        result["answer"] = answer(result["answer"])
        yield result


def main(_, data, runs, root, *names):
    from pyspark.sql import SparkSession

    spark = SparkSession.builder.getOrCreate()
    for name in names:
        list(run_step(spark, name, f"{data}/warm-up", 1, root))
        print_best(run_step(spark, name, f"{data}/full", int(runs), root))
    spark.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
