"""Kafka against the mock cluster that is built into librdkafka. tests/external/check_kafka.py uses a real broker."""

import contextlib
import ctypes
import json
import time
import uuid

import pytest
from pyspark.errors import PySparkException
from support.harness import until
from test_io import fails, rows

HEADERS = "array<struct<key:string,value:binary>>"
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required "
SASL = {"kafka.security.protocol": "SASL_PLAINTEXT", "kafka.sasl.mechanism": "PLAIN"}
TLS = {"kafka.security.protocol": "SSL"}
PRODUCE_REQUEST, INVALID_RECORD = 0, 87


class Broker:
    def __init__(self):
        self.lib = lib = ctypes.CDLL("librdkafka.so.1")
        lib.rd_kafka_new.restype = lib.rd_kafka_mock_cluster_new.restype = ctypes.c_void_p
        lib.rd_kafka_mock_cluster_bootstraps.restype = ctypes.c_char_p
        self.handle = ctypes.c_void_p(lib.rd_kafka_new(0, None, None, ctypes.c_size_t(0)))
        self.cluster = ctypes.c_void_p(lib.rd_kafka_mock_cluster_new(self.handle, 1))
        self.options = {"kafka.bootstrap.servers": lib.rd_kafka_mock_cluster_bootstraps(self.cluster).decode()}

    def close(self):
        self.lib.rd_kafka_mock_cluster_destroy(self.cluster)
        self.lib.rd_kafka_destroy(self.handle)

    def topic(self, partitions=2, prefix="t"):
        name = f"{prefix}-{uuid.uuid4().hex}"
        assert self.lib.rd_kafka_mock_topic_create(self.cluster, name.encode(), partitions, 1) == 0
        return name

    @contextlib.contextmanager
    def refusing_writes(self):
        errors = (ctypes.c_int * 100)(*[INVALID_RECORD] * 100)  # enough for every attempt of a task
        self.lib.rd_kafka_mock_push_request_errors_array(self.cluster, PRODUCE_REQUEST, ctypes.c_size_t(100), errors)
        try:
            yield
        finally:
            self.lib.rd_kafka_mock_clear_request_errors(self.cluster, PRODUCE_REQUEST)

    def write(self, df, **options):
        df.write.format("kafka").options(**self.options | options).save()

    def fill(self, spark, topic, start, end, partitions=2):
        """Offset i of partition p gets the number i * partitions + p."""
        numbers = spark.range(start, end, 1, 1).selectExpr("string(id) value", f"int(id % {partitions}) partition")
        self.write(numbers, topic=topic)

    def read(self, reader, **options):
        return reader.format("kafka").options(**self.options | options).load()

    def copy(self, spark, checkpoint, target, **options):
        """Runs a query from Kafka to Kafka over what is there now, and returns the sizes of its batches."""
        records = self.read(spark.readStream, **{"startingOffsets": "earliest"} | options).select("value")
        writer = records.writeStream.format("kafka").options(**self.options, topic=target)
        query = writer.option("checkpointLocation", str(checkpoint)).trigger(availableNow=True).start()
        query.awaitTermination()
        return [p["numInputRows"] for p in query.recentProgress if p["numInputRows"]]


@pytest.fixture(scope="module")
def broker():
    running = Broker()
    yield running
    running.close()


def values(df):
    return sorted(int(r.value) for r in df.select("value").collect())


def test_records_keep_nulls_empty_strings_and_headers(spark, broker):
    topic = broker.topic(1)
    data = [(b"k", b"v" * 100, [("a", b"1"), ("a", None), ("", b"")]), (None, b"", None), (b"", None, None)]
    broker.write(spark.createDataFrame(data, f"key binary, value binary, headers {HEADERS}").coalesce(1), topic=topic)
    df = broker.read(spark.read, subscribe=topic, includeHeaders=True)
    assert df.schema.simpleString() == (
        "struct<key:binary,value:binary,topic:string,partition:int,offset:bigint,timestamp:timestamp,"
        f"timestampType:int,headers:{HEADERS}>"
    )
    found = df.orderBy("offset").select("key", "value", "headers").collect()
    assert [(r.key, r.value, r.headers and list(map(tuple, r.headers))) for r in found] == data


def test_subscriptions_offsets_and_filters(anywhere, broker):
    prefix = uuid.uuid4().hex
    first, second, other = broker.topic(prefix=prefix), broker.topic(prefix=prefix), broker.topic(prefix=f"x{prefix}")
    for topic in (first, second, other):
        broker.fill(anywhere, topic, 0, 10)
    assert broker.read(anywhere.read, subscribePattern=f"{prefix}-.*").count() == 20
    assert values(broker.read(anywhere.read, assign=json.dumps({first: [1]}))) == [1, 3, 5, 7, 9]
    start, end = json.dumps({first: {0: 2, 1: -2}}), json.dumps({first: {0: -1, 1: 2}})
    df = broker.read(anywhere.read, subscribe=first, startingOffsets=start, endingOffsets=end, minPartitions=4)
    assert values(df) == [1, 3, 4, 6, 8]
    assert rows(df.where("partition = 0 AND offset > 2").select("topic", "offset")) == [(first, 3), (first, 4)]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"assign": "{}"}, "only one of them"),
        ({"startingOffsets": "latest"}, "cannot be the latest offset"),
        ({"startingOffsets": '{"t":[1]}'}, "must be earliest, latest or JSON"),
        ({"kafka.auto.offset.reset": "earliest"}, "use startingOffsets"),
        ({"kafka.ssl.truststore.location": "trust.jks"}, "must be PEM"),
        ({"kafka.ssl.keystore.password": "hunter2"}, "kafka.ssl.keystore.password"),
        ({"kafka.sasl.jaas.config": PLAIN + 'username="u" password="hunter2";'}, "kafka.security.protocol"),
        (SASL | {"kafka.sasl.jaas.config": PLAIN + 'username="u" password="hunter2;'}, "must have the form"),
        (SASL | {"kafka.sasl.mechanism": "GSSAPI"}, "UNSUPPORTED_FEATURE"),
        ({"kafka.ssl.enabled.protocols": "TLSv1.3"}, "requires kafka.security.protocol"),
        (TLS | {"kafka.ssl.enabled.protocols": "TLSv1.1"}, "kafka.ssl.enabled.protocols"),
        (TLS | {"kafka.ssl.enabled.protocols": "TLSv1.3", "kafka.ssl.protocol": "TLSv1.2"}, "kafka.ssl.protocol"),
        (TLS | {"kafka.ssl.protocol": "SSLv3"}, "must be TLS, TLSv1.2 or TLSv1.3"),
        ({"kafka.request.timeout.ms": "hunter2"}, "kafka.request.timeout.ms"),
        ({"kafka.isolation.level": "hunter2"}, "isolation.level"),
    ],
)
def test_invalid_options_are_named_without_their_values(spark, broker, options, message):
    with pytest.raises(PySparkException) as caught:
        broker.read(spark.read, subscribe="t", **options).collect()
    assert message in str(caught.value)
    assert "hunter2" not in str(caught.value)


@pytest.mark.parametrize(
    "properties",
    [
        {"reconnect.backoff.ms": 5000, "fetch.max.bytes": 524288, "connections.max.idle.ms": -1},
        {"request.timeout.ms": 1200000, "fetch.max.bytes": 2**31 - 1, "max.partition.fetch.bytes": 2**31 - 1},
        {"metadata.max.age.ms": 2**63 - 1, "max.request.size": 2**31 - 1, "buffer.memory": 2**63 - 1},
        {"fetch.min.bytes": 0, "batch.size": 0, "retry.backoff.ms": 0, "reconnect.backoff.max.ms": 10},
    ],
)
def test_numbers_that_java_takes_are_accepted(spark, broker, properties):
    topic, options = broker.topic(), {f"kafka.{name}": value for name, value in properties.items()}
    broker.write(spark.sql("SELECT '7' value"), topic=topic, **options)
    assert values(broker.read(spark.read, subscribe=topic, **options)) == [7]


def test_failed_writes(spark, broker):
    topic = broker.topic()
    with fails("requires a column named value"):
        broker.write(spark.range(1), topic=topic)
    with fails("the column value must have the type STRING or BINARY"):
        broker.write(spark.sql("SELECT 1 value"), topic=topic)
    with fails("its topic is null"):
        broker.write(spark.sql("SELECT 'v' value, string(NULL) topic"))
    with broker.refusing_writes(), fails("Broker failed to validate record"):
        broker.write(spark.sql("SELECT 'v' value"), topic=topic)


def test_a_stream_resumes_from_its_checkpoint(anywhere, broker, tmp_path):
    source, target = broker.topic(), broker.topic()
    broker.fill(anywhere, source, 0, 10)
    assert broker.copy(anywhere, tmp_path, target, subscribe=source, maxOffsetsPerTrigger=4) == [4, 4, 2]
    assert (tmp_path / "sources/0/0").read_text() == f'\0v1\n{{"{source}":{{"0":0,"1":0}}}}'
    assert (tmp_path / "offsets/2").read_text().splitlines()[-1] == f'{{"{source}":{{"0":5,"1":5}}}}'
    broker.fill(anywhere, source, 10, 13)
    assert broker.copy(anywhere, tmp_path, target, subscribe=source) == [3]
    assert values(broker.read(anywhere.read, subscribe=target)) == list(range(13))


def test_an_idle_stream_wakes_for_new_records(spark, broker):
    topic = broker.topic()
    records = broker.read(spark.readStream, subscribe=topic, startingOffsets="earliest")
    query = records.writeStream.format("memory").queryName("woken").start()
    try:
        # The result is the same without the pauses, in which it starts to watch, and idle consumers stop fetching.
        for end, pause_s in ((1, 0.7), (2, 0), (3, 3.1)):
            query.processAllAvailable()
            time.sleep(pause_s)
            broker.fill(spark, topic, end - 1, end)
            until("the record", lambda end=end: spark.table("woken").count() == end)
    finally:
        query.stop()
    assert values(spark.table("woken")) == [0, 1, 2]


def test_a_partition_that_is_gone_is_a_loss(spark, broker, tmp_path):
    first, second, target = broker.topic(), broker.topic(), broker.topic()
    broker.fill(spark, second, 0, 4)
    assert broker.copy(spark, tmp_path, target, subscribe=first) == []
    with fails("KAFKA_DATA_LOSS"):
        broker.copy(spark, tmp_path, target, subscribe=second)
    assert broker.copy(spark, tmp_path, target, subscribe=second, failOnDataLoss=False) == [4]
