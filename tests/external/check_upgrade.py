#!/usr/bin/env python3
"""A rolling upgrade from releases 0.1.0 and 0.4.0, with their own binaries.

usage: check_upgrade.py [CASE ...]
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import Cluster, Session, executors_of, page
from first_release import ROOT, released_binary, run_with
from harness import WAIT_S, until
from ports import reserved_port
from processes import SPARKC, run_tests

OLD, NEW = "0.1.0", (ROOT / "VERSION").read_text().strip()
SHUFFLE = "SELECT count(*) FROM (SELECT id % 1000 FROM range(0, 100000, 1, 8) GROUP BY 1);"
SMALL = ("--executor-memory", "256m")

# The `sparkc sql` of 0.1.0 reads all of a pipe before it runs a statement.
ANSWER_LINES = r"""
#include <sparkc.h>
#include <stdio.h>
int sparkc_application(sparkc_session *session, int argc, char **argv) {
    for (char line[1024]; fgets(line, sizeof line, stdin); fflush(stdout)) {
        struct ArrowArrayStream rows;
        struct ArrowArray batch;
        sparkc_error *error;
        if (!sparkc_sql(session, line, &rows, &error) || rows.get_next(&rows, &batch))
            return 1;
        printf("%ld\n", *(const long *)batch.children[0]->buffers[1]);
        batch.release(&batch);
        rows.release(&rows);
    }
    return 0;
}
"""


def older(release=OLD):
    return run_with(released_binary(release))


def old_session(c, release):
    library = c.scratch.directory / "answer.so"
    command = ["cc", "-shared", "-fPIC", f"-I{released_binary(release).parents[1]}/include", "-xc", "-o", library, "-"]
    subprocess.run(command, input=ANSWER_LINES, text=True, check=True)
    return Session(c.scratch, "--master", c.url, *SMALL, application=library, **older(release))


def stop(daemon):
    daemon.process.terminate()
    assert daemon.process.wait(WAIT_S) == 0, daemon.log()


def releases(master, kind):
    return sorted(entry["release"] for entry in page(master)[kind] if entry["state"] in ("ALIVE", "RUNNING"))


def assert_names_both(result, old=OLD):
    assert result.returncode == 1 and f"release {old}" in result.stderr and f"release {NEW}" in result.stderr, result


def query(c, **options):
    return c.scratch.run("sql", "-S", "--master", c.url, *SMALL, "-e", SHUFFLE, **options)


def the_documented_steps_keep_an_old_application_running(scratch, release=OLD):
    assert release != NEW
    c = Cluster(scratch, workers=0)
    stop(c.master)
    recovery = {
        "spark.deploy.recoveryMode": "FILESYSTEM",
        "spark.deploy.recoveryDirectory": scratch.directory / "state",
    }
    port = reserved_port()
    c.master = scratch.daemon("master", "--port", port, conf=recovery, **older(release))
    c.url = c.master.address
    first, second = (c.add_worker(**older(release)) for _ in range(2))
    old = old_session(c, release)
    assert old.ask(SHUFFLE) == "1000", old.log()
    executors = executors_of(first) + executors_of(second)

    stop(c.master)
    assert old.ask(SHUFFLE) == "1000", old.log()
    c.master = scratch.daemon("master", "--port", port, conf=recovery)
    until("the old workers", lambda: releases(c.master, "workers") == [release, release])
    until("the old application", lambda: releases(c.master, "activeapps") == [release])
    assert old.ask(SHUFFLE) == "1000" and executors_of(first) + executors_of(second) == executors
    assert_names_both(query(c), release)

    stop(first)
    first = c.add_worker()
    assert old.ask(SHUFFLE) == "1000" and not executors_of(first), old.log()
    new = Session(scratch, "--master", c.url, *SMALL)
    assert new.ask(SHUFFLE) == "1000" and len(executors_of(first)) == 1, new.log()
    old.finish()
    until("the old application's end", lambda: releases(c.master, "activeapps") == [NEW])
    assert query(c, **older(release)).stdout == "1000\n"
    assert new.ask(SHUFFLE) == "1000"
    until("an idle old worker", lambda: not executors_of(second))

    stop(second)
    c.add_worker()
    assert_names_both(query(c, **older(release)), release)
    assert new.ask(SHUFFLE) == "1000", new.log()


def the_same_steps_upgrade_the_previous_release(scratch):
    the_documented_steps_keep_an_old_application_running(scratch, "0.4.0")


def under_an_old_master_driver_and_executor_refuse_each_other(scratch):
    c = Cluster(scratch, workers=0)
    c.url = scratch.daemon("master", **older()).address
    worker = c.add_worker(**older())
    assert_names_both(query(c))
    stop(worker)
    worker = c.add_worker()
    assert query(c, **older()).returncode == 1
    worker.wait_for(f"driver is of release {OLD}, but this executor is of release {NEW}")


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
    the_same_steps_upgrade_the_previous_release,
    under_an_old_master_driver_and_executor_refuse_each_other,
    a_worker_whose_files_were_replaced_starts_no_executor_for_old_drivers,
]

if __name__ == "__main__":
    sys.exit(run_tests(*(case for case in CASES if not sys.argv[1:] or case.__name__ in sys.argv)))
