#!/usr/bin/env python3
"""The product's string literals use the standard terms, so that a user can search for what a message says."""

import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DIRECTORIES = ("cmd", "include", "metrics", "net", "roles")
SUFFIXES = (".c", ".h", ".def", ".inc")

# Only terms that are wrong in every context: "text", "place" or "round" also have proper uses.
AVOIDED = {
    r"(sub)?folders?": "directory",
    r"parted by": "separated by",
    r"whole numbers?": "integer",
    r"(?<!there )(is|are) no (?!longer\b|more\b)\w+": "is not a ...",
    r"memory is exhausted": "out of memory",
    r"damaged": "corrupt",
    r"exists already": "already exists",
    r"wants|(is|are) wanted": "requires",
    r"lasting": "persistent",
    r"given up": "aborted, failed",
}
# (file name, whole literal): identifiers, which are not prose.
ALLOWED = {
    ("folders.c", "folders"),  # names an internal reader, not shown to users
    ("hadoop.c", "write.folder-storage.path"),  # a property of Iceberg's
    ("call.c", "_$folder$"),  # the suffix of other programs' directory markers
}

STRING = r'"((?:\\.|[^"\\\n])*)"'
# Comments, character constants and #include lines are matched so that the quotes in them start no literal.
TOKEN = re.compile(
    rf"/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\\n])*'|#\s*include[^\n]*|(?P<run>{STRING}(?:\s*{STRING})*)",
    re.S,
)


def literals(source):
    """Yields (line, text) for each string literal, with adjacent literals joined as the compiler joins them."""
    for token in TOKEN.finditer(source):
        if token["run"]:
            yield source.count("\n", 0, token.start()) + 1, "".join(re.findall(STRING, token["run"]))


def findings(path, source):
    for line, text in literals(source):
        if (Path(path).name, text) in ALLOWED:
            continue
        words = re.sub(r"\\.", " ", text)  # the n of \n would hide the start of the next word
        for pattern, standard in AVOIDED.items():
            if match := re.search(rf"\b(?:{pattern})\b", words, re.I):
                yield f'{path}:{line}: "{match[0]}": write "{standard}"'


def check_sources():
    listed = subprocess.check_output(["git", "-C", ROOT, "ls-files", *DIRECTORIES], text=True).splitlines()
    paths = [path for path in listed if path.endswith(SUFFIXES)]
    if not paths:
        yield "no source files were found"
    for path in paths:
        yield from findings(path, (ROOT / path).read_text(encoding="utf-8"))


def check_scanner():
    cases = (
        ('f("create the folder");', 1),
        ('f("a whole "\n  "number");', 1),
        ('f("usage:\\nfolder");', 1),
        ('c = \'"\'; f("it is no JSON");', 1),
        ('f("there is no master, and it is no longer needed");', 0),
        ('/* "a folder" */ sc_folder_value(folder); // "damaged"', 0),
        ('#include "scan/folders.h"', 0),
    )
    for source, expected in cases:
        found = list(findings("sample.c", source))
        if len(found) != expected:
            yield f"{source!r}: expected {expected} findings, got {found}"


def main():
    failed = False
    for name, check in (
        ("the scanner finds planted terms, in literals only", check_scanner),
        ("string literals use the standard terms", check_sources),
    ):
        found = list(check())
        failed |= bool(found)
        print(f"not ok {name}: {len(found)}" if found else f"ok {name}")
        for line in found:
            print("  " + line)
    return failed


if __name__ == "__main__":
    sys.exit(main())
