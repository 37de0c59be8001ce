"""Delta commits beside a writer that, like Spark, tests that a version is free and then overwrites it."""

import json
import os
import shutil
import subprocess
import threading
import time

import pytest
import stores
from support.harness import WAIT_S, environment, until

T = "delta.`@/t`"
CREATE = f"CREATE TABLE {T} (id INT) USING delta TBLPROPERTIES (delta.checkpointInterval = 2)"
IDS = f"SELECT id FROM {T} ORDER BY id"
SPARK = json.dumps({"commitInfo": {"operation": "WRITE", "isBlindAppend": True, "engineInfo": "Apache-Spark/4.1.1"}})
UUID = "0b0e7c1e-5f0c-4c57-9d5b-3c5f6f0a1111"
SHORT_WAIT = {"spark.sparkc.delta.s3.commitWait": "1ms"}


def append(*ids):
    return ";".join(f"INSERT INTO {T} VALUES ({n})" for n in ids)


def commit(version):
    return f"t/_delta_log/{version:020}.json"


def temporary(version):
    return f"t/_delta_log/.{version:020}.json.{UUID}.tmp"


def local(directory):
    return stores.Store(directory, None, str(directory), {})


def put(store, key, text):
    store.mock.objects[key], store.mock.times[key] = text.encode(), time.time()


def shared(store):
    """Spark has written version 1."""
    store.conf |= SHORT_WAIT
    store.sql(CREATE)
    put(store, commit(1), SPARK)
    return store


def start(store, text):
    command = [stores.SPARKC, "sql", "-S", "-e", text.replace("@/", store.url + "/")]
    return subprocess.Popen(command, env=environment(store.directory), cwd=store.directory)


def test_a_commit_that_spark_renames_over_is_made_again_and_nobody_builds_on_it(tmp_path):
    store = local(tmp_path)
    store.sql(f"{CREATE}; {append(1)}")
    (tmp_path / temporary(2)).write_text(SPARK)
    writers = [start(store, append(2))]
    until("the commit", (tmp_path / commit(2)).exists)
    writers.append(start(store, f"INSERT INTO {T} SELECT max(id) + 10 FROM {T} WHERE id = 1"))
    assert store.sql(IDS) == ["1", "2"]
    assert sorted(file.name for file in tmp_path.glob("t/_delta_log/0*")) == [f"{n:020}.json" for n in range(3)]
    os.rename(tmp_path / temporary(2), tmp_path / commit(2))
    assert [writer.wait(WAIT_S) for writer in writers] == [0, 0]
    assert store.sql(IDS) == ["1", "2", "11"]


def test_the_file_of_a_dead_spark_is_removed_so_that_it_cannot_be_renamed(tmp_path):
    store = local(tmp_path)
    store.sql(CREATE)
    (tmp_path / temporary(1)).write_text(SPARK)
    os.utime(tmp_path / temporary(1), (1, 1))
    assert store.sql(f"{append(1)}; {IDS}") == ["1"]
    assert not (tmp_path / temporary(1)).exists()


@pytest.mark.nightly
def test_a_stream_waits_for_a_commit_that_may_be_replaced(tmp_path):
    local(tmp_path).program(f"""
    import os, threading
    spark.sql("{CREATE}")
    open("{commit(1)}", "w").write({SPARK!r})
    spark.sql("{append(1)}")
    seen = []
    sink = lambda rows, _: seen.extend(row.id for row in rows.collect())
    query = spark.readStream.load("@/t", "delta").writeStream.foreachBatch(sink).start()
    query.processAllAvailable()
    open("{temporary(3)}", "w").write({SPARK!r})
    threading.Timer(0.5, os.rename, ("{temporary(3)}", "{commit(3)}")).start()
    spark.sql("{append(2)}")
    query.processAllAvailable()
    query.stop()
    assert seen == [1, 2], seen
    """)


def test_a_commit_that_spark_overwrites_on_s3_is_made_again(tmp_path):
    store = shared(stores.s3(tmp_path))
    store.sql(append(2, 3, 4))  # a checkpoint now hides Spark's commit
    pending = [SPARK]

    def overwrite(_):
        if pending and commit(5) in store.mock.objects:
            put(store, commit(5), pending.pop())

    store.mock.server.interfere = overwrite
    assert store.sql(f"{append(5)}; {IDS}") == ["2", "3", "4", "5"]
    assert not pending and commit(6) in store.mock.objects


def test_a_commit_that_is_overwritten_between_listing_and_reading_is_read_again(tmp_path):
    store = shared(stores.s3(tmp_path))
    pending = [SPARK + "\n", SPARK]

    def overwrite(request):
        if pending and request.path.endswith(commit(2)) and request.command == ("GET", "PUT")[len(pending) - 1]:
            put(store, commit(2), pending.pop())

    store.mock.server.interfere = overwrite
    assert store.sql(f"{append(2)}; {IDS}") == ["2"]
    assert not pending and commit(3) in store.mock.objects


@pytest.mark.parametrize("reader", ["writer", "stream"])
@pytest.mark.nightly(one_in=2)
def test_commits_that_are_overwritten_under_several_reads_are_read_again(tmp_path, reader):
    store = shared(stores.s3(tmp_path))
    pending = [SPARK + "\n" * n for n in (4, 3, 2, 1)]

    def overwrite(request):
        is_due = reader == "writer" or (tmp_path / "started").exists()
        if pending and is_due and request.command == "GET" and request.path.endswith(commit(1)):
            put(store, commit(1), pending.pop())

    store.mock.server.interfere = overwrite
    if reader == "writer":
        assert store.sql(f"{append(2)}; {IDS}") == ["2"]
    else:
        store.sql(append(2))
        store.program("""
    rows = spark.readStream.option("startingVersion", 1).load("@/t", "delta")
    spark.read.load("@/t", "delta").count()
    open("started", "w").close()
    rows.writeStream.format("memory").queryName("seen").trigger(availableNow=True).start().awaitTermination()
    assert spark.table("seen").collect() == [(2,)]
    """)
    assert not pending


def test_a_note_that_is_rewritten_while_it_is_read_is_read_again(tmp_path):
    store = shared(stores.s3(tmp_path))
    store.sql(append(2))
    pending = [b" "]

    def change(request):
        if pending and request.command == "GET" and request.path.endswith(note := "t/_delta_log/_last_sparkc_commit"):
            put(store, note, (store.mock.objects[note] + pending.pop()).decode())

    store.mock.server.interfere = change
    assert store.sql(f"{append(3)}; {IDS}") == ["2", "3"]
    assert not pending


def test_a_commit_that_spark_renames_over_on_azure_is_made_again(tmp_path):
    store = shared(stores.azure(tmp_path))
    put(store, temporary(2), SPARK)
    listings = threading.Semaphore(2)

    def rename(request):
        is_late = f".{2:020}.json." in request.path and not listings.acquire(blocking=False)
        if is_late and store.mock.objects.pop(temporary(2), None):
            put(store, commit(2), SPARK)

    store.mock.server.interfere = rename
    assert store.sql(f"{append(2)}; {IDS}") == ["2"]
    assert commit(3) in store.mock.objects


@pytest.mark.parametrize("engine", ["sparkc/0.4.0", "delta-rs:py-1.2.1"])
def test_a_table_without_spark_pays_nothing(tmp_path, engine):
    store = stores.s3(tmp_path)
    store.sql(CREATE)
    put(store, commit(1), SPARK.replace("Apache-Spark/4.1.1", engine))
    store.sql(append(2, 3), {"spark.sparkc.delta.s3.commitWait": "300s"})
    paths = [request.path for request in store.mock.server.requests]
    assert not any("_last_sparkc_commit" in path or ".tmp%2F" in path or ".tmp/" in path for path in paths)
    assert [r.command for r in store.mock.server.requests if commit(3) in r.path] == ["PUT"]


def assert_is_detected(store, version, left):
    store.refuses(append(9), "DELTA_COMMIT_REPLACED", f"version {version} of")
    accepted = f"SET spark.sparkc.delta.acceptReplacedVersion={version}"
    store.sql(f"{accepted}; {append(version)}")
    assert store.sql(f"{append(9)}; {IDS}") == [*left, "9"]


def test_the_next_writer_detects_a_replaced_commit_also_behind_a_checkpoint(tmp_path):
    store = local(tmp_path)
    store.sql(f"{CREATE}; {append(1, 2, 3, 4)}")
    shutil.copytree(tmp_path / "t", tmp_path / "copy", copy_function=shutil.copy)
    store.sql("INSERT INTO delta.`@/copy` VALUES (5)")
    (tmp_path / commit(3)).write_text(SPARK)
    store.refuses(f"DELETE FROM {T}", "DELTA_COMMIT_REPLACED")
    (tmp_path / f"t/_delta_log/{4:020}.checkpoint.parquet").unlink()
    assert_is_detected(store, 3, "1234")


def test_the_next_writer_detects_that_the_newest_commit_is_replaced_on_s3(tmp_path):
    store = shared(stores.s3(tmp_path))
    store.sql(append(2, 3))
    put(store, commit(3), SPARK)
    assert_is_detected(store, 3, "23")


@pytest.mark.parametrize("version", [1, 3])
@pytest.mark.nightly(one_in=2)
def test_a_process_detects_that_its_own_commit_is_replaced(tmp_path, version):
    local(tmp_path).program(f"""
    import os
    spark.sql("{CREATE}")
    for n in 1, 2, 3:
        spark.sql("{append("{}")}".format(n))
    open("spark", "w").write({SPARK!r})
    os.rename("spark", "{commit(version)}")
    try:
        spark.sql("{append(4)}")
    except Exception as e:
        assert "DELTA_COMMIT_REPLACED" in str(e), e
    assert not os.path.exists("{commit(4)}")
    """)


def test_a_table_that_commits_through_dynamodb_is_refused(tmp_path):
    store = shared(stores.s3(tmp_path))
    store.sql(append(2))
    put(store, f"t/_delta_log/.tmp/{1:020}.json.{UUID}", SPARK)
    before = set(store.mock.objects)
    store.refuses(append(3), "DynamoDB", "Version 1 of")
    assert set(store.mock.objects) == before and store.sql(IDS) == ["2"]


@pytest.mark.parametrize("version", [2, 3])
def test_the_stored_trail_is_understood(tmp_path, version):
    store, sample = stores.s3(tmp_path), stores.ROOT / "tests/compat/delta-trail"
    for file in filter(os.path.isfile, sample.rglob("*")):
        store.mock.objects[f"t/{file.relative_to(sample)}"] = file.read_bytes()
    assert store.sql(IDS) == ["2", "3"]
    put(store, commit(version), SPARK)
    store.refuses(append(4), "DELTA_COMMIT_REPLACED", f"version {version} of")
