"""Two stateful streams in a row: inbox -> without duplicates -> events -> counts by window -> totals.

Each round adds files to the inbox, of which each becomes one batch of either query. The tables then lose their old rows
and get the maintenance that a streamed table needs, so that their size stays the same while their histories grow.
"""

from engine import engine, expect, open_session
from pyspark.sql import functions as F
from usage import measure

BATCHES = 10_000
BATCHES_PER_ROUND = 100
ROWS_PER_FILE = 20
SECONDS_PER_ROUND = 60
BATCHES_PER_SNAPSHOT = 10  # of a small state; only a snapshot purges the old deltas
OPEN_WINDOWS = 3  # the watermark's delay, and the round that it lags behind
SETTINGS = {
    "spark.sql.shuffle.partitions": 1,  # one file for each batch
    "spark.sql.streaming.noDataMicroBatches.enabled": "false",
}


class Delta:
    prefix = ""
    properties = "'delta.deletedFileRetentionDuration' = 'interval 0 seconds'"
    read_options = (("maxFilesPerTrigger", 1), ("skipChangeCommits", True))

    @staticmethod
    def maintain(spark, name):
        """No VACUUM: it reads every commit of the log by design, and would hide the cost of the batches."""
        spark.sql(f"OPTIMIZE {name}")


class Iceberg:
    prefix = "lake.db."
    properties = "'write.metadata.delete-after-commit.enabled' = 'true'"
    read_options = (
        ("streaming-max-files-per-micro-batch", 1),
        ("streaming-skip-delete-snapshots", True),
        ("streaming-skip-overwrite-snapshots", True),
    )

    @staticmethod
    def maintain(spark, name):
        spark.sql(f"CALL lake.system.rewrite_data_files('db.{name}')")
        spark.sql(f"CALL lake.system.expire_snapshots('db.{name}', older_than => now(), retain_last => 10)")


def start(spark, kind, checkpoints):
    def read(name):
        rows = spark.readStream.options(**dict(kind.read_options)).table(kind.prefix + name)
        return rows.withWatermark("time", "2 minutes")

    def write(rows, name):
        return rows.writeStream.option("checkpointLocation", str(checkpoints / name)).toTable(kind.prefix + name)

    counts = read("events").groupBy(F.window("time", f"{SECONDS_PER_ROUND} seconds")).agg(F.count("id").alias("id"))
    return [
        write(read("inbox").dropDuplicatesWithinWatermark(["id"]), "events"),
        write(counts.select("id", F.col("window.start").alias("time")), "totals"),
    ]


def feed(spark, kind, number):
    """Each file has each of its rows twice."""
    rows = 2 * ROWS_PER_FILE * BATCHES_PER_ROUND
    numbers = spark.range(number * rows, (number + 1) * rows, 1, BATCHES_PER_ROUND)
    frame = numbers.selectExpr("id div 2 AS id", f"timestamp_seconds({(number + 1) * SECONDS_PER_ROUND}) AS time")
    frame.repartition(BATCHES_PER_ROUND, "id").writeTo(kind.prefix + "inbox").append()


def check(spark, kind, rounds):
    per_round = ROWS_PER_FILE * BATCHES_PER_ROUND
    ids = range(max(rounds - 2, 0) * per_round, rounds * per_round)
    expect(spark.sql(f"SELECT count(*), sum(id) FROM {kind.prefix}events"), (len(ids), sum(ids)))
    closed = [(per_round, (number + 1) * SECONDS_PER_ROUND) for number in range(rounds - OPEN_WINDOWS)]
    expect(spark.sql(f"SELECT id, unix_seconds(time) FROM {kind.prefix}totals"), *closed)


def streams(share, parts, table_format):
    kind = {"delta": Delta, "iceberg": Iceberg}[table_format]
    names = ("inbox", "events", "totals")
    rounds_per_part = max(1, round(BATCHES * share / parts / BATCHES_PER_ROUND))
    with engine("local[2]", rounds_per_part * BATCHES_PER_ROUND, SETTINGS) as server, open_session(server) as spark:
        checkpoints = server.directory / "checkpoints"
        for name in names:
            definition = f"(id LONG, time TIMESTAMP) USING {table_format} TBLPROPERTIES ({kind.properties})"
            spark.sql(f"CREATE TABLE {kind.prefix}{name} {definition}")
        queries = start(spark, kind, checkpoints)
        yield {"server": measure(server, 0, 0, [server.scratch, checkpoints])}
        for rounds in range(1, parts * rounds_per_part + 1):
            feed(spark, kind, rounds - 1)
            for query in queries:
                query.processAllAvailable()
            check(spark, kind, rounds)
            for name in "inbox", "events":
                spark.sql(
                    f"DELETE FROM {kind.prefix}{name} WHERE time < timestamp_seconds({rounds * SECONDS_PER_ROUND})"
                )
            for name in names:
                kind.maintain(spark, name)
            if rounds % rounds_per_part == 0:
                batches = rounds * BATCHES_PER_ROUND
                done = [query.lastProgress["batchId"] + 1 for query in queries]
                assert min(done) >= batches, f"{done} batches instead of {batches}"
                usage = measure(server, rounds // rounds_per_part, batches, [server.scratch, checkpoints])
                # Iceberg's skipped snapshots add empty batches, so the parts end at any distance from a purge.
                usage.held["files"] -= sum(count % BATCHES_PER_SNAPSHOT for count in done)
                yield {"server": usage}
