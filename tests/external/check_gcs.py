#!/usr/bin/env python3
"""Google Cloud Storage against fake-gcs-server, with pyarrow as the other client. Token services are mocks."""

import base64
import json
import subprocess
import sys
import urllib.parse
from pathlib import Path

import servers
import storage_cases as cases
from fault_proxy import FaultProxy
from mock_server import MockServer
from pyarrow import fs

GS = "spark.hadoop.fs.gs."
READ = "SELECT sum(id) FROM parquet.`@/one`"


def token_service():
    return MockServer(lambda request: (200, json.dumps({"access_token": "granted", "expires_in": 3599})))


def reads_with_token(s, env):
    sent = set()
    s.proxy.reset(lambda request, headers: sent.add(headers.get("authorization")))
    assert s.sql(READ, {GS + "auth.type": None}, env) == ["3"]
    assert sent == {"Bearer granted"}


def service_account(s):
    """OpenSSL verifies the signature of the assertion."""
    mock = token_service()
    key = subprocess.check_output(["openssl", "genrsa", "2048"], text=True)
    account = {"type": "service_account", "client_email": "job@example.test", "private_key": key, "token_uri": mock.url}
    reads_with_token(s, {"GOOGLE_APPLICATION_CREDENTIALS": cases.temporary_file("account.json", json.dumps(account))})
    signed, _, signature = urllib.parse.parse_qs(mock.requests[0].body.decode())["assertion"][0].rpartition(".")
    claims = json.loads(base64.urlsafe_b64decode(signed.split(".")[1] + "=="))
    assert (claims["iss"], claims["aud"]) == ("job@example.test", mock.url)
    path = Path(cases.STATE.name, "signature")
    path.write_bytes(base64.urlsafe_b64decode(signature + "=="))
    verify = ["openssl", "dgst", "-sha256", "-prverify", cases.temporary_file("key.pem", key), "-signature", path]
    subprocess.run(verify, input=signed.encode(), check=True, capture_output=True)


def instance_account(s):
    mock = token_service()
    reads_with_token(s, {"GCE_METADATA_HOST": f"127.0.0.1:{mock.port}", "NO_GCE_CHECK": "false"})
    assert mock.requests[0].headers["Metadata-Flavor"] == "Google"


def mistakes_name_the_setting(s):
    env = {"GOOGLE_APPLICATION_CREDENTIALS": "/absent.json"}
    s.refuses(READ, "GOOGLE_APPLICATION_CREDENTIALS", conf={GS + "auth.type": None}, env=env)
    s.refuses(READ.replace("@", "gs://absent"), "absent")


def main():
    with servers.fake_gcs() as port:
        arrow = fs.GcsFileSystem(anonymous=True, scheme="http", endpoint_override=f"127.0.0.1:{port}", project_id="p")
        arrow.create_dir("data")
        proxy = FaultProxy(port)
        conf = {GS + "storage.root.url": proxy.url, GS + "auth.type": "UNAUTHENTICATED"}
        store = cases.Store("gs://data", conf, cases.ArrowClient(arrow, "data"), proxy)
        store.put_ids("one/a.parquet", [1, 2])
        own = [cases.object_replaced_during_a_read, service_account, instance_account, mistakes_name_the_setting]
        return cases.run(store, cases.COMMON + own)


if __name__ == "__main__":
    sys.exit(main())
