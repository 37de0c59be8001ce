"""The session's added files, in a directory that its workers on this executor share."""

from __future__ import annotations

import contextlib
import importlib
import os
import sys
import types
from collections.abc import Callable
from typing import Any, TypeVar

import pyspark
from sparkc_shared import archives
from sparkc_shared.patching import replace

from .protocol import Channel, Record

DIGEST_CHARS = 64
ATTEMPTS = 4
SPILL_DIRECTORY = ".sparkc"  # where the sorts and groups of RDDs spill, so that it goes with the session

T = TypeVar("T")

_START_DIRECTORY = os.getcwd() if "SPARKC_LOCALIZED" in os.environ else ""
_directory = ""
_n_installed = 0  # a session's list only grows


class Unknown(Exception):
    """The driver does not have the artifact."""


def with_copy(channel: Channel, digest: str, use: Callable[[str], T]) -> T:
    """Calls `use` with the path of the executor's copy; again if the driver has had that one removed meanwhile."""
    for attempts_left in reversed(range(ATTEMPTS)):
        path = os.fsdecode(channel.fetch(digest))
        if not path:
            break
        try:
            return use(path)
        except FileNotFoundError:
            if os.path.exists(path) or not attempts_left:
                raise
    raise Unknown(f"The driver no longer has the artifact {digest}.")


def stock_class(module: str, substitute: type) -> Any:
    """The class of that name in PySpark. pyspark-client has none, and gets the substitute."""
    name = substitute.__name__
    if not hasattr(pyspark, name):
        holder = sys.modules.setdefault(f"pyspark.{module}", types.ModuleType(f"pyspark.{module}"))
        replace(pyspark, module, holder, or_add=True)
        for owner in holder, pyspark:
            replace(owner, name, substitute, or_add=True)
    return getattr(pyspark, name)


class SparkFiles:
    @staticmethod
    def getRootDirectory() -> str:
        return _directory

    @staticmethod
    def get(filename: str) -> str:
        return os.path.abspath(os.path.join(_directory, filename))


def _enter(directory: str, is_remote: bool) -> None:
    """As in Spark, functions find the files in their working directory, but a local program's keep its own."""
    global _directory
    os.makedirs(directory, exist_ok=True)
    for name in filter(None, os.environ.get("SPARKC_LOCALIZED", "").split("/")):  # what YARN has put in the container
        with contextlib.suppress(FileExistsError):
            os.symlink(os.path.join(_START_DIRECTORY, name), os.path.join(directory, name))
    if is_remote or "SPARKC_SERVES_ITS_PARENT" not in os.environ:
        os.chdir(directory)
    sys.path.insert(1, directory)
    os.environ["SPARK_LOCAL_DIRS"] = os.path.join(directory, SPILL_DIRECTORY)
    stock = stock_class("files", SparkFiles)
    stock._root_directory, stock._is_running_on_worker = directory, True
    _directory = directory


def _link_once(copy: str, target: str) -> None:
    with contextlib.suppress(FileExistsError):
        os.link(copy, target)


def _install(channel: Channel, digest: str, name: str) -> None:
    """The driver has checked that no name leaves the directory."""
    kind, _, relative = name.partition("/")
    if kind == "archives":
        relative = relative.partition("#")[2] or relative
    target = os.path.join(_directory, relative)
    if not os.path.lexists(target):
        os.makedirs(os.path.dirname(target), exist_ok=True)
        place: Callable[[str, str], None] = archives.unpack if kind == "archives" else _link_once
        with_copy(channel, digest, lambda copy: place(copy, target))
    if kind == "pyfiles" and not relative.endswith(".py"):
        sys.path.insert(1, target)


def prepare(channel: Channel, record: Record) -> None:
    global _n_installed
    if not _directory and record.all("directory"):
        _enter(os.fsdecode(record["directory"]), record["remote"] == b"1")
    for field in map(os.fsdecode, record.all("artifact")[_n_installed:]):
        _install(channel, field[:DIGEST_CHARS], field[DIGEST_CHARS:])
        _n_installed += 1
        importlib.invalidate_caches()
