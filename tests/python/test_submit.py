"""`sparkc submit app.py`: options, settings, exit status, signals, and what is left afterwards."""

import os
import signal
import sys
import zipfile
from pathlib import Path

import pytest
from programs import ENDLESS, SESSION, output, until
from server import BUILD, ROOT, SPARKC, WAIT_S

sys.path.insert(0, str(ROOT / "contrib/demo"))
from cluster import Cluster


def test_arguments_streams_and_exit_status(sandbox):
    program = (
        SESSION + "import sys\nprint(sys.argv[1:], spark.range(5).count(), spark.sparkContext.appName)\nsys.exit(7)"
    )
    result = sandbox.submit(program, arguments=["--master", "a b"])
    assert (result.returncode, result.stdout, result.stderr) == (7, "['--master', 'a b'] 5 app.py\n", "")
    assert not sandbox.leftovers()


@pytest.mark.nightly
def test_traceback_names_the_line_of_the_mistake(sandbox):
    result = sandbox.submit(SESSION, "df = spark.range(1).select('nope')\nprint('too late')\ndf.show()")
    assert (result.returncode, result.stdout) == (1, "")
    assert 'app.py", line 3' in result.stderr and "AnalysisException: [UNRESOLVED_COLUMN" in result.stderr


@pytest.mark.nightly
def test_precedence_of_settings(sandbox):
    sandbox.write("conf/spark-defaults.conf", "spark.a file\nspark.b file\nspark.c file\nspark.master local[5]\n")
    program = r"""
        from pyspark.sql import SparkSession
        odd = " a=b:\\ #é\n"
        builder = SparkSession.builder.master("local[3]").config("spark.c", "builder").config("spark.odd key", odd)
        spark = builder.config("spark.sql.warehouse.dir", "wh").getOrCreate()
        print(*(spark.conf.get("spark." + key) for key in "abc"), spark.conf.get("spark.odd key") == odd)
        print(spark.sparkContext.master, spark.sparkContext.defaultParallelism, spark.sparkContext.appName)
        spark.sql("CREATE TABLE t USING parquet AS SELECT 1 a")
    """
    options = "--conf spark.b=flag --conf spark.c=flag --master local[4] --name named".split()
    result = sandbox.submit(program, options=options, SPARK_CONF_DIR="conf", MASTER="local[6]")
    assert output(result) == ["file flag builder True", "local[3] 3 named"]
    assert list(sandbox.directory.glob("wh/t/*.parquet"))


def test_secrets_are_not_in_the_servers_arguments(sandbox):
    program = SESSION.replace("builder", "builder.config('spark.my.password', 'hunter2')") + "print(1)\ninput()"
    with sandbox.started(program):
        assert "hunter2" not in str(sandbox.processes()[sandbox.server_pid()])


def test_files_and_py_files(sandbox):
    sandbox.write("lib/one.py", "N = 1")
    sandbox.write("data.txt", "text")
    with zipfile.ZipFile(sandbox.directory / "two.zip", "w") as archive:
        archive.writestr("two/__init__.py", "N = 2")
    program = """
        import one, two
        from pyspark import SparkFiles
        print(one.N, two.N, open(SparkFiles.get("other.txt")).read())
    """
    result = sandbox.submit(program, options=["--py-files", "lib/one.py,two.zip", "--files", "data.txt#other.txt"])
    assert (output(result), result.stderr) == (["1 2 text"], "")
    result = sandbox.submit("print('ran')", options=["--py-files", "absent.py"])
    assert (result.returncode, result.stdout) == (1, "") and "PATH_NOT_FOUND" in result.stderr


def test_an_existing_sitecustomize_still_runs(sandbox):
    sandbox.write("lib/sitecustomize.py", "MARK = 'mine'")
    assert output(sandbox.submit("import sitecustomize\nprint(sitecustomize.MARK)", PYTHONPATH="lib")) == ["mine"]


def test_choice_of_the_interpreter(sandbox):
    assert output(sandbox.submit("print(1)", PYSPARK_PYTHON="absent", PYSPARK_DRIVER_PYTHON=sys.executable)) == ["1"]
    result = sandbox.submit("print(1)", options=["--conf", "spark.pyspark.python=absent"])
    assert result.returncode == 1 and "absent" in result.stderr and "PYSPARK_PYTHON" in result.stderr


@pytest.mark.nightly
def test_pyspark_testing_works_without_jar_files(sandbox):
    program = """
        from pyspark.testing import assertDataFrameEqual
        assertDataFrameEqual(spark.range(2), spark.sql("VALUES (0L), (1L)").toDF("id"))
        try:
            assertDataFrameEqual(spark.range(2), spark.range(3))
        except AssertionError as e:
            print(e.getCondition())
    """
    client_only = str(BUILD.resolve() / "demo-venv/bin/python")
    assert output(sandbox.submit(SESSION, program, PYSPARK_PYTHON=client_only)) == ["DIFFERENT_ROWS"]


@pytest.mark.nightly
def test_errors_name_the_remedy(sandbox):
    def fails(result, *words):
        assert result.returncode and all(word in result.stderr for word in words), result.stderr

    bare = os.path.realpath(sys.executable)
    hidden = "import sys\nsys.path = [p for p in sys.path if not p.endswith('-packages')]\n"
    fails(sandbox.submit(hidden, SESSION, PYSPARK_PYTHON=bare, PYTHONPATH=""), "pip install 'pyspark[connect]>=3.5,<")
    old = hidden + "sys.version_info = (3, 8, 1)\n"
    fails(sandbox.submit(old, SESSION, PYSPARK_PYTHON=bare, PYTHONPATH=""), "is too old for it")
    sandbox.write("old/pyspark/__init__.py", "__version__ = '3.4.1'")
    fails(sandbox.submit(SESSION, PYTHONPATH="old"), "3.4.1", "pip install 'pyspark[connect]>=3.5,<")
    without_grpc = """
        import importlib.util
        find = importlib.util.find_spec
        importlib.util.find_spec = lambda name: None if name == "grpc" else find(name)
    """
    fails(sandbox.submit(without_grpc, SESSION), "requires grpcio", "pip install")
    fails(sandbox.run(SPARKC, "submit", "--class", "Main", "app.jar"), "[JAR_NOT_FOUND]", "app.jar")
    fails(sandbox.run(SPARKC, "submit", "absent.py"), "PATH_NOT_FOUND")
    fails(sandbox.submit(SESSION.replace("builder", "builder.master('nomad')")), "did not start", "expected local")


@pytest.mark.nightly
def test_warnings_reach_stderr_until_the_log_level_is_raised(sandbox):
    program = """
        spark.sql("SELECT /*+ FIRST_UNKNOWN */ 1").collect()
        input()
        spark.sparkContext.setLogLevel("error")
        spark.sql("SELECT /*+ SECOND_UNKNOWN */ 1").collect()
    """
    with sandbox.started(SESSION, "print(1)\n", program) as process:
        assert "FIRST_UNKNOWN" in process.stderr.readline()
        assert process.communicate("\n", WAIT_S) == ("", "")


@pytest.mark.nightly
def test_ctrl_c_cancels_the_query_and_keeps_the_session(sandbox):
    program = f"""
        spark.registerProgressHandler(lambda done, **rest: done or print("running"))
        try:
            {ENDLESS}
        except KeyboardInterrupt:
            print("count", spark.range(3).count())
        print("again")
        {ENDLESS}
    """
    with sandbox.started(SESSION, program, options=["--master", "local[1]"]) as process:
        os.killpg(process.pid, signal.SIGINT)
        assert [line for line in iter(process.stdout.readline, "again\n") if line != "running\n"] == ["count 3\n"]
        assert process.stdout.readline() == "running\n"
        os.killpg(process.pid, signal.SIGINT)
        assert "KeyboardInterrupt" in process.communicate(timeout=WAIT_S)[1]
        assert process.returncode == -signal.SIGINT


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
@pytest.mark.nightly(one_in=2)
def test_nothing_is_left_when_the_program_is_killed(sandbox, number):
    with sandbox.started(SESSION, "print(1)\n", ENDLESS) as process:
        assert sandbox.leftovers()
        os.killpg(process.pid, number)
        assert process.wait(WAIT_S) == -number
    until("cleanup", lambda: not sandbox.leftovers())


@pytest.mark.nightly
def test_a_killed_server_is_reported_and_replaced(sandbox):
    program = f"""
        try:
            print(1)
            {ENDLESS}
        except Exception as error:
            print(error)
        print(SparkSession.builder.getOrCreate().range(4).count())
    """
    with sandbox.started(SESSION, program) as process:
        os.kill(sandbox.server_pid(), signal.SIGKILL)
        error, count = process.stdout.read().splitlines()
        assert "killed by signal 9" in error and count == "4"


@pytest.mark.nightly
def test_links_act_as_sparks_scripts(sandbox):
    for name in ("spark-submit", "spark-sql", "pyspark"):
        Path(sandbox.directory, name).symlink_to(SPARKC)
    assert output(sandbox.run("./spark-submit", "--master", "local", sandbox.write("a.py", "print(1)"))) == ["1"]
    assert output(sandbox.run("./spark-sql", "-e", "SELECT 2")) == ["2"]
    assert output(sandbox.run("./pyspark", input="spark.range(3).count()\n")) == ["3"]
    assert output(sandbox.run("./spark-submit", "--version")) == output(sandbox.run(SPARKC, "version"))


@pytest.mark.nightly
def test_on_a_cluster(sandbox):
    cluster = Cluster(SPARKC, workers=2)
    try:
        program = """
            rows = spark.range(0, 1000, 1, 4).groupBy(F.col("id") % 2).sum("id").collect()
            print(sorted(row[1] for row in rows), spark.sparkContext.applicationId[:4])
        """
        options = ["--master", cluster.url, "--executor-memory", "512m"]
        result = sandbox.submit(SESSION, program, options=options, STATE_DIRECTORY=str(cluster.folder))
        assert output(result) == ["[249500, 250000] app-"]
    finally:
        cluster.stop()
