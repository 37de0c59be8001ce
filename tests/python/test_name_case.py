"""Names whose letters beyond ASCII differ in case. name_case.sql.out in tests/sql/own has Spark's answers for SQL."""

import shutil

import pytest
from programs import SESSION, output
from pyspark.errors import AnalysisException
from pyspark.sql import functions as F
from server import ROOT

AVRO = "org.apache.spark:spark-avro_2.13:4.2.0"
OPTIONS = ["--packages", AVRO, "--conf", "spark.sql.catalogImplementation=hive"]
OPTIONS += ["--conf", "spark.sql.warehouse.dir=/proc/self/cwd/warehouse"]
ROWS = """
    def rows(text):
        return sorted(map(tuple, spark.sql(text).collect()), key=repr)
    """


def rows(df):
    return sorted(map(tuple, df.collect()), key=repr)


def test_dataframes_find_columns_in_any_case(spark):
    df = spark.sql("SELECT 1 `É`, named_struct('Ö', 2, 'b', 3) s")
    assert df.withColumn("é", F.col("é") + 1).columns == ["é", "s"]
    assert df.drop("é").columns == ["s"]
    assert df.withColumnRenamed("é", "e").columns == ["e", "s"]
    assert df.select(df["s"].withField("ö", F.lit(5)).alias("s")).first().s.asDict() == {"ö": 5, "b": 3}
    assert df.select(df["s"].dropFields("ö").alias("s")).first().s.asDict() == {"b": 3}
    assert df.union(df).dropDuplicates(["é"]).count() == 1
    other = spark.sql("SELECT named_struct('b', 6, 'ö', 5) s, 4 `é`")
    assert rows(df.unionByName(other)) == [(1, (2, 3)), (4, (5, 6))]
    assert df.join(other, "é", "full").columns == ["é", "s", "s"]
    assert rows(other.to(df.schema)) == [(4, (5, 6))]


def test_of_two_namesakes_the_one_spelt_so_is_meant(spark):
    df = spark.sql("SELECT 1 `é`, 2 `É`, named_struct('ö', 3, 'Ö', 4) s")
    assert rows(df.select("É", "é", "s.Ö", "s.ö")) == [(2, 1, 4, 3)]
    df = df.drop("s")
    assert rows(df.drop("É")) == rows(df.selectExpr("* EXCEPT (`É`)")) == [(1,)]
    assert rows(df.withColumn("É", F.lit(5))) == [(1, 5)]
    assert df.withColumnRenamed("é", "e").columns == ["e", "É"]
    assert rows(df.unionByName(df.select("É", "é"))) == [(1, 2), (1, 2)]
    assert rows(df.unionByName(df.select("é"), allowMissingColumns=True)) == [(1, 2), (1, None)]


def test_windows_and_views(spark):
    sums = "SELECT sum(id) OVER `é`, sum(id) OVER `É`, sum(id) OVER `ö` FROM range(1, 3)"
    windows = "WINDOW `É` AS (), `é` AS (ORDER BY id), `Ö` AS (ORDER BY id DESC)"
    assert rows(spark.sql(f"{sums} {windows}")) == [(1, 3, 3), (3, 3, 2)]
    spark.range(1).createTempView("`İl`")  # its lower case has one more character
    assert rows(spark.sql("SELECT `İl`.id FROM `İl`")) == [(0,)]
    assert spark.catalog.dropTempView("İl")


def test_case_sensitive_sessions_tell_them_apart(spark):
    spark.conf.set("spark.sql.caseSensitive", True)
    with pytest.raises(AnalysisException, match="UNRESOLVED_COLUMN"):
        spark.sql("SELECT `é` FROM (SELECT 1 `É`)").collect()


@pytest.mark.parametrize("form", ["parquet", "orc", "avro", "xml"])
@pytest.mark.nightly(one_in=4)
def test_files_are_read_with_a_schema_in_another_case(sandbox, form):
    options = {"rowTag": "r"} if form == "xml" else {}
    program = f"""
        form, o = {form!r}, {options!r}
        df = spark.sql("SELECT 1 `É`, named_struct('Ñ', 2) s, 3 `Ö`")
        df.write.format(form).options(**o).partitionBy("ö").save("t")
        df = spark.read.format(form).options(**o).schema("s STRUCT<`ñ`: INT>, `é` INT, `ö` INT").load("t")
        print(*df.where("`é` = 1 AND `ö` = 3").select("é", "s.ñ", "ö").first())
        """
    assert output(sandbox.submit(SESSION, program, options=["--packages", AVRO])) == ["1 2 3"]


def test_csv_headers(spark, tmp_path):
    (path := tmp_path / "a.csv").write_text("É,é,Ö\n1,2,3\n", encoding="utf-8")
    assert spark.read.csv(str(path), header=True).columns == ["É0", "é1", "Ö"]
    assert rows(spark.read.csv(str(path), "`é` INT, b INT, `ö` INT", header=True).select("ö")) == [(3,)]
    path.write_text("É,Ö\n1,2\n", encoding="utf-8")
    assert rows(spark.read.csv(str(path), "`é` INT, `ö` INT", header=True, enforceSchema=False)) == [(1, 2)]


def test_schemas_and_directories_merge(spark, tmp_path):
    spark.sql("SELECT 1 `é`").write.parquet(str(tmp_path / "ö=1"))
    spark.sql("SELECT 2 `É`").write.parquet(str(tmp_path / "Ö=2"))
    assert rows(spark.read.parquet(str(tmp_path), mergeSchema=True)) == [(1, 1), (2, 2)]


def test_directories_of_namesakes_stay_apart(spark, tmp_path):
    spark.sql("SELECT 1 `É`").write.parquet(str(tmp_path / "ö=2" / "Ö=3"))
    assert rows(spark.read.parquet(str(tmp_path)).select("ö", "Ö")) == [(2, 3)]


@pytest.mark.parametrize("form", ["parquet", "delta", "iceberg"])
def test_no_table_gets_namesakes(spark, form):
    with pytest.raises(AnalysisException, match="COLUMN_ALREADY_EXISTS|DUPLICATE_COLUMNS"):
        spark.sql("SELECT 1 `é`, 2 `É`").write.format(form).saveAsTable(f"twice_{form}")
    spark.sql(f"CREATE TABLE once_{form} USING {form} AS SELECT 1 `é`")
    with pytest.raises(AnalysisException, match="ALREADY_EXISTS"):
        spark.sql(f"ALTER TABLE once_{form} ADD COLUMN `É` INT")


@pytest.mark.parametrize("form", ["delta", "iceberg"])
def test_rows_change_by_names_in_another_case(spark, form):
    t = f"changed_{form}"
    spark.sql(f"CREATE TABLE {t} (`É` INT, s STRUCT<`Ñ`: INT>, `Ö` INT) USING {form} PARTITIONED BY (`ö`)")
    spark.sql("SELECT 1 `ö`, named_struct('ñ', 2) s, 3 `é`").writeTo(t).append()
    spark.sql(f"UPDATE {t} SET s.`ñ` = `é` + 1 WHERE `ö` = 1")
    source = "SELECT 5 `é`, named_struct('ñ', 6) s, 7 `ö`"
    spark.sql(f"MERGE INTO {t} t USING ({source}) n ON t.`é` = n.`É` WHEN NOT MATCHED THEN INSERT *")
    assert rows(spark.table(t)) == [(3, (4,), 1), (5, (6,), 7)]


def test_schema_evolution_of_delta_adds_no_namesake(spark, tmp_path):
    for text in "SELECT 1 `é`, named_struct('ñ', 2) s", "SELECT 3 `É`, named_struct('Ñ', 4) s":
        spark.sql(text).write.format("delta").option("mergeSchema", True).save(str(tmp_path), mode="append")
    df = spark.read.format("delta").load(str(tmp_path))
    assert df.schema.simpleString() == "struct<é:int,s:struct<ñ:int>>"
    assert rows(df) == [(1, (2,)), (3, (4,))]


@pytest.fixture
def older(sandbox):
    """Runs a program over what tests/compat/name-case/create.sql left when only ASCII letters had a case."""
    shutil.copytree(ROOT / "tests/compat/name-case/warehouse", sandbox.directory / "warehouse")
    return lambda program: output(sandbox.submit(SESSION, ROWS, program, options=OPTIONS))


@pytest.mark.nightly
def test_older_tables_with_namesakes_are_read_and_written(older):
    program = """
        for t in "poadi":
            assert rows(f"SELECT `année`, `ANNÉE` FROM {t}") == [(2023, None), (None, 2024)], t
            assert rows(f"SELECT `ANNÉE` FROM {t}") == [(2024,), (None,)], t  # the first file has only the other one
            assert rows(f"SELECT `Année` FROM {t} WHERE `ANNÉE` IS NULL") == [(2023,)], t
            spark.sql(f"INSERT INTO {t} (`ANNÉE`, `année`) VALUES (2, 1)")
            assert rows(f"SELECT `année`, `ANNÉE` FROM {t} WHERE `année` = 1") == [(1, 2)], t
        for t in "di":
            spark.sql(f"UPDATE {t} SET `ANNÉE` = 3 WHERE `année` = 1")
            assert rows(f"SELECT `année`, `ANNÉE` FROM {t} WHERE `année` = 1") == [(1, 3)], t
        assert rows("SELECT s.`É` FROM d") == [(2,), (None,), (None,)]
        spark.sql("OPTIMIZE d")
        compacted = rows("SELECT `année`, `ANNÉE`, s.`é`, s.`É` FROM d")
        assert compacted == [(1, 3, None, None), (2023, None, 1, None), (None, 2024, None, 2)]
        print(*rows("SELECT * FROM v"))
        """
    assert older(program) == ["(2, 1) (2024, None) (None, 2023)"]


def test_older_functions_keep_their_entries(older):
    program = """
        print(*rows("SELECT `É`(), `é`(), `Ö`(), `ö`()"))
        spark.sql("CREATE OR REPLACE FUNCTION `é`() RETURNS INT RETURN 4")
        spark.sql("DROP FUNCTION `ö`")
        spark.sql("CREATE FUNCTION `Ñ`() RETURNS INT RETURN 5")
        """
    assert older(program) == ["(1, 1, 2, 3)"]
    program = """
        print(*rows("SELECT `É`(), `ö`(), `Ñ`()"))
        spark.sql("DROP FUNCTION `é`")
        """
    assert older(program) == ["(4, 2, 5)"]
    assert older("print(*(name.split('.')[-1] for name, in rows('SHOW USER FUNCTIONS')))") == ["Ö ñ"]
