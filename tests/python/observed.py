"""An application whose web UI a test can read: in local mode, and on two workers."""

import json
import urllib.request
from collections import Counter

import pytest
from pyspark.sql import SparkSession
from server import connect_server
from support.harness import WAIT_S, until
from support.ports import reserved_port


class Application:
    def __init__(self, server, port, is_local):
        self.spark = SparkSession.builder.remote(server.url).create()
        self.port = port
        self.is_local = is_local

    def page(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}", timeout=WAIT_S) as response:
            return response.read().decode()

    def get(self, path):
        return json.loads(self.page(f"/api/v1/applications{path}"))

    def stages(self):
        """None until the UI listens and has seen all stages end."""
        try:
            stages = self.get(f"/{self.get('')[0]['id']}/stages")
        except (OSError, IndexError):
            return None
        if all(stage["status"] not in ("ACTIVE", "PENDING") for stage in stages):
            return [{stage["stageId"]: stage for stage in stages}]
        return None

    def run(self, df):
        """The stages that computing `df` adds."""
        before = until("the UI", self.stages)[0]
        df.collect()
        after = until("the query's stages", lambda: (found := self.stages()) and found != [before] and found)[0]
        return [after[i] for i in after.keys() - before.keys()]

    def measure(self, df):
        return sum((Counter(stage["sparkcMetrics"]) for stage in self.run(df)), Counter())


@pytest.fixture(scope="module", params=["local", "cluster"])
def app(request):
    port = reserved_port()
    cluster = request.getfixturevalue("cluster") if request.param == "cluster" else None
    options = ["--conf", f"spark.ui.port={port}", "--conf", "spark.ui.enabled=true"]
    options += ["--conf", "spark.shuffle.readHostLocalDisk=false", "--executor-memory", "512m"]
    if cluster:
        cluster.wait_for_workers(2)
    master = cluster.url if cluster else "local[2]"
    with connect_server("--master", master, *options, env=cluster and cluster.env) as server:
        application = Application(server, port, not cluster)
        yield application
        application.spark.stop()
