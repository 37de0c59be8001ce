"""What the parts of this package share."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from pyspark.sql import SparkSession

from sparkc.base.errors import java_error
from sparkc.jvm.exceptions import illegal_argument


def frame_of(rdd: Any, schema: Any) -> Any:
    return SparkSession.builder.getOrCreate().createDataFrame(rdd, schema)


def require(condition: object, message: str) -> None:
    if not condition:
        raise illegal_argument(message)


def ratio(a: float, b: float) -> float:
    """As the JVM divides."""
    return a / b if b else a * math.inf


def f_measure(precision: float, recall: float, beta: float = 1.0) -> float:
    return (1 + beta**2) * precision * recall / (beta**2 * precision + recall) if precision + recall else 0.0


def of_label(values: Mapping[float, float], label: float) -> float:
    if label not in values:
        raise java_error("java.util.NoSuchElementException", f"key not found: {label}")
    return values[label]
