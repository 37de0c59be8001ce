#!/usr/bin/env python3
"""Spark's submission API on the master, with curl. tests/external/check_submission.py uses Spark's own client."""

import json
import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import Cluster, curl, page
from harness import WAIT_S, until
from processes import Skip, run_tests

REST = {"spark.master.rest.enabled": "true", "spark.master.rest.port": "0"}
SMALL = {"spark.driver.memory": "256m", "spark.executor.memory": "256m", "spark.cores.max": 1}


class Api:
    def __init__(self, cluster):
        self.url = cluster.master.wait_for(r"submission API at (\S+)\n").group(1)
        self.token = cluster.scratch.run("token", "--submit").stdout.strip()

    def call(self, path, *options):
        status, text = curl(f"{self.url}/v1/submissions/{path}", "-H", f"Authorization: Bearer {self.token}", *options)
        return {"http": status, **json.loads(text)}

    def post(self, path, body=""):
        return self.call(path, "--data-binary", body)

    def create(self, resource, settings=None, **fields):
        request = {"action": "CreateSubmissionRequest", "appResource": str(resource)}
        return self.post("create", json.dumps({**request, "sparkProperties": {**SMALL, **(settings or {})}, **fields}))

    def wait_for(self, driver, state):
        def status():
            return self.call(f"status/{driver}")

        until(lambda: f"{state}: {status()}", lambda: status()["driverState"] == state)
        return status()


def drivers_are_created_watched_killed_and_cleared(scratch):
    c = Cluster(scratch, conf={**REST, "spark.worker.driverTerminateTimeout": "50ms"})
    api = Api(c)
    assert api.call("readyz")["success"]
    script = scratch.directory / c.write("a.sql", "SELECT current_timezone(), '${env:COLOR}';")
    settings = {"spark.sql.session.timeZone": "Asia/Tokyo", "spark.master": "spark://elsewhere.invalid:6066"}
    answer = api.create(f"file:{script}", settings, environmentVariables={"COLOR": "red"}, colour=1)
    assert answer["success"] and answer["unknownFields"] == ["colour"], answer
    first = answer["submissionId"]
    assert api.wait_for(first, "FINISHED")["workerId"] == c.workers[0].id
    assert c.output(first) == "Asia/Tokyo\tred\n", c.output(first, "stderr")
    assert not api.post(f"kill/{first}")["success"]

    blocking = str(scratch.directory / c.blocking_script())
    running = api.create("", mainClass="org.apache.spark.deploy.SparkSubmit", appArgs=[blocking])["submissionId"]
    waiting = [api.create(script, {"spark.driver.cores": "9"})["submissionId"] for _ in range(2)]
    assert "workerHostPort" in api.wait_for(running, "RUNNING")
    assert "9 free cores" in api.wait_for(waiting[0], "SUBMITTED")["message"]
    assert api.post(f"kill/{waiting[0]}")["success"]
    api.wait_for(waiting[0], "KILLED")
    assert api.post("clear")["success"] and not page(c.master)["completeddrivers"]
    assert "SUBMISSION_NOT_FOUND" in api.call("status/driver-99990101000000-0000")["message"]
    assert api.post("killall")["success"]
    api.wait_for(running, "KILLED")
    api.wait_for(waiting[1], "KILLED")


def bad_requests_get_typed_errors(scratch):
    c = Cluster(scratch, workers=0, conf=REST)
    api = Api(c)
    for answer, text in (
        (api.create("/opt/a.py", mainClass="org.example.Main"), "requires a JAR"),
        (api.create("", mainClass="org.apache.spark.deploy.SparkSubmit", appArgs=["a.jar"]), "absolute path"),
        (api.create("a.sql"), "absolute path"),
        (api.create("/a.txt"), "not a .py file"),
        (api.create("/a.sql", {"spark.driver.memory": "much"}), "spark.driver.memory"),
        (api.create("/a.sql", appArgs="x"), "expected an array"),
        (api.create("/a.sql", environmentVariables={"A=B": ""}), "not a valid name"),
        (api.post("create", "{"), "not valid JSON"),
        (api.post("create", "[" * 100000), "not valid JSON"),
        (api.post("create", "{}"), "CreateSubmissionRequest"),
        (api.call("killall"), "requires the method POST"),
        (api.call("status/"), "status/ID"),
    ):
        assert answer["http"] == 400 and answer["action"] == "ErrorResponse" and text in answer["message"], answer
    assert curl(f"{api.url}/v2/submissions/status/x")[0] == 468
    assert not page(c.master)["activedrivers"]


def only_the_submission_token_may_submit(scratch):
    c = Cluster(scratch, workers=0, conf={**REST, "spark.sparkc.ui.public": "true"})
    api = Api(c)
    url = f"{api.url}/v1/submissions/killall"
    for token in "", scratch.run("token").stdout.strip():
        status, text = curl(url, "-X", "POST", "-H", f"Authorization: Bearer {token}")
        assert status == 401 and "token --submit" in text, text
    assert curl(url, "-X", "POST", "-u", f":{api.token}")[0] == 200
    assert curl(url, "-X", "POST", "-u", f":{api.token}", "-H", "Origin: http://other.example")[0] == 403
    assert "submission API" not in scratch.daemon("master").log()


def a_drivers_state_is_open_and_on_a_line_of_its_own(scratch):
    """Airflow splits that line at " : ", and has no token."""
    if os.geteuid():
        raise Skip("only root can ask as another user")
    for protected in False, True:
        c = Cluster(scratch, workers=0, conf={**REST, "spark.sparkc.ui.protectMetrics": str(protected).lower()})
        api = Api(c)
        driver = api.create("/a.sql")["submissionId"]
        command = ["curl", "-qs", "--noproxy", "*", f"{api.url}/v1/submissions/status/{driver}"]
        text = subprocess.run(command, user=12345, capture_output=True, text=True, check=True, timeout=WAIT_S).stdout
        assert ('  "driverState" : "SUBMITTED",' in text.splitlines()) != protected and "free core" not in text, text
        assert "free core" in api.call(f"status/{driver}")["message"]
        assert c.run("--status", driver).stderr == "driverState : SUBMITTED\n"


if __name__ == "__main__":
    sys.exit(
        run_tests(
            drivers_are_created_watched_killed_and_cleared,
            bad_requests_get_typed_errors,
            only_the_submission_token_may_submit,
            a_drivers_state_is_open_and_on_a_line_of_its_own,
        )
    )
