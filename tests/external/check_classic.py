#!/usr/bin/env python3
"""The answers in tests/python/classic are those of classic Spark. With `--record FILE...`, writes them there."""

import contextlib
import os
import sys
import tempfile
import time
from pathlib import Path

import real_spark

DIRECTORY = Path(__file__).resolve().parents[1] / "python/classic"
sys.path.insert(0, str(DIRECTORY))
import answers


def main():
    records = "--record" in sys.argv
    paths = [Path(name).resolve() for name in sys.argv[2:]] or sorted(DIRECTORY.glob("*.txt"))
    os.environ.update(TZ="UTC", PYSPARK_PYTHON=sys.executable)
    time.tzset()
    failed = False
    with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch), real_spark.start(scratch) as spark:
        for path in paths:
            wrong = answers.check(spark, path, records)
            print(*wrong, f"{'not ok' if wrong else 'ok'} {path.stem}", sep="\n")
            failed |= bool(wrong)
    return failed and not records


if __name__ == "__main__":
    sys.exit(main())
