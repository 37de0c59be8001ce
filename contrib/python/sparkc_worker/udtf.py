"""Table functions. The installed PySpark's worker calls them, and yields one result for each call of a method.

The results go back as rows or, for a lateral call, as one list for each input row.
"""

from __future__ import annotations

import contextlib
import functools
import io
import itertools
import json
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

import pyarrow as pa
from pyspark import worker
from pyspark.sql import types
from sparkc_shared.python39 import zip

from . import rows, stock, udtf_plain
from .job import Job, as_structs

PICKLED, ARROW_CONVERTING, ARROW = 300, 301, 302  # eval types
FLUSH_AT = 10_000  # calls or rows
FLUSH_AT_BYTES = 16 << 20
PANDAS_CONVERSION = "spark.sql.legacy.execution.pythonUDTF.pandas.conversion.enabled"
NO_ARGUMENTS = types.StructType().add("_0", types.BooleanType())

ToStructs = Callable[[list[Any]], Any]  # from the results of some calls to one array


class _Input:
    """The arguments. A call without any gets a column of nulls, since PySpark would lose the number of rows."""

    def __init__(self, job: Job) -> None:
        self._job = job
        self._n = len(job.functions[0].arguments)
        schema = types.StructType.fromJson(json.loads(job.record["arguments"]))
        self.schema = schema[: self._n] if self._n else NO_ARGUMENTS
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

    def __init__(self, job: Job, to_structs: ToStructs) -> None:
        self._job, self._to_structs = job, to_structs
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
            self._emit(self._to_structs([result for result in self._results if len(result)]))
        self._results, self._rows, self._bytes = [], 0, 0

    def _emit(self, structs: Any) -> None:
        self._job.emit(structs.flatten(), self._rows)

    def finish(self) -> None:
        self._flush()


class _Lists(_Rows):
    """As in Spark, the rows of `terminate` belong to the last input row that the function has seen."""

    def __init__(self, job: Job, to_structs: ToStructs, source: _Input) -> None:
        super().__init__(job, to_structs)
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

    def _emit(self, structs: Any) -> None:
        offsets = pa.array(itertools.accumulate(self._lengths, initial=0), pa.int32())
        self._job.emit([pa.ListArray.from_arrays(offsets, structs)], len(self._lengths))

    def finish(self) -> None:
        """After SkipRestOfInputTableException, the remaining rows have no results."""
        self._flush()
        self._emit_empty(self._source.rows - self._answered)
        for batch in self._job.batches():
            self._emit_empty(batch.num_rows)


def _structs(batch: Any) -> Any:
    """PySpark wraps a result in one column of structs, unless it has neither rows nor columns."""
    return batch.column(0) if batch.num_rows else ()


def _converter(returns: Any, row_type: Any, coerces: bool) -> ToStructs:
    """A result is an array of structs, or a sequence of tuples in Spark's internal form. A None is a row of nulls."""
    nulls = (None,) * row_type.num_fields
    converters = [
        rows.internal_to_arrow(ours.dataType, field.type) if coerces else functools.partial(pa.array, type=field.type)
        for ours, field in zip(returns, row_type, strict=True)
    ]

    def convert(is_arrow: bool, results: Iterable[Any]) -> Any:
        if is_arrow:
            structs = pa.concat_arrays(list(results))
            return as_structs(structs.flatten(), len(structs), row_type)
        tuples = [nulls if row is None else row for result in results for row in result]
        columns = [to_array(list(c)) for to_array, c in zip(converters, zip(*tuples, strict=True), strict=True)]
        return as_structs(columns, len(tuples), row_type)

    def to_structs(results: list[Any]) -> Any:
        runs = itertools.groupby(results, lambda result: isinstance(result, pa.Array))
        return pa.concat_arrays(list(itertools.starmap(convert, runs)))

    return to_structs


def _pack_integers(numbers: Sequence[bytes]) -> bytes:
    return stock.pack_int(len(numbers)) + b"".join(stock.pack_int(int(n)) for n in numbers)


def _read_udtf(job: Job, input_schema: Any) -> Any:
    function = job.functions[0]
    record, eval_type = function.record, function.eval_type
    analysis = b"".join(b"\1" + stock.pack_bytes(result) for result in record.all("analysis")) or b"\0"
    packed = stock.pack_arguments(function.arguments) + _pack_integers(record.all("partition key")) + analysis
    packed += b"".join(map(stock.pack_bytes, (function.command, record["returns"], record["name"])))
    if stock.VERSION < (4, 0):
        packed = stock.pack_arguments(function.arguments, has_keywords=False)
        packed += stock.pack_bytes(function.command) + stock.pack_bytes(record["returns"])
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


def _has_fast_path(job: Job, returns: Any) -> bool:
    uses_pandas = stock.VERSION < (4, 1) or job.is_on(PANDAS_CONVERSION, False)
    return job.functions[0].eval_type == ARROW_CONVERTING and not uses_pandas and udtf_plain.has_plain_fields(returns)


def _run_pickled(job: Job, source: _Input, output: _Rows) -> None:
    mapper, *_ = _read_udtf(job, source.schema)
    with contextlib.closing(mapper(job.partition, source.tuples())) as results:  # closing calls `cleanup`
        for result in results:
            output.add(result)


def _run_arrow(job: Job, returns: Any, source: _Input, output: _Rows) -> None:
    if _has_fast_path(job, returns):
        runs = udtf_plain.Runs(returns, source.tuples(), output.add)
        parts, batches = runs.read(lambda: _read_udtf(job, NO_ARGUMENTS)), runs.ticks()
    else:
        parts, batches = _read_udtf(job, source.schema), source.batches()
    mapper, _, deserializer, serializer = parts
    with contextlib.closing(mapper(job.partition, deserializer.load_stream(stock.Input(batches)))) as results:
        serializer.dump_stream(results, stock.Output(lambda batch: output.add(_structs(batch))))


def run(job: Job) -> None:
    function = job.functions[0]
    is_lateral = bool(function.record.all("lateral"))
    returns = types.StructType.fromJson(json.loads(function.record["returns"]))
    row_type = job.result_schema[0].type.value_type if is_lateral else pa.struct(job.result_schema)
    source = _Input(job)
    to_structs = _converter(returns, row_type, function.eval_type == PICKLED)
    output = _Lists(job, to_structs, source) if is_lateral else _Rows(job, to_structs)
    if function.eval_type == PICKLED:
        _run_pickled(job, source, output)
    else:
        _run_arrow(job, returns, source, output)
    output.finish()
