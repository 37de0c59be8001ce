#!/usr/bin/env python3
"""Applications write event logs, and `sparkc history` shows them and those of Spark."""

import html
import json
import os
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS / "support"))
from deployment import Cluster
from harness import WAIT_S, until
from history import History, logging_to
from mock_s3 import MockS3
from processes import run_tests

SAMPLES = TESTS / "compat/event-logs"
QUERY = "SELECT count(*) FROM (SELECT id % 100 AS k, count(*) FROM range(0, 100000, 1, 4) GROUP BY 1)"
SHUFFLE = QUERY.replace("100000", "20000000")  # a smaller query has a single stage
PAGES = ("", "/", "/jobs/", "/stages/", "/SQL/", "/executors/", "/environment/", "/storage/")


def make_directory(scratch):
    (scratch.directory / "logs").mkdir()
    return scratch.directory / "logs"


def write_log(path, app_id, *events, **start):
    first = {"Event": "SparkListenerApplicationStart", "App ID": app_id, "App Name": "name", "Timestamp": 1000, **start}
    last = {"Event": "SparkListenerApplicationEnd", "Timestamp": 9000}
    path.write_text("".join(json.dumps(event) + "\n" for event in (first, *events, last)))


def job_start(job):
    return {"Event": "SparkListenerJobStart", "Job ID": job, "Submission Time": 2000}


def an_application_on_a_cluster_is_shown_after_its_end(scratch):
    logs = make_directory(scratch)
    history = History(scratch, logs)
    assert "No event logs yet" in history.page("/")
    cluster = Cluster(scratch, workers=2)
    options = ("--master", cluster.url, "--name", "<b>report</b>", "--conf", "spark.my.password=hunter2")
    done = scratch.run(
        "sql", *options, *logging_to(logs, compress="false"), "-e", f"{SHUFFLE}; SELECT 1 / id FROM range(3)"
    )
    assert "DIVIDE_BY_ZERO" in done.stderr and "event log" not in done.stderr, done.stderr
    assert not any(b"hunter2" in path.read_bytes() for path in logs.glob("*/*"))

    (app,) = history.applications(1, status="completed")
    assert app["name"] == "<b>report</b>" and app["id"].startswith("app-"), app
    jobs = history.api(f"/{app['id']}/jobs")
    assert [job["status"] for job in jobs] == ["FAILED", "SUCCEEDED"], jobs
    stages = history.api(f"/{app['id']}/stages?status=complete")
    assert len(stages) > 1 and {stage["stageId"] for stage in stages} <= set(jobs[1]["stageIds"]), (stages, jobs)
    assert sum(stage["numCompleteTasks"] for stage in stages) == jobs[1]["numCompletedTasks"] > 0, (stages, jobs)
    queries = history.api(f"/{app['id']}/sql")
    assert [query["status"] for query in queries] == ["COMPLETED", "FAILED"] and queries[0]["nodes"], queries
    for page in "/", *(f"/history/{app['id']}{page}" for page in PAGES):
        text = history.page(page)
        assert "<b>report" in html.unescape(text) and "<b>report" not in text, page
    assert history.request("/history/absent/jobs/")[0] == history.request("/api/v1/applications/absent")[0] == 404
    assert history.metric("sparkc_history_replays_total") == 1 and history.page("/healthz") == "ok\n"


def applications_that_start_together_get_a_log_each(scratch):
    logs = make_directory(scratch)
    script = ("sh", "-c", 'for i in $(seq 16); do "$@" & done; wait', "sh")
    done = scratch.run("sql", "-S", *logging_to(logs), "-e", "SELECT 1", wrapper=script)
    assert (done.stdout, done.stderr) == ("1\n" * 16, ""), done
    History(scratch, logs).applications(16, status="completed")


def a_log_rolls_in_a_relative_directory_with_spaces(scratch):
    logs = scratch.directory / "event logs"
    logs.mkdir()
    history = History(scratch, logs)
    options = logging_to("event logs", rolling_maxFileSize="2k")
    done = scratch.run("sql", *options, "-e", f"{QUERY};" * 5)
    assert done.returncode == 0 and "event log" not in done.stderr, done
    (app,) = history.applications(1, status="completed")
    assert len(history.api(f"/{app['id']}/jobs")) == 5 and len(list(logs.glob("*/events_*"))) > 1


def a_killed_driver_leaves_its_finished_jobs(scratch):
    logs = make_directory(scratch)
    history = History(scratch, logs)
    driver = scratch.start("sql", "-S", *logging_to(logs), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    for count in 1, 2:
        driver.stdin.write(f"{QUERY};\n".encode())
        driver.stdin.flush()
        (app,) = history.applications(1, status="running")
        path = f"/{app['id']}/jobs?status=succeeded"
        until("the job in the log", lambda path=path, count=count: len(history.api(path)) == count)
    driver.kill()
    driver.wait(WAIT_S)
    fresh = History(scratch, logs)
    assert len(fresh.api(path)) == 2
    assert "its driver was killed" in fresh.page(f"/history/{app['id']}/jobs/")


def logs_are_written_to_and_read_from_an_object_store(scratch):
    s3 = MockS3()
    env = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_ENDPOINT_URL": s3.url}
    logs = "s3a://bucket/logs/"
    history = History(scratch, logs, env=env)
    for settings in {"rolling_maxFileSize": "4k"}, {"rolling_enabled": "false", "compression_codec": "lz4"}:
        done = scratch.run("sql", "-S", *logging_to(logs, **settings), "-e", QUERY, env=env)
        assert (done.returncode, done.stderr) == (0, ""), done
    assert any("/events_2_" in key for key in s3.objects) and not any("inprogress" in key for key in s3.objects)
    for app in history.applications(2, status="completed"):
        assert len(history.api(f"/{app['id']}/jobs?status=succeeded")) == 1

    driver = scratch.start("sql", "-S", *logging_to(logs), stdin=subprocess.PIPE, env=env)
    history.applications(1, status="running")
    driver.kill()

    s3.refuse = lambda request: request.command == "PUT"
    done = scratch.run("sql", "-S", *logging_to(logs), "-e", QUERY, env=env)
    assert (done.returncode, done.stdout) == (0, "100\n") and "The event log is incomplete" in done.stderr, done

    s3.refuse = lambda request: True
    history.wait_for("cannot update the list of applications")
    assert "outdated" in history.page("/") and len(history.api()) == 3
    s3.refuse = lambda request: False
    until("a successful scan", lambda: "up to date" in history.page("/"))


def large_files_on_an_object_store_are_rolled_or_uploaded_once(scratch):
    s3 = MockS3()
    env = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_ENDPOINT_URL": s3.url}
    logs = "s3a://bucket"
    padding = "".join(f"spark.my.padding{i} {'x' * 4000}\n" for i in range(1200))
    (scratch.directory / "large.conf").write_text(padding + "spark.ui.enabled false\n")
    for rolling in "true", "false":
        options = ("--properties-file", "large.conf", *logging_to(logs, compress="false", rolling_enabled=rolling))
        done = scratch.run("sql", "-S", *options, "-e", QUERY, env=env)
        assert (done.returncode, done.stderr) == (0, ""), done
    assert sum(len(data) > 4 << 20 for data in s3.objects.values()) == 2, list(s3.objects)
    assert len(s3.objects) == 4 and not s3.uploads, list(s3.objects)
    history = History(scratch, logs, env=env)
    for app in history.applications(2, status="completed"):
        assert len(history.api(f"/{app['id']}/jobs?status=succeeded")) == 1


def sparks_own_logs_are_shown_in_every_codec(scratch):
    history = History(scratch, SAMPLES)
    for codec in "zstd", "lz4", "snappy", "lzf":
        job = history.api(f"/spark-{codec}/jobs/0")
        assert (job["status"], job["description"]) == ("SUCCEEDED", 'orders <b>"by" day</b> \N{SNOWMAN}'), job
    jobs = history.api("/spark-zstd/jobs")
    assert [job["numCompletedTasks"] for job in jobs] == [3, 0, 1, 2, 1], jobs
    assert [executor["id"] for executor in history.api("/spark-zstd/executors")] == ["driver"]
    assert "DIVIDE_BY_ZERO" in history.page("/history/spark-zstd/jobs/job/?id=3")
    assert "words" in history.page("/history/spark-zstd/StreamingQuery/")
    query = history.api("/spark-zstd/sql/0")
    rows = {
        node["nodeName"]: metric["value"]
        for node in query["nodes"]
        for metric in node["metrics"]
        if "rows" in metric["name"]
    }
    assert rows["BroadcastHashJoin"] == "10,000", query


def the_stored_log_is_shown(scratch):
    history = History(scratch, SAMPLES)
    assert [job["status"] for job in history.api("/sparkc-1/jobs")][-2:] == ["FAILED", "SUCCEEDED"]
    assert "Division by zero" in history.page("/history/sparkc-1/jobs/job/?id=1")
    assert "words" in history.page("/history/sparkc-1/StreamingQuery/")


def truncated_and_foreign_files_are_explained(scratch):
    logs = scratch.directory / "logs"
    shutil.copytree(SAMPLES, logs)
    path = logs / "eventlog_v2_spark-zstd/events_1_spark-zstd.zstd"
    path.write_bytes(path.read_bytes()[:-1000])
    (logs / "notes.txt").write_text("not a log\n")
    (logs / "empty").touch()
    write_log(logs / "escape", "../x")
    history = History(scratch, logs)
    assert 0 < len(history.api("/spark-zstd/jobs")) < 5
    for page in "/", "/history/spark-zstd/jobs/":
        assert "events_1_spark-zstd.zstd is truncated" in history.page(page), page
    assert all(name in history.page("/") for name in ("notes.txt", "empty", "escape"))


def attempts_are_told_apart_and_few_applications_are_kept(scratch):
    logs = make_directory(scratch)
    for attempt in 1, 2:
        start = {"App Attempt ID": str(attempt), "Timestamp": 1000 + attempt}
        write_log(logs / f"yarn_{attempt}", "yarn", *map(job_start, range(attempt)), **start)
    for i in range(150):
        write_log(logs / f"app-{i}", f"app-{i}", job_start(i))
    history = History(scratch, logs, "--conf", "spark.history.retainedApplications=2")
    history.applications(151)
    assert [len(history.api(f"/{path}/jobs")) for path in ("yarn/1", "yarn/2", "yarn")] == [1, 2, 2]
    with ThreadPoolExecutor(12) as pool:
        assert list(pool.map(lambda i: history.api(f"/app-{i}/jobs")[0]["jobId"], range(36))) == list(range(36))
    assert history.metric("sparkc_history_loaded_applications") == 2
    counts = [history.page(page).count('href="./history/') for page in ("/", "/?page=2", "/?search=YARN")]
    assert counts == [100, 52, 2], counts
    (logs / "app-0").unlink()
    history.applications(150)


def the_cleaner_deletes_old_logs_and_nothing_else(scratch):
    logs = make_directory(scratch)

    def age(path, days):
        for part in (*path.rglob("*"), path):
            os.utime(part, (time.time() - days * 86400,) * 2)

    assert scratch.run("sql", *logging_to(logs), "-e", "SELECT 1").returncode == 0
    (rolled,) = logs.iterdir()
    age(rolled, 30)
    for name, days in {"a": 8, "b.inprogress": 8, "c.inprogress": 4, "d": 3, "e": 2, "f": 1}.items():
        write_log(logs / name, name[0])
        age(logs / name, days)
    (logs / "notes.txt").write_text("not a log\n")
    (logs / "folder").mkdir()
    write_log(logs / "folder/g", "g")
    for name in "notes.txt", "folder":
        age(logs / name, 30)

    def left_by(count, *settings):
        history = History(scratch, logs, *(f"--conf=spark.history.fs.cleaner.{setting}" for setting in settings))
        history.applications(count)
        assert (logs / "notes.txt").exists() and (logs / "folder/g").exists()
        return sorted(path.name for path in logs.iterdir() if path.name not in ("notes.txt", "folder"))

    assert len(left_by(7, "maxAge=1s")) == 7
    assert left_by(4, "enabled=true") == ["c.inprogress", "d", "e", "f"]
    assert left_by(2, "enabled=true", "maxNum=2") == ["c.inprogress", "f"]
    done = scratch.run("history", "--dir", logs, "--port", 0, "--conf=spark.history.fs.cleaner.maxAge=0")
    assert done.returncode and "maxAge" in done.stderr, done


def the_cleaner_spares_a_directory_whose_last_file_is_recent(scratch):
    logs = make_directory(scratch)
    options = logging_to(logs, rolling_maxFileSize="2k")
    assert scratch.run("sql", *options, "-e", f"{QUERY};" * 5).returncode == 0
    (rolled,) = logs.iterdir()
    last = max(rolled.glob("events_*"), key=lambda path: int(path.name.split("_")[1]))
    write_log(logs / "old", "old")
    for path in {logs / "old", rolled, *rolled.iterdir()} - {last}:
        os.utime(path, (1000, 1000))
    history = History(scratch, logs, "--conf=spark.history.fs.cleaner.enabled=true")
    history.wait_for("deleted 1 old event log")
    assert list(logs.iterdir()) == [rolled]


def a_missing_directory_is_an_error_with_a_remedy(scratch):
    for arguments, key in (
        (("sql", *logging_to("absent"), "-e", "SELECT 1"), "spark.eventLog.dir"),
        (("history", "--port", 0, "--dir", "absent"), "spark.history.fs.logDirectory"),
    ):
        done = scratch.run(*arguments)
        assert done.returncode == 1 and f"absent: no such directory; create it, or set {key}" in done.stderr, done


if __name__ == "__main__":
    sys.exit(
        run_tests(
            an_application_on_a_cluster_is_shown_after_its_end,
            applications_that_start_together_get_a_log_each,
            a_log_rolls_in_a_relative_directory_with_spaces,
            a_killed_driver_leaves_its_finished_jobs,
            logs_are_written_to_and_read_from_an_object_store,
            large_files_on_an_object_store_are_rolled_or_uploaded_once,
            sparks_own_logs_are_shown_in_every_codec,
            the_stored_log_is_shown,
            truncated_and_foreign_files_are_explained,
            attempts_are_told_apart_and_few_applications_are_kept,
            the_cleaner_deletes_old_logs_and_nothing_else,
            the_cleaner_spares_a_directory_whose_last_file_is_recent,
            a_missing_directory_is_an_error_with_a_remedy,
        )
    )
