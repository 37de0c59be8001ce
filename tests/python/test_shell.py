"""`sparkc shell`."""

import os
import pty
import re
import select
import signal
import subprocess
import textwrap

import pytest
from programs import ENDLESS, output
from server import SPARKC, WAIT_S
from support.harness import SLOTS


def test_names_options_and_the_users_startup_file(sandbox):
    lines = "print(sc.appName, sc.master, MINE)\nsql('SELECT nope')\nsql('SELECT 6 * 7').first()[0]\n"
    startup = sandbox.write("startup.py", "MINE = spark.range(2).count()")
    result = sandbox.run(SPARKC, "shell", "--master", "local[3]", input=lines, PYTHONSTARTUP=startup)
    assert output(result) == ["PySparkShell local[3] 2", "42"]
    assert "available as 'spark'" in result.stderr and "UNRESOLVED_COLUMN" in result.stderr


@pytest.mark.nightly
def test_a_failed_start_ends_the_shell(sandbox):
    result = sandbox.run(SPARKC, "shell", "--master", "nowhere", input="print('open')\n")
    assert (result.returncode, result.stdout) == (1, "") and "nowhere" in result.stderr
    assert sandbox.run(SPARKC, "shell", "app.py").returncode == 2


def test_another_front_end_gets_its_options(sandbox):
    sandbox.write(
        "lib/IPython/__main__.py", "import os, sys\nprint(sys.argv[1:], os.path.isfile(os.environ['PYTHONSTARTUP']))"
    )
    result = sandbox.run(SPARKC, "shell", "--ipython", PYTHONPATH="lib", PYSPARK_DRIVER_PYTHON_OPTS=" --no-banner  -x")
    assert output(result) == ["['--no-banner', '-x'] True"]


@pytest.mark.nightly
def test_remote(sandbox, server):
    result = sandbox.run(SPARKC, "shell", "--remote", server.url, input="print(spark.conf.get('spark.master'))\n")
    assert output(result) == [f"local[{SLOTS}]"]


@pytest.mark.nightly
def test_progress_bar_and_ctrl_c_on_a_terminal(sandbox):
    terminal, side = pty.openpty()

    def expect(text):
        seen = b""
        while text not in seen:
            assert select.select([terminal], [], [], WAIT_S)[0], seen
            seen += os.read(terminal, 4096)

    streams = dict.fromkeys(["stdin", "stdout", "stderr"], side)
    env = sandbox.env | {"TERM": "dumb"}
    with subprocess.Popen([SPARKC, "shell", "--master", "local[1]"], cwd=sandbox.directory, env=env, **streams) as p:
        try:
            os.close(side)
            expect(b">>> ")
            os.write(terminal, ENDLESS.encode() + b"\n")
            expect(b"Running for")
            p.send_signal(signal.SIGINT)
            expect(b">>> ")
            os.write(terminal, b"spark.range(6).count() * 1001\nexit()\n")
            expect(b"6006")
            assert p.wait(WAIT_S) == 0
        finally:
            p.kill()
            os.close(terminal)


@pytest.mark.nightly
def test_an_error_and_ctrl_c_print_only_the_programs_frames(sandbox):
    lines = f"""
        import signal, traceback
        def step(df): return df.select("nope")

        spark.range(1).transform(step)
        print(len(traceback.extract_tb(__import__("sys").last_value.__traceback__)) > 5)
        _ = signal.signal(signal.SIGALRM, signal.default_int_handler), signal.alarm(1)
        {ENDLESS}
        spark.range(2).count()
    """
    result = sandbox.run(SPARKC, "shell", input=textwrap.dedent(lines))
    assert output(result) == ["True", "2"]
    assert re.findall(r'File "(.*?)".* in (\S+)', result.stderr) == [
        ("<stdin>", f) for f in ("<module>", "step", "<module>")
    ]
    assert "UNRESOLVED_COLUMN" in result.stderr and "KeyboardInterrupt" in result.stderr
    assert len(result.stderr.splitlines()) < 20, result.stderr
