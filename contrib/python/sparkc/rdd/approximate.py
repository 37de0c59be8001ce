"""The approximate actions of RDDs."""

from __future__ import annotations

import math
import random
import statistics
import time
import uuid
from collections.abc import Iterable
from concurrent import futures
from typing import Any

import pyspark
from pyspark.sql.connect import functions as F
from pyspark.sql.types import LongType
from sparkc_shared import versions

from .errors import job_error
from .jobs import classic_errors

stock = versions.module("pyspark.core.rdd")

SKETCH_ERROR_MIN, SKETCH_ERROR_MAX = 0.005, 0.39  # for less, the sketch is larger than most sets of values
CANCEL_INTERVAL_S = 0.05

Totals = tuple[float, int]  # the sum of a partition's elements, and their number


def count_distinct(rdd: Any, relativeSD: float = 0.05) -> int:
    if relativeSD < 0.000017:
        raise ValueError("relativeSD should be greater than 0.000017")
    session = rdd._jrdd.session or rdd.ctx.scheduler.application.session
    is_exact = relativeSD < SKETCH_ERROR_MIN
    count = (
        F.count_distinct("value") if is_exact else F.approx_count_distinct("value", min(relativeSD, SKETCH_ERROR_MAX))
    )
    with classic_errors():
        return int(session.createDataFrame(rdd.map(stock.portable_hash), LongType()).agg(count).first()[0])


def _sample(rdd: Any, timeout_ms: int, confidence: float) -> list[Totals]:
    """Of the partitions that finish in time. They run in random order, in jobs that double in size."""
    if not 0 <= confidence <= 1:
        raise job_error("INVALID_PARAMETER_VALUE", f"confidence ({confidence}) must be in [0,1]")
    deadline = time.monotonic() + timeout_ms / 1000
    context, tag = rdd.context, uuid.uuid4().hex
    order = random.Random(0).sample(range(rdd.getNumPartitions()), rdd.getNumPartitions())
    found: list[Totals] = []

    def add_up(values: Iterable[Any]) -> list[Totals]:
        total, count = 0.0, 0
        for value in values:
            total += float(value)
            count += 1
        return [(total, count)]

    def run() -> None:
        context.addJobTag(tag)
        while len(found) < len(order) and time.monotonic() < deadline:
            found.extend(context.runJob(rdd, add_up, order[len(found) : 2 * len(found) + context.defaultParallelism]))

    with futures.ThreadPoolExecutor(1) as pool:
        job = pool.submit(pyspark.inheritable_thread_target(run))
        try:
            if futures.wait([job], max(deadline - time.monotonic(), 0)).done:
                job.result()
        finally:
            deadline = 0
            while not job.done():  # a query that had not started yet escapes the cancellation
                context.cancelJobsWithTag(tag)
                futures.wait([job], CANCEL_INTERVAL_S)
    return found


def _bounded(estimate: float, residuals: list[float], scale: float, partitions: int, confidence: float) -> Any:
    """`estimate` is off by `scale` times the mean of the residuals, which are a sample of the partitions'."""
    n = len(residuals)
    if n == partitions:
        return stock.BoundedFloat(estimate, 1.0, estimate, estimate)
    margin = math.inf
    if n > 1 and confidence < 1 and math.isfinite(estimate):
        deviation = statistics.stdev(residuals) * math.sqrt((1 - n / partitions) / n)
        margin = scale * deviation * statistics.NormalDist().inv_cdf((1 + confidence) / 2)
    return stock.BoundedFloat(estimate, confidence if n else 0.0, estimate - margin, estimate + margin)


def total(rdd: Any, timeout: int, confidence: float = 0.95) -> Any:
    sums = [each for each, _ in _sample(rdd, timeout, confidence)]
    partitions = rdd.getNumPartitions()
    return _bounded(sum(sums) * (partitions / max(len(sums), 1)), sums, partitions, partitions, confidence)


def mean(rdd: Any, timeout: int, confidence: float = 0.95) -> Any:
    sample = _sample(rdd, timeout, confidence)
    count = sum(n for _, n in sample)
    if not count:
        return stock.BoundedFloat(0.0, 0.0, -math.inf, math.inf)
    estimate = sum(each for each, _ in sample) / count
    residuals = [each - estimate * n for each, n in sample]
    return _bounded(estimate, residuals, len(sample) / count, rdd.getNumPartitions(), confidence)
