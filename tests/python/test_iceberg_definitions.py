"""What DataFrame writers make of an Iceberg table's schema, partitioning and properties."""

import pytest
from pyspark.sql import functions as F

TABLE = "ice.db.t"


@pytest.fixture(autouse=True)
def catalog(spark, tmp_path):
    spark.conf.set("spark.sql.catalog.ice", "org.apache.iceberg.spark.SparkCatalog")
    spark.conf.set("spark.sql.catalog.ice.type", "hadoop")
    spark.conf.set("spark.sql.catalog.ice.warehouse", str(tmp_path))


def test_merging_adds_and_widens_at_any_depth(spark):
    spark.sql(
        f"CREATE TABLE {TABLE} (id INT, big BIGINT, l ARRAY<STRUCT<a: FLOAT>>) USING iceberg "
        "TBLPROPERTIES ('write.spark.accept-any-schema' = true)"
    )
    wider = spark.sql("SELECT 1L id, 2 big, array(named_struct('a', 1D, 'b', 'x')) l, array(1) more")
    wider.writeTo(TABLE).option("mergeSchema", "true").append()
    merged = "id bigint, big bigint, l array<struct<a: double, b: string>>, more array<int>"
    assert spark.table(TABLE).schema == spark.createDataFrame([], merged).schema
    assert spark.table(TABLE).collect() == [(1, 2, [(1.0, "x")], [1])]


def test_a_writer_defines_the_partitioning_and_must_keep_it(spark):
    df = spark.sql("SELECT 1 id, 'a' k, DATE '2024-01-01' d")
    writer = df.writeTo(TABLE).using("iceberg").option("check-nullability", "true").tableProperty("p", "1")
    writer.partitionedBy(F.partitioning.bucket(4, "id"), F.partitioning.months("d")).create()
    parts = [row.data_type for row in spark.sql(f"DESCRIBE {TABLE}").collect() if row.col_name.startswith("Part ")]
    assert parts == ["bucket(4, id)", "months(d)"]
    properties = dict(spark.sql(f"SHOW TBLPROPERTIES {TABLE}").collect())
    assert properties["p"] == "1" and "check-nullability" not in properties
    with pytest.raises(Exception, match="partitioning differs"):
        df.write.format("iceberg").partitionBy("k").mode("append").saveAsTable(TABLE)
