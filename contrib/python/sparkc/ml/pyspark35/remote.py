"""The requests of ML, and the models and summaries that the server holds."""

from __future__ import annotations

import weakref
from collections.abc import Mapping
from typing import Any

from pyspark.sql import SparkSession
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.plan import LogicalPlan

from sparkc.connection import protocol35 as protocol
from sparkc.jvm.dataset import Dataset

from . import literals

HELPER_ID = "______ML_CONNECT_HELPER______"
# The attributes that are DataFrames, which are fetched as relations.
RELATIONS = frozenset(
    """
    approxNearestNeighbors approxSimilarityJoin associationRules categoryMapsDF cluster describeTopics
    fMeasureByThreshold findSynonyms freqItemsets gaussiansDF getVectors itemFactors pr precisionByThreshold
    predictions probability recallByThreshold recommendForAllItems recommendForAllUsers recommendForItemSubset
    recommendForUserSubset residuals roc surrogateDF userFactors
    chiSquareTest correlation kolmogorovSmirnovTest powerIterationClusteringAssignClusters
    prefixSpanFindFrequentSequentialPatterns
    """.split()
)


class _Relation(LogicalPlan):  # type: ignore[misc]
    def __init__(self, fields: dict[str, Any]) -> None:
        super().__init__(None)
        self._fields = fields

    def plan(self, session: Any) -> Any:
        relation = self._create_proto_relation()
        protocol.add_fields(relation, "LaterRelation", ml_relation=self._fields)
        return relation


def relation(session: Any, **fields: Any) -> Dataset:
    """The server analyzes it at once, and from then on holds the models that it uses."""
    return Dataset(DataFrame(_Relation(fields), session))


def command(session: Any, **fields: Any) -> Any:
    return session.client.execute_command(protocol.Command(ml_command=fields))[1]["ml_command_result"]


def input_of(dataset: Dataset) -> Any:
    return dataset._python._plan.plan(dataset._python._session.client)


def params_of(values: Mapping[str, Any]) -> dict[str, Any]:
    return {"params": {name: literals.encode(value) for name, value in values.items()}}


def _argument(value: Any) -> dict[str, Any]:
    return {"input": input_of(value)} if isinstance(value, Dataset) else {"param": literals.encode(value)}


class Handle:
    """An object of the server, or the training summary of one. The server's is deleted after the last of both."""

    def __init__(self, session: Any, name: str, model: Handle | None = None) -> None:
        self.session, self.reference, self._model = session, {"id": name}, model
        if not model and name != HELPER_ID:
            weakref.finalize(self, session.client._delete_ml_cache, [name])

    def fetch(self, name: str, *arguments: Any, is_value: bool = False) -> Any:
        """A value, a Dataset, a summary's handle, or a list of the handles of new objects."""
        methods = [{"method": "summary"}] if self._model else []
        request = {
            "obj_ref": self.reference,
            "methods": [*methods, {"method": name, "args": map(_argument, arguments)}],
        }
        if name in RELATIONS and not is_value:
            return relation(self.session, fetch=request)
        result = command(self.session, fetch=request)
        if result.HasField("summary"):
            return Handle(self.session, self.reference["id"], self)
        if result.HasField("operator_info"):
            return [Handle(self.session, each) for each in result.operator_info.obj_ref.id.split(",") if each]
        return literals.decode(result.param)


def call_helper(name: str, *arguments: Any) -> Any:
    """The server has Scala's static methods in one object."""
    inputs = (each._python._session for each in arguments if isinstance(each, Dataset))
    return Handle(next(inputs, None) or SparkSession._getActiveSessionOrCreate(), HELPER_ID).fetch(name, *arguments)
