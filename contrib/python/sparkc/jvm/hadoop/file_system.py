"""org.apache.hadoop.fs.FileSystem."""

from __future__ import annotations

import atexit
import os
from typing import Any

from sparkc.base import trial
from sparkc.base.errors import java_error
from sparkc.base.java_object import JavaObject
from sparkc.base.paths import working_directory
from sparkc.base.refusals import no_jvm

from ..containers import Iterator
from ..exceptions import illegal_argument, throws_io
from ..streams import InputStream, OutputStream
from ..uri import URI
from . import globs
from .configuration import Configuration
from .local import LocalStore
from .path import Path
from .remote import STORES, RemoteStore
from .status import STORE_CLIENT, ContentSummary, FileStatus, FsPermission
from .store import Store
from .tools import FileUtil, UserGroupInformation
from .trial import TrialStore

HDFS_PORT = ":8020"
# Below org.apache.hadoop, by scheme.
JAVA_CLASSES = {"hdfs": "hdfs.DistributedFileSystem", "s3a": "fs.s3a.S3AFileSystem", "file": "fs.RawLocalFileSystem"}
WITH_CHECKSUMS = ("fs.LocalFileSystem", "fs.ChecksumFileSystem", "fs.FilterFileSystem")


def _accepted(statuses: list[FileStatus], path_filter: Any) -> list[FileStatus]:
    return [status for status in statuses if path_filter is None or path_filter.accept(status.getPath())]


def _local_store(conf: Configuration, hides_checksums: bool) -> Store:
    if trial.IS_ON:
        return TrialStore(conf._storage_settings(), hides_checksums)
    return LocalStore(conf._storage_settings, hides_checksums)


@throws_io
class FileSystem(JavaObject):
    _java_name = "org.apache.hadoop.fs.FileSystem"
    _remedy = f"docs/pyspark.md lists its methods. {STORE_CLIENT}"

    def __init__(self, root: Path, store: Store, conf: Configuration) -> None:
        self._root, self._store, self._conf = root, store, conf
        self._is_local = isinstance(store, (LocalStore, TrialStore))
        self._working = root._with(working_directory()) if self._is_local else self.getHomeDirectory()
        self._temporary: list[Path] = []

    def _java_classes(self) -> set[str]:
        has_checksums = isinstance(self._store, (LocalStore, TrialStore)) and self._store.hides_checksums
        own = WITH_CHECKSUMS if has_checksums else [JAVA_CLASSES.get(self.getScheme(), "fs.FileSystem")]
        return super()._java_classes() | {f"org.apache.hadoop.{name}" for name in own}

    @staticmethod
    def get(first: Any, conf: Configuration | None = None, user: str | None = None) -> FileSystem:
        """Of a configuration, or of a URI and one."""
        if user not in (None, UserGroupInformation().getUserName()):
            raise no_jvm("FileSystem.get for another user", "Set HADOOP_USER_NAME.")
        root, conf = (Path("/"), first) if conf is None else (Path(first), conf)
        if not root._scheme or not (root._authority or root._scheme == "file"):
            default = Path(FileSystem.getDefaultUri(conf))
            root = default if root._scheme in ("", default._scheme) else root
        scheme = root._scheme.lower()
        if scheme == "file":
            return FileSystem.getLocal(conf)
        if scheme not in STORES:
            raise java_error(
                "org.apache.hadoop.fs.UnsupportedFileSystemException", f'No FileSystem for scheme "{scheme}"'
            )
        if not root._authority:
            raise OSError(f"Incomplete URI, no bucket or host: {root}")
        return FileSystem(Path(scheme, root._authority, "/"), STORES[scheme](conf._storage_settings()), conf)

    newInstance = get

    @staticmethod
    def getLocal(conf: Configuration) -> FileSystem:
        return FileSystem(Path("file:/"), _local_store(conf, hides_checksums=True), conf)

    @staticmethod
    def getDefaultUri(conf: Configuration) -> URI:
        return URI(conf.getTrimmed("fs.defaultFS", "file:///"))

    @staticmethod
    def setDefaultUri(conf: Configuration, uri: URI | str) -> None:
        conf.set("fs.defaultFS", uri)

    def _require_local(self, method: str) -> None:
        if not self._is_local:
            raise no_jvm(f"{self._java_name}.{method} on {self.getScheme()}", STORE_CLIENT)

    def _require_attributes(self, method: str) -> None:
        self._require_local(method)
        if trial.IS_ON:
            raise no_jvm(f"{self._java_name}.{method} in a trial", "It would change the original; skip this step.")

    def getRawFileSystem(self) -> FileSystem:
        self._require_local("getRawFileSystem")
        return FileSystem(self._root, _local_store(self._conf, hides_checksums=False), self._conf)

    getRaw = getRawFileSystem

    def getConf(self) -> Configuration:
        return self._conf

    def close(self) -> None:
        """It stays usable: its connections belong to a pool."""
        while self._temporary:
            self.delete(self._temporary.pop())

    # ---- names ----

    def getScheme(self) -> str:
        return self._root._scheme

    def getUri(self) -> URI:
        return URI("file:///" if self._is_local else str(self._root).removesuffix("/"))

    def getHomeDirectory(self) -> Path:
        user = UserGroupInformation().getShortUserName()
        return self._root._with(os.path.expanduser("~") if self._is_local else f"/user/{user}")

    def getWorkingDirectory(self) -> Path:
        return self._working

    def setWorkingDirectory(self, path: Path) -> None:
        self._working = self.makeQualified(path)

    def makeQualified(self, path: Path) -> Path:
        if not isinstance(path, Path):
            raise TypeError(f"FileSystem takes an org.apache.hadoop.fs.Path, not {type(path).__name__}.")
        given, own = (p._authority.lower().removesuffix(HDFS_PORT) for p in (path, self._root))
        if path._scheme.lower() not in ("", self.getScheme()) or given not in ("", own):
            raise illegal_argument(f"Wrong FS: {path}, expected: {self.getUri()}")
        return self._root._with(Path(self._working, path)._path or "/")

    def resolvePath(self, path: Path) -> Path:
        return self.getFileStatus(path).getPath()

    # ---- looking ----

    def getFileStatus(self, path: Path) -> FileStatus:
        return self._store.require(self.makeQualified(path))

    def exists(self, path: Path) -> bool:
        return self._store.status(self.makeQualified(path)) is not None

    def isFile(self, path: Path) -> bool:
        return bool((status := self._store.status(self.makeQualified(path))) and status.isFile())

    def isDirectory(self, path: Path) -> bool:
        return self._store.is_directory(self.makeQualified(path))

    def getLength(self, path: Path) -> int:
        return self.getFileStatus(path).getLen()

    def listStatus(self, path: Path | list[Path], path_filter: Any = None) -> list[FileStatus]:
        if isinstance(path, list):
            return [status for one in path for status in self.listStatus(one, path_filter)]
        top = self.getFileStatus(path)
        return _accepted([top] if top.isFile() else self._store.children(top.getPath()), path_filter)

    def listStatusIterator(self, path: Path) -> Iterator:
        return Iterator(self.listStatus(path))

    listLocatedStatus = listStatusIterator

    def listFiles(self, path: Path, recursive: bool) -> Iterator:
        found = self._store.walk(self.getFileStatus(path)) if recursive else self.listStatus(path)
        return Iterator(filter(FileStatus.isFile, found))

    def globStatus(self, pattern: Path, path_filter: Any = None) -> list[FileStatus] | None:
        found = _accepted(globs.expand(self._store, self.makeQualified(pattern)), path_filter)
        return found if found or globs.has_wildcard(pattern._path) else None

    def getContentSummary(self, path: Path) -> ContentSummary:
        return ContentSummary(self._store.walk(self.getFileStatus(path)), type(self._store) is RemoteStore)

    # ---- changing ----

    def mkdirs(self, path: Path, permission: FsPermission | None = None) -> bool:
        if permission:
            self._require_attributes("mkdirs with a permission")
            os.makedirs(self.makeQualified(path)._path, permission.toShort(), exist_ok=True)
        else:
            self._store.make_directory(self.makeQualified(path))
        return True

    def delete(self, path: Path, recursive: bool = True) -> bool:
        path = self.makeQualified(path)
        return not path.isRoot() and self._store.delete(path, recursive)

    def deleteOnExit(self, path: Path) -> bool:
        if not self.exists(path):
            return False
        self._temporary.append(self.makeQualified(path))
        owner = os.getpid()
        atexit.register(lambda: self.close() if os.getpid() == owner else None)
        return True

    def rename(self, source: Path, target: Path) -> bool:
        source, target = self.makeQualified(source), self.makeQualified(target)
        return not source.isRoot() and self._store.rename(source, target)

    def setPermission(self, path: Path, permission: FsPermission) -> None:
        self._require_attributes("setPermission")
        os.chmod(self.makeQualified(path)._path, permission.toShort())

    def setTimes(self, path: Path, modified_ms: int, accessed_ms: int) -> None:
        self._require_attributes("setTimes")
        old = self.getFileStatus(path)
        accessed_ms = old.getAccessTime() if accessed_ms < 0 else accessed_ms
        modified_ms = old.getModificationTime() if modified_ms < 0 else modified_ms
        os.utime(old.getPath()._path, ns=(accessed_ms * 1_000_000, modified_ms * 1_000_000))

    # ---- contents ----

    def _file(self, path: Path) -> FileStatus:
        if (status := self.getFileStatus(path)).isDirectory():
            raise IsADirectoryError(f"{status.getPath()} (Is a directory)")
        return status

    def open(self, path: Path, buffer_bytes: int = 0) -> InputStream:
        return InputStream(self._store.open(self._file(path)))

    def create(self, path: Path, overwrite: object = True, buffer_bytes: int = 0, *layout: object) -> OutputStream:
        if layout or not isinstance(overwrite, bool):
            remedy = (
                "Call create(path, overwrite), and set dfs.replication, dfs.blocksize or fs.permissions.umask-mode."
            )
            raise no_jvm(f"{self._java_name}.create with these arguments", remedy)
        path = self.makeQualified(path)
        self._store.check_writable(path, overwrite)
        return OutputStream(self._store.create(path, overwrite))

    def append(self, path: Path, buffer_bytes: int = 0) -> OutputStream:
        return OutputStream(self._store.append(self._file(path)))

    def createNewFile(self, path: Path) -> bool:
        return not self.exists(path) and self._store.create_new(self.makeQualified(path))

    def copyFromLocalFile(self, *arguments: Any) -> None:
        """[delete the source, [overwrite,]] source, target."""
        *flags, source, target = arguments
        deletes, overwrites = flags + [False, True][len(flags) :]
        FileUtil.copy(self.getLocal(self._conf), source, self, target, deletes, overwrites, self._conf)

    def copyToLocalFile(self, *arguments: Any) -> None:
        """[delete the source,] source, target [, without checksums, as it always is here]."""
        deletes = arguments[0] is True
        source, target = arguments[1:3] if isinstance(arguments[0], bool) else arguments
        FileUtil.copy(self, source, self.getLocal(self._conf), target, deletes, self._conf)

    def moveFromLocalFile(self, source: Path, target: Path) -> None:
        self.copyFromLocalFile(True, source, target)

    def moveToLocalFile(self, source: Path, target: Path) -> None:
        self.copyToLocalFile(True, source, target)
