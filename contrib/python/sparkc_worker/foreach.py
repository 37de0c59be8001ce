"""The sink of `writeStream.foreach` (roles/driver/connect/service/streaming/foreach.c)."""

from __future__ import annotations

import json

from pyspark import worker
from pyspark.sql.types import StructType
from pyspark.util import fail_on_stopiteration

from . import rows, stock, tasks
from .job import Job

EVAL_TYPE = 1200


def run(job: Job) -> None:
    """PySpark's function calls the writer's open, process and close."""
    record = job.functions[0].record
    tasks.enter_partition(job.partition, {"streaming.sql.batchId": record.text("batch")})
    function = worker.pickleSer.loads(job.functions[0].command)[0]
    schema = StructType.fromJson(json.loads(record["input"]))
    batches = (stock.as_declared(job, batch.columns, schema.names) for batch in job.batches())
    fail_on_stopiteration(function)(job.partition, rows.to_rows(job, batches, schema))
