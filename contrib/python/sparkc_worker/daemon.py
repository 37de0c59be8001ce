"""The warm parent of workers. It runs no code of users, so all sessions share it.

Each message on the control socket brings three descriptors: a new worker's socket, lifeline and socket for samples.
The daemon writes to the lifeline how the worker ended, and kills its process group when the executor closes it.
"""

from __future__ import annotations

import contextlib
import ctypes
import gc
import importlib
import mmap
import os
import select
import signal
import socket
import sys
import traceback
from collections.abc import Iterable
from typing import NoReturn

from . import sampler
from .protocol import LENGTH, Channel, Kind

CONTROL_FD = 3
PR_SET_PDEATHSIG = 1
PRELOADED = ("pyarrow", "pyspark.worker", "sparkc_worker.jobs")
# They would double the time to the first call of a function that needs neither.
PRELOADED_ONCE_USED = ("pyarrow.compute", "pandas")


def _preload(names: Iterable[str]) -> None:
    gc.disable()
    for name in names:
        with contextlib.suppress(Exception):  # a worker tries again, and reports what it lacks
            importlib.import_module(name)
    gc.freeze()  # so that collections in workers leave these pages shared
    gc.enable()


class _UsedModules:
    """An import hook that tells the daemon which modules its workers import, so that later ones inherit them."""

    def __init__(self) -> None:
        self._is_used = mmap.mmap(-1, len(PRELOADED_ONCE_USED))  # shared with the workers
        self._missing = dict(enumerate(PRELOADED_ONCE_USED))

    def find_spec(self, name: str, path: object, target: object = None) -> None:
        if name in PRELOADED_ONCE_USED:
            self._is_used[PRELOADED_ONCE_USED.index(name)] = 1

    def preload(self) -> None:
        if names := [self._missing.pop(i) for i in list(self._missing) if self._is_used[i]]:
            _preload(names)


def _run_jobs(channel: Channel) -> None:
    channel.send(Kind.STARTED, LENGTH.pack(os.getpid()))
    if generator := sys.modules.get("numpy.random"):
        generator.seed()  # or all workers would draw the same numbers; the module `random` sees to that itself
    try:
        from . import jobs
    except Exception as error:
        channel.send(Kind.UNUSABLE, f"{type(error).__name__}: {error}".encode(errors="replace"))
    else:
        jobs.serve(channel)


def _describe(status: int) -> bytes:
    code = os.waitstatus_to_exitcode(status)
    if code >= 0:
        return f"exited with status {code}".encode()
    name = next((s.name for s in signal.Signals if s == -code), f"signal {-code}")
    return f"was killed by {name} ({signal.strsignal(-code)})".encode()


class _Daemon:
    def __init__(self) -> None:
        self.control = socket.socket(fileno=CONTROL_FD)
        self.libc = ctypes.CDLL(None)
        self.used_modules = _UsedModules()
        sys.meta_path.insert(0, self.used_modules)
        self.lifelines: dict[int, int] = {}  # by process ID, of workers that have not been reaped
        self.signalled, self.wakeup = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.set_wakeup_fd(self.wakeup, warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)

    def become_worker(self, parent: int, data: int, lifeline: int, samples: int) -> NoReturn:
        status = 1
        try:
            os.setpgid(0, 0)
            self.libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
            signal.set_wakeup_fd(-1)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            self.control.close()
            for descriptor in (lifeline, self.signalled, self.wakeup, *self.lifelines.values()):
                os.close(descriptor)
            os.set_inheritable(data, False)
            if os.getppid() == parent:
                sampler.start(samples)
                _run_jobs(Channel(socket.socket(fileno=data)))
                status = 0
        except (EOFError, ConnectionError):  # the executor wants no more
            status = 0
        except BaseException:
            traceback.print_exc()
        finally:
            os._exit(status)

    def fork(self, data: int, lifeline: int, samples: int) -> None:
        parent = os.getpid()
        try:
            pid = os.fork()
        except OSError as error:
            with contextlib.suppress(OSError):
                os.write(lifeline, f"could not be forked ({error.strerror})".encode())
            os.close(lifeline)
        else:
            if not pid:
                self.become_worker(parent, data, lifeline, samples)
            with contextlib.suppress(OSError):  # the child does the same; one of us is first
                os.setpgid(pid, pid)
            self.lifelines[pid] = lifeline
        os.close(data)
        os.close(samples)

    def kill(self, pid: int) -> None:
        """Until it is reaped, no other process can have its ID."""
        with contextlib.suppress(OSError):
            os.killpg(pid, signal.SIGKILL)

    def reap(self) -> None:
        with contextlib.suppress(BlockingIOError):
            os.read(self.signalled, 4096)
        with contextlib.suppress(ChildProcessError):
            while ended := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT):
                self.kill(ended.si_pid)  # what it has left running
                status = os.waitpid(ended.si_pid, 0)[1]
                if (lifeline := self.lifelines.pop(ended.si_pid, None)) is not None:
                    with contextlib.suppress(OSError):
                        os.write(lifeline, _describe(status))
                    os.close(lifeline)

    def step(self) -> bool:
        """False when the executor has ended."""
        poll = select.poll()
        for descriptor in (CONTROL_FD, self.signalled, *self.lifelines.values()):
            poll.register(descriptor, select.POLLIN)
        ready = {descriptor for descriptor, _ in poll.poll()}
        for pid in [pid for pid, lifeline in self.lifelines.items() if lifeline in ready]:
            self.kill(pid)
            os.close(self.lifelines.pop(pid))
        if self.signalled in ready:
            self.reap()
        if CONTROL_FD in ready:
            message, descriptors, _, _ = socket.recv_fds(self.control, 1, 3)
            if not message:
                return False
            self.used_modules.preload()
            self.fork(*descriptors)
        return True


def serve() -> NoReturn:
    os.environ["SPARK_PYTHON_RUNTIME"] = "PYTHON_WORKER"
    os.environ.setdefault("OMP_NUM_THREADS", "1")  # a worker has one core
    _preload(PRELOADED)
    daemon = _Daemon()
    try:
        while daemon.step():
            pass
    except Exception:
        traceback.print_exc()
    for pid in daemon.lifelines:
        daemon.kill(pid)
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    os._exit(0)
