"""Ordinary jobs whose work should spread over all cores, for bench_width.py.

A job is a function of a `Data`. It prepares what it needs, which is not measured, and returns the action.
"""

import bz2
import gzip
import tempfile
from functools import cached_property
from pathlib import Path

import etl
import suites
from pyspark.sql import functions as F

FILES = 32
# The size settings are a 64th of their defaults, so a million rows are divided as 64 million would be.
SETTINGS = {
    "spark.sql.files.maxPartitionBytes": 2 << 20,
    "spark.sql.files.openCostInBytes": 64 << 10,
    "spark.sql.autoBroadcastJoinThreshold": 160 << 10,
    "spark.sql.adaptive.advisoryPartitionSizeInBytes": 1 << 20,
    "spark.sql.adaptive.coalescePartitions.minPartitionSize": 16 << 10,
    "spark.sql.adaptive.skewJoin.skewedPartitionThresholdInBytes": 4 << 20,
    "spark.databricks.delta.optimize.maxFileSize": 4 << 20,
    "spark.sparkc.graph.minBlockEdges": 32768,
}
# Why one task or thread has much of their work. docs/tuning.md says the same to users.
INDIVISIBLE = {
    "gzip-file": "a gzip stream can only be read from its start",
    "limit": "one task counts the rows of a limit",
    "median": "one task selects the middle value",
}
# These get more rows, because fixed costs would be most of what is measured. The positions of the deleted rows would
# also fit in the least input of a task, which no setting shrinks.
SHORT = {
    "approx_percentile",
    "components",
    "delta-delete-vectors",
    "infer-json",
    "ml-als",
    "ml-forest",
    "ml-kmeans",
    "ml-logistic",
    "tail",
    "window-global-top-k",
    "window-top-k",
}


class Data:
    """Views of generated tables in the working directory, each written on first use."""

    def __init__(self, spark, rows):
        self.spark, self.rows = spark, rows

    def store(self, name, df):
        df.write.parquet(name)
        self.spark.read.parquet(name).createOrReplaceTempView(name)
        return self.spark.table(name)

    @cached_property
    def sales(self):
        """Four of five rows have the `agent` 0."""
        customer = f"pmod(xxhash64(id), {self.rows // 4})"
        columns = [
            f"id * 7919 % {self.rows} AS id",
            f"{customer} AS customer",
            f"if(id % 5 = 0, {customer}, 0) AS agent",
            "int(pmod(hash(id), 30)) AS day",
            "pmod(hash(id, 1), 10000000) / 100 AS amount",
            "md5(string(id)) AS token",
        ]
        return self.store("sales", self.spark.range(0, self.rows, 1, FILES).selectExpr(*columns))

    @cached_property
    def customers(self):
        n = self.rows // 4
        columns = [f"id * 7919 % {n} AS key", "sha2(string(id), 256) AS name"]
        return self.store("customers", self.spark.range(0, n, 1, FILES).selectExpr(*columns))

    @cached_property
    def tiers(self):
        return self.store(
            "tiers", self.spark.range(0, 20, 1, 1).selectExpr("id * 5000 AS low", "id * 5000 + 4000 AS high")
        )

    def as_text(self, kind):
        if not Path(kind).exists():
            self.sales.write.format(kind).save(kind)
        return kind

    def as_one_file(self, name, compress):
        text = b"".join(p.read_bytes() for p in sorted(Path(self.as_text("csv")).glob("part-*")))
        Path(name).write_bytes(compress(text, 1))
        return self.spark.read.schema(self.sales.schema).csv(name)

    def sql(self, text):
        for name in ("sales", "customers", "tiers"):
            if name in text:
                getattr(self, name)
        return self.spark.sql(text)

    def joined(self, key="customer", how="inner"):
        return self.sales.join(self.customers, F.col(key) == F.col("key"), how)

    @cached_property
    def features(self):
        from pyspark.ml.feature import VectorAssembler

        labelled = self.sql("SELECT *, double(amount + customer % 50000 > 70000) AS label FROM sales WHERE id % 4 = 0")
        return VectorAssembler(inputCols=["day", "amount", "customer"], outputCol="features").transform(labelled)


def written(frame, *partition_by):
    """The job that writes a DataFrame, or the result of a query, to Parquet files."""

    def job(d):
        df = d.sql(frame) if isinstance(frame, str) else frame(d)
        return lambda: df.write.mode("overwrite").partitionBy(*partition_by).parquet("out")

    return job


def statement(*texts):
    """The job of the last statement."""

    def job(d):
        d.sql("SELECT * FROM sales")
        for text in texts[:-1]:
            d.sql(text)
        return lambda: d.sql(texts[-1].format(half=d.rows // 2)).collect()

    return job


def called(prepare, action):
    def job(d):
        subject = prepare(d)
        return lambda: action(d, subject)

    return job


def on_sales(action):
    return called(lambda d: d.sales, lambda d, sales: action(sales))


def copy_as(table, using, more="", files=FILES):
    return f"CREATE TABLE {table} USING {using} {more} AS SELECT /*+ REPARTITION({files}) */ * FROM sales"


def merge_into(table):
    return (
        f"MERGE INTO {table} t USING (SELECT id + {{half}} AS id, * EXCEPT (id) FROM sales) s ON t.id = s.id "
        "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
    )


def streamed(change, mode):
    def job(d):
        source = d.spark.readStream.schema(d.sales.schema).parquet("sales")
        writer = change(source).writeStream.format("noop").outputMode(mode).trigger(availableNow=True)
        return lambda: writer.option("checkpointLocation", tempfile.mkdtemp(dir=".")).start().awaitTermination()

    return job


def ml(module, name, **parameters):
    return getattr(__import__(f"pyspark.ml.{module}", fromlist=[name]), name)(**parameters)


def fitted(prepare, *estimator, **parameters):
    return called(prepare, lambda d, rows: ml(*estimator, **parameters).fit(rows))


def by_token(d):
    return d.sales.orderBy("token")


def numbered(df):
    return df.withColumn("n", F.monotonically_increasing_id())


def over(calls):
    return written(f"SELECT *, {calls} FROM sales")


RARELY_TRUE = "length({0}) > 9 AND {0} LIKE '%a%' AND {0} LIKE '%b%' AND sign(length({0})) = 1"  # by estimate
JOBS = {
    "copy": written("SELECT * FROM sales"),
    "partitionBy": written("SELECT * FROM sales", "day"),
    "bucketBy": on_sales(lambda sales: sales.write.bucketBy(8, "customer").saveAsTable("bucketed")),
    "repartition": written(lambda d: d.sales.repartition(64)),
    "rebalance-skew": written("SELECT /*+ REBALANCE(agent) */ * FROM sales"),
    "sort": written(by_token),
    "sort-partitionBy": written(lambda d: d.sales.orderBy("day", "token"), "day"),
    "sort-after-join": written(lambda d: d.joined().orderBy("name")),
    "sort-underestimated": written(lambda d: d.sales.where(RARELY_TRUE.format("token")).orderBy("token")),
    "sort-by-rand": written(lambda d: d.sales.orderBy(F.rand(1))),
    "sort-cache": written(lambda d: by_token(d).cache()),
    "sort-coalesce": written(lambda d: by_token(d).coalesce(16)),
    "sort-repartition": written(lambda d: by_token(d).repartition(16)),
    "sort-explode": written(lambda d: by_token(d).selectExpr("*", "explode(array(1, 2)) AS e")),
    "sort-union": written(lambda d: by_token(d).union(d.sales.where("day = 1"))),
    "sort-dropDuplicates": written(lambda d: d.sales.orderBy(F.desc("amount")).dropDuplicates(["customer"])),
    "sort-collect_list": written(lambda d: by_token(d).groupBy("customer").agg(F.collect_list("token").alias("l"))),
    "sort-window": written(
        lambda d: by_token(d).selectExpr("*", "lag(id) OVER (PARTITION BY customer ORDER BY day) l")
    ),
    "sort-row-ids": written(lambda d: numbered(by_token(d))),
    "sort-sample": written(lambda d: by_token(d).sample(0.5, 1)),
    "sort-udf": written(lambda d: by_token(d).withColumn("u", F.udf(lambda day: day + 1, "int")("day"))),
    "distinct": written("SELECT DISTINCT * FROM sales"),
    "dropDuplicates": written(lambda d: d.sales.dropDuplicates(["customer", "day"])),
    "dropDuplicates-uuid": written(lambda d: d.sales.dropDuplicates(["customer", "day"]).selectExpr("*", "uuid() u")),
    "exceptAll": written(lambda d: d.sales.exceptAll(d.sales.where("day = 3"))),
    "window": over("sum(amount) OVER (PARTITION BY customer ORDER BY id) s"),
    "window-top-k": written(
        "SELECT * FROM (SELECT *, rank() OVER (PARTITION BY agent = 0 ORDER BY token) r FROM sales) WHERE r < 9"
    ),
    "window-global-top-k": written(
        "SELECT * FROM (SELECT *, row_number() OVER (ORDER BY token) r FROM sales) WHERE r < 9"
    ),
    "window-global-ranks": over("row_number() OVER (ORDER BY token) r, ntile(10) OVER (ORDER BY token) t"),
    "window-global-sum": over("sum(amount) OVER (ORDER BY token) s"),
    "window-global-lag": over("lag(amount) OVER (ORDER BY token) l"),
    "window-global-total": over("amount / sum(amount) OVER () s"),
    "count-distinct": written("SELECT count(DISTINCT token) a, count(DISTINCT id) b, sum(amount) c FROM sales"),
    "count-distinct-skew": written("SELECT agent, count(DISTINCT token) a, avg(amount) b FROM sales GROUP BY 1"),
    "count-distinct-rollup": written("SELECT day, count(DISTINCT token) a FROM sales GROUP BY ROLLUP (day)"),
    "approx_percentile": written("SELECT approx_percentile(amount, array(0.5, 0.9)) a FROM sales"),
    "median": written("SELECT median(amount) a FROM sales"),
    # Merging the sketches takes the same time for any number of rows.
    "summary": on_sales(lambda sales: sales.union(sales).drop("token").summary().collect()),
    "pivot": written(lambda d: d.sales.groupBy("customer").pivot("day", list(range(30))).sum("amount")),
    "limit": written(lambda d: d.sales.limit(d.rows * 3 // 4)),
    "tail": on_sales(lambda sales: sales.tail(5)),
    "explode": written("SELECT w, count(*) n FROM sales LATERAL VIEW explode(split(token, 'a')) AS w GROUP BY w"),
    "range-explode": written(
        lambda d: d.sql(
            "SELECT md5(string(n)) m FROM range(0, 1000, 1, 16), "
            f"LATERAL explode(sequence(id, id + {d.rows // 1000})) e(n)"
        )
    ),
    "range-cross-join": written(
        lambda d: d.sql(f"SELECT md5(string(id + low)) m FROM range(0, {d.rows // 20}, 1, 16), tiers")
    ),
    "join": written(lambda d: d.joined()),
    "join-sample": written(lambda d: d.joined().sample(0.5, 1)),
    "join-row-ids": written(lambda d: numbered(d.joined())),
    "join-underestimated": written(
        f"SELECT * FROM sales JOIN customers ON customer = key AND {RARELY_TRUE.format('name')}"
    ),
    "join-skew": written(lambda d: d.joined("agent")),
    "join-skew-left": written(lambda d: d.joined("agent", "left")),
    "join-skew-cache": written(lambda d: d.joined("agent").cache()),
    "join-skew-union": written(lambda d: d.joined("agent").union(d.joined().where("day = 1"))),
    "join-skew-smaller-side": written("SELECT a.token, b.* EXCEPT (token) FROM sales a JOIN sales b ON a.agent = b.id"),
    "join-null-keys": written(
        "SELECT a.token, b.* EXCEPT (token) FROM sales a LEFT JOIN sales b ON nullif(a.agent, 0) = b.id"
    ),
    "join-between": written("SELECT * FROM sales LEFT JOIN tiers ON amount BETWEEN low AND high"),
    "join-between-full": written("SELECT * FROM sales FULL JOIN tiers ON amount BETWEEN low AND high"),
    "join-between-small-left": written("SELECT * FROM tiers LEFT JOIN sales ON amount BETWEEN low AND high"),
    "recursive": written(
        "WITH RECURSIVE r AS (SELECT id, token, 0 AS n FROM sales UNION ALL "
        "SELECT key, name, n + 1 FROM r JOIN customers ON id = key WHERE n < 2) SELECT * FROM r LIMIT ALL"
    ),
    "applyInPandas": written(
        lambda d: d.sales.groupBy(F.expr("customer % 200")).applyInPandas(lambda p: p, d.sales.schema)
    ),
    "infer-json": called(lambda d: d.as_text("json"), lambda d, path: d.spark.read.json(path)),
    "infer-csv": called(lambda d: d.as_text("csv"), lambda d, path: d.spark.read.csv(path, inferSchema=True)),
    "infer-json-rdd": called(
        lambda d: d.spark.sparkContext.textFile(d.as_text("json")), lambda d, rdd: d.spark.read.json(rdd)
    ),
    "gzip-file": written(lambda d: d.as_one_file("one.csv.gz", gzip.compress)),
    "bzip2-file": written(lambda d: d.as_one_file("one.csv.bz2", bz2.compress)),
    "delta-merge": statement(copy_as("merged", "delta"), merge_into("merged")),
    "delta-update": statement(copy_as("updated", "delta"), "UPDATE updated SET amount = 0 WHERE day < 9"),
    "delta-delete-vectors": statement(
        copy_as("deleted", "delta", "TBLPROPERTIES (delta.enableDeletionVectors = true)"),
        "DELETE FROM deleted WHERE day < 20",
    ),
    "delta-optimize": statement(copy_as("compacted", "delta", files=256), "OPTIMIZE compacted"),
    "delta-zorder": statement(copy_as("clustered", "delta"), "OPTIMIZE clustered ZORDER BY (customer, amount)"),
    "delta-identity": statement(
        "CREATE TABLE keyed (n BIGINT GENERATED ALWAYS AS IDENTITY, token STRING) USING delta",
        "INSERT INTO keyed (token) SELECT token FROM sales",
    ),
    "delta-sort": called(by_token, lambda d, df: df.write.format("delta").save("ordered")),
    "iceberg-merge": statement(copy_as("lake.db.merged", "iceberg"), merge_into("lake.db.merged")),
    "iceberg-one-day": statement(
        "CREATE TABLE lake.db.daily (token STRING, day INT) USING iceberg PARTITIONED BY (day) "
        "TBLPROPERTIES ('write.spark.advisory-partition-size-bytes' = 2000000)",
        "INSERT INTO lake.db.daily SELECT token, int(day / 100) FROM sales",
    ),
    "iceberg-rewrite": statement(
        copy_as("lake.db.compacted", "iceberg", files=256),
        "CALL lake.system.rewrite_data_files('db.compacted', options => map('target-file-size-bytes', '4000000'))",
    ),
    "stream-aggregate": streamed(lambda s: s.groupBy("customer").count(), "update"),
    "stream-dropDuplicates": streamed(lambda s: s.dropDuplicates(["token"]), "append"),
    "ml-logistic": fitted(lambda d: d.features, "classification", "LogisticRegression", maxIter=5),
    "ml-forest": fitted(lambda d: d.features, "classification", "RandomForestClassifier", numTrees=4),
    "ml-kmeans": fitted(lambda d: d.features, "clustering", "KMeans", k=8, maxIter=3),
    "ml-als": fitted(
        lambda d: d.sql("SELECT int(customer % 50000) user, int(id % 5000) item, day rating FROM sales"),
        "recommendation",
        "ALS",
        maxIter=2,
    ),
    "ml-auc": called(
        lambda d: d.sql("SELECT amount rawPrediction, double(day % 2) label FROM sales"),
        lambda d, scores: ml("evaluation", "BinaryClassificationEvaluator").evaluate(scores),
    ),
    "components": written("SELECT * FROM connected_components(TABLE(SELECT id DIV 4 src, customer dst FROM sales))"),
}


def of_suite(tables, before, query, after):
    def job(d):
        for name, (kind, path) in tables.items():
            d.spark.read.format(kind).load(path).createOrReplaceTempView(name)
        for text in before:
            d.spark.sql(text)

        def action():
            if query.startswith("WRITE "):
                target, select = query.split(": ", 1)
                d.spark.sql(select).write.mode("overwrite").format(target.split()[1]).save("out")
            else:
                d.spark.sql(query).toArrow()
            for text in after:
                d.spark.sql(text)

        return action

    return job


def suite_jobs(tpch_directory, etl_directory):
    jobs = {}
    for name, *statements in suites.queries("tpch", "") if tpch_directory else ():
        jobs[f"tpch-{name}"] = of_suite(suites.tables("tpch", tpch_directory), *statements)
    for name, *statements in etl.queries("sparkc", etl_directory, "out") if etl_directory else ():
        jobs[f"etl-{name}"] = of_suite(etl.tables(etl_directory), *statements)
    return jobs
