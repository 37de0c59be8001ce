"""A Spark Connect server of the build under test."""

import contextlib
import os
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))

from support.harness import WAIT_S, environment

BUILD = Path(os.environ.get("SC_BUILD", ROOT / "build"))
SPARKC = str(BUILD / "sparkc")
start_listeners = []  # each is called with every server that has started


def options(settings):
    return [word for key, value in settings.items() for word in ("--conf", f"{key}={value}")]


@contextlib.contextmanager
def connect_server(*options, env=None, stderr=None):
    """Yields the process of `sparkc connect`, with its address as .url and its working directory as .directory."""
    with tempfile.TemporaryDirectory(prefix="sc-connect-") as directory:
        command = [SPARKC, "connect", "--port", "0", *options]
        variables = environment(directory) | {"PYSPARK_PYTHON": sys.executable} | (env or {})
        with subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=stderr, text=True, cwd=directory, env=variables
        ) as server:
            try:
                address = server.stdout.readline().strip()
                assert address.startswith("sc://"), f"the server did not start: {address!r}"
                server.url = "sc://localhost:" + address.rsplit(":", 1)[1]
                server.directory = Path(directory)
                for listener in start_listeners:
                    listener(server)
                yield server
            finally:
                server.terminate()
                try:
                    server.wait(WAIT_S)
                finally:
                    server.kill()
