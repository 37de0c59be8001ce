"""REPLACE ON and REPLACE USING. delta_scenarios.txt has the options of DataFrames, which Spark can run too."""

import pytest
from test_delta_maintenance import create, last_actions, refuses
from test_delta_writes import FEATURES, files_of

ROWS = "SELECT /*+ coalesce(1) */ * FROM VALUES (1, 'x'), (2, 'x'), (3, 'x'), (NULL, 'x') v(a, b)"


def rows(spark, query):
    return " ".join(sorted("".join(map(str, row)) for row in spark.sql(query).collect()))


@pytest.mark.parametrize(
    ("clause", "left"),
    [
        ("REPLACE USING (a) VALUES (1, 'y'), (1, 'z'), (NULL, 'y') v(a, b)", "1y 1z 2x 3x Nonex Noney"),
        ("BY NAME REPLACE USING (B, a) SELECT 'x' b, '2' a", "1x 2x 3x Nonex"),
        ("AS t REPLACE ON t.a <=> s.a (SELECT NULL a, 'y' b) AS s", "1x 2x 3x Noney"),
        ("t REPLACE ON t.a < s.n (SELECT 3, 'y') s(n, m)", "3x 3y Nonex"),
        ("t REPLACE ON t.a IN (s.a, 1) AND t.b != s.b VALUES (3, 'y') s(a, b)", "2x 3y Nonex"),
        ("REPLACE ON true SELECT 1, 'y' WHERE false", "1x 2x 3x Nonex"),
        ("REPLACE USING (a) SELECT a + 1 a, 'y' FROM {} WHERE a > 1", "1x 2x 3y 4y Nonex"),
    ],
)
def test_rows(spark, tmp_path, clause, left):
    t = create(spark, tmp_path, "", ROWS)
    spark.sql(f"INSERT INTO {t} {clause.format(t)}")
    assert rows(spark, f"TABLE {t}") == left


def test_all_features(spark, tmp_path):
    t = create(spark, tmp_path, f"TBLPROPERTIES ({FEATURES})", ROWS)
    spark.sql(f"DELETE FROM {t} WHERE a = 2")
    spark.sql(f"WITH s AS (SELECT int(id) a, 'y' FROM range(1, 3)) INSERT INTO {t} REPLACE USING (a) TABLE s")
    assert rows(spark, f"SELECT a, b, _metadata.row_commit_version FROM {t}") == "1y2 2y2 3x0 Nonex0"
    assert rows(spark, f"SELECT _metadata.row_id FROM {t} WHERE b = 'x'") == "2 3"
    assert rows(spark, f"SELECT a, b, _change_type FROM table_changes('{t}', 2)") == "1xdelete 1yinsert 2yinsert"


def test_char_is_compared_with_padding(spark, tmp_path):
    t = f"delta.`{tmp_path}`"
    spark.sql(f"CREATE TABLE {t} (c CHAR(3)) USING delta")
    spark.sql(f"INSERT INTO {t} VALUES ('a'), ('b')")
    spark.sql(f"INSERT INTO {t} REPLACE ON c = 'a' AND n = 'z' SELECT 'z' n")
    assert rows(spark, f"SELECT trim(c) FROM {t}") == "b z"


def test_a_random_query_runs_once(spark, tmp_path):
    t = create(spark, tmp_path, "", "SELECT id, false is_new FROM range(100)")
    spark.sql(f"INSERT INTO {t} REPLACE USING (id) SELECT id, true FROM range(100) WHERE uuid() < '8'")
    assert rows(spark, f"SELECT count(*), count(DISTINCT id), any(is_new) FROM {t}") == "100100True"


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


@pytest.mark.parametrize("provider", ["parquet", "iceberg"])
def test_other_tables_refuse(spark, provider):
    spark.sql(f"CREATE TABLE not_delta (a INT) USING {provider}")
    refuses(spark, "INSERT INTO not_delta REPLACE USING (a) SELECT 1 a", "TABLE_OPERATION")
    spark.sql("DROP TABLE not_delta")
