"""MongoDB, Cassandra and PostgreSQL on loopback, and the JARs with which Spark reaches them.

`databases.started(SERVERS[name])` yields a server. Its reset() leaves only what the programs of connectors/ expect."""

import contextlib
import json
import socket
import struct
import subprocess
import sys
from pathlib import Path

import databases
import jvm_programs
from databases import DATABASE
from servers import WAIT_S, conda_programs, jars, other_pyspark, reserved_port, running, until

PROGRAMS = Path(__file__).resolve().with_name("connectors")
# The connector asks for a range of versions of its driver, which would not stay pinned.
MONGODB_CONNECTOR = ["org.mongodb.spark:mongo-spark-connector_2.13:10.5.0"]
MONGODB_CONNECTOR += [
    f"org.mongodb:{part}:5.1.4" for part in ("mongodb-driver-sync", "mongodb-driver-core", "bson", "bson-record-codec")
]
CASSANDRA_CONNECTOR = ["com.datastax.spark:spark-cassandra-connector_2.13:3.5.1"]
IN_SPARK = "commons-lang3", "metrics-core", "paranamer", "scala-library", "scala-parallel", "scala-reflect", "slf4j"
CASSANDRA_OPENS = "java.io java.lang java.lang.reflect java.nio java.util java.util.concurrent".split()
CASSANDRA_OPENS += "java.util.concurrent.atomic jdk.internal.misc jdk.internal.ref sun.nio.ch".split()


def mongodb_programs():
    return conda_programs("mongodb=8.0")


def cassandra_jars():
    return jars("cassandra", ["org.apache.cassandra:cassandra-all:5.0.9"])


def bson(document):
    """Of a dictionary of integers, strings and dictionaries."""
    body = b""
    for key, value in document.items():
        if isinstance(value, dict):
            kind, data = b"\x03", bson(value)
        elif isinstance(value, str):
            kind, data = b"\x02", struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0"
        else:
            kind, data = b"\x10", struct.pack("<i", value)
        body += kind + key.encode() + b"\0" + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


class Server:
    """Neither package has a shell, so the few commands that prepare a server are sent in its own protocol."""

    def __init__(self, root):
        self.root, self.port, self.stack = root, reserved_port(), contextlib.ExitStack()

    def stop(self):
        self.stack.close()

    def connect(self):
        return socket.create_connection(("127.0.0.1", self.port), WAIT_S)


class MongoDB(Server):
    """A replica set of one member, because a plain server has no change streams."""

    @staticmethod
    def client_jars():
        return sorted(jars("mongodb-connector", MONGODB_CONNECTOR, is_transitive=False).iterdir())

    def settings(self):
        """For reads only, so that a write has to get the address in another way."""
        return {"spark.mongodb.read.connection.uri": f"mongodb://127.0.0.1:{self.port}"}

    def start(self):
        command = [mongodb_programs() / "mongod", f"--dbpath={self.root}", "--bind_ip=127.0.0.1", f"--port={self.port}"]
        command += ["--nounixsocket", "--replSet=test", "--oplogSize=256", "--wiredTigerCacheSizeGB=0.5"]
        self.stack.enter_context(running(command, self.port))
        self.command("admin", replSetInitiate={})
        until("a primary", lambda: b"isWritablePrimary\0\x01" in self.command("admin", hello=1), 0.1)

    def command(self, database, **document):
        """Sends an OP_MSG, and returns the bytes of the reply."""
        body = bson(document | {"$db": database})
        with self.connect() as connection, connection.makefile("rb") as replies:
            connection.sendall(struct.pack("<5iB", 21 + len(body), 1, 0, 2013, 0, 0) + body)
            reply = replies.read(int.from_bytes(replies.read(4), "little") - 4)
        assert b"\x01ok\0" + struct.pack("<d", 1) in reply, reply
        return reply

    def reset(self):
        self.command(DATABASE, dropDatabase=1)


class Cassandra(Server):
    STARTUP, QUERY, ERROR = 1, 7, 0

    @staticmethod
    def client_jars():
        found = sorted(jars("cassandra-connector", CASSANDRA_CONNECTOR).iterdir())
        return [jar for jar in found if not jar.name.startswith(IN_SPARK)]

    def settings(self):
        return {"spark.cassandra.connection.host": "127.0.0.1", "spark.cassandra.connection.port": self.port}

    def start(self):
        gossip = reserved_port()
        seeds = [{"seeds": f"127.0.0.1:{gossip}"}]
        settings = {
            "listen_address": "127.0.0.1",
            "rpc_address": "127.0.0.1",
            "storage_port": gossip,
            "native_transport_port": self.port,
            "seed_provider": [{"class_name": "org.apache.cassandra.locator.SimpleSeedProvider", "parameters": seeds}],
            "endpoint_snitch": "SimpleSnitch",
            "partitioner": "Murmur3Partitioner",
            "num_tokens": 4,
            "initial_token": ",".join(str(n << 61) for n in (-3, -1, 1, 3)),  # random ones give other partitions
            "commitlog_sync": "periodic",
            "commitlog_sync_period": "10s",
            "auto_snapshot": False,
        }
        settings |= {f"{kind}request_timeout": "120s" for kind in ("", "read_", "range_", "write_")}
        (self.root / "cassandra.yaml").write_text(json.dumps(settings))
        (self.root / "logback.xml").write_text(
            '<configuration><appender name="out" class="ch.qos.logback.core.ConsoleAppender">'
            "<encoder><pattern>%m%n</pattern></encoder></appender>"
            '<root level="WARN"><appender-ref ref="out"/></root></configuration>'
        )
        properties = [f"storagedir={self.root}", "skip_wait_for_gossip_to_settle=0", "ring_delay_ms=0"]
        properties += ["unsafesystem=true", "skip_sync=true"]
        command = ["java", "-Xmx1g", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={self.root}", "-Dcassandra-foreground=yes"]
        command += [f"-Dcassandra.{setting}" for setting in properties]
        command += [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in CASSANDRA_OPENS]
        command += [f"-javaagent:{next(cassandra_jars().glob('jamm-*'))}", "-cp", f"{self.root}:{cassandra_jars()}/*"]
        self.stack.enter_context(running([*command, "org.apache.cassandra.service.CassandraDaemon"], self.port))

    def cql(self, statements):
        """Runs them at consistency ONE, in version 4 of the native protocol."""
        frames = [(self.STARTUP, b"\0\x01\0\x0bCQL_VERSION\0\x053.0.0")]
        for text in filter(bytes.strip, statements.encode().split(b";")):
            frames.append((self.QUERY, struct.pack(f">i{len(text)}sHB", len(text), text, 1, 0)))
        header = struct.Struct(">BBhBi")
        with self.connect() as connection, connection.makefile("rb") as replies:
            for opcode, body in frames:
                connection.sendall(header.pack(4, 0, 0, opcode, len(body)) + body)
                *_, answer, length = header.unpack(replies.read(header.size))
                reply = replies.read(length)
                assert answer != self.ERROR, (body, reply)

    def reset(self):
        self.cql((PROGRAMS / "cassandra.cql").read_text())


class PostgreSQL(databases.PostgreSQL):
    @staticmethod
    def client_jars():
        return [jar for jar in map(Path, databases.driver_jars().split(":")) if jar.name.startswith("postgresql")]

    def settings(self):
        """Otherwise sparkc would take its own client. Spark ignores the setting."""
        return {"spark.sparkc.jdbc.client": "jar"}

    def reset(self):
        self.sql((PROGRAMS / "postgresql.sql").read_text())


SERVERS = {"mongodb": MongoDB, "cassandra": Cassandra, "postgresql": PostgreSQL}


def oldest_spark():
    return other_pyspark("pyspark==4.0.4") / "pyspark"


def install():
    oldest_spark()
    databases.driver_jars()
    mongodb_programs()
    cassandra_jars()
    for kind in SERVERS.values():
        kind.client_jars()


def submit_options(server):
    settings = {"spark.ui.enabled": "false", "spark.sql.shuffle.partitions": 2} | server.settings()
    return ["--jars", ",".join(map(str, server.client_jars())), *(f"--conf={k}={v}" for k, v in settings.items())]


def environment(directory):
    """In UTC, a wrong conversion of dates and times would not show."""
    own = {"PYSPARK_PYTHON": sys.executable, "LC_ALL": "C.UTF-8", "TZ": "America/Los_Angeles"}
    return jvm_programs.environment(directory) | own


def submit(engine, master, server, directory, *arguments, deadline_s=2 * WAIT_S):
    """Returns the completed process. It runs in a subdirectory that is named after the engine."""
    (cwd := directory / engine).mkdir(exist_ok=True)
    command = [*jvm_programs.SUBMIT[engine], "--master", master, *submit_options(server), *map(str, arguments)]
    env = environment(directory)
    return subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True, timeout=deadline_s)
