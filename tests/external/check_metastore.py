#!/usr/bin/env python3
"""Hive's own metastore, which sparkc shares with Spark. It takes the names of some of its checks.

`check_metastore.py --record` writes Spark's answers into tests/support/metastore_scenarios.txt.
"""

import contextlib
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import servers  # isort: skip (it finds tests/support)
import check_delta
import kdc
import metastore_scenarios as scenarios
import metastore_server
import real_spark
import storage_cases as cases
import thrift_binary
from mock_metastore import ThriftServer
from pyspark.logger import PySparkLogger
from pyspark.sql.connect.session import SparkSession as ConnectSession

sys.path.append(str(servers.ROOT / "tests/python"))
from server import connect_server

URIS = "hive.metastore.uris"
WAREHOUSE = "spark.sql.warehouse.dir"
PARTITIONS = 10_000
UNCACHED = {"spark.sql.filesourceTableRelationCacheSize": "0", "spark.sql.hive.filesourcePartitionFileCacheSize": "0"}
# The settings, the class path and the release of Spark.
GROUPS = {
    "hive": ({}, str, str),
    "delta": (scenarios.DELTA, servers.delta_class_path, servers.delta_pyspark),
    "iceberg": (scenarios.iceberg("hive"), servers.iceberg_class_path, servers.iceberg_pyspark),
}


@contextlib.contextmanager
def both_engines(group, uri, warehouse):
    own, class_path, _ = GROUPS[group]
    settings = own | {f"spark.hadoop.{URIS}": uri, WAREHOUSE: warehouse, "spark.sql.session.timeZone": "UTC"}
    PySparkLogger.getLogger("SQLQueryContextLogger").disabled = True  # expected errors come with whole stacks
    tuned = UNCACHED | {"spark.driver.extraClassPath": class_path(), "spark.databricks.delta.snapshotPartitions": "1"}
    spark = real_spark.start(Path.cwd(), settings | tuned, hive=True)
    settings["spark.sql.catalogImplementation"] = "hive"
    with connect_server(*(word for key, value in settings.items() for word in ("--conf", f"{key}={value}"))) as server:
        ours = ConnectSession(server.url)
        try:
            yield spark, ours
        finally:
            ours.stop()  # or the client would try to reach the server for minutes


def in_spark(store, function, group):
    """Runs it in a process with the release of Spark that the group needs."""
    command = [sys.executable, __file__, "--in", function.__name__, group, store.conf[URIS], store.conf[WAREHOUSE]]
    check_delta.run(command, PYTHONPATH=str(GROUPS[group][2]()))


def titles_of(group):
    return [title for title in scenarios.load() if group == next((g for g in GROUPS if title.startswith(g)), "hive")]


def record(spark, _, group, warehouse):
    played = {}
    for title in titles_of(group):
        steps = list(scenarios.play(title, title.replace(" ", "_") + "_db", warehouse, [spark], [spark]))
        played[title] = [(statement, answer) for statement, _, answer, _ in steps]
        print(*(f"{step[0]}\n    {str(step[3])[:160]}" for step in steps if step[3]), sep="\n")
    scenarios.store(scenarios.load() | played)


def take_turns(spark, ours, group, warehouse):
    """Reader 0 is Spark."""
    orders = {"theirs": [spark], "ours": [ours], "turns": [spark, ours]}
    found = [
        line
        for title in titles_of(group)
        for name, writers in orders.items()
        for line in scenarios.differences(title, f"{title.replace(' ', '_')}_{name}", warehouse, writers, [spark, ours])
    ]
    print(*found, sep="\n")
    assert not found


def tables_and_views(store):
    in_spark(store, take_turns, "hive")


def delta_tables(store):
    in_spark(store, take_turns, "delta")


def iceberg_tables(store):
    in_spark(store, take_turns, "iceberg")


def write_at_once(spark, ours, *_):
    spark.sql("CREATE TABLE counted (a INT) USING iceberg TBLPROPERTIES ('commit.retry.num-retries' = '200')")

    def write(writer):
        for _ in range(5):
            (spark, ours)[writer % 2].sql(f"INSERT INTO ice.default.counted VALUES ({writer})")

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(write, range(4)))
    for engine in (spark, ours):
        assert tuple(engine.sql("SELECT count(*), sum(a) FROM counted").first()) == (20, 30)


def mixed_iceberg_writers_lose_no_commit(store):
    in_spark(store, write_at_once, "iceberg")


def one_partition_of_many_takes_few_calls(store):
    def add(numbers):
        store.sql("ALTER TABLE many ADD " + " ".join(f"PARTITION (n = {n}, s = 'k{n}')" for n in numbers))

    def calls_of(condition):
        with ThriftServer(lambda method, arguments: thrift_binary.exchange(store.client, method, arguments)) as proxy:
            begun = time.monotonic()
            assert store.sql(f"SELECT a FROM many WHERE {condition}", {URIS: proxy.uri}) == ["7"]
        print(f"{condition}: {len(proxy.calls)} calls in {time.monotonic() - begun:.2f} s")
        return [method for method, _ in proxy.calls]

    conditions = ("n = 0", "s = 'k0'", "n < 1 AND s IN ('k0', 'k1')", "upper(s) = 'K0'")
    store.sql("CREATE TABLE many USING parquet PARTITIONED BY (n, s) AS SELECT 7 AS a, 0 AS n, 'k0' AS s")
    few = list(map(calls_of, conditions))
    for start in range(1, PARTITIONS, 1000):
        add(range(start, min(start + 1000, PARTITIONS)))
    assert list(map(calls_of, conditions)) == few and "get_partition_names" not in few[0] + few[1] + few[2]
    assert len(store.sql("SHOW PARTITIONS many")) == PARTITIONS


def an_error_after_the_commit_is_no_failure(store):
    """MetastoreServer.java fails every change to these tables after it has committed."""
    conf = scenarios.iceberg("hive") | {"spark.sql.catalogImplementation": "hive"}
    for using, namespace in [(f, "default") for f in ("parquet", "delta", "iceberg")] + [("iceberg", "ice.default")]:
        t = f"{namespace}.late_{using}"
        done = store.attempt(f"CREATE TABLE {t} USING {using} PARTITIONED BY (p) AS SELECT 1 id, 1 p", conf)
        assert done.returncode == 0 and "the listener has failed" in done.stderr, (t, done.stderr)
        store.sql(f"INSERT INTO {t} VALUES (2, 2); ALTER TABLE {t} ADD COLUMN more INT", conf)
        assert store.sql(f"SELECT id, p, more FROM {t} ORDER BY id", conf) == ["1\t1\tNULL", "2\t2\tNULL"], t
        store.sql(f"INSERT OVERWRITE {t} BY NAME SELECT 3 id, 3 p, 3 more; ALTER TABLE {t} RENAME TO {t}_2", conf)
        assert store.sql(f"TABLE {t}_2", conf) == ["3\t3\t3"], t
        store.sql(f"DROP TABLE {t}_2 PURGE", conf)
        assert store.sql("SHOW TABLES LIKE 'late_*'", conf) == [], t


def kerberos(store):
    warehouse, protection = f"{store.url}/secured", "spark.hadoop.hadoop.rpc.protection"
    with kdc.realm("alice") as realm, metastore_server.with_kerberos(realm, warehouse, "privacy,integrity") as settings:
        secured = cases.Store(store.url, settings | {WAREHOUSE: warehouse, protection: "privacy"}, None)
        secured.refuses("SHOW TABLES", "METASTORE_UNAVAILABLE", "kinit", env=realm.env)
        keytab = {"spark.kerberos.principal": "alice", "spark.kerberos.keytab": realm.keytab}
        columns = ", ".join(f"{n} AS c{n}" for n in range(2000))  # several of SASL's frames
        secured.sql(f"CREATE TABLE t USING parquet AS SELECT {columns}", keytab, realm.env)
        realm.kinit("alice")
        for each in ("privacy", "integrity", "authentication,integrity"):
            assert secured.sql("SELECT c1999 FROM t", {protection: each}, realm.env) == ["1999"]
        secured.refuses("TABLE t", "hadoop.rpc.protection", conf={protection: None}, env=realm.env)
        secured.refuses("TABLE t", "METASTORE_UNAVAILABLE", "sasl.enabled", conf={"hive.metastore.sasl.enabled": None})


CASES = [tables_and_views, delta_tables, iceberg_tables, mixed_iceberg_writers_lose_no_commit]
CASES += [one_partition_of_many_takes_few_calls, an_error_after_the_commit_is_no_failure, kerberos]


def main(mode="", *arguments):
    if mode == "--in":
        name, group, uri, warehouse = arguments
        with both_engines(group, uri, warehouse) as engines:
            return globals()[name](*engines, group, Path(warehouse))
    warehouse = f"{cases.STATE.name}/wh"
    with metastore_server.metastore(warehouse) as port:
        store = cases.Store(cases.STATE.name, {URIS: f"thrift://127.0.0.1:{port}", WAREHOUSE: warehouse}, port)
        if mode != "--record":
            return cases.run(store, CASES)
        for group in GROUPS:
            in_spark(store, record, group)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
