"""Exceptions, crashes, hangs and cancellations of connectors. It runs only on sparkc, and asserts its own results."""

import itertools
import os
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from pyspark.errors import AnalysisException, IllegalArgumentException
from steps import finish, spark, step
from toys import calls, read, write

SECRETS = {"password": "hunter2", "uri": "db://ann:sesame@host/shop"}
ROWS = spark.range(0, 48000, 1, 4)
IS_CLUSTER = spark.sparkContext.master.startswith("local-cluster")
NAMES = (f"table{n}" for n in itertools.count())


def until(condition):
    deadline = time.monotonic() + float(os.environ.get("SC_TEST_WAIT", "60"))
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def total(name, source="shelf", **options):
    return tuple(read(name, source, **options).selectExpr("count(*)", "sum(id)").first())


def attempt(name, fault, source="shelf", rows=ROWS):
    write(rows, name, source=source, fault=fault, **SECRETS)
    assert total(name, source, fault=fault, **SECRETS) == (48000, sum(range(48000)))


def fails(action, *words, kind=Exception):
    try:
        action()
    except kind as error:
        assert all(word in str(error) for word in words), error
        assert "hunter2" not in str(error) and "sesame" not in str(error), error
    else:
        raise AssertionError("it has succeeded")


def files(name):
    return [file.name for file in Path(name).glob("*-*")]


def failure(fault, *words, source="shelf"):
    fails(lambda: attempt(next(NAMES), fault, source), *words)


def retried(fault, source="shelf"):
    attempt(name := next(NAMES), f"{fault},once", source)
    assert Path(name, "reached").exists() and not any("staged" in file for file in files(name)), files(name)


def aborted(fault):
    """Of 64 partitions several share a task. Only one that commits while its job fails can be left."""
    name = next(NAMES)
    fails(lambda: attempt(name, fault, rows=spark.range(0, 48000, 1, 64)), "planned at")
    assert "aborted" in calls(name) and len(files(name)) <= (0 if fault.startswith("commit") else 8), files(name)
    assert total(name) == (0, None)


def cancelled(point, source="shelf"):
    name = next(NAMES)
    with ThreadPoolExecutor(1) as thread:
        running = thread.submit(attempt, name, f"{point},hang", source)
        until(Path(name, "reached").exists)
        spark.interruptAll()
        fails(running.result, "CANCEL")
    until(lambda: Path(name, "log").exists() and "interrupted" in Path(name, "log").read_text())
    if source == "shelf" and point.startswith(("write", "commit")):
        until(lambda: "aborted" in Path(name, "log").read_text().splitlines())


def outlives_its_jvm():
    write(ROWS, name := next(NAMES))
    frame = read(name, fault="plan,halt,once")
    fails(frame.count, "JAVA_WORKER_EXITED", "status 9")
    assert frame.count() == 48000


for point in "schema", "plan", "read 47000", "write 47000", "commit":
    step(f"throw at {point}", lambda p=point: failure(f"{p},throw", "CONNECTOR_ERROR", f"planned at {p}", "Shelf"))
step("throw in v1", lambda: failure("write 9,throw", "planned at write 9", source="toy"))
step("argument", lambda: fails(spark.read.format("shelf").options(**SECRETS).load, kind=IllegalArgumentException))
step("planner", lambda: fails(lambda: read("x", "hudi"), "extends Spark's planner", kind=AnalysisException))
step("driver", lambda: fails(lambda: spark.read.jdbc("jdbc:none://ann:sesame@h", "t"), "No suitable driver", "--jars"))
for point in "write 47999", "commit":
    step(f"abort at {point}", lambda p=point: aborted(f"{p},throw"))
for point in "plan", "read 47000", "write 47000", "commit":
    step(f"cancel at {point}", lambda p=point: cancelled(p))
step("cancel in v1", lambda: cancelled("write 9", "toy"))
spark.conf.set("spark.sparkc.connector.timeout", "8s")
step("hang at plan", lambda: failure("plan,hang", "no progress", "planInputPartitions"))
if IS_CLUSTER:
    step("hang is retried", lambda: retried("read 47000,hang"))
else:
    step("hang at read", lambda: failure("read 47000,hang", "no progress", "Place.pass"))
spark.conf.unset("spark.sparkc.connector.timeout")
step("halt at plan", outlives_its_jvm)
for point, kind in itertools.product(("read 47000", "write 47000"), ("throw", "halt", "kill") if IS_CLUSTER else ()):
    step(f"{kind} at {point} is retried", lambda fault=f"{point},{kind}": retried(fault))
if IS_CLUSTER:
    step("throw in v1 is retried", lambda: retried("write 47000,throw", "toy"))
finish()
