"""The members of PySpark's classes that lead to the JVM. Each class here has those of its namesake.

This is loaded with `import pyspark`, and the stand-ins when they are first used.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

from sparkc.base.callers import JvmMember, connect_caller, is_really_remote
from sparkc.base.errors import error
from sparkc.base.refusals import no_jvm
from sparkc.sql.context import active

from .view import Gateway

LOG_LEVELS = ("ALL", "TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF")


class SparkContext:
    _application: Any
    _gateway = JvmMember(lambda self: self._java_gateway, active)
    _jvm = JvmMember(lambda self: self._java_gateway.jvm, active)
    _jsc = JvmMember(lambda self: self._java_context if self._application.server.is_running else None)

    @functools.cached_property
    def _java_gateway(self) -> Gateway:
        return Gateway(self._application)

    @functools.cached_property
    def _java_context(self) -> Any:
        from .spark_context import JavaSparkContext

        return JavaSparkContext(self)

    @classmethod
    def setSystemProperty(cls, key: str, value: str) -> None:
        from .system import System

        System.setProperty(key, value)

    @classmethod
    def getSystemProperty(cls, key: str) -> str | None:
        from .system import System

        return System.getProperty(key)

    def setLogLevel(self, logLevel: str) -> None:
        """The engine logs only warnings and errors; ERROR, FATAL and OFF silence the warnings."""
        from . import log4j

        if logLevel.upper() not in LOG_LEVELS:
            message = f"The log level '{logLevel}' is not one of {', '.join(LOG_LEVELS)}."
            raise error("IllegalArgumentException", "INVALID_LOG_LEVEL", message)
        log4j.set_root_level(self._application, logLevel.upper())


def _of_session(name: str) -> Callable[[Any], Any]:
    def wrap(python: Any) -> Any:
        from . import spark_session

        return getattr(spark_session, name)(python)

    return wrap


class SparkSession:
    _jsc = JvmMember(lambda self: self.sparkContext._java_context)
    _jvm = JvmMember(lambda self: self.sparkContext._java_gateway.jvm)
    _jsparkSession = JvmMember(_of_session("SparkSession"))
    _jconf = property(lambda self: _of_session("SQLConf")(self.conf))


class Catalog:
    _jcatalog = property(_of_session("Catalog"))


class RuntimeConfig:
    _jconf = property(_of_session("RuntimeConfig"))


def _java_dataset(df: Any) -> Any:
    from .dataset import Dataset

    if not hasattr(df._session, "sparkContext"):  # of a remote server
        raise no_jvm("_jdf")
    return Dataset(df)


class DataFrame:
    _jdf = JvmMember(_java_dataset)
    _sc = JvmMember(lambda df: df._session.sparkContext)


def _java_column(column: Any) -> Any:
    from .column import Column

    return Column(column)


class Column:
    _jc = property(_java_column)


def with_classic_text(forwarded: Callable[[Any], str]) -> Callable[[Any], str]:
    """Of `Column.__repr__`. pyspark.pandas compares columns by Connect's text, which omits less."""

    def __repr__(self: Any) -> str:
        return forwarded(self) if connect_caller() or is_really_remote() else f"Column<'{_java_column(self)}'>"

    return __repr__
