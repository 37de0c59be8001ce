"""format("jdbc") against a private PostgreSQL. tests/external/check_jdbc.py compares the types with Spark's."""

import contextlib
import os
import select
import signal
import socket
import socketserver
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from pathlib import Path

import pytest
from pyspark.errors import PySparkException
from pyspark.sql import functions as F
from pyspark.sql.connect.session import SparkSession
from server import connect_server
from support.harness import WAIT_S

sys.path.append(str(Path(__file__).parents[1] / "external"))
import databases

SLEEPER = "SELECT 1 AS n FROM pg_sleep(600)"
SLEEPING = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'"


@pytest.fixture(scope="module")
def db():
    if not list(Path("/usr/lib/postgresql").glob("*/bin/initdb")):
        pytest.skip("needs PostgreSQL's server")
    with databases.started(databases.PostgreSQL) as server:
        server.sql(
            "CREATE TABLE numbers AS SELECT i, 'n' || i AS s FROM generate_series(0, 99) i UNION SELECT NULL, NULL"
        )
        yield server


def read(spark, db, **options):
    return spark.read.format("jdbc").options(**db.options | options).load()


def write(df, db, table, mode="error", **options):
    df.write.format("jdbc").options(**db.options | options, dbtable=table).mode(mode).save()


def rows(df):
    return sorted(map(tuple, df.collect()), key=repr)


def fails(text):
    return pytest.raises(PySparkException, match=text)


def until_sleeping(db, count):
    deadline = time.monotonic() + WAIT_S
    while db.sql(f"SELECT count(*) {SLEEPING}") != [[str(count)]]:
        assert time.monotonic() < deadline
        time.sleep(0.05)


@pytest.mark.parametrize("insert", [False, True], ids=["copy", "insert"])
def test_values_return_as_written(spark, db, insert):
    df = spark.sql("""
        SELECT * FROM VALUES
          (true, 1S, 2, 3L, 1.5F, -2.5D, -12345.678BD, 99999999999999999999999999999999.000001BD, 'é''\\\\', X'00ff',
           DATE'1969-12-31', TIMESTAMP'2024-02-29 01:02:03.456789', array(1, NULL), array('a', ''), array(0.0001BD)),
          (NULL, NULL, NULL, NULL, NULL, NULL, 0, 0.5, '', X'', NULL, NULL, array(), NULL, array(NULL))
        t(`a"b`, s, i, l, f, d, n, w, text, bytes, day, ts, ints, strings, decimals)""")
    table = f"values_{insert}"
    write(df.limit(0), db, table)
    if insert:
        db.sql(f"ALTER TABLE {table} ENABLE ROW LEVEL SECURITY")
    write(df, db, table, "append")
    back = read(spark, db, dbtable=table)
    assert back.dtypes == df.dtypes
    assert rows(back) == rows(df)


def test_types_of_postgresql(spark, db):
    db.sql("""CREATE TYPE mood AS ENUM ('ok');
        CREATE TABLE typed (n numeric, c char(3), j jsonb, ip inet, b bit(1), bits bit(3),
          m mood, grid int[][], ips inet[], flags bit(1)[], points point[], waits interval[]);
        INSERT INTO typed VALUES (0.0000000000000000015, 'a', '{"a":1}', '10.0.0.1', '1', '101',
          'ok', '{{1},{2}}', '{::1}', '{1}', '{"(1,1e7)"}', '{"1 day 02:00:00"}')""")
    expected = (Decimal("2e-18"), "a  ", '{"a": 1}', "10.0.0.1", True, b"101", "ok", [[1], [2]], ["::1"])
    expected += ([True], ["(1.0,1.0E7)"], ["0 years 0 mons 1 days 2 hours 0 mins 0.0 secs"])
    assert rows(read(spark, db, dbtable="typed")) == [expected]
    assert read(spark, db, dbtable="typed").where("c = 'a'").count() == 1
    custom = read(spark, db, query="SELECT 7.9 AS a, 1 AS b, '2.5' AS c", customSchema="A int, b string, c double")
    assert rows(custom) == [(7, "1", 2.5)]
    with fails("NaN"):
        read(spark, db, query="SELECT 'NaN'::numeric").collect()
    with fails("out of range"):
        read(spark, db, query="SELECT 1e19 AS a", customSchema="a decimal(18, 0)").collect()


@pytest.mark.nightly
def test_partitions(spark, db):
    def sizes(df):
        return rows(df.groupBy(F.spark_partition_id()).count())

    df = read(spark, db, dbtable="numbers", partitionColumn="I", lowerBound=10, upperBound=70, numPartitions=3)
    assert sizes(df) == [(0, 31), (1, 20), (2, 50)]
    assert df.where("i < 3 OR i > 97").count() == 5
    login = {"user": databases.USER, "password": databases.PASSWORD}
    assert sizes(spark.read.jdbc(db.url, "numbers", predicates=["i < 5", "i > 97"], properties=login)) == [
        (0, 5),
        (1, 2),
    ]
    days = "(SELECT DATE '2024-01-01' + i AS d, TIMESTAMP '2024-01-01' + i * INTERVAL '1 day' AS t FROM numbers) x"
    for column in "dt":
        bounds = {"lowerBound": "2024-01-01", "upperBound": "2024-01-21", "numPartitions": 2}
        assert sizes(read(spark, db, dbtable=days, partitionColumn=column, **bounds)) == [(0, 11), (1, 90)]


@pytest.mark.parametrize(
    ("condition", "is_pushed"),
    [
        ("i > 90 AND NOT i IN (92, 93)", True),
        ("s = 'n1' OR s = 'it''s \\\\' OR s IS NULL", True),
        ("n <= 0.25", True),
        ("f = 0.1F OR f > 9.75F", True),
        ("d = DATE'2024-01-03'", True),
        ("t < TIMESTAMP'2024-01-01 00:00:02.5'", True),
        ("s < 'n2' AND s LIKE 'n1%'", True),
        ("i <=> 5 OR b", True),
        ("date(t) = '2024-01-01' AND u > 5", True),
        ("i % 50 = 1", False),
    ],
)
@pytest.mark.nightly(one_in=4)
def test_pushed_filters_keep_the_answer(spark, db, condition, is_pushed):
    query = """SELECT *, (i / 100.0)::numeric(5, 2) n, (i / 10.0)::float4 f, DATE '2024-01-01' + i d,
        TIMESTAMP '2024-01-01' + i * INTERVAL '1 s' t, i = 7 b, i::numeric u,
        split_part(current_query(), 'SPARK_GEN' || '_', 2) tail FROM numbers"""
    pushed = read(spark, db, query=query).where(condition)
    kept = read(spark, db, query=query, pushDownPredicate=False).where(condition)
    assert rows(pushed.drop("tail")) == rows(kept.drop("tail")) != []
    assert any(op in pushed.first().tail for op in ("<", "=", ">", " IN ")) == is_pushed


def plan(df, capsys, mode=None):
    df.explain(mode)
    return capsys.readouterr().out


def test_the_server_compares_by_its_own_types(spark, db, capsys):
    key = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
    db.sql(f"""CREATE TYPE level AS ENUM ('low', 'mid', 'high');
        CREATE TABLE keyed (id uuid PRIMARY KEY, l level, wait interval, ip inet);
        INSERT INTO keyed VALUES ('{key}', 'high', '10 days', '10.0.0.10')""")
    df = read(spark, db, dbtable="keyed")
    found = [f"id = '{key.upper()}'", "l > 'mid'", "wait > '2 days'", "ip > '10.0.0.9'"]
    rejected = ["id LIKE 'a0%'", "l IN ('high', 'none')", "id <> 'x'"]  # Spark fails
    for condition in found + rejected:
        assert df.where(condition).count() == 1, condition
        assert ("WHERE" in plan(df.where(condition), capsys)) == (condition in found)
    both = df.where("l = 'high' AND length(ip) > 1").select("ip")
    for mode in ("simple", "formatted"):
        shown = plan(both, capsys, mode)
        assert """External engine query: SELECT "l", "ip" FROM keyed WHERE ("l" = 'high')""" in shown
        assert "PushedFilters: [(l = high)]" in shown


def test_a_look_up_by_key_uses_the_index(spark, db):
    db.sql("""CREATE TABLE indexed AS SELECT md5(i::text)::uuid id, i FROM generate_series(1, 100000) i;
        CREATE INDEX ON indexed (id); ANALYZE indexed""")
    query = "SELECT *, pg_stat_get_xact_numscans('indexed'::regclass) AS full_scans FROM indexed"
    keys = [key for (key,) in db.sql("SELECT id FROM indexed WHERE i <= 1500")]
    df = read(spark, db, query=query, options="-c random_page_cost=0.1")
    assert rows(df.where(F.col("id") == keys[0]).select("full_scans")) == [(0,)]
    assert rows(df.where(F.col("id").isin(keys)).groupBy("full_scans").count()) == [(0, 1500)]


@pytest.mark.parametrize("fetchsize", [0, 100])
def test_set_local_holds_for_the_query(spark, db, fetchsize):
    role = f"tenant{fetchsize}"
    db.sql(f"""CREATE ROLE {role}; CREATE TABLE {role} AS SELECT unnest(ARRAY['{role}', 'other']) AS owner;
        GRANT SELECT ON {role} TO {role}; ALTER TABLE {role} ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON {role} USING (owner = current_user); CREATE TABLE {role}_log ()""")
    init = f"INSERT INTO {role}_log DEFAULT VALUES; SET LOCAL ROLE {role}"
    assert rows(read(spark, db, dbtable=role, sessionInitStatement=init, fetchsize=fetchsize)) == [(role,)]
    assert db.sql(f"SELECT count(*) FROM {role}_log") == [["2"]]  # for the columns, and for the rows


def test_an_overwrite_that_cannot_insert_keeps_the_table(spark, db):
    db.sql("CREATE TABLE kept (j json); INSERT INTO kept VALUES ('7')")
    df = spark.sql("SELECT '1' j")
    for options, words in (
        ({"truncate": True}, "is of type json"),
        ({"createTableColumnTypes": "j INT"}, "is of type integer"),
        ({"createTableOptions": "WITH (nonsense = 1)"}, "nonsense"),
        ({"readOnly": True}, "read-only"),
    ):
        with fails(words):
            write(df, db, "kept", "overwrite", **options)
        assert db.sql("TABLE kept") == [["7"]]


@contextlib.contextmanager
def without_copy(db):
    """Yields the options for a proxy that makes each COPY a syntax error, as on Redshift."""
    copies = []

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with socket.create_connection(("127.0.0.1", db.port)) as server, contextlib.suppress(ConnectionError):
                while True:
                    source = select.select([self.request, server], [], [])[0][0]
                    if not (data := source.recv(1 << 20)):
                        return
                    copies.extend([1] * data.count(b"\0COPY "))
                    (self.request if source is server else server).sendall(data.replace(b"\0COPY ", b"\0NOPE "))

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as proxy, ThreadPoolExecutor() as pool:
        pool.submit(proxy.serve_forever, 0.05)
        try:
            yield {"url": db.url.replace(str(db.port), str(proxy.server_address[1])), "sslmode": "disable"}
        finally:
            proxy.shutdown()
    assert copies


def test_a_server_without_binary_copy(spark, db):
    df = spark.range(0, 3000, 1, 2).selectExpr("id", "nullif(repeat('é', int(id % 3)), '') s", "array(id / 4) a")
    with without_copy(db) as options:
        write(df, db, "plain", **options)
        assert rows(read(spark, db, dbtable="plain", **options)) == rows(df)
        assert read(spark, db, dbtable="plain", **options).count() == 3000
        local = {"query": "SELECT current_setting('a.b')", "sessionInitStatement": "SET LOCAL a.b = 'c'"}
        assert rows(read(spark, db, **options | local)) == [("c",)]
        with fails("division by zero"):
            read(spark, db, query="SELECT 1 / (i - 900) FROM generate_series(1, 999) i", **options).collect()


def test_jdbc_escapes(spark, db):
    query = """SELECT {d '2024-01-01'} + 1 AS d, '{"a": 1}'::jsonb ?? 'a' AS b, {fn ucase('{fn x}')} AS s"""
    assert str(rows(read(spark, db, query=query))) == "[(datetime.date(2024, 1, 2), True, '{FN X}')]"


def test_limit_and_session(spark, db):
    options = {"prepareQuery": "WITH w AS (SELECT current_query() q, current_setting('a.b') v)", "dbtable": "w"}
    row = read(spark, db, sessionInitStatement="SET a.b = 'c'", **options).limit(3).collect()[0]
    assert "LIMIT 3" in row.q
    assert row.v == "c"
    db.sql('CREATE SCHEMA "my schema"; CREATE TABLE "my schema".inner_table AS SELECT 1')
    assert read(spark, db, dbtable="inner_table", currentSchema='"my schema"').count() == 1


def test_save_modes(spark, db):
    def state():
        return db.sql("SELECT count(*), obj_description('modes'::regclass) FROM modes")[0]

    write(spark.range(3), db, "modes", tableComment="it's \\")
    with fails("already exists"):
        write(spark.range(1), db, "modes")
    write(spark.range(1), db, "modes", "ignore")
    write(spark.range(2).toDF("ID"), db, "modes", "append")
    assert state() == ["5", "it's \\"]
    write(spark.range(4), db, "modes", "overwrite", truncate=True)
    with fails("no type for"):
        write(spark.sql("SELECT map(1, 2)"), db, "modes", "overwrite")
    with fails("COLUMN_NOT_DEFINED"):
        write(spark.range(1).toDF("other"), db, "modes", "append")
    assert state() == ["4", "it's \\"]
    write(spark.sql("SELECT 'abc' s"), db, "modes", "overwrite", createTableColumnTypes="s VARCHAR(3)")
    assert state() == ["1", ""]
    with fails("too long"):
        write(spark.sql("SELECT 'abcd' s"), db, "modes", "append")


def test_the_server_converts_types(spark, db):
    db.sql("CREATE TABLE converted (i int, n numeric(4, 1), j json)")
    df = spark.range(5).selectExpr("1.6D i", "id n", "'[1]' j")
    with fails("is of type json"):
        write(df, db, "converted", "append")
    write(df, db, "converted", "append", stringtype="unspecified", batchsize=2)
    assert db.sql("SELECT sum(i), sum(n), min(j::text) FROM converted") == [["10", "10.0", "[1]"]]


@pytest.mark.nightly
def test_one_partition_is_one_transaction(spark, db):
    db.sql("CREATE TABLE checked (id bigint CHECK (id <> 399999))")
    with fails("check constraint"):
        write(spark.range(0, 400000, 1, 8), db, "checked", "append", numPartitions=1)
    with fails("boom"):
        write(
            spark.range(300000).selectExpr("if(id < 299999, id, raise_error('boom')) id").coalesce(1),
            db,
            "checked",
            "append",
        )
    assert db.sql("SELECT count(*) FROM checked") == [["0"]]
    write(spark.range(0, 300000, 1, 8), db, "checked", "append", numPartitions=1)
    assert db.sql("SELECT count(*), count(DISTINCT xmin::text) FROM checked") == [["300000", "1"]]


@pytest.mark.parametrize("cores", [2, 5])
def test_num_partitions_limits_the_connections(db, cores):
    table = f"limited_{cores}"
    db.sql(f"CREATE TABLE {table} (id bigint, pid int DEFAULT pg_backend_pid())")
    with connect_server("--master", f"local[{cores}]") as server:
        spark = SparkSession.builder.remote(server.url).create()
        write(spark.range(0, 400000, 1, 16), db, table, "append", numPartitions=2)
        spark.stop()
    found = db.sql(f"SELECT count(*), count(DISTINCT id), count(DISTINCT pid) <= 2 FROM {table}")
    assert found == [["400000", "400000", "t"]]


def test_a_write_without_a_transaction_is_not_retried(spark, db):
    db.sql("CREATE TABLE once (id bigint CHECK (id < 2500))")
    with fails("check constraint"):
        db.sql("ALTER TABLE once ENABLE ROW LEVEL SECURITY")
        write(spark.range(0, 3000, 1, 1), db, "once", "append", isolationLevel="NONE")
    assert db.sql("SELECT count(*), count(DISTINCT id) FROM once") == [["2000", "2000"]]


def test_a_write_that_has_committed_nothing_is_retried(db, tmp_path):
    db.sql("""CREATE TABLE flaky (id bigint); CREATE SEQUENCE tries;
        CREATE FUNCTION fail_once() RETURNS trigger LANGUAGE plpgsql
          AS $$BEGIN IF nextval('tries') = 1 THEN RAISE 'deadlock'; END IF; RETURN NEW; END$$;
        CREATE TRIGGER fail_once BEFORE INSERT ON flaky FOR EACH ROW WHEN (NEW.id = 2500)
          EXECUTE FUNCTION fail_once()""")
    drivers = "org.postgresql:postgresql:42.7.8,com.mysql:mysql-connector-j:9.4.0"
    with connect_server("--master", "local[1,2]", "--packages", drivers) as server:
        spark = SparkSession.builder.remote(server.url).config("spark.jars", "/lib/postgresql-42.7.8.jar").create()
        write(spark.range(0, 3000, 1, 1), db, "flaky", "append", driver="org.postgresql.Driver")
        spark.stop()
    assert db.sql("SELECT count(*), count(DISTINCT id), max(last_value) FROM flaky, tries") == [["3000", "3000", "2"]]


@pytest.mark.nightly
def test_scans_of_one_table_keep_their_own_filters(spark, db, tmp_path):
    bounds = {"partitionColumn": "i", "lowerBound": 0, "upperBound": 100, "numPartitions": 3}
    df = read(spark, db, dbtable="numbers", **bounds)
    low, high = (df.where(test).groupBy((F.col("i") % 2).alias("k")).count() for test in ("i < 4", "i >= 90"))
    assert rows(low.union(high)) == [(0, 2), (0, 5), (1, 2), (1, 5)]
    assert rows(low.join(high, "k")) == [(0, 2, 5), (1, 2, 5)]
    assert df.limit(7).union(df).count() == 108
    assert df.join(spark.range(5).toDF("i"), "i").count() == 5
    assert df.where("i < 4").cache().count() == 4
    assert (df.where("i < 5").count(), df.where("i < 4").count(), df.count()) == (5, 4, 101)
    spark.catalog.clearCache()
    df.write.partitionBy("s").orc(str(tmp_path / "copy"))
    write(spark.read.orc(str(tmp_path / "copy")).repartition(4), db, "copied")
    assert rows(read(spark, db, dbtable="copied")) == rows(df)


def test_a_stream_writes_through_foreach_batch(spark, db, tmp_path):
    spark.range(0, 10, 1, 2).write.orc(str(tmp_path / "in"))
    source = spark.readStream.schema("id long").option("maxFilesPerTrigger", 1).orc(str(tmp_path / "in"))
    options = db.options | {"dbtable": "streamed"}
    query = source.writeStream.foreachBatch(
        lambda df, _: df.write.format("jdbc").options(**options).mode("append").save()
    )
    assert query.trigger(availableNow=True).start().awaitTermination(WAIT_S)
    assert db.sql("SELECT count(*), sum(id) FROM streamed") == [["10", "45"]]


def executors_of(server):
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            is_executor = (process / "cmdline").read_bytes().split(b"\0")[1:2] == [b"executor"]
            if is_executor and bytes(server.directory) in (process / "environ").read_bytes():
                yield int(process.name)


@pytest.mark.nightly
def test_on_a_cluster_no_row_is_written_twice(db, tmp_path):
    settings = {"eventLog.enabled": "true", "eventLog.compress": "false", "eventLog.dir": tmp_path}
    settings |= {"speculation": "true", "speculation.multiplier": 0, "speculation.quantile": 0}
    options = [word for key, value in settings.items() for word in ("--conf", f"spark.{key}={value}")]
    url = f"{db.url}?password={databases.PASSWORD}"
    bounds = {"partitionColumn": "i", "lowerBound": 0, "upperBound": 100, "numPartitions": 4}
    db.sql("""CREATE TABLE slow (i int);
        CREATE FUNCTION nap() RETURNS trigger AS 'BEGIN PERFORM pg_sleep(2); RETURN NEW; END' LANGUAGE plpgsql;
        CREATE TRIGGER nap BEFORE INSERT ON slow FOR EACH ROW WHEN (NEW.i = 99) EXECUTE FUNCTION nap()""")
    with contextlib.ExitStack() as stack:
        log = stack.enter_context((tmp_path / "stderr").open("w"))
        server = stack.enter_context(connect_server("--master", "local-cluster[2,1,512]", *options, stderr=log))
        spark = SparkSession.builder.remote(server.url).create()
        stack.callback(spark.stop)
        numbers = read(spark, db, url=url, dbtable="numbers", **bounds).select("i")
        write(numbers, db, "slow", "append", url=url, isolationLevel="NONE")
        assert db.sql("SELECT count(*), count(DISTINCT i) FROM slow") == [["101", "100"]]
        result = stack.enter_context(ThreadPoolExecutor()).submit(write, numbers, db, "slow", "append")
        until_sleeping(db, 1)
        for executor in list(executors_of(server)):
            os.kill(executor, signal.SIGKILL)
        assert "COMMIT_OUTCOME_UNKNOWN" in str(result.exception(WAIT_S))
        assert numbers.count() == 101
    until_sleeping(db, 0)
    logs = b"".join(path.read_bytes() for path in tmp_path.rglob("*") if path.is_file())
    assert b"JDBCRelation" in logs
    assert databases.PASSWORD.encode() not in logs


@pytest.mark.parametrize("kind", ["TABLE", "TEMPORARY VIEW"])
def test_sql(spark, db, kind, capsys):
    db.sql("DROP TABLE IF EXISTS named; CREATE TABLE named (i int, s varchar(5))")
    url = f"{db.url}?password={databases.PASSWORD}"
    spark.sql(f"CREATE {kind} named USING org.apache.spark.sql.jdbc OPTIONS (url '{url}', user 'ann', dbtable 'named')")
    spark.sql("INSERT INTO named VALUES (1, 'a'), (2, 'b')")
    assert rows(spark.sql("SELECT s FROM named WHERE i = 2")) == [("b",)]
    spark.sql("INSERT OVERWRITE named VALUES (3, 'c')")
    assert rows(spark.table("named")) == [(3, "c")]
    spark.table("named").explain(True)
    read(spark, db, dbtable="named").explain("formatted")
    shown = capsys.readouterr().out + str(spark.sql("DESCRIBE EXTENDED named").collect())
    if kind == "TABLE":
        shown += str(spark.sql("SHOW CREATE TABLE named").collect())
    assert "JDBCRelation" in shown
    assert databases.PASSWORD not in shown
    spark.sql(f"DROP {kind.split()[-1]} named")
    assert db.sql("SELECT count(*) FROM named") == [["1"]]


def test_cancelling_stops_the_servers_query(spark, db):
    df = read(spark, db, query=SLEEPER)
    with ThreadPoolExecutor() as pool:
        result = pool.submit(df.collect)
        until_sleeping(db, 1)
        spark.interruptAll()
        assert "CANCEL" in str(result.exception(WAIT_S))
    until_sleeping(db, 0)
    with fails("queryTimeout"):
        read(spark, db, query=SLEEPER, queryTimeout=1).collect()
    until_sleeping(db, 0)


def test_a_lost_connection_is_an_error(spark, db):
    query = (
        "SELECT i, CASE WHEN i = 50000 THEN pg_terminate_backend(pg_backend_pid()) END FROM generate_series(1, 99999) i"
    )
    with fails("FAILED_JDBC"):
        read(spark, db, query=query).collect()


def test_tls(spark, db):
    def is_encrypted(**options):
        return read(spark, db, query="SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()", **options).first().ssl

    assert not is_encrypted(sslmode="disable")
    assert is_encrypted(ssl="true", sslrootcert=str(db.root / "cert.pem"))
    with fails("certificate verify failed"):
        is_encrypted(ssl="true", sslrootcert=str(db.root / "other.pem"))
    with fails("does not match host name"):
        is_encrypted(url=db.url.replace("localhost", "127.0.0.1"), ssl="true", sslrootcert=str(db.root / "cert.pem"))


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"password": "canary"}, "FAILED_JDBC.CONNECTION.*authentication failed"),
        ({"dbtable": "missing"}, "DURING_OUTPUT_SCHEMA_RESOLUTION.*does not exist"),
        ({"query": "SELECT 1"}, "either it or the option query"),
        ({"lowerBound": 1}, "all or none"),
        ({"partitionColumn": "s", "lowerBound": 1, "upperBound": 2, "numPartitions": 2}, "must be numeric"),
        ({"sslmode": "maybe"}, "sslmode.*verify-full"),
        ({"socketFactory": "a.B"}, "UNSUPPORTED_FEATURE.*socketFactory"),
    ],
)
def test_errors(spark, db, options, message):
    with fails(message) as caught:
        read(spark, db, **{"dbtable": "numbers"} | options).collect()
    assert "canary" not in str(caught.value)
    assert databases.PASSWORD not in str(caught.value)


@pytest.mark.nightly
def test_a_catalog_has_the_tables_of_the_database(spark, db):
    spark.conf.set("spark.sql.catalog.pg", "org.apache.spark.sql.execution.datasources.v2.jdbc.JDBCTableCatalog")
    for key, value in db.options.items():
        spark.conf.set(f"spark.sql.catalog.pg.{key}", value)
    t = 'pg.public.`Odd "name"; ?`'
    assert rows(spark.sql("SELECT s FROM pg.numbers WHERE i = 7")) == [("n7",)]
    spark.sql(f"CREATE TABLE {t} (id INT NOT NULL, s VARCHAR(3)) COMMENT 'it\\'s'")
    db.sql('CREATE INDEX by_id ON "Odd ""name""; ?" (id)')
    spark.sql(f"INSERT OVERWRITE {t} VALUES (1, 'a')")
    spark.sql("SELECT 'b' AS s, 2 AS id").writeTo(t).append()
    spark.sql("SELECT 'c' AS s, 3 AS id").write.mode("append").saveAsTable(t)
    assert db.sql("SELECT obj_description(indrelid) FROM pg_index WHERE indexrelid = 'by_id'::regclass") == [["it's"]]
    for statement, error in [
        (f"INSERT INTO {t} VALUES (NULL, 'a')", "not-null"),
        (f"INSERT OVERWRITE {t} SELECT * FROM {t}", "UNSUPPORTED_OVERWRITE"),
        (f"CREATE OR REPLACE TABLE {t} AS SELECT id FROM {t}", "UNSUPPORTED_OVERWRITE"),
        (f"ALTER TABLE {t} ADD COLUMNS (a INT, b INT NOT NULL)", "null values"),
        (f"ALTER TABLE {t} DROP COLUMN missing", "UNRESOLVED_COLUMN"),
        (f"DELETE FROM {t}", "TABLE_OPERATION"),
        ("CREATE TABLE pg.u (a INT) PARTITIONED BY (a)", "createTableOptions"),
    ]:
        with fails(error):
            spark.sql(statement)
    for change in "ALTER COLUMN ID TYPE BIGINT", "ALTER COLUMN id DROP NOT NULL", "DROP COLUMN s":
        spark.sql(f"ALTER TABLE {t} {change}")
    assert (spark.table(t).dtypes, rows(spark.table(t))) == ([("id", "bigint")], [(1,), (2,), (3,)])
    shown = [f"{verb} {t}" for verb in ("DESCRIBE EXTENDED", "SHOW CREATE TABLE", "EXPLAIN EXTENDED TABLE")]
    assert databases.PASSWORD not in str([spark.sql(statement).collect() for statement in (*shown, "SET")])


@pytest.mark.nightly
def test_names_that_the_database_would_cut_are_refused(spark, db):
    spark.conf.set("spark.sql.catalog.cut", "org.apache.spark.sql.execution.datasources.v2.jdbc.JDBCTableCatalog")
    for key, value in db.options.items():
        spark.conf.set(f"spark.sql.catalog.cut.{key}", value)
    longest = "n" * 63
    spark.sql(f"CREATE TABLE cut.public.{longest} AS SELECT 1 AS id")
    for statement in (
        f"CREATE OR REPLACE TABLE cut.public.{longest}_2024 AS SELECT 2 AS id",
        f"DROP TABLE cut.public.{longest}_2024",
        f"CREATE SCHEMA cut.`{'é' * 32}`",
        f"CREATE TABLE cut.public.wide ({longest}x INT)",
        f"ALTER TABLE cut.public.{longest} ADD COLUMN {longest}x INT",
        f"ALTER TABLE cut.public.{longest} RENAME TO public.{longest}x",
    ):
        with fails("shorten it"):
            spark.sql(statement)
    for table in f"{longest}x", f'public."{longest}."', f'"{longest}"""':
        with fails("shorten it"):
            write(spark.range(5), db, table, "overwrite")
    write(spark.range(1), db, f'public."{longest[1:]}"""')
    assert rows(spark.table(f"cut.public.{longest}")) == [(1,)]
