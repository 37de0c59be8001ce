"""Installs what the layers below define, and says when. Python may import this at every start, so it is small."""

from __future__ import annotations

import contextlib
import importlib
import sys
from types import ModuleType

from sparkc.base.imports import after_import


def install() -> None:
    """Right after `import pyspark`. It does not import the Connect client: the server starts while that loads."""
    from sparkc_shared.versions import IS_SPARK_3

    from . import classic

    if IS_SPARK_3:
        from . import pyspark35

        pyspark35.install_classic()
    after_import("sparkc.sql.session", _install_connect)  # before the classic session learns of Connect's members
    classic.install()
    if hasattr(sys, "ps1"):  # Python's REPL and IPython set it
        from . import console

        console.install_tracebacks()


def _install_connect(module: ModuleType) -> None:
    from sparkc_shared.versions import IS_SPARK_3

    if IS_SPARK_3:
        from . import pyspark35

        pyspark35.install_connect()
    from . import connect, console, rdd

    connect.install()
    console.install_progress()
    rdd.install(module.SparkSession)


def _install_ml(module: ModuleType) -> None:
    from . import ml

    ml.install()


def _install_mllib(module: ModuleType) -> None:
    from . import ml

    ml.install_mllib()


def _install_graphs(module: ModuleType) -> None:
    from . import libraries

    libraries.install_graphs(module)


def _install_delta(module: ModuleType) -> None:
    from . import libraries

    libraries.install_delta(module)


def _load_delta_exceptions(module: ModuleType) -> None:
    """A program that only uses SQL would not load the part of delta-spark that raises them."""
    with contextlib.suppress(Exception):  # some releases lack it or cannot load it; DeltaTable then says so
        importlib.import_module("delta.connect")


def await_libraries() -> None:
    """Before `import pyspark`, which may come from within one of them."""
    after_import("pyspark.ml", _install_ml)
    after_import("pyspark.mllib", _install_mllib)
    after_import("graphframes.connect.graphframes_client", _install_graphs)
    after_import("delta.connect.tables", _install_delta)
    after_import("delta.tables", _load_delta_exceptions)
