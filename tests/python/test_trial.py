"""Whole programs under --trial, and `sparkc diff --trial` after their real runs."""

import contextlib
import json
import os
import signal
import sys
import tarfile

import pytest
import stores
import test_unity
from kafka_mock import PRODUCE, mock_broker
from programs import SESSION, output
from server import ROOT, SPARKC, WAIT_S, options
from support.store_programs import FILE_SYSTEM, FILE_SYSTEM_CHECKS
from test_catalog_scenarios import db  # noqa: F401
from test_unity import mock  # noqa: F401
from trials import metastore, unchanged

sys.path.append(str(ROOT / "tests/support"))
from catalog_scenarios import ICEBERG_CLASS, settings
from mock_iceberg_rest import MockIcebergRest

BEFORE = """
    CREATE TABLE parts USING parquet PARTITIONED BY (p) AS SELECT id, id % 3 AS p FROM range(9);
    CREATE TABLE log USING delta AS SELECT id, 'old' AS s FROM range(9);
    CREATE TABLE ice.db.t USING iceberg AS SELECT id, 'old' AS s FROM range(9);
    CREATE TABLE gone USING orc AS SELECT 1 AS id;
    INSERT OVERWRITE DIRECTORY '@/report' USING csv SELECT 'old'
"""
JOB = """
    INSERT OVERWRITE parts PARTITION (p = 1) VALUES (100);
    MERGE INTO log USING range(7, 11) AS r ON log.id = r.id
        WHEN MATCHED THEN UPDATE SET s = 'new' WHEN NOT MATCHED THEN INSERT (id) VALUES (r.id);
    DELETE FROM ice.db.t WHERE id < 2;
    DROP TABLE gone;
    INSERT OVERWRITE DIRECTORY '@/report' USING csv
        SELECT (SELECT sum(id) FROM parts), (SELECT count(*) FROM log), (SELECT count(*) FROM ice.db.t);
    SELECT * FROM csv.`@/report`
"""
PLANTED = """
    INSERT OVERWRITE parts PARTITION (p = 1) VALUES (101);
    UPDATE log SET s = 'planted' WHERE id = 0;
    UPDATE ice.db.t SET s = 'planted' WHERE id = 5;
    INSERT OVERWRITE DIRECTORY '@/report' USING csv VALUES (124, 11, 8)
"""


def local(directory):
    (directory / "real").mkdir()
    return stores.Store(directory, None, str(directory / "real"), {})


def use_a_warehouse(store):
    store.conf |= settings("ice", ICEBERG_CLASS, {"type": "hadoop", "warehouse": f"{store.url}/ice"})
    store.conf |= {"spark.sql.warehouse.dir": f"{store.url}/wh", "spark.sql.catalogImplementation": "hive"}


def compare(store, trial, conf=None):
    done = store.run("diff", ["--trial", trial, "--json"], conf or {}, {})
    targets = json.loads(done.stdout or "{}").get("targets")
    assert targets and done.returncode == int(any(t["verdict"] == "different" for t in targets)), done
    return {t["target"].replace(store.url, "@").removeprefix("spark_catalog.default."): t for t in targets}


def verdicts(targets):
    return {name: target["verdict"] for name, target in targets.items()}


@pytest.mark.parametrize(
    ("make", "make_own", "master"),
    [
        (local, local, "local[2]"),
        (local, local, "local-cluster[3,1,256]"),
        (stores.s3, local, "local[2]"),
        (stores.readable_hdfs, stores.s3, "local-cluster[2,1,256]"),
        (stores.gcs, stores.readable_hdfs, "local[2]"),
        (stores.hierarchical_azure, stores.gcs, "local[2]"),
        (local, stores.azure, "local[2]"),
    ],
)
@pytest.mark.nightly(one_in=4)
def test_a_job_is_tried_run_and_compared(tmp_path, make, make_own, master):
    (tmp_path / "own").mkdir()
    store, own = make(tmp_path), make_own(tmp_path / "own")
    trial = f"{own.url}/trial"
    store.conf |= own.conf
    use_a_warehouse(store)
    store.sql(BEFORE)
    store.conf["spark.master"] = master
    (tmp_path / "real").mkdir(exist_ok=True)
    with unchanged(tmp_path / "real", *filter(None, [store.mock])):
        done = store.run("sql", ["-S", "--trial", trial, "-e", JOB.replace("@/", f"{store.url}/")], {}, {})
        assert (done.returncode, done.stdout) == (0, "4\t2\t0\t2\n124\t11\t7\n"), done.stderr
    listed = {words[1].rsplit(".", 1)[-1]: words[2:] for words in map(str.split, done.stderr.splitlines()[3:-1])}
    assert "own Python or Java I/O is not covered" in done.stderr.splitlines()[0]
    assert (listed["log"], listed["t"], listed["gone"]) == (["4", "merge"], ["2", "delete"], ["-", "drop"])

    names = ["parts", "log", "ice.db.t", "gone", "@/report"]
    assert verdicts(compare(store, trial)) == dict.fromkeys(names, "different")
    store.sql(JOB)
    assert verdicts(compare(store, trial)) == dict.fromkeys(names, "same")
    store.sql(PLANTED)
    planted = compare(store, trial)
    assert planted.pop("gone")["verdict"] == "same"
    assert [target["comparison"]["rows"]["changed"] for target in planted.values()] == [1] * 4, planted


@pytest.mark.parametrize(
    ("kind", "schema", "clauses"),
    [
        ("unity", "uc.s", "USING delta"),
        ("unity", "uc.s", "USING delta LOCATION 's3://bucket/NAME'"),
        ("hive", "default", "USING parquet PARTITIONED BY (p)"),
        ("glue", "default", "USING delta"),
        ("rest", "ice.s", "USING iceberg"),
    ],
)
@pytest.mark.nightly(one_in=4)
def test_the_tables_of_a_catalog_service_are_compared(tmp_path, mock, kind, schema, clauses):  # noqa: F811
    def create(name, query):
        return f"CREATE TABLE {schema}.{name} {clauses.replace('NAME', name)} AS {query}"

    store, old = local(tmp_path), f"{schema}.old"
    job = f"INSERT INTO {old} VALUES (5, 5); INSERT INTO {old} VALUES (6, 0); {create('new', f'TABLE {old}')}"
    with contextlib.ExitStack() as stack:
        if kind == "unity":
            mocks, store.conf = [mock, mock.s3], test_unity.settings(mock)
        elif kind == "rest":
            mocks = [MockIcebergRest(f"file://{store.url}")]
            store.conf = settings("ice", ICEBERG_CLASS, {"type": "rest", "uri": mocks[0].url})
            store.sql("CREATE NAMESPACE ice.s")
        else:
            *mocks, store.conf = stack.enter_context(metastore(kind, tmp_path / "real"))
            store.conf |= {"spark.sql.warehouse.dir": f"{store.url}/wh", "spark.sql.catalogImplementation": "hive"}
        store.sql(create("old", "SELECT id, id % 2 AS p FROM range(3)"))
        with unchanged(tmp_path / "real", *mocks):
            assert store.sql(f"{job}; SELECT sum(id) FROM {schema}.new", SPARKC_TRIAL="trial") == ["14"]
        store.sql(job)
        assert list(verdicts(compare(store, "trial")).values()) == ["same", "same"]
        store.sql(f"INSERT INTO {old} VALUES (7, 7)")
        assert [target["comparison"]["rows"]["extra"] for target in compare(store, "trial").values()] == [1, 0]


PROGRAM = """
    from pyspark.ml.feature import StringIndexer, StringIndexerModel

    sc = spark.sparkContext
    sc.setCheckpointDir("@/rdd-checkpoints")
    words = sc.textFile("@/in").map(str.upper)
    words.checkpoint()
    words.saveAsTextFile("@/text")
    assert sorted(sc.textFile("@/text").collect()) == ["A", "B"] and spark.range(3).checkpoint().count() == 3

    lines = spark.read.text("@/in")
    StringIndexer(inputCol="value", outputCol="i").fit(lines).write().overwrite().save("@/model")
    assert StringIndexerModel.load("@/model").labels == ["a", "b"]

    for more in "c", "d":
        spark.sql(f"SELECT '{more}'").write.mode("append").text("@/in")
        stream = spark.readStream.text("@/in").dropDuplicates().writeStream.format("delta")
        stream.option("checkpointLocation", "@/checkpoint").trigger(availableNow=True).start("@/out").awaitTermination()
    assert rows(spark.read.load("@/out", "delta")) == [("a",), ("b",), ("c",), ("d",)]
"""


@pytest.mark.nightly
def test_rdds_models_and_streams(tmp_path):
    store = local(tmp_path)
    (tmp_path / "real/model").mkdir()
    (tmp_path / "real/model/older").write_text("stays")
    store.sql("INSERT OVERWRITE DIRECTORY '@/in' USING text VALUES ('a'), ('b')")
    with unchanged(tmp_path / "real"):
        done = store.program(PROGRAM, SPARKC_TRIAL="trial")
    assert done.stderr.count("This is a trial") == done.stderr.count("The trial in") == 1, done.stderr
    store.program(PROGRAM)
    compared = verdicts(compare(store, "trial"))
    assert [compared[f"@/{name}"] for name in ("text", "in", "out")] == ["same"] * 3, compared


@pytest.mark.parametrize("make", [stores.s3, stores.readable_hdfs])
@pytest.mark.parametrize("name", ["looking", "changing"])
@pytest.mark.nightly
def test_hadoops_file_system(tmp_path, make, name):
    store, text = make(tmp_path), FILE_SYSTEM_CHECKS[name]
    first, rest = text.lstrip("\n").split("\n", 1)
    store.program(f"{FILE_SYSTEM}{first}\n")
    (tmp_path / "real").mkdir()
    with unchanged(tmp_path / "real", store.mock):
        store.program(FILE_SYSTEM + rest, SPARKC_TRIAL="trial")


def test_a_link_leads_to_the_same_changes(tmp_path):
    store = local(tmp_path)
    store.sql("INSERT OVERWRITE DIRECTORY '@/v1' USING csv SELECT 1")
    (tmp_path / "real/current").symlink_to("v1")
    text = """
    spark.range(2, 3).write.csv("@/current", mode="append")
    assert rows(spark.read.csv("@/v1")) == [("1",), ("2",)]
    assert fs.delete(at("current"), True) and not fs.exists(at("current")) and fs.exists(at("v1"))
    """
    with unchanged(tmp_path / "real"):
        store.program(FILE_SYSTEM + text, SPARKC_TRIAL="trial")


SINKS = """
    from pyspark.sql.datasource import DataSource, DataSourceStreamWriter, DataSourceWriter

    class Writer(DataSourceWriter):
        def write(self, iterator):
            open("@/written", "w").close()

    class StreamWriter(DataSourceStreamWriter):
        write = Writer.write

    class Own(DataSource):
        def writer(self, schema, overwrite):
            return Writer()

        def streamWriter(self, schema, overwrite):
            return StreamWriter()

    def stream(sink, **given):
        writer = spark.readStream.text("@/in").writeStream.format(sink).options(**given, checkpointLocation=f"@/{sink}")
        writer.trigger(availableNow=True).start().awaitTermination()

    table = lambda name: spark.read.format("jdbc").options(**DB, dbtable=name).load()
    put = lambda n, name, mode: spark.range(n, n + 2).write.format("jdbc").options(**DB, dbtable=name).save(mode=mode)
    put(10, "replaced", "overwrite"), put(20, "replaced", "append"), put(30, "extended", "append")
    spark.sql("SELECT 'hello' AS value").write.format("kafka").options(**KAFKA, topic="news").save()
    stream("kafka", **KAFKA, topic="news")
    assert rows(table("replaced")) == [(10,), (11,), (20,), (21,)]
"""
ONLY_IN_THE_TRIAL = """
    fails(lambda: table("extended").collect(), "NOT_ALLOWED_IN_TRIAL", "extended")
    spark.dataSource.register(Own)
    spark.range(3).write.format("Own").save(mode="append")
    stream("Own")
"""


@pytest.mark.nightly
def test_sinks_get_no_rows(tmp_path, db):  # noqa: F811
    store, contents = local(tmp_path), "TABLE replaced; TABLE extended"
    db.sql("CREATE TABLE replaced AS SELECT 1::bigint AS id; CREATE TABLE extended AS TABLE replaced")
    store.sql("INSERT OVERWRITE DIRECTORY '@/in' USING text SELECT 'streamed'")
    before = db.sql(contents)
    with mock_broker() as broker:
        broker.topic("news")
        text = f"    DB, KAFKA = {db.options}, {broker.options}{SINKS}"
        with unchanged(tmp_path / "real"):
            store.program(text + ONLY_IN_THE_TRIAL, SPARKC_TRIAL="trial")
        assert db.sql(contents) == before and not broker.asked[PRODUCE]
        assert not any(db.options["password"].encode() in p.read_bytes() for p in tmp_path.glob("trial/j*"))
        assert store.sql("SELECT count(*) FROM parquet.`trial/sinks/Own-*`") == ["4"]

        def compared():
            words = ["--trial", "trial", "--json", "--option", f"password={db.options['password']}"]
            targets = json.loads(store.run("diff", words, {}, {}).stdout)["targets"]
            return [t["reason"] if t["verdict"] == "failed" else t["verdict"] for t in targets]

        assert compared() == ["different"] * 3 + ["not compared"] * 2
        store.program(text)
        assert compared() == ["same"] * 3 + ["not compared"] * 2


@pytest.mark.nightly
def test_cluster_deploy_mode(cluster, tmp_path):
    store = local(tmp_path)
    (tmp_path / "job.py").write_text(f"{SESSION}spark.range(4).rdd.map(str).saveAsTextFile('{store.url}/out')")
    words = ["--master", cluster.url, "--deploy-mode", "cluster", "--trial", "trial", "job.py"]
    conf = {"spark.standalone.submit.waitAppCompletion": "true", "spark.executor.memory": "256m"}
    with unchanged(tmp_path / "real"):
        output(store.run("submit", words, conf | {"spark.driver.memory": "256m"}, cluster.env))
    assert store.sql("SELECT count(*) FROM text.`@/out`", SPARKC_TRIAL="trial") == ["4"]


@pytest.mark.nightly
def test_a_killed_trial_goes_on(sandbox):
    real = sandbox.directory / "real"
    output(sandbox.run(SPARKC, "sql", "-e", f"CREATE TABLE delta.`{real}` USING delta AS SELECT 0 AS id"))
    text = f"""
        for i in range(10**6):
            spark.sql("UPDATE delta.`{real}` SET id = id + 1")
            print(i, flush=True)
    """
    with unchanged(real):
        with sandbox.started(SESSION, text, options=("--trial", "trial")) as job:
            job.stdout.readline()
            os.kill(sandbox.server_pid(), signal.SIGKILL)
            job.communicate(timeout=WAIT_S)
        query = f"UPDATE delta.`{real}` SET id = -id; SELECT count(*), max(id) <= -2 FROM delta.`{real}`"
        assert output(sandbox.run(SPARKC, "sql", "-S", "--trial", "trial", "-e", query))[-1] == "1\ttrue"


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["sql", "--trial", "full", "-e", "SELECT 1"], "it has other files"),
        (["sql", "--trial", "", "-e", "SELECT 1"], "--trial"),
        (["sql", "--trial", "http://127.0.0.1:1/x", "-e", "SELECT 1"], "specify a local directory"),
        (["submit", "--trial", "t", "--remote", "sc://127.0.0.1:1", "full/job.py"], "NOT_ALLOWED_IN_TRIAL"),
        (["diff", "--trial", "full"], "no job has run"),
    ],
)
def test_refusals(sandbox, words, message):
    sandbox.write("full/job.py", SESSION)
    done = sandbox.run(SPARKC, *words)
    assert done.returncode and message in done.stderr, done.stderr


@pytest.mark.nightly
def test_a_program_cannot_leave_the_trial(sandbox):
    text = """
        import contextlib, os
        for key in "spark.sparkc.trial.dir", "spark.hadoop.fs.sparkc.trial", "fs.sparkc.trial":
            for value in "", os.path.abspath("real/other"):
                with contextlib.suppress(Exception):
                    spark.conf.set(key, value)
                with contextlib.suppress(Exception):
                    spark.range(1).write.option(key, value).csv("real/out", mode="append")
                with contextlib.suppress(Exception):
                    spark.range(1).write.csv("real/out", mode="append")
    """
    (sandbox.directory / "real").mkdir()
    log = options({"spark.eventLog.enabled": "true", "spark.eventLog.dir": sandbox.directory / "real"})
    with unchanged(sandbox.directory / "real"):
        output(sandbox.submit(SESSION, text, options=("--trial", "trial", *log)))
    assert list(sandbox.directory.glob("trial/events/*")) and list(sandbox.directory.glob("trial/files/**/*.csv"))


def test_the_stored_sample(tmp_path):
    """A bucket after BEFORE, with the trial of JOB."""
    store = stores.s3(tmp_path)
    use_a_warehouse(store)
    with tarfile.open(ROOT / "tests/compat/trial.tar.gz") as sample:
        store.mock.objects |= {member.name: sample.extractfile(member).read() for member in sample}
    query = "SELECT (SELECT sum(id) FROM parts), (SELECT count(*) FROM log), (SELECT count(*) FROM ice.db.t)"
    assert store.sql(query, SPARKC_TRIAL=f"{store.url}/trial") == ["124\t11\t7"]
    store.sql(JOB)
    assert list(verdicts(compare(store, f"{store.url}/trial")).values()) == ["same"] * 5


def test_a_trial_is_closed_to_others_and_escapes_control_characters(tmp_path):
    store = local(tmp_path)
    job = f"INSERT OVERWRITE DIRECTORY '{store.url}/a\\u001b\\nb' USING json SELECT 1"
    listed = store.run("sql", ["--trial", "new/trial", "-e", job], {}, {}).stderr
    compared = store.run("diff", ["--trial", "new/trial"], {}, {}).stdout
    assert all("/a\\x1b\\x0ab" in text and "\x1b" not in text for text in (listed, compared)), (listed, compared)
    assert (tmp_path / "new/trial").stat().st_mode & 0o077 == 0


def test_text_is_compared_in_the_types_that_were_written(tmp_path):
    store = local(tmp_path)
    job = """
        INSERT OVERWRITE DIRECTORY '@/double' USING csv OPTIONS (inferSchema true, mode 'append') SELECT 'x', {0}D;
        INSERT OVERWRITE DIRECTORY '@/decimal' USING csv SELECT 'x', {0}BD;
        INSERT OVERWRITE DIRECTORY '@/string' USING csv SELECT 'x', '{0}';
        INSERT OVERWRITE DIRECTORY '@/nested' USING json OPTIONS (pretty true) SELECT map('k', array({0}D)) AS m;
        INSERT OVERWRITE DIRECTORY '@/decimals' USING json SELECT map('k', array({0}BD)) AS m"""
    store.sql(job.format("0.30000000000000004"), SPARKC_TRIAL="trial")
    store.sql(job.format("0.30000000000000016"))
    different = dict.fromkeys(["@/decimal", "@/string", "@/decimals"], "different")
    assert verdicts(compare(store, "trial")) == {"@/double": "same", "@/nested": "same"} | different


def test_a_csv_table_is_compared_as_it_was_written(tmp_path):
    store = local(tmp_path)
    use_a_warehouse(store)
    job = """
        CREATE TABLE changed USING csv AS SELECT 1 AS id, string({}) AS s;
        CREATE TABLE kept USING csv AS VALUES ('a\\nb', '', int(NULL))"""
    store.sql(job.format("''"), SPARKC_TRIAL="trial")
    store.sql(job.format("NULL"))
    assert verdicts(compare(store, "trial")) == {"changed": "different", "kept": "same"}


@pytest.mark.nightly
def test_saved_models_are_not_compared(tmp_path):
    store = local(tmp_path)
    (tmp_path / "train.py").write_text(f"""
from pyspark.ml import Pipeline
from pyspark.ml.feature import StringIndexer
from pyspark.sql import SparkSession

rows = SparkSession.builder.getOrCreate().createDataFrame([("a",), ("b",)], "s STRING")
Pipeline(stages=[StringIndexer(inputCol="s", outputCol="i")]).fit(rows).write().overwrite().save("{store.url}/model")
rows.write.mode("overwrite").parquet("{store.url}/model/scores")
rows.write.mode("overwrite").text("{store.url}/other/metadata")
""")
    for words in [], ["--trial", "trial"], []:  # the trial replaces an earlier model
        done = store.run("submit", [*words, "train.py"], {}, {"PYSPARK_PYTHON": sys.executable})
        assert done.returncode == 0, done.stderr
    found = verdicts(compare(store, "trial"))
    assert (found.pop("@/model/scores"), found.pop("@/other/metadata")) == ("same", "same")
    assert len(found) == 4 and set(found.values()) == {"not compared"}, found
