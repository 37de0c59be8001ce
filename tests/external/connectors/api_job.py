"""The interfaces of data sources V1 and V2, through the connectors in toy/."""

from concurrent.futures import ThreadPoolExecutor

from pyspark.ml.linalg import Vectors
from pyspark.sql import functions as F
from steps import finish, run_available, spark, sql, step, using
from toys import calls, checksum, path, read, write

VALUES = {
    "b": "id % 2 = 0",
    "i8": "tinyint(id % 100)",
    "i16": "smallint(id)",
    "i": "int(id)",
    "f": "float(id / 4)",
    "d": "id / 3",
    "small": "CAST(-id / 8 AS DECIMAL(9, 3))",
    "large": "CAST(id AS DECIMAL(38, 20))",
    "s": "repeat('é', int(id % 20))",
    "bin": "binary(string(id))",
    "day": "DATE '1970-01-01' + int(id) - 9000",
    "ts": "timestamp_seconds(id * 1000)",
    "ntz": "TIMESTAMP_NTZ '2024-03-10 02:30:00'",
    "months": "make_ym_interval(0, int(id))",
    "span": "make_dt_interval(0, 0, int(id))",
    "xs": "transform(sequence(0, id % 4), x -> if(x = 1, NULL, array_repeat(string(x), int(x))))",
    "m": "map(id, named_struct('a', nullif(id % 3, 0)), -1L, NULL)",
    "st": "named_struct('a b', nullif(id % 2, 0), 'c', if(id % 3 = 0, NULL, named_struct('d', 'x')))",
    "v": "parse_json('[' || id || ']')",
}
FILTERS = (
    *("b", "i8 = 5", "i16 = 5", "i = 5", "f = 1.25F", "d = 2", "small = -0.625", "large = 5", "s = 'éé'"),
    *("day = DATE '1950-01-01'", "ts = timestamp_seconds(5000)", "ntz = TIMESTAMP_NTZ '2024-03-10 02:30:00'"),
    *("i <> 5", "5 > i", "i BETWEEN 3 AND 9", "i IN (1, 2, 30)", "i NOT IN (1, 2)", "i <=> 5", "s IS NULL"),
    *("s LIKE 'é%'", "s LIKE '%éé'", "s LIKE '%ééé%'", "i < 3 OR (b AND d > 900)", "st.`a b` = 1", "st.c.d = 'x'"),
    *("id > 24990", "i = 5L", "i8 < 100 AND i8 % 2 = 0"),
)


def typed(count=25000):
    """Each column has nulls, also for more than a batch on end."""
    values = (f"if(id % 23 = {i} OR id > 13000, NULL, {v}) AS {name}" for i, (name, v) in enumerate(VALUES.items()))
    return spark.range(0, count, 1, 2).selectExpr("id", *values)


def pushed(frame, name, *kinds):
    calls(name)
    return len(frame.collect()), [call for call in calls(name) if call.startswith(kinds or tuple("AEGILNOS"))]


def version_2():
    step("types", lambda: write(typed(), "typed") or (checksum(read("typed")), checksum(typed())))
    step("schema", lambda: read("typed").schema.json())
    step("count", lambda: read("typed").count())
    step("columns", lambda: pushed(read("typed").select("s", "id"), "typed", "columns"))
    step("limit", lambda: pushed(read("typed").select("id").limit(3), "typed", "limit"))
    write(typed().where("id < 3000 OR id > 24900"), "few")
    for condition in FILTERS:
        step(f"filter {condition}", lambda c=condition: pushed(read("few").where(c).select("id"), "few"))
    vectors = spark.createDataFrame([(1, Vectors.dense(1, 2)), (2, Vectors.sparse(3, {1: 4}))], ["id", "v"])
    step("vectors", lambda: write(vectors, "vectors") or read("vectors"))
    step("empty", lambda: write(spark.range(0), "empty") or read("empty"))
    step("overwrite", lambda: write(typed(2), "few", "overwrite") or read("few").select("id"))
    step("error mode", lambda: write(typed(2), "few", "error"), "UNSUPPORTED_DATA_SOURCE_SAVE_MODE")
    ddl = "id bigint not null, price decimal(5,1), st struct<a:int,b:string>"
    mixed = sql("SELECT named_struct('b', 'x', 'a', 1L) AS st, 2.25 AS PRICE, 7 AS id")
    step("by name", lambda: write(mixed, "fixed", ddl=ddl) or read("fixed"))
    step("missing column", lambda: write(mixed.drop("price"), "fixed") or read("fixed"))
    step("unsafe cast", lambda: write(mixed.withColumn("id", F.lit("x")), "fixed"), "CANNOT_SAFELY_CAST")
    step("null", lambda: write(mixed.withColumn("id", F.lit(None)), "fixed"), "NOT_NULL_ASSERT_VIOLATION")
    keyed = spark.range(20).selectExpr("id", "id % 5 AS k")
    step("distribution", lambda: write(keyed, "keyed", cluster="k") or [row.id for row in read("keyed").collect()])
    step("columnar", lambda: checksum(read("n", "toy.Counter", parts=40)))
    step("no partitions", lambda: read("n", "toy.Counter", parts=0))
    step("given schema", lambda: read("n", "toy.Counter", parts=1, schema="a int"), "schema")
    step("unknown", lambda: read("n", "shelve"), "DATA_SOURCE_NOT_FOUND")


def settings_and_sql():
    spark.conf.set("spark.datasource.shelf.path", path("few"))
    first = spark.read.format("shelf").load().cache()
    step("session option", first.count)
    spark.conf.set("spark.datasource.shelf.path", path("typed"))
    step("not the cached table", lambda: (spark.read.format("shelf").load().count(), first.count()))
    spark.conf.unset("spark.datasource.shelf.path")
    view = f"CREATE TEMPORARY VIEW v {using('shelf', {'path': path('keyed')})}"
    step("view", lambda: sql(view, "INSERT INTO v VALUES (50, 1)", "SELECT sum(id) AS n FROM v WHERE k = 1"))


def version_1():
    rows = typed().drop("v", "months", "span").withColumn("twice", F.udf(lambda n: 2 * n, "long")("id"))
    spark.conf.set("toy.owner", "ann")
    step("v1 save", lambda: write(rows, "old", "error", "toy", partitionBy="b") or calls("old"))
    step("v1 ignore", lambda: write(spark.range(1), "old", "ignore", "toy") or calls("old"))
    step("v1 type", lambda: write(typed(1), "old", source="toy"), "UNSUPPORTED_DATA_TYPE_FOR_DATASOURCE")
    step("v1 exists", lambda: write(spark.range(1), "old", "error", "toy"), "PATH_ALREADY_EXISTS")
    for via in "dataset", "shuffle", "broadcast":
        step(f"v1 {via}", lambda via=via: (checksum(old := read("old", "toy", via=via)), old.count()))
    step("v1 filters", lambda: pushed(read("old", "toy").where("i < 9 AND s <> ''").select("d"), "old"))
    source = using("toy", {"path": path("table")})
    step("v1 create", lambda: sql(f"CREATE TABLE t {source} AS SELECT 1L AS id", "TABLE t"))
    step("v1 insert", lambda: sql("INSERT INTO t VALUES (2)", "TABLE t"))
    step("v1 overwrite", lambda: sql("INSERT OVERWRITE t VALUES (3)", "TABLE t"))
    step("v1 calls", lambda: calls("table"))

    def round_trip(n):
        source = "toy" if n % 2 else "shelf"
        return write(spark.range(n * 1000), f"thread{n}", source=source) or read(f"thread{n}", source).count()

    with ThreadPoolExecutor(6) as threads:
        step("threads", lambda: list(threads.map(round_trip, range(1, 13))))


def streams():
    def run(name, parts, sink="shelf", mode="append"):
        rows = spark.readStream.format("toy.Counter").load(path("stream"), parts=parts)
        rows = rows.groupBy((rows.id % 2).alias("id")).count() if mode == "complete" else rows
        writer = rows.writeStream.format(sink).outputMode(mode).option("path", path(name))
        return run_available(writer, f"{name}-checkpoint"), calls(name)

    step("stream", lambda: (run("sink", 2), run("sink", 5), checksum(read("sink"))))
    step("complete", lambda: [run("sums", parts, mode="complete") for parts in (1, 3)] and read("sums"))
    step("v1 sink", lambda: (run("old sink", 2, "toy"), run("old sink", 3, "toy")))
    step("the source stops", lambda: calls("stream"))


version_2()
settings_and_sql()
version_1()
streams()
finish()
