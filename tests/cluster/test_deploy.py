#!/usr/bin/env python3
"""Cluster deploy mode and decommissioning on a standalone cluster. tests/sim/test_submit.c has the timing."""

import signal
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import WAIT, Cluster, page
from harness import WAIT_S, until
from processes import run_tests


def drivers_run_on_a_worker_and_report_how_they_end(scratch):
    c = Cluster(scratch)
    script = c.write("a b.sql", "SELECT count(*), current_timezone() FROM range(0, 1000, 1, 4);")
    driver = c.submit(*WAIT, "--name", '<b>"x', "--conf", "spark.sql.session.timeZone=Asia/Tokyo", script)
    assert c.output(driver) == "1000\tAsia/Tokyo\n", c.output(driver, "stderr")
    assert f"{driver} FINISHED with exit status 0" in c.status(driver)
    assert [d["mainclass"] for d in page(c.master)["completeddrivers"]] == ['<b>"x']
    assert [d["id"] for d in page(c.workers[0])["finisheddrivers"]] == [driver]
    for daemon in c.master, c.workers[0]:
        assert driver in page(daemon, "/") and '<b>"x' not in page(daemon, "/")

    mode = c.submit(*WAIT, c.write("mode.sql", "SET spark.submit.deployMode;"))
    assert c.output(mode) == "spark.submit.deployMode\tcluster\n", c.output(mode, "stderr")

    failed = c.deploy(*WAIT, c.write("bad.sql", "SELECT * FROM nowhere;"))
    assert failed.returncode == 1 and "FAILED with exit status 1" in failed.stderr, failed
    assert "[TABLE_OR_VIEW_NOT_FOUND]" in failed.stderr, failed

    large = c.submit("--driver-cores", "3", script)
    assert "PENDING: waiting for a worker with 3 free cores" in c.status(large)
    assert c.run("--kill", large).returncode == 0 and "KILLED" in c.status(large)
    for unknown in "driver-99990101000000-0000", "../x":
        assert "[SUBMISSION_NOT_FOUND]" in c.status(unknown)
    c.wait_until_idle()


def a_catalog_in_the_drivers_directory_takes_no_tables(scratch):
    c = Cluster(scratch)
    hive = "--conf", "spark.sql.catalogImplementation=hive"
    table = c.write("table.sql", "CREATE TABLE t AS SELECT 7; TABLE t;")
    for script in table, c.write("view.sql", "CREATE VIEW v AS SELECT 7;"):
        failed = c.deploy(*WAIT, *hive, script)
        assert failed.returncode == 1 and "[CATALOG_IN_DRIVER_DIRECTORY]" in failed.stderr, failed
    shared = "--conf", f"spark.sql.warehouse.dir={scratch.directory}/shared"
    temporary = c.write("temporary.sql", "CREATE GLOBAL TEMP VIEW v AS SELECT 7; TABLE global_temp.v;")
    for arguments in [table], [*hive, *shared, table], [*hive, temporary]:
        assert c.output(c.submit(*WAIT, *arguments)) == "7\n", arguments


def a_drivers_key_cannot_submit_or_join(scratch):
    c = Cluster(scratch, conf={"spark.worker.driverTerminateTimeout": "50ms"})
    driver = c.submit(c.blocking_script())
    c.wait_for_output(driver, "9\n")
    (key,) = (w.split("=")[1] for words in c.processes(driver).values() for w in words if "keyFile=" in w)
    assert Path(key).read_text() not in (scratch.directory / "cluster.key").read_text()
    assert "CONNECTION_REFUSED_BY_PEER" in c.run("--key-file", key, "--kill", driver).stderr
    intruder = scratch.daemon("worker", "--key-file", key, "--work-dir", c.work, c.url)
    intruder.wait_for("CONNECTION_REFUSED_BY_PEER")
    assert c.run("--kill", driver).returncode == 0
    c.wait_for(driver, "KILLED")
    assert not c.processes(driver)
    c.wait_until_idle()


def a_supervised_driver_dies_with_a_paused_workers_lease(scratch):
    c = Cluster(scratch, conf={"spark.worker.timeout": "1s"})
    driver = c.submit("--supervise", c.blocking_script())
    c.wait_for_output(driver, "9\n")
    c.workers[0].process.send_signal(signal.SIGSTOP)
    try:
        until("the driver's end", lambda: not c.processes(driver))
    finally:
        c.workers[0].process.send_signal(signal.SIGCONT)
    c.wait_for_output(driver, "9\n9\n")
    c.workers[0].process.kill()
    until("the driver to die with its worker", lambda: not c.processes(driver))


def a_decommissioning_worker_waits_for_its_driver_or_a_second_signal(scratch):
    c = Cluster(scratch, conf={"spark.decommission.enabled": "true"})
    worker = c.workers[0]
    driver = c.submit(c.blocking_script())
    c.wait_for_output(driver, "9\n")
    worker.process.terminate()
    until("the master to know", lambda: page(c.master)["workers"][0]["state"] == "DECOMMISSIONED")
    assert "RUNNING" in c.status(driver)
    worker.process.terminate()
    assert worker.process.wait(WAIT_S) == 0
    assert not c.processes(driver)
    c.wait_for(driver, "FAILED")

    idle = c.add_worker()
    idle.process.terminate()
    assert idle.process.wait(WAIT_S) == 0 and "stopping (decommissioned)" in idle.log()


sys.exit(
    run_tests(
        drivers_run_on_a_worker_and_report_how_they_end,
        a_catalog_in_the_drivers_directory_takes_no_tables,
        a_drivers_key_cannot_submit_or_join,
        a_supervised_driver_dies_with_a_paused_workers_lease,
        a_decommissioning_worker_waits_for_its_driver_or_a_second_signal,
    )
)
