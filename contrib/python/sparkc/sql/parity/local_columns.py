"""Python values as Arrow arrays, a column at a time, so that no Python code runs for each value.

Only values of exactly the expected classes are handled. For anything else, and for whatever is an error, the result is
None: local_rows.py and PySpark's inference then go through the values one by one, and have the messages.
"""

from __future__ import annotations

import datetime
import decimal
import operator
import zoneinfo
from collections.abc import Sequence
from itertools import chain, repeat
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
from pyspark.sql import types
from sparkc_shared.optimizations import is_local_time_utc
from sparkc_shared.python39 import zip

NONE = type(None)
# pyarrow converts the values of exactly these classes by itself.
CLASSES: dict[str, type] = {"boolean": bool, "float": float, "double": float, "string": str, "binary": bytes}
CLASSES |= {"date": datetime.date, **dict.fromkeys(("byte", "short", "integer", "long"), int)}
# The type that PySpark infers for these does not depend on the value.
ATOMS = {*CLASSES.values(), bytearray, decimal.Decimal, datetime.datetime, datetime.timedelta}
DECIMAL_DIGITS = 38
SECONDS = -62_100_000_000, 253_370_000_000  # within the years 2 to 9998


class _Irregular(Exception):
    pass


def _require(condition: object) -> None:
    if not condition:
        raise _Irregular


def _is_record(cls: type) -> bool:
    """Does it have its fields in order, however they are read?"""
    is_named_tuple = cls.__bases__ == (tuple,) and "_make" in vars(cls) and "__getitem__" not in vars(cls)
    return cls in (tuple, list, types.Row) or is_named_tuple


def _transposed(records: Sequence[Any], width: int) -> list[list[Any]]:
    _require(set(map(len, records)) == {width})
    flat = list(chain.from_iterable(records))
    return [flat[i::width] for i in range(width)]


def _fields(records: Sequence[Any], classes: set[type], names: Sequence[str]) -> list[list[Any]]:
    if classes == {dict}:
        return [list(map(dict.get, records, repeat(name))) for name in names]
    _require(all(map(_is_record, classes)))
    return _transposed(records, len(names))


def columns_of(rows: Sequence[Any], names: Sequence[str]) -> list[list[Any]] | None:
    try:
        return _fields(rows, set(map(type, rows)), names)
    except _Irregular:
        return None


# ---- conversion ----


def _decimals(values: list[Any], arrow_type: Any) -> Any:
    """The cast refuses to round, but may not notice that a number overflows 128 bits."""
    texts = list(map(str, values))
    _require(max(map(len, texts)) + abs(arrow_type.scale) <= DECIMAL_DIGITS and "E" not in "".join(texts).upper())
    return pa.array(texts, pa.string()).cast(arrow_type)


def _instants(values: list[Any], arrow_type: Any) -> Any:
    zones = set(map(operator.attrgetter("tzinfo"), values))
    _require(all(zone is None or zone is datetime.timezone.utc or type(zone) is zoneinfo.ZoneInfo for zone in zones))
    if zones == {None} and is_local_time_utc():
        instants = pa.array(values, pa.timestamp("us")).to_numpy().view(np.int64)
    else:
        fractions = np.fromiter(map(operator.attrgetter("microsecond"), values), np.int64, len(values))
        seconds = np.fromiter(map(datetime.datetime.timestamp, values), np.float64, len(values))
        instants = np.rint(seconds - fractions / 1e6).astype(np.int64) * 10**6 + fractions
    _require(SECONDS[0] < instants.min() // 10**6 and instants.max() // 10**6 < SECONDS[1])
    return pa.array(instants).view(arrow_type)


def _offsets(values: list[Any]) -> Any:
    return pa.array(np.fromiter(chain([0], map(len, values)), np.int64).cumsum(), pa.int32())


def _assembled(arrow_type: Any, length: int, mask: Any, buffers: list[Any], children: list[Any]) -> Any:
    _require(not any(isinstance(child, pa.ChunkedArray) for child in children))  # of more than 2 GiB
    validity = None if mask is None else pa.py_buffer(np.packbits(~mask, bitorder="little"))
    return pa.Array.from_buffers(arrow_type, length, [validity, *buffers], children=children)


def _nested(t: Any, arrow_type: Any, values: list[Any], classes: set[type], mask: Any) -> Any:
    if isinstance(t, types.StructType):
        columns = zip(t, arrow_type, _fields(values, classes, t.names), strict=True)
        children = [_array(field.dataType, field.nullable, stored.type, own) for field, stored, own in columns]
        return _assembled(arrow_type, len(values), mask, [], children)
    flat = list(chain.from_iterable(values))
    if isinstance(t, types.ArrayType):
        child = _array(t.elementType, t.containsNull, arrow_type.value_type, flat)
    else:
        items = list(chain.from_iterable(map(dict.values, values)))
        pair = [
            _array(t.keyType, False, arrow_type.key_type, flat),
            _array(t.valueType, t.valueContainsNull, arrow_type.item_type, items),
        ]
        child = _assembled(pa.struct([arrow_type.key_field, arrow_type.item_field]), len(flat), None, [], pair)
    return _assembled(arrow_type, len(values), mask, _offsets(values).buffers()[1:], [child])


def _expected(t: Any, classes: set[type]) -> bool:
    if isinstance(t, types.StructType):
        return len(t) > 0
    if isinstance(t, types.ArrayType):
        return classes <= {list, tuple}
    only = {"map": dict, "decimal": decimal.Decimal, "timestamp": datetime.datetime}.get(t.typeName())
    return classes == {only}


def _array(t: Any, nullable: bool, arrow_type: Any, values: list[Any]) -> Any:
    classes = set(map(type, values))
    has_nulls = NONE in classes
    classes.discard(NONE)
    _require((nullable or not has_nulls) and not isinstance(t, types.UserDefinedType))
    if classes <= {CLASSES.get(t.typeName())}:
        return pa.array(values, arrow_type)
    _require(_expected(t, classes))
    mask = None
    if has_nulls:
        mask = np.fromiter(map(operator.is_, values, repeat(None)), bool, len(values))
        filler = _filler(t, values[int(mask.argmin())])
        values = [filler if value is None else value for value in values]
    if pa.types.is_nested(arrow_type):
        return _nested(t, arrow_type, values, classes, mask)
    array = (_decimals if isinstance(t, types.DecimalType) else _instants)(values, arrow_type)
    return array if mask is None else pc.if_else(mask, None, array)


def _filler(t: Any, present: Any) -> Any:
    """What stands under a null. That of a struct must fit its fields, but a value that is present may be large."""
    if isinstance(t, (types.ArrayType, types.MapType)):
        return type(present)()
    if not isinstance(t, types.StructType):
        return present
    own = [column[0] for column in _fields([present], {type(present)}, t.names)]
    small = [type(value)() if type(value) in (str, bytes, list, dict) else value for value in own]
    fitting = [
        _filler(field.dataType, value) if isinstance(field.dataType, types.StructType) and value is not None else least
        for field, value, least in zip(t, own, small, strict=True)
    ]
    return dict(zip(t.names, fitting, strict=True)) if type(present) is dict else tuple(fitting)


def to_array(field: Any, arrow_type: Any, values: list[Any]) -> Any:
    try:
        return _array(field.dataType, field.nullable, arrow_type, values)
    except (_Irregular, ArithmeticError, OSError, TypeError, ValueError, pa.ArrowException):
        return None


# ---- inference ----


def _typical_record(records: Sequence[Any], cls: type) -> Any:
    values = list(map(_typical, _transposed(records, len(records[0]))))
    if cls is not types.Row:
        return tuple(values) if cls in (tuple, list) else cls._make(values)  # type: ignore[attr-defined]
    names = getattr(records[0], "__fields__", ())
    _require(len(set(names)) == len(names) == len(values))
    _require(operator.countOf(map(getattr, records, repeat("__fields__"), repeat(None)), names) == len(records))
    return types._create_row(names, values)


def _typical(values: Sequence[Any]) -> Any:
    classes = set(map(type, values)) - {NONE}
    if not classes:
        return None
    _require(len(classes) == 1)
    (cls,) = classes
    if cls in ATOMS:
        return next(value for value in values if value is not None)
    present = [value for value in values if value is not None]
    if cls is list:
        return [_typical(list(chain.from_iterable(present)))]
    if cls is dict:  # some versions look only at the first pair without None
        keys, items = list(chain.from_iterable(present)), list(chain.from_iterable(map(dict.values, present)))
        _require(set(map(type, keys)) <= ATOMS and set(map(type, items)) <= {NONE, *ATOMS})
        return {_typical(keys): _typical(items)}
    _require(_is_record(cls) and not hasattr(cls, "__UDT__"))
    return _typical_record(present, cls)


def typical_row(rows: Sequence[Any]) -> Any:
    """One row whose schema, under the default settings of inference, is that of all the rows merged."""
    cls = type(rows[0])
    try:
        _require(operator.countOf(map(type, rows), cls) == len(rows))
        if cls is dict:
            names = list(rows[0])
            _require(all(type(name) is str for name in names) and set(chain.from_iterable(rows)) == set(names))
            return dict(zip(names, map(_typical, _fields(rows, {dict}, names)), strict=True))
        _require(_is_record(cls))
        return _typical_record(rows, cls)
    except _Irregular:
        return None
