#!/usr/bin/env python3
"""Cluster deploy mode on the standalone master: Python drivers and faults.

usage: check_standalone.py [CASE ...]
"""

import os
import re
import signal
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
from deployment import WAIT, Cluster, page
from harness import WAIT_S, until
from ports import reserved_port
from processes import run_tests

os.environ["PYSPARK_PYTHON"] = sys.executable
SHORT_LEASE = {"spark.worker.timeout": "4s"}

SHUFFLE_AND_UDF = """
import sys
from pyspark.sql import SparkSession, functions as F
import helper
spark = SparkSession.builder.getOrCreate()
triple = F.udf(helper.triple, "long")
rows = spark.range(0, 1000, 1, 4).groupBy((F.col("id") % 2).alias("k")).agg(F.sum(triple("id"))).orderBy("k").collect()
print([tuple(r) for r in rows], open("notes.txt").read(), sys.argv[1:], spark.conf.get("spark.x"))
sys.exit(7)
"""

# Holds a lock that a second instance would find taken, and leaves a daemon that holds it too.
EXCLUSIVE = """
import fcntl, signal, subprocess, sys, time
from pyspark.sql import SparkSession
lock = open(sys.argv[1], "w")
try:
    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
except OSError:
    print("twice", flush=True)
subprocess.Popen(["sleep", "1000"], start_new_session=True, pass_fds=[lock.fileno()])
spark = SparkSession.builder.getOrCreate()
signal.signal(signal.SIGTERM, signal.SIG_IGN)
print(spark.range(9).count(), flush=True)
time.sleep(1000)
"""


def start_exclusive(c, *options):
    driver = c.submit(*options, c.write("exclusive.py", EXCLUSIVE), c.scratch.directory / "lock")
    c.wait_for_output(driver, "9\n")
    return driver


def kill(c, driver):
    assert c.run("--kill", driver).returncode == 0
    c.wait_for(driver, "KILLED")
    assert not c.processes(driver)
    assert "twice" not in c.output(driver)


def python_driver_with_files_and_settings(scratch):
    """SPARK-2260: the submitter's settings did not reach the driver."""
    c = Cluster(scratch, workers=2)
    files = ("--py-files", c.write("helper.py", "def triple(x):\n    return 3 * x\n"))
    files += ("--files", c.write("notes.txt", "é"))
    options = ("--total-executor-cores", "2", "--executor-cores", "1", "--conf", "spark.x=$a 'b' = c")
    result = c.deploy(*WAIT, *files, *options, c.write("job.py", SHUFFLE_AND_UDF), "", "--kill", "a\nb")
    driver = result.stdout.strip()
    assert result.returncode == 7, (result, c.output(driver, "stderr"))
    assert c.output(driver) == "[(0, 748500), (1, 750000)] é ['', '--kill', 'a\\nb'] $a 'b' = c\n"
    assert not c.processes(driver)
    c.wait_until_idle()


def kill_reaches_a_driver_that_ignores_sigterm_and_its_daemons(scratch):
    c = Cluster(scratch, conf={"spark.worker.driverTerminateTimeout": "500ms"})
    driver = start_exclusive(c, "--supervise")
    assert len(c.processes(driver)) >= 4
    kill(c, driver)
    assert "exit status 137" in c.status(driver)
    c.wait_until_idle()


def supervised_driver_survives_each_kill(scratch):
    """Of the driver, its guard and its worker; then a pause of the worker, whose late report must start nothing."""
    c = Cluster(scratch, workers=3, conf={**SHORT_LEASE, "spark.worker.driverTerminateTimeout": "100ms"})
    driver = start_exclusive(c, "--supervise")
    for runs, name in (2, "exclusive.py"), (3, "guard"):
        victim = min(pid for pid, words in c.processes(driver).items() if any(w.endswith(name) for w in words))
        os.kill(victim, signal.SIGKILL)
        c.wait_for_output(driver, "9\n" * runs)
    c.worker_of(driver).process.kill()
    c.wait_for_output(driver, "9\n" * 4)
    paused = c.worker_of(driver)
    paused.process.send_signal(signal.SIGSTOP)
    try:
        c.wait_for_output(driver, "9\n" * 5)
    finally:
        paused.process.send_signal(signal.SIGCONT)
    until("the worker to drop its attempt", lambda: not page(paused)["drivers"] + page(paused)["finisheddrivers"])
    assert c.output(driver) == "9\n" * 5
    kill(c, driver)


def drivers_and_exit_codes_outlive_the_master(scratch):
    """SPARK-24794: a restarted driver knew only the master that it was submitted to."""
    ports = [reserved_port(), reserved_port()]
    c = Cluster(scratch, workers=0, conf={"spark.worker.driverTerminateTimeout": "100ms"}, port=ports[0])
    both = "spark://" + ",".join(f"127.0.0.1:{port}" for port in ports)
    c.add_worker(cores=4, url=both)
    failed = c.deploy(*WAIT, c.write("bad.sql", "SELECT * FROM nowhere;")).stdout.strip()
    driver = start_exclusive(c, "--supervise")
    c.url = both
    command = ("submit", "--master", both, "--deploy-mode", "cluster", "--driver-memory", "256m", *WAIT)
    waiting = scratch.start(*command, c.blocking_script(), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    c.wait_for_output(waiting.stdout.readline().decode().strip(), "9\n")
    c.master.process.kill()
    c.master = scratch.daemon("master", "--port", ports[1])
    assert "FAILED with exit status 1" in c.status(failed)
    assert "RUNNING" in c.status(driver)
    c.release()
    assert waiting.wait(WAIT_S) == 0
    os.kill(min(pid for pid, words in c.processes(driver).items() if "guard" in words), signal.SIGKILL)
    c.wait_for_output(driver, "9\n9\n")
    kill(c, driver)


def queued_drivers_start_when_others_end(scratch):
    """SPARK-2154: the next driver was not scheduled. Without a limit, four drivers would leave no core to executors."""
    c = Cluster(scratch, conf={"spark.deploy.maxDrivers": "1", "spark.deploy.retainedDrivers": "3"})
    first = c.submit(c.blocking_script())
    rest = [c.submit(c.write(f"{i}.sql", f"SELECT count(*) FROM range({i});")) for i in range(3)]
    assert "spark.deploy.maxDrivers" in c.status(rest[0])
    c.release()
    c.wait_for(rest[-1], "FINISHED")
    assert [c.output(driver) for driver in rest] == ["0\n", "1\n", "2\n"]
    assert first not in str(page(c.master)["completeddrivers"])


def a_driver_that_waits_for_its_restart_is_shown(scratch):
    """SPARK-45500: it was missing from the master's page."""
    c = Cluster(scratch)
    driver = c.submit("--supervise", c.write("bad.sql", "SELECT raise_error('planned');"))
    until("a restart", lambda: re.search(r"attempt [2-9].*planned", c.status(driver)), 0.05)
    until("the page", lambda: "RELAUNCHING" in page(c.master, "/"))
    until("the JSON", lambda: [d["state"] for d in page(c.master)["activedrivers"]] == ["RELAUNCHING"])
    kill(c, driver)


def large_and_unusable_files(scratch):
    c = Cluster(scratch)
    script = c.write("size.py", "import os\nprint(os.path.getsize('data'))\n")
    (scratch.directory / "data").write_bytes(os.urandom(49 << 20))
    assert c.output(c.submit(*WAIT, "--files", "data", script)) == f"{49 << 20}\n"
    os.truncate(scratch.directory / "data", 51 << 20)
    assert "[APPLICATION_TOO_LARGE]" in c.deploy("--files", "data", script).stderr
    assert "[PATH_NOT_FOUND]" in c.deploy("missing.sql").stderr
    result = c.deploy(*WAIT, "local:/nowhere/job.sql")
    assert result.returncode == 1 and "/nowhere/job.sql" in result.stderr, result


def decommissioning_keeps_cached_rows_and_answers(scratch):
    c = Cluster(scratch, conf={"spark.decommission.enabled": "true"})
    hold = scratch.directory / "hold"
    os.mkfifo(hold)
    total = "SELECT sum(id) FROM t;"
    script = f"CACHE TABLE t AS SELECT id FROM range(0, 1000, 1, 4); {total} source {hold}; {total}"
    options = ("--master", c.url, "--executor-memory", "256m", "--total-executor-cores", "1")
    client = scratch.start("sql", "-S", *options, "-e", script, stdout=subprocess.PIPE)
    assert client.stdout.readline() == b"499500\n"
    other = c.add_worker()
    c.workers[0].process.terminate()
    assert c.workers[0].process.wait(WAIT_S) == 0
    until("a replacement", lambda: page(other)["executors"])
    c.release()
    assert client.communicate(timeout=WAIT_S)[0] == b"499500\n"


def shared_object_runs_and_its_directory_expires(scratch):
    c = Cluster(scratch, 2, {"spark.worker.cleanup.interval": "1s", "spark.worker.cleanup.appDataTtl": "1s"})
    running = c.submit(c.blocking_script())
    c.wait_for_output(running, "9\n")
    source = "int sparkc_application(void *s, int argc, char **argv) { return 40 + argc; }"
    subprocess.run(["gcc", "-shared", "-o", "a.so", c.write("a.c", source)], cwd=scratch.directory, check=True)
    result = c.deploy(*WAIT, "a.so", "x")
    assert result.returncode == 42, result
    until("its directory to expire", lambda: not (c.work / result.stdout.strip()).exists())
    assert c.output(running) == "9\n"


def a_drivers_page_has_a_token_of_its_own(scratch):
    def status(url, *options):
        token = scratch.run("token", *options).stdout.strip()
        headers = ("-H", f"Authorization: Bearer {token}", "-H", "Host: elsewhere.test")
        command = ["curl", "-s", "--noproxy", "*", "-o", os.devnull, "-w", "%{http_code}", *headers, url]
        return subprocess.run(command, capture_output=True, text=True, timeout=WAIT_S, check=True).stdout

    c = Cluster(scratch)
    c.wait_for_output(c.submit(c.blocking_script()), "9\n")
    url = re.search(r'>app-[^<]*</a></td><td[^>]*><a href="([^"]+)"', page(c.master, "/"))[1]
    assert status(url, "--driver") == "200" and status(url) != "200"
    assert status(c.master.web) == "200" and status(c.master.web, "--driver") != "200"


CASES = [
    python_driver_with_files_and_settings,
    kill_reaches_a_driver_that_ignores_sigterm_and_its_daemons,
    supervised_driver_survives_each_kill,
    drivers_and_exit_codes_outlive_the_master,
    queued_drivers_start_when_others_end,
    a_driver_that_waits_for_its_restart_is_shown,
    large_and_unusable_files,
    decommissioning_keeps_cached_rows_and_answers,
    shared_object_runs_and_its_directory_expires,
    a_drivers_page_has_a_token_of_its_own,
]

if __name__ == "__main__":
    sys.exit(run_tests(*(case for case in CASES if not sys.argv[1:] or case.__name__ in sys.argv)))
