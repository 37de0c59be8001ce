"""Functions of groups. A group is a row, with its own rows as a list of structs."""

from __future__ import annotations

import itertools
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import pyarrow as pa
from sparkc_shared.python39 import pairwise, zip

from . import sorted_groups, stock
from .job import Job
from .results import Results

# These read a group batch by batch; the others get it whole.
OVER_ITERATORS = (215, 216, 217, 254)


def lengths(lists: Any) -> list[int]:
    """A null list has no rows."""
    return lists.value_lengths().fill_null(0).to_pylist()  # type: ignore[no-any-return]


def _joined(parts: Sequence[Any]) -> Any:
    return parts[0] if len(parts) == 1 else pa.Table.from_batches(parts).combine_chunks().to_batches()[0]


def _in_batches(job: Job, parts: Iterable[Any]) -> Iterator[Any]:
    """The batches of a group begin with its first row, wherever the engine has cut it."""
    most = int(job.settings.get("spark.sql.execution.arrow.maxRecordsPerBatch", 10000))
    if job.functions[0].eval_type not in OVER_ITERATORS or most <= 0:
        is_one_batch = stock.VERSION < (4, 1) and len(job.functions[0].inputs) == 1
        yield from [_joined(list(parts))] if is_one_batch else parts
        return
    rest = None
    for part in parts:
        if rest is not None and rest.nbytes + part.nbytes > int(job.record["batch bytes"]):
            yield rest
            rest = None
        rest = part if rest is None else _joined([rest, part])
        while rest.num_rows > most:
            yield rest[:most]
            rest = rest[most:]
    yield rest


def _groups(job: Job, lists: Any, names: Sequence[str] | None, keys: Sequence[Any] = ()) -> Iterator[Any]:
    """The rows of each list as a batch, with the list's keys as its last columns."""
    columns = lists.flatten().flatten()
    names = [f"_{i}" for i in range(len(columns))] if names is None else names
    rows = stock.as_declared(job, columns, names)
    start = 0
    for i, length in enumerate(lengths(lists)):
        group = rows.slice(start, length)
        start += length
        if keys:
            positions = pa.repeat(i, length)
            all_names = [*names, *(f"_key{k}" for k in range(len(keys)))]
            group = pa.RecordBatch.from_arrays([*group.columns, *(key.take(positions) for key in keys)], all_names)
        yield group


def run_aggregate(job: Job) -> None:
    """A null stands for the list before it: the rows of a window with the same frame get one call."""
    repeats: deque[int] = deque()  # for each result that is still to come

    def groups() -> Iterator[stock.Group]:
        for batch in job.batches():
            lists = batch.column(0)
            starts = [*itertools.compress(itertools.count(), lists.is_valid().to_pylist()), len(lists)]
            repeats.extend(end - start for start, end in pairwise(starts))
            for group in _groups(job, lists.drop_null() if lists.null_count else lists, None):
                yield [_in_batches(job, [group])]

    def emit(result: Any) -> None:
        n = repeats.popleft()
        results.add([result.column(0).take(pa.repeat(0, n)) if n > 1 else result.column(0)], n)

    with Results(job) as results:
        stock.run(job, [job.functions[0].arguments], stock.Input(groups=groups()), emit)


def run_grouped_map(job: Job) -> None:
    schemas = job.functions[0].inputs
    n_keys = int(job.functions[0].record["keys"])
    wraps = job.functions[0].eval_type in (209, 215)  # applyInArrow takes a group as one column of structs
    offsets: list[int] = []
    for schema in schemas:
        n = len(schema)
        offsets += [1 + n_keys + n, n_keys, *range(n, n + n_keys), *range(n)]

    def split(batch: Any) -> Iterator[tuple[Any, ...]]:
        keys, lists = batch.columns[:n_keys], batch.columns[n_keys:]
        return zip(
            *(_groups(job, each, schema, keys) for each, schema in zip(lists, schemas, strict=True)), strict=True
        )

    def groups() -> Iterator[stock.Group]:
        for batch, further in sorted_groups.read(job):
            for first in split(batch):
                parts = itertools.chain([first], itertools.chain.from_iterable(map(split, further)))
                if len(schemas) > 1:
                    yield [list(filter(len, side)) or side[:1] for side in zip(*parts, strict=True)]
                else:
                    batches = _in_batches(job, (part for (part,) in parts))
                    yield [map(stock.as_structs, batches) if wraps else batches]

    def emit(result: Any) -> None:
        if result.num_rows:
            results.add(result.column(0).flatten(), result.num_rows)

    with Results(job) as results:
        stock.run(job, [[(offset, "") for offset in offsets]], stock.Input(groups=groups()), emit)
