"""PySpark's Connect client. This runs while the server starts."""

from __future__ import annotations

import contextlib

import pyspark.errors.utils
from pyspark.sql.connect import column as columns
from pyspark.sql.connect import functions, plan
from pyspark.sql.connect.catalog import Catalog
from pyspark.sql.connect.column import Column
from pyspark.sql.connect.conf import RuntimeConf
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.expressions import LiteralExpression, PythonUDF
from pyspark.sql.connect.group import GroupedData
from pyspark.sql.connect.readwriter import DataFrameReader, DataFrameWriter, DataFrameWriterV2
from pyspark.sql.connect.session import SparkSession
from pyspark.sql.connect.streaming.query import StreamingQuery, StreamingQueryManager
from pyspark.sql.connect.streaming.readwriter import DataStreamReader, DataStreamWriter
from pyspark.sql.connect.udf import UDFRegistration, UserDefinedFunction
from pyspark.sql.connect.window import WindowSpec
from sparkc_shared import arrow_rows, patching, releases, versions
from sparkc_shared.patching import feature, replace

from sparkc.base import call_site
from sparkc.sql import dataframe
from sparkc.sql.parity import grouped, literals, local_data, operations, readwriter, results, settings, udfs

from .tools import decorate, override


def _operations() -> None:
    override(DataFrame, operations.filter_rows, "filter", "where")
    override(DataFrame, operations.dropna, "dropna")
    override(DataFrame, operations.fillna, "fillna")
    override(DataFrame, operations.replace_values, "replace")
    override(DataFrame, operations.repartition, "repartition", "repartitionByRange")
    override(DataFrame, operations.summary, "summary")
    override(DataFrame, operations.with_columns, "withColumns")
    override(DataFrame, operations.grouping_sets, "groupingSets")
    override(DataFrame, operations.unpivot, "unpivot", "melt")
    override(DataFrame, operations.sample_by, "sampleBy")
    override(DataFrame, operations.frequent_items, "freqItems")
    override(DataFrame, operations.join, "join")
    override(DataFrame, operations.check_same_session, "_check_same_session")
    override(DataFrame, operations.to_schema, "to")
    override(DataFrame, grouped.agg_of_all, "agg")
    override(GroupedData, grouped.agg, "agg")
    override(GroupedData, grouped.numeric_agg, "_numeric_agg")
    override(GroupedData, grouped.pivot, "pivot")
    override(RuntimeConf, settings.get, "get")
    replace(DataFrame, "sql_ctx", property(operations.sql_context), or_add=True)
    with feature("the table that Catalog.createTable returns"):
        decorate(Catalog, "createTable", operations.returning_table)


def _readers_and_writers() -> None:
    for cls in DataFrameReader, DataFrameWriter, DataFrameWriterV2, DataStreamReader, DataStreamWriter:
        override(cls, readwriter.option, "option")
    override(DataFrameReader, readwriter.load, "load")
    override(DataFrameReader, readwriter.set_schema, "schema")
    override(DataStreamReader, readwriter.set_schema, "schema")
    override(DataFrameReader, readwriter.read_table, "table")
    override(DataFrameWriter, readwriter.set_mode, "mode")
    override(DataFrameWriter, readwriter.partition_by, "partitionBy", "clusterBy")
    override(DataFrameWriter, readwriter.bucket_by, "bucketBy")
    override(DataFrameWriter, readwriter.save, "save")


def _expressions() -> None:
    override(Column, literals.equals, "__eq__")
    override(Column, literals.set_alias, "alias", "name")
    override(Column, literals.cast, "cast", "astype", "try_cast")
    override(WindowSpec, literals.between, "rowsBetween", "rangeBetween")
    with feature("NumPy's numbers, bytes and intervals as operands"):
        decorate(columns, "_bin_op", literals.with_classic_operands)
        decorate(columns, "_to_expr", literals.with_classic_operand)
        decorate(functions, "when", literals.with_plain_value)
    with feature("the classic types of decimal and timestamp literals"):
        decorate(LiteralExpression, "to_plan", literals.without_precision)
        decorate(LiteralExpression, "_infer_type", literals.with_zoned_timestamps)
    if not versions.IS_SPARK_3:
        with feature("the quick record of a column's caller"):
            replace(pyspark.errors.utils, "_capture_call_site", call_site.capture)
    # Protobuf copies a message by parsing it, and by default stops at 100 levels: a sum of 50 columns.
    with contextlib.suppress(ImportError):  # the pure Python implementation copies without parsing
        from google._upb._message import SetAllowOversizeProtos

        SetAllowOversizeProtos(True)


def _data() -> None:
    with feature("the classic conversions of createDataFrame"):
        conversion = versions.module("pyspark.sql.conversion").LocalDataToArrowConversion
        decorate(conversion, "convert", local_data.unless_converted)
        override(SparkSession, local_data.create, "createDataFrame")
    with feature("the classic conversion of timestamps in rows"):
        arrow_rows.patch()
    override(DataFrame, results.collect, "collect")
    override(DataFrame, results.toLocalIterator, "toLocalIterator")
    override(DataFrame, results.to_pandas, "toPandas")
    override(DataFrame, results.foreach_partition, "foreachPartition")
    override(DataFrame, results.foreach, "foreach")


def _functions() -> None:
    override(PythonUDF, udfs.to_plan, "to_plan")
    override(plan.PythonUDTF, udfs.to_plan, "to_plan")
    override(DataStreamWriter, udfs.foreach, "foreach")
    override(UserDefinedFunction, udfs.apply, "_build_common_inline_user_defined_function")
    override(UserDefinedFunction, udfs.as_nondeterministic, "asNondeterministic")
    override(UDFRegistration, udfs.register, "register")


def _analysis() -> None:
    with feature("the analysis of each DataFrame when it is made"):
        decorate(DataFrame, "__init__", dataframe.analyzing)
        decorate(DataFrame, "__getattr__", dataframe.with_owned_attributes)
        decorate(DataFrame, "__getitem__", dataframe.with_owned_items)
        # PySpark caches these for the life of the process, which would keep their DataFrames too.
        for name in "isEmpty", "isLocal", "inputFiles", "semanticHash":
            if hasattr(method := getattr(DataFrame, name), "cache_info"):
                replace(DataFrame, name, method.__wrapped__)
        decorate(DataFrame, "count", dataframe.as_action)
        decorate(DataFrame, "isEmpty", dataframe.as_action)
    if versions.has("outer"):
        with feature("Column.outer"):
            replace(Column, "outer", dataframe.outer)
    with feature("checkpoints that keep their session and their observations"):
        decorate(plan.CachedRemoteRelation, "__del__", dataframe.releasing_later)
        decorate(DataFrame, "checkpoint", lambda _: dataframe.reliable_checkpoint)
        decorate(DataFrame, "localCheckpoint", lambda _: dataframe.local_checkpoint)


def _resources() -> None:
    from pyspark.resource import ResourceProfile

    from sparkc.sql import resources

    replace(ResourceProfile, "id", property(resources.register, doc=ResourceProfile.id.__doc__))


def _streaming() -> None:
    from sparkc.sql import streaming

    decorate(StreamingQueryManager, "__init__", streaming.with_own_bus)
    decorate(DataStreamWriter, "foreachBatch", streaming.keeping_function)
    decorate(DataStreamWriter, "_start_internal", streaming.calling_function)
    decorate(StreamingQuery, "exception", streaming.with_classic_exception)
    replace(StreamingQuery, "name", property(lambda self: self._name or None))  # the manager reports no name as ""


def install() -> None:
    _operations()
    _readers_and_writers()
    _expressions()
    _data()
    _functions()
    _analysis()
    with feature("resource profiles"):
        _resources()
    with feature("foreachBatch functions and listeners in the program's own process"):
        _streaming()
    for imitation in releases.IMITATIONS:  # also for the workers, which say nothing
        if target := patching.changed_target(imitation):
            patching.lose(imitation.feature, f"{target} has other code than sparkc knows.")
