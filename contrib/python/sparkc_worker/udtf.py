"""Table functions. The installed PySpark's worker calls them, and yields one result for each call of a method.

The results go back as rows or, for a lateral call, as one list for each input row.
"""

from __future__ import annotations

import io
import itertools
import json
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import pyarrow as pa
from pyspark import worker
from pyspark.sql import types

from . import rows, stock
from .job import Job, as_structs

PICKLED, ARROW_CONVERTING, ARROW = 300, 301, 302  # eval types
FLUSH_AT = 10_000  # calls or rows
FLUSH_AT_BYTES = 16 << 20

Columns = Callable[[list[Any]], list[Any]]  # from the results of some calls to arrays


class _Input:
    """The arguments. A call without any gets a column of nulls, since PySpark would lose the number of rows."""

    def __init__(self, job: Job) -> None:
        self._job = job
        self._n = len(job.functions[0].arguments)
        schema = types.StructType.fromJson(json.loads(job.record["arguments"]))
        self.schema = schema[: self._n] if self._n else types.StructType().add("_0", types.BooleanType())
        self.rows = 0  # that have been read

    def batches(self) -> Iterator[Any]:
        for batch in self._job.batches():
            self.rows += batch.num_rows
            columns = batch.columns[: self._n] or [pa.nulls(batch.num_rows, pa.bool_())]
            arguments = stock.as_declared(self._job, columns, self.schema.names)
            if self._n or stock.VERSION >= (4, 1):
                yield arguments
            else:  # PySpark 4.0 would make one call for all rows
                yield from itertools.repeat(arguments.slice(0, 1), batch.num_rows)

    def tuples(self) -> Iterator[tuple[Any, ...]]:
        readers = [rows.to_python(self._job, field.dataType) for field in self.schema]
        for batch in self.batches():
            yield from zip(*(read(array) for read, array in zip(readers, batch.columns, strict=True)), strict=True)


class _Rows:
    """Collects small results into batches."""

    def __init__(self, job: Job, to_columns: Columns) -> None:
        self._job, self._to_columns = job, to_columns
        self._results: list[Any] = []
        self._rows = self._bytes = 0

    def add(self, result: Any) -> None:
        if self._is_full():
            self._flush()
        self._results.append(result)
        self._rows += len(result)
        self._bytes += getattr(result, "nbytes", 0)

    def _is_full(self) -> bool:
        return self._rows >= FLUSH_AT or self._bytes >= FLUSH_AT_BYTES or len(self._results) >= FLUSH_AT

    def _flush(self) -> None:
        if self._rows:
            self._emit(self._to_columns([result for result in self._results if len(result)]))
        self._results, self._rows, self._bytes = [], 0, 0

    def _emit(self, columns: list[Any]) -> None:
        self._job.emit(columns, self._rows)

    def finish(self) -> None:
        self._flush()


class _Lists(_Rows):
    """As in Spark, the rows of `terminate` belong to the last input row that the function has seen."""

    def __init__(self, job: Job, to_columns: Columns, source: _Input) -> None:
        super().__init__(job, to_columns)
        self._source = source
        self._lengths: list[int] = []  # of the lists that have not been sent
        self._answered = 0  # input rows that have a list

    def _is_full(self) -> bool:
        return self._answered < self._source.rows and super()._is_full()

    def add(self, result: Any) -> None:
        super().add(result)
        if self._answered < self._source.rows:
            self._answered += 1
            self._lengths.append(0)
        self._lengths[-1] += len(result)

    def _flush(self) -> None:
        if not self._rows and self._lengths:
            self._emit_empty(len(self._lengths))
        super()._flush()
        self._lengths = []

    def _emit_empty(self, n: int) -> None:
        self._job.emit([pa.nulls(n, self._job.result_schema[0].type)], n)

    def _emit(self, columns: list[Any]) -> None:
        values = as_structs(columns, self._rows, self._job.result_schema[0].type.value_type)
        offsets = pa.array(itertools.accumulate(self._lengths, initial=0), pa.int32())
        self._job.emit([pa.ListArray.from_arrays(offsets, values)], len(self._lengths))

    def finish(self) -> None:
        """After SkipRestOfInputTableException, the remaining rows have no results."""
        self._flush()
        self._emit_empty(self._source.rows - self._answered)
        for batch in self._job.batches():
            self._emit_empty(batch.num_rows)


def _structs(batch: Any) -> Any:
    """PySpark wraps a result in one column of structs, unless it has neither rows nor columns."""
    return batch.column(0) if batch.num_rows else ()


def _arrow_columns(results: list[Any]) -> list[Any]:
    columns: list[Any] = pa.concat_arrays(results).flatten()
    return columns


def _pickled_columns(returns: Any, fields: Sequence[Any]) -> Columns:
    """For rows that PySpark has converted by toInternal. A None is a row of nulls."""
    nulls = (None,) * len(fields)
    converters = [rows.internal_to_arrow(ours.dataType, f.type) for ours, f in zip(returns, fields, strict=True)]

    def columns(results: list[Any]) -> list[Any]:
        transposed = zip(*(nulls if row is None else row for result in results for row in result), strict=True)
        return [convert(list(values)) for convert, values in zip(converters, transposed, strict=True)]

    return columns


def _pack_integers(numbers: Sequence[bytes]) -> bytes:
    return stock.pack_int(len(numbers)) + b"".join(stock.pack_int(int(n)) for n in numbers)


def _read_udtf(job: Job, input_schema: Any) -> Any:
    function = job.functions[0]
    record, eval_type = function.record, function.eval_type
    analysis = b"".join(b"\1" + stock.pack_bytes(result) for result in record.all("analysis")) or b"\0"
    packed = stock.pack_arguments(function.arguments) + _pack_integers(record.all("partition key")) + analysis
    packed += b"".join(map(stock.pack_bytes, (function.command, record["returns"], record["name"])))
    settings = stock.DEFAULTS | job.settings
    if stock.VERSION < (4, 2):
        header = b"" if eval_type == PICKLED else stock.pack_settings(settings)
        if eval_type == ARROW_CONVERTING and stock.VERSION >= (4, 1):
            header += stock.pack_bytes(input_schema.json().encode())
        if eval_type == ARROW:
            header += _pack_integers(record.all("table"))
        return worker.read_udtf(worker.pickleSer, io.BytesIO(header + packed), eval_type)
    evaluation = {"input_type": input_schema.json(), "table_arg_offsets": b",".join(record.all("table")).decode()}
    described: Any = io.BytesIO(packed)
    if stock.VERSION >= (4, 3):
        from pyspark.worker_message import UDTFInfo

        described = UDTFInfo.from_stream(described)
    return worker.read_udtf(worker.pickleSer, described, eval_type, *stock.make_confs(settings, evaluation))


def run(job: Job) -> None:
    function = job.functions[0]
    is_lateral = bool(function.record.all("lateral"))
    source = _Input(job)
    mapper, _, deserializer, serializer = _read_udtf(job, source.schema)
    to_columns: Columns = _arrow_columns
    if function.eval_type == PICKLED:
        fields = list(job.result_schema[0].type.value_type if is_lateral else job.result_schema)
        to_columns = _pickled_columns(types.StructType.fromJson(json.loads(function.record["returns"])), fields)
    output = _Lists(job, to_columns, source) if is_lateral else _Rows(job, to_columns)
    is_pickled = function.eval_type == PICKLED
    arguments = source.tuples() if is_pickled else deserializer.load_stream(stock.Input(source.batches()))
    results = mapper(job.partition, arguments)
    try:
        if is_pickled:
            for result in results:
                output.add(result)
        else:
            serializer.dump_stream(results, stock.Output(lambda batch: output.add(_structs(batch))))
    finally:
        results.close()  # which calls `cleanup`
    output.finish()
