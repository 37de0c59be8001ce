"""One engine in one process: answers a suite's queries and prints seconds for each as JSON.

usage: engines.py ENGINE SPARKC SUITE DATA SCRATCH RUNS QUERY…   (ENGINE: sparkc cluster duckdb polars sail spark)

Each query runs RUNS times in one session; the best time counts. Reading the rows is part of it. "WRITE path: query" writes Parquet.
"""
import json, os, re, resource, shutil, subprocess, sys, time
from pathlib import Path

import etl
import suites

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "contrib/demo"))

CSV_COLUMNS = ("l_orderkey bigint, l_partkey bigint, l_suppkey bigint, l_linenumber int, l_quantity decimal(15,2), l_extendedprice decimal(15,2), "
               "l_discount decimal(15,2), l_tax decimal(15,2), l_returnflag string, l_linestatus string, l_shipdate date, l_commitdate date, "
               "l_receiptdate date, l_shipinstruct string, l_shipmode string, l_comment string")


def written(query):
    m = re.match(r"WRITE (\S+): (.*)", query, re.S)
    if m:
        shutil.rmtree(m.group(1), ignore_errors=True)
    return m


def measure(runs, queries, execute):
    """execute(text) runs a statement and takes its rows; a query that an engine cannot run counts as null."""
    times = {}
    for name, before, query, after in queries:
        try:
            for s in before:
                execute(s)
            for _ in range(runs):
                written(query)
                begun = time.perf_counter()
                execute(query)
                took = time.perf_counter() - begun
                times[name] = min(times.get(name) or took, took)
            for s in after:
                execute(s)
        except Exception as e:
            times[name] = None
            print(f"{name}: {str(e).splitlines()[0][:200]}", file=sys.stderr)
    return times


MEMORY = os.environ.get("MEMORY", "8g")


def sparkc_run(command, text, env=None):
    r = subprocess.run([*command, "-f", "-"], input=text, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, env=env)
    return r, [float(s) for s in re.findall(r"Time taken: (\S+) seconds", r.stderr)]


def cluster(binary, tables, runs, queries):
    """sparkc with a master and EXECUTORS workers, each with one executor of one core; a single executor has two."""
    from cluster import Cluster
    executors = int(os.environ.get("EXECUTORS") or 2)
    c = Cluster(binary, workers=executors, cores=2 if executors == 1 else 1, memory=MEMORY)
    try:
        c.wait_for_workers(executors)
        return sparkc(binary, tables, runs, queries, ("--master", c.url, "--executor-memory", MEMORY), c.env)
    finally:
        c.stop()


def sparkc(binary, tables, runs, queries, where=("--driver-memory", MEMORY), env=None):
    """Times as the program says them: one process for all, or one for each query when some fail."""
    views = "".join(f"CREATE TEMPORARY VIEW {t}{f' ({CSV_COLUMNS})' if f == 'csv' else ''} USING {f} OPTIONS (path '{path}');\n" for t, (f, path) in tables.items())

    def text(group):
        out = views
        for name, before, query, after in group:
            m = written(query)
            one = f"INSERT OVERWRITE DIRECTORY '{m.group(1)}' USING parquet {m.group(2)}" if m else query
            out += "".join(f"{s};\n" for s in (*before, *[one] * runs, *after))
        return out

    def times(group):
        r, said = sparkc_run((binary, "sql", *where), text(group), env)
        if r.returncode:
            return None, r.stderr
        best, at = {}, len(tables)
        for name, before, _, after in group:
            at += len(before)
            best[name] = min(said[at:at + runs])
            at += runs + len(after)
        return best, None

    best, failed = times(queries)
    if not failed:
        return best
    best = {}
    for q in queries:
        one, why = times([q])
        best[q[0]] = one and one[q[0]]
        if why:
            print(f"{q[0]}: {next((x for x in why.splitlines() if x.startswith('[')), why[-200:])[:200]}", file=sys.stderr)
    return best


def duckdb(tables, runs, queries):
    import duckdb as engine
    db = engine.connect(config={"threads": 2, **({"memory_limit": os.environ["MEMORY"].upper() + "B"} if "MEMORY" in os.environ else {})})
    for t, (f, path) in tables.items():
        names = re.findall(r"(l_\w+)", CSV_COLUMNS)
        db.execute(f"CREATE VIEW {t} AS SELECT * FROM read_{f}('{path}'{f', names={names}' if f == 'csv' else ''})")

    def execute(s):
        m = re.match(r"WRITE (\S+): (.*)", s, re.S)
        if m:
            os.makedirs(m.group(1))
            return db.execute(f"COPY ({m.group(2)}) TO '{m.group(1)}/rows.parquet'").fetchall()
        return db.execute(s.replace("`", '"').replace("'$1'", "'\\1'").replace("\\\\", "\\")).fetchall()
    return measure(runs, queries, execute)


def polars(tables, runs, queries):
    import polars as pl
    scan = {"parquet": pl.scan_parquet, "json": pl.scan_ndjson,
            "csv": lambda p: pl.scan_csv(p, has_header=False, new_columns=re.findall(r"(l_\w+)", CSV_COLUMNS), try_parse_dates=True)}
    context = pl.SQLContext({t: scan[f](path) for t, (f, path) in tables.items()}, eager=False)

    def execute(s):
        m = re.match(r"WRITE (\S+): (.*)", s, re.S)
        frame = context.execute(m.group(2) if m else s)
        if m:
            os.makedirs(m.group(1))
            frame.sink_parquet(f"{m.group(1)}/rows.parquet")
        elif frame is not None:
            frame.collect().rows()
    return measure(runs, queries, execute)


def spark_session(session, tables, runs, queries):
    for t, (f, path) in tables.items():
        reader = session.read.schema(CSV_COLUMNS) if f == "csv" else session.read
        reader.format(f).load(path).createOrReplaceTempView(t)

    def execute(s):
        m = re.match(r"WRITE (\S+): (.*)", s, re.S)
        session.sql(m.group(2)).write.parquet(m.group(1)) if m else session.sql(s).collect()
    return measure(runs, queries, execute)


def spark(tables, runs, queries):
    from pyspark.sql import SparkSession
    session = SparkSession.builder.master("local[2]").config("spark.driver.memory", "8g").config("spark.ui.enabled", "false").getOrCreate()
    session.sparkContext.setLogLevel("OFF")
    return spark_session(session, tables, runs, queries)


def sail(tables, runs, queries):
    from pysail.spark import SparkConnectServer
    from pyspark.sql import SparkSession
    server = SparkConnectServer()
    server.start()
    return spark_session(SparkSession.builder.remote(f"sc://localhost:{server.listening_address[1]}").getOrCreate(), tables, runs, queries)


def main():
    engine, binary, suite, data, scratch, runs = *sys.argv[1:6], int(sys.argv[6])
    names = sys.argv[7:]
    every = etl.queries(engine, data, f"{scratch}/{engine}") if suite == "etl" else suites.queries(suite, f"{scratch}/{engine}")
    queries = [q for q in every if not names or q[0] in names or q[0].lstrip("q") in names]
    tables = suites.tables(suite, data)
    if suite == "tpcds" and engine == "duckdb":
        queries = suites.tpcds.duckdb_queries(queries)
    run = globals()[engine]
    times = run(binary, tables, runs, queries) if engine in ("sparkc", "cluster") else run(tables, runs, queries)
    shutil.rmtree(f"{scratch}/{engine}", ignore_errors=True)
    used = [resource.getrusage(w) for w in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)]
    print(json.dumps({"engine": engine, "times": times, "cpu_s": sum(u.ru_utime + u.ru_stime for u in used)}), flush=True)
    os._exit(0)  # servers in threads would keep it


main()
