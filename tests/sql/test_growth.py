#!/usr/bin/env python3
"""Wide tables, long statements and large files give the right rows in little memory, and compiling respects the
driver's limit."""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
sys.path[:0] = [str(ROOT / "contrib/demo"), str(ROOT / "tests/support")]
from cluster import Cluster
from harness import WAIT_S, environment, sample

# Sanitizers keep shadow memory and freed blocks, so resident sizes mean nothing under them.
SANITIZED = b"san.so" in SPARKC.read_bytes() or b"san_init" in SPARKC.read_bytes()
TOO_LARGE = "[UNABLE_TO_ACQUIRE_MEMORY.DRIVER]"
WIDTH = 2000
failures = 0


def check(name, ok, got):
    global failures
    failures += not ok
    print(f"ok {name}" if ok else f"not ok {name}: {str(got)[:300]}", flush=True)


def many(text, n, between=", "):
    return between.join(text.format(i=i, next=i + 1) for i in range(n))


def run(script, *options, env=None):
    """Returns what the script prints, errors included, and the peak resident memory in MiB."""
    Path("script.sql").write_text(script)
    # A child starts with its parent's peak, so a small Python stands between this process and the one that is measured.
    measure = (
        "import resource as r, subprocess as s, sys; s.run(sys.argv[1:]); print(r.getrusage(r.RUSAGE_CHILDREN)[2])"
    )
    command = [sys.executable, "-S", "-c", measure, SPARKC, "sql", "-S", "--master", "local[2]", *options]
    out = subprocess.run(
        [*command, "-f", "script.sql"],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=WAIT_S,
        env=env or environment(Path.cwd()),
    ).stdout.splitlines()
    return "\n".join(out[:-1]), int(out[-1]) >> 10


def expect(name, script, want, *options, most_mib=None, env=None):
    got, mib = run(script, *options, env=env)
    check(name, got.startswith(want) if want.startswith("[") else got == want, got)
    if most_mib and not SANITIZED:
        check(f"{name}_memory", mib <= most_mib, f"{mib} MiB")


def view(source, path, options=""):
    return f"CREATE TEMPORARY VIEW t USING {source} OPTIONS (path '{path}'{options});\n"


def wide_tables():
    numbers = many("{i}", WIDTH, "\t")
    Path("w.csv").write_text(many("c{i}", WIDTH, ",") + ",twice,TWICE\n" + (many("{i}", WIDTH, ",") + ",1,2\n") * 2)
    t = view("csv", "w.csv", ", header true, inferSchema true")
    columns = many("C{i}", WIDTH)
    expect("repeated_header", t + f"SELECT twice{WIDTH}, TWICE{WIDTH + 1} FROM t LIMIT 1", "1\t2")
    expect("aggregates", t + f"SELECT {many('max(c{i})', WIDTH)}, max(c7) FROM t", numbers + "\t7")
    expect("groups", t + f"SELECT {columns} FROM t GROUP BY {columns} ORDER BY {columns}", numbers)
    expect("distinct", t + f"SELECT DISTINCT {many('c{i} a{i}', WIDTH)} FROM t ORDER BY {many('a{i}', WIDTH)}", numbers)
    expect("filters", t + f"SELECT count(*) FROM t WHERE {many('c{i} = {i}', WIDTH, ' AND ')}", "2", most_mib=300)
    expect("ambiguous", t + "SELECT c9 FROM t a, t b", "[AMBIGUOUS_REFERENCE]")
    expect("qualified", t + "SELECT a.c9, (SELECT max(b.c8) FROM t b WHERE b.c1 = a.c1) FROM t a LIMIT 1", "9\t8")
    expect("case_sensitive", t + "SELECT C9 FROM t", "[UNRESOLVED_COLUMN", "--conf", "spark.sql.caseSensitive=true")
    backwards = ", ".join(f"c{i}" for i in reversed(range(WIDTH)))
    copy = f"CREATE TABLE p USING parquet AS SELECT {columns} FROM t WHERE false;\n"
    copy += f"INSERT INTO p BY NAME SELECT {backwards} FROM t;\n"
    expect("insert_by_name", t + copy + "SELECT * FROM p LIMIT 1; DROP TABLE p", numbers)
    Path("w.json").write_text((json.dumps({f"c{i}": i for i in range(WIDTH)}) + "\n") * 2)
    expect("json_columns", view("json", "w.json") + f"SELECT {columns} FROM t LIMIT 1", numbers)
    Path("w.xml").write_text("<r>" + ("<p a='5'>" + many("<c{i}>{i}</c{i}>", WIDTH, "") + "</p>") * 2 + "</r>")
    expect(
        "xml_columns", view("xml", "w.xml", ", rowTag 'p'") + f"SELECT _a, {columns} FROM t LIMIT 1", "5\t" + numbers
    )


def large_files():
    Path("keys.json").write_text(many('{{"m":{{"k{i}":1}}}}', 8000, "\n") + '\n{"m":null}\n')
    expect("json_keys", "SELECT count(m), sum(m.k7) FROM json.`keys.json`", "8000\t1", most_mib=60)
    Path("nested.json").write_text('{"s":{"a":1,"b":"x"}}\n')
    nested = "CREATE TEMPORARY VIEW t (s STRUCT<a: INT, b: INT>, _corrupt_record STRING) "
    nested += "USING json OPTIONS (path 'nested.json'"
    expect("json_field", nested + "); SELECT s.a FROM t", "1")
    expect("json_field_malformed", nested + "); SELECT s.a, _corrupt_record IS NULL FROM t", "1\tfalse")
    expect("json_field_dropped", nested + ", mode 'DROPMALFORMED'); SELECT count(s.a) FROM t", "0")
    rows = many("<p><id>{i}</id><tags>a</tags><tags>b</tags></p>", 60000, "")
    Path("d.xml").write_text(f"<r>{rows}<p><id>0.5</id><late>x</late></p></r>")
    xml = view("xml", "d.xml", ", rowTag 'p'") + "SELECT max(id), max(late), max(size(tags)) FROM t"
    expect("xml_rows", xml, "59999.0\tx\t2", most_mib=45)
    Path("f.csv").write_text('1,"' + "abcdefghi " * 200000 + '\\"x"\n2,"y\n3,z\n')
    expect("long_field", view("csv", "f.csv") + "SELECT length(_c1) FROM t", "2000002\n1\n1")


def large_values():
    """48 strings of 1 MiB that rise. Holding all of them would exceed each bound."""
    rows = "(SELECT id, concat(lpad(id, 2, '0'), repeat('x', 1048574)) s FROM range(0, 48, 1, 1))"
    for source in ("parquet", "orc"):
        script = f"INSERT OVERWRITE DIRECTORY 'big' USING {source} SELECT * FROM {rows};\n" + view(source, "big")
        script += "SELECT sum(octet_length(s)), left(max(s), 2) FROM t;\n"
        script += (
            "SELECT id FROM t WHERE s > concat('47', repeat('x', 2000)) OR s < concat('00', repeat('x', 2000), 'y')"
        )
        expect(f"large_{source}", script, f"{48 << 20}\t47\n0\n47", "--driver-memory", "32m", most_mib=56)
    keyed = f"(SELECT *, repeat(id div 99, 13) k FROM {rows})"
    grouped = f"SELECT k, left(last(s), 2), left(min(s), 2), sum(id) FROM {keyed} GROUP BY k"
    expect("large_states", grouped, "0" * 13 + "\t47\t00\t1128", most_mib=45)
    numbered = f"SELECT s, monotonically_increasing_id() n FROM (SELECT * FROM {rows} ORDER BY s DESC)"
    memory = "13m" if SANITIZED else "12m"  # values get a quarter of it, and three blocks of 1 MiB have red zones
    expect("large_sort", f"SELECT left(min_by(s, n), 2) FROM ({numbered})", "47", "--driver-memory", memory)
    windowed = f"SELECT s, lag(s) IGNORE NULLS OVER w p, count(s) OVER w n FROM {rows} WINDOW w AS (ORDER BY -id)"
    wanted = "SELECT left(min(s), 2), left(min(p), 2), sum(n)"
    expect("large_window", f"{wanted} FROM ({windowed})", "00\t01\t1176", "--driver-memory", "24m")


def long_statements():
    rows = many("({i}, 'n{i}', {i}.5, DATE'2024-01-02')", 40000)
    rows += ", (1L, NULL, 1 + 1, CAST(NULL AS DATE))"
    values = f"SELECT count(*), max(b), max(c), max(d) FROM VALUES {rows} t(a, b, c, d)"
    expect("values", values, "40001\tn9999\t39999.5\t2024-01-02", most_mib=110)
    for kind in ("INNER", "LEFT", "FULL"):
        joins = many(kind + " JOIN range(100) t{next} ON t{next}.id = t{i}.id", 200, " ")
        query = f"SELECT sum({many('t{i}.id', 200, ' + ')}) FROM range(100) t0 {joins}"
        expect(f"{kind.lower()}_joins", query, str(200 * 4950), "--driver-memory", "192m")
    branches = many("SELECT sum(id + {i}) a FROM range(2)", 1500, " UNION ALL ")
    expect("unions", f"SELECT count(*), sum(a) FROM ({branches} UNION ALL {branches})", f"3000\t{2 * 1500**2}")


def or_joins():
    """Comparing all pairs would take hours."""
    n = 300000
    sides = f"(SELECT id x, id * 2 y FROM range({n})) a {{}} JOIN (SELECT id x, id * 3 y FROM range({n})) b"
    either = "a.x = b.x + 200000 OR a.y = b.y"
    pairs = {(x + 200000, x) for x in range(n - 200000)} | {(x * 3 // 2, x) for x in range(0, n * 2 // 3, 2)}
    left, right = (n - len({pair[side] for pair in pairs}) for side in (0, 1))
    counts = {"INNER": len(pairs), "LEFT": len(pairs) + left, "RIGHT": len(pairs) + right, "SEMI": n - left}
    counts |= {"FULL": len(pairs) + left + right, "ANTI": left}
    script = "".join(f"SELECT count(*) FROM {sides.format(kind)} ON {either};" for kind in counts)
    want = "\n".join(map(str, counts.values()))
    expect("or_joins", script, want)
    expect("or_joins_in_pieces", script, want, "--driver-memory", "16m")
    cluster = Cluster(SPARKC, 2, cores=1)
    try:
        expect("or_joins_on_executors", script, want, "--master", cluster.url, env=cluster.env)
    finally:
        cluster.stop()
    count = f"SELECT count(*) FROM range({n}) a "
    join = count + f"JOIN range({n}) b ON "
    for name, query, rows in (
        ("exists", count + f"WHERE EXISTS (SELECT 1 FROM range({n}) b WHERE a.id = b.id + 9 OR a.id = -b.id)", n - 8),
        ("in_list", join + "a.id IN (b.id, b.id + 1, b.id)", 2 * n - 1),
        ("shared_key", join + "a.id % 2 = b.id % 2 AND (a.id = b.id OR a.id = b.id + 2)", 2 * n - 2),
        ("one_side", join + "a.id = b.id OR b.id = 5", 2 * n - 1),
        ("guard", join + "a.id = b.id OR (a.id > 0 AND 2 * a.id * a.id div a.id = b.id)", n + n // 2 - 1),
        ("earlier_disjunct", join + "a.id = 0 OR a.id * a.id div a.id = b.id", 2 * n - 1),
        ("band", join + "a.id BETWEEN b.id AND b.id + 1 AND (a.id % 2 = b.id % 2 OR a.id % 3 = b.id % 3)", n),
        ("many", join + many("a.id = b.id + {i} * 10000", 30, " OR "), sum(range(10000, n + 1, 10000))),
        ("three_tables", join + f"a.id = b.id OR a.id = -b.id JOIN range({n}) c ON c.id = b.id OR c.id = -b.id", n),
    ):
        expect(f"or_join_{name}", query, str(rows))


def view_chains():
    """Too little memory to analyze the views below, so each definition must do without."""
    columns = many("c{i} + 1 c{i}", 300)
    for name, create in (("temporary", "CREATE TEMPORARY VIEW"), ("stored", "CREATE VIEW")):
        chain = f"CREATE TABLE {name} USING parquet AS SELECT {many('{i} c{i}', 300)};\n"
        chain += f"{create} v0 AS SELECT * FROM {name};\n"
        chain += many(f"{create} v{{next}} AS SELECT {columns} FROM v{{i}};", 99, "\n")
        expect(f"{name}_view_chain", chain + "SELECT c7 FROM v3", "10", "--driver-memory", "16m")
        if name == "temporary":
            off = ("--conf", "spark.sql.optimizer.excludedRules=RememberViews")
            chain = chain.replace(name, "forgotten") + "SELECT c7 FROM v3"
            expect("forgotten_view_chain", chain, "[UNABLE_TO_ACQUIRE_MEMORY", "--driver-memory", "16m", *off)


def changes_below_views():
    base = "CREATE TEMPORARY VIEW a AS SELECT 1 x; CREATE TEMPORARY VIEW b AS SELECT * FROM a;"
    base += "CREATE TEMPORARY VIEW c AS SELECT x FROM b;"
    top = "CREATE TEMPORARY VIEW d AS SELECT x FROM c;"
    replace = "CREATE OR REPLACE TEMPORARY VIEW a AS SELECT "
    expect("view_over_dropped", base + "DROP VIEW a;" + top, "[TABLE_OR_VIEW_NOT_FOUND]")
    expect("view_over_replaced", base + replace + "1 y;" + top, "[INCOMPATIBLE_VIEW_SCHEMA_CHANGE]")
    expect("view_cycle", base + replace + "x FROM c", "[RECURSIVE_VIEW]")
    expect("stored_over_temporary", base + "CREATE VIEW s AS SELECT x FROM c", "[INVALID_TEMP_OBJ_REFERENCE]")
    deep = many("CREATE TEMPORARY VIEW v{next} AS SELECT x FROM v{i};", 101, "")
    expect("views_too_deep", "CREATE TEMPORARY VIEW v0 AS SELECT 1 x;" + deep, "[VIEW_EXCEED_MAX_NESTED_DEPTH]")
    write = f"INSERT OVERWRITE DIRECTORY '{Path('below').resolve()}' USING parquet SELECT "
    files = write + f"1 x; CREATE TEMPORARY VIEW b AS SELECT x FROM parquet.`{Path('below').resolve()}`;"
    files += "CREATE TEMPORARY VIEW c AS SELECT x FROM b;"
    expect("view_over_other_files", files + write + "1 y;" + top, "[UNRESOLVED_COLUMN")
    table = "CREATE TABLE described (x CHAR(3) COMMENT 'why') USING parquet;"
    table += "CREATE TEMPORARY VIEW b AS SELECT * FROM described; CREATE TEMPORARY VIEW c AS SELECT x FROM b;"
    got, _ = run(table + top + "DESCRIBE d")
    check("view_keeps_declarations", got.split() == ["x", "char(3)", "why"], got)
    hidden = table.replace("described", "hidden") + "CREATE TEMPORARY VIEW hidden AS SELECT 1 y;"
    expect("view_over_hidden_table", hidden + top, "[INCOMPATIBLE_VIEW_SCHEMA")


def inserts():
    table = Path("table").resolve()
    create = f"CREATE TABLE p (a INT) USING parquet LOCATION '{table}';\n"
    expect("inserts", create + many("INSERT INTO p VALUES ({i});", 10, "\n") + "SELECT sum(a) FROM p", "45")
    staging = table / "_temporary-00000000-0000-7000-8000-000000000000"
    staging.mkdir()
    (staging / "owner").touch()
    expect("insert_after_crash", create + "INSERT INTO p VALUES (5); SELECT sum(a) FROM p", "50")
    check("abandoned_staging_is_removed", not staging.exists(), "it is there")
    (table / "day=1").mkdir()
    expect("insert_beside_partition", create + "INSERT INTO p VALUES (5)", "[INVALID_")


def multiplied_plans():
    columns = "nullif(id % 7, 0) a, nullif(id % 5, 9) b, nullif(id % 3, 9) c, nullif(id % 11, 12) d"
    t = f"CREATE TEMPORARY VIEW s0 AS SELECT {columns} FROM range(100);"
    chain = many("s{next} AS (SELECT * FROM s0 WHERE (a, b, c, d) NOT IN (SELECT * FROM s{i} WHERE b = 1))", 6)
    beside = many("(a, b, c, d) NOT IN (SELECT * FROM s0 WHERE d + b = {i} + 9)", 100, " AND ")
    queries = {"chain": f"WITH {chain} SELECT count(*) FROM s6", "list": f"SELECT count(*) FROM s0 WHERE {beside}"}
    for name, query in queries.items():
        want, _ = run(t + query, "--conf", "spark.sql.optimizer.excludedRules=NotInByNulls")
        expect(f"not_in_{name}", t + query, str(int(want)), most_mib=150)
    counts = many("count(DISTINCT id % {next})", 400, " + ")
    expect("distinct_counts", f"SELECT {counts} FROM range(10)", str(45 + 391 * 10))
    keys = many("id % 2 + {i}", 12)
    groups = f"SELECT count(*) n, min(id) + max(id) + sum(id) s FROM range(1) GROUP BY CUBE({keys})"
    expect("largest_cube", f"SELECT sum(n), sum(s) FROM ({groups})", "4096\t0")
    keys = many("id + {i}", 50)
    expect("equal_wide_sets", f"SELECT count(*) FROM range(1) GROUP BY GROUPING SETS (({keys}), ({keys}))", "1\n1")
    expect("deep_type", f"SELECT {'array(' * 70}id{')' * 70} FROM range(1)", "[DATA_TYPE_TOO_DEEP]")


def doubled_unions():
    """Shared subplans without columns have no pages to spill, only lists of chunks."""
    chain = many("v{next} AS (SELECT * FROM v{i} UNION ALL SELECT * FROM v{i})", 40)
    count = f"WITH v0 AS (SELECT * FROM range(3)), {chain} SELECT count(*) FROM v"
    expect("doubled_unions", count + "20", str(3 << 20))
    refused = "[UNABLE_TO_ACQUIRE_MEMORY]"
    expect("doubled_unions_refused", count + "40", refused, "--driver-memory", "32m", most_mib=120)


def driver_limit():
    conditions = f"SELECT count(*) FROM range(9) WHERE {many('id = {i}', 100000, ' OR ')}"
    joins = f"SELECT * FROM range(9) t0 {many('JOIN range(9) t{next} ON t{next}.id = t{i}.id', 900, ' ')}"
    for name, statement in (("parser", conditions), ("planner", joins), ("explain", "EXPLAIN " + joins)):
        got, mib = run(statement, "--driver-memory", "16m")
        check(f"{name}_is_refused", got.startswith(TOO_LARGE) and "spark.driver.memory" in got, got)
        check(f"{name}_stops_at_the_limit", SANITIZED or mib < 80, f"{mib} MiB")
    # A handler lets the session go on. It could not if the refused statements kept their memory.
    attempt = f"BEGIN DECLARE EXIT HANDLER FOR SQLSTATE '53200' SELECT 'refused'; EXECUTE IMMEDIATE '{joins}'; END;\n"
    fits = f"SELECT count(*) FROM VALUES {many('({i})', 20000)}"
    expect("session_goes_on", attempt * 3 + fits, "refused\n" * 3 + "20000", "--driver-memory", "16m")


def peak_mib_of_children(pid):
    peaks = [0]
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        for child in children.read_text().split():
            try:
                lines = Path(f"/proc/{child}/status").read_text().splitlines()
            except OSError:
                continue
            peaks += [int(line.split()[1]) >> 10 for line in lines if line.startswith("VmHWM")]
    return max(peaks)


def executor_limit():
    """The shell stays open after each query, and with it the executor whose peak is read."""
    rows = "(SELECT xxhash64(id) k, concat(id, repeat('x', 250)) s FROM range(900000))"
    queries = {
        "sort": f"SELECT count(n) FROM (SELECT lag(s) OVER (ORDER BY k) n FROM {rows} UNION ALL SELECT '')",
        "join": f"SELECT count(if(a.s = b.s, 1, NULL)) FROM {rows} a JOIN {rows} b ON a.k = b.k",
        "aggregate": f"SELECT count(m) FROM (SELECT max(k) m FROM {rows} GROUP BY s)",
    }
    cluster = Cluster(SPARKC, 1, cores=2)
    try:
        command = [SPARKC, "sql", "-S", "--master", cluster.url, "--executor-memory", "192m"]
        with subprocess.Popen(command, env=cluster.env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as p:
            for name, query in queries.items():
                print(query + ";", file=p.stdin, flush=True)
                got = p.stdout.readline()
                mib = peak_mib_of_children(cluster.processes["worker-1"].pid)
                check(f"executor_{name}", got == "900000\n" and (SANITIZED or 96 < mib <= 192), f"{got} {mib} MiB")
    finally:
        cluster.stop()


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    for group in sample((wide_tables, large_files, long_statements, or_joins, view_chains, changes_below_views), 2):
        group()
    for group in sample((large_values, inserts, multiplied_plans, driver_limit, executor_limit, doubled_unions), 2):
        group()
sys.exit(failures != 0)
