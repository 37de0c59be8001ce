"""The cases of check_connectors.py that need no server. Their connectors are those of connectors/toy."""

import contextlib
import difflib
import fnmatch
import functools
import re
import shutil
import sqlite3
import subprocess
import tempfile
import zipfile
from pathlib import Path

import catalog_scenarios
import databases
import jvm_programs
from connector_servers import PROGRAMS, environment, oldest_spark
from deployment import WAIT, Cluster
from servers import WAIT_S

STATE = tempfile.TemporaryDirectory(prefix="sc-connectors-")
TWO_EXECUTORS = "local-cluster[2,1,1024]"
SESSION = "from pyspark.sql import SparkSession\nspark = SparkSession.builder.getOrCreate()\n"


@functools.cache
def toy():
    jar = jvm_programs.build(Path(STATE.name, "toy.jar"), sorted(PROGRAMS.glob("toy/*.java")))
    with zipfile.ZipFile(jar, "a") as archive:
        archive.writestr("META-INF/services/org.apache.spark.sql.sources.DataSourceRegister", "toy.Shelf")
    return jar


def assert_same(theirs, ours):
    assert theirs.returncode == 0, f"on Spark:\n{theirs.stdout}{theirs.stderr[-3000:]}"
    lines = theirs.stdout.splitlines(True), ours.stdout.splitlines(True)
    difference = "".join(difflib.unified_diff(*lines, "Spark", "sparkc", n=0))
    assert not difference and ours.returncode == 0, f"\n{difference}{ours.stderr[-3000:]}"


def run(command, directory, **variables):
    env = environment(STATE.name) | variables
    return subprocess.run(command, cwd=directory, env=env, capture_output=True, text=True, timeout=2 * WAIT_S)


def submit(scratch, engine, master, *arguments, **variables):
    options = f"--master={master}", "--conf=spark.ui.enabled=false", "--conf=spark.sql.shuffle.partitions=4"
    command = [*jvm_programs.SUBMIT[engine], *options, "--jars", toy(), *arguments]
    return run(command, tempfile.mkdtemp(dir=scratch.directory), **variables)


def sparkc(scratch, *arguments, **variables):
    done = run([jvm_programs.SUBMIT["sparkc"][0], *arguments], scratch.directory, **variables)
    assert done.returncode == 0, done
    return done.stdout


def view(scratch, source="shelf", options=""):
    return f"CREATE TEMPORARY VIEW v (id BIGINT) USING {source} OPTIONS (path '{scratch.directory}/t'{options});"


def pyspark_gives_sparks_results(scratch):
    theirs = submit(scratch, "spark", "local[2]", PROGRAMS / "api_job.py", "0")
    for master in "local[2]", TWO_EXECUTORS:
        assert_same(theirs, submit(scratch, "sparkc", master, PROGRAMS / "api_job.py", "0"))


def a_jar_gives_sparks_results(scratch):
    program = "--class=toy.Program", toy()
    theirs = submit(scratch, "spark", "local[2]", *program)
    for master in "local[2]", TWO_EXECUTORS:
        assert_same(theirs, submit(scratch, "sparkc", master, *program))
    assert_same(theirs, submit(scratch, "sparkc", "local[2]", *program, SPARK_HOME=str(oldest_spark())))


def tables_get_the_calls_that_spark_makes(scratch):
    theirs = submit(scratch, "spark", "local[2]", PROGRAMS / "contract_job.py")
    assert theirs.stdout.count("'commit ") > 150, theirs
    for master in "local[2]", TWO_EXECUTORS:
        assert_same(theirs, submit(scratch, "sparkc", master, PROGRAMS / "contract_job.py"))


def every_interface_is_followed_or_refused(scratch):
    jars, package = sorted((jvm_programs.SPARK_HOME / "jars").glob("spark-*.jar")), "org.apache.spark.sql.connector."
    files = [name.replace("/", ".") for jar in jars for name in zipfile.ZipFile(jar).namelist()]
    classes = [name.removesuffix(".class") for name in files if re.fullmatch(rf"{package}[\w.]+\.class", name)]
    listing = run(["javap", "-cp", ":".join(map(str, jars)), *classes], scratch.directory).stdout
    interfaces = re.findall(rf"^public interface {package}([\w.]+)", listing, re.MULTILINE)
    patterns = re.sub("#.*", "", (PROGRAMS / "interfaces.txt").read_text()).split()
    unlisted = [name for name in interfaces if not any(fnmatch.fnmatchcase(name, each) for each in patterns)]
    assert len(interfaces) > 100 and not unlisted, unlisted
    done = submit(scratch, "sparkc", "local[2]", PROGRAMS / "contract_job.py", "refusals")
    assert done.returncode == 0, done.stderr[-3000:]


def icebergs_catalog_uses_a_drivers_jar(scratch):
    options = {"type": "jdbc", "uri": f"jdbc:sqlite:{scratch.directory}/catalog.db", "warehouse": scratch.directory}
    conf = catalog_scenarios.settings("ice", catalog_scenarios.ICEBERG_CLASS, options | {"jdbc.schema-version": "V1"})
    conf |= {"spark.sparkc.jdbc.client": "jar", "spark.jars": databases.driver_jars().replace(":", ",")}
    program = f"""{SESSION}
from catalog_scenarios import SCENARIOS, Catalog, play
for scenario in SCENARIOS:
    play(Catalog(spark, "ice", {{"statistics"}}), scenario, scenario.__name__)
spark.sql("CREATE TABLE ice.n.kept AS SELECT 7 AS id")
"""
    (scratch.directory / "job.py").write_text(program)
    settings = [f"--conf={key}={value}" for key, value in conf.items()]
    sparkc(scratch, "submit", *settings, "--py-files", catalog_scenarios.__file__, "job.py")
    with contextlib.closing(sqlite3.connect(scratch.directory / "catalog.db")) as database:
        assert ("kept",) in database.execute("SELECT table_name FROM iceberg_tables").fetchall()


def sql_finds_a_connector_in_every_way(scratch):
    (repository := scratch.directory / "repository/com/example/toy/1.0").mkdir(parents=True)
    shutil.copy(toy(), repository / "toy-1.0.jar")
    package = "--packages=com.example:toy:1.0", f"--conf=spark.jars.ivy={scratch.directory}/ivy"
    ways = [((f"--jars={toy()}",), ""), ((f"--driver-class-path={toy()}",), ""), (package, "")]
    for name in "bundle.jar", "bundle-1.0.jar", "spark-xml-utils-1.0.jar", "postgresql-extras.jar":
        ways.append(((f"--jars={shutil.copy(toy(), scratch.directory / name)}",), ""))
    ways.append(((f"--master={TWO_EXECUTORS}",), f"ADD JAR '{toy()}';"))
    for n, (options, first) in enumerate(ways, 1):
        text = f"{first} {view(scratch)} INSERT INTO v SELECT * FROM range(5); SELECT sum(id) FROM v"
        mirror = repository.parents[3].as_uri()
        assert sparkc(scratch, "sql", "-S", *options, "-e", text, DEFAULT_ARTIFACT_REPOSITORY=mirror) == f"{10 * n}\n"


def other_jobs_start_no_jvm(scratch):
    (java := scratch.directory / "jdk/bin/java").parent.mkdir(parents=True)
    java.write_text('#!/bin/sh\ntouch "$0.started"\nexit 1\n')
    java.chmod(0o755)
    text = "".join(f"CREATE TABLE t_{f} USING {f} AS SELECT 1 AS id; TABLE t_{f};" for f in ("csv", "delta", "orc"))
    arguments = "sql", "-S", f"--master={TWO_EXECUTORS}", "--jars", toy(), "-e"
    home = {"JAVA_HOME": str(java.parents[1])}
    assert sparkc(scratch, *arguments, text, **home) == "1\n1\n1\n" and not java.with_suffix(".started").exists()
    done = run([jvm_programs.SUBMIT["sparkc"][0], *arguments, view(scratch) + "TABLE v"], scratch.directory, **home)
    assert done.returncode and java.with_suffix(".started").exists(), done


def a_driver_in_the_cluster_gets_the_jar(scratch):
    cluster = Cluster(scratch, workers=0)
    cluster.add_worker(cores=3, env={key: environment(STATE.name)[key] for key in ("SPARK_HOME", "XDG_CACHE_HOME")})
    shutil.copy(toy(), scratch.directory)
    script = cluster.write("job.sql", view(scratch) + "INSERT INTO v VALUES (7); TABLE v")
    driver = cluster.deploy(*WAIT, "--jars=./toy.jar", script).stdout.strip()
    assert cluster.output(driver) == "7\n", cluster.output(driver, "stderr")


def a_trial_changes_nothing(scratch):
    program = f"""{SESSION}
import os, sys
rows, url = spark.range(int(sys.argv[1])), "jdbc:derby:{scratch.directory}/db;create=true"
if sys.argv[1] != "0":
    rows.write.format("shelf").save(os.path.abspath("shelf"), mode="overwrite")
    rows.write.format("toy").save(os.path.abspath("toy"), mode="append")
    rows.write.jdbc(url, "t", mode="overwrite")
    rows.write.parquet("incoming", mode="append")
    for source in "shelf", "toy":
        spark.sql("CREATE OR REPLACE TEMPORARY VIEW v USING %s OPTIONS (path %r)" % (source, os.path.abspath(source)))
        spark.sql("INSERT INTO v VALUES (9L)")
        stream = spark.readStream.schema(rows.schema).parquet("incoming").writeStream.trigger(availableNow=True)
        stream.start(os.path.abspath(source), source, checkpointLocation=source + ".checkpoint").awaitTermination()
print([spark.read.load(os.path.abspath(f), f).count() for f in ("shelf", "toy")], spark.read.jdbc(url, "t").count())
"""
    (scratch.directory / "job.py").write_text(program)
    job = "--jars", toy(), "job.py"
    assert (counts := sparkc(scratch, "submit", *job, "3")) == "[7, 4] 3\n", counts
    assert (counts := sparkc(scratch, "submit", "--trial=trial", *job, "50")) == "[7, 4] 50\n", counts
    assert (counts := sparkc(scratch, "submit", *job, "0")) == "[7, 4] 3\n", counts
    assert "Append 0 3" in (log := (scratch.directory / "toy/log").read_text()) and "Append 1" not in log, log
    kept = "CREATE TEMPORARY VIEW v USING parquet OPTIONS (path 'trial/sinks', recursiveFileLookup true);"
    assert sparkc(scratch, "sql", "-S", "-e", kept + "SELECT count(*) FROM v") == "252\n"


def secrets_are_not_shown(scratch):
    (events := scratch.directory / "events").mkdir()
    options = f"path '{scratch.directory}/t', password 'hunter2', uri 'db://ann:sesame@host'"
    text = f"""CREATE TABLE t (id BIGINT) USING shelf OPTIONS ({options}); INSERT INTO t VALUES (1); TABLE t;
        DESCRIBE EXTENDED t; SHOW CREATE TABLE t; EXPLAIN EXTENDED TABLE t; EXPLAIN INSERT INTO t VALUES (2)"""
    settings = [f"--conf=spark.eventLog.{s}" for s in ("enabled=true", "compress=false", f"dir={events}")]
    shown = sparkc(scratch, "sql", "--jars", toy(), *settings, "-e", text)
    logged = "".join(file.read_text() for file in events.rglob("*") if file.is_file())
    for output in shown, logged:
        assert "shelf" in output and "hunter2" not in output and "sesame" not in output, output


def faults_fail_or_retry(scratch):
    for master in "local[2]", TWO_EXECUTORS:
        done = submit(scratch, "sparkc", master, PROGRAMS / "faults_job.py", "0")
        assert done.returncode == 0, done.stdout + done.stderr[-3000:]


INTERFACES = [
    pyspark_gives_sparks_results,
    a_jar_gives_sparks_results,
    tables_get_the_calls_that_spark_makes,
    every_interface_is_followed_or_refused,
    icebergs_catalog_uses_a_drivers_jar,
    sql_finds_a_connector_in_every_way,
    other_jobs_start_no_jvm,
    a_driver_in_the_cluster_gets_the_jar,
]
FAULTS = [a_trial_changes_nothing, secrets_are_not_shown, faults_fail_or_retry]
