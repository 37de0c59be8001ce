"""Rows of Python values as an Arrow table.

What classic PySpark accepts is converted as it does. A number of another class is accepted too, if nothing of it is
lost. Any other value raises classic PySpark's error, or without verification becomes null, or zero where a number
cannot be null.
"""

from __future__ import annotations

import array
import contextlib
import dataclasses
import datetime
import decimal
import operator
import re
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
from pyspark.errors import PySparkException
from pyspark.sql import types
from pyspark.sql.pandas.types import _deduplicate_field_names, to_arrow_type
from sparkc_shared import versions
from sparkc_shared.arrow_rows import call_with_known
from sparkc_shared.java_text import java_double

from sparkc.base.errors import error

from . import local_columns
from .support import plain

Converter = Callable[[Any], Any]
UNFIT = object()  # what a converter returns for a value that is not of its type

BITS = {"byte": 8, "short": 16, "integer": 32, "long": 64}
# pyarrow takes integers for these, in the units that they are stored in.
TEMPORAL = {"DateType": datetime.date, "TimeType": datetime.time, "DayTimeIntervalType": datetime.timedelta}
VARIANT = getattr(types, "VariantVal", ())  # since 4.0
SURROGATE = re.compile("[\ud800-\udfff]")
# The JVM keeps these as primitives, and reads a null as zero.
PRIMITIVE: tuple[type, ...] = (types.IntegralType, types.FloatType, types.DoubleType, types.BooleanType)
PRIMITIVE += (types.DateType, types.TimestampType, types.TimestampNTZType, types.DayTimeIntervalType)


@dataclasses.dataclass
class UnreadableRows(Exception):
    """Rows that were not verified do not fit their schema. local_data.py leaves the errors to the actions."""

    table: Any  # with blanks for what does not fit
    of_rows: str | None
    of_columns: dict[int, str]


def _blank(t: Any) -> Any:
    """A value of this type of Arrow."""
    if pa.types.is_struct(t):
        return tuple(_blank(field.type) for field in t)
    if pa.types.is_nested(t):
        return []
    return {pa.string(): "", pa.binary(): b"", pa.bool_(): False, pa.null(): None}.get(t, 0)


def _arrow_type(t: Any) -> Any:
    return call_with_known(to_arrow_type, _deduplicate_field_names(t), timezone="UTC")


def _exactly(cls: type, value: Any) -> Any:
    value = plain(value)
    if isinstance(value, cls):
        return value
    with contextlib.suppress(ArithmeticError, TypeError, ValueError):
        if cls(value) == value:
            return cls(value)
    return UNFIT


def _integer(bits: int, wraps: bool) -> Converter:
    half = 1 << bits - 1

    def convert(value: Any) -> Any:
        n = _exactly(int, value)
        if n is UNFIT or isinstance(n, bool):
            return UNFIT
        return (n + half) % (2 * half) - half if -half <= n < half or (wraps and n.bit_length() < 64) else UNFIT

    return convert


def _decimal(t: Any, name: str | None) -> Converter:
    unit = decimal.Decimal(1).scaleb(-t.scale)
    context = decimal.Context(prec=t.precision, rounding=decimal.ROUND_HALF_UP, traps=[])

    def convert(value: Any) -> Any:
        if not isinstance(value, decimal.Decimal):
            return UNFIT
        if value.is_nan():
            return None
        if (rounded := value.quantize(unit, context=context)).is_finite():
            return rounded
        message = f"{name}: {value} does not fit {t.simpleString()}. Declare a higher precision."
        raise error("ArithmeticException", "NUMERIC_VALUE_OUT_OF_RANGE.WITHOUT_SUGGESTION", message)

    return convert


def _string(value: Any) -> str:
    if versions.IS_SPARK_3 and isinstance(value, float):  # which leaves the conversion to the JVM
        return java_double(float(value))
    return str(value).lower() if isinstance(value, bool) else SURROGATE.sub("\ufffd", str(value))


def _instant(t: Any) -> Converter:
    """mktime, which classic PySpark calls, cannot tell the two occurrences of a repeated hour apart."""

    def convert(value: Any) -> Any:
        if not isinstance(value, datetime.datetime):
            return UNFIT
        if value.tzinfo is None and datetime.MINYEAR < value.year < datetime.MAXYEAR:
            return round(datetime.datetime.timestamp(value) - value.microsecond / 1e6) * 10**6 + value.microsecond
        return t.toInternal(value)

    return convert


def _atomic(t: Any, name: str | None, verifies: bool) -> Converter:
    kind = t.typeName()
    if kind in BITS:
        return _integer(BITS[kind], wraps=not verifies)
    if kind in ("float", "double"):
        return lambda value: _exactly(float, value)
    if kind == "decimal":
        return _decimal(t, name)
    if kind in ("string", "char", "varchar"):
        return _string
    if kind == "timestamp":
        return _instant(t)
    if kind == "void":
        return lambda value: UNFIT
    if cls := TEMPORAL.get(type(t).__name__):
        return lambda v: (
            t.toInternal(v) if isinstance(v, cls) else v if isinstance(v, np.timedelta64) else _exactly(int, v)
        )
    accepted = types._acceptable_types.get(type(t), ())
    return lambda value: t.toInternal(value) if isinstance(plain(value), accepted) else UNFIT


def _field_name(field: Any, parent: str | None) -> str:
    return f"field {field.name} in {parent}" if parent else f"field {field.name}"


def _drops_extra_values(t: Any) -> bool:
    """Classic PySpark zips a row with its fields if it has to convert any of them."""
    return any(field.needConversion() or types._need_converter(field.dataType) for field in t)


def _values_of(t: Any, row: Any, name: str | None, verifies: bool) -> Any:
    """The fields of a struct, in order."""
    if isinstance(row, (tuple, list, np.ndarray, np.void, range, array.array)):
        if len(row) != len(t.names) and (verifies or len(row) < len(t.names) or not _drops_extra_values(t)):
            types._make_type_verifier(t, name=name)(tuple(row))
        return row
    if not isinstance(row, dict) and (not hasattr(row, "__dict__") or isinstance(row, VARIANT)):
        return UNFIT
    return tuple(map((row if isinstance(row, dict) else vars(row)).get, t.names))


def _nested(t: Any, name: str | None, verifies: bool) -> Converter | None:
    if isinstance(t, types.UserDefinedType):
        stored = _converter(t.sqlType(), True, name, verifies)
        return lambda value: stored(t.serialize(value))
    if isinstance(t, types.ArrayType):
        element = _converter(t.elementType, t.containsNull, f"element in array {name}", verifies)
        return lambda v: list(map(element, v)) if isinstance(v, (list, tuple, set, array.array, np.ndarray)) else UNFIT
    if isinstance(t, types.MapType):
        key = _converter(t.keyType, False, f"key of map {name}", verifies)
        item = _converter(t.valueType, t.valueContainsNull, f"value of map {name}", verifies)
        return lambda v: [(key(k), item(x)) for k, x in v.items()] if isinstance(v, dict) else UNFIT
    if isinstance(t, types.StructType):
        fields = [_converter(f.dataType, f.nullable, _field_name(f, name), verifies) for f in t]
        return lambda v: (
            v if (v := _values_of(t, v, name, verifies)) is UNFIT else tuple(f(v[i]) for i, f in enumerate(fields))
        )
    return None


def _refusal(t: Any, nullable: bool, name: str | None, value: Any) -> Exception:
    """Raises classic PySpark's error if there is one."""
    types._make_type_verifier(t, nullable, name)(value)
    message = f"{name or 'A row'}: {t} cannot accept the object {value!r} of {type(value)}."
    return error("PySparkTypeError", "FIELD_DATA_TYPE_UNACCEPTABLE_WITH_NAME", message)


def _converter(t: Any, nullable: bool, name: str | None, verifies: bool) -> Converter:
    convert = _nested(t, name, verifies) or _atomic(t, name, verifies)

    def checked(value: Any) -> Any:
        result = None if value is None else convert(value)
        if result is not None and result is not UNFIT:
            return result
        if not nullable and not verifies and isinstance(t, PRIMITIVE):
            return _blank(_arrow_type(t))
        if not nullable or (verifies and result is UNFIT):
            raise _refusal(t, nullable, name, value)
        return None

    return checked


def _column(field: Any, values: list[Any], verifies: bool, by_column: bool) -> Any:
    t = field.dataType
    arrow_type = _arrow_type(t)
    if by_column and (whole := local_columns.to_array(field, arrow_type, values)) is not None:
        return whole
    return pa.array(list(map(_converter(t, field.nullable, _field_name(field, None), verifies), values)), arrow_type)


def _row(schema: Any, row: Any, verifies: bool) -> Any:
    values = (None,) * len(schema) if row is None else _values_of(schema, row, None, verifies)
    if values is UNFIT:
        raise _refusal(schema, False, None, row)
    return values


def to_table(rows: Sequence[Any], schema: Any, verifies: bool, by_column: bool) -> Any:
    n = len(schema)
    of_rows, of_columns, columns = None, {}, []
    deferred = () if verifies else PySparkException
    regular = local_columns.columns_of(rows, schema.names) if by_column else None
    try:
        if not regular:
            rows = [row if isinstance(row, tuple) and len(row) == n else _row(schema, row, verifies) for row in rows]
    except deferred as e:
        of_rows, rows = str(e), [(None,) * n]
    for i, field in enumerate(schema):
        try:
            values = regular[i] if regular else list(map(operator.itemgetter(i), rows))
            columns.append(_column(field, values, verifies, by_column))
        except deferred as e:
            of_columns[i], t = of_rows or str(e), _arrow_type(field.dataType)
            columns.append(pa.array([_blank(t)] * len(rows), t))
    table = pa.table(columns, schema.names) if n else pa.Table.from_struct_array(pa.array([{}] * len(rows)))
    if of_rows or of_columns:
        raise UnreadableRows(table, of_rows, of_columns)
    return table
