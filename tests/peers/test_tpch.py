#!/usr/bin/env python3
"""The 22 queries of TPC-H at scale 0.1 in local mode: the same rows as DuckDB gives for the same files."""
import os, subprocess, sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

import tpch

BUILD = Path(os.environ["SC_BUILD"])
DATA = BUILD / "tpch-0.1"
PYTHON = BUILD / "venv/bin/python"


def main():
    if not (DATA / "ready").exists():
        print("skip TPC-H against DuckDB: no data (make test makes it)")
        return 0
    if Path(sys.prefix).resolve() != (BUILD / "venv").resolve():
        os.execv(PYTHON, [str(PYTHON), __file__])
    db, failed = tpch.duckdb_connection(DATA), 0
    for n in tpch.QUERIES:
        r = subprocess.run([BUILD / "sparkc", "sql", "-S", "-e", tpch.views(DATA) + tpch.text(n)], capture_output=True, text=True, timeout=WAIT_S)
        why = f"exit {r.returncode}: {r.stderr.strip()[-500:]}" if r.returncode else \
            tpch.same([line.split("\t") for line in r.stdout.splitlines()], tpch.duckdb_rows(db, n))
        failed += bool(why)
        print(f"not ok q{n}: {why}" if why else f"ok q{n}")
    return bool(failed)


sys.exit(main())
