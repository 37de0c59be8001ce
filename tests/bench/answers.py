"""Compares the answers that the engines of engines.py have left in their scratch directories.

An answer is a directory of Parquet, CSV or JSON files, or of the rows that `sparkc sql` printed (`.tsv`). Rows are
compared in sorted order and as text. Numbers may differ by 1e-9 of their size and by the last digit of the engine
that gives fewer, since Spark's decimals are doubles elsewhere.
"""

from pathlib import Path

import duckdb

ROUNDING = 1e-9
READERS = {
    ".parquet": "read_parquet({})",
    ".csv": "read_csv({}, header=true, all_varchar=true)",
    ".json": "read_json({}, format='newline_delimited')",
    ".tsv": "read_csv({}, delim='\t', header=false, quote='', escape='', all_varchar=true, nullstr='NULL')",
}
# Each format spells a timestamp in its own way.
SETUP = r"""SET TimeZone = 'UTC';
CREATE MACRO as_text(v) AS if(regexp_matches(v, '^\d{4}-\d\d-\d\d[T ]\d\d:'), v::TIMESTAMP::VARCHAR, v)"""


def load(db, table, directory):
    """Makes a table of text columns c0, c1, … and returns their number, or 0 if there are no rows."""
    files = [f for f in sorted(Path(directory).iterdir()) if f.suffix in READERS and f.stat().st_size]
    if not files:
        return 0
    source = READERS[files[0].suffix].format([str(f) for f in files])
    width = len(db.sql(f"FROM {source}").columns)
    columns = [f"as_text(#{i + 1}::VARCHAR) AS c{i}" for i in range(width)]
    db.execute(f"CREATE TABLE {table} AS SELECT {', '.join(columns)} FROM {source}")
    return width if count(db, table) else 0


def count(db, table):
    return db.execute(f"SELECT count(*) FROM {table}").fetchone()[0]


def decimal_places(db, table, column):
    """The most digits after the point, or None if the column has something else than numbers."""
    query = f"""SELECT CASE WHEN count({column}) = count(try_cast({column} AS DOUBLE))
        THEN coalesce(max(length(regexp_extract({column}, '\\.(\\d+)', 1))), 0) END FROM {table}"""
    return db.execute(query).fetchone()[0]


def first_difference(db, width, tolerance):
    exact, inexact, differs = [], [], []
    for column in (f"c{i}" for i in range(width)):
        places = [decimal_places(db, table, column) for table in "ab"]
        if None in places or not any(places):
            exact.append(column)
            differs.append(f"a.{column} IS DISTINCT FROM b.{column}")
            continue
        x, y = f"a.{column}::DOUBLE", f"b.{column}::DOUBLE"
        last_digit = 1.01 * 10.0 ** -min(places) if min(places) else 0
        inexact.append(f"{column}::DOUBLE")
        differs.append(f"coalesce(abs({x} - {y}) > {last_digit} + {tolerance} * abs({y}), {x} IS DISTINCT FROM {y})")
    order = ", ".join(exact + inexact)
    row = db.execute(f"""SELECT * FROM (FROM a ORDER BY {order}) a POSITIONAL JOIN (FROM b ORDER BY {order}) b
        WHERE {" OR ".join(differs)} LIMIT 1""").fetchone()
    return row and f"{row[:width]!s:.300} instead of {row[width:]!s:.300}"


def fingerprint(db, directory):
    """Of the rows of Parquet files, in any order. It saves sorting millions of them as text."""
    files = [str(f) for f in Path(directory).glob("*.parquet")]
    return files and db.execute(f"SELECT count(*), sum(hash(*COLUMNS(*))) FROM read_parquet({files})").fetchone()


def difference(answer, expected, tolerance=ROUNDING):
    """None if the two directories hold the same rows. With a tolerance of None, only their number must agree."""
    with duckdb.connect() as db:
        db.execute(SETUP)
        if (rows := fingerprint(db, answer)) and rows == fingerprint(db, expected):
            return None
        width, expected_width = load(db, "a", answer), load(db, "b", expected)
        sizes = [count(db, table) if w else 0 for table, w in (("a", width), ("b", expected_width))]
        if sizes[0] != sizes[1]:
            return f"{sizes[0]} rows instead of {sizes[1]}"
        if width != expected_width:
            return f"{width} columns instead of {expected_width}"
        return first_difference(db, width, tolerance) if width and tolerance is not None else None
