"""Compares functions and casts with Spark's over columns of edge values: see tests/values/README.md."""

import argparse
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "values"))
import calls
import comparison
import oracle
import recorded

MISTYPED = ("!PARSE_SYNTAX_ERROR", "!UNRESOLVED_")


def report(claim, counterexamples):
    print(*counterexamples, f"{'not ok' if counterexamples else 'ok'} {claim}", sep="\n")
    return not counterexamples


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pattern", nargs="?", help="a regular expression: only the calls that contain it")
    parser.add_argument("--record", action="store_true", help="save the answers that `make test` replays")
    arguments = parser.parse_args()
    every = calls.all_calls()
    if not (chosen := [call for call in every if re.search(arguments.pattern or "", str(call))]):
        parser.error(f"no call contains {arguments.pattern}")
    answers = dict(oracle.answers(chosen))
    if arguments.record:
        recorded.save(recorded.load(every) | answers)
    unknown, unused = comparison.compare(answers, is_thorough=True)
    results = [
        report("Spark knows each call", [c for c, a in answers.items() if a.get("error", "").startswith(MISTYPED)]),
        report(f"{len(answers)} calls differ from Spark's only as differences.txt says", unknown),
        arguments.pattern or report("each pattern of differences.txt is still needed", unused),
    ]
    return not all(results)


if __name__ == "__main__":
    sys.exit(main())
