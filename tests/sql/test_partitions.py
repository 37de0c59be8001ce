#!/usr/bin/env python3
"""Partition lists and locations, what a statement may delete, and the types of discovered partition columns."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from warehouse import Application, Warehouse

# statement [| rows or error class]; @ is the test's directory.
SCRIPTS = {
    "an external table keeps its files": """
        CREATE TABLE e (v INT, k INT) USING parquet PARTITIONED BY (k) LOCATION '@/e'
        INSERT INTO e VALUES (1, 1), (2, 2)
        ALTER TABLE e DROP PARTITION (k = 2)
        ALTER TABLE e PARTITION (k = 1) RENAME TO PARTITION (k = 3)
        INSERT INTO e VALUES (4, 3)
        SELECT * FROM e ORDER BY v | 1,3;4,3
        SELECT * FROM parquet.`@/e` ORDER BY v | 1,1;2,2;4,1
        INSERT OVERWRITE e PARTITION (k = 1) VALUES (5) | INVALID_PARTITION_LOCATION
        INSERT INTO e VALUES (5, 1) | INVALID_PARTITION_LOCATION
        INSERT OVERWRITE DIRECTORY '@/e/backup' USING parquet SELECT 9 AS v
        MSCK REPAIR TABLE e
        SELECT * FROM e ORDER BY v | 1,3;2,2;4,3
        ALTER TABLE e SET LOCATION '@/e2'
        INSERT INTO e VALUES (6, 6)
        SELECT count(*) FROM e | 4
        SELECT * FROM parquet.`@/e2` | 6,6""",
    "a managed table's partitions move and go with it": """
        CREATE TABLE m (v INT, a INT, b STRING) USING parquet PARTITIONED BY (a, b)
        INSERT INTO m PARTITION (a = 1, b = 'empty') SELECT 1 WHERE false
        ALTER TABLE m ADD PARTITION (a = 2, b = 'x/y') LOCATION '@/far'
        ALTER TABLE m ADD PARTITION (a = 3, b = 'x') LOCATION '@' | INVALID_PARTITION_LOCATION
        ALTER TABLE m ADD PARTITION (a = 3, b = 'x') PARTITION (a = 1, b = 'empty') | PARTITIONS_ALREADY_EXIST
        INSERT INTO m VALUES (1, 2, 'x/y'), (2, 1, 'z')
        SHOW PARTITIONS m | a=1/b=empty;a=1/b=z;a=2/b=x%2Fy
        SELECT * FROM m WHERE b = 'x/y' | 1,2,x/y
        SELECT * FROM parquet.`@/far` | 1
        INSERT OVERWRITE m PARTITION (a = 1, b) VALUES (3, 'w')
        ALTER TABLE m RENAME TO n
        ALTER TABLE n PARTITION (a = 1, b = 'w') RENAME TO PARTITION (a = 5, b = 'w')
        SELECT * FROM n ORDER BY v | 1,2,x/y;3,5,w
        TRUNCATE TABLE n PARTITION (b = 'w')
        SHOW PARTITIONS n | a=2/b=x%2Fy;a=5/b=w
        SELECT v FROM n | 1
        DROP TABLE n
        SELECT * FROM parquet.`@/far` | PATH_NOT_FOUND""",
    "an overwrite keeps other partitions where Spark does": """
        CREATE TABLE h (v INT) PARTITIONED BY (k INT) STORED AS PARQUET
        CREATE TABLE o (v INT, k INT) USING parquet OPTIONS (partitionOverwriteMode 'dynamic') PARTITIONED BY (k)
        INSERT INTO h VALUES (1, 1), (2, 2)
        INSERT OVERWRITE h PARTITION (k) SELECT v + 10, k FROM h WHERE k = 2
        INSERT INTO o SELECT * FROM h
        INSERT OVERWRITE o VALUES (3, 1)
        SELECT * FROM o ORDER BY k | 3,1;12,2
        CREATE TABLE copy LIKE o
        INSERT INTO copy VALUES (1, 1), (2, 2)
        INSERT OVERWRITE copy VALUES (3, 1)
        SELECT * FROM copy ORDER BY k | 3,1;2,2""",
    "CREATE TABLE LIKE keeps the options of the files": """
        CREATE TABLE c (a INT, b INT) USING csv OPTIONS (sep ':', header 'true')
        CREATE TABLE d LIKE c LOCATION '@/d'
        INSERT INTO d VALUES (1, 2)
        SELECT * FROM text.`@/d` ORDER BY 1 | 1:2;a:b""",
    "CREATE TABLE AS SELECT never adds to existing files": """
        INSERT OVERWRITE DIRECTORY '@/r' USING parquet SELECT 1 AS v
        CREATE TABLE r USING parquet LOCATION '@/r' AS SELECT 2 AS v | _LEGACY_ERROR_TEMP_1245
        SET spark.sql.legacy.allowNonEmptyLocationInCTAS=true | spark.sql.legacy.allowNonEmptyLocationInCTAS,true
        CREATE TABLE r USING parquet LOCATION '@/r' AS SELECT 2 AS v
        SELECT * FROM r | 2""",
    "views and declared schemas follow the directories": """
        CREATE TABLE flat (v INT) USING json LOCATION '@/z'
        INSERT OVERWRITE DIRECTORY '@/z/k=1' USING json SELECT 1 AS v
        CREATE TEMPORARY VIEW z USING json OPTIONS (path '@/z')
        CREATE TEMPORARY VIEW y (v INT) USING json OPTIONS (path '@/z')
        INSERT INTO z VALUES (2, 2)
        INSERT INTO y VALUES (3, 3)
        INSERT INTO flat VALUES (4) | INVALID_ARGUMENT
        SELECT * FROM y ORDER BY v | 1,1;2,2;3,3""",
    "a mistaken PARTITION clause removes nothing": """
        CREATE TABLE w (v INT, a INT, b STRING) USING parquet PARTITIONED BY (a, b)
        INSERT INTO w VALUES (1, 1, 'x'), (2, 3, NULL)
        ALTER TABLE w DROP PARTITION a = 1 | PARSE_SYNTAX_ERROR
        ALTER TABLE w ADD PARTITION | PARSE_SYNTAX_ERROR
        ALTER TABLE w DROP PARTITION (a) | INVALID_SQL_SYNTAX.EMPTY_PARTITION_VALUE
        TRUNCATE TABLE w PARTITION (a) | INVALID_SQL_SYNTAX.EMPTY_PARTITION_VALUE
        SHOW PARTITIONS w PARTITION (a) | INVALID_SQL_SYNTAX.EMPTY_PARTITION_VALUE
        ALTER TABLE w DROP PARTITION (b = '') | _LEGACY_ERROR_TEMP_1076
        ALTER TABLE w DROP PARTITION (a = 3, b = '') | _LEGACY_ERROR_TEMP_1076
        ALTER TABLE w ADD PARTITION (a = 7, b = '') | _LEGACY_ERROR_TEMP_1076
        TRUNCATE TABLE w PARTITION (b = '') | _LEGACY_ERROR_TEMP_1076
        ALTER TABLE w DROP PARTITION (a = 3.5) | CAST_INVALID_INPUT
        INSERT OVERWRITE w PARTITION (a = 1.5, b = 'x') VALUES (5) | CAST_INVALID_INPUT
        INSERT INTO w PARTITION (a = 1.5, b) VALUES (5, 'q') | CAST_INVALID_INPUT
        SELECT v FROM w ORDER BY v | 1;2
        SHOW PARTITIONS w PARTITION (b = '__HIVE_DEFAULT_PARTITION__') | a=3/b=__HIVE_DEFAULT_PARTITION__
        ALTER TABLE w DROP PARTITION (b = NULL)
        SELECT v FROM w | 1
        SET spark.sql.storeAssignmentPolicy=LEGACY | spark.sql.storeAssignmentPolicy,LEGACY
        INSERT INTO w PARTITION (a = 1.5, b = 's') VALUES (7)
        SHOW PARTITIONS w | a=1/b=s;a=1/b=x""",
    "a table never only seems to be external": """
        CREATE TABLE t (v INT) TBLPROPERTIES ('EXTERNAL' = 'TRUE') | UNSUPPORTED_FEATURE.SET_TABLE_PROPERTY
        CREATE TABLE t (v INT) USING parquet LOCATION '' | INVALID_EMPTY_LOCATION
        CREATE TABLE t (v INT) USING parquet OPTIONS (path '') | INVALID_EMPTY_LOCATION
        CREATE TABLE t (v INT) STORED AS PARQUET
        ALTER TABLE t SET TBLPROPERTIES ('EXTERNAL' = 'TRUE') | UNSUPPORTED_FEATURE.SET_TABLE_PROPERTY""",
    "a table keeps one spelling of small decimals": """
        CREATE TABLE plain (v INT, k DECIMAL(20, 10)) USING parquet PARTITIONED BY (k)
        INSERT INTO plain VALUES (1, 0)
        SET spark.sql.ansi.enabled=false | spark.sql.ansi.enabled,false
        INSERT OVERWRITE plain PARTITION (k = 0) VALUES (2)
        SHOW PARTITIONS plain | k=0.0000000000
        CREATE TABLE d (v INT, k DECIMAL(20, 10), s STRING) USING parquet PARTITIONED BY (k, s)
        INSERT INTO d VALUES (1, 0.0000001, 'a/b'), (2, 0, NULL), (3, 0.000001, 'c'), (4, -0.00000012, 'c')
        ALTER TABLE d ADD PARTITION (k = 0.0000000003, s = 'c')
        ALTER TABLE d DROP PARTITION (k = 0.0000001)
        SET spark.sql.ansi.enabled=true | spark.sql.ansi.enabled,true
        INSERT OVERWRITE d PARTITION (k = 0, s) VALUES (5, 'a/b')
        SHOW PARTITIONS d | k=-1.200E-7/s=c;k=0.0000010000/s=c;k=0E-10/s=a%2Fb;k=3E-10/s=c
        SELECT v, string(k) FROM d WHERE k <= 0 ORDER BY v | 4,-0.0000001200;5,0.0000000000""",
    "DROP DATABASE leaves an external table's files in its directory": """
        CREATE DATABASE d
        CREATE TABLE d.x USING parquet LOCATION '@/warehouse/d.db/kept' AS SELECT 1 AS v
        DROP DATABASE d CASCADE
        SELECT * FROM parquet.`@/warehouse/d.db/kept` | 1""",
}
# Spark 4.3's types for these directory names.
TYPES = {
    "int": ["007", "+5", "20200101"],
    "decimal(4,0)": ["1e3"],
    "double": ["1.50", "1d", " 5", "NaN", "Infinity", "1e-3", "1e400"],
    "date": ["2020-01-01"],
    "timestamp": ["2020-01-01 10%3A00%3A00", "2020-01-01 10%3A00%3A00.5"],
    "time(6)": ["10%3A00%3A00"],
    "string": [
        "2020-01-01T10",
        "2020-1-1",
        "2020-01-01 10%3A00",
        "2020-01-01T10%3A00%3A00",
        "2020-02-30",
        "nan",
        "inf",
    ],
}


def script(w, a, text):
    for line in text.strip().replace("@", str(w.root)).splitlines():
        statement, _, want = line.strip().partition(" | ")
        got = a.sql(statement)
        got = got if isinstance(got, str) else ";".join(",".join(map(str, row)) for row in got)
        if got != want:
            yield f"{statement}: expected {want!r}, got {got!r}"


def types(w, a):
    for i, (want, value) in enumerate((want, value) for want, values in TYPES.items() for value in values):
        a.sql(f"INSERT OVERWRITE DIRECTORY '{w.root}/p{i}/k={value}' USING parquet SELECT 1 AS v")
        if (got := a.sql(f"SELECT typeof(k), k IS NULL FROM parquet.`{w.root}/p{i}`")) != [(want, False)]:
            yield f"{value}: expected {want}, got {got}"


def unregistered(w, a):
    a.sql(f"INSERT OVERWRITE DIRECTORY '{w.root}/land/k=1' USING parquet SELECT 1 AS v")
    a.sql(f"CREATE TABLE land (v INT, k INT) USING parquet PARTITIONED BY (k) LOCATION '{w.root}/land'")
    rows, warnings = a.sql("SELECT * FROM land"), a.warnings()
    if rows or len(warnings) != 1 or "MSCK REPAIR TABLE" not in warnings[0]:
        yield f"{rows}, {warnings}"


def main():
    failed = False
    tests = {name: lambda w, a, text=text: script(w, a, text) for name, text in SCRIPTS.items()}
    tests |= {"partition values are typed as in Spark": types, "unregistered directories warn once": unregistered}
    for name, test in tests.items():
        with Warehouse() as w, Application(w) as a:
            problems = list(test(w, a))
        failed |= bool(problems)
        print(f"not ok {name}:" if problems else f"ok {name}", *problems, sep="\n  ")
    return failed


sys.exit(main())
