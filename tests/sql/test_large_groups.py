#!/usr/bin/env python3
"""Groups whose values are more than memory holds, in one process and across a shuffle."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment

LOCAL = ("--master", "local[4]", "--driver-memory", "16m")
CLUSTER = ("--master", "local-cluster[2,1,64]", "--executor-memory", "64m")
DISC = "percentile_disc(0.25) WITHIN GROUP (ORDER BY x DESC)"


def shuffled(n):
    """Each x from 0 to n - 1 once."""
    return f"(SELECT id, id * 1000003 % {n} x FROM range(0, {n}, 1, 4))"


CASES = {
    "few_values": (LOCAL, "SELECT median(id % 100) FROM range(7000000)", "49.5"),
    "distinct_values": (LOCAL, f"SELECT median(x) FROM {shuffled(7000001)}", "3500000.0"),
    "sketches": (
        LOCAL,
        "SELECT bround(approx_percentile(x, 0.5) / 1e5), bround(approx_percentile(-x, 0.5) / 1e5), "
        f"bround(approx_percentile(id, 0.2) / 1e5) FROM {shuffled(7000001)}",
        "35.0\t-35.0\t14.0",
    ),
    "groups_that_spill_too": (
        LOCAL,
        "SELECT count(*), max(m) FROM (SELECT median(x) m, count(*) n "
        f"FROM {shuffled(900000)} GROUP BY greatest(x, 599999)) WHERE n > 1 OR m < 0",
        "1\t299999.5",
    ),
    "states_cross_a_shuffle": (
        CLUSTER,
        f"SELECT x % 2, count(*), min_by(x, id), median(x), {DISC}, percentile(x DIV 8, array(0, 1)), "
        f"size(collect_list(IF(x < 9, x, NULL))) FROM {shuffled(800000)} "
        "WHERE x > 1 OR id = 0 GROUP BY 1 HAVING min(x) = 0",
        "0\t400000\t0\t399999.0\t600000.0\t[0.0,99999.0]\t5",
    ),
}

failures = 0
with tempfile.TemporaryDirectory() as directory:
    for name, (options, query, want) in CASES.items():
        command = [SPARKC, "sql", "-S", *options, "-e", query]
        done = subprocess.run(
            command, capture_output=True, text=True, timeout=WAIT_S, env=environment(directory), cwd=directory
        )
        ok = done.stdout == want + "\n"
        failures += not ok
        print(f"ok {name}" if ok else f"not ok {name}: {done.stdout!r} {done.stderr!r}", flush=True)
sys.exit(failures != 0)
