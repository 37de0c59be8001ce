"""Streams of PySpark's frames: a big-endian length, then that many bytes."""

from __future__ import annotations

import io
import struct
from collections.abc import Iterator
from typing import IO, Any

from sparkc_shared.python39 import zip

CHUNK_BYTES = 256 << 10
LENGTH = struct.Struct("!i")

Chunks = Iterator[bytes]  # a stream, cut anywhere


class _ChunkReader(io.RawIOBase):
    def __init__(self, chunks: Chunks) -> None:
        self._chunks = chunks
        self._rest = memoryview(b"")

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        while not self._rest:
            try:
                chunk = next(self._chunks, None)
            except (EOFError, struct.error) as error:  # PySpark's deserializers would take these for the end
                raise RuntimeError(f"{type(error).__name__}: {error}") from error
            if chunk is None:
                return 0
            self._rest = memoryview(chunk)
        n = min(len(buffer), len(self._rest))
        buffer[:n] = self._rest[:n]
        self._rest = self._rest[n:]
        return n


def open_chunks(chunks: Chunks) -> IO[bytes]:
    return io.BufferedReader(_ChunkReader(chunks), 64 << 10)


def frame(data: bytes) -> bytes:
    if len(data) >= 1 << 31:
        raise ValueError("can not serialize object larger than 2G")
    return LENGTH.pack(len(data)) + data


def read_exactly(stream: IO[bytes], n: int) -> bytes:
    data = stream.read(max(n, 0))
    if len(data) != n:
        raise ValueError(f"The data is truncated or corrupt: {n} bytes were announced, and {len(data)} follow.")
    return data


def read_length(stream: IO[bytes]) -> int:
    return int(LENGTH.unpack(read_exactly(stream, LENGTH.size))[0])


def read_frames(stream: IO[bytes]) -> Iterator[bytes]:
    """Without their lengths."""
    while header := stream.read(LENGTH.size):
        yield read_exactly(stream, LENGTH.unpack(header)[0])


def read_elements(stream: IO[bytes], width: int) -> Iterator[bytes]:
    """An element is `width` frames, with their lengths. Those of a zip or a cartesian product have several."""
    frames = map(frame, read_frames(stream))
    return map(b"".join, zip(*[frames] * width, strict=True))
