#!/usr/bin/env python3
"""Every function has a row in usages.def; its example returns the recorded result; DESCRIBE FUNCTION shows it."""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from reference import ROOT, generate, report

SPARKC = Path(os.environ.get("SC_BUILD", ROOT / "build")).resolve() / "sparkc"
OPTIONS = [
    *("--master", "local[1]"),
    *("--conf", "spark.ui.enabled=false"),
    *("--conf", "spark.sql.session.timeZone=UTC"),
    *("--packages", "org.apache.spark:spark-avro_2.13:4.2.0,org.apache.spark:spark-protobuf_2.13:4.2.0"),
]
SEPARATOR = "-- end of output --"
USAGES = generate.read_usages()


def run(scripts):
    """The output of each script. They share a process; a failure ends it, so the rest continue in a new one."""
    outputs = []
    while len(outputs) < len(scripts):
        text = "".join(f"{script};\nSELECT '{SEPARATOR}';\n" for script in scripts[len(outputs) :])
        with tempfile.TemporaryDirectory() as directory:
            command = [SPARKC, "sql", "-S", *OPTIONS, "-f", "-"]
            process = subprocess.run(
                command, input=text, cwd=directory, capture_output=True, encoding="utf-8", check=False
            )
        outputs += [output.removesuffix("\n") for output in process.stdout.split(SEPARATOR + "\n")[:-1]]
        if process.returncode or len(outputs) < len(scripts):
            error_class = re.match(r"\[[\w.]+\]", process.stderr)
            outputs.append(error_class[0] if error_class else f"exit status {process.returncode}: {process.stderr}")
    return outputs


def every_function_has_one_row():
    listed = run(["SHOW SYSTEM FUNCTIONS"])[0].split("\n")
    names = [usage.name for usage in USAGES]
    yield from (f"{name} needs a row in {generate.USAGES}" for name in listed if name not in names)
    yield from (f"{name} is not a function" for name in names if name not in listed)
    yield from (f"{name} has several rows" for name in set(names) if names.count(name) > 1)


def every_row_is_complete_and_about_its_function():
    for usage in USAGES:
        name = rf"\b{usage.name}\b" if usage.name.isidentifier() else re.escape(usage.name.replace("[]", "["))
        if not usage.description.endswith("."):
            yield f"{usage.name}: the description is not a sentence"
        if not re.search(name, usage.signature, re.I) or not re.search(name, usage.example, re.I):
            yield f"{usage.name}: the signature or the example does not use the function"
        if not usage.result:
            yield f"{usage.name}: there is no result"


def every_example_returns_its_result():
    usages = sorted(USAGES, key=lambda usage: bool(re.fullmatch(r"\[[A-Z_.]+\]", usage.result)))  # failures last
    for usage, output in zip(usages, run([usage.example for usage in usages]), strict=True):
        if output != usage.result:
            yield f"{usage.name}: expected {usage.result!r}, got {output!r}"


def describe_function_shows_the_row():
    # Golden files compare the output for casts with Spark's text.
    usages = [usage for usage in USAGES if not usage.description.startswith("Casts a value to ")]
    brief = run([f"DESCRIBE FUNCTION `{usage.name}`" for usage in usages])
    extended = run([f"DESCRIBE FUNCTION EXTENDED `{usage.name}`" for usage in usages])
    for usage, *outputs in zip(usages, brief, extended, strict=True):
        head = f"Function: {usage.name}\nUsage: {usage.signature} - {usage.description}"
        example, result = usage.example.replace("\n", "\n        "), usage.result.replace("\n", "\n       ")
        if outputs != [head, f"{head}\nExtended Usage:\n    Examples:\n      > {example};\n       {result}"]:
            yield f"{usage.name}: got {outputs!r}"


sys.exit(
    report(
        every_function_has_one_row,
        every_row_is_complete_and_about_its_function,
        every_example_returns_its_result,
        describe_function_shows_the_row,
    )
)
