"""org.apache.spark.sql.types."""

from __future__ import annotations

import json
from typing import Any

from pyspark.sql import SparkSession, types
from sparkc_shared import versions

from sparkc.sql.spelling import identifier

from .wrapper import Wrapper, names


def sql_of(t: Any) -> str:
    if isinstance(t, types.StructType):
        fields = (f"{identifier(f.name)}: {sql_of(f.dataType)}{'' if f.nullable else ' NOT NULL'}" for f in t)
        return f"STRUCT<{', '.join(fields)}>"
    if isinstance(t, types.ArrayType):
        return f"ARRAY<{sql_of(t.elementType)}>"
    if isinstance(t, types.MapType):
        return f"MAP<{sql_of(t.keyType)}, {sql_of(t.valueType)}>"
    return sql_of(t.sqlType()) if isinstance(t, types.UserDefinedType) else str(t.simpleString().upper())


class DataType(Wrapper):
    _java_name = "org.apache.spark.sql.types.DataType"
    _remedy = "Use df.schema and pyspark.sql.types."
    _same = names("fieldNames simpleString typeName")

    @staticmethod
    def fromJson(text: str) -> DataType:
        return DataType(types._parse_datatype_json_string(text))

    @staticmethod
    def fromDDL(text: str) -> DataType:
        return DataType(types._parse_datatype_string(text))

    def json(self) -> str:
        return json.dumps(self._python.jsonValue(), separators=(",", ":"), ensure_ascii=False)

    def sql(self) -> str:
        return sql_of(self._python)

    def toDDL(self) -> str:
        if versions.IS_SPARK_3:
            return ",".join(field.toDDL() for field in self.fields())
        return str(self._python.toDDL())

    def treeString(self, *depth: int) -> str:
        if versions.IS_SPARK_3:
            return str(SparkSession.active().createDataFrame([], self._python)._tree_string(*depth))
        return str(self._python.treeString(*depth))

    def catalogString(self) -> str:
        return str(self._python.simpleString())

    def fields(self) -> list[StructField]:
        return list(map(StructField, self._python.fields))

    def apply(self, name_or_position: str | int) -> StructField:
        return StructField(self._python[name_or_position])

    def size(self) -> int:
        return len(self._python)

    length = size

    def toString(self) -> str:
        t = self._python
        if isinstance(t, types.StructType):
            return f"StructType({','.join(map(str, self.fields()))})"
        if isinstance(t, types.ArrayType):
            return f"ArrayType({DataType(t.elementType)},{str(t.containsNull).lower()})"
        if isinstance(t, types.MapType):
            return f"MapType({DataType(t.keyType)},{DataType(t.valueType)},{str(t.valueContainsNull).lower()})"
        return repr(t).removesuffix("()")


class StructField(Wrapper):
    _java_name = "org.apache.spark.sql.types.StructField"
    _remedy = DataType._remedy
    _same = names("name nullable")

    def dataType(self) -> DataType:
        return DataType(self._python.dataType)

    def toDDL(self) -> str:
        field = self._python
        if not versions.IS_SPARK_3:
            return str(types.StructType([field]).toDDL())
        text = f"{identifier(field.name)} {sql_of(field.dataType)}{'' if field.nullable else ' NOT NULL'}"
        comment = field.metadata.get("comment")
        return text if comment is None else text + " COMMENT '" + comment.replace("'", "\\'") + "'"

    def toString(self) -> str:
        return f"StructField({self.name()},{self.dataType()},{str(self.nullable()).lower()})"
