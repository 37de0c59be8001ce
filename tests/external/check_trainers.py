#!/usr/bin/env python3
"""Runs xgboost.spark, mlflow.spark, joblibspark and hyperopt on two executors."""

import subprocess
import sys
import tempfile

import servers
from harness import WAIT_S, environment

CASES = servers.ROOT / "tests/external/trainers/cases.py"

with tempfile.TemporaryDirectory(prefix="sc-") as directory:
    env = environment(directory) | {"PYSPARK_PYTHON": str(servers.BUILD / "trainers-venv/bin/python")}
    command = [servers.BUILD / "sparkc", "submit", "--master", "local-cluster[2,1,1024]", CASES]
    status = subprocess.run(command, cwd=directory, env=env, timeout=WAIT_S).returncode
print(f"{'not ok' if status else 'ok'} the libraries train, save and load")
sys.exit(status)
