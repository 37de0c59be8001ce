"""The previous release, built from the history once and kept with the servers."""

import json
import os
import subprocess
import sys

from processes import Skip
from servers import INSTALL_DEADLINE_S, ROOT, SERVERS

RELEASE, SAMPLE = "0.4.0", "v4"  # the sample in tests/compat names the commit


def released_binary():
    directory = SERVERS / f"sparkc-{RELEASE}"
    if not (directory / "build/sparkc").exists():
        commit = json.loads((ROOT / f"tests/compat/{SAMPLE}/expected.json").read_text())["commit"]
        archive = subprocess.run(["git", "-C", ROOT, "archive", commit], capture_output=True, check=False)
        if archive.returncode:
            raise Skip(f"the history does not have release {RELEASE}")
        directory.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-xC", directory], input=archive.stdout, check=True)
        make = ["make", f"-j{os.cpu_count()}", "-sC", directory, "BUILD=build", "OPT=-O0"]
        subprocess.run(make, stdout=subprocess.DEVNULL, check=True, timeout=INSTALL_DEADLINE_S)
    return directory / "build/sparkc"


def run_with(binary):
    """Options for Scratch that put `binary` in place of today's."""
    return {
        "wrapper": (sys.executable, "-c", "import os, sys; os.execv(sys.argv[1], sys.argv[1:2] + sys.argv[3:])", binary)
    }
