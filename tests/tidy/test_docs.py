#!/usr/bin/env python3
"""The manual page and the completions follow the program's own tables."""
import os, re, shutil, subprocess, sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

ROOT, BUILD = Path(__file__).resolve().parents[2], Path(os.environ.get("SC_BUILD", Path(__file__).resolve().parents[2] / "build"))
SPARKC = str(BUILD / "sparkc")


def ask(*words):
    return subprocess.run([SPARKC, *words, "--help"], capture_output=True, text=True, check=True, timeout=WAIT_S).stdout


def options(command):
    return re.findall(r"^ +(?:-\w, )?(--[a-z-]+)", ask(command), re.M)


COMMANDS = [c for c in re.findall(r"^  (\w+) ", ask(), re.M) if c != "version"]


def manual():
    r = subprocess.run([sys.executable, ROOT / "packaging/man/man.py", SPARKC, "1.2.3"], stdin=open(ROOT / "roles/common/conf/keys.def"), capture_output=True, text=True, check=True)
    return r.stdout


def the_manual_has_every_command_and_option():
    page = manual()
    plain = page.replace("\\-", "-")
    missing = [c for c in COMMANDS if f".SS sparkc {c}\n" not in plain] + [o for c in COMMANDS for o in options(c) if f"\\fB{o}\\fR" not in plain]
    assert not missing, missing
    assert "@" not in re.sub(r"\S@\S", "", plain), "a place was not filled"
    if not shutil.which("groff"):
        return "the page's form: groff is missing"
    r = subprocess.run(["groff", "-ww", "-man", "-Tutf8"], input=page, capture_output=True, text=True)
    assert not r.stderr, r.stderr


def bash_completes_commands_options_and_values():
    def complete(*words):
        script = ('source contrib/completion/sparkc.bash; compopt() { :; }; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))\n'
                  '_sparkc "$1" "${@: -1}" "${COMP_WORDS[COMP_CWORD - 1]}"; printf "%s\\n" "${COMPREPLY[@]}"')
        r = subprocess.run(["bash", "-c", script, "bash", SPARKC, *words], cwd=ROOT, capture_output=True, text=True, timeout=WAIT_S)
        assert not r.stderr, r.stderr
        return r.stdout.split()
    assert set(COMMANDS) < set(complete("")), complete("")
    for c in COMMANDS:
        assert set(complete(c, "--")) == set(options(c)) | {"--help"}, c
    assert complete("sql", "--master", "local[") == ["local[*]"]
    assert "spark.sql.caseSensitive=" in complete("sql", "--conf", "spark.sql.ca")


def main():
    failed = 0
    for test in (the_manual_has_every_command_and_option, bash_completes_commands_options_and_values):
        name = test.__name__.replace("_", " ")
        try:
            skipped = test()
            print(f"skip {skipped}" if skipped else f"ok {name}")
        except (AssertionError, subprocess.SubprocessError) as e:
            failed += 1
            print(f"not ok {name}: {e}")
    return bool(failed)


sys.exit(main())
