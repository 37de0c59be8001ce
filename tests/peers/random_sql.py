"""Random queries that DuckDB and Spark answer alike.

Types say what an expression may be used for. Numbers of i8, i16, i32, i64, dec and dbl are small enough to calculate with; int, long, num and ieee can be anything
and are only compared. Doubles of dbl are sums of eighths, which add up to the same in any order; those of apx depend on it and are only looked at."""
from random_data import COLUMNS
from random_tree import List, Node

WIDER = {"int": ("i32", "i16", "i8"), "long": ("i64", "int", "i32", "i16", "i8"), "num": ("dec",), "ieee": ("dbl", "flt"), "apx": ("ieee", "dbl")}
ORDERED = ("int", "long", "num", "ieee", "str", "bool", "date", "ts")
NESTED = ("list", "rec", "deep")
SMALL = ("i8", "i16", "i32", "i64", "dec", "dbl", "flt")
AFTER = {"i8": "int", "i16": "int", "i32": "int", "i64": "long", "dec": "num", "dbl": "ieee", "flt": "ieee"}  # of calculated columns nobody knows the size

# What makes a value of a type: its arguments' types, Spark's text, DuckDB's where it differs.
RULES = [
    ("i32", "i32 i32", "({0} + {1})"), ("i32", "i32 i32", "({0} - {1})"), ("i32", "i32 i32", "({0} * {1} % 1009)"), ("i32", "int i32", "({0} % nullif({1}, 0))"),
    ("i32", "i32 i32", "CAST({0} div nullif({1}, 0) AS INT)", "({0} // nullif({1}, 0))"), ("i32", "i32", "(- {0})"), ("i32", "i32", "abs({0})"), ("i32", "int", "({0} % 1009)"),
    ("i32", "i8 i16", "CAST({0} * {1} AS INT)"), ("i32", "i8 i32", "({0} + {1})"), ("i32", "i16 i32", "({0} - {1})"), ("i32", "str", "length({0})"), ("i32", "i32 i32", "({0} & {1})"),
    ("i32", "i32 i32", "({0} ^ {1})", "xor({0}, {1})"), ("i32", "str str", "instr({0}, {1})"), ("i32", "str", "ascii({0})"), ("i32", "date date", "datediff({0}, {1})", "CAST({0} - {1} AS INT)"),
    ("i32", "list", "size({0})", "len({0})"), ("i32", "deep", "size({0})", "len({0})"), ("i32", "rec", "{0}.p", "({0}).p"), ("i32", "list", "get({0}, 1)", "({0})[2]"),
    ("i32", "deep", "get({0}, 0).p", "({0})[1].p"), ("i32", "deep", "size(get(get({0}, 0).q, 0))", "len(({0})[1].q[1])"),
    ("i32", "bool", "CAST({0} AS INT)"), ("i32", "dbl", "CAST(floor({0}) AS INT)"), ("i32", "dec", "CAST(ceil({0}) AS INT)"),
    ("i32", "date", "CASE WHEN year({0}) < 2024 THEN month({0}) ELSE day({0}) END"), ("i32", "date", "quarter({0})"), ("i32", "date", "dayofyear({0})"), ("i32", "date", "year({0})"),
    ("i32", "date", "dayofweek({0})", "(dayofweek({0}) + 1)"), ("i32", "date", "weekofyear({0})"), ("i32", "ts", "hour({0})"), ("i32", "ts", "minute({0})"), ("i32", "ts", "second({0})"),
    ("i64", "i64 i64", "({0} + {1})"), ("i64", "i64 i32", "({0} - {1})"), ("i64", "i64 i64", "({0} * {1} % 1000003)"), ("i64", "i32", "CAST({0} AS BIGINT)"),
    ("i64", "long", "({0} % 1000003)"), ("i64", "i64", "abs({0})"), ("i64", "long i64", "({0} % nullif({1}, 0))"),
    ("dec", "dec dec", "CAST({0} + {1} AS DECIMAL(16, 2))"), ("dec", "dec dec", "CAST({0} - {1} AS DECIMAL(16, 2))"), ("dec", "dec i8", "CAST({0} * {1} AS DECIMAL(18, 3))"),
    ("dec", "dec i32", "CAST({0} + {1} AS DECIMAL(17, 2))"), ("dec", "i64", "CAST({0} AS DECIMAL(14, 2))"), ("dec", "dec", "abs({0})"), ("dec", "dec", "(- {0})"), ("dec", "dec", "round({0}, 1)"),
    ("num", "dec dec", "({0} * {1})", "(CAST({0} AS DECIMAL(18, 4)) * CAST({1} AS DECIMAL(18, 4)))"), ("num", "dec i32", "({0} * {1})", "(CAST({0} AS DECIMAL(18, 4)) * {1})"),
    ("num", "dec dec", "({0} % nullif({1}, 0))"), ("num", "num", "(- {0})"), ("num", "num", "abs({0})"),
    ("dbl", "dbl dbl", "({0} + {1})"), ("dbl", "dbl dbl", "({0} - {1})"), ("dbl", "dbl i32", "({0} * {1})"), ("dbl", "flt dbl", "({0} + {1})"), ("dbl", "i32", "CAST({0} AS DOUBLE)"),
    ("dbl", "dbl", "abs({0})"), ("dbl", "flt", "CAST({0} AS DOUBLE)"), ("dbl", "dbl i8", "({0} - {1})"),
    ("ieee", "dbl dbl", "({0} / nullif({1}, 0))"), ("ieee", "i32 i32", "({0} / nullif({1}, 0))"), ("ieee", "i64 i32", "({0} / nullif({1}, 0))"), ("ieee", "dbl", "sqrt(abs({0}))"), ("ieee", "dec", "CAST({0} AS DOUBLE)"),
    ("ieee", "ieee", "(- {0})"), ("ieee", "ieee", "abs({0})"), ("apx", "dec i32", "({0} / nullif({1}, 0))"), ("apx", "i32", "exp({0} / 1000)"), ("apx", "dbl", "ln(1 + abs({0}))"),
    ("apx", "dbl dbl", "atan2({0}, {1})", "atan2({0} + 0, {1} + 0)"), ("apx", "i8", "power(1.5, {0})"),
    ("str", "str str", "concat({0}, {1})", "({0} || {1})"), ("str", "str str", "({0} || {1})"), ("str", "str", "upper({0})"), ("str", "str", "lower({0})"), ("str", "str", "trim({0})"), ("str", "str", "ltrim({0})"),
    ("str", "str", "rtrim({0})"), ("str", "str", "substring({0}, 2, 3)"), ("str", "str", "left({0}, 2)"), ("str", "str", "right({0}, 3)"), ("str", "str", "replace({0}, 'a', 'xy')"), ("str", "str", "reverse({0})"),
    ("str", "str", "lpad({0}, 5, 'xy')"), ("str", "str", "rpad({0}, 7, '-')"), ("str", "str", "repeat({0}, 2)"), ("str", "str", "split_part({0}, 'b', 1)"), ("str", "str", "translate({0}, 'abz', 'bc')"),
    ("str", "str", "md5({0})"), ("str", "int", "CAST({0} AS STRING)"), ("str", "long", "CAST({0} AS STRING)"), ("str", "date", "CAST({0} AS STRING)"), ("str", "dec", "CAST(CAST({0} AS DECIMAL(20, 3)) AS STRING)"),
    ("str", "rec", "{0}.q", "({0}).q"), ("str", "bool", "CAST({0} AS STRING)"), ("str", "str str", "concat_ws('-', {0}, {1})"), ("str", "deep", "get(get(get({0}, 0).q, 0), 0)", "({0})[1].q[1][1]"),
    ("str", "date", "date_format({0}, 'yyyy/MM/dd')", "strftime({0}, '%Y/%m/%d')"),
    ("date", "date i8", "date_add({0}, {1})", "({0} + CAST({1} AS INT))"), ("date", "date i8", "date_sub({0}, {1})", "({0} - CAST({1} AS INT))"), ("date", "date", "last_day({0})"), ("date", "ts", "CAST({0} AS DATE)"),
    ("date", "date", "trunc({0}, 'MM')", "CAST(date_trunc('month', {0}) AS DATE)"), ("date", "date i8", "add_months({0}, {1})", "CAST({0} + to_months(CAST({1} AS INT)) AS DATE)"),
    ("ts", "date", "CAST({0} AS TIMESTAMP_NTZ)", "CAST({0} AS TIMESTAMP)"), ("ts", "ts", "({0} + INTERVAL 90 MINUTE)"), ("ts", "ts", "CAST(date_trunc('hour', {0}) AS TIMESTAMP_NTZ)", "date_trunc('hour', {0})"),
    ("bool", "bool bool", "({0} AND {1})"), ("bool", "bool bool", "({0} OR {1})"), ("bool", "bool", "(NOT {0})"), ("bool", "bool", "({0} IS TRUE)"), ("bool", "str", "({0} LIKE 'a%')"), ("bool", "str", "({0} LIKE '%b_')"),
    ("bool", "str", "({0} NOT LIKE '%twelve%z')"), ("bool", "str str", "startswith({0}, {1})", "starts_with({0}, {1})"), ("bool", "str str", "contains({0}, {1})"), ("bool", "str", "({0} IN ('a', 'ab', ''))"),
    ("bool", "i32", "({0} IN (1, 2, 3, 5))"), ("bool", "i32 i32", "({0} IN (1, {1}, NULL))"), ("bool", "i64", "({0} NOT IN (1, 7))"), ("bool", "dec int", "({0} > {1})"), ("bool", "dbl int", "({0} <= {1})"),
    ("bool", "dec dbl", "({0} < {1})"), ("bool", "ieee flt", "({0} >= {1})"), ("bool", "i8 i16", "({0} = {1})"), ("bool", "i8 long", "({0} < {1})"), ("bool", "i32 i32 i32", "({0} BETWEEN {1} AND {2})"),
    ("bool", "list i32", "coalesce(array_contains({0}, {1}), false)", "coalesce(list_contains({0}, {1}), false)"), ("bool", "list", "exists({0}, z -> z > 2 AND z IS NOT NULL)", "(len(list_filter({0}, lambda z: z > 2)) > 0)"),
    ("list", "list list", "concat({0}, {1})", "CASE WHEN {0} IS NOT NULL AND {1} IS NOT NULL THEN list_concat({0}, {1}) END"), ("list", "i32 i32", "array({0}, {1})", "[{0}, {1}]"), ("list", "list", "reverse({0})", "list_reverse({0})"),
    ("list", "list", "sort_array({0})", "list_sort({0}, 'ASC', 'NULLS FIRST')"), ("list", "list", "transform({0}, z -> z + 1)", "list_transform({0}, lambda z: z + 1)"), ("list", "list", "slice({0}, 2, 2)", "({0})[2:3]"),
    ("list", "list i32", "filter({0}, z -> z < {1})", "list_filter({0}, lambda z: z < {1})"), ("list", "deep", "transform({0}, z -> z.p)", "list_transform({0}, lambda z: z.p)"),
    ("rec", "i32 str", "named_struct('p', {0}, 'q', {1})", "{{'p': {0}, 'q': {1}}}"),
]
for _t in ORDERED: RULES += [("bool", f"{_t} {_t}", f"({{0}} {op} {{1}})") for op in ("=", "<", ">=", "<>")] + [("bool", f"{_t} {_t}", "({0} <=> {1})", "({0} IS NOT DISTINCT FROM {1})")]
for _t in NESTED: RULES += [("bool", f"{_t} {_t}", "({0} = {1})")]
for _t in ORDERED[:5] + ORDERED[6:]: RULES += [(_t, f"{_t} {_t}", f"{f}({{0}}, {{1}})") for f in ("greatest", "least", "nullif")]
for _t in (*ORDERED, *NESTED, "i32", "i64", "dec", "dbl"):
    RULES += [(_t, f"bool {_t} {_t}", "CASE WHEN {0} THEN {1} ELSE {2} END"), (_t, f"bool {_t}", "CASE WHEN {0} THEN {1} END"), (_t, f"{_t} {_t}", "coalesce({0}, {1})"), ("bool", _t, "({0} IS NULL)"), ("bool", _t, "({0} IS NOT NULL)")]

# Aggregates: @D may be DISTINCT, @F a filter; @K is a column without duplicates.
AGGREGATES = [("long", "i32", "sum(@D{0})@F", "CAST(sum(@D{0})@F AS BIGINT)"), ("long", "i64", "sum(@D{0})@F", "CAST(sum(@D{0})@F AS BIGINT)"), ("long", "i8", "sum(@D{0})@F", "CAST(sum(@D{0})@F AS BIGINT)"),
              ("num", "dec", "sum(@D{0})@F", "CAST(sum(@D{0})@F AS DECIMAL(28, 4))"), ("ieee", "dbl", "sum(@D{0})@F"), ("ieee", "flt", "sum({0})@F"), ("long", "", "count(*)@F"), ("bool", "bool", "bool_and({0})@F"),
              ("bool", "bool", "bool_or({0})@F"), ("ieee", "i32", "avg(@D{0})@F"), ("ieee", "dbl", "avg({0})@F"), ("apx", "dec", "avg(CAST({0} AS DECIMAL(24, 12)))@F", "avg({0})@F"), ("apx", "i32", "stddev_samp({0})@F"), ("apx", "dbl", "var_pop({0})@F"),
              ("apx", "i32 dbl", "covar_samp({0}, {1})@F"), ("ieee", "i32", "median({0})@F"), ("long", "i32 str", "count(DISTINCT {0}, {1})", "count(DISTINCT ({0}, {1})) FILTER (WHERE ({0}) IS NOT NULL AND ({1}) IS NOT NULL)"),
              ("list", "i32", "sort_array(collect_list({0}))", "coalesce(list_sort(list({0}) FILTER (WHERE ({0}) IS NOT NULL)), [])"), ("ieee", "i64", "percentile({0}, 0.25)", "quantile_cont({0}, 0.25)"),
              ("str", "str", "listagg(left({0}, 3), ',') WITHIN GROUP (ORDER BY left({0}, 3))", "string_agg(left({0}, 3), ',' ORDER BY left({0}, 3))"), ("i32", "i32", "bit_xor({0})@F"),
              ("list", "i32", "sort_array(collect_set({0}))", "coalesce(list_sort(list(DISTINCT {0}) FILTER (WHERE ({0}) IS NOT NULL)), [])")]
AGGREGATES += [(t, t, f"{f}({{0}}, @K)@F", f"{d}({{0}}, @K)@F") for t in ("str", "num", "list", "rec") for f, d in (("max_by", "arg_max_null"), ("min_by", "arg_min_null"))]
AGGREGATES += [(t, t, f"{f}({{0}})@F") for t in ORDERED[:5] + ORDERED[6:] for f in ("min", "max")] + [("long", t, "count(@D{0})@F") for t in (*ORDERED, *NESTED)]

# Window functions: @O is the window; @R one whose order is total.
WINDOWS = [("int", "", "rank()@O"), ("int", "", "dense_rank()@O"), ("long", "i32", "sum({0})@O", "CAST(sum({0})@O AS BIGINT)"), ("long", "", "count(*)@O"), ("long", "str", "count({0})@O"), ("int", "int", "max({0})@O"), ("str", "str", "min({0})@O"),
           ("num", "num", "min({0})@O"), ("int", "", "row_number()@R"), ("str", "str", "lag({0}, 1)@R"), ("num", "num", "lead({0}, 2)@R"), ("date", "date", "first_value({0})@R"), ("int", "", "ntile(3)@R"), ("rec", "rec", "lag({0})@R")]


def by_type(rules):
    """For each type the rules that make it, also those of narrower types."""
    found = {}
    for kind, args, spark, *duck in rules:
        rule = (args.split(), spark, duck[0] if duck else None)
        for t in {kind, *(w for w, n in WIDER.items() if kind in n)}: found.setdefault(t, []).append(rule)
    return found


RULES, AGGREGATES, WINDOWS = by_type(RULES), by_type(AGGREGATES), by_type(WINDOWS)


def fits(have, want):
    return have == want or have in WIDER.get(want, ())


class Scope:
    """What expressions can name. `key`: columns that order the rows totally, if any; `groups`: keys of the grouping."""

    def __init__(self, columns, key=None, groups=None):
        self.columns, self.key, self.groups = columns, key, groups


class Sql:
    def __init__(self, rng, tables):
        self.rng, self.tables, self.names, self.ctes = rng, tables, 0, []  # tables: {name: number of rows}

    def chance(self, p):
        return self.rng.random() < p

    def name(self):
        self.names += 1
        return f"q{self.names}"

    def table(self):
        """The first one may be empty, and so would be most answers."""
        return self.rng.choice([t for t in self.tables for _ in range(1 if t == "t0" else 4)])

    # ---- expressions ----

    def literal(self, t):
        r = self.rng
        if t in ("int", "i32", "i8", "i16"): return str(r.randrange(10))
        if t in ("i64", "long"): return f"CAST({r.randrange(60)} AS BIGINT)"
        if t in ("dec", "num"): return f"{r.randrange(100)}.{r.randrange(10)}"
        if t in ("dbl", "ieee", "flt", "apx"): return f"CAST({r.randrange(80) / 8} AS DOUBLE)"
        return {"str": lambda: "'" + r.choice(["", "a", "ab", "é", "more than twelve bytes"]) + "'", "bool": lambda: r.choice(["true", "false"]), "date": lambda: f"DATE '2024-0{r.randrange(1, 4)}-15'",
                "ts": lambda: "CAST('2024-02-29 12:00:00' AS TIMESTAMP_NTZ)", "list": lambda: "array(1, 2)", "rec": lambda: "named_struct('p', 1, 'q', 'a')",
                "deep": lambda: "CAST(NULL AS ARRAY<STRUCT<p: INT, q: ARRAY<ARRAY<STRING>>>>)"}[t]()

    def literal_node(self, t):
        text = self.literal(t)
        return Node(t, text, {"ts": "TIMESTAMP '2024-02-29 12:00:00'", "list": "[1, 2]", "rec": "{'p': 1, 'q': 'a'}", "deep": "CAST(NULL AS STRUCT(p INT, q VARCHAR[][])[])"}.get(t))

    def leaf(self, t, scope):
        if scope.groups is not None:
            keys = [g for g in scope.groups if fits(g.type, t)]
            if keys and self.chance(0.5): return self.rng.choice(keys)
            return self.aggregate(t, scope) if t in AGGREGATES and self.chance(0.9) else self.literal_node(t)
        known = [c for c in scope.columns if fits(c[1], t)]
        return Node(t, self.rng.choice(known)[0]) if known and self.chance(0.9) else self.literal_node(t)

    def apply(self, t, rule, scope, depth, marks=()):
        """marks: {mark: a maker of what stands for it}."""
        kinds, *texts = rule
        args = [self.expr(a, scope, depth) for a in kinds]
        for mark, make in dict(marks).items():
            if mark not in texts[0]: continue
            texts = [x and x.replace(mark, "{%d}" % len(args)) for x in texts]
            args.append(make())
        return Node(t, *texts, args)

    def expr(self, t, scope, depth):
        if depth <= 0 or t not in RULES or self.chance(0.3): return self.leaf(t, scope)
        return self.apply(t, self.rng.choice(RULES[t]), scope, depth - 1)

    def aggregate(self, t, scope):
        inner, unique = Scope(scope.columns), len(scope.key or ()) == 1
        rules = [r for r in AGGREGATES[t] if unique or "@K" not in r[1]]
        if not rules: return self.literal_node(t)
        return self.apply(t, self.rng.choice(rules), inner, 1, {"@K": lambda: Node(None, scope.key[0]),
            "@D": lambda: Node("option", "DISTINCT " if self.chance(0.25) else ""),
            "@F": lambda: Node("option", " FILTER (WHERE {0})", None, [self.expr("bool", inner, 1)]) if self.chance(0.2) else Node("option", "")})

    def window(self, t, scope):
        def over(total):
            part = List(" PARTITION BY ", ", ", [self.leaf(self.rng.choice(["i32", "str", "bool", "date", "i64"]), scope) for _ in range(self.rng.randrange(3))])
            way = lambda: self.rng.choice([" NULLS FIRST", " NULLS LAST", " DESC NULLS FIRST", " DESC NULLS LAST"])
            order = [Node(None, "{0}" + way(), None, [self.leaf(self.rng.choice(ORDERED), scope)])]
            if total: order += [Node(None, k + way()) for k in scope.key]
            return Node(None, " OVER ({0} ORDER BY {1})", None, [part, Node(None, ", ".join(f"{{{i}}}" for i in range(len(order))), None, order)])
        rules = [r for r in WINDOWS[t] if (scope.key and scope.groups is None) or "@R" not in r[1]]
        return self.apply(t, self.rng.choice(rules), scope, 1, {"@O": lambda: over(False), "@R": lambda: over(True)}) if rules else self.leaf(t, scope)

    # ---- FROM ----

    def relation(self, depth):
        """(text, alias, columns, key, about how many rows)"""
        alias = self.name()
        if depth > 0 and self.chance(0.3):
            q, columns, rows = self.query(depth - 1)
            return Node(None, "({0}) " + alias, None, [q]), [(f"{alias}.{n}", t) for n, t in columns], None, rows
        if self.ctes and self.chance(0.4):
            name, columns, rows = self.rng.choice(self.ctes)
            return Node(None, f"{name} {alias}"), [(f"{alias}.{n}", t) for n, t in columns], None, rows
        name = self.table()
        return Node(None, f"{name} {alias}"), [(f"{alias}.{n}", "i64" if n == "id" else c[0]) for n, c in COLUMNS.items()], [f"{alias}.id"], self.tables[name]

    def equality(self, left, right, selective):
        """An equality between columns of two sides, and how many values it has at least; None when there is no fitting pair."""
        pairs = [(a, b) for a in left for b in right if a[1] == b[1] and a[1] not in ("apx", "deep") and (a[1] == "i64" or not selective)]
        if not pairs: return None
        kinds = sorted({a[1] for a, _ in pairs})
        kind = self.rng.choice(kinds + ["i64"] * (3 * ("i64" in kinds)))
        a, b = self.rng.choice([p for p in pairs if p[0][1] == kind])
        if self.chance(0.92): return Node("bool", f"{a[0]} = {b[0]}")
        return Node("bool", f"({a[0]} <=> {b[0]})", f"({a[0]} IS NOT DISTINCT FROM {b[0]})")

    def join(self, scope, rows, depth):
        """One more relation: (text, scope, rows), or None when too many rows would come out."""
        text, columns, key, n = self.relation(depth)
        kind = self.rng.choice(["JOIN", "JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "LEFT SEMI JOIN", "LEFT ANTI JOIN", "CROSS JOIN"])
        pairs = rows * n
        both = Scope(scope.columns + columns)
        conds, named = [], self.rng.choice(["id", "b", "a", "s", "d"])
        if rows * n < 100000 and key and len(scope.columns) == len(COLUMNS) and scope.key and kind != "CROSS JOIN" and self.chance(0.1):
            out = scope if "SEMI" in kind or "ANTI" in kind else Scope(both.columns, scope.key + key)
            return Node(None, f" {kind} {{0}} USING ({named})", f" {kind.replace('LEFT SEMI', 'SEMI').replace('LEFT ANTI', 'ANTI')} {{0}} USING ({named})", [text]), out, pairs / max(1, min(rows, n) / 2)
        if pairs > 3000 or self.chance(0.8):
            for _ in range(self.rng.choice([1, 1, 1, 1, 2, 3])):
                e = self.equality(scope.columns, columns, pairs > 100000 and not conds)
                if e: conds.append(e)
        if not conds and pairs > 300000: return None
        if self.chance(0.3) or not conds: conds.append(self.expr("bool", both, 2))
        if kind == "CROSS JOIN" and pairs > 20000: kind = "JOIN"
        out = rows if "SEMI" in kind or "ANTI" in kind else pairs / max(1, min(rows, n) / 2 if conds else 1)
        on = Node(None, "") if kind == "CROSS JOIN" else List(" ON ", " AND ", conds, 1)
        node = Node(None, f" {kind} {{0}}{{1}}", f" {kind.replace('LEFT SEMI', 'SEMI').replace('LEFT ANTI', 'ANTI')} {{0}}{{1}}", [text, on])
        if "SEMI" in kind or "ANTI" in kind: return node, scope, out
        return node, Scope(both.columns, scope.key + key if scope.key and key else None), out

    def source(self, depth):
        first, columns, key, rows = self.relation(depth)
        scope, joins = Scope(columns, key), []
        for _ in range(self.rng.choice([0, 0, 1, 1, 2, 3])):
            more = self.join(scope, rows, depth)
            if not more: continue
            joins.append(more[0])
            scope, rows = more[1:]
        if rows < 5000 and self.chance(0.08):
            alias, t = self.name(), self.rng.choice(["int", "long", "str", "num"])
            head, tail = self.rng.choice([(" CROSS JOIN", ""), (" LEFT JOIN", " ON true")])
            joins.append(Node(None, f"{head} LATERAL {{0}} {alias}{tail}", None, [self.scalar(t, scope).named("c0")]))
            scope = Scope(scope.columns + [(f"{alias}.c0", t)], scope.key)
        lists = [c for c in scope.columns if c[1] == "list"]
        if lists and rows < 20000 and self.chance(0.08):
            alias, (name, _), outer = self.name(), self.rng.choice(lists), self.chance(0.5)
            joins.append(Node(None, f" LATERAL VIEW {'OUTER ' * outer}explode({name}) {alias} AS e",
                              f" {'LEFT' if outer else 'CROSS'} JOIN LATERAL (SELECT unnest({name}) AS e) {alias}{' ON true' * outer}"))
            scope, rows = Scope(scope.columns + [(f"{alias}.e", "i32")]), rows * 2
        return Node(None, " FROM {0}{1}", None, [first, List("", "", joins)]), scope, rows

    # ---- subqueries in conditions ----

    def about_others(self, scope):
        """EXISTS, IN or a scalar subquery, at times correlated."""
        table, alias = self.table(), self.name()
        inner = Scope([(f"{alias}.{n}", "i64" if n == "id" else c[0]) for n, c in COLUMNS.items()])
        related = [self.equality(scope.columns, inner.columns, False)] if self.chance(0.6) else []
        where = List(" WHERE ", " AND ", [c for c in related if c] + [self.expr("bool", inner, 1) for _ in range(self.rng.choice([0, 1]))])
        kind, t = self.rng.choice(["exists", "in", "in", "scalar"]), self.rng.choice(["i32", "i64", "str", "date", "int"])
        if kind == "exists":
            if related and self.chance(0.3): where.args += (self.expr("bool", Scope(scope.columns + inner.columns), 1),)
            return Node("bool", f"{self.rng.choice(['', 'NOT '])}EXISTS (SELECT 1 FROM {table} {alias}{{0}})", None, [where])
        if kind == "in" and not related and self.chance(0.4):
            u = self.rng.choice(["i32", "str", "bool"])
            return Node("bool", f"({{0}}, {{1}}) {self.rng.choice(['', 'NOT '])}IN (SELECT {{2}}, {{3}} FROM {table} {alias}{{4}})", None,
                        [self.leaf(t, scope), self.leaf(u, scope), self.leaf(t, inner), self.leaf(u, inner), where])
        if kind == "in":
            return Node("bool", f"{{0}} {self.rng.choice(['', 'NOT '])}IN (SELECT {{1}} FROM {table} {alias}{{2}})", None, [self.expr(t, scope, 1), self.leaf(t, inner), where])
        return Node("bool", f"({{0}} {self.rng.choice(['<', '=', '>='])} (SELECT {self.rng.choice(['min', 'max'])}({{1}}) FROM {table} {alias}{{2}}))", None, [self.leaf(t, scope), self.leaf(t, inner), where])

    def scalar(self, t, scope):
        """An aggregate over another table for each row; none of them gives several rows."""
        table, alias = self.table(), self.name()
        inner = Scope([(f"{alias}.{n}", "i64" if n == "id" else c[0]) for n, c in COLUMNS.items()])
        related = self.equality(scope.columns, inner.columns, False)
        value = Node(t, f"{self.rng.choice(['min', 'max'])}({{0}})", None, [self.leaf(t, inner)]) if self.chance(0.5) else self.aggregate(t, inner)
        return Node(t, f"(SELECT {{0}} FROM {table} {alias}{{1}})", None, [value, List(" WHERE ", " AND ", [related] if related else [])])

    def where(self, scope, depth):
        conds = [self.expr("bool", scope, 2) for _ in range(self.rng.choice([0, 0, 0, 1, 1, 2]))]
        if depth >= 0 and self.chance(0.2): conds.append(self.about_others(scope))
        if len(conds) > 1 and self.chance(0.5): conds = [Node("bool", "({0} OR {1})", None, conds[:2]), *conds[2:]]
        return List(" WHERE ", " AND ", conds)

    # ---- queries ----

    def keys(self, scope):
        """What rows are grouped by: (text of GROUP BY, keys)."""
        wanted = [self.rng.choice(["i32", "i32", "i64", "str", "date", "bool", "dec", "ieee", "rec", "list", "num"]) for _ in range(self.rng.choice([0, 1, 1, 2, 2, 3]))]
        keys = {}
        for t in wanted:
            known = [c for c in scope.columns if fits(c[1], t)]
            if known:
                column = self.rng.choice(known)
                key = Node(column[1], column[0])
                if self.chance(0.2) and column[1] in ("i32", "str", "date"):
                    kinds, *texts = self.rng.choice([r for r in RULES[column[1]] if r[0] == [column[1]]])
                    key = Node(column[1], *texts, [key])
                keys[key.text(0)] = key
        keys = list(keys.values())
        if not keys or self.chance(0.7): return List(" GROUP BY ", ", ", keys), keys
        if self.chance(0.6): return Node(None, f" GROUP BY {self.rng.choice(['ROLLUP', 'CUBE'])} ({{0}})", None, [List("", ", ", keys, 1)]), keys
        sets = [keys] + [self.rng.sample(keys, self.rng.randrange(len(keys) + 1)) for _ in range(self.rng.choice([1, 2]))]
        return Node(None, " GROUP BY GROUPING SETS ({0})", None, [List("", ", ", [Node(None, "({0})", None, [List("", ", ", s)]) for s in sets], 1)]), keys

    def items(self, scope, want, top, windows):
        """The select list: (nodes, types)."""
        kinds = want or [self.rng.choice([*ORDERED, *ORDERED, "i32", "i64", "dec", *NESTED, *["apx"] * top]) for _ in range(self.rng.randrange(1, 6))]
        made = []
        for t in kinds:
            e = self.scalar(t, scope) if scope.groups is None and t in AFTER.values() and self.chance(0.08) else \
                self.window(t, scope) if windows and t in WINDOWS and self.chance(0.5) else self.leaf(t, scope) if self.chance(0.4) else self.expr(t, scope, 2)
            made.append(e)
        return made, [AFTER.get(t, t) if m.args else t for m, t in zip(made, kinds)]

    def select(self, depth, want, top):
        text, scope, rows = self.source(depth)
        where, group, having = self.where(scope, depth), List("", "", []), List("", "", [])
        mode = self.rng.choice(["plain", "plain", "plain", "distinct", "group", "group", "group", "window"])
        if mode == "group":
            group, keys = self.keys(scope)
            scope, rows = Scope(scope.columns, scope.key, keys), max(1, min(rows, 300 if keys else 1))
            conds = [self.expr("bool", scope, 1)] if keys and self.chance(0.3) else []
            if not isinstance(group, List): conds.append(Node(None, "true", "count(*) > 0"))  # of no rows Spark makes no grand total
            having = List(" HAVING ", " AND ", conds, int(not isinstance(group, List)))
        made, kinds = self.items(scope, want, top and mode != "distinct", mode == "window" or (mode == "group" and self.chance(0.15)))
        items = List("SELECT DISTINCT " if mode == "distinct" else "SELECT ", ", ", [Node(None, f"{{0}} AS c{i}", None, [m]) for i, m in enumerate(made)], 1)
        qualify = List(" QUALIFY ", "", [Node("bool", "({0} <= 2)", None, [self.window("int", scope)])] if mode == "window" and self.chance(0.25) else [])
        return Node("query", "{0}{1}{2}{3}{4}{5}", None, [items, text, where, group, having, qualify]), [(f"c{i}", t) for i, t in enumerate(kinds)], rows

    def tail(self, columns, limit):
        """ORDER BY every column, and LIMIT: what is cut off is then the same everywhere."""
        n, skip = self.rng.choice([0, 1, 5, 100, 3000]), self.rng.choice(["", "", " OFFSET 3"])
        way = lambda: self.rng.choice(["ASC", "DESC"]) + " NULLS " + self.rng.choice(["FIRST", "LAST"])
        order = f"ALL {way()}" if self.chance(0.3) else ", ".join(f"{i + 1} {way()}" for i in range(len(columns)))
        return Node("option", f" ORDER BY {order}{f' LIMIT {n}{skip}' if limit else ''}")

    def query(self, depth, top=False):
        """(text, columns, about how many rows)"""
        if depth > 0 and self.chance(0.15):
            want = [self.rng.choice([*ORDERED, "rec", "list"]) for _ in range(self.rng.randrange(1, 4))]
            (a, columns, n), (b, _, m) = self.select(depth - 1, want, False), self.select(depth - 1, want, False)
            op = self.rng.choice(["UNION ALL", "UNION ALL", "UNION", "INTERSECT", "EXCEPT", "INTERSECT ALL", "EXCEPT ALL"])
            q, rows = Node("query", f"({{0}}) {op} ({{1}})", None, [a, b]), n + m
        else:
            q, columns, rows = self.select(depth, None, top)
        sortable = all(t in ORDERED for _, t in columns)
        if sortable and self.chance(0.5 if top else 0.12): q = Node("query", "{0}{1}", None, [q, self.tail(columns, not top or self.chance(0.6))])
        return q, columns, rows

    def statement(self):
        ctes = []
        if self.chance(0.15):
            q, columns, rows = self.query(1)
            ctes.append(Node(None, "cte AS ({0})", None, [q]))
            self.ctes = [("cte", columns, rows)]
        return Node("query", "{0}{1}", None, [List("WITH ", ", ", ctes), Node(None, " {0}", None, [self.query(2, True)[0]])])
