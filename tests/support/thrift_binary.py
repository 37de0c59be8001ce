"""Thrift's binary protocol without generated code. A struct is a Struct of field IDs; a plain int is an i32."""

import socket
import struct

from harness import WAIT_S

BOOL, BYTE, DOUBLE, INT16, INT32, INT64, STRING, STRUCT, MAP, SET, LIST = 2, 3, 4, 6, 8, 10, 11, 12, 13, 14, 15
CALL, REPLY, EXCEPTION = 1, 2, 3


class Struct(dict):
    pass


class Byte(int):
    pass


class I16(int):
    pass


class I64(int):
    pass


class List(list):
    """One that knows the type of its elements even if it is empty. A plain list has that of its first, or strings."""

    def __init__(self, kind, items=()):
        super().__init__(items)
        self.kind = kind


class Map(dict):
    """Likewise. A plain dict maps strings to strings."""

    def __init__(self, kinds, items=()):
        super().__init__(items)
        self.kinds = kinds


NUMBERS = {BOOL: (">?", bool), BYTE: (">b", Byte), DOUBLE: (">d", float)}
NUMBERS |= {INT16: (">h", I16), INT32: (">i", int), INT64: (">q", I64)}
KINDS = {python: kind for kind, (_, python) in NUMBERS.items()}
KINDS |= {str: STRING, bytes: STRING, Struct: STRUCT, dict: MAP, Map: MAP, list: LIST, List: LIST}


def encode(value):
    kind = KINDS[type(value)]
    if kind in NUMBERS:
        return struct.pack(NUMBERS[kind][0], value)
    if kind == STRING:
        data = value.encode(errors="surrogateescape") if isinstance(value, str) else value
        return struct.pack(">i", len(data)) + data
    if kind == STRUCT:
        return b"".join(struct.pack(">bh", KINDS[type(v)], k) + encode(v) for k, v in value.items()) + b"\0"
    if kind == MAP:
        head = struct.pack(">bbi", *getattr(value, "kinds", (STRING, STRING)), len(value))
        return head + b"".join(encode(k) + encode(v) for k, v in value.items())
    element = getattr(value, "kind", KINDS[type(value[0])] if value else STRING)
    return struct.pack(">bi", element, len(value)) + b"".join(map(encode, value))


def unpack(file, layout):
    data = file.read(struct.calcsize(layout))
    if len(data) < struct.calcsize(layout):
        raise EOFError
    return struct.unpack(layout, data)


def decode(file, kind):
    if kind in NUMBERS:
        layout, python = NUMBERS[kind]
        return python(*unpack(file, layout))
    if kind == STRING:
        return file.read(*unpack(file, ">i")).decode(errors="surrogateescape")
    if kind == MAP:
        key, value, n = unpack(file, ">bbi")
        return Map((key, value), [(decode(file, key), decode(file, value)) for _ in range(n)])
    if kind in (LIST, SET):
        element, n = unpack(file, ">bi")
        return List(element, [decode(file, element) for _ in range(n)])
    fields = Struct()
    while kind := unpack(file, ">b")[0]:
        (number,) = unpack(file, ">h")
        fields[number] = decode(file, kind)
    return fields


def message(kind, method, number, body):
    return struct.pack(">HH", 0x8001, kind) + encode(method) + encode(number) + encode(body)


def read_message(file):
    """Returns the kind, the method, the sequence number and the body. EOFError at the end."""
    _, kind = unpack(file, ">HH")
    return kind, decode(file, STRING), decode(file, INT32), decode(file, STRUCT)


def exchange(port, method, arguments):
    """The reply's struct, from a server on loopback."""
    with socket.create_connection(("127.0.0.1", port), WAIT_S) as connection, connection.makefile("rb") as file:
        connection.sendall(message(CALL, method, 1, arguments))
        kind, _, _, body = read_message(file)
    assert kind == REPLY, (method, body)
    return body
