"""OPTIMIZE, REORG, RESTORE, VACUUM and GENERATE."""

import json
import os
import time
from collections import Counter

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
import stores
from pyspark.errors import PySparkException
from support.delta_log import Table
from support.delta_writers import peer_query
from test_delta_commits import CREATE, IDS, OBJECT_STORES, T, append, assert_no_orphans, lose_to, overwrite
from test_delta_peer import rows
from test_delta_writes import FEATURES, files_of, keep_only_the_last_checkpoint

SETTING = "spark.databricks.delta."
UNCHECKED = f"SET {SETTING}retentionDurationCheck.enabled=false"
VACUUM = f"{UNCHECKED}; VACUUM {T} RETAIN 0 HOURS"
ID = {"id": pa.int64()}
DAY_S = 86400


def create(spark, path, clauses, query):
    spark.sql(f"CREATE TABLE delta.`{path}` USING delta {clauses} AS {query}")
    return f"delta.`{path}`"


def last_actions(path, kind):
    lines = max(path.glob("_delta_log/*.json")).read_text().splitlines()
    return [action[kind] for action in map(json.loads, lines) if kind in action]


def rewrite(spark, statement):
    metrics = spark.sql(statement).first().metrics
    return metrics.numFilesRemoved, metrics.numFilesAdded


def ids(spark, table):
    return sorted(row.id for row in spark.sql(f"SELECT id FROM {table}").collect())


def refuses(spark, statement, error):
    with pytest.raises(PySparkException, match=error):
        spark.sql(statement)


def make_old(*paths):
    for path in paths:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()
        os.utime(path, (1, 1))


def with_vectors(path):
    return Table(path, ID, features=["deletionVectors"])


def check_rows_stay(spark, path):
    query = """SELECT id, named_struct('a', nullif(id % 7, 0), 'b', array(id)) s, map(id, 'x') m, string(-id) `a b`,
        array('x/%', null, '_')[id % 3] p FROM range(0, 3000, 1, 4)"""
    t = create(spark, path, f"PARTITIONED BY (p) TBLPROPERTIES ({FEATURES})", query)
    spark.sql(f"DELETE FROM {t} WHERE id % 10 = 0")
    everything = f"SELECT to_json(struct(*)), _metadata.row_id, _metadata.row_commit_version FROM {t}"
    before = rows(spark.sql(everything))
    assert rewrite(spark, f"OPTIMIZE '{path}' WHERE p IS NULL") == (4, 1)
    assert last_actions(path, "commitInfo")[0]["tags"] == {"delta.rowTracking.preserved": "true"}
    assert rewrite(spark, f"OPTIMIZE {t}") == (8, 2)
    assert rewrite(spark, f"OPTIMIZE {t}") == (0, 0)
    spark.conf.set(SETTING + "optimize.maxFileSize", "8k")
    assert rewrite(spark, f"OPTIMIZE {t} ZORDER BY s.a, `a b`, id")[1] > 3
    assert rows(spark.sql(everything)) == before
    assert spark.sql(f"SELECT * FROM table_changes('{t}', 2)").count() == 0
    spark.sql(f"RESTORE {t} VERSION AS OF 1")
    spark.sql(UNCHECKED)
    spark.sql(f"VACUUM {t} RETAIN 0 HOURS")
    assert len(list(path.rglob("part-*"))) == 12
    assert rows(spark.sql(everything)) == before


def test_rows_and_their_ids_stay(spark, tmp_path):
    check_rows_stay(spark, tmp_path)


def test_two_executors(remote, tmp_path):
    check_rows_stay(remote, tmp_path)


def test_bins_follow_the_settings(spark, tmp_path):
    t = create(spark, tmp_path, "TBLPROPERTIES (delta.appendOnly = true)", "SELECT 1 id FROM range(0, 7, 1, 7)")
    (size,) = {add["size"] for add in last_actions(tmp_path, "add")}
    spark.conf.set(SETTING + "optimize.minFileSize", size)
    assert rewrite(spark, f"OPTIMIZE {t}") == (0, 0)
    spark.conf.set(SETTING + "optimize.minFileSize", size + 1)
    spark.conf.set(SETTING + "optimize.maxFileSize", size * 3)
    assert rewrite(spark, f"OPTIMIZE {t}") == (6, 2)
    assert peer_query(tmp_path, "SELECT id FROM t") == [(1,)] * 7
    refuses(spark, f"RESTORE {t} VERSION AS OF 0", "APPEND_ONLY")
    spark.conf.set(SETTING + "optimize.maxFileSize", "large")
    refuses(spark, f"OPTIMIZE {t}", "INVALID_CONF_VALUE")


@pytest.mark.parametrize("partitioned", [False, True])
def test_a_grid_is_cut_into_squares(spark, tmp_path, partitioned):
    query = "SELECT id % 64 x, pow(2, id div 64) y, 1 p FROM range(0, 4096, 1, 3)"
    t = create(spark, tmp_path, "PARTITIONED BY (p)" if partitioned else "CLUSTER BY (x, y)", query)
    spark.conf.set(SETTING + "optimize.maxFileSize", spark.sql(f"DESC DETAIL {t}").first().sizeInBytes // 16)
    assert rewrite(spark, f"OPTIMIZE {t}" + " ZORDER BY (x, y)" * partitioned) == (3, 16)
    for add in last_actions(tmp_path, "add"):
        data = pq.read_table(tmp_path / add["path"]).to_pydict()
        assert max(data["x"]) - min(data["x"]) == 15 and max(data["y"]) / min(data["y"]) == 2**15
        assert [x % 16 for x in data["x"][:10]] == [0, 0, 1, 1, 0, 0, 1, 1, 2, 2]


@pytest.mark.parametrize("columns", ["k", "k, s"])
@pytest.mark.nightly(one_in=4)
def test_sampled_and_skewed_rows_make_even_files(anywhere, tmp_path, columns):
    spark, query = (
        anywhere,
        "SELECT id, if(id % 4 = 0, id, NULL) k, md5(string(k)) s, id DIV 200000 p FROM range(400000)",
    )
    t = create(spark, tmp_path, "PARTITIONED BY (p)", query)
    spark.conf.set(SETTING + "optimize.maxFileSize", spark.sql(f"DESC DETAIL {t}").first().sizeInBytes // 21)
    spark.sql(f"OPTIMIZE {t} ZORDER BY {columns}")
    assert max(json.loads(add["stats"])["numRecords"] for add in last_actions(tmp_path, "add")) < 45000
    assert len(spark.table(t).where("k = 100000").inputFiles()) <= 4
    assert spark.table(t).count() == 400000 and spark.sql(f"{query} EXCEPT TABLE {t}").isEmpty()


def test_clustering_is_incremental(spark, tmp_path):
    clauses = "CLUSTER BY (n) TBLPROPERTIES (delta.checkpointInterval = 1)"
    t = create(spark, tmp_path, clauses, "SELECT id, -id n FROM range(0, 9, 1, 3)")
    assert rewrite(spark, f"OPTIMIZE {t}") == (3, 1)
    keep_only_the_last_checkpoint(spark, tmp_path)
    assert rewrite(spark, f"OPTIMIZE {t} FULL") == (0, 0)
    spark.sql(f"INSERT INTO {t} VALUES (9, 9)")
    assert rewrite(spark, f"OPTIMIZE {t}") == (2, 1)
    spark.sql(f"ALTER TABLE {t} CLUSTER BY (id)")
    assert rewrite(spark, f"OPTIMIZE {t}") == (0, 0)
    assert rewrite(spark, f"OPTIMIZE {t} FULL") == (1, 1)
    spark.conf.set(SETTING + "optimize.clustering.mergeStrategy.minCubeSize.threshold", 100)
    spark.sql(f"INSERT INTO {t} VALUES (10, 9)")
    assert rewrite(spark, f"OPTIMIZE {t}") == (1, 1)
    refuses(spark, f"OPTIMIZE {t} ZORDER BY id", "DELTA_CLUSTERING_WITH_ZORDER_BY")
    refuses(spark, f"OPTIMIZE {t} WHERE true", "DELTA_CLUSTERING_WITH_PARTITION_PREDICATE")
    spark.sql(f"RESTORE {t} VERSION AS OF 1")
    assert spark.sql(f"DESC DETAIL {t}").first().clusteringColumns == ["n"]
    assert rewrite(spark, f"OPTIMIZE {t}") == (0, 0)


def test_vectors_are_applied_and_restored(spark, tmp_path):
    t = with_vectors(tmp_path)
    few, every, _ = (t.write({"id": range(n, n + 100)}) for n in (0, 100, 200))
    t.commit()
    t.delete(few, [0])
    t.delete(every, range(100))
    t.commit()
    expected = ids(spark, t)
    refuses(spark, f"GENERATE symlink_format_manifest FOR TABLE {t}", "WITH_DELETION_VECTORS")
    spark.conf.set(SETTING + "optimize.minFileSize", 1)
    assert rewrite(spark, f"OPTIMIZE {t}") == (1, 0)
    assert rewrite(spark, f"REORG TABLE {t} APPLY (PURGE)") == (1, 1)
    assert ids(spark, t) == expected
    spark.sql(f"RESTORE {t} VERSION AS OF 1")
    assert ids(spark, t) == expected
    spark.sql(f"RESTORE {t} VERSION AS OF 0")
    assert ids(spark, t) == list(range(300))
    t.vector_file().unlink()
    refuses(spark, f"RESTORE {t} VERSION AS OF 1", "deletion_vector_.* is gone")


def test_purge_removes_dropped_columns(spark, tmp_path):
    t = create(spark, tmp_path, f"TBLPROPERTIES ({FEATURES})", "SELECT 1 id, 2 n, array(struct(3 a, 4 b)) s")
    for column in "n", "s.element.a":
        assert rewrite(spark, f"REORG TABLE {t} APPLY (PURGE)") == (0, 0)
        spark.sql(f"ALTER TABLE {t} DROP COLUMN {column}")
        assert rewrite(spark, f"REORG TABLE {t} APPLY (PURGE)") == (1, 1)
    assert spark.table(t).first() == (1, [(4,)])


def test_restore_keeps_high_water_marks(spark, tmp_path):
    t = f"delta.`{tmp_path}`"
    identity = "id BIGINT GENERATED ALWAYS AS IDENTITY (INCREMENT BY -1)"
    spark.sql(f"CREATE TABLE {t} ({identity}, n INT) USING delta TBLPROPERTIES ({FEATURES})")
    spark.sql(f"INSERT INTO {t} (n) VALUES (1)")
    when = spark.sql(f"DESC HISTORY {t}").selectExpr("string(timestamp)").first()[0]
    spark.sql(f"ALTER TABLE {t} RENAME COLUMN id TO key")
    spark.sql(f"ALTER TABLE {t} ADD COLUMN z INT")
    spark.sql(f"INSERT INTO {t} (n) VALUES (2)")
    spark.sql(f"RESTORE TABLE {t} TO TIMESTAMP AS OF '{when}'")
    assert spark.sql(f"DESC HISTORY {t}").first().operationParameters == {"version": None, "timestamp": when}
    spark.sql(f"INSERT INTO {t} (n) VALUES (3)")
    assert rows(spark.sql(f"SELECT *, _metadata.row_id FROM {t}")) == Counter([(1, 1, 0), (-1, 3, 2)])
    assert spark.sql(f"DESC DETAIL {t}").first().properties["delta.columnMapping.maxColumnId"] == "3"


def test_restore_undoes_a_replacement(spark, tmp_path):
    t = create(spark, tmp_path, "PARTITIONED BY (p)", "SELECT 1 id, 'a' p")
    spark.sql(f"REPLACE TABLE {t} USING delta PARTITIONED BY (q) TBLPROPERTIES ({FEATURES}) AS SELECT 2 n, 3 q")
    for version, row in enumerate([{"id": 1, "p": "a"}, {"n": 2, "q": 3}]):
        spark.sql(f"RESTORE {t} VERSION AS OF {version}")
        assert [found.asDict() for found in spark.table(t).collect()] == [row]


def test_vacuum_spares_what_is_needed_or_foreign(spark, tmp_path):
    t = with_vectors(tmp_path / "t")
    (tmp_path / "link").symlink_to(t.path)
    absolute, dotted, escaped, linked, plain, outside, removed = (t.write({"id": [n, -n]}) for n in range(7))
    absolute["path"] = t.file(absolute).as_uri()
    dotted["path"] = "./" + dotted["path"]
    escaped["path"] = escaped["path"].replace("p", "%70")
    t.file(linked).symlink_to(t.file(linked).rename(t.path / "target"))
    outside["path"] = t.file(outside).rename(tmp_path / "source").as_uri()
    t.commit()
    t.delete(plain, [0], prefix="ab")
    t.delete(absolute, [0], "p")
    t.remove(outside)
    t.remove(removed)
    t.commit()
    create(spark, t.path / "a/nested", "", "SELECT 1 id")
    spark.sql(f"CREATE TABLE iceberg.`{t.path}/a/iceberg` USING iceberg AS SELECT 1 id")
    strays = {t.path / "a/stray", t.path / "a/metadata/stray", t.path / "_change_data/stray"}
    make_old(*files_of(tmp_path), *strays, tmp_path / "other/file", t.path / "_x=1/file", t.path / ".x")
    (t.path / "out").symlink_to(tmp_path / "other")
    before, expected = files_of(tmp_path), ids(spark, t)
    spark.sql(UNCHECKED)
    spark.conf.set(SETTING + "vacuum.retentionWindowIgnore.enabled", False)
    listed = {row.path for row in spark.sql(f"VACUUM {t} DRY RUN RETAIN 1 HOURS").collect()}
    assert listed == {f"file:{path}" for path in strays | {t.file(removed)}} and files_of(tmp_path) == before
    spark.sql(f"VACUUM {t} LITE RETAIN 1 HOURS")
    assert before - files_of(tmp_path) == {t.file(removed)}
    spark.sql(f"VACUUM '{tmp_path}/link' FULL RETAIN 0.5 HOURS")
    assert before - files_of(tmp_path) == strays | {t.file(removed)}
    assert ids(spark, t) == expected


def test_a_short_retention_yields_to_that_of_the_table(spark, tmp_path):
    t = create(spark, tmp_path, "", "SELECT 1 id")
    for days in 2, 9:
        (tmp_path / f"stray{days}").touch()
        os.utime(tmp_path / f"stray{days}", (time.time() - days * DAY_S,) * 2)
    spark.sql(f"VACUUM {t} RETAIN 1 HOURS")
    assert [file.name for file in tmp_path.glob("stray*")] == ["stray2"]


def test_vacuum_retains_longer_than_checkpoints(spark, tmp_path):
    properties = "delta.checkpointInterval = 1, delta.deletedFileRetentionDuration = '0 hours'"
    t = create(spark, tmp_path, f"TBLPROPERTIES ({properties}, {FEATURES})", "SELECT * FROM range(0, 2, 1, 1)")
    spark.sql(f"INSERT INTO {t} REPLACE WHERE id > 0 VALUES (5)")
    data = set(tmp_path.rglob("part-*"))
    make_old(*data)
    spark.sql(f"VACUUM {t} RETAIN 1 HOURS")
    assert set(tmp_path.rglob("part-*")) == data
    spark.sql(f"VACUUM {t}")
    assert not files_of(tmp_path / "_change_data") and ids(spark, t) == [0, 5]
    refuses(spark, f"RESTORE {t} VERSION AS OF 0", "FILE_NOT_EXIST")


def test_vacuum_reads_the_tombstones_of_a_checkpoint(spark, tmp_path):
    t = Table(tmp_path, ID, properties={"delta.deletedFileRetentionDuration": "2 days"})
    old, recent = t.write({"id": [1]}), t.write({"id": [2]})
    t.commit()
    t.remove(old)
    t.remove(recent)
    t.pending[-1]["remove"]["deletionTimestamp"] = int(time.time() - DAY_S) * 1000
    t.commit()
    t.commit()
    t.checkpoint()
    t.expire_commits()
    make_old(t.file(old), t.file(recent))
    refuses(spark, f"VACUUM {t} LITE", "DELTA_CANNOT_VACUUM_LITE")
    spark.sql(f"VACUUM {t}")
    spark.sql(f"VACUUM {t} LITE")
    assert list(tmp_path.glob("part-*")) == [t.file(recent)]


def test_manifests_follow_the_partitions(spark, tmp_path):
    t = create(spark, tmp_path, "PARTITIONED BY (_p)", "SELECT * FROM VALUES (1, 'a:b'), (2, null) t(id, _p)")
    top = tmp_path / "_symlink_format_manifest"
    for names in {"_p=a%3Ab", "_p=__HIVE_DEFAULT_PARTITION__"}, {"_p=c"}:
        spark.sql(f"GENERATE symlink_format_manifest FOR TABLE {t}")
        assert {path.name: (path / "manifest").read_text() for path in top.iterdir()} == {
            name: f"file:{next((tmp_path / name).iterdir())}\n" for name in names
        }
        spark.sql(f"INSERT OVERWRITE {t} VALUES (3, 'c')")


@pytest.mark.parametrize(
    ("statement", "error"),
    [
        ("OPTIMIZE {} FULL", "DELTA_OPTIMIZE_FULL_NOT_SUPPORTED"),
        ("OPTIMIZE {} WHERE other = 1", "DELTA_NON_PARTITION_COLUMN_REFERENCE"),
        ("OPTIMIZE {} WHERE p IN (SELECT 1)", "DELTA_UNSUPPORTED_SUBQUERY"),
        ("OPTIMIZE {} ZORDER BY other", "DELTA_ZORDERING_COLUMN_DOES_NOT_EXIST"),
        ("OPTIMIZE {} ZORDER BY n", "DELTA_ZORDERING_ON_COLUMN_WITHOUT_STATS"),
        ("REORG TABLE {} WHERE id = 1 APPLY (PURGE)", "DELTA_NON_PARTITION_COLUMN_REFERENCE"),
        ("RESTORE {}", "PARSE_SYNTAX_ERROR"),
        ("RESTORE {} VERSION AS OF 1", "DELTA_CANNOT_RESTORE_TABLE_VERSION"),
        ("RESTORE {} TIMESTAMP AS OF '2000-01-01'", "DELTA_CANNOT_RESTORE_TIMESTAMP_EARLIER"),
        ("RESTORE {} TIMESTAMP AS OF '9000-01-01'", "DELTA_CANNOT_RESTORE_TIMESTAMP_GREATER"),
        ("VACUUM {} RETAIN 0 HOURS", "DELTA_VACUUM_RETENTION_PERIOD_TOO_SHORT"),
        ("VACUUM {} RETAIN -1 HOURS", "DELTA_VACUUM_RETENTION_PERIOD_NEGATIVE"),
        ("VACUUM {} RETAIN NaN HOURS", "PARSE_SYNTAX_ERROR"),
        ("VACUUM {} LITE FULL", "DUPLICATE_CLAUSES"),
        ("VACUUM '{1}/p=3'", "DELTA_TABLE_ONLY_OPERATION"),
        ("VACUUM delta.`{1}/none`", "DELTA_MISSING_DELTA_TABLE"),
        ("GENERATE other FOR TABLE {}", "DELTA_MODE_NOT_SUPPORTED"),
    ],
)
def test_refusals(spark, tmp_path, statement, error):
    clauses = "PARTITIONED BY (p) TBLPROPERTIES (delta.dataSkippingNumIndexedCols = 1)"
    refuses(spark, statement.format(create(spark, tmp_path, clauses, "SELECT 1 id, 2 n, 3 p"), tmp_path), error)


@pytest.mark.parametrize("make", OBJECT_STORES)
def test_object_stores(tmp_path, make):
    store = make(tmp_path)
    store.sql(f"{CREATE.format('')}; {append(2)}; CREATE TABLE delta.`@/t/nested` USING delta AS SELECT 1 id")
    store.sql("CREATE TABLE iceberg.`@/t/iceberg` USING iceberg AS SELECT 1 id")
    store.sql("CREATE TABLE delta.`@/t2` USING delta AS SELECT 1 id")
    store.sql(f"OPTIMIZE {T}; RESTORE {T} VERSION AS OF 0; GENERATE symlink_format_manifest FOR TABLE {T}")
    before = set(store.mock.objects)
    store.sql(VACUUM)
    assert [key[:6] for key in before - set(store.mock.objects)] == ["t/p=0/"] * 2
    assert store.sql(IDS) == ["0", "1"]
    store.refuses(f"RESTORE {T} VERSION AS OF 1", "FILE_NOT_EXIST")


@pytest.mark.parametrize(
    ("first", "ours", "winner", "error", "expected"),
    [
        (append(2), f"OPTIMIZE {T}", append(3), "", "0123"),
        (append(2), f"OPTIMIZE {T}", overwrite(3, 0), "ConcurrentDelete", "13"),
        (append(2), f"OPTIMIZE {T}", f"OPTIMIZE {T}", "ConcurrentDelete", "012"),
        (append(2), f"RESTORE {T} VERSION AS OF 0", append(3), "ConcurrentAppend", "0123"),
        (overwrite(2, 0), f"RESTORE {T} VERSION AS OF 0", VACUUM, "ConcurrentDelete", "12"),
        (overwrite(2, 0), VACUUM, f"RESTORE {T} VERSION AS OF 0", "MetadataChanged", "01"),
    ],
)
@pytest.mark.nightly(one_in=4)
def test_conflicts(tmp_path, first, ours, winner, error, expected):
    store = stores.s3(tmp_path)
    store.sql(f"{CREATE.format('')}; {first}")
    lose_to(store, winner, 2)
    done = store.attempt(ours)
    assert done.returncode == bool(error) and error in done.stderr, done.stderr
    assert store.sql(IDS) == list(expected)
    if winner != VACUUM:
        assert_no_orphans(store)
