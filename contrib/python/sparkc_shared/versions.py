"""What differs between the supported versions of PySpark. Import it after `pyspark`.

The rest of the code is written for the private interface of 4.0. sparkc.patches.pyspark35 gives 3.5 that interface,
and `module` finds the parts of it that have another place there.
"""

from __future__ import annotations

import importlib
from typing import Any

import pyspark.util

from . import patching, releases
from .patching import replace

RELEASE = patching.RELEASE
IS_SPARK_3 = RELEASE < (4, 0)
# pyspark-client lacks RDDs and the classic DataFrame.
IS_CLIENT_ONLY = not IS_SPARK_3 and bool(pyspark.util.is_remote_only())

_PLACES_IN_3 = {
    "pyspark.core.rdd": "pyspark.rdd",
    "pyspark.core.status": "pyspark.status",
    "pyspark.sql.classic.column": "pyspark.sql.column",
    "pyspark.sql.classic.dataframe": "pyspark.sql.dataframe",
    "pyspark.sql.classic.window": "pyspark.sql.window",
    "pyspark.sql.connect.client": "sparkc.connection.client35",
    "pyspark.sql.connect.proto": "sparkc.connection.protocol35",
    "pyspark.sql.conversion": "sparkc_shared.conversion35",
}
# Classes and methods that sparkc adapts where they exist. Observation exists in 3.5, but only as a classic class.
_SINCE_4 = (
    "DataSourceRegistration MergeIntoWriter Observation TableValuedFunction clusterBy groupingSets outer try_cast xml"
)
_ABSENT = frozenset(_SINCE_4.split() if IS_SPARK_3 else ())


def module_name(name: str) -> str:
    """`name` is the module's in PySpark 4."""
    return _PLACES_IN_3.get(name, name) if IS_SPARK_3 else name


def module(name: str) -> Any:
    return importlib.import_module(module_name(name))


def has(name: str) -> bool:
    """Does the Connect client have this class or method?"""
    return name not in _ABSENT


def may_imitate(imitation: releases.Imitation) -> bool:
    """Is the code that it equals that of this PySpark?"""
    return imitation.oldest <= RELEASE and not patching.changed_target(imitation)


def command_result(properties: dict[str, Any]) -> tuple[Any, ...]:
    """What the client's execute_command returns for a command without rows."""
    return (None, properties) if IS_SPARK_3 else (None, properties, None)


def _patch_errors() -> None:
    """An error of 3.5 has other keywords, and either a message or a class."""
    from pyspark.errors import PySparkException

    initialize = PySparkException.__init__

    def __init__(
        self: Any,
        message: str | None = None,
        error_class: str | None = None,
        message_parameters: Any = None,
        **new: Any,
    ) -> None:
        error_class = new.pop("errorClass", error_class)
        message_parameters = new.pop("messageParameters", message_parameters)
        if message is None:
            initialize(self, None, error_class, message_parameters, **new)
        else:
            initialize(self, message, **new)
            self.error_class, self.message_parameters = error_class, message_parameters

    def __str__(self: Any) -> str:
        prefix = f"[{self.error_class}]" if self.error_class else ""
        return str(self.message if prefix in self.message else f"{prefix} {self.message}")

    replace(PySparkException, "__init__", __init__)
    replace(PySparkException, "__str__", __str__)
    replace(PySparkException, "getSqlState", lambda self: vars(self).get("_sql_state"))
    replace(PySparkException, "getCondition", lambda self: self.error_class, or_add=True)
    replace(PySparkException, "getMessage", __str__, or_add=True)


if IS_SPARK_3:
    _patch_errors()
