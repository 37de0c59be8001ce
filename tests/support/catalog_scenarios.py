"""One list of scenarios for every catalog. Each gets a `Catalog` with an empty namespace."""

from dataclasses import dataclass, field

import pytest
from pyspark.logger import PySparkLogger

PySparkLogger.getLogger("SQLQueryContextLogger").disabled = True  # expected errors come with whole stacks
REFUSALS = ("UNSUPPORTED_FEATURE", "UNSUPPORTED_OPERATION", "NOT_SUPPORTED_COMMAND", "DELTA_UNSUPPORTED")
ICEBERG_CLASS = "org.apache.iceberg.spark.SparkCatalog"
JDBC_CLASS = "org.apache.spark.sql.execution.datasources.v2.jdbc.JDBCTableCatalog"


def settings(name, class_name, options):
    prefix = f"spark.sql.catalog.{name}"
    return {prefix: class_name} | {f"{prefix}.{key}": str(value) for key, value in options.items()}


@dataclass
class Catalog:
    """`lacks` names what it must refuse. In `clauses`, which follow a new table's name, NAME stands for that."""

    spark: object
    name: str
    lacks: set = field(default_factory=set)
    clauses: str = ""
    namespace: str = ""

    def sql(self, text):
        """@ stands for the namespace."""
        return [tuple(row) for row in self.spark.sql(text.replace("@", f"{self.name}.{self.namespace}")).collect()]

    def create(self, table, columns="", query="", verb="CREATE TABLE"):
        clauses = self.clauses.replace("NAME", f"{self.namespace}-{table}")
        return f"{verb} @.{table} {columns} {clauses} {query and 'AS ' + query}"

    def rows(self, table="t"):
        return sorted(self.sql(f"TABLE @.{table}"))

    def names(self, kind="TABLES"):
        return [name for _, name, is_temporary in self.sql(f"SHOW {kind} IN @") if not is_temporary]

    def fails(self, text, *classes):
        with pytest.raises(Exception, match="|".join(classes)):
            self.sql(text)

    def does(self, ability, text):
        """Runs the statement or, if the catalog lacks that, checks that it is refused and changes nothing."""
        if ability not in self.lacks:
            self.sql(text)
            return True
        before = {table: self.rows(table) for table in self.names()}
        self.fails(text, *REFUSALS)
        assert {table: self.rows(table) for table in self.names()} == before
        return False


def namespaces(c):
    assert (c.namespace,) in c.sql(f"SHOW NAMESPACES IN {c.name}")
    c.fails("CREATE NAMESPACE @", "SCHEMA_ALREADY_EXISTS")
    c.sql("CREATE NAMESPACE IF NOT EXISTS @")
    if c.does("namespace properties", "ALTER NAMESPACE @ SET PROPERTIES ('k' = 'it\\'s \\\\')"):
        assert "(k,it's \\)" in dict(c.sql("DESCRIBE NAMESPACE EXTENDED @"))["Properties"]
    c.sql(c.create("t", "(id INT)"))
    c.fails("DROP NAMESPACE @", "SCHEMA_NOT_EMPTY")
    c.sql("DROP TABLE @.t")
    c.sql("DROP NAMESPACE @")
    for statement in ("DROP NAMESPACE @", "SHOW TABLES IN @", "DESCRIBE NAMESPACE @", "USE @"):
        c.fails(statement, "SCHEMA_NOT_FOUND")
    c.sql("DROP NAMESPACE IF EXISTS @")


def tables(c):
    c.sql(c.create("t", "(id INT, s STRING)"))
    c.sql("INSERT INTO @.t VALUES (1, 'a'), (2, NULL)")
    c.fails(c.create("t", "(other INT)"), "ALREADY_EXISTS")
    c.sql(c.create("t", "(other INT)", verb="CREATE TABLE IF NOT EXISTS"))
    c.sql(c.create("u", query="SELECT id + 1 AS id FROM @.t"))
    assert (c.names(), c.rows(), c.rows("u")) == (["t", "u"], [(1, "a"), (2, None)], [(2,), (3,)])
    assert [row[:2] for row in c.sql("DESCRIBE @.t")] == [("id", "int"), ("s", "string")]
    assert "|-- s: string" in c.sql("SHOW TABLE EXTENDED IN @ LIKE 't'")[0][3]
    c.sql("INSERT OVERWRITE @.u VALUES (7)")
    c.spark.sql("SELECT 8 AS id").write.insertInto(f"{c.name}.{c.namespace}.u")
    assert c.rows("u") == [(7,), (8,)]
    if c.does("replace", c.create("u", query="SELECT 'new' AS word", verb="CREATE OR REPLACE TABLE")):
        assert c.rows("u") == [("new",)]
    c.fails(c.create("broken", query="SELECT int(raise_error('no')) AS id FROM range(1)"), "USER_RAISED_EXCEPTION")
    c.sql("DROP TABLE @.u")
    c.fails("DROP TABLE @.u", "TABLE_OR_VIEW_NOT_FOUND")
    c.fails("TABLE @.u", "TABLE_OR_VIEW_NOT_FOUND")
    c.sql("DROP TABLE IF EXISTS @.u")
    assert c.names() == ["t"]


def changes(c):
    c.sql(c.create("t", query="SELECT 1 AS id"))
    c.sql(c.create("taken", "(id INT)"))
    row = (1, None) if c.does("add column", "ALTER TABLE @.t ADD COLUMN s STRING") else (1,)
    assert c.rows() == [row]
    if c.does("rename column", "ALTER TABLE @.t RENAME COLUMN id TO n"):
        assert c.sql("SELECT n FROM @.t") == [(1,)]
    if c.does("properties", "ALTER TABLE @.t SET TBLPROPERTIES ('k' = 'v')"):
        assert ("k", "v") in c.sql("SHOW TBLPROPERTIES @.t")
    c.does("statistics", "ANALYZE TABLE @.t COMPUTE STATISTICS")
    if c.does("rename", "ALTER TABLE @.t RENAME TO u"):
        c.fails("ALTER TABLE @.u RENAME TO taken", "ALREADY_EXISTS")
        c.sql(c.create("t", query="SELECT 2 AS id"))
        assert (c.names(), c.rows("u"), c.rows()) == (["t", "taken", "u"], [row], [(2,)])


def views(c):
    c.sql(c.create("t", query="SELECT 1 AS id, 'a' AS s"))
    c.sql("USE @")
    if not c.does("views", "CREATE VIEW v (n COMMENT 'twice') COMMENT 'first' AS SELECT id * 2 AS x FROM t"):
        return
    c.sql("USE spark_catalog.default")
    c.sql("INSERT INTO @.t VALUES (2, 'b')")
    assert (c.rows("v"), c.names("VIEWS"), c.sql("DESCRIBE @.v")) == ([(2,), (4,)], ["v"], [("n", "int", "twice")])
    assert "SELECT id * 2" in c.sql("SHOW CREATE TABLE @.v")[0][0]
    c.fails("CREATE VIEW @.v AS SELECT 1 AS n", "ALREADY_EXISTS")
    c.fails("CREATE VIEW @.t AS SELECT 1 AS n", "ALREADY_EXISTS")
    c.fails(c.create("v", "(id INT)"), "ALREADY_EXISTS")
    c.sql("CREATE VIEW IF NOT EXISTS @.v AS SELECT 1 AS n")
    c.fails("CREATE OR REPLACE VIEW @.t AS SELECT 1 AS n", "EXPECT_VIEW_NOT_TABLE")
    c.fails("INSERT INTO @.v VALUES (1)", "EXPECT_TABLE_NOT_VIEW")
    c.fails("DROP VIEW @.t", "WRONG_COMMAND")
    c.sql("CREATE VIEW @.above AS SELECT sum(n) AS total FROM @.v")
    c.fails("CREATE OR REPLACE VIEW @.v AS SELECT total AS n FROM @.above", "RECURSIVE_VIEW")
    c.sql("CREATE OR REPLACE VIEW @.v AS SELECT id AS n, s FROM @.t")
    c.sql("ALTER VIEW @.v SET TBLPROPERTIES ('k' = 'v', 'gone' = '1')")
    c.sql("ALTER VIEW @.v UNSET TBLPROPERTIES ('gone')")
    assert {key: value for key, value in c.sql("SHOW TBLPROPERTIES @.v") if key in ("k", "gone")} == {"k": "v"}
    assert (c.rows("v"), c.rows("above")) == ([(1, "a"), (2, "b")], [(3,)])
    c.sql("ALTER VIEW @.v AS SELECT 5 AS n")
    c.sql("ALTER VIEW @.above RENAME TO top")
    assert c.rows("top") == [(5,)]
    c.sql("DROP VIEW @.v")
    c.fails("TABLE @.top", "TABLE_OR_VIEW_NOT_FOUND")
    c.sql("DROP VIEW @.top")
    assert (c.names("VIEWS"), c.names()) == ([], ["t"])


SCENARIOS = (namespaces, tables, changes, views)


def play(c, scenario, namespace):
    c.namespace = namespace
    c.sql("CREATE NAMESPACE @")
    try:
        scenario(c)
    finally:
        c.sql("USE spark_catalog.default")
