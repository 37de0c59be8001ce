"""Mixed statements in many short sessions, and in one that lasts.

Each action takes a session and a number that no other action gets, so that no name, plan or text repeats. It checks
its answers, undoes what it has defined unless it is told to `leave` that to the session's end, and returns the number
of its statements.
"""

import itertools
import logging
import os
from concurrent.futures import ThreadPoolExecutor

from engine import engine, expect, open_session
from harness import WAIT_S, until
from pyspark.errors import PySparkException
from pyspark.sql import functions as F
from pyspark.sql.connect.session import SparkSession
from usage import COMPARED, count_python, measure

STATEMENTS_PER_SESSION = 25
LASTING_SHARE = 0.4  # of the statements
ABANDONED_EVERY = 4
SESSION_TIMEOUT_S = 30
MARKER = "abandoned.txt"


def expect_error(condition, action):
    try:
        action()
    except PySparkException as error:
        assert condition in str(error), f"expected {condition}, found {error}"
    else:
        raise AssertionError(f"expected {condition}")


def queries(spark, n, leave):
    expect(spark.sql("SELECT :n + 1, upper(:s)", args={"n": n, "s": f"a{n}"}), (n + 1, f"A{n}"))
    expect(spark.sql(f"SELECT id % 2, count(*) + {n} FROM range(0, 1000, 1, 4) GROUP BY 1"), (0, 500 + n), (1, 500 + n))
    expect(spark.range(n, n + 100).join(spark.range(n + 98, n + 200), "id"), (n + 98,), (n + 99,))
    expect(spark.sql(f"SELECT max(r) FROM (SELECT rank() OVER (ORDER BY id) r FROM range({n}, {n + 50}))"), (50,))
    expect(spark.sql(f"SELECT regexp_extract('k{n}=' || id, 'k{n}=([0-9]+)') FROM range(2)"), ("0",), ("1",))
    twice = f"WITH t AS (SELECT id % 3 k, count(*) c FROM range({n}, {n + 30}) GROUP BY 1)"
    expect(spark.sql(f"{twice} SELECT sum(a.c * b.c) FROM t a JOIN t b USING (k)"), (300,))
    return 6


def temporary_objects(spark, n, leave):
    spark.range(n, n + 10).createOrReplaceTempView(f"v{n}")
    spark.sql(f"DECLARE x{n} = {n}")
    spark.sql(f"CREATE TEMPORARY FUNCTION f{n}(a LONG) RETURNS LONG RETURN a + {n}")
    expect(spark.sql(f"SELECT f{n}(min(id)) + x{n} FROM v{n}"), (3 * n,))
    if leave:
        return 4
    for what in f"VIEW v{n}", f"TEMPORARY VARIABLE x{n}", f"TEMPORARY FUNCTION f{n}":
        spark.sql(f"DROP {what}")
    return 7


def cache(spark, n, leave):
    """A cache belongs to the server, as in Spark, so it never ends with a session."""
    frame = spark.range(n, n + 5000, 1, 2).withColumn("text", F.col("id").cast("string")).cache()
    expect(frame.agg(F.count("text")), (5000,))
    expect(frame.where(F.col("id") == n), (n, str(n)))
    frame.unpersist()
    return 4


def checkpoint(spark, n, leave):
    SparkSession._active_session.session = spark  # PySpark gives a checkpoint to the active session
    frame = spark.range(n, n + 5000, 1, 2).localCheckpoint()
    expect(frame.agg(F.min("id")), (n,))
    if leave:
        spark.kept.append(frame)  # the client releases it when it is collected
    return 2


def local_data(spark, n, leave):
    rows = [(n + i, f"row {i}") for i in range(20)]
    expect(spark.createDataFrame(rows, "id long, text string").repartition(2), *rows)
    return 1


def python_function(spark, n, leave):
    expect(spark.range(2).select(F.udf(lambda x: x + n, "long", useArrow=False)("id")), (n,), (n + 1,))
    failing = F.udf(lambda x: n // 0, "long", useArrow=False)
    expect_error("ZeroDivisionError", spark.range(1).select(failing("id")).collect)
    return 2


def failures(spark, n, leave):
    expect_error("PARSE_SYNTAX_ERROR", lambda: spark.sql(f"SELEC {n}"))
    expect_error("TABLE_OR_VIEW_NOT_FOUND", lambda: spark.table(f"missing{n}").collect())
    expect_error("UNRESOLVED_COLUMN", lambda: spark.range(1).select(f"c{n}").collect())
    expect_error(
        "DIVIDE_BY_ZERO", lambda: spark.sql(f"SELECT sum({n} / (id - 700)) FROM range(0, 999, 1, 4)").collect()
    )
    return 4


def interruption(spark, n, leave):
    endless = spark.range(n, 1 << 50, 1, 2).agg(F.max(F.xxhash64("id")))
    with ThreadPoolExecutor(1) as pool:
        result = pool.submit(endless.collect)
        until("an operation to interrupt", spark.interruptAll, 0.002)
        expect_error("OPERATION_CANCELED", lambda: result.result(WAIT_S))
    return 1


def table(spark, name, table_format, n):
    spark.sql(f"CREATE TABLE {name} (id LONG, k INT) USING {table_format} PARTITIONED BY (k)")
    spark.sql(f"INSERT INTO {name} SELECT id, int(id % 2) FROM range({n}, {n + 10})")
    expect_error("DIVIDE_BY_ZERO", lambda: spark.sql(f"INSERT INTO {name} SELECT 1 div (id - 5), 0 FROM range(9)"))
    spark.sql(f"ALTER TABLE {name} SET TBLPROPERTIES ('number' = '{n}')")
    expect(spark.sql(f"SELECT count(*), min(id) FROM {name}"), (10, n))
    spark.sql(f"DROP TABLE {name} PURGE")
    return 6


def parquet_table(spark, n, leave):
    return table(spark, f"t{n}", "parquet", n)


def delta_table(spark, n, leave):
    return table(spark, f"t{n}", "delta", n)


def iceberg_table(spark, n, leave):
    return table(spark, f"lake.db.t{n}", "iceberg", n)


def definitions(spark, n, leave):
    spark.sql(f"CREATE DATABASE d{n}")
    spark.sql(f"CREATE VIEW d{n}.v AS SELECT {n} AS n")
    expect(spark.table(f"d{n}.v"), (n,))
    spark.sql(f"DROP DATABASE d{n} CASCADE")
    return 4


COMMON = [queries, temporary_objects, cache, checkpoint, local_data, failures, interruption]
ACTIONS = [*COMMON, parquet_table, definitions, *COMMON, delta_table, *COMMON, iceberg_table, python_function]


class Client:
    """Goes through the actions in turn, whichever session it is given."""

    def __init__(self, numbers, leave):
        self.numbers, self.leave = numbers, leave
        self.actions = itertools.cycle(ACTIONS)
        self.statements = 0

    def run(self, spark, total):
        while self.statements < total:
            self.statements += next(self.actions)(spark, next(self.numbers), self.leave)


def abandon(spark, marker):
    """The artifact shows for how long the server keeps the session."""
    spark.addArtifact(str(marker), file=True)
    spark.release_session_on_close = False


def statements(share, parts, executors, sessions):
    master = "local[2]" if executors == 1 else f"local-cluster[{executors},1,1024]"
    logging.disable(logging.ERROR)  # PySpark logs each failed statement
    timeout = {"spark.connect.session.manager.defaultSessionTimeout": f"{SESSION_TIMEOUT_S}s"}
    sessions_per_part = max(1, round(sessions * share / parts))
    numbers = itertools.count(1)
    brief, lasting = Client(numbers, leave=True), Client(numbers, leave=False)
    with (
        engine(master, sessions_per_part * STATEMENTS_PER_SESSION // 5, timeout) as server,
        open_session(server) as own,
    ):
        marker = server.directory / MARKER
        marker.touch()

        def is_settled():
            own.conf.get("spark.sql.ansi.enabled")  # keeps this session alive
            is_abandoned = any(MARKER in files for _, _, files in os.walk(server.scratch))
            return not is_abandoned and count_python(server) <= executors  # each keeps one to fork from

        def usage(part):
            if part in COMPARED:
                until("the end of abandoned sessions and idle Python workers", is_settled, 0.5)
                python_function(own, next(numbers), leave=False)  # a pool notices ended workers when it is used
            steps = brief.statements + lasting.statements
            return {"server": measure(server, part, steps, [server.scratch, server.tables])}

        yield usage(0)
        for number in range(1, parts * sessions_per_part + 1):
            with open_session(server) as spark:
                spark.kept = []
                brief.run(spark, number * STATEMENTS_PER_SESSION * (1 - LASTING_SHARE))
                if number % ABANDONED_EVERY == 0:
                    abandon(spark, marker)
            lasting.run(own, number * STATEMENTS_PER_SESSION * LASTING_SHARE)
            if number % sessions_per_part == 0:
                yield usage(number // sessions_per_part)
