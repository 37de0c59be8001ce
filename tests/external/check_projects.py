#!/usr/bin/env python3
"""Runs the Spark tests of public projects on sparkc, unchanged. Of those that Spark passes, 99.5 % must pass."""

import argparse
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from projects.running import HERE, LOGS, run
from projects.suites import SUITES

REQUIRED_PERCENT = 99.5
ROW = "{:<18} {:>6} {:>13} {:>14} {:>8} {:>8}"


def not_passed(outcomes):
    return {test for test, outcome in outcomes.items() if outcome != "passed"}


def list_of(suite):
    return HERE / f"not_passed_by_spark/{suite.name}.txt"


def record(suite, tests):
    """Spark is slow, so it runs only the tests that sparkc did not pass."""
    files = sorted({test.partition("::")[0] for test in tests} | set(suite.opening))
    wanted = files if suite.ordered else [*suite.opening, *tests]
    outcomes = run(suite, "spark", files, wanted) if tests else {}
    if missing := [test for test in tests if outcomes.get(test, "unfinished") == "unfinished"]:
        sys.exit(f"not ok {suite.name}: Spark did not run {missing}")
    list_of(suite).write_text("".join(f"{outcomes[test]} {test}\n" for test in sorted(tests & not_passed(outcomes))))


def check(suite, arguments):
    """Returns whether enough tests passed, and the project's row."""
    start = time.monotonic()
    outcomes = run(suite, "spark" if arguments.spark else "sparkc", arguments.tests)
    seconds = round(time.monotonic() - start)
    if arguments.record:
        record(suite, not_passed(outcomes))
    counted = outcomes.keys() - {line.partition(" ")[2] for line in list_of(suite).read_text().splitlines()}
    failed = counted & not_passed(outcomes)
    passed = len(counted - failed)
    percent = 100 * passed / max(len(counted), 1)
    enough = percent >= REQUIRED_PERCENT
    lines = [f"{'ok' if enough else 'not ok'} {suite.name} passes {REQUIRED_PERCENT} % of what Spark passes"]
    print("\n".join(lines + [f"    {outcomes[test]} {test}" for test in sorted(failed)]), flush=True)
    return enough, ROW.format(suite.name, len(outcomes), len(counted), passed, f"{percent:.1f} %", seconds)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--record", action="store_true", help="rewrite the lists of tests that Spark does not pass")
    parser.add_argument("--spark", action="store_true", help="run on Spark instead")
    parser.add_argument("project", nargs="?", choices=[suite.name for suite in SUITES])
    parser.add_argument("tests", nargs="*", help="files or tests, as pytest names them")
    arguments = parser.parse_args()
    if arguments.record and (arguments.tests or arguments.spark):
        parser.error("--record takes only a project")
    suites = [suite for suite in SUITES if arguments.project in (None, suite.name)]
    with ThreadPoolExecutor(2) as pool:
        verdicts, rows = zip(*pool.map(lambda suite: check(suite, arguments), suites), strict=True)
    table = "\n".join([ROW.format("project", "tests", "must pass", "passed", "share", "seconds"), *rows])
    (LOGS / "table.txt").write_text(table + "\n")  # for make: the runner hides the output of a check that passes
    print(table)
    print(f"pytest's output is in {LOGS}")
    return not all(verdicts)


if __name__ == "__main__":
    sys.exit(main())
