#!/usr/bin/env python3
"""Random queries over random tables: sparkc under random settings answers as DuckDB does.

A round has tables of its own and one sparkc process for many queries. A query whose answers differ is made as small as it still differs, and printed.
Every third seed runs on a cluster of two workers, where plans have more stages. SC_SEED: the first round's seed (what differs names its own); SC_SECONDS: how
long to go on, instead of a fixed number of rounds; SC_CLUSTER=1: every seed runs on the cluster."""
import datetime, decimal, itertools, math, os, random, re, subprocess, sys, tempfile, threading, time
from pathlib import Path

from peers import BUILD, WAIT_S, need, sample

duckdb, _ = need("random queries", "duckdb", "pyarrow")

import random_data  # noqa: E402
from random_sql import Sql  # noqa: E402
from random_tree import DUCK, SPARK, minimise, size  # noqa: E402

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "contrib/demo"))
from cluster import Cluster  # noqa: E402

SEED, SECONDS = int(os.environ.get("SC_SEED", 2)), os.environ.get("SC_SECONDS")
ROUNDS, PER_ROUND, MOST_ROWS = 6, 60, 20000
RULES = sorted(set(re.findall(r'^SC_RULE\("(\w+)", \w+, OPTIONAL', (ROOT / "roles/driver/compiler/optimizer/rules.def").read_text(), re.M)))
RULES += re.findall(r'^SC_OPTIMIZATION\(\w+, "(\w+)"', (ROOT / "roles/common/plan/optimizations.def").read_text(), re.M)
MARK = "-- query "


def cell(v):
    """A value as `sparkc sql` prints it; numbers that stand alone stay numbers."""
    if v is None: return "NULL"
    if isinstance(v, (bool, list, dict)): return nested(v)
    if isinstance(v, datetime.datetime): return re.sub(r"(\.\d*?)0+$", r"\1", v.isoformat(" "))
    return v if isinstance(v, (int, float, decimal.Decimal)) else str(v)


def nested(v):
    if v is None: return "null"
    if isinstance(v, bool): return str(v).lower()
    if isinstance(v, str): return f'"{v}"'
    if isinstance(v, list): return f"[{','.join(map(nested, v))}]"
    if isinstance(v, dict): return "{" + ",".join(f'"{k}":{nested(x)}' for k, x in v.items()) + "}"
    return str(v)


def number(text, like):
    """A printed cell as a number where DuckDB has one."""
    if not isinstance(like, (int, float, decimal.Decimal)): return text
    try:
        return float(text) if isinstance(like, float) or "E" in text or text in ("NaN", "Infinity", "-Infinity") else decimal.Decimal(text)
    except (ValueError, decimal.InvalidOperation):
        return text


def place(row):
    """Where a row stands among others: numbers by their first digits, so that neighbours stay neighbours."""
    return [(0, c) if isinstance(c, str) else (2, 0) if math.isnan(c) else (1, float(f"{float(c):.9g}")) for c in row]


def equal(a, b):
    if isinstance(a, str) or isinstance(b, str): return a == b
    if isinstance(b, float) or isinstance(a, float): return math.isclose(a, b, rel_tol=1e-9, abs_tol=1e-9) or (math.isnan(a) and math.isnan(b))
    return a == b


def difference(printed, theirs, ordered):
    """None when sparkc's lines are DuckDB's rows, else what is first amiss."""
    if len(printed) != len(theirs): return f"{len(printed)} rows, not {len(theirs)}"
    theirs = [[cell(v) for v in row] for row in theirs]
    likes = [next((c for c in column if c != "NULL"), "") for column in zip(*theirs)]
    ours = [[number(c, like) for c, like in zip(line.split("\t"), likes)] for line in printed]
    if not ordered: ours, theirs = sorted(ours, key=place), sorted(theirs, key=place)
    for a, b in zip(ours, theirs):
        if len(a) != len(b) or not all(map(equal, a, b)): return f"a row {shown(a)}, not {shown(b)}"
    return None


def shown(row):
    return "[" + ", ".join(str(c)[:60] for c in row) + "]"


class Round:
    """Tables, a session's options, and queries under settings of their own."""

    def __init__(self, seed, folder, cluster):
        self.rng, self.folder = random.Random(seed), folder
        self.big = self.rng.random() < 0.15
        sizes = [(0, 1, 7), (20, 60), (300, 1000), (30000, 60000) if self.big else (300, 3000, 9000)]
        self.tables = {f"t{i}": self.rng.choice(s) for i, s in enumerate(sizes)}
        self.duck = duckdb.connect(config={"threads": 1, "memory_limit": "2GB"})
        self.views = "SET spark.sql.session.timeZone = UTC;\n"
        for name, rows in self.tables.items():
            random_data.write(self.rng, folder / name, rows)
            self.duck.execute(f"CREATE TABLE {name} AS FROM read_parquet('{folder}/{name}/*.parquet')")
            self.views += f"CREATE TEMPORARY VIEW {name} USING parquet OPTIONS (path '{folder}/{name}');\n"
        memory = self.rng.choice(["16m", "64m", "1g"])
        self.env = dict(cluster.env if cluster else os.environ, MALLOC_PERTURB_=str(self.rng.randrange(1, 256)))  # who reads memory that is free, or not yet written, shall notice
        self.options = ["--master", cluster.url, "--executor-memory", self.rng.choice(["64m", "256m"])] if cluster else ["--master", f"local[{self.rng.randrange(1, 5)}]", "--driver-memory", memory]

    def settings(self):
        """Those of one query: they change how it runs, never what it answers."""
        r = self.rng
        return [f"SET {k} = {v};\n" for k, v in {
            "spark.sparkc.batchSize": r.choice([1, 2, 7, 64, 1000, 2048, 8192]), "spark.sql.shuffle.partitions": r.choice([r.randrange(1, 8), 40] * 4 + [300]),
            "spark.sql.adaptive.enabled": r.choice(["true"] * 4 + ["false"]), "spark.sql.adaptive.autoBroadcastJoinThreshold": r.choice(["-1", "1k", "10m"]),
            "spark.sql.adaptive.skewJoin.skewedPartitionThresholdInBytes": r.choice(["1", "256m"]), "spark.sql.adaptive.skewJoin.skewedPartitionFactor": r.choice([1.5, 5]),
            "spark.sql.optimizer.runtime.bloomFilter.applicationSideScanSizeThreshold": r.choice(["0", "0", "10g"]),
            "spark.sql.adaptive.coalescePartitions.minPartitionSize": r.choice(["1", "1m"]), "spark.sql.adaptive.advisoryPartitionSizeInBytes": r.choice(["4k", "64m"]),
            "spark.sql.autoBroadcastJoinThreshold": r.choice(["-1", "10k", "10m"]), "spark.sql.files.maxPartitionBytes": r.choice(["4k", "128m"]),
            "spark.sparkc.testing.distributionSeed": r.choice([0, r.randrange(1, 1000)]),
            "spark.sql.optimizer.excludedRules": ",".join(r.sample(RULES, r.choice([0, 0, 0, 1, 2, 5, len(RULES)])))}.items()]

    def ask_duck(self, query):
        """DuckDB's rows; None when it has none to compare: an error, too many or too late."""
        late = threading.Timer(2, self.duck.interrupt)
        late.start()
        try:
            rows = self.duck.execute(query.text(DUCK)).fetchmany(MOST_ROWS + 1)
            return rows if len(rows) <= MOST_ROWS else None
        except duckdb.Error as e:
            if os.environ.get("SC_SHOW"): print(f"duckdb: {str(e).splitlines()[0][:200]}\n  {query.text(DUCK)[:1500]}")
            return None
        finally:
            late.cancel()

    def ask_sparkc(self, queries):
        """The printed lines of each query up to the first that fails, and how that failed."""
        text = self.views + "".join(f"{''.join(settings)}SELECT '{MARK}';\n{query.text(SPARK)};\nSELECT '{MARK}';\n" for query, settings in queries)
        command = [BUILD / "sparkc", "sql", "-S", *self.options, "-f", "-"]
        try:
            p = subprocess.run(command, input=text, capture_output=True, text=True, timeout=WAIT_S, cwd=self.folder, env=self.env)
            out, why = p.stdout, p.returncode and f"exit {p.returncode}: {p.stderr.strip()[:300]}"
        except subprocess.TimeoutExpired as e:
            out, why = (e.stdout or b"").decode(), f"no answer within {WAIT_S} s"
        return [a.split("\n")[:-1] for a in out.split(MARK + "\n")[1::2]], why  # every other part is what SET prints

    def wrong(self, query, settings):
        """What is wrong with sparkc's answer to one query, or None."""
        theirs = self.ask_duck(query)
        if theirs is None: return None
        answers, why = self.ask_sparkc([(query, settings)])
        return why or difference(answers[0], theirs, is_ordered(query))

    def run(self, queries):
        """How many of these (query, settings) could be compared, and those that differ: (query, settings, why)."""
        known = [(q, s, rows) for q, s in queries if (rows := self.ask_duck(q)) is not None]
        todo, differ = known, []
        while todo:
            answers, why = self.ask_sparkc([(q, s) for q, s, _ in todo])
            if not answers: raise SystemExit(f"not ok sparkc does not start: {why}")
            done = len(answers) - bool(why)
            for (q, s, theirs), printed in zip(todo[:done], answers):
                wrong = difference(printed, theirs, is_ordered(q))
                if wrong: differ.append((q, s, wrong))
            if why: differ.append((*todo[done][:2], why))
            todo = todo[done + bool(why):]
        return len(known), differ


def is_ordered(query):
    """ORDER BY stands last, outside of brackets."""
    return re.search(r" ORDER BY [^()]*$", query.text(SPARK)) is not None


def kind_of(why):
    return re.match(r"(exit \S+ (\[[A-Z_.]+\])?|no answer|)", why).group(0)


def shrink(round, query, settings, why, tries=400):
    """The smallest query, with the fewest settings, that still fails in the same way."""
    def fails(q, s):
        w = round.wrong(q, s)
        return w is not None and kind_of(w) == kind_of(why)
    small = minimise(query, lambda q: fails(q, settings), tries)
    for s in list(settings):
        if fails(small, [x for x in settings if x != s]): settings = [x for x in settings if x != s]
    return small, settings


def report(round, seed, query, settings, why):
    small, settings = shrink(round, query, settings, why)
    print(f"not ok seed {seed} {' '.join(round.options)}: {round.wrong(small, settings) or why}\n{''.join(settings)}sparkc: {small.text(SPARK)}\nduckdb: {small.text(DUCK)}\n", flush=True)


MISTAKES = {"{0} < {1}": "{0} <= {1}", "{0} >= {1}": "{0} > {1}", "min(": "max("}
UNNOTICED = "no query noticed the mistakes"  # as happens in a round whose few results are empty; the next one tries again


def wrong_on_purpose(node):
    """The query with mistakes in sparkc's text."""
    copy, text = node.having([wrong_on_purpose(a) for a in node.args]), node.texts[SPARK]
    for right, wrong in MISTAKES.items(): text = text.replace(right, wrong)
    copy.texts = (text, node.texts[DUCK])
    return copy


def finds_differences(round, queries):
    """Is this test able to fail? Returns why not."""
    _, differ = round.run([(wrong_on_purpose(q), s) for q, s in queries])
    if not differ: return UNNOTICED
    query, settings, why = min(differ, key=lambda d: size(d[0]))
    small, settings = shrink(round, query, settings, why, 150)
    if round.wrong(small, settings) is None or size(small) > size(query): return f"the query was not made small: {small.text(SPARK)}"


def one_round(seed, cluster, prove):
    """(queries asked, compared, that differ, why the test could not fail)"""
    with tempfile.TemporaryDirectory(prefix="sc-random-") as folder:
        round = Round(seed, Path(folder), cluster)
        queries = [(Sql(round.rng, round.tables).statement(), round.settings()) for _ in range(PER_ROUND // 3 if round.big else PER_ROUND)]
        n, differ = round.run(queries)
        for d in differ: report(round, seed, *d)
        print(f"# seed {seed}: {n} of {len(queries)} compared, {len(differ)} differ", flush=True)
        return len(queries), n, len(differ), finds_differences(round, queries) if prove else None


def on_cluster(seed):
    return seed % 3 == 0 or bool(os.environ.get("SC_CLUSTER"))


def main():
    end = time.monotonic() + float(SECONDS or "inf")
    cluster = Cluster(BUILD / "sparkc", workers=2, cores=2)
    try:
        cluster.wait_for_workers(2)
        asked, compared, failed, why = one_round(SEED, cluster if on_cluster(SEED) else None, True)
        for seed in itertools.count(SEED + 1) if SECONDS else sample(range(SEED + 1, SEED + ROUNDS), 4):
            if time.monotonic() > end: break
            more = one_round(seed, cluster if on_cluster(seed) else None, why == UNNOTICED)
            why = more[3] if why == UNNOTICED else why
            asked, compared, failed = asked + more[0], compared + more[1], failed + more[2]
    finally:
        cluster.stop()
    print(f"not ok a difference on purpose is found: {why}" if why else "ok a difference on purpose is found")
    print(f"{'not ok' if failed else 'ok'} {compared} random queries: {failed} differ from duckdb's answers ({asked - compared} had none)")
    return int(failed > 0 or why is not None)


if __name__ == "__main__":
    sys.exit(main())
