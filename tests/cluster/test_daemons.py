#!/usr/bin/env python3
"""sparkc master and sparkc worker as processes: what an operator sees of them, and how they bear faults."""
import json, os, secrets, shutil, signal, subprocess, sys, tempfile, time, urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from ports import reserved_port  # noqa: E402

SPARKC = Path(os.environ.get("SC_BUILD", Path(__file__).resolve().parents[2] / "build")) / "sparkc"
TMP = Path(tempfile.mkdtemp(prefix="sc-daemons-"))
ENV = {k: v for k, v in os.environ.items() if not k.startswith("SPARK")}


def key(name):
    path = TMP / name
    path.write_text(secrets.token_hex(32) + "\n")
    path.chmod(0o600)
    return path


KEY = key("key")


def until(what, seconds, check):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        got = check()
        if got:
            return got
        time.sleep(0.02)
    raise AssertionError(f"not within {seconds} s: {what}")


class Daemon:
    """A process of sparkc with its log in a file."""
    all = []

    def __init__(self, *args, key=KEY, env={}):
        self.log = TMP / f"log-{len(Daemon.all)}"
        self.p = subprocess.Popen([SPARKC, *map(str, args), "--key-file", str(key)], stderr=open(self.log, "w"), env={**ENV, **env})
        Daemon.all.append(self)

    def says(self, text, seconds=5):
        until(f"{text!r} in {self.log.read_text()!r}", seconds, lambda: text in self.log.read_text())

    def web(self):
        self.says("status at ")
        return self.log.read_text().split("status at ")[1].split()[0]

    def state(self):
        with urllib.request.urlopen(self.web() + "/json", timeout=5) as r:
            return json.load(r)

    def end(self, signum=signal.SIGTERM):
        start = time.monotonic()
        self.p.send_signal(signum)
        status = self.p.wait(10)
        return status, time.monotonic() - start


def master(port=None, *more, **kw):
    return Daemon("master", "--port", port or reserved_port(), "--webui-port", 0, *more, **kw)


def url(m):
    m.says("listening at ")
    return m.log.read_text().split("listening at ")[1].split(",")[0]


def worker(m, *more, **kw):
    return Daemon("worker", url(m) if isinstance(m, Daemon) else m, "--webui-port", 0, "--cores", 2, "--memory", "1g", "--work-dir", TMP / "work", *more, **kw)


def states(m):
    return [w["state"] for w in m.state()["workers"]]


def fails(*args, **kw):
    return subprocess.run([SPARKC, *map(str, args)], capture_output=True, text=True, timeout=10, env={**ENV, **kw})


def workers_register_and_stop_in_order():
    m = master()
    w = [worker(m), worker(m, "--cores", 5)]
    until("two workers", 5, lambda: states(m) == ["ALIVE"] * 2)
    assert m.state()["cores"] == 7 and m.state()["memory"] == 2048
    assert w[1].state()["cores"] == 5
    for x in w:
        status, seconds = x.end()
        assert status == 0 and seconds < 2, (status, seconds)
    until("two that left", 1, lambda: states(m) == ["DEAD"] * 2)  # at once: they said so
    status, seconds = m.end(signal.SIGINT)
    assert status == 0 and seconds < 2, (status, seconds)


def a_killed_worker_is_dead_within_ten_seconds_and_a_paused_one_is_not():
    m = master()
    a, b = worker(m), worker(m)
    until("two workers", 5, lambda: states(m) == ["ALIVE"] * 2)
    b.p.send_signal(signal.SIGSTOP)
    a.end(signal.SIGKILL)
    time.sleep(3)  # no longer: a master whom nobody answers doubts itself first, and takes twice the time
    b.p.send_signal(signal.SIGCONT)
    until("a dead worker", 7, lambda: "DEAD" in states(m))
    time.sleep(0.2)
    assert sorted(states(m)) == ["ALIVE", "DEAD"], states(m)
    again = worker(m)  # takes the storage of the killed one, and its place
    until("a new worker", 5, lambda: states(m) == ["ALIVE"] * 2)
    for x in again, b, m:
        x.end()


def workers_find_a_restarted_master():
    port = reserved_port()
    m = master(port)
    w = worker(m)
    until("a worker", 5, lambda: states(m) == ["ALIVE"])
    m.end(signal.SIGKILL)
    time.sleep(0.5)
    m = master(port)
    until("the worker again", 5, lambda: states(m) == ["ALIVE"])
    for x in w, m:
        x.end()


def another_key_is_refused():
    m = master()
    w = worker(m, key=key("other"))
    w.says("cannot connect to a master")
    time.sleep(0.3)
    assert states(m) == []
    for x in w, m:
        assert x.end()[0] == 0


def the_key_is_read_again_on_sighup():
    mine, old = key("rotating"), KEY.read_text()
    m = master(key=mine)
    url(m)
    mine.write_text(old + mine.read_text())
    m.p.send_signal(signal.SIGHUP)
    m.says("reloaded the cluster key")
    w = worker(m)  # with the new one
    until("a worker", 5, lambda: states(m) == ["ALIVE"])
    mine.write_text("nonsense")
    m.p.send_signal(signal.SIGHUP)
    m.says("failed to reload the cluster key")
    for x in w, m:
        x.end()


def two_masters_do_not_lead_with_the_same_folder():
    opts = {"SPARK_DAEMON_JAVA_OPTS": f"-Xmx1g -Dspark.deploy.recoveryMode=FILESYSTEM -Dspark.deploy.recoveryDirectory={TMP}/recovery"}
    m = master(env=opts)
    url(m)
    r = fails("master", "--port", reserved_port(), "--key-file", KEY, **opts)
    assert r.returncode == 1 and "another master is using it" in r.stderr, r
    m.end(signal.SIGKILL)
    m = master(env=opts)
    url(m)
    assert (TMP / "recovery" / "epoch").read_text() == "2\n"
    m.end()


def mistakes_are_told_in_a_line():
    for args, status, text in [(["master", "--prot", "1"], 2, "unknown option '--prot'"), (["master", "-p", "http"], 2, "invalid value 'http' for --port"),
                               (["master", "-p"], 2, "'--port' requires a value (PORT)"), (["worker"], 2, "missing master URL"),
                               (["worker", "spark://x:1", "-m", "10k"], 2, "expected a size"), (["worker", "nowhere"], 1, "spark://HOST:PORT"),
                               (["master", "--properties-file", "/nowhere"], 1, "[PATH_NOT_FOUND]")]:
        r = fails(*args)
        assert r.returncode == status and text in r.stderr and len(r.stderr.splitlines()) == 1, (args, r)
    m = master()
    port = url(m).rsplit(":", 1)[1]
    r = fails("master", "--port", port, "--key-file", KEY)
    assert r.returncode == 1 and "[ADDRESS_IN_USE]" in r.stderr, r
    m.end()


def main():
    bad = 0
    for test in (workers_register_and_stop_in_order, a_killed_worker_is_dead_within_ten_seconds_and_a_paused_one_is_not, workers_find_a_restarted_master,
                 another_key_is_refused, the_key_is_read_again_on_sighup, two_masters_do_not_lead_with_the_same_folder, mistakes_are_told_in_a_line):
        try:
            test()
            print("ok", test.__name__)
        except Exception as e:
            bad += 1
            print(f"not ok {test.__name__}: {type(e).__name__}: {e}")
            for d in Daemon.all:
                if d.p.poll() is None:
                    print("  " + "\n  ".join(d.log.read_text().splitlines()))
        for d in Daemon.all:
            if d.p.poll() is None:
                d.p.kill()
                d.p.wait()
    shutil.rmtree(TMP)
    return bad


sys.exit(main() != 0)
