"""Functions of nested values and text, on Parquet files of several pages and batches, against Python's answers."""

import math
import random
from collections import Counter

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from pyspark.sql import functions as F

ITEM = pa.struct([("sku", pa.string()), ("n", pa.int32()), ("parts", pa.list_(pa.struct([("u", "i8"), ("v", "i8")])))])
SCHEMA = pa.schema(
    [
        ("id", pa.int64()),
        ("items", pa.list_(ITEM)),
        ("xs", pa.list_(pa.int64())),
        ("ys", pa.list_(pa.int64())),
        ("long", pa.list_(pa.int64())),
        ("geo", pa.struct([("city", pa.string()), ("zip", pa.int32())])),
    ]
)


def random_rows(null_share):
    rng = random.Random(7)

    def maybe(value):
        return None if rng.random() < null_share else value

    def some(make):
        return maybe([maybe(make()) for _ in range(rng.choice([0, 1, 2, 3, 9, 300 if rng.random() < 0.01 else 1]))])

    def item():
        parts = [{"u": rng.randrange(9), "v": rng.randrange(9)} for _ in range(rng.randrange(3))]
        return {"sku": maybe(f"sku {rng.randrange(5)}" * rng.choice([1, 4])), "n": rng.randrange(5), "parts": parts}

    def row(i):
        city = f"city {rng.randrange(7 if i % 3000 < 2000 else 10**6)}"  # outgrows its dictionary
        geo = maybe({"city": maybe(city), "zip": i})
        return {
            "id": i,
            "items": some(item),
            "xs": some(digit),
            "ys": some(digit),
            "long": [*range(i % 50 + 1)],
            "geo": geo,
        }

    def digit():
        return rng.randrange(10)

    return [row(i) for i in range(6000)]


@pytest.fixture(scope="module", params=[0, 0.1], ids=["dense", "nulls"])
def table(request, tmp_path_factory):
    rows, path = random_rows(request.param), tmp_path_factory.mktemp("nested")
    for part in range(2):
        data = pa.Table.from_pylist(rows[part * 3000 :][:3000], SCHEMA)
        options = {"data_page_size": 500, "write_batch_size": 150, "dictionary_pagesize_limit": 2000}
        pq.write_table(data, path / f"{part}.parquet", **options)
    return rows, f"parquet.`{path}`"


def large(items):
    return [i for i in items if i and i["n"] > 2]


def product(xs, ys):
    pairs = zip(xs + [None] * len(ys), ys + [None] * len(xs), strict=True)
    return [None if None in pair else pair[0] * pair[1] for pair in pairs][: max(len(xs), len(ys))]


def horner(xs):
    return None if None in xs else sum(x * pow(3, k, 1009) for k, x in enumerate(reversed(xs))) % 1009


CASES = [
    (
        "transform(items, (i, k) -> i.n + k + id)",
        "items id",
        lambda a, n: [i and i["n"] + k + n for k, i in enumerate(a)],
    ),
    ("filter(items, i -> i.n > 2).sku", "items", lambda a: [i["sku"] for i in large(a)]),
    (
        "get(filter(items, i -> i.n > 2), 0).parts.v",
        "items",
        lambda a: [p["v"] for p in large(a)[0]["parts"]] if large(a) else None,
    ),
    (
        "size(filter(items, i -> exists(i.parts, p -> p.v > i.n)))",
        "items",
        lambda a: sum(bool(i) and any(p["v"] > i["n"] for p in i["parts"]) for i in a),
    ),
    (
        "transform(filter(items, i -> i.n > 2), i -> transform(i.parts, i -> i.v))",
        "items",
        lambda a: [[p["v"] for p in i["parts"]] for i in large(a)],
    ),
    (
        "aggregate(filter(items, i -> i.n > 2), 0L, (s, i) -> s + size(i.parts))",
        "items",
        lambda a: sum(len(i["parts"]) for i in large(a)),
    ),
    ("aggregate(xs, 0L, (s, x) -> (s * 3 + x) % 1009)", "xs", horner),
    ("zip_with(xs, ys, (x, y) -> x * y)", "xs ys", product),
    ("aggregate(zip_with(long, long, (x, y) -> x * y), 0L, (s, x) -> s + x)", "long", lambda a: sum(x * x for x in a)),
    ("array_distinct(xs)", "xs", lambda a: list(dict.fromkeys(a))),
    ("array_contains(xs, 3L)", "xs", lambda a: 3 in a or (None if None in a else False)),
    ("upper(geo.city)", "geo", lambda g: g["city"] and g["city"].upper()),
]


@pytest.mark.parametrize("excluded", ["", "SchemaPruning"])
@pytest.mark.parametrize("condition", ["true", "id % 7 > 2"])
@pytest.mark.nightly(one_in=4)
def test_functions_of_arrays(spark, table, condition, excluded):
    rows, source = table
    spark.conf.set("spark.sql.optimizer.excludedRules", excluded)
    for sql, columns, function in CASES:
        arguments = [[r[c] for c in columns.split()] for r in rows if condition == "true" or r["id"] % 7 > 2]
        expected = [None if None in a else function(*a) for a in arguments]
        if sql.startswith("size"):
            sql = f"CASE WHEN items IS NOT NULL THEN {sql} END"
        found = spark.sql(f"SELECT {sql} FROM {source} WHERE {condition} ORDER BY id").toArrow()
        assert found.column(0).to_pylist() == expected, sql


def test_a_lambda_reads_only_its_fields(spark, table):
    plan = spark.sql(f"EXPLAIN SELECT transform(filter(items, i -> i.n > 2), i -> i.parts.v) FROM {table[1]}").first()
    assert "struct<items:array<struct<n:int,parts:array<struct<v:bigint>>>>>" in plan[0]


def test_groups_by_a_nested_string(spark, table):
    rows, source = table
    sql = f"SELECT geo.city, count(CASE WHEN id % 5 = 0 THEN geo END) FROM {source} GROUP BY 1"
    expected = Counter()
    for r in rows:
        expected[r["geo"] and r["geo"]["city"]] += bool(r["geo"]) and r["id"] % 5 == 0
    assert dict(spark.sql(sql).collect()) == dict(expected)


def test_the_latest_row_keeps_its_nested_values(spark, table):
    rows, source = table
    window = "row_number() OVER (PARTITION BY id % 1000 ORDER BY id DESC)"
    sql = f"SELECT * EXCEPT (n) FROM (SELECT *, {window} n FROM {source}) WHERE n = 1 ORDER BY id"
    assert spark.sql(sql).toArrow().to_pylist() == rows[-1000:]


@pytest.mark.parametrize("function", ["upper", "lower"])
def test_case_is_the_same_with_and_without_the_table(spark, function):
    """A string with a Deseret letter is mapped by ICU as a whole."""
    codes = [*range(1, 0xD800), *range(0xE000, 0x10000), *range(0x1F000, 0x1FB00)]
    texts = spark.createDataFrame(pa.table({"s": [f"aZ{chr(c)} é{chr(c)}Q" for c in codes]}))
    assert not texts.where(f"concat({function}(s), {function}(' 𐐀')) != {function}(concat(s, ' 𐐀'))").collect()
    ascii_texts = [bytes(range(first, min(first + n, 128))).decode() for first in range(128) for n in (3, 8, 21)]
    found = spark.createDataFrame(pa.table({"s": ascii_texts})).selectExpr("s", f"{function}(s)").collect()
    assert dict(found) == {s: getattr(s, function)() for s in ascii_texts}


def test_approximate_percentiles_are_exact_for_small_groups_and_close_for_large_ones(spark):
    shares = [0, 0.1, 0.5, 0.999, 1]
    sizes = {0: 1, 1: 30, 2: 5000, 3: 300_000}
    groups = " UNION ALL ".join(f"SELECT {g} g, id * 7919 % {n} div 3 v FROM range({n})" for g, n in sizes.items())
    found = dict(
        spark.sql(f"SELECT g, approx_percentile(v, array{tuple(shares)}) FROM ({groups}) GROUP BY g").collect()
    )
    for group, n in sizes.items():
        exact = [max(math.ceil(share * n) - 1, 0) // 3 for share in shares]
        assert found[group] == pytest.approx(exact, abs=n // 10_000)


def test_struct_names_a_field_after_the_string_that_selects_it(spark):
    df = spark.sql("SELECT named_struct('a', 1) s, array(named_struct('b', 2)) l, map('k', array(3)) m")
    made = df.select(F.struct(df.s.a, df.l["b"], df.m["k"]), F.arrays_zip(df.l.getField("b"), df.m["k"])).schema
    assert made[0].dataType.names == ["a", "b", "col3"]
    assert made[1].dataType.elementType.names == ["b", "k"]
