#!/usr/bin/env python3
"""Iceberg tables that sparkc shares with Spark and Iceberg's library. It takes the names of some of its checks.

`check_iceberg.py --record` writes Spark's answers into tests/support/iceberg_scenarios.txt.
"""

import itertools
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import servers  # isort: skip (it finds tests/support)
import catalog_scenarios
import check_delta
import databases
import iceberg_deletes
import iceberg_imports
import iceberg_isolation
import iceberg_model
import iceberg_rest
import iceberg_scenarios
import iceberg_views
import real_spark
import storage_cases as cases
from pyspark.logger import PySparkLogger
from pyspark.sql import SparkSession

WRITERS, COMMITS = 8, 6


def with_sorted(*maps):
    """Java's maps have the order of their hash tables."""
    return ", ".join([f"* EXCEPT ({', '.join(maps)})", *(f"sort_array(map_entries({name}))" for name in maps)])


COUNTS = ("column_sizes", "value_counts", "null_value_counts", "nan_value_counts")
METADATA_TABLES = {
    "files": with_sorted(*COUNTS, "lower_bounds", "upper_bounds"),
    "entries": "* EXCEPT (data_file), data_file.file_path",
    "snapshots": with_sorted("summary"),
    **dict.fromkeys(("manifests", "all_manifests", "partitions", "history", "refs", "metadata_log_entries"), "*"),
}


def settings(name="warehouse"):
    return iceberg_scenarios.settings(Path.cwd() / name) | {"spark.sql.session.timeZone": "UTC"}


def start_spark():
    PySparkLogger.getLogger("SQLQueryContextLogger").disabled = True  # expected errors come with whole stacks
    return real_spark.start(
        Path.cwd(),
        settings() | {"spark.driver.extraClassPath": f"{servers.iceberg_class_path()}:{databases.driver_jars()}"},
    )


def sparkc(text):
    return cases.Store("", settings(), None).sql(text)


def engine_of(session):
    return lambda text: [row[0] for row in session.sql(text).collect()]


def assert_same_rows(spark, query):
    text = f"SELECT hex(string(struct(*))) FROM ({query})"
    ours, theirs = (Counter(map(bytes.fromhex, engine(text))) for engine in (sparkc, engine_of(spark)))
    assert ours == theirs, (query, sorted(ours - theirs)[:2], sorted(theirs - ours)[:2])


def in_spark(function):
    """The check runs in a process with the release of Spark that Iceberg is built for."""

    def check(_):
        command = [sys.executable, __file__, "--in", function.__name__]
        check_delta.run(command, PYTHONPATH=str(servers.iceberg_pyspark()))

    check.__name__, check.function = function.__name__, function
    return check


def play(spark):
    return {title: iceberg_scenarios.play(spark, title, steps) for title, steps in iceberg_scenarios.load().items()}


def compare_tables(spark):
    tables = sorted(path.parent for path in Path("warehouse").glob("*/*/metadata"))
    assert len(tables) >= len(iceberg_scenarios.load())
    for table in tables:
        name = f"ice.{table.parent.name}.{table.name}"
        assert_same_rows(spark, f"SELECT count(*), sum(hash(to_json(struct(*)))), sum(_pos) FROM {name}")
        for selector, columns in METADATA_TABLES.items():
            assert_same_rows(spark, f"SELECT {columns} FROM {name}.{selector}")


@in_spark
def the_recorded_answers_are_sparks_and_we_read_its_tables(spark):
    compare_with_recorded(spark)
    compare_tables(spark)


@in_spark
def spark_reads_what_we_wrote(spark):
    command = cases.Store("", settings(), None).command("submit", {})
    subprocess.run([*command, __file__, "--play"], env=cases.ENV, check=True, timeout=cases.WAIT_S)
    compare_tables(spark)


@in_spark
def spark_takes_random_turns_with_us(spark):
    for layout in iceberg_model.LAYOUTS:
        model = iceberg_model.Model(Path.cwd() / "warehouse", layout, layout)
        model.play([sparkc, engine_of(spark)], layout, 1)
        model.check(sparkc)
        model.check(engine_of(spark))
    assert_same_rows(spark, "SELECT id, _row_id, _last_updated_sequence_number FROM ice.db.vectors")


@in_spark
def equality_deletes_are_sparks(spark):
    expected = iceberg_deletes.make_table(Path.cwd() / "warehouse/db/t")
    assert sorted(engine_of(spark)("SELECT id FROM ice.db.t")) == expected
    sparkc("UPDATE ice.db.t SET s = 'changed' WHERE id % 5 = 0")
    assert_same_rows(spark, "TABLE ice.db.t")


@in_spark
def mixed_writers_lose_no_commit(spark):
    """Each writer counts up a row of its own file, and appends rows."""
    sparkc(f"""CREATE TABLE ice.db.t USING iceberg PARTITIONED BY (writer)
        TBLPROPERTIES ('commit.retry.num-retries' = '200', 'commit.retry.max-wait-ms' = '500')
        AS SELECT id AS writer, 0 AS n FROM range({WRITERS})""")

    def write(writer):
        statements = [f"UPDATE ice.db.t SET n = n + 1 WHERE writer = {writer} AND n >= 0"] * COMMITS
        statements += [f"INSERT INTO ice.db.t VALUES ({writer}, -1)"] * COMMITS
        for statement in statements if writer % 2 else [";".join(statements)]:
            (spark.sql if writer % 2 else sparkc)(statement)

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(write, range(WRITERS)))
    query = "SELECT concat_ws(' ', max(n), count(*)) FROM ice.db.t GROUP BY writer"
    assert sparkc(query) == engine_of(spark)(query) == [f"{COMMITS} {COMMITS + 1}"] * WRITERS


@in_spark
def overwrites_conflict_as_in_spark(spark):
    iceberg_isolation.check(spark)


@in_spark
def imported_files_are_as_sparks(spark):
    avro = {"spark.jars.packages": "org.apache.spark:spark-avro_2.13:4.2.0"}
    iceberg_imports.check(spark, cases.Store("", settings() | avro, None).sql)


@in_spark
def spark_shares_a_jdbc_catalog_and_its_views(spark):
    iceberg_views.check(spark)


def rest_catalog(_):
    iceberg_rest.checks()


def icebergs_own_rest_handlers(_):
    iceberg_rest.against_icebergs_handlers([__file__, "--compare"])


def compare_with_recorded(spark):
    played, recorded = (itertools.chain(*s.values()) for s in (play(spark), iceberg_scenarios.load()))
    assert not (changed := [now for now, then in zip(played, recorded, strict=True) if now != then]), changed


@in_spark
def record(spark):
    iceberg_scenarios.store(play(spark))


def main(mode="", name="", *_):
    if mode == "--in":
        globals()[name].function(start_spark())
    elif mode == "--play":
        play(SparkSession.builder.getOrCreate())
    elif mode == "--compare":
        spark = SparkSession.builder.getOrCreate()
        compare_with_recorded(spark)
        for scenario in catalog_scenarios.SCENARIOS:
            catalog_scenarios.play(
                catalog_scenarios.Catalog(spark, "ice", {"statistics"}), scenario, f"of_{scenario.__name__}"
            )
    elif mode == "--record":
        record(None)
    else:
        checks = [the_recorded_answers_are_sparks_and_we_read_its_tables, spark_reads_what_we_wrote]
        checks += [spark_takes_random_turns_with_us, equality_deletes_are_sparks, mixed_writers_lose_no_commit]
        checks += [overwrites_conflict_as_in_spark, imported_files_are_as_sparks]
        return cases.run(
            cases.Store("", {}, None),
            [*checks, spark_shares_a_jdbc_catalog_and_its_views, rest_catalog, icebergs_own_rest_handlers],
        )
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
