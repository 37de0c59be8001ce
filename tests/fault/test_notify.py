#!/usr/bin/env python3
"""What sparkc's daemons tell systemd and take from it, with this test in systemd's place: readiness, signs of life, sockets, the journal."""
import contextlib, os, re, shutil, signal, socket, subprocess, sys, tempfile, time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment  # noqa: E402
from ports import reserved_port  # noqa: E402

SPARKC = Path(os.environ.get("SC_BUILD", Path(__file__).resolve().parents[2] / "build")) / "sparkc"
TMP = Path(tempfile.mkdtemp(prefix="sc-notify-"))
ENV = environment(TMP)
NO_MASTER = f"spark://127.0.0.1:{reserved_port()}"
MASTER = ["master", "--port", "0", "--webui-port", "0"]
running = []


def receiver(name):
    s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    s.bind(str(TMP / name))
    s.settimeout(WAIT_S)
    return s


def start(args, env={}, before=[], **kw):
    p = subprocess.Popen([*before, SPARKC, *args], env={**ENV, **env}, stderr=open(TMP / "log", "a"), **kw)
    running.append(p)
    return p


def until(s, begins):
    """The next message that begins so, and how many were others."""
    for others in range(1000):
        text = s.recv(4096).decode()
        if text.startswith(begins):
            return text, others
    raise AssertionError(f"no {begins} among 1000 messages")


def tells_when_it_is_ready_reloads_and_stops():
    for role, *more in MASTER, ["worker", "--port", "0", "--webui-port", "0", "--work-dir", TMP / "work", NO_MASTER]:
        s = receiver(role)
        p = start([role, *more], {"NOTIFY_SOCKET": str(TMP / role)})
        ready, _ = until(s, "READY=1\nSTATUS=listening at ")
        port = int(re.search(r"listening at \S*:(\d+),", ready).group(1))
        socket.create_connection(("127.0.0.1", port), WAIT_S).close()
        before_us = time.clock_gettime_ns(time.CLOCK_MONOTONIC) // 1000
        p.send_signal(signal.SIGHUP)
        text, _ = until(s, "RELOADING=1\nMONOTONIC_USEC=")
        assert before_us <= int(text.split("=")[2]) <= time.clock_gettime_ns(time.CLOCK_MONOTONIC) // 1000, text
        until(s, "READY=1")
        p.send_signal(signal.SIGTERM)
        until(s, "STOPPING=1")
        assert p.wait(WAIT_S) == 0


def shows_that_its_loop_turns():
    s = receiver("watchdog")
    p = start(MASTER, {"NOTIFY_SOCKET": str(TMP / "watchdog"), "WATCHDOG_USEC": "600000"})
    until(s, "READY=1")
    for _ in range(6):
        until(s, "WATCHDOG=1")
    s.close()  # left unread, it would fill up and block the sender
    p.send_signal(signal.SIGTERM)
    assert p.wait(WAIT_S) == 0


def signs_of_life(name, env):
    """How many a master sends from its start to its stop. A reload in between makes sure that its loop turns."""
    s = receiver(name)
    p = start(MASTER, {"NOTIFY_SOCKET": str(TMP / name), **env})
    others = until(s, "READY=1")[1]
    p.send_signal(signal.SIGHUP)
    others += until(s, "RELOADING=1")[1] + until(s, "READY=1")[1]
    p.send_signal(signal.SIGTERM)
    others += until(s, "STOPPING=1")[1]
    assert p.wait(WAIT_S) == 0
    return others


def takes_the_watchdog_period_from_systemd():
    assert signs_of_life("daily", {"WATCHDOG_USEC": str(86400 * 10**6)}) == 1  # the one at its start


def stays_silent_for_another_process_watchdog():
    assert signs_of_life("other", {"WATCHDOG_USEC": "60000", "WATCHDOG_PID": "1"}) == 0


def listens_on_the_socket_that_it_is_given():
    with socket.create_server(("127.0.0.1", 0)) as given:
        port = given.getsockname()[1]
        pass_it = "import os, sys; os.dup2(int(sys.argv[1]), 3); os.environ['LISTEN_PID'] = str(os.getpid()); os.execv(sys.argv[2], sys.argv[2:])"
        s = receiver("activated")
        p = start(MASTER, {"NOTIFY_SOCKET": str(TMP / "activated"), "LISTEN_FDS": "1", "LISTEN_FDNAMES": "rpc"},
                  [sys.executable, "-c", pass_it, str(given.fileno())], pass_fds=[given.fileno()])
        waiting = socket.create_connection(("127.0.0.1", port), WAIT_S)  # before the master runs: nothing is refused
        ready, _ = until(s, "READY=1")
    assert f"spark://127.0.0.1:{port}," in ready, ready
    waiting.settimeout(WAIT_S)
    waiting.sendall(b"GET / HTTP/1.0\r\n\r\n")
    with contextlib.suppress(ConnectionResetError):
        waiting.recv(100)  # the master took the connection and refuses such a peer; else this times out
    p.send_signal(signal.SIGTERM)
    assert p.wait(WAIT_S) == 0
    try:
        socket.create_connection(("127.0.0.1", port), WAIT_S).close()
        raise AssertionError("the socket outlives its master")
    except ConnectionRefusedError:
        pass


def writes_to_the_journal_with_fields():
    s = receiver("socket")
    log = open(TMP / "stream", "w")
    st = os.fstat(log.fileno())
    mount = 'mount -t tmpfs none /run && mkdir -p /run/systemd/journal && mount --bind "$0" /run/systemd/journal && exec "$@"'
    p = subprocess.Popen(["unshare", "--mount", "/bin/sh", "-c", mount, TMP, SPARKC, "worker", "--port", "0", "--webui-port", "0", "--work-dir", TMP / "work",
                          NO_MASTER], env={**ENV, "JOURNAL_STREAM": f"{st.st_dev}:{st.st_ino}"}, stderr=log)
    running.append(p)
    entries = []
    while not any("SPARKC_ERROR_CLASS" in e for e in entries):
        entries.append(dict(line.split("=", 1) for line in s.recv(65536).decode().splitlines() if "=" in line))
    p.send_signal(signal.SIGTERM)
    assert p.wait(WAIT_S) == 0
    info, error = [e for e in entries if e["MESSAGE"].startswith("starting worker ")], entries[-1]
    assert len(info) == 1 and info[0]["PRIORITY"] == "6" and info[0]["SPARKC_ROLE"] == "worker", entries
    assert error["PRIORITY"] == "4" and re.fullmatch(r"[A-Z_.]+", error["SPARKC_ERROR_CLASS"]) and len(error["SPARKC_SQLSTATE"]) == 5, error
    assert not re.match(r"\d\d/\d\d/", (TMP / "stream").read_text()), "the journal notes the time itself"


def may_mount():
    return subprocess.run(["unshare", "--mount", "mount", "-t", "tmpfs", "none", "/run"], capture_output=True).returncode == 0


def main():
    failed = 0
    for test in (tells_when_it_is_ready_reloads_and_stops, shows_that_its_loop_turns, takes_the_watchdog_period_from_systemd, stays_silent_for_another_process_watchdog,
                 listens_on_the_socket_that_it_is_given, writes_to_the_journal_with_fields):
        if test is writes_to_the_journal_with_fields and not may_mount():
            print(f"skip {test.__name__}: it must lay a folder over /run/systemd/journal")
            continue
        try:
            test()
            print(f"ok {test.__name__}")
        except (AssertionError, OSError, subprocess.TimeoutExpired) as e:
            failed = 1
            print(f"not ok {test.__name__}: {e!r}\n{(TMP / 'log').read_text()[-2000:]}")
    for p in running:
        if p.poll() is None:
            p.kill()
            p.wait()
    shutil.rmtree(TMP, ignore_errors=True)
    return failed


sys.exit(main())
