"""The first code of a daemon: it makes the sources that the executor has passed importable."""

from __future__ import annotations

import importlib
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType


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


def main(sources: dict[str, str]) -> None:
    sys.meta_path.insert(0, _Importer(sources))
    importlib.import_module("sparkc_worker.daemon").serve()
