/* Vertex numbers. Integer IDs are sorted on the driver and looked up by a native function; others are numbered by SQL
 * and joined to the edges. */
#include "algorithms.h"

#define ALL_IDS                                                                                            \
    "SELECT id FROM t0 UNION SELECT src FROM t1 WHERE src IS NOT NULL UNION SELECT dst FROM t1 WHERE dst " \
    "IS NOT NULL"
#define SIGN ((uint64_t)1 << 63)
#define RADIX_BITS 8u

struct sc_error *sc_graph_invalid(const struct sc_graph *g, const char *reason, ...) {
    char text[512];
    va_list args;
    va_start(args, reason);
    (void)vsnprintf(text, sizeof text, reason, args);
    va_end(args);
    return SC_ERR(GRAPH_INPUT, {"algorithm", g->algorithm}, {"reason", text});
}

static struct sc_error *column_type(const struct sc_graph *g, const struct sc_plan_input *in, const char *name,
                                    const struct sc_type **ret) {
    const uint32_t i = sc_plan_find_field(g->p, in->schema->fields, in->schema->n, sc_str_c(name));
    if (i == in->schema->n)
        return sc_graph_invalid(g, "the %s have no column `%s`", in == &g->edges ? "edges" : "vertices", name);
    *ret = in->schema->fields[i].type;
    return NULL;
}

struct sc_error *sc_graph_begin(struct sc_graph *g) {
    sc_job_scope(g->p, &g->work);
    SC_TRY(column_type(g, &g->edges, "src", &g->id_type));
    SC_TRY(column_type(g, &g->edges, "dst", &g->id_type));
    if (!g->vertices.rel)
        SC_TRY(sc_job_cache(g->p,
                            SC_QUERY(g->p,
                                     "SELECT DISTINCT id FROM (SELECT src AS id FROM t0 UNION ALL SELECT dst FROM t0) "
                                     "WHERE id IS NOT NULL",
                                     g->edges.rel),
                            &g->vertices));
    SC_TRY(column_type(g, &g->vertices, "id", &g->id_type));
    g->is_integral = sc_type_is_integral(g->id_type);
    return NULL;
}

void sc_graph_end(struct sc_graph *g) {
    sc_planner_end(&g->work);
}

/* A least-significant-digit radix sort that skips the digits in which all values agree. */
struct sc_error *sc_graph_sort(uint64_t *v, size_t n) {
    const uint64_t mask = (1u << RADIX_BITS) - 1;
    uint64_t differing = 0;
    bool is_sorted = true;
    for (size_t i = 1; i < n; i++) {
        differing |= v[i] ^ v[0];
        is_sorted &= v[i - 1] <= v[i];
    }
    if (is_sorted)
        return NULL;
    uint64_t *copy = malloc(n * sizeof *copy);
    SC_TRY_ALLOC(copy);
    for (unsigned shift = 0; shift < 64; shift += RADIX_BITS) {
        size_t starts[(1u << RADIX_BITS) + 1] = {0};
        if (!(differing >> shift & mask))
            continue;
        for (size_t i = 0; i < n; i++) {
            copy[i] = v[i];
            starts[(v[i] >> shift & mask) + 1]++;
        }
        for (size_t digit = 0; digit < mask; digit++)
            starts[digit + 1] += starts[digit];
        for (size_t i = 0; i < n; i++)
            v[starts[copy[i] >> shift & mask]++] = copy[i];
    }
    free(copy);
    return NULL;
}

static struct sc_error *check_vertices(const struct sc_graph *g, uint64_t n, bool has_null) {
    if (has_null)
        return sc_graph_invalid(g, "a vertex has a null ID; filter such vertices out");
    if (n > SC_GRAPH_VERTICES_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("%s on more than %u vertices", g->algorithm, SC_GRAPH_VERTICES_MAX)});
    return NULL;
}

static void pack_edges(struct sc_graph *g, const struct sc_ast_rel *keys_of_ends) {
    struct sc_buf model = {0};
    sc_graph_put_numbering(&model, g->ids, g->n);
    g->packed = sc_job_map(&g->work, &sc_graph_number_edges, &model, keys_of_ends, SC_GRAPH_PAIRS_COLUMN);
}

/* ---- integer IDs ---- */

struct id_reader {
    struct sc_graph *g;
    SC_VEC(uint64_t) ids; /* with the sign bit flipped, so that they sort as unsigned */
};

static struct sc_error *read_ids(void *arg, const struct sc_native_batch *rows) {
    struct id_reader *r = arg;
    bool has_null = false;
    for (uint32_t i = 0; i < rows->n; i++) {
        has_null |= sc_vec_is_null(&rows->columns[0], i);
        SC_TRY_ALLOC(sc_vec_push(&r->g->work.scratch, &r->ids, SC_COLUMN(rows, uint64_t, 0)[i] ^ SIGN));
    }
    return check_vertices(r->g, r->ids.n, has_null);
}

static struct sc_error *number_integers(struct sc_graph *g, const struct sc_ast_rel *ids) {
    struct id_reader r = {.g = g};
    SC_TRY_ALLOC(sc_vec_reserve1(&g->work.scratch, &r.ids));
    SC_TRY(sc_job_scan(&g->work, SC_QUERY(&g->work, "SELECT CAST(id AS BIGINT) FROM t0", ids), read_ids, &r));
    SC_TRY(sc_graph_sort(r.ids.v, r.ids.n));
    g->n = 0;
    for (size_t i = 0; i < r.ids.n; i++)
        if (!g->n || r.ids.v[g->n - 1] != (r.ids.v[i] ^ SIGN))
            r.ids.v[g->n++] = r.ids.v[i] ^ SIGN;
    g->ids = (const int64_t *)r.ids.v;
    pack_edges(g, SC_QUERY(&g->work,
                           "SELECT CAST(src AS BIGINT), CAST(dst AS BIGINT) FROM t0 "
                           "WHERE src IS NOT NULL AND dst IS NOT NULL",
                           g->edges.rel));
    return sc_tree_error(&g->work);
}

struct sc_error *sc_graph_grow(struct sc_graph *g) {
    const struct sc_ast_rel *ends =
        SC_QUERY(&g->work, "SELECT CAST(src AS BIGINT) AS src, CAST(dst AS BIGINT) AS dst FROM t0", g->edges.rel);
    g->may_grow = false;
    return number_integers(g, SC_QUERY(&g->work, ALL_IDS, g->vertices.rel, ends));
}

/* ---- other IDs ---- */

static struct sc_error *number_others(struct sc_graph *g, bool keeps_unknown) {
    struct sc_df_planner *p = g->p;
    struct sc_plan_rows counts;
    const struct sc_ast_rel *ids = keeps_unknown ? SC_QUERY(p, ALL_IDS, g->vertices.rel, g->edges.rel)
                                                 : SC_QUERY(p, "SELECT DISTINCT id FROM t0", g->vertices.rel);
    SC_TRY(
        sc_job_cache(p, SC_QUERY(p, "SELECT id, row_number() OVER (ORDER BY id) - 1L AS key FROM t0", ids), &g->keys));
    SC_TRY(sc_plan_collect(&g->work, SC_QUERY(&g->work, "SELECT count(*), count(id) FROM t0", g->keys.rel), &counts));
    SC_TRY(check_vertices(g, (uint64_t)counts.v[0][0].i, counts.v[0][0].i != counts.v[0][1].i));
    g->n = (uint32_t)counts.v[0][0].i;
    pack_edges(g,
               SC_QUERY(&g->work, "SELECT s.key, d.key FROM t0 JOIN t1 s ON t0.src = s.id JOIN t1 d ON t0.dst = d.id",
                        g->edges.rel, g->keys.rel));
    return sc_tree_error(&g->work);
}

struct sc_error *sc_graph_number(struct sc_graph *g, bool keeps_unknown) {
    g->may_grow = g->is_integral && keeps_unknown;
    return g->is_integral ? number_integers(g, g->vertices.rel) : number_others(g, keeps_unknown);
}

/* ---- looking up ---- */

struct finder {
    struct sc_graph *g;
    struct sc_graph_numbers *numbers;
};

static int compare_ids(const void *x, const void *y) {
    return (*(const int64_t *)x > *(const int64_t *)y) - (*(const int64_t *)x < *(const int64_t *)y);
}

static uint32_t number_of_key(const struct sc_graph *g, int64_t key) {
    if (!g->ids)
        return (uint32_t)key;
    const int64_t *found = bsearch(&key, g->ids, g->n, sizeof key, compare_ids);
    return found ? (uint32_t)(found - g->ids) : SC_GRAPH_NONE;
}

static struct sc_error *read_keys(void *arg, const struct sc_native_batch *rows) {
    const struct finder *f = arg;
    for (uint32_t i = 0; i < rows->n; i++) {
        const bool is_null = sc_vec_is_null(&rows->columns[0], i);
        const uint32_t number = is_null ? SC_GRAPH_NONE : number_of_key(f->g, SC_COLUMN(rows, int64_t, 0)[i]);
        SC_TRY_ALLOC(sc_vec_push(&f->g->work.scratch, f->numbers, number));
    }
    return NULL;
}

struct sc_error *sc_graph_find(struct sc_graph *g, const struct sc_ast_rel *ids, struct sc_graph_numbers *ret) {
    struct sc_df_planner *p = &g->work;
    const struct sc_ast_rel *keys =
        g->is_integral ? SC_QUERY(p, "SELECT CAST(id AS BIGINT) FROM t0 ORDER BY pos", ids)
                       : SC_QUERY(p, "SELECT key FROM t0 LEFT JOIN t1 ON t0.id = t1.id ORDER BY pos", ids, g->keys.rel);
    *ret = (struct sc_graph_numbers){0};
    return sc_job_scan(p, keys, read_keys, &(struct finder){g, ret});
}

struct sc_error *sc_graph_find_each(struct sc_graph *g, sc_tree_expr array, struct sc_graph_numbers *ret) {
    struct sc_df_planner *p = &g->work;
    SC_TRY(sc_tree_error(g->p));
    const struct sc_ast_rel *row = sc_tree_project(p, NULL, SC_TREE_ARGS(sc_tree_alias(p, array, SC_STR("ids"))));
    return sc_graph_find(g, SC_QUERY(p, "SELECT posexplode(ids) AS (pos, id) FROM t0", row), ret);
}
