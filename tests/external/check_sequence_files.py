#!/usr/bin/env python3
"""Spark and sparkc read each other's sequence files: every codec and class, and in many splits."""

import subprocess
import sys
import tempfile
from pathlib import Path

import servers
from harness import DEADLINE_S, environment

PROGRAM = """
import sys
from pyspark import SparkConf, SparkContext
sc = SparkContext(conf=SparkConf().set("spark.ui.showConsoleProgress", "false").set("spark.ui.enabled", "false"))
many = [(i, f"é{i}" * (i % 7 if i % 5000 else 100_000)) for i in range(40_000)]
# Hadoop's Zstandard is native code, which Spark does not bring.
codecs = "DefaultCodec GzipCodec BZip2Codec SnappyCodec Lz4Codec".split()
files = {name: (many, f"org.apache.hadoop.io.compress.{name}") for name in codecs} | {"plain": (many, None)}
files["numbers"] = [(2**40, -1.5), (-(2**50), float("inf"))], None
files["others"] = [(True, bytearray(b"\\0a")), (False, bytearray())], None
files["maps"] = [(None, {1.5: "a", "b": {2: None}}), (None, {})], None
for action in sys.argv[1:]:
    verb, directory = action.split(":")
    for name, (pairs, codec) in files.items():
        if verb == "write":
            sc.parallelize(pairs, 2).saveAsSequenceFile(f"{directory}/{name}", codec)
        else:
            found = sc.sequenceFile(f"{directory}/{name}", minSplits=9).collect()
            assert sorted(found, key=str) == sorted(pairs, key=str), name
"""


def main():
    sparkc = [servers.BUILD / "sparkc", "submit"]
    spark = [Path(sys.executable).with_name("spark-submit")]
    steps = {
        "sparkc writes sequence files": (sparkc, "write:ours"),
        "Spark reads them, and writes its own": (spark, "read:ours", "write:theirs"),
        "sparkc reads both": (sparkc, "read:ours", "read:theirs"),
    }
    with tempfile.TemporaryDirectory() as scratch:
        Path(scratch, "program.py").write_text(PROGRAM)
        env = environment(scratch) | {"PYSPARK_PYTHON": sys.executable, "SPARK_LOCAL_IP": "127.0.0.1"}
        for name, (engine, *actions) in steps.items():
            command = [*engine, "--master", "local[2]", "program.py", *actions]
            done = subprocess.run(command, cwd=scratch, env=env, capture_output=True, text=True, timeout=DEADLINE_S)
            print(f"not ok {name}\n{done.stdout[-3000:]}{done.stderr[-3000:]}" if done.returncode else f"ok {name}")
            if done.returncode:
                return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
