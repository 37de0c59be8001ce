"""Hadoop's Writables as the Python values that PySpark makes of them."""

from __future__ import annotations

import struct
from collections.abc import Callable
from typing import IO, Any

from .frames import frame, read_exactly, read_length

PACKAGE = "org.apache.hadoop.io."
NUMBERS = {
    "BooleanWritable": struct.Struct("?"),
    "ByteWritable": struct.Struct("b"),
    "DoubleWritable": struct.Struct("!d"),
    "FloatWritable": struct.Struct("!f"),
    "IntWritable": struct.Struct("!i"),
    "LongWritable": struct.Struct("!q"),
    "ShortWritable": struct.Struct("!h"),
}
# A MapWritable has these numbers for the classes of its entries. It lists any other class, from 1 on.
CLASS_NUMBERS = {
    "BooleanWritable": -126,
    "BytesWritable": -125,
    "FloatWritable": -124,
    "IntWritable": -123,
    "LongWritable": -122,
    "MapWritable": -121,
    "NullWritable": -119,
    "Text": -116,
    "VIntWritable": -114,
    "VLongWritable": -113,
}
BYTE, SHORT = NUMBERS["ByteWritable"], struct.Struct("!H")
MAP_DEPTH_MAX = 100

Reader = Callable[[IO[bytes]], Any]


# ---- reading ----


def _number(layout: struct.Struct, stream: IO[bytes]) -> Any:
    return layout.unpack(read_exactly(stream, layout.size))[0]


def read_varint(stream: IO[bytes]) -> int:
    """A first byte below -112 has the sign and the number of the bytes that follow."""
    first: int = _number(BYTE, stream)
    if first >= -112:
        return first
    is_negative = first < -120
    magnitude = int.from_bytes(read_exactly(stream, (-120 if is_negative else -112) - first), "big")
    if magnitude >> 63:
        raise ValueError("The data is corrupt: a number has more than 64 bits.")
    return ~magnitude if is_negative else magnitude


def read_text(stream: IO[bytes]) -> str:
    return read_exactly(stream, read_varint(stream)).decode(errors="replace")


def _read_map(stream: IO[bytes], depth: int) -> dict[Any, Any]:
    if depth > MAP_DEPTH_MAX:
        raise ValueError(f"A MapWritable is nested more than {MAP_DEPTH_MAX} levels deep.")
    classes = {number: PACKAGE + name for name, number in CLASS_NUMBERS.items()}
    for _ in range(_number(BYTE, stream)):
        number = _number(BYTE, stream)
        classes[number] = read_exactly(stream, _number(SHORT, stream)).decode(errors="replace")

    def read() -> Any:
        number = _number(BYTE, stream)
        return reader_of(classes.get(number, f"number {number} in a MapWritable"), depth + 1)(stream)

    entries = [(read(), read()) for _ in range(read_length(stream))]
    if any(isinstance(key, dict) for key, _ in entries):
        raise ValueError("A key of a MapWritable is itself a map, which Python's dictionaries cannot have.")
    return {bytes(key) if isinstance(key, bytearray) else key: value for key, value in entries}


def reader_of(java_class: str, depth: int = 0) -> Reader:
    name = java_class.removeprefix(PACKAGE)
    readers: dict[str, Reader] = {
        "BytesWritable": lambda stream: bytearray(read_exactly(stream, read_length(stream))),
        "MapWritable": lambda stream: _read_map(stream, depth),
        "NullWritable": lambda stream: None,
        "Text": read_text,
        "VIntWritable": read_varint,
        "VLongWritable": read_varint,
    }
    if name in NUMBERS:
        return lambda stream: _number(NUMBERS[name], stream)
    if name not in readers:
        known = ", ".join(sorted([*NUMBERS, *readers]))
        raise ValueError(f"The class {java_class} would need a JVM. Keys and values may be {known}.")
    return readers[name]


# ---- writing ----


def varint(n: int) -> bytes:
    """Of a length."""
    digits = n.to_bytes((n.bit_length() + 7) // 8, "big")
    return bytes([n]) if n < 128 else BYTE.pack(-112 - len(digits)) + digits


def text(value: str) -> bytes:
    data = value.encode(errors="replace")
    return varint(len(data)) + data


def class_of(value: Any) -> str:
    """Without its package."""
    if isinstance(value, int) and not isinstance(value, bool) and -(2**63) <= value < 2**63:
        return "IntWritable" if -(2**31) <= value < 2**31 else "LongWritable"
    kinds = [(bool, "BooleanWritable"), (float, "DoubleWritable"), (str, "Text"), (dict, "MapWritable")]
    kinds += [(bytes, "BytesWritable"), (bytearray, "BytesWritable"), (type(None), "NullWritable")]
    for kind, name in kinds:
        if isinstance(value, kind):
            return name
    raise TypeError(
        f"A sequence file cannot hold {value!r:.50}. Its keys and values may be numbers of up to 64 bits, strings, "
        "bytes, None, and dictionaries of those. Use saveAsPickleFile for others."
    )


def _map(entries: dict[Any, Any]) -> bytes:
    items = [(class_of(item), item) for entry in entries.items() for item in entry]
    listed = {name: i + 1 for i, name in enumerate({name for name, _ in items} - CLASS_NUMBERS.keys())}
    header = b"".join(BYTE.pack(n) + SHORT.pack(len(PACKAGE + c)) + (PACKAGE + c).encode() for c, n in listed.items())
    body = b"".join(BYTE.pack(listed.get(name) or CLASS_NUMBERS[name]) + encode(name, item) for name, item in items)
    return BYTE.pack(len(listed)) + header + NUMBERS["IntWritable"].pack(len(entries)) + body


def encode(name: str, value: Any) -> bytes:
    """`name` is the class of the file's keys or values."""
    own = class_of(value)
    if own != name and (own, name) != ("IntWritable", "LongWritable"):
        raise TypeError(
            f"{value!r:.50} is a {own}, but the RDD's first pair has a {name} in its place. "
            "In a sequence file all keys have one class, and so have all values."
        )
    if name in NUMBERS:
        return NUMBERS[name].pack(value)
    if name == "Text":
        return text(value)
    return b"" if value is None else _map(value) if name == "MapWritable" else frame(bytes(value))
