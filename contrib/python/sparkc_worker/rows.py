"""Functions of rows.

With useArrow=False, Spark pickles their results and converts them in the JVM, where a value of the wrong type becomes
null. So does this. Otherwise PySpark's converters and pyarrow coerce the results.
"""

from __future__ import annotations

import decimal
import json
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

import pyarrow as pa
from pyspark import worker
from pyspark.errors import PySparkValueError
from pyspark.sql import types
from pyspark.sql.pandas.types import to_arrow_type
from pyspark.util import fail_on_stopiteration
from sparkc_shared import optimizations, row_columns, versions
from sparkc_shared.arrow_rows import ArrowTableToRowsConversion, call_with_known, with_microseconds
from sparkc_shared.java_text import java_double
from sparkc_shared.python39 import zip

from . import lists, stock
from .job import Function, Job

Converter = Callable[[Any], Any]
BITS = {"byte": 8, "short": 16, "integer": 32, "date": 32}
CLASSES: dict[str, type] = {"boolean": bool, "float": float, "double": float, "void": type(None)}
PLAIN = ("boolean", "byte", "short", "integer", "long", "float", "double", "string")
STORED_AS_LONG = ("long", "timestamp", "timestamp_ntz")


def _integer(bits: int) -> Converter:
    half = 1 << bits - 1
    return lambda v: (v + half) % (2 * half) - half if type(v) is int and -(1 << 63) <= v < 1 << 63 else None


def _decimal(t: Any) -> Converter:
    unit = decimal.Decimal(1).scaleb(-t.scale)
    context = decimal.Context(prec=t.precision, rounding=decimal.ROUND_HALF_UP, traps=[])

    def convert(v: Any) -> Any:
        rounded = v.quantize(unit, context=context) if isinstance(v, decimal.Decimal) else None
        return rounded if rounded is not None and rounded.is_finite() else None

    return convert


def _string(v: Any) -> Any:
    """As Java would print the unpickled value."""
    if v is None or isinstance(v, str):
        return v
    if isinstance(v, float):
        return java_double(float(v))
    if isinstance(v, list):
        return "[" + ", ".join("null" if item is None else _string(item) for item in v) + "]"
    if isinstance(v, dict):
        return "{" + ", ".join(f"{_string(k)}={'null' if x is None else _string(x)}" for k, x in v.items()) + "}"
    return str(v).lower() if isinstance(v, bool) else str(v)


def _struct(t: Any) -> Converter:
    fields = [coercion(field.dataType) for field in t]

    def convert(v: Any) -> Any:
        if not isinstance(v, (tuple, list)):
            return None
        if len(v) != len(fields):
            raise PySparkValueError(
                f"[STRUCT_ARRAY_LENGTH_MISMATCH] A row has {len(v)} values, but its type {t.simpleString()} has "
                f"{len(fields)} fields."
            )
        return tuple(field(item) for field, item in zip(fields, v, strict=True))

    return convert


def coercion(t: Any) -> Converter:
    """From the result of t.toInternal to what pyarrow takes for t."""
    name = t.typeName()
    if isinstance(t, types.UserDefinedType):
        return coercion(t.sqlType())
    if name in BITS or isinstance(t, types.YearMonthIntervalType):
        return _integer(BITS.get(name, 32))
    if name in STORED_AS_LONG or name == "time" or isinstance(t, types.DayTimeIntervalType):
        return _integer(64)
    if isinstance(t, types.DecimalType):
        return _decimal(t)
    if isinstance(t, types.StructType):
        return _struct(t)
    if isinstance(t, types.ArrayType):
        element = coercion(t.elementType)
        return lambda v: [element(x) for x in v] if isinstance(v, Sequence) and not isinstance(v, str) else None
    if isinstance(t, types.MapType):
        key, value = coercion(t.keyType), coercion(t.valueType)
        return lambda v: [(key(k), value(x)) for k, x in v.items()] if isinstance(v, dict) else None
    if name == "binary":
        return lambda v: v.encode() if isinstance(v, str) else v if isinstance(v, (bytes, bytearray)) else None
    accepted = CLASSES.get(name, dict)  # variants and geometries are stored as dictionaries
    return _string if name == "string" else lambda v: v if isinstance(v, accepted) else None


def to_python(job: Job, t: Any) -> Callable[[Any], list[Any]]:
    """From an array of type t to the values that a function gets."""
    create = ArrowTableToRowsConversion._create_converter
    options = {
        "none_on_identity": True,
        "binary_as_bytes": job.is_on("spark.sql.execution.pyspark.binaryAsBytes", True),
    }
    convert = None if t.typeName() in PLAIN else call_with_known(create, t, **options)

    def values(array: Any) -> list[Any]:
        return (
            [convert(value) for value in lists.to_list(with_microseconds(array))] if convert else lists.to_list(array)
        )

    return values


def to_rows(job: Job, batches: Iterable[Any], schema: Any) -> Iterator[Any]:
    as_bytes = job.is_on("spark.sql.execution.pyspark.binaryAsBytes", True)
    by_column = optimizations.is_allowed(optimizations.COLUMNAR_RESULTS, job.settings.get(optimizations.SETTING))
    for batch in batches:
        yield from row_columns.to_rows([batch], schema, as_bytes, by_column)


def internal_to_arrow(t: Any, arrow_type: Any) -> Callable[[list[Any]], Any]:
    """From results of t.toInternal to an array of type t."""
    coerce = coercion(t)

    def array(values: list[Any]) -> Any:
        if t.typeName() in PLAIN and (exact := lists.from_list(values, arrow_type)) is not None:
            return exact
        return pa.array(list(map(coerce, values)), arrow_type)

    return array


def to_arrow(t: Any, arrow_type: Any) -> Callable[[list[Any]], Any]:
    """From what a function has returned to an array of type t."""
    array = internal_to_arrow(t, arrow_type)
    return (lambda values: array(list(map(t.toInternal, values)))) if t.needConversion() else array


def _to_arrow_by_coercion(t: Any, conf: Any) -> Callable[[list[Any]], Any]:
    arrow_type = to_arrow_type(t, timezone="UTC", prefers_large_types=conf.use_large_var_types)
    convert = versions.module("pyspark.sql.conversion").LocalDataToArrowConversion._create_converter(
        t, none_on_identity=True, int_to_decimal_coercion_enabled=conf.int_to_decimal_coercion_enabled
    )

    def array(values: list[Any]) -> Any:
        if t.typeName() in PLAIN and (exact := lists.from_list(values, arrow_type)) is not None:
            return exact
        converted = [convert(value) for value in values] if convert else values
        try:
            return pa.array(converted, arrow_type)
        except pa.ArrowInvalid:
            return pa.array(converted).cast(arrow_type, safe=conf.safecheck)

    return array


def _caller(function: Function, call: Any) -> Callable[[Sequence[list[Any]], int], list[Any]]:
    keywords = [keyword for _, keyword in function.arguments if keyword]
    n = len(function.arguments) - len(keywords)

    def by_keyword(*values: Any) -> Any:
        return call(*values[:n], **dict(zip(keywords, values[n:], strict=True)))

    def call_all(columns: Sequence[list[Any]], rows: int) -> list[Any]:
        if not function.arguments:
            return [call() for _ in range(rows)]
        target = by_keyword if keywords else call
        if len(function.arguments) == 1:  # the interpreter calls a function faster than map() does
            return [target(value) for value in columns[function.arguments[0][0]]]
        results = list(map(target, *(columns[position] for position, _ in function.arguments)))
        if len(results) < rows:  # map() takes the function's StopIteration for its own end
            raise StopIteration
        return results

    return fail_on_stopiteration(call_all)  # type: ignore[no-any-return]


def _chain(inner: Any, outer: Any) -> Any:
    return lambda *values, **named: outer(inner(*values, **named))


def _run(job: Job, writer: Callable[[Any, Any], Callable[[list[Any]], Any]]) -> None:
    schema = types.StructType.fromJson(json.loads(job.record["arguments"]))
    readers = [to_python(job, field.dataType) for field in schema]
    steps = []
    for function, field in zip(job.functions, job.result_schema, strict=True):
        call, returns = worker.pickleSer.loads(function.command)
        for command in function.chained:
            outer, returns = worker.pickleSer.loads(command)
            call = _chain(call, outer)
        if profiler := stock.profiler_of(job):
            call = stock.profiled(profiler, call, function)
        steps.append((_caller(function, call), writer(returns, field.type)))
    for batch in job.batches():
        columns = [read(array) for read, array in zip(readers, batch.columns, strict=True)]
        job.emit([write(call_all(columns, batch.num_rows)) for call_all, write in steps], batch.num_rows)


def run_pickled(job: Job) -> None:
    _run(job, to_arrow)


def run_arrow(job: Job) -> None:
    conf = stock.runner_conf(job) if stock.allows_shortcuts(job) else None
    if conf is None or conf.use_legacy_pandas_udf_conversion or conf.arrow_concurrency_level > 0:
        stock.run_scalar(job)
    else:
        _run(job, lambda t, _: _to_arrow_by_coercion(t, conf))
