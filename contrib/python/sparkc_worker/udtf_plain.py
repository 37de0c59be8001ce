"""A fast path for table functions with Arrow's conversions, where PySpark makes a batch for each call of `eval`.

PySpark still drives the function, but what it takes for one call is a run of calls: those that return only tuples of
numbers and strings of the declared types, which go straight to the output, and the first that returns anything else.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Any

import pyarrow as pa
from pyspark import worker
from sparkc_shared.patching import replace
from sparkc_shared.python39 import zip

PLAIN_CLASSES = {"long": int, "integer": int, "double": float, "boolean": bool, "string": str}


def has_plain_fields(schema: Any) -> bool:
    return all(field.dataType.typeName() in PLAIN_CLASSES for field in schema)


def _raising(error: Exception) -> Iterator[Any]:
    """PySpark reports an exception from a generator differently than one from the call."""
    yield from ()
    raise error


class Runs:
    def __init__(self, returns: Any, inputs: Iterator[tuple[Any, ...]], add: Callable[[list[Any]], None]) -> None:
        self._fields, self._inputs, self._add = list(returns), inputs, add
        self._plain_signatures: set[tuple[type, ...]] = set()
        self._has_ended = False

    def read(self, read_udtf: Callable[[], Any]) -> Any:
        """Calls `read_udtf` so that its result makes runs of calls."""
        original = worker.wrap_kwargs_support

        def wrap(*args: Any) -> tuple[Any, list[int]]:
            self._eval, self._offsets = original(*args)
            return self.eval, []

        replace(worker, "wrap_kwargs_support", wrap)
        try:
            return read_udtf()
        finally:
            replace(worker, "wrap_kwargs_support", original)

    def ticks(self) -> Iterator[Any]:
        """PySpark's input: a row for each run."""
        tick = pa.record_batch([pa.nulls(1, pa.bool_())], ["_0"])
        while not self._has_ended:
            yield tick

    def _is_plain(self, row: Any) -> bool:
        if type(row) is not tuple:
            return False
        signature = tuple(map(type, row))
        if signature in self._plain_signatures:
            return True
        is_plain = len(row) == len(self._fields) and all(
            field.nullable if value is None else type(value) is PLAIN_CLASSES[field.dataType.typeName()]
            for field, value in zip(self._fields, row, strict=True)
        )
        if is_plain:
            self._plain_signatures.add(signature)
        return is_plain

    def eval(self) -> Any:
        for arguments in self._inputs:
            result = self._eval(*[arguments[offset] for offset in self._offsets])
            if result is not None and not isinstance(result, Iterable):
                return result
            try:
                rows = [] if result is None else list(result)
            except Exception as error:
                return _raising(error)
            if not all(map(self._is_plain, rows)):
                return rows
            self._add(rows)
        self._has_ended = True
        return None
