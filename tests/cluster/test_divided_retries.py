#!/usr/bin/env python3
"""Joins whose work is divided among tasks return each row once when part of that work is lost and done again."""

import json
import subprocess
import sys
from pathlib import Path
from urllib.request import urlopen

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, until
from processes import run_tests

WORKERS = 3
SETTINGS = {
    "autoBroadcastJoinThreshold": -1,
    "adaptive.advisoryPartitionSizeInBytes": "200k",
}
FACTS = "(SELECT id, if(id % 4 > 0, 0, id) AS k FROM range(0, 1200000, 1, 72))"


def connect(scratch):
    """Returns the workers, and a function that runs statements of which the last prints one line."""
    master = scratch.daemon("master")
    options = ("--cores", "1", "--memory", "1g", master.address)
    workers = [scratch.daemon("worker", "--work-dir", f"worker-{i}", *options) for i in range(WORKERS)]

    def registered():
        with urlopen(master.web.rstrip("/") + "/json", timeout=WAIT_S) as page:
            return json.load(page)["aliveworkers"] == WORKERS

    until("the workers", registered)
    conf = [f"--conf=spark.sql.{key}={value}" for key, value in SETTINGS.items()]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    driver = scratch.start("sql", "-S", "--master", master.address, "--executor-memory", "512m", *conf, **pipes)

    def ask(statements):
        print(statements, file=driver.stdin, flush=True)
        return driver.stdout.readline().split()

    return workers, ask


def pieces_of_a_cached_join_are_computed_again_on_fewer_slots(scratch):
    workers, ask = connect(scratch)
    join = f"SELECT f.id FROM {FACTS} f JOIN range(1100000) r ON k = r.id"
    totals = "SELECT count(*), sum(id), sum(hash(id)) FROM {};"
    expected = ask(totals.format(f"({join})"))
    assert ask(f"CACHE TABLE t AS {join}; {totals.format('t')}") == expected
    workers[0].process.kill()
    assert ask(totals.format("t")) == expected


def an_outer_join_without_keys_starts_over_with_other_random_rows(scratch):
    """The first task of the last stage deletes all shuffle output. Each band is still either matched or padded."""
    _, ask = connect(scratch)
    script = scratch.directory / "lose.sh"
    script.write_text(
        f"cd {scratch.directory}; mkdir lost 2>/dev/null && rm worker-*/*/app-*/*/* && touch lost/all; exec cat\n"
    )
    bands = "(SELECT id * 1000 AS low FROM range(1200) WHERE rand() < 2)"
    facts = f"(SELECT id, rand() < 0.001 AS chosen FROM {FACTS})"
    joined = f"SELECT low, id FROM {bands} LEFT JOIN {facts} ON id BETWEEN low AND low + 999 AND (chosen OR low < 0)"
    passed = f"SELECT TRANSFORM(low, id) USING 'sh {script}' AS (low INT, id INT) FROM ({joined})"
    each = f"SELECT count(*) n, count(id) m FROM ({passed}) GROUP BY low"
    assert (
        ask(f"SELECT count(*), every(n = m OR n = 1), any(m = 0), any(m > 1) FROM ({each});") == ["1200"] + ["true"] * 3
    )
    assert (scratch.directory / "lost/all").exists()


if __name__ == "__main__":
    sys.exit(
        run_tests(
            pieces_of_a_cached_join_are_computed_again_on_fewer_slots,
            an_outer_join_without_keys_starts_over_with_other_random_rows,
        )
    )
