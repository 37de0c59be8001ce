/* Passes over numbered edges: degrees, the two sides of the shuffle that makes blocks, and spanning forests. */
#include "base/vec.h"
#include "graph.h"

static struct sc_error *load_count(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    uint32_t *n = SC_NEW(a, uint32_t);
    SC_TRY_ALLOC(*ret = n);
    *n = sc_get_u32(r);
    r->failed |= *n > SC_GRAPH_VERTICES_MAX;
    return NULL;
}

static bool is_known(uint64_t edge, uint32_t n) {
    return sc_graph_high(edge) < n && sc_graph_low(edge) < n;
}

/* ---- degrees ---- */

static size_t degrees_size(const void *model) {
    return 2 * (size_t) * (const uint32_t *)model + 1;
}

static struct sc_error *count_degrees(struct sc_native_call *c, const struct sc_native_batch *in) {
    const uint32_t n = *(const uint32_t *)c->model;
    double *out_degrees = c->sums;
    double *in_degrees = c->sums + n;
    for (uint32_t row = 0; row < in->n; row++) {
        uint32_t n_edges;
        const uint64_t *edges = sc_native_array(in, 0, row, &n_edges);
        for (uint32_t i = 0; i < n_edges; i++) {
            if (!is_known(edges[i], n)) {
                in_degrees[n]++;
                continue;
            }
            out_degrees[sc_graph_high(edges[i])]++;
            in_degrees[sc_graph_low(edges[i])]++;
        }
    }
    return NULL;
}

const struct sc_native sc_graph_count_degrees = {"Graph.countDegrees", SC_NATIVE_FOLD, "L",
                                                 load_count,           count_degrees,  .fold_size = degrees_size};

/* ---- routing ---- */

struct layout {
    uint32_t direction, n_blocks;
    const uint32_t *firsts; /* n_blocks + 1 */
};

static struct sc_error *load_layout(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    struct layout *m = SC_NEW(a, struct layout);
    size_t n;
    SC_TRY_ALLOC(*ret = m);
    m->direction = sc_get_u32(r);
    m->firsts = sc_get_array(r, sizeof *m->firsts, &n);
    m->n_blocks = (uint32_t)n - 1;
    r->failed |= n < 2;
    return NULL;
}

/* A binary search without branches, which random edges would mispredict. */
static inline uint32_t block_of(const struct layout *m, uint32_t v) {
    uint32_t block = 0;
    for (uint32_t n = m->n_blocks; n > 1; n -= n / 2)
        block += m->firsts[block + n / 2] <= v ? n / 2 : 0;
    return block;
}

/* Counts the pairs of each block in `ends`; with `to`, also puts them there. */
static inline void distribute(const struct layout *layout, const uint64_t *edges, uint32_t n_edges, uint32_t *ends,
                              uint64_t *to) {
    const struct layout m = *layout;
    const uint32_t n = m.firsts[m.n_blocks];
    for (uint32_t side = SC_GRAPH_SUCCESSORS; side <= SC_GRAPH_PREDECESSORS; side++) {
        for (uint32_t i = 0; (m.direction & side) && i < n_edges; i++) {
            if (!is_known(edges[i], n))
                continue;
            const uint64_t pair = side == SC_GRAPH_SUCCESSORS ? edges[i] : edges[i] << 32 | edges[i] >> 32;
            const uint32_t position = ends[block_of(&m, sc_graph_high(pair))]++;
            if (to)
                to[position] = pair;
        }
    }
}

static void counts_to_starts(uint32_t *counts, uint32_t n) {
    uint32_t total = 0;
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t count = counts[i];
        counts[i] = total;
        total += count;
    }
}

struct router {
    uint32_t *ends;
    uint64_t *pairs;
    size_t capacity;
};

static struct sc_error *route_row(struct sc_native_call *c, const uint64_t *edges, uint32_t n_edges) {
    const struct layout *m = c->model;
    struct router *s = c->state;
    if (s->capacity < 2 * (size_t)n_edges) {
        s->capacity = SC_MAX(2 * (size_t)n_edges, 2 * s->capacity);
        SC_TRY_ALLOC(s->pairs = SC_NEW_N(c->arena, uint64_t, s->capacity));
    }
    memset(s->ends, 0, m->n_blocks * sizeof *s->ends);
    distribute(m, edges, n_edges, s->ends, NULL);
    counts_to_starts(s->ends, m->n_blocks);
    distribute(m, edges, n_edges, s->ends, s->pairs);
    for (uint32_t block = 0, start = 0; block < m->n_blocks; start = s->ends[block++]) {
        if (s->ends[block] == start)
            continue;
        SC_BUILD_PUT(&c->out[0], uint32_t, block);
        sc_build_array(&c->out[1], s->pairs + start, s->ends[block] - start);
    }
    return NULL;
}

static struct sc_error *route_edges(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct layout *m = c->model;
    if (!c->state) {
        struct router *s = SC_NEW(c->arena, struct router);
        SC_TRY_ALLOC(c->state = s);
        SC_TRY_ALLOC(s->ends = SC_NEW_N(c->arena, uint32_t, m->n_blocks));
    }
    for (uint32_t row = 0; row < in->n; row++) {
        uint32_t n_edges;
        const uint64_t *edges = sc_native_array(in, 0, row, &n_edges);
        SC_TRY(route_row(c, edges, n_edges));
    }
    return NULL;
}

const struct sc_native sc_graph_route_edges = {"Graph.routeEdges", SC_NATIVE_MAP, "L", load_layout, route_edges};

/* ---- blocks: a counting sort by owner ---- */

struct chunk {
    const uint64_t *pairs;
    uint32_t n;
};

struct builder {
    uint32_t block, first, n_owned, n_edges;
    uint32_t *counts; /* of owned vertex i at i + 1 */
    SC_VEC(struct chunk) chunks;
};

static struct sc_error *begin_block(struct sc_native_call *c, uint32_t block) {
    const struct layout *m = c->model;
    struct builder *s = SC_NEW(c->arena, struct builder);
    SC_TRY_ALLOC(c->state = s);
    if (block >= m->n_blocks)
        return sc_native_error(c, "there is no block %u", block);
    *s = (struct builder){block, m->firsts[block], m->firsts[block + 1] - m->firsts[block]};
    SC_TRY_ALLOC(s->counts = SC_NEW_N(c->arena, uint32_t, (size_t)s->n_owned + 1));
    return NULL;
}

static struct sc_error *gather_edges(struct sc_native_call *c, const struct sc_native_batch *in) {
    if (!c->state)
        SC_TRY(begin_block(c, SC_COLUMN(in, uint32_t, 0)[0]));
    struct builder *s = c->state;
    uint32_t *counts = s->counts + 1;
    const uint32_t first = s->first;
    for (uint32_t row = 0; row < in->n; row++) {
        uint32_t n;
        const uint64_t *pairs = sc_native_array(in, 1, row, &n);
        if (SC_COLUMN(in, uint32_t, 0)[row] != s->block)
            return sc_native_error(c, "a partition has the edges of several blocks");
        if (n > SC_GRAPH_BLOCK_EDGES_MAX - s->n_edges)
            return sc_native_error(c, "a vertex has too many edges: a block holds %u", SC_GRAPH_BLOCK_EDGES_MAX);
        uint64_t *copy = sc_arena_alloc(c->arena, n * sizeof *copy);
        SC_TRY_ALLOC(copy);
        for (uint32_t i = 0; i < n; i++) {
            copy[i] = pairs[i];
            counts[sc_graph_high(pairs[i]) - first]++;
        }
        s->n_edges += n;
        SC_TRY_ALLOC(sc_vec_push(c->arena, &s->chunks, ((struct chunk){copy, n})));
    }
    return NULL;
}

static struct sc_error *build_block(struct sc_native_call *c, bool *ret_more) {
    const struct builder *s = c->state;
    uint32_t *ends = s->counts + 1;
    uint32_t *neighbors = sc_build_array_slots(&c->out[2], s->n_edges);
    const uint32_t first = s->first;
    SC_TRY_ALLOC(neighbors);
    counts_to_starts(ends, s->n_owned);
    for (size_t k = 0; k < s->chunks.n; k++) {
        const struct chunk chunk = s->chunks.v[k];
        for (uint32_t i = 0; i < chunk.n; i++)
            neighbors[ends[sc_graph_high(chunk.pairs[i]) - first]++] = sc_graph_low(chunk.pairs[i]);
    }
    SC_BUILD_PUT(&c->out[0], uint32_t, first);
    sc_build_array(&c->out[1], s->counts, s->n_owned + 1);
    *ret_more = false;
    return NULL;
}

const struct sc_native sc_graph_build_block = {"Graph.buildBlock", SC_NATIVE_MAP, "iL",
                                               load_layout,        gather_edges,  build_block};

/* ---- spanning forests ---- */

/* The state is the parents of the vertices, and at n whether an edge was skipped. */
static struct sc_error *unite_ends(struct sc_native_call *c, const struct sc_native_batch *in) {
    const uint32_t n = *(const uint32_t *)c->model;
    uint32_t *parents = c->state;
    if (!parents) {
        SC_TRY_ALLOC(c->state = parents = SC_NEW_N(c->arena, uint32_t, (size_t)n + 1));
        for (uint32_t v = 0; v < n; v++)
            parents[v] = v;
    }
    for (uint32_t row = 0; row < in->n; row++) {
        uint32_t n_edges;
        const uint64_t *edges = sc_native_array(in, 0, row, &n_edges);
        for (uint32_t i = 0; i < n_edges; i++) {
            if (is_known(edges[i], n))
                sc_graph_unite(parents, sc_graph_high(edges[i]), sc_graph_low(edges[i]));
            else
                parents[n] = 1;
        }
    }
    return NULL;
}

static struct sc_error *emit_forest(struct sc_native_call *c, bool *ret_more) {
    const uint32_t n = *(const uint32_t *)c->model;
    const uint32_t *parents = c->state;
    uint32_t n_pairs = parents[n];
    for (uint32_t v = 0; v < n; v++)
        n_pairs += parents[v] != v;
    *ret_more = false;
    for (uint32_t from = 0, v = 0, length; from < n_pairs; from += length) {
        length = sc_graph_row_length(from, n_pairs);
        uint64_t *pairs = sc_build_array_slots(c->out, length);
        SC_TRY_ALLOC(pairs);
        for (const uint64_t *end = pairs + length; pairs < end; v++)
            if (v == n || parents[v] != v)
                *pairs++ = sc_graph_pair(v == n ? n : parents[v], v);
    }
    return NULL;
}

const struct sc_native sc_graph_spanning_forest = {
    "Graph.spanningForest", SC_NATIVE_MAP, "L", load_count, unite_ends, emit_forest};
