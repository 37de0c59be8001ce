"""The executor's state partition (roles/executor/operators/python/store.h). Writes travel with the next request."""

from __future__ import annotations

import enum
import struct
from collections.abc import Iterator, Sequence

from ..protocol import Channel, Kind

ITEM = struct.Struct("<BIIq")
PUT, REMOVE, GET, TAKE_EXPIRED, REMOVE_PREFIX, NEXT_BATCH, FIGURES = range(7)
NEVER = (1 << 63) - 1
HELD_BYTES = 1 << 20
KEYS_PER_REQUEST = 4096

Entry = tuple[bytes, bytes, int]  # key, value, expiry


class Figure(enum.IntEnum):
    """From VALUE_VARIABLES on, the counters of roles/driver/streaming/stateful/progress.c."""

    HIDDEN = 0
    UPDATED = 1
    REMOVED = 2
    LATE = 3
    VALUE_VARIABLES = 4
    LIST_VARIABLES = 5
    MAP_VARIABLES = 6
    VALUE_TTL_VARIABLES = 7
    LIST_TTL_VARIABLES = 8
    MAP_TTL_VARIABLES = 9
    DELETED_VARIABLES = 10
    REGISTERED_TIMERS = 11
    DELETED_TIMERS = 12
    EXPIRED_TIMERS = 13
    EXPIRED_VALUES = 14


class Store:
    """This class is the state of a batch query, which lasts as long as the job."""

    is_durable = False

    def __init__(self) -> None:
        self.figures = [0] * len(Figure)
        self._entries: dict[bytes, Entry] = {}

    def get(self, keys: Sequence[bytes]) -> Iterator[bytes | None]:
        """May read ahead, so the keys that it has not come to must not be written meanwhile."""
        return (self._entries[key][1] if key in self._entries else None for key in keys)

    def put(self, key: bytes, value: bytes, expiry: int = NEVER) -> None:
        self._entries[key] = key, value, expiry

    def remove(self, key: bytes) -> None:
        self._entries.pop(key, None)

    def remove_prefix(self, prefix: bytes) -> None:
        self._entries = {key: entry for key, entry in self._entries.items() if not key.startswith(prefix)}

    def take_expired(self, time: int) -> list[Entry]:
        """Removes some of the entries that expire up to `time`; none only if there are none."""
        return [self._entries.pop(key) for key, _, expiry in list(self._entries.values()) if expiry <= time]

    def begin_batch(self) -> None:
        """Lets the executor send another batch of input."""

    def finish(self) -> None:
        """The executor commits when the job ends without an error."""


class ExecutorStore(Store):
    is_durable = True

    def __init__(self, channel: Channel) -> None:
        super().__init__()
        self._channel = channel
        self._held = bytearray()

    def _add(self, what: int, key: bytes = b"", value: bytes = b"", time: int = 0) -> None:
        self._held += ITEM.pack(what, len(key), len(value), time) + key + value

    def _flush(self) -> None:
        self._channel.send(Kind.STATE, self._held)
        self._held = bytearray()

    def _ask(self) -> Iterator[tuple[int, bytes, bytes, int]]:
        self._flush()
        answer = self._channel.answer(Kind.STATE)
        at = 0
        while at < len(answer):
            what, n_key, n_value, time = ITEM.unpack_from(answer, at)
            key_at = at + ITEM.size
            at = key_at + n_key + n_value
            yield what, answer[key_at : key_at + n_key], answer[at - n_value : at], time

    def get(self, keys: Sequence[bytes]) -> Iterator[bytes | None]:
        done = 0
        while done < len(keys):
            wanted = keys[done : done + KEYS_PER_REQUEST]
            self._held += b"".join([ITEM.pack(GET, len(key), 0, 0) + key for key in wanted])
            for what, _, value, _ in self._ask():
                done += 1
                yield value if what == PUT else None

    def put(self, key: bytes, value: bytes, expiry: int = NEVER) -> None:
        self._add(PUT, key, value, min(expiry, NEVER))
        if len(self._held) >= HELD_BYTES:
            self._flush()

    def remove(self, key: bytes) -> None:
        self._add(REMOVE, key)

    def remove_prefix(self, prefix: bytes) -> None:
        self._add(REMOVE_PREFIX, prefix)

    def take_expired(self, time: int) -> list[Entry]:
        self._add(TAKE_EXPIRED, time=time)
        return [item[1:] for item in self._ask()]

    def begin_batch(self) -> None:
        self._add(NEXT_BATCH)
        self._flush()

    def finish(self) -> None:
        self._add(FIGURES, value=struct.pack(f"<{len(Figure)}Q", *self.figures))
        self._flush()
