"""Excluding a rule that EXPLAIN COST does not list as fired changes no plan."""

import difflib
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import tpch

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / directory) for directory in ("docs", "support")]
from harness import WAIT_S, environment
from reference import generate

END = "end of plan"


def explain(sparkc, views, queries, how, excluded=""):
    """Name -> plan. All queries run in one session."""
    script = views + "".join(f"{how} {text}\n;\nSELECT '{END}';\n" for text in queries.values())
    command = [sparkc, "sql", "-S", "--master", "local[2]", "--conf", f"spark.sql.optimizer.excludedRules={excluded}"]
    command += ["--conf", "spark.ui.enabled=false"]
    with tempfile.TemporaryDirectory(prefix="sc-unfired-") as directory:
        options = {"cwd": directory, "env": environment(directory), "timeout": WAIT_S}
        done = subprocess.run(command, input=script, capture_output=True, text=True, **options)
    assert not done.returncode, done.stderr
    return dict(zip(queries, done.stdout.split(END + "\n")[:-1], strict=True))


def fired_rules(plan):
    lines = re.findall(r"Rules that fired: (.*)", plan)
    assert lines, plan
    return set(re.findall(r"\w+", " ".join(lines)))


def count_changes(suite, sparkc, views, queries):
    """Prints each changed plan, and a test's verdict. `views` are statements, and `queries` texts by name."""
    fired = {name: fired_rules(plan) for name, plan in explain(sparkc, views, queries, "EXPLAIN COST").items()}
    usual = explain(sparkc, views, queries, "EXPLAIN")
    n_compared = n_changed = 0
    for rule in (rule.name for rule in generate.read_rules() if not rule.is_required):
        others = {name: text for name, text in queries.items() if rule not in fired[name]}
        n_compared += len(others)
        for name, plan in explain(sparkc, views, others, "EXPLAIN", rule).items():
            if plan != usual[name]:
                n_changed += 1
                lines = usual[name].splitlines(), plan.splitlines()
                print(*difflib.unified_diff(*lines, name, f"{name} without {rule}", lineterm=""), sep="\n")
    assert n_compared, "every rule has fired in every query"
    verdict = "not ok" if n_changed else "ok"
    print(f"{verdict} {suite}: excluding a rule that has not fired changes {n_changed} of {n_compared} plans")
    return n_changed


def count_tpch_changes(sparkc, data):
    queries = {f"q{n}": tpch.text(n).strip().rstrip(";") for n in tpch.QUERIES}
    return count_changes("TPC-H", sparkc, tpch.views(data), queries)
