"""The calls of functions.txt and their table, for function_costs.py and the tests that try every function."""
import re, subprocess, sys, tempfile
from pathlib import Path

TABLE = """
SELECT *, binary(s) o, string(ts) moment, to_json(st) json, to_xml(st) xml, parse_json(to_json(st)) v, aes_encrypt(s, '0123456789abcdef') sealed FROM (
  SELECT id l, int(id % 1000) i, int(id % 5 + 1) n, (id % 997 + 1) / 1000 d, CAST(id % 9973 / 7 AS DECIMAL(12, 2)) p, id % 3 = 0 b, 'Some words, ' || id s,
    string(id) digits, 'https://example.org/page?id=' || id url, DATE'2020-01-01' + int(id % 2000) dt, timestamp_seconds(1600000000 + id * 77) ts,
    make_time(int(id % 24), int(id % 60), 1) tm, array(int(id % 7), 3, int(id % 100), 5, 8) a, array(float(id), 1F, 2F) floats, map('a', id, 'b', 2) m,
    named_struct('x', id, 'y', 'text') st, unhex('0101000000' || lpad(id, 8, '0') || '0000F03F0000000000000040') point,
    hll_sketch_agg(id, 4) hll, theta_sketch_agg(id, 4) theta, kll_sketch_agg_bigint(id, 8) kll_bigint, kll_sketch_agg_double(double(id), 8) kll_double,
    kll_sketch_agg_float(float(id), 8) kll_float, tuple_sketch_agg_double(id, 1D, 4) tuple_double, tuple_sketch_agg_integer(id, 1, 4) tuple_integer
  FROM range({rows}) GROUP BY id)"""
METRICS = """CREATE VIEW metrics WITH METRICS LANGUAGE YAML AS $$
version: 0.1
source: t
dimensions: [{name: n, expr: n}]
measures: [{name: total, expr: sum(l)}]
$$"""
OPERATOR_MS = r"^(?!.*Scan parquet).*time: ([\d.]+) ms"  # in the lines of EXPLAIN ANALYZE
OPTIONS = ["--master", "local[1]", "--packages", "org.apache.spark:spark-avro_2.13:4.2.0,org.apache.spark:spark-protobuf_2.13:4.2.0",
           *(x for c in ("catalogImplementation=hive", "timeType.enabled=true", "geospatial.enabled=true") for x in ("--conf", "spark.sql." + c))]


def calls():
    """{name: its call}"""
    lines = (line.split("  <-  ") for line in (Path(__file__).parent / "functions.txt").read_text().splitlines() if line and line[0] != "#")
    return {name: call.replace("@", name) for call, names in lines for name in names.split()}


def measure(sparkc, wanted, rows):
    """For each of {name: call}: its name, and nanoseconds a row or the error's text."""
    with tempfile.TemporaryDirectory() as warehouse:
        run = lambda sql: subprocess.run([Path(sparkc).resolve(), "sql", "-S", *OPTIONS, "-e", sql], cwd=warehouse, capture_output=True, text=True, timeout=600)
        made = run(f"CREATE TABLE t USING parquet AS {TABLE.format(rows=rows)}; {METRICS}")
        if made.returncode:
            sys.exit(made.stderr)
        for name, call in wanted.items():
            p = run(f"EXPLAIN ANALYZE {call if call.startswith('SELECT') else f'SELECT {call} FROM t'};" * 2)  # the first loads libraries
            times = re.findall(OPERATOR_MS, p.stdout.split("== Physical Plan ==")[-1], re.M)
            yield name, p.stderr.split("\n")[0] if p.returncode else sum(map(float, times)) * 1e6 / rows
