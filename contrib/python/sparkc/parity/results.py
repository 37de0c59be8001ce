"""The rows that actions give to the program."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pandas as pd
from pyspark.sql import types
from pyspark.sql.connect import functions as F
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.pandas.types import _create_converter_to_pandas
from sparkc_shared import arrow_rows

from .local_data import ARROW
from .override import Method, is_on, override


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
