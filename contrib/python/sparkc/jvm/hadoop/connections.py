"""A pool of `sparkc storage` processes: programs get a FileSystem for each call and never close it."""

from __future__ import annotations

import atexit
import contextlib
import os
import threading
from collections.abc import Iterator, Mapping

from sparkc_shared.storage import Storage, StorageError, WritingStorage

from sparkc.base.binary import find_binary

IDLE_MAX = 8

_lock = threading.Lock()
_idle: list[tuple[object, Storage]] = []  # the oldest first


def _take(key: object) -> Storage | None:
    with _lock:
        for i in reversed(range(len(_idle))):
            if _idle[i][0] == key and _idle[i][1].is_running:
                return _idle.pop(i)[1]
    return None


def _trim(most: int) -> None:
    with _lock:
        while len(_idle) > most:
            _idle.pop(0)[1].close()


@contextlib.contextmanager
def borrow(settings: Mapping[str, str] | None) -> Iterator[Storage]:
    key = settings, dict(os.environ)  # which has credentials too
    storage = _take(key) or WritingStorage(find_binary(), settings)
    is_reusable = False  # after other errors it may be amid a message or an upload
    try:
        yield storage
        is_reusable = True
    except StorageError as error:
        is_reusable = error.condition == "PATH_NOT_FOUND"
        raise
    finally:
        if is_reusable:
            with _lock:
                _idle.append((key, storage))
            _trim(IDLE_MAX)
        else:
            storage.close()


def ask(settings: Mapping[str, str] | None, *words: str) -> list[str]:
    with borrow(settings) as storage:
        return [word.decode(errors="surrogateescape") for word in storage.ask(*words)]


def _after_fork() -> None:
    global _lock
    _lock = threading.Lock()
    _idle.clear()


atexit.register(_trim, 0)
os.register_at_fork(after_in_child=_after_fork)
