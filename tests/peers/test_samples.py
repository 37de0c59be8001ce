#!/usr/bin/env python3
"""Parquet files that other programs wrote (data/README.md): Spark with the Java library, parquet-go, DuckDB, pyarrow; in all their encodings, codecs and
versions. data/NAME.txt has the rows of data/NAME*.parquet, as Spark prints them: CAST(struct(*) AS STRING) of each. Filters, which look at bounds, page
indexes, Bloom filters and dictionaries, find the row they should."""
import os, subprocess, sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

DATA = Path(__file__).resolve().parent / "data"
BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
failed = 0


def sql(statement, *settings):
    return subprocess.run([BUILD / "sparkc", "sql", "-S", "--conf", "spark.sql.session.timeZone=UTC", *(w for s in settings for w in ("--conf", s)), "-e", statement],
                          capture_output=True, text=True, timeout=WAIT_S)


def report(name, what):
    global failed
    failed += bool(what)
    print(f"{'not ok' if what else 'ok'} {name}{': ' + what if what else ''}")


def difference(got, want):
    if got.stderr: return got.stderr[:300]
    lines = got.stdout.split("\n")
    return "" if got.stdout == want else next((f"got {g[:500]}, not {w[:500]}" for g, w in zip(lines, want.split("\n")) if g != w), f"{len(lines)} lines")


for text in sorted(DATA.glob("*.txt")):
    want = text.read_text()
    files = sorted(DATA.glob(text.stem + "*.parquet"))
    for f in files: report(f.name, difference(sql(f"SELECT CAST(struct(*) AS STRING) FROM parquet.`{f}`"), want))
    if not text.stem.endswith("-types"): continue
    row = next(line for line in want.split("\n") if ", a shared beginning, 20," in line) + "\n"
    for f in files:
        names = ["i32", "i64", "f64", "str", "day"]
        values = sql(f"SELECT {', '.join(names)} FROM parquet.`{f}` WHERE str = 'a shared beginning, 20'").stdout.rstrip("\n").split("\t")
        if len(values) != len(names): report(f.name + " filtered", "no row")
        for n, v in zip(names, values): report(f"{f.name} where {n} is {v}", difference(sql(f"SELECT CAST(struct(*) AS STRING) FROM parquet.`{f}` WHERE {n} = '{v}'"), row))

for f in sorted(DATA.glob("julian-*.parquet")):  # s is the text that the others were made of
    got = sql(f"SELECT count(*) FROM parquet.`{f}` WHERE d = date(s) AND t = timestamp(s) AND a = array(d)", "spark.sql.session.timeZone=America/Los_Angeles")
    report(f.name, difference(got, "7\n"))

for by_ids, want in (("true", "1\t10\n2\t20\n"), ("false", "1\t10\n20\t2\n")):  # the second file has the names the other way round
    for where in ("", "WHERE a = " + want.split()[2]):
        got = sql(f"SELECT a, b FROM parquet.`{DATA}/renamed` {where} ORDER BY a", f"spark.sql.parquet.fieldId.read.enabled={by_ids}")
        report(f"columns by ids: {by_ids} {where}", difference(got, want.split("\n", 1)[1] if where else want))

for f in sorted(DATA.glob("encrypted*.parquet")):
    got = sql(f"SELECT * FROM parquet.`{f}`")
    report(f.name, "" if got.returncode and "uses encryption" in got.stderr and not got.stdout else f"not refused: {got.stderr[:300]}")
sys.exit(failed != 0)
