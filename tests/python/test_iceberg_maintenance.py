"""The arguments that narrow or widen what Iceberg's maintenance does. iceberg_scenarios.txt has the invalid ones."""

import json

import pytest
from pyspark.errors import PySparkException
from test_iceberg import ice, latest_metadata  # noqa: F401
from test_iceberg_procedures import FUTURE, IDS, T, age, append_each, files_of
from test_iceberg_procedures import call as call


def test_unused_schemas_and_specs_expire(call, tmp_path):
    def ids():
        metadata = json.loads(latest_metadata(tmp_path / "db/t").read_text())
        return [s["schema-id"] for s in metadata["schemas"]], [s["spec-id"] for s in metadata["partition-specs"]]

    append_each(call.sql, 1)
    call.sql(f"ALTER TABLE {T} ADD COLUMN a INT")
    call.sql(f"ALTER TABLE {T} ADD PARTITION FIELD a")
    call.sql(f"ALTER TABLE {T} ADD COLUMN b INT")
    call.sql(f"ALTER TABLE {T} ADD PARTITION FIELD b")
    call("expire_snapshots", FUTURE)
    assert ids() == ([0, 1, 2], [0, 1, 2])
    call("expire_snapshots", FUTURE, "clean_expired_metadata => true")
    assert ids() == ([0, 2], [0, 2])
    call.sql(f"INSERT INTO {T} VALUES (2, 2, 2)")
    call("expire_snapshots", FUTURE, "clean_expired_metadata => true")
    assert ids() == ([2], [0, 2])
    assert call.sql(IDS) == [1, 2]


def test_orphans_from_a_list(call, tmp_path):
    append_each(call.sql, 1)
    (live,) = files_of(tmp_path)
    data = tmp_path / "db/t/data"
    (tmp_path / "outside").mkdir()
    (data / "link").symlink_to(tmp_path / "outside")
    (data / "directory").mkdir()
    for name in "old", "young", "unlisted", "link/kept", "directory/kept":
        (data / name).touch()
    age(tmp_path)
    old = [live, f"file://{live}", f"file:{data}/old", f"{data}//old", data, f"{data}/link/kept"]
    old += [f"{data}/../../../outside/kept", f"{data}/directory"]
    rows = [f"('{path}', TIMESTAMP '2020-01-01')" for path in old] + [f"('{data}/young', now())", "(NULL, NULL)"]
    call.sql(f"CREATE TEMPORARY VIEW listed(file_path, last_modified) AS VALUES {', '.join(rows)}")
    before = set(tmp_path.rglob("*"))
    assert (f"file:{data}/old",) in call("remove_orphan_files", "file_list_view => 'listed'")
    assert before - set(tmp_path.rglob("*")) == {data / "old"}
    with pytest.raises(PySparkException, match="must have the columns"):
        call("remove_orphan_files", f"file_list_view => '{T}'")


def test_a_live_file_under_another_prefix_is_no_orphan(call, tmp_path):
    append_each(call.sql, 1)
    metadata = latest_metadata(tmp_path / "db/t")
    statistics = tmp_path / "db/t/metadata/a.stats"
    statistics.touch()
    entry = {"snapshot-id": 1, "statistics-path": f"hdfs://old{statistics}"}
    metadata.write_text(json.dumps(json.loads(metadata.read_text()) | {"statistics": [entry]}))
    call.sql(f"REFRESH TABLE {T}")
    age(tmp_path)
    schemes, authorities = "equal_schemes => map('x, hdfs', 'file')", "equal_authorities => map('old', '')"
    strict = "prefix_mismatch_mode => 'ERROR'"
    for arguments in [], [strict], [schemes], [authorities]:
        with pytest.raises(PySparkException, match="prefix_mismatch_mode"):
            call("remove_orphan_files", *arguments)
    for arguments in (
        [schemes, authorities],
        ["prefix_mismatch_mode => 'IGNORE'"],
        ["prefix_mismatch_mode => 'DELETE'"],
    ):
        assert call("remove_orphan_files", *arguments) == []
    assert statistics.exists()


def test_some_files_of_a_branch_are_rewritten(call):
    append_each(call.sql, 1, 2, 3)
    call.sql(f"ALTER TABLE {T} CREATE BRANCH b")
    options = "options => map('min-input-files', '2', 'max-files-to-rewrite', '2')"
    assert call("rewrite_data_files", options, "branch => 'b'")[0][:2] == (2, 1)
    for name, n_files in (T, 3), (f"{T}.branch_b", 2):
        assert call.sql(f"SELECT array(count(DISTINCT _file), sum(id)) FROM {name}") == [[n_files, 6]]


def test_the_deletes_of_some_partitions_are_rewritten(call):
    call.sql(f"""CREATE TABLE {T} PARTITIONED BY (p) TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')
        AS SELECT id, id % 2 AS p FROM range(0, 6, 1, 1)""")
    call.sql(f"DELETE FROM {T} WHERE id % 6 < 2")
    for where in "p = 1", "id = 0":
        assert call("rewrite_position_delete_files", "map('rewrite-all', 'true')", f"'{where}'")[0][:2] == (1, 1)
    assert call.sql(IDS) == [2, 3, 4, 5]


def test_the_manifests_of_one_spec_are_rewritten(call):
    append_each(call.sql, 1, 2)
    call.sql(f"ALTER TABLE {T} ADD PARTITION FIELD id")
    append_each(call.sql, 3, 4, 5)
    assert call("rewrite_manifests", "spec_id => 0") == [(2, 1)]
    assert call.sql(f"SELECT partition_spec_id FROM {T}.manifests ORDER BY 1") == [0, 1, 1, 1]
    assert call("rewrite_manifests", "sort_by => array('id')") == [(3, 1)]
    assert call.sql(IDS) == [1, 2, 3, 4, 5]
