"""A Kerberos realm on loopback, by MIT's KDC, with all its files in a temporary directory."""

import contextlib
import os
import subprocess
import tempfile
from pathlib import Path

import servers

NAME = "SPARKC.TEST"
CONF = """[libdefaults]
default_realm = {name}
dns_lookup_kdc = false
dns_canonicalize_hostname = false
rdns = false
udp_preference_limit = 1
[logging]
kdc = FILE:{directory}/kdc.log
[realms]
{name} = {{
kdc = 127.0.0.1:{port}
kdc_listen = 127.0.0.1:{port}
kdc_tcp_listen = 127.0.0.1:{port}
database_name = {directory}/principals
key_stash_file = {directory}/stash
}}
"""


class Realm:
    def __init__(self, directory, user):
        self.port, self.user = servers.reserved_port(), user
        self.conf, self.keytab = directory / "krb5.conf", directory / "keytab"
        self.conf.write_text(CONF.format(name=NAME, port=self.port, directory=directory))
        self.env = {"KRB5_CONFIG": str(self.conf), "KRB5_KDC_PROFILE": str(self.conf)}
        self.env["KRB5CCNAME"] = str(directory / "tickets")
        self.run("/usr/sbin/kdb5_util", "create", "-s", "-P", "test")
        for principal in (user, f"{user}/localhost", "HTTP/127.0.0.1", "HTTP/localhost"):
            self.add(principal, self.keytab)

    def run(self, *command):
        subprocess.run(command, env=os.environ | self.env, check=True, capture_output=True, timeout=servers.WAIT_S)

    def add(self, principal, keytab, *options):
        self.run("/usr/sbin/kadmin.local", "addprinc", "-randkey", *options, principal)
        self.run("/usr/sbin/kadmin.local", "ktadd", "-k", keytab, principal)

    def logins(self, principal):
        log = self.conf.with_name("kdc.log").read_text()
        return sum("ISSUE" in line and f" {principal}@{NAME} for krbtgt/" in line for line in log.splitlines())

    def kinit(self, principal):
        self.run("kinit", "-k", "-t", self.keytab, principal)

    def hadoop_settings(self):
        settings = {"hadoop.security.authentication": "kerberos", "dfs.block.access.token.enable": "true"}
        settings |= {"ignore.secure.ports.for.testing": "true", "hadoop.http.authentication.type": "kerberos"}
        settings["hadoop.http.filter.initializers"] = "org.apache.hadoop.security.AuthenticationFilterInitializer"
        settings["hadoop.http.authentication.signature.secret.file"] = self.conf
        for prefix in ("hadoop.http.authentication.kerberos", "dfs.web.authentication.kerberos"):
            settings |= {f"{prefix}.principal": "*", f"{prefix}.keytab": self.keytab}
        for role in ("namenode", "datanode"):
            settings[f"dfs.{role}.kerberos.principal"] = f"{self.user}/localhost@{NAME}"
            settings[f"dfs.{role}.keytab.file"] = self.keytab
        return settings


@contextlib.contextmanager
def realm(user):
    with tempfile.TemporaryDirectory() as directory:
        made = Realm(Path(directory), user)
        with servers.running(["/usr/sbin/krb5kdc", "-n"], made.port, **made.env):
            yield made
