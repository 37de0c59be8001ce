"""Reads and writes while a broker denies topics or reports old offsets, as one that restarts does."""

import contextlib
import json
import math
import tempfile
import uuid
from pathlib import Path

import pytest
from kafka_mock import API_VERSIONS, FETCH, LIST_OFFSETS, METADATA, PRODUCE, Outage, mock_broker
from pyspark.sql import SparkSession
from server import connect_server
from support.harness import until
from test_io import fails

PATIENT = {"fetchOffset.numRetries": 1000, "fetchOffset.retryIntervalMs": 10}
HASTY = {"fetchOffset.numRetries": 1, "fetchOffset.retryIntervalMs": 10}
LOST = "Kafka records may have been lost"


@contextlib.contextmanager
def driver(*options, env=None):
    """A session with .warnings(), which returns what its driver has printed."""
    with tempfile.NamedTemporaryFile() as log, connect_server(*options, env=env, stderr=log) as server:
        session = SparkSession.builder.remote(server.url).create()
        session.warnings = Path(log.name).read_text
        yield session
        session.stop()


@pytest.fixture(scope="module")
def local_driver():
    with driver("--master", "local[2]") as session:
        yield session


class Kafka:
    """A broker with a new topic of two partitions, which hold the numbers below 10."""

    def __init__(self, spark, broker):
        self.spark, self.broker = spark, broker
        self.topic = broker.topic(f"t{uuid.uuid4().hex}", 2)
        self.fill(0, 10)

    def write(self, df, **options):
        df.write.format("kafka").options(**self.broker.options | {"topic": self.topic} | options).save()

    def fill(self, start, end, **options):
        numbers = self.spark.range(start, end, 1, 1)
        self.write(numbers.selectExpr("string(id) value", "int(id % 2) partition"), **options)

    def read(self, reader, how="subscribe", **options):
        subscription = json.dumps({self.topic: [0, 1]}) if how == "assign" else self.topic
        return reader.format("kafka").options(**self.broker.options | PATIENT | {how: subscription} | options).load()

    def values(self, how="subscribe", **options):
        return numbers(self.read(self.spark.read, how, **options))

    @contextlib.contextmanager
    def stream(self, how="subscribe", **options):
        records = self.read(self.spark.readStream, how, startingOffsets="earliest", **options)
        query = records.writeStream.format("memory").queryName(self.topic).start()
        try:
            query.processAllAvailable()
            yield query
        finally:
            query.stop()

    def streamed(self, query, n):
        until("the records", lambda: query.exception() or self.spark.table(self.topic).count() >= n)
        query.processAllAvailable()
        return numbers(self.spark.table(self.topic))

    def warnings(self, text):
        return [line for line in self.spark.warnings().splitlines() if text in line and self.topic in line]


def numbers(df):
    return sorted(int(r.value) for r in df.select("value").collect())


@pytest.fixture
def kafka(local_driver):
    with mock_broker() as broker:
        yield Kafka(local_driver, broker)


@pytest.mark.parametrize(
    ("how", "at", "first", "fails_on_loss"),
    [
        ("subscribe", METADATA, 0, False),
        ("subscribePattern", METADATA, 0, False),
        ("assign", METADATA, 1, True),
        ("subscribe", LIST_OFFSETS, 0, True),
        ("subscribe", FETCH, 0, True),
        ("subscribe", FETCH, 0, False),
        ("assign", FETCH, 1, False),
    ],
)
def test_a_batch_outlasts_a_denial(kafka, how, at, first, fails_on_loss):
    kafka.broker.outage = Outage(kafka.topic, 8, at, first)
    assert kafka.values(how, failOnDataLoss=fails_on_loss) == list(range(10))
    assert not kafka.broker.outage
    assert not kafka.warnings(LOST)


def test_a_task_goes_on_in_the_middle_of_its_range(kafka):
    kafka.fill(10, 20)  # the broker returns one batch for each fetch
    broker = kafka.broker
    broker.before[FETCH] = lambda: broker.before.update({FETCH: lambda: setattr(broker, "outage", outage)})
    outage = Outage(kafka.topic, 8, FETCH)
    assert kafka.values("assign", assign=json.dumps({kafka.topic: [0]})) == list(range(0, 20, 2))
    assert outage.replies == 0


def test_a_batch_does_not_trust_one_list_of_topics(kafka):
    other = kafka.broker.topic(f"{kafka.topic}-other", 2)
    kafka.fill(10, 12, topic=other)
    kafka.broker.outage = Outage(other, 1)
    assert kafka.values("subscribePattern", subscribePattern=f"{kafka.topic}.*") == list(range(12))


def test_a_batch_does_not_trust_one_end(kafka):
    kafka.broker.stale_ends = [1] * 6
    assert kafka.values(startingOffsets=json.dumps({kafka.topic: {0: 3, 1: 3}})) == [6, 7, 8, 9]


def test_what_stays_missing_is_reported(kafka):
    with fails("the topic absent: it does not exist"):
        kafka.values(subscribe="absent", **HASTY)
    with fails(f"the partition {kafka.topic}-2: it does not exist"):
        kafka.values("assign", assign=json.dumps({kafka.topic: [2]}), **HASTY)
    assert kafka.values("subscribePattern", subscribePattern=f"{kafka.topic}x", **HASTY) == []
    assert kafka.warnings("No Kafka topic matches")


def test_a_task_that_loses_its_topic_ends(kafka):
    kafka.broker.outage = Outage(kafka.topic, math.inf, FETCH)
    with fails("KAFKA_DATA_LOSS"):
        kafka.values(**HASTY)
    kafka.broker.outage = Outage(kafka.topic, math.inf, FETCH)
    assert kafka.values(failOnDataLoss=False, **HASTY) == []
    assert len(kafka.warnings(LOST)) == 2


def test_a_task_reports_each_of_many_losses(kafka):
    topic = kafka.broker.topic(kafka.topic, 40)
    kafka.write(kafka.spark.range(0, 40, 1, 1).selectExpr("string(id) value", "int(id) partition"))
    kafka.broker.before[FETCH] = lambda: [setattr(log, "start", 1) for log in kafka.broker.topics[topic]]
    assert numbers(kafka.read(kafka.spark.read, failOnDataLoss=False).coalesce(1)) == []
    assert len(kafka.warnings(LOST)) == 40


def test_the_driver_warns_of_what_an_executor_skips(cluster):
    with (
        driver("--master", cluster.url, "--executor-memory", "512m", env=cluster.env) as spark,
        mock_broker() as broker,
    ):
        kafka = Kafka(spark, broker)
        broker.before[FETCH] = lambda: setattr(broker.topics[kafka.topic][0], "start", 3)
        assert kafka.values(failOnDataLoss=False) == [1, 3, 5, 6, 7, 8, 9]
        assert kafka.warnings(f"from 0 to 5 of {kafka.topic}-0 are required, but Kafka has only those from 3 to 5")


@pytest.mark.parametrize(
    ("how", "first", "fails_on_loss"), [("subscribe", 0, True), ("subscribePattern", 0, False), ("assign", 1, False)]
)
def test_a_stream_outlasts_a_denial(kafka, how, first, fails_on_loss):
    with kafka.stream(how, failOnDataLoss=fails_on_loss) as query:
        kafka.broker.outage = Outage(kafka.topic, 8, first=first)
        until("the end of the outage", lambda: query.exception() or not kafka.broker.outage)
        kafka.fill(10, 14)
        assert kafka.streamed(query, 14) == list(range(14))
    assert not kafka.warnings(LOST)


@pytest.mark.parametrize("fails_on_loss", [True, False])
def test_a_stream_outlasts_an_end_that_steps_back(kafka, fails_on_loss):
    with kafka.stream(failOnDataLoss=fails_on_loss) as query:
        kafka.broker.stale_ends = [1] * 6
        until("the stale replies", lambda: query.exception() or not kafka.broker.stale_ends)
        kafka.fill(10, 14)
        assert kafka.streamed(query, 14) == list(range(14))
    assert kafka.warnings("has ended at offset 1 for a while")
    assert not kafka.warnings(LOST)


def test_a_checkpoint_keeps_the_position_in_a_topic_that_is_gone(kafka, tmp_path):
    other = kafka.broker.topic(f"{kafka.topic}-other", 2)

    def run(**options):
        pattern = {"subscribePattern": f"{kafka.topic}.*", "startingOffsets": "earliest"}
        records = kafka.read(kafka.spark.readStream, "subscribePattern", **pattern | HASTY | options)
        writer = records.writeStream.option("checkpointLocation", str(tmp_path / "checkpoint"))
        writer.trigger(availableNow=True).start(str(tmp_path / "out")).awaitTermination()
        return numbers(kafka.spark.read.load(str(tmp_path / "out")))

    assert run() == list(range(10))
    kafka.fill(10, 12, topic=other)
    kafka.broker.outage = Outage(kafka.topic, math.inf)
    with fails("KAFKA_DATA_LOSS"):
        run()
    assert run(failOnDataLoss=False) == list(range(12))
    assert len(kafka.warnings("is gone, after it was read up to offset 5")) == 2
    kafka.broker.outage = None
    kafka.fill(12, 14)
    assert run() == list(range(14))


def test_a_running_stream_goes_on_where_a_topic_has_left(kafka):
    with kafka.stream(failOnDataLoss=False, **HASTY) as query:
        kafka.broker.outage = Outage(kafka.topic, math.inf)
        until("the warnings", lambda: query.exception() or len(kafka.warnings("is gone")) == 2)
        kafka.broker.outage = None
        kafka.fill(10, 14)
        assert kafka.streamed(query, 14) == list(range(14))
    assert kafka.warnings("is back")


def test_a_stream_follows_a_topic_that_is_created_again(kafka):
    with kafka.stream(failOnDataLoss=False, **HASTY) as query:
        kafka.broker.topic(kafka.topic, 2)
        until("the warnings", lambda: query.exception() or len(kafka.warnings("ends before the query's position")) == 2)
        kafka.fill(10, 14)
        assert kafka.streamed(query, 14) == list(range(14))


@pytest.mark.parametrize(("how", "first"), [("subscribePattern", 0), ("subscribe", 1)])
def test_a_start_at_the_end_does_not_trust_one_listing(kafka, tmp_path, how, first):
    kafka.broker.outage = Outage(kafka.topic, math.inf, first=first)
    kafka.broker.lifts_outage_on_reconnect = True
    writer = kafka.read(kafka.spark.readStream, how).writeStream.option("checkpointLocation", str(tmp_path))
    writer.format("noop").trigger(availableNow=True).start().awaitTermination()
    assert json.loads((tmp_path / "sources/0/0").read_text().splitlines()[-1]) == {kafka.topic: {"0": 5, "1": 5}}


def test_a_batch_does_not_trust_one_list_of_partitions(kafka):
    kafka.broker.outage = Outage(kafka.topic, math.inf, first=1)
    kafka.broker.lifts_outage_on_reconnect = True
    assert kafka.values() == list(range(10))


def with_a_second_topic(kafka):
    """Returns the options for both. The second has the numbers from 10 to 19."""
    other = kafka.broker.topic(f"{kafka.topic}-other", 2)
    kafka.fill(10, 20, topic=other)
    return HASTY | {"subscribe": f"{kafka.topic},{other}", "failOnDataLoss": False}


def test_a_batch_goes_on_without_a_topic_that_is_deleted_after_the_listing(kafka):
    options = with_a_second_topic(kafka)
    kafka.broker.outage = Outage(kafka.topic, math.inf, LIST_OFFSETS)
    with fails("KAFKA_DATA_LOSS"):
        kafka.values(**options | {"failOnDataLoss": True})
    kafka.broker.outage = Outage(kafka.topic, math.inf, LIST_OFFSETS)
    assert kafka.values(**options) == list(range(10, 20))
    assert len(kafka.warnings("is gone")) == 2


def test_a_stream_starts_without_a_topic_that_is_deleted_after_the_listing(kafka):
    options = with_a_second_topic(kafka)
    kafka.broker.outage = Outage(kafka.topic, math.inf, LIST_OFFSETS)
    with kafka.stream(**options) as query:
        assert kafka.streamed(query, 10) == list(range(10, 20))
    assert len(kafka.warnings("is gone")) == 2


@pytest.mark.nightly
def test_a_stream_waits_only_once_for_a_deleted_topic(kafka):
    with kafka.stream(**with_a_second_topic(kafka)) as query:
        kafka.broker.outage = Outage(kafka.topic, math.inf, LIST_OFFSETS)
        until("the warnings", lambda: query.exception() or len(kafka.warnings("is gone")) == 2)
        kafka.fill(20, 22, topic=f"{kafka.topic}-other")
        kafka.streamed(query, 22)
        connections = kafka.broker.asked[API_VERSIONS]  # each retry makes one
        for end in range(24, 44, 2):
            kafka.fill(end - 2, end, topic=f"{kafka.topic}-other")
            assert kafka.streamed(query, end) == list(range(end))
        assert kafka.broker.asked[API_VERSIONS] - connections < 10
    assert len(kafka.warnings(LOST)) == 2


def test_available_now_gives_up_the_rest_of_a_deleted_topic(kafka):
    options = with_a_second_topic(kafka) | {"startingOffsets": "earliest", "maxOffsetsPerTrigger": 4}
    kafka.broker.outage = Outage(kafka.topic, math.inf, FETCH)
    writer = kafka.read(kafka.spark.readStream, **options).writeStream.format("memory").queryName(kafka.topic)
    writer.trigger(availableNow=True).start().awaitTermination()
    assert numbers(kafka.spark.table(kafka.topic)) == list(range(10, 20))
    assert len(kafka.warnings("are required")) == 2  # by the tasks of the first micro-batch
    assert len(kafka.warnings("is gone, after it was read up to offset 1")) == 2


def test_a_minimum_does_not_hold_back_the_step_to_a_shorter_log(kafka):
    with kafka.stream(failOnDataLoss=False, minOffsetsPerTrigger=10, **HASTY) as query:
        kafka.broker.topic(kafka.topic, 2)
        until("the warnings", lambda: query.exception() or len(kafka.warnings("ends before the query's position")) == 2)
        kafka.fill(10, 30)
        assert kafka.streamed(query, 30) == list(range(30))


@pytest.mark.parametrize(("at", "first"), [(METADATA, 0), (PRODUCE, 0), (PRODUCE, 1)])
@pytest.mark.nightly(one_in=3)
def test_a_write_outlasts_a_denial(kafka, at, first):
    kafka.broker.outage = Outage(kafka.topic, 3, at, first)
    headers = "array(named_struct('key', 'h', 'value', binary(string(id)))) headers"
    rows = kafka.spark.range(10, 5000, 1, 1).selectExpr("string(id) value", "int(id % 2) partition", headers)
    kafka.write(rows, **{"kafka.batch.size": 2000})
    assert not kafka.broker.outage
    found = kafka.read(kafka.spark.read, includeHeaders=True).where("offset >= 5").orderBy("offset", "partition")
    assert [(int(r.value), int(r.headers[0].value)) for r in found.collect()] == [(i, i) for i in range(10, 5000)]


def test_a_write_to_a_topic_that_stays_missing_fails(kafka):
    with fails("kafka.max.block.ms"):
        kafka.fill(0, 1, topic="absent", **{"kafka.max.block.ms": 1})


def write_long_records(kafka, topic, **options):
    """Returns the largest batch of each topic."""
    rows = kafka.spark.range(0, 4000, 1, 1).selectExpr("lpad(string(id), 200, '0') value", f"{topic} topic")
    rows.write.format("kafka").options(**kafka.broker.options | {"kafka.linger.ms": 10_000} | options).save()
    found = kafka.read(kafka.spark.read, "subscribePattern", subscribePattern="[ab]").orderBy("topic", "offset")
    assert [int(r.value) for r in found.select("value").collect()] == list(range(4000))
    logs = {name: kafka.broker.topics[name][0] for name in "ab"}
    return {name: max(len(data) for _, data in log.batches) for name, log in logs.items() if log.batches}


@pytest.mark.parametrize(
    ("configs", "limit", "options", "expected"),
    [
        ("told", 1 << 30, {}, 850_000),
        ("told", 100_000, {}, 100_000),
        ("told", 5000, {}, 5000),
        ("told", 100_000, {"kafka.batch.size": 30_000}, 30_000),
        ("refused", 100_000, {}, 16384),
        ("unsupported", 100_000, {}, 16384),
        ("unanswered", 100_000, {}, 16384),
    ],
)
@pytest.mark.nightly(one_in=4)
def test_batches_are_as_large_as_is_known_to_fit(local_driver, configs, limit, options, expected):
    with mock_broker() as broker:
        broker.configs = configs
        kafka = Kafka(local_driver, broker)
        broker.limits = {broker.topic(name): limit for name in "ab"}
        assert expected / 2 < write_long_records(kafka, "'a'", **options)["a"] <= expected


def test_batches_shrink_for_a_later_topic(kafka):
    kafka.broker.limits = {kafka.broker.topic("a"): 1 << 20, kafka.broker.topic("b"): 20_000}
    largest = write_long_records(kafka, "if(id < 2000, 'a', 'b')")
    assert largest["b"] <= 20_000 < largest["a"]
