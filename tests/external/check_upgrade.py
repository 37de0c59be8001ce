#!/usr/bin/env python3
"""A rolling upgrade from the previous release, with its own binary.

usage: check_upgrade.py [CASE ...]
"""

import os
import shutil
import sys
from itertools import product
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import WAIT, Cluster, Session, executors_of, page
from harness import WAIT_S, until
from ports import reserved_port
from previous_release import RELEASE, ROOT, released_binary, run_with
from processes import SPARKC, run_tests

OLD, NEW = RELEASE, (ROOT / "VERSION").read_text().strip()
SHUFFLE = "SELECT count(*) FROM (SELECT id % 1000 FROM range(0, 100000, 1, 8) GROUP BY 1);"
SMALL = ("--executor-memory", "256m")


def older():
    return run_with(released_binary())


def stop(daemon):
    daemon.process.terminate()
    assert daemon.process.wait(WAIT_S) == 0, daemon.log()


def releases(master, kind):
    return sorted(entry["release"] for entry in page(master)[kind] if entry["state"] in ("ALIVE", "RUNNING"))


def assert_names_both(result):
    assert result.returncode == 1 and f"release {OLD}" in result.stderr and f"release {NEW}" in result.stderr, result


def query(c, **options):
    return c.scratch.run("sql", "-S", "--master", c.url, *SMALL, "-e", SHUFFLE, **options)


def the_documented_steps_keep_an_old_application_running(scratch):
    assert OLD != NEW
    c = Cluster(scratch, workers=0)
    stop(c.master)
    recovery = {
        "spark.deploy.recoveryMode": "FILESYSTEM",
        "spark.deploy.recoveryDirectory": scratch.directory / "state",
    }
    port = reserved_port()
    c.master = scratch.daemon("master", "--port", port, conf=recovery, **older())
    c.url = c.master.address
    first, second = (c.add_worker(**older()) for _ in range(2))
    old = Session(scratch, "--master", c.url, *SMALL, **older())
    assert old.ask(SHUFFLE) == "1000", old.log()
    executors = executors_of(first) + executors_of(second)

    stop(c.master)
    assert old.ask(SHUFFLE) == "1000", old.log()
    c.master = scratch.daemon("master", "--port", port, conf=recovery)
    until("the old workers", lambda: releases(c.master, "workers") == [OLD, OLD])
    until("the old application", lambda: releases(c.master, "activeapps") == [OLD])
    assert old.ask(SHUFFLE) == "1000" and executors_of(first) + executors_of(second) == executors
    assert_names_both(query(c))

    stop(first)
    first = c.add_worker()
    assert old.ask(SHUFFLE) == "1000" and not executors_of(first), old.log()
    new = Session(scratch, "--master", c.url, *SMALL)
    assert new.ask(SHUFFLE) == "1000" and len(executors_of(first)) == 1, new.log()
    old.finish()
    until("the old application's end", lambda: releases(c.master, "activeapps") == [NEW])
    assert query(c, **older()).stdout == "1000\n"
    assert new.ask(SHUFFLE) == "1000"
    until("an idle old worker", lambda: not executors_of(second))

    stop(second)
    c.add_worker()
    assert_names_both(query(c, **older()))
    assert new.ask(SHUFFLE) == "1000", new.log()


def drivers_are_deployed_across_releases(scratch):
    """The master, the worker and `sparkc submit` are each of either release."""
    c = Cluster(scratch, workers=0)
    script = c.write("a.sql", "SELECT count(*) FROM range(9);")
    for master, worker, client in product((older(), {}), repeat=3):
        stop(c.master)
        c.master = scratch.daemon("master", **master)
        c.url = c.master.address
        daemon = c.add_worker(**worker)
        result = scratch.run("submit", "--master", c.url, "--deploy-mode", "cluster", *WAIT, *SMALL, script, **client)
        assert result.returncode == 0, result
        stop(daemon)


def an_old_master_keeps_the_releases_apart(scratch):
    c = Cluster(scratch, workers=0)
    c.url = scratch.daemon("master", **older()).address
    worker = c.add_worker(**older())
    assert_names_both(query(c))
    stop(worker)
    c.add_worker()
    assert_names_both(query(c, **older()))


def a_worker_whose_files_were_replaced_starts_no_executor_for_old_drivers(scratch):
    installed = scratch.directory / "installed"
    installed.mkdir()

    def install(binary):
        for name in "sparkc", "libsparkc.so.0":
            shutil.copy(binary.parent / name, installed / "next")
            os.rename(installed / "next", installed / name)

    c = Cluster(scratch, workers=0)
    install(released_binary())
    c.add_worker(**run_with(installed / "sparkc"))
    install(SPARKC)
    assert "failed at startup" in query(c, **older()).stderr
    logs = [path.read_text() for path in c.work.glob("app-*/*/stderr")]
    assert logs and all(f"release {OLD}, but this executor is of release {NEW}" in log for log in logs), logs


CASES = [
    the_documented_steps_keep_an_old_application_running,
    drivers_are_deployed_across_releases,
    an_old_master_keeps_the_releases_apart,
    a_worker_whose_files_were_replaced_starts_no_executor_for_old_drivers,
]

if __name__ == "__main__":
    sys.exit(run_tests(*(case for case in CASES if not sys.argv[1:] or case.__name__ in sys.argv)))
