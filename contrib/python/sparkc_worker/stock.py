"""Runs functions through the installed PySpark's worker, so that conversions and errors are those of its version.

What differs between versions is how read_udfs is told about the functions. Batches bypass its socket: the two methods
that read and write Arrow streams take them from an Input and give them to an Output.
"""

from __future__ import annotations

import inspect
import io
import json
import struct
import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

import pyarrow as pa
import pyspark
from pyspark import worker
from pyspark.sql.pandas.serializers import ArrowStreamSerializer
from sparkc_shared import releases, versions
from sparkc_shared.arrow_rows import map_leaves
from sparkc_shared.patching import replace
from sparkc_shared.python39 import zip

from .job import Function, Job

VERSION = versions.RELEASE
if VERSION < releases.OLDEST:
    raise ImportError(
        f"PySpark {pyspark.__version__} is too old, and {releases.text_of(releases.OLDEST)} or later is required"
    )

HAS_SHORTCUTS = versions.may_imitate(releases.FUNCTION_CALLS)  # those of rows.py, series.py and pandas_groups.py
# Spark's defaults, where the worker assumes others.
DEFAULTS = {"spark.sql.execution.pandas.convertToArrowArraySafely": str(VERSION >= (4, 1)).lower()}
PROFILER = "spark.sql.pyspark.udf.profiler"
LARGE_TYPES = "spark.sql.execution.arrow.useLargeVarTypes"
# Before 4.2, the arguments of these types have no flag for a keyword.
WITHOUT_KEYWORDS = {201, 205, 206, 207, 209, 210, 215, 216}

Arguments = Sequence[tuple[int, str]]  # positions, each with its keyword or ""
Group = Sequence[Iterable[Any]]  # the batches of each of its DataFrames


class Input:
    """Either `batches` or `groups`. A serializer that expects no groups gets a batch for each."""

    def __init__(self, batches: Iterable[Any] = (), groups: Iterable[Group] = ()) -> None:
        self._batches, self._groups = batches, iter(groups)
        self._group: list[Iterable[Any]] | None = None

    def read(self, n: int) -> bytes:
        """The number of DataFrames in the next group, or 0."""
        self._group = list(next(self._groups, ()))
        return struct.pack("!i", len(self._group))

    def stream(self) -> Iterator[Any]:
        if self._group is not None:
            return iter(self._group.pop(0))
        return self._whole_groups()

    def _whole_groups(self) -> Iterator[Any]:
        yield from self._batches
        for (batches,) in self._groups:
            yield from batches


class Output:
    def __init__(self, emit: Callable[[Any], None]) -> None:
        self.emit = emit

    def write(self, marker: bytes) -> None:
        """The start of a stream, for a reader that is not there."""

    def flush(self) -> None:
        pass


def _patch_serializer() -> None:
    load, dump = ArrowStreamSerializer.load_stream, ArrowStreamSerializer.dump_stream

    def load_stream(self: Any, stream: Any) -> Any:
        return stream.stream() if isinstance(stream, Input) else load(self, stream)

    def dump_stream(self: Any, iterator: Iterable[Any], stream: Any) -> Any:
        if not isinstance(stream, Output):
            return dump(self, iterator, stream)
        for batch in iterator:
            stream.emit(batch)
        return None

    replace(ArrowStreamSerializer, "load_stream", load_stream)
    replace(ArrowStreamSerializer, "dump_stream", dump_stream)


_patch_serializer()


def pack_int(n: int) -> bytes:
    return struct.pack("!i", n)


def pack_bytes(data: bytes) -> bytes:
    return pack_int(len(data)) + data


def pack_arguments(arguments: Arguments, has_keywords: bool = True) -> bytes:
    parts = [pack_int(len(arguments))]
    for position, keyword in arguments:
        parts.append(pack_int(position))
        if has_keywords:
            parts.append(b"\1" + pack_bytes(keyword.encode()) if keyword else b"\0")
    return b"".join(parts)


def pack_settings(settings: Mapping[str, str]) -> bytes:
    return pack_int(len(settings)) + b"".join(pack_bytes(text.encode()) for pair in settings.items() for text in pair)


def _profile_id(function: Function) -> int:
    """The same in every task."""
    return zlib.crc32(pack_arguments(function.arguments), zlib.crc32(function.command))


def profiler_of(job: Job) -> str | None:
    """The setting is one of Spark 4."""
    return job.settings.get(PROFILER) if VERSION >= (4, 0) else None


def profiled(profiler: str, call: Any, function: Function) -> Any:
    wrap = worker.wrap_memory_profiler if profiler.lower() == "memory" else worker.wrap_perf_profiler
    takes_type = "eval_type" in inspect.signature(wrap).parameters
    return wrap(call, *([function.eval_type] if takes_type else []), _profile_id(function))


def make_confs(settings: Mapping[str, str], evaluation: Mapping[str, str]) -> tuple[Any, Any]:
    """Since PySpark 4.2."""
    return worker.RunnerConf(io.BytesIO(pack_settings(settings))), worker.EvalConf(
        io.BytesIO(pack_settings(evaluation))
    )


def allows_shortcuts(job: Job) -> bool:
    """May its functions be called without PySpark's worker?"""
    return HAS_SHORTCUTS and PROFILER not in job.settings


def runner_conf(job: Job) -> Any:
    """The job's settings as PySpark 4.2 and later read them."""
    return make_confs(DEFAULTS | job.settings, {})[0]


def _read_udfs(job: Job, arguments: Sequence[Arguments]) -> Any:
    eval_type, settings = job.functions[0].eval_type, DEFAULTS | job.settings
    has_keywords = VERSION >= (4, 2) or (VERSION >= (4, 0) and eval_type not in WITHOUT_KEYWORDS)
    profiler = profiler_of(job)
    udfs = []
    for function, own in zip(job.functions, arguments, strict=True):
        commands = [function.command, *function.chained]
        udf = pack_arguments(own, has_keywords) + pack_int(len(commands)) + b"".join(map(pack_bytes, commands))
        udfs.append(udf + struct.pack("!q", _profile_id(function)) if profiler or VERSION >= (4, 2) else udf)
    packed = pack_int(len(udfs)) + b"".join(udfs)
    if VERSION < (4, 2):
        types = pack_bytes(job.record["arguments"]) if VERSION >= (4, 1) and eval_type == 101 else b""
        profiling = b"\1" + pack_bytes(profiler.encode()) if profiler else b"\0"
        header = pack_settings(settings) + types + (profiling if VERSION >= (4, 0) else b"")
        return worker.read_udfs(worker.pickleSer, io.BytesIO(header + packed), eval_type)
    confs = make_confs(settings, {"input_type": job.record.text("arguments")})
    if "infile" in inspect.signature(worker.read_udfs).parameters:
        return worker.read_udfs(worker.pickleSer, io.BytesIO(packed), eval_type, *confs)
    from pyspark.worker_message import UDFInfo

    return worker.read_udfs(worker.pickleSer, [UDFInfo.from_stream(io.BytesIO(u)) for u in udfs], eval_type, *confs)


def run(job: Job, arguments: Sequence[Arguments], source: Input, emit: Callable[[Any], None]) -> None:
    function, _, deserializer, serializer = _read_udfs(job, arguments)
    results = function(job.partition, deserializer.load_stream(source))
    try:
        serializer.dump_stream(results, Output(emit))
    finally:
        if hasattr(results, "close"):
            results.close()


def as_declared(job: Job, columns: Sequence[Any], names: Sequence[str]) -> Any:
    """A batch as Spark would send it."""
    batch = pa.RecordBatch.from_arrays(columns, names)
    if not job.is_on(LARGE_TYPES, False):
        return batch
    large = {pa.string(): pa.large_string(), pa.binary(): pa.large_binary()}
    return batch.cast(pa.schema(map_leaves(pa.struct(batch.schema), lambda t: large.get(t, t))))


def emit_columns(job: Job) -> Callable[[Any], None]:
    return lambda batch: job.emit(batch.columns, batch.num_rows)


def emit_fields(job: Job) -> Callable[[Any], None]:
    """For results that come as one column of structs."""
    return lambda batch: job.emit(batch.column(0).flatten(), batch.num_rows) if batch.num_rows else None


def run_scalar(job: Job) -> None:
    names = job.argument_names
    batches = job.batches()
    if names and job.is_on(LARGE_TYPES, False):
        batches = (as_declared(job, batch.columns, names) for batch in batches)
    run(job, [function.arguments for function in job.functions], Input(batches), emit_columns(job))


def as_structs(batch: Any) -> Any:
    if not batch.num_columns:  # PySpark would lose the number of rows
        raise NotImplementedError("[UNSUPPORTED_FEATURE] A function cannot be applied to a DataFrame without columns.")
    return pa.RecordBatch.from_arrays([batch.to_struct_array()], ["_0"])


def _with_metadata(batch: Any, fields: Sequence[dict[str, Any]]) -> Any:
    """`fields` describes the columns in Spark's JSON."""
    schema = batch.schema
    for i, field in enumerate(fields):
        if field.get("metadata"):
            text = json.dumps(field["metadata"], separators=(",", ":"))
            schema = schema.set(i, schema.field(i).with_metadata({"SPARK::metadata::json": text}))
    return pa.RecordBatch.from_arrays(batch.columns, schema=schema) if any(f.metadata for f in schema) else batch


def run_map(job: Job) -> None:
    names = job.functions[0].inputs[0]
    fields = json.loads(job.functions[0].record["input"])["fields"]
    batches = (as_structs(_with_metadata(as_declared(job, batch.columns, names), fields)) for batch in job.batches())
    run(job, [[(0, "")]], Input(batches), emit_fields(job))
