"""Python data sources in streaming queries: the jobs of roles/driver/tables/hosted/stream_*.c.

Each call may run in another worker, so a reader travels with every request and reply, as the pickle of a `_State`.
"""

from __future__ import annotations

import inspect
import json
from collections.abc import Callable, Iterator
from typing import Any

from pyspark.errors import PySparkException
from pyspark.sql import datasource
from pyspark.sql.datasource import DataSourceArrowWriter, DataSourceWriter, InputPartition

from .data_sources import PICKLER, create_source, expect, schema_of
from .job import Job
from .protocol import Record, pack_record

# ---- reading ----


class _Rows:
    """A reader of partitions that are lists of rows."""

    def read(self, partition: Any) -> Any:
        return iter(partition.value)


class _Between:
    """A reader of partitions that are two offsets of a simple reader."""

    def __init__(self, simple: Any) -> None:
        self._simple = simple

    def read(self, partition: Any) -> Any:
        return self._simple.readBetweenOffsets(*partition.value)


class _State:
    def __init__(self, record: Record) -> None:
        self.source, self.schema, self.trigger = create_source(record), schema_of(record), record.text("trigger")
        try:
            self.reader, self.is_simple = self.source.streamReader(schema=self.schema), False
        except NotImplementedError:
            self.reader, self.is_simple = self.source.simpleStreamReader(schema=self.schema), True
        kind = datasource.SimpleDataSourceStreamReader if self.is_simple else datasource.DataSourceStreamReader
        expect(isinstance(self.reader, kind), f"an instance of {kind.__name__}", self.reader)
        self.initial: str | None = None
        self.fetched: tuple[str, str, list[Any]] | None = None  # start, end and rows of a simple reader's last read
        self.last: str | None = None  # no batch goes past it
        self.is_single_batch = self.trigger == "once"
        if self.trigger == "availableNow":
            # As in Spark, a reader that cannot tell what is available now gets one batch.
            prepare = getattr(self.reader, "prepareForTriggerAvailableNow", None)
            self.is_single_batch = prepare is None
            if prepare:
                prepare()

    def start_of(self, record: Record) -> str:
        if record.all("start"):
            return record.text("start")
        if self.initial is None:
            self.initial = json.dumps(self.reader.initialOffset())
        return self.initial

    def _fetch(self, start: str) -> str:
        rows, offset = self.reader.read(json.loads(start))
        self.fetched = start, json.dumps(offset), list(rows)
        if self.fetched[1] == start and self.fetched[2]:
            raise PySparkException(
                f"[SIMPLE_STREAM_READER_OFFSET_DID_NOT_ADVANCE] read() has returned rows, but the same offset {start}."
            )
        return self.fetched[1]

    def _latest(self, start: str) -> str:
        if not inspect.signature(self.reader.latestOffset).parameters:
            return json.dumps(self.reader.latestOffset())
        from pyspark.sql.streaming.datasource import ReadAllAvailable  # as old as these parameters

        limit = ReadAllAvailable() if self.trigger == "once" else self.reader.getDefaultReadLimit()
        return json.dumps(self.reader.latestOffset(json.loads(start), limit))

    def offer(self, start: str) -> str:
        end = self.last or (self._fetch(start) if self.is_simple else self._latest(start))
        if self.is_single_batch:
            self.last = end
        return end

    def plan(self, start: str, end: str) -> tuple[Any, list[Any]]:
        """A reader and its partitions."""
        fetched, self.fetched = self.fetched, None
        if fetched and fetched[:2] == (start, end):
            return _Rows(), [InputPartition(fetched[2])]
        if start != end and self.is_simple:
            return _Between(self.reader), [InputPartition((json.loads(start), json.loads(end)))]
        partitions = list(self.reader.partitions(json.loads(start), json.loads(end))) if start != end else []
        return (self.reader, partitions) if partitions else (_Rows(), [InputPartition([])])


def _state(record: Record) -> _State:
    state: _State = PICKLER.loads(record["state"]) if record.all("state") else _State(record)
    return state


def _reply(job: Job, state: _State, *fields: tuple[str, bytes]) -> None:
    job.reply(pack_record([("state", PICKLER.dumps(state)), *fields]))


def offer(job: Job) -> None:
    record = job.functions[0].record
    state = _state(record)
    end = state.offer(state.start_of(record))
    latest = getattr(state.reader, "reportLatestOffset", lambda: None)()
    _reply(job, state, ("end", end.encode()), *([] if latest is None else [("latest", json.dumps(latest).encode())]))


def plan_batch(job: Job) -> None:
    record = job.functions[0].record
    state = _state(record)
    start = state.start_of(record)
    reader, partitions = state.plan(start, record.text("end") if record.all("end") else start)
    fields = [("partition", PICKLER.dumps(partition)) for partition in partitions]
    _reply(job, state, ("reader", PICKLER.dumps((state.source, reader, state.schema))), *fields)


def commit(job: Job) -> None:
    record = job.functions[0].record
    state = _state(record)
    state.reader.commit(json.loads(record["end"]))
    _reply(job, state)


# ---- writing ----


class _BatchWriter(DataSourceWriter):  # type: ignore[misc]
    """A stream writer as the writer of one batch."""

    def __init__(self, writer: Any, batch_id: int) -> None:
        self._writer, self._batch_id = writer, batch_id

    def write(self, iterator: Iterator[Any]) -> Any:
        return self._writer.write(iterator)

    def commit(self, messages: list[Any]) -> None:
        self._writer.commit(messages, self._batch_id)

    def abort(self, messages: list[Any]) -> None:
        self._writer.abort(messages, self._batch_id)


class _ArrowBatchWriter(_BatchWriter, DataSourceArrowWriter):  # type: ignore[misc]
    """The same for a writer of Arrow batches."""


def plan_write(job: Job) -> None:
    record = job.functions[0].record
    schema = schema_of(record)
    writer = create_source(record).streamWriter(schema, bool(int(record["overwrite"])))
    expect(isinstance(writer, datasource.DataSourceStreamWriter), "an instance of DataSourceStreamWriter", writer)
    takes_arrow = isinstance(writer, getattr(datasource, "DataSourceStreamArrowWriter", ()))
    adapter = _ArrowBatchWriter if takes_arrow else _BatchWriter
    job.reply(PICKLER.dumps((adapter(writer, int(record["batch"])), schema)))


# By enum sc_source_job.
RUNNERS: dict[int, Callable[[Job], None]] = dict(enumerate((offer, plan_batch, commit, plan_write), 1107))
