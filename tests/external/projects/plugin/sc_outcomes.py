"""A plugin of pytest: narrows a run to given tests, and writes outcomes as they come, so that a crash loses none."""

import json
import os
from pathlib import Path

import pytest

DIRECTORY = Path(os.environ["SC_OUTCOMES"])


def write(outcome, *tests):
    with (DIRECTORY / "outcomes.jsonl").open("a") as file:
        file.writelines(json.dumps([test, outcome]) + "\n" for test in tests)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    if wanted := set(json.loads((DIRECTORY / "wanted.json").read_text())):
        items[:] = [item for item in items if {item.nodeid, item.nodeid.partition("::")[0]} & wanted]


def pytest_collection_finish(session):
    write("unfinished", *(item.nodeid for item in session.items))


def pytest_runtest_logreport(report):
    if report.when == "call" or not report.passed:
        write("xfailed" if report.skipped and hasattr(report, "wasxfail") else report.outcome, report.nodeid)


def pytest_make_parametrize_id(val, argname):
    """pandera takes these from sets, so the numbers that pytest would give them differ between runs."""
    cls = val if isinstance(val, type) else type(val)
    if argname in ("dtype", "dtype_cls") and cls.__module__.startswith("pandera.engines."):
        return f"{cls.__module__.rpartition('.')[2]}.{cls.__name__}" + ("" if val is cls else f"({val})")
