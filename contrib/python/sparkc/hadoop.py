"""`sc._jsc.hadoopConfiguration()`, through which most programs give their storage credentials."""

from __future__ import annotations

import os
import re
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .application import Application

PREFIX = "spark.hadoop."
VARIABLE = re.compile(r"\$\{([^}]*)\}")
SUBSTITUTIONS_MAX = 20  # as in Hadoop


def _from_environment(expression: str) -> str | None:
    """NAME, NAME:-default or NAME-default."""
    name, dash, default = expression.partition("-")
    value = os.environ.get(name.removesuffix(":"))
    return default if dash and (value is None or (not value and name.endswith(":"))) else value


class HadoopConfiguration:
    """Its keys are the application's spark.hadoop.* settings, in every session."""

    def __init__(self, application: Application) -> None:
        self._application = application

    def set(self, name: str, value: object) -> None:
        text = str(value).lower() if isinstance(value, bool) else str(value)
        self._application.settings[PREFIX + name] = self._application.late_settings[PREFIX + name] = text
        for session in list(self._application.sessions):
            session.conf.set(PREFIX + name, text)

    setBoolean = setInt = setLong = set

    def unset(self, name: str) -> None:
        self.set(name, "")  # which hides a value that the application was started with, too

    def getRaw(self, name: str) -> str | None:
        known = self._application.settings.get(PREFIX + name)
        return (self._application.session.conf.get(PREFIX + name, None) if known is None else known) or None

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
