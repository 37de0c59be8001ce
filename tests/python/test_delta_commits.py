"""Delta commits among other writers, on faulty stores, and in processes that are killed."""

import itertools
import json
import os
import shutil
import signal
import subprocess

import pytest
import stores
from support.delta_writers import check_no_commit_is_lost
from support.harness import WAIT_S, environment

T = "delta.`@/t`"
CREATE = f"CREATE TABLE {T} USING delta PARTITIONED BY (p) {{}} AS SELECT id, id p FROM range(2)"
IDS = f"SELECT id FROM {T} ORDER BY id"
OBJECT_STORES = [stores.s3, stores.azure, stores.gcs]
DYNAMIC = "SET spark.sql.sources.partitionOverwriteMode=dynamic; "
ONCE = "SET spark.databricks.delta.write.txnAppId=a; SET spark.databricks.delta.write.txnVersion=1; "
REPLACE_USING = f"INSERT INTO {T} REPLACE USING ({{}}) SELECT 5L id, 0L p"
REPLACE_ON = f"INSERT INTO {T} t REPLACE ON t.id = s.id (SELECT 5L id, 0L p) s"


def local(directory):
    return stores.Store(directory, None, str(directory), {})


def append(n, p=0):
    return f"INSERT INTO {T} VALUES ({n}, {p})"


def overwrite(n, p):
    return f"INSERT OVERWRITE {T} PARTITION (p = {p}) VALUES ({n})"


def is_commit(request, version=1):
    return request.command in ("PUT", "POST") and f"{version:020}.json" in request.path


def at_commit(store, action, version=1):
    """action(request) runs once, before the store sees that request, and may answer it."""
    pending = [action]
    store.mock.server.interfere = lambda r: pending.pop()(r) if pending and is_commit(r, version) else None


def lose_to(store, statement, version=1):
    def win(_):
        store.sql(statement)

    at_commit(store, win, version)


def actions(store, kind):
    lines = (line for key, data in sorted(store.mock.objects.items()) if ".json" in key for line in data.splitlines())
    return [action[kind] for action in map(json.loads, lines) if kind in action]


def assert_no_orphans(store):
    others = {key for key in store.mock.objects if not key.startswith("t/_delta_log/0")}
    assert others == {f"t/{add['path']}" for add in actions(store, "add")}


def test_eight_writers_lose_no_commit(tmp_path):
    check_no_commit_is_lost(local(tmp_path).sql, str(tmp_path / "t"))


@pytest.mark.parametrize(
    ("ours", "winner", "error", "ids"),
    [
        (append(5), overwrite(6, 0), "", "156"),
        (overwrite(5, 0), overwrite(6, 1), "", "56"),
        (DYNAMIC + overwrite(5, 0), append(6, 1), "", "156"),
        (f"INSERT INTO {T} SELECT id + 5, p FROM {T} WHERE p = 0", append(6, 1), "", "0156"),
        (f"INSERT INTO {T} REPLACE WHERE id < 1 VALUES (0, 3)", append(6), "", "016"),
        (overwrite(5, 0), append(6), "ConcurrentAppendException", "016"),
        (DYNAMIC + overwrite(5, 2), append(6, 2), "ConcurrentAppendException", "016"),
        (f"INSERT OVERWRITE {T} VALUES (5, 0)", append(6, 2), "ConcurrentAppendException", "016"),
        (f"INSERT INTO {T} SELECT (SELECT max(id) FROM {T}), 0", append(6), "ConcurrentAppendException", "016"),
        (f"ALTER TABLE {T} ADD CONSTRAINT c CHECK (id < 5)", append(6), "ConcurrentAppendException", "016"),
        (REPLACE_USING.format("p"), append(6, 1), "", "156"),
        (REPLACE_USING.format("p"), append(6), "ConcurrentAppendException", "016"),
        (REPLACE_USING.format("id"), append(5, 1), "ConcurrentAppendException", "015"),
        (REPLACE_USING.format("id, p"), f"DELETE FROM {T} WHERE p = 0", "ConcurrentDeleteReadException", "1"),
        (REPLACE_ON, REPLACE_ON, "ConcurrentAppendException", "015"),
        (overwrite(5, 0), f"TRUNCATE TABLE {T}", "ConcurrentDeleteReadException", ""),
        (append(5), f"ALTER TABLE {T} SET TBLPROPERTIES ('product' = 'a', 'comment' = 'b')", "", "015"),
        (overwrite(5, 0), f"ALTER TABLE {T} SET TBLPROPERTIES ('product' = 'a')", "MetadataChangedException", "01"),
        (append(5), f"ALTER TABLE {T} SET TBLPROPERTIES ('delta.appendOnly' = true)", "MetadataChangedException", "01"),
        (append(5), f"ALTER TABLE {T} ADD COLUMN z INT", "MetadataChangedException", "01"),
        (append(5), f"ALTER TABLE {T} ADD CONSTRAINT c CHECK (id < 5)", "ProtocolChangedException", "01"),
        (ONCE + append(5), ONCE + append(6), "ConcurrentTransactionException", "016"),
    ],
)
@pytest.mark.nightly(one_in=4)
def test_conflicts(tmp_path, ours, winner, error, ids):
    store = stores.s3(tmp_path)
    store.sql(CREATE.format(""))
    lose_to(store, winner)
    done = store.attempt(ours)
    assert done.returncode == bool(error) and error in done.stderr, done.stderr
    assert store.sql(IDS) == list(ids)
    assert_no_orphans(store)


VECTORS = "TBLPROPERTIES (delta.enableDeletionVectors = true)"
DROP_VECTORS = f"ALTER TABLE {T} DROP FEATURE deletionVectors"
MASK = f"DELETE FROM {T} WHERE id = 0"
REENABLE = f"ALTER TABLE {T} SET {VECTORS}; {MASK}"


# Version 1 of the drop turns the property off, 2 to 4 get checkpoints, and 5 changes the protocol.
@pytest.mark.parametrize(
    ("ours", "winner", "version", "error", "ids"),
    [
        (DROP_VECTORS, MASK, 1, "", "123"),
        (DROP_VECTORS, REENABLE, 2, "MetadataChangedException", "123"),
        (DROP_VECTORS, REENABLE, 5, "MetadataChangedException", "123"),
        (DROP_VECTORS, append(4), 5, "", "01234"),
        (MASK, DROP_VECTORS, 1, "ChangedException", "0123"),
    ],
)
def test_dropping_a_feature_among_other_writers(tmp_path, ours, winner, version, error, ids):
    store = stores.s3(tmp_path)
    store.sql(f"CREATE TABLE {T} USING delta {VECTORS} AS SELECT id, 0L p FROM range(0, 4, 1, 1)")
    lose_to(store, winner, version)
    done = store.attempt(ours)
    assert done.returncode == bool(error) and error in done.stderr, done.stderr
    assert store.sql(IDS) == list(ids)
    is_dropped = "deletionVectors" not in actions(store, "protocol")[-1].get("writerFeatures", [])
    assert is_dropped == (winner != REENABLE)
    assert not (is_dropped and actions(store, "add")[-1].get("deletionVector"))


VECTOR = {"storageType": "u", "pathOrInlineDv": "0" * 20, "offset": 1, "sizeInBytes": 34, "cardinality": 1}
MASKED = {"path": "x", "partitionValues": {}, "size": 9, "modificationTime": 0, "dataChange": True}


@pytest.mark.parametrize(
    ("feature", "version", "action"),
    [
        ("domainMetadata", 1, {"domainMetadata": {"domain": "other", "configuration": "{}", "removed": False}}),
        ("deletionVectors", 4, {"add": MASKED | {"deletionVector": VECTOR}}),
    ],
)
def test_a_feature_that_another_engine_uses_meanwhile_stays(tmp_path, feature, version, action):
    store = stores.s3(tmp_path)
    store.sql(CREATE.format(f"TBLPROPERTIES ('delta.feature.{feature}' = 'supported')"))
    commit = {f"t/_delta_log/{version:020}.json": json.dumps(action).encode()}
    at_commit(store, lambda _: store.mock.objects.update(commit), version)
    assert "DELTA_FEATURE_DROP_CONFLICT" in store.attempt(f"ALTER TABLE {T} DROP FEATURE {feature}").stderr
    assert len(actions(store, "protocol")) == 1


@pytest.mark.nightly
def test_a_dataframe_of_the_table_is_a_read(tmp_path):
    store = stores.s3(tmp_path)
    store.sql(CREATE.format(""))
    lose_to(store, append(6))
    store.program("""
        df = spark.read.load("@/t", "delta").cache()
        assert df.count() == 2
        fails(lambda: df.write.save("@/t", "delta", "append"), "io.delta.exceptions.ConcurrentAppendException")
    """)


def test_one_of_two_creators_wins(tmp_path):
    store = stores.s3(tmp_path)
    lose_to(store, CREATE.format(""), 0)
    store.refuses(f"CREATE TABLE {T} (other INT) USING delta", "DELTA_PROTOCOL_CHANGED")
    assert store.sql(IDS) == ["0", "1"]
    assert_no_orphans(store)


@pytest.mark.parametrize("make", OBJECT_STORES)
def test_a_retry_gets_later_row_ids_and_a_later_time(tmp_path, make):
    store = make(tmp_path)
    store.sql(CREATE.format("TBLPROPERTIES (delta.enableRowTracking = true, delta.enableInCommitTimestamps = true)"))
    lose_to(store, append(6))
    store.sql(append(5))
    tracked = f"SELECT id, _metadata.row_id, _metadata.row_commit_version FROM {T} WHERE id > 1 ORDER BY id"
    assert store.sql(tracked) == ["5\t3\t2", "6\t2\t1"]
    first, second, third = (info["inCommitTimestamp"] for info in actions(store, "commitInfo"))
    assert first < second < third


@pytest.mark.parametrize("make", OBJECT_STORES)
def test_a_lost_reply_commits_once(tmp_path, make):
    store = make(tmp_path)
    store.sql(CREATE.format(""))
    at_commit(store, lambda request: store.mock.server.answer(request) and (500, ""))
    assert store.sql(f"{append(5)}; {IDS}") == ["0", "1", "5"]
    assert len(actions(store, "commitInfo")) == 2


def test_an_unknown_outcome_keeps_the_files(tmp_path):
    store, delayed = stores.s3(tmp_path), []
    store.sql(CREATE.format(""))
    at_commit(store, lambda request: delayed.append(request.body) or (400, ""))
    store.refuses(append(5), "COMMIT_STATE_UNKNOWN")
    store.mock.objects[f"t/_delta_log/{1:020}.json"] = delayed[0]
    assert store.sql(IDS) == ["0", "1", "5"]


def test_stores_that_cannot_order_commits_are_refused(tmp_path):
    store = stores.s3(tmp_path)
    coordinated = {"spark.delta.logStore.s3a.impl": "io.delta.storage.S3DynamoDBLogStore"}
    store.refuses(CREATE.format(""), "DELTA_UNSUPPORTED_FEATURES_FOR_WRITE", "S3DynamoDBLogStore", conf=coordinated)
    store.mock.server.interfere = lambda request: request.headers.__delitem__("If-None-Match")
    store.refuses(CREATE.format(""), "INVALID_STORAGE_CONFIGURATION", "ignores conditions")
    assert not store.mock.objects


@pytest.mark.nightly
def test_a_store_is_probed_once_in_whatever_order_its_settings_come(tmp_path):
    store = stores.s3(tmp_path)
    text = """
    settings = [("fs.s3a.access.key", "other"), ("fs.s3a.secret.key", "secret")]
    for order in settings, settings[::-1]:
        session = spark.newSession()
        for setting in order:
            session.conf.set(*setting)
        session.range(1).write.save("@/t", "delta", "append")
    """
    store.program(text)
    assert len({r.path for r in store.mock.server.requests if r.path.endswith(".tmp")}) == 1


@pytest.mark.nightly
def test_a_killed_writer_leaves_the_old_version_or_the_new(tmp_path):
    store, outcomes = local(tmp_path), set()
    store.sql(CREATE.format("TBLPROPERTIES (delta.checkpointInterval = 1, delta.logRetentionDuration = '1 day')"))
    os.utime(tmp_path / f"t/_delta_log/{0:020}.json", (1, 1))
    original = (tmp_path / "t").rename(tmp_path / "original")
    statement = f"INSERT OVERWRITE delta.`{tmp_path}/t` VALUES (5, 0), (6, 2)"
    env = environment(tmp_path) | {"ASAN_OPTIONS": "detect_leaks=0"}  # that check fails under ptrace
    for call in "fsync", "linkat", "?rename", "?renameat", "?unlink", "unlinkat":
        for ordinal in itertools.count(1):
            shutil.rmtree(tmp_path / "t", ignore_errors=True)
            shutil.copytree(original, tmp_path / "t")
            strace = ["strace", "-fo", os.devnull, f"--trace={call}", f"--inject={call}:signal=KILL:when={ordinal}"]
            done = subprocess.run(
                [*strace, stores.SPARKC, "sql", "-S", "-e", statement], env=env, cwd=tmp_path, timeout=WAIT_S
            )
            if done.returncode == 0:
                break
            assert done.returncode == -signal.SIGKILL
            outcomes.add("".join(store.sql(f"{append(9)}; {IDS}")))
    assert outcomes == {"019", "569"}


def test_checkpoints_do_not_read_the_names_of_the_whole_log(tmp_path):
    store, trace = local(tmp_path), tmp_path / "trace"
    store.sql(CREATE.format("TBLPROPERTIES (delta.checkpointInterval = 2)") + f"; {append(2)}; {append(3)}")
    env = environment(tmp_path) | {"ASAN_OPTIONS": "detect_leaks=0"}  # that check fails under ptrace

    def listings(values):
        statements = "; ".join(map(append, values)).replace("@", str(tmp_path))
        strace = ["strace", "-fyo", trace, "--trace=getdents64"]
        subprocess.run([*strace, stores.SPARKC, "sql", "-e", statements], env=env, timeout=WAIT_S, check=True)
        return trace.read_text().count("_delta_log>")

    assert 0 < listings(range(4, 6)) == listings(range(6, 16))
    assert (tmp_path / f"t/_delta_log/{14:020}.checkpoint.parquet").exists()
    for version in range(14):
        (tmp_path / f"t/_delta_log/{version:020}.json").unlink()
    assert store.sql(IDS) == list(map(str, range(16)))


def test_few_versions_of_a_table_stay_in_memory(spark, tmp_path):
    """What is still in memory can be read without the commits before it."""
    table = f"delta.`{tmp_path}/t`"
    spark.sql(f"CREATE TABLE {table} USING delta AS SELECT 0 id")
    for n in range(1, 9):
        spark.sql(f"INSERT INTO {table} VALUES ({n})")

    def count(version):
        return spark.sql(f"SELECT * FROM {table} VERSION AS OF {version}").count()

    assert [count(version) for version in (8, *range(1, 8))] == [9, *range(2, 9)]
    (tmp_path / f"t/_delta_log/{0:020}.json").write_text("{")
    assert (count(7), count(8)) == (8, 9)
    with pytest.raises(Exception, match="The Delta log is corrupt"):
        count(1)
