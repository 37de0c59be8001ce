#!/usr/bin/env python3
"""SHOW FUNCTIONS lists all of Spark's, and each that it lists has a call in tests/bench/functions.txt which runs over columns."""
import os, subprocess, sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/bench"))
import bench_functions

NAMES = ROOT / "tests/sql/spark-functions.txt"
SPARKC = Path(os.environ.get("SC_BUILD", "build")) / "sparkc"
REFUSED = {"python_worker_logs"}  # there are no Python workers

listed = set(subprocess.run([SPARKC, "sql", "-S", "-e", "SHOW FUNCTIONS"], capture_output=True, text=True, timeout=WAIT_S, check=True).stdout.splitlines())
calls = bench_functions.calls()
wrong = {"every function has a call": listed - set(calls),
         "every call runs": {name for name, ns in bench_functions.measure(SPARKC, calls, 100) if isinstance(ns, str)} ^ REFUSED}
wrong["spark's functions are listed"] = set(NAMES.read_text().split()) - listed
for name, names in wrong.items():
    print(f"not ok {name}: {' '.join(sorted(names))}" if names else f"ok {name}")
sys.exit(any(wrong.values()))
