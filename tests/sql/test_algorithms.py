#!/usr/bin/env python3
"""EXPLAIN names the algorithm of each join, aggregate and window, and EXPLAIN ANALYZE what it has used."""

import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
sys.path.insert(0, str(ROOT / "tests/support"))
from harness import SEED_SETTING, WAIT_S, environment

BAND = "a.id BETWEEN b.id AND b.id + 1"
EITHER = "(a.id = b.id OR a.id = b.id + 2)"
LIKE = "string(a.id) LIKE '%' || b.id || '%'"
FEW_KEYS = "a.id % 2 = b.id % 2"


def join(condition, rows=500):
    return f"SELECT count(*) FROM range(300000) a JOIN range({rows}) b ON {condition}"


def window(call, frame):
    return f"SELECT {call} OVER (ORDER BY id ROWS {frame}) FROM range(500)"


TOP = "SELECT * FROM (SELECT rank() OVER (PARTITION BY id % 3 ORDER BY id) r FROM range(500)) WHERE r < 3"
PLANNED = [  # the query, the excluded optimization, a pattern of its plan
    (join(BAND), "", r"RangeJoin .*using \[range search\] \(estimate: \d+\)"),
    (join(BAND), "RangeJoins", r"NestedLoopJoin (?!.*using)"),
    (join(EITHER), "", r"DisjunctiveJoin .*using \[hash table per disjunct\]"),
    (join(EITHER), "DisjunctiveJoins", r"NestedLoopJoin (?!.*using)"),
    (join(f"{EITHER} AND {BAND}"), "", r"DisjunctiveJoin .*using \[hash table per disjunct, range search\]"),
    (join(f"{EITHER} AND {BAND}"), "DisjunctiveJoins", "RangeJoin "),
    (join(LIKE), "", r"SubstringJoin .*using \[Aho-Corasick search\]"),
    (join(LIKE), "SubstringJoins", r"NestedLoopJoin (?!.*using)"),
    (join(f"{FEW_KEYS} AND {BAND}"), "", r"HashJoin .*using \[range search\]"),
    (join(f"{FEW_KEYS} AND {BAND}"), "RangeJoins", r"HashJoin (?!.*using)"),
    (join(BAND), "", r"UngroupedAggregate\(.*\(estimate: 1\)"),
    (TOP, "", "TopNWindow "),
    (window("sum(id)", "UNBOUNDED PRECEDING"), "", r"Window .*using running aggregate.*\(estimate: 500\)"),
    (window("count(id)", "100 PRECEDING"), "", "using removable aggregate"),
    (window("min(id)", "1 PRECEDING"), "", "using recomputation"),
    (window("min(id)", "100 PRECEDING"), "", "using two stacks"),
    (window("min(id)", "100 PRECEDING"), "SlidingStates", "using segment tree"),
    (window("percentile(id, 0.5)", "100 PRECEDING"), "", "using sliding multiset"),
    (window("percentile(id, 0.5)", "100 PRECEDING"), "SlidingStates", "using segment tree"),
]
USED = [  # the query, its operator, one algorithm that it uses
    (join(BAND), "RangeJoin", "range search"),
    (join(BAND, rows=2), "RangeJoin", "nested loop"),
    (join(EITHER), "DisjunctiveJoin", "hash table per disjunct"),
    (join(f"({FEW_KEYS} OR a.id % 3 = b.id % 3) AND {BAND}"), "DisjunctiveJoin", "range search"),
    (join(LIKE), "SubstringJoin", "Aho-Corasick search"),
    (join(f"{FEW_KEYS} AND {BAND}"), "HashJoin", "range search"),
    (join("a.id = b.id"), "HashJoin", "array lookup"),
    (join("a.id = b.id * 1000000"), "HashJoin", "hash table"),
    ("SELECT id % 10, count(*) FROM range(1000000) GROUP BY 1", "HashAggregate", "array lookup"),
    ("SELECT md5(string(id)), count(*) FROM range(2000) GROUP BY 1", "HashAggregate", "hash table"),
    ("SELECT xxhash64(id), count(*) FROM range(600000) GROUP BY 1", "HashAggregate", "pre-aggregation bypass"),
    (window("min(string(id))", "100 PRECEDING"), "Window", "segment tree"),
]


def outputs(scripts, master):
    script = "".join(f"{sql};\nSELECT '#';\n" for sql in scripts)
    command = [SPARKC, "sql", "-S", "--master", master, "--conf", f"{SEED_SETTING}=0"]
    done = subprocess.run(
        command, input=script, capture_output=True, text=True, timeout=WAIT_S, env=environment(Path.cwd())
    )
    assert done.returncode == 0, done.stderr[-2000:]
    return done.stdout.split("#\n")[:-1]


def planned():
    scripts = [f"SET spark.sql.optimizer.excludedRules={excluded}; EXPLAIN {sql}" for sql, excluded, _ in PLANNED]
    for (_, excluded, pattern), plan in zip(PLANNED, outputs(scripts, "local[2]"), strict=True):
        if not re.search(pattern, plan):
            yield f"no {pattern} with '{excluded}' excluded: {plan}"


def used(master):
    plans = outputs([f"EXPLAIN ANALYZE {sql}" for sql, _, _ in USED], master)
    for (_, operator, algorithm), plan in zip(USED, plans, strict=True):
        if algorithm not in ", ".join(re.findall(operator + r"\b.*used: \[(.*)\]", plan)).split(", "):
            yield f"{operator} has not used {algorithm}: {plan}"


def undocumented():
    names = re.findall(r'^SC_ALGORITHM\(\w+, "(.+)"', (ROOT / "metrics/events/algorithms.def").read_text(), re.M)
    return [name for name in names if f"`{name}`" not in (ROOT / "docs/tuning.md").read_text()]


def main():
    results = {
        "plans name their algorithms": list(planned()),
        "operators report what they use": list(used("local[2]")),
        "so they do from several executors": list(used("local-cluster[2,1,512]")),
        "the manual describes each algorithm": undocumented(),
    }
    for name, problems in results.items():
        print(f"not ok {name}" if problems else f"ok {name}", *problems, sep="\n  ")
    return any(results.values())


sys.exit(main())
