"""Runs Python programs under `sparkc submit` in a directory of their own, and finds what they leave behind."""

import contextlib
import os
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest
from server import SPARKC, WAIT_S, environment
from support.harness import until

SESSION = "from pyspark.sql import SparkSession, functions as F\nspark = SparkSession.builder.getOrCreate()\n"
ENDLESS = "spark.range(10**15).selectExpr('max(hash(id))').collect()"


class Sandbox:
    def __init__(self, directory):
        self.directory = directory
        self.scratch = directory / "scratch"
        self.scratch.mkdir()
        self.env = {k: v for k, v in environment(directory).items() if not k.startswith(("PYSPARK", "PYTHON"))}
        self.python = self.env["PYSPARK_PYTHON"] = os.environ.get("SC_CLIENT_PYTHON", sys.executable)
        self.env["SPARK_LOCAL_DIRS"] = str(self.scratch)
        if "SC_CLIENT_PATH" in os.environ:
            self.env["PYTHONPATH"] = os.environ["SC_CLIENT_PATH"]

    def write(self, name, *parts):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("".join(textwrap.dedent(part) for part in parts))
        return str(path)

    def run(self, *command, input="", timeout=WAIT_S, **env):
        return subprocess.run(
            command,
            cwd=self.directory,
            env=self.env | env,
            input=input,
            capture_output=True,
            text=True,
            timeout=timeout,
        )

    def submit(self, *parts, options=(), arguments=(), **env):
        return self.run(SPARKC, "submit", *options, self.write("app.py", *parts), *arguments, **env)

    @contextlib.contextmanager
    def started(self, *parts, options=()):
        """Yields the process when it has printed its first line."""
        command = [SPARKC, "submit", *options, self.write("app.py", *parts)]
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        with subprocess.Popen(command, cwd=self.directory, env=self.env, text=True, process_group=0, **pipes) as p:
            try:
                assert p.stdout.readline(), p.stderr.read()
                yield p
            finally:
                p.kill()

    def processes(self):
        """The arguments of each process that was started here, by its ID."""
        found = {}
        for entry in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if Path(os.readlink(entry / "cwd")) == self.directory:
                    found[int(entry.name)] = (entry / "cmdline").read_text().split("\0")
        return found

    def server_pid(self):
        (pid,) = (pid for pid, words in self.processes().items() if "connect" in words)
        return pid

    def leftovers(self):
        return [*self.processes().values(), *self.scratch.iterdir()]


@pytest.fixture
def sandbox(tmp_path):
    box = Sandbox(tmp_path)
    yield box
    until(lambda: f"the end of {box.leftovers()}", lambda: not box.leftovers())


def output(result):
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout.splitlines()
