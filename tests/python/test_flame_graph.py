"""Flame graphs of running stages: in local mode, and on two workers."""

import contextlib
import time
import urllib.error
import urllib.request
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from observed import app as app
from pyspark.sql import functions as F
from support.harness import WAIT_S, until

PATH = "/stages/stage/flamegraph/"


@contextlib.contextmanager
def running(app, df):
    """Yields the ID of a stage that runs until the block ends."""

    def active():
        stages = app.get(f"/{app.get('')[0]['id']}/stages?status=active")
        return [stage["stageId"] for stage in stages if stage["numActiveTasks"]]

    until("the UI", app.stages)
    with ThreadPoolExecutor() as pool:
        result = pool.submit(df.collect)
        try:
            yield until("a running stage", active)[0]
        finally:
            app.spark.interruptAll()
            assert "cancel" in str(result.exception(WAIT_S)).lower()
    until("the stage's end", app.stages)


def sample(app, stage, wanted):
    """{stack: ms} of the first second in which some stack has all the wanted parts."""

    def attempt():
        lines = app.page(f"{PATH}?id={stage}&seconds=1&format=folded").splitlines()
        stacks.clear()
        stacks.update({line.rpartition(" ")[0]: int(line.rpartition(" ")[2]) for line in lines})
        return any(all(part in stack for part in wanted) for stack in stacks)

    stacks = Counter()
    until(lambda: f"{wanted} in {stacks}", attempt)
    return stacks


def status_of(app, query):
    with pytest.raises(urllib.error.HTTPError) as refusal:
        app.page(PATH + query)
    return refusal.value.code


def endless(app):
    return app.spark.range(0, 10**15, 1, 2)


def uses_ebpf(app, request):
    if app.is_local:
        return False
    with urllib.request.urlopen(
        request.getfixturevalue("cluster").pages["worker-1"] + "/metrics", None, WAIT_S
    ) as page:
        return b'sparkc_ebpf_program_up{program="hrtimer_expire_entry"} 1' in page.read()


@pytest.mark.nightly(one_in=2)
def test_the_engines_functions_are_named(app, request):
    with running(app, endless(app).agg(F.max(F.xxhash64("id")))) as stage:
        assert f"flamegraph/?id={stage}&amp;seconds=5" in app.page(f"/stages/stage/?id={stage}")
        stacks = sample(app, stage, ["hash"])
    assert all(stack.startswith("Engine") for stack in stacks), stacks
    page = app.page(f"/stages/stage/?id={stage}")
    assert ("by eBPF" if uses_ebpf(app, request) else "by timers") in page
    assert 'class="flames"' in page and "Sample for" not in page


@pytest.mark.nightly
def test_python_lines_are_named_and_waits_told_apart(app):
    def spin():
        end = time.process_time() + 0.2
        while time.process_time() < end:
            pass

    def call_service():
        time.sleep(0.2)

    def enrich(value):
        spin()
        call_service()
        return value

    spin.__code__ = spin.__code__.replace(co_name="<b>spin;")
    with running(app, endless(app).agg(F.max(F.udf(enrich, "long")("id")))) as stage:
        sample(app, stage, ["Python;", ";enrich (test_flame_graph.py:", ";call_service (", ";(waiting)"])
        sample(app, stage, [";enrich (test_flame_graph.py:", ";<b>spin  (test_flame_graph.py:"])
    page = app.page(f"{PATH}?id={stage}")
    assert "&#60;b&#62;spin" in page and "<b>spin" not in page


@pytest.mark.nightly(one_in=2)
def test_sampling_ends_with_its_stage(app):
    with ThreadPoolExecutor() as pool:
        with running(app, endless(app).agg(F.max(F.xxhash64("id")))) as stage:
            sample(app, stage, ["Engine"])
            page = pool.submit(app.page, f"{PATH}?id={stage}&seconds=300")
            time.sleep(0.3)
        assert "Flame graph" in page.result(WAIT_S)


@pytest.mark.nightly
def test_sampling_changes_no_result(app):
    df = (
        app.spark.range(0, 4_000_000, 1, 8)
        .groupBy(F.col("id") % 1000)
        .agg(F.max(F.sha2(F.col("id").cast("string"), 256)))
    )
    expected = sorted(df.collect())
    with ThreadPoolExecutor() as pool:
        result = pool.submit(df.select("*").collect)
        while not result.done():
            for stage in app.get(f"/{app.get('')[0]['id']}/stages?status=active"):
                with contextlib.suppress(urllib.error.HTTPError):  # it has ended
                    app.page(f"{PATH}?id={stage['stageId']}&seconds=1")
        assert sorted(result.result()) == expected


def test_bad_requests_are_refused(app):
    (finished, *_) = app.run(app.spark.range(3))
    for query in "", "?id=x", "?id=0&seconds=0", "?id=0&seconds=301", "?id=0&format=svg":
        assert status_of(app, query) == 400
    for query in f"?id={finished['stageId']}&seconds=1", "?id=999999&seconds=1", f"?id={2**32}&format=folded":
        assert status_of(app, query) == 404
