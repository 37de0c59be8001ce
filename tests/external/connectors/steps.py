"""What the programs share. Their arguments are the server's port and, to run only some steps, words of their names.

Each line of output begins with the name of its step. A failure ends only that step, so a run shows all differences."""

import sys
import traceback
from pathlib import Path

from pyspark.sql import DataFrame, SparkSession

PORT, *WANTED = sys.argv[1:]
STREAM_DEADLINE_S = 120
# MongoDB's connector takes its settings from the SparkContext, so they have to be there before the session.
spark = SparkSession.builder.config("spark.mongodb.write.connection.uri", f"mongodb://127.0.0.1:{PORT}").getOrCreate()
failures = []


def lines(result):
    if not isinstance(result, DataFrame):
        return [repr(result)]
    columns = (f"{f.name} {f.dataType.simpleString()}{'' if f.nullable else ' not null'}" for f in result.schema)
    return [", ".join(columns), *sorted(repr(tuple(row)) for row in result.collect())]


def step(name, action, refusal=None):
    """Prints what the action returns. With `refusal`, it has to fail with that condition or text in its message."""
    if WANTED and not any(word in name for word in WANTED):
        return
    try:
        output, is_expected = lines(action()), not refusal
    except Exception as error:  # its class depends on whether PySpark uses Py4J or Spark Connect
        is_expected = refusal and refusal in str(error)
        output = [f"refused with {refusal}" if is_expected else f"fails with {' '.join(str(error).split())[:400]}"]
        if not is_expected:
            traceback.print_exc()
    if not is_expected:
        failures.append(name)
    for line in output:
        print(f"{name}: {line}", flush=True)


def finish():
    spark.stop()
    sys.exit(f"these steps failed: {', '.join(failures)}" if failures else 0)


def sql(*statements):
    """Returns the result of the last."""
    return [spark.sql(statement) for statement in statements][-1]


def using(source, options):
    return f"USING {source} OPTIONS ({', '.join(f'{key!r} {value!r}' for key, value in options.items())})"


def orders():
    """More rows than a batch of any connector has, in four partitions."""
    return spark.range(0, 20000, 1, 4).selectExpr(
        "int(id % 50) AS shop",
        "int(id) AS id",
        "if(id % 7 = 0, NULL, 'item ' || id % 13) AS item",
        "id % 400 / 4 AS price",
        "date_add(DATE '2024-01-01', int(id % 90)) AS day",
    )


def notes(*ids, text="note"):
    return spark.createDataFrame([(n, f"{text} {n}") for n in ids], "id int, note string")


def digest(frame):
    """The count and a checksum of rows of orders()."""
    return tuple(frame.selectExpr("count(*)", "sum(hash(shop, id, item, price, day))").first())


def partitions(frame):
    """The number of those that have rows."""
    return frame.selectExpr("id", "spark_partition_id() AS p").groupBy("p").max("id").count()


def query_orders(read):
    """`read` returns a new DataFrame of the stored orders()."""
    shops = spark.createDataFrame([(1, "Oslo"), (2, "Zürich"), (99, "Lima")], "shop int, city string")
    step("all rows", lambda: digest(read()))
    step("count", lambda: read().count())
    step("pruned columns", lambda: read().where("id < 3").select("price", "item"))
    step("limit", lambda: len(read().limit(7).collect()))
    step("top rows", lambda: read().select("id", "price").orderBy("price", "id", ascending=False).limit(3))
    step("aggregate", lambda: read().where("shop < 3").groupBy("shop").sum("price"))
    step("local join", lambda: read().join(shops, "shop").groupBy("city").count())
    step("self join", lambda: (both := read()).where("shop = 1").join(both.selectExpr("shop AS id"), "id").count())
    for condition in (
        "shop = 3",
        "shop = 3 AND id > 10003 AND id <= 15003",
        "shop IN (1, 2, 77)",
        "price >= 99.5 OR id < 5",
        "item IS NULL",
        "item <> 'item 1'",
        "item <=> 'item 2'",
        "item LIKE 'item 1%'",
        "item LIKE '%2'",
        'item = "it\'s"',
        "day > DATE '2024-03-20'",
        "shop = 4 AND id % 3 = 0",
    ):
        step(f"filter {condition}", lambda condition=condition: digest(read().where(condition)))


def run_available(writer, checkpoint):
    """Returns the number of rows that the stream has read."""
    query = writer.option("checkpointLocation", str(Path(checkpoint).resolve())).trigger(availableNow=True).start()
    try:
        assert query.awaitTermination(STREAM_DEADLINE_S), "the stream has not ended"
        return sum(progress["numInputRows"] for progress in query.recentProgress)
    finally:
        query.stop()


def stream_notes(*ids):
    """Adds the notes to a directory, and returns the writer of a stream of that."""
    directory = str(Path("incoming").resolve())
    notes(*ids).write.json(directory, mode="append")
    return spark.readStream.schema(notes().schema).json(directory).writeStream
