"""What a process and its descendants hold and have used, and by how much that may grow."""

import contextlib
import os
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

PARTS = 10
TICKS_PER_S = os.sysconf("SC_CLK_TCK")
CPU_ROUNDING_US = 4 * 1_000_000 // TICKS_PER_S  # of a part: /proc has four times, each in ticks
COMPARED = (1, PARTS // 2, PARTS)  # the parts after which what is held counts
SAMPLES = 30  # for longer than a server takes to return free memory
SAMPLE_INTERVAL_S = 0.5
ENDED = (FileNotFoundError, ProcessLookupError, PermissionError)  # what reading about a process then raises

# (factor, addend): the end may have that much of the state after the first part. Pools vary in size.
HELD = {
    "memory KiB": (1.1, 4096),
    "Python KiB": (1.1, 4096),
    "descriptors": (1, 8),
    "threads": (1, 8),
    "processes": (1, 2),
    "files": (1, 8),
}
# Likewise for a step. CPU time varies with the machine's other load; bytes and calls hardly do.
COSTS = {"CPU us": (1.5, 200), "I/O bytes": (1.25, 1024), "I/O calls": (1.25, 4)}


@dataclass
class Usage:
    steps: int
    held: Counter
    used: Counter  # since the start, including reaped children
    files: list


def fields_of(path):
    return {name: value.split() for name, _, value in (line.partition(":") for line in path.read_text().splitlines())}


def family(pid):
    """The process and its descendants."""
    found = [pid]
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(*ENDED):
            found += [member for child in children.read_text().split() for member in family(int(child))]
    return found


def is_python(pid):
    return "python" in os.path.basename(os.readlink(f"/proc/{pid}/exe"))


def add_process(pid, held, used):
    directory = Path(f"/proc/{pid}")
    status, io = fields_of(directory / "status"), fields_of(directory / "io")
    ticks = (directory / "stat").read_text().rpartition(")")[2].split()[11:15]
    memory = sum(int(status[name][0]) for name in ("RssAnon", "RssShmem", "VmSwap") if name in status)
    held["Python KiB" if is_python(pid) else "memory KiB"] += memory
    held["descriptors"] += len(os.listdir(directory / "fd"))
    held["threads"] += int(status["Threads"][0])
    held["processes"] += 1
    used["CPU us"] += sum(map(int, ticks)) * 1_000_000 // TICKS_PER_S
    used["I/O bytes"] += int(io["rchar"][0]) + int(io["wchar"][0])
    used["I/O calls"] += int(io["syscr"][0]) + int(io["syscw"][0])


def count_python(process):
    count = 0
    for pid in family(process.pid):
        with contextlib.suppress(*ENDED):
            count += is_python(pid)
    return count


def list_files(directories):
    walks = (entry for directory in directories for entry in os.walk(directory))
    return [os.path.join(parent, name) for parent, names, files in walks for name in names + files]


def measure(process, part, steps, directories=()):
    """Takes the least of several samples, since releases lag behind a step and idle processes poll."""
    samples = []
    for number in range(SAMPLES if part in COMPARED else 1):
        time.sleep(SAMPLE_INTERVAL_S if number else 0)
        assert process.poll() is None, f"{process.args} has ended with status {process.returncode}"
        files = list_files(directories)
        held, used = Counter(files=len(files)), Counter()
        for pid in family(process.pid):
            with contextlib.suppress(*ENDED):
                add_process(pid, held, used)
        assert held["processes"], f"cannot read /proc/{process.pid}"
        samples.append(held)
    return Usage(steps, Counter({what: min(sample[what] for sample in samples) for what in HELD}), used, files)


def cost(usages, part, what):
    before, after = usages[part - 1], usages[part]
    return (after.used[what] - before.used[what]) // (after.steps - before.steps)


def growth(usages, caches_kib, is_full_length):
    """`usages` begins with the one before the first part. The first part's cost includes warming up.

    Bounded caches may take `caches_kib` more after the first part. A full run must have filled them by its middle.
    """
    found = []
    for what, (factor, addend) in HELD.items():
        early, middle, late = (usages[part].held[what] for part in COMPARED)
        new = sorted(set(usages[PARTS].files) - set(usages[1].files))[:20] if what == "files" else ""
        if late > early * factor + addend + (caches_kib if what == "memory KiB" else 0):
            found.append(f"{what} grew from {early} to {late} {new}".strip())
        elif is_full_length and late > max(early, middle) * factor + addend:
            found.append(f"{what} grew from {middle} to {late} in the second half")
    for what, (factor, addend) in COSTS.items():
        early, late = cost(usages, 2, what), min(cost(usages, part, what) for part in (PARTS - 1, PARTS))
        rounding = CPU_ROUNDING_US // usages[1].steps if what == "CPU us" else 0
        if late > early * factor + addend + rounding:
            found.append(f"{what} of a step grew from {early} to {late}")
    return found


def print_cells(cells):
    print("".join(f"{cell:>13}" for cell in cells), flush=True)


def print_heading(name):
    print_cells([name, "steps", *HELD, *COSTS])


def print_row(subject, usages):
    costs = [cost(usages, len(usages) - 1, what) for what in COSTS] if len(usages) > 1 else []
    print_cells([subject, usages[-1].steps, *(usages[-1].held[what] for what in HELD), *costs])
