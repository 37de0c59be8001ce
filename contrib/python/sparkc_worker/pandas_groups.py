"""applyInPandas. PySpark converts each group by itself; this converts a batch of groups, and cuts the DataFrame."""

from __future__ import annotations

import inspect
import itertools
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import pyarrow as pa
from pyspark import worker
from pyspark.sql import types
from pyspark.util import fail_on_stopiteration
from sparkc_shared import versions
from sparkc_shared.python39 import pairwise

from . import groups, series, sorted_groups, stock
from .job import Job
from .results import Results

conversion = versions.module("pyspark.sql.conversion")

# A value of these types is converted in the same way whatever its neighbours are; of the next, unless one is null.
ALWAYS_ALIKE = (
    pa.types.is_floating,
    pa.types.is_string,
    pa.types.is_binary,
    pa.types.is_decimal,
    pa.types.is_date,
    pa.types.is_timestamp,
)
ALIKE_WITHOUT_NULLS = (pa.types.is_integer, pa.types.is_boolean)


def can_be_cut(batch: Any) -> bool:
    return all(
        any(has(array.type) for has in ALWAYS_ALIKE + (() if array.null_count else ALIKE_WITHOUT_NULLS))
        for array in batch.columns
    )


def to_series(batch: Any, conf: Any) -> Any:
    options = {"timezone": conf.timezone, "prefer_int_ext_dtype": conf.prefer_int_ext_dtype}
    table = batch if isinstance(batch, pa.Table) else pa.Table.from_batches([batch])
    return conversion.ArrowBatchTransformer.to_pandas(table, **options)


def _frames(rows: Any, lengths: Sequence[int], conf: Any) -> Iterator[Any]:
    import pandas as pd

    bounds = pairwise(itertools.accumulate(lengths, initial=0))
    if len(lengths) == 1 or not can_be_cut(rows):
        yield from (pd.concat(to_series(rows[start:end], conf), axis=1) for start, end in bounds)
        return
    whole = pd.concat(to_series(rows, conf), axis=1).copy()  # a copy has one block for each type
    for start, end in bounds:
        frame = whole.iloc[start:end].copy()
        frame.index = pd.RangeIndex(end - start)
        yield frame


def _keys(keys: Any, conf: Any) -> Iterator[tuple[Any, ...]]:
    parts = [keys] if can_be_cut(keys) else (keys.slice(i, 1) for i in range(keys.num_rows))
    for part in parts:
        columns = to_series(part, conf) if part.num_columns else []
        yield from (tuple(column.iloc[i] for column in columns) for i in range(part.num_rows))


def arrow_options(conf: Any) -> dict[str, Any]:
    return {
        "timezone": conf.timezone,
        "safecheck": conf.safecheck,
        "arrow_cast": True,
        "prefers_large_types": conf.use_large_var_types,
        "assign_cols_by_name": conf.assign_cols_by_name,
        "int_to_decimal_coercion_enabled": conf.int_to_decimal_coercion_enabled,
    }


def _to_arrow(returns: Any, conf: Any) -> Callable[[Any], list[Any]]:
    schema = types.StructType([types.StructField("_0", returns)])
    options = arrow_options(conf)

    def columns(result: Any) -> Any:
        if arrays := series.from_frame(result, returns):
            return arrays
        worker.verify_pandas_result(result, returns, conf.assign_cols_by_name, truncate_return_schema=False)
        return conversion.PandasToArrowConversion.convert([result], schema, **options).column(0).flatten()

    return columns


def run(job: Job) -> None:
    names = job.functions[0].inputs[0]
    if not names or not stock.allows_shortcuts(job):
        groups.run_grouped_map(job)
        return
    conf = stock.runner_conf(job)
    function, returns = worker.pickleSer.loads(job.functions[0].command)
    takes_key = len(inspect.getfullargspec(function).args) != 1
    call, to_arrow = fail_on_stopiteration(function), _to_arrow(returns, conf)
    with Results(job) as results:
        for batch, further in sorted_groups.read(job):
            columns = (part.columns[-1].flatten().flatten() for part in itertools.chain([batch], further))
            rows = pa.Table.from_batches([stock.as_declared(job, each, names) for each in columns])
            lengths = groups.lengths(batch.columns[-1]) if len(batch) > 1 else [len(rows)]
            keys = _keys(batch.select(range(batch.num_columns - 1)), conf)
            for frame in _frames(rows, lengths, conf):
                result = call(next(keys), frame) if takes_key else call(frame)
                del frame  # a group may be large
                results.add(to_arrow(result), len(result))
                del result
