"""Calls the `analyze` method of a table function for the analyzer (analyzer/relation/python_analyze.c).

PySpark's own module checks the method and its result. Its steps that read a JVM's socket are replaced.
"""

from __future__ import annotations

import io
from collections.abc import Iterator
from typing import Any, NoReturn

import pyarrow as pa
from pyspark import worker
from pyspark.sql import types
from pyspark.sql.udtf import AnalyzeArgument
from sparkc_shared.patching import replace
from sparkc_shared.python39 import zip

from . import frames, rows, stock, tracebacks
from .job import Job
from .protocol import pack_record

END_OF_STREAM = -4
SETUP_BEFORE_4_2 = ("check_python_version", "setup_spark_files", "setup_broadcasts", "send_accumulator_updates")


def _arguments(job: Job) -> tuple[list[Any], dict[str, Any]]:
    function = job.functions[0]
    record = function.record
    tables = [int(position) for position in record.all("table")]
    positional, named = [], {}
    described = zip(function.arguments, record.all("argument type"), record.all("constant"), strict=True)
    for (position, keyword), json, constant in described:
        t = types._parse_datatype_json_string(json.decode())
        value = rows.to_python(job, t)(pa.ipc.open_stream(constant).read_next_batch()[0])[0] if constant else None
        argument = AnalyzeArgument(t, value, position in tables, bool(constant))
        if keyword:
            named[keyword] = argument
        else:
            positional.append(argument)
    return positional, named


def _raise_again(error: BaseException, *_: Any) -> NoReturn:
    raise error


def _call(job: Job) -> tuple[bytes, bytes]:
    """The schema as JSON, and the pickled AnalyzeResult."""
    from pyspark.sql.worker import analyze_udtf

    function = job.functions[0]
    replaced: dict[str, Any] = {"read_arguments": lambda _: _arguments(job)}
    if stock.VERSION < (4, 2):
        replaced |= dict.fromkeys(SETUP_BEFORE_4_2, lambda _: None)
        replaced |= {"handle_worker_exception": _raise_again, "_accumulatorRegistry": {}}
    for name, value in replaced.items():
        replace(analyze_udtf, name, value)
    request = stock.pack_bytes(function.record["name"]) + stock.pack_bytes(function.command)
    reply = io.BytesIO()
    main = analyze_udtf.main if stock.VERSION < (4, 2) else analyze_udtf._main
    main(io.BytesIO(request + stock.pack_int(END_OF_STREAM)), reply)
    reply.seek(0)
    parts = frames.read_frames(reply)
    return next(parts), next(parts)


def _quoted(name: str) -> str:
    return "`" + name.replace("`", "``") + "`"


def _layout(result: Any) -> Iterator[tuple[str, str]]:
    if result.withSinglePartition:
        yield "single partition", ""
    for column in result.partitionBy:
        yield "partition", column.name
    for column in result.orderBy:
        nulls_first = column.ascending if column.overrideNullsFirst is None else column.overrideNullsFirst
        yield "order", ("A" if column.ascending else "D") + ("F" if nulls_first else "L") + column.name
    for column in result.select:
        yield "select", f"{column.name}\nAS {_quoted(column.alias)}" if column.alias else column.name


def run(job: Job) -> None:
    try:
        schema, pickled = _call(job)
        fields = [("schema", schema), ("analysis", pickled)]
        fields += [(key, text.encode()) for key, text in _layout(worker.pickleSer.loads(pickled))]
    except Exception as error:
        fields = [("error", tracebacks.describe(error, job))]
    job.reply(pack_record(fields))
