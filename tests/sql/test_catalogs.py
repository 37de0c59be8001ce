#!/usr/bin/env python3
"""Named catalogs: namespaces, the current catalog, names of tables and columns, settings, DROP and errors."""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment, usual_master

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
ICE = "spark.sql.catalog.ice"
SESSION = "spark.sql.catalog.spark_catalog"
CLASS = "org.apache.iceberg.spark.SparkCatalog"
HADOOP = {ICE: CLASS, f"{ICE}.type": "hadoop", f"{ICE}.warehouse": "lake"}
CURRENT = "SELECT current_catalog(), current_schema()"


def run(directory, script, settings):
    options = [word for key, value in settings.items() for word in ("--conf", f"{key}={value}")]
    command = [BUILD / "sparkc", "sql", "-S", "--master", usual_master(1), *options, "-e", script]
    return subprocess.run(
        command, capture_output=True, text=True, timeout=WAIT_S, cwd=directory, env=environment(directory), check=False
    )


def answers(directory, script, *expected, settings=HADOOP):
    done = run(directory, script, settings)
    rows = [",".join(cell.strip() for cell in line.split("\t")) for line in done.stdout.splitlines()]
    assert (done.returncode, done.stderr) == (0, ""), (script, done.stderr)
    assert [row for row in rows if not row.startswith("spark.sql.")] == list(expected), (script, rows)


def fails(directory, script, *words, settings=HADOOP):
    done = run(directory, script, settings)
    assert done.returncode and all(word in done.stderr for word in words), (script, done.stderr)


def add_table(directory, path, properties=None):
    metadata = directory / "lake" / path / "metadata"
    metadata.mkdir(parents=True)
    (metadata / "v3.metadata.json").write_text(json.dumps({"properties": properties or {}}))
    return metadata.parent


def a_forgotten_table_names_the_setting_that_keeps_tables(directory):
    setting = "spark.sql.catalogImplementation=hive"
    answers(directory, "CREATE TABLE t AS SELECT 1 a; CREATE SCHEMA s; CREATE TABLE s.d USING delta AS SELECT 1 a")
    for script in ("TABLE T", "INSERT INTO s.d VALUES (1)", "DESCRIBE spark_catalog.default.t"):
        fails(directory, script, "TABLE_OR_VIEW_NOT_FOUND", setting)
    fails(directory, "DROP TABLE IF EXISTS t; CREATE TABLE t (a INT)", "LOCATION_ALREADY_EXISTS", setting)
    fails(directory, "CREATE SCHEMA s; CREATE TABLE s.d (a INT) USING delta", "NON_EMPTY_LOCATION", setting)
    for script, settings in (("TABLE other", {}), ("TABLE ice.t", HADOOP), ("TABLE t", dict([setting.split("=")]))):
        done = run(directory, script, settings)
        assert "TABLE_OR_VIEW_NOT_FOUND" in done.stderr and setting not in done.stderr, done.stderr


def namespaces_are_directories(directory):
    answers(directory, "SHOW NAMESPACES IN ice; CREATE NAMESPACE ice.a.b; CREATE NAMESPACE ice.a.`B.c`")
    assert sorted(p.name for p in (directory / "lake/a").iterdir()) == ["B.c", "b"]
    answers(directory, "SHOW NAMESPACES IN ice; SHOW NAMESPACES IN ice.a", "a", "a.`B.c`", "a.b")
    answers(directory, "USE ice.a.b; SHOW NAMESPACES; SHOW NAMESPACES IN a LIKE '*b'", "a", "a.b")
    location = f"Location,file:{directory.resolve()}/lake/a/b"
    answers(directory, "DESCRIBE NAMESPACE ice.a.b", "Catalog Name,ice", "Namespace Name,a.b", location)
    fails(directory, "DESCRIBE NAMESPACE ice.A", "SCHEMA_NOT_FOUND", "`ice`.`A`")
    fails(directory, "CREATE NAMESPACE ice.a", "SCHEMA_ALREADY_EXISTS")
    fails(directory, "CREATE NAMESPACE ice.c COMMENT 'x'", "UNSUPPORTED_FEATURE", "comment")
    fails(directory, "ALTER NAMESPACE ice.a SET PROPERTIES (k = 'v')", "UNSUPPORTED_FEATURE")
    fails(directory, "DROP NAMESPACE ice.a", "SCHEMA_NOT_EMPTY")
    fails(directory, "DROP NAMESPACE ice.a CASCADE", "UNSUPPORTED_FEATURE", "CASCADE")
    fails(directory, "DROP NAMESPACE ice", "root")
    script = "CREATE NAMESPACE IF NOT EXISTS ice.a; DROP NAMESPACE ice.a.b; DROP NAMESPACE IF EXISTS ice.a.b"
    answers(directory, f"{script}; SHOW NAMESPACES IN ice.a", "a.`B.c`")


def names_stay_in_the_warehouse(directory):
    outside = add_table(directory, "../outside")
    for name in "`..`.outside", "`../outside`", "a.`.`", "`a\\..`", f"`{'x' * 256}`", f"`{outside.resolve()}`":
        fails(directory, f"CREATE NAMESPACE ice.{name}", "INVALID_ARGUMENT")
        fails(directory, f"DROP TABLE ice.{name}", "INVALID_ARGUMENT")
    assert (outside / "metadata/v3.metadata.json").exists() and not any((directory / "lake").iterdir())


def use_changes_the_current_catalog(directory):
    answers(directory, "CREATE NAMESPACE ice.a.B")
    answers(directory, f"{CURRENT}; USE ice; {CURRENT}; USE a.B; {CURRENT}", "spark_catalog,default", "ice,", "ice,a.B")
    answers(directory, "USE ice.a; SET CATALOG ice; SHOW CURRENT NAMESPACE", "ice,a")
    answers(directory, "USE ice.a; SELECT current_path()", "system.builtin,system.session,ice.a")
    for back in "USE spark_catalog", "SET CATALOG spark_catalog", "USE spark_catalog.default":
        answers(directory, f"USE ice.a; {back}; {CURRENT}", "spark_catalog,default")
    answers(directory, "SHOW CATALOGS; SHOW CATALOGS LIKE 'i*'", "ice", "spark_catalog", "ice")
    fails(directory, "USE ice.missing", "SCHEMA_NOT_FOUND")
    fails(directory, "SET CATALOG other", "CATALOG_NOT_FOUND")
    usual = {**HADOOP, "spark.sql.defaultCatalog": "ice", f"{ICE}.default-namespace": "a.B"}
    answers(directory, f"{CURRENT}; USE spark_catalog; {CURRENT}", "ice,a.B", "spark_catalog,default", settings=usual)
    fails(directory, "SHOW TABLES", "CATALOG_NOT_FOUND", settings={"spark.sql.defaultCatalog": "other"})
    at_run_time = "".join(f"SET {key}={value};" for key, value in HADOOP.items())
    answers(directory, f"{at_run_time} SHOW NAMESPACES IN ice", "a", settings={})


def names_are_relative_to_the_current_catalog(directory):
    setup = """CREATE NAMESPACE IF NOT EXISTS ice.default; CREATE VIEW v AS SELECT 1 AS n;
        CREATE VIEW w AS SELECT * FROM default.v; CREATE FUNCTION f() RETURN 2; USE ice.default;"""
    answers(directory, f"{setup} SELECT * FROM spark_catalog.default.w; SELECT spark_catalog.default.f()", "1", "2")
    for name in "v", "default.v", "ice.default.v", "a.b.c.v":
        fails(directory, f"{setup} SELECT * FROM {name}", "TABLE_OR_VIEW_NOT_FOUND")
    fails(directory, f"{setup} DROP VIEW default.v", "TABLE_OR_VIEW_NOT_FOUND")
    fails(directory, f"{setup} SELECT default.f()", "UNRESOLVED_ROUTINE")
    temporary = """CREATE TEMPORARY VIEW t AS SELECT 3; CREATE GLOBAL TEMPORARY VIEW g AS SELECT 4;
        CREATE TEMPORARY FUNCTION h() RETURN 5; SELECT *, h() FROM t, global_temp.g; DROP TEMPORARY FUNCTION h;
        ALTER VIEW t RENAME TO u; SELECT * FROM session.u; DROP VIEW u; SHOW TABLES; SHOW FUNCTIONS LIKE 'abs'"""
    answers(directory, setup + temporary, "3,4,5", "3", "abs")
    for statement in "CREATE VIEW x AS SELECT 1", "CREATE FUNCTION x() RETURN 1", "ANALYZE TABLES COMPUTE STATISTICS":
        fails(directory, setup + statement, "UNSUPPORTED_FEATURE", "catalog ice")


def tables_are_listed_and_dropped(directory):
    table, root = add_table(directory, "db/T"), add_table(directory, "top")
    add_table(directory, "db/shared", {"gc.enabled": "false"})
    add_table(directory, "db/spread", {"write.data.path": "/elsewhere"})
    (directory / "lake/db/inner").mkdir()
    answers(directory, "SHOW TABLES IN ice.db; SHOW TABLES IN ice", "T", "shared", "spread", "top")
    answers(directory, "SHOW NAMESPACES IN ice.db; CREATE TABLE IF NOT EXISTS ice.db.T (a INT)", "db.inner")
    fails(directory, "CREATE TABLE ice.db.T (a INT)", "TABLE_OR_VIEW_ALREADY_EXISTS", "`ice`.`db`.`T`")
    fails(directory, "CREATE TABLE ice.db.u (a INT) USING csv", "TABLE_OPERATION", "csv")
    fails(directory, "REPLACE TABLE ice.db.u (a INT)", "TABLE_OR_VIEW_NOT_FOUND")
    fails(directory, "CREATE NAMESPACE ice.db.T.x", "inside")
    fails(directory, "USE ice.db.T.metadata", "SCHEMA_NOT_FOUND")
    fails(directory, "ALTER TABLE ice.db.T RENAME TO db.u", "renaming")
    fails(directory, "DROP TABLE ice.db.t", "TABLE_OR_VIEW_NOT_FOUND")
    fails(directory, "DROP TABLE ice.db", "TABLE_OR_VIEW_NOT_FOUND")
    fails(directory, "DROP TABLE ice.db.T.branch_x", "TABLE_OPERATION", "`ice`.`db`.`T`.`branch_x`")
    fails(directory, "DROP VIEW ice.db.T", "WRONG_COMMAND")
    fails(directory, "DROP TABLE ice.db.shared PURGE", "gc.enabled")
    fails(directory, "DROP TABLE ice.db.spread PURGE", "write.data.path")
    assert table.exists()
    script = "DROP TABLE ice.db.T PURGE; DROP TABLE IF EXISTS ice.db.T; USE ice; DROP TABLE top; SHOW TABLES IN db"
    answers(directory, script, "shared", "spread")
    assert not table.exists() and not root.exists()


def tables_are_known_by_their_whole_names(directory):
    script = """CREATE TABLE ice.a.b.T AS SELECT 1 id; CREATE TABLE ice.a.b.t AS SELECT 2 id;
        SELECT ice.a.b.T.id, a.b.T.id, T.id FROM ice.a.b.T; SELECT ice.a.b.t.* FROM ice.a.b.t;
        USE ice.a.b; CREATE VIEW spark_catalog.default.v AS SELECT x.id, y.id k FROM t x, a.b.T y; USE spark_catalog;
        CACHE TABLE ice.a.b.t; UPDATE ice.a.b.t.branch_main SET id = 3; SELECT * FROM v"""
    answers(directory, script, "1,1,1", "2", "3,1")
    fails(directory, "SELECT other.a.b.t.id FROM ice.a.b.t", "UNRESOLVED_COLUMN")
    fails(directory, "CREATE TABLE ice.a (id INT)", "a namespace that is not empty")
    fails(directory, "CREATE TABLE ice.a.b.t.inner (id INT)", "inside")
    fails(directory, "CREATE TABLE ice.a.u (id INT) LOCATION 'elsewhere'", "its own location")
    script = "CREATE TABLE ice.p (id INT) PARTITIONED BY (bucket(4, id)); DESCRIBE ice.p; SHOW TBLPROPERTIES ice.p (k)"
    rows = "id,int,", ",,", "# Partitioning,,", "Part 0,bucket(4, id),", "k,v"
    answers(directory, script, *rows, settings={**HADOOP, f"{ICE}.table-default.k": "v"})
    script = """CREATE TABLE s USING iceberg AS SELECT 1 id; ALTER TABLE s RENAME TO r;
        SELECT * FROM spark_catalog.default.r.branch_main"""
    answers(directory, script, "1")


def other_catalogs_fail_by_name(directory):
    query = "SELECT * FROM ice.db.t"
    for kind in "nessie", "novel":
        fails(directory, query, "UNSUPPORTED_FEATURE", f"type {kind}", settings={**HADOOP, f"{ICE}.type": kind})
    fails(directory, query, "hive.metastore.uris", settings={ICE: CLASS})
    fails(directory, query, "org.example.Catalog", settings={ICE: "org.example.Catalog"})
    fails(directory, query, "warehouse", settings={ICE: CLASS, f"{ICE}.type": "hadoop"})
    fails(directory, query, "s3.sse.type", settings={**HADOOP, f"{ICE}.s3.sse.type": "kms"})
    by_class = {f"{ICE}.catalog-impl": "org.apache.iceberg.hadoop.HadoopCatalog"}
    fails(directory, query, "both", settings={**HADOOP, **by_class})
    answers(directory, "SHOW TABLES IN ice", settings={ICE: CLASS, f"{ICE}.warehouse": "lake", **by_class})
    session = {SESSION: "org.apache.iceberg.spark.SparkSessionCatalog", f"{SESSION}.type": "hive"}
    answers(directory, "SHOW DATABASES", "default", settings=session)
    for script in "SELECT * FROM t", "SHOW DATABASES", "CREATE TABLE t (a INT)":
        fails(directory, script, "metastore", settings={**session, f"{SESSION}.uri": "thrift://localhost:1"})
    fails(directory, "SHOW TABLES", "type hadoop", settings={**session, f"{SESSION}.type": "hadoop"})


def only_unknown_options_warn(directory):
    quiet = {
        **HADOOP,
        "spark.jars.packages": "org.apache.iceberg:iceberg-spark-runtime-4.0_2.13:1.10.0,"
        "org.apache.iceberg:iceberg-aws-bundle:1.10.0",
        "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions",
        f"{ICE}.table-default.owner": "me",
        f"{ICE}.hadoop.fs.s3a.path.style.access": "true",
        f"{ICE}.client.region": "eu-west-1",
    }
    answers(directory, "SELECT 1", "1", settings=quiet)
    assert f"{ICE}.lock-impl" in run(directory, "SELECT 1", {**HADOOP, f"{ICE}.lock-impl": "a.B"}).stderr


def main():
    for test in (
        a_forgotten_table_names_the_setting_that_keeps_tables,
        namespaces_are_directories,
        names_stay_in_the_warehouse,
        use_changes_the_current_catalog,
        names_are_relative_to_the_current_catalog,
        tables_are_listed_and_dropped,
        tables_are_known_by_their_whole_names,
        other_catalogs_fail_by_name,
        only_unknown_options_warn,
    ):
        with tempfile.TemporaryDirectory() as directory:
            test(Path(directory))
        print("ok", test.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
