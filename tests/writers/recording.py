"""The answers of Spark, a line for each write."""

import re
from pathlib import Path

SEPARATOR = " -> "


def path_of(format):
    return Path(__file__).with_name(f"{format}.txt")


def load(format):
    lines = path_of(format).read_text().splitlines() if path_of(format).exists() else []
    return dict(line.split(SEPARATOR) for line in lines)


def save(format, answers):
    draft = path_of(format).with_suffix(".tmp")  # a recording may be stopped at any time
    draft.write_text("".join(f"{write}{SEPARATOR}{answers[write]}\n" for write in sorted(answers)))
    draft.replace(path_of(format))


def differences(format):
    lines = Path(__file__).with_name("differences.txt").read_text().splitlines()
    return [re.compile(line) for line in lines if line.startswith(f"{format} ")]
