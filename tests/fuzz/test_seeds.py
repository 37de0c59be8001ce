#!/usr/bin/env python3
"""Replays the seeds of every fuzz target."""
import os, subprocess, sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

root, build = Path(os.environ.get("SC_ROOT", ".")), Path(os.environ.get("SC_BUILD", "build"))
failed = 0
for source in sorted((root / "tests/fuzz").glob("fuzz_*.c")):
    name = source.stem.removeprefix("fuzz_")
    p = subprocess.run([build / "tests/fuzz" / f"replay_{name}", root / "tests/fuzz/corpus" / name], capture_output=True, text=True, timeout=WAIT_S)
    failed |= p.returncode != 0
    print(f"ok {name}: {p.stdout.strip()}" if p.returncode == 0 else f"not ok {name}: status {p.returncode}: {(p.stdout + p.stderr)[-2000:]}")
sys.exit(failed)
