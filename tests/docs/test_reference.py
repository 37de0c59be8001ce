#!/usr/bin/env python3
"""The generated pages of docs/ match the .def tables, and its figures the recorded benchmarks."""

import sys

from reference import ROOT, generate, report

sys.path.append(str(ROOT / "docs"))
import figures


def generated_pages_are_current():
    for page in generate.PAGES:
        if (ROOT / "docs" / page).read_text(encoding="utf-8") != generate.render(page):
            yield f"docs/{page} is out of date: run `make docs`"


def figures_are_current():
    for path, text in figures.render().items():
        if (ROOT / path).read_text(encoding="utf-8") != text:
            yield f"{path} is out of date: run `make docs`"


sys.exit(report(generated_pages_are_current, figures_are_current))
