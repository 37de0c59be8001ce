"""What Apache Spark itself answers: makes golden files by running their statements in a real Spark, so that `make golden DIR=…` compares
sparkc with it. Needs pyspark 4.2 and Java.

  spark_says.py FILE.sql.out …      answers anew the statements of golden files, in place
  spark_says.py FILE.sql … -o DIR   statements that end in `;` at a line's end, into DIR/sql-tests/results/FILE.sql.out
  spark_says.py --serve DIR         answers each DIR/NAME.sql as DIR/NAME.sql.out until ended: Spark starts once

The session has the SETTINGS below, like that of Spark's own SQL tests.
"""
import argparse
import logging
import os
import re
import shutil
import sys
import time

SETTINGS = {
    "spark.sql.session.timeZone": "America/Los_Angeles",
    "spark.sql.shuffle.partitions": "4",
    "spark.sql.datetime.java8API.enabled": "true",
    "spark.sql.timeType.enabled": "true",
    "spark.sql.geospatial.enabled": "true",
    "spark.sql.collation.schemaLevel.enabled": "true",
}
MASKS = [
    (r"#\d+", "#x"),
    (r"((?:Created By|Created Time|Last Access|Owner|Location|Statistics|transient_lastDdlTime)\s*)[^\n]*", r"\1[not included in comparison]"),
]


def start(scratch):
    from pyspark.sql import SparkSession

    b = SparkSession.builder.master("local[2]").config("spark.ui.enabled", "false").config("spark.driver.memory", "1g").config("spark.ui.showConsoleProgress", "false")
    b = b.config("spark.sql.warehouse.dir", os.path.join(scratch, "warehouse")).config("spark.driver.bindAddress", "127.0.0.1")
    b = b.config("spark.local.dir", os.path.join(scratch, "local")).config("spark.driver.extraJavaOptions", f"-Dderby.system.home={scratch}")
    for k, v in SETTINGS.items():
        b = b.config(k, v)
    spark = b.getOrCreate()
    spark.sparkContext.setLogLevel("OFF")
    logging.disable(logging.CRITICAL)  # pyspark logs each error that it raises
    return spark


def error_of(e):
    """The error's JSON as golden files have it: errorClass alone is what is compared."""
    condition = getattr(e, "getCondition", lambda: None)()
    java = getattr(e, "java_exception", None) or getattr(e, "_origin", None)
    while java and java.getClass().getName() == "org.apache.spark.SparkException" and java.getCause():  # a job that failed wraps it
        java = java.getCause()
    message = (java.getMessage() or "") if java else str(e).partition("\n")[0]
    condition = condition or (re.match(r"(?:\{LINE:\d+\} )?\[([A-Z0-9_.]+)\]", message) or [None, None])[1]
    if condition:
        return f'{{\n  "errorClass" : "{condition}"\n}}'
    return f"{java.getClass().getName() if java else type(e).__name__}\n{message}"


def ask(spark, statement):
    """(schema, output) of one statement."""
    try:
        df = spark.sql(statement)
        plan = df._jdf.queryExecution().executedPlan()
        rows = spark._jvm.org.apache.spark.sql.execution.HiveResult.hiveResultString(plan)
        out = "\n".join(rows.apply(i) for i in range(rows.size()))
        schema = df._jdf.schema().catalogString()
    except Exception as e:  # whatever Spark raises is its answer
        return "struct<>", error_of(e)
    for pattern, by in MASKS:
        out = re.sub(pattern, by, out)
    return schema, "\n".join(line.rstrip() for line in out.split("\n")).rstrip("\n")


def session(spark, scratch):
    """A new session, whose catalog has nothing of the last one's. The suite's small tables are there."""
    s = spark.newSession()
    spark._jvm.org.apache.spark.sql.classic.SparkSession.setActiveSession(s._jsparkSession)
    for (d,) in s.sql("SHOW DATABASES").collect():
        if d != "default":
            s.sql(f"DROP DATABASE `{d}` CASCADE")
    for v in s.sql("SHOW VIEWS").collect():  # without looking into them: they may be broken
        s.sql(f"DROP VIEW `{v.viewName}`")
    for t in s.sql("SHOW TABLES").collect():
        s.sql(f"DROP TABLE `{t.tableName}`")
    for (f,) in s.sql("SHOW USER FUNCTIONS").collect():
        s.sql(f"DROP FUNCTION IF EXISTS {f}")
    shutil.rmtree(os.path.join(scratch, "warehouse"), ignore_errors=True)  # a folder left behind makes CREATE TABLE of its name fail
    s.range(1, 101).selectExpr("int(id) key", "string(id) value").createOrReplaceTempView("testdata")
    return s


def statements_of(text):
    if "-- !query\n" in text:
        return [b.split("\n-- !query schema\n")[0] for b in text.split("-- !query\n")[1:]]
    found, block = [], []
    inside = False
    for line in text.split("\n"):
        if line.startswith("--QUERY-DELIMITER"):
            inside = "START" in line
            continue
        if not block and (not line.strip() or line.startswith("--")):
            continue
        block.append(line)
        if not inside and line.rstrip().endswith(";"):
            found.append("\n".join(block).rstrip().removesuffix(";"))
            block = []
        elif inside and line.strip().upper() == "END;":
            found.append("\n".join(block).rstrip().removesuffix(";"))
            block = []
    if block:
        found.append("\n".join(block).rstrip())
    return found


def answer(spark, scratch, text):
    s = session(spark, scratch)
    blocks = []
    for q in statements_of(text):
        schema, out = ask(s, q)
        blocks.append(f"-- !query\n{q}\n-- !query schema\n{schema}\n-- !query output\n{out}\n")
    return "\n\n".join(blocks)


def write(path, text):
    with open(path + ".part", "w") as f:
        f.write(text)
    os.rename(path + ".part", path)


def taken(path):
    """The text of a queued file, which is then out of the queue; None where its owner withdrew it."""
    try:
        with open(path) as f:
            text = f.read()
        os.remove(path)
        return text
    except FileNotFoundError:
        return None


def serve(spark, scratch, folder):
    print(f"answering {folder}/*.sql", flush=True)
    while True:
        for p in sorted(os.path.join(folder, n) for n in os.listdir(folder) if n.endswith(".sql")):
            text = taken(p)
            if text is not None:
                write(p + ".out", answer(spark, scratch, text))
        time.sleep(0.2)


def main():
    ap = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    ap.add_argument("files", nargs="*")
    ap.add_argument("-o", "--out", default=".")
    ap.add_argument("--serve", metavar="DIR")
    ap.add_argument("--scratch", default="/tmp/spark-says", help="Spark's own files (default: %(default)s)")
    a = ap.parse_args()
    if not a.files and not a.serve:
        ap.error("name a file, or --serve DIR")
    os.makedirs(a.scratch, exist_ok=True)
    spark = start(a.scratch)
    if a.serve:
        serve(spark, a.scratch, a.serve)
    for p in a.files:
        with open(p) as f:
            text = f.read()
        name = os.path.basename(p).removesuffix(".out").removesuffix(".sql")
        to = p if p.endswith(".out") else os.path.join(a.out, "sql-tests", "results", name + ".sql.out")
        os.makedirs(os.path.dirname(to) or ".", exist_ok=True)
        write(to, answer(spark, a.scratch, text))
        print(to)
    spark.stop()
    return 0


if __name__ == "__main__":
    sys.exit(main())
