#!/usr/bin/env python3
"""The command line as its users meet it: at a terminal, in pipes, with bad input, interrupted. Nothing hangs, nothing is left."""
import fcntl, os, pty, re, select, shutil, signal, socket, struct, subprocess, sys, tempfile, termios, time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment, until  # noqa: E402

ROOT, BUILD = Path(os.environ["SC_ROOT"]), Path(os.environ["SC_BUILD"])
SPARKC = str(BUILD / "sparkc")
TMP = Path(tempfile.mkdtemp(prefix="sc-cli-"))
LOCAL = TMP / "local"  # spark.local.dir of all that runs here
ENV = environment(TMP)
ENV.update(XDG_STATE_HOME=str(TMP / "state"), HOME=str(TMP), TERM="xterm", TZ="UTC")
ENDLESS = "SELECT count(*) FROM range(100000000000000) WHERE id * 3 % 7 = 9"


def run(*args, **kw):
    return subprocess.run([SPARKC, *map(str, args)], capture_output=True, text=True, timeout=WAIT_S, env=ENV, **kw)


def sql(text, *more, **kw):
    return run("sql", "--conf", f"spark.local.dir={LOCAL}", *more, "-e", text, **kw)


def expect(what, got, want):
    assert got == want, f"{what}: {got!r}, not {want!r}"


def fails(r, status, *texts):
    expect("exit status", r.returncode, status)
    for t in texts:
        assert t in r.stderr, f"{t!r} is missing in {r.stderr!r}"


def nothing_left():
    expect("left in spark.local.dir", os.listdir(LOCAL), [])


# ---- what goes to pipes and files ----

def rows_in_pipes_are_parted_by_tabs():
    r = sql("SELECT 1 AS a, 'x y' AS b, NULL AS c; SELECT 2.50")
    expect("rows", r.stdout, "1\tx y\tNULL\n2.50\n")
    assert re.fullmatch(r"(Time taken: \d+\.\d{3} seconds, Fetched 1 row\(s\)\n){2}", r.stderr), r.stderr
    r = sql("SELECT 1 AS a, 2 AS b", "-S", "--conf", "spark.sql.cli.print.header=true")
    expect("with a header", (r.stdout, r.stderr), ("a\tb\n1\t2\n", ""))


def variables_files_and_databases_come_first():
    (TMP / "init.sql").write_text("SET v=7; -- a variable\n")
    r = sql("SELECT ${v} + ${w}, current_database(), '${hivevar:w}'", "-S", "-i", TMP / "init.sql", "-d", "w=1", "--database", "default")
    expect("rows", r.stdout.splitlines()[-1:], ["8\tdefault\t1"])
    r = sql("SELECT 1;;\n -- nothing\n; SELECT ${x}", "-S", "-v", "--hivevar", "x=2")
    expect("echoed", r.stdout, "SELECT 1\n1\nSELECT ${x}\n2\n")


def the_first_statement_that_fails_ends_a_file():
    (TMP / "inner.sql").write_text("SELECT 1;\n\n-- a comment\nSELECT x\n  + 1;\nSELECT 3;\n")
    (TMP / "outer.sql").write_text(f"source {TMP}/inner.sql;\nSELECT 4;\n")
    for words in (["-f", TMP / "inner.sql"], ["-f", TMP / "outer.sql"]):
        r = run("sql", "-S", *words)
        fails(r, 1, "[UNRESOLVED_COLUMN", "SELECT x\n       ^\n", "SQLSTATE: 42703", f"in {TMP}/inner.sql, line 4")
        expect("rows before it", r.stdout, "1\n")
    r = run("sql", "-S", input="SELECT 1;\nquit;\nSELECT 2;")
    expect("quit in standard input", (r.returncode, r.stdout), (0, "1\n"))
    (TMP / "loop.sql").write_text(f"source {TMP}/loop.sql;")
    fails(run("sql", "-f", TMP / "loop.sql"), 1, "deep")
    fails(sql(f"!touch {TMP}/x; SELECT 1"), 1, "shell commands are not supported")


def a_reader_that_has_enough_ends_it_quietly():
    q = f"{SPARKC} sql -S --conf spark.local.dir={LOCAL} -e 'SELECT id FROM range(3000000)' | head -1; echo ${{PIPESTATUS[0]}}"
    r = subprocess.run(["bash", "-c", q], capture_output=True, text=True, timeout=WAIT_S, env=ENV)
    expect("output", (r.stdout, r.stderr), ("0\n141\n", ""))
    nothing_left()


def a_long_result_is_printed_in_order():
    wide = range(60_000, 66_000)  # batches that are too large for another thread
    text = f"CASE WHEN id >= {wide.start} AND id < {wide.stop} THEN repeat('x', 5000) WHEN id % 3 > 0 THEN 'y' END"
    query = f"SELECT id, array(id, -id) pair, {text} text FROM range(150000)"
    header = ("--conf", "spark.sql.cli.print.header=true")
    lines = [f"{i}\t[{i},{-i}]\t{'x' * 5000 if i in wide else 'y' if i % 3 else 'NULL'}" for i in range(150_000)]
    assert sql(query, "-S", *header).stdout.splitlines() == ["id\tpair\ttext", *lines]
    expect("no rows", sql(f"{query} WHERE id < 0", "-S", *header).stdout, "id\tpair\ttext\n")


def output_that_goes_nowhere_is_an_error():
    for to, why in (("/dev/full", "No space left"), ("&-", "Bad file descriptor")):
        for args in ("sql -S -e 'SELECT 1'", "version", "--help"):
            r = subprocess.run(["sh", "-c", f"{SPARKC} {args} >{to}"], capture_output=True, text=True, timeout=WAIT_S, env=ENV)
            fails(r, 1, why)


# ---- signals ----

def cpu_seconds(pid):
    return sum(map(int, Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def interrupted_it_leaves_at_once_and_clean():
    for query in (ENDLESS, "SELECT id, count(*) FROM range(100000000000) GROUP BY id ORDER BY 2"):
        for signum in (signal.SIGINT, signal.SIGTERM):
            p = subprocess.Popen([SPARKC, "sql", "--conf", f"spark.local.dir={LOCAL}", "-e", query], env=ENV, stderr=subprocess.PIPE, text=True)
            until("the query to be at work", lambda: p.poll() is not None or cpu_seconds(p.pid) >= 1)
            assert p.poll() is None, "the query has ended by itself"
            p.send_signal(signum)
            _, err = p.communicate(timeout=WAIT_S)
            expect("ended by", p.returncode, -signum)  # for a shell: 128 + signum, and its loops end too
            assert "[OPERATION_CANCELED]" in err, err
            nothing_left()


# ---- bad input ----

def wrong_use_is_one_line_and_a_hint():
    for args, text in ((["sql", "--frob"], "unknown option '--frob'"), (["frob"], "unknown command 'frob'"), (["sql", "x"], "unexpected argument 'x'"), (["sql", "-e"], "requires a value (QUERY)"),
                       (["submit"], "missing application"), (["submit", "x.war"], "x.war"), (["master", "--port", "x"], "expected a port"), (["sql", "-e", "a", "-f", "b"], "together")):
        r = run(*args, stdin=subprocess.DEVNULL)
        fails(r, 2, text, "--help")
        expect("lines", len(r.stderr.splitlines()), 1)


def help_and_version_are_where_users_look():
    for a, b in (("help sql", "sql --help"), ("submit --version", "version"), ("--version", "version")):
        x, y = run(*a.split()), run(*b.split())
        expect(a, (x.returncode, x.stdout), (0, y.stdout))
        assert y.stdout, b
    fails(run("help", "frob"), 2, "unknown command 'frob'")


def settings_that_make_no_sense_are_named():
    for setting, text in (("spark.sql.ansi.enabled=maybe", "true or false"), ("spark.driver.memory=lots", "512m"), ("spark.master=nomad", "local[N]"), ("spark.master=local[0]", "local[N]"),
                          ("spark.master=spark://x", "spark://HOST:PORT"), ("spark.local.dir=/dev/null/nowhere", "/dev/null/nowhere"), ("nothing", "KEY=VALUE")):
        fails(run("sql", "--conf", setting, "-e", "SELECT 1"), 1, setting.partition("=")[0] if "nowhere" not in setting else "spark.local.dir", text)


def missing_local_directories_are_created():
    for i, master in enumerate(("local[2]", "local-cluster[2,1,512]")):
        directories = [TMP / f"disk-{i}{disk}/spark" for disk in "ab"]
        setting = f"spark.local.dir={directories[0]},{directories[1]}"
        r = run("sql", "--master", master, "--conf", setting, "-e", "SELECT count(DISTINCT id) FROM range(1000)")
        expect(master, (r.stdout, [os.listdir(d) for d in directories]), ("1000\n", [[], []]))


def damaged_files_are_named_with_the_place():
    good = BUILD / "tpch-0.1/nation.parquet"
    b = good.read_bytes()
    query = "SELECT sum(n_nationkey), max(n_name) FROM parquet.`%s`"
    footer = len(b) - 8 - int.from_bytes(b[-8:-4], "little")
    bad = {"cut": b[:len(b) // 2], "text": b"hello, this is no Parquet", "footer": b[:footer] + b"\xff" * (len(b) - 8 - footer) + b[-8:],
           "length": b[:-8] + b"\xff\xff\xff\x7f" + b[-4:], "page": b[:4] + b"\xff" * 200 + b[204:]}
    expect("the good one", sql(query % good).stdout, "300\tVIETNAM\n")
    for name, data in bad.items():
        path = TMP / f"{name}.parquet"
        path.write_bytes(data)
        fails(sql(query % path), 1, "[FAILED_READ_FILE", str(path), "at byte")
    (TMP / "empty.parquet").write_bytes(b"")  # skipped, as in Spark, which leaves no schema
    fails(sql(query % (TMP / "empty.parquet")), 1, "[UNABLE_TO_INFER_SCHEMA]", "empty.parquet")
    fails(sql("SELECT * FROM parquet.`/no/such/file`"), 1, "[PATH_NOT_FOUND]", "/no/such/file")
    fails(run("sql", "-f", "/no/such.sql"), 1, "[PATH_NOT_FOUND]", "/no/such.sql")
    (TMP / "a.csv").write_text("a,b\n1,2\n3,x\n")
    view = f"CREATE TEMPORARY VIEW v (a INT, b INT) USING csv OPTIONS (path '{TMP}/a.csv', header 'true', mode '%s'); SELECT * FROM v"
    expect("a CSV file that does not fit", sql(view % "PERMISSIVE", "-S").stdout, "1\t2\n3\tNULL\n")
    fails(sql(view % "FAILFAST"), 1, "[MALFORMED_RECORD", "a.csv")


def a_master_that_does_not_answer_is_given_up():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        port = s.getsockname()[1]
        fails(run("sql", "--master", f"spark://127.0.0.1:{port}", "-e", "SELECT 1"), 1, "[CONNECTION_FAILED]", f"127.0.0.1:{port}", "refused")
        s.listen()  # takes connections and says nothing
        fails(run("sql", "--master", f"spark://127.0.0.1:{port}", "-e", "SELECT 1"), 1, "[CONNECTION_FAILED]", f"127.0.0.1:{port}")
        fails(run("master", "--port", port), 1, "[ADDRESS_IN_USE]", str(port))


ROWS = "(SELECT id, lpad(CAST(id * 7919 % 600011 AS STRING), 60, 'x') AS s FROM range(600000))"
LARGE = {  # than 16 MB, the 32 MB of slack beyond that, and a disk of 4 MB
    "HashJoin": f"SELECT count(*), max(b.s) FROM {ROWS} a JOIN {ROWS} b ON a.s = b.s",
    "HashAggregate": f"SELECT count(*), max(n) FROM (SELECT s, count(*) AS n FROM {ROWS} GROUP BY s)",
    "TakeOrdered": f"SELECT count(*), max(s) FROM (SELECT * FROM {ROWS} ORDER BY s LIMIT 599999)",
    "Window": f"SELECT sum(r), max(p) FROM (SELECT row_number() OVER (ORDER BY s) AS r, lag(s) OVER (ORDER BY s) AS p FROM {ROWS})"}


def what_is_larger_than_memory_goes_to_disk():
    small = ("-S", "--driver-memory", "16m")
    for name, query in LARGE.items():
        expect(name, sql(query, *small).stdout, sql(query, "-S").stdout)
        plan = sql("EXPLAIN ANALYZE " + query, *small).stdout
        assert re.search(name + r"\b.*spill: [0-9.]+ MiB", plan), f"{name} does not tell what it spilled: {plan}"
        assert re.search(name + r"\b.*used: .*(Grace partitioning|external merge sort)", plan), f"{name} does not tell how: {plan}"
        nothing_left()


def a_full_disk_is_named():
    disk = TMP / "disk"
    disk.mkdir()
    # The mount is in a namespace, so it ends with the command. What is left on it goes to a file.
    script = 'mount -t tmpfs -o size=4m tmpfs "$0" || exit; "$@"; status=$?; ls -A "$0" >"$0.left"; exit $status'
    on_disk = lambda *command: subprocess.run(["unshare", "--mount", "sh", "-c", script, disk, *command], capture_output=True, text=True, timeout=WAIT_S, env=ENV)
    if on_disk("true").returncode:
        return "mounting is not allowed here"
    for query in LARGE.values():
        fails(on_disk(SPARKC, "sql", "--driver-memory", "16m", "--conf", f"spark.local.dir={disk}", "-e", query), 1, "[DISK_FULL]", str(disk))
        expect("left", (TMP / "disk.left").read_text(), "")


def keys_are_made_once_and_added():
    path = TMP / "keys" / "cluster.key"
    expect("made", run("keygen", path).returncode, 0)
    expect("mode", path.stat().st_mode & 0o777, 0o600)
    first = path.read_text()
    fails(run("keygen", path), 1, "already exists")
    expect("added", run("keygen", "--add", path).returncode, 0)
    now = path.read_text()
    assert now.startswith(first) and len(now.splitlines()) == len(first.splitlines()) + 1, now
    expect("mode", path.stat().st_mode & 0o777, 0o600)


# ---- at a terminal ----

PROMPT = "spark-sql (default)> "


class Terminal:
    open = []

    def __init__(self, *args, columns=80):
        self.pid, self.fd = pty.fork()
        if not self.pid:
            os.execve(SPARKC, [SPARKC, "sql", "--conf", f"spark.local.dir={LOCAL}", *args], dict(ENV, STATE_DIRECTORY=""))  # history as for a user
        Terminal.open.append(self)
        fcntl.ioctl(self.fd, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))

    def until(self, text, seconds=WAIT_S):
        """What comes up to the text, without colours and the editor's moves."""
        got, end = "", time.monotonic() + seconds
        while text not in got:
            left = end - time.monotonic()
            if left <= 0 or not select.select([self.fd], [], [], left)[0]:
                raise AssertionError(f"{text!r} did not come, but {got!r}")
            try:
                got += os.read(self.fd, 65536).decode("utf-8", "replace")
            except OSError:
                raise AssertionError(f"it ended before {text!r}, after {got!r}") from None
            got = re.sub(r"\x1b\[[0-9;]*[mK]", "", got)
        return got.replace("\r", "")

    def say(self, text, until=PROMPT):
        os.write(self.fd, text.encode())
        return self.until(until)

    def end(self):
        """Its exit status. A ^D that came before the line editor had the terminal was for the kernel, and is typed again, on an empty line."""
        begun = again = time.monotonic()
        while time.monotonic() - begun < WAIT_S:
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            if pid:
                os.close(self.fd)
                Terminal.open.remove(self)
                return os.waitstatus_to_exitcode(status)
            if time.monotonic() - again > 1:
                again = time.monotonic()
                os.write(self.fd, b"\x15\x04")
            if select.select([self.fd], [], [], 0.02)[0]:
                try:
                    os.read(self.fd, 65536)
                except OSError:
                    pass
        raise AssertionError("it does not end")

    @classmethod
    def kill_all(cls):
        """What failed tests leave."""
        for t in cls.open:
            os.kill(t.pid, signal.SIGKILL)
            os.waitpid(t.pid, 0)
            os.close(t.fd)
        if cls.open:
            shutil.rmtree(LOCAL)
            LOCAL.mkdir()
        cls.open = []


def statements_of_many_lines_answer_with_a_table():
    t = Terminal()
    t.until(PROMPT)
    t.say("SELECT 1 AS n, 'ü' AS s\n", " " * 9 + "> ")
    out = t.say("UNION ALL SELECT 1000, NULL; SELECT 'b' AS t;\n")
    assert "    n | s\n------+------\n    1 | ü\n 1000 | NULL\n" in out, out
    assert "Time taken: " in out and "Fetched 2 row(s)" in out and " t\n---\n b\n" in out, out
    out = t.say("SELECT 'a\\tb\\u001b[31m' AS x;\n")
    assert " a\\tb\\x1B[31m\n" in out, out  # shown, not sent
    expect("status", (os.write(t.fd, b"quit;\n"), t.end())[1], 0)
    assert "ü" in (TMP / "state/sparkc/sql_history").read_text()


def tables_fit_the_terminal():
    t = Terminal(columns=60)
    t.until(PROMPT)
    out = t.say("SELECT rpad('', 500, 'x') AS long, 1234567890123 AS number, 'short' AS s;\n")
    rows = [line for line in out.splitlines() if "xxx" in line]
    assert len(rows) == 1 and len(rows[0]) <= 60 and "… | 1234567890123 | short" in rows[0], out
    columns = ", ".join(f"{i} AS column_{i}" for i in range(20))
    out = t.say(f"SELECT {columns};\n")
    assert "-[ RECORD 1 ]" in out and re.search(r"column_19 +\| 19\n", out), out
    os.write(t.fd, b"\x04")
    expect("status", t.end(), 0)


def errors_and_interrupts_keep_the_session_open():
    t = Terminal()
    t.until(PROMPT)
    out = t.say("SELECT 1 +;\n")
    assert "[PARSE_SYNTAX_ERROR]" in out and "SELECT 1 +\n          ^" in out and "SQLSTATE: 42601" in out, out
    assert "shell commands are not supported" in t.say("!ls\n")
    out = t.say("SELECT never run\x03")
    assert "^C" in out, out
    out = t.say(f"{ENDLESS};\n", "[Stage ")  # after half a second
    out = t.say("\x03")
    assert "[OPERATION_CANCELED]" in out, out
    assert "\n 42\n" in t.say("SELECT 42 AS x;\n").replace(" x", "")
    os.write(t.fd, b"SELECT oops;\n")
    t.until(PROMPT)
    os.write(t.fd, b"\x04")
    expect("status after a failure and Ctrl-D", t.end(), 1)
    nothing_left()


def the_line_is_edited_completed_and_remembered():
    t = Terminal()
    t.until(PROMPT)
    t.say("CREATE TEMPORARY VIEW wonderful AS SELECT 5 AS five;\n")
    assert "five" in t.say("select * from wond\t;\n"), "Tab does not complete a view's name"
    assert "Fetched 1 row(s)" in t.say("\x1b[A\n"), "the key up does not bring the last statement"
    os.write(t.fd, b"exit\n")
    expect("status", t.end(), 0)
    t = Terminal()
    t.until(PROMPT)
    assert "wonderful" in t.say("\x1b[A\n"), "another session does not know the history"
    os.kill(t.pid, signal.SIGTERM)
    expect("ended by", t.end(), -signal.SIGTERM)
    nothing_left()


TESTS = [f for f in list(globals().values()) if callable(f) and getattr(f, "__module__", "") == "__main__" and f.__name__ not in
         ("run", "sql", "expect", "fails", "nothing_left", "cpu_seconds", "Terminal", "main")]


def main():
    failed = 0
    LOCAL.mkdir()
    for test in TESTS:
        name = test.__name__.replace("_", " ")
        try:
            skipped = test()
            print(f"skip {name}: {skipped}" if skipped else f"ok {name}", flush=True)
        except (AssertionError, OSError, subprocess.SubprocessError) as e:
            failed += 1
            print(f"not ok {name}: {e}", flush=True)
        Terminal.kill_all()
    shutil.rmtree(TMP, ignore_errors=True)
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
