"""Reads and writes the files of RDDs. A split is a path, the offset at which it starts, and that at which it ends."""

from __future__ import annotations

import bz2
import codecs
import contextlib
import gzip
import io
import itertools
import os
import re
import uuid
import zlib
from collections.abc import Callable, Iterator
from typing import IO, Any

from sparkc_shared.storage import Storage, facts_of, is_reference, name_of, open_reference, path_of

from .frames import CHUNK_BYTES, LENGTH, Chunks, frame, open_chunks, read_exactly, read_frames, read_length

Split = tuple[str, int, int]

LINE_END = re.compile(rb"\r\n?|\n")
CODECS: dict[str, Callable[..., Any]] = {".gz": gzip.open, ".bz2": bz2.open}

# A pickle file is a SequenceFile without keys, compression or metadata. Each value is a serialized Java byte[][].
SEQUENCE_HEADER = b"SEQ\x06\x21org.apache.hadoop.io.NullWritable\x22org.apache.hadoop.io.BytesWritable" + bytes(6)
SYNC_BYTES, SYNC_ESCAPE, SYNC_INTERVAL = 16, -1, 100 << 10
JAVA_ARRAYS = b"\xac\xed\x00\x05ur\x00\x03[[B\x4b\xfd\x19\x15\x67\x67\xdb\x37\x02\x00\x00xp"
JAVA_FIRST_ARRAY = b"ur\x00\x02[B\xac\xf3\x17\xf8\x06\x08\x54\xe0\x02\x00\x00xp"
JAVA_NEXT_ARRAY = b"uq\x00\x7e\x00\x02"
FRAMES_PER_RECORD = 10


COMPRESSORS: dict[str, Callable[[], Any]] = {".gz": lambda: zlib.compressobj(wbits=31), ".bz2": bz2.BZ2Compressor}


@contextlib.contextmanager
def _open_remote(reference: str, has_codec: bool) -> Iterator[IO[bytes]]:
    codec = CODECS.get(os.path.splitext(reference)[1]) if has_codec else None
    with open_reference(os.environ["SPARKC_BINARY"], reference) as file:
        yield codec(file) if codec else file


def open_file(path: str, mode: str, has_codec: bool = True) -> contextlib.AbstractContextManager[IO[bytes]]:
    if is_reference(path):
        return _open_remote(path, has_codec)
    try:
        file: IO[bytes] = (CODECS.get(os.path.splitext(path)[1], open) if has_codec else open)(path, mode)
    except FileNotFoundError as error:
        reason = "No such file or directory on this executor, though the driver has seen it. Use a shared file system"
        raise FileNotFoundError(error.errno, reason, path) from None
    return file


def _chunks(file: IO[bytes], limit: int) -> Chunks:
    while limit > 0 and (chunk := file.read(min(limit, CHUNK_BYTES))):
        limit -= len(chunk)
        yield chunk


# ---- reading ----


def _next_line(file: IO[bytes], offset: int) -> int:
    """Where the first line after `offset` begins."""
    file.seek(offset)
    while block := file.read(4096):
        if block.endswith(b"\r"):
            block += file.read(1)
        if end := LINE_END.search(block):
            is_cut = end[0] == b"\r" and end.end() == len(block) and file.read(1) == b"\n"
            return offset + end.end() + is_cut
        offset += len(block)
    return offset


def _blocks_of_lines(path: str, start: int, end: int) -> Iterator[list[str]]:
    with open_file(path, "rb") as file:
        stream = file
        if os.path.splitext(path)[1] not in CODECS:
            first, last = _next_line(file, start) if start else 0, _next_line(file, end)
            file.seek(first)
            stream = open_chunks(_chunks(file, last - first))
        text = io.TextIOWrapper(stream, "utf-8" if start else "utf-8-sig", errors="replace")
        while block := text.read(CHUNK_BYTES):
            yield (block + text.readline()).removesuffix("\n").split("\n")


def read_lines(use_unicode: bool, split: Split) -> Iterator[Any]:
    """As in Hadoop, a split has the lines that begin after its start and not after its end."""
    lines = itertools.chain.from_iterable(_blocks_of_lines(*split))
    return lines if use_unicode else map(str.encode, lines)


def _pieces(file: IO[bytes], delimiter: bytes) -> Iterator[bytes]:
    rest = b""
    while block := file.read(max(CHUNK_BYTES, len(rest))):
        *pieces, rest = (rest + block).split(delimiter)
        yield from pieces
    if rest:
        yield rest


def _before_delimiters(file: IO[bytes], offset: int, delimiter: bytes) -> int:
    """A place up to `offset` that is inside no occurrence of the delimiter. These may overlap, as in blank lines."""
    while offset:
        first = max(offset - len(delimiter) + 1, 0)
        file.seek(first)
        if (at := file.read(offset - first + len(delimiter) - 1).find(delimiter)) < 0:
            break
        offset = first + at
    return offset


def read_delimited(delimiter: bytes, use_unicode: bool, split: Split) -> Iterator[Any]:
    """As read_lines, for records that end with `delimiter`."""
    path, start, end = split
    is_whole = os.path.splitext(path)[1] in CODECS
    with open_file(path, "rb") as file:
        offset = file.seek(_before_delimiters(file, start, delimiter)) if start else 0
        for record in _pieces(file, delimiter):
            if offset > start or not start:
                text = (record if offset else record.removeprefix(codecs.BOM_UTF8)).decode(errors="replace")
                yield text if use_unicode else text.encode()
            offset += len(record) + len(delimiter)
            if offset > end and not is_whole:
                return


def read_whole_text(use_unicode: bool, split: Split) -> list[tuple[Any, Any]]:
    with open_file(split[0], "rb") as file:
        name, text = name_of(split[0]), file.read().decode(errors="replace")
    return [(name, text) if use_unicode else (os.fsencode(name), text.encode())]


def read_whole_binary(split: Split) -> list[tuple[str, bytes]]:
    with open_file(split[0], "rb", has_codec=False) as file:
        return [(name_of(split[0]), file.read())]


def read_records(length: int, split: Split) -> Iterator[bytes]:
    path, start, end = split
    if (end - start) % length:
        raise ValueError(f"The size of {name_of(path)} is not a multiple of the record length, {length}.")
    with open_file(path, "rb", has_codec=False) as file:
        file.seek(start)
        for _ in range(start, end, length):
            yield read_exactly(file, length)


def _expect(stream: IO[bytes], expected: bytes, path: str) -> None:
    if stream.read(len(expected)) != expected:
        raise ValueError(f"{name_of(path)} is not an uncompressed file of saveAsPickleFile.")


def read_pickles(loads: Callable[[bytes], Any], split: Split) -> Iterator[Any]:
    """A split has the records that begin in it."""
    path, start, end = split
    with open_file(path, "rb", has_codec=False) as file:
        _expect(file, SEQUENCE_HEADER, path)
        read_exactly(file, SYNC_BYTES)
        while (offset := file.tell()) < end:
            length = read_length(file)
            if length == SYNC_ESCAPE:
                read_exactly(file, SYNC_BYTES)
            elif offset < start and length >= 0:
                file.seek(LENGTH.size + length, os.SEEK_CUR)
            else:
                _expect(file, LENGTH.pack(0) + LENGTH.pack(length - LENGTH.size) + JAVA_ARRAYS, path)
                for i in range(read_length(file)):
                    _expect(file, JAVA_NEXT_ARRAY if i else JAVA_FIRST_ARRAY, path)
                    yield from loads(read_exactly(file, read_length(file)))


def load(index: int, chunks: Chunks, directory: str) -> Chunks:
    """A partition of a checkpoint."""
    with open_file(os.path.join(directory, f"part-{index:05}"), "rb", has_codec=False) as file:
        yield from iter(lambda: file.read(CHUNK_BYTES), b"")


# ---- writing ----


def _as_pickle_file(chunks: Chunks) -> Chunks:
    sync, unsynced = uuid.uuid4().bytes, 0
    yield SEQUENCE_HEADER + sync
    frames = map(frame, read_frames(open_chunks(chunks)))
    while group := list(itertools.islice(frames, FRAMES_PER_RECORD)):
        if unsynced >= SYNC_INTERVAL:
            yield LENGTH.pack(SYNC_ESCAPE) + sync
            unsynced = 0
        value = frame(JAVA_ARRAYS + LENGTH.pack(len(group)) + JAVA_FIRST_ARRAY + JAVA_NEXT_ARRAY.join(group))
        yield LENGTH.pack(len(value)) + LENGTH.pack(0) + value
        unsynced += len(value)


def _as_lines(chunks: Chunks) -> Chunks:
    frames = read_frames(open_chunks(chunks))
    while lines := list(itertools.islice(frames, 256)):
        yield b"\n".join(lines) + b"\n"


FORMATS: dict[str, Callable[[Chunks], Chunks]] = {
    "text": _as_lines,
    "pickle": _as_pickle_file,
    "frames": iter,
    "bytes": lambda chunks: read_frames(open_chunks(chunks)),
}


def _compressed(chunks: Chunks, extension: str) -> Chunks:
    compressor = COMPRESSORS[extension]()
    yield from map(compressor.compress, chunks)
    yield compressor.flush()


def _save_remote(index: int, chunks: Chunks, staging: str, name: str) -> bytes:
    """An object store cannot rename, so there the file is uploaded to its final name, for the driver to complete."""
    facts, staged, extension = facts_of(staging), f"{path_of(staging)}/{name}", os.path.splitext(name)[1]
    chunks = _compressed(chunks, extension) if extension else chunks
    with Storage(os.environ["SPARKC_BINARY"], facts["settings"]) as storage:
        if not facts["uploads"]:
            return storage.write(staged, chunks)
        return storage.write(f"{os.path.dirname(path_of(staging))}/part-{index:05}{extension}", chunks, staged)


def save(index: int, chunks: Chunks, directory: str, file_format: str, extension: str) -> Chunks:
    """Each attempt writes a file of its own, and returns its name."""
    name = f"{uuid.uuid4().hex}{extension}"
    if is_reference(directory):
        yield f"{name} {_save_remote(index, FORMATS[file_format](chunks), directory, name).hex()}".encode()
        return
    with open_file(os.path.join(directory, name), "wb") as file:
        for chunk in FORMATS[file_format](chunks):
            file.write(chunk)
    yield name.encode()
