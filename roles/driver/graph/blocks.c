/* Building the adjacency's blocks, and rounds over them in which only changed values move. */
#include "algorithms.h"
#include "roles/driver/compiler/logical.h"

#define BLOCK_EDGES_KEY "spark.sparkc.graph.minBlockEdges"
#define BLOCK_EDGES_MIN 2097152.0
#define BLOCK_EDGES_USUAL_MAX 16777216.0
#define BLOCKS_MAX 16384u

struct sc_error *sc_graph_scan(struct sc_graph *g, const struct sc_native *f, struct sc_buf *model,
                               const struct sc_ast_rel *input, const char *columns_ddl, sc_job_rows_fn *each,
                               void *arg) {
    struct sc_df_planner p;
    sc_job_scope(&g->work, &p);
    struct sc_error *e = sc_job_scan(&p, sc_job_map(&p, f, model, input, columns_ddl), each, arg);
    sc_planner_end(&p);
    return e;
}

/* SC_PARTITIONING_BY_ID goes by the column `block`. */
static const struct sc_ast_rel *repartition(struct sc_df_planner *p, const struct sc_ast_rel *rel,
                                            enum sc_partitioning how, uint32_t n) {
    struct sc_ast_repartition *r = SC_TREE_NEW(p, struct sc_ast_repartition, 1);
    struct sc_ast_sort *key = SC_TREE_NEW(p, struct sc_ast_sort, 1);
    const struct sc_ast_rel *all = sc_tree_filter(p, rel, NULL);
    if (!r || !key || !all)
        return NULL;
    struct sc_ast_select select = *all->select;
    key->expr = sc_tree_named(p, SC_STR("block"));
    *r = (struct sc_ast_repartition){(uint8_t)how, n, how == SC_PARTITIONING_BY_ID, key};
    select.repartition = r;
    return sc_tree_select(p, select);
}

struct sc_error *sc_graph_coalesce_edges(struct sc_graph *g, const struct sc_ast_rel **ret) {
    uint32_t cores;
    SC_TRY(sc_job_parallelism(&g->work, &cores));
    *ret = repartition(&g->work, g->packed, SC_PARTITIONING_COALESCE, cores);
    return sc_tree_error(&g->work);
}

struct sc_error *sc_graph_cache_edges(struct sc_graph *g) {
    const size_t size = 2 * (size_t)g->n + 1;
    const struct sc_ast_rel *edges;
    struct sc_plan_input cached;
    struct sc_buf model = {0};
    double *degrees = SC_GRAPH_NEW(g, double, size);
    SC_TRY_ALLOC(g->degrees = degrees);
    SC_TRY(sc_graph_coalesce_edges(g, &edges));
    SC_TRY(sc_job_cache(&g->work, edges, &cached));
    g->packed = cached.rel;
    sc_put_u32(&model, g->n);
    SC_TRY(sc_job_fold(&g->work, &sc_graph_count_degrees, &model, g->packed, degrees, size));
    if (!degrees[size - 1] || !g->may_grow)
        return NULL;
    SC_TRY(sc_graph_grow(g));
    return sc_graph_cache_edges(g);
}

/* ---- blocks ---- */

static double degree_of(const struct sc_graph *g, enum sc_graph_direction direction, uint32_t v) {
    return (direction & SC_GRAPH_SUCCESSORS ? g->degrees[v] : 0) +
           (direction & SC_GRAPH_PREDECESSORS ? g->degrees[g->n + v] : 0);
}

/* Ranges of vertices with about the same number of edges. A path within a block costs no rounds, so there are no more
 * blocks than it takes to use the cores. */
static struct sc_error *choose_ranges(struct sc_graph *g, enum sc_graph_direction direction,
                                      struct sc_graph_numbers *ret) {
    const char *setting = sc_conf_get(sc_session_conf(g->p->session), BLOCK_EDGES_KEY);
    char *end = NULL;
    const double least = setting ? (double)strtoll(setting, &end, 10) : BLOCK_EDGES_MIN;
    double total = 0;
    double before = 0;
    uint32_t cores;
    if (least < 1 || (end && *end))
        return sc_graph_invalid(g, BLOCK_EDGES_KEY " must be a positive integer");
    SC_TRY(sc_job_parallelism(&g->work, &cores));
    for (uint32_t v = 0; v < g->n; v++)
        total += degree_of(g, direction, v);
    const double wanted = SC_MAX(total / BLOCK_EDGES_USUAL_MAX + 1, SC_MIN(total / least, cores));
    const uint32_t n_blocks = (uint32_t)SC_MIN(wanted, BLOCKS_MAX);
    SC_TRY_ALLOC(ret->v = SC_GRAPH_NEW(g, uint32_t, n_blocks + 1));
    ret->n = 1;
    for (uint32_t v = 0; v < g->n && ret->n < n_blocks; v++) {
        const double degree = degree_of(g, direction, v);
        /* Every range gets edges, and so a block: a round may also change a vertex that has none. */
        if (before > 0 && degree > 0 && before + degree / 2 > total * (double)ret->n / n_blocks)
            ret->v[ret->n++] = v;
        before += degree;
    }
    ret->v[ret->n++] = g->n;
    return NULL;
}

static const struct sc_ast_rel *map_by_ranges(struct sc_df_planner *p, const struct sc_native *f,
                                              enum sc_graph_direction direction, const struct sc_graph_numbers *firsts,
                                              const struct sc_ast_rel *input, const char *columns_ddl) {
    struct sc_buf model = {0};
    sc_put_u32(&model, direction);
    sc_put_array(&model, firsts->v, firsts->n, sizeof *firsts->v);
    return sc_job_map(p, f, &model, input, columns_ddl);
}

struct sc_error *sc_graph_build_blocks(struct sc_graph *g, enum sc_graph_direction direction,
                                       struct sc_graph_blocks *ret) {
    struct sc_df_planner *p = &g->work;
    struct sc_graph_numbers firsts = {0};
    struct sc_plan_input cached;
    SC_TRY(choose_ranges(g, direction, &firsts));
    const uint32_t n_blocks = (uint32_t)firsts.n - 1;
    const struct sc_ast_rel *rel =
        map_by_ranges(p, &sc_graph_route_edges, direction, &firsts, g->packed, "block INT, " SC_GRAPH_PAIRS_COLUMN);
    rel = repartition(p, rel, n_blocks == 1 ? SC_PARTITIONING_COALESCE : SC_PARTITIONING_BY_ID, n_blocks);
    rel = map_by_ranges(p, &sc_graph_build_block, direction, &firsts, rel, SC_GRAPH_BLOCK_COLUMNS);
    SC_TRY(sc_job_cache(p, repartition(p, rel, SC_PARTITIONING_COALESCE, n_blocks), &cached));
    *ret = (struct sc_graph_blocks){.rel = cached.rel};
    return NULL;
}

/* ---- rounds ---- */

struct proposals {
    uint32_t n;
    uint32_t *least;    /* by vertex; SC_GRAPH_NONE between rounds */
    uint32_t *vertices; /* that have one */
    uint32_t n_vertices;
    bool lacks_values; /* a block has lost them */
};

static struct sc_error *read_proposals(void *arg, const struct sc_native_batch *rows) {
    struct proposals *s = arg;
    for (uint32_t row = 0; row < rows->n; row++) {
        uint32_t n;
        if (sc_vec_is_null(&rows->columns[0], row)) {
            s->lacks_values = true;
            continue;
        }
        const uint64_t *updates = sc_native_array(rows, 0, row, &n);
        for (uint32_t i = 0; i < n; i++) {
            const uint32_t v = sc_graph_low(updates[i]);
            if (v >= s->n || sc_graph_high(updates[i]) == SC_GRAPH_NONE)
                return SC_ERR(PROTOCOL, {"peer", "an executor"}, {"reason", "its update of a vertex is not valid"});
            if (s->least[v] == SC_GRAPH_NONE)
                s->vertices[s->n_vertices++] = v;
            s->least[v] = SC_MIN(s->least[v], sc_graph_high(updates[i]));
        }
    }
    return NULL;
}

static struct sc_error *run_round(struct sc_graph *g, struct sc_graph_blocks *blocks, const struct sc_graph_rounds *r,
                                  bool sends_all, struct proposals *s) {
    struct sc_buf model = {0};
    sc_put_u32(&model, g->n);
    sc_put_u32(&model, r->step);
    sc_put_u64(&model, sends_all ? 0 : blocks->version);
    sc_put_u64(&model, ++blocks->version);
    sc_put_array(&model, r->values, sends_all ? g->n : 0, sizeof *r->values);
    sc_put_array(&model, r->classes, sends_all && r->classes ? g->n : 0, sizeof *r->classes);
    sc_put_u32(&model, r->classes != NULL);
    sc_put_array(&model, r->updates, r->n_updates, sizeof *r->updates);
    s->lacks_values = false;
    return sc_graph_scan(g, r->function, &model, blocks->rel, SC_GRAPH_PAIRS_COLUMN, read_proposals, s);
}

static struct sc_error *run_rounds(struct sc_graph *g, struct sc_graph_blocks *blocks, struct sc_graph_rounds *r,
                                   struct proposals *s) {
    uint64_t round = 0;
    memset(s->least, 0xff, g->n * sizeof *s->least);
    do {
        if (r->function == &sc_graph_relax)
            SC_TRY(sc_graph_sort(r->updates, r->n_updates));
        SC_TRY(run_round(g, blocks, r, !round, s));
        if (s->lacks_values) /* the other blocks only repeat their proposals */
            SC_TRY(run_round(g, blocks, r, true, s));
        for (uint32_t i = 0; i < s->n_vertices; i++) {
            const uint32_t v = s->vertices[i];
            r->values[v] = s->least[v];
            r->updates[i] = sc_graph_pair(s->least[v], v);
            s->least[v] = SC_GRAPH_NONE;
        }
        r->n_updates = s->n_vertices;
        s->n_vertices = 0;
    } while (r->n_updates && ++round != r->limit);
    return NULL;
}

struct sc_error *sc_graph_run_rounds(struct sc_graph *g, struct sc_graph_blocks *blocks, struct sc_graph_rounds r) {
    uint32_t *memory = malloc((2 * (size_t)g->n + 1) * sizeof *memory);
    SC_TRY_ALLOC(memory);
    struct sc_error *e = run_rounds(g, blocks, &r, &(struct proposals){g->n, memory, memory + g->n});
    free(memory);
    return e;
}
