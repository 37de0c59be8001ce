"""Owners and grants on a shared server: boss administers it, olga owns a schema, rita reads, and nina is new."""

import contextlib
import json
import shutil
import subprocess
import sys
import types
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from delta.connect import DeltaTable
from pyspark.errors import PySparkException
from pyspark.sql.connect import functions as F
from pyspark.sql.types import LongType
from server import ROOT, SPARKC, options

sys.path.insert(0, str(ROOT / "tests/support"))
from harness import WAIT_S, environment
from team import User, denial, settings_in, team_in
from test_io import fails
from thrift_server import thrift_server, token

each_protocol = pytest.mark.parametrize("protocol", ["thrift", "connect"])
ROWS = "VALUES (1, 'rita', 10), (2, 'olga', 20), (3, 'rita', 30) AS v(id, who, pay)"
ODD = "CREATE TABLE odd AS SELECT int(id) FROM range(1, 20000, 2)"
TRAP = "if(who = 'olga', int(concat('secret ', who)), 1)"  # it fails on the row that views hide, and shows its value
HUGE = "crc32(space(if(who = 'olga', 2000000000, 9)))"  # it runs out of memory there


@pytest.fixture(scope="module")
def team(tmp_path_factory):
    with team_in(tmp_path_factory.mktemp("team")) as running:
        yield running


@pytest.fixture
def protocol():
    return "connect"


@pytest.fixture
def u(team, protocol):
    """The users are in a new schema .s of olga's, which rita may use. It has the table `pay`."""
    s = f"s{uuid.uuid4().hex[:8]}"
    with (
        team.user("boss", protocol) as boss,
        team.user("olga", protocol) as olga,
        team.user("rita", protocol) as rita,
        team.user("nina", protocol) as nina,
    ):
        boss.run(f"CREATE SCHEMA {s}; ALTER SCHEMA {s} OWNER TO olga; USE {s}")
        olga.run(f"USE {s}; CREATE TABLE pay AS SELECT * FROM {ROWS}; GRANT USE SCHEMA ON SCHEMA {s} TO readers")
        rita.sql(f"USE {s}")
        yield types.SimpleNamespace(s=s, boss=boss, olga=olga, rita=rita, nina=nina)


@each_protocol
def test_a_reader_an_owner_and_an_administrator(u):
    u.rita.is_denied("SELECT * FROM pay", f"SELECT on TABLE spark_catalog.{u.s}.pay")
    u.olga.sql("GRANT SELECT ON TABLE Pay TO readers, nina")
    assert u.rita.column("SELECT id FROM PAY") == [1, 2, 3]
    u.nina.is_denied(f"SELECT * FROM {u.s}.pay", f"USE SCHEMA on SCHEMA spark_catalog.{u.s}")
    u.rita.is_denied("INSERT INTO pay VALUES (4, 'x', 0)", "MODIFY")
    u.rita.is_denied("GRANT MODIFY ON pay TO rita", "MANAGE")
    u.olga.sql("GRANT MODIFY ON pay TO rita")
    u.rita.sql("INSERT INTO pay VALUES (4, 'x', 0)")
    u.rita.is_denied("DROP TABLE pay", "MANAGE")
    name = f"spark_catalog.{u.s}.pay"
    assert [row for row in u.olga.sql("SHOW GRANTS ON TABLE pay") if row[2] == "TABLE"] == [
        ("olga", "OWN", "TABLE", name),
        ("readers", "SELECT", "TABLE", name),
        ("nina", "SELECT", "TABLE", name),
        ("rita", "MODIFY", "TABLE", name),
    ]
    assert u.rita.column("SHOW GRANTS ON pay") == ["readers", "rita"]
    assert u.boss.column("SHOW GRANTS nina ON pay", 1) == ["SELECT"]
    assert ("Owner", "olga", "") in u.rita.sql("DESCRIBE EXTENDED pay")
    u.boss.sql("REVOKE ALL PRIVILEGES ON pay FROM readers")
    u.rita.is_denied("SELECT count(*) FROM pay", "SELECT")
    assert u.boss.sql("SELECT count(*) FROM pay") == [(4,)]
    u.olga.sql("DROP TABLE pay")


def test_privileges_are_inherited_and_follow_their_objects(u):
    u.olga.run(f"GRANT ALL PRIVILEGES ON SCHEMA {u.s} TO staff; REVOKE MODIFY ON SCHEMA {u.s} FROM staff")
    u.rita.run("CREATE TABLE mine AS SELECT id FROM pay; GRANT SELECT ON mine TO nina; INSERT INTO mine VALUES (9)")
    u.rita.is_denied("TRUNCATE TABLE pay", "MODIFY")
    u.olga.sql(f"GRANT USE SCHEMA ON SCHEMA {u.s} TO `account users`")
    u.rita.sql("ALTER TABLE mine RENAME TO Ours")
    assert u.nina.column(f"SELECT id FROM {u.s}.ours") == [1, 2, 3, 9]
    u.olga.sql("CREATE OR REPLACE TABLE lasting USING delta AS SELECT 1 AS id")
    u.olga.run("GRANT SELECT ON lasting TO nina; CREATE OR REPLACE TABLE lasting USING delta AS SELECT 2 AS id")
    assert u.nina.column(f"SELECT id FROM {u.s}.lasting") == [2]
    u.rita.run("CREATE TABLE IF NOT EXISTS pay (x INT); CREATE VIEW IF NOT EXISTS pay AS SELECT 1 AS x")
    u.rita.is_denied("DROP TABLE pay", "MANAGE")
    u.rita.sql("DROP TABLE ours")
    u.olga.sql("CREATE TABLE ours AS SELECT 7 AS id")
    u.nina.is_denied(f"SELECT * FROM {u.s}.ours", "SELECT")
    u.olga.sql(f"DROP SCHEMA {u.s} CASCADE")
    u.boss.run(f"CREATE SCHEMA {u.s}; CREATE TABLE {u.s}.lasting (id INT)")
    assert u.boss.column(f"SHOW GRANTS ON {u.s}.lasting") == ["boss", "boss"]


@each_protocol
def test_views_and_functions_read_with_their_owners_rights(u):
    u.olga.run("""CREATE VIEW own AS SELECT id, who FROM pay WHERE who = current_user();
                  CREATE VIEW above AS SELECT id FROM own;
                  CREATE FUNCTION total() RETURN (SELECT sum(pay) FROM pay);
                  CREATE FUNCTION ids() RETURNS TABLE RETURN SELECT id FROM pay WHERE id IN (SELECT id FROM own)""")
    for query, lacks in {"SELECT * FROM above": "SELECT", "SELECT total()": "EXECUTE"}.items():
        u.rita.is_denied(query, lacks)
    u.olga.run(f"GRANT SELECT ON VIEW above TO rita; GRANT EXECUTE ON SCHEMA {u.s} TO rita")
    assert u.rita.column("SELECT * FROM above") == [1, 3]
    assert u.rita.sql("SELECT total()") == [(60,)]
    u.rita.is_denied("SELECT * FROM above JOIN pay USING (id)", "SELECT")
    u.rita.is_denied("SELECT total(), (SELECT max(pay) FROM pay)", "SELECT")
    u.rita.is_denied("SELECT * FROM above UNION SELECT id FROM own", "SELECT")
    u.rita.sql("CREATE TEMPORARY VIEW own AS SELECT 2 AS id")
    assert u.rita.column("SELECT * FROM ids()") == [1, 3]

    u.olga.run(f"GRANT MANAGE ON VIEW above TO rita; GRANT CREATE TABLE ON SCHEMA {u.s} TO rita")
    u.rita.is_denied("ALTER VIEW above AS SELECT 1 AS id", "MANAGE on SERVER")
    u.rita.is_denied("CREATE OR REPLACE VIEW above AS SELECT 1 AS id", "MANAGE on SERVER")
    u.rita.is_denied("CREATE VIEW peek AS SELECT * FROM pay", "SELECT")
    u.olga.sql("GRANT SELECT ON pay TO rita")
    u.rita.sql("CREATE VIEW peek AS SELECT * FROM pay")
    u.rita.is_denied("ALTER VIEW peek OWNER TO olga", "MANAGE on SERVER")
    u.olga.sql("REVOKE SELECT ON pay FROM rita")
    u.rita.is_denied("SELECT * FROM peek", "SELECT")
    with denial("SELECT"):
        u.olga.sql("SELECT * FROM peek")
    u.boss.sql("ALTER VIEW peek SET OWNER TO olga")
    assert len(u.olga.sql("SELECT * FROM peek")) == 3


def test_a_view_can_filter_by_group(u):
    u.olga.run("""CREATE VIEW masked AS SELECT id, if(is_account_group_member('readers'), NULL, pay) AS pay FROM pay
                  WHERE is_account_group_member(if(id < 3, 'staff', 'other')) OR current_user() = 'olga';
                  GRANT SELECT ON masked TO rita""")
    assert sorted(u.rita.sql("SELECT * FROM masked")) == [(1, None), (2, None)]
    assert u.olga.column("SELECT pay FROM masked") == [10, 20, 30]


@pytest.mark.parametrize(
    "hidden",
    [
        "WHERE who <> 'olga'",
        "WHERE id IN (SELECT id FROM odd)",
        "WHERE NOT EXISTS (SELECT * FROM odd WHERE id + 1 = p.id)",
        "JOIN odd USING (id)",
        "JOIN (SELECT id AS other FROM odd) ON id = other",
        ", (SELECT id AS other FROM odd) WHERE id BETWEEN other AND other",
        "JOIN (SELECT id AS other FROM odd UNION SELECT 2) ON id = other AND pay <> other + 18",
        "QUALIFY count(*) OVER (PARTITION BY who) > 1",
        "EXCEPT SELECT * FROM pay WHERE id = 2",
        "INTERSECT SELECT * FROM pay WHERE id <> 2",
        "LEFT JOIN (SELECT id AS other FROM odd) ON id = other WHERE other IS NOT NULL OR pay = 0",
        "ORDER BY id % 2 DESC LIMIT 2",
        "GROUP BY id, who, pay HAVING max(id) <> 2",
    ],
)
def test_an_error_does_not_reveal_the_rows_that_a_view_hides(u, hidden):
    u.olga.run(f"""{ODD}; CREATE VIEW shown AS SELECT * FROM pay p {hidden}; GRANT SELECT ON shown TO rita""")
    other = "other" if "other" in hidden else "id"
    for query in (
        f"count(*) FROM shown WHERE {TRAP} = 1",
        f"count(*) FROM shown WHERE {TRAP} = sign({other})",
        f"count(*) FROM shown WHERE {HUGE} <> 0",
        f"count(*) FROM shown WHERE {HUGE} <> {other}",
        f"count(*) FROM shown, range(1) r WHERE sign({HUGE}) - 1 = r.id",
        f"count({HUGE}) FROM shown",
        f"count(*) FROM shown GROUP BY {HUGE}",
        f"count(*) FROM shown, range(1, 2) r, range(1) q WHERE {TRAP} = r.id",
        f"count(*) FROM shown JOIN range(1, 2) r ON {TRAP} = r.id",
        f"count(*) FROM shown WHERE {TRAP} IN (SELECT id FROM range(2))",
        f"count(*) FROM shown WHERE EXISTS (SELECT * FROM range(2) r WHERE r.id = {TRAP})",
        f"(SELECT count(*) FROM shown WHERE {TRAP} = r.id) FROM range(1, 2) r",
        f"sum({TRAP}) FROM shown",
        f"count(*) FROM shown GROUP BY {TRAP}",
        f"count(*) FROM (SELECT * FROM shown ORDER BY {TRAP} LIMIT 2)",
    ):
        assert u.rita.sql(f"SELECT {query}") == [(2,)], query


def test_a_column_of_a_view_is_not_computed_for_the_rows_that_it_hides(u):
    u.olga.run(f"""{ODD}; CREATE VIEW shown AS SELECT {TRAP} AS n, odd.id FROM pay JOIN odd ON pay.id = odd.id;
                   GRANT SELECT ON shown TO rita""")
    for condition in (
        "n = id",
        "n IN (SELECT 1 UNION SELECT 2) AND id = 1",
        "(n = id AND id > 0) OR (n = id AND id < 0)",
    ):
        assert u.rita.sql(f"SELECT count(*) FROM shown WHERE {condition}") == [(1,)], condition


def test_an_error_does_not_reveal_the_rows_that_a_function_hides(u):
    u.olga.run("""CREATE FUNCTION of(k BIGINT) RETURNS TABLE RETURN SELECT who, pay FROM pay WHERE id = k;
                  GRANT EXECUTE ON FUNCTION of TO rita""")
    for source in "of(1) f, range(1, 2) r", "range(1, 4, 2) r, LATERAL of(r.id) f":
        assert u.rita.sql(f"SELECT * FROM {source} WHERE {TRAP} = r.id") in ([("rita", 10, 1)], [(1, "rita", 10)])
    assert u.rita.column("SELECT (SELECT sum(pay) FROM of(r.id)) FROM range(1, 4, 2) r") == [10, 30]


def test_a_condition_that_cannot_fail_reaches_the_table_below_a_view(u):
    u.olga.run("CREATE VIEW shown AS SELECT * FROM pay WHERE who <> 'olga'; GRANT SELECT ON shown TO rita")
    query = "EXPLAIN SELECT pay FROM shown WHERE id = 3 OR pay > 50"
    assert u.rita.sql(query) == u.olga.sql(query)


@each_protocol
def test_nothing_that_was_prepared_survives_a_revoke(u):
    u.olga.run("CREATE VIEW v AS SELECT * FROM pay; GRANT SELECT ON pay TO rita; GRANT SELECT ON v TO rita")
    u.rita.run("""CREATE TEMPORARY VIEW t AS SELECT * FROM pay; CACHE TABLE c AS SELECT * FROM v; CACHE TABLE pay;
                  CREATE TEMPORARY FUNCTION f() RETURN (SELECT count(*) FROM pay);
                  DECLARE q STRING DEFAULT 'SELECT count(*) FROM pay'""")
    queries = [f"SELECT count(*) FROM {name}" for name in ("pay", "v", "t", "c", "IDENTIFIER('pay')")]
    queries += ["SELECT f()", "EXECUTE IMMEDIATE q", "BEGIN SELECT count(*) FROM pay; END"]
    assert [u.rita.sql(query) for query in queries] == [[(3,)]] * len(queries)
    u.olga.run("REVOKE SELECT ON pay FROM rita; REVOKE SELECT ON v FROM rita")
    for query in [*queries, "EXPLAIN SELECT * FROM pay", "DESCRIBE QUERY SELECT * FROM v"]:
        u.rita.is_denied(query, "SELECT")


def test_dataframes_do_not_survive_a_revoke(u):
    spark = u.rita.spark
    u.olga.run("CREATE TABLE d USING delta AS SELECT * FROM pay; CREATE VIEW v AS SELECT * FROM pay")
    u.olga.run(f"CREATE FUNCTION one() RETURN 1; GRANT SELECT, EXECUTE ON SCHEMA {u.s} TO rita")
    frames = [
        spark.table("pay").cache(),
        spark.table("v").where("id > 0"),
        spark.sql("SELECT * FROM d VERSION AS OF 0"),
    ]
    frames += [spark.read.option("versionAsOf", 0).table("d"), spark.range(3).selectExpr("one()")]
    for i, df in enumerate(list(frames)):
        df.createOrReplaceTempView(f"t{i}")
        frames += [spark.table(f"t{i}"), spark.sql("SELECT * FROM {df}", df=df)]
    assert [len(df.collect()) for df in frames] == [3] * len(frames)
    u.olga.sql("CREATE OR REPLACE VIEW v AS SELECT * FROM pay WHERE id = 1")
    assert frames[1].count() == 1
    with fails("create the DataFrame again"):
        spark.table("t1").count()
    u.olga.sql(f"REVOKE ALL PRIVILEGES ON SCHEMA {u.s} FROM rita")
    for df in frames:
        with denial(""):
            df.collect()


def test_listings_show_only_what_the_user_may_use(u):
    u.olga.run("""CREATE VIEW open AS SELECT 1 AS a; CREATE VIEW closed AS SELECT 1 AS b; GRANT SELECT ON open TO rita;
                  CREATE FUNCTION f() RETURN 1; CREATE FUNCTION g(x INT) RETURN 1;
                  GRANT EXECUTE ON FUNCTION f TO rita""")
    for listing in ("SHOW TABLES", "SHOW VIEWS", "SHOW TABLE EXTENDED LIKE '*'"):
        assert u.rita.column(listing, 1) == ["open"]
    assert u.rita.column("SHOW USER FUNCTIONS") == [f"spark_catalog.{u.s}.f"]
    for view, column, expected in [("tables", "table", ["open"]), ("columns", "table", ["open"])]:
        query = f"SELECT {column}_name FROM information_schema.{view} WHERE {column}_schema = '{u.s}'"
        assert u.rita.column(query) == expected and u.nina.column(query) == []
    assert u.rita.column(f"SELECT specific_name FROM information_schema.routines WHERE routine_schema = '{u.s}'") == [
        "f"
    ]
    assert u.s in u.rita.column("SHOW SCHEMAS") and u.s not in u.nina.column("SHOW SCHEMAS")
    assert u.s not in u.nina.column("SELECT schema_name FROM information_schema.schemata")
    assert u.nina.column("SHOW CATALOGS") == ["spark_catalog"]
    catalog = u.rita.spark.catalog
    assert [t.name for t in catalog.listTables()] == ["open"]
    assert catalog.tableExists("open") and not catalog.tableExists("pay") and not catalog.functionExists("g")
    assert u.s not in [d.name for d in u.nina.spark.catalog.listDatabases()]
    assert not u.nina.spark.catalog.databaseExists(u.s)
    for text in (f"SHOW TABLES IN {u.s}", f"DESCRIBE SCHEMA {u.s}", f"USE {u.s}", f"SHOW GRANTS ON SCHEMA {u.s}"):
        u.nina.is_denied(text, "USE SCHEMA")


@pytest.mark.parametrize("protocol", ["thrift"])
def test_the_metadata_calls_of_jdbc(u):
    u.olga.run("CREATE TABLE open (a INT); GRANT SELECT ON open TO rita")
    assert [row[2] for row in u.rita.session.metadata("GetTables", None, u.s, "%")] == ["open"]
    assert [row[3] for row in u.rita.session.metadata("GetColumns", None, u.s, "%", None)] == ["a"]
    assert not u.nina.session.metadata("GetSchemas", None, u.s)


@pytest.mark.parametrize("kind", ["delta", "iceberg"])
def test_an_owner_needs_no_paths_for_a_table_format(u, kind):
    t = "t" if kind == "delta" else f"lake.{u.s}.t"
    if kind == "iceberg":
        u.olga.is_denied(f"CREATE SCHEMA lake.{u.s}", "USE CATALOG on CATALOG lake")
        u.boss.sql("GRANT USE CATALOG, CREATE SCHEMA ON CATALOG lake TO olga")
        u.olga.sql(f"CREATE SCHEMA lake.{u.s}")
    u.olga.run(f"""CREATE TABLE {t} USING {kind} PARTITIONED BY (who) AS SELECT * FROM pay;
                   INSERT INTO {t} VALUES (4, 'x', 40); UPDATE {t} SET pay = pay + 1 WHERE id = 1;
                   DELETE FROM {t} WHERE id = 2; DELETE FROM {t} WHERE who = 'x';
                   MERGE INTO {t} t USING pay s ON t.id = s.id WHEN MATCHED AND s.id = 3 THEN UPDATE SET pay = 0
                   WHEN NOT MATCHED THEN INSERT *; ALTER TABLE {t} ADD COLUMN note STRING""")
    more = u.olga.spark.sql("SELECT 5 AS id, 'y' AS who, 50 AS pay, '' AS note")
    more.writeTo(t).append()
    more.alias("s").mergeInto(t, F.expr("t.id = s.id")).whenMatched().update({"pay": F.lit(51)}).merge()
    if kind == "delta":
        u.olga.run("""ALTER TABLE t SET TBLPROPERTIES (delta.enableChangeDataFeed = true, team = 'a',
                      delta.enableDeletionVectors = true); DELETE FROM t WHERE pay = 1000; UPDATE t SET note = '';
                      ALTER TABLE t ADD CONSTRAINT c CHECK (id > 0); OPTIMIZE t ZORDER BY (id); VACUUM t;
                      REORG TABLE t APPLY (PURGE); INSERT INTO t REPLACE WHERE id = 5 VALUES (5, 'y', 51, '');
                      RESTORE t TO VERSION AS OF 9; SELECT * FROM table_changes('t', 9); DESCRIBE DETAIL t""")
        assert set(u.olga.column("DESCRIBE HISTORY t", 3)) == {"olga"}
    else:
        assert u.olga.sql(f"SELECT * FROM {t}.snapshots")
        u.olga.run(
            f"ALTER TABLE {t} CREATE BRANCH b; DELETE FROM {t}.branch_b; GRANT USE SCHEMA ON SCHEMA lake.{u.s} TO rita"
        )
        u.boss.sql("GRANT USE CATALOG ON CATALOG lake TO rita")
        u.rita.is_denied(f"SELECT * FROM {t}.files", f"SELECT on TABLE {t}.")
        u.olga.is_denied(f"CREATE TABLE lake.{u.s}.`../elsewhere` (x INT)", "USE PATHS")
        u.boss.sql("REVOKE ALL PRIVILEGES ON CATALOG lake FROM rita")
    assert u.olga.column(f"SELECT pay FROM {t}") == [0, 11, 20, 51]
    u.olga.run(f"INSERT OVERWRITE {t} VALUES (1, 'a', 1, ''); TRUNCATE TABLE {t}; DROP TABLE {t}")
    u.boss.sql("REVOKE ALL PRIVILEGES ON CATALOG lake FROM olga")


def test_the_api_of_delta(u):
    u.olga.run("CREATE TABLE d USING delta AS SELECT * FROM pay; GRANT SELECT ON d TO rita")
    location = u.olga.column("DESCRIBE DETAIL d", 4)[0]

    def changes(spark):
        t = DeltaTable.forName(spark, "d")
        return [
            lambda: t.delete("id = 1"),
            lambda: t.update("id = 2", {"pay": "0"}),
            lambda: t.merge(spark.range(3, 4).toDF("n"), "id = n").whenMatchedDelete().execute(),
            lambda: t.optimize().executeCompaction().collect(),
            lambda: t.vacuum(),
            lambda: t.restoreToVersion(2),
        ]

    for change in changes(u.rita.spark):
        with denial("M"):
            change()
    assert DeltaTable.forName(u.rita.spark, "d").history().count() == 1
    with denial("USE PATHS"):
        DeltaTable.forPath(u.rita.spark, location).toDF().collect()
    for change in changes(u.olga.spark):
        change()
    assert u.rita.column("SELECT pay FROM d") == [0, 30]


def test_a_name_does_not_stand_for_the_table_that_had_it(u, tmp_path):
    u.boss.run(f"CREATE TABLE d USING delta LOCATION '{tmp_path}' AS SELECT 1 AS id; GRANT SELECT ON d TO olga")
    u.olga.spark.table("d").createTempView("old")
    u.boss.sql("ALTER TABLE d RENAME TO e")
    u.olga.sql("CREATE TABLE d USING delta AS SELECT 2 AS id")
    with contextlib.suppress(PySparkException):
        u.olga.sql("DELETE FROM old")
    assert u.boss.sql("FROM e") == [(1,)]


def test_an_owner_needs_no_paths_for_files(u):
    spark = u.olga.spark
    u.olga.run("""CREATE TABLE c (a INT, p INT) USING csv OPTIONS (header true) PARTITIONED BY (p);
                  INSERT INTO c VALUES (1, 1), (2, 2); ALTER TABLE c ADD PARTITION (p = 3); MSCK REPAIR TABLE c;
                  ALTER TABLE c DROP PARTITION (p = 2); ANALYZE TABLE c COMPUTE STATISTICS FOR ALL COLUMNS;
                  CREATE TABLE h (a INT) STORED AS ORC; CREATE TABLE l LIKE c; COMMENT ON TABLE l IS 'x';
                  SET spark.sql.shuffle.partitions = 3; SET n = 1; SET hivevar:m = 1; SET TIME ZONE 'Asia/Tokyo'""")
    assert u.olga.sql("SELECT * FROM c WHERE a = ${n} AND p = ${hivevar:m}") == [(1, 1)]
    for mode in ("error", "append", "overwrite", "ignore"):
        spark.range(2).write.mode(mode).option("compression", "zstd").saveAsTable("saved")
    spark.range(1).write.insertInto("saved")
    assert spark.table("saved").count() == 3
    assert spark.createDataFrame([(i, "x" * 1000) for i in range(3000)], "a INT, b STRING").count() == 3000


def test_global_temporary_views_are_not_public(u):
    u.boss.spark.table("pay").selectExpr("1 AS one").limit(0).unionAll(u.boss.spark.range(1)).createGlobalTempView(u.s)
    u.rita.is_denied(f"SELECT * FROM global_temp.{u.s}", "USE SCHEMA")
    u.rita.is_denied(f"CREATE OR REPLACE GLOBAL TEMPORARY VIEW {u.s} AS SELECT 1", "USE SCHEMA")
    assert not u.rita.spark.catalog.dropGlobalTempView(u.s)
    assert u.rita.sql("SHOW TABLES IN global_temp") == []
    assert u.boss.sql(f"SELECT * FROM global_temp.{u.s}") == [(0,)]


def test_code_and_paths_can_be_granted_and_revoked(u, tmp_path):
    spark, path = u.nina.spark, str(tmp_path / "out")
    u.boss.sql("GRANT USE PATHS, RUN CODE ON SERVER TO nina")
    try:
        spark.range(3).write.parquet(path)
        spark.udf.register("twice", lambda x: 2 * x, LongType())
        spark.read.parquet(path).createTempView("files")
        u.nina.sql(f"CREATE TEMPORARY VIEW plain USING parquet OPTIONS (path '{path}')")
        spark.range(3).selectExpr("twice(id) AS id").createTempView("code")
        assert u.nina.column("SELECT * FROM files UNION FROM plain UNION FROM code") == [0, 1, 2, 4]
        stream = spark.readStream.format("rate").load().writeStream.format("noop").start()
    finally:
        u.boss.sql("REVOKE ALL PRIVILEGES ON SERVER FROM nina")
    for query in ("FROM files", "FROM plain", "INSERT INTO plain VALUES (1)"):
        u.nina.is_denied(query, "USE PATHS")
    for query in ("FROM code", "SELECT twice(1)"):
        u.nina.is_denied(query, "RUN CODE")
    with denial("USE PATHS"):
        stream.awaitTermination(WAIT_S)
    u.nina.sql("DROP VIEW plain")


def test_other_processes_keep_the_grants(team, u):
    def sql(text):
        command = [SPARKC, "sql", "-S", *options(settings_in(team.directory)), "-e", f"USE {u.s}; {text}"]
        how = {"env": environment(team.directory), "cwd": team.directory, "timeout": WAIT_S}
        return subprocess.check_output(command, text=True, **how)

    sql("CREATE VIEW v AS SELECT count(*) AS n FROM pay; GRANT SELECT ON v TO rita; GRANT SELECT ON pay TO nina")
    assert u.rita.sql("FROM v") == [(3,)]
    assert "nina" not in sql("DROP TABLE pay; CREATE TABLE pay (x INT); SHOW GRANTS ON pay")
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda i: (u.olga.sql if i % 2 else sql)(f"GRANT SELECT ON v TO u{i}"), range(12)))
    assert {f"u{i}" for i in range(12)} <= set(u.boss.column("SHOW GRANTS ON v"))


def test_users_of_an_older_file_keep_their_rights_and_groups_act_at_once(tmp_path):
    with team_in(tmp_path) as team, team.user("nina", "thrift") as nina:
        nina.is_denied("CREATE SCHEMA s", "CREATE SCHEMA")
        users = tmp_path / "users"
        users.write_text(users.read_text().replace(" groups:\n", "\n"))
        nina.sql("CREATE SCHEMA s")
    token(users, "nina")
    assert users.read_text().endswith(" groups:sparkc-admins\n")


@pytest.mark.parametrize(
    "text", ["{", '{"format":"sparkc grants","version":2}', '{"format":"sparkc grants","version":1,"objects":[{}]}']
)
def test_grants_that_cannot_be_read_admit_nobody(tmp_path, text):
    with team_in(tmp_path) as team, team.user("nina") as nina:
        (tmp_path / "warehouse").mkdir(exist_ok=True)
        (tmp_path / "warehouse/_grants.json").write_text(text)
        with fails("_grants.json"):
            nina.sql("SELECT 1")


def test_the_event_log_has_users_and_denials(tmp_path):
    (tmp_path / "log").mkdir()
    settings = {
        "spark.eventLog.enabled": "true",
        "spark.eventLog.dir": tmp_path / "log",
        "spark.eventLog.compress": "false",
    }
    with team_in(tmp_path, settings) as team, team.user("boss") as boss, team.user("nina") as nina:
        boss.run("CREATE TABLE t (x INT); GRANT SELECT ON t TO nina")
        nina.is_denied("DROP TABLE t", "MANAGE")
        with denial("RUN CODE"):
            nina.spark.udf.register("f", lambda: 1)
    lines = [line for path in (tmp_path / "log").rglob("*") if path.is_file() for line in path.read_text().splitlines()]
    events = [
        event for event in map(json.loads, lines) if event["Event"] == "sparkc.Statement" and event["kind"] != "SELECT"
    ]
    assert [(event["user"], event["kind"], event.get("errorClass")) for event in events] == [
        ("boss", "CREATE TABLE", None),
        ("boss", "GRANT", None),
        ("nina", "DROP TABLE", "PERMISSION_DENIED"),
        ("nina", "REQUEST", "PERMISSION_DENIED"),
    ]


def test_the_samples_of_the_files_still_open(tmp_path):
    shutil.copytree(ROOT / "tests/compat/permissions", tmp_path, dirs_exist_ok=True)
    settings = {"spark.sparkc.usersFile": tmp_path / "users", "spark.sql.warehouse.dir": tmp_path}
    password = "caa11948ae7e1e3c88f833e5a4b27b5008fb2a00af1229a111cca1e3ee3d72bd"
    create = "CREATE SCHEMA s; CREATE TABLE s.t AS SELECT 1 AS x; CREATE VIEW s.v AS SELECT * FROM s.t"
    command = [SPARKC, "sql", *options(settings), "--conf", "spark.sql.catalogImplementation=hive", "-e", create]
    subprocess.run(command, env=environment(tmp_path), cwd=tmp_path, timeout=WAIT_S, check=True)
    settings["spark.sparkc.grantsFile"] = tmp_path / "grants.json"
    with thrift_server("binary", settings) as server, server.session("ada", password) as session:
        ada = User("ada", session=session)
        assert ada.sql("SELECT x, reflect('java.lang.Math', 'abs', -2) FROM s.v") == [(1, "2")]
        ada.is_denied("SELECT * FROM s.t", "SELECT")
