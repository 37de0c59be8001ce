"""Pipelines, validators and OneVsRest. PySpark's own readers and writers serve them, also where Scala's would."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from pyspark.ml import classification

PYTHON_CLASSES = {
    f"org.apache.spark.ml.{name}": f"pyspark.ml.{name if '.' in name else f'pipeline.{name}'}"
    for name in """
        Pipeline PipelineModel classification.OneVsRest classification.OneVsRestModel tuning.CrossValidator
        tuning.CrossValidatorModel tuning.TrainValidationSplit tuning.TrainValidationSplitModel
    """.split()
}


def as_pythons_metadata(parse: Callable[..., Any]) -> Callable[..., Any]:
    """The reverse of parity.with_jvm_names."""

    def _parseMetaData(*args: Any, **kwargs: Any) -> Any:
        metadata = parse(*args, **kwargs)
        if metadata["class"] not in PYTHON_CLASSES:
            return metadata
        metadata["class"], params = PYTHON_CLASSES[metadata["class"]], metadata["paramMap"]
        if "stageUids" in params:
            params["language"] = "Python"
        for param in (param for param_map in params.get("estimatorParamMaps", ()) for param in param_map):
            param["isJson"] = str(param.get("isJson", True)).lower() == "true"
            param["value"] = json.loads(param["value"])
        return metadata

    return _parseMetaData


def initialize_one_vs_rest_model(self: Any, models: list[Any]) -> None:
    """Without a copy in the JVM."""
    super(classification.OneVsRestModel, self).__init__()
    self.models = models
