"""The optimizations of sparkc_shared/optimizations.py change no value and no error. test_border.py runs this."""

import collections
import gc
import re
import zoneinfo
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from operator import add
from unittest import mock

import numpy as np
import pandas as pd
import pytest
from pyspark import RDD
from pyspark.sql import Row, SparkSession

EXCLUDED = "spark.sql.optimizer.excludedRules"
ARROW = "spark.sql.execution.arrow.pyspark.enabled"
Point = collections.namedtuple("Point", "x y")


@pytest.fixture(scope="module")
def spark():
    session = SparkSession.builder.master("local[2]").config("spark.sparkc.batchSize", 333).getOrCreate()
    yield session
    session.stop()


def outcome(action):
    try:
        return repr(action())
    except Exception as error:
        return f"{type(error).__name__}: {error}"


def both(spark, name, action):
    """What the action gives with the optimization, which must equal what it gives without."""
    spark.conf.set(EXCLUDED, f"TopN, {name}")
    try:
        general = outcome(action)
    finally:
        spark.conf.unset(EXCLUDED)
    quick = outcome(action)
    if quick != general:  # pytest would take minutes to compare the texts
        at = next((i for i, pair in enumerate(zip(quick, general)) if pair[0] != pair[1]), 0)  # noqa: B905
        pytest.fail(f"{quick[max(at - 100, 0) : at + 200]}\ninstead of\n{general[max(at - 100, 0) : at + 200]}")
    return quick


def calls_with_and_without(spark, monkeypatch, name, module, function, action):
    """Does the action call the function? First as usual, and then with the optimization excluded."""
    spy = mock.Mock(wraps=getattr(module, function))
    monkeypatch.setattr(module, function, spy)
    action()
    is_usual = spy.called
    spy.reset_mock()
    spark.conf.set(EXCLUDED, name)
    try:
        action()
    finally:
        spark.conf.unset(EXCLUDED)
    return is_usual, spy.called


def test_results_are_converted_by_column_unless_excluded(spark, monkeypatch):
    from sparkc_shared import row_columns

    collect = spark.range(row_columns.ROWS_MIN).collect
    assert calls_with_and_without(spark, monkeypatch, "ColumnarResults", row_columns, "_values", collect) == (
        True,
        False,
    )


def test_local_data_is_converted_by_column_unless_excluded(spark, monkeypatch):
    from sparkc.sql.parity import local_columns

    def create():
        spark.createDataFrame([(i,) for i in range(100)], "id long")

    calls = calls_with_and_without(spark, monkeypatch, "ColumnarLocalData", local_columns, "columns_of", create)
    assert calls == (True, False)


# ---- results ----

RESULTS = {
    "numbers": ["id", "tinyint(id % 100)", "float(id / 7)", "double(elt(id % 3 + 1, 'NaN', '-0.0', 'inf'))", "id < 9"],
    "strings": ["repeat('é東', int(id % 4))", "binary(string(id))", "NULL"],
    "decimals": [f"CAST((id - 500) / 8 AS DECIMAL({p}))" for p in ("9,2", "38,18", "10,0")] + ["id * 1e-9BD"],
    "dates": ["date_from_unix_date(int(id * 1000 - 719162))", "make_dt_interval(int(id))"],
    "far dates": ["date_from_unix_date(int(id * 10000))"],
    # The hour before 1550368800 is repeated in São Paulo.
    "times": ["timestamp_micros(1550360000000000 + id * 19999999)", "timestamp_micros((id - 500) * 8500000999999)"],
    "far times": ["timestamp_micros(id * 250000000999999)", "timestamp_micros(id * -62000000999999)"],
    "impossible times": ["timestamp_micros(id * 900000000000000)"],
    "times without zones": ["TIMESTAMP_NTZ '1969-12-31 23:59:59.5' + make_dt_interval(int(id - 500))"],
    "arrays": ["slice(array(id, NULL, 3), 1, int(id % 4))", "array(array(id / 2BD), NULL, array())", "array()"],
    "structs": ["struct(nullif(id, 7) AS a, 'é' AS b, id / 4BD AS c)", "struct(struct(binary('b') AS x) AS y)"],
    "struct names": ["named_struct('a', id, 'a', 'second')", "struct()"],
    "nested times": ["array(struct(timestamp_seconds(id * 99999) AS t, date_from_unix_date(int(id)) AS d))"],
    "maps": [
        "map(id, array('a'), -1, NULL)",
        "map(struct(id), map('k', id / 2BD))",
        "map_filter(map(1, 2), (k, v) -> id < 5)",
    ],
    "months": ["make_ym_interval(int(id))"],
}
FAILING = ("far dates", "impossible times", "months")


def result_of(spark, case):
    columns = [form.format(column) for column in RESULTS[case] for form in ("{}", "IF(id % 5 = 2, NULL, {})")]
    return spark.range(0, 1000, 1, 2).selectExpr(*columns).toDF(*(f"c{i}" for i in range(len(columns))))


def described(frame):
    return [(name, column.dtype, column.tolist()) for name, column in frame.items()], frame.index


@pytest.mark.parametrize("case", RESULTS)
def test_rows(spark, case):
    collected = both(spark, "ColumnarResults", lambda: result_of(spark, case).collect())
    assert collected.startswith("[Row(") == (case not in FAILING)
    if case not in FAILING:
        assert both(spark, "ColumnarResults", lambda: list(result_of(spark, case).toLocalIterator())) == collected
        assert both(spark, "ColumnarResults", lambda: result_of(spark, case).rdd.collect()) == collected


@pytest.mark.parametrize(("arrow", "structs"), [(True, "legacy"), (True, "row"), (False, "dict")])
@pytest.mark.parametrize("case", ["decimals", "structs", "struct names", "nested times"])
def test_pandas(spark, case, arrow, structs):
    spark.conf.set(ARROW, arrow)
    spark.conf.set("spark.sql.execution.pandas.structHandlingMode", structs)
    frame = both(spark, "ColumnarResults", lambda: described(result_of(spark, case).toPandas()))
    assert frame.startswith("([('c0'") == ((case, structs) != ("struct names", "legacy"))


def test_rows_of_sliced_arrays_and_user_defined_types(spark):
    from pyspark.ml.linalg import Vectors
    from sparkc_shared.row_columns import table_to_rows

    vectors = spark.createDataFrame([(Vectors.dense(i, 1), [Vectors.sparse(3, {1: i})]) for i in range(200)])
    for df in [vectors, *(result_of(spark, case) for case in RESULTS if case not in FAILING)]:
        table = df._to_table()[0].slice(13, 150)
        assert repr(table_to_rows(table, df.schema, True, True)) == repr(table_to_rows(table, df.schema, True, False))


def test_rows_are_independent_and_skip_the_general_path(spark, monkeypatch):
    from sparkc_shared.arrow_rows import ArrowTableToRowsConversion

    monkeypatch.setattr(ArrowTableToRowsConversion, "convert", None)
    first, second, *_ = spark.range(20_000).selectExpr("id", "array(1) AS a").collect()
    first.__fields__ = ["x", "y"]
    first.y.append(2)
    assert (first, second.asDict(), type(first)) == ((0, [1, 2]), {"id": 1, "a": [1]}, Row)
    assert gc.isenabled()


# ---- local data ----

BERLIN = zoneinfo.ZoneInfo("Europe/Berlin")
REPEATED = datetime(2019, 2, 16, 23, 30, 0, 999_999)
# A type, values that are converted by column, and odd ones that are added one at a time.
LOCAL = [
    ("int", [1, -(2**31)], [2**31, True, 1.0, 1.5, "1", np.int8(3)]),
    ("double", [0.5, float("nan"), -0.0], [1, Decimal(1)]),
    ("string", ["", "é東"], ["\ud800", 1, True, b"x"]),
    ("date", [date.min, date.max], [datetime(2020, 1, 1, 5), 3]),
    ("decimal(6,2)", [Decimal("-0.5"), Decimal("9999.99"), Decimal("1.500")], [1, 1.5]),
    ("decimal(6,2)", [Decimal(0)], list(map(Decimal, ["0.005", "10000", "NaN", "Inf", "1E+2", "-0", str(2**128 + 1)]))),
    ("decimal(38,18)", [Decimal("1" * 20)], [Decimal("4" * 21), Decimal("0." + "5" * 19), Decimal("1E-30")]),
    (
        "timestamp",
        [REPEATED, REPEATED.replace(fold=1), datetime(2018, 11, 4, 0, 30), datetime(1900, 1, 1, 0, 0, 0, 1)],
        [datetime.min, datetime.max, datetime(9000, 1, 1, 0, 0, 0, 999_999), date(2020, 1, 1), pd.Timestamp(5000)],
    ),
    (
        "timestamp",
        [REPEATED.replace(tzinfo=timezone(timedelta(0))), datetime(2020, 10, 25, 2, 30, fold=1, tzinfo=BERLIN)],
        [REPEATED, REPEATED.replace(tzinfo=timezone(timedelta(microseconds=5)))],
    ),
    ("array<long>", [[], [1, None], [2]], [(1,), {1}, "ab", [1.5], ["a"], np.arange(2), [[1]]]),
    ("array<array<timestamp>>", [[[REPEATED], None, []], []], [[REPEATED], [[1]]]),
    ("map<string,decimal(6,2)>", [{}, {"a": Decimal(1), "b": None}], [{None: Decimal(1)}, {1: 2}, [("a", None)]]),
    (
        "struct<x:long,y:string>",
        [Row(x=1, y=None), Row(x=None, y="a")],
        [Row(y="b", x=2), (1,), (1, "a", 2), {"x": 1}, 5],
    ),
    ("struct<x:long not null,y:array<long>>", [Point(1, [2]), Point(2, None)], [Point(None, []), [3, []], Point(1, 2)]),
    ("struct<x:struct<y:string not null>>", [{"x": {"y": "a"}}, {"z": 1}], [{"x": {}}, {"x": ("b",)}]),
]


def created(spark, rows, schema, **options):
    df = spark.createDataFrame(rows, schema, **options)
    return df.schema, df.selectExpr("to_json(struct(*), map('timestampFormat', 'y-M-d H:m:s.SSSSSS X'))").collect()


@pytest.mark.parametrize(("kind", "regular", "odd"), LOCAL, ids=[case[0] for case in LOCAL])
def test_local_rows(spark, kind, regular, odd):
    from sparkc.sql.parity import local_columns, local_rows

    field = spark._parse_ddl(f"v {kind}")[0]
    assert local_columns.to_array(field, local_rows._arrow_type(field.dataType), [None, *regular]) is not None
    for extra in [[], [None], *([None, value] for value in odd)]:
        rows = list(enumerate([*extra, *regular, *extra]))
        for schema, verifies in (f"i int, v {kind}", True), (f"i int, v {kind} not null", False), (["i", "v"], True):
            got = both(spark, "ColumnarLocalData", lambda: created(spark, rows, schema, verifySchema=verifies))  # noqa: B023
            assert got.startswith("(StructType") or extra or isinstance(schema, list)


@pytest.mark.parametrize("schema", [None, ["a"], ["a", "a"], ["_2"], ["a", "b", "c"], "x long, y string"])
def test_shapes_of_rows(spark, schema):
    for rows in (
        [(1, None), (None, "a")],
        [[1, None], [None, "a"]],
        [(1, "a"), (2,)],
        [(1, "a"), None, [2, "b"]],
        [(1, None), (2, None)],
        [Point(1, None), Point(2, "a")],
        [Row(x=1, y=None), Row(x=None, y="a")],
        [Row(x=1, y="a"), Row(y="b", x=2)],
        [Row("x", "x")(1, "a")] * 2,
        [Row(1, "a")] * 2,
        [{"y": "a", "x": None}, {"x": 2}],
        [{"y": "a"}, {"x": 2}],
    ):
        assert both(spark, "ColumnarLocalData", lambda: created(spark, rows, schema))  # noqa: B023


PANDAS_COLUMNS = [
    [1, None, np.nan],
    ["é", None, np.nan],
    [True, None, False],
    [Decimal("1.5"), Decimal("-0.001"), Decimal("NaN")],
    [date(2020, 1, 1), None, pd.NaT],
    [REPEATED, None, REPEATED],
    [[1, None], [], None],
    [[0.5, np.nan], None, [1]],
    [np.array(["a", None]), np.array(["b"]), None],
    [np.arange(2), None, [3]],
    [np.array([np.nan]), None, None],
    [[1], np.nan, (2,)],
    [[REPEATED], None, []],
    [{"a": 1, "b": np.nan}, {"b": 0.5, "c": Decimal(1)}, None],
    [{"a": [1]}, None, {"a": None}],
    [{}, None, {}],
    [None, None, None],
    [1, "a", None],
    *([Decimal(a), None, Decimal(b)] for a, b in [("0.05", "-0.5"), ("0", "0.25"), ("-120.50", "7"), ("1E+3", "1")]),
]


@pytest.mark.filterwarnings("ignore:createDataFrame converts")
@pytest.mark.parametrize("schema", [None, ["a", "a"], "v array<long>, n int, t timestamp, c string"])
def test_local_pandas_with_times(spark, schema):
    spark.conf.set(ARROW, True)
    others = {3: [1, 2, 3], "t": pd.to_datetime([REPEATED, None, REPEATED]), "c": pd.Categorical(["x", "y", None])}
    frames = [pd.DataFrame({"v": pd.Series(values, dtype=object), **others}) for values in PANDAS_COLUMNS]
    results = [both(spark, "ColumnarLocalData", lambda: created(spark, frame, schema)) for frame in frames]  # noqa: B023
    assert results[6].startswith("(StructType")


def test_pandas_columns_of_several_chunks(spark):
    from sparkc.sql.parity.local_pandas import IS_KNOWN

    if not IS_KNOWN:
        pytest.skip("PySpark converts these itself")
    spark.conf.set(ARROW, True)
    part = pd.DataFrame({"s": pd.array(["a"], "string[pyarrow]"), "l": [np.arange(2)]})
    assert spark.createDataFrame(pd.concat([part, part])).collect() == [("a", [0, 1])] * 2


def test_one_row_stands_for_all_in_inference(spark):
    from sparkc.sql.parity.local_columns import typical_row

    rows = [(None, [], Row(a=None, b={})), (1, [None, ["x"]], None), (2, None, Row(a=0.5, b={"k": True}))]
    assert repr(typical_row(rows)) == "(1, [['x']], Row(a=0.5, b={'k': True}))"
    assert typical_row([(1,), ("a",)]) is None


# ---- RDDs ----


def programs_of(pairs):
    few = pairs.filter(lambda pair: pair[1] % 50 == 0)
    numbered = pairs.map(lambda pair: (pair[1] * 7919 % 1000, pair[0]))
    return [
        pairs.reduceByKey(add, 3),
        pairs.combineByKey(lambda v: [v], lambda c, v: [*c[-2:], v], add, 2, lambda key: len(repr(key))),
        pairs.groupByKey(5).mapValues(list),
        few.fullOuterJoin(few.mapValues(str)),
        pairs.keys().flatMap(lambda key: [key, (key, None)]).distinct(),
        few.join(few.mapValues(str)),
        few.flatMapValues(lambda v: range(v % 3)),
        pairs.sample(False, 0.1, 7),
        pairs.sample(True, 0.1, 7),
        numbered.map(lambda pair: ((pair[0], -0.5), (str(pair[0]), -(2**70)))).distinct(7),
        numbered.map(lambda pair: (pair[0] - 500, "é", None)).distinct(3),
        pairs.map(list).partitionBy(4),
        numbered.sortByKey(),
        numbered.sortByKey(False, 3),
        numbered.sortByKey(keyfunc=lambda key: key % 10),
    ]


def pairs_in(spark):
    def pair(i):
        return [None, 1, 1.0, True, f"é{i % 700}", (i % 3, ("a", None)), -i, ()][i % 8], i

    return spark.sparkContext.range(7001, numSlices=3).map(pair)


def test_shuffles(spark):
    partitions = both(spark, "RddLoops", lambda: [rdd.glom().collect() for rdd in programs_of(pairs_in(spark))])
    assert partitions.startswith("[[[(")


def test_shuffles_that_spill(spark, monkeypatch):
    def results():
        pairs = pairs_in(spark).map(lambda pair: (pair[1] % 1500, pair[1]))
        return [
            sorted(r.collect())
            for r in (pairs.reduceByKey(add), pairs.groupByKey().mapValues(sorted), pairs.sortByKey())
        ]

    expected = results()
    monkeypatch.setattr(RDD, "_memory_limit", lambda rdd: 1)
    assert results() == expected


def test_errors_of_functions(spark):
    def stop(*_):
        raise StopIteration("early")

    def last_line(rdd):
        with pytest.raises(Exception, match="Error") as caught:
            rdd.collect()
        return re.findall(r"\w+Error: .*", str(caught.value))[-1]

    def errors():
        pairs = spark.sparkContext.parallelize([(1, 2), (1, 3)], 1)
        stopping = [
            method(stop) for method in (pairs.map, pairs.flatMap, pairs.filter, pairs.mapValues, pairs.reduceByKey)
        ]
        wrong = [pairs.map(lambda a, b: a), pairs.keys().groupByKey(), pairs.map(lambda p: ([], 1)).reduceByKey(add)]
        return list(map(last_line, stopping + wrong))

    assert both(spark, "RddLoops", errors).count("STOP_ITERATION_OCCURRED") == 5


def test_loops_are_replaced_unless_excluded(spark):
    def caller(_):
        import sys

        return sys._getframe(1).f_globals["__name__"]

    assert spark.sparkContext.range(1).map(caller).collect() == ["sparkc_worker.rdd_loops"]
    spark.conf.set(EXCLUDED, "*")
    try:
        assert spark.sparkContext.range(1).map(caller).collect() == ["pyspark.util"]
    finally:
        spark.conf.unset(EXCLUDED)


def test_the_collector_runs_less_only_while_it_finds_nothing(spark):
    def thresholds(_):
        kept = [[] for _ in range(300_000)]
        yield gc.get_threshold()[0]
        for _ in kept:
            cycle = []
            cycle.append(cycle)
        yield gc.get_threshold()[0]

    without_cycles, with_cycles = spark.sparkContext.range(1, numSlices=1).mapPartitions(thresholds).collect()
    assert without_cycles > with_cycles == gc.get_threshold()[0]
