"""A setting that protects data in a remote store acts, or access to that store is refused."""

import base64
import gzip
import json
from urllib.parse import parse_qsl, urlsplit

import pytest
from stores import MockServer, azure, gcs, hdfs, overwrite, read, s3

REFUSED = "INVALID_STORAGE_CONFIGURATION"
KEY = base64.b64encode(bytes(range(32))).decode()
JCEKS = {"hadoop.security.credential.provider.path": "jceks://file/keys.jceks"}
UMASK = "fs.permissions.umask-mode"


def requests_of(store):
    return getattr(store.mock, "server", store.mock).requests


def site(directory, settings):
    properties = "".join(f"<property><name>{k}</name><value>{v}</value></property>" for k, v in settings.items())
    (directory / "core-site.xml").write_text(f"<configuration>{properties}</configuration>")
    return str(directory)


def token_service():
    return MockServer(lambda request: (200, json.dumps({"access_token": "granted", "expires_in": 3599})))


@pytest.mark.parametrize(
    ("make", "key", "value"),
    [
        (s3, "fs.s3a.endpoint.fips", "true"),
        (s3, "fs.s3a.accesspoint.required", "true"),
        (s3, "fs.s3a.delegation.token.binding", "a.Binding"),
        (azure, "fs.azure.encryption.encoded.client-provided-key", KEY),
        (azure, "fs.azure.sas.token.provider.type", "a.Provider"),
        (azure, UMASK, "077"),
        (gcs, "fs.gs.auth.impersonation.service.account.for.user.me", "other@example.test"),
        (gcs, "fs.gs.encryption.algorithm", "AES256"),
        (gcs, "fs.gs.requester.pays.mode", "ENABLED"),
        (hdfs, "dfs.encrypt.data.transfer", "true"),
        (hdfs, "hadoop.rpc.protection", "privacy"),
    ],
)
def test_what_cannot_act_is_refused(tmp_path, make, key, value):
    store = make(tmp_path)
    local = "INSERT OVERWRITE DIRECTORY 'local' USING csv SELECT 7; SELECT * FROM csv.local"
    named = key.removesuffix(".algorithm")
    done = store.refuses(f"{local}; {overwrite('out')}", REFUSED, named, HADOOP_CONF_DIR=site(tmp_path, {key: value}))
    assert done.stdout.split() == ["7"] and KEY not in done.stderr
    # A umask forbids only writing, and the target is listed before that.
    assert [request.command for request in requests_of(store)] in ([], ["GET"] if "umask" in key else [])


@pytest.mark.nightly
def test_refusals_hold_for_every_source_and_only_their_bucket(tmp_path):
    store = s3(tmp_path)
    store.program("""
    key, df = "fs.s3a.bucket.bucket.accesspoint.required", spark.range(1)
    df.write.saveAsTable("t", path="@/t")
    fails(lambda: df.write.option(key, True).parquet("@/out"), "accesspoint.required")
    fails(lambda: df.write.option(key, True).insertInto("t"), "accesspoint.required")
    fails(lambda: spark.read.option(key, True).parquet("@/t").count(), "accesspoint.required")
    hadoop = spark.sparkContext._jsc.hadoopConfiguration()
    hadoop.set(key, "true")
    fails(lambda: spark.table("t").collect(), "accesspoint.required")
    fails(lambda: df.rdd.saveAsTextFile("@/rdd"), "accesspoint.required")
    df.write.parquet("s3a://other/out")
    hadoop.unset(key)
    assert spark.table("t").count() == 1
    """)


@pytest.mark.parametrize(
    ("make", "secret"), [(s3, "fs.s3a.secret.key"), (azure, "fs.azure.account.key"), (gcs, "fs.gs.auth.type")]
)
def test_no_other_identity_stands_in_for_a_credential_store(tmp_path, make, secret):
    store = make(tmp_path)
    env = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "x", "AZURE_STORAGE_KEY": "a2V5"}
    env["HADOOP_CONF_DIR"] = site(tmp_path, JCEKS)
    store.refuses(overwrite("out"), REFUSED, "credential store", secret, conf={secret: None}, **env)
    assert not requests_of(store)
    assert store.sql(f"{overwrite('out')}; {read('out')}", **env) == ["1"]


def test_the_encryption_of_a_bucket_wins_under_its_old_names(tmp_path):
    store = s3(tmp_path)
    conf = {"fs.s3a.encryption.algorithm": "AES256", "fs.s3a.encryption.key": "common"}
    conf |= {
        "fs.s3a.bucket.bucket.server-side-encryption" + k: v for k, v in (("-algorithm", "SSE-KMS"), (".key", "own"))
    }
    store.sql(overwrite("out"), conf | {"fs.s3a.encryption.context": "team=a, kind=b"})
    [upload] = [request.headers for request in requests_of(store) if request.path.endswith("?uploads=")]
    header = "x-amz-server-side-encryption"
    assert (upload[header], upload[f"{header}-aws-kms-key-id"]) == ("aws:kms", "own")
    assert json.loads(base64.b64decode(upload[f"{header}-context"])) == {"team": "a", "kind": "b"}


def test_gcs_encrypts_with_the_customers_key(tmp_path):
    store, conf = gcs(tmp_path), {"fs.gs.encryption.key": KEY}
    assert store.sql(f"{overwrite('out')}; {read('out')}", conf) == ["1"]
    assert set(store.mock.keys.values()) == {KEY}
    store.refuses(read("out"), "customer-supplied")
    store.refuses(read("out"), REFUSED, "SHA-256", conf=conf | {"fs.gs.encryption.key.hash": KEY})


@pytest.mark.nightly
def test_the_key_of_a_writer_is_not_that_of_its_source(tmp_path):
    store = gcs(tmp_path)
    store.program(f"""
    key = {{"fs.gs.encryption.key": "{KEY}"}}
    spark.range(3).write.parquet("@/plain")
    spark.read.parquet("@/plain").write.options(**key).parquet("@/secret")
    spark.read.options(**key).parquet("@/secret").write.parquet("@/again")
    assert rows(spark.read.parquet("@/again")) == [(0,), (1,), (2,)]
    """)
    keys = {(name.partition("/")[0], key) for name, key in store.mock.keys.items()}
    assert keys == {("plain", None), ("secret", KEY), ("again", None)}


def test_gcs_bills_the_requester(tmp_path):
    def projects(store, mode, buckets=None):
        conf = {"mode": mode, "project.id": "mine", "buckets": buckets}
        store.sql(f"{overwrite('out')}; {read('out')}", {f"fs.gs.requester.pays.{k}": v for k, v in conf.items()})
        return {dict(parse_qsl(urlsplit(request.path).query)).get("userProject") for request in requests_of(store)}

    gcs(tmp_path, requester_pays=True).refuses(read("out"), REFUSED, "fs.gs.requester.pays.mode")
    assert projects(gcs(tmp_path, requester_pays=True), "AUTO") == {None, "mine"}
    assert projects(gcs(tmp_path), "ENABLED") == projects(gcs(tmp_path), "CUSTOM", "a, data") == {"mine"}
    assert projects(gcs(tmp_path), "AUTO") == projects(gcs(tmp_path), "CUSTOM", "a") == {None}


def test_gcs_keeps_the_milliseconds_that_yarn_compares(tmp_path):
    times = "SELECT DISTINCT unix_micros(modificationTime) % 1000000 FROM binaryFile.`@/out`"
    assert gcs(tmp_path).sql(f"{overwrite('out')}; {times}") == ["125000"]


def test_gzip_that_the_name_does_not_tell(tmp_path):
    store, packed = gcs(tmp_path), gzip.compress(b"1\n2\n")
    store.mock.objects.update({"x.csv": packed, "x.csv.gz": packed})
    store.mock.gzipped.update(store.mock.objects)
    store.refuses(read("x.csv"), "Content-Encoding: gzip", conf={"spark.sql.files.ignoreCorruptFiles": "true"})
    assert store.sql(read("x.csv.gz")) == ["1", "2"]
    web = MockServer(lambda request: (200, packed if "packed" in request.path else "3\n", {"Content-Encoding": "gzip"}))
    store.refuses(f"SELECT * FROM csv.`{web.url}/packed.csv`", "Content-Encoding: gzip")
    assert store.sql(f"SELECT * FROM csv.`{web.url}/mislabelled.csv`") == ["3"]


def test_azure_sends_tokens_only_over_tls(tmp_path):
    store = azure(tmp_path)
    store.url = "wasb://data@test.blob.invalid"
    conf = {"fs.azure.abfs.endpoint": store.mock.url.removeprefix("http://"), "spark.sparkc.storage.maxAttempts": 1}
    store.sql(overwrite("out"), conf)
    requests_of(store).clear()
    store.refuses(read("out"), "https://127.0.0.1", conf=conf | {"fs.azure.always.use.https": "true"})
    env = {f"AZURE_{name}": "x" for name in ("CLIENT_ID", "CLIENT_SECRET", "TENANT_ID")}
    env["AZURE_AUTHORITY_HOST"] = token_service().url
    conf["fs.azure.account.key"] = None
    store.refuses(read("out"), "https://127.0.0.1", conf=conf, **env)
    conf["fs.azure.abfs.endpoint"] = store.mock.url.replace("127.0.0.1", "0.0.0.0")  # the mock, by no loopback address
    store.refuses(read("out"), REFUSED, "without TLS", conf=conf, **env)
    assert not requests_of(store)


def test_gcs_sends_tokens_only_over_tls(tmp_path):
    store = gcs(tmp_path)
    conf = {"fs.gs.storage.root.url": store.mock.url.replace("127.0.0.1", "0.0.0.0")}
    conf |= {"fs.gs.auth.type": "USER_CREDENTIALS", "fs.gs.token.server.url": token_service().url}
    store.refuses(read("out"), REFUSED, "without TLS", conf=conf)
    assert not requests_of(store)


def test_hdfs_follows_the_umask_and_privacy(tmp_path):
    store = hdfs(tmp_path)
    store.refuses(read("out"), REFUSED, "HADOOP_PROXY_USER", HADOOP_PROXY_USER="other")
    store.refuses(overwrite("out"), REFUSED, UMASK, conf={UMASK: "099"})
    assert not requests_of(store)
    conf = {"dfs.data.transfer.protection": "privacy", "dfs.http.policy": "HTTP_AND_HTTPS"}
    store.refuses(read("out"), "https://127.0.0.1", conf=conf)
    assert not requests_of(store)
    for umask, permission in ((None, 755), ("0077", 700), ("u=rwx,g=r-x,o=", 750), ("a+rwx,o-w", 775)):
        store.refuses(overwrite("out"), "STORAGE_ACCESS_DENIED", conf={UMASK: umask})
        assert f"op=MKDIRS&permission={permission}&unmaskedpermission=777" in requests_of(store)[-1].path


@pytest.mark.nightly
def test_variables_in_settings_are_expanded(tmp_path):
    store = s3(tmp_path)
    program = """
    hadoop = spark.sparkContext._jsc.hadoopConfiguration()
    hadoop.set("team", "${env.UNSET:-blue}")
    hadoop.set("fs.s3a.access.key", "${env.KEY_ID}-${team}")
    assert hadoop.get("fs.s3a.access.key") == "mine-blue"
    spark.range(1).write.csv("@/out")
    assert spark.sparkContext.textFile("@/out").collect() == ["0"]
    """
    store.program(program, KEY_ID="mine")
    assert {request.headers["Authorization"].split("=")[1].split("/")[0] for request in requests_of(store)} == {
        "mine-blue"
    }
