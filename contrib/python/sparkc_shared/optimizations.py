"""The optimizations of the Python side. Like the engine's, each is turned off by its name in a setting.

The text after a name goes into the manual.
"""

from __future__ import annotations

import contextlib
import datetime
import gc
import time
from collections.abc import Iterator

SETTING = "spark.sql.optimizer.excludedRules"
COLUMNAR_RESULTS = "ColumnarResults"  # row_columns.py, sparkc/sql/parity/results.py
"""PySpark converts results and the arguments of Python functions a column at a time instead of a row at a time."""
COLUMNAR_LOCAL_DATA = "ColumnarLocalData"  # sparkc/sql/parity/local_columns.py
"""`createDataFrame` converts local data a column at a time."""
RDD_LOOPS = "RddLoops"  # sparkc_worker/rdd_loops.py
"""RDD operations run quicker equivalents of PySpark's own loops, and collect garbage less often."""

EPOCH = datetime.datetime(1970, 1, 1)


def is_allowed(name: str, excluded: str | None) -> bool:
    """`excluded` is the value of the setting."""
    return {name, "*"}.isdisjoint(item.strip().rpartition(".")[2] for item in (excluded or "").split(","))


@contextlib.contextmanager
def collector_paused() -> Iterator[None]:
    """For code that makes many containers and no cycles. The collector would search them again and again."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def is_local_time_utc() -> bool:
    """The zone right/UTC has the same name, but counts leap seconds."""
    late = 2**31 - 1
    is_named_utc = time.localtime(0).tm_zone == time.localtime(late).tm_zone == "UTC"
    return is_named_utc and datetime.datetime.fromtimestamp(late) == EPOCH + datetime.timedelta(seconds=late)
