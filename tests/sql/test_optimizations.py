#!/usr/bin/env python3
"""Each name for spark.sql.optimizer.excludedRules has a text in the manual, and a test that fails without it."""

import re
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "docs"), str(TESTS / "sql/logic")]
import run
from reference import generate, report

# Those that no query of logic/ `needs`: the file, and its function or case that fails if the name is excluded.
ELSEWHERE = {
    "ColumnarLocalData": ("python/border_cases.py", "test_local_data_is_converted_by_column_unless_excluded"),
    "ColumnarResults": ("python/border_cases.py", "test_results_are_converted_by_column_unless_excluded"),
    "CommonSubexpressions": ("sql/logic/needs.test", "equal calls take the memory of one"),
    "EarlyRows": ("python/test_early_rows.py", "test_first_rows_come_before_the_last_are_made"),
    "LateMaterialization": ("sql/test_fast_paths.py", "late_columns"),
    "LookUpConstants": ("sql/logic/optimizations.test", "LookUpConstants"),
    "NarrowFeatures": ("python/test_growth.py", "test_linear_models_ignore_unused_features"),
    "RddLoops": ("python/border_cases.py", "test_loops_are_replaced_unless_excluded"),
    "RememberViews": ("sql/test_growth.py", "view_chains"),
    "ReuseSubplans": ("cluster/test_reuse.py", "shared_rows_are_the_same_in_local_mode"),
    "ShareSelfJoins": ("python/test_growth.py", "test_chain_of_self_joins"),
    "SpreadPython": ("python/test_partitions.py", "test_two_calls_run_at_once_and_rows_keep_their_order"),
}
OPTIMIZATIONS = [member for members in generate.read_optimizations().values() for member in members]
OPTIONAL = {optimization.name for optimization in OPTIMIZATIONS if not optimization.is_required}


def needed_names():
    for path in (TESTS / "sql/logic").glob("*.test"):
        for heading, records in run.cases(path.read_text()):
            for record in records:
                if heading.runs_in("local") and record.runs_in("local"):
                    yield from (name for directive in run.NEEDS for names in record.given(directive) for name in names)


def each_optimization_has_a_test():
    tested = {*needed_names(), *ELSEWHERE}
    for name in sorted(OPTIONAL - tested):
        yield f"{name} has none: add a query that needs it to tests/sql/logic/needs.test"
    for name in sorted(tested - OPTIONAL):
        yield f"{name} is not an optional optimization"


def the_named_tests_exist():
    for name, (path, test) in ELSEWHERE.items():
        if not re.search(rf"^(def {re.escape(test)}\(|case {re.escape(test)}$)", (TESTS / path).read_text(), re.M):
            yield f"{name}: tests/{path} has no {test}"


def each_optimization_is_described():
    return (f"{o.name} has no whole sentence" for o in OPTIMIZATIONS if not o.description.endswith("."))


sys.exit(report(each_optimization_has_a_test, the_named_tests_exist, each_optimization_is_described))
