"""The classic classes, the entrances to them, and the members that lead to the JVM and to RDDs."""

from __future__ import annotations

import os
import sys
import types
from typing import Any

import pyspark
import pyspark.find_spark_home
import pyspark.sql.utils
import pyspark.util
from pyspark import sql
from pyspark.errors import PySparkException
from pyspark.errors.exceptions.captured import CapturedException
from pyspark.sql.streaming import DataStreamReader, DataStreamWriter
from sparkc_shared import versions
from sparkc_shared.patching import feature, replace

from sparkc.base import callers, errors
from sparkc.base.imports import after_import
from sparkc.jvm import members as jvm
from sparkc.sql import context, entrances, members
from sparkc.state import broadcast

from . import forwarding, rdd
from .tools import add_members, decorate, members_of, replace_everywhere


def _exceptions() -> None:
    """Every method of CapturedException calls the JVM."""
    replace(CapturedException, "__init__", errors.initialize_captured)
    only_here = ("getErrorClass",) if versions.IS_SPARK_3 else ("getQueryContext",)
    for name in "__str__", "getCondition", "getMessage", "getMessageParameters", "getSqlState", *only_here:
        replace(CapturedException, name, getattr(PySparkException, name))


def _construct_as(cls: type, make: Any) -> None:
    replace(cls, "__init__", members.constructor(cls, make))


def _dataframe(cls: type) -> None:
    _construct_as(cls, members.dataframe_of)
    replace(cls, "schema", members.ProgramsOwn(cls, "schema"))
    replace(cls, "_collect_as_arrow", members.collect_as_arrow)
    replace(cls, "columns", members.following_schema(cls, "columns", lambda field: field.name))
    replace(cls, "dtypes", members.following_schema(cls, "dtypes", lambda f: (f.name, f.dataType.simpleString())))


def _column(cls: type) -> None:
    _construct_as(cls, members.column_of)
    decorate(cls, "__repr__", jvm.with_classic_text)
    add_members(cls, jvm.Column)


def _readers_and_writers() -> None:
    replace(sql.DataFrameWriter, "_df", property(members.written), or_add=True)
    replace(sql.DataFrameReader, "_spark", property(lambda reader: reader._client), or_add=True)
    _construct_as(sql.DataFrameReader, lambda spark: members.session_of(spark).read)
    _construct_as(DataStreamReader, lambda spark: members.session_of(spark).readStream)
    _construct_as(sql.DataFrameWriter, lambda df: df.write)
    _construct_as(sql.DataFrameWriterV2, lambda df, table: df.writeTo(table))
    _construct_as(DataStreamWriter, lambda df: df.writeStream)


def _members() -> None:
    """Those that do not simply forward."""
    replace(sql.GroupedData, "session", property(lambda grouped: grouped._df._session), or_add=True)
    replace(sql.SparkSession, "conf", members.ProgramsOwn(sql.SparkSession, "conf", members.beyond_mocks))
    add_members(sql.Catalog, jvm.Catalog)
    add_members(sql.conf.RuntimeConfig, jvm.RuntimeConfig)
    add_members(sql.DataFrame, jvm.DataFrame)
    with feature("the constructors and private members of readers and writers"):
        _readers_and_writers()
    if versions.IS_CLIENT_ONLY:
        after_import("pyspark.sql.connect.column", lambda module: add_members(module.Column, jvm.Column))
        return
    with feature("the constructor of DataFrame, and a schema that stays one object"):
        _dataframe(versions.module("pyspark.sql.classic.dataframe").DataFrame)
    with feature("the constructor and the classic text of Column"):
        _column(versions.module("pyspark.sql.classic.column").Column)


def _active_session(module: Any) -> None:
    session = module.SparkSession
    if versions.IS_SPARK_3:
        replace(session, "_get_default_session", classmethod(lambda cls: cls._default_session), or_add=True)
        decorate(session, "active", entrances.with_default_by_method)
    decorate(session, "getActiveSession", entrances.with_own_active)
    decorate(session, "_get_default_session", entrances.with_own_default)
    decorate(session, "_set_default_and_active_session", entrances.with_own_activation)


def _add_module(name: str, cls: type) -> None:
    module = sys.modules[f"pyspark.{name}"] = types.ModuleType(f"pyspark.{name}")
    setattr(module, cls.__name__, cls)
    replace(pyspark, name, module, or_add=True)
    replace(pyspark, cls.__name__, cls, or_add=True)


def _keep_documentation(stock: Any, member: Any) -> None:
    """For help() and PySpark's doctests."""
    stock, member = (getattr(each, "__func__", each) for each in (stock, member))
    if all(isinstance(each, (types.FunctionType, property)) for each in (stock, member)):
        member.__doc__ = stock.__doc__
        if isinstance(member, types.FunctionType):
            member.__module__ = context.StockContext.__module__


def _context() -> None:
    """PySpark's class keeps its identity, since the program may have imported it already."""
    own = dict(members_of(context.SparkContext)) | dict(members_of(jvm.SparkContext)) | rdd.context_members()
    context.RESET_BY_FIXTURES.update((name, own[name]) for name in ("_active_spark_context", "_gateway", "_jvm"))
    for name, member in own.items():
        _keep_documentation(vars(context.StockContext).get(name), member)
        replace(context.PublicContext, name, member, or_add=True, listed_as="*")
    files = context.SparkFiles
    for pickled in files, files.get, files.getRootDirectory:
        pickled.__module__ = "pyspark.files"  # where workers find theirs
    if versions.IS_CLIENT_ONLY:
        _client_only()
    else:
        replace(pyspark.SparkFiles, "getRootDirectory", staticmethod(files.getRootDirectory))
    broadcast._from_digest.__module__ = "pyspark.broadcast"
    replace(sys.modules["pyspark.broadcast"], "_from_digest", broadcast._from_digest, or_add=True)


def _client_only() -> None:
    _add_module("context", context.SparkContext)
    _add_module("files", context.SparkFiles)
    _add_module("broadcast", broadcast.Broadcast)
    replace(pyspark, "SQLContext", sql.SQLContext, or_add=True)
    replace(pyspark, "HiveContext", sql.HiveContext, or_add=True)
    for module in pyspark.find_spark_home, pyspark.sql.utils:  # assertDataFrameEqual ends the process without one
        replace(module, "_find_spark_home", lambda: os.environ.get("SPARK_HOME", pyspark.__path__[0]))


def _sql_context() -> None:
    for name, member in members_of(entrances.SQLContext):
        replace(sql.SQLContext, name, member)
    replace(sql.HiveContext, "__init__", entrances.SQLContext.__init__)
    replace(sql.HiveContext, "refreshTable", entrances.refresh_table)


def _threads() -> None:
    decorate(pyspark.util, "inheritable_thread_target", entrances.inheriting_targets)
    replace(pyspark, "inheritable_thread_target", pyspark.util.inheritable_thread_target)
    decorate(pyspark.InheritableThread, "__init__", entrances.inheriting_thread)


def install() -> None:
    packages = tuple(f"{package}." for package in callers.CONNECT_PACKAGES)
    replace_everywhere(packages, "is_remote", callers.is_really_remote, callers.is_remote)
    _exceptions()
    after_import("sparkc.sql.session", lambda module: add_members(module.SparkSession, jvm.SparkSession))
    forwarding.install()
    after_import("pyspark.sql.connect.session", _active_session)
    _members()
    replace(sql.SparkSession.Builder, "getOrCreate", entrances.get_or_create)
    replace(sql.SparkSession.Builder, "create", entrances.create)
    replace(sql.SparkSession, "__new__", staticmethod(entrances.new_session))
    _context()
    with feature("SQLContext and HiveContext"):
        _sql_context()
    with feature("the submission's settings in a new SparkConf"):
        decorate(pyspark.SparkConf, "__init__", entrances.with_launch_settings)
    with feature("threads that inherit the job group"):
        _threads()
