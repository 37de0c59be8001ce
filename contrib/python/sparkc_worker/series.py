"""Shortcuts in PySpark's conversions between Arrow and pandas, for columns of numbers and strings.

PySpark's cost several times as much for each batch as a simple function does. What a shortcut does not recognize goes
to them, so they still make all coercions and errors.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
from pyspark.sql import types
from sparkc_shared import versions
from sparkc_shared.patching import replace
from sparkc_shared.python39 import zip

conversion = versions.module("pyspark.sql.conversion")

NUMBERS = {
    types.BooleanType: np.dtype("bool"),
    types.ByteType: np.dtype("int8"),
    types.ShortType: np.dtype("int16"),
    types.IntegerType: np.dtype("int32"),
    types.LongType: np.dtype("int64"),
    types.FloatType: np.dtype("float32"),
    types.DoubleType: np.dtype("float64"),
}
ARROW_NUMBERS = {pa.from_numpy_dtype(dtype).id for dtype in NUMBERS.values()}


def _from_numbers(values: Any) -> Any:
    has_nan = values.dtype.kind == "f" and np.isnan(values).any()
    return pa.array(values, from_pandas=bool(has_nan))


def _from_strings(values: Any) -> Any:
    import pandas as pd

    if not isinstance(values.dtype, pd.StringDtype) and not (type(values) is np.ndarray and values.dtype == object):
        return None
    try:
        array = pa.array(values, pa.string(), from_pandas=True)
    except (pa.ArrowException, ValueError):
        return None
    return array if isinstance(array, pa.Array) and array.type == pa.string() else None


def _from_values(values: Any, t: Any) -> Any:
    if type(t) is types.StringType:
        return _from_strings(values)
    is_exact = type(values) is np.ndarray and type(t) in NUMBERS and values.dtype == NUMBERS[type(t)]
    return _from_numbers(values) if is_exact else None


def _from_columns(columns: Iterable[Any], schema: Any) -> list[Any] | None:
    arrays = []
    for values, field in zip(columns, schema.fields, strict=True):
        if (array := _from_values(values, field.dataType)) is None:
            return None
        arrays.append(array)
    return arrays or None


def from_frame(frame: Any, schema: Any) -> list[Any] | None:
    """The columns of a DataFrame that has the schema's names and types, or None. They may share its memory."""
    import pandas as pd

    names = schema.names
    if type(frame) is not pd.DataFrame or frame.columns.tolist() != names or len(set(names)) < len(names):
        return None
    if hasattr(frame, "_iter_column_arrays"):  # private, but it makes no Series
        return _from_columns(frame._iter_column_arrays(), schema)
    return _from_columns((column.values for _, column in frame.items()), schema)


def _from_pandas(data: Any, schema: Any) -> list[Any] | None:
    import pandas as pd

    if not isinstance(data, Sequence):
        return from_frame(data, schema)
    if len(data) != len(schema) or any(type(each) is not pd.Series for each in data):
        return None
    return _from_columns((each.values for each in data), schema)


def _in_one_chunk(data: Any) -> Any:
    """pandas 3 keeps strings in Arrow's chunks, and PySpark cannot convert a column that has several."""
    import pandas as pd

    if isinstance(data, Sequence):
        return list(map(_in_one_chunk, data))
    if isinstance(data, pd.DataFrame):
        for i, (_, column) in enumerate(data.items()):
            if (joined := _in_one_chunk(column)) is not column:
                data = data.copy(deep=False)
                data.isetitem(i, joined.array)
    elif isinstance(data, pd.Series) and getattr(getattr(data.array, "_pa_array", None), "num_chunks", 0) > 1:
        return pd.Series(pd.array(data.array._pa_array.combine_chunks(), data.dtype), data.index, name=data.name)
    return data


def _patch_to_arrow(owner: Any) -> None:
    convert = owner.convert

    def shortcut(data: Any, schema: Any, **options: Any) -> Any:
        arrays = None if options.get("prefers_large_types") else _from_pandas(data, schema)
        if arrays:
            return pa.RecordBatch.from_arrays(arrays, schema.names)
        return convert(_in_one_chunk(data), schema, **options)

    replace(owner, "convert", staticmethod(shortcut))


def _to_series(array: Any, name: str) -> Any:
    import pandas as pd

    values = array.to_numpy(zero_copy_only=False)
    values = values if values.flags.writeable else values.copy()
    if pd.__version__.partition(".")[0] not in ("2", "3"):
        return pd.Series(values, name=name, copy=False)
    # These are private, but the constructor's checks take as long as an operation on the whole batch.
    manager = pd.core.internals.SingleBlockManager.from_array(values, pd.RangeIndex._simple_new(range(len(values))))
    series = pd.Series._from_mgr(manager, manager.axes)
    series._name = name
    return series


def _patch_to_pandas(owner: Any) -> None:
    convert = owner.to_pandas

    def shortcut(batch: Any, *arguments: Any, **options: Any) -> Any:
        columns = batch.columns
        is_usual = not arguments and options.get("schema") is None and not options.get("prefer_int_ext_dtype")
        if is_usual and columns and all(array.type.id in ARROW_NUMBERS for array in columns):
            return list(map(_to_series, columns, batch.schema.names))
        return convert(batch, *arguments, **options)

    replace(owner, "to_pandas", staticmethod(shortcut))


def install() -> None:
    _patch_to_arrow(conversion.PandasToArrowConversion)
    _patch_to_pandas(conversion.ArrowBatchTransformer)
