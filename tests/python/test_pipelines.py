"""Declarative pipelines. tests/external/check_pipelines.py compares whole projects with Spark."""

import concurrent.futures
import contextlib
import copy
import io
import itertools
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tarfile
import textwrap
import time

import pytest
from programs import output
from pyspark.errors import AnalysisException, PySparkException
from pyspark.pipelines import cli
from pyspark.pipelines.spark_connect_graph_element_registry import SparkConnectGraphElementRegistry
from pyspark.pipelines.spark_connect_pipeline import create_dataflow_graph, start_run
from server import ROOT, SPARKC, WAIT_S, connect_server
from support.harness import until
from support.ports import reserved_port
from trials import unchanged

sys.path.append(str(ROOT / "tests/support"))
import history
from processes import Scratch

HEAD = "from pyspark import pipelines as dp\nfrom pyspark.sql import functions as F\n"
FORMATS = pytest.mark.parametrize("format", ["parquet", "delta", "iceberg"])
MERGING = pytest.mark.parametrize("format", ["delta", "iceberg"])
NUMBERS = itertools.count()


class Project:
    """Sources, input files and a schema of its own. `events` is a streaming view of the input."""

    def __init__(self, spark, directory, format="parquet", columns="id INT, v STRING"):
        self.spark, self.directory, self.lines = spark, directory, []
        self.catalog, self.database, self.settings = None, f"p{next(NUMBERS)}", {}
        if format == "iceberg":
            self.catalog = "lake"
            spark.conf.set("spark.sql.catalog.lake", "org.apache.iceberg.spark.SparkCatalog")
            spark.conf.set("spark.sql.catalog.lake.type", "hadoop")
            spark.conf.set("spark.sql.catalog.lake.warehouse", str(directory / "lake"))
            spark.sql("USE lake")
        else:
            self.settings["spark.sql.sources.default"] = format
        spark.sql(f"CREATE SCHEMA {self.database}")
        spark.sql(f"USE {self.database}")
        (directory / "input").mkdir()
        (directory / "sources").mkdir()
        self.set_columns(columns)

    def set_columns(self, columns):
        source = f"spark.readStream.schema({columns!r}).option('maxFilesPerTrigger', 1).json('{self.directory}/input')"
        self.write("events.py", f"@dp.temporary_view\ndef events():\n    return {source}\n")

    def write(self, name, text):
        (self.directory / "sources" / name).write_text((HEAD if name.endswith(".py") else "") + textwrap.dedent(text))

    def feed(self, *rows):
        path = self.directory / f"input/{next(NUMBERS)}.json"
        path.write_text("".join(json.dumps(row) + "\n" for row in rows))
        os.utime(path, (time.time() - 3600 + int(path.stem),) * 2)

    def run(self, sql=None, refresh=(), full=(), is_all=False, is_dry=False):
        """The last state of each flow. The messages are in `lines`."""
        if sql is not None:
            self.write("main.sql", sql)
        graph = create_dataflow_graph(self.spark, self.catalog, self.database, self.settings)
        spec = cli.PipelineSpec("p", "", None, None, {}, [cli.LibrariesGlob("sources/**")])
        with contextlib.redirect_stdout(io.StringIO()):
            registry = SparkConnectGraphElementRegistry(self.spark, graph)
            cli.register_definitions(self.directory / "spec.yml", registry, spec, self.spark, graph)
        self.lines = []
        for result in start_run(self.spark, graph, full, is_all, refresh, is_dry, f"file://{self.directory}/storage"):
            if "pipeline_event_result" in result:
                self.lines.append(result["pipeline_event_result"].event.message)
        return self.states()

    def states(self):
        return dict(
            found.groups() for line in self.lines if (found := re.match(r"Flow \S*?(\w+)'? \w+ ([A-Z]+)", line))
        )

    def fails(self, condition, *arguments, **options):
        with pytest.raises(PySparkException) as raised:
            self.run(*arguments, **options)
        assert raised.value.getCondition() == condition, str(raised.value)
        return str(raised.value)

    def rows(self, table):
        query = table if " " in table else f"SELECT * FROM {table}"
        return sorted(map(tuple, self.spark.sql(query).collect()), key=repr)

    def tables(self):
        return [row.tableName for row in self.spark.sql("SHOW TABLES").collect()]


def ids(*numbers):
    return [{"id": number, "v": "x"} for number in numbers]


@FORMATS
@pytest.mark.nightly(one_in=3)
def test_a_second_run_adds_only_what_is_new(anywhere, tmp_path, format):
    p = Project(anywhere, tmp_path, format)
    p.write(
        "more.py",
        """
        @dp.materialized_view(comment="Both", table_properties={"tier": "gold"})
        def joined():
            left = spark.table("raw").crossJoin(spark.createDataFrame([(1,)], "one INT"))
            right = spark.sql("SELECT n FROM recent")
            return left.join(right, left.id == right["n"]).select(left.id, F.udf(lambda v: v * 2)("v").alias("w"))
        """,
    )
    sql = f"""
        CREATE {"TEMPORARY" * (format == "iceberg")} VIEW recent AS SELECT total.n FROM total;;
        CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM raw;
        CREATE STREAMING TABLE raw PARTITIONED BY (id) AS SELECT * FROM STREAM events;
        CREATE STREAMING TABLE odd AS SELECT raw.id FROM STREAM(raw) WHERE id % 2 = 1
    """
    p.feed(*ids(1, 2))
    assert p.run(sql, is_dry=True) == {} and p.tables() == [] and not (tmp_path / "storage").exists()
    assert set(p.run().values()) == {"COMPLETED"}
    assert (p.rows("odd"), p.rows("joined")) == ([(1,)], [(2, "xx")])
    p.feed(*ids(3))
    p.run()
    assert (p.rows("odd"), p.rows("joined")) == ([(1,), (3,)], [(3, "xx")])
    assert format == "iceberg" or p.rows("recent") == [(3,)]
    assert any(re.search(r"odd has COMPLETED. It wrote 1 row in", line) for line in p.lines)
    assert p.rows("SHOW TBLPROPERTIES joined ('tier')") == [("tier", "gold")]


@FORMATS
def test_several_flows_append_to_one_table(spark, tmp_path, format):
    """Spark loses rows here with plain files, because its flows take each other's batches for their own."""
    p = Project(spark, tmp_path, format)
    first = "CREATE STREAMING TABLE t; CREATE FLOW a AS INSERT INTO t BY NAME SELECT id FROM STREAM events;"
    second = "CREATE FLOW b AS INSERT INTO t BY NAME SELECT 'b' AS v, -id AS id FROM STREAM events"
    p.feed(*ids(1))
    p.feed(*ids(2))
    p.run(first)
    p.run(first + second)
    for flow in "ab":  # as after a crash between the table's commit and the checkpoint's
        next(tmp_path.glob(f"storage/_checkpoints/*/*/t/{flow}/0/commits/1")).unlink()
    p.feed(*ids(3))
    p.run()
    assert p.rows("t") == [(-1, "b"), (-2, "b"), (-3, "b"), (1, None), (2, None), (3, None)]
    p.feed(*ids(4))
    p.run(first)
    assert p.rows("SELECT count(*), sum(id) FROM t") == [(7, 4)]


@FORMATS
@pytest.mark.nightly(one_in=3)
def test_refreshes(spark, tmp_path, format):
    p = Project(spark, tmp_path, format)
    sql = """
        CREATE STREAMING TABLE a AS SELECT id * {} AS id FROM STREAM events;
        CREATE STREAMING TABLE kept TBLPROPERTIES (pipelines.reset.allowed = false)
        AS SELECT id * {} AS id FROM STREAM events;
        CREATE MATERIALIZED VIEW m AS SELECT sum(id) AS n FROM a
    """
    p.feed(*ids(1))
    p.run(sql.format(1, 1))
    p.feed(*ids(2))
    assert p.run(sql.format(10, 10), refresh=["a"]) == {"a": "COMPLETED", "kept": "EXCLUDED", "m": "EXCLUDED"}
    assert (p.rows("a"), p.rows("m")) == ([(1,), (20,)], [(1,)])
    p.run(full=["a"], refresh=[f"{p.database}.m"])
    assert (p.rows("a"), p.rows("m"), p.rows("kept")) == ([(10,), (20,)], [(30,)], [(1,)])
    p.run(sql.format(100, 100), is_all=True)
    assert (p.rows("m"), p.rows("kept")) == ([(300,)], [(1,), (200,)])
    p.fails("TABLE_NOT_RESETTABLE", full=["kept"])
    p.fails("PIPELINE_DATASET_NOT_FOUND", refresh=["b"])
    p.fails("INVALID_ARGUMENT", refresh=["a"], full=["a"])
    spark.sql("DROP TABLE a" + " PURGE" * (format == "iceberg"))
    p.run()
    assert p.rows("a") == [(100,), (200,)]
    (next(tmp_path.glob("storage/_checkpoints/*/*/a")) / ".resetting").write_text("v1\n")  # a killed full refresh
    p.run(sql.format(7, 7))
    assert p.rows("a") == [(14,), (7,)]


@FORMATS
def test_definitions_change(spark, tmp_path, format):
    p = Project(spark, tmp_path, format)
    sql = (
        "CREATE STREAMING TABLE s {} AS SELECT {} FROM STREAM events; CREATE MATERIALIZED VIEW m {} AS SELECT {} FROM s"
    )
    p.feed(*ids(1))
    p.run(sql.format("", "id", "", "id"))
    spark.sql("ALTER TABLE m SET TBLPROPERTIES (mine = 1)")
    p.feed(*ids(2))
    p.run(sql.format("COMMENT 'raw'", "v, id", "PARTITIONED BY (id)", "string(id) AS text, id"))
    assert (p.rows("s"), p.rows("m")) == ([(1, None), (2, "x")], [("1", 1), ("2", 2)])
    assert p.rows("SHOW TBLPROPERTIES m ('mine')") == [("mine", "1")]
    assert ("Comment", "raw", "") in p.rows("DESCRIBE EXTENDED s")
    p.settings["spark.sql.sources.partitionOverwriteMode"] = "dynamic"
    p.run(sql.format("", "id", "PARTITIONED BY (id)", "string(id + 5) AS text, id + 5 AS id"))
    assert p.rows("m") == [("6", 6), ("7", 7)]
    p.fails("CANNOT_UPDATE_PARTITION_COLUMNS", sql.format("PARTITIONED BY (v)", "id, v", "", "id"))
    p.run(full=["s"])
    assert p.rows("s") == [(1, "x"), (2, "x")]
    p.run("CREATE MATERIALIZED VIEW s PARTITIONED BY (v) AS SELECT 3 AS id, 'y' AS v")
    assert p.rows("s") == [(3, "y")]


MISTAKES = [
    ("TABLE_OR_VIEW_NOT_FOUND", "CREATE MATERIALIZED VIEW a AS SELECT * FROM goood"),
    ("UNRESOLVED_COLUMN.WITH_SUGGESTION", "CREATE MATERIALIZED VIEW a AS SELECT di FROM good"),
    ("SCHEMA_NOT_FOUND", "CREATE MATERIALIZED VIEW nowhere.a AS SELECT 1 AS id"),
    ("PIPELINE_CIRCULAR_DEPENDENCY", "CREATE MATERIALIZED VIEW a AS TABLE b; CREATE TEMPORARY VIEW b AS TABLE a"),
    ("PIPELINE_CIRCULAR_DEPENDENCY", "CREATE STREAMING TABLE a AS SELECT * FROM STREAM a"),
    ("PIPELINE_DATASET_NOT_FOUND", "CREATE FLOW f AS INSERT INTO a BY NAME SELECT * FROM STREAM events"),
    ("PIPELINE_DATASET_WITHOUT_FLOW", "CREATE STREAMING TABLE a"),
    ("PIPELINE_DUPLICATE_IDENTIFIERS.OUTPUT", "CREATE MATERIALIZED VIEW GOOD AS SELECT 2 AS id"),
    ("INVALID_FLOW_QUERY_TYPE.BATCH_RELATION_FOR_STREAMING_TABLE", "CREATE STREAMING TABLE a AS TABLE good"),
    (
        "INVALID_FLOW_QUERY_TYPE.STREAMING_RELATION_FOR_MATERIALIZED_VIEW",
        "CREATE MATERIALIZED VIEW a AS FROM STREAM good",
    ),
    ("INVALID_FLOW_QUERY_TYPE.STREAMING_RELATION_FOR_PERSISTED_VIEW", "CREATE VIEW a AS FROM STREAM good"),
    ("INCOMPATIBLE_STREAMING_VIEW_READ", "CREATE STREAMING TABLE a AS TABLE events"),
    ("INCOMPATIBLE_BATCH_VIEW_READ", "CREATE TEMP VIEW v AS TABLE good; CREATE STREAMING TABLE a AS FROM STREAM v"),
    ("USER_SPECIFIED_AND_INFERRED_SCHEMA_NOT_COMPATIBLE", "CREATE MATERIALIZED VIEW a (id STRING) AS TABLE good"),
    ("COLUMN_ALREADY_EXISTS", "CREATE MATERIALIZED VIEW a AS SELECT id, id FROM good"),
    ("INVALID_ARGUMENT", "CREATE STREAMING TABLE `../a` AS FROM STREAM events"),
    (
        "INVALID_RESETTABLE_DEPENDENCY",
        "CREATE STREAMING TABLE a TBLPROPERTIES (pipelines.reset.allowed = false) AS FROM STREAM good",
    ),
    (
        "UNABLE_TO_INFER_PIPELINE_TABLE_SCHEMA",
        "CREATE STREAMING TABLE a AS FROM STREAM events; "
        "CREATE FLOW f AS INSERT INTO a BY NAME SELECT v id FROM STREAM events",
    ),
    (
        "AUTOCDC_TARGET_DOES_NOT_SUPPORT_MERGE",
        "CREATE STREAMING TABLE a FLOW AUTO CDC FROM STREAM events KEYS (id) SEQUENCE BY v",
    ),
    (
        "AUTOCDC_KEY_NOT_IN_SELECTED_SCHEMA",
        "CREATE STREAMING TABLE a FLOW AUTO CDC FROM STREAM events KEYS (k) SEQUENCE BY v",
    ),
    ("PIPELINE_SQL_GRAPH_ELEMENT_REGISTRATION_ERROR", "DROP TABLE good"),
    ("PARSE_SYNTAX_ERROR", "CREATE MATERIALIZED VIEW a AS SELEC 1"),
]  # fmt: skip


def test_a_mistake_is_found_with_its_line_before_anything_is_written(spark, tmp_path):
    p = Project(spark, tmp_path)
    for condition, mistake in MISTAKES:
        message = p.fails(condition, f"CREATE MATERIALIZED VIEW good AS\nSELECT 1 AS id;\n\n-- Now;\n{mistake}")
        assert "sources/main.sql:5." in message, message
    p.write("main.sql", "")
    p.fails("RUN_EMPTY_PIPELINE")
    p.write("more.py", "\n@dp.materialized_view\ndef a():\n    return spark.sql('TABLE absent')\n")
    assert "sources/more.py:4." in p.fails("TABLE_OR_VIEW_NOT_FOUND")
    p.write("more.py", "spark.sql('CREATE TABLE t (a INT)')")
    p.fails("UNSUPPORTED_PIPELINE_SPARK_SQL_COMMAND")
    for action in "count()", "columns", "write.saveAsTable('t')":
        p.write("more.py", f"@dp.materialized_view\ndef a():\n    spark.range(1).{action}")
        p.fails("ATTEMPT_ANALYSIS_IN_PIPELINE_QUERY_FUNCTION")
    assert p.tables() == [] and not (tmp_path / "storage").exists()
    with pytest.raises(AnalysisException, match="only in a pipeline"):
        spark.sql("CREATE MATERIALIZED VIEW a AS SELECT 1")


@FORMATS
@pytest.mark.nightly(one_in=3)
def test_a_failed_flow_keeps_its_table_and_skips_its_readers(spark, tmp_path, format):
    p = Project(spark, tmp_path, format)
    sql = """
        CREATE STREAMING TABLE raw AS FROM STREAM events;
        CREATE MATERIALIZED VIEW ratio AS SELECT 6 DIV id AS n{} FROM raw;
        CREATE STREAMING TABLE strict (id INT, v STRING NOT NULL) AS FROM STREAM events;
        CREATE TEMPORARY VIEW between AS TABLE ratio;
        CREATE MATERIALIZED VIEW below AS SELECT count(*) AS n FROM between;
        CREATE MATERIALIZED VIEW beside AS SELECT count(*) AS n FROM raw
    """
    p.fails("DIVIDE_BY_ZERO", "CREATE MATERIALIZED VIEW ratio AS SELECT 1 DIV id AS n FROM range(2)")
    assert p.tables() == []
    p.feed(*ids(2))
    p.run(sql.format(""))
    p.feed(*ids(0))
    for more in "", ", id":  # an overwrite, and a replacement
        assert "main.sql:3." in p.fails("DIVIDE_BY_ZERO", sql.format(more))
        assert p.states().items() >= {"ratio": "FAILED", "below": "SKIPPED"}.items()
        assert (p.rows("ratio"), p.rows("below"), p.rows("beside")) == ([(3,)], [(1,)], [(2,)])
    p.feed({"id": 3})
    assert "must not be null" in p.fails("USER_RAISED_EXCEPTION", refresh=["strict"])
    assert p.rows("strict") == [(0, "x"), (2, "x")]


def test_independent_flows_run_at_once_and_one_run_at_a_time(spark, tmp_path):
    p = Project(spark, tmp_path)
    (tmp_path / "meet.sh").write_text(f"touch {tmp_path}/$1; until [ -e {tmp_path}/$2 ]; do sleep 0.02; done; cat")
    view = "CREATE MATERIALIZED VIEW {0} AS SELECT TRANSFORM (id) USING 'sh {2}/meet.sh {0} {1}' AS id"
    view += " FROM range(0, 1, 1, 1);"
    assert p.run(view.format("a", "b", tmp_path) + view.format("b", "a", tmp_path)) == {
        "a": "COMPLETED",
        "b": "COMPLETED",
    }
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(p.run, view.format("c", "never", tmp_path))
        until("the flow to start", (tmp_path / "c").exists)
        copy.copy(p).fails("PIPELINE_ALREADY_RUNNING")
        spark.interruptAll()
        with pytest.raises(PySparkException, match="OPERATION_CANCELED"):
            waiting.result(WAIT_S)
    assert p.tables() == ["a", "b"]


@MERGING
def test_a_view_is_skipped_only_when_it_is_provably_up_to_date(spark, tmp_path, format):
    p = Project(spark, tmp_path, format)
    spark.sql(f"CREATE TABLE outside USING {format} AS SELECT 1 AS id, TIMESTAMP '2026-01-01 20:00:00Z' AS t")
    spark.range(1).write.parquet(str(tmp_path / "files"))
    spark.udf.register("same", lambda x: x, "int")
    always = {
        "clock": "SELECT id FROM outside WHERE t < now()",
        "day": "SELECT (SELECT current_date()) AS d",
        "dice": "SELECT id FROM outside WHERE rand(1) < 2",
        "unique": "SELECT uuid() AS u",
        "code": "SELECT same(id) AS id FROM outside",
        "of_files": f"SELECT * FROM outside WHERE id NOT IN (SELECT id FROM parquet.`{tmp_path}/files`)",
    }
    sql = "".join(f"CREATE MATERIALIZED VIEW {name} AS {query};" for name, query in always.items())
    sql += """
        CREATE STREAMING TABLE raw AS FROM STREAM events;
        CREATE TEMPORARY VIEW v AS SELECT count(*) + {} AS n FROM raw;
        CREATE MATERIALIZED VIEW a AS TABLE v;
        CREATE MATERIALIZED VIEW b AS SELECT n, (SELECT max(hour(t)) FROM outside) AS {} FROM a
    """

    def computed(*arguments, **options):
        names = {name for name, state in p.run(*arguments, **options).items() if state == "COMPLETED"} - {"raw"}
        assert names >= set(always)
        return "".join(sorted(names - set(always)))

    p.feed(*ids(1))
    assert computed(sql.format(0, "h")) == "ab"
    assert computed() == "" and p.states()["a"] == "UNCHANGED"
    p.feed(*ids(2))
    assert computed() == "ab"
    spark.sql("INSERT INTO outside VALUES (2, TIMESTAMP '2026-01-01 21:00:00Z')")
    assert computed() == "b"
    assert computed(sql.format(0, "renamed")) == "b"
    assert computed(sql.format(1, "renamed")) == "ab"
    spark.sql("DELETE FROM b")
    assert computed() == "b"
    p.settings["spark.sql.session.timeZone"] = "Asia/Tokyo"
    assert computed() == "ab" and p.rows("b") == [(3, 6)]
    assert computed(is_all=True) == "ab"


def test_a_table_of_files_is_up_to_date_only_with_its_files(spark, tmp_path):
    p = Project(spark, tmp_path)
    assert (
        p.run("CREATE MATERIALIZED VIEW m PARTITIONED BY (p) AS SELECT id, id AS p FROM range(2)")["m"] == "COMPLETED"
    )
    assert p.run()["m"] == "UNCHANGED"
    spark.sql("INSERT INTO m VALUES (5, 1)")
    assert p.run()["m"] == "COMPLETED" and p.rows("m") == [(0, 0), (1, 1)]


# ---- Auto CDC ----

CHANGE = "id INT, `a}b` STRING, c STRING, op STRING, seq INT"
CDC = """
    CREATE STREAMING TABLE now TBLPROPERTIES (delta.columnMapping.mode = 'name')
    FLOW AUTO CDC FROM STREAM events KEYS (id) APPLY AS DELETE WHEN op = 'd' SEQUENCE BY seq
    COLUMNS * EXCEPT (op, seq);
    CREATE STREAMING TABLE past TBLPROPERTIES (delta.columnMapping.mode = 'name');
    CREATE FLOW f AS AUTO CDC INTO past FROM STREAM(events) KEYS (id) STORED AS SCD TYPE 2 SEQUENCE BY seq
    APPLY AS DELETE WHEN op = 'd' COLUMNS (id, `a}b`, c) TRACK HISTORY ON * EXCEPT (c)
"""


def model(changes):
    """Both tables, from all changes in their order."""
    past = []
    for change in sorted({c["seq"]: c for c in changes}.values(), key=lambda c: (c["id"], c["seq"])):
        row = [change["id"], change["a}b"], change["c"], change["seq"], None]
        is_open = past and past[-1][0] == row[0] and past[-1][4] is None
        if is_open and change["op"] != "d" and past[-1][1] == row[1]:
            past[-1][2] = row[2]
            continue
        if is_open:
            past[-1][4] = row[3]
        past += [row] * (change["op"] != "d")
    return sorted((tuple(r[:3]) for r in past if r[4] is None), key=repr), sorted(map(tuple, past), key=repr)


def both_tables(p):
    return p.rows("SELECT id, `a}b`, c FROM now"), p.rows("SELECT id, `a}b`, c, __START_AT, __END_AT FROM past")


@MERGING
@pytest.mark.nightly(one_in=5)
@pytest.mark.parametrize("seed", range(3))
def test_changes_in_any_order_give_the_same_tables(anywhere, tmp_path, format, seed):
    r, p = random.Random(seed), Project(anywhere, tmp_path, format, CHANGE)
    changes = [
        {"id": r.randrange(25), "a}b": r.choice(["x", "y", None]), "c": str(seq), "op": r.choice(["d", "u", "u", None])}
        | {"seq": seq}
        for seq in range(200)
    ]
    changes = r.sample(changes + changes[::3], 267)
    for end in range(89, 268, 89):
        p.feed(*changes[end - 89 : end - 40])
        p.feed(*changes[end - 40 : end])
        p.run(CDC)
        assert both_tables(p) == model(changes[:end])
    for commit in tmp_path.glob("storage/_checkpoints/*/*/*/*/0/commits/5"):  # the last batch comes again
        commit.unlink()
    p.run()
    assert both_tables(p) == model(changes)


@MERGING
def test_changes_that_cannot_be_applied(spark, tmp_path, format):
    p = Project(spark, tmp_path, format, CHANGE)
    p.feed({"id": 1, "a}b": "x", "c": "1", "seq": 1})
    p.run(CDC)
    for old, new in ("KEYS (id)", "KEYS (id, `a}b`)"), ("EXCEPT (c)", "EXCEPT (`a}b`)"), ("BY seq", "BY string(seq)"):
        p.fails("AUTOCDC_INVALID_STATE", CDC.replace(old, new))
    p.feed({"id": 1, "a}b": "y", "c": "2", "seq": 2})
    p.run(CDC.replace(", c) TRACK HISTORY ON * EXCEPT (c)", ", seq) TRACK HISTORY ON (`a}b`)"))
    assert p.rows("SELECT c, seq, __END_AT FROM past") == [("1", None, 2), (None, 2, None)]
    before = both_tables(p)
    p.feed({"id": 2, "seq": 3}, {"seq": 4})
    p.fails("AUTOCDC_MICROBATCH_VALIDATION.NULL_KEY", CDC)
    assert both_tables(p) == before
    shutil.rmtree(tmp_path / "input")
    (tmp_path / "input").mkdir()
    p.feed({"id": 5, "seq": 1})
    p.run(CDC.replace("BY seq", "BY string(seq)"), is_all=True)
    assert both_tables(p) == ([(5, None, None)], [(5, None, None, "1", None)])


# ---- the command ----

WHOLE = """
    CREATE STREAMING TABLE plain;
    CREATE FLOW up AS INSERT INTO plain BY NAME SELECT id FROM STREAM events;
    CREATE FLOW down AS INSERT INTO plain BY NAME SELECT -id AS id FROM STREAM events;
    CREATE STREAMING TABLE copied USING delta AS SELECT id FROM STREAM events;
    CREATE STREAMING TABLE history USING delta FLOW AUTO CDC FROM STREAM events KEYS (v)
        SEQUENCE BY id STORED AS SCD TYPE 2;
    CREATE MATERIALIZED VIEW counts AS SELECT
        (SELECT count(*) FROM plain) AS a, (SELECT count(DISTINCT id) FROM plain) AS b,
        (SELECT count(*) FROM copied) AS c, (SELECT count(*) FROM history WHERE __END_AT = id + 1) AS d
"""


def whole_project(sandbox, n_files):
    """In the directory `real`, which has all that a run writes."""
    real = sandbox.directory / "real"
    source = f"spark.readStream.schema('id INT, v STRING').option('maxFilesPerTrigger', 1).json('{real}/input')"
    sandbox.write("real/sources/events.py", HEAD, f"@dp.temporary_view\ndef events():\n    return {source}\n")
    sandbox.write("real/sources/main.sql", WHOLE)
    spec = {"name": "whole", "storage": f"file://{real}/storage", "libraries": [{"glob": {"include": "sources/**"}}]}
    sandbox.write("real/spec.yml", json.dumps(spec | {"configuration": {"spark.sql.warehouse.dir": f"{real}/tables"}}))
    add_files(sandbox, range(n_files))
    sandbox.env["PYTHONDONTWRITEBYTECODE"] = "1"
    return [SPARKC, "pipelines", "run", "--spec", "real/spec.yml"]


def add_files(sandbox, numbers):
    for n in numbers:
        sandbox.write(f"real/input/{n}.json", json.dumps({"id": n + 1, "v": "x"}))


def counts(sandbox):
    settings = ["-c", "spark.sql.catalogImplementation=hive", "-c", "spark.sql.warehouse.dir=real/tables"]
    return [int(n) for n in output(sandbox.run(SPARKC, "sql", "-S", *settings, "-e", "TABLE counts"))[0].split()]


@pytest.mark.nightly(one_in=4)
@pytest.mark.parametrize("seed", range(4))
def test_the_run_after_a_kill_has_each_row_once(sandbox, seed):
    command, r = whole_project(sandbox, 12), random.Random(seed)
    for options in [], r.choice([[], ["--full-refresh-all"]]), ["--full-refresh-all"] * r.randrange(2):
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        with subprocess.Popen([*command, *options], cwd=sandbox.directory, env=sandbox.env, text=True, **pipes) as run:
            assert any("RUNNING" in line for line in run.stdout)
            server = sandbox.server_pid()
            time.sleep(r.random() ** 2 / 3)
            with contextlib.suppress(ProcessLookupError):
                os.kill(server, signal.SIGKILL)
            run.communicate(timeout=WAIT_S)
    output(sandbox.run(*command))
    assert counts(sandbox) == [24, 24, 12, 11]


def test_a_failure_of_the_storage_is_retried(sandbox):
    command = [*whole_project(sandbox, 1), "-c", "spark.sql.pipelines.maxFlowRetryAttempts=100"]
    sandbox.write("real/storage/_checkpoints/spark_catalog", "a file in the way")
    pipes = {"stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE}
    with subprocess.Popen(command, cwd=sandbox.directory, env=sandbox.env, text=True, **pipes) as run:
        assert any("runs again" in line for line in run.stderr)
        (sandbox.directory / "real/storage/_checkpoints/spark_catalog").unlink()
        run.communicate(timeout=WAIT_S)
    assert (run.returncode, counts(sandbox)) == (0, [2, 2, 1, 0])


def test_a_trial_changes_nothing_and_equals_the_real_run(sandbox):
    command = whole_project(sandbox, 2)
    output(sandbox.run(*command))
    add_files(sandbox, [2])
    with unchanged(sandbox.directory / "real"):
        output(
            sandbox.run(*command, "--trial", "trial", "--full-refresh", "copied", "--refresh", "plain,history,counts")
        )
    assert sandbox.run(SPARKC, "diff", "--trial", "trial").returncode == 1
    output(sandbox.run(*command))
    assert re.fullmatch(
        r"Targets: [45] same, 0 different.*", output(sandbox.run(SPARKC, "diff", "--trial", "trial"))[-1]
    )
    assert counts(sandbox) == [6, 6, 3, 2]


def test_a_stored_pipeline_goes_on(sandbox):
    """Its changes were (1, a, 10), (1, a, 30), (2, b, 11) and the deletion (2, null, 31)."""
    with tarfile.open(ROOT / "tests/compat/pipeline.tar.gz") as sample:
        sample.extractall(sandbox.directory, filter="data")
    settings = ["-c", "spark.sql.catalogImplementation=hive", "-c", "spark.sql.warehouse.dir=/proc/self/cwd/warehouse"]
    sandbox.write("input/2.csv", "1,c,20\n2,d,21\n")
    output(sandbox.run(SPARKC, "pipelines", "run", *settings))
    queries = """SELECT count(*), count(DISTINCT seq) FROM plain; SELECT id, v, n FROM now, total;
        SELECT concat_ws(' ', id, v, __START_AT, __END_AT) FROM past ORDER BY 1"""
    past = ["1 a 10 20", "1 a 30", "1 c 20 30", "2 b 11 21", "2 d 21 31"]
    assert output(sandbox.run(SPARKC, "sql", "-S", *settings, "-e", queries)) == ["12\t12", "1\ta\t1", *past]
    with contextlib.closing(Scratch(sandbox.directory)) as scratch:
        logs = history.History(scratch, sandbox.directory / "logs")
        assert "6 rows" in logs.page(f"/history/{logs.applications(1)[0]['id']}/pipelines/")


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def test_the_pages_draw_the_graph(tmp_path):
    from pyspark.sql import SparkSession

    port = reserved_port()
    (tmp_path / "logs").mkdir()
    with connect_server("--conf", f"spark.ui.port={port}", *history.logging_to(tmp_path / "logs")) as server:
        spark = SparkSession.builder.remote(server.url).create()
        sql = """CREATE MATERIALIZED VIEW a AS FROM range(7); CREATE MATERIALIZED VIEW b AS SELECT 1 / id AS n FROM a;
            CREATE STREAMING TABLE c; CREATE FLOW `<i>` AS INSERT INTO c BY NAME FROM STREAM b SELECT n"""
        Project(spark, tmp_path).fails("DIVIDE_BY_ZERO", sql)
        spark.stop()
        ui = history.Client(f"http://127.0.0.1:{port}")
        until("the pages", lambda: listens(port))
        until("the last flow", lambda: "SKIPPED" in ui.page("/pipelines/"))
        live = ui.page("/pipelines/")
    with contextlib.closing(Scratch(tmp_path)) as scratch:
        past = history.History(scratch, tmp_path / "logs")
        stored = past.page(f"/history/{past.applications(1)[0]['id']}/pipelines/")
    for page in live, stored:
        assert page.count('class="node ') == 4 and page.count('class="edge"') == 2
        assert "7 rows" in page and "FAILED" in page and "main.sql:1" in page and "<i>`" not in page


def test_a_creation_that_was_killed_is_no_obstacle(spark, server, tmp_path):
    p = Project(spark, tmp_path, "delta")
    log = server.directory / f"spark-warehouse/{p.database}.db/m/_delta_log"
    log.mkdir(parents=True)
    (log / ".00000000000000000000.json.0123.tmp").touch()
    p.run("CREATE MATERIALIZED VIEW m AS SELECT 1 AS id")
    assert p.rows("m") == [(1,)]


def test_a_table_can_be_read_as_a_stream_in_sql(spark, tmp_path):
    spark.range(3).write.saveAsTable("streamed")
    df = spark.sql("SELECT t.id, _metadata.file_size > 0 AS has_file FROM STREAM streamed AS t WHERE id > 0")
    query = df.writeStream.format("memory").queryName("of_sql").trigger(availableNow=True).start()
    query.awaitTermination()
    assert sorted(map(tuple, spark.table("of_sql").collect())) == [(1, True), (2, True)]
    with pytest.raises(PySparkException, match="UNSUPPORTED_FEATURE"):
        spark.sql("CREATE VIEW lasting AS SELECT * FROM STREAM streamed")
