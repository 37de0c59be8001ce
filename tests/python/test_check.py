"""`sparkc check`: its findings beside what the engine does, and the files that projects have."""

import json
import os
import re
import struct
import sys
import zipfile
from pathlib import Path

import pyspark
import pytest
from programs import SESSION, output
from server import SPARKC

REFUSALS = Path(__file__).parents[2] / "roles/common/conf/refusals/refusals.def"
PRELUDE = SESSION + "sc = spark.sparkContext\ndf = spark.range(3)\n"
# A program, and a part of the error that the engine gives.
REFUSED = [
    ("r = spark.read.option('path', 'o')\nr.format('cosmos').load().count()", "DATA_SOURCE_NOT_FOUND"),
    ("spark.read.format('hudi').load('t').count()", "DATA_SOURCE_NOT_FOUND"),
    ("spark.read.parquet('dbfs:/mnt/t').count()", "dbfs"),
    ("spark.sql('CREATE TABLE o (a INT) STORED AS RCFILE')", "RCFILE"),
    ("spark.sql('CREATE TABLE o (a INT) USING hudi')", "hudi"),
    ("spark.sql(\"CREATE FUNCTION f AS 'a.B' USING JAR 'gone.jar'\")", "JAR_NOT_FOUND"),
    ("spark.sql(f'SELECT no_such({len(df.columns)})').collect()", "UNRESOLVED_ROUTINE"),
    ("spark.sql('SELECT 1 +').collect()", "PARSE_SYNTAX_ERROR"),
    ("spark.sql('USE main.sales')", "NOT_FOUND"),
    ("spark.table('main.sales.orders').count()", "main"),
    ("df.select(F.expr('array(no_such(id))')).collect()", "UNRESOLVED_ROUTINE"),
    ("df.selectExpr('id', 'no_such(id) AS x').collect()", "UNRESOLVED_ROUTINE"),
    ("df.where('no_such(id)').collect()", "UNRESOLVED_ROUTINE"),
    ("spark.conf.set('spark.sql.shuffle.partitions', 'many')", "INVALID_CONF_VALUE"),
    ("spark.sql('SELECT * FROM t CHANGES FROM VERSION 0')", "table_changes"),
    ("spark.sql(\"CREATE TABLE o (a INT) USING csv OPTIONS (sep = ',' || ';')\")", "expression in OPTIONS"),
    ("jvm = sc._jvm\njvm.java.sql.DriverManager.getConnection('x')", "java.sql.DriverManager"),
    ("spark._jvm.java.lang.System.loadLibrary('x')", "loadLibrary"),
    ("sc._jsc.sc().listenerBus()", "listenerBus"),
    ("df._jdf.queryExecution().optimizedPlan().children()", "children"),
    ("sc.hadoopFile('x', 'a', 'b', 'c')", "hadoopFile"),
    ("sc.show_profiles()", "show_profiles"),
    ("sc.statusTracker().getExecutorInfos()", "getExecutorInfos"),
    ("df.rdd.saveAsHadoopFile('x', 'a')", "saveAsHadoopFile"),
    ("from pyspark.streaming import StreamingContext as S\nS(sc, 1)", "DStreams"),
    ("from pyspark.mllib import clustering\nclustering.KMeans.train(sc.parallelize([[1.0]]), 1)", "clustering.KMeans"),
    ("from pyspark.mllib.random import RandomRDDs\nRandomRDDs.normalRDD(sc, 1)", "pyspark.mllib"),
]
STREAM = "spark.readStream.format('rate').load().writeStream.format('noop')"
JDBC = "spark.read.format('jdbc').options(url='jdbc:postgresql:d', dbtable='t', {}).load()"
CATALOG = "--conf=spark.sql.catalog.c"
OPTIONS = [f"{CATALOG}=org.apache.iceberg.spark.SparkCatalog", f"{CATALOG}.type=hadoop", f"{CATALOG}.warehouse=w"]
OPTIONS += ["--packages", "org.apache.spark:spark-avro_2.13:4.2.0"]
# For each row of refusals.def, by its name or keyword.
PROVOKED = {
    "changes": ["spark.read.changes('t').count()", "spark.readStream.changes('t').schema"],
    "copyFromLocalToFs": ["spark.copyFromLocalToFs('cases/00.py', '/x')"],
    "registerJavaUDAF": ["spark.udf.registerJavaUDAF('f', 'a.B')"],
    "avroSchemaUrl": ["df.write.option('avroSchemaUrl', 's').format('avro').save('a')"],
    "positionalFieldMatching": [
        "df.write.save('b', 'avro', positionalFieldMatching=True)",
        "spark.sql('CREATE TABLE p USING avro OPTIONS (positionalFieldMatching true) AS SELECT 1 a')",
    ],
    "withEventTimeOrder": [
        "df.write.save('d', 'delta'); spark.readStream.format('delta').option('withEventTimeOrder', 'true').load('d')"
        ".writeStream.format('noop').start().processAllAvailable()"
    ],
    **{
        name: [JDBC.format(f"{name}='x'") + ".count()"]
        for name in ("keytab", "principal", "hint", "connectionProvider")
    },
    "python_worker_logs": ["spark.tvf.python_worker_logs().count()", "spark.sql('FROM python_worker_logs()').count()"],
    **{
        name: [f"spark.sql('CALL c.system.{name}(1)')"]
        for name in ("compute_partition_stats", "compute_table_stats", "rewrite_table_path")
    },
}
REFUSED += [(code, "UNSUPPORTED_FEATURE") for programs in PROVOKED.values() for code in programs]
ACCEPTED = """
    from py4j.java_gateway import java_import
    from pyspark.ml.feature import Tokenizer
    from pyspark.mllib.feature import HashingTF
    from pyspark.mllib.stat import Statistics
    from pyspark.sql.datasource import DataSource, DataSourceReader

    class Reader(DataSourceReader):
        def read(self, partition):
            yield (1,)

    class Ones(DataSource):
        @classmethod
        def name(cls):
            return "ones"
        def schema(self):
            return "a int"
        def reader(self, schema):
            return Reader()

    spark.dataSource.register(Ones)
    spark.read.format("ones").load().collect()
    spark.udf.register("twice", lambda x: 2 * x, "long")
    spark.sql("CREATE TEMPORARY FUNCTION thrice(x INT) RETURNS INT RETURN 3 * x")
    df.write.format("com.databricks.spark.csv").option("header", True).save("c")
    df.write.format("delta").option("overwriteSchema", True).saveAsTable("d", mode="overwrite")
    df.write.format("noop").mode("append").save()
    spark.sql("CREATE TABLE h (a INT) ROW FORMAT DELIMITED FIELDS TERMINATED BY ',' STORED AS TEXTFILE")
    spark.sql("INSERT OVERWRITE DIRECTORY 'out' STORED AS PARQUET SELECT * FROM h")
    limit, table = len(df.columns), df.columns[0][1]
    spark.sql(f"SELECT twice(id), thrice(1), nvl(id, 0) FROM {table} TABLESAMPLE ({limit} ROWS)").collect()
    spark.sql("SELECT count(*) FROM {} GROUP BY window(now(), '1 day')".format("spark_catalog.default.d")).collect()
    spark.conf.set("spark.sql.ansi.doubleQuotedIdentifiers", True)
    spark.sql('SELECT 1 AS "a b"').collect()
    java_import(sc._jvm, "org.apache.hadoop.fs.*")
    path = sc._jvm.Path("c")
    assert path.getFileSystem(sc._jsc.hadoopConfiguration()).exists(path)
    sc._jvm.org.apache.log4j.LogManager.getLogger("a").debug(df._jdf.queryExecution().toString())
    Tokenizer(inputCol="s", outputCol="w").transform(df.selectExpr("'a b' AS s")).collect()
    Statistics.colStats(sc.parallelize([HashingTF(4).transform(["a"])])).mean()
    spark.readStream.format("delta").option("withEventTimeOrder", False).table("d").schema
    spark.sql("SELECT CAST(NULL AS TIMESTAMP WITH LOCAL TIME ZONE) AS changes FROM range(1) watermark").collect()
    print("done")
"""


def check(sandbox, *paths, **env):
    result = sandbox.run(SPARKC, "check", "--json", *(paths or ["."]), **{"SPARK_HOME": pyspark.__path__[0], **env})
    assert result.stderr == ""
    report = json.loads(result.stdout)
    assert result.returncode == int(report["summary"]["blockers"] > 0)
    return report["findings"]


def brief(findings):
    return [" ".join(str(f[k]) for k in ("path", "cell", "line", "severity", "rule") if f[k]) for f in findings]


def test_each_row_of_the_table_of_refusals_is_provoked():
    rows = re.findall(r'(?m)^SC_REFUSAL\(\w+, (\w+), "[^"]*", "(\w+)", "(\w*)"', REFUSALS.read_text())
    assert sorted(detail if kind == "CALL" and detail else name for kind, name, detail in rows) == sorted(PROVOKED)


def test_the_engine_refuses_each_blocker(sandbox):
    for i, (code, _) in enumerate(REFUSED):
        sandbox.write(f"cases/{i:02}.py", PRELUDE, code)
    found = [(f["path"], f["line"], f["severity"]) for f in check(sandbox, "cases")]
    assert found == [(f"cases/{i:02}.py", 5 + code.count("\n"), "blocker") for i, (code, _) in enumerate(REFUSED)]
    program = """
        import glob
        for path in sorted(glob.glob("cases/*.py")):
            try:
                exec(open(path).read(), {})
                print("it ran")
            except Exception as e:
                print(repr(str(e)))
    """
    sandbox.write("run.py", program)
    errors = output(sandbox.run(SPARKC, "submit", *OPTIONS, "run.py"))
    assert [(code, error) for (code, part), error in zip(REFUSED, errors, strict=True) if part not in error] == []


@pytest.mark.nightly
def test_the_engine_runs_what_is_accepted(sandbox):
    result = sandbox.submit(PRELUDE, ACCEPTED)
    assert output(result) == ["done"] and "WARN" not in result.stderr
    assert check(sandbox, "app.py") == []


@pytest.mark.nightly
def test_warnings_are_the_engines(sandbox):
    program = """
        spark.conf.set("spark.sql.shufle.partitions", 4)
        spark.conf.set("spark.sql.catalog.lake", "a.B")
        df.write.option("haeder", True).csv("c")
    """
    result = sandbox.submit(PRELUDE, program)
    warned = [f"WARN: {f['message']}" for f in check(sandbox, "app.py") if f["severity"] == "warning"]
    assert len(warned) == 3 and warned == result.stderr.splitlines()


def test_every_documented_function_and_ml_class_is_known(sandbox):
    from pyspark import ml

    names = [row[0] for row in map(str.split, output(sandbox.run(SPARKC, "sql", "-S", "-e", "SHOW FUNCTIONS")))]
    calls = [f"F.call_function({name!r})\n" for name in names if re.fullmatch(r"\w+", name)]
    modules = "classification clustering evaluation feature fpm recommendation regression".split()
    classes = [f"pyspark.ml.{m}.{name}()\n" for m in modules for name in getattr(ml, m).__all__ if name != "Evaluator"]
    assert len(calls) > 400 and len(classes) > 100
    sandbox.write("a.py", SESSION, "import pyspark\n", *calls, *classes, "pyspark.ml.feature.Novel()\n")
    assert [f["message"] for f in check(sandbox)] == ["Not supported by sparkc: org.apache.spark.ml.feature.Novel."]


def test_other_libraries_cause_no_blocker(sandbox):
    program = """
        import duckdb, pytest, sqlite3
        sqlite3.connect("a").execute("PRAGMA foreign_keys")
        duckdb.sql("SUMMARIZE t")
        "{}".format("hudi")
        open("a").read().format("hudi")
        with pytest.raises(Exception):
            spark.sql("SELEC")
        def f(con):
            con.sql("PRAGMA x")
        try:
            sc._jvm.com.acme.Probe
        except Exception:
            pass
    """
    sandbox.write("a.py", PRELUDE, program)
    sandbox.write("pg.sql", "CREATE EXTENSION a;\nCREATE TABLE t (id SERIAL);\nSELECT nextval('s');\n")
    assert brief(check(sandbox)) == ["a.py 14 unchecked sql", "a.py 16 warning jvm", "pg.sql 1 unchecked dialect"]
    assert brief(check(sandbox, "pg.sql")) == [
        "pg.sql 1 blocker sql",
        "pg.sql 2 blocker sql",
        "pg.sql 3 blocker function",
    ]


def test_strings_are_followed(sandbox):
    program = '''\
        def f(name, n, clause):
            spark.sql(QUERY.format(t=name))
            q = "SELECT 1"
            if n:
                q = "SELECT one()"
            spark.sql(q)
            spark.sql(f"SELECT two() FROM {name} {clause} LIMIT {n}")
            spark.sql("SELECT three(%s)" % n)
            spark.read.format(name)
            spark.sql(f"{clause} TABLE {name}")
        QUERY = """
            SELECT 'é', a,
                four(b)
            FROM {t}"""
    '''
    sandbox.write("a.py", program)
    assert brief(check(sandbox)) == [
        "a.py 6 unchecked sql",
        "a.py 7 blocker function",
        "a.py 8 blocker function",
        "a.py 9 unchecked source",
        "a.py 10 unchecked sql",
        "a.py 13 blocker function",
    ]


def test_kinds_of_catalogs(sandbox):
    kinds = {
        "a.type": "rest",
        "b.type": "hadoop",
        "spark_catalog.type": "hive",
        "c.type": "nessie",
        "d.catalog-impl": "a.B",
    }
    lines = [f"spark.conf.set('spark.sql.catalog.{key}', '{kind}')\n" for key, kind in kinds.items()]
    sandbox.write("a.py", "".join(["import pyspark\n", *lines]))
    assert brief(check(sandbox)) == ["a.py 5 blocker catalog", "a.py 6 blocker catalog"]


def test_sql_files(sandbox):
    sandbox.write("udfs.py", "spark.udf.register('Mine', f)\n")
    sandbox.write(
        "a.sql", "SET spark.sql.catalog.x=y;\n-- a;\nSELECT mine(';')\nFROM ${db}.t\nWHERE nope(${n});\nADD JAR a.jar"
    )
    model = """\
        {{ config(materialized='table') }}
        SELECT {% if a %} x {% else %} y {% endif %},
            nope(1)
        FROM {{ ref('a') }} {# no; #}
    """
    sandbox.write("models/m.sql", model)
    sandbox.write("requirements.txt", "dbt-spark\n")
    assert brief(check(sandbox)) == [
        "a.sql 1 warning setting",
        "a.sql 5 blocker function",
        "a.sql 6 unchecked jar",
        "models/m.sql 3 blocker function",
    ]


def test_a_stream_with_state_is_pointed_out(sandbox):
    start = SESSION + "df = spark.readStream.format('rate').load()\n"
    sandbox.write("stateless.py", start + "df.join(spark.range(3).distinct())")
    sandbox.write("grouped.py", start + "df.groupBy('value').count().limit(3)")
    sandbox.write("passed.py", SESSION + "def f(df):\n    return df.withWatermark('t', '1 day')")
    sandbox.write("A.scala", "import org.apache.spark.sql._\nspark.readStream.load()\n  .dropDuplicates()")
    sandbox.write(
        "B.scala", "import org.apache.spark.sql._\nspark.readStream.load().groupByKey(f).mapGroupsWithState(g)"
    )
    found = [(f["path"], f["severity"]) for f in check(sandbox) if f["rule"] == "state"]
    assert sorted(found) == [(path, "warning") for path in ("A.scala", "B.scala", "grouped.py", "passed.py")]


def test_notebooks(sandbox):
    sources = [
        "%pip install pyspark==2.4.8\nr = spark.read",
        "x = 1\nr.format('hudi')",
        "%%sql\nSELECT\nnope()",
        "%%scala\n1",
    ]
    cells = [{"cell_type": "markdown", "source": "nope("}] + [{"cell_type": "code", "source": [s]} for s in sources]
    sandbox.write("a.ipynb", json.dumps({"cells": cells}))
    exported = """\
        # Databricks notebook source
        dbutils.fs.ls("/")

        # COMMAND ----------

        # DBTITLE 1,A title
        # MAGIC %sql
        # MAGIC SELECT nope()

        # COMMAND ----------

        # MAGIC %md
        # MAGIC Words (
    """
    sandbox.write("b.py", exported)
    assert brief(check(sandbox)) == [
        "a.ipynb 2 1 blocker version",
        "a.ipynb 3 2 blocker source",
        "a.ipynb 4 3 blocker function",
        "a.ipynb 5 1 blocker language",
        "b.py 1 2 blocker databricks",
        "b.py 2 8 blocker function",
    ]


def test_commands_settings_and_jvm_code(sandbox):
    script = """\
        #!/bin/sh
        pip install pyspark --upgrade
        JARS=lib/a.jar
        "$SPARK_HOME/bin/spark-submit" --master yarn --queue q \\
            --packages io.delta:delta-spark_2.13:4.0.0,org.apache.spark:spark-avro_2.13:4.0.0 \\
            --jars $JARS \\
            --conf "spark.sql.extensions=a.B" \\
            --class a.Main \\
            app.jar --nope
        spark-submit --nope a.py # spark-submit b.jar
        spark-submit --py-files a.zip a.py --class x
        spark-submit --jars $JARS --class x a.py
    """
    sandbox.write("run", script)
    sandbox.write("spark-defaults.conf", "# a\nspark.executor.memory \\\n  2g\nspark.sql.ansi.enabled=maybe\n")
    sandbox.write("lib/a.jar", "")
    sandbox.write("A.scala", "package a\nimport org.apache.spark.sql._\n")
    sandbox.write("B.java", "import java.util.List;\n")
    assert brief(check(sandbox)) == [
        "A.scala 2 unchecked language",
        "lib/a.jar unchecked file",
        "run 7 warning setting",
        "run 9 blocker jar",
        "run 10 blocker submit",
        "run 12 warning submit",
        "spark-defaults.conf 4 blocker setting",
    ]


@pytest.mark.parametrize(
    ("package", "source", "of_package", "of_source"),
    [
        ("org.mongodb.spark:mongo-spark-connector_2.13:10.5.0", "mongodb", "unchecked", "unchecked"),
        ("org.mongodb.spark:mongo-spark-connector_2.12:10.5.0", "mongodb", "warning", "blocker"),
        ("org.apache.hudi:hudi-spark4.0-bundle_2.13:1.1.0", "hudi", "warning", "blocker"),
        ("com.example:spark-avro-registry_2.13:1.0", "hudi", "unchecked", "blocker"),
    ],
)
def test_connectors_in_packages(sandbox, package, source, of_package, of_source):
    sandbox.write("a.py", f"import pyspark\nspark.read.format('{source}').load()\n")
    sandbox.write("run.sh", f"spark-submit --packages {package} --repositories file:/r --exclude-packages a:b a.py\n")
    found = [line for line in brief(check(sandbox)) if not line.endswith(" java")]  # that depends on the machine
    assert found == [f"a.py 2 {of_source} source", f"run.sh 1 {of_package} jar"]


def test_what_java_and_scala_cannot_do(sandbox):
    def compiled(methods):
        """The pool of constants, which begins with a long."""
        pool = b"\5" + bytes(8)
        for i, (owner, _, member) in enumerate(name.encode().partition(b"#") for name in methods):
            pool += b"".join(struct.pack(">BH", 1, len(text)) + text for text in (owner, member))
            at = 3 + 5 * i
            pool += struct.pack(">BHBHHBHH", 7, at, 12, at + 1, at + 1, 10, at + 2, at + 3)
        return b"\xca\xfe\xba\xbe" + struct.pack(">IH", 61, 3 + 5 * len(methods)) + pool

    def jar(name, classes):
        with zipfile.ZipFile(sandbox.write(name, ""), "w") as archive:
            for path, names in classes.items():
                archive.writestr(path, compiled(names))

    session = "org/apache/spark/sql/SparkSession"
    supported = [f"org/apache/spark/{name}" for name in ("rdd/RDD", "graphx/Graph", "ml/Pipeline")]
    plan = "org/apache/spark/sql/execution/QueryExecution#"
    jar("fine.jar", {"a/A.class": [session, *supported, plan + "analyzed"], "b/B.class": ["scala/Serializable"]})
    jar("old.jar", {"a/A$.class": [session, "scala/collection/mutable/WrappedArray"]})
    jar("stream.jar", {"a/A.class": ["org/apache/spark/streaming/StreamingContext#<init>"]})
    inside = {"org/apache/spark/sql/Shim.class": [plan + "executedPlan"]}
    jar("tools.jar", inside)
    jar("with-spark.jar", inside | {f"{session}.class": [session]})
    with zipfile.ZipFile(sandbox.write("torn.jar", ""), "w") as archive:
        whole = compiled(["org/apache/spark/rdd/RDD#count"])
        for n in range(len(whole)):
            archive.writestr(f"a/A{n}.class", whole[:n] + b"\7org/apache/spark/")
    sandbox.write("A.scala", "import org.apache.spark.sql._\n// a.barrier()\ndf.rdd.count()\nrdd.barrier()\n")
    sandbox.write("build.sbt", 'libraryDependencies += "org.apache.spark" %% "spark-sql"\nscalaVersion := "2.12.18"\n')
    findings = check(sandbox)
    assert brief(findings) == [
        "A.scala 1 unchecked language",
        "A.scala 4 blocker java",
        "build.sbt 2 blocker java",
        "old.jar blocker java",
        "stream.jar blocker java",
        "tools.jar blocker java",
    ]
    assert "a.A$ was compiled for Scala 2.12" in findings[3]["message"]
    assert "a.A uses StreamingContext" in findings[4]["message"]
    assert "sql.Shim uses QueryExecution.executedPlan" in findings[5]["message"]
    (lack,) = check(sandbox, "fine.jar", JAVA_HOME="/no/such/java")
    assert (lack["severity"], lack["remedy"]) == ("blocker", "Install a JDK 17 or later.")
    sandbox.write("next/jars/connect-repl/spark-connect-client-jvm_2.13-4.10.0.jar", "")
    (lack,) = check(sandbox, "fine.jar", SPARK_HOME=str(sandbox.directory / "next"))
    assert "has those of 4.10.0" in lack["message"]
    packages = f".env/lib/python{sys.version_info[0]}.{sys.version_info[1]}/site-packages"
    sandbox.write(f"{packages}/pyspark/__init__.py", "raise SystemExit")
    sandbox.write(f"{packages}/pyspark/jars/connect-repl/spark-connect-client-jvm_2.13-4.11.0.jar", "")
    (python := sandbox.directory / ".env/bin/python").parent.mkdir()
    python.symlink_to(sys.executable)
    (lack,) = check(sandbox, "fine.jar", SPARK_HOME="", PYSPARK_PYTHON=str(python), PYTHONPATH="")
    assert "has those of 4.11.0" in lack["message"]


@pytest.mark.parametrize(
    "name, line, severities",
    [
        ("requirements.txt", "pyspark[sql]==3.3.2 ; python_version < '4'", ["blocker"]),
        ("requirements.txt", "pyspark>=3.1,<3.4", ["blocker"]),
        ("requirements.txt", "pyspark~=3.2.0", ["blocker"]),
        ("requirements.txt", "pyspark>=2.4\npyspark<4.1\nmy-pyspark==1.0\n# pyspark==2.0", []),
        ("requirements.txt", "pyspark==9.0.0", ["warning"]),
        ("pyproject.toml", 'pyspark = "^2.4"', ["blocker"]),
        ("pyproject.toml", 'dependencies = ["pyspark==4.0.1", "a==1"]', []),
        ("pyproject.toml", 'old = ["pyspark>=3.3,<3.4"]\nnew = ["pyspark>=4"]', ["warning"]),
        ("Pipfile", 'pyspark = {version = "==3.0.1"}', ["blocker"]),
    ],
)
@pytest.mark.nightly(one_in=4)
def test_pinned_versions(sandbox, name, line, severities):
    sandbox.write(name, line)
    assert [f["severity"] for f in check(sandbox)] == severities


def test_ml_works_with_pyspark_3_5(sandbox):
    sandbox.write("p/requirements.txt", "pyspark==3.5.6\n")
    sandbox.write("p/job.py", "from pyspark.ml.clustering import KMeans\nKMeans(k=2)\n")
    assert check(sandbox, "p") == []


def test_templates_give_no_blockers(sandbox):
    templates = [
        "CREATE TABLE IF NOT EXISTS {Db}.t{ID} (a INT) USING delta LOCATION '{Db_path}/t'",
        "INSERT INTO {0} SELECT {cols[0]}, {x!r}, {n:d} FROM {} LATERAL VIEW explode(a) b",
        "CREATE TABLE %(name)s USING delta AS SELECT %s FROM $source WHERE a = ${b}",
    ]
    for i, template in enumerate(templates):
        sandbox.write(f"{i}.sql", template)
    sandbox.write("wrong.sql", "CREATE TABLE t (a INT) USING delta; -- {b}\nSELEC '{a}'")
    assert brief(check(sandbox)) == ["wrong.sql 2 blocker sql"]


def test_pipelines_and_databricks(sandbox):
    sandbox.write(
        "a.py", "from pyspark import pipelines as dp\n@dp.table(format='hudi')\n@dp.expect('a', 'b')\ndef t(): pass"
    )
    sandbox.write("a.sql", "CREATE STREAMING TABLE t;\nCREATE MATERIALIZED VIEW v AS SELECT no_such(a) FROM t")
    sandbox.write("b.py", "import dlt\n\n@dlt.expect_or_drop('a', 'b')\n@dlt.table\ndef t(): pass\n")
    sandbox.write("c.py", "import dlt\n@dlt.resource\ndef t(): yield 1\ndlt.pipeline('p').run(t)\n")
    sandbox.write("d.py", "def f(self, dbutils):\n    dbutils.fs.ls('/')\n    self.dbutils.secrets.get('a', 'b')\n")
    sandbox.write("e.py", "def f():\n    return get_dbutils().widgets.get('a')\n")
    sandbox.write("f.sql", "-- bronze\nCREATE OR REFRESH STREAMING TABLE t AS SELECT * FROM STREAM(s)")
    sandbox.write("g.sh", "spark-pipelines run\n$SPARK_HOME/sbin/start-thriftserver.sh\nbeeline -u x\necho beeline\n")
    sandbox.write(
        "h.py", SESSION, "spark.conf.set('spark.jars', f'{d}/kafka-clients-3.7.0.jar,spark-sql-kafka-0-10.jar')"
    )
    assert brief(check(sandbox)) == [
        "a.py 2 blocker source",
        "a.py 3 blocker pipelines",
        "a.sql 2 blocker function",
        "b.py 3 blocker pipelines",
        "d.py 2 warning databricks",
        "e.py 2 warning databricks",
        "f.sql 2 blocker pipelines",
        "g.sh 2 warning submit",
    ]


def test_odd_files(sandbox):
    here, code = sandbox.directory, "# é\r\nspark.read.format('hudi').load()\r\n"
    for encoding in "utf-8-sig", "utf-16", "latin-1":
        (here / f"{encoding}.py").write_bytes(code.encode(encoding))
    for skipped in ".git", "env", "old":
        sandbox.write(f"{skipped}/a.py", code)
    sandbox.write("env/pyvenv.cfg", "")
    sandbox.write("big.py", "#" * (3 << 20))
    sandbox.write("deep.py", "a = " + "+".join("a" * 200_000))
    sandbox.write("doubles.py", "a = 'x'\n" + "a = a + a\n" * 100)
    sandbox.write("nested.hql", "SELECT " + "CASE " * 60 + "1" + " WHEN 1 THEN 1 WHEN 2 THEN 2 END" * 60)
    sandbox.write("two.py", "\nprint 1")
    sandbox.write("wrong.ipynb", '{"cells": 1}')
    (here / "loop").symlink_to(".")
    (here / "self.py").symlink_to("self.py")
    os.mkfifo(here / "pipe.py")
    assert brief(check(sandbox, "--exclude", "old", ".")) == [
        "big.py unchecked file",
        "deep.py 1 unchecked file",
        "latin-1.py 2 blocker source",
        "self.py unchecked file",
        "two.py 2 unchecked file",
        "utf-16.py 2 blocker source",
        "utf-8-sig.py 2 blocker source",
        "wrong.ipynb unchecked file",
    ]


def test_text_shows_no_control_characters_or_passwords(sandbox):
    sandbox.write("a\n\x1b[2J.py", r"spark.read.format('\x1b]0;\u202e')")
    sandbox.write("b.sh", "spark-submit --jars https://me:hunter2@example.invalid/a_2.12.jar a.py")
    result = sandbox.run(SPARKC, "check", ".")
    lines = result.stdout.split("\n")
    assert result.returncode == 1 and all(line.isprintable() for line in lines) and "hunter2" not in result.stdout
    assert lines[2] == r"a\n\x1b[2J.py:1: blocker: sparkc has no data source \x1b]0;\u202e. [source]"
    assert lines[-2] == "2 files read: 1 blocker, 1 warning, 0 unchecked"


def test_nothing_is_imported_or_written(sandbox):
    for name in "ast", "json", "sitecustomize", "sparkc_check/__init__":
        sandbox.write(f"{name}.py", "open('imported', 'w')\n")
    before = sorted(sandbox.directory.rglob("*"))
    assert check(sandbox, PYTHONPATH=".", TMPDIR=str(sandbox.scratch)) == []
    assert sorted(sandbox.directory.rglob("*")) == before


@pytest.mark.parametrize(
    "arguments, env, message",
    [
        ([], {}, "missing path"),
        (["--nope", "."], {}, "unknown option"),
        (["absent"], {}, "'absent' does not exist"),
        (["."], {"PYSPARK_PYTHON": "no-python"}, "set PYSPARK_PYTHON"),
    ],
)
def test_bad_usage(sandbox, arguments, env, message):
    result = sandbox.run(SPARKC, "check", *arguments, **env)
    assert (result.returncode, result.stdout) == (2, "") and message in result.stderr
