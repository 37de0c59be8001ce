#!/usr/bin/env python3
"""Applies every patch and runs the hook's tests with the other supported versions of PySpark."""

import os
import subprocess
import sys

import servers
from harness import WAIT_S

REQUIREMENTS = ["pyspark==4.0.1", "pyspark==4.1.1", "pyspark==4.2.0", "pyspark-client==4.0.1", "pyspark-client==4.3.0"]


def install():
    return [servers.other_pyspark(requirement) for requirement in REQUIREMENTS]


def main():
    failed = False
    command = [sys.executable, "-m", "pytest", "-q", "-pno:cacheprovider", servers.ROOT / "tests/python/test_hook.py"]
    for requirement, path in zip(REQUIREMENTS, install(), strict=True):
        status = subprocess.run(command, env=os.environ | {"SC_CLIENT_PATH": str(path)}, timeout=WAIT_S).returncode
        print(f"{'not ok' if status else 'ok'} {requirement}", flush=True)
        failed |= bool(status)
    return failed


if __name__ == "__main__":
    sys.exit(main())
