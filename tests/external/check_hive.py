#!/usr/bin/env python3
"""Hive's text formats against Spark with Hive support: the rows read from random lines, and the bytes written.

NULL DEFINED AS and skip.header.line.count are left out, because Spark ignores them. SEED=n picks other lines.
"""

import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

import real_spark

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
ZONE = "America/New_York"
PIPES = "ROW FORMAT DELIMITED FIELDS TERMINATED BY '|'"
NESTED = PIPES + " COLLECTION ITEMS TERMINATED BY ',' MAP KEYS TERMINATED BY ':'"
ESCAPED = PIPES + r" ESCAPED BY '\\' COLLECTION ITEMS TERMINATED BY ',' MAP KEYS TERMINATED BY ':'"
SERDE = "ROW FORMAT SERDE 'org.apache.hadoop.hive.serde2.{}' WITH SERDEPROPERTIES ({})"
TABS = SERDE.format("lazy.LazySimpleSerDe", "'serialization.null.format' = 'NA', 'field.delim' = '9'")
OPEN_CSV = SERDE.format("OpenCSVSerde", "'separatorChar' = ','")
OPEN_CSV_ESCAPED = SERDE.format("OpenCSVSerde", "'separatorChar' = ';', 'escapeChar' = '~'")
NUMBERS = ["0", "1", "27", "999", "2147483647", ".", ".", "-", "+", "e", " ", "d", "NaN", "Infinity", "x", "true"]
TIMES = ["2021-03-14", "1999-2-30", "1850-12-1", " ", " 02:30:00", " 1:2:3", " 24:00:61", ".5", ".123456789", "T", "0"]
PIECES = ["1", "2", "a", "é", "|", "|", ",", ",", ":", "\x04", "\\N", "\\", "n"]
CONTAINERS = "a ARRAY<STRING>, b MAP<STRING, ARRAY<INT>>, c STRUCT<x: STRING, y: ARRAY<STRING>>"
READS = [  # columns, clauses, what lines are made of, most pieces a line
    *[
        (f"a {t}", PIPES, NUMBERS, 4)
        for t in ("TINYINT", "INT", "BIGINT", "FLOAT", "DOUBLE", "DECIMAL(6,2)", "BOOLEAN")
    ],
    *[(f"a {t}", PIPES, TIMES, 3) for t in ("DATE", "TIMESTAMP")],
    ("a BINARY", PIPES, ["a", "Gk", "=", " ", "-", "/", "!"], 6),
    ("a VARCHAR(2), b VARCHAR(3)", PIPES, ["a", "é", " ", "|"], 8),
    (CONTAINERS, NESTED, PIECES, 14),
    (CONTAINERS, ESCAPED, PIECES, 14),
    ("a STRING, b INT, c STRING", OPEN_CSV, ["a", " ", ",", ",", '"x"', '""', '"p,q"', '"r""s"', '"t\\"u"', "\\v"], 6),
    ("a STRING, b STRING", OPEN_CSV_ESCAPED, ["a", ";", '"x;y"', '"t~"u"', "\\"], 5),
]
SCALARS = r"""1Y, -5L, 1e-7, 1.5F, double('NaN'), 0.0000000100, 100.00, true, DATE'0001-01-01', X'00ff41', NULL, '',
    TIMESTAMP'2021-03-14 03:30:00.120', TIMESTAMP'1850-01-01 00:00:00', 'b,c:d\\e\u0004fg"'"""
# Beside other columns it is refused, unless its delimiter and line break are escaped.
BREAKING = r"""'a|b,c:d\\e\u0004f\ng"'"""
LISTS = (
    "array(1, NULL), map('k', array('x,', 'y')), struct(1, map(2, struct(3, array(4, 5)))), array(array(1), array())"
)
STRINGS = r"""'a"b', string(NULL), '', 'c\\d~e;'"""
WRITES = [
    *[(clauses, values) for clauses in ("", NESTED, ESCAPED, TABS) for values in (SCALARS, LISTS, BREAKING)],
    (ESCAPED, "1, 'a|b'"),
    (
        SERDE.format("lazy.LazySimpleSerDe", "'escape.delim' = '~', 'serialization.escape.crlf' = 'true'"),
        f"{SCALARS}, {BREAKING}",
    ),
    (OPEN_CSV, STRINGS),
    (OPEN_CSV_ESCAPED, STRINGS),
]


def sparkc(directory, *statements):
    command = [SPARKC, "sql", "-S", "-c", f"spark.sql.session.timeZone={ZONE}", "-c", "spark.ui.enabled=false"]
    done = subprocess.run(
        [*command, "-e", ";".join(statements)], capture_output=True, text=True, cwd=directory, timeout=120, check=False
    )
    return done.stdout.splitlines() if done.returncode == 0 else [done.stderr]


def written(directory):
    return b"".join(p.read_bytes() for p in sorted(directory.glob("part-*")))


def check_read(spark, directory, case, rng):
    columns, clauses, pieces, most = case
    lines = sorted({"".join(rng.choices(pieces, k=rng.randint(0, most))) for _ in range(1500)})
    directory.mkdir()
    (directory / "lines").write_text("".join(line + "\n" for line in lines))
    create = f"CREATE EXTERNAL TABLE {directory.name} ({columns}) {clauses} LOCATION '{directory}'"
    values = ", ".join(
        f"string({name})" if name != "a" or "BINARY" not in columns else "hex(a)" for name in names(columns)
    )
    query = f"SELECT to_json(array({values})) FROM {directory.name}"
    spark.sql(create)
    want = [row[0] for row in spark.sql(query).collect()]
    got = sparkc(directory.parent, create, query)
    if len(got) != len(want):
        return [f"{len(got)} rows, not {len(want)}: {got[:1]}"]
    return [f"{line!r}: {g}, not {w}" for line, g, w in zip(lines, got, want, strict=True) if g != w]


def names(columns):
    return [name for name in "abc" if columns.startswith(f"{name} ") or f", {name} " in columns]


def check_write(spark, directory, case):
    clauses, values = case
    spark.sql(f"INSERT OVERWRITE LOCAL DIRECTORY '{directory}/spark' {clauses} SELECT * FROM VALUES ({values})")
    said = sparkc(directory, f"INSERT OVERWRITE LOCAL DIRECTORY 'ours' {clauses} SELECT * FROM VALUES ({values})")
    got, want = written(directory / "ours"), written(directory / "spark")
    return [] if got == want and want else [f"{got!r}, not {want!r} {said}"]


def check_show_create(spark, directory, name, clauses):
    """Each engine takes the statement that the other prints, and then reads the other's files."""
    create = f"CREATE EXTERNAL TABLE {name} (a STRING, b STRING) {clauses} LOCATION '{directory / name}'"
    insert, show = f"INSERT INTO {name} VALUES ('x|', 'y')", f"SHOW CREATE TABLE {name} AS SERDE"
    spark.sql("\n".join(sparkc(directory, create, insert, show)))
    spark.sql(insert)
    want = ["\t".join(row) for row in spark.sql(f"SELECT * FROM {name}").collect()]
    got = sparkc(directory, spark.sql(show).first()[0], f"SELECT * FROM {name}")
    return [] if got == want == ["x|\ty"] * 2 else [f"{got}, not {want}"]


def main():
    rng = random.Random(int(os.environ.get("SEED", "1")))
    results = []
    os.environ["TZ"] = ZONE  # Hive's SerDes go by the JVM's zone
    with tempfile.TemporaryDirectory() as scratch:
        root = Path(scratch)
        os.chdir(root)
        spark = real_spark.start(root, {"spark.sql.session.timeZone": ZONE}, hive=True)
        try:
            for i, case in enumerate(READS):
                results.append((f"read {i}: {case[0]}", check_read(spark, root / f"r{i}", case, rng)))
            for i, case in enumerate(WRITES):
                results.append((f"write {i}: {case[0]}", check_write(spark, root, case)))
            for i, clauses in enumerate(
                [ESCAPED, "STORED AS TEXTFILE", OPEN_CSV, "STORED AS PARQUET", "STORED AS AVRO"]
            ):
                results.append((f"SHOW CREATE TABLE: {clauses}", check_show_create(spark, root, f"s{i}", clauses)))
        finally:
            spark.stop()
            for name, wrong in results:
                print(f"not ok {name}: {len(wrong)} differ\n  " + "\n  ".join(wrong[:8]) if wrong else f"ok {name}")
    return any(wrong for _, wrong in results)


sys.exit(main())
