#!/usr/bin/env python3
"""Kafka against a real broker, and against Spark's connector. The arguments name cases; without any, all run."""

import contextlib
import ctypes
import json
import sys
import tempfile
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import kafka_broker
import pyspark
import real_spark
from kafka_broker import PASSWORD, PLAIN, SCRAM, USER
from py4j.java_gateway import JavaMember
from pyspark.errors import PySparkException
from pyspark.sql.connect.session import SparkSession
from servers import ROOT, until

sys.path.insert(0, str(ROOT / "tests/python"))
from server import connect_server

SERIALIZER = "org.apache.kafka.common.serialization.StringSerializer"


class Fixture:
    """.ours and .theirs are the sessions; the JVM of the latter also administers the broker."""

    def __init__(self, broker, address, ours, theirs, directory):
        self.broker, self.ours, self.theirs, self.directory = broker, ours, theirs, directory
        self.options = {"kafka.bootstrap.servers": address}
        self.kafka = theirs._jvm.org.apache.kafka
        self.client = {"bootstrap.servers": address}
        self.admin = self.kafka.clients.admin.AdminClient.create(self.client)

    def topic(self, name, partitions=1, **settings):
        optional = self.theirs._jvm.java.util.Optional
        topic = self.kafka.clients.admin.NewTopic(name, optional.of(partitions), optional.empty())
        self.admin.createTopics([topic.configs({k.replace("_", "."): v for k, v in settings.items()})]).all().get()
        self.await_partitions(name, partitions)
        return name

    def await_partitions(self, topic, n):
        last = json.dumps({topic: [n - 1]})
        until("the partitions", lambda: not failure(lambda: self.read(self.ours.read, assign=last).count()))

    def producer(self, **settings):
        serializers = {"key.serializer": SERIALIZER, "value.serializer": SERIALIZER}
        return self.kafka.clients.producer.KafkaProducer(self.client | serializers | settings)

    def send(self, producer, topic, key, value):
        producer.send(self.kafka.clients.producer.ProducerRecord(topic, key, value)).get()

    def write(self, df, topic, **options):
        df.write.format("kafka").options(**self.options | options, topic=topic).save()

    def fill(self, topic, start, end, partition="id % 2", **options):
        numbers = self.ours.range(start, end, 1, 1)
        self.write(numbers.selectExpr("string(id) value", f"int({partition}) partition"), topic, **options)

    def read(self, reader, **options):
        return reader.format("kafka").options(**self.options | options).load()

    def same(self, **options):
        """The rows that both engines read."""
        ours, theirs = (self.read(s.read, **options).orderBy("topic", "partition", "offset") for s in self.engines())
        assert ours.schema == theirs.schema
        rows = ours.collect()
        assert rows == theirs.collect()
        return rows

    def engines(self):
        return self.ours, self.theirs

    def copier(self, session, source, target, **options):
        subscription = {} if {"subscribePattern", "assign"} & options.keys() else {"subscribe": source}
        records = self.read(session.readStream, **subscription | {"startingOffsets": "earliest"} | options)
        writer = records.select("value").writeStream.format("kafka").options(**self.options, topic=target)
        return writer.option("checkpointLocation", str(self.directory / target))

    def copy(self, session, source, target, **options):
        """Returns the offsets that the batches with rows have ended at."""
        query = self.copier(session, source, target, **options).trigger(availableNow=True).start()
        query.awaitTermination()
        reports = [json.loads(p.json) for p in query.recentProgress if p["numInputRows"]]
        ends = [report["sources"][0]["endOffset"] for report in reports]
        return [json.loads(end) if isinstance(end, str) else end for end in ends]

    def values(self, topic, **options):
        return sorted(int(r.value) for r in self.read(self.ours.read, subscribe=topic, **options).collect())


def failure(action):
    try:
        action()
    except PySparkException as e:
        return str(e)
    return ""


def records_and_partitioner_are_sparks(f):
    headers = "if(id % 3 = 0, NULL, array(named_struct('key', 'h', 'value', binary(nullif(string(id), '4')))))"
    columns = ["repeat(string(id), id % 5) key", "nullif(string(id), '7') value", f"{headers} headers"]
    found = []
    for name, session in zip(("by-us", "by-spark"), f.engines(), strict=True):
        f.write(session.range(0, 200, 1, 1).selectExpr(*columns), f.topic(name, 5))
        rows = f.same(subscribe=name, includeHeaders=True)
        found.append([(r.partition, r.offset, r.key, r.value, r.headers) for r in rows])
    assert len(found[0]) == 200
    assert found[0] == found[1]


def compression_and_many_records(f):
    topic = f.topic("large", 2)
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        f.write(f.ours.range(200_000).selectExpr("string(id) value"), topic, **{"kafka.compression.type": codec})
    totals = f.read(f.ours.read, subscribe=topic).selectExpr("count(*)", "sum(bigint(string(value)))").first()
    assert tuple(totals) == (1_000_000, 5 * sum(range(200_000)))


def records_of_changing_sizes(f):
    """Fetches first grow for the long records, and then shrink for the short, compressed ones."""
    topic = f.topic("sizes")
    f.write(f.ours.range(0, 100_000, 1, 1).selectExpr("rpad(string(id), 500) value"), topic)
    f.fill(topic, 100_000, 3_000_000, "0", **{"kafka.compression.type": "zstd"})
    records = f.read(f.ours.read, subscribe=topic)
    totals = records.selectExpr("count(*)", "count(DISTINCT offset)", "count_if(bigint(string(value)) = offset)")
    assert tuple(totals.first()) == (3_000_000,) * 3


def timestamps(f):
    topic = f.topic("times", 2)
    for start in (0, 10, 20):
        f.fill(topic, start, start + 10)
    times = f.read(f.ours.read, subscribe=topic).where("offset IN (5, 10)").groupBy("offset").agg({"timestamp": "min"})
    start, end = sorted(r[0] for r in times.selectExpr("unix_millis(`min(timestamp)`)").collect())
    assert len(f.same(subscribe=topic, startingTimestamp=start, endingTimestamp=end)) == 10
    late = {"subscribe": topic, "startingOffsetsByTimestamp": json.dumps({topic: {0: end, 1: end + 10**9}})}
    assert len(f.same(**late, startingOffsetsByTimestampStrategy="latest")) == 5
    assert "is after the last record of times-1" in failure(f.read(f.ours.read, **late).count)


def gaps_of_transactions(f):
    topic, producer = f.topic("transactions"), f.producer(**{"transactional.id": "t"})
    producer.initTransactions()
    for i in range(6):
        producer.beginTransaction()
        f.send(producer, topic, "k", str(i))
        producer.abortTransaction() if i % 2 else producer.commitTransaction()
    producer.close()
    committed = {"kafka.isolation.level": "read_committed"}
    until("the last marker", lambda: not failure(lambda: f.values(topic, endingOffsets='{"transactions":{"0":12}}')))
    assert len(f.same(subscribe=topic)) == 6
    assert len(f.same(subscribe=topic, **committed)) == 3
    f.copy(f.ours, topic, f.topic("committed"), maxOffsetsPerTrigger=1, **committed)
    assert f.values("committed") == [0, 2, 4]


def gaps_of_compaction(f):
    topic = f.topic("compacted", cleanup_policy="compact", segment_ms="1", min_cleanable_dirty_ratio="0")
    producer = f.producer()
    for i in range(20):
        f.send(producer, topic, str(i if i % 5 == 0 else -1), str(i))
    producer.close()
    until("the compaction", lambda: len(f.values(topic)) <= 6, 0.5)
    f.copy(f.ours, topic, f.topic("compacted-copy"), maxOffsetsPerTrigger=3)
    assert {0, 5, 10, 15, 19} <= set(f.values("compacted-copy")) <= {0, 5, 10, 15, 17, 18, 19}


def batches_are_sparks(f):
    topic = f.topic("uneven", 3)
    f.fill(topic, 0, 100, "if(id < 70, 0, if(id < 98, 1, 2))")
    ours = f.copy(f.ours, topic, f.topic("uneven-ours"), maxOffsetsPerTrigger=23)
    assert len(ours) > 4
    assert ours == f.copy(f.theirs, topic, f.topic("uneven-theirs"), maxOffsetsPerTrigger=23)
    assert len({(f.directory / f"uneven-{who}/sources/0/0").read_bytes() for who in ("ours", "theirs")}) == 1


def engines_take_turns_on_a_checkpoint(f):
    source, target = f.topic("turns", 2), f.topic("turns-copy")
    for i, session in enumerate((f.theirs, f.ours, f.theirs, f.ours)):
        f.fill(source, i * 10, i * 10 + 10)
        f.copy(session, source, target)
    assert f.values(target) == list(range(40))


def new_partitions_and_a_killed_broker(f):
    source, target = f.topic("growing", 2), f.topic("growing-copy")
    query = f.copier(f.ours, source, target).start()
    f.fill(source, 0, 10)
    query.processAllAvailable()
    f.admin.createPartitions({source: f.kafka.clients.admin.NewPartitions.increaseTo(3)}).all().get()
    f.await_partitions(source, 3)
    f.fill(source, 10, 20, "id % 3")
    query.processAllAvailable()
    f.broker.kill()
    f.broker.start()
    f.fill(source, 20, 30, "id % 3")
    query.processAllAvailable()
    query.stop()
    assert f.values(target) == list(range(30))


class Traffic:
    """Writes the next numbers and reads all of them back in batch queries, over and over."""

    def __init__(self, f, topic):
        self.f, self.topic, self.written, self.is_over = f, topic, 0, threading.Event()

    def run(self):
        while not self.is_over.wait(0.1):
            self.f.fill(self.topic, self.written, self.written + 60, "id % 6")
            self.written += 60
            for how in ("subscribe", "subscribePattern"):
                df = self.f.read(self.f.ours.read, **{how: self.topic}, failOnDataLoss=how == "subscribe")
                assert sorted(int(r.value) for r in df.select("value").collect()) == list(range(self.written))


def restart_in_turn(f, nodes, topics, await_traffic):
    def is_replicated():
        described = f.admin.describeTopics(topics).allTopicNames().get().values()
        return all(len(p.isr()) == 3 for topic in described for p in topic.partitions())

    for node, is_orderly in zip([*nodes, nodes[0]], (True, True, True, False), strict=True):
        node.stop(is_orderly)
        await_traffic()
        node.start()
        node.wait()
        until("the replicas to catch up", is_replicated, 0.5)
        await_traffic()


def a_rolling_restart(single):
    """Each of three brokers is shut down and started in turn, and then one is killed."""
    with kafka_broker.cluster() as nodes, contextlib.ExitStack() as stack:
        address = ",".join(f"127.0.0.1:{node.port}" for node in nodes)
        f = Fixture(None, address, *single.engines(), single.directory)
        stack.callback(f.admin.close)
        source = f.topic("rolling", 6)
        subscriptions = {"subscribe": source, "subscribePattern": source, "assign": json.dumps({source: [*range(6)]})}
        queries = {}
        for how, fails in (("subscribe", True), ("subscribe", False), ("subscribePattern", False), ("assign", True)):
            target = f.topic(f"rolled-{how}-{fails}", 3)
            options = {how: subscriptions[how], "failOnDataLoss": fails}
            queries[target] = f.copier(f.ours, source, target, **options).start()
            stack.callback(queries[target].stop)
        traffic = Traffic(f, source)
        running = stack.enter_context(ThreadPoolExecutor()).submit(traffic.run)
        stack.callback(traffic.is_over.set)

        def await_traffic():
            goal = traffic.written + 180
            until("more records", lambda: running.result() if running.done() else traffic.written >= goal)

        restart_in_turn(f, nodes, [source, *queries], await_traffic)
        traffic.is_over.set()
        running.result()
        for target, query in queries.items():
            query.processAllAvailable()
            assert f.values(target) == list(range(traffic.written)), target


def dropped_records(f):
    source, target = f.topic("dropping"), f.topic("dropping-copy")
    f.fill(source, 0, 5, "0")
    f.copy(f.ours, source, target)
    f.fill(source, 5, 20, "0")
    records = f.kafka.clients.admin.RecordsToDelete  # Py4J overlooks a static method that has a namesake
    before = JavaMember("beforeOffset", records, f"z:{records._fqn}", records._gateway_client)(15)
    f.admin.deleteRecords({f.kafka.common.TopicPartition(source, 0): before}).all().get()
    assert "from offset 5 to 15" in failure(lambda: f.copy(f.ours, source, target))
    assert "KAFKA_DATA_LOSS" in failure(lambda: f.values(source, startingOffsets='{"dropping":{"0":3}}'))
    (f.directory / target / "commits/0").unlink()  # the batch runs again, and its executor finds the loss
    assert "KAFKA_DATA_LOSS" in failure(lambda: f.copy(f.ours, source, target))
    f.copy(f.ours, source, target, failOnDataLoss=False)
    assert f.values(target) == [*range(5), *range(15, 20)]
    assert "does not exist" in failure(lambda: f.values("absent", **{"fetchOffset.numRetries": 1}))


def refused_records(f):
    topic = f.topic("small", max_message_bytes="1000")
    large = f.ours.range(3).selectExpr("repeat('x', 5000) value")
    assert "too large" in failure(lambda: f.write(large, topic))
    assert "nknown partition" in failure(lambda: f.fill(topic, 0, 1, "7", **{"kafka.max.block.ms": 1000}))
    assert f.values(topic) == []
    modest = f.topic("modest", max_message_bytes=str(256 << 10))
    f.write(f.ours.range(0, 5000, 1, 1).selectExpr("lpad(string(id), 1000, '0') value"), modest)
    assert f.values(modest) == list(range(5000))
    f.write(f.ours.range(0, 5000, 1, 1).selectExpr("string(id) value"), topic)
    assert f.values(topic) == list(range(5000))


def a_deleted_topic(f):
    kept, deleted, target = f.topic("kept", 2), f.topic("deleted", 2), f.topic("kept-copy")
    options = {"subscribe": f"{kept},{deleted}", "failOnDataLoss": False, "fetchOffset.numRetries": 2}
    f.fill(deleted, 0, 10)
    query = f.copier(f.ours, kept, target, **options).start()
    query.processAllAvailable()
    f.admin.deleteTopics([deleted]).all().get()
    for start in range(10, 50, 10):
        f.fill(kept, start, start + 10)
        query.processAllAvailable()
    query.stop()
    assert f.values(target) == list(range(50))


def tls_and_sasl(f):
    topic, root = f.topic("secure"), f.broker.root

    def options(protocol, **more):
        more |= {"bootstrap_servers": f.broker.addresses[protocol], "security_protocol": protocol}
        return {f"kafka.{key.replace('_', '.')}": str(value) for key, value in more.items()}

    def login(mechanism, module, password=PASSWORD):
        return {"sasl_mechanism": mechanism, "sasl_jaas_config": f"{module} username='{USER}' password=\"{password}\";"}

    trust = {"ssl_truststore_type": "PEM", "ssl_truststore_location": root / "cert.pem"}
    certificate, key = (root / "cert.pem").read_text(), (root / "key.pem").read_text()
    chain, client_key = (root / "chain.pem").read_text(), (root / "client-key.pem").read_text()
    pkcs12 = {"ssl_keystore_type": "PKCS12", "ssl_keystore_password": PASSWORD}
    inline = {"ssl_truststore_certificates": certificate, "ssl_keystore_certificate_chain": certificate}
    good = [
        options("SASL_PLAINTEXT", **login("PLAIN", PLAIN)),
        options("SASL_SSL", **trust, **login("PLAIN", PLAIN)),
        options("SSL", **trust, ssl_keystore_type="PEM", ssl_keystore_location=root / "both.pem"),
        options("SSL", **trust, **pkcs12, ssl_keystore_location=root / "both.p12"),
        options("SSL", **inline, ssl_keystore_key=key),
        options("SSL", **trust, **pkcs12, ssl_keystore_location=root / "chain.p12", ssl_enabled_protocols="TLSv1.3"),
        options("SSL", **trust, ssl_keystore_certificate_chain=chain, ssl_keystore_key=client_key),
        options("SASL_SSL", **trust, **login("PLAIN", PLAIN), ssl_protocol="TLSv1.2"),
        options("SASL_SSL", **trust, **login("PLAIN", PLAIN), ssl_enabled_protocols="TLSv1.2,TLSv1.3"),
    ]
    for i, settings in enumerate(good):
        f.write(f.ours.sql(f"SELECT '{i}' value"), topic, **settings)
        assert f.values(topic, **settings) == list(range(i + 1))
        assert PASSWORD not in f.read(f.ours.read, subscribe=topic, **settings)._explain_string(extended=True)
    scram = failure(lambda: f.values(topic, **options("SASL_SSL", **trust, **login("SCRAM-SHA-512", SCRAM))))
    is_recent = ctypes.CDLL("librdkafka.so.1").rd_kafka_version() >= 0x020601FF
    assert not scram if is_recent else "requires librdkafka 2.6.1" in scram, scram
    refused = failure(lambda: f.values(topic, **options("SASL_PLAINTEXT", **login("PLAIN", PLAIN, "hunter3"))))
    assert "uthentication" in refused
    assert "hunter3" not in refused
    assert "certificate verify failed" in failure(
        lambda: f.values(topic, **options("SASL_SSL", **login("PLAIN", PLAIN)))
    )
    only_newest = {"kafka.ssl.enabled.protocols": "TLSv1.3", "kafka.default.api.timeout.ms": 3000}
    refused = failure(lambda: f.values(topic, **good[1] | only_newest))  # this listener has only TLS 1.2
    assert "cannot list the partitions" in refused, refused
    wrong_password = good[3] | {"kafka.ssl.keystore.password": "hunter3"}
    assert "kafka.ssl.keystore.password" in failure(lambda: f.values(topic, **wrong_password))
    by_address = good[1] | {"kafka.bootstrap.servers": f"127.0.0.1:{f.broker.ports['SASL_SSL']}"}
    assert "certificate verify failed" in failure(lambda: f.values(topic, **by_address))
    assert f.values(topic, **by_address | {"kafka.ssl.endpoint.identification.algorithm": ""})


CASES = [records_and_partitioner_are_sparks, compression_and_many_records, timestamps, tls_and_sasl]
CASES += [records_of_changing_sizes]
CASES += [gaps_of_transactions, gaps_of_compaction, batches_are_sparks, engines_take_turns_on_a_checkpoint]
CASES += [dropped_records, refused_records, a_deleted_topic, new_partitions_and_a_killed_broker, a_rolling_restart]


def run(case, fixture):
    try:
        case(fixture)
    except Exception:
        traceback.print_exc(limit=4)
        print(f"not ok {case.__name__}", flush=True)
        return False
    print(f"ok {case.__name__}", flush=True)
    return True


def main():
    classes = kafka_broker.spark_connector(pyspark.__version__)
    with (
        tempfile.TemporaryDirectory() as directory,
        kafka_broker.broker() as broker,
        connect_server("--master", "local[2]") as server,
        real_spark.start(directory, {"spark.driver.extraClassPath": classes}) as theirs,
    ):
        ours = SparkSession.builder.remote(server.url).create()
        fixture = Fixture(broker, broker.addresses["PLAINTEXT"], ours, theirs, Path(directory))
        results = [run(case, fixture) for case in CASES if case.__name__ in sys.argv[1:] or not sys.argv[1:]]
        ours.stop()
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
