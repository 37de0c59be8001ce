"""Runs `sparkc thriftserver` of the build under test."""

import contextlib
import os
import re
import subprocess
import tempfile
import urllib.request
from pathlib import Path

from harness import SLOTS, WAIT_S, environment, until
from hiveserver import TRANSPORTS, Session
from ports import reserved_port

SPARKC = Path(os.environ.get("SC_BUILD", "build"), "sparkc").resolve()


def options(settings):
    return [w for k, v in settings.items() for w in ("--conf" if k.startswith("spark.") else "--hiveconf", f"{k}={v}")]


def token(users_file, name, option="--user", groups=None):
    command = [SPARKC, "token", "--users-file", users_file, option, name]
    command += [] if groups is None else ["--groups", groups]
    return subprocess.check_output(command, text=True, timeout=WAIT_S, env=environment(users_file.parent)).strip()


def certificate(directory):
    """Returns the settings for a new certificate of localhost, which is directory / "chain.pem"."""
    chain, key = directory / "chain.pem", directory / "key.pem"
    command = ["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
    command += ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost", "-out", chain, "-keyout", key]
    subprocess.run(command, check=True, capture_output=True, timeout=WAIT_S)
    return {"spark.sparkc.thriftServer.tls.certificateFile": chain, "spark.sparkc.thriftServer.tls.keyFile": key}


class Server:
    def __init__(self, process, directory, transport, ui_port):
        self.process, self.directory, self.transport, self.ui_port = process, directory, transport, ui_port
        self.url = process.stdout.readline().strip()
        assert self.url, self.log()
        self.port = int(re.search(r":(\d+)/", self.url)[1])

    def log(self):
        return (self.directory / "stderr").read_text(errors="replace")

    def connect(self, *credentials, **more):
        return TRANSPORTS[self.transport](self.port, *credentials, **more)

    def session(self, *credentials, **more):
        return Session(self.connect(*credentials, **more))

    def page(self, path):
        def read():
            with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=WAIT_S) as response:
                return response.read().decode()

        url = f"http://127.0.0.1:{self.ui_port}{path}"
        return until(url, read)

    def metric(self, name):
        """The sum of the samples that begin with the name."""
        lines = self.page("/metrics").splitlines()
        values = [float(line.split()[-1]) for line in lines if line.startswith(f"sparkc_thriftserver_{name}")]
        assert values, name
        return sum(values)

    def await_metric(self, name, value):
        until(lambda: f"{name} to be {value}, not {self.metric(name)}", lambda: self.metric(name) == value)


@contextlib.contextmanager
def thrift_server(transport="binary", settings=None, env=None):
    """It must end with status 0, which under a sanitizer also means that it has leaked nothing."""
    ui_port = reserved_port()
    usual = {"hive.server2.transport.mode": transport, "spark.master": f"local[{SLOTS}]"}
    usual |= {"spark.ui.enabled": "true", "spark.ui.port": ui_port, "spark.sql.session.timeZone": "UTC"}
    command = [SPARKC, "thriftserver", "--port", "0", *options(usual | (settings or {}))]
    with tempfile.TemporaryDirectory() as directory, open(f"{directory}/stderr", "w") as log:
        variables = environment(directory) | (env or {})
        with subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=log, text=True, cwd=directory, env=variables
        ) as process:
            try:
                yield Server(process, Path(directory), transport, ui_port)
            finally:
                is_running = process.returncode is None
                process.terminate()
                try:
                    assert process.wait(WAIT_S) == 0 or not is_running, Path(log.name).read_text()[-6000:]
                finally:
                    process.kill()
