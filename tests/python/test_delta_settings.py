"""The settings with which a job enables Delta Lake in Spark are accepted quietly."""

import warnings

import pytest
from programs import SESSION, output
from pyspark.errors import AnalysisException
from pyspark.sql import SparkSession

ARTIFACTS = "delta-spark_2.13", "delta-spark_4.1_2.13", "delta-core_2.12", "delta-storage"
CLASSES = {
    "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
}
PACKAGES = ",".join(f"io.delta:{name}:4.1.0" for name in ARTIFACTS)
JARS = ", ".join(f"/jars/{name}-4.1.0.jar" for name in ARTIFACTS)
SETTINGS = CLASSES | {"spark.jars.packages": PACKAGES, "spark.jars": JARS}
BUILDER = SESSION.replace("builder", f"builder.config(map={SETTINGS})")
SHOW = f"for key in {list(CLASSES)}: print(spark.conf.get(key))\n"


def check_quiet(done):
    assert output(done) == list(CLASSES.values())
    assert "WARN" not in done.stderr.upper()


def test_command_line(sandbox):
    options = [word for key, value in CLASSES.items() for word in ("--conf", f"{key}={value}")]
    check_quiet(sandbox.submit(SESSION, SHOW, options=[*options, "--packages", PACKAGES, "--jars", JARS]))


@pytest.mark.nightly
def test_builder(sandbox):
    check_quiet(sandbox.submit(BUILDER, SHOW))


@pytest.mark.nightly
def test_a_running_session_keeps_its_packages(sandbox):
    avro = "spark.range(1).write.format('avro').save('out')"
    options = ["--packages", "org.apache.spark:spark-avro_2.13:4.2.0"]
    check_quiet(sandbox.submit(SESSION, BUILDER, SHOW, avro, options=options))


def test_connect(server):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", UserWarning)
        spark = SparkSession.builder.remote(server.url).config(map=SETTINGS).create()
    assert not [w.message for w in caught if w.category is UserWarning]
    assert {key: spark.conf.get(key) for key in CLASSES} == CLASSES
    for key in "spark.sql.extensions", "spark.jars.packages", "spark.jars":
        with pytest.raises(AnalysisException, match="CANNOT_MODIFY"):
            spark.conf.set(key, SETTINGS[key] + ",other")
    spark.stop()


@pytest.mark.nightly
def test_another_extension_in_the_list_warns(sandbox):
    done = sandbox.submit(BUILDER.replace("SessionExtension", "SessionExtension,org.example.Other"))
    assert done.stderr.count("spark.sql.extensions is not implemented") == 1
