"""The RPCs of sparkc connect, through the stock client and through bare gRPC calls."""

import datetime
import decimal
import inspect
import json
import uuid
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
import pyarrow as pa
import pytest
from google.rpc import error_details_pb2
from grpc_status import rpc_status
from pyspark import errors
from pyspark.sql import Observation, Row, SparkSession
from pyspark.sql import functions as F
from pyspark.sql import types as T
from pyspark.sql.connect import proto as pb
from pyspark.sql.connect.proto.base_pb2_grpc import SparkConnectServiceStub
from server import connect_server, options
from support.harness import IS_SANITIZED, WAIT_S, until

ENDLESS = "SELECT max(hash(id)) FROM range(1000000000000000)"
LARGE = "SELECT id, id * 2 AS twice FROM range(4000000)"  # 64 MB: more than all buffers on its way
State = pb.GetStatusResponse.OperationStatus.OperationState


class Client:
    """One session, without the stock client's retries and releases."""

    def __init__(self, server, channel=None):
        self.channel = channel or grpc.insecure_channel(server.url.removeprefix("sc://"))
        self.stub = SparkConnectServiceStub(self.channel)
        self.id = str(uuid.uuid4())

    def call(self, method, request, **fields):
        return getattr(self.stub, method)(request(**{"session_id": self.id, **fields}), timeout=WAIT_S)

    def execute(self, sql=None, plan=None, reattachable=True, options=(), **fields):
        """The operation's ID and its stream."""
        operation = fields.pop("operation_id", str(uuid.uuid4()))
        return operation, self.call(
            "ExecutePlan",
            pb.ExecutePlanRequest,
            operation_id=operation,
            plan=plan or {"root": {"sql": {"query": sql}}},
            request_options=[{"reattach_options": {"reattachable": reattachable}}, *options],
            **fields,
        )

    def reattach(self, operation, last=None):
        return self.call("ReattachExecute", pb.ReattachExecuteRequest, operation_id=operation, last_response_id=last)

    def release(self, operation, **what):
        return self.call("ReleaseExecute", pb.ReleaseExecuteRequest, operation_id=operation, **what)

    def config(self, **operation):
        return self.call("Config", pb.ConfigRequest, operation=operation)

    def wait_for(self, operation, state):
        def reached():
            response = self.call("GetStatus", pb.GetStatusRequest, operation_status={"operation_ids": [operation]})
            return response.operation_statuses[0].state == state

        until(State.Name(state), reached)

    def upload(self, *payloads):
        requests = (pb.AddArtifactsRequest(session_id=self.id, **payload) for payload in payloads)
        return {a.name: a.is_crc_successful for a in self.stub.AddArtifacts(requests, timeout=WAIT_S).artifacts}

    def has(self, name):
        return self.call("ArtifactStatus", pb.ArtifactStatusesRequest, names=[name]).statuses[name].exists

    def stop(self):
        self.call("ReleaseSession", pb.ReleaseSessionRequest)


@pytest.fixture
def client(server):
    client = Client(server)
    with client.channel:
        yield client
        client.stop()


@pytest.fixture(scope="module")
def impatient():
    settings = [
        "spark.connect.session.manager.defaultSessionTimeout=3s",
        "spark.connect.execute.manager.detachedTimeout=300ms",
        "spark.connect.execute.reattachable.observerRetryBufferSize=1m",
        "spark.sparkc.connect.stallTimeout=1s",
        "spark.sparkc.connect.artifacts.maxSize=1k",
    ]
    with connect_server("--master", "local[1]", *(word for s in settings for word in ("--conf", s))) as process:
        yield process


def condition(action):
    """The error condition that a call, or the stream that it returns, ends with."""
    with pytest.raises(grpc.RpcError) as raised:
        result = action()
        if isinstance(result, grpc.Call):
            list(result)
    info = error_details_pb2.ErrorInfo()
    assert rpc_status.from_call(raised.value).details[0].Unpack(info)
    assert json.loads(info.metadata["classes"])
    return info.metadata["errorClass"]


def table(responses):
    data = [r.arrow_batch.data for r in responses if r.HasField("arrow_batch")]
    return pa.concat_tables(pa.ipc.open_stream(d).read_all() for d in data)


def chunk(data):
    return {"data": data, "crc": zlib.crc32(data)}


def artifact(name, data=b"x"):
    return {"batch": {"artifacts": [{"name": name, "data": chunk(data)}]}}


def resident_bytes(server):
    """Without the pages of the program's files, which the kernel maps and drops as it likes."""
    resident, of_files = Path(f"/proc/{server.pid}/statm").read_text().split()[1:3]
    return (int(resident) - int(of_files)) * 4096


# ---- results ----


def test_queries_and_commands(spark):
    assert spark.sql("SELECT 1 AS a, 'x' AS b").collect() == [Row(a=1, b="x")]
    assert spark.range(0).toArrow().schema.names == ["id"]
    assert spark.sql("CREATE TEMPORARY VIEW v AS SELECT 7 AS c").collect() == []
    tables = spark.sql("SHOW TABLES")
    spark.sql("DROP VIEW v")
    assert [row.tableName for row in tables.collect()] == ["v"], "a command runs once"
    assert spark.sql("BEGIN DECLARE x INT DEFAULT 2; SELECT x * 21 AS y; END").first().y == 42


def test_long_values_are_spread_over_messages(client):
    responses = list(client.execute("SELECT repeat(string(id % 10), 100000) AS s FROM range(200)")[1])
    assert max(r.ByteSize() for r in responses) < 4 << 20
    assert [s[-1] for s in table(responses)["s"].to_pylist()] == [str(i % 10) for i in range(200)]


def test_max_records_per_batch(client):
    client.config(set={"pairs": [{"key": "spark.sql.execution.arrow.maxRecordsPerBatch", "value": "4"}]})
    batches = [r.arrow_batch for r in client.execute("FROM range(10) SELECT id")[1] if r.HasField("arrow_batch")]
    assert [(b.start_offset, b.row_count) for b in batches] == [(0, 4), (4, 4), (8, 2)]


def test_chunking(client):
    option = {"result_chunking_options": {"allow_arrow_batch_chunking": True, "preferred_arrow_chunk_size": 1024}}
    stream = client.execute("SELECT id FROM range(1000)", options=[option])[1]
    chunks = [r.arrow_batch for r in stream if r.HasField("arrow_batch")]
    assert len(chunks) > 7
    assert [(c.chunk_index, c.num_chunks_in_batch) for c in chunks] == [(i, len(chunks)) for i in range(len(chunks))]
    assert pa.ipc.open_stream(b"".join(c.data for c in chunks)).read_all()["id"].to_pylist() == list(range(1000))


def test_compressed_plans(client):
    def plan(data):
        return {"compressed_operation": {"data": data, "op_type": 1, "compression_codec": 1}}

    data = pa.compress(pb.Relation(sql={"query": "SELECT 5 AS a"}).SerializeToString(), "zstd", asbytes=True)
    assert table(client.execute(plan=plan(data))[1]).to_pylist() == [{"a": 5}]
    for bad in (data[:-3], b"not zstd", b""):
        assert condition(lambda bad=bad: client.execute(plan=plan(bad))[1]) == "CONNECT_INVALID_PLAN.CANNOT_PARSE"


def test_observations(spark):
    observation = Observation()
    metrics = {
        "count(1)": 3,
        "avg(id)": 1.0,
        "max(id) / 4BD": decimal.Decimal("0.5"),
        "max(date_add(DATE'2020-01-01', int(id)))": datetime.date(2020, 1, 3),
        "max(string(id))": "2",
        "max(id) > 1": True,
        "max(NULLIF(id, id))": None,
        "map('k', array(min(id), max(id)))": {"k": [0, 2]},
        "named_struct('n', float(sum(id)))": Row(n=3.0),
    }
    df = spark.range(3).observe(observation, *(F.expr(sql).alias(sql) for sql in metrics))
    assert df.where("id > 0").count() == 2
    assert observation.get == metrics
    with pytest.raises(errors.AnalysisException, match="DISTINCT_UNSUPPORTED"):
        spark.range(3).observe(Observation(), F.count_distinct("id")).collect()


# ---- operations ----


@pytest.mark.nightly
def test_reattach_continues_after_the_last_response(client):
    operation, stream = client.execute(LARGE)
    first = [next(stream), next(stream)]
    stream.cancel()
    rest = list(client.reattach(operation, first[-1].response_id))
    assert rest[-1].HasField("result_complete")
    assert table(first + rest)["id"].combine_chunks() == pa.array(range(4000000))
    assert len({r.response_id for r in first + rest}) == len(first + rest)


def test_release(client):
    operation, stream = client.execute("SELECT 1")
    responses = list(stream)
    assert list(client.reattach(operation)) == responses
    client.release(operation, release_until={"response_id": responses[0].response_id})
    assert condition(lambda: client.reattach(operation)) == "INVALID_CURSOR.POSITION_NOT_AVAILABLE"
    assert condition(lambda: client.reattach(operation, str(uuid.uuid4()))) == "INVALID_CURSOR.POSITION_NOT_FOUND"
    client.release(operation, release_all={})
    client.wait_for(operation, State.OPERATION_STATE_SUCCEEDED)
    assert condition(lambda: client.reattach(operation)) == "INVALID_HANDLE.OPERATION_NOT_FOUND"
    again = condition(lambda: client.execute("SELECT 1", operation_id=operation)[1])
    assert again == "INVALID_HANDLE.OPERATION_ALREADY_EXISTS"


def test_an_error_reaches_a_client_that_reattaches(client):
    operation, stream = client.execute("SELECT 1 / id FROM range(1)")
    assert condition(lambda: stream) == condition(lambda: client.reattach(operation)) == "DIVIDE_BY_ZERO"
    client.wait_for(operation, State.OPERATION_STATE_FAILED)


def test_the_retry_buffer_is_bounded(impatient):
    client = Client(impatient)
    operation, stream = client.execute("SELECT id FROM range(1000000)")
    assert table(stream).num_rows == 1000000
    assert condition(lambda: client.reattach(operation)) in (
        "INVALID_CURSOR.POSITION_NOT_AVAILABLE",
        "INVALID_HANDLE.OPERATION_ABANDONED",  # on a slow machine
    )


@pytest.mark.parametrize("reattachable", [True, False])
def test_the_query_of_a_vanished_client_is_cancelled(impatient, reattachable):
    client = Client(impatient)
    operation, stream = client.execute(ENDLESS, reattachable=reattachable)
    client.wait_for(operation, State.OPERATION_STATE_RUNNING)
    stream.cancel()
    client.wait_for(operation, State.OPERATION_STATE_CANCELLED)
    assert table(client.execute("SELECT 1")[1]).num_rows == 1


def test_the_query_of_a_stalled_client_is_cancelled(impatient):
    client = Client(impatient)
    operation, stream = client.execute("SELECT id, repeat('x', 100) FROM range(2000000)")
    next(stream)
    client.wait_for(operation, State.OPERATION_STATE_CANCELLED)
    assert condition(lambda: client.reattach(operation)) == "INVALID_HANDLE.OPERATION_ABANDONED"


def test_interrupt(client):
    def interrupt(kind, **which):
        return list(client.call("Interrupt", pb.InterruptRequest, interrupt_type=kind, **which).interrupted_ids)

    running = [client.execute(ENDLESS, tags=tags) for tags in (["a", "b"], ["c"], [])]
    for operation, _ in running:
        client.wait_for(operation, State.OPERATION_STATE_RUNNING)
    assert interrupt("INTERRUPT_TYPE_TAG", operation_tag="b") == [running[0][0]]
    assert interrupt("INTERRUPT_TYPE_OPERATION_ID", operation_id=running[1][0]) == [running[1][0]]
    assert interrupt("INTERRUPT_TYPE_ALL") == [running[2][0]]
    assert [condition(lambda s=stream: s) for _, stream in running] == ["OPERATION_CANCELED"] * 3


def test_progress_and_use_of_the_session_while_a_query_runs(client):
    client.config(set={"pairs": [{"key": "spark.connect.progress.reportInterval", "value": "10ms"}]})
    _, stream = client.execute(ENDLESS)
    progress = next(stream).execution_progress
    assert progress.stages[0].num_tasks >= progress.num_inflight_tasks > 0
    assert list(client.execute(plan={"command": {"sql_command": {"sql": "RESET"}}})[1])[-1].HasField("result_complete")
    client.stop()
    assert condition(lambda: stream) == "OPERATION_CANCELED"


def test_threads_share_a_session(spark):
    def work(i):
        spark.conf.set(f"key{i}", str(i))
        spark.range(i).createOrReplaceTempView(f"v{i}")
        script = f"BEGIN DECLARE n BIGINT; SET n = (SELECT count(*) FROM v{i}); SELECT n + {i}; END"
        return spark.sql(script).first()[0], spark.sql("SELECT :x", {"x": i}).first()[0], spark.conf.get(f"key{i}")

    with ThreadPoolExecutor(8) as pool:
        assert list(pool.map(work, range(40))) == [(2 * i, i, str(i)) for i in range(40)]


# ---- sessions ----


def test_sessions_are_isolated_and_clones_start_as_copies(server, spark):
    spark.conf.set("mine", "1")
    spark.range(3).createTempView("v")
    spark.sql("DECLARE x = 5")
    spark.sql("CREATE TEMPORARY FUNCTION f(a INT) RETURN a + 1")
    other, clone = SparkSession.builder.remote(server.url).create(), spark.cloneSession()
    assert other.conf.get("mine", None) is None
    with pytest.raises(errors.AnalysisException, match="TABLE_OR_VIEW_NOT_FOUND"):
        other.sql("SELECT * FROM v")
    assert clone.conf.get("mine") == "1"
    clone.conf.set("mine", "2")
    spark.sql("DROP VIEW v")
    assert clone.sql("SELECT f(int(count(*)) + x) FROM v").first()[0] == 9
    assert spark.conf.get("mine") == "1"
    other.stop()
    clone.stop()


def test_session_handles(client):
    def get(**fields):
        return client.call("Config", pb.ConfigRequest, operation={"get_all": {}}, **fields)

    assert condition(lambda: client.reattach(str(uuid.uuid4()))) == "INVALID_HANDLE.SESSION_NOT_FOUND"
    assert condition(lambda: get(session_id="../x")) == "INVALID_HANDLE.FORMAT"
    known = get().server_side_session_id
    assert get(client_observed_server_side_session_id=known).server_side_session_id == known
    assert get(user_context={"user_id": "another"}).server_side_session_id != known
    assert condition(lambda: get(client_observed_server_side_session_id="old")) == "INVALID_HANDLE.SESSION_CHANGED"
    taken = condition(lambda: client.call("CloneSession", pb.CloneSessionRequest, new_session_id=client.id))
    assert taken == "INVALID_CLONE_SESSION_REQUEST.TARGET_SESSION_ID_ALREADY_EXISTS"
    client.stop()
    assert condition(get) == "INVALID_HANDLE.SESSION_CLOSED"


def test_idle_sessions_expire_with_their_files(tmp_path):
    timeout = "spark.connect.session.manager.defaultSessionTimeout=200ms"
    with connect_server("--conf", timeout, "--conf", f"spark.local.dir={tmp_path}") as server:
        client = Client(server)
        assert client.upload(artifact("files/a")) == {"files/a": True}
        until("the session's directory to go", lambda: not list(tmp_path.glob("*/artifacts-*")))
        assert condition(lambda: client.has("files/a")) == "INVALID_HANDLE.SESSION_CLOSED"


@pytest.mark.skipif(IS_SANITIZED, reason="a sanitizer holds freed memory back")
@pytest.mark.nightly
def test_memory_is_flat_over_many_sessions():
    def sessions(n):
        for _ in range(n):
            one = Client(server, channel)
            assert table(one.execute("SELECT 1")[1]).num_rows == 1
            one.stop()
        return resident_bytes(server)

    # A new server has no freed memory that could hide a leak. The UI's history must be full before the first figure.
    history = {f"spark.{key}": 20 for key in ("ui.retainedJobs", "ui.retainedStages", "sql.ui.retainedExecutions")}
    with (
        connect_server("--master", "local[1]", *options(history)) as server,
        grpc.insecure_channel(server.url.removeprefix("sc://")) as channel,
    ):
        before = sessions(300)
        assert sessions(1000) - before < 2 << 20


# ---- settings ----


def test_config(spark):
    conf = spark.conf
    assert conf.get("spark.sql.ansi.enabled") == "true"
    assert conf.get("spark.sql.ansi.enabled", None) is None
    assert conf.get("spark.sql.session.localRelationSizeLimit") == "3221225472"
    conf.set("path", "a=b")
    assert conf.getAll["path"] == "a=b"
    conf.unset("path")
    with pytest.raises(errors.SparkNoSuchElementException, match="SQL_CONF_NOT_FOUND"):
        conf.get("path")
    with pytest.raises(errors.IllegalArgumentException, match="INVALID_CONF_VALUE"):
        conf.set("spark.sql.shuffle.partitions", "many")
    with pytest.raises(errors.AnalysisException, match="CANNOT_MODIFY_STATIC_CONFIG"):
        conf.set("spark.sql.warehouse.dir", "/x")
    keys = ["spark.sql.ansi.enabled", "spark.sql.warehouse.dir", "spark.executor.memory", "unknown"]
    assert [conf.isModifiable(key) for key in keys] == [True, False, False, False]


def test_a_setting_acts_on_a_dataframe_that_was_used_before(spark):
    df = spark.range(1).selectExpr("1 / id")
    with pytest.raises(errors.ArithmeticException):
        df.collect()
    spark.conf.set("spark.sql.ansi.enabled", False)
    assert df.first()[0] is None


def test_the_builder_only_warns_of_static_settings(server):
    with pytest.warns(UserWarning, match="spark.executor.memory"):
        spark = SparkSession.builder.remote(server.url).config("spark.executor.memory", "2g").config("a", "b").create()
    assert spark.conf.get("a") == "b"
    spark.stop()


def test_the_servers_secrets_are_redacted():
    with connect_server("--conf", "spark.connect.authenticate.token=hunter2") as server:
        client = Client(server)
        assert "hunter2" not in str(client.config(get_all={}))
        assert "hunter2" not in str(client.config(get={"keys": ["spark.connect.authenticate.token"]}))


# ---- errors ----


@pytest.mark.parametrize(
    ("sql", "exception", "name"),
    [
        ("SELEC 1", errors.ParseException, "PARSE_SYNTAX_ERROR"),
        ("SELECT CAST(1 AS nothing)", errors.ParseException, "UNSUPPORTED_DATATYPE"),
        ("SELECT nope", errors.AnalysisException, "UNRESOLVED_COLUMN.WITHOUT_SUGGESTION"),
        ("DROP TABLE nope", errors.AnalysisException, "TABLE_OR_VIEW_NOT_FOUND"),
        ("SELECT 1 / 0", errors.ArithmeticException, "DIVIDE_BY_ZERO"),
        ("SELECT 1 / id FROM range(1)", errors.ArithmeticException, "DIVIDE_BY_ZERO"),
        ("SELECT int('x')", errors.NumberFormatException, "CAST_INVALID_INPUT"),
        ("SELECT date('x')", errors.DateTimeException, "CAST_INVALID_INPUT"),
        ("SELECT to_timestamp('x', 'yyyy')", errors.DateTimeException, "CANNOT_PARSE_TIMESTAMP"),
        ("SELECT array(1)[3]", errors.ArrayIndexOutOfBoundsException, "INVALID_ARRAY_INDEX"),
        ("SELECT raise_error('no')", errors.SparkRuntimeException, "USER_RAISED_EXCEPTION"),
        ("SELECT url_decode('%')", errors.IllegalArgumentException, "CANNOT_DECODE_URL"),
    ],
)
def test_exceptions(spark, sql, exception, name):
    with pytest.raises(exception) as raised:
        spark.sql(sql).collect()
    e = raised.value
    assert (type(e).__name__, e.getCondition()) == (exception.__name__, name)
    assert str(e).startswith(f"[{name}] ") and f" SQLSTATE: {e.getSqlState()}" in str(e)


def test_error_details(spark):
    with pytest.raises(errors.AnalysisException) as raised:
        spark.sql("SELECT 'é',\n  nope FROM range(1)")
    context = raised.value.getQueryContext()[0]
    assert (context.fragment(), context.startIndex(), context.stopIndex()) == ("nope", 14, 17)
    assert raised.value.getMessageParameters()["objectName"] == "`nope`"
    assert str(raised.value).endswith("== SQL (line 2, position 3) ==\n  nope FROM range(1)\n  ^^^^\n")
    long = f"'{'é' * 9000}' / id"  # more than fits into gRPC's trailers
    with pytest.raises(errors.NumberFormatException) as raised:
        spark.sql(f"SELECT {long} FROM range(1)").collect()
    assert "é" * 9000 in raised.value.getQueryContext()[0].fragment()


def test_a_jvm_client_gets_only_conditions_that_it_can_format(client):
    def details(sql, release):
        client_type = f"_SPARK_CONNECT_SCALA spark/{release} scala/2.13.16 jvm/17.0.15 os/linux"
        with pytest.raises(grpc.RpcError) as raised:
            list(client.execute(sql, client_type=client_type)[1])
        info = error_details_pb2.ErrorInfo()
        rpc_status.from_call(raised.value).details[0].Unpack(info)
        return info.metadata["errorClass"], json.loads(info.metadata["messageParameters"])

    name, parameters = details("SELECT * FROM nope", "4.3.0")
    assert (name, parameters["relationName"]) == ("TABLE_OR_VIEW_NOT_FOUND", "`nope`") and "searchPath" in parameters
    for sql, release, start in (
        ("SELECT * FROM nope", "5.0.0", "[TABLE_OR_VIEW_NOT_FOUND] "),
        ("CREATE INDEX i ON t (a)", "4.3.0", "[UNSUPPORTED_FEATURE] "),
    ):
        name, parameters = details(sql, release)
        assert name == "_LEGACY_ERROR_TEMP_3100" and parameters["message"].startswith(start)


def test_errors_in_running_name_their_origin(spark):
    with pytest.raises(errors.ArithmeticException) as raised:
        spark.sql("  SELECT 1 + 2 / id FROM range(1)").collect()
    assert raised.value.getQueryContext()[0].fragment() == "2 / id"
    df = spark.range(1)
    quotient, line = df.id / df.id, inspect.currentframe().f_lineno
    with pytest.raises(errors.ArithmeticException) as raised:
        df.select(quotient + 1).show()
    assert f'== DataFrame ==\n"__truediv__" was called from\n{__file__}:{line}' in str(raised.value)


def test_later_features_are_named(client):
    stream = client.execute(plan={"command": {"execute_external_command": {}}})[1]
    assert condition(lambda: stream) == "UNSUPPORTED_FEATURE"
    assert "execute_external_command" in stream.details()


def field(number, value):
    header, n = [number << 3 | 2], len(value)
    while n > 127:
        header.append(n & 127 | 128)
        n >>= 7
    return bytes([*header, n]) + value


def test_malformed_requests(client):
    deep = b""
    for _ in range(2100):
        deep = field(4, field(1, deep))  # Relation.filter.input
    execute = client.channel.unary_stream("/spark.connect.SparkConnectService/ExecutePlan")
    session = field(1, client.id.encode())
    for rest in (b"\xff", b"\x1a\x05a", b"\x18\x01", field(4, b"\xff"), field(3, b"") * 2, field(3, field(1, deep))):
        assert condition(lambda rest=rest: execute(session + rest)) == "CONNECT_INVALID_PLAN.CANNOT_PARSE"
    assert condition(lambda: execute(session)) == "CONNECT_INVALID_PLAN"
    with pytest.raises(grpc.RpcError) as raised:
        client.channel.unary_unary("/spark.connect.SparkConnectService/Nothing")(b"")
    assert raised.value.code() == grpc.StatusCode.UNIMPLEMENTED
    assert table(client.execute("SELECT 1")[1]).num_rows == 1


# ---- AnalyzePlan ----


@pytest.mark.parametrize("level", [0, 1, 2])
def test_tree_string(spark, level):
    df = spark.sql("SELECT 1 `a\nb`, 1.5 d, map('k', array(struct(1L, 2Y))) m, INTERVAL 1 DAY i, NULL n")
    plan = df._plan.to_proto(spark.client)
    assert spark.client._analyze("tree_string", plan=plan, level=level).tree_string == df.schema.treeString(level)


def test_ddl(spark):
    schema = T.StructType().add("a b", T.ArrayType(T.LongType()), False).add("c", "string", True, {"comment": "it's"})
    assert spark._to_ddl(schema) == "`a b` ARRAY<BIGINT> NOT NULL,c STRING COMMENT 'it\\'s'"
    assert spark._parse_ddl("a int") == T.StructType().add("a", "integer")


def test_explain(spark):
    def headings(mode):
        return [line for line in spark.range(3)._explain_string(mode=mode).splitlines() if line.startswith("==")]

    logical = [f"== {phase} Logical Plan ==" for phase in ("Parsed", "Analyzed", "Optimized")]
    assert headings("simple") == headings("formatted") == ["== Physical Plan =="]
    assert headings("extended") == [*logical, "== Physical Plan =="]
    assert headings("cost") == [logical[2], "== Physical Plan =="]
    assert "WholeStageCodegen" in spark.range(3)._explain_string(mode="codegen")


def test_semantics(spark):
    def df(name, factor, end=10):
        return spark.range(end).withColumn(name, F.col("id") * factor).where(F.col(name) > 1)

    assert df("a", 2).sameSemantics(df("b", 2))
    assert df("a", 2).semanticHash() == df("b", 2).semanticHash() != df("a", 3).semanticHash()
    assert not df("a", 2).sameSemantics(df("a", 2, end=11))


def test_is_local_and_input_files(spark, tmp_path):
    assert spark.sql("SHOW TABLES").isLocal() and not spark.range(1).isLocal()
    (tmp_path / "a b.csv").write_text("1\n")
    df = spark.sql(f"SELECT * FROM csv.`{tmp_path}`")
    assert df.union(df).inputFiles() == [(tmp_path / "a b.csv").as_uri()]


# ---- artifacts ----


def test_artifacts(server, client):
    begin = {"name": "pyfiles/p/b.py", "total_bytes": 4, "num_chunks": 2, "initial_chunk": chunk(b"ab")}
    corrupt = {"batch": {"artifacts": [{"name": "files/c", "data": {"data": b"c", "crc": 1}}]}}
    stored = client.upload(artifact("cache/a"), {"begin_chunk": begin}, {"chunk": chunk(b"cd")}, corrupt)
    assert stored == {"cache/a": True, "pyfiles/p/b.py": True, "files/c": False}
    assert {name: client.has(name) for name in stored} == stored
    assert client.upload(artifact("pyfiles/p/b.py", b"abcd")) == {"pyfiles/p/b.py": True}
    assert condition(lambda: client.upload(artifact("pyfiles/p/b.py"))) == "ARTIFACT_ALREADY_EXISTS"
    assert condition(lambda: client.upload({"begin_chunk": begin})) == "INVALID_ARGUMENT"
    assert condition(lambda: client.upload({"begin_chunk": begin}, {"chunk": chunk(b"cde")})) == "INVALID_ARGUMENT"
    assert client.upload(artifact("jars/a.jar")) == {"jars/a.jar": True}
    other = Client(server, client.channel)
    assert not other.has("cache/a")
    other.id = client.call("CloneSession", pb.CloneSessionRequest).new_session_id
    assert other.has("cache/a")


@pytest.mark.parametrize("name", ["", "a", "../a", "files/../a", "files/a/..", "files//a", "files/", "files/./a"])
def test_invalid_artifact_names(client, name):
    assert condition(lambda: client.upload(artifact(name))) == "INVALID_ARGUMENT"


def test_artifacts_are_limited(impatient):
    client = Client(impatient)
    assert client.upload(artifact("files/a", bytes(600))) == {"files/a": True}
    assert condition(lambda: client.upload(artifact("files/b", bytes(600)))) == "CONNECT.LIMIT_EXCEEDED"
    assert client.upload(artifact("files/b", bytes(400))) == {"files/b": True}
