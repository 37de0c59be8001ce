#!/usr/bin/env python3
"""format("jdbc") against the servers of databases.py. The arguments are words of the cases' names.

Spark's answers are kept in build/jdbc-answers.json, so its JVM starts only for new probes."""

import contextlib
import functools
import hashlib
import json
import os
import sys
import tempfile
import traceback

import databases
import jdbc_behavior
import jdbc_catalogs
import jdbc_filters
import jdbc_servers
import jdbc_types
import pyspark
import real_spark
from pyspark.errors import PySparkException
from pyspark.sql.connect.session import SparkSession
from servers import BUILD, ROOT

sys.path.insert(0, str(ROOT / "tests/python"))
from server import connect_server

ZONE = "America/Los_Angeles"  # of both engines; the servers keep UTC
ANSWERS = BUILD / "jdbc-answers.json"


class Fixture:
    """Starts each server and engine when a case first asks for it."""

    def __init__(self, stack):
        self.stack, self.servers = stack, {}
        self.answers = json.loads(ANSWERS.read_text()) if ANSWERS.exists() else {}

    def server(self, kind):
        if kind not in self.servers:
            os.environ["TZ"] = "UTC"
            self.servers[kind] = self.stack.enter_context(databases.started(kind))
        return self.servers[kind]

    @functools.cached_property
    def ours(self):
        server = self.stack.enter_context(connect_server("--master", "local[2]", env={"TZ": ZONE}))
        session = SparkSession.builder.remote(server.url).config("spark.sql.session.timeZone", ZONE).create()
        self.stack.callback(session.stop)
        return session

    @functools.cached_property
    def theirs(self):
        os.environ["TZ"] = ZONE
        settings = {"spark.driver.extraClassPath": databases.driver_jars(), "spark.sql.session.timeZone": ZONE}
        settings["spark.sql.codegen.wholeStage"] = "false"
        directory = self.stack.enter_context(tempfile.TemporaryDirectory())
        spark = real_spark.start(directory, settings)
        jvm = self.stack.enter_context(spark.sparkContext._gateway.proc)
        self.stack.callback(jvm.kill)  # or it may outlive this program
        return self.stack.enter_context(spark)

    def answer(self, name):
        return self.answers[f"{pyspark.__version__} {name}"]

    def compare(self, probes):
        """`probes` maps a description, which determines the answer, to a function of a session."""
        keys = {name: f"{pyspark.__version__} {name}" for name in probes}
        for name, probe in probes.items():
            if keys[name] not in self.answers:
                self.answers[keys[name]] = outcome(probe, self.theirs)
                ANSWERS.write_text(json.dumps(self.answers, indent=0, ensure_ascii=False))
        differences = []
        for name, probe in probes.items():
            ours, theirs = outcome(probe, self.ours), self.answers[keys[name]]
            if not agrees(name, ours, theirs):
                differences.append(f"{name}\n  sparkc: {ours}\n  Spark:  {theirs}")
        assert not differences, "\n" + "\n".join(differences)


def agrees(name, ours, theirs):
    for beginning, deviation in jdbc_types.DEVIATIONS:
        if name.startswith(beginning):
            if isinstance(deviation, dict):
                return ours == [deviation.get(i, item) for i, item in enumerate(theirs)]
            return deviation in ours if isinstance(deviation, str) else deviation == ours
    if isinstance(theirs, str):  # any error that sparkc reports on purpose
        return isinstance(ours, str) and ours.startswith("[") and "INTERNAL_ERROR" not in ours
    return ours == theirs


def outcome(probe, session):
    """A list, or the message of an error."""
    try:
        return probe(session)
    except Exception as e:
        return " ".join(str(e).split())[:400]


def short(value):
    if value is None or len(value) < 100:
        return value
    return f"{len(value)} characters, {hashlib.sha256(value.encode()).hexdigest()[:16]}"


def load(session, options):
    return session.read.format("jdbc").options(**options).load()


def read_column(options, session):
    df = load(session, options)
    kind = df.schema["v"].dataType.simpleString()
    text = "hex(v)" if kind == "binary" else "string(transform(v, x -> hex(x)))" if "binary" in kind else "string(v)"
    return [kind, *(short(row[1]) for row in sorted(df.selectExpr("id", text).collect()))]


def reads(f, server, columns, setup="", variants=({},)):
    """A variant has more options, for the columns whose types begin with its `types`."""
    statements, probes = [setup], {}
    for i, (kind, literals) in enumerate(columns):
        rows = ", ".join(f"({n}, {literal})" for n, literal in enumerate([*literals, "NULL"]))
        statements.append(f"CREATE TABLE r{i} (id int, v {kind}); INSERT INTO r{i} VALUES {rows};")
        for variant in variants:
            more = dict(variant)
            if kind.startswith(more.pop("types", "")):
                options = server.options | more | {"dbtable": f"r{i}"}
                name = f"{type(server).__name__} {more or ''} read {kind}: {', '.join(literals)}"
                probes[name] = functools.partial(read_column, options)
    server.sql("\n".join(statements))
    f.compare(probes)


def writes(f, server, type_query, value_query):
    def write(kind, literals, session):
        server.sql("DROP TABLE IF EXISTS w; CREATE TABLE w (x int);")
        rows = ", ".join(f"({n}, CAST({literal} AS {kind}))" for n, literal in enumerate([*literals, "NULL"]))
        df = session.sql(f"SELECT * FROM VALUES {rows} AS t(id, v)").coalesce(1)
        df.write.format("jdbc").options(**server.options, dbtable="w").save(mode="overwrite")
        return [short(" ".join(row)) for query in (type_query, value_query) for row in server.sql(query)]

    name = type(server).__name__
    f.compare({f"{name} write {k}: {', '.join(v)}": functools.partial(write, k, v) for k, v in jdbc_types.WRITTEN})


NTZ = {"preferTimestampNTZ": "true", "types": ("time", "datetime")}


def postgresql_reads(f):
    reads(f, f.server(databases.PostgreSQL), jdbc_types.POSTGRESQL, jdbc_types.POSTGRESQL_SETUP, [{}, NTZ])


def postgresql_writes(f):
    kind = "SELECT format_type(atttypid, atttypmod), attnotnull FROM pg_attribute WHERE attrelid = 'w'::regclass"
    writes(f, f.server(databases.PostgreSQL), f"{kind} AND attnum > 0", "SELECT quote_nullable(v) FROM w ORDER BY id")


def mysql_reads(f):
    variants = [{}, NTZ, {"tinyInt1isBit": "false", "types": "tinyint"}]
    variants += [{"yearIsDateType": "false", "types": "year"}, {"useServerPrepStmts": "true", "types": "float"}]
    variants += [{"serverTimezone": zone, "types": ("time", "date")} for zone in ("UTC", "GMT+08:00", "Asia/Shanghai")]
    variants += [{"zeroDateTimeBehavior": behavior, "types": "date"} for behavior in ("CONVERT_TO_NULL", "ROUND")]
    reads(f, f.server(databases.MariaDB), jdbc_types.MYSQL, jdbc_types.MYSQL_SETUP, variants)


def mysql_writes(f):
    kind = "SELECT column_type, is_nullable FROM information_schema.columns WHERE table_name = 'w' ORDER BY column_name"
    writes(f, f.server(databases.MariaDB), kind, "SELECT convert(quote(v) USING utf8mb4) FROM w ORDER BY id")


def postgresql_escapes(f):
    server = f.server(databases.PostgreSQL)
    calls = "ceiling(1.5) char(65) concat('a','b') dayname(d) dayofmonth(d) dayofweek(d) dayofyear(d) hour(t) minute(t)"
    calls += " ifnull(NULL,2) insert('abcd',2,1,'xy') lcase('A') left('abc',2) length(space) locate('b','ab') log(2.0)"
    calls += (
        " log10(100) ltrim(space) month(d) monthname(d) power(2,3) quarter(d) right('abc',2) rtrim(space) second(t)"
    )
    calls += " space(2) substring('abc',2,1) truncate(1.55,1) ucase('a') week(d) year(d) database() user() abs(-1)"
    texts = [f"{{fn {call}}}" for call in calls.split()]
    texts += ["""'{"a": 1}'::jsonb ?? 'a'""", "{t '01:02:03'}", "'a_' LIKE 'a|_' {escape '|'}", "'{d ??}'", "$${d}$$"]
    source = "(SELECT {d '2024-02-29'} d, {ts '2024-02-29 01:02:03'} t, ' a ' AS space) s"

    def probe(text, session):
        return list(load(session, server.options | {"query": f"SELECT ({text})::text v FROM {source}"}).first())

    f.compare({f"PostgreSQL escape {text}": functools.partial(probe, text) for text in texts})


def sqlite_reads(f):
    reads(f, f.server(databases.SQLite), jdbc_types.SQLITE)


def sqlite_writes(f):
    kind = "SELECT type, [notnull] FROM pragma_table_info('w')"
    writes(f, f.server(databases.SQLite), kind, "SELECT typeof(v), v FROM w ORDER BY id")


def mysql_named_time_zone(f):
    server = f.server(databases.MariaDB)
    options = server.options | {"url": server.url + "?serverTimezone=Europe/Berlin", "dbtable": "zoned"}

    def probe(session):
        server.sql("DROP TABLE IF EXISTS zoned; CREATE TABLE zoned (at datetime(6), day date);")
        df = session.sql("SELECT explode(array(timestamp'2024-01-31 20:00:00', timestamp'2024-03-20 20:00:00')) at")
        df.selectExpr("at", "date(at) day").write.format("jdbc").options(**options).save(mode="append")
        # Spark pushes a literal down in the JVM's time zone, and so loses rows.
        pushes = {"pushDownPredicate": session is f.ours}
        back = load(session, options | pushes).selectExpr("at", "string(at) text", "string(day) day")
        conditions = ["true", "at = '2024-03-20 20:00:00'", "at < '2024-01-31 20:00:01'"]
        found = [sorted(f"{row.text}, {row.day}" for row in back.where(c).collect()) for c in conditions]
        return [server.sql("SELECT * FROM zoned ORDER BY at"), *found]

    f.compare({"MariaDB in Europe/Berlin: writes, reads and filters": probe})


def postgresql_partition_bounds(f):
    server = f.server(databases.PostgreSQL)
    server.sql(
        """CREATE TABLE axes AS SELECT n, n / 4.0::numeric(5,1) AS fraction, date '2021-03-01' + n AS day,
            timestamp '2021-03-13' + n * interval '1 hour' AS at,
            timestamptz '2021-03-13 00:00Z' + n * interval '1 hour' AS instant
        FROM (SELECT generate_series(-20, 120) UNION ALL SELECT NULL) s(n);"""
    )

    def probe(column, lower, upper, partitions, session):
        bounds = {"partitionColumn": column, "lowerBound": lower, "upperBound": upper, "numPartitions": partitions}
        # A connection's process identifies a partition, however the engine assigns those to tasks.
        table = "(SELECT *, pg_backend_pid() AS pid FROM axes) t"
        rows = load(session, server.options | bounds | {"dbtable": table})
        rows.createOrReplaceTempView("axes")
        return sorted(map(list, session.sql("SELECT min(n), max(n), count(*) FROM axes GROUP BY pid").collect()))

    axes = [("n", 0, 100, 4), ("n", -7, 93, 7), ("n", 1, 100, 13), ("n", 1, 4, 10), ("fraction", 0, 25, 6)]
    axes += [("day", "2021-03-01", "2021-06-01", 5), ("day", "2021-03-01", "2021-03-03", 5)]
    axes += [(column, "2021-03-13 05:00:00", "2021-03-17 00:00:00.5", 7) for column in ("at", "instant")]
    f.compare({f"PostgreSQL partitions {axis}": functools.partial(probe, *axis) for axis in axes})


def postgresql_new_catalog_tables(f):
    """What becomes of a table of the database when a new table of the catalog names it."""
    server = f.server(databases.PostgreSQL)
    options = server.options | {"dbtable": "taken"}
    listed = ", ".join(f"{key} '{value}'" for key, value in options.items())

    def probe(how, session):
        server.sql("DROP TABLE IF EXISTS taken; CREATE TABLE taken AS SELECT 1 AS a, 'old'::text AS b;")
        session.sql("DROP TABLE IF EXISTS fresh")
        try:
            if how.startswith("CREATE"):
                session.sql(f"{how} fresh USING jdbc OPTIONS ({listed}) AS SELECT 2 AS a")
            else:
                session.sql("SELECT 2 AS a").write.saveAsTable("fresh", "jdbc", how, **options)
        except PySparkException:
            return ["error", *server.sql("SELECT * FROM taken ORDER BY a")]
        return server.sql("SELECT * FROM taken ORDER BY a")

    ways = ["CREATE TABLE", "CREATE TABLE IF NOT EXISTS", "error", "append", "overwrite", "ignore"]
    f.compare({f"PostgreSQL new catalog table: {how}": functools.partial(probe, how) for how in ways})


CASES = [mysql_reads, mysql_writes, sqlite_reads, sqlite_writes, postgresql_reads, postgresql_writes]
CASES += [postgresql_escapes, mysql_named_time_zone, postgresql_partition_bounds, postgresql_new_catalog_tables]
CASES += jdbc_filters.CASES + jdbc_behavior.CASES + jdbc_servers.CASES + jdbc_catalogs.CASES


def run(case, fixture):
    try:
        case(fixture)
    except Exception:
        traceback.print_exc(limit=4)
        print(f"not ok {case.__name__}", flush=True)
        return False
    print(f"ok {case.__name__}", flush=True)
    return True


def main():
    chosen = [case for case in CASES if any(word in case.__name__ for word in sys.argv[1:] or [""])]
    with contextlib.ExitStack() as stack:
        fixture = Fixture(stack)
        results = [run(case, fixture) for case in chosen]
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
