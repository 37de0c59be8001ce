#!/usr/bin/env python3
"""Each function uses a clause of its call or refuses it: DISTINCT, FILTER, WITHIN GROUP, IGNORE NULLS and OVER."""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/support"), str(ROOT / "tests/bench")]
import bench_functions
from warehouse import Application, Warehouse

CLAUSES = ["DISTINCT", "FILTER (WHERE i > 3)", "WITHIN GROUP (ORDER BY i)", "IGNORE NULLS", "OVER (PARTITION BY n)"]
# These ask for what the function does anyway.
IDLE = {
    "DISTINCT": "min max min_by max_by first first_value last last_value any_value any some every bool_and bool_or",
    "IGNORE NULLS": "array_agg collect_list collect_set collect_union",
}


def with_clause(name, call, clause):
    """None if the function is an operator, or the call has such a clause already."""
    start = re.search(rf"\b{re.escape(name)}\(", call)
    if not start or clause.split()[0] in call:
        return None
    end, depth = start.end(), 1
    while depth:
        depth += {"(": 1, ")": -1}.get(call[end], 0)
        end += 1
    at = start.end() if clause == "DISTINCT" else end
    return f"{call[:at]} {clause} {call[at:]}"


class Extended(Warehouse):
    def settings(self):
        more = {f"spark.sql.{name}.enabled": "true" for name in ("timeType", "geospatial")}
        return super().settings() | more | {"spark.master": "local[1]"}


def explain(application, call):
    """None if it is refused. The names of columns are left out: they repeat a clause even where nothing has used it."""
    rows = application.sql("EXPLAIN " + (call if call.startswith("SELECT") else f"SELECT {call} AS x FROM t"))
    return None if isinstance(rows, str) else re.sub(r"#\d+| AS .*", "", rows[0][0])


def main(application):
    calls = bench_functions.calls()
    application.sql(f"CREATE TABLE t USING parquet AS {bench_functions.TABLE.format(rows=9)}")
    application.sql(bench_functions.METRICS)
    plain = {name: plan for name, call in calls.items() if (plan := explain(application, call))}
    assert len(plain) > 0.95 * len(calls), "the calls themselves are refused"
    failed = False
    for clause in CLAUSES:
        changed = {name: with_clause(name, calls[name], clause) for name in plain}
        same = {name for name, call in changed.items() if call and explain(application, call) == plain[name]}
        names = sorted(same ^ set(IDLE.get(clause, "").split()))
        print(f"not ok {clause} is ignored by, or no longer idle for: {' '.join(names)}" if names else f"ok {clause}")
        failed |= bool(names)
    return failed


with Extended() as warehouse, Application(warehouse) as session:
    sys.exit(main(session))
