"""The rows and errors that actions give to the program."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pandas as pd
from pyspark.sql import types
from pyspark.sql.connect import functions as F
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.session import SparkSession
from pyspark.sql.pandas.types import _create_converter_to_pandas
from sparkc_shared import arrow_rows

from .local_data import ARROW, renamed
from .local_rows import UnreadableRows
from .override import Method, is_on, override


def _failing_when_read(df: Any, rows: UnreadableRows) -> Any:
    def column(i: int, field: Any) -> Any:
        value = F.col(f"_{i}")
        if i in rows.of_columns:  # this form keeps the type and the nullability
            value = F.when(F.raise_error(rows.of_columns[i]).isNull(), value).otherwise(value)
        return value.alias(field.name, metadata=field.metadata)

    numbered = df.toDF(*(f"_{i}" for i in range(len(df.columns))))
    if rows.of_rows:
        numbered = numbered.where(F.raise_error(rows.of_rows).isNull())
    return numbered.select(*(column(i, field) for i, field in enumerate(df.schema)))


@override(SparkSession, "createDataFrame")
def _create(stock: Method, session: Any, data: Any, schema: Any = None, *args: Any, **kwargs: Any) -> Any:
    """Without verifySchema, Spark finds what does not fit only when an action reads it."""
    try:
        return stock(data, schema, *args, **kwargs)
    except UnreadableRows as rows:
        struct = renamed(rows.schema, schema) if isinstance(schema, (list, tuple)) else rows.schema
        return _failing_when_read(stock(rows.table, struct), rows)


@override(DataFrame, "toPandas")
def _to_pandas(stock: Method, df: Any) -> Any:
    """Without Arrow, arrays are lists and structs are Rows."""
    if is_on(df._session, ARROW) or not df.columns:
        return stock()
    structs = df._session.conf.get("spark.sql.execution.pandas.structHandlingMode")
    options = {
        "timezone": df._session.conf.get("spark.sql.session.timeZone"),
        "struct_in_pandas": "row" if structs == "legacy" else structs,
        "error_on_duplicated_field_names": False,
        "timestamp_utc_localized": False,
    }
    converters = [_create_converter_to_pandas(field.dataType, field.nullable, **options) for field in df.schema]
    raw = pd.DataFrame(df.collect(), columns=df.columns)
    return pd.concat([convert(raw.iloc[:, i]) for i, convert in enumerate(converters)], axis="columns")


@override(DataFrame, "foreachPartition")
def _foreach_partition(stock: Method, df: Any, f: Method) -> None:
    schema = df.schema
    binary_as_bytes = not hasattr(DataFrame, "_get_binary_as_bytes") or df._get_binary_as_bytes()

    def foreach_partition_func(batches: Iterator[Any]) -> Iterator[Any]:
        f(row for batch in batches for row in arrow_rows.to_rows([batch], schema, binary_as_bytes))
        return iter(())

    (df if schema else df.select(F.lit(None))).mapInArrow(foreach_partition_func, types.StructType()).collect()


@override(DataFrame, "foreach")
def _foreach(stock: Method, df: Any, f: Method) -> None:
    """PySpark's collects an empty result for every row."""

    def each(rows: Iterator[Any]) -> None:
        for row in rows:
            f(row)

    df.foreachPartition(each)


arrow_rows.patch()
