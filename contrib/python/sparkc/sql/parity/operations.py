"""The methods of DataFrame. In the protocol an empty list of columns means all; in classic PySpark it means none."""

from __future__ import annotations

from typing import Any

from pyspark._globals import _NoValue
from pyspark.sql import Column, SQLContext
from pyspark.sql.connect import functions as F
from pyspark.sql.connect import plan as plans
from pyspark.sql.connect.dataframe import DataFrame
from sparkc_shared.python39 import zip

from sparkc.base.errors import error
from sparkc.connection.client import Client

from .support import Method, plain, spread

EXACT_INTEGER_MAX = 1 << 53  # in a double


def _is_empty(columns: Any) -> bool:
    return isinstance(columns, (list, tuple)) and not columns


def filter_rows(stock: Method, df: Any, condition: Any) -> Any:
    if not isinstance(condition, (str, Column)):
        message = f"The condition must be a Column or a str, not {type(condition).__name__}."
        raise error("PySparkTypeError", "NOT_COLUMN_OR_STR", message)
    return stock(condition)


def dropna(stock: Method, df: Any, how: str | None = "any", thresh: Any = None, subset: Any = None) -> Any:
    how, thresh = "all" if how is None else how, plain(thresh)
    if _is_empty(subset) and how in ("any", "all"):
        return df.filter(F.lit(how == "any" if thresh is None else thresh <= 0))
    return stock(how, thresh, subset)


def fillna(stock: Method, df: Any, value: Any, subset: Any = None) -> Any:
    if not isinstance(value, dict):
        is_exact = type(value) is int and abs(value) <= EXACT_INTEGER_MAX
        return df.select("*") if _is_empty(subset) else stock(float(value) if is_exact else value, subset)
    values = [plain(each) for each in value.values()]
    if len(values) == 1 and isinstance(values[0], (bool, int, float, str)):
        # To the server a single value is no dictionary, and so would skip a column of another type.
        return DataFrame(plans.NAFill(df._plan, list(value) * 2, values * 2), df._session)
    return stock(dict(zip(value, values, strict=True))) if value else df.select("*")


def replace_values(stock: Method, df: Any, to_replace: Any, value: Any = _NoValue, subset: Any = None) -> Any:
    return df.select("*") if _is_empty(subset) else stock(to_replace, value, subset)


def repartition(stock: Method, df: Any, numPartitions: Any, *cols: Any) -> Any:
    return stock(numPartitions, *spread(cols))


def summary(stock: Method, df: Any, *statistics: Any) -> Any:
    return stock(*spread(statistics))


def with_columns(stock: Method, df: Any, colsMap: Any) -> Any:
    if not isinstance(colsMap, dict):
        return stock(colsMap)
    return stock({k: F.col(v) if isinstance(v, str) else v for k, v in colsMap.items()}) if colsMap else df.select("*")


def grouping_sets(stock: Method, df: Any, groupingSets: Any, *cols: Any) -> Any:
    return stock([spread(each) for each in groupingSets], *spread(cols))


def unpivot(stock: Method, df: Any, ids: Any, values: Any, variableColumnName: str, valueColumnName: str) -> Any:
    ids, values = (spread(each) if isinstance(each, (list, tuple)) else each for each in (ids, values))
    return stock(ids, values, variableColumnName, valueColumnName)


def sample_by(stock: Method, df: Any, col: Any, fractions: Any, seed: Any = None) -> Any:
    return stock(col, fractions, plain(seed))


def frequent_items(stock: Method, df: Any, cols: Any, support: Any = None) -> Any:
    return df.select() if _is_empty(cols) else stock(cols, plain(support))


def join(stock: Method, df: Any, other: Any, on: Any = None, how: str | None = None) -> Any:
    if _is_empty(on):
        raise IndexError("The list of columns to join on is empty. Use crossJoin to get all pairs of rows.")
    return stock(other, on, how)


def check_same_session(stock: Method, df: Any, other: Any) -> Any:
    client = other._session._client if isinstance(other, DataFrame) else None
    return other if isinstance(client, Client) and client.server is df._session._client.server else stock(other)


def to_schema(stock: Method, df: Any, schema: Any) -> Any:
    result = stock(schema)
    result._cached_schema = None  # a column that cannot be null stays so
    return result


def sql_context(df: Any) -> Any:
    return SQLContext(df._session.sparkContext, df._session)


def returning_table(create: Method) -> Method:
    """Of `Catalog.createTable`. PySpark returns the command as a DataFrame, whose every use would run it again."""

    def createTable(self: Any, tableName: str, *args: Any, **kwargs: Any) -> Any:
        create(self, tableName, *args, **kwargs)
        return self._sparkSession.table(tableName)

    return createTable
