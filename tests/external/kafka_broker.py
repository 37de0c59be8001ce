"""Kafka on loopback: a broker with a listener for each security protocol, or a cluster of three."""

import contextlib
import subprocess
import tempfile
from pathlib import Path

from servers import WAIT_S, jars, listens, reserved_port, running, until

BROKER = ["org.apache.kafka:kafka_2.13:4.4.0", "org.slf4j:slf4j-simple:1.7.36"]
PROTOCOLS = ("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL")
USER, PASSWORD = "ann", "hunter2"
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk"


def java(heap):
    return ["java", f"-Xmx{heap}", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{broker_jars()}/*"]


def broker_jars():
    return jars("kafka", BROKER)


def spark_connector(version):
    """The class path of Spark's connector."""
    lib = jars("kafka-connector", [f"org.apache.spark:spark-sql-kafka-0-10_2.13:{version}"])
    return ":".join(str(jar) for jar in lib.iterdir() if "kafka" in jar.name or "commons-pool2" in jar.name)


def make_certificate(root):
    """One self-signed certificate serves the broker and its clients: as cert.pem, both.pem and both.p12. Another client
    has one that it has signed through an intermediate: chain.pem and client-key.pem, or chain.p12."""

    def openssl(arguments):
        subprocess.run(["openssl", *arguments.split()], cwd=root, check=True, capture_output=True, timeout=WAIT_S)

    def join(name, *parts):
        (root / name).write_text("".join((root / part).read_text() for part in parts))

    create, export = "req -x509 -newkey rsa:2048 -nodes", f"pkcs12 -export -passout pass:{PASSWORD}"
    openssl(f"{create} -keyout key.pem -out cert.pem -subj /CN=test -addext subjectAltName=DNS:localhost")
    openssl(f"{export} -in cert.pem -inkey key.pem -out both.p12")
    join("both.pem", "key.pem", "cert.pem")
    openssl(f"{create} -keyout middle-key.pem -out middle.pem -subj /CN=middle -CA cert.pem -CAkey key.pem")
    openssl(f"{create} -keyout client-key.pem -out client.pem -subj /CN=client -CA middle.pem -CAkey middle-key.pem")
    join("chain.pem", "client.pem", "middle.pem")
    openssl(f"{export} -in chain.pem -inkey client-key.pem -out chain.p12")


def properties(root, ports, controller, more):
    settings = {
        "process.roles": "broker,controller",
        "node.id": 1,
        "controller.quorum.voters": f"1@127.0.0.1:{controller}",
        "controller.listener.names": "CONTROLLER",
        "listeners": ",".join(f"{p}://127.0.0.1:{port}" for p, port in (ports | {"CONTROLLER": controller}).items()),
        "advertised.listeners": ",".join(f"{p}://localhost:{port}" for p, port in ports.items()),
        "listener.security.protocol.map": ",".join(f"{p}:{p}" for p in ports) + ",CONTROLLER:PLAINTEXT",
        "log.dirs": root / "data",
        "log.cleaner.backoff.ms": 100,
        "log.cleaner.dedupe.buffer.size": 4 << 20,
        "offsets.topic.replication.factor": 1,
        "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1,
        "transaction.state.log.num.partitions": 1,
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": root / "both.pem",
        "ssl.truststore.type": "PEM",
        "ssl.truststore.location": root / "cert.pem",
        "listener.name.ssl.ssl.client.auth": "required",
        "listener.name.sasl_ssl.ssl.enabled.protocols": "TLSv1.2",
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
    }
    for listener in ("sasl_plaintext", "sasl_ssl"):
        settings[f"listener.name.{listener}.plain.sasl.jaas.config"] = f'{PLAIN} user_{USER}="{PASSWORD}";'
        settings[f"listener.name.{listener}.scram-sha-512.sasl.jaas.config"] = f"{SCRAM};"
    return "".join(f"{key}={value}\n" for key, value in (settings | more).items())


class Broker:
    """.addresses has the address of each protocol, and .root the certificates."""

    def __init__(self, root, stack, settings, plain_port=None):
        self.root, self.stack = root, stack
        self.ports = {protocol: reserved_port() for protocol in PROTOCOLS}
        self.ports["PLAINTEXT"] = plain_port or self.ports["PLAINTEXT"]
        self.addresses = {protocol: f"localhost:{port}" for protocol, port in self.ports.items()}
        self.file = root / "server.properties"
        self.java = java("512m")
        make_certificate(root)
        self.file.write_text(properties(root, self.ports, reserved_port(), settings))
        command = [*self.java, "kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", self.file]
        command += ["--add-scram", f"SCRAM-SHA-512=[name={USER},password={PASSWORD}]"]
        subprocess.run(command, check=True, capture_output=True, timeout=WAIT_S)

    def start(self):
        self.stack.enter_context(running([*self.java, "kafka.Kafka", self.file], self.ports["PLAINTEXT"]))

    def kill(self):
        self.stack.close()


@contextlib.contextmanager
def broker(settings=None, plain_port=None):
    """A fixed port is for a test that has a network of its own."""
    with tempfile.TemporaryDirectory() as root, contextlib.ExitStack() as stack:
        server = Broker(Path(root), stack, settings or {}, plain_port)
        server.start()
        yield server


class Node:
    """A broker and controller of a cluster whose topics have three replicas."""

    def __init__(self, root, number, controllers):
        self.port, self.process = reserved_port(), None
        self.file, self.log = root / f"{number}.properties", root / f"{number}.log"
        settings = {
            "process.roles": "broker,controller",
            "node.id": number,
            "controller.quorum.voters": ",".join(f"{i}@127.0.0.1:{port}" for i, port in enumerate(controllers)),
            "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controllers[number]}",
            "log.dirs": root / str(number),
            "log.cleaner.dedupe.buffer.size": 4 << 20,
            "auto.create.topics.enable": "false",
            "default.replication.factor": 3,
            "min.insync.replicas": 2,
            "leader.imbalance.check.interval.seconds": 2,  # leaders move back, too
        }
        self.file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        command = [*java("256m"), "kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", self.file]
        subprocess.run(command, check=True, capture_output=True, timeout=WAIT_S)

    def start(self):
        with self.log.open("w") as log:
            self.process = subprocess.Popen([*java("256m"), "kafka.Kafka", self.file], stdout=log, stderr=log)

    def wait(self):
        until("the broker to listen", lambda: self.process.poll() is not None or listens(self.port), 0.1)
        assert self.process.poll() is None, self.log.read_text()[-3000:]

    def stop(self, is_orderly=False):
        if self.process:
            self.process.terminate() if is_orderly else self.process.kill()
            self.process.wait(WAIT_S)


@contextlib.contextmanager
def cluster():
    """Yields the nodes."""
    with tempfile.TemporaryDirectory() as root, contextlib.ExitStack() as stack:
        controllers = [reserved_port() for _ in range(3)]
        nodes = [Node(Path(root), number, controllers) for number in range(3)]
        for node in nodes:
            stack.callback(node.stop)
            node.start()
        for node in nodes:
            node.wait()
        yield nodes
