#!/usr/bin/env python3
"""CHAR and VARCHAR columns: padding on read, length checks on write, and the settings that change them."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, usual_master

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()

# Files written as STRING and read as CHAR, as if they came from another program.
SETUP = """
CREATE TABLE raw (s STRING, n STRUCT<c: STRING, i: INT>, a ARRAY<STRUCT<l: ARRAY<STRING>>>, m MAP<STRING, STRING>)
    USING parquet LOCATION '{0}/data';
INSERT INTO raw VALUES ('é', struct('x', 1), array(struct(array('y', NULL)), NULL), map('k', 'v')),
    ('longer', NULL, NULL, NULL);
CREATE TABLE t (s CHAR(4), n STRUCT<c: CHAR(2), i: INT>, a ARRAY<STRUCT<l: ARRAY<CHAR(3)>>>, m MAP<CHAR(2), CHAR(3)>)
    USING parquet LOCATION '{0}/data';
CREATE TABLE w (c CHAR(2), v VARCHAR(2), a ARRAY<VARCHAR(2)>, n STRUCT<c: CHAR(2)>) USING parquet;
"""
TOO_LONG = "!EXCEED_LIMIT_LENGTH"
UNPADDED = "spark.sql.readSideCharPadding=false"
AS_STRING = "spark.sql.legacy.charVarcharAsString=true"
AS_VARCHAR = "spark.sql.charAsVarchar=true"
PARTITIONED = "CREATE TABLE p (i INT, c CHAR(3)) USING parquet PARTITIONED BY (c);"

# (setting, script, its output with | for tabs and ; for line ends, or ! and an error class)
CASES = [
    (None, "SELECT concat(s, '.') FROM t", "é   .;longer."),
    (None, "SELECT n, a, m FROM t", '{"c":"x ","i":1}|[{"l":["y  ",null]},null]|{"k ":"v  "};NULL|NULL|NULL'),
    (None, "SELECT n.i FROM t WHERE s = 'é' AND s = 'é     ' AND s IN ('é ', 'z') AND n.c = 'x '", "1"),
    (
        None,
        "CREATE TABLE u (a ARRAY<ARRAY<CHAR(13)>>);"
        "INSERT INTO u SELECT array(array(s), array('z')) FROM raw WHERE n.i = 1; TABLE u",
        '[["é            "],["z            "]]',
    ),
    (None, "CREATE VIEW v AS SELECT s FROM t; SELECT length(s) FROM v", "4;6"),
    (None, "SELECT length(s), _metadata.file_size > 0 FROM t", "4|true;6|true"),
    (None, "CREATE TABLE u AS SELECT s FROM t WHERE n.i = 1; DESCRIBE u", "s|char(4)|"),
    (None, PARTITIONED + "INSERT INTO p VALUES (1, 'a'), (2, 'b'); SELECT i, length(c) FROM p WHERE c = 'b'", "2|3"),
    (None, PARTITIONED + "INSERT INTO p PARTITION (c = 'four') VALUES (1)", TOO_LONG),
    (UNPADDED, "SELECT length(s), s = 'é', s = 'é   ', s IN ('é', 'z'), n.c FROM t LIMIT 1", "1|true|true|true|x"),
    (AS_STRING, "SELECT length(s), s = 'é', s = 'é   ', n.c FROM t LIMIT 1", "1|true|false|x"),
    (
        AS_STRING,
        "INSERT INTO w VALUES ('a', 'long', array('long'), struct('long')); SELECT * FROM w",
        'a|long|["long"]|{"c":"long"}',
    ),
    (AS_VARCHAR, "CREATE TABLE u (a ARRAY<CHAR(2)>); DESCRIBE u", "a|array<varchar(2)>|"),
    (AS_VARCHAR, "CREATE TABLE u AS SELECT s FROM t WHERE n.i = 1; DESCRIBE u", "s|varchar(4)|"),
    (AS_VARCHAR, "SELECT length(s) FROM t", "4;6"),
    (AS_VARCHAR, "ALTER TABLE w ADD COLUMNS (z CHAR(3)); INSERT INTO w (z) VALUES ('a'); SELECT length(z) FROM w", "1"),
    ("spark.sql.storeAssignmentPolicy=LEGACY", "INSERT INTO w (v) VALUES (123)", TOO_LONG),
    ("spark.sql.storeAssignmentPolicy=LEGACY", "INSERT INTO w (a) VALUES (array(123))", TOO_LONG),
]
for policy in ("ANSI", "LEGACY", "STRICT"):
    assignment = f"spark.sql.storeAssignmentPolicy={policy}"
    fitting = "INSERT INTO w VALUES ('a', 'bc  ', array('d   '), named_struct('c', 'e')); SELECT * FROM w"
    CASES.append((assignment, fitting, 'a |bc|["d "]|{"c":"e "}'))
    for column, value in {"c": "'abc'", "v": "'a c'", "a": "array('abc')", "n": "named_struct('c', 'abc')"}.items():
        CASES.append((assignment, f"INSERT INTO w ({column}) SELECT {value}", TOO_LONG))


def answer(setting, script):
    with tempfile.TemporaryDirectory(prefix="sc-char-") as directory:
        text = SETUP.format(directory) + (f"SET {setting};" if setting else "") + script
        command = [
            BUILD / "sparkc",
            "sql",
            "-S",
            "--master",
            usual_master(1),
            "--conf",
            "spark.ui.enabled=false",
            "-e",
            text,
        ]
        done = subprocess.run(command, capture_output=True, text=True, cwd=directory, timeout=WAIT_S, check=False)
    if done.returncode:
        return "!" + done.stderr.partition("[")[2].partition("]")[0]
    lines = done.stdout.splitlines()[bool(setting) :]
    if "DESCRIBE" in script:
        lines = [line.replace(" ", "") for line in lines]
    return ";".join(lines).replace("\t", "|")


def main():
    failures = 0
    for setting, script, want in CASES:
        got = answer(setting, script)
        failures += got != want
        name = f"{setting or 'default'}: {script}"
        print(f"ok {name}" if got == want else f"not ok {name}: {got!r} instead of {want!r}")
    return int(failures > 0)


sys.exit(main())
