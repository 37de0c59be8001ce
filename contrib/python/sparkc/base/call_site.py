"""Where the user's program has called PySpark."""

from __future__ import annotations

import os
import sys
import warnings
from inspect import CO_NESTED
from types import FrameType
from typing import Any

import pyspark

LIBRARIES = (os.path.dirname(pyspark.__file__) + os.sep, os.path.dirname(os.path.dirname(__file__)) + os.sep)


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


def warn(message: str, category: type[Warning] = UserWarning) -> None:
    """The warning names the program's line."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_code.co_filename.startswith(LIBRARIES):
        frame, level = frame.f_back, level + 1
    warnings.warn(message, category, level)


def _describe_line(frame: FrameType) -> str:
    """PySpark takes the notebook's counter for the cell, but that belongs to the next one."""
    shell = sys.modules["IPython"].get_ipython() if "ipykernel" in sys.modules and "IPython" in sys.modules else None
    name_cell = getattr(getattr(shell, "compile", None), "format_code_name", None)
    cell = name_cell(frame.f_code.co_filename) if name_cell else None  # ("Cell", "In[6]")
    if cell:
        return f"line {frame.f_lineno} in cell {cell[1].removeprefix('In').strip()}"
    return f"{frame.f_code.co_filename}:{frame.f_lineno}"


def capture(*ignored: Any) -> str:
    """Every Column operation records its caller, and PySpark tries to import IPython each time."""
    _, frame = find()
    return _describe_line(frame) if frame else ""
