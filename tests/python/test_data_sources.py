"""Python data sources, locally and on two workers. Classes are defined inside functions, to be pickled by value."""

import contextlib
import json
import os
import signal
import threading
import time
from datetime import UTC, date, datetime
from decimal import Decimal
from pathlib import Path

import pyarrow as pa
import pytest
from pyspark import TaskContext
from pyspark.errors import AnalysisException, PySparkException, PythonException
from pyspark.sql import datasource as ds
from pyspark.sql import functions as F
from pyspark.sql.types import LongType, StructField, StructType
from support.harness import until
from test_dataframes import rows

PUSHDOWN = "spark.sql.python.filterPushdown.enabled"
needs_pushdown = pytest.mark.skipif(not hasattr(ds, "Filter"), reason="pushFilters came with PySpark 4.1")


def register(spark, name="test", schema="id long, part int", base=ds.DataSourceWriter, **methods):
    """A source whose reader and writer have `methods`, and the source's options as .options."""

    def init(self, options, given, overwrite=None):
        self.options, self.schema, self.overwrite = options, given, overwrite
        methods.get("created", lambda _: None)(self)

    reader = type("Reader", (ds.DataSourceReader,), {"__init__": init, "read": None, **methods})
    writer = type("Writer", (base,), {"__init__": init, "write": None, **methods})
    members = {
        "schema": schema if callable(schema) else lambda self: schema,
        "reader": lambda self, schema: reader(self.options, schema),
        "writer": lambda self, schema, overwrite: writer(self.options, schema, overwrite),
    }
    spark.dataSource.register(type(name, (ds.DataSource,), members))
    return spark.read.format(name)


def numbers(spark, sizes, log=None, name="test"):
    """Partition p has the rows (0, p) … (sizes[p] - 1, p)."""

    def read(self, partition):
        if log:
            with open(log, "a") as file:
                file.write("read\n")
        return ((i, partition.value) for i in range(sizes[partition.value]))

    return register(spark, name, read=read, partitions=lambda self: list(map(ds.InputPartition, range(len(sizes)))))


def directory_source(spark, name="test", fails=lambda row: False, **overrides):
    """Lines of JSON in the directory `path`. Staged files are named by partition; only commit and abort touch them."""

    class Staged(ds.WriterCommitMessage):
        def __init__(self, path):
            self.path = path

    def write(self, iterator):
        path = Path(self.options["path"], f"{TaskContext.get().partitionId()}.staged")
        with open(path, "x") as file:
            for row in iterator:
                if fails(row):
                    path.unlink()
                    raise ValueError("a bad row")
                print(json.dumps(list(row)), file=file)
        return Staged(path)

    def commit(self, messages):
        for old in Path(self.options["path"]).glob("*.json") if self.overwrite else ():
            old.unlink()
        for message in messages:
            message.path.rename(message.path.with_name(os.urandom(8).hex() + ".json"))

    def abort(self, messages):
        for message in filter(None, messages):
            message.path.unlink()
        Path(self.options["path"], "aborted").write_text(json.dumps([bool(m) for m in messages]))

    def partitions(self):
        return list(map(ds.InputPartition, Path(self.options["path"]).glob("*.json")))

    def read(self, partition):
        return map(json.loads, partition.value.read_text().splitlines() if partition and partition.value else [])

    methods = {"write": write, "commit": commit, "abort": abort, "partitions": partitions, "read": read}
    return register(spark, name, "id long", **(methods | overrides))


def raising(text):
    def method(*_):
        raise ValueError(text)

    return method


def names(directory):
    return sorted(path.name for path in directory.iterdir())


# ---- reading ----


@pytest.mark.nightly(one_in=2)
def test_partitions_keep_their_numbers_and_order_also_when_empty(anywhere):
    sizes = [0, 25_000, 1, 0, 3]
    df = numbers(anywhere, sizes).load()
    expected = [(i, p, p) for p, size in enumerate(sizes) for i in range(size)]
    assert rows(df.select("*", F.spark_partition_id())) == expected
    assert df.count() == sum(sizes)
    assert rows(df.select("part").filter("id = 2")) == [(1,), (4,)]
    assert rows(df.limit(2)) == [(0, 1), (1, 1)]
    assert df.coalesce(2).select(F.spark_partition_id()).distinct().count() == 2
    assert rows(numbers(anywhere, [0, 0]).load()) == []


@pytest.mark.nightly(one_in=2)
def test_many_partitions(anywhere):
    df = numbers(anywhere, [2] * 500).load()
    assert rows(df.agg(F.count("*"), F.count_distinct("part"), F.sum("id"))) == [(1000, 500, 500)]


def test_partitions_are_read_on_both_executors(remote):
    def read(self, partition):
        yield (Path(f"/proc/{os.getppid()}/stat").read_text().rsplit(")", 1)[1].split()[1],)

    source = register(remote, schema="executor string", read=read, partitions=lambda _: [ds.InputPartition(0)] * 16)
    assert source.load().distinct().count() == 2


def test_arrow_batches_and_an_instance_that_remembers_its_schema_call(anywhere):
    class Remembering(ds.DataSource):
        def schema(self):
            self.n = 3
            return StructType([StructField("n", LongType(), False, {"unit": "m"})])

        def reader(self, schema):
            batch = pa.record_batch([range(self.n)], pa.schema([pa.field("n", pa.int64(), False)]))
            return type("Reader", (ds.DataSourceReader,), {"read": lambda *_: iter([batch, batch.slice(2)])})()

    anywhere.dataSource.register(Remembering)
    df = anywhere.read.format("REMEMBERING").load()
    assert df.schema == StructType([StructField("n", LongType(), False, {"unit": "m"})])
    assert rows(df) == [(0,), (1,), (2,), (2,)]


def test_options_paths_and_a_given_schema_reach_the_source(spark):
    def read(self, partition):
        yield (json.dumps(dict(self.options)), self.schema.simpleString())

    def seen(*path, **options):
        source = register(spark, schema=raising("not asked"), read=read).schema("o string, s string")
        ((got, schema),) = rows(source.load(*path, **options))
        assert schema == "struct<o:string,s:string>"
        return json.loads(got)

    assert seen(Key="é") == {"key": "é"}
    assert seen("db://host/a*") == {"path": "db://host/a*"}
    assert json.loads(seen(["a", 'b"'])["paths"]) == ["a", 'b"']


def test_joins_with_a_file_table_and_with_itself(anywhere, tmp_path):
    anywhere.range(0, 100, 10).write.parquet(str(tmp_path / "t"))
    df = numbers(anywhere, [25, 5]).load()
    assert sorted(rows(df.join(anywhere.read.parquet(str(tmp_path / "t")), "id"))) == [(0, 0), (0, 1), (10, 0), (20, 0)]
    assert df.alias("a").join(df.alias("b"), "id").count() == 5 * 4 + 20
    assert df.union(df).count() == 60
    assert df.repartitionByRange(3, "id").count() == 30


def test_a_cached_source_is_read_once_and_not_confused_with_another(anywhere, tmp_path):
    log = tmp_path / "log"
    df = numbers(anywhere, [3, 0, 2], log).load().cache()
    assert (df.count(), df.filter("id = 0").count()) == (5, 2)
    assert log.read_text().split() == ["read"] * 3
    assert anywhere.read.format("test").schema("id string, part int").load().first().id == "0"
    assert numbers(anywhere, [7], log).load().count() == 7


def test_exceptions_while_reading(anywhere):
    with pytest.raises(AnalysisException, match=r"(?s)PYTHON_DATA_SOURCE_ERROR.*create.*ValueError: no schema"):
        register(anywhere, schema=raising("no schema")).load().collect()
    for method in ("created", "partitions"):
        with pytest.raises(AnalysisException, match=rf"(?s)PYTHON_DATA_SOURCE_ERROR.*plan a read.*in {method}"):
            register(anywhere, **{method: raising(f"in {method}")}).load().collect()
    with pytest.raises(PythonException, match="ValueError: no rows"):
        register(anywhere, read=raising("no rows")).load().collect()
    with pytest.raises(PySparkException, match="PYTHON_WORKER_EXITED"):
        register(anywhere, partitions=lambda _: os._exit(3)).load().collect()
    assert numbers(anywhere, [2]).load().count() == 2


@pytest.mark.parametrize(
    ("schema", "error"),
    [
        ("int", "INVALID_SCHEMA.NON_STRUCT_TYPE"),
        ("a b c", "PARSE_SYNTAX_ERROR|UNSUPPORTED_DATATYPE"),
        (None, "DATA_SOURCE_TYPE_MISMATCH"),
        (StructType(), "has no columns"),
        ("a char(2)", "use STRING"),
    ],
)
def test_invalid_schemas(spark, schema, error):
    with pytest.raises(PySparkException, match=error):
        register(spark, schema=schema).load().collect()


def test_names(spark, server):
    with pytest.raises(AnalysisException, match="DATA_SOURCE_ALREADY_EXISTS"):
        register(spark, "Parquet")
    df = numbers(spark, [2], name="range").load()
    assert rows(df.select(F.input_file_name()).distinct()) == [("",)]
    assert df.inputFiles() == []
    numbers(spark, [1])
    other = type(spark).builder.remote(server.url).create()
    with pytest.raises(PySparkException, match="DATA_SOURCE_NOT_FOUND"):
        other.read.format("test").load().collect()
    other.stop()


# ---- filters ----


@needs_pushdown
def test_accepted_filters_are_left_to_the_reader(anywhere):
    def push(self, filters):
        self.first = next((f.value for f in filters if isinstance(f, ds.GreaterThanOrEqual)), 0)
        return [f for f in filters if not isinstance(f, ds.GreaterThanOrEqual)]

    def read(self, partition):
        return ((i, self.first) for i in [-1, *range(self.first, 10)])  # -1 shows that nobody checks again

    df = register(anywhere, pushFilters=push, read=read).load()
    with pytest.raises(AnalysisException, match="DATA_SOURCE_PUSHDOWN_DISABLED"):
        df.collect()
    anywhere.conf.set(PUSHDOWN, True)
    assert rows(df.filter("id >= 7 AND id != 8")) == [(-1, 7), (7, 7), (9, 7)]
    assert rows(df.filter("id >= 9").union(df.filter("id >= 10"))) == [(-1, 9), (9, 9), (-1, 10)]


@needs_pushdown
def test_filters_have_python_values(spark):
    def push(self, filters):
        self.filters = filters
        return []

    def pushed(sql_type, condition):
        def read(self, partition):
            yield (None, repr(getattr(self, "filters", [])))

        df = register(spark, schema=f"x {sql_type}, seen string", pushFilters=push, read=read).load()
        return df.filter(f"({condition}) AND seen IS NOT NULL").select("seen").first()

    def check(sql_type, condition, expected, is_strict=True):
        implied = [ds.IsNotNull(getattr(expected, "child", expected).attribute)] * is_strict
        assert pushed(sql_type, condition).seen == repr([*implied, expected, ds.IsNotNull(("seen",))])

    x = ("x",)
    spark.conf.set(PUSHDOWN, True)
    check("decimal(38,2)", "x < -123456789012345678901234567890.25", ds.LessThan(x, Decimal(f"-{'1234567890' * 3}.25")))
    check("decimal(5,2)", "x = 1.25", ds.EqualTo(x, Decimal("1.25")))
    check("double", "0.1D < x", ds.GreaterThan(x, 0.1))
    check("date", "x <= DATE'1969-12-31'", ds.LessThanOrEqual(x, date(1969, 12, 31)))
    check("timestamp", "x > TIMESTAMP'2020-01-02'", ds.GreaterThan(x, datetime(2020, 1, 2, tzinfo=UTC)))
    check("binary", "x = X'00FF'", ds.EqualTo(x, b"\0\xff"))
    check("string", "x NOT IN ('a', 'é')", ds.Not(ds.In(x, ["a", "é"])))
    check("struct<b: boolean>", "NOT x.b", ds.Not(ds.EqualTo(("x", "b"), True)))
    check("array<int>", "x = array(1, 2)", ds.EqualTo(x, [1, 2]))
    check("int", "x <=> 1", ds.EqualNullSafe(x, 1), is_strict=False)
    for unpushed in [("date", "x < DATE'10000-01-01'"), ("string collate utf8_lcase", "x = 'a'"), ("int", "x % 2 = 0")]:
        assert pushed(*unpushed) is None  # the engine has applied it to the null


# ---- writing ----


@pytest.mark.nightly(one_in=2)
def test_append_and_overwrite(anywhere, tmp_path):
    source = directory_source(anywhere)

    def save(df, mode):
        df.write.format("test").mode(mode).save(str(tmp_path))
        return sorted(n for (n,) in source.load(str(tmp_path)).collect())

    assert save(anywhere.range(0, 30_000, 1, 3), "append") == list(range(30_000))
    assert save(anywhere.range(5).repartition(8), "overwrite") == list(range(5))
    assert save(source.load(str(tmp_path)), "append") == sorted([*range(5)] * 2)
    assert save(anywhere.range(0), "overwrite") == []
    assert len(names(tmp_path)) == 1  # write() was called even without rows


@pytest.mark.nightly(one_in=2)
def test_no_two_calls_of_write_have_the_same_partition_id(anywhere, tmp_path):
    anywhere.range(0, 400, 1, 40).write.parquet(str(tmp_path / "in"))
    files = anywhere.read.parquet(str(tmp_path / "in"))
    source = directory_source(anywhere)
    for df, total in [(files, 400), (files.union(files), 800), (files.distinct(), 400), (files.sort("id"), 400)]:
        df.write.format("test").mode("overwrite").save(str(tmp_path))
        assert source.load(str(tmp_path)).count() == total


def test_writers_get_rows_or_batches_with_the_schema(anywhere, tmp_path):
    def write(self, iterator):
        got = [item.to_pylist() if isinstance(item, pa.RecordBatch) else [item.asDict(True)] for item in iterator]
        Path(self.options["path"]).write_text(repr((self.schema.simpleString(), got)))
        return ds.WriterCommitMessage()

    df = anywhere.sql("SELECT 1.5 d, DATE'2020-01-02' day, named_struct('a', array(1, NULL)) s, X'00' b")
    expected = [[{"d": Decimal("1.5"), "day": date(2020, 1, 2), "s": {"a": [1, None]}, "b": b"\0"}]]
    for base in (ds.DataSourceWriter, ds.DataSourceArrowWriter):
        register(anywhere, base=base, write=write)
        df.write.format("test").mode("append").save(str(tmp_path / "out"))
        text = (tmp_path / "out").read_text().replace("bytearray(b'\\x00')", "b'\\x00'")  # of PySpark 4.0
        assert text == repr((df.schema.simpleString(), expected))


def test_abort_gets_the_messages_of_the_other_partitions(anywhere, tmp_path):
    directory_source(anywhere, fails=lambda row: row.id == 4)
    with pytest.raises(PythonException, match="ValueError: a bad row"):
        anywhere.range(9).repartition(3, F.expr("id div 3")).write.format("test").mode("append").save(str(tmp_path))
    assert names(tmp_path) == ["aborted"]
    messages = json.loads((tmp_path / "aborted").read_text())
    assert (messages.count(False), any(messages)) == (1, True)


def test_a_write_is_retried(remote, tmp_path):
    directory_source(remote, fails=lambda row: row.id == 4 and TaskContext.get().attemptNumber() < 3)
    remote.range(9).repartition(3, F.expr("id div 3")).write.format("test").mode("append").save(str(tmp_path))
    assert sorted(row.id for row in remote.read.format("test").load(str(tmp_path)).collect()) == list(range(9))


def test_exceptions_around_a_write(anywhere, tmp_path):
    def save(df=None, **methods):
        directory_source(anywhere, **methods)
        (df or anywhere.range(4)).write.format("test").mode("append").save(str(tmp_path))

    with pytest.raises(AnalysisException, match=r"(?s)plan a write.*no writer"):
        save(created=raising("no writer"))
    assert names(tmp_path) == []
    with pytest.raises(AnalysisException, match=r"(?s)PYTHON_DATA_SOURCE_ERROR.*commit.*no commit"):
        save(commit=raising("no commit"))
    assert names(tmp_path) == ["aborted"]
    with pytest.raises(PythonException, match="no write"):
        save(write=raising("no write"), abort=raising("no abort"))
    with pytest.raises(PythonException, match="DATA_SOURCE_TYPE_MISMATCH"):
        save(write=lambda *_: None)
    (tmp_path / "aborted").unlink()
    with pytest.raises(PySparkException, match="DIVIDE_BY_ZERO"):
        save(anywhere.range(4).selectExpr("1 div id"))
    assert (tmp_path / "aborted").read_text() == "[false]"


def test_a_cancelled_write_is_aborted(anywhere, tmp_path):
    def write(self, iterator):
        Path(self.options["path"], "started").touch()
        time.sleep(3600)

    def interrupt():
        until("the write to start", (tmp_path / "started").exists)
        anywhere.interruptAll()

    directory_source(anywhere, write=write)
    thread = threading.Thread(target=interrupt)
    thread.start()
    with pytest.raises(PySparkException, match="OPERATION_CANCELED"):
        anywhere.range(1).write.format("test").mode("append").save(str(tmp_path))
    thread.join()
    until("the abort", (tmp_path / "aborted").exists)


def test_what_a_writer_cannot_do_is_refused(spark, tmp_path):
    directory_source(spark)
    for mode in ("error", "ignore"):
        with pytest.raises(AnalysisException, match="UNSUPPORTED_DATA_SOURCE_SAVE_MODE"):
            spark.range(1).write.format("test").mode(mode).save(str(tmp_path))
    with pytest.raises(PySparkException, match=r"UNSUPPORTED_FEATURE.*partitioning"):
        spark.range(1).write.format("test").mode("append").partitionBy("id").save(str(tmp_path))
    with pytest.raises(PySparkException, match="requires a file format"):
        spark.sql(f"INSERT OVERWRITE DIRECTORY '{tmp_path}' USING test SELECT 1")
    assert names(tmp_path) == []


# ---- tables and views ----


@pytest.mark.parametrize("kind", ["TABLE", "TEMPORARY VIEW"])
@pytest.mark.nightly(one_in=4)
def test_tables_and_views(anywhere, tmp_path, kind):
    def ids():
        return sorted(n for (n,) in anywhere.table("provided").collect())

    directory_source(anywhere)
    anywhere.sql(f"CREATE {kind} provided USING test OPTIONS (path '{tmp_path}')")
    assert rows(anywhere.sql("DESCRIBE provided")) == [("id", "bigint", None)]
    anywhere.sql("INSERT INTO provided VALUES (1), (2)")
    anywhere.sql("CACHE TABLE provided")
    anywhere.range(3, 4).write.insertInto("provided")
    assert ids() == [1, 2, 3]
    (tmp_path / "outside.json").write_text("[4]")
    assert ids() == [1, 2, 3]
    anywhere.sql("REFRESH TABLE provided")
    assert ids() == [1, 2, 3, 4]
    anywhere.sql("INSERT OVERWRITE provided SELECT max(id) FROM provided")
    assert ids() == [4]
    anywhere.sql(f"DROP {kind.split()[-1]} provided")
    assert len(names(tmp_path)) == 1


def test_create_table_as_and_commands_for_files(spark, server, tmp_path):
    directory_source(spark, fails=lambda row: row.id < 0)
    with pytest.raises(PythonException, match="a bad row"):
        spark.sql(f"CREATE TABLE made USING test LOCATION '{tmp_path}' AS SELECT -1L id")
    assert not spark.catalog.tableExists("made")
    for mode, total in [("append", 2), ("append", 4), ("overwrite", 2)]:
        spark.range(2).write.format("test").mode(mode).saveAsTable("made", path=str(tmp_path))
        assert spark.table("made").count() == total
    before = names(tmp_path)
    for command in [
        "TRUNCATE TABLE made",
        "ANALYZE TABLE made COMPUTE STATISTICS",
        "ALTER TABLE made SET LOCATION '/nowhere'",
        "ALTER TABLE made RECOVER PARTITIONS",
        f"LOAD DATA LOCAL INPATH '{tmp_path}' INTO TABLE made",
        "INSERT INTO made PARTITION (id = 1) SELECT 1",
        "CREATE TABLE alike LIKE made",
    ]:
        with pytest.raises(PySparkException):
            spark.sql(command)
            pytest.fail(command)
    spark.sql("ALTER TABLE made RENAME TO renamed")
    assert spark.table("renamed").count() == 2
    definition = spark.sql("SHOW CREATE TABLE renamed").first()[0]
    spark.sql(definition.replace("renamed", "again"))
    assert spark.table("again").count() == 2
    spark.sql("DROP TABLE again")
    other = type(spark).builder.remote(server.url).create()
    with pytest.raises(PySparkException, match="DATA_SOURCE_NOT_FOUND"):
        other.table("renamed").collect()
    other.sql("DROP TABLE renamed")
    other.stop()
    assert names(tmp_path) == before


def test_tables_of_files_and_of_a_source_replace_each_other(spark, tmp_path):
    def save(df, table, source, **options):
        df.write.format(source).mode("overwrite").saveAsTable(table, **options)
        return spark.table(table).count()

    directory_source(spark)
    assert save(spark.range(2), "replaced", "test", path=str(tmp_path)) == 2
    before = names(tmp_path)
    assert save(numbers(spark, [3], name="numbers").load(), "replaced", "parquet") == 3
    with pytest.raises(PySparkException, match="drop it first"):
        save(spark.range(4), "replaced", "test", path=str(tmp_path))
    with pytest.raises(AnalysisException, match="SCHEMA_NOT_FOUND"):
        save(spark.range(4), "nowhere.t", "test", path=str(tmp_path))
    assert (names(tmp_path), spark.table("replaced").count()) == (before, 3)
    spark.sql("DROP TABLE replaced")


@pytest.mark.nightly
def test_a_read_survives_the_loss_of_an_executor(remote, tmp_path):
    def read(self, partition):
        with contextlib.suppress(FileExistsError):
            (tmp_path / "killed").touch(exist_ok=False)
            daemon = Path(f"/proc/{os.getppid()}/stat").read_text()
            executor = int(daemon.rsplit(")", 1)[1].split()[1])  # its parent
            assert Path(f"/proc/{executor}/cmdline").read_text().split("\0")[1] == "executor"
            (tmp_path / "killed").write_text("executor")
            os.kill(executor, signal.SIGKILL)
        return ((i, partition.value) for i in range(1000))

    source = register(remote, read=read, partitions=lambda self: list(map(ds.InputPartition, range(8))))
    assert sorted(rows(source.load().groupBy("part").count())) == [(part, 1000) for part in range(8)]
    assert (tmp_path / "killed").read_text() == "executor"
