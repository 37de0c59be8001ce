"""The DataFrames that RDDs are made of. sparkc_worker/rdd.py is the other half.

Their rows are those of rdd_layout.py. The engine calls a function once for each partition of a repartitioning, and
keeps those partitions in its cache. If an RDD has very many partitions, adjacent ones share a partition of the engine.
"""

from __future__ import annotations

import dataclasses
import functools
import itertools
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import pyarrow as pa
import pyspark
from pyspark.sql.connect import functions as F
from pyspark.sql.connect import plan as plans
from pyspark.sql.connect import proto
from pyspark.sql.connect.column import Column
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.expressions import Expression
from pyspark.sql.pandas.types import from_arrow_schema
from sparkc_shared import rdd_layout
from sparkc_shared.optimizations import RDD_LOOPS
from sparkc_shared.python39 import zip

from sparkc.sql.parity.support import is_allowed
from sparkc.sql.resources import task_cpus

from .errors import job_error

SCHEMA = from_arrow_schema(rdd_layout.SCHEMA)
# The engine walks a plan as a tree, in which what is used twice counts twice. Larger plans are cut by a checkpoint.
STAGES_MAX = 48
INLINE_BYTES_MAX = 1 << 20  # of the driver's data in a function; the engine would give so little to a single task
# A cluster divides a range among tasks by its size, so there each partition gets many numbers.
RANGE_NUMBERS_EACH, RANGE_NUMBERS_MAX = 1 << 20, 1 << 28
# A partition of the engine costs about a millisecond in each stage, even if it is empty.
ENGINE_PARTITIONS_MIN, ENGINE_PARTITIONS_PER_CORE = 256, 8
# A job for one partition, as of toLocalIterator, would call the function for all the others too, without rows.
EMPTY_CALLS_MAX = 16

Call = tuple[Any, ...]  # the name of something in the worker, then its arguments
SAME_PARTITION: Call = ("copies", 1, 1, 1)

_serial_numbers = itertools.count()


def in_worker(module: str, name: str, *arguments: Any) -> Callable[[Any], Any]:
    """Calls a function of sparkc_worker. The result is pickled by value: neither side has the other's package."""

    def rdd(last: Any) -> Any:
        from importlib import import_module

        return getattr(import_module(f"sparkc_worker.{module}"), name)(*arguments, last)

    return rdd


class _PartitionId(Expression):  # type: ignore[misc]
    """The argument of repartitionById, which PySpark 4.0 does not have: there it stays an unknown field."""

    def __init__(self, sql: str) -> None:
        super().__init__()
        self._sql = sql

    def to_plan(self, session: object) -> Any:
        column = proto.Expression()
        column.expression_string.expression = self._sql
        child = b"\x0a" + bytes([column.ByteSize()]) + column.SerializeToString()
        return proto.Expression.FromString(b"\xb2\x01" + bytes([len(child)]) + child)  # field 22


@dataclasses.dataclass(frozen=True)
class Rows:
    df: Any
    stages: int = 1  # in its plan
    is_cut: bool = False  # its plan has a local checkpoint, which the engine cannot compute again

    def then(self, df: Any) -> Rows:
        return dataclasses.replace(self, df=df)


@dataclasses.dataclass(frozen=True)
class Branch:
    """Adjacent partitions of an RDD: those of `rows`, after the steps. Only a union has several branches."""

    rows: Rows
    count: int
    offset: int = 0  # the number of its first partition in the RDD
    reader: Call = ("bytes",)
    steps: tuple[Call, ...] = ()  # each has the offset of its own RDD after its name
    is_numbered: bool = True  # the engine knows the partitions, so its cache does not cut them anew
    is_barrier: bool = False
    profile: Any = None  # a ResourceProfile

    def then(self, name: str, *arguments: Any) -> Branch:
        return dataclasses.replace(self, steps=(*self.steps, (name, self.offset, *arguments)))

    def moved(self, distance: int) -> Branch:
        return dataclasses.replace(self, offset=self.offset + distance)

    def only(self, partitions: Sequence[int]) -> list[Branch]:
        parts = sorted({p - self.offset for p in partitions if 0 <= p - self.offset < self.count})
        if len(parts) in (0, self.count):
            return [self] if parts else []
        if self.is_barrier:
            message = "A barrier stage must run all its partitions, so use collect() in place of take() or first()."
            raise job_error("UNSUPPORTED_CALL", message)
        is_range = parts[-1] - parts[0] < len(parts)
        wanted = F.col("part").between(parts[0], parts[-1]) if is_range else F.col("part").isin(parts)
        df = self.rows.df.where(wanted)
        if len(parts) == 1 and self.count > EMPTY_CALLS_MAX:
            df = df.coalesce(1)
        return [dataclasses.replace(self, rows=self.rows.then(df))]


def count_of(branches: Sequence[Branch]) -> int:
    return sum(branch.count for branch in branches)


def with_profile(branches: list[Branch], profile: Any) -> list[Branch]:
    """Of several profiles in one stage, the one with the most cores holds."""
    if profile is None:
        return branches
    _ = profile.id  # it may be refused, even if another holds
    return [dataclasses.replace(b, profile=max(profile, b.profile or profile, key=task_cpus)) for b in branches]


def union(inputs: Sequence[Rows]) -> Rows:
    if len(inputs) == 1:
        return inputs[0]
    left, right = union(inputs[: len(inputs) // 2]), union(inputs[len(inputs) // 2 :])
    return Rows(left.df.union(right.df), left.stages + right.stages, left.is_cut or right.is_cut)


def _engine_partitions(session: Any, count: int) -> int:
    if count <= ENGINE_PARTITIONS_MIN:
        return count
    return min(
        count, max(ENGINE_PARTITIONS_MIN, ENGINE_PARTITIONS_PER_CORE * int(session.sparkContext.defaultParallelism))
    )


def arranged(df: Any, count: int) -> Any:
    """Brings the rows of each partition together, in order."""
    fewer = _engine_partitions(df._session, count)
    number = Column(_PartitionId("part" if fewer == count else f"CAST(part * {fewer}L DIV {count} AS INT)"))
    partitioned = DataFrame(plans.RepartitionByExpression(df._plan, fewer, [number]), df._session)
    return partitioned.sortWithinPartitions("part", "source", "seq")


class Planner:
    """Makes the DataFrames of one job. `properties` are the local properties that its tasks see."""

    def __init__(self, session: Any, properties: Mapping[str, str]) -> None:
        self.session = session
        self._properties = dict(properties)

    def markers(self, count: int, each: int = 1) -> Any:
        numbers = self.session.range(0, count * each, 1, _engine_partitions(self.session, count))
        firsts = numbers.where(f"id % {each} = 0")
        return firsts.selectExpr(f"CAST(id DIV {each} AS INT) AS part", f"{rdd_layout.MARKER} AS source", "0L AS seq")

    def empty(self, count: int) -> list[Branch]:
        if not count:
            return []
        is_spread = count > 1 and self.session.sparkContext.master.partition("[")[0] != "local"
        markers = self.markers(count, min(RANGE_NUMBERS_EACH, RANGE_NUMBERS_MAX // count + 1) if is_spread else 1)
        return [Branch(Rows(markers.selectExpr("*", "CAST(NULL AS BINARY) AS data")), count, is_numbered=not is_spread)]

    def upload(self, partitions: Sequence[bytes], is_inline: bool) -> list[Branch]:
        if is_inline or sum(map(len, partitions)) <= INLINE_BYTES_MAX:
            return [branch.then("inline", partitions) for branch in self.empty(len(partitions))]
        rows: list[rdd_layout.Row] = []
        for part, data in enumerate(partitions):
            rows.append(rdd_layout.marker(part))
            rows.extend(rdd_layout.cut(part, 0, itertools.count(), data))
        df = self.session.createDataFrame(pa.table(rdd_layout.to_columns(rows), schema=rdd_layout.SCHEMA), SCHEMA)
        return [Branch(Rows(arranged(df, len(partitions))), len(partitions))]

    def _run(self, branch: Branch, output: dict[str, Any]) -> Rows:
        plan = {
            "pyspark": pyspark.__version__,
            "offset": branch.offset,
            "reader": branch.reader,
            "steps": branch.steps,
            "properties": self._properties,
            "fewer collections": is_allowed(self.session, RDD_LOOPS),
            "serial": next(_serial_numbers),  # equal plans would share an entry of the cache
            **output,
        }
        df = branch.rows.df.mapInArrow(
            in_worker("rdd", "run", plan), output.get("schema", SCHEMA), branch.is_barrier, branch.profile
        )
        return Rows(df, branch.rows.stages + 1, branch.rows.is_cut)

    def route(self, branches: Sequence[Branch], route: Call, source: int | None, markers: int) -> list[Rows]:
        """Runs the branches, which also write the markers of that many partitions. `source` None: their partitions."""
        output = {"route": route, "source": source, "markers": (markers, max(count_of(branches), 1))}
        return [self._run(branch, output) for branch in branches]

    def exchange(self, inputs: Sequence[tuple[Sequence[Branch], Call, int | None]], count: int) -> list[Branch]:
        """Each input is an RDD with a route and a source, as for `route`."""
        inputs = [each for each in inputs if each[0]]
        if not inputs or not count:
            return self.empty(count)
        outputs = [self.route(*each, markers=0 if i else count) for i, each in enumerate(inputs)]
        rows = union(list(itertools.chain.from_iterable(outputs)))
        return [Branch(_bounded(rows.then(arranged(rows.df, count))), count)]

    def computed(self, branches: Sequence[Branch]) -> list[Branch]:
        """The same partitions as at most one branch, which has no steps left."""
        count = count_of(branches)
        if len(branches) != 1 or not branches[0].is_numbered:
            return self.exchange([(branches, SAME_PARTITION, 0)], count)
        return [Branch(_bounded(self.route(branches, SAME_PARTITION, 0, count)[0]), count)]

    def in_barrier(self, branches: list[Branch]) -> list[Branch]:
        """The same partitions as at most one branch, whose tasks all run at once."""
        count = count_of(branches)
        if _engine_partitions(self.session, count) < count:
            message = f"A barrier stage of {count} partitions far exceeds the default parallelism. Repartition it."
            raise job_error("JOB_ABORTED", message)
        return [
            dataclasses.replace(b, is_barrier=True)
            for b in (self.computed(branches) if len(branches) > 1 else branches)
        ]

    def collect(self, branches: Sequence[Branch]) -> dict[int, bytes]:
        """The partitions that have data."""
        if not branches:
            return {}
        table = union(self.route(branches, SAME_PARTITION, 0, 0)).df._to_table()[0]
        rows = sorted(zip(*(table.column(name).to_pylist() for name in ("part", "seq", "data")), strict=True))
        return {part: b"".join(row[2] for row in own) for part, own in itertools.groupby(rows, lambda row: row[0])}

    def to_dataframe(self, branches: Sequence[Branch], schema: Any) -> Any:
        """The last step of each branch is a command whose results are rows."""
        if not branches:
            return self.session.createDataFrame([], schema)
        return union(list(map(functools.partial(self._run, output={"schema": schema}), branches))).df


def _bounded(rows: Rows) -> Rows:
    return rows if rows.stages <= STAGES_MAX else Rows(rows.df.localCheckpoint(eager=True), is_cut=True)
