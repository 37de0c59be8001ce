"""Recognizes the functions that PySpark's RDD methods make for partitions."""

from __future__ import annotations

import inspect
import types
from typing import Any

from pyspark import RDD
from pyspark.rddsampler import RDDSampler
from sparkc_shared import releases, versions
from sparkc_shared.python39 import zip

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

KNOWS_EMPTY_PARTITIONS = versions.may_imitate(releases.EMPTY_PARTITIONS)
HAS_KNOWN_LOOPS = versions.may_imitate(releases.RDD_LOOPS)
ELEMENT_LOOPS = {"map.func": "mapping", "flatMap.func": "flat_mapping", "filter.func": "filtering"}
MERGING_LOOPS = {
    "combineByKey.combineLocally",
    "combineByKey._mergeCombiners",
    "groupByKey.combine",
    "groupByKey.groupByKey",
}


def is_by_element(function: Any) -> bool:
    """Does it make the same of every empty partition, and have no other effect there? False if that is not known."""
    if not KNOWS_EMPTY_PARTITIONS:
        return False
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


def _stock_name(function: Any) -> str:
    """As "map.func" for the function `func` in RDD.map; empty for one of the program."""
    if type(function) is not types.FunctionType or function.__globals__.get("__name__") != STOCK_MODULE:
        return ""
    return function.__qualname__.removeprefix("RDD.").replace(".<locals>", "")


def _captured(function: Any) -> dict[str, Any]:
    return dict(zip(function.__code__.co_freevars, (cell.cell_contents for cell in function.__closure__), strict=True))


def _sorts_by_key_itself(captured: dict[str, Any]) -> bool:
    return captured["keyfunc"] is inspect.signature(RDD.sortByKey).parameters["keyfunc"].default


def _partitioning(own: dict[str, Any]) -> tuple[Any, ...] | None:
    count, partition_of = own.get("num_partitions", own.get("numPartitions")), own["partitionFunc"]
    if type(count) is not int or count < 1:
        return None
    common = count, own["outputSerializer"], own["limit"]
    if _stock_name(partition_of) == "sortByKey.rangePartitioner" and _sorts_by_key_itself(
        of := _captured(partition_of)
    ):
        return "partitioning_by_range", *common, of["bounds"], of["ascending"]
    return "partitioning", *common, partition_of


def _merging(name: str, own: dict[str, Any]) -> tuple[Any, ...]:
    agg = own["agg"]
    common = agg, own["memory"], own["serializer"]
    create, add, merge = (_captured(guard)["f"] for guard in (agg.createCombiner, agg.mergeValue, agg.mergeCombiners))
    if _stock_name(create) == "reduceByKey.<lambda>":  # the identity
        create = None
        if _stock_name(add) == "distinct.<lambda>":  # the first of its arguments
            add = merge = None
    return {
        "combineByKey.combineLocally": ("combining", *common, create, add),
        "combineByKey._mergeCombiners": ("merging_combiners", *common, merge),
        "groupByKey.combine": ("grouping", *common),
        "groupByKey.groupByKey": ("merging_groups", *common),
    }[name]


def _equivalent(function: Any) -> tuple[Any, ...] | None:
    if type(function) is types.MethodType:
        is_sampler = type(function.__self__) is RDDSampler and function.__func__ is vars(RDDSampler)["func"]
        return (
            ("sampling", function.__self__) if is_sampler and not vars(function.__self__)["_withReplacement"] else None
        )
    if (function.__module__, function.__qualname__) == ("pyspark.join", "python_join.<locals>.dispatch"):
        return ("joining",)
    name = _stock_name(function)
    if name in ELEMENT_LOOPS:
        f = _captured(function)["f"]
        if name == "map.func" and _stock_name(f) == "mapValues.map_values_fn":
            return "mapping_values", _captured(f)["f"]
        if name == "flatMap.func" and _stock_name(f) == "flatMapValues.flat_map_fn":
            return "flat_mapping_values", _captured(f)["f"]
        return "mapping_unguarded" if _stock_name(f) == "distinct.<lambda>" else ELEMENT_LOOPS[name], f
    if name in MERGING_LOOPS:
        return _merging(name, _captured(function))
    if name == "partitionBy.add_shuffle_key":
        return _partitioning(_captured(function))
    if name == "sortByKey.sortPartition" and _sorts_by_key_itself(own := _captured(function)):
        return "sorting", own["memory"], own["serializer"], own["ascending"]
    return None


def quicker(function: Any) -> tuple[Any, ...] | None:
    """The name of a function in sparkc_worker/rdd_loops.py that makes an equivalent, and its arguments."""
    try:
        return _equivalent(function) if HAS_KNOWN_LOOPS else None
    except KeyError:  # a patch release, or a vendor's build, has renamed a variable of the closure
        return None
