"""Arrow data as Rows, for the program and for workers.

Timestamps are converted from their numbers, as classic PySpark does. pyarrow would go through the session's time zone,
which Python may not know (GMT+8), and in which the year may be 10000.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any

import pyarrow as pa
from pyspark.sql.types import TimestampType

from . import versions
from .patching import replace

ArrowTableToRowsConversion = versions.module("pyspark.sql.conversion").ArrowTableToRowsConversion


def call_with_known(function: Callable[..., Any], *args: Any, **options: Any) -> Any:
    """With those of the options that this version of PySpark has."""
    known = inspect.signature(function).parameters
    return function(*args, **{key: value for key, value in options.items() if key in known})


def map_leaves(t: Any, convert: Callable[[Any], Any]) -> Any:
    """The Arrow type with each type in it that is not nested replaced."""

    def of(field: Any) -> Any:
        return field.with_type(map_leaves(field.type, convert))

    if pa.types.is_struct(t):
        return pa.struct(map(of, t))
    if pa.types.is_map(t):
        return pa.map_(of(t.key_field), of(t.item_field))
    return pa.list_(of(t.value_field)) if pa.types.is_list(t) else convert(t)


def with_microseconds(array: Any) -> Any:
    """For the converters of ArrowTableToRowsConversion."""
    t = map_leaves(array.type, lambda t: pa.int64() if pa.types.is_timestamp(t) and t.tz and t.unit == "us" else t)
    return array if t == array.type else array.cast(t)


def patch() -> None:
    create, convert = ArrowTableToRowsConversion._create_converter, ArrowTableToRowsConversion.convert

    @functools.wraps(create)
    def create_converter(t: Any, *args: Any, **options: Any) -> Any:
        stock = create(t, *args, **options)
        return (lambda v: t.fromInternal(v) if type(v) is int else stock(v)) if isinstance(t, TimestampType) else stock

    @functools.wraps(convert)
    def convert_table(table: Any, *args: Any, **options: Any) -> Any:
        if table.num_columns:
            table = pa.Table.from_arrays(list(map(with_microseconds, table.columns)), table.column_names)
        return convert(table, *args, **options)

    replace(ArrowTableToRowsConversion, "_create_converter", staticmethod(create_converter))
    replace(ArrowTableToRowsConversion, "convert", staticmethod(convert_table))
