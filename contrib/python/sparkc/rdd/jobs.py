"""Runs the jobs of RDDs: lowers their lineage to DataFrames, and keeps shuffled and persisted partitions."""

from __future__ import annotations

import collections
import contextlib
import threading
import weakref
from collections.abc import Callable, Iterator, Sequence
from typing import Any, TypeVar

from pyspark import StorageLevel
from pyspark.errors.exceptions.connect import PythonException, SparkConnectException

from sparkc.sql.dataframe import of_rdd
from sparkc.state.application import JOB_GROUP, Application
from sparkc.state.broadcast import Command

from . import files
from .errors import failure, job_error
from .lineage import Collection, Node, Transform, parents_first
from .plans import Branch, Planner, with_profile
from .status import Jobs

ATTEMPTS_MAX = 4  # of a job whose local checkpoints are lost again and again
CHECKPOINT_LOST = "CHECKPOINT_RDD_BLOCK_ID_NOT_FOUND"

T = TypeVar("T")


class Kept:
    """The partitions of a node. If their plan is cut, they are good until an executor is lost."""

    def __init__(self, scheduler: Scheduler, branch: Branch, level: Any) -> None:
        self.branch = branch
        self.losses = scheduler.losses
        is_checkpoint = branch.rows.is_cut and branch.rows.stages == 1
        if not is_checkpoint:
            df = branch.rows.df
            df._session.client._analyze(method="persist", relation=of_rdd(df), storage_level=level)
            # A call from inside the garbage collector could deadlock in gRPC. Unlike __del__, this keeps the DataFrame
            # from being finalized in the same cycle.
            weakref.finalize(self, scheduler.unused.append, df)


@contextlib.contextmanager
def classic_errors() -> Iterator[None]:
    try:
        yield
    except SparkConnectException as error:
        condition = "PYTHON_EXCEPTION" if isinstance(error, PythonException) else error.getCondition()
        raise failure(condition, error.getMessage()) from None


class Scheduler:
    """Threads may run jobs at the same time; they plan them one after another."""

    def __init__(self, application: Application) -> None:
        self.application = application
        self.jobs = Jobs()
        self.unused: collections.deque[Any] = collections.deque()
        self.losses = 0
        self._lock = threading.RLock()

    def release(self, nodes: Sequence[Node] = ()) -> None:
        """Frees what is kept for these nodes, and for those that have been garbage collected."""
        with self._lock:
            for node in nodes:
                node.kept.clear()
            while self.unused:
                df = self.unused.popleft()
                if not df._session.client.is_closed:
                    df.unpersist()
            self.application.session.client.release_collected()

    # ---- lowering ----

    def _kept(self, node: Node, planner: Planner) -> list[Branch] | None:
        kept = node.kept.get(planner.session)
        if kept is None or (kept.branch.rows.is_cut and kept.losses != self.losses):
            return None
        return None if node.checkpoint_dir and not node.is_checkpointed else [kept.branch]

    def _keep(self, node: Node, planner: Planner, branches: list[Branch]) -> list[Branch]:
        if not node.is_shuffle or node.is_checkpointed:
            branches = planner.computed(branches)
        node.kept[planner.session] = Kept(self, branches[0], node.level or StorageLevel.MEMORY_AND_DISK)
        return branches

    def _checkpoint(self, node: Node, planner: Planner, branches: list[Branch]) -> list[Branch]:
        """Writes the node's partitions to files, which become its only parent."""
        count = node.count

        def write(directory: str) -> list[bytes]:
            names = planner.collect([branch.then("save", directory, "frames", "") for branch in branches])
            return [names[part] for part in range(count)]

        assert node.checkpoint_dir
        files.save(node.checkpoint_dir, write)
        saved = Transform(Collection(self, lambda: [b""] * count), ("load", node.checkpoint_dir))
        saved.kind = "ReliableCheckpointRDD"
        node.parents, node.session, node.is_checkpointed = (saved,), None, True
        node.kept.clear()
        return self._lower(saved, planner)

    def _lower(self, last: Node, planner: Planner) -> list[Branch]:
        lowered: dict[Node, list[Branch]] = {}

        def is_done(node: Node) -> bool:
            if node not in lowered and (kept := self._kept(node, planner)):
                lowered[node] = with_profile(kept, node.profile)
            return node in lowered

        for node in parents_first(last, is_done):
            inputs = [lowered[parent] for parent in node.parents]
            branches = inputs[0] if node.is_checkpointed else node.lower(planner, inputs)
            branches = with_profile(branches, node.profile)
            if node.checkpoint_dir and not node.is_checkpointed:
                branches = self._checkpoint(node, planner, branches)
            if branches and (node.level or (node.is_shuffle and not node.is_checkpointed)):
                branches = self._keep(node, planner, branches)
            lowered[node] = with_profile(branches, node.profile)
        return lowered[last]

    def _attempt(self, node: Node, session: Any, finish: Callable[[Planner, list[Branch]], T]) -> T:
        """The engine repairs what is cached. A lost checkpoint needs the lineage that only the driver has."""
        planner = Planner(session, self.application.thread.properties)
        attempts = 0
        while True:
            losses = self.losses
            try:
                with self._lock:
                    self.release()
                    branches = self._lower(node, planner)
                return finish(planner, branches)
            except SparkConnectException as error:
                attempts += 1
                if error.getCondition() != CHECKPOINT_LOST or attempts == ATTEMPTS_MAX:
                    raise
            with self._lock:
                self.losses = max(self.losses, losses + 1)

    # ---- jobs ----

    def run(self, node: Node, partitions: Sequence[int]) -> list[bytes]:
        """The frames of these partitions."""
        count = node.count
        if missing := [p for p in partitions if not 0 <= p < count]:
            message = (
                f"Attempting to access a non-existent partition: {missing[0]}. Total number of partitions: {count}"
            )
            raise job_error("INVALID_PARAMETER_VALUE", message)

        def collect(planner: Planner, branches: list[Branch]) -> dict[int, bytes]:
            return planner.collect([chosen for branch in branches for chosen in branch.only(partitions)])

        group = self.application.thread.properties.get(JOB_GROUP)
        with self.jobs.running(group, node.toString(), len(partitions)), classic_errors():
            results = self._attempt(node, node.session or self.application.session, collect)
        return [results.get(partition, b"") for partition in partitions]

    def to_dataframe(self, node: Node, session: Any, schema: Any) -> Any:
        steps = (each.step for each in node.lineage() if isinstance(each, Transform))
        self.application.pinned_commands.update(part for step in steps for part in step if isinstance(part, Command))
        return self._attempt(node, session, lambda planner, branches: planner.to_dataframe(branches, schema))
