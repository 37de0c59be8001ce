"""Checkpoints with state of format version 1 stay readable (docs/compatibility.md).

A sample is what two calls of `advance`, `advance_join`, `advance_percentiles` or `advance_means` left. Neither it
nor its query may change; a new format gets its own.
"""

import json
import shutil

import pytest
from pyspark.sql import functions as F
from server import ROOT

ROWS = 12  # of a batch
CALLS = """count(*); sum(value); avg(value); min(text); max(struct(value, text)); round(stddev(value), 6);
    sum(decimal(value)); avg(decimal(value)); sort_array(collect_list(value)); sort_array(collect_set(text));
    approx_count_distinct(value); percentile_approx(value, 0.5); median(value); max_by(text, value);
    bool_or(value > 30); bit_xor(value); count_if(value > 3); round(corr(value, value * value), 6)"""


def summarize(numbers):
    rows = numbers.select("value", F.expr("concat('more than twelve bytes ', value)").alias("text"))
    keys = [F.expr("string(value % 3)"), F.expr("struct(value % 2, date'2020-01-01')")]
    return rows.groupBy(*keys).agg(*map(F.expr, CALLS.split(";")))


def advance(spark, checkpoint, columns="*"):
    numbers = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", ROWS).load()
    writer = summarize(numbers).select(columns).writeStream.format("memory").queryName("sample").outputMode("complete")
    writer.trigger(once=True).start(checkpointLocation=str(checkpoint)).awaitTermination()
    return sorted(spark.table("sample").collect())


@pytest.mark.parametrize("columns", ["*", "min(text)"])
def test_a_query_continues_from_the_sample(spark, tmp_path, columns):
    checkpoint = shutil.copytree(ROOT / "tests/compat/checkpoint", tmp_path / "checkpoint")
    expected = summarize(spark.range(3 * ROWS).toDF("value")).select(columns)
    assert advance(spark, checkpoint, columns) == sorted(expected.collect())


def pair(numbers):
    """Pairs each row with one of the batch before."""
    left = numbers.selectExpr("value k", "array(concat('more than twelve bytes ', value)) a", "value / 2 d")
    return left.join(numbers.selectExpr(f"value - {ROWS} k", "value later"), "k")


def advance_join(spark, checkpoint, columns="*"):
    numbers = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", ROWS).load()
    writer = pair(numbers).select(columns).writeStream
    writer.foreachBatch(lambda batch, _: batch.write.parquet(f"{checkpoint}.out", "overwrite"))
    writer.trigger(once=True).start(checkpointLocation=str(checkpoint)).awaitTermination()
    return sorted(spark.read.parquet(f"{checkpoint}.out").collect())


@pytest.mark.parametrize("columns", ["*", ["later", "d"]])  # the sample has those that a query does not use, too
def test_a_join_continues_from_the_sample(spark, tmp_path, columns):
    checkpoint = shutil.copytree(ROOT / "tests/compat/checkpoint-join", tmp_path / "checkpoint")
    expected = pair(spark.range(3 * ROWS).toDF("value")).where(f"later >= {2 * ROWS}")
    assert advance_join(spark, checkpoint, columns) == sorted(expected.select(columns).collect())


def advance_named(spark, checkpoint, **rows_per_batch):
    """`checkpoint-named` is what one call with three=3, one=1 left."""
    readers = [spark.readStream.name(name).option("rowsPerBatch", n) for name, n in rows_per_batch.items()]
    first, second = (reader.format("rate-micro-batch").load() for reader in readers)
    writer = first.union(second).writeStream.format("noop").trigger(once=True)
    query = writer.start(checkpointLocation=str(checkpoint))
    query.awaitTermination()
    return [(json.loads(s.endOffset)["offset"], s.numInputRows) for s in query.lastProgress.sources]


def test_named_sources_continue_from_their_sample_in_another_order(spark, tmp_path):
    checkpoint = shutil.copytree(ROOT / "tests/compat/checkpoint-named", tmp_path / "checkpoint")
    assert advance_named(spark, checkpoint, one=1, three=3) == [(2, 1), (6, 3)]


PERCENTILE_ROWS = 300  # of a batch: enough for equal values to be counted
PERCENTILES = """median(x); percentile(x, array(0.1, 0.9)); median(make_ym_interval(0, int(x)));
    median(make_dt_interval(int(x))); percentile_disc(0.3) WITHIN GROUP (ORDER BY x);
    percentile_cont(0.3) WITHIN GROUP (ORDER BY x DESC);
    percentile_cont(0.7) WITHIN GROUP (ORDER BY make_ym_interval(int(x)))"""


def percentiles(numbers):
    """One group has few rows. The other has many, whose few values rise from batch to batch."""
    rows = numbers.selectExpr("value % 100 = 0 is_rare", "value % 3 + 10 * (value div 100) x")
    calls = [F.expr(call).cast("string").alias(f"p{i}") for i, call in enumerate(PERCENTILES.split(";"))]
    return rows.groupBy("is_rare").agg(*calls)


def advance_percentiles(spark, checkpoint):
    numbers = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", PERCENTILE_ROWS).load()
    writer = percentiles(numbers).writeStream.format("memory").queryName("percentiles").outputMode("complete")
    writer.trigger(once=True).start(checkpointLocation=str(checkpoint)).awaitTermination()
    return sorted(spark.table("percentiles").collect())


@pytest.mark.parametrize("sample", ["checkpoint-percentile-values", "checkpoint-percentile-counts"])
def test_percentiles_continue_from_their_samples(spark, tmp_path, sample):
    checkpoint = shutil.copytree(ROOT / "tests/compat" / sample, tmp_path / "checkpoint")
    expected = percentiles(spark.range(3 * PERCENTILE_ROWS).toDF("value"))
    assert advance_percentiles(spark, checkpoint) == sorted(expected.collect())


MEANS = """regr_avgx(y, decimal(value)); avg(CASE WHEN y IS NOT NULL THEN value END);
    round(regr_avgy(y, value) FILTER (WHERE value > 4), 6); round(regr_avgx(y, string(value)), 6)"""


def means(numbers):
    rows = numbers.selectExpr("value", "nullif(value % 5, 0) * 2D y")
    return rows.groupBy(F.expr("value % 2")).agg(*map(F.expr, MEANS.split(";")))


def advance_means(spark, checkpoint):
    numbers = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", ROWS).load()
    writer = means(numbers).writeStream.format("memory").queryName("means").outputMode("complete")
    writer.trigger(once=True).start(checkpointLocation=str(checkpoint)).awaitTermination()
    return sorted(spark.table("means").collect())


def test_regr_avgx_continues_from_the_moments_of_its_sample(spark, tmp_path):
    checkpoint = shutil.copytree(ROOT / "tests/compat/checkpoint-moments", tmp_path / "checkpoint")
    for n_batches in 3, 4:
        assert advance_means(spark, checkpoint) == sorted(means(spark.range(n_batches * ROWS).toDF("value")).collect())
