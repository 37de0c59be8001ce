"""Stream in, MERGE, OPTIMIZE: on a cluster, while its processes are killed."""

import os
import signal
import time

import pytest
from engines import executors, kill
from programs import SESSION
from support.delta_writers import peer_query
from support.harness import WAIT_S
from test_delta_maintenance import create

BATCHES, KEYS, ROWS = 40, 1000, 200_000
PROGRAM = """
    from delta import DeltaTable

    totals = DeltaTable.forPath(spark, "totals")

    def add(batch, number):
        batch.sparkSession.conf.set("spark.databricks.delta.write.txnAppId", "totals")
        batch.sparkSession.conf.set("spark.databricks.delta.write.txnVersion", number)
        table = DeltaTable.forPath(batch.sparkSession, "totals").alias("t")
        merge = table.merge(batch.groupBy("k").agg(F.sum("id").alias("n")).alias("s"), "t.k = s.k")
        merge.whenMatchedUpdate(set={"n": "t.n + s.n"}).whenNotMatchedInsertAll().execute()
        if number % 5 == 0:
            totals.optimize().executeZOrderBy("k")

    print("ready", flush=True)
    writer = spark.readStream.load("events", "delta", maxFilesPerTrigger=1).writeStream.foreachBatch(add)
    writer.trigger(availableNow=True).start(checkpointLocation="checkpoint").awaitTermination()
"""


@pytest.mark.parametrize("has_vectors", [False, True])
def test_each_change_is_made_once(spark, sandbox, cluster, tmp_path, has_vectors):
    create(spark, tmp_path / "events", "", f"SELECT id, id % {KEYS} k FROM range(0, {ROWS}, 1, {BATCHES})")
    create(
        spark, tmp_path / "totals", f"TBLPROPERTIES (delta.enableDeletionVectors = {has_vectors})", "SELECT -1L k, 0L n"
    )
    sandbox.env["STATE_DIRECTORY"] = str(cluster.folder)
    sandbox.env["SPARK_LOCAL_DIRS"] = str(tmp_path)  # killed processes do not clean up
    options = ["--master", cluster.url, "--executor-memory", "512m"]

    def reach(app, name):
        deadline = time.monotonic() + WAIT_S
        while not (tmp_path / name).exists():
            assert app.poll() is None, app.stderr.read()
            assert time.monotonic() < deadline
            time.sleep(0.001)

    for sign in f"totals/_delta_log/{4:020}.json", "checkpoint/offsets/9", f"totals/_delta_log/{17:020}.json":
        with sandbox.started(SESSION, PROGRAM, options=options) as app:
            driver = sandbox.server_pid()
            reach(app, sign)
            os.kill(driver, signal.SIGKILL)
    with sandbox.started(SESSION, PROGRAM, options=options) as app:
        for batch, worker in (20, "worker-1"), (25, "worker-2"):
            reach(app, f"checkpoint/offsets/{batch}")
            time.sleep(0.03)
            kill(executors(cluster, worker))
        assert app.wait(WAIT_S) == 0, app.stderr.read()
    assert dict(
        peer_query(tmp_path / "totals", "SELECT k, sum(n) FROM t WHERE k >= 0 GROUP BY k HAVING count(*) = 1")
    ) == {k: sum(range(k, ROWS, KEYS)) for k in range(KEYS)}
