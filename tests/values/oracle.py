"""Asks Spark, in one JVM.

An answer has the call's `type`, its `nullable` flags from the outside in, and `values`; or an `error` in place of
some of these. A value is None, `=` and its bytes as Latin-1, or `!` and an error condition, if the error has one.
"""

import importlib.util
import json
import os
import subprocess
import tempfile
from pathlib import Path

import columns
from calls import AS_INSTANT, AS_TEXT, SETTINGS

OPENED = "java.lang java.lang.invoke java.net java.nio java.util sun.nio.ch sun.util.calendar sun.security.action"
PROPERTIES = SETTINGS | {
    "spark.ui.enabled": "false",
    "spark.log.level": "OFF",
    "spark.sql.adaptive.enabled": "false",
    "spark.sql.artifact.isolation.enabled": "false",
    "spark.sql.optimizer.excludedRules": "org.apache.spark.sql.catalyst.optimizer.ConvertToLocalRelation",
    "user.timezone": "UTC",
    "file.encoding": "UTF-8",
}


def request(call, previous):
    # Generating code would triple the time of the many calls that differ from another only by a cast.
    compiler = {
        "spark.sql.codegen.factoryMode": "NO_CODEGEN" if call.is_retyped else "FALLBACK",
        "spark.sql.codegen.wholeStage": str(not call.is_retyped),
    }
    asked = {
        "query": call.query("edges"),
        "settings": call.settings() | compiler,
        "text": AS_TEXT,
        "instant": AS_INSTANT,
    }
    if not previous or set(previous.columns) != set(call.columns):
        asked["columns"] = ["id", *call.columns]
    if not call.is_retyped:
        asked["withoutNulls"] = call.query(columns.without_nulls(call.columns))
    return asked | ({"rows": call.rows} if call.kind == "SCALAR" else {})


def answers(calls):
    """Yields each call with its answer, in another order."""
    calls = sorted(calls, key=lambda call: (call.is_retyped, sorted(call.columns), call.text))
    jars = Path(importlib.util.find_spec("pyspark").origin).with_name("jars")
    command = [
        *("java", "-Xmx2g", "-Xss16m", "-XX:+UseSerialGC", "-XX:MaxJavaStackTraceDepth=16", "-cp", f"{jars}/*"),
        *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in OPENED.split()),
        *(f"-D{name}={value}" for name, value in PROPERTIES.items()),
        Path(__file__).resolve().with_name("ValuesOracle.java"),
    ]
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryFile("w+") as requests:
        requests.writelines(json.dumps(each) + "\n" for each in [columns.edges(), *map(request, calls, [None, *calls])])
        requests.seek(0)
        env = os.environ | {"SPARK_LOCAL_IP": "127.0.0.1", "SPARK_LOCAL_DIRS": directory}
        with subprocess.Popen(command, stdin=requests, stdout=subprocess.PIPE, cwd=directory, env=env) as jvm:
            try:
                yield from zip(calls, map(json.loads, jvm.stdout), strict=True)
            finally:
                jvm.kill()
