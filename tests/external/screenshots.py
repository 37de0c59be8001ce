#!/usr/bin/env python3
"""Makes the screenshots of docs/images from a real run. On a busy machine they show CPU contention."""

import sys
from pathlib import Path

import browser
from ui_application import REVENUE, Application

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from processes import run_tests

IMAGES = Path(__file__).resolve().parents[2] / "docs/images"


def screenshots_are_made(scratch):
    IMAGES.mkdir(exist_ok=True)
    with Application(scratch, "nightly-report") as app:
        shots = {
            "query.png": (f"/SQL/execution/?id={app.run(REVENUE)['id']}", "#plan"),
            "skewed-stage.png": (f"/stages/stage/?id={app.skewed_stage()}", "#timeline"),
            "jobs.png": ("/jobs/", "#finished + .table"),
        }
        with browser.start() as chromium:
            chromium.set_appearance(1200)
            for name, (path, last_element) in shots.items():
                chromium.open(app.url + path)
                chromium.screenshot(IMAGES / name, last_element)
            with app.enriching() as stage:
                for _ in range(2):  # the first samples are of imports
                    chromium.open(f"{app.url}/stages/stage/flamegraph/?id={stage}&seconds=5")
                chromium.screenshot(IMAGES / "flame-graph.png", ".links")


if __name__ == "__main__":
    sys.exit(run_tests(screenshots_are_made))
