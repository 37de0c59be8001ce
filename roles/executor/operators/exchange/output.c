/* The end of a task: rows go to whoever wanted them, each morsel with its place in the plan's order. */
#include "roles/executor/operators/operator.h"

static void advance(struct sc_worker *w) {
    struct sc_task_output *o = w->exec->spec->output;
    if (o->advance) o->advance(o, sc_order_complete(w));
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    (void)node;
    *ret = w;
    advance(w);
    return NULL;
}

static struct sc_error *push(void *state, const struct sc_batch *in, enum sc_flow *flow) {
    struct sc_worker *w = state;
    struct sc_task_output *o = w->exec->spec->output;
    *flow = SC_NEED_INPUT;
    return o->put(o, w->thread, w->order, in);
}

static struct sc_error *morsel_end(void *state, enum sc_flow *flow) {
    (void)flow;
    advance(state);
    return NULL;
}

static void close(void *state) { (void)state; }

static const struct sc_sink_fns sink = {.open = open, .push = push, .morsel_end = morsel_end, .close = close};

struct sc_error *sc_output_new(struct sc_exec *x, struct sc_node **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW(&x->arena, struct sc_node));
    (*ret)->sink = &sink;
    (*ret)->in_order = true;
    return NULL;
}
