#!/usr/bin/env python3
"""Planted programs that hang, grow or leak fail by name and leave nothing, however the runner ends."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS / "support"))
from harness import WAIT_S, until
from processes import Skip, run_tests

PRELUDE = "import itertools, os, signal, socket, subprocess, sys, tempfile, time\n"
# It has a session of its own, no parent and no environment, and ignores SIGTERM.
DAEMON = """
tempfile.mkstemp()
script = "trap '' TERM; sleep 9999 & echo $! $PPID >$0.new; mv $0.new $0.pids"
subprocess.run(["sh", "-c", script, __file__], env={}, start_new_session=True)
"""
PASSES = "print('ok fine')\n"
SLEEPS = DAEMON + "time.sleep(9999)\n"


class Runner:
    """tests/run.py on programs with these names and texts; names in capitals are its SC_TEST_ variables."""

    def __init__(self, scratch, *options, **given):
        self.directory = directory = scratch.directory / str(len(scratch.processes))
        (directory / "tmp").mkdir(parents=True)
        env = {name: value for name, value in os.environ.items() if not name.startswith("SC_TEST")}
        env |= {"SC_CACHE": str(directory), "TMPDIR": str(directory / "tmp")}
        for name, value in given.items():
            if name.isupper():
                env[f"SC_TEST_{name}"] = str(value)
            else:
                (directory / f"{name}.py").write_text(PRELUDE + value)
        command = [sys.executable, TESTS / "run.py", *options, *directory.glob("*.py")]
        with (directory / "log").open("w") as log:
            self.process = subprocess.Popen(command, env=env, stdout=log, stderr=log, process_group=0)
        scratch.processes.append(self.process)

    def output(self):
        return (self.directory / "log").read_text().replace(f"{self.directory}/", "")

    def pids(self):
        return [pid for path in self.directory.glob("*.pids") for pid in path.read_text().split()]

    def leftovers(self):
        return [pid for pid in self.pids() if Path("/proc", pid).exists()] + os.listdir(self.directory / "tmp")

    def ends(self, status, *texts):
        assert self.process.wait(WAIT_S) == status and all(text in self.output() for text in texts), self.output()
        assert not self.leftovers(), self.leftovers()
        return self


def a_program_that_sleeps_fails_at_its_deadline(scratch):
    Runner(scratch, sleeps=SLEEPS, DEADLINE=1).ends(1, "FAIL sleeps.py", "did not end within 1 s", "0 passed, 1 failed")


def the_run_has_a_deadline(scratch):
    runner = Runner(scratch, "--jobs=1", a=SLEEPS, b=PASSES, RUN_DEADLINE=1)
    runner.ends(1, "FAIL a.py", "SC_TEST_RUN_DEADLINE", "1 programs did not start")
    Runner(scratch, "--command", sys.executable, a=SLEEPS, RUN_DEADLINE=1).ends(1, "a.py: it did not end within 1 s")


def programs_that_grow_fail_and_the_others_go_on(scratch):
    """They stop growing by themselves, far beyond the limits, in case the runner is broken."""
    growing = {
        "allocates": "if os.fork(): time.sleep(9999)\nkept = [b'x' * 2**20 for _ in range(2000)]",
        "writes": "for _ in range(200): os.write(tempfile.mkstemp()[0], b'x' * 2**20)",
        "prints": "for _ in range(70): print('x' * 2**20)",
        "forks": "for _ in range(100): subprocess.Popen(['sleep', '9999'])",
    }
    programs = {name: f"{DAEMON}{text}\ntime.sleep(9999)" for name, text in growing.items()}
    runner = Runner(scratch, **programs, passes=PASSES, MEMORY_MIB=100, FILES_MIB=100, PROCESSES=20)
    reports = {text.partition(".py")[0]: text for text in runner.ends(1, "1 passed, 4 failed").output().split("FAIL ")}
    for name, reason in zip(growing, ("MiB of memory", "MiB of files", "printed more", "20 processes"), strict=True):
        assert reason in reports[name], reports[name]


def memory_that_forked_processes_share_counts_once(scratch):
    shares = "kept = b'x' * 2**26\nfor _ in range(3): os.fork()\ntime.sleep(1)\nos.write(1, b'ok fine\\n')"
    Runner(scratch, shares=shares, MEMORY_MIB=300).ends(0, "8 passed, 0 failed")


def a_signal_ends_the_programs(scratch):
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGKILL:
        runner = Runner(scratch, sleeps=SLEEPS, PROGRESS=0.1)
        until("the program", lambda r=runner: r.pids() and "still running: sleeps.py" in r.output())
        os.killpg(runner.process.pid, number)
        if number == signal.SIGKILL:
            until(runner.leftovers, lambda r=runner: not r.leftovers())
        else:
            runner.ends(1, "FAIL sleeps.py", number.name)


def fail_fast_stops_the_others(scratch):
    runner = Runner(scratch, "--fail-fast", "--jobs=2", a=SLEEPS, b="print('not ok planted')", c=PASSES)
    runner.ends(1, "stop a.py", "FAIL b.py", "\n0 passed, 1 failed\n")


def silence_a_crash_and_a_leak_are_failures(scratch):
    crashes = PASSES + "os.kill(os.getpid(), signal.SIGKILL)"
    runner = Runner(scratch, silent="", crashes=crashes, skips="print('skip it: why')")
    runner.ends(1, "FAIL silent.py", "reported no test", "signal: Killed", "1 passed, 2 failed, 1 skipped")
    Runner(scratch, leaks=DAEMON + PASSES, WAIT=2).ends(1, "FAIL leaks.py", "it left running: ")
    Runner(scratch, "no_such_word").ends(1, "no test program has this in its path: no_such_word")


def programs_have_the_usual_limits(scratch):
    check = "assert subprocess.getoutput('ulimit -Sn; ulimit -Hn; ulimit -s').split() == ['1024', '1024', '8192']\n"
    Runner(scratch, limits=check + PASSES).ends(0, "1 passed, 0 failed")


def a_report_of_a_sanitizer_is_a_failure(scratch):
    log = "os.environ['ASAN_OPTIONS'].split(':')[0].removeprefix('log_path=')"
    Runner(scratch, a=f"print('SUMMARY: overflow', file=open({log} + '.7', 'w'))\n" + PASSES).ends(
        1, "SUMMARY: overflow"
    )


def shards_divide_the_programs(scratch):
    Runner(scratch, "--shard=1/2", a=PASSES, b="", c=PASSES).ends(0, "2 passed, 0 failed")
    Runner(scratch, "--shard=2/2", a=PASSES, b="", c=PASSES).ends(1, "0 passed, 1 failed")


def the_times_of_passes_are_recorded(scratch):
    runner = Runner(scratch, passes=PASSES, silent="").ends(1)
    times = json.loads((runner.directory / "test-times-full.json").read_text())
    assert [(Path(name).name, "cpu_s" in row) for name, row in times.items()] == [("passes.py", True)], times


def a_program_can_be_cut_off_from_the_network(scratch):
    if subprocess.run("unshare --user --map-root-user --net true".split(), capture_output=True).returncode:
        raise Skip("cannot make a network namespace")
    isolated = f"""
assert os.readlink("/proc/self/ns/net") != {os.readlink("/proc/self/ns/net")!r}
assert os.environ["AWS_EC2_METADATA_DISABLED"] == os.environ["NO_GCE_CHECK"] == "true"
server = socket.create_server(("127.0.0.1", 0))
socket.create_connection(server.getsockname())
"""
    Runner(scratch, "--no-network", isolated=isolated + PASSES).ends(0, "1 passed, 0 failed")


sys.exit(
    run_tests(
        a_program_that_sleeps_fails_at_its_deadline,
        the_run_has_a_deadline,
        programs_that_grow_fail_and_the_others_go_on,
        memory_that_forked_processes_share_counts_once,
        a_signal_ends_the_programs,
        fail_fast_stops_the_others,
        silence_a_crash_and_a_leak_are_failures,
        programs_have_the_usual_limits,
        a_report_of_a_sanitizer_is_a_failure,
        shards_divide_the_programs,
        the_times_of_passes_are_recorded,
        a_program_can_be_cut_off_from_the_network,
    )
)
