"""Optimized writes and auto compaction of Delta tables."""

import itertools

import deltalake
import pytest

NAMES = (f"upkeep{n}" for n in itertools.count())
SETTING = "spark.databricks.delta."


def table(spark, clauses=""):
    spark.sql(f"CREATE TABLE {(name := next(NAMES))} (id BIGINT, p INT) USING delta {clauses}")
    return name


def rows(spark, n_files=1, p="0"):
    return spark.range(0, 60, 1, n_files).repartition(n_files).selectExpr("id", f"int({p}) AS p")


def files(spark, name):
    return spark.sql(f"DESCRIBE DETAIL {name}").first().numFiles


def operations(spark, name):
    return [(r.operation, r.operationParameters.get("auto")) for r in spark.sql(f"DESCRIBE HISTORY {name}").collect()]


def test_the_property_compacts_the_partitions_that_a_commit_has_filled(anywhere):
    spark = anywhere
    name = table(spark, "PARTITIONED BY (p)")
    rows(spark, 6, "1").write.insertInto(name)
    spark.sql(f"ALTER TABLE {name} SET TBLPROPERTIES (delta.autoOptimize.autoCompact = true)")
    spark.conf.set(SETTING + "autoCompact.minNumFiles", 4)
    counts = []
    for _ in range(8):
        rows(spark).write.insertInto(name)
        counts.append(files(spark, name) - 6)
    assert counts == [1, 2, 3, 1, 2, 3, 1, 2]
    assert operations(spark, name).count(("OPTIMIZE", "true")) == 2
    location = spark.sql(f"DESCRIBE DETAIL {name}").first().location
    assert deltalake.DeltaTable(location).to_pyarrow_table().num_rows == spark.table(name).count() == 540
    spark.conf.set(SETTING + "autoCompact.enabled", False)
    rows(spark, 6).write.insertInto(name)
    assert files(spark, name) == 14


def test_streams_and_merges_compact_and_readers_see_each_row_once(spark, tmp_path):
    source, target = table(spark), table(spark)
    for _ in range(5):
        rows(spark).write.insertInto(source)
    spark.conf.set(SETTING + "autoCompact.enabled", True)
    spark.conf.set(SETTING + "autoCompact.minNumFiles", 3)

    def copy():
        writer = spark.readStream.option("maxFilesPerTrigger", 1).table(source).writeStream
        writer.option("checkpointLocation", str(tmp_path)).trigger(availableNow=True).toTable(target).awaitTermination()

    copy()
    merged = spark.sql(
        f"MERGE INTO {source} t USING (SELECT 99 id, 0 p) s ON t.id = s.id WHEN NOT MATCHED THEN INSERT *"
    )
    assert merged.first().num_inserted_rows == 1
    copy()
    assert (files(spark, source), files(spark, target), spark.table(target).count()) == (1, 2, 301)


def test_a_compaction_that_fails_leaves_the_write_committed(spark):
    name = table(spark, "TBLPROPERTIES (delta.autoOptimize.autoCompact = true)")
    spark.conf.set(SETTING + "autoCompact.minNumFiles", 2)
    rows(spark).write.insertInto(name)
    with open(spark.table(name).inputFiles()[0].removeprefix("file:"), "r+b") as file:
        file.truncate(10)
    rows(spark).write.insertInto(name)
    assert [operation for operation, _ in operations(spark, name)] == ["WRITE", "WRITE", "CREATE TABLE"]


@pytest.mark.parametrize("layout, n_partitions", [("", 1), ("PARTITIONED BY (p)", 3)])
def test_optimized_writes_make_a_file_for_each_partition(anywhere, layout, n_partitions):
    spark = anywhere

    def written(properties="", **options):
        name = table(spark, f"{layout} {properties}")
        rows(spark, 4, "id % 3").write.options(**options).mode("append").format("delta").saveAsTable(name)
        assert spark.sql(f"SELECT sum(id), sum(p) FROM {name}").first() == (1770, 60)
        return files(spark, name) // n_partitions

    by_table = "TBLPROPERTIES (delta.autoOptimize.optimizeWrite = true)"
    assert (written(), written(by_table), written(optimizeWrite=True), written(by_table, optimizeWrite=False)) == (
        4,
        1,
        1,
        4,
    )
    spark.conf.set(SETTING + "optimizeWrite.enabled", True)
    assert written() == 1
