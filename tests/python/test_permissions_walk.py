"""Every kind of statement, relation, command and function, by a user who may only read the tables of one schema and
create others in a second one. The lists are compared with the source, so that a new kind must be classified."""

import re
import sys

import pytest
from pyspark.sql.connect import functions as F
from pyspark.sql.connect import proto
from pyspark.sql.connect.observation import Observation
from pyspark.sql.types import LongType, StructType
from server import ROOT

sys.path.insert(0, str(ROOT / "tests/support"))
from hiveserver import Failed
from team import denial, team_in

PATHS, CODE, ADMINISTRATOR = "USE PATHS", "RUN CODE", "MANAGE on SERVER"
OWNER = "MANAGE on"
SETUP = """
    CREATE SCHEMA open; CREATE SCHEMA closed; CREATE SCHEMA own; CREATE SCHEMA lake.open; CREATE TABLE closed.t (x INT);
    CREATE TABLE open.f (a INT, b INT, p INT) PARTITIONED BY (p); INSERT INTO open.f VALUES (1, 2, 3);
    CREATE TABLE open.d USING delta AS SELECT * FROM open.f; CREATE TABLE lake.open.i AS SELECT * FROM open.f;
    CREATE VIEW open.v AS SELECT * FROM open.f; CREATE FUNCTION open.g() RETURN 1; CREATE FUNCTION closed.g() RETURN 1;
    CREATE TABLE own.secret (y INT, x INT) PARTITIONED BY (x); CREATE FUNCTION own.java AS 'Nothing';
    GRANT USE SCHEMA, SELECT, EXECUTE ON SCHEMA open TO rita;
    GRANT USE CATALOG, USE SCHEMA, SELECT ON CATALOG lake TO rita;
    GRANT USE SCHEMA, CREATE TABLE, CREATE FUNCTION, EXECUTE ON SCHEMA own TO rita"""


@pytest.fixture(scope="module")
def team(tmp_path_factory):
    with team_in(tmp_path_factory.mktemp("team")) as running:
        with running.user("boss") as boss, running.user("rita") as rita:
            boss.run(SETUP)
            rita.run("CREATE TABLE own.f (a INT, p INT) PARTITIONED BY (p); CREATE TABLE own.d (a INT) USING delta")
        yield running


@pytest.fixture
def rita(team):
    with team.user("rita") as user:
        before = team.files()
        yield user
        assert team.files() == before


def names_in(path, pattern):
    return set(re.findall(pattern, (ROOT / path).read_text(), re.M))


# ---- statements: the privilege that each lacks, or None ----

STATEMENTS = {
    "QUERY": {
        "SELECT * FROM open.v, open.d, lake.open.i WHERE open.g() = 1": None,
        "SELECT * FROM closed.t": "USE SCHEMA",
        "SELECT * FROM open.f WHERE EXISTS (SELECT * FROM own.secret)": "SELECT",
        "SELECT closed.g()": "USE SCHEMA",
        "SELECT own.java(1)": CODE,
        "SELECT * FROM text.`/etc/passwd`": PATHS,
        "SELECT * FROM delta.`warehouse/open.db/d`": PATHS,
        "SELECT * FROM iceberg.`/x`": PATHS,
        "SELECT * FROM table_changes_by_path('/x', 0)": PATHS,
        "SELECT * FROM table_changes('own.secret', 0)": "SELECT",
        "SELECT * FROM open.f WITH (path = '/etc')": PATHS,
        "SELECT * FROM open.f WITH (basePath = '/')": PATHS,
        "SELECT * FROM open.d WITH ('fs.s3a.endpoint' = 'x')": PATHS,
        "SELECT * FROM STREAM own.secret": "SELECT",
        "SELECT TRANSFORM(1) USING 'cat'": CODE,
        "SELECT from_xml('<a/>', 'b INT', map('rowValidationXSDPath', '/etc/passwd'))": PATHS,
        "SELECT '${env:HOME}'": PATHS,
        "SELECT '${system:user.dir}'": PATHS,
        "SELECT '${spark.hadoop.fs.s3a.secret.key}'": PATHS,
        "SELECT '${hiveconf:spark.sparkc.usersFile}'": PATHS,
    },
    "CREATE_VIEW": {
        "CREATE TEMPORARY VIEW t AS SELECT 1": None,
        "CREATE VIEW open.n AS SELECT 1 AS a": "CREATE TABLE",
        "CREATE OR REPLACE VIEW open.v AS SELECT 1 AS a": OWNER,
        "CREATE VIEW own.n AS SELECT * FROM csv.`/x`": PATHS,
        "CREATE TEMPORARY VIEW u USING text OPTIONS (path '/etc/passwd')": PATHS,
        "CREATE TEMPORARY VIEW u USING jdbc OPTIONS (url 'jdbc:sqlite:/x', dbtable 't')": PATHS,
    },
    "CREATE_TABLE": {
        "CREATE TABLE open.n (a INT)": "CREATE TABLE",
        "CREATE TABLE n AS SELECT 1 AS a": "CREATE TABLE",
        "CREATE TABLE lake.open.n (a INT)": "CREATE TABLE",
        "CREATE OR REPLACE TABLE open.d USING delta AS SELECT 1 AS a": "MODIFY",
        "REPLACE TABLE lake.open.i (a INT)": "MODIFY",
        "CREATE OR REPLACE TABLE own.secret (a INT) USING delta": "SELECT",
        "CREATE TABLE own.n AS SELECT * FROM own.secret": "SELECT",
        "CREATE TABLE own.n LIKE own.secret": "SELECT",
        "CREATE TABLE own.n LIKE open.f LOCATION '/x'": PATHS,
        "CREATE TABLE own.n SHALLOW CLONE open.d": PATHS,
        "CREATE TABLE own.n (a INT) LOCATION '/x'": PATHS,
        "CREATE TABLE own.n USING parquet OPTIONS (PATH '/x')": PATHS,
        "CREATE TABLE own.n (a INT) STORED AS TEXTFILE LOCATION '/x'": PATHS,
        "CREATE TABLE own.n (a INT) USING jdbc": PATHS,
        "CREATE TABLE own.n (a INT) USING kafka": PATHS,
        "CREATE TABLE own.n (a INT) USING delta TBLPROPERTIES ('option.fs.s3a.endpoint' = 'x')": PATHS,
        "CREATE TABLE own.n (a INT) USING iceberg TBLPROPERTIES ('write.data.path' = '/x')": PATHS,
        "CREATE TABLE delta.`/x` (a INT) USING delta": PATHS,
    },
    "CREATE_SCHEMA": {"CREATE SCHEMA n": "CREATE SCHEMA", "CREATE SCHEMA n LOCATION '/x'": PATHS},
    "DROP": {
        "DROP TABLE open.d": OWNER,
        "DROP TABLE lake.open.i PURGE": OWNER,
        "DROP VIEW open.v": OWNER,
        "DROP TABLE IF EXISTS own.secret": "SELECT",
        "DROP SCHEMA own CASCADE": OWNER,
        "DROP SCHEMA lake.open CASCADE": OWNER,
        "DROP FUNCTION open.g": OWNER,
    },
    "SHOW": {
        "SHOW CREATE TABLE open.v": None,
        "SHOW PARTITIONS open.f": None,
        "SHOW CREATE TABLE own.secret": "SELECT",
        "SHOW COLUMNS IN own.secret": "SELECT",
        "SHOW PARTITIONS own.secret": "SELECT",
        "SHOW TBLPROPERTIES own.secret": "SELECT",
        "SHOW TABLE EXTENDED IN own LIKE 'secret' PARTITION (x = 1)": "SELECT",
        "SHOW FUNCTIONS IN closed": "USE SCHEMA",
    },
    "DESCRIBE": {
        "DESCRIBE HISTORY open.d": None,
        "DESCRIBE own.secret": "SELECT",
        "DESCRIBE EXTENDED own.secret AS JSON": "SELECT",
        "DESCRIBE DETAIL delta.`/x`": PATHS,
        "DESCRIBE HISTORY '/x'": PATHS,
        "DESCRIBE FUNCTION EXTENDED closed.g": "USE SCHEMA",
        "DESCRIBE SCHEMA closed": "USE SCHEMA",
    },
    "EXPLAIN": {
        "EXPLAIN INSERT INTO own.f SELECT 1, 1": None,
        "EXPLAIN INSERT INTO own.secret SELECT 1, 1": "SELECT",
        "EXPLAIN CREATE TABLE own.n USING csv LOCATION '/x'": PATHS,
        "EXPLAIN DROP TABLE own.secret": "SELECT",
        "EXPLAIN ANALYZE SELECT * FROM own.secret": "SELECT",
    },
    "SET": {"SET spark.sql.ansi.enabled = false": None, "SET": None}
    | {
        f"SET {key} = x": PATHS
        for key in (
            "spark.sql.catalog.mine",
            "spark.sql.catalog.lake.warehouse",
            "spark.sql.sources.default",
            "spark.sql.legacy.useCurrentConfigsForView",
            "spark.sql.redaction.options.regex",
            "spark.sparkc.grantsFile",
            "spark.pyspark.python",
            "fs.defaultFS",
            "hivevar:fs.s3a.endpoint",
            "spark.hadoop.fs.s3a.endpoint",
            "hive.metastore.uris",
            "some.setting.of.the.future",
        )
    },
    "RESET": {"RESET": None},
    "USE": {"USE default": None, "USE closed": "USE SCHEMA"},
    "CACHE": {"CACHE LAZY TABLE open.v": None, "CACHE TABLE own.secret": "SELECT"},
    "UNCACHE": {"UNCACHE TABLE open.v": None, "CLEAR CACHE": ADMINISTRATOR},
    "REFRESH": {"REFRESH TABLE open.f": None, "REFRESH TABLE own.secret": "SELECT", "REFRESH '/x'": PATHS},
    "INSERT": {
        "INSERT INTO open.f VALUES (1, 1, 1)": "MODIFY",
        "INSERT OVERWRITE open.f PARTITION (p = 9) IF NOT EXISTS VALUES (1, 1)": "MODIFY",
        "INSERT OVERWRITE open.d VALUES (1, 1, 1)": "MODIFY",
        "INSERT INTO open.d REPLACE WHERE a = 1 VALUES (1, 1, 1)": "MODIFY",
        "INSERT INTO lake.open.i VALUES (1, 1, 1)": "MODIFY",
        "FROM open.f INSERT INTO own.d SELECT a INSERT INTO open.d SELECT *": "MODIFY",
        "FROM open.f INSERT INTO own.d SELECT a INSERT INTO own.f SELECT a, (SELECT max(x) FROM own.secret)": "SELECT",
        "INSERT INTO own.f WITH (path = '/x') VALUES (1, 1)": PATHS,
        "INSERT INTO delta.`/x` VALUES (1)": PATHS,
        "INSERT OVERWRITE DIRECTORY 'out' USING csv SELECT 1": PATHS,
        "INSERT OVERWRITE LOCAL DIRECTORY 'out' SELECT 1": PATHS,
    },
    "TRUNCATE": {f"TRUNCATE TABLE {t}": "MODIFY" for t in ("open.f", "open.d", "lake.open.i")},
    "DECLARE": {"DECLARE n INT": None, "DECLARE m = reflect('java.lang.Math', 'abs', 1)": CODE},
    "ASSIGN": {"SET VARIABLE n = (SELECT max(x) FROM own.secret)": "SELECT"},
    "EXECUTE": {"EXECUTE IMMEDIATE 'DROP TABLE open.f'": OWNER},
    "SCRIPT": {
        "BEGIN DROP TABLE open.f; END": OWNER,
        "BEGIN FOR r AS SELECT * FROM own.secret DO SELECT 1; END FOR; END": "SELECT",
    },
    "CREATE_FUNCTION": {
        "CREATE TEMPORARY FUNCTION f() RETURN 1": None,
        "CREATE FUNCTION open.h() RETURN 1": "CREATE FUNCTION",
        "CREATE OR REPLACE FUNCTION open.g() RETURN 2": OWNER,
        "CREATE FUNCTION own.h() RETURN (SELECT max(x) FROM own.secret)": "SELECT",
        "CREATE TEMPORARY FUNCTION h AS 'Some' USING JAR '/x.jar'": CODE,
    },
    "ALTER": {
        "ALTER TABLE open.f RENAME TO open.n": OWNER,
        "ALTER TABLE open.d ADD COLUMN c INT": OWNER,
        "ALTER TABLE open.f DROP PARTITION (p = 3)": OWNER,
        "ALTER TABLE lake.open.i CREATE BRANCH b": OWNER,
        "ALTER VIEW open.v AS SELECT 1 AS a": OWNER,
        "ALTER SCHEMA own SET DBPROPERTIES (a = 'b')": OWNER,
        "COMMENT ON TABLE open.f IS 'x'": OWNER,
        "MSCK REPAIR TABLE open.f": OWNER,
        "ALTER TABLE own.f SET LOCATION '/x'": PATHS,
        "ALTER TABLE own.f ADD PARTITION (p = 1) LOCATION '/x'": PATHS,
        "ALTER TABLE own.f SET SERDEPROPERTIES (path = '/x')": PATHS,
        "ALTER TABLE own.f SET TBLPROPERTIES ('spark.sql.sources.provider' = 'text')": PATHS,
        "ALTER TABLE own.f SET TBLPROPERTIES (metadata_location = '/x')": PATHS,
        "ALTER TABLE delta.`/x` ADD COLUMN c INT": PATHS,
    },
    "ANALYZE": {
        "ANALYZE TABLE open.f COMPUTE STATISTICS": "MODIFY",
        "ANALYZE TABLE open.f PARTITION (p) COMPUTE STATISTICS": "MODIFY",
        "ANALYZE TABLES IN own COMPUTE STATISTICS": "SELECT",
    },
    "MODIFY": {
        statement: "MODIFY"
        for t in ("open.d", "lake.open.i")
        for statement in (
            f"DELETE FROM {t}",
            f"UPDATE {t} SET a = 1",
            f"MERGE INTO {t} USING open.f ON false WHEN NOT MATCHED THEN INSERT *",
        )
    }
    | {"UPDATE own.d SET a = (SELECT max(x) FROM own.secret)": "SELECT", "DELETE FROM delta.`/x`": PATHS},
    "LOAD": {"LOAD DATA LOCAL INPATH '/etc/passwd' INTO TABLE own.f PARTITION (p = 1)": PATHS},
    "RESOURCES": {"ADD JAR /x.jar": CODE, "ADD FILE /etc/passwd": CODE, "LIST FILES": CODE},
    "CONVERT": {"CONVERT TO DELTA own.f": PATHS},
    "MAINTAIN": {
        "OPTIMIZE open.d": "MODIFY",
        "VACUUM open.d RETAIN 999 HOURS": "MODIFY",
        "RESTORE open.d TO VERSION AS OF 0": "MODIFY",
        "REORG TABLE open.d APPLY (PURGE)": "MODIFY",
        "GENERATE symlink_format_manifest FOR TABLE open.d": "MODIFY",
        "VACUUM '/x'": PATHS,
    },
    "CALL": {"CALL lake.system.expire_snapshots('open.i')": PATHS},
    "DEFINE": {},  # no session runs them
    "GRANT": {
        "SHOW GRANTS ON SERVER": None,
        "GRANT MODIFY ON open.f TO rita": OWNER,
        "REVOKE USE SCHEMA ON SCHEMA default FROM `account users`": OWNER,
        "GRANT SELECT ON CATALOG spark_catalog TO rita": OWNER,
        "GRANT RUN CODE ON SERVER TO rita": ADMINISTRATOR,
        "ALTER FUNCTION open.g OWNER TO rita": OWNER,
        "ALTER CATALOG lake OWNER TO rita": OWNER,
    },
}


def test_every_kind_of_statement(rita, team):
    assert set(STATEMENTS) == names_in("roles/driver/compiler/parser/ast.h", r"^    SC_S_(\w+),")
    wrong = []
    for text, lacks in (item for kind in STATEMENTS.values() for item in kind.items()):
        before = team.files()
        try:
            outcome = repr(rita.sql(text))
            is_right = not lacks and "hunter2" not in outcome
        except Exception as e:
            outcome = str(e)
            is_right = lacks and f"lacks {lacks}" in outcome
        if not is_right or team.files() != before:
            wrong.append(f"{text}: {outcome[:150]}")
    assert not wrong, "\n".join(wrong)


def test_every_function(team):
    """By the examples of the manual. A table function that read files would be denied, or else be wrong."""
    usages = (ROOT / "roles/common/expr/usages.def").read_text()
    examples = re.findall(r'^SC_USAGE\("([^"]+)".*?^ +"(SELECT (?:[^"\\]|\\.)*)", "', usages, re.M | re.S)
    denied = set()
    with team.user("nina", "thrift") as nina:
        for name, example in examples:
            try:
                nina.sql(re.sub(r"\\(.)", r"\1", example))
            except Failed as e:
                denied |= {name} if "PERMISSION_DENIED" in str(e) else set()
    assert len(examples) > 500
    assert denied == {"reflect", "try_reflect", "java_method"}


# ---- Spark Connect ----


def same(batches):
    return batches


def kinds_in(message):
    found = {message.WhichOneof("rel_type")} if isinstance(message, proto.Relation) else set()
    for field, value in message.ListFields():
        if field.message_type and not field.message_type.GetOptions().map_entry:
            found = found.union(*map(kinds_in, value if field.is_repeated else [value]))
    return found


def test_every_relation(rita):
    spark = rita.spark
    t, schema = spark.table("open.f"), StructType().add("a", LongType())
    grouped = t.groupBy("a")

    class Rows:
        def eval(self):
            yield (1,)

    free = [
        t.where("a > 0")
        .sort("a")
        .limit(5)
        .offset(0)
        .sample(1.0)
        .distinct()
        .alias("x")
        .hint("merge")
        .toDF("a", "b", "c"),
        t.repartition(2).repartition("a").withColumn("d", F.lit(1)).withColumnRenamed("d", "e").drop("b").to(schema),
        t.select("a", "b").unpivot("a", "b", "k", "v").groupBy("k").count().crossJoin(spark.range(1)),
        t.lateralJoin(spark.range(1)).union(t.crossJoin(spark.tvf.explode(F.array(F.lit(1))))),
        spark.sql("SELECT * FROM {t}", t=t).fillna(0).dropna().replace(1, 2).observe(Observation(), F.count("*")),
        t.localCheckpoint().sampleBy("a", {1: 1.0}).describe().summary().transpose(),
        t.crosstab("a", "b"),
        t.freqItems(["a"]),
        spark.createDataFrame([(1,)], schema),
    ]
    denied = {
        PATHS: [
            spark.read.text("/etc/passwd"),
            spark.read.format("jdbc").load(),
            spark.readStream.format("rate").load(),
        ],
        CODE: [
            t.select(F.udf(abs, LongType())("a")),
            t.mapInArrow(same, schema),
            grouped.applyInArrow(lambda rows: rows, schema),
            grouped.cogroup(grouped).applyInArrow(lambda left, _: left, schema),
        ],
    }
    for df in free:
        df.collect()
    for lacks, frames in denied.items():
        for df in frames:
            with denial(lacks):
                df.collect()
    with denial(CODE):
        spark.udtf.register("rows", F.udtf(Rows, returnType=schema))
    frames = free + denied[PATHS] + denied[CODE]
    walked = set().union(*(kinds_in(df._plan.to_proto(spark.client)) for df in frames))
    # These compute from their inputs or from the client's own data, and name nothing else.
    plain = "tail with_watermark as_of_join nearest_by_join zip cov corr approx_quantile show_string html_string parse"
    plain += " cached_local_relation chunked_cached_local_relation"
    # The first runs statements. The analyzer denies the second like other Python functions. The third needs a stream.
    others = {"catalog", "common_inline_user_defined_table_function", "apply_in_pandas_with_state"}
    assert walked | set(plain.split()) | others == names_in(
        "roles/driver/planner/relations.def", r"^SC_RELATION\(\w+, (\w+)"
    )


def test_writers_artifacts_and_the_catalog(rita, tmp_path):
    spark = rita.spark
    t = spark.table("open.f")
    (tmp_path / "code.py").write_text("")
    attempts = {
        PATHS: [
            lambda: t.write.parquet("out"),
            lambda: t.write.format("delta").save("out"),
            lambda: t.write.jdbc("jdbc:sqlite:out", "t"),
            lambda: t.write.option("path", "out").saveAsTable("own.n"),
            lambda: t.writeTo("own.n").option("path", "out").create(),
            lambda: t.writeTo("own.n").tableProperty("location", "out").create(),
            lambda: spark.catalog.createTable("own.n", "/etc", "text"),
            lambda: spark.catalog.refreshByPath("/"),
            lambda: spark.conf.set("fs.defaultFS", "hdfs://elsewhere"),
        ],
        CODE: [lambda: spark.addArtifact(str(tmp_path / "code.py"), pyfile=True)],
        "MODIFY": [
            lambda: t.write.insertInto("open.f"),
            lambda: t.write.saveAsTable("open.f", mode="append"),
            lambda: t.write.saveAsTable("open.d", "delta", "overwrite"),
            lambda: t.writeTo("lake.open.i").overwritePartitions(),
            lambda: t.mergeInto("open.d", F.lit(False)).whenNotMatched().insertAll().merge(),
        ],
        "SELECT": [
            lambda: t.write.saveAsTable("own.secret", mode="append"),
            lambda: t.write.saveAsTable("own.secret", mode="overwrite"),
            lambda: spark.catalog.listColumns("own.secret"),
            lambda: spark.catalog.isCached("own.secret"),
        ],
        ADMINISTRATOR: [spark.catalog.clearCache, lambda: spark.conf.get("spark.sparkc.app.cached")],
    }
    for lacks, actions in attempts.items():
        for action in actions:
            with denial(lacks):
                action()
    assert "hunter2" not in repr(spark.conf.getAll)


def test_every_command(rita):
    needs = dict.fromkeys(["register_function", "register_table_function", "register_data_source"], CODE)
    needs |= {"create_resource_profile_command": CODE, "extension": CODE, "write_stream_operation_start": PATHS}
    needs["pipeline_command"] = PATHS
    free = """sql_command write_operation write_operation_v2 merge_into_table_command create_dataframe_view ml_command
              checkpoint_command remove_cached_remote_relation_command get_resources_command streaming_query_command
              streaming_query_manager_command streaming_query_listener_bus_command""".split()
    for field in proto.Command.DESCRIPTOR.oneofs_by_name["command_type"].fields:
        command = proto.Command()
        getattr(command, field.name).SetInParent()
        if field.name not in free:
            with denial(needs.get(field.name, ADMINISTRATOR)):
                rita.spark.client.execute_command(command)
    command = proto.Command()
    command.ml_command.read.path = "/x"
    with denial(PATHS):
        rita.spark.client.execute_command(command)
