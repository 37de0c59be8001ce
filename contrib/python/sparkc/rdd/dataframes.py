"""From DataFrames to RDDs and back. The rows stay on the executors."""

from __future__ import annotations

import copy
import functools
import json
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from pyspark import RDD
from pyspark.errors import PySparkTypeError, PySparkValueError
from pyspark.serializers import NoOpSerializer
from pyspark.sql import SparkSession as ClassicSession
from pyspark.sql import types
from pyspark.sql.connect import functions as F
from pyspark.sql.connect.plan import LogicalPlan
from pyspark.sql.connect.types import pyspark_types_to_proto_types

from sparkc.base.refusals import unsupported
from sparkc.connection.client import Client
from sparkc.sql.dataframe import as_rdd
from sparkc.sql.parity.local_data import inference, renamed
from sparkc.sql.parity.results import has_bytes, is_by_column

from .jobs import classic_errors
from .lineage import Inputs, Node, Scheduler
from .plans import Branch, Planner, Rows, arranged, in_worker

PARTITIONS_MAX = 1024  # of a DataFrame that has not been repartitioned
ENGINE_PARTITION = "CAST(shiftright(seq, 33) AS INT)"  # of a monotonically_increasing_id
# The top of a logical plan, if the partitions of a repartitioning reach it and cannot be fewer than requested.
REPARTITIONED = re.compile(
    r"== Parsed Logical Plan ==\n(?:[ +-]*(?:(?:Project|Filter|Generate|Python).*|Sort .*, false)\n)*"
    r"[ +-]*Repartition (?!range|coalesce).*, (\d+)\n"
)
PARSE_FORMATS = {"csv": 1, "json": 2, "xml": 3}  # of the relation Parse
ROWS_TO_INFER = 100


def _context_of(session: Any) -> Any:
    if not isinstance(session._client, Client):
        raise unsupported("RDDs in a session of a remote server", "Use DataFrames, or submit without --remote.")
    return session.sparkContext._rdds


# ---- DataFrame.rdd ----


def _position(starts: Sequence[int], low: int, high: int) -> str:
    """SQL that finds the last of starts[low:high] that is not above the row's partition in the engine."""
    if starts[high - 1] - starts[low] == high - 1 - low:
        return f"greatest(least({ENGINE_PARTITION} - {starts[low] - low}, {high - 1}), {low})"
    middle = (low + high) // 2
    below, above = _position(starts, low, middle), _position(starts, middle, high)
    return f"if({ENGINE_PARTITION} < {starts[middle]}, {below}, {above})"


class DataFrameRows(Node):
    """Each frame is a batch of Arrow. The rows are numbered and cached, so that all jobs see the same partitions."""

    kind = "SQLExecutionRDD"

    def __init__(self, scheduler: Scheduler, df: Any) -> None:
        super().__init__(scheduler)
        self.session = df._session
        self.source = df
        self._local_rows = 0  # their number, if they are divided among the cores as in Spark

    def rows(self) -> Any:
        return self.source

    @functools.cached_property
    def _df(self) -> Any:
        return self.rows().toDF(*(f"_{i}" for i in range(len(self.source.columns))))

    @functools.cached_property
    def _numbered(self) -> Any:
        """No later change of a table reaches it."""
        return as_rdd(self._df.select(F.expr("`physical row id`() AS seq"), "*"))

    @functools.cached_property
    def _starts(self) -> Sequence[int]:
        """For each partition, the first of the engine's that it has."""
        with classic_errors():
            if repartitioned := REPARTITIONED.match(self._df._explain_string(extended=True)):
                return range(int(repartitioned[1]))
            sizes = dict(self._numbered.groupBy(F.expr(ENGINE_PARTITION)).count().collect())
            if list(sizes) == [0] and self.source.isLocal():
                self._local_rows = sizes[0]
                return list(range(min(sizes[0], self.session.sparkContext.defaultParallelism)))
        found = sorted(sizes)
        return found[:: -(-len(found) // PARTITIONS_MAX)] if found else [0]

    def count_partitions(self) -> int:
        return len(self._starts)

    def _placed(self) -> Any:
        part = _position(self._starts, 0, self.count)
        if self._local_rows:
            part = f"CAST(((seq + 1) * {self.count} - 1) DIV {self._local_rows} AS INT)"
        return self._numbered.selectExpr(f"{part} AS part", "0 AS source", "seq", *self._df.columns)

    def repartitioned(self) -> Any:
        """The DataFrame, with exactly the partitions of this RDD."""
        if isinstance(self._starts, range):  # it states them itself
            return self.source
        return arranged(self._placed(), self.count).select(*self._df.columns).toDF(*self.source.columns)

    def lower(self, planner: Planner, inputs: Inputs) -> list[Branch]:
        rows = self._placed().unionByName(planner.markers(self.count), allowMissingColumns=True)
        return [Branch(Rows(arranged(rows, self.count)), self.count, reader=("arrow",))]


def to_rdd(df: Any) -> Any:
    if "_lazy_rdd" not in vars(df):
        context = _context_of(df._session)
        batches = RDD(DataFrameRows(context.scheduler, df), context, NoOpSerializer())
        df._lazy_rdd = batches.flatMap(in_worker("rdd_rows", "decode", df.schema, has_bytes(df), is_by_column(df)))
    return df._lazy_rdd


def to_json(df: Any, use_unicode: bool = True) -> Any:
    texts = to_rdd(df.select(F.to_json(F.struct("*")))).map(lambda row: row[0])
    return texts if use_unicode else texts.map(str.encode)


# ---- createDataFrame ----


def infer_schema(session: Any, rdd: Any, names: Sequence[str], ratio: float | None) -> Any:
    infer = inference(session, names)
    if ratio is not None:
        return (rdd.sample(False, float(ratio)) if ratio < 0.99 else rdd).map(infer).reduce(types._merge_type)
    schema = infer(rdd.first())
    if not schema:
        raise PySparkValueError(errorClass="CANNOT_INFER_EMPTY_SCHEMA", messageParameters={})
    for row in rdd.take(ROWS_TO_INFER)[1:] if types._has_nulltype(schema) else ():
        if types._has_nulltype(schema):
            schema = types._merge_type(schema, infer(row))
    if types._has_nulltype(schema):
        raise PySparkValueError(errorClass="CANNOT_DETERMINE_TYPE", messageParameters={})
    return schema


def _as_rows(session: Any, rdd: Any, schema: Any, ratio: float | None, verifies: bool) -> tuple[Any, Any]:
    """A new RDD, and the schema of its elements."""
    if isinstance(schema, str):
        schema = session._parse_ddl(schema)
    if schema is None or isinstance(schema, (list, tuple)):
        inferred = infer_schema(session, rdd, schema or (), ratio)
        return rdd.map(types._create_converter(inferred)), renamed(inferred, schema or ())
    if not isinstance(schema, types.DataType):
        raise PySparkTypeError(f"The schema must be a DataType, a string or a list, not {type(schema).__name__}.")
    is_struct = isinstance(schema, types.StructType)
    verify = types._make_type_verifier(schema, name=None if is_struct else "field value") if verifies else None

    def prepare(value: Any) -> Any:
        if verify:
            verify(value)
        return value if is_struct else (value,)

    return rdd.map(prepare), schema if is_struct else types.StructType().add("value", schema)


def accepting_rdds(create: Callable[..., Any]) -> Callable[..., Any]:
    def createDataFrame(
        self: Any, data: Any, schema: Any = None, samplingRatio: float | None = None, verifySchema: bool | None = None
    ) -> Any:
        if not isinstance(data, RDD):
            return create(self, data, schema, samplingRatio, verifySchema)
        scheduler = _context_of(self).scheduler
        rows, struct = _as_rows(self, data, schema, samplingRatio, verifySchema is not False)
        df = scheduler.to_dataframe(rows._jrdd, self, struct)
        df._source_rdd = rows  # what is kept for it stays in the cache
        return df

    return createDataFrame


def to_df(rdd: Any, schema: Any = None, sampleRatio: float | None = None) -> Any:
    return (rdd._jrdd.session or ClassicSession.builder.getOrCreate()).createDataFrame(rdd, schema, sampleRatio)


class _Parse(LogicalPlan):  # type: ignore[misc]
    """The protocol has had this relation since before PySpark's readers took a DataFrame."""

    def __init__(self, texts: Any, file_format: str, schema: Any, options: Mapping[str, str]) -> None:
        super().__init__(texts._plan)
        self._format, self._schema, self._options = file_format, schema, dict(options)

    def plan(self, session: Any) -> Any:
        relation = self._create_proto_relation()
        relation.parse.input.CopyFrom(self._child.plan(session))
        relation.parse.format = PARSE_FORMATS[self._format]
        relation.parse.options.update(self._options)
        if self._schema:
            relation.parse.schema.CopyFrom(pyspark_types_to_proto_types(self._schema))
        return relation


def _reader_of_texts(reader: Any, rdd: Any) -> Any:
    """A copy whose `load`, which its other methods end with, parses the RDD."""
    session = reader._client
    strings = rdd.map(lambda text: text.decode() if isinstance(text, bytes) else str(text))
    texts = session.createDataFrame(strings, types.StringType())
    own = copy.copy(reader)

    def load(path: object, format: str, schema: Any) -> Any:
        text = (own if schema is None else own.schema(schema))._schema or ""
        struct = (
            types.StructType.fromJson(json.loads(text)) if text.startswith("{") else text and session._parse_ddl(text)
        )
        return own._df(_Parse(texts, format, struct, own._options))

    own.load = load
    return own


def parsing_rdds(read: Callable[..., Any]) -> Callable[..., Any]:
    def method(self: Any, path: Any, *args: Any, **kwargs: Any) -> Any:
        if isinstance(path, RDD):
            return read(_reader_of_texts(self, path), [], *args, **kwargs)
        return read(self, path, *args, **kwargs)

    return method


def infer_schema_by_session(session: Any, rdd: Any, samplingRatio: float | None = None, names: Any = None) -> Any:
    return infer_schema(session, rdd, names or (), samplingRatio)
