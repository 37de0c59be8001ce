/* Range: one column of equidistant integers. A morsel is a run of them. */
#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/operator.h"

struct range {
    struct sc_node node;
    int64_t start, step;
    uint64_t rows;
    uint32_t partitions; /* 0: not stated */
};

struct range_state {
    const struct range *op;
    struct sc_arena mem;
    struct sc_frame out;
    uint32_t batch_rows;
    uint64_t first, at, end;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    uint64_t n = ((struct range *)node)->rows;
    uint32_t partitions = ((struct range *)node)->partitions;
    *ret_morsels = sc_range_morsels(n, partitions);
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct range_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (const struct range *)node;
    s->batch_rows = w->exec->batch_rows;
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, s->batch_rows));
    return sc_frame_flat(&s->out, 0, false);
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct range_state *s = state;
    s->first = s->at = sc_range_morsel_start(s->op->rows, s->op->partitions, m);
    s->end = sc_range_morsel_start(s->op->rows, s->op->partitions, m + 1);
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct range_state *s = state;
    uint32_t n = (uint32_t)SC_MIN(s->end - s->at, s->batch_rows);
    int64_t *to = s->out.b.cols[0].data;
    uint64_t v = (uint64_t)s->op->start + s->at * (uint64_t)s->op->step; /* the true value fits int64 */
    for (uint32_t i = 0; i < n; i++, v += (uint64_t)s->op->step) to[i] = (int64_t)v;
    s->at += n;
    s->out.b.rows = n;
    *ret = n ? &s->out.b : NULL;
    return NULL;
}

static void close(void *state) {
    struct range_state *s = state;
    sc_arena_free(&s->mem);
    free(s);
}

static double position(const void *state) {
    const struct range_state *s = state;
    return (double)(s->at - s->first) / (double)SC_MAX(s->end - s->first, (uint64_t)1);
}

static const struct sc_source_fns source = {start, open, morsel, next, close, position};

struct sc_error *sc_range_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                              struct sc_node **ret) {
    (void)used;
    (void)child_used;
    struct range *n = SC_NEW(&x->arena, struct range);
    SC_TRY_ALLOC(n);
    *ret = &n->node;
    n->node.source = &source;
    n->start = p->range.start;
    n->step = p->range.step;
    n->partitions = p->range.partitions;
    if (!n->step || p->out.n != 1) return SC_ERR(INVALID_ARGUMENT, {"what", "range"}, {"reason", "the step must not be 0"});
    n->node.input_rows = n->rows = sc_range_count(p->range.start, p->range.end, p->range.step);
    return NULL;
}
