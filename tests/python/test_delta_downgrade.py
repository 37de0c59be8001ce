"""DROP FEATURE, and turning column mapping off. delta_scenarios.txt compares the commits with Spark's."""

import os
import time

import pyarrow.parquet as pq
import pytest
from support.delta_writers import peer_query
from test_delta_maintenance import DAY_S, create, ids, last_actions, refuses
from test_delta_writes import FEATURES, files_of

ROWS = "SELECT int(id) id FROM range(0, 3, 1, 1)"


def let_two_days_pass(path):
    for file in path.glob("_delta_log/0*"):
        os.utime(file, (time.time() - 2 * DAY_S,) * 2)


def test_truncating_the_history(spark, tmp_path):
    t = create(spark, tmp_path, "TBLPROPERTIES (delta.enableDeletionVectors = true)", ROWS)
    spark.sql(f"DELETE FROM {t} WHERE id = 1")
    drop = f"ALTER TABLE {t} DROP FEATURE deletionVectors TRUNCATE HISTORY"
    refuses(spark, drop, "WAIT_FOR_RETENTION_PERIOD")
    refuses(spark, drop, "HISTORICAL_VERSIONS_EXIST")
    assert ids(spark, f"{t} VERSION AS OF 1") == [0, 2]
    let_two_days_pass(tmp_path)
    spark.sql(drop)
    assert last_actions(tmp_path, "protocol") == [{"minReaderVersion": 1, "minWriterVersion": 2}]
    assert not any(
        "deletionVector" in file.read_text().replace("deletionVectors", "") for file in tmp_path.glob("*/*.json")
    )
    assert ids(spark, t) == [0, 2]
    assert len(peer_query(tmp_path, "SELECT * FROM t")) == 2


def test_protection_outlasts_the_feature(spark, tmp_path):
    t = create(spark, tmp_path, "TBLPROPERTIES (delta.enableTypeWidening = true)", ROWS)
    spark.sql(f"ALTER TABLE {t} ALTER COLUMN id TYPE BIGINT")
    spark.sql(f"ALTER TABLE {t} DROP FEATURE typeWidening")
    assert [int(file.name[:20]) for file in sorted(tmp_path.glob("_delta_log/*.parquet"))] == [5, 6, 7, 8]
    assert [pq.read_schema(uri.removeprefix("file://")).types for uri in spark.table(t).inputFiles()] == [["int64"]]
    let_two_days_pass(tmp_path)
    spark.sql(f"ALTER TABLE {t} DROP FEATURE checkpointProtection TRUNCATE HISTORY")
    assert last_actions(tmp_path, "protocol") == [{"minReaderVersion": 1, "minWriterVersion": 2}]
    assert ids(spark, t) == [0, 1, 2]


def test_rows_keep_their_ids_without_column_mapping(spark, tmp_path):
    t = create(spark, tmp_path, f"CLUSTER BY (id) TBLPROPERTIES ({FEATURES})", ROWS)
    spark.sql(f"DELETE FROM {t} WHERE id = 1")
    spark.sql(f"ALTER TABLE {t} RENAME COLUMN id TO n")
    query = f"SELECT n, _metadata.row_id, _metadata.row_commit_version FROM {t} ORDER BY n"
    before = spark.sql(query).collect()
    spark.sql(f"ALTER TABLE {t} SET TBLPROPERTIES (delta.columnMapping.mode = 'none')")
    assert spark.sql(query).collect() == before
    assert spark.sql(f"DESCRIBE DETAIL {t}").first().clusteringColumns == ["n"]
    assert pq.read_table(tmp_path / last_actions(tmp_path, "add")[0]["path"])["n"].to_pylist() == [0, 2]
    spark.sql(f"RESTORE {t} VERSION AS OF 0")
    assert ids(spark, t) == [0, 1, 2]


def test_refusals_change_nothing(spark, tmp_path):
    t = create(spark, tmp_path, f"TBLPROPERTIES ({FEATURES})", ROWS)
    before = files_of(tmp_path)
    refuses(spark, f"ALTER TABLE {t} DROP FEATURE rowTracking", "NONREMOVABLE_FEATURE")
    refuses(spark, f"ALTER TABLE {t} DROP FEATURE domainMetadata", "DEPENDENT_FEATURE")
    refuses(spark, f"ALTER TABLE {t} DROP FEATURE v2Checkpoint TRUNCATE", "PARSE_SYNTAX_ERROR")
    refuses(spark, f"ALTER TABLE {t} SET TBLPROPERTIES (delta.columnMapping.mode = 'none', delta.x = 1)", "UNKNOWN")
    assert files_of(tmp_path) == before


@pytest.mark.parametrize("provider", ["parquet", "iceberg"])
def test_other_tables_refuse(spark, provider):
    spark.sql(f"CREATE TABLE featureless (a INT) USING {provider}")
    refuses(spark, "ALTER TABLE featureless DROP FEATURE deletionVectors", "UNSUPPORTED_FEATURE")
    spark.sql("DROP TABLE featureless")
