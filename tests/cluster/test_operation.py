#!/usr/bin/env python3
"""Operating a cluster: executors' environment and errors, resource limits, expiry of logs, reloads, the sandbox."""

import http.client
import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, until
from ports import reserved_port
from processes import Skip, run_tests

ROOT = Path(__file__).resolve().parents[2]
QUERY = "SELECT count(*) FROM range(10)"
# Runs its arguments with seccomp(2) failing, as under a unit whose filter lacks it.
DENY_SECCOMP = """
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
int main(int argc, char **argv) {
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_seccomp, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    struct sock_fprog program = {4, filter};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program))
        return 1;
    return execv(argv[1], argv + 1);
}
"""
# Preloaded: the second time that the key file is opened, the caller waits until the file `resume` exists.
PAUSE_RELOAD = """
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>
int open(const char *path, int flags, ...) {
    static int opened;
    va_list arguments;
    va_start(arguments, flags);
    int fd = openat(AT_FDCWD, path, flags, flags & O_CREAT ? va_arg(arguments, int) : 0);
    va_end(arguments);
    if (!strcmp(path, "a.key") && ++opened == 2) {
        close(creat("paused", 0600));
        for (int i = 0; i < 300000 && access("resume", F_OK); i++)
            usleep(1000);
    }
    return fd;
}
"""


def compile_c(scratch, source, *flags):
    path = scratch.directory / "compiled"
    subprocess.run(["gcc", *flags, "-o", path, "-x", "c", "-"], input=source, text=True, check=True, timeout=WAIT_S)
    return path


def get(daemon, path, **headers):
    connection = http.client.HTTPConnection(daemon.web.removeprefix("http://"), timeout=WAIT_S)
    connection.request("GET", path, headers=headers)
    response = connection.getresponse()
    connection.close()
    return response


def no_master():
    return f"spark://127.0.0.1:{reserved_port()}"


def executors_get_their_environment(scratch):
    master = scratch.daemon("master")
    scratch.daemon("worker", "--memory", "2g", master.address, env={"SHADE": "worker", "KEPT": "kept"})
    query = r"""SELECT TRANSFORM(id) USING 'sh -c "cat >/dev/null; printenv SHADE ADDED KEPT"' AS v FROM range(1)"""
    settings = ("-c", "spark.executorEnv.SHADE=a b=c", "-c", "spark.executorEnv.ADDED=new")
    result = scratch.run("sql", "-S", "--master", master.address, *settings, "-e", query)
    assert result.stdout == "a b=c\nnew\nkept\n", result


def a_message_of_the_dynamic_loader_reaches_the_user(scratch):
    master = scratch.daemon("master")
    worker = scratch.daemon("worker", "--memory", "2g", master.address)
    (scratch.directory / "libm.so.6").write_text("truncated")
    setting = f"spark.executorEnv.LD_LIBRARY_PATH={scratch.directory}"
    result = scratch.run("sql", "-S", "--master", master.address, "-c", setting, "-e", QUERY)
    assert result.returncode == 1 and re.search(r"JOB_ABORTED.*code 127: .*libm.so.6", result.stderr), result
    assert result.stderr.count("WARN: An executor failed to start") == 1, result
    assert "libm.so.6" in worker.log()


def unusable_tls_files_are_reported(scratch):
    half = "spark.sparkc.ui.tls.certificateFile=a.crt"
    result = scratch.run("master", env={"SPARK_MASTER_OPTS": f"-D{half}"})
    assert result.returncode == 1 and "spark.sparkc.ui.tls.keyFile" in result.stderr, result
    settings = ("-c", half, "-c", "spark.sparkc.ui.tls.keyFile=a.key")
    result = scratch.run("sql", "--master", scratch.daemon("master").address, *settings, "-e", "SET a=b")
    assert result.returncode == 0 and re.search("WARN: The web UI is unavailable.*a.crt", result.stderr), result


def a_worker_and_local_mode_respect_cgroup_limits(scratch):
    """A private mount namespace shows them a cgroup file system of this test's making."""
    fake = scratch.directory / "cgroup"
    mounts = [line.split() for line in Path("/proc/self/mounts").read_text().splitlines()]
    points = [Path(m[1]) for m in mounts if m[2] in ("cgroup", "cgroup2") and m[1].startswith("/sys/fs/cgroup")]
    limits = {"cpu.max": "50000 100000", "cpu.cfs_quota_us": 50000, "cpu.cfs_period_us": 100000}
    limits |= {"memory.max": 400 << 20, "memory.limit_in_bytes": 400 << 20}
    for point in points:
        directory = fake / point.relative_to("/sys/fs/cgroup")
        directory.mkdir(parents=True, exist_ok=True)
        for name, value in limits.items():
            (directory / name).write_text(f"{value}\n")
    wrapper = ["unshare", "-Urm", "sh", "-c", f'mount --bind {fake} /sys/fs/cgroup && exec "$@"', "sh"]
    if not shutil.which("unshare") or scratch.run("version", wrapper=wrapper).returncode:
        raise Skip("cannot mount over /sys/fs/cgroup in a private namespace")
    assert "with 1 cores, 0.3 GiB" in scratch.daemon("worker", no_master(), wrapper=wrapper).log()
    explicit = scratch.daemon("worker", "-c", "3", "-m", "2g", no_master(), wrapper=wrapper)
    assert "with 3 cores, 2.0 GiB" in explicit.log()
    result = scratch.run("sql", "-S", "--driver-memory", "2g", "-e", QUERY, wrapper=wrapper)
    assert result.stdout == "10\n" and "reduced to 272 MiB" in result.stderr, result
    assert scratch.run("sql", "-S", "-e", QUERY, wrapper=wrapper, env={"SPARK_DRIVER_MEMORY": ""}).stderr == ""


def make_old_directory(work, name):
    (work / name / "0").mkdir(parents=True)
    (work / name / "0/stderr").write_text("log")
    backdate(work / name)
    return work / name


def backdate(directory):
    for path in (directory, *directory.rglob("*")):
        os.utime(path, (1e9, 1e9), follow_symlinks=False)


def only_old_directories_of_finished_applications_expire(scratch):
    work = scratch.directory / "work"
    expired = make_old_directory(work, "app-20010909014640-0000")
    outside = make_old_directory(scratch.directory, "outside")
    (expired / "link").symlink_to(outside)
    backdate(expired)
    kept = [make_old_directory(work, name) for name in ("app-20010909014640-0001", "app-notes", "data")]
    (kept[0] / "0/stderr").touch()
    outputs = "out/_SUCCESS", "a/b/k=1/part-00000", "t/_delta_log", "t/metadata/v1.metadata.json"
    *with_output, staged = [make_old_directory(work, f"driver-20010909014640-000{i}") for i in range(len(outputs) + 1)]
    for directory, name in zip([*with_output, staged], [*outputs, "out/_temporary-1/part-00000"], strict=True):
        (directory / name).parent.mkdir(parents=True)
        (directory / name).touch()
        backdate(directory)
    kept += with_output
    master = scratch.daemon("master")
    often = {"spark.worker.cleanup.interval": "20ms"}
    disabled = scratch.daemon(
        "worker", "-d", work, no_master(), conf={**often, "spark.worker.cleanup.enabled": "false"}
    )
    worker = scratch.daemon("worker", "-d", work, "-m", "2g", master.address, conf=often)
    neighbor = scratch.daemon("worker", "-d", work, no_master(), conf=often)
    until("the old directory to expire", lambda: not expired.exists() and not staged.exists())

    driver = scratch.start(
        "sql", "-S", "--master", master.address, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
    )
    driver.stdin.write(f"{QUERY};".encode())
    assert driver.stdout.readline() == b"10\n"
    (running,) = set(work.glob("app-*")) - set(kept)
    backdate(running)
    for active, paused in ((worker, neighbor), (neighbor, worker)):
        paused.process.send_signal(signal.SIGSTOP)
        try:
            for n in range(3):  # each marker's removal shows that one more sweep has run
                marker = make_old_directory(scratch.directory, f"app-20010909014641-{n}")
                marker = marker.rename(work / marker.name)
                until(f"a sweep by {active.address}", lambda marker=marker: not marker.exists())
        finally:
            paused.process.send_signal(signal.SIGCONT)
    assert all((d / "0/stderr").exists() for d in (running, outside, *kept))
    assert "expired" not in disabled.log()


def a_hangup_during_a_reload_is_not_lost_and_the_token_follows_the_key(scratch):
    tokens = {}
    for name in ("a.key", "b.key"):
        scratch.run("keygen", name)
        tokens[name] = scratch.run("token", "--key-file", name).stdout.strip()
    preload = compile_c(scratch, PAUSE_RELOAD, "-shared", "-fPIC")
    master = scratch.daemon("master", "--key-file", "a.key", env={"LD_PRELOAD": str(preload)})
    cookie = get(master, f"/login?token={tokens['a.key']}").headers["Set-Cookie"].partition(";")[0]
    # With a foreign Host header, being the server's own user does not count.
    assert get(master, "/json", Host="any.example", Cookie=cookie).status == 200
    master.process.send_signal(signal.SIGHUP)
    until("the reload to open the old file", (scratch.directory / "paused").exists)
    (scratch.directory / "b.key").rename(scratch.directory / "a.key")
    master.process.send_signal(signal.SIGHUP)
    for _ in range(3):  # the loop takes the signal while the first reload is still paused
        assert get(master, "/healthz").status == 200
    (scratch.directory / "resume").touch()
    master.wait_for("reloaded the cluster key.*reloaded the cluster key")
    assert get(master, f"/login?token={tokens['b.key']}").status == 303
    assert get(master, f"/login?token={tokens['a.key']}").status == 401
    assert get(master, "/json", Host="any.example", Cookie=cookie).status == 403


def the_gossip_filter_is_on_or_the_daemon_warns(scratch):
    master = scratch.daemon("master")
    if "this build has none" in master.log():
        raise Skip("this build has no seccomp filter")
    assert "seccomp" not in master.log(), master.log()
    denied = scratch.daemon("master", wrapper=[compile_c(scratch, DENY_SECCOMP)])
    assert re.search("without its seccomp filter.*SystemCallFilter", denied.log()), denied.log()
    for role in ("master", "worker"):
        unit = (ROOT / f"packaging/systemd/sparkc-{role}.service").read_text()
        assert re.search(r"^SystemCallFilter=@.* seccomp\b", unit, re.M), role


sys.exit(
    run_tests(
        executors_get_their_environment,
        a_message_of_the_dynamic_loader_reaches_the_user,
        unusable_tls_files_are_reported,
        a_worker_and_local_mode_respect_cgroup_limits,
        only_old_directories_of_finished_applications_expire,
        a_hangup_during_a_reload_is_not_lost_and_the_token_follows_the_key,
        the_gossip_filter_is_on_or_the_daemon_warns,
    )
)
