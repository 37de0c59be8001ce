"""One master and one worker, and applications that succeed, fail, are killed, or have their driver on the worker."""

import contextlib
import itertools
import tempfile
from pathlib import Path

from deployment import WAIT, Cluster, Session, executors_of, page
from harness import until
from processes import Scratch
from usage import COMPARED, measure

APPLICATIONS = 2000
RETAINED = 200  # the default, which the first part of a full run reaches
SMALL = ("--executor-memory", "256m", "--executor-cores", "1")


def shuffle(n):
    """(statement, answer)"""
    return f"SELECT sum(c) FROM (SELECT id % 100, count(*) c FROM range(0, {n + 1000}, 1, 4) GROUP BY 1);", str(
        n + 1000
    )


def succeeds(cluster, n):
    statement, answer = shuffle(n)
    result = cluster.scratch.run("sql", "-S", "--master", cluster.url, *SMALL, "--name", f"job {n}", "-e", statement)
    assert (result.returncode, result.stdout.strip()) == (0, answer), result


def fails(cluster, n):
    statement = f"SELECT id % 9, sum({n} / (id - 700)) FROM range(0, 999, 1, 4) GROUP BY 1"
    result = cluster.scratch.run("sql", "-S", "--master", cluster.url, *SMALL, "-e", statement)
    assert result.returncode and "DIVIDE_BY_ZERO" in result.stderr, result


def is_killed(cluster, n):
    """While its executors hold a cache."""
    statement, answer = shuffle(n)
    session = Session(cluster.scratch, "--master", cluster.url, *SMALL)
    with session.process:
        found = session.ask(f"CACHE TABLE t AS SELECT * FROM range(0, 9999, 1, 4); {statement}")
        session.process.kill()
    assert found == answer, session.log()


def runs_on_the_worker(cluster, n):
    statement, answer = shuffle(n)
    check = f"SELECT assert_true(({statement.rstrip(';')}) = {answer});"
    result = cluster.deploy(*WAIT, cluster.write("job.sql", check))
    assert result.returncode == 0, result


KINDS = [succeeds, fails, succeeds, is_killed, succeeds, succeeds, runs_on_the_worker, succeeds, fails, succeeds]


def applications(share, parts):
    per_part = max(len(KINDS), round(APPLICATIONS * share / parts))
    with (
        tempfile.TemporaryDirectory(prefix="sc-longevity-") as path,
        contextlib.closing(Scratch(Path(path))) as scratch,
    ):
        local = scratch.directory / "local"
        local.mkdir()
        conf = {
            "spark.local.dir": local,
            "spark.deploy.retainedDrivers": min(RETAINED, per_part // len(KINDS)),
            "spark.worker.cleanup.interval": "1s",
            "spark.worker.cleanup.appDataTtl": "1s",
        }
        cluster = Cluster(scratch, conf=conf)
        (worker,) = cluster.workers

        def remains():
            directories = [*cluster.work.glob("app-*"), *cluster.work.glob("driver-*")]
            return page(cluster.master)["activeapps"] + executors_of(worker) + directories

        def usage(part):
            if part in COMPARED:
                until(lambda: f"the removal of {remains()}", lambda: not remains(), 0.2)
            return {
                "master": measure(cluster.master.process, part, part * per_part),
                "worker": measure(worker.process, part, part * per_part, [cluster.work, local]),
            }

        yield usage(0)
        for n, kind in zip(range(1, parts * per_part + 1), itertools.cycle(KINDS)):
            kind(cluster, n)
            if n % per_part == 0:
                yield usage(n // per_part)
