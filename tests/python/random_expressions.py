"""Random nested expressions over a table of messy values, for test_expressions.py.

The grammar is tests/bench/functions.txt, which has a call of every function. A column in a call is a hole for any
expression of that column's type. The analyzer supplies the types, so a new function needs nothing here.
"""

import re
import sys
from collections import Counter, defaultdict
from dataclasses import dataclass

from server import ROOT

sys.path.insert(0, str(ROOT / "tests/bench"))
import bench_functions

# What replaces the values of bench_functions.TABLE in messy rows, beside nulls. `k` is a random number of the row.
TEXT = "concat(k, ' ', repeat(elt(1 + k % 4, 'Or Words ', 'äßİ€😀,', 'a:b\\t\"', 'x7'), k % 11))"
MESSY = {
    "l": ["-k", "9223372036854775807", "0", "k * 4294967297"],
    "i": ["-k", "0", "k"],
    "d": ["double('NaN')", "-0.0D", "-k * 1e12", "double('inf')", "k"],
    "p": ["-9999999999.99", "0"],
    "s": [TEXT, TEXT, TEXT, "''", "lpad(k, 12, '0')", "lpad(k, 13, ' ')", "repeat(k, 90)"],
    "o": [f"binary({TEXT})", "X''", "unhex(md5(string(k)))"],
    "digits": ["' 12 '", "'x'", "repeat(k, 5)"],
    "url": [f"'http://a.example/p?id=' || url_encode({TEXT})"],
    "dt": ["DATE'1582-10-04' + k % 30", "DATE'1969-12-31'"],
    "ts": ["TIMESTAMP'2021-03-28 01:30:00Z'", "timestamp_micros(-k * 1000000007L)"],
    "moment": ["'2020-02-30'", "'2021-10-31 02:30:00'"],
    "a": ["array()", "array(k, NULL, k)", "sequence(k, k - k % 19)"],
    "m": ["map()", f"map({TEXT}, k, 'a', NULL)"],
    "st": [f"struct(NULL, {TEXT})", "struct(k, NULL)"],
    "json": [f"to_json(named_struct('x', array({TEXT}), 'y', {TEXT}))", "'{\"x\": '"],
    "xml": [f"to_xml(named_struct('x', {TEXT}, 'y', {TEXT}))"],
    "v": [f"to_variant_object(map('x', array({TEXT}), 'z', array()))", "parse_json('null')"],
}
# Further columns, computed from those.
DERIVED = {
    "wide": "CAST(p * 1234567890123 AS DECIMAL(38, 6))",
    "folded": "s COLLATE UTF8_LCASE",
    "span": "make_dt_interval(n, 0, i, p % 60)",
    "ym": "make_ym_interval(n, i)",
    "ss": "slice(array(s, url, s, digits, moment), 1, n - 1)",
    "ff": "CAST(array(s, upper(s), url) AS ARRAY<STRING COLLATE UTF8_LCASE>)",
    "sss": "slice(array(array(url, s), NULL, array(), array(moment)), 1, n)",
    "sts": "slice(array(st, NULL, named_struct('x', l, 'y', url)), 1, n)",
    "ms": "IF(b, NULL, map('a', s, 'a key that is long', url))",
    "mss": "map('a', array(s, url), 'b', NULL)",
    "deep": "IF(b, NULL, named_struct('x', array(st), 'y', map('a', s)))",
}
# Calls for other types: the columns that replace those of functions.txt.
RETYPINGS = [
    {"a": "ss", "m": "ms", "l": "s", "n": "url", "i": "s", "st": "deep"},
    {"a": "sss", "m": "mss", "l": "ss", "n": "ss", "i": "ss", "s": "ss", "d": "deep"},
    {"a": "sts", "l": "st", "n": "st", "i": "st", "s": "o", "st": "ms"},
    {"a": "ff", "s": "folded", "l": "folded", "n": "folded"},
    {"a": "ss", "l": "wide", "d": "wide", "p": "wide"},
    {"a": "sts", "l": "p", "d": "p", "dt": "ts"},
    {"l": "span", "d": "i", "ts": "span", "s": "deep"},
]
# What functions.txt has only for short or constant values, and what reaches the functions without a name in SQL.
MORE_CALLS = [
    *("get_json_object(json, '$.y')", "get_json_object(json, '$.x') || get_json_object(json, '$.y')", "st.y"),
    *("try_variant_get(v, '$.x', 'string')", "xpath_string(xml, 'ROW/y')", "ms['a']", "get(sss, 0)", "sts.y"),
    *("IF(b, ss, ss)", "IF(b, s, s)", "coalesce(ms, ms)", "array(s, s)", "map('a', s)", "s RLIKE digits"),
    *("replace(s, digits, s)", "CAST(ss AS ARRAY<BINARY>)", "to_json(deep)", "s IN (url, '')"),
    *(f"extract({unit} FROM span)" for unit in ("DAY", "HOUR", "MINUTE", "SECOND")),
    *("extract(YEAR FROM ym)", "extract(MONTH FROM ym)", "extract(YEAROFWEEK FROM dt)"),
    "aes_decrypt(aes_encrypt(o, '0123456789abcdef'), '0123456789abcdef')",
    "sort_array(shuffle(ss))",
    "reflect('java.util.UUID', 'fromString', '0-0-0-0-' || n)",
]
# The parameter {c} hides the column of that name, so any expression over that column is a body.
LAMBDAS = [
    *["transform({values}, {c} -> {body})"] * 4,
    "transform({values}, ({c}, place) -> IF(place = 1, NULL, {body}))",
    "transform_values(map(1, {c}, 2, {other}), (place, {c}) -> {body})",
    "zip_with({values}, ss, ({c}, word) -> struct(word, {body}))",
    "map_zip_with(map('a', {c}, 'b', {other}), ms, (place, {c}, word) -> {body})",
    "filter({values}, {c} -> hash(string({body})) > 0)",
    "aggregate({values}, X'', (text, {c}) -> concat(text, binary(nvl(string({body}), '-'))))",
    "aggregate(array(1), get({values}, 0), (kept, place) -> kept, {c} -> {body})",
    "array_sort({values}, ({c}, second) -> hash(string({body})) % 2)",
]
SIZED_BY_N = re.compile(r"\b(array_insert|array_repeat|repeat|sequence|space)\(")
WORD = re.compile(r"'[^']*'|(?<![.\w])\w+\b(?!\()")


def scalar_calls():
    """{name: call} for each function whose value follows from its row alone."""
    directory = ROOT / "roles/common/expr"
    rows = re.findall(r'^SC_F.\((\w+), "(.*?)", (\w+)', (directory / "functions.def").read_text(), re.M)
    others = {key: name for key, name, kind in rows if kind not in ("SCALAR", "REWRITE")}
    aliases = re.findall(r'^SC_\w+\("(.*?)", (\w+)', (directory / "aliases.def").read_text(), re.M)
    excluded = {*others.values(), *(name for name, key in aliases if key in others)}
    excluded |= {"uniform", "try_avg", "try_sum"}  # they are rewritten to such functions
    calls = bench_functions.calls().items()
    return {n: call for n, call in calls if n not in excluded and not re.search("^SELECT|^input_file|OVER", call)}


def messy_table(spark, rows, seed):
    """A third of the rows is `tidy`: every call of functions.txt accepts it."""
    tidy = spark.sql(bench_functions.TABLE.format(rows=rows))

    def mixed(name, sql_type):
        choices = ["NULL", *MESSY.get(name, []), name, name]
        cases = " ".join(f"WHEN {i} THEN CAST({value} AS {sql_type})" for i, value in enumerate(choices))
        return f"IF(tidy, {name}, CASE pmod(hash(k, '{name}'), {len(choices)}) {cases} END) AS {name}"

    keyed = tidy.selectExpr("*", "l AS id", "l % 3 = 1 AS tidy", f"pmod(hash(l, {seed}L), 10000) AS k")
    messy = keyed.selectExpr("id", "tidy", *(mixed(*column) for column in tidy.dtypes))
    return messy.selectExpr("*", *(f"{value} AS {name}" for name, value in DERIVED.items()))


@dataclass(frozen=True)
class Expression:
    sql: str
    calls: frozenset  # of the grammar


class Grammar:
    """`types_of` returns the type of each of a list of expressions, or None where the analyzer refuses it."""

    def __init__(self, rng, columns, types_of):
        self.rng, self.columns, self.types_of = rng, columns, types_of
        self.by_type = defaultdict(list)
        self.uses = Counter()
        self.calls = list(dict.fromkeys([*scalar_calls().values(), *MORE_CALLS]))
        for call, sql_type in zip(self.calls, types_of(self.calls), strict=True):
            assert sql_type, f"the analyzer refuses {call}"
            self.by_type[sql_type].append(call)

    def holes(self, sql):
        return [word for word in WORD.findall(sql) if word in self.columns]

    def retyped(self, call):
        """The call for other types, which joins the grammar; or else the call itself."""
        renamed = self.rng.choice(RETYPINGS) | ({"n": "n"} if SIZED_BY_N.search(call) else {})
        other = WORD.sub(lambda word: renamed.get(word[0], word[0]), call)
        if other == call or not (sql_type := self.types_of([other])[0]):
            return call
        if other not in self.by_type[sql_type]:
            self.by_type[sql_type].append(other)
        return other

    def like(self, column, depth, calls):
        """An expression of the column's type. Calls that have been used least are the likeliest."""
        candidates = self.by_type[self.columns[column]]
        if depth <= 0 or not candidates or self.rng.random() < 0.2:
            return column
        sql = self.filled(min(self.rng.choices(candidates, k=8), key=self.uses.__getitem__), depth - 1, calls)
        return f"(pmod({sql}, 5) + 1)" if column == "n" else f"({sql})"

    def filled(self, call, depth, calls):
        calls.add(call)
        self.uses[call] += 1
        return WORD.sub(lambda word: self.like(word[0], depth, calls) if word[0] in self.columns else word[0], call)

    def in_lambda(self, body, depth, calls):
        column = self.rng.choice(self.holes(body) or ["s"])
        other = self.like(column, depth - 1, calls)
        arrays = [name for name, sql_type in self.columns.items() if sql_type == f"array<{self.columns[column]}>"]
        values = self.rng.choice([f"array({column}, {other})", *(arrays if depth and column != "n" else [])])
        return self.rng.choice(LAMBDAS).format(c=column, other=other, values=values, body=body)

    def around(self, call, depth):
        """The call, with up to `depth` levels of calls as its arguments, inside up to two lambdas."""
        calls = set()
        sql = self.filled(self.retyped(call) if depth and self.rng.random() < 0.5 else call, depth, calls)
        for _ in range(self.rng.choice([0, 1, 2, 2])):
            sql = self.in_lambda(sql, depth, calls)
        if self.rng.random() < 0.2:
            sql = f"CASE WHEN {self.like('b', depth, calls)} THEN {sql} END"
        return Expression(sql, frozenset(calls))
