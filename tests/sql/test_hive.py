#!/usr/bin/env python3
"""Hive's spellings: text tables, SerDes, exports, LOAD DATA, ADD FILE, and the class names of formats."""

import gzip
import os
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
PIPES = "ROW FORMAT DELIMITED FIELDS TERMINATED BY '|'"
NESTED = PIPES + " COLLECTION ITEMS TERMINATED BY ',' MAP KEYS TERMINATED BY ':'"
OPEN_CSV = "ROW FORMAT SERDE 'org.apache.hadoop.hive.serde2.OpenCSVSerde'"
JSON = "ROW FORMAT SERDE 'org.apache.hive.hcatalog.data.JsonSerDe'"
TESTS = []


def test(function):
    TESTS.append(function)
    return function


def run(script, *options):
    settings = ["spark.sql.catalogImplementation=hive", "spark.ui.enabled=false", "spark.sql.session.timeZone=UTC"]
    command = [SPARKC, "sql", "-S", *[word for s in settings for word in ("-c", s)], *options, "-e", script]
    return subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)


def rows(script, *options):
    done = run(script, *options)
    assert done.returncode == 0, done.stderr
    return done.stdout.replace("\t", " ").splitlines()


def same(got, want):
    assert got == want, f"got {got!r}, want {want!r}"


def fails(script, text):
    done = run(script)
    assert done.returncode == 1 and text in done.stderr, f"{script}: {done.stderr}"


def put(path, data):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_bytes(data)


def data_files(directory):
    return sorted(p for p in Path(directory).rglob("*") if p.is_file() and p.name[0] not in "._")


def written(directory):
    return b"".join(p.read_bytes() for p in data_files(directory))


def read(columns, clauses, data, query="SELECT * FROM t", name="f"):
    directory = tempfile.mkdtemp(dir=".")
    put(f"{directory}/{name}", data)
    return rows(
        f"DROP TABLE IF EXISTS t; CREATE EXTERNAL TABLE t ({columns}) {clauses} LOCATION '{directory}'; {query}"
    )


@test
def values_that_do_not_parse_are_null():
    cases = {
        "TINYINT": {"+7": "7", "7.9": "7", "-.5": "0", " 7": "NULL", "7e1": "NULL", "200": "NULL", "": "NULL"},
        "DOUBLE": {" 2.5 ": "2.5", "1e3": "1000.0", "-Infinity": "-Infinity", "inf": "NULL", "nan": "NULL"},
        "DECIMAL(4,1)": {"1.25": "1.3", "1e2": "100.0", "1,0": "NULL", "1000": "NULL"},
        "VARCHAR(2)": {"a": "a", "éèê": "éè"},
        "BOOLEAN": {"TRUE": "true", "false": "false", "1": "NULL", "t": "NULL"},
        "DATE": {"2021-3-4": "2021-03-04", "2021-02-29": "2021-03-01", "2021-03-04 01:00:00": "NULL", "2021": "NULL"},
        "TIMESTAMP": {
            "2021-03-04 5:6:7.5": "2021-03-04 05:06:07.5",
            "2021-03-04": "NULL",
            "2021-03-04T05:06:07": "NULL",
        },
        "BINARY": {"c3Bhcms=": "spark", "c3Bhcms": "spark", "not base64!": "not base64!"},
    }
    for column, values in cases.items():
        same(read(f"v {column}", PIPES, "".join(v + "\n" for v in values).encode()), list(values.values()))


@test
def short_and_long_lines():
    data = b"a|1|x|surplus\r\nb\n\n\\N|2|\xff"
    same(read("s STRING, n INT, t STRING", PIPES, data), ["a 1 x", "b NULL NULL", " NULL NULL", "NULL 2 \ufffd"])
    same(read("s STRING, n INT, t STRING", PIPES, data, "SELECT t FROM t WHERE n = 1"), ["x"])
    same(read("s STRING", PIPES, data, "SELECT count(*) FROM t"), ["4"])
    rest = PIPES + " TBLPROPERTIES ('serialization.last.column.takes.rest' = 'true')"
    same(read("a STRING, b STRING", rest, b"1|2|3", "SELECT * FROM t; SELECT a FROM t"), ["1 2|3", "1"])


@test
def nested_values():
    columns = "a ARRAY<INT>, m MAP<INT, STRING>, s STRUCT<x: INT, y: ARRAY<STRING>>"
    got = read(columns, NESTED, b"1,x,|1:a,01:b,z:c,2|5,p:q\n||\n\\N")
    same(got, ['[1,null,null] {1:"a",2:null} {"x":5,"y":["p","q"]}', '[] {} {"x":null,"y":null}', "NULL NULL NULL"])


@test
def escapes_null_text_and_encoding():
    clauses = PIPES + r" ESCAPED BY '\\' NULL DEFINED AS '-'"
    same(read("a STRING, b STRING", clauses, b"x\\|y|-\n\\-|\\\\"), ["x|y NULL", "- \\"])
    latin = PIPES + " TBLPROPERTIES ('serialization.encoding' = 'ISO-8859-1')"
    same(read("a STRING", latin, b"caf\xe9"), ["café"])
    same(read("a INT, b INT", "ROW FORMAT DELIMITED FIELDS TERMINATED BY '-2'", b"1\xfe2"), ["1 2"])


@test
def header_and_footer_lines_in_large_and_compressed_files():
    n = 180000  # more than one split
    data = b"0|head\n" + b"".join(b"%d|%s\n" % (i, b"x" * 90) for i in range(1, n + 1))
    query = "SELECT count(*), min(a), max(a) FROM t"
    header = PIPES + " TBLPROPERTIES ('skip.header.line.count' = '1')"
    both = PIPES + " TBLPROPERTIES ('skip.header.line.count' = '2', 'skip.footer.line.count' = '3')"
    same(read("a INT", header, data, query), [f"{n} 1 {n}"])
    same(read("a INT", both, data, query), [f"{n - 4} 2 {n - 3}"])
    same(read("a INT", header, gzip.compress(b"0\n1\n2\n"), query, "f.gz"), ["2 1 2"])
    same(read("a INT", both, b"1\n2\n3\n", query), ["0 NULL NULL"])
    same(rows(f"CREATE TABLE w (a INT) {both}; INSERT INTO w VALUES (1); SELECT * FROM w"), ["1"])
    same(rows("ALTER TABLE w SET TBLPROPERTIES ('skip.footer.line.count' = '2'); SELECT count(*) FROM w"), ["2"])


@test
def written_bytes():
    values = "1e10, 2.50, true, DATE'2021-03-04', TIMESTAMP'2021-03-04 05:06:07.80', X'00ff', NULL, ''"
    rows(f"INSERT OVERWRITE DIRECTORY 'a' SELECT {values}")
    same(written("a"), b"1.0E10\x012.50\x01true\x012021-03-04\x012021-03-04 05:06:07.8\x01AP8=\x01\\N\x01\n")
    rows(f"INSERT OVERWRITE LOCAL DIRECTORY 'a' {NESTED} SELECT array(1, NULL), map('k', array(1, 2)), struct(1, 'x')")
    same(written("a"), b"1,\\N|k:1\x042|1,x\n")
    rows(rf"INSERT OVERWRITE DIRECTORY 'a' {PIPES} ESCAPED BY '\\' NULL DEFINED AS 'NA' SELECT 'a|b\\', NULL")
    same(written("a"), b"a\\|b\\\\|NA\n")
    codec = "mapreduce.output.fileoutputformat.compress.codec = org.apache.hadoop.io.compress.GzipCodec"
    rows(f"SET hive.exec.compress.output = true; SET {codec}; INSERT OVERWRITE DIRECTORY 'a' SELECT 1")
    same((gzip.decompress(written("a")), data_files("a")[0].suffix), (b"1\n", ".gz"))
    fails("INSERT OVERWRITE DIRECTORY 'a' SELECT INTERVAL 1 DAY", "UNSUPPORTED_DATA_TYPE_FOR_DATASOURCE")
    fails("INSERT OVERWRITE DIRECTORY 'a' SELECT " + "array(" * 8 + "1" + ")" * 8, "extend.nesting.levels")


@test
def open_csv():
    data = b'"a,b","c""d","e\\"f"\n1,,\n\n'
    same(read("a INT, b STRING, c STRING", OPEN_CSV, data), ['a,b c"d e"f', "1  ", "NULL NULL NULL"])
    semicolons = OPEN_CSV + " WITH SERDEPROPERTIES ('separatorChar' = ';', 'quoteChar' = '~')"
    same(read("a STRING, b STRING", semicolons, b"~x;y~;z"), ["x;y z"])
    rows(f"CREATE TABLE w (a STRING, b STRING, c INT) {OPEN_CSV}; INSERT INTO w VALUES ('x\"y', NULL, 1)")
    same(written("spark-warehouse/w"), b'"x""y",,"1"\n')
    put("spark-warehouse/w/broken", b'"open\n')
    fails("SELECT * FROM w", "inside quotes")


@test
def json_serde():
    same(read("a INT, t TIMESTAMP", JSON, b'{"a": 1, "t": "2021-03-04 05:06:07"}'), ["1 2021-03-04 05:06:07"])
    same(read("userid INT, b INT", JSON, b'{"userId": 1, "x": 0, "B": 2}'), ["1 2"])
    same(read("userid INT, b INT", JSON, b"""{'userId': 1, "B": 2, "x": 0}"""), ["1 2"])  # off the fast path
    run(f"CREATE TABLE w (a INT, b INT) {JSON}; INSERT INTO w VALUES (1, NULL)")
    same(written("spark-warehouse/w"), b'{"a":1,"b":null}\n')


@test
def subdirectories_are_read_on_request():
    for path, value in (
        ("flat/top", b"1"),
        ("flat/2024/k=v/a", b"2"),
        ("parts/p=1/top", b"1"),
        ("parts/p=1/sub/a", b"2"),
    ):
        put(path, value + b"\n")
    put("parts/p=1/_hidden/a", b"3\n")
    rows(
        "CREATE EXTERNAL TABLE parts (n INT) PARTITIONED BY (p INT) STORED AS TEXTFILE LOCATION 'parts';"
        "MSCK REPAIR TABLE parts"
    )
    done = run("SELECT n FROM parts")
    assert done.returncode == 1 and "input.dir.recursive" in done.stderr, done
    rows("CREATE EXTERNAL TABLE flat (n INT) STORED AS TEXTFILE LOCATION 'flat'")
    queries = "SELECT sum(n) FROM flat; SELECT sum(n) FROM parts"
    for key in ("mapred.input.dir.recursive", "spark.hadoop.mapreduce.input.fileinputformat.input.dir.recursive"):
        same(rows(queries, "-c", f"{key}=true"), ["3", "3"])
    overwrites = "INSERT OVERWRITE flat VALUES (7); INSERT OVERWRITE parts PARTITION (p = 1) VALUES (8)"
    same(rows(f"SET mapred.input.dir.recursive=true; {overwrites}; {queries}")[1:], ["7", "8"])


@test
def show_create_table_round_trips():
    forms = [
        r"ROW FORMAT DELIMITED FIELDS TERMINATED BY '\t' ESCAPED BY '\\' LINES TERMINATED BY '\n' STORED AS TEXTFILE",
        r"ROW FORMAT DELIMITED FIELDS TERMINATED BY '\002'",
        "USING hive OPTIONS (fileFormat 'textfile', fieldDelim ';')",
        "USING hive",
        OPEN_CSV,
        JSON,
        "STORED AS PARQUET",
        "STORED AS AVRO",
    ]
    for i, form in enumerate(forms):
        create = f"CREATE TABLE t{i} (a STRING COMMENT 'it''s', b STRING) {form} PARTITIONED BY (p INT) LOCATION 'd{i}'"
        shown = "\n".join(
            rows(f"{create}; INSERT INTO t{i} PARTITION (p = 1) VALUES ('x', 'y'); SHOW CREATE TABLE t{i} AS SERDE")
        )
        again = f"DROP TABLE t{i}; {shown}; MSCK REPAIR TABLE t{i}; SELECT * FROM t{i}; SHOW CREATE TABLE t{i} AS SERDE"
        same(rows(again), ["x y 1", *shown.splitlines()])
    same(rows("SHOW CREATE TABLE t0"), rows("SHOW CREATE TABLE t0 AS SERDE"))
    same(written("d2"), b"x;y\n")
    rows("CREATE TABLE copy LIKE t2; INSERT INTO copy PARTITION (p = 1) VALUES ('v', 'w')")
    same(written("spark-warehouse/copy"), b"v;w\n")


@test
def refused_storage():
    for clauses, text in {
        "ROW FORMAT SERDE 'org.apache.hadoop.hive.serde2.RegexSerDe'": "UNSUPPORTED_FEATURE",
        "STORED AS SEQUENCEFILE": "UNSUPPORTED_FEATURE",
        "STORED AS INPUTFORMAT 'com.example.In' OUTPUTFORMAT 'com.example.Out'": "com.example.In",
        PIPES + " STORED AS PARQUET": "STORED AS TEXTFILE",
        PIPES + " LINES TERMINATED BY ';'": "newline",
        "USING csv " + PIPES: "INVALID_STATEMENT_OR_CLAUSE",
        "STORED BY 'x'": "INVALID_STATEMENT_OR_CLAUSE",
        "STORED AS TEXTFILE STORED AS TEXTFILE": "DUPLICATE_CLAUSES",
        "USING hive OPTIONS (inputFormat 'x')": "together",
    }.items():
        fails(f"CREATE TABLE t (a INT) {clauses}", text)


@test
def load_data():
    put("in/a.txt", b"1\n")
    put("in/b.txt.gz", gzip.compress(b"2\n"))
    put("in/_SUCCESS", b"9\n")
    select = "SELECT * FROM t ORDER BY a"
    load = "LOAD DATA LOCAL INPATH"
    same(rows(f"CREATE TABLE t (a INT) {PIPES}; {load} 'in' INTO TABLE t; {select}"), ["1", "2"])
    same(rows(f"{load} 'in/*.txt' INTO TABLE t; {select}"), ["1", "1", "2"])
    same(rows(f"LOAD DATA INPATH 'in/a.txt' OVERWRITE INTO TABLE t; {select}"), ["1"])
    same([p.name for p in data_files("in")], ["b.txt.gz"])
    same(rows(f"LOAD DATA INPATH '{data_files('spark-warehouse/t')[0]}' OVERWRITE INTO TABLE t; {select}"), ["1"])
    fails(f"{load} 'missing' OVERWRITE INTO TABLE t", "missing")
    same(rows(select), ["1"])
    fails(f"{load} 'in' INTO TABLE t PARTITION (p = 1)", "partition")
    fails(f"CREATE TABLE d (a INT) USING csv; {load} 'in' INTO TABLE d", "data source")


@test
def load_data_into_partitions():
    put("one", b"1\n")
    put("two", b"2\n")
    load = "LOAD DATA LOCAL INPATH"
    rows(f"""CREATE TABLE t (a INT) {PIPES} PARTITIONED BY (d DATE, k STRING);
        {load} 'one' INTO TABLE t PARTITION (k = 'x/y', d = '2021-03-04');
        {load} 'one' INTO TABLE t PARTITION (d = '2021-03-05', k = 'z');
        {load} 'two' OVERWRITE INTO TABLE t PARTITION (d = '2021-03-05', k = 'z')""")
    same(rows("SELECT * FROM t ORDER BY a"), ["1 2021-03-04 x/y", "2 2021-03-05 z"])
    same(rows("SHOW PARTITIONS t"), ["d=2021-03-04/k=x%2Fy", "d=2021-03-05/k=z"])
    fails(f"{load} 'one' INTO TABLE t", "PARTITION")
    fails(f"{load} 'one' INTO TABLE t PARTITION (k = 'z')", "PARTITION")
    fails(f"{load} 'one' INTO TABLE t PARTITION (d, k = 'z')", "EMPTY_PARTITION_VALUE")


@test
def add_and_list():
    for name in ("lib.jar", "a b.txt", "c.txt", "other/c.txt", "env.zip"):
        put(name, name.encode())
    done = run(
        "ADD JAR lib.jar gone.jar; ADD FILES 'a b.txt' c.txt; ADD ARCHIVE env.zip#env; LIST JARS; LIST FILE c.txt"
    )
    same(done.stdout.split(), [f"file:{Path.cwd()}/lib.jar", f"file:{Path.cwd()}/c.txt"])
    assert all(text in done.stderr for text in ("gone.jar has no effect", "does not exist", "does not unpack")), (
        done.stderr
    )
    fails("ADD FILE gone.txt", "PATH_NOT_FOUND")
    fails("ADD FILE c.txt other/c.txt", "under that name")


@test
def transform_starts_no_program_without_rows():
    count = "SELECT TRANSFORM(id) USING 'wc -l' AS (n) FROM range(0, 5, 1, 3) WHERE id % 7 = {}".format
    same(rows(f"{count(6)}; {count(4)}"), ["1"])


@test
def transform_finds_added_files():
    put("scripts/tag.sh", b"#!/bin/sh\ncat >/dev/null\ncat words/first\n")
    put("data/words/first", b"found\n")
    Path("scratch").mkdir()
    os.environ["TMPDIR"] = str(Path("scratch").resolve())
    try:
        for program in ("tag.sh", "./tag.sh", "sh tag.sh"):
            same(rows(f"ADD FILE scripts/tag.sh data/words; SELECT TRANSFORM(1) USING '{program}' AS (w)"), ["found"])
    finally:
        del os.environ["TMPDIR"]
    same(list(Path("scratch").glob("sparkc-files-*")), [])
    same(Path("data/words/first").read_bytes(), b"found\n")


@test
def class_names_of_formats():
    sources = "org.apache.spark.sql.execution.datasources"
    names = {
        "parquet": ["org.apache.spark.sql.parquet", f"{sources}.parquet.ParquetFileFormat"],
        "csv": ["com.databricks.spark.csv", f"{sources}.v2.csv.CSVDataSourceV2"],
        "json": ["org.apache.spark.sql.json.DefaultSource", f"`{sources}.json`"],
    }
    for short, (first, second) in names.items():
        script = f"""INSERT OVERWRITE DIRECTORY '{short}' USING {first} SELECT 1 AS a;
            CREATE TABLE t_{short} (a INT, b INT DEFAULT 2) USING {second} LOCATION '{short}';
            SELECT a FROM t_{short}; SELECT * FROM `{first}`.`{short}`"""
        same(rows(script), ["1", "1"])
    fails("CREATE TABLE t (a INT) USING org.apache.spark.sql.csv", "DATA_SOURCE_NOT_FOUND")


def main():
    failed = False
    for function in TESTS:
        with tempfile.TemporaryDirectory() as directory:
            os.chdir(directory)
            try:
                function()
                print(f"ok {function.__name__}")
            except AssertionError as error:
                failed = True
                traceback.print_exc(limit=2, file=sys.stdout)
                print(f"not ok {function.__name__}: {error}")
            os.chdir("/")
    return failed


sys.exit(main())
