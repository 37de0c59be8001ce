"""HDFS and YARN with two nodes, for check_yarn.py. The ports are fixed, so it needs a network namespace of its own."""

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tarfile
import tempfile
import urllib.error
import urllib.parse
import urllib.request
import zipfile
from pathlib import Path

import servers
from harness import WAIT_S, until

NODES = ("127.0.0.2", "127.0.0.3")
DATA_NODE = NODES[1]
NODE_MIB = 4096
ADMINISTRATOR, USER = "hdfs", "tester"
# Each ResourceManager has addresses of its own for clients and masters. Only one runs at a time.
RESOURCE_MANAGERS = {"a": "127.0.0.11", "b": "127.0.0.12"}
REST = "http://127.0.0.1:8088/ws/v1/cluster"
PACKAGES = Path(sysconfig.get_path("purelib"))
GLIBC = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|util|nss_\w+))\.so")
HIDE = 'while [ "$1" != -- ]; do if [ -d "$1" ]; then mount -t tmpfs none "$1"; else mount --bind /dev/null "$1"; fi || exit; shift; done; shift; exec "$@"'  # noqa: E501

YARN_SITE = {
    "yarn.resourcemanager.resource-tracker.address": "127.0.0.1:8031",
    "yarn.resourcemanager.webapp.address": "127.0.0.1:8088",
    "yarn.resourcemanager.connect.retry-interval.ms": 500,
    "yarn.resourcemanager.nodemanagers.heartbeat-interval-ms": 100,
    "yarn.resourcemanager.recovery.enabled": "true",
    "yarn.resourcemanager.work-preserving-recovery.scheduling-wait-ms": 1000,
    "yarn.resourcemanager.scheduler.monitor.enable": "true",
    "yarn.resourcemanager.monitor.capacity.preemption.monitoring_interval": 500,
    "yarn.resourcemanager.monitor.capacity.preemption.max_wait_before_kill": 3000,
    "yarn.resourcemanager.monitor.capacity.preemption.total_preemption_per_round": 1,
    "yarn.resourcemanager.monitor.capacity.preemption.natural_termination_factor": 1,
    "yarn.cluster.max-application-priority": 10,
    "yarn.scheduler.minimum-allocation-mb": 128,
    "yarn.scheduler.maximum-allocation-mb": NODE_MIB,
    "yarn.nodemanager.resource.memory-mb": NODE_MIB,
    "yarn.nodemanager.resource.cpu-vcores": 8,
    "yarn.nodemanager.vmem-check-enabled": "false",  # NumPy's virtual memory grows with the machine's cores
    "yarn.nodemanager.disk-health-checker.enable": "false",
    "yarn.nodemanager.resource.memory.enforced": "false",  # by polling then, instead of by cgroups
}
QUEUES = {
    "root.queues": "default,spare,small,stopped",
    "root.default.capacity": 80,
    "root.spare.capacity": 10,
    "root.spare.user-limit-factor": 10,
    "root.small.capacity": 10,
    "root.small.maximum-am-resource-percent": 0.01,  # one application at a time
    "root.small.maximum-allocation-mb": 1024,
    "root.small.user-limit-factor": 10,
    "root.stopped.capacity": 0,
    "root.stopped.state": "STOPPED",
    "maximum-am-resource-percent": 0.8,
}


def enter_namespaces():
    """Every process ends with this one, whatever happens to it."""
    if os.getpid() != 1 and "SC_IN_NAMESPACE" not in os.environ:
        unshare = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        start = ["bash", "-c", 'ip link set lo up && "$@"; exit', "bash"]  # bash reaps the orphans
        os.execvpe("unshare", [*unshare, *start, sys.executable, *sys.argv], os.environ | {"SC_IN_NAMESPACE": "1"})


def class_path():
    """The ResourceManager needs Bouncy Castle, which Hadoop's client jars lack."""
    bouncy_castle = servers.jars("bouncycastle", ["org.bouncycastle:bcpkix-jdk18on:1.82"])
    return f"{servers.hadoop_jars()}/*:{bouncy_castle}/*"


def libraries_of(*programs):
    listing = subprocess.run(["ldd", *programs], capture_output=True, text=True, check=False).stdout
    return {os.path.realpath(path) for path in re.findall(r"=> (/\S+)", listing)}


def hidden_from_nodes():
    """sparkc, pyspark, and all its libraries but those of Java and of the tools that a NodeManager runs."""
    known = subprocess.check_output(["ldconfig", "-p"], text=True)
    names = re.findall(r'SC_SONAME_\w+ "(.*)"', (servers.BUILD / "gen/sonames.h").read_text())
    lazy = {os.path.realpath(re.search(rf"\s{re.escape(name)} .* => (\S+)", known)[1]) for name in names}
    tools = [f"/usr/bin/{name}" for name in ("bash", "tar", "gzip", "find", "ls", "mkdir", "ln", "cp", "id", "kill")]
    java = Path(os.path.realpath("/usr/bin/java")).parents[1]
    needed = libraries_of(*tools, "/usr/bin/mount", java / "bin/java", java / "lib/server/libjvm.so")
    own = (lazy | libraries_of(servers.BUILD / "sparkc", *lazy)) - needed
    hidden = [path for path in own if not GLIBC.match(os.path.basename(path))]
    plugins = {Path(p).with_name(name) for p in lazy if "/libsasl2." in p for name in ("sasl2", "ossl-modules")}
    return [*hidden, *filter(Path.exists, plugins), servers.BUILD / "sparkc", PACKAGES / "pyspark"]


def pack_python(path):
    """A virtual environment with the only pyspark that the nodes have. Its dependencies are the host's, and it is a
    single file, because a NodeManager without Hadoop's native library runs chmod for each file that it unpacks."""
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory)
        packages = root / PACKAGES.relative_to(sys.prefix)
        packages.mkdir(parents=True)
        (packages / "all.pth").write_text(f"pyspark.zip\n{PACKAGES}\n")
        with zipfile.PyZipFile(packages / "pyspark.zip", "w") as pyspark:
            pyspark.writepy(PACKAGES / "pyspark", filterfunc=lambda name: "/tests" not in name)
            for file in (PACKAGES / "pyspark/errors").glob("*.json"):
                pyspark.write(file, file.relative_to(PACKAGES))
        (root / "bin").mkdir()
        (root / "bin/python").symlink_to(os.path.realpath(sys.executable))
        shutil.copy(Path(sys.prefix, "pyvenv.cfg"), root)
        with tarfile.open(path, "w") as archive:
            archive.add(root, ".")


def rest(path, method="GET", body=None):
    data = json.dumps(body).encode() if body else None
    request = urllib.request.Request(
        f"{REST}/{path}{'&' if '?' in path else '?'}user.name={USER}",
        data,
        {"Content-Type": "application/json", "Accept": "application/json"},
        method=method,
    )
    with urllib.request.urlopen(request, timeout=WAIT_S) as response:
        return json.load(response)


class Cluster:
    core_site, java_flags = {}, ()  # of the daemons

    def __init__(self, root):
        self.root = Path(root)
        self.conf = self.root / "conf"  # the clients' HADOOP_CONF_DIR
        self.stack = contextlib.ExitStack()
        self.processes = {}
        self.jars = class_path()

    def __enter__(self):
        with contextlib.ExitStack() as undo:
            undo.push(self)
            self.start_resource_manager("a")
            rpc, self.http = self.stack.enter_context(servers.hdfs([DATA_NODE], ADMINISTRATOR))
            self.hdfs_url = f"hdfs://127.0.0.1:{rpc}"
            self.write_client_files()
            for host in NODES:
                self.start_node_manager(host)
            state = f"http://127.0.0.1:{self.http}/jmx?qry=Hadoop:service=NameNode,name=FSNamesystemState"
            until("a DataNode", lambda: '"NumLiveDataNodes" : 1' in (servers.responds(state) or ""), 0.3)
            self.hdfs("PUT", f"/user/{USER}", "MKDIRS", ADMINISTRATOR)
            self.hdfs("PUT", f"/user/{USER}", f"SETOWNER&owner={USER}", ADMINISTRATOR)
            self.await_nodes()
            undo.pop_all()
        return self

    def __exit__(self, *_):
        for name in list(self.processes):
            self.kill(name)
        self.stack.close()

    def write_client_files(self):
        servers.write_site(self.conf / "core-site.xml", {"fs.defaultFS": self.hdfs_url})
        hdfs = {"dfs.namenode.http-address": f"127.0.0.1:{self.http}", "dfs.replication": 1}
        servers.write_site(self.conf / "hdfs-site.xml", hdfs)
        yarn = {"ha.enabled": "true", "ha.rm-ids": "b, a"}
        yarn |= {f"hostname.{name}": host for name, host in RESOURCE_MANAGERS.items()}
        servers.write_site(self.conf / "yarn-site.xml", {f"yarn.resourcemanager.{k}": v for k, v in yarn.items()})

    # ---- daemons ----

    def start(self, name, main, settings, prefix=()):
        directory = self.root / name
        servers.write_site(directory / "core-site.xml", {"hadoop.tmp.dir": directory} | self.core_site)
        servers.write_site(directory / "hdfs-site.xml", {"dfs.client.use.datanode.hostname": "true"})
        servers.write_site(directory / "yarn-site.xml", YARN_SITE | settings)
        queues = {f"yarn.scheduler.capacity.{key}": value for key, value in QUEUES.items()}
        servers.write_site(directory / "capacity-scheduler.xml", queues)
        (directory / "log4j.properties").write_text(
            "log4j.rootLogger=INFO,c\nlog4j.appender.c=org.apache.log4j.ConsoleAppender\n"
            "log4j.appender.c.layout=org.apache.log4j.PatternLayout\n"
            "log4j.appender.c.layout.ConversionPattern=%d{ABSOLUTE} %p %m%n\n"
        )
        java = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={directory}"]
        java += [*self.java_flags, "--add-opens", "java.base/java.lang=ALL-UNNAMED", "-cp", f"{directory}:{self.jars}"]
        env = {"PATH": "/usr/sbin:/usr/bin", "AWS_EC2_METADATA_DISABLED": "true", "NO_GCE_CHECK": "true"}
        with open(directory / "log", "a") as log:
            command = [*prefix, *java, f"org.apache.hadoop.yarn.server.{main}"]
            self.processes[name] = subprocess.Popen(command, cwd=directory, env=env, stdout=log, stderr=log)

    def start_resource_manager(self, name, settings=()):
        own = {"hostname": RESOURCE_MANAGERS[name], "fs.state-store.uri": f"file://{self.root}/state", **dict(settings)}
        own = {key if key.startswith("yarn.") else f"yarn.resourcemanager.{key}": v for key, v in own.items()}
        own["yarn.node-attribute.fs-store.root-dir"] = f"file://{self.root}/attributes"  # else it is in /tmp
        self.start(name, "resourcemanager.ResourceManager", own)

    def start_node_manager(self, host):
        own = {"hostname": host, "address": f"{host}:8041", "log-dirs": self.root / "logs"}
        own["local-dirs"] = f"{self.root}/{host}/disk1,{self.root}/{host}/disk2"
        own["env-whitelist"] = "PATH,AWS_EC2_METADATA_DISABLED,NO_GCE_CHECK"
        hide = ["unshare", "--mount", "bash", "-c", HIDE, "bash", *hidden_from_nodes(), "--"]
        self.start(host, "nodemanager.NodeManager", {f"yarn.nodemanager.{k}": v for k, v in own.items()}, hide)

    def await_nodes(self):
        def are_active():
            for name, process in self.processes.items():
                assert process.poll() is None, self.log(name)[-3000:]
            with contextlib.suppress(OSError, ValueError):
                return rest("metrics")["clusterMetrics"]["activeNodes"] == len(NODES)

        until("the NodeManagers", are_active, 0.3)

    def kill(self, name):
        process = self.processes.pop(name)
        process.kill()
        process.wait(WAIT_S)

    def log(self, name):
        return (self.root / name / "log").read_text(errors="replace")

    # ---- HDFS ----

    def hdfs(self, method, path, query, user=USER):
        url = f"http://127.0.0.1:{self.http}/webhdfs/v1{urllib.parse.quote(path)}?user.name={user}&op={query}"
        with urllib.request.urlopen(urllib.request.Request(url, method=method), timeout=WAIT_S) as response:
            return response.read()

    def put(self, path, data):
        location = json.loads(self.hdfs("PUT", path, "CREATE&overwrite=true&noredirect=true"))["Location"]
        urllib.request.urlopen(urllib.request.Request(location, data, method="PUT"), timeout=WAIT_S).close()

    def entries(self, path):
        try:
            listing = json.loads(self.hdfs("GET", path, "LISTSTATUS"))
        except urllib.error.HTTPError as error:
            assert error.code == 404
            return {}
        return {entry["pathSuffix"]: entry for entry in listing["FileStatuses"]["FileStatus"]}

    # ---- applications ----

    def output(self, application, name="stdout"):
        """Of the containers of its masters, in the order of their attempts."""
        files = sorted((self.root / "logs" / application).glob(f"container_*_000001/{name}"))
        return "".join(path.read_text(errors="replace") for path in files)
