#!/usr/bin/env python3
"""Spark writes Delta tables; Spark and sparkc must then give the same schemas and rows, or the same error classes,
but for the KNOWN differences.

`check_delta.py DIRECTORY [GROUP...]` keeps the tables and the answers there, and starts Spark only for what is missing.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

import delta_tables
import real_spark
import servers
from delta_probes import Probes
from pyspark.sql import SparkSession
from pyspark.sql.types import VariantVal

TIMEOUT_S = 900
SHOWN = 4
SETTINGS = {
    "spark.master": "local[2]",
    "spark.driver.memory": "2g",
    "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
    # The rest only saves time.
    "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256m -XX:+UseSerialGC -Xms2g",
    "spark.databricks.delta.snapshotPartitions": "1",
    "spark.sql.shuffle.partitions": "1",
    "spark.sql.adaptive.enabled": "false",
    "spark.sql.codegen.wholeStage": "false",
    "spark.sql.codegen.factoryMode": "NO_CODEGEN",
    "spark.sql.variant.pushVariantIntoScan": "false",  # it fails with NO_CODEGEN
    "spark.sql.subexpressionElimination.enabled": "false",
    "spark.sql.codegen.cache.maxEntries": "5000",
    "spark.sql.artifact.isolation.enabled": "false",
    "spark.sql.ui.explainMode": "simple",
    "spark.sql.sources.parallelPartitionDiscovery.parallelism": "1",
}
# The differences of docs/delta.md, by the end of a probe's name: our error class, our row count, or SAME_ROWS.
SAME_ROWS = "only the nullability of a field differs"
KNOWN = {
    "load declared": SAME_ROWS,
    "load declared {'versionAsOf': 4}": SAME_ROWS,
    "_metadata FROM delta.`~/tracked`": SAME_ROWS,
    "`~/tracked` VERSION AS OF 1": SAME_ROWS,
    # Descriptions.
    "DESCRIBE delta.`~/types`": 17,
    "DESCRIBE delta.`~/declared`": 4,
    "DESCRIBE EXTENDED named": 18,
    "DESCRIBE EXTENDED delta.`~/plain`": 17,
    "input_file_name() FROM delta.`~/cloned`": 6,
    "_metadata FROM delta.`~/plain`": 2,
    # What only Spark refuses.
    "table_changes('delta.`~/widened`', 0)": 3,
    "load declared {'versionAsOf': 3}": 2,
    "t3 USING delta PARTITIONED BY (p) LOCATION '~/scratch/named'": 0,
    "(team = 'a') LOCATION '~/scratch/owned'": 0,
    "user schema id bigint, p int, v string": 2,
    # Errors.
    "SHOW PARTITIONS delta.`~/declared`": "INVALID_PARTITION_OPERATION.PARTITION_SCHEMA_IS_EMPTY",
    "HISTORY delta.`~/missing`": "PATH_NOT_FOUND",
    "DETAIL delta.`~/missing`": "PATH_NOT_FOUND",
    "'~/scratch/empty'": "DELTA_TABLE_NOT_FOUND",
    "VERSION AS OF -1": "DELTA_TIME_TRAVEL_INVALID_BEGIN_VALUE",
    "{'versionAsOf': -1}": "DELTA_TIME_TRAVEL_INVALID_BEGIN_VALUE",
    "@20241301000000000": "DELTA_TIMESTAMP_INVALID",
    **{f"feed`', {start})": "DELTA_VERSION_INVALID" for start in (-1, "NULL", 1.5)},
}


def text(value):
    def other(v):
        return v.toJson() if isinstance(v, VariantVal) else v.hex() if isinstance(v, bytes | bytearray) else str(v)

    return json.dumps(value, default=other, sort_keys=True, ensure_ascii=False)


def failure(error):
    """PySpark leaves some exceptions of Delta's as Java objects, and some have no error class."""
    source = getattr(error, "java_exception", error)
    has_class = "getSqlState" in dir(source)
    return {
        "error": source.getCondition() if has_class else None,
        "sqlstate": source.getSqlState() if has_class else None,
        "message": " ".join(str(source).split())[:400],
    }


def answer(probe):
    try:
        result = probe()
        if isinstance(result, list):
            return {"schema": [], "rows": sorted(map(text, result))}
        rows = sorted(map(text, result.collect()))
        return {"schema": [text(field.jsonValue()) for field in result.schema], "rows": rows}
    except Exception as error:
        return failure(error)


def write_tables(spark, root):
    if not (root / "complete").exists():
        shutil.rmtree(root, ignore_errors=True)
        for name in delta_tables.TABLES:
            delta_tables.write(spark, root, name)
        (root / "complete").touch()


def record(engine, directory, *groups):
    root = Path(directory, "tables")
    if engine == "spark":
        spark = real_spark.start(Path.cwd(), SETTINGS | {"spark.driver.extraClassPath": servers.delta_class_path()})
        write_tables(spark, root)
    else:
        spark = SparkSession.builder.config("spark.sql.session.timeZone", "UTC").getOrCreate()
    probes = Probes(spark, root, is_reference=engine == "spark")
    for group in groups:
        answers = {name: answer(probe) for name, probe in getattr(probes, group)()}
        Path(directory, f"{engine}-{group}.json").write_text(json.dumps(answers, indent=1))
    spark.stop()


def is_same_error(ours, theirs):
    """Where Spark's error has no proper class, any class of ours will do."""
    is_unnamed = not theirs or theirs.startswith(("_LEGACY", "INTERNAL_ERROR"))
    return bool(ours) if is_unnamed else ours == theirs


def without_internals(name, answer):
    """Spark's private field metadata is not compared, nor are more than the names and types of a command's columns."""

    def visit(node):
        if name.startswith(("DESCRIBE", "SHOW")):
            node = {key: value for key, value in node.items() if key not in ("metadata", "nullable")}
        return {key: value for key, value in node.items() if not key.startswith("__")}

    return answer | {"schema": [text(json.loads(field, object_hook=visit)) for field in answer.get("schema", [])]}


def difference(got, want):
    def outcome(a):
        return f"{a['error']} ({a['message'][:150]})" if "error" in a else f"{len(a['rows'])} rows"

    if "error" in got or "error" in want:
        agree = "error" in got and "error" in want and is_same_error(got["error"], want["error"])
        return None if agree else f"{outcome(got)} instead of {outcome(want)}"
    problems = []
    for part in ("schema", "rows"):
        ours, theirs = Counter(got[part]), Counter(want[part])
        if ours == theirs and got[part] != want[part]:
            problems.append(f"{part} in another order")
        for label, items in (("extra", ours - theirs), ("missing", theirs - ours)):
            if items:
                problems.append(f"{part}, {items.total()} {label}: {' '.join(list(items)[:SHOWN])}")
    return "\n  ".join(problems)


def judge(name, got, theirs):
    """sparkc is never stale, so its caches and collected DataFrames must give what Spark's fresh plans do."""
    fresh = re.sub(r"^cached_\w+", "uncached", name).replace("the collected DataFrame", "a DataFrame derived from it")
    got, want = without_internals(name, got), without_internals(name, theirs[fresh])
    known = next((outcome for end, outcome in KNOWN.items() if name.endswith(end)), None)
    if known is None or known == SAME_ROWS:
        return difference(got | {"schema": want["schema"]} if known else got, want)
    outcome = got["error"] if "error" in got else len(got["rows"])
    return None if outcome == known else f"{outcome} instead of the known difference, {known}"


def run(command, **env):
    env |= {"TZ": "UTC", "LC_ALL": "C.UTF-8", "PYSPARK_PYTHON": sys.executable, "SC_BUILD": str(servers.BUILD)}
    with tempfile.TemporaryDirectory() as scratch:
        subprocess.run(command, cwd=scratch, env=os.environ | env, timeout=TIMEOUT_S, check=True)


def compare(directory, *groups):
    directory, groups, failed = Path(directory).resolve(), groups or Probes.GROUPS, False
    if missing := [group for group in groups if not (directory / f"spark-{group}.json").exists()]:
        run(
            [sys.executable, __file__, "--record", "spark", directory, *missing],
            PYTHONPATH=str(servers.delta_pyspark()),
        )
    run(
        [servers.BUILD / "sparkc", "submit", "--master", "local[2]", __file__, "--record", "sparkc", directory, *groups]
    )
    for group in groups:
        ours, theirs = (json.loads((directory / f"{e}-{group}.json").read_text()) for e in ("sparkc", "spark"))
        for name, got in ours.items():
            problem = judge(name, got, theirs)
            print(f"not ok {group}: {name}\n  {problem}" if problem else f"ok {group}: {name}")
            failed |= bool(problem)
    return failed


def main(arguments):
    if arguments[:1] == ["--record"]:
        return record(*arguments[1:])
    with tempfile.TemporaryDirectory(prefix="sc-delta-") as scratch:
        return compare(*(arguments or [scratch]))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
