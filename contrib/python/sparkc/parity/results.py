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
from sparkc_shared.arrow_rows import ArrowTableToRowsConversion, call_with_known

from .local_data import ARROW
from .override import Method, is_on, override


def has_bytes(df: Any) -> bool:
    """Are its binary values bytes, rather than bytearrays? Before 4.1 the conversion does not ask."""
    return not hasattr(DataFrame, "_get_binary_as_bytes") or bool(df._get_binary_as_bytes())


@override(DataFrame, "toPandas")
def _to_pandas(stock: Method, df: Any) -> Any:
    """Without Arrow, arrays are lists and structs are Rows."""
    if is_on(df._session, ARROW):
        return stock()
    table, schema = df._to_table()  # PySpark 3.5 comes here with actions too, which asking for df.schema would run
    if not schema:
        return table.to_pandas()
    structs = df._session.conf.get("spark.sql.execution.pandas.structHandlingMode")
    options = {
        "timezone": df._session.conf.get("spark.sql.session.timeZone"),
        "struct_in_pandas": "row" if structs == "legacy" else structs,
        "error_on_duplicated_field_names": False,
        "timestamp_utc_localized": False,
    }
    converters = [_create_converter_to_pandas(field.dataType, field.nullable, **options) for field in schema]
    rows = call_with_known(ArrowTableToRowsConversion.convert, table, schema, binary_as_bytes=has_bytes(df))
    raw = pd.DataFrame(rows, columns=schema.names)
    return pd.concat([convert(raw.iloc[:, i]) for i, convert in enumerate(converters)], axis="columns")


@override(DataFrame, "foreachPartition")
def _foreach_partition(stock: Method, df: Any, f: Method) -> None:
    schema = df.schema
    binary_as_bytes = has_bytes(df)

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
