"""Estimators, transformers, evaluators and models, with their parameters, readers and writers."""

from __future__ import annotations

import copy
import functools
import sys
import types
from typing import Any, NamedTuple

from pyspark.ml.linalg import DenseVector
from pyspark.sql import SparkSession

from sparkc.base.java_object import JavaObject
from sparkc.jvm.dataset import Dataset
from sparkc.jvm.scala import Seq

from .. import parity
from . import literals, remote
from .remote import Handle

# The server saves and loads it as a transformer of this name.
WRAPPED = {"org.apache.spark.ml.clustering.PowerIterationClustering": "Wrapper"}
OPERATOR_TYPE_MODEL = 4
SMALLER_IS_BETTER = "falsePositiveRateByLabel hammingLoss logLoss mae mse rmse weightedFalsePositiveRate".split()


@functools.cache
def _stock_defaults(java_name: str) -> tuple[str, dict[str, Any]]:
    """The UID and the defaults of a new instance of PySpark's class. They are the server's."""
    module, _, name = java_name.replace("org.apache.spark", "pyspark").rpartition(".")
    fresh = getattr(sys.modules[module], name)()
    return fresh.uid, {param.name: value for param, value in fresh._defaultParamMap.items()}


class Param(NamedTuple):
    name: str

    def w(self, value: Any) -> tuple[str, Any]:
        return self.name, value


class Operator(JavaObject):
    """It collects its parameters, and sends with each request those for which the server would assume another value."""

    _remedy = "Use the methods of the Python object."

    def __init__(self, java_name: str, uid: str) -> None:
        self._java_name, self._uid = java_name, uid
        self._set: dict[str, Any] = {}
        self._defaults: dict[str, Any] = {}

    def uid(self) -> str:
        return self._uid

    def toString(self) -> str:
        return self._uid

    def _differs(self, name: str, default: Any) -> bool:
        """From what the server assumes for a parameter that is not sent."""
        raise NotImplementedError

    def _sent(self) -> dict[str, Any]:
        defaults = {name: value for name, value in self._defaults.items() if self._differs(name, value)}
        if "outputCols" in self._set:
            defaults.pop("outputCol", None)  # the server would take it for set, and refuses both together
        return defaults | self._set

    # ---- parameters ----

    getParam = staticmethod(Param)

    def params(self) -> list[Param]:
        """Those that the Python class lacks."""
        return []

    def hasParam(self, name: str) -> bool:
        return name in self._set

    def isSet(self, param: Param) -> bool:
        return param.name in self._set

    def hasDefault(self, param: Param) -> bool:
        """One that the Python object does not have."""
        return False

    def getOrDefault(self, param: Param) -> Any:
        return self._value(param.name)

    def _value(self, name: str) -> Any:
        return self._set.get(name, self._defaults.get(name))

    def set(self, pair: tuple[str, Any]) -> None:
        self._set[pair[0]] = pair[1]

    def setDefault(self, pairs: Seq) -> None:
        self._defaults.update(pairs._values)

    def clear(self, param: Param) -> None:
        self._set.pop(param.name, None)

    def copy(self, extra: object) -> Operator:
        other = copy.copy(self)
        other._set, other._defaults = dict(self._set), dict(self._defaults)
        return other

    # ---- requests ----

    def _operator(self) -> dict[str, Any]:
        return {"name": self._java_name + WRAPPED.get(self._java_name, ""), "uid": self._uid}

    def _identity(self, field: str) -> dict[str, Any]:
        return {field: self._operator(), "params": remote.params_of(self._sent())}

    def _session(self) -> Any:
        return SparkSession._getActiveSessionOrCreate()

    def fit(self, dataset: Dataset) -> Model:
        session = dataset._python._session
        result = remote.command(session, fit={**self._identity("estimator"), "dataset": remote.input_of(dataset)})
        return Model(
            f"{self._java_name}Model", self._uid, Handle(session, result.operator_info.obj_ref.id), self._sent()
        )

    def transform(self, dataset: Dataset) -> Dataset:
        fields = {**self._identity("transformer"), "input": remote.input_of(dataset)}
        return remote.relation(dataset._python._session, transform=fields)

    def write(self) -> Writer:
        return Writer(self)


class Stage(Operator):
    """One that the server does not hold, with the methods that some classes of those have."""

    def __getattr__(self, name: str) -> Any:
        param = name[3:4].lower() + name[4:]
        is_getter = name.startswith("get") and (param in self._set or param in self._defaults)
        return functools.partial(self._value, param) if is_getter else super().__getattr__(name)

    def _differs(self, name: str, default: Any) -> bool:
        """A subclass, or `_setDefault`, has changed it. A default may have the UID in it."""
        uid, stock = _stock_defaults(self._java_name)
        return name not in stock or repr(stock[name]).replace(uid, self._uid) != repr(default)

    def evaluate(self, dataset: Dataset) -> Any:
        fields = {**self._identity("evaluator"), "dataset": remote.input_of(dataset)}
        return literals.decode(remote.command(dataset._python._session, evaluate=fields).param)

    def isLargerBetter(self) -> bool:
        return self._value("metricName") not in SMALLER_IS_BETTER

    def getLocale(self) -> Any:
        return remote.call_helper("stopWordsRemoverGetDefaultOrUS")

    def indexOf(self, term: Any) -> int:
        return parity.index_of(self, term)

    def assignClusters(self, dataset: Dataset) -> Any:
        values = map(self._value, ("k", "maxIter", "initMode", "srcCol", "dstCol"))
        weights = self._value("weightCol") or ""
        return remote.call_helper("powerIterationClusteringAssignClusters", dataset, *values, weights)

    def findFrequentSequentialPatterns(self, dataset: Dataset) -> Any:
        values = map(self._value, ("minSupport", "maxPatternLength", "maxLocalProjDBSize", "sequenceCol"))
        return remote.call_helper("prefixSpanFindFrequentSequentialPatterns", dataset, *values)


class Model(Operator):
    """A model or a summary. The server answers for the methods that are not here."""

    def __init__(self, java_name: str, uid: str | None, handle: Handle, fitted: dict[str, Any] | None = None) -> None:
        """`fitted` has the parameters that the server's object has a value for."""
        super().__init__(java_name, uid or "")
        self._handle, self._fitted = handle, fitted or {}

    def _differs(self, name: str, default: Any) -> bool:
        return name in self._fitted

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return functools.partial(self._fetch, name)

    def _fetch(self, name: str, *arguments: Any) -> Any:
        result = self._handle.fetch(name, *arguments)
        if isinstance(result, Handle):
            return Model(f"{self._java_name}.{name}", None, result)
        first = result[0] if isinstance(result, list) and result else None
        if not isinstance(first, Handle):
            return list(map(tuple, result)) if isinstance(first, list) else result  # as the JVM pickles arrays
        models = [Model(f"{self._java_name}.{name}", None, handle) for handle in result]
        return models if name == "trees" else models[0]

    def _identity(self, field: str) -> dict[str, Any]:
        return {"obj_ref": self._handle.reference, "params": remote.params_of(self._sent())}

    def _session(self) -> Any:
        return self._handle.session

    def uid(self) -> str:
        return self._uid or str(self._fetch("uid"))

    def toString(self) -> str:
        return str(self._fetch("toString"))

    def toLocal(self) -> Any:
        local = self._fetch("toLocal")
        local._set = self._fitted | self._set
        return local

    def predictions(self) -> Any:
        return self._handle.fetch("predictions", is_value=self._java_name.endswith("IsotonicRegressionModel"))

    # ---- what Spark 4 has under other names ----

    def clusterCenters(self) -> list[Any]:
        return list(map(DenseVector, self._fetch("clusterCenterMatrix").toArray()))

    def javaTreeWeights(self) -> Any:
        return self._fetch("treeWeights")

    def resolvedFormula(self) -> Any:
        return self._fetch("resolvedFormulaString")

    def javaCategoryMaps(self) -> dict[int, dict[float, int]]:
        maps: dict[int, dict[float, int]] = {}
        for feature, value, category in self._fetch("categoryMapsDF")._python.collect():
            maps.setdefault(feature, {})[value] = category
        return maps

    def gaussians(self) -> list[Any]:
        rows = self._fetch("gaussiansDF")._python.collect()
        return [types.SimpleNamespace(mean=row.mean.asML, cov=row.cov.asML) for row in rows]

    def findSynonymsArray(self, word: Any, count: int) -> list[Any]:
        rows = self._fetch("findSynonyms", word, count)._python.collect()
        return [types.SimpleNamespace(_1=row.word.__str__, _2=row.similarity.__float__) for row in rows]


class Writer(JavaObject):
    _java_name = "org.apache.spark.ml.util.GeneralMLWriter"

    def __init__(self, operator: Operator) -> None:
        self._operator = operator
        self._fields: dict[str, Any] = {"options": {}}

    def overwrite(self) -> None:
        self._fields["should_overwrite"] = True

    def option(self, key: str, value: Any) -> None:
        self._fields["options"][key] = str(value)

    def session(self, session: Any) -> None:
        """All sessions of the application reach the same files."""

    def format(self, source: str) -> None:
        parity.set_format(self, source)

    def save(self, path: str) -> None:
        fields = {**self._operator._identity("operator"), **self._fields, "path": path}
        remote.command(self._operator._session(), write=fields)


class Reader(JavaObject):
    _java_name = "org.apache.spark.ml.util.MLReader"

    def __init__(self, java_class: str, is_model: bool) -> None:
        self._class, self._is_model = java_class, is_model
        self._session: Any = None

    def session(self, session: Any) -> None:
        self._session = session._python

    def load(self, path: str) -> Operator:
        session = self._session or SparkSession._getActiveSessionOrCreate()
        wanted = Stage(self._class, "")._operator() | ({"type": OPERATOR_TYPE_MODEL} if self._is_model else {})
        info = remote.command(session, read={"operator": wanted, "path": path}).operator_info
        values = {name: literals.decode(value) for name, value in info.params.params.items()}
        loaded: Operator = Stage(self._class, info.uid)
        if self._is_model:
            loaded = Model(self._class, info.uid, Handle(session, info.obj_ref.id), values)
        loaded._set = dict(values)
        return loaded
