#!/usr/bin/env python3
"""Shuffles of many small segments, whose map outputs the workers merge: the same rows in the same order, in far fewer
reads, also when they are encrypted, divided for skew, or lost."""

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
    def __init__(self, scratch):
        self.scratch, self.master = scratch, scratch.daemon("master")
        options = ("--cores", "1", "--memory", "1g", self.master.address)
        self.workers = [scratch.daemon("worker", "--work-dir", f"worker-{i}", *options) for i in range(WORKERS)]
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


def a_merged_output_that_is_lost_is_computed_again(scratch):
    """The first reducer deletes one worker's files, after noting that a merged one is among them."""
    script = scratch.directory / "lose.sh"
    script.write_text(
        f"cd {scratch.directory}; mkdir lost 2>/dev/null && ls worker-0/*/app-*/*/ >lost/files && "
        "rm worker-0/*/app-*/*/*; exec cat\n"
    )
    numbered = f"SELECT id, row_number() OVER (PARTITION BY k ORDER BY id) n FROM {FACTS}"
    passed = f"SELECT TRANSFORM(id, n) USING 'sh {script}' AS (id BIGINT, n INT) FROM ({numbered})"
    answer = Cluster(scratch).run(f"SELECT count(*), count_if(n = id DIV 997 + 1) FROM ({passed})")
    assert answer.split() == [str(ROWS)] * 2
    assert f"-{1 << 31}"[:-1] in (scratch.directory / "lost/files").read_text()


if __name__ == "__main__":
    sys.exit(run_tests(merging_changes_nothing_but_the_number_of_reads, a_merged_output_that_is_lost_is_computed_again))
