"""The file and table sources and sinks, their logs, and the checkpoint's."""

import json
import os
import shutil
import sys
import time

import pytest
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from server import ROOT, connect_server
from support.harness import WAIT_S

sys.path.append(str(ROOT / "tests/support"))
from mock_s3 import MockS3


def put(directory, name, *numbers, age_s=0):
    """Newer than the files of smaller numbers, and whole when it appears."""
    path = directory / name
    path.parent.mkdir(parents=True, exist_ok=True)
    hidden = path.with_name(".new")
    hidden.write_text("".join(f"{n}\n" for n in numbers))
    os.utime(hidden, (0, 1_700_000_000 + numbers[0] - age_s))
    hidden.rename(path)


def fill(directory, numbers):
    for n in numbers:
        put(directory, f"{n}.csv", n)


def stream(spark, path, schema="n int", **options):
    return spark.readStream.schema(schema).options(**options).csv(str(path))


def writer(df, root):
    return df.writeStream.option("checkpointLocation", f"{root}/checkpoint").trigger(availableNow=True)


def finish(query):
    assert query.awaitTermination(WAIT_S)
    return query


def copy(spark, root, **options):
    return finish(writer(stream(spark, f"{root}/in", **options), root).start(f"{root}/out"))


def rows(df):
    return sorted(tuple(row) for row in df.collect())


def output(spark, root):
    return [row[0] for row in rows(spark.read.parquet(f"{root}/out"))]


def names(directory):
    return sorted(name for name in os.listdir(directory) if not name.startswith("."))


def sizes(query):
    return [progress.numInputRows for progress in query.recentProgress]


def test_a_restarted_query_reads_only_new_files(anywhere, tmp_path):
    fill(tmp_path / "in", range(3))
    first = copy(anywhere, tmp_path, maxFilesPerTrigger=2)
    put(tmp_path / "in", "a b%41é+.csv", 3, 4)
    second = copy(anywhere, tmp_path)
    assert (sizes(first), sizes(second), second.id) == ([2, 1], [2], first.id)
    assert sum(sizes(copy(anywhere, tmp_path))) == 0
    assert output(anywhere, tmp_path) == [0, 1, 2, 3, 4]
    version, entry = (tmp_path / "checkpoint/sources/0/2").read_text().split("\n")
    path = f"file://{tmp_path}/in/a%20b%2541é+.csv".replace("[", "%5B").replace("]", "%5D")
    assert (version, json.loads(entry)) == ("v1", {"path": path, "timestamp": 1_700_000_003_000, "batchId": 2})
    assert (tmp_path / "checkpoint/offsets/2").read_text().endswith('}\n{"logOffset":2}')
    assert (tmp_path / "checkpoint/commits/2").read_text() == 'v1\n{"nextBatchWatermarkMs":0}'


@pytest.mark.parametrize(
    ("options", "batches"),
    [
        ({"maxBytesPerTrigger": 5}, [[0, 1], [2]]),
        ({"maxBytesPerTrigger": 1}, [[0], [1], [2]]),
        ({"maxFilesPerTrigger": 2, "latestFirst": True}, [[1, 2], [0]]),
        ({"pathGlobFilter": "[02].csv"}, [[0, 2]]),
    ],
)
def test_limits_and_order(spark, tmp_path, options, batches):
    fill(tmp_path / "in", range(3))
    copy(spark, tmp_path, **options)
    log = tmp_path / "checkpoint/sources/0"
    entries = [(log / name).read_text().split("\n")[1:] for name in names(log)]
    assert [sorted(json.loads(line)["timestamp"] // 1000 % 10 for line in lines) for lines in entries] == batches
    assert output(spark, tmp_path) == sorted(n for batch in batches for n in batch)


def test_old_files_and_known_names_are_left_out(spark, tmp_path):
    options = {"maxFileAge": "1h", "fileNameOnly": True, "recursiveFileLookup": True}
    put(tmp_path / "in", "a.csv", 1)
    copy(spark, tmp_path, **options)
    put(tmp_path / "in", "old.csv", 2, age_s=7200)
    put(tmp_path / "in", "again/a.csv", 3)
    put(tmp_path / "in", "again/late.csv", 4, age_s=60)
    copy(spark, tmp_path, **options)
    assert output(spark, tmp_path) == [1, 4]


def test_a_file_from_the_future_does_not_make_others_old(spark, tmp_path):
    put(tmp_path / "in", "future.csv", 1, age_s=-2_000_000_000)
    copy(spark, tmp_path)
    put(tmp_path / "in", "present.csv", 2)
    copy(spark, tmp_path)
    assert output(spark, tmp_path) == [1, 2]


def test_the_watermark_policy_of_the_first_run_stays(spark, tmp_path):
    key = "spark.sql.streaming.multipleWatermarkPolicy"
    for n, policy in enumerate(["max", "min"]):
        spark.conf.set(key, policy)
        fill(tmp_path / "in", [100 + n])
        source = stream(spark, tmp_path / "in").selectExpr("timestamp_seconds(n) AS t")
        both = source.withWatermark("t", "1 second").union(source.withWatermark("t", "50 seconds"))
        finish(writer(both, tmp_path).start(f"{tmp_path}/out"))
    assert json.loads((tmp_path / "checkpoint/offsets/1").read_text().split("\n")[1])["conf"][key] == "max"
    assert (tmp_path / "checkpoint/commits/1").read_text() == 'v1\n{"nextBatchWatermarkMs":100000}'


def test_partitions_that_appear_later_and_a_query_on_the_output(spark, tmp_path):
    (tmp_path / "in").mkdir()
    df = stream(spark, tmp_path / "in", "n int, p string", mode="FAILFAST")
    first = df.writeStream.partitionBy("p").start(str(tmp_path / "out"), checkpointLocation=str(tmp_path / "first"))
    put(tmp_path / "in", "p=a b/1.csv", 1)
    put(tmp_path / "in", "p=c%3Ad/2.csv", 2)
    first.processAllAvailable()
    first.stop()
    written = next((tmp_path / "out/p=a b").iterdir())
    shutil.copy(written, written.with_name("part-uncommitted.parquet"))
    downstream = spark.readStream.schema("p string, n int").parquet(str(tmp_path / "out"))
    finish(writer(downstream, tmp_path).format("json").start(str(tmp_path / "json")))
    (tmp_path / "out").rename(tmp_path / "moved")
    expected = [(1, "a b"), (2, "c:d")]
    assert rows(spark.read.json(str(tmp_path / "json"))) == rows(spark.read.load(str(tmp_path / "moved"))) == expected
    spark.conf.set("spark.sql.streaming.fileStreamSink.ignoreMetadata", "true")
    assert spark.read.load(str(tmp_path / "moved")).count() == 3


def test_text_globs_inference_and_file_names(spark, tmp_path):
    put(tmp_path / "in", "a/1.csv", 1)
    put(tmp_path / "in", "b/2.txt", 2)
    df = spark.readStream.text(f"{tmp_path}/in/*/*.txt").select("value", "_metadata.file_name")
    finish(writer(df, tmp_path).start(f"{tmp_path}/out"))
    assert rows(spark.read.load(f"{tmp_path}/out")) == [("2", "2.txt")]
    with pytest.raises(PySparkException, match="Schema must be specified"):
        spark.readStream.load(f"{tmp_path}/out").collect()
    spark.conf.set("spark.sql.streaming.schemaInference", "true")
    assert spark.readStream.load(f"{tmp_path}/out").columns == ["value", "file_name"]


def test_logs_are_compacted_and_purged(spark, tmp_path):
    spark.conf.set("spark.sql.streaming.minBatchesToRetain", "2")
    for kind in "fileSource", "fileSink":
        spark.conf.set(f"spark.sql.streaming.{kind}.log.compactInterval", "3")
        spark.conf.set(f"spark.sql.streaming.{kind}.log.cleanupDelay", "0")
    fill(tmp_path / "in", range(7))
    copy(spark, tmp_path, maxFilesPerTrigger=1)
    spark.conf.set("spark.sql.streaming.fileSink.log.compactInterval", "4")
    fill(tmp_path / "in", range(7, 10))
    copy(spark, tmp_path, maxFilesPerTrigger=1)
    for log in "checkpoint/sources/0", "out/_spark_metadata":
        assert names(tmp_path / log) == ["5.compact", "6", "7", "8.compact", "9"]
    assert set(names(tmp_path / "checkpoint/offsets")) <= {"7", "8", "9"}
    assert output(spark, tmp_path) == list(range(10))


@pytest.mark.parametrize("lost", [1, 2, 3])
def test_a_batch_that_ended_early_is_written_once(spark, tmp_path, lost):
    fill(tmp_path / "in", range(2))
    copy(spark, tmp_path, maxFilesPerTrigger=1)
    for log in ["checkpoint/commits", "out/_spark_metadata", "checkpoint/offsets"][:lost]:
        (tmp_path / log / "1").rename(tmp_path / log / ".1.crc")
    fill(tmp_path / "in", [2])
    copy(spark, tmp_path, maxFilesPerTrigger=1)
    assert output(spark, tmp_path) == [0, 1, 2]
    assert not list(tmp_path.rglob("*.crc"))


def test_a_cached_batch_has_only_its_own_files(spark, tmp_path):
    def append(df, batch):
        df.persist()
        df.selectExpr(f"{batch} AS batch", "n").write.mode("append").parquet(f"{tmp_path}/out")

    fill(tmp_path / "in", range(3))
    finish(writer(stream(spark, tmp_path / "in", maxFilesPerTrigger=1), tmp_path).foreachBatch(append).start())
    assert rows(spark.read.load(f"{tmp_path}/out")) == [(0, 0), (1, 1), (2, 2)]


def test_a_file_that_is_gone_when_its_batch_is_repeated(spark, tmp_path):
    fill(tmp_path / "in", range(2))
    copy(spark, tmp_path)
    for name in "checkpoint/commits/0", "out/_spark_metadata/0", "in/0.csv":
        (tmp_path / name).unlink()
    with pytest.raises(PySparkException, match=r"0\.csv: the file no longer exists"):
        copy(spark, tmp_path)
    copy(spark, tmp_path, ignoreMissingFiles=True)
    assert output(spark, tmp_path) == [1]


def test_a_new_output_directory_for_an_old_checkpoint(spark, tmp_path):
    spark.conf.set("spark.sql.streaming.fileSink.log.compactInterval", "2")
    fill(tmp_path / "in", range(4))
    copy(spark, tmp_path, maxFilesPerTrigger=1)
    shutil.rmtree(tmp_path / "out")
    fill(tmp_path / "in", [4])
    copy(spark, tmp_path)
    assert (output(spark, tmp_path), names(tmp_path / "out/_spark_metadata")) == ([4], ["3.compact", "4"])


@pytest.mark.parametrize(
    ("name", "text", "message"),
    [
        ("metadata", "{}", "no query ID"),
        ("metadata", None, "missing"),
        ("offsets/1", "", "empty"),
        ("offsets/1", "v9\n{}\n-", "version 9"),
        ("offsets/1", 'v1\n{"batchWater', "JSON"),
        ("offsets/1", 'v1\n{}\n{"other":1}', "not an offset of a file source"),
        ("offsets/1", None, "missing"),
        ("commits/1", "\0\0\0", "not a version"),
        ("sources/0/0", "v1\n{}", "does not describe a file"),
        ("sources/0/0", None, "missing"),
        ("sources/0/1", None, "missing"),
    ],
)
def test_a_corrupt_checkpoint_is_refused(spark, tmp_path, name, text, message):
    fill(tmp_path / "in", range(2))
    copy(spark, tmp_path, maxFilesPerTrigger=1)
    (tmp_path / "checkpoint" / name).unlink()
    if text is not None:
        (tmp_path / "checkpoint" / name).write_text(text)
    with pytest.raises(PySparkException, match=f"Cannot use the checkpoint.*{message}"):
        copy(spark, tmp_path)


def test_a_checkpoint_and_an_output_have_one_writer(spark, tmp_path):
    fill(tmp_path / "in", [0])

    def start(session, checkpoint, out):
        df = stream(session, tmp_path / "in")
        return df.writeStream.start(str(tmp_path / out), checkpointLocation=str(tmp_path / checkpoint))

    query = start(spark, "checkpoint", "out")
    with connect_server("--master", "local[1]") as server:
        other = SparkSession.builder.remote(server.url).create()
        for places in ("checkpoint", "elsewhere"), ("another", "out"):
            with pytest.raises(PySparkException, match="CONCURRENT_STREAM_LOG_UPDATE"):
                start(other, *places)
        other.stop()
    query.processAllAvailable()
    query.stop()
    assert output(spark, tmp_path) == [0]


def test_every_record_is_written_once_although_the_driver_is_killed(spark, tmp_path):
    fill(tmp_path / "in", range(60))
    logs = ["checkpoint/sources/0", "checkpoint/offsets", "out/_spark_metadata", "checkpoint/commits"]
    for round_ in range(8):
        awaited = tmp_path / logs[round_ % 4] / str(round_ * 5 + 1)
        with connect_server("--master", "local[1]") as server:
            doomed = SparkSession.builder.remote(server.url).create()
            doomed.client.set_retry_policies([])
            writer(stream(doomed, tmp_path / "in", maxFilesPerTrigger=1), tmp_path).start(f"{tmp_path}/out")
            deadline = time.monotonic() + WAIT_S
            while not awaited.exists() and time.monotonic() < deadline:
                time.sleep(0.0005)
            server.kill()
            doomed.stop()
        assert awaited.exists()
        committed = output(spark, tmp_path)
        assert committed == list(range(len(committed)))
    copy(spark, tmp_path)
    assert output(spark, tmp_path) == list(range(60))


@pytest.mark.parametrize("how", ["delete", "archive"])
def test_clean_source(spark, tmp_path, how):
    fill(tmp_path / "in", range(2))
    copy(spark, tmp_path, maxFilesPerTrigger=1, cleanSource=how, sourceArchiveDir=str(tmp_path / "old"))
    assert (output(spark, tmp_path), names(tmp_path / "in")) == ([0, 1], [])
    assert len(list(tmp_path.glob(f"old{tmp_path}/in/*.csv"))) == (2 if how == "archive" else 0)


def test_what_is_refused(spark, tmp_path):
    fill(tmp_path / "in", [0])
    for options in (
        {"maxFilesPerTrigger": 0},
        {"maxFilesPerTrigger": 1, "maxBytesPerTrigger": 1},
        {"maxFileAge": "soon"},
        {"modifiedAfter": "2020-01-01T00:00:00"},
        {"cleanSource": "archive", "sourceArchiveDir": str(tmp_path / "in/old")},
    ):
        with pytest.raises(PySparkException, match=f"INVALID_STREAMING_OPTION.*{list(options)[-1]}"):
            copy(spark, tmp_path, **options)
    with pytest.raises(PySparkException, match="PATH_NOT_FOUND"):
        copy(spark, tmp_path / "nowhere")
    with pytest.raises(PySparkException, match="UNSUPPORTED_DATASOURCE"):
        writer(stream(spark, tmp_path / "in"), tmp_path).outputMode("update").start(f"{tmp_path}/out")


def test_a_query_may_not_read_what_it_writes(spark, tmp_path):
    fill(tmp_path / "in", [0])

    def start(out, checkpoint):
        query = writer(stream(spark, tmp_path / "in", recursiveFileLookup=True), tmp_path)
        return query.start(f"{tmp_path}/{out}", checkpointLocation=f"{tmp_path}/{checkpoint}")

    for places in ("in", "checkpoint"), ("in/below", "checkpoint"), ("out", "other/../in/"):
        with pytest.raises(PySparkException, match="would read it as input"):
            start(*places)
    assert (names(tmp_path), names(tmp_path / "in")) == (["in"], ["0.csv"])
    finish(start("out", "in/_checkpoint"))
    finish(start("out", "in/_checkpoint"))
    assert output(spark, tmp_path) == [0]


def test_a_refused_query_hides_no_files(spark, tmp_path):
    fill(tmp_path / "in", [0])
    spark.range(2).write.parquet(f"{tmp_path}/out")
    with pytest.raises(PySparkException, match="checkpointLocation"):
        stream(spark, tmp_path / "in").writeStream.start(f"{tmp_path}/out")
    assert output(spark, tmp_path) == [0, 1]


def test_locations_may_be_file_uris(spark, tmp_path):
    for n, root in enumerate([f"file://{tmp_path}", tmp_path, f"file:{tmp_path}/."]):
        fill(tmp_path / "in", [n])
        copy(spark, root)
    assert output(spark, tmp_path) == [0, 1, 2]
    with pytest.raises(PySparkException, match="cannot specify a host"):
        writer(stream(spark, tmp_path / "in"), tmp_path).start(f"file:/{tmp_path}/out")


def test_from_table_to_table(spark, tmp_path):
    spark.sql("CREATE TABLE events (n INT, p STRING) USING json PARTITIONED BY (p)")
    spark.sql("CREATE TABLE flipped (p STRING, n INT) USING csv CLUSTERED BY (n) INTO 2 BUCKETS")
    for n, p in (1, "a"), (2, "b"):
        spark.sql(f"INSERT INTO events VALUES ({n}, '{p}')")
        finish(writer(spark.readStream.table("events"), tmp_path / "a").partitionBy("p").toTable("created"))
        finish(writer(spark.readStream.table("created"), tmp_path / "b").toTable("flipped"))
    assert rows(spark.table("created")) == [(1, "a"), (2, "b")]
    assert rows(spark.table("flipped")) == [("a", 1), ("b", 2)]
    with pytest.raises(PySparkException, match="no column n of the type INT"):
        writer(spark.readStream.table("events").selectExpr("p", "'x' n"), tmp_path).toTable("flipped")


def test_a_table_takes_strings_of_any_length_narrower_numbers_and_fewer_columns(spark, tmp_path):
    spark.sql("CREATE TABLE wide (n BIGINT, c CHAR(3), names ARRAY<VARCHAR(9)>, more DATE, v VARCHAR(2)) USING parquet")
    fill(tmp_path / "in", [7])
    columns = stream(spark, tmp_path / "in").selectExpr("'long' v", "n", "string(n) c", "array('a') names")
    finish(writer(columns, tmp_path).toTable("wide"))
    assert rows(spark.table("wide")) == [(7, "7  ", ["a"], None, "long")]
    with pytest.raises(PySparkException, match="it has no column other"):
        writer(columns.withColumnRenamed("n", "other"), tmp_path).toTable("wide")


def test_a_view_of_a_stream_is_a_source(spark, tmp_path):
    fill(tmp_path / "in", [1, 2])
    stream(spark, tmp_path / "in").createOrReplaceTempView("lines")
    spark.sql("CREATE TEMP VIEW doubled AS SELECT 2 * n AS n FROM lines")
    finish(writer(spark.readStream.table("doubled"), tmp_path).start(f"{tmp_path}/out"))
    assert output(spark, tmp_path) == [2, 4]
    spark.range(1).createOrReplaceTempView("lines")
    with pytest.raises(PySparkException, match="that does not read a stream"):
        spark.readStream.table("lines").collect()


def test_an_output_without_rows_has_its_columns(spark, tmp_path):
    for n, expected in (1, []), (2, []), (10, [10]):
        fill(tmp_path / "in", [n])
        finish(writer(stream(spark, tmp_path / "in").where("n > 9"), tmp_path).start(f"{tmp_path}/out"))
        assert output(spark, tmp_path) == expected


@pytest.mark.parametrize(
    ("pattern", "is_allowed"), [("*.csv", True), ("{a,b}/*", True), ("*", False), ("{a,d*}/*", False)]
)
def test_an_archive_may_lie_beside_a_pattern_that_cannot_match_it(spark, tmp_path, pattern, is_allowed):
    put(tmp_path / "in", "1.csv", 1)
    put(tmp_path / "in", "a/1.csv", 1)
    archive = tmp_path / "in/done"

    def run():
        source = stream(spark, tmp_path / "in" / pattern, cleanSource="archive", sourceArchiveDir=str(archive))
        finish(writer(source, tmp_path).start(f"{tmp_path}/out"))

    if not is_allowed:
        with pytest.raises(PySparkException, match="would be read again"):
            run()
        return
    run()
    run()
    assert (output(spark, tmp_path), len(list(archive.rglob("1.csv")))) == ([1], 1)


@pytest.mark.nightly
def test_files_that_are_replaced_under_a_running_query_are_read_as_they_are_now(spark, tmp_path):
    def replace_files(batch, number):
        batch.write.parquet(f"{tmp_path}/out", "append")
        if number == 0:
            (tmp_path / "rates/0.csv").write_text("0,10\n1,200\n5,500\n")
        if number == 1:
            (tmp_path / "in/2.csv").write_text("1\n5\n")

    fill(tmp_path / "in", [0, 1, 2])
    (tmp_path / "rates").mkdir()
    (tmp_path / "rates/0.csv").write_text("0,1\n1,2\n")
    rates = spark.read.schema("n int, rate int").csv(f"{tmp_path}/rates")
    priced = stream(spark, tmp_path / "in", maxFilesPerTrigger=1).join(rates, "n").select("rate")
    finish(writer(priced, tmp_path).foreachBatch(replace_files).start())
    assert output(spark, tmp_path) == [1, 200, 200, 500]
    os.utime(tmp_path / "in/2.csv", (0, 1_700_000_002))
    query = priced.writeStream.format("memory").queryName("priced").start()
    query.processAllAvailable()
    (tmp_path / "rates/0.csv").write_text("3,30\n")
    fill(tmp_path / "in", [3])
    query.processAllAvailable()
    query.stop()
    assert rows(spark.table("priced")) == [(10,), (30,), (200,), (200,), (500,)]


def test_everything_on_an_object_store(spark):
    s3 = MockS3()
    for key, value in {
        "endpoint": s3.url,
        "access.key": "id",
        "secret.key": "key",
        "path.style.access": "true",
    }.items():
        spark.conf.set(f"fs.s3a.{key}", value)
    for n in range(2):
        s3.objects[f"in/{n}.csv"] = b"%d\n" % n
        copy(spark, "s3a://bucket")
    del s3.objects["checkpoint/commits/1"], s3.objects["out/_spark_metadata/1"]
    assert output(spark, "s3a://bucket") == [0]
    copy(spark, "s3a://bucket")
    assert output(spark, "s3a://bucket") == [0, 1]


def test_a_restart_removes_the_log_entries_that_a_killed_query_had_begun(spark, tmp_path):
    fill(tmp_path / "in", [1])
    copy(spark, tmp_path)
    for log in "checkpoint/offsets", "checkpoint/commits", "checkpoint/sources/0", "out/_spark_metadata":
        (tmp_path / log / ".1.0123456789abcdef.tmp").write_text("v1")
    fill(tmp_path / "in", [2])
    copy(spark, tmp_path)
    assert (output(spark, tmp_path), list(tmp_path.rglob("*.tmp"))) == ([1, 2], [])
