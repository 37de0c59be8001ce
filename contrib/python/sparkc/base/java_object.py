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

    def _java_classes(self) -> set[str]:
        """Those that it is an instance of."""
        return {self._java_name, *(vars(cls).get("_java_name", "") for cls in type(self).__mro__)}

    def getClass(self) -> Any:
        name = self._java_name
        return types.SimpleNamespace(
            getName=lambda: name, getSimpleName=lambda: name.rpartition(".")[2], toString=lambda: f"class {name}"
        )

    def toString(self) -> str:
        return f"{self._java_name}@{id(self):x}"

    def __str__(self) -> str:
        return self.toString()
