#!/usr/bin/env python3
"""Spark's golden files: a statement that passed once passes always. tests/sql/expected-failures.txt has those that do not pass yet."""
import os, subprocess, sys, tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GOLDEN = Path(os.environ.get("SC_BUILD", "build")) / "tests/sql/golden"
SHARED = Path(os.environ.get("SC_BUILD", "build")) / "spark-files"
# A correlated LIMIT without ORDER BY may take any rows, and takes others from smaller batches. A file has more splits
# there too, so a sum of doubles is exact and not rounded row by row. The smallest window frames merge partial moments there,
# which changes the last digit of a standard deviation.
DIFFERENT = ["subquery/in-subquery/in-limit.sql 21", "postgreSQL/aggregates_part3.sql 3"]
DIFFERENT += [f"postgreSQL/window_part4.sql {n}" for n in range(24, 28)]
UNORDERED = "\n".join(DIFFERENT) if os.environ.get("SC_TEST_CHECKED") else ""


def run(name, failures, directory, seed):
    """With a seed, under forced distribution."""
    if seed:
        name, failures = f"{name} on three executors", failures + "\n" + (ROOT / "tests/sql/unordered.txt").read_text()
    files = ["[gjw]*"] if seed and directory == SHARED and os.environ.get("SC_TEST_SAMPLE") else []  # groups, joins, windows
    with tempfile.NamedTemporaryFile("w") as listed:
        print(failures, file=listed, flush=True)
        p = subprocess.run([GOLDEN, "-x", listed.name, directory, *files], capture_output=True, text=True, env=os.environ | {"SC_TEST_DISTRIBUTED": seed})
    lines = p.stdout.splitlines()
    for line in [x for x in lines if x.startswith("regression")][:40] + p.stderr.splitlines()[:20]:
        print(line)
    ok = p.returncode == 0 and len(lines) > 0
    print("ok" if ok else "not ok", f"{name}:", "; ".join(lines[-2:]))
    return ok


ok = True
for seed in [os.environ["SC_TEST_DISTRIBUTED"]] if os.environ.get("SC_TEST_DISTRIBUTED") else [""] if UNORDERED else ["", "1"]:
    ok &= run("our own golden files", "", ROOT / "tests/sql/own", seed)
    ok &= run("spark's golden files", (ROOT / "tests/sql/expected-failures.txt").read_text() + UNORDERED, SHARED, seed)
sys.exit(not ok)
