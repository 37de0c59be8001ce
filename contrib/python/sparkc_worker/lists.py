"""Arrow arrays of numbers and strings to and from lists.

pyarrow's own conversions import pandas, which takes longer than all else that a function of rows needs to start.
"""

from __future__ import annotations

import operator
import struct
from collections.abc import Iterable
from typing import Any

import numpy as np
import pyarrow as pa
from sparkc_shared.row_columns import HAS_FAST_PYLIST

# The code of the modules struct and memoryview, and the one class whose values every conversion keeps as they are.
NUMBERS = {
    pa.int8(): ("b", int),
    pa.int16(): ("h", int),
    pa.int32(): ("i", int),
    pa.int64(): ("q", int),
    pa.float32(): ("f", float),
    pa.float64(): ("d", float),
}
CLASSES = {t: of for t, (_, of) in NUMBERS.items()} | {pa.bool_(): bool, pa.string(): str}


def to_list(array: Any) -> list[Any]:
    """As array.to_pylist()."""
    if HAS_FAST_PYLIST or array.null_count or array.type not in CLASSES:
        return array.to_pylist()  # type: ignore[no-any-return]
    return array.to_numpy(zero_copy_only=False).tolist()  # type: ignore[no-any-return]


def to_numpy(array: Any) -> Any:
    """A view of numbers without nulls."""
    code, _ = NUMBERS[array.type]
    return np.frombuffer(array.buffers()[1], code, len(array), array.offset * struct.calcsize(code))


def _bitmap(flags: Iterable[bool]) -> Any:
    return np.packbits(np.frombuffer(bytes(flags), np.uint8), bitorder="little")


def from_binaries(values: list[bytes | None]) -> Any:
    """Together they have less than 2 GiB."""
    data = [value or b"" for value in values]
    offsets = np.cumsum([0, *map(len, data)], dtype=np.int32)
    buffers = _bitmap(value is not None for value in values), offsets, b"".join(data)
    return pa.Array.from_buffers(pa.binary(), len(values), list(map(pa.py_buffer, buffers)))


def _string_buffers(values: list[str]) -> list[Any] | None:
    """Separators show where the strings end, in less time than it takes to ask each for its length."""
    separated = "\0".join(values).encode()
    ends = np.flatnonzero(np.frombuffer(separated, np.uint8) == 0)
    if len(ends) != len(values) - 1 or len(separated) >= 1 << 31:
        return None
    offsets = np.concatenate(([0], ends - np.arange(len(ends)), [len(separated) - len(ends)]), dtype=np.int32)
    return [offsets, "".join(values).encode()]


def _buffers(values: list[Any], arrow_type: Any) -> list[Any] | None:
    if arrow_type in NUMBERS:
        return [struct.Struct(f"<{len(values)}{NUMBERS[arrow_type][0]}").pack(*values)]
    if arrow_type == pa.bool_():
        return [_bitmap(values)]
    return _string_buffers(values)


def from_list(values: list[Any], arrow_type: Any) -> Any:
    """None unless each value is None, or of exactly the type's class and within its range."""
    if arrow_type not in CLASSES:
        return None
    others = len(values) - operator.countOf(map(type, values), CLASSES[arrow_type])
    if others and others != operator.countOf(map(type, values), type(None)):
        return None
    try:
        if others or not (buffers := _buffers(values, arrow_type)):
            return pa.array(values, arrow_type)
        return pa.Array.from_buffers(arrow_type, len(values), [None, *map(pa.py_buffer, buffers)])
    except (OverflowError, ValueError, struct.error):
        return None
