"""Spark's own Thrift server on loopback, the Java clients that come with it, and Hive's later JDBC drivers."""

import contextlib
import subprocess
from pathlib import Path

import pyspark
import servers
from thrift_server import options

HOME = Path(pyspark.__file__).parent
JARS = f"{HOME}/jars/*"
SPARKS_DRIVER = "2.3.10"
DRIVERS = SPARKS_DRIVER, "3.1.3", "4.0.1"


def driver(release):
    """The class path for that release of Hive's JDBC driver. Spark's jars supply what it needs of Hadoop."""
    if release == SPARKS_DRIVER:
        return JARS
    copy = f"-Dartifact=org.apache.hive:hive-jdbc:{release}:jar:standalone", f"-DoutputDirectory={servers.SERVERS}/jdbc"
    jar = servers.installed(f"jdbc/hive-jdbc-{release}-standalone.jar", "mvn", "-q", "dependency:copy", *copy)
    return f"{jar}:{JARS}"


def install():
    for release in DRIVERS:
        driver(release)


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


def java(*arguments, release=SPARKS_DRIVER, **how):
    command = ["java", "-Duser.timezone=UTC", "-Dfile.encoding=UTF-8", "-cp", driver(release), *map(str, arguments)]
    how |= {"stdin": subprocess.DEVNULL, "capture_output": True, "errors": "replace", "timeout": servers.WAIT_S}
    return subprocess.run(command, **how)
