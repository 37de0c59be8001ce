"""The PySpark program of bench_streaming.py, the same for every engine. It prints each figure as a line of JSON.

usage: streaming_jobs.py BROKER DIRECTORY SCALE RUNS STEP…
It fails on a wrong result. Its checkpoints go to DIRECTORY, whose name also starts the names of its own topics.
"""

import contextlib
import ctypes
import hashlib
import json
import os
import random
import statistics
import sys
import time
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from pyspark.sql import DataFrame, SparkSession
from pyspark.sql import functions as F

CORES = 2
PARTITIONS = 4  # of each topic
EVENTS, KEYS, BATCHES = 4_000_000, 1_000_000, 100_000  # at scale 1
EVENTS_PER_BATCH = 1_000_000
RECORDS_PER_S = 100
WARM_UP_S, MEASURE_S, IDLE_S = 20, 10, 10  # at scale 1
DEADLINE_S = 300
EVENT_SCHEMA = (
    "user_id STRING, page_id STRING, campaign INT, ad_type STRING, event_type STRING, event_time TIMESTAMP, ip STRING"
)
EPOCH_S, EVENTS_PER_S = 1767225600, 10_000  # in event time
PERIOD = 9973  # of campaigns and event types, which look random within it
EVENT = f"""to_json(named_struct(
    'user_id', md5(string(id % 100003)),
    'page_id', md5(string(id % 1009)),
    'campaign', (id % {PERIOD}) * id % {PERIOD} % 100,
    'ad_type', elt(int(id % 3) + 1, 'banner', 'modal', 'sponsored-search'),
    'event_type', elt(int((id % {PERIOD}) * (id % {PERIOD}) * id % {PERIOD} % 3) + 1, 'view', 'click', 'purchase'),
    'event_time', timestamp_millis({EPOCH_S}000 + id * 1000 div {EVENTS_PER_S}),
    'ip', concat('10.0.', id % 251, '.', id % 241)))"""


def report(figure: str, value: float) -> None:
    print(json.dumps({"figure": figure, "value": value}), flush=True)


def stat_of(pid: int) -> list[str]:
    """From the third field on."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def engine_processes() -> list[tuple[Path, list[str]]]:
    """The leader of this session and its descendants but this process."""
    stats = {}
    for path in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            stats[int(path.name)] = stat_of(int(path.name))
    family = [os.getsid(0)]
    for parent in family:
        family.extend(pid for pid, fields in stats.items() if int(fields[1]) == parent)
    return [(Path(f"/proc/{pid}"), stats[pid]) for pid in family if pid != os.getpid()]


def cpu_seconds() -> float:
    return sum(int(ticks) for _, fields in engine_processes() for ticks in fields[11:15]) / os.sysconf("SC_CLK_TCK")


@dataclass
class Bench:
    spark: SparkSession
    broker: str
    directory: Path
    scale: float
    runs: int

    def scaled(self, n: int) -> int:
        return max(int(n * self.scale), 1)

    def topic(self, name: str) -> str:
        return f"{self.directory.name}-{name}"

    def kafka(self, reader_or_writer: Any, **options: object) -> Any:
        return reader_or_writer.format("kafka").option("kafka.bootstrap.servers", self.broker).options(**options)

    def fill(self, topic: str, n: int, value: str) -> None:
        """Each partition gets its records in order."""
        rows = self.spark.range(0, n, 1, 1).selectExpr(f"{value} AS value", f"int(id % {PARTITIONS}) AS partition")
        self.kafka(rows.write, topic=topic).save()

    def stream(self, topic: str, **options: object) -> DataFrame:
        return self.kafka(self.spark.readStream, subscribe=topic, startingOffsets="earliest", **options).load()

    def writer(self, rows: DataFrame, name: str) -> Any:
        return rows.writeStream.option("checkpointLocation", str(self.directory / name))

    def kafka_writer(self, rows: DataFrame, name: str) -> Any:
        values = rows.select(F.to_json(F.struct("*")).alias("value"))
        return self.kafka(self.writer(values, name), topic=self.topic(f"{name}-out")).outputMode("update")

    def output(self, name: str, schema: str) -> DataFrame:
        return parsed(self.kafka(self.spark.read, subscribe=self.topic(f"{name}-out")).load(), schema)


def parsed(records: DataFrame, schema: str) -> DataFrame:
    value = F.from_json(F.col("value").cast("string"), schema)
    return records.select(value.alias("v"), F.col("timestamp").alias("appended")).select("v.*", "appended")


def run_to_end(writer: Any) -> Any:
    query = writer.trigger(availableNow=True).start()
    if not query.awaitTermination(DEADLINE_S):
        raise TimeoutError("the query has not ended")
    return query


def verify(what: str, rows: DataFrame, expected: Iterable[tuple[object, ...]]) -> None:
    found, wanted = Counter(tuple(row) for row in rows.collect()), Counter(expected)
    assert wanted
    if found != wanted:
        sys.exit(f"wrong {what}: unexpected {list(found - wanted)[:5]}, missing {list(wanted - found)[:5]}")


# ---- throughput ----


def expected_counts(n: int) -> list[tuple[int, int, int]]:
    """Of EVENT's views, in the windows that the last watermark has closed."""
    views = [r for r in range(PERIOD) if r**3 % PERIOD % 3 == 0]
    last_view = max(n - 1 - (n - 1 - r) % PERIOD for r in views)
    counts: Counter[tuple[int, int]] = Counter()
    for window in range((last_view - 5 * EVENTS_PER_S) // (10 * EVENTS_PER_S)):
        first, end = window * 10 * EVENTS_PER_S, (window + 1) * 10 * EVENTS_PER_S
        for r in views:
            counts[EPOCH_S + window * 10, r**2 % PERIOD % 100] += len(range(first + (r - first) % PERIOD, end, PERIOD))
    return [(*key, count) for key, count in counts.items()]


def events(b: Bench) -> None:
    b.fill("events", b.scaled(EVENTS), EVENT)


def throughput(b: Bench) -> None:
    rows = parsed(b.stream("events", maxOffsetsPerTrigger=EVENTS_PER_BATCH), EVENT_SCHEMA)
    views = rows.where("event_type = 'view'").withWatermark("event_time", "5 seconds")
    counts = views.groupBy(F.window("event_time", "10 seconds"), "campaign").count()
    counts = counts.select(F.unix_seconds("window.start").alias("start"), "campaign", "count")
    times, expected = [], expected_counts(b.scaled(EVENTS))
    for run in range(1 + b.runs):  # the first is a warm-up
        out = str(b.directory / f"counts-{run}")
        began, cpu = time.perf_counter(), cpu_seconds()
        run_to_end(b.writer(counts, f"throughput-{run}").format("parquet").option("path", out))
        times.append((time.perf_counter() - began, cpu_seconds() - cpu))
        verify("windowed counts", b.spark.read.parquet(out), expected)
    seconds, cpu = min(times[1:])
    report("throughput, 1000 events/s", b.scaled(EVENTS) / seconds / 1000)
    report("CPU time of an event, ns", cpu / b.scaled(EVENTS) * 1e9)


# ---- latency ----


def send(b: Bench, topic: str, ids: range) -> None:
    """Single records at random times, so that they do not fall into step with the batches."""
    c, pointer, size = ctypes.CDLL("librdkafka.so.1"), ctypes.c_void_p, ctypes.c_size_t
    c.rd_kafka_conf_new.restype = c.rd_kafka_new.restype = c.rd_kafka_topic_new.restype = pointer
    conf = pointer(c.rd_kafka_conf_new())
    for name, value in {"bootstrap.servers": b.broker, "linger.ms": "0", "socket.nagle.disable": "true"}.items():
        assert not c.rd_kafka_conf_set(conf, name.encode(), value.encode(), None, size(0))
    c.rd_kafka_conf_set(conf, b"log_level", b"0", None, size(0))
    producer = pointer(c.rd_kafka_new(0, conf, None, size(0)))
    handle = pointer(c.rd_kafka_topic_new(producer, topic.encode(), None))
    pauses, copy = random.Random(0), 2
    for i in ids:
        time.sleep(pauses.expovariate(RECORDS_PER_S))
        record = b'{"id":%d}' % i
        assert not c.rd_kafka_produce(handle, i % PARTITIONS, copy, record, size(len(record)), None, size(0), None)
    assert not c.rd_kafka_flush(producer, DEADLINE_S * 1000)
    c.rd_kafka_topic_destroy(handle)
    c.rd_kafka_destroy(producer)


def measure_latency(b: Bench, name: str, has_state: bool) -> None:
    """The broker's clock times both ends: when it appends a record, and when it appends the result."""
    topic = b.topic(name)
    warm_up, measured = (b.scaled(seconds * RECORDS_PER_S) for seconds in (WARM_UP_S, MEASURE_S))
    send(b, topic, range(1))
    rows = parsed(b.stream(topic), "id LONG")
    if has_state:
        windows = rows.withWatermark("appended", "5 seconds").groupBy(F.window("appended", "10 seconds"), "id")
        rows = windows.agg(F.min("appended").alias("appended"))
    query = b.kafka_writer(rows.select("id", F.unix_millis("appended").alias("sent")), name).start()
    query.processAllAvailable()
    send(b, topic, range(1, warm_up + measured))
    query.processAllAvailable()
    query.stop()
    out = b.output(name, "id LONG, sent LONG")
    verify("records", out.select("id"), ((i,) for i in range(warm_up + measured)))
    ms = [r[0] for r in out.where(f"id >= {warm_up}").select(F.unix_millis("appended") - F.col("sent")).collect()]
    kind = "with state" if has_state else "without state"
    report(f"latency {kind}, median, ms", statistics.median(ms))
    report(f"latency {kind}, 99th percentile, ms", statistics.quantiles(ms, n=100)[-1])


def latency(b: Bench) -> None:
    measure_latency(b, "stateless", has_state=False)
    measure_latency(b, "stateful", has_state=True)


def idle(b: Bench) -> None:
    send(b, b.topic("idle"), range(PARTITIONS))
    query = b.kafka_writer(parsed(b.stream(b.topic("idle")), "id LONG").groupBy("id").count(), "idle").start()
    query.processAllAvailable()
    time.sleep(4)
    cpu = cpu_seconds()
    time.sleep(b.scaled(IDLE_S))
    report("idle query, % of a core", (cpu_seconds() - cpu) / b.scaled(IDLE_S) * 100)
    query.stop()


# ---- recovery: `keys` and `recovery` run in different processes ----


def key_counts(b: Bench) -> DataFrame:
    records = b.stream(b.topic("keys"), maxOffsetsPerTrigger=max(b.scaled(KEYS) // 8, 1000))
    return records.groupBy(F.col("value").cast("string").alias("key")).count()


def keys(b: Bench) -> None:
    b.fill(b.topic("keys"), b.scaled(KEYS), "md5(string(id))")
    run_to_end(b.writer(key_counts(b), "keys").format("noop").outputMode("update"))
    b.fill(b.topic("keys"), 500, "md5(string(id))")
    b.fill(b.topic("keys-out"), 1, "'{}'")  # creating a topic is not part of a recovery


def recovery(b: Bench) -> None:
    began = time.perf_counter()
    query = run_to_end(b.kafka_writer(key_counts(b), "keys"))
    seconds = time.perf_counter() - began
    since_boot = time.clock_gettime(time.CLOCK_BOOTTIME)
    launched = int(stat_of(os.getsid(0))[19]) / os.sysconf("SC_CLK_TCK")
    (batch,) = (p for p in query.recentProgress if p.numInputRows)
    assert batch.stateOperators[0].numRowsTotal == b.scaled(KEYS)
    counts = b.output("keys", "key STRING, count LONG").dropna().select("key", "count")
    verify("counts after recovery", counts, ((hashlib.md5(b"%d" % i).hexdigest(), 2) for i in range(500)))
    report("recovery, ms", seconds * 1000)
    report("recovery with the start of the process, ms", (since_boot - launched) * 1000)


# ---- endurance ----


def describe_resources(checkpoint: Path) -> str:
    processes = list(engine_processes())
    memory = sum(int(fields[21]) for _, fields in processes) * os.sysconf("SC_PAGE_SIZE")
    descriptors = sum(len(os.listdir(path / "fd")) for path, _ in processes)
    sizes = []
    for directory, _, names in os.walk(checkpoint):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                sizes.append(Path(directory, name).stat().st_size)
    return f"{memory / 2**20:12.1f}{descriptors:13}{len(sizes):8}{sum(sizes) / 1024:10.0f}"


def endurance(b: Bench) -> None:
    rows = b.spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 100).load()
    windows = rows.withWatermark("timestamp", "5 seconds").groupBy(F.window("timestamp", "10 seconds"), rows.value % 50)
    query = b.writer(windows.count(), "endurance").format("noop").start()
    print(f"{'batch':>8}{'ms a batch':>12}{'keys':>8}{'memory, MiB':>12}{'descriptors':>13}{'files':>8}{'KiB':>10}")
    done, since = 0, time.perf_counter()
    for tenth in range(1, 11):
        while not (progress := query.lastProgress) or progress.batchId < max(b.scaled(BATCHES) * tenth // 10, done + 1):
            assert not query.awaitTermination(1)
        ms = (time.perf_counter() - since) * 1000 / (progress.batchId - done)
        done, since = progress.batchId, time.perf_counter()
        resources = describe_resources(b.directory / "endurance")
        print(f"{done:8}{ms:12.2f}{progress.stateOperators[0].numRowsTotal:8}{resources}", flush=True)
    query.stop()


STEPS = {step.__name__: step for step in (events, throughput, latency, idle, keys, recovery, endurance)}


def main(broker: str, directory: str, scale: str, runs: str, *steps: str) -> None:
    settings: dict[str, Any] = {"spark.sql.shuffle.partitions": CORES, "spark.sql.session.timeZone": "UTC"}
    spark = SparkSession.builder.config(map=settings).getOrCreate()
    for step in steps:
        STEPS[step](Bench(spark, broker, Path(directory), float(scale), int(runs)))
    spark.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
