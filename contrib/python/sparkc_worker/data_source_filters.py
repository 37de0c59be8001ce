"""pushFilters, with the predicates that roles/driver/tables/hosted/filters.c has encoded."""

from __future__ import annotations

import struct
from collections.abc import Callable, Sequence
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import Any

from pyspark.errors import PySparkValueError
from pyspark.sql import datasource
from sparkc_shared.python39 import zip

from .protocol import Record

EPOCH = datetime.fromisoformat("1970-01-01T00:00+00:00")
ACCEPTS_NULL = {"IsNull", "EqualNullSafe"}


def _values(data: bytes) -> list[Any]:
    return [DECODERS[kind](value) for kind, value in Record(data).fields]


def _struct(data: bytes) -> dict[str, Any]:
    items = _values(data)
    return dict(zip(items[::2], items[1::2], strict=True))


DECODERS: dict[str, Callable[[bytes], Any]] = {
    "null": lambda _: None,
    "boolean": lambda data: bool(int(data)),
    "integer": int,
    "double": lambda data: struct.unpack("<d", data)[0],
    "decimal": lambda data: Decimal(f"{int.from_bytes(data[1:], 'little', signed=True)}E-{data[0]}"),
    "string": bytes.decode,
    "binary": bytes,
    "date": lambda data: date(1970, 1, 1) + timedelta(days=int(data)),
    "timestamp": lambda data: EPOCH + timedelta(microseconds=int(data)),
    "timestamp_ntz": lambda data: EPOCH.replace(tzinfo=None) + timedelta(microseconds=int(data)),
    "array": _values,
    "struct": _struct,
}


def _path(record: Record) -> tuple[str, ...]:
    return tuple(name.decode() for name in record.all("path"))


def _filter(record: Record) -> Any:
    """None if Python cannot represent a constant, such as a date after the year 9999."""
    try:
        values = _values(record["values"])
    except (OverflowError, UnicodeDecodeError):
        return None
    name = record.text("class")
    result = getattr(datasource, name)(_path(record), *([values] if name == "In" else values))
    return datasource.Not(result) if int(record["negated"]) else result


def _with_implied(records: Sequence[Record]) -> list[tuple[int | None, Any]]:
    """Each filter with its position in the query. Those without one are the IsNotNull that Spark would infer."""
    given = [(record, decoded) for record in records if (decoded := _filter(record)) is not None]
    known = {decoded.attribute for _, decoded in given if isinstance(decoded, datasource.IsNotNull)}
    strict = [record for record, _ in given if int(record["nullable"]) and record.text("class") not in ACCEPTS_NULL]
    implied = [(None, datasource.IsNotNull(path)) for path in dict.fromkeys(map(_path, strict)) if path not in known]
    return [*implied, *((int(record["position"]), decoded) for record, decoded in given)]


def push_filters(reader: Any, records: Sequence[Record]) -> list[int]:
    """The positions of the filters that the reader applies itself."""
    offered = _with_implied(records)
    if not offered:
        return []
    filters = [decoded for _, decoded in offered]
    returned = {id(rejected): rejected for rejected in reader.pushFilters(list(filters))}  # they need not be hashable
    applied = [position for position, decoded in offered if returned.pop(id(decoded), None) is None]
    if returned:
        parameters = {"type": type(reader).__name__, "input": str(filters), "extraneous": str([*returned.values()])}
        raise PySparkValueError(errorClass="DATA_SOURCE_EXTRANEOUS_FILTERS", messageParameters=parameters)
    return [position for position in applied if position is not None]
