"""FileSystem.globStatus, with the patterns of the engine (roles/common/storage/glob.h)."""

from __future__ import annotations

import re
from collections.abc import Iterator

from sparkc_shared.storage import FILES_PER_REQUEST

from sparkc.base.java_object import JavaObject

from ..exceptions import throws_io
from . import connections
from .path import Path
from .status import FileStatus
from .store import Store

ESCAPE = re.compile(r"\\(.)", re.DOTALL)


def has_wildcard(pattern: str) -> bool:
    return bool(re.search(r"[*?\[{]", ESCAPE.sub("", pattern)))


def _alternatives(pattern: str) -> list[str]:
    if re.search(r"\[[^\]]*$", ESCAPE.sub("", pattern)):
        raise OSError(f"Illegal file pattern: Unclosed character class in {pattern}")
    return connections.ask(None, "braces", pattern)


def _matches(store: Store, base: Path, patterns: list[str]) -> Iterator[FileStatus]:
    while patterns and not has_wildcard(patterns[0]):  # listing these may not be allowed
        base, patterns = base.suffix("/" + ESCAPE.sub(r"\1", patterns[0])), patterns[1:]
    status = store.status(base)
    if status and not patterns:
        yield status
    elif status and status.isDirectory():
        children = {child.getPath().getName(): child for child in store.children(base)}
        names = list(children)
        for at in range(0, len(names), FILES_PER_REQUEST):
            for name in connections.ask(None, "match", patterns[0], *names[at : at + FILES_PER_REQUEST]):
                if not patterns[1:]:
                    yield children[name]
                elif children[name].isDirectory():
                    yield from _matches(store, children[name].getPath(), patterns[1:])


def expand(store: Store, pattern: Path) -> list[FileStatus]:
    root = pattern._with("/")
    found = {str(s.getPath()): s for one in _alternatives(pattern._path) for s in _matches(store, root, one.split("/"))}
    return [found[name] for name in sorted(found)]


@throws_io
class GlobFilter(JavaObject):
    _java_name = "org.apache.hadoop.fs.GlobFilter"

    def __init__(self, pattern: str) -> None:
        self._patterns = _alternatives(pattern)

    def accept(self, path: Path) -> bool:
        return any(connections.ask(None, "match", pattern, path.getName()) for pattern in self._patterns)
