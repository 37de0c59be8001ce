#!/usr/bin/env python3
"""Plans and kernels that share work give the rows of the plain ones: locally, with little memory and on a cluster.

Grouping sets, first rows of partitions, windows with one sort, several DISTINCT aggregates, PIVOT, functions that run
once for each date or dictionary entry, JSON paths, IN of tuples and split. Each case names what its plan must show.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from peers import BUILD, WAIT_S, need

(duckdb,) = need("shared work", "duckdb")

import tpch

sys.path.insert(0, str(tpch.ROOT / "contrib/demo"))
from cluster import Cluster

ROWS = 140000
FACTS = f"""SELECT i AS id, if(h % 11 = 0, NULL, h % 7)::int AS a,
    if((h >> 4) % 9 = 0, NULL, 'a rather long name, number ' || (h >> 8) % 5) AS b, ((h >> 12) % 300)::int AS c,
    ((h >> 20) % 30000)::int AS wide, if((h >> 36) % 5 = 0, NULL, (h >> 39) % 40)::int AS v,
    if((h >> 30) % 17 = 0, NULL, ((h >> 45) % 2000)::int / 4 - 100)::decimal(30,2) AS price,
    if((h >> 33) % 13 = 0, NULL, DATE '1969-01-01' + (i // 100 + (h >> 56))::int) AS day,
    ['31/01/2024', '29/02/2023', '01/12/1999', 'never', NULL][1 + ((h >> 50) % 5)::int] AS typed,
    '{{"typed": "' || typed || '", "n": [1, 2]}}' AS doc
    FROM (SELECT i, hash(i) AS h FROM range({ROWS}) t(i))"""
TABLES = {
    "t": FACTS,
    "d": "SELECT (i % 290)::int AS k, if(i % 9 = 0, NULL, 'x' || i % 4) AS x, i % 3 AS y FROM range(320) t(i)",
}


def digest(query, *columns):
    """One row that depends on every row of the query."""
    row = " || '|' || ".join(f"coalesce(cast({c} AS string), '-')" for c in columns)
    parts = ", ".join(f"sum(ascii(substr(m, {at}, 1)))" for at in (1, 2, 3))
    return f"SELECT count(*), {parts} FROM (SELECT md5({row}) AS m FROM ({query}) q) r"


def first_rows(fn, partition, order, most):
    ranked = f"SELECT id, {fn}() OVER ({partition} ORDER BY {order}) AS n FROM t"
    return digest(f"SELECT * FROM ({ranked}) w WHERE n <= {most}", "id", "n")


def windows(*calls):
    names = [f"w{i}" for i in range(len(calls))]
    return digest(f"SELECT id, {', '.join(map('{} AS {}'.format, calls, names))} FROM t WHERE id < 30000", "id", *names)


STATES = "], partial)"
ORDERED = "PARTITION BY c ORDER BY v NULLS FIRST"
SUMS = "count(*), count(v), sum(v), avg(v), sum(price), min(b), max(day)"
PIVOT = "SELECT * FROM (SELECT wide, a, v FROM t) PIVOT (sum(v) AS s, count(*) AS n FOR a IN (1 x, NULL y, 99 z))"
CELLS = ", ".join(
    f"sum(v) FILTER (WHERE {test}) AS {name}_s, nullif(count(*) FILTER (WHERE {test}), 0) AS {name}_n"
    for name, test in (("x", "a = 1"), ("y", "a IS NULL"), ("z", "a = 99"))
)
CELL_NAMES = "wide x_s x_n y_s y_n z_s z_n".split()
PAIRS = [(i % 7, i) for i in range(0, 40, 3)]

# name, (text, times) that the local plan must show, query, DuckDB's query where it differs
CASES = [
    ("cube", (STATES, 1), f"SELECT a, b, grouping(a), grouping(b), {SUMS}, stddev(v) FROM t GROUP BY CUBE (a, b)"),
    ("rollup of many groups", (STATES, 1),
     digest("SELECT b, wide, a, sum(v) AS s FROM t GROUP BY ROLLUP (b, wide, a)", "b", "wide", "a", "s")),
    ("repeated sets of expressions", (STATES, 1),
     "SELECT a + 1, c % 3, sum(a), median(v) FROM t GROUP BY GROUPING SETS ((a + 1, c % 3), (c % 3), (c % 3), ())"),
    ("sets with a filter that guards a division", (STATES, 1),
     "SELECT a, sum(100 / v) FILTER (WHERE v <> 0), count(*) FILTER (WHERE c < 0) FROM t GROUP BY ROLLUP (a)"),
    ("sets with DISTINCT", (STATES, 1), "SELECT a, b, count(DISTINCT v), sum(c) FROM t GROUP BY ROLLUP (a, b)"),
    ("sets with two DISTINCT", (STATES, 1), "SELECT a, count(DISTINCT v), sum(DISTINCT c) FROM t GROUP BY ROLLUP (a)"),
    ("sets with an order-dependent function", (STATES, 0), "SELECT a, max_by(c, id) FROM t GROUP BY ROLLUP (a)"),
    ("sets of no rows", (STATES, 1), "SELECT a, count(*) FROM t WHERE v * c < 0 GROUP BY ROLLUP (a)",
     "SELECT 1 WHERE false"),  # Spark has no row for the empty set then
    ("sets over a join", ("HashAggregate(keys=[c]", 1),
     "SELECT x, y, count(*), avg(v), min(v), avg(v) FILTER (WHERE a > 9) FROM t JOIN d ON c = k GROUP BY CUBE (x, y)"),
    ("several DISTINCT", ("Scan parquet", 4),
     "SELECT b, count(DISTINCT c), sum(DISTINCT c), count(DISTINCT day), count(DISTINCT v) FILTER (WHERE a > 9),"
     " sum(100 / v) FILTER (WHERE v <> 0), count(*) FROM t GROUP BY b"),
    ("several DISTINCT without keys", ("Scan parquet", 2), "SELECT count(DISTINCT b), avg(DISTINCT v) FROM t"),
    ("pivot", ("any_value", 0), digest(PIVOT, *CELL_NAMES),
     digest(f"SELECT wide, {CELLS} FROM t GROUP BY wide", *CELL_NAMES)),
    ("first row", ("first 1", 1), first_rows("row_number", "PARTITION BY b, c", "v DESC NULLS LAST, id", 1)),
    ("first ranks of wide decimals", ("first 5", 1), first_rows("rank", "PARTITION BY b", "price NULLS LAST", 5)),
    ("first dense ranks", ("first 3", 1), first_rows("dense_rank", "PARTITION BY c", "day DESC NULLS FIRST", 3)),
    ("first ranks by long strings", ("first 2", 1), first_rows("rank", "PARTITION BY a", "b NULLS LAST, c", 2)),
    ("first ranks of neighbouring rows", ("first 2", 1),
     first_rows("rank", "PARTITION BY id - id % 9", "v NULLS LAST", 2)),
    ("first rows of all", ("first 9", 1), first_rows("row_number", "", "price DESC NULLS LAST, id", 9)),
    ("first rows of many partitions", ("first 100", 1), first_rows("rank", "PARTITION BY wide", "c", 100)),
    ("windows with one sort", ("Window [", 1),
     windows("count(*) OVER (PARTITION BY c)", f"row_number() OVER ({ORDERED}, id)", "max(b) OVER (PARTITION BY c)")),
    ("windows whose orders begin alike", ("Window [", 2),
     windows(f"sum(a) OVER ({ORDERED})", f"rank() OVER ({ORDERED})", f"lag(a) OVER ({ORDERED}, id)")),
    ("lists of numbers and dates", None,
     digest("SELECT c, array_join(sort_array(collect_list(day)), ',') AS d,"
            " array_join(sort_array(collect_list(id)), ',') AS i,"
            " array_join(sort_array(collect_set(a)), ',') AS a FROM t GROUP BY c", "c", "d", "i", "a"),
     digest("SELECT c, string_agg(day, ',' ORDER BY day) AS d, string_agg(id, ',' ORDER BY id) AS i,"
            " string_agg(DISTINCT a, ',' ORDER BY a) AS a FROM t GROUP BY c", "c", "d", "i", "a")),
    ("hashes by column and of whole structs", None,
     "SELECT count_if(hash(id, c, b, typed, price) = hash(struct(id, c, b, typed, price))"
     " AND xxhash64(id, c, b, typed, day) = xxhash64(struct(id, c, b, typed, day))) FROM t WHERE c > 9",
     "SELECT count(*) FROM t WHERE c > 9"),
    ("MD5 of every length around the blocks' ends", None,
     "SELECT c, md5(concat_ws('-', b, NULL, repeat('x', c), typed)) FROM t WHERE id < 2000"),
    ("percentiles of collected values", None,
     "SELECT a, percentile(v, 0.5), percentile_approx(day, 0.0), percentile_approx(id, 1.0) FROM t GROUP BY a",
     "SELECT a, median(v), min(day), max(id) FROM t GROUP BY a"),
    ("functions of dates", None,
     "SELECT upper(date_format(day, 'yyyy-MMM')), length(date_format(day, 'EEEE')), count(*) FROM t GROUP BY 1, 2",
     "SELECT upper(strftime(day, '%Y-%b')), length(strftime(day, '%A')), count(*) FROM t GROUP BY 1, 2"),
    ("dates too far apart", None,
     "SELECT year(last_day(if(id % 9000 = 8999, DATE '9999-12-31', day))), count(*) FROM t GROUP BY 1"),
    ("dates for which a function would fail", None,
     "SELECT count(CASE WHEN year(day) = 1972 THEN make_date(year(last_day(day)), 2, 29) END) FROM t",
     "SELECT count(*) FROM t WHERE year(day) = 1972"),
    ("functions of entries, some of them null", None,
     "SELECT date_format(try_to_date(typed, 'dd/MM/yyyy'), 'yyyy') AS y, count(*) FROM t GROUP BY 1",
     "SELECT strftime(try_strptime(typed, '%d/%m/%Y'), '%Y') AS y, count(*) FROM t GROUP BY 1"),
    ("entries for which a function would fail", None,
     "SELECT CASE WHEN typed LIKE '%1/%' THEN date_format(to_date(typed, 'dd/MM/yyyy'), 'MM') END, count(*)"
     " FROM t GROUP BY 1",
     "SELECT CASE WHEN typed LIKE '%1/%' THEN substr(typed, 4, 2) END, count(*) FROM t GROUP BY 1"),
    ("structs and JSON paths of entries", None,
     "SELECT get_json_object(doc, '$.typed'), get_json_object(doc, '$.n[1]'), from_json(doc, 'typed string').typed,"
     " count(*) FROM t WHERE c > 9 GROUP BY 1, 2, 3",
     "SELECT typed, if(typed IS NULL, NULL, '2'), typed, count(*) FROM t WHERE c > 9 GROUP BY 1, 2, 3"),
    ("tuples that are excluded", None,
     f"SELECT count(*) FROM t WHERE (a, v) NOT IN ({str(PAIRS)[1:-1]})",
     "SELECT count(*) FROM t WHERE a IS NULL OR v IS NULL OR v % 3 <> 0 OR a <> v % 7"),
    ("tuples, in which nulls are equal", None,
     f"SELECT (a, v) IN ({str(PAIRS)[1:-1]}, (1, int(NULL))), count(*) FROM t GROUP BY 1",
     f"SELECT [a, v] IN ({str([list(p) for p in PAIRS])[1:-1]}) OR (a IS NOT DISTINCT FROM 1 AND v IS NULL), count(*)"
     " FROM (SELECT coalesce(a, -1) AS a, if(a = 1, v, coalesce(v, -1)) AS v FROM t) GROUP BY 1"),
    ("arrays, and a null in the list", None,
     "SELECT array(a, c) IN (array(1, 2), array(3, 4), array(5, 6), array(0, 0), NULL), count(*) FROM t GROUP BY 1",
     "SELECT if(c = a + 1 AND a IN (1, 3, 5) OR a = 0 AND c = 0, true, NULL), count(*) FROM t GROUP BY 1"),
]  # fmt: skip

DOCUMENTS = [
    '{"a": 1, "b": {"c": "x\\\\ny", "d": [1, {"e": 2}, null]}, "f": "a string that is rather long"}',
    '{"a": null, "a": 2, "b": {}, "b": {"c": 3.50}}',
    '{"b": {"d": [[1, 2], [3]]}, "\\\\u0061": true}',
    '{"a": 1, "b": {"c": 2}, "f": }',
    '{"a": 1} trailing',
    '[{"a": 1}, {"a": 2}]',
    '{"a": "unclosed',
    "7",
    "",
]
PATHS = ["$.a", "$.b", "$.b.c", "$.b.d[1].e", "$.b.d[*]", "$.b.d[*][*]", "$.f", "$.none", "$[*].a", "$", "no path"]
TEXTS = ["", ",", "a,b,,c,", "a|b.c", "one,a part that is longer than twelve,three", "é,ü", "ab,-|.," * 21]
SEPARATORS = [",", "\\\\|", "\\\\."]


def values(texts):
    return "VALUES " + ", ".join(f"('{text}')" for text in texts) + ", (NULL) v(s)"


def run(setup, queries, options=(), env=None):
    """The rows of each query."""
    script = setup + "".join(f"{q};\nSELECT '#';\n" for q in queries)
    command = [BUILD / "sparkc", "sql", "-S", *options, "-f", "-"]
    p = subprocess.run(command, input=script, capture_output=True, text=True, timeout=WAIT_S, env=env)
    if p.returncode:
        sys.exit(f"not ok {' '.join(options)}: {p.stderr[-1500:]}")
    return [[line.split("\t") for line in part.splitlines()] for part in p.stdout.split("#\n")[:-1]]


def report(name, problems):
    print(f"not ok {name}" if problems else f"ok {name}", *problems, sep="\n  ")
    return bool(problems)


def check_rows(name, setup, expected, options, env=None):
    results = run(setup, [case[2] for case in CASES], options, env)
    problems = [(case[0], tpch.same(rows, want)) for case, rows, want in zip(CASES, results, expected, strict=True)]
    return report(f"{name}: {len(CASES)} queries agree with DuckDB", [p for p in problems if p[1]])


def check_plans(setup):
    cases = [case for case in CASES if case[1]]
    plans = map(str, run(setup, [f"EXPLAIN {case[2]}" for case in cases]))
    problems = [(c[0], plan) for c, plan in zip(cases, plans, strict=True) if plan.count(c[1][0]) != c[1][1]]
    return report("the plans share work", problems)


def check_kernels():
    """Against forms that take the general way: one path a query, and a separator in a group."""
    calls = [f"to_json(array(get_json_object(s, '{path}')))" for path in PATHS]
    together, *apart = run("", [f"SELECT {c} FROM {values(DOCUMENTS)}" for c in (", ".join(calls), *calls)])
    columns = [[[cell] for cell in column] for column in zip(*together, strict=True)]
    problems = [(path, a, b) for path, a, b in zip(PATHS, columns, apart, strict=True) if a != b]
    problems += [together[0]] if json.loads(together[0][2]) != ["x\ny"] else []
    failed = report("several JSON paths give what each gives alone", problems)
    splits = [
        ", ".join(
            f"split(s, '{form.format(separator)}', {limit})" for separator in SEPARATORS for limit in (-1, 0, 1, 2)
        )
        for form in ("{}", "(?:{})")
    ]
    plain, general = run("", [f"SELECT {s} FROM {values(TEXTS)}" for s in splits])
    return failed | report("split by a character is split by its pattern", [] if plain == general else [plain, general])


def check_overflow():
    most = "99999999999999999999999999999999999999"
    table = f"VALUES (1, {most}), (2, {most}), (2, -1) v(k, x)"
    query = f"SELECT k, try_sum(x), typeof(sum(k)) FROM {table} GROUP BY ROLLUP (k) ORDER BY k"
    want = [["NULL", "NULL", "bigint"], ["1", most, "bigint"], ["2", most[:-1] + "8", "bigint"]]
    (rows,) = run("", [query])
    command = [BUILD / "sparkc", "sql", "-e", query.replace("try_sum", "sum")]
    error = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_S).stderr
    return report("a total that overflows", [] if rows == want and "OVERFLOW" in error else [rows, error])


def main(directory):
    db, setup = duckdb.connect(config={"threads": 2}), ""
    for name, query in TABLES.items():
        db.execute(f"CREATE TABLE {name} AS {query}")
        db.execute(f"COPY {name} TO '{directory}/{name}.parquet' (ROW_GROUP_SIZE 20000)")
        setup += f"CREATE TEMPORARY VIEW {name} USING parquet OPTIONS (path '{directory}/{name}.parquet');\n"
    expected = [db.execute(case[-1]).fetchall() for case in CASES]
    failed = check_plans(setup) | check_kernels() | check_overflow()
    failed |= check_rows("two threads", setup, expected, ("--master", "local[2]"))
    failed |= check_rows(
        "little memory", setup, expected, ("--master", "local[1]", "--conf", "spark.driver.memory=16m")
    )
    cluster = Cluster(BUILD / "sparkc", workers=2)
    try:
        options = ("--master", cluster.url, "--executor-memory", "512m")
        failed |= check_rows("two executors", setup, expected, options, cluster.env)
        query = first_rows("rank", "PARTITION BY c", "v", 2)
        plan = str(run(setup, ["SELECT sum(c) FROM t", f"EXPLAIN {query}"], options, cluster.env)[1])
        failed |= report("first rows are chosen before the shuffle too", [] if plan.count("first 2") == 2 else [plan])
    finally:
        cluster.stop()
    return failed


with tempfile.TemporaryDirectory() as scratch:
    sys.exit(main(Path(scratch)))
