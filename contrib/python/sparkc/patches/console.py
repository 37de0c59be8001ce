"""The progress bar and the tracebacks of shells and notebooks."""

from __future__ import annotations

import os
import sys

from sparkc_shared import versions
from sparkc_shared.patching import feature

from sparkc.base import console, launch, progress

from .tools import decorate


def install_progress() -> None:
    if versions.IS_SPARK_3:  # which has no reports
        return
    with feature("the share done and the time left"):
        from pyspark.sql.connect.client import core
        from pyspark.sql.connect.shell.progress import Progress

        decorate(core, "from_proto", progress.with_estimate)
        decorate(Progress, "update_ticks", progress.with_latest_stages)
        decorate(Progress, "output", progress.with_time_left)
        decorate(Progress, "finish", progress.with_quiet_end)
    ipython = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
    if hasattr(ipython, "kernel"):  # a notebook
        enable_progress_bar()


def enable_progress_bar() -> None:
    if launch.settings().get("spark.ui.showConsoleProgress", "").lower() != "false":
        os.environ.setdefault("SPARK_CONNECT_PROGRESS_BAR_ENABLED", "1")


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
