"""spark_catalog in a Hive metastore and in Glue, against mocks. check_metastore.py has the real metastore."""

import contextlib
import copy
import json
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from pyspark.sql import SparkSession
from pyspark.sql import functions as F
from server import ROOT, SPARKC, connect_server, options
from support.harness import WAIT_S, environment

sys.path.append(str(ROOT / "tests/support"))
import metastore_scenarios as scenarios
import mock_glue
import mock_metastore as hive
from mock_s3 import MockS3
from ports import reserved_port
from thrift_binary import I64, REPLY, Struct, message

URIS = "hive.metastore.uris"
QUICK = {"hive.metastore.client.connect.retry.delay": "1ms", "spark.sparkc.storage.maxAttempts": "3"}
PARTITIONED = "CREATE TABLE t USING parquet PARTITIONED BY (p) AS SELECT id, string(id % 3) AS p FROM range(0, 6, 1, 2)"


class Site:
    """A mock, the settings that name it, and a warehouse."""

    def __init__(self, kind, mock, directory):
        self.kind, self.mock, self.directory, self.warehouse = kind, mock, directory, directory / "wh"
        self.settings = {URIS: mock.uri} if kind == "hive" else mock_glue.settings(mock.url)
        self.settings |= QUICK | {"spark.sql.warehouse.dir": self.warehouse, "spark.sql.session.timeZone": "UTC"}

    @contextlib.contextmanager
    def session(self, settings=None, master="local[2]", env=None):
        settings = self.settings | {"spark.sql.catalogImplementation": "hive"} | (settings or {})
        with connect_server("--master", master, *options(settings), env=env) as server:
            spark = SparkSession.builder.remote(server.url).create()
            try:
                yield spark
            finally:
                spark.stop()

    def run(self, *words, **variables):
        env = environment(self.directory) | {"PYSPARK_PYTHON": sys.executable} | variables
        pipes = {"capture_output": True, "text": True, "stdin": subprocess.DEVNULL}
        return subprocess.run([SPARKC, *words], cwd=self.directory, env=env, timeout=WAIT_S, check=False, **pipes)

    def attempt(self, text, settings=None):
        return self.run("sql", "-S", "--master", "local[2]", *options(self.settings | (settings or {})), "-e", text)

    def sql(self, text, settings=None):
        done = self.attempt(text, settings)
        assert (done.returncode, done.stderr) == (0, ""), done.stderr
        return sorted(" ".join(line.split()) for line in done.stdout.splitlines())

    def fails(self, text, *words, settings=None):
        done = self.attempt(text, settings)
        assert done.returncode == 1 and all(word in done.stderr for word in words), (done.returncode, done.stderr)

    def table(self, name="t"):
        return self.mock.tables["default", name]

    def parameters(self, name="t"):
        return self.table(name)[hive.PARAMETERS if self.kind == "hive" else "Parameters"]

    def calls_of(self, text):
        """The operation and the arguments of each request."""
        log = self.mock.calls if self.kind == "hive" else self.mock.requests
        log.clear()
        self.answer = self.sql(text)
        return list(log) if self.kind == "hive" else [(mock_glue.operation(r), json.loads(r.body)) for r in log]

    def before(self, method, operation, action, times=1):
        """Calls action() before the next requests of one kind. What that returns is the reply."""
        left = iter(range(times))

        def interfere(*request):
            name = request[0] if self.kind == "hive" else mock_glue.operation(request[0])
            return action(*request) if name in (method, operation) and next(left, None) is not None else None

        self.mock.interfere = interfere

    def files(self, name="t"):
        return sorted((self.warehouse / name).rglob("*.parquet"))


@pytest.fixture
def hms(tmp_path):
    with hive.MockMetastore(tmp_path / "wh") as mock:
        yield Site("hive", mock, tmp_path)


@pytest.fixture
def glue(tmp_path):
    with mock_glue.MockGlue() as mock:
        yield Site("glue", mock, tmp_path)


@pytest.fixture(params=["hms", "glue"])
def site(request):
    return request.getfixturevalue(request.param)


def rows(df):
    return sorted(tuple(row) for row in df.collect())


ALTER = ("alter_table_with_environment_context", "UpdateTable")

# ---- statements ----


@pytest.mark.parametrize("title", scenarios.load())
@pytest.mark.nightly(one_in=4)
def test_answers_are_sparks(site, title):
    if site.kind == "glue" and "renaming" in title:
        site.fails(f"{PARTITIONED}; ALTER TABLE t RENAME TO u", "RENAME in Glue")
        assert site.sql("SELECT count(*) FROM t") == ["6"]
        return
    settings = {"delta": scenarios.DELTA, "iceberg": scenarios.iceberg(site.kind)}.get(title.split()[0])
    with site.session(settings) as spark:
        assert scenarios.differences(title, "sales", site.warehouse, [spark], [spark]) == []
    assert not (site.warehouse / "_catalog").exists()


@pytest.mark.parametrize("title", [title for title in scenarios.load() if not title.startswith("iceberg")])
@pytest.mark.nightly(one_in=4)
def test_hive_4s_translated_tables_are_managed(hms, title):
    hms.mock.translates = True
    with hms.session(scenarios.DELTA if title.startswith("delta") else None) as spark:
        assert scenarios.differences(title, "sales", hms.warehouse, [spark], [spark]) == []


def test_a_copy_of_a_translated_table_keeps_its_files(hms):
    hms.mock.translates = True
    hms.sql(f"CREATE TABLE t (a INT) STORED AS PARQUET; CREATE TABLE u LIKE t LOCATION '{hms.warehouse}/kept'")
    hms.sql("INSERT INTO u VALUES (1); DROP TABLE u")
    assert len(hms.files("kept")) == 1


def test_an_insert_only_table_is_listed(hms):
    hms.sql("CREATE TABLE t (a INT) STORED AS ORC")
    hms.parameters().update(transactional="true", transactional_properties="insert_only")
    assert hms.sql("SHOW TABLES") == ["t"]
    hms.fails("TABLE t", "transactional (ACID)")


def test_athenas_json_tables(hms):
    hms.sql("CREATE TABLE t (userid INT, at STRUCT<cityname: STRING>) STORED AS JSONFILE")
    (hms.warehouse / "t/part").write_text('{"userId": 1, "AT": {"cityName": "Oslo"}}\n{broken\n')
    serde = hms.table()[hive.STORAGE][hive.SERDE]
    serde[2] = "org.openx.data.jsonserde.JsonSerDe"
    serde[3] |= {"paths": "AT,userId", "ignore.malformed.json": "true"}
    assert hms.sql("SELECT userid, at.cityname FROM t") == ["1 Oslo", "NULL NULL"]
    serde[3]["case.insensitive"] = "FALSE"
    assert hms.sql("SELECT count(userid) FROM t") == ["0"]
    serde[3]["mapping.userid"] = "id"
    hms.fails("TABLE t", "mapping.userid")
    assert hms.sql("DROP TABLE t; SHOW TABLES") == []


def test_glue_shows_an_iceberg_tables_comment(glue):
    settings = scenarios.iceberg("glue") | {"spark.sql.catalog.ice.warehouse": glue.warehouse}
    glue.sql("CREATE TABLE ice.default.t (a INT) COMMENT 'first'; INSERT INTO ice.default.t VALUES (1)", settings)
    assert glue.table()["Description"] == "first"
    glue.sql("COMMENT ON TABLE ice.default.t IS 'second'", settings)
    assert glue.table()["Description"] == "second"


def test_glue_is_called_with_the_sdks_credentials_before_those_of_s3a(glue):
    settings = glue.settings | {"spark.hadoop.fs.s3a.access.key": "partner", "spark.hadoop.fs.s3a.secret.key": "s"}
    for key, variables in (("own", {"AWS_ACCESS_KEY_ID": "own", "AWS_SECRET_ACCESS_KEY": "s"}), ("partner", {})):
        glue.mock.requests.clear()
        assert glue.run("sql", *options(settings), "-e", "SHOW DATABASES", **variables).returncode == 0
        assert {f"Credential={key}/" in r.headers["Authorization"] for r in glue.mock.requests} == {True}


def test_dataframes_follow_other_writers(site):
    with site.session() as spark:
        numbers = spark.range(0, 6, 1, 2).withColumn("p", F.col("id") % 2)
        numbers.write.partitionBy("p").saveAsTable("t")
        df = spark.table("t").where("p > 0")
        site.sql("INSERT INTO t VALUES (10, 5)")
        assert rows(df) == [(1, 1), (3, 1), (5, 1), (10, 5)] and len(df.inputFiles()) >= 2
        numbers.write.mode("append").partitionBy("p").saveAsTable("t")
        numbers.write.insertInto("t")
        assert df.count() == 10 and rows(df.join(spark.table("t").where("p = 5"), "id").select("id")) == [(10,)]
        numbers.limit(1).write.mode("overwrite").saveAsTable("t")
        assert site.sql("TABLE t") == ["0 0"] and len(site.files()) == 1
        assert [t.name for t in spark.catalog.listTables()] == ["t"] and not spark.catalog.tableExists("u")
        assert [c.name for c in spark.catalog.listColumns("t")] == ["id", "p"]
        assert rows(spark.sql("SELECT table_name FROM information_schema.tables WHERE table_schema = 'default'")) == [
            ("t",)
        ]


def test_caches_follow_changes(site):
    site.sql(PARTITIONED)
    with site.session() as spark:
        spark.sql("CACHE TABLE t")
        for change, count in (("INSERT INTO t VALUES (7, 'x')", 7), ("ALTER TABLE t DROP PARTITION (p = '0')", 5)):
            spark.sql(change)
            assert spark.table("t").count() == count and spark.catalog.isCached("t")
        site.sql("INSERT INTO t VALUES (8, 'y')")
        spark.sql("REFRESH TABLE t")
        assert spark.table("t").where("p >= 'x'").count() == 2


def test_streams(site):
    site.sql(PARTITIONED)
    with site.session() as spark:
        for more in ("INSERT INTO t VALUES (7, 'x')", "SELECT 1"):
            writer = spark.readStream.table("t").writeStream.format("delta").trigger(availableNow=True)
            writer.toTable("u", checkpointLocation=str(site.directory / "checkpoint")).awaitTermination(WAIT_S)
            site.sql(more)
    assert site.sql("TABLE u") == site.sql("TABLE t") and len(site.sql("TABLE t")) == 7


def test_a_stream_into_files_is_read_through_its_log(site):
    site.sql(PARTITIONED)
    with site.session() as spark:
        writer = spark.readStream.table("t").writeStream.format("parquet").partitionBy("p").trigger(availableNow=True)
        writer.toTable("u", checkpointLocation=str(site.directory / "checkpoint")).awaitTermination(WAIT_S)
    assert site.sql("TABLE u") == site.sql("TABLE t") and site.sql("SELECT id FROM u WHERE p = '1'") == ["1", "4"]


def test_sessions_share_connections(hms):
    hms.sql(PARTITIONED)
    with hms.session() as spark, ThreadPoolExecutor(4) as pool:
        hms.mock.calls.clear()
        counts = pool.map(lambda n: spark.table("t").where(f"p = '{n % 4}'").count(), range(40))
        assert list(counts) == [2, 2, 2, 0] * 10
    assert [method for method, _ in hms.mock.calls].count("set_ugi") <= 4


@pytest.mark.nightly(one_in=2)
def test_a_cluster_and_an_object_store(site, cluster):
    s3 = MockS3()
    store = {"fs.s3a.endpoint": s3.url, "fs.s3a.path.style.access": "true", "spark.executor.memory": "512m"}
    store |= {"fs.s3a.access.key": "KEY", "fs.s3a.secret.key": "secret"}
    with site.session(store, cluster.url, cluster.env) as spark:
        spark.sql("CREATE DATABASE d LOCATION 's3://bucket/d'")
        spark.sql("CREATE TABLE d.t USING parquet PARTITIONED BY (p) AS SELECT id, id % 20 p FROM range(3000000)")
        spark.sql("INSERT OVERWRITE d.t PARTITION (p = 3) VALUES (-1)")
        query = "SELECT count(*), min(b.id) FROM d.t a JOIN d.t b ON a.id = b.id + 1 WHERE a.p < 2 AND b.p IN (0, 3)"
        assert rows(spark.sql(query)) == [(150001, -1)]
        spark.sql("DROP DATABASE d CASCADE")
    assert not [key for key in s3.objects if "parquet" in str(key)]


def test_concurrent_writers_lose_no_partition(site):
    site.sql("CREATE TABLE t (a INT, p INT) USING parquet PARTITIONED BY (p)")
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: site.sql(f"INSERT INTO t VALUES ({n}, {n}), ({n}, 9);" * 3), range(4)))
    assert site.sql("SELECT p, count(*) FROM t GROUP BY p") == ["0 3", "1 3", "2 3", "3 3", "9 12"]


# ---- partitions ----


def add_partitions(site, count):
    """Copies of the only one, with its directory."""
    known = site.mock.partitions["default", "t"]
    (model,) = known.values()
    for n in range(1, count):
        values = [str(n), f"k{n}"]
        key, member = (f"n={n}/s=k{n}", hive.VALUES) if site.kind == "hive" else (tuple(values), "Values")
        known[key] = type(model)(model | {member: values})


@pytest.mark.nightly
def test_one_partition_of_many_takes_few_calls(site):
    site.sql("CREATE TABLE t USING parquet PARTITIONED BY (n, s) AS SELECT 1 AS a, 0 AS n, 'k0' AS s")
    statements = [f"SELECT n FROM t WHERE {condition}" for condition in ("n = 0", "s IN ('k0', 'x') AND n < 9")]
    statements += ["INSERT INTO t VALUES (2, 0, 'k0')", "INSERT OVERWRITE t PARTITION (n = 0, s = 'k0') VALUES (3)"]
    statements += ["SHOW PARTITIONS t PARTITION (n = 0)", "DESCRIBE t", "SELECT a FROM t WHERE n = 0"]
    few = [len(site.calls_of(statement)) for statement in statements]
    add_partitions(site, 10_000)
    calls = [site.calls_of(statement) for statement in statements]
    assert [len(each) for each in calls] == few and site.answer == ["3"]
    assert "get_partition_names" not in [method for each in calls for method, _ in each]


def test_hives_server_sends_only_the_partitions_that_pass(hms):
    hms.sql("CREATE TABLE t USING parquet PARTITIONED BY (n, s) AS SELECT 1 AS a, 0 AS n, 'k0' AS s")
    add_partitions(hms, 10_000)
    calls = dict(hms.calls_of("SELECT n FROM t WHERE reverse(s) = '21k'"))
    assert hms.answer == ["12"] and calls["get_partitions_by_names"][3] == ["n=12/s=k12"]


@pytest.mark.parametrize("value", ["x' or p != 'x", 'x" or p != "x', "a\\b", "%", "é", "1' --"])
def test_values_in_filters_stay_text(site, value):
    literal = "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'"
    site.sql(f"{PARTITIONED}; INSERT INTO t VALUES (9, {literal})")
    calls = site.calls_of(f"SELECT id FROM t WHERE p = {literal}")
    assert site.answer == ["9"]
    assert not [name for name, arguments in calls if "filter" in name or "Expression" in arguments]


def test_a_refused_filter_is_applied_here(site):
    def refuse(*_):
        if site.kind == "hive":
            raise hive.Thrown(1, "Filtering is supported only on partition keys of type string")
        return mock_glue.error("InvalidInputException")

    site.sql(PARTITIONED)
    site.before("get_partitions_by_filter", "GetPartitions", refuse)
    assert site.sql("SELECT id FROM t WHERE p = '1'") == ["1", "4"]


def test_many_partitions_change_in_batches(site):
    site.mock.page_size = 100
    site.sql(f"CREATE TABLE t (a INT, p INT) USING csv PARTITIONED BY (p) LOCATION '{site.warehouse}/t'")
    site.sql("INSERT INTO t SELECT 1, id FROM range(230); ANALYZE TABLE t PARTITION (p) COMPUTE STATISTICS NOSCAN")
    assert site.sql("SELECT count(DISTINCT p) FROM t") == ["230"]
    assert site.sql("INSERT OVERWRITE t VALUES (1, 7); SHOW PARTITIONS t") == ["p=7"]


# ---- other programs ----


def test_what_we_do_not_know_survives(site):
    site.sql(PARTITIONED)
    partition = next(iter(site.mock.partitions["default", "t"].values()))
    database = site.mock.databases["default"]
    if site.kind == "hive":
        owners = (site.table(), site.table()[hive.STORAGE], site.table()[hive.STORAGE][hive.SERDE], partition, database)
        parameters = (site.parameters(), partition[7], database.setdefault(4, {}))
    else:
        storage = site.table()["StorageDescriptor"]
        owners = (site.table(), storage, storage["SerdeInfo"], partition, database)
        parameters = (site.parameters(), partition["Parameters"], database.setdefault("Parameters", {}))
    for owner in owners:
        owner |= (
            {40: [Struct({1: I64(7), 2: "unknown member"})]} if site.kind == "hive" else {"Owner": "unknown member"}
        )
    for each in parameters:
        each |= {"theirs": "unknown parameter", "spark.sql.future": "unknown parameter"}
    site.sql("""ALTER TABLE t SET TBLPROPERTIES (k = 'v'); ALTER TABLE t ADD COLUMNS (b INT); COMMENT ON TABLE t IS 'c';
        ANALYZE TABLE t COMPUTE STATISTICS; ANALYZE TABLE t PARTITION (p) COMPUTE STATISTICS;
        INSERT INTO t VALUES (1, 2, '0'), (1, 2, '1'), (1, 2, '2');
        ALTER DATABASE default SET DBPROPERTIES (k = 'v')""")
    text = repr([site.mock.tables, site.mock.partitions, site.mock.databases])
    assert (text.count("unknown member"), text.count("unknown parameter")) == (5, 6)
    assert site.parameters()["k"] == "v" and "spark.sql.statistics.numRows" not in site.parameters()


def test_a_change_that_loses_a_race_is_made_again(site):
    site.sql(PARTITIONED)
    site.before(*ALTER, lambda *_: site.sql("ALTER TABLE t SET TBLPROPERTIES (theirs = '1')") or None)
    site.sql("ALTER TABLE t ADD COLUMNS (b INT)")
    assert site.parameters()["theirs"] == "1" and site.sql("SELECT count(b) FROM t") == ["0"]
    site.before(*ALTER, lambda *_: site.sql("ALTER TABLE t ADD COLUMNS (theirs INT)") or None)
    site.fails("ALTER TABLE t ADD COLUMNS (ours INT)", "`t`", "CONCURRENT_MODIFICATION")
    assert site.sql("SHOW COLUMNS IN t") == ["b", "id", "p", "theirs"]


@pytest.mark.parametrize("locks", ["true", "false"])
def test_iceberg_writers_lose_no_commit(site, locks):
    settings = scenarios.iceberg(site.kind) | {"spark.hadoop.iceberg.engine.hive.lock-enabled": locks}
    site.sql("CREATE TABLE t (a INT) USING iceberg TBLPROPERTIES ('commit.retry.num-retries' = '200')", settings)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: site.sql(f"INSERT INTO ice.default.t VALUES ({n});" * 4, settings), range(4)))
    assert site.sql("SELECT count(*), sum(a) FROM t", settings) == ["16 24"]
    assert len(list((site.warehouse / "t/metadata").glob("*.metadata.json"))) == 17
    if site.kind == "hive":
        assert not site.mock.locks and ("lock" in dict(site.mock.calls)) == (locks == "true")


def test_show_table_extended_in_an_iceberg_catalog(site):
    settings = scenarios.iceberg(site.kind)
    site.sql("CREATE TABLE t (a INT) USING iceberg", settings)
    shown = " ".join(site.sql("SHOW TABLE EXTENDED IN ice.default LIKE '*'", settings))
    assert "Provider: iceberg" in shown and "|-- a: integer" in shown


def test_an_iceberg_commit_without_an_answer_is_looked_for(site):
    def lose_the_reply(*request):
        site.mock.answer(*request)
        return hive.HANG_UP if site.kind == "hive" else mock_glue.error("InternalServiceException", 500)

    settings = scenarios.iceberg(site.kind)
    site.sql("CREATE TABLE t (a INT) USING iceberg", settings)
    site.before(*ALTER, lose_the_reply)
    assert site.sql("INSERT INTO t VALUES (1); TABLE t", settings) == ["1"]


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda t: t[hive.PARAMETERS].update(transactional="true"), "ACID"),
        (lambda t: t[hive.PARAMETERS].update(storage_handler="HBaseStorageHandler"), "HBaseStorageHandler"),
        (lambda t: t[hive.STORAGE][hive.SERDE].update({2: "com.example.SerDe"}), "com.example.SerDe"),
        (lambda t: t[hive.STORAGE].update({hive.INPUT_FORMAT: "HoodieParquetInputFormat"}), "Hoodie"),
        (lambda t: t[hive.STORAGE][hive.COLUMNS][0].update({2: "uniontype<int,string>"}), "uniontype"),
        (lambda t: t[hive.PARAMETERS].update({"spark.sql.sources.schema": "{"}), "not valid"),
    ],
)
def test_tables_that_we_would_misread_are_refused(hms, change, words):
    hms.sql("CREATE TABLE t STORED AS PARQUET AS SELECT 1 AS a")
    change(hms.table())
    hms.fails("TABLE t", "UNSUPPORTED_FEATURE.METASTORE_TABLE", "`default`.`t`", words)
    assert hms.sql("SHOW TABLES") == ["t"]


def test_a_partition_in_another_format_is_refused(hms):
    hms.sql("CREATE TABLE t (a INT) PARTITIONED BY (p INT) STORED AS TEXTFILE; INSERT INTO t VALUES (1, 1), (2, 2)")
    hms.mock.partitions["default", "t"]["p=2"][hive.PARTITION_STORAGE][hive.SERDE][3]["field.delim"] = "|"
    assert hms.sql("SELECT a FROM t WHERE p = 1") == ["1"]
    hms.fails("TABLE t", "p=2")
    hms.fails("INSERT INTO t VALUES (3, 2)", "p=2")


def test_tables_and_views_of_hive_itself(hms):
    hms.sql("CREATE TABLE t STORED AS PARQUET AS SELECT 1 AS a, named_struct('select', 2) AS s")
    hms.sql("CREATE VIEW v AS SELECT a, a AS _c1 FROM t; CREATE VIEW w AS TABLE v")
    hms.table("v")[hive.EXPANDED_TEXT] = "select `t`.`a`, `t`.`a` + 1 from `default`.`t`"
    hms.parameters("v").clear()
    hms.parameters().clear()
    assert hms.sql("SELECT s.select FROM t; SELECT _c1 * 2 FROM v") == ["2", "4"]
    hms.table("v")[hive.EXPANDED_TEXT] = "select * from w"
    hms.fails("TABLE w", "RECURSIVE_VIEW")


def test_descriptions_name_the_owner_and_the_creator(hms):
    hms.sql(PARTITIONED)
    hms.table()[3], hms.mock.databases["default"][6] = "ann", "bob"
    hms.parameters()["spark.sql.create.version"] = "3.5.1"
    lines = hms.sql("DESCRIBE EXTENDED t; DESCRIBE DATABASE default")
    assert {"Owner ann", "Owner bob", "Created By Spark 3.5.1"} <= set(lines)
    described = json.loads(*hms.sql("DESCRIBE EXTENDED t AS JSON"))
    assert (described["owner"], described["created_by"]) == ("ann", "Spark 3.5.1")


def test_what_a_metastore_cannot_keep_is_refused(site):
    site.fails("CREATE FUNCTION f() RETURN 1", "UNSUPPORTED_FEATURE", "TEMPORARY")
    site.fails("CREATE TABLE t (a INT) CLUSTERED BY (a) INTO 2 BUCKETS STORED AS PARQUET", "buckets")
    site.fails("CREATE TABLE t USING csv TBLPROPERTIES ('spark.sql.sources.provider' = 'x') AS SELECT 1 a", "reserved")
    assert not site.mock.tables and not list(site.warehouse.rglob("*.csv"))


# ---- failures ----


@pytest.mark.parametrize("statement", ["TABLE t", "DROP TABLE IF EXISTS t", "SHOW TABLES", "USE d", PARTITIONED])
def test_an_unreachable_metastore_is_named(site, statement):
    address = f"127.0.0.1:{reserved_port()}"
    settings = {URIS: f"thrift://{address}"} if site.kind == "hive" else mock_glue.settings(f"http://{address}")
    site.fails(statement, "METASTORE_UNAVAILABLE", address if site.kind == "hive" else "Glue", settings=settings)
    assert site.sql("CREATE TEMPORARY VIEW v AS SELECT 1; TABLE v", settings) == ["1"] and not site.warehouse.exists()


def test_the_next_address_is_tried(hms):
    hms.sql(PARTITIONED)
    hms.before("get_table_req", None, lambda *_: hive.HANG_UP)
    assert hms.sql("SELECT count(*) FROM t", {URIS: f"thrift://127.0.0.1:{reserved_port()},{hms.mock.uri}"}) == ["6"]


@pytest.mark.parametrize(
    "reply",
    [b"HTTP/1.1 400 Bad Request\r\n\r\n", message(REPLY, "other", 1, Struct()), b"\x80\x01\0\2\x7f\xff\xff\xff"],
)
def test_a_malformed_reply_is_no_missing_table(hms, reply):
    hms.before("get_table_req", None, lambda *_: reply, 9)
    hms.fails("TABLE t", "METASTORE_UNAVAILABLE", hms.mock.uri)


def test_a_server_that_hangs_up_at_once_may_need_kerberos(hms):
    hms.before("set_ugi", None, lambda *_: hive.HANG_UP, 9)
    hms.fails("TABLE t", "METASTORE_UNAVAILABLE", "hive.metastore.sasl.enabled")


def test_a_killed_writer_leaves_its_partitions_to_a_repair(site):
    site.sql(PARTITIONED)
    command = [SPARKC, "sql", *options(site.settings), "-e", "INSERT INTO t VALUES (7, 'x'), (8, '0')"]
    started = threading.Event()

    def kill(*_):
        assert started.wait(WAIT_S)
        writer.kill()
        return refusal(site)()

    site.before("add_partitions_req", "BatchCreatePartition", kill)
    with subprocess.Popen(command, cwd=site.directory, env=environment(site.directory)) as writer:
        started.set()
        assert writer.wait(WAIT_S) == -signal.SIGKILL
    assert site.sql("MSCK REPAIR TABLE t SYNC PARTITIONS; SELECT id FROM t WHERE id > 6") == ["7", "8"]


def test_a_silent_server_has_a_deadline(hms):
    hms.before("get_table_req", None, lambda *_: b"\x80")
    hms.fails("TABLE t", "METASTORE_UNAVAILABLE", settings={"hive.metastore.client.socket.timeout": "200ms"})


def test_a_server_without_the_newer_methods(hms):
    def lack(*_):
        raise NotImplementedError

    hms.before("get_table_req", None, lack, 99)
    assert hms.sql(f"{PARTITIONED}; SELECT count(*) FROM t") == ["6"]


def refusal(site):
    def refuse(*_):
        if site.kind == "hive":
            raise hive.Thrown(3, "said the mock")
        return mock_glue.error("AccessDeniedException")

    return refuse


def test_a_refusal_leaves_things_as_they_were(site):
    site.before("create_table", "CreateTable", refusal(site), 2)
    site.fails(PARTITIONED, "METASTORE_REFUSED", "said the mock")
    assert not site.files()
    site.before("drop_table", "DeleteTable", refusal(site))
    site.fails(f"{PARTITIONED}; DROP TABLE t", "METASTORE_REFUSED")
    assert site.sql("SELECT count(*) FROM t") == ["6"]


def test_files_without_their_partition_are_reported(site):
    site.sql(PARTITIONED)
    site.before("add_partitions_req", "BatchCreatePartition", refusal(site), 2)
    site.fails("INSERT INTO t VALUES (7, 'x')", "METASTORE_NOT_UPDATED", "MSCK REPAIR")
    site.mock.interfere = lambda *_: None
    assert site.sql("MSCK REPAIR TABLE t SYNC PARTITIONS; SELECT id FROM t WHERE p = 'x'") == ["7"]


@pytest.mark.parametrize("operation", ["GetTable", "CreateTable", "BatchCreatePartition", "GetPartitions"])
def test_glues_throttling_is_outlasted(glue, operation):
    glue.before(None, operation, lambda _: mock_glue.error("ThrottlingException"), 2)
    assert glue.sql(f"{PARTITIONED}; SELECT count(*) FROM t") == ["6"]
    glue.before(None, "GetTable", lambda _: mock_glue.error("ThrottlingException"), 99)
    glue.fails("TABLE t", "Glue", "said the mock")


def test_glues_batches_can_fail_in_part(glue):
    failure = (200, json.dumps(mock_glue.failures("InternalServiceException", [["0"]])))
    glue.before(None, "BatchCreatePartition", lambda _: failure)
    assert glue.sql(f"{PARTITIONED}; SELECT count(*) FROM t") == ["6"]


def test_glues_pages_must_end(glue):
    glue.before(None, "GetTables", lambda _: (200, '{"TableList": [], "NextToken": "again"}'), 99)
    glue.fails("SHOW TABLES", "do not end")


def test_glue_renames_an_external_table(glue):
    glue.sql(f"CREATE TABLE t USING parquet LOCATION '{glue.directory}/t' AS SELECT 1 AS a")
    before = copy.deepcopy(glue.parameters())
    glue.settings["spark.hadoop.hive.metastore.glue.catalogid"] = "123456789012"
    calls = glue.calls_of("ALTER TABLE t RENAME TO u; SHOW TABLES; TABLE u")
    assert glue.answer == ["1", "u"] and glue.parameters("u") == before
    assert {arguments["CatalogId"] for _, arguments in calls} == {"123456789012"}


# ---- settings ----

PROGRAM = """
from pyspark.sql import SparkSession
print(SparkSession.builder{}.getOrCreate().catalog.tableExists("t"))
"""


@pytest.mark.nightly
def test_hive_support_chooses_the_metastore(hms):
    hms.sql(PARTITIONED)
    program, named = hms.directory / "job.py", f".config('{URIS}', '{hms.mock.uri}')"
    program.write_text(PROGRAM.format(named + ".enableHiveSupport()"))
    done = hms.run("submit", program)
    assert (done.stdout, done.stderr) == ("True\n", "")
    program.write_text(PROGRAM.format(named))
    done = hms.run("submit", program)
    assert done.stdout == "False\n" and "enableHiveSupport" in done.stderr


@pytest.mark.nightly
def test_the_shell_and_sql_files_choose_it_by_themselves(hms):
    hms.sql(PARTITIONED)
    (hms.directory / "job.sql").write_text("SELECT count(*) FROM t")
    (hms.directory / "startup.py").write_text("print(spark.table('t').count())")
    assert hms.run("submit", *options(hms.settings), "job.sql").stdout == "6\n"
    assert hms.run("shell", *options(hms.settings), PYTHONSTARTUP="startup.py").stdout.startswith("6\n")


@pytest.mark.parametrize("variable", ["SPARK_CONF_DIR", "HADOOP_CONF_DIR"])
def test_hive_site(hms, variable):
    hms.sql(PARTITIONED)
    site = {URIS: hms.mock.uri, "javax.jdo.option.ConnectionPassword": "hunter2", "hive.exec.parallel": "true"}
    entries = "".join(f"<property><name>{k}</name><value>{v}</value></property>" for k, v in site.items())
    (hms.directory / "hive-site.xml").write_text(f"<configuration>{entries}</configuration>")
    done = hms.run("sql", "-S", "-e", "SELECT count(*) FROM t; SET", **{variable: str(hms.directory)})
    assert done.stdout.startswith("6\n") and "hunter2" not in done.stdout and not done.stderr


def test_the_metastore_cannot_change_in_a_session(hms):
    done = hms.attempt(f"SET {URIS}=thrift://127.0.0.1:{reserved_port()}; SHOW DATABASES")
    assert "default" in done.stdout and URIS in done.stderr


@pytest.mark.parametrize(
    "settings",
    [
        {URIS: "http://127.0.0.1:1"},
        {"hive.metastore.use.SSL": "true"},
        {"hive.metastore.sasl.enabled": "true"},
        {"hive.metastore.client.factory.class": "com.example.Factory"},
        {"javax.jdo.option.ConnectionURL": "jdbc:mysql://127.0.0.1/hive", URIS: ""},
    ],
)
def test_settings_that_cannot_be_obeyed_are_errors(hms, settings):
    hms.fails("SHOW TABLES", next(iter(settings)), settings=settings)
    assert not hms.mock.calls
