#!/usr/bin/env python3
"""Spark's golden files: a statement that passed once passes always. tests/sql/expected-failures.txt has those that do not pass yet."""
import os, subprocess, sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SHARED = Path(os.environ.get("SC_SHARED", ROOT.parent / "shared")) / "conformance"
GOLDEN = Path(os.environ.get("SC_BUILD", "build")) / "tests/sql/golden"
if not SHARED.exists():
    SHARED = Path(os.environ.get("SC_BUILD", "build")) / "spark-files"


def run(name, *args):
    p = subprocess.run([GOLDEN, *args], capture_output=True, text=True)
    lines = p.stdout.splitlines()
    for line in [x for x in lines if x.startswith("regression")][:40] + p.stderr.splitlines()[:20]:
        print(line)
    ok = p.returncode == 0 and len(lines) > 0
    print("ok" if ok else "not ok", f"{name}:", "; ".join(lines[-2:]))
    return ok


ok = run("our own golden files", "-x", "/dev/null", ROOT / "tests/sql/own")
if SHARED.exists():
    ok &= run("spark's golden files", "-x", ROOT / "tests/sql/expected-failures.txt", SHARED)
else:
    print(f"skip spark's golden files: {SHARED} is missing; `make golden` downloads them")
sys.exit(not ok)
