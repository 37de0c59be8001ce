"""Writing Delta tables: Spark's recorded answers, `deltalake` as the reader, and features together."""

import json
import os
import random
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from deltalake import DeltaTable, write_deltalake
from pyspark.errors import PySparkException
from support import delta_scenarios
from support.delta_log import CHECKPOINTS, LONG, TEXT, Table, field
from support.delta_writers import peer_query
from test_delta_peer import OTHERS, PRIMITIVES, plain, rows

SCENARIOS = delta_scenarios.load()
FEATURES = """delta.columnMapping.mode = 'id', delta.enableChangeDataFeed = true, delta.enableRowTracking = true,
    delta.enableDeletionVectors = true, delta.checkpointPolicy = 'v2', delta.checkpoint.writeStatsAsJson = false"""


def files_of(path):
    return {file for file in path.rglob("*") if file.is_file()}


def keep_only_the_last_checkpoint(spark, path):
    version = json.loads((path / "_delta_log/_last_checkpoint").read_text())["version"]
    for file in path.glob("_delta_log/0*"):
        if int(file.name[:20]) < version:
            file.unlink()
    spark.sql(f"REFRESH TABLE delta.`{path}`")


@pytest.mark.parametrize("title", SCENARIOS)
@pytest.mark.nightly(one_in=4)
def test_as_spark(spark, tmp_path, title):
    run = delta_scenarios.Run(spark, tmp_path / title.replace(" ", "_"))
    wrong = [(step, answer, run.message) for step, answer in run.answers(SCENARIOS[title]) if not step.accepts(answer)]
    assert not wrong


@pytest.mark.parametrize("partition_by", [None, list(PRIMITIVES)], ids=["data", "partitions"])
def test_deltalake_reads_all_types(spark, tmp_path, partition_by):
    spark.conf.set("spark.sql.session.timeZone", "America/Los_Angeles")
    data = pa.table({name: pa.array([*values, None], kind) for name, (kind, values) in (PRIMITIVES | OTHERS).items()})
    plain(spark, tmp_path, data).write.save(str(tmp_path / "ours"), "delta", partitionBy=partition_by)
    write_deltalake(tmp_path / "theirs", data)
    query = "SELECT * FROM t ORDER BY int8"
    assert peer_query(tmp_path / "ours", query) == peer_query(tmp_path / "theirs", query)


def test_each_removes_the_files_of_the_other_in_odd_partitions(spark, tmp_path):
    values = [None, " a b ", "a+b", "a%20b", "a/b", "a=b", "a:b", "#?&", "*[a]{b,c}", "'\"\\", "é🐢", "..", "_x"]
    values += [f"x{chr(code)}y" for code in range(33, 127) if not chr(code).isalnum()]
    write_deltalake(
        tmp_path, pa.table({"p": values * 2, "id": [0] * len(values) + [1] * len(values)}), partition_by=["p"]
    )
    spark.sql(f"INSERT INTO delta.`{tmp_path}` REPLACE WHERE id > 0 SELECT DISTINCT p, 2 FROM delta.`{tmp_path}`")
    DeltaTable(tmp_path).delete("id = 0")
    expected = Counter((value, 2) for value in values)
    assert Counter(peer_query(tmp_path, "SELECT p, id FROM t")) == expected == rows(spark.table(f"delta.`{tmp_path}`"))


def test_statistics_span_row_groups_and_omit_doubtful_bounds(spark, tmp_path):
    df = spark.range(0, 100_000, 1, 1).selectExpr(
        "named_struct('n', nullif(id, 7)) s",
        "if(id = 70000, double('nan'), id) nan",
        "date('+12345-01-01') far",
        "concat(repeat('z', 600), id) long",
        "string(unhex('ff')) invalid",
        "if(id % 4 = 0, NULL, array(id, NULL)) list",
    )
    df.write.option("parquet.block.size", 65536).save(str(tmp_path), "delta")
    add = json.loads((tmp_path / f"_delta_log/{0:020}.json").read_text().splitlines()[-1])["add"]
    assert pq.read_metadata(tmp_path / add["path"]).num_row_groups > 1
    assert json.loads(add["stats"]) == {
        "numRecords": 100_000,
        "minValues": {"s": {"n": 0}, "long": "z" * 32},
        "maxValues": {"s": {"n": 99_999}, "long": "z" * 32 + "\x7f"},
        "nullCount": {"s": {"n": 1}, "nan": 0, "far": 0, "long": 0, "invalid": 0, "list": 25_000},
    }


@pytest.mark.parametrize("kind", CHECKPOINTS)
def test_vectors_of_another_writer_survive_checkpoints_rewrites_and_clones(spark, tmp_path, kind):
    properties = {"delta.checkpointInterval": "1"}
    t = Table(
        tmp_path / "t", {"p": TEXT, "id": LONG}, ["p"], ["deletionVectors", "v2Checkpoint"], properties=properties
    )
    for n in (0, 10):
        t.delete(t.write({"id": [n, n + 1, n + 2]}, {"p": f"{n} %"}), [0])
        t.commit()
    t.checkpoint(kind)
    spark.sql(f"INSERT INTO {t} REPLACE WHERE id IN (1, 5) VALUES ('new', 5)")
    keep_only_the_last_checkpoint(spark, t.path)
    spark.sql(f"CREATE TABLE delta.`{tmp_path}/clone` SHALLOW CLONE {t}")
    expected = Counter([("0 %", 2), ("new", 5), ("10 %", 11), ("10 %", 12)])
    assert rows(spark.table(f"delta.`{tmp_path}/clone`")) == expected == rows(spark.table(str(t)))
    assert Counter(peer_query(t.path, "SELECT p, id FROM t")) == expected


def test_constraints_of_other_writers_hold(spark, tmp_path):
    invariant = {"delta.invariants": json.dumps({"expression": {"expression": "id > 3"}})}
    t = Table(tmp_path / "a", pa.schema([field("id", LONG, invariant)]))
    t.commit()
    DeltaTable.create(tmp_path / "b", pa.schema({"l": pa.list_(pa.field("element", LONG, False))}))
    for table, good, bad in ((t, "4", "3"), (f"delta.`{tmp_path}/b`", "array(1)", "array(1, NULL)")):
        spark.sql(f"INSERT INTO {table} VALUES ({good})")
        before = files_of(tmp_path)
        with pytest.raises(PySparkException, match="violated"):
            spark.sql(f"INSERT INTO {table} SELECT if(id = 99999, {bad}, {good}) FROM range(0, 100000, 1, 8)")
        assert files_of(tmp_path) == before


def test_constraints_see_only_the_rows_that_are_written(spark, tmp_path):
    t = f"delta.`{tmp_path}`"
    spark.sql(f"CREATE TABLE {t} (id BIGINT NOT NULL) USING delta")
    spark.sql(
        f"INSERT INTO {t} SELECT n FROM (SELECT id, nullif(id, 50) n FROM range(99)) JOIN VALUES 1, 98 v(id) USING (id)"
    )
    assert rows(spark.table(t)) == Counter([(1,), (98,)])


def test_char_partitions_are_compared_with_padding(spark, tmp_path):
    t = f"delta.`{tmp_path}`"
    spark.sql(f"CREATE TABLE {t} (id INT, c CHAR(3)) USING delta PARTITIONED BY (c)")
    spark.sql(f"INSERT INTO {t} VALUES (1, 'a'), (2, 'b'), (3, 'c')")
    spark.sql(f"INSERT OVERWRITE {t} PARTITION (c = 'a') VALUES (4)")
    spark.sql(f"INSERT INTO {t} REPLACE WHERE c = 'b' VALUES (5, 'b')")
    assert rows(spark.table(t)) == Counter([(4, "a  "), (5, "b  "), (3, "c  ")])


def test_refusals_change_nothing(spark, tmp_path):
    t = Table(
        tmp_path / "t", {"p": TEXT, "id": LONG}, ["p"], properties={"delta.universalFormat.enabledFormats": "iceberg"}
    )
    t.commit()
    before, df = files_of(tmp_path), spark.sql("SELECT string(X'ff') p, 1L id")
    for path, words in (("t", "universalFormat"), ("t/p=1", "partition's directory"), ("new", "UTF-8")):
        with pytest.raises(PySparkException, match=words):
            df.write.save(f"{tmp_path}/{path}", "delta", "append", "p")
    assert files_of(tmp_path) == before and not (tmp_path / "new").exists()


def test_the_log_is_not_cleaned_up_to_a_damaged_checkpoint(spark, tmp_path):
    t, log = f"delta.`{tmp_path}`", tmp_path / "_delta_log"
    spark.sql(f"CREATE TABLE {t} (id INT) USING delta TBLPROPERTIES (delta.checkpointInterval = 2)")
    for version in range(1, 6):
        spark.sql(f"INSERT INTO {t} VALUES ({version})")
    for version in range(5):
        os.utime(log / f"{version:020}.json", (1, 1))
    (log / f"{4:020}.checkpoint.parquet").write_bytes(b"PAR1")
    spark.sql(f"INSERT INTO {t} VALUES (6)")
    assert sorted(int(file.stem) for file in log.glob("*.json")) == [2, 3, 4, 5, 6]
    assert [spark.table(f"delta.`{tmp_path}@v{version}`").count() for version in (5, 6)] == [5, 6]


def test_a_log_is_cleaned_whenever_its_oldest_commit_has_expired(spark, tmp_path):
    t, log = f"delta.`{tmp_path}`", tmp_path / "_delta_log"
    spark.sql(f"CREATE TABLE {t} (id INT) USING delta TBLPROPERTIES (delta.checkpointInterval = 1)")
    for oldest in (0, 0, 1, 2, 2, 2, 4, 4):
        for file in log.glob("*.json"):
            if int(file.stem) < oldest:
                os.utime(file, (1, 1))
        spark.sql(f"INSERT INTO {t} VALUES (1)")
        assert min(int(file.stem) for file in log.glob("*.json")) == oldest


@pytest.mark.parametrize(
    ("name", "content"),
    [(f"{4:020}.checkpoint.parquet", "PAR1"), *(("_last_checkpoint", f'{{"version":{n}}}') for n in (5, 6, "x"))],
)
def test_a_checkpoint_is_whole_after_a_damaged_one(spark, tmp_path, name, content):
    t = f"delta.`{tmp_path}`"
    spark.sql(f"CREATE TABLE {t} (id INT) USING delta TBLPROPERTIES (delta.checkpointInterval = 2)")
    for version in range(1, 6):
        spark.sql(f"INSERT INTO {t} VALUES ({version})")
    (tmp_path / "_delta_log" / name).write_text(content)
    spark.sql(f"INSERT INTO {t} VALUES (6)")
    keep_only_the_last_checkpoint(spark, tmp_path)
    assert sorted(peer_query(tmp_path, "SELECT id FROM t")) == [(n,) for n in range(1, 7)]


def test_a_writer_sees_what_happened_to_the_log_since_its_commit(spark, tmp_path):
    t, log = f"delta.`{tmp_path}`", tmp_path / "_delta_log"
    spark.sql(f"CREATE TABLE {t} USING delta AS SELECT 0 id")
    spark.sql(f"INSERT INTO {t} VALUES (1)")
    DeltaTable(tmp_path).delete("id = 0")
    spark.sql(f"INSERT INTO {t} SELECT id + 10 FROM {t}")
    assert sorted(peer_query(tmp_path, "SELECT id FROM t")) == [(1,), (11,)]
    for value in (1, 11):
        DeltaTable(tmp_path).delete(f"id = {value}")
    (log / f"{4:020}.json").unlink()
    before = files_of(tmp_path)
    with pytest.raises(PySparkException, match="DELTA_VERSIONS_NOT_CONTIGUOUS"):
        spark.sql(f"INSERT INTO {t} VALUES (2)")
    assert files_of(tmp_path) == before


def test_a_gap_that_opens_during_a_write_is_not_filled(spark, tmp_path):
    t, log = f"delta.`{tmp_path}`", tmp_path / "_delta_log"
    spark.sql(f"CREATE TABLE {t} (id BIGINT) USING delta")

    def commit_beyond_a_gap(batches):
        (log / f"{2:020}.json").write_text('{"commitInfo":{}}')
        yield from batches

    source = spark.range(0, 1, 1, 1).mapInArrow(commit_beyond_a_gap, "id BIGINT")
    with pytest.raises(PySparkException, match="DELTA_VERSIONS_NOT_CONTIGUOUS"):
        source.write.format("delta").mode("append").save(str(tmp_path))
    assert sorted(int(file.stem) for file in log.glob("*.json")) == [0, 2]
    assert not list(tmp_path.rglob("*.parquet"))


def test_threads_of_one_driver_read_their_own_appends(spark, tmp_path):
    t = f"delta.`{tmp_path}`"
    spark.sql(f"CREATE TABLE {t} (writer INT, n INT) USING delta")

    def write(writer):
        for n in range(10):
            spark.sql(f"INSERT INTO {t} VALUES ({writer}, {n})")
            assert spark.table(t).where(f"writer = {writer}").count() == n + 1

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(write, range(4)))
    assert sorted(peer_query(tmp_path, "SELECT * FROM t")) == [(writer, n) for writer in range(4) for n in range(10)]


def test_a_checkpoint_of_several_batches(spark, tmp_path):
    t = f"delta.`{tmp_path}`"
    spark.sql(f"CREATE TABLE {t} (id BIGINT) USING delta TBLPROPERTIES (delta.checkpointInterval = 1)")
    spark.range(1100).write.format("delta").mode("append").option("maxRecordsPerFile", 1).save(str(tmp_path))
    for n in (0, 30):
        spark.sql(f"INSERT INTO {t} REPLACE WHERE id >= {n} AND id < {n + 30} VALUES ({n})")
    checkpoint = pq.read_table(tmp_path / f"_delta_log/{3:020}.checkpoint.parquet").to_pylist()
    kinds = Counter(" ".join(kind for kind in row if row[kind]) for row in checkpoint)
    assert kinds == {"add": 1042, "remove": 60, "metaData": 1, "protocol": 1}
    keep_only_the_last_checkpoint(spark, tmp_path)
    assert rows(spark.table(t)) == Counter((n,) for n in (0, 30, *range(60, 1100)))


def check_random_writes(spark, path, features):
    t, model, rng = f"delta.`{path}`", [], random.Random(features)
    spark.sql(f"""CREATE TABLE {t} (p BIGINT GENERATED ALWAYS AS (id DIV 10000),
        key BIGINT GENERATED ALWAYS AS IDENTITY,
        id BIGINT NOT NULL, s STRUCT<a: STRING, b: BIGINT>) USING delta PARTITIONED BY (p)
        TBLPROPERTIES (delta.checkpointInterval = 3, {features})""")
    spark.table(t).cache()
    for step in range(10):
        low = rng.randrange(40_000)
        new = range(low, low + rng.randrange(1, 15_000))
        first, last = new[0] // 10000, new[-1] // 10000
        partitions = range(first * 10000, (last + 1) * 10000)
        options, replaced = [
            ({}, ()),
            ({"replaceWhere": f"s.b BETWEEN {new[0]} AND {new[-1]}"}, new),
            ({"replaceWhere": f"p BETWEEN {first} AND {last}"}, partitions),
            ({"partitionOverwriteMode": "dynamic"}, partitions),
        ][step % 4]
        df = spark.range(new.start, new.stop, 1, 3).selectExpr("named_struct('b', id, 'a', string(id)) s", "id")
        df.write.save(str(path), "delta", "overwrite" if options else "append", maxRecordsPerFile=4000, **options)
        model = [n for n in model if n not in replaced] + list(new)
        totals = f"SELECT count(*), count(DISTINCT key), sum(id), sum(int(s.a)) FROM {t} WHERE p = s.b DIV 10000"
        assert tuple(spark.sql(totals).first()) == (len(model), len(model), sum(model), sum(model))
    changes = f"SELECT sum(if(_change_type = 'insert', id, -id)) FROM table_changes('{t}', 0)"
    assert spark.sql(changes).first()[0] == sum(model)
    spark.catalog.clearCache()
    keep_only_the_last_checkpoint(spark, path)
    assert spark.table(t).where("s.b > 25000").count() == sum(n > 25000 for n in model)
    assert not spark.table(t).where("s.b < 0").inputFiles()


@pytest.mark.parametrize("features", ["delta.enableChangeDataFeed = true", FEATURES], ids=["feed", "all"])
def test_random_writes_equal_a_model(spark, tmp_path, features):
    check_random_writes(spark, tmp_path, features)


@pytest.mark.nightly
def test_two_executors(remote, tmp_path):
    check_random_writes(remote, tmp_path, FEATURES)
    with pytest.raises(PySparkException, match="DELTA_NOT_NULL_CONSTRAINT_VIOLATED"):
        remote.sql(f"INSERT INTO delta.`{tmp_path}` (id) SELECT nullif(id, 9) FROM range(0, 100, 1, 4)")


@pytest.mark.parametrize("using", ["delta", "iceberg"])
def test_a_dataframe_outlives_a_new_field(spark, tmp_path, using):
    name = f"{using}.`{tmp_path}/t`"
    nested = "named_struct('x', id, 'y', -id)"
    spark.sql(f"CREATE TABLE {name} USING {using} AS SELECT {nested} s, array({nested}) l FROM range(1, 2)")
    spark.table(name).createOrReplaceTempView("before")  # the stock client itself keeps only the name
    before = spark.table("before")
    spark.sql(f"ALTER TABLE {name} ADD COLUMNS (s.w BIGINT FIRST, l.element.w BIGINT FIRST)")
    spark.sql(f"INSERT INTO {name} SELECT s, array(s) FROM (SELECT named_struct('w', 9L, 'x', 2L, 'y', -2L) s)")
    assert sorted((tuple(r.s), tuple(r.l[0])) for r in before.collect()) == [((1, -1), (1, -1)), ((2, -2), (2, -2))]
    assert before.filter("s.x = 2").select("s.y").first()[0] == -2
    spark.sql(f"REPLACE TABLE {name} USING {using} AS SELECT named_struct('x', 1L) s, array({nested}) l FROM range(1)")
    with pytest.raises(PySparkException, match="dropped or changed"):
        before.collect()


def test_changes_beyond_the_last_commit(spark, tmp_path):
    spark.sql(
        f"CREATE TABLE delta.`{tmp_path}` USING delta TBLPROPERTIES (delta.enableChangeDataFeed = true) AS SELECT 1"
    )
    counts = {"'2100-01-01'": 0, "5": 0, "0, '2100-01-01'": 1}
    queries = {f"SELECT * FROM table_changes_by_path('{tmp_path}', {bounds})": n for bounds, n in counts.items()}
    for query in queries:
        with pytest.raises(PySparkException):
            spark.sql(query).count()
    spark.conf.set("spark.databricks.delta.changeDataFeed.timestampOutOfRange.enabled", "true")
    assert {query: spark.sql(query).count() for query in queries} == queries
