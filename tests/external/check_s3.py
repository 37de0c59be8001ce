#!/usr/bin/env python3
"""S3 against MinIO, with pyarrow as the other client. Credential services are mocks on loopback."""

import contextlib
import datetime
import json
import re
import subprocess
import sys
import tempfile
import urllib.parse

import servers
import storage_cases as cases
from fault_proxy import FaultProxy
from harness import until
from mock_server import MockServer
from ports import reserved_port
from pyarrow import fs
from servers import S3_KEY, S3_SECRET

S3A = "spark.hadoop.fs.s3a."
NO_KEYS = {S3A + "access.key": None, S3A + "secret.key": None}
UNSIGNED_PAYLOAD = ("--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD")
READ = "SELECT sum(id) FROM parquet.`@/one`"


def expiration(seconds):
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)).strftime("%Y-%m-%dT%H:%M:%SZ")


def role_credentials(seconds=3600):
    keys = {"AccessKeyId": S3_KEY, "SecretAccessKey": S3_SECRET}
    return json.dumps({"Code": "Success", **keys, "Token": "", "Expiration": expiration(seconds)})


def signed_request(url, service, *options):
    signed = ("--aws-sigv4", f"aws:amz:us-east-1:{service}", "--user", f"{S3_KEY}:{S3_SECRET}")
    return subprocess.check_output(["curl", "-sf", *signed, *options, url], text=True)


def open_uploads(s):
    listing = signed_request(f"{s.proxy.url}/data?uploads=", "s3", *UNSIGNED_PAYLOAD)
    assert "ListMultipartUploadsResult" in listing
    return re.findall("<Upload><Key>(.*?)</Key><UploadId>(.*?)<", listing)


def static_credentials(s):
    assert s.sql(READ, NO_KEYS, {"AWS_ACCESS_KEY_ID": S3_KEY, "AWS_SECRET_ACCESS_KEY": S3_SECRET}) == ["3"]
    profile = f"[default]\naws_access_key_id=x\n[work]\naws_access_key_id = {S3_KEY}\naws_secret_access_key={S3_SECRET}"
    env = {"AWS_SHARED_CREDENTIALS_FILE": cases.temporary_file("credentials", profile), "AWS_PROFILE": "work"}
    assert s.sql(READ, NO_KEYS, env) == ["3"]
    assert s.sql(READ, {S3A + "secret.key": "wrong", S3A + "bucket.data.secret.key": S3_SECRET}) == ["3"]
    assert s.sql(READ.replace("@", "s3://data")) == ["3"]


def container_credentials_are_refreshed(s):
    mock = MockServer(lambda request: (200, role_credentials()))
    env = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": mock.url + "/role", "AWS_CONTAINER_AUTHORIZATION_TOKEN": "pod"}
    assert s.sql(READ, NO_KEYS, env) == ["3"]
    assert [r.headers["Authorization"] for r in mock.requests] == ["pod"]
    s.proxy.reset(lambda request, headers: "expired token" if len(s.proxy.requests) == 1 else None)
    assert s.sql(READ, NO_KEYS, env) == ["3"]
    assert len(mock.requests) == 3


def instance_role(s):
    def answer(request):
        if request.command == "PUT":
            return 200, "session"
        if request.headers["X-aws-ec2-metadata-token"] != "session":
            return 401, ""
        return 200, role_credentials() if request.path.endswith("/reader") else "reader"

    env = {"AWS_EC2_METADATA_SERVICE_ENDPOINT": MockServer(answer).url, "AWS_EC2_METADATA_DISABLED": "false"}
    assert s.sql(READ, NO_KEYS, env) == ["3"]


def web_identity(s):
    form = "Action=AssumeRole&Version=2011-06-15"
    granted = signed_request(s.proxy.url, "sts", "--data", form).replace("AssumeRole", "AssumeRoleWithWebIdentity")
    mock = MockServer(lambda request: (200, granted))
    env = {"AWS_ENDPOINT_URL_STS": mock.url, "AWS_ROLE_ARN": "arn:aws:iam::1:role/r"}
    assert s.sql(READ, NO_KEYS, env | {"AWS_WEB_IDENTITY_TOKEN_FILE": cases.temporary_file("jwt", "a.b.c\n")}) == ["3"]
    assert "WebIdentityToken=a.b.c" in mock.requests[0].body.decode().split("&")


def assumed_role(s):
    """MinIO's own STS checks the signature of the request, and then the session token."""
    conf = {S3A + "aws.credentials.provider": "org.apache.hadoop.fs.s3a.auth.AssumedRoleCredentialProvider"}
    conf |= {S3A + "assumed.role.arn": "arn:aws:iam::1:role/r", S3A + "assumed.role.sts.endpoint": s.proxy.url}
    tokens = []
    s.proxy.reset(lambda request, headers: tokens.append(headers.get("x-amz-security-token")))
    assert s.sql(READ, conf) == ["3"]
    assert tokens[-1]


def mistakes_name_the_setting(s):
    assert "hunter2" not in s.refuses(READ, "STORAGE_ACCESS_DENIED", "secret.key", conf={S3A + "secret.key": "hunter2"})
    s.refuses(READ, "STORAGE_ACCESS_DENIED", "fs.s3a.access.key", conf={S3A + "access.key": "nobody"})
    s.refuses(READ, "fs.s3a.access.key", conf=NO_KEYS)
    s.refuses(READ, "us-east-1", "fs.s3a.endpoint.region", conf={S3A + "endpoint.region": "eu-west-1"})
    s.refuses(READ.replace("@", "s3a://absent"), "absent", "bucket")
    s.refuses(READ, "fs.s3a.endpoint", conf={S3A + "endpoint": f"http://127.0.0.1:{reserved_port()}"})


def certificate(s):
    with tempfile.TemporaryDirectory() as d:
        names = ("-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1")
        files = ("-keyout", f"{d}/private.key", "-out", f"{d}/public.crt")
        subprocess.run(["openssl", "req", "-x509", "-nodes", *names, *files], check=True, capture_output=True)
        with servers.minio(d) as port:
            conf = {S3A + "endpoint": f"https://127.0.0.1:{port}"}
            s.refuses(READ, "certificate", "spark.sparkc.storage.caFile", conf=conf)
            s.refuses(READ, "bucket", conf=conf | {"spark.sparkc.storage.caFile": f"{d}/public.crt"})


def secrets_stay_hidden(s):
    view = f"CREATE TABLE v USING parquet OPTIONS (path '@/one', fs.s3a.secret.key '{S3_SECRET}')"
    shown = f"SET; SET -v; SET {S3A}secret.key; EXPLAIN EXTENDED SELECT * FROM v; DESCRIBE EXTENDED v"
    done = s.attempt(f"{view}; {shown}; SHOW CREATE TABLE v; SELECT sum(id) FROM v", {"spark.log.level": "DEBUG"})
    assert done.returncode == 0, done.stderr
    assert not [line for line in (done.stdout + done.stderr).splitlines() if S3_SECRET in line]


def root_of_a_bucket(s):
    """After Deephaven 6311, with an endpoint that has no scheme as in MinIO 3908."""
    s.client.filesystem.create_dir("with.dots")
    conf = {S3A + "endpoint": s.proxy.url.removeprefix("http://"), S3A + "connection.ssl.enabled": "false"}
    table = "CREATE TABLE t USING parquet PARTITIONED BY (p) LOCATION 's3a://with.dots/' AS SELECT 1 id, 2 p"
    reads = "SELECT * FROM parquet.`s3a://with.dots`; SELECT * FROM parquet.`s3a://with.dots/`"
    assert s.sql(f"{table}; INSERT OVERWRITE t VALUES (3, 4); {reads}", conf) == ["3\t4"] * 2


HADOOP_CONFIGURATION = """
import sys
from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
for key, value in zip(("access.key", "secret.key"), sys.argv[1:]):
    spark.sparkContext._jsc.hadoopConfiguration().set("fs.s3a." + key, value)
spark.read.parquet("s3a://data/one").write.mode("overwrite").csv("s3a://data/late-keys")
print(spark.newSession().read.csv("s3a://data/late-keys").count())
print(spark.sparkContext.textFile("s3a://data/late-keys").map(int).sum())
"""


def keys_set_by_the_program(s):
    """After MinIO 15586."""
    done = s.run([*s.command("submit", NO_KEYS), cases.temporary_file("p.py", HADOOP_CONFIGURATION), S3_KEY, S3_SECRET])
    assert done.stdout.split() == ["2", "3"], done.stderr[-1500:]


def directory_markers(s):
    s.client.filesystem.create_dir("data/marked/p=2")
    s.put_ids("marked/p=1/a.parquet", [5])
    assert s.sql("SELECT * FROM parquet.`@/marked`") == ["5\t1"]


def partition_filter_prunes_the_listing(s):
    s.put_many({f"wide/a={i // 50}/b={i % 50}/x.json": b'{"id": %d}' % i for i in range(2500)})
    view = "CREATE TEMPORARY VIEW t (id INT, a INT, b INT) USING json OPTIONS (path '@/wide')"
    s.proxy.reset()
    assert s.sql(f"{view}; SELECT id FROM t WHERE a = 47 AND b = 3") == ["2353"]
    listed = {m[1] for request in s.proxy.requests if (m := re.search(r"prefix=wide%2F(a.*)", request))}
    listed = {urllib.parse.unquote(prefix) for prefix in listed}
    assert listed == {"a=0/", "a=0/b=0/", "a=47/", "a=47/b=3/"}, listed  # the first is sampled for statistics
    assert not [request for request in s.proxy.requests if "continuation" in request]


def nothing_is_visible_before_the_commit(s):
    visible = []

    def look(request, headers):
        if "partNumber" in request:
            visible.extend(s.ids("pending"))

    s.proxy.reset(look)
    s.sql(cases.overwrite("pending", "SELECT id FROM range(0, 8, 1, 4)"))
    assert not visible
    creations = [r for r in s.proxy.requests if r.startswith("PUT") or (r.startswith("POST") and "uploadId" in r)]
    assert creations[-1].endswith("/_SUCCESS"), creations


def aborted_upload_undoes_the_commit(s):
    s.sql(cases.overwrite("undone", "SELECT id FROM range(3)"))

    def abort_one(request, headers):
        if request.startswith("PUT") and request.endswith("/commit"):
            key, upload = next(u for u in open_uploads(s) if u[0].startswith("undone/"))
            signed_request(f"{s.proxy.url}/data/{key}?uploadId={upload}", "s3", "-X", "DELETE", *UNSIGNED_PAYLOAD)

    s.proxy.reset(abort_one)
    s.refuses(cases.overwrite("undone", "SELECT id FROM range(5, 9, 1, 2)"), "has changed nothing")
    assert s.ids("undone") == [0, 1, 2]
    assert not s.leftovers("undone")


def no_upload_is_left_open(s):
    """Runs last: it covers the failed and the killed writes."""
    # MinIO goes on listing an upload that no longer exists, if the client disconnected while it was being completed.
    for key, upload in open_uploads(s):
        url = f"{s.proxy.url}/data/{key}?uploadId={upload}"
        parts = signed_request(url, "s3", "--no-fail", *UNSIGNED_PAYLOAD)
        assert "<Code>NoSuchUpload</Code>" in parts, (key, parts)


@contextlib.contextmanager
def minio_store():
    with servers.minio() as port:
        until("MinIO", lambda: servers.responds(f"http://127.0.0.1:{port}/minio/health/cluster"))
        endpoint = {"endpoint_override": f"127.0.0.1:{port}", "scheme": "http", "region": "us-east-1"}
        arrow = fs.S3FileSystem(access_key=S3_KEY, secret_key=S3_SECRET, allow_bucket_creation=True, **endpoint)
        arrow.create_dir("data")
        proxy = FaultProxy(port)
        conf = {"endpoint": proxy.url, "path.style.access": "true", "access.key": S3_KEY, "secret.key": S3_SECRET}
        yield cases.Store("s3a://data", {S3A + k: v for k, v in conf.items()}, cases.ArrowClient(arrow, "data"), proxy)


def main():
    with minio_store() as store:
        store.put_ids("one/a.parquet", [1, 2])
        own = [static_credentials, container_credentials_are_refreshed, instance_role, web_identity, assumed_role]
        own += [mistakes_name_the_setting, certificate, secrets_stay_hidden, directory_markers]
        own += [partition_filter_prunes_the_listing, nothing_is_visible_before_the_commit]
        own += [aborted_upload_undoes_the_commit, root_of_a_bucket, keys_set_by_the_program]
        return cases.run(store, [*cases.COMMON, cases.object_replaced_during_a_read, *own, no_upload_is_left_open])


if __name__ == "__main__":
    sys.exit(main())
