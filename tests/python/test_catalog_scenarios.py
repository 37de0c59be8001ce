"""The scenarios of support/catalog_scenarios.py in every catalog: PostgreSQL is real, and other servers are mocks."""

import contextlib
import sys
from pathlib import Path

import pytest
from pyspark.sql import SparkSession
from server import ROOT, connect_server

sys.path += [str(ROOT / "tests/support"), str(ROOT / "tests/external")]
import catalog_scenarios as scenarios
import databases
import mock_glue
from catalog_scenarios import ICEBERG_CLASS, JDBC_CLASS, Catalog, settings
from mock_iceberg_rest import MockIcebergRest
from mock_metastore import MockMetastore
from mock_unity import MockUnity

OF_FILES, OF_DELTA, OF_ICEBERG = {"replace", "rename column"}, {"rename column", "statistics"}, {"statistics"}
SESSION = {"parquet": OF_FILES, "delta": OF_DELTA, "iceberg": OF_ICEBERG}
NAMED = {
    "hadoop": OF_ICEBERG | {"views", "rename", "namespace properties"},
    "hive": OF_ICEBERG,
    "glue": OF_ICEBERG | {"views"},
    "rest": OF_ICEBERG,
    "jdbc": OF_ICEBERG,
    "unity": OF_DELTA | {"views", "rename", "replace", "add column"},
    "postgresql": {"views", "statistics", "properties", "namespace properties"},
}


@pytest.fixture(scope="module")
def db():
    if not list(Path("/usr/lib/postgresql").glob("*/bin/initdb")):
        pytest.skip("needs PostgreSQL's server")
    with databases.started(databases.PostgreSQL) as server:
        yield server


def play_all(catalog, prefix):
    for scenario in scenarios.SCENARIOS:
        scenarios.play(catalog, scenario, f"{prefix}_{scenario.__name__}")


@pytest.mark.parametrize("form", SESSION)
@pytest.mark.nightly(one_in=3)
def test_the_warehouse(spark, form):
    play_all(Catalog(spark, "spark_catalog", SESSION[form], f"USING {form}"), form)


@pytest.mark.nightly
def test_a_metastore(tmp_path):
    with MockMetastore(tmp_path) as mock:
        conf = {"spark.sql.catalogImplementation": "hive", "hive.metastore.uris": mock.uri}
        conf["spark.sql.warehouse.dir"] = tmp_path
        options = [word for key, value in conf.items() for word in ("--conf", f"{key}={value}")]
        with connect_server(*options) as server, SparkSession.builder.remote(server.url).create() as spark:
            for form, lacks in SESSION.items():
                play_all(Catalog(spark, "spark_catalog", lacks, f"USING {form}"), form)


def start(kind, stack, request, directory):
    """Returns the settings of the catalog `c`."""
    if kind == "unity":
        mock = MockUnity("c")
        return settings("c", "io.unitycatalog.spark.UCSingleCatalog", {"uri": mock.url, "token": mock.token})
    if kind == "postgresql":
        return settings("c", JDBC_CLASS, request.getfixturevalue("db").options)
    options = {"type": kind, "warehouse": directory}
    if kind == "hive":
        options["uri"] = stack.enter_context(MockMetastore(directory)).uri
    elif kind == "glue":
        of_glue = mock_glue.settings(stack.enter_context(mock_glue.MockGlue()).url)
        return of_glue | settings("c", ICEBERG_CLASS, options)
    elif kind == "rest":
        options["uri"] = MockIcebergRest(f"file://{directory}").url
    elif kind == "jdbc":
        options |= {"uri": request.getfixturevalue("db").url, "jdbc.schema-version": "V1"}
        options |= {"jdbc.user": databases.USER, "jdbc.password": databases.PASSWORD}
    return settings("c", ICEBERG_CLASS, options)


@pytest.mark.parametrize("kind", NAMED)
@pytest.mark.nightly(one_in=5)
def test_a_named_catalog(spark, request, tmp_path, kind):
    with contextlib.ExitStack() as stack:
        for key, value in start(kind, stack, request, tmp_path).items():
            spark.conf.set(key, value)
        clauses = f"USING delta LOCATION '{tmp_path}/NAME'" if kind == "unity" else ""
        play_all(Catalog(spark, "c", NAMED[kind], clauses), kind)
