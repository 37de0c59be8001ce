"""The directory of a Delta or Iceberg table is not read as Parquet without a warning, nor written as plain files."""

import pytest
from stores import azure, gcs, hierarchical_azure, overwrite, s3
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


def table(store, marker):
    directory = "t/k=1" if marker == LOG else "t/data/k=1"
    store.sql(f"INSERT OVERWRITE DIRECTORY '@/{directory}' USING parquet SELECT 1 AS id")
    put(store, f"t/{marker}")
    return store


def read_warnings(store, path, source="parquet"):
    lines = store.attempt(f"SELECT count(*) FROM {source}.`@/{path}`").stderr.splitlines()
    return [line for line in lines if "removed from the table may appear" in line]


@every_store
@pytest.mark.parametrize(("marker", "remedy"), [(LOG, 'format("delta")'), (METADATA, 'format("iceberg")')])
def test_reading_warns(tmp_path, make, marker, remedy):
    store = table(make(tmp_path), marker)
    below = ["t/k=1", "t/k=*", "t/*/*.parquet"] if marker == LOG else ["t/data", "t/data/k=1/*"]
    for path in ["t", "t/", *([] if store.mock else below)]:
        [line] = read_warnings(store, path)
        assert f"{store.url}/t" in line and remedy in line
    assert not read_warnings(store, "t", "binaryFile")
    assert not read_warnings(store, "t/_delta_log/*.parquet")


@every_store
@pytest.mark.parametrize("marker", ERRORS)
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
def test_other_directories_are_plain(tmp_path, make):
    store = table(make(tmp_path), LOG)
    put(store, "model/metadata/part-00000", "model/_delta_log_old/0.json", "model/a.metadata.json")
    assert not read_warnings(store, "model")
    for path in "model/data", "model", "t2", "t/_exports/k=1", "k=1", "data":
        store.sql(overwrite(path))
