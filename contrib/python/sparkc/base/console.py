"""What a person sees in a shell or a notebook."""

from __future__ import annotations

import functools
import os
import sys
import sysconfig
from collections.abc import Callable
from types import TracebackType
from typing import Any

from pyspark.errors import PySparkException

from .call_site import LIBRARIES

SHORTENED = (PySparkException, KeyboardInterrupt)


@functools.cache
def _called_by_libraries() -> tuple[str, ...]:
    """The directories of what PySpark and sparkc call on their way to the server."""
    packages = (sys.modules.get(name) for name in ("grpc", "google.protobuf", "pyarrow", "sparkc_shared"))
    return tuple(os.path.dirname(package.__file__ or "") + os.sep for package in packages if package)


def _is_standard(file: str) -> bool:
    """Is it of Python's own library, or compiled with Cython as the core of gRPC is?"""
    return file.endswith((".pyx", ".pxi")) or (
        file.startswith((sysconfig.get_path("stdlib"), "<frozen ")) and "site-packages" not in file
    )


def own_frames(entry: TracebackType | None) -> TracebackType | None:
    """A copy without the frames of PySpark and sparkc, nor of what they call, unless that is the program again."""
    kept, is_within = [], False
    while entry:
        file = entry.tb_frame.f_code.co_filename
        is_called = is_within and (file.startswith(_called_by_libraries()) or _is_standard(file))
        if not (is_within := file.startswith(LIBRARIES) or is_called):
            kept.append(entry)
        entry = entry.tb_next
    short = None
    for entry in reversed(kept):
        short = TracebackType(short, entry.tb_frame, entry.tb_lasti, entry.tb_lineno)
    return short


def _show(error: BaseException, show: Callable[[TracebackType | None], Any]) -> None:
    """The error keeps its whole traceback, for `traceback.print_last()` and debuggers."""
    whole, was_alone = error.__traceback__, error.__suppress_context__
    context = error.__context__
    # What the client was handling is no concern of the program's, unlike an error that the program was handling.
    error.__suppress_context__ |= bool(context and not own_frames(context.__traceback__))
    error.__traceback__ = own_frames(whole)
    try:
        show(error.__traceback__)
    finally:
        error.__traceback__, error.__suppress_context__ = whole, was_alone
        sys.last_traceback = whole


def with_short_tracebacks(hook: Callable[..., Any]) -> Callable[..., Any]:
    """Of `sys.excepthook`."""

    def excepthook(kind: type, error: BaseException, entry: TracebackType | None) -> None:
        if isinstance(error, SHORTENED):
            _show(error.with_traceback(entry), lambda short: hook(kind, error, short))
        else:
            hook(kind, error, entry)

    return excepthook


def show_in_ipython(shell: Any, kind: type, error: BaseException, entry: Any, tb_offset: int | None = None) -> None:
    _show(error, lambda short: shell.showtraceback((kind, error, short), tb_offset=tb_offset))
