"""What only a program can store. With `write` it stores that; otherwise it reads it back, and prints what it finds."""

import sys

from pyspark.ml import Pipeline, PipelineModel
from pyspark.ml.classification import LogisticRegression
from pyspark.ml.feature import StringIndexer, VectorAssembler
from pyspark.ml.regression import DecisionTreeRegressor
from pyspark.sql import SparkSession
from pyspark.sql.functions import count, percentile

ROOT = "/proc/self/cwd"
spark = SparkSession.builder.getOrCreate()
rows = spark.range(9).selectExpr("id", "chr(97 + id % 3) AS word", "double(id > 4) AS label")


def add_and_count():
    """A stream from a Delta table, with state."""
    rows.write.format("delta").mode("append").save(f"{ROOT}/events")
    events = spark.readStream.format("delta").load(f"{ROOT}/events")
    counts = events.groupBy("word").agg(count("*").alias("count"), percentile("id", 0.5).alias("median"))
    writer = counts.writeStream.format("delta").outputMode("complete").trigger(availableNow=True)
    writer.start(f"{ROOT}/counts", checkpointLocation=f"{ROOT}/checkpoint").awaitTermination()


spark.conf.set("spark.sql.shuffle.partitions", 2)
add_and_count()
if sys.argv[1:] == ["write"]:
    stages = [
        StringIndexer(inputCol="word", outputCol="index"),
        VectorAssembler(inputCols=["id", "index"], outputCol="features"),
        LogisticRegression(regParam=0.1),
        DecisionTreeRegressor(labelCol="id", predictionCol="leaf", maxDepth=2),
    ]
    model = Pipeline(stages=stages).fit(rows)
    model.save(f"{ROOT}/model")
    model.transform(rows).select("index", "features").write.saveAsTable("lake.annotated")
else:
    for row in PipelineModel.load(f"{ROOT}/model").transform(rows).orderBy("id").collect():
        print(row.id, row.prediction, f"{row.probability[1]:.9f}", row.leaf)
    annotated = spark.table("lake.annotated")
    print(annotated.schema.json())
    print(sorted(map(str, annotated.collect())))
    print(spark.read.format("delta").load(f"{ROOT}/counts").orderBy("word").collect())
