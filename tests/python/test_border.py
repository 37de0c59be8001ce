"""The cases of border_cases.py, in time zones that take different paths."""

from pathlib import Path

import pytest
from programs import output
from support.harness import DEADLINE_S
from test_hook import installed

CASES = str(Path(__file__).with_name("border_cases.py"))


@pytest.mark.parametrize(("zone", "cases"), [("America/Sao_Paulo", "time"), ("UTC", "")])
@pytest.mark.nightly(one_in=2)
def test_cases(sandbox, zone, cases):
    options = "-q --tb=short --noconftest -p no:cacheprovider -p sparkc.pytest_plugin --sparkc".split()
    command = [sandbox.python, "-m", "pytest", *options, "-k", cases, CASES]
    result = sandbox.run(*command, timeout=DEADLINE_S, TZ=zone, PYTHONHASHSEED="0", **installed(sandbox))
    assert " passed" in output(result)[-1]
