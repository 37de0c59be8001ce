"""Where the Connect client of delta-spark differs from its classic DeltaTable."""

from __future__ import annotations

import copy
from typing import Any

from pyspark.errors import AnalysisException
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.types import StructField, StructType

from sparkc.connection.client import Client

from .support import Method, spread


def _run(plan: Any, session: Any) -> Any:
    """The client would pass the report through pandas, which loses its types."""
    table, schema = DataFrame(plan, session)._to_table()
    return session.createDataFrame(table, schema)


def on_copy(stock: Any, builder: Any, *args: Any, **kwargs: Any) -> Any:
    """A classic merge builder never changes."""
    other = copy.copy(builder)
    vars(other).update({name: list(value) for name, value in vars(builder).items() if isinstance(value, list)})
    return stock.__func__(other, *args, **kwargs)


def without_result(stock: Method, table: Any, *args: Any, **kwargs: Any) -> None:
    stock(*args, **kwargs)


def vacuum(stock: Method, table: Any, *args: Any, **kwargs: Any) -> Any:
    stock(*args, **kwargs)
    return table._spark.createDataFrame([], StructType())


def add_columns(stock: Method, builder: Any, cols: Any) -> Any:
    """The client drops their metadata. roles/driver/connect/delta/commands.c unwraps them."""
    if not isinstance(cols, (StructType, list)) or not all(isinstance(c, StructField) for c in cols):
        return stock(cols)
    for c in cols:
        builder.addColumn("", StructType([c]), c.nullable, (c.metadata or {}).get("delta.generationExpression"))
    return builder


def table_class(stock: Any) -> type:
    class DeltaTable(stock):  # type: ignore[misc]
        def __init__(self, *args: Any, **kwargs: Any) -> None:
            super().__init__(*args, **kwargs)
            try:
                self._plan = super().toDF()._plan
            except AnalysisException as error:
                if error.getCondition() != "DELTA_SCHEMA_NOT_PROVIDED":  # a write will give the table its columns
                    raise

        def _to_proto(self) -> Any:
            """The client drops the options of `forPath`."""
            table = super()._to_proto()
            if self._hadoopConf and isinstance(self._spark._client, Client):
                table.path.hadoop_conf.update(self._hadoopConf)
            return table

        @classmethod
        def isDeltaTable(cls, sparkSession: Any, identifier: str) -> bool:
            return bool(super().isDeltaTable(sparkSession, identifier))

    return DeltaTable


def merge(stock: Method, b: Any) -> Any:
    from delta.connect.plan import MergeIntoTable

    actions = b._matchedActions, b._notMatchedActions, b._notMatchedBySourceActions
    return _run(MergeIntoTable(b._target, b._source, b._condition, *actions, b._with_schema_evolution), b._spark)


def optimize(stock: Method, builder: Any, *cols: Any) -> Any:
    from delta.connect.plan import OptimizeTable

    return _run(OptimizeTable(builder._table._to_proto(), builder._partitionFilters, spread(cols)), builder._spark)
