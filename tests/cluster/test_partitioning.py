#!/usr/bin/env python3
"""Repartitioning hints, DISTRIBUTE BY, SORT BY and join hints, in local mode and on two workers.

The files that a job writes are read back here, and partition numbers are checked with a Murmur3 of the test's own.
"""

import os
import resource
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
sys.path[:0] = [str(ROOT / "contrib/demo"), str(ROOT / "tests/support")]
from cluster import Cluster
from harness import WAIT_S, until

ROWS = 6000
ALL = list(range(ROWS))
SPILLED_ROWS = 1_500_000
failures = 0


def check(name, got, want):
    global failures
    failures += got != want
    print(f"ok {name}" if got == want else f"not ok {name}: {str(got)[:300]} instead of {str(want)[:300]}")


def partition_of(value, n):
    """Spark's partition for one BIGINT."""

    def rotate(x, bits):
        return (x << bits | x >> (32 - bits)) & 0xFFFFFFFF

    h = 42
    for word in (value & 0xFFFFFFFF, value >> 32):
        h ^= rotate(word * 0xCC9E2D51 & 0xFFFFFFFF, 15) * 0x1B873593 & 0xFFFFFFFF
        h = (rotate(h, 13) * 5 + 0xE6546B64) & 0xFFFFFFFF
    h ^= 8
    h = (h ^ h >> 16) * 0x85EBCA6B & 0xFFFFFFFF
    h = (h ^ h >> 13) * 0xC2B2AE35 & 0xFFFFFFFF
    h ^= h >> 16
    return (h - (h >> 31 << 32)) % n


def grouped(ids, key):
    groups = defaultdict(list)
    for i in ids:
        groups[key(i)].append(i)
    return [groups[k] for k in sorted(groups)]


class Engine:
    """Runs scripts in which `src` is a table of six files: ids from 0, and k = id % 7."""

    def __init__(self, name, directory, master, env=None):
        self.name, self.directory, self.master, self.env = name, Path(directory), master, env
        source = self.directory / "src"
        source.mkdir()
        for f in range(6):
            (source / f"{f}.csv").write_text("".join(f"{i},{i % 7}\n" for i in ALL[f * 1000 : (f + 1) * 1000]))
        self.prelude = f"CREATE TABLE src (id BIGINT, k BIGINT) USING csv LOCATION '{source}';"

    def start(self, script, *options):
        command = [BUILD / "sparkc", "sql", "-S", "--master", self.master, "--executor-memory", "512m", *options]
        for setting in ("spark.sql.files.maxPartitionBytes=8k", "spark.ui.enabled=false"):
            command += ["--conf", setting]
        command += ["--conf", f"spark.sql.warehouse.dir={self.directory}/warehouse", "-e", self.prelude + script]
        pipe = subprocess.PIPE
        return subprocess.Popen(command, stdout=pipe, stderr=pipe, text=True, cwd=self.directory, env=self.env)

    def run(self, script, *options):
        return self.start(script, *options).communicate(timeout=WAIT_S)

    def answers(self, queries, *options):
        """The output of each query, from one application."""
        out, err = self.run("".join(f"{q}; SELECT '====';" for q in queries), *options)
        check(f"{self.name}: {len(queries)} statements run", err, "")
        return [text.strip() for text in out.split("====\n")[:-1]]

    def create(self, table, query, clause=""):
        return f"CREATE TABLE {table} USING csv {clause} LOCATION '{self.directory}/{table}' AS {query}"

    def files(self, table, pattern="part-*"):
        """The first column of each file, in the order of their names."""
        paths = sorted((self.directory / table).glob(pattern))
        return [[int(line.split(",")[0]) for line in p.read_text().splitlines()] for p in paths]


def exact_files(e):
    by_hash = grouped(ALL, lambda i: partition_of(i % 7, 4))
    fixed = "SET spark.sql.adaptive.enabled=false; SET spark.sql.shuffle.partitions=4;"
    whole_sample = f"SET spark.sql.execution.rangeExchange.sampleSizePerPartition={ROWS};"
    cases = [
        ("", "SELECT /*+ REPARTITION(1) */ id FROM src", [ALL]),
        ("", "SELECT /*+ COALESCE(1) */ id FROM src", [ALL]),
        ("", "SELECT /*+ COALESCE(1) */ id FROM src ORDER BY id DESC", [ALL[::-1]]),
        ("", "SELECT /*+ COALESCE(2) */ id FROM src", [ALL[:3000], ALL[3000:]]),
        ("", "SELECT /*+ COALESCE(50) */ id FROM src", grouped(ALL, lambda i: i // 1000)),
        ("", "SELECT /*+ REPARTITION(4, k) */ id FROM src", by_hash),
        ("", "SELECT /*+ REPARTITION(4, k) */ id FROM src SORT BY id DESC", [ids[::-1] for ids in by_hash]),
        ("", "SELECT /*+ REPARTITION(300, id) */ id FROM src", grouped(ALL, lambda i: partition_of(i, 300))),
        (
            "",
            "SELECT /*+ COALESCE(2), REPARTITION(5, id) */ id FROM src SORT BY id",
            grouped(ALL, lambda i: partition_of(i, 5) >= 2),
        ),
        (whole_sample, "SELECT /*+ REPARTITION_BY_RANGE(3, id) */ id FROM src", grouped(ALL, lambda i: i // 2000)),
        (
            "",
            "SELECT /*+ REPARTITION_BY_RANGE(2, k) */ id FROM src SORT BY id",
            grouped(ALL, lambda i: i % 7 > 3),
        ),
        ("", "SELECT /*+ REPARTITION_BY_RANGE(id) */ id FROM src SORT BY id", [ALL]),
        ("", "SELECT id FROM src CLUSTER BY id", [ALL]),
        ("", "SELECT /*+ REBALANCE(9, k) */ id, k FROM src SORT BY id", [ALL]),
        ("", "SELECT id FROM src WHERE id < 5 UNION ALL SELECT 9 CLUSTER BY id", [[0, 1, 2, 3, 4, 9]]),
        (fixed, "SELECT id FROM src DISTRIBUTE BY k", by_hash),
        (
            "",
            "SELECT id FROM (SELECT * FROM src DISTRIBUTE BY k) WHERE id >= 0 SORT BY -id",
            [g[::-1] for g in by_hash],
        ),
        ("", "SELECT id FROM src CLUSTER BY id", grouped(ALL, lambda i: partition_of(i, 4))),
    ]
    e.answers([before + e.create(f"e{i}", query) for i, (before, query, _) in enumerate(cases)])
    for i, (_, query, want) in enumerate(cases):
        check(f"{e.name}: {query}", e.files(f"e{i}"), want)


def other_files(e):
    small = "spark.sql.adaptive.advisoryPartitionSizeInBytes=8k"
    e.answers(
        [
            e.create("even", "SELECT /*+ REPARTITION(5) */ id FROM src"),
            e.create("dirs", "SELECT id, k FROM src DISTRIBUTE BY k SORT BY id DESC", "PARTITIONED BY (k)"),
            e.create("mixed", "SELECT /*+ REPARTITION(7) */ id, k FROM src", "PARTITIONED BY (k)"),
            e.create("sorted", "SELECT id FROM src SORT BY id DESC"),
            e.create("capped", "SELECT /*+ REPARTITION(1) */ id FROM src", "OPTIONS (maxRecordsPerFile 2500)"),
            e.create("ranges", "SELECT /*+ REPARTITION_BY_RANGE(4, id) */ id FROM src SORT BY id"),
            e.create("balanced", "SELECT /*+ REBALANCE */ id FROM src"),
        ]
    )
    check(f"{e.name}: round robin is even", [len(f) for f in e.files("even")], [1200] * 5)
    check(f"{e.name}: round robin keeps every row", sorted(sum(e.files("even"), [])), ALL)
    check(f"{e.name}: one sorted file a directory", e.files("dirs", "*/part-*"), [ALL[k::7][::-1] for k in range(7)])
    check(f"{e.name}: a file for each partition and directory", len(e.files("mixed", "*/part-*")), 49)
    check(f"{e.name}: SORT BY sorts each file", [f for f in e.files("sorted") if f != sorted(f, reverse=True)], [])
    check(f"{e.name}: maxRecordsPerFile still holds", sorted(len(f) for f in e.files("capped")), [1000, 2500, 2500])
    check(f"{e.name}: sampled ranges ascend", sum(e.files("ranges"), []), ALL)
    check(f"{e.name}: and are about even", [1200 < len(f) < 1800 for f in e.files("ranges")], [True] * 4)
    check(f"{e.name}: REBALANCE merges small partitions", len(e.files("balanced")), 1)
    e.answers([e.create("sized", "SELECT id FROM src DISTRIBUTE BY k")], "--conf", small)
    keys = [{i % 7 for i in f} for f in e.files("sized")]
    check(f"{e.name}: a small advisory size gives more files", len(keys) > 1, True)
    check(f"{e.name}: and equal keys still share one", sorted(k for ks in keys for k in ks), list(range(7)))


def partition_ids(e):
    rows = "(SELECT /*+ REPARTITION(4, id) */ * FROM src)"
    groups = grouped(ALL, lambda i: partition_of(i, 4))
    collated = "(SELECT /*+ REPARTITION(9, s) */ s COLLATE UTF8_LCASE s FROM VALUES ('ab'), ('AB'), ('aB') v(s))"
    distinct = "SELECT count(DISTINCT i), count(DISTINCT r) FROM (SELECT monotonically_increasing_id() i, rand(3) r"
    both = "(SELECT id FROM src UNION ALL SELECT id FROM src)"
    cases = {
        f"{distinct} FROM {both})": f"{2 * ROWS}\t{2 * ROWS}",
        f"{distinct} FROM (SELECT id FROM {rows} UNION ALL SELECT id FROM {both}))": f"{3 * ROWS}\t{3 * ROWS}",
        f"{distinct} FROM src a FULL JOIN src b ON a.id = b.id + 100)": f"{ROWS + 100}\t{ROWS + 100}",
        "SELECT spark_partition_id() FROM (SELECT * FROM range(1) UNION ALL SELECT * FROM range(1))": "0\n1",
        "SELECT spark_partition_id() FROM range(1) UNION ALL SELECT spark_partition_id() FROM range(1)": "0\n0",
        f"SELECT spark_partition_id() p, count(*) FROM {rows} GROUP BY 1 ORDER BY 1": "\n".join(
            f"{p}\t{len(g)}" for p, g in enumerate(groups)
        ),
        f"SELECT DISTINCT count(*) OVER (PARTITION BY spark_partition_id()) c FROM {rows} ORDER BY c": "\n".join(
            map(str, sorted(map(len, groups)))
        ),
        f"SELECT sum(id) FROM {rows} WHERE spark_partition_id() = 2": str(sum(groups[2])),
        f"SELECT max(p) FROM (SELECT spark_partition_id() p FROM {rows})": "3",
        f"SELECT spark_partition_id() FROM {rows} WHERE id = 77 LIMIT 1": str(partition_of(77, 4)),
        f"SELECT count(DISTINCT i) FROM (SELECT monotonically_increasing_id() i FROM {rows})": str(ROWS),
        "SELECT count(DISTINCT i) FROM (SELECT monotonically_increasing_id() i FROM src)": str(ROWS),
        "SELECT count(DISTINCT r) FROM (SELECT rand(3) r FROM src)": str(ROWS),
        f"SELECT id FROM {rows} SORT BY id DESC LIMIT 1": str(groups[0][-1]),
        f"SELECT count(DISTINCT p) FROM (SELECT spark_partition_id() p FROM {collated})": "1",
        "SELECT count(*) FROM (SELECT /*+ REPARTITION(3, m) */ map(k, map(1, id)) m FROM src)": str(ROWS),
        "SELECT count(*) FROM (SELECT /*+ REPARTITION(3) */ * FROM src WHERE id < 0)": "0",
        "SELECT count(*) FROM (SELECT k, count(*) c FROM src GROUP BY k DISTRIBUTE BY c % 2)": "7",
        "SELECT count(*) FROM (SELECT id FROM src DISTRIBUTE BY (SELECT max(k) FROM src), rand())": str(ROWS),
    }
    for (query, want), got in zip(cases.items(), e.answers(list(cases)), strict=True):
        check(f"{e.name}: {query}", got, want)


def join_results(e):
    """Whatever a hint does to a join, the rows stay the same."""
    joins = ["JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "LEFT SEMI JOIN", "LEFT ANTI JOIN"]
    names = ["BROADCAST", "MERGE", "SHUFFLE_HASH", "SHUFFLE_REPLICATE_NL"]
    hints = [""] + [f"/*+ {name}({side}) */" for name in names for side in "ab"]
    sides = "(SELECT * FROM src WHERE id % 100 < 2) a {} (SELECT * FROM src WHERE id % 150 = 0) b ON a.id {} b.id"
    forms = [sides.format(join, comparison) for join in joins for comparison in ("=", ">")]
    out, _ = e.run("".join(f"SELECT {h} count(*), sum(a.id) FROM {f};" for f in forms for h in hints))
    lines = out.splitlines()
    check(f"{e.name}: every hinted join runs", len(lines), len(forms) * len(hints))
    check(f"{e.name}: hints do not change a join's rows", lines, [x for x in lines[:: len(hints)] for _ in hints])


def join_plans(e):
    def plan(hint, join="JOIN"):
        return f"EXPLAIN SELECT /*+ {hint} */ * FROM src a {join} (SELECT id FROM src WHERE k = 1) b ON a.id = b.id"

    def strategy(text):
        """Is there a broadcast, and is the filtered side the one that is built (the second child)?"""
        scans = [line for line in text.splitlines() if "Scan" in line]
        return "BroadcastExchange" in text, "= 1" in scans[-1]

    never = "SET spark.sql.autoBroadcastJoinThreshold=-1;"
    cases = [
        (plan("MERGE(a)"), (False, True)),
        (plan("SHUFFLE_HASH(a)"), (False, False)),
        (plan("SHUFFLE_HASH(a)", "LEFT JOIN"), (False, False)),
        (never + plan("BROADCAST(a)"), (True, False)),
        (plan("MAPJOIN(b)", "LEFT JOIN"), (True, True)),
        (plan("broadcastjoin(A)", "RIGHT JOIN"), (True, False)),
        (plan("BROADCAST(a, b)"), (True, True)),
        (plan("SHUFFLE_REPLICATE_NL(a)"), (True, False)),
    ]
    for (query, (broadcast, built)), text in zip(cases, e.answers([query for query, _ in cases]), strict=True):
        check(f"{e.name}: {query}", strategy(text), (broadcast and e.name == "cluster", built))


def diagnostics(e):
    join = "FROM src a LEFT JOIN src b ON a.id"
    cases = {
        "SELECT /*+ SPREAD(3) */ 1": "SPREAD is unknown",
        f"SELECT /*+ BROADCAST(src) */ count(*) {join} = b.id": "no such relation",
        f"SELECT /*+ BROADCAST(a) */ count(*) {join} = b.id": "cannot be broadcast",
        f"EXPLAIN SELECT /*+ MERGE(b) */ count(*) {join} < b.id": "no equality condition",
        f"SELECT /*+ MERGE(a), BROADCAST(b) */ count(*) {join} = b.id": "takes precedence",
        "SELECT /*+ BROADCAST(default.src) */ count(*) FROM src": "not part of a join",
        "SELECT 5 CLUSTER BY 2": "not a position",
        "SELECT /*+ REPARTITION(0) */ 1": "must be positive",
        "SELECT /*+ COALESCE(-2) */ 1": "must be positive",
        "SELECT /*+ REBALANCE(2000000) */ 1": "at most 1048576",
        "SELECT /*+ COALESCE(k) */ k FROM src": "_LEGACY_ERROR_TEMP_1048",
        "SELECT /*+ REPARTITION(2L) */ 1": "_LEGACY_ERROR_TEMP_1047",
        "SELECT /*+ BROADCAST(1) */ 1": "_LEGACY_ERROR_TEMP_1046",
        "SELECT /*+ REBALANCE(k) */ id FROM src": "UNRESOLVED_COLUMN",
        "SELECT /*+ REPARTITION_BY_RANGE(m) */ map(1, 2) m": "INVALID_ORDERING_TYPE",
        "SELECT k FROM src DISTRIBUTE BY missing": "UNRESOLVED_COLUMN",
        "VALUES (1) DISTRIBUTE BY missing": "UNRESOLVED_COLUMN",
        "SELECT DISTINCT k FROM src DISTRIBUTE BY id": "UNRESOLVED_COLUMN",
        "SELECT k FROM src GROUP BY k DISTRIBUTE BY count(*)": "UNSUPPORTED_EXPR_FOR_OPERATOR",
        "SELECT `range partition id`('0', id, array('a')) FROM src": "bounds of its type",
        "SELECT 1 DISTRIBUTE BY parse_json('1')": "VARIANT",
    }
    for query, words in cases.items():
        err = e.run(query)[1]
        check(f"{query} reports '{words}'", words if words in err else err, words)


def spilling(e):
    """Under a limit of 64 MiB and of 40 open files."""
    rows = f"(SELECT id, id % 1000 k, concat('a string that is stored apart ', id % 1000) s FROM range({SPILLED_ROWS}))"
    counts = "SELECT count(*), min(c), max(c) FROM (SELECT count(*) c FROM {} GROUP BY spark_partition_id())"
    hashed = f"(SELECT /*+ REPARTITION(100, k) */ * FROM {rows})"
    script = [
        f"EXPLAIN ANALYZE SELECT max(s) FROM {hashed}",
        f"SELECT count(s), count_if(p != pmod(hash(k), 100)) FROM (SELECT *, spark_partition_id() p FROM {hashed})",
        counts.format(f"(SELECT /*+ REPARTITION_BY_RANGE(8, s) */ * FROM {rows})"),
        e.create("spilled", f"SELECT /*+ REPARTITION(100) */ id, s FROM {rows}"),
    ]
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (40, limits[1]))
    try:
        plan, ids, ranges, _ = e.answers(script, "--driver-memory", "64m")
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    check("Repartition spills", any("Repartition" in line and "spill" in line for line in plan.splitlines()), True)
    check("spilled rows are in their partitions", ids, f"{SPILLED_ROWS}\t0")
    count, least, most = map(int, ranges.split())
    check("spilled ranges are about even", (count, most < 1.5 * least), (8, True))
    files = e.files("spilled")
    check("spilled partitions are files", (len(files), sum(map(sum, files))), (100, sum(range(SPILLED_ROWS))))


def determinacy(e):
    cases = {
        "SELECT /*+ REPARTITION(3, k) */ * FROM src": False,
        "SELECT sum(r) FROM (SELECT rank() OVER (PARTITION BY k ORDER BY id) r FROM src)": False,
        "SELECT sum(r) FROM (SELECT row_number() OVER (PARTITION BY k ORDER BY id) r FROM src)": True,
        "SELECT /*+ REPARTITION_BY_RANGE(3, k) */ * FROM src": False,
        "SELECT * FROM src DISTRIBUTE BY rand()": False,
        "SELECT /*+ REPARTITION(3) */ * FROM src": False,
        "SELECT k, first(id), collect_list(id) FROM src GROUP BY k": False,
        "SELECT /*+ REPARTITION(3) */ k, count(*) FROM src GROUP BY k": True,
        "SELECT /*+ REPARTITION(3, k) */ k, aes_encrypt(string(id), '0123456789abcdef') FROM src": True,
        "SELECT count(*) FROM src GROUP BY ROLLUP (k, aes_encrypt(string(id), '0123456789abcdef'))": True,
        "SELECT id FROM src ORDER BY rand() LIMIT 3": False,
        "SELECT sum(id) OVER (PARTITION BY aes_encrypt(string(id), '0123456789abcdef')) FROM src": True,
    }
    for (query, want), text in zip(cases.items(), e.answers([f"EXPLAIN {query}" for query in cases]), strict=True):
        check(f"{'in' * want}determinate: {query}", "indeterminate" in text, want)


def write_with_loss(e, table, query, lose):
    """Half of the shuffle output is lost once the first files are being written. Returns the files."""
    job = e.start(e.create(table, query), "--conf", "spark.sql.adaptive.advisoryPartitionSizeInBytes=64k")

    def writing():
        return any(names for _, _, names in os.walk(e.directory / table)) or job.poll() is not None

    until("the first file", writing, 0.002)
    lose()
    job.communicate(timeout=WAIT_S)
    check(f"the job that writes {table} survives the loss of a worker", job.returncode, 0)
    return e.files(table)


def retry_ranges(e, cluster):
    rows = 2_200_000
    query = f"SELECT /*+ REPARTITION_BY_RANGE(40, s) */ id, string(10000000 + id) s FROM range({rows})"
    files = write_with_loss(e, "retried_ranges", query, cluster.processes["worker-2"].kill)
    ids = [i for f in files for i in sorted(f)]
    check("ranges ascend and have every row once after it", (len(files), ids == list(range(rows))), (40, True))


def retry(e, cluster):
    rows = 2_200_000
    query = f"SELECT id FROM range({rows}) DISTRIBUTE BY aes_encrypt('x', '0123456789abcdef')"
    ids = [i for f in write_with_loss(e, "retried", query, cluster.processes["worker-2"].kill) for i in f]
    check(
        "a partitioning that differs in each run has every row once after it", (len(ids), len(set(ids))), (rows, rows)
    )


def main():
    everywhere = (exact_files, other_files, partition_ids, join_results, join_plans)
    with tempfile.TemporaryDirectory(prefix="sc-partitioning-") as directory:
        e = Engine("local", directory, "local[3]")
        for test in (*everywhere, diagnostics, spilling):
            test(e)
    for tests, last in (((*everywhere, determinacy), retry), ((), retry_ranges)):  # `last` kills a worker
        cluster = Cluster(BUILD / "sparkc", workers=2)
        try:
            with tempfile.TemporaryDirectory(prefix="sc-partitioning-") as directory:
                e = Engine("cluster", directory, cluster.url, cluster.env)
                for test in tests:
                    test(e)
                last(e, cluster)
        finally:
            cluster.stop()
    return int(failures > 0)


sys.exit(main())
