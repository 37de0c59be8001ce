"""Quicker equivalents of the functions that PySpark's RDD methods make for partitions.

sparkc/rdd/functions.py finds those functions while a command is pickled, and names one of this module instead, with
what the original has captured. The elements, their order and the errors stay the same.
"""

from __future__ import annotations

import bisect
import collections
import contextlib
import gc
import operator
import resource
import sys
from collections.abc import Callable, Iterable, Iterator
from itertools import chain, compress, islice, product, repeat, starmap
from typing import Any, NoReturn

import numpy as np
from pyspark import shuffle
from pyspark.serializers import pack_long
from pyspark.util import fail_on_stopiteration
from sparkc_shared.python39 import zip

from .shuffles import ATOMS, get_used_memory, portable_hash

Function = Callable[..., Any]
Pairs = Iterable[tuple[Any, Any]]

CHECK_EVERY = 1000  # elements between two looks at the memory, as in PySpark
FRAME_BYTES = 32 << 10  # about so much goes to a partition at a time; a larger pickle costs more for each element
ALLOCATIONS_MAX = 100_000  # between two runs of the garbage collector
FIRST = operator.itemgetter(0)


@contextlib.contextmanager
def fewer_collections() -> Iterator[None]:
    """A shuffle keeps millions of containers, and searching them for cycles would take half of its time.

    The interval grows only while the searches find nothing, so a function that does leave cycles is cleaned up after
    as often as ever.
    """
    usual = ours = gc.get_threshold()

    def adapt(phase: str, info: dict[str, int]) -> None:
        nonlocal ours
        if phase == "stop" and gc.get_threshold() == ours:  # or the program has chosen its own
            longer = max(min(ours[0] * 2, ALLOCATIONS_MAX), usual[0])
            ours = usual if info["collected"] else (longer, *usual[1:])
            gc.set_threshold(*ours)

    gc.callbacks.append(adapt)
    try:
        yield
    finally:
        with contextlib.suppress(ValueError):
            gc.callbacks.remove(adapt)
        if gc.get_threshold() == ours:
            gc.set_threshold(*usual)


def _fail(stop: StopIteration) -> NoReturn:
    """With the error that this version of PySpark has for a function that raises StopIteration."""

    def stopping() -> None:
        raise stop

    fail_on_stopiteration(stopping)()
    raise stop


# ---- elements ----


def _guarded(f: Function) -> Function:
    """PySpark's guard takes any arguments, which costs more than many functions do."""

    def call(value: Any) -> Any:
        try:
            return f(value)
        except StopIteration as stop:
            _fail(stop)

    return call


def mapping(f: Function) -> Function:
    return lambda _, values: map(_guarded(f), values)


def flat_mapping(f: Function) -> Function:
    return lambda _, values: chain.from_iterable(map(_guarded(f), values))


def filtering(f: Function) -> Function:
    return lambda values: filter(_guarded(f), values)


def mapping_values(f: Function) -> Function:
    def call(pair: Any) -> Any:
        try:
            return pair[0], f(pair[1])
        except StopIteration as stop:
            _fail(stop)

    return lambda _, pairs: map(call, pairs)


def flat_mapping_values(f: Function) -> Function:
    def call(pair: Any) -> Any:
        try:
            return zip(repeat(pair[0]), f(pair[1]))
        except StopIteration as stop:
            _fail(stop)

    return lambda _, pairs: chain.from_iterable(map(call, pairs))


def mapping_unguarded(f: Function) -> Function:
    return lambda _, values: map(f, values)


def sampling(sampler: Any) -> Function:
    def run(index: int, values: Iterable[Any]) -> Iterator[Any]:
        sampler.initRandomGenerator(index)
        draws = starmap(sampler._random.random, repeat(()))
        return compress(values, map(operator.lt, draws, repeat(sampler._fraction)))

    return run


# ---- shuffles ----


def _exceeds(limit_mib: float) -> bool:
    """The peak is much cheaper to ask for."""
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10 >= limit_mib and get_used_memory() >= limit_mib


def _runs(values: Iterator[Any], size: int) -> Iterator[Iterable[Any]]:
    """Each must be used up before the next is taken. Nothing is read ahead: a source may reuse what it yields."""
    for first in values:
        yield chain((first,), islice(values, size - 1))


def _merged(merger: Any, pairs: Pairs, merge: Callable[[Any, Pairs], None], stock: Function) -> Any:
    """PySpark's merger, which can spill, takes over if memory runs short."""
    rest = iter(pairs)
    for run in _runs(rest, CHECK_EVERY):
        try:
            merge(merger.data, run)
        except StopIteration as stop:
            _fail(stop)
        if _exceeds(merger.memory_limit):
            stock(rest)
            break
    return merger.items()


def _merger(create: Function | None, add: Function | None) -> Callable[[Any, Pairs], None]:
    """Without `create`, a key's first value is its combiner. Without `add`, that stays."""

    def keep_first(data: Any, pairs: Pairs) -> None:
        for key, value in pairs:
            data.setdefault(key, value)

    def merge(data: Any, pairs: Pairs) -> None:
        assert add is not None
        for key, value in pairs:
            data[key] = add(data[key], value) if key in data else value if create is None else create(value)

    return keep_first if add is None else merge


def combining(agg: Any, memory: float, serializer: Any, create: Function | None, add: Function | None) -> Function:
    def run(pairs: Pairs) -> Any:
        merger = shuffle.ExternalMerger(agg, memory * 0.9, serializer)
        return _merged(merger, pairs, _merger(create, add), merger.mergeValues)

    return run


def merging_combiners(agg: Any, memory: float, serializer: Any, add: Function | None) -> Function:
    def run(pairs: Pairs) -> Any:
        merger = shuffle.ExternalMerger(agg, memory, serializer)
        return _merged(merger, pairs, _merger(None, add), merger.mergeCombiners)

    return run


def _append(data: Any, pairs: Pairs) -> None:
    get = data.get
    for key, value in pairs:
        if (group := get(key)) is None:
            data[key] = [value]
        else:
            group.append(value)


def grouping(agg: Any, memory: float, serializer: Any) -> Function:
    def run(pairs: Pairs) -> Any:
        merger = shuffle.ExternalMerger(agg, memory * 0.9, serializer)
        return _merged(merger, pairs, _append, merger.mergeValues)

    return run


def merging_groups(agg: Any, memory: float, serializer: Any) -> Function:
    def run(pairs: Pairs) -> Any:
        merger = shuffle.ExternalGroupBy(agg, memory, serializer)
        rest, data, unchecked = iter(pairs), merger.data, 0
        for key, values in rest:
            if (group := data.get(key)) is None:
                data[key] = values
            else:
                group.extend(values)
            unchecked += len(values)
            if unchecked > CHECK_EVERY:
                unchecked = 0
                if _exceeds(memory):
                    merger.mergeCombiners(rest)
                    break
        return merger.items()

    return run


def joining() -> Function:
    def matches(tagged: Pairs) -> Iterator[Any]:
        left, right = [], []
        for side, value in tagged:
            if side == 1:
                left.append(value)
            else:
                right.append(value)
        return product(left, right)

    return matches


def _bucketing(count: int, serializer: Any, limit: float, divide: Callable[[Any, Pairs], None]) -> Function:
    """The function yields the number of a partition and pairs for it, by turns."""

    def run(_: int, pairs: Pairs) -> Iterator[bytes]:
        rest, wanted = iter(pairs), min(10 * count, CHECK_EVERY)
        while True:
            buckets: dict[int, list[Any]] = collections.defaultdict(list)
            for some in _runs(islice(rest, wanted), CHECK_EVERY):
                divide(buckets, some)
                if _exceeds(limit):
                    break
            if not buckets:
                return
            frames, held, size = len(buckets), sum(map(len, buckets.values())), 0
            for number in list(buckets):
                data = serializer.dumps(buckets.pop(number))
                size += len(data)
                yield pack_long(number)
                yield data
            wanted = max(min(2 * wanted, held * frames * FRAME_BYTES // max(size, 1)), 1)

    return run


def _portable_hashes(keys: list[Any]) -> Iterable[int]:
    classes = set(map(type, keys))
    if classes <= ATOMS:
        return map(hash, keys)
    if classes != {tuple} or len(set(map(len, keys))) > 1:
        return map(portable_hash, keys)
    items, width = list(chain.from_iterable(keys)), len(keys[0])
    of_items = np.fromiter(_portable_hashes(items), np.int64, len(items)).view(np.uint64)
    hashes = np.full(len(keys), 0x345678, np.uint64)
    for i in range(width):
        hashes = (hashes ^ of_items[i::width]) * np.uint64(1000003) & np.uint64(sys.maxsize)
    return (hashes ^ np.uint64(width)).tolist()  # type: ignore[no-any-return]


def partitioning(count: int, serializer: Any, limit: float, partition_of: Function) -> Function:
    def divide_by_hash(buckets: Any, pairs: Pairs) -> None:
        own = [(key, value) for key, value in pairs]
        for pair, number in zip(own, _portable_hashes(list(map(FIRST, own))), strict=False):
            buckets[number % count].append(pair)

    def divide(buckets: Any, pairs: Pairs) -> None:
        for key, value in pairs:
            buckets[partition_of(key) % count].append((key, value))

    return _bucketing(count, serializer, limit, divide_by_hash if partition_of is portable_hash else divide)


def partitioning_by_range(count: int, serializer: Any, limit: float, bounds: list[Any], ascending: bool) -> Function:
    numbers = list(range(count) if ascending else reversed(range(count)))

    def divide(buckets: Any, pairs: Pairs) -> None:
        find = bisect.bisect_left
        for key, value in pairs:
            buckets[numbers[find(bounds, key)]].append((key, value))

    return _bucketing(count, serializer, limit, divide)


def sorting(memory: float, serializer: Any, ascending: bool) -> Function:
    return lambda pairs: iter(shuffle.ExternalSorter(memory * 0.9, serializer).sorted(pairs, FIRST, not ascending))
