"""Streams from Delta tables whose schemas change. tests/external/check_delta_tracking.py compares them with Spark."""

import contextlib
import json
import re
import shutil

import pytest
from pyspark.errors import PySparkException
from server import WAIT_S

EVOLVED = "DELTA_STREAMING_METADATA_EVOLUTION"
BLOCKED = "DELTA_STREAMING_CANNOT_CONTINUE_PROCESSING_POST_SCHEMA_EVOLUTION"
PREFIX = "spark.databricks.delta.streaming."
RENAME = "ALTER TABLE $ RENAME COLUMN a TO c"
DROP = "ALTER TABLE $ DROP COLUMN s.y"
WIDEN = "ALTER TABLE $ ALTER COLUMN id TYPE long"
ANY = {"allowSourceColumnRenameAndDrop": "always", "allowSourceColumnTypeChange": "always"}


def fails(name):
    return pytest.raises(PySparkException, match=name)


@contextlib.contextmanager
def setting(spark, name, value):
    spark.conf.set(PREFIX + name, value)
    try:
        yield
    finally:
        spark.conf.unset(PREFIX + name)


class Stream:
    """From the table `t`, whose version 0 has one row, to JSON files."""

    def __init__(self, spark, root):
        self.spark, self.root, self.checkpoint = spark, root, root / "checkpoint"
        self.sql("""CREATE TABLE $ USING delta PARTITIONED BY (a) TBLPROPERTIES (delta.columnMapping.mode = 'name',
            delta.enableTypeWidening = true, delta.enableChangeDataFeed = true)
            AS SELECT 0 id, 0 a, named_struct('x', 0, 'y', 0) s""")

    def sql(self, *statements):
        for statement in statements:
            self.spark.sql(statement.replace("$", f"delta.`{self.root}/t`"))

    def insert(self, *ids):
        """A file for each."""
        self.sql("INSERT INTO $ VALUES " + ", ".join(f"({i}, {i % 10}, NULL)" for i in ids))

    def load(self, **options):
        options = {"schemaTrackingLocation": str(self.checkpoint / "schema")} | options
        return self.spark.readStream.load(str(self.root / "t"), "delta", **options)

    def start(self, df, **trigger):
        writer = df.writeStream.trigger(**(trigger or {"availableNow": True}))
        return writer.start(str(self.root / "out"), "json", checkpointLocation=str(self.checkpoint))

    def run(self, df=None, **options):
        assert self.start(self.load(**options) if df is None else df).awaitTermination(WAIT_S)

    def stops(self, error, df=None, **options):
        with fails(error) as caught:
            self.run(df, **options)
        return str(caught.value)

    def catch_up(self, **options):
        """Returns the number of restarts."""
        for restarts in range(8):
            try:
                self.run(**ANY, **options)
                return restarts
            except PySparkException as error:
                if EVOLVED not in str(error):
                    raise
        raise AssertionError("the stream does not get past its changes")

    def files(self, pattern):
        return sorted((f for f in self.root.glob(pattern) if f.name.isdigit()), key=lambda f: int(f.name))

    def rows(self):
        """Each as its ID and the name of its second column."""
        listed = [line for f in self.files("out/_spark_metadata/*") for line in f.read_text().splitlines()[1:]]
        files = [self.root / "out" / json.loads(line)["path"].rsplit("/")[-1] for line in listed]
        return sorted((row["id"], list(row)[1]) for f in files for row in map(json.loads, f.read_text().splitlines()))

    def logged(self, directory, *keys):
        entries = (json.loads(f.read_text().splitlines()[-1]) for f in self.files(f"checkpoint/{directory}/*"))
        return [tuple(map(entry.get, keys)) for entry in entries]


@pytest.fixture
def s(spark, tmp_path):
    return Stream(spark, tmp_path)


def test_a_rename_takes_the_steps_of_delta(s):
    s.run()
    s.insert(1), s.sql(RENAME), s.insert(2)
    s.stops(EVOLVED)
    assert s.rows() == [(0, "a"), (1, "a")]
    assert "`a` was renamed to `c`" in s.stops(BLOCKED, allowSourceColumnRename=1, allowSourceColumnDrop="always")
    s.run(allowSourceColumnRename=2)
    assert s.rows() == [(0, "a"), (1, "a"), (2, "c")]
    offsets = s.logged("offsets", "sourceVersion", "reservoirVersion", "index")
    assert offsets == [(1, 1, -1), (3, 2, -20), (3, 2, -19), (1, 4, -1)]
    assert s.logged("schema/_schema_log_*", "deltaCommitVersion") == [(0,), (2,)]


def test_consecutive_changes_need_one_restart_and_every_permission(spark, s):
    s.run()
    s.sql(RENAME, DROP, WIDEN), s.insert(2)
    s.stops(EVOLVED)
    message = s.stops(BLOCKED)
    assert "`s.y` was dropped" in message and "`id` has another type" in message
    assert s.logged("schema/*", "deltaCommitVersion", "previousMetadataSeqNum") == [(0, None), (1, None), (3, 0)]
    own = re.search(PREFIX + r"allowSourceColumnTypeChange\.ckpt_-?\d+", message)[0]
    settings = {PREFIX + "allowSourceColumnRenameAndDrop": "always", own: "3"}
    try:
        for key, value in settings.items():
            s.stops(BLOCKED)
            spark.conf.set(key, value)
        s.run()
    finally:
        for key in settings:
            spark.conf.unset(key)
    assert s.rows() == [(0, "a"), (2, "c")]


@pytest.mark.parametrize("options", [{"maxFilesPerTrigger": 1}, {"readChangeFeed": True}])
def test_changes_between_rows(s, options):
    s.insert(1), s.sql(RENAME), s.insert(2, 3), s.sql(WIDEN), s.insert(5_000_000_000)
    assert s.catch_up(startingVersion=0, **options) == 3
    assert s.rows() == [(0, "a"), (1, "a"), (2, "c"), (3, "c"), (5_000_000_000, "c")]


# What a kill leaves at each step: the number of entries in the offset log, the commit log and the schema log.
@pytest.mark.parametrize("kept", [(0, 0, 1), (1, 0, 1), (1, 1, 1), (2, 1, 1), (2, 1, 2), (2, 2, 2), (3, 2, 2)])
def test_a_crash_around_a_commit_with_a_new_schema_and_rows(spark, s, kept):
    added = spark.sql("SELECT 1 id, 1 a, 1 d UNION ALL SELECT 2, 2, 2")
    added.write.save(str(s.root / "t"), "delta", "append", mergeSchema=True)
    s.catch_up(startingVersion=0)
    directories = "checkpoint/offsets", "checkpoint/commits", "checkpoint/schema/*", "out/_spark_metadata"
    for directory, n in zip(directories, (*kept, kept[1]), strict=True):
        for file in s.files(f"{directory}/*")[n:]:
            file.unlink()
    s.catch_up(startingVersion=0)
    assert s.rows() == [(0, "a"), (1, "a"), (2, "a")]
    assert s.logged("schema/*", "deltaCommitVersion") == [(0,), (1,)]


def test_a_running_stream_stops_at_the_change(s):
    query = s.start(s.load(), processingTime="0 seconds")
    query.processAllAvailable()
    s.insert(1), s.sql(RENAME), s.insert(2)
    with fails(EVOLVED):
        query.awaitTermination(WAIT_S)
    assert s.rows() == [(0, "a"), (1, "a")]


def test_tracking_frees_a_checkpoint_that_is_stuck(s):
    s.run(schemaTrackingLocation=None)
    s.insert(1), s.sql(RENAME), s.insert(2)
    s.stops("USE_SCHEMA_LOG", schemaTrackingLocation=None)
    assert s.catch_up() == 2
    assert s.rows() == [(0, "a"), (1, "a"), (2, "c")]


def test_a_change_in_lost_commits_is_noticed(s):
    s.run()
    s.sql(RENAME, "ALTER TABLE $ SET TBLPROPERTIES (delta.checkpointInterval = 3)"), s.insert(1)
    for version in range(3):
        (s.root / f"t/_delta_log/{version:020}.json").unlink()
    assert s.catch_up(failOnDataLoss=False) == 1
    assert s.rows() == [(0, "a"), (1, "c")]


def test_a_change_right_after_the_first_entry_needs_permission(s):
    s.sql("ALTER TABLE $ ADD COLUMN d int")
    s.run()
    s.sql(RENAME)
    s.stops(EVOLVED), s.stops(BLOCKED)


def test_each_source_needs_its_own_log(s):
    s.stops("DELTA_STREAMING_SCHEMA_LOCATION_CONFLICT", s.load().union(s.load()))
    s.stops("DELTA_STREAMING_SCHEMA_LOCATION_CONFLICT", s.load().union(s.load()))
    s.run(s.load().union(s.load(streamingSourceTrackingId="second")))
    assert s.rows() == [(0, "a")] * 2
    assert len(list(s.checkpoint.glob("schema/_schema_log_*_second"))) == 1


def test_without_merging_each_change_needs_a_restart(spark, s):
    s.run()
    s.sql(RENAME, WIDEN), s.insert(2)
    with setting(spark, "schemaTracking.mergeConsecutiveSchemaChanges.enabled", False):
        assert s.catch_up() == 2
    assert s.rows() == [(0, "a"), (2, "c")]


def test_a_log_outside_of_the_checkpoint_and_a_moved_checkpoint(spark, s):
    outside = {"schemaTrackingLocation": str(s.root / "elsewhere")}
    with setting(spark, "schemaTracking.enabled", False):
        s.stops("DELTA_ILLEGAL_OPTION")
    with setting(spark, "allowSchemaLocationOutsideCheckpointLocation", True):
        s.run(**outside)
        s.checkpoint = s.checkpoint.rename(s.root / "moved")
        s.insert(1)
        s.stops("DELTA_STREAMING_SCHEMA_LOCATION_CONFLICT", **outside)
        with setting(spark, "schemaTracking.metadataPathCheck.enabled", False):
            s.run(**outside)
    assert s.rows() == [(0, "a"), (1, "a")]


def test_bad_options_and_logs(s):
    s.stops("NOT_UNDER_CHECKPOINT", schemaTrackingLocation=f"{s.checkpoint}2")
    for option in {"allowSourceColumnDrop": "true"}, {"streamingSourceTrackingId": "../x"}:
        s.stops("DELTA_ILLEGAL_OPTION", **option)
    s.run(schemaTrackingLocation=None, schemaLocation=f"file:{s.checkpoint}/schema/")
    [file] = s.files("checkpoint/schema/*/*")
    text = file.read_text()
    edits = [("v1", "v9"), ('"deltaCommitVersion":0', '"deltaCommitVersion":-3'), ("integer", "what")]
    for damaged in "", text[:-20], *(text.replace(*edit) for edit in edits):
        file.write_text(damaged)
        s.stops("DELTA_STREAMING_SCHEMA_LOG_DESERIALIZE_FAILED")
    file.write_text(text.replace('"tableId":"', '"tableId":"x'))
    s.stops("DELTA_STREAMING_SCHEMA_LOG_INCOMPATIBLE_DELTA_TABLE_ID")
    shutil.rmtree(file.parent)
    s.run()
    assert s.rows() == [(0, "a")]
