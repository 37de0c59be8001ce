"""Data between the client and the server: createDataFrame, collect, toPandas, toArrow, show, metadata and UDTs."""

import datetime as dt
import json
from decimal import Decimal

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from pyspark.errors import PySparkException
from pyspark.ml.linalg import Vectors, VectorUDT
from pyspark.sql import Row
from pyspark.sql import functions as F
from pyspark.sql import types as T
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.plan import LocalRelation

LONG_TEXT = "a string that does not fit into a vector's slot: äö€😀"
NOON = dt.datetime(2024, 2, 29, 12, 0, 0, 123456)
VALUES = {
    "boolean": [True, False],
    "tinyint": [-128, 127],
    "smallint": [-32768, 32767],
    "int": [-(2**31), 2**31 - 1],
    "bigint": [-(2**63), 2**63 - 1],
    "float": [1.5, float("inf")],
    "double": [-2.5e300, 5e-324],
    "decimal(9,2)": [Decimal("-9999999.99"), Decimal("0.01")],
    "decimal(38,10)": [Decimal("-" + "9" * 28 + "." + "9" * 10), Decimal("1.0000000001")],
    "string": ["", LONG_TEXT],
    "string collate UTF8_LCASE": ["a", "A"],
    "binary": [b"", bytes(range(256))],
    "date": [dt.date(1, 1, 1), dt.date(9999, 12, 31)],
    "timestamp": [NOON, dt.datetime(1969, 12, 31, 23, 59, 59, 999999)],
    "timestamp_ntz": [NOON, dt.datetime(1900, 1, 1)],
    "time(6)": [dt.time(0), dt.time(23, 59, 59, 999999)],
    "interval day to second": [dt.timedelta(days=-3, microseconds=1), dt.timedelta(0)],
    "array<string>": [[], [LONG_TEXT, None, "b"]],
    "array<array<boolean>>": [[None, [True, None]], [[], [False] * 20]],
    "map<string,array<int>>": [{}, {"a": [1, None], "b": None}],
    "struct<a:int,b:struct<c:string>>": [Row(a=None, b=None), Row(a=1, b=Row(c=LONG_TEXT))],
    "array<struct<a:decimal(5,1)>>": [[None, Row(a=Decimal("1.5"))], []],
}


class Point:
    def __init__(self, x, y):
        self.xy = [x, y]

    def __eq__(self, other):
        return self.xy == other.xy


class PointType(T.UserDefinedType):
    @classmethod
    def sqlType(cls):
        return T.ArrayType(T.DoubleType(), False)

    @classmethod
    def module(cls):
        return __name__

    def serialize(self, point):
        return point.xy

    def deserialize(self, xy):
        return Point(*xy)


Point.__UDT__ = PointType()


def column(df):
    return [row[0] for row in df.collect()]


def as_received(spark, df):
    """The table before the client casts it."""
    table, _ = df._to_table()
    table.validate(full=True)
    return table


def from_stream(spark, batches, schema=None, **options):
    """A DataFrame of exactly these bytes, whatever the client's own conversion would make of them."""
    sink = pa.BufferOutputStream()
    with pa.ipc.new_stream(sink, batches[0].schema, options=pa.ipc.IpcWriteOptions(**options)) as writer:
        for batch in batches:
            writer.write_batch(batch)
    relation = LocalRelation(pa.table({}), schema)
    relation._serialize_table = lambda: sink.getvalue().to_pybytes()
    return DataFrame(relation, spark)


def from_array(spark, array, schema=None, **options):
    return from_stream(spark, [pa.record_batch({"v": array})], schema, **options)


@pytest.mark.parametrize("ddl", VALUES)
def test_every_type_survives(spark, ddl):
    values = [VALUES[ddl][0], None, VALUES[ddl][1]] * 900
    df = spark.createDataFrame(list(enumerate(values)), f"i int, v {ddl}")
    assert df.schema == spark.sql(f"SELECT CAST(NULL AS INT) i, CAST(NULL AS {ddl}) v").schema
    assert column(df.select("v")) == values
    assert column(df.filter("i % 5 = 0").select("v")) == values[::5]
    assert [row.v for row in df.limit(7).toLocalIterator()] == values[:7]
    as_received(spark, df)
    assert spark.createDataFrame(df.toArrow(), df.schema).collect() == df.collect()
    assert as_received(spark, spark.createDataFrame([], df.schema)).num_rows == 0


def test_constants_and_types_that_only_sql_makes(spark):
    df = spark.range(3).selectExpr(
        "NULL n",
        "named_struct('a', 1, 'a', array('x')) s",
        "IF(id = 1, NULL, named_struct('k', id)) sometimes",
        "parse_json('{\"a\": [1]}') v",
        "CAST(X'61FF' AS STRING) bad",
    )
    row = df.collect()[1]
    assert (row.n, tuple(row.s), row.sometimes, row.v.toPython(), row.bad) == (None, (1, ["x"]), None, {"a": [1]}, "a�")
    assert [f.name for f in as_received(spark, df).schema.field("s").type] == ["a_0", "a_1"]
    assert column(spark.createDataFrame([(row.v,), (None,)], "v variant").select(F.to_json("v"))) == ['{"a":[1]}', None]
    interval = as_received(spark, spark.sql("SELECT make_interval(1, 2, 0, 3, 0, 0, 4.5)"))
    assert tuple(interval[0][0].as_py()) == (14, 3, 4_500_000_000)


def test_shapes(spark):
    point = bytes.fromhex("0101000000000000000000F03F0000000000000040")
    schema = T.StructType().add("a", T.GeometryType("ANY")).add("b", T.GeographyType(4326))
    rows = [(T.Geometry(point, 3857), T.Geography(point, 4326)), (None, None)]
    df = spark.createDataFrame(rows, schema)
    assert (df.schema, df.collect()) == (schema, rows)


def test_pandas(spark):
    pdf = pd.DataFrame(
        {
            "i": np.arange(200_000),
            "f": np.arange(200_000) / 8,
            "s": [f"row {i}" for i in range(200_000)],
            "t": pd.date_range("2020-01-01", periods=200_000, freq="s"),
        }
    )
    pd.testing.assert_frame_equal(spark.createDataFrame(pdf).toPandas(), pdf, check_dtype=False)
    assert column(spark.createDataFrame(pd.DataFrame({"c": pd.Categorical(["a", None, "a"])}))) == ["a", None, "a"]


ARROW_ONLY = [
    (pa.uint8(), [255], "smallint"),
    (pa.uint16(), [65535], "int"),
    (pa.uint32(), [2**32 - 1], "bigint"),
    (pa.uint64(), [2**64 - 1], "decimal(20,0)"),
    (pa.float16(), [np.float16(-1.5), np.float16(6e-8)], "float"),
    (pa.decimal32(5, 1), [Decimal("-1.5")], "decimal(5,1)"),
    (pa.decimal256(30, 1), [Decimal("-1.5")], "decimal(30,1)"),
    (pa.large_string(), [LONG_TEXT, ""], "string"),
    (pa.string_view(), [LONG_TEXT, "short"], "string"),
    (pa.binary_view(), [b"\xff" * 13], "binary"),
    (pa.binary(3), [b"abc"], "binary"),
    (pa.date64(), [dt.date(1960, 1, 1)], "date"),
    (pa.time32("s"), [dt.time(1, 2, 3)], "time(6)"),
    (pa.time64("us"), [dt.time(1, 2, 3, 4)], "time(6)"),
    (pa.timestamp("s"), [dt.datetime(1960, 1, 1, 1)], "timestamp_ntz"),
    (pa.timestamp("ns"), [NOON], "timestamp_ntz"),
    (pa.duration("ms"), [dt.timedelta(milliseconds=-5)], "interval day to second"),
    (pa.large_list(pa.int8()), [[1, None], []], "array<tinyint>"),
    (pa.list_(pa.string(), 2), [["a", None]], "array<string>"),
    (pa.list_view(pa.int32()), [[1, 2], [3]], "array<int>"),
    (pa.large_list_view(pa.int32()), [[1, 2], [3]], "array<int>"),
    (pa.dictionary(pa.int8(), pa.string()), [LONG_TEXT, "b"], "string"),
    (pa.list_(pa.dictionary(pa.int32(), pa.string())), [["a", "b", "a"]], "array<string>"),
    (pa.null(), [None], "void"),
]


@pytest.mark.parametrize("arrow_type, values, ddl", ARROW_ONLY, ids=[str(row[0]) for row in ARROW_ONLY])
def test_arrow_types(spark, arrow_type, values, ddl):
    values = [*values, None] * 3
    for compression in (None, "lz4", "zstd"):
        df = from_array(spark, pa.array(values, arrow_type).slice(1), compression=compression)
        assert (df.dtypes, column(df)) == ([("v", ddl)], values[1:])


@pytest.mark.parametrize("deltas", [False, True])
def test_dictionaries_change_between_batches(spark, deltas):
    arrays = [pa.DictionaryArray.from_arrays([0, len(words) - 1], words) for words in (["a"], ["a", "b"], ["c", None])]
    df = from_stream(spark, [pa.record_batch({"v": a}) for a in arrays], emit_dictionary_deltas=deltas)
    assert column(df) == ["a", "a", "a", "b", "c", None]


def test_data_is_converted_to_the_declared_schema(spark):
    df = from_array(spark, pa.array([{"x": 1}, None]), "s struct<y: decimal(4,1)>")
    assert df.collect() == [Row(s=Row(y=Decimal("1.0"))), Row(s=None)]
    assert df.select(df.s.cast("struct<z: int>")).dtypes == [("s", "struct<z:int>")]
    assert spark.createDataFrame([], T.IntegerType()).dtypes == [("value", "int")]


@pytest.mark.parametrize(
    "array, schema, condition",
    [
        (pa.array([b"\xff"]).view(pa.string()), None, "INVALID_ARROW_DATA"),
        (pa.array([2**62], pa.timestamp("s")), None, "INVALID_ARROW_DATA"),
        (pa.array([Decimal(1000)], pa.decimal128(4)).view(pa.decimal128(3)), None, "INVALID_ARROW_DATA"),
        (pa.DictionaryArray.from_arrays([1], ["a"], safe=False), None, "INVALID_ARROW_DATA"),
        (pa.array([Decimal(1)], pa.decimal256(50)), None, "UNSUPPORTED_ARROWTYPE"),
        (pa.RunEndEncodedArray.from_arrays([2], [1]), None, "UNSUPPORTED_ARROWTYPE"),
        (pa.array([1, None]), "v bigint not null", "NULLABLE_COLUMN_OR_FIELD"),
        (pa.array([1]), "a int, b int", "CONNECT_INVALID_PLAN"),
    ],
)
def test_bad_data_is_refused(spark, array, schema, condition):
    with pytest.raises(PySparkException) as error:
        from_array(spark, array, schema).collect()
    assert error.value.getCondition() == condition


def test_show(spark):
    df = spark.sql("SELECT * FROM VALUES ('日本\\n', X'0AFF', array(1, NULL)), (NULL, NULL, NULL) t(`a\tb`, c, d)")
    assert df._show_string().splitlines() == [
        "+------+-------+---------+",
        "|  a\\tb|      c|        d|",
        "+------+-------+---------+",
        "|日本\\n|[0A FF]|[1, NULL]|",
        "|  NULL|   NULL|     NULL|",
        "+------+-------+---------+",
    ]
    assert df.select("d")._show_string(1, 5) == "+-----+\n|    d|\n+-----+\n|[1...|\n+-----+\nonly showing top 1 row"
    assert df.select("d")._show_string(2, False, True).splitlines() == [
        "-RECORD 0--------",
        " d   | [1, NULL] ",
        "-RECORD 1--------",
        " d   | NULL      ",
    ]
    assert df.limit(0)._show_string(vertical=True) == "(0 rows)"
    assert spark.range(1).select()._show_string() == "++\n||\n++\n||\n++\n"
    spark.conf.set("spark.sql.repl.eagerEval.enabled", "true")
    assert "<tr><td>&lt;&eacute;&amp;</td></tr>" in spark.sql("SELECT '<é&'")._repr_html_()


METADATA = {"comment": "the key 😀", "levels": [1, 2.5, {"deep": None}], "quote": '"'}
ANNOTATED = T.StructType(
    [
        T.StructField("k", T.IntegerType(), True, METADATA),
        T.StructField("p", PointType()),
        T.StructField("s", T.StructType([T.StructField("v", VectorUDT(), True, {"a": 1})])),
    ]
)
ANNOTATED_ROWS = [(1, Point(1.0, 2.0), Row(v=Vectors.sparse(3, {1: 5.5}))), (2, None, Row(v=Vectors.dense(1.0, 2.0)))]


def test_metadata_and_user_defined_types_survive_operations(spark):
    df = spark.createDataFrame(ANNOTATED_ROWS, ANNOTATED)
    assert df.collect() == ANNOTATED_ROWS
    for result in [
        df.select("k", "p", "s"),
        df.union(df.filter("k > 1")).select("*"),
        df.unionByName(df.select("s", "p", "k")),
        df.distinct().orderBy("k").select("*"),
        df.join(spark.range(3).toDF("n"), F.expr("k = n")).drop("n"),
        df.select("k").join(df, "k", "left"),
        df.groupBy("k").agg(F.first("p").alias("p"), F.first("s").alias("s")),
        df.select(F.struct("k", "p", "s").alias("all")).select("all.*"),
    ]:
        assert result.schema == ANNOTATED
    assert df.withMetadata("k", {"b": 2}).schema["k"].metadata == {"b": 2}
    assert df.select(F.col("k").alias("j")).schema["j"].metadata == METADATA
    assert df.select((df.k + 1).alias("k")).schema["k"].metadata == {}
    assert df.select(F.struct(F.lit(1).alias("a", metadata={"b": 2}))).schema[0].dataType["a"].metadata == {"b": 2}
    assert column(df.select(F.unwrap_udt("p"))) == [[1.0, 2.0], None]
    assert df.select("s.v")._show_string().splitlines()[3:5] == ["|(3,[1],[5.5])|", "|    [1.0,2.0]|"]
    with pytest.raises(PySparkException, match="UNEXPECTED_INPUT_TYPE"):
        df.select(F.unwrap_udt("k")).collect()


@pytest.mark.parametrize("n_rows", [0, 2])
def test_metadata_and_user_defined_types_survive_parquet(spark, tmp_path, n_rows):
    spark.createDataFrame(ANNOTATED_ROWS[:n_rows], ANNOTATED).write.parquet(str(tmp_path / "out"))
    footer = pq.read_metadata(next((tmp_path / "out").glob("*.parquet"))).metadata
    assert T.StructType.fromJson(json.loads(footer[b"org.apache.spark.sql.parquet.row.metadata"])) == ANNOTATED
    df = spark.read.parquet(str(tmp_path / "out"))
    assert (df.schema, df.orderBy("k").collect()) == (ANNOTATED, ANNOTATED_ROWS[:n_rows])
