"""The Hive metastore that PySpark carries. It listens on every address, so it needs a network namespace."""

import contextlib
import socket
import tempfile
from pathlib import Path

import kdc
import pyspark
import servers
from ports import reserved_port

JARS = Path(pyspark.__file__).parent / "jars"
LOG = "rootLogger.level=warn\nrootLogger.appenderRef.c.ref=c\nappender.c.type=Console\nappender.c.name=c\n"


@contextlib.contextmanager
def metastore(warehouse, settings=None, flags=()):
    """Yields the port."""
    assert len(socket.if_nameindex()) == 1, "run this with make interop, which takes the network away"
    port = reserved_port()
    defaults = {
        "datanucleus.connectionPoolingType": "DBCP",  # PySpark lacks the default
        "datanucleus.schema.autoCreateAll": "true",
        "hive.metastore.schema.verification": "false",
        "hive.metastore.server.min.threads": 4,
        "hive.metastore.warehouse.dir": f"file://{warehouse}",
    }
    with tempfile.TemporaryDirectory() as conf:
        servers.write_site(Path(conf, "hive-site.xml"), defaults | (settings or {}))
        servers.write_site(Path(conf, "core-site.xml"), settings or {})
        Path(conf, "log4j2.properties").write_text(LOG)
        command = ["java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dderby.system.durability=test"]
        command += [*flags, f"-Dlog4j.configurationFile={conf}/log4j2.properties", "-cp", f"{conf}:{JARS}/*"]
        command += [Path(__file__).with_name("MetastoreServer.java"), "-p", str(port)]
        with servers.running(command, port, LC_ALL="C.UTF-8"):
            yield port


@contextlib.contextmanager
def with_kerberos(realm, warehouse, protections):
    """Yields the settings of a client."""
    realm.add("hive/localhost", realm.keytab)
    shared = {"hive.metastore.sasl.enabled": "true", "hive.metastore.kerberos.principal": f"hive/_HOST@{kdc.NAME}"}
    own = {"hive.metastore.kerberos.principal": f"hive/localhost@{kdc.NAME}", "hadoop.rpc.protection": protections}
    own |= {"hive.metastore.kerberos.keytab.file": realm.keytab, "hadoop.security.authentication": "kerberos"}
    own |= {"hadoop.proxyuser.hive.hosts": "*", "hadoop.proxyuser.hive.groups": "*"}
    with metastore(warehouse, shared | own, [f"-Djava.security.krb5.conf={realm.conf}"]) as port:
        yield shared | {"hive.metastore.uris": f"thrift://localhost:{port}"}
