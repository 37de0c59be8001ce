"""A suite as its author would write it for classic PySpark. test_hook.py runs it with `pytest --sparkc`."""

import contextlib
import functools
import gc
import operator
import pickle
import threading
from datetime import datetime
from decimal import Decimal
from importlib.util import find_spec
from pathlib import Path
from unittest import mock

import pandas as pd
import pyspark
import pytest
from pyspark import SparkConf, SparkContext, SparkFiles
from pyspark.errors import AnalysisException, PySparkException
from pyspark.errors.exceptions import captured, connect
from pyspark.sql import Observation, SparkSession, SQLContext, Window
from pyspark.sql import functions as F

IS_SPARK_3 = pyspark.__version__ < "4"


@pytest.fixture
def spark():
    return SparkSession.builder.master("local[2]").appName("cases").getOrCreate()


@pytest.fixture
def stopped(spark):
    spark.stop()
    yield
    SparkContext.getOrCreate().stop()


@contextlib.contextmanager
def requests(spark):
    """Collects (RPC, request)."""
    seen, stub = [], spark.client._stub
    originals = {name: getattr(stub, name) for name in ("AnalyzePlan", "ExecutePlan", "Config", "ReleaseExecute")}
    for name, call in originals.items():
        setattr(stub, name, lambda request, n=name, c=call, **rest: seen.append((n, request)) or c(request, **rest))
    try:
        yield seen
    finally:
        vars(stub).update(originals)


def test_classic_names(spark):
    df, sql = spark.range(1), pyspark.sql
    pairs = [
        (spark, SparkSession),
        (spark.newSession(), SparkSession),
        (spark.sparkContext, SparkContext),
        (df, sql.DataFrame),
        (df.id, sql.Column),
        (df.groupBy(), sql.GroupedData),
        (df.na, sql.DataFrameNaFunctions),
        (spark.read, sql.DataFrameReader),
        (df.write, sql.DataFrameWriter),
        (df.writeTo("t"), sql.DataFrameWriterV2),
        (spark.catalog, sql.Catalog),
        (spark.conf, sql.conf.RuntimeConfig),
        (Observation("o"), Observation),
        (Window.orderBy("id"), sql.WindowSpec),
    ]
    assert [cls for value, cls in pairs if not isinstance(value, cls)] == []
    assert SparkSession.getActiveSession() is SparkSession.builder.getOrCreate() is df.sparkSession is spark


def test_mistakes_are_raised_where_they_are_made(spark):
    df = spark.sql("SELECT 1 AS id, named_struct('x', 2) AS s")
    for mistake in [
        lambda: df.select("nope"),
        lambda: df["nope"],
        lambda: df.limit(1).where("nope"),
        lambda: df.limit(-1),
        lambda: df.union(spark.range(1)),
        lambda: spark.table("nope"),
        lambda: spark.sql("SELECT nope"),
    ]:
        with pytest.raises(AnalysisException):
            mistake()
    assert hasattr(df, "id") and not hasattr(df, "nope")
    assert df.select(df["ID"], df["s.x"]).first() == (1, 2)


def test_a_dataframe_keeps_the_view_that_it_was_made_from(spark):
    spark.range(3).createOrReplaceTempView("v")
    df = spark.sql("SELECT * FROM v")
    df.where("id > 0").createOrReplaceTempView("v")
    assert (df.count(), spark.table("v").count()) == (3, 2)


def test_self_join_and_columns_of_collected_dataframes(spark):
    left = spark.range(3)
    right = left.withColumn("next", left.id + 1)
    column, joined = right.next, left.alias("l").join(right, F.col("l.id") == right.next)
    del left, right
    for _ in range(200):
        spark.range(1)
    assert sorted(row[0] for row in joined.select(column).collect()) == [1, 2]


@pytest.mark.skipif(IS_SPARK_3, reason="they came with 4.0")
def test_correlated_subqueries(spark):
    outer, inner = spark.range(4).toDF("a"), spark.range(2).toDF("b")
    matching = inner.where(F.col("b") == F.col("a").outer()).select("b")
    assert sorted(row.a for row in outer.where(matching.exists()).collect()) == [0, 1]
    assert sorted(outer.lateralJoin(matching).collect()) == [(0, 0), (1, 1)]
    with pytest.raises(AnalysisException):
        outer.where(inner.where(F.col("nope").outer() == 1).exists())
    assert spark.sql("SELECT max(b) FROM {t}", t=inner).first()[0] == 1


def test_a_long_chain_sends_small_requests_and_releases_its_steps(spark):
    observation = Observation()
    df = spark.range(3).observe(observation, F.count("*").alias("n"))
    first = spark.range(1)._plan.plan(None)
    with requests(spark) as seen:
        for _ in range(1000):
            df = df.withColumn("id", df.id + 1)
        assert [row.id for row in df.collect()] == [1000, 1001, 1002]
    assert observation.get == {"n": 3}
    assert max(request.ByteSize() for name, request in seen if name == "AnalyzePlan") < 1000
    assert len(seen) < 2020
    with pytest.raises(PySparkException, match="DATAFRAME_NOT_FOUND"):
        spark.client.analyze("schema", first)


def test_round_trips(spark):
    df = spark.range(3)
    df.show()  # 3.5 reads settings for it
    for action, expected in [
        (lambda: spark.sql("SELECT 1").collect(), ["AnalyzePlan", "ExecutePlan"]),
        *((action, ["ExecutePlan"]) for action in (df.count, df.first, df.show, df.isEmpty)),
        (spark.catalog.currentDatabase, ["ExecutePlan"]),
    ]:
        gc.collect()
        spark.client.release_collected()
        spark.client._unreleased_weight = 0
        with requests(spark) as seen:
            action()
        assert [name for name, _ in seen] == expected


def test_settings_are_read_again_after_a_change(spark):
    spark = spark.newSession()
    assert spark.conf.get("my.key", None) is None
    spark.conf.set("my.key", "a")
    assert spark.conf.get("my.key", None) == "a"
    spark.sql("SET my.key = b")
    assert spark.conf.get("my.key", None) == "b"


def test_a_new_session_shares_tables_but_not_views(spark):
    created = spark.catalog.createTable("shared", schema=spark.range(1).schema, source="parquet")
    spark.range(1).createOrReplaceTempView("private")
    other = spark.newSession()
    assert created.count() == other.table("shared").count() == 0
    assert not other.catalog.tableExists("private") and other.sparkContext is spark.sparkContext
    spark.sql("DROP TABLE shared")


def test_context(spark, tmp_path):
    sc = spark.sparkContext
    assert (sc.appName, sc.master, sc.defaultParallelism, sc.version) == ("cases", "local[2]", 2, spark.version)
    assert sc.applicationId and sc.getConf().get("spark.app.name") == "cases"
    (tmp_path / "f.txt").write_text("text")
    sc.addFile(str(tmp_path / "f.txt"))
    assert Path(SparkFiles.get("f.txt")).read_text() == "text"
    with pytest.raises(PySparkException, match="LOUD"):
        sc.setLogLevel("LOUD")
    for use in (lambda: sc.parallelize([1]), lambda: sc.textFile("f"), lambda: spark.range(1).rdd):
        if IS_SPARK_3 or find_spec("pyspark.core"):
            assert use().context is sc
        else:
            with pytest.raises(PySparkException, match="UNSUPPORTED_FEATURE.*install"):
                use()
    assert sc._jvm is spark._jvm


def test_checkpoint(spark, tmp_path):
    spark.sparkContext.setCheckpointDir(str(tmp_path))
    df = spark.newSession().range(5).checkpoint().where("id > 1")
    gc.collect()
    assert df.count() == 3 and list(tmp_path.iterdir())


def test_cancel_a_job_group_that_a_thread_inherited(spark):
    sc, errors = spark.sparkContext, []

    def run():
        try:
            spark.range(10**15).selectExpr("max(hash(id))").collect()
        except PySparkException as error:
            errors.append(error)

    sc.setJobGroup("a, group", "endless")
    thread = pyspark.InheritableThread(target=run, daemon=True)
    thread.start()
    sc.setJobGroup("another", "short")
    while thread.is_alive():
        sc.cancelJobGroup("a, group")
        thread.join(0.05)
    assert "CANCEL" in str(errors[0]).upper() and spark.range(2).count() == 2


def test_threads_share_the_session(spark):
    counts = []

    def run():
        df = SparkSession.builder.getOrCreate().range(10)
        for _ in range(100):
            df = df.select("id")
        counts.append(df.count())

    threads = [threading.Thread(target=run) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert counts == [10] * 4


def test_a_column_works_in_every_dataframe_that_has_it_from_the_same_source(spark):
    base = spark.createDataFrame([(1, 10), (2, 20)], "id int, n int")
    derived = base.filter("id > 1").withColumn("n", base.n + 1)
    assert [row.id for row in base.select(derived.id).collect()] == [1, 2]
    assert base.select("n", "id").filter(derived.id > 1).collect() == [(20, 2)]
    assert base.join(spark.range(2).toDF("k"), derived.id == F.col("k")).collect() == [(1, 10, 1)]
    for stranger in derived.n, spark.range(1).id:
        with pytest.raises(AnalysisException, match="CANNOT_RESOLVE_DATAFRAME_COLUMN"):
            base.select(stranger)
    if not IS_SPARK_3:
        inner = base.filter(F.col("id") > derived.id.outer())
        assert derived.filter(~inner.exists()).count() == 1
    assert base.withColumn("z", F.lit(0)).filter(base.filter("n > 10").id > 1).count() == 1


def test_assert_data_frame_equal(spark):
    from pyspark.testing import assertDataFrameEqual

    assertDataFrameEqual(spark.range(2), spark.createDataFrame([(1,), (0,)], "id long"))
    with pytest.raises(AssertionError, match="DIFFERENT_ROWS"):
        assertDataFrameEqual(spark.range(2), spark.range(3))


def test_expressions_may_be_deep(spark):
    df = spark.range(3)
    some = functools.reduce(operator.or_, [df.id == i for i in range(1, 200)])
    assert df.filter(some).select(sum([df.id] * 200)).collect() == [(200,), (400,)]


def test_a_decimal_literal_has_its_own_digits(spark):
    df = spark.range(1).select(*(F.lit(Decimal(text)) for text in ("1.50", "0.001", "1E+3")))
    assert [name for _, name in df.dtypes] == ["decimal(3,2)", "decimal(3,3)", "decimal(4,0)"]


def test_the_names_of_aggregates_in_a_dictionary(spark):
    df = spark.range(3)
    for name, column, value in ("mean", "avg(id)", 1), ("std", "stddev(id)", 1), ("size", "count(id)", 3):
        assert df.agg({"id": name}).first()[column] == df.groupBy().agg({"id": name}).first()[column] == value


@pytest.mark.filterwarnings("ignore:createDataFrame converts row by row")
def test_pandas_data_that_arrow_cannot_convert(spark):
    data = pd.DataFrame({"mixed": [1, "x"], "t": pd.to_datetime(["2020-01-01 10:00:00.123456789", None])})
    other = spark.newSession()
    other.conf.set("spark.sql.session.timeZone", "Asia/Tokyo")
    df = other.createDataFrame(data)
    assert df.collect() == [("1", datetime(2020, 1, 1, 10, 0, 0, 123456)), ("x", None)]
    df = other.createDataFrame(data, "mixed string, t timestamp_ntz")
    assert df.first() == ("1", datetime(2020, 1, 1, 10, 0, 0, 123456))
    with pytest.raises(TypeError):
        other.createDataFrame(data, "mixed int, t timestamp")
    other.conf.set("spark.sql.execution.arrow.pyspark.enabled", True)
    other.conf.set("spark.sql.execution.arrow.pyspark.fallback.enabled", False)
    with pytest.raises((TypeError, ValueError)):
        other.createDataFrame(data)


def test_the_libraries_of_pyspark_can_be_patched(spark):
    from pyspark.ml.feature import Tokenizer

    assert Tokenizer(inputCol="s", outputCol="w").transform(spark.sql("SELECT 'a b' s")).first().w == ["a", "b"]
    if IS_SPARK_3 or find_spec("pyspark.core"):
        from pyspark.mllib.evaluation import MulticlassMetrics

        assert MulticlassMetrics(spark.sparkContext.parallelize([(0.0, 0.0), (1.0, 0.0)])).accuracy == 0.5


@pytest.mark.parametrize("module", ["pyspark.sql", "pyspark.sql.connect.readwriter"])
def test_a_mocked_writer_does_not_write(spark, tmp_path, module):
    with mock.patch(f"{module}.DataFrameWriter.parquet") as fake:
        spark.range(1).write.mode("append").parquet(str(tmp_path))
    assert fake.call_args == mock.call(str(tmp_path)) and not list(tmp_path.iterdir())


def test_an_error_has_the_classes_of_both_clients(spark):
    with pytest.raises(connect.AnalysisException) as raised:
        spark.table("nope")
    for error in raised.value, pickle.loads(pickle.dumps(raised.value)):
        assert isinstance(error, captured.AnalysisException) and error.getSqlState() == "42P01"
        assert str(error).startswith(f"[{error.getCondition()}]")


def test_members_of_the_jvm(spark, tmp_path, monkeypatch):
    df = spark.range(1)
    assert df._jdf.schema().simpleString() == "struct<id:bigint>"
    assert (df.id + 1)._jc.toString() == ("(id + 1)" if IS_SPARK_3 else "+(id, 1)")
    for owner, remedy in (df._jdf, "DataFrame"), (df.id._jc, "Column"), (spark._jsc.sc(), "SparkContext"):
        with pytest.raises(AttributeError, match=f"org.apache.spark.*other.*Use.*{remedy}"):
            owner.other()
    monkeypatch.chdir(tmp_path)
    df.write.csv("relative")
    path = spark._jvm.org.apache.hadoop.fs.Path("relative")
    assert path.getFileSystem(spark._jsc.hadoopConfiguration()).delete(path, True)


def test_a_fixture_resets_pysparks_globals_and_reuses_the_settings(stopped, capfd):
    first = SparkContext("local[1]", "first")
    conf, inner, first_id = first.getConf().setAppName("second"), first._jsc.sc(), first.applicationId
    first.stop()
    assert first._jsc is None and inner.isStopped() and SparkSession._instantiatedSession is None
    first._jvm.System.clearProperty("spark.driver.port")
    SparkContext._gateway = SparkContext._jvm = SparkContext._active_spark_context = None

    class Own(SparkContext):
        pass

    second = Own(conf=conf)
    assert SparkContext._active_spark_context is second and SparkContext._jvm is second._gateway.jvm
    assert (type(second), second.appName) == (Own, "second") and second.applicationId != first_id
    assert "WARN" not in capfd.readouterr().err


def test_a_session_may_become_garbage_while_a_file_is_added(spark, tmp_path, monkeypatch):
    from sparkc.connection import uploads

    def upload(client, *arguments):
        others.clear()
        gc.collect()
        stock(client, *arguments)
        assert not any(each.is_closed for each in clients)

    others, stock = [spark.newSession()], uploads.upload
    clients = [spark.client, others[0].client]
    monkeypatch.setattr(uploads, "upload", upload)
    (tmp_path / "g.txt").write_text("text")
    spark.sparkContext.addFile(str(tmp_path / "g.txt"))
    assert not others


def test_context_first(stopped):
    with SparkContext(conf=SparkConf().setMaster("local[3]").setAppName("old")) as sc:
        with pytest.raises(ValueError, match="multiple SparkContexts"):
            SparkContext()
        spark = SparkSession(sc)
        assert spark.sparkContext is sc is SparkContext.getOrCreate() and sc.defaultParallelism == 3
        context = SQLContext(sc)
        context.range(2).createOrReplaceTempView("v")
        assert context.tableNames() == ["v"] and context.sql("SELECT * FROM v").count() == 2
    assert SparkSession.getActiveSession() is None and SparkContext._active_spark_context is None


def test_a_dataframe_keeps_the_time_zone_that_it_was_made_in(spark):
    session = spark.newSession()
    session.conf.set("spark.sql.session.timeZone", "UTC")
    text = F.timestamp_seconds("id").cast("string")
    in_utc = session.range(1).select("id", text.alias("before"))
    session.conf.set("spark.sql.session.timeZone", "Asia/Tokyo")
    assert in_utc.collect() == [(0, "1970-01-01 00:00:00")]
    assert in_utc.withColumn("after", text).collect() == [(0, "1970-01-01 00:00:00", "1970-01-01 09:00:00")]


def test_hive_tables_outlive_the_session(stopped, tmp_path):
    builder = SparkSession.builder.config("spark.sql.warehouse.dir", str(tmp_path)).enableHiveSupport()
    with builder.getOrCreate() as spark:
        spark.sql("CREATE TABLE t USING parquet AS SELECT 7 AS n")
    sc = SparkContext("local", "static settings still act")
    assert builder.getOrCreate().table("t").first().n == 7 and builder.getOrCreate().sparkContext is sc
