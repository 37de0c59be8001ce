"""What programs expect of Python workers: their settings, their environment, and faults that PySpark has had."""

import os
import subprocess
import sys
import time

import pytest
from programs import SESSION, output
from pyspark.errors import AnalysisException, PySparkException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F
from server import connect_server

UDF = "spark.sql.execution.pyspark.udf"


@pytest.mark.nightly
def test_workers_draw_different_random_numbers(spark):
    @F.pandas_udf("string")
    def draw(ids):
        import random

        import numpy

        return ids.map(lambda _: f"{os.getpid()} {random.random()} {numpy.random.rand()}")

    spark.conf.set("spark.python.worker.reuse", "false")
    drawn = [spark.range(1).select(draw("id")).first()[0].split() for _ in range(4)]
    assert [len(set(column)) for column in zip(*drawn, strict=True)] == [4, 4, 4]


def test_a_function_that_reads_standard_input_gets_nothing(spark):
    read = F.udf(lambda: subprocess.check_output(["cat"], text=True))
    assert spark.range(1).select(read()).first()[0] == ""


def test_a_missing_module_comes_with_a_remedy(spark):
    with pytest.raises(PySparkException, match="(?s)on localhost.*No module named 'absent'.*--py-files"):
        spark.range(1).select(F.udf(lambda: __import__("absent"))()).collect()


def test_an_interpreter_that_is_too_old_is_named(tmp_path):
    old = tmp_path / "python"
    old.write_text(f'#!/bin/sh\nexec {sys.executable} -c "import sys; sys.version_info = (3, 8, 1); $3"\n')
    old.chmod(0o755)
    with connect_server("--master", "local[1]", env={"PYSPARK_PYTHON": str(old)}) as server:
        spark = SparkSession.builder.remote(server.url).create()
        message = r"NOT_STARTED.* on localhost: it is Python 3\.8, .* need 3\.9 "
        try:
            for _ in range(2):
                with pytest.raises(PySparkException, match=message):
                    spark.range(1).select(F.udf(lambda: 1)()).collect()
        finally:  # a client that outlives its server retries for ten minutes
            spark.stop()


def test_an_idle_worker_is_killed(spark):
    sleep = F.udf(lambda seconds: time.sleep(seconds))
    spark.conf.set(f"{UDF}.idleTimeoutSeconds", "1")
    assert spark.range(1).select(sleep(F.lit(1.2))).collect() == [(None,)]
    spark.conf.set(f"{UDF}.killOnIdleTimeout", "true")
    with pytest.raises(PySparkException, match=r"(?s)PYTHON_WORKER_EXITED.* on localhost.*timeout: 1 seconds"):
        spark.range(1).select(sleep(F.lit(3600))).collect()
    spark.conf.set(f"{UDF}.idleTimeoutSeconds", "1h")
    assert spark.range(1).select(sleep(F.lit(0.1))).collect() == [(None,)]


@pytest.mark.parametrize("is_local", [True, False])
@pytest.mark.nightly(one_in=2)
def test_a_group_that_must_fit_in_memory_is_named(cluster, is_local):
    def summarize(group):
        return group.head(1)

    options = ["--master", "local[1]" if is_local else cluster.url, "--driver-memory=64m", "--executor-memory=512m"]
    with connect_server(*options, env=cluster.env) as server:
        spark = SparkSession.builder.remote(server.url).create()
        rows = spark.range(10**6).select((F.col("id") * 0).alias("k"), F.rpad(F.col("id").cast("string"), 700, "x"))
        with pytest.raises(PySparkException, match="UNABLE_TO_ACQUIRE_MEMORY.*a group of rows .* function summarize"):
            rows.groupBy(F.array("k")).applyInPandas(summarize, rows.schema).collect()
        spark.stop()


def test_registered_functions_are_in_the_catalog(spark):
    spark.udf.register("twice", lambda x: 2 * x, "long")
    spark.udf.register("thrice", lambda x: 3 * x, "long")
    assert spark.catalog.functionExists("TWICE") and not spark.catalog.functionExists("default.twice")
    assert [(f.name, f.isTemporary) for f in spark.catalog.listFunctions(pattern="twi*")] == [("twice", True)]
    assert spark.sql("SHOW USER FUNCTIONS").collect() == [("thrice",), ("twice",)]
    assert spark.sql("DESCRIBE FUNCTION twice").collect() == [("Function: twice",), ("Language: PYTHON",)]
    with pytest.raises(AnalysisException, match="(?i)temporary"):
        spark.sql("DROP FUNCTION twice")
    spark.sql("DROP TEMPORARY FUNCTION twice")
    assert not spark.catalog.functionExists("twice") and spark.sql("SELECT thrice(1)").first()[0] == 3
    with pytest.raises(AnalysisException, match="UNRESOLVED_ROUTINE"):
        spark.sql("SELECT twice(1)").collect()


@pytest.mark.nightly
def test_the_executors_variables_reach_workers_in_local_mode(sandbox):
    program = """
        import os
        from pyspark import SparkContext

        sc = SparkContext(environment={"GIVEN": "a=b", "BOTH": "executor"})
        names = ["GIVEN", "BOTH", "OPTION", "PYTHONHASHSEED"]
        print(*sc.parallelize(names).map(os.getenv).collect(), os.getenv("GIVEN"), os.getenv("BOTH"))
    """
    result = sandbox.submit(program, options=["--conf", "spark.executorEnv.OPTION=c"], BOTH="driver")
    assert output(result) == ["a=b executor c 0 None driver"]


@pytest.mark.nightly
def test_the_default_parallelism_is_the_clusters_cores(sandbox, cluster):
    cluster.start_worker("worker-3")
    program = """
        import time

        while spark.sparkContext.defaultParallelism < 3:
            spark.conf.set("spark.sql.ansi.enabled", "true")  # settings are read again after a change
            time.sleep(0.02)
        print(spark.sparkContext.range(9).getNumPartitions())
    """
    options = ["--master", cluster.url, "--executor-memory", "512m"]
    assert output(sandbox.submit(SESSION, program, options=options, STATE_DIRECTORY=str(cluster.folder))) == ["3"]
