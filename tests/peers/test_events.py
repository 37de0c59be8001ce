#!/usr/bin/env python3
"""The steps of the events benchmark give DuckDB's answers, and the comparison notices wrong ones."""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from peers import BUILD, WAIT_S, need

BENCH = Path(__file__).resolve().parents[1] / "bench"
sys.path.insert(0, str(BENCH))
duckdb, _, answers, events = need("the steps over event data", "duckdb", "pyarrow", "answers", "events")


def run(engine, root):
    command = [sys.executable, BENCH / "engines.py", engine, BUILD / "sparkc", "events", root / "data", root, "1"]
    return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, timeout=4 * WAIT_S).stdout)


def check_steps(root):
    (root / "data").mkdir()
    events.make(duckdb.connect(), root / "data", 0.01)
    mine, theirs = run("sparkc", root), run("duckdb", root)
    for name in (step.name for step in events.STEPS):
        if mine["times"][name] is None or theirs["times"][name] is None:
            yield name, "the query failed"
            continue
        # Groups are too small here for DuckDB's interpolated quantiles to be near a value.
        tolerance = None if name == "sketch" else mine["tolerances"][name]
        yield name, answers.difference(root / "sparkc" / name, root / "duckdb" / name, tolerance)


def check_comparison(root):
    def rows(name, text):
        (root / name).mkdir()
        (root / name / "rows.tsv").write_text(text)
        return root / name

    expected = rows("expected", "a\t1.2549\t7\nb\tNULL\t8\n")
    yield "rounded and reordered", answers.difference(rows("same", "b\tNULL\t8\na\t1.25\t7\n"), expected)
    for name, text in {
        "fraction": "a\t1.27\t7\nb\tNULL\t8\n",
        "integer": "a\t1.25\t7\nb\tNULL\t9\n",
        "null": "a\t1.25\t7\nb\t0.00\t8\n",
        "row": "a\t1.25\t7\n",
    }.items():
        yield f"a wrong {name}", None if answers.difference(rows(name, text), expected) else "was not noticed"


def main():
    with tempfile.TemporaryDirectory() as directory:
        results = [*check_steps(Path(directory)), *check_comparison(Path(directory))]
    for name, why in results:
        print(f"not ok {name}: {why}" if why else f"ok {name}")
    return any(why for _, why in results)


sys.exit(main())
