"""The session, its settings, its catalog and its readers."""

from __future__ import annotations

import warnings
from collections.abc import Callable, Mapping
from typing import Any

import pandas as pd
import pyarrow as pa
from pyspark.errors import AnalysisException
from pyspark.sql import Column
from pyspark.sql.connect import expressions, proto
from pyspark.sql.connect import plan as plans
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.pandas.types import to_arrow_type
from pyspark.sql.sql_formatter import SQLStringFormatter
from pyspark.sql.types import IntegralType, StructType
from pyspark.sql.utils import to_str

from ..spelling import reference, string_literal
from .plans import Query

CACHE_THRESHOLD = "spark.sql.session.localRelationCacheThreshold"


class _Formatter(SQLStringFormatter):  # type: ignore[misc]
    def _convert_value(self, val: Any, field_name: str) -> Any:
        if isinstance(val, str):
            return string_literal(val)
        if not isinstance(val, Column):
            return super()._convert_value(val, field_name)
        if not isinstance(val._expr, expressions.ColumnReference):
            raise ValueError(f"{val} in {field_name} should be a plain column reference such as `df.col`")
        return reference(val._expr._unparsed_identifier, is_resolved=True)


def sql(session: Any, sqlQuery: str, args: Any = None, **kwargs: Any) -> Any:
    formatter = _Formatter(session)
    try:
        query = Query(formatter.format(sqlQuery, **kwargs) if kwargs else sqlQuery, args)
        _, properties = session.client.execute_command(query.command(session.client))
        result = properties.get("sql_command_result")
        return DataFrame(query if result is None else plans.CachedRelation(result), session)
    finally:
        formatter.clear()


def _narrowed(column: Any, field: Any) -> Any:
    """Outside ANSI mode the server would truncate a number that does not fit."""
    return column.cast(to_arrow_type(field.dataType)) if isinstance(field.dataType, IntegralType) else column


def accepting_arrow(create: Callable[..., Any]) -> Callable[..., Any]:
    def createDataFrame(
        self: Any, data: Any, schema: Any = None, samplingRatio: Any = None, verifySchema: Any = None
    ) -> Any:
        """parity/local_data.py acts on the last two."""
        if not isinstance(data, pa.Table):
            return create(self, data, schema)
        is_struct = isinstance(schema, StructType)
        if is_struct and len(schema) == data.num_columns > 0:
            data = pa.table(list(map(_narrowed, data.columns, schema)), data.column_names)
        plan = plans.LocalRelation(data, schema.json() if is_struct else None)
        if data.nbytes >= int(self.conf.get(CACHE_THRESHOLD)):
            plan = plans.CachedLocalRelation(self._cache_local_relation(plan))
        return DataFrame(plan, self) if is_struct or not schema else DataFrame(plan, self).toDF(*schema)

    return createDataFrame


def set_all(conf: Any, settings: Mapping[str, str], silent: bool) -> None:
    for key, value in settings.items():
        try:
            conf.set(key, value)
        except AnalysisException as error:
            if not silent:
                raise
            if conf.get(key, None) != value:
                warnings.warn(f"Failed to set {key}: {error}", stacklevel=1)


def get_all(conf: Any) -> dict[str, str]:
    return dict(conf._client.config(proto.ConfigRequest.Operation(get_all={})).pairs)


def catalog_rows(catalog: Any, plan: Any) -> Any:
    """Python's values, where toPandas would give NumPy's."""
    table, _ = DataFrame(plan, catalog._sparkSession)._to_table()
    return pd.DataFrame([list(row.values()) for row in table.to_pylist()], dtype=object)


def option_as_text(stock: Callable[..., Any], reader: Any, key: str, value: Any) -> Any:
    """Readers would send True as "True"."""
    return stock(reader, key, to_str(value))


def parse_ddl(session: Any, ddl: str) -> Any:
    return session.client._analyze(method="ddl_parse", ddl_string=ddl).parsed


def create_external_table(
    catalog: Any, tableName: str, path: str | None = None, source: str | None = None, schema: Any = None, **options: str
) -> Any:
    warnings.warn("createExternalTable is deprecated since Spark 2.2, please use createTable.", FutureWarning, 3)
    return catalog.createTable(tableName, path, source, schema, **options)
