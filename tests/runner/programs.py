"""The test programs: where they are, how each kind is started, and how it reports its tests.

A program is named by its source file, relative to the root of the tree.
"""

import functools
import os
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path

from . import forked
from .supervisor import ROOT

LOAD_THE_LIBRARY = {"tests/peers/test_arrow_export.py", "tests/peers/test_capi.py"}
LOAD_THE_LIBRARY |= {
    "tests/sql/test_clauses.py",
    "tests/sql/test_ignored_settings.py",
    "tests/python/test_values.py",
}


def matching(*patterns):
    return sorted(str(path.relative_to(ROOT)) for pattern in patterns for path in ROOT.glob(pattern))


def everything():
    """Those of `make test`."""
    return matching("tests/unit/**/test_*.c", "tests/sim/test_*.c", "tests/*/test_*.py", "tests/sql/logic/*.test")


def named(word, programs):
    """A word is `unit` for all C programs, a part of a name, or the path of any other Python program."""
    found = [name for name in programs if (name.endswith(".c") if word == "unit" else word in name)]
    return found or ([word] if word.endswith(".py") and (ROOT / word).is_file() else [])


def select(words):
    programs = everything()
    if unknown := [word for word in words if not named(word, programs)]:
        sys.exit(f"no test program has this in its path: {', '.join(unknown)}")
    return sorted({name for word in words for name in named(word, programs)})


def without_network(command):
    """In a network namespace that has only loopback."""
    user = ["--user", "--map-current-user", "--keep-caps"] if os.geteuid() else []
    script = 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"'
    return ["unshare", *user, "--net", "sh", "-c", script, "sh", *command]


def is_pytest(name):
    return name.startswith("tests/python/")


def command(name, build):
    """As supervisor.start takes it."""
    python = Path(sys.executable).resolve()  # without the packages of pytest's environment
    if name.endswith(".c"):
        return [build / Path(name).with_suffix("")]
    if name.endswith(".test"):
        return [python, ROOT / "tests/sql/logic/run.py", ROOT / name]
    if is_pytest(name):
        return functools.partial(forked.run_pytest, ["-q", "-p", "no:cacheprovider", str(ROOT / name)])
    if name.startswith("tests/external/"):
        return [build / "spark-venv/bin/python", ROOT / name]
    return [python, ROOT / name]


def unstressed(name):
    """Its variable for the checked build."""
    rows = (line.split() for line in Path(__file__).with_name("unstressed.txt").read_text().splitlines())
    own = [row[1] for row in rows if row and name == f"tests/{row[0]}"]
    return {"SC_CHECKED_OFF": ",".join([*own, os.environ.get("SC_CHECKED_OFF", "")])}


def preloads(name):
    """AddressSanitizer must be the first library of a Python that loads ours. Python itself leaks."""
    if name not in LOAD_THE_LIBRARY or "address" not in os.environ.get("SC_TEST_SANITIZERS", ""):
        return {}
    runtime = subprocess.check_output(["gcc", "-print-file-name=libasan.so"], text=True).strip()
    return {"LD_PRELOAD": runtime, "LSAN_OPTIONS": "detect_leaks=0"}


def count(name, output):
    """Its tests that have passed, failed and were skipped."""
    if not name.endswith(".c"):
        marks = {"passed": "ok", "failed": "not ok", "skipped": "skip"}
        return Counter({outcome: len(re.findall(rf"^{mark} ", output, re.M)) for outcome, mark in marks.items()})
    counts = Counter(passed=len(re.findall(r"^\[       OK \]", output, re.M)))
    for outcome in "failed", "skipped":  # cmocka names these again in its summary
        counts[outcome] = len(set(re.findall(rf"^\[ +{outcome.upper()} +\] (?!.*\d+ test)(.*)", output, re.M)))
    return counts
