"""Resource profiles, which PySpark registers only with a JVM or in a remote session."""

from __future__ import annotations

from typing import Any

from pyspark.sql.connect.session import SparkSession
from sparkc_shared import versions

proto = versions.module("pyspark.sql.connect.proto")


def register(profile: Any) -> int:
    """The server refuses requests that it cannot meet."""
    message = proto.ResourceProfile(
        executor_resources={
            name: {"resource_name": name, "amount": request.amount}
            for name, request in profile.executorResources.items()
        },
        task_resources={
            name: {"resource_name": name, "amount": request.amount} for name, request in profile.taskResources.items()
        },
    )
    return int(SparkSession.active().client._create_profile(message))


def task_cpus(profile: Any) -> float:
    """0 if it leaves them to spark.task.cpus."""
    request = profile.taskResources.get("cpus")
    return float(request.amount) if request else 0
