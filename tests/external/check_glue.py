#!/usr/bin/env python3
"""moto's Glue, which sparkc shares with AWS's own client. It needs no JVM, and takes the names of cases."""

import http.client
import json
import sys
from pathlib import Path

import servers  # isort: skip (it finds tests/support)
import boto3
import botocore.validate
import metastore_scenarios as scenarios
import mock_glue
import storage_cases as cases
from mock_server import MockServer
from pyspark.logger import PySparkLogger
from pyspark.sql.connect.session import SparkSession

sys.path.append(str(servers.ROOT / "tests/python"))
from server import connect_server

WAREHOUSE = Path(cases.STATE.name, "wh")
PARQUET = {
    "InputFormat": "org.apache.hadoop.hive.ql.io.parquet.MapredParquetInputFormat",
    "OutputFormat": "org.apache.hadoop.hive.ql.io.parquet.MapredParquetOutputFormat",
    "SerdeInfo": {"SerializationLibrary": "org.apache.hadoop.hive.ql.io.parquet.serde.ParquetHiveSerDe"},
}


def answers_are_sparks(store):
    PySparkLogger.getLogger("SQLQueryContextLogger").disabled = True  # expected errors come with whole stacks
    found = []
    for title in (title for title in scenarios.load() if "renaming" not in title):
        settings = {"delta": scenarios.DELTA, "iceberg": scenarios.iceberg("glue")}.get(title, {})
        settings = settings | {"spark.sql.catalogImplementation": "hive", "spark.sql.session.timeZone": "UTC"}
        with connect_server(*store.command("connect", settings)[2:]) as server:
            spark = SparkSession(server.url)
            found += scenarios.differences(title, title.replace(" ", "_") + "_db", WAREHOUSE, [spark], [spark])
            spark.stop()
    assert not found, "\n".join(found)


def a_crawlers_table_keeps_its_members(store):
    glue, names = store.client, {"DatabaseName": "default"}
    storage = PARQUET | {"Columns": [{"Name": "a", "Type": "int", "Parameters": {"pii": "no"}}], "Compressed": True}
    table = {"Name": "t", "Owner": "crawler", "Description": "theirs", "TableType": "EXTERNAL_TABLE"}
    table |= {"PartitionKeys": [{"Name": "day", "Type": "date"}], "Parameters": {"classification": "parquet"}}
    glue.create_table(**names, TableInput=table | {"StorageDescriptor": storage | {"Location": f"{store.url}/t"}})
    store.sql("INSERT OVERWRITE DIRECTORY '@/old' USING parquet SELECT 1 AS a")
    partition = {"Values": ["2020-01-01"], "StorageDescriptor": storage | {"Location": f"{store.url}/old/"}}
    glue.create_partition(**names, TableName="t", PartitionInput=partition)
    store.sql("ALTER TABLE t ADD COLUMNS (b STRING); INSERT INTO t VALUES (2, 'x', DATE'2020-01-02')")
    assert store.sql("SELECT a FROM t WHERE day < '2020-01-02'; SELECT b FROM t WHERE day > '2020-01-01'") == ["1", "x"]
    now = glue.get_table(**names, Name="t")["Table"]
    assert (now["Owner"], now["Description"], now["Parameters"]["classification"]) == ("crawler", "theirs", "parquet")
    assert now["StorageDescriptor"]["Columns"] == [*storage["Columns"], {"Name": "b", "Type": "string"}]
    assert len(glue.get_partitions(**names, TableName="t")["Partitions"]) == 2
    assert store.sql("DROP TABLE t; SELECT a FROM parquet.`@/old`; SELECT a FROM parquet.`@/t`") == ["1", "2"]


def validating_proxy(glue, port):
    """moto takes any request, so each is first held against AWS's model of the service."""

    def answer(request):
        shape = glue.meta.service_model.operation_model(mock_glue.operation(request)).input_shape
        report = botocore.validate.ParamValidator().validate(json.loads(request.body), shape)
        if report.has_errors():
            return 400, json.dumps({"__type": "ValidationException", "Message": report.generate_report()})
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=servers.WAIT_S)
        connection.request("POST", "/", request.body, dict(request.headers))
        with connection.getresponse() as response:
            return response.status, response.read()

    return MockServer(answer)


def main():
    port = servers.reserved_port()
    url = f"http://127.0.0.1:{port}"
    with servers.running([sys.executable, "-m", "moto.server", "-H", "127.0.0.1", "-p", str(port)], port):
        glue = boto3.client("glue", "eu-west-1", endpoint_url=url, aws_access_key_id="K", aws_secret_access_key="s")
        glue.create_database(DatabaseInput={"Name": "default"})
        settings = mock_glue.settings(validating_proxy(glue, port).url) | {"spark.sql.warehouse.dir": WAREHOUSE}
        store = cases.Store(cases.STATE.name, settings, glue)
        return cases.run(store, [answers_are_sparks, a_crawlers_table_keeps_its_members])


if __name__ == "__main__":
    sys.exit(main())
