"""The program of bench_connectors.py. Its last line has the start, the end and the answer of each query, as JSON.

usage: connector_jobs.py SERVER PORT ROWS REPEATS [load]
"""

import json
import sys
import time

from pyspark.sql import SparkSession
from pyspark.sql import functions as F

COLUMNS = "int(id / 100) AS shop", "int(id) AS id", "'item ' || id % 100 AS item", "id % 400 / 4 AS price"


def source(server, port, rows):
    if server == "cassandra":
        return {"format": "org.apache.spark.sql.cassandra", "keyspace": "test", "table": "orders"}
    if server == "mongodb":
        return {"format": "mongodb", "connection.uri": f"mongodb://127.0.0.1:{port}/test.orders"}
    table = {"format": "jdbc", "url": f"jdbc:postgresql://127.0.0.1:{port}/test", "dbtable": "orders"}
    table |= {"driver": "org.postgresql.Driver", "user": "ann", "password": "hunter2", "fetchsize": 10000}
    return table | {"partitionColumn": "id", "lowerBound": 0, "upperBound": rows, "numPartitions": 2}


def query(spark, options):
    """The time includes finding the schema. The prices are quarters, so their sum is exact in any order."""
    start = time.monotonic()
    groups = spark.read.load(**options).groupBy("item")
    rows = groups.agg(F.count("*"), F.sum("price"), F.sum("id"), F.max("shop")).collect()
    return start, time.monotonic(), sorted(rows)


def main(server, port, rows, repeats, load=None):
    spark, options = SparkSession.builder.getOrCreate(), source(server, port, rows)
    if load:
        spark.range(int(rows)).selectExpr(*COLUMNS).write.save(mode="append", **options)
    results = [query(spark, options) for _ in range(1 + int(repeats))]
    spark.stop()
    print(json.dumps(results))


if __name__ == "__main__":
    main(*sys.argv[1:])
