"""Credential services that are late, slow or throttled, and certificate authorities."""

import json
import ssl
import subprocess
import threading
import time

import pytest
from stores import SPARKC, MockServer, azure, gcs, read, s3
from support.harness import WAIT_S, environment

from mock_s3 import element  # isort: skip

NO_KEYS = {"fs.s3a.access.key": None, "fs.s3a.secret.key": None}
TOKEN = 200, json.dumps({"access_token": "token", "expires_in": 3600})


def with_file(make, directory):
    store = make(directory)
    store.mock.objects["x.csv"] = b"7\n"
    return store


def in_turn(*answers):
    """The last one is repeated."""
    server = MockServer(lambda request: answers[min(len(server.requests), len(answers)) - 1])
    return server


def sts_error(code):
    return 400, element("ErrorResponse", element("Error", Code=code))


def test_sts(tmp_path):
    store = with_file(s3, tmp_path)
    keys = element("Credentials", AccessKeyId="a", SecretAccessKey="b", SessionToken="c")
    granted = 200, element("Response", element("AssumeRoleWithWebIdentityResult", keys))
    (tmp_path / "jwt").write_text("a.b.c")
    env = {"AWS_ROLE_ARN": "role", "AWS_WEB_IDENTITY_TOKEN_FILE": str(tmp_path / "jwt")}
    env["https_proxy"] = in_turn((403, "")).url  # Amazon stays out of reach, whichever endpoint is chosen
    sts = in_turn(sts_error("Throttling"), sts_error("IDPCommunicationError"), granted)
    assert store.sql(read("x.csv"), NO_KEYS, AWS_ENDPOINT_URL=sts.url, **env) == ["7"]
    sts = in_turn(sts_error("InvalidIdentityToken"))
    store.refuses(read("x.csv"), "STORAGE_ACCESS_DENIED", conf=NO_KEYS, AWS_ENDPOINT_URL_STS=sts.url, **env)
    assert len(sts.requests) == 1


def test_azures_metadata_service_during_an_update(tmp_path):
    store, service = with_file(azure, tmp_path), in_turn((410, ""), (404, ""), TOKEN)
    conf = {"fs.azure.account.auth.type": "OAuth", "fs.azure.account.oauth.provider.type": "MsiTokenProvider"}
    key = "fs.azure.account.oauth2.msi.endpoint"
    assert store.sql(read("x.csv"), conf | {key: service.url + "/metadata/identity/oauth2/token"}) == ["7"]
    store.refuses(read("x.csv"), "HTTP 404", conf=conf | {key: in_turn((404, "")).url + "/mistyped"})


def test_googles_metadata_server_is_late_and_slow(tmp_path):
    store = with_file(gcs, tmp_path)
    server = MockServer(lambda request: time.sleep(1.3 if len(server.requests) == 1 else 0) or TOKEN, listens=False)
    threading.Timer(1, server.start).start()
    env = {"GCE_METADATA_HOST": f"127.0.0.1:{server.port}", "NO_GCE_CHECK": "false"}
    assert store.sql(read("x.csv"), {"fs.gs.auth.type": "COMPUTE_ENGINE"}, **env) == ["7"]


def instance(requires_session=False, unanswered=0, expiration="2999-01-01T00:00:00Z"):
    """The answers to the first `unanswered` requests for a session never arrive."""

    def answer(request):
        if request.command == "PUT":
            if sum(r.command == "PUT" for r in server.requests) <= unanswered:
                request.rfile.read()
            return 200, "session"
        if requires_session and request.headers["x-aws-ec2-metadata-token"] != "session":
            return 401, ""
        keys = {"AccessKeyId": "a", "SecretAccessKey": "b", "Token": "c", "Expiration": expiration}
        return 200, json.dumps(keys) if request.path.endswith("/role") else "role"

    server = MockServer(answer)
    return server, {"AWS_EC2_METADATA_SERVICE_ENDPOINT": server.url, "AWS_EC2_METADATA_DISABLED": "false"}


@pytest.mark.parametrize("kind", [{"unanswered": 99}, {"unanswered": 1, "requires_session": True}])
def test_ec2_without_an_answer_to_the_first_request(tmp_path, kind):
    assert with_file(s3, tmp_path).sql(read("x.csv"), NO_KEYS, **instance(**kind)[1]) == ["7"]


def test_ec2_behind_the_hop_limit_without_version_1(tmp_path):
    conf = NO_KEYS | {"spark.sparkc.storage.timeout": "1s"}
    s3(tmp_path).refuses(read("x.csv"), "HttpPutResponseHopLimit", conf=conf, **instance(True, 99)[1])


def test_outside_ec2(tmp_path):
    closed = MockServer(None, listens=False)
    env = instance()[1] | {"AWS_EC2_METADATA_SERVICE_ENDPOINT": closed.url}
    s3(tmp_path).refuses(read("x.csv"), "no AWS credential was found", conf=NO_KEYS, **env)


def signers(store):
    return {r.headers["authorization"].split("Credential=")[1].split("/")[0] for r in store.mock.server.requests}


def with_profile(directory, text="aws_access_key_id=profile\naws_secret_access_key=s"):
    (directory / "credentials").write_text(f"[default]\n{text}\n")
    return {"AWS_SHARED_CREDENTIALS_FILE": str(directory / "credentials")}


def test_the_instances_role_precedes_what_hadoop_does_not_read(tmp_path):
    store, sts = with_file(s3, tmp_path), in_turn(sts_error("InvalidIdentityToken"))
    env = instance()[1] | {
        "AWS_ROLE_ARN": "role",
        "AWS_WEB_IDENTITY_TOKEN_FILE": "jwt",
        "AWS_ENDPOINT_URL_STS": sts.url,
    }
    assert store.sql(read("x.csv"), NO_KEYS, **env, **with_profile(tmp_path, "credential_process=x")) == ["7"]
    assert store.sql(read("x.csv"), NO_KEYS, **env, **with_profile(tmp_path)) == ["7"]
    assert signers(store) == {"a"} and not sts.requests
    sdk = {"fs.s3a.aws.credentials.provider": "software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider"}
    assert store.sql(read("x.csv"), NO_KEYS | sdk, **instance()[1], **with_profile(tmp_path)) == ["7"]
    assert signers(store) == {"a", "profile"}


@pytest.mark.parametrize("status", [403, 404])
def test_a_machine_without_a_role_is_asked_once(tmp_path, status):
    store, service = with_file(s3, tmp_path), in_turn((status, ""))
    env = instance()[1] | {"AWS_EC2_METADATA_SERVICE_ENDPOINT": service.url} | with_profile(tmp_path)
    text = "; ".join(f"SET fs.s3a.attempts.maximum={n}; {read('x.csv')}" for n in (3, 4, 5))  # each has its own client
    assert store.sql(text, NO_KEYS, **env).count("7") == 3
    assert signers(store) == {"profile"} and [r.command for r in service.requests] == ["PUT", "GET"]


def test_a_failing_metadata_service_does_not_change_the_identity(tmp_path):
    store, service = with_file(s3, tmp_path), in_turn((500, ""))
    env = instance()[1] | {"AWS_EC2_METADATA_SERVICE_ENDPOINT": service.url} | with_profile(tmp_path)
    store.refuses(read("x.csv"), "HTTP 500", conf=NO_KEYS | {"spark.sparkc.storage.maxAttempts": 1}, **env)
    assert not signers(store)


def test_an_expired_instance_credential_is_kept(tmp_path):
    store, counts = with_file(s3, tmp_path), []
    for expiration in ("2999-01-01T00:00:00Z", "2001-01-01T00:00:00Z"):
        server, env = instance(expiration=expiration)
        assert store.sql(read("x.csv"), NO_KEYS, **env) == ["7"]
        counts.append(len(server.requests))
    assert counts[0] == counts[1]


def test_azure_sends_signatures_only_over_tls(tmp_path):
    store = with_file(azure, tmp_path)
    store.url = "wasb://data@test.blob.invalid"
    key, port = "fs.azure.abfs.endpoint", store.mock.server.port
    conf = {"fs.azure.account.key": None, "fs.azure.sas.fixed.token": "sig=s", "spark.sparkc.storage.maxAttempts": 1}
    exposed = f"0.0.0.0:{port}"  # the mock, by no loopback address
    store.refuses(read("x.csv"), f"https://{exposed}", conf=conf | {key: exposed, "spark.sparkc.storage.timeout": "1s"})
    store.refuses(read("x.csv"), "signature would be sent without TLS", conf=conf | {key: f"http://{exposed}"})
    assert not store.mock.server.requests
    assert store.sql(read("x.csv"), conf | {key: f"127.0.0.1:{port}"}) == ["7"]


@pytest.fixture
def secure(tmp_path):
    """A store with TLS, whose certificate is public.crt."""
    store = with_file(s3, tmp_path)
    names = ("-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1")
    files = ("-newkey", "ed25519", "-keyout", "private.key", "-out", "public.crt")
    subprocess.run(["openssl", "req", "-x509", "-nodes", *names, *files], check=True, capture_output=True, cwd=tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "public.crt", tmp_path / "private.key")
    server = MockServer(store.mock.answer, listens=False)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.start()
    store.conf["fs.s3a.endpoint"] = server.url.replace("http", "https")
    return store


def test_curls_variable_names_authorities(secure):
    secure.refuses(read("x.csv"), "not trusted")
    assert secure.sql(read("x.csv"), CURL_CA_BUNDLE=str(secure.directory / "public.crt"), SSL_CERT_FILE="") == ["7"]


@pytest.mark.parametrize(
    "bundle", ["ssl/certs/ca-certificates.crt", "pki/tls/certs/ca-bundle.crt", "ssl/ca-bundle.pem"]
)
def test_the_systems_bundle(secure, bundle):
    """In a mount namespace, with an /etc that has nothing else but the libraries' cache."""
    if subprocess.run(["unshare", "-rm", "true"], capture_output=True).returncode:
        pytest.skip("no mount namespace")
    path = secure.directory / "etc" / bundle
    path.parent.mkdir(parents=True)
    path.write_bytes((secure.directory / "public.crt").read_bytes())
    script = 'cp -a /etc/ld.so.cache /etc/alternatives etc; mount --bind etc /etc && exec "$@"'
    flags = [word for k, v in secure.conf.items() for word in ("--conf", f"spark.hadoop.{k}={v}")]
    command = ["unshare", "-rm", "sh", "-c", script, "sh", SPARKC, "sql", *flags, "-S", "-e"]
    env = environment(secure.directory) | {"SSL_CERT_FILE": "", "CURL_CA_BUNDLE": ""}
    query = read("x.csv").replace("@", secure.url)
    done = subprocess.run([*command, query], env=env, cwd=secure.directory, capture_output=True, timeout=WAIT_S)
    assert done.stdout == b"7\n", done.stderr
