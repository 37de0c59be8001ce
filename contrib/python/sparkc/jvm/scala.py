"""Scala's collections, as far as programs read those that Spark returns."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from sparkc.base.errors import java_error

from .values import Value, text_of


class Seq(Value):
    """It is its own iterator."""

    _java_name = "scala.collection.Seq"
    _remedy = "Use size() and apply(i)."

    def __init__(self, values: Iterable[Any], kind: str = "List") -> None:
        self._values, self._kind, self._position = list(values), kind, 0

    def size(self) -> int:
        return len(self._values)

    length = size

    def isEmpty(self) -> bool:
        return not self._values

    def nonEmpty(self) -> bool:
        return bool(self._values)

    def contains(self, value: Any) -> bool:
        return value in self._values

    def apply(self, index: int) -> Any:
        if not 0 <= index < len(self._values):
            raise java_error("java.util.NoSuchElementException", f"{self} has no element {index}")
        return self._values[index]

    def head(self) -> Any:
        return self.apply(0)

    def toList(self) -> Seq:
        return Seq(self._values)

    toSeq = iterator = toList

    def hasNext(self) -> bool:
        return self._position < len(self._values)

    def next(self) -> Any:
        self._position += 1
        return self.apply(self._position - 1)

    def mkString(self, separator: str = "") -> str:
        return separator.join(map(text_of, self._values))

    def toString(self) -> str:
        return f"{self._kind}({self.mkString(', ')})"


class Option(Seq):
    _java_name = "scala.Option"
    _remedy = "Use isDefined() and get()."
    isDefined, get = Seq.nonEmpty, Seq.head

    def __init__(self, value: Any) -> None:
        super().__init__([] if value is None else [value], "Some")

    def toString(self) -> str:
        return super().toString() if self._values else "None"


class Tuple2(Value):
    _java_name = "scala.Tuple2"

    def __init__(self, first: Any, second: Any) -> None:
        self._pair = first, second

    def _1(self) -> Any:
        return self._pair[0]

    def _2(self) -> Any:
        return self._pair[1]

    def toString(self) -> str:
        return f"({text_of(self._1())},{text_of(self._2())})"


class Map(Seq):
    _java_name = "scala.collection.Map"
    _remedy = "Use keys() and apply(key)."

    def __init__(self, entries: Mapping[Any, Any]) -> None:
        super().__init__(Tuple2(*entry) for entry in entries.items())
        self._entries = entries

    def contains(self, key: Any) -> bool:
        return key in self._entries

    def get(self, key: Any) -> Option:
        return Option(self._entries.get(key))

    def apply(self, key: Any) -> Any:
        return self.get(key).get()

    def head(self) -> Any:
        return super().apply(0)

    def keys(self) -> Seq:
        return Seq(self._entries, "Set")

    keySet = keysIterator = keys

    def values(self) -> Seq:
        return Seq(self._entries.values(), "Iterable")

    def toString(self) -> str:
        return f"Map({', '.join(f'{key} -> {text_of(value)}' for key, value in self._entries.items())})"
