"""The analyst suite: queries over TPC-H as people, BI tools, dbt's macros and data-quality libraries write them.

BRANCHES=10 in the environment multiplies the number of branches, words and constants in the generated ones.
"""

import itertools
import os

from etl import Step, statement

BRANCHES = float(os.environ.get("BRANCHES") or 1)
TOLERANCES = {"profile_sketch": None}  # the engines' sketches differ

COLORS = """almond antique aquamarine azure beige bisque black blanched blue blush brown burlywood burnished chartreuse
chiffon chocolate coral cornflower cornsilk cream cyan dark deep dim dodger drab firebrick floral forest frosted
gainsboro ghost goldenrod green grey honeydew hot indian ivory khaki lace lavender lawn lemon light lime linen magenta
maroon medium""".split()
ADVERBS = "quickly slyly carefully blithely furiously fluffily quietly ruthlessly thinly closely".split()
ADJECTIVES = "final ironic even bold silent pending regular express special unusual".split()
NOUNS = "packages requests accounts deposits foxes ideas theodolites instructions".split()
ORDERS = "o_orderkey o_custkey o_orderstatus o_totalprice o_orderdate o_orderpriority o_clerk o_comment".split()
MEASURES = "l_quantity l_extendedprice l_discount l_tax".split()


def many(n: int) -> range:
    return range(max(int(n * BRANCHES), 2))


def phrases(n: int) -> list[str]:
    """Of the words in TPC-H's comments."""
    words = itertools.product(NOUNS, ADVERBS, ADJECTIVES)
    return [f"{adverb} {adjective} {noun}" for noun, adverb, adjective in itertools.islice(words, len(many(n)))]


def each(separator: str, template: str, n: int) -> str:
    """The template for {i} from 0 on, with some other numbers that depend on it."""
    return separator.join(
        template.format(i=i, key=i * 37 % 10000 + 1, line=i % 7 + 1, low=i * 1000, high=i * 1000 + 999, day=i * 3)
        for i in many(n)
    )


def query(name: str, spark: str, duckdb: str = "", **replacements: str) -> Step:
    """DuckDB's text is Spark's with the replacements, unless it is given."""
    text = duckdb or spark
    for old, new in replacements.items():
        text = text.replace(old, new)
    return Step(name, "rows", spark, text)


WORDS = " UNION ALL ".join(f"SELECT '{phrase}' AS word" for phrase in phrases(50))
MONTH = "date_trunc('month', o_orderdate)"

SUBQUERIES = (
    query(
        "not_in_pairs",
        """SELECT count(*) FROM lineitem WHERE (nullif(l_partkey, 7), nullif(l_suppkey, 7)) NOT IN
        (SELECT nullif(ps_partkey, 9), nullif(ps_suppkey, 9) FROM partsupp WHERE ps_availqty > 5000)""",
        """WITH l AS (SELECT nullif(l_partkey, 7) a, nullif(l_suppkey, 7) b FROM lineitem),
        r AS (SELECT nullif(ps_partkey, 9) a, nullif(ps_suppkey, 9) b FROM partsupp WHERE ps_availqty > 5000)
        SELECT count(*) FROM l ANTI JOIN r USING (a, b) WHERE (a IS NOT NULL OR b NOT IN (SELECT b FROM r))
            AND (b IS NOT NULL OR a NOT IN (SELECT a FROM r))
            AND (b IS NULL OR b NOT IN (SELECT b FROM r WHERE a IS NULL AND b > 0))
            AND (a IS NULL OR a NOT IN (SELECT a FROM r WHERE b IS NULL AND a > 0))""",
    ),
    query(
        "not_in",
        """SELECT count(*) FROM orders
        WHERE nullif(o_orderkey, 1) NOT IN (SELECT nullif(l_orderkey, 0) FROM lineitem WHERE l_quantity > 45)""",
    ),
    query(
        "in_flag",
        """SELECT o_orderstatus, count(CASE WHEN o_custkey IN (SELECT c_custkey FROM customer WHERE c_acctbal < 0)
            OR EXISTS (SELECT 1 FROM lineitem WHERE l_orderkey = o_orderkey AND l_tax = 0) THEN 1 END)
        FROM orders GROUP BY 1""",
    ),
    query(
        "lateral_top",
        """SELECT c_mktsegment, count(*), sum(o_totalprice) FROM customer, LATERAL (SELECT o_totalprice FROM orders
            WHERE o_custkey = c_custkey ORDER BY o_orderdate DESC, o_orderkey LIMIT 2) GROUP BY 1""",
    ),
    query(
        "previous_max",
        """SELECT count(previous), max(previous) FROM (SELECT (SELECT max(p.o_orderdate) FROM orders p
            WHERE p.o_custkey = o.o_custkey AND p.o_orderdate < o.o_orderdate) AS previous FROM orders o)""",
    ),
    query(
        "latest_by_max",
        """SELECT count(*), sum(o_totalprice) FROM orders o
        WHERE o_orderdate = (SELECT max(o_orderdate) FROM orders p WHERE p.o_custkey = o.o_custkey)""",
    ),
    query(
        "rank_by_count",
        """SELECT max(r), sum(r) FROM (SELECT (SELECT count(*) FROM supplier b WHERE b.s_acctbal > a.s_acctbal) AS r
        FROM supplier a)""",
    ),
    query(
        "lookups",
        """SELECT max(n), sum(total), max(latest) FROM (SELECT
            (SELECT count(*) FROM orders WHERE o_custkey = c_custkey) AS n,
            (SELECT sum(o_totalprice) FROM orders WHERE o_custkey = c_custkey) AS total,
            (SELECT max(o_orderdate) FROM orders WHERE o_custkey = c_custkey) AS latest FROM customer)""",
    ),
    query(
        "scalars",
        "SELECT " + each(", ", "(SELECT sum(o_totalprice) FROM orders WHERE o_custkey % 1000 = {i}) AS s{i}", 30),
    ),
    query(
        "union_metrics",
        each(" UNION ALL ", "SELECT {i} AS k, count(*) AS n, sum(l_tax) AS s FROM lineitem WHERE l_quantity = {i}", 30),
    ),
    query(
        "union_rows",
        "SELECT k, count(*), sum(o_totalprice) FROM ("
        + each(" UNION ALL ", "SELECT {i} AS k, o_totalprice FROM orders WHERE o_custkey % 1000 = {i}", 30)
        + ") GROUP BY k",
    ),
    query(
        "union_groups",
        each(
            " UNION ALL ",
            "SELECT {i} AS k, o_orderstatus, sum(o_totalprice) FROM orders WHERE o_totalprice > {low} GROUP BY 2",
            24,
        ),
    ),
)

GENERATED = (
    query(
        "or_pairs",
        "SELECT count(*) FROM lineitem WHERE " + each(" OR ", "(l_suppkey = {key} AND l_linenumber = {line})", 300),
    ),
    query("or_values", "SELECT count(*), sum(l_tax) FROM lineitem WHERE " + each(" OR ", "l_suppkey = {key}", 300)),
    query(
        "or_ranges",
        "SELECT count(*) FROM lineitem WHERE " + each(" OR ", "l_partkey BETWEEN {low} AND {low} + 9", 100),
    ),
    query(
        "or_rules",
        "SELECT count(*) FROM lineitem WHERE " + each(" OR ", "(l_suppkey = {key} AND l_quantity > {line})", 200),
    ),
    query(
        "exclusions",
        "SELECT count(*) FROM lineitem WHERE "
        + each(" AND ", "NOT (l_suppkey = {key} AND l_linenumber = {line})", 100),
    ),
    query(
        "nested_ifs",
        f"SELECT sum({each('', 'if(l_suppkey = {key}, {i}, ', 50)}0{')' * len(many(50))}) FROM lineitem",
    ),
    query(
        "and_not",
        "SELECT count(*) FROM orders WHERE " + each(" AND ", "o_clerk <> 'Clerk#{i:09}'", 200),
    ),
    query(
        "in_pairs",
        f"SELECT count(*) FROM lineitem WHERE (l_suppkey, l_linenumber) IN ({each(', ', '({key}L, {line})', 300)})",
        f"SELECT count(*) FROM lineitem WHERE (l_suppkey, l_linenumber) IN ({each(', ', '({key}, {line})', 300)})",
    ),
    query("in_list", f"SELECT count(*), sum(l_tax) FROM lineitem WHERE l_partkey IN ({each(', ', '{day}', 5000)})"),
    query(
        "case_lookup",
        f"""SELECT CASE l_suppkey {each(" ", "WHEN {key} THEN 'region {line}'", 500)} ELSE 'other' END, count(*)
        FROM lineitem GROUP BY 1""",
    ),
    query(
        "case_strings",
        f"""SELECT sum(CASE {each(" ", "WHEN o_clerk = 'Clerk#{i:09}' THEN o_totalprice * {line}", 200)} END)
        FROM orders""",
    ),
    query(
        "case_bins",
        f"""SELECT CASE {each(" ", "WHEN l_extendedprice < {high} THEN {i}", 100)} END, count(*)
        FROM lineitem GROUP BY 1""",
    ),
    query(
        "case_like",
        "SELECT CASE "
        + " ".join(f"WHEN o_comment LIKE '%{phrase}%' THEN {i}" for i, phrase in enumerate(phrases(30)))
        + " END, count(*) FROM orders GROUP BY 1",
    ),
    query(
        "pivot_case",
        f"""SELECT l_returnflag, {each(", ", "sum(CASE WHEN l_suppkey % 200 = {i} THEN l_quantity END) AS q{i}", 200)}
        FROM lineitem GROUP BY 1""",
    ),
    query(
        "pivot_else",
        f"""SELECT o_orderpriority,
            {each(", ", "sum(CASE WHEN o_clerk = 'Clerk#{i:09}' THEN o_totalprice ELSE 0 END) AS p{i}", 100)}
        FROM orders GROUP BY 1""",
    ),
    query(
        "pivot_filter",
        f"SELECT {each(', ', 'count(*) FILTER (WHERE l_suppkey = {key}) AS n{i}', 100)} FROM lineitem",
    ),
    query(
        "pivot_dates",
        "SELECT o_orderstatus, "
        + each(", ", "sum(CASE WHEN o_orderdate >= DATE '1997-01-01' - {day} THEN o_totalprice END) AS p{i}", 60)
        + " FROM orders GROUP BY 1",
    ),
    query(
        "replaces",
        "SELECT max(length("
        + "replace(" * len(many(10))
        + "p_name"
        + "".join(f", '{COLORS[i % 50]}', '{i}')" for i in many(10))
        + ")) FROM part",
    ),
)

TEXT = (
    query(
        "like_join",
        f"SELECT word, count(*) FROM orders JOIN ({WORDS}) ON o_comment LIKE '%' || word || '%' GROUP BY 1",
    ),
    query(
        "prefix_join",
        """SELECT n_name, count(*) FROM customer JOIN nation ON c_phone LIKE (n_nationkey + 10) || '-%' GROUP BY 1""",
    ),
    query(
        "regex_words",
        f"SELECT count(*) FROM orders WHERE regexp_like(o_comment, '{'|'.join(phrases(50))}')",
        regexp_like="regexp_matches",
    ),
    query(
        "regex_any_case",
        f"SELECT count(*) FROM part WHERE regexp_like(p_name, '(?i)\\\\b({'|'.join(COLORS[:20])})\\\\b')",
        regexp_like="regexp_matches",
    ),
    query("likes", "SELECT count(*) FROM orders WHERE " + " OR ".join(f"o_comment LIKE '%{p}%'" for p in phrases(50))),
    query(
        "ilikes", "SELECT count(*) FROM orders WHERE " + " OR ".join(f"o_comment ILIKE '%{p}%'" for p in phrases(10))
    ),
    query("regex_extract", "SELECT regexp_extract(o_comment, '([a-z]+)ly ', 1), count(*) FROM orders GROUP BY 1"),
    query("split_part", "SELECT split_part(l_comment, ' ', 2) AS w, count(*) FROM lineitem GROUP BY 1"),
    query("try_cast", "SELECT count(try_cast(l_comment AS int)), count(try_cast(l_comment AS double)) FROM lineitem"),
    query(
        "try_date", "SELECT count(try_cast(o_comment AS date)), count(try_cast(o_clerk AS decimal(9,2))) FROM orders"
    ),
    query(
        "collation",
        "SELECT max(n), count(*) FROM (SELECT count(*) AS n FROM orders GROUP BY o_comment COLLATE UTF8_LCASE)",
        UTF8_LCASE="NOCASE",
    ),
    query(
        "collation_few",
        "SELECT max(n), count(*) FROM (SELECT count(*) AS n FROM lineitem GROUP BY l_shipmode COLLATE UTF8_LCASE)",
        UTF8_LCASE="NOCASE",
    ),
    query(
        "surrogate_key",
        """SELECT count(DISTINCT md5(concat_ws('-', coalesce(cast(o_custkey AS string), '_null_'),
            coalesce(cast(o_orderdate AS string), '_null_'), coalesce(o_clerk, '_null_')))) FROM orders""",
    ),
    query(
        "format_date",
        "SELECT date_format(l_shipdate, 'yyyy-MM'), sum(l_quantity) FROM lineitem GROUP BY 1",
        "SELECT strftime(l_shipdate, '%Y-%m'), sum(l_quantity) FROM lineitem GROUP BY 1",
    ),
    query(
        "join_on_text",
        """SELECT c_mktsegment, count(*) FROM orders JOIN customer
            ON lower(trim(c_name)) = 'customer#' || lpad(cast(o_custkey AS string), 9, '0') GROUP BY 1""",
    ),
    query(
        "fuzzy_join",
        "SELECT count(*) FROM supplier a JOIN nation b ON levenshtein(a.s_address, b.n_name) < 12",
    ),
)

WINDOWS = (
    query(
        "running_distinct",
        """SELECT sum(n) FROM (SELECT size(collect_set(o_clerk) OVER (PARTITION BY o_orderpriority
            ORDER BY o_orderkey ROWS UNBOUNDED PRECEDING)) AS n FROM orders)""",
        """SELECT sum(n) FROM (SELECT count(DISTINCT o_clerk) OVER (PARTITION BY o_orderpriority
            ORDER BY o_orderkey ROWS UNBOUNDED PRECEDING) AS n FROM orders)""",
    ),
    query(
        "partition_distinct",
        "SELECT sum(n) FROM (SELECT size(collect_set(o_custkey) OVER (PARTITION BY o_clerk)) AS n FROM orders)",
        "SELECT sum(n) FROM (SELECT count(DISTINCT o_custkey) OVER (PARTITION BY o_clerk) AS n FROM orders)",
    ),
    query(
        "moving_median",
        """SELECT avg(m) FROM (SELECT percentile(cast(o_totalprice AS double), 0.5) OVER (PARTITION BY o_orderpriority
            ORDER BY o_orderkey ROWS 100 PRECEDING) AS m FROM orders)""",
        percentile="quantile_cont",
    ),
    query(
        "moving_extremes",
        """SELECT sum(high - low), avg(s) FROM (SELECT max(o_totalprice) OVER w AS high,
            min(o_totalprice) OVER w AS low, stddev(o_totalprice) OVER w AS s
        FROM orders WINDOW w AS (ORDER BY o_orderkey ROWS 1000 PRECEDING))""",
    ),
    query(
        "moving_days",
        """SELECT sum(s) FROM (SELECT sum(o_totalprice) OVER (PARTITION BY o_clerk ORDER BY o_orderdate
            RANGE BETWEEN INTERVAL 30 DAYS PRECEDING AND CURRENT ROW) AS s FROM orders)""",
    ),
    query(
        "share_of_group",
        """SELECT max(share) FROM (SELECT 1e6 * l_extendedprice / sum(l_extendedprice) OVER (PARTITION BY l_shipmode)
            AS share FROM lineitem)""",
    ),
    query(
        "share_of_total",
        "SELECT max(share) FROM (SELECT 1e6 * o_totalprice / sum(o_totalprice) OVER () AS share FROM orders)",
    ),
    query(
        "z_score",
        """SELECT count(*) FROM (SELECT cast(l_extendedprice AS double) AS x, avg(cast(l_extendedprice AS double))
            OVER w AS m, stddev(l_extendedprice) OVER w AS s FROM lineitem WINDOW w AS (PARTITION BY l_suppkey))
        WHERE abs(x - m) > 2.5 * s""",
    ),
    query(
        "running_total",
        """SELECT max(s) FROM (SELECT sum(l_quantity) OVER (PARTITION BY l_returnflag ORDER BY l_shipdate) AS s
        FROM lineitem)""",
    ),
    query(
        "deduplicate",
        """SELECT count(*), sum(l_quantity) FROM (SELECT *, row_number() OVER (PARTITION BY l_partkey
            ORDER BY l_shipdate DESC, l_orderkey, l_linenumber) AS n FROM lineitem) WHERE n = 1""",
    ),
    query(
        "deciles",
        """SELECT tile, min(o_totalprice), count(*) FROM (SELECT o_totalprice,
            ntile(10) OVER (ORDER BY o_totalprice) AS tile FROM orders) GROUP BY 1""",
    ),
    query(
        "fill_forward",
        """SELECT sum(p) FROM (SELECT last_value(if(o_orderstatus = 'P', o_totalprice, NULL)) IGNORE NULLS
            OVER (PARTITION BY o_clerk ORDER BY o_orderkey) AS p FROM orders)""",
        """SELECT sum(p) FROM (SELECT last_value(if(o_orderstatus = 'P', o_totalprice, NULL) IGNORE NULLS)
            OVER (PARTITION BY o_clerk ORDER BY o_orderkey) AS p FROM orders)""",
    ),
    query(
        "sessions",
        """SELECT max(session), count(DISTINCT o_custkey * 100 + session) FROM (SELECT o_custkey,
            sum(starts) OVER (PARTITION BY o_custkey ORDER BY o_orderdate, o_orderkey) AS session FROM (SELECT *,
            CASE WHEN lag(o_orderdate) OVER (PARTITION BY o_custkey ORDER BY o_orderdate, o_orderkey) + 90 > o_orderdate
                THEN 0 ELSE 1 END AS starts FROM orders))""",
    ),
    query(
        "first_touch",
        """SELECT clerk, count(*) FROM (SELECT DISTINCT o_custkey, first_value(o_clerk)
            OVER (PARTITION BY o_custkey ORDER BY o_orderdate, o_orderkey) AS clerk FROM orders) GROUP BY 1""",
    ),
)

AGGREGATES = (
    query(
        "fan_out",
        """SELECT c_nationkey, count(DISTINCT c_custkey), count(DISTINCT o_orderkey), count(DISTINCT l_partkey)
        FROM customer JOIN orders ON o_custkey = c_custkey JOIN lineitem ON l_orderkey = o_orderkey GROUP BY 1""",
    ),
    query(
        "chasm",
        """SELECT p_brand, count(DISTINCT ps_suppkey), count(DISTINCT l_orderkey)
        FROM part JOIN partsupp ON ps_partkey = p_partkey JOIN lineitem ON l_partkey = p_partkey GROUP BY 1""",
    ),
    query(
        "chasm_few",
        """SELECT n_name, count(DISTINCT c_custkey), count(DISTINCT s_suppkey)
        FROM nation JOIN customer ON c_nationkey = n_nationkey JOIN supplier ON s_nationkey = n_nationkey
        WHERE s_acctbal > 7000 GROUP BY 1""",
    ),
    query(
        "mode",
        "SELECT sum(m) FROM (SELECT mode(if(l_tax > 0.01, l_suppkey % 9, l_quantity)) AS m FROM lineitem "
        "GROUP BY l_suppkey)",
    ),
    query("mode_text", "SELECT l_returnflag, mode(if(l_tax > 0.06, 'AIR', l_shipmode)) FROM lineitem GROUP BY 1"),
    query(
        "quartiles",
        """SELECT l_shipmode, percentile(cast(l_extendedprice AS double), 0.25),
            percentile(cast(l_extendedprice AS double), 0.75) FROM lineitem GROUP BY 1""",
        percentile="quantile_cont",
    ),
    query(
        "profile",
        "SELECT " + ", ".join(f"count({c}), count(DISTINCT {c}), min({c}), max({c})" for c in ORDERS) + " FROM orders",
    ),
    query("profile_sketch", "SELECT " + ", ".join(f"approx_count_distinct({c})" for c in ORDERS[:2]) + " FROM orders"),
    query(
        "profile_moments",
        "SELECT "
        + ", ".join(f"avg({c}), stddev({c}), corr({c}, l_suppkey % 9 + l_quantity)" for c in MEASURES)
        + " FROM lineitem",
    ),
    query(
        "conditional_distinct",
        f"""SELECT o_orderstatus,
            {each(", ", "count(DISTINCT CASE WHEN o_totalprice > 20 * {low} THEN o_custkey END)", 12)}
        FROM orders GROUP BY 1""",
    ),
    query(
        "unique_test",
        """SELECT count(*) FROM (SELECT l_partkey, l_suppkey, l_shipdate FROM lineitem GROUP BY 1, 2, 3
        HAVING count(*) > 1)""",
    ),
    query(
        "cube",
        """SELECT l_returnflag, l_shipmode, l_shipinstruct, count(DISTINCT l_suppkey), sum(l_quantity)
        FROM lineitem GROUP BY CUBE (l_returnflag, l_shipmode, l_shipinstruct)""",
    ),
    query(
        "string_agg",
        """SELECT sum(length(clerks)) FROM (SELECT array_join(array_sort(collect_set(o_clerk)), ',') AS clerks
        FROM orders GROUP BY o_custkey)""",
        """SELECT sum(length(clerks)) FROM (SELECT string_agg(DISTINCT o_clerk, ',' ORDER BY o_clerk) AS clerks
        FROM orders GROUP BY o_custkey)""",
    ),
    query(
        "cohorts",
        f"""WITH firsts AS (SELECT o_custkey, min({MONTH}) AS cohort FROM orders GROUP BY 1)
        SELECT cast(cohort AS date), cast({MONTH} AS date), count(DISTINCT o_custkey)
        FROM orders JOIN firsts USING (o_custkey) GROUP BY 1, 2""",
    ),
    query(
        "unpivot",
        f"""SELECT measure, sum(amount) FROM (SELECT {", ".join(MEASURES)} FROM lineitem)
        UNPIVOT (amount FOR measure IN ({", ".join(MEASURES)})) GROUP BY 1""",
    ),
)

JOINS = (
    query(
        "relationship_test",
        "SELECT count(*) FROM lineitem LEFT JOIN orders ON l_orderkey = o_orderkey WHERE o_orderkey IS NULL",
    ),
    query(
        "equality_test",
        """SELECT count(*) FROM ((SELECT * FROM orders EXCEPT SELECT * FROM orders WHERE o_totalprice > 2000)
        UNION ALL (SELECT * FROM orders WHERE o_totalprice > 2000 EXCEPT SELECT * FROM orders))""",
    ),
    query(
        "full_compare",
        """SELECT count(*), count(a.o_orderkey), count_if(a.o_comment IS DISTINCT FROM b.o_comment)
        FROM (SELECT * FROM orders WHERE o_orderstatus <> 'P') a
        FULL JOIN (SELECT * FROM orders WHERE o_totalprice > 9000) b ON a.o_orderkey = b.o_orderkey""",
    ),
    query(
        "null_safe_join",
        """SELECT count(*) FROM lineitem JOIN partsupp ON (l_partkey = ps_partkey OR l_partkey IS NULL AND
            ps_partkey IS NULL) AND nullif(l_suppkey, 1) IS NOT DISTINCT FROM nullif(ps_suppkey, 1)""",
    ),
    query(
        "date_spine",
        """SELECT day, count(*) FROM (SELECT DISTINCT o_orderdate AS day FROM orders WHERE day(o_orderdate) = 1)
        JOIN lineitem ON day BETWEEN l_shipdate AND l_receiptdate GROUP BY 1""",
    ),
    query(
        "rolling_active",
        """SELECT day, count(DISTINCT o_custkey) FROM (SELECT DISTINCT o_orderdate AS day FROM orders)
        JOIN orders ON o_orderdate > day - 7 AND o_orderdate <= day GROUP BY 1""",
    ),
    query(
        "null_safe_or",
        """SELECT count(*) FROM (SELECT nullif(o_custkey, 1) AS k FROM orders) a
        JOIN (SELECT nullif(c_custkey, 1) AS k FROM customer) b ON a.k = b.k OR (a.k IS NULL AND b.k IS NULL)""",
    ),
    query("near_join", "SELECT count(*) FROM supplier JOIN customer ON abs(s_acctbal - c_acctbal) < 0.05"),
    query(
        "funnel",
        """SELECT count(DISTINCT a.o_custkey), count(DISTINCT b.o_custkey) FROM orders a LEFT JOIN orders b
            ON a.o_custkey = b.o_custkey AND b.o_orderdate > a.o_orderdate AND b.o_orderpriority = '1-URGENT'
        WHERE a.o_orderpriority = '5-LOW'""",
    ),
    query(
        "basket_pairs",
        """SELECT a.l_shipmode, b.l_shipmode, count(*) FROM lineitem a
        JOIN lineitem b ON a.l_orderkey = b.l_orderkey AND a.l_shipmode < b.l_shipmode GROUP BY 1, 2""",
    ),
    query(
        "unused_joins",
        """SELECT l_shipmode, sum(l_quantity) FROM lineitem
        LEFT JOIN (SELECT o_orderkey, max(o_clerk) AS clerk FROM orders GROUP BY 1) ON o_orderkey = l_orderkey
        LEFT JOIN (SELECT DISTINCT p_partkey FROM part) ON p_partkey = l_partkey GROUP BY 1""",
    ),
    query(
        "top_then_detail",
        """SELECT o_orderpriority, sum(o_totalprice) FROM orders JOIN (SELECT o_clerk FROM orders GROUP BY 1
            ORDER BY sum(o_totalprice) DESC LIMIT 10) USING (o_clerk) GROUP BY 1""",
    ),
    query("last_page", "SELECT * FROM orders ORDER BY o_totalprice, o_orderkey LIMIT 20 OFFSET 100000"),
)

STEPS = (*SUBQUERIES, *GENERATED, *TEXT, *WINDOWS, *AGGREGATES, *JOINS)


def queries(engine: str) -> list[tuple[str, list[str], str, list[str]]]:
    """As suites.queries, in the engine's dialect."""
    return [(step.name, [], statement(step, engine == "duckdb", None), []) for step in STEPS]
