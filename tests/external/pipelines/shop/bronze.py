"""The raw events of a shop, as they arrive in files."""

from pyspark import pipelines as dp
from pyspark.sql import SparkSession
from pyspark.sql import functions as F

spark = SparkSession.active()
INPUT = spark.conf.get("shop.input")
ORDER = "id BIGINT, customer INT, item STRING, amount DECIMAL(9, 2), at TIMESTAMP"
shout = F.udf(lambda text: text.upper() + "!", "string", useArrow=False)  # with Arrow, Spark 4.2 hangs here


@dp.table(comment="Every order", partition_cols=["day"], table_properties={"shop.tier": "bronze"})
def orders():
    rows = spark.readStream.schema(ORDER).option("maxFilesPerTrigger", 1).json(f"{INPUT}/orders")
    return rows.select(F.to_date("at").alias("day"), "*")


@dp.materialized_view(schema="item STRING COMMENT 'Its code', category STRING, weight DOUBLE")
def items():
    return spark.read.schema("item STRING, category STRING, weight DOUBLE").csv(f"{INPUT}/items")


@dp.temporary_view
def valid_orders():
    return spark.readStream.table("orders").where("amount > 0 AND customer IS NOT NULL")


@dp.table
def unique_orders():
    rows = spark.readStream.schema(ORDER).json(f"{INPUT}/orders")
    return rows.where("amount > 0 AND customer IS NOT NULL").dropDuplicates(["id"]).withColumn("day", F.to_date("at"))


@dp.table
def hourly_sales():
    late = spark.readStream.schema(ORDER).json(f"{INPUT}/orders").withWatermark("at", "2 hours")
    return late.groupBy(F.window("at", "1 hour")).count().select(F.col("window.start").alias("hour"), "count")


@dp.materialized_view(spark_conf={"spark.sql.session.timeZone": "Asia/Tokyo"})
def sales_in_tokyo():
    return spark.sql("SELECT to_date(at) AS day, sum(amount) AS total FROM unique_orders GROUP BY 1")


@dp.materialized_view
def labels():
    return spark.table("category_sales").select(shout("category").alias("label"), "total")


dp.create_sink("exports", "json", {"path": spark.conf.get("shop.output")})


@dp.append_flow(target="exports")
def export_large():
    return spark.readStream.table("valid_orders").where("amount > 95").select("id", "amount")
