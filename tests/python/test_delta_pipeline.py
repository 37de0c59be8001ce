"""Stream in, MERGE, OPTIMIZE: on a cluster, while its processes are killed."""

import os
import signal
import time
from collections import Counter

import pytest
from engines import executors, kill
from programs import SESSION, output
from support.delta_writers import peer_query
from support.harness import WAIT_S
from test_delta_maintenance import create
from test_delta_peer import rows
from test_delta_writes import FEATURES

BATCHES, KEYS, ROWS = 40, 1000, 200_000
PROGRAM = """
    import os, time
    from delta import DeltaTable

    totals = DeltaTable.forPath(spark, "totals")

    def add(batch, number):
        while os.path.exists(f"hold{number}"):
            time.sleep(0.01)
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
@pytest.mark.nightly(one_in=2)
def test_each_change_is_made_once(spark, sandbox, cluster, tmp_path, has_vectors):
    create(spark, tmp_path / "events", "", f"SELECT id, id % {KEYS} k FROM range(0, {ROWS}, 1, {BATCHES})")
    create(
        spark, tmp_path / "totals", f"TBLPROPERTIES (delta.enableDeletionVectors = {has_vectors})", "SELECT -1L k, 0L n"
    )
    sandbox.env["STATE_DIRECTORY"] = str(cluster.folder)
    sandbox.env["SPARK_LOCAL_DIRS"] = str(tmp_path)  # killed processes do not clean up
    options = ["--master", cluster.url, "--executor-memory", "512m"]

    holds = [tmp_path / f"hold{batch}" for batch in (29, 24, 19, 13, 8)]  # so that the stream cannot outrun a kill
    for hold in holds:
        hold.touch()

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
            holds.pop().unlink()
    with sandbox.started(SESSION, PROGRAM, options=options) as app:
        for batch, worker in (20, "worker-1"), (25, "worker-2"):
            reach(app, f"checkpoint/offsets/{batch}")
            time.sleep(0.03)
            kill(executors(cluster, worker))
            holds.pop().unlink()
        assert app.wait(WAIT_S) == 0, app.stderr.read()
    assert dict(
        peer_query(tmp_path / "totals", "SELECT k, sum(n) FROM t WHERE k >= 0 GROUP BY k HAVING count(*) = 1")
    ) == {k: sum(range(k, ROWS, KEYS)) for k in range(KEYS)}


def test_a_replica_follows_the_change_feed(spark, sandbox, tmp_path):
    clauses = f"PARTITIONED BY (p) TBLPROPERTIES ({FEATURES}, delta.enableInCommitTimestamps = true)"
    original = create(spark, tmp_path / "original", clauses, "SELECT id, 0 v, id % 3 p FROM range(0, 30000, 1, 3)")
    replica = create(spark, tmp_path / "replica", "CLUSTER BY (id)", f"TABLE {original} LIMIT 0")
    program = f"""
        def apply(batch, _):
            batch.where("_change_type <> 'update_preimage'").createOrReplaceTempView("changes")
            batch.sparkSession.sql('''MERGE INTO {replica} t USING (SELECT * FROM changes
                QUALIFY row_number() OVER (PARTITION BY id ORDER BY _commit_version DESC, _change_type DESC) = 1) s
                ON t.id = s.id WHEN MATCHED AND _change_type = 'delete' THEN DELETE WHEN MATCHED THEN UPDATE SET *
                WHEN NOT MATCHED AND _change_type <> 'delete' THEN INSERT *''')
            batch.sparkSession.sql("OPTIMIZE {replica}")

        feed = spark.readStream.load("original", "delta", readChangeFeed=True)
        query = feed.writeStream.foreachBatch(apply).start()
        for n in range(3):
            spark.sql("UPDATE {original} SET v = v + 1, p = p + 1 WHERE id % 7 = ?", [n])
            spark.sql("DELETE FROM {original} WHERE id % 101 = ?", [n])
            spark.sql("OPTIMIZE {original} ZORDER BY id, v")
            spark.sql("DELETE FROM {original} WHERE p = ?", [n])
            spark.sql("RESTORE {original} VERSION AS OF " + str(6 * n + 1))
        query.processAllAvailable()
    """
    output(sandbox.submit(SESSION, program))
    assert rows(spark.table(replica)) == rows(spark.table(original)) != Counter()
