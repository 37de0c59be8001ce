"""spark.conf."""

from __future__ import annotations

from typing import Any

from pyspark.sql.connect.conf import RuntimeConf

from ..application import FACTS
from .override import Method, override

ALWAYS_SET = ("spark.master", "spark.sql.warehouse.dir")  # so the caller's default does not apply


@override(RuntimeConf, "get")
def _get(stock: Method, conf: Any, key: str, *args: Any, **kwargs: Any) -> Any:
    if key in FACTS:
        return stock(key, conf._client.application.facts().get(key))
    return stock(key) if key in ALWAYS_SET else stock(key, *args, **kwargs)
