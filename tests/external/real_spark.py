"""A local Spark on loopback, which keeps its files in a directory of the caller's."""

import os
from pathlib import Path

from pyspark.sql import SparkSession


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
    return (builder.enableHiveSupport() if hive else builder).getOrCreate()
