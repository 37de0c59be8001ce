"""Eager analysis, as in classic PySpark.

The server analyzes each new DataFrame at once and keeps the result (roles/driver/planner/planner.h). From then
on the DataFrame's plan is a leaf that refers to it by ID, so requests stay small however long a chain grows.
"""

from __future__ import annotations

import copy
import threading
from collections.abc import Callable
from typing import Any

from pyspark.errors import PySparkAttributeError
from pyspark.sql.connect import plan as plans
from pyspark.sql.connect import proto
from pyspark.sql.connect.column import Column
from sparkc_shared import versions

from sparkc.base.refusals import no_jvm
from sparkc.connection.client import RELEASE_WEIGHT, Client
from sparkc.state.broadcast import Command

KEEP = "sparkc:keep"
# Relations that PySpark builds only to run them at once. Analyzing a catalog operation could also perform it.
ACTIONS = frozenset(["show_string", "html_string", "tail", "cov", "corr", "approx_quantile", "catalog"])
ACTION_PLANS: set[type] = set()  # the same, among the plans of extensions
# Plans over these may be all that keeps much memory in use, so they are released sooner.
DATA = frozenset(
    ["cached_local_relation", "chunked_cached_local_relation", "cached_remote_relation", "ml_relation", "extension"]
)
DATA_WEIGHT = RELEASE_WEIGHT // 8


class _ThreadState(threading.local):
    in_action = False  # DataFrames that are built now are run before the caller returns
    saw_outer = False  # a Column.outer() has been serialized
    commands: frozenset[Command] = frozenset()  # of the plans that were serialized since the last analysis


_thread = _ThreadState()


def depends_on(command: Command) -> None:
    """The plan that is being serialized calls this function, which must outlive it and all that are made of it."""
    _thread.commands |= {command}


class _Serialized(plans.LogicalPlan):  # type: ignore[misc]
    """Takes the place of a plan, under the same ID. PySpark's walks of a plan end here."""

    def __init__(self, original: Any, relation: Any) -> None:
        self._child, self._references, self._plan_id_with_rel = None, (), None
        self._root_plan_id = original._plan_id
        self._relation = relation
        self._observations = original.observations
        self._commands = _thread.commands

    def plan(self, session: object) -> Any:
        _thread.commands |= self._commands
        return self._relation

    @property
    def observations(self) -> Any:
        return self._observations

    def print(self, indent: int = 0) -> str:
        return f"{' ' * indent}<Plan id={self._root_plan_id}>\n"

    def _repr_html_(self) -> str:
        return f"<b>Plan {self._root_plan_id}</b>"

    def __copy__(self) -> _Serialized:
        return self

    def __deepcopy__(self, memo: object) -> _Serialized:
        return self


class _Kept(_Serialized):
    def __init__(self, original: Any, client: Client, weight: int) -> None:
        self.client, self.weight = client, weight
        self.relation_id = f"plan:{original._plan_id}"
        self.names: frozenset[str] | None = None
        relation = proto.Relation()
        relation.common.plan_id = original._plan_id
        relation.cached_remote_relation.relation_id = self.relation_id
        super().__init__(original, relation)

    def __del__(self) -> None:
        self.client.release_later(self.relation_id, self.weight)


class _Correlated(_Serialized):
    """Refers to an outer query, and is analyzed as a part of it."""

    def __init__(self, original: Any, relation: Any) -> None:
        super().__init__(original, relation)
        self._inputs = _inputs(original), original._references  # the server keeps them while they live


def _inputs(plan: Any) -> list[Any]:
    return [value for value in vars(plan).values() if isinstance(value, plans.LogicalPlan)]


def _is_correlated(plan: Any) -> bool:
    """A subquery, or the right side of a lateral join, finds its outer query in this plan."""
    inputs = [plan.left] if type(plan).__name__ == "LateralJoin" else _inputs(plan)
    return any(isinstance(p, _Correlated) for p in inputs)


def _weight(plan: Any) -> int:
    return (
        plan.weight if isinstance(plan, _Kept) else DATA_WEIGHT if isinstance(plan, plans.CachedRemoteRelation) else 1
    )


def _cannot_fail(plan: Any) -> bool:
    """A limit is mostly collected at once."""
    is_limit = isinstance(plan, plans.Limit) and isinstance(plan._child, _Kept)
    return isinstance(plan, plans.CachedRemoteRelation) or (
        is_limit and isinstance(plan.limit, int) and plan.limit >= 0
    )


def _analyze(plan: Any, client: Client) -> Any:
    """Returns the plan to use instead."""
    if isinstance(plan, _Serialized) or type(plan) in ACTION_PLANS:
        return plan
    _thread.saw_outer, _thread.commands = False, frozenset()
    relation = plan.plan(client)
    kind = relation.WhichOneof("rel_type") or "ml_relation"  # which the protocol of 3.5 does not know
    if kind in ACTIONS:
        return plan
    if _thread.saw_outer or _is_correlated(plan):
        return _Correlated(plan, relation)
    client.release_collected()
    relation.common.source_info = KEEP
    client.analyze("is_streaming", relation)
    return _Kept(plan, client, DATA_WEIGHT if kind in DATA else max(map(_weight, _inputs(plan)), default=1))


def _is_eager(session: Any) -> bool:
    client = getattr(session, "_client", None)
    return isinstance(client, Client) and not client.defines_pipeline


def analyzing(initialize: Callable[..., None]) -> Callable[..., None]:
    def __init__(self: Any, plan: Any, session: Any) -> None:
        if "_plan" in vars(self):  # PySpark 4.0 initializes twice
            return
        initialize(self, plan, session)
        if _is_eager(session) and not _thread.in_action and not _cannot_fail(plan):
            self._plan = _analyze(plan, session._client)

    return __init__


def as_action(method: Callable[..., Any]) -> Callable[..., Any]:
    def action(self: Any) -> Any:
        before, _thread.in_action = _thread.in_action, True
        try:
            return method(self)
        finally:
            _thread.in_action = before

    return action


def outer(self: Any) -> Any:
    """Marks a column as a reference to an outer query."""
    expression, marked = self._expr, copy.copy(self._expr)

    def to_plan(session: object) -> Any:
        _thread.saw_outer = True
        return expression.to_plan(session)

    marked.to_plan = to_plan
    return Column(marked)


def _has_column(df: Any, name: str) -> bool:
    plan = df._plan
    if not isinstance(plan, _Kept) or df._cached_schema is not None:
        return name in df.columns
    if plan.names is None:  # much cheaper than a StructType
        fields = plan.client.analyze("schema", plan.plan(None)).schema.struct.fields
        plan.names = frozenset([field.name for field in fields])
    return name in plan.names


class _Owner:
    """Keeps a column's DataFrame on the server, which tells by it what attribute the column is. It is not pickled."""

    def __init__(self, plan: Any) -> None:
        self._plan = plan

    def __reduce__(self) -> tuple[Any, ...]:
        return type(None), ()


def _owned(df: Any, column: Any) -> Any:
    plan = df._plan
    if not isinstance(plan, _Serialized):
        plan = df._plan._analyzed = vars(plan).get("_analyzed") or _analyze(plan, df._session._client)
    column._expr._owner = _Owner(plan)
    return column


def _is_ours(df: Any) -> bool:
    return _is_eager(vars(df).get("_session"))


def with_owned_attributes(get_attribute: Callable[[Any, str], Any]) -> Callable[[Any, str], Any]:
    def __getattr__(self: Any, name: str) -> Any:
        if not _is_ours(self):
            return get_attribute(self, name)
        if name in ("_jdf", "_jseq", "_jmap", "_jcols"):
            raise no_jvm(name)
        if not (not name.startswith("_") if isinstance(self._plan, _Correlated) else _has_column(self, name)):
            raise PySparkAttributeError(errorClass="ATTRIBUTE_NOT_SUPPORTED", messageParameters={"attr_name": name})
        return _owned(self, self._col(name))

    return __getattr__


def with_owned_items(get_item: Callable[[Any, Any], Any]) -> Callable[[Any, Any], Any]:
    def __getitem__(self: Any, item: Any) -> Any:
        if isinstance(item, int) and _is_ours(self):
            item = self.columns[item]
        if not (isinstance(item, str) and _is_ours(self)):
            return get_item(self, item)
        if item == "*":
            return _owned(self, get_item(self, item))
        if not isinstance(self._plan, _Correlated) and not _has_column(self, item):
            self.select(item)  # a nested field or another spelling; or else the server's error
        return _owned(self, self._col(item))

    return __getitem__


def checkpoint(df: Any, command: Any) -> Any:
    """PySpark would forget the observations, and bind the result to the active session, which may be another."""
    _, properties, *info = df._session.client.execute_command(command, df._plan.observations)
    df._execution_info = info[0] if info else None
    result = properties["checkpoint_command_result"]
    result._session = result._plan._spark_session = df._session
    return result


def of_rdd(df: Any) -> Any:
    """Its relation, marked: clearCache() leaves it if it is cached, and it keeps its lineage in a checkpoint."""
    relation = copy.deepcopy(df._plan.plan(df._session.client))
    relation.common.source_info = "sparkc:rdd"
    return relation


def as_rdd(df: Any) -> Any:
    """Its rows behind a plan that ends there. They are computed once, and again if they are lost."""
    protocol = versions.module("pyspark.sql.connect.proto")
    return checkpoint(df, protocol.Command(checkpoint_command={"relation": of_rdd(df), "local": True}))


def reliable_checkpoint(self: Any, eager: bool = True) -> Any:
    return checkpoint(self, plans.Checkpoint(self._plan, False, eager).command(self._session.client))


def local_checkpoint(self: Any, eager: bool = True, storageLevel: Any = None) -> Any:
    return checkpoint(self, plans.Checkpoint(self._plan, True, eager, storageLevel).command(self._session.client))


def releasing_later(release_now: Callable[[Any], None]) -> Callable[[Any], None]:
    def __del__(self: Any) -> None:
        client = getattr(self._spark_session, "_client", None)
        if isinstance(client, Client):  # a call from inside the garbage collector could deadlock in gRPC
            client.release_later(self._relation_id, RELEASE_WEIGHT)
        else:
            release_now(self)

    return __del__
