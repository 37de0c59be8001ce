#!/usr/bin/env python3
"""The optimizations of generated and analysts' SQL change no result: each query returns the rows that it does without
them, on two threads and on two executors. SC_SEED picks other queries.

A query comes with a text that its plan must have, or with None if no plan shows what it tests."""

import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import DISTRIBUTION_SEED, SEED_SETTING, WAIT_S, environment, usual_master

SEED = int(os.environ.get("SC_SEED", "1"))
NAMES = """LookUpConstants,FilterAggregates,SubstringJoins,NotInByNulls,SlidingStates,ShareScans,CountWindowSets,
PreaggregateConditions,RangeJoins,ExtractCommonConjuncts,DisjunctiveJoins,JoinOnElements,
GroupByFewerKeys,RunningAggregates,JoinWithoutDuplicates,WindowsAsAggregates,SplitDistinctAggregates""".replace(
    "\n", ""
)
rng = random.Random(SEED)

WORDS = ["", "a", "ab", "AB", "bab", "é", "Éa", "a%b", "a_", "a rather long string", "long string, too", "ba", "bb"]
VALUES = {
    "y": ["-128Y", "-1Y", "0Y", "1Y", "2Y", "5Y", "127Y"],
    "i": ["-2147483648", "-7", "0", "1", "2", "3", "9", "10", "70000", "2147483647"],
    "l": ["-9223372036854775808L", "-1L", "0L", "4L", "5L", "9223372036854775806L", "9223372036854775807L"],
    "m": ["-1.50", "0.00", "0.01", "1", "1.005", "2.5", "99.99"],
    "w": ["-1e25BD", "-1BD", "0BD", "0.5BD", "7BD", "92233720368547758.07BD", "1e27BD"],
    "d": ["double('-inf')", "-1.5D", "-0.0D", "0.0D", "1e-300D", "2D", "double('inf')", "double('nan')"],
    "t": [f"DATE '{day}'" for day in ("1969-12-31", "1970-01-01", "2024-02-28", "2024-02-29", "2024-03-01")],
    "s": [f"'{word}'" for word in WORDS],
    "b": ["true", "false"],
}
ENDS = (("greatest", "max"), ("least", "min"))
TYPES = {"m": "decimal(9, 2)", "w": "decimal(30, 2)"}


def drawn(name, values):
    picked = f"array(NULL, {', '.join(values)})[pmod(hash(id, '{name}'), {len(values) + 1})]"
    return f"cast({picked} AS {TYPES[name]}) AS {name}" if name in TYPES else f"{picked} AS {name}"


def number(salt, n, nulls=11):
    return f"if(pmod(hash(id, {salt}, 0), {nulls}) = 0, NULL, pmod(hash(id, {salt}), {n}))"


TEXT = f"array({', '.join(VALUES['s'])})"
TABLES = {
    "mixed": f"""SELECT id, {", ".join(drawn(*item) for item in VALUES.items())}, concat(
        {", ".join(f"{TEXT}[pmod(hash(id, {k}), {len(WORDS)})]" for k in range(3))}) AS text FROM range(2500)""",
    "big": f"""SELECT id, {number(1, 7)} AS g, {number(2, 40)} AS k, {number(3, 3000, 900)} AS u, {number(4, 500)} AS v,
        int(id % 5) AS solid, 'a rather long name, ' || {number(5, 30)} AS name FROM range(100000)""",
    "mid": f"SELECT id, {number(6, 3)} AS g, {number(7, 300)} AS v, {number(8, 60)} AS k FROM range(1500)",
}


def digest(query):
    return f"SELECT count(*), sum(crc32(to_json(struct(*)))) FROM ({query})"


# ---- look-ups ----


def comparison(column, kind):
    a, b, c = (rng.choice(VALUES[column]) for _ in range(3))
    if kind == "equal":
        return rng.choice([f"{column} = {a}"] * 5 + [f"{column} <=> {a}", f"{column} IN ({a}, {b}, {c})"])
    return rng.choice([f"{column} {op} {a}" for op in ("<", "<=", ">=", "=")] + [f"{column} BETWEEN {a} AND {b}"] * 3)


def conditions():
    """Runs of one form, now and then interrupted by another."""
    found = []
    for _ in range(rng.randint(1, 2)):
        kind, columns = (
            rng.choice(["equal", "range", "tuple", "keyed", "struct", "LIKE", "ILIKE"]),
            rng.sample(list(VALUES), 3),
        )
        for _ in range(rng.randint(6, 12)):
            if rng.random() < 0.04:
                found.append(rng.choice(["i IS NULL", "i IN (1, NULL)", "y = i", "text LIKE '%a_b%'", "i <> 2"]))
            elif kind == "tuple":
                pairs = [f"{c} = {rng.choice(VALUES[c])}" for c in rng.sample(columns[:2], 2)]
                found.append(f"({' AND '.join(pairs)})")
            elif kind == "keyed":
                found.append(f"(y = {rng.choice(VALUES['y'])} AND {comparison(rng.choice(columns), 'range')})")
            elif kind == "struct":
                found.append(f"struct(i, s) = struct({rng.choice(VALUES['i'])}, {rng.choice(VALUES['s'])})")
            elif "LIKE" in kind:
                word = rng.choice(WORDS[1:7] + WORDS[9:]) + rng.choice(WORDS[:5])
                found.append(f"text {kind} '{rng.choice(['%{}%', '%{}%', '{}%', '%{}', '{}']).format(word)}'")
            else:
                found.append(comparison(columns[0], kind))
    return found


def case():
    values = rng.choice(
        [VALUES["s"] + ["NULL"], VALUES["m"], ["id + 1", "id * 2", "i", "7"], ["array(id)", "array(1, 2)", "NULL"]]
    )
    branches = " ".join(f"WHEN {condition} THEN {rng.choice(values)}" for condition in conditions())
    return f"CASE {branches} {rng.choice(['', 'ELSE ' + rng.choice(values)])} END"


def pivot():
    forms = ["sum(CASE WHEN {} THEN y END)", "sum(if({}, y, 0))", "sum(if({}, id, 0))", "max(if({}, i, 3))"]
    forms += ["min(if({}, s, 'b'))", "count_if({})", "count(CASE WHEN {} THEN s END)", "max(text) FILTER (WHERE {})"]
    cells = ", ".join(f"{rng.choice(forms).format(c)} AS c{i}" for i, c in enumerate(conditions()))
    return rng.choice(
        [f"SELECT {cells} FROM mixed WHERE id < {rng.choice([0, 2, 9999])}"]
        + [f"SELECT {key} AS k, {cells} FROM mixed GROUP BY 1" for key in ("b", "id % 900")]
    )


def lookups():
    for _ in range(25):
        any_of = " OR ".join(conditions())
        yield "OR", None, digest(f"SELECT id FROM mixed WHERE {any_of}")
        yield "OR as a value", None, digest(f"SELECT id, ({any_of}) AS x FROM mixed")
        yield "NOT", None, digest(f"SELECT id FROM mixed WHERE NOT ({any_of})")
        nested = "".join(f"if({condition}, {i}, " for i, condition in enumerate(conditions()))
        yield "nested IF", None, digest(f"SELECT id, {nested}i{')' * nested.count('if(')} AS x FROM mixed")
        yield "CASE", None, digest(f"SELECT id, {case()} AS x FROM mixed")
        yield "pivot", None, digest(pivot())
    for column in "ilswd":
        entries = ", ".join(f"{key}, {rng.choice([*VALUES['s'], 'NULL'])}" for key in VALUES[column] if key != "-0.0D")
        yield "map", None, digest(f"SELECT id, map({entries})[{column}] AS x FROM mixed")
    cells = ", ".join(f"sum(CASE WHEN k = {i} THEN 10 div (k - {i + 1}) END)" for i in range(8))
    yield "a cell fails only in its own rows", "FILTER", f"SELECT {cells} FROM big"
    branches = " ".join(f"WHEN {i} THEN 10 div (k - {i + 1})" for i in range(8))
    yield "a branch fails only in its own rows", None, f"SELECT sum(CASE k {branches} END) FROM big"


def overlapping_conditions():
    forms = [
        "sum(CASE WHEN {} THEN v END)",
        "sum(if({}, v, 0))",
        "max(if({}, u, 3))",
        "count_if({})",
        "min(name) FILTER (WHERE {})",
    ]
    for keys in ("", "g,", "g, solid,"):
        cells = ", ".join(f"{rng.choice(forms).format(f'k > {rng.randrange(45)}')} AS c{i}" for i in range(9))
        yield "periods", "sum(sum(", digest(f"SELECT {keys} {cells}, count(*) FROM big GROUP BY ALL")


def sums():
    """One state takes four values at a time, and two that alternate take them singly."""
    for exponents in (1, 30, 200):
        values = f"(SELECT hash(id) * pow(2, pmod(hash(id, 1), {exponents}) - 60) / 3 AS x FROM big)"
        singly = f"SELECT sum(x) AS s FROM {values} LATERAL VIEW explode(array(0, 1)) AS k GROUP BY k"
        yield "sum", None, f"SELECT assert_true(s = (SELECT sum(x) FROM {values})) FROM ({singly})"
    lists = "(SELECT d, if(b, slice(array(i / 7, d, 0.1D), 1, id % 4), NULL) AS l FROM mixed)"
    same = "aggregate(l, d, (s, x) -> x + s) <=> aggregate(l, d, (s, x) -> s + x * 1)"
    yield "aggregate", None, f"SELECT assert_true(every({same})) FROM {lists}"


def kernels():
    """Beside forms of the same values that no fast path takes."""
    same = [
        f"{x} % {n} <=> {x} % ({n} + int(id * 0))" for x in ("i", "l", "id * 1e6BD div 1") for n in (1, 7, 2**31 - 1)
    ]
    same += [f"{fn}({x}, 1, id) <=> array_{end}(array({x}, 1, id))" for x in ("i", "nvl(l, 0)") for fn, end in ENDS]
    same += [f"{fn}(nvl(i, 0), 2) <=> array_{end}(array(nvl(i, 0), 2))" for fn, end in ENDS]
    for lists in ("'aba ', 'xy'", "'éb', 'eé'", "'Aé', 'a'"):
        same += [f"translate(text, {lists}) <=> translate(text, {lists} || left(text, 0))"]
    for test in same:
        yield test, None, f"SELECT assert_true(every({test})) FROM mixed"
    quotient = "cast(x AS decimal(9, 0)) / cast(y AS decimal(9, 0))"
    rounded = "sign(x * y)::long * ((abs(x) * 20000000000L + abs(y)) div (2 * abs(y)))"
    pairs = "(SELECT hash(id) % 99999L AS x, nullif(hash(id, 1) % 2049L, 0) AS y FROM big)"
    yield "division", None, f"SELECT assert_true(every(({quotient}) * 1e10BD <=> {rounded})) FROM {pairs}"


def tallies():
    """Beside grouping by the values, which tells the modes apart but for their ties."""
    wide = "cast(v - 250 AS decimal(38, 0)) * if(k % 2 = 0, 1, 1e28BD)"
    for key, value in (
        ("g", "u"),
        ("k", "name"),
        ("u", "string(k)"),
        ("1", "id % 70000"),
        ("g", wide),
        ("v", "array(k)"),
    ):
        rows = f"(SELECT {key} AS n, {value} AS x FROM big)"
        counts = f"SELECT n, x, count(*) c, max(count(*)) OVER (PARTITION BY n) most FROM {rows} WHERE x IS NOT NULL"
        lists = "sort_array(collect_list(x)) every, collect_list(x) FILTER (WHERE c = most) modes"
        calls = "mode(x) any, mode() WITHIN GROUP (ORDER BY x) least, sort_array(collect_set(x)) found"
        expected = f"SELECT n, {lists} FROM ({counts} GROUP BY n, x) GROUP BY n"
        both = f"({expected}) JOIN (SELECT n, {calls} FROM {rows} GROUP BY n)"
        same = "array_contains(modes, `any`) AND least = array_min(modes) AND found = every"
        yield value, None, f"SELECT assert_true(every({same})) FROM {both} USING (n)"


def patterns():
    """Beside a form that no automaton is made of."""
    words = "|".join(["ab", "bab", "Éa", "long s", "a%", "bb"])
    for form in ("{}", "(?i){}", "(?iu)({})", "^(?:{})$", r"\\b({})\\b", "a({})?b", "b(?:{}|a.)", "(?i:bA)|{}"):
        fast, slow = (form.format(alternatives) for alternatives in (words, words + "|[^\\\\s\\\\S]"))
        differ = " OR ".join(f"{fn}(text, '{fast}') <> {fn}(text, '{slow}')" for fn in ("rlike", "regexp_count"))
        yield form, None, f"SELECT assert_true(count_if({differ}) = 0) FROM mixed"


# ---- joins and subqueries ----


def substring_joins():
    words = "(SELECT id AS n, s || if(id % 2 = 0, '', 'b') AS word FROM mixed WHERE id < 60)"
    tests = ["text LIKE '%' || word || '%'", "text ILIKE word || '%'", "text LIKE word", "contains(text, word)"]
    tests += ["endswith(text, word) AND n < id", "instr(text, word) > 0", "locate(word, text) = 1"]
    tests += ["text LIKE '_' || replace(word, '%', '\\\\%') || '%a'"]
    tests += ["text RLIKE 'a.*' || n % 3 || '?' || word"]
    for test in tests:
        for kind in rng.sample(["", "LEFT", "FULL", "SEMI", "ANTI"], 3):
            pairs = "id" if kind in ("SEMI", "ANTI") else "id, n"
            yield test, None, digest(f"SELECT {pairs} FROM mixed {kind} JOIN {words} ON {test}")


def other_joins():
    tests = [
        "abs(a.m - b.m) <= 0.99",
        "abs(a.w - b.m) < 7.001",
        "abs(a.d - b.d) <= 2",
        "abs(a.id / 10D - b.id / 10D) < 0.1",
    ]
    tests += ["datediff(a.t, b.t) BETWEEN 0 AND 1", "abs(datediff(b.t, a.t)) < 2", "b.id - a.y > 100", "a.d - b.d > 1"]
    tests += ["a.s = b.s OR (a.s IS NULL AND b.s IS NULL)", "b.i IS NULL AND a.y IS NULL OR a.y = b.i"]
    tests += ["a.m >= b.y AND a.m < b.y + 2L", "a.w BETWEEN b.m / 7 AND b.l", "a.w < b.m / 3e9BD AND a.w > -b.id"]
    tests += [
        "if(a.b, a.i = b.i, a.s = b.s)",
        "CASE WHEN a.y > b.y THEN a.t = b.t WHEN b.b THEN false WHEN a.b THEN true END",
    ]
    tests += ["a.s = CASE WHEN a.b THEN b.s WHEN a.i > 0 THEN 'a' ELSE b.text END", "coalesce(b.i, b.y, a.i) = a.i"]
    tests += ["nvl(b.s, a.s) = a.s AND nvl(b.t, a.t) = a.t", "if(b.id = 0, false, a.id div b.id = b.y)"]
    for test in tests:
        pairs = f"mixed a {rng.choice(['', 'LEFT', 'FULL'])} JOIN (SELECT * FROM mixed WHERE id < 150) b ON {test}"
        yield test, "HashJoin" if "NULL" in test else None, f"SELECT count(*), sum(hash(a.id, b.id)) FROM {pairs}"


def element_joins():
    lists = "(SELECT id, if(b, array(s, NULL, text, s), if(i > 0, array(), NULL)) AS words FROM mixed WHERE id < 200)"
    for kind in ("", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI"):
        for left, right, rewrites in ((f"{lists} l", "mixed m", ("", "RIGHT")), ("mixed m", f"{lists} l", None)):
            is_rewritten = kind in rewrites if rewrites else kind not in ("RIGHT", "FULL")
            ids = f"{left[-1]}.id" if kind in ("SEMI", "ANTI") else "l.id, m.id"
            on = "array_contains(words, s) AND l.id < m.id"
            query = f"SELECT count(*), sum(hash({ids})) FROM {left} {kind} JOIN {right} ON {on}"
            yield f"{kind} JOIN", "Generate" if is_rewritten else None, query
    for pattern, shown, where in (("[ ,]", "Generate", "id < 99"), ("(", "NestedLoop", "id * id = 7")):
        words = f"(SELECT s AS word FROM mixed WHERE {where})"
        yield (
            "split",
            shown,
            f"SELECT count(*) FROM mixed JOIN {words} ON array_contains(split(text, '{pattern}'), word)",
        )


def not_in():
    for width in (1, 2, 2, 3, 3, 5):
        columns = ", ".join(rng.sample(["y", "i", "l", "m", "d", "t", "s"], width))
        where = f"id % 97 = {rng.randrange(97)}" + rng.choice([" AND b = o.b", " AND id > o.id", ""][: width + 1])
        where += "".join(f" AND {c} IS NOT NULL" for c in columns.split(", ") if rng.random() < 0.5)
        test = f"({columns}) NOT IN (SELECT {columns} FROM mixed WHERE {where})"
        yield "NOT IN", None, digest(f"SELECT id FROM mixed o WHERE {test}")
        yield "NOT IN as a value", None, digest(f"SELECT id, {test} AS x FROM mixed o")
    yield (
        "NOT IN hashes",
        "HashJoin",
        "SELECT count(*) FROM mid WHERE (v, k) NOT IN (SELECT v, k FROM mid WHERE id < 9)",
    )


def running_aggregates():
    for op in ("<", "<=", ">", ">="):
        key = rng.choice(["", "a.g = b.g AND"])
        for call in rng.sample(["count(*)", "max(b.v)", "sum(b.k)", "count(b.k)"], 2):
            value = f"(SELECT {call} FROM mid b WHERE {key} b.id {op} a.v)"
            yield "a correlated aggregate", None, digest(f"SELECT id, {value} AS x FROM mid a")
        join = f"mid a {rng.choice(['', 'LEFT'])} JOIN mid b ON {key} a.v {op} b.v"
        yield (
            "a self-join",
            "Window",
            digest(f"SELECT a.k, sum(b.k) s, min(b.v) m, count(b.g) n, avg(b.g) x FROM {join} GROUP BY 1"),
        )
        order = f"b.k {rng.choice(['', 'DESC', 'NULLS LAST', 'DESC NULLS FIRST'])}, b.id {rng.choice(['', 'DESC'])}"
        first = f"FROM mid b WHERE {key} b.v {op} a.v ORDER BY {order} LIMIT 1"
        yield "as of", "min_by", digest(f"SELECT id, (SELECT b.id % 9 {first}) AS x FROM mid a")
        lateral = f"{rng.choice(['', 'LEFT'])} JOIN LATERAL (SELECT nvl(b.k, -1) x, b.id y {first})"
        yield "as of, lateral", "min_by", digest(f"SELECT id, x, y FROM mid a {lateral}")
        best = f"QUALIFY row_number() OVER (PARTITION BY a.k ORDER BY {order}) = 1"
        yield "the best pair", "min_by", digest(f"SELECT a.k, b.id, nvl(b.g, -1) g FROM {join} {best}")


def duplicates():
    for kind in ("", "LEFT"):
        counts = "count(DISTINCT a.u), count(DISTINCT b.id), max(a.v), count(*)"
        join = f"big a {kind} JOIN mid b ON a.k = b.k AND a.solid = b.g"
        yield "distinct counts over a join", "Union", f"SELECT a.g, {counts} FROM {join} GROUP BY 1 ORDER BY 1"
    counts = [f"count(DISTINCT CASE WHEN k > {9 * i} THEN u END)" for i in range(6)]
    counts += ["count(DISTINCT u) FILTER (WHERE v < 3)", "count(DISTINCT if(g = 1, u, NULL))", "avg(v)"]
    for other in ("count(*)", "count(DISTINCT u)", "count(DISTINCT name)"):
        yield (
            "conditional distinct counts",
            "count(1) FILTER",
            f"SELECT solid, {', '.join(counts)}, {other} FROM big GROUP BY 1 ORDER BY 1",
        )
    keys = ", ".join(f"string({c})" for c in "ymwt")
    yield "printed keys", "keys=[y, m, w, t]", digest(f"SELECT {keys}, count(*), max(id) FROM mixed GROUP BY ALL")
    yield "the mean of intervals", None, "SELECT count(DISTINCT u), avg(make_dt_interval(v)), try_sum(v) FROM big"
    yield "DISTINCT", "Semi", digest("SELECT DISTINCT a.v FROM mid a JOIN mid b ON a.k = b.k AND a.id <> b.id")


def large_inputs():
    """Sizes at which the plain way is quadratic, or a top-N has to drop rows many times."""
    few, many = "(SELECT id, id % 4 AS k FROM range(200000)) a", "(SELECT id % 3 AS k FROM range(1000000)) b"
    for kind, rest in (("Semi", "count(*) = 150000 AND max(k) = 2"), ("Anti", "count(*) = 50000 AND min(k) = 3")):
        yield "few keys", f"Right{kind}", f"SELECT assert_true({rest}) FROM {few} {kind} JOIN {many} USING (k)"
    page = "SELECT id * 7919 % 400000 AS n FROM range(400000) ORDER BY n LIMIT 3 OFFSET 70000"
    yield "a late page", "TakeOrdered", f"SELECT assert_true(min(n) = 70000 AND sum(n) = 210003) FROM ({page})"


def shared_scans():
    """Columnar scans skip so much that few of these would be merged."""
    filters = ["WHERE k = 1", "WHERE k = 2 AND v > 9", "WHERE k > 38", "WHERE k = 99", "WHERE name LIKE '%7'"]
    for last in ("", "WHERE u < 9"):
        wheres = list(enumerate([*filters, last]))
        totals = "count(*), sum(v) + count(*) FILTER (WHERE g = 1), max(name)"
        yield "totals", "Expand", " UNION ALL ".join(f"SELECT {i}, {totals} FROM lines {w}" for i, w in wheres)
        groups = " UNION ALL ".join(
            f"SELECT {i} b, g, 9 div count(*) n, min(v) m FROM lines {w} GROUP BY g" for i, w in wheres
        )
        yield "groups", "Expand", digest(groups)
        if not DISTRIBUTION_SEED:  # which merges at random, and unmerged groups come partition by partition
            yield "groups stay in their branches", "Expand", f"SELECT b FROM ({groups})"
        scalars = ", ".join(
            f"(SELECT {rng.choice(['count(*)', 'max(v)', 'sum(u) + 1'])} FROM lines {w})" for _, w in wheres
        )
        yield "scalar subqueries", "FILTER", f"SELECT {scalars}"
        calls = ["count(*)", "sum(v)", "count(v) + 1", "max(name)"]
        each = [f"(SELECT {rng.choice(calls)} FROM lines {w or 'WHERE true'} AND u = mid.v) x{i}" for i, w in wheres]
        yield "correlated subqueries", "FILTER", digest(f"SELECT id, {', '.join(each)} FROM mid")
    wheres = ["", "WHERE k IS NULL", "WHERE k > 30 OR g = 1", *(f"WHERE k BETWEEN {i} AND {i + 9}" for i in (0, 5, 50))]
    ranges = " UNION ALL ".join(f"SELECT g, k, sum(v) s, count(*) n FROM lines {w} GROUP BY g, k" for w in wheres)
    yield "ranges of the keys", "functions=[sum(v), count(1)]", digest(ranges)
    rows = " UNION ALL ".join(f"SELECT {i}, id, 7 div (u - {i + 1}) FROM lines WHERE u = {i}" for i in range(5))
    apart = "SELECT max(v) x FROM mid UNION ALL SELECT min(u) FROM big UNION ALL SELECT count(*) FROM mixed"
    for last in ("ORDER BY x LIMIT 2", "LIMIT 2", "LIMIT 1 OFFSET 1"):
        yield "a limit counts the rows of all branches", None, f"{apart} {last}"
    yield "rows", "Expand", digest(rows)
    yield "rows keep their order", "Expand", rows


# ---- windows ----


def windows():
    for keys in ("", "PARTITION BY g", "PARTITION BY k, name", "PARTITION BY solid % 2"):
        calls = (
            f"sum(v) OVER ({keys}) a, count(*) OVER ({keys}) b, max(name) OVER ({keys}) c, median(u) OVER ({keys}) d"
        )
        calls += rng.choice(["", f", size(collect_set(u) OVER ({keys})) e"])
        is_close = "collect_set" in calls and "name" in keys  # nearly each row is a group, which costs as a sort does
        yield "whole partitions", None if is_close else "Join", digest(f"SELECT id, {calls} FROM big")
    bounds = ["UNBOUNDED PRECEDING", "300 PRECEDING", "70 PRECEDING", "2 PRECEDING", "CURRENT ROW", "1 FOLLOWING"]
    bounds += ["90 FOLLOWING", "UNBOUNDED FOLLOWING"]
    for _ in range(10):
        start, end = (bounds[i] for i in sorted(rng.sample(range(len(bounds)), 2)))
        order = rng.choice(["id ROWS", "v RANGE"])
        window = f"WINDOW w AS ({rng.choice(['', 'PARTITION BY g'])} ORDER BY {order} BETWEEN {start} AND {end})"
        calls = "min(k) OVER w a, max(v * 1.5) OVER w b, round(var_pop(k) OVER w + pi(), 4) c, bit_xor(v) OVER w d"
        calls += f", percentile(k, {rng.choice([0, 0.3, 0.5, 1])}) OVER w e, size(collect_set(k) OVER w) f"
        calls += ", size(collect_set('a rather long name, ' || v) OVER w) h"
        calls += ", percentile_approx(k, 0.4) OVER w i, percentile_approx(v / 3, 0.9) OVER w j"
        calls += ", size(array_distinct(collect_list(k) OVER w)) l"
        yield "frames", "count(DISTINCT", digest(f"SELECT id, {calls} FROM mid {window}")


def run(script, *options):
    command = [SPARKC, "sql", "-S", *options]
    done = subprocess.run(
        command, input=script, capture_output=True, text=True, timeout=WAIT_S, env=environment(Path.cwd())
    )
    assert done.returncode == 0, f"seed {SEED}: {done.stderr[-2000:]}"
    return done.stdout


def main(directory):
    run("".join(f"INSERT OVERWRITE DIRECTORY '{directory}/{t}' USING parquet {q};" for t, q in TABLES.items()))
    views = "".join(f"CREATE TEMPORARY VIEW {t} USING parquet OPTIONS (path '{directory}/{t}');\n" for t in TABLES)
    run(f"{views}INSERT OVERWRITE DIRECTORY '{directory}/lines' USING csv SELECT * FROM big WHERE id < 9000")
    columns = "id BIGINT, g INT, k INT, u INT, v INT, solid INT, name STRING"
    views += f"CREATE TEMPORARY VIEW lines ({columns}) USING csv OPTIONS (path '{directory}/lines');\n"

    def results(queries, master, excluded="", *more):
        script = views + "".join(f"{query};\nSELECT '#';\n" for query in queries)
        options = ("--master", master, "--conf", f"spark.sql.optimizer.excludedRules={excluded}")
        return run(script, *options, *more).split("#\n")[:-1]

    failed = False
    for kind in (
        lookups,
        overlapping_conditions,
        sums,
        kernels,
        tallies,
        patterns,
        substring_joins,
        other_joins,
        element_joins,
        not_in,
        running_aggregates,
        duplicates,
        large_inputs,
        shared_scans,
        windows,
    ):
        cases = list(kind())
        queries = [query for _, _, query in cases]
        expected = results(queries, "local[2]", NAMES)
        problems = []
        for master in (usual_master(2), "local-cluster[2,1,512]"):
            for (name, _, query), got, want in zip(cases, results(queries, master), expected, strict=True):
                problems += [f"{name} on {master}: {got[:200]!r}, not {want[:200]!r}: {query}"] * (got != want)
        planned = [(name, shown, f"EXPLAIN {query}") for name, shown, query in cases if shown]
        plans = results([p[2] for p in planned], "local[2]", "", "--conf", f"{SEED_SETTING}=0")
        for (name, shown, _), plan in zip(planned, plans, strict=True):
            problems += [f"{name} lacks {shown}: {plan}"] * (shown not in plan)
        print(f"not ok {kind.__name__}: seed {SEED}" if problems else f"ok {kind.__name__}", *problems[:3], sep="\n  ")
        failed |= bool(problems)
    return failed


with tempfile.TemporaryDirectory() as scratch:
    sys.exit(main(scratch))
