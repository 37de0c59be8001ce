"""Situations in which users of Spark have reported faults. Each test names the report that describes one."""

import itertools
import shutil

import pytest
from pyspark.errors import PySparkException
from pyspark.sql import functions as F
from support.harness import WAIT_S

SCHEMA = "k string, other string, t long"


class Job:
    """A query over CSV files that is run again and again from one checkpoint."""

    def __init__(self, spark, root):
        self.spark, self.root = spark, root
        self.numbers = itertools.count()
        for name in "in", "second":
            (root / name).mkdir()

    def source(self, name="in", schema=SCHEMA):
        return self.spark.readStream.schema(schema).csv(str(self.root / name))

    def timed(self):
        return self.source().withColumn("ts", F.timestamp_seconds("t")).withWatermark("ts", "10 seconds")

    def add(self, *lines, name=None):
        path = self.root / (name or f"in/{next(self.numbers)}.csv")
        path.write_text("".join(f"{line}\n" for line in lines))
        return path

    def finish(self, writer, **trigger):
        writer = writer.option("checkpointLocation", str(self.root / "checkpoint"))
        assert writer.trigger(**trigger or {"availableNow": True}).start().awaitTermination(WAIT_S)

    def run(self, df, *lines, **trigger):
        """All that the runs have written to the file sink."""
        if lines:
            self.add(*lines)
        self.finish(df.writeStream.option("path", str(self.root / "out")), **trigger)
        return rows(self.spark.read.schema(df.schema).parquet(str(self.root / "out")))

    def complete(self, df, *lines):
        self.add(*lines)
        self.finish(df.writeStream.format("memory").queryName("result").outputMode("complete"))
        return rows(self.spark.table("result"))

    def interrupt(self):
        """As if the last batch had been planned, and had written only its state."""
        last = max(int(path.name) for path in (self.root / "checkpoint/commits").glob("[0-9]*"))
        for log in "checkpoint/commits", "out/_spark_metadata":
            (self.root / log / str(last)).unlink()


def rows(df):
    return sorted((tuple(row) for row in df.collect()), key=repr)


def windows(job):
    return job.timed().groupBy(F.window("ts", "10 seconds")).count().select(F.unix_seconds("window.start"), "count")


@pytest.fixture
def job(spark, tmp_path):
    return Job(spark, tmp_path)


def test_a_repeated_batch_in_which_one_source_has_nothing(job):
    """SPARK-26629"""
    both = job.source().union(job.source("second")).select("k")
    job.run(both, "a")
    job.interrupt()
    assert job.run(both) == [("a",)]
    job.add("b", name="second/b.csv")
    job.run(both)
    job.interrupt()
    assert job.run(both, "c") == [("a",), ("b",), ("c",)]


def test_file_names_that_look_like_patterns_or_escapes(job):
    """SPARK-43343, SPARK-21996"""
    names = ["x[12]", "x1", "{a,b}", "a*", "a?b#c", "a b", "a%20b", "100%", "a\\b", 'q"', "a:b", "new\nline", "é\u3000"]
    for i, name in enumerate(names):
        job.add(f",,{i}", name=f"in/{name}")
    numbers = job.source().select("t")
    expected = sorted(((i,) for i in range(len(names))), key=repr)
    assert job.run(numbers) == expected
    job.interrupt()
    assert job.run(numbers) == expected
    assert job.run(numbers) == expected


def test_a_watermark_that_is_no_key_of_drop_duplicates(job):
    """SPARK-21546"""
    unique = job.timed().dropDuplicates(["k"]).select("k", "t")
    job.run(unique, "a,,100")
    job.run(unique, "b,,500")
    assert job.run(unique, "a,,600") == [("a", 100), ("b", 500)]


def test_the_event_time_is_dropped_after_deduplication_within_the_watermark(job):
    """SPARK-50492"""
    unique = job.timed().dropDuplicatesWithinWatermark(["k"]).select("k")
    job.run(unique, "a,,100")
    assert job.run(unique, "a,,105", "b,,500") == [("a",), ("b",)]
    assert job.run(unique, "a,,501") == [("a",), ("a",), ("b",)]


def test_a_limit_below_an_aggregation_is_not_applied_to_each_batch(job):
    """SPARK-30658"""
    count = job.source().limit(3).groupBy("k").count().orderBy("k").limit(1)
    assert [job.complete(count, "a", "a") for _ in range(3)] == [[("a", 2)], [("a", 3)], [("a", 3)]]


def test_a_limit_above_an_operator_leaves_its_state_whole(job):
    """SPARK-30657"""
    first = job.source().dropDuplicates(["k"]).select("k").limit(3)
    job.run(first, "a", "a", "b")
    assert len(job.run(first, "a", "b", *map(str, range(5000)))) == 3
    assert job.run(first, "c")[1:] == [("a",), ("b",)]


def test_the_watermark_advances_over_runs_of_one_batch(job):
    """SPARK-24699"""
    assert job.run(windows(job), ",,101", ",,102", ",,125", once=True) == []
    assert job.run(windows(job), ",,126", once=True) == [(100, 2)]


def test_a_repeated_batch_without_input(job):
    """SPARK-32794, SPARK-19645"""
    assert job.run(windows(job), ",,101", ",,125") == [(100, 1)]
    job.interrupt()
    assert job.run(windows(job)) == [(100, 1)]
    job.interrupt()
    assert job.run(windows(job), ",,126", ",,150") == [(100, 1), (120, 2)]


@pytest.mark.parametrize("key", ["x", "float(x)", "array(x)", "struct(x)"])
def test_all_zeros_and_all_nans_are_one_key_each(job, key):
    """SPARK-56280"""
    signed = job.source(schema="x double, flip boolean").selectExpr("if(flip, -x, x) AS x")
    unique = signed.selectExpr(f"{key} AS key").dropDuplicates()
    job.run(unique, "0,false", "NaN,false")
    assert len(job.run(unique, "0,true", "NaN,true")) == 2


def test_the_file_name_is_no_key_of_drop_duplicates(job):
    """SPARK-59315"""
    unique = job.source().dropDuplicates().select("k", "_metadata.file_name")
    job.run(unique, "a")
    assert job.run(unique, "a", "b") == [("a", "0.csv"), ("b", "1.csv")]


def test_keys_in_another_order_after_a_restart(job):
    """SPARK-57489"""
    job.run(job.source().dropDuplicates(["k", "other"]), "a,b,1")
    assert job.run(job.source().dropDuplicates(["other", "k"]), "a,b,2", "b,a,3") == [("a", "b", 1), ("b", "a", 3)]


def test_aggregates_may_be_renamed_but_not_swapped(job):
    """SPARK-27237"""
    job.complete(job.source().agg(F.min("t"), F.max("t")), ",,1", ",,9")
    assert job.complete(job.source().agg(F.min("t").alias("low"), F.max("t")), ",,5") == [(1, 9)]
    with pytest.raises(PySparkException, match="STATE_STORE_VALUE_SCHEMA_NOT_COMPATIBLE"):
        job.complete(job.source().agg(F.max("t"), F.min("t")), ",,5")


@pytest.mark.parametrize("key", ["{}", "array({})", "named_struct('k', {})"])
def test_a_key_that_becomes_nullable_after_a_restart(job, key):
    """SPARK-57003"""

    def counts(value):
        return job.source().groupBy(F.expr(key.format(value)).alias("key")).count().select("count")

    job.complete(counts("coalesce(k, '')"), "a")
    assert job.complete(counts("k"), "a", ",,1") == [(1,), (2,)]


def test_the_log_of_the_sink_is_deleted(job):
    """https://dev.to/kevinwallimann/how-to-recover-from-a-deleted-sparkmetadata-folder-546j"""
    keys = job.source().select("k")
    job.run(keys, "a")
    shutil.rmtree(job.root / "out/_spark_metadata")
    assert job.run(keys, "b") == [("b",)]
    assert len(list(job.root.glob("out/*.parquet"))) == 2
