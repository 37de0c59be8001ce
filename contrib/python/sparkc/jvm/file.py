"""java.io.File."""

from __future__ import annotations

import builtins
import os
import re
from collections.abc import Callable
from typing import Any

from sparkc.base.paths import working_directory

from .exceptions import throws_io
from .uri import URI
from .values import Value


def _succeeds(action: Callable[..., Any], *arguments: str) -> bool:
    try:
        action(*arguments)
    except OSError:
        return False
    return True


@throws_io
class File(Value):
    _java_name = "java.io.File"
    _remedy = "Use Python's pathlib."
    separator, pathSeparator = os.sep, os.pathsep

    def __init__(self, first: File | URI | str, child: str | None = None) -> None:
        path = str(first.getPath() if isinstance(first, URI) else first)
        path = re.sub("/+", "/", path if child is None else f"{path}/{child}")
        self._path = path.removesuffix("/") or path
        self._located = self._path and os.path.join(working_directory(), self._path)

    def getPath(self) -> str:
        return self._path

    toString = getPath

    def getName(self) -> str:
        return os.path.basename(self._path)

    def getParent(self) -> str | None:
        return (self.getName() and os.path.dirname(self._path)) or None

    def getParentFile(self) -> File | None:
        return File(parent) if (parent := self.getParent()) else None

    def getAbsolutePath(self) -> str:
        return File(self._located or working_directory())._path

    def getCanonicalPath(self) -> str:
        return os.path.realpath(self._located)

    def toURI(self) -> URI:
        return URI("file", None, self.getAbsolutePath().rstrip("/") + "/" * self.isDirectory(), None)

    def exists(self) -> bool:
        return os.path.exists(self._located)

    def isFile(self) -> bool:
        return os.path.isfile(self._located)

    def isDirectory(self) -> bool:
        return os.path.isdir(self._located)

    def length(self) -> int:
        return os.path.getsize(self._located) if self.exists() else 0

    def lastModified(self) -> int:
        return os.stat(self._located).st_mtime_ns // 1_000_000 if self.exists() else 0

    def list(self) -> builtins.list[str] | None:
        return os.listdir(self._located) if self.isDirectory() else None

    def listFiles(self) -> builtins.list[File] | None:
        return None if (names := self.list()) is None else [File(self, name) for name in names]

    def mkdir(self) -> bool:
        return _succeeds(os.mkdir, self._located)

    def mkdirs(self) -> bool:
        return _succeeds(os.makedirs, self._located)

    def createNewFile(self) -> bool:
        try:
            with open(self._located, "x"):
                return True
        except FileExistsError:
            return False

    def delete(self) -> bool:
        return _succeeds(os.unlink, self._located) or _succeeds(os.rmdir, self._located)

    def renameTo(self, target: File) -> bool:
        return _succeeds(os.rename, self._located, target._located)
