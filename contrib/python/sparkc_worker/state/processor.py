"""transformWithState and transformWithStateInPandas: a partition's groups, and then its timers that are due."""

from __future__ import annotations

import itertools
import operator
from collections.abc import Iterator

from pyspark import worker
from pyspark.sql.streaming.stateful_processor import ExpiredTimerInfo, TimerValues
from pyspark.util import fail_on_stopiteration

from ..job import Job
from ..results import Results
from . import codec, variables
from .convert import Format, PandasFormat, RowFormat
from .handle import TIMERS, Handle
from .inputs import Clock, Input, Piece
from .store import Entry, Figure

OF_PANDAS = (211, 212)  # eval types


class _Run:
    def __init__(self, job: Job, results: Results) -> None:
        method, returns = worker.pickleSer.loads(job.functions[0].command)
        self._processor = method.__self__._stateful_processor
        self._input = source = Input(job)
        self._store = source.store
        self._format: Format = (
            PandasFormat(source, returns, results, is_group_state=False)
            if job.functions[0].eval_type in OF_PANDAS
            else RowFormat(source, returns, results)
        )
        self._handle = Handle(source)
        self._prefixes: list[bytes] = []
        self._has_timers = source.clock != Clock.NONE
        self._times = TimerValues(source.now_ms, source.watermark_ms) if self._has_timers else TimerValues(-1, -1)
        self._until = source.watermark_ms if source.clock == Clock.EVENT_TIME else source.now_ms
        self._still_due: list[Entry] = []  # registered by timers; they are for the next batch

    def _process_group(self, first: Piece, pieces: Iterator[Piece]) -> None:
        key = self._format.key(first)
        for piece in pieces:  # the initial state comes first
            for state in self._format.read(piece.chunk, "initial", piece.initial):
                self._processor.handleInitialState(key, state, self._times)
            if piece.rows:
                rows = self._format.rows(itertools.chain([piece], pieces))
                self._format.write(self._processor.handleInputRows(key, rows, self._times))
                return

    def _process_rows(self) -> None:
        handle = self._handle
        for first, pieces in self._input.groups([*self._prefixes, TIMERS] if self._has_timers else self._prefixes):
            handle.enter(first.key, first.stored, first.stored[-1] if self._has_timers else None)
            self._process_group(first, pieces)
            if self._store.is_durable or any(time <= self._until for time in handle.timers):
                handle.save_variables()
                handle.save_timers(first.key)

    def _fire(self, text: bytes) -> None:
        """As in Spark, the timers that are due fire even if an earlier one deletes them."""
        handle = self._handle
        key = self._input.keys.rows.load_row(codec.loads(text))
        for time in sorted(time for time in handle.timers if time <= self._until):
            info = ExpiredTimerInfo(time)
            self._format.write(
                self._processor.handleExpiredTimer(key=key, timerValues=self._times, expiredTimerInfo=info)
            )
            handle.deleteTimer(time)
            self._store.figures[Figure.EXPIRED_TIMERS] += 1
        handle.save_variables()
        if not handle.timers:
            return
        entry = handle.timers_entry(text)
        if entry[2] <= self._until:
            self._still_due.append(entry)
        else:
            self._store.put(*entry)

    def _expire_values(self, key: bytes, value: bytes) -> None:
        schema_number, items = codec.loads(value)
        if live := variables.without_expired(self._store, items, self._until):
            variables.write_items(self._store, key, schema_number, live)
        else:
            self._store.figures[Figure.REMOVED] += 1

    def _process_expired(self, entries: list[Entry]) -> None:
        due = []
        for key, value, _ in sorted(entries, key=operator.itemgetter(2)):
            if key.startswith(TIMERS):
                due.append((key[len(TIMERS) :], value))
            else:
                self._expire_values(key, value)
        stored = self._store.get([prefix + text for text, _ in due for prefix in self._prefixes])
        for text, timers in due:
            self._handle.enter(text, [next(stored) for _ in self._prefixes], timers)
            self._fire(text)

    def run(self) -> None:
        self._processor.init(self._handle)
        self._prefixes = self._handle.end_declarations()
        self._process_rows()
        while self._has_timers and (entries := self._store.take_expired(self._until)):
            self._process_expired(entries)
        for entry in self._still_due:
            self._store.put(*entry)
        self._handle.leave()
        self._processor.close()
        self._format.flush()
        self._store.finish()


def run(job: Job) -> None:
    with Results(job) as results:
        fail_on_stopiteration(_Run(job, results).run)()
