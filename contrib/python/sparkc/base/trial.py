"""Under --trial, local files too are reached through the engine's storage, which keeps changes from the originals."""

from __future__ import annotations

import os
import re

VARIABLE = "SPARKC_TRIAL"  # cmd/api/trial.h

IS_ON = bool(os.environ.get(VARIABLE))
if IS_ON and not re.match(r"[a-zA-Z][\w+.-]*:/", os.environ[VARIABLE]):  # the program may change its directory
    os.environ[VARIABLE] = os.path.abspath(os.environ[VARIABLE])
