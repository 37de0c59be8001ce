"""The byte streams of java.io, with the methods of Hadoop's FSDataInputStream and FSDataOutputStream."""

from __future__ import annotations

import io
import struct
from typing import Any

from sparkc.base.errors import java_error
from sparkc.base.java_object import JavaObject

from .exceptions import throws_io
from .file import File
from .text import Charset, codec_of


def span(data: Any, offset: int, length: int | None) -> slice:
    end = len(data) if length is None else offset + length
    if not 0 <= offset <= end <= len(data):
        message = f"Range [{offset}, {end}) out of bounds for length {len(data)}"
        raise java_error("java.lang.IndexOutOfBoundsException", message)
    return slice(offset, end)


def _code_units(text: str) -> list[int]:
    return [unit for (unit,) in struct.iter_unpack(">H", text.encode("utf-16-be", "surrogatepass"))]


@throws_io
class _Stream(JavaObject):
    _remedy = "docs/pyspark.md lists the methods of streams."

    def __init__(self, source: Any, buffer_bytes: int = 0) -> None:
        """Of a Python file, or of another stream, whose file and buffer it then shares."""
        self._raw: Any = source._raw if isinstance(source, _Stream) else source

    @property
    def _file(self) -> Any:
        if self._raw.closed:
            raise OSError("Stream closed")
        return self._raw

    def getPos(self) -> int:
        return int(self._file.tell())

    def close(self) -> None:
        self._raw.close()


@throws_io
class InputStream(_Stream):
    _java_name = "org.apache.hadoop.fs.FSDataInputStream"

    def __init__(self, source: Any, buffer_bytes: int = 0) -> None:
        super().__init__(source)
        at = self._file.tell()
        self._size: int = self._file.seek(0, io.SEEK_END)
        self._file.seek(at)

    def _exactly(self, n: int) -> bytes:
        if len(data := self.readNBytes(n)) < n:
            raise EOFError("The stream has ended.")
        return data

    def read(self, buffer: bytes | bytearray | None = None, offset: int = 0, length: int | None = None) -> int:
        if buffer is None:
            return next(iter(self.readNBytes(1)), -1)
        wanted = span(buffer, offset, length).stop - offset
        data = self.readNBytes(wanted)
        if isinstance(buffer, bytearray):
            buffer[offset : offset + len(data)] = data
        return len(data) if data or not wanted else -1

    def readFully(self, *arguments: Any) -> None:
        """[position,] buffer [, offset, length]; a position leaves the stream's own as it is."""
        if isinstance(arguments[0], int):
            at = self.getPos()
            try:
                self.seek(arguments[0])
                self.readFully(*arguments[1:])
            finally:
                self.seek(at)
        elif self.read(*arguments) < (arguments[2] if len(arguments) > 1 else len(arguments[0])):
            raise EOFError("The stream has ended.")

    def readNBytes(self, n: int) -> bytes:
        return bytes(self._file.read(min(n, self._size)))

    def readAllBytes(self) -> bytes:
        return bytes(self._file.read())

    def readLine(self) -> str | None:
        line: bytes = self._file.readline()
        text, _, rest = line.partition(b"\r")
        if rest not in (b"", b"\n"):
            self._file.seek(-len(rest), io.SEEK_CUR)
        return text.removesuffix(b"\n").decode("latin-1") if line else None

    def readUTF(self) -> str:
        data = self._exactly(int.from_bytes(self._exactly(2), "big")).replace(b"\xc0\x80", b"\0")
        return data.decode(errors="surrogatepass").encode("utf-16", "surrogatepass").decode("utf-16", "replace")

    def readByte(self) -> int:
        return int.from_bytes(self._exactly(1), "big", signed=True)

    def readInt(self) -> int:
        return int.from_bytes(self._exactly(4), "big", signed=True)

    def readLong(self) -> int:
        return int.from_bytes(self._exactly(8), "big", signed=True)

    def available(self) -> int:
        return min(self._size - self.getPos(), 2**31 - 1)

    def seek(self, position: int) -> None:
        if not 0 <= position <= self._size:
            raise EOFError(f"Cannot seek to {position} in a file of {self._size} bytes.")
        self._file.seek(position)

    def skip(self, n: int) -> int:
        n = max(0, min(n, self._size - self.getPos()))
        self._file.seek(n, io.SEEK_CUR)
        return n

    def transferTo(self, target: OutputStream) -> int:
        start = self.getPos()
        while data := self.readNBytes(1 << 20):
            target.write(data)
        return self.getPos() - start


@throws_io
class OutputStream(_Stream):
    _java_name = "org.apache.hadoop.fs.FSDataOutputStream"

    def write(self, data: bytes | int, offset: int = 0, length: int | None = None) -> None:
        self._file.write(bytes([data & 255]) if isinstance(data, int) else memoryview(data)[span(data, offset, length)])

    def writeBytes(self, text: str) -> None:
        """Java keeps only the low byte of each character."""
        self.write(text.encode("utf-16-le", "surrogatepass")[::2])

    def writeChars(self, text: str) -> None:
        self.write(text.encode("utf-16-be", "surrogatepass"))

    def writeUTF(self, text: str) -> None:
        data = "".join(map(chr, _code_units(text))).encode(errors="surrogatepass").replace(b"\0", b"\xc0\x80")
        if len(data) >= 2**16:
            raise java_error("java.io.UTFDataFormatException", f"encoded string too long: {len(data)} bytes")
        self.write(len(data).to_bytes(2, "big") + data)

    def writeInt(self, value: int) -> None:
        self.write(struct.pack(">i", value))

    def writeLong(self, value: int) -> None:
        self.write(struct.pack(">q", value))

    def flush(self) -> None:
        if not self._raw.closed:
            self._raw.flush()

    def hsync(self) -> None:
        self._file.sync()

    writeByte, hflush, size = write, hsync, _Stream.getPos


class ByteArrayInputStream(InputStream):
    _java_name = "java.io.ByteArrayInputStream"

    def __init__(self, data: bytes) -> None:
        super().__init__(io.BytesIO(data))


class _Memory(io.BytesIO):
    def close(self) -> None:
        """Java's keeps its contents."""


class ByteArrayOutputStream(OutputStream):
    _java_name = "java.io.ByteArrayOutputStream"

    def __init__(self, capacity: int = 0) -> None:
        super().__init__(_Memory())

    def toByteArray(self) -> bytes:
        return bytes(self._raw.getvalue())

    def toString(self, charset: Charset | str | None = None) -> str:
        return self.toByteArray().decode(codec_of(charset), "replace")


@throws_io
class FileInputStream(InputStream):
    _java_name = "java.io.FileInputStream"

    def __init__(self, file: object) -> None:
        super().__init__(io.BufferedReader(io.FileIO(File(str(file))._located)))


@throws_io
class FileOutputStream(OutputStream):
    _java_name = "java.io.FileOutputStream"

    def __init__(self, file: object, appends: bool = False) -> None:
        super().__init__(io.BufferedWriter(io.FileIO(File(str(file))._located, "a" if appends else "w")))
