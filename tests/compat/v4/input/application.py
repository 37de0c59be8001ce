"""Gives the pages and metrics something to show, writes facts.json to a directory, and waits until its input ends."""

import inspect
import json
import sys
from pathlib import Path

import pyspark
import sparkc
from pyspark.sql import SparkSession, SQLContext

# Methods that PySpark does not have, and what stands in for the unsupported ones.
INTERNAL = ("of", "activate", "connect", "disconnect", "refuse")


def members(name, owner):
    """(name, position, parameter) of each public member of a class or module that sparkc defines, not PySpark."""
    for member in dir(owner):
        value = inspect.getattr_static(owner, member)
        function = getattr(value, "fget", None) or getattr(value, "__func__", None) or getattr(value, "func", value)
        is_ours = inspect.isfunction(function) and function.__globals__["__name__"].startswith("sparkc")
        if is_ours and not member.startswith("_") and function.__name__ not in INTERNAL:
            yield f"{name}.{member}", "-", "-"
            for position, p in enumerate(inspect.signature(function).parameters.values()):
                if p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD) and p.name not in ("self", "cls"):
                    yield f"{name}.{member}", "keyword" if p.kind == p.KEYWORD_ONLY else str(position), p.name


directory = Path(sys.argv[1])
sparkc.install()
spark = SparkSession.builder.getOrCreate()
sc = spark.sparkContext
df = spark.range(0, 1000, 1, 4).selectExpr("id % 3 AS k", "timestamp_seconds(id) AS t").cache()
df.groupBy("k").count().collect()
df.write.parquet(str(directory / "events"))
events = spark.readStream.schema(df.schema).parquet(str(directory / "events")).withWatermark("t", "1 second")
writer = events.dropDuplicates().writeStream.format("noop").queryName("sample")
query = writer.option("checkpointLocation", str(directory / "checkpoint")).start()
query.processAllAvailable()

objects = {"SparkSession": spark, "Builder": SparkSession.builder, "SparkContext": sc, "DataFrame": df}
objects |= {"RDD": sc.range(1), "Broadcast": sc.broadcast(1), "StatusTracker": sc.statusTracker()}
objects |= {"Configuration": sc._jsc.hadoopConfiguration(), "DataStreamWriter": writer, "StreamingQuery": query}
owners = {name: type(value) for name, value in objects.items()}
owners |= {"sparkc": sparkc, "pyspark": pyspark, "SparkFiles": pyspark.SparkFiles, "SQLContext": SQLContext}
names = [row for name, owner in owners.items() for row in members(name, owner)]
facts = {"app": sc.applicationId, "run": query.runId, "session": spark.session_id, "python": names}
(directory / "facts.new").write_text(json.dumps(facts))
(directory / "facts.new").rename(directory / "facts.json")
sys.stdin.read()
