"""Writing Delta tables, beside Spark and on MinIO. It takes the names of some of its checks.

`check_delta_writes.py --record` writes Spark's answers into tests/support/delta_scenarios.txt.
"""

import itertools
import subprocess
import sys
from pathlib import Path

import check_delta
import check_s3
import delta_scenarios
import real_spark
import servers
import storage_cases as cases
from delta_writers import check_no_commit_is_lost
from pyspark.sql import SparkSession

FEATURES = {
    "plain": "PARTITIONED BY (p) TBLPROPERTIES (delta.checkpoint.writeStatsAsStruct = true,",
    "modern": """CLUSTER BY (id) TBLPROPERTIES (delta.enableDeletionVectors = true, delta.enableRowTracking = true,
        delta.checkpointPolicy = 'v2', delta.enableInCommitTimestamps = true, delta.columnMapping.mode = 'id',""",
}
ROWS = """SELECT id, concat('a %+é', id % 2) p, named_struct('ts', timestamp_micros(id * 1001), 'd', id / 1e9BD) s,
    concat(repeat('é', 32), id) text FROM range({}, {}, 1, 2)"""
TURNS = [
    (
        "sparkc",
        "CREATE TABLE $ USING delta {} delta.checkpointInterval = 3, delta.enableChangeDataFeed = true) AS "
        + ROWS.format(0, 20),
    ),
    ("spark", "DELETE FROM $ WHERE id IN (1, 11)"),
    ("sparkc", "INSERT INTO $ " + ROWS.format(20, 30)),
    ("spark", "DELETE FROM $ WHERE id = 21"),
    ("sparkc", "INSERT INTO $ REPLACE WHERE id >= 2 AND id < 6 " + ROWS.format(2, 4)),
    ("sparkc", "INSERT INTO $ " + ROWS.format(30, 32)),
    ("sparkc", "INSERT INTO $ " + ROWS.format(32, 34)),
    ("spark", "DELETE FROM $ WHERE id = 12"),
]
LEFT = sorted(set(range(34)) - {1, 4, 5, 11, 12, 21})
QUESTIONS = [
    "SELECT id FROM $ VERSION AS OF 6 WHERE s.ts >= timestamp_micros(33033) AND s.d >= 0.000000033 "
    "AND text > repeat('é', 32)",
    "SELECT id, _change_type, _commit_version FROM table_changes('$', 0)",
    "SELECT min(id), max(id), count(*) FROM $",
]
REPLACEMENTS = [
    TURNS[0][1].format(FEATURES["modern"]),
    "DELETE FROM $ WHERE id IN (1, 11)",
    "INSERT INTO $ REPLACE USING (id) " + ROWS.format(1, 4),
    f"INSERT INTO $ AS t REPLACE ON t.id = n.id ({ROWS.format(5, 7)}) AS n",
]


def in_spark(function):
    """The check runs in a process with the release of Spark that Delta Lake is built for."""

    def check(_):
        check_delta.run([sys.executable, __file__, "--in", function.__name__], PYTHONPATH=str(servers.delta_pyspark()))

    check.__name__, check.function = function.__name__, function
    return check


def start_spark():
    settings = {key: value for key, value in check_delta.SETTINGS.items() if "factoryMode" not in key}
    return real_spark.start(Path.cwd(), settings | {"spark.driver.extraClassPath": servers.delta_class_path()})


def play(spark, directory):
    scenarios = delta_scenarios.load()
    for title, steps in scenarios.items():
        for step, answer in delta_scenarios.Run(spark, directory / title.replace(" ", "_")).answers(steps):
            step.spark = answer
    return scenarios


def assert_same_rows(spark, query):
    text = f"SELECT string(struct(*)) FROM ({query}) ORDER BY 1"
    ours, theirs = sparkc(text), [row[0] for row in spark.sql(text).collect()]
    assert ours == theirs, (query, ours, theirs)


def sparkc(text):
    return cases.Store("", {"spark.sql.session.timeZone": "UTC"}, None).sql(text)


@in_spark
def spark_reads_what_we_wrote(spark):
    check_delta.run([servers.BUILD / "sparkc", "submit", __file__, "--play", Path.cwd()])
    tables = [log.parent for log in sorted(Path.cwd().glob("*/*/_delta_log")) if any(log.parent.rglob("part-*"))]
    assert len(tables) >= len(delta_scenarios.load())
    for table in tables:
        assert_same_rows(spark, f"TABLE delta.`{table}`")


@in_spark
def spark_takes_turns_with_us(spark):
    for name, layout in FEATURES.items():
        table = f"delta.`{Path.cwd() / name}`"
        for engine, statement in TURNS:
            spark._jvm.org.apache.spark.sql.delta.DeltaLog.clearCache()
            (spark.sql if engine == "spark" else sparkc)(statement.format(layout).replace("$", table))
        for query in QUESTIONS:
            assert_same_rows(spark, query.replace("$", table))
        for file in Path(name).glob("_delta_log/*0[0-5].*"):  # so Spark depends on our checkpoint
            file.unlink()
        spark._jvm.org.apache.spark.sql.delta.DeltaLog.clearCache()
        sparkc(f"CREATE TABLE {table[:-1]}-clone` SHALLOW CLONE {table}")
        for each in table, f"{table[:-1]}-clone`":
            assert sorted(row.id for row in spark.table(each).collect()) == LEFT
    assert_same_rows(spark, f"SELECT id, _metadata.row_id, _metadata.row_commit_version FROM {table}")


@in_spark
def spark_follows_replacements_and_downgrades(spark):
    table = f"delta.`{Path.cwd() / 'downgraded'}`"
    for statement in REPLACEMENTS:
        sparkc(statement.replace("$", table))
    assert_same_rows(spark, f"SELECT id, _change_type, _commit_version FROM table_changes('{table}', 2, 3)")
    for feature in "deletionVectors", "columnMapping", "v2Checkpoint", "inCommitTimestamp":
        sparkc(f"ALTER TABLE {table} DROP FEATURE {feature}")
    spark._jvm.org.apache.spark.sql.delta.DeltaLog.clearCache()
    assert_same_rows(spark, f"SELECT *, _metadata.row_id, _metadata.row_commit_version FROM {table}")
    detail = spark.sql(f"DESCRIBE DETAIL {table}").first()
    assert (detail.minReaderVersion, detail.clusteringColumns) == (1, ["id"])
    spark.sql(f"INSERT INTO {table} {ROWS.format(40, 42)}")
    assert sparkc(f"SELECT count(*) FROM {table}") == ["21"]


@in_spark
def the_recorded_answers_are_sparks(spark):
    played, recorded = (itertools.chain(*s.values()) for s in (play(spark, Path.cwd()), delta_scenarios.load()))
    assert not (changed := [now for now, then in zip(played, recorded, strict=True) if now != then]), changed


@in_spark
def record(spark):
    delta_scenarios.store(play(spark, Path.cwd()))


def eight_writers_lose_no_commit(s):
    endpoint = f"http://127.0.0.1:{s.proxy.upstream}"  # deltalake holds the GIL while it reads, which stops the proxy
    options = {"endpoint": endpoint, "access_key_id": servers.S3_KEY, "secret_access_key": servers.S3_SECRET}
    check_no_commit_is_lost(s.sql, f"{s.url}/shared", options | {"region": "us-east-1", "allow_http": "true"})


def kill_at_write(s, statement, ordinal):
    """The request is still served. False: the statement has fewer."""
    writes = itertools.count(1)
    s.proxy.reset(lambda request, _: writer.kill() if request[0] in "PD" and next(writes) == ordinal else None)
    command = [*s.command("sql", cases.SHORT_LEASE), "-S"]
    writer = subprocess.Popen(command, env=cases.ENV, cwd=cases.STATE.name, stdin=subprocess.PIPE)
    writer.communicate(statement.encode(), cases.WAIT_S)
    s.proxy.reset()
    assert writer.returncode <= 0
    return writer.returncode < 0


def a_killed_writer_leaves_the_old_version_or_the_new(s):
    outcomes = set()
    for ordinal in itertools.count(1):
        table = f"delta.`{s.url}/killed{ordinal}`"
        s.sql(f"CREATE TABLE {table} USING delta TBLPROPERTIES (delta.checkpointInterval = 1) AS SELECT 0 id")
        if not kill_at_write(s, f"INSERT OVERWRITE {table} SELECT * FROM range(5, 7, 1, 2);", ordinal):
            break
        outcomes.add("".join(s.sql(f"INSERT INTO {table} VALUES (9); TABLE {table} ORDER BY id", cases.SHORT_LEASE)))
    assert outcomes == {"09", "569"}, outcomes


def main(mode="", name="", *_):
    if mode == "--in":
        globals()[name].function(start_spark())
    elif mode == "--play":
        play(SparkSession.builder.getOrCreate(), Path(name))
    elif mode == "--record":
        record(None)
    else:
        checks = [eight_writers_lose_no_commit, a_killed_writer_leaves_the_old_version_or_the_new]
        checks += [spark_reads_what_we_wrote, spark_takes_turns_with_us, the_recorded_answers_are_sparks]
        checks += [spark_follows_replacements_and_downgrades]
        with check_s3.minio_store() as store:
            return cases.run(store, checks)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
