"""TPC-DS: its tables and queries for the benchmark, and a check of sparkc's rows against DuckDB's.
It also checks that rules which do not fire leave its plans alone, and those of TPC-H.

usage: tpcds.py SPARKC DATA TPCH_DATA [QUERY…]

The queries are not part of this repository. TPCDS_QUERIES names the directory that has them (README.md).
"""

import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/peers"), str(ROOT / "contrib/demo")]
import tpch

TABLES = """call_center catalog_page catalog_returns catalog_sales customer customer_address customer_demographics
date_dim household_demographics income_band inventory item promotion reason ship_mode store store_returns store_sales
time_dim warehouse web_page web_returns web_sales web_site""".split()
# As in Spark: the order of nulls, which decides the rows that a LIMIT keeps, and a concat that returns null for one.
DUCKDB_SETUP = """SET default_null_order = 'nulls_first_on_asc_last_on_desc';
CREATE OR REPLACE MACRO strict_concat(a, b) AS a || b, (a, b, c) AS a || b || c"""
EXECUTORS = 3
END_OF_ROWS = "end of rows"


def texts():
    """Name -> text, in the order of the specification."""
    directory = Path(os.environ.get("TPCDS_QUERIES") or ROOT.parent / "shared/spark/tpcds")
    files = [(m, f) for f in directory.glob("q*.sql") if (m := re.fullmatch(r"q(\d+)([ab]?)", f.stem))]
    if not files:
        sys.exit(f"tpcds: no q1.sql to q99.sql in {directory}. Set TPCDS_QUERIES; see tests/bench/README.md.")
    files.sort(key=lambda found: (int(found[0][1]), found[0][2]))
    # The generator follows a later version of the specification, which has renamed a column of q30.
    return {
        f.stem: re.sub(r"\bc_last_review_date\b", "c_last_review_date_sk", f.read_text()).strip().rstrip(";")
        for _, f in files
    }


def queries():
    return [(name, [], text, []) for name, text in texts().items()]


def tables(data):
    return {t: ("parquet", f"{data}/{t}.parquet") for t in TABLES}


def for_duckdb(text):
    """DuckDB quotes names otherwise, and reserves two words that the queries use as aliases."""
    text = re.sub(r"\)\s+(at|returns)\b", r") AS \1", text.replace("`", '"'), flags=re.I)
    return re.sub(r"\bconcat\(", "strict_concat(", re.sub(r"\bAS at\b", 'AS "at"', text))


def duckdb_queries(chosen):
    return [(name, [DUCKDB_SETUP], for_duckdb(text), []) for name, _, text, _ in chosen]


def duckdb_rows(data, chosen):
    import duckdb

    db = duckdb.connect(config={"threads": 2})
    db.execute(DUCKDB_SETUP)
    for table, (_, path) in tables(data).items():
        db.execute(f"CREATE VIEW {table} AS SELECT * FROM read_parquet('{path}')")
    return {name: db.execute(for_duckdb(text)).fetchall() for name, text in chosen.items()}


def views(data):
    return [f"CREATE TEMPORARY VIEW {t} USING {f} OPTIONS (path '{path}')" for t, (f, path) in tables(data).items()]


def sparkc_rows(command, env, data, chosen):
    """Name -> printed rows. All queries run in one session."""
    script = views(data)
    for text in chosen.values():
        script += [text, f"SELECT '{END_OF_ROWS}'"]
    done = subprocess.run(
        [*command, "-S", "-f", "-"], input="\n;\n".join(script), env=env, capture_output=True, text=True, timeout=3600
    )
    results = done.stdout.split(END_OF_ROWS + "\n")
    if done.returncode:
        sys.exit(f"tpcds: {list(chosen)[len(results) - 1]} failed:\n{done.stderr}")
    return {
        name: [row.split("\t") for row in rows.splitlines()] for name, rows in zip(chosen, results[:-1], strict=True)
    }


def count_differences(where, mine, theirs):
    differences = {name: why for name in theirs if (why := tpch.same(mine[name], theirs[name]))}
    for name, why in differences.items():
        print(f"{where}: {name}: {why}")
    print(f"{where}: {len(theirs) - len(differences)} of {len(theirs)} queries return DuckDB's rows", flush=True)
    return len(differences)


def check_cluster(sparkc, data, chosen, expected):
    from cluster import Cluster

    cluster = Cluster(sparkc, workers=EXECUTORS, memory="2g")
    try:
        command = [sparkc, "sql", "--master", cluster.url, "--executor-memory", "2g"]
        return count_differences(f"{EXECUTORS} executors", sparkc_rows(command, cluster.env, data, chosen), expected)
    finally:
        cluster.stop()


def check_plans(sparkc, data, tpch_data, chosen):
    import unfired

    script = "".join(f"{view};\n" for view in views(data))
    return unfired.count_tpch_changes(sparkc, tpch_data) + unfired.count_changes("TPC-DS", sparkc, script, chosen)


def main(sparkc, data, tpch_data, *names):
    chosen = {name: text for name, text in texts().items() if not names or name in names or name[1:] in names}
    n_changed = check_plans(sparkc, data, tpch_data, chosen)
    expected = duckdb_rows(data, chosen)
    local = sparkc_rows([sparkc, "sql", "--driver-memory", "2g"], None, data, chosen)
    return bool(n_changed + count_differences("local", local, expected) + check_cluster(sparkc, data, chosen, expected))


if __name__ == "__main__":
    sys.exit(main(*map(os.path.abspath, sys.argv[1:4]), *sys.argv[4:]))
