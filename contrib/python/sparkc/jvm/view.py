"""`_jvm` and `_gateway`: the way from a Java name to its implementation (classes.py)."""

from __future__ import annotations

import importlib
import re
import sys
from typing import Any

from sparkc.base.java_object import JavaObject
from sparkc.base.refusals import no_jvm
from sparkc.state.application import Application

from .classes import CLASSES, DEFAULT_IMPORTS, FINDERS, remedy_for

ZEROS = {"boolean": False, "byte": 0, "short": 0, "int": 0, "long": 0, "float": 0.0, "double": 0.0, "char": "\0"}


class JavaClass:
    """Constructs, and has the static members."""

    def __init__(self, name: str, implementation: Any) -> None:
        self._fqn, self._implementation = name, implementation

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        """py4j's functions accept only their own class, and a program may import them before PySpark."""
        return getattr(sys.modules.get("py4j.java_gateway"), "JavaClass", JavaClass)

    def __call__(self, *arguments: Any) -> Any:
        return self._implementation(*arguments)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        if name == "MODULE$":  # the instance of a Scala object
            return self
        if not hasattr(self._implementation, name):
            raise no_jvm(f"{self._fqn}.{name}", getattr(self._implementation, "_remedy", "") or remedy_for(self._fqn))
        return getattr(self._implementation, name)


class JavaPackage:
    def __init__(self, name: str) -> None:
        self._fqn = name

    def __call__(self, *arguments: Any) -> Any:
        raise no_jvm(self._fqn, remedy_for(self._fqn))

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return _find(f"{self._fqn}.{name}")


def _implementation(name: str) -> Any:
    if name in CLASSES:
        module, _, member = CLASSES[name].rpartition(".")
        return getattr(importlib.import_module(f".{module}", __package__), member)
    return next((find(name) for prefix, find in FINDERS.items() if name.startswith(prefix)), None)


def _find(name: str) -> JavaClass | JavaPackage:
    """By Java's convention, a name with a capital is that of a class."""
    if (implementation := _implementation(name.removesuffix("$"))) is not None:
        return JavaClass(name, implementation)
    if any(part[:1].isupper() for part in name.split(".")):
        raise no_jvm(name, remedy_for(name))
    return JavaPackage(name)


class _Imports:
    """In the place of py4j's connection, so that `java_import` works however early the program has imported it."""

    def __init__(self) -> None:
        self.names = list(DEFAULT_IMPORTS)

    def send_command(self, command: str) -> str:
        java_import = re.fullmatch(r"j\ni\n.*\n(.*)\ne\n", command)
        if not java_import:
            raise no_jvm("py4j's GatewayClient.send_command")
        if java_import[1] not in self.names:
            self.names.append(java_import[1])
        return "yv"  # success, void

    def qualify(self, name: str) -> str:
        single = [full for full in reversed(self.names) if full.endswith(f".{name}")]
        wild = [full[:-1] + name for full in self.names if full.endswith(".*") and full[:-1] + name in CLASSES]
        return (single + wild + [name])[0]


class View:
    _id = "rj"

    def __init__(self, application: Application) -> None:
        self._application = application
        self._gateway_client = _Imports()

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return _find(self._gateway_client.qualify(name))


class Gateway(JavaObject):
    _java_name = "py4j.JavaGateway"

    def __init__(self, application: Application) -> None:
        self._application = application
        self.jvm = View(application)

    def detach(self, java_object: object) -> None:
        """Python's collector frees it."""

    def new_jvm_view(self, name: str = "custom jvm") -> View:
        return View(self._application)

    def new_array(self, java_class: JavaClass | JavaPackage, length: int, *inner: int) -> Any:
        if inner:
            return [self.new_array(java_class, *inner) for _ in range(length)]
        return bytearray(length) if java_class._fqn == "byte" else [ZEROS.get(java_class._fqn)] * length

    def shutdown(self, raise_exception: bool = False) -> None:
        """The application cannot be reached afterwards in Spark, either."""
        self._application.stop()

    def close(self, keep_callback_server: bool = False, close_callback_server_connections: bool = False) -> None:
        """py4j drops its idle connections and opens new ones on demand; here there are none to drop."""

    def shutdown_callback_server(self, raise_exception: bool = False) -> None:
        """As in py4j when none has been started."""
