"""The shell's progress bar."""

from __future__ import annotations

from sparkc_shared import versions
from sparkc_shared.patching import feature

from sparkc.base import console

from .tools import decorate


def install_progress_bar() -> None:
    if not versions.IS_SPARK_3:  # which has none
        with feature("the elapsed time in the shell"):
            from pyspark.sql.connect.shell.progress import Progress

            decorate(Progress, "output", console.with_elapsed_time)
