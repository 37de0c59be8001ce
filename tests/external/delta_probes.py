"""What check_delta.py asks of both engines about the tables of delta_tables.py.

A group yields the name of each probe and a function that returns a DataFrame or a list of rows. The probes of a group
run in order, and groups are independent of each other.
"""

import shutil
from functools import partial

from delta_tables import CHECKPOINTED, TABLES, TYPES, WIDENINGS, expand, literal

OPERATORS = ("=", "<", "<=", ">", ">=", "!=")
QUERIES = {
    "types": """SELECT id FROM $ WHERE f32 = 0.1f; SELECT id FROM $ WHERE ts > '2024-03-10 10:00:00.1235';
        SELECT min(i64), max(f32), min(f64), min(day), count(*) FROM $;
        SELECT max(text), max(ts), max(big), count(bool) FROM $; DESCRIBE $""",
    "partitions": "SELECT min(i32), max(i32), max(day) FROM $; SELECT id FROM $ WHERE year(day) < 1582 OR i8 = 127",
    "declared": "SELECT id FROM $ WHERE late IS NULL AND s.c = 'a'; DESCRIBE $; DESCRIBE DETAIL $; SHOW PARTITIONS $",
    "generated": "SELECT id FROM $ WHERE ts >= '2024-01-01 23:00'",
    " ".join(CHECKPOINTED): "SELECT * FROM $ VERSION AS OF 1 WHERE id >= 5 AND p != 2; SELECT count(*) FROM $",
    "classic": """SELECT * FROM $ VERSION AS OF 0; SELECT * FROM $ TIMESTAMP AS OF '2024-01-01 00:30';
        DESCRIBE HISTORY $""",
    "vectors": """SELECT count(*) FROM $; SELECT min(id), max(id) FROM $; SELECT count(*) FROM $ VERSION AS OF 1;
        SELECT k, count(*), sum(hash(id, v, l)) FROM $ GROUP BY k; SELECT count(*) FROM (SELECT * FROM $ LIMIT 65000);
        SELECT count(*), min(id) > 9500 FROM (SELECT * FROM $ LIMIT 10);
        SELECT * FROM $ ORDER BY id LIMIT 3; SELECT * FROM $ ORDER BY id DESC LIMIT 3;
        SELECT * FROM $ WHERE id BETWEEN 65534 AND 65537; SELECT count(*), sum(id) FROM $ WHERE v = 'v0';
        SELECT id, _metadata.row_index FROM $ WHERE id BETWEEN 87998 AND 88003;
        SELECT * FROM $ JOIN range(0, 140000, 9001) USING (id);
        SELECT count(*), sum(id) FROM $ VERSION AS OF 0 a ANTI JOIN $ b USING (id);
        SELECT _change_type, _commit_version, count(*), sum(id) FROM table_changes('$', 1) GROUP BY ALL""",
    "by_name by_id": """SELECT a, b FROM $ WHERE a = 100; SELECT a FROM $ WHERE `p, q.r` = 2 AND s.z = 2;
        SELECT s.y, l.y, m.k.y FROM $ WHERE c IS NULL; SELECT * FROM $ VERSION AS OF 1 WHERE a = 10""",
    "by_name": """SELECT * FROM table_changes('$', 0); SELECT * FROM table_changes('$', 0, 1);
        SELECT * FROM table_changes('$', 7); SELECT * FROM table_changes('$', 8); DESCRIBE DETAIL $;
        SHOW PARTITIONS $""",
    "widened": """SELECT * FROM $ VERSION AS OF 0; SELECT id FROM $ WHERE s.x < 4000000000 AND p > 0;
        SELECT * FROM table_changes('$', 0)""",
    "variant": "SELECT id, try_variant_get(v, '$.a', 'int') a FROM $ WHERE v IS NOT NULL",
    "tracked": """SELECT id, _metadata FROM $; SELECT id FROM $ WHERE _metadata.row_id = 6;
        SELECT id, _metadata.row_id, _metadata.row_commit_version FROM $ VERSION AS OF 1""",
    "cloned": "SELECT id, input_file_name() FROM $; DESCRIBE DETAIL $; DESCRIBE HISTORY $",
    "stamped": """DESCRIBE HISTORY $; DESCRIBE DETAIL $; SELECT * FROM $ TIMESTAMP AS OF '2024-06-01';
        SELECT * FROM table_changes('$', 1); SELECT * FROM table_changes('$', 0)""",
    "plain": """SELECT id, _metadata FROM $; SELECT _metadata.row_id FROM $; SELECT * FROM table_changes('$', 0);
        DESCRIBE HISTORY $ LIMIT 2; DESCRIBE HISTORY $ LIMIT 0""",
    "feed_vectors": "SELECT * FROM table_changes('$', 0)",
    "feed": "SELECT id FROM table_changes('$', 0) WHERE _change_type = 'delete' AND p = 1 AND _commit_version > 4",
    "evolving": "SELECT * FROM $ VERSION AS OF 2 WHERE w IS NULL",
    "missing": "SELECT * FROM $; DESCRIBE HISTORY $; DESCRIBE DETAIL $; SELECT * FROM table_changes('$', 0)",
}


class Probes:
    GROUPS = ("contents", "queries", "bounds", "travel", "changes", "catalog", "paths", "staleness")

    def __init__(self, spark, root, is_reference):
        self.spark, self.root, self.is_reference = spark, root, is_reference
        shutil.rmtree(root / "scratch", ignore_errors=True)
        (root / "scratch/empty").mkdir(parents=True)

    def sql(self, text, table=None):
        """`~` is the directory of the tables."""
        statement = expand(" ".join(text.split()), "~", table)
        return statement, lambda: self.spark.sql(statement.replace("~", str(self.root)))

    def reader(self):
        return self.spark.read.format("delta")

    def load(self, path, **options):
        return f"load {path} {options or ''}".strip(), lambda: self.reader().load(f"{self.root}/{path}", **options)

    def copy(self, table, name):
        return shutil.copytree(self.root / table, self.root / "scratch" / name)

    def contents(self):
        yield from (self.load(table) for table in TABLES if table != "vectors")
        self.spark.conf.set("spark.sql.session.timeZone", "Asia/Kolkata")
        for table in ("types", "partitions"):
            yield self.sql("SELECT ts, string(ts) kolkata, ntz FROM $ WHERE ts <= '2024-03-10 15:30:00.123999'", table)
        self.spark.conf.set("spark.sql.session.timeZone", "UTC")

    def queries(self):
        for tables, text in QUERIES.items():
            yield from (self.sql(query, table) for table in tables.split() for query in text.split(";"))

    def matches(self, table, conditions):
        """The ids that meet each condition. Spark would take many minutes for a scan each, so it evaluates them all
        in one projection; its answer then does not depend on statistics either."""
        df = self.load(table)[1]()
        if not self.is_reference:
            return [(c, sorted(row.id for row in df.where(c).select("id").collect())) for c in conditions]
        rows = df.selectExpr("id", f"array({', '.join(conditions)}) met").collect()
        return [(c, sorted(row.id for row in rows if row.met[i])) for i, c in enumerate(conditions)]

    def bounds(self):
        def conditions(column, values):
            tests = [f"{operator} {value}" for value in values for operator in OPERATORS]
            tests += ["IS NULL", "IS NOT NULL", f"IN ({values[1]}, {values[-1]})", f"IS DISTINCT FROM {values[0]}"]
            return [f"{column} {test}" for test in tests]

        typed = [c for n, (t, text) in TYPES.items() for c in conditions(n, [literal(v, t) for v in text.split("|")])]
        typed += [f"text LIKE '{value[:-1]}%'" for value in TYPES["text"][1].split("|")]
        typed += ["f32 > 0.1d", "f32 < 0.7d", "f32 = 0", "i32 > 8.5", "day < ts", "ts >= date'2024-03-10'"]
        self.spark.conf.set("spark.sql.session.timeZone", "Asia/Kolkata")
        for table in ("types", "types_struct", "partitions", "partitions_struct"):
            yield table, partial(self.matches, table, typed)
        widened = []
        for n, (old, new, text) in enumerate(WIDENINGS):
            *before, after = text.split("|")
            widened += conditions(
                f"c{n}", [f"CAST({literal(v, old)} AS {new})" for v in before] + [literal(after, new)]
            )
        yield "widened", partial(self.matches, "widened", widened)
        self.spark.conf.set("spark.sql.session.timeZone", "UTC")

    def travel(self):
        times = ("2024-01-01 02:00:00", "2024-01-01 01:59:59.999", "2023-12-31", "2024-01-01 04:00:01", "never")
        clauses = [f"VERSION AS OF {v}" for v in (0, 3, 5, -1, "'2'", "'x'")]
        clauses += [f"TIMESTAMP AS OF {t}" for t in (*map(repr, times), "NULL", 1704074400)]
        yield from (self.sql(f"SELECT * FROM $plain {clause}") for clause in clauses)
        yield from (self.load("plain", versionAsOf=version) for version in (2, 5, -1, "x"))
        yield from (self.load("plain", timestampAsOf=time) for time in ("2024-01-01T05:00:00+02:00", *times[2:]))
        yield from (self.load(f"plain@{s}") for s in ("v2", "v5", "vx", "20240101030000000", "20241301000000000"))
        yield self.load("plain", versionAsOf=1, timestampAsOf=times[0])
        yield from (self.load("declared", versionAsOf=version) for version in (3, 4))  # older than the retention
        yield self.load("plain@v1", versionAsOf=2)
        yield self.sql("SELECT * FROM $", "plain@v2")
        yield self.sql("SELECT * FROM $ VERSION AS OF 1", "plain@v2")

    def changes(self):
        ranges = """0; 1, 2; 4, 99; 6; 3, 1; -1; NULL; 1.5; 1, 2, 3; '2024-01-01 00:30:00', '2024-01-01 02:30:00';
            '2023-01-01', '2024-01-01'; '2025-01-01'; '2024-01-01 05:00:00', '2025-01-01'; 'never';
            '2024-01-01 01:10:00', '2024-01-01 01:20:00'; 1, '2024-01-01 01:00:00'"""
        yield from (self.sql(f"SELECT * FROM table_changes('$feed', {r})") for r in ranges.split(";"))
        yield self.sql("SELECT * FROM table_changes('$feed')")
        yield self.sql("SELECT * FROM table_changes_by_path('~/feed', 3, 3)")
        feed = partial(self.load, "feed", readChangeFeed="true")
        yield from (feed(startingVersion=version, endingVersion=2) for version in (2, "x", "latest"))
        yield feed()
        yield feed(startingTimestamp="2024-01-01 04:00:00", endingTimestamp="2024-01-01 04:00:00")
        yield feed(startingVersion=1, startingTimestamp="2024-01-01")
        yield feed(startingVersion=1, endingVersion=1, endingTimestamp="2024-01-01")
        yield feed(startingVersion=1, versionAsOf=2)
        yield self.load("feed", startingVersion=1)

    def catalog(self):
        self.copy("plain", "named")
        yield self.sql("CREATE TABLE named USING delta LOCATION '~/scratch/named'")
        commands = "SELECT * FROM; DESCRIBE; DESCRIBE EXTENDED; SHOW TBLPROPERTIES; SHOW COLUMNS IN; SHOW PARTITIONS"
        yield from (self.sql(f"{c} {table}") for table in ("named", "$plain") for c in commands.split(";"))
        for table in ("named", "$plain", "'~/plain'", "unknown", "'~/scratch/empty'"):
            yield from (self.sql(f"DESCRIBE {what} {table}") for what in ("HISTORY", "DETAIL"))
        yield self.sql("SHOW TBLPROPERTIES named ('team')")
        yield self.sql("SHOW PARTITIONS named PARTITION (p = 1)")
        yield self.sql("SELECT * FROM named VERSION AS OF 2")
        yield self.sql("SELECT * FROM named TIMESTAMP AS OF date'2024-01-01' + INTERVAL 4 HOURS")
        yield "table with versionAsOf", lambda: self.spark.read.option("versionAsOf", 3).table("named")
        yield self.sql("CREATE TABLE fed USING delta LOCATION '~/feed'")
        yield self.sql("SELECT * FROM table_changes('default.fed', 5)")
        feed = self.spark.read.options(readChangeFeed=True, startingVersion=5)
        yield "table with readChangeFeed", lambda: feed.table("fed")
        same, by = "(id bigint, p int, v string) USING delta", "PARTITIONED BY (p)"
        changes = (("bigint", "int"), ("bigint", "bigint NOT NULL"), ("id", "ID"), (", v string", ""))
        changes += (("p int, v string", "v string, p int"), ("string", "string COMMENT 'c'"))
        definitions = [f"{same} {by}", same, f"{same} PARTITIONED BY (v)", f"USING delta {by}"]
        definitions += [f"{same.replace(*change)} {by}" for change in changes]
        for n, definition in enumerate(definitions):
            yield self.sql(f"CREATE TABLE t{n} {definition} LOCATION '~/scratch/named'")
        self.copy("empty", "owned")
        for n, team in enumerate(("'a', delta.appendOnly = false", "'a'", "'b', delta.appendOnly = false")):
            yield self.sql(f"CREATE TABLE p{n} USING delta TBLPROPERTIES (team = {team}) LOCATION '~/scratch/owned'")

    def paths(self):
        (self.root / "scratch/no_commits/_delta_log").mkdir(parents=True)
        log = self.copy("plain", "gap") / "_delta_log"
        for file in (log / f"{2:020}.json", *log.glob("*.crc"), *log.glob("*checkpoint*")):
            file.unlink(missing_ok=True)
        paths = ("missing", "scratch/empty", "scratch/no_commits", "scratch/gap", "plain/p=1", "plain/", "pla*")
        yield from map(self.load, paths)
        plain = f"{self.root}/plain"
        yield "no path", lambda: self.reader().load()
        yield "several paths", lambda: self.reader().load([plain, f"{self.root}/feed"])
        for schema in ("id bigint", "id bigint, p int, v string"):
            yield f"user schema {schema}", partial(self.reader().schema(schema).load, plain)
        for table, condition in (("plain", "true"), ("plain", "p = 1"), ("cloned", "true")):
            yield f"inputFiles of {table} where {condition}", partial(self.input_files, table, condition)

    def input_files(self, table, condition):
        return [name.replace("file:///", "file:/") for name in self.load(table)[1]().where(condition).inputFiles()]

    def staleness(self):
        for kind in ("uncached", "cached_frame", "cached_table"):
            yield from ((f"{kind}, {name}", probe) for name, probe in self.across_commits(kind))
            self.spark.catalog.clearCache()

    def across_commits(self, kind):
        """Another process commits: the files of a version, held back at first, move into the log."""
        spark, path, frames = self.spark, self.copy("evolving", kind), {}
        held = path.with_suffix(".held")
        held.mkdir()
        for file in list(path.glob("_delta_log/0*[1-9].*")):
            file.rename(held / file.name)

        def prepare():
            spark.sql(f"CREATE TABLE {kind} USING delta LOCATION '{path}'")
            spark.sql(f"CREATE TEMP VIEW {kind}_sql AS SELECT * FROM {kind}")
            frames["old"] = self.reader().load(str(path))
            frames["old"].createTempView(f"{kind}_view")
            if kind == "cached_table":
                spark.sql(f"CACHE TABLE {kind}")
            return frames["old"].cache() if kind == "cached_frame" else frames["old"]

        yield "at first", prepare
        for version, change in enumerate(("an append", "a new column", "a replacement"), 1):
            for file in list(held.glob(f"{version:020}.*")):
                file.rename(path / "_delta_log" / file.name)
            yield f"after {change}: the collected DataFrame", lambda: frames["old"]
            yield f"after {change}: a DataFrame derived from it", lambda: frames["old"].select("*")
            yield f"after {change}: its view", lambda: spark.table(f"{kind}_view")
            yield f"after {change}: the table", lambda: spark.table(kind)
            yield f"after {change}: a view in SQL", lambda: spark.table(f"{kind}_sql")
            yield f"after {change}: a new load", lambda: self.reader().load(str(path))
