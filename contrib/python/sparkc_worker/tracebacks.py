"""A function's exception as the user is shown it."""

from __future__ import annotations

import os
import sys
import traceback

import pyspark

from .job import Job

PYSPARK_DIRECTORY = os.path.dirname(pyspark.__file__) + os.sep


def describe(error: BaseException, job: Job | None) -> bytes:
    """Without the frames of this package, which have no source to show, and by default without PySpark's."""

    def is_on(key: str, default: bool) -> bool:
        return job.is_on(key, default) if job else default

    has_locals = is_on("spark.sql.execution.pyspark.udf.tracebackWithLocals.enabled", False)
    is_simplified = is_on("spark.sql.execution.pyspark.udf.simplifiedTraceback.enabled", True)
    is_hidden = is_on("spark.sql.execution.pyspark.udf.hideTraceback.enabled", False)
    summary = traceback.TracebackException.from_exception(error, capture_locals=has_locals)
    frames = [frame for frame in summary.stack if not frame.filename.startswith("<sparkc_")]
    own = [frame for frame in frames if not frame.filename.startswith(PYSPARK_DIRECTORY)]
    summary.stack[:] = own if own and is_simplified else frames
    lines = list(summary.format_exception_only() if is_hidden else summary.format())
    if isinstance(error, ModuleNotFoundError):
        lines.append(f"Install it for {sys.executable} on the executors, or add it with --py-files.\n")
    return "".join(lines).replace("\0", "\\0").encode(errors="backslashreplace")
