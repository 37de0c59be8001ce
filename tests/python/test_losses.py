"""A lost executor costs only what was lost: one of eight is killed ten times during a job, with its shuffle files.

SC_LOSSES=all runs every test, with more rows; pytest's -s shows the figures. Work is counted in task attempts.
"""

import contextlib
import json
import os
import random
import signal
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import pytest
from engines import children
from observed import Application
from pyspark.errors import PySparkException
from pyspark.sql import Window
from pyspark.sql import functions as F
from server import connect_server
from support.harness import until
from support.ports import reserved_port

IS_FULL = os.environ.get("SC_LOSSES") == "all"
EXECUTORS, KILLS = 8, 10
FILES, ROWS = 64, 3_200_000 if IS_FULL else 640_000
KEYS = ROWS // 2
MOST_REPEATED = 1.5  # times what was lost
SETTINGS = {
    "spark.ui.enabled": "true",
    "spark.eventLog.enabled": "true",
    "spark.eventLog.compress": "false",
    "spark.eventLog.rolling.enabled": "false",
    "spark.sql.autoBroadcastJoinThreshold": -1,
    "spark.sql.files.maxPartitionBytes": "1k",
}
FIXED = {"spark.shuffle.readHostLocalDisk": "false", "spark.sql.adaptive.enabled": "false"}
LAYOUTS = {
    "many-tasks": FIXED | {"spark.sql.shuffle.partitions": FILES},
    "few-tasks": FIXED | {"spark.sql.shuffle.partitions": 2 * EXECUTORS},
    "adaptive": {},
}

# ---- the jobs: each prepares `path`, and returns what runs it, what it has written, and what that should be ----


def facts(spark, path):
    spark.range(0, ROWS, 1, FILES).selectExpr(f"id % {KEYS} k", "id v").write.parquet(f"{path}/facts")
    return spark.read.parquet(f"{path}/facts")


def ranked(df):
    return df.withColumn("n", F.row_number().over(Window.partitionBy(F.col("k") % 1000).orderBy("k")))


def writing(spark, path, df, columns, expected):
    return (
        lambda: df.write.parquet(f"{path}/out"),
        lambda: spark.read.parquet(f"{path}/out").selectExpr(*columns),
        expected,
    )


def group_by(spark, path):
    df = ranked(facts(spark, path).groupBy("k").agg(F.max("v").alias("v")))
    return writing(spark, path, df, "kvn", f"SELECT id, id + {KEYS}, int(id div 1000 + 1) FROM range({KEYS})")


def drop_duplicates(spark, path):
    df = ranked(facts(spark, path).dropDuplicates(["k"]))
    expected = f"SELECT id, id, int(id div 1000 + 1) FROM range({KEYS})"
    return writing(spark, path, df, ["k", f"v % {KEYS}", "n"], expected)


def repartition(spark, path):
    df = facts(spark, path).repartition(FILES)
    return writing(spark, path, df, "kv", f"SELECT id % {KEYS}, id FROM range({ROWS})")


def merge(spark, path, format):
    table = f"{format}.`{path}/t`"
    spark.sql(f"CREATE TABLE {table} USING {format} AS SELECT id k, id v FROM range(0, {ROWS}, 1, {FILES})")
    statement = f"""MERGE INTO {table} t USING (SELECT id k, 1L v FROM range(0, {2 * ROWS}, 4, {FILES})) s ON t.k = s.k
        WHEN MATCHED THEN UPDATE SET v = t.v + s.v WHEN NOT MATCHED THEN INSERT *"""
    expected = f"""SELECT id, id + int(id % 4 = 0) FROM range({ROWS})
        UNION ALL SELECT id, 1L FROM range({ROWS}, {2 * ROWS}, 4)"""
    return lambda: spark.sql(statement), lambda: spark.sql(f"TABLE {table}"), expected


def delta_merge(spark, path):
    return merge(spark, path, "delta")


def iceberg_merge(spark, path):
    return merge(spark, path, "iceberg")


def cached(spark, path):
    df = facts(spark, path).cache()
    ranks = ranked(df.groupBy("k").agg(F.max("v").alias("v")))
    return writing(spark, path, ranks, "kvn", f"SELECT id, id + {KEYS}, int(id div 1000 + 1) FROM range({KEYS})")


def cached_repartition(spark, path):
    df = facts(spark, path).cache().repartition(FILES)
    return writing(spark, path, df, "kv", f"SELECT id % {KEYS}, id FROM range({ROWS})")


def shared_aggregate(spark, path):
    """Its rows have another order after a repair."""
    facts(spark, path).createOrReplaceTempView("facts")
    df = spark.sql(f"""WITH t AS (SELECT k, sum(v) v FROM facts GROUP BY k)
        SELECT a.k, b.v FROM t a JOIN t b ON a.v = 2 * ({KEYS - 1} - b.k) + {KEYS}""")
    assert "Shared subplan" in df._explain_string()
    expected = f"SELECT id, 2 * ({KEYS - 1} - id) + {KEYS}, int(id div 1000 + 1) FROM range({KEYS})"
    return writing(spark, path, ranked(df), "kvn", expected)


def cached_of_cached(spark, path):
    inner = facts(spark, path).cache()
    outer = inner.groupBy("k").agg(F.max("v").alias("v")).cache()
    return writing(
        spark, path, ranked(outer), "kvn", f"SELECT id, id + {KEYS}, int(id div 1000 + 1) FROM range({KEYS})"
    )


def digest(df):
    return df.selectExpr("count(*)", "sum(decimal(hash(*)) % 1000000007)").first()


# ---- killing ----


class Cluster:
    def __init__(self, server, port):
        self.server, self.app = server, Application(server, port, False)
        self.id = until("the web UI", self.application_id)

    def application_id(self):
        with contextlib.suppress(OSError, IndexError):
            return self.app.get("")[0]["id"]

    def processes(self):
        found = {}
        for pid in children(self.server.pid):
            with contextlib.suppress(OSError):
                words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
                if words[1:2] == ["executor"]:
                    found[words[2].rpartition("/")[2]] = pid
        return found

    def signal(self, number, ids=None):
        for name, pid in self.processes().items():
            if ids is None or name in ids:
                os.kill(pid, number)

    def active(self):
        return {x["id"] for x in self.app.get(f"/{self.id}/executors")} - {"driver"}

    def jobs(self):
        return {job["jobId"]: job for job in self.app.get(f"/{self.id}/jobs")}

    def finished_tasks(self, ids=None):
        """Without repeated stages, so that the kills reach the end of the job."""
        stages = [s for s in self.app.get(f"/{self.id}/stages") if ids is None or s["stageId"] in ids]
        return sum(min(s["numCompleteTasks"], s["numTasks"]) for s in stages if s["attemptId"] == 0)

    def settled_jobs(self):
        """Events arrive in order, so all earlier jobs are known once a new one is."""
        mark = f"mark {random.random()}"
        self.app.spark.sql(f"SELECT max(id) FROM range(9) -- {mark}").collect()
        until("the job's end", lambda: any(mark in str(j) and j["status"] == "SUCCEEDED" for j in self.jobs().values()))
        return set(self.jobs())

    def finished_tasks_of_readers(self):
        """Without the jobs that compute datasets, which a loss repeats."""
        own = {n for job in self.jobs().values() if "Compute " not in str(job) for n in job["stageIds"]}
        return self.finished_tasks(own)

    def kill_during(self, running, thresholds, count=finished_tasks):
        """Executors are stopped while the count is read, so that the job cannot outrun it."""
        victims = random.Random(os.environ.get("SC_SEED", "0"))

        def has_reached(threshold):
            self.signal(signal.SIGCONT)
            assert not wait([running], 0.002).done, f"the job has ended too soon: {running.exception()}"
            self.signal(signal.SIGSTOP)
            return count(self) >= threshold

        try:
            for threshold in thresholds:
                until("finished tasks", lambda n=threshold: has_reached(n), 0)
                victim = victims.choice(sorted(self.active()))
                self.signal(signal.SIGKILL, [victim])
                until("the loss to be noticed", lambda v=victim: v not in self.active(), 0.002)
                until("the replacement", lambda: len(self.active()) == EXECUTORS, 0.002)
        finally:
            self.signal(signal.SIGCONT)


@contextlib.contextmanager
def started(directory, layout="many-tasks"):
    port = reserved_port()
    conf = SETTINGS | LAYOUTS[layout] | {"spark.ui.port": port, "spark.eventLog.dir": directory}
    options = [f"--conf={key}={value}" for key, value in conf.items()]
    with connect_server("--master", f"local-cluster[{EXECUTORS},1,512]", *options) as server:
        cluster = Cluster(server, port)
        until("the executors", lambda: len(cluster.active()) == EXECUTORS)
        with cluster.app.spark:
            yield cluster


# ---- counting ----


class Work:
    """Of some jobs in an event log. A finished task is lost with its map output, if an unfinished stage needs that."""

    def __init__(self, events, jobs):
        self.sizes, self.readers = {}, defaultdict(set)
        self.holders = defaultdict(dict)  # by stage and task, the executor on which it has finished
        self.attempts, self.tasks = 0, set()
        self.lost_running = self.lost_finished = self.stopped = self.failed = 0
        own = {e["Stage ID"] for e in events if e["Event"] == "SparkListenerTaskEnd" and e["sparkc"]["job"] in jobs}
        for stage in (e["Stage Info"] for e in events if e["Event"] == "SparkListenerStageSubmitted"):
            if stage["Stage ID"] in own:
                self.sizes[stage["Stage ID"]] = max(stage["Number of Tasks"], self.sizes.get(stage["Stage ID"], 0))
                for parent in stage["Parent IDs"]:
                    self.readers[parent].add(stage["Stage ID"])
        self.killed = set()
        for e in events:
            if e["Event"] == "SparkListenerExecutorRemoved":
                self.lose(e["Executor ID"])
            elif e["Event"] == "SparkListenerTaskEnd" and e["Stage ID"] in own:
                self.end_task(e["Stage ID"], e["Task Info"])
        self.lost = self.lost_running + self.lost_finished
        self.repeated = self.attempts - len(self.tasks)

    def end_task(self, stage, task):
        self.attempts += 1
        self.tasks.add((stage, task["Index"]))
        if not task["Failed"] and not task["Killed"]:
            self.holders[stage][task["Index"]] = task["Executor ID"]
        elif task["Executor ID"] in self.killed:
            self.lost_running += 1
        else:
            self.stopped += task["Killed"]
            self.failed += task["Failed"]

    def lose(self, executor):
        self.killed.add(executor)
        unfinished = set()
        for stage in sorted(self.sizes, reverse=True):
            holders, readers = self.holders[stage], self.readers[stage]
            if readers and not readers & unfinished:
                continue
            for task in [task for task, holder in holders.items() if readers and holder in self.killed]:
                del holders[task]
                self.lost_finished += 1
            if len(holders) < self.sizes[stage]:
                unfinished.add(stage)


@pytest.mark.parametrize(
    "job", [group_by, drop_duplicates, repartition, delta_merge, iceberg_merge] if IS_FULL else [drop_duplicates]
)
@pytest.mark.parametrize("layout", LAYOUTS if IS_FULL else ["many-tasks"])
@pytest.mark.nightly
def test_little_more_is_repeated_than_was_lost(job, layout, tmp_path):
    (logs := tmp_path / "events").mkdir()
    with started(logs, layout) as cluster, ThreadPoolExecutor(1) as pool:
        spark = cluster.app.spark
        undisturbed, _, _ = job(spark, tmp_path / "undisturbed")
        run, written, expected = job(spark, tmp_path / "disturbed")
        first_jobs, first_tasks = cluster.settled_jobs(), cluster.finished_tasks()
        undisturbed()
        earlier_jobs, earlier_tasks = cluster.settled_jobs(), cluster.finished_tasks()
        step = (earlier_tasks - first_tasks) / (KILLS + 2)
        running = pool.submit(run)
        cluster.kill_during(running, [earlier_tasks + step * (i + 1) for i in range(KILLS)])
        running.result()
        jobs = cluster.settled_jobs() - earlier_jobs
        assert len(jobs) == len(earlier_jobs - first_jobs), "the statement has started over"
        assert digest(written()) == digest(spark.sql(expected))
    (log,) = logs.iterdir()
    work = Work([json.loads(line) for line in log.read_text().splitlines()], jobs)
    figures = (
        f"{job.__name__}, {layout}: {len(work.tasks)} tasks; lost {work.lost} ({work.lost_running} running); repeated "
        f"{work.repeated} ({work.stopped} stopped and {work.failed} failed on other executors)"
    )
    print(figures)
    assert len(work.killed) >= KILLS and 0 < work.repeated <= MOST_REPEATED * work.lost, figures


@pytest.mark.parametrize(
    "job", [cached, cached_repartition, shared_aggregate, cached_of_cached] if IS_FULL else [shared_aggregate]
)
@pytest.mark.parametrize("layout", LAYOUTS if IS_FULL else ["few-tasks"])
@pytest.mark.nightly
def test_a_job_goes_on_while_its_cached_input_is_repaired(job, layout, tmp_path):
    (logs := tmp_path / "events").mkdir()
    n_kills, count = KILLS if IS_FULL else 3, Cluster.finished_tasks_of_readers
    with started(logs, layout) as cluster, ThreadPoolExecutor(1) as pool:
        spark = cluster.app.spark
        undisturbed, _, _ = job(spark, tmp_path / "undisturbed")
        run, written, expected = job(spark, tmp_path / "disturbed")
        cluster.settled_jobs()
        first_tasks = count(cluster)
        undisturbed()
        earlier_jobs, earlier_tasks = cluster.settled_jobs(), count(cluster)
        step = (earlier_tasks - first_tasks) / (n_kills + 2)
        running = pool.submit(run)
        cluster.kill_during(running, [earlier_tasks + step * (i + 1) for i in range(n_kills)], count)
        running.result()
        later_jobs = cluster.settled_jobs() - earlier_jobs
        jobs = [each for number, each in cluster.jobs().items() if number in later_jobs]
        assert digest(written()) == digest(spark.sql(expected))
    assert [each for each in jobs if each["status"] != "SUCCEEDED"] == []
    assert sum("Compute " in str(each) for each in jobs) > 1, "nothing was repaired"


# ---- every statement ends ----

PARTITIONS = 64
POISON = 'echo "$ids" | grep -qx 3'
KILL_EXECUTOR = """echo >> kills; pid=$$
until [ "$(tr '\\0' '\\n' < /proc/$pid/cmdline | sed -n 2p)" = executor ]; do
    pid=$(cut -f4 -d ' ' /proc/$pid/stat); [ "$pid" -gt 1 ] || exit 1
done
kill -9 $pid; exit"""


def killing(directory, condition):
    """A query of the view `input` that kills a task's executor on a shell's condition of $ids, $tasks and $kills."""
    (directory / "kills").touch()
    (directory / "kill.sh").write_text(
        f"cd {directory}; ids=$(cat); echo >> tasks; tasks=$(wc -l < tasks); kills=$(wc -l < kills)\n"
        f'if {condition}; then {KILL_EXECUTOR}; fi\necho "$ids"\n'
    )
    return f"SELECT TRANSFORM (id) USING 'sh {directory}/kill.sh' AS (id BIGINT) FROM input"


@pytest.fixture
def doomed(tmp_path):
    """A session whose view `input` has the ids below PARTITIONS, each in a partition of a cached plan."""
    if not IS_FULL:
        pytest.skip("SC_LOSSES=all runs it")
    (logs := tmp_path / "events").mkdir()
    with started(logs) as cluster:
        spark, size = cluster.app.spark, 50_000
        cached = spark.range(0, PARTITIONS * size, 1, PARTITIONS).cache()
        cached.where(f"id % {size} = 0").selectExpr(f"id div {size} id").createTempView("input")
        yield spark


def kills(directory):
    return len((directory / "kills").read_text())


def test_a_query_outlives_tasks_that_crash_the_holders_of_its_cache(doomed, tmp_path):
    query = killing(tmp_path, f"[ $kills -lt {KILLS} -a $tasks -gt 4 ] && rm tasks")
    assert sorted(row.id for row in doomed.sql(query).collect()) == list(range(PARTITIONS))
    assert kills(tmp_path) >= KILLS


def test_a_cached_partition_that_kills_its_executors_ends_the_query(doomed, tmp_path):
    with pytest.raises(PySparkException, match="4 times"):
        doomed.sql(killing(tmp_path, POISON)).collect()
    assert kills(tmp_path) == 4


def test_a_row_that_kills_its_executors_ends_a_merge(doomed, tmp_path):
    doomed.range(8).createOrReplaceTempView("input")
    doomed.range(1).write.save(str(tmp_path / "t"), "delta")
    clauses = "ON t.id = s.id WHEN NOT MATCHED THEN INSERT *"
    with pytest.raises(PySparkException, match="4 times"):
        doomed.sql(f"MERGE INTO delta.`{tmp_path}/t` t USING ({killing(tmp_path, POISON)}) s {clauses}")
    assert kills(tmp_path) == 4 and not list(tmp_path.rglob("_sparkc_scratch*"))
