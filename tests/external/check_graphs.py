"""Graph algorithms on large degenerate graphs, on a cluster of three, and while executors are killed.

usage: check_graphs.py [CASE…]
"""

import contextlib
import os
import random
import sys
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import networkx as nx
import pytest
from graphframes import GraphFrame
from pyspark import StorageLevel
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "python"))
from engines import Cluster, executors, kill
from graph_cases import BLOCK_EDGES, CHECKS, by_id, frame_of, graph_of, random_graph
from server import SPARKC, connect_server
from support.harness import until

N = 1_000_000
WORKERS = ("worker-1", "worker-2", "worker-3")


@contextlib.contextmanager
def session(*options, env=None):
    with connect_server(*options, env=env) as server:
        spark = SparkSession.builder.remote(server.url).create()
        yield spark
        spark.stop()


def is_wire(pid):
    return b"\0wire\0" in Path(f"/proc/{pid}/cmdline").read_bytes()


def await_executors(cluster):
    """A worker's other child is its `sparkc wire`."""
    until("three executors", lambda: all(len(executors(cluster, name)) > 1 for name in WORKERS))


@contextlib.contextmanager
def on_cluster():
    cluster = Cluster(SPARKC, workers=len(WORKERS))
    try:
        cluster.wait_for_workers(len(WORKERS))
        with session("--master", cluster.url, "--executor-memory", "512m", env=cluster.env) as spark:
            spark.range(1).count()
            await_executors(cluster)
            spark.conf.set(BLOCK_EDGES, "1")
            yield spark, cluster
    finally:
        cluster.stop()


def holds_for_all(df, condition):
    assert df.selectExpr("count(*)", f"count_if({condition})").first() == (N, N), condition


def chain():
    """Of a million, whose IDs are scattered: vertex `at` has the ID at * 618033 modulo N."""
    with session("--master", "local[2]") as spark:
        vertices = spark.range(N).selectExpr(f"id * 618033 % {N} AS id", "id AS at")
        edges = spark.range(N - 1).selectExpr(f"id * 618033 % {N} AS src", f"(id + 1) * 618033 % {N} AS dst")
        g = GraphFrame(vertices, edges)
        last = (N - 1) * 618033 % N
        holds_for_all(g.connectedComponents(), "component = 0")
        holds_for_all(g.stronglyConnectedComponents(maxIter=1), "component = id")
        holds_for_all(g.shortestPaths([last]), f"distances[{last}] = {N - 1} - at")
        holds_for_all(g.k_core(), "kcore = 1")
        holds_for_all(g.triangleCount(StorageLevel.MEMORY_ONLY), "count = 0")
        holds_for_all(g.pageRank(tol=1e-6).vertices, "abs(pagerank - (1 - pow(0.85, at + 1))) < 1e-4")
        assert g.bfs("at = 5", "at = 0", maxPathLength=N).count() == 0
        assert g.bfs("at = 5", "at = 45", maxPathLength=N).select("v20.at").collect() == [(25,)]
        cycle = GraphFrame(vertices, edges.union(spark.sql(f"SELECT {last}, 0")))
        holds_for_all(cycle.stronglyConnectedComponents(maxIter=1), "component = 0")


def hub():
    """Vertex 0 has half of the edges, and the others are a chain."""
    with session("--master", "local[2]") as spark:
        spokes = spark.range(1, N).selectExpr("id AS src", "0L AS dst")
        g = GraphFrame(spark.range(N), spokes.union(spark.range(1, N - 1).selectExpr("id", "id + 1")))
        holds_for_all(g.connectedComponents(), "component = 0")
        holds_for_all(g.stronglyConnectedComponents(maxIter=1), "component = id")
        holds_for_all(g.shortestPaths([0]), "distances[0] = sign(id)")
        holds_for_all(g.k_core(), "kcore = 2")
        holds_for_all(g.labelPropagation(maxIter=1), "label = if(id = 0, 1, 0)")
        triangles = f"count = CASE WHEN id = 0 THEN {N - 2} WHEN id IN (1, {N - 1}) THEN 1 ELSE 2 END"
        holds_for_all(g.triangleCount(StorageLevel.MEMORY_ONLY), triangles)
        holds_for_all(g.pageRank(maxIter=5).vertices, f"(pagerank > {N / 4}) = (id = 0)")


def stars():
    """A double for each vertex exceeds both a message and a batch. One thread has all of them in one result."""
    n, hubs = 35_000_000, 1000
    edges = f"TABLE(SELECT id AS src, id % {hubs} AS dst FROM range({n}))"
    with session("--master", "local[1]", "--driver-memory", "4g") as spark:
        for call, condition in (
            (f"page_rank({edges}, 1)", f"abs(pagerank / (0.15 + if(id < {hubs}, 0.85 * {n // hubs}, 0)) - 1) < 1e-6"),
            (f"connected_components({edges})", f"component = id % {hubs}"),
            (f"label_propagation({edges}, 1)", f"id < {hubs} OR label = id % {hubs}"),
        ):
            assert spark.sql(f"SELECT count(*), count_if({condition}) FROM {call}").first() == (n, n), call


def more_vertices_than_memory():
    edges = "TABLE(SELECT id AS src, id % 1000 AS dst FROM range(20000000))"
    refusal = pytest.raises(PySparkException, match=r"UNABLE_TO_ACQUIRE_MEMORY.*spark.driver.memory")
    with session("--master", "local[16]", "--driver-memory", "256m") as spark, refusal:
        spark.sql(f"SELECT count(*) FROM connected_components({edges})").collect()


def three_executors():
    graphs = [
        random_graph(random.Random(1).sample(range(10**15), 5000), 7000, 1),
        random_graph([f"v{i}" for i in range(2000)], 20000, 2),
        graph_of(range(3000), [(v, v + 1) for v in range(2999)] + [(1500, v) for v in range(0, 3000, 7)]),
    ]
    with on_cluster() as (spark, _):
        for graph in graphs:
            g = frame_of(spark, graph)
            for check in CHECKS:
                check(g, graph)


def while_killing(cluster, job):
    """Repeats the job until executors have been killed in the middle of it three times, and yields each answer."""
    kills = 0
    with ThreadPoolExecutor(1) as pool:
        for delay_s in [0.8, 0.4, 0.2, 0.1, 0.05] * 3:
            await_executors(cluster)
            done = threading.Event()
            answer = pool.submit(job)
            answer.add_done_callback(lambda _, done=done: done.set())
            if not done.wait(delay_s):
                kill([pid for pid in executors(cluster, WORKERS[kills]) if not is_wire(pid)])
                kills += 1
            yield answer.result()
            if kills == len(WORKERS):
                return
    raise AssertionError("the job was too fast to be interrupted")


def killed_in_page_rank():
    graph = random_graph(list(range(20000)), 100000, 3)
    with on_cluster() as (spark, cluster):
        g = frame_of(spark, graph)
        expected = by_id(g.pageRank(maxIter=600).vertices, "pagerank")
        for ranks in while_killing(cluster, lambda: by_id(g.pageRank(maxIter=600).vertices, "pagerank")):
            assert ranks == pytest.approx(expected, rel=1e-9)


def killed_with_values_in_scratch_memory():
    """The path changes its block at most steps, so it takes thousands of rounds."""
    path = random.Random(4).sample(range(3000), 3000)
    graph = graph_of(path, nx.utils.pairwise(path))
    with on_cluster() as (spark, cluster):
        g = frame_of(spark, graph)
        for distances in while_killing(cluster, lambda: by_id(g.shortestPaths([path[-1]]), "distances")):
            assert distances == {v: [(path[-1], len(path) - 1 - i)] for i, v in enumerate(path)}


def killed_in_pregel():
    with on_cluster() as (spark, cluster):
        spark.conf.set("spark.checkpoint.dir", str(cluster.folder / "checkpoints"))
        g = GraphFrame(spark.range(1000), spark.range(1000).selectExpr("id AS src", "(id + 1) % 1000 AS dst"))
        p = g.pregel.setMaxIter(150)
        p.withVertexColumn("token", F.col("id"), p.msg()).sendMsgToDst(p.src("token")).aggMsgs(F.max(p.msg()))
        for tokens in while_killing(cluster, lambda: by_id(p.run(), "token")):
            assert tokens == {v: (v - 150) % 1000 for v in range(1000)}


CASES = [chain, hub, stars, more_vertices_than_memory, three_executors]
CASES += [killed_in_page_rank, killed_with_values_in_scratch_memory, killed_in_pregel]


def run(case):
    try:
        case()
    except Exception:
        traceback.print_exc(limit=4)
        print(f"not ok {case.__name__}", flush=True)
        return False
    print(f"ok {case.__name__}", flush=True)
    return True


def main():
    os.environ["SPARK_CONNECT_MODE_ENABLED"] = "1"  # GraphFrames chooses its protocol by this
    results = [run(case) for case in CASES if case.__name__ in sys.argv[1:] or not sys.argv[1:]]
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
