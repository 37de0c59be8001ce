"""Spark's own Thrift server on loopback, and the Java clients that come with it."""

import contextlib
import subprocess
from pathlib import Path

import pyspark
import servers
from thrift_server import options

HOME = Path(pyspark.__file__).parent
JARS = f"{HOME}/jars/*"


@contextlib.contextmanager
def started(transport, settings=None, home=HOME):
    """Yields its port."""
    port = servers.reserved_port()
    spark = {"spark.master": "local[2]", "spark.ui.enabled": "false", "spark.sql.session.timeZone": "UTC"}
    spark |= {"spark.sql.shuffle.partitions": 2, "spark.log.level": "WARN"} | (settings or {})
    hive = {"transport.mode": transport, "thrift.bind.host": "127.0.0.1", "thrift.port": port, "thrift.http.port": port}
    command = [home / "bin/spark-class", "org.apache.spark.deploy.SparkSubmit", *options(spark)]
    command += ["--class", "org.apache.spark.sql.hive.thriftserver.HiveThriftServer2", "spark-internal"]
    command += options({f"hive.server2.{key}": value for key, value in hive.items()})
    with servers.running(command, port, SPARK_HOME=str(home), SPARK_LOCAL_IP="127.0.0.1"):
        yield port


def url(port, transport):
    return f"jdbc:hive2://localhost:{port}/default" + ";transportMode=http;httpPath=cliservice" * (transport == "http")


def java(*arguments, **how):
    command = ["java", "-Duser.timezone=UTC", "-Dfile.encoding=UTF-8", "-cp", JARS, *map(str, arguments)]
    how |= {"stdin": subprocess.DEVNULL, "capture_output": True, "errors": "replace", "timeout": servers.WAIT_S}
    return subprocess.run(command, **how)
