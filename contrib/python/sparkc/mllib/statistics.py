"""Column summaries, correlations and densities."""

from __future__ import annotations

import functools
import math
from typing import Any

import numpy as np
from pyspark.ml.linalg import VectorUDT
from pyspark.ml.stat import Correlation, Summarizer
from pyspark.mllib.linalg import DenseVector
from pyspark.sql.types import StructType
from sparkc_shared.python39 import zip

from sparkc.base.java_object import JavaObject

from .support import frame_of, require

SUMMARIES = ("mean", "variance", "count", "numNonZeros", "max", "min", "normL1", "normL2")


def _vectors(rdd: Any) -> Any:
    return frame_of(rdd.map(lambda vector: (vector.asML(),)), StructType().add("features", VectorUDT()))


def _copy(value: Any) -> Any:
    return value if isinstance(value, int) else DenseVector(value.toArray().copy())


class Summary(JavaObject):
    _java_name = "org.apache.spark.mllib.stat.MultivariateStatisticalSummary"

    def __init__(self, rdd: Any) -> None:
        rows = _vectors(rdd)
        [values] = rows.select(Summarizer.metrics(*SUMMARIES).summary(rows.features)).first()
        for name, value in zip(SUMMARIES, values, strict=True):  # the caller may change the array that it gets
            setattr(self, name.replace("Zeros", "zeros"), functools.partial(_copy, value))


def correlation(x: Any, *rest: Any) -> Any:
    """Of vectors and a method, or of two RDDs of numbers and one."""
    if len(rest) > 1:
        return float(correlation(x.zip(rest[0]).map(DenseVector), rest[1])[0, 1])
    return Correlation.corr(_vectors(x), "features", rest[0] or "pearson").first()[0]


def kernel_density(sample: Any, bandwidth: float, points: list[float]) -> Any:
    require(bandwidth > 0, f"The bandwidth must be positive, but it is {bandwidth}.")
    require(sample is not None, "Call setSample before estimate.")
    at = np.array(points, dtype=float)
    sums, n = sample.aggregate(
        (np.zeros(len(at)), 0),
        lambda total, x: (total[0] + np.exp(-0.5 * ((at - x) / bandwidth) ** 2), total[1] + 1),
        lambda a, b: (a[0] + b[0], a[1] + b[1]),
    )
    return sums / (n * bandwidth * math.sqrt(2 * math.pi))
