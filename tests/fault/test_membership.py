#!/usr/bin/env python3
"""Membership among real processes: what is dead is found out, what is only slow is left alone, and what does not belong is refused.
How quickly is asserted in tests/sim/test_failure_detection.c."""
import contextlib, json, os, re, signal, socket, struct, subprocess, sys, threading, time, urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT, BUILD = Path(os.environ["SC_ROOT"]), Path(os.environ["SC_BUILD"])
sys.path[:0] = str(ROOT / "contrib/demo"), str(ROOT / "tests/support")
from cluster import Cluster  # noqa: E402
from harness import WAIT_S, until  # noqa: E402
from ports import reserved_port  # noqa: E402

PUSH, PULL = 80, 81  # numbers of nanomsg's protocols


def figure(cluster, name, metric):
    """A sample of the process's metrics page."""
    text = urllib.request.urlopen(f"{cluster.pages[name]}/metrics", timeout=WAIT_S).read().decode()
    return int(float(re.search(rf"^{re.escape(metric)} (\S+)$", text, re.M).group(1)))


def members(cluster, name, state):
    return figure(cluster, name, f'sparkc_gossip_members{{state="{state}"}}')


def seen(cluster, names, **states):
    """Waits until all of them see so many members in these states."""
    look = lambda: {n: {s: members(cluster, n, s) for s in states} for n in names}
    until(lambda: f"{states}: {look()}", lambda: all(v == states for v in look().values()), 0.1)


def start_worker(cluster, name, ports, *more):
    rpc, gossip = ports
    cluster.start(name, "--port", str(rpc), "--webui-port", "0", "--gossip-port", str(gossip), "--cores", "1", "--memory", "1g",
                  "--work-dir", str(cluster.folder / name), *more, cluster.url)


def wire_of(pid):
    """The `sparkc wire` of a role."""
    for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        if b"\0wire\0" in Path(f"/proc/{child}/cmdline").read_bytes():
            return int(child)
    return None


def exactly(s, n):
    data = b""
    while len(data) < n:
        more = s.recv(n - len(data))
        if not more:
            raise EOFError
        data += more
    return data


def greet(s, protocol):
    s.sendall(b"\0SP\0" + struct.pack(">HH", protocol, 0))
    exactly(s, 8)


def overhear(port, frames):
    """In the place of a member that has died: keeps the frames that others send it."""
    def keep(s):
        with s, contextlib.suppress(EOFError, OSError):
            greet(s, PULL)
            while True:
                frames.append(exactly(s, struct.unpack(">Q", exactly(s, 8))[0]))

    listener = socket.create_server(("127.0.0.1", port))

    def serve():
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=keep, args=(listener.accept()[0],), daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()
    return listener


def paused_members_and_a_broken_wire_are_borne(c, ports):
    """One worker is stopped until it is suspected; meanwhile another loses its wire and gets 600 connections that say nothing."""
    dead, over = [], threading.Event()

    def look():
        while not over.wait(0.2):
            dead.extend(n for n in ("master", "worker-2", "worker-3") if members(c, n, "dead"))

    def resume():
        try:
            until("a suspicion", lambda: f"{paused} is suspected" in log.read_text()[logged:])
        finally:
            c.processes["worker-1"].send_signal(signal.SIGCONT)

    log = c.folder / "master.log"
    paused, logged = member(c, ports["worker-1"])["name"], len(log.read_text())
    watcher = threading.Thread(target=look, daemon=True)
    watcher.start()
    c.processes["worker-1"].send_signal(signal.SIGSTOP)
    with ThreadPoolExecutor() as pool:
        resumed = pool.submit(resume)
        before = wire_of(c.processes["worker-2"].pid)
        os.kill(before, signal.SIGKILL)
        until("a new wire", lambda: wire_of(c.processes["worker-2"].pid) not in (None, before))
        with contextlib.ExitStack() as open_ones:
            until("it to listen", lambda: not socket.socket().connect_ex(("127.0.0.1", ports["worker-2"][1])))
            for _ in range(600):
                open_ones.enter_context(socket.create_connection(("127.0.0.1", ports["worker-2"][1]), WAIT_S))
            resumed.result()
    seen(c, c.pages, alive=4, dead=0)
    over.set()
    watcher.join()
    assert not dead, f"declared dead by {dead}"
    assert figure(c, "worker-2", "sparkc_gossip_wire_restarts_total") >= 1


def frames_that_do_not_belong_are_refused_and_counted(c, ports, frames):
    until("somebody to ask the dead member", lambda: frames)
    frame, to = frames[0], "worker-2" if frames[0][8:24].hex() != instance(c, ports["worker-2"]) else "worker-1"
    reasons = {"replayed": frame, "wrong_key": frame[:4] + b"\x00\x01\x02\x03" + frame[8:], "forged": frame[:-20] + bytes([frame[-20] ^ 1]) + frame[-19:],
               "malformed": b"GET / HTTP/1.1\r\n\r\n"}
    count = lambda: {r: figure(c, to, f'sparkc_gossip_refused_frames_total{{reason="{r}"}}') for r in reasons}
    before = count()
    with socket.create_connection(("127.0.0.1", ports[to][1]), WAIT_S) as s:
        greet(s, PUSH)
        for f in (frame, *reasons.values()):  # the first time it may be news
            s.sendall(struct.pack(">Q", len(f)) + f)
        until(lambda: f"more than {before}: {count()}", lambda: all(n > before[r] for r, n in count().items()), 0.1)


def a_node_with_another_key_stays_outside(c, ports):
    key = c.folder / "other.key"
    c.run("keygen", str(key), check=True, stdout=subprocess.DEVNULL)
    refused = lambda: sum(int(float(n)) for n in re.findall(r"^sparkc_rpc_refused_connections_total\{.*\} (\S+)$", urllib.request.urlopen(
        f"{c.pages['master']}/metrics", timeout=WAIT_S).read().decode(), re.M))
    before = refused()
    start_worker(c, "worker-9", (0, 0), "--key-file", str(key))
    until("its connection to be refused", lambda: refused() > before, 0.1)
    assert members(c, "worker-9", "alive") == 1 and len(listed(c)) == 4, listed(c)
    c.processes["worker-9"].terminate()
    assert c.processes["worker-9"].wait(WAIT_S) == 0
    del c.pages["worker-9"]


def listed(c):
    return json.loads(c.run("members", "--master", c.url, "--json", check=True, capture_output=True).stdout)


def member(c, ports):
    return next(m for m in listed(c) if m["address"] == f"127.0.0.1:{ports[0]}")


def instance(c, ports):
    return member(c, ports)["instance"]


def a_killed_worker_is_dead_everywhere(c, ports):
    """Meanwhile its place is taken by somebody who listens, and sends on what he hears."""
    frames = []
    c.processes["worker-3"].kill()
    c.processes["worker-3"].wait()
    del c.pages["worker-3"]
    until("its wire to end", lambda: socket.socket().connect_ex(("127.0.0.1", ports["worker-3"][1])))
    with overhear(ports["worker-3"][1], frames):
        seen(c, c.pages, alive=3, dead=1)
        frames_that_do_not_belong_are_refused_and_counted(c, ports, frames)


def a_worker_started_anew_replaces_its_older_self(c, ports):
    before = instance(c, ports["worker-1"])
    c.processes["worker-1"].kill()
    c.processes["worker-1"].wait()
    until("its wire to end", lambda: socket.socket().connect_ex(("127.0.0.1", ports["worker-1"][1])))
    start_worker(c, "worker-1", ports["worker-1"])
    views = lambda: {n: figure(c, n, "sparkc_gossip_view") for n in c.pages}
    until(lambda: f"equal views: {views()}", lambda: len(set(views().values())) == 1, 0.1)
    assert instance(c, ports["worker-1"]) != before
    seen(c, c.pages, alive=3)
    seen(c, ("master", "worker-2"), dead=1)  # that is worker-3: the older self is replaced, not dead besides


def a_worker_that_is_stopped_says_so(c, ports):
    c.processes["worker-1"].terminate()
    assert c.processes["worker-1"].wait(WAIT_S) == 0
    del c.pages["worker-1"]
    seen(c, c.pages, alive=2, left=1)


def main():
    failed, c = 0, Cluster(BUILD / "sparkc", workers=0)
    try:
        ports = {f"worker-{i}": (reserved_port(), reserved_port()) for i in (1, 2, 3)}
        for name, own in ports.items():
            start_worker(c, name, own)
        seen(c, c.pages, alive=4)
        for test in (paused_members_and_a_broken_wire_are_borne, a_node_with_another_key_stays_outside, a_killed_worker_is_dead_everywhere,
                     a_worker_started_anew_replaces_its_older_self, a_worker_that_is_stopped_says_so):
            name, begun = test.__name__.replace("_", " "), time.monotonic()
            try:
                test(c, ports)
                print(f"ok {name} ({time.monotonic() - begun:.1f} s)", flush=True)
            except Exception as e:  # what follows needs the cluster as it should be now
                print(f"not ok {name}: {type(e).__name__}: {e}", flush=True)
                for log in sorted(c.folder.glob("*.log")):
                    print(f"{log.name}:\n{log.read_text()[-1500:]}")
                failed = 1
                break
    finally:
        wires = [w for p in c.processes.values() if p.poll() is None and (w := wire_of(p.pid))]
        c.stop()
    left = [w for w in wires if Path(f"/proc/{w}").exists()]
    print(f"not ok nothing is left behind: {left}" if left else "ok nothing is left behind")
    return bool(failed or left)


sys.exit(main())
