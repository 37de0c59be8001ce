"""EXPLAIN of INSERT, MERGE, UPDATE, DELETE and other commands."""

import re

import pytest

ROWS = "PARTITIONED BY (p) AS SELECT id, id % 4 AS p FROM range(0, 100, 1, 1)"
MERGE = "MERGE INTO t USING s ON t.id = s.id AND t.p = 2 WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
# The target's verb, and how many of the four files of the target and the source are read.
STATEMENTS = {
    "INSERT INTO t SELECT * FROM s WHERE p = 1": ("INSERT INTO", {"s": 1}),
    "INSERT OVERWRITE t SELECT * FROM s WHERE p < 3": ("INSERT OVERWRITE", {"s": 3}),
    "DELETE FROM t WHERE p = 1": ("DELETE FROM", {"t": 1}),
    "DELETE FROM t WHERE id > 1000": ("DELETE FROM", {"t": 0}),
    "UPDATE t SET id = 0 WHERE p > 0 AND id IN (SELECT id FROM s WHERE p > 1)": ("UPDATE", {"t": 3, "s": 2}),
    MERGE: ("MERGE INTO", {"t": 1, "s": 4}),
}


@pytest.mark.parametrize("form", ["delta", "iceberg"])
def test_the_target_and_the_skipped_files_are_shown_and_nothing_changes(spark, tmp_path, form):
    spark.sql(f"CREATE TABLE t USING {form} LOCATION '{tmp_path}/t' {ROWS}")
    spark.sql(f"CREATE TABLE s USING parquet LOCATION '{tmp_path}/s' {ROWS}")
    before = sorted(tmp_path.rglob("*"))
    for statement, (verb, read) in STATEMENTS.items():
        for mode in ("", "EXTENDED", "FORMATTED"):
            plan = spark.sql(f"EXPLAIN {mode} {statement}").first()[0]
            assert f"== Target ==\n{verb} `spark_catalog`.`default`.`t` ({form})" in plan, plan
            assert f"== Physical Plan ==\nExecute {verb} `spark_catalog`.`default`.`t` ({form})\n+- " in plan, plan
            counts = re.findall(r"(\w)`[^`\n]*: (\d) of 4 read, (\d) skipped", plan)
            assert {name: (int(n), int(skipped)) for name, n, skipped in counts} == {
                name: (n, 4 - n) for name, n in read.items()
            }, plan
    for statement, error in [
        ("EXPLAIN ANALYZE DELETE FROM t", "leave out ANALYZE"),
        ("EXPLAIN UPDATE t SET missing = 1", "UNRESOLVED_COLUMN"),
        ("EXPLAIN INSERT INTO missing VALUES (1)", "TABLE_OR_VIEW_NOT_FOUND"),
        ("EXPLAIN INSERT INTO s VALUES (1)", "INSERT_COLUMN_ARITY_MISMATCH"),
        ("EXPLAIN DELETE FROM s", "TABLE_OPERATION"),
    ]:
        with pytest.raises(Exception, match=error):
            spark.sql(statement).collect()
    assert sorted(tmp_path.rglob("*")) == before
    for name in "ts":
        spark.sql(f"DROP TABLE {name}")


def test_commands_are_named_and_do_not_run(spark, tmp_path):
    spark.sql(f"CREATE TABLE t USING parquet LOCATION '{tmp_path}/t' {ROWS}")
    before = sorted(tmp_path.rglob("*")), spark.catalog.listTables(), spark.catalog.listDatabases()
    t, new = (f"`spark_catalog`.`default`.`{name}`" for name in ("t", "new"))
    for statement, root in {
        "INSERT INTO t SELECT 1, 2": f"INSERT INTO {t} (parquet)\n+- ",
        f"CREATE TABLE new USING delta LOCATION '{tmp_path}/new' AS TABLE t": f"CREATE TABLE {new} (delta)\n+- ",
        "CREATE TABLE IDENTIFIER('new') (n INT) USING csv": f"CREATE TABLE {new} (csv)\n",
        "CREATE VIEW new AS TABLE t": f"CREATE VIEW {new}\n+- ",
        "TRUNCATE TABLE t": f"TRUNCATE TABLE {t} (parquet)\n",
        "ALTER TABLE t RENAME TO new": f"ALTER TABLE {t} (parquet)\n",
        "DROP TABLE t": f"DROP TABLE {t} (parquet)\n",
        "CREATE SCHEMA new": "CREATE SCHEMA `new`\n",
        "SET my.password = hunter2": "SET my.password\n",
        "SHOW TABLES": "SHOW\n",
    }.items():
        for mode in ("", "EXTENDED", "FORMATTED", "COST"):
            plan = spark.sql(f"EXPLAIN {mode} {statement}").first()[0]
            assert f"== Physical Plan ==\nExecute {root}" in plan, plan
    with pytest.raises(Exception, match="TABLE_OR_VIEW_NOT_FOUND"):
        spark.sql("EXPLAIN TRUNCATE TABLE missing").collect()
    assert spark.conf.get("my.password", None) is None
    assert (sorted(tmp_path.rglob("*")), spark.catalog.listTables(), spark.catalog.listDatabases()) == before
    spark.sql("DROP TABLE t")
