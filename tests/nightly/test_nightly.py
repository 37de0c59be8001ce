#!/usr/bin/env python3
"""Which checks a night runs, in virtual time, and that it leaves no process behind."""

import contextlib
import io
import re
import subprocess
import sys
from pathlib import Path

from checks import ROOT, Check, all_checks
from nightly import History, execute, run_night

sys.path.insert(0, str(ROOT / "tests/support"))
from processes import run_tests


class Nights:
    """Of checks with these seconds, which last passed in this order. Those whose names begin with `bad` fail."""

    def __init__(self, scratch, **seconds):
        self.directory, self.seconds, self.now = scratch.directory, seconds, 100
        self.history = History(self.directory / "history.json")
        self.checks = [Check(name, [name]) for name in seconds]
        for turn, check in enumerate(self.checks):
            self.history.update(check, turn=turn)

    def run(self, budget_s):
        started = []

        def pretend(command, log, seconds):
            (name,) = command
            started.append(name)
            log.touch()
            self.now += min(seconds, self.seconds[name])
            return "unfinished" if seconds < self.seconds[name] else "failed" if name.startswith("bad") else "passed"

        with contextlib.redirect_stdout(io.StringIO()):
            run_night(self.checks, self.history, budget_s, self.directory, pretend, lambda: self.now)
        return " ".join(started)


def the_oldest_pass_is_first_and_a_late_start_keeps_its_turn(scratch):
    nights = Nights(scratch, a=40, b=40, c=40, d=40)
    assert [nights.run(100) for _ in range(3)] == ["a b c", "c d", "a b"]


def failures_run_again_but_leave_time_for_the_others(scratch):
    nights = Nights(scratch, bad1=60, bad2=60, a=30, b=30)
    assert [nights.run(budget_s) for budget_s in (200, 100, 100)] == ["bad1 bad2 a b", "bad1 a", "bad2 b"]


def a_check_longer_than_the_night_goes_to_the_back(scratch):
    nights = Nights(scratch, endless=1000, a=10)
    assert [nights.run(100), nights.run(100)] == ["endless", "a endless"]
    assert nights.history.describe(nights.checks[0]).split() == ["endless", "unfinished", "never", "passed"]


def outcomes_are_those_of_real_commands(scratch):
    log = scratch.directory / "log"
    assert [execute([program], log, 600) for program in ("true", "false")] == ["passed", "failed"]
    assert execute(["sh", "-c", "sleep 9999 & echo $!; wait"], log, 0.3) == "unfinished"
    assert not any(Path("/proc", pid).exists() for pid in log.read_text().split())


def every_check_has_a_target_and_a_name_of_its_own(scratch):
    listed = subprocess.run(["make", "-s", "help"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    checks = list(all_checks(seed=1))
    assert {check.command[1] for check in checks} <= set(re.findall(r"^  make (\S+)", listed, re.M))
    assert len({check.name for check in checks}) == len(checks)


if __name__ == "__main__":
    tests = [
        the_oldest_pass_is_first_and_a_late_start_keeps_its_turn,
        failures_run_again_but_leave_time_for_the_others,
        a_check_longer_than_the_night_goes_to_the_back,
        outcomes_are_those_of_real_commands,
        every_check_has_a_target_and_a_name_of_its_own,
    ]
    sys.exit(run_tests(*tests))
