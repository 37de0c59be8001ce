"""The workers' shortcuts give what PySpark's own worker does. That runs where an unknown release has changed it."""

import contextlib
import enum
import os
import re
import sys
import time
from datetime import date, datetime
from decimal import Decimal

import numpy as np
import pandas as pd
import pytest
from engines import session_of
from pyspark.errors import PythonException
from pyspark.sql import Row, SparkSession
from pyspark.sql import functions as F
from server import connect_server
from test_dataframes import rows

TYPES = ["boolean", "byte", "short", "int", "long", "float", "double", "string"]
COLUMNS = {
    "numbers": ["id", "int(id)", "id / 4", "id % 3 = 0", "tinyint(id)", "smallint(id)", "float(id)"],
    "nulls": ["nullif(id, 3)", "nullif(id, 4) / 4", "nullif(id, 5) > 2"],
    "strings": ["IF(id % 4 = 1, NULL, repeat('é', int(id)))", "nullif(id, 2) / 2", "binary(string(id))"],
    "times": ["timestamp_seconds(nullif(id, 2))", "date_from_unix_date(int(id))", "nullif(id, 1) * 1.5"],
    "nested": ["array(id, nullif(id, 3))", "struct(nullif(id, 2) AS x)", "map(id, 'v')"],
}


@pytest.fixture(scope="module")
def stock_server(tmp_path_factory):
    site = tmp_path_factory.mktemp("site")
    version = "sys.modules['pyspark.version'] = types.SimpleNamespace(__version__='4.99.0')"
    digests = "{'pyspark.worker.read_udfs': ('other', 'other')}"
    changed = f"sys.modules['sparkc_shared.patch_list'] = types.SimpleNamespace(DIGESTS={digests})"
    (site / "sitecustomize.py").write_text(f"import sys, types\n{version}\n{changed}\n")
    with connect_server("--master", "local[1]", env={"PYTHONPATH": str(site)}) as process:
        yield process


@pytest.fixture(scope="module")
def stock(stock_server):
    yield from session_of(stock_server)


@pytest.fixture(scope="module")
def spark(server):
    """One for all tests, since each session starts workers of its own."""
    with new_session(server) as session:
        session.conf.set("spark.sql.session.timeZone", "UTC")
        yield session


@contextlib.contextmanager
def new_session(server):
    session = SparkSession.builder.remote(server.url).create()
    try:
        yield session
    finally:
        session.stop()


def outcome(session, query):
    try:
        return sorted(map(repr, query(session).collect()))
    except PythonException as error:
        return re.findall(r"^[\w.]+(?:Error|Exception|Arrow\w+)(?:: .*)?$", str(error), re.MULTILINE)[-1]


@pytest.fixture
def same(spark, stock):
    def check(query, case=None):
        ours = outcome(spark, query)
        assert ours == outcome(stock, query), case
        return ours

    return check


def test_only_one_side_has_shortcuts(spark, stock):
    has = F.udf(lambda: sys.modules["sparkc_worker.stock"].HAS_SHORTCUTS, "boolean")
    assert [rows(session.range(1).select(has())) for session in (spark, stock)] == [[(True,)], [(False,)]]


@pytest.mark.parametrize("returns", [*TYPES, "array<long>", "decimal(5,1)", "timestamp"])
@pytest.mark.nightly(one_in=4)
def test_results_of_row_functions(same, returns):
    class Color(str, enum.Enum):  # noqa: UP042  (its str() is not its value)
        RED = "red"

    cases = [
        *([0, -128, 127], [1, None], [None, None], [128, 1], [1 << 31, 1], [1 << 63, 1], [1 << 63, None], [1, True]),
        *([True, False], [0.1, -0.0], [1e300, float("nan")], [2.0, 1], [1.5, None], [np.int64(1), np.float32(2)]),
        *(["", "é😀", ""], ["a\0b", ""], ["1", None], ["\ud800"], [b"x", "y"], [Color.RED], [""]),
        *([[1], [None]], [Decimal("1.25")], [datetime(2020, 1, 2)]),
    ]
    for values in cases:
        function = F.udf(values.__getitem__, returns, useArrow=True)
        same(lambda s, f=function, v=values: s.range(0, len(v), 1, 1).select("id", f("id")), values)


@pytest.mark.parametrize("columns", COLUMNS)
def test_arguments(same, columns):
    by_row = F.udf(lambda *values, **named: repr((values, named)), useArrow=True)

    @F.pandas_udf("string")
    def by_batch(column):
        return pd.Series([repr(column)] * len(column))

    def query(session):
        a, b, c, *_ = each = list(map(F.expr, COLUMNS[columns]))
        return session.range(0, 8, 1, 1).select(
            by_row(), by_row(a, b, last=c), *map(by_row, each), *map(by_batch, each)
        )

    assert len(same(query)) == 8


def test_a_row_function_cannot_end_its_batch_early(same):
    stop = F.udf(lambda *_: next(iter(())), useArrow=True)
    for arguments in (), ("id",), ("id", "id"):
        assert "STOP_ITERATION" in same(lambda s, a=arguments: s.range(2).select(stop(*a)))


def series_cases():
    return [
        *(pd.Series([1, 0], dtype=t) for t in ("bool", "int8", "int16", "int32", "int64", "uint8", "float32", ">i8")),
        *(pd.Series([1, None], dtype=t) for t in ("float32", "float64", "Int64", "object", "category")),
        *(pd.Series(["é", None], dtype=t) for t in ("object", "string", "string[pyarrow]", "category")),
        *(pd.Series(["a", x], dtype=object) for x in (np.nan, pd.NA, pd.NaT, 1, b"\xff", "\ud800", date(2020, 1, 2))),
        *(pd.Series([1 << 40, 1]), pd.Series([0.5, np.inf]), pd.Series(range(4))[::-2], pd.Series([1])),
    ]


@pytest.mark.parametrize("returns", TYPES)
@pytest.mark.nightly
def test_results_of_pandas_functions(same, returns):
    for result in [*series_cases(), np.array([1, 2]), None]:
        function = F.pandas_udf(lambda _, r=result: r, returns)
        same(lambda s, f=function: s.range(0, 2, 1, 1).select("id", f("id")), result)


def test_a_pandas_function_may_change_its_argument(spark):
    @F.pandas_udf("long")
    def first_is_nine(column):
        column.iloc[0] = 9
        return column

    assert rows(spark.range(0, 2, 1, 1).select("id", first_is_nine("id"))) == [(0, 9), (1, 1)]


@pytest.mark.parametrize("columns", COLUMNS)
@pytest.mark.parametrize("keys", [[], ["id % 40"], ["nullif(id % 40, 1)", "string(id % 2)", "id % 2 / 2"]])
@pytest.mark.nightly(one_in=4)
def test_groups_and_keys(same, columns, keys):
    def describe(key, frame):
        return pd.DataFrame({"text": [repr((key, frame.index, frame.dtypes, frame.to_dict()))]})

    def query(session):
        df = session.range(0, 80, 1, 1).selectExpr("id", *(f"{c} AS c{i}" for i, c in enumerate(COLUMNS[columns])))
        return df.groupBy(*map(F.expr, keys)).applyInPandas(describe, "text string")

    assert len(same(query)) >= (40 if keys else 1)


@pytest.mark.nightly
def test_results_of_groups(same):
    good = pd.DataFrame({"n": [1, 2], "s": ["a", None]})
    cases = [
        *(good, good[:0], pd.DataFrame(), good[["s", "n"]], good[["n"]], good.assign(x=1), good.n, None),
        *(good.set_axis([0, 1], axis=1), good.set_axis(["n", "n"], axis=1), pd.DataFrame(index=[0])),
        *(
            good.assign(**{name: values.set_axis([0, 1])})
            for name in "ns"
            for values in series_cases()
            if len(values) == 2
        ),
    ]
    for odd in cases:

        def query(session, odd=odd):
            groups = session.range(0, 40, 1, 1).groupBy("id")
            return groups.applyInPandas(lambda key, _: odd if key[0] % 3 == 2 else good, "n long, s string")

        same(query, odd)


@pytest.mark.parametrize(
    "setting",
    [
        "spark.sql.execution.arrow.useLargeVarTypes",
        "spark.sql.execution.pythonUDF.pandas.preferIntExtensionDtype",
        "spark.sql.legacy.execution.pythonUDF.pandas.conversion.enabled",
    ],
)
@pytest.mark.nightly(one_in=3)
def test_settings(same, setting, request):
    by_row = F.udf(lambda x: repr(x), useArrow=True)
    by_batch = F.pandas_udf(lambda x: x.astype(str) + str(x.dtype), "string")

    def query(session):
        session.conf.set(setting, "true")
        request.addfinalizer(lambda: session.conf.unset(setting))
        df = session.range(0, 40, 1, 1).select(
            "id", by_row(F.expr("nullif(id, 1)")).alias("a"), by_batch("id").alias("b")
        )
        return df.groupBy("id").applyInPandas(lambda rows: rows.assign(a=rows.a + str(rows.id.dtype)), df.schema)

    assert len(same(query)) == 40


def test_groups_share_no_memory(spark):
    """Neither do the frames that a function gets, nor the results that wait to be sent."""
    result, kept = pd.DataFrame({"n": [0]}), []

    def reuse(frame):
        assert all((earlier.id == -1).all() for earlier in kept)
        result.iloc[0, 0] = frame.id[0]
        frame.iloc[0, 0] = -1
        kept[:] = [frame]
        return result

    df = spark.range(0, 500, 1, 1).groupBy("id").applyInPandas(reuse, "n long")
    assert sorted(rows(df)) == [(n,) for n in range(500)]


@pytest.mark.parametrize("partitions", [1, 4])
def test_a_few_groups_are_spread_over_the_cores(spark, tmp_path, partitions):
    """Each call waits for a second process."""

    def meet(frame):
        (tmp_path / str(os.getpid())).touch()
        deadline = time.monotonic() + 60
        while len(os.listdir(tmp_path)) < 2:
            assert time.monotonic() < deadline
            time.sleep(0.02)
        return pd.DataFrame({"n": [len(frame)]})

    groups = spark.range(0, 1_000_000, 1, partitions).groupBy(F.col("id") % 10)
    assert rows(groups.applyInPandas(meet, "n long")) == [(100_000,)] * 10


@pytest.mark.nightly
def test_pandas_is_imported_on_demand_and_then_inherited():
    has_pandas = F.udf(lambda: str("pandas" in sys.modules))
    with connect_server() as server:
        with new_session(server) as session:
            assert rows(session.range(1).select(has_pandas())) == [("False",)]
            session.range(1).select(F.pandas_udf(lambda x: x, "long")("id")).collect()
        with new_session(server) as session:
            assert rows(session.range(1).select(has_pandas())) == [("True",)]


def test_what_shuffles_call(spark):
    keys = [None, 0, -1, 1 << 70, 0.5, "", "é", b"x", (), (None,), (1, ("a", -2.5), ()), Row(a=1), frozenset("ab")]

    @F.udf("array<boolean>")
    def agreements():
        from pyspark.core.rdd import portable_hash
        from pyspark.shuffle import get_used_memory

        same_memory = abs(get_used_memory() - get_used_memory.__wrapped__()) <= 2
        return [same_memory, *(portable_hash(key) == portable_hash.__wrapped__(key) for key in keys)]

    assert rows(spark.range(1).select(agreements())) == [([True] * (1 + len(keys)),)]
