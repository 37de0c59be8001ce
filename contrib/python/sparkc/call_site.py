"""Where the user's program has called PySpark."""

from __future__ import annotations

import os
import sys
from inspect import CO_NESTED
from types import FrameType
from typing import Any

import pyspark

LIBRARIES = (os.path.dirname(pyspark.__file__) + os.sep, os.path.dirname(__file__) + os.sep)


def name_wrapper(wrapper: Any, name: str) -> None:
    """Makes the wrapper's frames count as those of the method `name`."""
    code = wrapper.__code__
    wrapper.__code__ = code.replace(co_name=name, co_flags=code.co_flags & ~CO_NESTED)


def find() -> tuple[str, FrameType | None]:
    """The method that the program called, and the frame that it called from."""
    method = ""
    frame: FrameType | None = sys._getframe(1)
    while frame and frame.f_code.co_filename.startswith(LIBRARIES):
        if not frame.f_code.co_flags & CO_NESTED:  # those are the wrappers of decorators
            method = frame.f_code.co_name
        frame = frame.f_back
    return method, frame


def describe() -> str:
    """As Spark describes a job: "collect at app.py:12"."""
    method, frame = find()
    return f"{method} at {os.path.basename(frame.f_code.co_filename)}:{frame.f_lineno}" if frame else method
