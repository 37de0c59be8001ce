/* Filter: keeps the rows for which every predicate is true. */
#include "roles/executor/operators/operator.h"

struct filter {
    struct sc_node node;
    struct sc_program *program;
};

struct filter_state {
    struct sc_run *run;
    struct sc_batch out;
    uint32_t sel[]; /* cap_rows */
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct filter_state *s = calloc(1, sizeof *s + w->exec->cap_rows * sizeof s->sel[0]);
    SC_TRY_ALLOC(s);
    *ret = s;
    SC_TRY(sc_run_new(((struct filter *)node)->program, &s->run));
    sc_run_follow(s->run, &w->partition);
    return NULL;
}

static struct sc_error *push(void *state, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    struct filter_state *s = state;
    s->out = *in;
    s->out.sel = s->sel;
    *out = &s->out;
    *flow = SC_NEED_INPUT;
    return sc_run_filter(s->run, in, s->sel, &s->out.n_sel);
}

static void close(void *state) {
    sc_run_free(((struct filter_state *)state)->run);
    free(state);
}

static const struct sc_transform_fns transform = {open, push, close};

struct sc_error *sc_filter_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                               struct sc_node **ret) {
    struct filter *n = SC_NEW(&x->arena, struct filter);
    SC_TRY_ALLOC(n);
    *ret = &n->node;
    n->node.transform = &transform;
    for (uint32_t c = 0; c < p->out.n; c++) child_used[0][c] = used[c];
    for (uint32_t i = 0; i < p->filter.n_preds; i++) sc_use_columns(p->filter.preds[i], child_used[0]);
    return sc_program_compile(&x->arena, p->filter.preds, p->filter.n_preds, &x->env, &n->program);
}
