#!/usr/bin/env python3
"""Azure storage against Azurite, with pyarrow as the other client. Token services are mocks on loopback."""

import base64
import hmac
import json
import sys
import urllib.parse

import servers
import storage_cases as cases
from fault_proxy import FaultProxy
from mock_server import MockServer
from pyarrow import fs
from servers import AZURE_ACCOUNT, AZURE_KEY

AZURE = "spark.hadoop.fs.azure."
HOST = f"{AZURE_ACCOUNT}.dfs.core.windows.net"
KEY_SETTING = f"{AZURE}account.key.{HOST}"
READ = "SELECT sum(id) FROM parquet.`@/one`"


def account_signature():
    fields = {"sp": "rl", "ss": "b", "srt": "sco", "st": "", "se": "2099-01-01T00:00:00Z", "sip": "", "spr": ""}
    fields["sv"] = "2019-12-12"
    digest = hmac.digest(
        base64.b64decode(AZURE_KEY), "\n".join([AZURE_ACCOUNT, *fields.values(), ""]).encode(), "sha256"
    )
    return urllib.parse.urlencode({k: v for k, v in fields.items() if v} | {"sig": base64.b64encode(digest)})


def other_credentials(s):
    conf = {KEY_SETTING: None, AZURE + "account.auth.type": "SAS", AZURE + "sas.fixed.token": account_signature()}
    assert s.sql(READ, conf) == ["3"]
    assert "sig=" not in s.refuses(cases.overwrite("one", "SELECT 1"), "STORAGE_ACCESS_DENIED", conf=conf)
    assert s.sql(READ, {KEY_SETTING: None}, {"AZURE_STORAGE_ACCOUNT": "test", "AZURE_STORAGE_KEY": AZURE_KEY}) == ["3"]
    conf = {KEY_SETTING: None, KEY_SETTING.replace(".dfs.", ".blob."): AZURE_KEY}
    assert s.sql(READ.replace("@", s.url.replace("abfss", "wasbs").replace(".dfs.", ".blob.")), conf) == ["3"]


def service_principal(s):
    """Azurite takes tokens only over TLS, so this ends with its refusal of the token that was sent."""
    mock = MockServer(lambda request: (200, json.dumps({"access_token": "granted", "expires_in": 3599})))
    conf = {
        "auth.type": "OAuth",
        "oauth.provider.type": "org.apache.hadoop.fs.azurebfs.oauth2.ClientCredsTokenProvider",
    }
    conf |= {"oauth2.client.id": "app", "oauth2.client.secret": "a+b", "oauth2.client.endpoint": f"{mock.url}/token"}
    sent = set()
    s.proxy.reset(lambda request, headers: sent.add(headers["authorization"]))
    s.refuses(READ, "STORAGE_ACCESS_DENIED", conf={f"{AZURE}account.{k}": v for k, v in conf.items()})
    assert sent == {"Bearer granted"}
    assert urllib.parse.parse_qs(mock.requests[0].body.decode())["client_secret"] == ["a+b"]


def mistakes_name_the_setting(s):
    s.refuses(READ, "STORAGE_ACCESS_DENIED", "fs.azure.account.key", conf={KEY_SETTING: "d3Jvbmc="})
    s.refuses(READ, "fs.azure.account.key", conf={KEY_SETTING: "not base 64!"})
    s.refuses(READ.replace("@", s.url.replace("data@", "absent@")), "absent", "container")


def main():
    with servers.azurite() as port:
        endpoint = {"blob_storage_authority": f"127.0.0.1:{port}", "dfs_storage_authority": f"127.0.0.1:{port}"}
        endpoint |= {"blob_storage_scheme": "http", "dfs_storage_scheme": "http"}
        arrow = fs.AzureFileSystem(AZURE_ACCOUNT, account_key=AZURE_KEY, **endpoint)
        arrow.create_dir("data")
        proxy = FaultProxy(port)
        conf = {AZURE + "abfs.endpoint": proxy.url, KEY_SETTING: AZURE_KEY}
        store = cases.Store(f"abfss://data@{HOST}", conf, cases.ArrowClient(arrow, "data"), proxy)
        store.put_ids("one/a.parquet", [1, 2])
        own = [cases.object_replaced_during_a_read, other_credentials, service_principal, mistakes_name_the_setting]
        return cases.run(store, cases.COMMON + own)


if __name__ == "__main__":
    sys.exit(main())
