"""The scenarios of all catalogs in MySQL, MariaDB and SQLite: as JDBCTableCatalog, and under Iceberg's jdbc catalog."""

import tempfile

import databases
from catalog_scenarios import ICEBERG_CLASS, JDBC_CLASS, SCENARIOS, Catalog, play, settings

LACKS = {"views", "statistics", "properties", "namespace properties"}
STATEMENTS = """CREATE TABLE c.t (id INT NOT NULL, s VARCHAR(3), d DECIMAL(5, 2), day DATE)
INSERT INTO c.t VALUES (1, 'a', 1.5, DATE '2024-01-31'), (2, NULL, NULL, NULL)
ALTER TABLE c.t ADD COLUMN b BIGINT
ALTER TABLE c.t RENAME COLUMN s TO word
ALTER TABLE c.t DROP COLUMN d
CREATE TABLE c.u AS SELECT id, word FROM c.t
INSERT OVERWRITE c.u SELECT id + 1, word FROM c.t
ALTER TABLE c.u RENAME TO v""".splitlines()


def attach(spark, conf):
    for key, value in conf.items():
        spark.conf.set(key, value)


def catalog_of_tables(f):
    for kind in databases.MariaDB, databases.MySQL:
        attach(f.ours, settings(name := kind.__name__.lower(), JDBC_CLASS, f.server(kind).options))
        for scenario in SCENARIOS:
            play(Catalog(f.ours, name, LACKS), scenario, f"of_{scenario.__name__}")


def catalog_of_tables_like_sparks(f):
    def probe(spark, name, options):
        attach(spark, settings(name, JDBC_CLASS, options))
        for statement in STATEMENTS:
            spark.sql(statement.replace("c.", f"{name}."))
        answer = [(spark.table(f"{name}.{t}").dtypes, sorted(spark.table(f"{name}.{t}").collect())) for t in "tv"]
        for table in "tv":
            spark.sql(f"DROP TABLE {name}.{table}")
        return answer

    for kind in databases.PostgreSQL, databases.MySQL:
        f.server(kind).sql("DROP TABLE IF EXISTS t")  # the cases share a server
        arguments = f"like_{kind.__name__.lower()}", f.server(kind).options
        ours, theirs = probe(f.ours, *arguments), probe(f.theirs, *arguments)
        assert ours == theirs, (ours, theirs)


def catalog_in_sqlite(f):
    with databases.started(databases.SQLite) as file:
        attach(f.ours, settings("lite", JDBC_CLASS, file.options))
        for statement in STATEMENTS:
            f.ours.sql(statement.replace("c.", "lite."))
        assert [row[1] for row in f.ours.sql("SHOW TABLES IN lite").collect()] == ["t", "v"]
        assert file.sql("SELECT * FROM v ORDER BY id") == [["2", "a"], ["3", "None"]]


def catalog_of_iceberg(f):
    for kind in databases.MariaDB, databases.MySQL, databases.SQLite:
        with tempfile.TemporaryDirectory() as warehouse:
            options = {"type": "jdbc", "uri": f.server(kind).url, "warehouse": warehouse, "jdbc.schema-version": "V1"}
            options |= {f"jdbc.{key}": value for key, value in f.server(kind).options.items() if key != "url"}
            attach(f.ours, settings(name := f"ice_{kind.__name__.lower()}", ICEBERG_CLASS, options))
            for scenario in SCENARIOS:
                play(Catalog(f.ours, name, {"statistics"}), scenario, f"of_{scenario.__name__}")


CASES = [catalog_of_tables, catalog_of_tables_like_sparks, catalog_in_sqlite, catalog_of_iceberg]
