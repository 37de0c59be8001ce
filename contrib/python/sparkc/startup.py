"""What runs before the program under `sparkc submit` and `sparkc shell`, and in each Python process that it starts."""

from __future__ import annotations

import atexit
import contextlib
import os
import signal
import sys

from . import hook
from .base import files, launch


def _clean_up(pid: int) -> None:
    """The cleanup process would act once this one has ended. Asking it earlier leaves nothing behind even briefly."""
    with contextlib.suppress(ChildProcessError):  # in a forked process, or below a wrapper script
        if os.waitpid(pid, os.WNOHANG) == (0, 0):
            os.kill(pid, signal.SIGUSR1)
            os.waitpid(pid, 0)


def begin() -> None:
    assert launch.DIRECTORY
    hook.install()
    files.use_directory(os.path.join(launch.DIRECTORY, "files"))
    if pid := os.environ.pop("SPARKC_CLEANUP_PID", None):
        atexit.register(_clean_up, int(pid))
    try:
        files.add_from_settings(launch.settings())
    except (OSError, ValueError) as error:
        # Python would report an exception from sitecustomize and run the program anyway.
        print(f"sparkc: {error}", file=sys.stderr, flush=True)
        os._exit(1)
