"""UUID, TimeZone, Runtime, Thread and py4j's TypeUtil."""

from __future__ import annotations

import os
import time
import uuid
import zoneinfo

from sparkc.base.java_object import JavaObject
from sparkc.base.refusals import no_jvm
from sparkc.state import application as applications

from .exceptions import illegal_argument
from .values import Value

ZONE_KEY = "spark.sql.session.timeZone"


class UUID(Value):
    _java_name = "java.util.UUID"
    _remedy = "Use Python's uuid."

    def __init__(self, high: int, low: int) -> None:
        self._value = uuid.UUID(int=high % 2**64 << 64 | low % 2**64)

    @staticmethod
    def randomUUID() -> UUID:
        return UUID(*divmod(uuid.uuid4().int, 2**64))

    @staticmethod
    def fromString(text: str) -> UUID:
        try:
            return UUID(*divmod(uuid.UUID(text).int, 2**64))
        except ValueError:
            raise illegal_argument(f"Invalid UUID string: {text}") from None

    def toString(self) -> str:
        return str(self._value)


class TimeZone(Value):
    _java_name = "java.util.TimeZone"
    _remedy = f"Use Python's zoneinfo, or {ZONE_KEY}."
    _default: TimeZone | None = None

    def __init__(self, name: str) -> None:
        self._name = name

    @staticmethod
    def getTimeZone(name: str) -> TimeZone:
        if not name.startswith(("GMT", "UTC")) and name not in zoneinfo.available_timezones():
            raise no_jvm(f"java.util.TimeZone.getTimeZone({name!r})", "Name a region, such as America/New_York.")
        return TimeZone(name)

    @staticmethod
    def getDefault() -> TimeZone:
        linked = os.path.realpath("/etc/localtime").partition("zoneinfo/")[2]
        return TimeZone._default or TimeZone(os.environ.get("TZ", "").lstrip(":") or linked or "UTC")

    @staticmethod
    def setDefault(zone: TimeZone) -> None:
        """The engine has its default from its start, so only a zone that is in effect already is accepted."""
        application = applications.current()
        current = application.session.conf.get(ZONE_KEY) if application else ""
        if current.removeprefix("Etc/") != str(zone).removeprefix("Etc/"):
            raise no_jvm("java.util.TimeZone.setDefault", f"Set {ZONE_KEY} to {zone} first, or TZ before the start.")
        TimeZone._default = zone

    def getID(self) -> str:
        return self._name

    toString = getID


class Runtime(JavaObject):
    _java_name = "java.lang.Runtime"
    _remedy = "There is no heap to measure: read spark.driver.memory, or use Python's resource and subprocess."

    @staticmethod
    def getRuntime() -> Runtime:
        return Runtime()

    def availableProcessors(self) -> int:
        return len(os.sched_getaffinity(0))


class Thread(JavaObject):
    _java_name = "java.lang.Thread"
    _remedy = "Use Python's threading."

    @staticmethod
    def sleep(milliseconds: int) -> None:
        time.sleep(milliseconds / 1000)


class TypeUtil(JavaObject):
    """What py4j's `is_instance_of` asks."""

    @staticmethod
    def isInstanceOf(java_class: str, value: object) -> bool:
        return isinstance(value, JavaObject) and java_class in value._java_classes()
