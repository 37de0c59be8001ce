"""A JVM object that is another view of one of PySpark's."""

from __future__ import annotations

from typing import Any

from sparkc.base.java_object import JavaObject


class Wrapper(JavaObject):
    _same: tuple[str, ...] = ()  # methods that are the Python object's members of the same name

    def __init__(self, python: Any) -> None:
        self._python = python

    def __getattr__(self, name: str) -> Any:
        if name not in self._same:
            return super().__getattr__(name)
        member = getattr(self._python, name)
        return member if callable(member) else lambda: member

    def equals(self, other: object) -> bool:
        return isinstance(other, type(self)) and self._python == other._python

    def toString(self) -> str:
        return f"{self._java_name}@{id(self._python):x}"

    def hashCode(self) -> int:
        return hash(self._python) & 0x7FFFFFFF

    def __eq__(self, other: object) -> bool:
        return self.equals(other)

    def __hash__(self) -> int:
        return self.hashCode()


def names(text: str) -> tuple[str, ...]:
    return tuple(text.split())
