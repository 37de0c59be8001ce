#!/usr/bin/env python3
"""Follows docs/migrating.md with real Spark, and then has Spark change one cell, which the comparison must find."""

import contextlib
import json
import os
import shlex
import sys
import tempfile
from pathlib import Path

import servers

sys.path.append(str(Path(os.environ["SC_ROOT"], "tests/docs")))
import test_manual as manual

DEFAULTS = """
spark.sql.extensions io.delta.sql.DeltaSparkSessionExtension
spark.sql.catalog.spark_catalog org.apache.spark.sql.delta.catalog.DeltaCatalog
spark.sql.shuffle.partitions 3
spark.master local[2]
"""
PLANT = """
import sys
from pyspark.sql import SparkSession
SparkSession.builder.getOrCreate().sql(f"UPDATE delta.`{sys.argv[1]}` SET total = total + 0.01 WHERE id = 4321")
"""


def prepare(shell):
    home = servers.delta_pyspark() / "pyspark"
    words = [home / "bin/spark-submit", "--driver-class-path", servers.delta_class_path()]
    words += ["--driver-java-options", "-XX:TieredStopAtLevel=1", "-c", "spark.databricks.delta.snapshotPartitions=1"]
    with (shell.directory / "spark-defaults.conf").open("a") as file:
        file.write(DEFAULTS)
    shell.run(f"export PYSPARK_PYTHON={sys.executable}")
    shell.run(f'spark-submit() {{ SPARK_HOME={home} SPARK_LOCAL_IP=127.0.0.1 {shlex.join(map(str, words))} "$@"; }}')


def find_a_planted_cell(shell):
    (shell.directory / "plant.py").write_text(PLANT)
    shell.check("""\
$ sparkc submit --trial trial job.py "$PWD/lake" 5 2> trial.log
$ spark-submit job.py "$PWD/lake" 5 2> spark.log
$ spark-submit plant.py "$PWD/lake/orders" 2> spark.log
""")
    status, text = shell.run("sparkc diff --trial trial --ignore loaded_at --json")
    orders, report = json.loads(text)["targets"]
    assert (status, orders["verdict"], report["verdict"]) == (1, "different", "same"), text
    rows, columns = orders["comparison"]["rows"], orders["comparison"]["columns"]
    assert (rows["changed"], rows["missing"], rows["extra"]) == (1, 0, 0), rows
    assert [column["name"] for column in columns] == ["total"] and '"4321"' in json.dumps(columns), columns


def main():
    blocks = manual.blocks_of((manual.ROOT / "docs/migrating.md").read_text())
    with (
        tempfile.TemporaryDirectory(prefix="sc-migration-") as directory,
        contextlib.closing(manual.Shell(Path(directory), "")) as shell,
    ):
        prepare(shell)
        try:
            for block in blocks:
                block.marker = block.marker.removeprefix(manual.WITH_SPARK)
                manual.run_block(shell, block)
                print(f"ok the block at line {block.line}", flush=True)
            find_a_planted_cell(shell)
        except manual.Failure as failure:
            print(f"not ok the guide: {failure}\n{shell.run('tail -n 30 *.log')[1]}")
            return 1
    print("ok a planted difference of one cell is found")
    return 0


if __name__ == "__main__":
    sys.exit(main())
