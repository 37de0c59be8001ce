#!/usr/bin/env python3
"""Membership among real processes: what is dead is found out, what is only slow is left alone, and what does not belong is refused."""
import contextlib, json, os, re, signal, socket, struct, subprocess, sys, threading, time, urllib.request
from pathlib import Path

ROOT, BUILD = Path(os.environ["SC_ROOT"]), Path(os.environ["SC_BUILD"])
sys.path[:0] = str(ROOT / "contrib/demo"), str(ROOT / "tests/support")
from cluster import Cluster  # noqa: E402
from ports import reserved_port  # noqa: E402

PUSH, PULL = 80, 81  # numbers of nanomsg's protocols


def figure(cluster, name, metric):
    """A sample of the process's metrics page."""
    text = urllib.request.urlopen(f"{cluster.pages[name]}/metrics", timeout=10).read().decode()
    return int(float(re.search(rf"^{re.escape(metric)} (\S+)$", text, re.M).group(1)))


def members(cluster, name, state):
    return figure(cluster, name, f'sparkc_gossip_members{{state="{state}"}}')


def until(what, seconds, why):
    """Waits until what() is true; returns how long it took."""
    begun = time.monotonic()
    while not what():
        assert time.monotonic() - begun < seconds, f"after {seconds} s: {why()}"
        time.sleep(0.1)
    return time.monotonic() - begun


def seen(cluster, names, **states):
    """Waits until all of them see so many members in these states."""
    look = lambda: {n: {s: members(cluster, n, s) for s in states} for n in names}
    return until(lambda: all(v == states for v in look().values()), 30, look)


def starved(cluster):
    """Seconds that the members could have run but had no CPU: time that they do not count, so neither do we."""
    return sum(int(Path(f"/proc/{cluster.processes[n].pid}/schedstat").read_text().split()[1]) / 1e9 for n in cluster.pages)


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
    """One worker is stopped for 3 s; meanwhile another loses its wire and gets 600 connections that say nothing."""
    dead, over = [], threading.Event()

    def look():
        while not over.wait(0.2):
            dead.extend(n for n in ("master", "worker-2", "worker-3") if members(c, n, "dead"))

    watcher = threading.Thread(target=look)
    watcher.start()
    c.processes["worker-1"].send_signal(signal.SIGSTOP)
    begun = time.monotonic()
    try:
        before = wire_of(c.processes["worker-2"].pid)
        os.kill(before, signal.SIGKILL)
        until(lambda: wire_of(c.processes["worker-2"].pid) not in (None, before), 10, lambda: "no new wire")
        with contextlib.ExitStack() as open_ones:
            until(lambda: not socket.socket().connect_ex(("127.0.0.1", ports["worker-2"][1])), 10, lambda: "it does not listen")
            for _ in range(600):
                open_ones.enter_context(socket.create_connection(("127.0.0.1", ports["worker-2"][1]), 10))
            time.sleep(max(0.0, begun + 3 - time.monotonic()))
    finally:
        c.processes["worker-1"].send_signal(signal.SIGCONT)
    seen(c, c.pages, alive=4, dead=0)
    over.set()
    watcher.join()
    assert not dead, f"declared dead by {dead}"
    assert figure(c, "worker-2", "sparkc_gossip_wire_restarts_total") >= 1


def frames_that_do_not_belong_are_refused_and_counted(c, ports, frames):
    until(lambda: frames, 15, lambda: "nobody asked the dead member")
    frame, to = frames[0], "worker-2" if frames[0][8:24].hex() != instance(c, ports["worker-2"]) else "worker-1"
    reasons = {"replayed": frame, "wrong_key": frame[:4] + b"\x00\x01\x02\x03" + frame[8:], "forged": frame[:-20] + bytes([frame[-20] ^ 1]) + frame[-19:],
               "malformed": b"GET / HTTP/1.1\r\n\r\n"}
    count = lambda: {r: figure(c, to, f'sparkc_gossip_refused_frames_total{{reason="{r}"}}') for r in reasons}
    before = count()
    with socket.create_connection(("127.0.0.1", ports[to][1]), 10) as s:
        greet(s, PUSH)
        for f in (frame, *reasons.values()):  # the first time it may be news
            s.sendall(struct.pack(">Q", len(f)) + f)
        until(lambda: all(n > before[r] for r, n in count().items()), 10, lambda: f"{before}, then {count()}")


def a_node_with_another_key_stays_outside(c, ports):
    key = c.folder / "other.key"
    c.run("keygen", str(key), check=True, stdout=subprocess.DEVNULL)
    refused = lambda: sum(int(float(n)) for n in re.findall(r"^sparkc_rpc_refused_connections_total\{.*\} (\S+)$", urllib.request.urlopen(
        f"{c.pages['master']}/metrics", timeout=10).read().decode(), re.M))
    before = refused()
    start_worker(c, "worker-9", (0, 0), "--key-file", str(key))
    until(lambda: refused() > before, 10, lambda: "its connection was not refused")
    assert members(c, "worker-9", "alive") == 1 and len(listed(c)) == 4, listed(c)
    c.processes["worker-9"].terminate()
    assert c.processes["worker-9"].wait(10) == 0
    del c.pages["worker-9"]


def listed(c):
    return json.loads(c.run("members", "--master", c.url, "--json", check=True, capture_output=True).stdout)


def instance(c, ports):
    return next(m["instance"] for m in listed(c) if m["address"] == f"127.0.0.1:{ports[0]}")


def a_killed_worker_is_dead_everywhere_within_ten_seconds(c, ports):
    """Meanwhile its place is taken by somebody who listens, and sends on what he hears."""
    frames, begun = [], time.monotonic()
    c.processes["worker-3"].kill()
    c.processes["worker-3"].wait()
    del c.pages["worker-3"]
    waited = starved(c)
    until(lambda: socket.socket().connect_ex(("127.0.0.1", ports["worker-3"][1])), 5, lambda: "its wire lives on")
    with overhear(ports["worker-3"][1], frames):
        seen(c, c.pages, alive=3, dead=1)
        took, waited = time.monotonic() - begun, starved(c) - waited
        assert took - waited < 10, f"{took:.1f} s, {waited:.1f} s of them without a CPU"
        frames_that_do_not_belong_are_refused_and_counted(c, ports, frames)


def a_worker_started_anew_is_back_at_once(c, ports):
    before = instance(c, ports["worker-1"])
    c.processes["worker-1"].kill()
    c.processes["worker-1"].wait()
    start_worker(c, "worker-1", ports["worker-1"])
    views = lambda: {n: figure(c, n, "sparkc_gossip_view") for n in c.pages}
    took = until(lambda: len(set(views().values())) == 1, 30, views)
    assert took < 4, f"{took:.1f} s"
    assert instance(c, ports["worker-1"]) != before
    seen(c, c.pages, alive=3)
    seen(c, ("master", "worker-2"), dead=1)  # that is worker-3: the older self is replaced, not dead besides


def a_worker_that_is_stopped_says_so(c, ports):
    c.processes["worker-1"].terminate()
    assert c.processes["worker-1"].wait(5) == 0
    del c.pages["worker-1"]
    took = seen(c, c.pages, alive=2, left=1)
    assert took < 4, f"{took:.1f} s"


def main():
    failed, c = 0, Cluster(BUILD / "sparkc", workers=0)
    try:
        ports = {f"worker-{i}": (reserved_port(), reserved_port()) for i in (1, 2, 3)}
        for name, own in ports.items():
            start_worker(c, name, own)
        seen(c, c.pages, alive=4)
        for test in (paused_members_and_a_broken_wire_are_borne, a_node_with_another_key_stays_outside, a_killed_worker_is_dead_everywhere_within_ten_seconds,
                     a_worker_started_anew_is_back_at_once, a_worker_that_is_stopped_says_so):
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
