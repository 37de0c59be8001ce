"""Real REST catalogs: SeaweedFS, which sparkc shares with PyIceberg, and the request handlers of Iceberg itself."""

import subprocess
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pyarrow as pa
import pyspark
import requests
import servers
from harness import WAIT_S
from mock_server import MockServer
from pyiceberg.catalog.rest import RestCatalog
from storage_cases import ENV, Store

BUCKET = "warehouse"


def make_table_bucket(endpoint):
    command = ["curl", "-sS", "--fail-with-body", "--aws-sigv4", "aws:amz:us-east-1:s3tables"]
    command += ["-u", f"{servers.S3_KEY}:{servers.S3_SECRET}", "-H", "Content-Type: application/x-amz-json-1.1"]
    command += ["-H", "X-Amz-Target: S3Tables.CreateTableBucket", "-d", f'{{"name":"{BUCKET}"}}', endpoint + "/"]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, timeout=WAIT_S)


def ids(table):
    return sorted(table.refresh().scan().to_arrow()["id"].to_pylist())


def definitions(ours, theirs):
    ours.sql("CREATE NAMESPACE ice.other; CREATE TABLE ice.other.t (id INT, s STRUCT<a: ARRAY<INT>>) USING iceberg")
    assert ours.sql("SHOW NAMESPACES IN ice") == ["db", "other"]
    assert ours.sql("SHOW TABLES IN ice.other") == ["t"]
    ours.sql("ALTER TABLE ice.other.t ADD COLUMN b STRING; ALTER TABLE ice.other.t SET TBLPROPERTIES ('p' = '1')")
    table = theirs.load_table("other.t")
    assert [field.name for field in table.schema().fields] == ["id", "s", "b"] and table.properties["p"] == "1"
    ours.refuses("CREATE TABLE ice.other.t (id INT) USING iceberg", "ALREADY_EXISTS")
    ours.refuses("DROP NAMESPACE ice.other", "SCHEMA_NOT_EMPTY")
    ours.sql("DROP TABLE ice.other.t")
    ours.refuses("SELECT * FROM ice.other.t", "TABLE_OR_VIEW_NOT_FOUND")
    ours.sql("DROP NAMESPACE ice.other")
    assert theirs.list_namespaces() == [("db",)]


def turns(ours, theirs):
    ours.sql("CREATE TABLE ice.db.t USING iceberg PARTITIONED BY (truncate(2, id)) AS SELECT id FROM range(4)")
    table = theirs.load_table("db.t")
    table.append(pa.table({"id": [7]}))
    ours.sql("DELETE FROM ice.db.t WHERE id = 1; UPDATE ice.db.t SET id = 8 WHERE id = 7")
    assert ids(table) == [0, 2, 3, 8]
    table.delete("id = 3")
    assert ours.sql("SELECT id FROM ice.db.t ORDER BY id") == ["0", "2", "8"]
    assert ours.sql("SELECT count(*) FROM ice.db.t.snapshots") == [str(len(table.refresh().snapshots()))]


def one_at_a_time(uri, statuses):
    """SeaweedFS 4.18 checks a commit's requirements, but accepts several commits that it checks at the same moment."""
    lock = threading.Lock()

    def forward(request):
        with lock:
            reply = requests.request(request.command, uri + request.path, data=request.body, timeout=WAIT_S)
        statuses.append(reply.status_code)
        return reply.status_code, reply.content

    return MockServer(forward).url


def writers(ours, theirs):
    statuses = []
    conf = {"spark.sql.catalog.ice.uri": one_at_a_time(theirs.uri, statuses)}
    table = theirs.create_table("db.shared", pa.schema({"id": pa.int64()}))
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda i: ours.sql(f"INSERT INTO ice.db.shared VALUES ({i})", conf), range(12)))
    assert ids(table) == list(range(12)), ids(table)
    print(f"{statuses.count(409)} commits lost a race and were prepared again")


def checks():
    with servers.seaweedfs() as (s3_port, catalog_port):
        endpoint = f"http://127.0.0.1:{s3_port}"
        make_table_bucket(endpoint)
        options = {"uri": f"http://127.0.0.1:{catalog_port}", "warehouse": f"s3://{BUCKET}/", "s3.endpoint": endpoint}
        options |= {"s3.access-key-id": servers.S3_KEY, "s3.secret-access-key": servers.S3_SECRET}
        options |= {"client.region": "us-east-1"}
        theirs = RestCatalog("ice", **options)
        conf = {f"spark.sql.catalog.ice.{key}": value for key, value in (options | {"type": "rest"}).items()}
        ours = Store("", conf | {"spark.sql.catalog.ice": "org.apache.iceberg.spark.SparkCatalog"}, None)
        ours.sql("CREATE NAMESPACE ice.db")
        for case in (definitions, turns, writers):
            case(ours, theirs)
            print(f"ok REST catalog: {case.__name__}", flush=True)


def handlers_class_path():
    core = servers.jars("iceberg-core", ["org.apache.iceberg:iceberg-core:1.12.0", "com.h2database:h2:2.2.224"])
    hadoop = [
        jar
        for jar in (Path(pyspark.__file__).parent / "jars").iterdir()
        if jar.name.startswith(("hadoop-client", "commons-logging", "jcl-"))
    ]
    return ":".join(map(str, [core / "*", *sorted(hadoop)]))


def against_icebergs_handlers(program):
    """`program` plays the recorded scenarios in the catalog ice, and fails if an answer differs."""
    port, source = servers.reserved_port(), Path(__file__).with_name("RestCatalogServer.java")
    with tempfile.TemporaryDirectory() as warehouse:
        command = [
            "java",
            "-Xmx500m",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            handlers_class_path(),
            source,
            str(port),
            warehouse,
        ]
        with servers.running(command, port):
            options = {"": "org.apache.iceberg.spark.SparkCatalog", ".type": "rest", ".uri": f"http://127.0.0.1:{port}"}
            conf = {f"spark.sql.catalog.ice{key}": value for key, value in options.items()}
            ours = Store("", conf | {"spark.sql.session.timeZone": "UTC"}, None)
            subprocess.run([*ours.command("submit", {}), *program], env=ENV, check=True, timeout=WAIT_S)
            ours.sql("CREATE NAMESPACE ice.db; CREATE TABLE ice.db.t (id INT)")
            with ThreadPoolExecutor(4) as pool:
                list(pool.map(lambda i: ours.sql(f"INSERT INTO ice.db.t VALUES ({i})"), range(12)))
            assert ours.sql("ALTER TABLE ice.db.t RENAME TO db.u; SELECT count(*), sum(id) FROM ice.db.u") == ["12\t66"]
            file = max(Path(warehouse, "db/t/metadata").glob("*.json"))
            assert (
                ours.sql(f"CALL ice.system.register_table('db.again', '{file}'); SELECT sum(id) FROM ice.db.again")[1]
                == "66"
            )
