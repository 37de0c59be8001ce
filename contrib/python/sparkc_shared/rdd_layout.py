"""The rows that hold an RDD in the engine. Workers share this file through a link.

A partition is the stream of bytes in the `data` of its rows, ordered by source and seq. It begins with a marker row
without data, so that a function is called for empty partitions too.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, Optional

import pyarrow as pa

from .python39 import zip

SCHEMA = pa.schema([("part", pa.int32()), ("source", pa.int32()), ("seq", pa.int64()), ("data", pa.binary())])
MARKER = -1  # as a source
ROW_BYTES_MAX = 256 << 10

Row = tuple[int, int, int, Optional[bytes]]


def marker(part: int) -> Row:
    return part, MARKER, 0, None


def cut(part: int, source: int, numbers: Iterator[int], data: bytes | bytearray) -> Iterator[Row]:
    for start in range(0, len(data), ROW_BYTES_MAX):
        yield part, source, next(numbers), bytes(data[start : start + ROW_BYTES_MAX])


def to_columns(rows: Sequence[Row]) -> list[list[Any]]:
    return [list(column) for column in zip(*rows, strict=True)]
