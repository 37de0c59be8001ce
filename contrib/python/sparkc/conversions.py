"""Values, names and expressions that classic PySpark converts in another way than the Connect client does."""

from __future__ import annotations

import contextlib
import functools
import warnings
from collections.abc import Callable
from typing import Any

import pandas as pd
import pyarrow as pa
from pyspark.errors import PySparkTypeError, PySparkValueError
from pyspark.sql import types
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.expressions import LiteralExpression
from pyspark.sql.connect.group import GroupedData
from pyspark.sql.connect.session import SparkSession

from .client import Client

FALLBACK = "spark.sql.execution.arrow.pyspark.fallback.enabled"
AGGREGATE_NAMES = {"mean": "avg", "average": "avg", "std": "stddev", "size": "count"}


def _patch_decimal_literals() -> None:
    """The client declares at least ten digits. Without a declaration, the server counts them."""
    serialize = LiteralExpression.to_plan

    def to_plan(self: Any, session: Any) -> Any:
        expression = serialize(self, session)
        if self._value is not None and isinstance(self._dataType, types.DecimalType) and isinstance(session, Client):
            expression.literal.decimal.ClearField("precision")
        return expression

    LiteralExpression.to_plan = to_plan


def _with_classic_names(aggregate: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(aggregate)
    def agg(self: Any, *exprs: Any) -> Any:
        df = self._df if isinstance(self, GroupedData) else self
        if len(exprs) == 1 and isinstance(exprs[0], dict) and isinstance(df._session._client, Client):
            exprs = ({column: AGGREGATE_NAMES.get(name.lower(), name) for column, name in exprs[0].items()},)
        return aggregate(self, *exprs)

    return agg


def _python_value(value: Any, zone: str | None) -> Any:
    """A timestamp without a time zone gets `zone`."""
    if value is pd.NaT or value is pd.NA:
        return None
    if isinstance(value, pd.Timestamp):
        if zone and value.tzinfo is None:
            value = value.tz_localize(zone, ambiguous=False)
        return value.to_pydatetime(warn=False)
    return value.to_pytimedelta() if isinstance(value, pd.Timedelta) else value


def _from_pandas_rows(session: Any, data: Any, schema: Any, verify: bool) -> Any:
    if isinstance(schema, str):
        schema = session._parse_ddl(schema)
    zones = [session.conf.get("spark.sql.session.timeZone")] * len(data.columns)
    is_typed = isinstance(schema, types.StructType)
    if is_typed and len(schema) == len(zones):
        zones = [None if isinstance(f.dataType, types.TimestampNTZType) else zones[0] for f in schema]
    rows = [tuple(map(_python_value, row, zones)) for row in data.astype(object).itertuples(index=False, name=None)]
    if is_typed and verify:
        verify_row = types._make_type_verifier(schema)
        for row in rows:
            verify_row(row)
    return session.createDataFrame(rows, [str(name) for name in data.columns] if schema is None else schema)


def _patch_pandas_input() -> None:
    """What Arrow cannot convert, such as a column of mixed types, is converted row by row."""
    create = SparkSession.createDataFrame

    @functools.wraps(create)
    def createDataFrame(
        self: Any, data: Any, schema: Any = None, samplingRatio: float | None = None, verifySchema: bool | None = None
    ) -> Any:
        try:
            return create(self, data, schema, samplingRatio, verifySchema)
        except (PySparkTypeError, PySparkValueError, pa.ArrowException) as e:
            has_rows = isinstance(data, pd.DataFrame) and not data.empty
            if not has_rows or not isinstance(self._client, Client) or self.conf.get(FALLBACK).lower() != "true":
                raise
            warnings.warn(f"createDataFrame converts row by row, because Arrow failed: {e}", stacklevel=2)
        return _from_pandas_rows(self, data, schema, verifySchema is not False)

    SparkSession.createDataFrame = createDataFrame


def _allow_deep_expressions() -> None:
    """Protobuf copies a message by parsing it, and by default stops at 100 levels: a sum of 50 columns."""
    with contextlib.suppress(ImportError):  # the pure Python implementation copies without parsing
        from google._upb._message import SetAllowOversizeProtos

        SetAllowOversizeProtos(True)


def patch() -> None:
    _patch_decimal_literals()
    DataFrame.agg = _with_classic_names(DataFrame.agg)
    GroupedData.agg = _with_classic_names(GroupedData.agg)
    _patch_pandas_input()
    _allow_deep_expressions()
