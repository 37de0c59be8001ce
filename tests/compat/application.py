"""The interfaces that only a running PySpark application shows: its pages, the REST APIs, and Python names."""

import json
import os
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from sample import HTTP, PATIENCE_S, Cluster, json_keys, reserved_port, until

PYTHON = Path(os.environ.get("SC_BUILD", "build")).resolve() / "connect-venv/bin/python"
# The placeholders of input/requests.txt that stand for the lowest ID in a list of the REST API.
LISTED = {"job": ("jobs", "jobId"), "stage": ("stages", "stageId"), "execution": ("sql", "id")}
LISTED |= {"rdd": ("storage/rdd", "id"), "executor": ("executors", "id")}


def run_stored(workspace, sample, *arguments):
    """The lines that the sample's input/stored.py prints."""
    _, _, *options = workspace.sql_command()
    options = [word for word in options if word != "--silent"] + [f"--conf=spark.pyspark.python={PYTHON}"]
    return workspace.output(workspace.binary, "submit", *options, sample / "input/stored.py", *arguments).splitlines()


class Application:
    """A sample's input/application.py on a cluster, with the submission API and a history server."""

    def __init__(self, workspace, sample):
        self.workspace = workspace
        self.cluster = cluster = Cluster(workspace)
        cluster.web |= {"history": reserved_port(), "submission": reserved_port()}
        cluster.start_master(f"-Dspark.master.rest.enabled=true -Dspark.master.rest.port={cluster.web['submission']}")
        cluster.start_worker()
        logs, facts = workspace.scratch / "logs", workspace.scratch / "facts.json"
        logs.mkdir()
        settings = {"ui.port": cluster.web["driver"], "eventLog.enabled": "true", "eventLog.dir": logs}
        settings |= {"pyspark.python": PYTHON, "master": cluster.url, "sql.shuffle.partitions": 2}
        settings["scheduler.mode"] = "FAIR"
        options = [f"--conf=spark.{key}={value}" for key, value in settings.items()]
        program = sample / "input/application.py"
        process = workspace.start("submit", *options, program, workspace.scratch, stdin=subprocess.PIPE)
        until("the application", lambda: facts.exists() or process.poll() is not None)
        assert facts.exists(), (workspace.scratch / "submit.log").read_text()
        self.ids = json.loads(facts.read_text())
        self.python_names = set(map(tuple, self.ids.pop("python")))
        for name, (resource, key) in LISTED.items():
            rows = json.loads(cluster.get("driver", f"/api/v1/applications/{self.ids['app']}/{resource}")[1])
            self.ids[name] = min(row[key] for row in rows)
        interval = "--conf=spark.history.fs.update.interval=1s"
        cluster.start("history", "history", "--dir", logs, "--port", cluster.web["history"], interval)
        self.token = workspace.output(workspace.binary, "token").strip()
        self.submission_token = workspace.output(workspace.binary, "token", "--submit").strip()

    def submission(self):
        """It stays in the queue, since the application holds the worker's one core."""
        script = self.workspace.scratch / "submitted.sql"
        script.write_text("SELECT 1;")
        return json.dumps({"action": "CreateSubmissionRequest", "appResource": str(script), "sparkProperties": {}})

    def ask(self, role, method, path):
        """The request with its media type, and with - and each JSON key of the body. Nothing for an error status."""
        url = f"http://127.0.0.1:{self.cluster.web[role]}{path.format(**self.ids)}"
        headers = {"Authorization": f"Bearer {self.submission_token if role == 'submission' else self.token}"}
        body = self.submission().encode() if path.endswith("/create") else None
        try:
            with HTTP.open(urllib.request.Request(url, body, headers, method=method), timeout=PATIENCE_S) as response:
                kind = response.headers.get_content_type()
                value = json.load(response) if kind == "application/json" else None
        except urllib.error.HTTPError:
            return set()
        if body:
            self.ids["submission"] = value["submissionId"]
        keys = [key for key in json_keys(value) if "sparkcMetrics." not in key]  # those are left out while they are 0
        return {(role, method, path, kind, key) for key in ("-", *keys)}
