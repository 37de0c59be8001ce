"""The classic modules of 3.5, where they call the JVM and have no Connect path. It runs after `import pyspark`."""

from __future__ import annotations

import functools
import sys
import uuid
import weakref
from typing import Any

import pyspark
from pyspark.sql import Observation, SparkSession, types
from sparkc_shared.patching import replace
from sparkc_shared.python39 import zip

from ..errors import error, java_error, unsupported
from ..hook import after_import
from ..jvm.classes import CLASSES
from . import columns

ML_REMEDY = "Install 'pyspark[connect]>=4', or run this part on Spark."

# By the ID of their plans, until they have their metrics.
_observations: weakref.WeakValueDictionary[int, Any] = weakref.WeakValueDictionary()


def observe(observation: Any, plan: Any) -> None:
    if "_plan_id" in vars(observation):
        raise AssertionError("an Observation can be used with a DataFrame only once")
    plan._name, observation._plan_id = observation._name or str(uuid.uuid4()), plan._plan_id
    _observations[plan._plan_id] = observation


def take_metrics(response: Any) -> None:
    """An Observation keeps those of the first action."""
    for metrics in response.observed_metrics:
        if metrics.HasField("plan_id") and (observation := _observations.pop(metrics.plan_id, None)):
            observation._metrics = metrics


def _value(literal: Any) -> Any:
    from pyspark.sql.connect.expressions import LiteralExpression

    if literal.HasField("array"):
        return list(map(_value, literal.array.elements))
    if literal.HasField("map"):
        return dict(zip(map(_value, literal.map.keys), map(_value, literal.map.values), strict=True))
    if literal.HasField("struct"):
        names = [field.name for field in literal.struct.struct_type.struct.fields]
        return types._create_row(names, list(map(_value, literal.struct.elements)))
    return LiteralExpression._to_value(literal)


def _observed(observation: Any) -> dict[str, Any]:
    if "_plan_id" not in vars(observation):
        raise AssertionError("call DataFrame.observe")
    metrics = vars(observation).get("_metrics")
    if metrics is None:
        message = "No action on the observed DataFrame has finished. Run one before Observation.get."
        raise error("PySparkRuntimeError", "NO_OBSERVED_METRICS", message)
    if metrics.errors:
        raise java_error("org.apache.spark.SparkException", metrics.errors[0].message)
    return dict(zip(metrics.keys, map(_value, metrics.values), strict=True))


def _patch_type_strings() -> None:
    stock = types._parse_datatype_string

    @functools.wraps(stock)
    def parse(s: str) -> Any:
        return SparkSession.active().client._analyze(method="ddl_parse", ddl_string=s).parsed

    for name, module in list(sys.modules.items()):  # those that are imported later take it from `types`
        if name.startswith("pyspark.") and vars(module).get("_parse_datatype_string") is stock:
            replace(module, "_parse_datatype_string", parse)


def _patch_threads() -> None:
    initialize = pyspark.InheritableThread.__init__

    def __init__(self: Any, target: Any, *args: Any, session: Any = None, **kwargs: Any) -> None:
        initialize(self, target, *args, **kwargs)

    replace(pyspark.InheritableThread, "__init__", __init__)


def refuse_ml() -> None:
    """Every estimator, transformer, evaluator and reader begins by asking for the JVM."""
    from pyspark.ml import wrapper

    def refuse(*args: object, **kwargs: object) -> None:
        raise unsupported("the algorithms of pyspark.ml with PySpark 3.5", ML_REMEDY)

    replace(wrapper.JavaWrapper, "_new_java_obj", staticmethod(refuse))
    replace(wrapper.JavaWrapper, "__del__", lambda self: None)  # it would tell the gateway
    for name, module in list(sys.modules.items()):
        if name.startswith("pyspark.ml.") and "_jvm" in vars(module):
            replace(module, "_jvm", refuse)


def patch() -> None:
    replace(Observation, "get", property(_observed, doc=Observation.get.__doc__))
    _patch_type_strings()
    _patch_threads()
    CLASSES["io.delta.tables.DeltaTable"] = ".pyspark35.delta.DeltaTable"
    after_import("pyspark.sql.connect.column", columns.patch_operators)
    after_import("pyspark.sql.connect.functions", columns.patch_functions)
    after_import("pyspark.sql.connect.udf", columns.patch_udfs)
