/* Label propagation, core numbers and triangles. */
#include "algorithms.h"

struct sc_error *sc_graph_check_iterations(const struct sc_graph *g, int64_t iterations) {
    if (iterations > 0)
        return NULL;
    return sc_graph_invalid(g, "the number of iterations must be greater than 0, but is %" PRId64, iterations);
}

static struct sc_error *prepare(struct sc_graph *g, bool keeps_unknown, enum sc_graph_direction direction,
                                struct sc_graph_blocks *blocks, struct sc_graph_rounds *r) {
    SC_TRY(sc_graph_number(g, keeps_unknown));
    SC_TRY(sc_graph_cache_edges(g));
    SC_TRY_ALLOC(r->values = SC_GRAPH_NEW(g, uint32_t, g->n));
    SC_TRY_ALLOC(r->updates = SC_GRAPH_NEW(g, uint64_t, g->n));
    return sc_graph_build_blocks(g, direction, blocks);
}

struct sc_error *sc_graph_label_propagation(struct sc_graph *g, int64_t iterations, bool is_graphx, bool as_id,
                                            const struct sc_ast_rel **ret) {
    struct sc_graph_rounds r = {&sc_graph_vote_labels, .step = !is_graphx, .limit = (uint64_t)iterations};
    struct sc_graph_blocks blocks;
    SC_TRY(sc_graph_check_iterations(g, iterations));
    SC_TRY(prepare(g, is_graphx && g->is_integral, is_graphx ? SC_GRAPH_BOTH : SC_GRAPH_PREDECESSORS, &blocks, &r));
    bool has_edges = false;
    for (uint32_t v = 0; v < g->n; v++)
        has_edges |= g->degrees[v] > 0;
    for (uint32_t v = 0; v < g->n; v++) /* without edges there is no block that would take the labels away */
        r.values[v] = is_graphx || has_edges ? v : g->n;
    SC_TRY(sc_graph_run_rounds(g, &blocks, r));
    return sc_graph_join_labels(g, r.values, "label", as_id, ret);
}

/* Montresor's algorithm: estimates start at the degrees and fall to the core numbers. */
struct sc_error *sc_graph_cores(struct sc_graph *g, const struct sc_ast_rel **ret) {
    struct sc_graph_rounds r = {&sc_graph_lower_cores};
    struct sc_graph_blocks blocks;
    const struct sc_ast_rel *table;
    SC_TRY(prepare(g, true, SC_GRAPH_BOTH, &blocks, &r));
    for (uint32_t v = 0; v < g->n; v++)
        r.values[v] = (uint32_t)(g->degrees[v] + g->degrees[g->n + v]);
    SC_TRY(sc_graph_run_rounds(g, &blocks, r));
    SC_TRY(sc_graph_table(g, "INT", sc_graph_int_value, r.values, &table));
    *ret = SC_QUERY(g->p, "SELECT id, kcore FROM t0", sc_graph_join(g, table, "t1.value AS kcore"));
    return NULL;
}

/* This needs neighbors of neighbors, which are not in one block, so it is made of joins. Each edge points to its end of
 * higher degree, which bounds the paths of length two by the number of edges to the power of 1.5. */
struct sc_error *sc_graph_triangles(struct sc_graph *g, const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = g->p;
    struct sc_plan_input counts;
    const struct sc_ast_rel *simple = SC_QUERY(
        p, "SELECT DISTINCT least(src, dst) AS a, greatest(src, dst) AS b FROM t0 WHERE src != dst", g->edges.rel);
    const struct sc_ast_rel *corners =
        SC_QUERY(p,
                 "WITH edges AS (SELECT * FROM t0), "
                 "degrees AS (SELECT id, count(*) AS n FROM (SELECT a AS id FROM edges UNION ALL SELECT b FROM edges) "
                 "GROUP BY id), "
                 "upward AS (SELECT if(x.n <= y.n, a, b) AS a, if(x.n <= y.n, b, a) AS b "
                 "FROM edges JOIN degrees x ON a = x.id JOIN degrees y ON b = y.id), "
                 "wedges AS (SELECT x.a, x.b, y.b AS c FROM upward x JOIN upward y ON x.a = y.a AND x.b < y.b) "
                 "SELECT explode(array(a, b, c)) AS id FROM wedges w LEFT SEMI JOIN edges e ON w.b = e.a AND w.c = e.b",
                 simple);
    SC_TRY(sc_job_cache(p, SC_QUERY(p, "SELECT id, count(*) AS n FROM t0 GROUP BY id", corners), &counts));
    *ret = SC_QUERY(p, "SELECT t0.*, coalesce(t1.n, 0L) AS count FROM t0 LEFT JOIN t1 ON t0.id = t1.id",
                    g->vertices.rel, counts.rel);
    return NULL;
}
