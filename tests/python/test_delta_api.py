"""DeltaTable of the stock package delta-spark, and DataFrame.mergeInto."""

import pytest
from delta.connect import DeltaTable, plan
from programs import SESSION, output
from pyspark.errors import PySparkException
from pyspark.sql import Observation
from pyspark.sql import functions as F
from pyspark.sql.connect.dataframe import DataFrame
from test_delta_maintenance import create


@pytest.fixture
def table(spark, tmp_path):
    create(spark, tmp_path / "t", "PARTITIONED BY (p)", "SELECT id, 0 n, id % 2 p FROM range(0, 4, 1, 2)")
    return DeltaTable.forPath(spark, str(tmp_path / "t"))


def counts(table):
    return dict(table.toDF().select("id", "n").collect())


def test_each_call_is_one_change(spark, table):
    merge = table.alias("t").merge(spark.range(3, 5).alias("s"), "t.id = s.id")
    merge.whenMatchedUpdate(set={})
    merge.whenMatchedUpdate(set={"t.n": "n + 1"}).whenNotMatchedInsert(values={"id": "id", "n": F.lit(9)})
    assert [merge.execute().first() for _ in range(2)] == [(2, 1, 0, 1), (2, 2, 0, 0)]
    table.update("id = 0", {"n": "5"})
    table.delete(F.col("id") == 1)
    assert counts(table) == {0: 5, 2: 0, 3: 2, 4: 10}
    table.restoreToVersion(1)
    assert [row.operation for row in table.history(5).collect()] == ["RESTORE", "DELETE", "UPDATE", "MERGE", "MERGE"]


def test_analysis_changes_nothing(spark, table):
    change = DataFrame(plan.DeleteFromTable(table._plan, None), spark)
    for action in lambda: change.schema, change.explain, change.cache, change.count:
        with pytest.raises(PySparkException, match="UNSUPPORTED_FEATURE"):
            action()
    assert len(counts(table)) == 4


def test_merge_into(spark, table, tmp_path):
    spark.sql(f"CREATE TABLE target USING delta LOCATION '{tmp_path}/t'")
    seen = Observation()
    source = spark.range(2, 6).selectExpr("id", "7 n", "'x' more").observe(seen, F.count("*").alias("n"))
    writer = source.mergeInto("target", F.col("target.id") == source.id).withSchemaEvolution()
    with pytest.raises(PySparkException, match="NO_MERGE_ACTION"):
        spark.range(1).mergeInto("target", F.lit(True)).merge()
    writer.whenMatched(source.id == 2).delete().whenMatched().updateAll()
    writer.whenNotMatched(source.id == 4).insert({"id": source.id}).whenNotMatched().insertAll()
    writer.whenNotMatchedBySource(F.col("id") == 0).update({"n": F.lit(1)}).whenNotMatchedBySource().delete().merge()
    assert sorted(spark.table("target").drop("p").collect()) == [
        (0, 1, None),
        (3, 7, "x"),
        (4, None, None),
        (5, 7, "x"),
    ]
    assert seen.get == {"n": 4}


def test_builders_and_clones(spark, table, tmp_path):
    path = str(tmp_path / "a`b")
    for begin in DeltaTable.create, DeltaTable.createIfNotExists, DeltaTable.replace:
        made = begin(spark).location(path).addColumn("c", "VARCHAR(2)", False).clusterBy("c").execute()
    assert made.detail().first().clusteringColumns == ["c"] and made.history().count() == 2
    DeltaTable.createOrReplace(spark).location(str(tmp_path / "new")).addColumn("c", "INT").execute()
    table.delete("p = 0")
    assert len(counts(table.cloneAtVersion(0, str(tmp_path / "old"), True))) == 4
    table.clone("cloned", True, properties={"k": "v"}).delete("id = 1")
    assert [len(counts(t)) for t in (table, DeltaTable.forName(spark, "cloned"))] == [2, 1]
    table.toDF().write.parquet(str(tmp_path / "plain"), partitionBy="p")
    assert counts(DeltaTable.convertToDelta(spark, f"parquet.`{tmp_path}/plain`", "p BIGINT")) == counts(table)
    with pytest.raises(PySparkException, match="UNSUPPORTED_FEATURE"):
        table.clone("deep")
    table.addFeatureSupport("vacuumProtocolCheck")
    table.dropFeatureSupport("vacuumProtocolCheck", True)
    assert table.detail().first().minReaderVersion == 1


@pytest.mark.nightly
def test_classic_programs(sandbox):
    program = """
        from concurrent.futures import ThreadPoolExecutor

        import pytest
        from delta.exceptions import ConcurrentAppendException
        from delta.tables import *
        from pyspark.errors import AnalysisException
        from pyspark.sql import Observation, types as T

        assert DeltaTable.isDeltaTable(spark, "t") is False
        pytest.raises(AnalysisException, DeltaTable.forPath, spark, "t")
        schema = T.StructType().add("id", "long", False, {"comment": "key", "unit": 1}).add("p", "long")
        table = DeltaTable.create().location("t").addColumns(schema).partitionedBy("p").execute()
        assert isinstance(table, DeltaTable) and table.toDF().schema == schema, table.toDF().schema

        assert DeltaTable.create().tableName("bare").execute().history().count() == 1

        seen = Observation()
        rows = spark.range(4).withColumn("p", F.lit(0)).observe(seen, F.count("*").alias("n"))
        merge = table.alias("t").merge(rows.alias("s"), table.toDF().id == rows.id)
        merge.whenMatchedDelete()
        assert [merge.whenNotMatchedInsertAll().execute().first()[0] for _ in range(2)] == [4, 0]
        assert seen.get == {"n": 4}

        # The source is made of the target, as in delta 482.
        own = table.toDF().where("id = 0").alias("s")
        table.alias("t").merge(own, "t.id = s.id + 1").whenMatchedUpdate(set={"p": "s.id + 5"}).execute()
        assert table.update("id = 3", {"id": F.udf(lambda n: n * 2, "long")("id")}) is None
        assert sorted(table.toDF().collect()) == [(0, 0), (1, 5), (2, 0), (6, 0)]
        assert table.optimize().where("p = 5").executeZOrderBy(["id"]).first().metrics.numFilesAdded == 1
        assert table.history(1).first().operationParameters["predicate"] == '["p = 5"]'
        assert table.vacuum(200).count() == 0

        def upsert(batch, _):
            table.alias("t").merge(batch.alias("s"), "t.id = s.id").whenNotMatchedInsertAll().execute()

        spark.sql("SELECT 9L id, 0L p").write.save("in", "delta")
        stream = spark.readStream.load("in", "delta").writeStream
        stream.foreachBatch(upsert).trigger(availableNow=True).start().awaitTermination()
        assert table.toDF().count() == 5
        with pytest.raises(ConcurrentAppendException), ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda _: table.update(set={"id": "id + 1"}), range(1000)))
        print("done")
    """
    assert output(sandbox.submit(SESSION, program)) == ["done"]


@pytest.mark.nightly
def test_mocks_of_the_classic_classes_take_effect(sandbox):
    program = """
        from unittest import mock

        from delta.tables import DeltaMergeBuilder, DeltaOptimizeBuilder, DeltaTable

        spark.range(3).write.save("t", "delta")
        table = DeltaTable.forPath(spark, "t")
        with mock.patch("delta.DeltaTable.delete") as delete:
            table.delete("id = 0")
        delete.assert_called_once_with("id = 0")
        with mock.patch.object(DeltaMergeBuilder, "execute", return_value="mocked"):
            print(table.merge(spark.range(1), "true").whenMatchedDelete().execute())
        with mock.patch.object(DeltaTable, "delete", autospec=True, side_effect=DeltaTable.delete) as spy:
            table.delete("id = 1")
        print(spy.call_count, table.toDF().count(), isinstance(table.optimize(), DeltaOptimizeBuilder))
    """
    assert output(sandbox.submit(SESSION, program)) == ["mocked", "1 2 True"]


@pytest.mark.nightly
def test_merge_into_in_a_submitted_program(sandbox):
    program = """
        spark.sql("CREATE TABLE t USING delta AS SELECT id FROM range(3)")
        merge = spark.range(2, 4).alias("s").mergeInto("t", F.expr("t.id = s.id"))
        merge.whenMatched().delete().whenNotMatched().insertAll()
        merge.whenNotMatchedBySource(F.expr("t.id = 0")).delete().merge()
        print(sorted(row.id for row in spark.table("t").collect()))
    """
    assert output(sandbox.submit(SESSION, program)) == ["[1, 3]"]


@pytest.mark.nightly
def test_what_spark_passes_over_is_a_warning(sandbox):
    program = """
        import os
        spark.sql("CREATE EXTERNAL TABLE days (id BIGINT) USING delta")
        spark.range(3).write.json("in")
        stream = spark.readStream.schema("id long").json("in").writeStream.trigger(availableNow=True)
        stream.options(path="elsewhere", checkpointLocation="state").toTable("days").awaitTermination()
        print(spark.catalog.getTable("days").tableType, spark.table("days").count(), os.path.exists("elsewhere"))

        try:
            spark.range(1).selectExpr("raise_error('no') IS NULL AS x").write.mode("overwrite").saveAsTable("days")
        except Exception:
            print(spark.sql("DESCRIBE HISTORY days").count(), spark.table("days").count())
        spark.range(5, 7).write.mode("overwrite").saveAsTable("days")
        print(sorted(spark.table("days").collect()), spark.sql("DESCRIBE HISTORY days").count())
        spark.sql("DROP TABLE days")
        print(spark.read.format("delta").load(os.path.abspath("spark-warehouse/days")).count())

        for source in "delta", None, "parquet":
            spark.range(1).write.saveAsTable("managed", source, "overwrite")
            print(os.path.exists("spark-warehouse/managed/_delta_log/00000000000000000000.json"))

        for table, columns in ("one", ["id"]), ("two", None):
            spark.range(2).write.partitionBy(columns).save(format="jdbc", url="jdbc:sqlite:a.db", dbtable=table)
            print(spark.read.jdbc("jdbc:sqlite:a.db", table).count())
    """
    result = sandbox.submit(SESSION, program)
    assert output(result) == [
        *("EXTERNAL 3 False", "2 3", "[Row(id=5), Row(id=6)] 3", "2"),
        *("True", "True", "False", "2", "2"),
    ]
    for warning in "elsewhere, is ignored", "and its history", "partitionBy is ignored":
        assert warning in result.stderr


@pytest.mark.parametrize(
    ("statement", "phrase"),
    [
        ("ANALYZE TABLE phrases COMPUTE STATISTICS", "not supported for v2 tables"),
        ("OPTIMIZE phrases WHERE n = 1", "references non-partition column"),
        ("OPTIMIZE phrases ZORDER BY (p)", "p is a partition column. Z-Ordering can only be performed on data columns"),
        ("RESTORE phrases TO TIMESTAMP AS OF 'x'", "cannot be converted to a valid timestamp"),
        ("MERGE INTO phrases USING (SELECT 1 p) ON true WHEN MATCHED THEN UPDATE SET *", "in UPDATE clause given"),
        ("INSERT INTO phrases SELECT 'x' n, 1 p", "(?s)CAST_INVALID_INPUT.*Failed to merge fields 'n' and 'n'"),
        ("SELECT 1 UNION SELECT 1, 2", "can only be performed on inputs with the same number of columns"),
    ],
)
def test_errors_have_the_phrases_that_tests_look_for(spark, statement, phrase):
    spark.sql("CREATE TABLE IF NOT EXISTS phrases (n INT, p INT) USING delta PARTITIONED BY (p)")
    with pytest.raises(PySparkException, match=phrase):
        spark.sql(statement).collect()
