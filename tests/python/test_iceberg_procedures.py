"""The procedures of an Iceberg catalog. iceberg_scenarios.txt has Spark's answers to more calls."""

import json
import os
import shutil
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
    size = sql(f"SELECT max(file_size_in_bytes) FROM {T}.data_files")[0]
    small = f"options => map('target-file-size-bytes', '{size // 16}', 'rewrite-all', 'true')"
    call("rewrite_data_files", "sort_order => 'zorder(id, v)'", small)
    assert (sql(SUMMARY), sql(lineage)) == before
    for corner in ("id < 20000", "v > 1300000000"):  # a fifth of the rows
        assert 0 < sql(f"SELECT count(DISTINCT _file) FROM {T} WHERE p = 0 AND {corner}")[0] <= 9
    assert sql(f"SELECT count(*) FROM {T}.data_files WHERE partition.p = 0")[0] >= 15
    with pytest.raises(PySparkException, match="primitive"):
        call("rewrite_data_files", "sort_order => 'zorder(id + 1)'")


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


def age(directory):
    for file in directory.rglob("*"):
        os.utime(file, (time.time() - 4 * 86400,) * 2)


@pytest.mark.parametrize("ansi", ["true", "false"])
def test_arguments_are_cast_only_implicitly_and_never_to_null(call, tmp_path, ansi):
    first, _ = append_each(call.sql, 1, 2)
    call.sql(f"SET spark.sql.ansi.enabled = {ansi}")
    (tmp_path / "db/t/data/orphan.parquet").touch()
    age(tmp_path)
    before = set(tmp_path.rglob("*"))
    for name, argument, condition in [
        ("expire_snapshots", "older_than => 1600000000000", "UNEXPECTED_INPUT_TYPE"),
        ("expire_snapshots", "older_than => 9e9", "UNEXPECTED_INPUT_TYPE"),
        ("expire_snapshots", "older_than => 'last week'", "CAST_INVALID_INPUT"),
        ("expire_snapshots", f"{FUTURE}, 'ten'", "CAST_INVALID_INPUT"),
        ("expire_snapshots", f"{FUTURE}, true", "UNEXPECTED_INPUT_TYPE"),
        ("expire_snapshots", f"{FUTURE}, 4294967297", "CAST_OVERFLOW"),
        ("remove_orphan_files", "location => ''", "the location is empty"),
        ("expire_snapshots", f"snapshot_ids => array({first}, NULL)", "has a null"),
        ("remove_orphan_files", "dry_run => 'maybe'", "CAST_INVALID_INPUT|UNEXPECTED_INPUT_TYPE"),
        ("remove_orphan_files", "dry_run => 0", "UNEXPECTED_INPUT_TYPE"),
        ("rollback_to_timestamp", "9000000000", "UNEXPECTED_INPUT_TYPE"),
    ]:
        with pytest.raises(PySparkException, match=condition):
            call(name, argument)
        assert set(tmp_path.rglob("*")) == before, argument
    assert call("expire_snapshots", "DATE '2000-01-01'", "snapshot_ids => array(1)") == [(0,) * 6]
    assert call("rewrite_data_files", "options => map('min-input-files', 9)")[0][0] == 0
    assert call("rewrite_data_files", "options => map()")[0][0] == 0
    assert call("expire_snapshots", "'2200-01-01'", "'1'")[0][4] == 1


@pytest.mark.parametrize("key", ["max-snapshot-age-ms", "max-ref-age-ms", "min-snapshots-to-keep"])
def test_a_retention_that_is_no_number_is_not_replaced_by_the_default(call, tmp_path, key):
    append_each(call.sql, 1, 2)
    file = latest_metadata(tmp_path / "db/t")  # only another writer stores such a value
    file.write_text(json.dumps(json.loads(file.read_text()) | {"properties": {f"history.expire.{key}": "30 days"}}))
    with pytest.raises(PySparkException, match=key):
        call("expire_snapshots", FUTURE)
    assert call.sql(f"SELECT count(*) FROM {T}.snapshots") == [2]


def test_old_and_corrupt_metadata_files_are_of_no_other_table(call, tmp_path):
    append_each(call.sql, *range(5), clauses="TBLPROPERTIES ('write.metadata.previous-versions-max' = '1')")
    for name, text in ("empty", ""), ("cut", '{"table-uuid": "a'), ("view", '{"view-uuid": "a"}'):
        (tmp_path / f"db/t/metadata/{name}.metadata.json").write_text(text)
    assert call("remove_orphan_files") == []


def test_upkeep_of_a_copy_is_refused(call, tmp_path):
    append_each(call.sql, 1)
    shutil.copytree(tmp_path / "db/t", tmp_path / "db/copy")
    append_each(call.sql, 2)
    call.sql("INSERT OVERWRITE ice.db.copy VALUES (3)")
    age(tmp_path)
    rewrites = [f"rewrite_{what}('db.copy')" for what in ("data_files", "position_delete_files", "manifests")]
    for text in "remove_orphan_files('db.copy')", f"expire_snapshots('db.copy', {FUTURE})", *rewrites:
        with pytest.raises(PySparkException, match=r"it lies in .*db/copy, but"):
            call.sql(f"CALL ice.system.{text}")
    call.sql("DROP TABLE ice.db.copy PURGE")
    assert call.sql(IDS) == [1, 2]


def test_upkeep_through_a_link_to_the_table_is_not_refused(call, tmp_path):
    append_each(call.sql, 1, 2)
    (tmp_path / "db/alias").symlink_to("t")
    assert call.sql(f"CALL ice.system.expire_snapshots('db.alias', {FUTURE})") == [0]
    assert call.sql(f"SELECT count(*) FROM {T}.snapshots") == [1]


def test_files_behind_links_are_no_orphans(call, tmp_path):
    call.sql(f"CREATE TABLE {T} USING iceberg PARTITIONED BY (p) AS SELECT id, id AS p FROM range(2)")
    data = tmp_path / "db/t/data"
    (data / "p=0").symlink_to((data / "p=0").rename(data / "cold").name)
    (file,) = (data / "p=1").glob("*.parquet")
    file.symlink_to(file.rename(data / "renamed.parquet"))
    (data / "cold/orphan.parquet").touch()
    age(tmp_path)
    assert call("remove_orphan_files") == [(f"file:{data}/cold/orphan.parquet",)]
    data.symlink_to(data.rename(tmp_path / "shared"))
    (data / "theirs.parquet").touch()
    age(tmp_path)
    assert call("remove_orphan_files") == []
    assert call("remove_orphan_files", f"location => '{data}'") == [(f"file:{data}/theirs.parquet",)]
    assert call.sql(IDS) == [0, 1]


@pytest.mark.parametrize(
    "term, old, new",
    [
        ("p", "'2024-05-01'", "DATE '2024-05-02'"),
        ("p", "DATE '2024-05-01'", "TIMESTAMP '2024-05-02'"),
        ("p", "TIMESTAMP '2024-05-01'", "DATE '2024-05-02'"),
        ("p", "5000000000", "1"),
        ("p", "1.25", "125.5"),
        ("p", "1", "'one'"),
        ("truncate(2, p)", "'abc'", "123"),
        ("bucket(4, p)", "'abc'", "123"),
        ("days(p)", "DATE '2024-05-01'", "TIMESTAMP '2024-05-02'"),
    ],
)
@pytest.mark.nightly(one_in=4)
def test_a_replaced_table_may_retype_its_partition_column(call, term, old, new):
    sql = call.sql
    sql(f"CREATE TABLE {T} USING iceberg PARTITIONED BY ({term}) AS SELECT 1 id, {old} p")
    sql(f"ALTER TABLE {T} CREATE TAG before")
    assert sql(IDS) == [1]
    sql(f"REPLACE TABLE {T} USING iceberg PARTITIONED BY ({term}) AS SELECT 2 id, {new} p")
    for _ in range(2):
        assert sql(f"SELECT count(partition) FROM {T}.all_files") == [2]
        assert len(sql(f"SELECT partition_summaries FROM {T}.all_manifests")) == 2
        assert sql(f"SELECT string(p) FROM {T} VERSION AS OF 'before'") == sql(f"SELECT string({old})")
        assert sql(f"SELECT id FROM {T}.tag_before WHERE p = {old}") == [1]
        assert sql(f"SELECT id FROM {T} WHERE p = {new}") == [2]
        assert call("remove_orphan_files") == []
        sql(f"REFRESH TABLE {T}")
    sql(f"ALTER TABLE {T} DROP TAG before")
    assert call("expire_snapshots", FUTURE)[0][0] == 1
    assert sql(IDS) == [2]


def test_a_branch_with_retyped_partitions_is_refused_not_misread(call):
    call.sql(f"CREATE TABLE {T} USING iceberg PARTITIONED BY (p) AS SELECT 1 id, DATE '2024-05-01' p")
    call.sql(f"ALTER TABLE {T} CREATE BRANCH side")
    call.sql(f"REPLACE TABLE {T} USING iceberg PARTITIONED BY (p) AS SELECT 2 id, TIMESTAMP '2024-05-02' p")
    with pytest.raises(PySparkException, match="VERSION AS OF"):
        call.sql(f"SELECT * FROM {T}.branch_side WHERE p > '2024-01-01'")


@pytest.mark.parametrize(
    "meanwhile, expected",
    [
        (f"INSERT INTO {T} VALUES (3, 'c')", [2, 3, 9]),
        (f"DELETE FROM {T} WHERE p = 'b'", [9]),
        (f"INSERT INTO {T} VALUES (3, 'a')", "new files"),
        (f"DELETE FROM {T} WHERE p = 'a'", "lost files"),
    ],
)
def test_a_staged_overwrite_is_published_unless_its_partitions_have_changed(spark, call, meanwhile, expected):
    call.sql(f"""CREATE TABLE {T} USING iceberg PARTITIONED BY (p) TBLPROPERTIES ('write.wap.enabled' = 'true')
        AS SELECT * FROM VALUES (1, 'a'), (2, 'b') v(id, p)""")
    call.sql("SET spark.wap.id = job")
    spark.sql("SELECT 9 id, 'a' p").writeTo(T).overwritePartitions()
    call.sql("RESET spark.wap.id")
    call.sql(meanwhile)
    if isinstance(expected, str):
        with pytest.raises(PySparkException, match=expected):
            call("publish_changes", "'job'")
        return
    call("publish_changes", "'job'")
    assert call.sql(IDS) == expected
    assert call.sql(f"SELECT operation FROM {T}.snapshots ORDER BY committed_at")[-1] == "overwrite"


def test_show_table_extended_lists_also_a_table_that_cannot_be_read(spark, call, tmp_path):
    call.sql(f"CREATE TABLE {T} (id BIGINT, day DATE) USING iceberg COMMENT 'orders'")
    call.sql("CREATE TABLE ice.db.broken (id INT) USING iceberg")
    latest_metadata(tmp_path / "db/broken").write_text("{")
    broken, table = sorted(spark.sql("SHOW TABLE EXTENDED IN ice.db LIKE '*'").collect())
    assert (broken[:3], table[:3]) == (("db", "broken", False), ("db", "t", False))
    assert "Provider: iceberg" in broken.information
    lines = table.information.strip().splitlines()
    assert lines[:5] == ["Catalog: ice", "Namespace: db", "Table: t", "Type: MANAGED", "Comment: orders"]
    assert lines[5:7] == [f"Location: file:{tmp_path}/db/t", "Provider: iceberg"]
    assert lines[-3:] == ["Schema: root", " |-- id: long (nullable = true)", " |-- day: date (nullable = true)"]


def test_an_audit_branch_gets_what_names_no_other(spark, call):
    sql = call.sql
    sql(f"CREATE TABLE {T} USING iceberg TBLPROPERTIES ('write.wap.enabled' = 'true') AS SELECT 1 id")
    sql(f"ALTER TABLE {T} CREATE BRANCH repair")
    spark.conf.set("spark.wap.branch", "audit")
    sql(f"INSERT INTO {T}.branch_repair VALUES (2)")
    sql(f"INSERT INTO {T} VALUES (3)")
    assert [sql(f"SELECT id FROM {T}.branch_{b} ORDER BY 1") for b in ("repair", "audit")] == [[1, 2], [1, 3]]
    sql(f"REPLACE TABLE {T} USING iceberg AS SELECT 4 id")
    assert sql(f"TABLE {T}.branch_audit") == [4]
    spark.conf.unset("spark.wap.branch")
    assert sql(IDS) == []
    spark.conf.set("spark.wap.id", "later")
    sql(f"REPLACE TABLE {T} USING iceberg AS SELECT 5 id")
    spark.conf.unset("spark.wap.id")
    assert sql(IDS) == []
    call("publish_changes", "'later'")
    assert sql(IDS) == [5]


def test_drop_keeps_files_that_others_may_use(call, tmp_path):
    append_each(call.sql, 1, clauses="TBLPROPERTIES ('gc.enabled' = 'false')")
    before = files_of(tmp_path)
    call.sql(f"DROP TABLE {T}")
    assert call.sql("SHOW TABLES IN ice.db") == [] and files_of(tmp_path) == before != set()
