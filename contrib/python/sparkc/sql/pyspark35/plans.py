"""Logical plans and expressions."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from pyspark.sql.connect import expressions, functions
from pyspark.sql.connect import plan as plans

from sparkc.connection import protocol35 as protocol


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


def with_session(initialize: Callable[..., None]) -> Callable[..., None]:
    """Of CachedRemoteRelation."""

    def __init__(self: Any, relation_id: str, spark_session: Any = None) -> None:
        initialize(self, relation_id)
        self._relation_id, self._spark_session = relation_id, spark_session

    return __init__


def with_own_id(stock: Callable[..., Any], plan: Any, session: Any) -> Any:
    relation = stock(plan, session)
    relation.common.plan_id = plan._plan_id
    return relation


def with_profile(stock: Callable[..., Any], plan: Any, session: Any) -> Any:
    relation = stock(plan, session)
    if profile := vars(plan).get("_profile"):
        protocol.add_fields(relation.map_partitions, "LaterMapPartitions", profile_id=profile.id)
    return relation


plan_id = property(lambda plan: plan._root_plan_id, lambda plan, value: setattr(plan, "_root_plan_id", value))
