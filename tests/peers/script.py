"""Runs SQL through build/sparkc in a test's directory, and reports tests that each get a directory of their own."""

import subprocess
import tempfile
import traceback
from pathlib import Path

from peers import BUILD, WAIT_S

SPARKC = BUILD.resolve() / "sparkc"
END = "-- end of result --"


def run(directory, statements, settings):
    options = {"spark.sql.session.timeZone": "UTC", "spark.jars.packages": "org.apache.spark:spark-avro_2.13:4.2.0"}
    options["spark.sql.timeType.enabled"] = "true"
    command = [SPARKC, "sql", "-S", "--master", "local[2]"]
    for key, value in {**options, **(settings or {})}.items():
        command += ["--conf", f"{key}={value}"]
    path = Path(directory) / "script.sql"
    path.write_text("".join(f"{statement};\nSELECT '{END}';\n" for statement in statements), encoding="utf-8")
    return subprocess.run([*command, "-f", path], cwd=directory, capture_output=True, encoding="utf-8", timeout=WAIT_S)


def results(directory, statements, settings=None):
    """The lines that each statement prints."""
    done = run(directory, statements, settings)
    assert done.returncode == 0, f"{statements[done.stdout.count(END)]}: {done.stderr}"
    return [part.splitlines() for part in done.stdout.split(END + "\n")[:-1]]


def rows(directory, *statements, settings=None):
    """The lines that the last statement prints."""
    return results(directory, statements, settings)[-1]


def error(directory, *statements, settings=None):
    """The message of a script that must fail."""
    done = run(directory, statements, settings)
    assert done.returncode == 1, done
    return done.stderr


def view(path, columns="", options="", source="parquet"):
    """The statement that makes `v` a view of the files."""
    declared = f"({columns})" if columns else ""
    return f"CREATE OR REPLACE TEMP VIEW v {declared} USING {source} OPTIONS (path '{path}'{options})"


def expect(actual, wanted):
    assert actual == wanted, f"got {actual!r}, expected {wanted!r}"


def report(*tests):
    """Returns the exit status."""
    failed = False
    for test in tests:
        with tempfile.TemporaryDirectory() as directory:
            try:
                test(Path(directory))
                print(f"ok {test.__name__}", flush=True)
            except AssertionError as e:
                failed = True
                line = traceback.extract_tb(e.__traceback__)[1].lineno
                print(f"not ok {test.__name__}: line {line}: {str(e)[:3000]}", flush=True)
    return int(failed)
