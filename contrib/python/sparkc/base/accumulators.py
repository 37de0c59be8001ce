"""Accumulators are PySpark's own. Their updates come with an action's responses; the stock client discards them."""

from __future__ import annotations

import itertools
import pickle
import threading
from typing import Any

from pyspark import accumulators

METRIC = "__python_accumulator__"
DEFAULT_PARAMS = (
    (int, accumulators.INT_ACCUMULATOR_PARAM),
    (float, accumulators.FLOAT_ACCUMULATOR_PARAM),
    (complex, accumulators.COMPLEX_ACCUMULATOR_PARAM),
)

_ids = itertools.count()
_lock = threading.RLock()  # actions of several threads may update one accumulator


def create(value: Any, param: Any) -> Any:
    if param is None:
        param = next((default for kind, default in DEFAULT_PARAMS if isinstance(value, kind)), None)
    if param is None:
        raise TypeError(f"No default accumulator param for type {type(value)}. Pass an AccumulatorParam.")
    return accumulators.Accumulator(next(_ids), value, param)


def take_updates(response: Any) -> None:
    """Applies those of an ExecutePlanResponse, and leaves in it only the results of profilers."""
    metrics = response.observed_metrics
    if len(metrics) != 1 or metrics[0].name != METRIC or metrics[0].keys:  # an observation of that name has keys
        return
    profiles = []
    with _lock:
        for literal in metrics[0].values:
            number, update = pickle.loads(literal.binary)
            if number < 0:
                profiles.append(literal.binary)
            elif number in accumulators._accumulatorRegistry:
                accumulators._accumulatorRegistry[number].add(update)
    del metrics[0].values[:]
    for profile in profiles:
        metrics[0].values.add(binary=profile)
    if not profiles:
        del metrics[:]
