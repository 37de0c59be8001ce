#!/usr/bin/env python3
"""Builds projects twice with dbt-spark's session method: dbt/ on Parquet, and dbt/lake on Delta and Iceberg, where
Spark builds it too. Then with its thrift method, on both Thrift servers. It takes the names of some of its checks."""

import json
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import servers  # isort: skip (it finds tests/support)
import check_delta
import databases
import spark_thrift_server
import storage_cases as cases
from catalog_scenarios import ICEBERG_CLASS, settings
from harness import environment
from hiveserver import Binary, Session
from thrift_server import thrift_server, token

PROJECT, PYTHON = Path(__file__).resolve().with_name("dbt"), servers.BUILD / "dbt-venv/bin/python"
WORK = Path(cases.STATE.name)
TABLES = "SELECT * FROM shop.totals ORDER BY 1; SELECT * FROM shop.daily ORDER BY 1"
# The second build replaces the view and the table, and appends to the incremental model.
BUILDS = [
    ("2024-01-01", "ada 10.5 bob 4.0 2024-01-01 2"),
    ("2024-01-03", "ada 13.0 bob 4.0 cy 7.0 2024-01-01 2 2024-01-02 1 2024-01-03 1"),
]
SPARK = {
    "spark.master": "local[1]",
    "spark.ui.enabled": "false",
    "spark.driver.host": "127.0.0.1",
    "spark.log.level": "OFF",
}


def run(project, *command, **variables):
    env = environment(project) | {"PYSPARK_PYTHON": str(PYTHON), "SPARK_LOCAL_IP": "127.0.0.1"} | variables
    done = subprocess.run(command, cwd=project, env=env, capture_output=True, text=True, timeout=check_delta.TIMEOUT_S)
    assert not done.returncode, done.stdout[-5000:] + done.stderr[-3000:]
    return done.stdout


def options(conf):
    return [word for key, value in conf.items() for word in ("--conf", f"{key}={value}")]


def parquet(_):
    project = shutil.copytree(PROJECT, WORK / "shop", ignore=shutil.ignore_patterns("lake"))
    (project / "run_dbt.py").write_text("from dbt.cli.main import cli\ncli()\n")
    sparkc = servers.BUILD / "sparkc"
    for until, expected in BUILDS:
        run(project, sparkc, "submit", "run_dbt.py", "build", "--no-version-check", "--vars", f"until: '{until}'")
        read = run(project, sparkc, "sql", "--conf", "spark.sql.catalogImplementation=hive", "-e", TABLES)
        assert read.split() == expected.split(), read


def build_twice(directory, *command, **variables):
    project = shutil.copytree(PROJECT / "lake", WORK / directory)
    shutil.copy(PROJECT / "profiles.yml", project)
    for build in "12":
        run(project, *command, "build_and_read.py", build, **variables)
        yield json.loads((project / "rows.json").read_text())


def compare(form, conf_of, pyspark, class_path):
    """conf_of(engine) gives each engine a catalog of its own."""
    common = {"spark.sql.sources.partitionOverwriteMode": "dynamic", "spark.sql.session.timeZone": "UTC"}
    ours = list(
        build_twice(
            f"{form}-sparkc", servers.BUILD / "sparkc", "submit", *options(common | conf_of("sparkc")), FORMAT=form
        )
    )
    quick = {key: value for key, value in check_delta.SETTINGS.items() if "elta." not in value}
    conf = quick | SPARK | common | conf_of("spark") | {"spark.driver.extraClassPath": class_path}
    submit = shlex.join([*options(conf), "pyspark-shell"])
    theirs = list(
        build_twice(f"{form}-spark", PYTHON, FORMAT=form, PYTHONPATH=str(pyspark), PYSPARK_SUBMIT_ARGS=submit)
    )
    assert len(ours[1]["appended"]) == len(ours[1]["by_time"]) == 5, ours
    assert ours == theirs, (ours, theirs)


def delta(_):
    conf = {key: value for key, value in check_delta.SETTINGS.items() if "elta." in value}
    compare("delta", lambda _: conf, servers.delta_pyspark(), servers.delta_class_path())


def iceberg(_):
    def conf_of(engine):
        catalog = {"type": "jdbc", "uri": server.url, "jdbc.user": databases.USER, "jdbc.password": databases.PASSWORD}
        catalog |= {
            "warehouse": WORK / f"lake-{engine}",
            "jdbc.schema-version": "V1",
            "cache-enabled": "false",
        }
        extensions = {"spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions"}
        return settings(engine, ICEBERG_CLASS, catalog) | extensions | {"spark.sql.defaultCatalog": engine}

    with databases.started(databases.PostgreSQL) as server:
        compare(
            "iceberg", conf_of, servers.iceberg_pyspark(), f"{servers.iceberg_class_path()}:{databases.driver_jars()}"
        )


def over_thrift(source, builds, spellings, port, password="any"):
    """The rows of each table after each build, and the columns that `dbt docs generate` finds."""
    project = shutil.copytree(source, WORK / f"thrift-{port}", ignore=shutil.ignore_patterns("lake"))
    shutil.copy(PROJECT / "profiles.yml", project)
    found = []
    for command, variables in *((["build"], text) for text in builds), (["docs", "generate"], builds[-1]):
        arguments = "--no-version-check", "--target", "thrift", "--vars", variables
        run(project, PYTHON.with_name("dbt"), *command, *arguments, PORT=str(port), TOKEN=password, FORMAT="delta")
        with Session(Binary(port, "ada", password)) as session:
            for _, name, _ in session.sql("SHOW TABLES IN shop"):
                items = "id, state, dbt_valid_to IS NULL" if name == "by_value" else "*"
                found.append((name, sorted(session.sql(f"SELECT {items} FROM shop.{name}"), key=str)))
    nodes = json.loads((project / "target/catalog.json").read_text())["nodes"]
    for column in (column for node in nodes.values() for column in node["columns"].values()):
        column["type"] = spellings.get(column["type"], column["type"])
    return found, {name: (node["metadata"]["type"], node["columns"]) for name, node in nodes.items()}


def compare_thrift(source, builds, conf, spellings, only_spark=None, home=spark_thrift_server.HOME):
    password = token(WORK / "users", "ada", groups="sparkc-admins")
    with thrift_server("binary", conf | {"spark.sparkc.usersFile": WORK / "users"}) as server:
        ours, our_catalog = over_thrift(source, builds, spellings, server.port, password)
    with spark_thrift_server.started("binary", conf | (only_spark or {}), home) as port:
        theirs, their_catalog = over_thrift(source, builds, spellings, port)
    assert len(ours) >= 12 and ours == theirs, (ours, theirs)
    assert our_catalog and our_catalog == their_catalog, (our_catalog, their_catalog)


def thrift(_):
    compare_thrift(PROJECT, [f"until: '{until}'" for until, _ in BUILDS], {}, {})


def thrift_delta(_):
    conf = {key: value for key, value in check_delta.SETTINGS.items() if "elta." in value}
    conf["spark.sql.sources.partitionOverwriteMode"] = "dynamic"
    only_spark = check_delta.SETTINGS | {"spark.driver.extraClassPath": servers.delta_class_path()}
    # Spark's SHOW TABLE EXTENDED has no columns of Delta tables, so there dbt takes the types from DESCRIBE.
    spellings = {"integer": "int", "long": "bigint"}
    home = servers.delta_pyspark() / "pyspark"
    compare_thrift(PROJECT / "lake", ["build: 1", "build: 2"], conf, spellings, only_spark, home)


sys.exit(cases.run(cases.Store("", {}, None), [parquet, delta, iceberg, thrift, thrift_delta]))
