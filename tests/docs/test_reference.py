#!/usr/bin/env python3
"""The generated pages of docs/ match the .def tables."""

import sys

from reference import ROOT, generate, report


def generated_pages_are_current():
    for page in generate.PAGES:
        if (ROOT / "docs" / page).read_text(encoding="utf-8") != generate.render(page):
            yield f"docs/{page} is out of date: run `make docs`"


sys.exit(report(generated_pages_are_current))
