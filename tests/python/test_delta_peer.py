"""Delta tables that `deltalake` writes."""

import random
from collections import Counter
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from deltalake import DeltaTable, write_deltalake

MOMENTS = [datetime(1969, 12, 31, 23, 59, 59, 999999), datetime(2024, 2, 29, 1, 2, 3, 456789)]
PRIMITIVES = {
    "flag": (pa.bool_(), [False, True]),
    **{f"int{n}": (f"int{n}", [-(2 ** (n - 1)), 2 ** (n - 1) - 1]) for n in (8, 16, 32, 64)},
    "single": (pa.float32(), [-1.5, 0.1]),
    "twice": (pa.float64(), [-0.1, 1e30]),
    "money": (pa.decimal128(9, 2), [Decimal("0.05"), Decimal("1200.00")]),
    "wide": (pa.decimal128(38, 18), [Decimal(1), Decimal("12345678901234567890.123456789012345678")]),
    "text": (pa.string(), ["a", "żółw 🐢"]),
    "day": (pa.date32(), [date(1900, 1, 1), date(9999, 12, 31)]),
    "instant": (pa.timestamp("us", "UTC"), MOMENTS),
    "local": (pa.timestamp("us"), MOMENTS),
}
OTHERS = {
    "bytes": (pa.binary(), [b"", b"\0\xff"]),
    "list": (pa.list_(pa.list_(pa.int32())), [[], [[1, None], None]]),
    "pairs": (pa.map_(pa.string(), pa.int64()), [[], [("a", 1), ("b", None)]]),
    "record": (pa.struct({"a": pa.int32(), "b": pa.list_(pa.struct({"c": pa.string()}))}), [{}, {"b": [{"c": "x"}]}]),
}


def rows(df):
    return Counter(map(tuple, df.collect()))


def plain(spark, directory, data):
    pq.write_table(data, directory / "plain.parquet", write_statistics=False)
    return spark.read.parquet(str(directory / "plain.parquet"))


@pytest.mark.parametrize("partition_by", [None, list(PRIMITIVES)], ids=["data", "partitions"])
def test_all_types(spark, tmp_path, partition_by):
    data = pa.table({name: pa.array([*values, None], kind) for name, (kind, values) in (PRIMITIVES | OTHERS).items()})
    write_deltalake(tmp_path / "t", data, partition_by=partition_by)
    found, expected = spark.read.load(str(tmp_path / "t"), "delta"), plain(spark, tmp_path, data)
    assert found.dtypes == expected.dtypes
    assert found.sort("int8").collect() == expected.sort("int8").collect()


def test_odd_partition_values(spark, tmp_path):
    values = [None, "null", " a b ", "a+b", "a%20b", "100%", "a/b", "a=b", "a:b", "#?&", "*[a]{b,c}", "'\"\\", "é🐢"]
    values += ["..", "_hidden", "007"]
    write_deltalake(tmp_path, pa.table({"p": values * 2, "id": range(2 * len(values))}), partition_by=["p"])
    DeltaTable(tmp_path).create_checkpoint()
    DeltaTable(tmp_path).delete(f"id >= {len(values)}")
    df = spark.read.load(str(tmp_path), "delta")
    assert rows(df) == Counter((value, n) for n, value in enumerate(values))
    for n, value in enumerate(values):
        assert df.where(df.p.eqNullSafe(value)).collect() == [(value, n)]


class Model:
    """A table, and its rows by id. Each operation changes both."""

    OPERATIONS = "append append overwrite delete update merge optimize checkpoint add_column".split()

    def __init__(self, path, seed):
        self.path, self.random = path, random.Random(seed)
        self.columns, self.rows, self.next_id = ["id", "p", "v"], {}, 0
        self.append(partition_by=["p"], configuration={"delta.enableChangeDataFeed": "true"})

    @property
    def table(self):
        return DeltaTable(self.path)

    def expected(self):
        return Counter(tuple(map(row.get, self.columns)) for row in self.rows.values())

    def batch(self, *old_ids):
        self.next_id += 12
        ids = [*old_ids, *range(self.next_id - 12, self.next_id)]
        batch = {n: {name: self.random.choice([None, 0, 1, 2]) for name in self.columns} | {"id": n} for n in ids}
        self.rows |= batch
        return pa.Table.from_pylist(list(batch.values()), pa.schema(dict.fromkeys(self.columns, pa.int64())))

    def append(self, **options):
        write_deltalake(self.path, self.batch(), mode="append", **options)

    def overwrite(self):
        self.rows = {}
        write_deltalake(self.path, self.batch(), mode="overwrite")

    def delete(self):
        column, value = self.random.choice("pv"), self.random.randrange(3)
        self.table.delete(f"{column} = {value}")
        self.rows = {n: row for n, row in self.rows.items() if row[column] != value}

    def update(self):
        column, value = self.random.choice("pv"), self.random.randrange(3)
        self.table.update({column: str(value)}, predicate=f"id % 3 = {value}")
        self.rows |= {n: row | {column: value} for n, row in self.rows.items() if n % 3 == value}

    def merge(self):
        merge = self.table.merge(self.batch(*list(self.rows)[::4]), "s.id = t.id", "s", "t")
        merge.when_matched_update_all().when_not_matched_insert_all().execute()

    def optimize(self):
        self.table.optimize.compact()

    def checkpoint(self):
        self.table.create_checkpoint()

    def add_column(self):
        self.columns.append(f"c{len(self.columns)}")
        self.append(schema_mode="merge")


@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.nightly(one_in=2)
def test_random_operations(spark, tmp_path, seed):
    model, name = Model(tmp_path, seed), f"delta.`{tmp_path}`"

    def read(clause=""):
        df = spark.sql(f"SELECT * FROM {name} {clause}")  # merging a schema moves the partition column
        return rows(df.select(sorted(df.columns, key=model.columns.index)))

    versions = {0: model.expected()}
    for operation in model.random.sample(Model.OPERATIONS * 2, 2 * len(Model.OPERATIONS)):
        getattr(model, operation)()
        versions[model.table.version()] = model.expected()
        assert read() == model.expected(), operation
    for version in model.random.sample(list(versions), len(versions)):
        assert read(f"VERSION AS OF {version}") == versions[version], version

    feed = spark.read.load(str(tmp_path), "delta", readChangeFeed=True, startingVersion=0)
    assert feed.columns[len(model.columns) :] == ["_change_type", "_commit_version", "_commit_timestamp"]
    changes, replayed = feed.select(model.columns + feed.columns[-3:]).collect(), Counter()
    signs = {"insert": 1, "update_postimage": 1, "delete": -1, "update_preimage": -1}
    assert {change[-3] for change in changes} == set(signs)
    for version, expected in versions.items():
        for change in changes:
            replayed[change[:-3]] += signs[change[-3]] * (change[-2] == version)
        assert replayed == Counter(row + (None,) * (len(model.columns) - len(row)) for row in expected), version

    table = model.table
    history = [(entry["version"], entry["operation"]) for entry in table.history()]
    assert spark.sql(f"DESCRIBE HISTORY {name}").select("version", "operation").collect() == history
    assert spark.sql(f"DESCRIBE HISTORY {name} LIMIT 2").select("version", "operation").collect() == history[:2]
    detail, sizes = spark.sql(f"DESCRIBE DETAIL {name}").first(), table.get_add_actions()["size_bytes"].to_pylist()
    assert (detail.format, detail.id, detail.partitionColumns) == ("delta", table.metadata().id, ["p"])
    assert (detail.numFiles, detail.sizeInBytes) == (len(sizes), sum(sizes))
    assert detail.properties == table.metadata().configuration
    assert (detail.minReaderVersion, detail.minWriterVersion) == table.protocol()[:2]


# A column's SQL type, its Arrow type, and its nth value.
ASCENDING = {
    "p": ("INT", pa.int32(), lambda n: n // 6),
    "i": ("BIGINT", pa.int64(), lambda n: 2**60 + n),
    "f": ("FLOAT", pa.float32(), lambda n: (n - 9) / 10),
    "d": ("DOUBLE", pa.float64(), lambda n: (n - 9) / 7),
    "m": ("DECIMAL(9, 2)", pa.decimal128(9, 2), lambda n: Decimal(n - 9) / 100),
    "s": ("STRING", pa.string(), lambda n: "Zaé\uff5e🐢"[n // 6] + "x" * 70 * (n % 6 > 2) + str(n % 6)),
    "day": ("DATE", pa.date32(), lambda n: date(1969, 12, 20) + timedelta(n)),
    "t": ("TIMESTAMP", pa.timestamp("us", "UTC"), lambda n: MOMENTS[1].replace(tzinfo=UTC) + timedelta(0, 0, 300 * n)),
    "ntz": ("TIMESTAMP_NTZ", pa.timestamp("us"), lambda n: MOMENTS[1] + timedelta(0, 0, 300 * n)),
}


def random_filter(rng, depth=2):
    if depth and rng.random() < 0.4:
        form = rng.choice(["({} AND {})", "({} OR {})", "NOT ({})"])
        return form.format(random_filter(rng, depth - 1), random_filter(rng, depth - 1))
    name, (kind, _, nth) = rng.choice(list(ASCENDING.items()))
    a, b = (f"CAST('{nth(rng.randrange(30))}' AS {kind})" for _ in range(2))
    sign, negation = rng.choice("= != < <= > >= <=>".split()), rng.choice(["", "NOT"])
    tests = [f"{negation} {test}" for test in (f"BETWEEN {a} AND {b}", f"IN ({a}, {b})", f"IN ({a}, NULL)")]
    tests = [f"{name} {test}" for test in (*tests, f"IS {negation} NULL")]
    return rng.choice(tests + [f"{name} {sign} {a}", f"{a} {sign} {name}"] * 3)


@pytest.mark.parametrize("statistics", ["json", "struct"])
@pytest.mark.nightly(one_in=2)
def test_random_filters_at_the_bounds_of_files(spark, tmp_path, statistics):
    """Files have three rows at most, so most values are a bound."""
    rng, path, columns = random.Random(statistics), tmp_path / "t", {"id": range(30)}
    for name, (_, kind, nth) in ASCENDING.items():
        columns[name] = pa.array([nth(n) if rng.random() < 0.8 else None for n in range(30)], kind)
    data = pa.table(columns)
    properties = {f"delta.checkpoint.writeStatsAs{k.title()}": str(k == statistics).lower() for k in ("json", "struct")}
    for start in range(0, 30, 3):
        write_deltalake(path, data.slice(start, 3), mode="append", partition_by=["p"], configuration=properties)
        if start == 15:
            DeltaTable(path).create_checkpoint()
    filters = [random_filter(rng) for _ in range(120)]
    truth = plain(spark, tmp_path, data).selectExpr(*(f"{f} AS f{n}" for n, f in enumerate(filters)), "id").collect()
    df = spark.read.load(str(path), "delta")
    for n, condition in enumerate(filters):
        assert rows(df.where(condition).select("id")) == Counter((row.id,) for row in truth if row[n]), condition
