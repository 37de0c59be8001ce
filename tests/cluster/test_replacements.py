#!/usr/bin/env python3
"""The master replaces any number of young executors while their application gets further."""

import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S
from processes import run_tests

TASKS, TASK_ROWS = 48, 30_000
KILLS = TASKS // 3  # ten in a row that die at startup fail an application
KILL_AT_EVERY_THIRD_TASK = f"""cd "$(dirname "$0")"; read -r first
if [ $((first / {TASK_ROWS} % 3)) = 2 ] && mkdir "killed-$first" 2>/dev/null; then
    pid=$$
    until [ "$(tr '\\0' '\\n' < /proc/$pid/cmdline | sed -n 2p)" = executor ]; do
        pid=$(cut -f4 -d ' ' /proc/$pid/stat); [ "$pid" -gt 1 ] || exit 1
    done
    kill -9 $pid; exit
fi
echo 1; exec wc -l
"""


def executors_that_die_after_some_work_do_not_count_as_failed_starts(scratch):
    master = scratch.daemon("master")
    scratch.daemon("worker", "--work-dir", "worker", "--cores", "2", "--memory", "1g", master.address)
    (script := scratch.directory / "kill.sh").write_text(KILL_AT_EVERY_THIRD_TASK)
    counts = f"SELECT TRANSFORM(id) USING 'sh {script}' AS (n INT) FROM range(0, {TASKS * TASK_ROWS}, 1, {TASKS})"
    options = ["--master", master.address, "--executor-memory", "256m", "--executor-cores", "1"]
    options += ["--conf", "spark.sql.files.maxPartitionBytes=1k", "-e", f"SELECT sum(n) FROM ({counts})"]
    driver = scratch.start("sql", "-S", *options, stdout=subprocess.PIPE)
    assert int(driver.communicate(timeout=WAIT_S)[0]) == TASKS * TASK_ROWS
    assert len(list(scratch.directory.glob("killed-*"))) == KILLS


if __name__ == "__main__":
    sys.exit(run_tests(executors_that_die_after_some_work_do_not_count_as_failed_starts))
