"""Frames (roles/executor/python/worker.h) and records (roles/common/plan/record.h)."""

from __future__ import annotations

import enum
import select
import socket
import struct
from collections import deque
from collections.abc import Iterable
from typing import Any

from sparkc_shared.python39 import zip

HEADER = struct.Struct("<II")
LENGTH = struct.Struct("<I")


class Kind(enum.IntEnum):
    START = 1
    BATCH = 2
    END = 3
    DONE = 4
    FAILED = 5
    UNUSABLE = 6
    UPDATES = 7
    FETCH = 8
    FETCHED = 9
    STATE = 10
    BARRIER = 11
    STARTED = 12


class Channel:
    """It waits without a deadline: the daemon kills a worker whose executor has given it up or is gone."""

    def __init__(self, connection: socket.socket) -> None:
        self._socket = connection
        self._early: deque[tuple[int, bytes]] = deque()  # frames that came while a request waited

    def has_frame_within(self, seconds: float) -> bool:
        poll = select.poll()
        poll.register(self._socket, select.POLLIN)
        return bool(poll.poll(seconds * 1000))

    def _read(self, n: int) -> bytes:
        data = self._socket.recv(n, socket.MSG_WAITALL) if n else b""
        while len(data) < n:  # a signal has interrupted it
            more = self._socket.recv(n - len(data), socket.MSG_WAITALL)
            if not more:
                raise EOFError("The executor has closed the connection.")
            data += more
        return data

    def _read_frame(self) -> tuple[int, bytes]:
        kind, length = HEADER.unpack(self._read(HEADER.size))
        return kind, self._read(length)

    def receive(self) -> tuple[int, bytes]:
        return self._early.popleft() if self._early else self._read_frame()

    def fetch(self, digest: str) -> bytes:
        """The path of the executor's copy of an artifact; empty if the driver does not have it."""
        self.send(Kind.FETCH, digest.encode())
        return self.answer(Kind.FETCHED)

    def answer(self, kind: Kind) -> bytes:
        """The next frame of that kind. Those before it are kept for `receive`."""
        while (frame := self._read_frame())[0] != kind:
            self._early.append(frame)
        return frame[1]

    def send(self, kind: Kind, *parts: Any) -> None:
        """In one call if possible, so that the executor wakes once."""
        parts = (HEADER.pack(kind, sum(map(len, parts))), *parts)
        sent = self._socket.sendmsg(parts)
        for part in parts:
            if sent < len(part):  # a signal has interrupted it
                self._socket.sendall(memoryview(part)[sent:])
            sent = max(sent - len(part), 0)


def pack_record(fields: Iterable[tuple[str, bytes]]) -> bytes:
    return b"".join(LENGTH.pack(len(part)) + part for key, value in fields for part in (key.encode(), value))


class Record:
    def __init__(self, data: bytes) -> None:
        parts, at = [], 0
        while at < len(data):
            start = at + LENGTH.size
            at = start + LENGTH.unpack_from(data, at)[0]
            parts.append(data[start:at])
        self.fields = [(key.decode(), value) for key, value in zip(parts[::2], parts[1::2], strict=True)]

    def all(self, key: str) -> list[bytes]:
        return [value for name, value in self.fields if name == key]

    def __getitem__(self, key: str) -> bytes:
        return self.all(key)[0]

    def text(self, key: str) -> str:
        return self[key].decode()
