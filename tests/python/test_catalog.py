"""spark.catalog, views of DataFrames, and what commands return."""

import uuid

import pytest
from pyspark.errors import AnalysisException
from pyspark.sql import Row, SparkSession
from pyspark.sql import functions as F
from pyspark.sql.catalog import CatalogMetadata, Column, Table
from pyspark.sql.types import StructType


@pytest.fixture
def db(spark):
    name = "db_" + uuid.uuid4().hex
    spark.catalog.createDatabase(name, properties={"comment": "mine"})
    spark.catalog.setCurrentDatabase(name)
    yield name
    spark.catalog.dropDatabase(name, cascade=True)
    assert not spark.catalog.databaseExists(name)


def test_catalogs_and_databases(spark, db):
    c = spark.catalog
    assert c.listCatalogs() == [CatalogMetadata("spark_catalog", None)] and c.listCatalogs("x*") == []
    c.setCurrentCatalog("spark_catalog")
    assert (c.currentCatalog(), c.currentDatabase()) == ("spark_catalog", db)
    assert c.listDatabases("db_*") == [c.getDatabase("spark_catalog." + db)]
    assert c.getDatabase(db).description == "mine" and c.getDatabase(db).locationUri.endswith(f"/{db}.db")
    assert not c.databaseExists("other.default")
    c.createDatabase(db, ifNotExists=True)
    for condition, call in [
        ("CATALOG_NOT_FOUND", lambda: c.setCurrentCatalog("other")),
        ("SCHEMA_NOT_FOUND", lambda: c.listTables("missing")),
        ("SCHEMA_ALREADY_EXISTS", lambda: c.createDatabase(db)),
        ("SET_NAMESPACE_PROPERTY", lambda: c.createDatabase("x", properties={"owner": "me"})),
    ]:
        with pytest.raises(Exception, match=condition):
            call()


def test_tables_and_views(spark, db):
    c = spark.catalog
    spark.sql("CREATE TABLE t (a INT) COMMENT 'note'")
    spark.sql("CREATE VIEW v AS SELECT 1 AS x")
    spark.range(1).createTempView("`my-view`")
    assert c.listTables() == [
        Table("t", "spark_catalog", [db], "note", "MANAGED", False),
        Table("v", "spark_catalog", [db], None, "VIEW", False),
        Table("my-view", None, [], None, "TEMPORARY", True),
    ]
    assert [t.name for t in c.listViews()] == ["v", "my-view"] and c.listTables(db, "t|u") == [c.getTable("T")]
    assert [c.tableExists(n) for n in (f"{db}.t", "my-view", "default.t", "a.b.c.d", "")] == [True] * 2 + [False] * 3
    assert c.getCreateTableString("t").startswith(f"CREATE TABLE spark_catalog.{db}.t")
    assert [c.dropTempView(n) for n in ("my-view", "my-view", "v")] == [True, False, False]
    c.dropView("v")
    c.dropTable("t")
    c.dropTable("t", ifExists=True)
    assert c.listTables() == []


def test_columns(spark, db):
    df = spark.range(1).select(F.col("id").alias("a", metadata={"comment": "key"}), F.lit("x").alias("p"))
    df.write.partitionBy("p").bucketBy(2, "a").saveAsTable("t")
    assert spark.catalog.listColumns("t") == [
        Column("a", "key", "bigint", True, False, True, False),
        Column("p", None, "string", True, True, False, False),
    ]
    df.toDF("a b", "c").write.clusterBy("`a b`").saveAsTable("u")
    assert [c.isCluster for c in spark.catalog.listColumns("u")] == [True, False]


def test_functions(spark, db):
    c = spark.catalog
    spark.sql("CREATE FUNCTION twice(x INT) RETURNS INT COMMENT 'doubles' RETURN 2 * x")
    spark.sql("CREATE TEMPORARY FUNCTION one() RETURNS INT RETURN 1")
    found = {f.name: f for f in c.listFunctions()}
    assert (found["twice"].namespace, found["twice"].description, found["twice"].isTemporary) == (
        [db],
        "doubles",
        False,
    )
    assert found["one"].isTemporary and found["abs"].namespace is None and found["abs"].description.startswith("abs(")
    assert c.getFunction(f"spark_catalog.{db}.twice") == found["twice"]
    assert [c.functionExists(n) for n in ("+", "one", "default.twice", "default.abs")] == [True, True, False, False]


def test_create_table_runs_once(spark, db, tmp_path):
    df = spark.catalog.createTable("t", schema=StructType().add("a", "integer"), source="csv", description="d", sep="|")
    spark.sql("INSERT INTO t VALUES (1)")
    assert df.collect() == [Row(a=1)]
    with pytest.raises(AnalysisException, match="TABLE_OR_VIEW_ALREADY_EXISTS"):
        spark.catalog.createTable("t", schema=df.schema)
    spark.catalog.analyzeTable("t")
    assert spark.sql("DESCRIBE EXTENDED t").filter("col_name = 'Statistics'").first().data_type.endswith("1 rows")
    spark.catalog.truncateTable("t")
    assert df.collect() == []


def test_partitions_of_an_external_table(spark, db, tmp_path):
    path = str(tmp_path / "t")
    spark.range(2).withColumn("p", F.col("id")).write.partitionBy("p").parquet(path)
    df = spark.catalog.createTable("t", path)
    assert df.count() == 0
    spark.catalog.recoverPartitions("t")
    assert [p.partition for p in spark.catalog.listPartitions("t")] == ["p=0", "p=1"]
    assert df.count() == 2


def test_refresh_by_path(spark, tmp_path):
    (tmp_path / "a").write_text("x\n")
    df = spark.read.text(str(tmp_path))
    assert df.count() == 1
    (tmp_path / "b").write_text("y\n")
    spark.catalog.refreshByPath(str(tmp_path))
    assert df.count() == 2


def test_view_scopes(spark, server):
    other = SparkSession.builder.remote(server.url).create()
    spark.range(1).createTempView("v")
    with pytest.raises(AnalysisException, match="TEMP_TABLE_OR_VIEW_ALREADY_EXISTS"):
        spark.range(2).createTempView("v")
    spark.table("v").union(spark.table("v")).createOrReplaceTempView("v")
    spark.table("v").createGlobalTempView("g")
    with pytest.raises(AnalysisException, match="TEMP_TABLE_OR_VIEW_ALREADY_EXISTS"):
        spark.range(2).createGlobalTempView("g")
    assert not other.catalog.tableExists("v") and other.table("global_temp.g").count() == 2
    assert other.catalog.listTables("global_temp") == [Table("g", None, ["global_temp"], None, "TEMPORARY", True)]
    assert [other.catalog.dropGlobalTempView("g") for _ in range(2)] == [True, False]
    for name in ("a b", "default.v"):
        with pytest.raises(AnalysisException):
            spark.range(1).createTempView(name)
    other.stop()


def test_commands_on_the_view_of_a_dataframe(spark, db):
    spark.range(2).select("id", F.lit("x").alias("s", metadata={"comment": "note"})).createTempView("v")
    assert spark.sql("DESCRIBE EXTENDED v").collect() == [("id", "bigint", None), ("s", "string", "note")]
    assert spark.sql("SHOW VIEWS").collect() == [("", "v", True)]
    assert spark.sql("SHOW COLUMNS IN v").collect() == [("id",), ("s",)]
    assert "View Text" not in spark.sql("SHOW TABLE EXTENDED LIKE 'v'").first().information
    assert "view_text" not in spark.sql("DESCRIBE EXTENDED v AS JSON").first()[0]
    assert spark.sql("SELECT * FROM information_schema.views WHERE table_name = 'v'").collect() == []
    for condition, text in [
        ("EXPECT_PERMANENT_VIEW_NOT_TEMP", "SHOW CREATE TABLE v"),
        ("INVALID_TEMP_OBJ_REFERENCE", "CREATE VIEW w AS SELECT * FROM v"),
        ("EXPECT_TABLE_NOT_VIEW", "INSERT INTO v VALUES (1, 'a')"),
    ]:
        with pytest.raises(AnalysisException, match=condition):
            spark.sql(text)
    spark.sql("CREATE TABLE t LIKE v")
    assert spark.table("t").columns == ["id", "s"]
    spark.sql("ALTER VIEW v RENAME TO u")
    assert spark.table("u").count() == 2
    spark.sql("ALTER VIEW u AS SELECT 7 AS n")
    assert spark.table("u").collect() == [Row(n=7)]


def test_schemas_of_commands(spark):
    def columns(text):
        return [(f.name, f.dataType.simpleString(), f.nullable) for f in spark.sql(text).schema]

    assert columns("DESCRIBE SELECT 1") == [
        ("col_name", "string", False),
        ("data_type", "string", False),
        ("comment", "string", True),
    ]
    assert columns("SHOW TABLES") == [
        ("namespace", "string", False),
        ("tableName", "string", False),
        ("isTemporary", "boolean", False),
    ]
    assert columns("USE default") == []


@pytest.mark.nightly(one_in=1)
def test_a_named_catalog(spark, tmp_path):
    session = spark.newSession()
    catalog = session.catalog
    session.conf.set("spark.sql.catalog.ice", "org.apache.iceberg.spark.SparkCatalog")
    session.conf.set("spark.sql.catalog.ice.type", "hadoop")
    session.conf.set("spark.sql.catalog.ice.warehouse", str(tmp_path))
    session.sql("CREATE NAMESPACE ice.a.B")
    assert [c.name for c in catalog.listCatalogs()] == ["ice", "spark_catalog"]
    catalog.setCurrentCatalog("ice")
    assert [tuple(d) for d in catalog.listDatabases()] == [("a", "ice", None, f"file:{tmp_path}/a")]
    catalog.setCurrentDatabase("a.B")
    assert (catalog.currentCatalog(), catalog.currentDatabase()) == ("ice", "a.B")
    assert [catalog.databaseExists(d) for d in ("a.B", "a.b", "spark_catalog.default")] == [True, False, True]
    assert not catalog.tableExists("t") and not catalog.tableExists("t", "ice.a.B")
    assert catalog.listTables() == [] and catalog.listFunctions(pattern="abs")[0].name == "abs"
    with pytest.raises(AnalysisException, match="TABLE_OR_VIEW_NOT_FOUND"):
        session.read.format("iceberg").load("ice.a.B.t").count()
    assert spark.catalog.currentCatalog() == "spark_catalog"
    session.stop()
