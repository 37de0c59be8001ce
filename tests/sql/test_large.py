#!/usr/bin/env python3
"""Statements as programs write them: very long, wide or deep. Each is answered, or refused by name, within a minute of CPU time."""
import os, resource, subprocess, sys, tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

SPARKC = Path(os.environ.get("SC_BUILD", "build")) / "sparkc"


def many(text, n, between=", "):
    return between.join(text.format(i=i, next=i + 1) for i in range(n))


CASES = {
    "in_list": (f"SELECT count(*) FROM range(200000) WHERE id IN ({many('{i}', 100000)})", "100000\n"),
    "in_list_of_pairs": (f"SELECT count(*) FROM range(99) WHERE (id, id) IN ({many('({i}L, {i}L)', 10000)})", "99\n"),
    "ors": (f"SELECT count(*) FROM range(30000) WHERE {many('id = {i}', 20000, ' OR ')}", "20000\n"),
    "ands": (f"SELECT count(*) FROM range(3000) WHERE {many('id <> {i}', 2000, ' AND ')}", "1000\n"),
    "ranges": (f"SELECT count(*) FROM range(9000) WHERE {many('id BETWEEN {i} AND {next}', 3000, ' OR ')}", "3001\n"),
    "sum": (f"SELECT {many('id', 900, ' + ')} FROM range(1, 2)", "900\n"),
    "sum_too_deep": (f"SELECT {many('id', 9000, ' + ')} FROM range(1, 2)", "[FAILED_TO_PARSE_TOO_COMPLEX]"),
    "values": (f"SELECT count(*) FROM VALUES {many('({i}, 1)', 100000)}", "100000\n"),
    "columns": (f"SELECT {many('id + {i}', 10000)} FROM range(1)", many("{i}", 10000, "\t") + "\n"),
    "case": (f"SELECT sum(CASE {many('WHEN id = {i} THEN {i}', 5000, ' ')} END) FROM range(1000)", "499500\n"),
    "unions": (f"SELECT count(*) FROM ({many('SELECT id + {i} FROM range(2)', 2000, ' UNION ALL ')})", "4000\n"),
    "joins": (f"SELECT count(*) FROM range(5) {many('JOIN range(5) t{i} USING (id)', 60, ' ')}", "5\n"),
    "steps": (f"FROM range(1) {many('|> SELECT id + 1 + 1 + 1 + 1 + 1 + 1 id', 300, ' ')}", "1800\n"),
    "steps_that_double": (f"WITH t0 AS (FROM range(1, 2)), {many('t{next} AS (SELECT id + id id FROM t{i})', 50)} SELECT id FROM t50 WHERE id > 0", f"{2**50}\n"),
    "aliases_that_double": (f"SELECT c50 FROM (SELECT id c0, {many('c{i} + c{i} c{next}', 50)} FROM range(1, 2))", "[STATEMENT_TOO_COMPLEX]"),
    "cases_in_steps": (f"FROM range(1) {many('|> SET id = if(id = {i}, id + 1, id) |> WHERE id > 0', 100, ' ')}", "100\n"),
    "nullifs": (f"SELECT {'nullif(' * 12}id{', 7)' * 12} FROM range(1)", "0\n"),
    "nullifs_too_deep": (f"SELECT {'nullif(' * 40}id{', 7)' * 40} FROM range(1)", "[STATEMENT_TOO_COMPLEX]"),
    "windows": (f"SELECT {many('sum(id) OVER (ORDER BY id + {i})', 100, ' + ')} FROM range(1, 2)", "100\n"),
    "subqueries": (f"SELECT {many('(SELECT count(*) FROM range({next}) b WHERE b.id = a.id)', 100, ' + ')} FROM range(1) a", "100\n"),
    "distincts": (f"SELECT {many('count(DISTINCT id + {i})', 200, ' + ')} FROM range(3)", "600\n"),
    "stack": ("SELECT count(*) FROM (SELECT stack(70000, id, id) FROM range(2))", "140000\n"),
    "stack_too_high": ("SELECT stack(7000000, 1)", "[STATEMENT_TOO_COMPLEX]"),
}
resource.setrlimit(resource.RLIMIT_CPU, (60, 60))  # inherited: each sparkc has that much
failed = 0
for name, (statement, want) in CASES.items():
    with tempfile.NamedTemporaryFile("w", suffix=".sql") as f:
        print(statement, file=f, flush=True)
        try:
            got = subprocess.run([SPARKC, "sql", "-S", "-f", f.name], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=WAIT_S).stdout
        except subprocess.TimeoutExpired:
            got = "no answer"
    failed += not got.startswith(want)
    print(f"ok {name}" if got.startswith(want) else f"not ok {name}: {got[:300]!r}", flush=True)
sys.exit(failed != 0)
