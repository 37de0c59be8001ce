"""Answers the executor's requests for the stack of the worker's main thread (metrics/account/sampling.h).

A thread does it, because a signal would interrupt the system calls of users' libraries. It sleeps between requests.
"""

from __future__ import annotations

import _thread
import contextlib
import os
import socket
import sys
from types import FrameType

STACK_BYTES_MAX = 8192
FRAMES_MAX = 80  # of a deeper stack, the outermost and the innermost half of these
HIDDEN_FILES = ("<sparkc_", "<string>", "<frozen importlib")
IDLE_IN = ("<sparkc_worker/protocol.py>", "<sparkc_worker/daemon.py>")
SEPARATORS = str.maketrans(";\n", "  ")


def _describe(frame: FrameType) -> str:
    code = frame.f_code
    return f"{code.co_name} ({os.path.basename(code.co_filename.strip('<>'))}:{frame.f_lineno})".translate(SEPARATORS)


def _fold(innermost: FrameType, is_running: bool) -> bytes:
    """A frame of the worker or the import system is kept only if it is the innermost."""
    frames = [innermost]
    frame = innermost.f_back
    while frame:
        if not frame.f_code.co_filename.startswith(HIDDEN_FILES):
            frames.append(frame)
        frame = frame.f_back
    if len(frames) > FRAMES_MAX:
        del frames[FRAMES_MAX // 2 : -FRAMES_MAX // 2]
    names = ["Python", *map(_describe, reversed(frames)), *([] if is_running else ["(waiting)"])]
    return ";".join(names).encode(errors="replace")[:STACK_BYTES_MAX]


def _answer(connection: socket.socket, main_thread: int, state: bytes) -> None:
    frame = sys._current_frames().get(main_thread)
    if frame and frame.f_code.co_filename not in IDLE_IN:
        with contextlib.suppress(BlockingIOError):
            connection.send(_fold(frame, state == b"R"), socket.MSG_DONTWAIT | socket.MSG_NOSIGNAL)


def _serve(connection: socket.socket, main_thread: int) -> None:
    with contextlib.suppress(OSError):
        while state := connection.recv(1):
            _answer(connection, main_thread, state)


def start(descriptor: int) -> None:
    """The thread is not one of `threading`'s, so users' code neither lists nor joins it."""
    os.set_inheritable(descriptor, False)
    with contextlib.suppress(RuntimeError):  # no thread can be started
        _thread.start_new_thread(_serve, (socket.socket(fileno=descriptor), _thread.get_ident()))
