"""The steps of the clicks suite that read, compute columns and write, and the files that they read.

The files hold the first rows of the click log in other formats and codecs, and 400 numeric measurements.
"""

from pathlib import Path
from typing import Any

from etl import Step

WIDTH, WIDE_ROWS, TEXT_SHARE, SMALL_FILES = 400, 200_000, 4, 1000
FILES = {
    "wide": ("parquet", "wide.parquet"),
    "log_csv": ("csv", "log.csv"),
    "log_csv_gzip": ("csv", "log.csv.gz"),
    "log_json": ("json", "log.json"),
    "log_json_gzip": ("json", "log.json.gz"),
    "log_gzip": ("parquet", "log-gzip.parquet"),
    "log_zstd": ("parquet", "log-zstd.parquet"),
    "log_lz4": ("parquet", "log-lz4.parquet"),
    "log_files": ("parquet", "log-files"),
}
REPORT = """SELECT device, count(*) AS n, sum(amount) AS total, max(url) AS last_url, max(session_id) AS last_session,
    count(referrer) AS referred FROM {} WHERE seconds > 3 GROUP BY device"""
BY_HOUR = "SELECT date_trunc('hour', ts) AS h, count(*) AS n, sum(amount) AS total FROM clicks GROUP BY h"
EXPORT = "SELECT click_id, session_id, url, country, amount, seconds FROM log_zstd"


def computed(value: str, where: str = "true") -> str:
    return f"SELECT count(*) AS n, {value} AS v FROM clicks WHERE {where}"


STEPS = (
    Step("by-hour", "rows", f"SELECT count(*) AS hours, max(n) AS most, max(total) AS largest FROM ({BY_HOUR}) AS t"),
    Step("math", "rows", computed("sum(sin(amount) + cos(amount / 7) + exp(-amount / 100) + ln(amount))")),
    Step("rounding", "rows", computed("sum(floor(amount * 1.19) + abs(seconds - 50) + sqrt(amount))")),
    Step("like", "rows", computed("sum(seconds)", "url LIKE '%shop17.example%'")),
    Step("like-twice", "rows", computed("sum(seconds)", "url LIKE '%offers%ref=97%'")),
    Step("upper-concat", "rows", computed("max(upper(concat(country, '/', url)))")),
    Step("replace", "rows", computed("max(replace(substr(url, 9, 40), '.example.com', ''))")),
    Step("to-string", "rows", computed("max(concat(CAST(user_id AS VARCHAR(20)), '-', CAST(seconds AS VARCHAR(9))))")),
    Step("rare-rows", "rows", computed("max(url) AS u, max(session_id) AS s, sum(amount)", "seconds > 262")),
    Step("one-row", "rows", "SELECT url, session_id, amount FROM clicks WHERE product_id % 1000003 = 17"),
    *(Step(f"read-{name[4:].replace('_', '-')}", "rows", REPORT.format(name)) for name in FILES if name != "wide"),
    Step("wide-average", "rows", f"SELECT {', '.join(f'avg(m{i}) AS a{i}' for i in range(WIDTH))} FROM wide"),
    Step("wide-copy", "parquet", "SELECT * FROM wide WHERE m0 > 0"),
    Step("copy", "parquet", "SELECT * FROM clicks WHERE seconds > 1"),
    Step("write-csv", "csv", EXPORT),
    Step("write-json", "json", EXPORT),
)


def make(out: Path, clicks: Any, scale: float) -> None:
    """clicks: the log, as an Arrow table."""
    import duckdb
    import numpy
    import pyarrow
    from pyarrow import parquet

    random, rows = numpy.random.default_rng(105), int(WIDE_ROWS * scale)
    kinds = (
        lambda: random.lognormal(0, 1, rows),
        lambda: random.normal(50, 20, rows).round(1),
        lambda: random.integers(0, 10**6, rows),
        lambda: random.poisson(20, rows).astype(numpy.int32),
    )
    parquet.write_table(pyarrow.table({f"m{i}": kinds[i % 4]() for i in range(WIDTH)}), out / "wide.parquet", 50_000)
    log = clicks.slice(0, len(clicks) // TEXT_SHARE)
    for codec in "gzip", "zstd", "lz4":
        parquet.write_table(log, out / f"log-{codec}.parquet", 250_000, compression=codec)
    (out / "log-files").mkdir()
    each = len(log) // SMALL_FILES
    for part in range(SMALL_FILES):
        parquet.write_table(log.slice(part * each, each), out / "log-files" / f"part-{part:04}.parquet")
    for name in "log.csv", "log.csv.gz", "log.json", "log.json.gz":
        duckdb.from_arrow(log).query("log", f"COPY log TO '{out / name}' (FORMAT {name.split('.')[1]})")
