#!/usr/bin/env python3
"""Runs a file of SQL statements with their answers in each mode. README.md has the format.

usage: run.py FILE [PART OF A CASE'S NAME]
"""

import functools
import re
import shlex
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from harness import DISTRIBUTION_SEED, SEED_SETTING, SLOTS, THREE_EXECUTORS, WAIT_S, environment
from processes import SPARKC, run_tests

EXCLUDED = "spark.sql.optimizer.excludedRules"
LOCAL = {"spark.master": f"local[{SLOTS}]", "spark.ui.enabled": "false", "spark.driver.memory": "1g"}
MODES = {
    "local": LOCAL,
    "unoptimized": LOCAL | {EXCLUDED: "*"},
    "distributed": LOCAL | {"spark.master": THREE_EXECUTORS, SEED_SETTING: DISTRIBUTION_SEED or 1},
}
EMPTY_LINE = "(empty)"
NEEDS = {"needs": "EXPLAIN", "needscost": "EXPLAIN COST", "needsrun": "EXPLAIN ANALYZE"}


@dataclass
class Record:
    line: int
    kind: str  # case, restart, statement or query
    words: list
    directives: list = field(default_factory=list)  # the words of each line before it
    sql: str = ""
    rows: list = field(default_factory=list)

    def given(self, directive):
        return [words[1:] for words in self.directives if words[0] == directive]

    def runs_in(self, mode):
        return all(mode in modes for modes in self.given("onlyif"))


def expand_loops(lines):
    """Lines are (number, text)."""
    for number, text in (lines := iter(lines)):
        if not text.startswith("foreach "):
            yield number, text
            continue
        _, name, *values = shlex.split(text)
        body, depth = [], 1
        for line in lines:
            if not (depth := depth + line[1].startswith("foreach ") - (line[1] == "endloop")):
                break
            body.append(line)
        for value in values:
            yield from expand_loops((n, inner.replace(f"${{{name}}}", value)) for n, inner in body)


def is_valid(record):
    kinds = {"statement": (["ok"], ["error"]), "query": ([], ["rowsort"])}
    if record.kind not in kinds:
        return record.kind in ("case", "restart") and not record.sql
    is_error = record.words[:1] == ["error"]
    return record.words[:1] in kinds[record.kind] and record.sql and is_error == (len(record.words) > 1)


def parse(text):
    lines = iter([*expand_loops(enumerate(text.splitlines(), 1)), (0, "")])
    directives = []
    for number, line in lines:
        if not line or line.startswith("#"):
            continue
        kind, *words = ["case", line[5:]] if line.startswith("case ") else shlex.split(line)
        if kind in ("onlyif", "plan", "noplan", "planonce", "warning", *NEEDS):
            assert words and (kind != "onlyif" or set(words) <= set(MODES)), f"line {number} is not a valid directive"
            directives.append([kind, *words])
            continue
        body = list(iter(lambda: next(lines)[1], ""))
        end = body.index("----") if kind == "query" else len(body)
        record = Record(number, kind, words, directives, "\n".join(body[:end]), body[end + 1 :])
        assert is_valid(record), f"line {number} is not a valid record"
        yield record
        directives = []


def rows_of(output, sql):
    rows = [line.split("\t") for line in output.splitlines()]
    is_padded = re.search(r"(^|;)\s*DESC", sql, re.I)
    return ["|".join(map(str.strip, row) if is_padded else row) or EMPTY_LINE for row in rows]


def check_answer(record, output, error, warnings):
    if record.words[:1] == ["error"]:
        condition, *texts = record.words[1:]
        assert condition == "*" and error or error.startswith(f"[{condition}]"), error or "it has succeeded"
        assert all(text in error for text in texts), error
    else:
        assert not error, error
        rows = rows_of(output, record.sql)
        if record.kind == "query" or not re.fullmatch(r"SET [^;]*", record.sql, re.I):
            assert (sorted(rows) if record.words == ["rowsort"] else rows) == record.rows, "\n".join(["it gave", *rows])
    expected, found = record.given("warning"), warnings.splitlines()
    assert len(found) == len(expected), f"{len(found)} warnings: {warnings}"
    assert all(text in line for texts, line in zip(expected, found, strict=True) for text in texts), warnings


def check_plan(record, plan, error, _):
    assert not error, error
    assert all(text in plan for texts in record.given("plan") for text in texts), plan
    assert not any(text in plan for texts in record.given("noplan") for text in texts), plan
    assert all(plan.count(text) == 1 for texts in record.given("planonce") for text in texts), plan


def steady_part(plan):
    """Of what EXPLAIN ANALYZE has measured, only the rows of each operator."""
    return re.findall(r"(\w+).*\(rows: (\d+)", plan) or plan


def steps_of_needs(record, explain, names):
    plans = []

    def check(name, _, plan, error, __):
        assert not error, error
        plans.append(steady_part(plan.split("\n", 1)[1]))  # after the row of SET
        assert not name or plans[-1] != plans[0], f"it does not need {name}: {plan}"
        assert name or plans[-1] == plans[0], f"it varies with nothing excluded: {plans[0]}\n{plans[-1]}"

    for name in ("", *names, ""):
        yield record, f"SET {EXCLUDED} = {name or 'nothing'}; {explain} {record.sql}", functools.partial(check, name)


def run_session(directory, mode, restart, records):
    steps = []
    for record in records:
        steps.append((record, record.sql, check_answer))
        if mode == "local" and any(map(record.given, ("plan", "noplan", "planonce"))):
            steps.append((record, f"EXPLAIN {record.sql}", check_plan))
        for directive, explain in NEEDS.items():
            if mode == "local" and (lines := record.given(directive)):
                steps += steps_of_needs(record, explain, [name for names in lines for name in names])
    command = [SPARKC.parent / "tests/sql/logic/session", *(f"{key}={value}" for key, value in MODES[mode].items())]
    command += [word.replace("${dir}", directory) for word in restart]
    scripts = "".join(f"{sql}\0" for _, sql, _ in steps).replace("${dir}", directory)
    options = {"cwd": directory, "env": environment(directory) | {"SC_PROGRAM": str(SPARKC)}, "timeout": WAIT_S}
    done = subprocess.run(command, input=scripts, capture_output=True, text=True, **options)
    parts = done.stdout.replace(directory, "${dir}").split("\0")
    for i, (record, sql, check) in enumerate(steps):
        try:
            assert len(parts) > 3 * i + 3, f"the session ended with status {done.returncode}: {parts[-1]}"
            check(record, *parts[3 * i : 3 * i + 3])
        except AssertionError as problem:
            raise AssertionError(f"line {record.line}, {mode}: {sql}\n{problem}") from None
    assert not done.returncode, f"status {done.returncode}: {parts[-1]}{done.stderr}"


def sessions(records):
    """Yields (settings, records) for each process."""
    settings, waiting, is_each = [], [], False
    for record in records:
        if waiting and (is_each or record.kind == "restart"):
            yield settings, waiting
            waiting = []
        if record.kind == "restart":
            is_each |= record.words[:1] == ["each"]
            settings = settings + [word for word in record.words if word != "each"]
        else:
            waiting.append(record)
    yield settings, waiting


def run_case(heading, records, _=None):
    assert any(record.sql for record in records), "it has no statement"
    for mode in filter(heading.runs_in, MODES):
        with tempfile.TemporaryDirectory(prefix="sc-logic-") as directory:
            for settings, some in sessions(record for record in records if record.runs_in(mode)):
                run_session(str(Path(directory).resolve()), mode, settings, some)


def cases(text):
    """[(its heading, its records, after those that precede the first case)]"""
    setup, found = [], []
    for record in parse(text):
        if record.kind == "case":
            found.append((record, list(setup)))
        else:
            (found[-1][1] if found else setup).append(record)
    return found


def main(path, wanted=""):
    tests = []
    for heading, records in cases(Path(path).read_text()):
        tests.append(functools.partial(run_case, heading, records))
        tests[-1].__name__ = heading.words[0]
    return run_tests(*(test for test in tests if wanted in test.__name__))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
