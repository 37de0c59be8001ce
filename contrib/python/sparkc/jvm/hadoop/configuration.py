"""org.apache.hadoop.conf.Configuration, through which most programs give their storage credentials."""

from __future__ import annotations

import functools
import os
import re
from collections.abc import Mapping
from typing import Any
from xml.etree import ElementTree

from sparkc_shared.python39 import zip

from sparkc.base.errors import java_error
from sparkc.base.java_object import JavaObject
from sparkc.base.storage import storage_settings
from sparkc.state import remote
from sparkc.state.application import Application

from ..containers import ArrayList, HashMap, Iterator
from ..exceptions import illegal_argument
from ..streams import InputStream
from ..text import Double, Long
from ..values import text_of
from . import connections
from .path import Path

PREFIX = "spark.hadoop."
VARIABLE = re.compile(r"\$\{([^}]*)\}")
SUBSTITUTIONS_MAX = 20  # as in Hadoop
DEFAULTS = {"fs.defaultFS": "file:///"}


def _from_environment(expression: str) -> str | None:
    """NAME, NAME:-default or NAME-default."""
    name, dash, default = expression.partition("-")
    value = os.environ.get(name.removesuffix(":"))
    return default if dash and (value is None or (not value and name.endswith(":"))) else value


def _directory() -> str:
    return os.environ.get("HADOOP_CONF_DIR") or os.environ.get("YARN_CONF_DIR") or ""


@functools.cache
def _site(directory: str) -> Mapping[str, str]:
    """What the engine takes from the files there."""
    words = connections.ask({}, "delegate") if directory else []
    return DEFAULTS | dict(zip(words[::2], words[1::2], strict=True))


class Configuration(JavaObject):
    """One that the program has constructed: it affects only the file systems that are made with it."""

    _java_name = "org.apache.hadoop.conf.Configuration"
    _remedy = "Use get() and set()."

    def __init__(self, other: Configuration | bool = True) -> None:
        self._defaults = dict(_site(_directory())) if other is True else {}
        self._values: dict[str, str] = other._all() if isinstance(other, Configuration) else {}

    def _own(self, name: str) -> str | None:
        return self._values.get(name)

    def _all(self) -> dict[str, str]:
        return self._defaults | self._values

    def _put(self, name: str, text: str) -> None:
        self._values[name] = text

    def _put_default(self, name: str, text: str) -> None:
        self._defaults[name] = text

    def _storage_settings(self) -> dict[str, str]:
        """Over the application's: Hadoop's cache gives even a blank one the file system that Spark has made."""
        site = _site(_directory())
        own = {name: text for name, text in self._defaults.items() if site.get(name) != text} | self._values
        inherited = storage_settings(remote.application_settings())
        return {k: v for k, v in inherited.items() if k not in own} | {PREFIX + k: v for k, v in own.items()}

    def set(self, name: str, value: object) -> None:
        if value is None:
            raise illegal_argument(f"The value of property {name} must not be null")
        self._put(name, text_of(value))

    setBoolean = setInt = setLong = setFloat = setDouble = set

    def setStrings(self, name: str, values: list[str]) -> None:
        self.set(name, ",".join(values))

    def setIfUnset(self, name: str, value: str) -> None:
        if self.getRaw(name) is None:
            self.set(name, value)

    def unset(self, name: str) -> None:
        self._put(name, "")  # which hides a value that the application was started with, too

    def addResource(self, source: Configuration | InputStream | Path | str) -> None:
        """As in Hadoop, a missing file is passed over, and what was set stays."""
        if isinstance(source, Configuration):
            found = source._all()
        else:
            file: Any = source._file if isinstance(source, InputStream) else Path(source)._path
            file = os.path.join(_directory(), file) if isinstance(source, str) else file
            try:
                listed = list(ElementTree.parse(file).iter("property"))
            except FileNotFoundError:
                return
            except ElementTree.ParseError as error:
                raise java_error("java.lang.RuntimeException", f"Cannot parse {source}: {error}") from None
            found = {one.findtext("name", "").strip(): one.findtext("value", "") for one in listed}
        for name, text in found.items():
            self._put_default(name, text)

    def getRaw(self, name: str) -> str | None:
        own = self._own(name)
        return (self._defaults.get(name) if own is None else own) or None

    def get(self, name: str, default: str | None = None) -> str | None:
        text = self.getRaw(name) or default
        for _ in range(SUBSTITUTIONS_MAX):
            if not text or not (found := VARIABLE.search(text)):
                break
            key = found[1]
            value = _from_environment(key.removeprefix("env.")) if key.startswith("env.") else self.getRaw(key)
            if value is None:
                break
            text = text[: found.start()] + value + text[found.end() :]
        return text

    def getTrimmed(self, name: str, default: str | None = None) -> str | None:
        return text.strip() if (text := self.get(name)) else default

    def getBoolean(self, name: str, default: bool) -> bool:
        return {"true": True, "false": False}.get(str(self.getTrimmed(name)).lower(), default)

    def getLong(self, name: str, default: int) -> int:
        text = self.getTrimmed(name) or str(default)
        return int(text, 16) if re.fullmatch("-?0[xX][0-9a-fA-F]+", text) else int(Long.valueOf(text))

    def getDouble(self, name: str, default: float) -> float:
        return float(Double.valueOf(self.getTrimmed(name) or default))

    getInt, getFloat = getLong, getDouble

    def getStrings(self, name: str) -> list[str] | None:
        return [part for part in (self.get(name) or "").split(",") if part] or None

    def getTrimmedStrings(self, name: str) -> list[str]:
        return [part.strip() for part in self.getStrings(name) or ()]

    def getValByRegex(self, pattern: str) -> HashMap:
        return HashMap(
            {name: self.get(name) for name, text in self._all().items() if text and re.search(pattern, name)}
        )

    def getPropsWithPrefix(self, prefix: str) -> HashMap:
        return HashMap(
            {name[len(prefix) :]: text for name, text in self.getValByRegex(f"^{re.escape(prefix)}").items()}
        )

    def iterator(self) -> Iterator:
        return HashMap({name: text for name, text in self._all().items() if text}).entrySet().iterator()

    __iter__ = iterator

    def size(self) -> int:
        return ArrayList(self).size()


class HadoopConfiguration(Configuration):
    """The application's: its keys are the spark.hadoop.* settings, in every session."""

    def __init__(self, application: Application) -> None:
        super().__init__()
        self._application = application

    def _own(self, name: str) -> str | None:
        known = self._application.settings.get(PREFIX + name)
        return self._application.session.conf.get(PREFIX + name, None) if known is None else known

    def _all(self) -> dict[str, str]:
        settings = remote.application_settings()
        return self._defaults | {k.removeprefix(PREFIX): v for k, v in settings.items() if k.startswith(PREFIX)}

    def _put(self, name: str, text: str) -> None:
        self._application.settings[PREFIX + name] = self._application.late_settings[PREFIX + name] = text
        for session in list(self._application.sessions):
            session.conf.set(PREFIX + name, text)

    def _put_default(self, name: str, text: str) -> None:
        if PREFIX + name not in self._application.settings:
            self._put(name, text)
