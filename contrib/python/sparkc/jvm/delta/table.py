"""io.delta.tables.DeltaTable and its builders of changes, as the Python classes of delta-spark 3 call them."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

from pyspark.errors import AnalysisException
from pyspark.sql.connect import functions as F
from pyspark.sql.connect.types import pyspark_types_to_proto_types
from pyspark.sql.types import StructType

from sparkc.base.java_object import JavaObject

from ..dataset import Dataset
from . import protocol
from .builders import ColumnBuilder, Mode, TableBuilder

REMEDY = "Use the Python methods of delta.tables, or Delta's SQL commands."


def _expression(session: Any, column: Any) -> Any:
    """`column` is a JVM's, SQL text or None."""
    if column is None:
        return None
    return (F.expr(column) if isinstance(column, str) else column._python).to_plan(session.client)


def _assignments(session: Any, values: Mapping[str, Any]) -> list[dict[str, Any]]:
    return [
        {"key": F.col(name).to_plan(session.client), "value": _expression(session, value)}
        for name, value in values.items()
    ]


def _relation(df: Any) -> Any:
    return df._plan.plan(df._session.client)


def _report(session: Any, **relation: Any) -> Dataset:
    return Dataset(session.createDataFrame(*protocol.act(session, **relation)))


class DeltaTable(JavaObject):
    _java_name = "io.delta.tables.DeltaTable"
    _remedy = REMEDY

    def __init__(self, session: Any, table: dict[str, Any]) -> None:
        self._session, self._table = session, table
        self._analyzed = None
        try:
            self._analyzed = self._df
        except AnalysisException as error:
            if error.getCondition() != "DELTA_SCHEMA_NOT_PROVIDED":  # a write will give the table its columns
                raise

    @property
    def _df(self) -> Any:
        return protocol.read(self._session, scan={"table": self._table}) if self._analyzed is None else self._analyzed

    # ---- finding and creating tables ----

    @staticmethod
    def forPath(session: Any, path: str, hadoopConf: Mapping[str, str] | None = None) -> DeltaTable:
        return DeltaTable(session._python, {"path": {"path": path, "hadoop_conf": dict(hadoopConf or {})}})

    @staticmethod
    def forName(session: Any, name: str) -> DeltaTable:
        return DeltaTable(session._python, {"table_or_view_name": name})

    @staticmethod
    def isDeltaTable(session: Any, path: str) -> bool:
        table, _ = protocol.act(session._python, is_delta_table={"path": path})
        return bool(table[0][0].as_py())

    @staticmethod
    def convertToDelta(session: Any, identifier: str, partitions: Any = None) -> DeltaTable:
        fields = {"identifier": identifier}
        if isinstance(partitions, str):
            fields["partition_schema_string"] = partitions
        elif partitions is not None:
            fields["partition_schema_struct"] = pyspark_types_to_proto_types(partitions._python)
        table, _ = protocol.act(session._python, convert_to_delta=fields)
        return DeltaTable.forName(session, table[0][0].as_py())

    create = staticmethod(lambda session: TableBuilder(session, Mode.CREATE))
    createIfNotExists = staticmethod(lambda session: TableBuilder(session, Mode.CREATE_IF_NOT_EXISTS))
    replace = staticmethod(lambda session: TableBuilder(session, Mode.REPLACE))
    createOrReplace = staticmethod(lambda session: TableBuilder(session, Mode.CREATE_OR_REPLACE))
    columnBuilder = ColumnBuilder

    # ---- reading ----

    def toDF(self) -> Dataset:
        return Dataset(self._df)

    def alias(self, name: str) -> DeltaTable:
        aliased = copy.copy(self)
        aliased._analyzed = self._df.alias(name)
        return aliased

    def history(self, limit: int | None = None) -> Dataset:
        versions = protocol.read(self._session, describe_history={"table": self._table})
        return Dataset(versions if limit is None else versions.limit(limit))

    def detail(self) -> Dataset:
        return Dataset(protocol.read(self._session, describe_detail={"table": self._table}))

    # ---- changing rows ----

    def delete(self, condition: Any = None) -> None:
        fields = {"target": _relation(self._df), "condition": _expression(self._session, condition)}
        protocol.act(self._session, delete_from_table=fields)

    def update(self, *arguments: Any) -> None:
        """The assignments, after an optional condition."""
        condition, values = arguments if len(arguments) == 2 else (None, arguments[0])
        fields = {"target": _relation(self._df), "condition": _expression(self._session, condition)}
        protocol.act(self._session, update_table={**fields, "assignments": _assignments(self._session, values)})

    def merge(self, source: Dataset, condition: Any) -> MergeBuilder:
        return MergeBuilder(self._df, source._python, condition)

    # ---- maintenance ----

    def optimize(self) -> OptimizeBuilder:
        return OptimizeBuilder(self._session, self._table)

    def vacuum(self, hours: float | None = None) -> Dataset:
        protocol.command(self._session, vacuum_table={"table": self._table, "retention_hours": hours})
        return Dataset(self._session.createDataFrame([], StructType()))

    def generate(self, mode: str) -> None:
        protocol.command(self._session, generate={"table": self._table, "mode": mode})

    def upgradeTableProtocol(self, reader: int, writer: int) -> None:
        fields = {"table": self._table, "reader_version": reader, "writer_version": writer}
        protocol.command(self._session, upgrade_table_protocol=fields)

    def addFeatureSupport(self, name: str) -> None:
        protocol.command(self._session, add_feature_support={"table": self._table, "feature_name": name})

    def dropFeatureSupport(self, name: str, truncates_history: bool = False) -> None:
        fields = {"table": self._table, "feature_name": name, "truncate_history": truncates_history}
        protocol.command(self._session, drop_feature_support=fields)

    def restoreToVersion(self, version: int) -> Dataset:
        return _report(self._session, restore_table={"table": self._table, "version": version})

    def restoreToTimestamp(self, timestamp: str) -> Dataset:
        return _report(self._session, restore_table={"table": self._table, "timestamp": timestamp})


class MergeBuilder(JavaObject):
    """It never changes. It holds the DataFrames and columns, which keep their plans on the server."""

    _java_name = "io.delta.tables.DeltaMergeBuilder"
    _remedy = REMEDY

    def __init__(self, target: Any, source: Any, condition: Any) -> None:
        self._target, self._source, self._condition = target, source, condition
        self._clauses: tuple[tuple[str, Any, str, Mapping[str, Any]], ...] = ()  # rows, condition, action, values
        self._evolves_schema = False

    def _with(self, **members: Any) -> MergeBuilder:
        other = copy.copy(self)
        vars(other).update(members)
        return other

    def whenMatched(self, condition: Any = None) -> Clause:
        return Clause(self, "matched", condition)

    def whenNotMatched(self, condition: Any = None) -> Clause:
        return Clause(self, "not_matched", condition)

    def whenNotMatchedBySource(self, condition: Any = None) -> Clause:
        return Clause(self, "not_matched_by_source", condition)

    def withSchemaEvolution(self) -> MergeBuilder:
        return self._with(_evolves_schema=True)

    def execute(self) -> None:
        session = self._target._session
        fields: dict[str, Any] = {
            "target": _relation(self._target),
            "source": _relation(self._source),
            "condition": _expression(session, self._condition),
            "with_schema_evolution": self._evolves_schema,
        }
        for rows, condition, action, values in self._clauses:
            body = {"assignments": _assignments(session, values)}
            fields.setdefault(rows, []).append({"condition": _expression(session, condition), action: body})
        protocol.act(session, merge_into_table=fields)


class Clause(JavaObject):
    _java_name = "io.delta.tables.DeltaMergeMatchedActionBuilder"
    _remedy = REMEDY

    def __init__(self, builder: MergeBuilder, rows: str, condition: Any) -> None:
        self._builder, self._start = builder, (rows, condition)

    def _then(self, action: str, values: Mapping[str, Any]) -> MergeBuilder:
        return self._builder._with(_clauses=(*self._builder._clauses, (*self._start, action, dict(values))))

    def delete(self) -> MergeBuilder:
        return self._then("delete", {})

    def update(self, values: Mapping[str, Any]) -> MergeBuilder:
        return self._then("update", values)

    def updateAll(self) -> MergeBuilder:
        return self._then("update_star", {})

    def insert(self, values: Mapping[str, Any]) -> MergeBuilder:
        return self._then("insert", values)

    def insertAll(self) -> MergeBuilder:
        return self._then("insert_star", {})


class OptimizeBuilder(JavaObject):
    _java_name = "io.delta.tables.DeltaOptimizeBuilder"
    _remedy = REMEDY

    def __init__(self, session: Any, table: dict[str, Any]) -> None:
        self._session, self._table = session, table
        self._filters: list[str] = []

    def where(self, condition: str) -> OptimizeBuilder:
        self._filters.append(condition)
        return self

    def executeCompaction(self) -> Dataset:
        return self._execute([])

    def executeZOrderBy(self, columns: Any) -> Dataset:
        return self._execute(columns._values)

    def _execute(self, columns: list[str]) -> Dataset:
        fields = {"table": self._table, "partition_filters": self._filters, "zorder_columns": columns}
        return _report(self._session, optimize_table=fields)
