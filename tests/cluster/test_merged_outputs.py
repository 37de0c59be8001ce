#!/usr/bin/env python3
"""Shuffles of many small segments, whose map outputs the workers merge: the same rows in the same order, in far fewer
reads, also when they are encrypted, divided for skew, lost, or handed over."""

import json
import re
import subprocess
import sys
from pathlib import Path
from urllib.request import urlopen

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, until
from processes import run_tests

WORKERS = 3
MAPS = 150
FIRST_MERGED = 1 << 31  # the attempt in the name of its file
ROWS = 1_100_000
FACTS = f"(SELECT id, int(id % 997) k, if(id % 7 = 0, NULL, string(id)) s FROM range(0, {ROWS}, 1, {MAPS}))"
SETTINGS = {
    "spark.shuffle.readHostLocalDisk": "false",
    "spark.sql.files.maxPartitionBytes": "1k",
    "spark.sql.shuffle.partitions": 100,
    "spark.sql.autoBroadcastJoinThreshold": -1,
    "spark.sql.adaptive.advisoryPartitionSizeInBytes": "50k",
}
# Ties of a sort keep the order of the maps, which the hash of each row with its successor reveals.
ORDERED = (
    "SELECT count(*), sum(hash(id, s, n)) FROM "
    f"(SELECT id, s, lead(id) OVER (PARTITION BY k ORDER BY k) n FROM {FACTS});"
)
SKEWED = (
    "SELECT count(*), sum(hash(f.id, s, r.id)) "
    f"FROM {FACTS} f JOIN range({ROWS}) r ON if(f.id % 4 > 0, 0, f.id) = r.id;"
)


def read(daemon, path):
    with urlopen(daemon.web.rstrip("/") + path, timeout=WAIT_S) as page:
        return page.read().decode()


class Cluster:
    def __init__(self, scratch, conf=None):
        self.scratch, self.master = scratch, scratch.daemon("master")
        options = ("--cores", "1", "--memory", "1g", self.master.address)
        self.workers = [
            scratch.daemon("worker", "--work-dir", f"worker-{i}", *options, conf=conf) for i in range(WORKERS)
        ]
        until("the workers", lambda: json.loads(read(self.master, "/json"))["aliveworkers"] == WORKERS)

    def blocks_served(self):
        metrics = "".join(read(worker, "/metrics") for worker in self.workers)
        return sum(map(float, re.findall(r"^sparkc_shuffle_served_blocks_total (\S+)", metrics, re.MULTILINE)))

    def run(self, statements, **settings):
        conf = [f"--conf={key}={value}" for key, value in (SETTINGS | settings).items()]
        command = ("sql", "-S", "--master", self.master.address, "--executor-memory", "512m", *conf, "-e", statements)
        driver = self.scratch.start(*command, stdout=subprocess.PIPE, text=True)
        answer = driver.communicate(timeout=WAIT_S)[0]
        assert driver.returncode == 0
        return answer


def merging_changes_nothing_but_the_number_of_reads(scratch):
    cluster = Cluster(scratch)
    expected = cluster.run(ORDERED + SKEWED, **{"spark.sparkc.shuffle.mergeThreshold": 0})
    assert [line.split()[0] for line in expected.splitlines()] == [str(ROWS)] * 2
    unmerged = cluster.blocks_served()
    assert cluster.run(ORDERED + SKEWED) == expected
    assert cluster.blocks_served() - unmerged < unmerged / 5
    tight = {"spark.io.encryption.enabled": "true", "spark.reducer.maxSizeInFlight": "20k"}
    assert cluster.run(ORDERED + SKEWED, **tight) == expected


def read_after(cluster, action, rows=FACTS, **settings):
    """The first reducer runs `action` with a worker that has a merged output in $w, and this returns its number."""
    directory = cluster.scratch.directory
    (directory / "act.sh").write_text(
        f"cd {directory}; mkdir first 2>/dev/null && w=$(ls worker-*/*/app-*/*/*-{FIRST_MERGED // 10}?.data) && "
        f"w=${{w%%/*}} && echo $w >first/worker && {action}; exec cat\n"
    )
    numbered = f"SELECT id, row_number() OVER (PARTITION BY k ORDER BY id) n FROM {rows}"
    passed = f"SELECT TRANSFORM(id, n) USING 'sh {directory}/act.sh' AS (id BIGINT, n INT) FROM ({numbered})"
    answer = cluster.run(f"SELECT count(*), count_if(n = id DIV 997 + 1) FROM ({passed})", **settings)
    assert answer.split() == [str(ROWS)] * 2
    return int((directory / "first/worker").read_text().removeprefix("worker-"))


def a_merged_output_that_is_lost_is_computed_again(scratch):
    read_after(Cluster(scratch), "rm $w/*/app-*/*/*")


def a_decommissioned_worker_hands_over_its_merged_outputs(scratch):
    """Each map notes its run, and none is repeated."""
    conf = {"spark.decommission.enabled": "true"}
    cluster = Cluster(scratch, conf)
    for i, worker in enumerate(cluster.workers):
        (scratch.directory / f"worker-{i}.pid").write_text(str(worker.process.pid))
    (scratch.directory / "map.sh").write_text(f"echo >>{scratch.directory}/maps; exec cat\n")
    noted = f"(SELECT TRANSFORM(id, k) USING 'sh {scratch.directory}/map.sh' AS (id BIGINT, k INT) FROM {FACTS})"
    stopped = read_after(cluster, "kill $(cat $w.pid)", noted, **conf)
    assert cluster.workers[stopped].process.wait(WAIT_S) == 0
    assert len((scratch.directory / "maps").read_text()) == MAPS


if __name__ == "__main__":
    sys.exit(
        run_tests(
            merging_changes_nothing_but_the_number_of_reads,
            a_merged_output_that_is_lost_is_computed_again,
            a_decommissioned_worker_hands_over_its_merged_outputs,
        )
    )
