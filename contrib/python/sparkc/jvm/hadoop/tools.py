"""Hadoop's classes of static functions."""

from __future__ import annotations

import os
import re
from typing import Any

import pyspark

from sparkc.base import trial
from sparkc.base.errors import java_error
from sparkc.base.java_object import JavaObject

from .. import readers
from ..exceptions import throws_io
from ..streams import InputStream, OutputStream
from ..system import user_name
from .path import Path
from .status import FileStatus
from .store import Store

# The Hadoop that each release of Spark comes with, from the newest on.
HADOOP_VERSIONS = {(4, 2): "3.5.0", (4, 1): "3.4.2", (4, 0): "3.4.1", (3, 5): "3.3.4"}


def _identity(store: Store, path: Path) -> Path:
    """The same for the spellings of one file: with links, s3 for s3a, webhdfs for hdfs, wasb for abfs."""
    if path._scheme == "file":
        return path._with(os.path.realpath(path._path))
    host = re.sub(r":\d+$", "", path._authority.lower()).replace(".blob.", ".dfs.")
    return Path(type(store).__name__, host, path._path)


def _copy(origin: Store, status: FileStatus, store: Store, target: Path, overwrite: bool) -> None:
    source = status.getPath()
    is_linked = source._scheme == target._scheme == "file" and not trial.IS_ON and store.status(target)
    if _identity(origin, source)._contains(_identity(store, target)) or (
        is_linked and os.path.samefile(source._path, target._path)
    ):
        raise OSError(f"Cannot copy {source} to itself or its subdirectory: {target}")
    if status.isFile():
        if not overwrite and store.status(target):
            raise java_error("org.apache.hadoop.fs.PathExistsException", f"Target {target} already exists")
        store.check_writable(target, overwrite)
        with origin.open(status) as contents:
            store.put(target, contents)
        return
    store.make_directory(target)
    for child in origin.children(source):
        _copy(origin, child, store, target._child(child.getPath().getName()), overwrite)


@throws_io
class FileUtil(JavaObject):
    _remedy = "Use FileUtil.copy, the methods of FileSystem, or IOUtils.copyBytes to merge files."

    @staticmethod
    def copy(origin: Any, sources: Any, system: Any, target: Path, deletes: bool, *rest: Any) -> bool:
        """`rest` is [overwrite,] configuration."""
        sources = sources if isinstance(sources, list) else [sources]
        target, is_directory = system.makeQualified(target), system.isDirectory(target)
        if len(sources) > 1 and not is_directory:
            raise OSError(f"Cannot copy several files to {target}, which is not a directory.")
        is_done = True
        for source in sources:
            status = origin.getFileStatus(source.getPath() if isinstance(source, FileStatus) else source)
            name = status.getPath().getName()
            final = target._child(name) if is_directory and name else target
            if deletes and _identity(system._store, final)._contains(_identity(origin._store, status.getPath())):
                raise OSError(f"Cannot move {status.getPath()} onto {final}, which contains it.")
            _copy(origin._store, status, system._store, final, rest[0] is not False)
            is_done &= not deletes or origin.delete(status.getPath(), True)
        return is_done

    @staticmethod
    def stat2Paths(statuses: list[FileStatus] | None) -> list[Path] | None:
        return None if statuses is None else [status.getPath() for status in statuses]


class IOUtils(JavaObject):
    _remedy = "Use copyBytes, or the stream's readAllBytes()."
    closeStream = staticmethod(readers.IOUtils.closeQuietly)
    readFully = staticmethod(InputStream.readFully)
    readFullyToByteArray = staticmethod(InputStream.readAllBytes)

    @staticmethod
    def copyBytes(source: InputStream, target: OutputStream, size_or_conf: object, closes: bool | None = None) -> None:
        source.transferTo(target)
        if closes or (closes is None and not isinstance(size_or_conf, int)):
            target.close()
            source.close()


class UserGroupInformation(JavaObject):
    _java_name = "org.apache.hadoop.security.UserGroupInformation"
    _remedy = "Set HADOOP_USER_NAME, or run kinit before the application."

    @staticmethod
    def getCurrentUser() -> UserGroupInformation:
        return UserGroupInformation()

    getLoginUser = getCurrentUser

    def getUserName(self) -> str:
        return os.environ.get("HADOOP_USER_NAME") or user_name()

    toString = getUserName

    def getShortUserName(self) -> str:
        return re.split("[/@]", self.getUserName())[0]


class VersionInfo(JavaObject):
    _remedy = "Only getVersion() is available."

    @staticmethod
    def getVersion() -> str:
        """Programs choose settings and connectors by it."""
        release = tuple(map(int, pyspark.__version__.split(".")[:2]))
        return next(version for first, version in HADOOP_VERSIONS.items() if release >= first)
