#!/usr/bin/env python3
"""The queries of placement.py return the same rows wherever they run. The reference has one thread and no rewrites.

SC_SEED is the first seed, and SC_SECONDS how long to go on with further ones."""

import os
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from placement import TABLES, Queries

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import SEED_SETTING, THREE_EXECUTORS, WAIT_S, environment, seeds

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
QUERIES = 100  # of a seed
END = "-- end"
OVERFLOW = re.compile(r"\[(ARITHMETIC_OVERFLOW|NUMERIC_VALUE_OUT_OF_RANGE)")


def run(directory, script, master, settings):
    options = [f"--conf={key}={value}" for key, value in settings.items()]
    command = [SPARKC, "sql", "-S", "--master", master, *options, "-f", "-"]
    how = {"cwd": directory, "env": environment(directory), "timeout": WAIT_S, "check": False}
    return subprocess.run(command, input=script, capture_output=True, text=True, **how)


def answers(directory, queries, master, settings):
    """For each query its sorted rows, or the text of its error, after which a new process goes on."""
    views = "".join(f"CREATE TEMPORARY VIEW {t} USING parquet OPTIONS (path '{t}');\n" for t in TABLES)
    found = []
    while len(found) < len(queries):
        script = views + "".join(f"{query};\nSELECT '{END}';\n" for query in queries[len(found) :])
        done = run(directory, script, master, settings)
        found += [sorted(rows.splitlines()) for rows in done.stdout.split(END + "\n")[:-1]]
        found += [f"status {done.returncode}: {done.stderr[:500]}"] * bool(done.returncode)
    return found


def differences(directory, seed):
    is_ansi = seed % 2 == 0
    generator = Queries(random.Random(seed), is_ansi)
    queries = [generator.statement() for _ in range(QUERIES)]
    mode = {"spark.sql.ansi.enabled": str(is_ansi).lower(), SEED_SETTING: 0}
    reference = answers(directory, queries, "local[1]", mode | {"spark.sql.optimizer.excludedRules": "*"})
    for query, expected in zip(queries, reference, strict=True):
        if isinstance(expected, str) and not (is_ansi and OVERFLOW.search(expected)):
            yield f"the reference fails with {expected}: {query}"
    for master, forced in ("local[2]", 0), (THREE_EXECUTORS, 0), (THREE_EXECUTORS, seed + 1):
        found = answers(directory, queries, master, mode | {SEED_SETTING: forced})
        for query, expected, got in zip(queries, reference, found, strict=True):
            both_overflow = all(isinstance(answer, str) and OVERFLOW.search(answer) for answer in (expected, got))
            if got != expected and not both_overflow:
                yield f"{master} with {SEED_SETTING}={forced} gives {got!s:.600}, not {expected!s:.300}: {query}"


def main(directory):
    script = "".join(f"INSERT OVERWRITE DIRECTORY '{t}' USING parquet {query};" for t, query in TABLES.items())
    made = run(directory, script, "local[1]", {})
    assert made.returncode == 0, made.stderr
    failed = False
    for seed in seeds(2):
        problems = sorted(differences(directory, seed), key=len)
        print(f"not ok seed {seed}: {len(problems)} differ" if problems else f"ok seed {seed}", flush=True)
        for problem in problems[:3]:
            print(f"  {problem:.4000}")
        failed |= bool(problems)
    return failed


with tempfile.TemporaryDirectory() as scratch:
    sys.exit(main(scratch))
