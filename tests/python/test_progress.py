"""What the REST API, the pages, a Connect client and the history show of tasks that have not ended."""

import contextlib
import json
import os
import shutil
import signal
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from subprocess import Popen
from typing import Any

import pytest
from programs import SESSION, Sandbox
from support.harness import WAIT_S, until

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from history import Client, History, logging_to
from processes import Scratch

# Python blocks in the last four of eight partitions, until a line of input cancels the job.
PROGRAM = """
    import json, sys, threading, time

    spark.conf.set("spark.connect.progress.reportInterval", "100ms")
    context = spark.sparkContext

    @F.udf("long", useArrow=False)
    def wait(n):
        while n % 100 == 99 and n > 400:
            time.sleep(0.05)
        return n

    def note(stages, inflight_tasks, operation_id, done):
        if getattr(stages, "seconds_left", None) is not None and not done:
            with open("reports", "a") as file:
                print(json.dumps([stages.share_done, stages.seconds_left]), file=file)

    spark.registerProgressHandler(note)
    rows = spark.range(0, 800, 1, 8).select(wait("id").alias("n"))
    job = threading.Thread(target=rows.groupBy(F.col("n") % 3).count().collect)
    job.start()
    print(flush=True)
    print(context.uiWebUrl, context.applicationId, flush=True)
    if sys.stdin.readline():
        spark.interruptAll()
    job.join()
"""


def check_half_done(get: Callable[[str], Any]) -> Any:
    """Four of eight partitions are done, and Python blocks in the next. Returns the stage once that is reported."""

    def blocked() -> Any:
        for stage in get("/stages"):
            if stage["inputRecords"] > 400 and stage["sparkcProgress"]["shareDone"] > 0.49 and "sparkcFinding" in stage:
                return stage
        return None

    stage = until(lambda: f"progress in {get('/stages')}", blocked, 0.1)
    assert stage["sparkcProgress"]["shareDone"] < 0.6 and stage["inputRecords"] <= 600, stage
    assert stage["sparkcMetrics"]["pythonWaitTime"] > 0 and "wait" in stage["sparkcFinding"]["text"], stage
    tasks = get(f"/stages/{stage['stageId']}/0/taskList")
    assert all(task["sparkcProgress"]["splits"] for task in tasks if "sparkcProgress" in task), tasks
    (query,) = get("/sql")
    (python,) = (node for node in query["nodes"] if "Python" in node["nodeName"])
    assert 400 <= int(python["metrics"][0]["value"]) < 800 and 0 < query["sparkcProgress"]["shareDone"] < 1, query
    return stage


@contextlib.contextmanager
def blocked_job(sandbox: Sandbox, master: str) -> Iterator[tuple[Popen[str], str, Path]]:
    """Yields the driver, the application's ID and its logs' directory, after checking what the live driver shows."""
    logs = sandbox.directory / "logs"
    logs.mkdir()
    options = ("--master", master, "--conf", "spark.ui.enabled=true", "--conf", "spark.ui.port=0")
    with sandbox.started(SESSION, PROGRAM, options=(*options, *logging_to(logs, compress="false"))) as driver:
        url, app = driver.stdout.readline().split()
        ui = Client(url)
        stage = check_half_done(lambda path: ui.api(f"/{app}{path}"))
        assert stage["status"] == "ACTIVE" and stage["sparkcProgress"]["timeLeft"] > 0, stage
        for page in "/jobs/job/?id=0", f"/stages/stage/?id={stage['stageId']}", "/SQL/execution/?id=0":
            assert "Time left" in ui.page(page) and "Waiting for Python" in ui.page(page), page
        reports = sandbox.directory / "reports"
        until("a report to the client", lambda: reports.exists() and "\n" in reports.read_text())
        share, seconds_left = json.loads(reports.read_text().splitlines()[0])
        assert 0 < share < 1 and seconds_left >= 0
        yield driver, app, logs


def check_history(sandbox: Sandbox, app: str, logs: Path) -> Any:
    with contextlib.closing(Scratch(sandbox.directory)) as scratch:
        history = History(scratch, logs)
        history.applications(1)
        stage = check_half_done(lambda path: history.api(f"/{app}{path}"))
        page = history.page(f"/history/{app}/SQL/execution/?id=0")
        assert "Waiting for Python" in page and "Time left" not in page
        return stage


def test_a_cancelled_job_on_a_cluster(sandbox: Sandbox) -> None:
    with blocked_job(sandbox, "local-cluster[2,1,256]") as (driver, app, logs):
        driver.communicate("cancel\n", WAIT_S)
    assert check_history(sandbox, app, logs)["status"] == "FAILED"


@pytest.mark.nightly
def test_a_local_driver_that_is_killed(sandbox: Sandbox) -> None:
    with blocked_job(sandbox, "local[1]") as (_, app, logs):
        check_history(sandbox, app, logs)  # waits for a record
        os.kill(int(app.rpartition("-")[2]), signal.SIGKILL)  # the ID ends with that of the engine's process
    assert check_history(sandbox, app, logs)["status"] == "ACTIVE"
    for directory in sandbox.scratch.iterdir():  # which a killed process cannot remove
        shutil.rmtree(directory, ignore_errors=True)  # the program removes its own meanwhile
