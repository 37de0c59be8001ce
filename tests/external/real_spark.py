"""A local Spark on loopback, which keeps its files in a directory of the caller's."""

import os
import subprocess
from pathlib import Path
from unittest import mock

from pyspark.sql import SparkSession


def spawn(*arguments, preexec_fn=None, **options):
    """With `preexec_fn`, Python forks, and the fork handlers of a Connect session's gRPC at times abort the child."""
    return subprocess.Popen(*arguments, **options)


def start(directory, settings=None, hive=False):
    """The caller stops the session. With `hive`, the catalog is an embedded Hive metastore."""
    directory = Path(directory)
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    defaults = {
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
        "spark.log.level": "OFF",
        "spark.driver.host": "127.0.0.1",
        "spark.driver.extraJavaOptions": f"-XX:TieredStopAtLevel=1 -Dderby.system.home={directory}",
        "spark.local.dir": str(directory / "spark-local"),
        "spark.sql.warehouse.dir": str(directory / "spark-warehouse"),
        "spark.sql.shuffle.partitions": "2",
        "spark.sql.session.timeZone": "UTC",
    }
    builder = SparkSession.builder.master("local[1]").config(map={**defaults, **(settings or {})})
    with mock.patch("pyspark.java_gateway.Popen", spawn):
        return (builder.enableHiveSupport() if hive else builder).getOrCreate()
