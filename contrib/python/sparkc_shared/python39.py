"""Functions of Python 3.10 that 3.9 lacks. tests/python/test_python39.py checks their imports."""

from __future__ import annotations

import builtins
import itertools
import sys
from collections.abc import Iterable, Iterator
from typing import Any

__all__ = ["pairwise", "zip"]

if sys.version_info >= (3, 10):
    from builtins import zip  # noqa: UP029
    from itertools import pairwise
else:
    _END = object()

    def _zip_strictly(iterables: Iterable[Iterable[Any]]) -> Iterator[tuple[Any, ...]]:
        """An argument that has ended gives _END once. Only the last row is searched, so zip keeps its speed."""
        ended: list[None] = []

        def end() -> Iterator[object]:
            ended.append(None)
            yield _END

        for row in builtins.zip(*(itertools.chain(each, end()) for each in iterables)):
            if ended:
                if len(ended) < len(row):
                    raise ValueError("zip() has arguments of different lengths")
                return
            yield row

    def zip(*iterables: Iterable[Any], strict: bool = False) -> Iterator[tuple[Any, ...]]:
        return _zip_strictly(iterables) if strict else builtins.zip(*iterables)

    def pairwise(values: Iterable[Any]) -> Iterator[tuple[Any, Any]]:
        firsts, seconds = itertools.tee(values)
        next(seconds, None)
        return builtins.zip(firsts, seconds)
