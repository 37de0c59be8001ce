#!/usr/bin/env python3
"""What sparkc's daemons tell systemd and take from it, with this test in systemd's place: readiness, signs of life, sockets, the journal."""
import contextlib, os, re, shutil, signal, socket, subprocess, sys, tempfile, time
from pathlib import Path

SPARKC = Path(os.environ.get("SC_BUILD", Path(__file__).resolve().parents[2] / "build")) / "sparkc"
TMP = Path(tempfile.mkdtemp(prefix="sc-notify-"))
ENV = {k: v for k, v in os.environ.items() if not k.startswith(("SPARK", "NOTIFY", "WATCHDOG", "LISTEN", "JOURNAL"))}
ENV["STATE_DIRECTORY"] = str(TMP)
MASTER = ["master", "--port", "0", "--webui-port", "0"]
running = []


def receiver(name):
    s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    s.bind(str(TMP / name))
    s.settimeout(10)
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
    for role, *more in MASTER, ["worker", "--port", "0", "--webui-port", "0", "--work-dir", TMP / "work", "spark://127.0.0.1:1"]:
        s = receiver(role)
        p = start([role, *more], {"NOTIFY_SOCKET": str(TMP / role)})
        ready, _ = until(s, "READY=1\nSTATUS=listening at ")
        port = int(re.search(r"listening at \S*:(\d+),", ready).group(1))
        socket.create_connection(("127.0.0.1", port), 5).close()
        p.send_signal(signal.SIGHUP)
        text, _ = until(s, "RELOADING=1\nMONOTONIC_USEC=")
        assert abs(int(text.split("=")[2]) / 1e6 - time.clock_gettime(time.CLOCK_MONOTONIC)) < 10, text
        until(s, "READY=1")
        p.send_signal(signal.SIGTERM)
        until(s, "STOPPING=1")
        assert p.wait(10) == 0


def shows_that_its_loop_turns():
    s = receiver("watchdog")
    p = start(MASTER, {"NOTIFY_SOCKET": str(TMP / "watchdog"), "WATCHDOG_USEC": "600000"})
    until(s, "READY=1")
    begun = time.monotonic()
    for _ in range(6):
        until(s, "WATCHDOG=1")
    assert 0.8 < time.monotonic() - begun < 10, "three signs of life in each of systemd's periods"
    p.send_signal(signal.SIGTERM)
    assert p.wait(10) == 0


def stays_silent_for_another_process_watchdog():
    s = receiver("other")
    p = start(MASTER, {"NOTIFY_SOCKET": str(TMP / "other"), "WATCHDOG_USEC": "60000", "WATCHDOG_PID": "1"})
    until(s, "READY=1")
    time.sleep(0.3)
    p.send_signal(signal.SIGTERM)
    assert until(s, "STOPPING=1")[1] == 0


def listens_on_the_socket_that_it_is_given():
    with socket.create_server(("127.0.0.1", 0)) as given:
        port = given.getsockname()[1]
        pass_it = "import os, sys; os.dup2(int(sys.argv[1]), 3); os.environ['LISTEN_PID'] = str(os.getpid()); os.execv(sys.argv[2], sys.argv[2:])"
        s = receiver("activated")
        p = start(MASTER, {"NOTIFY_SOCKET": str(TMP / "activated"), "LISTEN_FDS": "1", "LISTEN_FDNAMES": "rpc"},
                  [sys.executable, "-c", pass_it, str(given.fileno())], pass_fds=[given.fileno()])
        waiting = socket.create_connection(("127.0.0.1", port), 5)  # before the master runs: nothing is refused
        ready, _ = until(s, "READY=1")
    assert f"spark://127.0.0.1:{port}," in ready, ready
    waiting.settimeout(10)
    waiting.sendall(b"GET / HTTP/1.0\r\n\r\n")
    with contextlib.suppress(ConnectionResetError):
        waiting.recv(100)  # the master took the connection and refuses such a peer; else this times out
    p.send_signal(signal.SIGTERM)
    assert p.wait(10) == 0
    try:
        socket.create_connection(("127.0.0.1", port), 5).close()
        raise AssertionError("the socket outlives its master")
    except ConnectionRefusedError:
        pass


def writes_to_the_journal_with_fields():
    s = receiver("socket")
    log = open(TMP / "stream", "w")
    st = os.fstat(log.fileno())
    mount = 'mount -t tmpfs none /run && mkdir -p /run/systemd/journal && mount --bind "$0" /run/systemd/journal && exec "$@"'
    p = subprocess.Popen(["unshare", "--mount", "/bin/sh", "-c", mount, TMP, SPARKC, "worker", "--port", "0", "--webui-port", "0", "--work-dir", TMP / "work",
                          "spark://127.0.0.1:1"], env={**ENV, "JOURNAL_STREAM": f"{st.st_dev}:{st.st_ino}"}, stderr=log)
    running.append(p)
    entries = []
    while not any("SPARKC_ERROR_CLASS" in e for e in entries):
        entries.append(dict(line.split("=", 1) for line in s.recv(65536).decode().splitlines() if "=" in line))
    p.send_signal(signal.SIGTERM)
    assert p.wait(10) == 0
    info, error = [e for e in entries if e["MESSAGE"].startswith("starting worker ")], entries[-1]
    assert len(info) == 1 and info[0]["PRIORITY"] == "6" and info[0]["SPARKC_ROLE"] == "worker", entries
    assert error["PRIORITY"] == "4" and re.fullmatch(r"[A-Z_.]+", error["SPARKC_ERROR_CLASS"]) and len(error["SPARKC_SQLSTATE"]) == 5, error
    assert not re.match(r"\d\d/\d\d/", (TMP / "stream").read_text()), "the journal notes the time itself"


def may_mount():
    return subprocess.run(["unshare", "--mount", "mount", "-t", "tmpfs", "none", "/run"], capture_output=True).returncode == 0


def main():
    failed = 0
    for test in (tells_when_it_is_ready_reloads_and_stops, shows_that_its_loop_turns, stays_silent_for_another_process_watchdog,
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
