"""A random program returns the same rows however it is run. The reference has one thread and no optimizations.

SC_SEED=first SC_SECONDS=500 runs other programs for longer; a failure prints its seed and a short program.
"""

import contextlib
import itertools
import random
from collections import Counter

import pytest
import random_programs as programs
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from server import connect_server
from support.harness import SEED_SETTING, seeds

PROGRAMS = 100  # about a minute


def rows_of(df):
    return Counter(zip(*(column.to_pylist() for column in df.toArrow().columns), strict=True))


def difference(expected, found):
    missing, extra = expected - found, found - expected
    if not missing and not extra:
        return None
    return f"lacks {missing.total()} rows, as {list(missing)[:2]}, and adds {extra.total()}, as {list(extra)[:2]}"


class Engine:
    def __init__(self, spark, data, batch_rows, excluded=""):
        self.spark = spark
        self.names = programs.namespace(spark, data)
        spark.conf.set("spark.sql.optimizer.excludedRules", excluded)
        spark.conf.set("spark.sparkc.batchSize", batch_rows)

    def define(self, program, **given):
        names = self.names | given
        exec(programs.source_code({name: step for name, step in program.items() if name not in given}), names)
        return names

    def run(self, program):
        self.spark.catalog.clearCache()
        return rows_of(self.define(program)[programs.result_of(program)])

    def difference_if_recreated(self, program, name):
        program = programs.sorted_after(program, name)
        result = programs.result_of(program)
        self.spark.catalog.clearCache()
        frames = self.define(program)
        copy = self.spark.createDataFrame(frames[name].toArrow(), programs.SCHEMA)
        return difference(rows_of(frames[result]), rows_of(self.define(program, **{name: copy})[result]))


@pytest.fixture
def engines(remote, tmp_path):
    programs.write_tables(tmp_path)
    with contextlib.ExitStack() as stack:
        sessions = []
        for master in ("local[1]", "local[2]", "local[64]"):
            server = stack.enter_context(connect_server("--master", master))
            sessions.append(SparkSession.builder.remote(server.url).create())
            stack.callback(sessions[-1].stop)
        programs.write_table_formats(sessions[0], tmp_path)
        yield {
            "reference": Engine(sessions[0], tmp_path, 2048, excluded="*"),
            "threads": Engine(sessions[1], tmp_path, 64),
            "many threads": Engine(sessions[2], tmp_path, 64),
            "cluster": Engine(remote, tmp_path, 100),
        }


def fault(engines, program, recreated):
    where = "reference"
    try:
        expected = engines[where].run(program)
        starts_workers = programs.PYTHON.search(programs.source_code(program))  # 64 of them would take seconds
        for where in ("threads", "cluster") if starts_workers else ("threads", "many threads", "cluster"):
            if found := difference(expected, engines[where].run(program)):
                return f"{where}: {found}"
        where = f"threads, with {recreated} created anew"
        found = recreated in program and engines["threads"].difference_if_recreated(program, recreated)
    except PySparkException as error:
        found = f"{str(error)[:200]} … {str(error)[200:][-200:]}"
    return f"{where}: {found}" if found else None


def shrink(engines, program, recreated, found):
    for candidate in programs.smaller(program):
        if again := fault(engines, candidate, recreated):
            return shrink(engines, candidate, recreated, again)
    return f"{found}\n{programs.source_code(program)}"


def test_random_programs(engines):
    failures = []
    for seed in seeds(PROGRAMS):
        program, settings = programs.generate(seed)
        for engine, (key, value) in itertools.product(engines.values(), settings.items()):
            engine.spark.conf.set(key, value)
        engines["cluster"].spark.conf.set(SEED_SETTING, seed * (seed % 2))  # every other one with forced distribution
        recreated = random.Random(seed).choice(list(program)[:-1])
        if found := fault(engines, program, recreated):
            failures.append(f"seed {seed}, {shrink(engines, program, recreated, found)}")
    print(f"the last seed was {seed}")
    if failures:
        pytest.fail("\n\n".join(failures), pytrace=False)
