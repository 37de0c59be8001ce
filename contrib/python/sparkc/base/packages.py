"""The Python modules in the JARs of --packages, which spark-submit puts on the path. This does not import PySpark."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping

PREFIXES = ("spark.jars.", "spark.driver.", "spark.home", "spark.pyspark.python")


def _has_modules(jar: str) -> bool:
    import zipfile

    try:
        with zipfile.ZipFile(jar) as archive:
            return any(name.endswith((".py", ".pyc")) for name in archive.namelist())
    except zipfile.BadZipFile:  # the JVM reports it, if it needs it
        return False


def _download(settings: Mapping[str, str]) -> list[str]:
    from sparkc_shared.storage import Storage, StorageError

    from .binary import find_binary

    own = {key: str(value) for key, value in settings.items() if key.startswith(PREFIXES)}
    own.setdefault("spark.pyspark.python", os.environ.get("PYSPARK_PYTHON") or sys.executable)
    try:
        with Storage(find_binary(), own) as storage:
            return [jar for jar in map(os.fsdecode, storage.ask("packages")) if _has_modules(jar)]
    except StorageError as error:  # the job may need none of them
        print(f"WARN: No Python modules can be imported from --packages: {error}", file=sys.stderr, flush=True)
        return []


def with_modules(settings: Mapping[str, str], directory: str) -> list[str]:
    """The paths of those JARs. They are kept in the directory, for the processes that this one starts."""
    import hashlib
    from pathlib import Path

    known = Path(directory, f"packages-{hashlib.sha256(settings['spark.jars.packages'].encode()).hexdigest()}")
    if not known.exists():
        known.touch()  # looking for Spark's jars starts a Python too
        known.write_bytes(os.fsencode("\n".join(_download(settings))))
    return os.fsdecode(known.read_bytes()).splitlines()
