"""What a FileSystem tells of files."""

from __future__ import annotations

import dataclasses
import grp
import os
import pwd
import re
import stat
from collections.abc import Iterable

from sparkc.base.java_object import JavaObject
from sparkc.base.refusals import no_jvm

from ..exceptions import illegal_argument
from ..values import Value, text_of
from .path import Path

STORE_CLIENT = "Use the store's own client for owners, permissions, replicas and blocks."


class FsPermission(Value):
    _java_name = "org.apache.hadoop.fs.permission.FsPermission"
    _remedy = "Construct it from octal digits, as in FsPermission('755')."

    def __init__(self, mode: str | int) -> None:
        if isinstance(mode, str) and not re.fullmatch("[01]?[0-7]{3}", mode):
            raise illegal_argument(f"{mode}. {self._remedy}")
        self._mode = int(mode, 8) if isinstance(mode, str) else mode & 0o1777

    def toShort(self) -> int:
        return self._mode

    def toString(self) -> str:
        return stat.filemode(self._mode)[1:]


@dataclasses.dataclass(frozen=True, repr=False)
class FileStatus(JavaObject):
    _java_name = "org.apache.hadoop.fs.FileStatus"
    _remedy = STORE_CLIENT

    _path: Path
    _is_directory: bool
    _size: int = 0
    _time_ms: int = 0
    _listed: str = ""  # of a remote file, for sparkc_shared.storage.Reader

    def _local(self, method: str) -> os.stat_result:
        if self._path._scheme != "file":
            raise no_jvm(f"{self._java_name}.{method} of a remote file", STORE_CLIENT)
        return os.stat(self._path._path)

    def getPath(self) -> Path:
        return self._path

    def getLen(self) -> int:
        return self._size

    def getModificationTime(self) -> int:
        return self._time_ms

    def isDirectory(self) -> bool:
        return self._is_directory

    isDir = isDirectory

    def isFile(self) -> bool:
        return not self._is_directory

    def isSymlink(self) -> bool:
        """A status is that of the link's target, in Hadoop too."""
        return False

    def getAccessTime(self) -> int:
        return self._local("getAccessTime").st_atime_ns // 1_000_000

    def getPermission(self) -> FsPermission:
        return FsPermission(self._local("getPermission").st_mode)

    def getOwner(self) -> str:
        number = self._local("getOwner").st_uid
        try:
            return pwd.getpwuid(number).pw_name
        except KeyError:
            return str(number)

    def getGroup(self) -> str:
        number = self._local("getGroup").st_gid
        try:
            return grp.getgrgid(number).gr_name
        except KeyError:
            return str(number)

    def toString(self) -> str:
        facts = f"isDirectory={text_of(self._is_directory)}; length={self._size}; modification_time={self._time_ms}"
        return f"FileStatus{{path={self._path}; {facts}}}"


class ContentSummary(JavaObject):
    _java_name = "org.apache.hadoop.fs.ContentSummary"
    _remedy = "Use getLength(), or the store's own client for quotas and replicas."

    def __init__(self, statuses: Iterable[FileStatus], is_replicated: bool) -> None:
        self._length = self._files = self._directories = 0
        self._is_replicated = is_replicated
        for status in statuses:
            self._length += status.getLen() * status.isFile()
            self._files += status.isFile()
            self._directories += status.isDirectory()

    def getLength(self) -> int:
        return self._length

    def getFileCount(self) -> int:
        return self._files

    def getDirectoryCount(self) -> int:
        return self._directories

    def getSpaceConsumed(self) -> int:
        if self._is_replicated:
            raise no_jvm(f"{self._java_name}.getSpaceConsumed on HDFS", self._remedy)
        return self._length
