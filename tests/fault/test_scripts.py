#!/usr/bin/env python3
"""The command line's inputs: piped statements, encodings and line ends, spark-submit's options, precedence."""

import array
import fcntl
import select
import signal
import subprocess
import sys
import termios
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, until
from ports import reserved_port
from processes import run_tests

ENCODINGS = ("utf-8", "utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be")


def start_dialog(scratch):
    pipe = subprocess.PIPE
    return scratch.start("sql", "-S", stdin=pipe, stdout=pipe, stderr=pipe, bufsize=0)


def send_in_single_bytes(process, data):
    def consumed():
        unread = array.array("i", [0])
        fcntl.ioctl(process.stdin, termios.FIONREAD, unread)
        assert process.poll() is None, process.stderr.read()
        return unread[0] == 0

    for byte in data:
        process.stdin.write(bytes([byte]))
        until("the byte to be read", consumed, 0.0005)


def answer(process):
    assert select.select([process.stdout], [], [], WAIT_S)[0], "no answer"
    return process.stdout.readline().decode()


def each_piped_statement_is_answered_before_the_next_is_sent(scratch):
    process = start_dialog(scratch)
    for statement, row in (
        ("SELECT 6 * 7;", "42"),
        ("\nSELECT 'a;b' /* ; */ -- ;\n, 1 AS `;`;", "a;b\t1"),
        ("\r\nBEGIN DECLARE n INT DEFAULT 3; SELECT n + 1; END;", "4"),
        ("\rSELECT '${nothing};';", ";"),
    ):
        send_in_single_bytes(process, statement.encode())
        assert answer(process) == row + "\n", statement
    process.stdin.write(b"\nSELECT missing;")
    assert process.wait(WAIT_S) == 1
    assert b"standard input, line 6" in process.stderr.read()


def a_dollar_quoted_body_is_not_split(scratch):
    text = b"CREATE VIEW v WITH METRICS LANGUAGE YAML AS $y$ a; b $y$;"
    (scratch.directory / "a.sql").write_bytes(text)
    process = start_dialog(scratch)
    send_in_single_bytes(process, text[:-1])
    error = process.communicate(b";", WAIT_S)[1].decode()
    assert error.replace("standard input", "a.sql") == scratch.run("sql", "-S", "-f", "a.sql").stderr, error


def quit_and_signals_end_a_dialog_with_open_input(scratch):
    process = start_dialog(scratch)
    process.stdin.write(b"quit;")
    assert process.wait(WAIT_S) == 0
    process = start_dialog(scratch)
    process.stdin.write(b"SELECT 1;")
    assert answer(process) == "1\n"
    process.send_signal(signal.SIGWINCH)
    process.stdin.write(b"SELECT 2;")
    assert answer(process) == "2\n"
    process.terminate()
    assert process.wait(WAIT_S) == -signal.SIGTERM


def a_long_statement_and_a_last_one_without_semicolon_run(scratch):
    result = scratch.run("sql", "-S", stdin=b"SELECT length('" + b"x;" * 4_000_000 + b"'); SELECT 2 -- end")
    assert (result.returncode, result.stdout) == (0, "8000000\n2\n"), result.stderr[:500]


def every_byte_order_mark_and_line_end_works(scratch):
    for encoding in ENCODINGS:
        for end in ("\n", "\r\n", "\r"):
            settings = ["\ufeffgreeting  Grüß \\", "  𝄞", "# comment", "other=2"]
            script = ["\ufeff-- first", "SELECT '${greeting}€' -- why", ", ${other};", "-- next", "SELECT 1,", " oops;"]
            (scratch.directory / "a.conf").write_bytes(end.join(settings).encode(encoding))
            data = end.join(script).encode(encoding)
            (scratch.directory / "a.sql").write_bytes(data)
            for command, *rest in (("sql", "-f", "a.sql"), ("sql",), ("submit", "a.sql")):
                result = scratch.run(command, "--properties-file", "a.conf", *rest, stdin=data)
                assert result.stdout == "Grüß 𝄞€\t2\n", (encoding, end, result)
                assert "\n oops\n ^\n" in result.stderr.replace(";", "") and ", line 5" in result.stderr, result
        process = start_dialog(scratch)
        send_in_single_bytes(process, "\ufeffSELECT '𝄞é';".encode(encoding))
        assert answer(process) == "𝄞é\n", encoding


def corrupt_encodings_are_named(scratch):
    for data, expected in (
        (b"\xff\xfeS\0E", "UTF-16LE"),
        (b"\xfe\xff\xd8\0\0A", "UTF-16BE"),
        (b"\xff\xfe\0\xdc", "UTF-16LE"),
        (b"\0\0\xfe\xff\0\x11\0\0", "UTF-32BE"),
    ):
        (scratch.directory / "a.sql").write_bytes(data)
        for result in (scratch.run("sql", "-f", "a.sql"), scratch.run("sql", stdin=data)):
            assert result.returncode == 1 and f"{expected} byte-order mark" in result.stderr, result
    for data in (b"", b"\xff\xfe", b"\xef\xbb\xbf"):
        assert scratch.run("sql", stdin=data).returncode == 0, data


def options_without_effect_are_accepted_with_a_warning(scratch):
    (scratch.directory / "a.sql").write_text("SELECT current_timezone(), '${spark.mine}'")
    java = "-Xss4m '-Dspark.mine=a b' -Duser.timezone=Asia/Seoul -Dpassword=secret"
    options = ["--queue", "etl", "--class=a.B", "--supervise", "--files", "x", "--driver-java-options", java]
    submitted = scratch.run("submit", "--verbose", *options, "a.sql")
    assert "--verbose is ignored" in submitted.stderr, submitted
    for result in (submitted, scratch.run("sql", "-S", *options, "-f", "a.sql")):
        assert (result.returncode, result.stdout) == (0, "Asia/Seoul\ta b\n"), result
        for name in ("--queue", "--class", "--supervise", "--files", "-Xss4m", "-Dpassword"):
            assert f"WARN: {name} " in result.stderr, result
        assert "secret" not in result.stderr


def the_settings_file_beats_the_environment_as_in_spark(scratch):
    keys = ("master", "driver.memory", "executor.memory", "executor.cores", "local.dir")
    query = "SELECT '" + " ".join(f"${{spark.{key}}}" for key in keys) + "'"
    names = ("MASTER", "SPARK_DRIVER_MEMORY", "SPARK_EXECUTOR_MEMORY", "SPARK_EXECUTOR_CORES", "SPARK_LOCAL_DIRS")
    env = dict(zip(names, ("local[1]", "101m", "102m", "3", "."), strict=True))
    values = ("local[2]", "201m", "202m", "4", "/nowhere")
    (scratch.directory / "a.conf").write_text("".join(f"spark.{k} {v}\n" for k, v in zip(keys, values, strict=True)))
    assert scratch.run("sql", "-e", query, env=env).stdout == "local[1] 101m 102m 3 .\n"
    options = ("--properties-file", "a.conf", "--executor-cores", "5")
    assert scratch.run("sql", "-e", query, *options, env=env).stdout == "local[2] 201m 202m 5 .\n"
    both = scratch.run("sql", "-e", "SELECT ${spark.ui.port}", *options, "--load-spark-defaults", env=env)
    assert both.stdout == "0\n", both
    in_file, in_env, in_option = reserved_port(), reserved_port(), reserved_port()
    port = {"conf": {"spark.master.ui.port": in_file}, "env": {"SPARK_MASTER_WEBUI_PORT": str(in_env)}}
    assert scratch.daemon("master", **port).web.endswith(f":{in_file}")
    assert scratch.daemon("master", "--webui-port", in_option, **port).web.endswith(f":{in_option}")


sys.exit(
    run_tests(
        each_piped_statement_is_answered_before_the_next_is_sent,
        a_dollar_quoted_body_is_not_split,
        quit_and_signals_end_a_dialog_with_open_input,
        a_long_statement_and_a_last_one_without_semicolon_run,
        every_byte_order_mark_and_line_end_works,
        corrupt_encodings_are_named,
        options_without_effect_are_accepted_with_a_warning,
        the_settings_file_beats_the_environment_as_in_spark,
    )
)
