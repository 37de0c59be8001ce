"""The TaskContext of the job that runs."""

from __future__ import annotations

import json
from decimal import Decimal

from pyspark import BarrierTaskContext, BarrierTaskInfo, TaskContext
from pyspark.errors import PySparkRuntimeError

from .protocol import Channel, Kind, Record, pack_record

# The local properties of a streaming query's jobs, and their keys in the record.
MICRO_BATCH = {"streaming.sql.batchId": "batch ID", "sql.streaming.queryId": "query ID"}


class _BarrierContext(BarrierTaskContext):  # type: ignore[misc]
    """Its calls go through the executor (roles/executor/barrier.h)."""

    _channel: Channel
    _addresses: str

    def _call(self, *fields: tuple[str, bytes]) -> list[str]:
        self._channel.send(Kind.BARRIER, pack_record(fields))
        answer = Record(self._channel.answer(Kind.BARRIER))
        if answer.all("failure"):
            raise PySparkRuntimeError(answer.text("failure"))
        return [message.decode() for message in answer.all("message")]

    def barrier(self) -> None:
        self._call()

    def allGather(self, message: str = "") -> list[str]:
        if not isinstance(message, str):
            raise TypeError(f"The message of allGather() must be a str, not {type(message).__name__}.")
        return self._call(("message", message.encode()))

    def getTaskInfos(self) -> list[BarrierTaskInfo]:
        return [BarrierTaskInfo(address) for address in self._addresses.split(",")]


def begin(channel: Channel, record: Record) -> None:
    if record.all("addresses"):
        context = object.__new__(_BarrierContext)
        context._channel, context._addresses = channel, record.text("addresses")
    else:
        context = object.__new__(TaskContext)
    context._stageId = int(record["stage"])
    context._attemptNumber = int(record["attempt"])
    context._cpus = int(record["cpus"])
    context._cpuAmount = Decimal(context._cpus)
    context._resources = {}
    TaskContext._setTaskContext(context)
    context._ofMicroBatch = {name: record.text(key) for name, key in MICRO_BATCH.items() if record.all(key)}
    enter_partition(int(record["partition ID"]), json.loads(record["properties"]) if record.all("properties") else {})


def enter_partition(number: int, properties: dict[str, str]) -> None:
    """A job may have several partitions of an RDD, and each is a task to its function."""
    context = TaskContext.get()
    context._partitionId = number
    context._taskAttemptId = (context._stageId << 32 | number) << 4 | context._attemptNumber & 15
    context._localProperties = context._ofMicroBatch | properties


def end() -> None:
    TaskContext._setTaskContext(None)
