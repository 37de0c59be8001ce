"""What `sparkc submit` and `sparkc shell` leave for Python (cmd/python/launch.c): settings and a scratch directory."""

from __future__ import annotations

import atexit
import contextlib
import os
import signal
import sys

from sparkc_shared.python39 import zip

from . import files, hook

# None in a process that sparkc did not launch.
DIRECTORY = os.environ.get("SPARKC_LAUNCH_DIR")


def settings() -> dict[str, str]:
    """Those of the command line, the properties file and the environment."""
    if not DIRECTORY:
        return {}
    with open(os.path.join(DIRECTORY, "settings"), "rb") as file:
        words = [os.fsdecode(word) for word in file.read().split(b"\0")[:-1]]
    return dict(zip(words[::2], words[1::2], strict=True))


def _clean_up(pid: int) -> None:
    """The cleanup process would act once this one has ended. Asking it earlier leaves nothing behind even briefly."""
    with contextlib.suppress(ChildProcessError):  # in a forked process, or below a wrapper script
        if os.waitpid(pid, os.WNOHANG) == (0, 0):
            os.kill(pid, signal.SIGUSR1)
            os.waitpid(pid, 0)


def begin() -> None:
    """Runs before the program, and in each Python process that it starts."""
    assert DIRECTORY
    hook.install()
    files.use_directory(os.path.join(DIRECTORY, "files"))
    if pid := os.environ.pop("SPARKC_CLEANUP_PID", None):
        atexit.register(_clean_up, int(pid))
    try:
        files.add_from_settings(settings())
    except (OSError, ValueError) as error:
        # Python would report an exception from sitecustomize and run the program anyway.
        print(f"sparkc: {error}", file=sys.stderr, flush=True)
        os._exit(1)
