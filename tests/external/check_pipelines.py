#!/usr/bin/env python3
"""Three days of a pipeline give the tables that they give on Spark, in local mode and on two workers.

The arguments name some of the cases. The lines that begin with # compare the times of whole `run` commands.
"""

import json
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time
from datetime import datetime, timedelta
from importlib.util import find_spec
from pathlib import Path

import servers

HERE = Path(__file__).resolve().parent
SPARKC = servers.BUILD / "sparkc"
sys.path.insert(0, str(HERE.parents[1] / "contrib/demo"))
from cluster import Cluster

DAYS, DEADLINE_S = 3, 600
SHOP = """orders items unique_orders hourly_sales sales_in_tokyo labels top_customers category_sales daily_sales
best_days enriched refunds item_numbers""".split()
CHANGES = ["customers", "history", "moves", "last_seen", "residents"]
DELTA = {
    "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
    "spark.sql.sources.default": "delta",
}
FASTER_DELTA = {"spark.databricks.delta.snapshotPartitions": "1"}
QUIET = {"spark.ui.enabled": "false", "spark.log.level": "ERROR", "spark.driver.host": "127.0.0.1"}
ICEBERG = {"spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog", "spark.sql.catalog.lake.type": "hadoop"}
# It runs in either engine, and prints each table's columns and sorted rows.
DUMP = """
import json, sys
from pyspark.sql import SparkSession
def dump(spark, names):
    tables = {name: spark.table(name) for name in names}
    return {name.split(".")[-1]: [t.dtypes, sorted(map(repr, t.collect()))] for name, t in tables.items()}
if __name__ == "__main__":
    print(json.dumps(dump(SparkSession.builder.getOrCreate(), sys.argv[1:])))
"""
# The tables of MemoryCatalog end with their process, so one has all days. Stopping the session would end it too.
IN_ONE_PROCESS = """
import json, shutil, sys
from pathlib import Path
from unittest import mock
from dump import dump
from pyspark.pipelines import cli
from pyspark.sql import SparkSession
settings = dict(word.split("=", 1) for word in sys.argv if "=" in word)
spark, days = SparkSession.builder.remote("local[2]").config(map=settings).getOrCreate(), []
for day in sorted(Path("../days").iterdir()):
    shutil.copytree(day, "input", dirs_exist_ok=True)
    with mock.patch.object(type(spark), "stop"):
        cli.run(Path("spark-pipeline.yml"), [], False, [], False)
    days.append(dump(spark, sys.argv[-1].split(",")))
print(json.dumps(days))
"""


def write_lines(path, lines, age):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join(f"{line}\n" for line in lines))
    os.utime(path, (time.time() - age,) * 2)


def write_days(directory):
    """Orders are repeated and late, and some are invalid. Changes come in any order, and some twice."""
    r = random.Random(109)
    changes = [
        {"shop": r.randrange(2), "id": r.randrange(40), "name": r.choice("ab"), "city": r.choice(["x", "y", None])}
        | {"op": r.choice(["update"] * 4 + ["delete"]), "seq": seq}
        for seq in range(700)
    ]
    changes += r.sample(changes, 200)
    r.shuffle(changes)
    previous = []
    for day in range(DAYS):
        for part in range(2):
            n, orders = 2 * day + part, []
            for i in range(5000):
                at = datetime(2026, 3, 1) + timedelta(hours=12 * n, seconds=r.randrange(-20000, 43200))
                order = {"id": 5000 * n + i, "customer": r.choice([None, *range(50)]), "item": str(r.randrange(40))}
                orders.append(json.dumps(order | {"amount": r.randrange(-500, 10000) / 100, "at": at.isoformat()}))
            repeated = orders[:100] + previous[-100:]
            write_lines(directory / f"{day}/orders/{n}.json", orders + repeated, 600 - 10 * n)
            write_lines(directory / f"{day}/customers/{n}.json", map(json.dumps, changes[n::6]), 600 - 10 * n)
            previous = orders
        items = [f"{i},{r.choice(['tools', 'toys', 'food'])},{i / 4}" for i in range(10 * day, 10 * day + 10)]
        write_lines(directory / f"{day}/items/{day}.csv", [*items, f"x{day},food,"], 600)


class Run:
    """A copy of the project, with its own storage and tables."""

    def __init__(self, directory, sources, settings, catalog=None):
        self.directory, self.prefix = directory, f"{catalog}.default." if catalog else ""
        (directory / "sources").mkdir(parents=True)
        for source in sources:
            text = source.read_text()
            if "spark.sql.extensions" in settings or catalog:  # before Spark 4.3, a flow's settings reach the others
                text = re.sub("Asia/Tokyo|America/Lima", "UTC", text)
            (directory / "sources" / source.name).write_text(text)
        self.settings = {"spark.sql.session.timeZone": "UTC", "spark.sql.shuffle.partitions": "2"} | settings
        if catalog == "lake":
            self.settings["spark.sql.catalog.lake.warehouse"] = str(directory / "lake")
            (directory / "lake/default").mkdir(parents=True)
        spec = {"name": "shop", "storage": (directory / "storage").as_uri()}
        spec |= {"libraries": [{"glob": {"include": "sources/**"}}]}
        spec["configuration"] = {"shop.input": f"{directory}/input", "shop.output": f"{directory}/exports"}
        spec |= {"catalog": catalog, "database": "default"} if catalog else {}
        (directory / "spark-pipeline.yml").write_text(json.dumps(spec))
        (directory / "dump.py").write_text(DUMP)

    def call(self, command, arguments, env):
        options = [word for key, value in self.settings.items() for word in ("--conf", f"{key}={value}")]
        env = env | {"PYSPARK_PYTHON": sys.executable, "SPARK_LOCAL_IP": "127.0.0.1", "TZ": "UTC"}
        # PySpark keeps only some of more than ten options, so a JVM gets them as its properties too.
        env["JDK_JAVA_OPTIONS"] = " ".join(f"-D{key}={value}" for key, value in self.settings.items())
        words = [*command, *options, *arguments]
        done = subprocess.run(words, cwd=self.directory, env=env, capture_output=True, text=True, timeout=DEADLINE_S)
        assert done.returncode == 0, f"{words}: {done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done.stdout.splitlines()[-1]

    def days(self, pipelines, submit, names, env, first=0):
        """The tables after the last day, and the seconds of each day's run."""
        seconds = []
        for day in range(first, DAYS):
            if day == DAYS - 1:
                shutil.copytree(self.directory, f"{self.directory}-eve")
            shutil.copytree(self.directory.parent / f"days/{day}", self.directory / "input", dirs_exist_ok=True)
            started = time.monotonic()
            self.call(pipelines, [], env)
            seconds.append(time.monotonic() - started)
        tables = json.loads(self.call(submit, ["dump.py", *(self.prefix + name for name in names)], env))
        exported = sorted(line for f in self.directory.glob("exports/*.json") for line in f.read_text().splitlines())
        return tables | ({"exports": [[], exported]} if names is SHOP else {}), seconds


def spark_of(path, class_path):
    """The directory of its scripts, and its environment. spark-pipelines starts its JVM before it reads settings."""
    home = Path(path) / "pyspark" if path else Path(find_spec("pyspark").origin).parent
    own = {"SPARK_HOME": str(home), "PYTHONPATH": str(home.parent), "SPARK_DIST_CLASSPATH": class_path}
    return home / "bin", os.environ | own


def shop_on_spark(directory, sources, settings, catalog, release=None, class_path=""):
    scripts, env = spark_of(release, class_path)
    hive = {} if catalog else {"spark.sql.catalogImplementation": "hive"}
    run = Run(directory, sources, settings | QUIET | hive, catalog)
    return run.days(["bash", scripts / "spark-pipelines", "run"], ["bash", scripts / "spark-submit"], SHOP, env)


def changes_on_spark(directory, sources):
    classes = directory.parent / "classes"
    scripts, env = spark_of(None, str(classes))
    compiler = ["javac", "-nowarn", "-proc:none", "-cp", f"{scripts.parent}/jars/*", "-d", classes]
    subprocess.run([*compiler, HERE / "pipelines/MemoryCatalog.java"], check=True, capture_output=True, timeout=120)
    own = {"spark.sql.catalog.memory": "MemoryCatalog"}
    run = Run(directory, sources, QUIET | own, "memory")
    (directory / "days.py").write_text(IN_ONE_PROCESS)
    names = [run.prefix + name for name in CHANGES]
    return json.loads(run.call([sys.executable, "days.py"], [",".join(names)], env))[-1], None


def compare(label, got, want):
    failures = 0
    for name, (columns, rows) in want.items():
        is_same = got[name] == [columns, rows] and bool(rows)
        other = sorted(set(got[name][1]) ^ set(rows))[:4]
        detail = "" if is_same else f": {got[name][0]} for {columns}; {len(got[name][1])} rows; in only one: {other}"
        print(f"{'ok' if is_same else 'not ok'} {label}: {name} has {len(rows)} rows{detail}", flush=True)
        failures += not is_same
    return failures


def check(case, directory, cluster):
    shop, changes = sorted(HERE.glob("pipelines/shop/*.*")), sorted(HERE.glob("pipelines/changes.*"))
    if case == "parquet":
        variants = [("parquet", {}, None)]
        want, theirs = shop_on_spark(directory / "spark", shop, {}, None)
    elif case == "delta":
        variants = [("delta", DELTA, None)]
        release, jars = servers.delta_pyspark(), servers.delta_class_path()
        want, theirs = shop_on_spark(directory / "spark", shop, DELTA | FASTER_DELTA, None, release, jars)
    elif case == "iceberg":
        variants = [("iceberg", ICEBERG, "lake")]
        release, jars = servers.iceberg_pyspark(), servers.iceberg_class_path()
        want, theirs = shop_on_spark(directory / "spark", shop, ICEBERG, "lake", release, jars)
    else:
        variants = [("changes in delta", DELTA, None), ("changes in iceberg", ICEBERG, "lake")]
        want, theirs = changes_on_spark(directory / "spark", changes)
    failures = 0
    for name, settings, catalog in variants:
        for mode, master in ("local", "local[2]"), ("two workers", cluster.url):
            own = {"spark.master": master, "spark.executor.memory": "512m", "spark.sql.catalogImplementation": "hive"}
            sources, names = (changes, CHANGES) if case == "changes" else (shop, SHOP)
            run = Run(directory / f"{name}-{mode}".replace(" ", "-"), sources, settings | own, catalog)
            got, ours = run.days([SPARKC, "pipelines", "run"], [SPARKC, "submit"], names, cluster.env)
            failures += compare(f"{name}, {mode}", got, want)
            if theirs:
                days = ", ".join(f"{a:.1f} s of {b:.1f}" for a, b in zip(ours, theirs, strict=True))
                print(f"# {name}, {mode}: {sum(ours) / sum(theirs):.3f} of Spark's time ({days})", flush=True)
    if case == "iceberg":  # whose catalog both engines can open
        shutil.rmtree(directory / "spark")
        run = Run(directory / "spark", shop, ICEBERG, "lake")
        shutil.move(directory / "spark-eve", directory / "eve")
        shutil.copytree(directory / "eve", run.directory, dirs_exist_ok=True)
        got, _ = run.days([SPARKC, "pipelines", "run"], [SPARKC, "submit"], SHOP, cluster.env, DAYS - 1)
        failures += compare("iceberg, after two days on Spark", got, want)
    return failures


def main():
    failures = 0
    cluster = Cluster(SPARKC, workers=2)
    try:
        for case in sys.argv[1:] or ["parquet", "delta", "iceberg", "changes"]:
            with tempfile.TemporaryDirectory(prefix="sc-pipelines-") as name:
                write_days(Path(name) / "days")
                failures += check(case, Path(name), cluster)
    finally:
        cluster.stop()
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
