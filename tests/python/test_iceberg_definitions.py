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


@pytest.mark.parametrize("provider", ["iceberg", "delta"])
@pytest.mark.parametrize("partitions", [[], ["k"]])
def test_columns_with_metadata_can_be_written(spark, provider, partitions):
    table = TABLE if provider == "iceberg" else f"described_{len(partitions)}"
    df = spark.range(4).withColumn("k", F.col("id") % 2)
    df = df.withMetadata("id", {"comment": "the key"}).withMetadata("k", {"a": 1})
    df.write.format(provider).partitionBy(partitions).saveAsTable(table)
    df.writeTo(table).append()
    df.write.insertInto(table)
    assert spark.table(table).count() == 12
    df.writeTo(table).overwrite(F.col("k") >= 0)
    assert sorted(spark.table(table).collect()) == [(0, 0), (1, 1), (2, 0), (3, 1)]
    assert spark.table(table).schema["id"].metadata["comment"] == "the key"
