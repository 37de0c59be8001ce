"""The directory of a Delta or Iceberg table is not read as Parquet without a warning, written as plain files, or
removed with the directory above it."""

import pytest
from stores import azure, gcs, hierarchical_azure, overwrite, readable_hdfs, s3
from test_rdd_saves import contents, disk

LOG = "_delta_log/00000000000000000000.json"
METADATA = "metadata/00001-a.metadata.json"
HINT = "metadata/version-hint.text"
ERRORS = {LOG: "DELTA_INVALID_FORMAT", METADATA: "ICEBERG_INVALID_FORMAT", HINT: "ICEBERG_INVALID_FORMAT"}
PARTS = {LOG: ["k=1", "k=2/j=3/", "_delta_log"], METADATA: ["data", "data/k=1", "metadata"], HINT: []}
every_store = pytest.mark.parametrize("make", [disk, s3, azure, hierarchical_azure, gcs])


def put(store, *names):
    for name in names:
        if store.mock:
            store.mock.objects[name] = b""
        else:
            path = store.directory / "disk" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()


def files(store):
    """Without the empty directories that a refused write may leave."""
    directories = getattr(store.mock, "directories", ())
    return {k: v for k, v in contents(store).items() if v is not None and k not in directories}


def table(store, marker):
    directory = "t/k=1" if marker == LOG else "t/data/k=1"
    store.sql(f"INSERT OVERWRITE DIRECTORY '@/{directory}' USING parquet SELECT 1 AS id")
    put(store, f"t/{marker}")
    return store


def read_warnings(store, path, source="parquet"):
    lines = store.attempt(f"SELECT count(*) FROM {source}.`@/{path}`").stderr.splitlines()
    return [line for line in lines if "are read as plain Parquet" in line]


@every_store
@pytest.mark.parametrize(("marker", "remedy"), [(LOG, 'format("delta")'), (METADATA, 'format("iceberg")')])
@pytest.mark.nightly(one_in=4)
def test_reading_warns(tmp_path, make, marker, remedy):
    store = table(make(tmp_path), marker)
    below = ["t/k=1", "t/k=*", "t/*/*.parquet"] if marker == LOG else ["t/data", "t/data/k=1/*"]
    for path in ["t", "t/", *below]:
        [line] = read_warnings(store, path)
        assert f"{store.url}/t" in line and remedy in line
    assert not read_warnings(store, "t", "binaryFile")
    assert not read_warnings(store, "t/_delta_log/*.parquet")


@every_store
@pytest.mark.parametrize("marker", ERRORS)
@pytest.mark.nightly(one_in=4)
def test_statements_are_refused(tmp_path, make, marker):
    store = table(make(tmp_path), marker)
    (tmp_path / "rows.txt").write_text("1\n")
    before = contents(store)
    create = "CREATE TABLE t (id INT, k INT) USING parquet PARTITIONED BY (k) LOCATION"
    elsewhere = f"{create} '@/other'; ALTER TABLE t ADD PARTITION (k = 1) LOCATION '@/t'"
    for statement in (
        *(overwrite(f"t/{part}") for part in ["", *PARTS[marker]]),
        "INSERT OVERWRITE DIRECTORY '@/t' SELECT 1",
        f"{create} '@/t'; INSERT INTO t VALUES (1, 1)",
        f"{create} '@/t'; INSERT OVERWRITE t VALUES (1, 1)",
        "CREATE TABLE t USING json LOCATION '@/t' AS SELECT 1",
        "SET spark.sql.legacy.allowNonEmptyLocationInCTAS=true; CREATE TABLE t USING csv LOCATION '@/t' AS SELECT 1",
        "CREATE TABLE t (id INT) STORED AS TEXTFILE LOCATION '@/t'; LOAD DATA LOCAL INPATH 'rows.txt' INTO TABLE t",
        f"{elsewhere}; INSERT INTO t VALUES (1, 1)",
        f"{elsewhere}; INSERT OVERWRITE t VALUES (1, 1)",
        f"{elsewhere}; INSERT OVERWRITE t VALUES (1, 2)",
    ):
        store.refuses(statement, ERRORS[marker], f"{store.url}/t")
        assert {k: v for k, v in contents(store).items() if k.rstrip("/") != "other"} == before, statement


@pytest.mark.parametrize("make", [disk, s3])
def test_writers_are_refused(tmp_path, make):
    store = table(make(tmp_path), LOG)
    before = contents(store)
    store.program("""
    from pyspark.ml import Pipeline
    from pyspark.ml.feature import Binarizer

    def refused(action):
        fails(action, "DELTA_INVALID_FORMAT", "@/t")

    df, stage = spark.range(1), Binarizer(inputCol="a", outputCol="b")
    stream = spark.readStream.format("rate").load().writeStream.option("checkpointLocation", "checkpoint")
    for path in "@/t", "@/t/k=2":
        for mode in "append", "overwrite":
            refused(lambda: df.write.parquet(path, mode))
            refused(lambda: df.write.saveAsTable("t", "json", mode, path=path))
        refused(lambda: stream.start(path))
        refused(lambda: spark.sparkContext.range(1).saveAsTextFile(path))
        refused(lambda: stage.write().overwrite().save(path))
        refused(lambda: Pipeline(stages=[stage]).write().overwrite().save(path))
    for mode in "error", "ignore":
        refused(lambda: df.write.parquet("@/t/k=2", mode))
    df.write.parquet("@/t", "ignore")
    refused(lambda: stream.option("path", "@/t").toTable("t"))
    assert not spark.catalog.tableExists("t")
    [file] = spark.read.parquet("@/t").inputFiles()
    if file.startswith("file:"):
        refused(lambda: df.write.parquet(file, "overwrite"))
    """)
    assert contents(store) == before


@pytest.mark.parametrize(
    "make, marker",
    [(disk, LOG), (disk, "_catalog/lock"), (s3, METADATA), (azure, LOG), (hierarchical_azure, METADATA), (gcs, LOG)],
)
@pytest.mark.nightly
def test_what_contains_a_table_is_not_removed(tmp_path, make, marker):
    store = make(tmp_path)
    put(store, f"a/x/_y/{marker}", f"d/t/{marker}")
    before = files(store)
    conf = {"spark.sql.catalogImplementation": "hive"}
    store.refuses(overwrite("a"), "DIRECTORY_CONTAINS_TABLE", f"{store.url}/a/x/_y")
    assert files(store) == before
    create = (
        "CREATE TABLE e.t USING csv AS SELECT 1 v; CREATE TABLE e.p USING csv PARTITIONED BY (k) AS SELECT 1 v, 1 k"
    )
    store.sql(f"CREATE DATABASE e LOCATION '@/e'; {create}", conf)
    put(store, f"e/t/x/{marker}", f"e/p/k=1/{marker}")
    before = files(store)
    store.program(
        """
    for statement in (
        *(f"{verb} e.{name}" for verb in ("DROP TABLE", "TRUNCATE TABLE") for name in "tp"),
        "INSERT OVERWRITE e.t VALUES (1)",
        "INSERT OVERWRITE e.p VALUES (1, 2)",
        "INSERT OVERWRITE e.p PARTITION (k = 1) VALUES (1)",
        "ALTER TABLE e.p DROP PARTITION (k = 1)",
        "DROP DATABASE e CASCADE",
    ):
        fails(lambda: spark.sql(statement), "DIRECTORY_CONTAINS_TABLE")
    writer = spark.range(1).write.mode("overwrite")
    fails(lambda: writer.parquet("@/d"), "DIRECTORY_CONTAINS_TABLE")
    fails(lambda: writer.saveAsTable("e.t"), "DIRECTORY_CONTAINS_TABLE")
    fails(lambda: writer.saveAsTable("e.t", path="@/elsewhere"), "DIRECTORY_CONTAINS_TABLE")
    assert len(spark.catalog.listTables("e")) == 2
    """,
        conf,
    )
    assert files(store) == before


@pytest.mark.nightly
def test_a_model_or_an_iceberg_table_that_contains_a_table_is_not_removed(tmp_path):
    store = disk(tmp_path)
    put(store, f"model/t/{LOG}")
    catalog = {"": "org.apache.iceberg.spark.SparkCatalog", ".type": "hadoop", ".warehouse": store.url}
    store.program(
        """
    import shutil
    from pyspark.ml import Pipeline
    from pyspark.ml.feature import Binarizer

    stage = Binarizer(inputCol="a", outputCol="b")
    for model in stage, Pipeline(stages=[stage]):
        fails(lambda: model.write().overwrite().save("@/model"), "DIRECTORY_CONTAINS_TABLE")
    spark.sql("CREATE TABLE c.d.t (v INT)")
    spark.range(1).write.format("delta").save("@/d/t/inner")
    fails(lambda: spark.sql("DROP TABLE c.d.t"), "DIRECTORY_CONTAINS_TABLE")
    shutil.rmtree("@/d/t/inner")
    spark.sql("DROP TABLE c.d.t")
    """,
        {f"spark.sql.catalog.c{key}": value for key, value in catalog.items()},
    )
    assert [name for name in contents(store) if name != "d"] == [f"model/t/{LOG}"]


def test_a_table_below_a_hidden_directory_of_hdfs_is_found(tmp_path):
    store = readable_hdfs(tmp_path)
    put(store, f"a/x/_y/t/{METADATA}")
    store.refuses(overwrite("a"), "DIRECTORY_CONTAINS_TABLE", f"{store.url}/a/x/_y/t")


def test_the_catalog_is_not_overwritten(tmp_path):
    store = disk(tmp_path)
    conf = {"spark.sql.catalogImplementation": "hive", "spark.sql.warehouse.dir": f"{store.url}/w"}
    store.sql("CREATE VIEW v AS SELECT 7", conf)
    for path in "w", "w/_catalog":
        store.refuses(overwrite(path), "DIRECTORY_CONTAINS_TABLE", conf=conf)
    assert store.sql("TABLE v", conf) == ["7"]


def test_an_external_table_without_a_location_keeps_its_files(tmp_path):
    store = disk(tmp_path)
    for name, definition in ("a", "LIKE f"), ("b", "(v INT) USING delta"), ("c", "(v INT) USING iceberg"):
        create = f"CREATE TABLE f (v INT) USING parquet; CREATE EXTERNAL TABLE {name} {definition}"
        store.sql(f"{create}; INSERT INTO {name} VALUES (1); DROP TABLE {name}")
        assert list(tmp_path.glob(f"spark-warehouse/{name}/**/*.parquet")), name


def test_a_link_to_a_table_is_removed_alone(tmp_path):
    store = disk(tmp_path)
    put(store, f"t/{LOG}", "out/a")
    (tmp_path / "disk/out/link").symlink_to(tmp_path / "disk/t")
    store.sql(overwrite("out"))
    assert (tmp_path / "disk/t" / LOG).exists() and not (tmp_path / "disk/out/link").exists()


@pytest.mark.nightly
def test_the_tables_of_a_derby_metastore_are_explained(tmp_path):
    store, conf = disk(tmp_path), {"spark.sql.catalogImplementation": "hive"}
    (tmp_path / "metastore_db").mkdir()
    (tmp_path / "metastore_db/service.properties").touch()
    done = store.attempt("INSERT OVERWRITE DIRECTORY 'spark-warehouse/t' USING parquet SELECT 7 AS id", conf)
    assert "metastore_db, is not read" in done.stderr
    store.program(
        """
    fails(lambda: spark.range(1).write.mode("append").saveAsTable("t"), "LOCATION_ALREADY_EXISTS", "metastore_db")
    fails(lambda: spark.sql("CREATE TABLE t (id INT)"), "LOCATION_ALREADY_EXISTS", "metastore_db")
    fails(lambda: spark.sql("INSERT INTO t VALUES (1)"), "TABLE_OR_VIEW_NOT_FOUND", "metastore_db")
    assert not spark.catalog.tableExists("t")
    """,
        conf,
    )
    assert store.sql(f"CREATE TABLE t USING parquet LOCATION '{tmp_path}/spark-warehouse/t'; TABLE t", conf) == ["7"]


@pytest.mark.nightly
def test_a_managed_table_that_was_converted(tmp_path):
    disk(tmp_path).program(
        """
    import os
    spark.range(3).write.saveAsTable("t")
    os.mkdir("@/t/_delta_log")
    fails(lambda: spark.sql("TRUNCATE TABLE t"), "DELTA_INVALID_FORMAT")
    assert spark.table("t").count() == 3
    """,
        {"spark.sql.warehouse.dir": tmp_path / "disk"},
    )


@pytest.mark.parametrize("marker", [LOG, HINT])
def test_metadata_beyond_the_first_page(tmp_path, marker):
    store = table(s3(tmp_path), marker)
    put(store, *(f"t/{prefix}{i}" for prefix in (".", "metadata/snap-") for i in range(1100)))
    store.refuses(overwrite("t"), ERRORS[marker])
    assert marker != LOG or read_warnings(store, "t")


@every_store
@pytest.mark.nightly(one_in=4)
def test_other_directories_are_plain(tmp_path, make):
    store = table(make(tmp_path), LOG)
    put(store, "model/metadata/part-00000", "model/_delta_log_old/0.json", "model/a.metadata.json")
    assert not read_warnings(store, "model")
    for path in "model/data", "model", "t2", "t/_exports/k=1", "k=1", "data":
        store.sql(overwrite(path))
