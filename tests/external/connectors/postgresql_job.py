"""PostgreSQL through pgJDBC, beside the tables of postgresql.sql."""

import steps
from steps import digest, notes, orders, partitions, spark, sql, step

URL = f"jdbc:postgresql://127.0.0.1:{steps.PORT}/test"
PROPERTIES = {"user": "ann", "password": "hunter2", "driver": "org.postgresql.Driver"}
OPTIONS = {"url": URL, **PROPERTIES}
TYPES = """SELECT 1 AS id, true AS flag, -128Y AS tiny, 32767S AS small, -9223372036854775808L AS big,
    1.5F AS single, double('NaN') AS nan, 12345678901234567890.125BD AS amount, 'é😀' AS text, X'00ff' AS bytes,
    DATE '1969-12-31' AS day, TIMESTAMP '2024-07-01 01:02:03.456789' AS moment,
    TIMESTAMP_NTZ '2024-07-01 01:02:03' AS plain, array(1, NULL, 3) AS numbers, array('a,b', '') AS words"""


def load(**more):
    return spark.read.load(format="jdbc", **OPTIONS | more)


def read(table, **more):
    return load(dbtable=table, **more)


def write(frame, table, mode="append", **more):
    frame.write.save(format="jdbc", mode=mode, dbtable=table, **OPTIONS, **more)


def save(mode, frame, table="notes", **more):
    write(frame, table, mode, **more)
    return read(table)


def types():
    return spark.sql(TYPES).unionByName(spark.sql("SELECT 2 AS id"), allowMissingColumns=True)


def declared(table):
    columns = "string_agg(format_type(atttypid, atttypmod), ', ' ORDER BY attnum)"
    return load(query=f"SELECT {columns} FROM pg_attribute WHERE attrelid = '{table}'::regclass AND attnum > 0")


def split(column, lower, upper):
    frame = read("orders", partitionColumn=column, lowerBound=lower, upperBound=upper, numPartitions=3, fetchsize=500)
    return partitions(frame), digest(frame)


def predicates():
    frame = spark.read.jdbc(URL, "orders", predicates=["shop < 5", "item ~ '12$'"], properties=PROPERTIES)
    return partitions(frame), digest(frame)


def application_name(**more):
    return load(query="SELECT current_setting('application_name') AS name", **more)


def credentials_in_the_url():
    url = "{url}?user={user}&password={password}".format(**OPTIONS)
    return spark.read.jdbc(url, "native", properties={"driver": OPTIONS["driver"]}).count()


def stream(*ids):
    def append(batch, _):
        batch.write.jdbc(URL, "streamed", "append", PROPERTIES)

    return steps.run_available(steps.stream_notes(*ids).foreachBatch(append), "sink")


def using(table):
    return steps.using("jdbc", OPTIONS | {"dbtable": table})


step("the client is pgJDBC", application_name)
step("property of the driver", lambda: application_name(ApplicationName="mine"))
step("sessionInitStatement", lambda: application_name(sessionInitStatement="SET application_name = 'set'"))
step("write orders", lambda: write(orders(), "orders", batchsize=700))
step("inferred schema", lambda: read("orders").where("id = 1"))
step("customSchema", lambda: read("orders", customSchema="id decimal(10, 0), shop string").where("id = 1"))
steps.query_orders(lambda: read("orders"))
step("query", lambda: load(query="SELECT shop, count(*) AS n FROM orders GROUP BY shop").where("shop < 2"))
step("subquery", lambda: read("(SELECT max(day) AS last FROM orders) o"))
step("partitionColumn of numbers", lambda: split("id", 100, 15000))
step("partitionColumn of dates", lambda: split("day", "2024-01-01", "2024-04-01"))
step("predicates", predicates)
step("mode error, new table", lambda: save("error", notes(1, 2)))
step("mode append", lambda: save("append", notes(3).select("note", "id")))
step("mode overwrite", lambda: save("overwrite", notes(4, 5)))
step("mode ignore", lambda: save("ignore", notes(6)))
step("mode error", lambda: save("error", notes(6)), "already exists")
step("no rows", lambda: save("append", notes()))
step("truncate", lambda: save("overwrite", notes(1), "keyed", truncate=True))
step("truncate keeps the key", lambda: write(notes(2, 1).coalesce(1), "keyed", batchsize=1), "duplicate key")
step("a failed task is rolled back", lambda: read("keyed"))
step("createTableColumnTypes", lambda: save("error", notes(1), "own", createTableColumnTypes="note varchar(9)"))
step("createTableColumnTypes, declared", lambda: declared("own"))
step("write types", lambda: save("error", types(), "types"))
step("declared types", lambda: declared("types"))
step("native types", lambda: read("native"))
step("preferTimestampNTZ", lambda: read("native", preferTimestampNTZ=True).select("zoned", "plain"))
step("credentials in the URL", credentials_in_the_url)
step("wrong password", lambda: read("native", password="wrong"), "FAILED_JDBC.CONNECTION")
step("missing table", lambda: read("absent"), "absent")
step("missing driver", lambda: read("native", driver="org.absent.Driver"), "org.absent.Driver")
step("view", lambda: sql(f"CREATE TEMPORARY VIEW v {using('notes')}", "SELECT note FROM v WHERE id = 4"))
step("insert into a view", lambda: sql("INSERT INTO v VALUES (7, 'seven')", "TABLE v"))
step("table", lambda: sql(f"CREATE TABLE t {using('notes')}", "TABLE t"))
step("insert into a table", lambda: sql("INSERT INTO t VALUES (8, NULL)", "TABLE t"))
step("overwrite a table", lambda: sql("INSERT OVERWRITE t VALUES (9, 'nine')", "TABLE t"))
step("drop a table", lambda: sql("DROP TABLE t", "TABLE v"))
step("stream", lambda: stream(1, 2))
step("stream from its checkpoint", lambda: stream(3))
step("streamed rows", lambda: read("streamed"))

CATALOG = "org.apache.spark.sql.execution.datasources.v2.jdbc.JDBCTableCatalog"
for key, value in {"": CATALOG, **{f".{key}": value for key, value in OPTIONS.items()}}.items():
    spark.conf.set(f"spark.sql.catalog.db{key}", value)
for statement in (
    "CREATE NAMESPACE db.shop",
    "CREATE NAMESPACE IF NOT EXISTS db.shop",
    "SHOW NAMESPACES IN db LIKE 'sh*'",
    "CREATE TABLE db.shop.a (id INT, note VARCHAR(9), code CHAR(3))",
    "INSERT INTO db.shop.a VALUES (1, 'one', 'x'), (2, NULL, 'yz')",
    "CREATE TABLE db.shop.b AS SELECT id * 2 AS n FROM db.shop.a",
    "ALTER TABLE db.shop.b RENAME TO shop.c",
    "INSERT OVERWRITE db.shop.c SELECT id FROM db.public.orders WHERE item = 'item 1' AND id < 50",
    "SELECT * FROM db.shop.a JOIN db.shop.c ON id = n WHERE code = 'x'",
    "SELECT count(*) FROM db.shop.c",
    "SELECT 1 FROM db.public.orders LIMIT 2",
    "DROP TABLE db.shop.a",
    "DROP TABLE IF EXISTS db.shop.a",
    "SHOW TABLES IN db.shop",
):
    step(f"catalog: {statement}", lambda text=statement: [tuple(row) for row in sql(text).collect()])
step("catalog: create", lambda: notes(1).writeTo("db.shop.d").create())
step("catalog: saveAsTable", lambda: notes(2).write.saveAsTable("db.shop.d", mode="append"))
step("catalog: writeTo", lambda: notes(3).select("note", "id").writeTo("db.shop.d").append())
step("catalog: options", lambda: spark.read.option("fetchsize", 1).table("db.shop.d"))
step("catalog: missing table", lambda: spark.table("db.shop.a"), "TABLE_OR_VIEW_NOT_FOUND")
step("catalog: not empty", lambda: sql("DROP NAMESPACE db.shop"), "SCHEMA_NOT_EMPTY")
step("catalog: cascade", lambda: sql("DROP NAMESPACE db.shop CASCADE", "SHOW NAMESPACES IN db LIKE 'sh*'"))
steps.finish()
