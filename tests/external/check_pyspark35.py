#!/usr/bin/env python3
"""Runs the classic tests and doctests that come inside PySpark 3.5, and the project's tests of programs, with 3.5.

A NAME is a suite (doctests, sql, ml, programs) or one of its modules (doctests:ml.feature, sql:pandas.pandas_map,
programs:rdd). A failure that pyspark35-failures.txt does not list is a regression.
"""

import argparse
import collections
import json
import os
import re
import subprocess
import sys
import tempfile
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

import servers
from check_versions import python_with_spark_3
from harness import DEADLINE_S, environment

TESTS = servers.ROOT / "tests/python"
FAILURES = Path(__file__).with_name("pyspark35-failures.txt")
DOCTESTS = """accumulators broadcast context rdd sql.avro.functions sql.catalog sql.column sql.conf sql.context
    sql.dataframe sql.functions sql.group sql.observation sql.pandas.conversion sql.pandas.group_ops sql.pandas.map_ops
    sql.protobuf.functions sql.readwriter sql.session sql.streaming.query sql.streaming.readwriter sql.types sql.udf
    sql.udtf sql.window ml.classification ml.clustering ml.evaluation ml.feature ml.fpm ml.functions ml.recommendation
    ml.regression ml.stat ml.tuning""".split()
# These tests of the project choose their own PySpark or need none, measure sizes, or need GraphFrames.
NOT_PROGRAMS = "check classic clients graphs growth jar package patches pyspark35 python_at_size".split()


def spark_home():
    return python_with_spark_3().parents[1] / "lib/python3.9/site-packages/pyspark"


def unpacked():
    """The tests are only in this archive."""
    tree = servers.BUILD / "pyspark-suites-3.5"
    if not tree.exists():
        with tempfile.TemporaryDirectory(dir=servers.BUILD) as scratch:
            zipfile.ZipFile(spark_home() / "python/lib/pyspark.zip").extractall(Path(scratch, "tree"))
            Path(scratch, "tree").rename(tree)
    return tree


def modules():
    """{name: (kind, module)}"""
    found = {f"doctests:{name}": ("doctest", f"pyspark.{name}") for name in DOCTESTS}
    for suite in "sql", "ml":
        directory = unpacked() / f"pyspark/{suite}/tests"
        for path in sorted(directory.rglob("test_*.py")):
            dotted = ".".join(path.relative_to(directory).with_suffix("").parts)
            if not dotted.startswith("connect."):
                found[f"{suite}:{dotted.replace('test_', '')}"] = ("unittest", f"pyspark.{suite}.tests.{dotted}")
    for path in sorted(TESTS.glob("test_*.py")):  # those without a sandbox talk to a server, whichever client they have
        name = path.stem.removeprefix("test_")
        if name not in NOT_PROGRAMS and re.search(r"def test_\w+\([^)]*\bsandbox\b", path.read_text()):
            found[f"programs:{name}"] = "pytest", path.stem
    return found


def prepare(directory):
    """The tests read files of Spark's source tree, which the package lacks."""
    files = {
        "hello/hello.txt": "Hello World!\n",
        "sql/streaming/text-test.txt": "hello\nthis",
        "sql/text-test.txt": "hello\nthis",
        "sql/people.json": '{"name":"Michael"}\n{"name":"Andy", "age":30}\n{"name":"Justin", "age":19}\n',
        "sql/people1.json": '{"name":"Jonathan", "aka": "John"}\n',
    }
    for name, text in files.items():
        path = directory / "python/test_support" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def run(command, scratch, **variables):
    env = environment(scratch) | {"TZ": "UTC", "PYTHONHASHSEED": "0"} | variables
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    return subprocess.run(command, env=env, cwd=scratch, timeout=DEADLINE_S, errors="replace", **pipes)


def run_stock(kind, module, scratch, arguments):
    results, selection, python = scratch / "results", scratch / "selection", python_with_spark_3()
    results.touch()
    selection.write_text(arguments.k)
    (scratch / "data").symlink_to(spark_home() / "data")
    prepare(scratch)
    engine = [python] if arguments.spark else [servers.BUILD / "sparkc", "submit", "--master", "local[4]"]
    home = spark_home() if arguments.spark else scratch  # some tests change to it, and workers import from there
    variables = {"PYSPARK_PYTHON": str(python), "PYTHONPATH": str(unpacked()), "SPARK_HOME": str(home)}
    done = run([*engine, TESTS / "suite_runner.py", kind, module, results, selection], scratch, **variables)
    found = {r["name"]: (r["status"], r["detail"]) for r in map(json.loads, results.read_text().splitlines())}
    return found | ({module: ("failed", done.stdout[-3000:])} if done.returncode else {})


def run_own(module, scratch, arguments):
    pytest = [servers.BUILD / "connect-venv/bin/python", "-m", "pytest", "-q", "-pno:cacheprovider", "--tb=short"]
    options = ["--junit-xml=results", "-k", arguments.k, "--only-programs"]
    done = run([*pytest, *options, TESTS / f"{module}.py"], scratch, SC_CLIENT_PYTHON=str(python_with_spark_3()))
    found = {module: ("failed", done.stdout[-3000:])} if done.returncode not in (0, 1) and not arguments.k else {}
    for case in ElementTree.parse(scratch / "results").iter("testcase"):
        detail = "".join(each.text or "" for each in case if each.tag in ("failure", "error"))
        status = "failed" if detail else "passed" if case.find("skipped") is None else "skipped"
        found[f"{module}.{case.get('name').replace(' ', '_')}"] = status, detail
    return found


def run_module(kind, module, arguments):
    """{test: (status, detail)}"""
    with tempfile.TemporaryDirectory(prefix="sc-") as scratch:
        if kind == "pytest":
            return run_own(module, Path(scratch), arguments)
        return run_stock(kind, module, Path(scratch), arguments)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("-k", default="", metavar="PATTERN", help="only the tests whose names match")
    parser.add_argument("--spark", action="store_true", help="run PySpark's tests on Spark instead")
    arguments = parser.parse_args()
    names = arguments.names
    chosen = {name: module for name, module in modules().items() if not names or {name, name.split(":")[0]} & {*names}}
    expected = set(re.findall(r"(?m)^[^#\s]+", FAILURES.read_text()))
    counts, failed = collections.defaultdict(collections.Counter), set()
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for name, results in zip(chosen, pool.map(lambda m: run_module(*m, arguments), chosen.values()), strict=True):
            counts[name.split(":")[0]].update(status for status, _ in results.values())
            regressions = [test for test, (status, _) in results.items() if status == "failed" and test not in expected]
            mended = [test for test, (status, _) in results.items() if status == "passed" and test in expected]
            failed.update(regressions)
            print(*(f"FAILED {test}\n{results[test][1]}\n" for test in regressions), sep="", end="")
            print(*(f"no longer fails: {test}\n" for test in mended), sep="", end="")
            print(f"{'not ok' if regressions else 'ok'} {name}", flush=True)
    for suite, count in counts.items():
        print(f"{suite}: {count['passed']} passed, {count['failed']} failed, {count['skipped']} skipped")
    return bool(failed) or not counts


if __name__ == "__main__":
    sys.exit(main())
