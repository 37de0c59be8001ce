"""Total sorts and windows without PARTITION BY are divided among tasks and threads, and keep their rows and order."""

import itertools
import re

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from engines import children, kill, plan, session_of
from pyspark.sql import functions as F
from server import connect_server
from support.harness import until

ROWS = 12_000
SMALL = {
    "spark.sql.files.maxPartitionBytes": "10k",
    "spark.sql.files.openCostInBytes": "1",
    "spark.sql.adaptive.advisoryPartitionSizeInBytes": "16k",
    "spark.sql.adaptive.coalescePartitions.minPartitionSize": "1k",
}
# `k` has ties and nulls. `hot` has one key for most rows, and so ranges of a single row or none.
COLUMNS = [
    "id",
    "nullif(hash(id) % 500, 7) AS k",
    "if(id % 1000 < 990, 0, id) AS hot",
    "md5(string(id % 5000)) AS text",
    "if(id % 3 = 0 OR hash(id) % 500 < -300, NULL, hash(id, 1) % 1000) AS v",
    "CAST(hash(id, 2) % 100000 / 100 AS DECIMAL(12, 2)) AS price",
    "element_at(array(double('NaN'), -0.0D, 0.0D, NULL, id % 64 / 4, id % 1024 / 8), int(id % 6) + 1) AS real",
]
# A sort above a join is not sampled by a job of its own.
MEASURED = "(SELECT t.* FROM t JOIN range(1) r ON t.id >= r.id)"


@pytest.fixture(scope="module")
def wide_server():
    with connect_server("--master", "local-cluster[2,2,512]") as process:
        yield process


@pytest.fixture(scope="module")
def table(server, tmp_path_factory):
    path = str(tmp_path_factory.mktemp("division") / "t")
    for spark in session_of(server):
        spark.range(0, ROWS, 1, 12).selectExpr(*COLUMNS).write.parquet(path)
    return path


def prepared(spark, table):
    for key, value in SMALL.items():
        spark.conf.set(key, value)
    spark.read.parquet(table).createOrReplaceTempView("t")
    return spark


@pytest.fixture
def wide(wide_server, table):
    for spark in session_of(wide_server):
        prepared(spark, table)
        until("both executors", lambda s=spark: "Exchange" in plan(s.table("t").agg(F.sum("id"))))
        yield spark


@pytest.fixture
def reference(local, table):
    local.conf.set("spark.sql.optimizer.excludedRules", "*")
    return prepared(local, table)


def rows(df):
    """As text, in which NaN equals itself."""
    return [repr(column.to_pylist()) for column in df.toArrow().columns]


def assert_same(wide, reference, query):
    assert rows(wide.sql(query)) == rows(reference.sql(query)), query


def final_plan(spark, query):
    return spark.sql(f"EXPLAIN ANALYZE {query}").first()[0]


def result_tasks(spark, query):
    return int(re.search(r"tasks: (\d+)", final_plan(spark, query))[1])


@pytest.mark.parametrize(
    "keys",
    [
        "text",
        "k DESC NULLS FIRST",
        "hot, text DESC",
        "real",
        "real DESC, price",
        "if(id % 2 = 0, upper(text), text) COLLATE UTF8_LCASE",
        "array(k, v)",
        "repeat('x', 1030) || text",
    ],
)
@pytest.mark.nightly(one_in=4)
def test_a_measured_sort_is_stable(wide, reference, keys):
    query = f"SELECT id FROM {MEASURED} ORDER BY {keys}"
    assert_same(wide, reference, query)
    assert "RangeBounds" in final_plan(wide, query) or keys.startswith("k ")


@pytest.mark.parametrize("source", ["t", MEASURED])
@pytest.mark.parametrize(
    "query",
    [
        "SELECT id, explode(array(1, 2)) FROM (SELECT * FROM {} ORDER BY text)",
        "SELECT /*+ COALESCE(3) */ * FROM (SELECT * FROM {} ORDER BY text)",
        "SELECT * FROM (SELECT * FROM {0} ORDER BY text) UNION ALL (SELECT * FROM {0} ORDER BY text DESC)",
    ],
)
@pytest.mark.nightly(one_in=4)
def test_operators_above_a_sort_stay_parallel_and_in_order(wide, reference, query, source):
    assert_same(wide, reference, query.format(source))
    assert result_tasks(wide, query.format(source)) >= 3


@pytest.mark.parametrize(
    "query",
    [
        "SELECT * FROM (SELECT id, explode(array(1, 2)) FROM (SELECT * FROM {} ORDER BY text)) LIMIT 5000 OFFSET 4000",
        "SELECT id FROM {} ORDER BY text OFFSET 11000",
        "SELECT id, lag(id) OVER (PARTITION BY k ORDER BY v) FROM (SELECT * FROM {} ORDER BY text) ORDER BY id",
    ],
)
def test_the_order_of_a_divided_sort_lasts_through_exchanges(wide, reference, query):
    assert_same(wide, reference, query.format(MEASURED))


def test_a_small_sort_costs_no_further_stage(wide):
    assert "RangeBounds" not in final_plan(wide, f"SELECT id FROM {MEASURED} WHERE hash(id) % 500 = 0 ORDER BY text")


def test_a_cached_sort_keeps_its_order_in_several_partitions(wide, reference):
    query = "SELECT * FROM t WHERE length(text) = 32 AND sign(id + 1) = 1 AND text LIKE '%a%' ORDER BY text"
    cached = wide.sql(query).cache()
    assert rows(cached) == rows(reference.sql(query))
    assert result_tasks(wide, query) > 1


@pytest.mark.parametrize("source", ["t", "(SELECT DISTINCT * FROM t)"])
def test_a_large_pinned_sort_has_the_same_ranges_everywhere(wide, reference, source):
    query = f"SELECT id, text, spark_partition_id() AS p, rand(1) FROM (SELECT * FROM {source} ORDER BY text)"
    found = wide.sql(query).collect()
    assert found == reference.sql(query).collect()
    assert [row.text for row in found] == sorted(row.text for row in found) and len(found) == ROWS
    sizes = [len(list(group)) for _, group in itertools.groupby(row.p for row in found)]
    assert len(sizes) > 8 and max(sizes) < 2 * ROWS / len(sizes)


RANKS = ["row_number()", "rank()", "dense_rank()", "percent_rank()", "cume_dist()", "ntile(7)", "ntile(50000)"]
OFFSETS = ["lag(v)", "lead(text, 3, 'none')", "lag(id, 40, v)", "lag(v, -2)", "lead(v, 0)"]
AGGREGATES = ["count(v)", "count(*)", "sum(v)", "sum(price)", "avg(v)", "min(text)", "max(real)", "first(v)", "last(v)"]
AGGREGATES += ["first(v, true)", "last(v) IGNORE NULLS", "sum(make_dt_interval(0, 0, v))"]
FRAMES = ["", "ROWS UNBOUNDED PRECEDING", "RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING"]
FRAMES += ["ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING", "ROWS BETWEEN 5 PRECEDING AND 2 FOLLOWING"]
EXCLUSIVE = ["ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING", "ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING"]


def windows(functions, order, frames=("",)):
    calls = ", ".join(f"{f} OVER ({order} {frame})" for f in functions for frame in frames)
    return f"SELECT id, {calls} FROM t"


@pytest.mark.parametrize("order", ["ORDER BY k", "ORDER BY hot DESC", "ORDER BY real, text"])
@pytest.mark.nightly
def test_a_window_without_partitions_runs_by_ranges(wide, reference, order):
    summed = [f for f in AGGREGATES if f not in ("first(v)", "last(v)")]
    bounded = ["collect_list(v)", "nth_value(v, 2)", "avg(price)"]
    for query in (
        windows(RANKS + OFFSETS, order),
        windows(AGGREGATES, order, FRAMES),
        windows(summed, order, EXCLUSIVE),
        windows(bounded, order, ["ROWS BETWEEN 4 PRECEDING AND 2 PRECEDING"]),
    ):
        assert_same(wide, reference, query)
        assert result_tasks(wide, query) > 1, query


@pytest.mark.parametrize(
    "query",
    [
        windows(["sum(price)", "avg(price)", "median(v)", "max(text)"], ""),
        windows(["count(1)", "last(v, true)"], "", ["ROWS UNBOUNDED PRECEDING"]),
        windows(["row_number()", "lag(text)"], "ORDER BY 'constant'"),
        "SELECT id, sum(n) OVER (ORDER BY text, n) FROM (SELECT *, row_number() OVER (ORDER BY k) AS n FROM t)",
        "SELECT id, rank() OVER (ORDER BY k), median(v) OVER () FROM t ORDER BY text",
    ],
)
@pytest.mark.nightly(one_in=4)
def test_windows_without_keys_and_in_a_row_are_divided(wide, reference, query):
    assert_same(wide, reference, query)
    assert result_tasks(wide, query) > 1


@pytest.mark.parametrize(
    "query",
    [
        windows(["sum(v)"], "ORDER BY k", ["RANGE 3 PRECEDING", "ROWS BETWEEN UNBOUNDED PRECEDING AND 2 PRECEDING"]),
        windows(["lag(v) IGNORE NULLS", "nth_value(v, 900)", "lag(v, 5000)", "avg(price)"], "ORDER BY k"),
        windows(["rank()"], "ORDER BY 'constant'"),
    ],
)
def test_other_windows_run_in_one_task(wide, reference, query):
    assert_same(wide, reference, query)
    assert result_tasks(wide, query) == 1


def test_a_divided_window_below_a_union_or_join_returns_each_row_once(wide, reference):
    totals = "(SELECT id, k, sum(v) OVER () AS s FROM t)"
    for query in (
        f"SELECT * FROM {totals} UNION ALL SELECT id, k, count(*) FROM t GROUP BY 1, 2",
        f"SELECT * FROM {totals} UNION ALL SELECT id, k, v FROM t",
        f"SELECT /*+ SHUFFLE_HASH(t) */ * FROM {totals} JOIN t USING (id)",
    ):
        assert_same(wide, reference, f"SELECT count(*), sum(hash(*)) FROM ({query})")


def test_a_divided_window_survives_the_loss_of_an_executor(wide, wide_server, reference):
    query = windows(["row_number()", "sum(v)", "lag(id)"], "ORDER BY text")
    expected = rows(reference.sql(query))
    assert rows(wide.sql(query)) == expected
    kill(children(wide_server.pid)[:1])
    assert rows(wide.sql(query)) == expected


# ---- one machine, with less memory than rows ----

SPILLED = """SELECT id, hash(id) % 3000 AS k, if(id % 4 = 0, id, 0) AS hot, repeat(string(id), 12) AS text
    FROM range(0, 500000, 1, 20)"""


@pytest.fixture(scope="module")
def tight_server():
    with connect_server("--master", "local[4]", "--driver-memory", "96m") as process:
        yield process


@pytest.fixture
def tight(tight_server):
    yield from session_of(tight_server)


def files_of(df, path):
    df.write.parquet(str(path))
    return [pq.read_table(name, columns=["id", "k", "hot"]) for name in sorted(path.glob("part-*"))]


def test_spilled_runs_are_merged_by_several_threads(tight, tmp_path):
    files = files_of(tight.sql(SPILLED).orderBy("k"), tmp_path / "sorted")
    whole = pa.concat_tables(files)
    assert len(files) > 1 and whole.num_rows == 500000
    assert whole.equals(whole.sort_by([("k", "ascending"), ("id", "ascending")]))


def test_a_spilled_window_keeps_its_partitions_whole(tight):
    numbered = f"""SELECT k, row_number() OVER w AS n, lag(text) OVER w AS t FROM ({SPILLED})
        WINDOW w AS (PARTITION BY k ORDER BY id)"""
    counted = tight.sql(f"SELECT max(n) AS most, count(*) AS n, count(t) AS lagged FROM ({numbered}) GROUP BY k")
    assert counted.where("most = n AND lagged = n - 1").agg(F.sum("n")).first()[0] == 500000


@pytest.fixture
def serial():
    with connect_server("--master", "local[1]") as process:
        yield from session_of(process)


SLICED = ["rank()", "dense_rank()", "cume_dist()", "ntile(9)", "lag(text, 3)", "lag(nullif(hot, 0), 2) IGNORE NULLS"]
SLICED_FRAMES = [
    "",
    "ROWS BETWEEN UNBOUNDED PRECEDING AND 7 PRECEDING",
    "ROWS BETWEEN 100 PRECEDING AND 3 FOLLOWING",
    "RANGE BETWEEN 40 PRECEDING AND 2 PRECEDING",
    "ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
    "ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING",
]


@pytest.mark.parametrize("count", [90_000, 300_000], ids=["in memory", "spilled"])
@pytest.mark.nightly(one_in=2)
def test_threads_share_a_window_without_partitions(tight, serial, tmp_path, count):
    calls = [f"{f} OVER (ORDER BY k)" for f in SLICED]
    calls += [f"{f} OVER (ORDER BY k {frame})" for f in ("sum(id)", "max(text)") for frame in SLICED_FRAMES]
    calls += [f"sum(sqrt(id)) OVER (ORDER BY k {frame})" for frame in SLICED_FRAMES[:3]]
    query = f"SELECT id, k, hot, xxhash64({', '.join(calls)}) AS h FROM ({SPILLED}) WHERE id < {count}"
    tight.sql(query).write.parquet(str(tmp_path / "out"))
    files = [pq.read_table(name) for name in sorted((tmp_path / "out").glob("part-*"))]
    assert len(files) > 1
    assert pa.concat_tables(files)["h"].equals(serial.sql(query).toArrow()["h"])


@pytest.mark.parametrize("how", ["repartition(7, k)", "repartition(k)", "rebalance(hot)", "coalesce(3)"])
@pytest.mark.nightly(one_in=4)
def test_spilled_partitions_are_read_by_several_threads(tight, tmp_path, how):
    tight.conf.set("spark.sql.adaptive.advisoryPartitionSizeInBytes", "2m")
    source = SPILLED.replace(", 1, 20)", ", 1)") if how.startswith("coalesce") else SPILLED
    files = files_of(tight.sql(f"SELECT /*+ {how} */ * FROM ({source})"), tmp_path / "out")
    assert sorted(i for f in files for i in f["id"].to_pylist()) == list(range(500000))
    assert len(files) > 1 and max(f.num_rows for f in files) < 270000
    if how.startswith("repartition"):
        keys = [set(f["k"].to_pylist()) for f in files]
        assert sum(map(len, keys)) == len(set.union(*keys))


@pytest.mark.parametrize("call", ["min(zero)", "max(zero)", "max(float(zero))"])
def test_a_sliding_extreme_is_the_first_of_equal_zeros(wide, call):
    zeros = "SELECT id, if(hash(id) > 0, 0.0D, -0.0D) AS zero FROM range(300)"
    frame = "OVER (ORDER BY id ROWS BETWEEN 9 PRECEDING AND 2 FOLLOWING)"
    found, first = rows(wide.sql(f"SELECT {call} {frame} AS a, first(zero) {frame} AS b FROM ({zeros})"))
    assert found == first and "-0.0, 0.0" in first


def test_a_filter_does_not_make_first_and_last_skip_nulls(wide, reference):
    calls = [f"{function}(v) FILTER (WHERE id % 7 > 1)" for function in ("first", "last")]
    for frame in (
        "UNBOUNDED PRECEDING AND CURRENT ROW",
        "CURRENT ROW AND UNBOUNDED FOLLOWING",
        "2 PRECEDING AND 1 FOLLOWING",
    ):
        assert_same(wide, reference, windows(calls, "ORDER BY text, id", [f"ROWS BETWEEN {frame}"]))
