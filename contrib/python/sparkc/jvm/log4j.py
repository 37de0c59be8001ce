"""log4j 1, log4j 2 and slf4j, over one hierarchy of levels. As in a JVM, it outlives an application."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping
from functools import partialmethod
from typing import Any

from sparkc.base import launch
from sparkc.base.errors import java_error
from sparkc.base.java_object import JavaObject
from sparkc.state import application as applications

from .classes import LOGGING
from .system import System
from .values import Value, text_of

ROOT = ""
ENGINE = "org.apache.spark"  # the logger whose level applies to the engine's warnings
# The numbers of log4j 1 and 2.
LEVELS = {
    "ALL": (-(2**31), 2**31 - 1),
    "TRACE": (5000, 600),
    "DEBUG": (10000, 500),
    "INFO": (20000, 400),
    "WARN": (30000, 300),
    "ERROR": (40000, 200),
    "FATAL": (50000, 100),
    "OFF": (2**31 - 1, 0),
}


class Level(Value):
    _java_name = "org.apache.log4j.Level"
    _remedy = f"The levels are {', '.join(LEVELS)}."

    def __init__(self, name: str) -> None:
        self._name = name

    @staticmethod
    def toLevel(wanted: str | int | None, default: Level | None = None) -> Level:
        found = (Level(name) for name, (n, _) in LEVELS.items() if wanted == n or str(wanted).strip().upper() == name)
        return next(found, default or Level("DEBUG"))

    @staticmethod
    def getLevel(name: str) -> Level | None:
        return Level(name) if name in LEVELS else None

    @staticmethod
    def valueOf(name: str) -> Level:
        if level := Level.getLevel(name.strip().upper()):
            return level
        raise java_error("java.lang.IllegalArgumentException", f"Unknown level constant [{name.upper()}].")

    def toString(self) -> str:
        return self._name

    name = toString

    def toInt(self) -> int:
        return LEVELS[self._name][0]

    def intLevel(self) -> int:
        return LEVELS[self._name][1]

    def isGreaterOrEqual(self, other: Level) -> bool:
        return self.toInt() >= other.toInt()

    isMoreSpecificThan = isGreaterOrEqual


for _name in LEVELS:
    setattr(Level, _name, Level(_name))

_levels: dict[str, Level] = {}


def _initial_level() -> Level:
    """Spark logs at INFO in a submitted program, and at WARN in a shell or a plain Python process."""
    running, submitted = applications.current(), launch.settings()
    is_shell = submitted.get("spark.app.name", "PySparkShell") == "PySparkShell"
    configured = (running.settings if running else submitted).get("spark.log.level")
    return Level.toLevel(configured, Level("WARN" if is_shell else "INFO"))


def _effective_level(name: str) -> Level:
    while name and name not in _levels:
        name = name.rpartition(".")[0]
    return _levels.get(name) or _initial_level()


def _set_level(application: applications.Application | None, name: str, level: Level | str | None) -> None:
    if level is None:
        _levels.pop(name, None)
    else:
        _levels[name] = Level.valueOf(str(level))
    if application:
        application.server.shows_warnings = Logger(ENGINE).isWarnEnabled()


def set_root_level(application: applications.Application, name: str) -> None:
    _set_level(application, ROOT, name)


class Logger(Value):
    _java_name = "org.apache.log4j.Logger"
    _remedy = LOGGING
    _root_name = ROOT

    def __init__(self, name: Any) -> None:
        """Of a name or a class."""
        self._name: str = name if isinstance(name, str) else name.getName()

    def getName(self) -> str:
        return self._name or self._root_name

    toString = getName

    def setLevel(self, level: Level | None) -> None:
        _set_level(applications.current(), self._name, level)

    def getEffectiveLevel(self) -> Level:
        return _effective_level(self._name)

    def getLevel(self) -> Level | None:
        return _levels.get(self._name) if self._name else self.getEffectiveLevel()

    def isEnabledFor(self, level: Level) -> bool:
        return level.isGreaterOrEqual(self.getEffectiveLevel())

    isEnabled = isEnabledFor

    def log(self, level: Level, message: object, *arguments: object) -> None:
        """The arguments fill the message's {}; one that is left over at the end may be an exception."""
        if not self.isEnabledFor(level):
            return
        rest = list(arguments)
        text = re.sub(r"\{\}", lambda found: text_of(rest.pop(0)) if rest else found[0], text_of(message))
        if rest and (isinstance(rest[-1], BaseException) or hasattr(rest[-1], "getMessage")):
            text += f"\n{rest[-1]}"
        System.err.println(f"{time.strftime('%y/%m/%d %H:%M:%S')} {level} {self._name.rpartition('.')[2]}: {text}")

    trace = partialmethod(log, Level("TRACE"))
    debug = partialmethod(log, Level("DEBUG"))
    info = partialmethod(log, Level("INFO"))
    warn = partialmethod(log, Level("WARN"))
    error = partialmethod(log, Level("ERROR"))
    fatal = partialmethod(log, Level("FATAL"))
    isTraceEnabled = partialmethod(isEnabledFor, Level("TRACE"))
    isDebugEnabled = partialmethod(isEnabledFor, Level("DEBUG"))
    isInfoEnabled = partialmethod(isEnabledFor, Level("INFO"))
    isWarnEnabled = partialmethod(isEnabledFor, Level("WARN"))
    isErrorEnabled = partialmethod(isEnabledFor, Level("ERROR"))
    isFatalEnabled = partialmethod(isEnabledFor, Level("FATAL"))


class Logger2(Logger):
    _java_name = "org.apache.logging.log4j.core.Logger"
    getLevel = Logger.getEffectiveLevel


class Slf4jLogger(Logger):
    _java_name = "org.slf4j.Logger"
    _root_name = "ROOT"


class LogManager(JavaObject):
    _logger = Logger

    @classmethod
    def getLogger(cls, name: Any) -> Logger:
        return cls._logger(name)

    @classmethod
    def getRootLogger(cls) -> Logger:
        return cls._logger(ROOT)


class LogManager2(LogManager):
    _logger = Logger2
    ROOT_LOGGER_NAME = ROOT


class LoggerFactory(JavaObject):
    @staticmethod
    def getLogger(name: Any) -> Logger:
        return Slf4jLogger(ROOT if name == "ROOT" else name)


class Configurator(JavaObject):
    @staticmethod
    def setLevel(logger: str | Logger | Mapping[str, Level], level: Level | str | None = None) -> None:
        for one, wanted in logger.items() if isinstance(logger, Mapping) else [(logger, level)]:
            _set_level(applications.current(), one if isinstance(one, str) else one._name, wanted)

    @staticmethod
    def setRootLevel(level: Level) -> None:
        Configurator.setLevel(ROOT, level)

    @staticmethod
    def setAllLevels(parent: str, level: Level) -> None:
        Configurator.setLevel({name: level for name in (parent, *_levels) if name.startswith(parent)})
