"""Relative paths start at the engine's working directory. Like a JVM's, it stays when the program calls os.chdir."""

from __future__ import annotations

import os

_engine_directory = ""


def engine_starts_here() -> None:
    global _engine_directory
    _engine_directory = os.getcwd()


def working_directory() -> str:
    return _engine_directory or os.getcwd()


def absolute(path: str) -> str:
    return os.path.normpath(os.path.join(working_directory(), path))
