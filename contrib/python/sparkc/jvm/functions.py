"""org.apache.spark.sql.functions, which older programs call for what PySpark once lacked."""

from __future__ import annotations

import functools
import inspect
from typing import Any

from pyspark import sql
from pyspark.sql import functions as F

from sparkc.base.java_object import JavaObject

from .column import Column
from .scala import Seq

TAKING_NAMES = ("atan2", "hypot", "pow")  # also after a Column


def _arguments(given: tuple[Any, ...]) -> list[Any]:
    """Scala's variable arguments arrive as a Seq."""
    spread = [each for value in given for each in (value._values if isinstance(value, Seq) else [value])]
    return [value._python if isinstance(value, Column) else value for value in spread]


def _call(function: Any, *given: Any) -> Column:
    """After a Column a string is a value in Scala, also where Python would take it for a name: `trim(c, "x")`."""
    signature = inspect.signature(function)
    bound = signature.bind(*_arguments(given))
    if given and isinstance(given[0], Column) and function.__name__ not in TAKING_NAMES:
        for name, value in bound.arguments.items():
            if isinstance(value, str) and "ColumnOrName" in str(signature.parameters[name].annotation):
                bound.arguments[name] = F.lit(value)
    return Column(function(*bound.args))


class Functions(JavaObject):
    _java_name = "org.apache.spark.sql.functions"
    _remedy = "Use pyspark.sql.functions."

    def __getattr__(self, name: str) -> Any:
        function = getattr(F, "call_udf" if name == "callUDF" else name, None)
        if not inspect.isfunction(function) or function.__annotations__.get("return") is not sql.Column:
            return super().__getattr__(name)
        return functools.partial(_call, function)


functions = Functions()


class PythonUtils(JavaObject):
    _java_name = "org.apache.spark.api.python.PythonUtils"
    toSeq = toList = Seq
