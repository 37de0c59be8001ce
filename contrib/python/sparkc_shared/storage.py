"""Remote files, through a child process that has the engine's backends (cmd/cli/storage.c).

A reference is a string that stands for a remote path on any machine: JSON with the settings and what the listing said
of the file, a NUL, and the path. It holds credentials, so only its `name_of` may be shown.
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import struct
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from typing import IO, Any

from .python39 import zip

LOCAL, FILE_SYSTEM, OBJECTS = range(3)  # enum sc_storage_kind
LENGTH = struct.Struct("<I")
BUFFER_BYTES = 1 << 20
FILES_PER_REQUEST = 4096
ABORT_TIMEOUT_S = 600


class StorageError(OSError):
    def __init__(self, condition: str, message: str = "") -> None:
        super().__init__(f"[{condition}] {message}" if message else condition)
        self.condition, self.message = condition, message


def is_reference(path: str) -> bool:
    return "\0" in path


def path_of(path: str) -> str:
    return path.rpartition("\0")[2]


def name_of(path: str) -> str:
    """As Spark shows it; without a URL's query, which may be a signature."""
    if not is_reference(path) or path_of(path).startswith("/"):
        return f"file:{path_of(path)}"
    return path_of(path).partition("?")[0] if path_of(path).startswith("http") else path_of(path)


def facts_of(reference: str) -> dict[str, Any]:
    facts: dict[str, Any] = json.loads(reference.partition("\0")[0])
    return facts


class Storage(contextlib.AbstractContextManager["Storage"]):
    """For one thread at a time."""

    _has_own_session = False

    def __init__(self, binary: str, settings: Mapping[str, str] | None = None) -> None:
        """Until it has settings, it reaches no remote storage."""
        self._process = subprocess.Popen(
            [binary, "storage"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=self._has_own_session
        )
        try:
            if settings is not None:
                self.configure(settings)
        except BaseException:
            self.close()
            raise

    def configure(self, settings: Mapping[str, str]) -> None:
        self.ask("configure", *(word for pair in settings.items() for word in pair))

    def close(self) -> None:
        self._process.kill()
        self._process.communicate()

    @property
    def is_running(self) -> bool:
        return self._process.poll() is None

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _take(self, n: int) -> bytes:
        assert self._process.stdout
        if len(data := self._process.stdout.read(n)) < n:
            raise StorageError("STORAGE_REQUEST_FAILED", "The process that accesses remote storage has exited.")
        return data

    def ask(self, *words: str | bytes) -> list[bytes]:
        """The wait ends with the request, which has the engine's own deadlines."""
        assert self._process.stdin
        with contextlib.suppress(BrokenPipeError):  # reading reports it
            self._process.stdin.write(LENGTH.pack(len(words)))
            for word in words:
                data = word.encode(errors="surrogateescape") if isinstance(word, str) else word
                self._process.stdin.writelines((LENGTH.pack(len(data)), data))
            self._process.stdin.flush()
        [count] = LENGTH.unpack(self._take(LENGTH.size))
        condition, message, *results = (self._take(*LENGTH.unpack(self._take(LENGTH.size))) for _ in range(count))
        if condition:
            raise StorageError(condition.decode(), message.decode(errors="replace"))
        return results

    def pairs(self, *words: str) -> list[tuple[str, str]]:
        results = [word.decode(errors="surrogateescape") for word in self.ask(*words)]
        return list(zip(results[::2], results[1::2], strict=True))

    def entries(self, directory: str) -> list[tuple[str, str]] | None:
        """Paths with their size, time and version; None if there is no such directory."""
        try:
            return self.pairs("list", directory)
        except StorageError as error:
            if error.condition != "PATH_NOT_FOUND":
                raise
            return None

    def write(self, path: str, chunks: Iterator[bytes], staged: str = "") -> bytes:
        """With `staged`, the file appears only when the returned token is committed."""
        self.ask("create", path, staged)
        for chunk in chunks:
            for at in range(0, len(chunk), BUFFER_BYTES):
                self.ask("write", chunk[at : at + BUFFER_BYTES])
        return self.ask("finish")[0]


class WritingStorage(Storage):
    """Closing it aborts what it has not finished writing."""

    _has_own_session = True  # Ctrl-C, or a signal for the driver's process group, must leave it to clean up

    def close(self) -> None:
        try:
            self._process.communicate(LENGTH.pack(0), ABORT_TIMEOUT_S)  # a fork of the driver may keep the pipe open
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()


class Output(WritingStorage):
    """One write of an RDD's files (roles/driver/commit/parts.h). Closing it without a commit aborts it."""

    def begin(self, directory: str, lock_timeout: str | None) -> str:
        """Of a local path or a reference. Returns the staging directory, in the same form."""
        path = path_of(directory) if is_reference(directory) else os.fsencode(directory)
        [staging] = self.ask("begin", path, *([] if lock_timeout is None else [str(lock_timeout)]))
        return f"{directory}/{os.path.basename(staging).decode()}"

    def commit(self, results: Sequence[bytes], marks_success: str, reader: str | None = None) -> None:
        """A task's result is its file's staged name and, after a space, the token of an upload in hexadecimal.

        With `reader`, a format or "", the files are a target of a trial.
        """
        for at in range(0, len(results), FILES_PER_REQUEST):
            words: list[str | bytes] = []
            for result in results[at : at + FILES_PER_REQUEST]:
                name, _, token = result.decode().partition(" ")
                words += name, bytes.fromhex(token)
            self.ask("add", *words)
        self.ask("commit", marks_success, *([] if reader is None else [reader]))


class Reader(io.RawIOBase):
    """Of a file as it was listed. It borrows the storage."""

    def __init__(self, storage: Storage, path: str, listed: str) -> None:
        self._storage, self._path, self._listed = storage, path, listed.split()
        self._size, self._at = int(self._listed[0]), 0

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = io.SEEK_SET) -> int:
        self._at = offset + (0, self._at, self._size)[whence]
        return self._at

    def readinto(self, buffer: Any) -> int:
        n = max(0, min(len(buffer), self._size - self._at, 8 * BUFFER_BYTES))
        if n:
            [buffer[:n]] = self._storage.ask("read", self._path, *self._listed, str(self._at), str(n))
        self._at += n
        return n

    def readall(self) -> bytes:
        return b"".join(iter(lambda: self.read(8 * BUFFER_BYTES), b""))


@contextlib.contextmanager
def open_reference(binary: str, reference: str) -> Iterator[IO[bytes]]:
    facts, path = facts_of(reference), path_of(reference)
    with Storage(binary, facts["settings"]) as storage:
        listed = facts.get("listed") or storage.pairs("list", path)[0][1]
        yield io.BufferedReader(Reader(storage, path, listed), BUFFER_BYTES)
