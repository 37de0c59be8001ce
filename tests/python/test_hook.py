"""Classic PySpark's behaviour under the hook. The hook changes a whole process, so its cases run in another one."""

from pathlib import Path

import pytest
from programs import SESSION, output
from server import ROOT, SPARKC

CASES = str(Path(__file__).with_name("hook_cases.py"))


def installed(sandbox):
    """The environment of a Python in which the package can be imported."""
    path = ":".join(filter(None, [str(ROOT / "contrib/python"), sandbox.env.get("PYTHONPATH")]))
    return {"PYTHONPATH": path, "SPARKC_BINARY": SPARKC, "PYTHONDONTWRITEBYTECODE": "1"}


@pytest.mark.nightly
def test_classic_behaviour_through_the_pytest_plugin(sandbox):
    options = "-q --tb=short --noconftest -p no:cacheprovider -p sparkc.pytest_plugin --sparkc".split()
    assert " passed" in output(sandbox.run(sandbox.python, "-m", "pytest", *options, CASES, **installed(sandbox)))[-1]


def test_install_after_the_import_of_pyspark(sandbox):
    program = """
        from pyspark.sql import SparkSession
        import sparkc
        sparkc.install()
        sparkc.install()
        spark = SparkSession.builder.master("local[1]").getOrCreate()
        print(spark.range(3).count(), spark.conf.get("spark.from.defaults"))
    """
    sandbox.write("conf/spark-defaults.conf", "spark.from.defaults yes\nspark.connect.authenticate.token other\n")
    env = installed(sandbox) | {"SPARK_CONF_DIR": "conf", "SPARK_REMOTE": "sc://localhost:1"}
    result = sandbox.run(sandbox.python, sandbox.write("app.py", program), **env)
    assert output(result) == ["3 yes"] and "SPARK_REMOTE is ignored" in result.stderr


@pytest.mark.nightly
def test_what_the_program_patches_before_its_session_stays_patched(sandbox):
    program = """
        from unittest import mock
        from pyspark.sql import DataFrameWriter, SparkSession
        sql = SparkSession.sql
        SparkSession.sql = lambda self, text: sql(self, text.replace("production", "range(3)"))
        with mock.patch.object(DataFrameWriter, "csv"):
            df = SparkSession.builder.getOrCreate().sql("FROM production")
            df.write.csv("out")
        df.write.csv("out")
        print(df.sparkSession.read.csv("out").count())
    """
    assert output(sandbox.submit(program)) == ["3"]


@pytest.mark.nightly
def test_a_package_can_be_shown_spark_connect(sandbox):
    program = """
        from pyspark.sql import connect, is_remote
        print(is_remote(), isinstance(spark, connect.session.SparkSession), hasattr(spark, "_jvm"))
    """
    sandbox.env["SPARKC_CONNECT_PACKAGES"] = "other,__main__"
    assert output(sandbox.submit(SESSION, program)) == ["True True False"]


@pytest.mark.nightly
def test_the_base_classes_of_pyspark_testing(sandbox):
    program = """
        import unittest, pyspark
        if not hasattr(pyspark, "RDD"):  # pyspark-client, whose classes need a context
            raise SystemExit(print(True))
        from pyspark.testing import mlutils, sqlutils, utils
        def test(self):
            self.sc.environment["TZ"] = "Asia/Tokyo"
            self.assertEqual(self.sc.range(4).count(), 4)
        bases = sqlutils.ReusedSQLTestCase, mlutils.SparkSessionTestCase, utils.PySparkTestCase
        suites = (unittest.defaultTestLoader.loadTestsFromTestCase(type("T", (b,), {"test": test})) for b in bases)
        result = unittest.TextTestRunner().run(unittest.TestSuite(suites))
        print(result.wasSuccessful() and result.testsRun >= 3)
    """
    result = sandbox.submit(program)
    assert output(result) == ["True"], result.stderr


@pytest.mark.nightly
def test_pyspark_may_be_replaced_for_a_while_and_imported_anew(sandbox):
    """Libraries that imitate PySpark do so, and so do their tests."""
    program = """
        import importlib, sys, unittest.mock
        before, names = spark.range(2), [name for name in sys.modules if name.startswith("pyspark")]
        for name in names:
            sys.modules[name] = unittest.mock.MagicMock()
        for name in names:
            del sys.modules[name]
        import pyspark
        list(map(importlib.import_module, names))
        importlib.reload(pyspark)
        after = pyspark.sql.SparkSession.builder.config("spark.driver.host", "a").getOrCreate().range(3)
        print(isinstance(after, pyspark.sql.DataFrame), type(before) is type(after), after.union(before).count())
    """
    assert output(sandbox.submit(SESSION, program)) == ["True True 5"]
