#!/usr/bin/env python3
"""The runner of logic/ passes the example of its README, and reports each kind of wrong answer."""

import contextlib
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent / "logic"))
import run

EXAMPLE = (Path(__file__).parent / "logic/README.md").read_text().split("```")[1]
MODE = "SET spark.sql.optimizer.excludedRules"
PLANTED = [
    ("3|1", "3|2"),
    ("3|1\n", ""),
    ("plan Scan", "plan Join"),
    ("plan Scan", "noplan Scan"),
    ("plan Scan", "planonce bigint"),
    ("plan Scan", "warning Scan"),
    ("plan Scan", "onlyif nowhere"),
    ("needs ScanFilters", "needs ScanFilters TopN"),
    ("needs ScanFilters", "needscost TopN"),
    ("needs ScanFilters", "needsrun TopN"),
    ("query rowsort", "query sorted"),
    ("SUGGESTION nosuch", "SUGGESTION other"),
    (".WITH_SUGGESTION", ""),
    ("SELECT nosuch", "SELECT 1 AS nosuch"),
    ("range(4)", "range(4); SELECT 1"),
    ("range(4)", "range(4); SELECT nosuch"),
    ("plan Scan", "restart\n\nplan Scan"),
    ("plan Scan", f"query\n{MODE}\n----\nspark.sql.optimizer.excludedRules|*\n\nplan Scan"),
    ("plan Scan", "foreach n 1 2\nquery\nSELECT ${n}\n----\n1\n\nendloop\nplan Scan"),
    ("plan Scan", "onlyif distributed\nstatement ok\nSELECT 1\n\nplan Scan"),
]


def passes(text):
    with contextlib.suppress(AssertionError):
        ((heading, records),) = run.cases(text)
        run.run_case(heading, records)
        return True
    return False


def the_example_passes(_):
    assert passes(EXAMPLE)


def planted_faults_are_reported(_):
    assert not (missed := [fault for fault in PLANTED if passes(EXAMPLE.replace(*fault))]), missed


sys.exit(run.run_tests(the_example_passes, planted_faults_are_reported))
