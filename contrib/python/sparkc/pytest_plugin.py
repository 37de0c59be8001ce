"""`pytest --sparkc` runs a suite's Spark sessions on sparkc."""

from __future__ import annotations

from typing import Any

from .hook import install


def pytest_addoption(parser: Any) -> None:
    parser.addoption("--sparkc", action="store_true", help="run PySpark on sparkc instead of a JVM")


def pytest_load_initial_conftests(early_config: Any) -> None:
    """A conftest.py may create its session when it is imported."""
    if early_config.known_args_namespace.sparkc:
        install()


def pytest_report_header(config: Any) -> list[str]:
    return ["PySpark runs on sparkc"] if config.getoption("sparkc") else []
