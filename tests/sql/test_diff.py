#!/usr/bin/env python3
"""sparkc diff."""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment, usual_master

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
MASTER = usual_master(2)
LAKE = [
    "--conf=spark.sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog",
    "--conf=spark.sql.catalog.lake.type=hadoop",
    "--conf=spark.sql.catalog.lake.warehouse=lake",
]
SETUP = """
CREATE TABLE t USING delta AS SELECT int(id), concat('n', id) AS name, id / 4 AS x FROM range(10);
CREATE TABLE lake.db.t USING iceberg AS TABLE t;
INSERT OVERWRITE DIRECTORY 'as.orc' USING orc TABLE t;
INSERT OVERWRITE DIRECTORY 'avro' USING avro TABLE t;
INSERT OVERWRITE DIRECTORY 'it\\'s' USING parquet TABLE t;
INSERT OVERWRITE DIRECTORY 'csv' USING csv OPTIONS (header true, sep ';', compression 'gzip') TABLE t;
INSERT OVERWRITE DIRECTORY 'grown/day=1' USING parquet SELECT 1 AS id;
INSERT OVERWRITE DIRECTORY 'grown/day=2' USING parquet SELECT 2 AS id, 5 AS discount;
UPDATE t SET name = 'other' WHERE id = 3;
"""


def values(rows: str, columns: str) -> str:
    return f"(SELECT * FROM VALUES {rows} AS t({columns}))"


def select(columns: str, rows: int = 1, where: str = "true") -> str:
    return f"(SELECT {columns} FROM range({rows}) WHERE {where})"


def nested(number: str, order: str) -> str:
    """A struct with an odd name, of a map of arrays of structs."""
    items = f"named_struct('x', {number}, 'y', 2D), named_struct('x', 0.3D, 'y', 1D), NULL"
    return f"named_struct('it\\'s $' || '{{a}}', map('k', {order}(array({items})), 'j', NULL))"


ALL_TYPES = (
    "id, double('nan') n, {zero} z, float('inf') i, NULL v, X'00ff' b, 1.50 d, timestamp'2024-01-01 10:00' t, "
    "time'10:00' tm, interval 1 day dt, make_interval(1, 2) ci, parse_json('{json}') j, map({entries}) m, "
    "'a' COLLATE utf8_lcase c, struct() e, array(map(1, parse_json('1'))) am, 1 AS `a``.b`, 2 AS twice, 3 AS twice"
)
TYPES_A = ALL_TYPES.format(zero="0D", json='{"a":1,"b":2}', entries="1, 2, 3, 4")
TYPES_B = ALL_TYPES.format(zero="-0D", json='{"b":2,"a":1}', entries="3, 4, 1, 2")
NOISE = "(1 + (hash(id) % 9 + 0.5D) * 1e-14)"
WIDE = ", ".join(f"id + {i}{'D' * (i % 2)} AS c{i}" for i in range(300))

# name: (arguments, status, the summary of the report or a part of the error)
CASES = {
    "versions": (["t@v0", "t"], 1, "equal=9 changed=1 name.changed=1"),
    "a filter": (["t VERSION AS OF 0", "default.t", "--where", "id != 3 -- comment"], 0, "equal=9"),
    "Delta and Iceberg by path": (["spark-warehouse/t@v0", "lake/db/t"], 0, "equal=10"),
    "a catalog and a format's name": (["lake.db.t", "orc.`as.orc`", *LAKE], 0, "equal=10"),
    "detected formats": (["it's", "avro/*"], 0, "equal=10"),
    "a later file's column in a query": (
        ["(SELECT * FROM parquet.`grown`)", values("(1, 1), (2, 2)", "id, day")],
        1,
        "equal=2 discount:only_in_a",
    ),
    "reader options": (["csv", "as.orc", "--option-a", "sep=;"], 0, "equal=10"),
    "all types": (
        [select(TYPES_A, 3), select(TYPES_B.replace("'a' C", "if(id = 1, 'A', 'a') C"), 3)],
        1,
        "equal=2 changed=1 c.changed=1",
    ),
    "the positions of nulls and the ends of arrays": (
        [
            values(
                "(1, NULL, 1, NULL), (2, 0, 0, array(array(1), array())), (3, 0, 0, array(array(NULL, 1)))",
                "k, a, b, c",
            ),
            values("(1, 1, NULL, NULL), (2, 0, 0, array(array(), array(1))), (3, 0, 0, array(array(1)))", "k, a, b, c"),
            "--key=K",
        ],
        1,
        "array_order=1 changed=2 a.changed=1 b.changed=1 c.array_order=1 c.changed=1",
    ),
    "duplicates": ([select("1 a", 10000), select("1 a", 2)], 1, "equal=2 missing=9998"),
    "an empty side": ([select("id", 0), select("id", 2)], 1, "extra=2"),
    "duplicate and null keys": (
        [
            values("(NULL, 1, 1), (1, 1, 1), (1, 2, 2), (2, 1, 1), (2, 2, 2), (3, 0, 0)", "k, a, b"),
            values("(NULL, 2, 1), (1, 1, 5), (1, 2, 6), (2, 7, 7), (2, 8, 8), (4, 0, 0)", "k, a, b"),
            "--key=k",
        ],
        1,
        "changed=5 missing=1 extra=1 ambiguous=2 a.changed=3 b.changed=4",
    ),
    "nested rounding and order": (
        [
            select(f"id, {nested('0.3D', '')} s", 3),
            select(f"id, if(id = 0, {nested('0.1D + 0.2D', '')}, {nested('0.3D - 1e-16', 'reverse')}) s", 3),
        ],
        0,
        "rounding=1 array_order=2 s.rounding=1 s.array_order=2",
    ),
    "exactness": ([select("0.3D a"), select("0.1D + 0.2D a"), "--exact"], 1, "rounding=1 a.rounding=1"),
    "array order": (
        [select("array(1, 2) a"), select("array(2, 1) a"), "--array-order"],
        1,
        "array_order=1 a.array_order=1",
    ),
    "a tolerance, which infinity exceeds": (
        [
            values("(1, 100D), (2, double('inf')), (3, double('nan')), (4, 100D)", "k, a"),
            values("(1, 100.5D), (2, 1e308), (3, 1D), (4, 102D)", "k, a"),
            "--tolerance=0.01",
        ],
        1,
        "rounding=1 changed=3 a.rounding=1 a.changed=3",
    ),
    "only numbers, with ties and a missing row": (
        [
            select("id % 3 + 0.5D a, id + 1D b", 40000),
            select(f"(id % 3 + 0.5D) * {NOISE} a, (id + 1D) * (1 + 1e-13) b", 40000, "id != 77"),
        ],
        1,
        "rounding=39999 missing=1 a.rounding=39999 b.rounding=39999",
    ),
    "rows that are also close to another's partner": (
        [
            select("id DIV 2 n, if(id % 2 = 0, 9.82D, 10D) x, if(id % 2 = 0, 11.12D, 10D) y, array(1, 2) z", 201),
            select("id DIV 2 n, if(id % 2 = 0, 9.56D, 10.35D) x, if(id % 2 = 0, 11.11D, 10.15D) y, array(2, 1) z", 200),
            "--absolute-tolerance=1",
        ],
        1,
        "array_order=200 missing=1 x.rounding=200 y.rounding=200 z.array_order=200",
    ),
    "single cells among rounded rows": (
        [
            select("id, id % 7 n, id + 0.5D x, id + 1D y", 500),
            select(
                "id, if(id = 5, 9, id % 7) n, id + CASE id WHEN 6 THEN 9D WHEN 7 THEN 0.50000001D ELSE 0.5D END x, "
                "(id + 1D) * (1 + 1e-13) y",
                500,
                "id != 8",
            ),
        ],
        1,
        "rounding=496 changed=3 missing=1 n.changed=1 x.changed=2 y.rounding=499",
    ),
    "two columns in every row": (
        [select("id, -id n, 'x' a, 'x' b", 50), select("id, -id n, 'y' a, 'y' b", 50)],
        1,
        "changed=50 a.changed=50 b.changed=50",
    ),
    "schemas": (
        [
            select(
                "1 a, 1 b, 1 c, array(1) d, named_struct('x', 1, 'y', 2) s, 1.5 e, NULL f, '1.0' g, date'2020-01-01' h"
            ),
            select(
                "2L B, 1 a, 1 d, named_struct('x', 1) s, 1 z, decimal(2) e, array(1) f, 1D g, timestamp'2020-01-01' h"
            ),
            "--key=a",
        ],
        1,
        "changed=1 b:case b:position c:only_in_a z:only_in_b b:type d:incomparable s.y:only_in_a e:type f:type g:type "
        "h:type b.changed=1 e.changed=1 f.changed=1",
    ),
    "ignored columns, fields and types": (
        [
            select("CAST(1 AS DECIMAL(38)) a, 1 `b,c`, named_struct('x', 1, 'y', 1) s"),
            select("CAST(1 AS DECIMAL(38, 18)) a, 2 `b,c`, named_struct('x', 1, 'y', 2) s, 1 z"),
            "--ignore=`b,c`,s.y,z",
            "--ignore-types",
        ],
        0,
        "equal=1",
    ),
    "no common column": ([select("1 a", 2), select("1 b")], 1, "equal=1 missing=1 a:only_in_a b:only_in_b"),
    "a wide table": (
        [select(WIDE, 3), select(WIDE.replace("id + 270 ", "id + if(id = 1, 0, 270) "), 3)],
        1,
        "equal=2 changed=1 c270.changed=1",
    ),
    "an unknown table": (["t", "absent"], 2, "TABLE_OR_VIEW_NOT_FOUND"),
    "an unknown key": (["t", "t", "--key=absent"], 2, "Invalid key column 'absent'"),
    "an unknown ignored column": (["t", "t", "--ignore=absent"], 2, "Cannot ignore 'absent'"),
    "a version of plain files": (["as.orc@v1", "t"], 2, "only Delta and Iceberg"),
    "an invalid tolerance": (["t", "t", "--tolerance=nan"], 2, "--tolerance"),
}

LATER = b"a,b\n" + b"1,x\n" * 20_000  # more than a reader samples
LOST = "not all data was read as it is stored"
# name: (the files of A, what B has instead, further arguments, status, the summary or a part of the error)
FILES = {
    "a field beyond the header": ({"f.csv": LATER + b"1,2,3\n"}, (b",3", b",4"), [], 2, "MALFORMED"),
    "a reader that may drop it": ({"f.csv": b"a\n1,3\n"}, (b",3", b",4"), ["--option=mode=PERMISSIVE"], 2, LOST),
    "a later file's column": (
        {"1.csv": b"a\n1\n1\n1\n1\n", "2.csv": b"b,a\n3,2\n"},
        (b"3", b"4"),
        [],
        1,
        "equal=4 changed=1 b.changed=1",
    ),
    "a quoted line break": ({"f.csv": b'a,b\n"x\ny",3\n'}, (b"3", b"4"), [], 1, "changed=1 b.changed=1"),
    "Latin-1": ({"f.csv": LATER + b"1,M\xfcller\n"}, (b"\xfc", b"\xf6"), [], 2, "--option encoding"),
    "Latin-1 in a header": ({"f.csv": b"\xfc\n1\n"}, (b"\xfc", b"\xf6"), [], 2, "--option encoding"),
    "Latin-1 in XML": ({"f.xml": b"<r><a>\xfc</a></r>"}, (b"\xfc", b"\xf6"), ["--option=rowTag=r"], 2, "UTF-8"),
    "Latin-1 in JSON": ({"f.json": b'{"a":"\xfc"}'}, (b"\xfc", b"\xf6"), [], 2, "MALFORMED"),
    "a named encoding": (
        {"f.csv": b"k,a\n1,M\xfcller\n"},
        (b"\xfc", b"\xf6"),
        ["--option=encoding=latin1"],
        1,
        "changed=1 a.changed=1",
    ),
    "a column of malformed records": (
        {"f.csv": b"k,_corrupt_record\n1,3\n"},
        (b"3", b"4"),
        [],
        1,
        "changed=1 _corrupt_record.changed=1",
    ),
    "a lone surrogate": ({"f.json": b'{"k":1,"a":"\\ud803"}'}, (b"3", b"4"), [], 1, "changed=1 a.changed=1"),
    "a wrong row tag": ({"f.xml": b"<r><a>3</a></r>"}, (b"3", b"4"), ["--option=rowTag=row"], 2, LOST),
    "codes": ({"f.csv": b"k,a\n1,1D\n"}, (b"D", b"F"), [], 1, "changed=1 a.changed=1"),
    "two documents on a line": ({"f.json": b'{"a":1}{"a":3}\n'}, (b"3", b"4"), [], 2, "MALFORMED"),
    "a key twice": ({"f.json": b'{"a":3,"a":1}\n'}, (b"3", b"4"), [], 2, "MALFORMED"),
    "an empty key": ({"f.json": b'{"":3,"a":1}\n'}, (b"3", b"4"), [], 2, "MALFORMED"),
    "an empty object": ({"f.json": b'{"a":1,"b":{}}\n'}, (b',"b":{}', b""), [], 1, "equal=1 b:only_in_a"),
    "a quoted number": ({"f.json": b'{"a":1.50}\n'}, (b"1.50", b'"1.50"'), [], 1, "equal=1 a:type"),
    "a quoted number among strings": (
        {"f.json": b'{"k":1,"a":7}\n{"k":2,"a":"x"}\n{"k":3,"a":8}\n'},
        (b"7", b'"7"'),
        [],
        1,
        "equal=2 changed=1 a.changed=1",
    ),
    "rounding in text": ({"f.csv": b"a\n0.3\n"}, (b"3", b"30000000000000004"), [], 0, "rounding=1 a.rounding=1"),
    "a chosen tolerance": ({"f.csv": b"a\n1.50\n"}, (b"50", b"51"), ["--tolerance=0.1"], 0, "rounding=1 a.rounding=1"),
    "a condition on text": ({"f.csv": b"a b,c\n1,x\n20,y\n"}, (b"x", b"z"), ["--where=`a b` > 3"], 0, "equal=1"),
    "a partition's zeros": ({"k=007/f.csv": b"a\n1\n"}, (b"007", b"7"), [], 1, "changed=1 k:type k.changed=1"),
    "a subdirectory": (
        {"f.csv": b"k,a\n1,1\n", "more/f.csv": b"k,a\n2,3\n"},
        (b"3", b"4"),
        [],
        1,
        "equal=1 changed=1 a.changed=1",
    ),
}
# Other ways to name the files of those cases.
SPELLINGS = {
    "a pattern of partitions": ("a partition's zeros", "{}/k=*", 1, "changed=1 k:type k.changed=1"),
    "a path in SQL": ("a subdirectory", "csv.`{}`", 1, "equal=3 changed=1 _c1.changed=1"),
    "a reader's warning": ("two documents on a line", "(SELECT * FROM json.`{}`)", 2, LOST),
}


def cases_of_files(directory: str) -> dict:
    cases = {}
    for i, (name, (files, change, arguments, *outcome)) in enumerate(FILES.items()):
        for path, content in files.items():
            changed = path.encode().replace(*change).decode(), content.replace(*change)
            for side, (own_path, own_content) in ("a", (path, content)), ("b", changed):
                file = Path(directory, f"{side}{i}", own_path)
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_bytes(own_content)
        cases[name] = ([f"a{i}", f"b{i}", *arguments], *outcome)
    for name, (case, spelling, *outcome) in SPELLINGS.items():
        cases[name] = ([spelling.format(side) for side in cases[case][0]], *outcome)
    return cases


def sparkc(directory: str, *arguments: str) -> subprocess.CompletedProcess:
    return subprocess.run(
        [SPARKC, *arguments, "--conf=spark.ui.enabled=false", "--conf=spark.sql.catalogImplementation=hive"],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        cwd=directory,
        env=environment(directory),
        timeout=WAIT_S,
        check=False,
    )


def summary(report: dict) -> list[str]:
    words = [f"{name}={n}" for name, n in {**report["rows"], "ambiguous": report["ambiguous_pairs"]}.items() if n]
    words += [f"{change['column']}:{change['difference']}" for change in report["schema"]]
    for column in report["columns"]:
        for name in ("rounding", "array_order", "changed"):
            if name in column:
                count = column[name]["count"]
                has_examples = len(column[name]["examples"]) == min(count, 3)
                words.append(f"{column['name']}.{name}={count if has_examples else 'no examples'}")
    return words


def problem(directory: str, arguments: list[str], status: int, want: str) -> str:
    done = sparkc(directory, "diff", "--json", "--master", MASTER, *arguments)
    if status == 2 or done.returncode not in (0, 1):
        got = done.stderr[:500]
        is_right = want in got
    else:
        got = " ".join(summary(json.loads(done.stdout)))
        is_right = got == want
    return "" if is_right and done.returncode == status else f"status {done.returncode}, {got!r} instead of {want!r}"


def main() -> int:
    failures = 0
    with tempfile.TemporaryDirectory(prefix="sc-diff-") as directory:
        setup = sparkc(directory, "sql", "-S", *LAKE, "--packages=org.apache.spark:spark-avro_2.13:4.2.0", "-e", SETUP)
        if setup.returncode:
            sys.exit(setup.stderr)
        for name, case in (CASES | cases_of_files(directory)).items():
            found = problem(directory, *case)
            failures += bool(found)
            print(f"not ok {name}: {found}" if found else f"ok {name}", flush=True)
        text = sparkc(directory, "diff", select("1 k, repeat('x', 99) || '\\033' s"), select("1 k, repeat('x', 99) s"))
        is_right = f"s: ...{'x' * 12}\\x1b -> ...{'x' * 12}  at k=1\n" in text.stdout
        print("ok" if is_right else "not ok", "the text shows where long values differ, without control characters")
    return int(failures > 0 or not is_right)


sys.exit(main())
