"""Iceberg's metadata columns, where a later step of a DataFrame is the first to name them."""

import pytest
from pyspark.errors import AnalysisException
from pyspark.sql import functions as F


@pytest.fixture
def tables(spark, tmp_path):
    """Two tables of one file each: the IDs 10, 11, 12, and the IDs 12, 11."""
    spark.conf.set("spark.sql.catalog.ice", "org.apache.iceberg.spark.SparkCatalog")
    spark.conf.set("spark.sql.catalog.ice.type", "hadoop")
    spark.conf.set("spark.sql.catalog.ice.warehouse", str(tmp_path))
    spark.sql("CREATE TABLE ice.db.a USING iceberg AS SELECT id FROM range(10, 13, 1, 1)")
    spark.sql("CREATE TABLE ice.db.b USING iceberg AS SELECT id FROM range(12, 10, -1, 1)")
    return spark.table("ice.db.a"), spark.table("ice.db.b")


def rows(df):
    return sorted((tuple(row) for row in df.collect()), key=str)


def test_through_projections(tables):
    a, _ = tables
    doubled = a.select((F.col("id") * 2).alias("n"))
    assert rows(doubled.select("n", "_pos")) == [(20, 0), (22, 1), (24, 2)]
    last = doubled.filter("_pos = 2")
    assert last.columns == ["n"] and rows(last.select("n", "_pos", "_spec_id")) == [(24, 2, 0)]
    assert [row.id for row in a.orderBy(F.desc("_pos")).collect()] == [12, 11, 10]
    assert rows(a.groupBy("_file").count().select("count")) == [(3,)]
    assert rows(a.withColumn("_pos", F.lit("own")).select("_pos")) == [("own",)] * 3
    with pytest.raises(AnalysisException, match="UNRESOLVED_COLUMN"):
        a.distinct().select("_pos").collect()


def test_beside_the_file_functions(tables):
    a, _ = tables
    named = a.filter(F.input_file_name() != "").filter("_pos > 0")
    assert rows(named.select("id", F.input_file_name().endswith(".parquet"), "_pos")) == [(11, True, 1), (12, True, 2)]


def test_in_joins(tables):
    a, b = tables
    expected = [(10, 0, None), (11, 1, 1), (12, 2, 0)]
    joined = a.join(b, a.id == b.id, "left")
    assert rows(joined.select(a.id, a["_pos"], b["_pos"])) == expected
    assert rows(a.alias("x").join(b.alias("y"), "id", "left").select("id", "x._pos", "y._pos")) == expected
    assert rows(a.join(b, a["_pos"] == b["_pos"])) == [(10, 12), (11, 11)]
    with pytest.raises(AnalysisException, match="AMBIGUOUS_REFERENCE"):
        joined.select("_pos").collect()


def test_in_a_self_join(tables):
    a, _ = tables
    x, y = a.alias("x"), a.alias("y")
    joined = x.join(y, F.col("x.id") + 1 == F.col("y.id"))
    assert rows(joined.select("x._pos", "y._pos")) == [(0, 1), (1, 2)]
    assert rows(joined.select(x["_pos"], y["_pos"])) == [(0, 1), (1, 2)]


def test_after_a_commit(spark, tables):
    first = tables[0].filter("_pos = 0").select("id")
    spark.sql("INSERT INTO ice.db.a VALUES (20)")
    assert rows(first) == [(10,), (20,)]


def test_of_a_cached_table(tables):
    a = tables[0].cache()
    assert a.count() == 3 and rows(a.select("id", "_pos")) == [(10, 0), (11, 1), (12, 2)]
