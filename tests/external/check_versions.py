#!/usr/bin/env python3
"""Runs one set of programs with each supported version of PySpark, and more with 3.5 on Python 3.9.

usage: check_versions.py [WORD...]      (the cases with one of the words in their names)
"""

import functools
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import servers
from harness import DEADLINE_S, environment

ROOT = servers.ROOT
SPARKC = servers.BUILD / "sparkc"
CLASSIC = ROOT / "tests/python/classic"
REQUIREMENTS = ["pyspark==4.0.1", "pyspark==4.1.1", "pyspark==4.2.0", "pyspark-client==4.0.1", "pyspark-client==4.3.0"]
PACKAGES_3 = "pyspark[connect]==3.5.10 delta-spark==3.3.3 pandas==2.3.3 pyarrow==21.0.0 numpy==1.26.4 pytest==8.4.2"
JUPYTER = "ipykernel==7.1.0"
DELTA_3 = "io.delta:delta-spark_2.12:3.3.3"
# The files of CLASSIC that have Spark 3.5's answers, apart from delta.txt.
ANSWERS_3 = """arguments classes column_text columns exceptions jvm_classes jvm_files jvm_spark local_data ml programs
    row_order schemas spark3 unverified_rows""".split()


def python_with_spark_3():
    name = servers.keyed("python39", PACKAGES_3)
    create = ("micromamba", "create", "-y", "-p", servers.SERVERS / name, "-c", "conda-forge", "python=3.9", "pip")
    python = servers.installed(f"{name}/bin/python", *create)
    servers.installed(f"{name}/bin/pyspark", python, "-m", "pip", "install", "-q", *PACKAGES_3.split())
    return python


def delta_jars():
    return ":".join(map(str, sorted(servers.jars("delta", [DELTA_3]).glob("delta-*"))))


def install():
    return [*map(servers.other_pyspark, REQUIREMENTS), python_with_spark_3(), delta_jars(), jupyter()]


def succeeds(*command, **variables):
    with tempfile.TemporaryDirectory() as scratch:
        env = environment(scratch) | {"TZ": "UTC", "SPARK_HOME": scratch} | variables
        return not subprocess.run(command, env=env, cwd=scratch, timeout=DEADLINE_S).returncode


def gives_the_answers(names, python, path="", master="local[2]"):
    files = [CLASSIC / f"{name}.txt" for name in names]
    submit = [SPARKC, "submit", "--master", master, CLASSIC / "answers.py"]
    return succeeds(*submit, *files, PYSPARK_PYTHON=str(python), PYTHONPATH=str(path))


def passes_the_hooks_tests(path):
    command = [sys.executable, "-m", "pytest", "-q", "-pno:cacheprovider", ROOT / "tests/python/test_hook.py"]
    return not subprocess.run(command, env=os.environ | {"SC_CLIENT_PATH": str(path)}, timeout=DEADLINE_S).returncode


def spark_3_gives_the_answers(*names, **variables):
    command = [Path(__file__).with_name("check_classic.py"), *(CLASSIC / f"{name}.txt" for name in names)]
    python = python_with_spark_3()
    home = python.parents[1] / "lib/python3.9/site-packages/pyspark"
    return succeeds(python, *command, SPARK_HOME=str(home), **variables)


def jupyter():
    name = servers.keyed("jupyter", JUPYTER)
    pip = ("/usr/bin/python3", "-m", "pip", "install", "-q", "--upgrade", f"--target={servers.SERVERS / name}")
    return servers.installed(name, *pip, JUPYTER)


def notebook_has_short_tracebacks():
    path = f"{jupyter()}:{ROOT}/contrib/python"
    return succeeds(sys.executable, Path(__file__).with_name("notebook.py"), PYTHONPATH=path, SPARKC_BINARY=str(SPARKC))


def cases():
    yield "a notebook has short tracebacks", notebook_has_short_tracebacks
    for requirement in REQUIREMENTS:
        path = servers.other_pyspark(requirement)
        yield f"hook with {requirement}", functools.partial(passes_the_hooks_tests, path)
        if "client" not in requirement:  # it has no RDDs
            yield (
                f"programs with {requirement}",
                functools.partial(gives_the_answers, ["programs"], sys.executable, path),
            )
    yield "programs with pyspark==4.3.0", lambda: gives_the_answers(["programs"], sys.executable)
    python = python_with_spark_3()
    for name in *ANSWERS_3, "delta":
        yield f"{name} with pyspark==3.5", functools.partial(gives_the_answers, [name], python)
    cluster = "local-cluster[2,1,1024]"
    yield "two executors with pyspark==3.5", lambda: gives_the_answers(["programs", "delta"], python, master=cluster)
    yield "the recorded answers are Spark's", lambda: spark_3_gives_the_answers(*ANSWERS_3)
    yield "the recorded answers are Delta's", lambda: spark_3_gives_the_answers(SC_DELTA_JARS=delta_jars())


def main():
    failed = False
    for name, passes in cases():
        if any(word in name for word in sys.argv[1:] or [""]):
            has_passed = passes()
            print(f"{'ok' if has_passed else 'not ok'} {name}", flush=True)
            failed |= not has_passed
    return failed


if __name__ == "__main__":
    sys.exit(main())
