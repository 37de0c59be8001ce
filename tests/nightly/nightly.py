#!/usr/bin/env python3
"""Runs the slow checks that passed longest ago, within a time budget, and closes with 'N passed, N failed'."""

import argparse
import contextlib
import fcntl
import json
import os
import random
import shlex
import signal
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

from checks import ROOT, all_checks

sys.path.insert(0, str(ROOT / "tests"))
from runner import descendants
from runner.run import on_stop_signals, summary
from support.harness import WAIT_S, cache_directory

CLEANUP_S = 15  # that a stopped check gets
LINES_SHOWN = 30
# Through these, `make nightly` would pass its own arguments on to the checks.
OWN_VARIABLES = ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "MAKEOVERRIDES", "ONLY", "MINUTES", "BUILD", "CHECKED", "SAN")


class History:
    """By check: its last `outcome` and `turn`, and the time (`passed`), `commit` and `seconds` of its last pass."""

    def __init__(self, path):
        self.path = path

    def load(self):
        with contextlib.suppress(OSError, ValueError):
            return json.loads(self.path.read_text())
        return {}

    def of(self, check):
        return self.load().get(check.name, {})

    def update(self, check, **facts):
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with self.path.with_suffix(".lock").open("w") as lock:  # work trees share the file
            fcntl.flock(lock, fcntl.LOCK_EX)
            staged = self.path.with_suffix(".new")
            staged.write_text(json.dumps(self.load() | {check.name: self.of(check) | facts}, indent=1))
            staged.replace(self.path)

    def has_failed(self, check):
        return self.of(check).get("outcome") == "failed"

    def queue(self, checks):
        """Ties are in random order, so that machines without a history do not all run the same few."""
        shuffled = random.sample(checks, len(checks))
        return sorted(shuffled, key=lambda check: (not self.has_failed(check), self.of(check).get("turn", 0)))

    def describe(self, check):
        row, last_pass = self.of(check), "never passed"
        if "passed" in row:
            day = time.strftime("%Y-%m-%d %H:%M", time.localtime(row["passed"]))
            last_pass = f"passed {day} at {row['commit']} in {row['seconds']:.0f} s"
        return f"{check.name:42}{row.get('outcome', '-'):12}{last_pass}"


def execute(command, log, seconds):
    """Returns passed, failed or unfinished. No process of the command is left, however this one ends."""
    env = {name: value for name, value in os.environ.items() if name not in OWN_VARIABLES}
    descendants.prctl(descendants.PR_SET_CHILD_SUBREAPER, 1)
    with log.open("w") as output:
        process = subprocess.Popen(
            command,
            cwd=ROOT,
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            process_group=0,
            preexec_fn=lambda: descendants.prctl(descendants.PR_SET_PDEATHSIG, signal.SIGTERM),
        )
    try:
        return "failed" if process.wait(seconds) else "passed"
    except subprocess.TimeoutExpired:
        return "unfinished"
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGTERM)
        end = time.monotonic() + CLEANUP_S
        while descendants.reap({}) and time.monotonic() < end:
            time.sleep(0.05)
        descendants.kill_all(WAIT_S)


def run_night(checks, history, budget_s, logs, execute=execute, clock=time.time):
    """Returns the counts of outcomes. A check that fails or never ends does not keep the others from their turns."""
    describe = ["git", "describe", "--always", "--dirty"]
    commit = subprocess.run(describe, cwd=ROOT, capture_output=True, text=True).stdout.strip() or "?"
    end, counts = clock() + budget_s, Counter()
    logs.mkdir(parents=True, exist_ok=True)
    for check in history.queue(checks):
        start, log = clock(), logs / f"{check.name}.log"
        is_early = end - start >= budget_s / 2
        fits = history.of(check).get("seconds", 0) < end - start
        # The first one starts in any case: its recorded time may have included a build.
        if counts and (not fits or (history.has_failed(check) and not is_early)):
            continue
        print(f"run  {check.name}: {shlex.join(check.command)}", flush=True)
        outcome = execute(check.command, log, end - start)
        counts[outcome] += 1
        if outcome == "passed":
            history.update(check, passed=clock(), commit=commit, seconds=clock() - start)
        if outcome != "unfinished" or is_early:
            history.update(check, outcome=outcome, turn=clock())
        print(f"     {outcome} after {clock() - start:.0f} s: {log}", flush=True)
        for line in log.read_text(errors="replace").splitlines()[-LINES_SHOWN:] if outcome == "failed" else ():
            print(f"  | {line[:500]}", flush=True)
    return counts


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", metavar="WORD", help="only the checks with one of these in their names")
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--logs", type=Path, default=ROOT / "build/nightly", metavar="DIRECTORY")
    parser.add_argument("--status", action="store_true", help="run nothing, and print when each check last passed")
    args = parser.parse_args()
    if not 1 <= args.minutes <= 7 * 24 * 60:
        parser.error("MINUTES must be at least 1 and at most a week")
    checks = [c for c in all_checks(int(time.time())) if any(word in c.name for word in args.words or [""])]
    if unknown := [word for word in args.words if not any(word in check.name for check in checks)]:
        parser.error(f"no check has this in its name: {', '.join(unknown)}; `make nightly-status` lists them")
    history = History(cache_directory(ROOT / "build") / "nightly.json")
    if args.status:
        return print("\n".join(map(history.describe, checks)))
    on_stop_signals(lambda received: sys.exit(f"stopped by {received.name}"))
    runnable = [check for check in checks if not check.needs_root or not os.geteuid()]
    counts = run_night(runnable, history, 60 * args.minutes - 2 * CLEANUP_S, args.logs)
    failing = [check.name for check in runnable if history.has_failed(check)]
    print(f"\n{counts['unfinished']} did not finish in time, and {len(runnable) - counts.total()} did not start")
    print("".join(f"skip {check.name}: it requires root\n" for check in checks if check not in runnable), end="")
    print("".join(f"failed: {name}\n" for name in failing) + summary(counts))
    return bool(failing)


if __name__ == "__main__":
    sys.exit(main())
