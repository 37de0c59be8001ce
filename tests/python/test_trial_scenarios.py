"""The writing scenarios give Spark's answers when they begin for real and go on under --trial.

A sample of them turns in its middle. With SC_TRIAL_TURNS=n all run, and each turns at n places.
"""

import contextlib
import os
import re
import sys

import pytest
from server import ROOT
from test_catalog_scenarios import NAMED, SESSION, db  # noqa: F401
from trials import metastore, turning

sys.path.append(str(ROOT / "tests/support"))
import catalog_scenarios
import databases
import delta_scenarios
import iceberg_scenarios
import metastore_scenarios
from catalog_scenarios import ICEBERG_CLASS, Catalog, settings
from mock_iceberg_rest import MockIcebergRest
from mock_unity import MockUnity

TURNS = int(os.environ.get("SC_TRIAL_TURNS", "0"))
SHARES = [(i + 0.5) / TURNS for i in range(TURNS)] or [0.5]
DELTA, ICEBERG, METASTORE = delta_scenarios.load(), iceberg_scenarios.load(), metastore_scenarios.load()


def some(cases, step):
    return list(cases)[:: 1 if TURNS else step]


@pytest.fixture
def real(tmp_path):
    (tmp_path / "real").mkdir()
    return tmp_path / "real"


def without_commits(lines):
    return [line for line in lines if not re.match(r"v\d+ ", line)]


@pytest.mark.parametrize("share", SHARES)
@pytest.mark.parametrize("title", some(DELTA, 4))
@pytest.mark.nightly(one_in=4)
def test_delta(real, tmp_path, title, share):
    with turning(real, tmp_path / "trial", int(len(DELTA[title]) * share), {}) as spark:
        run = delta_scenarios.Run(spark, real / title.replace(" ", "_"))
        for step, answer in run.answers(DELTA[title]):
            wanted = delta_scenarios.Step(step.text, without_commits(step.ours or step.spark))
            assert wanted.accepts(without_commits(answer)), (wanted, answer, run.message)


@pytest.mark.parametrize("share", SHARES)
@pytest.mark.parametrize("title", some(ICEBERG, 3))
@pytest.mark.nightly(one_in=4)
def test_iceberg(real, tmp_path, title, share):
    steps, errors = ICEBERG[title], {}
    with turning(real, tmp_path / "trial", int(len(steps) * share), iceberg_scenarios.settings(real)) as spark:
        for ours, sparks in zip(iceberg_scenarios.play(spark, title, steps, errors), steps, strict=True):
            assert ours == sparks, errors.get(ours[0])


@pytest.mark.parametrize("share", SHARES)
@pytest.mark.parametrize(
    ("kind", "title"),
    some(((k, t) for t in METASTORE for k in ("hive", "glue") if k == "hive" or "renaming" not in t), 5),
)
@pytest.mark.nightly(one_in=4)
def test_metastore(real, tmp_path, kind, title, share):
    extra = {"delta": metastore_scenarios.DELTA, "iceberg": metastore_scenarios.iceberg(kind)}.get(title.split()[0], {})
    with (
        metastore(kind, real) as (mock, conf),
        turning(real, tmp_path / "trial", int(len(METASTORE[title]) * share), conf | extra, mock) as spark,
    ):
        assert metastore_scenarios.differences(title, "sales", real / "wh", [spark], [spark]) == []


def start(kind, stack, request, real):
    """Returns the settings of the catalog `c`, and its mocks."""
    options = {"type": kind, "warehouse": real / "ice"}
    if kind in SESSION:
        return {}, []
    if kind == "unity":
        mock = MockUnity("c")
        return settings("c", "io.unitycatalog.spark.UCSingleCatalog", {"uri": mock.url, "token": mock.token}), [mock]
    if kind in ("hive", "glue"):
        mock, conf = stack.enter_context(metastore(kind, real))
        return conf | settings("c", ICEBERG_CLASS, options), [mock]
    if kind == "rest":
        mock = MockIcebergRest(f"file://{real}/ice")
        return settings("c", ICEBERG_CLASS, options | {"uri": mock.url}), [mock]
    if kind == "jdbc":
        options |= {"uri": request.getfixturevalue("db").url, "jdbc.schema-version": "V1"}
        options |= {"jdbc.user": databases.USER, "jdbc.password": databases.PASSWORD}
    return settings("c", ICEBERG_CLASS, options), []


@pytest.mark.parametrize("n_real", range(1, 2 * TURNS, 2) if TURNS else [3])
@pytest.mark.parametrize(
    ("kind", "scenario"),
    some(((k, s) for k in [*SESSION, *NAMED] if k != "postgresql" for s in catalog_scenarios.SCENARIOS), 3),
)
@pytest.mark.nightly(one_in=4)
def test_catalog(request, real, tmp_path, kind, scenario, n_real):
    clauses = f"USING {kind}" if kind in SESSION else f"USING delta LOCATION '{real}/NAME'" if kind == "unity" else ""
    with contextlib.ExitStack() as stack:
        conf, mocks = start(kind, stack, request, real)
        spark = stack.enter_context(turning(real, tmp_path / "trial", n_real, conf, *mocks))
        catalog = Catalog(spark, "spark_catalog" if kind in SESSION else "c", (SESSION | NAMED)[kind], clauses)
        catalog_scenarios.play(catalog, scenario, f"{scenario.__name__}_{n_real}")
