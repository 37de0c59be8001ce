"""An error has the class that PySpark's Connect client gives it, and also the one that classic PySpark would."""

from __future__ import annotations

import functools
from typing import Any

from pyspark.errors import PySparkException
from pyspark.errors.exceptions import base, captured
from sparkc_shared import versions

from .java_object import JavaObject
from .refusals import python_error

SPARK_EXCEPTION = "org.apache.spark.SparkException"
ILLEGAL_ARGUMENT = "java.lang.IllegalArgumentException"
DELTA_INVARIANT = "org.apache.spark.sql.delta.schema.DeltaInvariantViolationException"
# By condition, where the class of the Connect client does not tell.
JAVA_CLASSES = {
    "DATA_SOURCE_NOT_FOUND": "org.apache.spark.SparkClassNotFoundException",
    "DELTA_EXCEED_CHAR_VARCHAR_LIMIT": DELTA_INVARIANT,
    "DELTA_NOT_NULL_CONSTRAINT_VIOLATED": DELTA_INVARIANT,
    "DELTA_VIOLATE_CONSTRAINT_WITH_VALUES": DELTA_INVARIANT,
    "INVALID_FORMAT.MISMATCH_INPUT": ILLEGAL_ARGUMENT,
    "NOT_NUMERIC_COLUMNS": "org.apache.spark.sql.AnalysisException",
    "SCALAR_SUBQUERY_TOO_MANY_ROWS": SPARK_EXCEPTION,
    "UNKNOWN_EXPLAIN_MODE": ILLEGAL_ARGUMENT,
    "_LEGACY_ERROR_TEMP_2047": ILLEGAL_ARGUMENT,  # no path
    "_LEGACY_ERROR_TEMP_3016": SPARK_EXCEPTION,  # no checkpoint directory
}
# The Connect client refuses bad values of these itself; the classic one leaves that to the JVM.
JVM_CHECKED_ARGUMENTS = ("explain_mode", "numPartitions")
CONNECT_MODULE = "pyspark.errors.exceptions.connect"
# Spark 3.5 may wrap these in a SparkException when a task raises them.
RAISED_BY_TASKS = (
    "PythonException",
    "ArithmeticException",
    "ArrayIndexOutOfBoundsException",
    "DateTimeException",
    "NumberFormatException",
    "SparkRuntimeException",
    "SparkUpgradeException",
)


class Throwable(JavaObject):
    _remedy = "Use str() and getCondition() of the Python exception."

    def __init__(self, java_class: str, message: str, condition: str | None) -> None:
        self._java_name, self._message, self._condition = java_class, message, condition

    def getMessage(self) -> str:
        return self._message

    def getCondition(self) -> str | None:
        return self._condition

    getLocalizedMessage, getErrorClass = getMessage, getCondition

    def getCause(self) -> None:
        """The message includes the cause."""

    def getStackTrace(self) -> list[Any]:
        return []

    def toString(self) -> str:
        return f"{self._java_name}: {self._message}"


def _captured_class(java_class: str) -> Any:
    name = java_class.rpartition(".")[2]
    return None if name == "UnknownException" else getattr(captured, name, None)


@functools.cache
def py4j_class() -> Any:
    try:
        from py4j import protocol
    except ImportError:  # pyspark-client
        return None
    return protocol.Py4JJavaError


@functools.cache
def _combined(original: Any, added: tuple[Any, ...]) -> Any:
    """Tracebacks name it as classic PySpark's do."""

    def __str__(self: Any) -> str:
        """Handlers of a Py4JJavaError search its text for the Java class."""
        text = str(original.__str__(self))
        return f"{text} ({self.java_exception._java_name})" if "java_exception" in vars(self) else text

    def __reduce__(self: Any) -> tuple[Any, ...]:
        return _restore, (original, added, self.args), vars(self)

    members = {"__module__": added[0].__module__, "__init__": original.__init__, "_is_classic": True}
    bases = added if any(issubclass(cls, original) for cls in added) else (original, *added)
    return type(added[0].__name__, bases, members | {"__str__": __str__, "__reduce__": __reduce__})


def _restore(original: Any, added: tuple[Any, ...], args: tuple[Any, ...]) -> Any:
    cls = _combined(original, added)
    return cls.__new__(cls, *args)


def _java_class_of(error: Any) -> str | None:
    kind = type(error)
    if kind.__module__ not in (CONNECT_MODULE, base.__name__):  # a library's, or the program's
        return None
    if known := JAVA_CLASSES.get(error.getCondition()):
        return known
    if isinstance(error, base.PySparkValueError):
        return (
            ILLEGAL_ARGUMENT if (error.getMessageParameters() or {}).get("arg_name") in JVM_CHECKED_ARGUMENTS else None
        )
    if _captured_class(kind.__name__) and kind is not PySparkException:
        return str(kind.__name__)
    return SPARK_EXCEPTION if kind.__module__ == CONNECT_MODULE else None


def _describe(error: Any, desc: str, stack_trace: Any, cause: Any) -> None:
    error._desc, error._stackTrace, error._cause = desc, stack_trace, cause
    if versions.IS_SPARK_3:  # where they are public
        error.desc, error.stackTrace, error.cause = desc, stack_trace, cause


def as_classic(error: Any, java_class: str | None = None, *, also: Any = None) -> Exception:
    """Changes the class of a PySparkException in place, if in Spark it comes from the JVM."""
    java_class = java_class or _java_class_of(error)
    if java_class and not hasattr(error, "_is_classic"):
        message = str(error)
        if versions.IS_SPARK_3 and java_class in RAISED_BY_TASKS:
            also = py4j_class()
        added = tuple(dict.fromkeys(filter(None, [also, _captured_class(java_class) or py4j_class()])))
        _describe(error, message, "", None)
        error._origin = Throwable(java_class, message, error.getCondition())
        if py4j_class() in added:
            error.errmsg, error.java_exception = message, error._origin
        if added:
            error.__class__ = _combined(error.__class__, added)
    assert isinstance(error, Exception)
    return error


def error(kind: str, condition: str, message: str) -> Exception:
    """`kind` names a class of pyspark.errors."""
    return as_classic(python_error(kind, condition, message))


def java_error(java_class: str, message: str) -> Exception:
    """What classic PySpark raises when a method of the JVM throws an exception of that class."""
    return as_classic(PySparkException(message), java_class)


def initialize_captured(
    self: Any, desc: Any = None, stackTrace: Any = None, cause: Any = None, origin: Any = None
) -> None:
    """The constructor of CapturedException."""
    _describe(self, origin.getMessage() if desc is None else desc, stackTrace, cause)
    self._origin = origin
    PySparkException.__init__(self, self._desc)
