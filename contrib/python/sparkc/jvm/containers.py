"""The collections of java.util. Like py4j's, they are Python collections as well."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Mapping
from typing import Any

from sparkc.base.errors import java_error
from sparkc.base.java_object import JavaObject

from .exceptions import throws_io
from .values import Value, text_of


@throws_io
class Iterator(JavaObject):
    """Also Hadoop's RemoteIterator, and Enumeration."""

    _java_name = "java.util.Iterator"

    def __init__(self, items: Iterable[Any]) -> None:
        self._items = iter(items)
        self._ahead: list[Any] = []

    def hasNext(self) -> bool:
        self._ahead = self._ahead or list(itertools.islice(self._items, 1))
        return bool(self._ahead)

    def next(self) -> Any:
        if not self.hasNext():
            raise java_error("java.util.NoSuchElementException", "There are no more elements.")
        return self._ahead.pop()

    hasMoreElements, nextElement = hasNext, next

    def __iter__(self) -> Iterator:
        return self

    def __next__(self) -> Any:
        if not self.hasNext():
            raise StopIteration
        return self.next()


class _Sized(JavaObject):
    _remedy = "Use it as a Python list, set or dict."

    def size(self: Any) -> int:
        return len(self)

    def isEmpty(self) -> bool:
        return not self

    def equals(self, other: object) -> bool:
        return self == other

    def toString(self: Any) -> str:
        return text_of(self if isinstance(self, dict) else list(self))

    def __str__(self) -> str:
        return repr(self)


class _Collection(_Sized):
    def contains(self: Any, item: object) -> bool:
        return item in self

    def addAll(self, items: Iterable[Any]) -> bool:
        before = self.size()
        for item in list(items):
            self.add(item)
        return self.size() > before

    def iterator(self: Any) -> Iterator:
        return Iterator(self)

    def toArray(self: Any) -> list[Any]:
        return list(self)


class ArrayList(_Collection, list[Any]):
    _java_name = "java.util.ArrayList"

    def __init__(self, items_or_capacity: Iterable[Any] | int = ()) -> None:
        super().__init__(() if isinstance(items_or_capacity, int) else items_or_capacity)

    def _checked(self, index: int, end: int) -> int:
        if not 0 <= index < end:
            raise java_error(
                "java.lang.IndexOutOfBoundsException", f"Index {index} out of bounds for length {len(self)}"
            )
        return index

    def add(self, *arguments: Any) -> bool | None:
        index, item = arguments if len(arguments) > 1 else (len(self), *arguments)
        self.insert(self._checked(index, len(self) + 1), item)
        return None if len(arguments) > 1 else True

    def get(self, index: int) -> Any:
        return self[self._checked(index, len(self))]

    def set(self, index: int, item: object) -> Any:
        previous, self[index] = self.get(index), item
        return previous

    def indexOf(self, item: object) -> int:
        return self.index(item) if item in self else -1


class HashSet(_Collection, set[Any]):
    _java_name = "java.util.HashSet"

    def __init__(self, items_or_capacity: Iterable[Any] | int = ()) -> None:
        super().__init__(ArrayList(items_or_capacity))

    def __repr__(self) -> str:
        return repr(set(self))


class Entry(Value):
    _java_name = "java.util.Map.Entry"

    def __init__(self, key: object, value: object) -> None:
        self._key, self._value = key, value

    def getKey(self) -> Any:
        return self._key

    def getValue(self) -> Any:
        return self._value

    def toString(self) -> str:
        return f"{text_of(self._key)}={text_of(self._value)}"


class HashMap(_Sized, dict[Any, Any]):
    _java_name = "java.util.HashMap"
    getOrDefault = dict.get

    def __init__(self, items_or_capacity: Mapping[Any, Any] | int = 0) -> None:
        super().__init__({} if isinstance(items_or_capacity, int) else items_or_capacity)

    def __missing__(self, key: object) -> None:
        return None

    def put(self, key: object, value: object) -> Any:
        previous, self[key] = self.get(key), value
        return previous

    def putAll(self, items: Mapping[Any, Any]) -> None:
        for key, value in items.items():
            self.put(key, value)

    def remove(self, key: object) -> Any:
        return self.pop(key, None)

    def containsKey(self, key: object) -> bool:
        return key in self

    def keySet(self) -> ArrayList:
        return ArrayList(self)

    def entrySet(self) -> ArrayList:
        return ArrayList(itertools.starmap(Entry, self.items()))


class Properties(HashMap):
    _java_name = "java.util.Properties"
    stringPropertyNames = HashMap.keySet

    def setProperty(self, key: str, value: str) -> Any:
        return self.put(key, value)

    def getProperty(self, key: str, default: str | None = None) -> Any:
        return self[key] if isinstance(self[key], str) else default

    def propertyNames(self) -> Iterator:
        return Iterator(self)


class Arrays(JavaObject):
    @staticmethod
    def asList(array: Iterable[Any]) -> ArrayList:
        return ArrayList(array)
