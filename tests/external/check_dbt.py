#!/usr/bin/env python3
"""Builds the project in dbt/ twice with dbt-spark's session method, and reads its tables with `sparkc sql`."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from harness import WAIT_S, environment

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
TABLES = "SELECT * FROM shop.totals ORDER BY 1; SELECT * FROM shop.daily ORDER BY 1"
# The second build replaces the view and the table, and appends to the incremental model.
BUILDS = [
    ("2024-01-01", "ada 10.5 bob 4.0 2024-01-01 2"),
    ("2024-01-03", "ada 13.0 bob 4.0 cy 7.0 2024-01-01 2 2024-01-02 1 2024-01-03 1"),
]


def main():
    with tempfile.TemporaryDirectory(prefix="sc-dbt-") as directory:
        project = shutil.copytree(HERE / "dbt", Path(directory, "shop"))
        (project / "run_dbt.py").write_text("from dbt.cli.main import cli\ncli()\n")
        env = environment(directory) | {"PYSPARK_PYTHON": str(BUILD / "dbt-venv/bin/python")}

        def sparkc(*words):
            command = [BUILD / "sparkc", *words]
            return subprocess.run(command, cwd=project, env=env, capture_output=True, text=True, timeout=WAIT_S)

        for until, expected in BUILDS:
            built = sparkc("submit", "run_dbt.py", "build", "--no-version-check", "--vars", f"until: '{until}'")
            read = sparkc("sql", "--conf", "spark.sql.catalogImplementation=hive", "-e", TABLES)
            if built.returncode or read.stdout.split() != expected.split():
                print(f"not ok dbt build until {until}:\n{built.stdout}{built.stderr}{read.stdout}{read.stderr}")
                return 1
            print(f"ok dbt build until {until}")
    return 0


sys.exit(main())
