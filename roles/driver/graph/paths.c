/* Distances to landmarks, and the shortest paths between two sets of vertices. */
#include "algorithms.h"

#define DISTANCES_MAX ((uint64_t)1 << 28) /* vertices times landmarks */
#define PATH_LENGTH_MAX 100u

/* Sets r.values to the number of edges from the nearest of the sources, or SC_GRAPH_NONE. */
static struct sc_error *measure(struct sc_graph *g, struct sc_graph_blocks *blocks, struct sc_graph_numbers sources,
                                struct sc_graph_rounds r) {
    r.function = &sc_graph_relax;
    r.step = 1;
    memset(r.values, 0xff, g->n * sizeof *r.values);
    for (size_t i = 0; i < sources.n; i++) {
        if (sources.v[i] == SC_GRAPH_NONE || !r.values[sources.v[i]])
            continue;
        r.values[sources.v[i]] = 0;
        r.updates[r.n_updates++] = sc_graph_pair(0, sources.v[i]);
    }
    return r.n_updates ? sc_graph_run_rounds(g, blocks, r) : NULL;
}

/* ---- landmarks ---- */

struct distances {
    uint32_t *v; /* those of all vertices to one landmark after another */
    uint32_t n_landmarks;
};

static void distances_value(const struct sc_graph *g, const void *arg, uint32_t vertex, struct sc_build *to) {
    const struct distances *d = arg;
    for (size_t i = 0; i < d->n_landmarks; i++)
        SC_BUILD_PUT(to->child, uint32_t, d->v[i * g->n + vertex]);
    sc_build_close(to);
}

static struct sc_error *find_landmarks(struct sc_graph *g, sc_tree_expr array, bool must_exist,
                                       struct sc_graph_numbers *ret) {
    SC_TRY(sc_graph_find_each(g, array, ret));
    if (ret->n > DISTANCES_MAX / SC_MAX(g->n, 1))
        return sc_graph_invalid(g, "there can be at most %" PRIu64 " landmarks", DISTANCES_MAX / SC_MAX(g->n, 1));
    for (size_t i = 0; must_exist && i < ret->n; i++)
        if (ret->v[i] == SC_GRAPH_NONE)
            return sc_graph_invalid(g, "landmark %zu of %zu is not the ID of a vertex", i + 1, ret->n);
    return NULL;
}

static sc_tree_expr distinct_ids(const struct sc_graph *g, sc_tree_expr array) {
    struct sc_df_planner *p = g->p;
    sc_tree_expr id =
        sc_tree_cast(p, sc_tree_named(p, SC_STR("x")), g->is_integral ? sc_type_of(SC_T_LONG) : g->id_type);
    return SC_TEMPLATE(p, "array_distinct(array_compact(transform(:a, x -> :b)))", array, id);
}

struct sc_error *sc_graph_shortest_paths(struct sc_graph *g, sc_tree_expr landmarks, bool is_directed, bool is_graphx,
                                         const struct sc_ast_rel **ret) {
    struct sc_graph_numbers numbers;
    struct sc_graph_blocks blocks;
    struct sc_graph_rounds r = {0};
    const struct sc_ast_rel *table;
    landmarks = distinct_ids(g, landmarks);
    SC_TRY(sc_graph_number(g, is_graphx && g->is_integral));
    SC_TRY(sc_graph_cache_edges(g));
    SC_TRY(find_landmarks(g, landmarks, is_graphx && !g->is_integral, &numbers));
    SC_TRY(sc_graph_build_blocks(g, is_directed ? SC_GRAPH_PREDECESSORS : SC_GRAPH_BOTH, &blocks));
    const struct distances d = {SC_GRAPH_NEW(g, uint32_t, numbers.n * g->n), (uint32_t)numbers.n};
    SC_TRY_ALLOC(d.v);
    SC_TRY_ALLOC(r.updates = SC_GRAPH_NEW(g, uint64_t, g->n));
    for (size_t i = 0; i < numbers.n; i++) {
        r.values = d.v + i * g->n;
        SC_TRY(measure(g, &blocks, (struct sc_graph_numbers){&numbers.v[i], 1}, r));
    }
    SC_TRY(sc_graph_table(g, "ARRAY<INT>", distances_value, &d, &table));
    sc_tree_expr reached =
        SC_TEMPLATE(g->p, "map_filter(map_from_arrays(:a, value), (k, d) -> d >= 0) AS value", landmarks);
    table = sc_tree_project(g->p, table, SC_TREE_ARGS(sc_tree_named(g->p, SC_STR("key")), reached));
    *ret = sc_graph_join(g, table, "t1.value AS distances");
    return NULL;
}

/* ---- breadth-first search ---- */

static struct sc_error *measure_from(struct sc_graph *g, sc_tree_expr condition, enum sc_graph_direction direction,
                                     uint32_t **ret) {
    struct sc_df_planner *p = &g->work;
    struct sc_graph_numbers sources;
    struct sc_graph_blocks blocks;
    struct sc_graph_rounds r = {0};
    SC_TRY(sc_graph_find(g, SC_QUERY(p, "SELECT 0 AS pos, id FROM t0", sc_tree_filter(p, g->vertices.rel, condition)),
                         &sources));
    SC_TRY(sc_graph_build_blocks(g, direction, &blocks));
    SC_TRY_ALLOC(*ret = r.values = SC_GRAPH_NEW(g, uint32_t, g->n));
    SC_TRY_ALLOC(r.updates = SC_GRAPH_NEW(g, uint64_t, g->n));
    return measure(g, &blocks, sources, r);
}

/* Over t0 (id, v, level), the vertices on shortest paths, and the nested edges t1. */
static const struct sc_ast_rel *join_paths(struct sc_graph *g, const struct sc_ast_rel *levels, uint32_t length) {
    struct sc_buf sql = {0};
    sc_put_fmt(&sql, "SELECT v0.v AS `from`");
    for (uint32_t i = 1; i <= length; i++)
        sc_put_fmt(&sql, ", e%u.e AS e%u, v%u.v AS %s", i - 1, i - 1, i, i < length ? SC_F("v%u", i) : "`to`");
    sc_put_fmt(&sql, "%s FROM (SELECT * FROM t0 WHERE level = 0) v0", length ? "" : ", v0.v AS `to`");
    for (uint32_t i = 1; i <= length; i++)
        sc_put_fmt(&sql, " JOIN t1 e%u ON e%u.src = v%u.id JOIN t0 v%u ON v%u.id = e%u.dst AND v%u.level = %u", i - 1,
                   i - 1, i - 1, i, i, i - 1, i, i);
    const struct sc_ast_rel *paths =
        sql.failed ? sc_tree_fail(g->p, sc_error_no_memory())
                   : SC_QUERY(g->p, (const char *)sql.p, levels, sc_graph_nest_edges(g->p, g->edges.rel));
    sc_buf_free(&sql);
    return paths;
}

/* Searching from both ends finds the vertices that are on a shortest path, so the joins meet no dead ends. */
struct sc_error *sc_graph_bfs(struct sc_graph *g, sc_tree_expr from, sc_tree_expr to, int32_t max_length,
                              const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = g->p;
    uint32_t *levels;
    uint32_t *remaining;
    uint64_t length = SC_GRAPH_NONE;
    const struct sc_ast_rel *table;
    struct sc_plan_input on_paths;
    if (max_length < 0)
        return sc_graph_invalid(g, "the maximum path length must be at least 0, but is %d", max_length);
    SC_TRY(sc_graph_number(g, false));
    SC_TRY(sc_graph_cache_edges(g));
    SC_TRY(measure_from(g, from, SC_GRAPH_SUCCESSORS, &levels));
    SC_TRY(measure_from(g, to, SC_GRAPH_PREDECESSORS, &remaining));
    for (uint32_t v = 0; v < g->n; v++)
        length = SC_MIN(length, (uint64_t)levels[v] + remaining[v]);
    if (length > (uint64_t)max_length) {
        *ret = sc_tree_limit(p, g->vertices.rel, 0);
        return NULL;
    }
    if (length > PATH_LENGTH_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("a result of bfs with paths of more than %u edges (these "
                                                            "have %" PRIu64 "); use shortestPaths",
                                                            PATH_LENGTH_MAX, length)});
    for (uint32_t v = 0; v < g->n; v++)
        if ((uint64_t)levels[v] + remaining[v] != length)
            levels[v] = SC_GRAPH_NONE;
    SC_TRY(sc_graph_table(g, "INT", sc_graph_int_value, levels, &table));
    g->vertices.rel = sc_graph_nest_vertices(p, g->vertices.rel);
    table = SC_QUERY(p, "SELECT * FROM t0 WHERE value >= 0", table);
    SC_TRY(sc_job_cache(p, sc_graph_join(g, table, "t1.value AS level"), &on_paths));
    *ret = join_paths(g, on_paths.rel, (uint32_t)length);
    return NULL;
}
