"""What FileSystem needs of a kind of storage. Paths are qualified, and failures are OSErrors."""

from __future__ import annotations

import abc
from collections.abc import Iterator
from typing import IO, Any

from .path import Path
from .status import FileStatus


class Store(abc.ABC):
    @abc.abstractmethod
    def status(self, path: Path) -> FileStatus | None: ...

    @abc.abstractmethod
    def children(self, directory: Path) -> list[FileStatus]: ...

    @abc.abstractmethod
    def make_directory(self, path: Path) -> None: ...

    @abc.abstractmethod
    def delete(self, path: Path, recursive: bool) -> bool: ...

    @abc.abstractmethod
    def rename(self, source: Path, target: Path) -> bool: ...

    @abc.abstractmethod
    def open(self, file: FileStatus) -> IO[bytes]: ...

    @abc.abstractmethod
    def create(self, path: Path, overwrite: bool) -> Any:
        """A file for writing that also has sync()."""

    @abc.abstractmethod
    def append(self, file: FileStatus) -> Any: ...

    @abc.abstractmethod
    def put(self, path: Path, contents: IO[bytes]) -> None: ...

    def create_new(self, path: Path) -> bool:
        """An empty file, atomically. False if another client was faster."""
        try:
            self.create(path, overwrite=False).close()
        except FileExistsError:
            if not self.status(path):  # a file is in the place of its directory
                raise
            return False
        return True

    def require(self, path: Path) -> FileStatus:
        if status := self.status(path):
            return status
        raise FileNotFoundError(f"File {path} does not exist")

    def is_directory(self, path: Path) -> bool:
        return bool((status := self.status(path)) and status.isDirectory())

    def check_writable(self, path: Path, overwrite: bool) -> None:
        if (status := self.status(path)) and (status.isDirectory() or not overwrite):
            raise FileExistsError(f"{'Directory' if status.isDirectory() else 'File'} already exists: {path}")

    def walk(self, top: FileStatus) -> Iterator[FileStatus]:
        """Itself and everything below it, each directory before its entries."""
        yield top
        for child in self.children(top.getPath()) if top.isDirectory() else ():
            yield from self.walk(child)
