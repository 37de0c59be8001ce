"""Gives PySpark 3.5 the private interface of 4.0, and the classic members that its Connect client lacks."""

from __future__ import annotations

import copy
import functools
import sys
from typing import Any

import pyspark
from pyspark import sql
from sparkc_shared.patching import replace

from sparkc.base.imports import after_import
from sparkc.jvm.classes import CLASSES
from sparkc.sql.pyspark35 import columns, observations

from .tools import decorate, replace_everywhere, wrap

# connect.py and rdd.py replace these for sparkc's own sessions.
CLASSIC_ONLY = ("checkpoint", "foreach", "foreachPartition", "localCheckpoint")


def _operators(module: Any) -> None:
    # The text of a column needs these, also before there is a session.
    expressions = sys.modules[module.Expression.__module__]
    replace(expressions.ColumnAlias, "_child", property(lambda alias: alias._parent), or_add=True)
    replace(expressions.CastExpression, "_eval_mode", None, or_add=True)
    replace(expressions.SQLExpression, "__repr__", lambda expression: expression._expr)
    for name, function in columns.operand_functions(module).items():
        replace(module, name, function, or_add=True)
    for name, function in columns.operators(module).items():
        replace(module.Column, name, function)


def _functions(module: Any) -> None:
    decorate(module, "lit", columns.with_string_arrays)
    decorate(module, "slice", lambda stock: lambda x, start, length: stock(x, start, length))
    for name in "rand", "randn":
        decorate(module, name, columns.seeded)


def _udfs(module: Any) -> None:
    decorate(module.UserDefinedFunction, "__init__", columns.hiding_return_type)
    replace(module.UserDefinedFunction, "returnType", property(columns.return_type), or_add=True)


def _without_session(stock: Any, thread: Any, target: Any, /, *args: Any, session: Any = None, **kwargs: Any) -> None:
    stock(thread, target, *args, **kwargs)


def install_classic() -> None:
    """Right after `import pyspark`."""
    replace(sql.Observation, "get", property(observations.observed, doc=sql.Observation.get.__doc__))
    parse = sql.types._parse_datatype_string
    replace_everywhere(("pyspark.",), "_parse_datatype_string", parse, functools.wraps(parse)(columns.parse_type))
    wrap(pyspark.InheritableThread, _without_session, "__init__")
    CLASSES["io.delta.tables.DeltaTable"] = "delta.table.DeltaTable"
    after_import("pyspark.sql.connect.column", _operators)
    after_import("pyspark.sql.connect.functions", _functions)
    after_import("pyspark.sql.connect.udf", _udfs)


def _plans() -> None:
    from pyspark.sql.connect import plan as stock

    from sparkc.sql.pyspark35 import plans

    decorate(stock.CachedRemoteRelation, "__init__", plans.with_session)
    replace(stock.CachedRemoteRelation, "__del__", lambda self: None, or_add=True)  # it ends with the session
    wrap(stock.CollectMetrics, plans.with_own_id, "plan")
    wrap(stock.MapPartitions, plans.with_profile, "plan")
    replace(stock.LogicalPlan, "_plan_id", plans.plan_id, or_add=True)
    replace(stock.LogicalPlan, "observations", None, or_add=True)  # the client finds them by their plans' IDs
    replace(stock, "Checkpoint", plans.Checkpoint, or_add=True)


def _dataframe() -> None:
    from pyspark.rdd import PythonEvalType
    from pyspark.sql.connect import conversion
    from pyspark.sql.connect.dataframe import DataFrame
    from sparkc_shared.conversion35 import ArrowTableToRowsConversion

    from sparkc.sql.pyspark35 import dataframe

    def forwarder(name: str) -> Any:
        return lambda *args: getattr(DataFrame, name)(*args)

    schema = functools.partial(dataframe.cached_schema, DataFrame.schema.fget)
    wrap(DataFrame, dataframe.initialize, "__init__")
    replace(DataFrame, "withPlan", staticmethod(lambda plan, session: DataFrame(plan, session)))
    replace(DataFrame, "schema", property(lambda df: copy.deepcopy(schema(df))))
    replace(DataFrame, "columns", property(lambda df: list(schema(df).names)))
    private = {"_col": dataframe.column, "_to_table": dataframe.to_table}
    for name, member in (private | {"_check_same_session": DataFrame.checkSameSparkSession}).items():
        replace(DataFrame, name, member, or_add=True)
        replace(sql.DataFrame, name, forwarder(name), or_add=True)  # it has already been given those that it lacked
    for name in CLASSIC_ONLY:
        replace(DataFrame, name, dataframe.not_implemented(name), or_add=True)
    replace(DataFrame, "checkSameSparkSession", lambda df, other: df._check_same_session(other))
    replace(DataFrame, "_map_partitions", dataframe.map_partitions)
    replace(DataFrame, "mapInPandas", dataframe.mapping(PythonEvalType.SQL_MAP_PANDAS_ITER_UDF))
    replace(DataFrame, "mapInArrow", dataframe.mapping(PythonEvalType.SQL_MAP_ARROW_ITER_UDF))
    replace(DataFrame, "count", dataframe.count)
    wrap(DataFrame, dataframe.get_item, "__getitem__")
    wrap(DataFrame, dataframe.show_string, "_show_string")
    wrap(DataFrame, dataframe.observe, "observe")
    wrap(DataFrame, dataframe.rename, "withColumnsRenamed")
    wrap(DataFrame, dataframe.group, "groupBy", "groupby", "rollup", "cube")
    wrap(DataFrame, lambda stock, df, num: stock(df, num), "limit", "offset")
    wrap(DataFrame, lambda stock, *args, **kwargs: float(stock(*args, **kwargs)), "cov", "corr")
    wrap(DataFrame, lambda stock, df: list(stock(df)), "inputFiles")
    replace(conversion, "ArrowTableToRowsConversion", ArrowTableToRowsConversion)


def _session() -> None:
    from pyspark.sql.connect.catalog import Catalog
    from pyspark.sql.connect.client import core
    from pyspark.sql.connect.conf import RuntimeConf
    from pyspark.sql.connect.readwriter import DataFrameReader
    from pyspark.sql.connect.session import SparkSession
    from pyspark.sql.connect.streaming.readwriter import DataStreamReader

    from sparkc.connection import client35
    from sparkc.sql.pyspark35 import session

    wrap(core, client35.convert_exception, "convert_exception")
    decorate(SparkSession, "createDataFrame", session.accepting_arrow)
    decorate(SparkSession, "sql", lambda _: session.sql)
    replace(SparkSession, "_parse_ddl", session.parse_ddl, or_add=True)
    for reader in DataFrameReader, DataStreamReader:
        wrap(reader, session.option_as_text, "option")
    replace(RuntimeConf, "_set_all", session.set_all, or_add=True)
    replace(RuntimeConf, "getAll", property(session.get_all), or_add=True)
    replace(Catalog, "_execute_and_fetch", session.catalog_rows)
    replace(Catalog, "createExternalTable", session.create_external_table)


def _streaming() -> None:
    from pyspark.sql.connect.session import SparkSession
    from pyspark.sql.connect.streaming import query
    from pyspark.sql.connect.streaming.readwriter import DataStreamWriter

    from sparkc.sql.pyspark35 import streaming

    wrap(query.StreamingQueryManager, streaming.add_listener, "addListener")
    wrap(query.StreamingQueryManager, streaming.remove_listener, "removeListener")
    replace(SparkSession, "streams", property(streaming.streams))
    wrap(DataStreamWriter, streaming.start, "_start_internal")
    replace(query.StreamingQuery, "exception", streaming.exception)
    replace(query, "StreamingQueryListenerBus", streaming.StreamingQueryListenerBus, or_add=True)


def install_connect() -> None:
    """While the server starts, before the patches that are written for 4.0."""
    _plans()
    _dataframe()
    _session()
    _streaming()
