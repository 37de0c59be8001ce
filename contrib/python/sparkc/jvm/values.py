"""Java's conventions for values."""

from __future__ import annotations

from sparkc.base.java_object import JavaObject


def text_of(value: object) -> str:
    """String.valueOf."""
    if isinstance(value, list):
        return f"[{', '.join(map(text_of, value))}]"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{text_of(k)}={text_of(v)}" for k, v in value.items()) + "}"
    return "null" if value is None else str(value).lower() if isinstance(value, bool) else str(value)


class Value(JavaObject):
    """Compared by its text."""

    def equals(self, other: object) -> bool:
        return type(other) is type(self) and str(other) == str(self)

    def __eq__(self, other: object) -> bool:
        return self.equals(other)

    def __hash__(self) -> int:
        return hash(str(self))
