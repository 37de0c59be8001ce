"""Calls each kind of Python function, since the worker differs between versions. usage: functions.py URL"""

import sys
from collections.abc import Iterator

import pandas as pd
from pyspark.sql import SparkSession, Window
from pyspark.sql import functions as F


def next_of_each(batches: Iterator[pd.Series]) -> Iterator[pd.Series]:
    return (batch + 1 for batch in batches)


def mean(values: pd.Series) -> float:
    return values.mean()


def check(df, expected):
    found = sorted(row[-1] for row in df.collect())
    assert found == expected, f"{found} is not {expected}"


spark = SparkSession.builder.remote(sys.argv[1]).create()
df = spark.range(4).select((F.col("id") % 2).alias("k"), "id")
groups, schema = df.groupBy("k"), df.schema
for function in [
    F.udf(lambda x: x + 1, "long", useArrow=False),
    F.udf(lambda x: x + 1, "long", useArrow=True),
    F.pandas_udf(lambda x: x + 1, "long"),
    F.pandas_udf(next_of_each, "long"),
]:
    check(df.select(function("id")), [1, 2, 3, 4])
check(groups.agg(F.pandas_udf(mean, "double")("id")), [1, 2])
check(df.select(F.pandas_udf(mean, "double")("id").over(Window.partitionBy("k"))), [1, 1, 2, 2])
check(df.mapInPandas(lambda batches: batches, schema), [0, 1, 2, 3])
check(df.mapInArrow(lambda batches: batches, schema), [0, 1, 2, 3])
check(groups.applyInPandas(lambda key, group: group[group.id == key[0]], schema), [0, 1])
check(groups.applyInArrow(lambda group: group.slice(1), schema), [2, 3])
check(groups.cogroup(groups).applyInPandas(lambda left, right: left.head(1), schema), [0, 1])
check(groups.cogroup(groups).applyInArrow(lambda key, left, right: right.slice(1), schema), [2, 3])
spark.stop()
