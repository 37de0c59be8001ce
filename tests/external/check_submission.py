#!/usr/bin/env python3
"""The master's submission API with Spark's own RestSubmissionClient, a Python program and a shared object."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pyspark

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "support"), str(HERE.parent / "cluster")]
from deployment import Cluster
from harness import WAIT_S
from processes import run_tests
from test_rest import REST, Api

os.environ["PYSPARK_PYTHON"] = sys.executable

PROGRAM = """
import os, sys
from pyspark.sql import SparkSession
print(SparkSession.builder.getOrCreate().range(9).count(), sys.argv[1:], os.environ["COLOR"])
"""

SHARED_OBJECT = """
#include <stdio.h>
int sparkc_application(void *session, int argc, char **argv) { return printf("%d %s", argc, argv[1]) < 0 || !session; }
"""


def sparks_client_submits_a_python_program(scratch):
    c = Cluster(scratch, conf=REST)
    api = Api(c)
    program = scratch.directory / c.write("program.py", PROGRAM)
    java = ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{Path(pyspark.__file__).parent}/jars/*"]
    arguments = [HERE / "SubmissionClient.java", api.url.replace("http:", "spark:"), api.token, program]
    env = {**os.environ, "SPARK_LOCAL_IP": "127.0.0.1"}
    result = subprocess.run([*java, *arguments], capture_output=True, text=True, timeout=WAIT_S, env=env, check=False)
    assert result.returncode == 0, result.stderr
    created, status, killed, *others, jar = (json.loads(line) for line in result.stdout.splitlines())
    driver = created["submissionId"]
    assert status["driverState"] == "FINISHED", (status, c.output(driver, "stderr"))
    assert c.output(driver) == "9 ['one two'] red\n"
    assert not killed["success"] and [answer["success"] for answer in others] == [True] * 3, result.stdout
    assert "absolute path" in jar["message"], jar


def a_shared_object_gets_its_arguments(scratch):
    c = Cluster(scratch, conf=REST)
    api = Api(c)
    source = scratch.directory / c.write("a.c", SHARED_OBJECT)
    subprocess.run(["cc", "-shared", "-fPIC", "-o", source.with_suffix(".so"), source], check=True)
    driver = api.create(source.with_suffix(".so"), appArgs=["x y"])["submissionId"]
    api.wait_for(driver, "FINISHED")
    assert c.output(driver) == "2 x y"
    missing = api.create("/nowhere/a.py")["submissionId"]
    assert "PATH_NOT_FOUND" in api.wait_for(missing, "FAILED")["message"]


sys.exit(run_tests(sparks_client_submits_a_python_program, a_shared_object_gets_its_arguments))
