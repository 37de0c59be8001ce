/* One round of an algorithm over each block. */
#include "graph.h"
#include "roles/common/column/sizes.h"

#define BLOCK_COLUMNS "iII"

struct block {
    uint32_t first, n_owned;
    const uint32_t *offsets, *neighbors;
};

static struct block block_at(const struct sc_native_batch *in, uint32_t row) {
    struct block b = {.first = SC_COLUMN(in, uint32_t, 0)[row]};
    uint32_t n_edges;
    b.offsets = sc_native_array(in, 1, row, &b.n_owned);
    b.neighbors = sc_native_array(in, 2, row, &n_edges);
    b.n_owned--;
    return b;
}

static bool owns(const struct block *b, uint32_t v) {
    return v - b->first < b->n_owned;
}

uint32_t sc_graph_row_length(uint32_t from, uint32_t n) {
    return (uint32_t)SC_MIN((uint64_t)n - from, SC_SIZE(GRAPH_ROW_VALUES, n));
}

/* ---- sums ---- */

static struct sc_error *load_terms(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    const uint32_t n = sc_get_u32(r);
    size_t n_given;
    const uint32_t *vertices = sc_get_array(r, sizeof *vertices, &n_given);
    const double *values = sc_get_array_of(r, sizeof *values, n_given ? n_given : n);
    *ret = values;
    r->failed |= n > SC_GRAPH_VERTICES_MAX;
    if (r->failed || !n_given)
        return NULL;
    double *all = SC_NEW_N(a, double, (size_t)n + 1);
    SC_TRY_ALLOC(*ret = all);
    for (size_t i = 0; i < n_given; i++)
        all[SC_MIN(vertices[i], n)] = values[i];
    return NULL;
}

static struct sc_error *sum_neighbors(struct sc_native_call *c, const struct sc_native_batch *in) {
    const double *values = c->model;
    for (uint32_t row = 0; row < in->n; row++) {
        const struct block b = block_at(in, row);
        for (uint32_t from = 0, n; from < b.n_owned; from += n) {
            n = sc_graph_row_length(from, b.n_owned);
            const uint32_t *offsets = b.offsets + from;
            double *sums = sc_build_array_slots(&c->out[1], n);
            SC_TRY_ALLOC(sums);
            SC_BUILD_PUT(&c->out[0], uint32_t, b.first + from);
            for (uint32_t i = 0; i < n; i++) {
                double sum = 0;
                for (uint32_t k = offsets[i]; k < offsets[i + 1]; k++)
                    sum += values[b.neighbors[k]];
                sums[i] = sum;
            }
        }
    }
    return NULL;
}

const struct sc_native sc_graph_sum_neighbors = {"Graph.sumNeighbors", SC_NATIVE_MAP, BLOCK_COLUMNS, load_terms,
                                                 sum_neighbors};

/* ---- values in scratch memory ---- */

struct round {
    uint32_t n, step;
    uint64_t expected_version, version;
    const uint32_t *values, *classes;
    bool has_classes;
    const uint64_t *updates;
    size_t n_updates;
};

static struct sc_error *load_round(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    struct round *m = SC_NEW(a, struct round);
    size_t n_classes;
    SC_TRY_ALLOC(*ret = m);
    m->n = sc_get_u32(r);
    m->step = sc_get_u32(r);
    m->expected_version = sc_get_u64(r);
    m->version = sc_get_u64(r);
    m->values = sc_get_array_of(r, sizeof *m->values, m->expected_version ? 0 : m->n);
    m->classes = sc_get_array(r, sizeof *m->classes, &n_classes);
    m->has_classes = sc_get_u32(r);
    m->updates = sc_get_array(r, sizeof *m->updates, &m->n_updates);
    r->failed |= m->n > SC_GRAPH_VERTICES_MAX || n_classes != (m->has_classes && !m->expected_version ? m->n : 0);
    for (size_t i = 0; i < m->n_updates; i++)
        r->failed |= sc_graph_low(m->updates[i]) >= m->n;
    return NULL;
}

struct work {
    const struct round *round;
    struct block block;
    uint32_t *values; /* followed by the classes; the last round's updates may not be in them yet */
    struct sc_arena *arena;
    const struct sc_cancel *cancel;
    uint64_t *updates; /* the result, with capacity for one of each vertex */
    uint32_t n_updates;
};

static struct sc_error *run_block(struct sc_native_call *c, struct work *w, struct sc_error *(*fn)(struct work *w)) {
    const struct round *m = w->round;
    const size_t bytes = m->n * sizeof *w->values;
    struct sc_native_scratch *scratch;
    SC_TRY(c->scratch(c, w->block.first, m->has_classes ? 2 * bytes : bytes, &scratch));
    if (m->expected_version && scratch->version != m->expected_version) {
        sc_build_null(c->out);
        return NULL;
    }
    w->values = scratch->data;
    if (!m->expected_version)
        memcpy(w->values, m->values, bytes);
    if (!m->expected_version && m->has_classes)
        memcpy(w->values + m->n, m->classes, bytes);
    scratch->version = m->version;
    SC_TRY_ALLOC(w->updates = sc_arena_alloc(w->arena, m->n * sizeof *w->updates));
    SC_TRY(fn(w));
    for (uint32_t from = 0, n; from < w->n_updates; from += n) {
        n = sc_graph_row_length(from, w->n_updates);
        sc_build_array(c->out, w->updates + from, n);
    }
    return NULL;
}

static struct sc_error *run_round(struct sc_native_call *c, const struct sc_native_batch *in,
                                  struct sc_error *(*fn)(struct work *w)) {
    struct sc_arena *arena = sc_arena_child(c->arena);
    SC_TRY_ALLOC(arena);
    for (uint32_t row = 0; row < in->n; row++) {
        struct work w = {.round = c->model, .block = block_at(in, row), .arena = arena, .cancel = c->cancel};
        SC_TRY(run_block(c, &w, fn));
        sc_arena_free(arena);
    }
    return NULL;
}

static void apply_updates(const struct work *w) {
    for (size_t i = 0; i < w->round->n_updates; i++)
        w->values[sc_graph_low(w->round->updates[i])] = sc_graph_high(w->round->updates[i]);
}

/* ---- relaxation ---- */

static void relax_edges_of(struct work *w, uint64_t update) {
    const uint32_t v = sc_graph_low(update);
    const uint32_t value = sc_graph_high(update) + w->round->step;
    const uint32_t *classes = w->round->has_classes ? w->values + w->round->n : NULL;
    const struct block *b = &w->block;
    if (!owns(b, v) || w->values[v] != sc_graph_high(update))
        return;
    const uint32_t end = b->offsets[v - b->first + 1];
    for (uint32_t k = b->offsets[v - b->first]; k < end; k++) {
        const uint32_t u = b->neighbors[k];
        if (w->values[u] > value && (!classes || classes[u] == classes[v])) {
            w->values[u] = value;
            w->updates[w->n_updates++] = sc_graph_pair(value, u);
        }
    }
}

/* Dijkstra's algorithm, in which the queue is the merge of two ascending lists: the seeds, and the updates that this
 * round makes. So no vertex is lowered twice. */
static struct sc_error *relax_block(struct work *w) {
    const struct round *m = w->round;
    uint64_t *seeds = sc_arena_alloc(w->arena, (m->n_updates + 1) * sizeof *seeds);
    size_t n_seeds = 0;
    SC_TRY_ALLOC(seeds);
    for (size_t i = 0; i < m->n_updates; i++) {
        const uint32_t v = sc_graph_low(m->updates[i]);
        const bool was_found_here = m->expected_version && w->values[v] == sc_graph_high(m->updates[i]);
        if (owns(&w->block, v) && !was_found_here)
            seeds[n_seeds++] = m->updates[i];
    }
    apply_updates(w);
    seeds[n_seeds] = UINT64_MAX;
    for (size_t seed = 0, next = 0; seed < n_seeds || next < w->n_updates;) {
        const bool is_next = next < w->n_updates && sc_graph_high(w->updates[next]) <= sc_graph_high(seeds[seed]);
        relax_edges_of(w, is_next ? w->updates[next++] : seeds[seed++]);
    }
    return NULL;
}

static struct sc_error *relax(struct sc_native_call *c, const struct sc_native_batch *in) {
    return run_round(c, in, relax_block);
}

const struct sc_native sc_graph_relax = {"Graph.relax", SC_NATIVE_MAP, BLOCK_COLUMNS, load_round, relax};

/* ---- label propagation ---- */

/* `votes` is all zeros, before and after. */
static uint32_t most_frequent(const struct work *w, uint32_t owned, uint32_t *votes) {
    const struct block *b = &w->block;
    const uint32_t none = w->round->n;
    uint32_t best = w->round->step ? none : w->values[b->first + owned];
    uint32_t most = 0;
    for (uint32_t k = b->offsets[owned]; k < b->offsets[owned + 1]; k++) {
        const uint32_t label = w->values[b->neighbors[k]];
        const uint32_t count = ++votes[label];
        if (label != none && (count > most || (count == most && label < best))) {
            most = count;
            best = label;
        }
    }
    for (uint32_t k = b->offsets[owned]; k < b->offsets[owned + 1]; k++)
        votes[w->values[b->neighbors[k]]] = 0;
    return best;
}

static struct sc_error *vote_in_block(struct work *w) {
    uint32_t *votes = SC_NEW_N(w->arena, uint32_t, (size_t)w->round->n + 1);
    SC_TRY_ALLOC(votes);
    apply_updates(w);
    for (uint32_t i = 0; i < w->block.n_owned; i++) {
        const uint32_t label = most_frequent(w, i, votes);
        if (label != w->values[w->block.first + i])
            w->updates[w->n_updates++] = sc_graph_pair(label, w->block.first + i);
    }
    return NULL;
}

static struct sc_error *vote_labels(struct sc_native_call *c, const struct sc_native_batch *in) {
    return run_round(c, in, vote_in_block);
}

const struct sc_native sc_graph_vote_labels = {"Graph.voteLabels", SC_NATIVE_MAP, BLOCK_COLUMNS, load_round,
                                               vote_labels};

/* ---- k-cores ---- */

/* The support of a vertex is the number of its neighbors whose value is at least its own. A vertex is in the queue
 * exactly while its support is below its value, so one with many neighbors is not visited whenever one changes. */
struct cores {
    uint32_t *support, *queue; /* by owned vertex; a ring of them */
    bool *is_lowered;
    uint32_t *histogram;
    uint32_t head, n_queued;
};

static void enqueue(const struct block *b, struct cores *s, uint32_t owned) {
    s->queue[(s->head + s->n_queued++) % b->n_owned] = owned;
}

static void lower_to_h_index(const struct work *w, struct cores *s, uint32_t owned) {
    const struct block *b = &w->block;
    const uint32_t v = b->first + owned;
    const uint32_t old = w->values[v];
    uint32_t value = old;
    memset(s->histogram, 0, ((size_t)old + 1) * sizeof *s->histogram);
    for (uint32_t k = b->offsets[owned]; k < b->offsets[owned + 1]; k++)
        s->histogram[SC_MIN(w->values[b->neighbors[k]], old)]++;
    uint32_t support = s->histogram[value];
    while (support < value)
        support += s->histogram[--value];
    w->values[v] = value;
    s->support[owned] = support;
    s->is_lowered[owned] = true;
    for (uint32_t k = b->offsets[owned]; k < b->offsets[owned + 1]; k++) {
        const uint32_t u = b->neighbors[k];
        if (owns(b, u) && w->values[u] > value && w->values[u] <= old && s->support[u - b->first]-- == w->values[u])
            enqueue(b, s, u - b->first);
    }
}

static struct sc_error *begin_cores(const struct work *w, struct cores *s) {
    const struct block *b = &w->block;
    uint32_t greatest = 0;
    SC_TRY_ALLOC(s->support = SC_NEW_N(w->arena, uint32_t, b->n_owned));
    SC_TRY_ALLOC(s->queue = SC_NEW_N(w->arena, uint32_t, b->n_owned));
    SC_TRY_ALLOC(s->is_lowered = SC_NEW_N(w->arena, bool, b->n_owned));
    for (uint32_t i = 0; i < b->n_owned; i++) {
        const uint32_t value = w->values[b->first + i];
        uint32_t support = 0;
        for (uint32_t k = b->offsets[i]; k < b->offsets[i + 1]; k++)
            support += w->values[b->neighbors[k]] >= value;
        s->support[i] = support;
        greatest = SC_MAX(greatest, value);
        if (support < value)
            enqueue(b, s, i);
    }
    SC_TRY_ALLOC(s->histogram = SC_NEW_N(w->arena, uint32_t, (size_t)greatest + 1));
    return NULL;
}

static struct sc_error *lower_block(struct work *w) {
    const struct block *b = &w->block;
    struct cores s = {0};
    apply_updates(w);
    SC_TRY(begin_cores(w, &s));
    while (s.n_queued) {
        const uint32_t owned = s.queue[s.head];
        SC_TRY(sc_cancel_check(w->cancel));
        s.head = (s.head + 1) % b->n_owned;
        s.n_queued--;
        lower_to_h_index(w, &s, owned);
    }
    for (uint32_t i = 0; i < b->n_owned; i++)
        if (s.is_lowered[i])
            w->updates[w->n_updates++] = sc_graph_pair(w->values[b->first + i], b->first + i);
    return NULL;
}

static struct sc_error *lower_cores(struct sc_native_call *c, const struct sc_native_batch *in) {
    return run_round(c, in, lower_block);
}

const struct sc_native sc_graph_lower_cores = {"Graph.lowerCores", SC_NATIVE_MAP, BLOCK_COLUMNS, load_round,
                                               lower_cores};
