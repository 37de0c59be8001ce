"""Remote paths: which are, the settings that apply to them, and downloads. This does not import PySpark."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Mapping

from sparkc_shared.storage import Reader, Storage

from .binary import find_binary

PREFIXES = ("spark.hadoop.", "spark.sparkc.storage.", "fs.", "dfs.", "google.cloud.auth.", "hadoop.security.")
LOGIN = ("spark.kerberos.principal", "spark.kerberos.keytab", "spark.yarn.principal", "spark.yarn.keytab")
SCHEME = re.compile(r"(?!file:|local:)[a-zA-Z][\w+.-]*:/")


def storage_settings(settings: Mapping[str, str]) -> dict[str, str]:
    return {key: str(value) for key, value in settings.items() if key.startswith(PREFIXES) or key in LOGIN}


def connect(settings: Mapping[str, str]) -> Storage:
    return Storage(find_binary(), storage_settings(settings))


def _has_site_files() -> bool:
    return bool(os.environ.get("HADOOP_CONF_DIR") or os.environ.get("YARN_CONF_DIR"))


def umask(settings: Mapping[str, str]) -> int | None:
    """Hadoop's, for new local files; None if it is not set."""
    if not _has_site_files() and not any(key.endswith("fs.permissions.umask-mode") for key in settings):
        return None
    with connect(settings) as storage:
        answer = storage.ask("umask", "a local file")
    return int(answer[0]) if answer else None


def may_be_remote(path: str, settings: Mapping[str, str]) -> bool:
    """Without starting a process."""
    has_default = any(key.endswith("fs.defaultFS") for key in settings)
    has_default |= _has_site_files()
    return bool(SCHEME.match(path)) or (has_default and not path.startswith("file:"))


def download(uri: str, target: str, recursive: bool, settings: Mapping[str, str]) -> None:
    with connect(settings) as storage:
        [(path, _)] = storage.pairs("locate", uri)
        for source, listed in storage.pairs("expand", path):
            rest = source[len(path) :].lstrip("/")
            if rest and (not recursive or not source.startswith(path) or ".." in rest.split("/")):
                raise IsADirectoryError(f"Cannot add the directory {path}: use addFile(path, recursive=True).")
            copy = os.path.join(target, rest) if rest else target
            os.makedirs(os.path.dirname(copy), exist_ok=True)
            with open(copy, "wb") as file:
                shutil.copyfileobj(Reader(storage, source, listed), file, 8 << 20)
