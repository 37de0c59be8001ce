"""A few of the tests that come inside the pyspark package; make pyspark runs all of them."""

import subprocess
import sys
from pathlib import Path


def test_the_quick_suites_have_no_regressions():
    done = subprocess.run([sys.executable, Path(__file__).with_name("suites.py"), "quick"], capture_output=True)
    assert done.returncode == 0, (done.stdout + done.stderr).decode()
