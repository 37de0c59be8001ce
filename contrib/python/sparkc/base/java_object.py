"""What the implementations of JVM classes have in common."""

from __future__ import annotations

import types
from typing import Any

from .refusals import no_jvm


class JavaObject:
    """A member that the subclass lacks raises an AttributeError with `_java_name` and `_remedy`."""

    _java_name = "java.lang.Object"
    _remedy = ""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):  # Python's protocols
            raise AttributeError(name)
        raise no_jvm(f"{self._java_name}.{name}", self._remedy)

    def getClass(self) -> Any:
        name = self._java_name
        return types.SimpleNamespace(getName=lambda: name, getSimpleName=lambda: name.rpartition(".")[2])

    def toString(self) -> str:
        return f"{self._java_name}@{id(self):x}"

    def __str__(self) -> str:
        return self.toString()
