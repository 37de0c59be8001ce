"""State variables. Each holds the entry of the current key, which is parsed when it is first used."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from pyspark.errors import PySparkRuntimeError
from pyspark.sql.streaming import stateful_processor as api
from sparkc_shared.python39 import zip

from . import catalog, codec
from .store import NEVER, Figure, Store

EXPIRY, ROW, KEY = range(3)  # of an item


def write_items(store: Store, key: bytes, schema_number: int, items: list[Any]) -> None:
    expiry = NEVER if items[0][EXPIRY] is None else min(item[EXPIRY] for item in items)
    store.put(key, codec.dumps((schema_number, items)), expiry)


def without_expired(store: Store, items: list[Any], now_ms: int) -> list[Any]:
    live = [item for item in items if item[EXPIRY] > now_ms]
    store.figures[Figure.EXPIRED_VALUES] += len(items) - len(live)
    return live


class Variable:
    kind = ""

    def __init__(self, store: Store, name: str, now_ms: int, ttl_ms: int) -> None:
        self._store = store
        self._name = name
        self._now_ms = now_ms
        self._expiry = now_ms + ttl_ms if ttl_ms else None  # of what is written in this batch
        self._key: bytes | None = None
        self._stored: bytes | None = None
        self._items: Any = None
        self._is_changed = False
        self.is_deleted = False

    def declare(self, names: catalog.Catalog, key: Any, value: Any) -> None:
        self.prefix, self._schemas = names.declare(self._name, self.kind, self._expiry is not None, key, value)
        self._rows = codec.RowCodec(value)
        self._keys = codec.RowCodec(key, is_key=True) if key else None

    def enter(self, key: bytes | None, stored: bytes | None) -> None:
        self._key = key
        self._stored = stored
        self._items = None
        self._is_changed = False

    def _parse(self, stored: bytes) -> Any:
        number, items = codec.loads(stored)
        if number != len(self._schemas) - 1:
            evolve = catalog.evolution(self._schemas[number], self._schemas[-1])
            items = [(item[EXPIRY], evolve(item[ROW]), *item[KEY:]) for item in items]
        if self._expiry is None:
            return items
        live = without_expired(self._store, items, self._now_ms)
        self._is_changed = len(live) < len(items)
        return live

    def _check(self, action: str) -> None:
        if self._key is not None:
            return
        reason = "it has been deleted" if self.is_deleted else "there is no key in init() and close()"
        raise PySparkRuntimeError(f"Error {action.format(self.kind)}: {self._name} cannot be used, since {reason}.")

    def _index(self, items: list[Any]) -> Any:
        return items

    def _list(self) -> Any:
        return self._items

    def _read(self, action: str = "getting {} state") -> Any:
        if self._items is None:
            self._check(action)
            self._items = self._index(self._parse(self._stored) if self._stored else [])
        return self._items

    def _note(self, figure: Figure, n_items: int) -> None:
        """As in Spark, each call counts, though the entry is written once."""
        self._store.figures[figure] += n_items
        self._is_changed = True

    def _replace(self, rows: Iterable[Any]) -> None:
        self._check("updating {} state")
        self._items = self._index([(self._expiry, self._rows.store(row)) for row in rows])
        self._note(Figure.UPDATED, len(self._items))

    def exists(self) -> bool:
        return bool(self._read("checking {} state exists"))

    def clear(self) -> None:
        self._note(Figure.REMOVED, len(self._read("clearing {} state")))
        self._replace(())

    def save(self) -> None:
        if not self._is_changed or self._key is None:
            return
        if self._items:
            write_items(self._store, self.prefix + self._key, len(self._schemas) - 1, self._list())
        elif self._stored:
            self._store.remove(self.prefix + self._key)


class ValueState(Variable, api.ValueState):  # type: ignore[misc]
    kind = "value"

    def get(self) -> Any:
        items = self._read()
        return self._rows.load(items[0][ROW]) if items else None

    def update(self, newValue: Any) -> None:
        self._replace((newValue,))


class ListState(Variable, api.ListState):  # type: ignore[misc]
    kind = "list"

    def _check_rows(self, rows: Iterable[Any]) -> list[Any]:
        if not (listed := list(rows)):
            raise PySparkRuntimeError(
                f"[ILLEGAL_STATE_STORE_VALUE.EMPTY_LIST_VALUE] Cannot write an empty list to {self._name}. Use clear()."
            )
        return listed

    def get(self) -> Iterator[Any]:
        return map(self._rows.load, [item[ROW] for item in self._read()])

    def put(self, newState: Iterable[Any]) -> None:
        self._replace(self._check_rows(newState))

    def appendValue(self, newState: Any) -> None:
        self.appendList((newState,))

    def appendList(self, newState: Iterable[Any]) -> None:
        items = [(self._expiry, self._rows.store(row)) for row in self._check_rows(newState)]
        self._read("updating {} state").extend(items)
        self._note(Figure.UPDATED, len(items))


class MapState(Variable, api.MapState):  # type: ignore[misc]
    kind = "map"
    _keys: Any

    def _index(self, items: list[Any]) -> Any:
        return {item[KEY]: item for item in items}

    def _list(self) -> Any:
        return list(self._items.values())

    def _text(self, key: Any) -> str:
        return codec.to_text(self._keys.store(key))

    def _load_key(self, text: str) -> Any:
        return self._keys.load(codec.loads(text.encode()))

    def getValue(self, key: Any) -> Any:
        item = self._read().get(self._text(key))
        return self._rows.load_row(item[ROW]) if item else None

    def containsKey(self, key: Any) -> bool:
        return self._text(key) in self._read()

    def updateValue(self, key: Any, value: Any) -> None:
        text = self._text(key)
        self._read("updating {} state")[text] = (self._expiry, self._rows.store(value), text)
        self._note(Figure.UPDATED, 1)

    def removeKey(self, key: Any) -> None:
        if self._read("updating {} state").pop(self._text(key), None):
            self._note(Figure.REMOVED, 1)

    def iterator(self) -> Iterator[tuple[Any, Any]]:
        return zip(self.keys(), self.values(), strict=True)

    def keys(self) -> Iterator[Any]:
        return map(self._load_key, list(self._read()))

    def values(self) -> Iterator[Any]:
        return map(self._rows.load, [item[ROW] for item in self._read().values()])
