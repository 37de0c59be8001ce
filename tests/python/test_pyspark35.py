"""A short part of what tests/external/check_pyspark35.py and check_versions.py run with PySpark 3.5."""

import pytest
from programs import output
from server import BUILD, ROOT, SPARKC

CLASSIC = ROOT / "tests/python/classic"
SITE = str(BUILD.resolve() / "pyspark35")


@pytest.mark.nightly
def test_sparks_answers(sandbox):
    program = CLASSIC / "answers.py", CLASSIC / "ml.txt", CLASSIC / "classes.txt"
    output(sandbox.run(SPARKC, "submit", "--master", "local[2]", *program, TZ="UTC", PYTHONPATH=SITE))


@pytest.mark.parametrize("site", [SITE, ""], ids=["3.5", "4"])
@pytest.mark.nightly
def test_a_stopped_session_is_active_in_no_thread(sandbox, site):
    program = """
        from concurrent.futures import ThreadPoolExecutor
        import pandas, pyspark
        from pyspark.sql import SparkSession, SQLContext
        other = ThreadPoolExecutor(1)
        for turn in range(2):
            spark = SparkSession.builder.getOrCreate()
            assert other.submit(SparkSession.getActiveSession).result() is None
            assert other.submit(SparkSession.active).result() is spark
            assert other.submit(SparkSession.builder.getOrCreate).result() is spark
            assert SparkSession.getActiveSession() is SQLContext.getOrCreate(spark.sparkContext).sparkSession is spark
            df = spark.createDataFrame(pandas.DataFrame({"a": [turn]}))
            print(df.groupBy("a").applyInPandas(lambda rows: rows, "a long").first().a)
            spark.sparkContext.stop()
            assert SparkSession.getActiveSession() is None is other.submit(SparkSession.getActiveSession).result()
        print(pyspark.__version__[0])
    """
    assert output(sandbox.submit(program, PYTHONPATH=site)) == ["0", "1", "3" if site else "4"]


def test_a_long_traceback_keeps_its_end(sandbox):
    program = """
        from pyspark.sql import SparkSession, functions as F
        def fail():
            raise ValueError("x" * 5000 + "the end")
        try:
            SparkSession.builder.getOrCreate().range(1).select(F.udf(fail)()).collect()
        except Exception as error:
            print("xthe end" in str(error))
    """
    assert output(sandbox.submit(program, PYTHONPATH=SITE)) == ["True"]
