"""java.net.URI."""

from __future__ import annotations

import re
from typing import Any
from urllib.parse import quote, unquote

from sparkc.base.errors import java_error

from .exceptions import illegal_argument
from .values import Value

# Scheme, authority, path, query and fragment (RFC 3986, appendix B).
PARTS = re.compile(r"(?:([^:/?#]+):)?(?://([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?", re.DOTALL)
SERVER = re.compile(r"(?:([^@]*)@)?([a-zA-Z0-9.-]+|\[[0-9a-fA-F:.]+\])(?::(\d*))?")
ILLEGAL = r'[\x00-\x20\x7f"<>\\^`{|}#]'


def _parts(text: str) -> re.Match[str]:
    found = PARTS.fullmatch(text)
    assert found
    return found


def _fault(text: str) -> str | None:
    parts = _parts(text)
    for i, name in enumerate(("scheme name", "authority", "path", "query", "fragment"), 1):
        pattern = ILLEGAL + "|%(?![0-9a-fA-F]{2})" + (r"|[\[\]]" if name == "path" else "")
        if found := re.search(pattern, parts[i] or ""):
            reason = "Malformed escape pair" if found[0] == "%" else f"Illegal character in {name}"
            return f"{reason} at index {parts.start(i) + found.start()}: {text}"
    return None


def _quoted(text: str, more: str = "") -> str:
    return re.sub(ILLEGAL + more, lambda found: quote(found[0]), text)


def _compose(scheme: str, authority: str, path: str, query: str | None, fragment: str | None) -> str:
    text = (f"{scheme}:" if scheme else "") + (f"//{_quoted(authority)}" if authority else "")
    text += _quoted(path or "", r"|[%?\[\]]")
    return text + "".join(mark + _quoted(part) for mark, part in (("?", query), ("#", fragment)) if part is not None)


class URI(Value):
    _java_name = "java.net.URI"
    _remedy = "Use urllib.parse."

    def __init__(self, *arguments: Any) -> None:
        if len(arguments) == 1 and isinstance(arguments[0], str):
            self._text = arguments[0]
        elif len(arguments) == 4:
            scheme, host, path, fragment = arguments
            self._text = _compose(scheme, host, path, None, fragment)
        elif len(arguments) == 7:
            scheme, user, host, port, path, query, fragment = arguments
            authority = (f"{user}@" if user else "") + (host or "") + (f":{port}" if port >= 0 else "")
            self._text = _compose(scheme, authority, path, query, fragment)
        else:
            self._text = _compose(*arguments)
        if fault := _fault(self._text):
            raise java_error("java.net.URISyntaxException", fault)
        self._scheme, self._authority, self._path, self._query, self._fragment = _parts(self._text).groups()
        server = SERVER.fullmatch(self._authority or "")
        parts: tuple[str | None, ...] = server.groups() if server else (None, None, None)
        self._user, self._host, self._port = parts

    @staticmethod
    def create(text: str) -> URI:
        if fault := _fault(text):
            raise illegal_argument(fault)
        return URI(text)

    def toString(self) -> str:
        return self._text

    def isAbsolute(self) -> bool:
        return bool(self._scheme)

    def isOpaque(self) -> bool:
        return self.isAbsolute() and self._authority is None and not self._path.startswith("/")

    def getScheme(self) -> str | None:
        return self._scheme

    def getAuthority(self) -> str | None:
        return unquote(self._authority) if self._authority else None

    def getUserInfo(self) -> str | None:
        return self._user and unquote(self._user)

    def getHost(self) -> str | None:
        return self._host

    def getPort(self) -> int:
        return int(self._port or -1)

    def getRawPath(self) -> str | None:
        return None if self.isOpaque() else self._path

    def getPath(self) -> str | None:
        return None if self.isOpaque() else unquote(self._path)

    def getQuery(self) -> str | None:
        return None if self.isOpaque() else self._query and unquote(self._query)

    def getFragment(self) -> str | None:
        return self._fragment and unquote(self._fragment)

    def relativize(self, other: URI) -> URI:
        base = self._path.removesuffix("/") + "/"
        is_near = (self._scheme, self.getAuthority()) == (other._scheme, other.getAuthority())
        if not is_near or not (other._path + "/").startswith(base):
            return other
        return URI(other._path[len(base) :] + other._text[_parts(other._text).end(3) :])
