"""The program's private `sparkc connect` process. It stops when a pipe closes, so it never outlives the program."""

from __future__ import annotations

import contextlib
import os
import re
import select
import shutil
import subprocess
import sys
import tempfile
import threading
from collections import deque
from collections.abc import Mapping

from sparkc.base import launch, paths
from sparkc.base.binary import find_binary
from sparkc.base.errors import error

START_TIMEOUT_S = 300
STOP_TIMEOUT_S = 30
SCRATCH_PREFIX = "sparkc-local-"  # cmd/api/scratch.c
SYSTEMD_VARIABLES = ("NOTIFY_SOCKET", "WATCHDOG_", "LISTEN_")  # they are addressed to the program
ESCAPES = {"\n": "\\n", "\r": "\\r", "\t": "\\t", "\f": "\\f"}


def _properties(settings: Mapping[str, str]) -> bytes:
    def escape(text: str) -> str:
        return re.sub(r"[\\=:#! \n\r\t\f]", lambda m: ESCAPES.get(m[0], "\\" + m[0]), text)

    lines = (f"{escape(key)}={escape(value)}\n" for key, value in settings.items())
    return "".join(lines).encode(errors="surrogateescape")


class Server:
    """The constructor returns at once, so that the caller can work while the server starts; then call wait_ready."""

    def __init__(self, settings: Mapping[str, str]) -> None:
        self.token = os.urandom(32).hex()
        self.port = 0
        self.shows_warnings = True
        self._ready = False
        self._last_lines: deque[bytes] = deque(maxlen=20)
        self._scratch: list[str] = []
        command = [find_binary(), "connect", "--host", "127.0.0.1", "--port", "0", "--properties-file", "/dev/stdin"]
        if not launch.DIRECTORY:  # the launcher has read the defaults, or was told not to
            command.append("--load-spark-defaults")
        env = {k: v for k, v in os.environ.items() if not k.startswith(SYSTEMD_VARIABLES)}
        if all(launch.settings().get(key) == settings[key] for key in settings if key.endswith("JavaOptions")):
            env["SPARKC_JAVA_OPTIONS_REPORTED"] = "1"
        watched, lifeline = os.pipe()
        self._lifeline = os.fdopen(lifeline, "wb", buffering=0)
        with os.fdopen(watched, "rb"), tempfile.TemporaryFile() as properties:
            # Not as arguments: they may be secrets. The token replaces that of a shared server in the defaults.
            properties.write(_properties({**settings, "spark.connect.authenticate.token": self.token}))
            properties.seek(0)
            self._process = subprocess.Popen(
                [*command, "--parent-fd", str(watched)],
                stdin=properties,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                cwd=paths.working_directory(),
                pass_fds=[watched],
                env={**env, "SPARK_CONNECT_AUTHENTICATE_TOKEN": self.token, "SPARKC_SERVES_ITS_PARENT": "1"},
                start_new_session=True,  # signals from the terminal are the program's to handle
            )
        self._relay = threading.Thread(target=self._relay_messages, name="sparkc-stderr", daemon=True)
        self._relay.start()
        self._output_relay = threading.Thread(target=self._relay_output, name="sparkc-stdout", daemon=True)

    def _relay_messages(self) -> None:
        """Copies the server's messages to standard error, subject to setLogLevel."""
        assert self._process.stderr
        with self._process.stderr as lines:
            for line in lines:
                is_warning = line.startswith(b"WARN")
                if not is_warning:
                    self._last_lines.append(line)
                if self.shows_warnings if is_warning else self._ready:
                    with contextlib.suppress(OSError):
                        os.write(2, line)

    def _relay_output(self) -> None:
        """Copies what console sinks print to standard output."""
        assert self._process.stdout
        with self._process.stdout as output:
            while text := os.read(output.fileno(), 1 << 16):
                with contextlib.suppress(OSError):
                    os.write(1, text)

    def wait_ready(self) -> None:
        assert self._process.stdout
        poll = select.poll()
        poll.register(self._process.stdout, select.POLLIN)
        line = self._process.stdout.readline() if poll.poll(START_TIMEOUT_S * 1000) else b""
        self._output_relay.start()
        address = re.match(rb"sc://[^:]+:(\d+)", line)
        if not address:
            self.stop()
            reason = b"".join(self._last_lines).decode(errors="replace").strip()
            raise error("PySparkRuntimeError", "SERVER_FAILED", f"sparkc did not start: {reason or self._status()}")
        self.port = int(address[1])
        self._ready = True
        self._scratch = self._locked_directories()

    def _locked_directories(self) -> list[str]:
        """The server's scratch directories, which it cannot remove if it is killed."""
        found = []
        with contextlib.suppress(OSError):
            for descriptor in os.scandir(f"/proc/{self._process.pid}/fd"):
                with contextlib.suppress(OSError):
                    found.append(os.readlink(descriptor))
        return [path for path in found if os.path.basename(path).startswith(SCRATCH_PREFIX)]

    def _status(self) -> str:
        code = self._process.returncode
        return f"it was killed by signal {-code}" if code < 0 else f"it exited with status {code}"

    def failure(self) -> Exception | None:
        """After the connection broke: the error to raise if the server has ended."""
        try:
            self._process.wait(1)
        except subprocess.TimeoutExpired:
            return None
        self.stop()
        message = f"The sparkc server has ended: {self._status()}. Call getOrCreate() to start another."
        return error("PySparkRuntimeError", "SERVER_FAILED", message)

    @property
    def is_running(self) -> bool:
        return not self._lifeline.closed and self._process.poll() is None

    def disown(self) -> None:
        """For a forked child, which must not keep the server alive."""
        self._lifeline.close()

    def stop(self) -> None:
        has_failed = hasattr(sys, "last_value") and not hasattr(sys, "ps1")  # an uncaught exception, outside a shell
        if self.is_running and not has_failed:
            with contextlib.suppress(OSError):
                self._lifeline.write(b"\n")  # without it, the cluster manager is told that the application failed
        self._lifeline.close()
        self._relay.join(STOP_TIMEOUT_S)  # it ends with the process; a timed wait() would poll
        if self._relay.is_alive():
            self._process.kill()
        if self._output_relay.is_alive():
            self._output_relay.join(1)  # a child of the server may have inherited the pipe
        if self._process.wait() < 0:
            while self._scratch:
                shutil.rmtree(self._scratch.pop(), ignore_errors=True)
