"""The Connect clients of delta-spark and GraphFrames."""

from __future__ import annotations

import inspect
from typing import Any

from sparkc_shared.patching import feature, replace

from sparkc.sql.dataframe import ACTION_PLANS
from sparkc.sql.parity import delta, graphs

from .forwarding import bound
from .tools import override

DELTA_ACTIONS = "ConvertToDelta DeleteFromTable IsDeltaTable MergeIntoTable OptimizeTable RestoreTable UpdateTable"


class _MethodOf:
    """Whatever the class has under that name at the time of the call."""

    def __init__(self, cls: type, name: str) -> None:
        self._cls, self._name = cls, name

    def __get__(self, instance: Any, owner: type) -> Any:
        return bound(vars(self._cls)[self._name], instance, owner)


def _as_classic(connect: type, classic: type) -> type:
    """A subclass of both whose methods live in the classic class, which is the one that programs mock."""
    members: dict[str, Any] = {"__module__": classic.__module__}
    for name, method in inspect.getmembers(connect, inspect.isfunction):
        if not name.startswith("_") and name in vars(classic):
            replace(classic, name, method)
            members[name] = _MethodOf(classic, name)
    return type(classic.__name__, (connect, classic), members)


def install_delta(module: Any) -> None:
    with feature("the classic behaviour of DeltaTable"):
        ACTION_PLANS.update(getattr(module, name) for name in DELTA_ACTIONS.split())
        replace(module, "DeltaTable", delta.table_class(module.DeltaTable))
        override(module.DeltaTable, delta.without_result, "delete", "update")
        override(module.DeltaTable, delta.vacuum, "vacuum")
        steps = [name for name in vars(module.DeltaMergeBuilder) if name.startswith(("when", "with"))]
        override(module.DeltaMergeBuilder, delta.on_copy, *steps)
        override(module.DeltaMergeBuilder, delta.merge, "execute")
        override(module.DeltaTableBuilder, delta.add_columns, "addColumns")
        override(module.DeltaOptimizeBuilder, delta.optimize, "executeCompaction", "executeZOrderBy")
        # The client would not wait for the metrics of an observed source.
        replace(module.MergeIntoTable, "observations", property(lambda plan: plan._source.observations))
        for name in "DeltaTable", "DeltaMergeBuilder", "DeltaTableBuilder", "DeltaOptimizeBuilder":
            replace(module, name, _as_classic(getattr(module, name), getattr(module, f"Local{name}")))


def install_graphs(module: Any) -> None:
    override(module.GraphFrameConnect, graphs.filter_vertices, "filterVertices")
    override(module.GraphFrameConnect, graphs.weigh_edges, "_update_page_rank_edge_weights")
