#!/usr/bin/env python3
"""Arrays, maps and structs in Parquet, of random types and depth: pyarrow's files read by sparkc, and sparkc's by pyarrow."""
import random, sys, tempfile
from pathlib import Path

from peers import need, scan

pa, pq = need("nested Parquet files", "pyarrow", "pyarrow.parquet")

failed = 0


def random_type(rng, depth):
    kind = rng.choice(["list", "struct", "map", "leaf"]) if depth else "leaf"
    some = lambda: rng.random() < 0.8  # nullable?
    if kind == "list": return pa.list_(pa.field("element", random_type(rng, depth - 1), some()))
    if kind == "map": return pa.map_(rng.choice([pa.int32(), pa.string()]), pa.field("value", random_type(rng, depth - 1), some()))
    if kind == "struct": return pa.struct([pa.field(f"f{i}", random_type(rng, depth - 1), some()) for i in range(rng.randint(1, 3))])
    return rng.choice([pa.int32(), pa.int64(), pa.string(), pa.bool_(), pa.binary(), pa.int16()])


def random_value(rng, t, nullable=True):
    if nullable and rng.random() < 0.15: return None
    if pa.types.is_map(t):
        keys = [random_value(rng, t.key_type, False) for _ in range(rng.choice([0, 0, 1, 2, 5]))]
        return [(k, random_value(rng, t.item_type, t.item_field.nullable)) for k in dict.fromkeys(keys)]
    if pa.types.is_list(t): return [random_value(rng, t.value_type, t.value_field.nullable) for _ in range(rng.choice([0, 0, 1, 2, 3, 9]))]
    if pa.types.is_struct(t): return {f.name: random_value(rng, f.type, f.nullable) for f in t}
    if pa.types.is_boolean(t): return rng.random() < 0.5
    if pa.types.is_string(t): return rng.choice(["", "a", "bc", "more than twelve bytes", "é"]) + str(rng.randrange(9))
    if pa.types.is_binary(t): return rng.randbytes(rng.randrange(20))
    return rng.randrange(-1000, 1000)


def text(v):
    """As scan prints it."""
    if v is None: return "\\N"
    if isinstance(v, bool): return str(int(v))
    if isinstance(v, int): return str(v)
    if isinstance(v, str): return v.encode().hex()
    if isinstance(v, bytes): return v.hex()
    if isinstance(v, dict): return "{" + ",".join(map(text, v.values())) + "}"
    return "[" + ",".join(f"{text(x[0])}:{text(x[1])}" if isinstance(x, tuple) else text(x) for x in v) + "]"


def rows_of(t):
    return ["\t".join(r) for r in zip(*([text(v) for v in c.to_pylist()] for c in t.columns))]


def report(name, want, got):
    global failed
    if want == got: return print("ok", name)
    failed = 1
    at = next((i for i, (a, b) in enumerate(zip(want, got)) if a != b), min(len(want), len(got)))
    print(f"not ok {name}: row {at} of {len(want)} ({len(got)}): {want[at:at + 1]} became {str(got[at:at + 1])[:500]}")


def lines(text): return text.split("\n")[1:-1] or [text]


def main():
    rng = random.Random(5)
    with tempfile.TemporaryDirectory() as d:
        path, out = Path(d) / "x.parquet", Path(d) / "y.parquet"
        for i in range(40):
            rows = rng.choice([1, 50, 3000])
            schema = pa.schema([pa.field("id", pa.int64()), pa.field("a", random_type(rng, rng.randint(1, 4))), pa.field("b", random_type(rng, rng.randint(0, 3)))])
            t = pa.table([pa.array([n if f.name == "id" else random_value(rng, f.type) for n in range(rows)], f.type) for f in schema], schema=schema)
            pq.write_table(t, path, row_group_size=rng.choice([7, 1000, 10**6]), data_page_size=rng.choice([100, 10**6]), write_batch_size=rng.choice([3, 1000]),
                           data_page_version=rng.choice(["1.0", "2.0"]), use_dictionary=rng.random() < 0.5, compression=rng.choice(["none", "snappy", "zstd"]))
            name = f"{i}: {schema.field('a').type}"[:100]
            want = rows_of(t)
            report(f"read {name}", want, lines(scan("parquet", "-b", rng.choice([1, 100, 8192]), path)))
            report(f"filtered {name}", [w for n, w in enumerate(want) if n >= rows // 2], lines(scan("parquet", "-f", f"id >= {rows // 2}", path)))
            options = rng.choice([[], ["-W", "parquet.writer.version=v2"], ["-W", "parquet.page.size=200", "-W", "parquet.block.size=20000"], ["-W", "parquet.enable.dictionary=false"]])
            got = scan("-w", out, *options, "parquet", path)
            if "status" in got: report(f"write {name}", [""], [got])
            else: report(f"write {name}", want, rows_of(pq.read_table(out)))
    return failed


sys.exit(main())
