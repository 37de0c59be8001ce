"""Who is told that the session is one of Spark Connect.

PySpark and a few libraries have a Connect implementation beside one that calls the JVM, and must choose it. All other
code asks the same questions, by `is_remote()` and `isinstance`, to switch off features that work here. So the answer
depends on the package of the caller.
"""

from __future__ import annotations

import functools
import os
import sys
from collections.abc import Callable
from typing import Any

import pyspark.sql.utils
from sparkc_shared import versions

from .refusals import no_jvm

CONNECT_PACKAGES = {"pyspark", "sparkc", "sparkc_shared", "graphframes"}
if not versions.IS_SPARK_3:  # delta-spark 3 only calls the JVM
    CONNECT_PACKAGES.add("delta")
CONNECT_PACKAGES.update(os.environ.get("SPARKC_CONNECT_PACKAGES", "").replace(",", " ").split())

# Parts of PySpark that are told what a program is. The ML of 3.5 calls the stand-ins in sparkc/ml.
CLASSIC_MODULES = ("pyspark.testing", *(["pyspark.ml."] if versions.IS_SPARK_3 else []))

# Functions of PySpark that programs use beside `_jvm`.
JVM_HELPERS = {
    "get_active_spark_context",
    "_to_seq",
    "_to_list",
    "_create_column_from_name",
    "_create_column_from_literal",
}

# With pyspark-client, and once the program has connected to a server by its address.
is_really_remote: Callable[[], bool] = pyspark.sql.utils.is_remote


def connect_caller() -> str:
    """The module that has called this function's caller if it is in CONNECT_PACKAGES, or else ""."""
    frame = sys._getframe(1).f_back
    module = str(frame.f_globals.get("__name__")) if frame else ""
    return module if module.partition(".")[0] in CONNECT_PACKAGES and not module.startswith(CLASSIC_MODULES) else ""


class JvmMember:
    """`_jvm` or the like, which CONNECT_PACKAGES do not see. `current` gives the instance for a read on the class."""

    def __init__(self, get: Callable[[Any], Any], current: Callable[[], Any] = lambda: None) -> None:
        self._get, self._current = get, current

    def __set_name__(self, owner: type, name: str) -> None:
        self._name = name

    def __get__(self, instance: Any, owner: type) -> Any:
        caller = connect_caller()
        if caller and sys._getframe(1).f_code.co_name in JVM_HELPERS:
            caller = ""
        if instance is None:
            instance = None if caller else self._current()
            return instance and self._get(instance)
        if caller:
            raise no_jvm(self._name, module=caller)
        return self._get(instance)


@functools.wraps(is_really_remote)
def is_remote() -> Any:
    return bool(connect_caller()) or is_really_remote()
