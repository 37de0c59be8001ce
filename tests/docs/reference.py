"""What the tests of the reference pages share: the generator, which parses the .def tables, and the test report."""

import importlib.util
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

sys.dont_write_bytecode = True
spec = importlib.util.spec_from_file_location("generate", ROOT / "docs/generate.py")
generate = sys.modules["generate"] = importlib.util.module_from_spec(spec)
spec.loader.exec_module(generate)


def report(*checks):
    """Runs checks, each of which yields its problems. Returns the exit status."""
    failed = False
    for check in checks:
        name, problems = check.__name__.replace("_", " "), list(check())
        print(f"not ok {name}: {len(problems)}" if problems else f"ok {name}")
        for problem in problems:
            print(f"  {problem}")
        failed |= bool(problems)
    return int(failed)
