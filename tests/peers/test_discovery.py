#!/usr/bin/env python3
"""A real Prometheus with the shipped configuration finds master, workers and drivers."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import Cluster, Session, curl
from harness import until
from ports import reserved_port
from processes import Skip, run_tests

SHIPPED = Path(__file__).resolve().parents[2] / "packaging/prometheus"


def roles(master):
    return sorted(group["labels"]["sparkc_role"] for group in json.loads(curl(f"{master.web}/metrics/targets")[1]))


def start_prometheus(scratch, master):
    if not shutil.which("prometheus"):
        raise Skip("Debian's package prometheus is not installed")
    text = (SHIPPED / "prometheus.yml").read_text().replace("http://localhost:8080", master.web).replace("15s", "200ms")
    (scratch.directory / "prometheus.yml").write_text(text)
    shutil.copy(SHIPPED / "sparkc.rules.yml", scratch.directory)
    address = f"127.0.0.1:{reserved_port()}"
    command = [
        "prometheus",
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=data",
        f"--web.listen-address={address}",
    ]
    scratch.processes.append(subprocess.Popen(command, cwd=scratch.directory, stderr=subprocess.DEVNULL))
    return f"http://{address}"


def targets_up(prometheus):
    try:
        samples = json.loads(curl(f"{prometheus}/api/v1/query?query=up")[1])["data"]["result"]
    except (subprocess.CalledProcessError, ValueError):
        return None  # it is starting
    return sorted(s["metric"]["sparkc_role"] for s in samples if s["value"][1] == "1")


def one_job_scrapes_every_process(scratch):
    c = Cluster(scratch, workers=2)
    session = Session(scratch, "--master", c.url, "--name", "private-name")
    assert session.ask("SELECT count(*) FROM range(9);") == "9"
    prometheus = start_prometheus(scratch, c.master)
    everything = ["driver", "master", "worker", "worker"]
    until(lambda: f"all targets: {targets_up(prometheus)}", lambda: targets_up(prometheus) == everything, 0.2)
    assert "private-name" not in curl(f"{c.master.web}/metrics/targets")[1]

    session.finish()
    c.workers[0].process.kill()
    c.workers[1].process.terminate()
    until("only the killed worker to stay", lambda: roles(c.master) == ["master", "worker"])


sys.exit(run_tests(one_job_scrapes_every_process))
