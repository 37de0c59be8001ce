#!/usr/bin/env python3
"""The table of data source options agrees with docs/data-sources.md."""

import re
import sys

from reference import ROOT, report

TABLE = (ROOT / "roles/common/formats/options/options.def").read_text(encoding="utf-8")
PAGE = (ROOT / "docs/data-sources.md").read_text(encoding="utf-8")
ROWS = re.findall(r'^SC_OPTION\("([^"]+)", [^,]+, (\w+)\)', TABLE, re.M)
ACTING = {name for name, effect in ROWS if effect == "ACTS"}


def every_option_that_acts_is_documented():
    for name in sorted(ACTING):
        if not re.search(rf"`{re.escape(name)}[` ]", PAGE):
            yield f"{name} is not on the page"


def every_documented_option_is_known():
    tables = re.findall(r"^\| Options? \|.*\n((?:\|.*\n)+)", PAGE, re.M)
    names = [name for rows in tables for row in rows.splitlines() for name in re.findall("`(.+?)`", row.split("|")[1])]
    if not names:
        yield "the page has no tables of options"
    for name in sorted(set(names) - ACTING):
        yield f"{name} needs a row in options.def"


sys.exit(report(every_option_that_acts_is_documented, every_documented_option_is_known))
