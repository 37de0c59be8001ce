"""Catalyst's rules for the common type of several, which libraries ask before they compare or unite columns."""

from __future__ import annotations

import functools
from typing import Any

from pyspark.errors import AnalysisException
from pyspark.sql import SparkSession, types

from sparkc.base.java_object import JavaObject

from .data_types import DataType
from .scala import Option, Seq


class TypeCoercion(JavaObject):
    """The engine answers: the wider type is that of a union."""

    _java_name = "org.apache.spark.sql.catalyst.analysis.TypeCoercion"
    _remedy = "Unite empty DataFrames of the types, and read the schema."
    _is_ansi = False

    @classmethod
    def findWiderCommonType(cls, given: Seq) -> Option:
        session = _session(SparkSession.active()._application.session, cls._is_ansi)
        empty = [session.createDataFrame([], types.StructType().add("value", t._python)) for t in given._values]
        try:
            return Option(DataType(functools.reduce(lambda a, b: a.union(b), empty).schema[0].dataType))
        except AnalysisException:
            return Option(None)

    @classmethod
    def findWiderTypeForTwo(cls, first: DataType, second: DataType) -> Option:
        return cls.findWiderCommonType(Seq([first, second]))


class AnsiTypeCoercion(TypeCoercion):
    _java_name = "org.apache.spark.sql.catalyst.analysis.AnsiTypeCoercion"
    _is_ansi = True


@functools.lru_cache(maxsize=2)
def _session(default: Any, is_ansi: bool) -> Any:
    """Each set of rules holds whatever the program's setting is."""
    session = default.newSession()
    session.conf.set("spark.sql.ansi.enabled", is_ansi)
    return session
