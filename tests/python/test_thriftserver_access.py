"""Who may use the Thrift server, and how much of it; the same users in Spark Connect."""

import base64
import contextlib
import os
import socket
import ssl
import struct
import subprocess
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from pyspark.sql import SparkSession
from server import ROOT, connect_server

sys.path.insert(0, str(ROOT / "tests/support"))
from harness import WAIT_S, environment, until
from hiveserver import (
    CANCELED,
    ENDLESS,
    FINISHED,
    NEXT,
    PENDING,
    SASL_BAD,
    SASL_START,
    TRANSPORTS,
    Failed,
    Refused,
    Session,
    request,
)
from thrift_binary import I64, Struct
from thrift_server import SPARKC, certificate, options, thrift_server, token

each_transport = pytest.mark.parametrize("transport", TRANSPORTS)


@pytest.fixture
def users(tmp_path):
    path = tmp_path / "users"
    return path, ("ada", token(path, "ada")), ("bob", token(path, "bob"))


def refusal(directory, *arguments, **env):
    how = {"cwd": directory, "env": environment(directory) | env, "timeout": WAIT_S}
    done = subprocess.run([SPARKC, *arguments], capture_output=True, text=True, **how)
    assert done.returncode in (1, 2) and not done.stdout, done
    return done.stderr


def answer_to(server, data):
    """All that the server sends until it closes the connection."""
    with socket.create_connection(("127.0.0.1", server.port), WAIT_S) as s, s.makefile("rb") as file:
        s.sendall(data)
        return file.read()


# ---- users ----


def test_the_users_file(users, tmp_path):
    path, ada, _ = users
    path.write_bytes(b"\xef\xbb\xbf# the team\r\n" + path.read_bytes().replace(b"\n", b"\r\n\r\n"))
    path.chmod(0o640)
    with ThreadPoolExecutor(8) as pool:
        assert len(set(pool.map(lambda n: token(path, f"u{n % 6}"), range(8)))) == 8
    text = path.read_text()
    assert text.count(" sha256:") == 8 and "# the team" in text and ada[1] not in text
    assert path.stat().st_mode & 0o777 == 0o640 and os.listdir(tmp_path) == ["users"]
    assert "no user cy" in refusal(tmp_path, "token", "--users-file", path, "--revoke", "cy")
    assert "without whitespace" in refusal(tmp_path, "token", "--users-file", path, "--user", "a\nb")
    assert "spark.sparkc.usersFile" in refusal(tmp_path, "token", "--user", "cy")
    path.write_text("\nada password\n")
    assert "line 2" in refusal(tmp_path, "thriftserver", "--port", "0", "--users-file", path)


def test_the_sample_of_the_users_file_still_opens():
    password = "caa11948ae7e1e3c88f833e5a4b27b5008fb2a00af1229a111cca1e3ee3d72bd"
    with thrift_server("binary", {"spark.sparkc.usersFile": ROOT / "tests/compat/users"}) as server:
        assert server.session("ada", password).sql("SELECT current_user()") == [("ada",)]


@each_transport
def test_tokens_under_tls(transport, users, tmp_path):
    path, ada, bob = users
    with thrift_server(transport, certificate(tmp_path) | {"spark.sparkc.usersFile": path}) as server:
        tls = ssl.create_default_context(cafile=tmp_path / "chain.pem")
        for credentials in ("ada", ""), ("ada", bob[1]), ("ada", path.read_text().split()[1][7:]):
            with pytest.raises(Refused, match="not this user's token"):
                server.session(*credentials, tls=tls)
        assert server.metric("refused_logins_total") == 3
        assert server.log().count("A client at 127.0.0.1 was refused") == 1 and bob[1] not in server.log()
        tls.maximum_version = ssl.TLSVersion.TLSv1_2
        with Session(server.connect("token", ada[1], tls=tls), user="bob") as session:
            assert session.sql(f"SELECT current_user(), '{'x' * 600000}' x") == [("ada", "x" * 600000)]
        with pytest.raises(Failed, match="another user"):
            Session(server.connect(*ada, tls=tls), {"hive.server2.proxy.user": "bob"})


@each_transport
def test_handles_are_their_users_alone_until_the_token_is_revoked(transport, users):
    path, ada, bob = users
    with thrift_server(transport, {"spark.sparkc.usersFile": path}) as server, server.session(*bob) as other:
        own = server.session(*ada)
        result = own.start("SELECT 'private'", False)
        for method in "FetchResults", "GetOperationStatus", "GetResultSetMetadata", "CancelOperation", "CloseOperation":
            with pytest.raises(Failed, match="Invalid OperationHandle"):
                other.call(method, result)
        guessed = Struct({1: Struct(own.handle[1] | {2: "x" * 16})})
        for session, handle in (other, own.handle), (own, guessed), (own, result):
            with pytest.raises(Failed, match="Invalid SessionHandle"):
                session.call("ExecuteStatement", handle, "SELECT 1")
        assert own.fetch(result) == [("private",)]
        own.start(ENDLESS)
        token(path, "ada", "--revoke")
        server.await_metric("operations", 0)
        with pytest.raises((Failed, Refused), match="AUTHENTICATION_FAILED"):
            Session(own.transport)
        assert server.session("cy", token(path, "cy")).sql("SELECT current_user()") == [("cy",)]
        path.rename(path.with_name("moved"))
        with pytest.raises(Refused):
            server.session(*bob)
        until("a warning", lambda: "no user's token is accepted" in server.log())
        path.with_name("moved").rename(path)


def test_the_forms_of_the_authorization_header(users):
    path, ada, _ = users
    basic = base64.b64encode(":".join(ada).encode()).decode()
    with thrift_server("http", {"spark.sparkc.usersFile": path}) as server:
        for header in f"bearer {ada[1]}", f"Basic  {basic}", f"Basic : {basic}", f"Basic: {basic}":
            connection = server.connect()
            connection.headers["Authorization"] = header
            with Session(connection) as session:
                assert session.sql("SELECT current_user()") == [("ada",)]


def test_without_sasl_the_session_carries_the_token(users):
    path, ada, _ = users
    with thrift_server("binary", {"spark.sparkc.usersFile": path}) as server:
        with Session(server.connect(None), user="ada", password=ada[1]) as session:
            assert session.sql(f"SELECT current_user() -- {'x' * 100000}") == [("ada",)]
            assert b"must be OpenSession" in answer_to(server, request("ExecuteStatement", session.handle, "SELECT 1"))
        assert b"not this user's token" in answer_to(server, request("OpenSession", 9, "bob", ada[1]))
        assert b"authenticate first" in answer_to(server, request("OpenSession", 9, "x" * 70000))


@each_transport
@pytest.mark.skipif(os.geteuid() != 0, reason="only root can make a socket of another user")
def test_by_default_other_users_of_the_machine_are_refused(transport):
    "".encode("idna")  # the other user may not be able to import it
    with thrift_server(transport) as server:
        os.seteuid(65534)
        try:
            with pytest.raises(Refused, match="only its own user"):
                server.session("root")
        finally:
            os.seteuid(0)


@pytest.mark.nightly
def test_connect_takes_the_same_tokens(users):
    path, ada, bob = users
    with connect_server("--users-file", path, env={"SPARK_CONNECT_AUTHENTICATE_TOKEN": "shared"}) as server:
        administrator = SparkSession.builder.remote(f"{server.url}/;token=shared").create()
        administrator.sql("GRANT ALL PRIVILEGES ON SERVER TO ada, bob")
        url = f"{server.url}/;session_id={uuid.uuid4()};user_id=ada;token="
        own, other, shared = (SparkSession.builder.remote(url + t).create() for t in (ada[1], bob[1], "shared"))
        own.sql("CREATE TEMP VIEW private AS SELECT current_user() AS name")
        assert own.table("private").first().name == "ada"
        assert other.sql("SELECT current_user()").first()[0] == "bob" and not other.catalog.tableExists("private")
        with pytest.raises(Exception, match="another token"):
            shared.table("private").first()
        stream = own.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load().writeStream
        stream.foreachBatch(lambda df, _: df.selectExpr("current_user() u").write.saveAsTable("seen")).trigger(
            once=True
        ).start().awaitTermination()
        assert other.table("seen").first().u == "ada"
        token(path, "ada")
        with pytest.raises(Exception, match="token is missing or wrong"):
            own.table("private").first()
        for session in own, other, shared, administrator:
            with contextlib.suppress(Exception):
                session.stop()


# ---- settings ----


@pytest.mark.parametrize(
    ("key", "value", "expected"),
    [
        ("thrift.bind.host", "192.0.2.1", "must authenticate"),
        ("authentication", "LDAP", "--users-file"),
        ("authentication", "kerberos", "authentication.kerberos.principal"),
        ("use.SSL", "true", "a Java keystore is not read"),
        ("enable.doAs", "true", "as the server's user"),
        ("transport.mode", "all", "binary or http"),
        ("idle.session.timeout", "soon", "a duration such as 7d"),
        ("thrift.port", "70000", "0 to 65535"),
    ],
)
def test_refused_settings(key, value, expected, tmp_path):
    key = f"hive.server2.{key}"
    for settings in {key: value}, {f"spark.hadoop.{key}": value}:
        assert expected in refusal(tmp_path, "thriftserver", "--port", "0", *options(settings))
    (tmp_path / "hive-site.xml").write_text(
        f"<configuration><property><name>{key}</name><value>{value}</value></property></configuration>"
    )
    assert expected in refusal(tmp_path, "thriftserver", "--port", "0", HADOOP_CONF_DIR=str(tmp_path))


def test_tokens_do_not_leave_the_machine_without_tls(users, tmp_path):
    for command in "thriftserver", "connect":
        assert "unencrypted" in refusal(tmp_path, command, "--host", "192.0.2.1", "--users-file", users[0])


def test_http_refuses_by_the_headers_alone():
    settings = {"spark.hadoop.hive.server2.thrift.http.path": "/a/b/", "hive.server2.webui.port": 1}
    with thrift_server("http", settings) as server:
        for start, header, status in [
            ("POST /a/bc", "Content-Length: 9", 404),
            ("PUT /a/b", "Content-Length: 9", 405),
            ("POST /a/b", "Origin: http://example.com\r\nContent-Length: 9", 403),
            ("POST /a/b", "Authorization: Basic !\r\nContent-Length: 9", 401),
            ("POST /a/b/", "Content-Length: 104857601", 413),
            ("POST /a/b", "Connection: close", 400),
        ]:
            assert (
                int(answer_to(server, f"{start} HTTP/1.1\r\nHost: x\r\n{header}\r\n\r\n".encode()).split()[1]) == status
            )
        assert "webui.port is not implemented" in server.log() and "http.path" not in server.log()


def test_http_ends_a_connection_whose_last_bytes_come_with_its_end():
    body = request("OpenSession", 9)
    post = f"POST /cliservice HTTP/1.1\r\nHost: x\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body
    with thrift_server("http", {"spark.sparkc.thriftServer.stallTimeout": "1h"}) as server:
        for data, n_replies in (post, 1), (post * 3, 3), (post + post[:-1], 1):
            with socket.create_connection(("127.0.0.1", server.port), WAIT_S) as s, s.makefile("rb") as file:
                s.sendall(data, socket.MSG_MORE)  # holds the bytes back for the segment with the FIN
                s.shutdown(socket.SHUT_WR)
                assert file.read().count(b"200 OK") == n_replies


# ---- limits ----


def test_silent_connections_give_way_and_frames_are_limited():
    with thrift_server() as server, contextlib.ExitStack() as stack:
        silent = [stack.enter_context(socket.create_connection(("127.0.0.1", server.port), WAIT_S)) for _ in range(257)]
        assert server.session().sql("SELECT 1") == [(1,)] and silent[0].recv(1) == b""
        answer = answer_to(server, struct.pack(">bi", SASL_START, 65537))
        assert answer[0] == SASL_BAD and b"65536 bytes" in answer
        assert b"transport mode" in answer_to(server, b"POST /cliservice HTTP/1.1\r\n")
        connection = server.connect()
        connection.socket.sendall(struct.pack(">i", -1))
        assert b"max.message.size" in connection.file.read()


@each_transport
def test_limits_of_connections_sessions_statements_and_pages(transport):
    limits = {"thrift.max.worker.threads": 1, "async.exec.threads": 1, "async.exec.wait.queue.size": 2}
    limits |= {"long.polling.timeout": 10, "thrift.max.message.size": 100000}
    settings = {f"hive.server2.{k}": v for k, v in limits.items()} | {"spark.sparkc.thriftServer.maxSessionsPerUser": 1}
    with thrift_server(transport, settings) as server, server.session() as session:
        with pytest.raises(Refused, match="1 connections"):
            server.session()
        with pytest.raises(Failed, match="1 sessions for each user"):
            session.call("OpenSession", 9)
        running, dropped, wide = map(session.start, (ENDLESS, ENDLESS, "SELECT id, repeat('x', 1000) FROM range(5000)"))
        with pytest.raises(Failed, match="2 waiting statements"):
            session.start("SELECT 1")
        assert session.status(wide)[2] == PENDING
        for operation in dropped, running:
            session.call("CancelOperation", operation)
        assert [session.wait(operation)[2] for operation in (running, dropped, wide)] == [CANCELED, CANCELED, FINISHED]
        assert session.fetch(wide, 1)[0][0] == 0
        with pytest.raises(Failed, match="fetch size"):
            session.fetch(wide)
        assert session.fetch(wide, 1)[0][0] == 1


def test_results_that_are_never_closed_are_evicted():
    with thrift_server("binary", {"spark.sparkc.thriftServer.maxResultMemory": "16m"}) as server:
        modest, greedy = server.session(), server.session()
        kept = modest.start("SELECT 7", False)
        for _ in range(300):
            modest.start("USE default", False)
        assert server.metric("operations") <= 257 and server.metric("evicted_results_total") == 0
        hoard = [greedy.start("SELECT uuid() FROM range(20000)", False) for _ in range(30)]
        assert server.metric("result_memory_bytes") <= 16 << 20 and server.metric("evicted_results_total")
        with pytest.raises(Failed, match="maxResultMemory"):
            greedy.fetch(hoard[0])
        assert greedy.fetch(hoard[-1], 1) and modest.fetch(kept) == [(7,)]


@each_transport
@pytest.mark.nightly(one_in=2)
def test_a_client_that_stalls_is_disconnected(transport):
    with thrift_server(transport, {"hive.server2.thrift.login.timeout": "50ms"}) as server:
        assert b"HTTP" not in answer_to(server, b"") + answer_to(server, b"\1")
    with thrift_server(transport, {"spark.sparkc.thriftServer.stallTimeout": "1s"}) as server:
        reader, writer = server.session(), server.session()
        operation = reader.start("SELECT repeat('x', 1000000) FROM range(40)", False)
        reader.transport.send(request("FetchResults", operation, NEXT, I64(40)))
        if transport == "http":
            writer.transport.connection.send(b"POST /cliservice HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n")
        else:
            writer.transport.socket.sendall(b"\0")
        server.await_metric("connections", 0)


@each_transport
def test_what_a_vanished_client_held_is_freed(transport, tmp_path):
    idle = {"hive.server2.idle.session.timeout": "3s", "hive.server2.idle.operation.timeout": "-1s"}
    with thrift_server(transport, {"spark.local.dir": tmp_path} | (idle if transport == "http" else {})) as server:
        session = server.session()
        session.start("SELECT uuid() FROM range(100000)", False)
        session.start(ENDLESS)
        session.transport.close()
        for name in "sessions", "operations", "result_memory_bytes":
            server.await_metric(name, 0)
        until(
            "the result's files to go",
            lambda: not subprocess.run(["find", tmp_path, "-size", "+100k"], capture_output=True).stdout,
        )
