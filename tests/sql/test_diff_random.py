#!/usr/bin/env python3
"""sparkc diff of a random table and a shuffled copy with rounding, permuted arrays and planted differences.

SC_SEED is the first seed, and SC_SECONDS how long to go on with further ones."""

import json
import math
import os
import random
import struct
import subprocess
import sys
import tempfile
import time
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment, usual_master

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"
FIXED_SEEDS = 4
CLASSES = EQUAL, ROUNDING, ARRAY_ORDER, CHANGED = range(4)
NAMES = ("equal", "rounding", "array_order", "changed")
TOLERANCES = {"double": 1e-10, "float": 1e-6}
TYPES = ("int", "string", "double", "float", "array<int>", "array<double>", "array<struct<x:double,y:double>>")
MAP = "map<string,double>"


@dataclass
class Case:
    types: list[str]
    has_key: bool = False
    is_crowded: bool = False  # rows may be within the tolerance of others than their copy
    a: list[list] = field(default_factory=list)
    b: list[list] = field(default_factory=list)
    counts: Counter = field(default_factory=Counter)


def stored(x: float, kind: str) -> float:
    return struct.unpack("f", struct.pack("f", x))[0] if kind == "float" else x


def value(rng: random.Random, kind: str, distinct: int) -> Any:
    """Numbers are equal or far apart, and arrays are sorted, so that rows which are alike are equal."""
    if kind.startswith("array"):
        return sorted((element(rng, kind[6:-1], distinct) for _ in range(rng.randrange(5))), key=repr)
    if kind == MAP:
        return {key: element(rng, "double", distinct) for key in rng.sample("abc", rng.randrange(3))}
    if kind in TOLERANCES and rng.random() < 0.02:
        return rng.choice([math.nan, math.inf, -math.inf])
    return element(rng, kind, distinct)


def element(rng: random.Random, kind: str, distinct: int) -> Any:
    if kind.startswith("struct"):
        return {name: element(rng, "double", distinct) for name in "xy"}
    n = rng.randrange(distinct)
    if kind in TOLERANCES:
        return stored((-1.01) ** n * n, kind)
    return str(n) if kind == "string" else n


def with_noise(rng: random.Random, x: Any, kind: str, noise: float) -> Any:
    if isinstance(x, list):
        return [with_noise(rng, y, "double", noise) for y in x]
    if isinstance(x, dict):
        return {key: with_noise(rng, y, "double", noise) for key, y in x.items()}
    return stored(x * (1 + rng.uniform(-noise, noise) * TOLERANCES[kind]), kind) if isinstance(x, float) else x


def copy_of(rng: random.Random, x: Any, kind: str, noise: float, permutes: bool) -> tuple[Any, int]:
    y = with_noise(rng, x, kind, noise)
    if isinstance(x, list) and permutes:
        order = rng.sample(range(len(x)), len(x))
        if [x[i] for i in order] != x:
            return [y[i] for i in order], ARRAY_ORDER
    return y, EQUAL if repr(x) == repr(y) else ROUNDING


def unheard_of(kind: str, n: int) -> Any:
    if kind.startswith("array"):
        return [unheard_of(kind[6:-1], n)]
    if kind.startswith(("struct", "map")):
        return {"x": n * 1e12, "y": 1.0}
    return stored(n * 1e12, kind) if kind in TOLERANCES else f"new {n}" if kind == "string" else -n


def table(rng: random.Random, rows: int) -> Case:
    if rng.random() < 0.2:
        case = Case(rng.choices(list(TOLERANCES), k=rng.randint(2, 4)), is_crowded=True)
        span = 100 * rows ** (1 / len(case.types))  # in tolerances
        for _ in range(rows):
            case.a.append([stored(1 + rng.random() * span * TOLERANCES[kind], kind) for kind in case.types])
        return case
    case = Case(rng.choices([*TYPES, MAP], k=rng.randint(1, 6)), has_key=rng.random() < 0.4)
    distinct, nulls = rng.choice([2, 5, 1000]), rng.choice([0, 0.2])
    for _ in range(rows):
        case.a.append([None if rng.random() < nulls else value(rng, kind, distinct) for kind in case.types])
    if case.has_key or rng.random() < 0.3:
        case.types.insert(0, "int")
        case.a = [[i, *row] for i, row in enumerate(case.a)]
    return case


def generate(rng: random.Random, sizes: list[int]) -> Case:
    case = table(rng, rng.choice(sizes))
    noise, share, permutes = rng.choice([1e-4, 0.1, 0.4]), rng.choice([0.01, 0.5, 1, 1]), rng.random() < 0.5
    planted = rng.sample(range(len(case.a)), min(len(case.a), rng.choice([0, 0, 1, 3, 20])))
    for n, row in enumerate(case.a):
        is_touched = rng.random() < share
        cells = [
            copy_of(rng, x, kind, noise, permutes) if is_touched else (x, EQUAL)
            for x, kind in zip(row, case.types, strict=True)
        ]
        fate = rng.choice(["changed", "missing", "extra"]) if n in planted else ""
        if fate == "missing":
            case.counts[fate] += 1
            continue
        if fate == "extra":
            case.counts[fate] += 1
            case.b.append([unheard_of(kind, n + 1) for kind in case.types])
        if fate == "changed":
            i = rng.randrange(case.has_key, len(row))
            cells[i] = unheard_of(case.types[i], n + 1), CHANGED
        case.b.append([x for x, _ in cells])
        case.counts[NAMES[max(k for _, k in cells)]] += 1
        case.counts.update(f"c{i}.{NAMES[k]}" for i, (_, k) in enumerate(cells) if k != EQUAL)
    rng.shuffle(case.b)
    return case


def side(path: Path, case: Case, rows: list[list]) -> str:
    path.write_text("".join(json.dumps({f"c{i}": x for i, x in enumerate(row)}) + "\n" for row in rows))
    schema = ", ".join(f"c{i} {kind}" for i, kind in enumerate(case.types))
    return f"(SELECT r.* FROM (SELECT from_json(value, '{schema}') AS r FROM text.`{path}`))"


def certain(case: Case, counts: Counter) -> Counter:
    """Without a key, a changed row cannot be told from a missing and an extra one."""
    if case.has_key:
        return +counts
    result = Counter({name: counts[name] + counts["changed"] for name in ("missing", "extra")})
    result.update({name: counts[name] for name in NAMES[:CHANGED] if not case.is_crowded})
    return +result


def problem(directory: Path, case: Case) -> str:
    sides = side(directory / "a", case, case.a), side(directory / "b", case, case.b)
    options = ["--json", "--master", usual_master(2), *["--key=c0"] * case.has_key]
    done = subprocess.run(
        [SPARKC, "diff", *sides, *options, "--conf=spark.ui.enabled=false"],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        cwd=directory,
        env=environment(str(directory)),
        timeout=WAIT_S,
        check=False,
    )
    if done.returncode not in (0, 1):
        return done.stderr[:500]
    report = json.loads(done.stdout)
    counts = Counter(report["rows"])
    for column in report["columns"]:
        counts.update({f"{column['name']}.{name}": column[name]["count"] for name in NAMES if name in column})
    got = done.returncode, certain(case, counts)
    want = int(any(case.counts[name] for name in ("changed", "missing", "extra"))), certain(case, case.counts)
    return "" if got == want else f"{got} instead of {want}"


def main() -> int:
    first, seconds = int(os.environ.get("SC_SEED", "0")), float(os.environ.get("SC_SECONDS", "0"))
    sizes = [1, 10, 300, 300, 3000, 3000, 40000] if "SC_SECONDS" in os.environ else [300]
    seed, failures, end = first, 0, time.monotonic() + seconds
    with tempfile.TemporaryDirectory(prefix="sc-diff-") as directory:
        while seed < first + FIXED_SEEDS or time.monotonic() < end:
            case = generate(random.Random(seed), sizes)
            found = problem(Path(directory), case)
            failures += bool(found)
            name = f"seed {seed}, {len(case.a)} {'crowded ' * case.is_crowded}rows of {' '.join(case.types)}"
            print(f"not ok {name}: {found}" if found else f"ok {name}", flush=True)
            seed += 1
    return int(failures > 0)


sys.exit(main())
