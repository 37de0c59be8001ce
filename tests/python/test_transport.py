"""sparkc connect as a process and as a gRPC server: start and stop, tokens, TLS, and clients that misbehave."""

import os
import signal
import socket
import ssl
import subprocess
import uuid
from pathlib import Path

import grpc
import http2
import pytest
from pyspark.sql.connect import proto
from server import SPARKC, WAIT_S, connect_server, environment
from support.harness import until

SERVICE = "/spark.connect.SparkConnectService/"
ANALYZE, EXECUTE = SERVICE + "AnalyzePlan", SERVICE + "ExecutePlan"
MANY_ROWS = "SELECT id FROM range(1000000)"
ENDLESS_WORK = "SELECT max(hash(id)) FROM range(1000000000000000)"
TOKEN = "SPARK_CONNECT_AUTHENTICATE_TOKEN"


def port_of(server):
    return int(server.url.rsplit(":", 1)[1])


def channel_to(server):
    return grpc.insecure_channel(f"localhost:{port_of(server)}")


def version_request():
    return proto.AnalyzePlanRequest(session_id=str(uuid.uuid4()), spark_version={}).SerializeToString()


def query_request(text):
    plan = {"root": {"sql": {"query": text}}}
    return proto.ExecutePlanRequest(session_id=str(uuid.uuid4()), plan=plan).SerializeToString()


def ask_version(channel, **options):
    answer = channel.unary_unary(ANALYZE)(version_request(), timeout=WAIT_S, **options)
    return proto.AnalyzePlanResponse.FromString(answer).spark_version.version


def assert_serves(server):
    with channel_to(server) as channel:
        answers = channel.unary_stream(EXECUTE)(query_request("SELECT 1"), timeout=WAIT_S)
        assert sum(proto.ExecutePlanResponse.FromString(a).arrow_batch.row_count for a in answers) == 1


def refusal(call):
    with pytest.raises(grpc.RpcError) as caught:
        call()
    return caught.value.code(), caught.value.details()


def is_computing(server):
    """Whether a thread of the server is runnable, as one always is during ENDLESS_WORK."""
    states = []
    for path in Path(f"/proc/{server.pid}/task").glob("*/stat"):
        try:
            states.append(path.read_text().rsplit(")", 1)[1].split()[0])
        except OSError:
            continue
    return "R" in states


def failure_to_start(directory, *options, env=None):
    command = [SPARKC, "connect", "--port", "0", *options]
    variables = environment(directory) | (env or {})
    result = subprocess.run(command, capture_output=True, text=True, env=variables, cwd=directory, timeout=WAIT_S)
    assert result.returncode != 0
    assert not result.stdout
    return result.stderr


# ---- the process ----


@pytest.mark.parametrize("signum", [signal.SIGTERM, signal.SIGINT])
@pytest.mark.nightly(one_in=2)
def test_a_signal_stops_queries_and_leaves_nothing(tmp_path, signum):
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job inherits SIG_IGN
    try:
        with connect_server("--conf", f"spark.local.dir={tmp_path}") as server, channel_to(server) as channel:
            answers = channel.unary_stream(EXECUTE)(query_request(ENDLESS_WORK))
            next(answers)  # a progress report
            assert list(tmp_path.iterdir())
            server.send_signal(signum)
            assert server.wait(WAIT_S) == 0
            assert not server.stdout.read()
            assert not list(tmp_path.iterdir())
    finally:
        signal.signal(signal.SIGINT, previous)


def test_a_private_server_ignores_sigint_and_ends_with_its_parent(tmp_path):
    command = [SPARKC, "connect", "--port", "0", "--parent-fd", "0"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, **pipes, text=True, cwd=tmp_path, env=environment(tmp_path)) as server:
        server.url = server.stdout.readline().strip()
        server.send_signal(signal.SIGINT)
        assert_serves(server)
        server.stdin.close()
        assert server.wait(WAIT_S) == 0


def test_a_taken_port_is_reported(server, tmp_path):
    assert "ADDRESS_IN_USE" in failure_to_start(tmp_path, "--port", str(port_of(server)))


def test_listening_beyond_loopback_requires_a_token_and_tls(tmp_path):
    host = ("--host", "192.0.2.1")  # reserved for documentation, so it cannot be bound even if the check failed
    assert TOKEN in failure_to_start(tmp_path, *host)
    assert "allowPlaintextToken" in failure_to_start(tmp_path, *host, env={TOKEN: "secret"})


# ---- tokens and TLS ----


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can open a socket as another user")
@pytest.mark.parametrize("source", ["variable", "setting"])
def test_another_user_requires_the_token(source):
    options = ["--conf", "spark.connect.authenticate.token=secret"] if source == "setting" else []
    with connect_server(*options, env={TOKEN: "secret" if source == "variable" else "overridden"}) as server:
        with grpc.insecure_channel(f"127.0.0.1:{port_of(server)}", [("grpc.use_local_subchannel_pool", 1)]) as channel:
            os.seteuid(12345)
            try:
                assert refusal(lambda: ask_version(channel))[0] == grpc.StatusCode.UNAUTHENTICATED
            finally:
                os.seteuid(0)
            wrong = [("authorization", "Bearer overridden")]
            assert refusal(lambda: ask_version(channel, metadata=wrong))[0] == grpc.StatusCode.UNAUTHENTICATED
            assert ask_version(channel, metadata=[("authorization", "Bearer secret")])
        assert_serves(server)


def test_sessions_cannot_read_the_token():
    with connect_server("--conf", "spark.connect.authenticate.token=s3cr3t") as server, channel_to(server) as channel:
        answers = b"".join(channel.unary_stream(EXECUTE)(query_request("SET spark.connect.authenticate.token")))
        assert b"authenticate.token" in answers
        assert b"s3cr3t" not in answers


def make_certificate(directory, name):
    certificate, key = directory / f"{name}.crt", directory / f"{name}.key"
    request = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=localhost -addext"
    command = [*request.split(), "subjectAltName=DNS:localhost", "-keyout", key, "-out", certificate]
    subprocess.run(command, check=True, capture_output=True, timeout=WAIT_S)
    return certificate, key


def tls_options(certificate, key):
    prefix = "spark.sparkc.connect.tls"
    return "--conf", f"{prefix}.certificateFile={certificate}", "--conf", f"{prefix}.keyFile={key}"


def test_tls_carries_large_results_and_refuses_cleartext(tmp_path):
    certificate, key = make_certificate(tmp_path, "server")
    with connect_server(*tls_options(certificate, key)) as server:
        with channel_to(server) as cleartext:
            assert refusal(lambda: ask_version(cleartext))[0] == grpc.StatusCode.UNAVAILABLE
        credentials = grpc.ssl_channel_credentials(certificate.read_bytes())
        options = [("grpc.max_receive_message_length", 128 << 20)]
        with grpc.secure_channel(f"localhost:{port_of(server)}", credentials, options) as channel:
            answers = channel.unary_stream(EXECUTE)(query_request(MANY_ROWS), timeout=WAIT_S)
            assert sum(proto.ExecutePlanResponse.FromString(a).arrow_batch.row_count for a in answers) == 1000000


@pytest.mark.parametrize("version", ["TLSv1.2", "TLSv1.3"])
def test_tls_1_2_requires_the_setting(tmp_path, version):
    certificate, key = make_certificate(tmp_path, "server")
    client = ssl.create_default_context(cafile=certificate)
    client.maximum_version = ssl.TLSVersion.TLSv1_2
    client.set_alpn_protocols(["h2"])
    options = ("--conf", f"spark.sparkc.connect.tls.minVersion={version}") if version == "TLSv1.2" else ()
    with (
        connect_server(*tls_options(certificate, key), *options) as server,
        socket.create_connection(("localhost", port_of(server)), WAIT_S) as plain,
    ):
        if not options:
            with pytest.raises((ssl.SSLError, ConnectionError)):
                client.wrap_socket(plain, server_hostname="localhost")
            return
        with client.wrap_socket(plain, server_hostname="localhost") as secure:
            assert secure.selected_alpn_protocol() == "h2" and secure.cipher()[0].startswith("ECDHE")
            secure.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
            assert secure.recv(9)[3] == 4  # SETTINGS
    assert "TLSv1.2 or TLSv1.3" in failure_to_start(tmp_path, "--conf", "spark.sparkc.connect.tls.minVersion=1.1")


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can open a socket as another user")
def test_health_requires_no_token(server):
    with grpc.insecure_channel(f"127.0.0.1:{port_of(server)}", [("grpc.use_local_subchannel_pool", 1)]) as channel:

        def check(request, method="/grpc.health.v1.Health/Check"):
            return channel.unary_unary(method)(request, timeout=WAIT_S)

        os.seteuid(12345)
        try:
            assert check(b"") == b"\x08\x01"
        finally:
            os.seteuid(0)
        assert check(b"\x0a\x21spark.connect.SparkConnectService") == b"\x08\x01"
        assert refusal(lambda: check(b"\x0a\x05other"))[0] == grpc.StatusCode.NOT_FOUND
        assert refusal(lambda: check(bytes(2000)))[0] == grpc.StatusCode.RESOURCE_EXHAUSTED
        assert refusal(lambda: check(b"", "/AWS.ALB/healthcheck"))[0] == grpc.StatusCode.UNIMPLEMENTED
        assert refusal(lambda: ask_version(channel))[0] == grpc.StatusCode.UNAUTHENTICATED


@pytest.mark.nightly
def test_a_silent_stream_is_ended_and_its_query_goes_on():
    settings = ("spark.sparkc.connect.maxStreamSilence=1ms", "spark.sparkc.connect.reconnectTimeout=100ms")
    with connect_server(*(f"--conf={s}" for s in settings)) as server, channel_to(server) as channel:
        request = proto.ExecutePlanRequest.FromString(query_request(ENDLESS_WORK))
        request.operation_id = str(uuid.uuid4())
        request.request_options.add(reattach_options={"reattachable": True})
        again = proto.ReattachExecuteRequest(session_id=request.session_id, operation_id=request.operation_id)
        for method, message in (EXECUTE, request), *[(SERVICE + "ReattachExecute", again)] * 3:
            answers = channel.unary_stream(method)(message.SerializeToString(), timeout=WAIT_S)
            assert not any(proto.ExecutePlanResponse.FromString(a).HasField("result_complete") for a in answers)


def test_no_row_is_lost_or_repeated_between_short_streams():
    from pyspark.sql.connect.session import SparkSession

    with connect_server("--conf", "spark.connect.execute.reattachable.senderMaxStreamDuration=1ms") as server:
        spark = SparkSession.builder.remote(server.url).create()
        spark.conf.set("spark.sql.execution.arrow.maxRecordsPerBatch", 5000)
        assert spark.range(1000000).toArrow()["id"].to_pylist() == list(range(1000000))
        with pytest.raises(Exception, match="DIVIDE_BY_ZERO"):
            spark.sql("SELECT 1 / (id - 900000) FROM range(1000000)").toArrow()
        spark.stop()


def test_unusable_tls_files_are_named(tmp_path):
    certificate, key = make_certificate(tmp_path, "server")
    other_key = make_certificate(tmp_path, "other")[1]
    assert "other.key" in failure_to_start(tmp_path, *tls_options(certificate, other_key))
    assert "absent.crt: No such file" in failure_to_start(tmp_path, *tls_options("absent.crt", key))
    assert "keyFile" in failure_to_start(tmp_path, *tls_options(certificate, key)[:2])


# ---- refused calls ----


def test_an_oversized_message_is_refused():
    limit = "spark.connect.grpc.maxInboundMessageSize=1m"
    with connect_server("--conf", limit) as server, channel_to(server) as channel:
        code, text = refusal(lambda: channel.unary_unary(ANALYZE)(bytes(20 << 20), timeout=WAIT_S))
        assert code == grpc.StatusCode.RESOURCE_EXHAUSTED
        assert "limit of 1048576 bytes" in text
        assert ask_version(channel)


def test_compression_is_refused(server):
    with channel_to(server) as channel:
        call = channel.unary_unary(ANALYZE)
        code, text = refusal(lambda: call(bytes(1000), compression=grpc.Compression.Gzip, timeout=WAIT_S))
        assert code == grpc.StatusCode.UNIMPLEMENTED
        assert "compression" in text


def test_oversized_headers_are_refused(server):
    with channel_to(server) as channel:
        code, text = refusal(lambda: ask_version(channel, metadata=[("padding", "x" * 40000)]))
        assert code == grpc.StatusCode.RESOURCE_EXHAUSTED
        assert "headers" in text
        assert ask_version(channel)


# ---- clients that stall or vanish ----


def test_a_stalled_client_is_cancelled():
    with connect_server("--conf", "spark.sparkc.connect.stallTimeout=2s") as server:
        with http2.Connection(port_of(server)) as silent, http2.Connection(port_of(server)) as reader:
            reader.send(http2.headers(1, EXECUTE), http2.message(1, query_request(MANY_ROWS)))
            assert reader.expect(http2.RST_STREAM) == (1, http2.CANCEL.to_bytes(4, "big"))
            assert "no call" in silent.goaway()[1]
        assert_serves(server)


@pytest.mark.parametrize("how", ["close", "reset"])
def test_the_query_of_a_departed_client_stops(server, how):
    with http2.Connection(port_of(server)) as client:
        client.send(http2.headers(1, EXECUTE), http2.message(1, query_request(ENDLESS_WORK)))
        until("the query to run", lambda: all(is_computing(server) for _ in range(50)))
        if how == "close":
            client.socket.shutdown(socket.SHUT_RDWR)
        else:
            client.send(http2.reset(1))
        until("the query to stop", lambda: not is_computing(server))
    assert_serves(server)


# ---- floods ----


def test_pings_are_answered(server):
    with http2.Connection(port_of(server)) as client:
        for i in range(2000):
            client.send(http2.frame(http2.PING, payload=i.to_bytes(8, "big")))
            assert client.expect(http2.PING) == (0, i.to_bytes(8, "big"))


def test_streams_beyond_the_limit_are_refused(server):
    with http2.Connection(port_of(server)) as client:
        client.send(*(http2.headers(2 * i + 1, ANALYZE) for i in range(300)))
        assert client.expect(http2.RST_STREAM) == (2 * 256 + 1, http2.REFUSED_STREAM.to_bytes(4, "big"))
        assert_serves(server)
        client.send(http2.message(1, version_request()))
        assert client.expect(http2.DATA)[0] == 1


def test_rapid_resets_end_the_connection(server):
    with http2.Connection(port_of(server)) as client:
        client.send(*(http2.headers(2 * i + 1, ANALYZE) + http2.reset(2 * i + 1) for i in range(3000)))
        assert client.goaway() == (http2.ENHANCE_YOUR_CALM, "too many stream resets")
    assert_serves(server)


@pytest.mark.nightly
def test_resetting_answered_calls_is_not_a_flood(server):
    with channel_to(server) as channel:
        states = []
        assert ask_version(channel)
        channel.subscribe(states.append)
        request = query_request("SELECT 1")
        for _ in range(1200):
            answers = channel.unary_stream(EXECUTE)(request, timeout=WAIT_S)
            next(answers)
            answers.cancel()
        assert set(states) == {grpc.ChannelConnectivity.READY}


def test_endless_continuation_ends_the_connection(server):
    with http2.Connection(port_of(server)) as client:
        client.send(http2.frame(http2.HEADERS, 0, 1, http2.header_block(ANALYZE)))
        client.send(http2.frame(http2.CONTINUATION, 0, 1) * 100)
        code, reason = client.goaway()
        assert code == http2.ENHANCE_YOUR_CALM
        assert "CONTINUATION" in reason
    assert_serves(server)


def test_headers_that_expand_end_the_connection(server):
    indexed = b"\x40" + http2.literal("padding") + http2.literal("x" * 120) + b"\xbe" * 15000
    with http2.Connection(port_of(server)) as client:
        client.send(http2.frame(http2.HEADERS, http2.END_HEADERS, 1, http2.header_block(ANALYZE) + indexed))
        assert client.goaway() == (http2.ENHANCE_YOUR_CALM, "the headers of a request are too large")
    assert_serves(server)


def test_another_protocol_ends_the_connection(server):
    with http2.Connection(port_of(server), b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n") as client:
        assert "magic" in client.goaway()[1]
    assert_serves(server)
