"""A pandas DataFrame as an Arrow table, with each column converted once.

PySpark converts a column of objects to learn its type, copies each list and dictionary in it, and converts it again.
"""

from __future__ import annotations

import decimal
import re
from typing import Any

import numpy as np
import pyarrow as pa
from pyspark.sql import types
from pyspark.sql.pandas import conversion
from pyspark.sql.pandas.types import to_arrow_schema
from sparkc_shared import releases, versions
from sparkc_shared.python39 import zip

from . import local_columns

IS_KNOWN = versions.may_imitate(releases.FROM_PANDAS)
# What pyarrow infers from Python objects that PySpark passes on as they are, and that have one form in Arrow.
SIMPLE = (pa.bool_(), pa.int64(), pa.float64(), pa.string(), pa.date32())
ONES = str.maketrans("23456789", "1" * 8)
PLAIN_NUMBER = re.compile(r"-?[01]+(\.[01]+)?")


def _is_simple(t: Any) -> bool:
    return t in SIMPLE or bool(pa.types.is_decimal128(t))


def _is_final(series: Any, array: Any) -> bool:
    """Would PySpark's second conversion give the same array?"""
    t = array.type
    classes: set[type] = {type(None)}
    if pa.types.is_struct(t) and t.num_fields and all(_is_simple(field.type) for field in t):
        classes.add(dict)
    elif pa.types.is_list(t) and _is_simple(t.value_type):
        # NumPy's scalars are converted in another way than its arrays, but strings are Python's in both.
        classes |= {list, np.ndarray} if t.value_type in (pa.string(), pa.int64()) else {list}
    else:
        return _is_simple(t)
    return set(map(type, series.to_numpy())) <= classes


def _decimals(values: list[Any]) -> Any:
    """pyarrow would ask each for its digits. The type depends only on where the zeros and the points are."""
    if set(map(type, values)) - {type(None)} != {decimal.Decimal}:
        return None
    shapes = set(" ".join(map(str, values)).translate(ONES).split()) - {"None"}
    if not all(map(PLAIN_NUMBER.fullmatch, shapes)):
        return None
    t = pa.infer_type(list(map(decimal.Decimal, shapes)))
    if not pa.types.is_decimal128(t):
        return None
    return local_columns.to_array(types.StructField("", types.DecimalType(t.precision, t.scale)), t, values)


class Columns:
    def __init__(self, data: Any) -> None:
        self._series = [series for _, series in data.items()]
        self._arrays: dict[int, Any] = {}
        self._data = data

    def infer(self) -> Any:
        """As pa.Schema.from_pandas."""
        fields = list(pa.Schema.from_pandas(self._data.iloc[:0], preserve_index=False))
        for i, series in enumerate(self._series):
            if series.dtype != object:
                fields[i] = pa.Schema.from_pandas(self._data.iloc[:, [i]], preserve_index=False).field(0)
                continue
            if (array := _decimals(series.tolist())) is None:
                array = pa.array(series, from_pandas=True)
            fields[i] = fields[i].with_type(array.type)
            if _is_final(series, array):
                self._arrays[i] = array
        return pa.schema(fields)

    def to_table(self, schema: Any, zone: str, is_safe: bool) -> Any:
        arrays = [
            self._arrays[i]
            if i in self._arrays
            else conversion.create_arrow_array_from_pandas(series, field.dataType, timezone=zone, safecheck=is_safe)
            for i, (series, field) in enumerate(zip(self._series, schema, strict=True))
        ]
        return pa.table(arrays, schema.names).cast(to_arrow_schema(schema, timezone="UTC"))
