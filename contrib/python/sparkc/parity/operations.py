"""The methods of DataFrame. In the protocol an empty list of columns means all; in classic PySpark it means none."""

from __future__ import annotations

from typing import Any

from pyspark._globals import _NoValue
from pyspark.sql import Column, SQLContext
from pyspark.sql.connect import functions as F
from pyspark.sql.connect import plan as plans
from pyspark.sql.connect.dataframe import DataFrame
from sparkc_shared.patching import replace
from sparkc_shared.python39 import zip

from ..client import Client
from ..errors import error
from .override import Method, override, plain, spread

EXACT_INTEGER_MAX = 1 << 53  # in a double


def _is_empty(columns: Any) -> bool:
    return isinstance(columns, (list, tuple)) and not columns


@override(DataFrame, "filter", "where")
def _filter(stock: Method, df: Any, condition: Any) -> Any:
    if not isinstance(condition, (str, Column)):
        message = f"The condition must be a Column or a str, not {type(condition).__name__}."
        raise error("PySparkTypeError", "NOT_COLUMN_OR_STR", message)
    return stock(condition)


@override(DataFrame, "dropna")
def _dropna(stock: Method, df: Any, how: str | None = "any", thresh: Any = None, subset: Any = None) -> Any:
    how, thresh = "all" if how is None else how, plain(thresh)
    if _is_empty(subset) and how in ("any", "all"):
        return df.filter(F.lit(how == "any" if thresh is None else thresh <= 0))
    return stock(how, thresh, subset)


@override(DataFrame, "fillna")
def _fillna(stock: Method, df: Any, value: Any, subset: Any = None) -> Any:
    if not isinstance(value, dict):
        is_exact = type(value) is int and abs(value) <= EXACT_INTEGER_MAX
        return df.select("*") if _is_empty(subset) else stock(float(value) if is_exact else value, subset)
    values = [plain(each) for each in value.values()]
    if len(values) == 1 and isinstance(values[0], (bool, int, float, str)):
        # To the server a single value is no dictionary, and so would skip a column of another type.
        return DataFrame(plans.NAFill(df._plan, list(value) * 2, values * 2), df._session)
    return stock(dict(zip(value, values, strict=True))) if value else df.select("*")


@override(DataFrame, "replace")
def _replace(stock: Method, df: Any, to_replace: Any, value: Any = _NoValue, subset: Any = None) -> Any:
    return df.select("*") if _is_empty(subset) else stock(to_replace, value, subset)


@override(DataFrame, "repartition", "repartitionByRange")
def _repartition(stock: Method, df: Any, numPartitions: Any, *cols: Any) -> Any:
    return stock(numPartitions, *spread(cols))


@override(DataFrame, "summary")
def _summary(stock: Method, df: Any, *statistics: Any) -> Any:
    return stock(*spread(statistics))


@override(DataFrame, "withColumns")
def _with_columns(stock: Method, df: Any, colsMap: Any) -> Any:
    if not isinstance(colsMap, dict):
        return stock(colsMap)
    return stock({k: F.col(v) if isinstance(v, str) else v for k, v in colsMap.items()}) if colsMap else df.select("*")


@override(DataFrame, "groupingSets")
def _grouping_sets(stock: Method, df: Any, groupingSets: Any, *cols: Any) -> Any:
    return stock([spread(each) for each in groupingSets], *spread(cols))


@override(DataFrame, "unpivot", "melt")
def _unpivot(stock: Method, df: Any, ids: Any, values: Any, variableColumnName: str, valueColumnName: str) -> Any:
    ids, values = (spread(each) if isinstance(each, (list, tuple)) else each for each in (ids, values))
    return stock(ids, values, variableColumnName, valueColumnName)


@override(DataFrame, "sampleBy")
def _sample_by(stock: Method, df: Any, col: Any, fractions: Any, seed: Any = None) -> Any:
    return stock(col, fractions, plain(seed))


@override(DataFrame, "freqItems")
def _frequent_items(stock: Method, df: Any, cols: Any, support: Any = None) -> Any:
    return df.select() if _is_empty(cols) else stock(cols, plain(support))


@override(DataFrame, "join")
def _join(stock: Method, df: Any, other: Any, on: Any = None, how: str | None = None) -> Any:
    if _is_empty(on):
        raise IndexError("The list of columns to join on is empty. Use crossJoin to get all pairs of rows.")
    return stock(other, on, how)


@override(DataFrame, "_check_same_session")
def _check_same_session(stock: Method, df: Any, other: Any) -> Any:
    client = other._session._client if isinstance(other, DataFrame) else None
    return other if isinstance(client, Client) and client.server is df._session._client.server else stock(other)


@override(DataFrame, "to")
def _to(stock: Method, df: Any, schema: Any) -> Any:
    result = stock(schema)
    result._cached_schema = None  # a column that cannot be null stays so
    return result


replace(DataFrame, "sql_ctx", property(lambda df: SQLContext(df._session.sparkContext, df._session)), or_add=True)
