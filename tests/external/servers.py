"""Installs storage servers in the cache that builds share and runs them on loopback."""

import contextlib
import fcntl
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
from harness import WAIT_S, cache_directory, until
from ports import reserved_port

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
SERVERS = cache_directory(BUILD) / "servers"
INSTALL_DEADLINE_S = int(os.environ.get("SC_INSTALL_DEADLINE", 900))
S3_KEY, S3_SECRET = "testkey", "testsecret"
AZURE_ACCOUNT, AZURE_KEY = "test", "dGVzdGtleQ=="
HADOOP_ARTIFACTS = [f"org.apache.hadoop:hadoop-client-{part}:3.5.0" for part in ("minicluster", "api", "runtime")]
HADOOP_ARTIFACTS.append("org.slf4j:slf4j-reload4j:1.7.36")
DELTA_ARTIFACT, DELTA_PYSPARK = "io.delta:delta-spark_2.13:4.4.1", "pyspark==4.2.0"
ICEBERG_ARTIFACT, ICEBERG_PYSPARK = "org.apache.iceberg:iceberg-spark-runtime-4.1_2.13:1.12.0", "pyspark==4.1.1"


def installed(program, *command, **env):
    """Returns SERVERS / program, after running the command unless the same one has completed before."""
    path, mark = SERVERS / program, SERVERS / f"{program.replace('/', '-')}.installed"
    text = " ".join(map(str, command))

    def is_installed():
        return path.exists() and mark.exists() and mark.read_text() == text

    if is_installed():
        return path
    if not shutil.which(command[0]):
        sys.exit(f"{command[0]} is needed to install {path.name}")
    if len(socket.if_nameindex()) == 1:
        sys.exit(f"{program} cannot be installed without a network: add it to tests/external/install.py")
    SERVERS.mkdir(parents=True, exist_ok=True)
    with mark.open("a") as file:
        fcntl.flock(file, fcntl.LOCK_EX)  # another build may be at it, within the same deadline
        if not is_installed():
            file.truncate(0)
            variables = os.environ | env
            subprocess.run(command, check=True, env=variables, stdout=subprocess.DEVNULL, timeout=INSTALL_DEADLINE_S)
            file.write(text)
    return path


def keyed(name, text):
    """The name of a directory whose content follows from the text."""
    return f"{name}-{hashlib.sha256(text.encode()).hexdigest()[:16]}"


def jars(name, artifacts, is_transitive=True):
    """The directory with these Maven artifacts and, if `is_transitive`, what they need at run time."""
    directory = SERVERS / keyed(name, " ".join(artifacts))
    directory.mkdir(parents=True, exist_ok=True)
    alone = "<exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>"
    element = "<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version>"
    element += f"{'' if is_transitive else alone}</dependency>"
    (directory / "pom.xml").write_text(
        "<project><modelVersion>4.0.0</modelVersion><groupId>t</groupId><artifactId>t</artifactId><version>1</version>"
        f"<dependencies>{''.join(element.format(*a.split(':')) for a in artifacts)}</dependencies></project>"
    )
    copy = ("dependency:copy-dependencies", "-DincludeScope=runtime", f"-DoutputDirectory={directory}/lib")
    return installed(f"{directory.name}/lib", "mvn", "-q", "-f", directory / "pom.xml", *copy)


def avro_jar(version):
    """PySpark does not include the Avro data source."""
    copy = (f"-Dartifact=org.apache.spark:spark-avro_2.13:{version}", f"-DoutputDirectory={SERVERS}/avro")
    return installed(f"avro/spark-avro_2.13-{version}.jar", "mvn", "-q", "dependency:copy", *copy)


def delta_class_path():
    lib = jars("delta", [DELTA_ARTIFACT])
    return ":".join(str(jar) for jar in sorted(lib.iterdir()) if jar.name.startswith(("delta-", "unitycatalog-")))


def s3a_class_path():
    """For the Hadoop of delta_pyspark."""
    return f"{jars('s3a', ['org.apache.hadoop:hadoop-aws:3.5.0'])}/*"


def other_pyspark(requirement):
    """A directory for PYTHONPATH. The dependencies are those of the interpreter."""
    name = keyed("pyspark", requirement)
    pip = ("/usr/bin/python3", "-m", "pip", "install", "-q", "--upgrade", f"--target={SERVERS / name}")
    return installed(name, *pip, "--no-deps", requirement)


def delta_pyspark():
    """The release of Spark that Delta Lake is built for."""
    return other_pyspark(DELTA_PYSPARK)


def iceberg_class_path():
    return ":".join(map(str, sorted(jars("iceberg", [ICEBERG_ARTIFACT]).glob("iceberg-spark-runtime-*"))))


def iceberg_pyspark():
    """The release of Spark that Iceberg is built for."""
    return other_pyspark(ICEBERG_PYSPARK)


def image_wheels():
    """The directory with the packages of the Python image."""
    lines = (ROOT / "packaging/image/requirements.txt").read_text().splitlines()
    packages = [line for line in lines if not line.startswith("#")]
    wheel = ("/usr/bin/python3", "-m", "pip", "wheel", "-q", "--no-deps", f"--wheel-dir={SERVERS}/image-wheels")
    return installed("image-wheels", *wheel, *packages)


def listens(port, host="127.0.0.1"):
    with socket.socket() as s:
        return s.connect_ex((host, port)) == 0


def responds(url):
    """Returns the body of a successful response, or "ok" for an empty one; otherwise None."""
    with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=WAIT_S) as response:
        return response.read().decode() or "ok"


@contextlib.contextmanager
def running(command, port, host="127.0.0.1", **env):
    with tempfile.TemporaryDirectory() as directory, open(f"{directory}/log", "w") as log:
        process = subprocess.Popen(command, cwd=directory, env=os.environ | env, stdout=log, stderr=log)
        try:
            until(f"{command[0]} to listen", lambda: process.poll() is not None or listens(port, host), 0.1)
            assert process.poll() is None, re.sub(r"\n\tat .*", "", Path(log.name).read_text())[-3000:]
            yield port
        finally:
            process.kill()
            process.wait(WAIT_S)


def conda_programs(requirement):
    """The directory with the programs of this package of conda-forge."""
    name = requirement.replace("=", "-")
    return installed(
        f"{name}/bin", "micromamba", "create", "-y", "-p", SERVERS / name, "-c", "conda-forge", requirement
    )


def minio_program():
    install = ("micromamba", "create", "-y", "-p", SERVERS / "minio", "-c", "conda-forge", "minio-server")
    return installed("minio/bin/minio", *install)


def minio(certificates="certs", host="127.0.0.1"):
    """Yields the port. It speaks TLS if `certificates` holds public.crt and private.key."""
    port = reserved_port()
    command = [minio_program(), "server", "--address", f"{host}:{port}"]
    quiet = dict.fromkeys(("MINIO_UPDATE", "MINIO_BROWSER", "MINIO_CALLHOME_ENABLE"), "off")
    user = {"MINIO_ROOT_USER": S3_KEY, "MINIO_ROOT_PASSWORD": S3_SECRET, "MINIO_SITE_REGION": "us-east-1"}
    return running([*command, "--certs-dir", certificates, "data"], port, host, **quiet, **user)


def seaweedfs_program():
    install = ("micromamba", "create", "-y", "-p", SERVERS / "seaweedfs", "-c", "conda-forge", "seaweedfs=4.18")
    return installed("seaweedfs/bin/weed", *install)


@contextlib.contextmanager
def seaweedfs():
    """Yields the ports of its S3 and of its Iceberg REST catalog."""
    flags = [f"{part}.port{kind}" for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")]
    ports = {flag: reserved_port() for flag in [*flags, "s3.port.iceberg"]}
    user = {"name": "test", "credentials": [{"accessKey": S3_KEY, "secretKey": S3_SECRET}], "actions": ["Admin"]}
    with tempfile.NamedTemporaryFile("w") as users:
        json.dump({"identities": [user]}, users)
        users.flush()
        command = [seaweedfs_program(), "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3"]
        command += ["-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=100"]
        command += [f"-s3.config={users.name}", *(f"-{flag}={port}" for flag, port in ports.items())]
        with running(command, ports["s3.port.iceberg"]):
            until("SeaweedFS to serve S3", lambda: listens(ports["s3.port"]), 0.1)
            yield ports["s3.port"], ports["s3.port.iceberg"]


def azurite_program():
    install = ("npm", "install", "--ignore-scripts", "--prefix", SERVERS / "azurite", "azurite@3.37.0")
    return installed("azurite/node_modules/.bin/azurite-blob", *install)


def azurite():
    port = reserved_port()
    command = [azurite_program(), "--blobHost", "127.0.0.1"]
    command += ["--blobPort", str(port), "--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck"]
    return running([*command, "--silent"], port, AZURITE_ACCOUNTS=f"{AZURE_ACCOUNT}:{AZURE_KEY}")


def fake_gcs_program():
    install = ("go", "install", "github.com/fsouza/fake-gcs-server@v1.56.1")
    return installed("gcs/fake-gcs-server", *install, GOBIN=str(SERVERS / "gcs"), CGO_ENABLED="0")


def fake_gcs():
    port = reserved_port()
    command = [fake_gcs_program(), "-scheme", "http", "-host", "127.0.0.1", "-port", str(port), "-backend", "memory"]
    return running([*command, "-public-host", f"127.0.0.1:{port}", "-external-url", f"http://127.0.0.1:{port}"], port)


def hadoop_jars():
    return jars("hadoop", HADOOP_ARTIFACTS)


def write_site(path, settings):
    path.parent.mkdir(parents=True, exist_ok=True)
    properties = "".join(f"<property><name>{k}</name><value>{v}</value></property>\n" for k, v in settings.items())
    path.write_text(f"<configuration>\n{properties}</configuration>\n")


@contextlib.contextmanager
def hdfs(hosts, user, realm=None, more=None, tls=None):
    """Yields the NameNode's RPC and HTTP ports. A DataNode runs on each of `hosts`, which are loopback addresses.
    `more` are settings of all of them, and `tls` those of ssl-server.xml."""
    secure = (realm.hadoop_settings() if realm else {}) | (more or {})
    rpc, http = reserved_port(), reserved_port()
    with tempfile.TemporaryDirectory() as root, contextlib.ExitStack() as stack:

        def java(name, main, settings):
            directory = Path(root, name)
            core = {"fs.defaultFS": f"hdfs://127.0.0.1:{rpc}", "hadoop.tmp.dir": directory, **secure}
            write_site(directory / "core-site.xml", core)
            write_site(directory / "hdfs-site.xml", {"dfs.replication": 1, **secure, **settings})
            write_site(directory / "ssl-server.xml", tls or {})
            flags = ("-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={directory}")
            flags += (f"-DHADOOP_USER_NAME={user}", *([f"-Djava.security.krb5.conf={realm.conf}"] if realm else []))
            return ["java", *flags, "-cp", f"{directory}:{hadoop_jars()}/*", f"org.apache.hadoop.hdfs.server.{main}"]

        settings = {
            "dfs.namenode.http-address": f"127.0.0.1:{http}",
            "dfs.namenode.datanode.registration.ip-hostname-check": "false",
        }
        namenode = java("namenode", "namenode.NameNode", settings)
        subprocess.run([*namenode, "-format"], check=True, capture_output=True, timeout=WAIT_S)
        stack.enter_context(running(namenode, rpc))
        for host in hosts:
            port = reserved_port()
            settings = {f"dfs.datanode.{k}": f"{host}:0" for k in ("ipc.address", "http.address")}
            # The NameNode takes a DataNode's address from the connection, which on loopback comes from 127.0.0.1.
            settings |= {"dfs.datanode.address": f"{host}:{port}", "dfs.datanode.hostname": host}
            settings |= {"dfs.client.use.datanode.hostname": "true", "dfs.datanode.use.datanode.hostname": "true"}
            stack.enter_context(running(java(host, "datanode.DataNode", settings), port, host))
        yield rpc, http
