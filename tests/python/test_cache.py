"""Caching, checkpoints and large local data, in local mode and on a cluster whose executors get killed."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pyarrow as pa
import pytest
from engines import ROWS, counted, executors, kill, plan, runs, session_of
from pyspark import StorageLevel
from pyspark.errors import AnalysisException, PySparkException
from pyspark.sql import functions as F
from server import connect_server
from support.harness import IS_SANITIZED, until


def is_read_from_cache(df):
    return "InMemoryTableScan" in plan(df)


def total(df, column="id"):
    return df.agg(F.sum(column)).first()[0]


def test_rows_are_computed_once_until_unpersist(anywhere, tmp_path):
    log = tmp_path / "log"
    df = counted(anywhere, log)
    earlier = df.where("id > 4")
    assert df.cache().storageLevel == StorageLevel.MEMORY_AND_DISK_DESER
    assert is_read_from_cache(earlier) and runs(log) == 0
    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(total, [df, earlier] * 2)) == [45, 35] * 2
    assert df.join(df.alias("other"), "id").count() == 10
    assert anywhere.range(20).where(F.col("id").isin(df)).count() == 10
    assert runs(log) == 1
    assert df.unpersist().storageLevel == StorageLevel.NONE
    assert total(df) == 45 and runs(log) == 2


def test_sessions_share_the_cache_but_not_other_plans(local, spark):
    local.range(10).where("id > 3").cache()
    assert is_read_from_cache(spark.range(10).toDF("n").where("n > 3").groupBy().count())
    assert not is_read_from_cache(spark.range(10).where("id > 4"))
    pairs = local.range(3).selectExpr("id AS a", "id * 2 AS b")
    pairs.selectExpr("a - b").cache().count()
    assert [r[0] for r in pairs.selectExpr("b - a").collect()] == [0, 1, 2]


def test_plans_on_a_join_with_hidden_columns_read_it(local):
    joined = local.range(5).join(local.range(3), "id", "full").cache()
    assert is_read_from_cache(joined.groupBy("id").count()) and joined.count() == 5


@pytest.mark.parametrize("level", [StorageLevel.MEMORY_ONLY, StorageLevel.DISK_ONLY])
def test_all_types_come_back(anywhere, level):
    df = anywhere.range(5000).selectExpr(
        "id",
        "if(id % 3 = 0, NULL, concat('row ', id)) s",
        "array(id, NULL) a",
        "map(id, named_struct('x', id / 7)) m",
        "CAST(id AS DECIMAL(30, 2)) d",
        "NULL n",
        "date_add(DATE '2020-01-01', int(id)) day",
    )
    for query in df, df.where("id % 500 = 1"):
        expected = query.collect()
        assert query.persist(level).storageLevel == level
        assert query.collect() == expected
    assert df.where("s LIKE 'row 49_' AND d > 495").select("id").collect() == [(496,), (497,), (499,)]
    assert df.select().count() == 5000 and df.where("id < 0").cache().collect() == []


def test_volatile_values_stay(anywhere):
    df = anywhere.sql("SELECT rand(), uuid(), current_timestamp() FROM range(3)").cache()
    first = df.collect()
    anywhere.sql("SET spark.sql.shuffle.partitions = 7")
    assert df.collect() == first


@pytest.mark.nightly
def test_order_and_partitions_are_kept(anywhere, tmp_path):
    ordered = anywhere.range(ROWS).orderBy(F.desc("id")).cache()
    assert ordered.toArrow()["id"].to_pylist() == list(range(ROWS))[::-1]
    assert ordered.coalesce(1).first().id == ordered.coalesce(3).first().id == ROWS - 1
    df = anywhere.range(1000).repartition(5, "id")
    expected = sorted(df.select("id", F.spark_partition_id()).collect())
    for cached in df.cache(), df.where("id >= 0").cache():
        assert sorted(cached.select("id", F.spark_partition_id()).collect()) == expected
    assert df.select(F.monotonically_increasing_id()).distinct().count() == 1000
    df.sortWithinPartitions("id").write.parquet(str(tmp_path / "five"))
    df.coalesce(2).write.parquet(str(tmp_path / "two"))
    assert [len(list((tmp_path / name).glob("*.parquet"))) for name in ("five", "two")] == [5, 2]


def test_a_recursion_reads_a_cached_view(anywhere):
    anywhere.sql(f"CACHE TABLE steps AS SELECT id, id + 1000000 AS next FROM range({ROWS})")
    walk = "WITH RECURSIVE r(n) AS (SELECT 0L UNION ALL SELECT next FROM r JOIN steps ON n = id) SELECT max(n) FROM r"
    assert anywhere.sql(walk).first()[0] == ROWS


def test_writes_invalidate(local, tmp_path):
    path = str(tmp_path / "files")
    local.range(3).write.parquet(path)
    df = local.read.parquet(path).cache()
    df.createTempView("files")
    assert df.count() == 3
    local.range(2).write.mode("append").parquet(path)
    assert local.table("files").count() == df.count() == 5 and is_read_from_cache(df)

    local.sql("CREATE TABLE t USING parquet AS SELECT 1 AS id")
    dependent = local.table("t").selectExpr("id + 1 AS id").cache()
    local.sql("CACHE TABLE t")
    assert total(dependent) == 2
    local.sql("INSERT INTO t SELECT id + 1 FROM t")
    assert total(dependent) == 5 and local.catalog.isCached("t")
    local.sql("TRUNCATE TABLE t")
    assert dependent.count() == 0
    local.sql("ALTER TABLE t RENAME TO u")
    assert local.catalog.isCached("u")
    local.sql("DROP TABLE u")
    local.sql("CREATE TABLE u USING parquet AS SELECT 1 AS id")
    assert not local.catalog.isCached("u")
    local.sql("DROP TABLE u")


def test_catalog_operations(local, tmp_path):
    log = tmp_path / "log"
    df = counted(local, log)
    df.createTempView("v")
    assert not local.catalog.isCached("v")
    local.catalog.cacheTable("v", StorageLevel.DISK_ONLY)
    assert local.catalog.isCached("v") and df.storageLevel == StorageLevel.DISK_ONLY and runs(log) == 0
    local.catalog.uncacheTable("v")
    assert not local.catalog.isCached("v")
    df.cache()
    assert local.catalog.isCached("v")
    local.sql("CACHE TABLE v")
    assert runs(log) == 1
    local.sql("REFRESH TABLE v")
    assert total(df) == total(local.table("v")) == 45 and runs(log) == 2
    df.createOrReplaceTempView("v")
    assert df.is_cached
    local.catalog.dropTempView("v")
    assert not df.is_cached
    with pytest.raises(AnalysisException, match="TABLE_OR_VIEW_NOT_FOUND"):
        local.catalog.isCached("v")
    with pytest.raises(PySparkException, match="Invalid storage level"):
        local.sql("CACHE TABLE w OPTIONS (storageLevel 'TAPE') AS SELECT 1")


def test_corrupt_records_can_be_counted_once_cached(local, tmp_path):
    (tmp_path / "in.json").write_text('{"id": 1, "n": 1}\n{"id": 2, "n": "x"}\nnonsense\n')
    df = local.read.schema("id INT, n INT, _corrupt_record STRING").json(str(tmp_path / "in.json")).cache()
    assert df.where("_corrupt_record IS NOT NULL").count() == 2


@pytest.mark.parametrize("eager", [True, False])
@pytest.mark.parametrize("kind", ["checkpoint", "localCheckpoint"])
def test_checkpoints_cut_the_plan(anywhere, tmp_path, kind, eager):
    log, directory = tmp_path / "log", tmp_path / "checkpoints"
    with pytest.raises(PySparkException, match=r"spark\.checkpoint\.dir"):
        anywhere.range(1).checkpoint()
    anywhere.conf.set("spark.checkpoint.dir", str(directory))
    df = getattr(counted(anywhere, log), kind)(eager)
    assert "Script" not in plan(df) and runs(log) == eager
    assert total(df.union(df)) == 90 and total(df) == 45 and runs(log) == 1
    assert bool(list(directory.glob("*/part-*"))) == (kind == "checkpoint")
    anywhere.client.release_session()
    until("the files to go", lambda: not list(directory.glob("*")))


@pytest.mark.nightly
def test_large_local_data(anywhere):
    n = 70_000
    table = pa.table({"id": range(n), "text": pa.array([f"{i:01000}" for i in range(n)])})
    df = anywhere.createDataFrame(table)
    assert table.nbytes > 65 << 20 and df.toArrow().equals(table)
    small = table.slice(0, 20_000).select(["id"])
    assert total(anywhere.createDataFrame(small, "id DOUBLE")) == sum(range(20_000))
    cached = anywhere.createDataFrame(small).where("id > 5").cache()
    anywhere.sql("SET spark.sql.shuffle.partitions = 7")
    assert cached.is_cached and cached.count() == 19_994


@pytest.mark.nightly
def test_a_cache_larger_than_memory():
    with connect_server("--master", "local[2]", "--driver-memory", "64m") as server:
        for spark in session_of(server):
            df = spark.range(12_000_000).select("id", *(F.rand(seed).alias(f"r{seed}") for seed in range(4)))
            summary = df.groupBy(F.col("id") % 1000).agg(F.max("r0"), F.min("r3"))
            expected = sorted(summary.collect())
            df.cache()
            assert sorted(summary.collect()) == sorted(summary.collect()) == expected and is_read_from_cache(summary)
            peak_kib = int(Path(f"/proc/{server.pid}/status").read_text().split("VmHWM:")[1].split()[0])
            assert peak_kib < 200 << 10 or IS_SANITIZED  # the rows take over 400 MB


def test_lost_partitions_are_computed_again(cluster, remote, tmp_path):
    remote.conf.set("spark.checkpoint.dir", str(tmp_path))
    random = remote.range(ROWS).select("id", (F.rand() * 1000).cast("long").alias("r")).cache()
    grouped = random.groupBy("r").agg(F.sum("id").alias("id")).cache()
    uploaded = remote.createDataFrame(pa.table({"id": range(500_000)}))
    reliable, fragile = random.checkpoint(), random.localCheckpoint()

    def answers():
        return [total(df.selectExpr("id * r AS id")) for df in (random, grouped, reliable)], total(uploaded)

    expected = answers()
    kill(executors(cluster, "worker-1"))
    assert answers() == expected
    with pytest.raises(PySparkException, match="CHECKPOINT_RDD_BLOCK_ID_NOT_FOUND"):
        fragile.count()


def test_an_executor_is_killed_while_it_reads(cluster, remote, tmp_path):
    df = remote.range(ROWS).cache()
    assert df.count() == ROWS
    started, go = tmp_path / "started", tmp_path / "go"
    (tmp_path / "gate.sh").write_text(f"touch {started}; while [ ! -e {go} ]; do sleep 0.05; done; cat")
    gate = remote.sql(f"SELECT TRANSFORM (id) USING 'sh {tmp_path}/gate.sh' AS (factor INT) FROM range(2, 3)")
    with ThreadPoolExecutor(1) as pool:
        answer = pool.submit(total, df.crossJoin(F.broadcast(gate)).selectExpr("id * factor AS id"))
        try:
            until("the query to start", started.exists)
            kill(executors(cluster, "worker-1", "worker-2"))
        finally:
            go.touch()
        assert answer.result() == ROWS * (ROWS - 1)


def test_a_dataframe_that_is_used_twice_is_computed_once(anywhere):
    groups = anywhere.range(ROWS).groupBy((F.col("id") % 100).alias("k")).agg(F.sum("id").alias("s"))
    above = groups.join(groups.agg(F.avg("s").alias("mean"))).where("s > mean")
    assert "Shared subplan 1: 2 readers" in plan(above)
    assert above.count() == 50


def test_a_shared_subplan_follows_its_table(local, tmp_path):
    local.sql(f"CREATE TABLE followed USING parquet LOCATION '{tmp_path}/t' AS SELECT id FROM range(3)")
    df = local.sql("WITH c AS (SELECT id, rand() AS r FROM followed) SELECT * FROM c a JOIN c b USING (id, r)")
    assert len(df.inputFiles()) == 1
    local.sql("INSERT INTO followed VALUES (7)")
    assert df.count() == 4 and df.union(df).count() == 8
    assert len(df.select("id").inputFiles()) == 2  # the client remembers the answer for df itself
    local.sql("DROP TABLE followed")


@pytest.mark.nightly
def test_a_statement_starts_over_when_shared_rows_are_lost(cluster, remote, tmp_path):
    started, go = tmp_path / "started", tmp_path / "go"
    (tmp_path / "gate.sh").write_text(f"touch {started}; while [ ! -e {go} ]; do sleep 0.05; done; cat")
    df = remote.sql(f"""
        WITH c AS (SELECT id, rand() AS r FROM range({ROWS})),
        gate AS (SELECT TRANSFORM (id) USING 'sh {tmp_path}/gate.sh' AS (factor INT) FROM range(2, 3))
        SELECT /*+ BROADCAST(gate) */ id * factor AS id FROM c CROSS JOIN gate
        WHERE (id, r) IN (SELECT id, r FROM c)""")
    with ThreadPoolExecutor(1) as pool:
        answer = pool.submit(total, df)
        try:
            until("the query to start", started.exists)
            kill(executors(cluster, "worker-1", "worker-2"))
        finally:
            go.touch()
        assert answer.result() == ROWS * (ROWS - 1)
