"""create_changelog_view. iceberg_scenarios.txt has Spark's answers to more calls."""

import pytest
from pyspark.errors import PySparkException
from test_iceberg import ice  # noqa: F401
from test_iceberg_procedures import T, append_each
from test_iceberg_procedures import call as call


def changes(call, columns, *arguments):
    assert call("create_changelog_view", "'v'", *arguments) == [("v",)]
    return sorted(call.sql(f"SELECT concat_ws(' ', _change_ordinal, _change_type, {columns}) FROM v"))


def test_a_range_of_snapshots(call):
    first, second, _ = append_each(call.sql, 1, 2, 3)
    options = f"map('start-snapshot-id', '{first}', 'end-snapshot-id', '{second}')"
    assert changes(call, "id, _commit_snapshot_id", options) == [f"0 INSERT 2 {second}"]
    with pytest.raises(PySparkException, match="must be an integer"):
        changes(call, "id", r"map('start-snapshot-id', '1\\\') --')")
    assert call.sql("SELECT id FROM v") == [2]


def test_values_that_sql_does_not_compare(call):
    call.sql(f"""CREATE TABLE {T} (id INT, s STRUCT<`k.1`: INT, m: ARRAY<MAP<STRING, DOUBLE>>>, v VARIANT, f FLOAT)
        TBLPROPERTIES ('format-version' = '3')""")
    row = "id, struct(int(id), array(map({}))), parse_json('[1]'), {} FROM range(0, 3, 1, 1)"
    call.sql(f"INSERT INTO {T} SELECT " + row.format("'a', 1D, 'b', 2D", "0F"))
    call.sql(f"INSERT OVERWRITE {T} SELECT " + row.format("'b', if(id = 1, 3D, 2D), 'a', 1D", "if(id = 2, -0.0F, 0F)"))
    updates = [f"1 UPDATE_{kind} {n}" for kind in ("AFTER", "BEFORE") for n in (1, 2)]
    assert changes(call, "id", "identifier_columns => array('s.`k.1`')")[3:] == updates


def test_the_names_of_the_view_do_not_collide_with_columns(call):
    call.sql(f"CREATE TABLE {T} AS SELECT 1 AS c1, 2 AS c0, 3 AS step, 4 AS ordinal, 5 AS `x``, 1 AS ``y`, 6 AS n")
    assert changes(call, "c1, c0, step, ordinal, `x``, 1 AS ``y`, n", "net_changes => true") == ["0 INSERT 1 2 3 4 5 6"]


def test_a_table_at_a_path(call, tmp_path):
    append_each(call.sql, 1)
    call.sql(f"CALL ice.system.create_changelog_view('iceberg.`{tmp_path}/db/t`', 'v')")
    assert call.sql("SELECT id FROM v") == [1]
