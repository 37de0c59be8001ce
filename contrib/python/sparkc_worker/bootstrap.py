"""The first code of a daemon: it makes the sources that the executor has passed importable. Python 3.7 can run it."""

from __future__ import annotations

import contextlib
import importlib
import os
import socket
import struct
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType

CONTROL_FD = 3
OLDEST = (3, 9)
UNUSABLE = 6  # protocol.py, which an older Python may not compile


class _Importer:
    def __init__(self, sources: dict[str, str]) -> None:
        self._sources = sources

    def _path(self, name: str) -> str | None:
        stem = name.replace(".", "/")
        return next((path for path in (f"{stem}.py", f"{stem}/__init__.py") if path in self._sources), None)

    def find_spec(self, name: str, path: object, target: object = None) -> ModuleSpec | None:
        found = self._path(name)
        return ModuleSpec(name, self, is_package=found.endswith("__init__.py")) if found else None  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        path = self._path(module.__name__)
        assert path
        exec(compile(self._sources[path], f"<{path}>", "exec"), vars(module))


def _refuse(reason: bytes) -> None:
    """Answers each request for a worker, until the executor ends."""
    descriptors = struct.Struct("iii")
    control = socket.socket(fileno=CONTROL_FD)
    while True:
        message, rights, _, _ = control.recvmsg(1, socket.CMSG_SPACE(descriptors.size))
        if not message:
            return
        data, lifeline, samples = descriptors.unpack(rights[0][2])
        with socket.socket(fileno=data) as connection, contextlib.suppress(OSError):
            connection.sendall(struct.pack("<II", UNUSABLE, len(reason)) + reason)
        os.close(lifeline)
        os.close(samples)


def main(sources: dict[str, str]) -> None:
    if sys.version_info < OLDEST:
        _refuse(b"it is Python %d.%d, and workers need %d.%d or later" % (*sys.version_info[:2], *OLDEST))
        return
    sys.meta_path.insert(0, _Importer(sources))
    importlib.import_module("sparkc_worker.daemon").serve()
