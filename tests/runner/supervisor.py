"""Runs one program within limits, and removes its processes and temporary files however it ends.

The supervisor is a process with a session of its own, so it still does that after SIGKILL to the runner's group.
"""

import contextlib
import multiprocessing
import os
import re
import resource
import signal
import subprocess
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path

from support.harness import DEADLINE_S, WAIT_S, environment

from . import descendants

ROOT = Path(__file__).resolve().parents[2]
STOP_SIGNALS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT}
POLL_S = 0.1
REPORT_LINES = 40
MIB = 1 << 20
# A user's usual limits, whatever those of the machine that runs the tests.
SOFT_DESCRIPTORS = 1024
STACK_BYTES = 8 * MIB
started = []  # a Popen that is freed may reap its process


@dataclass
class Limits:
    """Of a program with all its descendants."""

    seconds: float = DEADLINE_S
    seconds_variable: str = "SC_TEST_DEADLINE"
    memory_mib: int = int(os.environ.get("SC_TEST_MEMORY_MIB", 4096))
    files_mib: int = int(os.environ.get("SC_TEST_FILES_MIB", 4096))
    processes: int = int(os.environ.get("SC_TEST_PROCESSES", 1000))
    output_mib: int = 64
    descriptors: int = int(os.environ.get("SC_TEST_DESCRIPTORS", SOFT_DESCRIPTORS))  # the hard limit of each process


@dataclass
class Result:
    problems: list = field(default_factory=list)
    output: str = ""
    was_stopped: bool = False  # by the runner
    elapsed_s: float = 0
    cpu_s: float = 0
    memory_mib: int = 0  # the peak, as is the next
    files_mib: int = 0


def directory_bytes(directory):
    size = 0
    for parent, _, names in os.walk(directory):
        for name in [".", *names]:
            with contextlib.suppress(OSError):
                size += os.lstat(f"{parent}/{name}").st_blocks * 512
    return size


class Watch:
    def __init__(self, limits, directory, log):
        self.limits, self.directory, self.log = limits, directory, log
        self.tree = descendants.Descendants()
        self.result = Result()
        self.resident_mib = self.bound_mib = self.next_peak_mib = 0
        self.start = self.next_file_check = time.monotonic()

    def measure_memory(self, resident):
        """Resident sizes are cheap, but count a page for each forked process. So they only decide when to measure."""
        previous_mib, self.resident_mib = self.resident_mib, sum(resident.values()) // MIB
        self.bound_mib = min(self.resident_mib, self.bound_mib + max(0, self.resident_mib - previous_mib))
        if self.bound_mib > self.limits.memory_mib or self.resident_mib > self.next_peak_mib:
            self.next_peak_mib = max(self.next_peak_mib, 1.1 * self.resident_mib)
            self.bound_mib = sum(descendants.proportional_bytes(*each) for each in resident.items()) // MIB
            self.result.memory_mib = max(self.result.memory_mib, self.bound_mib)

    def measure_files(self, pids):
        """The kernel's counters see every disk, but no tmpfs. Takes at most a hundredth of a core."""
        before = time.process_time()
        size = max(sum(map(descendants.written_bytes, ["self", *pids])), directory_bytes(self.directory))
        self.result.files_mib = max(self.result.files_mib, size // MIB)
        self.next_file_check = time.monotonic() + min(10, 100 * (time.process_time() - before))

    def exceeded(self):
        limits, result, memory = self.limits, self.result, self.tree.memory()
        self.measure_memory(memory)
        if time.monotonic() >= self.next_file_check:
            self.measure_files(memory)
        if time.monotonic() - self.start > limits.seconds:
            yield f"it did not end within {limits.seconds:g} s ({limits.seconds_variable})"
            yield from (f"it was running: {descendants.command_line(pid)}" for pid in sorted(memory)[:20])
        if result.memory_mib > limits.memory_mib:
            largest = descendants.command_line(max(memory, key=memory.get))
            yield f"it used more than {limits.memory_mib} MiB of memory (SC_TEST_MEMORY_MIB), most of it in: {largest}"
        if result.files_mib > limits.files_mib:
            yield f"it wrote more than {limits.files_mib} MiB of files (SC_TEST_FILES_MIB)"
        if len(memory) > limits.processes:
            yield f"it had more than {limits.processes} processes (SC_TEST_PROCESSES)"
        if os.fstat(self.log.fileno()).st_size > limits.output_mib * MIB:
            yield f"it printed more than {limits.output_mib} MiB"

    def follow(self, pid):
        """Returns when the program and its descendants have ended, or have to."""
        result, statuses, last_seen = self.result, {}, time.monotonic()
        while not result.problems and descendants.reap(statuses):
            if pid not in statuses:
                last_seen = time.monotonic()
            elif statuses[pid] or time.monotonic() > last_seen + WAIT_S:
                result.problems += [f"it left running: {descendants.command_line(p)}" for p in self.tree.memory()]
                break
            received = signal.sigtimedwait({*STOP_SIGNALS, signal.SIGCHLD}, POLL_S)
            result.was_stopped = bool(received) and received.si_signo in STOP_SIGNALS
            result.problems += ["the run was stopped"] if result.was_stopped else self.exceeded()
        if status := statuses.get(pid):
            result.problems.append(f"exit status {status}" if status > 0 else f"signal: {signal.strsignal(-status)}")


def set_limit(kind, soft, hard):
    """Within the present hard limit, which only root could raise."""
    present = resource.getrlimit(kind)[1]
    hard = hard if present == resource.RLIM_INFINITY else min(hard, present)
    resource.setrlimit(kind, (min(soft, hard), hard))


def prepare_program(limits):
    """Between fork and exec. A background job inherits some signals ignored, but tests rely on them."""
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_SETMASK, [])
    descendants.prctl(descendants.PR_SET_PDEATHSIG, signal.SIGKILL)
    set_limit(resource.RLIMIT_NOFILE, SOFT_DESCRIPTORS, limits.descriptors)  # sparkc raises the soft limit
    set_limit(resource.RLIMIT_STACK, STACK_BYTES, STACK_BYTES)
    if resource.getrlimit(resource.RLIMIT_FSIZE)[0] == resource.RLIM_INFINITY:  # holds between two measurements too
        resource.setrlimit(resource.RLIMIT_FSIZE, (2 * limits.files_mib * MIB, resource.RLIM_INFINITY))


def sanitizer_options(directory):
    """Reports go to files, since a job survives an executor's crash and nobody reads that log.

    LeakSanitizer crashes on the thread-local storage of libraries from dlopen, unless it leaves that alone.
    """
    log = f"log_path={directory}/sanitizer"
    ours = {"ASAN_OPTIONS": f"{log}:intercept_tls_get_addr=0:allocator_may_return_null=1:handle_abort=1"}
    ours |= {"UBSAN_OPTIONS": f"{log}:print_stacktrace=1:abort_on_error=1", "TSAN_OPTIONS": log}
    return {name: f"{options}:{os.environ.get(name, '')}" for name, options in ours.items()}


def sanitizer_reports(directory):
    """The start of each different one."""
    texts = (path.read_text(errors="replace") for path in Path(directory).glob("sanitizer.*"))
    reports = {summary[0]: text for text in texts if (summary := re.search("^SUMMARY: .*", text, re.M))}
    return [line for text in reports.values() for line in text.splitlines()[:REPORT_LINES]]


def start(command, env, limits, log):
    """Returns the process ID. A command is a list of words, or a function of the environment that does not return."""
    if not callable(command):
        streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
        options = {"start_new_session": True, "preexec_fn": lambda: prepare_program(limits)}
        started.append(subprocess.Popen(command, cwd=ROOT, env=env, **streams, **options))
        return started[-1].pid
    if pid := os.fork():
        return pid
    for target, source in enumerate([os.open(os.devnull, os.O_RDONLY), log.fileno(), log.fileno()]):
        os.dup2(source, target)
    os.setsid()
    os.chdir(ROOT)
    prepare_program(limits)
    signal.signal(signal.SIGINT, signal.default_int_handler)  # these two as in a new Python
    signal.signal(signal.SIGPIPE, signal.SIG_IGN)
    return command(env)


def supervise(command, variables, limits, captures):
    with tempfile.TemporaryDirectory(prefix="sc-") as directory, tempfile.TemporaryFile() as log:
        os.chmod(directory, 0o1777)  # as /tmp is: some tests start processes as another user
        env = environment(tempfile.mkdtemp(prefix="state-", dir=directory)) | {"TMPDIR": directory} | variables
        env |= sanitizer_options(directory)
        watch = Watch(limits, directory, log)
        result = watch.result
        try:
            watch.follow(start(command, env, limits, log if captures else None))
        except OSError as error:
            result.problems.append(f"it cannot be run: {error}")
        finally:
            if not descendants.kill_all(WAIT_S):
                result.problems.append(f"these processes survived SIGKILL: {sorted(watch.tree.memory())}")
        result.problems += sanitizer_reports(directory)
        log.seek(0)
        result.output = log.read(limits.output_mib * MIB).decode(errors="replace")
    result.elapsed_s = time.monotonic() - watch.start
    result.cpu_s = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    return result


class Supervisor:
    """The runner's handle, readable once the result is there. The runner must have no threads."""

    def __init__(self, command, variables, limits, captures=True):
        self.start = time.monotonic()
        self.receiver, sender = multiprocessing.Pipe(duplex=False)
        arguments = (os.getpid(), sender, command, variables, limits, captures)
        self.process = multiprocessing.get_context("fork").Process(target=self.main, args=arguments, daemon=True)
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, {*STOP_SIGNALS, signal.SIGCHLD})
        self.process.start()
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        sender.close()

    def main(self, runner, sender, *arguments):
        self.receiver.close()
        os.register_at_fork(after_in_child=sender.close)
        os.setsid()
        descendants.prctl(descendants.PR_SET_CHILD_SUBREAPER, 1)
        descendants.prctl(descendants.PR_SET_PDEATHSIG, signal.SIGTERM)
        if os.getppid() == runner:
            with contextlib.suppress(BrokenPipeError):
                sender.send(supervise(*arguments))

    def fileno(self):
        return self.receiver.fileno()

    def stop(self):
        self.process.terminate()

    def result(self):
        try:
            return self.receiver.recv()
        except EOFError:
            return Result(["its supervisor ended without a result"])
        finally:
            self.receiver.close()
            self.process.join(WAIT_S)
