"""The files that REPLACE ON and REPLACE USING change. tests/sql/logic/replace.test has their rows."""

import pytest
from test_delta_maintenance import create, last_actions, refuses
from test_delta_writes import files_of

ROWS = "SELECT /*+ coalesce(1) */ * FROM VALUES (1, 'x'), (2, 'x'), (3, 'x'), (NULL, 'x') v(a, b)"


def rows(spark, query):
    return " ".join(sorted("".join(map(str, row)) for row in spark.sql(query).collect()))


def test_partitions_go_whole_and_save_as_table_keeps_the_others(spark, tmp_path):
    spark.sql(f"CREATE TABLE replaced USING delta PARTITIONED BY (a) LOCATION '{tmp_path}' AS {ROWS}")
    spark.sql("SELECT 1 a, 'y' b").write.saveAsTable("replaced", "delta", "overwrite", replaceUsing="`a`")
    assert [len(last_actions(tmp_path, kind)) for kind in ("add", "remove")] == [1, 1]
    spark.sql("INSERT INTO replaced REPLACE ON replaced.a = col1 VALUES (2, 'y')")
    assert rows(spark, "TABLE replaced") == "1y 2y 3x Nonex"
    spark.sql("DROP TABLE replaced")


def test_refusals_change_nothing(spark, tmp_path):
    t = create(spark, tmp_path, "TBLPROPERTIES (delta.constraints.small = 'a IS NULL OR a < 5')", ROWS)
    before = files_of(tmp_path)
    for clause, error in (
        ("REPLACE USING (a) SELECT 5 a, 'y'", "DELTA_VIOLATE_CONSTRAINT"),
        ("REPLACE USING (a) VALUES (1, 'y')", "UNRESOLVED_INSERT_REPLACE_USING_COLUMN"),
        ("REPLACE ON rand() < 2 VALUES (1, 'y')", "NON_DETERMINISTIC"),
        ("REPLACE ON a IN (SELECT 1) VALUES (1, 'y')", "DELTA_UNSUPPORTED_SUBQUERY"),
        ("REPLACE ON a / (col1 - 1) > 0 VALUES (1, 'y')", "DIVIDE_BY_ZERO"),
        ("WITH (replaceUsing = 'a') REPLACE ON true VALUES (1, 'y')", "DELTA_INCOMPATIBLE_DATAFRAME_OPTIONS"),
        ("AS t VALUES (1, 'y')", "PARSE_SYNTAX_ERROR"),
    ):
        refuses(spark, f"INSERT INTO {t} {clause}", error)
    refuses(spark, f"INSERT OVERWRITE {t} WITH (replaceUsing = 'a + 1') VALUES (1, 'y')", "DELTA_ILLEGAL_OPTION")
    assert files_of(tmp_path) == before


def test_save_as_table_replaces_a_parquet_table_only_once_all_rows_are_written(spark):
    def state():
        detail = dict(spark.sql("DESCRIBE EXTENDED moved").select("col_name", "data_type").collect())
        names = [t.name for t in spark.catalog.listTables() if "moved" in t.name or "replacement" in t.name]
        return detail["Provider"], detail["Location"].rpartition("/")[2], rows(spark, "TABLE moved"), names

    spark.range(2).write.saveAsTable("moved", "parquet")
    with pytest.raises(Exception, match="DIVIDE_BY_ZERO"):
        spark.range(3).selectExpr("1 / id AS id").write.saveAsTable("moved", "delta", "overwrite")
    assert state() == ("parquet", "moved", "0 1", ["moved"])
    spark.sql(ROWS).write.saveAsTable("moved", "delta", "overwrite", "a")
    assert state() == ("delta", "moved", "1x 2x 3x Nonex", ["moved"])
    spark.sql("DROP TABLE moved")
