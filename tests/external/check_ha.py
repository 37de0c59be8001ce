#!/usr/bin/env python3
"""Standby masters under faults, in both recovery modes. Prints how long each takeover took. Takes names of cases.

Each master has a network namespace on a bridge, inside a user namespace. Debian's ZooKeeper server, the workers and the
applications run on the bridge's own address.
"""

import os
import re
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from deployment import Cluster, page
from harness import WAIT_S, until
from processes import run_tests
from test_rest import REST, Api

ISOLATE = ["unshare", "--user", "--map-root-user", "--net"]
HERE = "192.0.2.1"
MASTERS = ("192.0.2.2", "192.0.2.3")
URL = "spark://" + ",".join(f"{host}:7077" for host in MASTERS)
COMMON = {"spark.sparkc.ui.public": "true"}
FILESYSTEM = {**COMMON, "spark.deploy.recoveryMode": "FILESYSTEM", "spark.deploy.recoveryDirectory": "recovery"}
# Nothing listens on the first port.
ZOOKEEPER = {
    **COMMON,
    "spark.deploy.recoveryMode": "ZOOKEEPER",
    "spark.deploy.zookeeper.url": f"{HERE}:2180,{HERE}:2181",
    "spark.deploy.zookeeper.dir": "/clusters/a",
}


def sh(command):
    subprocess.run(command, shell=True, check=True, timeout=WAIT_S)


class Machine:
    def __init__(self, host):
        self.host = host
        self.port = "port" + host.rpartition(".")[2]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; read x"], **pipes)
        self.holder.stdout.readline()
        self.wrapper = ("nsenter", f"--target={self.holder.pid}", "--net")
        sh(f"ip link add name {self.port} type veth peer name eth0 netns {self.holder.pid}")
        sh(f"ip link set {self.port} up")
        for words in (f"address add {host}/24 dev eth0", "link set eth0 up", "link set lo up"):
            sh(f"{' '.join(self.wrapper)} ip {words}")
        self.connect()

    def connect(self):
        sh(f"ip link set {self.port} master bridge0")

    def disconnect(self):
        """Its packets vanish; its interface stays up."""
        sh(f"ip link set {self.port} nomaster")


class ZooKeeper:
    """A single server, or one of an ensemble of `hosts`."""

    def __init__(self, scratch, host=HERE, hosts=(), wrapper=()):
        self.scratch, self.host, self.hosts, self.wrapper = scratch, host, hosts, wrapper
        self.log = scratch.directory / f"zookeeper-{host}.log"
        self.start(f"zookeeper-{host}")

    def start(self, name):
        data = self.scratch.directory / name
        data.mkdir(exist_ok=True)
        lines = [f"dataDir={data}", f"clientPortAddress={self.host}", "clientPort=2181", "admin.enableServer=false"]
        lines += ["tickTime=2000", "initLimit=10", "syncLimit=5"]
        for number, host in enumerate(self.hosts, 1):
            lines.append(f"server.{number}={host}:2888:3888")
            if host == self.host:
                (data / "myid").write_text(str(number))
        (data / "zoo.cfg").write_text("\n".join(lines))
        java = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/zookeeper.jar"]
        with self.log.open("a") as log:
            command = [*self.wrapper, *java, "org.apache.zookeeper.server.quorum.QuorumPeerMain", data / "zoo.cfg"]
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        self.scratch.processes.append(self.process)
        if not self.hosts:
            until("ZooKeeper", self.mode, 0.2)

    def mode(self):
        """None unless it serves."""
        assert self.process.poll() is None, self.log.read_text()
        try:
            with socket.create_connection((self.host, 2181), timeout=2) as connection:
                connection.sendall(b"srvr")
                match = re.search(r"Mode: (\w+)", connection.makefile().read())
        except OSError:
            return None
        return match and match[1]

    def kill(self):
        self.process.kill()
        self.process.wait(WAIT_S)


class Stage(Cluster):
    """Two masters, two workers, a running application, a supervised driver and a queued one."""

    def __init__(self, scratch, conf):
        self.scratch, self.conf, self.url, self.workers = scratch, conf, URL, []
        self.work = scratch.directory / "work"
        self.masters = {}
        for machine in machines:
            self.start_master(machine)
        for _ in range(2):
            self.add_worker(cores=3)
        self.supervised = self.submit("--supervise", self.blocking_script())
        self.wait_for_output(self.supervised, "9\n")
        padding = os.urandom(700_000).hex()  # more than a znode holds
        self.queued = self.submit("--driver-cores", "4", self.write("queued.sql", f"SELECT 6 * 7; -- {padding}"))
        self.small = ("--master", URL, "--executor-memory", "256m", "--total-executor-cores", "1")
        self.sql = scratch.start("sql", "-S", *self.small, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.query()
        self.leader = until("a leader", lambda: self.complete(machines))
        self.applications = {a["id"] for a in page(self.masters[self.leader])["activeapps"]}
        assert len(self.applications) == 2

    def start_master(self, machine):
        arguments = ("--host", machine.host, "--port", 7077)
        self.masters[machine] = self.scratch.daemon("master", *arguments, conf=self.conf, wrapper=machine.wrapper)

    def add_worker(self, cores):
        arguments = ("--host", HERE, "--cores", cores, "--memory", "2g", "--work-dir", self.work, URL)
        self.workers.append(self.scratch.daemon("worker", *arguments))
        self.workers[-1].wait_for("registered with a master")

    def query(self):
        self.sql.stdin.write(b"SELECT count(DISTINCT id) FROM range(0, 1000, 1, 4);\n")
        assert self.sql.stdout.readline() == b"1000\n"

    def complete(self, candidates, applications=()):
        """The machine whose master grants, and has all workers and these applications."""
        for machine in candidates:
            state = page(self.masters[machine])
            running = {a["id"] for a in state["activeapps"] if a["state"] == "RUNNING"}
            if state["status"] == "ALIVE" and state["aliveworkers"] == len(self.workers) and running >= {*applications}:
                return machine
        return None

    def recover(self, name, candidates):
        """Call it at the fault. A new application starts at that moment too."""
        began = time.monotonic()
        new = self.scratch.start(
            "sql", "-S", *self.small, "-e", "SELECT count(*) FROM range(5)", stdout=subprocess.PIPE
        )
        self.query()
        self.leader = until(name, lambda: self.complete(candidates, self.applications), 0.05)
        seconds = time.monotonic() - began
        assert new.communicate(timeout=WAIT_S)[0] == b"5\n"
        print(f"# {self.conf['spark.deploy.recoveryMode']}, {name}: {seconds:.1f} s", flush=True)
        self.query()
        assert "RUNNING" in self.status(self.supervised) and self.output(self.supervised) == "9\n"
        assert "PENDING" in self.status(self.queued)
        until("three cores in use", lambda: page(self.masters[self.leader])["coresused"] == 3)

    def take_over(self, name):
        self.recover(name, [m for m in machines if m is not self.leader])

    def await_standby(self, machine):
        until("a standby", lambda: page(self.masters[machine])["status"] == "STANDBY")

    def fail_each_way(self):
        for name, signum in (("stop", signal.SIGTERM), ("kill", signal.SIGKILL)):
            old = self.leader
            self.masters[old].process.send_signal(signum)
            self.take_over(name)
            self.masters[old].process.wait(WAIT_S)
            self.start_master(old)
        old = self.leader
        self.masters[old].process.send_signal(signal.SIGSTOP)
        try:
            self.take_over("pause")
        finally:
            self.masters[old].process.send_signal(signal.SIGCONT)
        self.await_standby(old)
        old = self.leader
        old.disconnect()
        try:
            self.take_over("partition")
        finally:
            old.connect()
        self.await_standby(old)

    def finish(self):
        """The supervised driver is still restarted, and the queued one still has its files."""
        for pid, words in self.processes(self.supervised).items():
            if "guard" not in words and "executor" not in words:
                os.kill(pid, signal.SIGKILL)
        self.wait_for_output(self.supervised, "9\n9\n")
        self.release()
        self.wait_for(self.supervised, "FINISHED")
        self.add_worker(cores=5)
        self.wait_for(self.queued, "FINISHED")
        assert self.output(self.queued) == "42\n"
        self.query()
        self.sql.communicate(timeout=WAIT_S)
        assert self.sql.returncode == 0


def filesystem(scratch):
    stage = Stage(scratch, FILESYSTEM)
    stage.fail_each_way()
    stage.finish()
    until("the bundles to be removed", lambda: len(list((scratch.directory / "recovery/objects").iterdir())) == 1)


def zookeeper(scratch):
    server = ZooKeeper(scratch)
    stage = Stage(scratch, ZOOKEEPER)
    stage.fail_each_way()
    server.kill()
    for machine in machines:
        stage.await_standby(machine)
    stage.query()
    server.start(f"zookeeper-{HERE}")
    stage.recover("restart of ZooKeeper", machines)
    server.process.send_signal(signal.SIGSTOP)
    try:
        stage.await_standby(stage.leader)
    finally:
        server.process.send_signal(signal.SIGCONT)
    stage.recover("pause of ZooKeeper", machines)
    stage.finish()


def zookeeper_loses_its_data(scratch):
    """Clients that remember a later transaction than the server has are refused by it forever."""
    server = ZooKeeper(scratch)
    stage = Stage(scratch, ZOOKEEPER)
    server.kill()
    stage.await_standby(stage.leader)
    server.start("empty")
    until("a leader", lambda: stage.complete(machines, stage.applications))
    stage.query()
    assert "RUNNING" in stage.status(stage.supervised) and stage.output(stage.supervised) == "9\n"


def ensemble(scratch):
    """Each master shares its machine with a server, and that machine is cut off."""
    hosts = (*MASTERS, HERE)
    servers = {m: ZooKeeper(scratch, m.host, hosts, m.wrapper) for m in machines}
    servers[None] = ZooKeeper(scratch, HERE, hosts)
    until("a quorum", lambda: all(server.mode() for server in servers.values()), 0.2)
    url = ",".join(f"{host}:2181" for host in hosts)
    stage = Stage(scratch, {**ZOOKEEPER, "spark.deploy.zookeeper.url": url})
    for _ in machines:
        old = stage.leader
        name = f"partition together with ZooKeeper's {servers[old].mode()}"
        old.disconnect()
        try:
            stage.take_over(name)
        finally:
            old.connect()
        stage.await_standby(old)
        until("a quorum", lambda: all(server.mode() for server in servers.values()), 0.2)
    stage.finish()


def submission_api(scratch):
    """It confirms only what is stored."""
    c = Cluster(scratch, workers=0, conf={**FILESYSTEM, **REST})
    c.master.wait_for("elected leader")
    api = Api(c)
    script = scratch.directory / c.write("q.sql", "SELECT 1;")
    objects = scratch.directory / "recovery/objects"
    objects.touch()
    answer = api.create(script)
    assert not answer["success"] and "its recovery store has failed" in answer["message"], answer
    objects.unlink()
    queued, killed = (api.create(script)["submissionId"] for _ in range(2))
    assert api.post(f"kill/{killed}")["success"]
    c.master.process.kill()
    c.master = scratch.daemon("master", conf=c.conf)
    c.master.wait_for("elected leader")
    assert [d["id"] for d in page(c.master)["activedrivers"]] == [queued]
    assert Api(c).call(f"status/{killed}")["driverState"] == "KILLED"


def main():
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if sys.argv[1:2] != ["--isolated"]:
        return subprocess.run([*ISOLATE, sys.executable, __file__, "--isolated", *sys.argv[1:]], check=False).returncode
    sh("ip link set lo up && ip link add name bridge0 address 02:00:00:00:00:01 type bridge")
    sh(f"ip address add {HERE}/24 dev bridge0 && ip link set bridge0 up")
    machines.extend(Machine(host) for host in MASTERS)
    cases = (filesystem, zookeeper, zookeeper_loses_its_data, ensemble, submission_api)
    return run_tests(*(case for case in cases if case.__name__ in sys.argv[2:] or not sys.argv[2:]))


machines = []
sys.exit(main())
