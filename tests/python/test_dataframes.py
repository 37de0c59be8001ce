"""The DataFrame operations: how their columns resolve, and what a DataFrame sees when it runs again."""

import math
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from pyspark.errors import AnalysisException, PySparkException
from pyspark.sql import SparkSession, Window
from pyspark.sql import functions as F


def rows(df):
    return [tuple(row) for row in df.collect()]


def unordered(df):
    return sorted(rows(df), key=repr)


def condition(action):
    with pytest.raises(PySparkException) as caught:
        action()
    return caught.value.getCondition()


# ---- columns of a DataFrame ----


def test_a_self_join_tells_its_sides_apart(people):
    bosses = people.filter("boss IS NULL")
    joined = people.join(bosses, people.boss == bosses.id).select(people.name, bosses.name)
    assert unordered(joined) == [("bob", "ann"), ("cy", "ann")]


def test_an_equality_of_one_column_with_itself_joins_the_two_sides(people):
    assert people.join(people, people.id == people.id).count() == 3


def test_a_column_that_both_sides_have_is_ambiguous(people):
    joined = people.filter("id > 0").crossJoin(people.filter("id > 1"))
    assert condition(lambda: joined.select(people.id).collect()) == "AMBIGUOUS_COLUMN_REFERENCE"


def test_a_column_of_another_dataframe_is_refused(spark, people):
    assert condition(lambda: people.select(spark.range(1).id).collect()) == "CANNOT_RESOLVE_DATAFRAME_COLUMN"


def test_both_keys_of_a_join_by_name_stay_reachable(spark, people):
    other = spark.createDataFrame([(3,), (4,)], "id int")
    joined = people.join(other, "id", "full").filter(F.lit(True))
    assert unordered(joined.select("id", people.id, other.id)) == [(1, 1, None), (2, 2, None), (3, 3, 3), (4, None, 4)]


def test_drop_takes_one_side_of_a_join(people):
    other = people.select(F.col("id"), F.lit("x").alias("tag"))
    assert people.join(other, people.id == other.id).drop(other.id).columns == [*people.columns, "tag"]


def test_filter_and_sort_reach_columns_that_were_projected_away(people):
    names = people.select("name").withColumn("n", F.length("name"))
    assert rows(names.filter(people.age > 0).orderBy(F.desc("id"))) == [("cy", 2), ("ann", 3)]
    assert condition(lambda: names.select("age").collect()).startswith("UNRESOLVED_COLUMN")


def test_filter_and_sort_may_aggregate_further(people):
    counts = people.groupBy("boss").count()
    assert rows(counts.orderBy(F.max("id"))) == [(None, 1), (1, 2)]
    assert rows(counts.filter(F.max("id") > 1)) == [(1, 2)]


def test_columns_survive_unions_and_deduplication(people):
    aliased = people.alias("p")
    assert aliased.union(people).dropDuplicates(["id"]).select(people.name, "p.age").count() == 3


def test_the_file_of_a_row_is_found_through_earlier_operations(spark, people, tmp_path):
    people.coalesce(1).write.parquet(str(tmp_path / "t"))
    (file,) = (tmp_path / "t").glob("*.parquet")
    df = spark.read.parquet(str(tmp_path / "t")).select("id").filter("id = 1").withColumn("f", F.input_file_name())
    assert rows(df.select("f", "_metadata.file_name")) == [(file.as_uri(), file.name)]


# ---- running again ----


def test_a_view_of_a_dataframe_sees_later_rows_of_its_table_but_not_a_later_view(spark):
    spark.sql("CREATE TABLE growing (id INT) USING parquet")
    spark.table("growing").filter("id > 0").createOrReplaceTempView("v")
    for _ in range(3):
        spark.sql("SELECT id + 1 AS id FROM v").createOrReplaceTempView("v")
    spark.sql("INSERT INTO growing VALUES (1)")
    spark.sql("ALTER TABLE growing ADD COLUMN extra STRING")
    assert rows(spark.table("v")) == [(4,)]
    spark.sql("DROP TABLE growing")
    assert condition(lambda: spark.table("v").collect()) == "TABLE_OR_VIEW_NOT_FOUND"


def test_the_current_time_is_that_of_the_action(spark):
    df = spark.range(1).select(F.unix_micros(F.current_timestamp()))
    assert rows(df)[0] < rows(df)[0]


def test_a_dataframe_with_a_subquery_or_recursion_joins_itself(spark):
    df = spark.sql(
        "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 3) "
        "SELECT n, (SELECT count(*) FROM range(5) WHERE id < n) AS below FROM r"
    )
    assert unordered(df.alias("a").join(df.alias("b"), F.expr("a.n = b.below + 1"))) == [(2, 2, 1, 1), (3, 3, 2, 2)]


def test_a_chain_of_dependent_columns(spark):
    df = spark.range(2).toDF("c0")
    for i in range(150):
        df = df.withColumn(f"c{i + 1}", F.col(f"c{i}") + F.col(f"c{i}") % 1 + 1).filter(f"c{i} >= 0").drop(f"c{i}")
        if i % 30 == 0:
            df.createOrReplaceTempView("so_far")  # the client's own recursion has a limit
            df = spark.table("so_far")
    assert rows(df) == [(150,), (151,)]


# ---- operations ----


def test_correlated_subqueries_and_lateral_joins(spark, people):
    staff = people.alias("s").filter(F.col("s.boss") == F.col("p.id").outer())
    sizes = people.alias("p").select("name", staff.select(F.count("*")).scalar())
    assert unordered(sizes) == [("ann", 2), ("bob", 0), ("cy", 0)]
    assert unordered(people.alias("p").lateralJoin(staff.select("s.id")).select("p.id", "s.id")) == [(1, 2), (1, 3)]


def test_union_by_name_matches_nested_fields(spark):
    left = spark.sql("SELECT array(named_struct('a', 1, 'b', 2)) AS s, 'x' AS t")
    right = spark.sql("SELECT array(named_struct('c', 5, 'a', 3), NULL) AS s")
    both = left.unionByName(right, allowMissingColumns=True)
    assert rows(both.select("s.a", "s.b", "s.c", "t")) == [
        ([1], [2], [None], "x"),
        ([3, None], [None, None], [5, None], None),
    ]
    with pytest.raises(AnalysisException):
        left.unionByName(right).collect()


def test_fields_of_a_null_struct_cannot_be_set(spark):
    df = spark.sql("SELECT * FROM VALUES (named_struct('a', named_struct('b', 1, 'c', 2))), (NULL) AS t(s)")
    changed = df.select(F.to_json(F.col("s").withField("a.d", F.lit(3)).dropFields("a.b")))
    assert rows(changed) == [('{"a":{"c":2,"d":3}}',), (None,)]


def test_random_splits_are_disjoint_and_complete(spark):
    parts = spark.range(5000).groupBy((F.col("id") % 2500).alias("k")).count().randomSplit([1.0, 2.0, 3.0], 7)
    assert sorted(row.k for part in parts for row in part.collect()) == list(range(2500))


def test_a_sample_with_replacement_has_sparks_rows(spark):
    def ids(n, fraction):
        return [row.id for row in spark.range(0, n, 1, 2).sample(True, fraction, 7).collect()]

    assert ids(20, 0.8) == [0, 3, 5, 6, 6, 6, 7, 7, 7, 8, 8, 9, 10, 10, 10, 11, 12, 14, 14, 15, 19, 19]
    assert ids(4, 3.0) == [0, 0, 0, 1, 1, 2, 2, 2, 2, 2, 2, 3]
    assert ids(4, 0.0) == []
    assert len(ids(40, 1000.0)) == pytest.approx(40000, rel=0.03)


def test_a_sample_with_replacement_has_the_poisson_distribution(spark):
    counts = spark.range(20000).sample(True, 2.0, 1).groupBy("id").count()
    ((drawn, total),) = rows(counts.agg(F.count("*"), F.sum("count")))
    assert total == pytest.approx(40000, rel=0.03)
    assert drawn == pytest.approx(20000 * (1 - math.exp(-2)), rel=0.03)


def test_missing_values(spark):
    df = spark.createDataFrame([(1, math.nan, None), (None, 2.0, "a")], "i int, d double, s string")
    assert rows(df.fillna(7.9)) == [(1, 7.9, None), (7, 2.0, "a")]
    assert rows(df.dropna(subset=["d"])) == [(None, 2.0, "a")]
    assert rows(df.dropna(thresh=2)) == [(None, 2.0, "a")]
    assert rows(df.replace("a", None).select("s")) == [(None,), (None,)]


def test_statistics(people):
    assert rows(people.summary("count", "50%", "max").select("summary", "age", "name")) == [
        ("count", "2", "3"),
        ("50%", "30", None),
        ("max", "50", "cy"),
    ]
    assert unordered(people.crosstab("boss", "age")) == [("1", 0, 1, 1), ("null", 1, 0, 0)]
    assert people.approxQuantile("age", [0.0, 1.0], 0) == [30.0, 50.0]
    assert rows(people.freqItems(["boss"], 0.5)) == [([1],)]
    assert people.corr("id", "id") == pytest.approx(1)


def test_pivot_groups_by_an_expression_of_an_aggregated_column(people):
    table = people.groupBy((F.col("id") % 2).alias("odd")).pivot("boss").agg(F.sum("id"))
    assert table.columns == ["odd", "null", "1"]
    assert unordered(table) == [(0, None, 2), (1, 1, 3)]


def test_a_running_product(spark):
    running = F.product("id").over(Window.orderBy("id"))
    assert rows(spark.range(1, 5).select(running)) == [(1.0,), (2.0,), (6.0,), (24.0,)]


@pytest.mark.parametrize(
    ("direction", "tolerance", "expected"),
    [
        ("backward", None, [1, 3, 7]),
        ("forward", None, [1, 6, None]),
        ("nearest", None, [1, 6, 7]),
        ("nearest", 1, [1, 6, None]),
    ],
)
def test_as_of_joins(spark, direction, tolerance, expected):
    left = spark.createDataFrame([(1,), (5,), (10,)], "a int")
    right = spark.createDataFrame([(1,), (2,), (3,), (6,), (7,)], "b int")
    most = F.lit(tolerance) if tolerance else None
    joined = left._joinAsOf(right, "a", "b", how="left", direction=direction, tolerance=most)
    assert [b for _, b in sorted(rows(joined))] == expected


# ---- partitions ----


def test_a_range_has_the_partitions_it_is_given(spark, tmp_path):
    df = spark.range(0, 20, 2, 3)
    assert [p for _, p in rows(df.select("id", F.spark_partition_id()))] == [0, 0, 0, 1, 1, 1, 2, 2, 2, 2]
    assert rows(df.select(F.spark_partition_id()).limit(4)) == [(0,), (0,), (0,), (1,)]
    df.write.parquet(str(tmp_path / "out"))
    assert len(list((tmp_path / "out").glob("*.parquet"))) == 3
    assert rows(spark.range(0, 2, 1, 5)) == [(0,), (1,)]
    assert condition(lambda: spark.range(0, 2, 1, 0).collect()) == "INVALID_ARGUMENT"


def test_rows_go_to_the_partition_that_they_name(spark):
    df = spark.createDataFrame([(-1,), (None,), (7,)], "k int").repartitionById(3, "k")
    assert rows(df.select("k", F.spark_partition_id())) == [(None, 0), (7, 1), (-1, 2)]


def test_zip_joins_projections_of_the_same_rows(spark, people):
    drawn = people.filter("id > 1").withColumn("r", F.rand())
    zipped = drawn.select("name", "r").zip(drawn.select((F.col("id") + 1).alias("n"), "r").select("r", F.col("n") * 2))
    assert [(name, a == b, n) for name, a, b, n in rows(zipped)] == [("bob", True, 6), ("cy", True, 8)]
    assert condition(lambda: drawn.zip(people.filter("id > 2")).collect()) == "ZIP_PLANS_NOT_MERGEABLE"


def test_a_small_query_does_not_wait_for_a_long_one(spark, server):
    other = SparkSession.builder.remote(server.url).create()
    is_running = threading.Event()
    other.conf.set("spark.connect.progress.reportInterval", "50ms")
    other.registerProgressHandler(lambda inflight_tasks, **_: inflight_tasks and is_running.set())
    with ThreadPoolExecutor() as pool:
        endless = pool.submit(other.range(10**15).select(F.max(F.xxhash64("id"))).collect)
        try:
            assert is_running.wait(60)
            assert pool.submit(rows, spark.range(1000).select(F.sum("id"))).result(60) == [(499500,)]
            assert not endless.done()
        finally:
            other.interruptAll()
    other.stop()


def test_lag_accepts_the_frame_of_its_own_row(spark):
    window = Window.partitionBy(F.lit(1)).orderBy("id")
    lag = F.lag("id", 2).over(window.rowsBetween(-2, -2))
    lead = F.lead("id").over(window.rowsBetween(1, 1))
    assert rows(spark.range(3).select(lag, lead)) == [(None, 1), (None, 2), (0, None)]
    with pytest.raises(AnalysisException):
        spark.range(3).select(F.lag("id", 2).over(window.rowsBetween(-1, -1))).collect()


def test_with_columns_in_a_chain(spark):
    base = spark.range(3).select("id", (F.col("id") * 10).alias("a"), F.lit("x").alias("b"))
    swapped = base.withColumns({"a": F.col("id"), "ID": F.col("a"), "copy": F.col("b")})
    assert swapped.columns == ["ID", "a", "b", "copy"]
    assert rows(swapped) == [(0, 0, "x", "x"), (10, 1, "x", "x"), (20, 2, "x", "x")]
    ranked = base.withColumn("n", F.row_number().over(Window.orderBy(F.desc("id")))).withColumn("m", base.a + 1)
    assert sorted(rows(ranked.select("id", "n", "m"))) == [(0, 3, 1), (1, 2, 11), (2, 1, 21)]
    assert base.withColumn("e", F.explode(F.array("id", "a"))).withColumn("f", F.col("e")).count() == 6
    twins = base.select("a", "a").withColumn("a", F.lit(1)).withColumn("c", F.lit(2))
    assert tuple(twins.first()) == (1, 1, 2)
    with pytest.raises(AnalysisException, match="MISSING_GROUP_BY"):
        base.withColumn("total", F.sum("a")).collect()


def test_a_wide_chain_computes_each_column_once(spark):
    df = spark.range(50).select("id", *(F.lit(i).alias(f"k{i}") for i in range(70)))
    spark.range(5).createOrReplaceTempView("five")
    df = df.withColumn("low", F.col("id") % 5).withColumn(
        "n", F.expr("(SELECT count(*) FROM five WHERE five.id < low)")
    )
    df = df.withColumn("r", F.rand()).withColumn("same", F.col("r")).withColumn("twice", F.col("r") + F.col("same"))
    for _ in range(30):
        df = df.withColumn("k1", F.col("k1") + F.col("k1"))
    found = df.collect()
    assert len(found) == 50
    assert all(r.twice == 2 * r.r and r.n == r.id % 5 and r.k1 == 1 << 30 for r in found)
