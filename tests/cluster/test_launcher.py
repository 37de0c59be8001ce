#!/usr/bin/env python3
"""A packaged worker: its executors are started by `sparkc launcher` as another user. This test is in systemd's place, and needs to be root."""
import os, re, secrets, shutil, signal, socket, subprocess, sys, tempfile, threading, urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment, until  # noqa: E402

BUILD = Path(os.environ.get("SC_BUILD", Path(__file__).resolve().parents[2] / "build"))
NOBODY = 65534
running = []
PASS_IT = "import os, sys; os.dup2(int(sys.argv[1]), 3); os.environ['LISTEN_PID'] = str(os.getpid()); os.execv(sys.argv[2], sys.argv[2:])"


def with_units_capabilities():
    unit = (Path(__file__).resolve().parents[2] / "packaging/systemd/sparkc-launcher@.service").read_text()
    names = re.search(r"^CapabilityBoundingSet=(.*)", unit, re.M)[1].lower().replace("cap_", "+").split()
    return ["setpriv", "--no-new-privs", "--bounding-set=-all," + ",".join(names)] if shutil.which("setpriv") else []


def serve(listener, sparkc, log):
    """Each connection gets a service of its own, as sparkc-launcher.socket has it."""
    services = []
    while True:
        try:
            connection, _ = listener.accept()
        except OSError:
            break
        with connection:
            services.append(subprocess.Popen([*with_units_capabilities(), sys.executable, "-c", PASS_IT, str(connection.fileno()), sparkc, "launcher", "--user", "nobody", "--worker", "root"],
                                             env={**ENV, "LISTEN_FDS": "1", "LISTEN_FDNAMES": "connection"}, pass_fds=[connection.fileno()], stderr=log))
    for s in services:
        assert s.wait(WAIT_S) == 0, "a service ends with its connection"


def executors(describe=lambda directory: directory.stat().st_uid):
    """The users that executors of this test run as, or something else from their directories in /proc."""
    found = []
    for p in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            words = p.read_bytes().split(b"\0")
            if len(words) > 2 and words[0].endswith(b"sparkc") and words[1] == b"executor" and str(TMP).encode() in words[0]:
                found.append(describe(p.parent))
        except OSError:
            pass
    return found


def release(fifo):
    """Gives its reader an empty file. False while there is no reader."""
    try:
        os.close(os.open(fifo, os.O_WRONLY | os.O_NONBLOCK))
        return True
    except OSError:
        return False


def ebpf(page):
    """Whether each program is up. They are loaded in the background."""
    with urllib.request.urlopen(page + "/metrics", timeout=WAIT_S) as r:
        return re.findall(r"^sparkc_ebpf_program_up\{.*\} (\d)", r.read().decode(), re.M)


def ebpf_access(directory):
    """How many eBPF maps a process has mapped, and how many eBPF descriptors it holds."""
    return (directory / "maps").read_text().count("bpf-map"), sum("bpf" in os.readlink(fd) for fd in (directory / "fd").iterdir())


def executor_metric(page, name):
    with urllib.request.urlopen(page + "/metrics", timeout=WAIT_S) as r:
        return [float(v) for v in re.findall(rf"^sparkc_executor_{name}\{{.*\}} (\S+)", r.read().decode(), re.M)]


def start(log, *words):
    p = subprocess.Popen([SPARKC, *words, "--key-file", TMP / "key", "--webui-port", "0"], env={**ENV, "SPARKC_LAUNCHER": str(TMP / "socket")}, stderr=open(log, "w"),
                         umask=0o007)
    running.append(p)
    until("its start", lambda: p.poll() is not None or "listening at" in log.read_text())
    said = re.search(r"listening at (\S+), status at (\S+)", log.read_text())
    assert said, log.read_text()
    return p, *said.groups()


def executors_run_as_another_user():
    (TMP / "key").write_text(secrets.token_hex(32) + "\n")
    (TMP / "key").chmod(0o600)
    (TMP / "numbers.csv").write_text("".join(f"{i % 7},{i}\n" for i in range(20000)))
    work = TMP / "work"
    work.mkdir()
    os.chown(work, 0, NOBODY)
    work.chmod(0o2770)
    master, url, _ = start(TMP / "master.log", "master", "--port", "0")
    worker, _, page = start(TMP / "worker.log", "worker", "--port", "0", "--work-dir", work, "--cores", "2", "--memory", "1g", url)
    until("eBPF, or the reason why not", lambda: "1" in ebpf(page) or "executor metrics from /proc" in (TMP / "worker.log").read_text())
    os.mkfifo(TMP / "hold.sql")  # the application, and so its executors, stay until this is opened for writing
    q = subprocess.Popen([SPARKC, "sql", "--master", url, "--conf", f"spark.sparkc.keyFile={TMP}/key", "--total-executor-cores", "2", "--executor-cores", "1", "--executor-memory", "512m", "-S", "-e",
                          f"SELECT a._c0, count(*), sum(cast(a._c1 AS int)) FROM csv.`{TMP}/numbers.csv` a JOIN csv.`{TMP}/numbers.csv` b ON a._c1 = b._c1 GROUP BY 1 ORDER BY 1 LIMIT 2;"
                          f"source {TMP}/hold.sql"],
                         env=ENV, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    running.append(q)
    until("two executors", lambda: q.poll() is not None or len(executors()) == 2)
    seen = set(executors())
    own_table = [(int("1" in ebpf(page)), 0)] * 2
    until(lambda: f"each to map its own table and no more: {executors(ebpf_access)}", lambda: q.poll() is not None or executors(ebpf_access) == own_table)
    until("the end of the query", lambda: q.poll() is not None or release(TMP / "hold.sql"))
    out, err = q.communicate(timeout=WAIT_S)
    expected = "".join(f"{k}\t{len(range(k, 20000, 7))}\t{sum(range(k, 20000, 7))}\n" for k in (0, 1))
    assert out == expected, out + err + (TMP / "worker.log").read_text()
    assert seen == {NOBODY}, f"executors ran as {seen}"
    until("their final figures", lambda: executor_metric(page, "resident_memory_bytes") == [0, 0])
    assert all(executor_metric(page, "cpu_seconds_total")) and any(executor_metric(page, "run_queue_wait_seconds_total"))
    (TMP / "reads_key.sql").write_text(f"SELECT count(*) FROM range(0, 100, 1, 4); SELECT * FROM text.`{TMP}/key`;")
    q = subprocess.run([SPARKC, "submit", "--master", url, "--key-file", TMP / "key", "--deploy-mode", "cluster", "--driver-memory", "256m", "--executor-memory", "512m",
                        "--conf", "spark.standalone.submit.waitAppCompletion=true", TMP / "reads_key.sql"], env=ENV, capture_output=True, text=True, timeout=WAIT_S)
    driver = work / q.stdout.strip()
    assert q.returncode == 1 and "Permission denied" in q.stderr, q.stderr
    assert (driver / "stdout").read_text() == "100\n" and (driver / "reads_key.sql").stat().st_uid == NOBODY, "a driver works without the cluster key"
    for p in worker, master:
        p.send_signal(signal.SIGTERM)
        assert p.wait(WAIT_S) == 0
    until("the end of the executors", lambda: not executors())
    left = [str(p) for p in work.rglob("*") if "storage-" in str(p) and p.name != "id" and not p.name.startswith("storage-")]
    assert not left, f"the worker could not remove {left}"


def main():
    if os.getuid() != 0:
        print("skip executors_run_as_another_user: only root can start them so")
        return 0
    shutil.copy(BUILD / "sparkc", TMP)  # where nobody may read it
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener, open(TMP / "launcher.log", "w") as log:
        listener.bind(str(TMP / "socket"))
        listener.listen()
        t = threading.Thread(target=serve, args=(listener, SPARKC, log))
        t.start()
        try:
            executors_run_as_another_user()
            print("ok executors_run_as_another_user")
            return 0
        except (AssertionError, OSError) as e:
            print(f"not ok executors_run_as_another_user: {e}\n{(TMP / 'launcher.log').read_text()}")
            return 1
        finally:
            for p in running:
                p.kill()
                p.wait()
            listener.shutdown(socket.SHUT_RDWR)
            t.join(WAIT_S)


TMP = Path(tempfile.mkdtemp(prefix="sc-launcher-"))
TMP.chmod(0o755)
SPARKC = TMP / "sparkc"
ENV = environment(TMP)
try:
    status = main()
finally:
    shutil.rmtree(TMP, ignore_errors=True)
sys.exit(status)
