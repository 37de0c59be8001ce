#!/usr/bin/env python3
"""The PySpark programs of connectors/ print the same on two executors of sparkc as on Spark, with the same JARs.

usage: check_connectors.py [mongodb | cassandra | postgresql ...]
"""

import difflib
import sys

import databases
from connector_servers import PROGRAMS, SERVERS, submit
from processes import run_tests


def part(name):
    def case(scratch):
        def run(engine, master):
            server.reset()
            return submit(engine, master, server, scratch.directory, PROGRAMS / f"{name}_job.py", server.port)

        with databases.started(SERVERS[name]) as server:
            theirs = run("spark", "local[2]")
            assert theirs.returncode == 0, f"on Spark:\n{theirs.stdout}{theirs.stderr[-3000:]}"
            ours = run("sparkc", "local-cluster[2,1,1024]")
        lines = theirs.stdout.splitlines(True), ours.stdout.splitlines(True)
        difference = "".join(difflib.unified_diff(*lines, "Spark", "sparkc", n=0))
        assert not difference and ours.returncode == 0, f"\n{difference}{ours.stderr[-3000:]}"

    case.__name__ = name
    return case


if __name__ == "__main__":
    names = sys.argv[1:] or SERVERS
    sys.exit(run_tests(*map(part, names)) if set(names) <= set(SERVERS) else __doc__)
