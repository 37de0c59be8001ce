"""Graphs, and comparisons of GraphFrames' algorithms on them with NetworkX and with their definitions."""

import random
from collections import Counter

import networkx as nx
import pyarrow as pa
import pytest
from graphframes import GraphFrame
from pyspark import StorageLevel
from pyspark.sql.types import LongType, StringType, StructField, StructType

BLOCK_EDGES = "spark.sparkc.graph.minBlockEdges"


def graph_of(ids, edges):
    graph = nx.MultiDiGraph()
    graph.add_nodes_from(ids)
    graph.add_edges_from(edges)
    return graph


def random_graph(ids, n_edges, seed):
    """With loops and duplicate edges."""
    rng = random.Random(seed)
    edges = [(rng.choice(ids), rng.choice(ids)) for _ in range(n_edges)]
    return graph_of(ids, edges + edges[:3] + [(ids[0], ids[0])])


def frame_of(spark, graph):
    kind = StringType() if any(isinstance(v, str) for v in graph) else LongType()

    def table(**columns):
        return spark.createDataFrame(pa.table(columns), StructType([StructField(name, kind) for name in columns]))

    edges = list(graph.edges())
    return GraphFrame(table(id=list(graph)), table(src=[u for u, _ in edges], dst=[v for _, v in edges]))


def by_id(df, column):
    rows = df.toArrow()
    values = dict(zip(rows["id"].to_pylist(), rows[column].to_pylist(), strict=True))
    assert len(values) == len(rows)
    return values


def named_by_least(graph, sets):
    """Components are integers: the least ID, or its rank among IDs of another type."""
    names = {v: i if isinstance(v, str) else v for i, v in enumerate(sorted(graph))}
    return {v: name for members in sets for name in [names[min(members)]] for v in members}


def fixed_ranks(graph, iterations, source=None, reset=0.15):
    start = {v: float(source in (None, v)) for v in graph}
    degrees = dict(graph.out_degree)
    ranks = start
    for _ in range(iterations):
        following = {v: reset * start[v] for v in graph}
        for u, v in graph.edges():
            following[v] += (1 - reset) * ranks[u] / degrees[u]
        ranks = following
    total = sum(ranks.values())
    return {v: rank * sum(start.values()) / total for v, rank in ranks.items()}


def labels(graph, iterations, directed=False):
    current = {v: v for v in graph}
    for _ in range(iterations):
        votes = {v: Counter() for v in graph}
        for u, v in graph.edges():
            if current[u] is not None:
                votes[v][current[u]] += 1
            if not directed:
                votes[u][current[v]] += 1
        kept = dict.fromkeys(graph) if directed else current
        current = {v: min(c, key=lambda label, c=c: (-c[label], label), default=kept[v]) for v, c in votes.items()}
    return current


def simple(graph):
    result = nx.Graph(graph)
    result.remove_edges_from(list(nx.selfloop_edges(result)))
    return result


def check_page_rank(g, graph):
    assert by_id(g.pageRank(maxIter=4).vertices, "pagerank") == pytest.approx(fixed_ranks(graph, 4), rel=1e-9)


def check_components(g, graph):
    expected = named_by_least(graph, nx.weakly_connected_components(graph))
    assert by_id(g.connectedComponents(), "component") == expected


def check_strong_components(g, graph):
    expected = named_by_least(graph, nx.strongly_connected_components(graph))
    assert by_id(g.stronglyConnectedComponents(maxIter=1), "component") == expected


def check_labels(g, graph):
    names = named_by_least(graph, [[v] for v in graph])
    assert by_id(g.labelPropagation(maxIter=3), "label") == {v: names[label] for v, label in labels(graph, 3).items()}


def check_distances(g, graph):
    landmarks = list(graph)[-2:]
    lengths = {v: dict(nx.single_target_shortest_path_length(graph, v)) for v in landmarks}
    expected = {v: [(to, lengths[to][v]) for to in landmarks if v in lengths[to]] for v in graph}
    assert by_id(g.shortestPaths(landmarks), "distances") == expected


def check_triangles(g, graph):
    assert by_id(g.triangleCount(StorageLevel.MEMORY_ONLY), "count") == nx.triangles(simple(graph))


def check_cores(g, graph):
    """GraphFrames requires each undirected edge once."""
    once = g.edges.where("src != dst").selectExpr("least(src, dst) AS src", "greatest(src, dst) AS dst").distinct()
    assert by_id(GraphFrame(g.vertices, once).k_core(), "kcore") == nx.core_number(simple(graph))


CHECKS = [
    check_page_rank,
    check_components,
    check_strong_components,
    check_labels,
    check_distances,
    check_triangles,
    check_cores,
]
