#!/usr/bin/env python3
"""A warehouse that was copied or moved uses its own files, and DROP deletes only what is the table's."""

import ctypes
import os
import shutil
import struct
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S
from warehouse import Application, Warehouse

SAMPLES = Path(__file__).resolve().parents[1] / "compat"
REFUSED = "INVALID_ARGUMENT"
ROWS = "AS SELECT id AS v, id % 2 AS p FROM range(4)"
TABLES = {
    "plain": "",
    "d.parts": "PARTITIONED BY (p)",
    "d.lake": "USING delta",
    "d.ice": "USING iceberg PARTITIONED BY (p) TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')",
    "located.t": "",
    "outer_files": "LOCATION '{home}/files'",
    "outer_lake": "USING delta LOCATION '{home}/lake'",
    "outer_ice": "USING iceberg LOCATION '{home}/ice'",
}


class Skip(Exception):
    pass


def expect(got, want):
    assert got == want, f"expected {want!r}, got {got!r}"


def beside(w, name):
    (w.root / name).mkdir(exist_ok=True)
    return Warehouse(w.root / name)


def copy(w, name, source):
    shutil.copytree(source.root / "warehouse", w.root / name / "warehouse", symlinks=True)
    return beside(w, name)


def contents(w):
    return {path: path.is_file() and path.read_bytes() for path in w.root.rglob("*")}


def fill(w):
    home = w.root / "warehouse"
    w.run(f"""CREATE DATABASE d; CREATE DATABASE located LOCATION '{home}/there';
        {"".join(f"CREATE TABLE {name} {clauses.format(home=home)} {ROWS};" for name, clauses in TABLES.items())}
        ALTER TABLE d.parts ADD PARTITION (p = 2) LOCATION '{home}/far'; INSERT INTO d.parts VALUES (0, 2);
        INSERT INTO d.ice VALUES (9, 1), (0, 1); DELETE FROM d.ice WHERE v = 9""")


def sums(w):
    return w.run("".join(f"SELECT sum(v) FROM {name};" for name in TABLES)).split(";")


def change_all(w):
    expect(sums(w), ["6"] * len(TABLES))
    w.run("".join(f"INSERT OVERWRITE {name} VALUES (5, 2), (2, 0);" for name in TABLES))
    w.run("""SET spark.databricks.delta.retentionDurationCheck.enabled = false; VACUUM d.lake RETAIN 0 HOURS;
        SET spark.sql.catalog.spark_catalog = org.apache.iceberg.spark.SparkSessionCatalog;
        CALL spark_catalog.system.expire_snapshots('d.ice', TIMESTAMP '2200-01-01');
        CREATE TABLE located.u AS SELECT 1 AS v""")
    expect(sums(w), ["7"] * len(TABLES))
    expect(len(list(w.root.glob("warehouse/d.db/ice/data/*/*.parquet"))), 2)
    w.run("DROP TABLE plain; DROP DATABASE d CASCADE; DROP DATABASE located CASCADE")
    expect([name for name in ("plain", "d.db", "far", "there/t") if (w.root / "warehouse" / name).exists()], [])


def a_copy_and_its_copy_leave_the_original_alone(w):
    fill(original := beside(w, "original"))
    first = copy(w, "first", original)
    first.run("ALTER TABLE plain SET TBLPROPERTIES (k = 'v'); INSERT INTO d.ice VALUES (0, 0)")
    before = contents(original), contents(first)
    change_all(copy(w, "second", first))
    expect(contents(first), before[1])
    change_all(first)
    expect(contents(original), before[0])


def a_moved_warehouse_keeps_its_rows(w):
    fill(beside(w, "old"))
    (w.root / "old").rename(w.root / "new")
    change_all(beside(w, "new"))
    assert not (w.root / "old").exists()


def a_link_to_a_warehouse_is_no_copy(w):
    (w.root / "link").symlink_to(beside(w, "real").root)
    linked, real = beside(w, "link"), beside(w, "real")
    fill(linked)
    linked.run(f"CREATE DATABASE far LOCATION '{w.root}/far'; CREATE TABLE far.t {ROWS}")
    expect(real.run("SELECT sum(v) FROM far.t"), "6")
    (w.root / "link").unlink()
    (w.root / "link").symlink_to(copy(w, "copy", real).root)
    before = contents(beside(w, "copy"))
    change_all(real)
    expect(contents(beside(w, "copy")), before)


def a_copy_refuses_managed_tables_whose_files_were_not_copied(w):
    original = beside(w, "original")
    original.run(f"""CREATE DATABASE far LOCATION '{original.root}/far'; CREATE TABLE far.t {ROWS};
        CREATE TABLE parts PARTITIONED BY (p) {ROWS}; CREATE TABLE linked {ROWS};
        ALTER TABLE parts ADD PARTITION (p = 2) LOCATION '{original.root}/part';
        CREATE TABLE outer_files LOCATION '{original.root}/files' {ROWS}""")
    linked = original.root / "warehouse/linked"
    linked.symlink_to(linked.rename(original.root / "disk"))
    before = contents(original)
    with Application(copy(w, "copy", original)) as a:
        for name in "far.t", "parts", "linked":
            expect([a.sql(f"DROP TABLE {name}"), a.sql(f"INSERT OVERWRITE {name} VALUES (1, 2)")], [REFUSED] * 2)
        expect(a.sql("SELECT sum(v) FROM outer_files"), [(6,)])
        a.sql("DROP DATABASE far CASCADE")
    expect(contents(original), before)
    shutil.rmtree(original.root / "warehouse")
    expect(beside(w, "copy").run("SELECT sum(v) FROM parts"), "6")


def a_copy_of_an_interrupted_change_leaves_the_original_alone(w):
    def state(warehouse):
        with Application(warehouse) as a:
            return [a.sql(f"SELECT * FROM d.{name} ORDER BY v") for name in "tu"]

    original = beside(w, "original")
    original.run(f"""CREATE DATABASE d; CREATE TABLE d.t PARTITIONED BY (p) {ROWS};
        ALTER TABLE d.t ADD PARTITION (p = 2) LOCATION '{original.root}/warehouse/far';
        INSERT INTO d.t VALUES (20, 2)""")
    saved = copy(w, "saved", original)
    n_intents = n_refused = 0
    for statement in (
        "DROP DATABASE d CASCADE",
        "ALTER TABLE d.t RENAME TO d.u",
        "ALTER TABLE d.t DROP PARTITION (p = 1), PARTITION (p = 2)",
        "INSERT OVERWRITE d.t VALUES (7, 2), (8, 3)",
        "INSERT INTO d.t VALUES (7, 0), (8, 3)",
    ):
        for calls, n in [(calls, n) for calls in ("rename,?renameat2", "unlink,?unlinkat") for n in (1, 2)]:
            shutil.rmtree(original.root)
            copy(w, "original", saved)
            tracer = ["strace", "-qqf", "-o", os.devnull, f"-einject=?{calls}:signal=KILL:when={n}"]
            error = original.start(statement, tracer).communicate(timeout=WAIT_S)[1]
            if "strace:" in error:
                raise Skip(error.strip())
            n_intents += (original.root / "warehouse/_catalog/intent").exists()
            before, trial = contents(original), copy(w, "trial", original)
            found = state(trial)
            assert contents(original) == before, f"{statement}, killed at {calls} {n}"
            n_refused += found[0] == REFUSED
            assert found == state(original) or (found[0] == REFUSED and "OVERWRITE" in statement), (statement, found)
            shutil.rmtree(trial.root)
    assert n_intents >= 5 and n_refused, (n_intents, n_refused)


class Sample(Warehouse):
    """The samples name /proc/self/cwd/warehouse, so a process in `directory` finds the original there."""

    def __init__(self, directory, home):
        super().__init__(directory)
        self.home = home

    def settings(self):
        return super().settings() | {"spark.sql.warehouse.dir": str(self.home)}


def warehouses_of_earlier_releases_are_followed(w):
    for version in "v1", "v2.1", "v3":
        root = w.root / version
        shutil.copytree(SAMPLES / version / "state/warehouse", root / "old/warehouse")
        shutil.copytree(root / "old/warehouse", root / "new")
        names = ["types", "sales.orders", "crashed.appended", "crashed.overwritten"]
        names += ["lake.in_delta", "lake.in_iceberg"] * (version == "v3")
        counts = "".join(f"SELECT count(*) FROM {name};" for name in names)
        original, trial = Sample(root / "old", "/proc/self/cwd/warehouse"), Sample(root / "old", root / "new")
        before = contents(original)
        found = trial.run(counts)
        shutil.copytree(root / "old/warehouse", root / "moved")
        expect(Sample(root, root / "moved").run(counts), found)
        trial.run("".join(f"TRUNCATE TABLE {name}; DROP TABLE {name};" for name in names))
        expect(contents(original), before)
        assert not (root / "new/sales.db/orders").exists()
        expect(original.run(counts), found)
        assert "0" not in found.split(";"), found


def a_location_of_an_earlier_release_is_followed(w):
    """The samples have such locations beside their warehouse, so here the directory above both is the warehouse."""
    old, new = w.root / "old", w.root / "new"
    shutil.copytree(SAMPLES / "v3/state/external", old / "external")
    shutil.copytree(SAMPLES / "v3/state/warehouse/_catalog", old / "_catalog", ignore=shutil.ignore_patterns("intent"))
    shutil.copytree(old, new)
    before, trial = contents(Warehouse(old)), Sample(old, new)
    assert trial.run("SELECT count(*) FROM outside") != "0"
    expect(trial.run("INSERT OVERWRITE outside VALUES (7, 'copy'); TABLE outside"), "7,copy")
    expect(contents(Warehouse(old)), before)


def forget_homes(w):
    """Cuts the warehouse's place off the end of each entry, since releases up to 0.3.0 did not record it."""
    checksum = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    checksum.restype, checksum.argtypes = ctypes.c_uint64, [ctypes.c_char_p, ctypes.c_size_t]
    home = bytes(w.root / "warehouse")
    entries = [path for path in w.root.glob("warehouse/_catalog/*") if path.read_bytes().endswith(home)]
    assert entries
    for path in entries:
        record = path.read_bytes()
        body = record[16 : -len(home) - (1 if len(home) < 128 else 2)]
        path.write_bytes(record[:4] + struct.pack("<IQ", len(body), checksum(body, len(body))) + body)


def an_entry_of_an_earlier_release_has_the_origin_of_the_others(w):
    original, names = beside(w, "original"), [f"far.t{i}" for i in range(8)]  # some are read before `plain`
    tables = "".join(f"CREATE TABLE {name} {ROWS};" for name in [*names, "plain"])
    original.run(f"CREATE DATABASE far LOCATION '{original.root}/far'; {tables}")
    forget_homes(original)
    before = contents(original)
    with Application(copy(w, "copy", original)) as a:
        expect([a.sql(f"DROP TABLE {name}") for name in ["plain", *names]], [[]] + [REFUSED] * len(names))
        a.sql("DROP DATABASE far CASCADE")
    expect(contents(original), before)
    expect(original.run("SELECT sum(v) FROM far.t0"), "6")
    fill(old := beside(w, "old"))
    forget_homes(old)
    old.root.rename(w.root / "new")
    change_all(beside(w, "new"))
    assert not old.root.exists()


def drop_keeps_the_files_of_an_entry_without_an_origin(w):
    original = beside(w, "original")
    tables = "".join(f"CREATE TABLE far.{name} {ROWS};" for name in ("plain", "altered", "renamed", "left"))
    original.run(f"CREATE DATABASE far LOCATION '{original.root}/far'; {tables}")
    forget_homes(original)
    before, trial = contents(original), copy(w, "copy", original)
    trial.run("ALTER TABLE far.altered SET TBLPROPERTIES ('a' = 'b'); ALTER TABLE far.renamed RENAME TO far.other")
    with Application(trial) as a:
        expect([a.sql(f"DROP TABLE far.{name}") for name in ("plain", "altered", "other")], [[]] * 3)
        expect(a.sql("DROP DATABASE far CASCADE"), [])
        expect(sum("stay" in warning for warning in a.warnings()), 4)
    expect(contents(original), before)


def a_table_of_the_first_release_loses_partitions_only_on_request(w):
    shutil.copytree(SAMPLES / "v1/state/warehouse", w.root / "warehouse")
    count = "SELECT count(*) FROM sales.orders"
    with Application(w) as a:
        before = a.sql(count)
        a.sql("CREATE TABLE one AS SELECT * FROM sales.orders LIMIT 1")
        a.sql("CREATE TABLE every AS SELECT * FROM sales.orders")
        expect(a.sql("INSERT OVERWRITE sales.orders SELECT * FROM one"), "PARTITION_OVERWRITE_MODE_UNKNOWN")
        expect([a.sql("INSERT OVERWRITE sales.orders SELECT * FROM every"), a.sql(count)], [[], before])
        a.sql("ALTER TABLE sales.orders SET TBLPROPERTIES ('a' = 'b')")
    with Application(w) as a:
        expect(a.sql("INSERT OVERWRITE sales.orders SELECT * FROM one"), "PARTITION_OVERWRITE_MODE_UNKNOWN")
        a.sql("ALTER TABLE sales.orders SET SERDEPROPERTIES ('partitionOverwriteMode' = 'static')")
        expect([a.sql("INSERT OVERWRITE sales.orders SELECT * FROM one"), a.sql(count)], [[], [(1,)]])


def drop_keeps_the_files_of_a_table_without_gc(w):
    w.run(f"CREATE DATABASE d; CREATE TABLE t USING iceberg TBLPROPERTIES ('gc.enabled' = 'false') {ROWS}")
    w.run(f"CREATE TABLE d.t USING iceberg TBLPROPERTIES ('gc.enabled' = 'false') {ROWS}")
    with Application(w) as a:
        expect(a.sql("DROP TABLE t PURGE"), "ICEBERG_INVALID_OPERATION")
        expect([a.sql("DROP TABLE t"), a.sql("DROP DATABASE d CASCADE"), a.sql("SHOW TABLES")], [[]] * 3)
        expect(sum("gc.enabled" in warning for warning in a.warnings()), 2)
        for directory in "t", "d.db/t":
            location = f"USING iceberg LOCATION '{w.root}/warehouse/{directory}'"
            expect(a.sql(f"CREATE TABLE IF NOT EXISTS u {location} {ROWS}"), "ICEBERG_INVALID_OPERATION")
            a.sql(f"CREATE TABLE u {location}")
            expect([a.sql("SELECT sum(v) FROM u"), a.sql("DROP TABLE u")], [[(6,)], []])


def a_partition_is_deleted_only_by_a_value_of_its_type(w):
    w.run(f"CREATE TABLE t PARTITIONED BY (p, q) AS SELECT *, 0 AS q FROM (SELECT {ROWS.removeprefix('AS SELECT')})")
    with Application(w) as a:
        a.sql("SET spark.sql.ansi.enabled = false")
        for policy in "ANSI", "LEGACY":
            a.sql(f"SET spark.sql.storeAssignmentPolicy = {policy}")
            for value in "1.5", "true", "'1x'", "18446744073709551617", "TIMESTAMP '1970-01-01 00:00:01Z'":
                for verb in "TRUNCATE TABLE t", "ALTER TABLE t DROP IF EXISTS":
                    for rest in "", ", q = 0":
                        statement = f"{verb} PARTITION (p = {value}{rest})"
                        expect((statement, a.sql(statement)), (statement, "CAST_INVALID_INPUT"))
        expect(a.sql("SELECT sum(v) FROM t"), [(6,)])


def main():
    failed = False
    for test in (
        a_copy_and_its_copy_leave_the_original_alone,
        a_moved_warehouse_keeps_its_rows,
        a_link_to_a_warehouse_is_no_copy,
        a_copy_refuses_managed_tables_whose_files_were_not_copied,
        a_copy_of_an_interrupted_change_leaves_the_original_alone,
        warehouses_of_earlier_releases_are_followed,
        a_location_of_an_earlier_release_is_followed,
        an_entry_of_an_earlier_release_has_the_origin_of_the_others,
        drop_keeps_the_files_of_an_entry_without_an_origin,
        a_table_of_the_first_release_loses_partitions_only_on_request,
        drop_keeps_the_files_of_a_table_without_gc,
        a_partition_is_deleted_only_by_a_value_of_its_type,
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
