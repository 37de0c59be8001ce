"""The workloads. Each is a lane, whose `run` runs one job and compares its result with an answer computed here."""

import collections
import contextlib
import json
import time
import urllib.parse
from pathlib import Path

from cluster import Violation
from drivers import KILLED, Failed, Program, run_sql
from harness import WAIT_S, until

LOCAL = {"spark.master": "local[1]"}


def expect(what, got, want):
    if got != want:
        wrong = next(((g, w) for g, w in zip(got, want, strict=False) if g != w), None)
        raise Violation(f"wrong answer to {what}: {len(got)} rows for {len(want)}, first difference {wrong}")


class Data:
    """Rows (id, k, v), as SQL and as Python values."""

    def __init__(self, rng, n):
        self.n, self.keys, self.factor = rng.randint(n // 2, n), rng.randint(20, 300), rng.randint(2, 1000)
        self.sql = f"SELECT id, id % {self.keys} AS k, id * {self.factor} % 1009 AS v FROM range(0, {self.n}, 1, 5)"

    def rows(self):
        return [(i, i % self.keys, i * self.factor % 1009) for i in range(self.n)]


def totals(pairs):
    """[key, count, sum] of (key, value) pairs, in key order."""
    counts, sums = collections.Counter(), collections.Counter()
    for key, value in pairs:
        counts[key] += 1
        sums[key] += value
    return [[key, counts[key], sums[key]] for key in sorted(counts)]


class Lane:
    kinds = ()

    def __init__(self, cluster, rng):
        self.cluster = cluster
        self.rng = rng
        self.script = cluster.directory / "linger.sh"
        self.script.write_text("sleep 0.6; exec cat\n")

    def linger(self, query):
        """The same rows from tasks that take a while and no CPU, so that faults find jobs running."""
        return f"SELECT TRANSFORM (id, k, v) USING 'sh {self.script}' AS (id BIGINT, k BIGINT, v BIGINT) FROM ({query})"

    def settings(self):
        return {key: self.rng.choice(("true", "false")) for key in ("spark.speculation", "spark.io.encryption.enabled")}

    def finish(self):
        """Called on a healthy cluster, at the end."""


class Queries(Lane):
    kinds = ("join", "random_repartition", "sort", "cache")

    def run(self, kind):
        sql, answer = getattr(self, kind)(Data(self.rng, 20000))
        expect(sql, run_sql(self.cluster, sql, self.settings()), answer)

    def join(self, data):
        squares = f"SELECT id AS k, id * id AS w FROM range({data.keys})"
        joined = self.linger(f"SELECT id, k, v + w AS v FROM ({data.sql}) JOIN ({squares}) USING (k)")
        sql = f"SELECT id % 10, count(*), sum(v) FROM ({joined}) GROUP BY 1 ORDER BY 1"
        return sql, totals((i % 10, v + k * k) for i, k, v in data.rows())

    def random_repartition(self, data):
        """Indeterminate stages: recomputing only a part of one loses some rows and duplicates others."""
        scattered = self.linger(f"{data.sql} DISTRIBUTE BY rand()")
        again = self.linger(f"SELECT /*+ REPARTITION(5) */ * FROM ({scattered})")
        sql = f"SELECT k, count(*), sum(id) FROM ({again}) GROUP BY k ORDER BY k"
        return sql, totals((k, i) for i, k, _ in data.rows())

    def sort(self, data):
        ranked = f"SELECT id, row_number() OVER (PARTITION BY k ORDER BY id) AS k, v FROM ({data.sql})"
        answer = sorted([v, i, i // data.keys + 1] for i, _, v in data.rows())
        return f"SELECT v, id, k FROM ({self.linger(ranked)}) ORDER BY v, id", answer

    def cache(self, data):
        query = f"SELECT k, count(*), sum(v) FROM ({self.linger('SELECT * FROM c')}) GROUP BY k ORDER BY k"
        sql = f"CACHE TABLE c AS {data.sql} DISTRIBUTE BY v; {query}; {query}"
        return sql, totals((k, v) for _, k, v in data.rows()) * 2


class Writes(Lane):
    """A table of each format has the new rows or the old ones, as the write's outcome says."""

    kinds = ("append", "overwrite", "dynamic_overwrite")
    CATALOG = {"spark.sql.catalogImplementation": "hive"}
    FORMATS = ("parquet", "delta", "iceberg")

    def __init__(self, cluster, rng):
        super().__init__(cluster, rng)
        self.tables = {name: [] for name in self.FORMATS}
        create = "CREATE TABLE {0} (id BIGINT, v BIGINT, p BIGINT) USING {0} PARTITIONED BY (p);"
        run_sql(cluster, "".join(map(create.format, self.FORMATS)), LOCAL | self.CATALOG, is_killable=False)

    def run(self, kind):
        data, first, name = Data(self.rng, 6000), self.rng.randint(0, 4), self.rng.choice(self.FORMATS)
        new = totals((first + k % 3, i * v) for i, k, v in data.rows())
        before, after = self.tables[name], self.apply(name, kind, new)
        rows = f"SELECT id, v, {first} + k % 3 FROM ({self.linger(f'{data.sql} DISTRIBUTE BY k')})"
        sql = f"INSERT {'INTO' if kind == 'append' else 'OVERWRITE'} {name} {rows}"
        mode = {"spark.sql.sources.partitionOverwriteMode": "dynamic" if kind == "dynamic_overwrite" else "static"}
        try:
            run_sql(self.cluster, sql, self.settings() | self.CATALOG | mode)
        except Failed as failed:
            is_open = failed.outcome in (KILLED, "COMMIT_STATE_UNKNOWN", "INCOMPLETE_COMMIT")
            self.verify(name, sql, [before, after] if is_open else [before])
            raise
        self.verify(name, sql, [after])

    def finish(self):
        """Only a table's next write removes what a killed one has staged, and chance may have chosen other tables."""
        inserts = "".join(f"INSERT INTO {name} SELECT id, id, 0 FROM range(1000);" for name in self.FORMATS)
        run_sql(self.cluster, inserts, LOCAL | self.CATALOG, is_killable=False)

    def apply(self, name, kind, new):
        partitions = {p: [p, count, total] for p, count, total in self.tables[name] if kind != "overwrite"}
        for p, count, total in new:
            _, old_count, old_total = partitions.get(p, [p, 0, 0]) if kind == "append" else [p, 0, 0]
            partitions[p] = [p, old_count + count, old_total + total]
        return sorted(partitions.values())

    def verify(self, name, sql, allowed):
        def read():
            query = f"SELECT p, count(*), sum(id * v) FROM {name} GROUP BY p ORDER BY p"
            with contextlib.suppress(Failed):  # completing a commit requires disk space
                return [run_sql(self.cluster, query, LOCAL | self.CATALOG, is_killable=False)]

        (self.tables[name],) = until("a readable table", read, 1)
        if self.tables[name] not in allowed:
            raise Violation(f"after {sql} the table has {self.tables[name]}, not one of {allowed}")


class PySpark(Lane):
    """Its driver is never killed, so that its leaks add up."""

    kinds = ("udf", "rdd")

    def __init__(self, cluster, rng):
        super().__init__(cluster, rng)
        self.program = Program(cluster, "pyspark", self.settings(), is_killable=False)

    def run(self, kind):
        data = Data(self.rng, 3000)
        sums = [[k, total] for k, _, total in totals((k, v) for _, k, v in data.rows())]
        got = self.program.call(kind, data.n, data.keys, data.factor)
        expect(f"{kind} of {vars(data)}", got, sums if kind == "udf" else [sums, len(sums)])

    def finish(self):
        self.program.stop()


def read_file_sink(directory):
    """The rows of the files that its log lists."""
    logs = {int(p.stem): p for p in (directory / "_spark_metadata").glob("[0-9]*") if p.suffix in ("", ".compact")}
    first = max((batch for batch, path in logs.items() if path.suffix), default=0)
    rows = collections.Counter()
    for batch in range(first, max(logs, default=-1) + 1):
        for entry in logs[batch].read_text().splitlines()[1:]:
            path = urllib.parse.unquote(urllib.parse.urlparse(json.loads(entry)["path"]).path)
            rows.update(map(int, Path(path).read_text().split()))
    return rows


class Streaming(Lane):
    """Two queries from files to files: one keeps every row, the other has state and drops duplicates."""

    kinds = ("stream",)

    def __init__(self, cluster, rng):
        super().__init__(cluster, rng)
        self.program = Program(cluster, "streaming", {"spark.sql.shuffle.partitions": 3}, is_killable=True)
        self.source = cluster.directory / "input"
        self.source.mkdir()
        self.root = cluster.shared.path
        self.rows = collections.Counter()
        self.n_files = 0

    def add_file(self):
        """New ids, and old ones that only the state can recognize."""
        self.n_files += 1
        ids = [*range(len(self.rows), len(self.rows) + 20), *(self.rng.randint(0, len(self.rows)) for _ in range(5))]
        self.rows.update(ids)
        hidden = self.source / ".next"
        hidden.write_text("".join(f"{i}\n" for i in ids))
        hidden.rename(self.source / f"{self.n_files}.csv")

    def committed(self):
        directories = (self.root / f"checkpoint-{name}/commits" for name in ("all", "distinct"))
        return [max((int(p.name) for p in d.glob("[0-9]*") if p.name.isdigit()), default=-1) for d in directories]

    def run(self, _):
        """A job is one file of input, and ends when both queries have committed another batch."""
        before, deadline = self.committed(), time.monotonic() + WAIT_S
        self.add_file()
        while any(now == then for now, then in zip(self.committed(), before, strict=True)):
            if time.monotonic() > deadline:
                raise Violation(f"a streaming query hangs after batch {before}")
            self.program.call("run_streams", str(self.source), str(self.root))

    def is_complete(self):
        with contextlib.suppress(Failed):
            self.program.call("run_streams", str(self.source), str(self.root))
        want = {"all": self.rows, "distinct": collections.Counter(self.rows.keys())}
        got = {name: read_file_sink(self.root / name) for name in want}
        for name in want:
            if surplus := got[name] - want[name]:
                raise Violation(f"the streaming query {name} wrote too often: {sorted(surplus)[:20]}")
        return got == want

    def finish(self):
        until("every streaming row", self.is_complete)
        self.program.stop()
        counts = self.cluster.record.counts["streaming, exactly once"]
        counts["input rows"] = self.rows.total()
        counts["distinct rows"] = len(self.rows)
        counts["batches"] = sum(self.committed()) + 2


LANES = (Queries, Writes, PySpark, Streaming)
