"""The job of check_clients.py for pyspark-client. Arguments: the server's URL and an output directory."""

import sys

from pyspark.errors import AnalysisException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F

url, directory = sys.argv[1:]
spark = SparkSession.builder.remote(url).getOrCreate()
spark.conf.set("spark.sql.shuffle.partitions", "4")
regions = spark.createDataFrame([(0, "east"), (1, "north"), (2, "west")], "region_id int, region string")
regions.createOrReplaceTempView("regions")
orders = spark.range(100000).select((F.col("id") % 3).alias("region_id"), F.col("id").alias("amount"))
orders.write.mode("overwrite").parquet(directory)
totals = (
    spark.read.parquet(directory)
    .filter(F.col("amount") >= 10)
    .join(spark.sql("SELECT * FROM regions"), "region_id")
    .groupBy("region")
    .agg(F.sum("amount").alias("total"))
    .orderBy("region")
)
for row in totals.collect():
    print(row.region, row.total)
print("rows", len(spark.read.parquet(directory).toPandas()))
totals.show()
try:
    totals.select("missing").collect()
except AnalysisException as e:
    print("error", e.getCondition())
spark.stop()
