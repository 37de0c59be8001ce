"""Random tables as Parquet: nulls, NaN, -0.0, none or all null, extreme decimals, long strings, deep nesting."""
import datetime, decimal

import pyarrow as pa
import pyarrow.parquet as pq

DECIMAL_MOST = decimal.Decimal("99999999999999999999999999999999.999999")
WORDS = ["", "a", "b", "ab", "Ab", "abc", "b a", " a ", "é", "éa", "日本", "𝄞", "a%", "_", "zz", "twelve bytes", "more than twelve bytes", "more than twelve bytez"]
DOUBLES = [0.0, -0.0, float("nan"), float("inf"), float("-inf"), 5e-324, 1.7976931348623157e308, -1.5, 0.1, 1e15]
DAY = datetime.date(2024, 2, 20)
REC = pa.struct([("p", pa.int32()), ("q", pa.string())])

# name: (type as the generator knows it, Arrow's type, a value of a table with n rows)
COLUMNS = {
    "id": ("id", pa.int64(), None),
    "a": ("i32", pa.int32(), lambda r, n: r.randrange(-4, 8)),
    "b": ("i64", pa.int64(), lambda r, n: r.randrange(-3, n + 2)),
    "t": ("i8", pa.int8(), lambda r, n: r.randrange(-10, 11)),
    "h": ("i16", pa.int16(), lambda r, n: r.randrange(-150, 151)),
    "k": ("i32", pa.int32(), lambda r, n: int(r.paretovariate(0.7)) % 1000),  # skewed
    "c": ("dec", pa.decimal128(12, 2), lambda r, n: decimal.Decimal(r.randrange(-99999, 100000)).scaleb(-r.choice([0, 1, 2]))),
    "e": ("num", pa.decimal128(38, 6), lambda r, n: r.choice([DECIMAL_MOST, DECIMAL_MOST.copy_negate(), decimal.Decimal(0), decimal.Decimal("0.000001"), decimal.Decimal(r.randrange(10**18)).scaleb(-6)])),
    "f": ("dbl", pa.float64(), lambda r, n: r.choice([-0.0, 0.0, r.randrange(-800, 800) / 8])),
    "g": ("flt", pa.float32(), lambda r, n: r.choice([-0.0, r.randrange(-80, 80) / 4])),
    "x": ("ieee", pa.float64(), lambda r, n: r.choice(DOUBLES)),
    "s": ("str", pa.string(), lambda r, n: r.choice(WORDS)),
    "l": ("str", pa.string(), lambda r, n: r.choice(WORDS) * r.choice([0, 1, 2, 30, 300]) + str(r.randrange(n + 1))),
    "o": ("bool", pa.bool_(), lambda r, n: r.random() < 0.5),
    "d": ("date", pa.date32(), lambda r, n: DAY + datetime.timedelta(r.randrange(-40, 40) * r.choice([1, 1, 1, 100]))),
    "m": ("ts", pa.timestamp("us"), lambda r, n: datetime.datetime(2024, 2, 28) + datetime.timedelta(hours=r.randrange(60), microseconds=r.choice([0, 0, 500000, 1]))),
    "v": ("list", pa.list_(pa.int32()), lambda r, n: some(r, lambda: r.randrange(-2, 6))),
    "r": ("rec", REC, lambda r, n: {"p": maybe(r, lambda: r.randrange(3)), "q": maybe(r, lambda: r.choice(WORDS[:6]))}),
    "y": ("deep", pa.list_(pa.struct([("p", pa.int32()), ("q", pa.list_(pa.list_(pa.string())))])),
          lambda r, n: some(r, lambda: {"p": maybe(r, lambda: r.randrange(3)), "q": maybe(r, lambda: some(r, lambda: some(r, lambda: r.choice(WORDS[:4])), 2))}, 2)),
}


def maybe(rng, value):
    return None if rng.random() < 0.2 else value()


def some(rng, value, most=4):
    return [maybe(rng, value) for _ in range(rng.randrange(most + 1))]


def column(rng, name, rows):
    _, kind, value = COLUMNS[name]
    if value is None: return pa.array(rng.sample(range(rows), rows), kind)
    nulls = rng.choice([0, 0.05, 0.3]) if rng.random() < 0.95 else 1
    values = [None if rng.random() < nulls else value(rng, rows) for _ in range(rows)]
    if rng.random() < 0.15 and name in "abcd": values.sort(key=lambda v: (v is not None, v))  # where row groups can be skipped
    return pa.array(values, kind)


def write(rng, folder, rows):
    """A table in one or several files, each with pages and encodings of its own."""
    folder.mkdir()
    table = pa.table({name: column(rng, name, rows) for name in COLUMNS})
    if rng.random() < 0.4: table = table.sort_by(rng.choice(["id", "id", "b", "k"]))  # a cluster joins and groups such files by key ranges
    cuts = sorted({0, rows, *(rng.randrange(rows + 1) for _ in range(rng.choice([0, 0, 2])))})
    for i, (a, b) in enumerate(zip(cuts, cuts[1:] or cuts)):
        pq.write_table(table.slice(a, b - a), folder / f"part-{i}.parquet", row_group_size=rng.choice([50, 1000, 100000]), use_dictionary=rng.random() < 0.7,
                       compression=rng.choice(["snappy", "zstd", "none"]), data_page_version=rng.choice(["1.0", "2.0"]), data_page_size=rng.choice([500, 1 << 20]),
                       write_page_index=rng.random() < 0.5)
