#!/usr/bin/env python3
"""Shortcuts give what the general way gives: JSON read in one pass, CSV records that are only counted, and a
top-N that reads its other columns late."""

import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment, usual_master

SEED = int(os.environ.get("SEED", "1"))
SCHEMA = (
    "i INT, b TINYINT, d DOUBLE, m DECIMAL(9, 2), s STRING, t BOOLEAN, day DATE, at TIMESTAMP, l ARRAY<BIGINT>, "
    "o STRUCT<x: FLOAT, y: ARRAY<STRUCT<z: STRING, w: INT>>>, `a name that is longer than a key can be` STRING"
)
ODD = ["01", "-", "1.", ".5", "1e", "1E+2", "-0", "nul", "null", "NaN", "'q'", '"\\x"', '"\\u12"', '""', "[]", "{}"]
ODD += ["[1,]", '{"a":}', '{"a" : [ 1 , {} ] }', "9" * 19, "200", "1 2", '"\t"', "truex", "[" * 40 + "]" * 40, '"7"']
rng = random.Random(SEED)
failures = 0


def run(script):
    command = [SPARKC, "sql", "-S", "--master", usual_master(2)]
    env = environment(Path.cwd())
    return subprocess.run(
        command, input=script.encode(), capture_output=True, timeout=WAIT_S, env=env, check=True
    ).stdout


def same(name, got, want):
    global failures
    ok = got == want and got != b""
    failures += not ok
    pairs = zip(got.splitlines(), want.splitlines(), strict=False)
    first = next((pair for pair in pairs if pair[0] != pair[1]), "the lengths")
    print(f"ok {name}" if ok else f"not ok {name}: seed {SEED}: {first}", flush=True)


def members():
    text = rng.choice(["", "é€😀", 'a"b\\c/', "line\nbreak", "x" * rng.randrange(70)])
    return {
        "i": rng.randrange(-(10**9), 10**9),
        "b": rng.randrange(-128, 128),
        "d": rng.choice([rng.random(), 1e300, -2.5, 3]),
        "m": rng.randrange(10**6) / 100,
        "s": text,
        "t": rng.random() < 0.5,
        "day": "2024-02-29",
        "at": "2024-01-02T03:04:05Z",
        "l": [rng.choice([None, 2**62, 1]) for _ in range(rng.randrange(3))],
        "o": {"y": [{"w": 1, "z": text}, {}, None][: rng.randrange(4)], "x": 0.5},
        "a name that is longer than a key can be": "v",
        "unread": {"k": [1.5e-7, text, False]},
    }


def json_line(odd_share):
    pairs = [(k, json.dumps(v, ensure_ascii=rng.random() < 0.5)) for k, v in members().items() if rng.random() < 0.9]
    if rng.random() < 0.1:
        rng.shuffle(pairs)
    if rng.random() < odd_share:
        pairs[rng.randrange(len(pairs))] = (rng.choice(pairs)[0], rng.choice(ODD))
    colon, comma = rng.choice([(":", ","), (":", ","), (": ", ", "), (" :  ", " ,")])
    line = "{" + comma.join(f'"{k}"{colon}{v}' for k, v in pairs) + "}"
    if rng.random() < odd_share:
        at = rng.randrange(len(line))
        line = (
            line[:at] + rng.choice(['"', ",", "{", "}", "]", " ", "\\", ":", "\0", ""]) + line[at + rng.randrange(2) :]
        )
    return rng.choice([f"[{line},{line}]", line + " x", ""]) if rng.random() < odd_share / 4 else line


def json_lines():
    """The option lineSep turns the single pass off."""

    def compare(name, columns, options, queries):
        create = f"CREATE TEMPORARY VIEW t {columns} USING json OPTIONS (path 'lines.json'{options}"
        same(name, run(f"{create}); {queries}"), run(f"{create}, lineSep '\\n'); {queries}"))

    queries = "SELECT * FROM t; SELECT count(*) FROM t; SELECT o.y, d FROM t;"
    Path("lines.json").write_text("\n".join(json_line(0.15) for _ in range(4000)))
    compare("json_declared", f"({SCHEMA}, _corrupt_record STRING)", "", queries)
    compare("json_dropped", f"({SCHEMA})", ", mode 'DROPMALFORMED'", queries)
    compare("json_as_strings", "(i STRING, t STRING, o STRING, l ARRAY<STRING>)", "", "SELECT * FROM t;")
    for number, odd_share in enumerate((0, 0.002, 0.02)):
        Path("lines.json").write_text("".join(json_line(odd_share) + "\n" for _ in range(1000)))
        compare(f"json_inferred_{number}", "", "", "DESCRIBE t; SELECT * FROM t;")


def json_texts():
    """A leading blank turns the single pass off. Texts travel as hexadecimal, so that they can have any byte."""

    def text():
        data = json_line(0.1).encode()
        if rng.random() < 0.3:
            at = rng.choice([rng.randrange(len(data) + 1), len(data)])
            odd = rng.choice([b"\xff", b"\xc3", b"\xed\xa0\x80", b"\0", b"\n", b"\r", b"\r\n", b"\n{}", b"\nx", b"\t"])
            data = data[:at] + odd + data[at:]
        return data.hex()

    def parse(prefix, schema, options):
        value = f"from_json({prefix}string(unhex(value)), '{schema}', map({options}))"
        # The text of a malformed record shows the blank.
        return f"SELECT hex(replace(string({value}), ' ', '')) FROM text.`texts.txt`;"

    cases = [(SCHEMA, ""), (f"{SCHEMA}, _corrupt_record STRING", ""), ("i STRING, t STRING, o STRING, at DATE", "")]
    cases += [
        (SCHEMA, "'allowUnquotedControlChars', 'true', 'allowNumericLeadingZeros', 'true', 'allowComments', 'true'"),
        (SCHEMA, "'timestampFormat', 'yyyy-dd-MM\\'T\\'HH:mm:ssX', 'dateFormat', 'yyyy-dd-MM', 'locale', 'de'"),
        (SCHEMA.replace("day DATE", "day TIMESTAMP"), "'timeZone', 'Asia/Tokyo', 'allowSingleQuotes', 'false'"),
        (SCHEMA, "'columnNameOfCorruptRecord', 's'"),
    ]
    Path("texts.txt").write_text("\n".join(text() for _ in range(2000)))
    short, general = ("".join(parse(prefix, *case) for case in cases) for prefix in ("", "' ' || "))
    same("json_texts", run(short.replace(", map()", "")), run(general.replace(", map()", "")))


def csv_count():
    fields = ["1", "", '"a,b"', '"x\ny"', 'q"r', '"s""t"', " ", "z" * 90, "#"]
    lines = (",".join(rng.choices(fields, [40, 5, 9, 1, 1, 1, 1, 3, 1], k=rng.randrange(5))) for _ in range(5000))
    Path("rows.csv").write_text("".join(line + rng.choice(["\n"] * 9 + ["\r\n"]) for line in lines))
    for name, options in (("lines", ", comment '#'"), ("multi_line", ", multiLine true")):
        create = f"CREATE TEMPORARY VIEW t (a STRING) USING csv OPTIONS (path 'rows.csv'{options});"
        same(f"csv_{name}", run(create + "SELECT count(*) FROM t"), run(create + "SELECT count(nvl(a, '')) FROM t"))


def late_columns():
    run(
        "INSERT OVERWRITE DIRECTORY 'wide' USING parquet SELECT id, int(pmod(hash(id), 200000)) k, id % 3 f, "
        "nullif(int(id % 9), 4) n, xxhash64(id) a, xxhash64(id, 1) b, xxhash64(id, 2) c, xxhash64(id, 3) d "
        "FROM range(800000)"
    )
    orders = ["WHERE f = 1 ORDER BY k, id DESC LIMIT 3", "ORDER BY k DESC, a LIMIT 2 OFFSET 1", "ORDER BY f, b LIMIT 3"]
    queries = [f"SELECT * FROM parquet.`wide` {order};" for order in [*orders, "ORDER BY n, a LIMIT 3"]]
    by_cost = "SET spark.sparkc.testing.distributionSeed = 0;"  # forced distribution would choose at random
    plans = run(by_cost + "".join("EXPLAIN " + q for q in queries)).split(b"== Physical Plan ==")[1:]
    same("late_where_it_applies", bytes(plan.count(b"Scan parquet") for plan in plans), bytes([2, 2, 1, 1]))
    off = ["SET spark.sql.optimizer.excludedRules = LateMaterialization;"]
    same("late_rows", run("".join(queries)), run("".join(off + queries)).split(b"\n", 1)[1])


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    for group in (json_lines, json_texts, csv_count, late_columns):
        group()
sys.exit(failures != 0)
