"""Python table functions, locally and on two workers."""

from datetime import date
from decimal import Decimal

import pyarrow as pa
import pytest
from pyspark.errors import AnalysisException, PythonException
from pyspark.sql import functions as F
from pyspark.sql.functions import AnalyzeResult, OrderingColumn, PartitioningColumn, SelectedColumn
from pyspark.sql.types import StructType
from pyspark.sql.udtf import SkipRestOfInputTableException
from test_dataframes import rows

N = 25_000  # several batches
both_conversions = pytest.mark.parametrize("arrow", [False, True])


def counting(arrow):
    class UpTo:
        def eval(self, n):
            yield from ((i, str(i)) for i in range(n))

    return F.udtf(UpTo, returnType="i long, s string", useArrow=arrow)


@both_conversions
@pytest.mark.nightly(one_in=4)
def test_lateral_results_stay_with_their_rows(anywhere, arrow):
    anywhere.udtf.register("up_to", counting(arrow))
    inner = anywhere.sql(f"SELECT id, a, i, s FROM (SELECT id, array(id) a FROM range({N})), LATERAL up_to(id % 3)")
    assert sorted(rows(inner)) == [(k, [k], i, str(i)) for k in range(N) for i in range(k % 3)]
    outer = anywhere.sql("SELECT id, i FROM range(3) LEFT JOIN LATERAL up_to(id) ORDER BY 1, 2")
    assert rows(outer) == [(0, None), (1, 0), (2, 0), (2, 1)]
    on = anywhere.sql("SELECT id, i FROM range(3) LEFT JOIN LATERAL up_to(id) f ON f.i > 0 ORDER BY 1, 2")
    assert rows(on) == [(0, None), (1, None), (2, 1)]


@both_conversions
def test_one_call_may_return_many_batches(spark, arrow):
    up_to = counting(arrow)
    assert rows(up_to(F.lit(N)).select(F.sum("i"))) == [(N * (N - 1) // 2,)]
    lateral = spark.range(0, 3, 1, 1).lateralJoin(up_to(F.col("id").outer() * N))
    assert rows(lateral.groupBy("id").count().orderBy("id")) == [(1, N), (2, 2 * N)]


@both_conversions
def test_a_lateral_call_sees_every_row_and_terminates_with_the_last(spark, arrow):
    @F.udtf(returnType="seen long", useArrow=arrow)
    class Counter:
        def __init__(self):
            self.n = 0

        def eval(self):
            self.n += 1

        def terminate(self):
            yield (self.n,)

    n = 20_000  # ends with a full batch
    assert rows(spark.range(0, n, 1, 1).lateralJoin(Counter()).filter("id > 50")) == [(n - 1, n)]
    assert rows(spark.range(2).crossJoin(Counter()).select("seen")) == [(1,), (1,)]


@both_conversions
def test_skipping_the_rest_of_a_lateral_input(spark, arrow):
    @F.udtf(returnType="x long", useArrow=arrow)
    class FirstTwo:
        def eval(self, x):
            if x == 2:
                raise SkipRestOfInputTableException
            return [(x,)]

    assert rows(spark.range(0, N, 1, 1).lateralJoin(FirstTwo(F.col("id").outer()))) == [(0, 0), (1, 1)]


def test_results_that_need_converting_keep_their_place(spark):
    @F.udtf(returnType="x long, s string", useArrow=True)
    class Mixed:
        def eval(self, x):
            yield [(x, "plain"), (x, x), (None, None), {"x": x, "s": "dict"}][x % 4]

    expected = [(x, *[(x, "plain"), (x, str(x)), (None, None), (x, "dict")][x % 4]) for x in range(12)]
    assert rows(spark.range(0, 12, 1, 1).lateralJoin(Mixed(F.col("id").outer()))) == expected


@pytest.mark.parametrize("row", [(1 << 31,), ("x",), (None,), (1, 2)])
def test_arrow_conversions_refuse_what_does_not_fit(spark, row):
    @F.udtf(returnType=StructType().add("x", "integer", nullable=False), useArrow=True)
    class Unfit:
        def eval(self):
            yield row

    with pytest.raises(PythonException):
        Unfit().collect()


@pytest.mark.nightly(one_in=2)
def test_each_partition_of_a_table_has_its_own_instance(anywhere):
    @F.udtf(returnType="key long, n long, is_sorted boolean", useArrow=False)
    class Summary:
        def __init__(self):
            self.ids = []

        def eval(self, row):
            assert row.__fields__ == ["id"]
            self.ids.append(row.id)

        def terminate(self):
            yield self.ids[0] % 500, len(self.ids), self.ids == sorted(self.ids, reverse=True)

    table = anywhere.range(0, 4 * N, 1, 7)
    by_key = Summary(table.asTable().partitionBy(table.id % 500).orderBy(F.desc("id")))
    assert sorted(rows(by_key)) == [(key, 4 * N // 500, True) for key in range(500)]
    whole = Summary(table.asTable().withSinglePartition().orderBy(F.desc("id")))
    assert rows(whole) == [(499, 4 * N, True)]


def test_arrow_functions_get_batches_of_one_partition(anywhere):
    @F.arrow_udtf(returnType="n long")
    class Count:
        def __init__(self):
            self.n = 0

        def eval(self, batch):
            self.n += batch.num_rows

        def terminate(self):
            yield pa.table({"n": [self.n]})

    assert rows(Count(anywhere.range(3 * N).asTable().partitionBy(F.col("id") % 3))) == [(N,)] * 3


def test_analyze_gets_constants_and_lays_out_the_table(anywhere):
    class Describe:
        def __init__(self, analysis):
            self.seen, self.values = analysis.seen, []

        @staticmethod
        def analyze(table, *constants):
            from dataclasses import make_dataclass

            result = make_dataclass("Result", [("seen", str, "")], bases=(AnalyzeResult,))
            return result(
                StructType().add("seen", "string").add("values", "string"),
                partitionBy=[PartitioningColumn("id % 2")],
                orderBy=[OrderingColumn("id", ascending=False)],
                select=[SelectedColumn("id * 10", "ten `times`")],
                seen=repr([table.isTable, *(c.value for c in constants)]),
            )

        def eval(self, row, *_):
            self.values.append(row["ten `times`"])

        def terminate(self):
            yield self.seen, repr(self.values)

    anywhere.udtf.register("describe", F.udtf(Describe))
    call = "describe(TABLE(SELECT * FROM range(4)), 1 + 1, DATE'2020-01-02', 1.50, map('a', array(1)), NULL, rand())"
    seen = repr([True, 2, date(2020, 1, 2), Decimal("1.50"), {"a": [1]}, None, None])
    assert sorted(rows(anywhere.sql(f"SELECT * FROM {call}"))) == [(seen, "[20, 0]"), (seen, "[30, 10]")]
    with pytest.raises(AnalysisException, match="REQUIRED_METADATA_INCOMPATIBLE_WITH_CALL"):
        anywhere.sql("SELECT * FROM describe(TABLE(SELECT * FROM range(4)) PARTITION BY id)").collect()


@pytest.mark.parametrize(
    ("layout", "error"),
    [
        ({"orderBy": [OrderingColumn("id")]}, "REQUIRED_METADATA_INVALID"),
        ({"withSinglePartition": True, "partitionBy": [PartitioningColumn("id")]}, "REQUIRED_METADATA_INVALID"),
        ({"withSinglePartition": True, "orderBy": [OrderingColumn("id DOWN")]}, "UDTF_INVALID_ALIAS"),
        ({"select": [SelectedColumn("id + 1")]}, "REQUIRES_ALIAS"),
        ({"partitionBy": [PartitioningColumn("absent")]}, "UNRESOLVED_COLUMN"),
        ({"partitionBy": [PartitioningColumn("map(id, id)")]}, "partitioning or ordering a table argument"),
        ({"partitionBy": [PartitioningColumn("id +")]}, "PARSE_SYNTAX_ERROR"),
        ({"absent": 1}, "(?s)FAILED_TO_ANALYZE_IN_PYTHON.*in analyze.*absent"),
    ],
)
def test_a_bad_analysis_is_explained(spark, layout, error):
    @F.udtf
    class Bad:
        @staticmethod
        def analyze(table):
            return AnalyzeResult(StructType().add("x", "long"), **layout)

        def eval(self, row):
            yield (1,)

    with pytest.raises(AnalysisException, match=error):
        Bad(spark.range(1).asTable()).collect()


def test_registered_table_functions_have_their_own_names(spark):
    spark.udtf.register("both", counting(False))
    spark.udf.register("both", lambda x: x + 1, "long")
    assert rows(spark.sql("SELECT both(i) FROM both(2)")) == [(1,), (2,)]
    spark.sql("CREATE TEMPORARY VIEW v AS SELECT * FROM both(1)")
    assert rows(spark.table("v")) == [(0, "0")]
    spark.udtf.register("only", counting(False))
    with pytest.raises(AnalysisException, match="INVALID_TEMP_OBJ_REFERENCE"):
        spark.sql("CREATE VIEW lasting AS SELECT * FROM only(1)")


@pytest.mark.nightly
def test_cleanup_follows_an_exception(spark, tmp_path):
    @F.udtf(returnType="x long")
    class Failing:
        def eval(self):
            raise ValueError("no rows today")

        def cleanup(self):
            (tmp_path / "cleaned").touch()

    with pytest.raises(PythonException, match="no rows today"):
        Failing().collect()
    assert (tmp_path / "cleaned").exists()
