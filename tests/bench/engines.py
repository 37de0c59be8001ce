"""One engine in one process: answers a suite's queries and prints seconds for each as JSON.

usage: engines.py ENGINE SPARKC SUITE DATA SCRATCH RUNS QUERY…   (ENGINE: sparkc cluster duckdb polars clickhouse datafusion sail spark)

Each query runs RUNS times in one session, on the cores that this process may use; the best time counts. The clock stops when the last row has
reached the client: as text from sparkc, as Arrow from the others. "WRITE format path: query" writes files. The answer to each query is left in
SCRATCH/ENGINE/QUERY for answers.py.
"""
import json, mmap, os, re, resource, shutil, subprocess, sys, time
from pathlib import Path

import analyst
import etl
import events
import suites

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "contrib/demo"))

CSV_COLUMNS = ("l_orderkey bigint, l_partkey bigint, l_suppkey bigint, l_linenumber int, l_quantity decimal(15,2), l_extendedprice decimal(15,2), "
               "l_discount decimal(15,2), l_tax decimal(15,2), l_returnflag string, l_linestatus string, l_shipdate date, l_commitdate date, "
               "l_receiptdate date, l_shipinstruct string, l_shipmode string, l_comment string")
HEADLESS = ("lineitem", "csv")  # has those columns; other text files tell theirs, before the clock starts

CORES = len(os.sched_getaffinity(0))
END_OF_ROWS = "end of rows"
# Spark trims values by default, and the other engines do not.
CSV_WRITE_OPTIONS = {"header": "true", "ignoreLeadingWhiteSpace": "false", "ignoreTrailingWhiteSpace": "false"}


def written(query):
    """The format, the emptied directory and the query of a WRITE."""
    m = re.match(r"WRITE (\w+) (\S+): (.*)", query, re.S)
    if m:
        shutil.rmtree(m.group(2), ignore_errors=True)
    return m and m.groups()


def keep(rows, directory):
    import pyarrow.parquet
    directory.mkdir()
    pyarrow.parquet.write_table(rows.rename_columns([f"c{i}" for i in range(rows.num_columns)]), directory / "rows.parquet")


def measure(runs, queries, execute, answers):
    """execute(text, write) runs a statement and returns its rows as an Arrow table; a query that fails counts as null."""
    times = {}
    for name, before, query, after in queries:
        try:
            for s in before:
                execute(s, None)
            for _ in range(runs):
                write, rows = written(query), None
                begun = time.perf_counter()
                rows = execute(query, write)
                took = time.perf_counter() - begun
                times[name] = min(times.get(name) or took, took)
            if not write:
                keep(rows, answers / name)
            for s in after:
                execute(s, None)
        except Exception as e:
            times[name] = None
            print(f"{name}: {str(e).splitlines()[0][:200]}", file=sys.stderr)
    return times


MEMORY = os.environ.get("MEMORY", "8g")


def sparkc_run(command, text, env=None, stdout=subprocess.DEVNULL):
    r = subprocess.run([*command, "-f", "-"], input=text, stdout=stdout, stderr=subprocess.PIPE, text=True, env=env)
    return r, [float(s) for s in re.findall(r"Time taken: (\S+) seconds", r.stderr)]


def keep_printed(path, queries, answers):
    """The last run of each query has printed its rows between two marks."""
    mark, end = f"{END_OF_ROWS}\n".encode(), 0
    with open(path, "rb") as f, mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ) as printed:
        for name, _, query, _ in queries:
            start = printed.find(mark, end) + len(mark)
            end = printed.find(mark, start) + len(mark)
            if not query.startswith("WRITE "):
                (answers / name).mkdir()
                with open(answers / name / "rows.tsv", "wb") as rows:
                    for at in range(start, end - len(mark), 1 << 20):
                        rows.write(printed[at:min(at + (1 << 20), end - len(mark))])
    os.unlink(path)


def cluster(binary, tables, runs, queries, answers):
    """sparkc with a master and EXECUTORS workers, each with one executor of one core; a single executor has all."""
    from cluster import Cluster
    executors = int(os.environ.get("EXECUTORS") or 2)
    memory = os.environ.get("EXECUTOR_MEMORY") or MEMORY
    c = Cluster(binary, workers=executors, cores=CORES if executors == 1 else 1, memory=memory)
    try:
        c.wait_for_workers(executors)
        return sparkc(binary, tables, runs, queries, answers, ("--master", c.url, "--executor-memory", memory), c.env)
    finally:
        c.stop()


def sparkc(binary, tables, runs, queries, answers, where=("--master", f"local[{CORES}]", "--driver-memory", MEMORY), env=None):
    """Times as the program says them: one process for all, or one for each query when some fail."""
    def view(t, f, path):
        columns, options = (f" ({CSV_COLUMNS})", "") if (t, f) == HEADLESS else ("", ", header true, inferSchema true" * (f == "csv"))
        return f"CREATE TEMPORARY VIEW {t}{columns} USING {f} OPTIONS (path '{path}'{options});\n"
    views = "".join(view(t, *file) for t, file in tables.items())

    csv_options = ", ".join(f"{key} {value}" for key, value in CSV_WRITE_OPTIONS.items())

    def text(group):
        out = views
        for name, before, query, after in group:
            w, mark = written(query), f"SELECT '{END_OF_ROWS}'"
            one = f"INSERT OVERWRITE DIRECTORY '{w[1]}' USING {w[0]}{f' OPTIONS ({csv_options})' if w[0] == 'csv' else ''} {w[2]}" if w else query
            out += "".join(f"{s};\n" for s in (*before, *[one] * (runs - 1), mark, one, mark, *after))
        return out

    def times(group):
        with open(answers / "printed", "w") as printed:
            r, said = sparkc_run((binary, "sql", *where), text(group), env, printed)
        if r.returncode:
            return None, r.stderr
        keep_printed(answers / "printed", group, answers)
        best, at = {}, len(tables)
        for name, before, _, after in group:
            at += len(before)
            best[name] = min([*said[at:at + runs - 1], said[at + runs]])
            at += runs + 2 + len(after)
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


def duckdb(tables, runs, queries, answers):
    import duckdb as engine
    db = engine.connect(config={"threads": CORES, **({"memory_limit": os.environ["MEMORY"].upper() + "B"} if "MEMORY" in os.environ else {})})
    db.execute("SET parquet_metadata_cache = true")  # sparkc keeps footers too
    for t, (f, path) in tables.items():
        path += "/*.parquet" if os.path.isdir(path) else ""
        options = f", names={re.findall(r'l_[a-z]+', CSV_COLUMNS)}" if (t, f) == HEADLESS else ""
        if f != "parquet" and not options:
            columns = {row[0]: row[1] for row in db.execute(f"DESCRIBE FROM read_{f}('{path}')").fetchall()}
            options = f", columns={columns}, auto_detect=false" + ", header=true" * (f == "csv")
        db.execute(f"CREATE VIEW {t} AS SELECT * FROM read_{f}('{path}'{options})")

    def execute(s, write):
        if write:
            os.makedirs(write[1])
            return db.execute(f"COPY ({write[2]}) TO '{write[1]}/rows.{write[0]}'")
        rows = db.sql(s.replace("`", '"').replace("'$1'", "'\\1'").replace("\\\\", "\\"))
        return None if rows is None else rows.to_arrow_table()
    return measure(runs, queries, execute, answers)


def polars(tables, runs, queries, answers):
    import polars as pl
    scan = {"parquet": pl.scan_parquet, "json": pl.scan_ndjson, "csv": pl.scan_csv,
            HEADLESS: lambda p: pl.scan_csv(p, has_header=False, new_columns=re.findall(r"(l_\w+)", CSV_COLUMNS), try_parse_dates=True)}
    context = pl.SQLContext({t: scan.get((t, f), scan[f])(path) for t, (f, path) in tables.items()}, eager=False)

    def execute(s, write):
        frame = context.execute(write[2] if write else s)
        if write:
            os.makedirs(write[1])
            getattr(frame, "sink_" + write[0].replace("json", "ndjson"))(f"{write[1]}/rows.{write[0]}")
        elif frame is not None:
            return frame.collect().to_arrow(compat_level=pl.CompatLevel.newest())  # no copy
    return measure(runs, queries, execute, answers)


def clickhouse(tables, runs, queries, answers):
    from chdb.session import Session
    db, formats = Session(), {"parquet": "Parquet", "csv": "CSVWithNames", "json": "JSONEachRow"}
    for setting in f"max_threads = {CORES}", "join_use_nulls = 1", "aggregate_functions_null_for_empty = 1", "use_query_condition_cache = 0":
        db.query(f"SET {setting}")
    for t, (f, path) in tables.items():
        db.query(f"CREATE VIEW {t} AS SELECT * FROM file('{path}{'/*.parquet' if os.path.isdir(path) else ''}', {formats[f]})")

    def execute(s, write):
        s = (write[2] if write else s).replace("median(", "quantileExactInclusive(0.5)(")  # its median is a sample's
        if write:
            os.makedirs(write[1])
            return db.query(f"INSERT INTO FUNCTION file('{write[1]}/rows.{write[0]}', {formats[write[0]]}) {s}")
        return db.query(s, "ArrowTable")
    return measure(runs, queries, execute, answers)


def datafusion(tables, runs, queries, answers):
    import datafusion as engine
    db = engine.SessionContext(engine.SessionConfig().with_target_partitions(CORES))
    for t, (f, path) in tables.items():
        gzip = {"file_compression_type": "gzip", "file_extension": ".gz"} if path.endswith(".gz") else {}
        getattr(db, f"register_{f}")(t, path, **gzip)

    def execute(s, write):
        if write:
            return db.sql(f"COPY ({write[2]}) TO '{write[1]}/rows.{write[0]}'").collect()
        return db.sql(s).to_arrow_table()
    return measure(runs, queries, execute, answers)


def spark_session(session, tables, runs, queries, answers):
    for t, (f, path) in tables.items():
        reader = session.read.schema(CSV_COLUMNS) if (t, f) == HEADLESS else session.read.options(header=True, inferSchema=True)
        reader.format(f).load(path).createOrReplaceTempView(t)

    def execute(s, write):
        if write:
            return session.sql(write[2]).write.format(write[0]).options(**CSV_WRITE_OPTIONS if write[0] == "csv" else {}).save(write[1])
        return session.sql(s).toArrow()
    return measure(runs, queries, execute, answers)


def spark(tables, runs, queries, answers):
    from pyspark.sql import SparkSession
    session = SparkSession.builder.master(f"local[{CORES}]").config(map={
        "spark.driver.memory": "8g", "spark.driver.maxResultSize": "0", "spark.ui.enabled": "false", "spark.sql.shuffle.partitions": CORES,
        "spark.sql.autoBroadcastJoinThreshold": "64m"}).getOrCreate()
    session.sparkContext.setLogLevel("OFF")
    times, jvm = spark_session(session, tables, runs, queries, answers), session.sparkContext._gateway.proc
    session.stop()
    jvm.stdin.close()  # it ends then, and its CPU time counts once it has been waited for
    jvm.wait(60)
    return times


def sail(tables, runs, queries, answers):
    from pysail.spark import SparkConnectServer
    from pyspark.sql import SparkSession
    server = SparkConnectServer()
    server.start()
    return spark_session(SparkSession.builder.remote(f"sc://localhost:{server.listening_address[1]}").getOrCreate(), tables, runs, queries, answers)


def suite_queries(engine, suite, data, answers):
    if suite == "analyst":
        return analyst.queries(engine)
    if suite == "events":
        return events.queries(engine, answers)
    return etl.queries(engine, data, answers) if suite == "etl" else suites.queries(suite, answers)


def main():
    engine, binary, suite, data, scratch, runs = *sys.argv[1:6], int(sys.argv[6])
    names = [name for word in sys.argv[7:] for name in suites.GROUPS.get(word, [word])]
    answers = Path(scratch, engine)
    shutil.rmtree(answers, ignore_errors=True)
    answers.mkdir(parents=True)
    every = suite_queries(engine, suite, data, answers)
    queries = [q for q in every if not names or q[0] in names or q[0].lstrip("q") in names]
    tables = suites.tables(suite, data)
    if suite == "tpcds" and engine == "duckdb":
        queries = suites.tpcds.duckdb_queries(queries)
    run = globals()[engine]
    times = run(binary, tables, runs, queries, answers) if engine in ("sparkc", "cluster") else run(tables, runs, queries, answers)
    tolerances = {name: suites.tolerance(suite, name, query) for name, _, query, _ in queries}
    used = [resource.getrusage(w) for w in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)]
    print(json.dumps({"engine": engine, "times": times, "tolerances": tolerances, "cpu_s": sum(u.ru_utime + u.ru_stime for u in used)}), flush=True)
    os._exit(0)  # servers in threads would keep it


main()
