#!/usr/bin/env python3
"""Downloads what the checks with these names need. They then run without a network."""

import shutil
import sys

import check_clients
import check_jvm
import check_jvm_libraries
import check_versions
import check_wheel
import connector_servers
import databases
import iceberg_rest
import kafka_broker
import metastore_server
import pyspark
import servers
import spark_thrift_server
import unity_server
import yarn_cluster
from kubernetes import node, spark_operator
from mesos import cluster
from previous_release import released_binary
from processes import Skip
from projects.suites import SUITES


def clients():
    for name, install in check_clients.CLIENTS.items():
        if name != "go" or shutil.which("go"):
            install()


INSTALLERS = {
    "azure": [servers.azurite_program],
    "clients": [clients],
    "connectors": [connector_servers.install],
    "dbt": [
        databases.driver_jars,
        servers.delta_class_path,
        servers.delta_pyspark,
        servers.iceberg_class_path,
        servers.iceberg_pyspark,
    ],
    "delta": [servers.delta_class_path, servers.delta_pyspark],
    "delta_beside": [servers.delta_class_path, servers.delta_pyspark, servers.minio_program, servers.s3a_class_path],
    "delta_tracking": [servers.delta_class_path, servers.delta_pyspark],
    "delta_turns": [servers.delta_class_path, servers.delta_pyspark],
    "delta_writes": [servers.delta_class_path, servers.delta_pyspark, servers.minio_program],
    "formats": [lambda: servers.avro_jar(pyspark.__version__)],
    "gcs": [servers.fake_gcs_program],
    "hdfs": [servers.hadoop_jars],
    "iceberg": [
        databases.driver_jars,
        servers.iceberg_class_path,
        servers.iceberg_pyspark,
        servers.seaweedfs_program,
        iceberg_rest.handlers_class_path,
    ],
    "image": [servers.image_wheels],
    "jdbc": [databases.driver_jars, databases.old_postgresql_programs, databases.mysql_programs],
    "jvm": [check_jvm.install],
    "jvm_libraries": [check_jvm_libraries.install],
    "kafka": [kafka_broker.broker_jars, lambda: kafka_broker.spark_connector(pyspark.__version__)],
    "kubernetes": [node.install, spark_operator.install],
    "mesos": [cluster.install],
    "metastore": [servers.delta_class_path, servers.delta_pyspark, servers.iceberg_class_path, servers.iceberg_pyspark],
    "metastore_releases": [metastore_server.install],
    "parquet": [lambda: servers.avro_jar(pyspark.__version__)],
    "projects": [
        servers.delta_class_path,
        check_versions.delta_jars,
        kafka_broker.broker_jars,
        lambda: kafka_broker.spark_connector(servers.DELTA_PYSPARK.split("==")[1]),
        *(suite.archive for suite in SUITES),
    ],
    "pyspark35": [check_versions.python_with_spark_3],
    "s3": [servers.minio_program],
    "pipelines": [servers.delta_class_path, servers.delta_pyspark, servers.iceberg_class_path, servers.iceberg_pyspark],
    "settings": [servers.delta_class_path, servers.delta_pyspark],
    "streaming_examples": [kafka_broker.broker_jars],
    "streaming_import": [servers.iceberg_class_path, servers.iceberg_pyspark],
    "streaming_resume": [check_versions.python_with_spark_3],
    "thriftserver": [spark_thrift_server.install],
    "migration": [servers.delta_class_path, servers.delta_pyspark],
    "unity": [unity_server.jars, servers.delta_class_path, servers.delta_pyspark],
    "upgrade": [released_binary],
    "versions": [check_versions.install],
    "wheel": [check_wheel.auditwheel],
    "writers": [servers.delta_class_path, servers.delta_pyspark, servers.iceberg_class_path, servers.iceberg_pyspark],
    "kerberos": [yarn_cluster.class_path],
    "yarn": [yarn_cluster.class_path],
}

if __name__ == "__main__":
    for check in filter(INSTALLERS.get, sys.argv[1:]):
        print(f"installing what {check} needs", flush=True)
        try:
            for installer in INSTALLERS[check]:
                installer()
        except Skip as reason:
            print(f"{check} will skip cases: {reason}")
