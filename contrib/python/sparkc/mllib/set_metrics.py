"""The metrics of a list of predictions a row. Items may be of any type, so Python's workers compute them."""

from __future__ import annotations

import functools
import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from sparkc.base.java_object import JavaObject

from .support import f_measure, of_label, ratio, require


class RankingMetrics(JavaObject):
    _java_name = "org.apache.spark.mllib.evaluation.RankingMetrics"

    def __init__(self, rdd: Any) -> None:
        require(len(rdd.first()) in (2, 3), "A row must have predictions, labels and optionally their relevances.")
        self._rdd = rdd

    def _mean(self, k: int | None, score: Callable[[list[int], int], float]) -> float:
        """`score` gets the ranks of the hits among the first k, counted from 1, and the number of labels."""
        require(k is None or k > 0, "The ranking position k must be positive.")

        def of_row(row: Any) -> float:
            labels = set(row[1])
            ranks = [rank for rank, item in enumerate(row[0][:k], 1) if item in labels]
            return score(ranks, len(labels)) if labels else 0.0

        return float(self._rdd.map(of_row).mean())

    def precisionAt(self, k: int) -> float:
        return self._mean(k, lambda ranks, n: len(ranks) / k)

    def recallAt(self, k: int) -> float:
        return self._mean(k, lambda ranks, n: len(ranks) / n)

    def meanAveragePrecisionAt(self, k: int | None = None) -> float:
        return self._mean(k, lambda ranks, n: sum(i / rank for i, rank in enumerate(ranks, 1)) / min(n, k or n))

    meanAveragePrecision = meanAveragePrecisionAt

    def ndcgAt(self, k: int) -> float:
        """Relevance is binary: PySpark does not pass a third column on, either."""

        def gain(ranks: Iterable[int]) -> float:
            return sum(1 / math.log(rank + 1) for rank in ranks)

        return self._mean(k, lambda ranks, n: gain(ranks) / gain(range(1, min(n, k) + 1)))


class MultilabelMetrics(JavaObject):
    _java_name = "org.apache.spark.mllib.evaluation.MultilabelMetrics"

    def __init__(self, rdd: Any) -> None:
        require(len(rdd.first()) == 2, "A row must have predictions and labels.")
        self._rdd = rdd

    @functools.cached_property
    def _counts(self) -> dict[str, Any]:
        """Labels that were hit, extra and missed; and rows by the numbers of those, and by whether they are exact."""

        def count(rows: Iterable[Any]) -> Iterator[dict[str, Any]]:
            counts: dict[str, Any] = {kind: Counter() for kind in ("hit", "extra", "missed", "shapes", "exact")}
            for predictions, labels in rows:
                predicted, actual = Counter(predictions), Counter(labels)
                parts = {"hit": predicted & actual, "extra": predicted - actual, "missed": actual - predicted}
                for kind, part in parts.items():
                    counts[kind].update(part)
                counts["shapes"][tuple(sum(part.values()) for part in parts.values())] += 1
                counts["exact"][list(predictions) == list(labels)] += 1
            yield counts

        return dict(self._rdd.mapPartitions(count).reduce(lambda a, b: {kind: a[kind] + b[kind] for kind in a}))

    def _mean(self, score: Callable[[int, int, int], float]) -> float:
        shapes = self._counts["shapes"]
        return ratio(sum(score(*shape) * n for shape, n in shapes.items()), sum(shapes.values()))

    def _share(self, label: float, errors: str) -> float:
        hits = of_label(self._counts["hit"], label)
        return ratio(hits, hits + self._counts[errors][label])

    def _micro(self, *errors: str) -> float:
        hits = sum(self._counts["hit"].values()) * len(errors)
        return ratio(hits, hits + sum(sum(self._counts[kind].values()) for kind in errors))

    def precision(self, label: float | None = None) -> float:
        if label is None:
            return self._mean(lambda hit, extra, missed: hit / (hit + extra or 1))
        return self._share(label, "extra")

    def recall(self, label: float | None = None) -> float:
        if label is None:
            return self._mean(lambda hit, extra, missed: ratio(hit, hit + missed))
        return self._share(label, "missed")

    def f1Measure(self, label: float | None = None) -> float:
        if label is None:
            return self._mean(lambda hit, extra, missed: ratio(2 * hit, 2 * hit + extra + missed))
        return f_measure(self.precision(label), self.recall(label))

    def accuracy(self) -> float:
        return self._mean(lambda hit, extra, missed: ratio(hit, hit + extra + missed))

    def subsetAccuracy(self) -> float:
        return ratio(self._counts["exact"][True], sum(self._counts["exact"].values()))

    def hammingLoss(self) -> float:
        labels = self._counts["hit"] | self._counts["missed"]
        return ratio(self._mean(lambda hit, extra, missed: extra + missed), len(labels))

    microPrecision = functools.partialmethod(_micro, "extra")
    microRecall = functools.partialmethod(_micro, "missed")
    microF1Measure = functools.partialmethod(_micro, "extra", "missed")
