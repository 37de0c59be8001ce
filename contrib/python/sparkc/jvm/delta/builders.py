"""io.delta.tables.DeltaTableBuilder and DeltaColumnBuilder."""

from __future__ import annotations

import enum
from typing import Any

from pyspark.sql.connect.types import pyspark_types_to_proto_types
from pyspark.sql.types import StructType

from sparkc.base.java_object import JavaObject

from . import protocol


class Mode(enum.IntEnum):
    CREATE = 1
    CREATE_IF_NOT_EXISTS = 2
    REPLACE = 3
    CREATE_OR_REPLACE = 4


class _Builder(JavaObject):
    _remedy = "Use CREATE TABLE … USING delta."
    _fields: dict[str, Any]  # of its message

    def _set(self, **fields: Any) -> Any:
        self._fields.update(fields)
        return self

    def comment(self, text: str) -> Any:
        return self._set(comment=text)


class ColumnBuilder(_Builder):
    _java_name = "io.delta.tables.DeltaColumnBuilder"

    def __init__(self, session: Any, name: str) -> None:
        self._session, self._fields = session._python, {"name": name, "nullable": True}

    def dataType(self, t: Any) -> Any:
        parsed = self._session._parse_ddl(t) if isinstance(t, str) else t._python
        return self._set(data_type=pyspark_types_to_proto_types(parsed))

    def nullable(self, is_nullable: bool) -> Any:
        return self._set(nullable=is_nullable)

    def generatedAlwaysAs(self, expression: str) -> Any:
        return self._set(generated_always_as=expression)

    def generatedAlwaysAsIdentity(self, start: int, step: int) -> Any:
        return self._set(identity_info={"start": start, "step": step, "allow_explicit_insert": False})

    def generatedByDefaultAsIdentity(self, start: int, step: int) -> Any:
        return self._set(identity_info={"start": start, "step": step, "allow_explicit_insert": True})

    def build(self) -> dict[str, Any]:
        return dict(self._fields)


class TableBuilder(_Builder):
    _java_name = "io.delta.tables.DeltaTableBuilder"

    def __init__(self, session: Any, mode: Mode) -> None:
        self._session, self._fields = session, {"mode": mode.value, "columns": [], "properties": {}}

    def tableName(self, name: str) -> Any:
        return self._set(table_name=name)

    def location(self, path: str) -> Any:
        return self._set(location=path)

    def addColumn(self, column: dict[str, Any]) -> Any:
        return self._set(columns=[*self._fields["columns"], column])

    def addColumns(self, schema: Any) -> Any:
        """Each travels in a struct, with its metadata. roles/driver/connect/delta/commands.c unwraps them."""
        for field in schema._python:
            column = {"name": "", "data_type": pyspark_types_to_proto_types(StructType([field]))}
            generated = (field.metadata or {}).get("delta.generationExpression")
            self.addColumn({**column, "nullable": field.nullable, "generated_always_as": generated})
        return self

    def partitionedBy(self, columns: Any) -> Any:
        return self._set(partitioning_columns=columns._values)

    def clusterBy(self, columns: Any) -> Any:
        return self._set(clustering_columns=columns._values)

    def property(self, key: str, value: str) -> Any:
        return self._set(properties={**self._fields["properties"], key: value})

    def execute(self) -> Any:
        from .table import DeltaTable

        protocol.command(self._session._python, create_delta_table=self._fields)
        if "table_name" in self._fields:
            return DeltaTable.forName(self._session, self._fields["table_name"])
        return DeltaTable.forPath(self._session, self._fields["location"])
