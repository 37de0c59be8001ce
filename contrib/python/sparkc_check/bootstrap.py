"""What `python -c` runs (cmd/python/checker.c): imports the checker from memory.

Its arguments: the descriptor of the sources, the binary, json or text, a count, so many patterns, and the paths.
"""

from __future__ import annotations

import importlib
import importlib.abc
import importlib.machinery
import sys
from types import ModuleType

PYTHON_MIN = (3, 9)


class Importer(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    def __init__(self, sources: dict[str, str]) -> None:
        self.sources = sources

    def find_spec(self, name: str, path: object = None, target: object = None) -> importlib.machinery.ModuleSpec | None:
        is_package = name == "sparkc_check"
        file = f"{name}/__init__.py" if is_package else name.replace(".", "/") + ".py"
        if not file.startswith("sparkc_check/") or file not in self.sources:
            return None
        return importlib.machinery.ModuleSpec(name, self, origin=file, is_package=is_package)

    def exec_module(self, module: ModuleType) -> None:
        file = str(module.__spec__ and module.__spec__.origin)
        exec(compile(self.sources[file], file, "exec"), vars(module))


def start(descriptor: str, binary: str, style: str, count: str, *words: str) -> int:
    if sys.version_info < PYTHON_MIN:
        print(f"sparkc check: {sys.executable} is too old; set PYSPARK_PYTHON to Python 3.9 or later", file=sys.stderr)
        return 2
    with open(int(descriptor), "rb") as file:
        file.seek(0)
        fields = file.read().decode().split("\0")
    sources = {fields[i]: fields[i + 1] for i in range(0, len(fields) - 1, 2)}
    sys.meta_path.insert(0, Importer(sources))
    main = importlib.import_module("sparkc_check.main")
    return int(main.main(sources, binary, style == "json", words[: int(count)], words[int(count) :]))


if __name__ == "__main__":
    sys.exit(start(*sys.argv[1:]))
