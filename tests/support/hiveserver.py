"""A client of HiveServer2's protocol that shows every field, by its number in TCLIService.thrift."""

import base64
import http.client
import io
import socket
import struct

from harness import WAIT_S, until
from thrift_binary import CALL, I16, I64, REPLY, Struct, message, read_message, unpack

V5, V6, V10 = 4, 5, 9
RUNNING, FINISHED, CANCELED, ERROR, PENDING, TIMED_OUT = 1, 2, 3, 5, 7, 8
NEXT, PRIOR, FIRST, LAST = 0, 1, 4, 5
HAS_RESULT_SET = 9
ENDLESS = "SELECT sum(crc32(string(id))) AS n FROM range(1000000000000)"
SASL_START, SASL_OK, SASL_BAD, SASL_COMPLETE = 1, 2, 3, 5


class Refused(Exception):
    """By the transport."""


class Failed(Exception):
    def __init__(self, status):
        super().__init__(status.get(5))
        self.sqlstate = status.get(3)


def frame(payload, status=None):
    return bytes([status] if status else []) + struct.pack(">i", len(payload)) + payload


class Binary:
    """With SASL PLAIN, unless `user` is None."""

    def __init__(self, port, user="anonymous", password="x", tls=None):
        self.socket = socket.create_connection(("127.0.0.1", port), WAIT_S)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="localhost")
        self.file, self.is_framed = self.socket.makefile("rb"), user is not None
        if self.is_framed:
            self.socket.sendall(frame(b"PLAIN", SASL_START) + frame(f"\0{user}\0{password}".encode(), SASL_OK))
            status, n = unpack(self.file, ">bi")
            text = self.file.read(n)
            if status != SASL_COMPLETE:
                self.close()
                raise Refused(text.decode())

    def send(self, request):
        self.socket.sendall(frame(request) if self.is_framed else request)

    def receive(self):
        return io.BytesIO(self.file.read(*unpack(self.file, ">i"))) if self.is_framed else self.file

    def close(self):
        self.file.close()
        self.socket.close()


class Http:
    def __init__(self, port, user="anonymous", password="x", tls=None):
        if tls:
            self.connection = http.client.HTTPSConnection("localhost", port, timeout=WAIT_S, context=tls)
        else:
            self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_S)
        credentials = base64.b64encode(f"{user}:{password}".encode()).decode()
        self.headers = {"Content-Type": "application/x-thrift", "Authorization": f"Basic {credentials}"}

    def send(self, request):
        self.connection.request("POST", "/cliservice", request, self.headers)

    def receive(self):
        response = self.connection.getresponse()
        body = response.read()
        if response.status != 200:
            self.close()
            raise Refused(f"{response.status} {body.decode()}")
        return io.BytesIO(body)

    def close(self):
        self.connection.close()


TRANSPORTS = {"binary": Binary, "http": Http}


def request(method, *fields):
    """The fields are numbered from 1; None leaves one out."""
    return message(CALL, method, 1, Struct({1: Struct({i: v for i, v in enumerate(fields, 1) if v is not None})}))


def rows_of(row_set):
    if not row_set.get(3):
        return [tuple(next(iter(value.values())).get(1) for value in row[1]) for row in row_set[2]]
    columns = []
    for (column,) in (union.values() for union in row_set[3]):
        nulls = int.from_bytes(column[2].encode(errors="surrogateescape"), "little")
        columns.append([None if nulls >> i & 1 else value for i, value in enumerate(column[1])])
    return list(zip(*columns, strict=True))


class Session:
    def __init__(self, transport, configuration=None, version=V10, user=None, password=None):
        self.transport = transport
        try:
            self.opened = self.call("OpenSession", version, user, password, configuration)
        except Failed:
            transport.close()
            raise
        self.handle = self.opened[3]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        try:
            self.call("CloseSession", self.handle)
        finally:
            self.transport.close()

    def call(self, method, *fields):
        self.transport.send(request(method, *fields))
        kind, _, _, body = read_message(self.transport.receive())
        if kind != REPLY:
            raise Refused(body[1])
        if isinstance(body[0][1], Struct) and body[0][1][1]:
            raise Failed(body[0][1])
        return body[0]

    def start(self, sql, is_async=True, timeout_s=0, overlay=None):
        return self.call("ExecuteStatement", self.handle, sql, overlay, is_async, I64(timeout_s))[2]

    def status(self, operation):
        """Without hasResultSet, which only sparkc sends."""
        return Struct({k: v for k, v in self.call("GetOperationStatus", operation).items() if k != HAS_RESULT_SET})

    def wait(self, operation):
        return until("a statement's end", lambda: (s := self.status(operation))[2] not in (RUNNING, PENDING) and s)

    def fetch(self, operation, n=10000, orientation=NEXT):
        return rows_of(self.call("FetchResults", operation, orientation, I64(n))[3])

    def log(self, operation, orientation=NEXT):
        return [line for (line,) in rows_of(self.call("FetchResults", operation, orientation, I64(1000), I16(1))[3])]

    def drain(self, operation):
        rows = []
        while page := self.fetch(operation):
            rows += page
        self.call("CloseOperation", operation)
        return rows

    def sql(self, text):
        return self.drain(self.start(text, is_async=False))

    def metadata(self, method, *fields):
        return self.drain(self.call(method, self.handle, *fields)[2])
