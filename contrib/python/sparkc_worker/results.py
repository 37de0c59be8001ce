"""Sends the results of several groups as one batch, since a batch costs more than a small group does."""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Any

import pyarrow as pa
from sparkc_shared.python39 import zip

from .job import Job

HELD_BYTES = 256 << 10
HELD_S = 0.02  # a limit may be waiting for a slow function


class Results:
    def __init__(self, job: Job) -> None:
        self._job = job
        self._held: list[list[Any]] = []
        self._types: list[Any] = []
        self._bytes = 0
        self._sent_at = time.monotonic()

    def __enter__(self) -> Results:
        return self

    def __exit__(self, *_: object) -> None:
        """Also after an error, which a limit may never get to."""
        self._flush()

    def _flush(self) -> None:
        held, self._held, self._bytes = self._held, [], 0
        if held:
            columns = [pa.concat_arrays(parts) for parts in zip(*held, strict=True)]
            self._job.emit(columns, len(columns[0]))
            self._sent_at = time.monotonic()

    def add(self, columns: Sequence[Any], rows: int) -> None:
        if not rows:
            return
        size = sum(array.get_total_buffer_size() for array in columns)
        types = [array.type for array in columns]
        if not 0 < size < HELD_BYTES or types != self._types:
            self._flush()
            self._types = types
            self._job.emit(columns, rows)
            return
        self._held.append([pa.concat_arrays([array]) for array in columns])  # a copy: the next call may reuse memory
        self._bytes += size
        if self._bytes >= HELD_BYTES or time.monotonic() - self._sent_at >= HELD_S:
            self._flush()
