#!/usr/bin/env python3
"""The driver's pages in headless Chromium. With a directory as its argument, it saves a screenshot of each there."""

import contextlib
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlsplit

import browser
from pyspark.errors import PySparkException
from ui_application import REVENUE, Application

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, until
from processes import run_tests

WIDTH = 1280
MARKUP = '"><img id=injected src=x onerror=document.title=1><script>document.title=1</script>'
PATHS = """/jobs/ /jobs/job/ /stages/ /stages/stage/ /stages/pool/ /SQL/ /SQL/execution/ /storage/ /storage/rdd/
    /executors/ /environment/ /StreamingQuery/ /StreamingQuery/statistics/ /connect/ /connect/session/""".split()
SCREENSHOTS = Path(sys.argv[1]) if sys.argv[1:] else None


def save(chromium, name):
    if SCREENSHOTS:
        SCREENSHOTS.mkdir(parents=True, exist_ok=True)
        chromium.screenshot(SCREENSHOTS / f"{name}.png")


def text_of(chromium, selector):
    return chromium.evaluate(f"document.querySelector({selector!r})?.innerText")


def assert_tables_fit(chromium):
    widths = chromium.evaluate("[...document.querySelectorAll('.table')].map(t => t.scrollWidth - t.clientWidth)")
    assert not any(widths), (chromium.evaluate("location.href"), widths)


def run_a_bit_of_everything(app):
    spark = app.spark
    app.run(REVENUE)
    spark.table("customers").selectExpr("country", f"'{MARKUP}' AS note").cache().count()
    with contextlib.suppress(PySparkException):
        spark.sql(f"SELECT raise_error('{MARKUP}' || id) FROM range(1)").collect()
    rows = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 1000).load()
    stream = rows.groupBy("value").count().writeStream.format("noop").outputMode("update").queryName(MARKUP).start()
    until("eight batches", lambda: len(stream.recentProgress) >= 8)
    stream.stop()


def every_page_loads_and_text_stays_text(app, chromium):
    todo, seen = [f"{app.url}/jobs/"], {}
    while todo:
        url = todo.pop()
        same_kind = seen.setdefault(urlsplit(url).path, [])
        if url in same_kind or len(same_kind) == 2:
            continue
        same_kind.append(url)
        chromium.open(url)
        assert chromium.evaluate("document.querySelector('h1 span').textContent")[:40] == MARKUP[:40], url
        assert chromium.evaluate("document.querySelectorAll('#injected, body script').length") == 0, url
        assert chromium.evaluate("document.documentElement.scrollWidth <= innerWidth"), url
        assert_tables_fit(chromium)
        resources = chromium.evaluate("performance.getEntriesByType('resource').map(entry => entry.name)")
        assert set(resources) <= {f"{app.url}/static/kill.js"} and not chromium.console_errors(), (url, resources)
        save(chromium, urlsplit(url).path.strip("/").replace("/", "-") + f"-{len(same_kind)}")
        links = chromium.evaluate("[...document.querySelectorAll('nav a, main a')].map(a => a.href)")
        todo += [link for link in links if link.startswith(app.url + "/") and "#" not in link]
    assert set(seen) == set(PATHS), set(seen) ^ set(PATHS)
    for path in ("/jobs/", "/SQL/", "/StreamingQuery/", "/environment/"):
        chromium.open(app.url + path)
        assert MARKUP in chromium.evaluate("document.querySelector('main').textContent"), path


def a_skewed_stage_names_its_cause_and_sorts_its_tasks(app, chromium):
    chromium.open(f"{app.url}/stages/stage/?id={app.skewed_stage()}")
    finding = chromium.evaluate("document.querySelector('.finding').innerText")
    chromium.click("#task + .table a[href*='Shuffle%20read%20rows']")
    first = "document.querySelector('#task + .table tr:nth-child(2)').cells[1].textContent"
    assert f"Partition {chromium.evaluate(first)} has" in finding, finding
    chromium.set_appearance(WIDTH, "dark")
    assert chromium.evaluate("getComputedStyle(document.body).backgroundColor") == "rgb(17, 21, 28)"
    save(chromium, "skewed-stage-dark")
    chromium.set_appearance(WIDTH)


def the_kill_button_kills_after_a_login(app, chromium):
    chromium.open(app.login_link)
    assert chromium.evaluate("location.href") == f"{app.url}/"
    endless = app.spark.sql("SELECT max(xxhash64(id)) FROM range(0, 1000000000000000, 1, 6)")
    pool = ThreadPoolExecutor()
    for path in ("/jobs/", "/stages/"):
        result = pool.submit(endless.collect)
        until("a running task", lambda: any(job["numActiveTasks"] for job in app.rest("/jobs?status=running")))
        for answer in ("dismiss", "accept"):
            chromium.open(app.url + path)
            assert app.rest("/jobs?status=running")
            save(chromium, f"running-{path.strip('/')}")
            chromium.open(app.url + path)  # well before it reloads
            chromium.click("form button")
            chromium.post(f"/alert/{answer}")
        assert "was killed in the web UI" in str(result.exception(WAIT_S))
        until("the page", lambda: "KILLED" in chromium.evaluate("document.body.innerText"))


def a_running_stage_gets_a_flame_graph(app, chromium):
    with app.enriching() as stage:
        chromium.open(f"{app.url}/stages/stage/?id={stage}")
        chromium.click("a[href$='seconds=5']")
        frames = until(lambda: f"frames in {text_of(chromium, 'main')}", lambda: text_of(chromium, ".flames"))
        assert all(name in frames for name in ("Engine", "Python", "enrich (ui_application.py:", "(waiting)")), frames
        save(chromium, "flame-graph")


def the_master_shows_and_kills_the_application(app, chromium):
    chromium.open(app.master_login_link)
    links = chromium.evaluate("[...document.querySelectorAll('main a')].map(a => a.href)")
    pages = [link for link in links if not link.startswith(app.url) and "logPage" not in link and "#" not in link]
    assert len(set(pages)) >= 3, links  # two workers and the application
    for i, url in enumerate([*dict.fromkeys(pages), app.master_page]):
        chromium.open(url)
        assert_tables_fit(chromium)
        assert not chromium.evaluate("document.querySelector('#injected')") and not chromium.console_errors(), url
        save(chromium, f"cluster-{i}")
    app.spark.stop()
    chromium.open(app.master_page)  # well before it reloads
    chromium.click("form button")
    chromium.post("/alert/accept")
    until("the page", lambda: "KILLED" in chromium.evaluate("document.body.innerText"))


def the_pages_work_in_a_browser(scratch):
    conf = {"spark.my.note": MARKUP, "spark.scheduler.mode": "FAIR"}
    with Application(scratch, MARKUP, conf) as app, browser.start() as chromium:
        run_a_bit_of_everything(app)
        chromium.set_appearance(WIDTH)
        every_page_loads_and_text_stays_text(app, chromium)
        a_skewed_stage_names_its_cause_and_sorts_its_tasks(app, chromium)
        the_kill_button_kills_after_a_login(app, chromium)
        a_running_stage_gets_a_flame_graph(app, chromium)
        the_master_shows_and_kills_the_application(app, chromium)


if __name__ == "__main__":
    sys.exit(run_tests(the_pages_work_in_a_browser))
