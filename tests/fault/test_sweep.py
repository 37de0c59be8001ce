#!/usr/bin/env python3
"""Some seconds of the sweep, in the ordinary build, where only the blocks of arenas can fail."""

import os
from pathlib import Path

SWEEP = Path(os.environ["SC_BUILD"]) / "tests/fault/sweep"
os.execv(SWEEP, [SWEEP, "--seconds", "3" if os.environ.get("SC_TEST_SAMPLE") else "10"])
