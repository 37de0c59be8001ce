"""Python data sources: the jobs of roles/driver/tables/hosted."""

from __future__ import annotations

import inspect
import json
import signal
import socket
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import pyarrow as pa
from pyspark import TaskContext
from pyspark.errors import PySparkAssertionError, PySparkRuntimeError
from pyspark.serializers import CloudPickleSerializer
from pyspark.sql.datasource import (
    CaseInsensitiveDict,
    DataSource,
    DataSourceArrowWriter,
    DataSourceReader,
    DataSourceWriter,
    InputPartition,
    WriterCommitMessage,
)
from pyspark.sql.types import DataType, StructType
from pyspark.sql.worker.plan_data_source_read import records_to_arrow_batches
from sparkc_shared.python39 import zip

from . import stock, tracebacks
from .data_source_filters import push_filters
from .job import Job
from .protocol import LENGTH, Record, pack_record
from .rows import to_rows

PICKLER = CloudPickleSerializer()
TRACEBACK_BYTES_MAX = 32 << 10  # its end, as for other functions


def expect(holds: bool, expected: str, actual: Any) -> None:
    if not holds:
        parameters = {"expected": expected, "actual": f"'{type(actual).__name__}'"}
        raise PySparkAssertionError(errorClass="DATA_SOURCE_TYPE_MISMATCH", messageParameters=parameters)


def create_source(record: Record) -> Any:
    if instances := record.all("instance"):
        return PICKLER.loads(instances[0])
    cls = PICKLER.loads(record["command"])
    expect(isinstance(cls, type) and issubclass(cls, DataSource), "a subclass of DataSource", cls)
    expect(inspect.ismethod(cls.name), "'name()' method to be a classmethod", cls.name)
    options = CaseInsensitiveDict()
    for key, value in zip(record.all("option"), record.all("value"), strict=True):
        options[key.decode()] = value.decode()
    return cls(options=options)


def schema_of(record: Record) -> StructType:
    return StructType.fromJson(json.loads(record["schema"]))


# ---- reading ----


def create(job: Job) -> None:
    source = create_source(job.functions[0].record)
    schema = source.schema()
    expect(isinstance(schema, (str, DataType)), "'schema' to return a StructType or a DDL string", schema)
    key, text = ("ddl", schema) if isinstance(schema, str) else ("json", schema.json())
    job.reply(pack_record([(key, text.encode()), ("instance", PICKLER.dumps(source))]))


def _check_pushdown_is_unused(reader: Any) -> None:
    default = getattr(DataSourceReader, "pushFilters", None)  # since PySpark 4.1
    if default and type(reader).pushFilters is not default:
        parameters = {"type": type(reader).__name__, "conf": "spark.sql.python.filterPushdown.enabled"}
        raise PySparkAssertionError(errorClass="DATA_SOURCE_PUSHDOWN_DISABLED", messageParameters=parameters)


def _partitions(reader: Any) -> list[Any]:
    """Before PySpark 4.2, a reader without partitions gets None for its only one."""
    default = [InputPartition(None) if stock.VERSION >= (4, 2) else None]
    try:
        partitions = reader.partitions()
    except NotImplementedError:
        return default
    expect(isinstance(partitions, list), "'partitions' to return a list", partitions)
    for partition in partitions:
        expect(
            isinstance(partition, InputPartition), "elements in 'partitions' to be of type 'InputPartition'", partition
        )
    return list(partitions) or default


def plan_read(job: Job) -> None:
    record = job.functions[0].record
    source, schema = create_source(record), schema_of(record)
    reader = source.reader(schema=schema)
    expect(isinstance(reader, DataSourceReader), "an instance of DataSourceReader", reader)
    if not int(record["pushdown"]):
        _check_pushdown_is_unused(reader)
    filters = [Record(data) for data in record.all("filter")] if hasattr(DataSourceReader, "pushFilters") else []
    fields = [("applied", LENGTH.pack(position)) for position in push_filters(reader, filters)]
    fields += [("partition", PICKLER.dumps(partition)) for partition in _partitions(reader)]
    job.reply(pack_record([("reader", PICKLER.dumps((source, reader, schema))), *fields]))


def read(job: Job) -> None:
    function = job.functions[0]
    source, reader, schema = PICKLER.loads(function.command)
    columns = [int(position) for position in function.record.all("column")]
    batch_rows = int(job.settings.get("spark.sql.execution.arrow.maxRecordsPerBatch", "10000"))
    ((payload,),) = [batch.column(0).to_pylist() for batch in job.batches()]
    rows = reader.read(PICKLER.loads(payload))
    if not isinstance(rows, Iterator):
        parameters = {"type": type(rows).__name__, "name": source.name(), "supported_types": "iterator"}
        raise PySparkRuntimeError(errorClass="DATA_SOURCE_INVALID_RETURN_TYPE", messageParameters=parameters)
    for batch in records_to_arrow_batches(rows, batch_rows if batch_rows > 0 else 10000, schema, source):
        expect(isinstance(batch, pa.RecordBatch), "only Arrow batches after the first one", batch)
        job.emit([batch.column(position) for position in columns], batch.num_rows)


# ---- writing ----


def plan_write(job: Job) -> None:
    record = job.functions[0].record
    schema = schema_of(record)
    writer = create_source(record).writer(schema, bool(int(record["overwrite"])))
    expect(isinstance(writer, DataSourceWriter), "an instance of DataSourceWriter", writer)
    job.reply(PICKLER.dumps((writer, schema)))


def _write(job: Job, arriving: Iterable[Any]) -> Any:
    writer, schema = PICKLER.loads(job.functions[0].command)
    batches = (stock.as_declared(job, batch.columns, schema.names) for batch in arriving)
    message = writer.write(batches if isinstance(writer, DataSourceArrowWriter) else to_rows(job, batches, schema))
    expected = "'WriterCommitMessage' as the return type of the `write` method"
    expect(isinstance(message, WriterCommitMessage), expected, message)
    return message


def write(job: Job) -> None:
    try:
        fields = [("message", PICKLER.dumps(_write(job, job.batches())))]
    except Exception as error:
        if TaskContext.get().attemptNumber() + 1 < int(job.record["attempts"]):
            raise
        # The driver raises the last attempt's, once it has the other partitions' messages.
        text = tracebacks.describe(error, job)[-TRACEBACK_BYTES_MAX:]
        fields = [("message", b""), ("host", socket.gethostname().encode()), ("traceback", text)]
    job.reply(pack_record(fields))


def _messages(job: Job) -> list[Any]:
    return [PICKLER.loads(data) if data else None for data in job.functions[0].record.all("message")]


def commit(job: Job) -> None:
    """Without any rows there was no task, but writers count on one call of write(), as in Spark."""
    writer, _ = PICKLER.loads(job.functions[0].command)
    writer.commit(_messages(job) or [_write(job, [])])
    job.reply(b"")


def abort(job: Job) -> None:
    writer, _ = PICKLER.loads(job.functions[0].command)
    signal.alarm(int(job.functions[0].record["timeout"]))  # it ends the worker
    writer.abort(_messages(job) or [None])
    signal.alarm(0)
    job.reply(b"")


# By enum sc_source_job.
RUNNERS: dict[int, Callable[[Job], None]] = dict(
    enumerate((create, plan_read, read, plan_write, write, commit, abort), 1100)
)
