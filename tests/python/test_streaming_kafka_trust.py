"""Where a Kafka client finds certificate authorities. Other distributions are imitated in a mount namespace."""

import shlex
import ssl
import subprocess

import pytest
from kafka_mock import mock_broker
from server import SPARKC
from support.harness import WAIT_S, environment

RED_HAT, SUSE = "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"
UNSHARE = ["unshare", "--map-root-user", "--mount", "sh", "-ec"]
HIDE = "mount -t tmpfs none /usr/lib/ssl; mount -t tmpfs none /etc"


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    if subprocess.run([*UNSHARE, HIDE], capture_output=True, timeout=WAIT_S, check=False).returncode:
        pytest.skip("needs a mount namespace and Debian's OpenSSL")
    root = tmp_path_factory.mktemp("certificates")
    for name in ("broker", "stranger"):
        command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name}"
        command += f" -addext subjectAltName=IP:127.0.0.1 -keyout {name}.key -out {name}.pem"
        subprocess.run(command.split(), cwd=root, check=True, capture_output=True, timeout=WAIT_S)
    return root


@pytest.mark.parametrize(
    ("bundle", "installed", "variable", "is_trusted"),
    [
        (RED_HAT, "broker", None, True),
        (SUSE, "broker", None, True),
        ("/etc/ssl/certs/ca-certificates.crt", "broker", None, True),
        (RED_HAT, "stranger", None, False),
        (RED_HAT, "stranger", "broker", True),
        (RED_HAT, "broker", "stranger", False),
    ],
)
def test_authorities_of_other_distributions(certificates, tmp_path, bundle, installed, variable, is_trusted):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificates / "broker.pem", certificates / "broker.key")
    env = {k: v for k, v in environment(str(tmp_path)).items() if not k.startswith("SSL_CERT_")}
    if variable:
        env["SSL_CERT_FILE"] = str(certificates / f"{variable}.pem")
    with mock_broker(tls) as broker:
        options = broker.options | {"subscribe": broker.topic("t"), "kafka.security.protocol": "SSL"}
        options["kafka.ssl.endpoint.identification.algorithm"] = ""
        listed = ", ".join(f"'{key}' '{value}'" for key, value in options.items())
        sql = f"CREATE TEMP VIEW t USING kafka OPTIONS ({listed}); SELECT count(*) FROM t"
        script = f"{HIDE}; install -D {certificates / installed}.pem {bundle}; "
        if bundle.endswith("ca-certificates.crt"):  # as on Debian 11: OpenSSL has a link to the directory alone
            script += "ln -s /etc/ssl/certs /usr/lib/ssl; "
        script += shlex.join(["exec", SPARKC, "sql", "-S", "--master", "local[1]", "-e", sql])
        done = subprocess.run(
            [*UNSHARE, script], cwd=tmp_path, env=env, capture_output=True, text=True, timeout=WAIT_S, check=False
        )
    assert done.stdout.split() == (["0"] if is_trusted else []), done.stderr
    assert ("certificate verify failed" in done.stderr) != is_trusted
