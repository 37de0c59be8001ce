"""Acts when a module has been imported. hook.py has the finder that asks `is_awaited`."""

from __future__ import annotations

import sys
from collections.abc import Callable
from importlib.machinery import ModuleSpec
from types import ModuleType

_waiting: dict[str, list[Callable[[ModuleType], None]]] = {}


def after_import(name: str, bind: Callable[[ModuleType], None]) -> None:
    """Calls `bind` with the module: now if it is loaded, and whenever it has been imported."""
    if name in sys.modules:
        bind(sys.modules[name])
    _waiting.setdefault(name, []).append(bind)


def is_awaited(name: str) -> bool:
    return name in _waiting


class Loader:
    """Stands in for a package's loader until the package runs."""

    def __init__(self, spec: ModuleSpec) -> None:
        assert spec.loader
        self.spec, self.loader = spec, spec.loader

    def __getattr__(self, name: str) -> object:
        return getattr(self.loader, name)

    def exec_module(self, module: ModuleType) -> None:
        module.__loader__ = self.spec.loader = self.loader
        self.loader.exec_module(module)
        for bind in _waiting[self.spec.name]:
            bind(module)


class Revival:
    """Gives a module that is imported anew, after its removal from sys.modules, in place of a new one."""

    def __init__(self, module: ModuleType) -> None:
        self._module, self._spec = module, module.__spec__

    @staticmethod
    def find(name: str, root: ModuleType) -> ModuleSpec | None:
        """`root` is the package as it was first imported. Nothing is revived below a substitute."""
        parent, module = None, root
        for part in name.split(".")[1:]:
            member = vars(module).get(part)
            if not isinstance(member, ModuleType) or not member.__name__.startswith(f"{root.__name__}."):
                return None
            parent, module = module, member
        if parent and sys.modules.get(name.rpartition(".")[0]) is not parent:
            return None
        return ModuleSpec(name, Revival(module))  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        return self._module

    def exec_module(self, module: ModuleType) -> None:
        module.__spec__ = self._spec
