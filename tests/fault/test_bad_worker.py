#!/usr/bin/env python3
"""One of two workers has a full disk, is cut off from the other or freezes, and queries still give the right rows.

Everything runs in a user namespace with mounts and a network of its own, where each worker is a machine on a bridge.
How soon a job recovers is asserted in tests/sim/test_driver.c.
"""

import contextlib
import os
import select
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, until

ROOT, BUILD = Path(os.environ["SC_ROOT"]), Path(os.environ["SC_BUILD"])
sys.path.insert(0, str(ROOT / "contrib/demo"))
from cluster import Cluster
from test_kill import children

ISOLATE = ["unshare", "--user", "--map-root-user", "--net", "--mount"]
MASTER = "192.0.2.1"
HOSTS = {"worker-1": "192.0.2.2", "worker-2": "192.0.2.3"}
ROWS = 400_000
SETTINGS = {
    "spark.sql.autoBroadcastJoinThreshold": "-1",
    "spark.sql.files.maxPartitionBytes": "64k",
    "spark.sql.adaptive.advisoryPartitionSizeInBytes": "64k",
    "spark.sparkc.shuffle.unreachableTimeout": "2s",
}
JOIN = "SELECT count(*), sum(a.id), sum(b.id) FROM t a JOIN t b ON a.h = b.h"
JOINED = f"{ROWS}\t{ROWS * (ROWS - 1) // 2}\t{ROWS * (ROWS - 1) // 2}"


def sh(command):
    subprocess.run(command, shell=True, check=True, timeout=WAIT_S)


class Machines(Cluster):
    """Each worker has a network namespace, and its work directory is a file system."""

    def __init__(self):
        self.holders = {}
        sh("ip link set lo up && ip link add name bridge0 type bridge")
        sh(f"ip address add {MASTER}/24 dev bridge0 && ip link set bridge0 up")
        super().__init__(BUILD / "sparkc", workers=len(HOSTS))

    def inside(self, name):
        return f"nsenter --net --target {self.holders[name].pid}"

    def add_machine(self, name):
        """Returns a program that runs sparkc there."""
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        holder = self.holders[name] = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; read x"], **pipes)
        holder.stdout.readline()
        sh(f"ip link add name {name} type veth peer name eth0 netns {holder.pid}")
        sh(f"ip link set {name} master bridge0 up")
        for words in (f"address add {HOSTS[name]}/24 dev eth0", "link set eth0 up", "link set lo up"):
            sh(f"{self.inside(name)} ip {words}")
        sh(f"mkdir {self.folder / name} && mount -t tmpfs -o size=128m,nr_inodes=5000 tmpfs {self.folder / name}")
        program = self.folder / f"{name}.sh"
        program.write_text(f'#!/bin/sh\nexec {self.inside(name)} {BUILD / "sparkc"} "$@"\n')
        program.chmod(0o755)
        return program

    def start(self, name, *options):
        self.sparkc = self.add_machine(name) if name in HOSTS else self.sparkc
        try:
            return super().start(name, "--host", HOSTS.get(name, MASTER), *options)
        finally:
            self.sparkc = BUILD / "sparkc"

    def stop(self):
        for name, holder in self.holders.items():
            holder.communicate(timeout=WAIT_S)
            sh(f"umount --lazy {self.folder / name}")
        super().stop()

    def executors(self, name):
        return children(self.processes[name].pid)

    @contextlib.contextmanager
    def full(self, name, inodes=False):
        filler = self.folder / name / "filler"
        filler.mkdir()
        with contextlib.suppress(OSError):
            for i in range(10_000):
                (filler / str(i)).write_bytes(b"" if inodes else bytes(1 << 20))
        try:
            yield
        finally:
            sh(f"rm -r {filler}")

    @contextlib.contextmanager
    def cut(self):
        """The workers send their packets for each other to a hardware address that nobody has."""
        pairs = list(zip(HOSTS, reversed(HOSTS.values()), strict=True))
        for name, other in pairs:
            sh(f"{self.inside(name)} ip neighbour replace {other} lladdr 02:00:00:00:00:99 dev eth0 nud permanent")
        try:
            yield
        finally:
            for name, other in pairs:
                sh(f"{self.inside(name)} ip neighbour delete {other} dev eth0")


class Session:
    def __init__(self, cluster, **settings):
        until("the end of earlier executors", lambda: not any(cluster.executors(name) for name in HOSTS))
        self.log = cluster.folder / "driver.log"
        conf = [word for pair in (SETTINGS | settings).items() for word in ("--conf", "=".join(pair))]
        command = [cluster.sparkc, "sql", "-S", "--master", cluster.url, "--executor-memory", "512m", *conf]
        with self.log.open("w") as log:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log, "bufsize": 0}
            self.process = subprocess.Popen(command, env=cluster.env, cwd=cluster.folder, **pipes)
        self.send(f"CREATE TEMPORARY VIEW t AS SELECT * FROM parquet.`{cluster.folder}/t`")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.communicate(timeout=WAIT_S)

    def send(self, statement):
        self.process.stdin.write(f"{statement};\n".encode())

    def expect(self, query, row):
        self.send(query)
        until("a row", lambda: select.select([self.process.stdout], [], [], 0)[0] or "SQLSTATE" in self.said())
        assert "SQLSTATE" not in self.said(), self.said()
        got = self.process.stdout.readline().decode().strip()
        assert got == row, f"{got!r} instead of {row!r}: {self.said()}"

    def said(self):
        return self.log.read_text()

    def use_both(self, cluster):
        """Returns when both workers have written map output, and so have an executor that the driver knows."""
        writers = set()

        def both_have_written():
            self.expect(JOIN, JOINED)
            writers.update(name for name in HOSTS if any((cluster.folder / name).glob("storage-0/app-*/[0-9]*")))
            return writers == set(HOSTS)

        until("tasks on both workers", both_have_written)


def a_full_work_directory_is_avoided(cluster):
    with cluster.full("worker-1"), Session(cluster) as session:
        until("an exclusion", lambda: session.expect(JOIN, JOINED) or "gets no tasks" in session.said())
        assert f"No space left for {cluster.folder}/worker-1/" in session.said(), session.said()
        assert f"on {HOSTS['worker-1']}:" in session.said(), session.said()


def a_cached_table_moves_away_from_a_full_worker(cluster):
    with Session(cluster) as session:
        session.use_both(cluster)
        session.send("CACHE TABLE t")
        session.expect("SELECT count(h) FROM t", str(ROWS))
        until("an empty disk", lambda: not any((cluster.folder / "worker-1").glob("storage-0/app-*/[0-9]*")))
        with cluster.full("worker-1"):
            session.expect(JOIN, JOINED)


def a_worker_that_cannot_start_executors_is_avoided(cluster):
    with cluster.full("worker-1", inodes=True), Session(cluster) as session:
        session.expect(JOIN, JOINED)


def with_every_disk_full_the_error_names_host_and_path(cluster):
    with cluster.full("worker-1"), cluster.full("worker-2"), Session(cluster) as session:
        session.send(JOIN)
        until("an error", lambda: "SQLSTATE" in session.said())
        error = session.said().partition("[DISK_FULL]")[2]
        assert any(f"{cluster.folder / name}/" in error and f"on {host}:" in error for name, host in HOSTS.items())


def a_cut_link_is_avoided(cluster):
    with Session(cluster) as session:
        session.use_both(cluster)
        with cluster.cut():
            until("an exclusion", lambda: session.expect(JOIN, JOINED) or "gets no tasks" in session.said())
        assert all(host in session.said() for host in HOSTS.values()), session.said()


def overtake(cluster, statement, rows):
    """Runs a statement that copies t while an executor is frozen; `rows` names the copy."""
    check = f"SELECT count(*), count(DISTINCT id) FROM {rows}", f"{ROWS}\t{ROWS}"
    with Session(cluster, **{"spark.speculation": "true", "spark.speculation.quantile": "0.5"}) as session:
        session.use_both(cluster)
        (frozen,) = cluster.executors("worker-1")
        os.kill(frozen, signal.SIGSTOP)
        try:
            session.send(statement)
            session.expect(*check)
            assert cluster.executors("worker-1") == [frozen], "it was given up, not overtaken"
        finally:
            os.kill(frozen, signal.SIGCONT)
        session.use_both(cluster)
        session.expect(*check)


def speculated_tasks_write_once(cluster):
    out = cluster.folder / "out"
    overtake(cluster, f"INSERT OVERWRITE DIRECTORY '{out}' USING parquet SELECT * FROM t", f"parquet.`{out}`")
    assert not list(out.glob("_temporary*"))


def speculated_tasks_cache_once(cluster):
    overtake(cluster, "CACHE TABLE c AS SELECT id FROM t", "c")


TESTS = [
    a_full_work_directory_is_avoided,
    a_cached_table_moves_away_from_a_full_worker,
    a_worker_that_cannot_start_executors_is_avoided,
    with_every_disk_full_the_error_names_host_and_path,
    a_cut_link_is_avoided,
    speculated_tasks_write_once,
    speculated_tasks_cache_once,
]


def run_tests():
    cluster, failed = Machines(), 0
    try:
        rows = f"SELECT /*+ REPARTITION(8) */ id, xxhash64(id) AS h FROM range({ROWS})"
        cluster.run("sql", "-S", "-e", f"INSERT OVERWRITE DIRECTORY '{cluster.folder}/t' USING parquet {rows}")
        for test in TESTS:
            try:
                test(cluster)
                print(f"ok {test.__name__.replace('_', ' ')}", flush=True)
            except AssertionError as e:
                failed += 1
                print(f"not ok {test.__name__.replace('_', ' ')}: {e}", flush=True)
    finally:
        cluster.stop()
    return bool(failed)


def main():
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if sys.argv[1:] == ["--isolated"]:
        return run_tests()
    probe = "ip link add name a type veth peer name b && ip link add name c type bridge && mount -t tmpfs tmpfs /mnt"
    if subprocess.run([*ISOLATE, "sh", "-c", probe], capture_output=True, check=False).returncode:
        print("skip bad workers: namespaces with a bridge and mounts are not allowed here")
        return 0
    return subprocess.run([*ISOLATE, sys.executable, __file__, "--isolated"], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
