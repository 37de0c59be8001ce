"""Lints Java for lint.py: google-java-format on any file, and all of javac's warnings on contrib/java.

usage: lint_java.py install | compile [MORE_SOURCES] | check FILE ... | format FILE ...
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/external"))
import servers

FORMATTER = "com.google.googlejavaformat:google-java-format:1.28.0"  # the last one that runs on Java 17
JAVAC_PACKAGES = ("api", "code", "file", "main", "parser", "tree", "util")
JAVA = ["java", "-XX:TieredStopAtLevel=1"]
# Spark's jars name files that they lack, and annotations that nobody has.
WARNINGS = ["-Xlint:all,-path,-classfile", "-Werror"]


def formatter():
    exports = [f"--add-exports=jdk.compiler/com.sun.tools.javac.{name}=ALL-UNNAMED" for name in JAVAC_PACKAGES]
    jars = servers.jars("google-java-format", [FORMATTER])
    return [*JAVA, *exports, "-cp", f"{jars}/*", "com.google.googlejavaformat.java.Main"]


def compile_all(more=None):
    """As sparkc does on a user's machine, against the pyspark of the tests."""
    (client,) = servers.BUILD.glob("connect-venv/lib/*/site-packages/pyspark/jars/*/spark-connect-client-jvm_*.jar")
    with tempfile.TemporaryDirectory(prefix="sc-lint-") as directory:
        work = Path(directory, "work")
        shutil.copytree(ROOT / "contrib/java", work / "sources")
        if more:
            shutil.copytree(more, work / "sources/more")
        command = [*JAVA, work / "sources/Build.java", work, client, Path(directory, "built"), *WARNINGS]
        return subprocess.run(command, timeout=servers.INSTALL_DEADLINE_S, check=False).returncode


def main(action, *paths):
    if action == "compile":
        return compile_all(*paths)
    options = {"install": ["--version"], "check": ["--dry-run", "--set-exit-if-changed"], "format": ["--replace"]}
    command = [*formatter(), *options[action], *paths]
    return os.execvp(command[0], command)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
