#!/usr/bin/env python3
"""Tables that outlive the application: a process is killed at any moment while it changes them, and the next one finds every statement done whole
or not at all. What it wrote is read by DuckDB and pyarrow where they are installed."""
import os, random, signal, subprocess, sys, tempfile, time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
try:
    import duckdb, pyarrow.parquet as pq
except ImportError:
    venv = BUILD / "venv/bin/python"
    if venv.exists() and sys.executable != str(venv):
        os.execv(venv, [str(venv), *sys.argv])
    duckdb = pq = None

ROUNDS, ROWS = int(os.environ.get("SC_ROUNDS", "25")), 1000
failed = 0


def check(ok, what):
    global failed
    failed += not ok
    print(f"{'ok' if ok else 'not ok'} {what}")


def sparkc(folder, *args, **more):
    settings = {"spark.sql.catalogImplementation": "hive", "spark.sql.warehouse.dir": f"{folder}/warehouse", "spark.local.dir": folder, "spark.ui.enabled": "false"}
    return subprocess.Popen([BUILD / "sparkc", "sql", "-S", "--master", "local[2]", *[w for k, v in settings.items() for w in ("--conf", f"{k}={v}")], *args],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, cwd=folder, **more)


def ask(folder, sql):
    out, err = sparkc(folder, "-e", sql).communicate(timeout=WAIT_S)
    return out.split("\n")[:-1] if not err else [err]


# Each statement adds ROWS rows, or replaces everything by them; a table that is created has them from the start.
CHANGES = """INSERT INTO t SELECT id, id % 3 FROM range({rows});
INSERT OVERWRITE t SELECT id, id % 3 FROM range({rows});
DROP TABLE IF EXISTS u;
CREATE TABLE u PARTITIONED BY (p) AS SELECT id, id % 5 p FROM range({rows});
INSERT OVERWRITE u PARTITION (p = 9) SELECT id FROM range({rows});
ALTER TABLE u SET TBLPROPERTIES (x = 'y');
"""


def killed_at_any_moment():
    rng, seen = random.Random(7), set()
    with tempfile.TemporaryDirectory(prefix="sc-tables-") as folder:
        assert ask(folder, "CREATE TABLE t (a bigint, b bigint)") == []
        (Path(folder) / "changes.sql").write_text("SELECT 'started';\n" + CHANGES.format(rows=ROWS) * 200)
        for _ in range(ROUNDS):
            p = sparkc(folder, "-f", "changes.sql")
            p.stdout.readline()  # however long it takes to start
            time.sleep(rng.random() * 0.6)
            p.send_signal(signal.SIGKILL)
            _, err = p.communicate()
            if err:
                return check(False, f"statements go on after a kill: {err.strip()}")
            counts = ask(folder, "SELECT count(*), count(DISTINCT a) FROM t")
            tables = ask(folder, "SHOW TABLES")
            n, distinct = map(int, counts[0].split("\t")) if "\t" in counts[0] else (-1, -1)
            if n % ROWS or (n and distinct != ROWS):
                return check(False, f"a part of a statement is there: {counts}")
            if "u" in tables:
                parts = ask(folder, "SELECT count(*) FROM u")
                seen.add(parts[0])
                if not parts[0].isdigit() or int(parts[0]) not in (ROWS, 2 * ROWS):
                    return check(False, f"a part of a new table is there: {parts}")
        check(True, f"{ROUNDS} processes were killed while they changed tables: every statement was done whole or not at all")
        if duckdb:
            want = int(ask(folder, "SELECT count(*) FROM t")[0])
            got = duckdb.execute(f"SELECT count(*) FROM '{folder}/warehouse/t/*.parquet'").fetchone()[0] if want else 0
            rows = pq.read_table(f"{folder}/warehouse/t").num_rows
            check(got == want == rows, f"DuckDB and pyarrow read the same table: {want} rows, {got} and {rows}")


killed_at_any_moment()
sys.exit(1 if failed else 0)
