"""spark.conf."""

from __future__ import annotations

from typing import Any

from sparkc.state.application import FACTS, WAREHOUSE

from .support import Method


def get(stock: Method, conf: Any, key: str, *args: Any, **kwargs: Any) -> Any:
    """These keys are always set, so the caller's default does not apply."""
    if key == WAREHOUSE:
        return conf._client.application.warehouse()
    if key in FACTS:
        return stock(key, conf._client.application.facts().get(key))
    return stock(key) if key == "spark.master" else stock(key, *args, **kwargs)
