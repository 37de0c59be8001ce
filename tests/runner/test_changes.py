#!/usr/bin/env python3
"""`make check` finds the changed files, and the programs that belong to them."""

import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:1] = [str(TESTS), str(TESTS / "support")]
from processes import run_tests
from runner import changes, programs


def the_change_is_what_is_uncommitted_or_else_the_last_commit(scratch):
    root = scratch.directory

    def commit(name):
        (root / name).write_text(name)
        changes.git(root, "add", ".")
        settings = "-c user.name=t -c user.email=t@example.com -c commit.gpgsign=false".split()
        assert changes.git(root, *settings, "commit", "--no-verify", "-m", name)

    changes.git(root, "init")
    for name in "abc":
        commit(name)
    assert changes.changed_files(root=root) == ["c"]
    changes.git(root, "mv", "a", "moved")
    (root / "new é").touch()
    assert changes.changed_files(root=root) == ["a", "moved", "new é"]
    assert changes.changed_files("HEAD~2", root) == ["a", "b", "c", "moved", "new é"]


def files_select_their_programs(_):
    for path, wanted, unwanted in [
        ("roles/executor/operators/join/new.c", "join/test_join.c test_golden.py test_layout.py", "test_sort.c"),
        ("roles/common/functions/math/new.c", "functions/test_kernels.c sql/test_functions.py", "test_nested.c"),
        ("roles/driver/tables/files/stream/new.c", "test_streaming_files.py", "test_golden.py"),
        ("tests/python/test_io.py", "test_io.py", "test_udfs.py"),
        ("tests/python/rdd_cases.py", "test_rdd.py", "test_udfs.py"),
        ("tests/support/deployment.py", "test_deploy.py", "test_udfs.py"),
        ("tests/support/broken_disk.c", "unit/roles/", "test_udfs.py"),
        ("tests/fuzz/corpus/csv/new", "test_seeds.py", "test_csv.c"),
        ("README.md", "test_manual.py", "test_golden.py"),
    ]:
        selected = " ".join(changes.programs_for([path]))
        assert all(name in selected for name in wanted.split()) and unwanted not in selected, (path, selected)


def the_table_matches_the_tree(_):
    table, everything = changes.coverage(), programs.everything()
    for start, words in table.items():
        assert programs.matching(f"{start}*"), f"coverage.txt: no path starts with {start}"
        assert all(programs.named(word, everything) for word in words), f"coverage.txt: {words} has no such program"
    for source in programs.matching(*(f"{top}/**/*.c" for top in ("cmd", "include", "metrics", "net", "roles"))):
        assert source.startswith(tuple(table)), f"coverage.txt has no row for {source}"


sys.exit(
    run_tests(
        the_change_is_what_is_uncommitted_or_else_the_last_commit,
        files_select_their_programs,
        the_table_matches_the_tree,
    )
)
