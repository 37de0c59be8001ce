"""Added files, broadcast variables and accumulators in Python functions, in local mode and on two workers."""

import io
import os
import shutil
import sys
import sysconfig
import tarfile
import venv
import zipfile

import pytest
from engines import ROWS, executors, kill
from programs import SESSION, output
from pyspark.errors import PySparkException, PythonException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F
from pyspark.sql.connect.client.artifact import Artifact, InMemory
from support.harness import until

PRELUDE = f"""{SESSION}
import os, pytest
from pyspark import AccumulatorParam, SparkFiles
sc = spark.sparkContext

def call(function, session=spark):
    return session.range(1).select(F.udf(lambda _: str(function()))("id")).first()[0]
"""


def call(spark, function, interpreter=sys.executable):
    spark.conf.set("spark.pyspark.python", interpreter)
    return spark.range(1).select(F.udf(lambda _: str(function()))("id")).first()[0]


def reader(name):
    def read():
        from pyspark import SparkFiles

        with open(SparkFiles.get(name)) as file:
            return file.read()

    return read


def add(spark, name, data):
    manager = spark.client._artifact_manager
    manager._request_add_artifacts(manager._add_artifacts([Artifact(name, InMemory(data))]))


def tar(*members):
    """Each member is a name with the bytes of a file or the target of a symbolic link."""
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz") as archive:
        for name, content in members:
            info = tarfile.TarInfo(name)
            if isinstance(content, str):
                info.type, info.linkname, content = tarfile.SYMTYPE, content, b""
            info.size = len(content)
            archive.addfile(info, io.BytesIO(content))
    return data.getvalue()


def leftovers(cluster):
    return list(cluster.folder.glob("**/python/*"))


def copies(cluster):
    return [path for path in leftovers(cluster) if path.name.isdigit()]


@pytest.fixture(params=["local", "cluster"])
def submit(request, sandbox):
    """Runs a program under the hook, and returns the lines that it prints."""
    master, env = ["--master", "local[2]"], {}
    if request.param == "cluster":
        cluster = request.getfixturevalue("cluster")
        master = ["--master", cluster.url, "--executor-memory", "512m"]
        env = {name: cluster.env[name] for name in ("STATE_DIRECTORY", "SPARK_CONF_DIR")}
    return lambda program, *options: output(sandbox.submit(PRELUDE, program, options=[*master, *options], **env))


# ---- under the hook; first, while no server holds the cluster's cores ----


@pytest.mark.nightly(one_in=2)
def test_files_of_a_program(sandbox, submit):
    sandbox.write("one.py", "N = 1")
    sandbox.write("late.py", "N = 3")
    sandbox.write("data.txt", "text")
    sandbox.write("tree/sub/leaf", "leaf")
    (sandbox.directory / "a.tgz").write_bytes(tar(("d/x", b"packed")))
    with zipfile.ZipFile(sandbox.directory / "two.zip", "w") as archive:
        archive.writestr("two/__init__.py", "N = 2")
    program = """
        def first():
            import one, two
            return one.N, two.N, open(SparkFiles.get("other.txt")).read(), open(SparkFiles.get("a/d/x")).read()

        def later():
            import late
            return late.N, open(SparkFiles.get("tree/sub/leaf")).read(), os.listdir(SparkFiles.get("two.zip.d"))

        assert call(first) == str(first()) and call(SparkFiles.getRootDirectory) != SparkFiles.getRootDirectory()
        other = spark.newSession()
        sc.addPyFile("late.py")
        sc.addFile("tree", recursive=True)
        sc.addArchive("two.zip#two.zip.d")
        with pytest.raises(ValueError, match="Cannot unpack the archive broken"):
            sc.addArchive("data.txt#broken")
        assert call(later) == call(later, other) == call(later, spark.newSession()) == str(later())
        print(*first(), *later(), len(sc.listFiles), len(sc.listArchives))
    """
    options = ["--py-files", "one.py,two.zip", "--files", "data.txt#other.txt", "--archives", "a.tgz#a"]
    assert submit(program, *options) == ["1 2 text packed 3 leaf ['two'] 5 2"]


@pytest.mark.nightly
def test_broadcast_variables(sandbox, submit):
    sandbox.write("counting.py", "loads = []\ndef load(value):\n    loads.append(1)\n    return value\n")
    program = """
        import pickle, counting
        from pyspark import Broadcast

        class Counted:
            def __reduce__(self):
                return counting.load, (os.urandom(3 << 20),)

        large, small = sc.broadcast(Counted()), sc.broadcast({1: "one"})
        assert isinstance(small, Broadcast) and pickle.loads(pickle.dumps(small)) is small
        assert call(lambda: (isinstance(small, __import__("pyspark").Broadcast), small.value)) == "(True, {1: 'one'})"
        assert call(lambda: small.value[1], spark.newSession()) == "one"

        def report(batches):
            import pyarrow
            list(batches)
            yield pyarrow.record_batch({"tail": [large.value[-8:]], "loads": [len(counting.loads)]})

        df = spark.range(4, numPartitions=4).mapInArrow(report, "tail binary, loads long")
        assert {(bytes(tail), n) for tail, n in df.collect() + df.collect()} == {(large.value[-8:], 1)}
        large.unpersist()
        assert {(bytes(tail), n) for tail, n in df.collect()} >= {(large.value[-8:], 2)}
        large.destroy()
        for use in df.collect, large.unpersist, lambda: pickle.dumps(large):
            with pytest.raises(Exception, match="after it was destroyed"):
                use()
        print(call(lambda: small.value[1]))
    """
    assert submit(program, "--py-files", "counting.py") == ["one"]


@pytest.mark.nightly
def test_shared_variables_survive_a_static_setting(sandbox):
    program = """
        from pyspark import SparkContext
        from pyspark.sql import SparkSession, functions as F
        word = SparkContext().broadcast("word")
        spark = SparkSession.builder.config("spark.sql.warehouse.dir", "elsewhere").getOrCreate()
        print(spark.range(1).select(F.udf(lambda _: word.value)("id")).first()[0])
    """
    assert output(sandbox.submit(program)) == ["word"]


@pytest.mark.nightly
def test_accumulators_in_every_action(submit):
    program = """
        import contextlib, io

        class Union(AccumulatorParam):
            zero = staticmethod(lambda value: set())
            addInPlace = staticmethod(set.union)

        rows, seen = sc.accumulator(0), sc.accumulator({-1}, Union())

        def count(n):
            rows.add(1)
            seen.add({n % 2})
            return n

        def counted(action):
            rows.value = 0
            with contextlib.redirect_stdout(io.StringIO()):
                action(spark.range(100, numPartitions=4).select(F.udf(count, "long")("id").alias("n")))
            return rows.value

        sc.setCheckpointDir("checkpoints")
        actions = {
            "collect": lambda df: df.collect(),
            "count": lambda df: df.where("n >= 0").count(),
            "show": lambda df: df.show(200),
            "pandas": lambda df: df.toPandas(),
            "iterator": lambda df: list(df.toLocalIterator()),
            "shuffle": lambda df: df.groupBy("n").count().collect(),
            "write": lambda df: df.write.parquet(os.path.abspath("written")),
            "checkpoint": lambda df: df.checkpoint().collect(),
            "cache": lambda df: (df.cache().count(), df.collect(), df.unpersist()),
        }
        totals = {name: counted(action) for name, action in actions.items()}
        assert totals == dict.fromkeys(actions, 100), totals
        assert 3 <= counted(lambda df: df.show(2)) <= 100
        rows.value = 0
        with pytest.raises(Exception, match="ZeroDivisionError"):
            call(lambda: (rows.add(1), 1 / 0))
        blob = sc.accumulator(set(), Union())
        with pytest.raises(Exception, match="16 MiB of accumulator updates"):
            call(lambda: blob.add({bytes(17 << 20)}))
        with pytest.raises(TypeError, match="AccumulatorParam"):
            sc.accumulator([])
        print(rows.value, sorted(seen.value))
    """
    assert submit(program) == ["0 [-1, 0, 1]"]


@pytest.mark.nightly
def test_an_executor_is_killed_in_the_middle_of_a_task(sandbox, cluster):
    sandbox.write("data.txt", "text")
    program = f"""
        import signal, time
        rows, step, flag = sc.accumulator(0), sc.broadcast(2), os.path.abspath("killed")

        def count(batches):
            assert open("data.txt").read() == "text"
            for batch in batches:
                rows.add(batch.num_rows * step.value)
                yield batch
                if batch["id"][-1].as_py() == {ROWS - 1} and not os.path.exists(flag):
                    executor = open(f"/proc/{{os.getppid()}}/stat").read().rpartition(")")[2].split()[1]
                    assert open(f"/proc/{{executor}}/cmdline").read().split(chr(0))[1] == "executor"
                    open(flag, "w").close()
                    os.kill(int(executor), signal.SIGKILL)
                    time.sleep(60)

        df = spark.range({ROWS}, numPartitions=6).mapInArrow(count, "id long")
        print(df.count(), rows.value, os.path.exists(flag))
    """
    env = {name: cluster.env[name] for name in ("STATE_DIRECTORY", "SPARK_CONF_DIR")}
    options = ["--master", cluster.url, "--executor-memory", "512m", "--files", "data.txt"]
    assert output(sandbox.submit(PRELUDE, program, options=options, **env)) == [f"{ROWS} {2 * ROWS} True"]


# ---- the stock client ----


@pytest.mark.nightly(one_in=2)
def test_artifacts_reach_functions(anywhere, tmp_path):
    (tmp_path / "added.py").write_text("N = 7")
    (tmp_path / "empty").write_text("")
    (tmp_path / "a.tar.gz").write_bytes(tar(("d/x", b"packed"), ("link", "d/x")))
    anywhere.addArtifact(str(tmp_path / "added.py"), pyfile=True)
    assert call(anywhere, lambda: __import__("added").N) == "7"
    anywhere.addArtifact(str(tmp_path / "empty"), file=True)
    anywhere.addArtifacts(f"{tmp_path}/a.tar.gz#alias", f"{tmp_path}/a.tar.gz", archive=True)
    assert [call(anywhere, reader(name)) for name in ("empty", "alias/link", "a.tar.gz/d/x")] == [
        "",
        "packed",
        "packed",
    ]


def test_sessions_are_isolated(local, server):
    other = SparkSession.builder.remote(server.url).create()
    add(local, "pyfiles/mine.py", b"N = 1")
    assert call(local, lambda: __import__("mine").N) == "1"
    with pytest.raises(PythonException, match="No module named 'mine'"):
        call(other, lambda: __import__("mine").N)
    add(other, "pyfiles/mine.py", b"N = 2")
    assert call(other, lambda: __import__("mine").N) == "2"
    other.stop()
    assert call(local.cloneSession(), reader("mine.py")) == "N = 1"


@pytest.mark.nightly
def test_each_executor_has_one_copy_while_it_is_used(remote, cluster, cluster_server):
    data = os.urandom(5 << 19)
    sessions = [SparkSession.builder.remote(cluster_server.url).create() for _ in range(2)]

    def check(batches):
        with open("large", "rb") as file:
            assert file.read()[-8:] == tail
        yield from batches

    def run(session):
        session.conf.set("spark.pyspark.python", sys.executable)
        assert session.range(ROWS, numPartitions=4).mapInArrow(check, "id long").count() == ROWS

    tail = data[-8:]
    until("the copies of earlier tests to go", lambda: not copies(cluster))
    for session in sessions:
        add(session, "files/large", data)
        run(session)
    assert [path.read_bytes() == data for path in copies(cluster)] == [True, True]
    sessions[0].stop()
    kill(executors(cluster, "worker-1", "worker-2"))
    run(sessions[1])
    sessions[1].stop()
    until(lambda: f"the removal of {leftovers(cluster)}", lambda: not leftovers(cluster))


@pytest.mark.parametrize("name", ["archives/a.zip#..", "archives/a.zip#", "archives/a.zip#/a", "archives/a#../b"])
def test_invalid_aliases(local, name):
    with pytest.raises(Exception, match="INVALID_ARGUMENT"):
        add(local, name, b"")


def test_a_name_keeps_its_content(local):
    add(local, "files/a.py", b"1")
    add(local, "pyfiles/a.py", b"1")
    with pytest.raises(Exception, match="ARTIFACT_ALREADY_EXISTS"):
        add(local, "archives/b.zip#a.py", b"2")


@pytest.mark.parametrize("case", ["parent", "link", "garbage"])
def test_bad_archives(local, tmp_path, case):
    data = {"parent": tar(("../x", b"")), "link": tar(("out", str(tmp_path)), ("out/x", b"")), "garbage": b"garbage"}
    add(local, "archives/bad.tgz", data[case])
    with pytest.raises(PythonException, match=r"Cannot unpack the archive bad\.tgz"):
        call(local, lambda: 1)
    assert not list(tmp_path.iterdir())


@pytest.mark.nightly(one_in=2)
def test_a_packed_environment(anywhere, tmp_path):
    venv.create(tmp_path / "env", symlinks=True)
    (packages,) = tmp_path.glob("env/lib/*/site-packages")
    (packages / "outer.pth").write_text(sysconfig.get_path("purelib"))
    (packages / "packed.py").write_text("N = 9")
    anywhere.addArtifact(shutil.make_archive(str(tmp_path / "e"), "gztar", tmp_path / "env") + "#env", archive=True)
    shutil.rmtree(tmp_path / "env")
    assert call(anywhere, lambda: __import__("packed").N, "./env/bin/python") == "9"
    with pytest.raises(PySparkException, match="PYTHON_WORKER_NOT_STARTED"):
        call(anywhere, lambda: 1, "./env/bin/absent")
    add(anywhere, "archives/bad", b"garbage")
    with pytest.raises(PySparkException, match="Cannot unpack the archive bad"):
        call(anywhere, lambda: 1, "bad/bin/python")
