"""The classes below org.apache.spark.ml, as `_jvm` gives them."""

from __future__ import annotations

import functools
import importlib
import uuid
from typing import Any

from pyspark import sql
from pyspark.ml.wrapper import JavaModel, JavaParams
from pyspark.sql.connect import functions as F

from sparkc.base.java_object import JavaObject
from sparkc.jvm.column import Column
from sparkc.jvm.dataset import Dataset
from sparkc.jvm.scala import Seq

from .operators import Model, Reader, Stage
from .remote import call_helper

PACKAGE = "org.apache.spark.ml."


def _function(name: str, *arguments: Any) -> Any:
    return F._invoke_function(name, *(each._python if isinstance(each, Column) else F.lit(each) for each in arguments))


class functions(JavaObject):
    vector_to_array = staticmethod(lambda column, dtype: Column(_function("vector_to_array", column, dtype)))
    array_to_vector = staticmethod(lambda column: Column(_function("array_to_vector", column)))


class SummaryBuilder(JavaObject):
    def __init__(self, metrics: list[str]) -> None:
        self._metrics = metrics

    def summary(self, features: Column, weights: Column) -> Column:
        return Column(_function("aggregate_metrics", self._metrics, features, weights))


class Summarizer(JavaObject):
    def metrics(self, names: Seq) -> SummaryBuilder:
        return SummaryBuilder(list(names._values))

    def _metric(self, name: str, features: Column, weights: Column) -> Column:
        return Column(SummaryBuilder([name]).summary(features, weights)._python[name].alias(f"{name}({features})"))

    def __getattr__(self, name: str) -> Any:
        return super().__getattr__(name) if name.startswith("_") else functools.partial(self._metric, name)


class ChiSquareTest(JavaObject):
    test = functools.partial(call_helper, "chiSquareTest")


class Correlation(JavaObject):
    corr = functools.partial(call_helper, "correlation")


class KolmogorovSmirnovTest(JavaObject):
    @staticmethod
    def test(dataset: Dataset, column: str, distribution: str, parameters: Seq) -> Any:
        return call_helper("kolmogorovSmirnovTest", dataset, column, distribution, list(parameters._values))


class FileSystemOverwrite(JavaObject):
    def handleOverwrite(self, path: str, overwrites: bool, session: Any) -> None:
        call_helper("handleOverwrite", path, overwrites)


class OperatorClass(JavaObject):
    """Of an estimator, a transformer, an evaluator or a model."""

    def __init__(self, java_name: str, is_model: bool) -> None:
        self._java_name, self._is_model = java_name, is_model

    def __call__(self, first: Any = None) -> Any:
        """Of a UID; or a model of its labels or its vocabulary."""
        name = self._java_name.rpartition(".")[2]
        uid = f"{name}_{uuid.uuid4().hex[-12:]}"
        if not self._is_model:
            return Stage(self._java_name, first or uid)
        if name == "CountVectorizerModel":
            maker = "countVectorizerModelFromVocabulary"
        elif name == "StringIndexerModel":
            maker = "stringIndexerModelFromLabels" + "Array" * any(isinstance(each, list) for each in first)
        else:
            return super().__getattr__("constructor")
        (handle,) = call_helper(maker, uid, first)
        return Model(self._java_name, uid, handle, {"outputCol": f"{uid}__output"})

    def read(self) -> Reader:
        return Reader(self._java_name, self._is_model)

    loadDefaultStopWords = functools.partial(call_helper, "stopWordsRemoverLoadDefaultStopWords")


OTHERS = {
    "functions": functions,
    "param.ParamMap": dict,
    "stat.ChiSquareTest": ChiSquareTest,
    "stat.Correlation": Correlation,
    "stat.KolmogorovSmirnovTest": KolmogorovSmirnovTest,
    "stat.Summarizer": Summarizer(),
    "util.FileSystemOverwrite": FileSystemOverwrite,
}


def find(java_name: str) -> Any:
    """None if there is no such class. Those that PySpark wraps have the names of its own."""
    name = java_name.removeprefix(PACKAGE)
    module, _, member = name.rpartition(".")
    if name in OTHERS or not module or "." in module:
        return OTHERS.get(name)
    try:
        wrapper = getattr(importlib.import_module(f"pyspark.ml.{module}"), member)
    except (ImportError, AttributeError):
        return None
    is_operator = isinstance(wrapper, type) and issubclass(wrapper, JavaParams)
    return OperatorClass(java_name, issubclass(wrapper, JavaModel)) if is_operator else None


def to_java(sc: Any, value: Any) -> Any:
    """Vectors and the like stay as they are, where PySpark would pickle them for the JVM."""
    return Dataset(value) if isinstance(value, sql.DataFrame) else value


def to_python(sc: Any, value: Any, encoding: str = "bytes") -> Any:
    return value._python if isinstance(value, Dataset) else value
