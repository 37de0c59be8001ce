"""A KDC, YARN with one node, and two clusters of HDFS, for check_kerberos.py. It needs a network namespace of its own.

The first HDFS has TLS, and tokens that last. The tokens of the second expire within a test.
"""

import contextlib
import json
import os
import subprocess

import kdc
import servers
import yarn_cluster
from harness import WAIT_S, until
from yarn_cluster import ADMINISTRATOR, DATA_NODE, NODES, PACKAGES, USER, rest

BRIEF_USER, BRIEF_TICKET_S = "brief", 20
TOKEN_RENEWAL_S, TOKEN_MAXIMUM_S = 20, 30
PROTECTIONS = "privacy,integrity,authentication"
HTTPS = "127.0.0.1:9871"
YARN = f"yarn/localhost@{kdc.NAME}"


class Hdfs:
    def __init__(self, realm, rpc, http):
        self.realm, self.url, self.http = realm, f"hdfs://127.0.0.1:{rpc}", f"127.0.0.1:{http}"

    def curl(self, *words):
        command = ["curl", "-s", "--negotiate", "-u:", *words]
        return subprocess.check_output(command, env=os.environ | self.realm.env, text=True, timeout=WAIT_S)

    def ask(self, method, path, query):
        """As the administrator."""
        return json.loads(self.curl("-X", method, f"http://{self.http}/webhdfs/v1{path}?op={query}") or "{}")

    def entries(self, path):
        listing = self.ask("GET", path, "LISTSTATUS").get("FileStatuses", {"FileStatus": []})
        return {entry["pathSuffix"]: entry for entry in listing["FileStatus"]}

    def accepts(self, token):
        return "FileStatus" in (
            servers.responds(f"http://{self.http}/webhdfs/v1/?op=LISTSTATUS&delegation={token}") or ""
        )

    def prepare(self):
        state = f"http://{self.http}/jmx?qry=Hadoop:service=NameNode,name=FSNamesystemState"
        until("a DataNode", lambda: '"NumLiveDataNodes" : 1' in self.curl(state), 0.3)
        for user in (USER, BRIEF_USER):
            self.ask("PUT", f"/user/{user}", "MKDIRS")
            self.ask("PUT", f"/user/{user}", f"SETOWNER&owner={user}")


class Cluster(yarn_cluster.Cluster):
    def __enter__(self):
        with contextlib.ExitStack() as undo:
            undo.push(self)
            self.start_realm()
            self.start_yarn()
            brief = {"renew-interval": TOKEN_RENEWAL_S * 1000, "max-lifetime": TOKEN_MAXIMUM_S * 1000}
            self.brief = self.start_hdfs({f"dfs.namenode.delegation.token.{k}": v for k, v in brief.items()})
            https = {"dfs.http.policy": "HTTP_AND_HTTPS", "dfs.namenode.https-address": HTTPS}
            self.main = self.start_hdfs(https, self.make_certificate())
            self.write_client_files()
            self.brief.prepare()
            self.main.prepare()
            self.await_nodes()
            undo.pop_all()
        return self

    def start_realm(self):
        """The users' keytab has another principal first, which must not become the identity."""
        self.realm = realm = self.stack.enter_context(kdc.realm(ADMINISTRATOR))
        self.keytab = self.root / "users.keytab"
        realm.add(YARN, realm.keytab)
        realm.add("stranger", self.keytab)
        realm.add(USER, self.keytab)
        realm.add(BRIEF_USER, self.keytab, "-maxlife", f"{BRIEF_TICKET_S}s")
        realm.kinit(ADMINISTRATOR)
        self.java_flags = (f"-Djava.security.krb5.conf={realm.conf}",)
        self.core_site = {"hadoop.security.authentication": "kerberos", "hadoop.rpc.protection": PROTECTIONS}
        self.core_site["dfs.namenode.kerberos.principal"] = f"{ADMINISTRATOR}/localhost@{kdc.NAME}"

    def make_certificate(self):
        store, self.certificate = self.root / "keystore", self.root / "certificate.pem"
        keytool = ["keytool", "-keystore", store, "-storepass", "password", "-alias", "hdfs"]
        names = f"san=dns:localhost,ip:127.0.0.1,ip:{DATA_NODE}"
        for words in (
            ("-genkeypair", "-keyalg", "EC", "-dname", "CN=hdfs", "-ext", names),
            ("-exportcert", "-rfc", "-file", self.certificate),
        ):
            subprocess.run([*keytool, *words], check=True, capture_output=True, timeout=WAIT_S)
        own = {"location": store, "password": "password", "keypassword": "password"}
        return {f"ssl.server.keystore.{key}": value for key, value in own.items()}

    def start_hdfs(self, settings, tls=None):
        daemons = servers.hdfs([DATA_NODE], ADMINISTRATOR, self.realm, self.core_site | settings, tls)
        return Hdfs(self.realm, *self.stack.enter_context(daemons))

    def start_yarn(self, protections=PROTECTIONS):
        common = {"hadoop.rpc.protection": protections, "yarn.resourcemanager.recovery.enabled": "false"}
        for role in ("resourcemanager", "nodemanager"):
            common |= {f"yarn.{role}.principal": YARN, f"yarn.{role}.keytab": self.realm.keytab}
        own = {"yarn.resourcemanager.hostname": "127.0.0.1"}
        own["yarn.node-attribute.fs-store.root-dir"] = f"file://{self.root}/attributes"
        self.start("manager", "resourcemanager.ResourceManager", common | own)
        own = {"hostname": NODES[0], "address": f"{NODES[0]}:8041", "log-dirs": self.root / "logs"}
        own |= {"local-dirs": self.root / "disk", "admin-env": f"KRB5_CONFIG={self.realm.conf}"}
        hidden = [path for path in yarn_cluster.hidden_from_nodes() if path != PACKAGES / "pyspark"]
        hide = ["unshare", "--mount", "bash", "-c", yarn_cluster.HIDE, "bash", *hidden, "--"]
        self.start(
            "node", "nodemanager.NodeManager", common | {f"yarn.nodemanager.{k}": v for k, v in own.items()}, hide
        )

    def await_nodes(self):
        def is_active():
            for name, process in self.processes.items():
                assert process.poll() is None, self.log(name)[-3000:]
            with contextlib.suppress(OSError, ValueError):
                return rest("metrics")["clusterMetrics"]["activeNodes"] == 1

        until("the NodeManager", is_active, 0.3)

    def restart_yarn(self, protections):
        for name in list(self.processes):
            self.kill(name)
        self.start_yarn(protections)
        self.await_nodes()

    def write_client_files(self):
        core = {"fs.defaultFS": self.main.url, "hadoop.security.authentication": "kerberos"}
        servers.write_site(self.conf / "core-site.xml", core)
        hdfs = {"dfs.replication": 1, "dfs.http.policy": "HTTP_AND_HTTPS", "dfs.namenode.https-address": HTTPS}
        hdfs |= {f"dfs.namenode.http-address.{h.url.removeprefix('hdfs://')}": h.http for h in (self.main, self.brief)}
        servers.write_site(self.conf / "hdfs-site.xml", hdfs)
        yarn = {"hostname": "localhost", "principal": f"yarn/_HOST@{kdc.NAME}"}
        servers.write_site(self.conf / "yarn-site.xml", {f"yarn.resourcemanager.{k}": v for k, v in yarn.items()})
