"""Streams from and to Delta tables."""

import json
import shutil
import time
from datetime import UTC, datetime

import pytest
import stores
from deltalake import DeltaTable
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from server import WAIT_S, connect_server
from support.delta_log import LONG, TEXT, Table
from support.delta_writers import peer_query

ID = {"id": LONG}
FEED = {"delta.enableChangeDataFeed": "true"}
ONE_FILE = {"maxFilesPerTrigger": 1}


def append(t, *ids):
    """One commit, with a file for each."""
    added = [t.write({"id": [i]}) for i in ids]
    for add, i in zip(added, ids, strict=True):
        add["modificationTime"] += i
    t.commit()
    return added


def load(spark, path, **options):
    return spark.readStream.load(str(path), "delta", **options)


def finish(query):
    assert query.awaitTermination(WAIT_S)
    return query


def rows(df):
    return sorted(map(tuple, df.collect()), key=repr)


def fails(name):
    return pytest.raises(PySparkException, match=name)


@pytest.fixture
def t(tmp_path):
    return Table(tmp_path / "t", ID, features=["deletionVectors", "changeDataFeed"], properties=FEED)


@pytest.fixture
def write(tmp_path):
    """Runs a stream into the table `out` until it has caught up."""

    def run(df, checkpoint="checkpoint", **options):
        writer = df.writeStream.trigger(availableNow=True).option("checkpointLocation", str(tmp_path / checkpoint))
        return finish(writer.start(str(tmp_path / "out"), "delta", **options))

    return run


@pytest.fixture
def read(spark, tmp_path, write):
    """The batches of one more run over the table `t`."""

    def run(value="id", checkpoint="checkpoint", **options):
        out = tmp_path / "out"
        shutil.rmtree(out, ignore_errors=True)
        write(load(spark, tmp_path / "t", **options).selectExpr(f"{value} AS v"), checkpoint, **FEED)
        batches = [[] for _ in out.glob("_delta_log/*.json")]
        if batches:
            for row in spark.read.load(str(out), "delta", readChangeFeed=True, startingVersion=0).collect():
                batches[row._commit_version].append(row.v)
        return [sorted(batch) for batch in batches]

    return run


# ---- the source ----


def test_batches_and_offsets_are_those_of_spark(t, read, tmp_path):
    append(t, 0, 1)
    assert read(**ONE_FILE) == [[0], [1]]
    append(t, 3, 2), append(t, 4), t.commit()
    assert read(**ONE_FILE) == [[3], [2], [4]]
    assert read() == []
    logged = [json.loads((tmp_path / f"checkpoint/offsets/{i}").read_text().splitlines()[-1]) for i in range(5)]
    assert logged == [
        {"sourceVersion": 1, "reservoirId": str(t.id), "reservoirVersion": v, "index": i, "isStartingVersion": v == 0}
        for v, i in [(0, 0), (1, -1), (1, 0), (2, -1), (4, -1)]
    ]


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"maxFilesPerTrigger": 3}, [[0, 1, 2], [3]]),
        ({"maxBytesPerTrigger": "1b", "startingVersion": 1}, [[1], [2], [3]]),
        ({"maxBytesPerTrigger": "1g", "maxFilesPerTrigger": 2, "startingVersion": 0}, [[0, 1], [2, 3]]),
        ({"startingTimestamp": "2000-01-01"}, [[0, 1, 2, 3]]),
        ({"startingTimestamp": "2024-01-02 00:00:01"}, [[3]]),
        ({"startingVersion": "latest"}, []),
        ({"excludeRegex": "^part-"}, [[]]),
        ({"excludeRegex": "^/"}, [[0, 1, 2, 3]]),
    ],
)
def test_options(t, read, options, expected):
    append(t, 0), append(t, 1, 2), append(t, 3)
    assert read(**options) == expected


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ({"maxFilesPerTrigger": 0}, "DELTA_ILLEGAL_OPTION"),
        ({"maxBytesPerTrigger": "many"}, "DELTA_ILLEGAL_OPTION"),
        ({"ignoreDeletes": "yes"}, "DELTA_ILLEGAL_OPTION"),
        ({"excludeRegex": "("}, "DELTA_ILLEGAL_OPTION"),
        ({"startingVersion": -1}, "DELTA_ILLEGAL_OPTION"),
        ({"startingVersion": 1}, "DELTA_VERSION_NOT_FOUND"),
        ({"startingTimestamp": "2100-01-01"}, "DELTA_TIMESTAMP_GREATER_THAN_COMMIT"),
        ({"startingVersion": 0, "startingTimestamp": "2000-01-01"}, "BOTH_SET"),
        ({"versionAsOf": 0}, "DELTA_UNSUPPORTED_TIME_TRAVEL_VIEWS"),
        ({"schema": "other long"}, "DELTA_READ_SOURCE_SCHEMA_CONFLICT"),
        ({"schemaTrackingLocation": "x"}, "SCHEMA_LOCATION_NOT_UNDER_CHECKPOINT"),
        ({"withEventTimeOrder": True}, "UNSUPPORTED_FEATURE"),
    ],
)
def test_refused_options(t, read, options, error):
    append(t, 0)
    with fails(error):
        read(**options)


def test_a_replay_inside_the_snapshot_has_the_same_rows(t, read, tmp_path):
    files = append(t, 0, 1, 2)
    read(**ONE_FILE)
    for name in "commits/1", "commits/2", "offsets/2":
        (tmp_path / "checkpoint" / name).unlink()
    t.remove(files[0]), t.commit(), append(t, 3)
    assert read(ignoreDeletes=True) == [[1], [2, 3]]


def test_a_replay_keeps_the_meaning_of_latest(spark, t, read, tmp_path):
    append(t, 0)
    writer = load(spark, t.path, startingVersion="latest").writeStream
    query = writer.start(format="noop", checkpointLocation=str(tmp_path / "checkpoint"))
    query.processAllAvailable()
    spark.sql(f"INSERT INTO {t} VALUES (1)")
    query.processAllAvailable()
    query.stop()
    (tmp_path / "checkpoint/commits/0").unlink()
    spark.sql(f"INSERT INTO {t} VALUES (2)")
    assert read(startingVersion="latest") == [[1], [2]]


def test_commits_that_remove_files(t, read):
    old = append(t, 0, 1, 2)
    read()
    t.remove(old[0]), t.remove(old[1])
    compacted = t.write({"id": [0, 1]})
    for action in t.pending:
        next(iter(action.values()))["dataChange"] = False
    t.commit()
    assert read() == [[]]
    t.remove(old[2]), t.commit()
    with fails("DELTA_SOURCE_IGNORE_DELETE"):
        read()
    assert read(ignoreDeletes=True) == [[]]
    t.delete(compacted | {"dataChange": True}, [0]), t.commit(), append(t, 5)
    with fails("DELTA_SOURCE_TABLE_IGNORE_CHANGES"):
        read(ignoreDeletes=True)
    assert read(skipChangeCommits=True) == [[5]]
    assert read(checkpoint="again", startingVersion=1, ignoreChanges=True) == [[1, 5]]
    assert read(checkpoint="snapshot") == [[1, 5]]


def test_the_change_feed(spark, t, read):
    feed = {"value": "concat_ws(' ', _commit_version, _change_type, id)", "readChangeFeed": True} | ONE_FILE
    file = t.write({"id": [0, 1, 2]})
    t.commit(), t.commit()
    assert read(**feed) == [["1 insert 0", "1 insert 1", "1 insert 2"]]
    t.delete(file, [0]), append(t, 3)
    assert read(**feed) == [["2 delete 0", "2 insert 3"]]
    assert read(checkpoint="none", startingVersion=0, readChangeFeed=True, excludeRegex="^part") == [[]]
    times = read("bigint(_commit_timestamp)", "times", readChangeFeed=True, startingVersion=2)
    assert times == [[datetime(2024, 1, 3, tzinfo=UTC).timestamp()] * 2]
    spark.sql(f"INSERT INTO {t} REPLACE WHERE id IN (1, 7) VALUES (7)")
    assert read(**feed) == [["3 delete 1", "3 insert 7"]]
    spark.sql(f"ALTER TABLE {t} SET TBLPROPERTIES (delta.enableChangeDataFeed = false)")
    with fails("DELTA_MISSING_CHANGE_DATA"):
        read(**feed)


@pytest.mark.parametrize("change", ["RENAME COLUMN n TO m", "DROP COLUMN n"])
def test_mapped_and_partitioned_columns(spark, read, tmp_path, change):
    name = f"delta.`{tmp_path}/t`"
    spark.sql(f"""CREATE TABLE {name} USING delta PARTITIONED BY (p) TBLPROPERTIES (delta.columnMapping.mode = 'name',
        delta.enableTypeWidening = true, delta.enableRowTracking = true) AS SELECT 'a' p, 1 id, 2 n""")
    assert read("concat(p, id, n, _metadata.row_id, right(_metadata.file_name, 8))") == [["a120.parquet"]]
    spark.sql(f"INSERT INTO {name} VALUES ('b', 3, 4)")
    spark.sql(f"ALTER TABLE {name} ADD COLUMN later int FIRST")
    spark.sql(f"ALTER TABLE {name} ALTER COLUMN n TYPE long")
    assert read("concat(p, id, n, later IS NULL)") == [["b34true"]]
    spark.sql(f"ALTER TABLE {name} {change}")
    with fails("DELTA_STREAMING_INCOMPATIBLE_SCHEMA_CHANGE"):
        read()


@pytest.mark.parametrize(("schema", "partition_by"), [({"id": TEXT}, []), (ID | {"p": TEXT}, ["p"])])
def test_unread_rows_of_another_definition(t, read, schema, partition_by):
    append(t, 0)
    read()
    append(t, 1), t.alter(schema, partition_by), t.commit()
    with fails("DELTA_SCHEMA_CHANGED_WITH_VERSION"):
        read()


def test_a_new_column_ends_a_running_stream(spark, t):
    append(t, 0)
    query = load(spark, t.path).writeStream.start(format="noop")
    query.processAllAvailable()
    spark.sql(f"ALTER TABLE {t} ADD COLUMN more int")
    with fails("DELTA_SCHEMA_CHANGED_WITH_VERSION.*`more`"):
        finish(query)


def test_another_table_at_the_path(spark, t, read, tmp_path):
    other = Table(tmp_path / "other", ID)
    append(t, 0), append(other, 1, 2)
    read()
    query = load(spark, t.path).writeStream.start(format="noop")
    query.processAllAvailable()
    other.log_file(0).rename(t.log_file(0))
    for action in (lambda: finish(query), read):
        with fails("DIFFERENT_DELTA_TABLE_READ_BY_STREAMING_SOURCE"):
            action()


def test_a_cleaned_log(t, read):
    append(t, 0)
    read()
    append(t, 1), append(t, 2), t.checkpoint(), t.log_file(0).unlink()
    assert read() == [[1, 2]]
    append(t, 3), append(t, 4), t.checkpoint(), t.expire_commits()
    with fails("DELTA_MISSING_FILES_UNEXPECTED_VERSION"):
        read()
    assert read(failOnDataLoss=False) == [[4]]


@pytest.mark.parametrize(
    ("old", "new", "error"),
    [('"index":-1', '"index":-7', "OFFSET_FORMAT"), ('"reservoirVersion":1', '"reservoirVersion":9', "NOT_CONTIGUOUS")],
)
def test_a_wrong_offset(t, read, tmp_path, old, new, error):
    append(t, 0)
    read()
    logged = tmp_path / "checkpoint/offsets/0"
    logged.write_text(logged.read_text().replace(old, new))
    with fails(error):
        read()


def test_a_cache_of_the_table_is_not_a_batch(spark, t, read):
    append(t, 0, 1)
    cached = spark.read.load(str(t.path), "delta").cache()
    assert cached.count() == 2
    assert read(**ONE_FILE) == [[0], [1]]
    cached.unpersist()


def test_remote_triggers_leave_old_commits_alone(spark, t, tmp_path):
    store = stores.s3(tmp_path)
    requests, url = getattr(store.mock, "server", store.mock).requests, f"{store.url}/remote"
    append(t, 0, 1, 2)
    writer = load(spark, t.path, **ONE_FILE).writeStream.trigger(availableNow=True)
    finish(writer.start(url, "delta", checkpointLocation=str(tmp_path / "checkpoint"), **store.conf))
    for version in range(3, 35):  # a writer lists the last 32
        store.mock.objects[f"remote/_delta_log/{version:020}.json"] = b'{"txn":{"appId":"other","version":1}}'
    query = load(spark, url, **store.conf).writeStream.start(format="memory", queryName="remote")
    query.processAllAvailable()
    requests.clear()
    spark.range(3, 4).write.save(url, "delta", "append", **store.conf)
    query.processAllAvailable()
    query.stop()
    assert rows(spark.table("remote")) == [(0,), (1,), (2,), (3,)]
    paths = {r.path for r in requests if "_delta_log" in r.path and "start-after" not in r.path}
    assert paths == {f"/bucket/remote/_delta_log/{35:020}.json"}


# ---- the sink ----


def test_a_skipped_batch_still_advances_the_state(spark, t, write, tmp_path):
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    append(t, 0, 1, 2)
    counts = load(spark, t.path, **ONE_FILE).selectExpr("id % 2 k").groupBy("k").count()
    query = write(counts, outputMode="complete", partitionBy="count")
    assert [p.numInputRows for p in query.recentProgress if p.numInputRows] == [1, 1, 1]
    for file in [tmp_path / "checkpoint/commits/2", *tmp_path.glob("checkpoint/state/*/*/3.*")]:
        file.unlink()
    append(t, 3)
    write(counts, outputMode="complete", userMetadata="note")
    assert sorted(peer_query(tmp_path / "out", "SELECT k, count FROM t")) == [(0, 2), (1, 2)]
    out = DeltaTable(tmp_path / "out")
    last = next(iter(out.history()))
    assert (last["version"], last["operation"], last["userMetadata"]) == (3, "STREAMING UPDATE", "note")
    assert last["operationParameters"] == {"outputMode": "Complete", "queryId": query.id, "epochId": "3"}
    assert out.transaction_version(query.id) == 3


def test_the_definition_of_the_table_applies(spark, t, write, tmp_path):
    out = f"delta.`{tmp_path}/out`"
    spark.sql(f"CREATE TABLE {out} (id int, twice int GENERATED ALWAYS AS (id * 2)) USING delta PARTITIONED BY (twice)")
    spark.sql(f"ALTER TABLE {out} ADD CONSTRAINT small CHECK (id < 5)")
    append(t, 1)
    df = load(spark, t.path).selectExpr("'x' more", "string(id) ID")
    with fails("DELTA_METADATA_MISMATCH"):
        write(df)
    write(df, mergeSchema=True)
    append(t, 2, 9)
    with fails("DELTA_VIOLATE_CONSTRAINT_WITH_VALUES"):
        write(df)
    assert rows(spark.table(out)) == [(1, 2, "x")]


def test_complete_mode_overwrites_the_schema(spark, t, write, tmp_path):
    append(t, 1, 2)
    write(load(spark, t.path))
    write(load(spark, t.path, **ONE_FILE).groupBy().count(), "other", outputMode="complete", overwriteSchema=True)
    assert peer_query(tmp_path / "out", "SELECT * FROM t") == [(2,)]


def test_refused_writers_leave_nothing(spark, t, write, tmp_path):
    append(t, 0)
    with fails("DELTA_UNSUPPORTED_OUTPUT_MODE"):
        write(load(spark, t.path), outputMode="update")
    with fails("DELTA_NULL_SCHEMA_IN_STREAMING_WRITE"):
        write(load(spark, t.path).selectExpr("id", "NULL n"))
    assert not (tmp_path / "out").exists()


def test_a_chain_of_named_tables(spark, tmp_path):
    spark.sql("CREATE TABLE raw (id long, code char(2)) USING delta")
    writer = spark.readStream.table("raw").dropDuplicates(["id"]).writeStream.clusterBy("id")
    first = writer.toTable("clean", "delta", checkpointLocation=str(tmp_path / "1"))
    writer = spark.readStream.table("clean").join(spark.table("raw").groupBy("id").count(), "id").writeStream
    second = writer.toTable(f"delta.`{tmp_path}/out`", "delta", checkpointLocation=str(tmp_path / "2"))
    for values in "(1, 'a'), (1, 'a')", "(1, 'a'), (2, 'b')":
        spark.sql(f"INSERT INTO raw VALUES {values}")
        first.processAllAvailable(), second.processAllAvailable()
    second.stop()
    assert rows(spark.table(f"delta.`{tmp_path}/out`")) == [(1, "a ", 2), (2, "b ", 1)]
    assert spark.sql("DESCRIBE DETAIL clean").first().clusteringColumns == ["id"]
    spark.sql("DROP TABLE clean")
    spark.sql("INSERT INTO raw VALUES (3, 'c')")
    with fails("PATH_NOT_FOUND"):
        finish(first)


def test_an_ignored_path_may_have_percent_signs(spark, t, tmp_path):
    append(t, 7)
    spark.sql("CREATE TABLE elsewhere (id long) USING delta")
    writer = load(spark, t.path).writeStream.trigger(availableNow=True).option("path", f"{tmp_path}/{'%s%n' * 9}")
    finish(writer.toTable("elsewhere", checkpointLocation=str(tmp_path / "checkpoint")))
    assert rows(spark.table("elsewhere")) == [(7,)]
    spark.sql("DROP TABLE elsewhere")


def test_two_queries_append_to_one_table(spark, t, tmp_path):
    append(t, *range(12))
    spark.sql("CREATE TABLE shared (id long) USING delta")
    writer = load(spark, t.path, **ONE_FILE).writeStream.trigger(availableNow=True)
    for query in [writer.toTable("shared", checkpointLocation=str(tmp_path / name)) for name in "ab"]:
        finish(query)
    assert sorted(row.id for row in spark.table("shared").collect()) == sorted([*range(12)] * 2)


# ---- clusters and crashes ----


def start_distinct(spark, t, tmp_path):
    df = load(spark, t.path, maxFilesPerTrigger=2).selectExpr("explode(array(id, id + 1)) id").distinct()
    writer = df.writeStream.trigger(availableNow=True)
    return writer.start(str(tmp_path / "out"), "delta", checkpointLocation=str(tmp_path / "checkpoint"))


def test_two_executors(remote, t, tmp_path):
    for ids in range(5), range(5, 10):
        append(t, *ids)
        finish(start_distinct(remote, t, tmp_path))
    assert sorted(peer_query(tmp_path / "out", "SELECT id FROM t")) == [(i,) for i in range(11)]


@pytest.mark.nightly
def test_a_killed_driver_loses_and_repeats_nothing(spark, t, tmp_path):
    for run in range(4):
        append(t, *range(run * 30, run * 30 + 30))
        batch = run * 12 + 8
        sign = tmp_path / (f"checkpoint/offsets/{batch}" if run % 2 else f"out/_delta_log/{batch:020}.json")
        with connect_server("--master", "local[2]") as server:
            session = SparkSession.builder.remote(server.url).create()
            start_distinct(session, t, tmp_path)
            session.client.set_retry_policies([])
            deadline = time.monotonic() + WAIT_S
            while not sign.exists():
                assert time.monotonic() < deadline
                time.sleep(0.001)
            server.kill()
            session.stop()
    finish(start_distinct(spark, t, tmp_path))
    assert sorted(peer_query(tmp_path / "out", "SELECT id FROM t")) == [(i,) for i in range(121)]
