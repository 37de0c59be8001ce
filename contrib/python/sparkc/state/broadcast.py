"""Broadcast variables: a pickle that is uploaded once, and that workers ask for by its digest.

The other side is sparkc_worker/broadcasts.py. Both define `pyspark.broadcast._from_digest`, to which pickles refer.
"""

from __future__ import annotations

import contextlib
import hashlib
import itertools
import os
import pickle
import tempfile
import types
import weakref
from typing import Any

import pyspark

from sparkc.base import files
from sparkc.base.errors import error
from sparkc.connection import uploads

from .application import Application

DIGEST_BYTES = 32  # as in roles/common/proto/artifacts.h
COMMAND_WEIGHT = 128  # enough for Client.release_collected to act

# pyspark-client has no such class.
StockBroadcast: Any = getattr(pyspark, "Broadcast", object)

_ids = itertools.count()
_live: weakref.WeakValueDictionary[int, Broadcast] = weakref.WeakValueDictionary()


def _remove(path: str, owner: int) -> None:
    if os.getpid() == owner:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)


def _digest(path: str) -> str:
    state = hashlib.blake2b(digest_size=DIGEST_BYTES)
    with open(path, "rb") as file:
        while data := file.read(uploads.CHUNK_BYTES):
            state.update(data)
    return state.hexdigest()


class Broadcast(StockBroadcast):  # type: ignore[misc]
    """The driver's handle. Its value is a copy, made when the variable was created."""

    __class_getitem__ = classmethod(types.GenericAlias)  # type: ignore[var-annotated]

    def __init__(self, application: Application, value: Any) -> None:
        self._application = application
        self._id = next(_ids)
        self._name = f"broadcasts/{self._id}"
        descriptor, self._path = tempfile.mkstemp(prefix="broadcast-", dir=files.private_directory())
        self._remove_file = weakref.finalize(self, _remove, self._path, os.getpid())
        with open(descriptor, "wb") as file:
            try:
                pickle.dump(value, file, pickle.HIGHEST_PROTOCOL)
            except (TypeError, AttributeError) as cause:
                message = f"Could not serialize broadcast: {type(cause).__name__}: {cause}"
                raise pickle.PicklingError(message) from cause
        self._digest = _digest(self._path)
        self._upload()
        _live[self._id] = self
        application.broadcasts.add(self)  # for a server that replaces this one

    def _upload(self) -> None:
        uploads.upload(self._application.session.client, self._name, self._path)

    def _check_not_destroyed(self) -> None:
        if not self._remove_file.alive:
            message = f"Attempted to use Broadcast({self._id}) after it was destroyed."
            raise error("PySparkRuntimeError", "INVALID_BROADCAST_OPERATION", message)

    def _release(self, how: str) -> None:
        self._check_not_destroyed()
        client = self._application.session.client
        if not client.is_closed:
            client.release(f"{how}:{self._name}")

    @property
    def value(self) -> Any:
        if not hasattr(self, "_value"):
            self._check_not_destroyed()
            with open(self._path, "rb") as file:
                self._value = pickle.load(file)
        return self._value

    def unpersist(self, blocking: bool = False) -> None:
        """Executors drop their copies before any later job starts, whatever `blocking` is, and may fetch it again."""
        self._release("unpersist")

    def destroy(self, blocking: bool = False) -> None:
        self._release("destroy")
        self._remove_file()
        del _live[self._id]
        self._application.broadcasts.discard(self)

    def __reduce__(self) -> tuple[Any, ...]:
        self._check_not_destroyed()
        return _from_digest, (self._id, self._digest)


class Command(Broadcast):
    """A large function. It is destroyed with the last RDD or DataFrame that has it."""

    def __del__(self) -> None:
        self._application.session.client.release_later(f"destroy:{self._name}", COMMAND_WEIGHT)


def _from_digest(number: int, digest: str) -> Broadcast:
    found = _live.get(number)
    if found is None or found._digest != digest:
        raise error("PySparkRuntimeError", "BROADCAST_VARIABLE_NOT_LOADED", f"Broadcast({number}) no longer exists.")
    return found
