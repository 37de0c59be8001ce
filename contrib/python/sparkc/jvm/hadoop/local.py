"""Local files. No checksum files are written, but those that Hadoop has left are hidden, and never go stale."""

from __future__ import annotations

import contextlib
import functools
import io
import os
import shutil
import stat
from collections.abc import Callable, Mapping
from typing import IO

from sparkc.base import storage

from .path import Path
from .status import FileStatus
from .store import Store


def _checksum_of(path: Path) -> str:
    return os.path.join(os.path.dirname(path._path), f".{path.getName()}.crc")


def _drop_checksum(path: Path) -> None:
    if os.path.isfile(_checksum_of(path)):
        os.unlink(_checksum_of(path))


class _Output(io.BufferedWriter):
    def sync(self) -> None:
        self.flush()
        os.fsync(self.fileno())


class LocalStore(Store):
    def __init__(self, settings: Callable[[], Mapping[str, str]], hides_checksums: bool = True) -> None:
        self._settings = settings
        self.hides_checksums = hides_checksums

    @functools.cached_property
    def _umask(self) -> int | None:
        return storage.umask(self._settings())

    def _make_directories(self, name: str) -> None:
        if self._umask is None or os.path.isdir(name):
            os.makedirs(name, exist_ok=True)
            return
        self._make_directories(os.path.dirname(name))
        os.makedirs(name, 0o777 & ~self._umask, exist_ok=True)
        with contextlib.suppress(OSError):  # it only restores what the process's umask has taken
            os.chmod(name, 0o777 & ~self._umask | os.stat(name).st_mode & stat.S_ISGID)

    def _open_for_writing(self, name: str, flags: int) -> int:
        if self._umask is None:
            return os.open(name, flags, 0o666)
        descriptor = os.open(name, flags, 0o666 & ~self._umask)
        with contextlib.suppress(OSError):
            os.fchmod(descriptor, 0o666 & ~self._umask)
        return descriptor

    def status(self, path: Path) -> FileStatus | None:
        try:
            found = os.stat(path._path)
        except (FileNotFoundError, NotADirectoryError):
            return None
        return FileStatus(path, stat.S_ISDIR(found.st_mode), found.st_size, found.st_mtime_ns // 1_000_000)

    def children(self, directory: Path) -> list[FileStatus]:
        names = sorted(os.listdir(directory._path))
        shown = (n for n in names if not (self.hides_checksums and n.startswith(".") and n.endswith(".crc")))
        return [status for name in shown if (status := self.status(directory._child(name)))]

    def make_directory(self, path: Path) -> None:
        self._make_directories(path._path)

    def delete(self, path: Path, recursive: bool) -> bool:
        if not os.path.lexists(path._path):
            return False
        if os.path.islink(path._path) or not os.path.isdir(path._path):
            os.unlink(path._path)
            _drop_checksum(path)
        elif recursive:
            shutil.rmtree(path._path)
        elif os.listdir(path._path):
            raise OSError(f"Directory {path._path} is not empty")
        else:
            os.rmdir(path._path)
        return True

    def rename(self, source: Path, target: Path) -> bool:
        """Like the file system that Spark's distribution has for `file:`, it refuses a target that is a file."""
        if os.path.isfile(target._path):
            return False
        if self.require(source).isDirectory():
            with contextlib.suppress(OSError):
                os.rename(source._path, target._path)  # which takes the place of an empty directory
                return True
        if os.path.isdir(target._path):
            target = target._child(source.getName())
        origin, goal = os.path.realpath(source._path), os.path.realpath(target._path)
        if origin == goal:
            return True
        if os.path.commonpath((origin, goal)) in (origin, goal):
            raise OSError(f"Cannot move {source} to {target}: one contains the other")
        self._merge(source, target)
        return True

    def _merge(self, source: Path, target: Path) -> None:
        if not os.path.isdir(target._path):
            self._make_directories(os.path.dirname(target._path))
            _drop_checksum(target)
            shutil.move(source._path, target._path)
            _drop_checksum(source)
        elif os.path.islink(source._path) or not os.path.isdir(source._path):
            raise FileExistsError(f"Cannot move {source} onto the directory {target}")
        else:
            for name in os.listdir(source._path):
                if os.path.lexists(source._child(name)._path):  # a checksum goes with its file
                    self._merge(source._child(name), target._child(name))
            os.rmdir(source._path)

    def open(self, file: FileStatus) -> IO[bytes]:
        return io.BufferedReader(io.FileIO(file.getPath()._path))

    def create(self, path: Path, overwrite: bool) -> _Output:
        self._make_directories(os.path.dirname(path._path))
        _drop_checksum(path)
        return _Output(io.FileIO(path._path, "w" if overwrite else "x", opener=self._open_for_writing))

    def append(self, file: FileStatus) -> _Output:
        _drop_checksum(file.getPath())
        return _Output(io.FileIO(file.getPath()._path, "a"))

    def put(self, path: Path, contents: IO[bytes]) -> None:
        with self.create(path, overwrite=True) as file:
            shutil.copyfileobj(contents, file, 1 << 20)
