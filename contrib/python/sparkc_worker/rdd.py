"""Runs a stage of an RDD as the function of a mapInArrow. sparkc/rdd/plans.py makes its plan.

A partition is a stream of PySpark's frames (a length, then that many bytes), which comes in chunks cut anywhere.
"""

from __future__ import annotations

import collections
import contextlib
import io
import itertools
import operator
import pickle
import struct
import tempfile
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

import pyarrow as pa
import pyspark
from pyspark.serializers import AutoBatchedSerializer, BatchedSerializer
from sparkc_shared.python39 import zip
from sparkc_shared.rdd_layout import MARKER, SCHEMA, Row, cut, marker, to_columns

from . import lists, rdd_files, rdd_loops, rdd_rows, tasks
from .frames import Chunks, frame, open_chunks, read_elements, read_frames

BUFFER_BYTES = 4 << 20
BATCH_ROWS = 8192
SPOOL_BYTES = 64 << 20  # more of one side of a zip or a cartesian product goes to a file

Call = tuple[Any, ...]  # a name, then arguments
Routed = Iterator[tuple[int, bytes]]  # chunks, each with the partition that it goes to


# ---- input ----


def _runs(batches: Iterable[Any]) -> Iterator[tuple[int, Any]]:
    """Slices of the batches, each with its partition and without the marker. None if that leaves no rows."""
    previous = None
    for batch in filter(len, batches):
        parts, sources = lists.to_numpy(batch.column(0)), lists.to_numpy(batch.column(1))
        starts = [0, *((parts[1:] != parts[:-1]).nonzero()[0] + 1).tolist()]
        ends = [*starts[1:], len(parts)]
        for part, source, start, end in zip(
            parts[starts].tolist(), sources[starts].tolist(), starts, ends, strict=True
        ):
            if (source == MARKER) != (part != previous):
                raise RuntimeError(f"[INTERNAL_ERROR] Partition {part} of an RDD has been divided or reordered.")
            first = start + (source == MARKER)
            previous = part
            yield part, batch.slice(first, end - first) if first < end else None


class _Partitions:
    """RDD.pipe reads in a thread of its own, which may still be at it when the next partition begins."""

    def __init__(self, batches: Iterable[Any]) -> None:
        self._lock = threading.Lock()
        self._groups = itertools.groupby(_runs(batches), operator.itemgetter(0))

    def _locked(self, items: Iterator[Any]) -> Iterator[Any]:
        def take() -> Any:
            with self._lock:
                return next(items, None)

        return iter(take, None)

    def __iter__(self) -> Iterator[tuple[int, Iterator[Any] | None]]:
        """The batches of each partition; None if it is empty."""
        for part, runs in self._locked(self._groups):
            batches = (batch for _, batch in self._locked(runs) if batch is not None)
            first = next(batches, None)
            yield part, None if first is None else itertools.chain([first], batches)


def _read_bytes(batches: Iterator[Any]) -> Chunks:
    for batch in batches:
        yield from batch.column(3).to_pylist()


def _read_arrow(batches: Iterator[Any]) -> Chunks:
    for batch in batches:
        yield frame(rdd_rows.encode(batch.select(range(3, batch.num_columns))))


def _spool_right(batches: Iterator[Any], spool: Any) -> Chunks:
    """Writes the right side, which is source 0, to `spool`, and returns the left side."""
    rows = (row for b in batches for row in zip(b.column(1).to_pylist(), b.column(3).to_pylist(), strict=True))
    left: Chunks = iter(())
    for source, chunk in rows:
        if source:
            left = itertools.chain([chunk], map(operator.itemgetter(1), rows))
            break
        spool.write(chunk)
    spool.seek(0)
    return left


def _read_zip(batches: Iterator[Any], left_width: int, right_width: int) -> Chunks:
    with tempfile.SpooledTemporaryFile(SPOOL_BYTES) as spool:
        left = read_elements(open_chunks(_spool_right(batches, spool)), left_width)
        for a, b in itertools.zip_longest(left, read_elements(spool, right_width)):
            if a is None or b is None:
                raise ValueError("Can only zip RDDs with same number of elements in each partition")
            yield a + b


def _read_cartesian(batches: Iterator[Any], left_width: int, right_width: int) -> Chunks:
    with tempfile.SpooledTemporaryFile(SPOOL_BYTES) as spool:
        for a in read_elements(open_chunks(_spool_right(batches, spool)), left_width):
            spool.seek(0)
            for b in read_elements(spool, right_width):
                yield a + b


READERS: dict[str, Callable[..., Chunks]] = {
    "bytes": _read_bytes,
    "arrow": _read_arrow,
    "zip": _read_zip,
    "cartesian": _read_cartesian,
}


# ---- steps ----


class _Unpickler(pickle.Unpickler):
    def __init__(self, pickled: bytes, shared: Sequence[Any]) -> None:
        super().__init__(io.BytesIO(pickled))
        self._shared = shared

    def persistent_load(self, reference: int | Call) -> Any:
        """A shared variable, or what takes the place of a function of PySpark."""
        if isinstance(reference, int):
            return self._shared[reference]
        return getattr(rdd_loops, reference[0])(*reference[1:])


def _apply(index: int, chunks: Chunks, command: Any, shared: Sequence[Any]) -> tuple[Iterable[Any], Any]:
    """The results of a stock command, and their serializer. Each partition gets its own copy of the closure."""
    pickled = command if isinstance(command, bytes) else command.value  # a large one is a broadcast variable
    function, _, deserializer, serializer = _Unpickler(pickled, shared).load()
    return function(index, deserializer.load_stream(open_chunks(chunks))), serializer


def _dump_growing_batches(values: Iterable[Any], serializer: Any) -> Chunks:
    iterator, size = iter(values), 1
    while batch := list(itertools.islice(iterator, size)):
        data = serializer.serializer.dumps(batch)
        yield frame(data)
        if len(data) < serializer.bestSize:
            size *= 2
        elif len(data) > serializer.bestSize * 10:
            size = max(size // 2, 1)


def _dump(values: Iterable[Any], serializer: Any) -> Chunks:
    """What serializer.dump_stream would write; but that cannot pause while the results are passed on."""
    if isinstance(serializer, AutoBatchedSerializer):
        return _dump_growing_batches(values, serializer)
    if isinstance(serializer, BatchedSerializer):
        return _dump(serializer._batched(values), serializer.serializer)
    return map(frame, map(serializer.dumps, values))


def _run_command(index: int, chunks: Chunks, command: Any, shared: Sequence[Any], is_by_element: bool) -> Chunks:
    values, serializer = _apply(index, chunks, command, shared)
    try:
        yield from _dump(values, serializer)
    finally:
        if hasattr(values, "close"):
            values.close()


def _inline(index: int, chunks: Chunks, partitions: Sequence[bytes]) -> Chunks:
    yield partitions[index]


STEPS: dict[str, Callable[..., Chunks]] = {
    "command": _run_command,
    "inline": _inline,
    "save": rdd_files.save,
    "load": rdd_files.load,
}


# ---- output ----


def _route_copies(index: int, chunks: Chunks, scale: int, count: int, stride: int) -> Routed:
    targets = range(index * scale, index * scale + count * stride, stride)
    return ((target, chunk) for chunk in chunks for target in targets)


def _route_adjacent(index: int, chunks: Chunks, before: int, after: int) -> Routed:
    return zip(itertools.repeat(((index + 1) * after - 1) // before), chunks)


def _route_keyed(index: int, chunks: Chunks) -> Routed:
    """Frames alternate between a partition's number and its records."""
    frames = read_frames(open_chunks(chunks))
    return ((int.from_bytes(key, "big"), frame(data)) for key, data in zip(frames, frames, strict=True))


def _murmur3(data: bytes, h: int) -> int:
    """Of whole words."""
    mask = 0xFFFFFFFF
    for (k,) in struct.iter_unpack("<I", data):
        k = k * 0xCC9E2D51 & mask
        h ^= (k << 15 | k >> 17) * 0x1B873593 & mask
        h = ((h << 13 | h >> 19) * 5 + 0xE6546B64) & mask
    h ^= len(data)
    h = (h ^ h >> 16) * 0x85EBCA6B & mask
    h = (h ^ h >> 13) * 0xC2B2AE35 & mask
    return h ^ h >> 16


def first_random(seed: int, bound: int) -> int:
    """The first number below `bound` that Spark's XORShift generator draws."""
    mask = (1 << 64) - 1
    low = _murmur3(seed.to_bytes(8, "big"), 0x3C074A61)
    state = _murmur3(seed.to_bytes(8, "big"), low) << 32 | low
    while True:
        state ^= state << 21 & mask
        state ^= state >> 35
        state ^= state << 4 & mask
        bits = state & 0x7FFFFFFF
        if bound & (bound - 1) == 0:
            return bits * bound >> 31
        if bits - bits % bound + bound <= 1 << 31:
            return bits % bound


def _route_round_robin(index: int, chunks: Chunks, count: int, width: int) -> Routed:
    elements = enumerate(read_elements(open_chunks(chunks), width), first_random(index, count) + 1)
    return ((position % count, element) for position, element in elements)


ROUTES: dict[str, Callable[..., Routed]] = {
    "copies": _route_copies,
    "adjacent": _route_adjacent,
    "keyed": _route_keyed,
    "round robin": _route_round_robin,
}


def _buffered(routed: Routed) -> Iterator[dict[int, bytearray]]:
    buffers: dict[int, bytearray] = collections.defaultdict(bytearray)
    size = 0
    for target, chunk in routed:
        buffers[target] += chunk
        size += len(chunk)
        if size >= BUFFER_BYTES:
            yield buffers
            buffers.clear()
            size = 0
    yield buffers


def _rows(routed: Routed, source: int) -> Iterator[Row]:
    numbers = itertools.count()
    for buffers in _buffered(routed):
        for target, data in buffers.items():
            yield from cut(target, source, numbers, data)


def _batch(rows: list[Row]) -> Any:
    *numbers, data = to_columns(rows)
    # A program's partitioner may return any kind of integer, such as NumPy's.
    arrays = [lists.from_list(list(map(int, column)), SCHEMA.types[i]) for i, column in enumerate(numbers)]
    return pa.RecordBatch.from_arrays([*arrays, lists.from_binaries(data)], schema=SCHEMA)


def _batches(rows: Iterator[Row]) -> Iterator[Any]:
    """Small partitions share one."""
    held: list[Row] = []
    size = 0
    for row in rows:
        held.append(row)
        size += len(row[3] or b"")
        if size >= BUFFER_BYTES or len(held) == BATCH_ROWS:
            yield _batch(held)
            held, size = [], 0
    if held:
        yield _batch(held)


class _Stage:
    def __init__(self, plan: dict[str, Any]) -> None:
        self._plan = plan
        self._steps: Sequence[Call] = plan["steps"]
        self._is_by_element = all(step[0] == "command" and step[-1] for step in self._steps)
        self._of_empty: list[bytes] | None = None  # what such steps make of every empty partition

    def _compute(self, part: int, batches: Iterator[Any] | None, steps: Sequence[Call]) -> Chunks:
        tasks.enter_partition(part + self._plan["offset"], self._plan["properties"])
        reader, *arguments = self._plan["reader"]
        chunks = READERS[reader](batches or iter(()), *arguments)
        for name, offset, *arguments in steps:
            chunks = STEPS[name](part + offset, chunks, *arguments)
        return chunks

    def _result(self, part: int, batches: Iterator[Any] | None) -> Chunks | None:
        if batches or not self._is_by_element:
            return self._compute(part, batches, self._steps)
        if self._of_empty is None:
            self._of_empty = list(self._compute(part, None, self._steps))
        return iter(self._of_empty) if self._of_empty else None

    def route(self, partitions: _Partitions) -> Iterator[Row]:
        name, *arguments = self._plan["route"]
        source = self._plan["source"]
        for part, batches in partitions:
            index = part + self._plan["offset"]
            yield from map(marker, range(index, *self._plan["markers"]))
            if chunks := self._result(part, batches):
                yield from _rows(ROUTES[name](index, chunks, *arguments), index if source is None else source)

    def convert(self, partitions: _Partitions) -> Iterator[Any]:
        """The last command's results become the rows of a DataFrame without being pickled."""
        _, offset, command, shared, _ = self._steps[-1]
        for part, batches in partitions:
            values, _ = _apply(part + offset, self._compute(part, batches, self._steps[:-1]), command, shared)
            yield from rdd_rows.to_batches(values, self._plan["schema"])


def run(plan: dict[str, Any], batches: Iterable[Any]) -> Iterator[Any]:
    if plan["pyspark"].split(".")[:2] != pyspark.__version__.split(".")[:2]:
        raise RuntimeError(
            f"The executor has PySpark {pyspark.__version__}, and the driver {plan['pyspark']}. The functions of RDDs "
            "contain PySpark's own code, so install the same minor version on both."
        )
    stage, partitions = _Stage(plan), _Partitions(batches)
    with rdd_loops.fewer_collections() if plan["fewer collections"] else contextlib.nullcontext():
        yield from stage.convert(partitions) if "schema" in plan else _batches(stage.route(partitions))
