#!/usr/bin/env python3
"""Tables with more files than descriptors."""

import os
import resource
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from processes import run_tests


def answer(scratch, sql, *options, **how):
    done = scratch.run("sql", "-S", *options, "-e", sql, **how)
    assert done.returncode == 0, done.stderr
    return done.stdout.split()


def descriptors(soft, hard):
    return {"preexec_fn": lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))}


def tables_have_more_files_than_there_are_descriptors(scratch):
    for kind in "parquet", "orc", "avro", "csv", "json":
        table, avro = scratch.directory / kind, "--packages=org.apache.spark:spark-avro_2.13:4.2.0"
        answer(scratch, f"INSERT OVERWRITE DIRECTORY '{table}' USING {kind} SELECT 7 AS _c0", avro)
        (first,) = table.glob("part-*")
        for n in range(299):
            os.link(first, table / f"{n}-{first.name}")
        sql = f"SELECT sum(int(_c0)) FROM {kind}.`{table}`"
        assert answer(scratch, sql, avro, "--master=local[2]", **descriptors(100, 100)) == ["2100"], kind


def the_soft_limit_of_descriptors_is_raised(scratch):
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    process = scratch.start("connect", "--port", "0", **pipes, **descriptors(100, 900))
    assert process.stdout.readline().startswith(b"sc://")
    assert resource.prlimit(process.pid, resource.RLIMIT_NOFILE) == (900, 900)


sys.exit(run_tests(tables_have_more_files_than_there_are_descriptors, the_soft_limit_of_descriptors_is_raised))
