"""A sample of `make bench-width`, judged by rows: on 16 executors no task has over a fifth of its stage's."""

import sys

from server import ROOT, SPARKC

sys.path.insert(0, str(ROOT / "tests/bench"))
import bench_width

NAMES = [
    "sort-underestimated",
    "sort-after-join",
    "sort-cache",
    "sort-row-ids",
    "window-global-ranks",
    "window-global-total",
    "rebalance-skew",
    "join-skew-smaller-side",
    "join-between-full",
    "delta-identity",
]


def test_no_task_has_a_large_share_of_the_rows():
    shares = {job["name"]: job.get("rows", job) for job in bench_width.measure(SPARKC, "cluster", NAMES, 200_000)}
    assert list(shares) == NAMES
    assert {name: share for name, share in shares.items() if not (isinstance(share, float) and share <= 0.2)} == {}
