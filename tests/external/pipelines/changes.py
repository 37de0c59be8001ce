"""Auto CDC of both types, from changes that are repeated and out of order."""

from pyspark import pipelines as dp
from pyspark.sql import SparkSession

spark = SparkSession.active()


@dp.temporary_view
def changes():
    reader = spark.readStream.schema("shop INT, id INT, name STRING, city STRING, op STRING, seq BIGINT")
    return reader.option("maxFilesPerTrigger", 1).json(spark.conf.get("shop.input") + "/customers")


common = {"source": "changes", "keys": ["shop", "id"], "sequence_by": "seq", "apply_as_deletes": "op = 'delete'"}
dp.create_streaming_table("customers")
dp.create_auto_cdc_flow("customers", except_column_list=["op"], **common)
dp.create_streaming_table("history")
dp.create_auto_cdc_flow("history", except_column_list=["op", "seq"], stored_as_scd_type=2, **common)
