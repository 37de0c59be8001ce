"""Hadoop's SequenceFile, version 6.

A header names the classes and the codec, and ends with 16 bytes that recur as a marker between records. Either each
value is compressed, or each block of records, which follows a marker. A split has the records behind the markers that
begin in it, and the first split those before any marker.
"""

from __future__ import annotations

import bz2
import io
import itertools
import uuid
import zlib
from collections.abc import Callable, Iterable, Iterator
from typing import IO, Any, NamedTuple

import pyarrow as pa
from sparkc_shared.storage import name_of

from . import rdd_files, writables
from .frames import CHUNK_BYTES, LENGTH, frame, read_exactly, read_length
from .rdd_files import SYNC_BYTES, SYNC_ESCAPE, SYNC_INTERVAL

MAGIC = b"SEQ\x06"
CODEC_PACKAGE = "org.apache.hadoop.io.compress."
BLOCK_BYTES = 1_000_000  # of keys and values, as in Hadoop
PIECE_BYTES = 128 << 10  # of Snappy and LZ4; Hadoop's buffers hold 256 KiB
EXPANSION_MAX = 256  # of those two

Transform = Callable[[bytes], bytes]


class Codec(NamedTuple):
    compress: Transform
    decompress: Transform


def _snappy_size(piece: bytes) -> int:
    """It begins with that, seven bits to a byte."""
    size = 0
    for i, byte in enumerate(piece[:5]):
        size |= (byte & 0x7F) << 7 * i
        if byte < 0x80:
            break
    return size


def _lz4_size(piece: bytes) -> int:
    """The sum of its literals and matches."""
    stream, size = io.BytesIO(piece), 0

    def extended(length: int) -> int:
        more = 255 if length == 15 else 0
        while more == 255:
            more = read_exactly(stream, 1)[0]
            length += more
        return length

    while token := stream.read(1):
        literals = extended(token[0] >> 4)
        size += len(read_exactly(stream, literals))
        size += 4 + extended(token[0] & 15) if stream.read(2) else 0
    return size


def _in_pieces(name: str, size_of: Callable[[bytes], int]) -> Codec:
    """Each run of data has its size, and then compressed pieces with theirs."""

    def compress(data: bytes) -> bytes:
        runs = (data[at : at + PIECE_BYTES] for at in range(0, len(data), PIECE_BYTES))
        packed = (LENGTH.pack(len(run)) + frame(pa.compress(run, name, asbytes=True)) for run in runs)
        return b"".join(packed) or LENGTH.pack(0)

    def decompress(data: bytes) -> bytes:
        stream, parts = io.BytesIO(data), []
        while stream.tell() < len(data):
            missing = read_length(stream)
            while missing > 0:
                piece = read_exactly(stream, read_length(stream))
                if not 0 < (size := size_of(piece)) <= min(missing, len(piece) * EXPANSION_MAX):
                    raise ValueError("A compressed piece has a wrong size.")
                parts.append(pa.decompress(piece, size, name, asbytes=True))
                missing -= size
        return b"".join(parts)

    return Codec(compress, decompress)


def _gzip(data: bytes) -> bytes:
    compressor = zlib.compressobj(wbits=31)
    return compressor.compress(data) + compressor.flush()


CODECS = {
    "BZip2Codec": Codec(bz2.compress, bz2.decompress),
    "DefaultCodec": Codec(zlib.compress, zlib.decompress),
    "DeflateCodec": Codec(zlib.compress, zlib.decompress),
    "GzipCodec": Codec(_gzip, lambda data: zlib.decompress(data, 31)),
    "Lz4Codec": _in_pieces("lz4_raw", _lz4_size),
    "SnappyCodec": _in_pieces("snappy", _snappy_size),
    "ZStandardCodec": Codec(
        lambda data: bytes(pa.compress(data, "zstd")),
        lambda data: bytes(pa.CompressedInputStream(pa.BufferReader(data), "zstd").read()),
    ),
}


def _codec(java_class: str) -> Codec:
    if not java_class.startswith(CODEC_PACKAGE) or (name := java_class.removeprefix(CODEC_PACKAGE)) not in CODECS:
        raise ValueError(f"The codec {java_class} would need a JVM. Those of {CODEC_PACKAGE[:-1]} work.")
    return CODECS[name]


# ---- reading ----


class _Bounded(io.BufferedReader):
    """A corrupt length must not become an allocation."""

    def read(self, size: int | None = -1) -> bytes:
        if size is None or size <= CHUNK_BYTES:
            return super().read(size)
        parts = []
        while size > 0 and (part := super().read(min(size, CHUNK_BYTES))):
            parts.append(part)
            size -= len(part)
        return b"".join(parts)


class _Header:
    def __init__(self, file: IO[bytes]) -> None:
        if file.read(len(MAGIC)) != MAGIC:
            raise ValueError("It does not begin as a sequence file of version 6 does.")
        self.read_key, self.read_value = (writables.reader_of(writables.read_text(file)) for _ in range(2))
        is_compressed, self.has_blocks = read_exactly(file, 2)
        self.decompress: Transform = _codec(writables.read_text(file)).decompress if is_compressed else bytes
        for _ in range(2 * read_length(file)):  # the metadata
            writables.read_text(file)
        self.sync = read_exactly(file, SYNC_BYTES)


def _find_marker(file: IO[bytes], marker: bytes, start: int, end: int) -> bool:
    """Goes to the first one that begins in that range."""
    while start < end:
        file.seek(start)
        window = file.read(min(CHUNK_BYTES, end - start) + len(marker) - 1)
        if (at := window.find(marker)) >= 0:
            file.seek(start + at)
            return True
        start += CHUNK_BYTES
    return False


def _block(file: IO[bytes], header: _Header) -> Iterator[tuple[Any, Any]]:
    count = writables.read_varint(file)
    parts = [io.BytesIO(header.decompress(read_exactly(file, writables.read_varint(file)))) for _ in range(4)]
    key_lengths, keys, _, values = parts
    for _ in range(count):
        writables.read_varint(key_lengths)  # which bounds the count, even if keys and values are empty
        yield header.read_key(keys), header.read_value(values)


def _records(file: IO[bytes], start: int, end: int) -> Iterator[tuple[Any, Any]]:
    header = _Header(file)
    if start and not _find_marker(file, LENGTH.pack(SYNC_ESCAPE) + header.sync, max(start, file.tell()), end):
        return
    while first := file.read(1):
        length = LENGTH.unpack(first + read_exactly(file, LENGTH.size - 1))[0]
        if length != SYNC_ESCAPE and not header.has_blocks:
            key = read_exactly(file, read_length(file))
            value = header.decompress(read_exactly(file, length - len(key)))
            yield header.read_key(io.BytesIO(key)), header.read_value(io.BytesIO(value))
        elif file.tell() - LENGTH.size >= end:
            return
        elif length != SYNC_ESCAPE or read_exactly(file, SYNC_BYTES) != header.sync:
            raise ValueError("A marker between its records is corrupt.")
        elif header.has_blocks:
            yield from _block(file, header)


def read(split: rdd_files.Split) -> Iterator[tuple[Any, Any]]:
    path, start, end = split
    with rdd_files.open_file(path, "rb", has_codec=False) as file:
        try:
            yield from _records(_Bounded(file), start, end)  # type: ignore[arg-type]
        except (ValueError, OSError, EOFError, zlib.error) as error:
            raise ValueError(f"Cannot read the sequence file {name_of(path)}: {error}") from None


# ---- writing ----


def _groups(records: Iterator[tuple[bytes, bytes]], size: int) -> Iterator[list[tuple[bytes, bytes]]]:
    """Each ends with the record that reaches the size."""
    group, total = [], 0
    for record in records:
        group.append(record)
        total += len(record[0]) + len(record[1]) + 1
        if total >= size:
            yield group
            group, total = [], 0
    if group:
        yield group


def _compressed_block(group: list[tuple[bytes, bytes]], compress: Transform) -> bytes:
    parts = []
    for items in zip(*group):
        parts += [compress(b"".join(map(writables.varint, map(len, items)))), compress(b"".join(items))]
    return writables.varint(len(group)) + b"".join(writables.varint(len(part)) + part for part in parts)


def write(first: tuple[Any, Any], codec: str | None, pairs: Iterable[Any]) -> Iterator[bytes]:
    """The pieces of a file, whose classes are those of `first`. With a codec it has blocks, as Spark's do."""
    key_class, value_class = map(writables.class_of, first)
    compress, sync = _codec(codec).compress if codec else None, uuid.uuid4().bytes
    classes = writables.text(writables.PACKAGE + key_class) + writables.text(writables.PACKAGE + value_class)
    yield MAGIC + classes + (b"\1\1" + writables.text(codec) if codec else b"\0\0") + LENGTH.pack(0) + sync
    marker = LENGTH.pack(SYNC_ESCAPE) + sync
    records = ((writables.encode(key_class, key), writables.encode(value_class, value)) for key, value in pairs)
    if compress:
        yield from (marker + _compressed_block(group, compress) for group in _groups(records, BLOCK_BYTES))
        return
    for before, group in zip(itertools.chain([b""], itertools.repeat(marker)), _groups(records, SYNC_INTERVAL)):
        yield before + b"".join(LENGTH.pack(len(key) + len(value)) + frame(key) + value for key, value in group)
