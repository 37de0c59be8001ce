#!/usr/bin/env python3
"""Processes run random DDL and DML on one warehouse and are killed at random. The final state must be that of some
serial order of the statements that succeeded, and of any whose process died before it could tell. SC_SEED picks a
run's statements, SC_ROUNDS their number."""

import os
import random
import select
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S
from warehouse import Application, Warehouse

PROCESSES, STATEMENTS, TABLES = 3, 4, ("a", "b")
# What a statement may fail with when it comes at the wrong time.
REFUSALS = {
    "CONCURRENT_MODIFICATION",
    "TABLE_OR_VIEW_NOT_FOUND",
    "TABLE_OR_VIEW_ALREADY_EXISTS",
    "SCHEMA_NOT_FOUND",
    "SCHEMA_NOT_EMPTY",
    "SCHEMA_ALREADY_EXISTS",
    "PARTITIONS_NOT_FOUND",
}
SQL = {
    "create": "CREATE TABLE d.{t} PARTITIONED BY (p) AS SELECT {n} AS v, {p} AS p",
    "clone": "CREATE TABLE d.{t} PARTITIONED BY (p) AS SELECT v + {n} AS v, p FROM d.{u}",
    "append": "INSERT INTO d.{t} (v, p) VALUES ({n}, 0), ({n}, 1)",
    "overwrite": "INSERT OVERWRITE d.{t} (v, p) VALUES ({n}, {p})",
    "replace": "INSERT OVERWRITE d.{t} PARTITION (p = {p}) (v) VALUES ({n})",
    "copy": "INSERT INTO d.{t} (v, p) SELECT CAST(count(*) * 1000 + {n} AS INT), {p} FROM d.{u} WHERE v > 0",
    "increment": "INSERT INTO d.{t} (v, p) SELECT CAST(count(*) * 1000 + {n} AS INT), {p} FROM d.{t} WHERE v > 0",
    "column": "ALTER TABLE d.{t} ADD COLUMN c{n} INT",
    "drop partition": "ALTER TABLE d.{t} DROP PARTITION (p = {p})",
    "truncate": "TRUNCATE TABLE d.{t}",
    "rename": "ALTER TABLE d.{t} RENAME TO d.{u}",
    "drop": "DROP TABLE d.{t}",
    "drop schema": "DROP DATABASE d",
    "cascade": "DROP DATABASE d CASCADE",
    "create schema": "CREATE DATABASE d",
}
WEIGHTS = [3, 2, 3, 2, 2, 6, 2, 2, 1, 1, 1, 1, 0.5, 0.3, 1]


def step(state, kind, t, u, n, p):
    """The model. A state is None (no schema) or {table: (added columns, partitions, rows)}; False if it fails."""
    if state is None or kind == "create schema":
        return {} if state is None and kind == "create schema" else False
    if kind in ("drop schema", "cascade"):
        return None if kind == "cascade" or not state else False
    if (t in state) == (kind in ("create", "clone")) or (kind in ("clone", "copy") and u not in state):
        return False
    rest = {name: table for name, table in state.items() if name != t}
    if kind in ("drop", "rename"):
        return rest if kind == "drop" else u not in state and {**rest, u: state[t]}
    columns, partitions, rows = state.get(t, ((), (), ()))
    if kind == "column":
        columns += (f"c{n}",)
    elif kind == "drop partition":
        if p not in partitions:
            return False
        partitions, rows = [x for x in partitions if x != p], [row for row in rows if row[1] != p]
    elif kind in ("create", "overwrite"):
        partitions, rows = (), [(n, p)]
    elif kind in ("copy", "increment"):
        rows = [*rows, (len(state[u if kind == "copy" else t][2]) * 1000 + n, p)]
    elif kind == "clone":
        rows = [(v + n, q) for v, q in state[u][2]]
    elif kind == "replace":
        rows = [*(row for row in rows if row[1] != p), (n, p)]
    else:
        rows = [*rows, (n, 0), (n, 1)] if kind == "append" else []
    return {**rest, t: (columns, tuple(sorted({*partitions, *(q for _, q in rows)})), tuple(sorted(rows)))}


def observe(a):
    if ("d",) not in a.sql("SHOW DATABASES"):
        return None
    state = {}
    for _, t, _ in a.sql("SHOW TABLES IN d"):
        columns = tuple(c for (c,) in a.sql(f"SHOW COLUMNS IN d.{t}") if c not in ("v", "p"))
        partitions = tuple(int(name[2:]) for (name,) in a.sql(f"SHOW PARTITIONS d.{t}"))
        state[t] = (columns, partitions, tuple(a.sql(f"SELECT v, p FROM d.{t} ORDER BY v, p")))
    return state


def has_serial_order(state, histories, final, seen):
    """A history is one process's [(statement, is certain)], in its order."""
    key = repr((state and sorted(state.items()), *map(len, histories)))
    if key in seen:
        return False
    seen.add(key)
    if state == final and not any(certain for history in histories for _, certain in history):
        return True
    for i, history in enumerate(histories):
        after = step(state, *history[0][0]) if history else False
        remaining = [*histories[:i], history[1:], *histories[i + 1 :]]
        if after is not False and has_serial_order(after, remaining, final, seen):
            return True
    return False


def serve(root):
    """A child: answers each line of statements separated by semicolons with one outcome a statement."""
    with Application(Warehouse(root)) as a:
        os.write(1, b"ready\n")
        for line in sys.stdin:
            for statement in line.split(";"):
                os.write(1, f"{a.sql(statement) or 'done'}\n".encode())


def read_line(child):
    assert select.select([child.stdout], [], [], WAIT_S)[0], "a process hangs"
    return child.stdout.readline().decode().strip()


def spawn(w):
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    w.processes.append(subprocess.Popen([sys.executable, __file__, w.root], bufsize=0, **pipes))
    assert read_line(w.processes[-1]) == "ready"
    return w.processes[-1]


def history_of(child, statements, counts):
    history = []
    for statement in statements:
        outcome = read_line(child)
        counts[outcome or "killed"] = counts.get(outcome or "killed", 0) + 1
        assert outcome in ("", "done", *REFUSALS), f"{statement}: {outcome}"
        if outcome in ("", "done"):
            history.append((statement, outcome == "done"))
        if not outcome:
            break
    return history


def run(w, observer, rng, rounds):
    def draw():
        return rng.choices(list(SQL), WEIGHTS)[0], *rng.sample(TABLES, 2), next(numbers), rng.randrange(2)

    children, counts = [spawn(w) for _ in range(PROCESSES)], {}
    for number in range(rounds):
        observer.sql("CREATE DATABASE IF NOT EXISTS d")
        for t in TABLES:
            observer.sql(f"DROP TABLE IF EXISTS d.{t}")
            if rng.random() < 0.8:
                assert observer.sql(SQL["create"].format(t=t, n=1, p=0)) == []
        numbers, before = iter(range(2, 1000)), observe(observer)
        plans = [[draw() for _ in range(STATEMENTS)] for _ in children]
        for child, plan in zip(children, plans, strict=True):
            text = ";".join(SQL[kind].format(t=t, u=u, n=n, p=p) for kind, t, u, n, p in plan)
            child.stdin.write(text.encode() + b"\n")
        if number % 4 == 0:
            time.sleep(rng.random() * 0.02)
            children[0].kill()
        histories = [history_of(child, plan, counts) for child, plan in zip(children, plans, strict=True)]
        if number % 4 == 0:
            children[0].wait()
            children[0] = spawn(w)
        final = observe(observer)
        assert has_serial_order(before, histories, final, set()), f"from {before} by {histories} to {final}"
    return counts


def main():
    seed = int(os.environ.get("SC_SEED", "1"))
    lost_update = [[(("column", "a", "b", n, 0), True)] for n in (2, 3)]
    assert not has_serial_order({"a": ((), (), ())}, lost_update, {"a": (("c2",), (), ())}, set())
    with Warehouse() as w, Application(w) as observer:
        counts = run(w, observer, random.Random(seed), int(os.environ.get("SC_ROUNDS", "120")))
    print(f"ok every outcome has a serial order (seed {seed}): {counts}")


if len(sys.argv) > 1:
    serve(sys.argv[1])
else:
    main()
