"""DataFrame: the constructor and private methods of 4.0, and the classic arguments and results."""

from __future__ import annotations

import copy
import functools
from collections.abc import Callable
from typing import Any

from pyspark.errors import PySparkNotImplementedError
from pyspark.rdd import PythonEvalType
from pyspark.sql import DataFrame as ClassicDataFrame
from pyspark.sql import Observation
from pyspark.sql.connect import conversion, functions
from pyspark.sql.connect import plan as plans
from pyspark.sql.connect.column import Column
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.udf import UserDefinedFunction
from sparkc_shared.conversion35 import ArrowTableToRowsConversion
from sparkc_shared.patching import replace

from . import classic
from .plans import Star

# sparkc replaces these for its own sessions.
CLASSIC_ONLY = ("checkpoint", "foreach", "foreachPartition", "localCheckpoint")


def _wrap(name: str, method: Callable[..., Any]) -> None:
    """`method` gets the stock one first."""
    stock = getattr(DataFrame, name)
    replace(DataFrame, name, functools.wraps(stock)(lambda *args, **kwargs: method(stock, *args, **kwargs)))


def _not_implemented(name: str) -> Callable[..., None]:
    def refuse(*args: object, **kwargs: object) -> None:
        raise PySparkNotImplementedError(error_class="NOT_IMPLEMENTED", message_parameters={"feature": f"{name}()"})

    refuse.__name__ = name
    return refuse


def _patch_constructor() -> None:
    initialize, analyze = DataFrame.__init__, DataFrame.schema.fget

    def __init__(self: Any, plan: Any, session: Any) -> None:
        initialize(self, session)
        self._plan, self._cached_schema = plan, None

    def schema(self: Any) -> Any:
        if self._cached_schema is None:
            self._cached_schema = analyze(self)
        return self._cached_schema

    replace(DataFrame, "__init__", __init__)
    replace(DataFrame, "withPlan", staticmethod(lambda plan, session: DataFrame(plan, session)))
    replace(DataFrame, "schema", property(lambda df: copy.deepcopy(schema(df))))
    replace(DataFrame, "columns", property(lambda df: list(schema(df).names)))


def _to_table(df: Any) -> Any:
    client = df._session.client
    return client.to_table(df._plan.to_proto(client))


def _map_partitions(df: Any, func: Any, schema: Any, evalType: int, barrier: bool, profile: Any = None) -> Any:
    function = UserDefinedFunction(func, returnType=schema, evalType=evalType)
    plan = plans.MapPartitions(df._plan, function, [df._col(_quoted(name)) for name in df.columns], barrier)
    plan._profile = profile
    return DataFrame(plan, df._session)


def _quoted(name: str) -> str:
    return "`" + name.replace("`", "``") + "`"


def _mapping(eval_type: int) -> Callable[..., Any]:
    def method(df: Any, func: Any, schema: Any, barrier: bool = False, profile: Any = None) -> Any:
        return df._map_partitions(func, schema, eval_type, barrier, profile)

    return method


def _get_item(stock: Callable[..., Any], df: Any, item: Any) -> Any:
    return Column(Star(df._plan._plan_id)) if isinstance(item, str) and item == "*" else stock(df, item)


def _observe(stock: Callable[..., Any], df: Any, observation: Any, *exprs: Any) -> Any:
    if not isinstance(observation, Observation) or not exprs or not all(isinstance(e, Column) for e in exprs):
        return stock(df, observation, *exprs)
    plan = plans.CollectMetrics(df._plan, "", list(exprs))
    classic.observe(observation, plan)
    return DataFrame(plan, df._session)


def _rename(stock: Callable[..., Any], df: Any, colsMap: Any) -> Any:
    """The protocol's map has no order. It matters where a new name is renamed in turn."""
    from ..parity.grouped import in_jvm_order

    is_dict = isinstance(colsMap, dict) and len(colsMap) > 1
    if not is_dict or {name.lower() for name in colsMap}.isdisjoint(name.lower() for name in colsMap.values()):
        return stock(df, colsMap)
    return functools.reduce(lambda df, name: stock(df, {name: colsMap[name]}), in_jvm_order(list(colsMap)), df)


def _group(stock: Callable[..., Any], df: Any, *cols: Any) -> Any:
    """A name may be that of a column which a join has hidden."""
    cols = tuple(cols[0]) if len(cols) == 1 and isinstance(cols[0], list) else cols
    return stock(df, *(functions.col(each) if isinstance(each, str) else each for each in cols))


def _count(df: Any) -> int:
    table, _ = df.agg(functions.count(functions.lit(1)))._to_table()
    return int(table[0][0].as_py())


def _forwarder(name: str) -> Callable[..., Any]:
    return lambda *args: getattr(DataFrame, name)(*args)


def _patch_members() -> None:
    check_session = DataFrame.checkSameSparkSession
    added = {
        "_col": lambda df, name: functions._to_col_with_plan_id(name, df._plan._plan_id),
        "_to_table": _to_table,
        "_check_same_session": check_session,
        **{name: _not_implemented(name) for name in CLASSIC_ONLY},
    }
    for name, member in added.items():
        replace(DataFrame, name, member, or_add=True)
        if name not in CLASSIC_ONLY:  # the classic class has already been given the members that it lacked
            replace(ClassicDataFrame, name, _forwarder(name), or_add=True)
    replace(DataFrame, "checkSameSparkSession", lambda df, other: df._check_same_session(other))
    replace(DataFrame, "_map_partitions", _map_partitions)
    replace(DataFrame, "mapInPandas", _mapping(PythonEvalType.SQL_MAP_PANDAS_ITER_UDF))
    replace(DataFrame, "mapInArrow", _mapping(PythonEvalType.SQL_MAP_ARROW_ITER_UDF))
    replace(DataFrame, "count", _count)


def _show_string(stock: Callable[..., str], df: Any, *args: Any, **kwargs: Any) -> str:
    """The line "only showing top n rows" ends with a line break in 3.5."""
    return stock(df, *args, **kwargs).removesuffix("\n") + "\n"


def patch() -> None:
    _patch_constructor()
    _patch_members()
    _wrap("__getitem__", _get_item)
    _wrap("_show_string", _show_string)
    _wrap("observe", _observe)
    _wrap("withColumnsRenamed", _rename)
    for name in "groupBy", "groupby", "rollup", "cube":
        _wrap(name, _group)
    for name in "limit", "offset":
        _wrap(name, lambda stock, df, num: stock(df, num))
    for name in "cov", "corr":
        _wrap(name, lambda stock, *args, **kwargs: float(stock(*args, **kwargs)))
    _wrap("inputFiles", lambda stock, df: list(stock(df)))
    replace(conversion, "ArrowTableToRowsConversion", ArrowTableToRowsConversion)
