#!/usr/bin/env python3
"""A real driver's pages and REST API, and who may kill its jobs. tests/external/check_ui.py uses a browser."""

import html
import json
import re
import sys
import urllib.request
from pathlib import Path
from urllib.parse import urldefrag, urljoin

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import Cluster, Session, curl
from harness import WAIT_S, until
from ports import reserved_port
from processes import run_tests

ENDLESS = "SELECT TRANSFORM (id) USING 'sleep 9999' FROM range(1);"


class Driver:
    def __init__(self, scratch, *arguments, conf=None):
        port = reserved_port()
        self.url = f"http://127.0.0.1:{port}"
        self.session = Session(scratch, *arguments, conf={"spark.ui.port": port, **(conf or {})})
        self.api = until("the web UI", self.find_api)

    def find_api(self):
        try:
            return [f"/api/v1/applications/{app['id']}" for app in json.loads(self.get("/api/v1/applications"))][0]
        except (OSError, IndexError):
            return None

    def get(self, path):
        with urllib.request.urlopen(urljoin(self.url, path), timeout=WAIT_S) as response:
            return response.read().decode()

    def rest(self, path):
        return json.loads(self.get(self.api + path))

    def start_endless_job(self):
        print(ENDLESS, file=self.session.process.stdin, flush=True)
        return until("a task", lambda: [job for job in self.rest("/jobs?status=running") if job["numActiveTasks"]])[0]

    def crawl(self):
        """{path: text} of every page that can be reached from / without sorting."""
        pages, todo = {}, ["/"]
        while todo:
            path = todo.pop()
            if path not in pages:
                pages[path] = self.get(path)
                assert not re.search(r'(href|src|action)="/', pages[path]), f"{path} would fail behind a proxy"
                for link in re.findall(r'href="(\.[^"]*)"', pages[path]):
                    target = urljoin(f"/prefix{path}", urldefrag(html.unescape(link))[0])
                    assert target.startswith("/prefix/"), (path, link)
                    todo.append(target.removeprefix("/prefix"))
        return pages


def a_query_on_two_workers_is_shown(scratch):
    cluster = Cluster(scratch, workers=0)
    for _ in range(2):
        cluster.add_worker(cores=1)
    conf = {"spark.my.password": "hunter2", "spark.executor.memory": "256m"}
    driver = Driver(scratch, "--master", cluster.url, "--name", "<evil>", conf=conf)
    until("two executors", lambda: len(driver.rest("/executors")) == 2)
    query = "SELECT count(DISTINCT k), '<evil>' FROM (SELECT id % 1000 k FROM range(0, 3000000, 1, 4) DISTRIBUTE BY k);"
    assert driver.session.ask(query) == "1000\t<evil>"
    (execution,) = until("the query's end", lambda: [x for x in driver.rest("/sql") if x["status"] == "COMPLETED"])
    assert {"name": "number of output rows", "value": "3,000,000"} in execution["nodes"][0]["metrics"], execution

    stages = driver.rest("/stages?status=complete&details=true")
    assert len(stages) > 1 and sum(stage["shuffleReadRecords"] for stage in stages) >= 1000, stages
    for stage in stages:
        written = [task["taskMetrics"]["shuffleWriteMetrics"]["bytesWritten"] for task in stage["tasks"].values()]
        assert len(written) == stage["numTasks"] and sum(written) == stage["shuffleWriteBytes"], stage
    assert curl(driver.rest("/executors")[0]["executorLogs"]["stderr"])[0] == 200

    pages = driver.crawl()
    assert {f"/SQL/execution/?id={execution['id']}", f"/stages/stage/?id={stages[0]['stageId']}&attempt=0"} < set(pages)
    assert "spark.my.password" in pages["/environment/"]
    for path, text in pages.items():
        assert "hunter2" not in text and ("<evil>" not in text or path.startswith("/api")), path
    assert curl(f"{driver.url}/api/v1/applications/other/jobs") == (404, "unknown app: other")


def killing_requires_the_token_or_a_login(scratch):
    Cluster(scratch, workers=0)  # creates the key
    token = scratch.run("token").stdout.strip()
    driver = Driver(scratch, "--master", "local[1]")
    job = driver.start_endless_job()
    kill = f"{driver.url}/jobs/job/kill/?id={job['jobId']}"
    headers = curl(f"{driver.url}/login?token={token}", "--include")[1]
    key = re.search(r"Location: /#key=(\w+)", headers)[1]
    cookie = "--cookie", re.search(r"Set-Cookie: ([^;]+)", headers)[1]
    origin, bearer = ("-H", f"Origin: {driver.url}"), ("-H", f"Authorization: Bearer {token}")
    refusals = [
        (405, kill, *bearer),
        (401, kill, "-XPOST"),
        (401, kill, "-XPOST", *cookie, *origin),
        (401, f"{kill}&key=", "-XPOST", *cookie, *origin),
        (401, f"{kill}&key={key}", "-XPOST", *origin),
        (401, f"{kill}&key={key}", "-XPOST", *cookie),
        (403, f"{kill}&key={key}", "-XPOST", *cookie, "-H", "Origin: http://127.0.0.1:1"),
        (404, f"{driver.url}/jobs/job/kill/?id=99", "-XPOST", *bearer),
        (400, f"{driver.url}/jobs/job/kill/", "-XPOST", *bearer),
    ]
    for status, *request in refusals:
        assert curl(*request)[0] == status, request
    assert not any(key in text for text in driver.crawl().values())
    assert driver.rest(f"/jobs/{job['jobId']}")["status"] == "RUNNING"
    assert curl(f"{kill}&key={key}", "-XPOST", *cookie, *origin)[0] == 303
    until("the error", lambda: "was killed in the web UI" in driver.session.log())

    driver = Driver(scratch, "--master", "local[1]")
    stage = driver.start_endless_job()["stageIds"][0]
    assert curl(f"{driver.url}/stages/stage/kill/?id={stage}", "-XPOST", *bearer)[0] == 303
    until("the error", lambda: f"stage {stage} was killed in the web UI" in driver.session.log())


def the_settings_act(scratch):
    Cluster(scratch, workers=0)
    bearer = "-H", f"Authorization: Bearer {scratch.run('token').stdout.strip()}"
    conf = {"spark.ui.killEnabled": "false", "spark.ui.retainedJobs": 2, "spark.ui.retainedStages": 1}
    conf |= {"spark.ui.retainedTasks": 0, "spark.sql.ui.retainedExecutions": 3}
    driver = Driver(scratch, "--master", "local[1]", conf=conf)
    for _ in range(5):
        assert driver.session.ask("SELECT sum(id) FROM range(4);") == "6"
    job = driver.start_endless_job()
    assert [len(driver.rest(path)) for path in ("/jobs", "/stages", "/sql")] == [3, 2, 4]
    (stage,) = driver.rest("/stages?status=complete&details=true")
    assert stage["numCompleteTasks"] == 1 and not stage["tasks"], stage
    assert "<form" not in driver.get("/jobs/")
    assert curl(f"{driver.url}/jobs/job/kill/?id={job['jobId']}", "-XPOST", *bearer)[0] == 403


if __name__ == "__main__":
    sys.exit(run_tests(a_query_on_two_workers_is_shown, killing_requires_the_token_or_a_login, the_settings_act))
