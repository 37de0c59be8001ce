"""The statements of metastore_scenarios.txt, with the answers of Spark on Hive's metastore below each.

A scenario has the database $db and the directory @/ to itself, and @/wh is the warehouse.
"""

import itertools
from pathlib import Path

import iceberg_scenarios

FILE = Path(__file__).with_suffix(".txt")
QUERIES = ("SELECT", "TABLE", "SHOW", "DESCRIBE")
OF_SESSION = ("SET", "RESET", "USE")
WIDE = ", ".join(f"'{'é' * 30}{i}'" for i in range(80))  # a schema that takes several parameters

DELTA = {
    "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
}


def iceberg(kind):
    settings = {"spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions"}
    for name, implementation in (("spark_catalog", "SparkSessionCatalog"), ("ice", "SparkCatalog")):
        prefix = f"spark.sql.catalog.{name}"
        settings |= {prefix: f"org.apache.iceberg.spark.{implementation}"}
        settings |= {f"{prefix}.type": kind, f"{prefix}.cache-enabled": "false"}
    return settings


def load():
    return iceberg_scenarios.load(FILE)


def store(scenarios):
    iceberg_scenarios.store(scenarios, FILE)


def play(title, database, warehouse, writers, readers):
    """The writers take turns at the changes, and all readers run each query.

    Yields the statement, the session, its answer and its exception.
    """
    directory = warehouse.with_name(database)
    turns = itertools.cycle(writers)
    next(turns).sql(f"CREATE DATABASE {database}")
    for session in readers:
        session.sql(f"USE {database}")
    for statement, _ in load()[title]:
        text = statement.replace("@/wh/", f"{warehouse}/").replace("@/", f"{directory}/")
        text = text.replace("$db", database).replace("$wide", WIDE)
        for session in readers if statement.startswith(QUERIES + OF_SESSION) else [next(turns)]:
            try:
                result = session.sql(text)
                rows = iceberg_scenarios.rows_of(result) if statement.startswith(QUERIES) else []
                yield statement, session, [row.replace(database, "$db") for row in rows], None
            except Exception as error:
                yield statement, session, ["error"], error


def differences(title, database, warehouse, writers, readers):
    """From the recorded answers, as lines of text."""
    steps = load()[title]
    expected = [
        answer
        for statement, answer in steps
        for _ in range(len(readers) if statement.startswith(QUERIES + OF_SESSION) else 1)
    ]
    played = play(title, database, warehouse, writers, readers)
    return [
        f"{database}, reader {readers.index(session)}: {statement}: {answer} is not {wanted} {str(error or '')[:400]}"
        for (statement, session, answer, error), wanted in zip(played, expected, strict=True)
        if answer != wanted
    ]
