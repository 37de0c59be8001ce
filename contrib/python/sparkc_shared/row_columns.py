"""Arrow data as Rows, a column at a time, so that no Python code runs for each value.

The results equal those of ArrowTableToRowsConversion, whose converters serve the types and values that have no
shorter way here.
"""

from __future__ import annotations

import collections
import datetime
import decimal
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, repeat
from typing import Any

import numpy as np
import pyarrow as pa
from pyspark.sql import types

from .arrow_rows import ArrowTableToRowsConversion, call_with_known, with_microseconds
from .optimizations import collector_paused, is_local_time_utc
from .python39 import zip

ROWS_MIN = 64  # fewer are converted sooner one by one
SLICE_ROWS = 8192  # the values of so many stay in the processor's cache until their Rows are made
HAS_FAST_PYLIST = int(pa.__version__.partition(".")[0]) > 25  # before, it makes a pyarrow scalar of each value
NUMBERS = (types.IntegralType, types.FloatType, types.DoubleType)
DAYS = range(-719162, 2932897)  # of the years 1 to 9999
# A day less on each side, since fromtimestamp looks that far for a repeated hour.
MICROSECONDS = range((DAYS.start + 2) * 86_400 * 10**6, (DAYS.stop - 2) * 86_400 * 10**6)
EXACT_IN_FLOATS = range(-(2**32) * 10**6, 2**32 * 10**6)  # as seconds, these round to the right microsecond


def _nulls(array: Any) -> Any:
    """Their positions. Not through pyarrow.compute, which takes long to import."""
    if not array.null_count:
        return np.empty(0, np.intp)
    bits = np.frombuffer(array.buffers()[0], np.uint8)[array.offset // 8 : (array.offset + len(array) + 7) // 8]
    return np.flatnonzero(np.unpackbits(bits, bitorder="little")[array.offset % 8 :][: len(array)] == 0)


def _with_nulls(array: Any, values: list[Any]) -> list[Any]:
    for position in _nulls(array).tolist():
        values[position] = None
    return values


def _stored(array: Any, dtype: Any) -> Any:
    """The numbers of an array of fixed width, with 0 for null."""
    numbers = np.frombuffer(array.buffers()[1], dtype, array.offset + len(array))[array.offset :]
    if array.null_count:
        numbers = numbers.copy()
        numbers[_nulls(array)] = 0
    return numbers


def _is_within(numbers: Any, bounds: range) -> bool:
    return int(numbers.min()) in bounds and int(numbers.max()) in bounds


def _plain(array: Any) -> list[Any]:
    if HAS_FAST_PYLIST or (array.null_count and not pa.types.is_string(array.type)):
        return array.to_pylist()  # type: ignore[no-any-return]
    return array.to_numpy(zero_copy_only=False).tolist()  # type: ignore[no-any-return]


def _dates(array: Any) -> list[Any] | None:
    days = _stored(array, np.int32)
    return days.astype("datetime64[D]").tolist() if _is_within(days, DAYS) else None


def _timestamps(array: Any, is_local: bool) -> list[Any] | None:
    microseconds = _stored(array, np.int64)
    if is_local and not is_local_time_utc():
        is_exact = _is_within(microseconds, EXACT_IN_FLOATS)
        return list(map(datetime.datetime.fromtimestamp, (microseconds / 1e6).tolist())) if is_exact else None
    return microseconds.view("datetime64[us]").tolist() if _is_within(microseconds, MICROSECONDS) else None


def decimals(array: Any) -> list[Any]:
    """As array.to_pylist(), which goes through the same texts."""
    texts = _plain(array.cast(pa.string()))
    for position in _nulls(array).tolist():
        texts[position] = "0"
    return _with_nulls(array, list(map(decimal.Decimal, texts)))


def _pieces(array: Any, children: Any, t: Any, as_bytes: bool) -> Iterator[list[Any]]:
    """For each list or map, its part of `children`."""
    offsets = np.frombuffer(array.buffers()[1], np.int32, array.offset + len(array) + 1)[array.offset :]
    values = _values(children.slice(int(offsets[0]), int(offsets[-1] - offsets[0])), t, as_bytes)
    bounds = (offsets - offsets[0]).tolist()
    return map(values.__getitem__, map(slice, bounds, bounds[1:]))


def _rows(names: list[str], columns: Iterable[Sequence[Any]]) -> list[Any]:
    """As types._create_row, without the two methods of Row that it calls."""
    rows: list[Any] = list(map(tuple.__new__, repeat(types.Row), zip(*columns, strict=False)))
    collections.deque(map(object.__setattr__, rows, repeat("__fields__"), repeat(names)), maxlen=0)
    return rows


def _filled(array: Any, t: Any, as_bytes: bool) -> list[Any] | None:
    """With anything in the place of nulls. None if there is no shorter way."""
    stored = array.type
    if isinstance(t, types.DateType) and pa.types.is_date32(stored):
        return _dates(array)
    if isinstance(t, (types.TimestampType, types.TimestampNTZType)) and pa.types.is_timestamp(stored):
        is_local = isinstance(t, types.TimestampType)
        return _timestamps(array, is_local) if stored.unit == "us" and is_local == bool(stored.tz) else None
    if isinstance(t, types.StructType) and pa.types.is_struct(stored) and 0 < len(t) == stored.num_fields:
        fields = zip(array.flatten(), t, strict=True)
        return _rows(t.names, [_values(child, field.dataType, as_bytes) for child, field in fields])
    if isinstance(t, types.ArrayType) and pa.types.is_list(stored):
        return list(_pieces(array, array.values, t.elementType, as_bytes))
    if isinstance(t, types.MapType) and pa.types.is_map(stored):
        keys, items = array.values.flatten()
        pairs = _pieces(array, keys, t.keyType, as_bytes), _pieces(array, items, t.valueType, as_bytes)
        return [dict(zip(*pair, strict=False)) for pair in zip(*pairs, strict=True)]
    return None


def _values(array: Any, t: Any, as_bytes: bool) -> list[Any]:
    if array.null_count == len(array):
        return [None] * len(array)
    if isinstance(t, (*NUMBERS, types.BooleanType, types.StringType)):
        return _plain(array)
    if isinstance(t, types.DecimalType) and pa.types.is_decimal128(array.type):
        return decimals(array)
    if (values := _filled(array, t, as_bytes)) is not None:
        return _with_nulls(array, values)
    convert = call_with_known(ArrowTableToRowsConversion._create_converter, t, binary_as_bytes=as_bytes)
    return [convert(value) for value in with_microseconds(array).to_pylist()]


def _is_covered(table: Any) -> bool:
    """pyarrow has no arrays for intervals of months, and PySpark has an error for them."""
    return bool(table.num_columns and table.num_rows >= ROWS_MIN) and "_interval" not in str(table.schema.types)


def table_to_rows(table: Any, schema: Any, as_bytes: bool, by_column: bool) -> list[Any]:
    if not (by_column and _is_covered(table)):
        convert = ArrowTableToRowsConversion.convert
        return call_with_known(convert, table, schema, binary_as_bytes=as_bytes)  # type: ignore[no-any-return]
    names = schema.fieldNames()

    def of_batch(batch: Any) -> list[Any]:
        columns = zip(batch.columns, schema, strict=True)
        return _rows(names, [_values(array, field.dataType, as_bytes) for array, field in columns])

    with collector_paused():
        return list(chain.from_iterable(map(of_batch, table.to_batches(SLICE_ROWS))))


def to_rows(batches: Iterable[Any], schema: Any, as_bytes: bool, by_column: bool) -> list[Any]:
    return table_to_rows(pa.Table.from_batches(batches), schema, as_bytes, by_column)
