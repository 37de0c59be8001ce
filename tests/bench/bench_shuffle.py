#!/usr/bin/env python3
"""Does the cost of a shuffle follow its bytes? It compares CPU time, so two cores are enough to tell.

The same rows are shuffled among one-core executors that serve their own files over TLS, without adaptive execution.
Each figure is the CPU time of the driver and all executors: in the first run, which opens the connections and touches
the memory, and the least of the later ones. The status is 1 if a result is wrong or a ratio exceeds its limit.
"""

import argparse
import itertools
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from support.harness import environment

ROW_BYTES = 100
SHAPES = {
    "numbers": [f"xxhash64(id + {i << 40})" for i in range(12)],
    "strings": ["xxhash64(id)", *(f"concat(hex(xxhash64(id, {i})), hex(xxhash64(-id, {i})))" for i in range(3))],
}
# Executors, maps and reducers, and the limit of the ratio to the first line.
LAYOUTS = [(16, 200, None), (80, 200, 1.5), (16, 2000, 2.0)]


def family(pid):
    yield pid
    for path in Path(f"/proc/{pid}/task").glob("*/children"):
        try:
            children = path.read_text().split()
        except OSError:  # the thread has ended
            continue
        for child in children:
            yield from family(int(child))


def cpu_seconds(driver):
    return sum(time.clock_gettime((~pid << 3) | 2) for pid in family(driver))  # as clock_getcpuclockid makes it


def statement(shape, rows, width):
    columns = ", ".join(f"{e} c{i}" for i, e in enumerate(SHAPES[shape]))
    others = range(1, len(SHAPES[shape]))
    groups = f"SELECT c0, {', '.join(f'max(c{i}) c{i}' for i in others)} FROM "
    groups += f"(SELECT {columns} FROM range(0, {rows}, 1, {width})) GROUP BY c0"
    return f"SELECT count(*), {', '.join(f'max(c{i})' for i in others)} FROM ({groups});"


def measure(sparkc, executors, width, text, runs):
    """Returns the CPU seconds of each run, and the distinct answers."""
    with tempfile.TemporaryDirectory(prefix="sc-shuffle-") as scratch:
        settings = {
            "spark.sql.adaptive.enabled": "false",
            "spark.shuffle.readHostLocalDisk": "false",
            "spark.sql.files.maxPartitionBytes": "1k",
            "spark.sql.shuffle.partitions": width,
            "spark.sparkc.heartbeatTimeout": "120s",
            "spark.local.dir": scratch,
        }
        command = [sparkc, "sql", "-S", "--master", f"local-cluster[{executors},1,512]"]
        command += [word for key, value in settings.items() for word in ("--conf", f"{key}={value}")]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, cwd=scratch, env=environment(scratch), text=True, **pipes) as driver:

            def ask(sql):
                print(sql, "SELECT 'end';", file=driver.stdin, flush=True)
                return "".join(itertools.takewhile(lambda line: line != "end\n", driver.stdout))

            ask(f"SELECT sum(hash(id)) FROM range(0, {executors << 20}, 1, {executors * 4});")
            seconds, answers = [], set()
            for _ in range(runs):
                before = cpu_seconds(driver.pid)
                answers.add(ask(text))
                seconds.append(cpu_seconds(driver.pid) - before)
            plan = ask(f"EXPLAIN ANALYZE {text}")
            assert plan.count(f"tasks: {width},") == 2, f"the stages do not have {width} tasks:\n{plan}"
            driver.stdin.close()
    return seconds, answers


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sparkc", type=lambda path: str(Path(path).resolve()))
    parser.add_argument("shapes", nargs="*", default=list(SHAPES))
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    rows, is_right = options.megabytes * 10**6 // ROW_BYTES, True
    print(f"{'rows':8} {'executors':>9} {'tasks':>12} {'first':>8} {'later':>8} {'ratios':>11}")
    for shape in options.shapes:
        base, all_answers = None, set()
        for executors, width, limit in LAYOUTS:
            text = statement(shape, rows, width)
            seconds, answers = measure(options.sparkc, executors, width, text, max(options.runs, 2))
            figures = seconds[0], min(seconds[1:])
            base = base or figures
            ratios = [figure / first for figure, first in zip(figures, base, strict=True)]
            all_answers |= answers
            is_above = limit is not None and ratios[1] > limit
            is_right &= not is_above
            print(
                f"{shape:8} {executors:9} {f'{width} x {width}':>12} {figures[0]:7.1f}s {figures[1]:7.1f}s "
                f"{ratios[0]:5.2f} {ratios[1]:5.2f}{f'  above {limit}' if is_above else ''}",
                flush=True,
            )
        if [answer.split("\t")[0] for answer in all_answers] != [str(rows)]:
            print(f"wrong results: {all_answers}")
            is_right = False
    return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main())
