"""The longest chain of requests to a store that each kind of statement makes, one after another.

    request_chains.py [--files 1000] [--trace] [WORD…]

A statement on many files may have three times the chain that it has on 10, and one more for every 32 files.
"""

import argparse
import concurrent.futures
import itertools
import math
import re
import shutil
import sys
import tempfile
import threading
import time
from pathlib import Path
from urllib.parse import unquote

from stores import hierarchical_azure, readable_hdfs, s3

LATENCY_S = 0.03
FEW_FILES = 10
ATTEMPTS = 3
COMMITS_MAX = 90  # of a table's history; Iceberg merges its manifests at 100
CONF = {
    "spark.master": "local[2]",
    "spark.sql.catalogImplementation": "hive",
    "spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog",
    "spark.sql.catalog.lake.type": "hadoop",
    "spark.sql.catalog.lake.warehouse": "s3a://bucket/lake",
    "spark.databricks.delta.retentionDurationCheck.enabled": "false",
}
INSERT_ROW_LIMIT = 12
FILES_PER_REQUEST = {"hdfs/read": 16}  # a file takes a listing, a redirection, the read and a check of its version
START = "SELECT * FROM text.`@/start`"  # what precedes it in a case is not counted


class Rounds:
    """Holds all requests until none has arrived for LATENCY_S, and then answers them together.

    Requests of one round overlap and those of two do not, so the rounds are the longest chain. With a fixed delay for
    each request, a slow mock would lengthen the chain, which would then measure time.
    """

    def __init__(self):
        self.changed, self.waiting, self.ended, self.is_counting = threading.Condition(), [], [], False

    def hold(self, request):
        with self.changed:
            if re.search(r"[/=]start\b", request.path):
                self.is_counting = True
            elif self.is_counting:
                self.wait(request)

    def wait(self, request):
        own, self.due = self.waiting, time.monotonic() + LATENCY_S
        own.append(f"{request.command} {unquote(request.path)}")
        if len(own) > 1:
            self.changed.wait_for(lambda: self.waiting is not own)
            return
        while (left := self.due - time.monotonic()) > 0:
            self.changed.wait(left)
        self.ended.append(own)
        self.waiting = []
        self.changed.notify_all()


# In SQL, {t} is the table and {n} the number of files. ROWS has three rows for each of {n} partitions.
ROWS = "SELECT id, int(id % {n}) AS p FROM range(0, 3 * {n}, 1, 1)"
INSERT = f"INSERT INTO {{t}} {ROWS}"
DELETE = "DELETE FROM {t} WHERE id % {n} = id"
DELETE_MORE = "DELETE FROM {t} WHERE id DIV {n} = 1"
UPDATE = "UPDATE {t} SET id = -id WHERE id DIV {n} = 1"
MERGE = (
    "MERGE INTO {t} t USING range({n}, 2 * {n}) s ON t.id = s.id "
    "WHEN MATCHED THEN UPDATE SET id = -1 WHEN NOT MATCHED THEN INSERT (id, p) VALUES (s.id, 0)"
)
READ = "SELECT sum(id) FROM {t}"
ONE_ROW = "INSERT INTO {t} VALUES (1, 1)"
DYNAMIC = f"SET spark.sql.sources.partitionOverwriteMode=dynamic; INSERT OVERWRITE {{t}} {ROWS}"
EXPIRE = "CALL lake.system.expire_snapshots('db.t', TIMESTAMP '2999-01-01')"
WRITES = {
    "read": READ,
    "insert": INSERT,
    "insert-row": f"{ONE_ROW}; {START}; {ONE_ROW}",
    "overwrite": f"INSERT OVERWRITE {{t}} {ROWS}",
    "overwrite-dynamic": DYNAMIC,
}
CHANGES = {"delete": DELETE_MORE, "update": UPDATE, "merge": MERGE}


def create(using, partitioned=True, properties=""):
    location = "" if using == "iceberg" else "LOCATION '@/t'"
    clauses = ("PARTITIONED BY (p) " if partitioned else "") + location
    clauses += properties and f" TBLPROPERTIES ({properties})"
    return f"CREATE TABLE {{t}} (id BIGINT, p INT) USING {using} {clauses}"


def merge_on_read(version):
    modes = ", ".join(f"'write.{operation}.mode' = 'merge-on-read'" for operation in CHANGES)
    return create("iceberg", properties=f"'format-version' = '{version}', {modes}")


def call(procedure, arguments=""):
    return f"CALL lake.system.{procedure}(table => 'db.t'{arguments})"


def partitions(n):
    return [f"PARTITION (p = {i})" for i in range(n)]


def commits(statement):
    return lambda n: "; ".join(statement.replace("{i}", str(i)) for i in range(min(n, COMMITS_MAX)))


def add_located(n):
    return "ALTER TABLE t ADD " + " ".join(f"{p} LOCATION '@/elsewhere/{i}'" for i, p in enumerate(partitions(n)))


MANAGED = [
    "CREATE DATABASE d LOCATION '@/d'; CREATE TABLE d.t (id BIGINT, p INT) USING parquet PARTITIONED BY (p)",
    f"INSERT INTO d.t {ROWS}",
]
SMALL_FILES = f"SET spark.sql.files.maxRecordsPerFile=3; {INSERT}"
REWRITE_ALL = ", options => map('rewrite-all', 'true')"
# For each table: the steps that make it, and its cases. A step or a case is SQL, or a function of {n} that gives it.
TABLES = {
    "parquet": (
        [create("parquet"), INSERT],
        WRITES
        | {
            "read-path": "SELECT sum(id) FROM parquet.`@/t`",
            "read-merged": "CREATE TEMPORARY VIEW v USING parquet OPTIONS (path '@/t', mergeSchema true); DESCRIBE v",
            "read-glob": "SELECT sum(id) FROM parquet.`@/t/p=*/*.parquet`",
            "create-as": f"CREATE TABLE u USING parquet PARTITIONED BY (p) LOCATION '@/u' AS {ROWS}",
            "repair": "CREATE TABLE u (id BIGINT, p INT) USING parquet PARTITIONED BY (p) LOCATION '@/t'; "
            "MSCK REPAIR TABLE u",
            "repair-sync": "MSCK REPAIR TABLE t SYNC PARTITIONS",
            "analyze": "ANALYZE TABLE t COMPUTE STATISTICS",
            "analyze-partitions": "ANALYZE TABLE t PARTITION (p) COMPUTE STATISTICS NOSCAN",
            "analyze-partition-rows": "ANALYZE TABLE t PARTITION (p) COMPUTE STATISTICS",
            "add-partitions": lambda n: f"ALTER TABLE t ADD {' '.join(partitions(2 * n)[n:])}",
            "convert": "CONVERT TO DELTA parquet.`@/t` PARTITIONED BY (p INT)",
        },
    ),
    "managed": (
        MANAGED,
        {
            "truncate": "TRUNCATE TABLE d.t",
            "drop": "DROP TABLE d.t",
            "drop-partitions": lambda n: f"ALTER TABLE d.t DROP {', '.join(partitions(n))}",
            "drop-database": "DROP DATABASE d CASCADE",
        },
    ),
    "hive": (
        [
            "CREATE TABLE t (id BIGINT) PARTITIONED BY (p INT) STORED AS PARQUET LOCATION '@/t'",
            "SET spark.sql.files.maxRecordsPerFile=1; "
            "INSERT OVERWRITE DIRECTORY '@/source' USING parquet SELECT id FROM range(0, {n}, 1, 1)",
        ],
        {
            "load": "LOAD DATA INPATH '@/source' INTO TABLE t PARTITION (p = 1)",
            "add-located": add_located,
            "insert-located": lambda n: f"{add_located(n)}; {START}; {INSERT}",
        },
    ),
    "hdfs": (
        [create("parquet"), INSERT],
        {name: WRITES[name] for name in ("read", "insert", "overwrite", "overwrite-dynamic")},
    ),
    "hdfs-delta": (
        [create("delta"), INSERT],
        {"insert": INSERT, "vacuum": f"DELETE FROM t; {START}; VACUUM t RETAIN 0 HOURS"},
    ),
    "azure": (MANAGED, {"drop": "DROP TABLE d.t", "overwrite": f"INSERT OVERWRITE d.t {ROWS}"}),
    "single-deletes": (MANAGED, {"drop": "DROP TABLE d.t"}),
    "csv": (
        [create("csv", partitioned=False), SMALL_FILES],
        {
            "read": READ,
            "infer": "CREATE TEMPORARY VIEW v USING csv OPTIONS (path '@/t', inferSchema true); DESCRIBE v",
            "header": "CREATE TEMPORARY VIEW v USING csv OPTIONS (path '@/t', header true); DESCRIBE v",
            "insert": SMALL_FILES,
            "insert-row": WRITES["insert-row"],
        },
    ),
    "delta": (
        [create("delta", properties="delta.enableChangeDataFeed = true"), INSERT],
        WRITES
        | CHANGES
        | {
            "optimize": f"{INSERT}; {START}; OPTIMIZE t",
            "vacuum": f"DELETE FROM t; {START}; VACUUM t RETAIN 0 HOURS",
            "restore": f"DELETE FROM t; {START}; RESTORE t TO VERSION AS OF 1",
            "clone": "CREATE TABLE u SHALLOW CLONE t LOCATION '@/u'",
            "generate": "GENERATE symlink_format_manifest FOR TABLE t",
            "generate-again": f"GENERATE symlink_format_manifest FOR TABLE t; DELETE FROM t WHERE p % 2 = 0; {START}; "
            "GENERATE symlink_format_manifest FOR TABLE t",
            "changes": "SELECT sum(id) FROM table_changes('t', 0)",
        },
    ),
    "delta-vectors": (
        [
            create("delta", properties="delta.enableDeletionVectors = true, delta.enableChangeDataFeed = true"),
            INSERT,
            DELETE,
        ],
        CHANGES
        | {
            "read": READ,
            "purge": "REORG TABLE t APPLY (PURGE)",
            "restore": f"DELETE FROM t; {START}; RESTORE t TO VERSION AS OF 2",
            "changes": "SELECT sum(id) FROM table_changes('t', 2)",
        },
    ),
    "delta-history": (
        [
            create("delta", properties="delta.enableChangeDataFeed = true, delta.checkpointInterval = 1000"),
            commits("INSERT INTO t VALUES ({i}, {i})"),
        ],
        {
            "read": READ,
            "history": "DESCRIBE HISTORY t",
            "changes": "SELECT sum(id) FROM table_changes('t', 0)",
            "vacuum": "VACUUM t RETAIN 0 HOURS",
        },
    ),
    "iceberg": (
        [create("iceberg"), INSERT],
        WRITES
        | CHANGES
        | {
            "rewrite": call("rewrite_data_files", REWRITE_ALL),
            "expire": f"DELETE FROM {{t}}; {START}; {EXPIRE}",
            "orphans": call("remove_orphan_files"),
            "purge": "DROP TABLE {t} PURGE",
        },
    ),
    **{
        f"iceberg-v{version}-deletes": (
            [merge_on_read(version), INSERT, DELETE],
            CHANGES
            | {
                "read": READ,
                "positions": "SELECT sum(pos) FROM {t}.position_deletes",
                "rewrite": call("rewrite_data_files", REWRITE_ALL),
                "rewrite-deletes": call("rewrite_position_delete_files", REWRITE_ALL),
            },
        )
        for version in (2, 3)
    },
    "iceberg-history": (
        [create("iceberg"), commits("INSERT INTO {t} VALUES ({i}, {i}), (-1, {i})")],
        {
            "read": READ,
            "delete": "DELETE FROM {t} WHERE id = -1",
            "delete-partitions": "DELETE FROM {t} WHERE p >= 0",
            "overwrite-dynamic": DYNAMIC.replace("{n}", str(FEW_FILES)),
            "files": "SELECT count(*) FROM {t}.files",
            "all-entries": "SELECT count(*) FROM {t}.all_entries",
            "all-manifests": "SELECT count(*) FROM {t}.all_manifests",
            "partitions": "SELECT count(*) FROM {t}.partitions",
            "changes": "SELECT sum(id) FROM {t}.changes",
            "rewrite-manifests": call("rewrite_manifests"),
            "expire": EXPIRE,
            "orphans": call("remove_orphan_files"),
            "purge": "DROP TABLE {t} PURGE",
        },
    ),
}
STORES = {"hdfs": readable_hdfs, "hdfs-delta": readable_hdfs, "azure": hierarchical_azure}
CASES = [f"{table}/{case}" for table, (_, cases) in TABLES.items() for case in cases]


def text_of(step, table, n):
    text = step(n) if callable(step) else step
    return text.replace("{t}", "lake.db.t" if table.startswith("iceberg") else "t").replace("{n}", str(n))


def run_case(store, saved, text):
    """With a new process, and so nothing cached, and its own copy of the table."""
    directory, state = saved
    shutil.copytree(directory, store.directory, symlinks=True)
    vars(store.mock).update({name: value.copy() for name, value in state.items()})
    rounds = Rounds()
    store.mock.server.requests.clear()
    store.mock.server.interfere = rounds.hold
    store.sql(text if START in text else f"{START}; {text}", CONF)
    shutil.rmtree(store.directory)
    return rounds.ended


def measure(table, limits, n):
    """Gives the rounds of each case in `limits`.

    A thread that the machine holds up misses its round, which can only lengthen a chain. So a case that exceeds its
    limit runs again, and the shortest chain counts.
    """
    sys.setswitchinterval(1)  # else the mock's many threads mostly wake each other
    steps, statements = TABLES[table]
    with tempfile.TemporaryDirectory(prefix="sc-chains-") as directory:
        store, found = STORES.get(table, s3)(Path(directory) / "in-use"), {}
        if table == "single-deletes":
            store.conf["fs.s3a.multiobjectdelete.enable"] = "false"
        store.directory.mkdir()
        store.mock.server.socket.listen(1024)  # a connection that is dropped would come again in a round of its own
        store.mock.objects["start"] = b"start"
        store.sql("; ".join(text_of(step, table, n) for step in steps), CONF)
        state = {name: value for name, value in vars(store.mock).items() if name in ("objects", "times", "directories")}
        saved = store.directory.rename(Path(directory) / "saved"), state
        for name, limit in limits.items():
            text, runs = text_of(statements[name.split("/")[1]], table, n), []
            while len(runs) < ATTEMPTS and (not runs or len(runs[-1]) > limit):
                runs.append(run_case(store, saved, text))
            found[name] = min(runs, key=len)
        store.mock.server.shutdown()
        store.mock.server.server_close()
    return found


def measure_all(limits, n, workers):
    """Yields each case's name and rounds. It takes several processes, since they mostly wait."""
    groups = itertools.groupby(limits.items(), lambda case: case[0].split("/")[0])
    with concurrent.futures.ProcessPoolExecutor(workers) as pool:
        jobs = [pool.submit(measure, table, dict(group), n) for table, group in groups]
        for job in concurrent.futures.as_completed(jobs):
            yield from job.result().items()


def shape(requests):
    return re.sub(r"[0-9a-f-]{16,}|\d+", "#", requests[0])


def describe(rounds):
    """A line for each run of rounds whose first requests differ only in numbers and IDs."""
    runs = [(request, list(run)) for request, run in itertools.groupby(rounds, shape)]
    return "\n".join(f"{len(run):6} rounds {sum(map(len, run)):6} requests  {request}" for request, run in runs)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--files", type=int, default=1000)
    parser.add_argument("--workers", type=int, default=4)
    parser.add_argument("--trace", action="store_true", help="show the rounds of each case")
    parser.add_argument("words", nargs="*", help="only the cases with one of these in their names")
    args = parser.parse_args()
    names = [name for name in CASES if any(word in name for word in args.words or [""])]
    few = {name: len(rounds) for name, rounds in measure_all(dict.fromkeys(names, math.inf), FEW_FILES, args.workers)}
    limits = {name: 3 * few[name] + args.files // FILES_PER_REQUEST.get(name, 32) for name in names}
    limits |= {name: INSERT_ROW_LIMIT for name in names if name.endswith("/insert-row")}
    print(f"{'chain for so many files':40}{FEW_FILES:6}{args.files:6} limit requests")
    failed = []
    for name, rounds in measure_all(limits, args.files, args.workers):
        failed += [name] * (len(rounds) > limits[name])
        counts = f"{few[name]:6}{len(rounds):6}{limits[name]:6}{sum(map(len, rounds)):9}"
        print(f"{name:40}{counts}{'  TOO LONG' * (name in failed)}", flush=True)
        if args.trace:
            print(describe(rounds))
    return 1 if failed or not names else 0


if __name__ == "__main__":
    sys.exit(main())
