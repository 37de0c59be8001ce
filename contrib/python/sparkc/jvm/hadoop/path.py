"""org.apache.hadoop.fs.Path."""

from __future__ import annotations

import posixpath
import re
from typing import Any

from ..exceptions import illegal_argument
from ..uri import URI
from ..values import Value

PARTS = re.compile(r"(?:([^:/]*):)?(?://([^/]*))?(.*)", re.DOTALL)


def _split(source: Path | URI | str | None) -> tuple[str, str, str]:
    if isinstance(source, Path):
        return source._scheme, source._authority, source._path
    if isinstance(source, URI):
        return source.getScheme() or "", source.getAuthority() or "", source.getPath() or ""
    if not source or not (found := PARTS.fullmatch(source)):
        raise illegal_argument(f"Can not create a Path from {'a null' if source is None else 'an empty'} string")
    if found[1] is not None and not found[2] and not found[3].startswith("/"):
        raise illegal_argument(f"java.net.URISyntaxException: Relative path in absolute URI: {source}")
    return found[1] or "", found[2] or "", found[3]


class Path(Value):
    _java_name = "org.apache.hadoop.fs.Path"
    _remedy = "Work on its toString() in Python."
    SEPARATOR, CUR_DIR = "/", "."

    def __init__(self, first: Path | URI | str | None, *more: Path | str | None) -> None:
        """Of a text or a URI; of a parent and a child; or of a scheme, an authority and a path."""
        scheme, authority, path = (str(part or "") for part in (first, *more)) if len(more) > 1 else _split(first)
        if len(more) == 1:
            child = _split(more[0])
            if child[0] or child[1]:
                scheme, authority, path = child[0] or scheme, child[1], child[2]
            else:
                path = posixpath.join(path or "/" * bool(authority), child[2])
        if "\0" in path:  # C would take the part before it for the whole
            raise illegal_argument("A path cannot contain a NUL character.")
        path = posixpath.normpath(re.sub("/+", "/", path))
        self._scheme: str = scheme
        self._authority: str = authority
        self._path: str = "" if path == "." else path
        self._has_empty_authority = not more and str(first).startswith(f"{scheme}:///")  # which only toUri shows

    def _with(self, path: str) -> Path:
        return Path(self._scheme, self._authority, path)

    def _child(self, name: str) -> Path:
        """The name may have colons."""
        if name in ("", ".", ".."):  # possible in an object's key; it would stand for other data
            raise OSError(f"{self} has an entry named '{name}', which no path can refer to.")
        return self._with(f"{self._path}/{name}")

    def _contains(self, other: Path) -> bool:
        return f"{other}/".startswith(str(self).removesuffix("/") + "/")

    def toString(self) -> str:
        return (self._scheme and f"{self._scheme}:") + (self._authority and f"//{self._authority}") + self._path

    def toUri(self) -> URI:
        uri = URI(self._scheme, self._authority, self._path, None, None)
        return URI(str(uri).replace(":/", ":///", 1)) if self._has_empty_authority else uri

    def getName(self) -> str:
        return posixpath.basename(self._path)

    def getParent(self) -> Path | None:
        return None if self.isRoot() else self._with(posixpath.dirname(self._path))

    def isRoot(self) -> bool:
        return self._path in ("", "/")

    def isAbsolute(self) -> bool:
        return self._path.startswith("/")

    isUriPathAbsolute = isAbsolute

    def depth(self) -> int:
        return 0 if self._path == "/" else self._path[1:].count("/") + 1

    def suffix(self, suffix: str) -> Path:
        return self._with(self._path + suffix)

    def compareTo(self, other: Path) -> int:
        return (str(self) > str(other)) - (str(self) < str(other))

    def makeQualified(self, default: Any, working: Path | None = None) -> Path:
        """By a URI and a directory, or by a FileSystem."""
        if not isinstance(default, URI):
            return self.makeQualified(default.getUri(), default.getWorkingDirectory())
        path = self if self.isAbsolute() else Path(working, self)
        return Path(path._scheme or default.getScheme(), path._authority or default.getAuthority(), path._path or "/")

    def getFileSystem(self, conf: Any) -> Any:
        from .file_system import FileSystem

        return FileSystem.get(self._with("/").toUri(), conf)

    @staticmethod
    def getPathWithoutSchemeAndAuthority(path: Path) -> Path:
        return Path(None, None, path._path)

    @staticmethod
    def mergePaths(first: Path, second: Path) -> Path:
        return first.suffix(second._path)
