#!/usr/bin/env python3
"""PyHive, beeline and Hive's JDBC driver against sparkc's Thrift server and Spark's; beeline with TLS and Kerberos.
It takes the names of some of its checks. check_dbt.py has dbt."""

import contextlib
import functools
import os
import re
import subprocess
import sys
from pathlib import Path

import servers  # isort: skip (it finds tests/support)
import hiveserver_scenarios as recorded
import kdc
import spark_thrift_server as spark
import storage_cases as cases
from hiveserver import TRANSPORTS, V10, request
from pyhive import hive
from thrift_server import certificate, thrift_server, token

WORK = Path(cases.STATE.name)
STACK = contextlib.ExitStack()
SCRIPT = f"""{recorded.TYPES};
CREATE TABLE days (day DATE COMMENT 'a; b', n INT) USING parquet;
INSERT INTO days VALUES (DATE'2024-02-29', ${{n}});
SELECT * FROM days;
SELECT * FROM nope;
!tables
!columns days
DESCRIBE days;
DROP TABLE days;
"""
LARGE = "SELECT current_user(), repeat('x', 300000), length('" + "y" * 100000 + "') n"


@functools.cache
def spark_port(transport):
    return STACK.enter_context(spark.started(transport))


def compare(lines_of):
    for transport in TRANSPORTS:
        theirs = lines_of(spark.url(spark_port(transport), transport))
        with thrift_server(transport) as server:
            differences = recorded.differences(lines_of(spark.url(server.port, transport)), theirs)
            assert len(theirs) > 20 and not differences and not server.log(), (
                f"{transport}\n{differences}{server.log()}"
            )


def run_beeline(url, *arguments, flags=(), **env):
    flags = "-XX:TieredStopAtLevel=1", f"-Duser.home={WORK}", *flags
    return spark.java(
        *flags, "org.apache.hive.beeline.BeeLine", "-u", url, "--silent", *arguments, env=os.environ | env
    )


def scenarios(_):
    if os.environ.get("RECORD"):
        recorded.RECORDED.write_text("\n".join(recorded.transcript(spark_port("binary"), "binary")) + "\n")
    for transport in TRANSPORTS:
        differences = recorded.differences(recorded.transcript(spark_port(transport), transport))
        assert not differences, differences


def beeline(_):
    def lines_of(url):
        done = run_beeline(url, "--force", "--hivevar", "n=7", "-f", cases.temporary_file("script.sql", SCRIPT))
        assert re.search(r"2024-02-29 +\| 7", done.stdout), done
        return [*done.stdout.splitlines(), *re.findall(r"\(state=.*", done.stderr), str(done.returncode)]

    compare(lines_of)


def jdbc(_):
    def lines_of(release, url):
        client = Path(__file__).with_name("clients") / "HiveClient.java"
        done = spark.java(client, url, recorded.TYPES, release=release)
        assert not done.returncode, (release, done.stderr)
        return done.stdout.splitlines()

    for release in spark.DRIVERS:
        try:
            compare(functools.partial(lines_of, release))
        finally:  # Spark's cancelled tasks run on
            STACK.close()
            spark_port.cache_clear()


def expect_user(name, url, *arguments, **more):
    done = run_beeline(url, *arguments, "--outputformat=csv2", "-e", LARGE, **more)
    assert f"{name},{'x' * 300000},100000" in done.stdout, (url, done.stdout[:500], done.stderr[-3000:])


def tokens_and_tls(_):
    settings = certificate(WORK) | {"spark.sparkc.usersFile": WORK / "users"}
    password, store = token(WORK / "users", "ada"), WORK / "trusted.jks"
    keytool = ["keytool", "-importcert", "-noprompt", "-file", WORK / "chain.pem", "-keystore", store]
    subprocess.run([*keytool, "-storepass", "secret"], check=True, capture_output=True, timeout=servers.WAIT_S)
    for transport, more, refusal in ("binary", "", "token"), ("binary", ";auth=noSasl", "token"), ("http", "", "401"):
        with thrift_server(transport, settings) as server:
            url = f"{server.url};sslTrustStore={store};trustStorePassword=secret{more}"
            expect_user("ada", url, "-n", "ada", "-p", password)
            done = run_beeline(url, "-n", "ada", "-p", "wrong", "-e", "SELECT 1")
            assert done.returncode and refusal in done.stderr, done


def through_pyhive(server, name, password, statement):
    with hive.connect("localhost", server.port, username=name, password=password, auth="CUSTOM") as connection:
        cursor = connection.cursor()
        try:
            cursor.execute(statement)
            return str(cursor.fetchall())
        except hive.OperationalError as error:
            return str(error)


def through_jdbc(server, name, password, statement):
    done = run_beeline(server.url, "-n", name, "-p", password, "--outputformat=csv2", "-e", statement)
    return done.stderr if done.returncode else done.stdout


def permissions(_):
    steps = [
        ("owner", "CREATE TABLE pay AS SELECT 4711 AS x", "PERMISSION_DENIED"),
        ("admin", "GRANT CREATE TABLE ON SCHEMA default TO owner", ""),
        ("owner", "CREATE TABLE pay AS SELECT 4711 AS x", ""),
        ("reader", "SELECT * FROM pay", "PERMISSION_DENIED"),
        ("owner", "GRANT SELECT ON pay TO readers", ""),
        ("reader", "SELECT * FROM pay", "4711"),
        ("reader", "DROP TABLE pay", "PERMISSION_DENIED"),
        ("owner", "REVOKE SELECT ON pay FROM readers", ""),
        ("reader", "SELECT * FROM pay", "PERMISSION_DENIED"),
        ("admin", "SELECT * FROM pay", "4711"),
    ]
    groups = {"admin": "sparkc-admins", "owner": "", "reader": "readers"}
    tokens = {name: token(WORK / "team", name, groups=groups[name]) for name in groups}
    for client in through_pyhive, through_jdbc:
        with thrift_server("binary", {"spark.sparkc.usersFile": WORK / "team"}) as server:
            for name, statement, expected in steps:
                answer = client(server, name, tokens[name], statement)
                assert expected in answer and (expected or "Error" not in answer), (client, name, statement, answer)


def post(server, realm, *arguments):
    """The status of an OpenSession by curl."""
    command = [
        "curl",
        "-s",
        "--noproxy",
        "*",
        "-o",
        os.devnull,
        "-w",
        "%{http_code}",
        "--data-binary",
        "@-",
        *arguments,
    ]
    how = {"input": request("OpenSession", V10), "env": os.environ | realm.env, "timeout": servers.WAIT_S}
    return int(subprocess.check_output([*command, f"http://localhost:{server.port}/cliservice"], **how))


def spnego_and_cookies(server, realm):
    assert post(server, realm) == post(server, realm, "-H", "Authorization: Negotiate AAAA") == 401
    assert post(server, realm, "--negotiate", "-u", ":", "-c", WORK / "cookies") == 200
    cookie = (WORK / "cookies").read_text().split()[-1]
    assert post(server, realm, "-b", f"hive.server2.auth={cookie}") == 200
    assert post(server, realm, "-b", f"hive.server2.auth={cookie[:12]}AA{cookie[14:]}") == 401


def later_drivers_log_in(server, realm):
    client = Path(__file__).with_name("clients") / "HiveUser.java"
    flags = f"-Djava.security.krb5.conf={realm.conf}", "-Djavax.security.auth.useSubjectCredsOnly=false"
    for release in spark.DRIVERS[1:]:
        class_path = "-cp", f"{WORK}/conf:{spark.driver(release)}"
        done = spark.java(*flags, *class_path, client, server.url, env=os.environ | realm.env)
        assert done.stdout.split()[-1:] == ["ada"], (release, done.stderr[-3000:], server.log())


def kerberos(_):
    with kdc.realm("hive") as realm:
        realm.add("ada/laptop", realm.keytab)
        realm.kinit("ada/laptop")
        servers.write_site(WORK / "conf/core-site.xml", {"hadoop.security.authentication": "kerberos"})
        login = {"flags": [f"-Djava.security.krb5.conf={realm.conf}", "-cp", f"{WORK}/conf:{spark.JARS}"], **realm.env}
        settings = {"hive.server2.authentication": "KERBEROS"}
        for group, service in ("kerberos", "hive"), ("spnego", "HTTP"):
            settings[f"hive.server2.authentication.{group}.principal"] = f"{service}/_HOST@{kdc.NAME}"
            settings[f"hive.server2.authentication.{group}.keytab"] = realm.keytab
        for transport, protection in (
            ("binary", "auth"),
            ("binary", "auth-int"),
            ("binary", "auth-conf"),
            ("http", "auth"),
        ):
            qop = {"hive.server2.thrift.sasl.qop": protection}
            with thrift_server(transport, settings | qop, realm.env | {"KRB5RCACHEDIR": str(WORK)}) as server:
                expect_user("ada", server.url, **login)
                assert run_beeline(spark.url(server.port, transport), "-n", "ada", "-e", "SELECT 1").returncode
                if protection == "auth-conf":
                    assert run_beeline(f"{server.url};saslQop=auth", "-e", "SELECT 1", **login).returncode
                if protection == "auth":
                    later_drivers_log_in(server, realm)
                if transport == "http":
                    spnego_and_cookies(server, realm)


with STACK:
    sys.exit(cases.run(cases.Store("", {}, None), [scenarios, beeline, jdbc, tokens_and_tls, permissions, kerberos]))
