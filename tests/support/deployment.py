"""A standalone cluster on loopback to which drivers are submitted in cluster deploy mode."""

import contextlib
import json
import os
import subprocess
import urllib.request
from pathlib import Path

from harness import WAIT_S, until

WAIT = ("--conf", "spark.standalone.submit.waitAppCompletion=true")
SMALL = ("--driver-memory", "256m", "--executor-memory", "256m", "--total-executor-cores", "1")


def page(daemon, path="/json"):
    with urllib.request.urlopen(daemon.web + path, timeout=WAIT_S) as response:
        text = response.read().decode()
    return json.loads(text) if path == "/json" else text


def curl(url, *options):
    """(status, body)"""
    command = ["curl", "-sS", "--noproxy", "*", "--max-time", str(WAIT_S), "-w", "%{http_code}", *options, url]
    text = subprocess.run(command, capture_output=True, check=True).stdout.decode(errors="replace")
    return int(text[-3:]), text[:-3]


def executors_of(worker):
    """Their process IDs."""
    found = []
    for children in Path(f"/proc/{worker.process.pid}/task").glob("*/children"):
        for pid in children.read_text().split():
            with contextlib.suppress(OSError):  # it has ended
                if b"\0executor\0" in Path(f"/proc/{pid}/cmdline").read_bytes():
                    found.append(int(pid))
    return found


class Session:
    """A `sparkc sql` that stays open."""

    def __init__(self, scratch, *arguments, conf=None, **options):
        settings = [f"--conf={key}={value}" for key, value in (conf or {}).items()]
        self.log_path = scratch.directory / f"sql-{len(scratch.processes)}.log"
        with self.log_path.open("w") as log:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log, "text": True}
            self.process = scratch.start("sql", "-S", *arguments, *settings, **pipes, **options)

    def ask(self, statements):
        """The first line of the answer; empty if the process has ended."""
        print(statements, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().rstrip("\n")

    def finish(self):
        """The rest of its output."""
        self.process.stdin.close()
        rest = self.process.stdout.read()
        self.process.wait(WAIT_S)
        return rest

    def log(self):
        return self.log_path.read_text()


class Cluster:
    def __init__(self, scratch, workers=1, conf=None, port=0):
        self.scratch = scratch
        self.conf = conf
        self.work = scratch.directory / "work"
        self.master = scratch.daemon("master", "--port", port, conf=conf)
        self.url = self.master.address
        self.workers = []
        for _ in range(workers):
            self.add_worker()

    def add_worker(self, cores=2, url=None, **options):
        arguments = ("--cores", cores, "--memory", "2g", "--work-dir", self.work, url or self.url)
        worker = self.scratch.daemon("worker", *arguments, conf=self.conf, **options)
        worker.wait_for("registered with a master")
        worker.id = page(worker)["id"]
        self.workers.append(worker)
        return worker

    def write(self, name, text):
        (self.scratch.directory / name).write_text(text)
        return name

    def blocking_script(self, name="hold"):
        """Runs a query and then waits until `release`."""
        os.mkfifo(self.scratch.directory / name)
        return self.write(f"{name}.sql", f"SELECT count(*) FROM range(9); source {self.scratch.directory}/{name};")

    def release(self, name="hold"):
        def opened():
            try:
                os.close(os.open(self.scratch.directory / name, os.O_WRONLY | os.O_NONBLOCK))
            except OSError:
                return False
            return True

        until("a reader", opened)

    def run(self, *arguments, **options):
        return self.scratch.run("submit", "--master", self.url, *arguments, **options)

    def deploy(self, *arguments, **options):
        return self.run("--deploy-mode", "cluster", *SMALL, *arguments, **options)

    def submit(self, *arguments, **options):
        result = self.deploy(*arguments, **options)
        assert result.returncode == 0, result
        return result.stdout.strip()

    def status(self, driver):
        result = self.run("--status", driver)
        return result.stdout + result.stderr

    def wait_for(self, driver, text):
        until(lambda: f"{text!r} in {self.status(driver)!r}", lambda: text in self.status(driver), 0.05)

    def output(self, driver, name="stdout"):
        path = self.work / driver / name
        return path.read_text() if path.exists() else ""

    def wait_for_output(self, driver, text):
        until(lambda: f"{text!r}: {self.output(driver, 'stderr')}", lambda: text in self.output(driver))

    def worker_of(self, driver):
        (entry,) = (d for d in page(self.master)["activedrivers"] if d["id"] == driver)
        return next(w for w in self.workers if w.id == entry["worker"])

    def processes(self, driver):
        """{pid: arguments} of all that runs in the driver's directory."""
        found = {}
        for process in Path("/proc").glob("[0-9]*"):
            try:
                if os.readlink(process / "cwd") == str(self.work / driver):
                    found[int(process.name)] = (process / "cmdline").read_text().split("\0")
            except OSError:
                pass  # it has ended
        return found

    def wait_until_idle(self):
        until(lambda: f"free cores: {page(self.master)}", lambda: page(self.master)["coresused"] == 0)
