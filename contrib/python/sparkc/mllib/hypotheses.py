"""Pearson's chi-squared tests and the Kolmogorov-Smirnov test."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
from pyspark.ml.linalg import VectorUDT
from pyspark.ml.stat import ChiSquareTest, KolmogorovSmirnovTest
from pyspark.mllib.linalg import Matrix, Vector, _convert_to_vector
from pyspark.sql.types import StructType
from sparkc_shared.java_text import java_double

from sparkc.base.java_object import JavaObject

from .support import frame_of, require

# Programs print these, so they are Spark's words.
FIT = "observed follows the same distribution as expected."
INDEPENDENCE = "the occurrence of the outcomes is statistically independent."
DISTRIBUTION = "Sample follows theoretical distribution"
PRESUMPTIONS = {0.01: "Very strong", 0.05: "Strong", 0.1: "Low"}


class Result(JavaObject):
    _java_name = "org.apache.spark.mllib.stat.test.KolmogorovSmirnovTestResult"
    _title = "Kolmogorov-Smirnov test summary:"

    def __init__(self, hypothesis: str, statistic: float, freedom: int, p: float) -> None:
        self._hypothesis, self._statistic, self._freedom, self._p = hypothesis, float(statistic), freedom, float(p)

    def nullHypothesis(self) -> str:
        return self._hypothesis

    def statistic(self) -> float:
        return self._statistic

    def degreesOfFreedom(self) -> int:
        return self._freedom

    def pValue(self) -> float:
        return self._p

    def toString(self) -> str:
        strength = next((word for most, word in PRESUMPTIONS.items() if self._p <= most), "No")
        return (
            f"{self._title}\ndegrees of freedom = {self._freedom} \nstatistic = {java_double(self._statistic)} \n"
            f"pValue = {java_double(self._p)} \n{strength} presumption against null hypothesis: {self._hypothesis}."
        )


class ChiSquaredResult(Result):
    _java_name = "org.apache.spark.mllib.stat.test.ChiSqTestResult"
    _title = "Chi squared test summary:\nmethod: pearson"

    def method(self) -> str:
        return "pearson"


def _upper_tail(statistic: float, freedom: int) -> float:
    """For whole degrees of freedom the incomplete gamma function is a finite sum."""
    half = statistic / 2
    if half in (0, math.inf):
        return float(not half)
    powers = (n / 2 for n in range(freedom % 2, freedom, 2))
    terms = math.fsum(math.exp(a * math.log(half) - half - math.lgamma(a + 1)) for a in powers)
    return min(terms + freedom % 2 * math.erfc(math.sqrt(half)), 1.0)


def _compare(hypothesis: str, observed: Any, expected: Any, freedom: int) -> Result:
    with np.errstate(divide="ignore", invalid="ignore"):
        statistic = float(((observed - expected) ** 2 / expected).sum()) if freedom else 0.0
    return ChiSquaredResult(hypothesis, statistic, freedom, _upper_tail(statistic, freedom))


def chi_squared(observed: Any, expected: Any = None) -> Result | list[Result]:
    if not isinstance(observed, (Vector, Matrix)):
        schema = StructType().add("features", VectorUDT()).add("label", "double")
        rows = frame_of(observed.map(lambda point: (point.features.asML(), point.label)), schema)
        found = sorted(ChiSquareTest.test(rows, "features", "label", True).collect())
        return [ChiSquaredResult(INDEPENDENCE, row.statistic, row.degreesOfFreedom, row.pValue) for row in found]
    counts = observed.toArray()
    require((counts >= 0).all(), "The observed counts cannot be negative.")
    if isinstance(observed, Matrix):
        margins = np.outer(counts.sum(axis=1), counts.sum(axis=0))
        require(margins.all(), "The chi-squared statistic is undefined when a row or a column sums to 0.")
        return _compare(INDEPENDENCE, counts, margins / counts.sum(), (observed.numRows - 1) * (observed.numCols - 1))
    shares = _convert_to_vector(expected).toArray() if expected else np.ones(len(counts))
    require(len(counts) > 1, "The test requires at least two categories.")
    require((shares >= 0).all(), "The expected counts cannot be negative.")
    require((shares + counts).all(), "The chi-squared statistic is undefined when 0 is both observed and expected.")
    return _compare(FIT, counts, shares * (counts.sum() / shares.sum()), len(counts) - 1)


def kolmogorov_smirnov(data: Any, distribution: str, parameters: list[float]) -> Result:
    rows = frame_of(data.map(lambda x: (float(x),)), "x DOUBLE")
    found = KolmogorovSmirnovTest.test(rows, "x", distribution, *(parameters or (0.0, 1.0))).first()
    return Result(DISTRIBUTION, found.statistic, 0, found.pValue)
