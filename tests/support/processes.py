"""Runs sparkc commands and daemons in a scratch directory, and the test functions of a file."""

import contextlib
import os
import re
import subprocess
import tempfile
import traceback
from pathlib import Path

from harness import WAIT_S, environment, until

SPARKC = Path(os.environ.get("SC_BUILD", Path(__file__).resolve().parents[2] / "build")).resolve() / "sparkc"


class Skip(Exception):
    pass


class Daemon:
    def __init__(self, process, log_path):
        self.process = process
        self.log_path = log_path
        self.address, self.web = self.wait_for(r"listening at (\S+), status at (\S+)\n").groups()

    def log(self):
        return self.log_path.read_text()

    def wait_for(self, pattern):
        def found():
            assert self.process.poll() is None, self.log()
            return re.search(pattern, self.log(), re.S)

        return until(lambda: f"{pattern} in {self.log()}", found)


class Scratch:
    """`wrapper` is a command that runs its arguments; `program` is another build; `conf` holds settings."""

    def __init__(self, directory):
        self.directory = directory
        self.processes = []

    def start(self, *arguments, env=None, wrapper=(), program=SPARKC, **options):
        variables = {**environment(self.directory), **(env or {})}
        command = [str(word) for word in (*wrapper, program, *arguments)]
        self.processes.append(subprocess.Popen(command, env=variables, cwd=self.directory, **options))
        return self.processes[-1]

    def run(self, *arguments, stdin=b"", **options):
        pipe = subprocess.PIPE
        process = self.start(*arguments, stdin=pipe, stdout=pipe, stderr=pipe, **options)
        out, err = process.communicate(stdin, WAIT_S)
        return subprocess.CompletedProcess(arguments, process.returncode, out.decode(), err.decode())

    def daemon(self, role, *arguments, conf=None, env=None, **options):
        settings = " ".join(f"-D{key}={value}" for key, value in (conf or {}).items())
        variables = {"SPARK_DAEMON_JAVA_OPTS": settings, **(env or {})}
        path = self.directory / f"{role}-{len(self.processes)}.log"
        with path.open("w") as log:
            return Daemon(self.start(role, *arguments, env=variables, stderr=log, **options), path)

    def close(self):
        for process in reversed(self.processes):
            process.terminate()
            process.wait(WAIT_S)


def run_tests(*tests):
    """Calls each with a fresh Scratch; returns the exit status."""
    failed = False
    for test in tests:
        name = test.__name__.replace("_", " ")
        with tempfile.TemporaryDirectory(prefix="sc-test-") as path, contextlib.closing(Scratch(Path(path))) as scratch:
            try:
                test(scratch)
                print(f"ok {name}", flush=True)
            except Skip as reason:
                print(f"skip {name}: {reason}", flush=True)
            except (AssertionError, OSError, subprocess.SubprocessError):
                failed = True
                print(f"not ok {name}: {traceback.format_exc()}", flush=True)
    return int(failed)
