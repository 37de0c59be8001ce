#!/usr/bin/env python3
"""A clause that the parser accepts is used or refused: code outside the parser reads every member of the syntax tree.

The compiler finds the uses, in a copy of the header whose members are deprecated."""

import itertools
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
HEADER = ROOT / "roles/driver/compiler/parser/ast.h"
BUCKETING = "roles/driver/compiler/bucketing.h"  # a part of the tree that the catalog shares
BUILD = Path(os.environ.get("SC_BUILD", ROOT / "build")).resolve()
CLANG = ["clang", "-std=c17", "-D_GNU_SOURCE", '-DSC_VERSION=""', "-Iinclude", "-I.", f"-I{BUILD}/gen", "-fsyntax-only"]
# Places and heights need no reader. The others are the parser's own notes: how a star or an inner join was written, and
# the kind of a constraint, which it passes on as `beyond`.
NO_CLAUSES = {"at", "depth", "implied_star", "comma"}
OWN_KIND = b'const char *kind;    /* "CHECK constraint" */'
USE = re.compile(r"^(\S+):(\d+):(\d+): warning: '(\w+)' is deprecated: (\d+)", re.M)


def clang(*arguments):
    return subprocess.run([*CLANG, *arguments], cwd=ROOT, capture_output=True, text=True, check=True)


def members(header):
    """{the offset at which its name ends: (its struct or the member that it is part of, the name)}"""

    def fields(nodes, owner):
        for node, after in itertools.zip_longest(nodes, nodes[1:], fillvalue={}):
            if node["kind"] == "FieldDecl" and "name" in node:
                yield node["loc"]["offset"] + node["loc"]["tokLen"], (owner, node["name"])
            elif node["kind"] == "RecordDecl":
                yield from fields(node.get("inner", []), node.get("name") or after.get("name") or owner)

    dump = "".join(
        clang("-Xclang", "-ast-dump=json", "-Xclang", f"-ast-dump-filter={prefix}", header).stdout
        for prefix in ("sc_ast_", "sc_bucketing")
    )
    return dict(field for record in re.split(r"(?m)^(?=\{)", dump)[1:] for field in fields([json.loads(record)], ""))


def read_in(path, header):
    lines = path.read_bytes().splitlines()
    for file, line, column, name, offset in USE.findall(
        clang("-fno-caret-diagnostics", "-include", header, path).stderr
    ):
        rest = lines[int(line) - 1][int(column) - 1 :] if file == str(path) else b""
        if not re.match(rb"\.?" + name.encode() + rb" =[^=]", rest):
            yield int(offset)


def includes_header(path):
    return "parser/ast.h" in (BUILD / "obj" / path.relative_to(ROOT).with_suffix(".d")).read_text()


def unread(directory):
    whole = HEADER.read_bytes().replace(f'#include "{BUCKETING}"'.encode(), (ROOT / BUCKETING).read_bytes())
    (header := Path(directory, "ast.h")).write_bytes(whole)
    text, left = whole, members(header)
    assert len(left) > 300 and ("sc_bucketing", "sort") in left.values(), "the members were not found"
    for offset in sorted(left, reverse=True):
        end = text.index(b"]", offset) + 1 if text[offset] == ord("[") else offset
        text = text[:end] + b' __attribute__((deprecated("%d")))' % offset + text[end:]
    header.write_bytes(text)
    left = {offset: member for offset, member in left.items() if member[1] not in NO_CLAUSES}
    del left[whole.index(OWN_KIND) + OWN_KIND.index(b";")]
    paths = [
        path for path in ROOT.glob("roles/driver/**/*.c") if path.parent != HEADER.parent and includes_header(path)
    ]
    mentions = {path: set(re.findall(r"(?:\.|->|struct )(\w+)", path.read_text())) for path in paths}

    def promise(path):
        """Few files need to be compiled if those come first that also name what a member is part of."""
        names = mentions[path]
        return sum(100 if owner in names else 1 for owner, name in left.values() if name in names)

    while mentions and promise(path := max(mentions, key=promise)):
        del mentions[path]
        for offset in read_in(path, header):
            left.pop(offset, None)
    return [".".join(member) for member in left.values()]


with tempfile.TemporaryDirectory() as scratch:
    ignored = unread(scratch)
print(f"not ok nothing reads these members of ast.h: {', '.join(ignored)}" if ignored else "ok every member is read")
sys.exit(bool(ignored))
