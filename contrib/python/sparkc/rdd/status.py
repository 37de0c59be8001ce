"""The status tracker. It knows the actions of RDDs, each as one job with one stage."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import itertools
from collections.abc import Iterator
from typing import Any, NoReturn

from sparkc_shared import versions

from sparkc.base.refusals import unsupported

stock = versions.module("pyspark.core.status")

JOBS_MAX = 1000  # the latest are remembered


@dataclasses.dataclass
class _Job:
    number: int
    group: str | None
    name: str
    tasks: int
    status: str = "RUNNING"


class Jobs(stock.StatusTracker):  # type: ignore[misc, name-defined]
    def __init__(self) -> None:
        self._numbers = itertools.count()
        self._jobs: collections.deque[_Job] = collections.deque(maxlen=JOBS_MAX)

    @contextlib.contextmanager
    def running(self, group: str | None, name: str, tasks: int) -> Iterator[None]:
        job = _Job(next(self._numbers), group, name, tasks)
        self._jobs.appendleft(job)
        try:
            yield
        except BaseException:
            job.status = "FAILED"
            raise
        job.status = "SUCCEEDED"

    def _find(self, number: int) -> _Job | None:
        return next((job for job in self._jobs.copy() if job.number == number), None)

    def getJobIdsForGroup(self, jobGroup: str | None = None) -> list[int]:
        return [job.number for job in self._jobs.copy() if job.group == jobGroup]

    def getActiveJobsIds(self) -> list[int]:
        return sorted(job.number for job in self._jobs.copy() if job.status == "RUNNING")

    getActiveStageIds = getActiveJobsIds

    def getJobInfo(self, jobId: int) -> Any:
        job = self._find(jobId)
        return job and stock.SparkJobInfo(jobId, [jobId], job.status)

    def getStageInfo(self, stageId: int) -> Any:
        """All tasks have the status of their job."""
        job = self._find(stageId)
        if job is None:
            return None
        counts = [job.tasks if job.status == status else 0 for status in ("RUNNING", "SUCCEEDED", "FAILED")]
        return stock.SparkStageInfo(stageId, 0, job.name, job.tasks, *counts)

    def getExecutorInfos(self) -> NoReturn:
        raise unsupported("StatusTracker.getExecutorInfos", "Use the status pages.")
