"""`make check`: builds, lints the changed files, and runs the test programs that belong to them."""

import argparse
import os
import re
import subprocess
import sys
from pathlib import Path

from support.harness import WAIT_S

from . import programs
from .supervisor import ROOT

C_SUFFIXES = (".c", ".h", ".def", ".inc")
C_CHECKS = [
    "tidy/test_layout",
    "tidy/test_tidy",
    "tidy/test_terms",
    "tidy/test_processes",
    "docs/test_reference",
    "fuzz/test_seeds",
]


def git(root, *arguments):
    """Its output, or None if it fails."""
    done = subprocess.run(["git", "-C", root, *arguments], capture_output=True, text=True, timeout=WAIT_S)
    return None if done.returncode else done.stdout.rstrip("\n")


def changed_files(base=None, root=ROOT):
    """Those that differ from `base`. By default: what is not committed, or if that is nothing, the last commit."""
    for revision in [base] if base else ["HEAD", "HEAD~"]:
        if not (ancestor := git(root, "merge-base", revision, "HEAD")):
            sys.exit(f"git does not know the revision {revision} here: set BASE, or run `make test`")
        names = git(root, "diff", "-z", "--name-only", "--no-renames", ancestor)
        names += git(root, "ls-files", "-z", "--others", "--exclude-standard")
        if names:
            break
    return sorted(filter(None, names.split("\0")))


def coverage():
    rows = [line.split() for line in Path(__file__).with_name("coverage.txt").read_text().splitlines()]
    return {row[0]: row[1:] for row in rows if row and row[0] != "#"}


def nearest(path, everything):
    """The programs of the closest directory above the path that has any."""
    for directory in Path(path).parents:
        if found := [name for name in everything if Path(name).parent == directory]:
            return found
    return []


def users(path, everything):
    """The programs that include, import or name a file of tests/."""
    file = Path(path)
    pattern = rf"\b{re.escape(f'{file.stem}.h' if file.suffix == '.c' else file.name)}\b"
    if file.suffix == ".py":
        pattern += rf"|^(from|import) (support\.)?{re.escape(file.stem)}\b"
    is_shared = path.startswith(("tests/support/", "tests/sim/"))
    candidates = [name for name in everything if is_shared or Path(name).parts[1] == file.parts[1]]
    return [name for name in candidates if re.search(pattern, (ROOT / name).read_text(), re.M)]


def words_for(path, everything):
    if path in everything:
        return [path, *(["tidy/test_tidy"] if path.endswith(".c") else [])]
    if path.endswith(".md") and not path.startswith("docs/"):
        return ["docs/test_manual"]
    table = coverage()
    words = table.get(max(filter(path.startswith, table), key=len, default=None), [])
    if path.startswith("tests/"):
        return words or users(path, everything) or nearest(path, everything)
    return words + nearest(f"tests/unit/{path}", everything) + (C_CHECKS if path.endswith(C_SUFFIXES) else [])


def programs_for(files, more_words=()):
    everything = programs.everything()
    return programs.select({*more_words, *(word for path in files for word in words_for(path, everything))})


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--base")
    parser.add_argument("--only", type=str.split, default=[])
    parser.add_argument("make", nargs="+", help="the command that takes CHECKED_FILES and CHECKED_PROGRAMS")
    args = parser.parse_args()
    files = changed_files(args.base)
    linted = [f for f in files if re.fullmatch(r"[\w./+-]+\.(c|h|py)", f) and (ROOT / f).is_file()]
    names = programs_for(files, args.only) or programs.select(C_CHECKS)
    print(f"{len(files)} changed files, {len(names)} test programs", flush=True)
    os.execvp(args.make[0], [*args.make, f"CHECKED_FILES={' '.join(linted)}", f"CHECKED_PROGRAMS={' '.join(names)}"])
