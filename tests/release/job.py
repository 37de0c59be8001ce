"""A Python function, and a model whose training needs OpenBLAS and LAPACKE."""

from pyspark.ml.feature import VectorAssembler
from pyspark.ml.regression import LinearRegression
from pyspark.sql import SparkSession, functions

spark = SparkSession.builder.getOrCreate()
rows = spark.range(10).withColumn("label", functions.udf(lambda n: 3.0 * n + 1, "double")("id"))
model = LinearRegression().fit(VectorAssembler(inputCols=["id"], outputCol="features").transform(rows))
print(round(model.coefficients[0], 6), round(model.intercept, 6))
