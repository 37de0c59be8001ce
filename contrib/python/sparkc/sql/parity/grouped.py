"""The methods of GroupedData."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Sequence
from typing import Any

from pyspark.sql import types
from pyspark.sql.connect import functions as F

from .support import Method, plain

AGGREGATE_NAMES = {"mean": "avg", "average": "avg", "std": "stddev", "size": "count"}
INT_MASK = 0xFFFFFFFF
SCALA_SMALL_MAP_MAX = 4  # up to here, a Map keeps the order of insertion
TRIE_BITS = 5


def _java_hash(text: str) -> int:
    return functools.reduce(
        lambda h, unit: (31 * h + unit) & INT_MASK, memoryview(text.encode("utf-16")[2:]).cast("H"), 0
    )


def _scala_hash(text: str) -> int:
    h = _java_hash(text)
    h = (h + ~(h << 9)) & INT_MASK
    h = (h ^ h >> 14) * 17 & INT_MASK
    return h ^ h >> 10


def _in_trie_order(keys: list[str], shift: int = 0) -> list[str]:
    """A node of Scala's HashMap lists its own keys before those of its children."""
    if len(keys) == 1 or not INT_MASK >> shift:
        return keys

    def slot(key: str) -> int:
        return _scala_hash(key) >> shift & (1 << TRIE_BITS) - 1

    slots = [list(group) for _, group in itertools.groupby(sorted(keys, key=slot), slot)]
    return [key for each in sorted(slots, key=lambda s: len(s) > 1) for key in _in_trie_order(each, shift + TRIE_BITS)]


def in_jvm_order(keys: list[str]) -> list[str]:
    """A dictionary becomes a Java HashMap and then a Scala Map, and programs use the resulting columns by position."""
    keys = sorted(keys, key=lambda key: (_java_hash(key) ^ _java_hash(key) >> 16) % 16)
    return keys if len(keys) <= SCALA_SMALL_MAP_MAX else _in_trie_order(keys)


def agg(stock: Method, grouped: Any, *exprs: Any) -> Any:
    if len(exprs) != 1 or not isinstance(names := exprs[0], dict):
        return stock(*exprs)
    return stock({key: AGGREGATE_NAMES.get(names[key].lower(), names[key]) for key in in_jvm_order(list(names))})


def agg_of_all(stock: Method, df: Any, *exprs: Any) -> Any:
    return df.groupBy().agg(*exprs) if exprs else stock()


def numeric_agg(stock: Method, grouped: Any, function: str, cols: Sequence[str]) -> Any:
    """The client would look the names up by itself, in their exact spelling."""
    if set(cols) <= set(grouped._df.columns) or not all(isinstance(name, str) for name in cols):
        return stock(function, cols)
    if not all(isinstance(field.dataType, types.NumericType) for field in grouped._df.select(*cols).schema):
        return stock(function, cols)
    return grouped.agg(*map(getattr(F, function), cols))


def pivot(stock: Method, grouped: Any, pivot_col: str, values: Any = None) -> Any:
    pivoted = stock(pivot_col)
    if values is None or isinstance(values, str):
        return pivoted if values is None else stock(pivot_col, values)
    pivoted._pivot_values = [F.lit(plain(value)) for value in values]
    if not pivoted._pivot_values:  # the protocol has no empty list: the server would search for the values
        pivoted.agg = pivoted._numeric_agg = lambda *ignored: grouped.agg({})
    return pivoted
