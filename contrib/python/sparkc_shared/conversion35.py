"""Takes the place of pyspark.sql.conversion, which PySpark 3.5 has only within its Connect client.

Workers must not need that client, which imports gRPC.
"""

from __future__ import annotations

import importlib
from collections.abc import Callable
from typing import Any

from pyspark.sql import types
from pyspark.sql.pandas.types import _dedup_names

from .python39 import zip

Converter = Callable[[Any], Any]


def _same(value: Any) -> Any:
    return value


def _of_values(t: Any) -> Converter:
    create = ArrowTableToRowsConversion._create_converter
    if isinstance(t, types.StructType):
        fields = list(zip(_dedup_names(t.names), (create(field.dataType) for field in t), strict=True))
        return lambda v: types._create_row(t.names, [convert(v[name]) for name, convert in fields])
    if isinstance(t, types.ArrayType):
        element = create(t.elementType)
        return _same if element is _same else lambda v: list(map(element, v))
    if isinstance(t, types.MapType):
        key, item = create(t.keyType), create(t.valueType)
        return lambda v: {key(k): item(x) for k, x in v}
    if isinstance(t, types.UserDefinedType):
        stored = create(t.sqlType())
        return lambda v: t.deserialize(stored(v))
    if isinstance(t, types.TimestampType):
        return lambda v: v.astimezone().replace(tzinfo=None)
    return bytearray if isinstance(t, types.BinaryType) else _same


class ArrowTableToRowsConversion:
    @staticmethod
    def _create_converter(t: Any) -> Converter:
        """From a value of pyarrow's `to_pylist` to that of a Row."""
        convert = _of_values(t)
        return _same if convert is _same else lambda v: None if v is None else convert(v)

    @staticmethod
    def convert(table: Any, schema: Any) -> list[Any]:
        converters = (ArrowTableToRowsConversion._create_converter(field.dataType) for field in schema)
        columns = [map(convert, c.to_pylist()) for convert, c in zip(converters, table.columns, strict=False)]
        rows = zip(*columns) if columns else [()] * table.num_rows
        return [types._create_row(schema.names, values) for values in rows]


def __getattr__(name: str) -> Any:
    if name != "LocalDataToArrowConversion":
        raise AttributeError(name)
    return importlib.import_module("pyspark.sql.connect.conversion").LocalDataToArrowConversion
