"""GraphFrames and the table functions of graphs. tests/external/check_graphs.py has the large graphs and clusters."""

import random

import networkx as nx
import numpy as np
import pytest
from engines import counted, runs
from graph_cases import BLOCK_EDGES, CHECKS, by_id, fixed_ranks, frame_of, graph_of, labels, random_graph
from graphframes import GraphFrame
from graphframes.lib import AggregateMessages as AM
from programs import SESSION, output
from pyspark import StorageLevel
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F

SCATTERED = [-(2**63), 2**63 - 1, *random.Random(1).sample(range(-(10**12), 10**12), 60)]
GRAPHS = {
    "dense": random_graph(list(range(5, 45)), 300, 1),
    "gaps": random_graph(list(range(-60, 60, 2)), 80, 2),
    "scattered": random_graph(SCATTERED, 90, 3),
    "strings": random_graph([f"vertex number {i}" for i in range(40)], 70, 4),
    "hub": graph_of(range(30), [(v, v + 1) for v in range(29)] + [(v, 15) for v in range(30)]),
    "no edges": graph_of([3, 7], []),
    "empty": graph_of([], []),
}


@pytest.fixture(scope="module")
def spark(server):
    """GraphFrames chooses its protocol by the environment."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("SPARK_CONNECT_MODE_ENABLED", "1")
        session = SparkSession.builder.remote(server.url).create()
        session.conf.set(BLOCK_EDGES, "1")
        yield session
        session.stop()


@pytest.fixture(scope="module")
def friends(spark):
    vertices = "VALUES ('a', 34), ('b', 36), ('c', 30), ('d', 29), ('e', 32), ('f', 36), ('g', 60) t(id, age)"
    edges = """VALUES ('a', 'b', 1), ('b', 'c', 2), ('c', 'b', 2), ('f', 'c', 2), ('e', 'f', 2), ('e', 'd', 1),
        ('d', 'a', 1), ('a', 'e', 1), ('a', 'nobody', 1) t(src, dst, kind)"""
    return GraphFrame(spark.sql(vertices), spark.sql(edges))


def limit_ranks(graph, **options):
    return dict(zip(graph, np.linalg.matrix_power(nx.google_matrix(graph, **options), 256)[0], strict=True))


def ids(df, *columns):
    return sorted("".join(row[c].id for c in columns) for row in df.collect())


@pytest.mark.parametrize("name", GRAPHS)
def test_algorithms_agree_with_networkx(spark, name):
    g = frame_of(spark, GRAPHS[name])
    for check in CHECKS:
        check(g, GRAPHS[name])


def test_page_rank_converges_and_is_personalized(spark):
    graph = GRAPHS["gaps"]
    g = frame_of(spark, graph)
    expected = {v: rank * len(graph) for v, rank in limit_ranks(graph).items()}
    assert by_id(g.pageRank(tol=1e-6).vertices, "pagerank") == pytest.approx(expected, abs=1e-3)
    expected = limit_ranks(graph, personalization={-60: 1})
    assert by_id(g.pageRank(tol=1e-6, sourceId=-60).vertices, "pagerank") == pytest.approx(expected, abs=1e-4)
    rows = g.parallelPersonalizedPageRank(0.3, [4, -60], 5).vertices.collect()
    for i, source in enumerate([4, -60]):
        assert {row.id: row.pageranks[i] for row in rows} == pytest.approx(fixed_ranks(graph, 5, source, 0.3))


@pytest.mark.nightly
def test_edges_are_those_of_classic_graphframes(sandbox):
    program = """
from graphframes import GraphFrame
edges = spark.sql("VALUES ('a', 0L, 1L), ('b', 0L, 2L), ('c', 1L, 2L) t(`my.kind`, src, dst)")
g = GraphFrame(spark.range(3), edges)
for result in g.filterVertices("id > 0"), g.pageRank(maxIter=2), g.parallelPersonalizedPageRank(0.2, [0], 1):
    print(sorted(map(tuple, result.edges.collect())))
"""
    weighted = "[('a', 0, 1, 0.5), ('b', 0, 2, 0.5), ('c', 1, 2, 1.0)]"
    assert output(sandbox.submit(SESSION, program)) == ["[('c', 1, 2)]", weighted, weighted]


def test_variants_of_labels_and_distances(spark):
    graph = GRAPHS["strings"]
    g = frame_of(spark, graph)
    least = {v: min(members) for members in nx.weakly_connected_components(graph) for v in members}
    assert by_id(g.connectedComponents(useLabelsAsComponents=True), "component") == least
    assert by_id(g.labelPropagation(2, algorithm="graphframes"), "label") == labels(graph, 2, directed=True)
    first = next(iter(graph))
    found = by_id(g.shortestPaths([first, first], is_directed=False), "distances")
    assert {v: d[0][1] for v, d in found.items() if d} == nx.shortest_path_length(graph.to_undirected(), first)


@pytest.mark.parametrize("edges", [[], [(0, 2), (1, 2), (3, 2)], [(1, 0), (2, 0), (3, 0)]])
def test_a_vertex_without_predecessors_loses_its_label_in_any_block(spark, edges):
    graph = graph_of(range(4), edges)
    found = frame_of(spark, graph).labelPropagation(1, algorithm="graphframes")
    assert by_id(found, "label") == labels(graph, 1, directed=True)


def test_unknown_ends_take_part_only_with_integer_ids(spark):
    vertices = spark.sql("VALUES (2), (3), (4) t(id)")
    edges = spark.sql("VALUES (2, 1), (1, 3), (4, NULL) t(src, dst)")
    g = GraphFrame(vertices, edges)
    assert by_id(g.connectedComponents(), "component") == {2: 1, 3: 1, 4: 4}
    assert by_id(g.shortestPaths([3]), "distances") == {2: [(3, 2)], 3: [(3, 0)], 4: []}
    assert by_id(g.shortestPaths([3], algorithm="graphframes"), "distances") == {2: [], 3: [(3, 0)], 4: []}
    g = GraphFrame(vertices.selectExpr("string(id) id"), edges.selectExpr("string(src) src", "string(dst) dst"))
    assert by_id(g.connectedComponents(), "component") == {"2": 0, "3": 1, "4": 2}


def test_core_numbers_count_parallel_edges(spark):
    g = frame_of(spark, graph_of([1, 2, 3], [(1, 2), (2, 1), (2, 3)]))
    assert sorted(g.k_core().collect()) == [(1, 2), (2, 2), (3, 1)]


def test_a_result_is_computed_once(spark, tmp_path):
    edges = counted(spark, tmp_path / "log").selectExpr("id AS src", "0 AS dst")
    components = GraphFrame(spark.range(10), edges).connectedComponents()
    assert components.columns == ["id", "component"]
    assert components.count() == components.where("component = 0").count() == 10
    assert runs(tmp_path / "log") == 1


def test_subgraphs_and_triplets(friends):
    assert friends.triplets.columns == ["src", "edge", "dst"]
    assert ids(friends.triplets.where("edge.kind = 1"), "src", "dst") == ["ab", "ae", "da", "ed"]
    sub = friends.filterVertices(friends.vertices.age > 30).filterEdges("kind = 1").dropIsolatedVertices()
    assert sorted(sub.vertices.collect()) == [("a", 34), ("b", 36), ("e", 32)]
    assert sub.edges.count() == 2


def test_breadth_first_search(friends):
    paths = friends.bfs("id = 'a'", "age < 31")
    assert paths.columns == ["from", "e0", "v1", "e1", "to"]
    assert ids(paths, "from", "v1", "to") == ["abc", "aed"]
    assert ids(friends.bfs("id = 'a'", "id = 'c'", edgeFilter="dst != 'b'"), "from", "v1", "v2", "to") == ["aefc"]
    assert ids(friends.bfs("age = 36", "id < 'c'"), "from", "to") == ["bb"]
    none = friends.bfs("id = 'a'", "id = 'c'", maxPathLength=1)
    assert (none.columns, none.count()) == (["id", "age"], 0)


@pytest.mark.parametrize(
    "pattern, columns, shown, expected",
    [
        ("(a)-[e]->(b); (b)-[f]->(a)", "a e b f", "a b", "bc cb"),
        ("(a)-[]->(b); (b)-[]->(c); (c)-[]->(a)", "a b c", "a b c", "aed dae eda"),
        ("(a)<-[]-(b); !(a)-[]->(b)", "b a", "b a", "ab ae da ed ef fc"),
        ("!(a)-[]->()", "a", "a", "g"),
        ("(a)-[]->()", "a", "a", "a a a b c d e e f"),
        ("(a)-[]->(a)", "a", "a", ""),
        ("(a)<-[e]->(b)", "a e1 b e2", "a b", "bc cb"),
        ("(a)-[e*3]->(a)", "a _e1 _aa1 _e2 _aa2 _e3", "a", "a d e"),
        ("(a)-[]-(b); (b)-[]->(c); (c)-[]->(b)", "a b _pattern _direction c", "a b", "ab bc bc cb cb fc"),
        ("(a)-[*1..3]->(a)", "a _aa1 _aa2 _hop _pattern _direction", "a", "a b c d e"),
        ("", "", "", ""),
    ],
)
def test_motifs(friends, pattern, columns, shown, expected):
    found = friends.find(pattern)
    assert found.columns == columns.split()
    assert ids(found, *shown.split()) == expected.split()


def test_aggregate_messages(friends):
    sums = friends.aggregateMessages([F.sum(AM.msg).alias("ages")], [AM.dst["age"]], ["src.age"])
    assert dict(sums.collect()) == {"a": 97, "b": 94, "c": 108, "d": 66, "e": 99, "f": 62}
    parts = friends.aggregateMessages(["max(MSG.age)", "sum(MSG.kind)"], sendToDst=["src.age", "edge.kind"])
    assert parts.where("id = 'c'").first() == ("c", 36, 4)


def test_pregel(spark, friends, tmp_path):
    def hops(iterations):
        p = friends.pregel.setMaxIter(iterations).aggMsgs(F.min(friends.pregel.msg()))
        p.withVertexColumn("hops", F.when(F.col("id") == "a", 0), F.least("hops", p.msg()))
        return p.sendMsgToDst(F.when(p.dst("hops").isNull(), p.src("hops") + 1))

    expected = {"a": 0, "b": 1, "c": 2, "d": 2, "e": 1, "f": 2, "g": None}
    result = hops(2**31 - 1).setEarlyStopping(True).run()
    assert result.columns == ["id", "age", "hops"]
    assert by_id(result, "hops") == expected
    voting = hops(2**31 - 1).setInitialActiveVertexExpression("id = 'a'").setSkipMessagesFromNonActiveVertices(True)
    voting.setUpdateActiveVertexExpression("_pregel_msg_ IS NOT NULL").setStopIfAllNonActiveVertices(True)
    assert by_id(voting.run(), "hops") == expected
    spark.conf.set("spark.checkpoint.dir", str(tmp_path))
    both_ways = hops(1).sendMsgToSrc("dst.hops + 1").run()
    assert by_id(both_ways.where("hops = 1"), "hops").keys() == {"b", "d", "e"}
    assert len(list(tmp_path.iterdir())) >= 1
    spark.conf.unset("spark.checkpoint.dir")


def test_table_functions(spark):
    spark.sql("CREATE TEMP VIEW e AS VALUES (1, 2), (2, 3), (3, 1), (3, 4), (7, 8) t(src, dst)")
    graph = graph_of([], [(1, 2), (2, 3), (3, 1), (3, 4), (7, 8)])

    def call(text):
        return [value for _, value in spark.sql(f"SELECT * FROM {text} ORDER BY id").collect()]

    expected = fixed_ranks(graph, 3, 1, 0.5)
    assert call("page_rank(TABLE(e), 3, source_id => 1, reset_probability => .5)") == pytest.approx(
        [*expected.values()]
    )
    assert call("connected_components(TABLE(e))") == [1, 1, 1, 1, 7, 7]
    assert call("strongly_connected_components(TABLE(e))") == [1, 1, 1, 4, 7, 8]
    assert call("label_propagation(TABLE(e), 2)") == [*labels(graph, 2).values()]
    assert call("shortest_paths(TABLE(e), array(4))") == [{4: 3}, {4: 2}, {4: 1}, {4: 0}, {}, {}]
    assert call("triangle_count(TABLE(e))") == [1, 1, 1, 0, 0, 0]
    assert call("k_core(TABLE(e))") == [2, 2, 2, 1, 1, 1]
    twice = """WITH days AS (SELECT DATE'2020-01-01' + src AS src, DATE'2020-01-01' + dst AS dst FROM e)
        SELECT count(DISTINCT a.component), count(DISTINCT b.component), string(max(a.component))
        FROM connected_components(TABLE(days)) a, connected_components(TABLE(SELECT * FROM e WHERE src < 7)) b"""
    assert spark.sql(twice).first() == (2, 1, "2020-01-08")


@pytest.mark.parametrize(
    "call, message",
    [
        ("page_rank(TABLE(t))", "exactly one of"),
        ("page_rank(TABLE(t), 0)", "greater than 0"),
        ("page_rank(TABLE(t), tol => double('nan'))", "tolerance"),
        ("page_rank(TABLE(t), tol => 0, reset_probability => 0)", "do not converge"),
        ("page_rank(TABLE(t), 1, reset_probability => 2)", "between 0 and 1"),
        ("page_rank(TABLE(t), 1, source_id => 9)", "not the ID of a vertex"),
        ("page_rank(TABLE(t), 1, max_iter => 1)", "given twice"),
        ("page_rank(TABLE(t), damping => 1)", "no parameter damping"),
        ("page_rank(TABLE(t), tol => rand())", "constant number"),
        ("k_core(TABLE(t), 1)", "too many arguments"),
        ("k_core('t')", "must be TABLE"),
        ("k_core(TABLE(SELECT src FROM t))", "no column `dst`"),
        ("shortest_paths(TABLE(t))", "requires the argument landmarks"),
    ],
)
def test_invalid_calls(spark, call, message):
    with pytest.raises(PySparkException, match=f"GRAPH_INVALID_INPUT.*{message}"):
        spark.sql(f"WITH t AS (SELECT 1 AS src, 2 AS dst) SELECT * FROM {call}").collect()


def test_invalid_graphs_and_methods(spark, friends):
    for pattern in "(a)-[e->(b)", "()-[]->()", "(a)-[a]->(b)", "!(a)-[e]->(b)", "(a)-[*2..]->(b)", "(a)-[*999]->(b)":
        with pytest.raises(PySparkException, match="GRAPH_INVALID_INPUT.*the motif"):
            friends.find(pattern).collect()
    for vertices in "VALUES (1), (NULL) t(id)", "VALUES ('a'), (NULL) t(id)":
        with pytest.raises(PySparkException, match="null ID"):
            GraphFrame(spark.sql(vertices), friends.edges).connectedComponents().collect()
    with pytest.raises(PySparkException, match="landmark 2 of 2"):
        friends.shortestPaths(["a", "z"]).collect()
    with pytest.raises(PySparkException, match="'fast' is not one of"):
        friends.triangleCount(StorageLevel.MEMORY_ONLY, algorithm="fast").collect()
    with pytest.raises(PySparkException, match="UNSUPPORTED_FEATURE.*svd_plus_plus"):
        friends.svdPlusPlus()[0].collect()


@pytest.mark.nightly
def test_graphframes_under_the_hook(sandbox):
    program = """
        spark.sparkContext.setCheckpointDir("checkpoints")
        vertices = spark.createDataFrame([(i, f"v{i}") for i in range(4)], ["id", "name"])
        g = GraphFrame(vertices, spark.createDataFrame([(0, 1), (1, 2), (2, 0)], ["src", "dst"]))
        print([row.component for row in g.connectedComponents().orderBy("id").collect()])
        print(g.pageRank(maxIter=2).vertices.orderBy("pagerank").first().name)
        print(g.find("(a)-[]->(b); (b)-[]->(c)").where("a.id = 0").select("c.name").first().name)
    """
    result = sandbox.submit("from graphframes import GraphFrame\n", SESSION, program)
    assert output(result) == ["[0, 0, 0, 3]", "v3", "v2"]
