"""Where DELETE, UPDATE and MERGE store their rows on several executors, and what they leave behind."""

import os
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import stores
from engines import children, kill
from support import iceberg_scenarios
from support.harness import WAIT_S, until

SCRATCH = "_sparkc_scratch-"
CATALOG = "spark.sql.catalog.ice"
CLUSTER = "local-cluster[2,1,512]"
UPSERT = "ON t.id = s.id WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
LARGE = 1_200_000  # rows


def create(spark, format, path):
    table = f"{format}.`{path}`"
    spark.sql(f"CREATE TABLE {table} USING {format} AS SELECT id, 0 n FROM range(0, 10, 1, 2)")
    return table


def merge_through(spark, table, script):
    source = f"SELECT TRANSFORM (id, 1) USING 'sh {script}' AS (id BIGINT, n INT) FROM range(5, 15)"
    return spark.sql(f"MERGE INTO {table} t USING ({source}) s {UPSERT}")


def gate(directory):
    (script := directory / "gate.sh").write_text(
        f"cd {directory}; touch started; for i in $(seq {WAIT_S * 20}); do [ -e go ] && break; sleep 0.05; done; cat"
    )
    return script


def hadoop_catalog(warehouse):
    return {key: value for key, value in iceberg_scenarios.settings(warehouse).items() if key.startswith(CATALOG)}


def scratch_in(path):
    return list(path.rglob(f"{SCRATCH}*"))


def totals(spark, table):
    return spark.sql(f"SELECT count(*), sum(n) FROM {table}").first()


@pytest.mark.parametrize("format", ["delta", "iceberg"])
@pytest.mark.parametrize("outcome", ["success", "failure", "cancellation"])
def test_the_directory_ends_with_the_statement(remote, tmp_path, format, outcome):
    table, script = create(remote, format, tmp_path / "t"), gate(tmp_path)
    script.write_text(script.read_text() + "; exit 1" * (outcome == "failure"))
    with ThreadPoolExecutor(1) as pool:
        merged = pool.submit(merge_through, remote, table, script)
        until("the source to start", (tmp_path / "started").exists)
        (directory,) = scratch_in(tmp_path)
        (directory / "part").write_text("not Parquet")
        assert totals(remote, table) == totals(remote, f"parquet.`{directory.parent}`") == (10, 0)
        remote.interruptAll() if outcome == "cancellation" else (tmp_path / "go").touch()
        assert (merged.exception() is None) == (outcome == "success")
    (tmp_path / "go").touch()
    until("the directory to go", lambda: not scratch_in(tmp_path))
    assert totals(remote, table) == ((15, 10) if outcome == "success" else (10, 0))


@pytest.mark.parametrize("format", ["delta", "iceberg"])
def test_what_a_killed_driver_leaves_is_collected(spark, tmp_path, format):
    table = create(spark, format, tmp_path / "db/t")
    directory = tmp_path / ("db/t" if format == "delta" else "db/t/data") / f"{SCRATCH}0"
    for key, value in hadoop_catalog(tmp_path).items():
        spark.conf.set(key, value)
    directory.mkdir()
    for name in "part-old", ".part-old.0.tmp":
        (directory / name).touch()
        os.utime(directory / name, (1, 1))
    (directory / "part-new").touch()
    spark.sql(f"VACUUM {table}" if format == "delta" else "CALL ice.system.remove_orphan_files('db.t')").collect()
    assert [path.name for path in directory.iterdir()] == ["part-new"]


def own_executors():
    drivers = [pid for pid in children(os.getpid()) if b"\0sql\0" in Path(f"/proc/{pid}/cmdline").read_bytes()]
    return children(*drivers)


def two_executors(**more):
    return {"spark.master": CLUSTER} | more


@pytest.mark.parametrize("format", ["delta", "iceberg"])
@pytest.mark.nightly(one_in=2)
def test_on_an_object_store_with_the_credentials_of_the_table(tmp_path, format):
    """The source is readable only with the session's key, and the table only with its own."""
    store = stores.s3(tmp_path)

    def has_wrong_key(request):
        is_own = re.search(r"[/=]own\b|\?delete", request.path) is not None
        return is_own != ("=owner/" in request.headers["Authorization"])

    store.mock.refuse = has_wrong_key
    keys = {"fs.s3a.access.key": "owner", "fs.s3a.secret.key": "secret"}
    catalog = hadoop_catalog(f"{store.url}/own") | {f"{CATALOG}.hadoop.{key}": value for key, value in keys.items()}
    options = ", ".join(f"'{key}' = '{value}'" for key, value in keys.items())
    table, clauses = ("t", f"OPTIONS ({options}) LOCATION '@/own'") if format == "delta" else ("ice.db.t", "")
    text = f"""INSERT OVERWRITE DIRECTORY '@/source' USING parquet SELECT id, 1 n FROM range({LARGE});
        CREATE TABLE {table} USING {format} {clauses} AS SELECT id, 0 n FROM range(-5, 5);
        MERGE INTO {table} t USING parquet.`@/source` s {UPSERT};
        SELECT count(*), sum(n) FROM {table}"""
    assert store.sql(text, two_executors(**catalog))[-1].split() == [str(LARGE + 5), str(LARGE)]
    commands = [r.command for r in store.mock.server.requests if SCRATCH in r.path.partition("?")[0]]
    assert "PUT" in commands and 0 < commands.count("GET") < 100  # there are hundreds of chunks
    assert not [key for key in store.mock.objects if SCRATCH in key]


@pytest.mark.parametrize(
    ("rows", "conf"),
    [
        (10, two_executors()),
        (LARGE, {"spark.master": "local[2]"}),
        (LARGE, two_executors(**{"spark.io.encryption.enabled": "true"})),
    ],
    ids=["small", "local", "encrypted"],
)
def test_executors_hold_the_rows(tmp_path, rows, conf):
    store, table = stores.s3(tmp_path), "delta.`@/t`"
    text = f"""CREATE TABLE {table} USING delta AS SELECT 0L id, 0 n;
        MERGE INTO {table} t USING (SELECT id, 1 n FROM range({rows})) s {UPSERT}"""
    assert store.sql(text, conf)[-1].split() == [str(rows), "1", "0", str(rows - 1)]
    assert not [r for r in store.mock.server.requests if SCRATCH in r.path]


def test_a_small_statement_starts_over_with_files(tmp_path):
    """The executors are killed as they read the table, when they hold the source."""
    store, table, pending = stores.s3(tmp_path), "delta.`@/t`", [True]
    store.sql(f"CREATE TABLE {table} USING delta AS SELECT id, 0 n FROM range(0, 10, 1, 1)")

    def kill_executors(request):
        if request.command == "GET" and ".parquet" in request.path and pending and (pids := own_executors()):
            pending.clear()
            kill(pids)

    store.mock.server.interfere = kill_executors
    text = f"MERGE INTO {table} t USING (SELECT id, 1 n FROM range(5, 15)) s {UPSERT}"
    assert store.sql(text, two_executors())[-1].split() == ["10", "5", "0", "5"]
    assert [r for r in store.mock.server.requests if SCRATCH in r.path]
    assert not [key for key in store.mock.objects if SCRATCH in key]
