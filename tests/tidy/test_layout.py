#!/usr/bin/env python3
"""The shape of the tree: layers inside the roles, private headers, directory sizes, where unit tests live."""

import os
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("SC_BUILD", ROOT / "build"))
SOURCE_ROOTS = ("cmd", "include", "metrics", "net", "roles")
# roles/common from the bottom up, as in its README. A directory may use lower rows, but not its own row's neighbours.
COMMON_ORDER = [
    ["column", "conf", "proto", "storage"],
    ["bundle", "shuffle"],
    ["value"],
    ["serde", "sketch"],
    ["arrow"],
    ["expr"],
    ["expr/eval"],
    ["functions"],
    ["linalg"],
    ["native"],
    ["graph", "ml"],
    ["plan"],
    ["formats"],
]
# Likewise roles/driver. "tables/*" is each provider by itself.
DRIVER_ORDER = [
    ["commit"],
    ["compiler", "metastore", "scheduler"],
    ["catalog", "cluster"],
    ["app"],
    ["session"],
    ["scripting", "tables"],
    ["cache"],
    ["query"],
    ["tables/files"],
    ["tables/define", "tables/diverted", "tables/snapshot"],
    ["tables/hosted"],
    ["commands", "streaming", "tables/*"],
    ["planner", "trial"],
    ["graph", "ml"],
    ["dispatch"],
    ["pipelines"],
    ["check", "connect"],
]
ORDERS = {"roles/common/": COMMON_ORDER, "roles/driver/": DRIVER_ORDER}
RANK = {role + d: i for role, order in ORDERS.items() for i, row in enumerate(order) for d in row}
# The calls upward: each registry and the prefix of the symbols that it lists.
REGISTRIES = {
    "roles/common/expr/eval/kernel.c": "sc_kernels_",
    "roles/common/native/bound.c": "sc_",
    "roles/driver/tables/provider.c": "sc_provider_",
}
FILES_MAX = 36  # source files in one directory


def sources():
    paths = (p for top in SOURCE_ROOTS for p in (ROOT / top).rglob("*") if p.suffix in (".c", ".h", ".def"))
    return sorted(str(p.relative_to(ROOT)) for p in paths)


def includes(files):
    """[(file, the project's file that it includes)]"""
    edges = []
    for f in files:
        for name in re.findall(r'^\s*#\s*include\s+"([^"]+)"', (ROOT / f).read_text(), re.M):
            found = [base / name for base in ((ROOT / f).parent, ROOT, ROOT / "include") if (base / name).is_file()]
            edges += [(f, os.path.relpath(p, ROOT)) for p in found[:1]]
    return edges


def calls(files):
    """[(file, the file that defines a symbol it uses)], from the object files: a declaration can hide a call."""
    objects = {str(BUILD / "obj" / f[:-2]) + ".o": f for f in files if f.startswith(tuple(ORDERS)) and f[-2:] == ".c"}
    listing = subprocess.run(["nm", "-APg", *objects], capture_output=True, text=True, check=True, timeout=300).stdout
    rows = [(objects[m[1]], m[2], m[3]) for m in re.finditer(r"^(.+): (\S+) (\w)", listing, re.M)]
    home = {symbol: f for f, symbol, kind in rows if kind != "U"}
    used = ((f, symbol) for f, symbol, kind in rows if kind == "U" and symbol in home)
    return [(f, home[s]) for f, s in used if not (f in REGISTRIES and s.startswith(REGISTRIES[f]))]


def layer(path):
    """(its directory, the rank of that), or None."""
    for d in Path(path).parents:
        rank = RANK.get(str(d), RANK.get(f"{d.parent}/*"))
        if rank is not None:
            return d, rank
    return None


def check_order(edges):
    for user, used in edges:
        if not any(user.startswith(role) and used.startswith(role) for role in ORDERS):
            continue
        above, below = layer(user), layer(used)
        if not above or not below:
            yield f"{used if above else user}: its directory is not in COMMON_ORDER or DRIVER_ORDER"
        elif above != below and not used.endswith("/natives.def") and below[1] >= above[1]:
            yield f"{user} may not use {used}"


def check_cmd(edges):
    lines = (ROOT / "cmd/role-headers.txt").read_text().splitlines()
    allowed = {line.split()[0] for line in lines if line and not line.startswith("#")}
    used = {(user, header) for user, header in edges if user.startswith("cmd/") and header.startswith("roles/")}
    for user, header in sorted(used):
        if header not in allowed:
            yield f"{user} includes {header}, which cmd/role-headers.txt does not list"
    for header in sorted(allowed - {header for _, header in used}):
        yield f"cmd/role-headers.txt lists {header}, which cmd/ does not include"


def check_private(edges):
    for user, used in edges:
        if used.endswith("/private.h") and os.path.dirname(user) != os.path.dirname(used):
            yield f"{user} may not include {used}"


def check_sizes(files):
    for directory, n in sorted(Counter(os.path.dirname(f) for f in files).items()):
        if n > FILES_MAX:
            yield f"{directory} has {n} source files, more than {FILES_MAX}: group them in subdirectories"


def check_mirror(directories):
    for d in directories:
        if not (ROOT / d).is_dir() or not d.startswith(SOURCE_ROOTS):
            yield f"tests/unit/{d} mirrors no source directory"


def check_planted(edges):
    faults = {
        "an upward include": check_order([("roles/common/value/a.c", "roles/common/serde/b.h")]),
        "an include of eval by expr": check_order([("roles/common/expr/a.c", "roles/common/expr/eval/b.h")]),
        "an include of a neighbour": check_order([("roles/common/serde/a.c", "roles/common/sketch/b.h")]),
        "an unknown directory": check_order([("roles/common/new/a.c", "roles/common/column/b.h")]),
        "an unlisted role header": check_cmd([*edges, ("cmd/cli/a.c", "roles/master/master.h")]),
        "a private header": check_private([("net/store/s3/a.c", "net/store/private.h")]),
        "the catalog's use of a provider": check_order([("roles/driver/catalog/a.c", "roles/driver/tables/files/b.h")]),
        "a command's use of Kafka": check_order([("roles/driver/commands/a.c", "roles/driver/tables/kafka/b.h")]),
        "one provider's use of another": check_order([("roles/driver/tables/x/a.c", "roles/driver/tables/y/b.h")]),
        "a crowded directory": check_sizes([f"net/{i}.c" for i in range(FILES_MAX + 1)]),
        "a stray unit test": check_mirror(["driver/app"]),
    }
    return [f"{name} is not reported" for name, found in faults.items() if not list(found)]


def main():
    files = sources()
    edges = includes(files)
    unit = ROOT / "tests/unit"
    checks = {
        "includes follow the order of layers": check_order(edges),
        "calls follow the order of layers": check_order(calls(files)),
        "cmd includes only the listed role headers": check_cmd(edges),
        "private headers stay in their directories": check_private(edges),
        "directories are small": check_sizes(files),
        "unit tests mirror the tree": check_mirror(
            sorted({str(p.parent.relative_to(unit)) for p in unit.rglob("*.c")})
        ),
        "planted faults are reported": check_planted(edges),
    }
    failed = False
    for name, check in checks.items():
        problems = sorted(set(check))
        failed |= bool(problems)
        print(f"not ok {name}:" if problems else f"ok {name}", *problems, sep="\n  ")
    return failed


sys.exit(main())
