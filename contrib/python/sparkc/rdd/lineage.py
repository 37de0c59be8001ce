"""The lineage of RDDs. A Node stands where stock PySpark has a JavaRDD, so it has that class's methods."""

from __future__ import annotations

import dataclasses
import functools
import os
import types
import uuid
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Protocol

from pyspark import StorageLevel
from sparkc_shared.storage import name_of

from sparkc.base.refusals import no_jvm
from sparkc.state.application import Application

from . import files
from .errors import job_error
from .plans import SAME_PARTITION, Branch, Call, Planner, count_of

BRANCHES_MAX = 16
Inputs = Sequence[list[Branch]]  # of each parent


class Scheduler(Protocol):
    """What a node needs of that in jobs.py."""

    application: Application

    def run(self, node: Node, partitions: Sequence[int]) -> list[bytes]: ...

    def release(self, nodes: Sequence[Node] = ()) -> None: ...


def parents_first(last: Node, is_done: Callable[[Node], bool]) -> Iterator[Node]:
    """The nodes that are not done, each of which the caller must make so. A lineage may be too deep for recursion."""
    stack = [last]
    while stack:
        if is_done(stack[-1]):
            stack.pop()
        elif waiting := [parent for parent in stack[-1].parents if not is_done(parent)]:
            stack.extend(reversed(waiting))
        else:
            yield stack.pop()


class Node:
    kind = "RDD"
    is_shuffle = False  # its partitions are kept, whatever its storage level
    is_barrier = False
    profile: Any = None  # a ResourceProfile
    width = 1  # the frames of one element
    partitioner: tuple[int, int] | None = None

    def __init__(self, scheduler: Scheduler, *parents: Node) -> None:
        self.scheduler = scheduler
        self.parents = parents
        self.number = next(scheduler.application.rdd_numbers)
        self.label: str | None = None
        self.level: Any = None
        self.kept: dict[Any, Any] = {}  # what the scheduler keeps, by session
        self.session: Any = next((p.session for p in parents if p.session), None)  # that of a DataFrame that it reads
        self.checkpoint_dir: str | None = None
        self.is_checkpointed = False
        self.is_local_checkpoint = False
        self._count: int | None = None

    def count_partitions(self) -> int:
        return self.parents[0].count

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        raise NotImplementedError

    def lineage(self) -> set[Node]:
        """With itself."""
        seen: set[Node] = set()
        for node in parents_first(self, seen.__contains__):
            seen.add(node)
        return seen

    @property
    def count(self) -> int:
        for node in parents_first(self, lambda node: node._count is not None):
            node._count = node.count_partitions()
        assert self._count is not None
        return self._count

    # ---- JavaRDD ----

    def __getattr__(self, name: str) -> Any:
        raise no_jvm(f"_jrdd.{name}")

    def rdd(self) -> Node:
        return self

    asJavaRDD = asJavaPairRDD = rdd

    def id(self) -> int:
        return self.number

    def partitions(self) -> Any:
        return types.SimpleNamespace(size=lambda: self.count)

    def isBarrier(self) -> bool:
        return self.is_barrier

    def name(self) -> str | None:
        return self.label

    def setName(self, name: str) -> None:
        self.label = name

    def toString(self) -> str:
        return f"{self.label or ''} {self.kind}[{self.number}]".lstrip()

    def toDebugString(self) -> str:
        """A node that is used twice has its parents listed once."""
        lines, seen, stack = [], set(), [(self, 0)]
        while stack:
            node, depth = stack.pop()
            level = f" [{node.level}]" if node.level else ""
            lines.append(f"{'  ' * depth}({node.count}) {node.toString()}{level}")
            if node not in seen:
                seen.add(node)
                stack.extend((p, depth + (node.is_shuffle or len(node.parents) > 1)) for p in reversed(node.parents))
        return "\n".join(lines)

    def union(self, other: Node) -> Node:
        return union_of([self, other])

    def zip(self, other: Node) -> Node:
        return Zip(self, other)

    def cartesian(self, other: Node) -> Node:
        return Cartesian(self, other)

    def coalesce(self, count: int, shuffle: bool) -> Node:
        return Shuffle(self, count, ("round robin", count, self.width)) if shuffle else Coalesce(self, count)

    def partitionBy(self, partitioner: tuple[int, int]) -> Node:
        shuffle = Shuffle(self, partitioner[0], ("keyed",))
        shuffle.partitioner = partitioner
        return shuffle

    def map(self, bytes_to_string: None) -> Node:
        return self

    def saveAsTextFile(self, path: str, codec: str | None = None) -> None:
        self.save(path, "text", files.extension_of(codec))

    def saveAsObjectFile(self, path: str) -> None:
        self.save(path, "pickle", "")

    def save(self, path: str, file_format: str, extension: str) -> None:
        def write(directory: str) -> list[bytes]:
            return self.scheduler.run(Transform(self, ("save", directory, file_format, extension)), range(self.count))

        files.save(path, write, "text" if file_format == "text" else "")

    def persist(self, level: Any) -> None:
        if self.level and repr(self.level) != repr(level) and not self.is_local_checkpoint:
            message = "Cannot change storage level of an RDD after it was already assigned a level"
            raise job_error("UNSUPPORTED_CALL", message)
        self.level = level if level.useMemory or level.useDisk else None
        self.scheduler.application.persisted_rdds.add(self)

    def unpersist(self, blocking: bool = False) -> None:
        self.level = None
        if not self.is_shuffle:
            self.scheduler.release([self])

    def cleanShuffleDependencies(self, blocking: bool) -> None:
        self.scheduler.release([node for node in self.lineage() if node.is_shuffle and not node.level])

    def getStorageLevel(self) -> Any:
        level = self.level or StorageLevel(False, False, False, False)
        return types.SimpleNamespace(**{name: (lambda value=value: value) for name, value in vars(level).items()})

    def checkpoint(self) -> None:
        parent = self.scheduler.application.session.conf.get("spark.checkpoint.dir", None)
        if not parent:
            raise job_error("CHECKPOINT_DIRECTORY_NOT_SET", "Checkpoint directory has not been set in the SparkContext")
        if not self.checkpoint_dir:
            self.checkpoint_dir = os.path.join(files.output_directory(parent), str(uuid.uuid4()), f"rdd-{self.number}")

    def localCheckpoint(self) -> None:
        """The lineage stays, so unlike in Spark a lost partition is computed again."""
        self.level = self.level or StorageLevel.MEMORY_AND_DISK
        self.is_local_checkpoint = True

    def isCheckpointed(self) -> bool:
        return self.is_checkpointed or (self.is_local_checkpoint and bool(self.kept))

    def isLocallyCheckpointed(self) -> bool:
        return self.is_local_checkpoint

    def getCheckpointFile(self) -> Any:
        return types.SimpleNamespace(
            isDefined=lambda: self.is_checkpointed, get=lambda: name_of(str(self.checkpoint_dir))
        )


class Collection(Node):
    """Data of the driver. `make` returns the frames of each partition, and is called when they are first needed.

    With `is_inline` they travel in the tasks' function whatever their size, which spreads the tasks over a cluster.
    """

    kind = "ParallelCollectionRDD"

    def __init__(self, scheduler: Scheduler, make: Callable[[], list[bytes]], is_inline: bool = False) -> None:
        super().__init__(scheduler)
        self._is_inline = is_inline
        self._partitions = functools.cache(make)
        self._uploads: dict[Any, list[Branch]] = {}  # by session

    def count_partitions(self) -> int:
        return len(self._partitions())

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        if planner.session not in self._uploads:
            self._uploads[planner.session] = planner.upload(self._partitions(), self._is_inline)
        return self._uploads[planner.session]


class Transform(Node):
    kind = "PythonRDD"

    def __init__(
        self, parent: Node, step: Call, preserves_partitioning: bool = False, is_barrier: bool = False
    ) -> None:
        super().__init__(parent.scheduler, parent)
        self.step, self.is_barrier = step, is_barrier
        self.partitioner = parent.partitioner if preserves_partitioning else None

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        branches = planner.in_barrier(inputs[0]) if self.is_barrier else inputs[0]
        return [branch.then(*self.step) for branch in branches]


class Shuffle(Node):
    kind = "ShuffledRDD"
    is_shuffle = True

    def __init__(self, parent: Node, count: int, route: Call) -> None:
        if count < 0:
            raise job_error("INVALID_PARAMETER_VALUE", f"Number of partitions ({count}) cannot be negative.")
        super().__init__(parent.scheduler, parent)
        self._count, self._route = count, route

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        return planner.exchange([(inputs[0], self._route, None)], self.count)


class Coalesce(Node):
    kind = "CoalescedRDD"

    def __init__(self, parent: Node, most: int) -> None:
        super().__init__(parent.scheduler, parent)
        self._most, self.width = most, parent.width

    def count_partitions(self) -> int:
        return min(self._most, self.parents[0].count)

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        before = count_of(inputs[0])
        if before == self.count:
            return inputs[0]
        return planner.exchange([(inputs[0], ("adjacent", before, self.count), None)], self.count)


class _Combination(Node):
    def __init__(self, *parents: Node) -> None:
        super().__init__(parents[0].scheduler, *parents)
        self.width = parents[0].width


class Union(_Combination):
    kind = "UnionRDD"

    def count_partitions(self) -> int:
        return sum(parent.count for parent in self.parents)

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        branches: list[Branch] = []
        for own in inputs:
            before = count_of(branches)
            # The tasks of a barrier stage keep their numbers.
            movable = planner.computed(own) if any(branch.is_barrier for branch in own) else own
            branches.extend(branch.moved(before) for branch in movable)
        return planner.computed(branches) if len(branches) > BRANCHES_MAX else branches


class PartitionedUnion(_Combination):
    """Of RDDs with one partitioner: each partition is made of those that have its number."""

    kind = "PartitionerAwareUnionRDD"

    def __init__(self, *parents: Node) -> None:
        super().__init__(*parents)
        self.partitioner = parents[0].partitioner

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        return planner.exchange([(own, SAME_PARTITION, i) for i, own in enumerate(inputs)], self.count)


def union_of(nodes: Sequence[Node]) -> Node:
    nodes = [node for node in nodes if node.count] or nodes
    is_partitioned = nodes[0].partitioner and len({node.partitioner for node in nodes}) == 1
    return PartitionedUnion(*nodes) if is_partitioned else Union(*nodes)


class _Pairs(_Combination):
    """The worker holds the right side, which therefore comes first, while it streams the left."""

    def __init__(self, left: Node, right: Node) -> None:
        super().__init__(left, right)
        self.width = left.width + right.width

    def pair(self, planner: Planner, inputs: Inputs, reader: str, left: Call, right: Call) -> list[Branch]:
        branches = planner.exchange([(inputs[1], right, 0), (inputs[0], left, 1)], self.count)
        return [dataclasses.replace(b, reader=(reader, *(p.width for p in self.parents))) for b in branches]


class Zip(_Pairs):
    kind = "ZippedPartitionsRDD2"

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        return self.pair(planner, inputs, "zip", SAME_PARTITION, SAME_PARTITION)


class Cartesian(_Pairs):
    kind = "CartesianRDD"

    def count_partitions(self) -> int:
        return self.parents[0].count * self.parents[1].count

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        left, right = map(count_of, inputs)
        return self.pair(planner, inputs, "cartesian", ("copies", right, right, 1), ("copies", 1, left, right))
