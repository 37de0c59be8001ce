"""Tokens of an OpenID Connect issuer on both servers."""

import base64
import contextlib
import hmac
import json
import subprocess
import sys
import time
import uuid

import pytest
from pyspark.sql import SparkSession
from server import ROOT, connect_server, options

sys.path.insert(0, str(ROOT / "tests/support"))
from harness import WAIT_S, until
from hiveserver import TRANSPORTS, Failed, Refused
from mock_server import MockServer
from team import User
from test_thriftserver_access import refusal
from thrift_server import thrift_server, token


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *arguments], input=data, check=True, capture_output=True, timeout=WAIT_S).stdout


class Key:
    def __init__(self, directory):
        self.id = uuid.uuid4().hex
        self.path = directory / self.id
        openssl("genrsa", "-out", self.path, "2048")
        modulus = bytes.fromhex(openssl("rsa", "-in", self.path, "-noout", "-modulus").decode().partition("=")[2])
        self.public = {"kty": "RSA", "use": "sig", "kid": self.id, "n": encode(modulus), "e": "AQAB"}

    def sign(self, message):
        return openssl("dgst", "-sha256", "-sign", self.path, data=message)


class Issuer:
    def __init__(self, directory):
        self.keys, self.other_keys = [Key(directory)], []
        self.server = MockServer(self.answer)
        self.url = self.server.url + "/realm"
        self.settings = {"spark.sparkc.oidc.issuer": self.url, "spark.sparkc.oidc.audience": "sparkc"}
        self.settings |= {"spark.sparkc.oidc.userClaim": "email", "spark.sparkc.oidc.groupsClaim": "realm.roles"}
        self.settings |= {"spark.sql.warehouse.dir": directory / "warehouse", "spark.sql.catalogImplementation": "hive"}

    def answer(self, request):
        if request.path == "/realm/.well-known/openid-configuration":
            return 200, json.dumps({"issuer": self.url, "jwks_uri": self.url + "/keys"})
        return 200, json.dumps({"keys": [key.public for key in self.keys] + self.other_keys})

    def token(self, name="ada@example.com", groups=(), header=None, sign=None, **changes):
        claims = {"iss": self.url, "aud": ["account", "sparkc"], "sub": f"id of {name}", "email": name}
        claims |= {"exp": time.time() + 3600, "realm": {"roles": groups}} | changes
        parts = [{"alg": "RS256", "kid": self.keys[-1].id} | (header or {}), claims]
        message = ".".join(
            encode(json.dumps({k: v for k, v in part.items() if v is not None}).encode()) for part in parts
        )
        return f"{message}.{encode((sign or self.keys[-1].sign)(message.encode()))}"


@pytest.fixture
def issuer(tmp_path):
    running = Issuer(tmp_path)
    with running.server:
        yield running


def is_accepted(server, password):
    with contextlib.suppress(Refused), server.session("token", password):
        return True
    return False


@pytest.mark.parametrize("transport", TRANSPORTS)
def test_groups_come_from_the_token_and_outlast_the_server(issuer, transport):
    many = [f"group {i:036}" for i in range(150)]
    with thrift_server(transport, issuer.settings) as server:
        with server.session("token", issuer.token("boss", "sparkc-admins")) as session:
            User("boss", session=session).run(
                "CREATE TABLE t AS SELECT 7 AS x; GRANT SELECT, CREATE TABLE ON SCHEMA default TO `/data team`"
            )
        with server.session("ada@example.com", issuer.token(groups=[*many, "/data team"])) as session:
            User("ada", session=session).run(
                "CREATE VIEW v AS SELECT x, current_user() u FROM t; GRANT SELECT ON v TO bo"
            )
    with thrift_server(transport, issuer.settings) as server, server.session("bo", issuer.token("bo")) as session:
        bo = User("bo", session=session)
        assert bo.sql("FROM v") == [(7, "bo")]
        bo.is_denied("FROM t", "SELECT")
        assert is_accepted(server, issuer.token(groups=[]))
        bo.is_denied("FROM v", "SELECT")


def test_tokens_that_are_refused(issuer, tmp_path):
    issuer.other_keys = [{"kty": "oct", "kid": "shared", "k": encode(b"s" * 32)}]
    stranger, local = Key(tmp_path), token(tmp_path / "users", "local")
    good = issuer.token()
    own_user = subprocess.check_output(["id", "-un"], text=True, timeout=WAIT_S).strip()
    refused = [
        issuer.token(exp=time.time() - 1),
        issuer.token(exp=None),
        issuer.token(nbf=time.time() + 600),
        issuer.token(aud="other"),
        issuer.token(aud=None),
        issuer.token(iss=issuer.url + "x"),
        issuer.token(email=None),
        issuer.token(email_verified=False),
        issuer.token("local"),
        issuer.token(own_user),
        issuer.token("x" * 256),
        issuer.token("local\0"),
        issuer.token(sign=stranger.sign),
        issuer.token(header={"crit": ["b64"]}),
        issuer.token(header={"alg": "none"}, sign=lambda _: b""),
        issuer.token(header={"alg": "none"}),
        issuer.token(header={"alg": "HS256", "kid": "shared"}, sign=lambda m: hmac.digest(b"s" * 32, m, "sha256")),
        issuer.token(header={"jwk": stranger.public, "kid": None}, sign=stranger.sign),
        ".".join([*issuer.token("eve").split(".")[:2], good.split(".")[2]]),
        good + ".x",
        "a.b.c",
        "..",
    ]
    with thrift_server("http", issuer.settings | {"spark.sparkc.usersFile": tmp_path / "users"}) as server:
        assert [i for i, password in enumerate(refused) if is_accepted(server, password)] == []
        assert all(is_accepted(server, t) for t in (good, local, issuer.token(aud="sparkc", header={"kid": None})))
        assert "it has expired" in server.log() and "another audience" in server.log() and good not in server.log()


def test_keys_rotate_and_an_issuer_may_be_down(issuer, tmp_path):
    issuer.server.interfere = lambda _: (503, "")
    with thrift_server("binary", issuer.settings) as server:
        first = issuer.token()
        assert not is_accepted(server, first) and "the status is 503" in server.log()
        issuer.server.interfere = lambda _: None
        until("the keys", lambda: is_accepted(server, first))
        issuer.keys = [Key(tmp_path)]
        second = issuer.token()
        until("the new key", lambda: is_accepted(server, second))
        assert not is_accepted(server, first)


def test_a_token_that_expires(issuer):
    with thrift_server("binary", issuer.settings) as thrift, connect_server(*options(issuer.settings)) as connect:
        expiry = time.time() + 5
        short = issuer.token(exp=expiry)
        url = f"{connect.url}/;session_id={uuid.uuid4()};token="
        old, new = (SparkSession.builder.remote(url + t).create() for t in (short, issuer.token()))
        old.sql("CREATE TEMPORARY VIEW v AS SELECT current_user() AS name")
        with thrift.session("token", short) as session:
            running = session.start("SELECT 1", is_async=False)
            until("the token to expire", lambda: time.time() > expiry + 1)
            assert [tuple(row) for row in session.drain(running)] == [(1,)]
            with pytest.raises(Failed, match="expired"):
                session.sql("SELECT 1")
        with pytest.raises(Exception, match="token is missing or wrong"):
            old.table("v").collect()
        assert new.table("v").first().name == "ada@example.com"
        for session in new, old:
            with contextlib.suppress(Exception):
                session.stop()


@pytest.mark.parametrize(
    "url", ["http://login.example.com", "http://localhost.example.com", "http://localhost:1@a.test"]
)
def test_an_issuer_needs_https_and_an_audience(tmp_path, url):
    issuer = ["--conf", f"spark.sparkc.oidc.issuer={url}"]
    assert "spark.sparkc.oidc.audience" in refusal(tmp_path, "connect", "--port", "0", *issuer)
    assert "https" in refusal(tmp_path, "connect", "--port", "0", *issuer, "--conf", "spark.sparkc.oidc.audience=a")
