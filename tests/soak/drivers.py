"""Runs applications and classifies how their jobs end."""

import json
import re
import select
import subprocess
from pathlib import Path

from cluster import Violation
from harness import WAIT_S

# What the injected faults may cause. Any other error class, or none, is a violation.
EXPECTED_ERRORS = set(
    """COMMIT_STATE_UNKNOWN CONNECTION_FAILED CONNECTION_LOST DEADLINE_EXCEEDED DISK_FULL EXECUTOR_LOST FETCH_FAILED
    INCOMPLETE_COMMIT JOB_ABORTED PYTHON_WORKER_EXITED PYTHON_WORKER_NOT_STARTED TASK_FAILED""".split()
)
WRAPPERS = {"STREAM_FAILED"}
KILLED = "driver killed"


class Failed(Exception):
    """A job has ended without an answer, in a way that is allowed."""

    def __init__(self, outcome, detail=""):
        super().__init__(outcome)
        self.outcome = outcome
        self.detail = " ".join(detail.split())[:1000]


def failure(text):
    """The exception for a job that has ended with this message."""
    classes = [name for name in re.findall(r"\[([A-Z_]{4,}[A-Z_.0-9]*)\]", text) if name not in WRAPPERS]
    if not classes or classes[0] not in EXPECTED_ERRORS or "INTERNAL_ERROR" in classes:
        return Violation(f"an error that no fault explains: {text[-3000:]}")
    return Failed(classes[0], text)


def run_sql(cluster, statements, settings, is_killable=True):
    """Returns the rows as lists of integers."""
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    process = cluster.start_driver("sql", settings, ["-S", "-e", statements], **pipes)
    if is_killable:
        cluster.killable_drivers.add(process.pid)
    try:
        out, err = process.communicate(timeout=WAIT_S)
    except subprocess.TimeoutExpired as timeout:
        raise Violation(f"pid {process.pid} hangs in {statements}: {timeout.stderr}") from None
    finally:
        cluster.killable_drivers.discard(process.pid)
    if process.returncode == 0:
        return [[int(field) for field in line.split("\t")] for line in out.splitlines()]
    if process.pid in cluster.killed_drivers:
        raise Failed(KILLED)
    if process.returncode != 1:
        raise Violation(f"exit status {process.returncode} of {statements}: {err}")
    raise failure("".join(line for line in err.splitlines(keepends=True) if "WARN" not in line))


class Program:
    """program.py, which is started when it is needed, and again after it has died or lost its application."""

    FAILURES_MAX = 4  # in a row

    def __init__(self, cluster, name, settings, is_killable):
        self.cluster = cluster
        self.log = cluster.directory / f"{name}.log"
        self.settings = settings
        self.is_killable = is_killable
        self.process = None
        self.failures = 0

    def start(self):
        path = Path(__file__).with_name("program.py")
        with self.log.open("a") as log:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log, "bufsize": 0}
            self.process = self.cluster.start_driver("submit", self.settings, [path], **pipes)
        if self.is_killable:
            self.cluster.killable_drivers.add(self.process.pid)

    def exchange(self, request):
        """The reply; empty if the program has ended."""
        try:
            self.process.stdin.write(json.dumps(request).encode() + b"\n")
        except BrokenPipeError:
            return {}
        line = b""
        while not line.endswith(b"\n"):
            if not select.select([self.process.stdout], [], [], WAIT_S)[0]:
                raise Violation(f"pid {self.process.pid} hangs in {request}")
            if not (part := self.process.stdout.read(1 << 16)):
                return {}
            line += part
        return json.loads(line)

    def call(self, *request):
        if not self.process:
            self.start()
        reply = self.exchange(request)
        if "answer" in reply:
            self.failures = 0
            return reply["answer"]
        if self.process.pid in self.cluster.killed_drivers:
            self.stop()
            raise Failed(KILLED)
        if not reply:
            raise Violation(f"the program ended in {request}: {self.log.read_text()[-2000:]}")
        self.failures += 1
        if self.failures == self.FAILURES_MAX:
            self.stop()
        raise failure(reply["error"])

    def stop(self):
        process, self.process, self.failures = self.process, None, 0
        if not process:
            return
        try:
            process.communicate(timeout=WAIT_S)
        except subprocess.TimeoutExpired:
            raise Violation(f"pid {process.pid} does not end") from None
        self.cluster.killable_drivers.discard(process.pid)
        if process.returncode and process.pid not in self.cluster.killed_drivers:
            raise Violation(f"the program ended with status {process.returncode}: {self.log.read_text()[-2000:]}")
