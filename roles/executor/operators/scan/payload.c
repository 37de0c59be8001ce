/* The scan of roles/common/plan/payload.h. A morsel is a split, and has one row. */
#include "roles/common/plan/payload.h"

#include "roles/executor/operators/operator.h"
#include "roles/executor/operators/providers.h"

struct payload_scan {
    struct sc_node node; /* first */
    const struct sc_split *splits;
    uint32_t n_splits;
};

struct scan_state {
    const struct payload_scan *op;
    bool has_row;
    struct sc_strv payload;
    struct sc_vec column;
    struct sc_batch batch;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    *ret_morsels = ((struct payload_scan *)node)->n_splits;
    return NULL;
}

static struct sc_error *open_state(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct scan_state *s = calloc(1, sizeof *s);
    (void)w;
    SC_TRY_ALLOC(*ret = s);
    s->op = (const struct payload_scan *)node;
    return NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct scan_state *s = state;
    struct sc_str payload = s->op->splits[m].payload;
    s->payload = sc_strv_make(payload.p, (uint32_t)payload.n);
    s->column =
        (struct sc_vec){.type = sc_type_of(SC_T_BINARY), .phys = SC_P_STR, .form = SC_FLAT, .data = &s->payload};
    s->batch = (struct sc_batch){.rows = 1, .n_cols = 1, .cols = &s->column};
    s->has_row = true;
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct scan_state *s = state;
    *ret = s->has_row ? &s->batch : NULL;
    s->has_row = false;
    return NULL;
}

static struct sc_error *scan_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                                 struct sc_node **ret) {
    static const struct sc_source_fns source = {start, open_state, morsel, next, free};
    (void)used;
    (void)child_used;
    if (p->out.n != 1 || p->out.fields[0].type->id != SC_T_BINARY || p->scan.n_filters)
        return SC_ERR(INTERNAL_ERROR, {"message", "A scan of payloads has filters or other columns."});
    struct payload_scan *op = SC_NEW(&x->arena, struct payload_scan);
    SC_TRY_ALLOC(op);
    *ret = &op->node;
    op->node.source = &source;
    op->splits = sc_scan_splits(x, &p->scan, &op->n_splits);
    return NULL;
}

const struct sc_provider_operators sc_operators_python = {SC_PAYLOAD_FORMAT, scan_new};
