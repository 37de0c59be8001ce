"""Scala programs (JvmJobs.scala and RddJobs.scala) under sparkc submit and Spark's spark-submit, which take turns.

usage: bench_jvm.py TPCH_DIRECTORY RUNS [rdds | datasets]
"""

import os
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path

import pyarrow.parquet

TESTS = Path(__file__).resolve().parents[1]
sys.path[1:1] = [str(TESTS / "external"), str(TESTS / "peers")]
import jvm_programs
import tpch

DEADLINE_S = 1800
OPTIONS = ["--driver-memory", "8g", "--conf", "spark.sql.autoBroadcastJoinThreshold=64m"]
OPTIONS += ["--conf", f"spark.sql.shuffle.partitions={len(os.sched_getaffinity(0))}"]
RDD_JOBS = "pi", "word count", "sort by key", "PageRank"


def run(engine, scratch, arguments):
    """Yields (step, seconds, answer). A job without steps is timed from outside, until its first line."""
    command = [*jvm_programs.SUBMIT[engine], *OPTIONS, "--class", "JvmJobs", scratch / "jobs.jar", *arguments]
    with open(scratch / "log", "w+") as log:
        start = time.monotonic()
        env = jvm_programs.environment(scratch)
        with subprocess.Popen(command, cwd=scratch, env=env, stdout=subprocess.PIPE, stderr=log, text=True) as job:
            for line in job.stdout:
                yield line.split("\t") if "\t" in line else ("submit to first answer", time.monotonic() - start, line)
            assert job.wait(DEADLINE_S) == 0, (scratch / "log").read_text()[-3000:]


def run_whole(engine, scratch, arguments):
    """Yields the one step of a job of RDDs."""
    command = [*jvm_programs.SUBMIT[engine], *OPTIONS, "--class", "RddJobs", scratch / "jobs.jar", *arguments]
    env, start = jvm_programs.environment(scratch), time.monotonic()
    done = subprocess.run(command, cwd=scratch, env=env, capture_output=True, timeout=DEADLINE_S, check=False)
    assert done.returncode == 0, done.stderr[-3000:]
    yield f"{arguments[0]}, submit to exit", time.monotonic() - start, done.stdout


def write_text(scratch, tables):
    comments = pyarrow.parquet.read_table(tables / "lineitem.parquet", columns=["l_comment"])[0]
    with open(scratch / "comments.txt", "w") as file:
        for chunk in comments.chunks:
            file.write("\n".join(chunk.to_pylist()) + "\n")
    return scratch / "comments.txt"


def write_queries(scratch):
    for n in range(1, 23):
        text = tpch.text(n)
        (scratch / f"q{n}.sql").write_text(text)
        yield scratch / f"q{n}.sql"


def main(tables, runs, only=""):
    best, answers = defaultdict(dict), {}
    with tempfile.TemporaryDirectory() as directory:
        scratch, tables = Path(directory), Path(tables).resolve()
        jvm_programs.build(scratch / "jobs.jar", [Path(__file__).with_name(f"{n}Jobs.scala") for n in ("Jvm", "Rdd")])
        list(run("sparkc", scratch, ["first"]))  # it compiles its classes once on a machine
        jobs = [["first"], ["functions", tables]] * int(runs) + [["tpch", tables, *write_queries(scratch)]]
        text = write_text(scratch, tables)
        turns = [(run_whole, [name, text]) for name in RDD_JOBS * int(runs) if only != "datasets"]
        turns += [(run, job) for job in jobs if only != "rdds"]
        for how, job in turns:
            for engine in jvm_programs.SUBMIT:
                for step, seconds, answer in how(engine, scratch, job):
                    assert answers.setdefault(step, answer) == answer, (step, engine, answer, answers[step])
                    best[step][engine] = min(float(seconds), best[step].get(engine, float("inf")))
    print("| Seconds | sparkc | Spark | Ratio |\n|---|---:|---:|---:|")
    for step, times in best.items():
        print(f"| {step} | {times['sparkc']:.2f} | {times['spark']:.2f} | {times['sparkc'] / times['spark']:.2f} |")


if __name__ == "__main__":
    main(*sys.argv[1:])
