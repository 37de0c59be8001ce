"""Logical plans and expressions."""

from __future__ import annotations

import functools
from typing import Any

from pyspark.sql.connect import expressions, functions
from pyspark.sql.connect import plan as plans
from pyspark.sql.connect.dataframe import DataFrame
from sparkc_shared.patching import replace

from . import protocol


class Checkpoint(plans.LogicalPlan):  # type: ignore[misc]
    def __init__(self, child: Any, local: bool, eager: bool, storage_level: None = None) -> None:
        if storage_level is not None:
            raise TypeError("localCheckpoint() takes a storage level since PySpark 4.0.")
        super().__init__(child)
        self._fields = {"local": local, "eager": eager}

    def command(self, session: Any) -> Any:
        return protocol.Command(checkpoint_command={"relation": self._child.plan(session), **self._fields})


class Star(expressions.UnresolvedStar):  # type: ignore[misc]
    """The columns of one DataFrame. The stock expression would give those of both sides of a join."""

    def __init__(self, plan_id: int) -> None:
        super().__init__(None)
        self._plan_id = plan_id

    def to_plan(self, session: Any) -> Any:
        expression = super().to_plan(session)
        protocol.add_fields(expression.unresolved_star, "LaterStar", plan_id=self._plan_id)
        return expression


class Query(plans.SQL):  # type: ignore[misc]
    """Its arguments may be columns, lists and the like."""

    def _add_arguments(self, message: Any, session: Any) -> None:
        def expression(value: Any) -> Any:
            return functions.lit(value).to_plan(session)

        if isinstance(self._args, dict):
            entries = {name: expression(value) for name, value in self._args.items()}
            protocol.add_fields(message, "LaterSQL", named_arguments=entries)
        else:
            protocol.add_fields(message, "LaterSQL", pos_arguments=list(map(expression, self._args or ())))

    def plan(self, session: Any) -> Any:
        relation = self._create_proto_relation()
        relation.sql.query = self._query
        self._add_arguments(relation.sql, session)
        return relation

    def command(self, session: Any) -> Any:
        command = plans.proto.Command(sql_command={"sql": self._query})
        self._add_arguments(command.sql_command, session)
        return command


def kept_dataframe(relation_id: str) -> Any:
    """The caller gives it its session."""
    return DataFrame(plans.CachedRemoteRelation(relation_id), None)


def _patch_kept_relations() -> None:
    initialize = plans.CachedRemoteRelation.__init__

    def __init__(self: Any, relation_id: str, spark_session: Any = None) -> None:
        initialize(self, relation_id)
        self._relation_id, self._spark_session = relation_id, spark_session

    replace(plans.CachedRemoteRelation, "__init__", __init__)
    replace(
        plans.CachedRemoteRelation, "__del__", lambda self: None, or_add=True
    )  # the server frees it with the session


def _patch_serialization() -> None:
    observed, mapped = plans.CollectMetrics.plan, plans.MapPartitions.plan

    @functools.wraps(observed)
    def with_own_id(self: Any, session: Any) -> Any:
        relation = observed(self, session)
        relation.common.plan_id = self._plan_id
        return relation

    @functools.wraps(mapped)
    def with_profile(self: Any, session: Any) -> Any:
        relation = mapped(self, session)
        if profile := vars(self).get("_profile"):
            protocol.add_fields(relation.map_partitions, "LaterMapPartitions", profile_id=profile.id)
        return relation

    replace(plans.CollectMetrics, "plan", with_own_id)
    replace(plans.MapPartitions, "plan", with_profile)


def patch() -> None:
    _patch_kept_relations()
    _patch_serialization()
    plan_id = property(lambda plan: plan._root_plan_id, lambda plan, value: setattr(plan, "_root_plan_id", value))
    replace(plans.LogicalPlan, "_plan_id", plan_id, or_add=True)
    replace(plans.LogicalPlan, "observations", None, or_add=True)  # classic.py finds them by their plans' IDs
    replace(plans, "Checkpoint", Checkpoint, or_add=True)
