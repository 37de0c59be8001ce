"""DELETE, UPDATE and MERGE beside a model, on large inputs, and with other features.

Spark's answers to single statements are in support/delta_scenarios.txt.
"""

import os
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pyarrow as pa
import pytest
import stores
from deltalake import write_deltalake
from engines import executors, kill
from pyspark.errors import PySparkException
from pyspark.ml.linalg import Vectors
from support import delta_model
from support.delta_writers import peer_query
from support.harness import WAIT_S, until
from test_delta_commits import IDS, OBJECT_STORES, ONCE, T, append, assert_no_orphans, local, lose_to
from test_delta_maintenance import create
from test_delta_peer import OTHERS, PRIMITIVES, plain, rows
from test_delta_writes import FEATURES, files_of

UPSERT = "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
LAYOUTS = {
    "copies": "TBLPROPERTIES (delta.enableChangeDataFeed = true, delta.enableRowTracking = true)",
    "vectors": f"TBLPROPERTIES ({FEATURES})",
}
CREATE = f"CREATE TABLE {T} USING delta PARTITIONED BY (p) {{}} AS SELECT id, id % 2 p FROM range(0, 4, 1, 1)"


@pytest.fixture(params=LAYOUTS)
def layout(request):
    return LAYOUTS[request.param]


def engine_of(spark):
    return lambda text: [row[0] for row in spark.sql(text).collect()]


def assert_same(spark, query, other):
    summary = "SELECT count(*), sum(hash(string(struct(*)))) FROM ({})"
    assert spark.sql(summary.format(query)).first() == spark.sql(summary.format(other)).first()


@pytest.mark.parametrize("seed", range(int(os.environ.get("SC_SEEDS", 3))))
@pytest.mark.nightly(one_in=3)
def test_random_turns_with_deltalake(spark, tmp_path, seed):
    model = delta_model.Model(tmp_path, seed)
    model.play([engine_of(spark), delta_model.PEER], delta_model.PLAIN, 2)
    model.check(engine_of(spark))
    assert Counter(peer_query(tmp_path, "SELECT id, v, p FROM t")) == Counter(model.rows.values())


@pytest.mark.parametrize("seed", range(int(os.environ.get("SC_SEEDS", 1))))
@pytest.mark.nightly(one_in=2)
def test_random_changes_with_vectors(anywhere, tmp_path, seed):
    model = delta_model.Model(tmp_path, seed)
    model.play([engine_of(anywhere)], delta_model.VECTORS, 3)
    model.check(engine_of(anywhere))
    assert Counter(peer_query(tmp_path, "SELECT id, v, p FROM t")) == Counter(model.rows.values())


@pytest.mark.nightly(one_in=4)
def test_many_files_and_row_groups(anywhere, tmp_path, layout):
    spark = anywhere
    t = create(spark, tmp_path, layout, "SELECT id, 0L v, array(string(id)) l FROM range(0, 900000, 1, 3)")
    assert spark.sql(f"DELETE FROM {t} WHERE id % 7 = 0 OR id BETWEEN 300000 AND 599999").first() == (385715,)
    spark.sql(f"UPDATE {t} SET v = id WHERE id > 880000 OR id IN (32767, 32768, 65536)")
    spark.sql(f"""MERGE INTO {t} t USING range(0, 1000000, 3) s ON t.id = s.id WHEN MATCHED AND s.id % 2 = 0 THEN DELETE
        WHEN MATCHED THEN UPDATE SET v = v + 1 WHEN NOT MATCHED THEN INSERT (id, v) VALUES (id, -1)
        WHEN NOT MATCHED BY SOURCE AND id < 10 THEN DELETE""")
    expected = """SELECT id, if(old, if(id > 880000 OR id IN (32768, 65536), id, 0) + int(id % 3 = 0), -1),
            if(old, array(string(id)), NULL)
        FROM (SELECT id, id < 900000 AND id % 7 > 0 AND id NOT BETWEEN 300000 AND 599999 old FROM range(1000000))
        WHERE if(old, if(id % 3 = 0, id % 2 = 1, id >= 10), id % 3 = 0)"""
    assert_same(spark, f"TABLE {t}", expected)
    feed = f"SELECT id, v, l FROM table_changes('{t}', 0) WHERE _change_type"
    assert_same(spark, f"{feed} RLIKE 'insert|post' EXCEPT ALL {feed} RLIKE 'delete|pre'", expected)
    ids = f"SELECT id, _metadata.row_id FROM {t}"
    assert not spark.sql(f"{ids} WHERE v >= 0 EXCEPT {ids} VERSION AS OF 0").take(1)
    assert bool(list(tmp_path.glob("*.bin"))) == (layout == LAYOUTS["vectors"])


@pytest.mark.parametrize("partition_by", [None, list(PRIMITIVES)], ids=["data", "partitions"])
def test_all_types(spark, tmp_path, partition_by):
    data = pa.table({name: pa.array([*values, None], kind) for name, (kind, values) in (PRIMITIVES | OTHERS).items()})
    source, t = plain(spark, tmp_path, data), f"delta.`{tmp_path}/t`"
    write_deltalake(
        tmp_path / "t", data, partition_by=partition_by, configuration={"delta.enableChangeDataFeed": "true"}
    )
    before = peer_query(tmp_path / "t", "SELECT * FROM t ORDER BY int8")
    spark.conf.set("spark.sql.session.timeZone", "America/Los_Angeles")
    spark.sql(f"DELETE FROM {t} WHERE flag")
    spark.sql(f"UPDATE {t} SET text = 'other', pairs = map(), list = array(), record.b = NULL")
    keys = " AND ".join(f"t.{name} <=> s.{name}" for name in PRIMITIVES if name != "text")
    assert spark.sql(f"MERGE INTO {t} t USING {{s}} s ON {keys} {UPSERT}", s=source).first() == (3, 2, 0, 1)
    assert peer_query(tmp_path / "t", "SELECT * FROM t ORDER BY int8") == before


# Inputs of our own for the kinds of defect that users have reported elsewhere. t(id, v, p) has ids 0 to 19,999.
REPORTS = {
    "delta-rs 4352": (
        "'a b'",
        f"MERGE INTO $ t USING (SELECT 1 id, 7 v, 'a b' p) s ON t.id = s.id AND t.p = s.p {UPSERT}",
        "if(id = 1, 7, v)",
        "true",
    ),
    "sail 2548": (
        "timestamp_seconds(id % 2)",
        "MERGE INTO $ t USING range(400) s ON t.id = s.id AND p = timestamp_seconds(1) WHEN MATCHED THEN "
        "UPDATE SET v = 7",
        "if(id < 400 AND id % 2 = 1, 7, v)",
        "true",
    ),
    "delta-rs 2158": (
        "0",
        "MERGE INTO $ t USING range(50) s ON t.id = s.id AND v IS NULL WHEN MATCHED THEN UPDATE SET v = 7",
        "if(id < 50, nvl(v, 7), v)",
        "true",
    ),
    "delta-rs 2149": (
        "0",
        "MERGE INTO $ t USING (VALUES (NULL), (1) AS r(b)) s ON b IS NULL WHEN MATCHED THEN UPDATE SET v = 7",
        "7",
        "true",
    ),
    "delta-rs 4475": (
        "id % 2",
        f"MERGE INTO $ t USING (SELECT id, 7 v, p FROM $) s ON t.id = s.id AND t.p = s.p {UPSERT}",
        "7",
        "true",
    ),
    "delta-rs 2362": (
        "id DIV 2000",
        f"MERGE INTO $ t USING (SELECT id, 7 v, p FROM $ WHERE id > 15000) s ON t.id = s.id AND t.id > 15000 {UPSERT}",
        "if(id > 15000, 7, v)",
        "true",
    ),
    "delta-rs 4527": (
        "0",
        "ALTER TABLE $ ALTER id SET NOT NULL; MERGE WITH SCHEMA EVOLUTION INTO $ t USING (SELECT 1 id, 7 v, 1"
        f" w) s ON t.id = s.id {UPSERT}",
        "if(id = 1, 7, v)",
        "true",
    ),
    "delta-rs 1960": (
        "0",
        f"MERGE INTO $ t USING (SELECT 1 ID, 7 V, 0 P) s ON T.Id = S.iD {UPSERT}",
        "if(id = 1, 7, v)",
        "true",
    ),
    "delta 1606": ("0", "DELETE FROM $ WHERE NOT id IN (SELECT id * 2 FROM $)", "v", "id % 2 = 0"),
    "delta 4003": (
        "0",
        "ALTER TABLE $ ADD COLUMN c CHAR(4); UPDATE $ SET c = 'x' WHERE id < 9; DELETE FROM $ WHERE c = 'x'",
        "v",
        "id >= 9",
    ),
    "delta 5296": (
        "0",
        "ALTER TABLE $ ADD COLUMNS (path INT, filePath INT, row_index INT); MERGE INTO $ t USING range(9) s "
        "ON t.id = s.id WHEN MATCHED THEN UPDATE SET path = 1, v = 7",
        "if(id < 9, 7, v)",
        "true",
    ),
    "delta 4759": (
        "0",
        "ALTER TABLE $ ADD COLUMN r STRUCT<a INT>; MERGE WITH SCHEMA EVOLUTION INTO $ t USING (SELECT 1 id, "
        "struct(1 a, 2 b) r) s ON t.id = s.id WHEN MATCHED THEN UPDATE SET v = 7 WHEN NOT MATCHED THEN INSERT"
        " *",
        "if(id = 1, 7, v)",
        "true",
    ),
}


@pytest.mark.parametrize("report", REPORTS)
def test_reported_elsewhere(spark, tmp_path, layout, report):
    partition, statements, value, stays = REPORTS[report]
    before = f"SELECT id, nullif(id % 3, 0) v, {partition} p FROM range(0, 20000, 1, 1)"
    t = create(spark, tmp_path, f"PARTITIONED BY (p) {layout}", before)
    for statement in statements.split(";"):
        spark.sql(statement.replace("$", t))
    assert_same(spark, f"SELECT id, v, p FROM {t}", f"SELECT id, {value}, p FROM ({before}) WHERE {stays}")


def test_the_source_and_the_values_are_computed_once(spark, tmp_path, layout):
    """The function does not say that it is random, as in delta 2585."""
    t = create(spark, tmp_path, layout, "SELECT id, '' v FROM range(0, 4000, 2, 3)")
    spark.udf.register("coin", lambda _: os.urandom(1)[0] % 2, "int")
    result = spark.sql(f"""MERGE INTO {t} t USING (SELECT id + coin(id) id FROM range(0, 4000, 2)) s ON t.id = s.id
        WHEN MATCHED THEN UPDATE SET v = uuid() || coin(t.id) WHEN NOT MATCHED THEN INSERT (id, v) VALUES (id, uuid())
        WHEN NOT MATCHED BY SOURCE THEN DELETE""").first()
    assert result.num_deleted_rows == result.num_inserted_rows == 2000 - result.num_updated_rows
    assert_same(spark, f"SELECT id DIV 2 FROM {t}", "FROM range(2000)")
    assert_same(
        spark, f"TABLE {t}", f"SELECT id, v FROM table_changes('{t}', 1) WHERE _change_type RLIKE 'insert|post'"
    )
    assert spark.sql(f"SELECT count(DISTINCT left(v, 36)) FROM {t}").first() == (2000,)


def test_values_are_not_computed_for_other_rows(spark, tmp_path, layout):
    t = create(spark, tmp_path, layout, "SELECT id, 1 v FROM range(4)")
    spark.sql(f"ALTER TABLE {t} ADD CONSTRAINT positive CHECK (v > 0)")
    spark.sql(f"""MERGE INTO {t} t USING (VALUES (0, 'x'), (1, '5'), (2, 'x'), (3, 'x'), (8, 'x'), (9, '6') r(id, v)) s
        ON t.id = s.id WHEN MATCHED AND t.id = 0 THEN DELETE WHEN MATCHED AND s.v <> 'x' THEN UPDATE SET *
        WHEN MATCHED AND 4 / t.id = 2 THEN UPDATE SET v = 7 / (t.id - 1)
        WHEN NOT MATCHED AND v <> 'x' THEN INSERT *""")
    assert sorted(spark.table(t).collect()) == [(1, 5), (2, 7), (3, 1), (9, 6)]


def test_small_changes_keep_one_file_in_order(spark, tmp_path):
    t = create(spark, tmp_path, "", "SELECT id, 0 _metadata FROM range(0, 4, 1, 1)")
    cached = spark.table(t).cache()
    for n in range(4):
        assert cached.collect() == [(i, int(i < n)) for i in range(4)]
        spark.sql("UPDATE IDENTIFIER(:t) SET _metadata = _metadata + 1 WHERE id = :n", {"t": t, "n": n})
    assert len(spark.table(t).inputFiles()) == 1


def test_a_wide_table(spark, tmp_path):
    names = [f"c{i}" for i in range(2000)]
    t = create(spark, tmp_path, "", f"SELECT {', '.join(f'0 {name}' for name in names)}")
    spark.sql(f"UPDATE {t} t SET {', '.join(f't.{name} = {i}' for i, name in enumerate(names))}")
    assert spark.table(t).collect() == [tuple(range(2000))]


def test_files_without_statistics(spark, tmp_path):
    t = create(spark, tmp_path, "TBLPROPERTIES (delta.enableDeletionVectors = true)", "FROM range(0, 6, 1, 3)")
    log = tmp_path / f"_delta_log/{0:020}.json"
    log.write_text(log.read_text().replace('"stats"', '"other"'))
    spark.sql(f"REFRESH TABLE {t}")
    assert spark.sql(f"DELETE FROM {t} WHERE id < 3").first() == (3,)
    assert sorted(peer_query(tmp_path, "SELECT * FROM t")) == [(3,), (4,), (5,)]
    assert not list(tmp_path.glob("*.bin"))
    assert spark.sql(f"DELETE FROM {t}").first() == (3,)


def test_a_wrong_row_count_stops_a_rewrite(spark, tmp_path):
    t = create(spark, tmp_path, "", "FROM range(0, 6, 1, 2)")
    log = tmp_path / f"_delta_log/{0:020}.json"
    log.write_text(log.read_text().replace(r"numRecords\":3", r"numRecords\":30"))
    for statement in f"DELETE FROM {t} WHERE id = 1", f"OPTIMIZE {t}":
        with pytest.raises(PySparkException, match="by its numRecords"):
            spark.sql(statement)


def test_a_hint_reaches_the_join(tmp_path):
    source = "SELECT /*+ BROADCAST(r) */ id, 0 p FROM range(3, 6) r WHERE id < 5"
    done = local(tmp_path).attempt(f"{CREATE.format('')}; MERGE INTO {T} t USING ({source}) s ON t.id = s.id {UPSERT}")
    assert done.stdout.split() == list("2101") and "WARN" not in done.stderr


def test_user_defined_types(spark, tmp_path, layout):
    vectors = [(n, Vectors.dense([n])) for n in range(4)]
    spark.createDataFrame(vectors, ["id", "v"]).createOrReplaceTempView("vectors")
    t = create(spark, tmp_path, layout, "SELECT * FROM vectors WHERE id < 3")
    spark.sql(f"MERGE INTO {t} t USING (SELECT * FROM vectors WHERE id > 1) s ON t.id = s.id {UPSERT}")
    spark.sql(f"UPDATE {t} SET id = id WHERE id = 0")
    assert sorted(spark.table(t).collect()) == vectors


def test_partitions_are_deleted_unread(spark, tmp_path, layout):
    t = create(spark, tmp_path, f"PARTITIONED BY (p) {layout}", "SELECT id, id % 3 p FROM range(30)")
    spark.sql(f"DELETE FROM {t} WHERE id = 1")
    for file in tmp_path.glob("*=[12]/*"):
        file.unlink()
    assert spark.sql(f"DELETE FROM {t} x WHERE abs(x.p) > 0").first() == (19,)
    assert rows(spark.table(t)) == Counter((n, 0) for n in range(0, 30, 3))


def test_a_failure_leaves_no_file(spark, tmp_path, layout):
    t = create(spark, tmp_path, layout, "FROM range(0, 100000, 1, 2)")
    spark.sql(f"ALTER TABLE {t} ADD CONSTRAINT small CHECK (id < 100000)")
    before = files_of(tmp_path)
    with pytest.raises(PySparkException, match="DELTA_VIOLATE_CONSTRAINT"):
        spark.sql(f"UPDATE {t} SET id = id + 1 WHERE id % 3 = 0")
    assert files_of(tmp_path) == before


def test_a_view_of_an_old_version_or_of_changes_is_no_target(spark, tmp_path):
    t = create(spark, tmp_path, f"PARTITIONED BY (p) {LAYOUTS['copies']}", "SELECT id, id p FROM range(2)")
    for query in (
        f"* FROM {t} VERSION AS OF 0",
        f"* FROM table_changes('{t}', 0)",
        f"* FROM {t[:-1]}/p=0`",
        f"p id, id p FROM {t}",
        f"* FROM {t} LIMIT 1",
    ):
        spark.sql(f"SELECT {query}").createOrReplaceTempView("part")
        with pytest.raises(PySparkException):
            spark.sql("DELETE FROM part")
    assert spark.table(t).count() == 2


# ---- other writers, and lost processes ----


def upsert(n, on=""):
    return f"MERGE INTO {T} t USING (SELECT {n} id, {n % 2} p) s ON t.id = s.id {on} {UPSERT}"


@pytest.mark.parametrize(
    ("ours", "winner", "error", "expected"),
    [
        (upsert(4), upsert(4), "ConcurrentAppend", "01234"),
        (upsert(4, "AND t.p = 0"), upsert(1, "AND t.p = 1"), "", "01234"),
        (upsert(0), f"DELETE FROM {T} WHERE p = 0", "ConcurrentDeleteRead", "13"),
        (f"DELETE FROM {T} WHERE id = 0", f"DELETE FROM {T} WHERE id = 2", "Concurrent", "013"),
        (f"DELETE FROM {T} WHERE p = 0", append(4), "ConcurrentAppend", "01234"),
        (f"DELETE FROM {T} WHERE p = 1", append(4), "", "024"),
        (f"DELETE FROM {T} WHERE p = 1 AND id = (SELECT max(id) FROM {T})", append(4), "ConcurrentAppend", "01234"),
        (f"UPDATE {T} SET id = 8 WHERE id = 0", f"OPTIMIZE {T} ZORDER BY id", "ConcurrentDeleteRead", "0123"),
        (f"UPDATE {T} SET id = 8", f"ALTER TABLE {T} ADD CONSTRAINT c CHECK (id < 8)", "Changed", "0123"),
    ],
)
@pytest.mark.parametrize("has_vectors", [False, True])
@pytest.mark.nightly(one_in=4)
def test_conflicts(tmp_path, has_vectors, ours, winner, error, expected):
    store = stores.s3(tmp_path)
    store.sql(CREATE.format(f"TBLPROPERTIES (delta.enableDeletionVectors = {has_vectors})"))
    lose_to(store, winner)
    done = store.attempt(ours)
    assert done.returncode == bool(error) and error in done.stderr, done.stderr
    assert store.sql(IDS) == list(expected)
    if not has_vectors:
        assert_no_orphans(store)


@pytest.mark.parametrize("make", OBJECT_STORES)
def test_object_stores_and_repeats(tmp_path, make, layout):
    store = make(tmp_path)
    store.sql(f"{CREATE.format(layout)}; DELETE FROM {T} WHERE id = 0; {upsert(4)}")
    for _ in range(2):
        store.sql(f"{ONCE} UPDATE {T} SET id = id + 2 WHERE id > 2")
    assert store.sql(IDS) == list("1256")


def test_no_concurrent_increment_is_lost(spark, tmp_path, layout):
    t = create(spark, tmp_path, layout, "SELECT 0 id, 0 n")

    def increment(n):
        try:
            spark.sql(f"""MERGE INTO {t} t USING (SELECT {n % 3} id, 1 n) s ON t.id = s.id
                WHEN MATCHED THEN UPDATE SET n = t.n + 1 WHEN NOT MATCHED THEN INSERT *""")
        except PySparkException as error:
            assert "DELTA_CONCURRENT" in str(error)
            increment(n)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(increment, range(24)))
    assert sorted(spark.table(t).collect()) == [(0, 8), (1, 8), (2, 8)]


@pytest.mark.nightly
def test_it_goes_on_when_all_executors_are_lost(remote, cluster, tmp_path):
    t = create(remote, tmp_path / "t", "", "SELECT id, 0 n FROM range(0, 200, 2, 2)")

    def gate(n):
        (tmp_path / "started").touch()
        deadline = time.monotonic() + WAIT_S
        while not (tmp_path / "go").exists() and time.monotonic() < deadline:
            time.sleep(0.02)
        return n + 1

    remote.udf.register("gate", gate, "int")
    source = f"SELECT TRANSFORM (id, 1) USING 'tee -a {tmp_path}/read' AS (id BIGINT, n INT) FROM range(200)"
    with ThreadPoolExecutor() as pool:
        merged = pool.submit(
            remote.sql,
            f"""MERGE INTO {t} t USING ({source}) s ON t.id = s.id
            WHEN MATCHED THEN UPDATE SET n = gate(t.n) WHEN NOT MATCHED THEN INSERT *""",
        )
        until("the join to start", (tmp_path / "started").exists)
        kill(executors(cluster, "worker-1", "worker-2"))
        (tmp_path / "go").touch()
        assert merged.result().first() == (200, 100, 0, 100)
    assert_same(remote, f"TABLE {t}", "SELECT id, 1 FROM range(200)")
    assert len((tmp_path / "read").read_text().splitlines()) == 200
