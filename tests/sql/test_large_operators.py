#!/usr/bin/env python3
"""Sorts, groups, joins and windows of more rows than a bucket or a cached table has, against plain Python."""

import collections
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
sys.path.insert(0, str(ROOT / "tests/support"))
from harness import WAIT_S, environment

RANDOM = random.Random(1)
LONGS = [None, -(2**63), -(2**63) + 1, -1, 0, 2**63 - 2, 2**63 - 1]
WIDE = [None, -(10**37), -(2**63) - 1, -(2**63), 2**63 - 1, 2**63, 2**64, 2**64 + 1, 10**37]
DOUBLES = [None, float("-inf"), -1e300, 0.0, 5e-324, float("inf")]
TEXTS = [None, "", "\0", "a", "a\0", "abcdefg", "abcdefg\0", "abcdefgh", "abcdefghijkl", "abcdefghijklm", "é" * 7]
ORDERS = [  # the column, whether it descends, whether nulls come last
    [("n", False, False)],
    [("n", True, False), ("s", False, True)],
    [("w", False, True), ("d", True, True)],
    [("w", True, False), ("n", False, True)],
    [("s", True, False), ("w", False, False)],
    [("s", False, False)],
    [("d", False, True), ("s", True, True)],
]
ROWS, KEYS, MODULUS = 400_000, 150_000, 1_000_003


def some(special, other):
    return RANDOM.choice(special) if RANDOM.random() < 0.6 else other


def text():
    """Prefixes of all lengths, and one beyond the depth of the splitters."""
    return RANDOM.choice(["x" * RANDOM.randrange(40), "y" * 300]) + RANDOM.choice(["", "\0", str(RANDOM.randrange(99))])


SORTED = [
    {
        "id": i,
        "n": some(LONGS, RANDOM.randrange(-(2**63), 2**63) >> RANDOM.randrange(64)),
        "w": some(WIDE, RANDOM.randrange(-(10**37), 10**37) >> RANDOM.randrange(120)),
        "d": some(DOUBLES, RANDOM.lognormvariate(0, 20)),
        "s": some(TEXTS, text()),
    }
    for i in range(12_000)
]


def sorts():
    for order in ORDERS:
        rows = SORTED
        for column, descends, nulls_last in reversed(order):
            nulls = [row for row in rows if row[column] is None]
            rest = sorted((row for row in rows if row[column] is not None), key=lambda r: r[column], reverse=descends)
            rows = rest + nulls if nulls_last else nulls + rest
        keys = ", ".join(f"{c} {'DESC' if d else 'ASC'} NULLS {'LAST' if last else 'FIRST'}" for c, d, last in order)
        yield f"SELECT id FROM sorted ORDER BY {keys}, id", [str(row["id"]) for row in rows]


def key_of(i):
    """The first keys differ; later a tenth of the rows has one key, and some have none."""
    if i > KEYS and i % 10 < 2:
        return 7 if i % 10 else None
    return i * 48271 % KEYS * 1_000_000_007


KEY = f"if(id > {KEYS} AND id % 10 < 2, if(id % 10 = 1, 7, NULL), id * 48271 % {KEYS} * 1000000007)"
VIEWS = f"""CREATE TEMPORARY VIEW sorted (id int, n bigint, w decimal(38), d double, s string) USING json
    OPTIONS (path 'sorted.json');
CREATE TEMPORARY VIEW t AS SELECT id, k, 'https://example.com/' || k AS s, if(id % 3 = 0, NULL, id) AS v
    FROM (SELECT id, {KEY} AS k FROM range({ROWS}));
"""
GROUPS = collections.defaultdict(list)
for number in range(ROWS):
    GROUPS[key_of(number)].append(number)


def digest(values):
    values = list(values)
    return [f"{len(values)}\t{sum(value * value % MODULUS for value in values)}"]


def digested(value, rows):
    return f"SELECT count(*), sum(pmod(x * x, {MODULUS})) FROM (SELECT ({value}) % {MODULUS} AS x FROM {rows})"


def groups():
    totals = digest(len(ids) + sum(i for i in ids if i % 3) + 3 * max(ids) for ids in GROUPS.values())
    for keys in "k", "s", "k, s", "named_struct('k', k)":
        yield digested("count(*) + nvl(sum(v), 0) + 3 * max(id)", f"t GROUP BY {keys}"), totals
    yield (
        digested("bigint(sum(double(id)) + 2 * percentile(id, 0.5))", "t GROUP BY k"),
        digest(sum(ids) + ids[len(ids) // 2] + ids[(len(ids) - 1) // 2] for ids in GROUPS.values()),
    )


def in_order():
    yield (
        digested("collect_list(id)[int(count(*) / 2)] + 3 * last(id)", "t GROUP BY s"),
        digest(ids[len(ids) // 2] + 3 * ids[-1] for ids in GROUPS.values()),
    )


def joins():
    """Among so many keys some share a tag."""
    keyed = [ids for key, ids in GROUPS.items() if key is not None]
    pairs = digest(a + 3 * b for ids in keyed for b in ids if b < 1.1 * KEYS and b % 10 > 1 for a in ids)
    for key in "k", "s":
        build = f"(SELECT * FROM t WHERE id < {1.1 * KEYS} AND id % 10 > 1)"
        yield digested("a.id + 3 * b.id", f"t a JOIN {build} b USING ({key})"), pairs
    # The build side has chains of all lengths up to 131,072 rows, and each is met twice.
    length = "if(id < 262144, int(log2(id + 1)), id DIV 40)"
    chains = collections.defaultdict(list)
    for i in range(ROWS):
        chains[(i + 1).bit_length() - 1 if i < 262144 else i // 40].append(i)
    build, probe = f"(SELECT id, {length} AS k FROM range({ROWS}))", "(SELECT id, id % 10000 AS k FROM range(20000))"
    pairs = f"(SELECT /*+ BROADCAST(b) */ a.id + 3 * b.id AS p FROM {probe} a JOIN {build} b USING (k))"
    yield digested("p", pairs), digest(a + 3 * b for a in range(20000) for b in chains.get(a % 10000, ()))


def windows():
    """Over a million rows are sorted by the hash of their partition."""
    rows = f"(SELECT id, string({KEY}) AS s FROM (SELECT id DIV 4 AS id FROM range({4 * ROWS})))"
    yield (
        digested("id + 3 * dense_rank() OVER (PARTITION BY s ORDER BY id DESC)", rows),
        digest(i + 3 * (len(ids) - at) for ids in GROUPS.values() for at, i in enumerate(ids) for _ in range(4)),
    )


def problems(directory, cases, *options):
    script = VIEWS + "".join(f"{sql};\nSELECT '#';\n" for sql, _ in cases)
    command, env = [SPARKC, "sql", "-S", *options], environment(directory)
    done = subprocess.run(command, input=script, capture_output=True, text=True, timeout=WAIT_S, cwd=directory, env=env)
    if done.returncode:
        return [done.stderr[-2000:]]
    outputs = [output.splitlines() for output in done.stdout.split("#\n")[:-1]]
    return [f"{sql}: {got[:5]}, not {want[:5]}" for (sql, want), got in zip(cases, outputs, strict=True) if got != want]


def main():
    cases, ordered = [*sorts(), *groups(), *joins(), *windows()], list(in_order())
    little = "--driver-memory", "24m"
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        (directory / "sorted.json").write_text("".join(json.dumps(row) + "\n" for row in SORTED))
        results = {
            "on several threads": problems(directory, cases, "--master", "local[3]"),
            "with little memory": problems(directory, cases, "--master", "local[2]", *little),
            "on two executors": problems(directory, cases, "--master", "local-cluster[2,1,512]"),
            "one thread keeps the order within groups": problems(directory, ordered, "--master", "local[1]"),
            "also with little memory": problems(directory, ordered, "--master", "local[1]", *little),
        }
    for name, found in results.items():
        print(f"not ok {name}" if found else f"ok {name}", *found, sep="\n  ")
    return any(results.values())


sys.exit(main())
