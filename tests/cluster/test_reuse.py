#!/usr/bin/env python3
"""Subplans that a query uses more than once: which are shared, what they compute, and that plans stay small.

Rows are compared with those of the same query without sharing, in local mode and on two workers.
"""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "contrib/demo"), str(ROOT / "tests/support")]
from cluster import Cluster
from processes import SPARKC, run_tests

UNSHARED = "SET spark.sql.optimizer.excludedRules = ReuseSubplans"
END = "-- end"
TABLES = [
    """INSERT OVERWRITE DIRECTORY '{0}/sales' USING parquet
       SELECT id % 1000 AS item, id % 7 AS day, id % 3 AS zero, id AS amount FROM range(600000)""",
    "CREATE TEMPORARY VIEW sales USING parquet OPTIONS (path '{0}/sales')",
    """CREATE TEMPORARY VIEW totals AS
       SELECT item, day, sum(amount) AS total, max(amount) AS most, min(amount) AS unread FROM sales GROUP BY 1, 2""",
]
SELF_JOIN = """SELECT count(*), sum(a.total - b.most) FROM totals a JOIN totals b ON a.item = b.item
               WHERE a.day IN (1, 2, 3, 4) AND b.day IN (2, 3, 4, 5) AND a.item > 5"""
DIVISION = """WITH c AS (SELECT item, day, zero, sum(amount) / zero AS ratio FROM sales GROUP BY 1, 2, 3)
              SELECT (SELECT round(max(ratio)) FROM c WHERE zero > 0), (SELECT count(*) FROM c)"""
SHARED = [
    SELF_JOIN,
    DIVISION,
    "SELECT count(*) FROM totals a WHERE total > (SELECT avg(total) FROM totals b WHERE a.day = b.day)",
    "SELECT count(*) FROM (SELECT 1 FROM totals UNION ALL (SELECT 2 FROM totals LIMIT 9999))",
    """WITH RECURSIVE r(n) AS (SELECT min(item) FROM totals UNION ALL
       SELECT n + 1 FROM r JOIN totals ON item + day * 1000 = n WHERE n < 5) SELECT sum(n) FROM r""",
]
CHAINS = {  # a step, and the result of 25
    "SELECT a.id, a.v + b.v AS v FROM {0} a JOIN {0} b ON a.id = b.id": 45 << 25,
    "SELECT id, v FROM {0} UNION SELECT id + 1, v + 1 FROM {0}": sum(range(35)),
    "SELECT id, v + (SELECT min(v) FROM {0}) AS v FROM {0}": 45,
}
OPERATORS_PER_STEP = 30
FIRST_STEP = "SELECT id, id AS v FROM range(10)"


def results(scratch, statements, cluster=None):
    """What each statement prints."""
    script = "".join(f"{s}; SELECT '{END}';\n" for s in statements)
    if cluster:
        options = ["--master", cluster.url, "--executor-memory", "512m"]
        done = cluster.run("sql", "-S", *options, "-f", "-", input=script, capture_output=True, text=True)
    else:
        done = scratch.run("sql", "-S", "--master", "local[2]", "-f", "-", stdin=script.encode())
    assert done.returncode == 0, done.stderr
    return [text.strip() for text in done.stdout.split(END + "\n")[:-1]]


def over_tables(scratch, statements, cluster=None):
    return results(scratch, [t.format(scratch.directory) for t in TABLES] + statements, cluster)[len(TABLES) :]


def check_rows(scratch, cluster):
    printed = over_tables(scratch, [*(f"EXPLAIN {q}" for q in SHARED), *SHARED, UNSHARED, *SHARED], cluster)
    n = len(SHARED)
    for query, plan in zip(SHARED, printed[:n], strict=True):
        assert "== Shared subplan 1: 2 readers ==" in plan, f"{query}\n{plan}"
    assert printed[n : 2 * n] == printed[-n:], printed[n:]


def check_random_rows(scratch, cluster):
    query = """WITH c AS (SELECT id, reflect('java.util.UUID', 'randomUUID') AS u, rand() AS r FROM range(3000))
               SELECT count(*), count_if(a.u = b.u AND a.r = b.r) FROM c a JOIN c b USING (id) WHERE b.id >= 1000"""
    plan, rows = results(scratch, [f"EXPLAIN {query}", query], cluster)
    assert "== Shared subplan 1 (c): 2 readers ==" in plan, plan
    assert rows == "2000\t2000", rows


def chain(step, n):
    steps = [f"c{i + 1} AS ({step.format(f'c{i}')})" for i in range(n)]
    return f"WITH c0 AS ({FIRST_STEP}), {', '.join(steps)} SELECT sum(v) FROM c{n}"


def shared_rows_are_the_same_in_local_mode(scratch):
    check_rows(scratch, None)
    check_random_rows(scratch, None)


def shared_rows_are_the_same_on_two_workers(scratch):
    cluster = Cluster(SPARKC, workers=2)
    try:
        check_rows(scratch, cluster)
        check_random_rows(scratch, cluster)
        step, expected = next(iter(CHAINS.items()))
        assert results(scratch, [chain(step, 25)], cluster) == [str(expected)]
    finally:
        cluster.stop()


def the_body_computes_what_its_readers_need(scratch):
    (plan,) = over_tables(scratch, [f"EXPLAIN {SELF_JOIN}"])
    query, body = plan.split("== Shared")
    assert query.count("InMemoryTableScan subplan 1") == 2 and "Scan parquet" not in query, plan
    assert "max(amount)" in body and "sum(amount)" in body and "min(amount)" not in body, plan
    assert "(day IN (1, 2, 3, 4, 5))" in body and "(item > 5)" in body and "(item > 5)" not in query, plan


def sharing_that_does_not_pay_is_left_out(scratch):
    queries = [
        "WITH c AS (SELECT * FROM sales WHERE day > 0) SELECT count(*) FROM c a JOIN c b ON a.amount = b.item",
        "WITH c AS (SELECT a.* FROM sales a, range(50)) (SELECT * FROM c LIMIT 1) UNION ALL (SELECT * FROM c LIMIT 2)",
        "WITH c AS (SELECT max(id) AS m FROM range(10)) SELECT * FROM c a, c b",
        " UNION ALL ".join(["SELECT item, max(amount) FROM sales WHERE rand() < 0.5 GROUP BY item"] * 2),
    ]
    plans = over_tables(scratch, [*(f"EXPLAIN {q}" for q in queries), UNSHARED, f"EXPLAIN {SELF_JOIN}"])
    assert not [plan for plan in plans if "subplan" in plan], plans


def an_error_of_a_reader_is_still_raised(scratch):
    script = ";".join([*(t.format(scratch.directory) for t in TABLES), DIVISION.replace("zero > 0", "zero >= 0")])
    assert "[DIVIDE_BY_ZERO]" in scratch.run("sql", "-S", "-e", script).stderr


def count_operators(plan):
    return len(re.findall(r"Join|Aggregate|Scan|Range", plan))


def plans_of_chains_grow_linearly(scratch):
    for step, expected in CHAINS.items():
        rows, plan = results(scratch, [chain(step, 25), f"EXPLAIN {chain(step, 200)}"])
        assert rows == str(expected), (step, rows)
        assert count_operators(plan) <= 200 * OPERATORS_PER_STEP, (step, count_operators(plan))


def plans_of_nested_views_grow_linearly(scratch):
    step, expected = next(iter(CHAINS.items()))
    views = [f"CREATE TEMPORARY VIEW c0 AS {FIRST_STEP}"]
    views += [f"CREATE TEMPORARY VIEW c{i + 1} AS {step.format(f'c{i}')}" for i in range(25)]
    query = "SELECT sum(v) FROM c25"
    *_, rows, plan, _, cached = results(
        scratch, [*views, query, f"EXPLAIN {query}", "CACHE TABLE c24", f"EXPLAIN {query}"]
    )
    assert rows == str(expected), rows
    assert count_operators(plan) <= 25 * OPERATORS_PER_STEP, plan
    assert cached.count("InMemoryTableScan `c24`") == 2 and "subplan" not in cached, cached


if __name__ == "__main__":
    sys.exit(
        run_tests(
            shared_rows_are_the_same_in_local_mode,
            shared_rows_are_the_same_on_two_workers,
            the_body_computes_what_its_readers_need,
            sharing_that_does_not_pay_is_left_out,
            an_error_of_a_reader_is_still_raised,
            plans_of_chains_grow_linearly,
            plans_of_nested_views_grow_linearly,
        )
    )
