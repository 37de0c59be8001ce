#!/usr/bin/env python3
"""Public Scala libraries from Maven Central give Spark's results for the cases of jvm_libraries/.

usage: check_jvm_libraries.py [NAME ...]
"""

import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

import jvm_programs
import servers
from harness import DEADLINE_S
from processes import run_tests

SOURCES = Path(__file__).with_name("jvm_libraries")
MASTERS = "local[2]", "local-cluster[2,1,1024]"
DEEQU = "com.amazon.deequ:deequ:2.0.7-spark-3.5"
GRAPHFRAMES = [f"io.graphframes:graphframes{part}-spark4_2.13:0.12.3" for part in ("", "-graphx")]
FAST_TESTS = ["com.github.mrpowers:spark-fast-tests_2.13:3.0.2"]
# What port/Port.scala cannot supply to Deequ's sources.
DEEQU_EDITS = {
    "Column(func.toAggregateExpression": "columnOf(func.toAggregateExpression",
    "func(Unit)": "func(())",
    ".asInstanceOf[Seq[(Analyzer": ".toSeq.asInstanceOf[Seq[(Analyzer",
    ".to[ArrayBuffer]": ".to(ArrayBuffer)",
    "data.sqlContext.sql": "data.sparkSession.sql",
    "import scala.collection._": "import scala.collection.{immutable, mutable}",
}


def deequ():
    """It is compiled here for Scala 2.13 and Spark 4."""
    directory = servers.SERVERS / servers.keyed(
        "deequ", f"{DEEQU} {DEEQU_EDITS} {(SOURCES / 'port/Port.scala').read_text()}"
    )
    get = "mvn", "-q", "dependency:copy", f"-Dartifact={DEEQU}:jar:sources", f"-DoutputDirectory={directory}/lib"
    sources = next(servers.installed(f"{directory.name}/lib", *get).iterdir())
    if not (jar := directory / "deequ.jar").exists():
        for left in "port", "java", "deequ":
            shutil.rmtree(directory / left, ignore_errors=True)
        zipfile.ZipFile(sources).extractall(directory / "src")
        files = [*(directory / "src").rglob("*.scala")]
        for file in files:
            text = file.read_text()
            for old, new in DEEQU_EDITS.items():
                text = text.replace(old, new)
            file.write_text(text)
        port = jvm_programs.build(directory / "port.jar", [SOURCES / "port/Port.scala"])
        helper = jvm_programs.build(directory / "java.jar", [*(directory / "src").rglob("*.java")])
        imports = "-Yimports:java.lang,scala,scala.Predef,org.apache.spark.sql.Port"
        jvm_programs.build(jar, [*files, imports, "-nowarn"], [port, helper])
    return [*directory.glob("*.jar")]


LIBRARIES = {
    "Deequ": deequ,
    "GraphFrames": lambda: [*servers.jars("graphframes", GRAPHFRAMES, is_transitive=False).iterdir()],
    "FastTests": lambda: [*servers.jars("fast-tests", FAST_TESTS, is_transitive=False).iterdir()],
}


def install():
    return [jars() for jars in LIBRARIES.values()]


def comparable(line):
    """Sums of doubles depend on their order, and the examples print the time and the address of an array."""
    line = re.sub(r"\b1\d{12}\b|(?<=\[D)@\w+", "?", line)
    return re.sub(r"\d+\.\d{7,}(E-?\d+)?", lambda found: f"{float(found[0]):.7g}", line)


def results(scratch, engine, master, name, application, jars):
    directory = tempfile.mkdtemp(dir=scratch.directory)
    options = ["--master", master, "--jars", ",".join(map(str, jars)), "--class", name, "-c", "spark.ui.enabled=false"]
    options += ["--driver-java-options", f"-Djava.io.tmpdir={directory}"]
    options += ["-c", "spark.sql.ansi.enabled=false"] if name == "Deequ" else []  # as in Spark 3
    env = jvm_programs.environment(scratch.directory) | {"LC_ALL": "C.UTF-8"}
    command = [*jvm_programs.SUBMIT[engine], *options, application, directory]
    done = subprocess.run(command, cwd=directory, env=env, capture_output=True, text=True, timeout=DEADLINE_S)
    return dict(comparable(line).split(": ", 1) for line in done.stdout.splitlines() if ": " in line), done.stderr


def library(name):
    def case(scratch):
        jars = LIBRARIES[name]()
        sources = [SOURCES.with_name("jvm") / "Cases.scala", SOURCES / "Library.scala", SOURCES / f"{name}.scala"]
        application = jvm_programs.build(scratch.directory / "cases.jar", sources, jars)
        expected, errors = results(scratch, "spark", MASTERS[0], name, application, jars)
        failed = {key: value for key, value in expected.items() if value.startswith("fails with")}
        assert len(expected) > 50 and not failed, f"{failed}\n{errors[-3000:]}"
        for master in MASTERS:
            got, errors = results(scratch, "sparkc", master, name, application, jars)
            wrong = [
                f"{key}\n  {value[:600]}\n  {got.get(key, '')[:600]}"
                for key, value in expected.items()
                if got.get(key) != value
            ]
            print(f"{name} on {master}: {len(expected) - len(wrong)} of {len(expected)} cases", flush=True)
            assert not wrong, "\n".join(wrong) + errors[-3000:]

    case.__name__ = name
    return case


if __name__ == "__main__":
    sys.exit(run_tests(*map(library, sys.argv[1:] or LIBRARIES)))
