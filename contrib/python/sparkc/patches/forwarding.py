"""Sessions, DataFrames and the rest are instances of PySpark's classic classes, whose members forward to Connect's.

So `type(df)`, subclasses and `mock.patch` work as in Spark. The members are replaced at `import pyspark`, before the
program can save or patch one. They look up their target at each call, so a patch of a Connect class acts too.
"""

from __future__ import annotations

import functools
import importlib
import inspect
from typing import Any

from pyspark.errors import PySparkException
from sparkc_shared import versions
from sparkc_shared.patching import replace

from sparkc.base.callers import JvmMember, connect_caller, is_really_remote
from sparkc.base.errors import as_classic
from sparkc.base.imports import after_import

# Classes below pyspark.sql, and their counterparts below pyspark.sql.connect.
COUNTERPARTS = {
    "catalog.Catalog": "catalog.Catalog",
    "classic.column.Column": "column.Column",
    "classic.dataframe.DataFrame": "dataframe.DataFrame",
    "classic.dataframe.DataFrameNaFunctions": "dataframe.DataFrameNaFunctions",
    "classic.dataframe.DataFrameStatFunctions": "dataframe.DataFrameStatFunctions",
    "classic.window.WindowSpec": "window.WindowSpec",
    "conf.RuntimeConfig": "conf.RuntimeConf",
    "datasource.DataSourceRegistration": "datasource.DataSourceRegistration",
    "group.GroupedData": "group.GroupedData",
    "merge.MergeIntoWriter": "merge.MergeIntoWriter",
    "observation.Observation": "observation.Observation",
    "pandas.group_ops.PandasCogroupedOps": "group.PandasCogroupedOps",
    "readwriter.DataFrameReader": "readwriter.DataFrameReader",
    "readwriter.DataFrameWriter": "readwriter.DataFrameWriter",
    "readwriter.DataFrameWriterV2": "readwriter.DataFrameWriterV2",
    "streaming.query.StreamingQuery": "streaming.query.StreamingQuery",
    "streaming.query.StreamingQueryManager": "streaming.query.StreamingQueryManager",
    "streaming.readwriter.DataStreamReader": "streaming.readwriter.DataStreamReader",
    "streaming.readwriter.DataStreamWriter": "streaming.readwriter.DataStreamWriter",
    "tvf.TableValuedFunction": "tvf.TableValuedFunction",
    "udf.UDFRegistration": "udf.UDFRegistration",
    "udf.UserDefinedFunction": "udf.UserDefinedFunction",
    "udtf.UDTFRegistration": "udtf.UDTFRegistration",
}
# Connect's `csv` calls `load` or `save` and the classic one does not, so a mock of those must not see the call.
SELF_CALLING = ("DataFrameReader", "DataFrameWriter", "DataStreamReader", "DataStreamWriter")
# Classes within MergeIntoWriter, which Connect's methods find through `self`.
MERGE_CLAUSES = ("WhenMatched", "WhenNotMatched", "WhenNotMatchedBySource")


def bound(member: Any, instance: Any, owner: type) -> Any:
    return member.__get__(instance, owner) if hasattr(type(member), "__get__") else member


def _new(cls: type, /, *args: Any, **kwargs: Any) -> Any:
    return object.__new__(cls)


def _equal_to(classic: type, base: type) -> type:
    """A metaclass, so that `type(column) == Column` holds for the instances of a subclass."""
    members = {"__eq__": lambda cls, other: other is cls or other is classic, "__hash__": lambda cls: hash(classic)}
    return type(base.__name__, (base,), members)


class _Pair:
    """A classic class and its counterpart, which is imported when it is first needed."""

    def __init__(self, classic_name: str, connect_name: str) -> None:
        module, _, name = classic_name.rpartition(".")
        self.classic = classic = getattr(versions.module(module), name)
        self.module, _, self.name = connect_name.rpartition(".")
        self.namespaces: list[Any] = []  # of the counterpart and those of its bases that the classic class lacks
        for name in dir(classic):
            stock = inspect.getattr_static(classic, name)
            is_callable = inspect.isfunction(stock) or type(stock) in (property, functools.cached_property)
            if (is_callable or name in MERGE_CLAUSES) and not self._is_shared(name):
                replace(classic, name, self._forwarder(name, stock), listed_as="*")
        # Only a new base can give a class its own `__class__`, and Python allows none beside `object`.
        self.can_disguise = classic.__bases__ != (object,)
        if self.can_disguise:
            replace(classic, "__new__", staticmethod(_new), listed_as="*")
        after_import(self.module, self._complete)

    def _is_shared(self, name: str) -> bool:
        """Is it inherited from the abstract class of the same name, where a program would patch it?"""
        owner = next(cls for cls in self.classic.__mro__ if name in vars(cls))
        return owner is not self.classic and owner.__name__ == self.classic.__name__

    def _complete(self, module: Any) -> None:
        classic, connect = self.classic, getattr(module, self.name)
        self.connect = connect
        self.namespaces = [vars(cls) for cls in connect.__mro__ if cls not in classic.__mro__]
        for namespace in self.namespaces:
            for name, member in namespace.items():
                if name not in vars(classic) and (inspect.isfunction(member) or not name.startswith("__")):
                    replace(classic, name, self._forwarder(name, member), or_add=True, listed_as="*")
        initialize = self._method("__init__", None)
        namesake = connect if self.can_disguise else classic
        members = {"__module__": namesake.__module__, "__init__": initialize, "__new__": _new}
        metaclass = type if self.can_disguise else _equal_to(classic, type(connect))
        both = metaclass(namesake.__name__, (classic, connect), members)

        def apparent_class(instance: Any) -> type:
            """`isinstance` and `super` ask for it when the type is not the class in question."""
            return both if connect_caller() else type(instance)

        def __new__(cls: type, /, *args: Any, **kwargs: Any) -> Any:
            if cls is not connect:
                return object.__new__(cls)
            if not self.can_disguise or is_really_remote() or not (args or kwargs):  # a copy has no arguments
                return object.__new__(both)
            instance = object.__new__(classic)
            initialize(instance, *args, **kwargs)
            return instance

        def __reduce__(instance: Any) -> tuple[Any, ...]:
            """Pickle's default would compare the type with `__class__`; and workers do not have `both`."""
            return object.__new__, (connect if type(instance) is both else type(instance),), vars(instance)

        replace(connect, "__new__", staticmethod(__new__))
        if self.can_disguise:
            disguise = type("Disguise", (), {"__class__": property(apparent_class, vars(object)["__class__"].__set__)})
            replace(classic, "__bases__", (*classic.__bases__, disguise), listed_as="*")
        if "__reduce__" not in vars(classic):
            replace(classic, "__reduce__", __reduce__, listed_as="*")

    def find(self, name: str, otherwise: Any) -> Any:
        if not self.namespaces:
            importlib.import_module(self.module)
        for namespace in self.namespaces:
            if name in namespace:
                return namespace[name]
        return otherwise

    def _forwarder(self, name: str, stock: Any) -> Any:
        if isinstance(stock, JvmMember):  # it must see the caller
            return stock
        if inspect.isfunction(stock):
            return self._method(name, stock)
        attribute = _Attribute(self, name, stock)
        if type(stock) is property:
            return property(lambda instance: attribute.__get__(instance, type(instance)), doc=stock.__doc__)
        return attribute

    def _method(self, name: str, stock: Any) -> Any:
        is_self_calling = self.name in SELF_CALLING

        @functools.wraps(stock)
        def method(instance: Any, /, *args: Any, **kwargs: Any) -> Any:
            member, target = self.find(name, stock), instance
            if is_self_calling:
                target = object.__new__(self.connect)
                target.__dict__ = instance.__dict__
            try:
                result = bound(member, target, self.classic)(*args, **kwargs)
            except PySparkException as error:
                as_classic(error)
                raise
            return instance if result is target else result

        return method


class _Attribute:
    """Unlike a property, it gives way to an attribute of the instance."""

    def __init__(self, pair: _Pair, name: str, stock: Any) -> None:
        self._pair, self._name, self._stock = pair, name, stock

    def __get__(self, instance: Any, owner: type) -> Any:
        is_inspection = instance is None and not self._pair.namespaces
        return bound(self._stock if is_inspection else self._pair.find(self._name, self._stock), instance, owner)


def install() -> None:
    _Pair("pyspark.sql.session.SparkSession", "sparkc.sql.session.SparkSession")
    for classic, connect in COUNTERPARTS.items():
        is_absent = classic.startswith("classic.") and versions.IS_CLIENT_ONLY
        if not is_absent and versions.has(connect.rpartition(".")[2]):
            _Pair(f"pyspark.sql.{classic}", f"pyspark.sql.connect.{connect}")
