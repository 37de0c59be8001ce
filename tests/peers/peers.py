"""What the tests against other programs share: where the build is, those programs' modules, and tests/peers/scan."""
import importlib, os, subprocess, sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, sample  # noqa: E402

BUILD = Path(os.environ.get("SC_BUILD", "build"))


def need(what, *modules):
    """The modules, from this Python or from the build's own (`make test` makes it). Without them the test of `what` is skipped."""
    try:
        return [importlib.import_module(m) for m in modules]
    except ImportError as e:
        venv = BUILD / "venv/bin/python"
        if venv.exists() and sys.executable != str(venv):
            os.execv(venv, [str(venv), *sys.argv])
        print(f"skip {what}: {e.name} is not installed")
        sys.exit(0)


def scan(*args):
    """What build/tests/peers/scan prints."""
    p = subprocess.run([BUILD / "tests/peers/scan", *map(str, args)], capture_output=True, text=True, timeout=WAIT_S)
    return p.stdout if p.returncode == 0 else f"status {p.returncode}: {p.stderr}"
