"""A row's value of a random nested expression is the same alone and among 10,000 other rows.

One seed covers every scalar function. SC_SEED=first SC_SECONDS=500 runs other seeds for longer.
"""

import contextlib
import random

import pytest
from pyspark.errors import AnalysisException, PySparkException
from pyspark.sql import SparkSession
from random_expressions import Grammar, bench_functions, messy_table
from server import connect_server
from support.harness import seeds

DISTINCT_ROWS, ROWS = 61, 10_000
DEPTHS = (3, 1, 0, 0, 0, 0, 0, 0)  # of the attempts at a call: most functions refuse some values
# The crowd's columns reach a function as dictionaries, as flat vectors, or under a selection.
CROWDS = ("encoded WHERE true", "plain WHERE true", "encoded WHERE hash(serial) % 3 = 0", "plain WHERE serial % 7 > 0")


@pytest.fixture(scope="module")
def server():
    with connect_server(*bench_functions.OPTIONS) as process:
        yield process


class Comparison:
    def __init__(self, alone, crowd, seed):
        self.alone, self.crowd, self.rng = alone, crowd, random.Random(seed)
        self.failures, self.compared = [], 0
        messy_table(crowd, DISTINCT_ROWS, seed).write.mode("overwrite").saveAsTable("few")
        picks = crowd.range(ROWS).selectExpr("id AS serial", f"pmod(xxhash64(id), {DISTINCT_ROWS}) AS id")
        many = picks.join(crowd.table("few"), "id").orderBy("serial").write.mode("overwrite")
        many.saveAsTable("encoded")
        many.option("parquet.enable.dictionary", "false").saveAsTable("plain")
        alone.conf.set("spark.sparkc.batchSize", 1)
        alone.conf.set("spark.sql.optimizer.excludedRules", "*")
        for session in alone, crowd:
            session.conf.set("spark.sql.ansi.enabled", seed % 3 == 2)
            session.conf.set("spark.sql.session.timeZone", "Europe/Oslo")
        self.grammar = Grammar(self.rng, dict(crowd.table("few").drop("id", "tidy").dtypes), self.types_of)

    def types_of(self, expressions):
        with contextlib.suppress(AnalysisException):
            return [sql_type for _, sql_type in self.crowd.table("few").selectExpr(*expressions).dtypes]
        return [None] if len(expressions) == 1 else [self.types_of([each])[0] for each in expressions]

    def values(self, session, source, sql):
        """The set of (row, value), or an error's class."""
        table, _, condition = source.partition(" WHERE ")
        rows = session.table(table).where(condition).selectExpr("id", f"binary(string({sql})) AS value").distinct()
        try:
            result = session.client.to_table(rows._plan.to_proto(session.client), {})[0]
        except PySparkException as error:
            if "INTERNAL_ERROR" in str(error):
                self.failures.append(f"{sql}\n    FROM {source}: {str(error)[:300]}")
            return str(error)[:200]
        return set(zip(*result.to_pydict().values(), strict=True))

    def compare(self, sql):
        """Returns whether the expression has values. If it fails for a row alone, it may or may not in a crowd."""
        for condition in "true", "tidy":
            expected = self.values(self.alone, f"few WHERE {condition}", sql)
            if isinstance(expected, set):
                source = f"{self.rng.choice(CROWDS)} AND {condition}"
                found = self.values(self.crowd, source, sql)
                if found != expected:
                    self.failures.append(f"{sql}\n    FROM {source}: {difference(found, expected)}")
                self.compared += 1
                return True
        return False

    def cover_every_call(self):
        covered = set()
        for call in self.rng.sample(self.grammar.calls, len(self.grammar.calls)):
            for depth in DEPTHS:
                if call in covered:
                    break
                expression = self.grammar.around(call, depth)
                if self.compare(expression.sql):
                    covered |= expression.calls
            if call not in covered and not self.compare(call):
                self.failures.append(f"{call} has no values: {self.values(self.alone, 'few WHERE tidy', call)}")


def difference(found, expected):
    if isinstance(found, str):
        return found
    row = min(row for row, _ in found ^ expected)
    among, alone = ([value for each, value in values if each == row] for values in (found - expected, expected))
    return f"row {row} is {alone!s:.300} alone, but {among!s:.300}"


def test_a_value_does_not_depend_on_other_rows(server):
    failures, compared = [], 0
    for seed in seeds(1):
        builder = SparkSession.builder.remote(server.url)
        with builder.create() as alone, builder.create() as crowd:
            comparison = Comparison(alone, crowd, seed)
            comparison.cover_every_call()
        failures += [f"SC_SEED={seed}: {failure}" for failure in comparison.failures]
        compared += comparison.compared
    print(f"{compared} expressions compared")
    if failures:
        pytest.fail("\n".join([f"{len(failures)} failures", *sorted(failures, key=len)[:20]]), pytrace=False)


@pytest.mark.parametrize(
    ("sql", "expected"),
    [
        ("schema_of_variant(to_variant_object(transform(numbers, x -> struct(x))))", "ARRAY<OBJECT<x: BIGINT>>"),
        ("array_distinct(transform(numbers, x -> schema_of_variant(to_variant_object(array(x)))))", ["ARRAY<BIGINT>"]),
        ("size(variant_get(to_variant_object(numbers), '$', 'array<string>'))", 200),
        ("size(CAST(to_variant_object(numbers) AS ARRAY<STRING>))", 200),
        ("size(try_variant_get(to_variant_object(numbers), '$', 'array<string>'))", 200),
    ],
)
def test_a_batch_that_exceeds_its_memory_is_not_taken_for_bad_values(server, sql, expected):
    with SparkSession.builder.remote(server.url).create() as spark:
        rows = spark.range(0, 2048, 1, 1).selectExpr("sequence(id, id + 199) AS numbers")
        counts = rows.selectExpr(f"{sql} AS value").groupBy("value").count().collect()
        assert list(map(tuple, counts)) == [(expected, 2048)]
