"""What a StatefulProcessor declares its variables with, and the timers of the current key."""

from __future__ import annotations

import operator
from collections.abc import Iterator, Sequence
from typing import Any

from pyspark.errors import PySparkRuntimeError
from pyspark.sql.streaming.stateful_processor import StatefulProcessorHandle
from sparkc_shared.python39 import zip

from . import codec, ddl
from .catalog import Catalog
from .inputs import Clock, Input
from .store import NEVER, Entry, Figure
from .variables import ListState, MapState, ValueState, Variable

TIMERS = b"t"
N_TIMED_KEYS = b"#t"
ENCODING = "spark.sql.streaming.stateStore.encodingFormat"


def _wrong_moment(operation: str, remedy: str) -> Any:
    return PySparkRuntimeError(
        "[STATEFUL_PROCESSOR_CANNOT_PERFORM_OPERATION_WITH_INVALID_HANDLE_STATE] "
        f"The processor cannot call {operation} now. Call it {remedy}."
    )


class Handle(StatefulProcessorHandle):  # type: ignore[misc]
    def __init__(self, source: Input) -> None:
        self._input = source
        self._store = source.store
        self._catalog: Catalog | None = Catalog(source.store, source.job.settings.get(ENCODING, "").lower() == "avro")
        self._variables: dict[str, Variable] = {}
        self._key: bytes | None = None
        self._stored_timers: set[int] = set()
        self.timers: set[int] = set()
        self._stored_n_timed = self._n_timed = int(next(self._store.get([N_TIMED_KEYS])) or 0)

    # ---- for the processor ----

    def _check_ttl(self, name: str, ttl_ms: int) -> None:
        if ttl_ms and self._input.clock != Clock.PROCESSING_TIME:
            raise PySparkRuntimeError(
                f"[STATEFUL_PROCESSOR_INCORRECT_TIME_MODE_TO_ASSIGN_TTL] The state variable {name} has a TTL, which "
                "requires the timeMode ProcessingTime."
            )
        if ttl_ms < 0:
            raise PySparkRuntimeError(
                f"[STATEFUL_PROCESSOR_TTL_DURATION_MUST_BE_POSITIVE] The TTL of the state variable {name} is {ttl_ms}."
            )

    def _declare(self, make: type[Variable], name: str, key: Any, value: Any, ttl: int | None) -> Any:
        ttl_ms = operator.index(ttl or 0)
        if not self._catalog:
            raise _wrong_moment(f"get{make.__name__}", "in init()")
        if name in self._variables:
            raise PySparkRuntimeError(
                f"[STATEFUL_PROCESSOR_DUPLICATE_STATE_VARIABLE_DEFINED] The state variable {name} already exists."
            )
        self._check_ttl(name, ttl_ms)
        variable = make(self._store, name, self._input.now_ms, ttl_ms)
        variable.declare(self._catalog, ddl.to_schema(key), ddl.to_schema(value))
        self._variables[name] = variable
        self._store.figures[Figure[f"{make.kind.upper()}{'_TTL' if ttl_ms else ''}_VARIABLES"]] += 1
        return variable

    def getValueState(self, stateName: str, schema: Any, ttlDurationMs: int | None = None) -> Any:
        return self._declare(ValueState, stateName, None, schema, ttlDurationMs)

    def getListState(self, stateName: str, schema: Any, ttlDurationMs: int | None = None) -> Any:
        return self._declare(ListState, stateName, None, schema, ttlDurationMs)

    def getMapState(
        self, stateName: str, userKeySchema: Any, valueSchema: Any, ttlDurationMs: int | None = None
    ) -> Any:
        return self._declare(MapState, stateName, userKeySchema, valueSchema, ttlDurationMs)

    def deleteIfExists(self, stateName: str) -> None:
        if not self._catalog:
            raise _wrong_moment("deleteIfExists", "in init()")
        self._catalog.delete(stateName)
        if variable := self._variables.pop(stateName, None):
            variable.is_deleted = True

    def _check_timers(self, operation: str) -> None:
        if self._input.clock == Clock.NONE:
            raise PySparkRuntimeError(
                "[STATEFUL_PROCESSOR_CANNOT_PERFORM_OPERATION_WITH_INVALID_TIME_MODE] "
                f"{operation} requires the timeMode ProcessingTime or EventTime."
            )
        if self._key is None:
            raise _wrong_moment(operation, "while it handles a key")

    def registerTimer(self, expiryTimestampMs: int) -> None:
        self._check_timers("registerTimer")
        if not -NEVER <= (time := operator.index(expiryTimestampMs)) <= NEVER:
            raise PySparkRuntimeError(f"Error register timer: {time} is not a time in milliseconds.")
        self.timers.add(time)
        self._store.figures[Figure.REGISTERED_TIMERS] += 1

    def deleteTimer(self, expiryTimestampMs: int) -> None:
        self._check_timers("deleteTimer")
        self.timers.discard(expiryTimestampMs)
        self._store.figures[Figure.DELETED_TIMERS] += 1

    def listTimers(self) -> Iterator[int]:
        self._check_timers("listTimers")
        return iter(sorted(self.timers))

    # ---- for processor.py ----

    def end_declarations(self) -> list[bytes]:
        """Returns the prefixes of a key's variables."""
        if self._catalog:
            self._catalog.save()
        self._catalog = None
        return [variable.prefix for variable in self._variables.values()]

    def enter(self, key: bytes | None, variables: Sequence[bytes | None], timers: bytes | None) -> None:
        self._n_timed += bool(self.timers) - bool(self._stored_timers)  # of the previous key
        self._key = key
        self._stored_timers = set(codec.loads(timers)) if timers else set()
        self.timers = self._stored_timers.copy()
        for variable, stored in zip(self._variables.values(), variables, strict=False):
            variable.enter(key, stored)

    def leave(self) -> None:
        """After the last key. As in Spark, timers are not among the rows of the state."""
        self.enter(None, [None] * len(self._variables), None)
        self._store.figures[Figure.HIDDEN] += self._n_timed + bool(self._n_timed)
        if self._n_timed == self._stored_n_timed:
            return
        if self._n_timed:
            self._store.put(N_TIMED_KEYS, codec.dumps(self._n_timed))
        else:
            self._store.remove(N_TIMED_KEYS)

    def save_variables(self) -> None:
        for variable in self._variables.values():
            variable.save()

    def timers_entry(self, key: bytes) -> Entry:
        times = sorted(self.timers)
        return TIMERS + key, codec.dumps(times), times[0]

    def save_timers(self, key: bytes) -> None:
        if self.timers == self._stored_timers:
            return
        if self.timers:
            self._store.put(*self.timers_entry(key))
        else:
            self._store.remove(TIMERS + key)
