"""HDFS and the object stores, each with the rules of its Hadoop connector."""

from __future__ import annotations

import atexit
import io
import shutil
import tempfile
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import IO, Any, cast

from sparkc_shared.python39 import zip
from sparkc_shared.storage import BUFFER_BYTES, FILES_PER_REQUEST, Reader, Storage, StorageError

from sparkc.base import trial
from sparkc.base.errors import java_error

from . import connections
from .path import Path
from .status import FileStatus
from .store import Store

READ_BYTES = 8 * BUFFER_BYTES


class _Upload:
    """Collects a file locally, since the stores take only whole files. Dropping it publishes nothing."""

    def __init__(self, store: RemoteStore, path: Path, base: FileStatus | None = None) -> None:
        """`base` is the file that it continues."""
        self._store, self._path, self._base = store, path, base
        self._spool = tempfile.SpooledTemporaryFile(READ_BYTES)  # noqa: SIM115
        self.write, self.tell, self.flush = self._spool.write, self._spool.tell, self._spool.flush
        if base:
            shutil.copyfileobj(store.open(base), self._spool, READ_BYTES)
        if store.closes_at_exit:
            atexit.register(self.close)

    @property
    def closed(self) -> bool:
        return self._spool.closed

    def sync(self) -> None:
        if self._base and self._store.status(self._path) != self._base:
            raise OSError(f"Cannot append to {self._path}: another writer has changed it.")
        try:
            self._spool.seek(0)
            self._store.put(self._path, self._spool)
        finally:
            self._spool.seek(0, io.SEEK_END)
        self._base = self._base and self._store.require(self._path)

    def close(self) -> None:
        atexit.unregister(self.close)
        if not self.closed:
            with self._spool:
                self.sync()


def _status(path: Path, listed: str, kind: str) -> FileStatus:
    size, time_us, _ = map(int, listed.split())
    return FileStatus(path, kind == "d", size, time_us // 1000, listed)


class RemoteStore(Store):
    """With directories and an atomic rename: HDFS."""

    closes_at_exit = True  # as the shutdown hook of HDFS's client does
    below_a_file: type[OSError] = NotADirectoryError

    def __init__(self, settings: Mapping[str, str]) -> None:
        self._settings = settings

    def ask(self, *words: str) -> list[bytes]:
        with connections.borrow(self._settings) as storage:
            return storage.ask(*words)

    def _entries(self, *words: str) -> list[tuple[str, str, str]]:
        """Paths, what Reader needs, and "d" or "f"."""
        found = connections.ask(self._settings, *words)
        return list(zip(found[::3], found[1::3], found[2::3], strict=True))

    def _has_entries(self, directory: Path) -> bool:
        return bool(self._entries("find", str(directory), "0", "1"))

    def status(self, path: Path) -> FileStatus | None:
        try:
            return _status(path, *self._entries("status", str(path))[0][1:])
        except StorageError as error:
            if error.condition != "PATH_NOT_FOUND":
                raise
            return None

    def children(self, directory: Path) -> list[FileStatus]:
        found: dict[str, FileStatus] = {}
        for name, listed, kind in self._entries("find", str(directory), "0", "0"):
            if name in found and found[name].getLen():  # an object, and a prefix of the same name
                name += "/"
            found[name] = _status(directory._child(name.removesuffix("/").rpartition("/")[2]), listed, kind)
        return list(found.values())

    def _check_ancestors(self, path: Path) -> None:
        parent = path.getParent()
        if not parent or parent.isRoot():
            return
        try:
            status = self.status(parent)
        except StorageError as error:
            if error.condition != "STORAGE_ACCESS_DENIED":  # a policy may allow only what is below it
                raise
            return
        if not status:
            self._check_ancestors(parent)
        elif status.isFile():
            raise self.below_a_file(f"Parent path is not a directory: {parent}")

    def make_directory(self, path: Path) -> None:
        if not (status := self.status(path)):
            self._check_ancestors(path)
            self.ask("mkdir", str(path))
        elif status.isFile():
            raise FileExistsError(f"Path is a file: {path}")

    def delete(self, path: Path, recursive: bool) -> bool:
        if not (status := self.status(path)):
            return False
        if status.isDirectory() and not recursive and self._has_entries(path):
            raise java_error(
                "org.apache.hadoop.fs.PathIsNotEmptyDirectoryException", f"`{path}': Directory is not empty"
            )
        self._remove(status, recursive)
        return True

    def _remove(self, status: FileStatus, recursive: bool) -> None:
        operation = "remove_files" if status.isFile() else "remove_tree" if recursive else "remove_empty"
        self.ask(operation, str(status.getPath()))

    def rename(self, source: Path, target: Path) -> bool:
        if not (status := self.status(source)):
            return False
        if self.is_directory(target):
            target = target._child(source.getName())
        if source._contains(target):
            return source == target
        self._check_ancestors(target)
        return not self.status(target) and self.is_directory(Path(target, "..")) and self._move(status, target)

    def _move(self, source: FileStatus, target: Path) -> bool:
        try:
            self.ask("move", str(source.getPath()), str(target))
        except StorageError as error:
            if error.condition != "PATH_NOT_FOUND" and "AlreadyExists" not in error.message:
                raise
            return False  # another client was faster
        return True

    def open(self, file: FileStatus) -> IO[bytes]:
        reader = Reader(cast(Storage, self), str(file.getPath()), file._listed)  # it only asks
        return io.BufferedReader(reader, min(READ_BYTES, file.getLen() + 1))

    def create(self, path: Path, overwrite: bool) -> Any:
        if overwrite:
            self.put(path, io.BytesIO())  # programs create markers without closing them
        elif not self.create_new(path):
            raise FileExistsError(f"File already exists: {path}")
        return _Upload(self, path)

    def create_new(self, path: Path) -> bool:
        return bool(self.ask("create_new", str(path))[0])

    def append(self, file: FileStatus) -> Any:
        return _Upload(self, file.getPath(), file)

    def put(self, path: Path, contents: IO[bytes]) -> None:
        with connections.borrow(self._settings) as storage:
            storage.write(str(path), iter(lambda: contents.read(READ_BYTES), b""))


class ObjectStore(RemoteStore):
    """A directory is a prefix of keys, or a marker."""

    closes_at_exit = False

    def status(self, path: Path) -> FileStatus | None:
        found = super().status(path)
        if found and (found.getLen() or found.isDirectory()):
            return found
        if self._has_entries(path):  # some tools mark a directory with an empty object of its name
            return FileStatus(path, True)
        if found:
            return found
        with connections.borrow(self._settings) as storage:
            return None if storage.entries(str(path)) is None else FileStatus(path, True)

    def _keep_parent(self, path: Path) -> None:
        """It would vanish with its last entry."""
        parent = Path(path, "..")
        try:
            if not parent.isRoot() and not self.status(parent):
                self.ask("mkdir", str(parent))
        except StorageError as error:
            if error.condition != "STORAGE_ACCESS_DENIED":
                raise

    def _remove(self, status: FileStatus, recursive: bool) -> None:
        if status.isDirectory() and not recursive:
            self.ask("remove_files", f"{status.getPath()}/")
        else:
            super()._remove(status, recursive)
        self._keep_parent(status.getPath())

    def _move(self, source: FileStatus, target: Path) -> bool:
        """Deletes only what it has copied, and only when all is copied. Keys are not normalized, as paths would be."""
        top = str(source.getPath())
        entries = [(top, source._listed, "f")]
        if source.isDirectory():
            entries = [*self._entries("find", top, "1", "0"), (f"{top}/", "", "d")]

        def copy(entry: tuple[str, str, str]) -> None:
            name, listed, kind = entry
            with connections.borrow(self._settings) as storage:
                if kind == "d":
                    storage.ask("mkdir", f"{target}{name[len(top) :]}")
                else:
                    reader = Reader(storage, name, listed)
                    storage.write(f"{target}{name[len(top) :]}", iter(lambda: reader.read(READ_BYTES), b""))

        with ThreadPoolExecutor(connections.IDLE_MAX) as threads:
            list(threads.map(copy, entries))
        names = sorted((name for name, _, _ in entries), reverse=True)  # a directory after its entries
        if source.isDirectory() and (marker := super().status(source.getPath())) and not marker.getLen():
            names += [top] * marker.isFile()
        for at in range(0, len(names), FILES_PER_REQUEST):
            self.ask("remove_files", *names[at : at + FILES_PER_REQUEST])
        self._keep_parent(source.getPath())
        return True


class DataLakeStore(ObjectStore):
    def _move(self, source: FileStatus, target: Path) -> bool:
        """Atomically if the account has a hierarchical namespace."""
        try:
            if not trial.IS_ON:
                return RemoteStore._move(self, source, target)
        except StorageError as error:
            if error.condition != "UNSUPPORTED_FEATURE":
                raise
        return super()._move(source, target)


class GcsStore(ObjectStore):
    def create(self, path: Path, overwrite: bool) -> Any:
        return _Upload(self, path)


class S3Store(ObjectStore):
    below_a_file = FileExistsError

    def children(self, directory: Path) -> list[FileStatus]:
        return sorted(super().children(directory), key=FileStatus.isDirectory)

    def create(self, path: Path, overwrite: bool) -> Any:
        return _Upload(self, path)

    def append(self, file: FileStatus) -> Any:
        raise java_error("java.lang.UnsupportedOperationException", "Append is not supported by S3AFileSystem")

    def rename(self, source: Path, target: Path) -> bool:
        """A directory takes the place of an empty one rather than moving into it, and parents need not exist."""
        status = self.require(source)
        if moves_into := status.isFile() and self.is_directory(target):
            target = target._child(source.getName())
        if source._contains(target):
            return source == target and status.isFile()
        if existing := self.status(target):
            if existing.isFile() and not moves_into:
                raise FileExistsError(f"Failed to rename {source} to {target}; destination file exists")
            if existing.isDirectory() and (moves_into or self._has_entries(target)):
                return False
        try:
            self._check_ancestors(target)
        except self.below_a_file:
            return False
        return self._move(status, target)


# The schemes of net/store/schemes.def that can be listed.
STORES: dict[str, type[RemoteStore]] = {
    **dict.fromkeys(("hdfs", "webhdfs", "swebhdfs"), RemoteStore),
    **dict.fromkeys(("abfs", "abfss"), DataLakeStore),
    **dict.fromkeys(("wasb", "wasbs"), ObjectStore),
    **dict.fromkeys(("s3", "s3a", "s3n"), S3Store),
    "gs": GcsStore,
}
