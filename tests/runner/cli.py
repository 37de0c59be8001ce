"""Runs test programs, each within limits, and closes with the line 'N passed, N failed[, N skipped]'.

It builds nothing: `make test` and `make check` do. CONTRIBUTING.md lists the limits and their variables.
"""

import argparse
import os
import signal
import sys

from support.harness import IS_CHECKED, IS_SANITIZED, cache_directory

from . import forked, programs
from .run import RUN_DEADLINE_S, Run, on_stop_signals
from .schedule import Admission, Times
from .supervisor import ROOT, Limits, Supervisor


def shard(text):
    number, count = map(int, text.split("/"))
    if not 1 <= number <= count:
        raise ValueError(text)
    return slice(number - 1, None, count)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("words", nargs="*", metavar="WORD", help=f"{programs.named.__doc__} Without any, all programs run.")
    add("--build", default="build", type=lambda path: (ROOT / path).resolve(), metavar="DIRECTORY")
    add("--fail-fast", action="store_true", help="stop at the first program that fails")
    add("--full", action="store_true", help="all of each program, as when it is named, and not a sample of slow tests")
    add("--jobs", type=int, default=os.environ.get("SC_TEST_JOBS") or 0, help="programs at once (SC_TEST_JOBS)")
    add("--shard", type=shard, default=slice(None), metavar="K/N", help="run every Nth program, from the Kth on")
    add("--no-network", action="store_true", help="give each program a network namespace with only loopback")
    add("--times", action="store_true", help="run nothing, and print what each program took when it last passed")
    add("--command", nargs=argparse.REMAINDER, help="run this instead, with the run's deadline, and show its output")
    return parser.parse_args()


def run_command(command, variables):
    supervisor = Supervisor(command, variables, Limits(RUN_DEADLINE_S, "SC_TEST_RUN_DEADLINE"), captures=False)
    on_stop_signals(lambda _: supervisor.stop())
    problems = supervisor.result().problems
    for problem in problems:
        print(f"FAIL {' '.join(command)}: {problem}", file=sys.stderr)
    return not problems


def main():
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    args = parse_arguments()
    cache = cache_directory(args.build)
    variables = {"SC_BUILD": str(args.build), "SC_ROOT": str(ROOT), "SC_CACHE": str(cache), "SC_TEST": "1"}
    variables |= {"CMOCKA_MESSAGE_OUTPUT": "stdout", "PYTHONUNBUFFERED": "1"}
    wrap = programs.without_network if args.no_network else lambda command: command
    if args.command:
        return not run_command(wrap(args.command), variables)
    names = (programs.select(args.words) if args.words else programs.everything())[args.shard]
    is_sample = not (args.words or args.full)
    kind = "-checked" if IS_CHECKED or IS_SANITIZED else "" if is_sample else "-full"
    times = Times(cache / f"test-times{kind}.json")
    if args.times:
        return print(times.table(names))
    if any(map(programs.is_pytest, names)):
        if args.no_network:
            sys.exit("--no-network does not apply to the modules of tests/python")
        forked.preload(args.build / "connect-venv/bin/python")
    variables["SC_TEST_SAMPLE"] = "1" if is_sample else ""

    def start(name):
        own = programs.unstressed(name) | programs.preloads(name)
        return Supervisor(wrap(programs.command(name, args.build)), variables | own, Limits())

    return not Run(start, times, Admission(max(args.jobs, 0)), args.fail_fast).execute(names)
