#!/usr/bin/env python3
"""check_streaming_semantics.py for applyInPandasWithState and transformWithState. Each function returns all that it
was shown, so a difference in keys, rows, state, timers or the watermark is a difference in the sink."""

import hashlib
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import check_streaming_semantics as semantics
import pandas as pd
from check_streaming_semantics import START_MS, marked
from pyspark.sql import Row
from pyspark.sql import functions as F
from pyspark.sql.streaming import StatefulProcessor

ROCKSDB = "org.apache.spark.sql.execution.streaming.state.RocksDBStateStoreProvider"
# Spark starts Python for every task, and would compile PySpark from its archive and import pandas each time.
SITE = """import sys
sys.path[:] = [path for path in sys.path if not path.endswith("pyspark.zip")]
if "pyspark.daemon" in sys.orig_argv:
    import pandas, pyarrow.compute, pyspark.worker, pyspark.sql.streaming.proto.StateMessage_pb2
"""
SEEN = "seen string"


def frame(*seen):
    return pd.DataFrame({"seen": [repr(seen)]})


def values_of(frames):
    return sorted((int(ms) - START_MS, repr(v)) for each in frames for ms, v in zip(each.ms, each.v, strict=True))


# ---- applyInPandasWithState ----


def running_count(key, frames, state):
    rows = values_of(frames)
    yield frame(key, rows, state.getOption)
    count = len(rows) + (state.get[0] if state.exists else 0)
    if count > 20:
        state.remove()
    elif count % 3:
        state.update((count, str(rows[0])))


def with_timeouts(key, frames, state):
    """Goes through the combinations of updating, removing and setting a timeout."""
    rows = values_of(frames)
    watermark = state.getCurrentWatermarkMs()
    yield frame(key, rows, state.getOption, state.hasTimedOut, watermark)
    choice = int(key[0] or 0) + len(rows) + watermark // 1000
    if choice % 3 == 0:
        state.update((len(rows), None))
    if choice % 3 == 1:
        state.remove()
    if choice % 4:
        state.setTimeoutTimestamp(max(watermark, START_MS) + 5000 * (choice % 5))


def group_state(df, keys, function, mode, timeout):
    return df.groupBy(*keys).applyInPandasWithState(function, SEEN, "n long, text string", mode, timeout)


# ---- transformWithState ----


class Processor(StatefulProcessor):
    def __init__(self, is_pandas):
        self.is_pandas = is_pandas

    def init(self, handle):
        self.handle = handle
        self.count = handle.getValueState("count", "n long, text string")

    def result(self, *seen):
        return frame(*seen) if self.is_pandas else Row(seen=repr(seen))

    def read(self, rows):
        return values_of(rows) if self.is_pandas else sorted((row.ms - START_MS, repr(row.v)) for row in rows)

    def handleInitialState(self, key, initialState, timerValues):
        n = int(initialState.n.sum()) if self.is_pandas else initialState.n
        self.count.update((n + (self.count.get() or [0])[0], "initial"))

    def handleInputRows(self, key, rows, timerValues):
        values, old = self.read(rows), self.count.get()
        yield self.result(key, values, old, timerValues.getCurrentWatermarkInMs())
        if old and old[0] > 20:
            self.count.clear()
        else:
            self.count.update((len(values) + (old[0] if old else 0), None))


class Collections(Processor):
    def init(self, handle):
        self.times = handle.getListState("times", "ms long")
        self.counts = handle.getMapState("counts", "v string", "n int")

    def handleInputRows(self, key, rows, timerValues):
        times, counts = self.times, self.counts
        values = self.read(rows)
        yield self.result(key, list(times.get()), times.exists(), sorted(counts.iterator()), counts.exists())
        for ms, v in values:
            times.appendValue((ms,))
            counts.updateValue((v,), ((counts.getValue((v,)) or [0])[0] + 1,))
        counts.removeKey((values[0][1],))
        if len(values) % 3 == 0:
            times.put([(0,), (None,)])
        if len(values) % 4 == 0:
            times.clear()
            counts.clear()
        yield self.result(key, sorted(counts.keys()), sorted(counts.values()), counts.containsKey(("None",)))


class Timers(Processor):
    def handleInputRows(self, key, rows, timerValues):
        values, timers = self.read(rows), sorted(self.handle.listTimers())
        yield self.result(key, values, timers, timerValues.getCurrentWatermarkInMs())
        self.count.update((len(values), "rows"))
        if len(timers) > 1:
            self.handle.deleteTimer(timers[-1])
        for ms, _ in values[-2:]:
            self.handle.registerTimer(START_MS + ms)

    def handleExpiredTimer(self, key, timerValues, expiredTimerInfo):
        expiry, watermark = expiredTimerInfo.getExpiryTimeInMs(), timerValues.getCurrentWatermarkInMs()
        yield self.result(tuple(key), expiry, watermark, self.count.get())
        self.count.update((expiry, "timer"))
        if expiry % 3000 == 0:
            self.handle.registerTimer(watermark + 7000)


class Renaming(Processor):
    def handleInputRows(self, key, rows, timerValues):
        for each in rows:
            yield pd.DataFrame({"k": each.k, "at": each.t})


def transform(df, keys, kind, is_pandas, time_mode="None", mode="update", **options):
    grouped = df.groupBy(*keys)
    method = grouped.transformWithStateInPandas if is_pandas else grouped.transformWithState
    return method(kind(is_pandas), options.pop("schema", SEEN), mode, time_mode, **options)


def initial(df):
    rows = [("a", 1), ("a", 2), ("unseen", 3), (None, 4)]
    return df.sparkSession.createDataFrame(rows, "k string, n int").groupBy("k")


def chained(df):
    options = {"schema": "k string, at timestamp", "eventTimeColumnName": "at"}
    echoed = transform(marked(df).select("k", "t"), ["k"], Renaming, True, "EventTime", "append", **options)
    return echoed.groupBy(F.window("at", "10 seconds"), "k").count()


def without_nulls(df):
    """Whether pandas shows integers as floats depends on the nulls in other groups of the same Arrow batch."""
    return df.fillna({"v": -9})


QUERIES = {
    "group_state": ("update", lambda df: group_state(df, ["k"], running_count, "update", "NoTimeout")),
    "group_state_beside_watermark": (
        "append",
        lambda df: group_state(marked(df), ["k", "id"], running_count, "append", "NoTimeout"),
    ),
    "group_timeouts": (
        "update",
        lambda df: group_state(marked(df), ["id"], with_timeouts, "update", "EventTimeTimeout"),
    ),
    "value_pandas": ("update", lambda df: transform(df, ["k"], Processor, True)),
    "value_beside_watermark": ("append", lambda df: transform(marked(df), ["k", "id"], Processor, False)),
    "initial_pandas": ("update", lambda df: transform(df, ["k"], Processor, True, initialState=initial(df))),
    "initial_rows": ("update", lambda df: transform(df, ["k"], Processor, False, initialState=initial(df))),
    "collections": ("update", lambda df: transform(df, ["k"], Collections, False)),
    "timers_pandas": ("update", lambda df: transform(marked(df), ["k"], Timers, True, "EventTime")),
    "timers_rows": ("append", lambda df: transform(marked(df), ["id"], Timers, False, "EventTime", "append")),
    "chained": ("append", chained),
}
CASES = {name: (mode, lambda df, build=build: build(without_nulls(df))) for name, (mode, build) in QUERIES.items()}


def answer_path(name, stock=semantics.answer_path):
    return stock(f"{name}-{hashlib.sha256(Path(__file__).read_bytes()).hexdigest()[:16]}")


def run_case(spark, name, directory, stock=semantics.run_case):
    answer = stock(spark, name, directory)
    for batch in answer["batches"] if name == "collections" else []:
        for figure in ("numRowsTotal", "numRowsUpdated", "numRowsRemoved"):  # Spark counts lists and maps differently
            del batch["state"][0][figure]
    return answer


def record(cases):
    with tempfile.TemporaryDirectory(prefix="sc-site-") as directory:
        Path(directory, "sitecustomize.py").write_text(SITE)
        env = os.environ | {"PYTHONPATH": directory}
        subprocess.run([sys.executable, __file__, "--record", *cases], env=env, timeout=semantics.TIMEOUT_S, check=True)


def main(arguments):
    os.environ |= {"TZ": "UTC", "PYSPARK_PYTHON": sys.executable}
    time.tzset()
    semantics.CASES, semantics.answer_path, semantics.run_case = CASES, answer_path, run_case
    semantics.SETTINGS["spark.sql.streaming.stateStore.providerClass"] = ROCKSDB
    semantics.FEWER_PROCESSES["spark.sql.streaming.stateStore.rocksdb.changelogCheckpointing.enabled"] = "true"
    semantics.FEWER_PROCESSES["spark.sql.shuffle.partitions"] = "1"
    del semantics.FEWER_PROCESSES["spark.hadoop.fs.file.impl"]  # RocksDB's files cannot be copied with it
    missing = [name for name in arguments or CASES if not answer_path(name).exists()]
    if missing and arguments[:1] != ["--record"]:
        record(missing)
    return semantics.main(arguments)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
