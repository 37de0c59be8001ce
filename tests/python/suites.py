#!/usr/bin/env python3
"""Runs the tests that come inside the pyspark package against sparkc, and prints how many pass.

A NAME is a suite (doctests, parity, pandas, core, ml, pipelines, examples), one of its modules (doctests:column,
parity:group, parity:arrow.arrow, pandas:frame, core:rdd, ml:feature, examples:kmeans), or quick. Without names, all
suites run. The examples are those of pyspark.ml; one passes if `sparkc submit` runs it to its end.

Tests in spark-failures.txt do not count: Spark fails them too when they are run this way. Neither do those in
missing-features.txt while they fail with UNSUPPORTED_FEATURE, nor failures of the core suite that match NEEDS_JVM. Any
other failure that is not in expected-failures.txt is a regression.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import zipfile
from importlib.metadata import version
from importlib.util import find_spec
from pathlib import Path

from server import BUILD, SPARKC, connect_server, environment
from support.harness import DEADLINE_S, PROGRESS_S, usual_master

HERE = Path(__file__).resolve().parent
EXPECTED = HERE / "expected-failures.txt"
SPARK_FAILURES = HERE / "spark-failures.txt"
MISSING_FEATURES = HERE / "missing-features.txt"
INSTALLED = Path(find_spec("pyspark").origin).parent
UNPACKED = BUILD / f"pyspark-suites-{version('pyspark')}"
DOCTESTS = """catalog column conf dataframe functions.builtin functions.partitioning group merge observation readwriter
session tvf window avro.functions protobuf.functions streaming.query streaming.readwriter""".split()
PANDAS_MODULES = ("frame", "series", "groupby", "window")
CORE_TESTS = "test_rdd"  # of pyspark.tests, which is not installed
ML_TESTS = "pyspark.ml.tests.connect"
EXAMPLES = INSTALLED / "examples/src/main/python/ml"
EXAMPLE_DEADLINE_S = 300
QUICK = [
    "doctests:column",
    "doctests:dataframe",
    "doctests:group",
    "doctests:window",
    "parity:group",
    "parity:subquery",
]
UNSUPPORTED = re.compile(r"UNSUPPORTED_FEATURE.*")
# What the core suite sets aside: Hadoop's formats, and tests that call the JVM themselves.
NEEDS_JVM = re.compile(r"UNSUPPORTED_FEATURE[^\n]*Hadoop|JVM_ATTRIBUTE_NOT_SUPPORTED")


def unpack():
    """The tests are only in this archive. Without the JVM's modules they run as they do for pyspark-client."""
    if UNPACKED.exists():
        return
    with tempfile.TemporaryDirectory(dir=BUILD) as scratch:
        tree = Path(scratch) / "tree"
        zipfile.ZipFile(INSTALLED / "python/lib/pyspark.zip").extractall(tree)
        shutil.rmtree(tree / "pyspark/core")
        shutil.rmtree(tree / "pyspark/sql/classic")
        tree.rename(UNPACKED)


def modules():
    """{name: (kind, Python module)}"""
    found = {f"doctests:{m}": ("doctest", f"pyspark.sql.connect.{m}") for m in DOCTESTS}
    parity = UNPACKED / "pyspark/sql/tests/connect"
    for path in sorted(parity.rglob("test_parity_*.py")):
        dotted = ".".join(path.relative_to(parity).with_suffix("").parts)
        found["parity:" + dotted.replace("test_parity_", "")] = ("unittest", f"pyspark.sql.tests.connect.{dotted}")
    found |= {f"core:{m}": ("doctest", f"pyspark.core.{m}") for m in ("rdd", "context", "broadcast")}
    found |= {"core:accumulators": ("doctest", "pyspark.accumulators"), "core:test_rdd": ("unittest", CORE_TESTS)}
    for path in sorted((UNPACKED / ML_TESTS.replace(".", "/")).glob("test_parity_*.py")):
        if "torch" not in path.stem:  # they require PyTorch
            found["ml:" + path.stem.removeprefix("test_parity_")] = ("unittest", f"{ML_TESTS}.{path.stem}")
    for path in sorted(UNPACKED.glob("pyspark/pipelines/tests/test_*.py")):
        found["pipelines:" + path.stem.removeprefix("test_")] = ("unittest", f"pyspark.pipelines.tests.{path.stem}")
    found["ml:cache"] = ("unittest", f"{ML_TESTS}.test_connect_cache")
    found |= {"examples:" + p.stem.removesuffix("_example"): ("example", p.stem) for p in sorted(EXAMPLES.glob("*.py"))}
    return found | {f"pandas:{m}": ("doctest", f"pyspark.pandas.{m}") for m in PANDAS_MODULES}


def is_core(name):
    """Of a module or a test. These run only under the hook, and with the installed package."""
    return name.startswith(("pyspark.core.", "pyspark.accumulators", CORE_TESTS))


def prepare_core(scratch):
    """The tests read a file of Spark's source tree."""
    hello = scratch / "python/test_support/hello/hello.txt"
    hello.parent.mkdir(parents=True)
    hello.write_text("Hello World!\n")
    shutil.copy(UNPACKED / "pyspark/tests/test_rdd.py", scratch)


def prepare_streaming(directory):
    """The same for the tests of streaming, whose paths start at the server's working directory."""
    source = directory / "python/test_support/sql/streaming"
    (source / "time").mkdir(parents=True, exist_ok=True)
    (source / "text-test.txt").write_text("hello\nthis")
    (source / "time/events.txt").write_text("".join(f"2024-05-01 10:00:0{i};{i % 6}\n" for i in range(9)))


def prepare_orc(directory):
    from pyarrow import orc, table

    for i in range(2):
        partition = directory / f"python/test_support/sql/orc_partitioned/b={i}/c={i}"
        partition.mkdir(parents=True, exist_ok=True)
        orc.write_table(table({"a": [i]}), partition / "part-0.orc")


def run_once(args, kind, module, scratch, deadline):
    """Returns the output of the module's process, and whether it and its server came to their regular end."""
    command = [str(HERE / "suite_runner.py"), kind, module, str(scratch / "results"), str(scratch / "selection")]
    master = args.submit or (usual_master(4) if is_core(module) else None)
    # Functions import the modules of their tests.
    workers = {"SPARK_HOME": str(scratch)} | {"PYTHONPATH": str(scratch if is_core(module) else UNPACKED)}
    env = environment(scratch) | workers | {"SPARK_TESTING": "1"}
    if module.startswith(ML_TESTS):
        env["PYTHONHASHSEED"] = "0"  # default seeds are hashes of class names, and some leave a tiny fold empty
    if ".pipelines." in module:  # a test lists all of the temporary directory, where other processes remove files
        env["TMPDIR"] = tempfile.mkdtemp(dir=scratch)
    with contextlib.ExitStack() as stack, tempfile.TemporaryFile("w+") as log:
        server = None
        if master:
            command = [SPARKC, "submit", "--master", master, *command]
            env |= {"PYSPARK_PYTHON": sys.executable} | {k: v for k, v in os.environ.items() if k == "STATE_DIRECTORY"}
        else:
            if not args.remote:
                server = stack.enter_context(connect_server("--master", usual_master(4), env=workers, stderr=log))
            env["SPARK_CONNECT_TESTING_REMOTE"] = args.remote or server.url
            command = [sys.executable, *command]
        if ".streaming." in module:
            prepare_streaming(server.directory if server else scratch)
        if module.endswith("test_parity_datasources"):
            prepare_orc(server.directory if server else scratch)
        if module.startswith(ML_TESTS) and not (link := (server.directory if server else scratch) / "data").exists():
            link.symlink_to(INSTALLED / "data")
        child = subprocess.Popen(command, env=env, cwd=scratch, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        while child.poll() is None:
            with contextlib.suppress(subprocess.TimeoutExpired):
                child.wait(0.1)
            if (server and server.poll() is not None) or time.monotonic() > deadline:
                child.kill()
        log.seek(0)
        crashed = server and server.poll() is not None
        return log.read() + (f"\nthe server ended with status {server.poll()}" if crashed else ""), not child.returncode


def run_example(args, name):
    with tempfile.TemporaryDirectory(prefix="sc-suite-") as scratch:
        Path(scratch, "data").symlink_to(INSTALLED / "data")
        command = [SPARKC, "submit", "--master", args.submit or usual_master(4), EXAMPLES / f"{name}.py"]
        env = environment(scratch) | {"PYSPARK_PYTHON": sys.executable, "PYTHONDONTWRITEBYTECODE": "1"}
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
        try:
            done = subprocess.run(command, env=env, cwd=scratch, timeout=EXAMPLE_DEADLINE_S, **pipes)
            return {"status": "failed" if done.returncode else "passed", "detail": done.stderr}
        except subprocess.TimeoutExpired as e:
            return {"status": "failed", "detail": str(e)}


def run_module(args, kind, module, selection):
    """{test: result}. After a crash the remaining tests run in a new process."""
    if kind == "example":
        name = f"examples.{module}"
        return {name: {"name": name} | run_example(args, module)} if re.search(selection, name) else {}
    results, deadline = {}, time.monotonic() + DEADLINE_S
    with tempfile.TemporaryDirectory(prefix="sc-suite-") as directory:
        scratch = Path(directory)
        (scratch / "results").touch()
        (scratch / "selection").write_text(selection)
        if module == CORE_TESTS:
            prepare_core(scratch)
        while True:
            output, ended = run_once(args, kind, module, scratch, deadline)
            lines = [json.loads(line) for line in (scratch / "results").read_text().splitlines()]
            new = {r["name"]: r for r in lines if r["name"] not in results}
            results |= new
            if ended:
                return results
            if time.monotonic() > deadline:
                late = f"{module}: it did not end within {DEADLINE_S:g} s (SC_TEST_DEADLINE)"
                return results | {late: {"name": late, "status": "failed", "detail": ""}}
            if not new:
                return results | {module: {"name": module, "status": "failed", "detail": output}}
            results[lines[-1]["name"]].update(status="failed", detail=output[-3000:])


def run_modules(args, chosen, selection):
    """Yields the name, the results and the seconds of each module as it ends."""

    def timed(name):
        start = time.monotonic()
        return name, run_module(args, *chosen[name], selection), time.monotonic() - start

    pool = concurrent.futures.ThreadPoolExecutor(args.jobs or (1 if args.remote else len(os.sched_getaffinity(0))))
    try:
        waiting, reported = {pool.submit(timed, name): name for name in chosen}, time.monotonic()
        while waiting:
            for future in concurrent.futures.wait(waiting, 1, concurrent.futures.FIRST_COMPLETED).done:
                del waiting[future]
                yield future.result()
            if time.monotonic() - reported >= PROGRESS_S:
                reported = time.monotonic()
                print("still running:", ", ".join(name for f, name in waiting.items() if f.running()), flush=True)
    finally:
        pool.shutdown(cancel_futures=True)


def listed(path):
    return {line for line in path.read_text().splitlines() if line and not line.startswith("#")}


def rewrite(path, names):
    comments = [line for line in path.read_text().splitlines() if line.startswith("#")]
    path.write_text("\n".join(comments + sorted(names)) + "\n")


def missing_feature(result):
    """The match of the error that excuses a failure, or None."""
    if result["name"] in listed(MISSING_FEATURES):
        return UNSUPPORTED.search(result["detail"])
    return NEEDS_JVM.search(result["detail"]) if is_core(result["name"]) else None


def verdict(result, spark_failures):
    if result["status"] != "failed":
        return result["status"]
    return "later" if missing_feature(result) else "Spark fails" if result["name"] in spark_failures else "failed"


def shorten(detail):
    """Without the frames of the client's tracebacks."""
    return re.sub(
        r'(?m)^ *File "[^"]*/(pyspark/(?!\w+/tests)|lib/python)[^\n]*\n( {4,}[^\n]*\n){0,2}?(?= *File |\s*\S+: )',
        "",
        detail,
    )


def print_table(counts):
    columns = ["passed", "failed", "later", "Spark fails", "skipped"]
    print(f"\n{'suite':10}" + "".join(f"{c:>13}" for c in [*columns, "rate"]))
    for suite, count in counts.items():
        rate = 100 * count["passed"] / max(1, count["passed"] + count["failed"])
        print(f"{suite:10}" + "".join(f"{count[c]:13}" for c in columns) + f"{rate:11.1f} %")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("-k", default="", metavar="REGEX", help="only the tests whose names match")
    parser.add_argument("-v", "--verbose", action="store_true", help="show the expected failures too")
    parser.add_argument("-j", "--jobs", type=int, help="modules at once; by default one a core, or 1 with --remote")
    parser.add_argument("--remote", metavar="URL", help="use this server")
    parser.add_argument("--submit", metavar="MASTER", help="run through sparkc submit, with this master")
    parser.add_argument("--expected", action="store_true", help="only the tests in expected-failures.txt")
    parser.add_argument("--update", action="store_true", help="rewrite expected-failures.txt")
    parser.add_argument("--record-spark", action="store_true", help="--remote is Spark: update spark-failures.txt")
    return parser.parse_args()


def main():
    args = parse_arguments()
    unpack()
    names = [n for name in args.names for n in (QUICK if name == "quick" else [name])]
    chosen = {k: v for k, v in modules().items() if not names or k in names or k.split(":")[0] in names}
    if unknown := set(names) - set(chosen) - {k.split(":")[0] for k in chosen}:
        sys.exit(f"no such suite or module: {', '.join(sorted(unknown))}")
    expected, spark_failures = listed(EXPECTED), listed(SPARK_FAILURES)
    selection = "^(" + "|".join(map(re.escape, expected)) + ")$" if args.expected else args.k
    counts = collections.defaultdict(collections.Counter)
    ran, failed = set(), set()
    for name, (kind, module) in list(chosen.items()):
        has_none = args.expected and kind == "unittest" and not any(module.split(".")[-1] + "." in e for e in expected)
        if has_none or (kind == "example" and args.remote):
            del chosen[name]
    for name, results, seconds in run_modules(args, chosen, selection):
        passed = sum(result["status"] == "passed" for result in results.values())
        print(f"{name}: {passed} of {len(results)} passed in {seconds:.1f} s", flush=True)
        for test, result in results.items():
            outcome = verdict(result, set() if args.record_spark else spark_failures)
            counts[name.split(":")[0]][outcome] += 1
            ran.add(test)
            if outcome == "failed":
                failed.add(test)
            if outcome == "later" and args.verbose:
                print(f"LATER {test}: {missing_feature(result)[0]}", flush=True)
            if outcome == "failed" and (args.verbose or test not in expected):
                print(f"FAILED {test}\n{shorten(result['detail'])}", flush=True)
    print_table(counts)
    if args.record_spark:
        rewrite(SPARK_FAILURES, spark_failures - ran | failed)
        rewrite(EXPECTED, expected - failed)
        return 0
    if args.update:
        rewrite(EXPECTED, expected - ran | failed)
        return 0
    print("".join(f"no longer fails: {test}\n" for test in sorted(expected & ran - failed)), end="")
    print(f"{len(failed - expected)} regressions; {len(expected & ran - failed)} expected failures no longer fail")
    return 1 if failed - expected or not ran else 0


if __name__ == "__main__":
    sys.exit(main())
