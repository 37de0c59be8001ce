#!/usr/bin/env python3
"""Window functions over random frames, partitions and ties against DuckDB's answers, in memory and spilling."""
import gc, os, random, subprocess, sys, tempfile
from pathlib import Path

from peers import BUILD, WAIT_S, need, sample

(duckdb,) = need("window functions", "duckdb")

SEED = int(os.environ.get("SC_SEED", 1))
rng = random.Random(SEED)
gc.disable()  # it would search millions of cells again and again


def table(path, rows, partitions):
    """id is unique; k has ties and nulls; s is a string, at times long."""
    duckdb.sql(f"""COPY (SELECT i::INT id, CASE WHEN h % 11 = 0 THEN NULL ELSE (h % {partitions})::INT END p, CASE WHEN (h >> 8) % 13 = 0 THEN NULL ELSE ((h >> 12) % 50)::INT END k,
        DATE '2024-01-01' + ((h >> 20) % 90)::INT d, CASE WHEN (h >> 27) % 5 = 0 THEN NULL ELSE ((h >> 30) % 1000)::INT END v, ((h >> 40) % 100) / 8.0::DOUBLE f,
        CASE WHEN (h >> 47) % 7 = 0 THEN NULL ELSE repeat(chr(97 + ((h >> 50) % 26)::INT), 1 + ((h >> 55) % 20)::INT) END s
        FROM (SELECT i, hash(i + {SEED}) h FROM range({rows}) t(i))) TO '{path}' (FORMAT parquet)""")


def bounds(unit):
    """A pair of bounds in order, as SQL."""
    places = [("UNBOUNDED PRECEDING", -10**9), ("CURRENT ROW", 0), ("UNBOUNDED FOLLOWING", 10**9)]
    n = lambda: rng.choice([0, 1, 2, 5, 17, 100])
    for _ in range(4):
        a, b = n(), n()
        places += [(f"{unit(a)} PRECEDING", -a), (f"{unit(b)} FOLLOWING", b)]
    while True:
        x, y = rng.choice(places), rng.choice(places)
        if x[1] <= y[1] and x[0] != "UNBOUNDED FOLLOWING" and y[0] != "UNBOUNDED PRECEDING" and not (x[0] == "CURRENT ROW" and "PRECEDING" in y[0]) and \
           not ("FOLLOWING" in x[0] and (y[0] == "CURRENT ROW" or "PRECEDING" in y[0])):
            return f"BETWEEN {x[0]} AND {y[0]}"


def query(path, duck):
    """The same query in both dialects, by the same random choices."""
    part = rng.choice(["", "PARTITION BY p", "PARTITION BY p, k"])
    way = rng.choice(["ASC", "DESC"]) + " NULLS " + rng.choice(["FIRST", "LAST"])
    kind = rng.choice(["rows", "range", "peers", "date"])
    fns = ["sum(v)", "count(v)", "count(*)", "min(v)", "max(s)", "avg(v)", "sum(f)"]
    if kind == "rows":
        order, frame = f"k {way}, id", "ROWS " + bounds(str)
        fns += ["first_value(v)", "last_value(s)", "nth_value(v, 3)", "first_value(v IGNORE NULLS)", "last_value(s IGNORE NULLS)"]
    elif kind == "range":
        order, frame = f"k {way}", "RANGE " + bounds(str)
    elif kind == "date":
        order, frame = f"d {way}", "RANGE " + bounds(lambda n: f"INTERVAL {n} DAY" if duck else str(n))
    else:
        order, frame = f"k {way}", "RANGE " + rng.choice(["BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW", "BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING", "BETWEEN CURRENT ROW AND CURRENT ROW"])
    picked = rng.sample(fns, 4)
    cols = [f"{f} OVER w" for f in picked]
    places = f"OVER ({part} ORDER BY k {way}, id)"
    cols += [f"row_number() {places}", f"lag(v, 2, -1) {places}", f"lead(s, 3) {places}", f"ntile(7) {places}", f"lag(v IGNORE NULLS) {places}" if duck else f"lag(v) IGNORE NULLS {places}"]
    cols += [f"{f}() OVER ({part} ORDER BY k {way})" for f in ("rank", "dense_rank", "percent_rank", "cume_dist")]
    source = f"'{path}'" if duck else f"parquet.`{path}`"
    if not duck: cols = [c.replace(" IGNORE NULLS) OVER", ") IGNORE NULLS OVER") for c in cols]
    return f"SELECT id, {', '.join(cols)} FROM {source} WINDOW w AS ({part} ORDER BY {order} {frame}) ORDER BY id"


def first_rows(path, duck):
    """The first of each partition only: most rows are dropped early. Strings (s) have another way through the sorter than numbers."""
    part = rng.choice(["p", "p, k", "id % 3000", "s, p"])
    order = ", ".join(f"{c} {rng.choice(['ASC', 'DESC'])} NULLS {rng.choice(['FIRST', 'LAST'])}" for c in rng.sample(["k", "v", "f", "d"], 2))
    fn, most = rng.choice(["row_number", "rank", "dense_rank"]), rng.choice([1, 2, 5])
    source = f"'{path}'" if duck else f"parquet.`{path}`"
    tie = ", id" if fn == "row_number" else ""
    return f"SELECT id, place FROM (SELECT id, {fn}() OVER (PARTITION BY {part} ORDER BY {order}{tie}) AS place FROM {source}) t WHERE place <= {most} ORDER BY id"


def same(a, b):
    if b is None: return a == "NULL"
    if type(b) is float: return a != "NULL" and (float(a) == b or abs(float(a) - b) <= 1e-9 * max(1.0, abs(b)))
    return a == str(b)


def compare(folder, name, rows, partitions, n, *options, query=query):
    """How many of n random queries differ."""
    path = Path(folder) / f"{name}.parquet"
    table(path, rows, partitions)
    failed, n = 0, len(sample(range(n), 3))
    for i in range(n):
        state = rng.getstate()
        theirs = duckdb.sql(query(path, True)).fetchall()
        rng.setstate(state)
        text = query(path, False)
        p = subprocess.run([BUILD / "sparkc", "sql", *options, "-e", text], capture_output=True, text=True, timeout=WAIT_S)
        ours = p.stdout.splitlines()
        bad = next((k for k, (a, b) in enumerate(zip((line.split("\t") for line in ours), theirs)) if len(a) != len(b) or not all(map(same, a, b))), None)
        if p.returncode == 0 and len(ours) == len(theirs) and bad is None: continue
        failed += 1
        print(f"not ok {text}\n  {p.stderr[:500]}" + (f"\n  ours   {ours[bad]}\n  duckdb {theirs[bad]}" if bad is not None else f"\n  {len(ours)} rows, not {len(theirs)}"))
    print("ok" if not failed else "not ok", f"{name}: {n} random queries agree with duckdb" if not failed else f"{name}: {failed} of {n} differ, SC_SEED={SEED}")
    return failed


with tempfile.TemporaryDirectory() as folder:
    failed = compare(folder, "no_rows", 0, 3, 2)
    failed += compare(folder, "many_partitions", 3000, 700, 10)
    failed += compare(folder, "few_partitions", 5000, 3, 25)
    failed += compare(folder, "several_threads", 200000, 50, 3, "--master", "local[4]")
    failed += compare(folder, "first_rows", 400000, 500, 8, "--master", "local[2]", query=first_rows)
    failed += compare(folder, "larger_than_memory", 300000, 2, 2, "--conf", "spark.driver.memory=16m")
sys.exit(failed != 0)
