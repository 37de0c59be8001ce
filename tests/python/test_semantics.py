"""Idioms of DataFrame programs, many from the bug reports of other engines. The answers are Spark's."""

import math
from datetime import datetime

import pandas as pd
import pyarrow as pa
import pytest
from pyspark.errors import AnalysisException, PySparkException
from pyspark.sql import Window
from pyspark.sql import functions as F
from test_dataframes import rows, unordered

# ---- what the optimizer must not move ----


def test_rows_keep_their_numbers_under_a_filter(spark):
    df = spark.range(6).select("id", F.monotonically_increasing_id(), F.rand(1))
    assert rows(df.filter("id > 3")) == rows(df)[4:]
    assert unordered(df.join(spark.range(6).filter("id > 3"), "id")) == rows(df)[4:]


def test_sorted_rows_keep_their_numbers_under_a_limit(spark):
    df = spark.range(20).orderBy(F.desc("id")).withColumn("n", F.monotonically_increasing_id())
    assert rows(df.limit(2)) == [(19, 0), (18, 1)]
    assert rows(df.offset(18)) == df.tail(2) == [(1, 18), (0, 19)]
    assert rows(df.offset(5).limit(1)) == [(14, 5)]  # Spark numbers this one form from 0
    df = spark.range(0, 6, 1, 3).sortWithinPartitions(F.desc("id")).select("id", F.spark_partition_id())
    assert rows(df.limit(3)) == [(1, 0), (0, 0), (3, 1)]


def test_a_filter_protects_the_key_of_a_later_join(spark):
    texts = spark.createDataFrame([("1", 0), ("x", 0)], "s string, k long")
    numbers = spark.range(2)
    for df in texts, texts.join(spark.range(9).toDF("k"), "k"):
        digits = df.filter(F.col("s").rlike("^[0-9]+$"))
        for how in "inner", "semi", "left":
            assert rows(digits.join(numbers, F.col("s").cast("long") == numbers.id, how).select("s")) == [("1",)]


# ---- columns ----


def test_casts_keep_the_name_of_a_column_or_an_alias(people):
    df = people.withColumn("s", F.struct("id"))
    casts = [df.id.cast("long").cast("string"), (df.id + 1).alias("next").cast("long"), F.col("s.id").cast("long")]
    assert df.select(casts).columns == ["id", "next", "CAST(s.id AS BIGINT)"]


def test_dropped_columns_are_reachable_through_a_deduplication(people):
    assert rows(people.select("name").distinct().orderBy(F.desc("id"))) == [("cy",), ("bob",), ("ann",)]
    assert rows(people.select("name", "age").dropDuplicates(["name"]).filter(people.id == 3)) == [("cy", 50)]
    assert people.select("boss").distinct().orderBy("id").count() == 2
    assert rows(people.orderBy("id").select("boss").distinct().filter("id = 3")) == []
    with pytest.raises(AnalysisException):
        people.groupBy("boss").count().orderBy("id").collect()


def test_distinct_rows_without_columns(people):
    assert people.select().distinct().count() == 1
    assert people.limit(0).select().distinct().count() == 0


def test_a_pivot_of_a_constant_marks_the_values(people):
    df = people.groupBy("name").pivot("id", [1, 2]).agg(F.lit(1))
    assert unordered(df) == [("ann", 1, None), ("bob", None, 1), ("cy", None, None)]


def test_collected_arrays_are_not_nullable(spark, people):
    df = people.limit(0).agg(F.collect_list("id"), F.collect_set("id"))
    assert rows(df) == [([], [])] and not any(field.nullable for field in df.schema)
    ids = people.groupBy("boss").agg(F.collect_list("id").alias("ids"))
    assert rows(spark.range(1).join(ids, F.col("id") == ids.boss, "left").select(ids.ids.isNull())) == [(True,)]


def test_a_self_join_with_a_projection_of_the_other_side(people):
    part = people.select(people.id.alias("key"), people.name)
    assert unordered(part.join(people, part.name == people.name).select("key", "id")) == [(1, 1), (2, 2), (3, 3)]


def test_filling_one_column_beside_ambiguous_ones(people):
    joined = people.join(people.select("id", "name"), "id").fillna(0, ["age"])
    assert unordered(joined.select("age")) == [(0,), (30,), (50,)]


def test_a_union_by_name_after_casts_with_columns_missing_on_both_sides(people):
    one = people.filter("id = 1")
    df = one.select(one.id.cast("long"), "name").unionByName(one.select("age", one.id.cast("short")), True)
    assert df.columns == ["id", "name", "age"] and unordered(df) == [(1, "ann", None), (1, None, 30)]


# ---- values ----


def test_windows_that_differ_only_in_their_partitions_and_sum_strings(people):
    text = people.id.cast("string")
    sums = [F.sum(text).over(w.orderBy("id").rowsBetween(-1, 0)) for w in (Window, Window.partitionBy("boss"))]
    assert unordered(people.select(sums)) == [(1.0, 1.0), (3.0, 2.0), (5.0, 5.0)]


def test_negative_zero_and_nan(spark):
    df = spark.createDataFrame([(0.0,), (-0.0,), (math.nan,), (math.nan,)], "x double")
    assert rows(df.agg(F.size(F.collect_set("x")))) == [(2,)] and df.join(df, "x").count() == 8
    assert rows(df.limit(2).select(df.x.cast("string"), F.try_mod(F.lit(1.0), "x"))) == [("0.0", None), ("-0.0", None)]


def test_the_correlation_of_one_row_is_null(people):
    assert rows(people.limit(1).agg(F.corr("id", "age"))) == [(None,)]


def test_nested_timestamps_reach_pandas_in_the_session_time_zone(spark):
    spark.conf.set("spark.sql.session.timeZone", "America/New_York")
    times = [datetime(1969, 1, 1, 1, 1), datetime(2021, 11, 7, 1, 30)]
    df = spark.createDataFrame(pd.DataFrame({"t": times})).withColumn("a", F.array("t")).toPandas()
    assert list(df.t) == [pd.Timestamp(a[0]) for a in df.a] == times


def test_null_lists_of_timestamps_from_arrow(spark):
    df = spark.createDataFrame(pa.table({"a": [[datetime(2020, 1, 1)], None, []]}))
    assert rows(df.select(F.size("a"))) == [(1,), (None,), (0,)]


@pytest.mark.parametrize("collation", ["UTF8_BINARY", "UTF8_LCASE", "UNICODE"])
def test_instr_from_a_position(spark, collation):
    cases = [(1, 1, 1), (1, 2, 2), (2, 2, 3), (5, 1, 0), (0, 1, 0), (-1, 1, 4), (-1, 2, 3), (-4, 1, 2), (-6, 1, 0)]
    cases += [(-1, 5, 0), (-(2**31), 1, 0), (None, 1, None)]
    df = spark.createDataFrame(cases, "start int, n int, expected int")
    text = f"'ééééé' COLLATE {collation}"
    assert rows(df.selectExpr("start", "n", f"instr({text}, 'éé', start, n)")) == cases
    assert rows(spark.sql(f"SELECT instr({text}, 'é', 3), instr({text}, '', 9, 2)")) == [(3, 1)]
    with pytest.raises(PySparkException, match="INVALID_PARAMETER_VALUE.OCCURRENCE"):
        spark.sql(f"SELECT instr({text}, 'a', 1, 0)").collect()


# ---- caching ----


def test_a_cached_view_survives_its_replacement_by_the_same_plan(spark):
    df = spark.range(3).cache()
    derived = df.filter("id > 0").cache()
    df.createOrReplaceTempView("same")
    df.createOrReplaceTempView("same")
    assert spark.catalog.isCached("same") and derived.count() == 2
    df.unpersist()
    assert derived.storageLevel.useMemory and rows(derived) == [(1,), (2,)]
    derived.unpersist()


def test_a_cached_query_does_not_outlive_its_table(spark):
    spark.range(3).write.saveAsTable("short_lived")
    spark.sql("CACHE TABLE copied AS SELECT * FROM short_lived")
    spark.sql("DROP TABLE short_lived")
    with pytest.raises(AnalysisException, match="TABLE_OR_VIEW_NOT_FOUND"):
        spark.table("copied").count()


def test_a_list_of_a_whole_partition_is_shared_by_its_rows(spark):
    ids = F.collect_list("id").over(Window.partitionBy(F.col("id") % 2))
    df = spark.range(100_001).select(F.size(ids).alias("n"))
    assert unordered(df.groupBy("n").count()) == [(50_000, 50_000), (50_001, 50_001)]
