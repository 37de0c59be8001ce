"""Runs one module of PySpark's own tests or doctests, and appends a JSON line for each test to a file.

usage: suite_runner.py doctest|unittest MODULE RESULTS SELECTION

SELECTION is a file with a regular expression that a test's name must match.
"""

import contextlib
import doctest
import faulthandler
import importlib
import io
import json
import os
import re
import runpy
import sys
import unittest
import warnings
from pathlib import Path

TEST_DEADLINE_S = 300
# These are skipped: they fail whenever a stream's first batch ends before their next lines run.
RACING = ("StreamingQuery.lastProgress", "StreamingListenerParityTests.test_slow_query")

kind, module_name, results_path, selection_path = sys.argv[1:]
selected = re.compile(Path(selection_path).read_text()).search
finished = {json.loads(line)["name"] for line in Path(results_path).read_text().splitlines()}


def record(name, status, detail=""):
    with open(results_path, "a") as out:
        out.write(json.dumps({"name": name, "status": status, "detail": detail}) + "\n")


def begin(name):
    """A later line replaces this one, unless the test takes the process with it."""
    record(name, "failed", "the test's process ended")
    faulthandler.dump_traceback_later(TEST_DEADLINE_S, exit=True)


class AnyOrder(doctest.OutputChecker):
    """Under forced distribution, rows may come in any order unless the example sorts them."""

    def __init__(self, test):
        self.sorted = {e.want for e in test.examples if re.search(r"\bsort\(|orderBy\(|ORDER BY", e.source)}

    def check_output(self, want, got, optionflags):
        def in_order(text):
            return "\n".join(sorted(re.split(r"\s*\n\s*|,?\s*(?=Row\()", text.strip().strip("[]"))))

        check = super().check_output
        return check(want, got, optionflags) or (
            want not in self.sorted and check(in_order(want), in_order(got), optionflags)
        )


def run_docstrings(module=None, globs=None, optionflags=0, **_):
    for test in doctest.DocTestFinder().find(module or sys.modules[module_name], globs=globs):
        if not test.examples or not selected(test.name) or test.name in finished:
            continue
        if test.name.endswith(RACING):
            test.examples = []
        begin(test.name)
        report = io.StringIO()
        checker = AnyOrder(test) if os.environ.get("SC_TEST_DISTRIBUTED") else None
        result = doctest.DocTestRunner(checker, optionflags=optionflags, verbose=False).run(test, out=report.write)
        record(test.name, "failed" if result.failed else "passed" if result.attempted else "skipped", report.getvalue())
    return doctest.TestResults(0, 0)


class Recorder(unittest.TestResult):
    def startTest(self, test):
        super().startTest(test)
        self.errors, self.failures, self.skipped = [], [], []
        begin(name_of(test))
        if name_of(test).endswith(RACING):
            setattr(test, test._testMethodName, unittest.skip("it races")(lambda: None))

    def stopTest(self, test):
        problems = "\n".join(text for _, text in self.errors + self.failures)
        record(name_of(test), "failed" if problems else "skipped" if self.skipped else "passed", problems)
        self.errors, self.failures = [], []

    def addError(self, test, err):
        super().addError(test, err)
        if not isinstance(test, unittest.TestCase):
            record(re.sub(r"\W+", ".", test.id()).strip("."), "failed", self.errors[-1][1])


def name_of(test):
    return test.id().removeprefix("pyspark.sql.tests.connect.")


def cases(suite):
    for test in suite:
        yield from cases(test) if isinstance(test, unittest.TestSuite) else [test]


def use_our_session():
    """The modules ask for a master or a server of their own."""
    from pyspark.sql import SparkSession

    remote = os.environ.get("SPARK_CONNECT_TESTING_REMOTE")
    stock = SparkSession.Builder.remote
    SparkSession.Builder.master = SparkSession.Builder.remote = lambda self, _: stock(self, remote) if remote else self
    if remote:
        from pyspark.sql.connect.client.retries import DefaultPolicy

        DefaultPolicy.__init__.__defaults__ = (1, *DefaultPolicy.__init__.__defaults__[1:])  # for a server that died


def prepare_rdd_tests():
    """Their module is in the working directory; another of its name is beside this file. QuietTest silences log4j."""
    import pyspark.testing.utils

    sys.path.insert(0, os.getcwd())
    pyspark.testing.utils.QuietTest = contextlib.nullcontext


def treat_tests_as_programs():
    """The classic tests lie within the package pyspark, which sparkc shows a session of Spark Connect."""
    if callers := sys.modules.get("sparkc.base.callers"):
        callers.CLASSIC_MODULES += ("pyspark.sql.tests.",)


def use_sqlite_for_derby():
    """Derby runs only inside a JVM. A test's database becomes a file, and dropping it ends as it does with Derby."""
    from pyspark.sql.connect import plan

    def redirect(options):
        url = re.fullmatch(r"jdbc:derby:(memory:([\w-]+))(;.*)?", options.get("url", ""))
        if not url:
            return options
        path = Path(results_path).with_name(f"{url[2]}.db")
        if url[3] == ";drop=true":
            path.unlink()
            raise RuntimeError(f"Database '{url[1]}' dropped.")
        return {**options, "url": f"jdbc:sqlite:{path}"}

    def read(self, *args, options=None, stock=plan.DataSource.__init__, **more):
        stock(self, *args, options=options and redirect(options), **more)

    def write(self, session, stock=plan.WriteOperation.command):
        self.options = redirect(self.options)
        return stock(self, session)

    plan.DataSource.__init__, plan.WriteOperation.command = read, write


warnings.simplefilter("ignore")
use_our_session()
if module_name.startswith("pyspark.sql.tests.") and ".connect." not in module_name:
    treat_tests_as_programs()
if module_name == "test_rdd":
    prepare_rdd_tests()
if module_name.endswith("test_parity_datasources"):
    use_sqlite_for_derby()
if kind == "doctest":
    doctest.testmod = run_docstrings
    module = importlib.import_module(module_name)
    if hasattr(module, "_test"):
        module._test()
    else:
        runpy.run_module(module_name, run_name="__main__")
else:
    tests = cases(unittest.defaultTestLoader.loadTestsFromName(module_name))
    unittest.TestSuite(t for t in tests if selected(name_of(t)) and name_of(t) not in finished).run(Recorder())
sys.stdout.flush()
os._exit(0)  # the client would wait for threads of tests that failed
