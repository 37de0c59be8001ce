"""Observation, which in 3.5 calls the JVM and has no Connect path."""

from __future__ import annotations

import uuid
from typing import Any

from pyspark.sql import types
from sparkc_shared.python39 import zip

from sparkc.base.errors import error, java_error


def observe(observation: Any, plan: Any) -> None:
    from sparkc.connection.client35 import observations

    if "_plan_id" in vars(observation):
        raise AssertionError("an Observation can be used with a DataFrame only once")
    plan._name, observation._plan_id = observation._name or str(uuid.uuid4()), plan._plan_id
    observations[plan._plan_id] = observation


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


def observed(observation: Any) -> dict[str, Any]:
    if "_plan_id" not in vars(observation):
        raise AssertionError("call DataFrame.observe")
    metrics = vars(observation).get("_metrics")
    if metrics is None:
        message = "No action on the observed DataFrame has finished. Run one before Observation.get."
        raise error("PySparkRuntimeError", "NO_OBSERVED_METRICS", message)
    if metrics.errors:
        raise java_error("org.apache.spark.SparkException", metrics.errors[0].message)
    return dict(zip(metrics.keys, map(_value, metrics.values), strict=True))
