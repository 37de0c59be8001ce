#!/usr/bin/env python3
"""The PySpark programs of connectors/ print the same on two executors of sparkc as on Spark, with the same JARs.

usage: check_connectors.py [interfaces | faults | mongodb | cassandra | postgresql | CASE ...]
"""

import sys

import databases
from connector_cases import FAULTS, INTERFACES, TWO_EXECUTORS, assert_same
from connector_servers import PROGRAMS, SERVERS, submit
from processes import run_tests


def part(name):
    def case(scratch):
        def run(engine, master):
            server.reset()
            return submit(engine, master, server, scratch.directory, PROGRAMS / f"{name}_job.py", server.port)

        with databases.started(SERVERS[name]) as server:
            assert_same(run("spark", "local[2]"), run("sparkc", TWO_EXECUTORS))

    case.__name__ = name
    return case


PARTS = {"interfaces": INTERFACES, "faults": FAULTS} | {name: [part(name)] for name in SERVERS}

if __name__ == "__main__":
    names, known = sys.argv[1:] or PARTS, PARTS | {case.__name__: [case] for case in INTERFACES + FAULTS}
    sys.exit(run_tests(*(case for name in names for case in known[name])) if set(names) <= set(known) else __doc__)
