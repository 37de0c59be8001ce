#!/usr/bin/env python3
"""Plans on several executors: each mechanism shows in the final plan or its counts, and the rows are DuckDB's."""

import re
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path

from peers import BUILD, need, sample

(duckdb,) = need("plans on a cluster", "duckdb")
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "contrib/demo"))
from cluster import Cluster

EXECUTORS = 4
END = "-- end --"
NO_BROADCAST = {"spark.sql.autoBroadcastJoinThreshold": -1}
SMALL_TASKS = {"spark.sql.files.maxPartitionBytes": "100k", "spark.sql.adaptive.coalescePartitions.minPartitionSize": 1}
TABLES = {
    "orders": "SELECT i * 2 AS id, (i * 7919) % 5000 AS customer, i % 10 AS kind FROM range(60000) t(i)",
    "items": "SELECT (i // 3)::INT AS id, (i * 104729) % 20000 AS part, i % 50 AS amount FROM range(300000) t(i)",
    "parts": "SELECT i AS part, 'part ' || i AS name, i % 100 AS size FROM range(20000) t(i) ORDER BY hash(i)",
    "skewed": "SELECT CASE WHEN hash(i) % 2 = 0 THEN 7 ELSE i % 20000 END AS part, i AS n FROM range(400000) t(i)",
    "sparse": "SELECT CASE WHEN i % 1000 > 0 THEN i END AS id FROM range(100000) t(i)",
    "words": "SELECT CASE WHEN i % 97 > 0 THEN 'w' || (hash(i) % 50000) END AS word, i FROM range(200000) t(i)",
}
# In several files. Half of the rows have one `site`, which no statistic shows, and most have no `campaign`.
VISITS = """SELECT i % 3 AS file, CASE WHEN i % 101 > 0 THEN 'p' || hash(i) % 2000 END AS page,
    CASE WHEN hash(i, 1) % 2 = 0 THEN 7 ELSE hash(i, 2) % 2000 END::INT AS site,
    CASE WHEN hash(i, 3) % 5 = 0 THEN hash(i, 4) % 2000 END::INT AS campaign, (hash(i, 5) % 3)::INT AS device,
    CASE WHEN i % 89 > 0 THEN hash(i, 6) % 20000 END::INT AS part FROM range(150000) t(i)"""


class Engine:
    def __init__(self, directory, cluster):
        self.directory = directory
        self.cluster = cluster
        self.duck = duckdb.connect(config={"threads": 1})
        self.views = []
        for name, query in TABLES.items():
            path = directory / f"{name}.parquet"
            self.duck.execute(f"CREATE TABLE {name} AS {query}")
            self.duck.execute(f"COPY {name} TO '{path}' (ROW_GROUP_SIZE 4096)")
            self.views.append(f"CREATE TEMP VIEW {name} USING parquet OPTIONS (path '{path}')")
        self.duck.execute(f"CREATE TABLE visits AS {VISITS}")
        self.duck.execute(f"COPY visits TO '{directory}/visits' (FORMAT parquet, PARTITION_BY file)")
        self.views.append(f"CREATE TEMP VIEW visits USING parquet OPTIONS (path '{directory}/visits')")

    def run(self, statements, settings, memory="256m"):
        command = ["sql", "-S", "--master", self.cluster.url, "--executor-memory", memory, "-f", "-"]
        for key, value in {**SMALL_TASKS, **settings}.items():
            command += ["--conf", f"{key}={value}"]
        script = "".join(f"{s};\n" for s in self.views) + "".join(f"{s};\nSELECT '{END}';\n" for s in statements)
        done = self.cluster.run(*command, input=script, capture_output=True, text=True, cwd=self.directory)
        assert done.returncode == 0, done.stderr
        return done.stdout.split(END + "\n")[:-1]

    def expected(self, query):
        rows = self.duck.execute(query).fetchall()
        return ["\t".join("NULL" if value is None else str(value) for value in row) for row in rows]

    def check(self, queries, settings, afterwards=(), **options):
        """Returns what the statements `afterwards` print."""
        printed = self.run([*queries, *afterwards], settings, **options)
        for query, rows in zip(queries, printed[: len(queries)], strict=True):
            order = list if re.search(r"ORDER BY [^()]*$", query) else sorted
            assert order(rows.splitlines()) == order(self.expected(query)), f"{query}: {rows[:300]}"
        return printed[len(queries) :]

    def plans(self, *queries, settings=None, **options):
        """Checks the rows of each query, and returns the final plans."""
        return self.check(queries, settings or {}, [f"EXPLAIN ANALYZE {q}" for q in queries], **options)

    def plan(self, query, settings=None, **options):
        return self.plans(query, settings=settings, **options)[0]


def figure(plan, line, name):
    """A count on the first line that matches."""
    found = re.search(rf"{line}[^\n]*?\b{name}: (\d+)", plan)
    assert found, f"no {name} at {line}:\n{plan}"
    return int(found[1])


def sorted_files_meet_without_a_shuffle(e):
    joined = "SELECT count(*), count(o.id), count(i.id), sum(amount), sum(kind) FROM orders o {} JOIN items i ON {}"
    queries = [joined.format(kind, "o.id = i.id") for kind in ("INNER", "LEFT", "RIGHT", "FULL")]
    queries += [
        "SELECT count(*) FROM orders o WHERE NOT EXISTS (SELECT 1 FROM items i WHERE i.id = o.id AND amount > 40)",
        "SELECT count(*), max(s) FROM (SELECT id, sum(amount) s FROM items GROUP BY id)",
        "SELECT sum(r) FROM (SELECT rank() OVER (PARTITION BY id ORDER BY amount) r FROM items)",
    ]
    for plan in e.plans(*queries, settings=NO_BROADCAST):
        assert "KeyRanges: id" in plan and "hashpartitioning" not in plan, plan
        assert figure(plan, "Exchange", "tasks") >= EXECUTORS, plan


def buckets_meet_without_a_shuffle(e):
    def bucketed(name, query, count=8, location=""):
        return f"CREATE TABLE {name} USING parquet CLUSTERED BY (k) INTO {count} BUCKETS {location} AS {query}"

    left = "SELECT word AS k, i FROM words"
    right = "SELECT 'w' || part AS k, size FROM parts"
    join = "SELECT count(*), count(a.k), count(b.k), sum(i + size) FROM {} a FULL JOIN {} b ON a.k = b.k"
    group = "SELECT count(*), max(c) FROM (SELECT k, count(*) c FROM {} GROUP BY k)"
    tables = [bucketed("l", left), bucketed("r", right), bucketed("fewer", right, 4)]
    tables += [bucketed("outside", right, location=f"LOCATION 'file:{e.directory}/outside'"), f"INSERT INTO l {left}"]
    tables += [
        bucketed("ints", "SELECT int(n) k, n i FROM skewed"),
        bucketed("longs", "SELECT part k, size FROM parts"),
    ]
    left = f"({left} UNION ALL {left})"
    joined = e.expected(join.format(left, f"({right})"))
    cases = (
        (join.format("l", "r"), True, joined),
        (group.format("l"), True, e.expected(group.format(left))),
        (join.format("l", "fewer"), False, joined),
        (join.format("l", "outside"), False, joined),
        (join.format("ints", "longs"), False, ["400000\t400000\t20000\t200980000"]),
    )
    statements = [s for query, _, _ in cases for s in (query, f"EXPLAIN {query}")]
    printed = e.run(tables + statements, {"spark.sql.files.maxPartitionBytes": "1m"})[len(tables) :]
    for (query, is_local, expected), rows, plan in zip(cases, printed[::2], printed[1::2], strict=True):
        assert rows.splitlines() == expected, f"{query}: {rows}"
        assert ("KeyRanges: k" in plan) == is_local == ("hashpartitioning" not in plan), plan


def key_ranges_that_share_a_task_read_each_row_once(e):
    query = "SELECT /*+ COALESCE(2) */ o.id, amount FROM orders o JOIN items i ON o.id = i.id"
    plan = e.plan(query)
    assert "KeyRanges" in plan and figure(plan, "ResultStage", "tasks") == 2, plan


def null_keys_and_unsorted_files_are_shuffled(e):
    extended = "SELECT o.id, count(*) FROM items i LEFT JOIN orders o ON o.id = i.id GROUP BY o.id"
    nulls = "SELECT id, count(*) FROM sparse GROUP BY id"
    for plan in e.plans(extended, nulls, "SELECT part, count(*) FROM items GROUP BY part"):
        assert "hashpartitioning" in plan, plan


def an_input_that_turns_out_small_is_broadcast(e):
    query = "SELECT sum(n + size) FROM skewed JOIN parts USING (part) WHERE name NOT LIKE '%a%' OR size = 3"
    settings = {"spark.sql.autoBroadcastJoinThreshold": "20k"}
    assert e.run([f"EXPLAIN {query}"], settings)[0].count("hashpartitioning") == 2
    plan = e.plan(query, settings)
    assert "isFinalPlan=true" in plan and "read as a broadcast" in plan and plan.count("hashpartitioning") == 1, plan
    plan = e.plan(query, {**settings, "spark.sql.adaptive.enabled": "false"})
    assert "isFinalPlan" not in plan and "read as a broadcast" not in plan, plan


def an_input_that_turns_out_large_is_shuffled(e):
    query = "SELECT count(*), sum(n) FROM skewed JOIN parts USING (part) WHERE name LIKE '%a%' AND name LIKE '%r%'"
    settings = {"spark.sql.autoBroadcastJoinThreshold": "20k"}
    assert "hashpartitioning" not in e.run([f"EXPLAIN {query}"], settings)[0]
    assert "read as a shuffle" in e.plan(query, settings)


def runtime_filters_cross_stages(e):
    grouped = "(SELECT part, max(amount) m FROM items GROUP BY part)"
    queries = (
        "SELECT count(*), sum(amount) FROM items JOIN parts USING (part) WHERE size = 3",
        f"SELECT name, m FROM {grouped} JOIN parts USING (part) WHERE size = 3",
    )
    for plan in e.plans(*queries, settings=NO_BROADCAST):
        assert figure(plan, "RuntimeFilter", "rows") == 3000, plan
    off = {**NO_BROADCAST, "spark.sql.optimizer.runtime.bloomFilter.enabled": "false"}
    assert "RuntimeFilter" not in e.plan(queries[0], off)
    outer = "SELECT count(*), count(name) FROM items LEFT JOIN (SELECT * FROM parts WHERE size = 3) USING (part)"
    assert "RuntimeFilter" not in e.plan(outer, NO_BROADCAST)


def a_runtime_filter_takes_millions_of_scattered_keys(e):
    keys, rows = 2_200_000, 5_000_000
    for name, count in (("many_keys", keys), ("many_rows", rows)):
        path = e.directory / f"{name}.parquet"
        e.duck.execute(f"COPY (SELECT i * 1000 AS id FROM range({count}) t(i)) TO '{path}' (PARQUET_VERSION v2)")
    join = "parquet.`many_rows.parquet` a JOIN parquet.`many_keys.parquet` b ON a.id = b.id"
    settings = {**NO_BROADCAST, "spark.sql.files.maxPartitionBytes": "128m"}
    (plan,) = e.run([f"EXPLAIN ANALYZE SELECT count(*) FROM {join}"], settings)
    assert keys <= figure(plan, "RuntimeFilter", "rows") < 1.05 * keys, plan


def a_skewed_partition_is_divided(e):
    query = "SELECT count(*), sum(n), max(name) FROM skewed {} JOIN parts USING (part)"
    for plan in e.plans(query.format("INNER"), query.format("LEFT"), settings=NO_BROADCAST):
        assert figure(plan, "Exchange SinglePartition", "of skewed partitions") >= 2, plan
    by_key = "SELECT part, count(*) FROM skewed JOIN parts USING (part) GROUP BY part, size + n * 0"
    for plan in e.plans(query.format("FULL"), by_key, settings=NO_BROADCAST):
        assert "skewed partitions" not in plan, plan
    for setting in ({"skewJoin.enabled": "false"}, {"skewJoin.skewedPartitionThresholdInBytes": "256m"}):
        settings = {f"spark.sql.adaptive.{key}": value for key, value in setting.items()}
        assert "skewed partitions" not in e.plan(query.format("INNER"), {**NO_BROADCAST, **settings})


def skew_is_divided_on_either_side_and_below_a_union(e):
    few = "(SELECT * FROM skewed WHERE n < 100000)"
    nulls = "(SELECT nullif(part, 7) AS part, n FROM skewed WHERE n < 100000)"
    pairs = "SELECT n + size AS x FROM skewed JOIN parts USING (part)"
    full = "SELECT coalesce(amount, size) FROM items FULL JOIN parts USING (part)"  # shares the shuffle of parts
    queries = (
        f"SELECT /*+ SHUFFLE_HASH(s) */ count(*), sum(n), max(name) FROM {few} s JOIN parts USING (part)",
        f"SELECT /*+ SHUFFLE_HASH(s) */ count(*), sum(n), count(name) FROM {nulls} s LEFT JOIN parts USING (part)",
        f"SELECT /*+ SHUFFLE_HASH(s) */ count(*), sum(n) FROM {nulls} s ANTI JOIN parts USING (part)",
        f"SELECT count(*), sum(x) FROM ({pairs} UNION ALL SELECT i FROM words UNION ALL {full} UNION ALL {pairs})",
    )
    settings = {**NO_BROADCAST, "spark.sql.adaptive.advisoryPartitionSizeInBytes": "100k"}
    settings["spark.sql.optimizer.excludedRules"] = "ReuseSubplans"  # both copies of the join stay below the union
    for plan in e.plans(*queries, settings=settings):
        assert figure(plan, "Exchange SinglePartition", "of skewed partitions") >= 2, plan
    unpreserved = f"SELECT count(*), sum(n) FROM parts LEFT JOIN {few} s USING (part)"
    assert "skewed partitions" not in e.plan(unpreserved, settings)


def a_rebalancing_divides_a_frequent_key(e):
    query = "SELECT count(*), sum(n) FROM (SELECT /*+ {} */ part, n FROM skewed)"
    hints = ("REBALANCE(part)", "REBALANCE(3, part)", "REPARTITION(part)")
    small = {"spark.sql.adaptive.advisoryPartitionSizeInBytes": "100k"}
    free, bounded, together = e.plans(*map(query.format, hints), settings=small)
    assert figure(free, "Exchange SinglePartition", "of skewed partitions") >= EXECUTORS, free
    assert figure(bounded, "Exchange SinglePartition", "tasks") <= 3, bounded
    assert "skewed partitions" not in together, together
    off = {**small, "spark.sql.adaptive.optimizeSkewsInRebalancePartitions.enabled": "false"}
    assert "skewed partitions" not in e.plan(query.format(hints[0]), off)


def iceberg_divides_a_large_partition(e):
    def files(name, count):
        rows = f"SELECT 1 p, n FROM skewed WHERE n < {count}"
        return [
            f"CREATE TABLE lake.db.{name} USING iceberg PARTITIONED BY (p) AS {rows}",
            f"SELECT count(*) > 1, sum(record_count) FROM lake.db.{name}.files",
        ]

    settings = {
        "spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog",
        "spark.sql.catalog.lake.type": "hadoop",
        "spark.sql.catalog.lake.warehouse": e.directory / "lake",
        "spark.sql.adaptive.advisoryPartitionSizeInBytes": "200k",
    }
    printed = e.run(files("large", 400000) + files("little", 20000), settings)
    assert printed[1::2] == ["true\t400000\n", "false\t20000\n"], printed


def joins_without_keys_divide_the_larger_input(e):
    """Half of the bands match nothing, each is there twice, and some bounds are null."""
    bands = "(SELECT nullif(part % 20, 3) * 10000 AS low, part % 20 * 10000 + 99 AS high FROM parts WHERE part < 40) b"
    constants = "(VALUES (5, 9), (5, 9), (-2, -1)) b(low, high)"
    on = "id BETWEEN low AND high"
    totals = "count(*), count(low), sum(high), count(id), sum(id)"
    queries = [f"SELECT {totals} FROM {bands} {kind} JOIN sparse ON {on}" for kind in ("LEFT", "FULL")]
    queries += [f"SELECT low, high FROM {bands} {kind} JOIN sparse ON {on}" for kind in ("SEMI", "ANTI")]
    queries += [
        f"SELECT low, count(id) FROM sparse RIGHT JOIN {constants} ON {on} GROUP BY low",
        f"SELECT {totals} FROM (SELECT * FROM {bands} WHERE high % 100 = 1) FULL JOIN sparse ON {on}",
    ]
    for plan in e.plans(*queries):
        assert figure(plan, r"hashpartitioning\(\[matched_id", "tasks") > 1, plan
    random = (
        "(SELECT id FROM sparse WHERE rand() < 0.01)"  # a band is either matched or padded, whichever rows these are
    )
    each = f"SELECT count(*) n, count(id) m FROM {bands} LEFT JOIN {random} ON {on} GROUP BY high"
    assert e.run([f"SELECT count(*), every(n = m OR n = 2 AND m = 0) FROM ({each})"], {}) == ["20\ttrue\n"]


def a_preserved_input_that_turns_out_large_is_not_broadcast(e):
    many = "(SELECT i FROM words WHERE word LIKE 'w%' AND word LIKE '%w%' AND length(word) > 1 AND sign(i + 1) = 1)"
    query = f"SELECT count(*), count(id) FROM {many} LEFT JOIN orders ON i BETWEEN id AND id + kind % 2"
    assert "matched_id" in e.run([f"EXPLAIN {query}"], {})[0]
    plan = e.plan(query)
    assert "matched_id" not in plan and figure(plan, "Exchange SinglePartition", "tasks") > 1, plan


def hashed_by(plan):
    """The keys of each shuffle, from the last to the first."""
    return re.findall(r"hashpartitioning\(\[(.*?)\]", plan)


def two_aggregates_share_a_shuffle(e):
    distinct = "SELECT page, count(DISTINCT part), count(*), sum(site) FROM visits GROUP BY page"
    nested = "SELECT p, max(n) FROM (SELECT page p, count(*) n FROM visits GROUP BY part, page) GROUP BY p"
    joined = "SELECT size, page, count(DISTINCT site) FROM visits LEFT JOIN parts USING (part) GROUP BY size, page"
    for plan, keys in zip(e.plans(distinct, nested, joined), ("page", "page", "size, page"), strict=True):
        assert hashed_by(plan) == [keys] and "partial" not in plan, plan
    for setting in ({"optimizer.excludedRules": "SharedShuffles"}, {"adaptive.enabled": "false"}):
        plan = e.plan(distinct, {f"spark.sql.{key}": value for key, value in setting.items()})
        assert hashed_by(plan) == ["page", "page, part"], plan
    for key in ("device", "campaign", "site % 1000"):  # few groups, a large one, an unknown number
        plan = e.plan(f"SELECT {key}, count(DISTINCT part) FROM visits GROUP BY 1")
        assert hashed_by(plan)[-1].endswith(", part"), plan


def a_skewed_shared_shuffle_is_divided(e):
    query = "SELECT site, count(DISTINCT part) n, count(*), max(page) FROM visits GROUP BY site"
    assert hashed_by(e.run([f"EXPLAIN {query}"], {})[0]) == ["site"]
    plan = e.plan(query)
    assert hashed_by(plan) == ["site", "site, part", "site"], plan
    assert figure(plan, r"hashpartitioning\(\[site, part", "of skewed partitions") >= 2, plan
    join = "SELECT count(*), sum(n), sum(size) FROM ({}) v {} JOIN parts ON v.{} = parts.part"
    even = "SELECT part, count(DISTINCT page) n FROM visits GROUP BY part"
    joins = [join.format(q, kind, key) for q, key in ((query, "site"), (even, "part")) for kind in ("INNER", "FULL")]
    e.check(joins, NO_BROADCAST)


def repeated_strings_survive_a_shuffle(e):
    texts = {  # blocks with a dictionary, and without
        "few": "CASE WHEN n % 7 > 0 THEN repeat('é', (n % 40)::INT) END",
        "prefixed": "'a long common prefix ' || n % 100",
        "mixed": "CASE WHEN n < 200000 THEN 'same' ELSE 'n' || n END",
        "absent": "CASE WHEN n < 0 THEN 'x' END",
    }
    rows = f"SELECT n, {', '.join(f'{text} AS {name}' for name, text in texts.items())} FROM skewed"
    ranked = f"SELECT *, row_number() OVER (PARTITION BY n % 5 ORDER BY n) r FROM ({rows})"
    queries = [f"SELECT {c}, sum(r) FROM ({ranked}) WHERE r % 3 = 0 GROUP BY {c}" for c in texts]
    e.check(queries, {"spark.sql.files.maxPartitionBytes": "1m"})


def a_union_of_scans_is_not_shuffled(e):
    plan = e.plan("SELECT id FROM orders UNION ALL SELECT n FROM skewed WHERE part = 9 UNION ALL SELECT id FROM orders")
    assert "Exchange" not in plan and figure(plan, "ResultStage", "tasks") > 1, plan
    in_order = "SELECT i FROM words WHERE i < 5000 UNION ALL SELECT id FROM orders"
    assert e.run([in_order], {})[0].splitlines() == e.expected(in_order)
    e.plan(
        "SELECT count(*), sum(x) FROM (SELECT 1 x UNION ALL SELECT sum(amount) FROM items GROUP BY id UNION ALL "
        "SELECT count(*) FROM items GROUP BY part UNION ALL SELECT max(i) FROM words UNION ALL SELECT n FROM skewed "
        "UNION ALL SELECT amount FROM orders JOIN items USING (id))"
    )


def equal_subplans_share_an_exchange(e):
    plan = e.plan("SELECT count(*) FROM parts a JOIN parts b USING (name)", NO_BROADCAST)
    assert "ReusedExchange" in plan, plan


def sorts_are_divided_by_a_sample(e):
    keys = ("word NULLS FIRST, i", "word DESC NULLS LAST, i DESC", "-i * 0.5", "(i % 3, i)")
    for plan in e.plans(*(f"SELECT word, i FROM words ORDER BY {key}" for key in keys)):
        assert "rangepartitioning" in plan and figure(plan, "AdaptiveSparkPlan", "tasks") >= EXECUTORS, plan
    mixed = "SELECT if(i % 2 = 0, upper(word), word) COLLATE UTF8_LCASE AS w FROM words WHERE i % 97 > 0 ORDER BY w"
    printed = e.run([mixed], {})[0].lower().splitlines()
    assert printed == e.expected("SELECT word FROM words WHERE i % 97 > 0 ORDER BY word")


def settings_size_the_tasks(e):
    def tasks(**settings):
        named = {f"spark.sql.{key.replace('_', '.')}": value for key, value in settings.items()}
        return figure(e.plan("SELECT word, count(*) FROM words GROUP BY word", named), "", "tasks")

    assert tasks(shuffle_partitions=500) == EXECUTORS
    assert tasks(adaptive_coalescePartitions_parallelismFirst="false") == 1
    assert tasks(adaptive_coalescePartitions_initialPartitionNum=3) == 3
    assert tasks(adaptive_advisoryPartitionSizeInBytes="32k") > 4 * EXECUTORS
    plan = e.plan("SELECT word, count(*) FROM words GROUP BY word", {"spark.sql.shuffle.partitions": 500})
    assert "hashpartitioning([word], 500)" in plan, plan
    assert tasks(shuffle_partitions=13, adaptive_coalescePartitions_enabled="false") == 13


def a_broadcast_that_does_not_fit_still_joins(e):
    wide = "(SELECT i, repeat(word, 60) AS text FROM words) w"
    query = f"SELECT /*+ BROADCAST(w) */ count(*), sum(length(text)) FROM skewed JOIN {wide} ON n = i"
    plan = e.plan(query, {"spark.sql.files.maxPartitionBytes": "1m"}, memory="64m")
    assert re.search(r"HashJoin[^\n]*spill", plan), plan


def an_adaptive_plan_writes_a_table(e):
    query = "SELECT n, name, size % 3 AS p FROM skewed JOIN parts USING (part) WHERE size < 9"
    location = e.directory / "written"
    create = f"CREATE TABLE w USING parquet PARTITIONED BY (p) LOCATION 'file:{location}' AS {query}"
    totals = "SELECT p, count(*), sum(n), max(name) FROM {} GROUP BY p ORDER BY p"
    rows = e.run([create, totals.format("w")], NO_BROADCAST)[1]
    assert rows.splitlines() == e.expected(totals.format(f"({query})")), rows


def filters_skew_and_unions_keep_their_semantics(e):
    few = "(SELECT part FROM parts WHERE size = 7)"
    joined = "SELECT n + size AS x FROM skewed JOIN parts USING (part)"
    by_part = "(SELECT part, max(amount) m FROM items GROUP BY part)"
    queries = (
        "SELECT count(*) FROM sparse WHERE id NOT IN (SELECT n FROM skewed WHERE n > 200000)",
        f"SELECT count(*) FROM {few} WHERE part NOT IN (SELECT id FROM sparse)",
        f"SELECT count(*) FROM orders o LEFT JOIN items i USING (id) JOIN {few} f ON coalesce(i.part, 7) = f.part",
        f"SELECT count(*), sum(kind) FROM orders o LEFT JOIN items i USING (id) JOIN {few} f ON i.part = f.part",
        "SELECT n, name FROM skewed JOIN parts USING (part) WHERE size = 99 AND (n = 99 OR n > 390000)",
        "SELECT count(*) FROM sparse s JOIN (SELECT nullif(part, 7) k FROM parts WHERE size = 7) "
        "ON s.id IS NOT DISTINCT FROM k",
        f"SELECT sum(r) FROM (SELECT part, rank() OVER (ORDER BY part) r FROM items) JOIN {few} USING (part)",
        f"SELECT count(*) FROM (SELECT part FROM items ORDER BY part DESC LIMIT 999) JOIN {few} USING (part)",
        f"SELECT count(*) FROM {by_part} JOIN (SELECT part FROM parts WHERE name LIKE '%none%') USING (part)",
        f"SELECT sum(a.m + b.m) FROM {by_part} a JOIN {few} f ON a.part = f.part, {by_part} b WHERE b.part = a.m",
        f"SELECT count(*), sum(x) FROM ({joined} UNION ALL {joined} WHERE size < 9 UNION ALL SELECT i FROM words)",
        f"SELECT /*+ BROADCAST(f) */ sum(m) FROM (FROM {by_part} UNION ALL SELECT 7, 1) JOIN {few} f USING (part)",
        "SELECT count(*) FROM (SELECT part FROM skewed LEFT JOIN parts USING (part) GROUP BY part, n + size)",
        "SELECT count(*), sum(n) FROM skewed s WHERE EXISTS (SELECT 1 FROM items i WHERE i.part = s.part AND id < n)",
    )
    eager = {
        "spark.sql.optimizer.runtime.bloomFilter.applicationSideScanSizeThreshold": 0,
        "spark.sql.adaptive.skewJoin.skewedPartitionThresholdInBytes": 1,
        "spark.sql.files.maxPartitionBytes": "400k",
    }
    e.check(queries, {**NO_BROADCAST, **eager})


def a_cached_join_meets_an_adaptive_one(e):
    query = "SELECT part, count(*) c FROM skewed GROUP BY part"
    total = "SELECT sum(c * m) FROM {} JOIN (SELECT part, max(amount) m FROM items GROUP BY part) USING (part)"
    both = "SELECT sum(c) FROM (SELECT c FROM {0} UNION ALL SELECT c FROM {0} UNION ALL SELECT i FROM words)"
    printed = e.run([f"CACHE TABLE kept AS {query}", total.format("kept"), both.format("kept")], NO_BROADCAST)
    assert [rows.splitlines() for rows in printed[1:]] == [e.expected(q.format(f"({query})")) for q in (total, both)]


def a_long_query_is_ready_for_more_executors(e):
    query = "SELECT count(*), sum(c * c) FROM (SELECT part, count(*) c FROM skewed GROUP BY part)"
    one = {"spark.executor.cores": 1, "spark.sql.files.maxPartitionBytes": "20k"}
    assert "Exchange" not in e.plan(query, {**one, "spark.executor.instances": 1})
    assert "Exchange" not in e.plan(query, {**one, "spark.cores.max": 1})
    assert "Exchange" in e.plan(query, one, memory="2g")  # only one worker has so much
    assert "Exchange" not in e.plan(query, {**one, "spark.sql.files.maxPartitionBytes": "1m"}, memory="2g")


def transform_runs_in_every_task(e):
    query = "SELECT count(*) > 1, sum(int(n)) FROM (SELECT TRANSFORM(n) USING 'wc -l' AS n FROM skewed)"
    assert e.run([query], {}) == ["true\t400000\n"]


TESTS = (
    sorted_files_meet_without_a_shuffle,
    buckets_meet_without_a_shuffle,
    key_ranges_that_share_a_task_read_each_row_once,
    null_keys_and_unsorted_files_are_shuffled,
    an_input_that_turns_out_small_is_broadcast,
    an_input_that_turns_out_large_is_shuffled,
    runtime_filters_cross_stages,
    a_runtime_filter_takes_millions_of_scattered_keys,
    a_skewed_partition_is_divided,
    skew_is_divided_on_either_side_and_below_a_union,
    a_rebalancing_divides_a_frequent_key,
    iceberg_divides_a_large_partition,
    joins_without_keys_divide_the_larger_input,
    a_preserved_input_that_turns_out_large_is_not_broadcast,
    two_aggregates_share_a_shuffle,
    a_skewed_shared_shuffle_is_divided,
    repeated_strings_survive_a_shuffle,
    a_union_of_scans_is_not_shuffled,
    equal_subplans_share_an_exchange,
    sorts_are_divided_by_a_sample,
    settings_size_the_tasks,
    a_broadcast_that_does_not_fit_still_joins,
    an_adaptive_plan_writes_a_table,
    filters_skew_and_unions_keep_their_semantics,
    a_cached_join_meets_an_adaptive_one,
    a_long_query_is_ready_for_more_executors,
    transform_runs_in_every_task,
)


def main():
    failed = False
    cluster = Cluster(BUILD.resolve() / "sparkc", workers=EXECUTORS - 1)
    try:
        cluster.memory = "2g"
        cluster.start_worker("worker-large")
        cluster.wait_for_workers(EXECUTORS)
        with tempfile.TemporaryDirectory(prefix="sc-adaptive-") as directory:
            engine = Engine(Path(directory), cluster)
            for test in sample(TESTS, 3):
                try:
                    test(engine)
                    print(f"ok {test.__name__}", flush=True)
                except (AssertionError, subprocess.SubprocessError):
                    failed = True
                    print(f"not ok {test.__name__}: {traceback.format_exc()}", flush=True)
    finally:
        cluster.stop()
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
