"""Broadcast variables, loaded when a function that refers to one is unpickled, and kept for the worker's later jobs."""

from __future__ import annotations

import gc
import os
import pickle
import sys
from typing import Any, NamedTuple

from pyspark.errors import PySparkRuntimeError

from . import artifacts
from .protocol import Channel

# Of the variables that the last job did not use, by the size of their pickles.
SPARE_BYTES = 256 << 20
SPARE_MAX = 64


class Broadcast:
    """For pyspark-client."""

    _value: Any

    def __init__(self, *, path: str) -> None:
        self._path = path

    @property
    def value(self) -> Any:
        return self._value


class _Loaded(NamedTuple):
    variable: Any
    path: str
    size: int


class Broadcasts:
    def __init__(self, channel: Channel) -> None:
        self._channel = channel
        self._class = artifacts.stock_class("broadcast", Broadcast)
        self._used: dict[int, _Loaded] = {}  # by the job
        self._spare: dict[int, _Loaded] = {}  # the least recently used first
        vars(sys.modules["pyspark.broadcast"])["_from_digest"] = self._from_digest

    def begin_job(self) -> None:
        room = SPARE_BYTES
        kept: list[tuple[int, _Loaded]] = []
        for number, loaded in reversed(self._spare.items()):
            if loaded.size <= room and len(kept) < SPARE_MAX:
                kept.append((number, loaded))
                room -= loaded.size
        known = [*reversed(kept), *self._used.items()]
        self._spare = {number: loaded for number, loaded in known if os.path.exists(loaded.path)}
        self._used = {}

    def _load(self, number: int, path: str) -> _Loaded:
        """Each download has another path, so the same one means that the variable has not been unpersisted."""
        if (spare := self._spare.pop(number, None)) and spare.path == path:
            return spare
        variable = self._class(path=path)
        with open(path, "rb") as file:
            collects = gc.isenabled()
            gc.disable()  # it would search the growing value again and again
            try:
                variable._value = pickle.load(file)
            finally:
                if collects:
                    gc.enable()
            return _Loaded(variable, path, file.tell())

    def _from_digest(self, number: int, digest: str) -> Any:
        if number not in self._used:
            try:
                self._used[number] = artifacts.with_copy(self._channel, digest, lambda path: self._load(number, path))
            except artifacts.Unknown:
                raise PySparkRuntimeError(
                    f"[BROADCAST_VARIABLE_NOT_LOADED] Attempted to use Broadcast({number}) after it was destroyed "
                    "or its SparkContext was stopped."
                ) from None
        return self._used[number].variable
