"""Builds Java and Scala programs against the jars of this Python's pyspark, and gives the commands that submit them."""

import os
import subprocess
from pathlib import Path

import pyspark
from servers import BUILD, INSTALL_DEADLINE_S

SPARK_HOME = Path(pyspark.__file__).parent
SUBMIT = {"sparkc": [BUILD / "sparkc", "submit"], "spark": [SPARK_HOME / "bin/spark-submit"]}


def environment(directory, home=SPARK_HOME):
    """sparkc keeps its compiled classes in the directory."""
    inherited = {key: value for key, value in os.environ.items() if not key.startswith("SPARK")}
    own = {"SPARK_HOME": home, "SPARK_LOCAL_IP": "127.0.0.1", "XDG_CACHE_HOME": Path(directory, "cache")}
    return inherited | {key: str(value) for key, value in own.items()}


def build(jar, sources, libraries=(), home=SPARK_HOME):
    """The sources are in one language."""
    classes = jar.with_suffix("")
    classes.mkdir()
    path = ":".join(map(str, [*sorted((home / "jars").glob("*.jar")), *libraries]))
    scalac = ["java", "-XX:TieredStopAtLevel=1", "-cp", path, "scala.tools.nsc.Main", "-usejavacp"]
    compiler = scalac if str(sources[0]).endswith(".scala") else ["javac", "-proc:none", "-cp", path]
    for command in [*compiler, "-d", classes, *sources], ["jar", "cf", jar, "-C", classes, "."]:
        done = subprocess.run(command, capture_output=True, text=True, timeout=INSTALL_DEADLINE_S, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
    return jar
