"""Random queries that put inputs of every placement under one operator: constant, empty, scanned, in a single
partition, and shuffled. Every relation has the columns k, v, d and s, and no answer depends on the order of rows."""

from dataclasses import dataclass

LARGE = 2**62  # three of these overflow a BIGINT
WIDE = 4 * 10**37  # and three of these a DECIMAL(38, 0)
ROWS = 48
KEYS = 7  # with null
MOST_ROWS = 3000
ALL = "k, v, d, s"


def row(i):
    """Of the number i. No value is negative, so a sum overflows if any of its parts does."""
    return (
        f"int(nullif({i} % {KEYS}, 3)) k, bigint(CASE {i} % 11 WHEN 5 THEN {LARGE} WHEN 6 THEN NULL ELSE {i} END) v, "
        f"CAST(CASE {i} % 13 WHEN 4 THEN {WIDE} WHEN 8 THEN NULL ELSE {i} END AS DECIMAL(38, 0)) d, "
        f"nullif(concat('s', {i} % 5), 's4') s"
    )


TABLES = {
    "scattered": f"SELECT {row('id')} FROM range(0, {ROWS}, 1, 4)",
    "sorted": f"SELECT /*+ REPARTITION_BY_RANGE(3, k) */ * FROM (SELECT {row('id')} FROM range({ROWS})) WHERE k >= 0",
    "nothing": f"SELECT {row('id')} FROM range(0)",
}


@dataclass
class Relation:
    sql: str
    rows: int  # at most

    def __str__(self):
        return f"({self.sql})"


class Queries:
    def __init__(self, rng, is_ansi):
        self.rng = rng
        self.is_ansi = is_ansi

    def pick(self, *choices):
        return self.rng.choice(choices)

    def sum(self):
        """Only the last operator may fail, since a plan need not compute rows that nothing reads."""
        return "try_sum" if self.is_ansi else self.pick("sum", "try_sum")

    # ---- leaves ----

    def constant(self):
        n = self.rng.randrange(1, 16)
        numbers = self.pick(
            f"(SELECT {n} id)",
            f"VALUES ({n}), (4), (5), ({n}) t(id)",
            f"range({n})",
            f"range(0, {n}, 1, 3)",
            f"(WITH RECURSIVE r(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM r WHERE id < {n % 4}) SELECT * FROM r)",
        )
        return Relation(f"SELECT {row('id')} FROM {numbers}", max(n, 4))

    def empty(self):
        return Relation("SELECT * FROM " + self.pick("nothing", "sorted WHERE 1 = 0", "scattered WHERE v % 2 = 7"), 1)

    def scan(self):
        return Relation(f"SELECT * FROM {self.pick('scattered', 'sorted')}{self.pick('', ' WHERE k < 3')}", ROWS)

    # ---- one input ----

    def totals(self):
        return f"{self.aggregate()} v, {self.sum()}(d) d, {self.pick('min', 'max')}(s) s"

    def aggregate(self):
        """A BIGINT that does not depend on the order of rows."""
        where = self.pick("", "", " FILTER (WHERE s <> 's1')", " FILTER (WHERE k = 2)")
        return self.pick(
            *(f"{function}(v){where}" for function in (self.sum(), "min", "max", "count", "bit_or")),
            f"any_value(bigint(k)) FILTER (WHERE k = {self.pick(2, 3)})",
            f"max_by(v, struct({ALL})){where}",
        )

    def window(self, x, partition):
        order = "ORDER BY " + self.pick(ALL, f"s DESC, {ALL}", f"v NULLS LAST, {ALL}")  # only equal rows are peers
        start = self.pick("UNBOUNDED PRECEDING", "UNBOUNDED PRECEDING", "2 PRECEDING", "CURRENT ROW")
        end = self.pick("UNBOUNDED FOLLOWING", "CURRENT ROW", "CURRENT ROW", "1 FOLLOWING")
        rows = f"{order} ROWS BETWEEN {start} AND {end}"
        nulls, where = self.pick("", " IGNORE NULLS"), self.pick("", " FILTER (WHERE s <> 's1')")
        peers = self.pick("", "ORDER BY k", "ORDER BY k DESC, s", "ORDER BY k RANGE 1 PRECEDING")
        call, frame = self.pick(
            (self.aggregate(), rows),
            (self.aggregate(), peers),
            (f"{self.pick('first', 'last')}(bigint(k)){where}{nulls}", self.pick(rows, order)),
            (f"nth_value(v, 2){nulls}", rows),
            (f"{self.pick('lag', 'lead')}(v, {self.pick(1, 3)}){nulls}", order),
            (self.pick("row_number()", "ntile(4)"), order),
            (self.pick("rank()", "dense_rank()"), "ORDER BY s, k DESC"),
        )
        return Relation(f"SELECT k, bigint({call} OVER ({partition}{frame})) v, d, s FROM {x}", x.rows)

    def single(self, x):
        return self.pick(
            Relation(f"SELECT int(count({self.pick('*', 'DISTINCT k')}) % 5) k, {self.totals()} FROM {x}", 1),
            Relation(f"SELECT * FROM {x} ORDER BY {ALL} LIMIT 5{self.pick('', ' OFFSET 2')}", 5),
            *[self.window(x, "")] * 3,
            Relation(f"SELECT /*+ COALESCE(1) */ * FROM {x}", x.rows),
        )

    def grouped(self, x):
        return Relation(f"SELECT k, {self.totals()} FROM {x} GROUP BY k", KEYS)

    def shuffled(self, x):
        ranked = f"SELECT *, rank() OVER (PARTITION BY s ORDER BY k) r FROM {x}"
        hint = self.pick("REPARTITION(3)", "REPARTITION(k)", "REBALANCE(s)", "REPARTITION_BY_RANGE(2, v)")
        return self.pick(
            self.grouped(x),
            Relation(f"SELECT DISTINCT * FROM {x}", x.rows),
            Relation(f"SELECT k, count(DISTINCT v) v, max(d) d, s FROM {x} GROUP BY ROLLUP(k, s)", 6 * KEYS + 1),
            Relation(f"SELECT k, v, {self.sum()}(d) OVER (PARTITION BY k) d, s FROM {x}", x.rows),
            self.window(x, "PARTITION BY s "),
            Relation(f"SELECT {ALL} FROM ({ranked}) WHERE r <= 2", x.rows),
            Relation(f"SELECT /*+ {hint} */ * FROM {x}", x.rows),
            Relation(f"SELECT * FROM {x} ORDER BY {self.pick('k', 'v DESC, s')}", x.rows),
        )

    # ---- several inputs ----

    def union(self, inputs):
        return Relation(" UNION ALL ".join(map(str, inputs)), sum(x.rows for x in inputs))

    def combined(self, a, b):
        if a.rows * b.rows > MOST_ROWS:
            a, b = self.grouped(a), self.grouped(b)
        on = self.pick("a.k = b.k", "a.k = b.k", "a.k <=> b.k AND a.s <> b.s", "a.s = b.s", "a.k < b.k")
        kind = self.pick("INNER", "LEFT", "RIGHT", "FULL")
        test = self.pick(
            f"k IN (SELECT k FROM {b})",
            f"k NOT IN (SELECT k FROM {b})",
            f"(k, s) NOT IN (SELECT k, s FROM {b})",
            f"{self.pick('', 'NOT')} EXISTS (SELECT 1 FROM {b} b WHERE {on})",
            f"v < 9 OR k IN (SELECT k FROM {b})",
            f"k <= (SELECT count(*) FROM {b} b WHERE a.s = b.s)",
        )
        pairs = f"SELECT coalesce(a.k, b.k) k, a.v, b.d, b.s FROM {a} a {kind} JOIN {b} b ON {on}"
        return self.pick(
            *[Relation(pairs, (a.rows + 1) * (b.rows + 1))] * 2,
            Relation(f"SELECT * FROM {a} a WHERE {test}", a.rows),
            Relation(
                f"{a} {self.pick('INTERSECT', 'EXCEPT', 'UNION', 'INTERSECT ALL', 'EXCEPT ALL')} {b}", a.rows + b.rows
            ),
        )

    def placed(self, depth):
        """An input of any placement."""
        if self.rng.random() < 0.5:
            return self.pick(self.constant, self.constant, self.empty, self.scan, self.scan)()
        inner = self.operator(depth - 1) if depth and self.rng.random() < 0.5 else self.pick(self.scan, self.constant)()
        return self.pick(self.single, self.single, self.shuffled, self.shuffled, lambda x: x)(inner)

    def operator(self, depth):
        a = self.placed(depth)
        b = a if self.rng.random() < 0.15 else self.placed(depth)  # which invites reuse
        if self.rng.random() < 0.5:
            return self.combined(a, b)
        return self.union([a, b, *(self.placed(0) for _ in range(self.pick(0, 0, 1, 2)))])

    # ---- statements ----

    def call(self, value="{}"):
        function, column = self.pick(
            *[(f, c) for f in ("sum", "try_sum") for c in "vd"], ("avg", "d"), ("try_avg", "d"), ("try_sum", "k")
        )
        return f"{function}({value.format(column)})"

    def calls(self):
        kind = self.rng.random()
        if kind < 0.05:
            width = self.rng.randrange(150, 300)
            return [f"count(DISTINCT v % {i + 2}), max(k + {i})" for i in range(width)]
        if kind < 0.35:
            cell = self.call("CASE WHEN k = # THEN {} " + self.pick("ELSE 0 ", "") + "END")
            return [cell.replace("#", str(k)) for k in range(KEYS)]
        distinct = ["count(DISTINCT s)", "count(DISTINCT if(v > 9, k, NULL))", "count(DISTINCT k) FILTER (WHERE d > 5)"]
        return [self.call() for _ in range(self.pick(1, 2))] + self.rng.sample(distinct, self.pick(0, 1, 1, 2))

    def statement(self):
        x = self.operator(self.pick(0, 1, 2))
        if self.rng.random() < 0.5:
            return x.sql
        groups = self.pick("", "", " GROUP BY s", " GROUP BY ROLLUP(s)")
        return f"SELECT {', '.join(self.calls())} FROM {x}{groups}"
