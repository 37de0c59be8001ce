"""java.lang.System."""

from __future__ import annotations

import gc
import os
import pwd
import tempfile
import time
from typing import Any

from sparkc.base import launch
from sparkc.base.errors import java_error
from sparkc.base.java_object import JavaObject
from sparkc.base.paths import working_directory
from sparkc.state.application import system_properties

from .containers import HashMap, Properties
from .values import text_of


def user_name() -> str:
    try:
        return pwd.getpwuid(os.getuid()).pw_name
    except KeyError:  # common in containers
        return "?"


def all_properties() -> dict[str, str]:
    """Without java.version and the like, which would describe a JVM."""
    machine = os.uname()
    return {
        "file.encoding": "UTF-8",
        "file.separator": os.sep,
        "java.io.tmpdir": tempfile.gettempdir(),
        "line.separator": os.linesep,
        "os.arch": machine.machine.replace("x86_64", "amd64"),
        "os.name": machine.sysname,
        "os.version": machine.release,
        "path.separator": os.pathsep,
        "SPARK_SUBMIT": "true",  # PySpark always starts Spark through spark-submit
        "user.dir": working_directory(),
        "user.home": os.path.expanduser("~"),
        "user.name": user_name(),
        **launch.settings(),
        **system_properties,
    }


class PrintStream(JavaObject):
    """Past sys.stdout and sys.stderr, like the output of another process."""

    _java_name = "java.io.PrintStream"
    _remedy = "Use print()."

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor

    def print(self, value: object) -> None:
        with open(self._descriptor, "wb", closefd=False) as stream:
            stream.write(text_of(value).encode(errors="replace"))

    def println(self, value: object = "") -> None:
        self.print(text_of(value) + "\n")

    def flush(self) -> None:
        """Nothing is buffered."""


class _SystemProperties(Properties):
    def __setitem__(self, key: str, value: str) -> None:
        System.setProperty(key, value)
        super().__setitem__(key, value)

    def remove(self, key: Any) -> Any:
        System.clearProperty(key)
        return super().remove(key)


class System(JavaObject):
    _java_name = "java.lang.System"
    _remedy = "Use Python's os, sys and time."
    out, err = PrintStream(1), PrintStream(2)

    @staticmethod
    def getProperty(key: str, default: str | None = None) -> str | None:
        if not key:
            raise java_error("java.lang.IllegalArgumentException", "key can't be empty")
        return all_properties().get(key, default)

    @staticmethod
    def setProperty(key: str, value: str) -> str | None:
        if not isinstance(value, str):
            raise TypeError(f"The value of the system property {key} must be a string.")
        previous = System.getProperty(key)
        system_properties[key] = value
        return previous

    @staticmethod
    def getProperties() -> Properties:
        return _SystemProperties(all_properties())

    @staticmethod
    def clearProperty(key: str) -> str | None:
        return system_properties.pop(key, None)

    @staticmethod
    def getenv(name: str | None = None) -> Any:
        return HashMap(os.environ) if name is None else os.environ.get(name)

    @staticmethod
    def currentTimeMillis() -> int:
        return time.time_ns() // 1_000_000

    @staticmethod
    def nanoTime() -> int:
        return time.monotonic_ns()

    @staticmethod
    def lineSeparator() -> str:
        return os.linesep

    @staticmethod
    def gc() -> None:
        """Programs call it to release unused broadcasts and RDDs, which Python's collector does here."""
        gc.collect()
