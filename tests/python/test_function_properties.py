"""Optimizations assume nothing of a function that is not declared."""

import uuid

import pytest
from pyspark.sql import functions as F


def values(df):
    return sorted(row[0] for row in df.collect())


@pytest.fixture
def texts(spark, tmp_path):
    spark.sql("VALUES (1, '1'), (2, 'x'), (3, NULL), (4, '4') t(k, s)").write.parquet(str(tmp_path / "texts"))
    return spark.read.parquet(str(tmp_path / "texts"))


@pytest.mark.parametrize("kind", ["plain", "arrow", "pandas"])
def test_a_function_may_make_a_value_of_null(spark, kind):
    if kind == "pandas":
        label = F.pandas_udf(lambda s: s.fillna("unknown"), "string")
    else:
        label = F.udf(lambda s: s or "unknown", useArrow=kind == "arrow")
    assert values(spark.range(1).select(label(F.lit(None).cast("string")))) == ["unknown"]
    orders = spark.sql("VALUES (1, 10), (2, 99) t(id, shop)")
    shops = spark.sql("VALUES (10, 'north') t(shop, region)")
    for how in ("left", "full"):
        joined = orders.join(shops, "shop", how)
        assert values(joined.filter(label("region") != "south").select("id")) == [1, 2]
        assert values(joined.withColumn("l", label("region")).filter("l IS NOT NULL").select("id")) == [1, 2]


GUARDS = {
    "built-in": lambda df: df.filter(F.col("s").isin("1", "4")),
    "python": lambda df: df.filter(F.udf(lambda s: bool(s and s.isdigit()), "boolean")("s")),
    "python column": lambda df: df.withColumn("ok", F.udf(lambda s: s in ("1", "4"), "boolean")("s")).filter("ok"),
    "subquery": lambda df: df.filter("k IN (SELECT id * 3 + 1 FROM range(2))"),
    "scalar subquery": lambda df: df.filter("k % 3 = (SELECT max(id) FROM range(2))"),
    "aggregate": lambda df: df.groupBy("s").agg(F.max("k").alias("k")).filter("k % 3 = 1"),
    "join": lambda df: df.join(df.selectExpr("k", "k % 3 AS m"), "k").filter("m = least(k, 1)  OR m > k"),
}


@pytest.mark.parametrize("guard", GUARDS)
def test_a_function_that_can_fail_sees_no_removed_row(spark, texts, guard):
    guarded = GUARDS[guard](texts)
    for number in (F.udf(lambda s: int(s), "int")("s"), F.col("s").cast("int"), F.expr("to_number(s, '9')")):
        assert values(guarded.filter(number > 1).select("k")) == [4]
        assert values(guarded.join(spark.range(4, 5), number == F.col("id")).select("k")) == [4]


def test_an_equality_that_can_fail_is_a_key_unless_it_is_guarded(spark, texts):
    three = spark.sql("SELECT * FROM range(9) a, range(9) b, range(9) c WHERE a.id + 1 = b.id AND a.id - 1 = c.id")
    assert three.count() == 7 and "Loop" not in three._explain_string()
    pairs = texts.crossJoin(spark.range(5))
    for df in (pairs, pairs.crossJoin(spark.range(1).toDF("other"))):
        assert values(GUARDS["python"](df).filter("int(s) = id").select("k")) == [1, 4]


def test_each_nondeterministic_call_is_made_once(spark):
    token = F.udf(lambda: uuid.uuid4().int % 10**15, "long").asNondeterministic()
    assert spark.range(20).select(token().alias("a"), token().alias("b")).filter("a = b").count() == 0
    spark.udf.register("token", token)
    assert spark.sql("SELECT * FROM range(200) WHERE token() % 2 BETWEEN 1 AND 0").count() == 0


def test_each_call_of_rand_has_its_own_generator(spark):
    value = F.when(F.expr("rand(11)") > 0.5, F.expr("rand(11)")).alias("v")
    counts = spark.range(0, 1000, 1, 1).select(value).agg(F.count("v"), F.count_if(F.col("v") <= 0.5))
    assert counts.first()[:] == (498, 259)


def test_a_lambda_draws_by_partition(spark):
    drawn = spark.range(0, 40, 1, 4).selectExpr("rand(3) AS a", "transform(array(id), x -> rand(3))[0] AS b")
    assert all(row.a == row.b for row in drawn.collect())
    digits = spark.range(0, 4, 1, 1).selectExpr("aggregate(array(1, 2, 3), 0, (s, x) -> s * 10 + int(rand(1) * 10))")
    assert values(digits) == [87, 213, 651, 651]
