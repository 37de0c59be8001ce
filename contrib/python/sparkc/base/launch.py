"""What `sparkc submit` and `sparkc shell` leave for Python (cmd/python/launch.c): settings and a scratch directory."""

from __future__ import annotations

import os

from sparkc_shared.python39 import zip

# None in a process that sparkc did not launch.
DIRECTORY = os.environ.get("SPARKC_LAUNCH_DIR")


def settings() -> dict[str, str]:
    """Those of the command line, the properties file and the environment."""
    if not DIRECTORY:
        return {}
    with open(os.path.join(DIRECTORY, "settings"), "rb") as file:
        words = [os.fsdecode(word) for word in file.read().split(b"\0")[:-1]]
    return dict(zip(words[::2], words[1::2], strict=True))
