#!/usr/bin/env python3
"""sparkc master and sparkc worker as processes: what an operator sees of them, and how they bear faults."""
import json, os, secrets, shutil, signal, subprocess, sys, tempfile, urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment, until  # noqa: E402
from ports import reserved_port  # noqa: E402

SPARKC = Path(os.environ.get("SC_BUILD", Path(__file__).resolve().parents[2] / "build")) / "sparkc"
TMP = Path(tempfile.mkdtemp(prefix="sc-daemons-"))
ENV = environment(TMP)


def key(name):
    path = TMP / name
    path.write_text(secrets.token_hex(32) + "\n")
    path.chmod(0o600)
    return path


KEY = key("key")


class Daemon:
    """A process of sparkc with its log in a file."""
    all = []

    def __init__(self, *args, key=KEY, env={}):
        self.log = TMP / f"log-{len(Daemon.all)}"
        self.p = subprocess.Popen([SPARKC, *map(str, args), "--key-file", str(key)], stderr=open(self.log, "w"), env={**ENV, **env})
        Daemon.all.append(self)

    def says(self, text):
        until(f"{text!r} in the log", lambda: self.p.poll() is not None or text in self.log.read_text())
        assert text in self.log.read_text(), f"it exited without {text!r}: {self.log.read_text()!r}"

    def web(self):
        self.says("status at ")
        return self.log.read_text().split("status at ")[1].split()[0]

    def state(self):
        with urllib.request.urlopen(self.web() + "/json", timeout=WAIT_S) as r:
            return json.load(r)

    def end(self, signum=signal.SIGTERM):
        self.p.send_signal(signum)
        return self.p.wait(WAIT_S)


def master(port=None, *more, **kw):
    return Daemon("master", "--port", port or reserved_port(), "--webui-port", 0, *more, **kw)


def url(m):
    m.says("listening at ")
    return m.log.read_text().split("listening at ")[1].split(",")[0]


def worker(m, *more, **kw):
    return Daemon("worker", url(m) if isinstance(m, Daemon) else m, "--webui-port", 0, "--cores", 2, "--memory", "1g", "--work-dir", TMP / "work", *more, **kw)


def states(m):
    return [w["state"] for w in m.state()["workers"]]


def members(m):
    """The state of each member, by name, in the master's view of the gossip."""
    r = subprocess.run([SPARKC, "members", "--master", url(m), "--key-file", KEY, "--json"], capture_output=True, check=True, timeout=WAIT_S, env=ENV)
    return {x["name"]: x["state"] for x in json.loads(r.stdout)}


def joined(m, *workers):
    """Waits until they are registered and members of the gossip; returns their names."""
    names = [w.state()["id"] for w in workers]
    until("registered workers", lambda: states(m) == ["ALIVE"] * len(names))
    until("gossip members", lambda: all(members(m).get(name) == "alive" for name in names))
    return names


def fails(*args, **kw):
    return subprocess.run([SPARKC, *map(str, args)], capture_output=True, text=True, timeout=WAIT_S, env={**ENV, **kw})


def workers_register_and_stop_in_order():
    m = master()
    w = [worker(m), worker(m, "--cores", 5)]
    names = joined(m, *w)
    assert m.state()["cores"] == 7 and m.state()["memory"] == 2048
    assert w[1].state()["cores"] == 5
    for x in w:
        assert x.end() == 0
    until("two that are gone", lambda: states(m) == ["DEAD"] * 2 and all(members(m)[name] in ("left", "dead") for name in names))
    assert [members(m)[name] for name in names] == ["left"] * 2  # they said so: no timeout found it out
    assert m.end(signal.SIGINT) == 0


def a_killed_worker_is_dead_and_a_paused_one_is_not():
    m = master()
    a, b = worker(m), worker(m)
    _, paused = joined(m, a, b)
    b.p.send_signal(signal.SIGSTOP)
    a.end(signal.SIGKILL)
    m.says(f"{paused} is suspected")
    b.p.send_signal(signal.SIGCONT)
    until("a dead worker, and one that refuted the suspicion", lambda: "DEAD" in states(m) and members(m)[paused] == "alive")
    assert f"{paused} is dead" not in m.log.read_text()
    assert sorted(states(m)) == ["ALIVE", "DEAD"], states(m)
    again = worker(m)  # takes the storage of the killed one, and its place
    until("a new worker", lambda: states(m) == ["ALIVE"] * 2)
    for x in again, b, m:
        x.end()


def workers_find_a_restarted_master():
    port = reserved_port()
    m = master(port)
    w = worker(m)
    until("a worker", lambda: states(m) == ["ALIVE"])
    m.end(signal.SIGKILL)
    w.says("connection closed")
    m = master(port)
    until("the worker again", lambda: states(m) == ["ALIVE"])
    for x in w, m:
        x.end()


def another_key_is_refused():
    m = master()
    w = worker(m, key=key("other"))
    w.says("cannot connect to a master")
    w.says("[CLUSTER_KEY_MISMATCH]")
    assert states(m) == []
    for x in w, m:
        assert x.end() == 0


def the_key_is_read_again_on_sighup():
    mine, old = key("rotating"), KEY.read_text()
    m = master(key=mine)
    url(m)
    mine.write_text(old + mine.read_text())
    m.p.send_signal(signal.SIGHUP)
    m.says("reloaded the cluster key")
    w = worker(m)  # with the new one
    until("a worker", lambda: states(m) == ["ALIVE"])
    mine.write_text("nonsense")
    m.p.send_signal(signal.SIGHUP)
    m.says("failed to reload the cluster key")
    for x in w, m:
        x.end()


def two_masters_do_not_lead_with_the_same_folder():
    opts = {"SPARK_DAEMON_JAVA_OPTS": f"-Xmx1g -Dspark.deploy.recoveryMode=FILESYSTEM -Dspark.deploy.recoveryDirectory={TMP}/recovery"}
    m = master(env=opts)
    m.says("elected leader")
    standby = master(env=opts)
    assert standby.state()["status"] == "STANDBY"
    standby.end()
    m.end(signal.SIGKILL)
    m = master(env=opts)
    m.says("elected leader with epoch 2")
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
    for test in (workers_register_and_stop_in_order, a_killed_worker_is_dead_and_a_paused_one_is_not, workers_find_a_restarted_master,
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
