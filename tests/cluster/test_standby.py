#!/usr/bin/env python3
"""Standby masters on a recovery directory. tests/sim/test_election.c has the timing, and check_ha.py ZooKeeper."""

import shutil
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import Cluster, page
from harness import WAIT_S, until
from processes import run_tests

CONF = {"spark.deploy.recoveryMode": "FILESYSTEM", "spark.deploy.recoveryDirectory": "recovery"}
SAMPLE = Path(__file__).resolve().parents[1] / "compat" / "recovery"


def metric(master, name):
    (line,) = (line for line in page(master, "/metrics").splitlines() if line.startswith(f"sparkc_master_{name} "))
    return float(line.split()[1])


def await_leader(masters):
    return until("a leader", lambda: next((m for m in masters if metric(m, "leader")), None))


def await_application(masters):
    def running():
        return [(m, a["id"]) for m in masters for a in page(m)["activeapps"] if a["state"] == "RUNNING"]

    return until("the application", running)[0]


def a_standby_takes_over_from_a_killed_and_a_paused_leader(scratch):
    c = Cluster(scratch, workers=0, conf=CONF)
    masters = [c.master, *(scratch.daemon("master", conf=CONF) for _ in range(2))]
    first = await_leader(masters)
    standby = next(m for m in masters if m is not first)
    assert page(standby)["status"] == "STANDBY" and "STANDBY" in page(standby, "/") and not metric(standby, "leader")
    assert "it is a standby master" in scratch.run("members", "--master", standby.address).stderr
    c.url = "spark://" + ",".join(m.address.removeprefix("spark://") for m in reversed(masters))
    c.add_worker()
    queued = c.submit("--driver-cores", "3", "--conf", "spark.my.password=hunter2", c.write("q.sql", "SELECT 6 * 7;"))
    (bundle,) = (scratch.directory / "recovery/objects").glob("*-1")
    assert b"hunter2" not in bundle.read_bytes()
    pipe = subprocess.PIPE
    sql = scratch.start("sql", "-S", "--master", c.url, "--executor-memory", "256m", stdin=pipe, stdout=pipe, bufsize=0)

    def query(n):
        sql.stdin.write(f"SELECT count(*) FROM range(0, {n}, 1, 4);\n".encode())
        assert sql.stdout.readline() == f"{n}\n".encode()

    query(10)
    _, application = await_application(masters)
    first.process.kill()
    masters.remove(first)
    query(20)
    second, found = await_application(masters)
    assert found == application
    epoch = metric(second, "epoch")

    second.process.send_signal(signal.SIGSTOP)
    try:
        query(30)
        third, found = await_application([m for m in masters if m is not second])
        assert found == application and metric(third, "epoch") > epoch
    finally:
        second.process.send_signal(signal.SIGCONT)
    second.wait_for("no longer the leader")
    assert not page(second)["workers"]
    query(40)
    sql.communicate(timeout=WAIT_S)
    assert sql.returncode == 0

    c.add_worker(cores=4)
    c.wait_for(queued, "FINISHED")
    assert c.output(queued) == "42\n"


def restore_sample(scratch):
    shutil.copytree(SAMPLE / "directory", scratch.directory / "recovery")
    shutil.copy(SAMPLE / "cluster.key", scratch.directory)
    (scratch.directory / "cluster.key").chmod(0o600)


def the_stored_sample_opens(scratch):
    restore_sample(scratch)
    c = Cluster(scratch, workers=0, conf=CONF)
    c.master.wait_for("elected leader with epoch 3")
    state = page(c.master)
    assert [(d["mainclass"], d["state"], d["supervise"], d["attempt"]) for d in state["activedrivers"]] == [
        ("supervised", "RUNNING", True, 1),
        ("queued", "SUBMITTED", False, 0),
    ]
    assert [(d["mainclass"], d["state"]) for d in state["completeddrivers"]] == [("killed", "KILLED")]
    queued = state["activedrivers"][1]["id"]
    c.add_worker(cores=4)
    c.wait_for(queued, "FINISHED")
    assert c.output(queued) == "42\n"


def a_master_without_the_key_discards_nothing(scratch):
    restore_sample(scratch)
    options = {"env": {"SPARK_DAEMON_JAVA_OPTS": " ".join(f"-D{key}={value}" for key, value in CONF.items())}}
    assert scratch.run("keygen", "other.key").returncode == 0
    result = scratch.run("master", "--key-file", "other.key", **options)
    assert result.returncode == 1 and "it lacks the key" in result.stderr, result
    master = scratch.daemon("master", conf=CONF)
    assert len(page(await_leader([master]))["activedrivers"]) == 2


sys.exit(
    run_tests(
        a_standby_takes_over_from_a_killed_and_a_paused_leader,
        the_stored_sample_opens,
        a_master_without_the_key_discards_nothing,
    )
)
