"""Recognizes the functions that PySpark's RDD methods make for partitions."""

from __future__ import annotations

from typing import Any

from sparkc_shared import versions

STOCK_MODULE = versions.module_name("pyspark.core.rdd")
# Their functions only pass a partition to the functions in their closures.
WRAPPERS = {"PipelinedRDD.__init__", "RDD.mapPartitions"}
# Their functions ignore the partition's number, and call those of the program only with elements.
BY_ELEMENT = {
    f"RDD.{name}"
    for name in """
        aggregate combineByKey count countByValue filter flatMap fold foreach glom groupByKey map partitionBy reduce
        reduceByKeyLocally repartitionAndSortWithinPartitions sortByKey sum take
    """.split()
}


def is_by_element(function: Any) -> bool:
    """Does it make the same of every empty partition, and have no other effect there? False if that is not known."""
    waiting = [function]
    while waiting:
        function = waiting.pop()
        if getattr(function, "__globals__", {}).get("__name__") != STOCK_MODULE:
            return False
        method = function.__qualname__.partition(".<locals>.")[0]
        if method in WRAPPERS:
            waiting.extend(cell.cell_contents for cell in function.__closure__)
        elif method not in BY_ELEMENT:
            return False
    return True
