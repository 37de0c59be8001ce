#!/usr/bin/env python3
"""Airflow's SparkSubmitOperator on a standalone cluster. check_kubernetes.py and check_yarn.py have cases for theirs.

usage: check_airflow.py [CASE ...]
"""

import os
import re
import signal
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from airflow_task import Task
from deployment import Cluster, page
from harness import environment, until
from ports import reserved_port
from processes import run_tests

SMALL = {"driver_memory": "256m", "executor_memory": "256m", "total_executor_cores": 1}
REST = {"spark.master.rest.enabled": "true", "spark.master.rest.port": "0"}


def start(c, application, mode, master=None, **extra):
    env = environment(c.scratch.directory) | {"HOME": str(c.scratch.directory), "no_proxy": "*"}
    task = Task(c.scratch.directory, env, master or c.url, extra, application=application, deploy_mode=mode, **SMALL)
    c.scratch.processes.append(task.process)
    return task


def rest_port(c):
    return {"rest-port": c.master.wait_for(r"submission API at \S+:(\d+)").group(1)}


def succeeds_and_fails(c, mode, **connection):
    good = start(c, c.write("good.sql", "SELECT count(*) FROM range(1000);"), mode, **connection)
    good.ends("succeeded")
    start(c, c.write("bad.sql", "SELECT * FROM nowhere;"), mode, **connection).ends("failed")
    states = [driver["state"] for driver in page(c.master)["completeddrivers"]]
    assert states == (["FINISHED", "FAILED"] if mode == "cluster" else []), states


def running_driver(c, **connection):
    task = start(c, c.blocking_script(), "cluster", **connection)
    driver = task.until("the driver's ID", lambda: re.search(r"spark driver id: (\S+)", task.log()))[1]
    c.wait_for_output(driver, "9\n")
    return task, driver


def client_mode(scratch):
    c = Cluster(scratch)
    succeeds_and_fails(c, "client")
    task = start(c, c.blocking_script(), "client")
    task.until("its executor", lambda: page(c.master)["coresused"])
    task.kill()
    until("the application's end", lambda: not page(c.master)["activeapps"])


def cluster_mode_with_the_key(scratch):
    """With a list of masters Airflow runs --status and --kill."""
    c = Cluster(scratch)
    masters = f"{c.url},{c.url.removeprefix('spark://')}"
    succeeds_and_fails(c, "cluster", master=masters)
    task, driver = running_driver(c, master=masters)
    task.kill()
    c.wait_for(driver, "KILLED")


def cluster_mode_with_the_submission_api(scratch):
    c = Cluster(scratch, conf=REST)
    succeeds_and_fails(c, "cluster", **rest_port(c))
    task, driver = running_driver(c, **rest_port(c))
    task.kill()
    assert "RUNNING" in c.status(driver), "a kill without the token has acted"
    c.release()
    c.wait_for(driver, "FINISHED")

    os.unlink(scratch.directory / "hold")
    c.write(".netrc", f"machine 127.0.0.1 login airflow password {scratch.run('token', '--submit').stdout}")
    c.write(".curlrc", "netrc-optional\n")
    task, driver = running_driver(c, **rest_port(c))
    task.kill()
    c.wait_for(driver, "KILLED")


def a_restart_of_the_master_does_not_fail_the_task(scratch):
    port, api = reserved_port(), reserved_port()
    conf = REST | {"spark.master.rest.port": api}
    c = Cluster(scratch, conf=conf, port=port)
    task, _ = running_driver(c, **rest_port(c))
    c.workers[0].process.send_signal(signal.SIGSTOP)  # so that the new master is asked before it knows the driver
    c.master.process.kill()
    c.master.process.wait()
    c.master = scratch.daemon("master", "--port", port, conf=conf)
    until("a request", lambda: f":{api:04X} 0100007F:" in Path("/proc/net/tcp").read_text())
    c.workers[0].process.send_signal(signal.SIGCONT)
    c.release()
    task.ends("succeeded")


if __name__ == "__main__":
    CASES = (
        client_mode,
        cluster_mode_with_the_key,
        cluster_mode_with_the_submission_api,
        a_restart_of_the_master_does_not_fail_the_task,
    )
    sys.exit(run_tests(*(case for case in CASES if case.__name__ in sys.argv or len(sys.argv) == 1)))
