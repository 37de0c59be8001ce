"""Finds the sparkc program, without importing PySpark."""

import os
import shutil
from pathlib import Path


def find_binary() -> str:
    if chosen := os.environ.get("SPARKC_BINARY"):
        return chosen
    for prefix in Path(__file__).parents:  # where the wheel puts it
        if (prefix / "libexec/sparkc/lazy.so").exists() and (prefix / "bin/sparkc").exists():
            return str(prefix / "bin/sparkc")
    if found := shutil.which("sparkc"):
        return found
    from .errors import error

    raise error("PySparkRuntimeError", "SERVER_FAILED", "The program sparkc is not in PATH. Set SPARKC_BINARY.")
