"""Python functions, locally and on two workers. They are defined inside tests, so as to be pickled by value."""

import os
import signal
import threading
import time
from collections.abc import Iterator
from datetime import date, datetime
from decimal import Decimal
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pytest
from engines import executors, kill
from pyspark import TaskContext
from pyspark.errors import AnalysisException, PySparkException, PythonException
from pyspark.sql import Row, SparkSession, Window
from pyspark.sql import functions as F
from pyspark.sql.types import LongType
from server import connect_server
from support.harness import SLOTS, until
from test_dataframes import rows, unordered

N = 50_000  # several batches


def pids(spark):
    own = F.udf(lambda _: os.getpid(), "long")
    return {pid for (pid,) in spark.range(0, 8, 1, 4).select(own("id")).collect()}


def is_running(pid):
    stat = Path(f"/proc/{pid}/stat")
    try:
        return stat.read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


# ---- functions of columns ----


@pytest.mark.nightly(one_in=2)
def test_every_kind_of_scalar_function_keeps_rows_together(anywhere):
    @F.pandas_udf("long")
    def in_odd_pieces(batches: Iterator[pd.Series]) -> Iterator[pd.Series]:
        for batch in batches:
            yield from (batch[i : i + 777] * 2 for i in range(0, len(batch), 777))

    kinds = [
        F.udf(lambda x: x * 2, "long", useArrow=False),
        F.udf(lambda x: x * 2, "long", useArrow=True),
        F.pandas_udf(lambda s: s * 2, "long"),
        F.arrow_udf(lambda a: pa.compute.multiply(a, 2), "long"),
        in_odd_pieces,
    ]
    df = anywhere.range(N).filter("id % 7 > 0").select("id", F.array(F.concat(F.lit("x" * 20), "id")).alias("a"))
    df = df.select("*", *(f("id").alias(f"r{i}") for i, f in enumerate(kinds)), kinds[0](kinds[2]("id")).alias("n"))
    expected = [(i, ["x" * 20 + str(i)], *[2 * i] * 5, 4 * i) for i in range(N) if i % 7]
    assert sorted(rows(df)) == expected


@pytest.mark.parametrize("arrow", [False, True])
def test_values_of_each_type_come_back(spark, arrow):
    schema = "b boolean, t tinyint, f float, d decimal(10,2), s string, y binary, day date, at timestamp_ntz, "
    schema += "a array<int>, m map<string,int>, r struct<x:int,y:array<string>>"
    row = (True, 1, 0.5, Decimal("1.25"), "é", b"\0", date(2020, 1, 2), datetime(2020, 1, 2, 3), [1, None], {"k": 1})
    df = spark.createDataFrame([(*row, Row(x=1, y=["z"])), (None,) * 11], schema)
    same = [F.udf(lambda v: v, f.dataType, useArrow=arrow)(f.name) for f in df.schema]
    assert rows(df.select(same)) == rows(df)


def test_a_pickled_result_of_the_wrong_type_is_null_as_in_spark(spark):
    results = [("1", "int"), (1, "double"), (1.5, "int"), (True, "string"), (300, "tinyint"), ([1, "a"], "array<int>")]
    columns = [F.udf(lambda v=v: v, t, useArrow=False)() for v, t in results]
    assert rows(spark.range(1).select(columns)) == [(None, None, None, "true", 44, [1, None])]


def test_functions_stand_wherever_expressions_do(anywhere):
    odd, add = F.udf(lambda x: x % 2, "long"), F.udf(lambda x, y: x + y, "long")
    left, right = anywhere.range(4).toDF("a"), anywhere.range(4).toDF("b")
    assert unordered(left.groupBy(odd("a")).agg(F.sum(add("a", "a")))) == [(0, 4), (1, 8)]
    assert rows(left.orderBy(odd("a").desc(), "a")) == [(1,), (3,), (0,), (2,)]
    assert unordered(left.join(right, (add("a", "b") == 4) & (left.a < right.b))) == [(1, 3)]
    assert unordered(left.join(right, odd("a") == right.b + 1, "left")) == [(0, None), (1, 0), (2, None), (3, 0)]
    assert unordered(left.select(F.sum("a").over(Window.partitionBy(odd("a"))))) == [(2,), (2,), (4,), (4,)]
    assert unordered(left.filter("a < 2").select(F.explode(F.array(odd("a"), add(y="a", x=F.lit(5)))))) == [
        (0,),
        (1,),
        (5,),
        (6,),
    ]
    with pytest.raises(AnalysisException, match="PYTHON_UDF_IN_ON_CLAUSE"):
        left.join(right, add("a", "b") == 4, "left").collect()
    with pytest.raises(AnalysisException, match="LAMBDA_FUNCTION_WITH_PYTHON_UDF"):
        left.select(F.transform(F.array("a"), lambda x: odd(x))).collect()


def test_a_function_runs_once_and_only_on_rows_that_pass_the_filters(spark, tmp_path):
    log = str(tmp_path / "log")

    def noted(x):
        with open(log, "a") as file:
            print(x, file=file)
        return 12 // x

    df = spark.range(4).filter("id > 0").withColumn("q", F.udf(noted, "long")("id")).filter("q < 12")
    assert rows(df) == [(2, 6), (3, 4)]
    assert sorted(Path(log).read_text().split()) == ["1", "2", "3"]


def test_registered_functions_belong_to_their_session(spark, server):
    spark.udf.register("twice", lambda x: x * 2, "long")
    query = "SELECT TWICE(id) FROM range(3) WHERE twice(id) IN (SELECT twice(1))"
    assert rows(spark.sql(query)) == [(2,)]
    before = spark.sql("SELECT twice(4)")
    spark.udf.register("twice", lambda x: x * 3, "long")
    assert rows(spark.sql("SELECT twice(4)")) == [(12,)] and before.columns == ["twice(4)"]
    assert "twice(id#" in spark.sql(query)._explain_string(True)  # and not its pickle
    with pytest.raises(AnalysisException, match="INVALID_TEMP_OBJ_REFERENCE"):
        spark.sql("CREATE VIEW lasting AS SELECT twice(1) AS x")
    other = SparkSession.builder.remote(server.url).create()
    with pytest.raises(AnalysisException, match="UNRESOLVED_ROUTINE"):
        other.sql(query).collect()
    other.stop()


# ---- functions of groups and partitions ----


def test_aggregates_and_windows(anywhere):
    @F.pandas_udf("double")
    def weighted(v: pd.Series, w: pd.Series) -> float:
        return (v * w).sum() / w.sum()

    df = anywhere.range(N).select((F.col("id") % 2).alias("k"), "id", F.lit(1).alias("w"))
    means = [(0, N / 2 - 1), (1, N / 2)]
    assert unordered(df.groupBy("k").agg(weighted("id", "w"))) == means
    whole = df.select("k", weighted("id", "w").over(Window.partitionBy("k")).alias("m"))
    assert unordered(whole.groupBy("k", "m").count()) == [(*mean, N // 2) for mean in means]
    sliding = weighted("id", "w").over(Window.partitionBy("k").orderBy("id").rowsBetween(-1, 0))
    assert unordered(df.filter("id < 6").select("id", sliding)) == [(0, 0), (1, 1), (2, 1), (3, 2), (4, 3), (5, 4)]


def test_groups_and_cogroups(anywhere):
    df = anywhere.range(N).select(F.when(F.col("id") % 3 > 0, F.col("id") % 3).alias("k"), "id")
    sizes = df.groupBy("k").applyInPandas(lambda key, g: pd.DataFrame({"n": [len(g)], "k": key}), "k long, n long")
    assert set(rows(sizes)) == set(rows(df.groupBy("k").count()))
    other = anywhere.createDataFrame([(2, "two"), (5, "five")], "k int, name string")

    def both(key, left, right):
        return pa.table({"k": pa.array([key[0].as_py()], pa.int64()), "l": [len(left)], "r": [len(right)]})

    found = df.filter("id < 6").groupBy("k").cogroup(other.groupBy("k")).applyInArrow(both, "k long, l long, r long")
    assert set(rows(found)) == {(None, 2, 0), (1, 2, 0), (2, 2, 1), (5, 0, 1)}


def test_a_function_of_partitions_sees_each_whole(anywhere):
    def summary(batches):
        ids = [i for batch in batches for i in batch.column("id").to_pylist()]
        yield pa.record_batch({"p": [TaskContext.get().partitionId()], "ids": [ids]})

    df = anywhere.range(9).repartitionById(3, (F.col("id") % 3).cast("int")).sortWithinPartitions(F.desc("id"))
    assert sorted(rows(df.mapInArrow(summary, "p long, ids array<long>"))) == [(p, [p + 6, p + 3, p]) for p in range(3)]


def test_small_partitions_are_spread_over_a_cluster(remote, tmp_path):
    """Each call waits for the other, so one task cannot make both."""

    def meet(batches):
        (tmp_path / str(TaskContext.get().partitionId())).touch()
        deadline = time.monotonic() + 60
        while len(os.listdir(tmp_path)) < 2:
            assert time.monotonic() < deadline
            time.sleep(0.02)
        yield from batches

    df = remote.range(2).repartitionById(2, F.col("id").cast("int"))
    assert sorted(rows(df.mapInArrow(meet, "id long"))) == [(0,), (1,)]


@pytest.mark.nightly
def test_a_plan_may_be_larger_than_a_message(anywhere):
    large = bytes(range(251)) * 280_000
    places = [0, 1 << 20, len(large) - 1]
    byte_at = F.udf(lambda i: large[places[i]], "long")
    assert rows(anywhere.range(3, numPartitions=3).select(byte_at("id"))) == [(place % 251,) for place in places]


def test_a_limit_ends_an_endless_function(spark):
    def endless(_):
        while True:
            yield pd.DataFrame({"x": range(1000)})

    assert spark.range(1).mapInPandas(endless, "x long").limit(5).count() == 5


@pytest.mark.nightly
def test_rows_that_wait_for_an_iterator_function_spill():
    @F.pandas_udf(LongType())
    def at_the_end(batches: Iterator[pd.Series]) -> Iterator[pd.Series]:
        yield from list(batches)

    with connect_server("--master", "local[1]", "--driver-memory", "64m") as small:
        spark = SparkSession.builder.remote(small.url).create()
        df = spark.range(0, 500_000, 1, 1).select("id", F.repeat(F.sha2(F.col("id").cast("string"), 256), 4).alias("s"))
        df = df.withColumn("r", F.rand()).withColumn("same", at_the_end("id"))
        is_right = (df.same == df.id) & df.s.startswith(F.sha2(df.same.cast("string"), 256))
        assert df.filter(is_right).count() == 500_000
        spark.stop()


# ---- workers ----


def test_workers_are_reused_only_within_a_session(spark, server):
    own = pids(spark) | pids(spark) | pids(spark)
    other = SparkSession.builder.remote(server.url).create()
    assert len(own) <= min(SLOTS, 4) and not own & pids(other)
    other.stop()


@pytest.mark.parametrize("arrow", [False, True])
def test_functions_can_be_profiled(anywhere, arrow):
    def measured(x):
        return x

    anywhere.conf.set("spark.sql.pyspark.udf.profiler", "perf")
    anywhere.range(0, 10, 1, 2).select(F.udf(measured, "long", useArrow=arrow)("id")).collect()
    (profile,) = anywhere.profile.profiler_collector._perf_profile_results.values()
    assert [calls for (_, _, name), (calls, *_) in profile.stats.items() if name == "measured"] == [10]


def test_an_exception_has_the_traceback(anywhere):
    def broken(x):
        raise KeyError(f"no {x}")

    with pytest.raises(PythonException, match=r"(?s)in broken.*KeyError: 'no 0'"):
        anywhere.range(1).select(F.udf(broken)("id")).collect()


@pytest.mark.parametrize(
    "end, said",
    [
        (lambda: os._exit(3), "exited with status 3"),
        (lambda: os.kill(os.getpid(), signal.SIGKILL), "killed by SIGKILL.*out of memory"),
        (lambda: os.kill(os.getpid(), signal.SIGSEGV), "killed by SIGSEGV"),
    ],
)
def test_the_executor_outlives_a_worker(anywhere, end, said):
    with pytest.raises(PySparkException, match=f"PYTHON_WORKER_EXITED.*{said}"):
        anywhere.range(1).select(F.udf(end)()).collect()
    assert pids(anywhere)


def test_wrong_results_are_refused(spark):
    df = spark.range(3)
    for result, schema, said in [
        ({"x": ["a"]}, "x long", "returned string for the column `x`"),
        ({"x": [1], "y": [2]}, "x long", "returned 2 columns"),
        ({"x": [1, None]}, "x long not null", "null in the non-nullable column `x`"),
    ]:
        with pytest.raises(PythonException, match=said):
            df.mapInArrow(lambda _, r=result: iter([pa.record_batch(r)]), schema).collect()
    with pytest.raises(PythonException, match="(?i)length|number of"):
        df.select(F.pandas_udf(lambda s: s[1:], "long")("id")).collect()


def test_an_unfit_interpreter_is_named(spark, tmp_path):
    bare = tmp_path / "bare"
    bare.write_text('#!/bin/sh\nexec python3 -I -S "$@"\n')
    bare.chmod(0o755)
    for interpreter, said in [(tmp_path / "absent", "No such file"), (bare, "No module named"), ("false", "exited")]:
        spark.conf.set("spark.pyspark.python", str(interpreter))
        with pytest.raises(PySparkException, match=f"PYTHON_WORKER_NOT_STARTED.*{interpreter} on .*{said}"):
            pids(spark)


def stuck(spark, path):
    """Starts a query whose worker never returns. Gives the worker's ID, the thread, and a list for the error."""

    def wait(_):
        Path(path + ".new").write_text(str(os.getpid()))
        os.rename(path + ".new", path)
        time.sleep(3600)

    def run():
        try:
            spark.range(1).select(F.udf(wait)("id")).collect()
        except PySparkException as error:
            errors.append(str(error))

    errors = []
    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    return int(until("the worker", lambda: Path(path).exists() and Path(path).read_text())), thread, errors


def test_cancelling_kills_the_worker(anywhere, tmp_path):
    pid, thread, errors = stuck(anywhere, str(tmp_path / "pid"))
    anywhere.interruptAll()
    thread.join()
    assert "OPERATION_CANCELED" in errors[0]
    until("the worker to end", lambda: not is_running(pid))


def test_workers_end_with_their_executor_and_the_query_goes_on(remote, cluster, tmp_path):
    marker = str(tmp_path / "pid")

    def slow_once(x):
        if not os.path.exists(marker):
            Path(marker + ".new").write_text(str(os.getpid()))
            os.rename(marker + ".new", marker)
            time.sleep(3600)
        return x

    found = []
    thread = threading.Thread(target=lambda: found.extend(rows(remote.range(1).select(F.udf(slow_once, "long")("id")))))
    thread.start()
    pid = int(until("the worker", lambda: os.path.exists(marker) and Path(marker).read_text()))
    kill(executors(cluster, "worker-1", "worker-2"))
    thread.join()
    assert found == [(0,)]
    until("the worker to end", lambda: not is_running(pid))


@pytest.mark.nightly(one_in=2)
def test_no_two_calls_of_a_function_of_partitions_have_the_same_id(anywhere, tmp_path):
    def own_id(batches):
        rows = sum(batch.num_rows for batch in batches)
        yield pa.record_batch([[TaskContext.get().partitionId()], [rows]], ["id", "rows"])

    anywhere.range(0, 400, 1, 40).write.parquet(str(tmp_path / "in"))
    files = anywhere.read.parquet(str(tmp_path / "in"))
    for df, total in [(files, 400), (files.union(files), 800), (files.distinct(), 400), (files.sort("id"), 400)]:
        assert sum(dict(rows(df.mapInArrow(own_id, "id long, rows long"))).values()) == total


@pytest.mark.parametrize("use_arrow", [False, True])
def test_a_chain_passes_python_values(spark, use_arrow):
    words = F.udf(lambda text, end: text.split() + [end], useArrow=use_arrow)
    rest = F.udf(lambda items: items[1:], useArrow=use_arrow)
    count = F.udf(lambda items: len(items), "int", useArrow=use_arrow)
    df = spark.range(1).withColumn("words", words(F.lit("to be or"), "id"))
    assert df.select(count(rest("words"))).first()[0] == 3
