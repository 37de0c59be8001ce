"""The metadata tables of Iceberg, incremental reads and the table `changes`."""

from datetime import date
from decimal import Decimal
from pathlib import Path

import pytest
from support.iceberg_table import Table, fails, rows

FILE_COLUMNS = (
    "content file_path file_format spec_id partition record_count file_size_in_bytes column_sizes value_counts "
    "null_value_counts nan_value_counts lower_bounds upper_bounds key_metadata split_offsets equality_ids "
    "sort_order_id first_row_id referenced_data_file content_offset content_size_in_bytes"
).split()
MERGE_ON_READ = "'write.delete.mode' = 'merge-on-read'"


@pytest.fixture
def t(spark, tmp_path):
    return Table(spark, tmp_path)


@pytest.fixture
def filled(t):
    """Two appends, an overwrite that copies the row 2, and another append."""
    t.create()
    t.sql("INSERT INTO $ VALUES (1, 'a'), (2, 'a'), (3, 'b')", "INSERT INTO $ VALUES (4, NULL)")
    t.sql("DELETE FROM $ WHERE id = 1", "INSERT INTO $ VALUES (5, 'b')")
    return t


# ---- metadata tables ----


def test_columns(t):
    t.create()
    for name in "files", "data_files", "delete_files", "all_files", "all_data_files", "all_delete_files":
        assert t.read(f".{name}").columns == [*FILE_COLUMNS, "readable_metrics"]
        assert t.read(f".{name}").collect() == []
    for name in "entries", "all_entries":
        schema = t.read(f".{name}").schema
        assert schema.names[:4] == ["status", "snapshot_id", "sequence_number", "file_sequence_number"]
        assert schema["data_file"].dataType.names == FILE_COLUMNS
    for name in "snapshots", "history", "refs", "manifests", "all_manifests", "partitions", "changes":
        assert t.read(f".{name}").collect() == []
    assert t.sql("SELECT latest_snapshot_id FROM $.metadata_log_entries") == [(None,)]


def test_unpartitioned_table_has_no_partition_column(t):
    t.create(partitions="")
    t.sql("INSERT INTO $ VALUES (1, 'a')", "INSERT INTO $ VALUES (2, 'a'), (3, 'b')")
    assert "partition" not in t.read(".files").columns
    assert t.read(".partitions").columns[0] == "record_count"
    assert t.sql("SELECT record_count FROM $.partitions") == [(3,)]


def test_log(filled):
    t, ids = filled, filled.snapshots()
    found = t.sql("SELECT unix_millis(committed_at), snapshot_id, parent_id, operation, summary FROM $.snapshots")
    assert found == [
        (s["timestamp-ms"], s["snapshot-id"], s.get("parent-snapshot-id"), s["summary"].pop("operation"), s["summary"])
        for s in t.metadata()["snapshots"]
    ]
    assert t.sql("SELECT * FROM $.refs") == [("main", "BRANCH", ids[-1], None, None, None)]
    log = t.read(".metadata_log_entries").orderBy("timestamp").collect()
    assert [row.latest_snapshot_id for row in log] == [None, *ids]
    assert [Path(row.file).name for row in log] == [f"v{i}.metadata.json" for i in range(1, 6)]
    t.sql("CREATE OR REPLACE TABLE $ USING iceberg AS SELECT 1 AS id")
    assert [row.is_current_ancestor for row in t.read(".history").orderBy("made_current_at").collect()][-2:] == [0, 1]


def test_files_and_entries(filled):
    t, ids = filled, filled.snapshots()
    assert t.sql("SELECT partition.p, record_count FROM $.files") == [("a", 1), ("b", 1), ("b", 1), (None, 1)]
    for file in t.read(".files").collect():
        assert Path(file.file_path.removeprefix("file:")).stat().st_size == file.file_size_in_bytes
        assert file.value_counts[1] == 1 and file.file_format == "PARQUET"
        assert int.from_bytes(file.lower_bounds[1], "little") == file.readable_metrics.id.lower_bound
    assert t.sql("SELECT count(DISTINCT file_path) FROM $.all_data_files") == [(5,)]
    deleted = "SELECT snapshot_id, data_file.record_count, data_file.partition.p FROM $.all_entries WHERE status = 2"
    assert t.sql(deleted) == [(ids[2], 2, "a")]
    assert t.sql("SELECT count(DISTINCT reference_snapshot_id) FROM $.all_manifests") == [(4,)]
    assert len(t.read(".entries").limit(2).collect()) == 2
    assert t.spark.read.format("iceberg").load(f"{t.path}#files").count() == 4


def test_time_travel(filled):
    t, first = filled, filled.snapshots()[0]
    assert t.sql(f"SELECT partition.p, record_count FROM $.files VERSION AS OF {first}") == [("a", 2), ("b", 1)]
    assert t.sql(f"SELECT added_snapshot_id FROM $.manifests VERSION AS OF {first}") == [(first,)]
    assert t.read(".partitions", versionAsOf=first).count() == 2
    with fails("has all snapshots"):
        t.sql(f"SELECT * FROM $.all_files VERSION AS OF {first}")


def test_cached_table_does_not_stand_in_for_a_later_version(filled):
    assert filled.read(".files").cache().count() == 4
    filled.sql("INSERT INTO $ VALUES (6, 'c')")
    assert filled.read(".files").count() == 5


def test_readable_metrics(t):
    t.create("z DECIMAL(9, 2), d DATE, s STRUCT<x: DOUBLE, y: STRING>, a ARRAY<INT>", "")
    t.sql(
        "INSERT INTO $ SELECT /*+ COALESCE(1) */ * FROM VALUES (1.5, DATE '2024-02-29', (2.5d, 'y'), array(1)), "
        "(-3, NULL, (1d, 'x'), NULL)"
    )
    metrics = t.read(".files").first().readable_metrics.asDict()
    assert list(metrics) == ["a.element", "d", "s.x", "s.y", "z"]
    assert metrics["z"][1:] == (2, 0, None, Decimal("-3.00"), Decimal("1.50"))
    assert metrics["d"][1:] == (2, 1, None, date(2024, 2, 29), date(2024, 2, 29))
    pruned = "SELECT readable_metrics.`s.y`.upper_bound, readable_metrics.`s.x`.lower_bound FROM $.entries"
    assert t.sql(pruned) == [("y", 1.0)]


@pytest.mark.parametrize(
    ("partitions", "text"),
    [
        ("years(ts)", "1969"),
        ("months(ts)", "1969-12"),
        ("days(ts)", "1969-12-31"),
        ("hours(ts)", "1969-12-31-22"),
        ("ts", "1969-12-31T22:30:00+00:00"),
        ("truncate(2, s)", "ab"),
        ("n", "null"),
    ],
)
def test_partition_summaries(t, partitions, text):
    t.create("ts TIMESTAMP, s STRING, n INT", partitions)
    t.sql("INSERT INTO $ VALUES (TIMESTAMP '1969-12-31 22:30:00', 'abc', NULL)")
    assert t.read(".manifests").first().partition_summaries == [(partitions == "n", False, text, text)]
    assert t.sql("SELECT partition_summaries.upper_bound FROM $.all_manifests") == [([text],)]


def test_partitions_of_evolved_specs(t):
    t.create()
    t.sql("INSERT INTO $ VALUES (1, 'a')", "INSERT INTO $ VALUES (2, 'a')")
    t.sql("ALTER TABLE $ ADD PARTITION FIELD id", "INSERT INTO $ VALUES (3, 'a'), (NULL, 'a')")
    ids = t.snapshots()
    assert t.sql("SELECT partition.*, spec_id, record_count, last_updated_snapshot_id FROM $.partitions") == [
        ("a", 3, 1, 1, ids[2]),
        ("a", None, 0, 2, ids[1]),
        ("a", None, 1, 1, ids[2]),
    ]


@pytest.mark.parametrize(("version", "file_format"), [(2, "PARQUET"), (3, "PUFFIN")])
def test_delete_files(t, version, file_format):
    t.create(properties=f"{MERGE_ON_READ}, 'format-version' = '{version}'")
    t.sql("INSERT INTO $ VALUES (1, 'a'), (2, 'a'), (3, 'a')", "DELETE FROM $ WHERE id <> 2")
    assert t.sql("SELECT content, file_format, record_count FROM $.delete_files") == [(1, file_format, 2)]
    assert t.sql("SELECT content, record_count FROM $.data_files") == [(0, 3)]
    [(kept,)] = t.sql("SELECT _pos FROM $")
    counts = "record_count, file_count, position_delete_record_count, position_delete_file_count"
    assert t.sql(f"SELECT {counts} FROM $.partitions") == [(3, 1, 2, 1)]
    added = t.sql("SELECT content, added_data_files_count, added_delete_files_count FROM $.manifests")
    assert added == [(0, 1, 0), (1, 0, 1)]
    data, deletes = t.read(".data_files").first(), t.read(".delete_files").first()
    vector = (deletes.content_offset, deletes.content_size_in_bytes) if version == 3 else ()
    assert rows(t.read(".position_deletes")) == [
        (data.file_path, pos, None, ("a",), 0, deletes.file_path, *vector) for pos in sorted({0, 1, 2} - {kept})
    ]
    with fails("has delete files"):
        t.read(".changes").collect()


def test_statements_of_delta_name_the_metadata_tables(filled):
    with fails("history and snapshots"):
        filled.sql("DESCRIBE HISTORY $")
    with fails("files and partitions"):
        filled.sql("DESCRIBE DETAIL $")


# ---- ranges of snapshots ----


def test_incremental_read_has_only_appends(filled):
    t, ids = filled, filled.snapshots()
    assert rows(t.read(start_snapshot_id=ids[0]).cache()) == [(4, None), (5, "b")]
    assert rows(t.read(start_snapshot_id=ids[0], end_snapshot_id=ids[2])) == [(4, None)]
    assert rows(t.read(start_snapshot_id=ids[1], end_snapshot_id=ids[2])) == []
    assert rows(t.read(start_snapshot_id=ids[0]).where("p = 'b'")) == [(5, "b")]
    assert t.read().count() == 4


def test_invalid_ranges(filled):
    t, ids = filled, filled.snapshots()
    for suffix, options, message in [
        ("", {"start_snapshot_id": ids[2], "end_snapshot_id": ids[1]}, "not an ancestor"),
        ("", {"start_snapshot_id": ids[3]}, "not an ancestor"),
        ("", {"start_snapshot_id": ids[0], "end_snapshot_id": 7}, "ICEBERG_SNAPSHOT_NOT_FOUND"),
        ("", {"start_snapshot_id": "first"}, "must be an integer"),
        ("", {"end_snapshot_id": ids[1]}, "needs start-snapshot-id"),
        ("", {"start_snapshot_id": ids[0], "versionAsOf": ids[1]}, "time travel"),
        ("", {"start_timestamp": 1}, "only for its table `changes`"),
        ("", {"readChangeFeed": True}, "Delta's"),
        (".files", {"start_snapshot_id": ids[0]}, "only for batch reads"),
        (".changes", {"start_snapshot_id": ids[0], "start_timestamp": 1}, "only one of"),
        (".changes", {"start_timestamp": 2, "end_timestamp": 2}, "must be before"),
    ]:
        with fails(message):
            t.read(suffix, **options).collect()
    assert t.read(split_size=1024).count() == 4


def test_changes(filled):
    t, ids, times = filled, filled.snapshots(), filled.snapshots("timestamp-ms")
    middle = [
        (1, "a", "DELETE", 1, ids[2]),
        (2, "a", "DELETE", 1, ids[2]),
        (2, "a", "INSERT", 1, ids[2]),
        (4, None, "INSERT", 0, ids[1]),
    ]
    assert t.read(".changes").columns == ["id", "p", "_change_type", "_change_ordinal", "_commit_snapshot_id"]
    assert rows(t.read(".changes", start_snapshot_id=ids[0], end_snapshot_id=ids[2])) == middle
    assert rows(t.read(".changes", start_timestamp=times[0], end_timestamp=times[2])) == middle
    assert t.read(".changes", start_timestamp=times[0] - 1).count() == 8
    assert t.read(".changes", start_timestamp=times[3]).count() == 0
    assert t.read(".changes", end_timestamp=times[0] - 1).count() == 0
    assert t.sql("SELECT id, _change_ordinal FROM $.changes WHERE _change_type = 'DELETE'") == [(1, 2), (2, 2)]


def test_expired_snapshots_in_a_range(filled):
    t, ids, times = filled, filled.snapshots(), filled.snapshots("timestamp-ms")
    t.expire(2)
    assert rows(t.read(start_snapshot_id=ids[1])) == [(5, "b")]
    with fails("have expired"):
        t.read(start_snapshot_id=ids[0]).collect()
    with fails("may have expired"):
        t.read(".changes", start_timestamp=times[0]).collect()


def test_more_rows_than_the_plan_of_one_stage_holds(t):
    t.create("id BIGINT", "", MERGE_ON_READ)
    t.sql("INSERT INTO $ SELECT * FROM range(0, 400000, 1, 1)", "DELETE FROM $ WHERE id % 4 > 0")
    found = "SELECT count(*), sum(pos), max(file_path < delete_file_path) IS NOT NULL FROM $.position_deletes"
    assert t.sql(found) == [(300000, sum(i for i in range(400000) if i % 4), True)]
    assert t.read(".position_deletes").count() == 300000


@pytest.mark.parametrize("name", ["refs", "changes"])
def test_cannot_be_changed(filled, name):
    for statement in "DELETE FROM $.{}", "INSERT INTO $.{0} SELECT * FROM $.{0}", "TRUNCATE TABLE $.{}":
        with fails("not a branch|does not support"):
            filled.sql(statement.format(name))
    assert filled.read().count() == 4
