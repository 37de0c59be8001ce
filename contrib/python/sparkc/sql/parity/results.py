"""The rows that actions give to the program."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
from pyspark.sql import types
from pyspark.sql.connect import functions as F
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.pandas import conversion
from pyspark.sql.pandas.types import _create_converter_to_pandas, from_arrow_schema
from sparkc_shared import releases, row_columns, versions
from sparkc_shared.optimizations import COLUMNAR_RESULTS, collector_paused

from .local_data import ARROW
from .support import Method, is_allowed, is_on

STRUCTS = "spark.sql.execution.pandas.structHandlingMode"
SELF_DESTRUCT = "spark.sql.execution.arrow.pyspark.selfDestruct.enabled"
# pyarrow makes the dictionaries of structs of these just as PySpark wants them.
SIMPLE = (types.NumericType, types.BooleanType, types.StringType, types.BinaryType, types.DateType)


def has_bytes(df: Any) -> bool:
    """Are its binary values bytes, rather than bytearrays? Before 4.1 the conversion does not ask."""
    return not hasattr(DataFrame, "_get_binary_as_bytes") or bool(df._get_binary_as_bytes())


def is_by_column(df: Any) -> bool:
    return is_allowed(df._session, COLUMNAR_RESULTS)


def _rows(df: Any, table: Any, schema: Any) -> list[Any]:
    schema = schema or from_arrow_schema(table.schema, prefer_timestamp_ntz=True)
    if table.num_rows < row_columns.ROWS_MIN:  # it is not worth a request for the setting
        return row_columns.table_to_rows(table, schema, has_bytes(df), by_column=False)
    return row_columns.table_to_rows(table, schema, has_bytes(df), is_by_column(df))


def collect(stock: Method, df: Any) -> list[Any]:
    return _rows(df, *df._to_table())


# A generator runs after its wrapper has returned, so its own name describes the job.
def toLocalIterator(stock: Method, df: Any, prefetchPartitions: bool = False) -> Iterator[Any]:
    if versions.IS_SPARK_3 or not is_by_column(df):
        yield from stock(prefetchPartitions)
        return
    client, as_bytes, schema = df._session.client, has_bytes(df), None
    for part in client.to_table_as_iterator(df._plan.to_proto(client), df._plan.observations):
        if isinstance(part, types.StructType):
            schema = part
        else:
            yield from row_columns.table_to_rows(part, schema, as_bytes, by_column=True)


def _objects(column: Any, t: Any, has_dicts: bool) -> Any:
    """The Series of a column for which PySpark would take a longer way; None for the others."""
    if isinstance(t, types.DecimalType):
        values = itertools.chain.from_iterable(map(row_columns.decimals, column.chunks))
        return pd.Series(np.fromiter(values, object, len(column)), dtype=object, copy=False)
    is_simple = isinstance(t, types.StructType) and all(isinstance(field.dataType, SIMPLE) for field in t)
    return column.to_pandas() if has_dicts and is_simple and len(set(t.names)) == len(t) else None


def _to_pandas_by_arrow(df: Any) -> Any:
    conf = df._session.conf
    table, schema = df._to_table()
    schema = schema or from_arrow_schema(table.schema, prefer_timestamp_ntz=True)
    structs, fields, ready = conf.get(STRUCTS), list(schema), {}
    with collector_paused():
        for i, field in enumerate(schema if table.num_rows >= row_columns.ROWS_MIN else ()):
            if (series := _objects(table.column(i), field.dataType, structs != "row")) is not None:
                ready[i], fields[i] = series, types.StructField(field.name, types.NullType())
                table = table.set_column(i, field.name, pa.nulls(len(table)))
        frame = conversion._convert_arrow_table_to_pandas(
            table,
            types.StructType(fields),
            timezone=conf.get("spark.sql.session.timeZone"),
            struct_handling_mode=structs,
        )
    for i, series in ready.items():
        frame.isetitem(i, series)
    return frame


def to_pandas(stock: Method, df: Any) -> Any:
    """Without Arrow, arrays are lists and structs are Rows."""
    if is_on(df._session, ARROW):
        is_known = versions.may_imitate(releases.TO_PANDAS) and not is_on(df._session, SELF_DESTRUCT)
        return _to_pandas_by_arrow(df) if is_known and is_by_column(df) else stock()
    table, schema = df._to_table()  # PySpark 3.5 comes here with actions too, which asking for df.schema would run
    if not schema:
        return table.to_pandas()
    structs = df._session.conf.get(STRUCTS)
    options = {
        "timezone": df._session.conf.get("spark.sql.session.timeZone"),
        "struct_in_pandas": "row" if structs == "legacy" else structs,
        "error_on_duplicated_field_names": False,
        "timestamp_utc_localized": False,
    }
    converters = [_create_converter_to_pandas(field.dataType, field.nullable, **options) for field in schema]
    raw = pd.DataFrame(_rows(df, table, schema), columns=schema.names)
    return pd.concat([convert(raw.iloc[:, i]) for i, convert in enumerate(converters)], axis="columns")


def foreach_partition(stock: Method, df: Any, f: Method) -> None:
    schema = df.schema
    binary_as_bytes, by_column = has_bytes(df), is_by_column(df)

    def foreach_partition_func(batches: Iterator[Any]) -> Iterator[Any]:
        f(row for batch in batches for row in row_columns.to_rows([batch], schema, binary_as_bytes, by_column))
        return iter(())

    (df if schema else df.select(F.lit(None))).mapInArrow(foreach_partition_func, types.StructType()).collect()


def foreach(stock: Method, df: Any, f: Method) -> None:
    """PySpark's collects an empty result for every row."""

    def each(rows: Iterator[Any]) -> None:
        for row in rows:
            f(row)

    df.foreachPartition(each)
