#!/usr/bin/env python3
"""A tag names one type, and code asks for the capabilities of catalogs, providers and formats, not their names."""

import re
import sys
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
from processes import run_tests

TOPS = ("cmd", "include", "metrics", "net", "roles")
SOURCES = {str(path.relative_to(ROOT)): path.read_text() for top in TOPS for path in (ROOT / top).rglob("*.[ch]")}
# Opaque handles, which each implementation of an interface defines for itself.
HANDLES = {"file", "lock", "manager", "sink"}
# Release 0.1.0 had two types of each name, and its files are not renamed.
OLDER = {"block_reader", "call", "frame", "node", "opt", "process", "run", "storage", "stream", "verdict", "worker"}
# The formats themselves, and the translation of Hive's SerDes and a metastore's entries to them.
KNOW_FORMATS = ("roles/common/formats/", "roles/driver/tables/files/serde.c", "roles/driver/compiler/parser/serde.c")
KNOW_FORMATS += ("roles/driver/tables/files/hive_avro.c", "roles/driver/catalog/external/")


# What tells catalogs or table formats apart. Statements that only Delta has keep its error classes.
KINDS = r"txn(?:\.|->)external|sc_external_\w+|in_metastore|catalog\.n\b|(?<!conf)_is_named\w*|_is_vended"
KINDS += r"|(?i:\w*iceberg_\w+)|DELTA_\w+"
DELTA_STATEMENTS = ("roles/driver/commands/ddl/maintain.c", "roles/driver/commands/modify/")
RELATION_HEADER = "roles/driver/compiler/relation.h"


def known_kinds(sources):
    commands = (path for path in sources if path.startswith(("roles/driver/commands/", "roles/driver/streaming/")))
    found = ((path, word) for path in commands for word in re.findall(KINDS, sources[path]))
    return [f"{path}: {word}" for path, word in found if "DELTA" not in word or not path.startswith(DELTA_STATEMENTS)]


def repeated_tags(sources):
    homes = defaultdict(list)
    for path, text in sources.items():
        for tag in re.findall(r"\b(?:struct|union|enum) sc_(\w+) \{", text):
            homes[tag].append(path)
    return {
        f"sc_{tag}": paths for tag, paths in homes.items() if tag not in HANDLES and len(paths) > 1 + (tag in OLDER)
    }


def tested_names(sources):
    rows = "".join((ROOT / "roles/common" / f).read_text() for f in ("formats/formats.def", "plan/providers.def"))
    listed = set(re.findall(r'^SC_\w+\("?([\w-]+)', rows, re.M)) - {"range"}  # a node of plans, as datasets are
    names = "|".join(name.replace("_", "-") for name in listed)
    comparison = r"(?:eqc?|cmp)\([^,;]*(?:format|provider|f->name)[^,;]*,\s*"
    test = rf'{comparison}(?:SC_STR\()?(?:"(?:{names})"|SC_(?:{names})_FORMAT)'
    outside = (path for path in sources if not path.startswith(KNOW_FORMATS))
    return [f"{path}: {found}" for path in outside for found in re.findall(test, sources[path], re.I)]


def read_backing(sources):
    compiler = (path for path in sources if path.startswith("roles/driver/compiler/") and path != RELATION_HEADER)
    return [path for path in compiler if re.search(r"(?:\.|->)backing\b", sources[path])]


def rows(table):
    return set(re.findall(r"^SC_(?:ERROR|CONF)\(\s*(\w+)", (ROOT / table).read_text(), re.M))


def constants_have_rows(_):
    """ccache ignores their headers, so an object may outlive a row that it uses."""
    text = "".join(path.read_text() for top in TOPS for path in (ROOT / top).rglob("*.def")) + "".join(SOURCES.values())
    name = r"([A-Z]\w*[A-Z0-9])\b"
    errors, raised = rows("include/base/errors.def"), set(re.findall(rf"SC_(?:E_|ERR\(\s*){name}", text))
    raised |= {
        f"{kind}_{rest}" for kind, rest in re.findall(rf"SC_(DELTA|MODIFY)_(?:COLUMN_)?ERR\([^,]+,\s*{name}", text)
    }
    assert not (gone := raised - errors - {"NONE", "ID_MAX"}), f"errors.def lacks {gone}"
    assert not (unused := errors - raised - set(re.findall(name, "".join(SOURCES.values())))), f"unused: {unused}"
    kernel_flags = set(re.findall(f"SC_K_{name}", SOURCES["roles/common/expr/eval/kernel.h"]))
    settings = rows("roles/common/conf/keys.def") | kernel_flags | {"ID_MAX"}
    assert not (gone := set(re.findall(f"SC_K_{name}", text)) - settings), f"keys.def lacks {gone}"


def a_tag_names_one_type(_):
    assert repeated_tags({"a.h": "struct sc_log {", "b.c": "enum sc_log {"})
    assert repeated_tags(dict.fromkeys("abc", "struct sc_run {"))
    assert not (found := repeated_tags(SOURCES)), found


def nothing_tests_the_name_of_a_provider_or_format(_):
    assert tested_names({"a.c": 'sc_str_ieqc(t->format, "parquet")'})
    assert tested_names({"a.c": "sc_str_eqc(p->scan.format, SC_KAFKA_FORMAT)"})
    assert not (found := tested_names(SOURCES)), f"use sc_provider_has or sc_format_has: {found}"


def commands_know_no_kind_of_catalog_or_format(_):
    for text in ("if (t->catalog.n)", "x->txn.external", "sc_run_is_named_table(x, n)", "SC_E_ICEBERG_OPERATION"):
        assert known_kinds({"roles/driver/commands/a.c": text}), text
    assert not (found := known_kinds(SOURCES)), f"use sc_catalog_ops, or a capability: {found}"


def the_compiler_does_not_look_into_the_backing_of_a_relation(_):
    assert read_backing({"roles/driver/compiler/a.c": "if (r->backing.stream)"})
    assert not (found := read_backing(SOURCES)), f"use the functions of {RELATION_HEADER}: {found}"


sys.exit(
    run_tests(
        constants_have_rows,
        a_tag_names_one_type,
        nothing_tests_the_name_of_a_provider_or_format,
        commands_know_no_kind_of_catalog_or_format,
        the_compiler_does_not_look_into_the_backing_of_a_relation,
    )
)
