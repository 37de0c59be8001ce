"""DataFrame: the constructor and private methods of 4.0, and the classic arguments and results."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

from pyspark.errors import PySparkNotImplementedError
from pyspark.sql import Observation
from pyspark.sql.connect import functions
from pyspark.sql.connect import plan as plans
from pyspark.sql.connect.column import Column
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.udf import UserDefinedFunction

from ..parity.grouped import in_jvm_order
from ..spelling import quoted
from . import observations
from .plans import Star


def not_implemented(name: str) -> Callable[..., None]:
    def refuse(*args: object, **kwargs: object) -> None:
        raise PySparkNotImplementedError(error_class="NOT_IMPLEMENTED", message_parameters={"feature": f"{name}()"})

    refuse.__name__ = name
    return refuse


def initialize(stock: Callable[..., None], df: Any, plan: Any, session: Any) -> None:
    stock(df, session)
    df._plan, df._cached_schema = plan, None


def cached_schema(analyze: Callable[[Any], Any], df: Any) -> Any:
    if df._cached_schema is None:
        df._cached_schema = analyze(df)
    return df._cached_schema


def to_table(df: Any) -> Any:
    client = df._session.client
    return client.to_table(df._plan.to_proto(client))


def map_partitions(df: Any, func: Any, schema: Any, evalType: int, barrier: bool, profile: Any = None) -> Any:
    function = UserDefinedFunction(func, returnType=schema, evalType=evalType)
    plan = plans.MapPartitions(df._plan, function, [df._col(quoted(name)) for name in df.columns], barrier)
    plan._profile = profile
    return DataFrame(plan, df._session)


def mapping(eval_type: int) -> Callable[..., Any]:
    def method(df: Any, func: Any, schema: Any, barrier: bool = False, profile: Any = None) -> Any:
        return df._map_partitions(func, schema, eval_type, barrier, profile)

    return method


def get_item(stock: Callable[..., Any], df: Any, item: Any) -> Any:
    return Column(Star(df._plan._plan_id)) if isinstance(item, str) and item == "*" else stock(df, item)


def observe(stock: Callable[..., Any], df: Any, observation: Any, *exprs: Any) -> Any:
    if not isinstance(observation, Observation) or not exprs or not all(isinstance(e, Column) for e in exprs):
        return stock(df, observation, *exprs)
    plan = plans.CollectMetrics(df._plan, "", list(exprs))
    observations.observe(observation, plan)
    return DataFrame(plan, df._session)


def rename(stock: Callable[..., Any], df: Any, colsMap: Any) -> Any:
    """The protocol's map has no order. It matters where a new name is renamed in turn."""
    is_dict = isinstance(colsMap, dict) and len(colsMap) > 1
    if not is_dict or {name.lower() for name in colsMap}.isdisjoint(name.lower() for name in colsMap.values()):
        return stock(df, colsMap)
    return functools.reduce(lambda df, name: stock(df, {name: colsMap[name]}), in_jvm_order(list(colsMap)), df)


def group(stock: Callable[..., Any], df: Any, *cols: Any) -> Any:
    """A name may be that of a column which a join has hidden."""
    cols = tuple(cols[0]) if len(cols) == 1 and isinstance(cols[0], list) else cols
    return stock(df, *(functions.col(each) if isinstance(each, str) else each for each in cols))


def count(df: Any) -> int:
    table, _ = df.agg(functions.count(functions.lit(1)))._to_table()
    return int(table[0][0].as_py())


def column(df: Any, name: str) -> Any:
    return functions._to_col_with_plan_id(name, df._plan._plan_id)


def show_string(stock: Callable[..., str], df: Any, *args: Any, **kwargs: Any) -> str:
    """The line "only showing top n rows" ends with a line break in 3.5."""
    return stock(df, *args, **kwargs).removesuffix("\n") + "\n"
