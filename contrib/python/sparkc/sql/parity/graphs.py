"""The parts of GraphFrames that its Connect client computes by itself."""

from __future__ import annotations

from typing import Any

from pyspark.sql.connect import functions as F

from ..spelling import quoted
from .support import Method


def _columns(df: Any) -> list[str]:
    return list(map(quoted, df.columns))


def filter_vertices(stock: Method, graph: Any, condition: Any) -> Any:
    """The client joins by name, which moves the keys to the front."""
    filtered = stock(condition)
    return type(graph)(filtered._vertices, filtered._edges.select(_columns(graph._edges)))


def weigh_edges(stock: Method, graph: Any, vertices: Any) -> Any:
    """An edge has the share of its source's rank that it passes on. The client would give it the rank itself."""
    edges = graph._edges.dropna(subset=["dst"]).drop("weight")
    weights = edges.groupBy("src").agg((1 / F.count("dst")).alias("weight"))
    return type(graph)(vertices, edges.join(weights, "src").select(*_columns(edges), "weight"))
