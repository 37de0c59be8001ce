"""The metrics of one prediction a row, with the methods of Spark's Scala classes."""

from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Callable
from typing import Any

from pyspark.ml.evaluation import BinaryClassificationEvaluator, MulticlassClassificationEvaluator, RegressionEvaluator
from pyspark.ml.functions import array_to_vector
from pyspark.mllib.linalg import DenseMatrix
from pyspark.sql import functions as F

from sparkc.base.java_object import JavaObject

from .support import f_measure, frame_of, of_label, ratio, require

COLUMNS = ("prediction DOUBLE", "label DOUBLE", "weight DOUBLE", "probability ARRAY<DOUBLE>")


def _rows(rdd: Any, most_columns: int) -> Any:
    n = max(2, min(len(rdd.first()), most_columns))
    rows = frame_of(rdd, ", ".join(f"{column} NOT NULL" for column in COLUMNS[:n]))
    return rows if n > 2 else rows.withColumn("weight", F.lit(1.0))


class _Evaluated(JavaObject):
    def __init__(self, rdd: Any, evaluator: Any) -> None:
        self._rows, self._evaluator = _rows(rdd, 3), evaluator
        self._known: dict[str, float] = {}

    def _metric(self, name: str) -> float:
        if name not in self._known:
            self._known[name] = self._evaluator.evaluate(self._rows, {self._evaluator.metricName: name})
        return self._known[name]


class BinaryClassificationMetrics(_Evaluated):
    _java_name = "org.apache.spark.mllib.evaluation.BinaryClassificationMetrics"
    _remedy = "The summary of a classifier of pyspark.ml has the curves: model.evaluate(data).roc and .pr."

    def __init__(self, rdd: Any) -> None:
        super().__init__(
            rdd, BinaryClassificationEvaluator(rawPredictionCol="prediction", weightCol="weight", numBins=0)
        )

    areaUnderROC = functools.partialmethod(_Evaluated._metric, "areaUnderROC")
    areaUnderPR = functools.partialmethod(_Evaluated._metric, "areaUnderPR")

    def unpersist(self) -> None:
        self._known.clear()


class RegressionMetrics(_Evaluated):
    _java_name = "org.apache.spark.mllib.evaluation.RegressionMetrics"

    def __init__(self, rdd: Any) -> None:
        super().__init__(rdd, RegressionEvaluator(weightCol="weight"))

    explainedVariance = functools.partialmethod(_Evaluated._metric, "var")
    meanAbsoluteError = functools.partialmethod(_Evaluated._metric, "mae")
    meanSquaredError = functools.partialmethod(_Evaluated._metric, "mse")
    rootMeanSquaredError = functools.partialmethod(_Evaluated._metric, "rmse")
    r2 = functools.partialmethod(_Evaluated._metric, "r2")


class MulticlassMetrics(JavaObject):
    _java_name = "org.apache.spark.mllib.evaluation.MulticlassMetrics"

    def __init__(self, rdd: Any) -> None:
        self._rows = _rows(rdd, 4)

    @functools.cached_property
    def _cells(self) -> dict[tuple[float, float], float]:
        """Weights by label and prediction."""
        return {row[:2]: row[2] for row in sorted(self._rows.groupBy("label", "prediction").sum("weight").collect())}

    def _margin(self, axis: int) -> dict[float, float]:
        sums: dict[float, float] = defaultdict(float)
        for key, weight in self._cells.items():
            sums[key[axis]] += weight
        return sums

    @functools.cached_property
    def _actual(self) -> dict[float, float]:
        return self._margin(0)

    @functools.cached_property
    def _predicted(self) -> dict[float, float]:
        return self._margin(1)

    @functools.cached_property
    def _total(self) -> float:
        return sum(self._actual.values())

    def _hits(self, label: float) -> float:
        of_label(self._actual, label)
        return self._cells.get((label, label), 0.0)

    def _weighted(self, metric: Callable[[float], float]) -> float:
        return sum(ratio(metric(label) * weight, self._total) for label, weight in self._actual.items())

    def labels(self) -> list[float]:
        return sorted(self._actual)

    def confusionMatrix(self) -> Any:
        labels = self.labels()
        cells = [self._cells.get((a, p), 0.0) for p in labels for a in labels]
        return DenseMatrix(len(labels), len(labels), cells, 0)  # it prints as 0 in Spark, not as False

    def precision(self, label: float) -> float:
        return self._hits(label) / (self._predicted[label] or 1.0)

    def recall(self, label: float) -> float:
        return ratio(self._hits(label), self._actual[label])

    def falsePositiveRate(self, label: float) -> float:
        return ratio(self._predicted[label] - self._hits(label), self._total - self._actual[label])

    def fMeasure(self, label: float, beta: float = 1.0) -> float:
        return f_measure(self.precision(label), self.recall(label), beta)

    def accuracy(self) -> float:
        return ratio(sum(map(self._hits, self._actual)), self._total)

    def weightedPrecision(self) -> float:
        return self._weighted(self.precision)

    def weightedRecall(self) -> float:
        return self._weighted(self.recall)

    def weightedFalsePositiveRate(self) -> float:
        return self._weighted(self.falsePositiveRate)

    def weightedFMeasure(self, beta: float = 1.0) -> float:
        return self._weighted(lambda label: self.fMeasure(label, beta))

    truePositiveRate, weightedTruePositiveRate = recall, weightedRecall

    def logLoss(self, eps: float) -> float:
        require(
            "probability" in self._rows.columns, "logLoss requires rows of prediction, label, weight and probabilities."
        )
        require(0 < eps < 0.5, f"eps must be between 0 and 0.5, but it is {eps}.")
        evaluator = MulticlassClassificationEvaluator(metricName="logLoss", weightCol="weight", eps=eps)
        return float(evaluator.evaluate(self._rows.withColumn("probability", array_to_vector(F.col("probability")))))
