#!/usr/bin/env python3
"""No statement that Spark's parser accepts is a syntax error. syntax/Sentences.java makes them from its grammar."""

import re
import subprocess
import sys
from pathlib import Path

import jvm_programs
import servers
from harness import DEADLINE_S
from processes import run_tests

sys.path.insert(0, str(servers.ROOT / "contrib/python"))
from sparkc_check.engine import Engine

ROUNDS = 20
# Spark parses these and then fails: the generated uses of IDENTIFIER, which name nothing, a parameter without a value,
# and two aliases for one value.
MISTAKES = re.compile(r"IDENTIFIER \(|\?|SELECT [^A-Za-z`]\S* \( \S+ (, \S+ )?\)")


def valid_syntax_is_parsed_or_refused_by_name(_):
    source = Path(__file__).with_name("syntax") / "Sentences.java"
    command = ["java", "-cp", f"{jvm_programs.SPARK_HOME}/jars/*", source, str(ROUNDS)]
    statements = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S).stdout.splitlines()
    assert len(statements) > 5000
    with Engine(str(servers.BUILD / "sparkc")) as engine:
        failing = [
            s for s in statements if any(i.get("class") == "PARSE_SYNTAX_ERROR" for i in engine.ask("statement", s))
        ]
    blamed = [statement for statement in failing if not MISTAKES.search(statement)]
    assert not blamed, "\n".join(sorted(blamed, key=len)[:100])


if __name__ == "__main__":
    sys.exit(run_tests(valid_syntax_is_parsed_or_refused_by_name))
