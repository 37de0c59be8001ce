#!/usr/bin/env python3
"""The answers in tests/python/classic are those of classic Spark. With `--record FILE...`, writes them there.

check_versions.py also runs this with Spark 3.5, on Python 3.9. With SC_DELTA_JARS, a class path, it checks delta.txt.
"""

import os
import sys
import tempfile
import time
from pathlib import Path

import real_spark

DIRECTORY = Path(__file__).resolve().parents[1] / "python/classic"
sys.path.insert(0, str(DIRECTORY))
import answers

DELTA_JARS = os.environ.get("SC_DELTA_JARS")
DELTA = {
    "spark.driver.extraClassPath": DELTA_JARS,
    "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
    "spark.databricks.delta.snapshotPartitions": "1",
    "spark.sql.sources.parallelPartitionDiscovery.parallelism": "2",  # or VACUUM runs 10,000 tasks
}


def check(paths, records, settings=None):
    failed = False
    with tempfile.TemporaryDirectory() as scratch:
        os.chdir(scratch)
        with real_spark.start(scratch, settings) as spark:
            for path in paths:
                wrong = answers.check(spark, path, records)
                print(*wrong, f"{'not ok' if wrong else 'ok'} {path.stem}", sep="\n", flush=True)
                failed |= bool(wrong)
        os.chdir(DIRECTORY)
    return failed


def main():
    records = "--record" in sys.argv
    paths = [Path(name).resolve() for name in sys.argv[1:] if name != "--record"]
    os.environ.update(TZ="UTC", PYSPARK_PYTHON=sys.executable)
    time.tzset()
    if DELTA_JARS:
        return check([DIRECTORY / "delta.txt"], records, DELTA) and not records
    paths = paths or sorted(path for path in DIRECTORY.glob("*.txt") if path.stem not in answers.OF_SPARK_3)
    return check(paths, records) and not records


if __name__ == "__main__":
    sys.exit(main())
