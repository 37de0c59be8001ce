#!/usr/bin/env python3
"""--packages on a machine without Java, so nothing can be downloaded. `make interop ONLY=packages` has the rest."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from processes import run_tests

CALL = "CREATE TEMPORARY FUNCTION f AS 'a.B'; SELECT f(1)"
IVY_HAS_NO_JAVA = "[JAVA_NOT_AVAILABLE] Cannot run Java or Scala code on the driver's machine"
BUILT_IN = [
    "org.apache.spark:spark-sql-kafka-0-10_2.13:4.0.0",
    " io.delta:delta-spark_4.1_2.13:4.1.0",
    "org.apache.iceberg:iceberg-spark-runtime-4.0_2.13:1.10.0",
    "io.graphframes:graphframes-spark4_2.13:0.9.0",
    "software.amazon.awssdk:bundle:2.29.52",
    "org.postgresql:postgresql:42.7.8",
    "com.oracle.database.jdbc:ojdbc11:23.9.0.25.07",
]
SIMILAR = [
    "com.example:bundle:1",
    "com.example:spark-avro_2.13:1",
    "org.postgresql:postgresql-connector:1",
    "com.amazonaws:aws-java-sdk-kinesis:1.12.0",
    "io.delta:delta-sharing-spark_2.13:4.0.0",
]


def sql(scratch, text, *options):
    return scratch.run("sql", "-S", *options, "-e", text, env={"JAVA_HOME": str(scratch.directory)})


def a_job_without_jvm_code_needs_no_package(scratch):
    options = "--packages=a:b:1,nonsense", "--repositories=file:/none", "--exclude-packages=a:c", "--jars=none.jar"
    text = "ADD JAR 'ivy://a:d:1'; SET spark.jars.ivy=/none; SELECT 7"
    done = sql(scratch, text, *options, "--conf=spark.jars.ivySettings=none.xml")
    assert (done.returncode, done.stdout.split()[-1], done.stderr) == (0, "7", ""), done


def only_other_packages_go_to_ivy(scratch):
    done = sql(scratch, f"ADD JAR 'ivy://{BUILT_IN[0]}'; {CALL}", "--packages", ",".join(BUILT_IN))
    assert "JAVA_NOT_AVAILABLE" in done.stderr and IVY_HAS_NO_JAVA not in done.stderr, done
    for package in SIMILAR:
        done = sql(scratch, CALL, "--packages", f"{BUILT_IN[0]},{package}")
        assert IVY_HAS_NO_JAVA in done.stderr, done


def every_password_of_a_list_is_hidden(scratch):
    urls = ",".join(f"https://me:hunter2@127.0.0.1{path}" for path in ("/a", "", "/c"))
    text = f"SET spark.jars.repositories; ADD JAR 'ivy://a:b:1?repos={urls}'; LIST JARS"
    done = sql(scratch, text, "--repositories", urls)
    assert done.stdout.count("127.0.0.1") == 6 and "hunter2" not in done.stdout + done.stderr, done


if __name__ == "__main__":
    sys.exit(
        run_tests(
            a_job_without_jvm_code_needs_no_package, only_other_packages_go_to_ivy, every_password_of_a_list_is_hidden
        )
    )
