"""Unity Catalog's own server, and the cases on it. It listens on every address, so it needs a network namespace."""

import contextlib
import json
import socket
import sys
import tempfile
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import check_delta
import servers
from mock_s3 import MockS3
from storage_cases import STATE, Store

# With a session token, it lends these keys as they are.
SERVER = """server.env=dev
server.authorization=disable
s3.bucketPath.0=s3://b
s3.region.0=us-east-1
s3.accessKey.0=lentkey
s3.secretKey.0=secret
s3.sessionToken.0=session
"""
HIBERNATE = """hibernate.connection.driver_class=org.h2.Driver
hibernate.connection.url=jdbc:h2:mem:uc;DB_CLOSE_DELAY=-1
hibernate.hbm2ddl.auto=update
"""


def jars():
    return servers.jars("unity", ["io.unitycatalog:unitycatalog-server:0.8.0"])


def request(url, resource, body=None):
    data, headers = body and json.dumps(body).encode(), {"Content-Type": "application/json"}
    sent = urllib.request.Request(f"{url}/api/2.1/unity-catalog/{resource}", data, headers)
    with urllib.request.urlopen(sent, timeout=servers.WAIT_S) as response:
        return json.load(response)


@contextlib.contextmanager
def started():
    """Yields a Store, whose `client` is the S3 mock, and whose `url` is the catalog's."""
    assert len(socket.if_nameindex()) == 1, "run this with make interop, which takes the network away"
    port, s3 = 18080, MockS3()  # it takes the next port too
    s3.refuse = lambda request: "Credential=lentkey/" not in request.headers["Authorization"]
    with tempfile.TemporaryDirectory() as home:
        Path(home, "etc/conf").mkdir(parents=True)
        Path(home, "etc/conf/server.properties").write_text(f"{SERVER}storage-root.tables=file://{home}/managed\n")
        Path(home, "etc/conf/hibernate.properties").write_text(HIBERNATE)
        java = ["java", "-Xmx500m", "-XX:TieredStopAtLevel=1", "-cp", f"{jars()}/*"]
        with servers.running(
            ["env", "-C", home, *java, "io.unitycatalog.server.UnityCatalogServer", "--port", str(port)], port
        ):
            url = f"http://127.0.0.1:{port}"
            servers.until("its API", lambda: servers.responds(f"{url}/api/2.1/unity-catalog/catalogs"), 0.1)
            request(url, "catalogs", {"name": "uc"})
            options = {"": "io.unitycatalog.spark.UCSingleCatalog", ".uri": url, ".token": ""}
            conf = {f"spark.sql.catalog.uc{key}": value for key, value in options.items()}
            yield Store(url, conf | {"fs.s3a.endpoint": s3.url, "fs.s3a.path.style.access": "true"}, s3)


def schemas_on_the_real_server(uc):
    names = [f"s{i:03}" for i in range(107)]  # more than a page
    uc.sql("; ".join(f"CREATE SCHEMA uc.{name}" for name in names))
    assert uc.sql("SHOW SCHEMAS IN uc") == names
    uc.sql("ALTER SCHEMA uc.s000 SET DBPROPERTIES ('n' = '007'); DROP SCHEMA uc.s001")
    assert request(uc.url, "schemas/uc.s000")["properties"] == {"n": "007"}
    uc.refuses("CREATE SCHEMA uc.s000", "SCHEMA_ALREADY_EXISTS")
    uc.refuses("DROP SCHEMA uc.s001", "SCHEMA_NOT_FOUND")
    uc.refuses("TABLE uc.s000.missing", "TABLE_OR_VIEW_NOT_FOUND")


def tables_on_the_real_server(uc):
    uc.sql("CREATE SCHEMA uc.t")
    for place, root in (("local", f"file://{STATE.name}"), ("s3", "s3://b")):
        for using in ("delta", "parquet", "csv"):
            name = f"uc.t.{place}_{using}"
            create = f"CREATE TABLE {name} USING {using} PARTITIONED BY (p) LOCATION '{root}/q r/{using}'"
            uc.sql(f"{create} AS SELECT 1 id, 'a' p; INSERT INTO {name} VALUES (2, 'b')")
            assert request(uc.url, f"tables/{name}")["storage_location"].endswith(f"/q%20r/{using}")
            assert uc.sql(f"SELECT id, p FROM {name} ORDER BY id") == ["1\ta", "2\tb"], name
            uc.refuses(f"{create} AS SELECT 1 id, 'a' p", "ALREADY_EXISTS")
    assert {key.partition("/")[0] for key in uc.client.objects} == {"q r"} and not Path(STATE.name, "q%20r").exists()
    uc.refuses("DROP SCHEMA uc.t", "SCHEMA_NOT_EMPTY")
    assert len(uc.sql("DROP TABLE uc.t.s3_csv; SHOW TABLES IN uc.t")) == 5


def managed_tables_on_the_real_server(uc):
    def load(name):
        return request(uc.url, f"delta/v1/catalogs/uc/schemas/m/tables/{name}")

    columns = "id long NOT NULL COMMENT 'key', m map<string, array<struct<aB: decimal(9, 2)>>>, at timestamp_ntz"
    uc.sql(f"""CREATE SCHEMA uc.m;
        CREATE TABLE uc.m.t ({columns}) USING delta CLUSTER BY (id) COMMENT 'ours'
        TBLPROPERTIES (delta.enableRowTracking = true, delta.columnMapping.mode = 'name')""")
    assert request(uc.url, "tables/uc.m.t")["comment"] == "ours"
    assert "struct<aB:" in request(uc.url, "tables/uc.m.t")["columns"][1]["type_text"]
    scripts = ["; ".join(f"INSERT INTO uc.m.t (id) VALUES ({i * 6 + j})" for j in range(6)) for i in range(4)]
    with ThreadPoolExecutor(len(scripts)) as pool:
        list(pool.map(uc.sql, scripts))
    assert uc.sql("SELECT count(DISTINCT id), count(DISTINCT _metadata.row_id), count(*) FROM uc.m.t") == ["24\t24\t24"]
    state = load("t")
    log = Path(state["metadata"]["location"].removeprefix("file://"), "_delta_log")
    assert (state["latest-table-version"], state["commits"]) == (24, []), state
    assert state["metadata"]["properties"]["delta.rowTracking.rowIdHighWaterMark"] == "23"
    assert len(list(log.glob("*.json"))) == 25 and len(list(log.glob("_staged_commits/*.json"))) == 24

    obstacle = log / f"{25:020}.json"  # so that publishing fails
    obstacle.mkdir()
    uc.sql("DELETE FROM uc.m.t WHERE id > 1; UPDATE uc.m.t SET id = 7 WHERE id = 1")
    obstacle.rmdir()
    assert len(load("t")["commits"]) == 2 and uc.sql("SELECT id FROM uc.m.t ORDER BY id") == ["0", "7"]
    assert uc.sql("INSERT INTO uc.m.t (id) VALUES (8); SELECT sum(id) FROM uc.m.t") == ["15"]
    assert not load("t")["commits"] and obstacle.is_file()
    uc.refuses("CREATE TABLE uc.m.t (id long) USING delta", "ALREADY_EXISTS")
    assert uc.sql("DROP TABLE uc.m.t; SHOW TABLES IN uc.m") == []


def turns_with_spark_on_managed_tables(uc):
    uc.sql("CREATE SCHEMA uc.turns")
    command = [sys.executable, Path(__file__).with_name("unity_turns.py"), json.dumps(uc.conf)]
    check_delta.run(command, PYTHONPATH=str(servers.delta_pyspark()))


CASES = [
    schemas_on_the_real_server,
    tables_on_the_real_server,
    managed_tables_on_the_real_server,
    turns_with_spark_on_managed_tables,
]
