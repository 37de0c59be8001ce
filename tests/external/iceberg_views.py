"""A jdbc catalog in PostgreSQL, with its views, in turns with Spark. check_iceberg.py runs it."""

from pathlib import Path

import databases
from catalog_scenarios import ICEBERG_CLASS, settings
from storage_cases import Store

VIEW = """CREATE OR REPLACE VIEW {} (n COMMENT 'a number', word) COMMENT 'first' TBLPROPERTIES ('k' = 'v')
    AS SELECT tinyint(id) AS small, CAST(s AS VARCHAR(5)) AS s FROM t"""
QUESTIONS = ["SHOW TABLES IN c.a", "SHOW VIEWS IN c.a", "SHOW NAMESPACES IN c", "SHOW NAMESPACES IN c.a"]
QUESTIONS += [f"SELECT *, typeof(n) FROM c.a.{name}" for name in ("ours", "theirs")]
QUESTIONS += [f"SHOW TBLPROPERTIES c.a.{name}" for name in ("ours", "theirs")]
QUESTIONS += ["TABLE c.a.b.registered", "TABLE c.a.b.migrated"]


def check(spark):
    with databases.started(databases.PostgreSQL) as server:
        options = {"type": "jdbc", "uri": server.url, "warehouse": Path("shared").resolve(), "cache-enabled": "false"}
        options |= {"jdbc.user": databases.USER, "jdbc.password": databases.PASSWORD, "jdbc.schema-version": "V1"}
        conf = settings("c", ICEBERG_CLASS, options)
        for key, value in conf.items():
            spark.conf.set(key, value)
        ours = Store(
            "", conf | {"spark.sql.catalog.spark_catalog": "org.apache.iceberg.spark.SparkSessionCatalog"}, None
        )

        def compare():
            for question in QUESTIONS:
                names_only = question.startswith(("SHOW TABLES", "SHOW VIEWS"))
                theirs = [row[1] if names_only else "\t".join(map(str, row)) for row in spark.sql(question).collect()]
                assert sorted(ours.sql(question)) == sorted(theirs), (question, ours.sql(question), theirs)

        ours.sql(f"CREATE NAMESPACE c.a; USE c.a; CREATE TABLE t AS SELECT 1 AS id, 'a' AS s; {VIEW.format('ours')}")
        for statement in "USE c.a", VIEW.format("theirs"), "INSERT INTO t VALUES (2, 'b')", "CREATE NAMESPACE c.a.b":
            spark.sql(statement)
        file = spark.sql("SELECT max_by(file, timestamp) FROM c.a.t.metadata_log_entries").first()[0]
        plain = Path("plain").resolve()
        ours.sql(f"""CALL c.system.register_table('a.b.registered', '{file}');
            CREATE TABLE plain USING parquet PARTITIONED BY (p) LOCATION '{plain}' AS SELECT id, id % 2 p FROM range(4);
            CALL spark_catalog.system.migrate('plain')""")
        spark.sql(f"CALL c.system.register_table('a.b.migrated', '{plain}/metadata/v1.metadata.json')")
        assert spark.sql("SELECT sum(id), sum(p) FROM c.a.b.migrated").first() == (6, 2)
        compare()
        # Each engine changes what the other has made.
        spark.sql("CREATE OR REPLACE VIEW ours AS SELECT id + 10 AS n FROM t")
        ours.sql("""USE c.a; CREATE OR REPLACE VIEW theirs AS SELECT sum(n) AS n FROM ours;
            ALTER VIEW theirs UNSET TBLPROPERTIES ('k'); INSERT INTO t VALUES (3, 'c');
            DELETE FROM c.a.b.migrated WHERE id = 1""")
        compare()
        assert spark.table("theirs").first()[0] == 36
