"""An application on a cluster of two workers, with a Spark Connect session, whose web UI has something to show."""

import contextlib
import hashlib
import json
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from pyspark.sql import SparkSession
from pyspark.sql import functions as F

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import Cluster
from harness import WAIT_S, until

REVENUE = """SELECT country, sum(amount) AS revenue
FROM orders JOIN customers USING (customer)
WHERE amount > 10 GROUP BY country"""
# Most orders are of one customer, so one task of the window has most rows.
SKEWED = """SELECT max(sha2(repeat(CAST(id + position AS STRING), 20), 256)) FROM (
  SELECT id, row_number() OVER (PARTITION BY customer ORDER BY id) AS position FROM orders)"""


class Application:
    def __init__(self, scratch, name, conf=None):
        cluster = Cluster(scratch, workers=0)
        for _ in range(2):
            cluster.add_worker(cores=1)
        settings = {"spark.sql.shuffle.partitions": 16, "spark.sql.adaptive.coalescePartitions.enabled": "false"}
        settings["spark.sql.files.maxPartitionBytes"] = "1m"
        settings["spark.pyspark.python"] = sys.executable
        options = [f"--conf={key}={value}" for key, value in {**settings, **(conf or {})}.items()]
        options += ["--master", cluster.url, "--name", name, "--executor-memory", "512m"]
        server = scratch.start("connect", "--port", "0", *options, stdout=subprocess.PIPE, text=True)
        self.spark = SparkSession.builder.remote(server.stdout.readline().strip()).create()
        self.url = self.spark.conf.get("spark.sparkc.app.uiUrl")
        self.login_link = scratch.run("token", self.url).stdout.strip()
        self.master_page = cluster.master.web
        self.master_login_link = scratch.run("token", self.master_page).stdout.strip()
        until("two executors", lambda: len(self.rest("/executors")) == 2)
        self.create_tables()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.spark.stop()  # while the server runs: the client would retry for minutes

    def rest(self, path):
        url = f"{self.url}/api/v1/applications/{self.spark.conf.get('spark.app.id')}{path}"
        with urllib.request.urlopen(url, timeout=WAIT_S) as response:
            return json.load(response)

    def create_tables(self):
        tables = {
            "orders": "id, IF(id % 21 > 0, 1, id % 50000) AS customer, id % 97 AS amount FROM range(0, 1000000, 1, 8)",
            "customers": "id AS customer, concat('country ', id % 40) AS country FROM range(0, 50000, 1, 2)",
        }
        for name, query in tables.items():
            self.spark.sql(f"CREATE TABLE {name} USING parquet AS SELECT {query}")

    def run(self, query):
        """Its execution, as the REST API has it."""
        self.spark.sql(query).collect()
        return until(
            "the query's end", lambda: (last := self.rest("/sql?length=1000")[-1])["status"] == "COMPLETED" and last
        )

    @contextlib.contextmanager
    def enriching(self):
        """Yields the ID of a stage in which the engine and Python compute, and Python waits, until the block ends."""

        def fingerprint(values):
            return [hashlib.md5(value.encode()).hexdigest() for value in values]

        def call_service():
            time.sleep(0.01)

        @F.pandas_udf("string")
        def enrich(values):
            call_service()
            return type(values)(fingerprint(values))

        def stages():
            return [stage["stageId"] for stage in self.rest("/stages?status=active") if stage["numActiveTasks"]]

        rows = self.spark.range(0, 10**12, 1, 2).selectExpr("sha2(repeat(CAST(id AS STRING), 50), 256) AS text")
        with ThreadPoolExecutor() as pool:
            pool.submit(rows.agg(F.max(enrich("text"))).collect)
            try:
                yield until("a running stage", stages)[0]
            finally:
                self.spark.interruptAll()

    def skewed_stage(self):
        ids = [id for job in self.run(SKEWED)["successJobIds"] for id in self.rest(f"/jobs/{job}")["stageIds"]]
        stages = [self.rest(f"/stages/{id}/0?details=false") for id in ids]
        stage = max(stages, key=lambda stage: stage["executorCpuTime"])
        assert stage["sparkcFinding"]["cause"] == "skew", stage
        return stage["stageId"]
