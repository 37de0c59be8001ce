#!/usr/bin/env python3
"""Brings about each cause of a slow stage, and checks that EXPLAIN ANALYZE names it and no other."""

import contextlib
import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
from deployment import Cluster
from processes import Skip, run_tests

CONTENTION = "CPU contention"
# A stage below 100 ms gets no diagnosis, so each query here takes several times that on a fast machine.
HASH = "sha2(repeat(CAST(id AS STRING), 200), 512)"
IDS = "SELECT CAST(value AS INT) AS id FROM text.`ids`"
TASK_FOR_EACH_FILE = "--conf", "spark.sql.files.maxPartitionBytes=300k"


def write_ids(scratch, n):
    (scratch.directory / "ids").mkdir()
    for f in range(8):
        (scratch.directory / f"ids/{f}.txt").write_text("".join(f"{i}\n" for i in range(f, n, 8)))


def causes(scratch, query, *options, **how):
    """Returns {cause: its sentences} and the report on the stages."""
    done = scratch.run("sql", "-S", *options, "-e", f"EXPLAIN ANALYZE {query}", **how)
    assert done.returncode == 0 and "Computed for" in done.stdout, done
    return dict(re.findall(r"Likely cause: (.*?)\. (.*)", done.stdout)), done.stdout.partition("== Stages ==")[2]


def expect(result, cause, pattern):
    """On a busy machine any other stage of the query may really wait for a CPU."""
    found, report = result
    assert set(found) - {CONTENTION} == {cause} - {CONTENTION}, report
    assert re.search(pattern, found.get(cause, "")), report


def on_two_workers(scratch):
    cluster = Cluster(scratch, workers=0)
    for _ in range(2):
        cluster.add_worker(cores=1)
    return "--master", cluster.url, "--executor-memory", "512m", *TASK_FOR_EACH_FILE


def a_balanced_query_has_no_cause_of_its_own(scratch):
    write_ids(scratch, 300000)
    found, report = causes(scratch, f"SELECT max({HASH}) FROM ({IDS})", *on_two_workers(scratch))
    assert set(found) <= {CONTENTION}, report


def skew(scratch):
    write_ids(scratch, 300000)
    rows = f"SELECT id, IF(id % 10 < 9, NULL, id) AS k FROM ({IDS})"
    rows = f"SELECT /*+ REPARTITION(8, k) */ * FROM ({rows})"
    query = f"SELECT max(h) FROM (SELECT {HASH} || spark_partition_id() AS h FROM ({rows}))"
    options = *on_two_workers(scratch), "--conf", "spark.sql.shuffle.partitions=8"
    # 2 is Spark's partition of NULL: 42 % 8
    expect(causes(scratch, query, *options), "skew", r"Partition 2 has 9\d % of the rows.*salt")


def skew_in_bytes(scratch):
    """The short rows cost next to nothing: there is no skew if a busy machine makes their task take half as long."""
    write_ids(scratch, 300000)
    long_text = "array_join(transform(sequence(1, 3000), i -> md5(id || i)), '')"
    rows = f"SELECT id % 40 AS k, IF(id % 40 = 0, {long_text}, '') AS id FROM ({IDS}) WHERE id < 8000"
    rows = f"SELECT /*+ REPARTITION(8, k) */ * FROM ({rows})"
    query = f"SELECT max(h) FROM (SELECT sha2(repeat(id, 30), 512) || spark_partition_id() AS h FROM ({rows}))"
    expect(causes(scratch, query, *on_two_workers(scratch)), "skew", r"Partition \d has \d+ % of the bytes")


def spill(scratch):
    query = "SELECT sum(n * n) FROM (SELECT count(*) AS n FROM range(3000000) GROUP BY xxhash64(id))"
    options = "--master", "local[1]", "--driver-memory", "48m"
    expect(causes(scratch, query, *options), "spill", r"spilled [\d.]+ MiB.*spark.driver.memory")


def small_files(scratch):
    (scratch.directory / "small").mkdir()
    for f in range(500):
        (scratch.directory / f"small/{f}.txt").write_text(f"{f:012}\n" * 300)
    query = f"SELECT max({HASH}) FROM (SELECT value AS id FROM text.`small`)"
    expect(causes(scratch, query, "--master", "local[2]"), "small files", "opened 500 files")


def too_few_partitions(scratch):
    (scratch.directory / "one.txt").write_text("".join(f"{i}\n" for i in range(200000)))
    subprocess.run(["gzip", "-1", scratch.directory / "one.txt"], check=True)
    query = f"SELECT max({HASH}) FROM (SELECT value AS id FROM text.`one.txt.gz`)"
    expect(causes(scratch, query, *on_two_workers(scratch)), "too few partitions", "1 task for 2 slots")
    expect(causes(scratch, query, "--master", "local[4]"), "too few partitions", "of 4 slots busy")


def cpu_contention(scratch):
    pinned = ["taskset", "-c", str(min(os.sched_getaffinity(0)))]
    with contextlib.ExitStack() as stack:
        for _ in range(3):
            stack.callback(stack.enter_context(subprocess.Popen([*pinned, "sha1sum", "/dev/zero"])).kill)
        query = f"SELECT max({HASH}) FROM range(100000)"
        expect(causes(scratch, query, "--master", "local[1]", wrapper=pinned), CONTENTION, r"Tasks on \S+ spent")


@contextlib.contextmanager
def throttled_reads(path, bytes_per_s):
    """Yields a wrapper that runs a command in a new cgroup, whose reads from this file's disk are limited."""
    number = path.stat().st_dev
    device = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
    version_1 = Path("/sys/fs/cgroup/blkio")
    group = (version_1 if version_1.is_dir() else version_1.parent) / f"sparkc-test-{os.getpid()}"
    for stale in group.parent.glob("sparkc-test-*"):  # of runs that were killed
        if not Path("/proc", stale.name.rpartition("-")[2]).exists():
            with contextlib.suppress(OSError):
                stale.rmdir()
    with contextlib.ExitStack() as stack:
        try:
            disk = ((device.parent if (device / "partition").exists() else device) / "dev").read_text().strip()
            group.mkdir()
            stack.callback(group.rmdir)
            if version_1.is_dir():
                (group / "blkio.throttle.read_bps_device").write_text(f"{disk} {bytes_per_s}")
            else:
                (group / "io.max").write_text(f"{disk} rbps={bytes_per_s}")
        except OSError as error:
            raise Skip(f"cannot limit the disk: {error}") from error
        yield ["sh", "-c", f'echo $$ > {group}/cgroup.procs && exec "$@"', "sh"]


def slow_disk(scratch):
    path = scratch.directory / "cold.txt"
    with path.open("w") as file:
        file.write(("x" * 99 + "\n") * 40000)
        file.flush()
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    with throttled_reads(path, 4 << 20) as wrapper:
        result = causes(scratch, "SELECT max(value) FROM text.`cold.txt`", "--master", "local[1]", wrapper=wrapper)
    expect(result, "slow disk", r"Tasks on \S+ spent \d+ % .* waiting for the disk")


def shuffle_over_a_slow_link(scratch):
    """In a network namespace. Each worker has a file system of its own, so that blocks cannot be read directly."""
    shaping = "tc qdisc add dev lo root tbf rate 8mbit burst 128k latency 500ms"
    if subprocess.run(f"ip link set lo mtu 9000 up && {shaping}", shell=True, check=False).returncode:
        raise Skip("cannot limit the network")
    cluster = Cluster(scratch, workers=0)
    cluster.work.mkdir(exist_ok=True)
    private = ["unshare", "--mount", "sh", "-c", f'mount -t tmpfs none {cluster.work} && exec "$@"', "sh"]
    for _ in range(2):
        cluster.add_worker(cores=1, wrapper=private, env={"SPARK_LOCAL_DIRS": str(cluster.work)})
    write_ids(scratch, 300000)
    query = f"SELECT max(h) FROM (SELECT /*+ REPARTITION(4, h) */ xxhash64(id) AS h FROM ({IDS}))"
    result = causes(scratch, query, "--master", cluster.url, "--executor-memory", "512m", *TASK_FOR_EACH_FILE)
    expect(result, "slow link", r"Tasks on \S+ spent \d+ % .* waiting for the network")


def main():
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if "--isolated" in sys.argv:
        return run_tests(shuffle_over_a_slow_link)
    tests = skew, skew_in_bytes, spill, small_files, too_few_partitions, cpu_contention, slow_disk
    failed = run_tests(a_balanced_query_has_no_cause_of_its_own, *tests)
    isolate = ["unshare", "--user", "--map-root-user", "--net"]
    if subprocess.run([*isolate, "true"], check=False).returncode:
        print("skip shuffle over a slow link: namespaces are not allowed")
        return failed
    return failed | subprocess.run([*isolate, sys.executable, __file__, "--isolated"], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
