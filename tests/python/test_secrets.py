"""Secrets stay out of SET, descriptions, errors, pages, logs, other clients' settings and world-readable files."""

import re
import stat
import sys

from programs import SESSION, output
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from server import ROOT, SPARKC, connect_server

sys.path.append(str(ROOT / "tests/support"))
from harness import until
from history import crawl, logging_to
from ports import reserved_port

SETTINGS = {
    "spark.myapp.credential": "canary1",
    "spark.executorEnv.OPENAI_API_KEY": "canary2",
    "spark.executorEnv.AWS_ACCESS_KEY_ID": "canary3",
    "spark.myapp.database": "jdbc:postgresql://u:canary4@host/db",
    "spark.myapp.options": "ssl=true;password=canary5",
    "spark.myapp.pin": "canary6",
    "spark.myapp.password": "canary7",
    "spark.redaction.regex": "[.]pin$",
    "spark.eventLog.enabled": "true",
    "spark.eventLog.compress": "false",
    "spark.eventLog.dir": "events",
    "spark.sql.catalogImplementation": "hive",
}


def test_secrets_are_neither_shown_nor_left_readable(sandbox):
    program = """
        import os
        os.umask(0o022)
        assert all(spark.conf.get(f"spark.myapp.{key}").startswith("canary") for key in ("credential", "password"))
        spark.sql("CREATE TABLE plain (n INT) USING csv OPTIONS (header 'true', fs.s3a.aws.credentials.provider 'X')")
        spark.sql("CREATE TABLE keyed (n INT) USING csv OPTIONS (fs.s3a.secret.key 'canary8')")
        spark.range(3).write.option("source", "https://u:canary9@host/").format("csv").saveAsTable("saved")
        spark.sql("INSERT INTO keyed VALUES (1)")
        for statement in [
            "SET", "SET -v", "SET spark.myapp.database", "SET spark.myapp.api_key=canary0", "DESCRIBE EXTENDED keyed",
            "SHOW CREATE TABLE keyed", "SHOW CREATE TABLE saved", "DESCRIBE EXTENDED saved AS JSON",
        ]:
            print(*(tuple(row) for row in spark.sql(statement).collect()), sep="\\n")
    """
    (sandbox.directory / "events").mkdir()
    options = [word for key, value in SETTINGS.items() for word in ("--conf", f"{key}={value}")]
    result = sandbox.submit(SESSION, program, options=options)
    assert "('spark.myapp.database', 'jdbc:postgresql://u:*******@host/db')" in output(result)
    assert "canary" not in result.stdout + result.stderr
    assert "keeps fs.s3a.secret.key of the table keyed in clear text" in result.stderr
    assert "table plain" not in result.stderr
    files = [path for path in sandbox.directory.rglob("*") if path.is_file() and path.name != "app.py"]
    assert any(b"spark.myapp.database" in path.read_bytes() for path in files if "events" in path.parts)
    with_secrets = [path for path in files if b"canary" in path.read_bytes()]
    assert [path.suffix for path in with_secrets] == [".table"] * 2
    assert not any(path.stat().st_mode & stat.S_IRWXO for path in with_secrets)


ODBC = "jdbc:odbc:Driver=NAME;UID=u;PWD=canary"
URLS = [ODBC, "jdbc:odbc:DSN=d;PWD={x;canary}", "jdbc:oracle:thin:u/canary@//127.0.0.1:1/s"]
URLS += ["jdbc:sqlserver://127.0.0.1:1;password={x;canary}", "jdbc:db2://127.0.0.1:1/d:password=canary;"]
URLS += ["jdbc:postgresql://127.0.0.1:1/d?password=x,canary", "jdbc:mysql://u:canary@127.0.0.1:1/d"]
URLS += ["s3a://key:x/canary@bucket/t", "https://127.0.0.1:1/t?X-Amz-Signature=canary", "wasbs://c@a/t?sig=canary"]
NAMES = ["executorEnv.MYSQL_PWD", "executorEnv.OPENAI_API_KEY", "executorEnv.AZURE_STORAGE_CONNECTION_STRING"]
NAMES += [f"sql.catalog.c.{key}" for key in ("credential", "header.Authorization", "token", "s3.secret-access-key")]
NAMES += ["hadoop.fs.azure.account.key.a", "hadoop.fs.gs.encryption.key", "kafka.basic.auth.user.info", "my.pin"]


def statements(directory):
    for i, url in enumerate(URLS):
        yield f"CREATE TABLE t{i} USING csv OPTIONS (source '{url}') TBLPROPERTIES (p '{url}') AS SELECT 1 id"
        yield from (f"{verb} t{i}" for verb in ("DESCRIBE EXTENDED", "SHOW CREATE TABLE", "SHOW TBLPROPERTIES"))
        yield from (
            f"DESCRIBE EXTENDED t{i} AS JSON",
            f"SHOW TABLE EXTENDED LIKE 't{i}'",
            f"EXPLAIN EXTENDED TABLE t{i}",
        )
        yield f"CREATE TEMPORARY VIEW v USING jdbc OPTIONS (url '{url}', dbtable 't')"
        yield f"CREATE TABLE broken USING jdbc OPTIONS (url url '{url}')"
    options = f"url 'jdbc:sqlite:{directory}/db', password 'canary', dbtable 't'"
    yield f"CREATE TABLE copied USING jdbc OPTIONS ({options}) AS TABLE t0"
    yield from ("TABLE copied", "EXPLAIN FORMATTED TABLE copied", "DESCRIBE EXTENDED copied")
    yield "CREATE TABLE marked (a INT) USING csv OPTIONS (url 'opaque', my.pin 'opaque')"
    yield "DESCRIBE EXTENDED marked"
    yield "CREATE TABLE broken USING jdbc OPTIONS (user 'u' password 'canary')"
    yield "CREATE TABLE broken USING jdbc OPTIONS (password 'canary') AS SELECT missing"
    yield "DROP TABLE password 'canary'"
    yield from ("CREATE DATABASE d WITH DBPROPERTIES (api_key 'canary')", "DESCRIBE DATABASE EXTENDED d")
    yield from ("SET", "SET -v", "SET spark.my.url0", "SET my.password = canary")


def test_a_planted_secret_shows_nowhere(tmp_path):
    port, events, shown = reserved_port(), tmp_path / "events", {}
    settings = {f"spark.{name}": "canary" for name in NAMES} | {f"spark.my.url{i}": u for i, u in enumerate(URLS)}
    settings |= {"spark.ui.enabled": "true", "spark.ui.port": port, "spark.redaction.regex": "[.]pin$"}
    settings |= {"spark.sql.catalogImplementation": "hive", "spark.my.plain": "tokenizer"}
    options = [f"--conf={key}={value}" for key, value in settings.items()] + logging_to(events, compress="false")
    events.mkdir()
    with (
        (tmp_path / "log").open("w") as log,
        connect_server("--master", "local-cluster[1,1,512]", *options, stderr=log) as server,
    ):
        spark = SparkSession.builder.remote(server.url).create()
        shown["conf"] = str([spark.conf.getAll, *map(spark.conf.get, settings)])
        assert spark.conf.get("spark.my.plain") == "tokenizer"
        for statement in statements(tmp_path):
            try:
                shown[statement] = str(spark.sql(statement).collect())
            except PySparkException as e:
                shown[statement] = str([str(e), e.getMessageParameters(), [c.fragment() for c in e.getQueryContext()]])
        assert "id=1" in shown["TABLE copied"] and "PARSE_SYNTAX_ERROR" in shown["DROP TABLE password 'canary'"]
        assert "opaque" not in shown["DESCRIBE EXTENDED marked"]
        until("the last job's page", lambda: "TABLE copied</" in str(crawl(f"http://127.0.0.1:{port}")))
        shown |= crawl(f"http://127.0.0.1:{port}")
        spark.stop()
        for entry in server.directory.rglob("*.table"):
            assert b"canary" not in entry.read_bytes() or not entry.stat().st_mode & stat.S_IRWXO
    shown |= {path: path.read_text() for path in [tmp_path / "log", *events.rglob("*")] if path.is_file()}
    assert "spark.my.url0" in str([text for place, text in shown.items() if "events" in str(place)])
    assert {place: re.findall(".{,80}canary", text)[:2] for place, text in shown.items() if "canary" in text} == {}


def test_an_error_quotes_no_secret(sandbox):
    for statement, condition in (
        (f"CREATE TABLE t USING jdbc OPTIONS (url url '{ODBC}')", "UNSUPPORTED_TYPED_LITERAL"),
        (f"CREATE TABLE t USING jdbc OPTIONS (url '{ODBC}' url)", "PARSE_SYNTAX_ERROR"),
        ("DROP TABLE password 'canary'", "PARSE_SYNTAX_ERROR"),
    ):
        result = sandbox.run(SPARKC, "sql", "-e", statement)
        assert condition in result.stderr and "******" in result.stderr and "canary" not in result.stderr
