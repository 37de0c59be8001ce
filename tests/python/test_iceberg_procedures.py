"""The procedures of an Iceberg catalog. iceberg_scenarios.txt has Spark's answers to more calls."""

import json
import os
import time

import pytest
from pyspark.errors import PySparkException
from test_iceberg import ice, iceberg_peer, latest_metadata  # noqa: F401

T = "ice.db.t"
IDS = f"SELECT id FROM {T} ORDER BY id"
FUTURE = "TIMESTAMP '2200-01-01'"
SUMMARY = f"SELECT string(struct(count(*), sum(hash(id, v, p)))) FROM {T}"


@pytest.fixture
def call(spark, ice):  # noqa: F811
    ice("CREATE NAMESPACE ice.db")

    def run(name, *arguments):
        text = ", ".join(["'db.t'", *map(str, arguments)])
        return [tuple(row) for row in spark.sql(f"CALL ice.system.{name}({text})").collect()]

    run.sql = ice
    return run


def append_each(sql, *ids, clauses=""):
    """Returns the snapshots of the appends."""
    sql(f"CREATE TABLE IF NOT EXISTS {T} (id INT) USING iceberg {clauses}")
    for n in ids:
        sql(f"INSERT INTO {T} VALUES ({n})")
    return sql(f"SELECT snapshot_id FROM {T}.snapshots ORDER BY committed_at")[-len(ids) :]


def files_of(tmp_path, pattern="*.parquet"):
    return {str(file) for file in (tmp_path / "db/t").rglob(pattern)}


def test_rolling_back_and_forth(call):
    first, second, third = append_each(call.sql, 1, 2, 3)
    assert [row[0] for row in call("ancestors_of")] == [third, second, first]
    third_ms = call("ancestors_of")[0][1]
    assert call("rollback_to_timestamp", f"timestamp_millis({third_ms})") == [(third, second)]
    assert call("rollback_to_snapshot", first) == [(second, first)]
    assert call.sql(IDS) == [1]
    with pytest.raises(PySparkException, match="not an ancestor"):
        call("rollback_to_snapshot", third)
    assert call("set_current_snapshot", third) == [(first, third)]
    assert call.sql(IDS) == [1, 2, 3]


def test_write_audit_publish(call):
    append_each(call.sql, 1, clauses="TBLPROPERTIES ('write.wap.enabled' = 'true', 'format-version' = '3')")
    for n in 2, 3:
        call.sql(f"SET spark.wap.id = job{n}")
        append_each(call.sql, n)
    assert call.sql(IDS) == [1]
    for n in 2, 3:
        ((source, current),) = call("publish_changes", f"'job{n}'")
        assert (source == current) == (n == 2)
        with pytest.raises(PySparkException, match="already"):
            call("cherrypick_snapshot", source)
    assert call.sql(IDS) == [1, 2, 3]
    assert call.sql(f"SELECT count(DISTINCT _row_id) FROM {T}") == [3]


@pytest.mark.parametrize("version", [2, 3])
def test_compaction(call, tmp_path, version):
    sql = call.sql
    sql(f"""CREATE TABLE {T} (id BIGINT, v INT, p INT) USING iceberg PARTITIONED BY (p)
        TBLPROPERTIES ('format-version' = '{version}', 'write.delete.mode' = 'merge-on-read')""")
    for n in range(5):
        sql(f"INSERT INTO {T} SELECT id, hash(id), id % 2 FROM range({n * 20000}, {n * 20000 + 20000})")
    sql(f"DELETE FROM {T} WHERE id % 10 < 2")
    lineage = f"SELECT sum(hash(id, _row_id, _last_updated_sequence_number)) FROM {T}" if version == 3 else SUMMARY
    before = sql(SUMMARY), sql(lineage)
    assert call("rewrite_position_delete_files", "map('rewrite-all', 'true')")[0][:2] == ((10, 10), (0, 0))[version - 2]
    ((rewritten, added, _, _, deletes),) = call("rewrite_data_files", "where => 'p = 1'")
    assert (rewritten, added, deletes) == (5, 1, 5)
    assert call("rewrite_data_files", "where => 'p = 1'") == [(0,) * 5]
    size = sql(f"SELECT max(file_size_in_bytes) FROM {T}.data_files")[0]
    call("rewrite_data_files", f"options => map('target-file-size-bytes', '{size // 4}', 'rewrite-all', 'true')")
    assert sql(f"SELECT count(*) FROM {T}.files WHERE partition.p = 1") == [4]
    call("rewrite_data_files", "sort_order => 'v DESC'", "options => map('rewrite-all', 'true')")
    values = sql(f"SELECT v FROM {T} WHERE p = 0 ORDER BY _file, _pos")
    assert values == sorted(values, reverse=True)
    assert (sql(SUMMARY), sql(lineage)) == before
    assert iceberg_peer.load(tmp_path / "db/t").scan().to_arrow().num_rows == 80000
    with pytest.raises(PySparkException, match="zorder"):
        call("rewrite_data_files", "sort_order => 'zorder(id, v)'")


def test_expiry_keeps_what_refs_need(call, tmp_path):
    sql = call.sql
    first, _, third = append_each(sql, 1, 2, 3)
    sql(f"ALTER TABLE {T} CREATE TAG first AS OF VERSION {first}")
    sql(f"ALTER TABLE {T} CREATE BRANCH side WITH SNAPSHOT RETENTION 2 SNAPSHOTS")
    sql(f"INSERT OVERWRITE {T}.branch_side VALUES (4)")
    for n in 5, 6, 7:
        sql(f"INSERT OVERWRITE {T} VALUES ({n})")
    with pytest.raises(PySparkException, match="first still points"):
        call("expire_snapshots", f"snapshot_ids => array({first})")
    assert call("expire_snapshots", FUTURE, 2)[0][0] == 1
    assert files_of(tmp_path) == set(sql(f"SELECT file_path FROM {T}.all_files"))
    lists = sql(f"SELECT manifest_list FROM {T}.snapshots")
    assert files_of(tmp_path, "*.avro") == {*lists, *sql(f"SELECT path FROM {T}.all_manifests")}
    assert len(lists) == 5
    assert sql(f"SELECT id FROM {T} VERSION AS OF {third} ORDER BY id") == [1, 2, 3]
    assert len(json.loads(latest_metadata(tmp_path / "db/t").read_text())["snapshot-log"]) == 2
    assert [sql(f"TABLE {T}{ref}") for ref in ("", ".tag_first", ".branch_side")] == [[7], [1], [4]]


def test_expiry_tells_the_files_of_partitions_apart(call, tmp_path):
    call.sql(f"CREATE TABLE {T} USING iceberg PARTITIONED BY (a, b) AS SELECT id, id AS a, 0 AS b FROM range(3)")
    call.sql(f"DELETE FROM {T} WHERE a > 0")
    assert call("expire_snapshots", FUTURE)[0][0] == 2
    assert files_of(tmp_path) == set(call.sql(f"SELECT file_path FROM {T}.files"))
    assert call.sql(IDS) == [0]


def test_orphans_are_old_unreachable_files_of_the_table(call, tmp_path):
    append_each(call.sql, 1, 2)
    table, old = tmp_path / "db/t", (time.time() - 4 * 86400,) * 2
    (tmp_path / "outside").mkdir()
    (table / "data/link").symlink_to(tmp_path / "outside")
    for file in "data/orphan.parquet", "metadata/orphan.avro", "notes.txt", "data/link/kept.parquet":
        (table / file).touch()
    for file in [*table.rglob("*"), *(tmp_path / "outside").iterdir()]:
        os.utime(file, old)
    (table / "data/young.parquet").touch()
    before, orphans = set(tmp_path.rglob("*")), {table / "data/orphan.parquet", table / "metadata/orphan.avro"}
    assert set(call("remove_orphan_files", "dry_run => true")) == {(f"file:{file}",) for file in orphans}
    with pytest.raises(PySparkException, match="location"):
        call("remove_orphan_files", f"location => '{tmp_path}/outside'")
    assert set(tmp_path.rglob("*")) == before
    call("remove_orphan_files")
    assert set(tmp_path.rglob("*")) == before - orphans
    assert call.sql(IDS) == [1, 2]
