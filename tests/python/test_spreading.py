"""Multiplied ranges, tail() and large recursions run in several tasks, and keep their rows."""

import re

import pytest
from engines import plan, session_of
from pyspark.errors import PySparkException
from pyspark.sql import functions as F
from server import connect_server
from support.harness import until

ROWS = 6000
SMALL = {
    "spark.sql.files.maxPartitionBytes": "10k",
    "spark.sql.adaptive.advisoryPartitionSizeInBytes": "16k",
    "spark.sql.adaptive.coalescePartitions.minPartitionSize": "1k",
}


@pytest.fixture(scope="module")
def wide_server():
    with connect_server("--master", "local-cluster[2,2,512]") as process:
        yield process


@pytest.fixture(scope="module")
def table(server, tmp_path_factory):
    path = str(tmp_path_factory.mktemp("spreading") / "t")
    for spark in session_of(server):
        spark.range(0, ROWS, 1, 6).selectExpr("id", "id DIV 4 AS parent", "md5(string(id)) AS text").write.parquet(path)
    return path


def prepared(server, table):
    for spark in session_of(server):
        for key, value in SMALL.items():
            spark.conf.set(key, value)
        spark.read.parquet(table).createOrReplaceTempView("t")
        yield spark


@pytest.fixture
def wide(wide_server, table):
    for spark in prepared(wide_server, table):
        until("both executors", lambda s=spark: "Exchange" in plan(s.table("t").agg(F.sum("id"))))
        yield spark


@pytest.fixture
def narrow(server, table):
    yield from prepared(server, table)


@pytest.fixture(params=["wide", "narrow"])
def either(request):
    return request.getfixturevalue(request.param)


def analyzed(spark, query):
    return spark.sql(f"EXPLAIN ANALYZE {query}").first()[0]


def most_tasks(spark, query):
    return max(map(int, re.findall(r"\(tasks: (\d+)", analyzed(spark, query))))


@pytest.mark.parametrize(
    ("query", "spreads", "rows"),
    [
        ("SELECT explode(sequence(id, id + 9)) FROM range(0, 20, 1, 8)", True, 200),
        ("SELECT * FROM range(0, 100, 1, 8) CROSS JOIN range(50)", True, 5000),
        ("SELECT /*+ BROADCAST(b) */ * FROM range(0, 8, 1, 8) CROSS JOIN range(500) b", True, 4000),
        ("SELECT explode(array(id, 1)) FROM range(0, 20, 1, 8)", False, 40),
        ("SELECT * FROM range(0, 8, 1, 8) CROSS JOIN range(3)", False, 24),
        ("SELECT id + 1 FROM range(0, 5000, 1, 8)", False, 5000),
    ],
)
def test_a_small_range_has_tasks_for_what_is_made_of_it(wide, narrow, query, spreads, rows):
    assert most_tasks(wide, query) >= 4 if spreads else most_tasks(wide, query) == 1
    found = sorted(wide.sql(query).collect())
    assert len(found) == rows and found == sorted(narrow.sql(query).collect())


TAILS = [
    "SELECT id, id, text FROM t",
    "SELECT * FROM t WHERE id < 2",
    "SELECT * FROM t ORDER BY text DESC",
    "SELECT * FROM t ORDER BY text LIMIT 100",
    "SELECT /*+ REPARTITION(5, parent) */ id FROM t SORT BY text",
    "SELECT id FROM t UNION ALL SELECT -id FROM t WHERE id < 3",
    "SELECT explode(sequence(id, id + 2)) FROM range(0, 20, 1, 8) UNION ALL SELECT id FROM t WHERE id < 3",
    "SELECT id FROM t UNION ALL SELECT explode(sequence(-id, 3)) FROM range(0, 2, 1, 2)",
    "SELECT id % 5, count(*) FROM range(100) GROUP BY 1",
]


@pytest.mark.parametrize("query", TAILS)
def test_tail_has_the_last_rows_of_collect(either, query):
    df = either.sql(query)
    rows = df.collect()
    assert df.tail(7) == rows[-7:] and df.tail(0) == []
    assert df.tail(1)[0].__fields__ == df.columns


def test_tail_computes_columns_for_its_own_rows_only(either):
    df = either.table("t").selectExpr("id", "12 DIV id AS ratio").withColumn("next", F.col("ratio") + 1)
    assert df.tail(1) == [(ROWS - 1, 0, 1)]


TREE = """WITH RECURSIVE r(id, path) {} AS (
          SELECT id, array(id) FROM t UNION ALL
          SELECT t.parent, array_append(path, t.parent) FROM r JOIN t ON r.id = t.id WHERE t.id > 0) """
TREE_ROWS = sum(1 + (i.bit_length() + 1) // 2 for i in range(ROWS))
TREE_LEVELS = 8
# All rows but one end at once, so a single task runs the other iterations.
COUNTER = """WITH RECURSIVE r(n, text) MAX RECURSION LEVEL {} AS (
             SELECT id, text FROM t UNION ALL SELECT n - 1, text FROM r WHERE n <= 0 AND n > -299) """


def test_a_large_recursion_has_the_rows_of_a_single_task(either):
    query = TREE.format("") + "SELECT count(*), sum(hash(id, path)) FROM r"
    assert "iteration 1" in analyzed(either, query)
    found = either.sql(query).first()
    either.conf.set("spark.sql.optimizer.excludedRules", "SpreadRecursion")
    assert "iteration" not in analyzed(either, query)
    assert found == either.sql(query).first() and found[0] == TREE_ROWS


@pytest.mark.parametrize(("length", "rows"), [(1, 0), (32, ROWS)])
def test_a_large_recursion_may_end_with_its_anchor(wide, length, rows):
    parts = f"SELECT text FROM t WHERE length(text) = {length} UNION ALL SELECT text FROM r WHERE text = ''"
    assert wide.sql(f"WITH RECURSIVE r AS ({parts}) SELECT count(text) FROM r").first()[0] == rows


def test_small_limited_and_pinned_recursions_stay_in_one_task(wide):
    small = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 9) SELECT * FROM r"
    endless = "WITH RECURSIVE r(n, s) AS (SELECT id, text FROM t UNION ALL SELECT * FROM r) SELECT * FROM r LIMIT 7000"
    for query in small, endless, TREE.format("") + "SELECT rand(1) FROM r":
        assert "iteration" not in analyzed(wide, query)
    assert len(wide.sql(endless).collect()) == 7000


@pytest.mark.parametrize(
    ("template", "levels", "rows"),
    [(TREE.format("MAX RECURSION LEVEL {}"), TREE_LEVELS, TREE_ROWS), (COUNTER, 300, ROWS + 299)],
    ids=["jobs", "long tail"],
)
def test_the_limits_of_a_large_recursion_are_exact(wide, template, levels, rows):
    def count(max_levels, max_rows):
        wide.conf.set("spark.sql.cteRecursionRowLimit", max_rows)
        return wide.sql(template.format(max_levels) + "SELECT count(*) FROM r").first()[0]

    assert count(levels, rows) == rows
    with pytest.raises(PySparkException, match=f"RECURSION_LEVEL_LIMIT_EXCEEDED.* {levels - 1} "):
        count(levels - 1, rows)
    with pytest.raises(PySparkException, match=f"RECURSION_ROW_LIMIT_EXCEEDED.* {rows - 1} "):
        count(levels, rows - 1)


def test_unions_keep_branches_of_every_placement(wide_server):
    total = "SELECT count(*) n FROM range(1100000)"
    window = "SELECT row_number() OVER (ORDER BY hash(id), id) FROM range(1100000) WHERE id % 100 = 0"
    for spark in session_of(wide_server):
        assert sorted(spark.sql(f"{total} UNION ALL SELECT 5").collect()) == [(5,), (1100000,)]
        for key, value in SMALL.items():
            spark.conf.set(key, value)
        # The window counts as sorted until it is divided, by when the total has been given an exchange.
        rows = spark.sql(f"{total} UNION ALL {window} UNION ALL SELECT id FROM range(1100000) WHERE id < 3")
        assert rows.agg(F.count("*"), F.sum("n")).first() == (11004, 1100000 + 11000 * 11001 // 2 + 3)


def test_a_stream_aggregates_what_a_scattered_function_returns(wide_server):
    for spark in session_of(wide_server):
        values = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 6).load()
        counts = values.groupBy(F.udf(lambda x: x % 3, "long")("value")).count()
        query = counts.writeStream.format("memory").queryName("counts").outputMode("complete").trigger(once=True)
        query.start().awaitTermination()
        assert sorted(spark.table("counts").collect()) == [(0, 2), (1, 2), (2, 2)]
