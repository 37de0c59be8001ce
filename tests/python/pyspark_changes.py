#!/usr/bin/env python3
"""Lists each function that sparkc patches or imitates, and whose parameters or code differ in another PySpark.

It compares with the PySpark of this interpreter, which is the newest that sparkc knows. It exits with 1 if any differ.
"""

import argparse
import difflib
import sys
from importlib.util import find_spec
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "contrib/python"), str(ROOT / "tests/external"), str(ROOT / "tests/support")]

from sparkc_shared import definitions, patch_list, releases

KNOWN = Path(find_spec("pyspark").origin).parents[1]


def changes(site):
    """Yields the target, what has happened to it, and both definitions."""
    for target in (target for target, digests in patch_list.DIGESTS.items() if digests):
        old, new = definitions.find(KNOWN, target), definitions.find(site, target)
        if not new:
            yield target, "is missing", old, None
        elif old.parameters != new.parameters:
            yield target, f"takes {new.parameters}, not {old.parameters}", old, new
        elif old.digests() != new.digests():
            yield target, "has other code", old, new


def site_of(name):
    if Path(name, "pyspark").is_dir():
        return Path(name)
    import servers

    return servers.other_pyspark(f"pyspark=={name}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pyspark", help="a version, which pip installs, or a directory that has the package")
    parser.add_argument("-v", "--verbose", action="store_true", help="show how the code differs")
    arguments = parser.parse_args()
    found = list(changes(site_of(arguments.pyspark)))
    for target, change, old, new in found:
        features = [imitation.feature for imitation in releases.IMITATIONS if target in imitation.targets]
        print(f"{target} {change}" + (f"; it is imitated for {' and '.join(features)}" if features else ""))
        if arguments.verbose and new:
            lines = list(difflib.unified_diff(old.code.splitlines(), new.code.splitlines(), lineterm=""))
            print(*(f"    {line}" for line in lines[2:]), sep="\n")
    print(f"{len(found)} of {sum(map(bool, patch_list.DIGESTS.values()))} definitions differ.")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main())
