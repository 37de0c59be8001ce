"""Python imports this at its start under `sparkc submit` and `sparkc shell`, whose PYTHONPATH begins here."""

import importlib
import importlib.machinery
import importlib.util
import os
import sys


def _run_shadowed() -> None:
    """Runs the sitecustomize that Python would have found without this one."""
    here = os.path.dirname(__file__)
    # Also the directories of earlier launches: one program may submit another.
    others = [p for p in sys.path if p != here and not os.path.exists(os.path.join(p, "sparkc_startup.py"))]
    spec = importlib.machinery.PathFinder.find_spec(__name__, others)
    if spec and spec.loader:
        sys.modules[__name__] = module = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)


if "SPARKC_LAUNCH_DIR" in os.environ:  # an executor removes it for its workers
    importlib.import_module("sparkc.startup").begin()
_run_shadowed()
