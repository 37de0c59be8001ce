"""The 22 queries of TPC-H: their text, and rows compared with DuckDB's over the same files. Used by tests and benchmarks."""
import datetime, decimal, math, re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TABLES = ("customer", "lineitem", "nation", "orders", "part", "partsupp", "region", "supplier")
QUERIES = range(1, 23)


def text(n):
    return (ROOT / f"tests/sql/tpch/q{n:02}.sql").read_text()


def views(data):
    """Statements that name the tables in a sparkc session."""
    return "".join(f"CREATE OR REPLACE TEMPORARY VIEW {t} USING parquet OPTIONS (path '{data}/{t}.parquet');\n" for t in TABLES)


def duckdb_connection(data, threads=2):
    import duckdb
    db = duckdb.connect(config={"threads": threads})
    for t in TABLES:
        db.execute(f"CREATE VIEW {t} AS SELECT * FROM read_parquet('{data}/{t}.parquet')")
    return db


def duckdb_rows(db, n):
    """The rows of the query's last SELECT (Q15 makes a view first)."""
    rows = None
    for statement in filter(str.strip, text(n).replace("`", '"').split(";")):
        result = db.execute(statement)
        if not re.match(r"(\s|--[^\n]*\n)*(create|drop)", statement, re.I):
            rows = result.fetchall()
    return rows


def cell(v):
    """A value as the spark-sql command prints it, or a number to compare with a tolerance."""
    if v is None:
        return "NULL"
    if isinstance(v, bool):
        return str(v).lower()
    if isinstance(v, (int, float, decimal.Decimal)):
        return float(v)
    if isinstance(v, (datetime.date, datetime.datetime)):
        return v.isoformat(sep=" ") if isinstance(v, datetime.datetime) else v.isoformat()
    return str(v)


NUMBER = re.compile(r"-?\d+(\.(\d+))?([eE][-+]?\d+)?$")


def differ(mine, theirs, slack=0.51):
    """A printed cell against DuckDB's value. A decimal of ours may be a double of theirs, rounded here to its last digit."""
    theirs, m = cell(theirs), NUMBER.match(mine)
    if not m or not isinstance(theirs, float):
        return mine != theirs
    last = slack * 10.0 ** -len(m.group(2) or "") if m.group(2) and not m.group(3) else 0
    return not math.isclose(float(mine), theirs, rel_tol=1e-9, abs_tol=max(last, 1e-9))


def same(mine, theirs, slack=0.51):
    """None when the printed rows equal DuckDB's, else the first difference. Sorted, since ties leave the order open."""
    if len(mine) != len(theirs):
        return f"{len(mine)} rows instead of {len(theirs)}"
    text = lambda row: [f"{c:.2f}" if isinstance(c, float) else c for c in row]
    ours = sorted(mine, key=lambda r: text([float(c) if NUMBER.match(c) else c for c in r]))
    for a, b in zip(ours, sorted(theirs, key=lambda r: text([cell(c) for c in r]))):
        if len(a) != len(b) or any(differ(x, y, slack) for x, y in zip(a, b)):
            return f"row {a} instead of {b}"
    return None
