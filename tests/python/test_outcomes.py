"""A statement that has committed says so, whatever happens next. test_catalog_faults.py fails the catalogs' calls."""

import json
import sys

import pytest
from delta.connect import DeltaTable
from observed import Application
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from server import ROOT, connect_server
from support.harness import until
from support.ports import reserved_port

sys.path.append(str(ROOT / "tests/support"))
from mock_iceberg_rest import MockIcebergRest, is_commit, refusal
from mock_server import MockServer
from test_iceberg_rest import T, attach, column, ids, once

SNAPSHOTS = 6000


def test_an_interruption_during_the_commit(spark, tmp_path):
    rest = MockIcebergRest(f"file://{tmp_path}")
    rest.namespaces["db",] = {}
    attach(spark, rest.url)
    spark.sql(f"CREATE TABLE {T} USING iceberg AS SELECT 1 id")

    def interrupt(request):
        reply = rest.answer(request)
        assert spark.interruptAll()
        return reply

    once(rest, interrupt)
    try:
        spark.sql(f"INSERT INTO {T} VALUES (2)")
    except PySparkException as e:
        assert e.getCondition() == "COMMIT_STATE_UNKNOWN"  # if it gave up waiting for the reply
    assert ids(spark) == [1, 2]


@pytest.mark.parametrize("kind", ["rest", "hadoop"])
@pytest.mark.nightly(one_in=2)
def test_a_long_history_fits_a_small_driver(tmp_path, kind):
    """With a REST catalog also after lost races, each of which loads the metadata again."""
    lost = []

    def answer(request):
        if is_commit(request) and len(lost) < 3:
            lost.append(request)
            return refusal(409, "CommitFailed")
        for update in json.loads(request.body)["updates"] if is_commit(request) else []:
            if snapshot := update.get("snapshot"):
                metadata["snapshots"].append(snapshot)
                metadata["last-sequence-number"] = snapshot["sequence-number"]
                metadata["current-snapshot-id"] = metadata["refs"]["main"]["snapshot-id"] = snapshot["snapshot-id"]
        table = {"metadata-location": str(file), "metadata": metadata}
        return 200, json.dumps(table if "/tables/" in request.path else {"defaults": {}, "overrides": {}})

    with connect_server("--master", "local[1]", "--driver-memory", "64m") as server:
        spark = SparkSession.builder.remote(server.url).create()
        name = f"iceberg.`{tmp_path}/t`"
        spark.sql(f"CREATE TABLE {name} USING iceberg AS SELECT 1 id")
        file = tmp_path / "t/metadata/v1.metadata.json"
        metadata = json.loads(file.read_text())
        metadata["snapshots"][:0] = [metadata["snapshots"][0] | {"snapshot-id": n} for n in range(1, SNAPSHOTS)]
        file.write_text(json.dumps(metadata))
        if kind == "rest":
            attach(spark, MockServer(answer).url)
            name = T
        spark.sql(f"INSERT INTO {name} VALUES (2)")
        spark.sql(f"DELETE FROM {name} WHERE id = 1")
        assert ids(spark, name) == [2] and len(lost) == (3 if kind == "rest" else 0)
        spark.stop()


def test_a_failed_checkpoint_is_no_failed_merge(spark, tmp_path):
    name = f"delta.`{tmp_path}`"
    spark.sql(f"CREATE TABLE {name} USING delta TBLPROPERTIES (delta.checkpointInterval = 1) AS SELECT 1 id")
    (tmp_path / "_delta_log/_last_checkpoint/in-the-way").mkdir(parents=True)
    merge = f"MERGE INTO {name} t USING (SELECT 2 id) s ON t.id = s.id WHEN NOT MATCHED THEN INSERT *"
    assert column(spark, merge, 3) == [1]
    (tmp_path / "_delta_log/_last_checkpoint/in-the-way").rmdir()
    (tmp_path / "_delta_log/_last_checkpoint").rmdir()
    assert ids(spark, name) == [1, 2]


def test_no_job_follows_the_commit_of_a_deltatable(tmp_path):
    """It could fail or be cancelled. SQL returns its counts without one, so both must run as many jobs."""
    port = reserved_port()
    with connect_server("--conf", f"spark.ui.port={port}", "--conf", "spark.ui.enabled=true") as server:
        app = Application(server, port, True)
        spark = app.spark

        def jobs_until_now(tag):
            """Events arrive in order, so the UI has all earlier jobs once it has the tagged one."""
            spark.addTag(tag)
            spark.range(1).collect()
            spark.clearTags()
            until("the UI", app.stages)
            path = f"/{app.get('')[0]['id']}/jobs"
            return len(until(tag, lambda: tag in str(jobs := app.get(path)) and jobs))

        for name in "ab":
            spark.range(2).write.save(f"{tmp_path}/{name}", "delta")
        table = DeltaTable.forPath(spark, f"{tmp_path}/b")
        before = jobs_until_now("written")
        spark.sql(f"DELETE FROM delta.`{tmp_path}/a` WHERE id = 1")
        between = jobs_until_now("after-sql")
        table.delete("id = 1")
        assert jobs_until_now("after-api") - between == between - before
        spark.stop()
