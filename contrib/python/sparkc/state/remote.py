"""Remote paths under the settings of the running application, and the listing for RDDs."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Callable, Mapping

from sparkc_shared.storage import FILE_SYSTEM, LOCAL, OBJECTS, Storage

from sparkc.base import paths, trial
from sparkc.base import storage as stores

from . import application as applications


def application_settings() -> Mapping[str, str]:
    running = applications.current()
    return running.all_settings() if running else {}


def _connect() -> Storage:
    return stores.connect(application_settings())


def _may_be_remote(path: str) -> bool:
    running = applications.current()
    return trial.IS_ON or stores.may_be_remote(path, running.settings if running else {})


def _reference(storage: Storage, path: str, **facts: object) -> Callable[[str, str], str]:
    settings = {f"spark.hadoop.{key}": value for key, value in storage.pairs("delegate")}
    return lambda name, listed: json.dumps({"settings": settings, "listed": listed, **facts}) + "\0" + (name or path)


def _locate(storage: Storage, given: str) -> tuple[str, int]:
    """LOCAL is for paths that Python reaches by itself, as it must not in a trial."""
    [(path, kind)] = storage.pairs("locate", given)
    if int(kind) == LOCAL and trial.IS_ON and path:
        return paths.absolute(re.sub(r"^file:(//(localhost)?(?=/))?", "", path)), FILE_SYSTEM
    return path, int(kind)


def list_files(pattern: str, is_recursive: bool) -> list[tuple[str, int]] | None:
    """References with sizes, and -1 for a directory in one that has matched. None: the path is local."""
    if not _may_be_remote(pattern):
        return None
    with _connect() as storage:
        path, kind = _locate(storage, pattern)
        if kind == LOCAL:
            return None
        files = storage.pairs("expand", path)
        reference = _reference(storage, path)
    depth = sys.maxsize if is_recursive else path.count("/") + 1
    own = [(reference(name, listed), int(listed.split()[0])) for name, listed in files if name.count("/") <= depth]
    below = {"/".join(name.split("/")[: depth + 1]) for name, _ in files if name.count("/") > depth}
    return own + [(reference(name, ""), -1) for name in sorted(below)]


def directory(path: str) -> str | None:
    """The reference of a directory to write to. None: the path is local."""
    if not _may_be_remote(path):
        return None
    with _connect() as storage:
        path, kind = _locate(storage, path)
        if kind == LOCAL:
            return None
        storage.entries(path)  # so that there is a delegation token to hand on
        return _reference(storage, path, uploads=kind == OBJECTS)(path, "")
