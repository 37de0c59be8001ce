#!/usr/bin/env python3
"""Asks Spark what each write of tests/writers does, and compares that with the recorded answers and with sparkc's."""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import servers  # isort: skip (it finds tests/support)
import check_delta
import iceberg_scenarios
import real_spark
from pyspark.sql import SparkSession

sys.path += [str(servers.ROOT / "tests/writers"), str(servers.ROOT / "tests/python")]
import recording
import replay
import writes
from player import Player
from server import connect_server

RELEASES = {"parquet": lambda: "", "delta": servers.delta_pyspark, "iceberg": servers.iceberg_pyspark}


def start_spark(format, directory):
    settings = {k: v for k, v in check_delta.SETTINGS.items() if format == "delta" or "delta" not in k + v}
    if format == "delta":
        settings["spark.driver.extraClassPath"] = servers.delta_class_path()
        settings["spark.databricks.delta.stats.collect"] = "false"  # it only takes time
    elif format == "iceberg":
        settings |= iceberg_scenarios.settings(directory) | {
            "spark.driver.extraClassPath": servers.iceberg_class_path()
        }
    return real_spark.start(directory, settings | {"spark.sql.warehouse.dir": directory, "spark.master": "local[1]"})


def ask(format, arguments):
    """Returns whether the recorded answers are Spark's."""
    every, changed = writes.all_writes(format), 0
    answers = {write: answer for write, answer in recording.load(format).items() if write in set(map(str, every))}
    chosen = [w for w in every if re.search(arguments.only, str(w)) and not (arguments.missing and str(w) in answers)]
    with tempfile.TemporaryDirectory(prefix="sc-writers-") as directory:
        player = Player(start_spark(format, directory), directory)
        for write in chosen:
            answer, refusal = player.play(write)
            if answer != answers.get(str(write)):
                print(f"{write}: {answer}", " ".join(str(refusal or "").split())[:300], flush=True)
                changed += 1
            if arguments.record:
                answers[str(write)] = answer
                recording.save(format, answers)
        player.spark.stop()
    is_ok = arguments.record or not changed
    print(f"{'ok' if is_ok else 'not ok'} the answers to {len(chosen)} writes to {format} are Spark's")
    return is_ok


def compare(format):
    with connect_server("--master", "local[2]") as server:
        spark = SparkSession.builder.remote(server.url).create()
        unknown, unused = replay.compare(spark, server.directory, format, writes.all_writes(format))
        spark.stop()
    if missing := len(writes.all_writes(format)) - len(recording.load(format)):
        print(f"skip {missing} writes to {format} have no recorded answer")
    claims = {"differ from Spark's only as differences.txt says": unknown, "need all of differences.txt": unused}
    for claim, counterexamples in claims.items():
        print(*counterexamples, f"{'not ok' if counterexamples else 'ok'} writes to {format} {claim}", sep="\n")
    return not unknown and not unused


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--format", choices=writes.FORMATS, action="append")
    parser.add_argument("--only", default="", help="a regular expression: only the writes that contain it")
    parser.add_argument("--missing", action="store_true", help="only the writes without a recorded answer")
    parser.add_argument("--record", action="store_true", help="save each answer for `make test`")
    parser.add_argument("--replay", action="store_true", help="only compare sparkc with the recorded answers")
    parser.add_argument("--here", choices=writes.FORMATS, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.here:
        return not ask(arguments.here, arguments)
    failed = False
    classic = dict(os.environ)  # a Connect session leaves a variable that keeps classic Spark from starting
    for format in arguments.format or writes.FORMATS:  # each needs the release of Spark that it is built for
        command = [sys.executable, Path(__file__).resolve(), *sys.argv[1:], "--here", format]
        if not arguments.replay:
            failed |= subprocess.run(command, env=classic | {"PYTHONPATH": str(RELEASES[format]())}).returncode != 0
        failed |= not compare(format)
    return failed


if __name__ == "__main__":
    sys.exit(main())
