#!/usr/bin/env python3
"""Several applications on one warehouse, interleaved at chosen points, and killed in the middle of commits."""

import fcntl
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, until
from warehouse import Application, Warehouse

CONFLICT = "CONCURRENT_MODIFICATION"


def expect(got, want):
    assert got == want, f"expected {want!r}, got {got!r}"


class Paused:
    """A statement that has been analyzed and has begun to write; {rows} stands for a query that waits at a gate."""

    def __init__(self, w, statement, rows="SELECT 1 AS v"):
        self.gate = Path(tempfile.mkdtemp(dir=w.root))
        script = self.gate / "wait.sh"
        script.write_text(f"touch {self.gate}/reached; until [ -e {self.gate}/open ]; do sleep 0.01; done; exec cat\n")
        query = f"SELECT TRANSFORM (v) USING 'sh {script}' AS (v INT) FROM ({rows})"
        self.process = w.start(statement.format(rows=query))
        until("the gate", lambda: (self.gate / "reached").exists() or self.process.poll() is not None)

    def resume(self):
        (self.gate / "open").touch()
        return Warehouse.outcome(self.process)

    def kill(self):
        self.process.kill()
        self.resume()


def the_loser_of_a_create_removes_only_its_own_files(w):
    for catalog, error in ("hive", "TABLE_OR_VIEW_ALREADY_EXISTS"), ("in-memory", "LOCATION_ALREADY_EXISTS"):
        w.catalog = catalog
        name = catalog[:2]
        slow = Paused(w, f"CREATE TABLE {name}t AS {{rows}}")
        w.run(f"CREATE TABLE {name}t (v INT); INSERT INTO {name}t VALUES (7)")
        expect(slow.resume(), error)
        expect(w.run(f"SELECT * FROM parquet.`warehouse/{name}t`"), "7")
    expect(w.staging(), [])


def create_if_not_exists_yields_to_the_winner(w):
    slow = Paused(w, "CREATE TABLE IF NOT EXISTS t AS {rows}")
    w.run("CREATE TABLE t AS SELECT 7 AS v")
    expect((slow.resume(), w.run("SELECT * FROM t")), ("", "7"))


def a_running_application_sees_the_others_changes(w):
    w.run("CREATE DATABASE d; CREATE TABLE t (a INT)")
    with Application(w) as a:
        expect(a.sql("SHOW TABLES IN d"), [])
        w.run("CREATE TABLE d.t AS SELECT 1 AS v; ALTER TABLE t ADD COLUMN b INT")
        expect(a.sql("DROP DATABASE d"), "SCHEMA_NOT_EMPTY")
        expect(a.sql("SELECT * FROM d.t"), [(1,)])
        expect(a.sql("ALTER TABLE t ADD COLUMN c INT"), [])
        w.run(
            "".join(f"CREATE VIEW v{i} AS SELECT {i} AS v;" for i in range(600))
        )  # more than the list of changes holds
        expect(a.sql("SELECT * FROM v0 UNION ALL SELECT * FROM v599"), [(0,), (599,)])
    expect(w.run("SHOW COLUMNS IN t"), "a;b;c")


def of_two_overwrites_the_later_wins_whole(w):
    w.run("CREATE TABLE t (v INT)")
    for target, source in ("t", "t"), ("DIRECTORY 'out' USING parquet", "parquet.`out`"):
        slow = Paused(w, f"INSERT OVERWRITE {target} {{rows}}")
        w.run(f"INSERT OVERWRITE {target} SELECT 2 AS v")
        expect((slow.resume(), w.run(f"SELECT * FROM {source}")), ("", "1"))


def a_write_to_a_changed_table_is_a_conflict(w):
    changes = ["DROP TABLE t", "DROP TABLE t; CREATE TABLE t (v INT)", "ALTER TABLE t ADD COLUMN w INT"]
    for change in [*changes, "ALTER TABLE t RENAME TO u", "ALTER TABLE t SET LOCATION 'moved'"]:
        w.run("DROP TABLE IF EXISTS t; CREATE TABLE t (v INT)")
        slow = Paused(w, "INSERT INTO t {rows}")
        w.run(change)
        expect((change, slow.resume()), (change, CONFLICT))
    expect(w.run("SELECT count(*) FROM t; SELECT count(*) FROM u"), "0;0")


def rewriting_a_partition_loses_no_concurrent_append(w):
    w.run("CREATE TABLE t (v INT) PARTITIONED BY (p INT) STORED AS PARQUET; INSERT INTO t VALUES (1, 1)")
    slow = Paused(w, "INSERT OVERWRITE t SELECT v + 10, 1 FROM ({rows})", "SELECT v FROM t")
    w.run("INSERT INTO t VALUES (2, 1)")
    expect((slow.resume(), w.run("SELECT v FROM t ORDER BY v")), (CONFLICT, "1;2"))


def a_changed_source_conflicts_only_without_a_serial_order(w):
    w.run("CREATE TABLE a AS SELECT 1 AS v; CREATE TABLE b (v INT)")
    slow = Paused(w, "INSERT INTO b {rows}", "SELECT v FROM a")
    w.run("INSERT INTO a VALUES (2); INSERT INTO b VALUES (3)")
    expect((slow.resume(), w.run("SELECT v FROM b ORDER BY v")), ("", "1;3"))
    slow = Paused(w, "INSERT INTO b {rows}", "SELECT v FROM a")
    w.run("INSERT INTO a SELECT v FROM b")  # write skew: each has read what the other writes
    expect(slow.resume(), CONFLICT)
    slow = Paused(w, "SET spark.sparkc.warehouse.validateSources=false; INSERT INTO b {rows}", "SELECT v FROM a")
    w.run("INSERT INTO a SELECT v FROM b")
    expect(slow.resume(), "spark.sparkc.warehouse.validateSources,false")


def the_next_writer_removes_a_dead_writers_staging_only(w):
    w.run("CREATE TABLE t (v INT)")
    alive = Paused(w, "INSERT INTO t {rows}")
    Paused(w, "INSERT INTO t {rows}").kill()
    expect(len(w.staging()), 2)
    w.run("INSERT OVERWRITE t VALUES (2)")
    expect(len(w.staging()), 1)
    expect((alive.resume(), w.run("SELECT v FROM t ORDER BY v"), w.staging()), ("", "1;2", []))


def one_bad_entry_blocks_nothing_else(w):
    w.run("CREATE DATABASE d; CREATE TABLE d.orphan AS SELECT 1 AS v; CREATE TABLE bad AS SELECT 2 AS v")
    for path in (w.root / "warehouse/_catalog").iterdir():
        if path.suffix == ".schema":
            path.unlink()
        elif path.suffix == ".table" and b"orphan" not in path.read_bytes():
            path.write_bytes(path.read_bytes()[:-1])
    expect(w.run("CREATE TABLE t AS SELECT * FROM d.orphan; SELECT * FROM t"), "1")
    for statement in "SELECT * FROM bad", "CREATE TABLE bad (v INT)":
        expect(Warehouse.outcome(w.start(statement)), "FAILED_READ_FILE.CORRUPT")


def a_lock_that_is_never_released_ends_in_a_timeout(w):
    w.run("CREATE TABLE t (v INT)")
    with open(w.root / "warehouse/_catalog/lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        outcome = Warehouse.outcome(w.start("SET spark.sparkc.warehouse.lockTimeout=50ms; DROP TABLE t"))
    expect(outcome, "DEADLINE_EXCEEDED")


SETUP = """CREATE DATABASE d; CREATE TABLE d.t PARTITIONED BY (p) AS SELECT id AS v, id % 3 AS p FROM range(6);
ALTER TABLE d.t ADD PARTITION (p = 4) LOCATION '{root}/warehouse/far'; INSERT INTO d.t VALUES (40, 4)"""
KILLED = [
    "INSERT OVERWRITE d.t SELECT id + 10, id % 4 + 1 FROM range(8)",
    "CREATE TABLE d.u PARTITIONED BY (p) AS SELECT * FROM d.t",
    "ALTER TABLE d.t RENAME TO d.u",
    "ALTER TABLE d.t PARTITION (p = 1) RENAME TO PARTITION (p = 7)",
    "ALTER TABLE d.t DROP PARTITION (p = 1), PARTITION (p = 4)",
    "TRUNCATE TABLE d.t",
    "DROP DATABASE d CASCADE",
]


def a_kill_at_any_rename_or_removal_leaves_all_or_nothing(w):
    def state():
        with Application(w) as a:
            return [a.sql(q.format(t)) for t in "tu" for q in ("SELECT * FROM d.{} ORDER BY v", "SHOW PARTITIONS d.{}")]

    def restore():
        shutil.rmtree(w.root / "warehouse")
        shutil.copytree(w.root / "saved", w.root / "warehouse")

    w.run(SETUP.format(root=w.root))
    shutil.copytree(w.root / "warehouse", w.root / "saved")
    before = state()
    for statement in KILLED:
        restore()
        w.run(statement)
        after, kills = state(), 0
        assert after != before, statement
        for calls in "rename,?renameat2", "renameat", "unlink,?unlinkat":  # strace counts each call by itself
            for n in range(1, 1000):
                restore()
                tracer = ["strace", "-qqf", "-o", os.devnull, f"-einject=?{calls}:signal=KILL:when={n}"]
                process = w.start(statement, tracer)
                error = process.communicate(timeout=WAIT_S)[1]
                if "strace:" in error:
                    raise Skip(error.strip())
                assert state() in (before, after), f"{statement}, killed at {calls} {n}: {state()}"
                if process.returncode == 0:
                    break
                kills += 1
        assert kills >= 3, f"{statement} was killed {kills} times"


def a_reader_on_a_full_disk_sees_all_of_a_killed_write_or_none_or_an_error(w):
    full_disk = ["sh", "-c", 'trap "" XFSZ; ulimit -f 0; exec "$@"', "sh"]
    w.run("CREATE TABLE other AS SELECT 7 AS v; CREATE TABLE t PARTITIONED BY (p) AS SELECT 1 AS v, 1 AS p")
    outcomes = set()
    for n in range(1, 100):
        w.run("INSERT OVERWRITE t VALUES (1, 1)")
        tracer = ["strace", "-qqf", "-o", os.devnull, f"-einject=?renameat,?renameat2:signal=KILL:when={n}"]
        process = w.start("INSERT OVERWRITE t VALUES (2, 2)", tracer)
        if "strace:" in (error := process.communicate(timeout=WAIT_S)[1]):
            raise Skip(error.strip())
        outcomes.add(Warehouse.outcome(w.start("SELECT v FROM other; SELECT v FROM t", full_disk)))
        expect(Warehouse.outcome(w.start("SELECT v FROM other", full_disk)), "7")
        if process.returncode == 0:
            break
    expect(outcomes, {"7;1", "7;2", "INCOMPLETE_COMMIT"})


def a_table_that_is_replaced_after_its_listing_is_listed_again(w):
    w.run("CREATE TABLE t AS SELECT 1 AS v")
    (file,), log = w.root.rglob("*.parquet"), w.root / "trace"
    log.touch()
    stop = "-einject=?open,openat:error=ENOENT:signal=STOP:when=1"
    process = w.start("SELECT v FROM t", ["strace", "-qqf", "-o", log, "-P", file, stop])
    until("the reader to open the file", lambda: "stopped by" in log.read_text() or process.poll() is not None)
    if process.returncode is not None:
        raise Skip(process.stderr.read().strip())
    w.run("INSERT OVERWRITE t VALUES (2)")
    os.kill(int(log.read_text().split()[0]), signal.SIGCONT)
    expect(Warehouse.outcome(process), "2")


class Skip(Exception):
    pass


def main():
    failed = False
    for test in (
        the_loser_of_a_create_removes_only_its_own_files,
        create_if_not_exists_yields_to_the_winner,
        a_running_application_sees_the_others_changes,
        of_two_overwrites_the_later_wins_whole,
        a_write_to_a_changed_table_is_a_conflict,
        rewriting_a_partition_loses_no_concurrent_append,
        a_changed_source_conflicts_only_without_a_serial_order,
        the_next_writer_removes_a_dead_writers_staging_only,
        one_bad_entry_blocks_nothing_else,
        a_lock_that_is_never_released_ends_in_a_timeout,
        a_kill_at_any_rename_or_removal_leaves_all_or_nothing,
        a_reader_on_a_full_disk_sees_all_of_a_killed_write_or_none_or_an_error,
        a_table_that_is_replaced_after_its_listing_is_listed_again,
    ):
        name = test.__name__.replace("_", " ")
        try:
            with Warehouse() as w:
                test(w)
            print(f"ok {name}", flush=True)
        except Skip as reason:
            print(f"skip {name}: {reason}", flush=True)
        except (AssertionError, subprocess.SubprocessError) as error:
            failed = True
            print(f"not ok {name}: {error}", flush=True)
    return failed


sys.exit(main())
