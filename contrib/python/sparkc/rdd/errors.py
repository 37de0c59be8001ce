"""The error of a failed RDD job. Classic programs catch it as py4j's."""

from __future__ import annotations

import types

from py4j import protocol
from pyspark.errors import PySparkException


class Py4JJavaError(protocol.Py4JJavaError, PySparkException):  # type: ignore[misc]
    __module__ = protocol.__name__  # tracebacks name it as classic PySpark's do

    def __init__(self, condition: str | None, message: str) -> None:
        PySparkException.__init__(self, message=message, errorClass=condition, messageParameters={})
        self.args, self.errmsg = (message,), message
        self.java_exception = types.SimpleNamespace(toString=self.__str__, getMessage=self.__str__)

    def __str__(self) -> str:
        return self.errmsg

    def __reduce__(self) -> tuple[object, ...]:
        return _restore, (self.getCondition(), self.errmsg)


def _restore(condition: str | None, message: str) -> Exception:
    """Pickle would look for the class in py4j."""
    return Py4JJavaError(condition, message)


def job_error(condition: str, message: str) -> Exception:
    return Py4JJavaError(condition, f"[{condition}] {message}")
