"""An ordinary PySpark program: the nations whose customers spent most in 1995.

usage: sparkc submit top_nations.py TPCH-DIRECTORY
"""

import sys

from pyspark.sql import SparkSession
from pyspark.sql import functions as F

spark = SparkSession.builder.appName("top nations").getOrCreate()
orders, customer, nation = (spark.read.parquet(f"{sys.argv[1]}/{t}.parquet") for t in ("orders", "customer", "nation"))

(
    orders.where(F.year("o_orderdate") == 1995)
    .join(customer, orders.o_custkey == customer.c_custkey)
    .join(nation, customer.c_nationkey == nation.n_nationkey)
    .groupBy(nation.n_name.alias("nation"))
    .agg(F.count("*").alias("orders"), F.sum("o_totalprice").alias("spent"))
    .orderBy(F.desc("spent"))
    .show(3)
)
