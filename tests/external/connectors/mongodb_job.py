"""MongoDB through its connector. --conf has the address for reads, and the session's builder that for writes.

CREATE TABLE is left out: on Spark 4.3, the options of such a table do not reach its scans and writes."""

import json
import time

import steps
from steps import digest, notes, orders, partitions, spark, sql, step

URI = f"mongodb://127.0.0.1:{steps.PORT}"
PARTITIONER = "com.mongodb.spark.sql.connector.read.partitioner.PaginateIntoPartitionsPartitioner"
TYPES = """SELECT 1 AS _id, true AS flag, -128Y AS tiny, 32767S AS small, -9223372036854775808L AS big,
    1.5F AS single, double('NaN') AS nan, 12345678901234567890.125BD AS amount, 'é😀' AS text, X'00ff' AS bytes,
    DATE '1969-12-31' AS day, TIMESTAMP '2024-07-01 01:02:03.456789' AS moment, array(1, NULL, 3) AS numbers,
    map('a', 1.5D) AS scores, array(named_struct('n', 1, 'tags', array('x', ''))) AS parts,
    named_struct('city', 'Oslo', 'place', named_struct('x', 1L, 'y', 2L)) AS address"""


def options(collection):
    return {"connection.uri": URI, "database": "test", "collection": collection}


def read(collection, schema=None, **more):
    return spark.read.load(format="mongodb", schema=schema, **options(collection), **more)


def write(frame, collection, mode="append", **more):
    frame.write.save(format="mongodb", mode=mode, **options(collection), **more)


def stored_notes(collection):
    """Without _id, which is random."""
    return read(collection).drop("_id")


def save(mode, frame, **more):
    write(frame, "notes", mode, **more)
    return stored_notes("notes")


def types():
    return spark.sql(TYPES).unionByName(spark.sql("SELECT 2 AS _id"), allowMissingColumns=True)


def pipeline(*stages):
    return read("orders", **{"aggregation.pipeline": json.dumps(stages)})


def documents_of_several_shapes():
    write(spark.sql("""SELECT '{"$oid": "0123456789abcdef01234567"}' AS _id, 1 AS n"""), "mixed", convertJson="any")
    write(spark.sql("SELECT 'b' AS _id, 2.5D AS n, array('x') AS extra"), "mixed")
    return read("mixed")


def several_partitions():
    split = {"partitioner": PARTITIONER, "partitioner.options.max.number.of.partitions": 5}
    frame = read("orders", orders().schema, **split)
    return partitions(frame), digest(frame)


def settings_of_the_builder():
    notes(1).write.save(format="mongodb", mode="append", database="test", collection="settings")
    return stored_notes("settings")


def stream(*ids):
    return steps.run_available(steps.stream_notes(*ids).format("mongodb").options(**options("streamed")), "sink")


def changes():
    """The offsets follow the clock, so the stream never runs out of batches."""
    start = {"change.stream.startup.mode": "timestamp", "change.stream.publish.full.document.only": "true"}
    start["change.stream.startup.mode.timestamp.start.at.operation.time"] = int(time.time()) - 1
    write(notes(1, 2, 3), "watched")
    source = spark.readStream.load(format="mongodb", schema=notes().schema, **options("watched"), **start)
    query = source.writeStream.format("memory").queryName("changes").trigger(processingTime="1 second").start()
    try:
        for _ in range(steps.STREAM_DEADLINE_S):
            if query.awaitTermination(1) or spark.table("changes").count() >= 3:
                break
    finally:
        query.stop()
    return spark.table("changes")


def using(collection):
    return steps.using("mongodb", options(collection))


step("write orders", lambda: write(orders(), "orders"))
step("inferred schema", lambda: read("orders").where("id = 1").drop("_id"))
steps.query_orders(lambda: read("orders", orders().schema))
step("several partitions", several_partitions)
step("pipeline that matches", lambda: pipeline({"$match": {"shop": 7}}).where("id < 200").select("id"))
step("pipeline that projects", lambda: pipeline({"$match": {"id": 9}}, {"$project": {"_id": 0, "cost": "$price"}}))
step("mode append", lambda: save("append", notes(1, 2)))
step("mode append again", lambda: save("append", notes(3)))
step("mode overwrite", lambda: save("overwrite", notes(4, 5)))
step("mode ignore", lambda: save("ignore", notes(6)), "UNSUPPORTED_DATA_SOURCE_SAVE_MODE")
step("mode error", lambda: save("error", notes(6)), "UNSUPPORTED_DATA_SOURCE_SAVE_MODE")
step("no rows", lambda: save("append", notes()))
step("upsert", lambda: save("append", notes(5, 6, text="new"), operationType="update", idFieldList="id"))
step("write types", lambda: write(types(), "types"))
step("inferred types", lambda: read("types"))
step("given types", lambda: read("types", types().schema))
step("other types", lambda: read("types", "_id long, small string, absent int"))
step("nested types", lambda: read("types").where("address.place.x = 1").select("address.city", "parts.tags"))
step("duplicate key", lambda: write(types(), "types", operationType="insert"), "E11000")
step("several shapes", documents_of_several_shapes)
step("settings of submit", lambda: spark.read.load(format="mongodb", database="test", collection="orders").count())
step("settings of the builder", settings_of_the_builder)
step("missing collection", lambda: read("absent"))
step("missing option", lambda: spark.read.load(format="mongodb", database="test"), "Missing configuration for")
step("view", lambda: sql(f"CREATE TEMPORARY VIEW v {using('orders')}", "SELECT item FROM v WHERE id = 8"))
step("view with columns", lambda: sql(f"CREATE TEMPORARY VIEW w (id int, note string) {using('notes')}", "TABLE w"))
# The table accepts any schema, so the query names the fields.
step("insert into a view", lambda: sql("INSERT INTO w SELECT 7 AS id, 'seven' AS note", "TABLE w"))
step("overwrite a view", lambda: sql("INSERT OVERWRITE w SELECT 9 AS id, 'nine' AS note", "TABLE w"))
step("stream", lambda: stream(1, 2))
step("stream from its checkpoint", lambda: stream(3))
step("streamed rows", lambda: stored_notes("streamed"))
step("change stream", changes)
steps.finish()
