"""One run of functions over one partition: what the executor has said about it, and its batches in both directions."""

from __future__ import annotations

import json
import struct
from collections.abc import Iterator, Sequence
from typing import Any

import pyarrow as pa
from pyspark.errors import PySparkRuntimeError
from sparkc_shared.python39 import zip

from .accumulators import Updates
from .protocol import Channel, Kind, Record

FRAME_BYTES = 64 << 20  # larger results are cut
MESSAGE_PREFIX = struct.Struct("<ii")  # of Arrow's streams: -1, and the length of the metadata
END_OF_STREAM = MESSAGE_PREFIX.pack(-1, 0)


def _names(schema: bytes) -> list[str]:
    """Not through StructType, which would have to import the classes of user-defined types."""
    return [field["name"] for field in json.loads(schema)["fields"]]


class Function:
    def __init__(self, record: Record, first_argument: int) -> None:
        self.record = record
        self.eval_type = int(record["type"])
        self.command = record["command"]
        self.chained = [Record(outer)["command"] for outer in record.all("then")]  # each gets the previous result
        # Positions in the job's batches, each with its keyword or "".
        self.arguments = [(first_argument + i, name.decode()) for i, name in enumerate(record.all("keyword"))]
        self.inputs = [_names(schema) for schema in record.all("input")]  # the columns of each DataFrame


def _is_same_layout(have: Any, want: Any) -> bool:
    """Do they differ at most in names, nullability and time zones?"""
    if have.id != want.id or have.num_fields != want.num_fields:
        return False
    if pa.types.is_timestamp(have):
        return bool(have.unit == want.unit and (have.tz is None) == (want.tz is None))
    if not have.num_fields:
        return bool(have == want)
    return all(_is_same_layout(have.field(i).type, want.field(i).type) for i in range(have.num_fields))


def _family(arrow_type: Any) -> str:
    name = str(arrow_type).removeprefix("large_").removeprefix("fixed_size_")
    return name.partition("<")[0].partition("[")[0].partition("(")[0].removesuffix("_view")


def _is_same_in_spark(have: Any, want: Any) -> bool:
    """Do they differ at most in the width of offsets, in units and in precision? pyarrow casts structs by name."""
    if pa.types.is_null(have):
        return True
    if _family(have) != _family(want) or have.num_fields != want.num_fields:
        return False
    pairs = [(have.field(i), want.field(i)) for i in range(have.num_fields)]
    if pa.types.is_struct(have) and any(ours.name != theirs.name for ours, theirs in pairs):
        return False
    return all(_is_same_in_spark(ours.type, theirs.type) for ours, theirs in pairs)


def _conform(array: Any, field: Any) -> Any:
    if isinstance(array, pa.ChunkedArray):
        array = array.combine_chunks()
    if array.type == field.type:
        return array
    if pa.types.is_dictionary(array.type):
        array = array.dictionary_decode()
    if _is_same_layout(array.type, field.type):
        return array.view(field.type)
    if _is_same_in_spark(array.type, field.type):
        return array.cast(field.type)
    raise PySparkRuntimeError(
        f"[ARROW_TYPE_MISMATCH] The function returned {array.type} for the column `{field.name}`, whose declared "
        f"type is {field.type}. Convert the values, or declare another type."
    )


def _conform_all(columns: Sequence[Any], fields: Sequence[Any]) -> list[Any]:
    """The columns are matched with the fields by position."""
    if len(columns) != len(fields):
        raise PySparkRuntimeError(f"The function returned {len(columns)} columns, but its schema has {len(fields)}.")
    arrays = [_conform(array, field) for array, field in zip(columns, fields, strict=True)]
    for array, field in zip(arrays, fields, strict=True):
        if array.null_count and not field.nullable:
            raise PySparkRuntimeError(f"A result is null in the non-nullable column `{field.name}`.")
    return arrays


def as_structs(columns: Sequence[Any], rows: int, struct_type: Any) -> Any:
    arrays = _conform_all(columns, list(struct_type))
    return (
        pa.StructArray.from_arrays(arrays, fields=list(struct_type)) if arrays else pa.array([{}] * rows, struct_type)
    )


class Job:
    def __init__(self, channel: Channel, record: Record) -> None:
        self.channel = channel
        self._has_ended_input = False
        self._input_schema = None
        self.updates = Updates(channel)
        self.record = record
        self.partition = int(record["partition"])
        self.settings = {key: value.decode() for key, value in Record(record["settings"]).fields}
        self.result_schema = pa.ipc.open_stream(record["results"]).schema
        self._result_fields = list(self.result_schema)
        self._schema_message = self.result_schema.serialize()
        self.argument_names = _names(record["arguments"])
        self.functions: list[Function] = []
        for function in record.all("function"):
            self.functions.append(Function(Record(function), sum(len(f.arguments) for f in self.functions)))

    def is_on(self, key: str, default: bool) -> bool:
        return self.settings.get(key, str(default)).strip().lower() == "true"

    def batches(self) -> Iterator[Any]:
        """The input that has not been read yet."""
        while not self._has_ended_input:
            kind, data = self.channel.receive()
            if kind == Kind.BATCH:
                yield self._decode(pa.py_buffer(data))
            else:
                self._has_ended_input = True

    def _decode(self, stream: Any) -> Any:
        """Each batch is a stream of its own, and all begin with the same schema, but without the plan's names."""
        if self._input_schema is None:
            fields = zip(pa.ipc.read_schema(stream), self.argument_names, strict=True)
            self._input_schema = pa.schema([pa.field(name, field.type) for field, name in fields])
        _, schema_bytes = MESSAGE_PREFIX.unpack_from(stream)
        return pa.ipc.read_record_batch(stream.slice(MESSAGE_PREFIX.size + schema_bytes), self._input_schema)

    def emit(self, columns: Sequence[Any], rows: int) -> None:
        arrays = _conform_all(columns, self._result_fields)
        if arrays:
            self._send(pa.RecordBatch.from_arrays(arrays, schema=self.result_schema))
        else:
            self._send(pa.record_batch([pa.nulls(rows)], ["rows"]).select([]))

    def reply(self, data: bytes) -> None:
        """The result of a call from the driver (roles/driver/session/languages/python_call.h)."""
        self.emit([pa.array([data], pa.binary())], 1)

    def _send(self, batch: Any) -> None:
        if batch.num_rows > 1 and batch.get_total_buffer_size() > FRAME_BYTES and batch.nbytes > FRAME_BYTES:
            self._send(batch.slice(0, batch.num_rows // 2))
            self._send(batch.slice(batch.num_rows // 2))
        elif batch.num_rows:
            self.updates.send_before_batch()
            self.channel.send(Kind.BATCH, self._schema_message, batch.serialize(), END_OF_STREAM)
