#!/usr/bin/env python3
"""C code starts processes through net/daemon/child.h. Replacing a process with exec starts none."""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
from processes import Scratch, run_tests

SOURCE_ROOTS = ("cmd", "contrib", "include", "metrics", "net", "roles")
# All but the first are from release 0.1.0.
ALLOWED = {
    "net/daemon/child.c": ["posix_spawnp", "fork"],
    "net/gossip/carrier.c": ["posix_spawn"],
    "roles/executor/operators/script/process.c": ["fork"],
    "roles/worker/forker.c": ["fork"],
}
CALLS = r"v?fork|_Fork|forkpty|clone3?|daemon|(?:posix|pidfd)_spawnp?|popen|system|wordexp"
STARTS = re.compile(rf"(?<![\w.])(?<!->)(?:(?:{CALLS})(?=\s*\()|(?:SYS|__NR)_(?:v?fork|clone3?)\b)")
NOT_CODE = re.compile(r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.S)


def starts(text: str) -> list[str]:
    return STARTS.findall(NOT_CODE.sub(" ", text))


def processes_start_in_one_way(_: Scratch) -> None:
    paths = (p for top in SOURCE_ROOTS for p in (ROOT / top).rglob("*") if p.suffix in (".c", ".h", ".def"))
    found = {str(p.relative_to(ROOT)): calls for p in paths if (calls := starts(p.read_text()))}
    others = {path: calls for path, calls in found.items() if calls != ALLOWED.get(path)}
    assert not others, f"use sc_child_spawn or sc_child_fork: {others}"
    assert found == ALLOWED, f"remove from ALLOWED: {ALLOWED.keys() - found.keys()}"


def planted_calls_are_reported(_: Scratch) -> None:
    for code in ("p = fork();", "vfork ()", "e?e:posix_spawnp(&p,", "syscall(SYS_clone3, &a)", "c = '\"'; _Fork()"):
        assert starts(code), code
    assert not starts('/* fork() */ sc_child_fork(p); puts("fork()"); f->clone(x); start_daemon(d); execv(a, b);')


sys.exit(run_tests(processes_start_in_one_way, planted_calls_are_reported))
