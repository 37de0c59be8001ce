/* CountWindowSets: Spark has no count(DISTINCT x) OVER a frame, so people write size(collect_set(x) OVER …). That would
 * make a set for each row. The window counts the distinct values instead, and PruneColumns drops the sets. */
#include "roles/driver/compiler/optimizer/optimizer.h"

struct rewrite {
    struct sc_opt *o;
    const struct sc_logical *input;
    struct sc_error *err;
};

static struct sc_error *count_in_window(struct sc_opt *o, const struct sc_expr *set, const struct sc_attr *count,
                                        const struct sc_logical **window) {
    const struct sc_logical *n = *window;
    const struct sc_expr **fns = SC_NEW_N(o->a, const struct sc_expr *, (size_t)n->window.n + 1);
    struct sc_attr *own = SC_NEW_N(o->a, struct sc_attr, (size_t)n->window.n + 1);
    struct sc_expr *call = SC_NEW(o->a, struct sc_expr);
    if (!fns || !own || !call)
        return sc_error_no_memory();
    *call = (struct sc_expr){.kind = SC_X_WINDOW,
                             .phys = SC_P_I64,
                             .distinct = true,
                             .fn = SC_F_COUNT,
                             .n_args = set->n_args,
                             .type = count->type,
                             .args = set->args,
                             .window = set->window};
    for (uint32_t i = 0; i <= n->window.n; i++) {
        fns[i] = i < n->window.n ? n->window.fns[i] : call;
        own[i] = i < n->window.n ? n->out[n->children[0]->n_out + i] : *count;
    }
    SC_TRY_ALLOC(*window = sc_opt_window(o, n->children[0], fns, own, n->window.n + 1));
    return NULL;
}

static bool is_countable(const struct sc_expr *e, bool may_repeat) {
    return (e->fn == SC_F_COLLECT_SET || (may_repeat && e->fn == SC_F_COLLECT_LIST)) && e->window->n_args == 1 &&
           !e->filter && sc_opt_is_plain_key(e->args[0]->type) && sc_expr_is_deterministic(e);
}

/* Adds `count` to the output of *plan if its column `id` is such a set, or with `may_repeat` a list; else leaves it as
 * it is. */
static struct sc_error *add_count(struct sc_opt *o, uint32_t id, bool may_repeat, const struct sc_attr *count,
                                  const struct sc_logical **plan) {
    const struct sc_logical *n = *plan;
    uint32_t at = 0;
    while (at < n->n_out && n->out[at].id != id)
        at++;
    if (at == n->n_out || (n->op != SC_L_WINDOW && n->op != SC_L_FILTER && n->op != SC_L_PROJECT))
        return NULL;
    const struct sc_logical *child = n->children[0];
    if (n->op == SC_L_WINDOW && at >= child->n_out) {
        const struct sc_expr *fn = n->window.fns[at - child->n_out];
        return is_countable(fn, may_repeat) ? count_in_window(o, fn, count, plan) : NULL;
    }
    if (n->op == SC_L_PROJECT && n->exprs.exprs[at]->kind != SC_X_COLUMN)
        return NULL;
    SC_TRY(add_count(o, n->op == SC_L_PROJECT ? n->exprs.exprs[at]->col : id, may_repeat, count, &child));
    SC_TRY_ALLOC(*plan = sc_opt_with_children(o, n, &child));
    if (*plan == n || n->op != SC_L_PROJECT)
        return NULL;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, (size_t)n->n_out + 1);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, (size_t)n->n_out + 1);
    if (!exprs || !out)
        return sc_error_no_memory();
    for (uint32_t i = 0; i <= n->n_out; i++) {
        SC_TRY_ALLOC(exprs[i] = i < n->n_out ? n->exprs.exprs[i] : sc_opt_attr(o->a, count));
        out[i] = i < n->n_out ? n->out[i] : *count;
    }
    SC_TRY_ALLOC(*plan = sc_opt_project(o, child, exprs, out, n->n_out + 1));
    return NULL;
}

static const struct sc_expr *replace_size(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct rewrite *r = ctx;
    if (r->err || e->kind != SC_X_CALL || e->fn != SC_F_SIZE)
        return e;
    const bool may_repeat = e->args[0]->kind == SC_X_CALL && e->args[0]->fn == SC_F_ARRAY_DISTINCT;
    const struct sc_expr *array = may_repeat ? e->args[0]->args[0] : e->args[0];
    if (array->kind != SC_X_COLUMN)
        return e;
    const struct sc_logical *before = r->input;
    const struct sc_attr count = {r->o->next_id++, SC_STR("size"), sc_type_of(SC_T_LONG), false};
    r->err = add_count(r->o, array->col, may_repeat, &count, &r->input);
    if (r->err || r->input == before)
        return e;
    const struct sc_expr *column = sc_opt_attr(a, &count);
    return column ? sc_expr_cast(a, column, e->type, SC_LEGACY) : NULL;
}

static struct sc_error *visit_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct rewrite *r = ctx;
    *ret = sc_expr_map(o->a, e, replace_size, r);
    return r->err || *ret ? r->err : sc_error_no_memory();
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    bool *has_window = ctx;
    *ret = n;
    *has_window |= n->op == SC_L_WINDOW;
    if (!*has_window || (n->op != SC_L_PROJECT && n->op != SC_L_FILTER && n->op != SC_L_AGGREGATE))
        return NULL;
    struct rewrite r = {o, n->children[0]};
    const struct sc_logical *x;
    SC_TRY(sc_opt_map_exprs(o, n, visit_expr, &r, &x));
    if (r.input == n->children[0])
        return NULL;
    SC_TRY_ALLOC(x = sc_opt_with_children(o, x, &r.input));
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, x, n));
    return NULL;
}

struct sc_error *sc_opt_count_window_sets(struct sc_opt *o, const struct sc_logical *in,
                                          const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, &(bool){false}, ret);
}
