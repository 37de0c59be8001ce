"""Input for streaming queries, a batch at a time."""

import json
import uuid

from pyspark.sql import functions as F


class Feed:
    """A file source of (key, second) rows, which gets a batch at a time."""

    def __init__(self, spark, directory):
        self.spark = spark
        self.source = directory / "in"
        self.checkpoint = directory / "checkpoint"
        self.source.mkdir(parents=True)
        self.n_files = 0
        self.rows = (
            spark.readStream.schema("k string, t long")
            .json(str(self.source))
            .withColumn("ts", F.timestamp_seconds("t"))
        )
        self.timed = self.rows.withWatermark("ts", "10 seconds")
        self.progress = []

    def add(self, rows):
        self.n_files += 1
        hidden = self.source / ".next"
        hidden.write_text("".join(json.dumps({"k": k, "t": t}) + "\n" for k, t in rows))
        hidden.rename(self.source / f"{self.n_files}.json")

    def start(self, df, mode, **trigger):
        self.table = "t" + uuid.uuid4().hex
        writer = df.writeStream.format("memory").queryName(self.table).outputMode(mode)
        return (writer.trigger(**trigger) if trigger else writer).start()

    def output(self):
        return sorted((tuple(row) for row in self.spark.table(self.table).collect()), key=repr)

    def run(self, df, mode, *batches):
        """What the sink has after each batch."""
        query = self.start(df, mode)
        try:
            outputs = []
            for rows in batches:
                self.add(rows)
                query.processAllAvailable()
                outputs.append(self.output())
            self.progress = [json.loads(p.json) for p in query.recentProgress if "addBatch" in p.durationMs]
            return outputs
        finally:
            query.stop()

    def resume(self, df, rows, mode="append"):
        """Runs from the checkpoint until the rows are processed; returns all that the runs have written."""
        self.add(rows)
        path = str(self.source.parent / "out")
        writer = df.writeStream.option("checkpointLocation", str(self.checkpoint)).trigger(availableNow=True)
        writer.outputMode(mode).start(path, format="parquet" if mode == "append" else "noop").awaitTermination()
        written = self.spark.read.schema(df.schema).parquet(path).collect() if mode == "append" else []
        return sorted(map(tuple, written), key=lambda row: [(value is None, value) for value in row])

    def total(self, figure):
        return sum(op[figure] for p in self.progress for op in p["stateOperators"])
