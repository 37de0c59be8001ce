"""The releases of PySpark that sparkc knows, and the code of theirs that it imitates. This does not import PySpark.

CONTRIBUTING.md has the recipe for a new release.
"""

from __future__ import annotations

from typing import NamedTuple

OLDEST, NEWEST = (3, 5), (4, 3)


def release_of(version: str) -> tuple[int, ...]:
    return tuple(int(part) for part in version.split(".")[:2])


def text_of(release: tuple[int, ...]) -> str:
    return ".".join(map(str, release))


def requirement(package: str) -> str:
    """For pip. pyspark-client begins with 4.0."""
    oldest = max(OLDEST, (4, 0)) if package == "pyspark-client" else OLDEST
    return f"{package}>={text_of(oldest)},<{NEWEST[0]}.{NEWEST[1] + 1}"


def _within(owner: str, names: str) -> tuple[str, ...]:
    return tuple(f"pyspark.{owner}.{name}" for name in names.split())


class Imitation(NamedTuple):
    """A quicker equivalent of PySpark's code. It is used only where that code is known."""

    feature: str
    oldest: tuple[int, int]
    targets: tuple[str, ...]


RDD_LOOPS = Imitation(
    "the quick loops of RDDs",
    OLDEST,
    (
        *_within("core.rdd.RDD", "combineByKey distinct filter flatMap flatMapValues groupByKey map mapValues"),
        *_within("core.rdd.RDD", "partitionBy reduceByKey sortByKey"),
        *_within("shuffle", "ExternalGroupBy ExternalMerger ExternalSorter"),
        "pyspark.core.rdd.portable_hash",
        "pyspark.join.python_join",
        "pyspark.rddsampler.RDDSampler",
        "pyspark.util.fail_on_stopiteration",
    ),
)
EMPTY_PARTITIONS = Imitation(
    "skipping the empty partitions of RDDs",
    OLDEST,
    (
        *_within("core.rdd.RDD", "aggregate combineByKey count countByValue filter flatMap fold foreach glom"),
        *_within("core.rdd.RDD", "groupByKey map mapPartitions partitionBy reduce reduceByKeyLocally"),
        *_within("core.rdd.RDD", "repartitionAndSortWithinPartitions sortByKey sum take"),
        "pyspark.core.rdd.PipelinedRDD.__init__",
    ),
)
FUNCTION_CALLS = Imitation(
    "the quick calls of Arrow and pandas UDFs",
    (4, 2),
    (
        *_within("worker", "RunnerConf read_udfs verify_pandas_result"),
        *_within(
            "sql.conversion", "ArrowBatchTransformer.to_pandas LocalDataToArrowConversion PandasToArrowConversion"
        ),
    ),
)
TO_PANDAS = Imitation(
    "the quick conversion of toPandas",
    (4, 2),
    (
        "pyspark.sql.connect.client.core.SparkConnectClient.to_pandas",
        "pyspark.sql.pandas.conversion._convert_arrow_table_to_pandas",
    ),
)
FROM_PANDAS = Imitation(
    "the quick conversion of pandas data in createDataFrame",
    (4, 2),
    (
        "pyspark.sql.connect.session.SparkSession.createDataFrame",
        *_within("sql.pandas.conversion", "create_arrow_array_from_pandas create_arrow_table_from_pandas"),
    ),
)
IMITATIONS = (RDD_LOOPS, EMPTY_PARTITIONS, FUNCTION_CALLS, TO_PANDAS, FROM_PANDAS)

# Code that sparkc extends or stands in for without another way to fall back on. A new release needs a look at it.
RELIED_ON = (
    *_within("worker", "read_single_udf read_udtf"),
    *_within("sql.types", "_infer_schema _make_type_verifier _merge_type"),
    *_within("sql.connect.client.core", "DefaultChannelBuilder SparkConnectClient.__init__"),
    *_within("sql.connect.client.core.SparkConnectClient", "_execute _execute_and_fetch_as_iterator _handle_error"),
    "pyspark.core.broadcast.Broadcast",
    "pyspark.core.context.SparkContext.parallelize",
    "pyspark.sql.connect.plan.LogicalPlan",
    "pyspark.sql.connect.session.SparkSession.__init__",
    "pyspark.sql.connect.streaming.query.StreamingQueryListenerBus",
    "pyspark.sql.conversion.ArrowTableToRowsConversion",
    "pyspark.worker_message.UDFInfo",
)
