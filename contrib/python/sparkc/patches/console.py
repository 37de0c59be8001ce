"""The progress bar and the tracebacks of shells and notebooks."""

from __future__ import annotations

import sys

from sparkc_shared import versions
from sparkc_shared.patching import feature

from sparkc.base import console

from .tools import decorate


def install_progress_bar() -> None:
    if not versions.IS_SPARK_3:  # which has none
        with feature("the elapsed time in the shell"):
            from pyspark.sql.connect.shell.progress import Progress

            decorate(Progress, "output", console.with_elapsed_time)


def install_tracebacks() -> None:
    """A handler that the user has given to IPython stays."""
    if not versions.IS_SPARK_3:
        with feature("errors that are printed once"):
            from pyspark.logger import PySparkLogger

            for name in (
                "DataFrameQueryContextLogger",
                "SQLQueryContextLogger",
            ):  # they repeat it as JSON, with all frames
                PySparkLogger.getLogger(name).disabled = True
    ipython = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
    if not ipython:
        decorate(sys, "excepthook", console.with_short_tracebacks)
    elif not ipython.custom_exceptions:
        ipython.set_custom_exc(console.SHORTENED, console.show_in_ipython)
