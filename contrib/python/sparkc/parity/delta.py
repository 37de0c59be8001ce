"""Where the Connect client of delta-spark differs from its classic DeltaTable."""

from __future__ import annotations

import copy
import inspect
from typing import Any

from pyspark.errors import AnalysisException
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.types import StructField, StructType
from sparkc_shared.patching import replace

from ..classic.forwarding import bound
from ..client import Client
from ..dataframe import ACTION_PLANS
from ..errors import unsupported
from .override import Method, override, spread

ACTIONS = "ConvertToDelta DeleteFromTable IsDeltaTable MergeIntoTable OptimizeTable RestoreTable UpdateTable"


def _run(plan: Any, session: Any) -> Any:
    """The client would pass the report through pandas, which loses its types."""
    table, schema = DataFrame(plan, session)._to_table()
    return session.createDataFrame(table, schema)


def _on_copy(stock: Any, builder: Any, *args: Any, **kwargs: Any) -> Any:
    """A classic merge builder never changes."""
    other = copy.copy(builder)
    vars(other).update({name: list(value) for name, value in vars(builder).items() if isinstance(value, list)})
    return stock.__func__(other, *args, **kwargs)


def _without_result(stock: Method, table: Any, *args: Any, **kwargs: Any) -> None:
    stock(*args, **kwargs)


def _vacuum(stock: Method, table: Any, *args: Any, **kwargs: Any) -> Any:
    stock(*args, **kwargs)
    return table._spark.createDataFrame([], StructType())


def _add_columns(stock: Method, builder: Any, cols: Any) -> Any:
    """The client drops their metadata. roles/driver/connect/delta/commands.c unwraps them."""
    if not isinstance(cols, (StructType, list)) or not all(isinstance(c, StructField) for c in cols):
        return stock(cols)
    for c in cols:
        builder.addColumn("", StructType([c]), c.nullable, (c.metadata or {}).get("delta.generationExpression"))
    return builder


def _table_class(module: Any) -> type:
    class DeltaTable(module.DeltaTable):  # type: ignore[misc]
        def __init__(self, *args: Any, **kwargs: Any) -> None:
            super().__init__(*args, **kwargs)
            if isinstance(self._spark._client, Client) and self._hadoopConf:
                raise unsupported("hadoopConf of DeltaTable.forPath", "Set its keys with spark.conf.set.")
            try:
                self._plan = super().toDF()._plan
            except AnalysisException as error:
                if error.getCondition() != "DELTA_SCHEMA_NOT_PROVIDED":  # a write will give the table its columns
                    raise

        @classmethod
        def isDeltaTable(cls, sparkSession: Any, identifier: str) -> bool:
            return bool(super().isDeltaTable(sparkSession, identifier))

    override(DeltaTable, "delete", "update")(_without_result)
    override(DeltaTable, "vacuum")(_vacuum)
    return DeltaTable


class _MethodOf:
    """Whatever the class has under that name at the time of the call."""

    def __init__(self, cls: type, name: str) -> None:
        self._cls, self._name = cls, name

    def __get__(self, instance: Any, owner: type) -> Any:
        return bound(vars(self._cls)[self._name], instance, owner)


def _as_classic(connect: type, classic: type) -> type:
    """A subclass of both whose methods live in the classic class, which is the one that programs mock."""
    members: dict[str, Any] = {"__module__": classic.__module__}
    for name, method in inspect.getmembers(connect, inspect.isfunction):
        if not name.startswith("_") and name in vars(classic):
            replace(classic, name, method)
            members[name] = _MethodOf(classic, name)
    return type(classic.__name__, (connect, classic), members)


def patch(module: Any) -> None:
    ACTION_PLANS.update(getattr(module, name) for name in ACTIONS.split())
    replace(module, "DeltaTable", _table_class(module))
    steps = [name for name in vars(module.DeltaMergeBuilder) if name.startswith(("when", "with"))]
    override(module.DeltaMergeBuilder, *steps)(_on_copy)
    override(module.DeltaTableBuilder, "addColumns")(_add_columns)
    # The client would not wait for the metrics of an observed source.
    replace(module.MergeIntoTable, "observations", property(lambda plan: plan._source.observations))

    @override(module.DeltaMergeBuilder, "execute")
    def merge(stock: Method, b: Any) -> Any:
        actions = b._matchedActions, b._notMatchedActions, b._notMatchedBySourceActions
        return _run(
            module.MergeIntoTable(b._target, b._source, b._condition, *actions, b._with_schema_evolution), b._spark
        )

    @override(module.DeltaOptimizeBuilder, "executeCompaction", "executeZOrderBy")
    def optimize(stock: Method, builder: Any, *cols: Any) -> Any:
        return _run(
            module.OptimizeTable(builder._table._to_proto(), builder._partitionFilters, spread(cols)), builder._spark
        )

    for name in "DeltaTable", "DeltaMergeBuilder", "DeltaTableBuilder", "DeltaOptimizeBuilder":
        replace(module, name, _as_classic(getattr(module, name), getattr(module, f"Local{name}")))
