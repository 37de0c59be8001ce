/* Maps: what a call has appended to its builders leaves in batches. */
#include "native.h"

struct map_state {
    struct sc_native_thread t;
    uint64_t order; /* of the open partition */
    struct sc_arena mem;
    struct sc_vec *built;
    uint32_t n_built, n_sent;
    uint32_t *rows; /* exec->batch_rows of them */
    struct sc_batch out;
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    const struct sc_schema *schema = &node->plan->out;
    struct map_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(*ret = s);
    sc_native_thread_init(&s->t, node, w);
    s->mem.bank = sc_pool_bank(w->exec->pool);
    s->out.n_cols = schema->n;
    SC_TRY_ALLOC(s->out.cols = SC_NEW_N(&s->mem, struct sc_vec, schema->n));
    SC_TRY_ALLOC(s->built = SC_NEW_N(&s->mem, struct sc_vec, schema->n));
    SC_TRY_ALLOC(s->rows = SC_NEW_N(&s->mem, uint32_t, w->exec->batch_rows));
    SC_TRY_ALLOC(s->t.call.out = SC_NEW_N(&s->mem, struct sc_build, schema->n));
    for (uint32_t c = 0; c < schema->n; c++)
        SC_TRY(sc_build_init(&s->t.call.out[c], &s->mem, schema->fields[c].type));
    return NULL;
}

static void reset_builders(struct map_state *s) {
    s->n_built = s->n_sent = 0;
    for (uint32_t c = 0; c < s->out.n_cols; c++)
        sc_build_reset(&s->t.call.out[c]);
}

static struct sc_error *end_builders(struct map_state *s) {
    const struct sc_native_call *call = &s->t.call;
    s->n_built = call->out[0].n;
    for (uint32_t c = 0; c < s->out.n_cols; c++)
        SC_TRY(sc_build_end(&call->out[c], &s->built[c]));
    for (uint32_t c = 0; c < s->out.n_cols; c++)
        if (call->out[c].n != s->n_built)
            return SC_ERR(INTERNAL_ERROR,
                          {"message", SC_F("The columns of %s differ in length.", call->function->name)});
    return NULL;
}

static struct sc_error *next_batch(struct map_state *s, struct sc_batch **ret) {
    const uint32_t n = SC_MIN(s->n_built - s->n_sent, s->t.w->exec->batch_rows);
    for (uint32_t i = 0; s->n_sent && i < n; i++)
        s->rows[i] = s->n_sent + i;
    for (uint32_t c = 0; c < s->out.n_cols; c++) {
        s->out.cols[c] = s->built[c];
        if (s->n_sent)
            SC_TRY(sc_vec_take(&s->t.batch_mem, &s->built[c], s->rows, n, &s->out.cols[c]));
    }
    s->n_sent += n;
    s->out.rows = n;
    s->out.sel = NULL;
    *ret = n ? &s->out : NULL;
    return NULL;
}

static struct sc_error *push(void *state, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    struct map_state *s = state;
    if (*flow != SC_HAVE_MORE) {
        if (s->order != s->t.w->order)
            sc_native_thread_abandon(&s->t);
        s->order = s->t.w->order;
        reset_builders(s);
        SC_TRY(sc_native_thread_push(&s->t, in));
        SC_TRY(end_builders(s));
    }
    SC_TRY(next_batch(s, out));
    *flow = s->n_sent < s->n_built ? SC_HAVE_MORE : SC_NEED_INPUT;
    return NULL;
}

static struct sc_error *drain(void *state, uint64_t m, bool first, struct sc_batch **out) {
    struct map_state *s = state;
    (void)m;
    if (first)
        reset_builders(s);
    if (s->order != s->t.w->order)
        sc_native_thread_abandon(&s->t);
    for (bool more; s->t.is_open && s->n_sent == s->n_built;) {
        reset_builders(s);
        SC_TRY(sc_native_thread_end(&s->t, &more));
        SC_TRY(end_builders(s));
    }
    return next_batch(s, out);
}

static void close(void *state) {
    struct map_state *s = state;
    sc_native_thread_free(&s->t);
    sc_arena_free(&s->mem);
    free(s);
}

static void release(struct sc_node *node) {
    sc_shard_group_unref(((struct sc_native_node *)node)->group);
}

struct sc_error *sc_native_map_new(struct sc_exec *x, struct sc_native_node base, struct sc_native_node **ret) {
    static const struct sc_transform_fns transform = {open, push, close, drain};
    SC_TRY_ALLOC(*ret = SC_NEW(&x->arena, struct sc_native_node));
    base.node = (struct sc_node){.transform = &transform, .release = release};
    **ret = base;
    return NULL;
}
