#!/usr/bin/env python3
"""SELECT TRANSFORM with real programs: those that read little, say much, fail or hang. No side waits for the other for ever, and none is left."""
import os, shutil, signal, subprocess, sys, tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment, until  # noqa: E402

BUILD = Path(os.environ["SC_BUILD"])
SPARKC = str(BUILD / "sparkc")
TMP = Path(tempfile.mkdtemp(prefix="sc-transform-"))
ENV = environment(TMP)
MARK = f"123{os.getpid():07}"  # of sleeps: nobody else sleeps so long, not even another run of this test


def start(text):
    return subprocess.Popen([SPARKC, "sql", "-S", "--conf", f"spark.local.dir={TMP}", "-e", text], env=ENV, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def sql(text):
    p = start(text)
    out, err = p.communicate(timeout=WAIT_S)
    return p.returncode, out, err


def expect(what, got, want):
    assert got == want, f"{what}: {got!r}, not {want!r}"


def sleepers():
    found = []
    for p in Path("/proc").glob("[0-9]*"):
        try:
            if MARK.encode() in (p / "cmdline").read_bytes().split(b"\0"):
                found.append(int(p.name))
        except OSError:
            pass
    return found


def every_row_goes_through_in_order():
    q = "SELECT count(*), sum(a), max(length(b)), min(n) FROM (SELECT a, b, a - row_number() OVER (ORDER BY monotonically_increasing_id()) AS n FROM " \
        "(SELECT TRANSFORM(id, repeat('x', 40)) USING 'cat' AS (a BIGINT, b STRING) FROM range(300000)))"
    expect("sums", sql(q), (0, f"300000\t{300000 * 299999 // 2}\t40\t-1\n", ""))


def a_program_may_read_less_than_there_is():
    expect("head", sql("SELECT TRANSFORM(id) USING 'head -n 2' AS (a) FROM range(1000000)"), (0, "0\n1\n", ""))
    expect("true", sql("SELECT count(*) FROM (SELECT TRANSFORM(id) USING 'true' AS (a) FROM range(1000000))"), (0, "0\n", ""))


def a_program_may_say_more_than_it_reads():
    often = "sh -c 'while read a; do yes $a | head -n 20000; done'"
    expect("rows", sql(f"SELECT count(*), sum(a) FROM (SELECT TRANSFORM(id) USING \"{often}\" AS (a INT) FROM range(50))"), (0, f"1000000\t{20000 * 1225}\n", ""))
    expect("for ever", sql("SELECT TRANSFORM(1) USING 'yes' AS (a) LIMIT 2"), (0, "y\ny\n", ""))


def a_program_that_fails_is_quoted():
    status, out, err = sql("SELECT TRANSFORM(1) USING 'sh -c \"seq 100000 >&2; echo sorry >&2; exit 3\"' AS (a)")
    expect("status", (status, out), (1, ""))
    for text in ("[FAILED_TRANSFORM.STATUS]", "status 3", "100000\nsorry"):
        assert text in err, f"{text!r} is missing in {err!r}"
    status, out, err = sql("SELECT TRANSFORM(1) USING 'no-such-program' AS (a)")
    assert status == 1 and "[FAILED_TRANSFORM.START]" in err and "No such file" in err, err


def one_that_hangs_ends_with_its_query():
    for signum in (signal.SIGINT, signal.SIGKILL):
        p = start(f"SELECT TRANSFORM(1) USING 'sh -c \"sleep {MARK} & sleep {MARK}\"' AS (a)" if signum == signal.SIGINT else f"SELECT TRANSFORM(1) USING 'sleep {MARK}' AS (a)")
        until("its start", lambda: len(sleepers()) >= (2 if signum == signal.SIGINT else 1))
        p.send_signal(signum)
        until(f"its end by signal {signum}", lambda: not sleepers())
        p.communicate(timeout=WAIT_S)


def what_it_leaves_running_ends_too():
    expect("rows", sql(f"SELECT TRANSFORM(1) USING 'sh -c \"sleep {MARK} >/dev/null 2>&1 & cat\"' AS (a)"), (0, "1\n", ""))
    until("the end of what it left", lambda: not sleepers())


TESTS = [every_row_goes_through_in_order, a_program_may_read_less_than_there_is, a_program_may_say_more_than_it_reads, a_program_that_fails_is_quoted,
         one_that_hangs_ends_with_its_query, what_it_leaves_running_ends_too]


def main():
    failed = 0
    for test in TESTS:
        name = test.__name__.replace("_", " ")
        try:
            test()
            print(f"ok {name}", flush=True)
        except (AssertionError, OSError, subprocess.SubprocessError) as e:
            failed += 1
            print(f"not ok {name}: {e}", flush=True)
        for pid in sleepers():
            os.kill(pid, signal.SIGKILL)
    shutil.rmtree(TMP, ignore_errors=True)
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
