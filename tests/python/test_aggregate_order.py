"""Aggregates follow the order of their input's splits and rows, on any threads and executors, and when they spill."""

import math
import random
from collections import defaultdict
from fractions import Fraction

import pyarrow as pa
import pytest
from engines import executors, kill, plan
from pyarrow import parquet
from pyspark.sql import SparkSession
from server import connect_server

FILES, FILE_ROWS = 12, 500
DRAW = random.Random(1)
ROWS = [
    {"id": i, "k": DRAW.randrange(40), "t": DRAW.randrange(5), "s": DRAW.choice([None, "x", f"a longer text {i}"])}
    for i in DRAW.sample(range(FILES * FILE_ROWS), FILES * FILE_ROWS)
]
EVEN, ODD = ([r for r in ROWS if r["id"] % 2 == rest] for rest in (0, 1))
BY_TIME = sorted(ROWS, key=lambda r: -r["t"])
DOUBLED = [r | {"id": r["id"] * sign} for r in ROWS for sign in (1, -1)]
SIGNS = "(VALUES (1), (-1) signs(sign))"

INPUTS = {
    "TABLE events": ROWS,
    "SELECT /*+ REPARTITION(5) */ * FROM events": ROWS,
    "SELECT * FROM events WHERE id IN (SELECT id * 2 FROM range(9000))": EVEN,
    "(FROM events |> WHERE id % 2 = 1) UNION ALL (FROM events |> WHERE id % 2 = 0) UNION ALL TABLE events": ODD
    + EVEN
    + ROWS,
    "(FROM events ORDER BY t DESC) UNION ALL TABLE events": BY_TIME + ROWS,
    "FROM events ORDER BY -t LIMIT 1500": BY_TIME[:1500],
    "FROM events DISTRIBUTE BY k SORT BY s DESC NULLS LAST": sorted(ROWS, key=lambda r: r["s"] or "", reverse=True),
    "SELECT *, rank() OVER (PARTITION BY k ORDER BY t DESC) FROM events": BY_TIME,
    "SELECT DISTINCT * FROM events": ROWS,
    f"SELECT id * sign id, k, t, s FROM {SIGNS} JOIN events": DOUBLED,
    "SELECT explode(array(id, -id)) id, k, t, s FROM (FROM events SEMI JOIN range(9000) USING (id))": DOUBLED,
    "FROM (SELECT id a, -id b, k, t, s FROM events) UNPIVOT (id FOR name IN (a, b))": DOUBLED,
    "SELECT /*+ MERGE(b) */ a.* FROM events a LEFT JOIN events b ON a.id = b.id * 2": ROWS,
    "WITH e AS (SELECT *, rand() r FROM events) SELECT * FROM e WHERE id % 2 = 1 UNION ALL TABLE e": ODD + ROWS,
}


def texts(rows):
    return [r["s"] for r in rows if r["s"]]


CALLS = {
    "first(id)": lambda rows: rows[0]["id"],
    "any_value(array(s))": lambda rows: [rows[0]["s"]],
    "last(s)": lambda rows: rows[-1]["s"],
    "last(s, true)": lambda rows: texts(rows)[-1],
    "first(id) FILTER (WHERE t = 3)": lambda rows: next((r["id"] for r in rows if r["t"] == 3), None),
    "max_by(id, t)": lambda rows: max(reversed(rows), key=lambda r: r["t"])["id"],
    "min_by(id, left(s, 1))": lambda rows: min((r for r in rows[::-1] if r["s"]), key=lambda r: r["s"][0])["id"],
    "min_by(id, t, 3)": lambda rows: [r["id"] for r in sorted(rows, key=lambda r: r["t"])[:3]],
    "collect_list(id)": lambda rows: [r["id"] for r in rows],
    "collect_list(s)": texts,
    "listagg(s, ',')": lambda rows: ",".join(texts(rows)),
    "listagg(s) WITHIN GROUP (ORDER BY t)": lambda rows: "".join(texts(sorted(rows, key=lambda r: r["t"]))),
    "sum(id / 7)": lambda rows: math.fsum(r["id"] / 7 for r in rows),
}
DISTINCT = {"collect_list(DISTINCT t)": lambda rows: list(dict.fromkeys(r["t"] for r in rows))}


@pytest.fixture(scope="module")
def wide_server():
    with connect_server("--master", "local[64]") as process:
        yield process


@pytest.fixture
def wide(wide_server):
    session = SparkSession.builder.remote(wide_server.url).create()
    yield session
    session.stop()


def load(spark, directory, rows=ROWS):
    size = -(-len(rows) // FILES)
    for n in range(0, len(rows), size):
        parquet.write_table(pa.Table.from_pylist(rows[n : n + size]), directory / f"{n:05}.parquet")
    spark.conf.set("spark.sql.files.maxPartitionBytes", "2k")
    spark.conf.set("spark.sparkc.batchSize", 100)
    spark.read.parquet(str(directory)).createOrReplaceTempView("events")
    return spark


@pytest.fixture(params=["wide", "remote"])
def engine(request, tmp_path):
    return load(request.getfixturevalue(request.param), tmp_path)


def check(spark, source, rows, calls):
    groups = defaultdict(list)
    for row in rows:
        groups[row["k"]].append(row)
    found = spark.sql(f"SELECT {', '.join(calls)} FROM ({source}) GROUP BY k ORDER BY k").toArrow()
    for (call, model), column in zip(calls.items(), found.columns, strict=True):
        assert column.to_pylist() == [model(groups[k]) for k in sorted(groups)], (call, source)


def test_each_input_has_its_order(engine):
    for source, rows in INPUTS.items():
        check(engine, source, rows, CALLS)
        check(engine, source, rows, DISTINCT)
    check(engine, "FROM events ORDER BY t DESC", BY_TIME, CALLS | DISTINCT)


def test_subqueries_grouping_sets_and_pivots(engine):
    lasts = {r["k"]: r["id"] for r in ROWS}
    assert (
        dict(engine.sql("SELECT id, (SELECT last(id) FROM events WHERE k = r.id) FROM range(40) r").collect()) == lasts
    )
    rollup = engine.sql("SELECT k, last(id) FROM events GROUP BY ROLLUP (k)")
    assert dict(rollup.collect()) == lasts | {None: ROWS[-1]["id"]}
    pivot = engine.sql("FROM (SELECT k, id FROM events) PIVOT (last(id) FOR k IN (3, 4))")
    assert pivot.collect() == [(lasts[3], lasts[4])]


def test_ties_of_mode_are_those_of_one_partition(engine):
    # The modes that a window computes, from the rows in their order.
    numbered = "SELECT *, monotonically_increasing_id() n FROM events"
    frame = "PARTITION BY k ORDER BY n ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING"
    expected = engine.sql(f"SELECT DISTINCT k, mode(id) OVER ({frame}) FROM ({numbered})")
    assert dict(engine.sql("SELECT k, mode(id) FROM events GROUP BY k").collect()) == dict(expected.collect())


def test_filters_reach_the_scan_and_nothing_is_sorted(engine):
    text = plan(engine.table("events").orderBy("t").dropDuplicates(["k"]).filter("k = 3"))
    assert "Sort" not in text and "(k = 3)" in next(line for line in text.splitlines() if "Scan" in line), text
    for call in "sort_array", "array_sort", "size":
        assert "position" not in plan(engine.sql(f"SELECT {call}(collect_list(id)) FROM events GROUP BY k"))


def test_the_loss_of_an_executor_changes_nothing(remote, cluster, tmp_path):
    kept = load(remote, tmp_path).table("events").dropDuplicates(["k"]).select("k", "id").cache()
    expected = {r["k"]: r["id"] for r in reversed(ROWS)}
    assert dict(kept.collect()) == expected
    kill(executors(cluster, "worker-1"))
    assert dict(kept.collect()) == expected


@pytest.mark.nightly
def test_spills_change_nothing():
    groups = 300_000
    calls = "first(id) a, last(repeat(id, 5)) b, collect_list(id) c, sum(id / 8) d"
    inner = f"SELECT id * 7 % {groups} k, {calls} FROM range(0, {3 * groups}, 1, 30) GROUP BY 1"
    is_right = f"c = array(a, a + {groups}, a + {2 * groups}) AND b = repeat(c[2], 5) AND d = c[1] * 3 / 8"
    with connect_server("--master", "local[3]", "--conf", "spark.driver.memory=64m") as server:
        spark = SparkSession.builder.remote(server.url).create()
        assert spark.sql(f"SELECT count_if({is_right}) FROM ({inner})").first()[0] == groups
        spark.stop()


def test_sums_of_any_magnitude(wide, tmp_path):
    draw = random.Random(2)
    groups = [[math.ldexp(draw.uniform(-1, 1), e) for _ in range(9)] for e in range(-1074, 1020, 3)]
    groups += [[math.ldexp(draw.uniform(-1, 1), draw.randrange(-200, 200)) for _ in range(9)] for _ in range(200)]
    groups += [[5e14] * 900, [-0.0], [1e308, 1e308, -1e308], [-1e-5, 3e-9]]
    special = [[math.inf, 1.0], [-math.inf, 1.0], [math.inf, -math.inf], [math.nan, 1.0], [1e308, 1e308]]
    rows = [{"k": k, "x": x} for k, group in enumerate(groups + special) for x in group]
    runs = []
    for n in range(2):
        draw.shuffle(rows)
        (tmp_path / str(n)).mkdir()
        sums = load(wide, tmp_path / str(n), rows).sql("SELECT sum(x) FROM events GROUP BY k ORDER BY k")
        runs.append([row[0] for row in sums.collect()])
    assert str(runs[0]) == str(runs[1])
    assert str(runs[0][len(groups) :]) == "[inf, -inf, nan, nan, inf]"
    for group, found in zip(groups, runs[0], strict=False):
        bound = Fraction(math.ulp(found)) / 2 + Fraction(max(map(abs, group))) * len(group) / 2**63
        assert abs(Fraction(found) - sum(map(Fraction, group))) <= bound, group


def test_a_single_split_is_added_as_spark_adds_it(wide):
    assert wide.sql("SELECT sum(id / 10) FROM range(1, 4, 1, 1)").first()[0] == 0.1 + 0.2 + 0.3 != 0.6
