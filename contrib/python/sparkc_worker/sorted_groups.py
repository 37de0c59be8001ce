"""Finds the groups in rows that the engine has sorted by their keys, so that it never holds a whole one.

A row has the keys, whether it is of the first DataFrame, and the columns of each DataFrame. What comes out is what the
engine sends for keys that it cannot sort: a row for each group, with a list of structs for each DataFrame.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
from sparkc_shared.python39 import zip

from .job import Job


def _flags(booleans: Any) -> Any:
    return booleans.fill_null(False).to_numpy(zero_copy_only=False)


def _differ(xs: Sequence[Any], ys: Sequence[Any], rows: int) -> Any:
    """Row by row, as grouping compares: null equals null, and NaN equals NaN."""
    import pyarrow.compute as pc  # not at the start of every worker

    differ = np.zeros(rows, bool)
    for x, y in zip(xs, ys, strict=True):
        differ |= _flags(pc.xor(x.is_null(), y.is_null()))
        if pa.types.is_struct(x.type):
            differ |= _differ(x.flatten(), y.flatten(), rows)
        elif pa.types.is_floating(x.type):
            differ |= _flags(pc.and_not(pc.not_equal(x, y), pc.and_(x.is_nan(), y.is_nan())))
        else:
            differ |= _flags(pc.not_equal(x, y))
    return differ


def _as_lists(schemas: Sequence[Sequence[str]], rows: Any, bounds: Any) -> Iterator[Any]:
    """`rows` are without their keys."""
    start = 1
    for side, names in enumerate(schemas):
        structs, offsets = rows.select(range(start, start + len(names))).to_struct_array(), bounds
        start += len(names)
        if len(schemas) > 1:
            is_own = _flags(rows[0]) == (side == 0)
            structs, offsets = structs.filter(is_own), np.concatenate(([0], np.cumsum(is_own)))[bounds]
        yield pa.ListArray.from_arrays(pa.array(offsets, pa.int32()), structs)


def _numbered(job: Job) -> Iterator[tuple[int, Any]]:
    """The last group of a batch may go on in the next one. Its parts have one number."""
    n_keys = int(job.functions[0].record["keys"])
    number, last = 0, None
    for batch in job.batches():
        keys, n = batch.columns[:n_keys], batch.num_rows
        starts = np.flatnonzero(_differ([key[1:] for key in keys], [key[:-1] for key in keys], n - 1)) + 1
        bounds = np.concatenate(([0], starts, [n]))
        lists = _as_lists(job.functions[0].inputs, batch.select(range(n_keys, batch.num_columns)), bounds)
        columns = [*(key.take(bounds[:-1]) for key in keys), *lists]
        groups = pa.RecordBatch.from_arrays(columns, [f"_{i}" for i in range(len(columns))])
        if last is not None and not _differ(last, [key[:1] for key in keys], 1)[0]:
            yield number, groups[:1]
            groups = groups[1:]
        for part in filter(len, (groups[:-1], groups[-1:])):
            number += 1
            yield number, part
        last = [key[-1:] for key in keys]


def read(job: Job) -> Iterator[tuple[Any, Iterator[Any]]]:
    """Batches of groups. One that has a single group may be only its beginning, and comes with the further parts.

    Those are read on demand, and skipped when the next batch is taken.
    """
    numbered = _numbered(job) if job.functions[0].record.all("sorted") else enumerate(job.batches())
    for _, run in itertools.groupby(numbered, lambda pair: pair[0]):
        parts = (part for _, part in run)
        yield next(parts), parts
