"""createDataFrame of rows, pandas, NumPy and Arrow."""

from __future__ import annotations

import contextlib
import functools
import inspect
from collections.abc import Sequence
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
import pyarrow as pa
from pyspark.errors import PySparkValueError
from pyspark.errors.exceptions.connect import SparkConnectException
from pyspark.sql import DataFrame, types
from pyspark.sql.connect import functions as F
from pyspark.sql.pandas.types import from_arrow_schema
from sparkc_shared.arrow_rows import call_with_known
from sparkc_shared.optimizations import COLUMNAR_LOCAL_DATA
from sparkc_shared.python39 import zip

from sparkc.base import call_site

from . import local_columns, local_pandas, local_rows
from .support import Method, is_allowed, is_on

ARROW = "spark.sql.execution.arrow.pyspark.enabled"
FALLBACK = "spark.sql.execution.arrow.pyspark.fallback.enabled"
SAFELY = "spark.sql.execution.pandas.convertToArrowArraySafely"
DICT_AS_MAP = "spark.sql.execution.pandas.inferPandasDictAsMap"
LARGE_TYPES = "spark.sql.execution.arrow.useLargeVarTypes"
ZONE = "spark.sql.session.timeZone"
INFERENCE_SETTINGS = {
    "infer_dict_as_struct": "spark.sql.pyspark.inferNestedDictAsStruct.enabled",
    "infer_array_from_first_element": "spark.sql.pyspark.legacy.inferArrayTypeFromFirstElement.enabled",
    "infer_map_from_first_pair": "spark.sql.pyspark.legacy.inferMapTypeFromFirstPair.enabled",
}


def _prefers_ntz(session: Any) -> bool:
    return bool(session.conf.get("spark.sql.timestampType").upper() == "TIMESTAMP_NTZ")


def inference(session: Any, names: Sequence[str]) -> Method:
    """From a row to its schema. It can be pickled."""
    known = inspect.signature(types._infer_schema).parameters
    options = {name: is_on(session, key) for name, key in INFERENCE_SETTINGS.items() if name in known}
    return functools.partial(
        types._infer_schema, names=list(names) or None, prefer_timestamp_ntz=_prefers_ntz(session), **options
    )


def _sample(session: Any, rows: Sequence[Any], names: Sequence[str]) -> Sequence[Any]:
    """Rows that have the same schema as all. Merging goes by name, so it mixes the fields that share one."""
    if not is_allowed(session, COLUMNAR_LOCAL_DATA) or _prefers_ntz(session):
        return rows
    if any(
        is_on(session, INFERENCE_SETTINGS[name]) for name in ("infer_dict_as_struct", "infer_array_from_first_element")
    ):
        return rows
    if (typical := local_columns.typical_row(rows)) is None:
        return rows
    every_name = [*names, *(f"_{i + 1}" for i in range(len(names), len(typical)))]
    return [typical] if len(set(every_name)) == len(every_name) else rows


def infer_schema(session: Any, rows: Sequence[Any], names: Sequence[str]) -> Any:
    if not rows:
        raise PySparkValueError(errorClass="CANNOT_INFER_EMPTY_SCHEMA", messageParameters={})
    schema = functools.reduce(types._merge_type, map(inference(session, names), _sample(session, rows, names)))
    if types._has_nulltype(schema):
        raise PySparkValueError(errorClass="CANNOT_DETERMINE_TYPE", messageParameters={})
    return schema


def renamed(schema: Any, names: Sequence[str]) -> Any:
    """The names may be fewer than the fields."""
    if len(names) > len(schema):
        lengths = {"expected_length": str(len(names)), "actual_length": str(len(schema))}
        raise PySparkValueError(errorClass="AXIS_LENGTH_MISMATCH", messageParameters=lengths)
    pairs = zip([*names, *schema.names[len(names) :]], schema, strict=True)
    return types.StructType([types.StructField(name, field.dataType, field.nullable) for name, field in pairs])


class _Converted(NamedTuple):
    """Passes for a row through the stock method, which knows how its version uploads a table."""

    table: Any


def unless_converted(convert: Method) -> Method:
    def to_table(data: Any, *args: Any, **kwargs: Any) -> Any:
        return data[0].table if data and isinstance(data[0], _Converted) else convert(data, *args, **kwargs)

    return to_table


def _is_row(value: Any) -> bool:
    return isinstance(value, (tuple, list, dict)) or hasattr(value, "__dict__")


def _failing_when_read(df: Any, rows: local_rows.UnreadableRows) -> Any:
    def column(i: int, field: Any) -> Any:
        value = F.col(f"_{i}")
        if i in rows.of_columns:  # this form keeps the type and the nullability
            value = F.when(F.raise_error(rows.of_columns[i]).isNull(), value).otherwise(value)
        return value.alias(field.name, metadata=field.metadata)

    numbered = df.toDF(*(f"_{i}" for i in range(len(df.columns))))
    if rows.of_rows:
        numbered = numbered.where(F.raise_error(rows.of_rows).isNull())
    return numbered.select(*(column(i, field) for i, field in enumerate(df.schema)))


def _from_rows(stock: Method, session: Any, rows: list[Any], schema: Any, verifies: bool) -> Any:
    if isinstance(schema, types.DataType) and not isinstance(schema, types.StructType):
        has_rows = isinstance(schema, types.AtomicType) and all(
            isinstance(r, (tuple, list)) and len(r) == 1 for r in rows
        )
        rows, schema = rows if has_rows else list(zip(rows)), types.StructType().add("value", schema)
    elif not any(map(_is_row, rows)):
        rows = list(zip(rows))
    if not rows:
        return stock(rows, schema)
    of_rows = schema
    if not isinstance(schema, types.StructType):
        of_rows = infer_schema(session, rows, schema or ())
        schema = renamed(of_rows, schema or ())
    by_column = is_allowed(session, COLUMNAR_LOCAL_DATA)
    try:
        return stock([_Converted(local_rows.to_table(rows, of_rows, verifies, by_column))], schema)
    except local_rows.UnreadableRows as unreadable:  # without verifySchema, Spark finds them only in an action
        return _failing_when_read(stock([_Converted(unreadable.table)], schema), unreadable)


def _names_of(data: Any, given: Sequence[str] | None) -> list[str]:
    if given is None:
        return list(map(str, data.columns))
    return [*given, *(f"_{i + 1}" for i in range(len(given), len(data.columns)))]


def _from_pandas_rows(stock: Method, session: Any, data: Any, schema: Any, verifies: bool) -> Any:
    zone = session.conf.get(ZONE)
    rows = call_with_known(session._convert_from_pandas, data, schema, zone, prefer_timestamp_ntz=_prefers_ntz(session))
    rows = [tuple(None if value is pd.NA or value is pd.NaT else value for value in row) for row in rows]
    return _from_rows(stock, session, rows, _names_of(data, None) if schema is None else schema, verifies)


def _converted_once(session: Any, data: Any, schema: Any) -> tuple[Any, Any] | None:
    """The table and its schema. None leaves the data, and any error about it, to PySpark."""
    if not (local_pandas.IS_KNOWN and is_allowed(session, COLUMNAR_LOCAL_DATA)) or data.empty:
        return None
    if is_on(session, LARGE_TYPES) or is_on(session, DICT_AS_MAP):
        return None
    zone, is_safe, prefers_ntz = session.conf.get(ZONE), is_on(session, SAFELY), _prefers_ntz(session)
    with contextlib.suppress(Exception):
        columns = local_pandas.Columns(data)
        if not isinstance(schema, types.DataType):
            schema = renamed(from_arrow_schema(columns.infer(), prefers_ntz), _names_of(data, schema))
        return columns.to_table(schema, zone, is_safe), schema
    return None


def _from_pandas_by_arrow(stock: Method, session: Any, data: Any, schema: Any) -> Any:
    if converted := _converted_once(session, data, schema):
        return stock([_Converted(converted[0])], converted[1])
    if isinstance(schema, types.DataType) or data.empty:
        return stock(data, schema)
    names = _names_of(data, schema)
    if is_on(session, DICT_AS_MAP):
        return stock(data).toDF(*names)
    inferred = from_arrow_schema(pa.Schema.from_pandas(data, preserve_index=False), _prefers_ntz(session))
    return stock(data, renamed(inferred, names))


def _repeats_field(t: Any) -> bool:
    """Arrow's conversion finds the fields of a struct by their names."""
    if isinstance(t, types.StructType):
        return len(set(t.names)) < len(t) or any(_repeats_field(field.dataType) for field in t)
    return any(_repeats_field(getattr(t, part)) for part in ("elementType", "keyType", "valueType") if hasattr(t, part))


def _from_pandas(stock: Method, session: Any, data: Any, schema: Any, verifies: bool) -> Any:
    columns = schema if isinstance(schema, types.StructType) else ()
    if is_on(session, ARROW) and not any(_repeats_field(column.dataType) for column in columns):
        try:
            return _from_pandas_by_arrow(stock, session, data, schema)
        except Exception as e:
            if isinstance(e, SparkConnectException) or data.empty or not is_on(session, FALLBACK):
                raise
            call_site.warn(f"createDataFrame converts row by row, because Arrow failed: {e}")
    return _from_pandas_rows(stock, session, data, schema, verifies)


def _from_arrow(stock: Method, session: Any, data: Any, schema: Any) -> Any:
    if not len(data) and not isinstance(schema, types.DataType):
        schema = renamed(from_arrow_schema(data.schema, _prefers_ntz(session)), schema or ())
    return stock(data, schema)


def _from_numpy(stock: Method, session: Any, data: Any, schema: Any) -> Any:
    if data.ndim not in (1, 2) or (len(data) and not isinstance(schema, types.StructType)):
        return stock(data, schema)
    columns = [data] if data.ndim == 1 else list(data.T)
    names = ["value"] if len(columns) == 1 else [f"_{i + 1}" for i in range(len(columns))]
    return _from_arrow(stock, session, pa.table(columns, getattr(schema, "names", names)), schema)


def create(
    stock: Method, session: Any, data: Any, schema: Any = None, samplingRatio: Any = None, verifySchema: Any = None
) -> Any:
    """As in Spark, only the schema of an RDD is inferred from a sample."""
    verifies = verifySchema is None or bool(verifySchema)
    schema = session._parse_ddl(schema) if isinstance(schema, str) else schema
    if isinstance(data, DataFrame) or not isinstance(schema, (types.DataType, list, tuple, type(None))):
        return stock(data, schema)
    if isinstance(data, (pa.Table, np.ndarray)):
        return (_from_arrow if isinstance(data, pa.Table) else _from_numpy)(stock, session, data, schema)
    if not isinstance(data, pd.DataFrame):
        return _from_rows(stock, session, list(data), schema, verifies)
    try:
        return _from_pandas(stock, session, data, schema, verifies)
    except (TypeError, ValueError):
        if is_on(session, SAFELY):  # or the stock method would truncate what Spark refuses
            with contextlib.suppress(Exception):  # the server takes more than Spark does, such as any uint64
                return stock(data, schema)
        raise
