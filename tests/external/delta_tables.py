"""The Delta tables that Spark writes for check_delta.py."""

import os
import re

FIRST_COMMIT_S = 1704067200  # 2024-01-01 00:00 UTC; each version is an hour later than the one before
# Delta refuses to travel back beyond this, which is a week by default.
RETENTION = "interval 2500 weeks"
RETENTION_KEY = "spark.databricks.delta.properties.defaults.deletedFileRetentionDuration"
LONG = "x" * 31
# A column's type and its values. In the table `types` two neighbours share a file, so every value is a bound.
TYPES = {
    "bool": ("boolean", "false|false|false|true|true|true"),
    "i8": ("tinyint", "-128|-1|0|1|2|127"),
    "i16": ("smallint", "-32768|-1|0|1|2|32767"),
    "i32": ("int", "-2147483648|-1|0|9|10|2147483647"),
    "i64": ("bigint", "-9223372036854775808|-1|0|9007199254740993|9007199254740995|9223372036854775807"),
    "f32": ("float", "-Infinity|-0.0|0.1|0.7|3.4028235E38|NaN"),
    "f64": ("double", "-1E300|-0.0|0.0|0.1|Infinity|NaN"),
    "small": ("decimal(5,2)", "-999.99|-0.01|0|0.1|10|999.99"),
    "big": ("decimal(38,18)", f"-1|0|1E-18|1.{'0' * 17}1|1.{'9' * 18}|{'9' * 20}.{'9' * 18}"),
    "text": ("string", f"|a b/c=%2F+:é|{LONG}aa|{LONG}a😀z|{LONG}\uffeez|{LONG}😀z"),
    "fixed": ("char(4)", "a|ab|abc|b|null|é"),
    "varying": ("varchar(3)", "a|a |abc|b|c|é"),
    "bytes": ("binary", "\x01|a|ab|b|c|é"),
    "day": ("date", "0001-01-01|1500-03-01|1582-10-04|1969-12-31|2024-02-29|9999-12-31"),
}
TIMES = "1500-03-01 01:02:03|1969-12-31 23:59:59.999999|2024-03-10 01:59:59.000001|2024-03-10 03:00:00.123999"
TIMES += "|2024-11-03 01:30:00|9999-12-30 00:00:00.999999"
TYPES |= {"ts": ("timestamp", TIMES), "ntz": ("timestamp_ntz", TIMES)}
WRITER_ZONE = "America/Los_Angeles"
# The old type, the new type, two values written before the change and one written after it.
WIDENINGS = [
    *(("tinyint", new, "-128|127|300") for new in ("smallint", "int", "bigint", "double", "decimal(12,2)")),
    *(("smallint", new, "-32768|32767|70000") for new in ("int", "bigint", "double", "decimal(10,0)")),
    *(("int", new, "-2147483648|16777217|5000000000") for new in ("bigint", "double", "decimal(22,4)")),
    ("bigint", "decimal(23,2)", "-9223372036854775808|9007199254740993|1E20"),
    ("float", "double", "0.1|0.7|0.3"),
    *(("decimal(5,2)", f"decimal({new})", "-0.01|999.99|1000.5") for new in ("7,2", "12,4", "38,18")),
    ("decimal(18,2)", "decimal(22,4)", "-0.01|9999999999999999.99|1E17"),
    ("decimal(20,2)", "decimal(38,10)", "-0.01|999999999999999999.99|1E20"),
    ("date", "timestamp_ntz", "1500-03-01|2024-02-29|2024-02-29 00:00:00.000001"),
]
VECTORS, FEED = "delta.enableDeletionVectors = true", "delta.enableChangeDataFeed = true"
STRUCT_STATS = "delta.checkpoint.writeStatsAsStruct = true, delta.checkpoint.writeStatsAsJson = false"


def literal(value, type_):
    if type_ == "timestamp":
        value += f" {WRITER_ZONE}"
    return f"'{value}'" if "char" in type_ else f"CAST('{value}' AS {type_})"


def all_types(clauses):
    columns = ", ".join(f"{name} {type_}" for name, (type_, _) in TYPES.items())
    values = [[literal(v, type_) for v in text.split("|")] + ["NULL"] for type_, text in TYPES.values()]
    rows = ", ".join(f"({i}, {', '.join(row)})" for i, row in enumerate(zip(*values, strict=True)))
    return f"""SET TIME ZONE '{WRITER_ZONE}'; CREATE TABLE $ (id int, {columns}) USING delta {clauses};
        SET spark.sql.files.maxRecordsPerFile=2; INSERT INTO $ SELECT /*+ COALESCE(1) */ * FROM VALUES {rows};
        RESET spark.sql.files.maxRecordsPerFile"""


def checkpointed(properties, setting):
    return f"""SET spark.databricks.delta.{setting};
        CREATE TABLE $ USING delta PARTITIONED BY (p) TBLPROPERTIES ({properties})
            AS SELECT id, id DIV 3 p FROM range(12);
        DELETE FROM $ WHERE id IN (0, 1, 2, 4); CHECKPOINT; DELETE FROM $ WHERE p = 3;
        RESET spark.databricks.delta.{setting.split("=")[0]}"""


def mapped(mode):
    def row(n):
        return f"({n}, {n}0, {n}00, ({n}, {n}1), array(({n}, {n}2)), map('k', ({n}, {n}3)), {n}4)"

    pair = "struct<x int, y int>"
    return f"""CREATE TABLE $ (p int, a int, b int, s {pair}, l array<{pair}>, m map<string, {pair}>, c int)
            USING delta PARTITIONED BY (p) TBLPROPERTIES (delta.columnMapping.mode = '{mode}', {FEED});
        INSERT INTO $ VALUES {row(1)}, {row(2)};
        ALTER TABLE $ RENAME COLUMN a TO t; ALTER TABLE $ RENAME COLUMN b TO a; ALTER TABLE $ RENAME COLUMN t TO b;
        ALTER TABLE $ RENAME COLUMN p TO `p, q.r`; ALTER TABLE $ RENAME COLUMN s.x TO z;
        ALTER TABLE $ DROP COLUMNS (c, s.y, l.element.y, m.value.y);
        ALTER TABLE $ ADD COLUMNS (c int, s.y int, l.element.y int, m.value.y int);
        INSERT INTO $ VALUES {row(3)}"""


def widened():
    def select(i):
        new = i == 2
        values = (f"{literal(w[2].split('|')[i], w[new])} c{n}" for n, w in enumerate(WIDENINGS))
        n, f = ("5000000000", "0.1d") if new else (i, "0.1f")
        return f"SELECT {i} id, {', '.join(values)}, named_struct('x', {n}) s, array({f}) l, map({n}, {f}) m, {n} p"

    return f"""CREATE TABLE $ USING delta PARTITIONED BY (p)
            TBLPROPERTIES (delta.enableTypeWidening = true, delta.feature.timestampNtz = 'supported', {FEED})
            AS {select(0)} UNION ALL {select(1)};
        CHECKPOINT; SET spark.databricks.delta.typeWidening.allowAutomaticWidening=always;
        INSERT WITH SCHEMA EVOLUTION INTO $ {select(2)}"""


PARTITIONED = f"PARTITIONED BY ({', '.join(TYPES)})"
# `$` is the table and `$name` another one. CHECKPOINT and CREATE GENERATED stand for calls of Delta's API.
TABLES = {
    "types": all_types(""),
    "types_struct": all_types(f"TBLPROPERTIES ({STRUCT_STATS}, delta.columnMapping.mode = 'name')") + "; CHECKPOINT",
    "partitions": all_types(PARTITIONED),
    "partitions_struct": all_types(f"{PARTITIONED} TBLPROPERTIES ({STRUCT_STATS})") + "; CHECKPOINT",
    "plain": """CREATE TABLE $ (id bigint, p int, v string) USING delta PARTITIONED BY (p)
            TBLPROPERTIES (team = 'a');
        INSERT INTO $ VALUES (1, 1, 'a'), (2, 2, 'b'); INSERT INTO $ VALUES (3, 1, 'c'), (4, NULL, 'd');
        DELETE FROM $ WHERE p = 1; RESTORE TABLE $ TO VERSION AS OF 1""",
    "declared": """CREATE TABLE $ (id int NOT NULL COMMENT 'key', s struct<x int NOT NULL COMMENT 'inner', c char(2)>,
            v varchar(5) DEFAULT 'none') USING delta COMMENT 'about' CLUSTER BY (id)
            TBLPROPERTIES (delta.feature.allowColumnDefaults = 'supported');
        INSERT INTO $ (id, s) VALUES (1, (1, 'a')), (2, (2, NULL)); ALTER TABLE $ ADD COLUMN late int AFTER id;
        ALTER TABLE $ ALTER COLUMN late SET DEFAULT 7; ALTER TABLE $ ADD CONSTRAINT positive CHECK (id > 0)""",
    "empty": "CREATE TABLE $ (id int) USING delta TBLPROPERTIES (team = 'a', delta.appendOnly = false)",
    "generated": "CREATE GENERATED; INSERT INTO $ (ts) VALUES (timestamp'2024-01-01 23:00'), (timestamp'2024-01-02')",
    "classic": checkpointed(VECTORS, "checkpoint.partSize=1000"),
    "multipart": checkpointed(STRUCT_STATS, "checkpoint.partSize=2"),
    "v2_json": checkpointed(f"delta.checkpointPolicy = 'v2', {VECTORS}", "checkpoint.partSize=2"),
    "v2_parquet": checkpointed("delta.checkpointPolicy = 'v2'", "checkpointV2.topLevelFileFormat=parquet"),
    "vectors": f"""SET parquet.block.row.count.limit=9000;
        CREATE TABLE $ USING delta TBLPROPERTIES ({VECTORS}, {FEED})
            AS SELECT id, id % 7 k, concat('v', id % 100) v, array(id, 1) l FROM range(0, 140000, 1, 2);
        RESET parquet.block.row.count.limit;
        DELETE FROM $ WHERE id < 9500 OR id BETWEEN 70000 AND 100000 AND id % 2 = 0 OR id > 139990;
        UPDATE $ SET v = 'new' WHERE id IN (17999, 18000, 65535, 65536); DELETE FROM $ WHERE id IN (9500, 69999)""",
    "by_name": mapped("name"),
    "by_id": mapped("id"),
    "widened": widened(),
    "variant": """CREATE TABLE $ USING delta AS SELECT id, parse_json(j) v, array(parse_json(j)) l
            FROM VALUES (1, '{"a":1,"b":[1.5,"x"]}'), (2, 'null'), (3, NULL), (4, '{"a":"é"}') t(id, j);
        ALTER TABLE $ SET TBLPROPERTIES (delta.enableVariantShredding = true);
        INSERT INTO $ SELECT id, parse_json(concat('{"a":', id, '}')), NULL FROM range(5, 9)""",
    "tracked": f"""CREATE TABLE $ USING delta TBLPROPERTIES (delta.enableRowTracking = true, {VECTORS})
            AS SELECT id, 0 v FROM range(8);
        UPDATE $ SET v = 1 WHERE id IN (1, 6); OPTIMIZE $; INSERT INTO $ VALUES (8, 0); CHECKPOINT""",
    "cloned": "CREATE TABLE $ SHALLOW CLONE $classic; INSERT INTO $ VALUES (20, 1)",
    "stamped": f"""CREATE TABLE $ USING delta AS SELECT * FROM range(2);
        ALTER TABLE $ SET TBLPROPERTIES (delta.enableInCommitTimestamps = true, {FEED}); INSERT INTO $ VALUES (2)""",
    "feed": f"""CREATE TABLE $ USING delta PARTITIONED BY (p) TBLPROPERTIES ({FEED})
            AS SELECT id, id % 2 p, 'a' v FROM range(6);
        UPDATE $ SET v = 'b' WHERE id = 1; DELETE FROM $ WHERE p = 0; ALTER TABLE $ ADD COLUMN w int;
        MERGE INTO $ t USING (SELECT id, 1 p, 'm' v, 1 w FROM range(3, 6)) s ON t.id = s.id
            WHEN MATCHED AND s.id = 3 THEN DELETE WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *;
        INSERT OVERWRITE $ VALUES (9, 9, 'o', 9)""",
    "feed_vectors": f"""CREATE TABLE $ USING delta TBLPROPERTIES ({FEED}, {VECTORS}) AS SELECT * FROM range(8);
        DELETE FROM $ WHERE id IN (1, 5); DELETE FROM $ WHERE id = 2 OR id > 3; RESTORE TABLE $ TO VERSION AS OF 1;
        OPTIMIZE $""",
    "evolving": """CREATE TABLE $ USING delta AS SELECT 1 id, 'a' v; INSERT INTO $ VALUES (2, 'b');
        INSERT WITH SCHEMA EVOLUTION INTO $ SELECT 3 id, 'c' v, 3 w; REPLACE TABLE $ USING delta AS SELECT 'd' id""",
}
CHECKPOINTED = ("classic", "multipart", "v2_json", "v2_parquet")


def expand(statement, root, table=None):
    return re.sub(r"\$(?!\.)(\w*)", lambda match: f"delta.`{root}/{match[1] or table}`", statement)


def create_generated(spark, path):
    api, session = spark._jvm.io.delta.tables.DeltaTable, spark._jsparkSession
    identity = api.columnBuilder(session, "id").dataType("bigint").generatedAlwaysAsIdentity(10, 5).build()
    day = api.columnBuilder(session, "day").dataType("date").generatedAlwaysAs("CAST(ts AS date)").build()
    table = api.create(session).location(path).addColumn(identity).addColumn("ts", "timestamp").addColumn(day)
    table.partitionedBy(spark._jvm.PythonUtils.toSeq(["day"])).execute()


def write(spark, root, name):
    logs, path = spark._jvm.org.apache.spark.sql.delta.DeltaLog, root / name
    if name not in ("declared", "empty"):
        spark.conf.set(RETENTION_KEY, RETENTION)
    for statement in map(str.strip, f"{TABLES[name]}; SET TIME ZONE 'UTC'; RESET {RETENTION_KEY}".split(";")):
        if statement == "CHECKPOINT":
            logs.forTable(spark._jsparkSession, str(path)).checkpoint()
        elif statement == "CREATE GENERATED":
            create_generated(spark, str(path))
        else:
            spark.sql(expand(statement, root, name)).collect()
    for commit in path.glob(f"_delta_log/{'?' * 20}.json"):
        os.utime(commit, (FIRST_COMMIT_S + 3600 * int(commit.stem),) * 2)
    if name in CHECKPOINTED:  # as the log's retention would, so that a reader needs the checkpoint
        for expired in path.glob(f"_delta_log/{0:020}.*"):
            expired.unlink()
    logs.clearCache()
