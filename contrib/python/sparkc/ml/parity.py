"""pyspark.ml as in classic PySpark, where its Connect code differs."""

from __future__ import annotations

import inspect
import json
from typing import Any

from pyspark.ml import Pipeline, PipelineModel, tuning, util
from pyspark.ml.wrapper import JavaWrapper
from sparkc_shared import versions

from sparkc.base.refusals import unsupported

VALIDATORS = (
    tuning.CrossValidator,
    tuning.CrossValidatorModel,
    tuning.TrainValidationSplit,
    tuning.TrainValidationSplitModel,
)


def with_keywords(method: Any) -> Any:
    """Over Connect, methods that return a DataFrame drop their keyword arguments."""

    def call(*args: Any, **kwargs: Any) -> Any:
        return method(*inspect.signature(method).bind(*args, **kwargs).args)

    return call


def handle_overwrite(self: Any, path: str) -> None:
    """For the writers of classes that are written in Python."""
    JavaWrapper(util.ML_CONNECT_HELPER_ID)._call_java("handleOverwrite", path, True)


def set_format(self: Any, source: str) -> Any:
    if source.lower() != "internal":
        raise unsupported(f"exporting models as {source}", "Save the model without format().")
    return self


def index_of(self: Any, term: Any) -> int:
    raise unsupported("HashingTF.indexOf", "Transform a row that has only this term, and read the vector's index.")


def _jvm_class(instance: Any) -> str | None:
    """The class that classic PySpark would save it as, if that is one of the JVM's."""
    kind = type(instance)
    if kind in (Pipeline, PipelineModel):
        stages = instance.getStages() if kind is Pipeline else instance.stages
        return f"org.apache.spark.ml.{kind.__name__}" if all(map(_jvm_class, stages)) else None
    if kind in VALIDATORS:
        parts = [instance.getEstimator(), instance.getEvaluator(), getattr(instance, "bestModel", None)]
        is_jvm = all(_jvm_class(part) for part in parts if part is not None)
    else:
        is_jvm = isinstance(instance, util.JavaMLWritable)
    return f"{kind.__module__.replace('pyspark', 'org.apache.spark')}.{kind.__name__}" if is_jvm else None


def with_jvm_names(stock: Any) -> Any:
    """Over Connect, pipelines and validators are saved under Python's class names, which Scala cannot load."""

    def get_metadata_to_save(instance: Any, *args: Any, **kwargs: Any) -> Any:
        line = stock(instance, *args, **kwargs)
        name = _jvm_class(instance) if type(instance) in (Pipeline, PipelineModel, *VALIDATORS) else None
        if not name:
            return line
        metadata = json.loads(line) | {"class": name}
        metadata["paramMap"].pop("language", None)
        for param_map in metadata["paramMap"].get("estimatorParamMaps", []):
            for param in param_map:  # the JVM writes these members as JSON in strings
                is_encoded = param["isJson"] and not versions.IS_SPARK_3
                param["value"] = param["value"] if is_encoded else json.dumps(param["value"])
                param["isJson"] = json.dumps(param["isJson"])
        return json.dumps(metadata, separators=(",", ":"))

    return get_metadata_to_save
