"""What is written to an object store can be read back, or the write fails."""

from urllib.parse import unquote

import pytest
from stores import azure, gcs, hierarchical_azure, overwrite, read, s3

every_store = pytest.mark.parametrize("make", [s3, azure, gcs])
either_azure = pytest.mark.parametrize("make", [azure, hierarchical_azure])


@either_azure
@pytest.mark.nightly(one_in=2)
def test_partition_values_that_end_with_a_dot(tmp_path, make):
    make(tmp_path).program("""
    def frame(*values):
        return spark.createDataFrame(list(values), "v int, p string, q string")

    def check(*values):
        assert rows(spark.table("t")) == rows(spark.read.parquet("@/t")) == sorted(values)

    create = "CREATE TABLE t (v INT, p STRING, q STRING) USING parquet PARTITIONED BY (p, q) LOCATION '@/t'"
    plain, dots = (1, "Inc", "x"), (3, "..", ".")
    spark.sql(create)
    frame(plain, (2, "Inc.", "x."), dots).write.insertInto("t")
    check(plain, (2, "Inc.", "x."), dots)
    assert ("p=Inc./q=x.",) in rows(spark.sql("SHOW PARTITIONS t"))
    frame((4, "Inc.", "x.")).write.option("partitionOverwriteMode", "dynamic").insertInto("t", overwrite=True)
    check(plain, (4, "Inc.", "x."), dots)
    by_path = frame((5, "Inc.", "x.")).write.partitionBy("p", "q").option("partitionOverwriteMode", "dynamic")
    by_path.parquet("@/t", mode="overwrite")
    spark.sql("DROP TABLE t"), spark.sql(create), spark.sql("MSCK REPAIR TABLE t")
    check(plain, (5, "Inc.", "x."), dots)
    spark.sql("INSERT OVERWRITE t PARTITION (p = 'Inc.', q) VALUES (6, 'y')")
    spark.sql("ALTER TABLE t ADD PARTITION (p = 'Co.', q = 'z')")
    spark.sql("INSERT INTO t PARTITION (p = 'Co.', q = 'z') VALUES (7)")
    check(plain, dots, (6, "Inc.", "y"), (7, "Co.", "z"))

    stream = spark.readStream.schema("v int, p string, q string").parquet("@/t").writeStream.partitionBy("p")
    stream.trigger(availableNow=True).start("@/copy", checkpointLocation="checkpoint").awaitTermination()
    assert rows(spark.read.parquet("@/copy").select("v", "p", "q")) == rows(spark.table("t"))
    """)


@every_store
def test_an_overwrite_replaces_a_partition_outside_the_table(tmp_path, make):
    assert make(tmp_path).sql("""
    CREATE TABLE t (v INT, p INT) USING csv PARTITIONED BY (p) LOCATION '@/t';
    ALTER TABLE t ADD PARTITION (p = 1) LOCATION '@/outside';
    INSERT INTO t VALUES (1, 1); INSERT OVERWRITE t VALUES (2, 1); SELECT v FROM t
    """) == ["2"]


def test_paths_that_azure_would_rename(tmp_path):
    store = azure(tmp_path)
    for path in ("out.", "a./out"):
        store.refuses(overwrite(path), "ends with a dot")
    table = "CREATE TABLE t (v INT, p INT) USING csv PARTITIONED BY (p) LOCATION '@/t'"
    store.refuses(f"{table}; ALTER TABLE t ADD PARTITION (p = 1) LOCATION '@/one.'", "ends with a dot")
    assert not store.mock.objects


@every_store
@pytest.mark.nightly(one_in=3)
def test_writing_to_a_file_fails(tmp_path, make):
    store = make(tmp_path)
    store.mock.objects.update(before := {"report.csv": b"5\n", "plain": b"5\n", "t/p=1": b"5\n"})
    store.program("""
    df = spark.range(1).selectExpr("id", "1 AS p")
    for path in ("@/report.csv", "@/plain"):
        for mode in ("overwrite", "append"):
            for kind in ("csv", "parquet"):
                fails(lambda: df.write.save(path, kind, mode), path, "is a file")
        fails(lambda: df.write.csv(path), "PATH_ALREADY_EXISTS")
        df.write.csv(path, mode="ignore")
    fails(lambda: df.write.partitionBy("p").csv("@/t", mode="append"), "t/p=1", "is a file")
    fails(lambda: df.write.saveAsTable("new", mode="overwrite", path="@/report.csv"), "is a file")
    spark.sql("CREATE TABLE t (id INT) USING csv LOCATION '@/report.csv'")
    fails(lambda: spark.sql("INSERT INTO t VALUES (1)"), "is a file")
    stream = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load().writeStream
    fails(lambda: stream.start("@/report.csv", checkpointLocation="checkpoint").awaitTermination(), "is a file")
    assert rows(spark.table("t")) == [(5,)]
    """)
    assert store.mock.objects == before


def test_an_empty_object_may_mark_a_directory(tmp_path):
    store = azure(tmp_path)
    store.mock.objects.update({"t": b"", "t/a.csv": b"5\n"})
    assert store.sql(f"{overwrite('t')}; {read('t')}") == ["1"]


@every_store
@pytest.mark.nightly(one_in=3)
def test_a_folder_with_only_its_marker_exists(tmp_path, make):
    store = make(tmp_path)
    store.mock.objects["folder/"] = b""
    store.program("""
    fails(lambda: spark.range(1).write.csv("@/folder"), "PATH_ALREADY_EXISTS")
    spark.range(1).write.csv("@/folder", mode="ignore")
    fails(lambda: spark.range(1).selectExpr("string(raise_error('no'))").write.csv("@/folder", mode="append"), "no")
    """)
    assert store.mock.objects == {"folder/": b""}


@either_azure
def test_azure_removes_directories_but_no_snapshots(tmp_path, make):
    store = make(tmp_path)
    store.sql(overwrite("out"))
    [blob] = [key for key in store.mock.objects if key.endswith(".csv")]
    store.mock.snapshots.add(blob)
    store.refuses(overwrite("out", "SELECT 2"), "SnapshotsPresent")
    assert blob in store.mock.objects and blob in store.mock.snapshots
    store.mock.snapshots.clear()
    assert store.sql(f"{overwrite('out', 'SELECT 3')}; {read('out')}") == ["3"]
    create = "CREATE SCHEMA s LOCATION '@/s'; CREATE TABLE s.t USING csv PARTITIONED BY (p) AS SELECT 1 v, 2 p"
    done = store.attempt(f"{create}; DROP TABLE s.t")
    assert (done.returncode, done.stderr) == (0, "")
    assert not [key for key in store.mock.objects if key.startswith("s/t")]


@pytest.mark.nightly
def test_a_stream_does_not_replace_the_log_entry_of_another_engine(tmp_path):
    store = s3(tmp_path)

    def rival(request):
        if request.command == "PUT" and request.path.endswith("/offsets/0"):
            store.mock.objects["state/offsets/0"] = b"Spark's"

    store.mock.server.interfere = rival
    store.program("""
    spark.range(1).write.json("in")
    stream = spark.readStream.schema("id long").json("in").writeStream.trigger(availableNow=True)
    query = stream.format("noop").option("checkpointLocation", "@/state").start()
    fails(query.awaitTermination, "CONCURRENT_STREAM_LOG_UPDATE")
    """)
    assert store.mock.objects["state/offsets/0"] == b"Spark's"


def test_a_journal_that_outlives_its_commit_stops_no_reader(tmp_path):
    store = s3(tmp_path)
    store.sql(overwrite("out"))
    store.mock.refuse = lambda request: request.command == "DELETE" and request.path.endswith("/commit")
    done = store.attempt(overwrite("out", "SELECT 2"))
    assert done.returncode == 0 and "could not be deleted" in done.stderr, done.stderr
    store.mock.refuse = lambda request: request.command not in ("GET", "HEAD")
    table = "CREATE TABLE t (v INT) USING csv LOCATION '@/out'; SELECT * FROM t"
    assert store.sql(f"{read('out')}; {table}") == ["2", "2"]
    store.mock.refuse = lambda request: False
    assert store.sql(f"REFRESH '@/out'; {read('out')}") == ["2"]
    assert not [key for key in store.mock.objects if "_temporary" in key]


def test_a_commit_that_is_half_done_stops_readers(tmp_path):
    store = s3(tmp_path)
    store.sql(overwrite("out"))
    store.mock.refuse = lambda request: "delete=" in request.path
    store.refuses(overwrite("out", "SELECT 2"), "INCOMPLETE_COMMIT")
    store.refuses(read("out"), "INCOMPLETE_COMMIT")


@every_store
def test_only_data_files_have_bytes(tmp_path, make):
    store = make(tmp_path)
    stamps = set()
    for _ in range(2):
        store.sql("CREATE TABLE IF NOT EXISTS t (v INT) USING csv LOCATION '@/t'; INSERT INTO t VALUES (1)")
        others = {key: data for key, data in store.mock.objects.items() if not key.endswith(".csv")}
        assert others.pop("t/_SUCCESS") == b"" and list(others.values()) == [b""]
        stamps.update(others)
    assert len(stamps) == 2


@pytest.mark.nightly
def test_success_can_be_left_out(tmp_path):
    store = s3(tmp_path)
    store.program("""
    key = "mapreduce.fileoutputcommitter.marksuccessfuljobs"
    spark.range(1).write.option(key, False).csv("@/option")
    spark.range(1).write.csv("@/marked")
    spark.sparkContext._jsc.hadoopConfiguration().set(key, "false")
    for root in ("@/", "out/"):
        spark.range(1).write.csv(root + "setting")
        spark.sparkContext.parallelize([1], 1).saveAsTextFile(root + "rdd")
    """)
    assert [key for key in store.mock.objects if key.endswith("_SUCCESS")] == ["marked/_SUCCESS"]
    assert [path.name[:5] for path in tmp_path.glob("out/*/*")] == ["part-", "part-"]


@pytest.mark.nightly
def test_conflict_modes_of_the_staging_committers(tmp_path):
    s3(tmp_path).program("""
    def append(committer, mode, *values):
        options = {"fs.s3a.committer.name": committer, "fs.s3a.bucket.bucket.committer.staging.conflict-mode": mode}
        writer = spark.createDataFrame(list(values), "v int, p int").write.options(**options)
        writer.partitionBy("p").parquet("@/t", mode="append")
        return rows(spark.read.parquet("@/t"))

    fails(lambda: append("partitioned", "replace", (1, 1)), "commitProtocolClass")
    protocol = "org.apache.spark.internal.io.cloud.PathOutputCommitProtocol"
    spark.conf.set("spark.sql.sources.commitProtocolClass", protocol)
    fails(lambda: append("partitioned", "merge", (1, 1)), "append, replace or fail")
    assert append("directory", "fail", (1, 1)) == [(1, 1)]
    assert append("partitioned", "fail", (2, 2)) == [(1, 1), (2, 2)]
    fails(lambda: append("partitioned", "fail", (3, 2)), "conflict-mode is fail", "p=2")
    fails(lambda: append("directory", "fail", (3, 3)), "conflict-mode is fail")
    assert append("partitioned", "replace", (9, 1)) == [(2, 2), (9, 1)]
    assert append("magic", "replace", (8, 1)) == [(2, 2), (8, 1), (9, 1)]
    assert append("directory", "replace", (7, 3), (6, 4)) == [(6, 4), (7, 3)]

    spark.sql("CREATE TABLE t (v INT, p INT) USING parquet PARTITIONED BY (p) LOCATION '@/t'")
    spark.sql("MSCK REPAIR TABLE t")
    spark.conf.set("fs.s3a.committer.staging.conflict-mode", "replace")
    spark.conf.set("fs.s3a.committer.name", "directory")
    fails(lambda: spark.sql("INSERT INTO t VALUES (5, 4)"), "partitions that are not written")
    spark.conf.set("fs.s3a.committer.name", "partitioned")
    spark.sql("INSERT INTO t VALUES (5, 4)")
    assert rows(spark.table("t")) == [(5, 4), (7, 3)]
    """)


def test_a_commit_protocol_of_the_user_causes_a_warning(tmp_path):
    done = s3(tmp_path).attempt(overwrite("out"), {"spark.sql.sources.commitProtocolClass": "com.example.Protocol"})
    assert done.returncode == 0 and "JVM classes cannot be loaded" in done.stderr, done.stderr


def data_files(store):
    return sorted(name for name in store.mock.objects if name.endswith(".parquet"))


def test_one_failed_upload_among_many(tmp_path):
    store = s3(tmp_path)
    store.mock.refuse = lambda request: "partNumber" in request.path and "p=20/" in unquote(request.path)
    create = "CREATE TABLE t USING parquet PARTITIONED BY (p) LOCATION '@/t'"
    store.refuses(f"{create} AS SELECT id, id AS p FROM range(0, 100, 1, 1)", "STORAGE_ACCESS_DENIED")
    assert not store.mock.objects


@every_store
@pytest.mark.parametrize("using", ["delta", "iceberg"])
def test_a_few_rows_are_put_without_staging(tmp_path, make, using):
    store, table = make(tmp_path), f"{using}.`@/t`"
    store.sql(f"CREATE TABLE t (id INT, p INT) USING {using} PARTITIONED BY (p) LOCATION '@/t'")
    store.mock.server.requests.clear()
    assert store.sql(f"INSERT INTO {table} VALUES (1, 1), (2, 2); SELECT sum(id) FROM {table}") == ["3"]
    assert not [r.path for r in store.mock.server.requests if "_temporary" in r.path or "sparkc-lease" in r.path]


@pytest.mark.parametrize("using", ["delta", "iceberg"])
@pytest.mark.parametrize("refused", ["p=2/part-", ".json"])
def test_a_few_rows_that_fail_leave_no_file(tmp_path, using, refused):
    store, table = s3(tmp_path), f"{using}.`@/t`"
    create = f"CREATE TABLE t (id INT, p INT) USING {using} PARTITIONED BY (p) LOCATION '@/t'"
    store.sql(f"{create}; INSERT INTO t VALUES (5, 1)")
    before = data_files(store)
    store.mock.refuse = lambda request: request.command == "PUT" and refused in unquote(request.path)
    store.refuses(f"INSERT INTO {table} VALUES (1, 1), (2, 2), (3, 3)", "STORAGE_ACCESS_DENIED")
    assert data_files(store) == before and store.sql(f"SELECT sum(id) FROM {table}") == ["5"]


PLAIN = "CREATE TABLE t (id INT, p INT) USING csv PARTITIONED BY (p) LOCATION '@/t'; INSERT INTO t VALUES (1, 1)"
KEPT = {"spark.sql.catalogImplementation": "hive", "fs.s3a.retry.limit": 1, "fs.s3a.retry.interval": "1ms"}


@every_store
def test_an_append_of_a_few_rows_is_staged_only_for_a_journal(tmp_path, make):
    store = make(tmp_path)
    store.sql(PLAIN, KEPT)
    for values, is_staged in ("(2, 1)", False), ("(4, 2)", True), ("(8, 1), (16, 2)", True):
        store.mock.server.requests.clear()
        store.sql(f"INSERT INTO t VALUES {values}", KEPT)
        writes = [unquote(r.path) for r in store.mock.server.requests if r.command in ("PUT", "POST")]
        assert any("_temporary" in path for path in writes) == is_staged
    nothing = (
        "CREATE TABLE u (id INT) USING csv LOCATION '@/u'; INSERT INTO u SELECT * FROM VALUES (1) WHERE rand() > 1"
    )
    assert store.sql(f"{nothing}; TABLE u; SELECT sum(id), sum(p) FROM t", KEPT) == ["31\t7"]
    assert not [name for name in store.mock.objects if "_temporary" in name or "sparkc-lease" in name]


@pytest.mark.parametrize(
    ("values", "refused", "status", "error"),
    [
        ("(2, 1)", "/part-", 403, "STORAGE_ACCESS_DENIED"),
        ("(2, 1)", "/part-", 500, "COMMIT_STATE_UNKNOWN"),
        ("(2, 1)", "_SUCCESS", 403, "STORAGE_ACCESS_DENIED"),
        ("(2, 1), (2, 2)", "p=2/part-", 403, "STORAGE_ACCESS_DENIED"),
    ],
)
def test_an_append_of_a_few_rows_that_fails(tmp_path, values, refused, status, error):
    store = s3(tmp_path)
    store.sql(PLAIN, KEPT)
    store.mock.server.interfere = lambda r: (status, "") if r.command == "PUT" and refused in unquote(r.path) else None
    store.refuses(f"INSERT INTO t VALUES {values}", error, conf=KEPT)
    assert store.sql("TABLE t", KEPT) == ["1\t1"]
    assert not [name for name in store.mock.objects if "_temporary" in name] and not store.mock.uploads


@pytest.mark.parametrize(
    "definition",
    [
        "delta TBLPROPERTIES (delta.enableDeletionVectors = true)",
        "iceberg TBLPROPERTIES ('format-version' = '2', 'write.delete.mode' = 'merge-on-read')",
        "iceberg TBLPROPERTIES ('format-version' = '3', 'write.delete.mode' = 'merge-on-read')",
    ],
)
@pytest.mark.nightly(one_in=3)
def test_deletes_in_many_files_add_up(tmp_path, definition):
    found = s3(tmp_path).sql(f"""
        CREATE TABLE t (id BIGINT, p BIGINT) USING {definition} PARTITIONED BY (p) LOCATION '@/t';
        INSERT INTO t SELECT id, id % 70 FROM range(350);
        DELETE FROM t WHERE id % 3 = 0; DELETE FROM t WHERE id % 4 = 0 OR id % 70 = 1;
        SELECT array_join(sort_array(collect_list(id)), ' ') FROM t""")
    assert found[-1].split() == [str(i) for i in range(350) if i % 3 and i % 4 and i % 70 != 1]


def test_the_rows_of_many_partitions_are_counted(tmp_path):
    found = s3(tmp_path).sql("""
        CREATE TABLE t (v INT, p INT, q STRING) USING parquet PARTITIONED BY (p, q) LOCATION '@/t';
        INSERT INTO t VALUES (1, 1, 'a'), (2, 1, 'a'), (3, 1, 'a'), (4, 1, "it's"), (5, 2, NULL), (6, 2, NULL);
        ALTER TABLE t ADD PARTITION (p = 3, q = 'a');
        ANALYZE TABLE t PARTITION (p = 1, q) COMPUTE STATISTICS; DESCRIBE EXTENDED t PARTITION (p = 1, q = 'a');
        ANALYZE TABLE t PARTITION (p, q) COMPUTE STATISTICS; DESCRIBE EXTENDED t PARTITION (p = 1, q = "it's");
        DESCRIBE EXTENDED t PARTITION (p = 2, q = NULL); DESCRIBE EXTENDED t PARTITION (p = 3, q = 'a')""")
    counts = [line.split()[-2] for line in found if line.startswith("Partition Statistics")]
    assert counts == ["3", "1", "2", "0"]
