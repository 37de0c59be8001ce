#!/usr/bin/env python3
"""An operator ends applications, and learns why one waits."""

import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import Cluster, Session, curl, page
from harness import until
from ports import reserved_port
from processes import run_tests

REST = {"spark.master.rest.enabled": "true", "spark.master.rest.port": "0"}
COUNT = "SELECT count(*) FROM range(9);"


def hold_all_cores(c):
    session = Session(c.scratch, "--master", c.url, "--executor-memory", "256m")
    assert session.ask(COUNT) == "9"
    return session, page(c.master)["activeapps"][0]["id"]


def post(c, url, *token_options):
    token = c.scratch.run("token", *token_options).stdout.strip()
    return curl(url, "-X", "POST", "-H", f"Authorization: Bearer {token}")


def expect_killed(c, session, app, words):
    until(session.log, lambda: f"{app} was killed {words}" in session.log())
    c.wait_until_idle()
    assert c.status(app) == f"{app} KILLED\n"
    assert session.ask(COUNT) == "" and session.finish() == "" and session.process.returncode == 1


def the_command_line_frees_the_cores_for_the_next(scratch):
    c = Cluster(scratch)
    session, app = hold_all_cores(c)
    assert c.status(app) == f"{app} RUNNING: it has 2 cores\n"
    waiting = Session(scratch, "--master", c.url, "-e", COUNT)
    until(waiting.log, lambda: f"at most 0 are free on a worker; {app} has the most cores" in waiting.log())
    assert c.run("--kill", app).returncode == 0
    assert waiting.finish() == "9\n"
    expect_killed(c, session, app, "with sparkc submit --kill")
    assert c.run("--kill", app).returncode == 0
    assert "SUBMISSION_NOT_FOUND" in c.run("--kill", "app-20200101000000-0000").stderr


def the_page_and_the_api_require_their_tokens(scratch):
    c = Cluster(scratch, conf=REST)
    api = c.master.wait_for(r"submission API at (\S+)\n").group(1) + "/v1/submissions/kill/"
    session, app = hold_all_cores(c)
    url = c.master.web + re.search(r'action="([^"]+)"', page(c.master, "/"))[1]
    assert url.endswith(f"/app/kill/?id={app}") and url.removeprefix(c.master.web) in page(
        c.master, f"/app/?appId={app}"
    )
    refused = [curl(url, "-X", "POST"), post(c, url, "--submit"), curl(api + app, "-X", "POST"), post(c, api + app)]
    assert [status for status, _ in refused] == [401] * 4 and curl(url)[0] == 405
    assert post(c, url + "0")[0] == 404 and post(c, url + "%3Cb")[0] == 400
    assert session.ask(COUNT) == "9"
    assert post(c, url)[0] == 303
    expect_killed(c, session, app, "on the master's page")
    session, app = hold_all_cores(c)
    assert '"success" : true' in post(c, api + app, "--submit")[1]
    expect_killed(c, session, app, "through the submission API")


def a_supervised_driver_ends_with_its_application(scratch):
    c = Cluster(scratch, conf={"spark.worker.driverTerminateTimeout": "50ms"})
    script = c.blocking_script()
    for kind in "app", "driver":
        driver = c.submit("--supervise", script)
        c.wait_for_output(driver, "9\n")
        target = driver if kind == "driver" else page(c.master)["activeapps"][0]["id"]
        token = scratch.run("token").stdout.strip()
        assert curl(f"{c.master.web}/{kind}/kill/", "-u", f":{token}", "-d", f"terminate=true&id={target}")[0] == 303
        c.wait_for(driver, "KILLED")
        c.wait_until_idle()


def a_killed_application_gets_nothing_from_the_next_master(scratch):
    port = reserved_port()
    c = Cluster(scratch, port=port)
    session, app = hold_all_cores(c)
    assert c.run("--kill", app).returncode == 0
    until(session.log, lambda: "was killed" in session.log())
    c.master.process.kill()
    c.master.process.wait()
    c.master = scratch.daemon("master", "--port", port)
    other = Session(scratch, "--master", c.url)
    assert other.ask(COUNT) == "9"
    assert f"again as {app}" not in c.master.log()


def a_setting_removes_the_buttons(scratch):
    c = Cluster(scratch, conf={"spark.ui.killEnabled": "false"})
    session, app = hold_all_cores(c)
    assert "<form" not in page(c.master, "/") and post(c, f"{c.master.web}/app/kill/?id={app}")[0] == 403
    assert session.ask(COUNT) == "9"


def a_wait_is_explained_with_its_figures(scratch):
    c = Cluster(scratch)
    reasons = {
        "--executor-memory=16g": "each needs 16 GiB, but the largest worker offers 2.0 GiB; lower --executor-memory",
        "--executor-cores=3": "each needs 3 cores, but the largest worker offers 2; lower --executor-cores",
    }
    sessions = {reason: Session(scratch, "--master", c.url, option, "-e", COUNT) for option, reason in reasons.items()}
    for reason, session in sessions.items():
        until(session.log, lambda s=session, r=reason: f"WARN: Waiting for executors: {r}." in s.log())
    scratch.run("keygen", "other.key")
    refused = scratch.run("sql", "--master", c.url, "--conf", "spark.sparkc.keyFile=other.key", "-e", COUNT)
    assert refused.stderr.startswith("[CLUSTER_KEY_MISMATCH]"), refused


if __name__ == "__main__":
    sys.exit(
        run_tests(
            the_command_line_frees_the_cores_for_the_next,
            the_page_and_the_api_require_their_tokens,
            a_supervised_driver_ends_with_its_application,
            a_killed_application_gets_nothing_from_the_next_master,
            a_setting_removes_the_buttons,
            a_wait_is_explained_with_its_figures,
        )
    )
