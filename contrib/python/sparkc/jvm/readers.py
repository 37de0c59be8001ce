"""The readers and writers of java.io, scala.io.Source, and commons-io's IOUtils."""

from __future__ import annotations

import codecs
import contextlib
import re
from collections.abc import Callable, Iterable
from typing import Any

from sparkc.base.java_object import JavaObject

from .containers import ArrayList, Iterator
from .exceptions import throws_io
from .scala import Seq
from .streams import ByteArrayInputStream, FileInputStream, InputStream, OutputStream, span
from .text import Charset, codec_of
from .values import text_of

LINE_END = re.compile(r"\r\n|\n|\r(?=.)", re.DOTALL)  # a \r at the end of the buffer may be half of one


class Lines(Iterator):
    _java_name = "java.util.stream.Stream"
    _remedy = "Iterate over it in Python."

    def iterator(self) -> Iterator:
        return self

    def toList(self) -> ArrayList:
        return ArrayList(self)

    toArray = toList

    def count(self) -> int:
        return sum(1 for _ in self)

    def collect(self, collector: Callable[[Iterable[str]], Any]) -> Any:
        return collector(self)


class Collectors(JavaObject):
    @staticmethod
    def joining(separator: str = "") -> Callable[[Iterable[str]], str]:
        return separator.join

    @staticmethod
    def toList() -> type[ArrayList]:
        return ArrayList


class Reader(JavaObject):
    _java_name = "java.io.BufferedReader"
    _remedy = "Use readLine() or lines()."

    def __init__(self, stream: InputStream, charset: Charset | str | None = None) -> None:
        self._stream, self._decoder = stream, codecs.getincrementaldecoder(codec_of(charset))("replace")
        self._text, self._at = "", 0

    def _fill(self) -> bool:
        rest = self._text[self._at :]
        data = self._stream.readNBytes(max(len(rest), 1 << 16))
        self._text, self._at = rest + self._decoder.decode(data, not data), 0
        return bool(data)

    def _take(self, end: int) -> str:
        text = self._text[self._at : end]
        self._at += len(text)
        return text

    def _rest(self) -> str:
        while self._fill():
            pass
        return self._take(len(self._text))

    def ready(self) -> bool:
        while self._at == len(self._text) and self._fill():
            pass
        return self._at < len(self._text)

    def read(self) -> int:
        return ord(self._take(self._at + 1)) if self.ready() else -1

    def readLine(self) -> str | None:
        while not (found := LINE_END.search(self._text, self._at)) and self._fill():
            pass
        line = self._take(found.end() if found else len(self._text))
        return line.rstrip("\r\n") if line else None

    def lines(self) -> Lines:
        return Lines(iter(self.readLine, None))

    def close(self) -> None:
        self._text, self._at = "", 0
        self._stream.close()


class Source(JavaObject):
    _java_name = "scala.io.BufferedSource"
    _remedy = "Use mkString() or getLines()."

    def __init__(self, stream: InputStream, charset: str | None = None) -> None:
        self._reader = Reader(stream, charset)

    @staticmethod
    def fromInputStream(stream: InputStream, charset: str | None = None) -> Source:
        return Source(stream, charset)

    @staticmethod
    def fromFile(path: Any, charset: str | None = None) -> Source:
        return Source(FileInputStream(path), charset)

    def mkString(self, separator: str = "") -> str:
        return separator.join(self._reader._rest())

    def getLines(self) -> Seq:
        return Seq(self._reader.lines())

    def close(self) -> None:
        self._reader.close()


class Writer(JavaObject):
    _java_name = "java.io.Writer"
    _remedy = "Format the text in Python, and use write()."

    def __init__(self, stream: OutputStream, charset: Charset | str | None = None) -> None:
        self._stream, self._encoder = stream, codecs.getincrementalencoder(codec_of(charset))("replace")
        self._flushes_lines = False

    def write(self, text: str | int, offset: int = 0, length: int | None = None) -> None:
        self._stream.write(
            self._encoder.encode(chr(text) if isinstance(text, int) else text[span(text, offset, length)])
        )

    def print(self, value: object) -> None:
        self.write(text_of(value))

    def println(self, value: object = "") -> None:
        self.write(text_of(value) + "\n")
        if self._flushes_lines:
            self.flush()

    newLine = println

    def append(self, text: str) -> Writer:
        self.print(text)
        return self

    def flush(self) -> None:
        self._stream.flush()

    def close(self) -> None:
        self._stream.close()


def buffered(inner: Reader | Writer, size: int = 0) -> Reader | Writer:
    """They have a buffer, and the methods of BufferedReader and BufferedWriter, already."""
    return inner


def print_writer(target: Writer | OutputStream, flushes_lines: bool = False, charset: Charset | None = None) -> Writer:
    writer = target if isinstance(target, Writer) else Writer(target, charset)
    writer._flushes_lines = flushes_lines
    return writer


def _reader(source: InputStream | Reader | bytes, charset: Charset | str | None) -> Reader:
    if isinstance(source, Reader):
        return source
    return Reader(source if isinstance(source, InputStream) else ByteArrayInputStream(source), charset)


@throws_io
class IOUtils:
    _remedy = "Use the stream's readAllBytes() or write()."

    @staticmethod
    def toString(source: InputStream | Reader | bytes, charset: Charset | str | None = None) -> str:
        return _reader(source, charset)._rest()

    @staticmethod
    def readLines(source: InputStream | Reader, charset: Charset | str | None = None) -> ArrayList:
        return _reader(source, charset).lines().toList()

    @staticmethod
    def toByteArray(source: InputStream, size: int | None = None) -> bytes:
        return source.readAllBytes() if size is None else source._exactly(size)

    @staticmethod
    def toInputStream(text: str, charset: Charset | str | None = None) -> InputStream:
        return ByteArrayInputStream(text.encode(codec_of(charset), "replace"))

    @staticmethod
    def copy(source: InputStream, target: OutputStream, buffer_bytes: int = 0) -> int:
        return source.transferTo(target)

    copyLarge = copy

    @staticmethod
    def write(data: str | bytes, target: OutputStream, charset: Charset | str | None = None) -> None:
        target.write(data.encode(codec_of(charset), "replace") if isinstance(data, str) else data)

    @staticmethod
    def closeQuietly(stream: Any) -> None:
        with contextlib.suppress(Exception):
            stream.close()
