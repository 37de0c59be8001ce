"""Converts between the rows of a DataFrame and the elements of an RDD."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator
from typing import Any

import pyarrow as pa
from pyspark.sql.pandas.types import to_arrow_type
from pyspark.sql.types import NullType, StructField, StructType
from sparkc_shared.arrow_rows import call_with_known
from sparkc_shared.python39 import zip
from sparkc_shared.row_columns import to_rows

from . import rows

FIRST_BATCH_ROWS, BATCH_ROWS = 100, 4096


def encode(batch: Any) -> bytes:
    stream = pa.BufferOutputStream()
    with pa.ipc.new_stream(stream, batch.schema) as writer:
        writer.write_batch(batch)
    return bytes(stream.getvalue().to_pybytes())


def decode(schema: Any, binary_as_bytes: bool, by_column: bool, data: bytes) -> Any:
    """The Rows of an encoded batch."""
    return to_rows(pa.ipc.open_stream(data), schema, binary_as_bytes, by_column)


def _batched(values: Iterator[Any]) -> Iterator[list[Any]]:
    """The first is short, and the values before an error come before it: a limit may need no more than those."""
    for size in itertools.chain([FIRST_BATCH_ROWS], itertools.repeat(BATCH_ROWS)):
        batch: list[Any] = []
        try:
            batch.extend(itertools.islice(values, size))
        except Exception:
            if batch:
                yield batch
            raise
        if not batch:
            return
        yield batch


def to_batches(values: Iterable[Any], schema: Any) -> Iterator[Any]:
    """As in Spark, a value that was not verified and has the wrong type becomes null."""
    as_tuple = StructType([StructField(name, NullType()) for name in schema.names]).toInternal
    writers = [rows.to_arrow(f.dataType, call_with_known(to_arrow_type, f.dataType, timezone="UTC")) for f in schema]
    for batch in _batched(as_tuple(value) or (None,) * len(writers) for value in values):
        if lengths := set(map(len, batch)) - {len(writers)}:
            raise ValueError(
                f"[STRUCT_ARRAY_LENGTH_MISMATCH] A row has {min(lengths)} values, but the schema has {len(writers)} "
                "fields."
            )
        columns = [write(list(column)) for write, column in zip(writers, zip(*batch, strict=True), strict=True)]
        yield pa.record_batch(columns or [pa.nulls(len(batch))], schema.names or ["rows"]).select(range(len(columns)))
