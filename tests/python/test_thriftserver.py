"""The Thrift server's statements, results and metadata. test_thriftserver_access.py has its users and limits."""

import html
import json
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from engines import children
from server import ROOT

sys.path.insert(0, str(ROOT / "tests/support"))
import hiveserver_scenarios as scenarios
from harness import until
from hiveserver import (
    CANCELED,
    ENDLESS,
    FINISHED,
    FIRST,
    HAS_RESULT_SET,
    PRIOR,
    RUNNING,
    TIMED_OUT,
    TRANSPORTS,
    Failed,
    Session,
    request,
)
from pyhive import hive
from thrift_server import thrift_server


@pytest.fixture(scope="module", params=TRANSPORTS)
def server(request):
    with thrift_server(request.param, {"hive.server2.long.polling.timeout": "50msec"}) as running:
        yield running


@pytest.fixture
def session(server):
    with server.session("ada") as opened:
        yield opened


def events_in(directory):
    files = [path for path in directory.rglob("*") if path.is_file()]
    return [json.loads(line) for path in files for line in path.read_text().splitlines()]


def test_the_protocol_pyhive_and_sqlalchemy_get_sparks_answers(server):
    differences = scenarios.differences(scenarios.transcript(server.port, server.transport))
    assert not differences, differences
    assert "with bare, which has no effect" in server.log() and "confOverlay" in server.log()


def test_types_that_sparks_server_mangles_are_strings(session):
    session.sql("""CREATE TEMP VIEW v AS SELECT parse_json('{"a": 1}') a, 'x' COLLATE UTF8_LCASE b""")
    assert session.sql("FROM v") == [('{"a":1}', "x")]
    assert [row[5] for row in session.metadata("GetColumns", None, None, "v")] == [
        "VARIANT",
        "STRING COLLATE UTF8_LCASE",
    ]


def test_the_status_spares_hive_4s_driver_a_call_for_each_row(session):
    operation = session.start("SELECT 1", False)
    assert session.call("GetOperationStatus", operation)[HAS_RESULT_SET] is True


def check_paging(session):
    operation = session.start("SELECT id, nullif(id % 3, 0), uuid() || uuid() FROM range(0, 30000, 1, 5)", False)
    rows = []
    while page := session.fetch(operation, 4099):
        rows += page
    assert [row[:2] for row in rows] == [(i, i % 3 or None) for i in range(30000)]
    assert session.fetch(operation, 3000, PRIOR) == rows[-3000:]
    assert session.fetch(operation, 10, FIRST) + session.fetch(operation, 10) == rows[:20]


def test_going_back_gives_the_same_rows_of_a_random_query(session):
    check_paging(session)
    for sql in "SHOW FUNCTIONS", "BEGIN SELECT rand(); END":
        operation = session.start(sql, False)
        assert session.fetch(operation) == session.fetch(operation, orientation=FIRST) != []


def test_a_result_on_a_cluster():
    settings = {
        "spark.master": "local-cluster[2,1,512]",
        "spark.executor.memory": "512m",
        "spark.io.encryption.enabled": "true",
    }
    with (
        thrift_server("binary", settings | {"spark.sparkc.driver.maxDirectResultSize": 1}) as server,
        server.session() as session,
    ):
        check_paging(session)


def test_a_result_that_is_lost_after_its_statement_is_computed_again(tmp_path):
    settings = {"spark.master": "local-cluster[2,1,512]", "spark.executor.memory": "512m"}
    settings |= {"spark.eventLog.enabled": "true", "spark.eventLog.dir": tmp_path, "spark.eventLog.compress": "false"}
    sql = "SELECT id, repeat(string(id), 9) FROM range(0, 20000, 1, 4)"
    with (
        thrift_server("binary", settings | {"spark.sparkc.driver.maxDirectResultSize": 1}) as server,
        server.session() as session,
    ):
        operation = session.start(sql, False)
        session.sql("SET reuses=the memory of the first")
        executors = children(server.process.pid)
        for pid in executors:
            os.kill(pid, signal.SIGKILL)
        until("the executors' end", lambda: not set(executors) & set(children(server.process.pid)))
        assert session.drain(operation) == [(i, str(i) * 9) for i in range(20000)]
    first, *later = [event["Properties"] for event in events_in(tmp_path) if event["Event"].endswith("JobStart")]
    assert sql in first.values() and later and all(properties == first for properties in later)


def test_an_open_result_outlives_what_it_was_made_from(session):
    session.sql("CREATE TABLE gone (t TIMESTAMP, c CHAR(2) COMMENT 'kept') USING parquet")
    session.sql("INSERT INTO gone VALUES (timestamp_seconds(0), 'a')")
    session.sql("CACHE TABLE v AS FROM gone")
    operations = [session.start(f"FROM {name}", False) for name in ("gone", "v")]
    for sql in "DROP VIEW v", "DROP TABLE gone", "SET TIME ZONE 'Asia/Tokyo'":
        session.sql(sql)
    for operation in operations:
        assert list(scenarios.columns_of(session, operation, True))[1] == (1, "c", 19, 2, "kept")
        assert session.drain(operation) == [("1970-01-01 00:00:00", "a ")]


def test_a_statement_logs_its_progress_and_is_cancelled_from_another_connection(server, session):
    session.sql("SET spark.connect.progress.reportInterval=10ms")
    operation = session.start(ENDLESS)
    assert "% done" in until("a line of the log", lambda: session.log(operation))[0]
    assert session.status(operation)[2] == RUNNING and session.sql("SELECT 1") == [(1,)]
    with pytest.raises(Failed, match="is RUNNING"):
        session.fetch(operation)
    with server.session("ada") as other:
        other.call("CancelOperation", operation)
    assert session.wait(operation)[2] == CANCELED


def test_a_warning_is_in_the_log_of_its_statement(server):
    with hive.connect("127.0.0.1", server.port, server.transport) as connection, connection.cursor() as cursor:
        cursor.execute("SET spark.sql.ansi.enable=true")
        assert "Did you mean spark.sql.ansi.enabled?" in cursor.fetch_logs()[0] and cursor.fetch_logs() == []


def test_time_limits(server, session):
    operation = session.start(ENDLESS, timeout_s=1)
    with server.session() as other:
        other.sql("SET spark.sql.thriftServer.queryTimeout=1")
        with pytest.raises(Failed, match="deadline"):
            other.start(f"CREATE TABLE never USING parquet AS {ENDLESS}", False, timeout_s=9999)
    assert session.wait(operation)[2] == TIMED_OUT and session.sql("SHOW TABLES LIKE 'never'") == []


def test_the_state_after_a_cancellation_tells_whether_a_write_happened(session):
    session.sql("CREATE TABLE raced (n INT) USING delta")
    written = []
    for n in range(30):
        operation = session.start(f"INSERT INTO raced VALUES ({n})")
        for _ in range(n):
            session.log(operation)
        session.call("CancelOperation", operation)
        state = session.wait(operation)[2]
        assert state in (FINISHED, CANCELED)
        if state == FINISHED:
            written.append((n,))
            session.drain(operation)
    assert session.sql("SELECT * FROM raced ORDER BY n") == written
    session.sql("DROP TABLE raced")


def test_a_client_that_leaves_during_a_call_ends_its_statement(server, session):
    leaving = server.connect()
    leaving.send(request("ExecuteStatement", session.handle, ENDLESS))
    server.await_metric('operations{state="running"}', 1)
    leaving.close()
    server.await_metric("operations", 0)


def test_fifty_clients(server):
    def client(n):
        with server.session(f"user{n}") as session:
            session.sql(f"CREATE TEMP VIEW own AS SELECT id * {n} x FROM range(1000)")
            operations = [session.start(f"SELECT sum(x) + {k}, current_user() FROM own") for k in range(3)]
            return [session.wait(operation) and session.drain(operation) for operation in operations]

    with ThreadPoolExecutor(50) as pool:
        assert list(pool.map(client, range(50))) == [
            [[(499500 * n + k, f"user{n}")] for k in range(3)] for n in range(50)
        ]
    for name in "sessions", "operations", "result_memory_bytes", "connections":
        server.await_metric(name, 0)


def test_metadata_of_table_formats_and_named_catalogs(session, tmp_path):
    def columns(*arguments):
        return [(*row[:4], row[5], row[11]) for row in session.metadata("GetColumns", *arguments)]

    session.sql("SET spark.sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog")
    session.sql("SET spark.sql.catalog.lake.type=hadoop")
    session.sql(f"SET spark.sql.catalog.lake.warehouse={tmp_path}/lake")
    session.sql("CREATE TABLE lake.Db.Ice (a INT COMMENT 'c') USING iceberg")
    for name in "d_good", "d_lost":
        session.sql(f"CREATE TABLE {name} (a INT) USING delta LOCATION '{tmp_path}/{name}'")
    session.sql(f"ALTER TABLE delta.`{tmp_path}/d_good` ADD COLUMN `é` DATE COMMENT 'new'")
    (tmp_path / "d_lost").rename(tmp_path / "elsewhere")
    assert [row[2:] for row in columns(None, None, "d\\_%", "_")] == [
        ("d_good", "a", "INT", ""),
        ("d_good", "é", "DATE", "new"),
    ]
    with pytest.raises(Failed, match="d_lost"):
        columns(None, None, "d_lost")
    session.sql("SET spark.sql.thriftServer.catalogMetadata.enabled=true")
    assert session.metadata("GetCatalogs") == [("lake",), ("spark_catalog",)]
    assert columns("lake") == [("lake", "Db", "Ice", "a", "INT", "c")]
    session.sql("USE lake")
    assert [row[:4] for row in session.metadata("GetTables")] == [("lake", "Db", "Ice", "TABLE")]


def test_the_database_of_a_url_is_only_a_name(server):
    with pytest.raises(Failed, match="PARSE_SYNTAX_ERROR"):
        Session(server.connect(), {"use:database": "default; DROP TABLE t"})


def test_the_ui_and_the_events_name_the_user(tmp_path):
    settings = {"spark.eventLog.enabled": "true", "spark.eventLog.dir": tmp_path, "spark.eventLog.compress": "false"}
    with (
        thrift_server("binary", settings | {"spark.scheduler.mode": "FAIR"}) as server,
        server.session("<ada>") as session,
    ):
        session.sql("SET spark.sql.thriftserver.scheduler.pool=boards")
        query_id = session.call("GetQueryId", session.start("SELECT sum(id) FROM range(77)", False))[1]
        until("the query in the UI", lambda: "range(77)" in server.page("/SQL/"))
        page = server.page("/sqlserver/")
        assert "<ada>" in html.unescape(page) and "<ada>" not in page
        assert "127.0.0.1" in page and "JDBC/ODBC Server" in server.page("/jobs/")
        assert "range(77)" in server.page("/sqlserver/session/?id=" + page.split("session/?id=")[1][:36])
    events = events_in(tmp_path)
    last = {event["Event"].split("SparkListener")[-1]: event for event in events}
    assert last["ThriftServerSessionCreated"]["userName"] == "<ada>" and "ThriftServerSessionClosed" in last
    assert {"spark.scheduler.pool": "boards", "spark.jobGroup.id": query_id}.items() <= last["JobStart"][
        "Properties"
    ].items()
    assert '"user": "<ada>"' in json.dumps(events)


def test_tables_outlive_a_killed_server_and_a_single_session_is_one_users(tmp_path):
    settings = {"spark.sql.warehouse.dir": tmp_path / "warehouse", "spark.local.dir": tmp_path}
    with thrift_server("binary", settings) as server:
        server.session().sql("CREATE TABLE kept USING parquet AS SELECT 7 n")
        server.process.kill()
        server.process.wait()
    with thrift_server("binary", settings | {"spark.sql.hive.thriftServer.singleSession": "true"}) as server:
        with server.session("ada") as first:
            first.sql("CREATE TEMP VIEW v AS FROM kept")
        second = server.session("ada")
        assert second.sql("FROM v") == [(7,)] and server.session("bob").sql("SHOW VIEWS") == []
        second.start(ENDLESS)  # the server stops nevertheless
