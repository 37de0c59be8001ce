"""Walks protections.def: each setting is refused in every way of giving it, or a test shows it acting."""

import re
import subprocess
import sys

import pytest
from pyspark.errors import PySparkException
from server import ROOT, SPARKC
from support.harness import WAIT_S, environment

sys.path += [str(ROOT / "tests/support"), str(ROOT / "docs")]
from generate import read_protections
from mock_iceberg_rest import MockIcebergRest
from mock_s3 import MockS3
from mock_server import MockServer

ROWS = read_protections("SC_REFUSED", "SC_REFUSED_IF", "SC_HONORED")
REFUSED = [row for row in ROWS if row.macro != "SC_HONORED"]
ICEBERG = "org.apache.iceberg.spark.SparkCatalog"
WHERE_THEY_ACT = {
    "spark.io.encryption.enabled": "cluster/test_encryption.py",
    **dict.fromkeys(["spark.acls.enable", "spark.history.ui.acls.enable"], "python/test_access.py"),
    "s3.delete-enabled": "python/test_iceberg_rest.py",
    "iceberg.engine.hive.lock-enabled": "python/test_metastore.py",
    "hive.metastore.sasl.enabled": "external/check_metastore.py",
    "sslmode": "python/test_jdbc_postgres.py",
    "sessionInitStatement": "python/test_jdbc_postgres.py",
    **dict.fromkeys(["acl.default", "encryption.algorithm"], "python/test_protections.py"),
    "assumed.role.arn": "external/check_s3.py",
    "fs.gs.encryption.key": "python/test_store_settings.py",
    **dict.fromkeys(["PGSSLMODE", "readOnly", "sslMode"], "external/jdbc_servers.py"),
    **dict.fromkeys(["allowPublicKeyRetrieval", "failOverReadOnly"], "external/jdbc_servers.py"),
}


def settings_of(*scopes):
    """Runs a test for each key of these scopes, with a value that asks for its protection."""
    found = [
        (
            scope,
            key.replace("*", "x"),
            f"org.{words.split()[-1].title()}.X" if row.macro == "SC_REFUSED_IF" else "asked",
        )
        for row in REFUSED
        for scope, key, words, _ in [row.fields]
        if scope in scopes
    ]
    settings_of.scopes.update(scopes)
    return pytest.mark.parametrize(("scope", "key", "value"), found, ids=[key for _, key, _ in found])


settings_of.scopes = set()


def refuses(key, action, *arguments):
    with pytest.raises(PySparkException) as caught:
        action(*arguments)
    assert key.lower() in str(caught.value).lower(), caught.value
    assert caught.value.getCondition().startswith(("UNSUPPORTED_FEATURE", "INVALID_STORAGE_CONF", "DELTA_UNSUPPORTED"))


def error_of(directory, *options, statement="SHOW DATABASES", **variables):
    command, env = [SPARKC, "sql", *options, "-e", statement], environment(directory) | variables
    done = subprocess.run(command, cwd=directory, env=env, capture_output=True, text=True, timeout=WAIT_S, check=False)
    assert done.returncode == 1, done
    return done.stderr.partition("[UNSUPPORTED_FEATURE]")[2]


def write_site(path, settings):
    properties = "".join(f"<property><name>{k}</name><value>{v}</value></property>" for k, v in settings.items())
    path.write_text(f"<configuration>{properties}</configuration>")


@settings_of("APPLICATION")
def test_applications(spark, tmp_path, scope, key, value):
    assert key in error_of(tmp_path, "--conf", f"{key}=org.example.Harmless,{value}")
    (tmp_path / "defaults.conf").write_text(f"{key} {value}\n")
    assert key in error_of(tmp_path, "--properties-file", "defaults.conf")
    refuses(key, spark.conf.set, key, value)


@settings_of("KUBERNETES")
def test_submissions(tmp_path, scope, key, value):
    (tmp_path / "job.sql").write_text("SELECT 1")
    settings = "--conf", f"{key}={value}", "--conf", "spark.kubernetes.container.image=sparkc"
    command = [
        SPARKC,
        "submit",
        "--master",
        "k8s://http://127.0.0.1:1",
        "--deploy-mode",
        "cluster",
        *settings,
        "job.sql",
    ]
    done = subprocess.run(
        command, cwd=tmp_path, env=environment(tmp_path), capture_output=True, text=True, timeout=WAIT_S
    )
    assert done.returncode == 1 and key in done.stderr.partition("[UNSUPPORTED_FEATURE]")[2], done


@settings_of("WEB_UI", "SUBMISSION_API", "CONNECT")
def test_servers(tmp_path, scope, key, value):
    (tmp_path / "defaults.conf").write_text(f"{key} {value}\nspark.master.rest.enabled true\nspark.master.rest.port 0")
    master = ["master", "--host", "127.0.0.1", "--port", "0", "--webui-port", "0"]
    commands = {
        "WEB_UI": [master, ["worker", "--host", "127.0.0.1", "spark://127.0.0.1:1"], ["history", "--port", "0"]],
        "SUBMISSION_API": [master],
        "CONNECT": [["connect", "--port", "0"]],
    }

    def run(*command):
        command = [SPARKC, *command, "--properties-file", "defaults.conf"]
        return subprocess.run(
            command,
            cwd=tmp_path,
            env=environment(tmp_path),
            capture_output=True,
            text=True,
            timeout=WAIT_S,
            check=False,
        )

    for command in commands[scope]:
        done = run(*command)
        assert done.returncode == 1 and key in done.stderr.partition("[UNSUPPORTED_FEATURE]")[2], done
    job = run(
        "sql",
        "--master",
        "local-cluster[1,1,512]",
        "--conf",
        "spark.ui.enabled=true",
        "--conf",
        "spark.ui.port=0",
        "-e",
        "SELECT 1",
    )
    assert job.stdout == "1\n" and key in job.stderr
    assert ("The web UI is unavailable" in job.stderr) == (scope == "WEB_UI")


@settings_of("PARQUET", "ORC")
def test_formats(spark, tmp_path, scope, key, value):
    kind, df, asked = scope.lower(), spark.range(3), f"('{key}' = '{value}')"
    spark.conf.set("spark.sql.catalog.ice", ICEBERG)
    for option, setting in (("type", "hadoop"), ("warehouse", str(tmp_path / "ice"))):
        spark.conf.set(f"spark.sql.catalog.ice.{option}", setting)
    spark.sql(f"CREATE TABLE ice.db.t (id BIGINT) TBLPROPERTIES ('write.format.default' = '{kind}')")
    writers = [(name, lambda w, name=name: w.format(name).save(str(tmp_path / name))) for name in {kind, "delta"}]
    writers = [write for name, write in writers if kind in (name, "parquet")]
    writers.append(lambda w: w.format("iceberg").mode("append").saveAsTable("ice.db.t"))
    for write in writers:
        refuses(key, write, df.write.option(key.upper(), value))
        for setting in (key, f"spark.hadoop.{key}"):
            spark.conf.set(setting, value)
            refuses(key, write, df.write)
            spark.conf.unset(setting)
    clauses = [
        f"USING {kind} OPTIONS {asked}",
        f"USING {kind} TBLPROPERTIES {asked}",
        f"STORED AS {kind} TBLPROPERTIES {asked}",
    ]
    for clause in clauses + [f"USING delta TBLPROPERTIES {asked}"] * (kind == "parquet"):
        refuses(key, spark.sql, f"CREATE TABLE t {clause} LOCATION '{tmp_path}/t' AS SELECT 1 id")
    spark.sql(f"ALTER TABLE ice.db.t SET TBLPROPERTIES {asked}")
    refuses(key, spark.sql, "INSERT INTO ice.db.t VALUES (1)")
    df.write.csv(str(tmp_path / "in"))
    stream = spark.readStream.csv(str(tmp_path / "in"), "id long").writeStream.format(kind).trigger(availableNow=True)
    query = stream.options(checkpointLocation=str(tmp_path / "state"), **{key: value}).start(str(tmp_path / "out"))
    with pytest.raises(PySparkException, match=key):
        query.awaitTermination(WAIT_S)
    write_site(tmp_path / "core-site.xml", {key: value})
    statement = f"INSERT OVERWRITE DIRECTORY 'site' USING {kind} SELECT 1"
    assert key in error_of(tmp_path, statement=statement, HADOOP_CONF_DIR=str(tmp_path))
    assert not [*tmp_path.rglob("*.parquet"), *tmp_path.rglob("*.orc")]
    df.write.option(key, "").save(str(tmp_path / "plain"), kind)
    spark.conf.set(key, value)
    assert spark.read.load(str(tmp_path / "plain"), kind).count() == 3


@settings_of("ICEBERG")
def test_iceberg_catalogs(spark, tmp_path, scope, key, value):
    mock = MockIcebergRest(f"file://{tmp_path}")
    mock.namespaces["db",] = {}
    for kind in ("hadoop", "hive", "glue", "rest"):
        for option, setting in {"": ICEBERG, ".type": kind, ".uri": mock.url, f".{key}": value}.items():
            spark.conf.set(f"spark.sql.catalog.{kind}{option}", setting)
        refuses(key, spark.sql, f"SHOW NAMESPACES IN {kind}")
    assert not mock.server.requests
    spark.conf.unset(f"spark.sql.catalog.rest.{key}")
    create, lent = "CREATE TABLE rest.db.t AS SELECT 1 id", [{"prefix": "file:", "config": {key: value}}]
    for mock.with_table in ({"config": {key: value}}, {"storage-credentials": lent}):
        refuses(key, spark.sql, create)
    mock.with_table = {}
    mock.config["defaults"] = {key: value}
    spark.conf.set("spark.sql.catalog.rest.warehouse", "another")  # for which it has no configuration yet
    refuses(key, spark.sql, create)
    assert not list(tmp_path.iterdir())


@settings_of("METASTORE")
def test_metastores(tmp_path, scope, key, value):
    uris = {"hive.metastore.uris": "thrift://127.0.0.1:1"}
    for prefix in ("", "spark.hadoop."):
        assert key in error_of(tmp_path, *(f"--conf={prefix}{k}={v}" for k, v in (uris | {key: value}).items()))
    write_site(tmp_path / "hive-site.xml", uris | {key: value})
    assert key in error_of(tmp_path, SPARK_CONF_DIR=str(tmp_path))


@settings_of("S3A", "EMRFS", "AZURE", "GCS", "GCS_IDENTITY")
def test_stores(spark, scope, key, value):
    server = MockServer(lambda request: (403, ""))
    for endpoint in ("fs.s3a.endpoint", "fs.azure.abfs.endpoint", "fs.gs.storage.root.url"):
        spark.conf.set(endpoint, server.url)
    path = {"S": "s3a://b/t", "E": "s3://b/t", "A": "abfs://c@a.dfs.core.windows.net/t", "G": "gs://b/t"}[scope[0]]
    refuses(key, spark.range(1).write.option(key, value).parquet, path)
    for setting in (key, f"spark.hadoop.{key}"):
        spark.conf.set(setting, value)
        refuses(key, spark.range(1).write.parquet, path)
        spark.conf.unset(setting)
    assert not server.requests


@pytest.fixture
def s3(spark):
    s3 = MockS3()
    for setting, text in {
        "endpoint": s3.url,
        "access.key": "k",
        "secret.key": "s",
        "path.style.access": "true",
    }.items():
        spark.conf.set(f"fs.s3a.{setting}", text)
    return s3


@pytest.mark.parametrize("kind", ["parquet", "delta", "iceberg"])
def test_each_object_gets_the_acl_and_the_encryption(spark, s3, kind):
    spark.conf.set("fs.s3a.acl.default", "BucketOwnerFullControl")
    spark.conf.set("fs.s3a.encryption.algorithm", "AES256")
    spark.range(1).write.format(kind).save("s3a://b/t")
    created = [
        r for r in s3.server.requests if r.command in ("PUT", "POST") and not re.search("uploadId|delete", r.path)
    ]
    headers = {(r.headers["x-amz-acl"], r.headers["x-amz-server-side-encryption"]) for r in created}
    assert headers == {("bucket-owner-full-control", "AES256")}


@settings_of("DELTA")
def test_delta(spark, s3, scope, key, value):
    spark.conf.set(key, value)
    refuses(key, spark.range(1).write.format("delta").save, "s3a://b/t")
    assert not s3.objects


@settings_of("POSTGRESQL", "MYSQL")
def test_databases(spark, scope, key, value):
    url = f"jdbc:{scope.lower()}://127.0.0.1:1/d"
    for options in ({"url": url, key: value}, {"url": f"{url}?{key}={value}"}):
        refuses(key, spark.read.format("jdbc").options(**options, dbtable="t").load().collect)
        refuses(key, spark.range(1).write.format("jdbc").options(**options, dbtable="t").save)


def test_every_row_has_a_test():
    assert {row.fields[0] for row in REFUSED} == settings_of.scopes
    honored = [row.fields[1].removeprefix("fs.s3a.") for row in ROWS if row.macro == "SC_HONORED"]
    assert sorted(honored) == sorted(WHERE_THEY_ACT)
    assert [key for key in honored if key not in (ROOT / "tests" / WHERE_THEY_ACT[key]).read_text()] == []
