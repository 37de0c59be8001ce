"""Functions of groups. The engine sends a row for each group, with its rows as a list of structs."""

from __future__ import annotations

import itertools
from collections import deque
from collections.abc import Iterator, Sequence
from typing import Any

import pyarrow as pa

from . import stock
from .job import Job
from .results import Results

# These read a group batch by batch; the others get it whole.
OVER_ITERATORS = (215, 216, 217, 254)


def lengths(lists: Any) -> list[int]:
    """A null list has no rows."""
    return lists.value_lengths().fill_null(0).to_pylist()  # type: ignore[no-any-return]


def _in_batches(job: Job, group: Any) -> list[Any]:
    most = int(job.settings.get("spark.sql.execution.arrow.maxRecordsPerBatch", 10000))
    if job.functions[0].eval_type not in OVER_ITERATORS or most <= 0 or group.num_rows <= most:
        return [group]
    return [group.slice(start, most) for start in range(0, group.num_rows, most)]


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
            repeats.extend(end - start for start, end in itertools.pairwise(starts))
            for group in _groups(job, lists.drop_null() if lists.null_count else lists, None):
                yield [_in_batches(job, group)]

    def emit(result: Any) -> None:
        n = repeats.popleft()
        results.add([result.column(0).take(pa.repeat(0, n)) if n > 1 else result.column(0)], n)

    with Results(job) as results:
        stock.run(job, [job.functions[0].arguments], stock.Input(groups=groups()), emit)


def run_grouped_map(job: Job) -> None:
    schemas = job.functions[0].inputs
    n_keys = len(job.argument_names) - len(schemas)
    wraps = job.functions[0].eval_type in (209, 215)  # applyInArrow takes a group as one column of structs
    offsets: list[int] = []
    for schema in schemas:
        n = len(schema)
        offsets += [1 + n_keys + n, n_keys, *range(n, n + n_keys), *range(n)]

    def groups() -> Iterator[stock.Group]:
        for batch in job.batches():
            keys, lists = batch.columns[:n_keys], batch.columns[n_keys:]
            sides = [_groups(job, each, schema, keys) for each, schema in zip(lists, schemas, strict=True)]
            for group in zip(*sides, strict=True):
                yield [map(stock.as_structs, _in_batches(job, g)) if wraps else _in_batches(job, g) for g in group]

    def emit(result: Any) -> None:
        if result.num_rows:
            results.add(result.column(0).flatten(), result.num_rows)

    with Results(job) as results:
        stock.run(job, [[(offset, "") for offset in offsets]], stock.Input(groups=groups()), emit)
