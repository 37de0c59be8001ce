/* A reference that nobody has computed becomes a copy of its subplan's body. */
#include "reuse.h"

#define COPIES_MAX 20000u /* they may double with each level of subplans */

struct expansion {
    struct sc_rewriter rewriter;
    struct sc_opt *o;
    uint32_t n_copies;
};

static struct sc_error *expand(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct expansion *x = SC_CONTAINER_OF(w, struct expansion, rewriter);
    const struct sc_subplan *subplan = sc_subplan_of(n);
    const struct sc_logical *body;
    if (!subplan)
        return NULL;
    if (++x->n_copies > COPIES_MAX || x->o->next_id >= SC_OPT_IDS_MAX)
        return SC_ERR(PLAN_TOO_BIG, {"limit", SC_F("%u", COPIES_MAX)});
    SC_TRY(sc_rewrite(&(struct sc_rewriter){.a = w->a, .next_id = &x->o->next_id}, subplan->body, &body));
    SC_TRY(sc_rewrite(w, body, &body));
    const struct sc_expr **columns = SC_NEW_N(w->a, const struct sc_expr *, n->n_out);
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < n->n_out; i++)
        SC_TRY_ALLOC(columns[i] = sc_opt_attr(w->a, &body->out[n->relation.columns[i]]));
    SC_TRY_ALLOC(*ret = sc_opt_project(x->o, body, columns, n->out, n->n_out));
    return NULL;
}

struct sc_error *sc_opt_expand_subplans(struct sc_opt *o, const struct sc_logical **plan) {
    struct expansion x = {.rewriter = {.a = o->a, .replace = expand}, .o = o};
    SC_TRY(sc_rewrite(&x.rewriter, *plan, plan));
    return sc_opt_init(o, o->a, o->env, *plan); /* the plan may have become too deep */
}
