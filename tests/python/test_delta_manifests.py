"""Symlink manifests that follow each commit."""

import shutil

import pytest
from test_delta_commits import OBJECT_STORES, T
from test_delta_maintenance import create

ENABLED = "delta.compatibility.symlinkFormatManifest.enabled = true"
TOP = "_symlink_format_manifest"


def assert_current(spark, path):
    manifests = list((path / TOP).rglob("manifest"))
    listed = [(file.parent, line) for file in manifests for line in file.read_text().splitlines()]
    live = spark.read.load(str(path), "delta").inputFiles()
    assert sorted(line for _, line in listed) == sorted(uri.replace("file://", "file:") for uri in live)
    assert all(f"{directory}/".replace(f"/{TOP}", "") in line for directory, line in listed)
    assert all(any(directory.iterdir()) for directory in (path / TOP).glob("*=*"))


def test_every_kind_of_commit(spark, tmp_path):
    t = create(spark, tmp_path, f"PARTITIONED BY (p) TBLPROPERTIES ({ENABLED})", "SELECT id, id % 3 p FROM range(6)")
    for statement in (
        "SELECT 1",
        "INSERT INTO {} VALUES (6, 0), (7, NULL)",
        "UPDATE {} SET p = 4 WHERE p = 1",
        "DELETE FROM {} WHERE p = 2",
        "OPTIMIZE {}",
        "RESTORE {} VERSION AS OF 1",
        f"REPLACE TABLE {{}} USING delta TBLPROPERTIES ({ENABLED}) AS SELECT 1 id",
        "TRUNCATE TABLE {}",
    ):
        spark.sql(statement.format(t))
        assert_current(spark, tmp_path)


def test_only_changed_partitions_are_written(spark, tmp_path):
    t = create(spark, tmp_path, "PARTITIONED BY (p)", "SELECT id, id p FROM range(2)")
    spark.sql(f"ALTER TABLE {t} SET TBLPROPERTIES ({ENABLED})")
    assert_current(spark, tmp_path)
    (tmp_path / TOP / "p=0/manifest").write_text("untouched")
    spark.sql(f"INSERT INTO {t} VALUES (2, 1)")
    assert (tmp_path / TOP / "p=0/manifest").read_text() == "untouched"
    shutil.rmtree(tmp_path / TOP)
    spark.sql(f"INSERT INTO {t} VALUES (3, 1)")
    assert_current(spark, tmp_path)


def test_streams(spark, tmp_path):
    create(spark, tmp_path / "in", "", "SELECT 1L id")
    create(spark, tmp_path / "out", f"TBLPROPERTIES ({ENABLED})", "SELECT 0L id")
    writer = spark.readStream.load(str(tmp_path / "in"), "delta").writeStream.trigger(availableNow=True)
    assert writer.start(str(tmp_path / "out"), "delta", checkpointLocation=str(tmp_path / "c")).awaitTermination(60)
    assert spark.read.load(str(tmp_path / "out"), "delta").count() == 2
    assert_current(spark, tmp_path / "out")


@pytest.mark.parametrize("make", OBJECT_STORES)
def test_object_stores(tmp_path, make):
    store = make(tmp_path)
    clauses = f"PARTITIONED BY (p) TBLPROPERTIES ({ENABLED})"
    store.sql(f"CREATE TABLE {T} USING delta {clauses} AS SELECT id, id p FROM range(2); UPDATE {T} SET p = p + 1")
    assert sorted(key for key in store.mock.objects if TOP in key) == [f"t/{TOP}/p={p}/manifest" for p in (1, 2)]


def test_a_failure_leaves_the_commit(spark, tmp_path):
    t = create(spark, tmp_path, "", "SELECT 1 id")
    (tmp_path / TOP).touch()
    spark.sql(f"ALTER TABLE {t} SET TBLPROPERTIES ({ENABLED})")
    spark.sql(f"INSERT INTO {t} VALUES (2)")
    assert spark.table(t).count() == 2
