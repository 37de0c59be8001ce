"""Runs each workload in ten equal parts, and fails if its processes hold or cost more in the end than early on."""

import argparse
import functools
import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in ("support", "python")]

from applications import applications
from dashboards import dashboards
from statements import statements
from streams import streams
from usage import PARTS, growth, print_heading, print_row

CACHES_KIB = dict.fromkeys(("delta", "iceberg"), 32 << 10)  # the README lists them
WORKLOADS = {
    "connect": functools.partial(statements, executors=1, sessions=2000),
    "connect-cluster": functools.partial(statements, executors=2, sessions=600),
    "thrift": functools.partial(dashboards, transport="binary"),
    "thrift-http": functools.partial(dashboards, transport="http"),
    "delta": functools.partial(streams, table_format="delta"),
    "iceberg": functools.partial(streams, table_format="iceberg"),
    "applications": applications,
}


def run(name, share):
    """A workload yields {subject: Usage} before its first part and after each, while it is idle."""
    history = {}
    print_heading(name)
    for usages in WORKLOADS[name](share, PARTS):
        for subject, usage in usages.items():
            history.setdefault(subject, []).append(usage)
            print_row(subject, history[subject])
    problems = [
        f"{subject}: {problem}"
        for subject, usages in history.items()
        for problem in growth(usages, CACHES_KIB.get(name, 0), share >= 1)
    ]
    print(f"not ok {name}: {'; '.join(problems)}" if problems else f"ok {name}", flush=True)
    return not problems


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--percent", type=float, default=100, help="of the full length")
    parser.add_argument("names", nargs="*", metavar="workload", help=", ".join(WORKLOADS))
    args = parser.parse_args()
    if unknown := [name for name in args.names if name not in WORKLOADS]:
        parser.error(f"unknown workload: {', '.join(unknown)}")
    if args.percent <= 0:
        parser.error("--percent must be positive")
    results = [run(name, args.percent / 100) for name in args.names or WORKLOADS]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
