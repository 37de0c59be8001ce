"""Cassandra through its connector, on the tables of cassandra.cql. --conf has the address.

A missing table is left out, and so is CREATE TABLE in the catalog, which first looks for one: the connector reports it
with a class that Spark 4.3 does not have."""

import steps
from pyspark.sql.functions import col
from steps import digest, notes, orders, partitions, spark, sql, step

FORMAT = "org.apache.spark.sql.cassandra"
PORT_KEY = "spark.cassandra.connection.port"


def options(table):
    return {"keyspace": "test", "table": table}


def read(table, schema=None, **more):
    return spark.read.load(format=FORMAT, schema=schema, **options(table), **more)


def write(frame, table, mode="append", **more):
    frame.write.save(format=FORMAT, mode=mode, **options(table), **more)


def save(mode, frame, **more):
    write(frame, "notes", mode, **more)
    return read("notes")


def several_partitions():
    frame = read("orders")
    return partitions(frame) > 1, digest(frame)  # their number follows the server's estimate of the size


def copy_types():
    copies = read("types").withColumn("id", col("id") + 10)
    write(copies.where("id = 11"), "types")
    write(copies.where("id = 12").drop("pair"), "types")  # the connector cannot write a null tuple
    return read("types").where("id > 10")


def count_with_a_bad_session(**more):
    """The session's settings override those of submit, and options override both."""
    spark.conf.set(PORT_KEY, "nonsense")
    try:
        return read("types", **more).count()
    finally:
        spark.conf.set(PORT_KEY, steps.PORT)


def stream(*ids):
    return steps.run_available(steps.stream_notes(*ids).format(FORMAT).options(**options("streamed")), "sink")


def using(table):
    return steps.using(FORMAT, options(table))


step("write orders", lambda: write(orders(), "orders"))
step("inferred schema", lambda: read("orders").where("shop = 1 AND id = 1"))
step("given schema", lambda: read("types", "id int, words string"), "does not support user-specified schema")
steps.query_orders(lambda: read("orders"))
step("several partitions", several_partitions)
step("mode append", lambda: save("append", notes(1, 2)))
step("mode append again", lambda: save("append", notes(2, 3, text="new").select("note", "id")))
step("mode overwrite unconfirmed", lambda: save("overwrite", notes(4)), "confirm.truncate")
step("mode overwrite", lambda: save("overwrite", notes(4, 5), **{"confirm.truncate": "true"}))
step("mode ignore", lambda: save("ignore", notes(6)), "UNSUPPORTED_DATA_SOURCE_SAVE_MODE")
step("mode error", lambda: save("error", notes(6)), "UNSUPPORTED_DATA_SOURCE_SAVE_MODE")
step("no rows", lambda: save("append", notes()))
step("some columns", lambda: save("append", notes(5, 6).select("id"), ttl=86400))
step("missing key", lambda: save("append", notes(1).select("note")), "primary key")
step("read types", lambda: read("types"))
step("nested types", lambda: read("types").where("home.zip = 150").select("home.city", "former.zip"))
step("write types", copy_types)
step("settings of the session", count_with_a_bad_session, "nonsense")
step("settings as options", lambda: count_with_a_bad_session(**{PORT_KEY: steps.PORT}))
step("view", lambda: sql(f"CREATE TEMPORARY VIEW v {using('notes')}", "SELECT note FROM v WHERE id = 4"))
step("insert into a view", lambda: sql("INSERT INTO v SELECT 7 AS id, 'seven' AS note", "TABLE v"))
step("table", lambda: sql(f"CREATE TABLE t {using('notes')}", "TABLE t"))
step("insert into a table", lambda: sql("INSERT INTO t SELECT 8 AS id, 'eight' AS note", "TABLE t"))
step("stream", lambda: stream(1, 2))
step("stream from its checkpoint", lambda: stream(3))
step("streamed rows", lambda: read("streamed"))

CATALOG = "com.datastax.spark.connector.datasource.CassandraCatalog"
step("catalog", lambda: spark.conf.set("spark.sql.catalog.x", CATALOG))
step("catalog: namespaces", lambda: sql("SHOW NAMESPACES IN x LIKE 'test'"))
step("catalog: tables", lambda: sql("SHOW TABLES IN x.test"))
step("catalog: select", lambda: sql("SELECT id, item FROM x.test.orders WHERE shop = 1 AND id < 100"))
step("catalog: writeTo", lambda: notes(10).writeTo("x.test.notes").append())
step("catalog: insert", lambda: sql("INSERT INTO x.test.notes SELECT 11 AS id, 'x' AS note", "TABLE x.test.notes"))
step("catalog: drop", lambda: sql("DROP TABLE x.test.streamed", "SHOW TABLES IN x.test"))
steps.finish()
