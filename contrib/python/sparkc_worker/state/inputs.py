"""The groups of a job's sorted input (roles/common/plan/state/python_state.h), each with its stored entries."""

from __future__ import annotations

import enum
import functools
import itertools
import json
import operator
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
from pyspark.sql import types

from .. import stock
from ..job import Job
from .codec import KeyCodec
from .store import ExecutorStore, Figure, Store

TIME_COLUMN = 1
FIRST_STREAM_KEY = 2


class Clock(enum.IntEnum):
    NONE = 0
    PROCESSING_TIME = 1
    EVENT_TIME = 2


class Chunk:
    """A batch of input, taken apart. The caches are for convert.py."""

    def __init__(self, keys: Any, rows: Any, initial: Any) -> None:
        self.keys = keys  # a row for each group
        self.rows = rows
        self.initial = initial
        self.converted: dict[str, Any] = {}


class Piece(NamedTuple):
    """What one chunk has of a group."""

    key: bytes
    chunk: Chunk
    number: int  # in chunk.keys
    rows: range
    initial: range
    stored: Sequence[bytes | None]  # in a group's first piece: the entry for each prefix


def _may_begin_group(keys: list[Any], n: int) -> Any:
    """Includes all rows whose keys Arrow cannot compare."""
    if any(pa.types.is_nested(key.type) or pa.types.is_null(key.type) for key in keys):
        return np.arange(n)
    differs = [pc.not_equal(key[1:], key[:-1]).fill_null(True).to_numpy(zero_copy_only=False) for key in keys]
    return np.flatnonzero(np.append(True, functools.reduce(operator.or_, differs, np.zeros(n - 1, bool))))


class Input:
    def __init__(self, job: Job) -> None:
        record = job.functions[0].record
        is_stream = bool(record.all("partitions"))
        self.job = job
        self.store = ExecutorStore(job.channel) if is_stream else Store()
        self.clock = Clock(int(record["clock"]))
        self.now_ms = int((record if is_stream else job.record)["now ms"])
        self.watermark_ms = int(record["watermark us"]) // 1000 if is_stream else -1
        self.late_us = int(record["late us"]) if is_stream else None
        self.has_watermark = is_stream and bool(int(record["has watermark"]))
        most_rows = int(job.settings.get("spark.sql.execution.arrow.maxRecordsPerBatch", 10000))
        self.most_rows = most_rows if most_rows > 0 else 1 << 31
        self.names = job.functions[0].inputs[0]
        first_key = FIRST_STREAM_KEY if is_stream else 0
        self._flag = first_key + int(record["keys"])
        self._keys = slice(first_key, self._flag)
        key_fields = json.loads(job.record["arguments"])["fields"][self._keys]
        self.keys = KeyCodec(types.StructType.fromJson({"type": "struct", "fields": key_fields}))
        self.key_types: list[Any] = []  # Arrow's; known after the first batch, which at least the marker row makes

    def _admit(self, batch: Any) -> Any:
        """Without the marker and the late rows."""
        if batch.column(self._flag).null_count:
            batch = batch.filter(batch.column(self._flag).is_valid())
        if self.late_us is None or self.clock != Clock.EVENT_TIME:
            return batch
        timely = pc.greater(batch.column(TIME_COLUMN).view(pa.int64()), self.late_us).fill_null(True)
        self.store.figures[Figure.LATE] += timely.false_count
        return batch.filter(timely) if timely.false_count else batch

    def _find_groups(self, batch: Any) -> tuple[list[int], list[bytes]]:
        keys = batch.columns[self._keys]
        rows = _may_begin_group(keys, batch.num_rows)
        texts = self.keys.encode([key.take(rows) for key in keys], len(rows))
        is_new = [True, *map(operator.ne, texts, texts[1:])]
        return rows[is_new].tolist(), list(itertools.compress(texts, is_new))

    def _batches(self) -> Iterator[tuple[Any, list[int], list[bytes]]]:
        """With the first row and the key of each group. A group that would fit in a batch is not divided."""
        most_bytes = int(self.job.record["batch bytes"])
        held = None
        for received in self.job.batches():
            self.store.begin_batch()
            self.key_types = received.schema.types[self._keys]
            batch = self._admit(received)
            if not batch.num_rows:
                continue
            if held is not None:
                batch = pa.Table.from_batches([held, batch]).combine_chunks().to_batches()[0]
            starts, texts = self._find_groups(batch)
            held = batch[starts[-1] :]
            if held.num_rows >= self.most_rows or held.nbytes >= most_bytes:
                held = None
                yield batch, starts, texts
            elif len(starts) > 1:
                yield batch[: starts[-1]], starts[:-1], texts[:-1]
        if held is not None:
            yield held, *self._find_groups(held)

    def _take_apart(self, batch: Any, starts: list[int]) -> tuple[Chunk, list[int]]:
        """Also returns how many rows that are not initial state come before each group, and in all."""
        columns = [key.take(starts) for key in batch.columns[self._keys]]
        keys = stock.as_declared(self.job, columns, [f"_{i}" for i in range(len(columns))])
        is_input, first = batch.column(self._flag), self._flag + 1
        bounds = [*starts, batch.num_rows]
        initial = None
        if is_input.false_count:
            fields = batch.columns[-1].filter(pc.invert(is_input)).flatten()
            initial = stock.as_declared(self.job, fields, self.job.functions[0].inputs[1])
            bounds = np.append(0, is_input.to_numpy(zero_copy_only=False).cumsum())[bounds].tolist()
            batch = batch.filter(is_input)
        rows = stock.as_declared(self.job, batch.columns[first : first + len(self.names)], self.names)
        return Chunk(keys, rows, initial), bounds

    def _pieces(self, prefixes: Sequence[bytes]) -> Iterator[Piece]:
        previous = None
        for batch, starts, texts in self._batches():
            chunk, before = self._take_apart(batch, starts)
            ends = [*starts[1:], batch.num_rows]
            entries = self.store.get([prefix + text for text in texts if text != previous for prefix in prefixes])
            for i, text in enumerate(texts):
                stored = [next(entries) for _ in prefixes] if text != previous else ()
                initial = range(starts[i] - before[i], ends[i] - before[i + 1])
                yield Piece(text, chunk, i, range(before[i], before[i + 1]), initial, stored)
            previous = texts[-1]

    def groups(self, prefixes: Sequence[bytes]) -> Iterator[tuple[Piece, Iterator[Piece]]]:
        """The first piece of each group, and all its pieces. Its entries are those of its key after each prefix."""
        for _, pieces in itertools.groupby(self._pieces(prefixes), operator.itemgetter(0)):
            first = next(pieces)
            yield first, itertools.chain([first], pieces)  # noqa: B031
