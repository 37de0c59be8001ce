"""The members of SparkContext that make RDDs. This is loaded with `import pyspark`, and the rest with a session."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

from sparkc.base.refusals import HADOOP_REMEDY, no_rdds, unsupported
from sparkc.sql.context import StockContext

METHODS = """
    binaryFiles binaryRecords emptyRDD parallelize pickleFile range runJob sequenceFile statusTracker textFile union
    wholeTextFiles
""".split()
HADOOP_METHODS = "hadoopFile hadoopRDD newAPIHadoopFile newAPIHadoopRDD".split()
STOCK_METHODS: dict[str, Any] = {name: getattr(StockContext, name, None) for name in METHODS}


def method(name: str) -> Callable[..., Any]:
    """It calls that of the RddContext in `_rdds`."""

    def call(self: Any, *args: Any, **kwargs: Any) -> Any:
        if StockContext is object:
            raise no_rdds(f"SparkContext.{name}")
        return getattr(self._rdds, name)(*args, **kwargs)

    return call if StockContext is object else functools.wraps(STOCK_METHODS[name])(call)


def hadoop_method(name: str) -> Callable[..., None]:
    def refuse(*args: object, **kwargs: object) -> None:
        raise unsupported(f"Hadoop formats (SparkContext.{name})", HADOOP_REMEDY)

    return refuse


def refusal(name: str) -> Callable[..., None]:
    """For pyspark-client."""

    def refuse(*args: object, **kwargs: object) -> None:
        raise no_rdds(name)

    return refuse
