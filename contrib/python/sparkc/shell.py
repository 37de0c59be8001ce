"""Prepares the namespace of `sparkc shell`."""

from __future__ import annotations

import os
import sys
from typing import Any


def _connect() -> dict[str, Any]:
    from pyspark.sql import SparkSession

    from .base.callers import is_really_remote
    from .patches import console

    if not hasattr(sys, "ps1"):  # the REPL sets it only after this file has run
        console.install_tracebacks()
    if sys.stdout.isatty():
        console.enable_progress_bar()
    spark = SparkSession.builder.getOrCreate()
    names = {"SparkSession": SparkSession, "spark": spark, "sql": spark.sql}
    context = None if is_really_remote() else spark.sparkContext
    if context:
        names["sc"] = context
    where = f"master {context.master}" if context else f"server {spark.client.host}"
    print(f"Spark {spark.version} on sparkc, {where}. The session is available as 'spark'.", file=sys.stderr)
    return names


def start(namespace: dict[str, Any]) -> None:
    try:
        namespace.update(_connect())
    except Exception as error:
        # The REPL would start anyway, without a session.
        print(f"sparkc shell: {error}", file=sys.stderr, flush=True)
        os._exit(1)
    own = os.environ.get("OLD_PYTHONSTARTUP")
    if own and os.path.isfile(own):
        with open(own, "rb") as file:
            exec(compile(file.read(), own, "exec"), namespace)
