"""applyInPandasWithState."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

import pyarrow as pa
from pyspark import worker
from pyspark.sql import types
from pyspark.sql.streaming.state import GroupState
from pyspark.util import fail_on_stopiteration
from sparkc_shared.python39 import zip

from ..job import Job
from ..results import Results
from . import codec
from .convert import PandasFormat
from .inputs import Clock, Input
from .store import NEVER, Entry, Figure

PREFIX = b"g"
NO_TIMEOUT = -1
TIMEOUTS = ("NoTimeout", "ProcessingTimeTimeout", "EventTimeTimeout")  # by Clock


class _Run:
    def __init__(self, job: Job, results: Results) -> None:
        function, returns = worker.pickleSer.loads(job.functions[0].command)
        self._function = fail_on_stopiteration(function)
        self._input = Input(job)
        self._store = self._input.store
        self._format = PandasFormat(self._input, returns, results, is_group_state=True)
        self._rows = codec.RowCodec(types.StructType.fromJson(json.loads(job.functions[0].record["state"])))

    def _call(self, key: Any, frames: Iterable[Any], stored: bytes | None, has_timed_out: bool) -> Any:
        row = codec.loads(stored)[1] if stored else None
        state = GroupState(
            optionalValue=None if row is None else self._rows.load(row),
            batchProcessingTimeMs=self._input.now_ms,
            eventTimeWatermarkMs=self._input.watermark_ms,
            timeoutConf=TIMEOUTS[self._input.clock],
            hasTimedOut=has_timed_out,
            watermarkPresent=self._input.has_watermark,
            defined=row is not None,
            updated=False,
            removed=False,
            timeoutTimestamp=NO_TIMEOUT,
            keyAsUnsafe=b"",
            valueSchema=self._rows.schema,
        )
        self._format.write(self._function(key, frames, state))
        return state

    def _outcome(self, state: Any, entry: Entry) -> Entry | None:
        """The entry after a call; None if it goes. As in Spark, a call that changes nothing keeps the old timeout."""
        timeout = int(state._timeout_timestamp)
        if state._removed and timeout == NO_TIMEOUT:
            self._store.figures[Figure.REMOVED] += 1
            return None
        if not state._updated and timeout == NO_TIMEOUT:
            return entry
        self._store.figures[Figure.UPDATED] += 1
        row = self._rows.store(state._value) if state.exists else None
        return entry[0], codec.dumps((timeout, row)), NEVER if timeout == NO_TIMEOUT else timeout

    def _process_rows(self) -> None:
        for first, pieces in self._input.groups([PREFIX]):
            state = self._call(self._format.key(first), self._format.rows(pieces), first.stored[0], False)
            unchanged = (PREFIX + first.key, b"", NEVER)
            if (entry := self._outcome(state, unchanged)) is None:
                self._store.remove(unchanged[0])
            elif entry is not unchanged:
                self._store.put(*entry)

    def _keys_of(self, entries: list[Entry]) -> list[tuple[Any, ...]]:
        columns = self._input.keys.decode([key[len(PREFIX) :] for key, _, _ in entries], self._input.key_types)
        names = [f"_{i}" for i in range(len(columns))]
        return self._format.keys(pa.RecordBatch.from_arrays(columns, names)) if columns else [()]

    def _process_timeouts(self, until: int) -> None:
        import pandas as pd

        no_rows = pd.DataFrame(columns=self._input.names).copy()
        still_due = []  # they are for the next batch
        while entries := self._store.take_expired(until):
            for key, taken in zip(self._keys_of(entries), entries, strict=True):
                entry = self._outcome(self._call(key, [no_rows.copy()], taken[1], True), taken)
                if entry and entry[2] <= until:
                    still_due.append(entry)
                elif entry:
                    self._store.put(*entry)
        for entry in still_due:
            self._store.put(*entry)

    def run(self) -> None:
        self._process_rows()
        if self._input.clock != Clock.NONE:
            time = self._input.watermark_ms if self._input.clock == Clock.EVENT_TIME else self._input.now_ms
            self._process_timeouts(time - 1)
        self._store.finish()


def run(job: Job) -> None:
    with Results(job) as results:
        _Run(job, results).run()
