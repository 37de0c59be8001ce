"""A saved RDD appears whole or not at all: with retried tasks, failed jobs and commits, and killed drivers."""

import contextlib
import os
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from programs import SESSION, Sandbox, output
from stores import Store, azure, gcs, hierarchical_azure, read, s3
from support.harness import WAIT_S, until
from support.store_programs import HELPERS
from test_hook import installed

SAVED = {"out/_SUCCESS": b"", **{f"out/part-0000{i}": b"%d\n" % i for i in range(3)}}
PRELUDE = f"""{SESSION}{HELPERS}
import os, time
sc, here, root = spark.sparkContext, os.getcwd(), spark.conf.get("spark.test.root")
numbers, out = sc.range(3, numSlices=3), root + "/out"

def gate(x):
    if x == 2:
        open(here + "/started", "w").close()
        while not os.path.exists(here + "/go"):
            time.sleep(0.02)
    return x

print("ready", flush=True)
"""

Make = Callable[[Any], Store]


def disk(directory: Any) -> Store:
    (directory / "disk").mkdir()
    return Store(directory, None, str(directory / "disk"), {})


def contents(store: Store) -> dict[str, bytes | None]:
    """With empty directories and open uploads."""
    if store.mock:
        return {**store.mock.objects, **dict.fromkeys(getattr(store.mock, "uploads", ()))}
    leaves = (p for p in (store.directory / "disk").rglob("*") if not any(p.glob("*")))
    return {str(p.relative_to(store.url)): p.read_bytes() if p.is_file() else None for p in leaves}


def options(store: Store, master: str = "local[1]") -> list[str]:
    settings = [f"spark.test.root={store.url}", *(f"spark.hadoop.{k}={v}" for k, v in store.conf.items())]
    return ["--master", master, *(word for setting in settings for word in ("--conf", setting))]


def await_end(sandbox: Sandbox) -> None:
    until(lambda: f"the end of {sandbox.processes()}", lambda: not sandbox.processes())


def completes(request: Any, name: str) -> bool:
    return request.command == "POST" and f"{name}?uploadId" in request.path


@pytest.mark.parametrize("make", [disk, s3, azure, hierarchical_azure, gcs])
@pytest.mark.nightly(one_in=4)
def test_a_failed_job_leaves_nothing_and_a_save_only_its_files(sandbox: Sandbox, make: Make) -> None:
    store = make(sandbox.directory)
    program = """
        for path in (root + "/failed", out):
            fails(lambda: numbers.map(lambda x: 1 / (2 - x)).saveAsTextFile(path), "ZeroDivisionError")
        numbers.saveAsTextFile(out)
        for path in (out, out + "/part-00000"):
            fails(lambda: numbers.saveAsTextFile(path), "[PATH_ALREADY_EXISTS] Output directory ", path + " already")
    """
    output(sandbox.submit(PRELUDE, program, options=options(store)))
    assert contents(store) == SAVED | ({"out": b""} if make is hierarchical_azure else {})


@pytest.mark.parametrize("make", [disk, s3])
@pytest.mark.nightly
def test_subdirectories_are_read_on_request(sandbox: Sandbox, make: Make) -> None:
    program = """
        for path in ("a", "b/c [1]/d", "b/_hidden"):
            numbers.coalesce(1).saveAsTextFile(f"{out}/{path}")
        key = "mapreduce.input.fileinputformat.input.dir.recursive"
        fails(sc.textFile(out).collect, "Not a file", key)
        for name, value, n in ("mapred.input.dir.recursive", "true", 2), (key, "false", 0), (key, "TRUE", 2):
            sc._jsc.hadoopConfiguration().set(name, value)
            assert sc.wholeTextFiles(out).count() == sc.binaryFiles(out).count() == n
        assert sc.textFile(out).collect() == ["0", "1", "2"] * 2 and sc.textFile(out + "/[b]").count() == 3
    """
    output(sandbox.submit(PRELUDE, program, options=options(make(sandbox.directory))))


@pytest.mark.parametrize("make", [disk, s3])
@pytest.mark.nightly
def test_codecs_checkpoints_and_no_partitions(sandbox: Sandbox, make: Make) -> None:
    store = make(sandbox.directory)
    program = """
        sc.emptyRDD().saveAsTextFile(root + "/empty/")
        numbers.coalesce(1).saveAsTextFile(root + "/é z", "org.apache.hadoop.io.compress.GzipCodec")
        assert sc.textFile(root + "/é z").collect() == ["0", "1", "2"]
        sc.setCheckpointDir(root + "/checkpoints")
        numbers.checkpoint()
        assert numbers.sum() == numbers.sum() == 3 and numbers.isCheckpointed()
    """
    output(sandbox.submit(PRELUDE, program, options=options(store)))
    names = {name for name in contents(store) if not name.startswith("checkpoints/")}
    assert names == {"empty/_SUCCESS", "é z/_SUCCESS", "é z/part-00000.gz"}


@pytest.mark.parametrize("make", [disk, s3])
@pytest.mark.nightly
def test_retried_tasks_on_a_cluster(sandbox: Sandbox, cluster: Any, make: Make) -> None:
    """A first attempt writes enough to open an upload, and dies."""
    store = make(sandbox.directory)
    program = """
        def flaky(x):
            if x and not os.path.exists(f"{here}/tried-{x}"):
                open(f"{here}/tried-{x}", "w").close()
                yield from ["x" * 1000] * 20_000
                os._exit(1)
            yield x

        numbers.flatMap(flaky).saveAsTextFile(out)
    """
    flags = [*options(store, cluster.url), "--executor-memory", "512m"]
    output(sandbox.submit(PRELUDE, program, options=flags, STATE_DIRECTORY=str(cluster.folder)))
    assert len(list(sandbox.directory.glob("tried-*"))) == 2
    assert contents(store) == SAVED


@pytest.mark.parametrize("make", [disk, s3])
@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGINT])
@pytest.mark.nightly(one_in=4)
def test_a_driver_that_ends_during_the_job_leaves_nothing(sandbox: Sandbox, make: Make, number: int) -> None:
    store = make(sandbox.directory)
    program = """
        import signal
        signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job inherits SIG_IGN
        numbers.map(gate).saveAsTextFile(out)
    """
    with sandbox.started(PRELUDE, program, options=options(store)) as app:
        until("the last task", (sandbox.directory / "started").exists)
        assert contents(store)
        os.killpg(app.pid, number)
        await_end(sandbox)
    assert not contents(store)


@contextlib.contextmanager
def halfway(sandbox: Sandbox, store: Store) -> Iterator[subprocess.Popen[str]]:
    """Yields the driver while a commit lacks its last file. The request for that one then has to be repeated."""
    reached, released = threading.Event(), threading.Event()

    def hold(request: Any) -> tuple[int, str] | None:
        if released.is_set() or not completes(request, "part-00002"):
            return None
        reached.set()
        released.wait(WAIT_S)
        return 503, ""

    store.mock.server.interfere = hold
    with sandbox.started(PRELUDE, "numbers.saveAsTextFile(out)", options=options(store)) as app:
        until("half a commit", lambda: reached.is_set() and "out/part-00000" in store.mock.objects)
        yield app
    released.set()
    await_end(sandbox)


@pytest.mark.nightly
def test_a_commit_outlives_the_driver(sandbox: Sandbox) -> None:
    store = s3(sandbox.directory)
    with halfway(sandbox, store) as app:
        os.killpg(app.pid, signal.SIGKILL)
    assert contents(store) == SAVED


@pytest.mark.nightly
def test_the_journal_completes_a_killed_commit(sandbox: Sandbox) -> None:
    store = s3(sandbox.directory)
    with halfway(sandbox, store) as app:
        [committer] = (pid for pid, words in sandbox.processes().items() if "storage" in words)
        os.kill(committer, signal.SIGKILL)
        assert "STORAGE_REQUEST_FAILED" in app.communicate(timeout=WAIT_S)[1]
    assert "out/_SUCCESS" not in contents(store)
    store.refuses(read("out"), "INCOMPLETE_COMMIT")
    assert store.sql(f"REFRESH '@/out'; {read('out')}") == ["0", "1", "2"]
    assert {name: data for name, data in contents(store).items() if "_sparkc-commit-" not in name} == SAVED


@pytest.mark.nightly
def test_a_failed_commit_is_rolled_back(sandbox: Sandbox) -> None:
    store = s3(sandbox.directory)
    store.mock.refuse = lambda r: completes(r, "a/part-00002") or (r.command == "PUT" and "b/_SUCCESS" in r.path)
    program = """
        for name in "ab":
            fails(lambda: numbers.saveAsTextFile(f"{root}/{name}"), "[STORAGE_ACCESS_DENIED]")
    """
    output(sandbox.submit(PRELUDE, program, options=options(store)))
    assert not contents(store)


@pytest.mark.nightly
def test_a_journal_that_cannot_be_deleted_stops_no_reader(sandbox: Sandbox) -> None:
    store = s3(sandbox.directory)
    store.mock.refuse = lambda request: request.command == "DELETE" and request.path.endswith("/commit")
    done = sandbox.submit(PRELUDE, "numbers.saveAsTextFile(out)", options=options(store))
    assert output(done) and "could not be deleted" in done.stderr
    assert store.sql(read("out")) == ["0", "1", "2"]


@pytest.mark.nightly
def test_the_second_of_two_saves_fails(sandbox: Sandbox) -> None:
    store = s3(sandbox.directory)
    program = 'fails(lambda: numbers.map(gate).map(hex).saveAsTextFile(out), f"Output directory {out} already exists")'
    with sandbox.started(PRELUDE, program, options=options(store)) as app:
        until("the last task", (sandbox.directory / "started").exists)
        with store.mock.lock:
            store.mock.objects.update(SAVED)
        (sandbox.directory / "go").touch()
        assert app.wait(WAIT_S) == 0, app.stderr.read()
    assert contents(store) == SAVED


def test_many_files_and_invalid_requests(sandbox: Sandbox) -> None:
    program = """
        import os
        from pathlib import Path
        from sparkc.base.binary import find_binary
        from sparkc_shared.storage import FILES_PER_REQUEST, Output

        def save(path, staged, results):
            with Output(find_binary()) as output:
                staging = output.begin(os.path.abspath(path), "5s")
                for name in staged:
                    Path(staging, name).write_text(name)
                output.commit([result.encode() for result in results], "false")

        names = [str(i) for i in range(FILES_PER_REQUEST + 1)]
        save("many", names, names)
        fails(lambda: save("many", [], []), "PATH_ALREADY_EXISTS")
        assert [path.read_text() for path in sorted(Path("many").iterdir())] == names
        for result in ("", "..", "../a", "owner", "a 00"):
            fails(lambda: save("bad", ["a"], [result]), "not a staged file")
        fails(lambda: save("bad", ["a"], ["a", "b"]), "staged files were removed")
        fails(lambda: save("bad", ["a"], ["a", "a"]), "PATH_NOT_FOUND")
        assert not os.path.exists("bad")
        with Output(find_binary()) as output:
            fails(lambda: output.commit([], "true"), "begun no write")
    """
    output(sandbox.run(sandbox.python, sandbox.write("app.py", HELPERS, program), **installed(sandbox)))
