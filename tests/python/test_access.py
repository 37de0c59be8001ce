"""Who may read what an application writes and shows: modes of local files, ACLs, and redaction patterns."""

import base64
import contextlib
import os
import pwd
import re
import stat
import sys

import pytest
from programs import SESSION, output
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from server import ROOT, SPARKC, connect_server

sys.path.append(str(ROOT / "tests/support"))
from harness import until
from history import Client, History, crawl, logging_to
from ports import reserved_port
from processes import Scratch

UMASK = "spark.hadoop.fs.permissions.umask-mode"
REDACTED = "*********(redacted)"
WRITES = """
    sc, df = spark.sparkContext, spark.range(4).selectExpr("id", "id % 2 p")
    for name in ("parquet", "csv", "delta"):
        df.write.format(name).partitionBy("p").save(f"out/{name}/t")
    spark.sql("CREATE TABLE keyed USING csv OPTIONS (password 'x') AS SELECT 1 id")
    df.writeTo("ice.db.t").create()
    sc.parallelize(range(4), 2).saveAsTextFile("out/rdd/text")
    sc.setCheckpointDir("out/checkpoints")
    rdd = sc.parallelize(range(4), 2).map(str)
    rdd.checkpoint()
    rdd.count()
    kept = df.checkpoint()
    counts = spark.readStream.format("delta").load("out/delta/t").dropDuplicates(["p"])
    query = counts.writeStream.option("checkpointLocation", "out/state").trigger(availableNow=True).start("out/sink")
    query.awaitTermination()
    path = sc._jvm.org.apache.hadoop.fs.Path("out/hadoop/new/file")
    path.getFileSystem(sc._jsc.hadoopConfiguration()).create(path).close()
    import os, pathlib
    for path in pathlib.Path("out").rglob("*"):
        print(path, path.is_dir(), path.stat().st_mode & 0o777)
"""


def options_of(settings):
    return [f"--conf={key}={value}" for key, value in settings.items()]


@pytest.mark.parametrize(("master", "umask"), [("local-cluster[1,1,512]", 0o077), ("local[2]", 0o007)])
def test_the_umask_applies_to_local_files(sandbox, master, umask):
    settings = {UMASK: f"{umask:03o}", "spark.sql.warehouse.dir": "out/warehouse", "spark.sql.shuffle.partitions": 2}
    settings |= {"spark.sql.catalog.ice": "org.apache.iceberg.spark.SparkCatalog", "spark.master": master}
    settings |= {"spark.sql.catalog.ice.type": "hadoop", "spark.sql.catalog.ice.warehouse": "out/ice"}
    settings |= {"spark.sql.catalogImplementation": "hive"}
    result = sandbox.submit(SESSION, WRITES, options=options_of(settings))
    assert result.returncode == 0, result.stderr
    found = [line.split() for line in result.stdout.splitlines()]
    assert {path.split("/")[1] for path, _, _ in found} >= {"checkpoints", "hadoop", "ice", "state", "warehouse"}
    expected = {"True": 0o777 & ~umask, "False": 0o666 & ~umask}
    assert {path: oct(int(mode)) for path, is_directory, mode in found if int(mode) != expected[is_directory]} == {}
    assert stat.S_IMODE((sandbox.directory / "out").stat().st_mode) == expected["True"]


def test_an_invalid_umask_stops_only_writes(sandbox):
    text = "SELECT 7; INSERT OVERWRITE DIRECTORY 'out' USING csv SELECT 1"
    result = sandbox.run(SPARKC, "sql", "--conf", f"{UMASK}=099", "-e", text)
    assert result.stdout == "7\n" and "umask-mode is 099" in result.stderr
    assert not (sandbox.directory / "out").exists()


def test_a_proxy_user_is_refused(sandbox):
    for result in (
        sandbox.run(SPARKC, "sql", "--proxy-user", "ann", "-e", "SELECT 1"),
        sandbox.submit("print(1)", options=["--proxy-user", "ann"]),
    ):
        assert result.returncode and not result.stdout and "impersonation, which --proxy-user" in result.stderr


def test_system_properties_are_substituted(sandbox):
    account = pwd.getpwuid(os.getuid())
    expected = {"user.name": account.pw_name, "user.home": account.pw_dir, "user.dir": str(sandbox.directory)}
    expected |= {"java.io.tmpdir": "/own", "file.separator": "/", "day": "a b", "da": "${system:da}", "spark.x": "1"}
    query = "SET spark.x=2; SELECT " + ", ".join(f"'${{system:{name}}}'" for name in expected)
    options = ["--driver-java-options", "-Dday=0 -Dday='a b' -Djava.io.tmpdir=/own", "--conf", "spark.x=1"]
    result = sandbox.run(SPARKC, "sql", *options, "-e", query)
    assert result.stdout.splitlines()[-1].split("\t") == list(expected.values()), result.stderr


@pytest.mark.parametrize("is_of_session", [False, True])
def test_a_pattern_hides_its_matches(tmp_path, is_of_session):
    port, events, pattern, card = reserved_port(), tmp_path / "events", r"card\d{4}", "card1234"
    settings = {"spark.ui.enabled": "true", "spark.ui.port": port, "spark.master": "local-cluster[1,1,512]"}
    settings |= {} if is_of_session else {"spark.redaction.string.regex": pattern}
    events.mkdir()
    with connect_server(*options_of(settings), *logging_to(events, compress="false")) as server:
        spark = SparkSession.builder.remote(server.url).create()
        with pytest.raises(PySparkException, match="regular expression"):
            spark.conf.set("spark.sql.redaction.string.regex", "(")
        if is_of_session:
            spark.conf.set("spark.sql.redaction.string.regex", pattern)
        query = f"SELECT count(*), '{card}' c FROM parquet.`{tmp_path}/{card}` WHERE string(id) != '{card}'"
        spark.range(3).write.parquet(f"{tmp_path}/{card}")
        assert tuple(spark.sql(query).first()) == (3, card)
        with pytest.raises(PySparkException, match="DIVIDE_BY_ZERO"):
            spark.sql(f"SELECT length('{card}') / id FROM range(1)").collect()
        explained = [f"{mode} {query}" for mode in ("", "EXTENDED", "FORMATTED", "COST", "ANALYZE")]
        explained += [f"CREATE TABLE {card} (a INT) USING csv", f"CREATE TABLE t USING csv AS {query}"]
        plans = [spark.sql(f"EXPLAIN {text}").first()[0] for text in explained]
        stream = spark.readStream.format("rate").load().where(f"string(value) = '{card}'")
        plans += [df._explain_string(extended=True) for df in (spark.sql(query), stream)]
        assert [plan for plan in plans if card in plan or REDACTED not in plan] == []
        assert spark.sql(query).cache().count() == 1
        spark.sql("SELECT 'last' FROM range(1)").collect()
        until("the last job's page", lambda: "last" in str(Client(f"http://127.0.0.1:{port}").request("/jobs/")))
        shown = crawl(f"http://127.0.0.1:{port}")
        spark.stop()
    shown |= {path: path.read_text() for path in events.rglob("*") if path.is_file()}
    assert any(f"!= '{REDACTED}'" in text for place, text in shown.items() if "events" in str(place))
    leaks = {place: re.findall(f".{{,80}}{card}", text)[:9] for place, text in shown.items() if card in text}
    assert not leaks, leaks


def test_acls_admit_the_owner_and_listed_users(sandbox):
    port, events, users, key = reserved_port(), *(sandbox.directory / name for name in ("events", "users", "key"))
    events.mkdir()
    output(sandbox.run(SPARKC, "keygen", key))
    names = ("owner", "viewer", "admin", "modifier", "auditor", "other")
    tokens = {name: sandbox.run(SPARKC, "token", "--user", name, "--users-file", users).stdout for name in names}
    tokens["cluster"] = sandbox.run(SPARKC, "token", "--key-file", key).stdout
    shared = {"spark.sparkc.usersFile": users, "spark.sparkc.keyFile": key, "spark.sparkc.ui.public": "true"}
    settings = shared | {"spark.ui.enabled": "true", "spark.ui.port": port, "spark.acls.enable": "true"}
    settings |= {"spark.ui.view.acls": "someone, viewer", "spark.admin.acls": "admin", "spark.modify.acls": "modifier"}
    settings |= {"spark.ui.view.acls.groups": "*"}

    def statuses(client, path, scheme="Bearer"):
        def header(token):
            return f"{scheme} {token if scheme == 'Bearer' else base64.b64encode(f'any:{token}'.encode()).decode()}"

        return {name: client.request(path, {"Authorization": header(t.strip())})[0] for name, t in tokens.items()}

    def only(*admitted, status=200):
        return dict.fromkeys(names, 403) | dict.fromkeys(admitted, status) | {"cluster": 401}

    with connect_server(
        "--master", "local-cluster[1,1,512]", *options_of(settings), *logging_to(events), env={"USER": "owner"}
    ):
        live = Client(f"http://127.0.0.1:{port}")
        app = live.applications(1)[0]["id"]  # as the server's own user
        paths = [f"/api/v1/applications/{app}", f"/api/v1/applications/{app}/sql"]
        for path in ("/jobs/", *paths):
            assert statuses(live, path) == statuses(live, path, "Basic") == only("owner", "viewer", "admin")
        assert live.request(f"/login?token={tokens['cluster'].strip()}")[0] == 401
        assert set(statuses(live, "/metrics").values()) == {200}
        killer = Client(live.url, method="POST")
        assert statuses(killer, "/jobs/job/kill?id=9") == only("owner", "admin", "modifier", status=404)
    for switch in ("spark.history.ui.acls.enable", "spark.acls.enable"):
        own = shared | {switch: "true", "spark.history.ui.admin.acls": "auditor"}
        with contextlib.closing(Scratch(sandbox.directory)) as scratch:
            history = History(scratch, events, "--key-file", key, *options_of(own))
            history.applications(1)
            for path in (*paths, f"/history/{app}/jobs/"):
                assert statuses(history, path) == only("owner", "viewer", "admin", "auditor")
