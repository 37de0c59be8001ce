"""RDDs under the hook; test_rdd.py runs this in a process of its own, locally and on a cluster."""

import bz2
import datetime
import decimal
import gc
import gzip
import math
import os
import pickle
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from operator import add

import pandas as pd
import pytest
from py4j.protocol import Py4JJavaError
from pyspark import BarrierTaskContext, StorageLevel, TaskContext
from pyspark.errors import PySparkException
from pyspark.resource import ResourceProfileBuilder, TaskResourceRequests
from pyspark.sql import Row, SparkSession
from pyspark.sql import functions as F
from pyspark.sql.types import IntegerType


@pytest.fixture(scope="module")
def spark():
    session = (
        SparkSession.builder.master(os.environ["RDD_MASTER"]).config("spark.executor.memory", "512m").getOrCreate()
    )
    yield session
    session.stop()


@pytest.fixture
def sc(spark):
    return spark.sparkContext


@pytest.fixture
def logged(tmp_path):
    """A function for mapPartitionsWithIndex, and one that returns the partitions that it has seen since last asked."""
    path = tmp_path / "log"

    def log(index, values):
        with open(path, "a") as file:
            print(index, file=file)
        return values

    def seen():
        indexes = sorted(map(int, path.read_text().split())) if path.exists() else []
        path.write_text("")
        return indexes

    return log, seen


def parts(rdd):
    return rdd.glom().collect()


def test_partitions_and_their_order(sc):
    assert parts(sc.parallelize([0, 2, 3, 4, 6], 7)) == [[], [0], [2], [], [3], [4], [6]]
    assert parts(sc.range(0, 7, 2, 3).map(str)) == [["0"], ["2"], ["4", "6"]]
    ids = sc.parallelize([], 3).mapPartitionsWithIndex(lambda i, _: [(i, TaskContext.get().partitionId())])
    assert ids.collect() == [(0, 0), (1, 1), (2, 2)]
    assert sc.emptyRDD().reduceByKey(add).collect() == [] and parts(sc.emptyRDD().repartition(2)) == [[], []]
    assert sc.runJob(sc.range(6, numSlices=3), list, [2, 0]) == [4, 5, 0, 1]
    assert list(sc.range(9, numSlices=3).toLocalIterator(prefetchPartitions=True)) == list(range(9))
    assert sc.range(1).context is sc


def test_one_of_many_partitions_keeps_its_order(sc):
    wide = sc.range(3000, numSlices=5).map(lambda i: (i % 2, (i, "x" * 2000))).partitionBy(300, lambda key: 299 * key)
    assert [sc.runJob(wide.values().keys(), list, [p]) for p in (0, 1, 299)] == [
        list(range(0, 3000, 2)),
        [],
        list(range(1, 3000, 2)),
    ]


def test_the_partitions_of_small_inputs_run_at_the_same_time(spark, sc, tmp_path):
    def meet(name):
        (tmp_path / name).touch()
        deadline = time.monotonic() + 60
        while len(os.listdir(tmp_path)) < 2 and time.monotonic() < deadline:
            time.sleep(0.01)
        return len(os.listdir(tmp_path))

    while not sc.master.startswith("local") and "Exchange" not in spark.range(10**7).distinct()._explain_string():
        time.sleep(0.02)  # until the second executor is there
    assert sc.parallelize("ab", 2).map(meet).collect() == [2, 2]


def test_large_partitions_and_elements_stay_whole(sc):
    numbers = sc.range(100_000, numSlices=3).map(lambda x: (x % 2, f"{x:0200}")).partitionBy(2).values().map(int)
    assert parts(numbers) == [list(range(0, 100_000, 2)), list(range(1, 100_000, 2))]
    large = os.urandom(5 << 20)
    assert sc.parallelize([large, b"", large], 2).repartition(1).collect() == [large, b"", large]


def test_take_computes_only_what_it_needs(sc, logged):
    log, seen = logged
    assert sc.range(10**12, numSlices=8).mapPartitionsWithIndex(log).take(2) == [0, 1] and seen() == [0]
    assert sc.range(10**5, numSlices=2).pipe("cat").take(1) == ["0"]


def test_shuffles(sc):
    pairs = sc.parallelize([(x % 3, x) for x in range(9)], 3)
    assert parts(pairs.reduceByKey(add, 4)) == [[(0, 9)], [(1, 12)], [(2, 15)], []]
    assert pairs.sortBy(lambda pair: -pair[1]).values().collect() == list(range(8, -1, -1))
    joined = pairs.join(sc.parallelize([(1, "a")], 2))
    assert joined.getNumPartitions() == 5 and joined.values().collect() == [(1, "a"), (4, "a"), (7, "a")]
    same = pairs.partitionBy(2) + pairs.reduceByKey(add, 2)
    assert parts(same.values()) == [[0, 2, 3, 5, 6, 8, 9, 15], [1, 4, 7, 12]] and same.lookup(1) == [1, 4, 7, 12]
    assert sorted(map(len, parts(sc.range(100, numSlices=1).repartition(5)))) == [20] * 5


def test_repartition_starts_where_sparks_generator_does(spark, sc):
    def draw(seed):
        from sparkc_worker.rdd import first_random

        return first_random(seed, 1 << 26)

    # A double of that generator begins with the low 26 bits of the state, of which an integer has the top 21.
    doubles = spark.range(0, 1, 1, 1).select(*(F.rand(seed) for seed in range(4))).first()
    assert [n % (1 << 21) for n in sc.range(4).map(draw).collect()] == [int(d * (1 << 21)) for d in doubles]


def test_union_coalesce_zip_and_cartesian(sc):
    a, b = sc.parallelize("abc", 2), sc.range(3, numSlices=2).mapPartitionsWithIndex(lambda i, xs: (i for _ in xs))
    assert parts((a + b).mapPartitionsWithIndex(lambda i, xs: (f"{i}{x}" for x in xs))) == [
        ["0a"],
        ["1b", "1c"],
        ["20"],
        ["31", "31"],
    ]
    assert sc.union([a] * 20).collect() == list("abc" * 20)
    assert parts(sc.range(5, numSlices=5).coalesce(2)) == [[0, 1], [2, 3, 4]]
    assert a.zip(b).collect() == [("a", 0), ("b", 1), ("c", 1)] and a.zip(a).zip(a).first() == (("a", "a"), "a")
    assert parts(a.cartesian(sc.parallelize([1, 2], 2)))[1:3] == [[("a", 2)], [("b", 1), ("c", 1)]]
    assert len(set(a.cartesian(a).cartesian(a.zip(a)).coalesce(3).collect())) == 27
    with pytest.raises(Py4JJavaError, match="same number of elements|different number of items"):
        a.zip(b.filter(bool)).collect()


def test_shuffled_and_persisted_partitions_are_computed_once(sc, logged):
    log, seen = logged
    source = sc.range(6, numSlices=3).mapPartitionsWithIndex(log)
    shuffled = source.keyBy(bool).groupByKey()
    assert (shuffled.count(), shuffled.count(), seen()) == (2, 2, [0, 1, 2])
    source.persist(StorageLevel.DISK_ONLY)
    assert (source.sum(), parts(source.map(str))[2], seen()) == (15, ["4", "5"], [0, 1, 2])
    with pytest.raises(Py4JJavaError, match="Cannot change storage level"):
        source.cache()
    assert (source.unpersist().count(), source.count(), seen()) == (6, 6, [0, 0, 1, 1, 2, 2])


def test_very_many_partitions(spark, sc):
    """They share partitions of the engine, and PySpark's own functions run for one of the empty ones only."""
    count, calls = 3_000, sc.accumulator(0)
    pairs = sc.parallelize([(key, 1) for key in (0, 7, 7, count - 1)], 300).reduceByKey(add, count).cache()
    assert [(i, part) for i, part in enumerate(parts(pairs)) if part] == [
        (key, [(key, 1 + (key == 7))]) for key in (0, 7, count - 1)
    ]
    assert (pairs.count(), pairs.lookup(7), pairs.toDF().count(), pairs.keys().fold(1, max)) == (3, [2], 3, count - 1)
    assert pairs.values().aggregate(1, add, add) == 4 + count + 1
    pairs.foreachPartition(lambda _: calls.add(1))
    tasks = pairs.mapPartitions(lambda _: [(TaskContext.get().partitionId(), TaskContext.get().taskAttemptId())])
    numbers, attempts = zip(*tasks.collect())  # noqa: B905 (it runs on Python 3.9 too)
    assert numbers == tuple(range(count)) and calls.value == len(set(attempts)) == count
    assert pairs.zip(pairs).coalesce(299).keys().keys().collect() == [0, 7, count - 1]
    assert sum(map(len, parts(spark.range(9).repartition(300).rdd))) == 9


def test_each_partition_has_its_own_copy_of_a_closure(sc):
    seen = []
    assert sc.range(600, numSlices=300).map(lambda x: seen.append(x) or len(seen)).collect() == [1, 2] * 300


def test_approximate_actions(sc):
    rdd, hour = sc.range(1000, numSlices=7), 3_600_000
    total = rdd.sumApprox(hour)
    assert (total, total.low, total.high, total.confidence) == (499_500, 499_500, 499_500, 1)
    assert (rdd.countApprox(hour), rdd.meanApprox(hour), sc.emptyRDD().countApprox(hour)) == (1000, 499.5, 0)
    assert 900 < (rdd + rdd).map(str).countApproxDistinct() < 1100 and rdd.countApproxDistinct(0.001) == 1000
    unknown = rdd.map(lambda _: time.sleep(3600)).meanApprox(200)
    assert (unknown.confidence, unknown.low, unknown.high) == (0, -math.inf, math.inf)
    with pytest.raises(Py4JJavaError, match="ZeroDivisionError"):
        rdd.map(lambda x: 1 / x).sumApprox(hour)


def test_an_estimate_from_some_partitions(sc, monkeypatch):
    from sparkc.rdd import approximate

    monkeypatch.setattr(approximate, "_sample", lambda *_: [(8.0, 2), (10.0, 2), (12.0, 2)])
    total, mean = sc.range(1, numSlices=12).sumApprox(0), sc.range(1, numSlices=12).meanApprox(0)
    assert (total, total.low, total.high) == pytest.approx((120, 120 - 12 * 1.96, 120 + 12 * 1.96), abs=0.01)
    assert (mean, mean.high, mean.confidence) == pytest.approx((5, 5 + 1.96 / 2, 0.95), abs=0.01)


def test_spilled_groups_lie_in_the_sessions_directory(sc):
    def spilled(group):
        from pyspark import SparkFiles

        return len(group), [name for _, _, names in os.walk(SparkFiles.getRootDirectory()) for name in names] != []

    sc._conf.set("spark.python.worker.memory", "1m")
    try:
        groups = sc.range(300_000, numSlices=1).map(lambda x: (x % 2, f"{x:0300}")).groupByKey()
    finally:
        sc._conf.set("spark.python.worker.memory", "512m")
    assert groups.values().map(spilled).first() == (150_000, True)


def test_checkpoint(sc, logged, tmp_path):
    log, seen = logged
    sc.setCheckpointDir(str(tmp_path))
    rdd = sc.range(4, numSlices=2).mapPartitionsWithIndex(log)
    rdd.checkpoint()
    assert not rdd.isCheckpointed()
    assert (rdd.sum(), parts(rdd), seen()) == (6, [[0, 1], [2, 3]], [0, 1])
    assert rdd.isCheckpointed() and "part-00001" in os.listdir(rdd.getCheckpointFile().removeprefix("file:"))


def test_a_lineage_that_doubles_at_each_step(sc):
    rdd = sc.parallelize([(0, 1)], 1)
    for _ in range(25):
        rdd = (rdd + rdd).map(tuple).reduceByKey(add, 1)
    assert rdd.collect() == [(0, 2**25)]


def test_a_closure_is_captured_when_its_rdd_is_cached(sc):
    rdd = sc.parallelize([0], 1)
    for i in range(3):
        rdd = rdd.map(lambda x: x + i).cache()  # noqa: B023
    assert rdd.collect() == [3]


def test_shared_variables_and_large_closures(sc):
    calls, factor, large = sc.accumulator(0), sc.broadcast(2), bytes(70 << 20)  # more than a plan may have
    sums = sc.range(10, numSlices=3).map(lambda x: (calls.add(1), x * factor.value)).reduceByKey(add)
    assert (sums.collect(), sums.count(), calls.value) == ([(None, 90)], 1, 10)
    assert sc.range(1, numSlices=1).map(lambda _: len(large)).collect() == [70 << 20]


def test_a_large_closure_ends_with_its_rdd_unless_a_dataframe_has_it(spark, sc, monkeypatch):
    large, released, release = os.urandom(2 << 20), [], spark.client.release
    sc.range(1).map(lambda _: (len(large),)).toDF("n long").createOrReplaceTempView("lengths")
    kept = sc.range(1).map(lambda _: len(large) + 1).cache()
    gc.collect()
    kept.count()
    monkeypatch.setattr(spark.client, "release", lambda ids: (released.append(ids), release(ids)))
    assert sc.range(1).map(lambda _: len(large) + 2).sum() == len(large) + 2
    gc.collect()
    assert kept.unpersist().map(lambda n: n - 1).collect() == [spark.table("lengths").first().n] == [len(large)]
    assert "".join(released).count("destroy:broadcasts/") == 1


def test_broadcast_variables_of_several_threads(spark, sc):
    def run(number):
        variable = sc.broadcast(number)
        column = F.udf(lambda _: variable.value, "int")("id")
        return sc.range(2).map(lambda _: variable.value).sum() + spark.range(1).select(column).first()[0]

    with ThreadPoolExecutor(6) as pool:
        assert list(pool.map(run, range(6))) == list(range(0, 18, 3))


def test_text_files(sc, tmp_path):
    (tmp_path / "a.txt").write_bytes(b"\xef\xbb\xbfone\r\n\ntwo\rbad\xff\r\nlast")
    lines = ["one", "", "two", "bad\ufffd", "last"]
    for least in (1, 3, 23):
        rdd = sc.textFile(str(tmp_path / "a.txt"), least)
        assert rdd.collect() == lines and rdd.getNumPartitions() == {1: 1, 3: 4, 23: 23}[least]
    (tmp_path / "b.gz").write_bytes(gzip.compress(b"gz\n"))
    (tmp_path / "c.bz2").write_bytes(bz2.compress(b"bz\n"))
    (tmp_path / "_hidden").write_text("no")
    assert sc.textFile(f"file://{tmp_path}").collect() == [*lines, "gz", "bz"]
    assert sc.textFile(f"{tmp_path}/c*,{tmp_path}/{{b,x}}.gz", use_unicode=False).collect() == [b"bz", b"gz"]
    assert sc.wholeTextFiles(f"{tmp_path}/b.gz").collect() == [(f"file:{tmp_path}/b.gz", "gz\n")]
    missing = sc.textFile(f"{tmp_path}/missing").map(str)
    with pytest.raises(Py4JJavaError, match="Input path does not exist"):
        missing.count()


def test_a_file_that_an_executor_lacks(sc, tmp_path):
    (tmp_path / "gone").write_text("line")
    rdd = sc.textFile(str(tmp_path / "gone"))
    assert rdd.count() == 1
    (tmp_path / "gone").unlink()
    with pytest.raises(Py4JJavaError, match="FileNotFoundError.*shared file system.*gone"):
        rdd.count()


def test_an_executor_with_another_pyspark(sc, monkeypatch):
    monkeypatch.setattr("pyspark.__version__", "3.4.1")
    with pytest.raises(Py4JJavaError, match=r"The executor has PySpark \d\.\d.*driver 3\.4\.1"):
        sc.range(1).count()


def test_saving(sc, tmp_path):
    out = tmp_path / "out"
    sc.parallelize(["é", 2], 3).saveAsTextFile(str(out))
    files = {path.name: path.read_text() for path in out.iterdir()}
    assert files == {"_SUCCESS": "", "part-00000": "", "part-00001": "é\n", "part-00002": "2\n"}
    with pytest.raises(Py4JJavaError, match="already exists"):
        sc.range(1).saveAsTextFile(str(out))
    assert len(os.listdir(out)) == 4
    with pytest.raises(Py4JJavaError, match="ZeroDivisionError"):
        sc.range(4).map(lambda x: 1 / x).saveAsTextFile(str(tmp_path / "failed"))
    assert not (tmp_path / "failed").exists()
    sc.range(2, numSlices=1).saveAsTextFile(str(tmp_path / "gz"), "org.apache.hadoop.io.compress.GzipCodec")
    assert gzip.decompress((tmp_path / "gz/part-00000.gz").read_bytes()) == b"0\n1\n"


def test_pickle_and_binary_files(sc, tmp_path):
    sc.range(50_000, numSlices=2).map(lambda x: {x}).saveAsPickleFile(str(tmp_path / "p"))
    assert sc.pickleFile(str(tmp_path / "p"), 5).collect() == [{x} for x in range(50_000)]
    (tmp_path / "bin").write_bytes(b"abcdef")
    assert sc.binaryRecords(str(tmp_path / "bin"), 3).collect() == [b"abc", b"def"]
    assert sc.binaryFiles(str(tmp_path / "bin")).collect() == [(f"file:{tmp_path}/bin", b"abcdef")]
    with pytest.raises(Py4JJavaError, match="not a multiple"):
        sc.binaryRecords(str(tmp_path / "bin"), 4).count()
    with pytest.raises(Py4JJavaError, match="saveAsPickleFile"):
        sc.pickleFile(str(tmp_path / "bin")).count()


def test_a_pickle_file_of_spark(sc, tmp_path):
    """Spark 4.3.0 wrote it. Ours differs only in the random marker that follows the header."""
    header = b'SEQ\x06!org.apache.hadoop.io.NullWritable"org.apache.hadoop.io.BytesWritable' + bytes(6)
    marker = bytes.fromhex("86fe6750cebff9346d7accdfe93a8531")
    record = bytes.fromhex(
        "000000480000000000000044aced0005757200035b5b424bfd19156767db37020000787000000001757200025b42acf317f8060854e0"
        "02000078700000001180059506000000000000005d944b01612e"
    )
    (tmp_path / "sparks").write_bytes(header + marker + record)
    assert sc.pickleFile(str(tmp_path / "sparks")).collect() == [1]
    sc.parallelize([1], 1).saveAsPickleFile(str(tmp_path / "ours"), 1)
    ours = (tmp_path / "ours/part-00000").read_bytes()
    assert (ours[: len(header)], ours[len(header + marker) :]) == (header, record)


def test_the_rdd_of_a_dataframe(spark):
    ids = lambda df: parts(df.rdd.map(lambda row: row.id))  # noqa: E731
    assert ids(spark.range(0, 6, 1, 3)) == [[0, 1], [2, 3], [4, 5]]
    df = spark.range(3).repartition(5, "id").where("id >= 0")
    placed = df.select("id", F.spark_partition_id()).collect()
    assert ids(df) == [[id for id, at in placed if at == part] for part in range(5)]
    assert spark.range(2).repartition(7).cache().sortWithinPartitions("id").rdd.getNumPartitions() == 7
    assert sum(ids(spark.range(200_000).orderBy(F.desc("id"))), []) == list(range(199_999, -1, -1))
    assert spark.range(0).rdd.collect() == [] and df.rdd is df.rdd
    assert spark.sql("SELECT 1 AS a, 2 AS a").rdd.map(tuple).collect() == [(1, 2)]
    assert spark.sql("SELECT 1 AS a, NULL AS b").toJSON().collect() == ['{"a":1}']


def test_the_dataframe_of_an_rdd(spark, sc):
    row = Row(
        n=1,
        at=datetime.datetime(2024, 5, 6, 7, 8),
        day=datetime.date(2024, 5, 6),
        price=decimal.Decimal("1.5"),
        nested=Row(list=[1.0, None], map={"k": b"v"}),
    )
    df = sc.parallelize([row], 3).toDF()
    assert df.collect() == df.rdd.collect() == [row]
    both = sc.parallelize([(1, None), (2, "b")]) + sc.parallelize([(3, "c")])
    assert both.toDF(["n"]).collect() == [Row(n=1, _2=None), Row(n=2, _2="b"), Row(n=3, _2="c")]
    assert spark.createDataFrame(sc.parallelize([{"b": 1}]), "a int, b int").collect() == [Row(a=None, b=1)]
    assert spark.createDataFrame(sc.range(3), IntegerType()).agg(F.sum("value")).first()[0] == 3
    assert spark.createDataFrame(sc.emptyRDD(), "a int").count() == 0
    assert spark.read.json(sc.parallelize(['{"a": 1}'])).collect() == [Row(a=1)]
    assert spark.read.schema("a long").json(sc.parallelize([b'{"b": 1}'])).collect() == [Row(a=None)]
    assert spark.read.csv(sc.parallelize(["1;x"]), both.toDF().schema, sep=";").collect() == [(1, "x")]
    assert spark.read.option("header", True).csv(sc.parallelize(["a", "x"], 1)).collect() == [Row(a="x")]
    if hasattr(spark.read, "xml"):
        assert spark.read.xml(sc.parallelize(["<r><a>1</a></r>"]), rowTag="r").collect() == [Row(a=1)]
    with pytest.raises(PySparkException, match="can not accept"):
        spark.createDataFrame(sc.parallelize([("x",)]), "a int").collect()


def test_foreach_runs_on_the_executors(spark, tmp_path):
    spark.range(3).foreach(lambda row: (tmp_path / f"row{row.id}").write_text(str(os.getpid())))
    spark.range(4).repartition(2).foreachPartition(lambda rows: (tmp_path / f"part{min(rows).id}").touch())
    assert len(list(tmp_path.glob("row*"))) == 3 and len(list(tmp_path.glob("part*"))) == 2
    assert (tmp_path / "row0").read_text() != str(os.getpid())


def test_errors(sc):
    with pytest.raises(Py4JJavaError, match=r"(?s)rdd_cases\.py.*KeyError: 0") as failure:
        sc.range(1).map(lambda x: {}[x]).reduceByKey(add).collect()
    assert failure.value.getCondition() == "PYTHON_EXCEPTION" and "KeyError" in failure.value.java_exception.toString()
    with pytest.raises(Py4JJavaError, match="EOFError"):
        (sc.range(1).map(lambda _: pickle.loads(b"")) + sc.range(1)).map(str).collect()
    rdd, lock = sc.range(1), threading.Lock()
    for captured in (rdd, sc, lock):
        with pytest.raises(pickle.PicklingError):
            rdd.map(lambda _, captured=captured: captured).collect()
    with pytest.raises(Py4JJavaError, match="non-existent partition"):
        sc.runJob(rdd, list, [99])


def test_functions_cannot_use_sessions_or_dataframes(spark, sc):
    df = spark.range(1)
    for use in (
        sc.range(1).map(lambda _: spark.range(1).count()).collect,
        sc.range(1).map(lambda _: df.count()).collect,
        lambda: df.select(F.udf(lambda _: df.count())("id")).collect(),
    ):
        with pytest.raises(pickle.PicklingError, match="CONTEXT_ONLY_VALID_ON_DRIVER"):
            use()


def test_barrier_stages(sc):
    def gather(index, values):
        context = BarrierTaskContext.get()
        assert index == context.partitionId() == TaskContext.get().partitionId()
        yield "+".join(context.allGather(str(sum(values))))

    def gathered(rdd):
        return rdd.barrier().mapPartitionsWithIndex(gather)

    rdd = gathered(sc.parallelize([1, 2, 3, 4], 2))
    assert rdd.glom().collect() == [["3+7"], ["3+7"]]
    assert gathered(sc.parallelize([5], 2)).collect() == ["0+5"] * 2
    assert gathered(sc.range(4).keyBy(int).partitionBy(2).values()).collect() == ["2+4"] * 2
    assert rdd.map(lambda text: (text, 1)).reduceByKey(add, 3).first() == ("3+7", 2)
    assert rdd.toDF("string").count() == 2
    with pytest.raises(Py4JJavaError, match="(?i)barrier"):
        rdd.first()
    # Spark refuses these.
    assert gathered(sc.parallelize([1], 1) + sc.parallelize([2], 1)).collect() == ["1+2"] * 2
    assert (rdd + rdd).collect() == ["3+7"] * 4
    assert rdd.coalesce(1).first() == "3+7"
    assert rdd.cache().count() == 2


def test_a_barrier_includes_the_function_of_a_dataframe(spark):
    def gather(batches):
        sizes = BarrierTaskContext.get().allGather(str(sum(map(len, batches))))
        yield pd.DataFrame({"sizes": ["+".join(sizes)]})

    for df in (spark.range(8).repartition(2), spark.range(8, numPartitions=2)):
        rdd = df.mapInPandas(gather, "sizes string").rdd.barrier().mapPartitions(lambda rows: rows)
        assert rdd.getNumPartitions() == 2
        assert rdd.collect() == [("4+4",)] * 2


def test_resource_profiles(sc):
    def cpus(requests):
        rdd = sc.range(2, numSlices=2).withResources(ResourceProfileBuilder().require(requests).build)
        assert rdd.getResourceProfile().taskResources.keys() == requests.requests.keys()
        return rdd.map(lambda _: TaskContext.get().cpus()).collect()

    most = 2 if sc.master == "local[2]" else 1
    assert sc.range(1).getResourceProfile() is None
    assert cpus(TaskResourceRequests().cpus(most)) == [most] * 2
    with pytest.raises(Py4JJavaError, match=f"needs {most + 1} cores"):
        cpus(TaskResourceRequests().cpus(most + 1))
    with pytest.raises(Py4JJavaError, match="UNSUPPORTED_FEATURE.*gpu"):
        cpus(TaskResourceRequests().resource("gpu", 1))


def test_what_is_not_supported(sc):
    from pyspark.mllib.clustering import KMeans
    from pyspark.streaming import StreamingContext

    rdd = sc.range(1)
    for use in (
        lambda: rdd.saveAsHadoopFile("f", "a.Format"),
        lambda: sc.hadoopFile("f", "a.Format", "a.Key", "a.Value"),
        lambda: sc.textFile("ftp://host/f").count(),
        lambda: KMeans.train(rdd, 2),
        lambda: StreamingContext(sc, 1),
    ):
        with pytest.raises(PySparkException, match="UNSUPPORTED_FEATURE"):
            use()


def test_a_job_group_is_tracked_and_cancelled(sc, tmp_path):
    started, tracker, seen = tmp_path / "started", sc.statusTracker(), []

    def cancel():
        while not started.exists():
            time.sleep(0.01)
        seen.extend(tracker.getStageInfo(stage).numTasks for stage in tracker.getActiveStageIds())
        sc.cancelJobGroup("slow")

    thread = threading.Thread(target=cancel, daemon=True)
    thread.start()
    sc.setJobGroup("slow", "never ends")
    try:
        assert sc.range(1).map(lambda _: TaskContext.get().getLocalProperty("spark.jobGroup.id")).collect() == ["slow"]
        with pytest.raises(Py4JJavaError, match="(?i)cancel"):
            sc.range(3, numSlices=3).foreach(lambda _: (started.touch(), time.sleep(3600)))
    finally:
        sc.setJobGroup(None, None)
    thread.join()
    statuses = [tracker.getJobInfo(job).status for job in tracker.getJobIdsForGroup("slow")]
    assert statuses == ["FAILED", "SUCCEEDED"] and seen == [3] and not tracker.getActiveJobsIds()
