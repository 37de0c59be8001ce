"""The micro-batch loop, with the rate and socket sources and the memory, console and noop sinks."""

import contextlib
import json
import re
import socket
from urllib.request import urlopen

import pytest
from pyspark.errors import AnalysisException, PySparkException, StreamingQueryException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F
from server import connect_server
from support.harness import WAIT_S, until
from support.ports import reserved_port


def numbers(spark, rows=3, **options):
    return spark.readStream.format("rate-micro-batch").options(rowsPerBatch=rows, **options).load()


def run(writer):
    query = writer.trigger(availableNow=True).start()
    assert query.awaitTermination(WAIT_S)
    return query


def into_memory(df, name="sink"):
    return df.writeStream.format("memory").queryName(name)


@pytest.fixture
def listener():
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(WAIT_S)
        yield server


def lines(spark, listener, **options):
    return spark.readStream.format("socket").options(host="127.0.0.1", port=listener.getsockname()[1], **options).load()


def test_a_batch_reaches_the_view_and_the_progress_report(anywhere):
    df = numbers(anywhere, startTimestamp=1500, numPartitions=2).select(F.unix_millis("timestamp"), "value")
    progress = run(into_memory(df.where("value <> 1"))).lastProgress
    assert sorted(anywhere.table("sink").collect()) == [(1500, 0), (1500, 2)]
    assert (progress.batchId, progress.numInputRows, progress.sink.numOutputRows) == (0, 3, 2)
    assert json.loads(progress.sources[0].endOffset) == {"offset": 3, "timestamp": 2500}


def test_a_query_resumes_and_repeats_an_uncommitted_batch_with_its_time(spark, tmp_path):
    def start():
        df = numbers(spark).select("value", F.unix_millis(F.current_timestamp()).alias("now"))
        writer = df.writeStream.option("checkpointLocation", str(tmp_path / "checkpoint"))
        return writer.format("parquet").option("path", str(tmp_path / "out")).trigger(once=True).start()

    first = start()
    first.awaitTermination(WAIT_S)
    (tmp_path / "checkpoint/offsets/1").write_text('v1\n{"batchTimestampMs":77}\n{"offset":5,"timestamp":0}')
    second = start()
    second.awaitTermination(WAIT_S)
    rows = sorted(spark.read.parquet(str(tmp_path / "out")).collect())
    assert [r.value for r in rows] == [0, 1, 2, 3, 4] and [r.now for r in rows[3:]] == [77, 77]
    assert first.id == second.id and first.runId != second.runId


def test_rate_continues_from_the_time_in_its_checkpoint(spark, tmp_path):
    (tmp_path / "out").mkdir()
    (tmp_path / "c/sources/0").mkdir(parents=True)
    (tmp_path / "c/offsets").mkdir()
    (tmp_path / "c/sources/0/0").write_text("v1\n1000")
    (tmp_path / "c/metadata").write_text('{"id":"00000000-0000-4000-8000-000000000000"}')
    (tmp_path / "c/offsets/0").write_text("v1\n{}\n3")
    df = spark.readStream.format("rate").options(rowsPerSecond=4, rampUpTime="1s").load()
    writer = df.select("value", F.unix_millis("timestamp")).writeStream.trigger(once=True).format("json")
    writer.start(str(tmp_path / "out"), checkpointLocation=str(tmp_path / "c")).awaitTermination(WAIT_S)
    rows = sorted(tuple(r)[::-1] for r in spark.read.json(str(tmp_path / "out")).collect())
    assert rows == [(value, 1000 + 300 * value) for value in range(10)]


def test_old_batches_and_reports_are_dropped(spark, tmp_path):
    spark.conf.set("spark.sql.streaming.minBatchesToRetain", 2)
    spark.conf.set("spark.sql.streaming.numRecentProgressUpdates", 3)
    spark.conf.set("spark.sql.streaming.checkpointLocation", str(tmp_path))
    query = numbers(spark).writeStream.format("noop").queryName("q").start()
    until("ten batches", lambda: query.lastProgress and query.lastProgress.batchId >= 10)
    query.stop()
    ids = [p.batchId for p in query.recentProgress]
    assert ids == list(range(ids[0], ids[0] + 3))
    assert len(list((tmp_path / "q/commits").iterdir())) == 3 and query.exception() is None


def test_sources_are_counted_apart_and_join_static_rows(spark, people):
    both = numbers(spark, 2).union(numbers(spark, 4))
    query = run(into_memory(both.join(people, both.value == people.id).select("name")))
    assert sorted(r.name for r in spark.table("sink").collect()) == ["ann", "ann", "bob", "cy"]
    assert [s.numInputRows for s in query.lastProgress.sources] == [2, 4]


def test_a_socket_gives_whole_lines(spark, listener):
    query = into_memory(lines(spark, listener, includeTimestamp=True)).start()
    view = spark.table("sink")
    with listener.accept()[0] as connection:
        connection.sendall("a\r\n\nné".encode()[:-1])
        until("two lines", lambda: view.count() == 2)
        connection.sendall("é\nlast".encode()[1:])
    until("four lines", lambda: view.count() == 4)
    query.stop()
    assert [r.value for r in view.where("timestamp IS NOT NULL").collect()] == ["a", "", "né", "last"]


def test_a_socket_without_a_server_fails_the_query(spark):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        query = into_memory(lines(spark, closed)).start()
        with pytest.raises(StreamingQueryException, match="cannot connect: Connection refused"):
            query.awaitTermination(WAIT_S)


def test_a_failed_batch_is_not_committed(spark, tmp_path):
    writer = numbers(spark).selectExpr("1 / value").writeStream.format("noop")
    with pytest.raises(StreamingQueryException, match="DIVIDE_BY_ZERO"):
        run(writer.option("checkpointLocation", str(tmp_path)))
    assert (tmp_path / "offsets/0").exists() and not (tmp_path / "commits/0").exists()


def test_a_checkpoint_must_fit_the_query(spark, tmp_path):
    run(numbers(spark).writeStream.format("noop").option("checkpointLocation", str(tmp_path)))
    with pytest.raises(PySparkException, match="it has 1 sources, but the query has 2"):
        run(
            numbers(spark)
            .union(numbers(spark, 4))
            .writeStream.format("noop")
            .option("checkpointLocation", str(tmp_path))
        )
    with pytest.raises(PySparkException, match="does not support recovering"):
        run(into_memory(numbers(spark)).option("checkpointLocation", str(tmp_path)))
    assert not spark.catalog.tableExists("sink")


def test_a_new_checkpoint_cannot_drop_rows_into_an_old_output(spark, tmp_path):
    writer = numbers(spark).writeStream.option("path", str(tmp_path / "out"))
    run(writer.option("checkpointLocation", str(tmp_path / "first")))
    for _ in range(2):
        with pytest.raises(PySparkException, match="already has 1 batches, more than this checkpoint has run"):
            run(writer.option("checkpointLocation", str(tmp_path / "second")))


def test_batch_actions_refuse_a_stream(spark, tmp_path):
    df = numbers(spark)
    assert df.isStreaming and df.select("value").isStreaming and not spark.range(1).isStreaming
    for action in df.collect, df.count, df.show, lambda: df.write.json(str(tmp_path / "out")):
        with pytest.raises(AnalysisException, match=r"must be executed with writeStream.start\(\)"):
            action()


@pytest.mark.parametrize(
    ("source", "options", "words"),
    [
        ("rate", {"rowsPerSecond": "-1"}, "rowsPerSecond of the rate source must be an integer"),
        ("rate", {"rampUpTime": "soon"}, "must be a duration"),
        ("rate-micro-batch", {}, "rowsPerBatch .* must be specified"),
        ("socket", {"host": "127.0.0.1"}, "port .* must be specified"),
    ],
)
def test_a_wrong_option_is_named(spark, source, options, words):
    with pytest.raises(PySparkException, match=words):
        spark.readStream.format(source).options(**options).load().printSchema()


def test_an_active_query_has_metrics():
    port = reserved_port()

    def samples():
        with contextlib.suppress(OSError), urlopen(f"http://127.0.0.1:{port}/metrics", timeout=WAIT_S) as page:
            return dict(re.findall(r'^sparkc_streaming_(\w+)\{name="m",id="[^"]+"\} (\S+)', page.read().decode(), re.M))
        return {}

    with connect_server(
        "--master", "local[1]", "--conf", "spark.ui.enabled=true", "--conf", f"spark.ui.port={port}"
    ) as s:
        spark = SparkSession.builder.remote(s.url).create()
        keys = numbers(spark, startTimestamp=9000).withWatermark("timestamp", "2 seconds").dropDuplicates(["value"])
        query = keys.writeStream.format("noop").queryName("m").trigger(processingTime="100000 days").start()
        until("the first batch", lambda: query.lastProgress and samples())
        expected = {"input_rows_total": 3, "state_rows": 3, "watermark_seconds": 7, "batch_duration_seconds_count": 1}
        assert {name: float(samples()[name]) for name in expected} == expected
        query.stop()
        assert not samples()
        spark.stop()


@pytest.mark.nightly
def test_the_console_prints_as_spark_does(sandbox):
    output = sandbox.submit("""
from pyspark.sql import SparkSession
df = SparkSession.builder.getOrCreate().readStream.format("rate-micro-batch").option("rowsPerBatch", 2).load()
df.select("value").writeStream.format("console").option("numRows", 1).trigger(once=True).start().awaitTermination()
""")
    rule = "-" * 43
    table = "+-----+\n|value|\n+-----+\n|    0|\n+-----+\nonly showing top 1 row\n"
    assert output.stdout == f"{rule}\nBatch: 0\n{rule}\n{table}"
