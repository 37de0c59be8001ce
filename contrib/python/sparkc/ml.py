"""pyspark.ml as in classic PySpark, where its Connect code differs. This runs right after `import pyspark.ml`."""

from __future__ import annotations

import functools
import inspect
import json
from typing import Any

from pyspark.ml import Pipeline, PipelineModel, feature, tuning, util
from pyspark.ml.param import Params
from pyspark.ml.wrapper import JavaParams, JavaWrapper
from sparkc_shared.patching import replace

from .errors import unsupported

VALIDATORS = (
    tuning.CrossValidator,
    tuning.CrossValidatorModel,
    tuning.TrainValidationSplit,
    tuning.TrainValidationSplitModel,
)


def _with_keywords(method: Any) -> Any:
    @functools.wraps(method)
    def call(*args: Any, **kwargs: Any) -> Any:
        return method(*inspect.signature(method).bind(*args, **kwargs).args)

    return call


def _patch_keywords(cls: Any, dropping: Any) -> None:
    """Over Connect, methods that return a DataFrame drop their keyword arguments. `dropping` is the code that does."""
    for name, member in list(vars(cls).items()):
        if inspect.isfunction(member) and member.__code__ is dropping:
            replace(cls, name, _with_keywords(member))
    for subclass in cls.__subclasses__():
        _patch_keywords(subclass, dropping)


def _handle_overwrite(self: Any, path: str) -> None:
    """For the writers of classes that are written in Python."""
    JavaWrapper(util.ML_CONNECT_HELPER_ID)._call_java("handleOverwrite", path, True)


def _format(self: Any, source: str) -> Any:
    if source.lower() != "internal":
        raise unsupported(f"exporting models as {source}", "Save the model without format().")
    return self


def _index_of(self: Any, term: Any) -> int:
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


def _patch_metadata() -> None:
    """Over Connect, pipelines and validators are saved under Python's class names, which Scala cannot load."""
    stock = util.DefaultParamsWriter._get_metadata_to_save

    def get_metadata_to_save(instance: Any, *args: Any, **kwargs: Any) -> Any:
        line = stock(instance, *args, **kwargs)
        name = _jvm_class(instance) if type(instance) in (Pipeline, PipelineModel, *VALIDATORS) else None
        if not name:
            return line
        metadata = json.loads(line) | {"class": name}
        metadata["paramMap"].pop("language", None)
        for param_map in metadata["paramMap"].get("estimatorParamMaps", []):
            for param in param_map:  # the JVM writes these members as JSON in strings
                param["value"] = param["value"] if param["isJson"] else json.dumps(param["value"])
                param["isJson"] = json.dumps(param["isJson"])
        return json.dumps(metadata, separators=(",", ":"))

    replace(util.DefaultParamsWriter, "_get_metadata_to_save", staticmethod(get_metadata_to_save))


def patch() -> None:
    _patch_keywords(JavaWrapper, util.try_remote_attribute_relation(patch).__code__)
    _patch_metadata()
    replace(util.MLWriter, "_handleOverwrite", _handle_overwrite)
    replace(util.MLWriter, "format", _format, or_add=True)
    replace(feature.HashingTF, "indexOf", _index_of)
    replace(JavaParams, "clear", Params.clear)  # over Connect it does nothing
